// Marks all messages of a gRPC stream as uncompressed, and remembers which ones were not. grpc-js
// then queues them in their compressed size.

import { HEAD_BYTES } from '../streams/frame-reader.ts';

export class CompressionFlags {
  /** One for each message that grpc-js has queued. It pauses the stream while it has any. */
  readonly #flags: boolean[] = [];
  readonly #prefix = Buffer.alloc(HEAD_BYTES);
  #prefixBytes = 0;
  /** Bytes remaining in the current message, after its prefix. */
  #leftBytes = 0;

  /** Changes the bytes in place. Call this before grpc-js gets them. */
  clear(bytes: Buffer): void {
    for (let at = 0; at < bytes.length; ) {
      if (this.#leftBytes > 0) {
        const skipped = Math.min(this.#leftBytes, bytes.length - at);
        this.#leftBytes -= skipped;
        at += skipped;
        continue;
      }
      if (this.#prefixBytes === 0) {
        this.#flags.push(bytes[at] === 1);
        bytes[at] = 0;
      }
      const copied = bytes.copy(this.#prefix, this.#prefixBytes, at);
      at += copied;
      this.#prefixBytes = (this.#prefixBytes + copied) % HEAD_BYTES;
      if (this.#prefixBytes === 0) this.#leftBytes = this.#prefix.readUInt32BE(1);
    }
  }

  /** Whether the next message that grpc-js delivers is compressed. Call it once for each. */
  takeNext(): boolean {
    return this.#flags.shift() === true;
  }
}
