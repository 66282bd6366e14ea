// Searches for planted bugs. Each mutant gets its own process, which runs successive seeds until
// one fails.

import { fork } from 'node:child_process';
import { join } from 'node:path';
import type { SeedFailure } from '../command-line/seed-outcome.ts';
import { hear, runIn } from '../command-line/seed-process.ts';
import type { Mutant } from './mutant.ts';

export interface HuntOptions {
  /** The seed of the first run. */
  readonly from: number;
  /** Defaults to the mutant's own limit. */
  readonly runsMax?: number;
  readonly signal: AbortSignal;
}

export interface HuntsOptions extends HuntOptions {
  readonly jobs: number;
  /** Called in order of completion. */
  readonly onCatch: (caught: Catch) => void;
}

export interface Catch {
  readonly mutant: Mutant;
  readonly runs: number;
  readonly seconds: number;
  /** The failure of the last run, or undefined if the mutant survived. */
  readonly failure: SeedFailure | undefined;
}

const HUNTER = join(import.meta.dirname, 'hunter.ts');

/**
 * Searches for all mutants, `jobs` at a time, and returns the results in input order. Rejects if a
 * mutant cannot be planted.
 */
export async function huntAll(
  mutants: readonly Mutant[],
  options: HuntsOptions,
): Promise<readonly Catch[]> {
  const catches: Catch[] = [];
  const left = mutants.entries();
  const { jobs, signal, onCatch } = options;
  const work = async (): Promise<void> => {
    // The jobs share the iterator, so each mutant is taken once.
    for (const [position, mutant] of left) {
      const caught = await hunt(mutant, options);
      if (signal.aborted) return;
      catches[position] = caught;
      onCatch(caught);
    }
  };
  await Promise.all(Array.from({ length: jobs }, work));
  // Aborted searches leave holes in the array.
  return catches.filter((caught) => caught !== undefined);
}

/** Rejects when the bug cannot be planted. */
export async function hunt(
  mutant: Mutant,
  { from, runsMax = mutant.runsMax, signal }: HuntOptions,
): Promise<Catch> {
  const begun = performance.now();
  const hunter = fork(HUNTER, [mutant.name], { execArgv: [] });
  const stop = (): void => {
    hunter.kill('SIGKILL');
  };
  signal.addEventListener('abort', stop);
  try {
    // The first message signals readiness. A process that exits earlier has printed the reason.
    if ('end' in (await hear(hunter)) && !signal.aborted) {
      throw new Error(`Mutant ${mutant.name} cannot be planted`);
    }
    let runs = 0;
    let failure: SeedFailure | undefined;
    while (failure === undefined && runs < runsMax && !signal.aborted) {
      ({ failure } = await runIn(hunter, from + runs));
      runs += 1;
    }
    const seconds = (performance.now() - begun) / 1000;
    return { mutant, runs, seconds, failure };
  } finally {
    signal.removeEventListener('abort', stop);
    stop();
  }
}
