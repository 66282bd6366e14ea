// Serves a unary call of any API: it receives the request, runs it within a bounded deadline, sends
// the response or the error, and counts the call.

import type { Credential } from '../../../lib/auth/credential.ts';
import { OK } from '../../../lib/grpc-server/status.ts';
import type { Clock } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { SharedTimers } from '../../../lib/retry/shared-timers.ts';
import type { KvContext } from '../../features/kv/kv-service.ts';
import type { Ticket } from '../admission.ts';
import { withinDeadline } from '../failure.ts';
import type { ServerLimits } from '../limits.ts';
import { codeOfResult, type RequestCode } from '../request-metrics.ts';
import { DISCONNECTED } from '../watch-poller.ts';
import { type AdmittedCall, failureOf } from './admitted-call.ts';
import { ResponseWriter } from './response-writer.ts';
import { receiveRequest } from './single-request.ts';

export interface UnaryCall extends AdmittedCall {
  readonly credential: Credential;
  readonly isWrite: boolean;
  /** Takes the encoded request, so that the client gets a decoding error in detail. */
  run(request: Uint8Array, context: KvContext & { readonly signal: AbortSignal }): Promise<object>;
  /** Writes the result of `run`, and returns its size. */
  send(response: object, running: RunningCall): number | Promise<number>;
}

export interface RunningCall {
  readonly writer: ResponseWriter;
  readonly ticket: Ticket;
  /** Aborted when the client goes away, and on a timeout. */
  readonly abort: AbortController;
}

export class UnaryCalls {
  readonly #clock: Clock;
  readonly #timers: SharedTimers;
  readonly #limits: ServerLimits;

  constructor({ clock, limits }: { readonly clock: Clock; readonly limits: ServerLimits }) {
    this.#clock = clock;
    this.#timers = new SharedTimers(clock);
    this.#limits = limits;
  }

  serve(unary: UnaryCall): void {
    receiveRequest(unary, (request, ticket) => void this.#perform(unary, request, ticket));
  }

  /** Never rejects. */
  async #perform(unary: UnaryCall, request: Uint8Array, ticket: Ticket): Promise<void> {
    const { call, account, meter } = unary;
    const startedAt = this.#clock.now();
    const abort = new AbortController();
    const running = { writer: new ResponseWriter(call, account), ticket, abort };
    call.onCancel = abort.abort.bind(abort, DISCONNECTED);
    let code: RequestCode;
    let sentBytes: number;
    try {
      const response = await this.#run(unary, request, running);
      const sent = unary.send(response, running);
      sentBytes = typeof sent === 'number' ? sent : await sent;
      code = codeOfResult(response);
      call.end(OK);
    } catch (error) {
      const failure = failureOf(error, unary);
      sentBytes = failure.status.details.length;
      code = failure.code;
      call.end(failure.status);
    }
    call.onCancel = undefined;
    ticket.release();
    const elapsedMs = this.#clock.now() - startedAt;
    meter.finished({ code, elapsedMs, receivedBytes: request.length, sentBytes });
  }

  /**
   * Retries a read that hit the node's own timeout while it waited for memory in a moving queue. A
   * client that keeps reading its responses can therefore wait until its own deadline.
   */
  #run(unary: UnaryCall, request: Uint8Array, running: RunningCall): Promise<object> {
    const { call, credential, isWrite } = unary;
    const { ticket, abort } = running;
    const { signal } = abort;
    const timeoutMs = this.#bounded(call.timeLeftMs);
    const deadline = this.#clock.now() + timeoutMs;
    const context = { deadline, signal, budget: ticket.reads, ticket, credential };
    return withinDeadline(unary.run(request, context), {
      clock: this.#timers,
      timeoutMs,
      outcome: isWrite ? 'unknown' : 'not-applied',
      giveUp: () => abort.abort(),
    }).catch((error: unknown) => {
      // A transaction of etcd is a write that also waits for memory.
      const isLate =
        error instanceof MatrixError &&
        error.retry === 'later' &&
        (!isWrite || error.outcome === 'not-applied');
      const isWanted = !signal.aborted && call.timeLeftMs > 0;
      if (!isLate || !isWanted || ticket.reads?.wasQueueMoving !== true) throw error;
      return this.#run(unary, request, running);
    });
  }

  #bounded(timeoutMs: number): number {
    const { timeoutDefaultMs, timeoutMaxMs } = this.#limits;
    if (!Number.isFinite(timeoutMs)) return timeoutDefaultMs;
    return Math.max(0, Math.min(timeoutMs, timeoutMaxMs));
  }
}
