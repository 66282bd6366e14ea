// Decides when a replica flushes its applied state to the engine. Until then the state is only in
// memory, so a frequently overwritten key is written once. After a crash, the log is replayed.

const FLUSH_MS = 1_000;

export class FlushSchedule {
  /** When the oldest unflushed entry was applied. */
  #since: number | undefined;
  #isRequested = false;

  get isUnflushed(): boolean {
    return this.#since !== undefined;
  }

  get isDue(): boolean {
    return this.isUnflushed && this.#isRequested;
  }

  applied(now: number): void {
    this.#since ??= now;
  }

  /** Requests a flush in the next turn, for example for a reader of the engine. */
  request(): void {
    this.#isRequested = true;
  }

  tick(now: number): void {
    if (now - (this.#since ?? now) >= FLUSH_MS) this.request();
  }

  flushed(): void {
    this.#since = undefined;
    this.#isRequested = false;
  }
}
