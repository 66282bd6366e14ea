// Records when the calls of one client failed or were slow. It runs in the pods of the load.

export interface Outage {
  /** Wall-clock times: the start of the first affected call, and the end of the last. */
  readonly start: number;
  readonly end: number;
  readonly failures: number;
  readonly lastFailure: string;
  /** For how much of it the client's own timers were late, which shows a machine short of CPU. */
  readonly lagMs: number;
}

/** A planned restart should delay no call for longer. */
const SLOW_MS = 1_000;
const TICK_MS = 100;

export class OutageLog {
  readonly #ended: Outage[] = [];
  /** Lasts until a call succeeds. */
  #open: Outage | undefined;
  #longestMs = 0;
  #lagMs = 0;
  #tickedAt = Date.now();

  constructor() {
    setInterval(() => this.#tick(), TICK_MS).unref();
  }

  get outages(): readonly Outage[] {
    return this.#open === undefined ? this.#ended : [...this.#ended, this.#open];
  }

  /** Also counts calls that were too short to be an outage. */
  get longestMs(): number {
    return this.#longestMs;
  }

  /** Makes one call at a time, and passes its result on. */
  async track<Result>(call: () => Promise<Result>): Promise<Result> {
    const lagBeforeMs = this.#tick();
    const before = this.#open ?? { start: Date.now(), failures: 0, lastFailure: '', lagMs: 0 };
    const extended = (): Outage => {
      const end = Date.now();
      this.#longestMs = Math.max(this.#longestMs, end - before.start);
      return { ...before, end, lagMs: before.lagMs + this.#tick() - lagBeforeMs };
    };
    try {
      const result = await call();
      const outage = extended();
      if (outage.failures > 0 || outage.end - outage.start > SLOW_MS) this.#ended.push(outage);
      this.#open = undefined;
      return result;
    } catch (error) {
      this.#open = { ...extended(), failures: before.failures + 1, lastFailure: describe(error) };
      throw error;
    }
  }

  /** Returns the lag so far. */
  #tick(): number {
    const now = Date.now();
    this.#lagMs += Math.max(0, now - this.#tickedAt - TICK_MS);
    this.#tickedAt = now;
    return this.#lagMs;
  }
}

export function describe(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? `${error.message}: ${error.cause.message}` : error.message;
}
