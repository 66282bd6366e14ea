// Work that outlasts a call: a watch, a lease, or the wait for a lock. Its calls bypass the limit
// on calls in flight, so that parked polls cannot block other calls, and a backlog of other calls
// cannot delay a renewal. Closing the client ends all tasks instead of waiting for them.

import { type Clock, sleep } from '../lib/kernel/clock.ts';
import { MatrixError, type Outcome } from '../lib/kernel/errors.ts';
import { unlessAborted } from '../lib/kernel/promised.ts';
import type { Random } from '../lib/kernel/random.ts';
import { nextBackoffMs } from '../lib/retry/backoff.ts';
import type { ClientLimits } from './limits.ts';
import type { Result } from './node-stream.ts';
import { readResponse, type TypedRequest } from './requests.ts';

export interface Timing {
  readonly deadline: number;
  /** Replaces the client's attempt timeout. */
  readonly attemptTimeoutMs?: number;
}

interface CancellableCall {
  run(): Promise<Result>;
  cancel(error: MatrixError): void;
}

interface TaskOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly limits: ClientLimits;
  readonly call: (
    typed: TypedRequest<unknown>,
    options: Required<Timing> & { readonly signal: AbortSignal },
  ) => CancellableCall;
}

export class Task {
  readonly #options: TaskOptions;
  readonly #controller = new AbortController();
  #call: CancellableCall | undefined;
  #reason: MatrixError | undefined;
  #unlink: (() => void) | undefined;

  constructor(options: TaskOptions) {
    this.#options = options;
  }

  /** Aborted with `reason` when the task ends. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  get reason(): MatrixError | undefined {
    return this.#reason;
  }

  /** Sends a request that is safe to repeat. A task has one call at a time. */
  async send<Value>(typed: TypedRequest<Value>, timing: Timing): Promise<Value> {
    if (this.#reason !== undefined) throw this.#reason;
    const { deadline, attemptTimeoutMs = this.#options.limits.attemptTimeoutMs } = timing;
    this.#call = this.#options.call(typed, { deadline, attemptTimeoutMs, signal: this.signal });
    try {
      return readResponse(typed, await this.#call.run());
    } finally {
      this.#call = undefined;
    }
  }

  /** Waits before a retry, or until the task ends. */
  backOff(round: number): Promise<void> {
    const { clock, random, limits } = this.#options;
    const backoff = { firstMs: limits.backoffMs, maxMs: limits.backoffMsMax, round };
    return sleep(clock, nextBackoffMs(random, backoff), this.signal);
  }

  /** Settles like `result`, or rejects with `reason` when the task ends. */
  unlessEnded<Value>(result: Promise<Value>): Promise<Value> {
    return unlessAborted(result, this.signal, () => MatrixError.from(this.#reason));
  }

  /** Ends the task with CANCELLED when the application aborts this signal. */
  endOnAbort(signal: AbortSignal | undefined): void {
    if (signal === undefined) return;
    const abort = (): void => this.end(abortedBy(signal, 'not-applied'));
    signal.addEventListener('abort', abort);
    this.#unlink = () => signal.removeEventListener('abort', abort);
    if (signal.aborted) abort();
  }

  /** Ends the task and cancels its call. Only the first `end` has an effect. */
  end(reason: MatrixError): void {
    if (this.#reason !== undefined) return;
    this.#reason = reason;
    this.#unlink?.();
    this.#call?.cancel(reason);
    this.#controller.abort(reason);
  }
}

export function abortedBy({ reason: cause }: AbortSignal, outcome: Outcome): MatrixError {
  return new MatrixError('CANCELLED', 'The call was aborted by its signal', { outcome, cause });
}
