// Runs the invariant workloads of `mkv verify` through the client library: transfers, a counter
// under a lock, and mirrors kept by watches.

import { appendFileSync, writeFileSync } from 'node:fs';
import { type Client, connect } from '../../../src/client/connect.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { fork, type Random } from '../../../src/lib/kernel/random.ts';
import {
  type InvariantResult,
  runInvariant,
} from '../../../src/lib/verify/invariants/invariant-run.ts';
import {
  INVARIANT_NAMES,
  type InvariantName,
} from '../../../src/lib/verify/invariants/workload-names.ts';
import { until } from '../../harness/until.ts';
import { splitAt } from '../faults/split.ts';

export interface InvariantLoadOptions {
  readonly urls: readonly string[];
  readonly random: Random;
  /** Receives one line of JSON for each round of transfers. */
  readonly transfersPath: string | undefined;
  readonly onFinding: (sentence: string) => void;
}

/** Each starts a shard. They sort after the other keys, so that the watches skip the bulk load. */
const PREFIXES = ['verify-a/', 'verify-b/', 'verify-c/'];
const LOAD = { clients: 3, pauseMsMax: 200, timeoutMsMin: 300, timeoutMsMax: 5_000 };
/** Several times the longest fault. */
const PATIENCE_MS = 60_000;

export class InvariantLoad {
  readonly #options: InvariantLoadOptions;
  readonly #liveKeys = new Map<InvariantName, readonly string[]>();
  readonly #closed = new AbortController();
  #stores: readonly Client[] = [];
  #isStopped = false;
  #done: Promise<readonly InvariantResult[]> = Promise.resolve([]);

  constructor(options: InvariantLoadOptions) {
    this.#options = options;
  }

  /** The cluster must be healthy. */
  async start(): Promise<void> {
    const { urls, transfersPath } = this.#options;
    if (transfersPath !== undefined) writeFileSync(transfersPath, '');
    for (const prefix of PREFIXES) {
      await until({ what: 'a split', withinMs: PATIENCE_MS }, async () =>
        (await splitAt(urls, prefix)) ? '' : prefix,
      );
    }
    // One client finds the leaders. Each of the others stays with one node, even if it is isolated.
    this.#stores = await Promise.all([
      connect({ endpoints: urls }),
      ...urls.map((url) => connect({ endpoints: [url], discover: false })),
    ]);
    this.#done = Promise.all(INVARIANT_NAMES.map((name) => this.#run(name)));
    this.#done.catch(() => {}); // `stop` rethrows it.
  }

  /** Returns a random key that a workload is using. */
  pickKey(): string {
    const keys = [...this.#liveKeys.values()].flat();
    return must(keys[this.#options.random.below(keys.length)], 'The workloads have started');
  }

  async stop(): Promise<readonly InvariantResult[]> {
    this.#isStopped = true;
    return await this.#done;
  }

  async close(): Promise<void> {
    this.#isStopped = true;
    this.#closed.abort();
    await Promise.all(this.#stores.map((kv) => kv.close()));
  }

  async #run(name: InvariantName): Promise<InvariantResult> {
    const { random, transfersPath, onFinding } = this.#options;
    const result = await runInvariant({
      ...LOAD,
      name,
      prefixes: PREFIXES,
      stores: this.#stores,
      patienceMs: PATIENCE_MS,
      clock: new SystemClock(),
      random: fork(random),
      force: this.#closed.signal,
      isStopped: () => this.#isStopped,
      count: () => {},
      onRound: (keys) => this.#liveKeys.set(name, keys),
      record: (history) => {
        if (name !== 'transfers' || transfersPath === undefined) return;
        appendFileSync(transfersPath, `${JSON.stringify(history)}\n`);
      },
      // The keys are few and small, and they help to investigate a failure.
      remove: () => Promise.resolve(),
    });
    const { type, explanation } = result.verdict;
    if (type !== 'passed') onFinding(`Workload ${name}, ${type}: ${explanation}`);
    return result;
  }
}
