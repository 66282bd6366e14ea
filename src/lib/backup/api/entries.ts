// The encoding of keys and values in snapshot pages, backup chunks and restore requests: for each
// entry, the key and then the value, each after its length in four big-endian bytes. If the highest
// bit of the key's length is set, eight bytes with the remaining TTL follow the key.

import { TTL_MS_MAX } from '../../api/kv/kv-limits.ts';
import { ByteReader, ByteWriter, DecodeError } from '../../kernel/byte-codec.ts';

export interface Entry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly ttlMs?: number;
}

const LENGTHS_BYTES = 8;
export const TTL_BYTES = 8;
export const HAS_TTL = 2 ** 31;

export function encodedSize({ key, value, ttlMs }: Entry): number {
  return LENGTHS_BYTES + key.length + value.length + (ttlMs === undefined ? 0 : TTL_BYTES);
}

export function encodeEntries(entries: readonly Entry[]): Uint8Array {
  const writer = new ByteWriter(entries.reduce((sum, entry) => sum + encodedSize(entry), 0));
  for (const { key, value, ttlMs } of entries) {
    if (ttlMs === undefined) writer.bytes(key);
    else
      writer
        .u32(HAS_TTL + key.length)
        .raw(key)
        .u64(ttlMs);
    writer.bytes(value);
  }
  return writer.finish();
}

/** The entries are views of `bytes`. Throws DecodeError. */
export function decodeEntries(bytes: Uint8Array): Entry[] {
  const reader = new ByteReader(bytes);
  const entries: Entry[] = [];
  while (reader.remaining() > 0) entries.push(readEntry(reader));
  return entries;
}

/** Throws DecodeError. */
export function readEntry(reader: ByteReader): Entry {
  const length = reader.u32();
  if (length < HAS_TTL) return { key: reader.raw(length), value: reader.bytes() };
  const key = reader.raw(length - HAS_TTL);
  const ttlMs = reader.u64();
  checkEncodedTtl(ttlMs);
  return { key, ttlMs, value: reader.bytes() };
}

/** Throws DecodeError. */
export function checkEncodedTtl(ttlMs: number): void {
  if (ttlMs < 1 || ttlMs > TTL_MS_MAX) throw new DecodeError(`TTL ${ttlMs} is out of range`);
}

/** Throws DecodeError. */
export function containsTtl(entries: Uint8Array): boolean {
  const reader = new ByteReader(entries);
  while (reader.remaining() > 0) if (readEntry(reader).ttlMs !== undefined) return true;
  return false;
}
