// Spreads a burst of jobs over iterations of the event loop, so that timers and the messages of
// other nodes get the thread in between. It counts jobs, as much of their work is asynchronous.

import { must } from './assert.ts';
import type { Clock } from './clock.ts';

/** However often `postpone` is called, waiting jobs start at least this often. */
const POSTPONED_MS_MAX = 50;

export class Pacer {
  readonly #clock: Pick<Clock, 'now' | 'soon'>;
  readonly #jobsMax: number;
  /**
   * The jobs of each source, oldest first. The sources take turns. The caller bounds the jobs: each
   * holds a connection or a watcher's slot.
   */
  readonly #waiting = new Map<string, Set<() => void>>();
  /** The jobs that have started in this iteration. */
  #started = 0;
  #postponedIterations = 0;
  /** Since when jobs have waited without one of them starting. */
  #waitingSince = 0;
  #isScheduled = false;

  constructor(clock: Pick<Clock, 'now' | 'soon'>, jobsMax: number) {
    this.#clock = clock;
    this.#jobsMax = jobsMax;
  }

  /** Runs the job at once, unless this iteration has had its share or is postponed. */
  run(job: () => void, source = ''): void {
    this.#schedule();
    if (this.#waiting.size === 0) {
      if (this.#started < this.#jobsMax && this.#postponedIterations === 0) {
        this.#start(job);
        return;
      }
      this.#waitingSince = this.#clock.now();
    }
    this.#waiting.set(source, (this.#waiting.get(source) ?? new Set()).add(job));
  }

  /** Resolves in its turn. An abort resolves it at once, and takes no turn from the others. */
  async turn(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const end = (): void => {
      const jobs = this.#waiting.get('');
      if (jobs?.delete(end) === true && jobs.size === 0) this.#waiting.delete('');
      signal.removeEventListener('abort', end);
      resolve();
    };
    signal.addEventListener('abort', end);
    this.run(end);
    await promise;
  }

  /** Starts no job until the end of the next iteration, so that both stay short. */
  postpone(): void {
    this.#postponedIterations = 2;
    this.#schedule();
  }

  #start(job: () => void): void {
    this.#started += 1;
    job();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#clock.soon(() => this.#nextIteration());
  }

  #nextIteration(): void {
    this.#isScheduled = false;
    this.#started = 0;
    this.#postponedIterations = Math.max(0, this.#postponedIterations - 1);
    if (this.#postponedIterations > 0 || this.#waiting.size > 0) this.#schedule();
    const isOverdue = this.#clock.now() - this.#waitingSince >= POSTPONED_MS_MAX;
    if (this.#postponedIterations > 0 && !isOverdue) return;
    // A source that is added again comes last, also in this loop.
    for (const [source, jobs] of this.#waiting) {
      if (this.#started === this.#jobsMax) break;
      this.#waiting.delete(source);
      const job = must(jobs.values().next().value, 'A waiting source must have a job');
      jobs.delete(job);
      if (jobs.size > 0) this.#waiting.set(source, jobs);
      this.#start(job);
    }
    this.#waitingSince = this.#clock.now();
  }
}
