// Converts a user's file to UTF-8 without a byte-order mark, by the rules of file-text.ts. Unlike
// `FileText`, it passes on everything before a fault, so that the reader can name the faulty line.
// It leaves UTF-8 unchecked for the same reason.

import { utf8, view } from '../../lib/kernel/bytes.ts';
import { encodingOf } from '../file-text.ts';
import { InputError } from './input-error.ts';

type Encoding = ReturnType<typeof encodingOf>;

const UTF8_BOM = utf8('\ufeff');
const UTF16_BOM_BYTES = 2;
const GZIP_MAGIC = [0x1f, 0x8b];
const NOT_UTF16 = 'it is not valid UTF-16';

export async function* utf8Chunks(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let encoding: Encoding | undefined;
  /** Too few bytes to tell the encoding, or the start of a UTF-16 character. */
  let held: Buffer = Buffer.alloc(0);
  for await (const chunk of source) {
    let bytes = held.length === 0 ? view(chunk) : Buffer.concat([held, chunk]);
    if (encoding === undefined) {
      held = bytes;
      if (bytes.length < UTF8_BOM.length) continue;
      encoding = detect(bytes);
      bytes = encoding === 'utf-8' ? withoutBom(bytes) : bytes.subarray(UTF16_BOM_BYTES);
    }
    const length = encoding === 'utf-8' ? bytes.length : completeLength(bytes, encoding);
    held = bytes.subarray(length);
    if (encoding === 'utf-8') yield bytes;
    else yield* transcode(bytes.subarray(0, length), encoding);
  }
  if (held.length === 0) return;
  if (encoding !== undefined) throw new InputError(NOT_UTF16);
  if (detect(held) === 'utf-8') yield held;
}

export function withoutBom(bytes: Buffer): Buffer {
  const hasBom = UTF8_BOM.every((byte, index) => bytes[index] === byte);
  return hasBom ? bytes.subarray(UTF8_BOM.length) : bytes;
}

function detect(head: Uint8Array): Encoding {
  if (GZIP_MAGIC.every((byte, index) => head[index] === byte)) {
    const problem = 'it is compressed with gzip, so run `gunzip < FILE | mkv import`';
    throw new InputError(problem, { isInEntry: false });
  }
  try {
    return encodingOf(head);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    throw new InputError(error.message, { isInEntry: false });
  }
}

/** Excludes half a code unit, and the first half of a surrogate pair. */
function completeLength(bytes: Buffer, encoding: Encoding): number {
  const length = bytes.length - (bytes.length % 2);
  const highByte = bytes[length - (encoding === 'utf-16le' ? 1 : 2)] ?? 0;
  return highByte >= 0xd8 && highByte <= 0xdb ? length - 2 : length;
}

function* transcode(bytes: Buffer, encoding: Encoding): Generator<Uint8Array> {
  const text = (encoding === 'utf-16le' ? bytes : Buffer.from(bytes).swap16()).toString('utf16le');
  const fault = text.isWellFormed() ? -1 : text.search(/\p{Surrogate}/u);
  yield utf8(fault === -1 ? text : text.slice(0, fault));
  if (fault !== -1) throw new InputError(NOT_UTF16);
}
