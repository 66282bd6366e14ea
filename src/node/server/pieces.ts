// Collects the chunks of a request body in memory that is proportional to their bytes.

/** So many pieces of any size are kept as they came. Most bodies have one. */
const PIECES_MIN = 16;
/** Smaller ones are joined then: each costs more than it holds. */
const PIECE_BYTES_MIN = 1024;
const JOINED_BYTES = 16 * 1024;

/** Bytes in the order of coming, put together once, in the end. */
export class Pieces {
  readonly #pieces: Buffer[] = [];
  #joined = Buffer.alloc(0);
  #joinedLength = 0;
  length = 0;

  add(chunk: Buffer): void {
    this.length += chunk.length;
    if (this.#pieces.length < PIECES_MIN || chunk.length >= PIECE_BYTES_MIN) {
      this.#closeJoined();
      this.#pieces.push(chunk);
      return;
    }
    if (this.#joinedLength + chunk.length > this.#joined.length) {
      this.#closeJoined();
      this.#joined = Buffer.allocUnsafe(JOINED_BYTES);
    }
    chunk.copy(this.#joined, this.#joinedLength);
    this.#joinedLength += chunk.length;
  }

  /** Always a copy: what came is a view of all that the socket has read. */
  join(): Buffer {
    this.#closeJoined();
    return Buffer.concat(this.#pieces, this.length);
  }

  #closeJoined(): void {
    if (this.#joinedLength === 0) return;
    this.#pieces.push(this.#joined.subarray(0, this.#joinedLength));
    this.#joined = this.#joined.subarray(this.#joinedLength);
    this.#joinedLength = 0;
  }
}
