// The interface through which the rest of the node uses the local replicas. `Store` implements it
// and delegates key requests to `Requests`. Every request addresses a shard at a generation. A
// stale address is rejected with the routes that this store knows (lesson 10).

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
import type { LeaseId } from '../../kernel/lease-id.ts';
import type { SessionStamp } from '../../kernel/write-session.ts';
import type { ConfChange } from '../shard/conf-change.ts';
import type { BatchCommand, WriteCommand } from '../kv/state/keys/commands.ts';
import type { Binding } from '../kv/state/expiry/expiry-commands.ts';
import type { Changes, HistoryQuery } from '../kv/state/history/history.ts';
import type { RestoreChange } from '../kv/state/restore/restore-commands.ts';
import type { ShardPhase } from '../kv/state/restore/restore-state.ts';
import type { CommandResult } from '../kv/state/results.ts';
import type { ShardCommand } from '../kv/state/shard-command.ts';
import type { CommitRecord, Transaction } from '../kv/state/transactions/transaction.ts';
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
  /** The replica lags far behind or is receiving a snapshot. */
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
    }
  | {
      readonly type: 'split';
      readonly shardId: ShardId;
      readonly epoch: Epoch;
      readonly keys: readonly Uint8Array[];
    };

export interface StoreListener {
  /** The leader, members or range of a local shard changed. Prophet should be notified soon. */
  onShardChanged(shardId: ShardId): void;
  /** Allocates consecutive ids from Prophet for a split. Resolves with the first. */
  allocateIds(count: number): Promise<number>;
  /**
   * A message addressed a newer replica of this shard than the local one. The listener should check
   * with the group whether the local replica is still a member.
   */
  onMaybeStale(shardId: ShardId): void;
  /** Storage failed or an invariant was violated. The process must exit. */
  onFatal(error: unknown): void;
}

/** Reaches the other shards of a transaction. The calls are idempotent. Errors are MatrixErrors. */
export interface TransactionResolver {
  /** Resolves all locks of a committed transaction, and then deletes its record. */
  finish(record: CommitRecord): Promise<void>;
  /** Aborts the transaction unless it has committed, and resolves its locks on these keys. */
  settle(transaction: Transaction, keys: readonly Uint8Array[]): Promise<void>;
  /** The range of the key's shard, if its route is cached. */
  rangeOf(key: Uint8Array): KeyRange | undefined;
  /** The time from which the ages of transactions count. */
  priorityTime(): number;
}

