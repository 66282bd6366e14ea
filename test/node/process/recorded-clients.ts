// Clients that read, write, delete and compare-and-set a few keys through random nodes while nodes
// crash. All requests and responses go into one history for the linearizability checker.

import { performance } from 'node:perf_hooks';
import { must } from '../../../src/lib/kernel/assert.ts';
import { between, fork, type Random } from '../../../src/lib/kernel/random.ts';
import { History, type Result } from '../../../src/lib/verify/history.ts';
import { randomAction } from '../../../src/lib/verify/random-actions.ts';
import { performCall } from '../../harness/recorded-call.ts';
import { pause } from '../../harness/until.ts';

export interface RecordedClientsOptions {
  /** HTTP addresses of the nodes. */
  readonly nodes: readonly string[];
  readonly random: Random;
  readonly clients: number;
  readonly keys: number;
  /** A client's longest pause between two calls. */
  readonly pauseMsMax: number;
  readonly valueBytes: number;
}

const TIMEOUT_MS_MIN = 300;
const TIMEOUT_MS_MAX = 5_000;
/** The backoff after a failure, because a node that is down needs time to recover. */
const RETRY_MS = 50;

export class RecordedClients {
  readonly history = new History(() => performance.now());
  readonly #options: RecordedClientsOptions;
  readonly #endings = { ok: 0, fail: 0, unknown: 0 };
  #processes = 0;
  #values = 0;
  #isStopped = false;
  #done: Promise<unknown> = Promise.resolve();

  constructor(options: RecordedClientsOptions) {
    this.#options = options;
  }

  /** The number of calls by outcome. */
  get endings(): { readonly ok: number; readonly fail: number; readonly unknown: number } {
    return this.#endings;
  }

  start(): void {
    const { clients, random } = this.#options;
    this.#done = Promise.all(Array.from({ length: clients }, () => this.#run(fork(random))));
    this.#done.catch(() => {}); // `stop` rethrows it.
  }

  /** Resolves when all calls have completed. Rejects if any response was invalid. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
  }

  async #run(random: Random): Promise<void> {
    const { nodes, keys, pauseMsMax } = this.#options;
    const versions = new Map<string, number | undefined>();
    let process = this.#takeProcess();
    while (!this.#isStopped) {
      await pause(between(random, 0, pauseMsMax));
      const node = must(nodes[random.below(nodes.length)], 'The index is in range');
      const key = `key-${String(random.below(keys)).padStart(3, '0')}`;
      const action = randomAction(random, { value: this.#takeValue(), version: versions.get(key) });
      const timeoutMs = between(random, TIMEOUT_MS_MIN, TIMEOUT_MS_MAX);
      const id = this.history.begin({ process, key, action });
      const ending = await performCall({ node, key, action, timeoutMs });
      this.history.end(id, ending);
      this.#endings[ending.type] += 1;
      if (ending.type === 'ok') versions.set(key, versionIn(ending.result));
      else await pause(RETRY_MS);
      if (ending.type === 'unknown') process = this.#takeProcess();
    }
  }

  #takeValue(): string {
    this.#values += 1;
    return `v${this.#values}`.padEnd(this.#options.valueBytes, '.');
  }

  #takeProcess(): number {
    this.#processes += 1;
    return this.#processes;
  }
}

/** Returns undefined if the response shows no version, which is taken as an absent key. */
function versionIn(result: Result): number | undefined {
  return result.type === 'absent' || result.version === 0 ? undefined : result.version;
}
