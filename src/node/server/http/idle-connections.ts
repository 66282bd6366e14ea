// Evicts idle connections when a connection limit is reached.

import type { Clock } from '../../../lib/kernel/clock.ts';

/** A connection that is idle for this long may be evicted. Its client can reconnect. */
export const IDLE_MS = 5_000;
/** The backoff after a search that found no idle connection. */
const SEARCH_INTERVAL_MS = 100;

export interface ClosesIdle {
  /** Closes one connection that has been idle for `IDLE_MS`. Returns false if there is none. */
  closeIdle(now: number): boolean;
}

/**
 * Returns a function that closes one idle connection of any kind, and reports whether it found one.
 */
export function idleSearch(clock: Clock, kinds: readonly ClosesIdle[]): () => boolean {
  let searchAgainAt = 0;
  return () => {
    const now = clock.now();
    if (now < searchAgainAt) return false;
    if (kinds.some((kind) => kind.closeIdle(now))) return true;
    searchAgainAt = now + SEARCH_INTERVAL_MS;
    return false;
  };
}
