// Encodes one write as a WAL record: its number, the number of the last write that was durable in
// the database at that time, and its operations on Raft keys, in order.
//
//   number (u64) | last write in the database (u64) | operations, each of them:
//     type (u8) | key length (u8) | value length (u32) | key | value
//
// `forget` represents a change to a Raft key that is written with the state, such as a log
// truncation or the deletion of a replica. It takes effect only once the database has this write.
// Until then, recovery needs the entries to apply them again.

import { ByteReader, DecodeError, writeU64 } from '../../../../lib/kernel/byte-codec.ts';
import { view } from '../../../../lib/kernel/bytes.ts';
import type { WriteOperation } from '../engine.ts';
import { isRaftKey } from '../keys.ts';

export interface WriteNumbers {
  /** The number of this write. */
  readonly number: number;
  /** The number of the last write that was durable in the database at that time. */
  readonly inDatabase: number;
}

export interface LoggedWrite extends WriteNumbers {
  readonly operations: readonly LoggedOperation[];
}

export interface LoggedOperation {
  readonly type: 'put' | 'delete' | 'forget';
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

const TYPES = ['put', 'delete', 'forget'] as const;
const NUMBERS_BYTES = 16;
const HEAD_BYTES = 6;
/** Copying a smaller value is cheaper than writing it as a separate part. */
const PART_BYTES = 4096;
const NOTHING = new Uint8Array(0);

/** Selects the operations that go to the WAL. Keys and values are not copied. */
export function loggedOperations(operations: readonly WriteOperation[]): LoggedOperation[] {
  const logged: LoggedOperation[] = [];
  for (const operation of operations) {
    const { key } = operation;
    if (operation.inLog !== true) {
      if (isRaftKey(key)) logged.push({ type: 'forget', key, value: NOTHING });
    } else if (operation.type === 'put') logged.push({ type: 'put', key, value: operation.value });
    else logged.push({ type: 'delete', key, value: NOTHING });
  }
  return logged;
}

/** Returns the record in parts. Large values are separate parts and are not copied. */
export function encodeWrite({ number, inDatabase, operations }: LoggedWrite): Uint8Array[] {
  let bytes = NUMBERS_BYTES;
  for (const { key, value } of operations) {
    bytes += HEAD_BYTES + key.length + (isPart(value) ? 0 : value.length);
  }
  const memory = Buffer.allocUnsafe(bytes);
  const parts: Uint8Array[] = [];
  let at = writeU64(memory, inDatabase, writeU64(memory, number, 0));
  let partAt = 0;
  for (const { type, key, value } of operations) {
    at = memory.writeUInt8(TYPES.indexOf(type), at);
    at = memory.writeUInt8(key.length, at);
    at = memory.writeUInt32BE(value.length, at);
    memory.set(key, at);
    at += key.length;
    if (isPart(value)) {
      parts.push(memory.subarray(partAt, at), value);
      partAt = at;
    } else {
      memory.set(value, at);
      at += value.length;
    }
  }
  if (partAt < at) parts.push(memory.subarray(partAt, at));
  return parts;
}

function isPart(value: Uint8Array): boolean {
  return value.length >= PART_BYTES;
}

/** Keys and values are views of the record. Throws DecodeError if it is malformed. */
export function decodeWrite(record: Uint8Array): LoggedWrite {
  const bytes = view(record);
  if (bytes.length < NUMBERS_BYTES) throw new DecodeError('WAL record is too short');
  const operations: LoggedOperation[] = [];
  for (let at = NUMBERS_BYTES; at < bytes.length;) {
    if (at + HEAD_BYTES > bytes.length) throw new DecodeError('WAL record is malformed');
    const type = TYPES[bytes.readUInt8(at)];
    const valueAt = at + HEAD_BYTES + bytes.readUInt8(at + 1);
    const end = valueAt + bytes.readUInt32BE(at + 2);
    if (type === undefined || end > bytes.length) throw new DecodeError('WAL record is malformed');
    const key = bytes.subarray(at + HEAD_BYTES, valueAt);
    operations.push({ type, key, value: bytes.subarray(valueAt, end) });
    at = end;
  }
  const numbers = new ByteReader(bytes);
  return { number: numbers.u64(), inDatabase: numbers.u64(), operations };
}
