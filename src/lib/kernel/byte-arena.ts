// Memory for the small byte strings of one queue, which are released in about the order of their
// allocation. In Node's buffer pool, each of them could retain 64 KiB of other requests' garbage.
// A buffer for each would double their cost in time and memory.

const SLAB_BYTES_MAX = 4096;
/** A larger string gets its own buffer, so that little of a slab stays unused. */
const SHARED_BYTES_MAX = SLAB_BYTES_MAX / 4;
const NO_SLAB = Buffer.alloc(0);

export class ByteArena {
  #slab = NO_SLAB;
  #used = 0;

  /** The memory is not initialised. */
  allocate(length: number): Buffer {
    if (length > SHARED_BYTES_MAX) return Buffer.allocUnsafeSlow(length);
    if (this.#used + length > this.#slab.length) {
      // Slabs start small, because a node has thousands of idle queues.
      this.#slab = Buffer.allocUnsafeSlow(Math.min(2 * (this.#used + length), SLAB_BYTES_MAX));
      this.#used = 0;
    }
    this.#used += length;
    return this.#slab.subarray(this.#used - length, this.#used);
  }

  copy(bytes: Uint8Array): Uint8Array {
    const copy = this.allocate(bytes.length);
    copy.set(bytes);
    return copy;
  }
}
