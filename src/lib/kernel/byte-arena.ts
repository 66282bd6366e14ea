// Memory for the small byte strings of one queue, which are released in about the order of their
// allocation. In Node's buffer pool, each of them could retain 64 KiB of other requests' garbage.
// A buffer for each would double their cost in time and memory.

const SLAB_BYTES_MAX = 4096;
const NO_SLAB = Buffer.alloc(0);

export class ByteArena {
  readonly #slabBytesMax: number;
  #slab = NO_SLAB;
  #used = 0;

  constructor(slabBytesMax: number = SLAB_BYTES_MAX) {
    this.#slabBytesMax = slabBytesMax;
  }

  /** The memory is not initialised. */
  allocate(length: number): Buffer {
    // A large string gets its own buffer, so that little of a slab stays unused.
    if (length > this.#slabBytesMax / 4) return Buffer.allocUnsafeSlow(length);
    if (this.#used + length > this.#slab.length) {
      // Slabs start small, because a node has thousands of idle queues.
      this.#slab = Buffer.allocUnsafeSlow(Math.min(2 * (this.#used + length), this.#slabBytesMax));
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
