// Level takes a snapshot synchronously, but the cluster needs a round trip. The adapter hides the
// difference by delaying each write until all earlier reads have fixed their point in time.

/** Makes writes wait for earlier reads. Reads never wait, and their timeouts bound the delay. */
export class CallOrder {
  #reads: Promise<void> = Promise.resolve();
  #writes: Promise<void> = Promise.resolve();

  /** Tracks a read, and marks its failure as handled, because an iterator may never be used. */
  read<Result>(reading: Promise<Result>): Promise<Result> {
    this.#reads = settled([this.#reads, reading]);
    return reading;
  }

  write(start: () => Promise<unknown>): Promise<unknown> {
    const writing = this.#reads.then(start);
    this.#writes = settled([this.#writes, writing]);
    return writing;
  }

  idle(): Promise<void> {
    return settled([this.#reads, this.#writes]);
  }
}

/** Drops the results at once, so that one slow call does not retain those of all later ones. */
function settled(calls: readonly Promise<unknown>[]): Promise<void> {
  return Promise.all(calls.map((call) => call.then(ignore, ignore))).then(ignore);
}

function ignore(): void {}
