// The recent changes of a watched shard (ADR 0052). They are replicated state, so every leader has
// the same. A position is a value of the shard's version counter. A split copies the counter, so a
// position stays valid for its keys.

import { describeKeyRange } from '../../../../../lib/api/kv/batches.ts';
import type { WatchEvent } from '../../../../../lib/api/kv/watch-types.ts';
import { type KeyRange, rangeContains, rangesOverlap } from '../../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../../../lib/kernel/ids.ts';
import type { ShardMeta } from '../../../../core/shard/model/shard-meta.ts';
import type { ApplyBatch } from '../../../../core/shard/model/state-machine.ts';
import { CorruptRecordError } from '../../../../core/storage/checksum.ts';
import { historyKey, historyStateKey } from '../../../../core/storage/keys.ts';
import type { RecordReader, WriteBuffer } from '../../../../core/storage/write-buffer.ts';
import type { HistoryCommand } from './history-commands.ts';
import type { HistoryIndex, VisitedRecord } from './history-index.ts';
import {
  encodeHistoryRecord,
  encodeHistoryState,
  type HistoryRecord,
  type HistoryState,
  type MergedRange,
  NO_HISTORY,
  readHistoryRecord,
  readHistoryState,
  readPosition,
  sizeOfEvent,
} from './history-records.ts';

export interface HistoryOptions {
  readonly shardId: ShardId;
  readonly records: WriteBuffer;
  /** The shard's version counter. */
  readonly position: () => number;
}

export interface HistoryQuery {
  readonly range: KeyRange;
  readonly after: number;
  readonly upTo: number;
  /** The read ends with the record that reaches this size. */
  readonly bytesMax: number;
  /** The read ends before a record that exceeds the size, even if it is the first. */
  readonly isStrict?: boolean | undefined;
  /** Lets the read skip the records of other keys, and learns of those that it reads. */
  readonly index?: HistoryIndex | undefined;
}

export interface Changes {
  /** Only the events in the range. No record is empty. */
  readonly records: readonly HistoryRecord[];
  /** The records hold all changes up to this position. */
  readonly position: number;
}

export interface ReadChanges extends Changes {
  /** The fraction of the size limit that the records up to `position` take, with all their keys. */
  readonly turnover: number;
  /** The same fraction for the records after `position`, estimated from those that were read. */
  readonly backlog: number;
}

/** Events are stored in records of about this size, because one entry can change far more. */
const RECORD_BYTES = 128 * 1024;
/** A record counts as at least this size, so a large one evicts a bounded number of others. */
const RECORD_BYTES_MIN = 256;
/** These bound the time for which one read or one command blocks the event loop. */
const RECORDS_AT_ONCE = 1000;
const BYTES_AT_ONCE = 4 * 1024 * 1024;
/** Limits the list of merged ranges, because it is rewritten with every change of the state. */
const MERGED_BYTES_MAX = 32 * 1024;
/** The stored overhead of a merged range: two positions and two lengths. */
const MERGED_RANGE_BYTES = 24;

export class History {
  readonly #options: HistoryOptions;
  #state: HistoryState = { ...NO_HISTORY };
  /** The events of the entry that is being applied. */
  #events: WatchEvent[] = [];
  #eventBytes = 0;
  #isDirty = false;
  #hasChanged = false;

  constructor(options: HistoryOptions) {
    this.#options = options;
  }

  get state(): Readonly<HistoryState> {
    return this.#state;
  }

  get position(): number {
    return this.#options.position();
  }

  /** Whether `read` can return every change after this position. */
  covers(position: number): boolean {
    return this.#state.isKept && position >= this.#state.floor && position <= this.position;
  }

  /** The parts of the range that were merged into this shard after the position. */
  mergedSince(after: number, range: KeyRange): readonly MergedRange[] {
    return this.#state.merged.filter((one) => after < one.position && rangesOverlap(one, range));
  }

  addMerged(range: MergedRange): void {
    const state = this.#state;
    if (!state.isKept) return;
    state.merged = [...state.merged, range];
    this.#isDirty = true;
    let bytes = 0;
    for (const { start, end, position } of state.merged.toReversed()) {
      bytes += MERGED_RANGE_BYTES + start.length + end.length;
      if (bytes > MERGED_BYTES_MAX) this.#forgetMerged(position);
    }
  }

