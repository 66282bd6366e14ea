// The interface through which the rest of the node sees the local replicas and places them.
// Requests for keys reach a replica through `shard-access.ts`.

import type { MatrixError } from '../../../lib/kernel/errors.ts';
import type { ReplicaId, ShardId, StoreId, Term } from '../../../lib/kernel/ids.ts';
import type { ConfChange } from '../shard/conf-change.ts';
import type { Epoch, ShardMeta } from '../shard/model/shard-meta.ts';

/** A local replica's routing information for its shard. */
export interface LocalRoute {
  readonly meta: ShardMeta;
  readonly term: Term;
  readonly isLeader: boolean;
  /** The leader known to this replica, or NO_ID. */
  readonly leaderReplicaId: ReplicaId;
}

/** The current status of a local replica. */
export interface LocalShard extends LocalRoute {
  readonly replicaId: ReplicaId;
  /** Milliseconds without a known leader, or 0 if there is one. */
  readonly leaderlessMs: number;
  readonly sizeBytes: number;
  readonly keys: number;
  readonly memoryBytes?: number | undefined;
  readonly quotaBytes?: number | undefined;
  /** The health of the followers. Empty unless this replica is the leader. */
  readonly health: readonly ReplicaHealth[];
}

/** A local replica that is out of service because one of its records is corrupt. */
export interface QuarantinedShard {
  /** The last metadata known to the replica. */
  readonly meta: ShardMeta;
  /** NO_ID if the record with the id is corrupt too. */
  readonly replicaId: ReplicaId;
  readonly reason: string;
}

export interface ReplicaHealth {
  readonly replicaId: ReplicaId;
  /** Milliseconds since the last contact, or 0 if the replica is responsive. */
  readonly downMs: number;
  /** The replica has stored or applied too little, is receiving a snapshot, or is stopping. */
  readonly isPending: boolean;
}

/** A placement step that Prophet sends to a shard's leader. It is void once the epoch changes. */
export type StoreStep =
  | { readonly type: 'conf-change'; readonly shardId: ShardId; readonly change: ConfChange }
  | {
      readonly type: 'transfer-leader';
      readonly shardId: ShardId;
      readonly epoch: Epoch;
      readonly to: ReplicaId;
    };

export interface StoreListener {
  /** The leader, members or range of a local shard changed. Prophet should be notified soon. */
  onShardChanged(shardId: ShardId): void;
  /** A local replica has learned of a leader, which may be itself. */
  onLeader?(route: LocalRoute): void;
  /** Allocates consecutive ids from Prophet for a split. Resolves with the first. */
  allocateIds(count: number, splitReason?: string): Promise<number>;
  /**
   * A message addressed a newer replica of this shard than the local one. The listener should check
   * with the group whether the local replica is still a member.
   */
  onMaybeStale(shardId: ShardId): void;
  /** Storage failed or an invariant was violated. The process must exit. */
  onFatal(error: unknown): void;
}

export interface LocalStore {
  readonly storeId: StoreId;

  /** The initialised user shards with a local replica, in key order. */
  shards(): readonly LocalShard[];
  shard(shardId: ShardId): LocalShard | undefined;
  /** Called for every request, so it returns only what routing needs. */
  routeAt(key: Uint8Array): LocalRoute | undefined;
  /** True if the local follower should serve a read now, instead of the leader (ADR 0069). */
  servesFollowerReads(shardId: ShardId): boolean;

  /** The local replicas that are out of service until their groups replace them. */
  quarantined(): readonly QuarantinedShard[];

  /** Creates the local replica of a shard that Prophet created, rather than a split. Idempotent. */
  createInitial(meta: ShardMeta): Promise<void>;
  /** Starts a step if the local replica is the leader and the epoch matches, or rejects it. */
  takeStep(
    step: StoreStep,
  ): { readonly type: 'taken' } | { readonly type: 'rejected'; readonly error: MatrixError };
  /** The latest configuration applied locally, even if it removed the local replica. */
  membersOf(shardId: ShardId): ShardMeta | undefined;
  /**
   * Takes a newer configuration from a replica that has applied it, and deletes the local replica
   * if it is not a member. A replica that missed its removal is deleted only on proof (lesson 9).
   */
  acceptProof(proof: ShardMeta): void;
  /**
   * Deletes the local replicas of shards that were merged into `successor`, whose metadata must
   * come from a live replica. `lost` stands in for a quarantined replica's unreadable metadata.
   */
  acceptSuccessor(successor: ShardMeta, lost?: ShardMeta): void;
}
