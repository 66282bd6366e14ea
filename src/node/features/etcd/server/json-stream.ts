// Runs a method of the kind `stream` on an HTTP response, or sends a large response of another
// method. The status goes out with the first response or error, so a lock that fails after a long
// wait still has the status of its error.

import type { ReadBudget } from '../../../../lib/kernel/budget.ts';
import { type Clock, yieldToEventLoop } from '../../../../lib/kernel/clock.ts';
import type { ErrorCode, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import { EncodedList } from '../../../../lib/wire/protobuf/encoded-list.ts';
import { Reservation } from '../../../server/budget/reservation.ts';
import { toFailure } from '../../../server/failure.ts';
import type { BodyStream } from '../../../server/routes/route.ts';
import type { EtcdCall, ResponseSink } from '../etcd-call.ts';
import { CODE, EtcdError, etcdError, toEtcdError } from '../etcd-error.ts';
import type { LargeResponse } from '../large-response.ts';
import type { CallTraffic } from '../usage/call-traffic.ts';
import type { DecodeOptions, JsonTranscoder } from './json-transcoder.ts';
import { requestCodeOf, type StreamMeter } from './request-meters.ts';
import { type Pieces, sendParts } from './response-parts.ts';

export interface JsonStreamOptions extends DecodeOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly transcoder: JsonTranscoder;
  readonly call: EtcdCall;
  readonly body: BodyStream;
  readonly traffic: CallTraffic;
  /** The code is absent after a success. */
  readonly onEnd: (code?: ErrorCode) => void;
}

/** The sink is ready while the unsent responses total less than this. */
const UNSENT_BYTES_MAX = 32 * 1024;
/** A stream ends if the budget has no memory for a response in this time. */
const MEMORY_WAIT_MS = 30_000;
/** A response up to this size is one HTTP chunk, because etcd3gw parses each chunk separately. */
const JOINED_BYTES_MAX = 8 * 1024 * 1024;
/** The estimated size of a message as JSON, without its keys and values. */
const MESSAGE_BYTES = 128;

/** Responses are encoded and written one at a time, in order. */
export class JsonStream implements ResponseSink<object> {
  readonly #options: JsonStreamOptions;
  /** Stops the method when the call is aborted, when a response fails, and at the end. */
  readonly #abort = new AbortController();
  /** Resolves when the last response has left the socket, or was dropped. */
  #sent = Promise.resolve();
  #unsentBytes = 0;
  #hasWritten = false;
  /** Only a part of a large response has been written. */
  #isIncomplete = false;
  /** True while `withBudget` has already reserved the memory of the responses. */
  #isBudgeted = false;
  #onSent: () => void = () => {};
  /** Why a response could not be sent. */
  #failure: unknown;

  constructor(options: JsonStreamOptions) {
    this.#options = options;
  }

  /** Takes the JSON of each request, and resolves with the end of the body. Never rejects. */
  run(method: Pick<StreamMeter, 'run'>, requests: Iterable<string>): Promise<string> {
    return this.#serve((call) => method.run(this.#decode(requests), this, call));
  }

