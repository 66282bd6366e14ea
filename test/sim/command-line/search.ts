// Runs a range of seeds in several processes, because a simulation uses only one core, and so that
// a crash affects only one seed.

import { type ChildProcess, fork } from 'node:child_process';
import { join } from 'node:path';
import { type Additions, flagsOf } from '../faults/reduction.ts';
import type { SeedOutcome } from './seed-outcome.ts';
import { runIn } from './seed-process.ts';

export interface SearchOptions extends Additions {
  readonly from: number;
  readonly seeds: number;
  readonly jobs: number;
  /** Called in order of completion. */
  readonly onOutcome: (outcome: SeedOutcome) => void;
  readonly signal: AbortSignal;
}

const WORKER = join(import.meta.dirname, 'seed-worker.ts');

/** Resolves when all seeds have run or the search is aborted. */
export async function search(options: SearchOptions): Promise<void> {
  let next = options.from;
  const end = options.from + options.seeds;
  const take = (): number | undefined => {
    if (next >= end || options.signal.aborted) return undefined;
    next += 1;
    return next - 1;
  };
  const jobs = Math.min(options.jobs, options.seeds);
  await Promise.all(Array.from({ length: jobs }, () => work(take, options)));
}

async function work(take: () => number | undefined, options: SearchOptions): Promise<void> {
  const { onOutcome, signal } = options;
  let worker: ChildProcess | undefined;
  const stop = (): void => {
    worker?.kill('SIGKILL');
  };
  signal.addEventListener('abort', stop);
  try {
    for (let seed = take(); seed !== undefined; seed = take()) {
      worker ??= fork(WORKER, flagsOf(options), { execArgv: [] });
      const outcome = await runIn(worker, seed);
      if (signal.aborted) return;
      onOutcome(outcome);
      if (outcome.failure?.kind === 'died') worker = undefined;
    }
  } finally {
    signal.removeEventListener('abort', stop);
    stop();
  }
}
