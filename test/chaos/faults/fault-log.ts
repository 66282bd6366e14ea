// Records when each fault was active, the count of each kind, and the longest unavailability gap
// attributed to it. A gap that overlaps several faults is not attributed to any single one.

import type { Gap } from '../checks/unavailability.ts';

/** How long a fault is still blamed after it ends, to cover elections, restarts and snapshots. */
const AFTERMATH_MS = 3_000;
const NO_FAULT = 'no fault';
const TOGETHER = 'several at once';

interface Spell {
  readonly label: string;
  readonly fromMs: number;
  /** Infinity while the fault is active. */
  toMs: number;
}

export interface FaultFigures {
  readonly label: string;
  count: number;
  skipped: number;
  longest: Gap | undefined;
  /** The longest part of a gap after the fault ended. */
  longestAfterMs: number;
}

export class FaultLog {
  readonly #figures = new Map<string, FaultFigures>();
  /** The faults that a gap ending now could overlap. */
  #spells: Spell[] = [];

  /** Sorted by label. Gaps that belong to no single fault come last. */
  figures(): readonly FaultFigures[] {
    const last = [TOGETHER, NO_FAULT];
    const rank = ({ label }: FaultFigures): number => last.indexOf(label);
    return [...this.#figures.values()].toSorted(
      (a, b) => rank(a) - rank(b) || (a.label < b.label ? -1 : 1),
    );
  }

  /** Returns a function that records the end of the fault. */
  begin(label: string, nowMs: number): (nowMs: number) => void {
    this.#of(label).count += 1;
    const spell: Spell = { label, fromMs: nowMs, toMs: Number.POSITIVE_INFINITY };
    this.#spells.push(spell);
    return (endMs) => {
      spell.toMs = endMs;
    };
  }

  skip(label: string): void {
    this.#of(label).skipped += 1;
  }

  take(gap: Gap): void {
    const met = this.#spells.filter(
      ({ fromMs, toMs }) => fromMs < gap.toMs && toMs + AFTERMATH_MS > gap.fromMs,
    );
    const [only, other] = new Set(met.map(({ label }) => label));
    const figures = this.#of(other === undefined ? (only ?? NO_FAULT) : TOGETHER);
    if (lengthOf(gap) > lengthOf(figures.longest)) figures.longest = gap;
    const endMs = Math.max(gap.fromMs, ...met.map(({ toMs }) => toMs));
    figures.longestAfterMs = Math.max(figures.longestAfterMs, gap.toMs - endMs);
  }

  /** Drops the faults that ended before `nowMs`. No open gap may have begun earlier than that. */
  forgetBefore(nowMs: number): void {
    this.#spells = this.#spells.filter(({ toMs }) => toMs + AFTERMATH_MS >= nowMs);
  }

  #of(label: string): FaultFigures {
    const none = { label, count: 0, skipped: 0, longest: undefined, longestAfterMs: 0 };
    const figures = this.#figures.get(label) ?? none;
    this.#figures.set(label, figures);
    return figures;
  }
}

export function lengthOf(gap: Gap | undefined): number {
  return gap === undefined ? 0 : gap.toMs - gap.fromMs;
}
