// Collects bytes in one buffer that doubles. It copies them, because a view would retain a whole
// chunk of the socket. Its memory is proportional to what has arrived, not to what was announced.

const NO_BYTES = Buffer.alloc(0);

export class ByteQueue {
  #buffer = NO_BYTES;
  #start = 0;
  #end = 0;

  get length(): number {
    return this.#end - this.#start;
  }

  get capacity(): number {
    return this.#buffer.length;
  }

  /** The buffer grows beyond `expectedLength` only as far as the bytes need. */
  append(bytes: Uint8Array, expectedLength: number): void {
    if (this.#end + bytes.length > this.#buffer.length) {
      const { length } = this;
      const capacity = Math.max(length + bytes.length, Math.min(2 * length, expectedLength));
      const grown = Buffer.allocUnsafe(capacity);
      if (length > 0) this.#buffer.copy(grown, 0, this.#start, this.#end);
      this.#buffer = grown;
      this.#start = 0;
      this.#end = length;
    }
    this.#buffer.set(bytes, this.#end);
    this.#end += bytes.length;
  }

  /** Reads a big-endian number without removing it. */
  peek(offset: number, bytes: number): number {
    return this.#buffer.readUIntBE(this.#start + offset, bytes);
  }

  skip(bytes: number): void {
    this.#start += bytes;
    if (this.#start < this.#end) return;
    this.#buffer = NO_BYTES;
    this.#start = 0;
    this.#end = 0;
  }

  /** The result is never overwritten. */
  take(bytes: number): Buffer {
    const taken = this.#buffer.subarray(this.#start, this.#start + bytes);
    this.skip(bytes);
    return taken;
  }
}
