// Spreads a burst of jobs over iterations of the event loop, so that timers and the messages of
// other nodes get the thread in between. It counts jobs, as much of their work is asynchronous.

import type { Clock } from './clock.ts';

export class Pacer {
  readonly #clock: Pick<Clock, 'soon'>;
  readonly #jobsMax: number;
  /** Oldest first. The caller bounds it: each job holds a connection or a watcher's slot. */
  readonly #waiting = new Set<() => void>();
  /** The jobs that have started in this iteration. */
  #started = 0;

  constructor(clock: Pick<Clock, 'soon'>, jobsMax: number) {
    this.#clock = clock;
    this.#jobsMax = jobsMax;
  }

  /** Runs the job at once, unless this iteration has had its share. */
  run(job: () => void): void {
    if (this.#started < this.#jobsMax && this.#waiting.size === 0) this.#start(job);
    else this.#waiting.add(job);
  }

  /** Resolves in its turn. An abort resolves it at once, and takes no turn from the others. */
  async turn(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const end = (): void => {
      this.#waiting.delete(end);
      signal.removeEventListener('abort', end);
      resolve();
    };
    signal.addEventListener('abort', end);
    this.run(end);
    await promise;
  }

  #start(job: () => void): void {
    if (this.#started === 0) this.#clock.soon(() => this.#nextIteration());
    this.#started += 1;
    job();
  }

  #nextIteration(): void {
    this.#started = 0;
    for (const job of this.#waiting) {
      if (this.#started === this.#jobsMax) return;
      this.#waiting.delete(job);
      this.#start(job);
    }
  }
}
