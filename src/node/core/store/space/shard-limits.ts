// How far a shard may grow in a resource that tenants share: index memory or disk space (ADR 0065).
// Each store computes a limit for its own replica. A follower sends it with every response, and the
// leader admits new data below the lowest one. Unlike a list from Prophet, such a limit is only one
// round trip old, and is correct for a lagging follower.

import type { ReplicaId, ShardId, StoreId } from '../../../../lib/kernel/ids.ts';
import type { Replica } from '../../shard/replica.ts';
import type { Envelope } from '../../transport/transport.ts';
import type { StoreContext } from '../store-context.ts';

export interface ShardLimitsContext extends Pick<StoreContext, 'host' | 'storeId'> {
  /** How long the leader has had no contact with this follower. */
  readonly downMs: (leader: Replica, follower: ReplicaId) => number;
}

export interface ShardLimitsOptions extends ShardLimitsContext {
  readonly field: 'memoryLimit' | 'diskLimit';
  /** The limit that this store sets for its replica, or Infinity. */
  readonly ownLimit: (replica: Replica) => number;
}

/** The size at which a shard is full, and the store that has set it. */
export interface ShardLimit {
  readonly bytes: number;
  readonly storeId: StoreId;
}

/** A follower's limit applies while it is down for up to this long, and then blocks no writes. */
const DOWN_MS_MAX = 10_000;

export class ShardLimits {
  readonly #options: ShardLimitsOptions;
  readonly #reported = new Map<ShardId, Map<ReplicaId, number>>();

  constructor(options: ShardLimitsOptions) {
    this.#options = options;
  }

  /** Adds this store's limit to a follower's response. */
  addTo(response: Envelope, follower: Replica): Envelope {
    const { ownLimit, field } = this.#options;
    const bytes = ownLimit(follower);
    return Number.isFinite(bytes) ? { ...response, [field]: bytes } : response;
  }

  /** Notes the limit in a follower's response, or that it has none. */
  note(response: Envelope): void {
    const { shardId, from } = response;
    const bytes = response[this.#options.field];
    const known = this.#reported.get(shardId);
    if (bytes === undefined) {
      if (known?.delete(from.replicaId) && known.size === 0) this.forget(shardId);
      return;
    }
    const members = this.#options.host.get(shardId)?.meta.replicas;
    if (members === undefined) return;
    const limits = known ?? new Map<ReplicaId, number>();
    this.#reported.set(shardId, limits.set(from.replicaId, bytes));
    if (limits.size <= members.length) return;
    for (const id of limits.keys())
      if (!members.some(({ replicaId }) => replicaId === id)) limits.delete(id);
  }

  /** The lowest limit among the shard's replicas, if any has one. */
  lowest(leader: Replica): ShardLimit | undefined {
    const { ownLimit, storeId: ownId, downMs } = this.#options;
    const own = ownLimit(leader);
    let lowest = Number.isFinite(own) ? { bytes: own, storeId: ownId() } : undefined;
    const limits = this.#reported.get(leader.shardId);
    if (limits === undefined) return lowest;
    for (const { replicaId, storeId } of leader.meta.replicas) {
      const bytes = limits.get(replicaId);
      if (bytes === undefined || (lowest !== undefined && bytes >= lowest.bytes)) continue;
      if (downMs(leader, replicaId) < DOWN_MS_MAX) lowest = { bytes, storeId };
    }
    return lowest;
  }

  forget(shardId: ShardId): void {
    this.#reported.delete(shardId);
  }
}
