// The manifest of a backup: a JSON object in three lines, so that hashing and authentication cover
// stored bytes and need no canonical JSON. docs/internals/backup-format.md is the specification.
//
//   {"id":"<SHA-256 of the next two lines>",
//   "header":{<readable without the key>},
//   "body":<an object, or the base64 of its encryption>}

import { createHash } from 'node:crypto';
import { concatBytes, utf8, view } from '../../kernel/bytes.ts';
import { MatrixError } from '../../kernel/errors.ts';
import {
  booleanIn,
  type JsonObject,
  numberIn,
  objectIn,
  parseObject,
  stringIn,
} from '../../kernel/json-reader.ts';
import { formatSize } from '../../kernel/quantity.ts';
import type { Random } from '../../kernel/random.ts';
import { base64In, toBase64 } from '../api/base64.ts';
import { BackupError, corruptObject } from '../backup-error.ts';
import type { BackupKey } from './backup-key.ts';
import type { Chunk } from './chunk.ts';
import { type BackupKeyspace, bodyToJson, type ManifestBody, readBody } from './manifest-body.ts';
import { type Owner, readOwner } from './manifest-owner.ts';
import { checkScope, idIn, readScope, type Scope, timeIn } from './manifest-scope.ts';
import { manifestObject } from './object-names.ts';

const FIRST_FORMAT = 1;
/** The newest format that 0.2.0 reads. A backup has it if possible, to survive a rollback. */
const ROLLBACK_FORMAT = 6;
const NEWEST_FORMAT = 7;
export const MANIFEST_BYTES_MAX = 256 * 2 ** 20;
const ID_LINE_BYTES = idLine('0'.repeat(64)).length;
const HEADER_LINE_BYTES_MAX = 4 * 2 ** 20;
const TOTALS = ['shards', 'keyspaces', 'chunks', 'keys', 'sizeBytes', 'storedBytes'] as const;

export interface BackupSummary extends Origin, Totals {
  /** The hash of the manifest. */
  readonly backupId: string;
  /** Undefined unless the backup is encrypted. */
  readonly keyId: string | undefined;
}

export interface Origin extends Scope, Owner {
  readonly name: string;
  readonly clusterId: string;
  /** See ClusterSnapshot. Backups of older releases have none. */
  readonly instanceId?: string | undefined;
  /** Milliseconds since 1970. */
  readonly takenAt: number;
  readonly isPerShard: boolean;
}

interface Totals {
  readonly shards: number;
  /** The number of keyspaces. Absent if there are none. */
  readonly keyspaces?: number;
  readonly chunks: number;
  /** The number of keys, including those of the keyspaces. */
  readonly keys: number;
  /** The size of the encoded entries: keys, values and a few bytes for each. */
  readonly sizeBytes: number;
  /** The size of all its chunks in the storage, including those that other backups share. */
  readonly storedBytes: number;
}

export interface Manifest extends ManifestBody {
  readonly summary: BackupSummary;
}

export interface KeyspaceSummary extends Pick<BackupKeyspace, 'name' | 'revision'> {
  readonly keys: number;
  readonly leases: number;
  readonly sizeBytes: number;
}

/** Every chunk that the backup needs. */
export function chunksOf(body: ManifestBody): Chunk[] {
  return [...nativeChunksOf(body), ...body.keyspaces.flatMap(chunksOfKeyspace)];
}

export function nativeChunksOf({ shards }: ManifestBody): Chunk[] {
  return shards.flatMap(({ chunks }) => chunks);
}

export function chunksOfKeyspace({ leaseChunks, chunks }: BackupKeyspace): Chunk[] {
  return [...leaseChunks, ...chunks];
}

export function entriesOf(chunks: readonly Chunk[]): number {
  return chunks.reduce((sum, { keys }) => sum + keys, 0);
}

export function summarizeKeyspace(keyspace: BackupKeyspace): KeyspaceSummary {
  const { name, revision, chunks, leaseChunks } = keyspace;
  const sizeBytes = chunksOfKeyspace(keyspace).reduce((sum, chunk) => sum + chunk.sizeBytes, 0);
  return { name, revision, keys: entriesOf(chunks), leases: entriesOf(leaseChunks), sizeBytes };
}

