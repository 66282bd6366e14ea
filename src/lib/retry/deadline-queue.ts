// Limits the calls in flight, and starts waiting calls in an order that survives overload (ADR
// 0067). In a plain FIFO queue that never drains, every call starts just before its deadline, and
// none finishes in time.
//
// Calls start in order while they have time to spare. Once the oldest is late and the backlog would
// make the newest late too, the queue rejects the oldest, or starts the newest first.
//
// Invariant: while a call waits, at least one call runs, and its end starts the next.

import type { Clock, Timer } from '../kernel/clock.ts';
import { cancelled, MatrixError } from '../kernel/errors.ts';
import { promised } from '../kernel/promised.ts';

export interface DeadlineQueueOptions {
  readonly clock: Clock;
  readonly timers?: Pick<Clock, 'after'>;
  /** What a call waits for, such as `earlier calls of keyspace a`. Errors name it. */
  readonly awaited: string;
  /** Whether another call may start. It must return true if no call runs. */
  hasCapacity(queue: DeadlineQueue): boolean;
  /** Reports each change of the running weight, for a capacity that several queues share. */
  onWeight?(change: number): void;
  onIdle?(): void;
  /**
   * Set if the running calls are served one after the other, and their weights are their costs. The
   * queue can then predict when a call would finish, and starts none that would be too late.
   */
  readonly serial?: {
    /** From this weight on, even an idle queue rejects a call that would be too late. */
    readonly heavyWeight: number;
    /** Up to this running weight, calls take one round trip together, so none is held back. */
    readonly batchedWeight: number;
  };
}

export interface QueuedCall {
  readonly deadline: number;
  readonly signal?: Pick<AbortSignal, 'aborted'> | undefined;
  /** The call continues a request whose earlier work would be lost, so it precedes new calls. */
  readonly isContinued?: boolean | undefined;
  /** The number of calls like this one that must follow it before the deadline. */
  readonly continuations?: number | undefined;
}

interface Waiter {
  readonly call: QueuedCall;
  readonly weight: number;
  /** The time before the deadline that the call needs for its own work and its response. */
  readonly reserveMs: number;
  readonly timer: Timer;
  readonly resolve: () => void;
  readonly reject: (error: MatrixError) => void;
  older: Waiter | undefined;
  newer: Waiter | undefined;
}

const RESERVED_PART = 1 / 4;
/** A safety factor for predictions, because later calls join a batch and delay its response. */
const MARGIN = 3;
/** The speed is averaged over this many times the calls in flight. */
const AVERAGED_ROUNDS = 4;
/** An idle queue forgets its measured speed, or a wrong one could reject all calls forever. */
const SPEED_VALID_MS = 1000;

export class DeadlineQueue {
  readonly #options: DeadlineQueueOptions;
  readonly #continued = new Set<Waiter>();
  /** The ends of the list of all other waiters. */
  #oldest: Waiter | undefined;
  #newest: Waiter | undefined;
  #waiting = 0;
  #waitingWeight = 0;
  #running = 0;
  #runningWeight = 0;
  /** The running weight after the last start, which stays the same while a batch ends. */
  #roundWeight = 0;
  /** Moving sums of the weight that has finished, and of the time that this took. */
  #finishedWeight = 0;
  #busyMs = 0;
  #measuredAt = 0;
  #cancelledAt = Number.NEGATIVE_INFINITY;

  constructor(options: DeadlineQueueOptions) {
    this.#options = options;
  }

  get running(): number {
    return this.#running;
  }

  get runningWeight(): number {
    return this.#runningWeight;
  }

  get waiting(): number {
    return this.#waiting;
  }

  /** Runs the work when the queue admits the call. Otherwise it rejects as `wait` does. */
  run<Result>(call: QueuedCall, work: () => Promise<Result>, weight = 1): Promise<Result> {
    const start = (): Promise<Result> => {
      const end = (): void => this.release(weight);
      const result = promised(work);
      result.then(end, end);
      return result;
    };
    if (!this.mayStart(call, weight)) return this.wait(call, weight).then(start);
    this.acquire(weight);
    return start();
  }

