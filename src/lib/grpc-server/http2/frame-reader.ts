// Splits the bytes of a client into frames, and checks the rules that need no connection state.

import { ByteQueue } from './byte-queue.ts';
import {
  ConnectionError,
  ERROR,
  FLAG,
  FRAME,
  FRAME_HEADER_BYTES,
  PAYLOAD_BYTES_MAX,
  PREFACE,
  UINT31_MAX,
} from './protocol.ts';

export interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly streamId: number;
  /** The length on the wire, which counts for flow control. */
  readonly length: number;
  /** Without its padding. It is a view of the socket's chunk. */
  readonly payload: Buffer;
}

interface Rule {
  /** Whether the frame belongs to a stream. Undefined if it may belong to the connection too. */
  readonly hasStream?: boolean;
  fits?(length: number, flags: number): boolean;
}

export const PRIORITY_BYTES = 5;
export const SETTING_BYTES = 6;

const RULES: Readonly<Record<number, Rule>> = {
  [FRAME.data]: { hasStream: true },
  [FRAME.headers]: {
    hasStream: true,
    fits: (length, flags) => (flags & FLAG.priority) === 0 || length >= PRIORITY_BYTES,
  },
  [FRAME.priority]: { hasStream: true, fits: (length) => length === PRIORITY_BYTES },
  [FRAME.rstStream]: { hasStream: true, fits: (length) => length === 4 },
  [FRAME.settings]: {
    hasStream: false,
    fits: (length, flags) => (flags & FLAG.ack ? length : length % SETTING_BYTES) === 0,
  },
  [FRAME.ping]: { hasStream: false, fits: (length) => length === 8 },
  [FRAME.goAway]: { hasStream: false, fits: (length) => length >= 8 },
  [FRAME.windowUpdate]: { fits: (length) => length === 4 },
  [FRAME.continuation]: { hasStream: true },
};

export class FrameReader {
  readonly #onFrame: (frame: Frame) => void;
  /** The start of a frame that a later chunk completes. */
  readonly #partial = new ByteQueue();
  #prefaceBytes = 0;

  constructor(onFrame: (frame: Frame) => void) {
    this.#onFrame = onFrame;
  }

  /** The stream of a HEADERS frame whose payload is incomplete. */
  get headersStreamId(): number | undefined {
    const partial = this.#partial;
    const isHeaders = partial.length >= FRAME_HEADER_BYTES && partial.peek(3, 1) === FRAME.headers;
    return isHeaders ? partial.peek(5, 4) : undefined;
  }

  /** Throws a ConnectionError. */
  push(chunk: Buffer): void {
    let at = this.#prefaceBytes < PREFACE.length ? this.#readPreface(chunk) : 0;
    while (at < chunk.length) at = this.#readWhole(chunk, at) ?? this.#collect(chunk, at);
  }

  /** Returns the end of the frame, or undefined unless all of it is in this chunk. */
  #readWhole(chunk: Buffer, at: number): number | undefined {
    if (this.#partial.length > 0 || at + FRAME_HEADER_BYTES > chunk.length) return undefined;
    const end = at + frameBytes(chunk.readUIntBE(at, 3));
    if (end > chunk.length) return undefined;
    this.#onFrame(frameAt(chunk, at, end));
    return end;
  }

  #readPreface(chunk: Buffer): number {
    const expected = PREFACE.subarray(this.#prefaceBytes, this.#prefaceBytes + chunk.length);
    if (!expected.equals(chunk.subarray(0, expected.length)))
      throw new ConnectionError(ERROR.protocol, 'Invalid connection preface');
    this.#prefaceBytes += expected.length;
    return expected.length;
  }

  /** Copies up to the end of the frame or of its header, and returns where it has stopped. */
  #collect(chunk: Buffer, at: number): number {
    const wanted = this.#wantedBytes();
    const piece = chunk.subarray(at, at + wanted - this.#partial.length);
    this.#partial.append(piece, wanted);
    const { length } = this.#partial;
    if (length === this.#wantedBytes())
      this.#onFrame(frameAt(this.#partial.take(length), 0, length));
    return at + piece.length;
  }

  #wantedBytes(): number {
    return frameBytes(this.#partial.length < FRAME_HEADER_BYTES ? 0 : this.#partial.peek(0, 3));
  }
}

/** Reads a stream id or a window increment, whose highest bit is reserved. */
export function readUint31(bytes: Buffer, at: number): number {
  return bytes.readInt32BE(at) & UINT31_MAX;
}

function frameBytes(length: number): number {
  if (length > PAYLOAD_BYTES_MAX)
    throw new ConnectionError(ERROR.frameSize, `A frame of ${length} bytes is too large`);
  return FRAME_HEADER_BYTES + length;
}

function frameAt(bytes: Buffer, at: number, end: number): Frame {
  const type = bytes.readUInt8(at + 3);
  const flags = bytes.readUInt8(at + 4);
  const streamId = readUint31(bytes, at + 5);
  const whole = bytes.subarray(at + FRAME_HEADER_BYTES, end);
  const isPadded = (type === FRAME.data || type === FRAME.headers) && (flags & FLAG.padded) !== 0;
  const payload = isPadded ? withoutPadding(whole) : whole;
  const rule = RULES[type];
  const hasStream = streamId !== 0;
  if (rule?.hasStream !== undefined && rule.hasStream !== hasStream)
    throw new ConnectionError(ERROR.protocol, `A frame of type ${type} is on stream ${streamId}`);
  if (rule?.fits?.(payload.length, flags) === false)
    throw new ConnectionError(ERROR.frameSize, `A frame of type ${type} has the wrong length`);
  return { type, flags, streamId, length: whole.length, payload };
}

function withoutPadding(payload: Buffer): Buffer {
  const padding = payload[0] ?? 0;
  if (padding >= payload.length)
    throw new ConnectionError(ERROR.protocol, 'The padding is longer than its frame');
  return payload.subarray(1, payload.length - padding);
}
