// A queue of large values. Its tail splits shards, and range deletes at its head empty them, so
// that they merge. Scans and counts must show exactly the keys between the two.

import {
  type JsonObject,
  numberIn,
  objectsIn,
  parseObject,
  stringIn,
} from '../../../src/lib/kernel/json-reader.ts';
import { pause } from '../../harness/until.ts';
import { tryCall } from './bulk-keys.ts';

export interface QueueLoadOptions {
  readonly valueBytes: number;
  readonly anyNode: () => string;
  readonly isStopped: () => boolean;
  readonly onFinding: (sentence: string) => void;
}

const PREFIX = 'queue-';
const LENGTH = 12;
const PAUSE_MS = 1_000;
const RETRY_MS = 100;

export class QueueLoad {
  /** The number of shards that were listed once, and are gone. */
  merges = 0;
  readonly #options: QueueLoadOptions;
  /** A put without a response may be applied after its key was deleted. */
  readonly #uncertain = new Set<string>();
  readonly #shardIds = new Set<number>();

  constructor(options: QueueLoadOptions) {
    this.#options = options;
  }

  async run(): Promise<void> {
    const body = 'q'.repeat(this.#options.valueBytes);
    const live: string[] = [];
    for (let tail = 0; !this.#options.isStopped(); tail += 1) {
      const key = PREFIX + String(tail).padStart(8, '0');
      await this.#call(`/v1/kv/${key}`, { method: 'PUT', body }, () => this.#uncertain.add(key));
      if (live.push(key) > LENGTH) live.shift();
      await this.#pages(`/v1/range?start=${PREFIX}&end=${live[0]}`, 'DELETE');
      await this.#check(live);
      await this.#countMerges();
      await pause(PAUSE_MS);
    }
  }

  async #check(live: readonly string[]): Promise<void> {
    const pages = await this.#pages(`/v1/kv?prefix=${PREFIX}&keysOnly=true`, 'GET');
    const counts = await this.#pages(`/v1/count?start=${live[0]}&end=${PREFIX}~`, 'GET');
    if (this.#options.isStopped()) return;
    const found = pages
      .flatMap((page) => objectsIn(page, 'items'))
      .map((item) => stringIn(item, 'key'));
    const certain = found.filter((key) => live.includes(key) || !this.#uncertain.has(key));
    const count = counts.reduce((sum, page) => sum + numberIn(page, 'count'), 0);
    if (certain.join() === live.join() && count === live.length) return;
    this.#options.onFinding(`The queue holds ${live}, but lists ${certain} and counts ${count}`);
  }

  async #countMerges(): Promise<void> {
    const body = await this.#call('/v1/shards', {});
    if (body === undefined) return;
    const ids = new Set(
      objectsIn(parseObject(body), 'shards').map((shard) => numberIn(shard, 'id')),
    );
    for (const id of ids) this.#shardIds.add(id);
    this.merges = this.#shardIds.size - ids.size;
  }

  async #pages(path: string, method: 'GET' | 'DELETE'): Promise<readonly JsonObject[]> {
    const pages: JsonObject[] = [];
    for (let query = ''; ;) {
      const page = parseObject((await this.#call(path + query, { method })) ?? '{}');
      pages.push(page);
      if (page['next'] === undefined) return pages;
      query = `&continue=${stringIn(page, 'next')}`;
    }
  }

  /** Repeats the call until it succeeds. Returns undefined if the run has stopped. */
  async #call(
    path: string,
    init: Parameters<typeof tryCall>[1],
    onFailure?: () => void,
  ): Promise<string | undefined> {
    for (; !this.#options.isStopped(); await pause(RETRY_MS)) {
      const reply = await tryCall(this.#options.anyNode() + path, init);
      if (reply !== undefined && reply.status < 300) return reply.body;
      onFailure?.();
    }
    return undefined;
  }
}
