// Limits the work that each keyspace has in flight on a node. Further calls wait, which
// slows a busy keyspace's clients down to the speed at which it is served.
//
// A keyspace may start a call while it holds less of the capacity than is free, so one busy
// keyspace gets half, and each of two gets a third.

import { SharedLimit } from '../../../../lib/collections/shared-limit.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { cancelled, MatrixError } from '../../../../lib/kernel/errors.ts';
import { DeadlineQueue, type QueuedCall } from '../../../../lib/retry/deadline-queue.ts';
import { SharedTimers } from '../../../../lib/retry/shared-timers.ts';

export interface FairQueueOptions {
  readonly clock: Clock;
  /** In the unit of the calls' weights. */
  readonly capacity: number;
  /** The most that a keyspace may hold while others call too. */
  readonly contendedMax?: number;
  /** The calls that may wait, in addition to a reserve for other keyspaces. */
  readonly waitingMax?: number;
}

export interface KeyspaceQueuedCall extends QueuedCall {
  readonly keyspace: string;
}

/** The share of the capacity that a keyspace may hold even if nothing is free. */
const GUARANTEED_SHARE = 1 / 32;
/** How long the queue counts as contended after calls of two different keyspaces. */
const CONTENDED_MS = 2000;
/** Exceeds a node's limit on watchers, because one stream can have many renewals waiting. */
const WAITING_MAX = 16_384;

export class FairQueue {
  readonly #options: FairQueueOptions;
  readonly #tenants = new Map<string, DeadlineQueue>();
  readonly #waiting: SharedLimit;
  readonly #timers: SharedTimers;
  #running = 0;
  #runningWeight = 0;
  #lastKeyspace: string | undefined;
  #contendedUntil = Number.NEGATIVE_INFINITY;

  constructor(options: FairQueueOptions) {
    this.#options = options;
    this.#waiting = new SharedLimit(options.waitingMax ?? WAITING_MAX);
    this.#timers = new SharedTimers(options.clock);
  }

  /** A call that gets no turn fails with TIMEOUT, UNAVAILABLE or OVERLOADED, and has no effect. */
  run<Result>(call: KeyspaceQueuedCall, work: () => Promise<Result>, weight = 1): Promise<Result> {
    const { keyspace } = call;
    if (call.signal?.aborted === true) return Promise.reject(cancelled());
    const tenant = this.#tenants.get(keyspace) ?? this.#add(keyspace);
    if (keyspace !== (this.#lastKeyspace ?? keyspace))
      this.#contendedUntil = this.#options.clock.now() + CONTENDED_MS;
    this.#lastKeyspace = keyspace;
    if (tenant.mayStart(call, weight)) return tenant.run(call, work, weight);
    if (!this.#waiting.take(keyspace, 1))
      return Promise.reject(new MatrixError('OVERLOADED', 'Too many calls are waiting'));
    const leave = (): void => this.#waiting.release(keyspace, 1);
    const result = tenant.run(call, work, weight);
    result.then(leave, leave);
    return result;
  }

  #add(keyspace: string): DeadlineQueue {
    const tenant = new DeadlineQueue({
      clock: this.#options.clock,
      timers: this.#timers,
      awaited: `earlier calls of keyspace ${keyspace}`,
      hasCapacity: (queue) => this.#mayStart(queue),
      onWeight: (change) => {
        this.#running += Math.sign(change);
        this.#runningWeight += change;
      },
      onIdle: () => this.#tenants.delete(keyspace),
    });
    this.#tenants.set(keyspace, tenant);
    return tenant;
  }

  /** The last call may exceed the share, so a call of any weight can run. */
  #mayStart({ running, runningWeight }: DeadlineQueue): boolean {
    const { clock, capacity, contendedMax = capacity } = this.#options;
    if (clock.now() >= this.#contendedUntil)
      return isWithinShare(runningWeight, capacity - this.#runningWeight, capacity);
    // A light call delays a neighbor's call as much as one of weight 1.
    const held = Math.max(running, runningWeight);
    const free = capacity - Math.max(this.#running, this.#runningWeight);
    return held < contendedMax && isWithinShare(held, free, capacity);
  }
}

function isWithinShare(held: number, free: number, capacity: number): boolean {
  return held < Math.max(free, capacity * GUARANTEED_SHARE);
}
