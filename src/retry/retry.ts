// Tries a request again until somebody has carried it out, its time is over, or nobody wants the
// answer any more. Three kinds of requests go this way: those of a program to a node, those of a
// node to the leader of a shard, and those of a node to the leader of Prophet. Whom to ask, what a
// refusal teaches and what to wait for differ, and are said by a policy.
//
// An attempt that is overdue stays open while the next target is tried, and the first success wins
// (ADR 0039).
//
// Invariants:
// - What a write may have done is never forgotten. While an attempt is open, or after one with
//   unknown outcome, no later refusal makes the write "not applied" (lesson 4).
// - A target has at most one open attempt. Choosing it again waits for that attempt.

import { type Clock, sleep, type Timer } from '../kernel/clock.ts';
import { isFinal, MatrixError, type MatrixErrorOptions } from '../kernel/errors.ts';
import { promised } from '../kernel/promised.ts';
import type { Random } from '../kernel/random.ts';
import type { Attempts } from '../kernel/write-session.ts';
import type { Attempt } from './attempt.ts';
import { nextBackoffMs } from './backoff.ts';

/** Made for one request, as it remembers who has refused that one. */
export interface RetryPolicy<Target, Result> {
  readonly request: { readonly deadline: number; readonly signal?: AbortSignal | undefined };
  readonly isWrite: boolean;
  /** Whom to ask now. Undefined when nobody is known or all have refused: then `wait` is next. */
  choose(): Target | undefined;
  /** Whether two choices name the same target. By default they must be identical. */
  isSame?(a: Target, b: Target): boolean;
  /** One attempt, which gives up at its deadline. */
  attempt(target: Target, attempt: Attempt): Promise<Result>;
  /** Takes in what a refusal teaches. True when it is wise to `wait` before the next attempt. */
  learn(rejection: MatrixError, target: Target): boolean;
  /**
   * Resolves when it is worth choosing again. `refusal` is the one that made it wait; undefined
   * when there was nobody to choose.
   */
  wait(retry: Retry<Target, Result>, rejection: MatrixError | undefined): Promise<void>;
  /** The error when time is over. The options hold the outcome, and the last error as cause. */
  timeout(options: MatrixErrorOptions): MatrixError;
}

export interface RetryContext {
  readonly clock: Clock;
  /** For attempt timeouts, where a timer of the clock for each request costs too much. */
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
  /** The first wait between attempts, and the longest. */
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
  /** Attempts without a result. Frozen when the request is over. */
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

  /** Rejects with a MatrixError whose outcome holds for all attempts together. */
  run(): Promise<Result> {
    return new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
      this.#next();
    });
  }

  #next(): void {
    if (this.#isOver) return;
    try {
      this.#checkWanted();
      const target = this.#policy.choose();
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
    // At the deadline the attempt fails by itself, and knows best what became of a write.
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
    const text = `No answer from ${attempt.call?.address ?? 'this node'}`;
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
    // The rejection of an overdue attempt is out of date: its target can be asked again.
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
  }

  #fail(error: unknown): void {
    // No caller is left to report a bug to, and it must not be swallowed.
    if (this.#isOver && !(error instanceof MatrixError)) throw error;
    this.#finish();
    this.#reject(error);
  }

  /** Why the request is not carried out yet. Ends it when no further attempt would change that. */
  remember(error: MatrixError): void {
    this.#lastError = error;
    if (isFinal(error)) this.end(error);
  }

  /** No further attempt is made. */
  end(error: MatrixError): never {
    throw this.mayHaveApplied ? error.withUnknownOutcome() : error;
  }

  /** Longer each time, up to the maximum. */
  nextBackoffMs(maxMs = this.#context.limits.backoffMsMax): number {
    const { random, limits } = this.#context;
    const backoff = { firstMs: limits.backoffMs, maxMs, round: this.#backoffs };
    this.#backoffs += 1;
    return nextBackoffMs(random, backoff);
  }

  /** No longer than somebody waits for the answer. */
  async sleep(delayMs: number): Promise<void> {
    const { deadline, signal } = this.#policy.request;
    const { clock } = this.#context;
    await sleep(clock, Math.max(0, Math.min(delayMs, deadline - clock.now())), signal);
  }

  #isWanted(): boolean {
    const { signal, deadline } = this.#policy.request;
    return signal?.aborted !== true && this.#context.clock.now() < deadline;
  }

  #checkWanted(): void {
    if (this.#isWanted()) return;
    if (this.#policy.request.signal?.aborted === true) {
      this.end(new MatrixError('UNAVAILABLE', 'The caller has gone', { retry: 'no' }));
    }
    const outcome = this.mayHaveApplied ? 'unknown' : 'not-applied';
    throw this.#policy.timeout({ outcome, cause: this.#lastError });
  }
}

function ignore(): void {}
