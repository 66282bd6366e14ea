// Tracks failed actions, with a separate exponential backoff for each. A volume that cannot be
// resized therefore neither blocks a restart nor causes an API request every two seconds.

import type { Clock } from '../../kernel/clock.ts';
import type { Random } from '../../kernel/random.ts';
import { nextBackoffMs } from '../../retry/backoff.ts';

const PAUSE_FIRST_MS = 2_000;
const PAUSE_MS_MAX = 300_000;

interface Failure {
  readonly text: string;
  readonly round: number;
  readonly againAt: number;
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
  tooEarly(act: string): string | undefined {
    const failure = this.#failures.get(act);
    return failure !== undefined && this.#clock.now() < failure.againAt ? failure.text : undefined;
  }

  failed(act: string, text: string, maxMs = PAUSE_MS_MAX): void {
    const round = (this.#failures.get(act)?.round ?? -1) + 1;
    const backoff = { firstMs: PAUSE_FIRST_MS, maxMs, round };
    const againAt = this.#clock.now() + nextBackoffMs(this.#random, backoff);
    this.#failures.set(act, { text, round, againAt });
  }

  succeeded(act: string): void {
    this.#failures.delete(act);
  }

  /** Drops all entries whose key has this prefix. Called when a cluster is deleted. */
  forget(prefix: string): void {
    for (const act of this.#failures.keys()) if (act.startsWith(prefix)) this.#failures.delete(act);
  }
}
