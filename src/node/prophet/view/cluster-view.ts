// Derives the scheduler's view from the replicated state and the heartbeats. It re-evaluates only
// the shards that have changed, and those of a store whose state has changed.

import type { ShardId, StoreId } from '../../../lib/kernel/ids.ts';
import { parseHostPort } from '../../../lib/kernel/quantity.ts';
import type { ProphetState } from '../state/command-checks.ts';
import type { StoreRecord } from '../state/records.ts';
import { successorOf } from '../state/succession.ts';
import type { ClusterInfo, Pace, ShardInfo, StoreInfo } from './cluster-info.ts';
import type { Heartbeats } from './heartbeats.ts';
import { affectsConditions } from './shard-conditions.ts';
import { ShardIndex } from './shard-index.ts';

const ZONE_LABEL = 'zone';
const HOST_LABEL = 'host';
const UNREPORTED: Omit<ShardInfo, 'meta'> = {
  leader: undefined,
  health: new Map(),
  sizeBytes: 0,
  memoryBytes: 0,
};

export class ClusterView {
  readonly #known: { readonly state: ProphetState };
  readonly #heartbeats: Heartbeats;
  readonly #paceOf: (storeId: StoreId) => Pace;
  readonly #stores = new Map<StoreId, StoreInfo>();
  readonly #shards = new ShardIndex();
  readonly #stale = new Set<ShardId>();
  /** The replication factor with which the shards were evaluated. */
  #maxReplicas = 0;

  constructor(
    known: { readonly state: ProphetState },
    heartbeats: Heartbeats,
    paceOf: (storeId: StoreId) => Pace,
  ) {
    this.#known = known;
    this.#heartbeats = heartbeats;
    this.#paceOf = paceOf;
  }

  /** Must be called whenever a shard's record or status has changed. */
  invalidate(shardId: ShardId): void {
    this.#stale.add(shardId);
  }

  at(now: number): ClusterInfo {
    for (const store of this.#known.state.stores.values()) this.#updateStore(store, now);
    return this.#updateShards(now);
  }

  /** Like `at`, except that the other stores stay as they were, at most one round ago. */
  afterHeartbeat(store: StoreRecord, now: number): ClusterInfo {
    this.#updateStore(store, now);
    return this.#updateShards(now);
  }

  #updateStore(store: StoreRecord, now: number): void {
    const before = this.#stores.get(store.id);
    const after = this.#storeInfo(store, now);
    this.#stores.set(store.id, after);
    if (affectsConditions(before, after)) this.#invalidateAll(this.#shards.heldBy(store.id));
    this.#invalidateAll(before?.corrupt.keys() ?? []);
    this.#invalidateAll(after.corrupt.keys());
  }

  #storeInfo(store: StoreRecord, now: number): StoreInfo {
    const hasSuccessor = successorOf(this.#known.state, store) !== undefined;
    return {
      id: store.id,
      state: store.state,
      liveness: hasSuccessor ? 'down' : this.#heartbeats.liveness(store.id, now),
      pace: this.#paceOf(store.id),
      isReachable: this.#heartbeats.hasContact(store.id) && store.address !== '',
      isReplaced: store.address === '',
      zone: store.labels[ZONE_LABEL] ?? '',
      host: store.labels[HOST_LABEL] ?? parseHostPort(store.address)?.host ?? '',
      ...this.#heartbeats.stats(store.id),
    };
  }

  #updateShards(now: number): ClusterInfo {
    const { maxReplicas } = this.#known.state.cluster;
    if (maxReplicas !== this.#maxReplicas) this.#invalidateAll(this.#shards.ids());
    this.#maxReplicas = maxReplicas;
    const cluster = { now, maxReplicas, stores: this.#stores, shards: this.#shards };
    for (const id of this.#stale) {
      const shard = this.#shardInfo(id);
      if (shard === undefined) this.#shards.delete(id);
      else this.#shards.set(shard, cluster);
    }
    this.#stale.clear();
    return cluster;
  }

  #shardInfo(id: ShardId): ShardInfo | undefined {
    const meta = this.#heartbeats.meta(id);
    if (meta === undefined) return undefined;
    const { leader, health, sizeBytes, memoryBytes } = this.#heartbeats.status(id) ?? UNREPORTED;
    const isUp = leader !== undefined && this.#stores.get(leader.storeId)?.liveness === 'up';
    const load = this.#heartbeats.loads.get(id);
    return { meta, leader: isUp ? leader : undefined, health, sizeBytes, memoryBytes, load };
  }

  #invalidateAll(ids: Iterable<ShardId>): void {
    for (const id of ids) this.#stale.add(id);
  }
}
