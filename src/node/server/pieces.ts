// Collects the chunks of a request body in memory that is proportional to their bytes.

/** This many chunks of any size are kept without copying. Most bodies have one. */
const PIECES_MIN = 16;
/** Further chunks below this size are coalesced, because each costs more memory than it holds. */
const PIECE_BYTES_MIN = 1024;
const JOINED_BYTES = 16 * 1024;

/** Keeps the chunks in arrival order, and concatenates them once at the end. */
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

  /** Always copies, because a chunk is a view that retains the socket's whole read buffer. */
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
