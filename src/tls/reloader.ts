// Reloads files every 30 s and on request. It polls, because Kubernetes updates a Secret or a
// ConfigMap by swapping a symbolic link, which a file watcher misses.

import { type Clock, every, type Timer } from '../kernel/clock.ts';

const RELOAD_INTERVAL_MS = 30_000;

export class Reloader {
  readonly #load: () => Promise<void>;
  readonly #timer: Timer;
  #running: Promise<void> = Promise.resolve();
  #queued: Promise<void> | undefined;

  /** `load` must not reject. */
  constructor(clock: Clock, load: () => Promise<void>) {
    this.#load = load;
    this.#timer = every(clock, RELOAD_INTERVAL_MS, () => void this.reload());
  }

  /** Reloads run one at a time, and at most one waits. */
  reload(): Promise<void> {
    this.#queued ??= this.#running.then(() => {
      this.#queued = undefined;
      this.#running = this.#load();
      return this.#running;
    });
    return this.#queued;
  }

  close(): void {
    this.#timer.cancel();
  }
}