  /** Whether a record was added, or the history stopped, since the last call. */
  takeChanged(): boolean {
    const hasChanged = this.#hasChanged;
    this.#hasChanged = false;
    return hasChanged;
  }

  /** Call only while the history is kept. */
  add(event: WatchEvent): void {
    this.#events.push(event);
    this.#eventBytes += sizeOfEvent(event);
  }

  endCommand(flushed: RecordReader): void {
    if (this.#eventBytes >= RECORD_BYTES) this.endEntry(flushed);
  }

  /** Stores the events that were added, and deletes the oldest records beyond the size limit. */
  endEntry(flushed: RecordReader): void {
    if (this.#events.length === 0) return;
    const state = this.#state;
    const key = historyKey(this.#options.shardId, state.next);
    const record = encodeHistoryRecord(key, { position: this.position, events: this.#events });
    this.#options.records.put(key, record);
    state.next += 1;
    state.bytes += chargeOf(record);
    this.#events = [];
    this.#eventBytes = 0;
    this.#isDirty = true;
    this.#hasChanged = true;
    while (state.bytes > state.bytesMax && state.next - state.first > 1) this.#dropOldest(flushed);
  }

  apply(command: HistoryCommand, flushed: RecordReader): void {
    this.#isDirty = true;
    if (command.type === 'keep-history') {
      this.keep(command.bytesMax);
      return;
    }
    if (command.type === 'stop-history') this.stop();
    this.#forgetMerged(command.position);
    const { first, bytes } = this.#state;
    const isLong = (): boolean =>
      this.#state.first - first >= RECORDS_AT_ONCE || bytes - this.#state.bytes >= BYTES_AT_ONCE;
    while (!isLong() && this.hasRecordsUpTo(command.position, flushed)) this.#dropOldest(flushed);
  }

  keep(bytesMax: number): void {
    if (this.#state.isKept) return;
    Object.assign(this.#state, { isKept: true, floor: this.position, bytesMax });
    this.#isDirty = true;
  }

  /** Stops recording. Watch tokens become invalid, unless nothing changes before the next start. */
  stop(): void {
    if (!this.#state.isKept) return;
    Object.assign(this.#state, { isKept: false, originEnd: undefined, merged: [] });
    this.#events = [];
    this.#eventBytes = 0;
    this.#isDirty = true;
    this.#hasChanged = true;
  }

  /** Whether a trim to this position would delete a record. Throws CorruptRecordError. */
  hasRecordsUpTo(position: number, flushed: RecordReader): boolean {
    const { first, next } = this.#state;
    return first < next && readPosition(...this.#record(first, flushed)) <= position;
  }

  /** The history must cover `after`. Throws CorruptRecordError. */
  read(query: HistoryQuery, flushed: RecordReader): ReadChanges {
    const { range, after, upTo, bytesMax, isStrict = false, index } = query;
    const records: HistoryRecord[] = [];
    const { next, bytesMax: historyBytes } = this.#state;
    const first = this.#firstAfter(after, flushed);
    const gapAt = first < next ? index?.gapsOf(range) : undefined;
    /** The records before `number` that the index lacks. */
    const unindexed: VisitedRecord[] = [];
    let [number, reached, passedBytes] = [first, after, 0];
    let [foundBytes, readBytes, readCount] = [0, 0, 0];
    const extendIndex = (): void => {
      // A watcher that wants most of the records gains nothing from an index.
      if (records.length < readCount / 2) index?.add(number - unindexed.length, unindexed);
      unindexed.length = 0;
    };
    const readUpTo = (position: number): ReadChanges => {
      extendIndex();
      const turnover = passedBytes / Math.max(1, historyBytes);
      const backlog = (turnover / Math.max(1, number - first)) * (next - number);
      return { records, position, turnover, backlog };
    };
    while (number < next) {
      const gap = gapAt?.(number);
      if (gap !== undefined && unindexed.length > 0) extendIndex();
      if (gap !== undefined && gap.count > 0 && gap.position <= upTo) {
        number += gap.count;
        passedBytes += gap.bytes;
        reached = gap.position;
        continue;
      }
      const [key, record] = this.#record(number, flushed);
      const { position, events: all } = readHistoryRecord(key, record);
      if (position > upTo) break;
      const events = all.filter((event) => rangeContains(range, event.key));
      for (const event of events) foundBytes += sizeOfEvent(event);
      if (isStrict && foundBytes > bytesMax) return readUpTo(reached);
      if (events.length > 0) records.push({ position, events });
      const bytes = chargeOf(record);
      if (gap === undefined) unindexed.push({ position, bytes, events: all });
      number += 1;
      reached = position;
      passedBytes += bytes;
      readBytes += bytes;
      readCount += 1;
      const isLong = readCount > RECORDS_AT_ONCE || readBytes >= BYTES_AT_ONCE;
      if (foundBytes >= bytesMax || isLong) return readUpTo(position);
    }
    return readUpTo(Math.min(upTo, this.position));
  }

  /** Throws CorruptRecordError. */
  load(flushed: RecordReader): void {
    const key = historyStateKey(this.#options.shardId);
    const record = flushed.get(key);
    this.#state = record === undefined ? { ...NO_HISTORY } : readHistoryState(key, record);
    this.#events = [];
    this.#eventBytes = 0;
    this.#isDirty = false;
  }

  /** Writes the state. The records are flushed with all other unflushed records. */
  flush(batch: ApplyBatch): void {
    this.endEntry(batch);
    if (!this.#isDirty) return;
    const key = historyStateKey(this.#options.shardId);
    batch.put(key, encodeHistoryState(key, this.#state));
    this.#isDirty = false;
  }

  /** Starts the part's history. Older records stay in this shard, which its fixed end locates. */
  splitOff(part: ShardMeta, originEnd: Uint8Array, batch: ApplyBatch): void {
    const { isKept, bytesMax } = this.#state;
    if (!isKept) return;
    const key = historyStateKey(part.id);
    const merged = this.mergedSince(0, part);
    const state = { ...NO_HISTORY, isKept, bytesMax, originEnd, merged, floor: this.position };
    batch.put(key, encodeHistoryState(key, state));
  }

  /** An older position can no longer be checked against these merges, so the floor rises. */
  #forgetMerged(upTo: number): void {
    const state = this.#state;
    const last = state.merged.findLast(({ position }) => position <= upTo);
    if (last === undefined) return;
    state.merged = state.merged.filter(({ position }) => position > upTo);
    state.floor = Math.max(state.floor, last.position);
    state.originEnd = undefined;
  }

  #dropOldest(flushed: RecordReader): void {
    const state = this.#state;
    const [key, record] = this.#record(state.first, flushed);
    this.#options.records.delete(key);
    state.floor = Math.max(state.floor, readPosition(key, record));
    state.originEnd = undefined;
    state.first += 1;
    state.bytes -= chargeOf(record);
  }

  /** Searches from the end in growing steps, because most readers are nearly up to date. */
  #firstAfter(position: number, flushed: RecordReader): number {
    const isAfter = (number: number): boolean =>
      readPosition(...this.#record(number, flushed)) > position;
    let { first: low, next: high } = this.#state;
    if (position === this.position) return high;
    for (let step = 1; low < high; step *= 2) {
      const probe = Math.max(high - step, Math.floor((low + high) / 2));
      if (isAfter(probe)) high = probe;
      else low = probe + 1;
    }
    return low;
  }

  #record(number: number, flushed: RecordReader): [key: Uint8Array, record: Uint8Array] {
    const key = historyKey(this.#options.shardId, number);
    const record = this.#options.records.get(key, flushed);
    if (record === undefined) throw new CorruptRecordError(key, 'it is missing');
    return [key, record];
  }
}

function chargeOf(record: Uint8Array): number {
  return Math.max(RECORD_BYTES_MIN, record.length);
}

export function historyGone(range: KeyRange): MatrixError {
  const text = `The changes of the keys ${describeKeyRange(range)} since this token are no longer stored: start a new watch with the initial state`;
  return new MatrixError('HISTORY_GONE', text);
}
