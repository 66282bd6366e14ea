// Derives from the disks which shards have merged. A store deletes its replica of the source before
// it applies the merge, and need not write the commit index first. Until a disk shows the outcome,
// an entry on a majority therefore counts as committed.

import { compareBytes, rangesOverlap } from '../../../src/lib/kernel/bytes.ts';
import type { ShardId } from '../../../src/lib/kernel/ids.ts';
import type { ShardMeta } from '../../../src/node/core/shard/model/shard-meta.ts';
import {
  type MergeCommand,
  mergeIn,
} from '../../../src/node/features/kv/state/resizing/maintenance-commands.ts';
import type { ReplicatedLogs } from './replicated-logs.ts';
import { dataOf, type StoredEntrySeen, type WriteSeen } from './stored-machine.ts';

export class Merges {
  readonly #logs: ReplicatedLogs;
  /** By source. A retry adds another entry, possibly for another target. */
  readonly #pending = new Map<ShardId, { command: MergeCommand; entries: StoredEntrySeen[] }>();
  readonly #applied = new Set<ShardId>();

  constructor(logs: ReplicatedLogs) {
    this.#logs = logs;
  }

  written({ machine, before, entries }: WriteSeen): void {
    for (const entry of entries) this.#noteEntry(entry);
    for (const [shardId, { meta: old }] of before) {
      const now = machine.shards.get(shardId)?.meta;
      if (now === undefined || now === old) continue;
      // A tombstone may pair a new generation with the range from before a missed split.
      const hasGrown = old !== undefined && compareBytes(now.meta.start, old.meta.start) < 0;
      if (now.state !== 'tombstone' || hasGrown) this.#noteRange(now.meta);
    }
  }

  isProposed(source: ShardId): boolean {
    return this.#applied.has(source) || this.#pending.has(source);
  }

  isCommitted(source: ShardId): boolean {
    const entries = this.#pending.get(source)?.entries ?? [];
    return this.#applied.has(source) || entries.some((entry) => this.#logs.awaitsApply(entry));
  }

  #noteEntry(entry: StoredEntrySeen): void {
    const command = mergeIn(dataOf(entry));
    if (command === undefined || this.#applied.has(command.source.shardId)) return;
    const earlier = this.#pending.get(command.source.shardId)?.entries ?? [];
    this.#pending.set(command.source.shardId, { command, entries: [...earlier, entry] });
  }

  /** A frozen shard never splits, so only a merge gives its keys to a newer generation. */
  #noteRange(meta: ShardMeta): void {
    for (const [shardId, { command }] of this.#pending) {
      const { start, generation } = command.source;
      if (meta.epoch.generation <= generation) continue;
      if (!rangesOverlap(meta, { start, end: command.key })) continue;
      this.#pending.delete(shardId);
      this.#applied.add(shardId);
    }
  }
}
