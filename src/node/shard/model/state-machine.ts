// The interface between replication and the replicated state. A shard is a Raft group plus a state
// machine: KvMachine for user data, or ProphetMachine for Prophet's own group.

import type { KeyRange } from '../../../kernel/bytes.ts';
import type { EntryId } from '../../../kernel/ids.ts';

/** Read access to durable state. */
export interface StateReader {
  get(key: Uint8Array): Uint8Array | undefined;
  /** All entries of a small range, in key order. For use while loading, never while applying. */
  list(range: KeyRange): Promise<readonly { key: Uint8Array; value: Uint8Array }[]>;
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
 * `apply` must be synchronous and deterministic: no clock, no randomness, and no iteration order
 * that depends on history. It must return a result for a bad command instead of throwing, which
 * would crash every replica. In-memory state must be reproducible from what it flushes.
 */
export interface StateMachine {
  /** Loads the in-memory state from disk, at startup and after a snapshot is installed. */
  load(reader: StateReader): Promise<void>;
  /** Applies one command and returns the encoded result for the proposer. */
  apply(id: EntryId, command: Uint8Array, batch: ApplyBatch): Uint8Array;
  /**
   * Writes the unflushed state to the batch, which also carries the applied index. Between two
   * flushes, the engine holds the state as of the earlier one.
   */
  flush(batch: ApplyBatch): void;
  /** The engine key ranges that hold the entire state. A snapshot copies and replaces them. */
  stateRanges(): readonly KeyRange[];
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
