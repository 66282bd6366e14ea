// Sends a request to the first node that responds, within one deadline. A mutating request is
// retried only if it is idempotent or certainly had no effect: the node reported that, or the
// connection was never established.

import { MatrixError } from '../../kernel/errors.ts';
import { type ApiRequest, attempt, type Failure } from './http-attempt.ts';
import type { HttpResponse } from './http-exchange.ts';

const ROUND_PAUSE_MS = 200;
const ATTEMPT_MS_MIN = 500;

export class HttpCaller {
  readonly #endpoints: readonly string[];
  readonly #timeoutMs: number;

  constructor(options: { readonly endpoints: readonly string[]; readonly timeoutMs: number }) {
    this.#endpoints = options.endpoints;
    this.#timeoutMs = options.timeoutMs;
  }

  /** Throws a MatrixError: the node's own error, UNAVAILABLE, TIMEOUT or OUTCOME_UNKNOWN. */
  async call(request: ApiRequest): Promise<HttpResponse> {
    const deadline = performance.now() + this.#timeoutMs;
    // Once an attempt may have taken effect, no later failure may claim that nothing was changed.
    let uncertain: MatrixError | undefined;
    for (;;) {
      const failures: Failure[] = [];
      for (const endpoint of this.#endpoints) {
        const isLast = endpoint === this.#endpoints.at(-1);
        const totalMs = deadline - performance.now();
        const timeoutMs = attemptTime(totalMs, request, isLast);
        const result = await attempt(request, { endpoint, timeoutMs, totalMs });
        if ('status' in result) return result;
        if (request.isIdempotent === true && result.error.outcome === 'unknown') {
          uncertain = result.error;
        } else if (!result.mayRetry) {
          throw uncertain ?? result.error;
        }
        failures.push(result);
        if (performance.now() >= deadline) break;
      }
      const last = failures.findLast(({ isSent }) => isSent);
      if (last === undefined) throw uncertain ?? this.#unreachableError(failures);
      if (isRetryFutile(failures) || performance.now() + ROUND_PAUSE_MS >= deadline) {
        throw uncertain ?? last.error;
      }
      await new Promise((resolve) => setTimeout(resolve, ROUND_PAUSE_MS));
    }
  }

  #unreachableError(failures: readonly Failure[]): MatrixError {
    const reasons = [...new Set(failures.map(({ error }) => error.text))];
    const tried = this.#endpoints.slice(0, 4).join(', ');
    return new MatrixError(
      'UNAVAILABLE',
      `No node is reachable at ${tried} (${reasons.join(', ')}): start a local cluster with \`npm start\`, ` +
        'or specify a node with --endpoint',
    );
  }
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
