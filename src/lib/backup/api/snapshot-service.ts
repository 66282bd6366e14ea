// The interface through which a backup reads the cluster. Any node serves any call, and keeps no
// state for it: the stores hold the snapshot. Failures are MatrixErrors.

import type { Policy } from '../../auth/policy.ts';
import type { KeyRange } from '../../kernel/bytes.ts';
import type { ShardId, StoreId } from '../../kernel/ids.ts';
import type { CallOptions } from './call-options.ts';

export interface ClusterSnapshotService {
  /** Makes one attempt. It fails with UNAVAILABLE, and keeps nothing, if a shard did not pause. */
  create(request: ClusterSnapshotRequest, options: CallOptions): Promise<ClusterSnapshot>;
  /** Fails with NOT_FOUND if that store has lost the snapshot. Another store may still have it. */
  read(request: PageRequest, options: CallOptions): Promise<ClusterSnapshotPage>;
  /** Extends the lease on every reachable store, and frees the shards that have been read. */
  renew(id: string, doneShardIds: readonly ShardId[], options: CallOptions): Promise<void>;
  /** Idempotent. An unreachable store frees its part when the lease expires. */
  release(id: string, options: CallOptions): Promise<void>;
}

/** A store frees a snapshot that has not been renewed for this long. */
export const SNAPSHOT_LEASE_MS = 60_000;

/** The highest `pauseMaxMs`. */
export const PAUSE_MS_MAX = 30_000;

export interface ClusterSnapshotRequest {
  /** Skips the write pause. Each shard is then consistent, but shows its own point in time. */
  readonly isPerShard: boolean;
  /** The longest time for which a shard pauses its writes. */
  readonly pauseMaxMs: number;
}

/** The state of all shards at one moment between the request and its response. */
export interface ClusterSnapshot {
  readonly id: string;
  readonly clusterId: string;
  /**
   * Random, and constant for the life of the cluster, so a recreated cluster has another one. It is
   * missing if the serving node or Prophet's leader runs an older release.
   */
  readonly instanceId?: string;
  /** Milliseconds since 1970, on the serving node's clock. */
  readonly takenAt: number;
  /** An upper bound on how long any shard paused its writes. */
  readonly pauseMs: number;
  /** In key order. They cover all keys, without gaps or overlaps. */
  readonly shards: readonly ClusterSnapshotShard[];
  /** The access policy, read just before the shards paused their writes. */
  readonly policy: Policy;
}

export interface ClusterSnapshotShard extends KeyRange {
  readonly shardId: ShardId;
  /** The highest version that the shard had assigned. */
  readonly lastVersion: number;
  /** An estimate, for progress reports. */
  readonly sizeBytes: number;
  /** The stores that can serve this state, best first. Never empty. */
  readonly storeIds: readonly StoreId[];
  /**
   * Opaque. Two shards that share a tag have the same range and content, apart from remaining TTLs,
   * even if they belong to snapshots of different clusters with the same id.
   */
  readonly tags: readonly string[];
}

export interface PageRequest {
  readonly id: string;
  readonly shardId: ShardId;
  readonly storeId: StoreId;
  /** Inclusive. */
  readonly start: Uint8Array;
}

export interface ClusterSnapshotPage {
  /**
   * In key order, as `encodeEntries` writes them, and without leased keys. Empty only if the shard
   * has no more keys.
   */
  readonly entries: Uint8Array;
  /** If true, the next page starts after the last key of this one. */
  readonly hasMore: boolean;
}
