// Repeats a request. At most one is in flight, and a slow or failing server is asked less often.

export interface Polled<T> {
  /** The last result, which outlives later failures. */
  readonly data?: T;
  readonly updatedAtMs?: number;
  /** Set if the last attempt failed. */
  readonly error?: Error;
}

export interface PollSource<T> {
  readonly load: (previous: T | undefined) => Promise<T>;
  readonly intervalMs: (data: T | undefined) => number;
}

/** The pause is at least this multiple of the request's duration, capped at `BACKOFF_MS_MAX`. */
const IDLE_RATIO = 3;
const BACKOFF_MS_MAX = 5_000;

export class Poller<T> {
  readonly #source: PollSource<T>;
  readonly #onChange: (state: Polled<T>) => void;
  #state: Polled<T> = {};
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isActive = false;
  #isLoading = false;
  /** True if a refresh was requested after the request in flight had started. */
  #isOutdated = false;

  constructor(source: PollSource<T>, onChange: (state: Polled<T>) => void) {
    this.#source = source;
    this.#onChange = onChange;
  }

  setActive(isActive: boolean): void {
    this.#isActive = isActive;
    this.refresh();
  }

  /** Polls now, or as soon as the request in flight has ended. */
  refresh(): void {
    clearTimeout(this.#timer);
    this.#isOutdated = this.#isLoading;
    if (this.#isActive && !this.#isLoading) void this.#poll();
  }

  async #poll(): Promise<void> {
    const startMs = Date.now();
    this.#isLoading = true;
    try {
      this.#state = { data: await this.#source.load(this.#state.data), updatedAtMs: Date.now() };
    } catch (error) {
      this.#state = { ...this.#state, error: asError(error) };
    }
    this.#isLoading = false;
    if (!this.#isActive) return;
    this.#onChange(this.#state);
    const intervalMs = this.#source.intervalMs(this.#state.data);
    const busyMs = this.#state.error ? 2 * intervalMs : IDLE_RATIO * (Date.now() - startMs);
    const pauseMs = Math.max(intervalMs, Math.min(busyMs, BACKOFF_MS_MAX));
    this.#timer = setTimeout(() => this.refresh(), this.#isOutdated ? 0 : pauseMs);
  }
}

export function asError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}
