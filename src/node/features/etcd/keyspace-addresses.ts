// The key ranges by which the shards of keyspaces are found. Each bound has over 4 KiB, so a new
// range for every call would leave many buffers to the garbage collector.

import { keyspaceKey } from '../../../lib/api/keyspace/keyspace-name.ts';
import { forgetOldest } from '../../../lib/collections/forget-oldest.ts';
import { type KeyRange, keyAfter } from '../../../lib/kernel/bytes.ts';

/** Beyond this, the oldest range is built again when it is needed. */
const RANGES_MAX = 1024;

export class KeyspaceAddresses {
  readonly #ranges = new Map<string, KeyRange>();

  /** Callers share the result, and must not change its bytes. */
  of(name: string): KeyRange {
    const known = this.#ranges.get(name);
    if (known !== undefined) return known;
    // It is copied, because a pooled buffer would keep its whole pool in memory.
    const end = new Uint8Array(keyAfter(keyspaceKey(name)));
    const range = { start: end.subarray(0, -1), end };
    this.#ranges.set(name, range);
    forgetOldest(this.#ranges, RANGES_MAX);
    return range;
  }
}
