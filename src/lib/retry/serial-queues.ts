// One deadline queue for each leader, whose log serves the calls one after the other (ADR 0067).

import type { Clock } from '../kernel/clock.ts';
import { BATCHED_COST } from '../kernel/steps.ts';
import { DeadlineQueue } from './deadline-queue.ts';
import { SharedTimers } from './shared-timers.ts';

export interface SerialQueuesOptions<Leader> {
  readonly clock: Clock;
  awaited(leader: Leader): string;
  /** No further call starts while the running ones cost this much. */
  readonly costMax: number;
  /** From this cost on, even an idle queue rejects a call that would be too late. */
  readonly heavyCost: number;
}

/** Two calls may always run, whatever they cost, so one replicates while the other is applied. */
const CALLS_MIN = 2;

export class SerialQueues<Leader extends object> {
  readonly #options: SerialQueuesOptions<Leader>;
  readonly #timers: SharedTimers;
  readonly #queues = new WeakMap<Leader, DeadlineQueue>();

  constructor(options: SerialQueuesOptions<Leader>) {
    this.#options = options;
    this.#timers = new SharedTimers(options.clock);
  }

  of(leader: Leader): DeadlineQueue {
    const known = this.#queues.get(leader);
    if (known !== undefined) return known;
    const { clock, awaited, costMax, heavyCost } = this.#options;
    const created = new DeadlineQueue({
      clock,
      timers: this.#timers,
      awaited: awaited(leader),
      serial: { heavyWeight: heavyCost, batchedWeight: BATCHED_COST },
      hasCapacity: ({ running, runningWeight }) => running < CALLS_MIN || runningWeight < costMax,
    });
    this.#queues.set(leader, created);
    return created;
  }
}