export function encodeManifest(
  backup: Origin & ManifestBody,
  { key, random }: { readonly key: BackupKey | undefined; readonly random: Random },
): Uint8Array {
  const { name, clusterId, instanceId, takenAt, isPerShard, schedule, continuous } = backup;
  const { onlyKeyspaces, missingKeyspaces, missingNativeKeys } = backup;
  const scope = { onlyKeyspaces, missingKeyspaces, missingNativeKeys };
  const origin = {
    name,
    clusterId,
    instanceId,
    takenAt,
    isPerShard,
    ...scope,
    schedule,
    continuous,
  };
  const header = { format: formatOf(backup), ...origin, keyId: key?.id, ...totalsOf(backup) };
  const headerLine = utf8(`"header":${JSON.stringify(header)},\n`);
  const json = JSON.stringify(bodyToJson(backup));
  const encrypted = key?.manifests.encrypt(utf8(json), { associatedData: headerLine, random });
  const bodyLine = utf8(`"body":${encrypted === undefined ? json : `"${toBase64(encrypted)}"`}}\n`);
  const id = createHash('sha256').update(headerLine).update(bodyLine).digest('hex');
  const bytes = concatBytes(utf8(idLine(id)), headerLine, bodyLine);
  if (bytes.length <= MANIFEST_BYTES_MAX) return bytes;
  const text = `The manifest would take ${formatSize(bytes.length)}, but the limit is ${formatSize(MANIFEST_BYTES_MAX)}`;
  throw new MatrixError('TOO_LARGE', text);
}

/** Checks the hash, but cannot authenticate the header. Throws BackupError. */
export function decodeSummary(bytes: Uint8Array, name: string): BackupSummary {
  const object = manifestObject(name);
  return reportingCorruption(object, () => {
    const backupId = createHash('sha256').update(bytes.subarray(ID_LINE_BYTES)).digest('hex');
    if (view(bytes).toString('latin1', 0, ID_LINE_BYTES) !== idLine(backupId)) {
      throw new Error('its content does not match its hash');
    }
    const headerLine = linesOf(bytes).headerLine.toString('utf8');
    const header = objectIn(jsonIn(`{${headerLine.replace(/,\n$/, '')}}`), 'header');
    const format = numberIn(header, 'format');
    if (format > NEWEST_FORMAT) {
      const text = `Object ${object} has format ${format}, but this release reads only formats up to ${NEWEST_FORMAT}: use a newer mkv`;
      throw new BackupError(text, { reason: 'newer-format', object });
    }
    if (format < FIRST_FORMAT) throw new Error(`format ${format} does not exist`);
    // Otherwise a renamed old backup could pass for the newest.
    if (stringIn(header, 'name') !== name) throw new Error('it was written under another name');
    return { name, backupId, ...readHeader(header) };
  });
}

/** Throws BackupError. */
export function decodeManifest(
  bytes: Uint8Array,
  { name, key }: { readonly name: string; readonly key: BackupKey | undefined },
): Manifest {
  const summary = decodeSummary(bytes, name);
  const mismatch = keyMismatch(summary, key);
  if (mismatch !== undefined) throw mismatch;
  return reportingCorruption(manifestObject(name), () => {
    const { headerLine, bodyLine } = linesOf(bytes);
    const text = bodyLine.toString('utf8');
    const body = readBody(
      key === undefined
        ? objectIn(jsonIn(`{${text}`), 'body')
        : decryptBody(text, { key, headerLine }),
    );
    checkScope(summary, body);
    const totals = totalsOf(body);
    for (const field of TOTALS) {
      if (summary[field] === totals[field]) continue;
      throw new Error(
        `"${field}" is ${summary[field] ?? 0}, but the body has ${totals[field] ?? 0}`,
      );
    }
    return { summary, ...body };
  });
}

