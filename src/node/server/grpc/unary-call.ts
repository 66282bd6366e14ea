// Serves a unary call of any API: it receives the request, runs it within a bounded deadline, sends
// the response or the error, and counts the call.

import type { Credential } from '../../../lib/auth/credential.ts';
import { OK, type Status } from '../../../lib/grpc-server/status.ts';
import type { Clock, Timer } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { SharedTimers } from '../../../lib/retry/shared-timers.ts';
import type { Allocation } from '../admission.ts';
import { DISCONNECTED, GRACE_MS, startSafetyNet } from '../failure.ts';
import type { ServerLimits } from '../limits.ts';
import { codeOfResult, type RequestCode } from '../request-metrics.ts';
import type { RequestContext } from '../routes/route.ts';
import { type AdmittedCall, failureOf } from './admitted-call.ts';
import { ResponseWriter } from './response-writer.ts';
import { receiveRequest } from './single-request.ts';

export interface UnaryCall extends AdmittedCall {
  readonly credential: Credential;
  readonly isWrite: boolean;
  /** Takes the encoded request, so that the client gets a decoding error in detail. */
  run(request: Uint8Array, context: RequestContext): Promise<object>;
  /** Writes the result of `run`, and returns its size. */
  send(response: object, running: RunningCall): number | Promise<number>;
}

export interface RunningCall {
  readonly writer: ResponseWriter;
  readonly allocation: Allocation;
  /** Aborted when the client goes away, and on a timeout. */
  readonly abort: AbortController;
}

interface Ports {
  readonly clock: Clock;
  readonly timers: SharedTimers;
  readonly limits: ServerLimits;
}

export class UnaryCalls {
  readonly #ports: Ports;

  constructor({ clock, limits }: Omit<Ports, 'timers'>) {
    this.#ports = { clock, limits, timers: new SharedTimers(clock, GRACE_MS / 10) };
  }

  serve(unary: UnaryCall): void {
    receiveRequest(unary, (request, allocation) =>
      new Execution(unary, this.#ports, { request, allocation }).run(),
    );
  }
}

/**
 * A call from its request to its status. It is a class, because the frames and promises of async
 * functions take several times the memory, and minor GCs copy all that a waiting call holds.
 */
class Execution implements RunningCall {
  readonly writer: ResponseWriter;
  readonly allocation: Allocation;
  readonly abort = new AbortController();
  readonly #unary: UnaryCall;
  readonly #ports: Ports;
  readonly #request: Uint8Array;
  readonly #startedAt: number;
  #safetyNet: Timer | undefined;
  #hasEnded = false;

  constructor(
    unary: UnaryCall,
    ports: Ports,
    { request, allocation }: { readonly request: Uint8Array; readonly allocation: Allocation },
  ) {
    this.writer = new ResponseWriter(unary.call, unary.account);
    this.allocation = allocation;
    this.#unary = unary;
    this.#ports = ports;
    this.#request = request;
    this.#startedAt = ports.clock.now();
    unary.call.onCancel = this.abort.abort.bind(this.abort, DISCONNECTED);
  }

  run(): void {
    const { clock, timers, limits } = this.#ports;
    const { call, credential, isWrite } = this.#unary;
    const { allocation, abort } = this;
    const timeoutMs = bounded(call.timeLeftMs, limits);
    const deadline = clock.now() + timeoutMs;
    const context = {
      deadline,
      signal: abort.signal,
      budget: allocation.reads,
      allocation,
      credential,
    };
    const outcome = isWrite ? 'unknown' : 'not-applied';
    const giveUp = this.#giveUp.bind(this);
    this.#safetyNet = startSafetyNet({ clock: timers, timeoutMs, outcome, giveUp });
    try {
      const response = this.#unary.run(this.#request, context);
      response.then(this.#respond.bind(this), this.#retryOrFail.bind(this));
    } catch (error) {
      this.#fail(error);
    }
  }

  #respond(response: object): void {
    if (this.#hasEnded) return;
    this.#safetyNet?.cancel();
    const code = codeOfResult(response);
    let sent: number | Promise<number>;
    try {
      sent = this.#unary.send(response, this);
    } catch (error) {
      this.#fail(error);
      return;
    }
    if (typeof sent === 'number') this.#end(OK, code, sent);
    else sent.then((bytes) => this.#end(OK, code, bytes), this.#fail.bind(this));
  }

  /**
   * Retries a read that hit the node's own timeout while it waited for memory in a moving queue. A
   * client that keeps reading its responses can therefore wait until its own deadline.
   */
  #retryOrFail(error: unknown): void {
    if (this.#hasEnded) return;
    this.#safetyNet?.cancel();
    const { call, isWrite } = this.#unary;
    // An etcd Txn is a write that also waits for memory. It is retried if it was not applied.
    const isLate =
      error instanceof MatrixError &&
      error.retry === 'later' &&
      (!isWrite || error.outcome === 'not-applied');
    const isWanted = !this.abort.signal.aborted && call.timeLeftMs > 0;
    if (isLate && isWanted && this.allocation.reads?.wasQueueMoving === true) this.run();
    else this.#fail(error);
  }

  #giveUp(error: MatrixError): void {
    this.abort.abort();
    this.#fail(error);
  }

  #fail(error: unknown): void {
    this.#safetyNet?.cancel();
    const { status, code } = failureOf(error, this.#unary);
    this.#end(status, code, status.details.length);
  }

  #end(status: Status, code: RequestCode, sentBytes: number): void {
    const { call, meter } = this.#unary;
    this.#hasEnded = true;
    call.end(status);
    call.onCancel = undefined;
    this.allocation.release();
    const elapsedMs = this.#ports.clock.now() - this.#startedAt;
    meter.finished({ code, elapsedMs, receivedBytes: this.#request.length, sentBytes });
  }
}

function bounded(timeoutMs: number, { timeoutDefaultMs, timeoutMaxMs }: ServerLimits): number {
  if (!Number.isFinite(timeoutMs)) return timeoutDefaultMs;
  return Math.max(0, Math.min(timeoutMs, timeoutMaxMs));
}
