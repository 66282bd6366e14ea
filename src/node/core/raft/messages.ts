// The data types of Raft: what a replica stores, sends, and returns to its caller. Messages form a
// discriminated union in which each type has only the fields it uses.

import type { EntryId, LogIndex, ReplicaId, Term } from '../../../lib/kernel/ids.ts';

/** `empty` is the no-op that a new leader appends (Raft 8). `conf` is a configuration change. */
export type EntryKind = 'normal' | 'conf' | 'empty';

export interface Entry {
  readonly term: Term;
  readonly index: LogIndex;
  readonly kind: EntryKind;
  /** Mutable so that storage can replace it with an identical copy in its own buffer. */
  data: Uint8Array;
}

/** State that must be durable before any message that depends on it is sent (Raft figure 2). */
export interface HardState {
  readonly term: Term;
  /** The candidate that received this replica's vote in `term`, or NO_ID. */
  readonly vote: ReplicaId;
  readonly commit: LogIndex;
}

/** The members of a group. Learners receive the log but do not count toward any quorum. */
export interface ConfState {
  readonly voters: readonly ReplicaId[];
  readonly learners: readonly ReplicaId[];
}

/** A snapshot covers all entries up to `last`, and carries the configuration at that entry. */
export interface SnapshotMeta {
  readonly last: EntryId;
  readonly conf: ConfState;
}

interface Header {
  readonly from: ReplicaId;
  readonly to: ReplicaId;
  /** The sender's term. In a pre-vote, the term in which the sender would campaign. */
  readonly term: Term;
}

/** A follower's status, sent with every response to its leader. */
export interface FollowerReport {
  /** Set while the follower applies entries more slowly than they commit. */
  readonly backlog?: Backlog;
  /** The follower's node is shutting down. */
  readonly isStopping?: boolean;
}

export interface Backlog {
  readonly applied: LogIndex;
  /** The size of the entries after `applied`. */
  readonly bytes: number;
}

export interface PreVoteRequest extends Header {
  readonly type: 'pre-vote';
  readonly last: EntryId;
}
export interface PreVoteResponse extends Header {
  readonly type: 'pre-vote-response';
  readonly granted: boolean;
}
export interface VoteRequest extends Header {
  readonly type: 'vote';
  readonly last: EntryId;
  /** Set during a leader transfer: voters ignore the current leader's lease (thesis 3.10). */
  readonly isTransfer: boolean;
}
export interface VoteResponse extends Header {
  readonly type: 'vote-response';
  readonly granted: boolean;
}
export interface AppendRequest extends Header {
  readonly type: 'append';
  readonly previous: EntryId;
  readonly entries: readonly Entry[];
  readonly commit: LogIndex;
}
export interface AppendResponse extends Header, FollowerReport {
  readonly type: 'append-response';
  /**
   * The highest index known to match the leader's log or, in a rejection, the rejected
   * `previous.index`.
   */
  readonly index: LogIndex;
  /**
   * Set only in a rejection: the last entry at which the logs may still match (end of Raft 5.3).
   */
  readonly hint?: EntryId;
}
export interface HeartbeatRequest extends Header {
  readonly type: 'heartbeat';
  readonly commit: LogIndex;
  /** The latest read round that a response confirms, or 0 if none is pending. */
  readonly readSequence: number;
  /** The group is idle: a follower that has applied the entire log may hibernate. */
  readonly maySleep?: boolean;
}
export interface HeartbeatResponse extends Header, FollowerReport {
  readonly type: 'heartbeat-response';
  readonly readSequence: number;
  /** The sender has accepted the offer to hibernate and expects no further heartbeat. */
  readonly isAsleep?: boolean;
}
/** Never sent by Raft itself. The receiving store steps it once the snapshot data is durable. */
export interface SnapshotRequest extends Header {
  readonly type: 'snapshot';
  readonly snapshot: SnapshotMeta;
}
/** Tells the transferee to campaign immediately: the last step of a leader transfer. */
export interface TimeoutNow extends Header {
  readonly type: 'timeout-now';
}

export type SentMessage =
  | PreVoteRequest
  | PreVoteResponse
  | VoteRequest
  | VoteResponse
  | AppendRequest
  | AppendResponse
  | HeartbeatRequest
  | HeartbeatResponse
  | TimeoutNow;

/** Messages that `Raft.step` accepts. */
export type Message = SentMessage | SnapshotRequest;

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/** A batch of work for the caller. The comment on `Raft` describes how to process it. */
export interface Ready {
  /** Set if the term, vote or commit index changed. */
  readonly hardState?: HardState;
  /** If false, nothing depends on this Ready being durable, and its write may be deferred. */
  readonly mustSync: boolean;
  /** Entries to persist. They replace all stored entries from their first index on. */
  readonly entries: readonly Entry[];
  /** An accepted snapshot to install in place of the entire log and state. */
  readonly snapshot?: SnapshotMeta;
  /** May be sent before the write completes (thesis 10.2.1): appends, heartbeats, vote requests. */
  readonly messages: readonly SentMessage[];
  /** Must be sent only after this Ready is durable, because they acknowledge durable state. */
  readonly messagesAfterPersist: readonly SentMessage[];
  /** Entries to apply in order, exactly once. `Raft.redeliver` postpones a suffix of them. */
  readonly committed: readonly Entry[];
  /** Read rounds that a quorum has confirmed. Serve each once its `index` is applied. */
  readonly reads: readonly ReadState[];
  /** Read rounds that will never be confirmed because leadership was lost. */
  readonly droppedReads: readonly number[];
  /** Followers that need compacted entries. The caller must stream a snapshot to each. */
  readonly snapshotsWanted: readonly ReplicaId[];
}

export interface ReadState {
  readonly sequence: number;
  readonly index: LogIndex;
}
