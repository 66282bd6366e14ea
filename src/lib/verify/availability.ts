// Tracks availability over time: outcome counts in equal time spans, and the longest silence, which
// is the longest period without a successful response. Memory is bounded because the span length
// doubles as a run grows.

export type Outcome = 'ok' | 'fail' | 'unknown';

export type Counts = Readonly<Record<Outcome, number>>;

export interface AvailabilitySummary extends Counts {
  /** The duration of the run, excluding the pauses in which no client was running. */
  readonly activeMs: number;
  readonly longestSilence: { readonly fromMs: number; readonly tookMs: number };
  /** The counts of consecutive spans, from the start of the run. */
  readonly spans: readonly Counts[];
  readonly spanMs: number;
}

const SPANS_MAX = 240;
const FIRST_SPAN_MS = 250;
const NONE: Counts = { ok: 0, fail: 0, unknown: 0 };

/** All times come from one clock, and the run starts at 0. */
export class Availability {
  #spans: Counts[] = [];
  #spanMs = FIRST_SPAN_MS;
  #total = NONE;
  #activeMs = 0;
  /** The time of the last success or `resume`. Undefined during a pause. */
  #silentSince: number | undefined;
  #resumedAt = 0;
  #longest = { fromMs: 0, tookMs: 0 };

  /** The clients start sending requests. */
  resume(now: number): void {
    this.#silentSince = now;
    this.#resumedAt = now;
  }

  count(outcome: Outcome, now: number): void {
    this.#total = plus(this.#total, outcome);
    const at = this.#spanAt(now);
    this.#spans[at] = plus(this.#spans[at] ?? NONE, outcome);
    if (outcome !== 'ok') return;
    this.#endSilence(now);
    this.#silentSince = now;
  }

  /** The clients have stopped. The time until `resume` does not count as silence. */
  pause(now: number): void {
    this.#endSilence(now);
    this.#silentSince = undefined;
    this.#activeMs += now - this.#resumedAt;
  }

  summary(now: number): AvailabilitySummary {
    const isActive = this.#silentSince !== undefined;
    const silence = this.#silenceUntil(now);
    return {
      ...this.#total,
      activeMs: this.#activeMs + (isActive ? now - this.#resumedAt : 0),
      longestSilence: silence.tookMs > this.#longest.tookMs ? silence : this.#longest,
      spans: this.#spans,
      spanMs: this.#spanMs,
    };
  }

  #silenceUntil(now: number): { fromMs: number; tookMs: number } {
    const fromMs = this.#silentSince ?? now;
    return { fromMs, tookMs: now - fromMs };
  }

  #endSilence(now: number): void {
    const silence = this.#silenceUntil(now);
    if (silence.tookMs > this.#longest.tookMs) this.#longest = silence;
  }

  /** Returns the index of the span that contains `now`, and creates all spans up to it. */
  #spanAt(now: number): number {
    while (now >= SPANS_MAX * this.#spanMs) {
      const pairs = Array.from({ length: Math.ceil(this.#spans.length / 2) }, (_, pair) =>
        sum(this.#spans[2 * pair] ?? NONE, this.#spans[2 * pair + 1] ?? NONE),
      );
      this.#spans = pairs;
      this.#spanMs *= 2;
    }
    const at = Math.max(0, Math.floor(now / this.#spanMs));
    while (this.#spans.length <= at) this.#spans.push(NONE);
    return at;
  }
}

function plus(counts: Counts, outcome: Outcome): Counts {
  return { ...counts, [outcome]: counts[outcome] + 1 };
}

function sum(a: Counts, b: Counts): Counts {
  return { ok: a.ok + b.ok, fail: a.fail + b.fail, unknown: a.unknown + b.unknown };
}
