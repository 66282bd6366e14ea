// Runs the counter workload of `mkv verify` through the client library, whose retries on other
// nodes must not repeat an increment.

import type { Entry } from '../../../src/lib/backup/api/entries.ts';
import { view } from '../../../src/lib/kernel/bytes.ts';
import { runInvariant } from '../../../src/lib/verify/invariants/invariant-run.ts';
import { keyNamed } from '../clients/simulated-client.ts';
import { violated } from '../invariants/violation.ts';
import type { Actor, ActorContext } from '../simulation.ts';
import { openClient } from '../watches/node-calls.ts';

export interface CounterSettings {
  /** The position of the first key that no other client uses. */
  readonly firstKey: number;
}

/** The workload uses this many keys as prefixes, so that splits separate its keys. */
export const COUNTER_PREFIXES = 3;
const LOAD = { clients: 3, pauseMsMax: 150, timeoutMsMin: 200, timeoutMsMax: 3_000 };
const PATIENCE_MS = 20_000;

export class CounterClients implements Actor {
  readonly #context: ActorContext;
  readonly #settings: CounterSettings;
  #isHealed = false;
  #isDone = false;

  constructor(context: ActorContext, settings: CounterSettings) {
    this.#context = context;
    this.#settings = settings;
  }

  start(): void {
    this.#run().catch((error: unknown) => this.#context.scheduler.fail(error));
  }

  leave(): void {
    this.#isHealed = true;
  }

  isDone(): boolean {
    return this.#isDone;
  }

  async #run(): Promise<void> {
    const { clock, random, world } = this.#context;
    const { firstKey } = this.#settings;
    const { verdict, acknowledged } = await runInvariant({
      ...LOAD,
      clock,
      random,
      name: 'counter',
      prefixes: Array.from({ length: COUNTER_PREFIXES }, (_, at) => `${keyNamed(firstKey + at)}/`),
      stores: [openClient(this.#context), openClient(this.#context)],
      patienceMs: PATIENCE_MS,
      isStopped: () => this.#isHealed,
      count: () => {},
      // A late increment would count a deleted key up again, which looks like a repeated write.
      remove: () => Promise.resolve(),
    });
    if (verdict.type !== 'passed') violated(verdict.explanation);
    if (acknowledged > 0) world.count('run with increments');
    this.#isDone = true;
  }
}

export function isOfCounters({ key }: Entry): boolean {
  return view(key).includes('/counter/');
}

/** Batches increment the two counters of a round together, so a backup has them equal. */
export function checkCountersIn(name: string, entries: readonly Entry[]): void {
  const differences = new Map<string, number>();
  for (const { key, value } of entries) {
    const [, round, side] = /\/counter\/(\d+)\/(left|right)$/.exec(view(key).toString()) ?? [];
    if (round === undefined) continue;
    const count = Number(view(value).toString());
    differences.set(round, (differences.get(round) ?? 0) + (side === 'left' ? count : -count));
  }
  for (const [round, difference] of differences) {
    if (difference !== 0) violated(`${name} has a part of a batch of increments of round ${round}`);
  }
}