/** Why the key cannot read the backup, or undefined if it can. */
export function keyMismatch(
  { name, keyId }: BackupSummary,
  key: BackupKey | undefined,
): BackupError | undefined {
  if (keyId === key?.id) return undefined;
  const object = manifestObject(name);
  if (key === undefined) {
    const text = `Backup ${name} is encrypted: pass its key with --key-file`;
    return new BackupError(text, { reason: 'key-required', object });
  }
  if (keyId === undefined) {
    // Anyone who can write to the storage can forge an unencrypted backup.
    const text = `Backup ${name} is not encrypted, so the key cannot authenticate it: omit --key-file if you expect that`;
    return new BackupError(text, { reason: 'not-encrypted', object });
  }
  const text = `Backup ${name} is encrypted with another key: it needs the key with id ${keyId}, not ${key.id}`;
  return new BackupError(text, { reason: 'wrong-key', object });
}

function formatOf(body: Origin & ManifestBody): number {
  const inherits = body.keyspaces.some(
    ({ config }) => config.clientAuthorities ?? config.restores ?? config.readOnly ?? config.owner,
  );
  const needsNewest = body.continuous !== undefined || inherits || body.policy.cutoffs;
  return needsNewest ? NEWEST_FORMAT : ROLLBACK_FORMAT;
}

function idLine(id: string): string {
  return `{"id":"${id}",\n`;
}

function linesOf(bytes: Uint8Array): { readonly headerLine: Buffer; readonly bodyLine: Buffer } {
  const rest = view(bytes).subarray(ID_LINE_BYTES);
  const length = rest.subarray(0, HEADER_LINE_BYTES_MAX).indexOf('\n') + 1;
  return { headerLine: rest.subarray(0, length), bodyLine: rest.subarray(length) };
}

function readHeader(header: JsonObject): Omit<BackupSummary, 'name' | 'backupId'> {
  const clusterId = stringIn(header, 'clusterId');
  if (!/^[ -~]{1,128}$/.test(clusterId)) throw new Error('"clusterId" is not a cluster id');
  const instanceId = 'instanceId' in header ? idIn(header, 'instanceId') : undefined;
  const keyId = header['keyId'] === undefined ? undefined : idIn(header, 'keyId');
  return {
    clusterId,
    ...(instanceId !== undefined && { instanceId }),
    takenAt: timeIn(header, 'takenAt'),
    isPerShard: booleanIn(header, 'isPerShard'),
    ...readScope(header),
    ...readOwner(header),
    keyId,
    shards: numberIn(header, 'shards'),
    ...('keyspaces' in header && { keyspaces: numberIn(header, 'keyspaces') }),
    chunks: numberIn(header, 'chunks'),
    keys: numberIn(header, 'keys'),
    sizeBytes: numberIn(header, 'sizeBytes'),
    storedBytes: numberIn(header, 'storedBytes'),
  };
}

function decryptBody(
  bodyLine: string,
  { key, headerLine }: { readonly key: BackupKey; readonly headerLine: Uint8Array },
): JsonObject {
  const outer = jsonIn(`{${bodyLine}`);
  // Nothing else in the line would be authenticated.
  if (bodyLine !== `"body":"${stringIn(outer, 'body')}"}\n`) throw new Error('it has extra text');
  const json = key.manifests.decrypt(base64In(outer, 'body'), { associatedData: headerLine });
  if (json === undefined) throw new Error('its authentication tag is wrong');
  return jsonIn(view(json).toString('utf8'));
}

function totalsOf(body: ManifestBody): Totals {
  const chunks = chunksOf(body);
  const { shards, keyspaces } = body;
  const sum = (field: 'sizeBytes' | 'storedBytes'): number =>
    chunks.reduce((total, chunk) => total + chunk[field], 0);
  return {
    shards: shards.length,
    ...(keyspaces.length > 0 && { keyspaces: keyspaces.length }),
    chunks: chunks.length,
    keys: entriesOf([...shards, ...keyspaces].flatMap((part) => part.chunks)),
    sizeBytes: sum('sizeBytes'),
    storedBytes: sum('storedBytes'),
  };
}

/** Replaces the JSON parser's error message, which would quote the text. */
function jsonIn(text: string): JsonObject {
  try {
    return parseObject(text);
  } catch (cause) {
    throw new Error('it is not valid JSON', { cause });
  }
}

function reportingCorruption<Result>(object: string, read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    if (error instanceof BackupError || !(error instanceof Error)) throw error;
    throw corruptObject(object, error.message);
  }
}
