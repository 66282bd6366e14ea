// Helpers for arrays of entries sorted by key.

import { must } from '../kernel/assert.ts';
import { compareBytes } from '../kernel/bytes.ts';

interface Keyed {
  readonly key: Uint8Array;
}

/** Index of the first entry whose key is >= `key`. */
export function lowerBound(entries: readonly Keyed[], key: Uint8Array): number {
  let low = 0;
  let high = entries.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareBytes(entryAt(entries, middle).key, key) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

export function entryAt<Entry extends Keyed>(entries: readonly Entry[], at: number): Entry {
  return must(entries[at], 'Entry index is out of bounds');
}
