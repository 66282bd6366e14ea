// The ranges that hold more deleted data than live data. Neighbours are joined, so that a run of
// small emptied shards counts as one range.

import { RangeList } from '../../../collections/range-list.ts';
import { compareBytes, type KeyRange, keyAfter } from '../../../kernel/bytes.ts';

interface DeadRange extends KeyRange {
  readonly bytes: number;
}

/** Beyond it, all ranges are forgotten. */
const RANGES_MAX = 50_000;

export class DeadRanges {
  #ranges = new RangeList<DeadRange>();

  /** The range must have an end. */
  add(range: KeyRange, deletedBytes: number): void {
    if (this.#ranges.size >= RANGES_MAX) this.#ranges = new RangeList();
    // One more key makes adjacent ranges overlap.
    const joined = { start: range.start, end: keyAfter(range.end), bytes: deletedBytes };
    for (const { start, end, bytes } of this.#ranges.overlapping(joined)) {
      if (compareBytes(start, joined.start) < 0) joined.start = start;
      if (compareBytes(end, joined.end) > 0) joined.end = end;
      joined.bytes += bytes;
    }
    this.#ranges.replace(joined, [joined]);
  }

  /** Removes the range with the most deleted bytes, if it has at least this many. */
  takeLargest(bytesMin: number): KeyRange | undefined {
    let largest: DeadRange | undefined;
    for (const range of this.#ranges.all()) {
      if (range.bytes >= (largest?.bytes ?? bytesMin)) largest = range;
    }
    if (largest === undefined) return undefined;
    this.#ranges.replace(largest, []);
    return { start: largest.start, end: largest.end };
  }
}
