// Divides the node's thread among the keyspaces, for their reads and their watch events. Work runs
// at once until a slice is used up. The rest waits for later iterations of the event loop, in each
// of which the waiting keyspaces get equal parts of a slice.

import type { Clock } from '../../../lib/kernel/clock.ts';
import { Slice, type Steps } from '../../../lib/kernel/steps.ts';
import type { UsageMeter } from './usage/usage-meter.ts';

export interface ThreadShareOptions {
  readonly clock: Clock;
  readonly usage: Pick<UsageMeter, 'addThreadTime'>;
}

/** Runs within the slice. Returns true once it has settled its promise. */
type Job = (slice: Slice) => boolean;

/** `long` is for work of seconds, which the keyspace's other reads and watches must not await. */
export type Lane = 'short' | 'long';

const SLICE = { costMax: 1024 * 1024, msMax: 10 };

export class ThreadShare {
  readonly #options: ThreadShareOptions;
  /** The jobs of each keyspace and lane that has some left, oldest first. */
  readonly #queues = new Map<string, Map<Lane, Set<Job>>>();
  #immediate: Slice;
  #isScheduled = false;

  constructor(options: ThreadShareOptions) {
    this.#options = options;
    this.#immediate = new Slice(options.clock, SLICE);
  }

  /** A keyspace runs one job of a lane at a time, which bounds the memory of unfinished work. */
  run<Result>(keyspace: string, steps: Steps<Result>, lane: Lane = 'short'): Promise<Result> {
    return new Promise((resolve, reject) => {
      const job: Job = (slice) => {
        const { spentMs } = slice;
        try {
          const next = slice.run(steps);
          if (next.done !== true) return false;
          resolve(next.value);
        } catch (error) {
          reject(error);
        } finally {
          this.#options.usage.addThreadTime(keyspace, slice.spentMs - spentMs);
        }
        return true;
      };
      const lanes = this.#queues.get(keyspace);
      if (lanes === undefined && !this.#immediate.isOver && job(this.#immediate)) return;
      const jobs = (lanes?.get(lane) ?? new Set<Job>()).add(job);
      this.#queues.set(keyspace, (lanes ?? new Map<Lane, Set<Job>>()).set(lane, jobs));
      this.#schedule();
    });
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.clock.soon(() => {
      this.#isScheduled = false;
      this.#runQueues();
    });
  }

  #runQueues(): void {
    const { clock } = this.#options;
    const { size } = this.#queues;
    this.#immediate = new Slice(clock, SLICE);
    for (const [keyspace, lanes] of this.#queues) {
      const parts = size * lanes.size;
      const part = { costMax: SLICE.costMax / parts, msMax: SLICE.msMax / parts };
      for (const [lane, jobs] of lanes) {
        runJobs(jobs, new Slice(clock, part));
        if (jobs.size === 0) lanes.delete(lane);
      }
      if (lanes.size === 0) this.#queues.delete(keyspace);
    }
    if (this.#queues.size > 0) this.#schedule();
  }
}

function runJobs(jobs: Set<Job>, slice: Slice): void {
  for (const job of jobs) {
    if (job(slice)) jobs.delete(job);
    if (slice.isOver) return;
  }
}
