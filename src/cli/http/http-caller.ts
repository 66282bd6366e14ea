// Sends a request to the first node that responds, within one deadline. A mutating request is
// retried only if it is idempotent or certainly had no effect: the node reported that, or the
// connection was never established.

import type { WaitLimit } from '../../lib/kernel/budget.ts';
import type { Clock } from '../../lib/kernel/clock.ts';
import type { MatrixError } from '../../lib/kernel/errors.ts';
import { type Security, type Target, unreachableError } from './endpoints.ts';
import { type ApiRequest, attempt, type Failure } from './http-attempt.ts';
import { exchange, type HttpResponse } from './http-exchange.ts';

const ROUND_PAUSE_MS = 200;
const ATTEMPT_MS_MIN = 500;
const FOLLOW_UP_MS_MAX = 2_000;

export class HttpCaller {
  readonly #target: Target;
  readonly #security: Security;
  readonly #timeoutMs: number;
  #lastResponder: string | undefined;

  constructor(options: Target & { readonly timeoutMs: number }) {
    const { ca, keyPair, token } = options;
    this.#security = { ca, keyPair, token };
    this.#target = options;
    this.#timeoutMs = options.timeoutMs;
  }

  get lastResponder(): string | undefined {
    return this.#lastResponder;
  }

  /** Throws a MatrixError: the node's own error, UNAVAILABLE, TIMEOUT or OUTCOME_UNKNOWN. */
  async call(request: ApiRequest): Promise<HttpResponse> {
    const deadline = performance.now() + this.#timeoutMs;
    // Once an attempt may have taken effect, no later failure may claim that nothing was changed.
    let uncertain: MatrixError | undefined;
    for (;;) {
      const failures: Failure[] = [];
      for (const endpoint of this.#target.endpoints) {
        const isLast = endpoint === this.#target.endpoints.at(-1);
        const totalMs = deadline - performance.now();
        const timeoutMs = attemptTime(totalMs, request, isLast);
        const result = await attempt(request, { endpoint, ...this.#security, timeoutMs, totalMs });
        if ('status' in result) {
          this.#lastResponder = endpoint;
          return result;
        }
        if (request.isIdempotent === true && result.error.outcome === 'unknown') {
          uncertain = result.error;
        } else if (!result.mayRetry) {
          throw uncertain ?? result.error;
        }
        failures.push(result);
        if (performance.now() >= deadline) break;
      }
      const last = failures.findLast(({ isSent }) => isSent);
      if (last === undefined) throw uncertain ?? unreachableError(this.#target, failures);
      if (isRetryFutile(failures) || performance.now() + ROUND_PAUSE_MS >= deadline) {
        throw uncertain ?? last.error;
      }
      await new Promise((resolve) => setTimeout(resolve, ROUND_PAUSE_MS));
    }
  }

  /** Reads a path from the node that responded last, once, and accepts any status. */
  async followUp(path: string): Promise<HttpResponse> {
    const timeoutMs = Math.min(this.#timeoutMs, FOLLOW_UP_MS_MAX);
    const signal = AbortSignal.timeout(timeoutMs);
    // A node that asks other nodes must give up on them in time to respond.
    const headers = { 'x-timeout-ms': String(Math.ceil(timeoutMs / 2)) };
    const endpoint = this.#lastResponder ?? this.#target.endpoints[0];
    return await exchange(`${endpoint}${path}`, {
      method: 'GET',
      headers,
      ...this.#security,
      signal,
    });
  }
}

/** Starts each call where the previous one succeeded, so that a hanging node delays only one. */
export function stickyCaller(target: Target, clock: Pick<Clock, 'now'>) {
  let { endpoints } = target;
  return async (request: ApiRequest, { deadline, signal }: WaitLimit): Promise<Uint8Array> => {
    const timeoutMs = Math.ceil(deadline - clock.now());
    const caller = new HttpCaller({ ...target, endpoints, timeoutMs });
    const { body } = await caller.call({ ...request, signal });
    endpoints = [...new Set([caller.lastResponder ?? [], endpoints].flat())];
    return body;
  };
}

/** Every reachable node advised trying another node, so a further round would not help. */
function isRetryFutile(failures: readonly Failure[]): boolean {
  return failures.every(({ isSent, error }) => !isSent || error.retry === 'elsewhere');
}

/** A retryable request leaves time for the next node. Any other write gets all remaining time. */
function attemptTime(remainingMs: number, request: ApiRequest, isLast: boolean): number {
  const mayMoveOn = (request.method === 'GET' || request.isIdempotent === true) && !isLast;
  return Math.max(ATTEMPT_MS_MIN, Math.ceil(mayMoveOn ? remainingMs / 2 : remainingMs));
}
