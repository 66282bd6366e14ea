// Receives the one request message of a call. It counts against the memory budget from its headers
// on, and as its bytes arrive and are decompressed (ADR 0037).

import { DEADLINE_EXCEEDED } from '../../../lib/grpc-server/call.ts';
import { PREFIX_BYTES, type Prefix } from '../../../lib/grpc-server/message-queue.ts';
import { noRequest, secondRequest } from '../../../lib/grpc-server/status.ts';
import type { ErrorCode } from '../../../lib/kernel/errors.ts';
import type { Allocation } from '../admission.ts';
import { type AdmittedCall, failureOf } from './admitted-call.ts';
import { checkPrefix, decompressRequest } from './message-limit.ts';

/** The callback owns the allocation, and must release it. */
type OnRequest = (request: Buffer, allocation: Allocation) => void;

/** Calls `onRequest` after the client's half-close, or ends the call and counts its rejection. */
export function receiveRequest(admitted: AdmittedCall, onRequest: OnRequest): void {
  new SingleRequest(admitted, onRequest).start();
}

class SingleRequest {
  readonly #admitted: AdmittedCall;
  readonly #onRequest: OnRequest;
  /** Undefined once it was passed on, or the call has ended. */
  #allocation: Allocation | undefined;
  #countedBytes = 0;
  #prefix: Prefix | undefined;
  /** The pending check of a message that exceeds the default size limit. */
  #confirmation: Promise<void> | undefined;

  constructor(admitted: AdmittedCall, onRequest: OnRequest) {
    this.#admitted = admitted;
    this.#onRequest = onRequest;
  }

  start(): void {
    const { call, account, meter } = this.#admitted;
    try {
      this.#allocation = account.enter(0);
    } catch (error) {
      const { status, code } = failureOf(error, this.#admitted);
      meter.rejected(code);
      call.end(status);
      return;
    }
    call.onReadable = this.#read.bind(this);
    call.onCancel = this.#release.bind(this, 'CANCELLED');
    this.#read();
  }

  #read(): void {
    const { call } = this.#admitted;
    const allocation = this.#allocation;
    if (allocation === undefined) return;
    try {
      this.#count(allocation);
      if (call.isHalfClosed) this.#finish(allocation);
      else call.receiveMore();
    } catch (error) {
      this.#reject(error);
    }
  }

  #count(allocation: Allocation): void {
    const { call, limit } = this.#admitted;
    const { unreadBytes } = call.requests;
    if (this.#prefix === undefined) {
      this.#prefix = call.requests.peek();
      this.#confirmation = this.#prefix && checkPrefix(this.#prefix, limit);
      this.#confirmation?.catch((error: unknown) => this.#reject(error));
    }
    if (unreadBytes > PREFIX_BYTES + (this.#prefix?.length ?? 0)) throw secondRequest();
    allocation.grow(unreadBytes - this.#countedBytes);
    this.#countedBytes = unreadBytes;
  }

  #finish(allocation: Allocation): void {
    const { call, limit } = this.#admitted;
    const message = call.requests.read();
    if (message === undefined) throw noRequest();
    const encoding = this.#prefix?.isCompressed === true ? call.encoding : undefined;
    if (encoding === undefined && this.#confirmation === undefined) {
      this.#pass(message);
      return;
    }
    // The output stays counted even if the call is cancelled in the meantime.
    allocation.retain();
    void Promise.resolve(this.#confirmation)
      .then(() =>
        encoding ? decompressRequest(message, { encoding, limit, allocation }) : message,
      )
      .then(
        (request) => this.#pass(request),
        (error: unknown) => this.#reject(error),
      )
      .finally(() => allocation.release());
  }

  #pass(request: Buffer): void {
    const { call } = this.#admitted;
    const allocation = this.#allocation;
    if (allocation === undefined) return;
    if (call.timeLeftMs <= 0) {
      this.#release('TIMEOUT');
      call.end(DEADLINE_EXCEEDED);
      return;
    }
    this.#allocation = undefined;
    allocation.received();
    this.#onRequest(request, allocation);
  }

  #reject(error: unknown): void {
    const { status, code } = failureOf(error, this.#admitted);
    this.#release(code);
    this.#admitted.call.end(status);
  }

  #release(code: ErrorCode): void {
    if (this.#allocation === undefined) return;
    this.#admitted.meter.rejected(code);
    this.#allocation.release();
    this.#allocation = undefined;
  }
}
