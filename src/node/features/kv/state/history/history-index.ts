// The keys of the history records that a watcher has read in vain. Many watchers resume at the same
// time, and with this index all but the first read only the records that concern them. It is not
// replicated, and no result depends on it.

import type { WatchEvent } from '../../../../../lib/api/kv/watch-types.ts';
import { search } from '../../../../../lib/collections/binary-search.ts';
import { must } from '../../../../../lib/kernel/assert.ts';
import { type KeyRange, toMapKey } from '../../../../../lib/kernel/bytes.ts';

/** A record that a read has decoded. */
export interface VisitedRecord {
  readonly position: number;
  readonly bytes: number;
  readonly events: readonly WatchEvent[];
}

/** Consecutive records without a key in the range. */
export interface Gap {
  readonly count: number;
  readonly bytes: number;
  /** That of the last one. */
  readonly position: number;
}

/** Consecutive records. The lists of records count from `first`. */
interface Segment {
  readonly first: number;
  readonly positions: readonly number[];
  /** The size of the records before each one, and then of all. */
  readonly offsets: readonly number[];
  /** In the order of their keys. */
  readonly changes: readonly { readonly key: string; readonly record: number }[];
}

/** A few changes are read again faster than they are indexed. */
const SEGMENT_CHANGES_MIN = 256;
/** The memory of a change, in addition to its key. */
const CHANGE_BYTES = 80;

export class HistoryIndex {
  /** They ascend, and do not overlap. */
  readonly #segments: Segment[] = [];
  readonly #reserve: (bytes: number) => boolean;

  /** `reserve` returns false if there is no memory for a further segment. */
  constructor(reserve: (bytes: number) => boolean) {
    this.#reserve = reserve;
  }

  /**
   * Returns the function that finds the gap from a record on, which may be empty. It returns
   * undefined if the record is not indexed. The numbers must ascend from call to call.
   */
  gapsOf(range: KeyRange): (number: number) => Gap | undefined {
    let segment: Segment | undefined;
    /** The segment's remaining records with a key in the range, last first. */
    let wanted: number[] = [];
    return (number) => {
      if (segment === undefined || number >= endOf(segment)) {
        segment = this.#segments[this.#countBefore(number)];
        if (segment === undefined) return undefined;
        wanted = recordsIn(segment, range);
      }
      const { first, positions, offsets } = segment;
      const from = number - first;
      if (from < 0) return undefined;
      while ((wanted.at(-1) ?? from) < from) wanted.pop();
      const to = wanted.at(-1) ?? positions.length;
      const bytes = (offsets[to] ?? 0) - (offsets[from] ?? 0);
      return { count: to - from, bytes, position: positions[to - 1] ?? 0 };
    };
  }

  /** Takes consecutive records that are not indexed. */
  add(first: number, records: readonly VisitedRecord[]): void {
    const events = records.flatMap((one) => one.events);
    if (events.length < SEGMENT_CHANGES_MIN) return;
    if (!this.#reserve(events.reduce((sum, { key }) => sum + CHANGE_BYTES + key.length, 0))) return;
    const changes = records
      .flatMap((one, record) => one.events.map(({ key }) => ({ key: toMapKey(key), record })))
      .sort((a, b) => (a.key < b.key ? -1 : Number(a.key > b.key)));
    const offsets = [0];
    for (const { bytes } of records) offsets.push((offsets.at(-1) ?? 0) + bytes);
    const segment = { first, positions: records.map(({ position }) => position), offsets, changes };
    this.#segments.splice(this.#countBefore(first), 0, segment);
  }

  /** The segments that end before the record. */
  #countBefore(number: number): number {
    const segmentAt = (at: number): Segment => must(this.#segments[at], 'A segment must exist');
    return search(this.#segments.length, (at) => endOf(segmentAt(at)) <= number);
  }
}

function endOf({ first, positions }: Segment): number {
  return first + positions.length;
}

function recordsIn({ changes }: Segment, { start, end }: KeyRange): number[] {
  const countBefore = (bound: string): number =>
    search(changes.length, (at) => must(changes[at], 'A change must exist').key < bound);
  const to = end.length === 0 ? changes.length : countBefore(toMapKey(end));
  const inRange = changes.slice(countBefore(toMapKey(start)), to);
  return inRange.map(({ record }) => record).sort((a, b) => b - a);
}
