// Applies the memory budget and the size limits to a call with one request (ADR 0037). By itself,
// grpc-js would buffer and decompress the whole request before anything could count it.

import type { ServerHttp2Stream } from 'node:http2';
import type { ServerInterceptingCallInterface } from '@grpc/grpc-js';
import { type ErrorCode, MatrixError } from '../../../lib/kernel/errors.ts';
import type { NewCall } from '../../../lib/wire/grpc/grpc-host.ts';
import { filterRequestBytes } from '../../../lib/wire/grpc/server-internals.ts';
import type { Status } from '../../../lib/wire/protobuf/status.ts';
import type { Account, Ticket } from '../admission.ts';
import type { Meter } from '../request-metrics.ts';
import { type MessageLimit, ProtocolError, RequestMessage } from './request-message.ts';

export interface UnaryIntakeOptions {
  readonly account: Account;
  readonly limit: MessageLimit;
  /** The status that a rejected call ends with. */
  readonly statusOf: (error: MatrixError) => Status;
  /** The intake counts the call if it ends before its handler takes the ticket. */
  readonly meter: Pick<Meter, 'rejected'>;
}

export class UnaryIntake {
  readonly #call: ServerInterceptingCallInterface;
  readonly #stream: ServerHttp2Stream;
  readonly #account: Account;
  readonly #meter: UnaryIntakeOptions['meter'];
  readonly #statusOf: UnaryIntakeOptions['statusOf'];
  readonly #message: RequestMessage;
  readonly #pass: (bytes: Buffer) => void;
  /** Undefined once the handler has taken it, or the call has ended. */
  #ticket: Ticket | undefined;

  /** Returns undefined if the budget is exhausted, in which case the call has been rejected. */
  static admit(call: NewCall, options: UnaryIntakeOptions): UnaryIntake | undefined {
    try {
      return new UnaryIntake(call, options);
    } catch (error) {
      call.call.sendStatus(rejectionOf(error, options.statusOf));
      options.meter.rejected(codeOf(error));
      return undefined;
    }
  }

  private constructor({ call, stream, headers }: NewCall, options: UnaryIntakeOptions) {
    const { account, limit, meter, statusOf } = options;
    const ticket = account.enter(0);
    ticket.expectMore();
    this.#call = call;
    this.#stream = stream;
    this.#account = account;
    this.#meter = meter;
    this.#statusOf = statusOf;
    this.#ticket = ticket;
    const encoding = String(headers['grpc-encoding'] ?? 'identity');
    const fail = (error: unknown): void => this.#reject(error);
    this.#message = new RequestMessage({ encoding, limit, ticket, fail });
    this.#pass = filterRequestBytes(stream, (chunk) => this.#read(chunk));
    stream.on('close', () => this.release());
  }

  /** Decompresses the message if necessary. Calls `next` unless the call is rejected. */
  onMessage(message: Buffer, next: (message: Buffer) => void): void {
    const ticket = this.#ticket;
    if (ticket === undefined) return;
    if (this.#message.isReady) {
      next(message);
      return;
    }
    // The output stays counted even if the call is cancelled in the meantime.
    ticket.retain();
    void this.#message
      .finish(message)
      .then(next, (error: unknown) => this.#reject(error))
      .finally(() => ticket.release());
  }

  /** Transfers the ticket to the handler. Returns undefined if the call has already ended. */
  takeTicket(): Ticket | undefined {
    // grpc-js mistakes the end of a destroyed stream for the client's half-close.
    return this.#isClosed ? undefined : this.#detachTicket();
  }

  /** Counts the response until the stream closes. */
  countResponse(bytes: number): void {
    if (this.#isClosed) return;
    this.#account.queued(bytes);
    this.#stream.on('close', () => this.#account.sent(bytes));
  }

  /** Frees the memory of a call that ended before its handler ran. Idempotent. */
  release(code: ErrorCode = 'CANCELLED'): void {
    if (this.#ticket !== undefined) this.#meter.rejected(code);
    this.#message.discard();
    this.#detachTicket()?.release();
  }

  get #isClosed(): boolean {
    return this.#stream.destroyed || this.#stream.closed;
  }

  #detachTicket(): Ticket | undefined {
    const ticket = this.#ticket;
    this.#ticket = undefined;
    ticket?.received();
    return ticket;
  }

  #read(chunk: Buffer): void {
    // The rest of a rejected request is discarded as it arrives.
    if (this.#ticket === undefined) return;
    try {
      const complete = this.#message.add(chunk);
      if (complete !== undefined) this.#pass(complete);
    } catch (error) {
      this.#reject(error);
    }
  }

  #reject(error: unknown): void {
    if (this.#ticket === undefined) return;
    this.release(codeOf(error));
    this.#call.sendStatus(rejectionOf(error, this.#statusOf));
  }
}

/** A violation of the protocol is the client's fault, whatever its gRPC status. */
function codeOf(error: unknown): ErrorCode {
  return error instanceof MatrixError ? error.code : 'INVALID_ARGUMENT';
}

/** Rethrows any other kind of error, because that is a bug. */
function rejectionOf(error: unknown, statusOf: UnaryIntakeOptions['statusOf']): Status {
  if (error instanceof ProtocolError) return error.status;
  if (error instanceof MatrixError) return statusOf(error);
  throw error;
}
