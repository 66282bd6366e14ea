// One client of the checking workload. It makes one call at a time, each to a random node, and
// records every call. It remembers the versions that it has seen, so that its compare-and-set
// operations can succeed.

import { must } from '../kernel/assert.ts';
import type { Clock } from '../kernel/clock.ts';
import { MatrixError } from '../kernel/errors.ts';
import { between, chance, type Random } from '../kernel/random.ts';
import type { Outcome } from './availability.ts';
import type { CheckedNode, CheckedPage, NodeSource } from './checked-node.ts';
import type { Action, Ending, History, Moment, Result } from './history.ts';
import { randomAction } from './random-actions.ts';
import { readsOfPage } from './scanned-keys.ts';

export interface ClientOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly nodes: NodeSource;
  readonly counters: Counters;
  /** All keys have the prefix, and no other key does. */
  readonly keys: readonly string[];
  readonly prefix: string;
  readonly timeoutMsMin: number;
  readonly timeoutMsMax: number;
}

/** Generates numbers that are unique across all workloads of a run. */
export class Counters {
  #process = 0;
  #value = 0;
  #scan = 0;

  process(): number {
    this.#process += 1;
    return this.#process;
  }

  value(): string {
    this.#value += 1;
    return `v${this.#value}`;
  }

  scan(): number {
    this.#scan += 1;
    return this.#scan;
  }
}

const SCAN_PERCENT = 5;

interface ScanPosition {
  readonly isReverse: boolean;
  readonly limit: number;
  readonly next: string | undefined;
  /** The last key of the previous pages. */
  readonly behind: string | undefined;
  /** The start of the call that returned that key, or else of the first page. */
  readonly behindBegan: Moment | undefined;
}

export class WorkloadClient {
  readonly #options: ClientOptions & { readonly history: History };
  readonly #versions = new Map<string, number>();
  #process: number;
  /** The position of a scan that has more pages. */
  #scan: ScanPosition | undefined;
  #deadlineMs = 0;

  constructor(options: ClientOptions & { readonly history: History }) {
    this.#options = options;
    this.#process = options.counters.process();
  }

  /** The time until which a node may still execute the last call. */
  get deadlineMs(): number {
    return this.#deadlineMs;
  }

  /** Makes one random call. Returns undefined if no node is available. */
  async callOnce(): Promise<Outcome | undefined> {
    const { random, nodes, keys, counters } = this.#options;
    const node = nodes.pick(random);
    if (node === undefined) return undefined;
    if (this.#scan !== undefined || chance(random, SCAN_PERCENT, 100)) {
      return await this.#scanPage(node);
    }
    const key = must(keys[random.below(keys.length)], 'The key index is out of range');
    const input = { value: counters.value(), version: this.#versions.get(key) };
    return await this.#call(node, { key, action: randomAction(random, input) });
  }

  /** Reads one key. Returns undefined if no node is available. */
  async readOnce(key: string): Promise<Outcome | undefined> {
    const node = this.#options.nodes.pick(this.#options.random);
    return node === undefined
      ? undefined
      : await this.#call(node, { key, action: { type: 'get' } });
  }

  async #call(
    node: CheckedNode,
    { key, action }: { readonly key: string; readonly action: Action },
  ): Promise<Outcome> {
    const { counters, history } = this.#options;
    const timeoutMs = this.#randomTimeout();
    const id = history.begin({ process: this.#process, key, action });
    const response = await this.#send(node, () => node.perform({ key, action, timeoutMs }));
    const ending = endingOf(response, action);
    history.end(id, ending);
    if (ending.type === 'ok') {
      const { result } = ending;
      if (result.type === 'absent' || result.version === 0) this.#versions.delete(key);
      else this.#versions.set(key, result.version);
    }
    // The write may still take effect, so the client continues as a new process.
    if (ending.type === 'unknown') this.#process = counters.process();
    return ending.type;
  }

  /** Reads the next page of the current scan, or the first page of a new one. */
  async #scanPage(node: CheckedNode): Promise<Outcome> {
    const { keys, prefix, counters, history } = this.#options;
    const position = this.#scan ?? this.#randomScan();
    const { isReverse, limit, next, behind, behindBegan } = position;
    this.#scan = undefined;
    const action = { type: 'get', scan: counters.scan() } as const;
    const began = history.mark();
    const request = { prefix, isReverse, limit, next, timeoutMs: this.#randomTimeout() };
    const page = await this.#send<CheckedPage>(node, () => node.scan(request));
    if (page instanceof MatrixError) return 'fail';
    const reads = readsOfPage({ keys, isReverse, behind, page });
    for (const { key, result, isBetweenPages } of reads) {
      const ending = { type: 'ok', result } as const;
      const from = isBetweenPages ? (behindBegan ?? began) : began;
      history.record({ process: this.#process, key, action }, { began: from, ending });
    }
    const last = page.items.at(-1)?.key;
    const passed =
      last === undefined
        ? { behind, behindBegan: behindBegan ?? began }
        : { behind: last, behindBegan: began };
    if (page.next !== undefined) this.#scan = { ...position, ...passed, next: page.next };
    return 'ok';
  }

  #randomScan(): ScanPosition {
    const { random, keys } = this.#options;
    const limit = between(random, 1, keys.length + 1);
    const start = { next: undefined, behind: undefined, behindBegan: undefined };
    return { isReverse: chance(random, 1, 2), limit, ...start };
  }

  async #send<Reply>(node: CheckedNode, work: () => Promise<Reply>): Promise<Reply | MatrixError> {
    try {
      const response = await work();
      this.#options.nodes.report(node, undefined);
      return response;
    } catch (error) {
      if (!(error instanceof MatrixError)) throw error;
      this.#options.nodes.report(node, error);
      return error;
    }
  }

  #randomTimeout(): number {
    const { random, timeoutMsMin, timeoutMsMax, clock } = this.#options;
    const timeoutMs = between(random, timeoutMsMin, timeoutMsMax);
    this.#deadlineMs = clock.now() + timeoutMs;
    return timeoutMs;
  }
}

/** A failed read has no effect, so its outcome is never unknown. */
function endingOf(response: Result | MatrixError, { type }: Action): Ending {
  if (!(response instanceof MatrixError)) return { type: 'ok', result: response };
  return { type: type === 'get' || response.outcome === 'not-applied' ? 'fail' : 'unknown' };
}
