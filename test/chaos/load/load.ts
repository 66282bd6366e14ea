// The clients of a run. Two watchers per slot continuously request its key from each node in turn
// with a short timeout, so their failures indicate real unavailability. Roamers request random keys
// from random nodes with longer timeouts, which fills the logs and lets faults hit calls in flight.
// Roamers also scan.

import { must } from '../../../src/lib/kernel/assert.ts';
import { between, chance, fork, type Random } from '../../../src/lib/kernel/random.ts';
import { Counters } from '../../../src/lib/verify/workload-client.ts';
import { pause } from '../../harness/until.ts';
import { LoadClient, type LoadClientOptions, type Operation, type Outcome } from './load-client.ts';

export interface LoadOptions extends Omit<LoadClientOptions, 'counters' | 'count'> {
  /** HTTP addresses of the nodes. */
  readonly urls: readonly string[];
  readonly roamers: number;
}

const WATCHERS = 2;
const WATCH = { timeoutMs: 500, patienceMs: 100, pauseMsMin: 50, pauseMsMax: 250 };
const ROAM = { timeoutMsMin: 300, timeoutMsMax: 5_000, pauseMsMax: 100 };
/** The backoff after a failure, so that retries cannot keep a node from starting. */
const RETRY_MS = 100;
const SCAN_PERCENT = 5;

export class Load {
  readonly #options: LoadOptions;
  readonly #counters = new Counters();
  readonly #outcomes = new Map<Operation, Record<Outcome, number>>();
  #isStopped = false;
  #done: Promise<unknown> = Promise.resolve();

  constructor(options: LoadOptions) {
    this.#options = options;
  }

  outcomes(): ReadonlyMap<Operation, Readonly<Record<Outcome, number>>> {
    return this.#outcomes;
  }

  start(): void {
    const { random, keys, roamers, urls } = this.#options;
    const watchers = Array.from({ length: keys.slots * WATCHERS }, (_, number) => {
      const slot = number % keys.slots;
      // The two watchers of a slot start at different nodes.
      return this.#watch(fork(random), {
        slot,
        first: slot + (number < keys.slots ? 0 : urls.length / 2),
      });
    });
    const roaming = Array.from({ length: roamers }, () => this.#roam(fork(random)));
    this.#done = Promise.all([...watchers, ...roaming]);
    this.#done.catch(() => {}); // `stop` rethrows it.
  }

  /** Resolves when the last call of every client has completed. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
  }

  async #watch(
    random: Random,
    place: { readonly slot: number; readonly first: number },
  ): Promise<void> {
    const { urls } = this.#options;
    const client = this.#client(random);
    for (let turn = Math.floor(place.first); !this.#isStopped; turn += 1) {
      const node = must(urls[turn % urls.length], 'The index is in range');
      const outcome = await client.call({ ...WATCH, node, slot: place.slot });
      await pause(
        outcome === 'ok' ? between(random, WATCH.pauseMsMin, WATCH.pauseMsMax) : RETRY_MS,
      );
    }
  }

  async #roam(random: Random): Promise<void> {
    const { urls, keys } = this.#options;
    const client = this.#client(random);
    while (!this.#isStopped) {
      const node = must(urls[random.below(urls.length)], 'The index is in range');
      const timeoutMs = between(random, ROAM.timeoutMsMin, ROAM.timeoutMsMax);
      const outcome = chance(random, SCAN_PERCENT, 100)
        ? await client.scan({ node, timeoutMs })
        : await client.call({ node, timeoutMs, slot: random.below(keys.slots) });
      await pause(outcome === 'ok' ? random.below(ROAM.pauseMsMax) : RETRY_MS);
    }
  }

  #client(random: Random): LoadClient {
    return new LoadClient({
      ...this.#options,
      random,
      counters: this.#counters,
      count: (...what) => this.#count(...what),
    });
  }

  #count(operation: Operation, outcome: Outcome): void {
    const counts = this.#outcomes.get(operation) ?? { ok: 0, fail: 0, unknown: 0 };
    counts[outcome] += 1;
    this.#outcomes.set(operation, counts);
  }
}
