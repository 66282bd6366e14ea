// Reads the one message of a unary call. Its length prefix is checked before any of it is kept, and
// its bytes count against the budget as they arrive and as they are decompressed.

import { createGunzip, createInflate } from 'node:zlib';
import { MatrixError } from '../../../kernel/errors.ts';
import type { Status } from '../../../wire/protobuf/status.ts';
import { MESSAGE_BYTES_MAX } from '../../../wire/streams/frame-reader.ts';
import type { Ticket } from '../admission.ts';
import { messageBytesMax, messageTooLarge, type ServerLimits } from '../limits.ts';
import { Pieces } from '../pieces.ts';

/** Before each message: whether it is compressed in one byte, and its length in four. */
export const PREFIX_BYTES = 5;
const RESOURCE_EXHAUSTED = 8;
const UNIMPLEMENTED = 12;
const INTERNAL = 13;
/** Data that does not compress grows a little. */
const COMPRESSED_GROWTH = 1.01;

/** A violation of gRPC itself, reported in the words of grpc-js and without our trailer. */
export class ProtocolError extends Error {
  readonly status: Status;

  constructor(code: number, details: string) {
    super(details);
    this.status = { code, details };
  }
}

export interface RequestMessageOptions {
  readonly path: string;
  readonly encoding: string;
  readonly limits: ServerLimits;
  readonly ticket: Ticket;
}

/** All methods throw or reject with a ProtocolError, TOO_LARGE or OVERLOADED. */
export class RequestMessage {
  readonly #options: RequestMessageOptions;
  /** All that has arrived, until the prefix is complete. Most messages need no more. */
  #first: Buffer | undefined;
  #pieces: Pieces | undefined;
  #readBytes = 0;
  /** With the prefix; undefined until that is complete. */
  #bytes: number | undefined;

  constructor(options: RequestMessageOptions) {
    this.#options = options;
  }

  add(chunk: Buffer): void {
    const { ticket, path } = this.#options;
    if (this.#bytes === undefined) this.#addToPrefix(chunk);
    else this.#pieces?.add(chunk);
    this.#readBytes += chunk.length;
    if (this.#readBytes > (this.#bytes ?? PREFIX_BYTES)) {
      const text = `Received a second request message for server streaming method ${path}`;
      throw new ProtocolError(UNIMPLEMENTED, text);
    }
    ticket.grow(chunk.length);
  }

  /** After the last chunk. Returns a promise only if the message is compressed. */
  finish(): Buffer | Promise<Buffer> {
    const { ticket, path, encoding } = this.#options;
    ticket.received();
    const whole = this.#pieces?.join() ?? this.#first;
    if (whole === undefined || whole.length !== this.#bytes) {
      const text = `Received no request message for server streaming method ${path}`;
      throw new ProtocolError(UNIMPLEMENTED, text);
    }
    const message = whole.subarray(PREFIX_BYTES);
    return whole[0] === 1 && encoding !== 'identity' ? this.#decompress(message) : message;
  }

  #addToPrefix(chunk: Buffer): void {
    const { limits } = this.#options;
    const first = this.#first === undefined ? chunk : Buffer.concat([this.#first, chunk]);
    this.#first = first;
    if (first.length < PREFIX_BYTES) return;
    const length = first.readUInt32BE(1);
    if (length > MESSAGE_BYTES_MAX) {
      const text = `Received message larger than max (${length} vs ${MESSAGE_BYTES_MAX})`;
      throw new ProtocolError(RESOURCE_EXHAUSTED, text);
    }
    const growth = first[0] === 1 ? COMPRESSED_GROWTH : 1;
    if (length > messageBytesMax(limits) * growth) throw messageTooLarge(limits);
    this.#bytes = PREFIX_BYTES + length;
    if (first.length >= this.#bytes) return;
    this.#pieces = new Pieces();
    this.#pieces.add(first);
  }

  async #decompress(message: Buffer): Promise<Buffer> {
    const { encoding, limits, ticket } = this.#options;
    if (encoding !== 'gzip' && encoding !== 'deflate') {
      const text = `Received message compressed with unsupported encoding "${encoding}"`;
      throw new ProtocolError(UNIMPLEMENTED, text);
    }
    const pieces = new Pieces();
    try {
      for await (const chunk of (encoding === 'gzip' ? createGunzip() : createInflate()).end(
        message,
      )) {
        if (pieces.length + chunk.length > messageBytesMax(limits)) throw messageTooLarge(limits);
        ticket.grow(chunk.length);
        ticket.received();
        pieces.add(chunk);
      }
    } catch (error) {
      if (error instanceof MatrixError) throw error;
      throw new ProtocolError(INTERNAL, 'Failed to decompress message');
    }
    return pieces.join();
  }
}
