// Decodes the JSON object of one key, as MatrixKV, etcd and Consul write it. Unknown fields are
// rejected, because they indicate another format, whose base64 would be imported as text.

import { isUtf8 } from 'node:buffer';
import { HIGHEST_REQUEST_LIMITS } from '../../lib/api/keyspace/request-limits.ts';
import { KEY_BYTES_MAX, TTL_MS_MAX, VALUE_BYTES_CEILING } from '../../lib/api/kv/kv-limits.ts';
import type { Entry } from '../../lib/backup/api/entries.ts';
import { EMPTY, utf8, view } from '../../lib/kernel/bytes.ts';
import { isObject, type JsonObject } from '../../lib/kernel/json-reader.ts';
import { InputError } from './input-error.ts';

export interface SourceEntry extends Entry {
  /** The line number in JSON Lines, and the entry number in other formats. The first is 1. */
  readonly position: number;
  /** Metadata of the source that an import cannot store. */
  readonly extra?: 'lease' | 'flags' | undefined;
}

/** Reads the entries of one format from UTF-8. Throws InputError. */
export interface EntryReader {
  /** The number of lines or entries that it has read without a fault. */
  readonly position: number;
  push(chunk: Uint8Array): void;
  finish(): void;
}

export interface ReaderOptions {
  /** Entries up to this position are neither decoded nor emitted. */
  readonly resumeAfter: number;
  readonly emit: (entry: SourceEntry) => void;
}

const VALUE_BYTES_MAX = Math.max(VALUE_BYTES_CEILING, HIGHEST_REQUEST_LIMITS.maxRequestBytes);
/** Holds the largest key and value, even if each byte is escaped as \u00XX. */
export const ENTRY_JSON_BYTES_MAX = 6 * (KEY_BYTES_MAX + VALUE_BYTES_MAX) + 1024;

const MATRIXKV_FIELDS = ['key', 'value', 'encoding', 'version', 'ttlMs', 'leased'];
/** `mkv scan --keyspace` prints these fields. An import ignores the revisions. */
const KEYSPACE_FIELDS = ['createRevision', 'modRevision', 'leaseId'];
const ETCD_FIELDS = ['key', 'value', 'create_revision', 'mod_revision', 'version', 'lease'];
const CONSUL_FIELDS = ['key', 'value', 'flags', 'namespace', 'partition'];
/** Consul's clients mark locks and semaphores so. Like those of the input, they are rounded. */
const CONSUL_LOCK_FLAGS = [0x2ddccbc058a50c18n, 0xe0f69a2baa414de0n].map(Number);
const NAME_LENGTH_SHOWN = 40;

export function parseEntryObject(bytes: Uint8Array): JsonObject {
  if (!isUtf8(bytes)) throw new InputError('it is not valid UTF-8: save the file as UTF-8');
  let value: unknown;
  try {
    value = JSON.parse(view(bytes).toString('utf8'));
  } catch (error) {
    // The rest of the parser's message quotes the input.
    const offset = /in JSON at position (\d+)( \(.*\))?$/.exec(String(error))?.[1];
    const where = offset === undefined ? '' : ` at character ${Number(offset) + 1}`;
    throw new InputError(`it is not valid JSON${where}`);
  }
  if (!isObject(value)) throw new InputError('it is not a JSON object');
  return value;
}

export function matrixKvEntryOf(object: JsonObject, position: number): SourceEntry {
  checkFields(
    object,
    'modRevision' in object ? [...MATRIXKV_FIELDS, ...KEYSPACE_FIELDS] : MATRIXKV_FIELDS,
  );
  const { encoding = 'text' } = object;
  if (encoding !== 'text' && encoding !== 'base64') {
    throw new InputError('"encoding" is neither "text" nor "base64"');
  }
  const bytesIn = encoding === 'text' ? textIn : base64In;
  const entry = { key: bytesIn(object, 'key'), value: bytesIn(object, 'value'), position };
  return { ...entry, ...lifetimeIn(object) };
}

function lifetimeIn({
  ttlMs,
  leased = false,
  leaseId,
}: JsonObject): Pick<SourceEntry, 'ttlMs' | 'extra'> {
  if (typeof leased !== 'boolean') throw new InputError('"leased" is neither true nor false');
  if (leased || isNonZero(leaseId)) return { extra: 'lease' };
  if (ttlMs === undefined) return {};
  if (typeof ttlMs === 'number' && Number.isInteger(ttlMs) && ttlMs >= 1 && ttlMs <= TTL_MS_MAX)
    return { ttlMs };
  throw new InputError(`"ttlMs" is not an integer from 1 to ${TTL_MS_MAX}`);
}

/** etcd omits an empty value, and the lease of a key that has none. */
export function etcdEntryOf(object: JsonObject, position: number): SourceEntry {
  checkFields(object, ETCD_FIELDS);
  const value = object['value'] === undefined ? EMPTY : base64In(object, 'value');
  const extra = isNonZero(object['lease']) ? 'lease' : undefined;
  return { key: base64In(object, 'key'), value, position, extra };
}

export function consulEntryOf(object: JsonObject, position: number): SourceEntry {
  checkFields(object, CONSUL_FIELDS);
  const { flags } = object;
  const kind = CONSUL_LOCK_FLAGS.includes(Number(flags)) ? 'lease' : 'flags';
  const extra = isNonZero(flags) ? kind : undefined;
  return { key: textIn(object, 'key'), value: base64In(object, 'value'), position, extra };
}

export function unknownField(name: string, known: readonly string[]): string {
  const shown = JSON.stringify(name.slice(0, NAME_LENGTH_SHOWN));
  return `it has the unknown field ${shown}, expected only ${known.join(', ')}`;
}

function checkFields(object: JsonObject, known: readonly string[]): void {
  const unknown = Object.keys(object).find((name) => !known.includes(name));
  if (unknown !== undefined) throw new InputError(unknownField(unknown, known));
}

/** etcd's HTTP gateway writes 64-bit numbers as strings. */
function isNonZero(value: unknown): boolean {
  return value !== undefined && value !== 0 && value !== '0';
}

function textIn(object: JsonObject, name: string): Uint8Array {
  const text = stringIn(object, name);
  if (text.isWellFormed()) return utf8(text);
  throw new InputError(`"${name}" has a lone surrogate, which UTF-8 cannot represent`);
}

/** Checks the round trip, because Node skips invalid characters. */
function base64In(object: JsonObject, name: string): Uint8Array {
  const text = stringIn(object, name);
  const bytes = Buffer.from(text, 'base64');
  if (bytes.toString('base64') === text) return bytes;
  throw new InputError(`"${name}" is not standard base64 with padding`);
}

function stringIn(object: JsonObject, name: string): string {
  const value = object[name];
  if (typeof value === 'string') return value;
  throw new InputError(`"${name}" is ${value === undefined ? 'missing' : 'not a string'}`);
}
