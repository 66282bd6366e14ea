// The part of a response that has not been written to the socket yet.

import { must } from '../../kernel/assert.ts';
import type { FrameWriter } from './frame-writer.ts';

/** Less does not count as progress, or a client could hold memory by reading single bytes. */
const PROGRESS_BYTES_MIN = 64 * 1024;

export interface ResponseOwner {
  onWritten(): void;
  close(isComplete: boolean): void;
}

export class Response {
  readonly streamId: number;
  readonly owner: ResponseOwner;
  headers: Uint8Array | undefined;
  /** The header block that ends the stream. */
  trailers: Uint8Array | undefined;
  /** Its last frame was passed to the socket. */
  isComplete = false;
  /** The stream's send window minus the initial one, which the client can change at any time. */
  windowOffset = 0;
  /** The sender will look at it before its next write. */
  isWoken = false;
  #chunks: Uint8Array[] = [];
  #queuedBytes = 0;
  /** Passed to the socket, and not yet reported. */
  #sentBytes = 0;

  constructor(streamId: number, owner: ResponseOwner) {
    this.streamId = streamId;
    this.owner = owner;
  }

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  append(bytes: Uint8Array): void {
    this.#chunks.push(bytes);
    this.#queuedBytes += bytes.length;
  }

  /** Moves the oldest bytes into the payload of a DATA frame. */
  moveTo(writer: FrameWriter, bytes: number): void {
    for (let left = bytes; left > 0; ) {
      const chunk = must(this.#chunks[0], 'A frame is longer than the queued bytes');
      writer.payload(chunk.length > left ? chunk.subarray(0, left) : chunk);
      if (chunk.length > left) this.#chunks[0] = chunk.subarray(left);
      else this.#chunks.shift();
      left -= chunk.length;
    }
    this.#queuedBytes -= bytes;
    this.#sentBytes += bytes;
    this.windowOffset -= bytes;
  }

  takeSentBytes(): number {
    const bytes = this.#sentBytes;
    if (this.#queuedBytes > 0 && bytes < PROGRESS_BYTES_MIN) return 0;
    this.#sentBytes = 0;
    return bytes;
  }

  /** Drops everything, and returns the number of unreported bytes. */
  discard(): number {
    const bytes = this.#queuedBytes + this.#sentBytes;
    this.headers = undefined;
    this.trailers = undefined;
    this.#chunks = [];
    this.#queuedBytes = 0;
    this.#sentBytes = 0;
    return bytes;
  }
}
