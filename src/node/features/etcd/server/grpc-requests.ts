// Reads the request messages of a gRPC stream on demand. The length of a message is checked before
// the message is awaited, and all buffered bytes count against the budget.

import type { ServerHttp2Stream } from 'node:http2';
import type { NewCall } from '../../../../lib/wire/grpc/grpc-host.ts';
import { filterRequestBytes } from '../../../../lib/wire/grpc/server-internals.ts';
import { WINDOW_BYTES } from '../../../../lib/wire/grpc/server-windows.ts';
import { HEAD_BYTES } from '../../../../lib/wire/streams/frame-reader.ts';
import type { Account, Ticket } from '../../../server/admission.ts';
import {
  checkPrefix,
  confirmPrefix,
  decompressRequest,
  type MessageLimit,
  ProtocolError,
} from '../../../server/grpc/request-message.ts';
import { Pieces } from '../../../server/pieces.ts';
import { CODE, etcdError } from '../etcd-error.ts';

export interface RequestReaderOptions {
  readonly account: Account;
  readonly limit: MessageLimit;
  /** Reports that the budget has no memory for the bytes that have arrived. */
  readonly fail: (error: unknown) => void;
}

/** The stream is paused when this many bytes wait for the method. */
const QUEUED_BYTES_MAX = 64 * 1024;

export class RequestReader {
  readonly #options: RequestReaderOptions;
  readonly #stream: ServerHttp2Stream;
  readonly #encoding: string;
  /** The unread bytes are those of `#joined`, and then those of `#arrived`. */
  #joined: Buffer = Buffer.alloc(0);
  #arrived = new Pieces();
  /** The buffer behind `#joined`, and the last decompressed message. The method may retain them. */
  #joinedBytes = 0;
  #decompressedBytes = 0;
  #ticket: Ticket | undefined;
  #waiter: { readonly bytes: number; wake(): void } | undefined;
  #isPaused = false;
  #isHalfClosed = false;
  #isClosed = false;

  constructor({ stream, headers }: NewCall, options: RequestReaderOptions) {
    this.#options = options;
    this.#stream = stream;
    this.#encoding = String(headers['grpc-encoding'] ?? 'identity');
    filterRequestBytes(stream, (chunk) => this.#add(chunk));
    stream.on('end', () => {
      this.#isHalfClosed = true;
      this.#wake();
    });
  }

  /** Undefined after the last message. Rejects once the reader is closed. One call at a time. */
  async next(): Promise<Buffer | undefined> {
    if (!(await this.#fill(HEAD_BYTES))) return undefined;
    const end = HEAD_BYTES + checkPrefix(this.#joined, this.#options.limit);
    await confirmPrefix(this.#joined, this.#options.limit);
    await this.#fill(end);
    const isCompressed = this.#joined[0] === 1 && this.#encoding !== 'identity';
    const body = this.#joined.subarray(HEAD_BYTES, end);
    this.#joined = this.#joined.subarray(end);
    const message = isCompressed ? await this.#decompress(body) : body;
    this.#throwIfClosed();
    this.#decompressedBytes = isCompressed ? message.length : 0;
    this.#count();
    return message;
  }

  /** Discards all further bytes. Idempotent. */
  close(): void {
    this.#isClosed = true;
    this.#arrived = new Pieces();
    this.#ticket?.release();
    this.#ticket = undefined;
    this.#stream.resume();
    this.#wake();
  }

  get #unreadBytes(): number {
    return this.#joined.length + this.#arrived.length;
  }

  /** Makes `#joined` at least this long. False if the requests have ended between two messages. */
  async #fill(bytes: number): Promise<boolean> {
    for (this.#throwIfClosed(); this.#unreadBytes < bytes; this.#throwIfClosed()) {
      if (this.#isHalfClosed && this.#unreadBytes === 0) return false;
      if (this.#isHalfClosed) throw new ProtocolError(CODE.internal, 'A request is incomplete');
      this.#isPaused = false;
      this.#count();
      this.#stream.resume();
      await new Promise<void>((wake) => {
        this.#waiter = { bytes, wake };
      });
    }
    if (this.#joined.length >= bytes) return true;
    const arrived = this.#arrived.join();
    this.#joined = this.#joined.length === 0 ? arrived : Buffer.concat([this.#joined, arrived]);
    this.#joinedBytes = this.#joined.length;
    this.#arrived = new Pieces();
    return true;
  }

  #add(chunk: Buffer): void {
    if (this.#isClosed) return;
    this.#arrived.add(chunk);
    const wantedBytes = this.#waiter?.bytes ?? 0;
    this.#isPaused = this.#unreadBytes > wantedBytes + QUEUED_BYTES_MAX;
    if (this.#isPaused) this.#stream.pause();
    try {
      this.#count();
    } catch (error) {
      this.#options.fail(error);
    }
    if (this.#unreadBytes >= wantedBytes) this.#wake();
  }

  /** Throws OVERLOADED. A paused stream still buffers up to a window, without an event. */
  #count(): void {
    this.#ticket?.release();
    this.#ticket = undefined;
    const heldBytes = this.#joinedBytes + this.#decompressedBytes + this.#arrived.length;
    const bytes = heldBytes + (this.#isPaused ? WINDOW_BYTES : 0);
    if (bytes === 0) return;
    this.#ticket = this.#options.account.hold(bytes);
    if (this.#unreadBytes > 0) this.#ticket.expectMore();
  }

  async #decompress(body: Buffer): Promise<Buffer> {
    const { account, limit } = this.#options;
    const ticket = account.hold(0);
    try {
      return await decompressRequest(body, { encoding: this.#encoding, limit, ticket });
    } finally {
      ticket.release();
    }
  }

  #wake(): void {
    this.#waiter?.wake();
    this.#waiter = undefined;
  }

  #throwIfClosed(): void {
    if (this.#isClosed) throw etcdError('stopped');
  }
}
