// Filters a stream of length-prefixed messages before they are buffered. The native protocol and
// gRPC have the same prefix: a one-byte kind and a four-byte length.
//
// If the receiver has no memory for a message, the message is split between its top-level protobuf
// fields, which does not change the meaning of a list of operations. A field that is still too
// large is discarded as it arrives, so only that operation fails and the stream continues.

import { DecodeError } from '../../kernel/byte-codec.ts';
import { WIRE_TYPES } from '../protobuf/message-writer.ts';
import { HEAD_BYTES, MESSAGE_BYTES_MAX } from './frame-reader.ts';
import type { Intake } from './link.ts';

/** Messages up to this size pass without a reservation. */
export const SMALL_BYTES = 8 * 1024;
/** Enough for a field's tag and length, and for a number at the start of its content. */
const FIELD_START_BYTES = 32;
const VARINT_BYTES_MAX = 10;

export interface MessageLimiterOptions {
  /** The first prefix byte of a message that may be split; undefined if none may. */
  readonly kind: number | undefined;
  readonly intake: Intake;
  readonly pass: (bytes: Buffer) => void;
}

export class MessageLimiter {
  readonly #options: MessageLimiterOptions;
  /** An incomplete prefix, or the incomplete start of a field. */
  #carry: Buffer | undefined;
  /** Bytes remaining in the current message or field. */
  #leftBytes = 0;
  #action: 'pass' | 'count' | 'discard' = 'pass';
  /** Bytes remaining after the current field in the message that is being split. */
  #splitBytes = 0;

  constructor(options: MessageLimiterOptions) {
    this.#options = options;
  }

  /** Throws DecodeError if a message can be neither accepted nor split. */
  push(chunk: Buffer): void {
    const bytes = this.#carry === undefined ? chunk : Buffer.concat([this.#carry, chunk]);
    this.#carry = undefined;
    /** The bytes from here to `at` pass unchanged. */
    let from = 0;
    let at = 0;
    const flush = (): void => {
      if (at > from)
        this.#options.pass(at - from === bytes.length ? bytes : bytes.subarray(from, at));
      from = at;
    };
    while (at < bytes.length) {
      if (this.#leftBytes > 0) {
        at += this.#advance(bytes.length - at);
        if (this.#action === 'discard') from = at;
      } else if (bytes.length - at < this.#startBytes()) {
        this.#carry = Buffer.from(bytes.subarray(at));
        break;
      } else if (this.#splitBytes > 0) {
        flush();
        this.#beginField(bytes.subarray(at, at + this.#splitBytes));
      } else if (!this.#beginMessage(bytes, at)) {
        flush();
        at += HEAD_BYTES;
        from = at;
      }
    }
    flush();
  }

  #startBytes(): number {
    return this.#splitBytes > 0 ? Math.min(this.#splitBytes, FIELD_START_BYTES) : HEAD_BYTES;
  }

  #advance(available: number): number {
    const bytes = Math.min(available, this.#leftBytes);
    this.#leftBytes -= bytes;
    if (this.#action === 'count') this.#options.intake.onProgress(this.#leftBytes === 0);
    return bytes;
  }

  /** Returns false if the message does not fit in memory and must be split into its fields. */
  #beginMessage(bytes: Buffer, at: number): boolean {
    const length = bytes.readUInt32BE(at + 1);
    // The downstream reader rejects an oversized prefix itself.
    this.#action = length > MESSAGE_BYTES_MAX ? 'pass' : this.#actionFor(length);
    if (this.#action !== 'discard') {
      this.#leftBytes = HEAD_BYTES + length;
      return true;
    }
    if (bytes[at] !== this.#options.kind) {
      throw new DecodeError(`No memory for a message of ${length} bytes`);
    }
    this.#splitBytes = length;
    return false;
  }

  #beginField(start: Buffer): void {
    const { kind, intake, pass } = this.#options;
    const { headBytes, bytes: firstBytes } = measureField(start);
    const bytes = withSmallFields(start, firstBytes);
    if (bytes > this.#splitBytes) throw new DecodeError('A field is longer than its message');
    this.#splitBytes -= bytes;
    this.#leftBytes = bytes;
    this.#action = this.#actionFor(bytes);
    const isDiscarded = this.#action === 'discard';
    // An empty message replaces a discarded field, because the first message opens the stream.
    const prefix = Buffer.alloc(HEAD_BYTES, kind);
    prefix.writeUInt32BE(isDiscarded ? 0 : bytes, 1);
    pass(prefix);
    if (!isDiscarded) return;
    const field = Math.floor(readVarint(start, 0).value / 8);
    intake.onDiscarded({ field, firstNumber: firstNumberOf(start.subarray(headBytes)) });
  }

  #actionFor(bytes: number): 'pass' | 'count' | 'discard' {
    if (bytes <= SMALL_BYTES) return 'pass';
    return this.#options.intake.reserve(bytes) ? 'count' : 'discard';
  }
}

/**
 * Returns the size of the first field plus the following ones, while the total stays small. A
 * separate message for each two-byte field would take a hundred times their memory.
 */
function withSmallFields(arrived: Buffer, firstBytes: number): number {
  let bytes = firstBytes;
  while (bytes < SMALL_BYTES && bytes + FIELD_START_BYTES <= arrived.length) {
    const next = bytes + measureField(arrived, bytes).bytes;
    if (next > Math.min(SMALL_BYTES, arrived.length)) break;
    bytes = next;
  }
  return bytes;
}

/** The size of the field that starts here, and of the part before its content. */
function measureField(
  start: Buffer,
  at = 0,
): { readonly headBytes: number; readonly bytes: number } {
  const tag = readVarint(start, at);
  const tagBytes = tag.end - at;
  switch (tag.value % 8) {
    case WIRE_TYPES.varint:
      return { headBytes: tagBytes, bytes: readVarint(start, tag.end).end - at };
    case WIRE_TYPES.fixed64:
      return { headBytes: tagBytes, bytes: tagBytes + 8 };
    case WIRE_TYPES.fixed32:
      return { headBytes: tagBytes, bytes: tagBytes + 4 };
    case WIRE_TYPES.bytes: {
      const { value, end } = readVarint(start, tag.end);
      return { headBytes: end - at, bytes: end - at + value };
    }
    default:
      throw new DecodeError(`Unknown wire type ${tag.value % 8}`);
  }
}

/** Field 1 of a message, which encoders write first, and omit if it is 0. */
function firstNumberOf(content: Buffer): number {
  if (content[0] !== 8 + WIRE_TYPES.varint) return 0;
  const { value } = readVarint(content, 1);
  if (!Number.isSafeInteger(value)) throw new DecodeError('A number exceeds 2^53-1');
  return value;
}

function readVarint(bytes: Buffer, at: number): { readonly value: number; readonly end: number } {
  let value = 0;
  for (let index = 0; index < VARINT_BYTES_MAX && at + index < bytes.length; index += 1) {
    const byte = bytes[at + index] ?? 0;
    value += (byte & 0x7f) * 2 ** (7 * index);
    if (byte < 0x80) return { value, end: at + index + 1 };
  }
  throw new DecodeError('A varint is not terminated');
}
