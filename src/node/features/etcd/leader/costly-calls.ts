// Lets a keyspace's leader start only a few costly calls at a time. The others wait here, where
// cheap calls such as renewals overtake them, and where they can still be rejected (ADR 0067).
// Cheap writes have a queue of their own, which holds them back only if they would be too late.

import type { Clock } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { RECORD_COST } from '../../../../lib/kernel/steps.ts';
import type { QueuedCall } from '../../../../lib/retry/deadline-queue.ts';
import { SerialQueues } from '../../../../lib/retry/serial-queues.ts';
import { SLICE_COST } from './command-cost.ts';
import type { Leader } from './leader-call.ts';

export interface WeighedCall {
  readonly leader: Leader;
  readonly call: QueuedCall;
  readonly cost: number;
}

const COSTLY_MIN = 16 * RECORD_COST;

export class CostlyCalls {
  readonly #kind: 'reads' | 'writes';
  readonly #costly: SerialQueues<Leader>;
  readonly #cheap: SerialQueues<Leader>;

  constructor(clock: Clock, kind: 'reads' | 'writes') {
    const queues = (lane: string): SerialQueues<Leader> =>
      new SerialQueues({
        clock,
        awaited: () => `${lane} ${kind} of its keyspace`,
        costMax: 2 * SLICE_COST,
        heavyCost: SLICE_COST,
      });
    this.#kind = kind;
    this.#costly = queues('costly');
    this.#cheap = queues('cheap');
  }

  run<Result>({ leader, call, cost }: WeighedCall, work: () => Promise<Result>): Promise<Result> {
    if (cost >= COSTLY_MIN) return this.#costly.of(leader).run(call, work, cost);
    // A late read is dropped before it runs, but a late write stays in the log.
    if (this.#kind === 'reads') return work();
    return this.#cheap.of(leader).run(call, work, Math.max(cost, RECORD_COST));
  }

  /** Starts a write group without queueing it. Throws OVERLOADED if it would have to wait. */
  runAtOnce<Result>(
    { leader, call, cost }: WeighedCall,
    work: () => Promise<Result>,
  ): Promise<Result> {
    const queue = this.#cheap.of(leader);
    const weight = Math.max(cost, RECORD_COST);
    if (queue.mayStart(call, weight)) return queue.run(call, work, weight);
    throw new MatrixError('OVERLOADED', 'The writes must wait for earlier ones of their keyspace');
  }
}
