// Lets a keyspace's leader start only a few costly calls at a time. The others wait here, where
// cheap calls such as renewals overtake them, and where they can still be rejected (ADR 0067).

import type { Clock } from '../../../../lib/kernel/clock.ts';
import { RECORD_COST } from '../../../../lib/kernel/steps.ts';
import { DeadlineQueue, type QueuedCall } from '../../../../lib/retry/deadline-queue.ts';
import { SLICE_COST } from './command-cost.ts';
import type { Leader } from './leader-call.ts';

export interface WeighedCall {
  readonly leader: Leader;
  readonly call: QueuedCall;
  readonly cost: number;
}

/** The limit on the calls in flight suffices for cheaper ones. */
const COSTLY_MIN = 16 * RECORD_COST;
/** One call is replicated while another is applied. More may run within as many slices. */
const CALLS_MIN = 2;

export class CostlyCalls {
  readonly #clock: Clock;
  readonly #awaited: string;
  readonly #queues = new WeakMap<Leader, DeadlineQueue>();

  constructor(clock: Clock, kind: 'reads' | 'writes') {
    this.#clock = clock;
    this.#awaited = `costly ${kind} of its keyspace`;
  }

  run<Result>({ leader, call, cost }: WeighedCall, work: () => Promise<Result>): Promise<Result> {
    return cost < COSTLY_MIN ? work() : this.#queueOf(leader).run(call, work, cost);
  }

  #queueOf(leader: Leader): DeadlineQueue {
    const known = this.#queues.get(leader);
    if (known !== undefined) return known;
    const created = new DeadlineQueue({
      clock: this.#clock,
      awaited: this.#awaited,
      serial: { heavyWeight: SLICE_COST },
      hasCapacity: ({ running, runningWeight }) =>
        running < CALLS_MIN || runningWeight < CALLS_MIN * SLICE_COST,
    });
    this.#queues.set(leader, created);
    return created;
  }
}
