// Retries a request until it succeeds, its deadline passes, or the caller cancels it. Three kinds
// of requests use this loop: client to node, node to shard leader, and node to Prophet leader. A
// policy chooses the target, interprets rejections and decides how long to wait.
//
// An overdue attempt stays open while the next target is tried, and the first success wins (ADR
// 0039).
//
// Invariants:
// - While an attempt of a write is open, or after one with an unknown outcome, no later rejection
//   reports the write as "not applied" (lesson 4).
// - A target has at most one open attempt. Choosing it again waits for that attempt.

import { type Clock, sleep, type Timer } from '../kernel/clock.ts';
import { cancelled, isFinal, MatrixError, type MatrixErrorOptions } from '../kernel/errors.ts';
import { promised } from '../kernel/promised.ts';
import type { Random } from '../kernel/random.ts';
import type { Attempts } from '../kernel/write-session.ts';
import type { Attempt } from './attempt.ts';
import { nextBackoffMs } from './backoff.ts';

/** Created per request, because it tracks which targets have rejected that request. */
export interface RetryPolicy<Target, Result> {
  readonly request: { readonly deadline: number; readonly signal?: AbortSignal | undefined };
  readonly isWrite: boolean;
  /** The next target. Undefined if none is known or all have rejected it; `wait` is called next. */
  choose(retry: Retry<Target, Result>): Target | undefined;
  /** Whether two choices name the same target. By default they must be identical. */
  isSame?(a: Target, b: Target): boolean;
  /** Makes one attempt, which fails at its deadline. */
  attempt(target: Target, attempt: Attempt): Promise<Result>;
  /** Updates the policy from a rejection. Returns true to `wait` before the next attempt. */
  learn(rejection: MatrixError, target: Target): boolean;
  /**
   * Resolves when the next target should be chosen. `rejection` is the error that caused the wait,
   * or undefined if `choose` had no target.
   */
  wait(retry: Retry<Target, Result>, rejection: MatrixError | undefined): Promise<void>;
  /** Creates the error for an expired deadline. The options have the outcome and the last error. */
  timeout(options: MatrixErrorOptions): MatrixError;
  /** Called at least once when the request is over. A `wait` may still be running. */
  ended?(): void;
}

export interface RetryContext {
  readonly clock: Clock;
  /** Timers for attempt timeouts, if one clock timer per request is too expensive. */
  readonly timers?: Pick<Clock, 'after'>;
  readonly random: Random;
  readonly limits: RetryLimits;
}

export interface RetryLimits {
  /**
   * An attempt is overdue after this long without a response or progress. Doubled after each
   * timeout, up to the maximum.
   */
  readonly attemptTimeoutMs: number;
  readonly attemptTimeoutMsMax: number;
  /** The initial and the maximum backoff between attempts. */
  readonly backoffMs: number;
  readonly backoffMsMax: number;
}

interface OpenAttempt<Target> extends Attempt {
  readonly target: Target;
}

const NONE: readonly never[] = [];

export class Retry<Target, Result> implements Attempts<Result> {
  readonly #context: RetryContext;
  readonly #policy: RetryPolicy<Target, Result>;
  /** The attempts that have no result yet. The list stops changing when the request is over. */
  #open: readonly OpenAttempt<Target>[] = NONE;
  /** The open attempt that the loop waits for; the others are overdue. */
  #awaited: OpenAttempt<Target> | undefined;
  #overdueTimer: Timer | undefined;
  #resolve: (result: Result) => void = ignore;
  #reject: (error: unknown) => void = ignore;
  #isOver = false;
  #attemptTimeoutMs: number;
  #backoffs = 0;
  #hadUnknownOutcome = false;
  #lastError: MatrixError | undefined;
  /** Why a target could not serve the request. It explains a timeout better than silence does. */
  #reportedCause: MatrixError | undefined;

  constructor(context: RetryContext, policy: RetryPolicy<Target, Result>) {
    this.#context = context;
    this.#policy = policy;
    this.#attemptTimeoutMs = context.limits.attemptTimeoutMs;
  }

  get mayHaveApplied(): boolean {
    return this.#policy.isWrite && (this.#hadUnknownOutcome || this.#open.length > 0);
  }

  get lastError(): MatrixError | undefined {
    return this.#lastError;
  }

