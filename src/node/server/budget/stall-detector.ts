// Detects a stall in one direction of a connection: work waits for the client, and none moves.
// Progress is sampled, so that no request has to read the clock.

export class StallDetector {
  /** Bytes that the client has yet to read, or requests that it has yet to complete. */
  pending = 0;
  #hasMoved = true;
  #stalledSamples = 0;

  moved(): void {
    this.#hasMoved = true;
  }

  /** The number of consecutive samples, including this one, that found no progress. */
  sample(): number {
    const isStalled = this.pending > 0 && !this.#hasMoved;
    this.#stalledSamples = isStalled ? this.#stalledSamples + 1 : 0;
    this.#hasMoved = this.pending === 0;
    return this.#stalledSamples;
  }
}
