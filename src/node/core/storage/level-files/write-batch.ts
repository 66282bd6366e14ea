// A record of LevelDB's log is one write batch: the sequence number of its first operation, the
// number of operations, and the operations. Throws DecodeError for anything else.

import { DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import { VarintReader } from './varint-reader.ts';

const HEADER_BYTES = 12;
/** The type of an operation or a table entry that has a value. The other type is a delete. */
export const TYPE_VALUE = 1;

export function headerOf(batch: Buffer): { readonly sequence: number; readonly count: number } {
  if (batch.length < HEADER_BYTES) throw new DecodeError('a record is not a write batch');
  return { sequence: Number(batch.readBigUInt64LE(0)), count: batch.readUInt32LE(8) };
}

/** The keys that the batch puts or deletes, one character per byte. */
export function* keysOf(batch: Buffer): Generator<string> {
  const reader = new VarintReader(batch.subarray(HEADER_BYTES));
  while (!reader.isAtEnd) {
    const type = reader.byte();
    yield reader.latin1(reader.number());
    if (type === TYPE_VALUE) reader.bytes();
  }
}