  /** Rejects with a MatrixError whose outcome covers all attempts. */
  run(): Promise<Result> {
    return new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
      this.#next();
    });
  }

  /** True if an attempt at this target has no result yet. */
  isOpenAt(target: Target): boolean {
    return this.#openAt(target) !== undefined;
  }

  /** The target of the attempt that the loop waits for. */
  get awaited(): Target | undefined {
    return this.#awaited?.target;
  }

  /** Treats the awaited attempt as rejected for this reason. The attempt stays open. */
  interrupt(reason: MatrixError): void {
    if (this.#awaited !== undefined) this.#handleRejection(reason, this.#awaited.target);
  }

  /** Rejects `run` with this error, and cancels the open attempts. */
  cancel(error: MatrixError): void {
    this.#fail(error);
  }

  #next(): void {
    if (this.#isOver) return;
    try {
      this.#checkWanted();
      const target = this.#policy.choose(this);
      if (target === undefined) {
        this.#wait(undefined);
        return;
      }
      const attempt = this.#openAt(target) ?? this.#begin(target);
      this.#awaited = attempt;
      this.#watch(attempt, this.#attemptTimeoutMs);
    } catch (error) {
      this.#fail(error);
    }
  }

  #wait(rejection: MatrixError | undefined): void {
    this.#policy.wait(this, rejection).then(
      () => this.#next(),
      (error: unknown) => this.#fail(error),
    );
  }

  #openAt(target: Target): OpenAttempt<Target> | undefined {
    return this.#open.find(
      (open) => this.#policy.isSame?.(open.target, target) ?? open.target === target,
    );
  }

  #begin(target: Target): OpenAttempt<Target> {
    const attempt: OpenAttempt<Target> = {
      target,
      deadline: this.#policy.request.deadline,
      call: undefined,
      interrupt: () => this.#moveOn(attempt),
    };
    this.#open = this.#open.length === 0 ? [attempt] : [...this.#open, attempt];
    promised(() => this.#policy.attempt(target, attempt)).then(
      (result) => {
        this.#close(attempt);
        this.#finish();
        this.#resolve(result);
      },
      (error: unknown) => this.#handleFailure(attempt, error),
    );
    return attempt;
  }

  /** Moves on when the attempt has made no progress for its timeout. */
  #watch(attempt: OpenAttempt<Target>, delayMs: number): void {
    const { clock, timers = clock } = this.#context;
    // At the deadline the attempt fails by itself, with the most accurate outcome for a write.
    if (clock.now() + delayMs >= attempt.deadline) return;
    this.#overdueTimer = timers.after(delayMs, () => {
      const progressAt = attempt.call?.progressAt() ?? Number.NEGATIVE_INFINITY;
      const leftMs = Math.floor(progressAt + this.#attemptTimeoutMs - clock.now());
      if (leftMs > 0 && this.#isWanted()) this.#watch(attempt, leftMs);
      else this.#moveOn(attempt);
    });
  }

  #moveOn(attempt: OpenAttempt<Target>): void {
    if (attempt !== this.#awaited) return;
    const text = `No response from ${attempt.call?.address ?? 'this node'}`;
    this.#handleRejection(new MatrixError('TIMEOUT', text), attempt.target);
  }

  #handleFailure(attempt: OpenAttempt<Target>, error: unknown): void {
    attempt.call?.cancel();
    this.#close(attempt);
    if (!(error instanceof MatrixError)) {
      this.#fail(error);
      return;
    }
    if (this.#isOver) return;
    if (error.outcome === 'unknown') this.#hadUnknownOutcome = true;
    if (['OVERLOADED', 'TIMEOUT'].includes(error.code) && this.#isWanted())
      this.#reportedCause = error;
    // The rejection of an overdue attempt is stale, so its target can be tried again.
    if (attempt === this.#awaited) this.#handleRejection(error, attempt.target);
  }

  #handleRejection(error: MatrixError, target: Target): void {
    this.#stopWaiting();
    try {
      this.remember(error);
      if (error.code === 'TIMEOUT') {
        const { attemptTimeoutMsMax } = this.#context.limits;
        this.#attemptTimeoutMs = Math.min(this.#attemptTimeoutMs * 2, attemptTimeoutMsMax);
      }
      if (this.#policy.learn(error, target)) this.#wait(error);
      else this.#next();
    } catch (failure) {
      this.#fail(failure);
    }
  }

  #close(attempt: OpenAttempt<Target>): void {
    if (this.#isOver) return;
    this.#open = this.#open.length === 1 ? NONE : this.#open.filter((open) => open !== attempt);
  }

  #stopWaiting(): void {
    this.#awaited = undefined;
    this.#overdueTimer?.cancel();
    this.#overdueTimer = undefined;
  }

  #finish(): void {
    this.#isOver = true;
    this.#stopWaiting();
    for (const { call } of this.#open) call?.cancel();
    this.#policy.ended?.();
  }

  #fail(error: unknown): void {
    // No caller is left to report a bug to, and it must not be swallowed.
    if (this.#isOver && !(error instanceof MatrixError)) throw error;
    this.#finish();
    this.#reject(error);
  }

  /** Records the latest error. Throws if a retry cannot succeed. */
  remember(error: MatrixError): void {
    this.#lastError = error;
    if (isFinal(error)) this.end(error);
  }

  /** Fails the request without further attempts. */
  end(error: MatrixError): never {
    throw this.mayHaveApplied ? error.withUnknownOutcome() : error;
  }

  /** Returns a jittered backoff that grows with each call, up to the maximum. */
  nextBackoffMs(maxMs = this.#context.limits.backoffMsMax): number {
    const { random, limits } = this.#context;
    const backoff = { firstMs: limits.backoffMs, maxMs, round: this.#backoffs };
    this.#backoffs += 1;
    return nextBackoffMs(random, backoff);
  }

  /** Wakes early at the request's deadline or on cancellation. */
  async sleep(delayMs: number): Promise<void> {
    const { deadline, signal } = this.#policy.request;
    const { clock } = this.#context;
    await sleep(clock, Math.max(0, Math.min(delayMs, deadline - clock.now())), signal);
  }

  /** The error for a request that has run out of time. */
  timeout(): MatrixError {
    const outcome = this.mayHaveApplied ? 'unknown' : 'not-applied';
    const isSilence = this.#lastError?.code === 'TIMEOUT';
    const cause = (isSilence ? this.#reportedCause : undefined) ?? this.#lastError;
    return this.#policy.timeout({ outcome, cause });
  }

  #isWanted(): boolean {
    const { signal, deadline } = this.#policy.request;
    return signal?.aborted !== true && this.#context.clock.now() < deadline;
  }

  #checkWanted(): void {
    if (this.#isWanted()) return;
    if (this.#policy.request.signal?.aborted === true) this.end(cancelled());
    throw this.timeout();
  }
}

function ignore(): void {}
