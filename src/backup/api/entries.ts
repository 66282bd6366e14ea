// The encoding of keys and values in snapshot pages, backup chunks and restore requests: for each
// entry, the key and then the value, each after its length in four big-endian bytes.

import { ByteReader, ByteWriter } from '../../kernel/byte-codec.ts';

export interface Entry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

const LENGTHS_BYTES = 8;

export function encodedSize({ key, value }: Entry): number {
  return LENGTHS_BYTES + key.length + value.length;
}

export function encodeEntries(entries: readonly Entry[]): Uint8Array {
  const writer = new ByteWriter(entries.reduce((sum, entry) => sum + encodedSize(entry), 0));
  for (const { key, value } of entries) writer.bytes(key).bytes(value);
  return writer.finish();
}

/** The entries are views of `bytes`. Throws DecodeError. */
export function decodeEntries(bytes: Uint8Array): Entry[] {
  const reader = new ByteReader(bytes);
  const entries: Entry[] = [];
  while (reader.remaining() > 0) entries.push({ key: reader.bytes(), value: reader.bytes() });
  return entries;
}
