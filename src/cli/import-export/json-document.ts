// Reads the formats that hold all keys in one JSON document: `etcdctl get -w json`, `consul kv
// export`, and the scans of `mkv` and the HTTP API. The pages of one scan may follow each other.

import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import {
  consulEntryOf,
  type EntryReader,
  etcdEntryOf,
  matrixKvEntryOf,
  parseEntryObject,
  type ReaderOptions,
  type SourceEntry,
  unknownField,
} from './entry-json.ts';
import { InputError } from './input-error.ts';
import { JsonSplitter } from './json-splitter.ts';

/** `array` is `scan` or `consul`, which the first entry decides. */
export type DocumentFormat = 'etcd' | 'consul' | 'scan' | 'array';

export interface DocumentOptions extends ReaderOptions {
  readonly format: DocumentFormat;
  /** Accepts etcd's output even if it looks like that of `--keys-only`. */
  readonly allowEmptyValues: boolean;
}

export const ETCD_DOCUMENT_FIELDS: readonly string[] = ['header', 'kvs', 'more', 'count'];
export const SCAN_DOCUMENT_FIELDS: readonly string[] = ['items', 'next'];

const ENTRY_OF = { etcd: etcdEntryOf, consul: consulEntryOf, scan: matrixKvEntryOf } as const;
const HELD_ENTRIES_MAX = 10_000;
const KEYS_ONLY =
  'its keys have no values, as with `etcdctl get --keys-only`. If they are really empty, pass --allow-empty-values';

export class JsonDocumentReader implements EntryReader {
  readonly #options: DocumentOptions;
  readonly #splitter: JsonSplitter;
  #format: DocumentFormat;
  #position = 0;
  /**
   * Holds back etcd's entries until one has a value. Importing the output of `--keys-only` would
   * erase the values of existing keys, and nothing else distinguishes that output.
   */
  #held: SourceEntry[] | undefined;
  #hasDocument = false;
  /** Whether the last document says that more keys follow. */
  #hasMore = false;
  #hasCountedKeys = false;

  constructor(options: DocumentOptions) {
    const { format, allowEmptyValues, resumeAfter } = options;
    this.#options = options;
    this.#format = format;
    // An import that has a position to resume from has already passed the check.
    this.#held = format === 'etcd' && !allowEmptyValues && resumeAfter === 0 ? [] : undefined;
    this.#splitter = new JsonSplitter({
      onDocument: (type) => this.#beginDocument(type),
      onField: (name, value) => this.#readField(name, value),
      onElement: (json) => this.#readEntry(json),
    });
  }

  get position(): number {
    return this.#position;
  }

  push(chunk: Uint8Array): void {
    this.#splitter.push(chunk);
  }

  finish(): void {
    this.#splitter.finish();
    if (!this.#hasDocument) throw invalidInput('it is empty');
    if (this.#held?.length) throw invalidInput(KEYS_ONLY);
    if (this.#hasCountedKeys && this.#position === 0) throw invalidInput('it only counts the keys');
    if (!this.#hasMore) return;
    throw invalidInput(
      this.#format === 'etcd'
        ? 'it is incomplete, because it has "more": true. Run etcdctl without --limit'
        : 'it is incomplete, because its last page has "next". Append the remaining pages',
    );
  }

  #beginDocument(type: 'array' | 'object'): void {
    const format = this.#format;
    if (format !== 'scan' && (format === 'etcd') !== (type === 'object')) {
      throw invalidInput(`it has a JSON ${type} where the format has none`);
    }
    this.#hasDocument = true;
    this.#hasMore = false;
  }

  #readField(name: string, value: unknown): boolean {
    const known = this.#format === 'etcd' ? ETCD_DOCUMENT_FIELDS : SCAN_DOCUMENT_FIELDS;
    if (!known.includes(name)) throw invalidInput(unknownField(name, known));
    if (name === 'more' || name === 'next') this.#hasMore = Boolean(value);
    if (name === 'count' && Number(value) > 0) this.#hasCountedKeys = true;
    return name === 'kvs' || name === 'items';
  }

  #readEntry(json: Uint8Array): void {
    const position = this.#position + 1;
    if (position > this.#options.resumeAfter) {
      const object = parseEntryObject(json);
      const format = this.#format === 'array' ? arrayFormatOf(object) : this.#format;
      this.#format = format;
      this.#emit(ENTRY_OF[format](object, position));
    }
    this.#position = position;
  }

  #emit(entry: SourceEntry): void {
    if (this.#held !== undefined && entry.value.length === 0) {
      if (this.#held.push(entry) > HELD_ENTRIES_MAX) throw invalidInput(KEYS_ONLY);
      return;
    }
    for (const earlier of this.#held ?? []) this.#options.emit(earlier);
    this.#held = undefined;
    this.#options.emit(entry);
  }
}

function arrayFormatOf(entry: JsonObject): 'consul' | 'scan' {
  if ('flags' in entry) return 'consul';
  if ('version' in entry || 'encoding' in entry) return 'scan';
  throw invalidInput('its values may be text or base64: pass --format scan or --format consul');
}

function invalidInput(problem: string): InputError {
  return new InputError(problem, { isInEntry: false });
}
