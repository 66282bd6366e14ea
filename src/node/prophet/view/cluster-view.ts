// An immutable snapshot of the cluster for scheduling: stores with their liveness, and shards with
// their leader and replica health. It is the scheduler's only view of the cluster, so every
// decision can be tested with a table of inputs.

import type { ReplicaId, ShardId, StoreId } from '../../../kernel/ids.ts';
import type { ReplicaDescriptor, ShardMeta } from '../../shard/model/shard-meta.ts';
import type { ReplicaHealth } from '../protocol.ts';
import type { ProphetState } from '../state/command-checks.ts';
import type { StoreLifecycle, StoreRecord } from '../state/records.ts';
import { successorOf } from '../state/succession.ts';
import type { Heartbeats, Liveness, StoreStats } from './heartbeats.ts';

export interface StoreInfo extends StoreStats {
  readonly id: StoreId;
  readonly state: StoreLifecycle;
  /** A store whose node came back with another disk is `down` immediately. */
  readonly liveness: Liveness;
  /** True if the store has an address and has contacted the current Prophet leader. */
  readonly isReachable: boolean;
  /** True if another disk took over the address, so the store is not expected back (lesson 12). */
  readonly isReplaced: boolean;
  /** The `zone` label, or '' if there is none. */
  readonly zone: string;
  /** The `host` label, or '' if there is none. */
  readonly host: string;
}

export interface ShardInfo {
  readonly meta: ShardMeta;
  /** Undefined if no leader has reported, or if the leader's store is not up. */
  readonly leader: ReplicaDescriptor | undefined;
  readonly health: ReadonlyMap<ReplicaId, ReplicaHealth>;
  /** The size in the leader's last report, or 0 before the first one. */
  readonly sizeBytes: number;
}

export interface ClusterInfo {
  readonly now: number;
  readonly maxReplicas: number;
  readonly stores: ReadonlyMap<StoreId, StoreInfo>;
  /** In ascending order of id. */
  readonly shards: ReadonlyMap<ShardId, ShardInfo>;
}

const ZONE_LABEL = 'zone';
const HOST_LABEL = 'host';
const UNREPORTED: Pick<ShardInfo, 'health' | 'sizeBytes'> = { health: new Map(), sizeBytes: 0 };

/**
 * Builds the snapshots incrementally, because most of possibly many thousands of shards are idle.
 * An unchanged shard reuses its object, and the shard map is reused if no shard changed.
 */
export class ClusterView {
  readonly #known: { readonly state: ProphetState };
  readonly #heartbeats: Heartbeats;
  #shards: ReadonlyMap<ShardId, ShardInfo> = new Map();

  constructor(known: { readonly state: ProphetState }, heartbeats: Heartbeats) {
    this.#known = known;
    this.#heartbeats = heartbeats;
  }

  at(now: number): ClusterInfo {
    const { state } = this.#known;
    const stores = new Map<StoreId, StoreInfo>();
    for (const store of state.stores.values()) stores.set(store.id, this.#storeInfo(store, now));
    this.#shards = this.#updateShards(stores, now);
    return { now, maxReplicas: state.cluster.maxReplicas, stores, shards: this.#shards };
  }

  #storeInfo(store: StoreRecord, now: number): StoreInfo {
    const hasSuccessor = successorOf(this.#known.state, store) !== undefined;
    return {
      ...this.#heartbeats.stats(store.id),
      id: store.id,
      state: store.state,
      liveness: hasSuccessor ? 'down' : this.#heartbeats.liveness(store.id, now),
      isReachable: this.#heartbeats.hasContact(store.id) && store.address !== '',
      isReplaced: store.address === '',
      zone: store.labels[ZONE_LABEL] ?? '',
      host: store.labels[HOST_LABEL] ?? '',
    };
  }

  #updateShards(stores: ClusterInfo['stores'], now: number): ReadonlyMap<ShardId, ShardInfo> {
    const shards: ShardInfo[] = [];
    let hasChanges = false;
    for (const meta of this.#metas()) {
      const before = this.#shards.get(meta.id);
      const reported = this.#heartbeats.leader(meta.id, now);
      const isUp = reported !== undefined && stores.get(reported.storeId)?.liveness === 'up';
      const shard = this.#shardInfo(meta, { before, leader: isUp ? reported : undefined });
      shards.push(shard);
      hasChanges ||= shard !== before;
    }
    if (!hasChanges && shards.length === this.#shards.size) return this.#shards;
    shards.sort((a, b) => a.meta.id - b.meta.id);
    return new Map(shards.map((shard) => [shard.meta.id, shard]));
  }

  /** The newest metadata of each shard, whether persisted or only reported. */
  *#metas(): Generator<ShardMeta> {
    const { shards } = this.#known.state;
    for (const [id, written] of shards) yield this.#heartbeats.status(id)?.meta ?? written;
    for (const { meta } of this.#heartbeats.reported()) if (!shards.has(meta.id)) yield meta;
  }

  /** Reuses `before` if nothing changed. */
  #shardInfo(
    meta: ShardMeta,
    { before, leader }: Pick<ShardInfo, 'leader'> & { readonly before: ShardInfo | undefined },
  ): ShardInfo {
    const { health, sizeBytes } = this.#heartbeats.status(meta.id) ?? UNREPORTED;
    const isSame =
      before?.meta === meta &&
      before.leader === leader &&
      before.health === health &&
      before.sizeBytes === sizeBytes;
    return isSame ? before : { meta, leader, health, sizeBytes };
  }
}
