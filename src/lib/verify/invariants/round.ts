// What the invariant workloads share. A workload runs in rounds. Each round has new keys and a
// bounded history, which is checked at its end.

import { must } from '../../kernel/assert.ts';
import { type Clock, sleep } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { between, type Random } from '../../kernel/random.ts';
import type { Outcome } from '../availability.ts';
import type { Call, CheckedStore } from './checked-store.ts';

export interface RoundVerdict {
  /** A round is undecided if its final state could not be read. */
  readonly type: 'passed' | 'violation' | 'undecided';
  /** Empty if the round passed. */
  readonly explanation: string;
}

export interface RoundResult {
  readonly verdict: RoundVerdict;
  /** The number of acknowledged transfers, increments or writes. */
  readonly acknowledged: number;
  /** The input of the checker, as plain data. */
  readonly history: object;
}

export interface Round {
  readonly keys: readonly string[];
  prepare(): Promise<void>;
  /** Performs one action of one client. Several clients call it concurrently. */
  step(random: Random): Promise<void>;
  /** Reads the final state and checks the history. No step is running. */
  finish(): Promise<RoundResult>;
}

/** `violation` is a checker's result. `obstacle` says why the round could not be completed. */
export function verdictOf(
  violation: string | undefined,
  obstacle: string | undefined,
): RoundVerdict {
  if (violation !== undefined) return { type: 'violation', explanation: violation };
  if (obstacle !== undefined) return { type: 'undecided', explanation: obstacle };
  return { type: 'passed', explanation: '' };
}

export type Ended<Value> = { readonly startMs: number; readonly endMs: number } & (
  | { readonly outcome: 'ok'; readonly value: Value }
  | { readonly outcome: 'fail' | 'unknown' }
);

export interface CallerOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** The clients of the cluster. Each call uses a random one. */
  readonly stores: readonly CheckedStore[];
  readonly timeoutMsMin: number;
  readonly timeoutMsMax: number;
  /** How long a mirror may lag, and how long the last round waits for the cluster. */
  readonly patienceMs: number;
  /** True once the run must end. */
  readonly isStopped: () => boolean;
  /** Ends the wait for the cluster immediately. */
  readonly force?: AbortSignal;
  readonly count: (outcome: Outcome) => void;
}

/** The backoff after a failure, because an outage usually lasts a while. */
export const RETRY_MS = 100;

/** Makes the calls of a workload, with random timeouts, and counts their outcomes. */
export class Caller {
  readonly clock: Clock;
  readonly patienceMs: number;
  readonly #options: CallerOptions;
  #givesUpAtMs: number | undefined;
  #lastError = '';

  constructor(options: CallerOptions) {
    this.#options = options;
    this.clock = options.clock;
    this.patienceMs = options.patienceMs;
  }

  /** Explains why `persist` gave up. */
  get obstacle(): string {
    return `The final state could not be read${this.#lastError}`;
  }

  store(): CheckedStore {
    const { stores, random } = this.#options;
    return must(stores[random.below(stores.length)], 'The index is in range');
  }

  /** A failed read has no effect, so its outcome is never unknown. */
  read<Value>(work: (kv: CheckedStore, call: Call) => Promise<Value>): Promise<Ended<Value>> {
    return this.#call(work, false);
  }

  write<Value>(work: (kv: CheckedStore, call: Call) => Promise<Value>): Promise<Ended<Value>> {
    return this.#call(work, true);
  }

  /** Repeats `attempt` until it returns a value. It gives up only after the end of the run. */
  async persist<Value>(attempt: () => Promise<Value | undefined>): Promise<Value | undefined> {
    const { clock, isStopped, force, patienceMs } = this.#options;
    for (;;) {
      const value = await attempt();
      if (value !== undefined || force?.aborted === true) return value;
      if (isStopped()) this.#givesUpAtMs ??= clock.now() + patienceMs;
      if (clock.now() >= (this.#givesUpAtMs ?? Number.POSITIVE_INFINITY)) return undefined;
      await sleep(clock, RETRY_MS);
    }
  }

  async #call<Value>(
    work: (kv: CheckedStore, call: Call) => Promise<Value>,
    isWrite: boolean,
  ): Promise<Ended<Value>> {
    const { clock, random, timeoutMsMin, timeoutMsMax, count } = this.#options;
    const timeoutMs = between(random, timeoutMsMin, timeoutMsMax);
    const startMs = clock.now();
    try {
      const value = await work(this.store(), { timeoutMs });
      count('ok');
      return { startMs, endMs: clock.now(), outcome: 'ok', value };
    } catch (error) {
      if (!(error instanceof MatrixError)) throw error;
      const endMs = clock.now();
      const outcome = isWrite && error.outcome === 'unknown' ? 'unknown' : 'fail';
      this.#lastError = `: ${error.text}`;
      count(outcome);
      await sleep(clock, RETRY_MS);
      return { startMs, endMs, outcome };
    }
  }
}

/** Whether a batch took effect. A failed condition is a rejection. */
export type Effect = 'applied' | 'rejected' | 'unknown';

export function effectOf(ended: Ended<{ readonly applied: boolean }>): Effect {
  if (ended.outcome === 'ok') return ended.value.applied ? 'applied' : 'rejected';
  return ended.outcome === 'fail' ? 'rejected' : 'unknown';
}

/** Returns `count` keys, distributed over the prefixes. */
export function spreadKeys(prefixes: readonly string[], count: number): readonly string[] {
  return Array.from({ length: count }, (_, at) => `${prefixes[at % prefixes.length]}k${at}`);
}

export function pickTwo(random: Random, keys: readonly string[]): readonly [string, string] {
  const first = random.below(keys.length);
  const second = (first + 1 + random.below(keys.length - 1)) % keys.length;
  return [must(keys[first], 'The index is in range'), must(keys[second], 'The index is in range')];
}
