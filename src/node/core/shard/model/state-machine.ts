// The interface between replication and the replicated state. A shard is a Raft group plus a state
// machine, and this file is all that the core knows about the latter (ADR 0059).

import type { KeyRange } from '../../../../lib/kernel/bytes.ts';
import type { EntryId, ReplicaId, ShardId, Term } from '../../../../lib/kernel/ids.ts';
import type { Steps } from '../../../../lib/kernel/steps.ts';
import type { Epoch, ShardMeta } from './shard-meta.ts';

/** What the core must know about a kind of shard without having a replica of it. */
export interface ShardKind<Machine extends StateMachine = StateMachine> {
  /** `meta` returns the shard as of the entry being applied. */
  create(shardId: ShardId, meta: () => ShardMeta): Machine;
  /**
   * The engine key ranges that hold the entire state, in records of `storage/checksum.ts`. A
   * snapshot copies and replaces them.
   */
  stateRanges(meta: ShardMeta): readonly KeyRange[];
  /** The engine key range that `takeDeletedBytes` refers to. Defaults to the shard's user keys. */
  valueRange?(meta: ShardMeta): KeyRange;
  /** True if the command adds data. A follower whose disk is full rejects such a command. */
  addsData(command: Uint8Array): boolean;
}

/** Must return the same object for all shards of a kind, on every node. */
export type KindOf = (meta: ShardMeta) => ShardKind;

/** Read access to durable state. */
export interface StateReader {
  get(key: Uint8Array): Uint8Array | undefined;
  /** All entries of a small range, in key order. For use while loading, never while applying. */
  list(range: KeyRange): Promise<readonly { key: Uint8Array; value: Uint8Array }[]>;
  /** Like `list`, but in pages, for a range of any size. */
  pages(range: KeyRange): AsyncIterable<readonly { key: Uint8Array; value: Uint8Array }[]>;
}

/**
 * The write batch of one turn. `get` sees the batch's own writes. Its state becomes durable
 * atomically, together with the applied index (lesson 1).
 */
export interface ApplyBatch {
  get(key: Uint8Array): Uint8Array | undefined;
  /** `inLog` marks Raft log data, as opposed to applied state (see `WriteOperation`). */
  put(key: Uint8Array, value: Uint8Array, inLog?: boolean): void;
  delete(key: Uint8Array, inLog?: boolean): void;
}

/**
 * `apply` must be deterministic and never wait: no clock, no randomness, and no iteration order
 * that depends on history. It must return a result for a bad command instead of throwing, which
 * would crash every replica. In-memory state must be reproducible from what it flushes.
 */
export interface StateMachine {
  /** Loads the in-memory state from disk, at startup and after a snapshot is installed. */
  load(reader: StateReader): Promise<void>;
  /**
   * Applies one command and returns the encoded result for the proposer. Steps may be spread over
   * several turns. Reads run between them, but no other command and no `flush`.
   */
  apply(id: EntryId, command: Uint8Array, batch: ApplyBatch): Uint8Array | Steps<Uint8Array>;
  /**
   * Writes the unflushed state to the batch, which also carries the applied index. Between two
   * flushes, the engine holds the state as of the earlier one.
   */
  flush(batch: ApplyBatch): void;