  /** Like `run`, for the result of a unary method. */
  respond({ message, explain }: LargeResponse): Promise<string> {
    // Release the read's memory, or calls would deadlock while each waits for memory for a page.
    this.#options.body.allocation.reads?.release();
    return this.#serve((call) =>
      this.sendLarge(message, call).catch((error: unknown) => Promise.reject(explain(error))),
    );
  }

  async #serve(work: (call: EtcdCall) => Promise<void>): Promise<string> {
    const { method, call, body, onEnd } = this.#options;
    const stop = (): void => {
      this.#abort.abort(call.signal.reason);
      this.#onSent();
    };
    call.signal.addEventListener('abort', stop, { once: true });
    let failure: unknown;
    try {
      const { signal } = this.#abort;
      if (!call.signal.aborted) await work({ ...call, signal });
    } catch (error) {
      failure = error;
    }
    await this.#sent;
    stop();
    failure = this.#failure ?? failure;
    const error = failure === undefined ? undefined : this.#toFailure(failure);
    onEnd(call.signal.aborted ? 'CANCELLED' : error && requestCodeOf(error));
    if (this.#isIncomplete) body.abort();
    if (this.#isIncomplete || (this.#hasWritten && !method.isResponseStream)) return '';
    // If the client still listens, the abort comes from a shutdown.
    if (call.signal.aborted) return this.#endWith(etcdError('stopped'));
    return error === undefined ? '' : this.#endWith(toEtcdError(error));
  }

  get pieceBytes(): number | undefined {
    return this.#options.body.account.share.pieceBytes;
  }

  ready(): Promise<void> | undefined {
    return this.#unsentBytes < UNSENT_BYTES_MAX ? undefined : this.#sent;
  }

  send(response: object): void {
    const bytes = jsonBytesOf(response);
    this.#unsentBytes += bytes;
    this.#sent = this.#sent.then(async () => {
      try {
        if (!this.#abort.signal.aborted) await this.#write(response, bytes);
      } catch (error) {
        this.#failure = error;
        this.#abort.abort();
      }
      this.#unsentBytes -= bytes;
    });
  }

  async sendLarge(message: object, call: EtcdCall): Promise<void> {
    const { clock, transcoder, method } = this.#options;
    await this.#sent;
    const parts = await transcoder.encodeLarge(message, { method, clock, signal: call.signal });
    await sendParts(parts, { clock, call, sink: this }, (pieces) => {
      if (call.signal.aborted) throw etcdError('stopped');
      this.#isIncomplete = true;
      this.#sent = this.#writePieces(pieces);
    });
    this.#isIncomplete = false;
  }

  /** Calls must not overlap, because they share `#isBudgeted`. */
  async withBudget<Result>(step: (budget: ReadBudget) => Promise<Result>): Promise<Result> {
    const budget = new Reservation(this.#options.body.account);
    this.#isBudgeted = true;
    try {
      const result = await step(budget);
      await this.#sent;
      return result;
    } finally {
      this.#isBudgeted = false;
      budget.release();
    }
  }

  async *#decode(requests: Iterable<string>): AsyncGenerator<never, void> {
    const { clock, transcoder } = this.#options;
    for (const json of requests) {
      if (this.#abort.signal.aborted) return;
      // The method's own codec has decoded it.
      yield transcoder.decode(json, this.#options) as never;
      await yieldToEventLoop(clock);
    }
  }

  /** Memory is reserved first, because every watcher makes its own copy of a shared event. */
  async #write(response: object, bytes: number): Promise<void> {
    const { clock, transcoder, method, body } = this.#options;
    const { signal } = this.#abort;
    const budget = new Reservation(body.account);
    const limit = { deadline: clock.now() + MEMORY_WAIT_MS, signal };
    try {
      if (!this.#isBudgeted) await budget.run(async () => budget.claim(bytes), limit);
      const chunks = await transcoder.encode(response, { method, clock, signal });
      if (signal.aborted) return;
      const isJoined = chunks.length > 1 && bytes <= JOINED_BYTES_MAX;
      return this.#writePieces(isJoined ? [Buffer.concat(chunks)] : chunks);
    } finally {
      budget.release();
    }
  }

  /** Resolves when the pieces have left the socket, or the call has ended. */
  #writePieces(pieces: Pieces): Promise<void> {
    const { body, traffic } = this.#options;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#onSent = resolve;
    this.#hasWritten = true;
    let left = pieces.length;
    for (const piece of pieces) {
      const { length } = piece;
      traffic.sent(length);
      body.account.queued(length);
      body.write(piece, () => {
        body.account.sent(length);
        left -= 1;
        if (left === 0) resolve();
      });
    }
    return promise;
  }

  /** Converts the error, and logs it if it is unexpected. */
  #toFailure(error: unknown): EtcdError | MatrixError {
    if (error instanceof EtcdError) return error;
    const { clock, observer, method } = this.#options;
    return toFailure(error, { clock, observer, route: method.name });
  }

  #endWith(error: EtcdError): string {
    const { status, body } = toJsonError(error, this.#options.method.isResponseStream);
    this.#options.body.setStatus(status);
    return body;
  }
}

/** Estimates the size of the value as JSON. */
function jsonBytesOf(value: unknown): number {
  if (value instanceof Uint8Array) return Math.ceil(value.length / 3) * 4;
  if (value instanceof EncodedList)
    return value.length * 2 * MESSAGE_BYTES + Math.ceil(value.bytes / 3) * 4;
  if (typeof value !== 'object' || value === null) return 0;
  return Object.values(value).reduce<number>((sum, one) => sum + jsonBytesOf(one), MESSAGE_BYTES);
}

export interface JsonError {
  readonly status: number;
  readonly body: string;
}

/** Any other gRPC code maps to 500. */
const HTTP_STATUS: Readonly<Record<number, number>> = {
  [CODE.cancelled]: 499,
  [CODE.invalidArgument]: 400,
  [CODE.notFound]: 404,
  [CODE.permissionDenied]: 403,
  [CODE.resourceExhausted]: 429,
  [CODE.failedPrecondition]: 400,
  [CODE.outOfRange]: 400,
  [CODE.unimplemented]: 501,
  [CODE.unavailable]: 503,
  [CODE.unauthenticated]: 401,
};

/** The body and the HTTP status of grpc-gateway. In a stream, an error is the last line. */
export function toJsonError({ code, message }: EtcdError, isStream: boolean): JsonError {
  const json = JSON.stringify({ code, message });
  return { status: HTTP_STATUS[code] ?? 500, body: isStream ? `{"error":${json}}\n` : json };
}
