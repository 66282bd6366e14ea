// The wait between two attempts: twice as long each time, with jitter, so that many callers do not
// come back at the same moment.

import { between, type Random } from '../kernel/random.ts';

/** Half of the doubled time is certain, the other half is chance. */
export function nextBackoffMs(
  random: Random,
  backoff: { readonly firstMs: number; readonly maxMs: number; readonly round: number },
): number {
  const doubled = backoff.firstMs * 2 ** Math.min(backoff.round, 20);
  const capped = Math.max(1, Math.floor(Math.min(doubled, backoff.maxMs)));
  return between(random, Math.ceil(capped / 2), capped);
}
