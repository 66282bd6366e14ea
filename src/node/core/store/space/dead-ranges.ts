// The ranges that hold more deleted data than live data. Neighbours are joined, so that a run of
// small emptied shards counts as one range.

import { RangeList } from '../../../../lib/collections/range-list.ts';
import {
  compareBytes,
  type KeyRange,
  keyAfter,
  unsharedRange,
} from '../../../../lib/kernel/bytes.ts';

interface DeadRange extends KeyRange {
  readonly bytes: number;
}

export interface DeadRangesOptions {
  /** A range with fewer deleted bytes waits for its neighbours. */
  readonly bytesMin: number;
  readonly hasFilledUp: (range: KeyRange) => boolean;
}

/** Beyond this many ranges, all are forgotten. */
const RANGES_MAX = 50_000;

export class DeadRanges {
  readonly #options: DeadRangesOptions;
  #ranges = new RangeList<DeadRange>();

  constructor(options: DeadRangesOptions) {
    this.#options = options;
  }

  /** The range must have an end. */
  add(range: KeyRange, deletedBytes: number): void {
    if (this.#ranges.size >= RANGES_MAX) this.#ranges = new RangeList();
    // Extend the end by one key, so that adjacent ranges overlap.
    const joined = { start: range.start, end: keyAfter(range.end), bytes: deletedBytes };
    this.#forgetFilled(joined);
    for (const { start, end, bytes } of this.#ranges.overlapping(joined)) {
      if (compareBytes(start, joined.start) < 0) joined.start = start;
      if (compareBytes(end, joined.end) > 0) joined.end = end;
      joined.bytes += bytes;
    }
    this.#ranges.replace(joined, [{ ...joined, ...unsharedRange(joined) }]);
  }

  /** Removes the range with the most deleted bytes, if it has enough. */
  takeLargest(): KeyRange | undefined {
    const { bytesMin } = this.#options;
    let largest: DeadRange | undefined;
    for (const range of this.#ranges.all()) {
      if (range.bytes >= (largest?.bytes ?? bytesMin)) largest = range;
    }
    if (largest === undefined) return undefined;
    this.#ranges.replace(largest, []);
    return { start: largest.start, end: largest.end };
  }

  /**
   * Forgets small neighbours that hold much live data again. A small range can wait indefinitely,
   * so it is checked again when the joined range becomes large enough to compact.
   */
  #forgetFilled(added: DeadRange): void {
    const { bytesMin, hasFilledUp } = this.#options;
    const neighbours = this.#ranges.overlapping(added);
    if (neighbours.reduce((sum, { bytes }) => sum + bytes, added.bytes) < bytesMin) return;
    for (const old of neighbours) {
      // Strip the byte that `add` appended, because that key belongs to the next shard.
      const range = { start: old.start, end: old.end.subarray(0, -1) };
      if (old.bytes < bytesMin && hasFilledUp(range)) this.#ranges.replace(old, []);
    }
  }
}
