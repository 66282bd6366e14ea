// The keys that a merge carries from the source to the target. They need cluster version 9.

import { type ByteReader, type ByteWriter, DecodeError } from '../../../../kernel/byte-codec.ts';
import { compareBytes, type KeyRange, rangeContains } from '../../../../kernel/bytes.ts';

export interface MovedKey {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly version: number;
  readonly isLeased: boolean;
  /** The remaining time, because the two shards have different clocks. 0 if it has no TTL. */
  readonly ttlMs: number;
}

/** They end the command, so that a merge without keys is encoded as in version 7. */
export function writeMovedKeys(writer: ByteWriter, keys: readonly MovedKey[]): void {
  for (const { key, value, version, isLeased, ttlMs } of keys) {
    writer.bytes(key).bytes(value).u64(version).bool(isLeased).u64(ttlMs);
  }
}

/** Throws DecodeError unless the keys ascend within the range. */
export function readMovedKeys(reader: ByteReader, range: KeyRange): readonly MovedKey[] {
  const keys: MovedKey[] = [];
  while (reader.remaining() > 0) {
    const [key, previous] = [reader.bytes(), keys.at(-1)?.key];
    if (!rangeContains(range, key) || (previous !== undefined && compareBytes(previous, key) >= 0))
      throw new DecodeError('The keys of a merge must ascend within its source');
    const value = reader.bytes();
    keys.push({ key, value, version: reader.u64(), isLeased: reader.bool(), ttlMs: reader.u64() });
  }
  return keys;
}
