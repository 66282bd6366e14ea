// The keys that a merge carries from the source to the target.

import {
  type ByteReader,
  type ByteWriter,
  DecodeError,
} from '../../../../../lib/kernel/byte-codec.ts';
import { compareBytes, type KeyRange, rangeContains } from '../../../../../lib/kernel/bytes.ts';

export interface MovedKey {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly version: number;
  readonly isLeased: boolean;
  /** See `StoredLifetime`. */
  readonly boundVersion?: number;
  /** The remaining time, because the two shards have different clocks. 0 if it has no TTL. */
  readonly ttlMs: number;
}

const KEEPS_LEASE = 2;

/** The keys end the command, and a merge without keys has nothing there. */
export function writeMovedKeys(writer: ByteWriter, keys: readonly MovedKey[]): void {
  for (const { key, value, version, isLeased, boundVersion, ttlMs } of keys) {
    writer.bytes(key).bytes(value).u64(version);
    if (boundVersion === undefined) writer.bool(isLeased).u64(ttlMs);
    else writer.u8(KEEPS_LEASE).u64(boundVersion);
  }
}

/** Throws DecodeError unless the keys ascend within the range. */
export function readMovedKeys(reader: ByteReader, range: KeyRange): readonly MovedKey[] {
  const keys: MovedKey[] = [];
  while (reader.remaining() > 0) {
    const [key, previous] = [reader.bytes(), keys.at(-1)?.key];
    if (!rangeContains(range, key) || (previous !== undefined && compareBytes(previous, key) >= 0))
      throw new DecodeError('The keys of a merge must ascend within its source');
    keys.push({ key, value: reader.bytes(), version: reader.u64(), ...readLifetime(reader) });
  }
  return keys;
}

function readLifetime(reader: ByteReader): Pick<MovedKey, 'isLeased' | 'boundVersion' | 'ttlMs'> {
  const flag = reader.u8();
  if (flag > KEEPS_LEASE) throw new DecodeError(`Unknown lifetime ${flag} of a moved key`);
  if (flag === KEEPS_LEASE) return { isLeased: true, boundVersion: reader.u64(), ttlMs: 0 };
  return { isLeased: flag === 1, ttlMs: reader.u64() };
}
