// Exponential backoff with jitter, so that callers do not all retry at the same moment.

import { between, type Random } from '../kernel/random.ts';

/** Returns a random delay between half of the exponential delay and all of it. */
export function nextBackoffMs(
  random: Random,
  backoff: { readonly firstMs: number; readonly maxMs: number; readonly round: number },
): number {
  const doubled = backoff.firstMs * 2 ** Math.min(backoff.round, 20);
  const capped = Math.max(1, Math.floor(Math.min(doubled, backoff.maxMs)));
  return between(random, Math.ceil(capped / 2), capped);
}
