// One request and its response. The stream buffers only what it sends: request bytes go to the
// listener as they arrive, which limits them by when it calls `receiveMore`.

import { assert } from '../../kernel/assert.ts';
import { uint32s } from './frame-writer.ts';
import { type ErrorCode, FRAME } from './protocol.ts';
import { ReceiveWindow } from './receive-window.ts';
import type { Request } from './request-headers.ts';
import { Response } from './response.ts';
import type { Sender } from './sender.ts';

export interface StreamListener {
  /** `bytes` is a view of the socket's chunk. It can be empty once the stream is half-closed. */
  onData(bytes: Uint8Array): void;
  /** Reports progress, with the size of the writes that have left completely or were dropped. */
  onSent(bytes: number): void;
  /** The last event. `isComplete` is false after a reset, and if the connection was lost. */
  onClose(isComplete: boolean): void;
}

export interface StreamOptions {
  readonly id: number;
  readonly request: Request;
  readonly openedAt: number;
  readonly sender: Sender;
  /** Removes the stream from its connection, and sends RST_STREAM. */
  sendReset(streamId: number, code: ErrorCode): void;
}

const NO_LISTENER: StreamListener = { onData() {}, onSent() {}, onClose() {} };

export class Stream {
  readonly id: number;
  readonly request: Request;
  /** When its headers were read, on the connection's clock. */
  readonly openedAt: number;
  listener = NO_LISTENER;
  readonly window = new ReceiveWindow();
  readonly response: Response;
  /** The client has sent END_STREAM. */
  isHalfClosed = false;
  readonly #options: StreamOptions;
  /** The bytes that `content-length` announced and that are still to come. NaN without it. */
  #missingBytes: number;
  #state: 'open' | 'ending' | 'closed' = 'open';

  constructor(options: StreamOptions) {
    this.id = options.id;
    this.request = options.request;
    this.openedAt = options.openedAt;
    this.#options = options;
    this.#missingBytes = Number(options.request.headers['content-length']);
    this.response = new Response(options.id, this);
  }

  /** False once the response has ended, or the stream was reset. Sending then does nothing. */
  get isOpen(): boolean {
    return this.#state === 'open';
  }

  get isClosed(): boolean {
    return this.#state === 'closed';
  }

  /** Lets the client send one window beyond what has arrived. */
  receiveMore(): void {
    if (this.isHalfClosed || !this.isOpen) return;
    const bytes = this.window.replenish();
    if (bytes > 0) this.#options.sender.control(FRAME.windowUpdate, this.id, uint32s(bytes));
  }

  /** Sends the response headers, which must precede `write`. */
  respond(block: Uint8Array): void {
    if (!this.isOpen) return;
    this.response.headers = block;
    this.#options.sender.wake(this.response);
  }

  /** The bytes must not change until `onSent` has reported them. */
  write(bytes: Uint8Array): void {
    assert(this.isOpen, 'A stream that has ended cannot be written');
    this.response.append(bytes);
    this.#options.sender.wake(this.response);
  }

  /** Ends the response with a header block, after all that was written. */
  end(block: Uint8Array): void {
    if (!this.isOpen) return;
    this.#state = 'ending';
    this.response.trailers = block;
    this.#options.sender.wake(this.response);
  }

  /** Drops what is unsent. The listener's `onClose` runs before this returns. */
  reset(code: ErrorCode): void {
    if (this.#state === 'closed' || this.response.isComplete) return;
    this.close(false);
    this.#options.sendReset(this.id, code);
  }

  /** The connection passes request bytes here. False if they contradict `content-length`. */
  receive(bytes: Uint8Array, isLast: boolean): boolean {
    this.#missingBytes -= bytes.length;
    if (this.#missingBytes < 0 || (isLast && this.#missingBytes > 0)) return false;
    this.isHalfClosed = isLast;
    if (this.isOpen) this.listener.onData(bytes);
    return true;
  }

  /** The sender calls this after a socket write with frames of this stream has finished. */
  onWritten(): void {
    const bytes = this.response.takeReport();
    if (bytes !== undefined) this.listener.onSent(bytes);
    if (this.response.isComplete) this.close(true);
  }

  /** Drops what is unsent and notifies the listener, but sends no frame. Idempotent. */
  close(isComplete: boolean): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#options.sender.forget(this.response);
    const bytes = this.response.discard();
    if (bytes > 0) this.listener.onSent(bytes);
    this.listener.onClose(isComplete);
  }
}
