// The report of one surviving data directory, which is the input of a plan. It is collected while
// the node is stopped, so the state cannot change unnoticed.

import type { KeyRange } from '../lib/kernel/bytes.ts';
import type { EntryId, ReplicaId, ShardId, StoreId } from '../lib/kernel/ids.ts';
import type { ShardMeta } from '../node/core/shard/model/shard-meta.ts';
import type { EngineEntry } from '../node/core/storage/engine.ts';
import type { KnownStore } from '../node/prophet/protocol.ts';

export interface NodeReport {
  readonly clusterId: string;
  readonly node: string;
  /** NO_ID for a Prophet-only node. */
  readonly storeId: StoreId;
  readonly nonce: Uint8Array;
  /** The node's last incarnation. Starting the node again invalidates the report. */
  readonly incarnation: number;
  readonly replicas: readonly ReplicaReport[];
  readonly damaged: readonly CorruptReplicaReport[];
  /** Present if the node is a Prophet member. */
  readonly prophet?: ProphetReport;
}

export interface ReplicaReport {
  readonly replicaId: ReplicaId;
  /** The shard as of the last applied entry. */
  readonly meta: ShardMeta;
  /** The last entry of the log. */
  readonly last: EntryId;
  /** The shard after the entire log is applied. */
  readonly settled: ShardMeta;
  /** The shards that unapplied splits will create on this store. */
  readonly created: readonly ShardMeta[];
  /** The version counter, which is 0 for Prophet's group. */
  readonly lastVersion: number;
  /** The backup id, if the shard has finished a restore. */
  readonly restoredFrom?: string;
  /** The restore step that the shard still needs: `begin` if it was never written. */
  readonly awaiting?: 'begin' | 'finish';
  /** The shard is being merged into another. */
  readonly isFrozen?: true;
  /** The ranges that unapplied merges add. Absent if there are none. */
  readonly absorbed?: readonly AbsorbedRange[];
  /** A newer shard on the disk blocks a merge, so the log is applied only up to that merge. */
  readonly isBlocked?: true;
  /** Set for the shard of a keyspace. It is `absent` unless it was created and not deleted. */
  readonly keyspace?: 'open' | 'loading' | 'absent';
}

/** The range and the last generation of a merged shard. */
export interface AbsorbedRange extends KeyRange {
  readonly generation: number;
}

/** A corrupt replica. It cannot vote, and the recovery cannot use it. */
export interface CorruptReplicaReport {
  readonly shardId: ShardId;
  readonly reason: string;
}

/** Prophet's state after this member's entire log is applied. */
export interface ProphetReport {
  readonly nextId: number;
  /** The stores that are not removed. */
  readonly stores: readonly KnownStore[];
  readonly removedStoreIds: readonly StoreId[];
  readonly memberNames: readonly string[];
  readonly shards: readonly ShardMeta[];
  /** All of Prophet's records in their on-disk encoding. */
  readonly records: readonly EngineEntry[];
}
