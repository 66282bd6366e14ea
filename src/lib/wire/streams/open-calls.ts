// The calls on one connection that await a response, by id. Each is settled exactly once: by its
// response (in any order), by its deadline, or by the loss of the connection. A call fails as "not
// applied" only if it was never written to the stream.

import type { Clock, Timer } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { InFlightMap } from '../../kernel/in-flight.ts';
import type { Attempt, RemoteCall } from '../../retry/attempt.ts';

interface OpenCall<Response> {
  readonly deadline: number;
  readonly resolve: (response: Response) => void;
  readonly reject: (error: MatrixError) => void;
  readonly attempt: Attempt | undefined;
  isSent: boolean;
}

/** At time `at`, the connection moved data that the calls after `afterId` are queued behind. */
interface Progress {
  readonly at: number;
  afterId: number;
}

/** The minimum interval between deadline checks. One timer serves thousands of calls. */
const EXPIRY_INTERVAL_MS = 5;
/** Progress is kept in 100 steps of this length, which together outlast any attempt timeout. */
const PROGRESS_STEP_MS = 100;
const PROGRESS_STEPS_MAX = 100;

export class OpenCalls<Response> {
  readonly #clock: Clock;
  readonly #address: string;
  readonly #calls = new InFlightMap<number, OpenCall<Response>>();
  readonly #progress: Progress[] = [];
  #onIdle: (() => void) | undefined;
  #nextId = 1;
  #expiry: { readonly timer: Timer; readonly at: number } | undefined;

  constructor(options: { readonly clock: Clock; readonly address: string }) {
    this.#clock = options.clock;
    this.#address = options.address;
  }

  get address(): string {
    return this.#address;
  }

  get size(): number {
    return this.#calls.size;
  }

  open(
    deadline: number,
    attempt?: Attempt,
  ): { readonly id: number; readonly response: Promise<Response> } {
    const id = this.#nextId;
    this.#nextId += 1;
    const response = new Promise<Response>((resolve, reject) => {
      this.#calls.set(id, { deadline, resolve, reject, attempt, isSent: false });
    });
    if (attempt !== undefined) attempt.call = new CallHandle(this, id);
    this.#expectExpiry(deadline);
    return { id, response };
  }

  /** Marks the call as sent and returns its remaining time, or undefined if it is settled. */
  markSent(id: number): number | undefined {
    const call = this.#calls.get(id);
    if (call === undefined) return undefined;
    call.isSent = true;
    return Math.max(1, Math.ceil(call.deadline - this.#clock.now()));
  }

  /**
   * Records that data is moving ahead of the calls after `afterId` (0 means all calls). Earlier
   * calls get no credit, so that a busy node cannot hide that one of them is stuck.
   */
  noteProgress(afterId: number): void {
    const at = this.#clock.now();
    const last = this.#progress.at(-1);
    if (last !== undefined && at - last.at < PROGRESS_STEP_MS) {
      last.afterId = Math.min(last.afterId, afterId);
    } else if (this.#progress.push({ at, afterId }) > PROGRESS_STEPS_MAX) {
      this.#progress.shift();
    }
  }

  /** Records the progress that a response frame shows. */
  noteResponse(frame: {
    readonly answers: readonly { readonly id: number }[];
    readonly receivingAfter?: number | undefined;
  }): void {
    let afterId = frame.receivingAfter ?? Number.POSITIVE_INFINITY;
    for (const { id } of frame.answers) {
      if (id < afterId && this.#calls.has(id)) afterId = id;
    }
    if (afterId !== Number.POSITIVE_INFINITY) this.noteProgress(afterId);
  }

  /** Makes all callers try another target as well. `onIdle` runs when no call is open. */
  drain(onIdle: () => void): void {
    this.#onIdle = onIdle;
    if (this.#calls.size === 0) onIdle();
    for (const { attempt } of this.#calls.values()) attempt?.interrupt();
  }

  /** Ignores the response to a call that is already settled. */
  resolve(id: number, response: Response): void {
    this.#remove(id)?.resolve(response);
  }

  reject(id: number, error: MatrixError): void {
    this.#remove(id)?.reject(error);
  }

  /** When the connection last moved data ahead of this call. */
  progressAt(id: number): number {
    return this.#progress.findLast(({ afterId }) => afterId < id)?.at ?? Number.NEGATIVE_INFINITY;
  }

  /** Rejects the call with TIMEOUT, unless it is settled. */
  giveUp(id: number): void {
    const call = this.#remove(id);
    if (call === undefined) return;
    const outcome = call.isSent ? 'unknown' : 'not-applied';
    call.reject(new MatrixError('TIMEOUT', `No response from ${this.#address}`, { outcome }));
  }

  /** Fails all calls when the connection is lost. Unsent calls fail with `rejection` itself. */
  failAll(rejection: MatrixError): void {
    const calls = this.#calls.values();
    this.#calls.clear();
    this.#cancelExpiry();
    for (const call of calls) call.reject(call.isSent ? this.#lost(rejection) : rejection);
  }

  #lost(cause: MatrixError): MatrixError {
    const text = `Connection to ${this.#address} was lost before the response arrived (${cause.text})`;
    return new MatrixError('UNAVAILABLE', text, { outcome: 'unknown', cause });
  }

  #remove(id: number): OpenCall<Response> | undefined {
    const call = this.#calls.get(id);
    if (call === undefined) return undefined;
    this.#calls.delete(id);
    if (this.#calls.size === 0) {
      this.#cancelExpiry();
      this.#onIdle?.();
    }
    return call;
  }

  #expectExpiry(at: number): void {
    if (this.#expiry !== undefined) {
      if (this.#expiry.at <= at) return;
      this.#expiry.timer.cancel();
    }
    const delayMs = Math.max(EXPIRY_INTERVAL_MS, at - this.#clock.now());
    this.#expiry = { at, timer: this.#clock.after(delayMs, () => this.#expire()) };
  }

  #cancelExpiry(): void {
    this.#expiry?.timer.cancel();
    this.#expiry = undefined;
  }

  #expire(): void {
    this.#expiry = undefined;
    const now = this.#clock.now();
    let next = Number.POSITIVE_INFINITY;
    for (const [id, call] of this.#calls.entries()) {
      if (call.deadline > now) next = Math.min(next, call.deadline);
      else this.giveUp(id);
    }
    if (next !== Number.POSITIVE_INFINITY) this.#expectExpiry(next);
  }
}

/** This is a class because creating closures for each call would cost more. */
class CallHandle<Response> implements RemoteCall {
  readonly #calls: OpenCalls<Response>;
  readonly #id: number;

  constructor(calls: OpenCalls<Response>, id: number) {
    this.#calls = calls;
    this.#id = id;
  }

  get address(): string {
    return this.#calls.address;
  }

  progressAt(): number {
    return this.#calls.progressAt(this.#id);
  }

  cancel(): void {
    this.#calls.giveUp(this.#id);
  }
}
