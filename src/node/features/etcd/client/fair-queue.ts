// Limits the work that each keyspace has in flight on a node. Further calls wait in order, which
// slows a busy keyspace's clients down to the speed at which it is served.
//
// A keyspace may start a call while it holds less of the capacity than is free, so one busy
// keyspace gets half, and each of two gets a third. Invariant: a keyspace with waiting calls has
// running ones, whose end starts the next.

import { SharedLimit } from '../../../../lib/collections/shared-limit.ts';
import type { WaitLimit } from '../../../../lib/kernel/budget.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { cancelled, MatrixError } from '../../../../lib/kernel/errors.ts';
import { promised } from '../../../../lib/kernel/promised.ts';
import { SharedTimers } from '../../../../lib/retry/shared-timers.ts';

export interface FairQueueOptions {
  readonly clock: Clock;
  /** In the unit of the calls' weights. */
  readonly capacity: number;
  /** The most that a keyspace may hold while others call too. */
  readonly contendedMax?: number;
}

export interface QueuedCall extends WaitLimit {
  readonly keyspace: string;
}

interface Tenant {
  /** The weight of its running calls. */
  held: number;
  /** Starts each waiting call, oldest first. */
  waiting: Set<() => void> | undefined;
}

/** The share of the capacity that a keyspace may hold even if nothing is free. */
const GUARANTEED_SHARE = 1 / 32;
/** How long after its call a keyspace still counts as a neighbor. */
const CONTENDED_MS = 2000;
/** More than a node has watchers. A stream can wait with many renewals. */
const WAITING_MAX = 16_384;

export class FairQueue {
  readonly #options: FairQueueOptions;
  readonly #tenants = new Map<string, Tenant>();
  readonly #waiting = new SharedLimit(WAITING_MAX);
  readonly #timers: SharedTimers;
  #held = 0;
  #lastKeyspace: string | undefined;
  #contendedUntil = Number.NEGATIVE_INFINITY;

  constructor(options: FairQueueOptions) {
    this.#options = options;
    this.#timers = new SharedTimers(options.clock);
  }

  /** A call that gets no turn fails with TIMEOUT, UNAVAILABLE or OVERLOADED, and has no effect. */
  run<Result>(call: QueuedCall, work: () => Promise<Result>, weight = 1): Promise<Result> {
    const { keyspace } = call;
    const tenant = this.#tenants.get(keyspace) ?? this.#add(keyspace);
    if (keyspace !== (this.#lastKeyspace ?? keyspace))
      this.#contendedUntil = this.#options.clock.now() + CONTENDED_MS;
    this.#lastKeyspace = keyspace;
    const start = (): Promise<Result> => {
      this.#hold(tenant, weight);
      const end = (): void => {
        this.#hold(tenant, -weight);
        this.#startWaiting(tenant);
        if (tenant.held === 0) this.#tenants.delete(keyspace);
      };
      const result = promised(work);
      result.then(end, end);
      return result;
    };
    const isNext = (tenant.waiting?.size ?? 0) === 0;
    return isNext && this.#mayStart(tenant) ? start() : this.#wait(call, tenant, start);
  }

  #add(keyspace: string): Tenant {
    const tenant = { held: 0, waiting: undefined };
    this.#tenants.set(keyspace, tenant);
    return tenant;
  }

  #hold(tenant: Tenant, weight: number): void {
    tenant.held += weight;
    this.#held += weight;
  }

  /** The last call may exceed the share, so a call of any weight can run. */
  #mayStart({ held }: Tenant): boolean {
    const { clock, capacity, contendedMax = capacity } = this.#options;
    if (held >= contendedMax && clock.now() < this.#contendedUntil) return false;
    return held < Math.max(capacity - this.#held, capacity * GUARANTEED_SHARE);
  }

  #startWaiting(tenant: Tenant): void {
    if (tenant.waiting === undefined) return;
    for (const go of tenant.waiting) {
      if (!this.#mayStart(tenant)) return;
      go();
    }
  }

  #wait<Result>(call: QueuedCall, tenant: Tenant, start: () => Promise<Result>): Promise<Result> {
    const { keyspace, deadline, signal } = call;
    const { clock } = this.#options;
    if (signal?.aborted === true) return Promise.reject(cancelled());
    if (!this.#waiting.take(keyspace, 1))
      return Promise.reject(new MatrixError('OVERLOADED', 'Too many calls are waiting'));
    tenant.waiting ??= new Set();
    const { waiting } = tenant;
    return new Promise((resolve, reject) => {
      const leave = (): void => {
        timer.cancel();
        waiting.delete(go);
        this.#waiting.release(keyspace, 1);
      };
      const go = (): void => {
        leave();
        // A listener for each call would cost more than a cancelled one that waits for its turn.
        if (signal?.aborted === true) reject(cancelled());
        else start().then(resolve, reject);
      };
      const timer = this.#timers.after(Math.max(0, deadline - clock.now()), () => {
        leave();
        const text = `Timed out waiting for earlier calls of keyspace ${keyspace}`;
        reject(new MatrixError('TIMEOUT', text, { outcome: 'not-applied' }));
      });
      waiting.add(go);
    });
  }
}
