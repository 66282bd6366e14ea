// Reloads files every 2 s and on request. It polls, because Kubernetes updates a Secret or a
// ConfigMap by swapping a symbolic link, which a file watcher misses.

import { type Clock, every, type Timer } from '../kernel/clock.ts';
import { MatrixError } from '../kernel/errors.ts';
import { SharedRuns } from '../kernel/shared-runs.ts';

export interface ReloaderOptions {
  readonly clock: Clock;
  readonly load: () => Promise<void>;
  /** Called when a load fails, unless the previous load failed for the same reason. */
  readonly onProblem: (reason: string) => void;
}

/** Short, because a new keyspace on Kubernetes waits for a certificate with its name. */
const RELOAD_INTERVAL_MS = 2_000;

export class Reloader {
  readonly #options: ReloaderOptions;
  readonly #timer: Timer;
  readonly #loads = new SharedRuns(() => this.#load());
  #problem: string | undefined;

  constructor(options: ReloaderOptions) {
    this.#options = options;
    this.#timer = every(options.clock, RELOAD_INTERVAL_MS, () => void this.reload());
  }

  /** Why the last load failed, or undefined if it succeeded. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Reloads run one at a time, and at most one waits. Never rejects. */
  reload(): Promise<void> {
    return this.#loads.run();
  }

  close(): void {
    this.#timer.cancel();
  }

  async #load(): Promise<void> {
    try {
      await this.#options.load();
      this.#problem = undefined;
    } catch (error) {
      const reason = MatrixError.from(error).text;
      if (reason !== this.#problem) this.#options.onProblem(reason);
      this.#problem = reason;
    }
  }
}
