// Parses the frames of the native protocol: a one-byte kind, a four-byte length, and the body.
// Frames are assembled from network chunks only when the caller requests the next one, so the
// caller applies backpressure by not calling `next`.
//
// A frame that arrived in one chunk is a view of that chunk. Other frames are copied into a buffer
// that grows as data arrives, so a peer that only announces a large length uses little memory.

import { DecodeError } from '../../kernel/byte-codec.ts';

export const FRAME_KINDS = {
  /** The dialing side's first frame, which names the stream. */
  open: 1,
  message: 2,
  /** This side sends no more messages. */
  end: 3,
  /** The accepting side's last frame, with the error that aborts the stream. */
  error: 4,
  /** An empty keepalive. */
  beat: 5,
} as const;

export type FrameKind = (typeof FRAME_KINDS)[keyof typeof FRAME_KINDS];

const KINDS: readonly FrameKind[] = Object.values(FRAME_KINDS);

export interface Frame {
  readonly kind: FrameKind;
  readonly body: Buffer;
}

/** The size of the header before each body. */
export const HEAD_BYTES = 5;

const KIB = 1024;
export const MESSAGE_BYTES_MAX = 64 * KIB * KIB;
const BODY_BYTES_MAX: Readonly<Record<FrameKind, number>> = {
  [FRAME_KINDS.open]: KIB,
  [FRAME_KINDS.message]: MESSAGE_BYTES_MAX,
  [FRAME_KINDS.end]: 0,
  [FRAME_KINDS.error]: 64 * KIB,
  [FRAME_KINDS.beat]: 0,
};
/** The largest initial allocation for a partial frame. Most frames are smaller. */
const FIRST_BYTES_MAX = 4 * KIB * KIB;

/** Writes the frame header. `frame` may contain only the first part of the body. */
export function writeHead(frame: Uint8Array, kind: FrameKind, length: number): void {
  frame[0] = kind;
  frame[1] = length >>> 24;
  frame[2] = length >>> 16;
  frame[3] = length >>> 8;
  frame[4] = length;
}

export function smallFrame(kind: FrameKind, body: Uint8Array): Uint8Array {
  const frame = new Uint8Array(HEAD_BYTES + body.length);
  frame.set(body, HEAD_BYTES);
  writeHead(frame, kind, body.length);
  return frame;
}

/** A frame that has not fully arrived. */
interface PartialFrame {
  readonly kind: FrameKind;
  readonly length: number;
  body: Buffer;
  filled: number;
}

export class FrameReader {
  readonly #chunks: Buffer[] = [];
  /** The number of bytes consumed from the first chunk. */
  #offset = 0;
  #partial: PartialFrame | undefined;
  /** The limit on a frame's body. The accepting side lowers it until the peer names its stream. */
  bodyBytesMax = MESSAGE_BYTES_MAX;
  readonly #onSpent: ((chunk: Buffer) => void) | undefined;

  /** `onSpent` is called for each chunk that was copied completely, so no frame refers to it. */
  constructor(onSpent?: (chunk: Buffer) => void) {
    this.#onSpent = onSpent;
  }

  /** True if no complete or partial frame is buffered. */
  get isEmpty(): boolean {
    return this.#chunks.length === 0 && this.#partial === undefined;
  }

  get chunks(): number {
    return this.#chunks.length;
  }

  push(chunk: Buffer): void {
    this.#chunks.push(chunk);
  }

  /** Removes and returns the bytes after the frame that was just returned. */
  takeRest(): Buffer[] {
    const rest = this.#chunks
      .splice(0)
      .map((chunk, at) => chunk.subarray(at === 0 ? this.#offset : 0));
    this.#offset = 0;
    return rest;
  }

  /** Returns the next complete frame. Throws DecodeError for an invalid header. */
  next(): Frame | undefined {
    if (this.#partial !== undefined) return this.#continue(this.#partial);
    const chunk = this.#chunkWithHead();
    if (chunk === undefined) return undefined;
    const at = this.#offset;
    const kind = toKind(chunk[at]);
    const length = chunk.readUInt32BE(at + 1);
    if (length > Math.min(BODY_BYTES_MAX[kind], this.bodyBytesMax)) {
      throw new DecodeError(`Frame of kind ${kind} is too large: ${length} bytes`);
    }
    const end = at + HEAD_BYTES + length;
    this.#offset = at + HEAD_BYTES;
    if (end <= chunk.length) {
      this.#skipTo(end, chunk);
      return { kind, body: chunk.subarray(at + HEAD_BYTES, end) };
    }
    const body = Buffer.allocUnsafeSlow(Math.min(length, FIRST_BYTES_MAX));
    this.#partial = { kind, length, body, filled: 0 };
    return this.#continue(this.#partial);
  }

  /** Returns the first chunk once it has a full header. Joins chunks if the header is split. */
  #chunkWithHead(): Buffer | undefined {
    for (;;) {
      const [first, second] = this.#chunks;
      if (first === undefined || first.length - this.#offset >= HEAD_BYTES) return first;
      if (second === undefined) return undefined;
      this.#chunks.splice(0, 2, Buffer.concat([first.subarray(this.#offset), second]));
      this.#offset = 0;
    }
  }

  #continue(partial: PartialFrame): Frame | undefined {
    for (;;) {
      const [chunk] = this.#chunks;
      if (chunk === undefined) return undefined;
      const end = Math.min(chunk.length, this.#offset + partial.length - partial.filled);
      growBody(partial, end - this.#offset);
      partial.filled += chunk.copy(partial.body, partial.filled, this.#offset, end);
      const isSpent = this.#offset === 0 && end === chunk.length;
      this.#skipTo(end, chunk);
      if (isSpent) this.#onSpent?.(chunk);
      if (partial.filled < partial.length) continue;
      this.#partial = undefined;
      return { kind: partial.kind, body: partial.body };
    }
  }

  #skipTo(offset: number, chunk: Buffer): void {
    this.#offset = offset;
    if (offset < chunk.length) return;
    this.#chunks.shift();
    this.#offset = 0;
  }
}

function toKind(value: number | undefined): FrameKind {
  const kind = KINDS.find((known) => known === value);
  if (kind === undefined) throw new DecodeError(`Unknown frame kind ${value}`);
  return kind;
}

/** Doubles the buffer, so that each byte is copied about twice at most, for any frame size. */
function growBody(partial: PartialFrame, bytes: number): void {
  const wanted = partial.filled + bytes;
  if (wanted <= partial.body.length) return;
  const bytesMax = Math.max(wanted, Math.min(partial.length, 2 * partial.body.length));
  const grown = Buffer.allocUnsafeSlow(bytesMax);
  partial.body.copy(grown, 0, 0, partial.filled);
  partial.body = grown;
}
