// A replica is removed only with proof (lesson 9): some disk holds a member list that is newer than
// the replica's own and no longer includes it, or some log holds the merge of its shard. Its
// tombstone prevents the id from returning.

import { describeBytes, isEmptyRange, rangeContains } from '../../../src/kernel/bytes.ts';
import type { ReplicaId, ShardId } from '../../../src/kernel/ids.ts';
import {
  decodeMaintenanceCommand,
  maintenanceTypeOf,
} from '../../../src/node/shard/kv/maintenance-commands.ts';
import { replicaById, type ShardMeta } from '../../../src/node/shard/model/shard-meta.ts';
import { dataOf, type WriteSeen } from './stored-machine.ts';
import { violated } from './violation.ts';

export class Removals {
  /** The newest member list on any disk, by shard. */
  readonly #newest = new Map<ShardId, ShardMeta>();
  readonly #merged = new Set<ShardId>();

  written({ machine, before, entries }: WriteSeen): void {
    for (const entry of entries) this.#noteMerge(dataOf(entry));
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
      if (!this.#merged.has(shardId)) this.#check(shardId, old.meta.replicaId, machine.name);
      else if (isEmptyRange(now.meta)) checkEmpty(machine, old.meta.meta);
    }
  }

  #noteMerge(data: Uint8Array): void {
    if (maintenanceTypeOf(data) !== 'merge') return;
    const command = decodeMaintenanceCommand(data);
    if (command.type === 'merge') this.#merged.add(command.source.shardId);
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
