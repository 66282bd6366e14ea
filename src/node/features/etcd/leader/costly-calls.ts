// Lets a keyspace's leader start only a few costly calls at a time. The others wait here, where
// cheap calls such as renewals overtake them, and where they can still be rejected (ADR 0067).
// Cheap writes have a queue of their own, which holds them back only if they would be too late.

import type { Clock } from '../../../../lib/kernel/clock.ts';
import { BATCHED_COST, RECORD_COST } from '../../../../lib/kernel/steps.ts';
import { DeadlineQueue, type QueuedCall } from '../../../../lib/retry/deadline-queue.ts';
import { SLICE_COST } from './command-cost.ts';
import type { Leader } from './leader-call.ts';

export interface WeighedCall {
  readonly leader: Leader;
  readonly call: QueuedCall;
  readonly cost: number;
}

const COSTLY_MIN = 16 * RECORD_COST;
/** One call is replicated while another is applied. More may run within as many slices. */
const CALLS_MIN = 2;

export class CostlyCalls {
  readonly #clock: Clock;
  readonly #kind: 'reads' | 'writes';
  readonly #queues = {
    costly: new WeakMap<Leader, DeadlineQueue>(),
    cheap: new WeakMap<Leader, DeadlineQueue>(),
  };

  constructor(clock: Clock, kind: 'reads' | 'writes') {
    this.#clock = clock;
    this.#kind = kind;
  }

  run<Result>({ leader, call, cost }: WeighedCall, work: () => Promise<Result>): Promise<Result> {
    if (cost >= COSTLY_MIN) return this.#queueOf(leader, 'costly').run(call, work, cost);
    // A late read is dropped before it runs, but a late write stays in the log.
    if (this.#kind === 'reads') return work();
    return this.#queueOf(leader, 'cheap').run(call, work, Math.max(cost, RECORD_COST));
  }

  #queueOf(leader: Leader, lane: 'costly' | 'cheap'): DeadlineQueue {
    const known = this.#queues[lane].get(leader);
    if (known !== undefined) return known;
    const created = new DeadlineQueue({
      clock: this.#clock,
      awaited: `${lane} ${this.#kind} of its keyspace`,
      serial: { heavyWeight: SLICE_COST, batchedWeight: BATCHED_COST },
      hasCapacity: ({ running, runningWeight }) =>
        running < CALLS_MIN || runningWeight < CALLS_MIN * SLICE_COST,
    });
    this.#queues[lane].set(leader, created);
    return created;
  }
}