  /** Must be set if `apply` returns steps. */
  readonly appliesInSteps?: boolean;
  /** Called when a turn ends within a command. The machine may write records that `load` skips. */
  spill?(batch: ApplyBatch): void;
  /** Called after the last command of each entry. */
  endEntry?(batch: ApplyBatch): void;
  /** Returns the events since the last call. The store passes them to this kind's services. */
  takeEvents?(): readonly unknown[];
  /** Called when the group hibernates. The machine may free memory that it can reload. */
  hibernate?(): void;
  /** Returns a command that replicates the state that only this term's leader holds, if any. */
  leaderState?(term: Term): Uint8Array | undefined;
  /** The size of the user's data. */
  readonly counters?: { readonly sizeBytes: number; readonly keys: number };
  /** The size to which the data may grow. It is only reported: the machine enforces it. */
  readonly quotaBytes?: number;
  readonly unflushedBytes?: number;
  /**
   * The memory that grows with the state, such as an index. It may differ between replicas, so no
   * result of `apply` may depend on it.
   */
  readonly memoryBytes?: number;
  /** The part of `memoryBytes` that is free, but that only this machine can reuse. */
  readonly spareBytes?: number;
  /** The shard gets its own share of a store that is short of space. All others share one. */
  readonly isOwnTenant?: boolean;
  /** True while such a shard has no tenant. The store then reserves nothing for it. */
  readonly isVacant?: boolean;
  /** The bytes deleted since the last call. A hint for compaction, which a restart loses. */
  takeDeletedBytes?(): number;
  /** The most log that a leader retains for a snapshot's receiver. Set it if state can be large. */
  readonly catchUpBytesMax?: number;
  /** While true, the replica compacts log entries as soon as all members have them. */
  readonly isBulkLoading?: boolean;
  /** Absent if the shard neither splits nor merges. */
  readonly resizing?: Resizing;
}

/** A state machine's side of splits and merges. */
export interface Resizing {
  /** A frozen shard is being merged, and serves no requests (ADR 0053). */
  readonly isFrozen: boolean;
  /** True for a command that gets its own entry and is applied by `Resizing.apply`. */
  handles(command: Uint8Array): boolean;
  /** Like `StateMachine.apply`, but may change the shard itself. */
  apply(id: EntryId, command: Uint8Array, shard: ShardEditor): Uint8Array;
  /** The engine key ranges that the target of a merge will scan, and that may hold tombstones. */
  sharedRanges(): readonly KeyRange[];
}

/** Changes a shard's metadata in the same batch as its state. */
export interface ShardEditor {
  readonly batch: ApplyBatch;
  /** Returns false, and changes nothing, if the plan does not match the shard's epoch or range. */
  split(plan: SplitPlan, state: SplitState): boolean;
  /**
   * Calls `absorb` and grows the range. If the store must first delete the other replicas in that
   * range, it does neither, and the entry is applied again later.
   */
  merge(merged: ShardMeta, absorb: () => void): void;
  /** Flushes the state in this turn, and notifies the services and Prophet. */
  reportChange(): void;
}

/** Divides a machine's state in a split. Both methods are called before the range shrinks. */
export interface SplitState {
  /**
   * Writes the state of a new shard. It is skipped if this store gets no replica of the shard, and
   * for a shard of another kind, which starts empty.
   */
  splitOff(created: ShardMeta, part: SplitPart): void;
  shrinkTo(rest: ShardMeta): void;
}

/** A -> B1, B2, …, A'. Each new shard ends at its split key, and the last part keeps the old id. */
export interface SplitPlan {
  readonly epoch: Epoch;
  /** In ascending key order, all inside the shard. */
  readonly parts: readonly SplitPart[];
}

export interface SplitPart {
  /** The split key: the exclusive end of this shard and the start of the next. */
  readonly end: Uint8Array;
  readonly shardId: ShardId;
  /** One id per replica of the parent shard, in the order of its metadata. */
  readonly replicaIds: readonly ReplicaId[];
  /** Measured by the leader when it chose the keys. Later writes are counted toward the parent. */
  readonly sizeBytes: number;
  readonly keys: number;
}

/**
 * The client interface of a Raft group, which Prophet runs on. Errors: NOT_LEADER (with a hint),
 * OVERLOADED, and TIMEOUT or OUTCOME_UNKNOWN if a proposal may or may not have been committed.
 */
export interface ReplicatedGroup {
  /** Resolves with the result of `apply` once the command is committed and applied locally. */
  propose(command: Uint8Array, deadline: number): Promise<Uint8Array>;
  /** Resolves once all entries committed before the call are applied locally (ReadIndex). */
  barrier(deadline: number): Promise<void>;
  status(): GroupStatus;
}

export interface GroupStatus {
  /** True on a leader that has applied an entry of its own term, and so has the latest state. */
  readonly isReadyLeader: boolean;
  readonly term: number;
  /** Replica id of the leader, NO_ID when unknown. */
  readonly leader: number;
}
