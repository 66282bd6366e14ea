// How much the client may still send, on a stream or on the whole connection (RFC 9113, 6.9).

/** A message of up to this size needs no round trip. It also bounds what a stream reads ahead. */
export const WINDOW_BYTES = 4 * 1024 * 1024;
/** A smaller increment is not worth a WINDOW_UPDATE frame. */
const UPDATE_BYTES_MIN = WINDOW_BYTES / 4;

export class ReceiveWindow {
  #bytes = WINDOW_BYTES;

  get bytes(): number {
    return this.#bytes;
  }

  /** Returns false if the client has exceeded the window. */
  take(bytes: number): boolean {
    this.#bytes -= bytes;
    return this.#bytes >= 0;
  }

  /** Returns the increment for a WINDOW_UPDATE frame, or 0 if none is due. */
  replenish(): number {
    const increment = WINDOW_BYTES - this.#bytes;
    if (increment < UPDATE_BYTES_MIN) return 0;
    this.#bytes = WINDOW_BYTES;
    return increment;
  }
}
