// The port of the store: what the rest of the node may ask of the replicas that live here. `Store`
// stands behind it, and hands requests on keys to `Requests`. Everything is addressed to a shard at
// a generation; a wrong address is refused with the routes that this store knows (lesson 10).

import type { ReadBudget } from '../../kernel/budget.ts';
import type { KeyRange } from '../../kernel/bytes.ts';
import type { MatrixError } from '../../kernel/errors.ts';
import type { ReplicaId, ShardId, StoreId, Term } from '../../kernel/ids.ts';
import type {
  BatchResult,
  CountResult,
  GetResult,
  ScanRequest,
  ScanResult,
  WriteResult,
} from '../../kernel/kv-types.ts';
import type { ConfChange } from '../shard/conf-change.ts';
import type { BatchCommand, WriteCommand } from '../shard/kv/commands.ts';
import type { Epoch, ShardMeta } from '../shard/model/shard-meta.ts';

/** What a replica on this store knows of the way to its shard. */
export interface LocalRoute {
  readonly meta: ShardMeta;
  readonly term: Term;
  readonly isLeader: boolean;
  /** As far as this replica knows; NO_ID when it knows none. */
  readonly leaderReplicaId: ReplicaId;
}

/** One replica on this store, as it is at this moment. */
export interface LocalShard extends LocalRoute {
  readonly replicaId: ReplicaId;
  /** For how long no leader was known, in milliseconds; 0 when one is. */
  readonly leaderlessMs: number;
  readonly sizeBytes: number;
  readonly keys: number;
  /** What the leader knows of its followers; empty elsewhere. */
  readonly health: readonly ReplicaHealth[];
}

/** One replica on this store that is out of service, as a record of it is damaged. */
export interface QuarantinedShard {
  /** As the replica knew the shard last. */
  readonly meta: ShardMeta;
  /** NO_ID when even that is damaged. */
  readonly replicaId: ReplicaId;
  readonly reason: string;
}

export interface ReplicaHealth {
  readonly replicaId: ReplicaId;
  /** Silent for so long; 0 when it answers. */
  readonly downMs: number;
  /** Far behind, or receiving a snapshot. */
  readonly isPending: boolean;
}

/** What Prophet may ask the leader of a shard to do; void once the epoch moved on. */
export type StoreStep =
  | { readonly type: 'conf-change'; readonly shardId: ShardId; readonly change: ConfChange }
  | {
      readonly type: 'transfer-leader';
      readonly shardId: ShardId;
      readonly epoch: Epoch;
      readonly to: ReplicaId;
    }
  | {
      readonly type: 'split';
      readonly shardId: ShardId;
      readonly epoch: Epoch;
      readonly keys: readonly Uint8Array[];
    };

export interface StoreListener {
  /** Leader, members or range of a shard here changed: tell Prophet soon. */
  onShardChanged(shardId: ShardId): void;
  /** Consecutive new ids from Prophet, for a split. Resolves with the first. */
  allocateIds(count: number): Promise<number>;
  /**
   * A newer replica of this shard is addressed at this store while an old one is here, or this one
   * hears from nobody: ask the group whether it is still a member.
   */
  onMaybeStale(shardId: ShardId): void;
  /** A storage failure or a broken invariant: the process must end. */
  onFatal(error: unknown): void;
}

export interface ShardGet {
  readonly shardId: ShardId;
  readonly generation: number;
  readonly key: Uint8Array;
  /** Charged as the value is read, because one turn may read thousands. */
  readonly budget?: ReadBudget | undefined;
}

export interface ShardScan {
  readonly shardId: ShardId;
  readonly generation: number;
  readonly scan: ScanRequest;
  readonly budget?: ReadBudget | undefined;
}

export interface ShardCount {
  readonly shardId: ShardId;
  readonly generation: number;
  readonly range: KeyRange;
}

export interface ShardWrite<Command = WriteCommand> {
  readonly shardId: ShardId;
  readonly command: Command;
}

/**
 * Errors of all requests on keys: NOT_LEADER with the leader, EPOCH_NOT_MATCH and SHARD_NOT_FOUND
 * with the local shards that overlap, OVERLOADED, TIMEOUT, OUTCOME_UNKNOWN, SESSION_EXPIRED.
 */
export interface LocalStore {
  readonly storeId: StoreId;
  write(request: ShardWrite, deadline: number): Promise<WriteResult>;
  /** INVALID_ARGUMENT when the first key lies in the shard, and not all others do. */
  writeBatch(request: ShardWrite<BatchCommand>, deadline: number): Promise<BatchResult>;
  get(request: ShardGet, deadline: number): Promise<GetResult>;
  /**
   * One page inside one shard; `next` is set when the page or the shard ends before the range does.
   */
  scan(request: ShardScan, deadline: number): Promise<ScanResult>;
  /** As far as one answer reaches inside one shard: `next` as of a scan. */
  count(request: ShardCount, deadline: number): Promise<CountResult>;

  /** The initialised user shards that have a replica here, in key order. */
  shards(): readonly LocalShard[];
  shard(shardId: ShardId): LocalShard | undefined;
  /** Every request asks this, so that it says no more than that needs. */
  routeAt(key: Uint8Array): LocalRoute | undefined;

  /** The replicas here that are out of service until their groups have replaced them. */
  quarantined(): readonly QuarantinedShard[];

  /** Creates the replica of a first shard of the cluster; harmless when it is there already. */
  createInitial(meta: ShardMeta): Promise<void>;
  /** Does a step if this replica leads and the epoch fits; otherwise says why not. */
  takeStep(
    step: StoreStep,
  ): { readonly type: 'taken' } | { readonly type: 'rejected'; readonly error: MatrixError };
  /** The newest members that a replica here has applied, be it one that was removed by that. */
  membersOf(shardId: ShardId): ShardMeta | undefined;
  /**
   * Somebody who applied it sent this newer list of members. If this store's replica is not in it,
   * the replica is deleted. The only way in which a replica that was away is removed (lesson 9).
   */
  acceptProof(proof: ShardMeta): void;
}
