// The exact size of keys in protobuf, without their values at hand. gRPC needs the length of a
// response before its first byte. All fields concerned have a tag of one byte.

import { varintBytes } from '../../../lib/wire/protobuf/message-writer.ts';

export interface KeyShape {
  readonly keyBytes: number;
  readonly valueBytes: number;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: bigint;
}

/** A `KeyValue` as an item of a list, with its tag and length. */
export function encodedKeyBytes(key: KeyShape): number {
  const { keyBytes, valueBytes, createRevision, modRevision, version, lease } = key;
  const strings =
    (keyBytes && delimitedBytes(keyBytes)) + (valueBytes && delimitedBytes(valueBytes));
  const numbers = numberBytes(createRevision) + numberBytes(modRevision) + numberBytes(version);
  return delimitedBytes(strings + numbers + leaseBytes(lease));
}

/** A field that holds this many bytes, with its tag and length. */
function delimitedBytes(length: number): number {
  return 1 + varintBytes(length) + length;
}

function numberBytes(value: number): number {
  return value === 0 ? 0 : 1 + varintBytes(value);
}

/** A `number` would round a 64-bit id, so the low 28 bits (four varint bytes) count separately. */
function leaseBytes(lease: bigint): number {
  if (lease === 0n) return 0;
  const high = Number(BigInt.asUintN(64, lease) >> 28n);
  return high === 0 ? numberBytes(Number(lease)) : 4 + numberBytes(high);
}
