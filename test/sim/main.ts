// `npm run sim`: runs one seed with a full report, runs many seeds with a summary table, or plants
// bugs and checks that the runs detect them.

import { CommanderError } from 'commander';
import { commandOf, readOptions, type SimulatorOptions } from './command-line/options.ts';
import { Progress } from './command-line/progress.ts';
import { search } from './command-line/search.ts';
import { runSeed, type SeedFailure } from './command-line/seed-outcome.ts';
import { type ShrinkOptions, shrink } from './command-line/shrink.ts';
import { Totals } from './command-line/totals.ts';
import type { Reduction } from './faults/reduction.ts';
import { describeCatches } from './mutants/catches.ts';
import { huntAll, seedsFrom, seedsToTry } from './mutants/hunt.ts';
import type { Mutant } from './mutants/mutant.ts';
import { mutantNamed } from './mutants/mutants.ts';
import { readSeeds, writeSeeds } from './mutants/seeds.ts';

const WRONG_OPTION = 2;

try {
  const options = readOptions(process.argv.slice(2));
  if (options.mutants !== undefined) await runMutants(options.mutants, options);
  else if (options.seed === undefined) await runMany(options);
  else await runOne(options.seed, options);
} catch (error) {
  if (!(error instanceof CommanderError)) throw error;
  process.exitCode = error.exitCode === 0 ? 0 : WRONG_OPTION;
}

async function runOne(seed: number, options: SimulatorOptions): Promise<void> {
  const { reduction } = options;
  const { report, failure, figures } = await runSeed(seed, reduction);
  if (failure === undefined) {
    const { plan = '', ...rest } = report ?? {};
    console.log(`Plan: ${plan}`);
    console.log(`Seed ${seed} passed: ${JSON.stringify(rest)}`);
    return;
  }
  process.exitCode = 1;
  if (!options.shrink) {
    tell(failure, commandOf(seed, reduction));
    return;
  }
  const { planned = 0, nodes = 0 } = figures ?? {};
  await cutDown(seed, { failure, from: reduction, faults: planned, nodes });
}

async function cutDown(
  seed: number,
  run: Pick<ShrinkOptions, 'from' | 'faults' | 'nodes'> & { readonly failure: SeedFailure },
): Promise<void> {
  const { failure, ...start } = run;
  console.error(`Seed ${seed}: ${failure.kind}: ${failure.reason}`);
  let last = failure;
  let tries = 0;
  const smallest = await shrink({
    ...start,
    stillFails: async (reduction) => {
      tries += 1;
      const outcome = await runSeed(seed, reduction);
      if (outcome.failure?.kind !== failure.kind) return false;
      last = outcome.failure;
      return true;
    },
    onStep: (reduction: Reduction) =>
      console.error(`After ${tries} runs: ${commandOf(seed, reduction)}`),
  });
  tell(last, commandOf(seed, smallest));
}

async function runMany(options: SimulatorOptions): Promise<void> {
  const { seeds } = options;
  const totals = new Totals();
  const begun = performance.now();
  const progress = progressOf(seeds, ['seeds', 'failed']);
  const signal = interruption();
  await search({
    ...options,
    signal,
    onOutcome: (outcome) => {
      totals.add(outcome);
      if (outcome.failure !== undefined) {
        progress.clear();
        tell(outcome.failure, commandOf(outcome.seed, options.reduction));
      }
      progress.show(totals.seeds, totals.failures);
    },
  });
  progress.clear();
  if (signal.aborted) console.log(`Stopped after ${totals.seeds} of ${seeds} seeds.`);
  console.log(totals.describe(performance.now() - begun));
  if (totals.failures > 0) process.exitCode = 1;
}

async function runMutants(mutants: readonly Mutant[], options: SimulatorOptions): Promise<void> {
  const { seed, from, jobs } = options;
  const progress = progressOf(mutants.length, ['mutants', 'survived']);
  const signal = interruption();
  let done = 0;
  let survivors = 0;
  const catches = await huntAll(mutants, {
    seedsOf: (mutant) => {
      if (seed !== undefined) return [seed];
      return from === 1 ? seedsToTry(mutant) : seedsFrom(from, mutant);
    },
    jobs,
    signal,
    onCatch: ({ mutant, detection, other }) => {
      done += 1;
      if (detection === undefined) survivors += 1;
      else if (options.record) record(mutant, detection.seed);
      progress.clear();
      if (seed !== undefined)
        console.log((detection?.failure ?? other)?.story ?? `Seed ${seed} passed`);
      progress.show(done, survivors);
    },
  });
  progress.clear();
  if (signal.aborted) console.log(`Stopped after ${done} of ${mutants.length} mutants.`);
  console.log(describeCatches(catches));
  if (survivors > 0) process.exitCode = 1;
}

/** Also drops the seeds of mutants that no longer exist. */
function record({ name }: Mutant, seed: number): void {
  const kept = [...readSeeds()].filter(([known]) => mutantNamed(known) !== undefined);
  writeSeeds(new Map(kept).set(name, seed));
}

function progressOf(total: number, words: readonly [string, string]): Progress {
  return new Progress({
    total,
    words,
    isTerminal: process.stderr.isTTY,
    write: (text) => process.stderr.write(text),
    now: () => performance.now(),
  });
}

/** Aborted by Ctrl-C. */
function interruption(): AbortSignal {
  const interrupted = new AbortController();
  process.once('SIGINT', () => interrupted.abort());
  return interrupted.signal;
}

function tell(failure: SeedFailure, again: string): void {
  console.log(`${failure.kind}: ${failure.story}`);
  console.log(`Repeat: ${again}`);
}
