// Indexes the shards by store and by condition. An update costs the same in a cluster of any size.

import { IdSets, type ReadonlyIdSet } from '../../../lib/collections/id-set.ts';
import type { ShardId, StoreId } from '../../../lib/kernel/ids.ts';
import type { ClusterInfo, ShardCondition, ShardInfo, Shards } from './cluster-info.ts';
import { SHARD_CONDITIONS } from './shard-conditions.ts';

export class ShardIndex implements Shards {
  readonly #shards = new Map<ShardId, ShardInfo>();
  readonly #held = new IdSets<StoreId>();
  readonly #led = new IdSets<StoreId>();
  readonly #conditions = new IdSets<ShardCondition>();

  get size(): number {
    return this.#shards.size;
  }

  get(id: ShardId): ShardInfo | undefined {
    return this.#shards.get(id);
  }

  ids(): Iterable<ShardId> {
    return this.#shards.keys();
  }

  heldBy(storeId: StoreId): ReadonlyIdSet {
    return this.#held.get(storeId);
  }

  ledBy(storeId: StoreId): ReadonlyIdSet {
    return this.#led.get(storeId);
  }

  inCondition(condition: ShardCondition): ReadonlyIdSet {
    return this.#conditions.get(condition);
  }

  /** Adds or replaces a shard. Call it again when one of the shard's stores has changed. */
  set(shard: ShardInfo, cluster: ClusterInfo): void {
    const { id } = shard.meta;
    this.#moveStores(id, shard);
    this.#shards.set(id, shard);
    for (const [condition, holds] of SHARD_CONDITIONS) {
      if (holds(cluster, shard)) this.#conditions.add(condition, id);
      else this.#conditions.delete(condition, id);
    }
  }

  delete(id: ShardId): void {
    this.#moveStores(id, undefined);
    this.#shards.delete(id);
    for (const condition of SHARD_CONDITIONS.keys()) this.#conditions.delete(condition, id);
  }

  /** An unchanged shard keeps its position in the sets, so that their windows do not skip it. */
  #moveStores(id: ShardId, after: ShardInfo | undefined): void {
    const before = this.#shards.get(id);
    if (before?.meta !== after?.meta) {
      for (const { storeId } of before?.meta.replicas ?? []) this.#held.delete(storeId, id);
      for (const { storeId } of after?.meta.replicas ?? []) this.#held.add(storeId, id);
    }
    this.#led.move(id, { from: before?.leader?.storeId, to: after?.leader?.storeId });
  }
}
