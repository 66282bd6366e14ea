// Buffers the length-prefixed messages of a stream. The reader sees the length of a message before
// its bytes, and so can reject it early.

import { ByteQueue } from './http2/byte-queue.ts';

/** A flag for compression, and the length in four bytes. */
export const PREFIX_BYTES = 5;

export interface Prefix {
  readonly isCompressed: boolean;
  /** Without the prefix. */
  readonly length: number;
}

export class MessageQueue {
  readonly #bytes = new ByteQueue();

  get unreadBytes(): number {
    return this.#bytes.length;
  }

  /** The size of the buffer, which is at most twice the peak of `unreadBytes`. */
  get heldBytes(): number {
    return this.#bytes.capacity;
  }

  /** Whether the next message has begun to arrive, and is not complete. */
  get isIncomplete(): boolean {
    return this.unreadBytes > 0 && this.unreadBytes < PREFIX_BYTES + (this.peek()?.length ?? 0);
  }

  /** `followingBytes` limits how many more can arrive before the next read. */
  push(bytes: Uint8Array, followingBytes: number): void {
    if (bytes.length === 0) return;
    const unreadBytes = this.unreadBytes + bytes.length;
    const messageBytes = PREFIX_BYTES + (this.peek()?.length ?? 0);
    const isOneMessage = unreadBytes <= messageBytes;
    this.#bytes.append(bytes, isOneMessage ? messageBytes : unreadBytes + followingBytes);
  }

  /** The prefix of the next message, once it has arrived. */
  peek(): Prefix | undefined {
    if (this.unreadBytes < PREFIX_BYTES) return undefined;
    return { isCompressed: this.#bytes.peek(0, 1) === 1, length: this.#bytes.peek(1, 4) };
  }

  /** The next message without its prefix, once it is complete. It may be compressed. */
  read(): Buffer | undefined {
    const length = this.peek()?.length;
    if (length === undefined || this.unreadBytes < PREFIX_BYTES + length) return undefined;
    this.#bytes.skip(PREFIX_BYTES);
    return this.#bytes.take(length);
  }

  /** Returns raw bytes, prefixes included, for a reader that splits the messages itself. */
  readBytes(bytesMax: number): Buffer {
    return this.#bytes.take(Math.min(bytesMax, this.unreadBytes));
  }

  clear(): void {
    this.#bytes.skip(this.unreadBytes);
  }
}

/** Fills in the prefix, for which the first part must have room at its start. */
export function writePrefix(parts: readonly Uint8Array[]): void {
  const length = parts.reduce((sum, part) => sum + part.length, -PREFIX_BYTES);
  parts[0]?.set([0, length >>> 24, length >>> 16, length >>> 8, length]);
}
