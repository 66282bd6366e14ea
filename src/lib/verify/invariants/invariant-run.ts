// Runs one invariant workload, round after round, until the run is stopped or a round fails.

import { sleep } from '../../kernel/clock.ts';
import { between, fork, type Random } from '../../kernel/random.ts';
import type { Counts } from '../availability.ts';
import { BankRound } from './bank.ts';
import { CounterRound } from './counter.ts';
import { LockRound } from './lock.ts';
import { MirrorRound } from './mirror.ts';
import { ReadsRound } from './reads.ts';
import { Caller, type CallerOptions, type Round, type RoundVerdict } from './round.ts';
import type { InvariantName } from './workload-names.ts';

const WORKLOADS = {
  transfers: { Round: BankRound, unit: 'transfer' },
  lock: { Round: LockRound, unit: 'increment' },
  mirror: { Round: MirrorRound, unit: 'write' },
  counter: { Round: CounterRound, unit: 'increment' },
  reads: { Round: ReadsRound, unit: 'transaction' },
} as const;

/** Keeps a history small enough for a linearizability search over all of its keys. */
const STEPS_PER_ROUND = 300;

export interface InvariantOptions extends CallerOptions {
  readonly name: InvariantName;
  /** The workload spreads its keys over these prefixes, which should be in different shards. */
  readonly prefixes: readonly string[];
  readonly clients: number;
  /** The upper bound of the random pause between two steps of a client. */
  readonly pauseMsMax: number;
  /** Called with the keys of a round before it starts. */
  readonly onRound?: (keys: readonly string[]) => void;
  /** Receives the history of a round before it is discarded. */
  readonly record?: (history: object) => void;
  /** Deletes keys that are no longer in use. */
  readonly remove: (keys: readonly string[]) => Promise<void>;
}

export interface InvariantResult {
  readonly name: InvariantName;
  readonly verdict: RoundVerdict;
  /** The history of the round that the verdict refers to. */
  readonly history: object;
  readonly rounds: number;
  readonly acknowledged: number;
  /** What `acknowledged` counts, in the singular. */
  readonly unit: string;
  readonly calls: Counts;
}

export async function runInvariant(options: InvariantOptions): Promise<InvariantResult> {
  const { name, prefixes, isStopped } = options;
  const { Round, unit } = WORKLOADS[name];
  const calls = { ok: 0, fail: 0, unknown: 0 };
  const caller = new Caller({
    ...options,
    count: (outcome) => {
      calls[outcome] += 1;
      options.count(outcome);
    },
  });
  let acknowledged = 0;
  for (let rounds = 1; ; rounds += 1) {
    const round = new Round(
      caller,
      prefixes.map((prefix) => `${prefix}${name}/${rounds}/`),
    );
    options.onRound?.(round.keys);
    await round.prepare();
    await runSteps(round, options);
    const { verdict, history, ...result } = await round.finish();
    acknowledged += result.acknowledged;
    options.record?.(history);
    await options.remove(round.keys);
    if (verdict.type !== 'passed' || isStopped()) {
      return { name, verdict, history, rounds, acknowledged, unit, calls };
    }
  }
}

async function runSteps(round: Round, options: InvariantOptions): Promise<void> {
  const { clock, clients, pauseMsMax, isStopped } = options;
  let left = STEPS_PER_ROUND;
  const drive = async (random: Random): Promise<void> => {
    while (left > 0 && !isStopped()) {
      left -= 1;
      await round.step(random);
      await sleep(clock, between(random, 0, pauseMsMax));
    }
  };
  await Promise.all(Array.from({ length: clients }, () => drive(fork(options.random))));
}
