// The part of a response that has not been written to the socket yet.

import { must } from '../../kernel/assert.ts';
import type { FrameWriter } from './frame-writer.ts';
import { PAYLOAD_BYTES_MAX } from './protocol.ts';

/** Fewer bytes do not count as progress, or a client could hold memory by reading single bytes. */
const PROGRESS_BYTES_MIN = PAYLOAD_BYTES_MAX;

export interface ResponseOwner {
  readonly isHalfClosed: boolean;
  onWritten(): void;
  close(isComplete: boolean): void;
}

export class Response {
  readonly streamId: number;
  readonly owner: ResponseOwner;
  headers: Uint8Array | undefined;
  /** The header block that ends the stream. */
  trailers: Uint8Array | undefined;
  /** Whether the last frame of the response was passed to the socket. */
  isComplete = false;
  /** The stream's send window minus the initial one, which the client can change at any time. */
  windowOffset = 0;
  #chunks: Uint8Array[] = [];
  /** How much of the first chunk was sent. Its memory is free only when all of it was. */
  #offset = 0;
  #queuedBytes = 0;
  /** Since the last report: the bytes that were sent, and those of the chunks that were freed. */
  #sentBytes = 0;
  #freedBytes = 0;

  constructor(streamId: number, owner: ResponseOwner) {
    this.streamId = streamId;
    this.owner = owner;
  }

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  append(bytes: Uint8Array): void {
    if (bytes.length > 0) this.#chunks.push(bytes);
    this.#queuedBytes += bytes.length;
  }

  /** Moves the oldest bytes into the payload of a DATA frame. */
  moveTo(writer: FrameWriter, bytes: number): void {
    for (let left = bytes; left > 0;) {
      const chunk = must(this.#chunks[0], 'A frame is longer than the queued bytes');
      const end = Math.min(chunk.length, this.#offset + left);
      const isWhole = this.#offset === 0 && end === chunk.length;
      writer.payload(isWhole ? chunk : chunk.subarray(this.#offset, end));
      left -= end - this.#offset;
      this.#offset = end % chunk.length;
      if (this.#offset === 0) this.#freedBytes += this.#chunks.shift()?.length ?? 0;
    }
    this.#queuedBytes -= bytes;
    this.#sentBytes += bytes;
    this.windowOffset -= bytes;
  }

  /** The bytes that were freed since the last report, or undefined if there is no progress. */
  takeReport(): number | undefined {
    const bytes = this.#freedBytes;
    if (bytes === 0 && this.#sentBytes < PROGRESS_BYTES_MIN) return undefined;
    this.#sentBytes = 0;
    this.#freedBytes = 0;
    return bytes;
  }

  /** Drops all unsent data. Returns the bytes that `takeReport` has not reported as freed. */
  discard(): number {
    const bytes = this.#freedBytes + this.#offset + this.#queuedBytes;
    this.headers = undefined;
    this.trailers = undefined;
    this.#chunks = [];
    this.#offset = 0;
    this.#queuedBytes = 0;
    this.#sentBytes = 0;
    this.#freedBytes = 0;
    return bytes;
  }
}
