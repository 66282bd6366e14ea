// One seed, run to its end, as plain data that can travel between processes.

import { runCluster } from '../cluster-run.ts';
import type { Reduction } from '../faults/reduction.ts';
import { type RunFigures, SimulationFailure, type SimulationReport } from '../simulation.ts';

export interface SeedFailure {
  /** Failures of one kind are taken for the same while a run is cut down. */
  readonly kind: string;
  /** For the table: one line. */
  readonly reason: string;
  /** Everything that is known: plan, last events, stack. */
  readonly story: string;
}

export interface SeedOutcome {
  readonly seed: number;
  /** Of all threads: compiling and collecting garbage count as well. */
  readonly processorMs: number;
  /** Undefined when the run broke before anything could be counted. */
  readonly figures: RunFigures | undefined;
  /** Of a run that passed. */
  readonly report: SimulationReport | undefined;
  readonly failure: SeedFailure | undefined;
}

/** What no promise chain took up: it belongs to the seed that is running. */
let strayError: { readonly error: unknown } | undefined;
process.on('unhandledRejection', (error) => {
  strayError ??= { error };
});

export function runSeed(seed: number, reduction: Reduction = {}): Promise<SeedOutcome> {
  return outcomeOf(seed, () => runCluster(seed, reduction));
}

/** Whatever kind of run it is that the seed is for. */
export async function outcomeOf(
  seed: number,
  run: () => Promise<SimulationReport>,
): Promise<SeedOutcome> {
  strayError = undefined;
  const begun = process.cpuUsage();
  const processorMs = (): number => {
    const { user, system } = process.cpuUsage(begun);
    return (user + system) / 1000;
  };
  try {
    const report = await run();
    const failure = takeStray();
    return { seed, processorMs: processorMs(), figures: report, report, failure };
  } catch (error) {
    const figures = error instanceof SimulationFailure ? error.figures : undefined;
    const failure = failureOf(error);
    return { seed, processorMs: processorMs(), figures, report: undefined, failure };
  }
}

function takeStray(): SeedFailure | undefined {
  if (strayError === undefined) return undefined;
  const story = describe(strayError.error);
  strayError = undefined;
  return { kind: 'stray', reason: 'A promise rejection was not handled', story };
}

function failureOf(error: unknown): SeedFailure {
  if (!(error instanceof SimulationFailure)) {
    return { kind: 'broken', reason: String(error), story: describe(error) };
  }
  const cause = error.cause === undefined ? '' : `\n${describe(error.cause)}`;
  return { kind: error.kind, reason: error.reason, story: error.message + cause };
}

function describe(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
