// The stored form of a shard's history: its state, and one record for each log entry that changed
// keys. Records are numbered without gaps, so that single reads can find and trim them.

import type { WatchEvent } from '../../../../../lib/api/kv/watch-types.ts';
import { type ByteReader, ByteWriter, readList } from '../../../../../lib/kernel/byte-codec.ts';
import { EMPTY, type KeyRange } from '../../../../../lib/kernel/bytes.ts';
import {
  checksummedRecord,
  finishRecord,
  readRecord,
  recordWriter,
} from '../../../../core/storage/checksum.ts';

export interface HistoryRecord {
  /** The shard's version counter after these events. A transaction's version may be lower. */
  readonly position: number;
  readonly events: readonly WatchEvent[];
}

/** The keys of a merged shard, which have no change after `floor`, up to `position`. */
export interface MergedRange extends KeyRange {
  /** The last position of the merged shard. Its history is discarded. */
  readonly floor: number;
  /** This shard's position at the merge. */
  readonly position: number;
}

export interface HistoryState {
  isKept: boolean;
  /** While the history is kept, it has every change after this position. */
  floor: number;
  /** The numbers of the stored records: from `first` to below `next`. */
  first: number;
  next: number;
  bytes: number;
  bytesMax: number;
  /** The shard was split off at `floor`. Earlier changes are in the shard that ends at this key. */
  originEnd: Uint8Array | undefined;
  /** Oldest first. */
  merged: readonly MergedRange[];
}

export const NO_HISTORY: Readonly<HistoryState> = {
  isKept: false,
  floor: 0,
  first: 0,
  next: 0,
  bytes: 0,
  bytesMax: 0,
  originEnd: undefined,
  merged: [],
};

const RECORD_VERSION = 1;
/** The record version of a state that has merged ranges. */
const MERGED_VERSION = 2;
/** The stored overhead of an event: a flag, a version and two lengths. */
const EVENT_BYTES = 17;
const FLAG = { delete: 0, put: 1, expired: 2 } as const;

export function sizeOfEvent({ key, value }: WatchEvent): number {
  return EVENT_BYTES + key.length + value.length;
}

export function encodeHistoryRecord(
  key: Uint8Array,
  { position, events }: HistoryRecord,
): Uint8Array {
  const bytes = events.reduce((sum, event) => sum + sizeOfEvent(event), 8);
  const writer = recordWriter(RECORD_VERSION, bytes).u64(position);
  for (const event of events) {
    writer
      .u8(FLAG[event.isExpired === true ? 'expired' : event.type])
      .u64(event.version)
      .bytes(event.key)
      .bytes(event.value);
  }
  return finishRecord(key, writer);
}

/** Throws CorruptRecordError. Keys and values are views of `record`. */
export function readHistoryRecord(key: Uint8Array, record: Uint8Array): HistoryRecord {
  return readRecord(key, record, (reader) => {
    const position = reader.u64();
    const events: WatchEvent[] = [];
    while (reader.remaining() > 0) events.push(readEvent(reader));
    return { position, events };
  });
}

/** Like `readHistoryRecord`, but skips the events. */
export function readPosition(key: Uint8Array, record: Uint8Array): number {
  return readRecord(key, record, (reader) => reader.u64());
}

function readEvent(reader: ByteReader): WatchEvent {
  const flag = reader.u8();
  const type = flag === FLAG.put ? 'put' : 'delete';
  const event = {
    type,
    version: reader.u64(),
    key: reader.bytes(),
    value: reader.bytes(),
  } as const;
  return flag === FLAG.expired ? { ...event, isExpired: true } : event;
}

export function encodeHistoryState(key: Uint8Array, state: HistoryState): Uint8Array {
  const { isKept, floor, first, next, bytes, bytesMax, originEnd, merged } = state;
  const writer = new ByteWriter().bool(isKept).u64(floor).u64(first).u64(next).u64(bytes);
  writer.u64(bytesMax);
  if (merged.length > 0) writer.u32(merged.length);
  for (const one of merged) writer.bytes(one.start).bytes(one.end).u64(one.floor).u64(one.position);
  writer.bool(originEnd !== undefined).raw(originEnd ?? EMPTY);
  return checksummedRecord(
    merged.length > 0 ? MERGED_VERSION : RECORD_VERSION,
    key,
    writer.finish(),
  );
}

/** Throws CorruptRecordError. */
export function readHistoryState(key: Uint8Array, record: Uint8Array): HistoryState {
  return readRecord(key, record, (reader, version) => ({
    isKept: reader.bool(),
    floor: reader.u64(),
    first: reader.u64(),
    next: reader.u64(),
    bytes: reader.u64(),
    bytesMax: reader.u64(),
    merged: version === MERGED_VERSION ? readMerged(reader) : [],
    originEnd: reader.bool() ? Uint8Array.from(reader.rest()) : undefined,
  }));
}

function readMerged(reader: ByteReader): readonly MergedRange[] {
  return readList(reader, () => ({
    start: Uint8Array.from(reader.bytes()),
    end: Uint8Array.from(reader.bytes()),
    floor: reader.u64(),
    position: reader.u64(),
  }));
}
