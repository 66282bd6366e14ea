// The key ranges that a restore has loaded into a shard. A load outside them replaces no value, so
// it needs no lookup per key to keep the counters right. They are kept only in memory: a replica
// that does not know them looks the keys up, with the same result.

import { type KeyRange, rangesOverlap } from '../../../../../lib/kernel/bytes.ts';

/** A shard of the default capacity takes about 64 loads. More are not tracked. */
const RANGES_MAX = 1024;

export class LoadedRanges {
  /** Undefined if the shard may have keys outside the loaded ranges. */
  #ranges: KeyRange[] | undefined;

  /** Must be called only while the shard has no keys. */
  startEmpty(): void {
    this.#ranges = [];
  }

  forget(): void {
    this.#ranges = undefined;
  }

  /** Records a load. Returns true if its range certainly had no keys. */
  add({ start, end }: KeyRange): boolean {
    if (this.#ranges === undefined) return false;
    // The bounds are copied, because they are views of a log entry.
    const range = { start: Uint8Array.from(start), end: Uint8Array.from(end) };
    const isNew = !this.#ranges.some((other) => rangesOverlap(other, range));
    if (this.#ranges.push(range) > RANGES_MAX) this.forget();
    return isNew;
  }
}
