// Collects the single request message of a unary call. The length prefix is checked before the
// message is buffered, and bytes count against the budget as they arrive and as they are
// decompressed.

import { DecodeError } from '../../../lib/kernel/byte-codec.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { compressionOf, decompress } from '../../../lib/wire/grpc/decompress.ts';
import type { Status } from '../../../lib/wire/protobuf/status.ts';
import { HEAD_BYTES, MESSAGE_BYTES_MAX } from '../../../lib/wire/streams/frame-reader.ts';
import type { Ticket } from '../admission.ts';
import { messageBytesMax, messageTooLarge, type ServerLimits } from '../limits.ts';
import { Pieces } from '../pieces.ts';

const RESOURCE_EXHAUSTED = 8;
const UNIMPLEMENTED = 12;
const INTERNAL = 13;
/** Incompressible data grows slightly when it is compressed. */
const COMPRESSED_GROWTH = 1.01;

/** A violation of the gRPC protocol. It gets the status that grpc-js uses, without our trailer. */
export class ProtocolError extends Error {
  readonly status: Status;

  constructor(code: number, details: string) {
    super(details);
    this.status = { code, details };
  }
}

export interface MessageLimit {
  readonly bytesMax: number;
  /** The error for a message that has at least this many bytes. */
  tooLarge(bytes: number): MatrixError | ProtocolError;
  /** A setting may allow more than `bytesMax`. Only a message that needs it waits for `lookUp`. */
  readonly raised?: { readonly ceilingBytes: number; lookUp(): Promise<number> };
}

export interface RequestMessageOptions {
  readonly encoding: string;
  readonly limit: MessageLimit;
  readonly ticket: Ticket;
}

export interface UnaryMessageOptions extends RequestMessageOptions {
  /** Reports a message that turns out to be too large while it still arrives. */
  readonly fail: (error: unknown) => void;
}

/** The methods throw or reject with a ProtocolError, TOO_LARGE or OVERLOADED. */
export class RequestMessage {
  readonly #options: UnaryMessageOptions;
  /** The bytes received until the prefix is complete. For most messages, that is all of them. */
  #first: Buffer | undefined;
  #pieces: Pieces | undefined;
  #readBytes = 0;
  /** The length including the prefix, or undefined until the prefix is complete. */
  #bytes: number | undefined;
  #isCompressed = false;
  #confirmation: Promise<void> | undefined;

  constructor(options: UnaryMessageOptions) {
    this.#options = options;
  }

  /** True if the complete message can be used without `finish`. */
  get isReady(): boolean {
    return !this.#isCompressed && this.#confirmation === undefined;
  }

  /**
   * Returns the message with its prefix once it is complete. The prefix always marks it as
   * uncompressed, so that grpc-js leaves decompression to `finish`.
   */
  add(chunk: Buffer): Buffer | undefined {
    const { ticket, encoding } = this.#options;
    if (this.#bytes === undefined) this.#addToPrefix(chunk);
    else this.#pieces?.add(chunk);
    this.#readBytes += chunk.length;
    if (this.#readBytes > (this.#bytes ?? HEAD_BYTES)) {
      throw new ProtocolError(UNIMPLEMENTED, 'Received a second request message in a unary call');
    }
    ticket.grow(chunk.length);
    if (this.#readBytes !== this.#bytes) return undefined;
    const message = this.#pieces?.join() ?? this.#first;
    if (message === undefined) return undefined;
    this.discard();
    this.#isCompressed = message[0] === 1 && encoding !== 'identity';
    message[0] = 0;
    return message;
  }

  /** Drops the buffered bytes. */
  discard(): void {
    this.#first = undefined;
    this.#pieces = undefined;
  }

  /** Takes the message without its prefix. Waits for a raised limit, and decompresses it. */
  async finish(message: Buffer): Promise<Buffer> {
    await this.#confirmation;
    return this.#isCompressed ? await decompressRequest(message, this.#options) : message;
  }

  #addToPrefix(chunk: Buffer): void {
    const first = this.#first === undefined ? chunk : Buffer.concat([this.#first, chunk]);
    this.#first = first;
    if (first.length < HEAD_BYTES) return;
    this.#bytes = HEAD_BYTES + checkPrefix(first, this.#options.limit);
    this.#confirmation = confirmPrefix(first, this.#options.limit);
    this.#confirmation?.catch(this.#options.fail);
    if (first.length >= this.#bytes) return;
    this.#pieces = new Pieces();
    this.#pieces.add(first);
  }
}

/** Returns the length of the message that starts with these bytes, unless no limit allows it. */
export function checkPrefix(prefix: Buffer, limit: MessageLimit): number {
  const length = prefix.readUInt32BE(1);
  if (!fits(prefix, limit.raised?.ceilingBytes ?? limit.bytesMax)) throw limit.tooLarge(length);
  return length;
}

/** Follows `checkPrefix`. Undefined unless the message needs the raised limit. */
export function confirmPrefix(prefix: Buffer, limit: MessageLimit): Promise<void> | undefined {
  if (fits(prefix, limit.bytesMax)) return undefined;
  // A copy, because the prefix loses its flag when the message is complete.
  const head = Buffer.from(prefix.subarray(0, HEAD_BYTES));
  return limit.raised?.lookUp().then((bytesMax) => {
    if (!fits(head, bytesMax)) throw limit.tooLarge(head.readUInt32BE(1));
  });
}

/** Takes the message without its prefix. The ticket counts the output. */
export async function decompressRequest(
  message: Buffer,
  options: RequestMessageOptions,
): Promise<Buffer> {
  const { limit } = options;
  try {
    return await decompressWithin(message, options);
  } catch (error) {
    const isTooLarge = error instanceof MatrixError && error.code === 'TOO_LARGE';
    const bytesMax = isTooLarge ? await limit.raised?.lookUp() : undefined;
    if (bytesMax === undefined || bytesMax <= limit.bytesMax) throw error;
    return await decompressWithin(message, { ...options, limit: { ...limit, bytesMax } });
  }
}

function fits(prefix: Buffer, bytesMax: number): boolean {
  return prefix.readUInt32BE(1) <= bytesMax * (prefix[0] === 1 ? COMPRESSED_GROWTH : 1);
}

async function decompressWithin(
  message: Buffer,
  { encoding, limit, ticket }: RequestMessageOptions,
): Promise<Buffer> {
  const compression = compressionOf(encoding);
  if (compression === undefined) {
    const text = `Received message compressed with unsupported encoding "${encoding}"`;
    throw new ProtocolError(UNIMPLEMENTED, text);
  }
  try {
    return await decompress(message, {
      compression,
      onOutput: ({ bytes, totalBytes }) => {
        if (totalBytes > limit.bytesMax) throw limit.tooLarge(totalBytes);
        ticket.grow(bytes);
      },
    });
  } catch (error) {
    throw error instanceof DecodeError ? new ProtocolError(INTERNAL, error.message) : error;
  }
}

export function kvMessageLimit(limits: ServerLimits): MessageLimit {
  return {
    bytesMax: messageBytesMax(limits),
    tooLarge: (bytes) => {
      if (bytes <= MESSAGE_BYTES_MAX) return messageTooLarge(limits);
      const text = `Received message larger than max (${bytes} vs ${MESSAGE_BYTES_MAX})`;
      return new ProtocolError(RESOURCE_EXHAUSTED, text);
    },
  };
}