  /** If true, the call may `acquire` its weight now. Otherwise it must `wait`. */
  mayStart(call: QueuedCall, weight = 1): boolean {
    if (call.signal?.aborted === true) return false;
    return this.#waiting === 0 && this.#options.hasCapacity(this) && this.#canFinish(call, weight);
  }

  acquire(weight = 1): void {
    if (this.#running === 0) {
      const now = this.#options.clock.now();
      if (now - this.#measuredAt >= SPEED_VALID_MS) [this.#finishedWeight, this.#busyMs] = [0, 0];
      this.#measuredAt = now;
    }
    this.#running += 1;
    this.#runningWeight += weight;
    this.#roundWeight = this.#runningWeight;
    this.#options.onWeight?.(weight);
  }

  /** Resolves once it has acquired the weight. Rejects with OVERLOADED, TIMEOUT or UNAVAILABLE. */
  wait(call: QueuedCall, weight = 1): Promise<void> {
    const { clock, timers = clock, awaited } = this.#options;
    if (call.signal?.aborted === true) return Promise.reject(cancelled());
    if (this.#running === 0) return Promise.reject(this.#overloaded(call));
    return new Promise((resolve, reject) => {
      const leftMs = Math.max(0, call.deadline - clock.now());
      const timer = timers.after(leftMs, () => {
        const text = `Timed out waiting for ${awaited}`;
        this.#reject(waiter, new MatrixError('TIMEOUT', text, { outcome: 'not-applied' }));
      });
      const reserveMs = leftMs * RESERVED_PART;
      const waiter = {
        call,
        weight,
        reserveMs,
        timer,
        resolve,
        reject,
        older: undefined,
        newer: undefined,
      };
      this.#append(waiter);
    });
  }

  release(weight = 1): void {
    const now = this.#options.clock.now();
    const kept = 1 - weight / (AVERAGED_ROUNDS * Math.max(this.#roundWeight, this.#runningWeight));
    this.#finishedWeight = this.#finishedWeight * kept + weight;
    this.#busyMs = this.#busyMs * kept + (now - this.#measuredAt);
    this.#measuredAt = now;
    this.withdraw(weight);
  }

  /** Like `release`, for a call that has done no work. */
  withdraw(weight = 1): void {
    this.#running -= 1;
    this.#runningWeight -= weight;
    this.#options.onWeight?.(-weight);
    if (this.#waiting > 0) this.#startWaiting(this.#options.clock.now());
    if (this.#running === 0) this.#options.onIdle?.();
  }

  #startWaiting(now: number): void {
    while (this.#options.hasCapacity(this)) {
      // Cancelled calls are dropped only here, because an abort listener for each costs more.
      while (this.#oldest?.call.signal?.aborted === true) {
        this.#reject(this.#oldest, cancelled());
        this.#cancelledAt = now;
      }
      // Some callers cancel long before their deadlines. The next oldest is about to cancel too.
      const hasCancelled = now - this.#cancelledAt <= this.#roundMs;
      const [continued] = this.#continued;
      const next = continued ?? (hasCancelled ? this.#newest : this.#choose(now));
      if (next === undefined) return;
      const { call, weight } = next;
      if (call.signal?.aborted === true) this.#reject(next, cancelled());
      else if (call.deadline <= now) this.#reject(next, this.#overloaded(call));
      else if (this.#canFinish(call, weight, now)) {
        this.#remove(next);
        this.acquire(weight);
        next.resolve();
      }
      // The newest call blocks no later one, and may still finish once fewer calls run.
      else if (next === this.#newest && this.#running > 0) return;
      else this.#reject(next, this.#overloaded(call));
    }
  }

  /** Picks the next call. It rejects only overdue calls, because a failover spoils predictions. */
  #choose(now: number): Waiter | undefined {
    const isOverdue = ({ call, reserveMs }: Waiter): boolean => call.deadline - now < reserveMs;
    const spareMs = ({ call, weight }: Waiter): number => {
      // The first call of a batch takes as long as the last.
      const callMs = Math.max(this.#predictMs(weight), this.#roundMs);
      return call.deadline - now - MARGIN * callMs * (1 + (call.continuations ?? 0));
    };
    for (;;) {
      const [oldest, newest] = [this.#oldest, this.#newest];
      if (oldest === undefined || newest === undefined) return undefined;
      const drainsInTime = spareMs(newest) >= this.#waitingWeight * this.#msPerWeight;
      // A call that is too late only behind the running ones may still finish after them.
      const mayStart = this.#running === 0 || this.#canFinish(oldest.call, oldest.weight, now);
      const hasTime = drainsInTime || (spareMs(oldest) >= 0 && !isOverdue(oldest));
      if (mayStart && hasTime) return oldest;
      if (!isOverdue(oldest) || isOverdue(newest)) return newest;
      this.#reject(oldest, this.#overloaded(oldest.call));
    }
  }

  /** A chosen call is judged `at` the time of its choice, since it may have no time to spare. */
  #canFinish({ deadline, isContinued }: QueuedCall, weight: number, at?: number): boolean {
    const { clock, serial } = this.#options;
    if (serial === undefined || isContinued === true) return true;
    if (this.#runningWeight + weight <= serial.batchedWeight) return true;
    const now = at ?? clock.now();
    if (this.#running > 0) return now + MARGIN * this.#predictMs(weight) < deadline;
    // A call that runs alone displaces no other, so it gets the benefit of the doubt.
    const isDoubtful = weight < serial.heavyWeight || now - this.#measuredAt >= SPEED_VALID_MS;
    return isDoubtful || now + this.#predictMs(weight) < deadline;
  }

  /** How long a call would take if it started now. Light calls say little about a heavy one. */
  #predictMs(weight: number): number {
    return (this.#runningWeight + Math.min(weight, this.#finishedWeight)) * this.#msPerWeight;
  }

  /** How long recent calls have run. */
  get #roundMs(): number {
    return this.#busyMs / AVERAGED_ROUNDS;
  }

  get #msPerWeight(): number {
    return this.#finishedWeight === 0 ? 0 : this.#busyMs / this.#finishedWeight;
  }

  #append(waiter: Waiter): void {
    this.#waiting += 1;
    this.#waitingWeight += waiter.weight;
    if (waiter.call.isContinued === true) {
      this.#continued.add(waiter);
      return;
    }
    waiter.older = this.#newest;
    if (this.#newest === undefined) this.#oldest = waiter;
    else this.#newest.newer = waiter;
    this.#newest = waiter;
  }

  #remove(waiter: Waiter): void {
    const { older, newer, timer, weight } = waiter;
    timer.cancel();
    this.#waiting -= 1;
    this.#waitingWeight -= weight;
    if (this.#continued.delete(waiter)) return;
    if (older === undefined) this.#oldest = newer;
    else older.newer = newer;
    if (newer === undefined) this.#newest = older;
    else newer.older = older;
    // Unlink it, or a waiter in V8's old generation would keep all later ones alive.
    waiter.older = undefined;
    waiter.newer = undefined;
  }

  #reject(waiter: Waiter, error: MatrixError): void {
    this.#remove(waiter);
    waiter.reject(error);
  }

  /** Advises a retry only after the deadline, because an earlier one would have even less time. */
  #overloaded({ deadline }: QueuedCall): MatrixError {
    const { clock, awaited } = this.#options;
    const retryAfterMs = Math.max(0, deadline - clock.now());
    const text = `The call would not finish before its deadline, because it must wait for ${awaited}`;
    return new MatrixError('OVERLOADED', text, { retryAfterMs });
  }
}
