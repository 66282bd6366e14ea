// Reads JSON Lines: one key and value in each line, as `mkv export` writes them.

import { utf8, view } from '../../lib/kernel/bytes.ts';
import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import { formatSize } from '../../lib/kernel/quantity.ts';
import {
  ENTRY_JSON_BYTES_MAX,
  type EntryReader,
  matrixKvEntryOf,
  parseEntryObject,
  type ReaderOptions,
} from './entry-json.ts';
import { InputError } from './input-error.ts';

export const BOM = utf8('\ufeff');
const NEWLINE = 0x0a;
const CLOSING_BRACE = 0x7d;

export class JsonLinesReader implements EntryReader {
  readonly #options: ReaderOptions;
  /** The parts of the current line. */
  #parts: Buffer[] = [];
  #partsBytes = 0;
  #position = 0;

  constructor(options: ReaderOptions) {
    this.#options = options;
  }

  get position(): number {
    return this.#position;
  }

  /** The number of bytes after the last line break. */
  get unfinishedBytes(): number {
    return this.#partsBytes;
  }

  push(chunk: Uint8Array): void {
    const bytes = view(chunk);
    let start = 0;
    for (let end = bytes.indexOf(NEWLINE); end !== -1; end = bytes.indexOf(NEWLINE, start)) {
      this.#add(bytes.subarray(start, end));
      this.#endLine({ isLast: false });
      start = end + 1;
    }
    if (start < bytes.length) this.#add(bytes.subarray(start));
  }

  finish(): void {
    if (this.#partsBytes > 0) this.#endLine({ isLast: true });
  }

  #add(part: Buffer): void {
    this.#partsBytes += part.length;
    if (this.#partsBytes > ENTRY_JSON_BYTES_MAX) {
      throw new InputError(`it is longer than ${formatSize(ENTRY_JSON_BYTES_MAX)}`);
    }
    this.#parts.push(part);
  }

  #endLine({ isLast }: { readonly isLast: boolean }): void {
    const only = this.#parts.length === 1 ? this.#parts[0] : undefined;
    // Concatenated files have a byte-order mark each.
    const line = withoutBom(only ?? Buffer.concat(this.#parts));
    const position = this.#position + 1;
    this.#parts = [];
    this.#partsBytes = 0;
    if (position > this.#options.resumeAfter && !line.every(isWhitespace)) {
      this.#options.emit(matrixKvEntryOf(objectOf(line, isLast), position));
    }
    this.#position = position;
  }
}

export function withoutBom(bytes: Buffer): Buffer {
  return BOM.every((byte, index) => bytes[index] === byte) ? bytes.subarray(BOM.length) : bytes;
}

function objectOf(line: Buffer, isLast: boolean): JsonObject {
  try {
    return parseEntryObject(line);
  } catch (error) {
    const content = line.subarray(0, line.findLastIndex((byte) => !isWhitespace(byte)) + 1);
    if (isLast && content.at(-1) !== CLOSING_BRACE) {
      throw new InputError('the input ends in the middle of it, so the export is incomplete');
    }
    if (content.length === 1 && content.toString() === '{') {
      throw new InputError('each object must be on one line, as `jq -c` prints it');
    }
    throw error;
  }
}

function isWhitespace(byte: number): boolean {
  return byte === 0x20 || byte === 0x09 || byte === 0x0d;
}
