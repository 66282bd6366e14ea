// A replica is removed only with proof (lesson 9): some disk holds a member list that is newer than
// the replica's own and no longer includes it, or its shard was merged or dropped. Its
// tombstone prevents the id from returning.

import { describeBytes, isEmptyRange, rangeContains } from '../../../src/lib/kernel/bytes.ts';
import type { ReplicaId, ShardId } from '../../../src/lib/kernel/ids.ts';
import { replicaById, type ShardMeta } from '../../../src/node/core/shard/model/shard-meta.ts';
import type { DroppedShards } from './dropped-shards.ts';
import { Merges } from './merges.ts';
import type { ReplicatedLogs } from './replicated-logs.ts';
import type { WriteSeen } from './stored-machine.ts';
import { violated } from './violation.ts';

export class Removals {
  /** The newest member list on any disk, by shard. */
  readonly #newest = new Map<ShardId, ShardMeta>();
  readonly #merges: Merges;
  readonly #dropped: DroppedShards;

  constructor(logs: ReplicatedLogs, dropped: DroppedShards) {
    this.#dropped = dropped;
    this.#merges = new Merges(logs);
  }

  written(seen: WriteSeen): void {
    const { machine, before } = seen;
    this.#merges.written(seen);
    for (const [shardId, old] of before) {
      const now = machine.shards.get(shardId)?.meta;
      if (now === old.meta) continue;
      const lowest = old.meta?.minReplicaId ?? 0;
      if (now === undefined || now.minReplicaId < lowest) {
        violated(
          `${machine.name} forgot that no replica of shard ${shardId} below ${lowest} may come`,
        );
      }
      this.#remember(now.meta);
      if (now.state !== 'tombstone') continue;
      if (now.minReplicaId <= now.replicaId) {
        violated(`${machine.name} lets replica ${now.replicaId} of shard ${shardId} come back`);
      }
      if (old.meta === undefined || old.meta.state === 'tombstone') continue;
      if (!this.#merges.isCommitted(shardId) && !this.#dropped.has(shardId))
        this.#check(shardId, old.meta.replicaId, machine.name);
      if (this.#merges.isProposed(shardId) && isEmptyRange(now.meta))
        checkEmpty(machine, old.meta.meta);
    }
  }

  #remember(meta: ShardMeta): void {
    const known = this.#newest.get(meta.id)?.epoch.confVersion ?? -1;
    if (meta.epoch.confVersion > known) this.#newest.set(meta.id, meta);
  }

  #check(shardId: ShardId, replicaId: ReplicaId, machine: string): void {
    const newest = this.#newest.get(shardId);
    if (newest === undefined || replicaById(newest, replicaId) === undefined) return;
    violated(
      `${machine} removed replica ${replicaId} of shard ${shardId}, which is still a member by ` +
        `the newest list on any disk: ${JSON.stringify(newest.replicas)}`,
    );
  }
}

/** For a merged replica whose range is not swept. */
function checkEmpty({ name, data }: WriteSeen['machine'], meta: ShardMeta): void {
  const left = [...data.values()].find(({ userKey }) => rangeContains(meta, userKey));
  if (left === undefined) return;
  violated(`${name} keeps a record of ${describeBytes(left.userKey)} from merged shard ${meta.id}`);
}
