// The outcome of one seed, as plain data that can be sent between processes.

import { runCluster } from '../cluster-run.ts';
import type { Reduction } from '../faults/reduction.ts';
import { type RunFigures, SimulationFailure, type SimulationReport } from '../simulation.ts';

export interface SeedFailure {
  /** Shrinking treats failures of the same kind as the same failure. */
  readonly kind: string;
  /** One line for the summary table. */
  readonly reason: string;
  /** The full report: plan, last events and stack. */
  readonly story: string;
}

export interface SeedOutcome {
  readonly seed: number;
  /** The CPU time of all threads, including compilation and garbage collection. */
  readonly processorMs: number;
  /** Undefined if the run crashed before it collected statistics. */
  readonly figures: RunFigures | undefined;
  /** Set if the run passed. */
  readonly report: SimulationReport | undefined;
  readonly failure: SeedFailure | undefined;
  /** Only with a planted bug: the first assertion of a node that failed during the run. */
  readonly assertion?: string | undefined;
}

/** An unhandled rejection, which is attributed to the running seed. */
let strayError: { readonly error: unknown } | undefined;
process.on('unhandledRejection', (error) => {
  strayError ??= { error };
});

export function runSeed(seed: number, reduction: Reduction = {}): Promise<SeedOutcome> {
  return outcomeOf(seed, () => runCluster(seed, reduction));
}

/** Executes any kind of run for a seed and captures its outcome. */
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
