// Validates the entries of a restore's load, and divides them between shards.

import { describeKey } from '../../../../../lib/api/kv/batches.ts';
import { decodeEntries, type Entry, readEntry } from '../../../../../lib/backup/api/entries.ts';
import { ByteReader, DecodeError } from '../../../../../lib/kernel/byte-codec.ts';
import { compareBytes, EMPTY } from '../../../../../lib/kernel/bytes.ts';

/** Throws DecodeError unless there is an entry, no key is empty, and the keys ascend strictly. */
export function decodeLoad(bytes: Uint8Array): readonly Entry[] {
  const entries = decodeEntries(bytes);
  if (entries.length === 0) throw new DecodeError('A load must have at least one entry');
  let previous = EMPTY;
  for (const { key } of entries) {
    if (key.length === 0) throw new DecodeError('A key is empty');
    if (compareBytes(previous, key) >= 0) {
      const keys = `${describeKey(key)} follows ${describeKey(previous)}`;
      throw new DecodeError(`Keys must ascend without repetition, but ${keys}`);
    }
    previous = key;
  }
  return entries;
}

/** Throws DecodeError. */
export function firstKeyOf(entries: Uint8Array): Uint8Array {
  return readEntry(new ByteReader(entries)).key;
}

/** A view of the leading entries whose keys are below a shard's end. Throws DecodeError. */
export function entriesBefore(entries: Uint8Array, end: Uint8Array): Uint8Array {
  if (end.length === 0) return entries;
  const reader = new ByteReader(entries);
  let length = 0;
  while (reader.remaining() > 0 && compareBytes(readEntry(reader).key, end) < 0) {
    length = entries.length - reader.remaining();
  }
  return entries.subarray(0, length);
}
