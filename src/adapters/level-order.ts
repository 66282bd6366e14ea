// Level takes a snapshot synchronously, but the cluster needs a round trip. A database hides the
// difference by starting each write only after its earlier reads have their point in time.

/** Reads wait for nothing, and their timeouts bound the wait of a write. */
export class CallOrder {
  #reads: Promise<void> = Promise.resolve();
  #writes: Promise<void> = Promise.resolve();

  /** Also marks a failure as handled, because the program may never use an iterator. */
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
