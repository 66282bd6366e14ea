// Reads the request messages of a gRPC stream on demand. The length of a message is checked before
// the message is awaited, and all buffered bytes count against the budget.

import { incompleteRequest } from '../../../lib/grpc-server/status.ts';
import type { Allocation } from '../admission.ts';
import { DISCONNECTED } from '../failure.ts';
import type { AdmittedCall } from './admitted-call.ts';
import { checkPrefix, decompressRequest } from './message-limit.ts';

export interface RequestReaderOptions extends Pick<AdmittedCall, 'account' | 'limit'> {
  readonly call: Pick<
    AdmittedCall['call'],
    'requests' | 'encoding' | 'isHalfClosed' | 'onReadable' | 'receiveMore'
  >;
  /** Reports that the budget has no memory for the bytes that have arrived. */
  fail(error: unknown): void;
}

export class RequestReader {
  readonly #options: RequestReaderOptions;
  /** The sizes of the last message's buffer and decompressed form. The handler may retain both. */
  #lastBufferBytes = 0;
  #decompressedBytes = 0;
  #allocation: Allocation | undefined;
  #wake: (() => void) | undefined;
  #isClosed = false;

  constructor(options: RequestReaderOptions) {
    this.#options = options;
    options.call.onReadable = () => this.#onReadable();
  }

  /** Undefined after the last message. Rejects once the reader is closed. One call at a time. */
  async next(): Promise<Buffer | undefined> {
    const { call, limit } = this.#options;
    const { requests, encoding } = call;
    const prefix = await this.#until(() => requests.peek());
    if (prefix === undefined && requests.unreadBytes === 0) return undefined;
    if (prefix !== undefined) await checkPrefix(prefix, limit);
    const body = await this.#until(() => this.#read());
    if (body === undefined) throw incompleteRequest();
    const isCompressed = prefix?.isCompressed === true && encoding !== undefined;
    const message = isCompressed ? await this.#decompress(body, encoding) : body;
    this.#throwIfClosed();
    this.#decompressedBytes = isCompressed ? message.length : 0;
    this.#count();
    return message;
  }

  /** Call it when the call ends. Idempotent. */
  close(): void {
    this.#isClosed = true;
    this.#allocation?.release();
    this.#allocation = undefined;
    this.#wake?.();
  }

  /** Undefined if the client half-closes before there is a result. */
  async #until<Result>(attempt: () => Result | undefined): Promise<Result | undefined> {
    const { call } = this.#options;
    for (;;) {
      this.#throwIfClosed();
      const result = attempt();
      if (result !== undefined || call.isHalfClosed) return result;
      call.receiveMore();
      await new Promise<void>((wake) => {
        this.#wake = wake;
      });
    }
  }

  #read(): Buffer | undefined {
    const { requests } = this.#options.call;
    const { heldBytes } = requests;
    const body = requests.read();
    if (body !== undefined) this.#lastBufferBytes = heldBytes;
    return body;
  }

  #onReadable(): void {
    if (this.#isClosed) return;
    try {
      this.#count();
    } catch (error) {
      this.#options.fail(error);
    }
    this.#wake?.();
  }

  /** Throws OVERLOADED. */
  #count(): void {
    const { call, account } = this.#options;
    this.#allocation?.release();
    this.#allocation = undefined;
    // The last message usually shares its buffer with the unread bytes.
    const bufferBytes = Math.max(this.#lastBufferBytes, call.requests.heldBytes);
    if (bufferBytes + this.#decompressedBytes === 0) return;
    this.#allocation = account.allocate(bufferBytes + this.#decompressedBytes);
    // A complete message waits for this node, which is no stall of the client.
    if (call.requests.isIncomplete) this.#allocation.expectMore();
  }

  async #decompress(body: Buffer, encoding: string): Promise<Buffer> {
    const { account, limit } = this.#options;
    const allocation = account.allocate(0);
    try {
      return await decompressRequest(body, { encoding, limit, allocation });
    } finally {
      allocation.release();
    }
  }

  #throwIfClosed(): void {
    if (this.#isClosed) throw DISCONNECTED;
  }
}
