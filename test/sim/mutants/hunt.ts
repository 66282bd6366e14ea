// Searches for planted bugs. Each mutant gets its own process, which runs seeds until the mutant's
// check fails.

import { fork } from 'node:child_process';
import { join } from 'node:path';
import type { SeedFailure } from '../command-line/seed-outcome.ts';
import { hear, runIn } from '../command-line/seed-process.ts';
import type { Mutant } from './mutant.ts';
import { readSeeds } from './seeds.ts';

export interface HuntOptions {
  readonly seeds: readonly number[];
  readonly signal: AbortSignal;
}

export interface HuntsOptions {
  readonly seedsOf: (mutant: Mutant) => readonly number[];
  readonly jobs: number;
  readonly signal: AbortSignal;
  /** Called in order of completion. */
  readonly onCatch: (caught: Catch) => void;
}

export interface Detection {
  readonly seed: number;
  readonly failure: SeedFailure;
  /** The assertion of the product that caught the bug no later than the check, if one did. */
  readonly assertion: string | undefined;
}

export interface Catch {
  readonly mutant: Mutant;
  readonly runs: number;
  readonly seconds: number;
  /** Undefined if the mutant survived. */
  readonly detection: Detection | undefined;
  /** The first failure that is not the mutant's check. */
  readonly other: SeedFailure | undefined;
}

const HUNTER = join(import.meta.dirname, 'hunter.ts');
/** Most hunts end before V8's last compiler pays off. These flags save a fifth of the CPU time. */
const HUNTER_FLAGS = ['--max-opt=2', '--min-semi-space-size=64', '--single-threaded-gc'];

/** The recorded seed, and then a search, in case that seed now leads to other events. */
export function seedsToTry(mutant: Mutant): readonly number[] {
  const recorded = readSeeds().get(mutant.name);
  return [...new Set([recorded ?? 1, ...seedsFrom(1, mutant)])];
}

export function seedsFrom(first: number, { runsMax }: Mutant): readonly number[] {
  return Array.from({ length: runsMax }, (_, at) => first + at);
}

/**
 * Searches for all mutants, `jobs` at a time, and returns the results in input order. Rejects if a
 * mutant cannot be planted.
 */
export async function huntAll(
  mutants: readonly Mutant[],
  { seedsOf, jobs, signal, onCatch }: HuntsOptions,
): Promise<readonly Catch[]> {
  const catches: Catch[] = [];
  const left = mutants.entries();
  const work = async (): Promise<void> => {
    // The jobs share the iterator, so each mutant is taken once.
    for (const [position, mutant] of left) {
      const caught = await hunt(mutant, { seeds: seedsOf(mutant), signal });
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
export async function hunt(mutant: Mutant, { seeds, signal }: HuntOptions): Promise<Catch> {
  const begun = performance.now();
  const hunter = fork(HUNTER, [mutant.name], { execArgv: HUNTER_FLAGS });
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
    let detection: Detection | undefined;
    let other: SeedFailure | undefined;
    for (const seed of seeds) {
      if (detection !== undefined || signal.aborted) break;
      const { failure, assertion } = await runIn(hunter, seed);
      runs += 1;
      if (failure === undefined) continue;
      // `must` and `assertSafeInteger` are not noted, because they always throw.
      const thrown = /AssertionError: (.*)/.exec(failure.reason)?.[1];
      const isCheck = mutant.check.test(`${failure.kind}: ${failure.reason}`);
      if (isCheck) detection = { seed, failure, assertion: assertion ?? thrown };
      else other ??= failure;
      if (failure.kind === 'died') break;
    }
    return { mutant, runs, seconds: (performance.now() - begun) / 1000, detection, other };
  } finally {
    signal.removeEventListener('abort', stop);
    stop();
  }
}
