// The bulk load gives a run a realistic amount of data. It keeps LevelDB compacting during
// consistency checks, splits and snapshots, and makes the shards of the checked keys split.

import { must } from '../../../src/lib/kernel/assert.ts';
import { fork, type Random } from '../../../src/lib/kernel/random.ts';
import type { PlainNodes } from '../../harness/plain-nodes.ts';
import { pause } from '../../harness/until.ts';
import { BulkKeys, tryCall } from './bulk-keys.ts';
import type { LiveKeys } from './live-keys.ts';
import { QueueLoad } from './queue-load.ts';
import { readBorders } from './table-borders.ts';

export interface BulkLoadOptions {
  readonly nodes: PlainNodes;
  readonly liveKeys: LiveKeys;
  readonly random: Random;
  readonly onFinding: (sentence: string) => void;
}

export interface BulkFigures {
  readonly bytesWritten: number;
  readonly readsChecked: number;
  /** The deepest LevelDB level on any node. */
  readonly deepestLevel: number;
  readonly merges: number;
}

export const SHARD_BYTES = 512 * 1024;
/** About 20 MB, twice what LevelDB's level 1 holds. */
const KEYS = 18_000;
const GROUP_KEYS = 40;
const WRITERS = 4;
const WRITE_PAUSE_MS = 40;
const CHECK_PAUSE_MS = 500;
const SPACER = 's'.repeat(SHARD_BYTES + 1);
const SPACER_MS = 1_000;

export class BulkLoad {
  readonly #options: BulkLoadOptions;
  readonly #keys: BulkKeys;
  readonly #queue: QueueLoad;
  #deepestLevel = 0;
  #isStopped = false;
  #done: Promise<unknown> = Promise.resolve();

  constructor(options: BulkLoadOptions) {
    this.#options = options;
    this.#keys = new BulkKeys({ ...options, keys: KEYS, groupKeys: GROUP_KEYS });
    const random = fork(options.random);
    this.#queue = new QueueLoad({
      valueBytes: SHARD_BYTES / 5,
      anyNode: () => this.#anyNode(random),
      isStopped: () => this.#isStopped,
      onFinding: options.onFinding,
    });
  }

  figures(): BulkFigures {
    return { ...this.#keys.totals, deepestLevel: this.#deepestLevel, merges: this.#queue.merges };
  }

  start(): void {
    const { random } = this.#options;
    const writers = Array.from({ length: WRITERS }, () => this.#write(fork(random)));
    const others = [this.#checkBorders(fork(random)), this.#forceSplits(fork(random))];
    this.#done = Promise.all([...writers, ...others, this.#queue.run()]);
    this.#done.catch(() => {}); // `stop` rethrows it.
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
  }

  async #write(random: Random): Promise<void> {
    while (!this.#isStopped) {
      await this.#keys.write(this.#anyNode(random), random.below(KEYS));
      await this.#keys.check(this.#anyNode(random), random.below(KEYS));
      await pause(WRITE_PAUSE_MS);
    }
  }

  async #checkBorders(random: Random): Promise<void> {
    const { nodes } = this.#options;
    while (!this.#isStopped) {
      const borders = await readBorders(nodes.dataDirectory(random.below(nodes.count)));
      this.#deepestLevel = Math.max(this.#deepestLevel, borders.deepestLevel);
      const node = this.#anyNode(random);
      await Promise.all(borders.indexes.map((index) => this.#keys.check(node, index)));
      await pause(CHECK_PAUSE_MS);
    }
  }

  /** The checked keys are too small to fill a shard, so a large value visits each slot in turn. */
  async #forceSplits(random: Random): Promise<void> {
    const { liveKeys } = this.#options;
    for (let turn = 0; !this.#isStopped; turn += 1) {
      const path = `/v1/kv/${liveKeys.name(turn % liveKeys.slots)}-spacer`;
      await tryCall(`${this.#anyNode(random)}${path}`, { method: 'PUT', body: SPACER });
      await pause(SPACER_MS);
      for (let isGone = false; !isGone && !this.#isStopped; await pause(WRITE_PAUSE_MS)) {
        const reply = await tryCall(`${this.#anyNode(random)}${path}`, { method: 'DELETE' });
        isGone = reply !== undefined && !reply.body.includes('"outcome"');
      }
    }
  }

  #anyNode(random: Random): string {
    const urls = this.#options.nodes.urls();
    return must(urls[random.below(urls.length)], 'The index is in range');
  }
}