/** Reaches the keys of a lease. Errors are MatrixErrors. */
export interface LeaseSweeper {
  /** Deletes the keys of a lease that has ended, and then its record. Idempotent. */
  sweep(lease: LeaseId, bindings: readonly Binding[]): Promise<void>;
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

export interface ShardPage extends ScanResult {
  /** The next key is locked by a transaction. */
  readonly endsAtLock?: true;
}

export interface ListedPage extends ScanResult {
  /** The position in the shard's history at which the page was read. */
  readonly position: number;
}

export interface HistoryRequest extends Pick<HistoryQuery, 'bytesMax' | 'isStrict'> {
  /** Selects the shard. It is the start of the range, unless the caller follows an origin. */
  readonly key: Uint8Array;
  readonly range: KeyRange;
  /** Without it, the shard starts its history and returns its latest position. */
  readonly after?: number | undefined;
  /** Set if the caller follows an origin: the position at which the range left this shard. */
  readonly upTo?: number | undefined;
  /** How long to wait for a change. */
  readonly waitMs: number;
  /** The end of the shard that the caller has read so far. It does not wait at another shard. */
  readonly shardEnd?: Uint8Array | undefined;
  /** The caller accepts events without values if it is far behind. */
  readonly mayOmitValues?: boolean | undefined;
}

export interface ShardHistory extends HistoryRequest {
  readonly shardId: ShardId;
  readonly generation: number;
  readonly budget?: ReadBudget | undefined;
}

export interface HistoryPage extends Changes {
  /** Without `upTo`, the page covers only the keys in this range. */
  readonly shard: KeyRange;
  /** The shard has applied no change after `position`. */
  readonly isLatest: boolean;
  /** The fraction of the history's size limit that the read has passed, including other keys. */
  readonly turnover: number;
  readonly omitsValues?: boolean | undefined;
  /** The shard was split off at `position`. Earlier changes are in the shard that ends here. */
  readonly originEnd?: Uint8Array | undefined;
}

export interface ShardCount {
  readonly shardId: ShardId;
  readonly generation: number;
  readonly range: KeyRange;
  /** Set by the restore of this backup, which counts keys that clients cannot read yet. */
  readonly backupId?: string | undefined;
}

export interface ShardRangeDelete extends Omit<ShardCount, 'backupId'> {
  readonly session: SessionStamp;
}

export type RestoreCall =
  | Exclude<RestoreChange, { readonly action: 'finish' }>
  /** If `end` is set, only a shard that ends there finishes. */
  | { readonly action: 'finish'; readonly backupId: string; readonly end?: Uint8Array | undefined }
  | { readonly action: 'split'; readonly backupId: string; readonly keys: readonly Uint8Array[] }
  | { readonly action: 'inspect' };

export interface ShardRestore {
  readonly shardId: ShardId;
  readonly generation: number;
  /** Any key in the shard. */
  readonly key: Uint8Array;
  readonly call: RestoreCall;
}

export interface RestoreOutcome {
  /** The shard's phase after the call. */
  readonly state: ShardPhase;
  /** The call covered the keys below this one. Except after a split, it is the shard's end. */
  readonly end: Uint8Array;
}

export interface ShardSplit {
  readonly shardId: ShardId;
  readonly generation: number;
  readonly key: Uint8Array;
}

export interface SplitOutcome {
  /** The shard that starts at the key. */
  readonly shardId: ShardId;
  /** The new shard that ends at the key, or NO_ID if no split was needed. */
  readonly leftShardId: ShardId;
}

export interface ShardWrite<Command = WriteCommand> {
  readonly shardId: ShardId;
  readonly command: Command;
}

/**
 * Any key request can fail with NOT_LEADER (with the leader), EPOCH_NOT_MATCH or SHARD_NOT_FOUND
 * (with the overlapping local shards), OVERLOADED, TIMEOUT, OUTCOME_UNKNOWN or SESSION_EXPIRED.
 */
export interface LocalStore {
  readonly storeId: StoreId;
  write(request: ShardWrite, deadline: number): Promise<WriteResult>;
  /** Fails with INVALID_ARGUMENT if the first key is in the shard but another key is not. */
  writeBatch(request: ShardWrite<BatchCommand>, deadline: number): Promise<BatchResult>;
  /** Proposes any command, and returns the state machine's result. */
  transact(request: ShardWrite<ShardCommand>, deadline: number): Promise<CommandResult>;
  get(request: ShardGet, deadline: number): Promise<GetResult>;
  /** Reads one page of one shard. `next` is set if the page or shard ends before the range does. */
  scan(request: ShardScan, deadline: number): Promise<ShardPage>;
  /** Counts a bounded number of keys in one shard. `next` has the same meaning as in `scan`. */
  count(request: ShardCount, deadline: number): Promise<CountResult>;
  /** Like `count`, but deletes the keys that it counts. */
  deleteRange(request: ShardRangeDelete, deadline: number): Promise<CountResult>;
  /** Reads the changes after a position, or fails with HISTORY_GONE. It calls `budget.run`. */
  history(request: ShardHistory, deadline: number): Promise<HistoryPage>;
  /** Scans forward, for a watch that then continues at the position. It calls `budget.run`. */
  list(request: ShardScan, deadline: number): Promise<ListedPage>;
  /** Splits the shard at the key, unless it starts there. Resolves once the split is applied. */
  split(request: ShardSplit, deadline: number): Promise<SplitOutcome>;
  /** Runs a step of a restore if the shard's phase accepts it. Ignores keys beyond the shard. */
  restore(request: ShardRestore, deadline: number): Promise<RestoreOutcome>;

  /** The initialised user shards with a local replica, in key order. */
  shards(): readonly LocalShard[];
  shard(shardId: ShardId): LocalShard | undefined;
  /** Called for every request, so it returns only what routing needs. */
  routeAt(key: Uint8Array): LocalRoute | undefined;

  /** The local replicas that are out of service until their groups replace them. */
  quarantined(): readonly QuarantinedShard[];

  /** Creates the local replica of one of the cluster's initial shards. Idempotent. */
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
  /** Takes a shard from one of its replicas, and deletes the local replicas that it supersedes. */
  acceptSuccessor(successor: ShardMeta): void;
}
