// Runs one unary gRPC call: bounds its deadline, and converts any thrown value into an error
// response.

import type { Credential } from '../../../lib/auth/credential.ts';
import type { Clock } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import type { Method } from '../../../lib/wire/protobuf/service.ts';
import type { KvContext } from '../../features/kv/kv-service.ts';
import type { Ticket } from '../admission.ts';
import { toFailure, withinDeadline } from '../failure.ts';
import type { ServerLimits } from '../limits.ts';

export interface UnaryRunnerOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly limits: ServerLimits;
}

export interface Rpc {
  readonly method: Method;
  readonly isWrite: boolean;
  /**
   * Takes the encoded request, so that a decoding error can be reported to the client in detail.
   */
  run(request: Uint8Array, context: KvContext): Promise<object>;
}

/** A call whose request is complete. The runner calls either `respond` or `fail`, exactly once. */
export interface UnaryCall {
  readonly request: Uint8Array;
  readonly credential: Credential;
  /** The runner releases it after the response. */
  readonly ticket: Ticket;
  /** The time until the client's deadline, or Infinity if it set none. */
  readonly timeoutMs: number;
  /** The server aborts it when the client disconnects, and the runner aborts it on timeout. */
  readonly abort: AbortController;
  respond(response: object): void;
  fail(failure: MatrixError): void;
}

export class UnaryRunner {
  readonly #options: UnaryRunnerOptions;
  /** The calls in flight. These promises never reject. */
  readonly #running = new Set<Promise<void>>();

  constructor(options: UnaryRunnerOptions) {
    this.#options = options;
  }

  run(rpc: Rpc, call: UnaryCall): void {
    const running = this.#perform(rpc, call).then(() => {
      this.#running.delete(running);
    });
    this.#running.add(running);
  }

  /** Resolves when the calls that are running now have finished. */
  async settled(): Promise<void> {
    await Promise.all(this.#running);
  }

  async #perform(rpc: Rpc, call: UnaryCall): Promise<void> {
    const { clock, observer } = this.#options;
    try {
      call.respond(await this.#attempt(rpc, call));
    } catch (error) {
      call.fail(toFailure(error, { clock, observer, route: `gRPC ${rpc.method.name}` }));
    } finally {
      call.ticket.release();
    }
  }

  /**
   * Retries a read that hit the node's own timeout while it waited for memory in a moving queue. A
   * client that keeps reading its responses can therefore wait until its own deadline.
   */
  async #attempt(rpc: Rpc, call: UnaryCall): Promise<object> {
    const { ticket, credential } = call;
    const { reads } = ticket;
    const { clock } = this.#options;
    const { signal } = call.abort;
    let now = clock.now();
    const clientDeadline = now + call.timeoutMs;
    let timeoutMs = this.#bounded(call.timeoutMs);
    for (;;) {
      try {
        const context = { deadline: now + timeoutMs, signal, budget: reads, ticket, credential };
        return await withinDeadline(rpc.run(call.request, context), {
          clock,
          timeoutMs,
          outcome: rpc.isWrite ? 'unknown' : 'not-applied',
          giveUp: () => call.abort.abort(),
        });
      } catch (error) {
        now = clock.now();
        timeoutMs = this.#bounded(clientDeadline - now);
        // A transaction of etcd is a write that also waits for memory.
        const isLate =
          error instanceof MatrixError &&
          error.retry === 'later' &&
          (!rpc.isWrite || error.outcome === 'not-applied');
        if (!isLate || reads?.wasQueueMoving !== true || signal.aborted || timeoutMs === 0)
          throw error;
      }
    }
  }

  #bounded(timeoutMs: number): number {
    const { timeoutDefaultMs, timeoutMaxMs } = this.#options.limits;
    if (!Number.isFinite(timeoutMs)) return timeoutDefaultMs;
    return Math.max(0, Math.min(timeoutMs, timeoutMaxMs));
  }
}
