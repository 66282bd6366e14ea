// Tracks failed actions, with a separate exponential backoff for each. A volume that cannot be
// resized therefore neither blocks a restart nor causes an API request every two seconds.

import type { Clock } from '../../lib/kernel/clock.ts';
import type { Random } from '../../lib/kernel/random.ts';
import { nextBackoffMs } from '../../lib/retry/backoff.ts';

const BACKOFF_FIRST_MS = 2_000;
const BACKOFF_MS_MAX = 300_000;
/** An action that is this overdue for its retry is no longer planned, so `failed` drops it. */
const ABANDONED_MS = 3_600_000;

interface Failure {
  readonly text: string;
  readonly round: number;
  readonly retryAt: number;
}

export class Attempts {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #failures = new Map<string, Failure>();

  constructor({ clock, random }: { readonly clock: Clock; readonly random: Random }) {
    this.#clock = clock;
    this.#random = random;
  }

  /** Returns the last error while the action is in backoff, and otherwise undefined. */
  errorInBackoff(key: string): string | undefined {
    const failure = this.#failures.get(key);
    return failure !== undefined && this.#clock.now() < failure.retryAt ? failure.text : undefined;
  }

  failed(key: string, text: string, maxMs = BACKOFF_MS_MAX): void {
    const cutoff = this.#clock.now() - ABANDONED_MS;
    for (const [id, { retryAt }] of this.#failures) if (retryAt < cutoff) this.#failures.delete(id);
    const round = (this.#failures.get(key)?.round ?? -1) + 1;
    const backoff = { firstMs: BACKOFF_FIRST_MS, maxMs, round };
    const retryAt = this.#clock.now() + nextBackoffMs(this.#random, backoff);
    this.#failures.set(key, { text, round, retryAt });
  }

  succeeded(key: string): void {
    this.#failures.delete(key);
  }

  /** Drops all entries whose key has this prefix. Called when a cluster is deleted. */
  forget(prefix: string): void {
    for (const key of this.#failures.keys()) if (key.startsWith(prefix)) this.#failures.delete(key);
  }
}
