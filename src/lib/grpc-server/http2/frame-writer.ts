// Encodes frames into few buffers, so that many responses take one system call. Small payloads are
// copied into a slab that all connections share, and which is never overwritten.

import { FRAME_HEADER_BYTES } from './protocol.ts';

const SLAB_BYTES = 32 * 1024;
/** A payload of at least this size is not copied. */
const PART_BYTES_MIN = 4 * 1024;

export interface FrameHeader {
  readonly type: number;
  readonly flags: number;
  readonly streamId: number;
}

/** Invariant: the output so far is `#parts`, followed by the slab from `#start` to `#end`. */
export class FrameWriter {
  /** The bytes since the last `take`. */
  length = 0;
  #slab = Buffer.allocUnsafeSlow(SLAB_BYTES);
  #start = 0;
  #end = 0;
  #parts: Uint8Array[] = [];

  /** Payloads of `length` bytes in total must follow. */
  header({ type, flags, streamId }: FrameHeader, length: number): void {
    const at = this.#reserve(FRAME_HEADER_BYTES);
    this.#slab.writeUInt32BE(length * 256 + type, at);
    this.#slab[at + 4] = flags;
    this.#slab.writeUInt32BE(streamId, at + 5);
  }

  payload(bytes: Uint8Array): void {
    if (bytes.length < PART_BYTES_MIN) {
      const at = this.#reserve(bytes.length);
      this.#slab.set(bytes, at);
      return;
    }
    this.#endPart();
    this.#parts.push(bytes);
    this.length += bytes.length;
  }

  frame(header: FrameHeader, payload: Uint8Array): void {
    this.header(header, payload.length);
    this.payload(payload);
  }

  take(): readonly Uint8Array[] {
    this.#endPart();
    const parts = this.#parts;
    this.#parts = [];
    this.length = 0;
    return parts;
  }

  #reserve(bytes: number): number {
    if (this.#end + bytes > SLAB_BYTES) {
      this.#endPart();
      this.#slab = Buffer.allocUnsafeSlow(SLAB_BYTES);
      this.#start = 0;
      this.#end = 0;
    }
    this.length += bytes;
    this.#end += bytes;
    return this.#end - bytes;
  }

  #endPart(): void {
    if (this.#end > this.#start) this.#parts.push(this.#slab.subarray(this.#start, this.#end));
    this.#start = this.#end;
  }
}

/** The payload of a control frame that consists of 32-bit numbers. */
export function uint32s(...values: readonly number[]): Buffer {
  const payload = Buffer.allocUnsafe(4 * values.length);
  for (const [at, value] of values.entries()) payload.writeUInt32BE(value, 4 * at);
  return payload;
}
