// The position of the database relative to the WAL. Every checkpoint stores it in the database.

import { ByteWriter } from '../../../../lib/kernel/byte-codec.ts';
import { checksummedRecord, readRecord } from '../checksum.ts';
import type { Engine, WriteOperation } from '../engine.ts';
import { writeCounterKey } from '../keys.ts';

export interface LogPosition {
  /** The number of writes that the database contains completely. */
  readonly writes: number;
  /** The first WAL record that is still needed. */
  readonly from: number;
  /** The last record whose state the database has. */
  readonly last: number;
  /** Records whose state was lost in a crash, although the database has that of later records. */
  readonly lost: readonly RecordRange[];
}

/** Both bounds are inclusive. */
export interface RecordRange {
  readonly first: number;
  readonly last: number;
}

/** Storage format 1 had no WAL, and stored only its write count under this key. */
const WITHOUT_LOG = 1;
const RECORD_VERSION = 2;

/** Throws CorruptRecordError. */
export function readPosition(database: Pick<Engine, 'get'>): LogPosition {
  const key = writeCounterKey();
  const record = database.get(key);
  if (record === undefined) return { writes: 0, from: 1, last: 0, lost: [] };
  return readRecord(key, record, (reader, version) => {
    const writes = reader.u64();
    if (version === WITHOUT_LOG) return { writes, from: 1, last: 0, lost: [] };
    const position = { writes, from: reader.u64(), last: reader.u64() };
    const lost = Array.from({ length: reader.u32() }, () => {
      return { first: reader.u64(), last: reader.u64() };
    });
    return { ...position, lost };
  });
}

export function putPosition({ writes, from, last, lost }: LogPosition): WriteOperation {
  const key = writeCounterKey();
  const writer = new ByteWriter(64).u64(writes).u64(from).u64(last).u32(lost.length);
  for (const range of lost) writer.u64(range.first).u64(range.last);
  return { type: 'put', key, value: checksummedRecord(RECORD_VERSION, key, writer.finish()) };
}

/** True when the database has the state that was written with this record. */
export function hasState({ last, lost }: LogPosition, record: number): boolean {
  return record <= last && !lost.some((range) => record >= range.first && record <= range.last);
}
