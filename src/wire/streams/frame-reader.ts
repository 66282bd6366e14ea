// Frames on a connection of their own: a kind in one byte, a length in four, and so many bytes.
// They are put together from chunks, as the network cuts them, whenever somebody asks for the next
// one: who wants no more for now just stops asking.
//
// A frame that came in one chunk is a view of it. Another one is copied once, into memory that
// grows with what has come: a stranger who sends no more than a length takes little.

import { DecodeError } from '../../kernel/byte-codec.ts';

export const FRAME_KINDS = {
  /** The first one of who dialled: which stream this is to be. */
  open: 1,
  message: 2,
  /** No message follows from this end. */
  end: 3,
  /** The last one: why the accepting end breaks the stream. */
  error: 4,
  /** Says nothing, but that somebody is there. */
  beat: 5,
} as const;

export type FrameKind = (typeof FRAME_KINDS)[keyof typeof FRAME_KINDS];

const KINDS: readonly FrameKind[] = Object.values(FRAME_KINDS);

export interface Frame {
  readonly kind: FrameKind;
  readonly body: Buffer;
}

/** Before each body. */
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
/** Taken at once for a frame that has begun; most are smaller. */
const FIRST_BYTES_MAX = 4 * KIB * KIB;

/** Fills in the head of a frame. Behind it stands its body of so many bytes, or a part of it. */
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

/** A frame of which the first part is there. */
interface PartialFrame {
  readonly kind: FrameKind;
  readonly length: number;
  body: Buffer;
  filled: number;
}

export class FrameReader {
  readonly #chunks: Buffer[] = [];
  /** So much of the first chunk was handed out. */
  #offset = 0;
  #partial: PartialFrame | undefined;
  /** Lowered while the other end has yet to say which stream it wants. */
  bodyBytesMax = MESSAGE_BYTES_MAX;
  readonly #onSpent: ((chunk: Buffer) => void) | undefined;

  /** `onSpent` is told of chunks that were copied as a whole: no frame is a view of them. */
  constructor(onSpent?: (chunk: Buffer) => void) {
    this.#onSpent = onSpent;
  }

  /** Nothing has come that was not handed out, whole frames or parts of one. */
  get isEmpty(): boolean {
    return this.#chunks.length === 0 && this.#partial === undefined;
  }

  get chunks(): number {
    return this.#chunks.length;
  }

  push(chunk: Buffer): void {
    this.#chunks.push(chunk);
  }

  /** Removes the bytes behind the frame that was just returned. */
  takeRest(): Buffer[] {
    const rest = this.#chunks
      .splice(0)
      .map((chunk, at) => chunk.subarray(at === 0 ? this.#offset : 0));
    this.#offset = 0;
    return rest;
  }

  /** The next frame that is whole. Throws DecodeError at what can be no frame. */
  next(): Frame | undefined {
    if (this.#partial !== undefined) return this.#continue(this.#partial);
    const chunk = this.#chunkWithHead();
    if (chunk === undefined) return undefined;
    const at = this.#offset;
    const kind = toKind(chunk[at]);
    const length = chunk.readUInt32BE(at + 1);
    if (length > Math.min(BODY_BYTES_MAX[kind], this.bodyBytesMax)) {
      throw new DecodeError(`Frame of kind ${kind} has ${length} bytes`);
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

  /** The first chunk, when it holds a head; one that was cut in two is joined. */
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
  if (kind === undefined) throw new DecodeError(`No frame begins with ${value}`);
  return kind;
}

/** Twice as much each time, so that a byte is copied once or twice, however large the frame is. */
function growBody(partial: PartialFrame, bytes: number): void {
  const wanted = partial.filled + bytes;
  if (wanted <= partial.body.length) return;
  const bytesMax = Math.max(wanted, Math.min(partial.length, 2 * partial.body.length));
  const grown = Buffer.allocUnsafeSlow(bytesMax);
  partial.body.copy(grown, 0, 0, partial.filled);
  partial.body = grown;
}
