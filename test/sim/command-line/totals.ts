// Aggregates the statistics of many runs and formats them as a table.

import { formatTable } from '../../../src/cli/output/table.ts';
import type { SeedOutcome } from './seed-outcome.ts';

/** How many failed seeds the table lists. The rest are only counted. */
const FAILURES_SHOWN = 20;

export class Totals {
  #seeds = 0;
  #events = 0;
  #operations = 0;
  #succeeded = 0;
  #failed = 0;
  #unknown = 0;
  #simulatedMs = 0;
  /** By number of nodes: larger clusters take longer. */
  readonly #times = new Map<number, { simulatedMs: number; processorMs: number }>();
  #silenceMsMax = 0;
  readonly #faults = new Map<string, number>();
  readonly #failures: SeedOutcome[] = [];

  get seeds(): number {
    return this.#seeds;
  }

  get failures(): number {
    return this.#failures.length;
  }

  add(outcome: SeedOutcome): void {
    this.#seeds += 1;
    if (outcome.failure !== undefined) this.#failures.push(outcome);
    const { figures } = outcome;
    if (figures === undefined) return;
    this.#events += figures.events;
    this.#operations += figures.operations;
    this.#succeeded += figures.succeeded;
    this.#failed += figures.failed;
    this.#unknown += figures.unknown;
    this.#simulatedMs += figures.simulatedMs;
    const times = this.#times.get(figures.nodes) ?? { simulatedMs: 0, processorMs: 0 };
    this.#times.set(figures.nodes, {
      simulatedMs: times.simulatedMs + figures.simulatedMs,
      processorMs: times.processorMs + outcome.processorMs,
    });
    this.#silenceMsMax = Math.max(this.#silenceMsMax, figures.silenceMsMax);
    for (const [kind, count] of Object.entries(figures.faults)) {
      this.#faults.set(kind, (this.#faults.get(kind) ?? 0) + count);
    }
  }

  /** `realMs` is the wall-clock duration of the whole search. */
  describe(realMs: number): string {
    const seconds = realMs / 1000;
    const figures: [string, string][] = [
      ['seeds', number(this.#seeds)],
      ['events', number(this.#events)],
      ['events per second', number(this.#events / seconds)],
      ['simulated hours', (this.#simulatedMs / 3_600_000).toFixed(2)],
      ['simulated seconds per second', number(this.#simulatedMs / 1000 / seconds)],
      ...this.#describeSpeeds(),
      ['operations', number(this.#operations)],
      ['  succeeded', number(this.#succeeded)],
      ['  certainly not applied', number(this.#failed)],
      ['  of unknown outcome', number(this.#unknown)],
      ['longest outage', `${(this.#silenceMsMax / 1000).toFixed(1)} s`],
      ['violations', number(this.#failures.length)],
    ];
    const faults = [...this.#faults].sort(([a], [b]) => (a < b ? -1 : 1));
    return [
      formatTable(['RUNS', ''], figures),
      formatTable(
        ['FAULT', 'TIMES'],
        faults.map(([kind, count]) => [kind, number(count)]),
      ),
      this.#describeFailures(),
    ].join('\n');
  }

  /** These rates use CPU time, so other load on the machine affects them much less. */
  #describeSpeeds(): [string, string][] {
    return [...this.#times]
      .sort(([a], [b]) => a - b)
      .map(([nodes, { simulatedMs, processorMs }]) => [
        `  of ${nodes} nodes, per core`,
        number(simulatedMs / processorMs),
      ]);
  }

  #describeFailures(): string {
    if (this.#failures.length === 0) return '';
    const shown = this.#failures.toSorted((a, b) => a.seed - b.seed).slice(0, FAILURES_SHOWN);
    const rows = shown.map(({ seed, failure }) => [
      seed,
      failure?.kind ?? '',
      shorten(failure?.reason ?? ''),
    ]);
    const more = this.#failures.length - shown.length;
    const rest = more === 0 ? '' : `and ${more} more\n`;
    return formatTable(['SEED', 'VIOLATION', 'REASON'], rows) + rest;
  }
}

function number(value: number): string {
  return Math.round(value).toLocaleString('en-US');
}

function shorten(reason: string): string {
  const [line = ''] = reason.split('\n');
  return line.length <= 100 ? line : `${line.slice(0, 99)}…`;
}
