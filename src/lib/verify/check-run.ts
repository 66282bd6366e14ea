// A complete checking run: a sequence of workloads, each on new keys. Each history is checked and
// then discarded, so memory use does not grow with the length of the run. The keys must be new
// because the checker assumes that they were never written.

import { sleep } from '../kernel/clock.ts';
import { fork } from '../kernel/random.ts';
import type { Operation } from './history.ts';
import { checkLinearizable, type Verdict } from './linearizable.ts';
import { Workload, type WorkloadOptions } from './workload.ts';

type GivenByTheRun = 'keys' | 'prefix' | 'untilMs' | 'operationsMax' | 'unknownMax';

export interface CheckRunOptions extends Omit<WorkloadOptions, GivenByTheRun> {
  /** The prefix of the run's keys. No other key may have it. */
  readonly prefix: string;
  /** The number of keys in use at one time. */
  readonly keys: number;
  readonly durationMs: number;
  /** The run switches to new keys after this many operations. */
  readonly operationsMaxPerRound?: number;
  readonly stepsMaxPerKey?: number;
  /** Receives the history of a round before it is discarded. */
  readonly record: (operations: readonly Operation[]) => Promise<void>;
  /** Deletes keys that are no longer in use. No write to them is still in flight. */
  readonly remove: (keys: readonly string[]) => Promise<void>;
}

export interface CheckRunResult {
  readonly verdict: Verdict;
  /** The history of the round that the verdict refers to, or of the last round if all passed. */
  readonly operations: readonly Operation[];
  readonly rounds: number;
}

/** A round of this size takes about 50 MB, and one or two seconds of checking. */
const OPERATIONS_MAX_PER_ROUND = 100_000;
/** More writes with unknown outcome on one key make the search slow. */
const UNKNOWN_MAX_PER_KEY = 50;
/** The search memoizes about 250 bytes per step. */
const STEPS_MAX_PER_KEY = 500_000;
/** How long a node may overrun its timeouts. */
const LATE_MS = 1_000;

export async function checkRun(options: CheckRunOptions): Promise<CheckRunResult> {
  const { clock, random, prefix, keys, durationMs, isStopped } = options;
  const { stepsMaxPerKey = STEPS_MAX_PER_KEY } = options;
  const untilMs = clock.now() + durationMs;
  let undecided: CheckRunResult | undefined;
  for (let round = 1; ; round += 1) {
    const names = keyNames(`${prefix}${round}/`, keys);
    const workload = new Workload({
      ...options,
      random: fork(random),
      prefix: `${prefix}${round}/`,
      keys: names,
      untilMs,
      operationsMax: options.operationsMaxPerRound ?? OPERATIONS_MAX_PER_ROUND,
      unknownMax: UNKNOWN_MAX_PER_KEY * keys,
    });
    await workload.run();
    const operations = workload.operations();
    await options.record(operations);
    const verdict = checkLinearizable(operations, { stepsMaxPerKey });
    const result = { verdict, operations, rounds: round };
    await sleep(clock, Math.max(0, workload.unknownUntilMs() + LATE_MS - clock.now()));
    await options.remove(names);
    if (result.verdict.type === 'violation') return result;
    if (result.verdict.type === 'undecided') undecided ??= result;
    if (isStopped() || clock.now() >= untilMs) {
      return undecided === undefined ? result : { ...undecided, rounds: round };
    }
  }
}

/** Zero-padded, so that numeric order and byte order agree. */
function keyNames(prefix: string, count: number): readonly string[] {
  const digits = String(count - 1).length;
  return Array.from(
    { length: count },
    (_, position) => `${prefix}k${String(position).padStart(digits, '0')}`,
  );
}
