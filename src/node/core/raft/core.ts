// The state that all roles of a replica share: id, term, vote, configuration, log, election timer
// and outbox. A role mutates this state, and returns a Transition to change to another role.

import { assert } from '../../../lib/kernel/assert.ts';
import type { LogIndex, ReplicaId, Term } from '../../../lib/kernel/ids.ts';
import { NO_ID } from '../../../lib/kernel/ids.ts';
import type { Random } from '../../../lib/kernel/random.ts';
import { ElectionTimer, type ElectionTiming } from './election-timer.ts';
import type { Log } from './log.ts';
import type { ConfState, Entry, HardState, SentMessage } from './messages.ts';
import { Outbox } from './outbox.ts';

export interface RaftLimits {
  /** Maximum size of the entries in one append. A single larger entry is still sent. */
  readonly messageBytesMax: number;
  /** Maximum number of unacknowledged, non-empty appends per follower. */
  readonly inflightMessagesMax: number;
  /** Maximum size of a follower's in-flight entries plus its reported `Backlog`. */
  readonly inflightBytesMax: number;
  /** Maximum size of a leader's uncommitted and unapplied entries. Beyond it, Raft is busy. */
  readonly uncommittedBytesMax: number;
  /** Maximum size of the committed entries in one Ready. A single larger entry still passes. */
  readonly applyBytesMax: number;
}

export interface RaftOptions extends ElectionTiming {
  readonly id: ReplicaId;
  readonly random: Random;
  /** Idle ticks after which the group may hibernate. Omit it to disable hibernation. */
  readonly quietTicks?: number;
  /**
   * Sends a new commit index with the next append or heartbeat instead of broadcasting it
   * (`skip_bcast_commit` in TiKV's raft-rs). A follower that has acknowledged entries since the
   * last heartbeat does not get the next one, and it does not respond to a mere commit index.
   */
  readonly skipsCommitBroadcast?: boolean;
  readonly limits: RaftLimits;
}

/** The role that a step leads to. `Core` handles term changes separately. */
export type Transition =
  | { readonly to: 'follower'; readonly leader: ReplicaId }
  | { readonly to: 'pre-candidate' }
  | { readonly to: 'candidate'; readonly isTransfer: boolean }
  | { readonly to: 'leader' };

/** Invariants: the term never decreases, and the replica votes at most once per term. */
export class Core {
  readonly id: ReplicaId;
  readonly options: RaftOptions;
  readonly log: Log;
  readonly timer: ElectionTimer;
  readonly outbox = new Outbox();
  /** The latest read round number. It is kept here so that it keeps growing across terms. */
  readSequence = 0;
  /** True while an accepted snapshot is being written to disk. */
  isInstalling = false;
  /** True once the node has begun to shut down. */
  isStopping = false;
  /** True if the replica has let a rival go first, in this term and since it last had a leader. */
  hasYielded = false;
  #conf: ConfState;
  #peers: readonly ReplicaId[];
  #term: Term;
  #vote: ReplicaId;
  /** The last hard state known to be durable. */
  #durable: HardState;

  constructor(options: RaftOptions, state: { hardState: HardState; conf: ConfState; log: Log }) {
    this.id = options.id;
    this.options = options;
    this.log = state.log;
    this.timer = new ElectionTimer(options);
    this.#conf = state.conf;
    this.#peers = peersOf(options.id, state.conf);
    this.#term = state.hardState.term;
    this.#vote = state.hardState.vote;
    this.#durable = state.hardState;
  }

  get term(): Term {
    return this.#term;
  }

  get vote(): ReplicaId {
    return this.#vote;
  }

  get conf(): ConfState {
    return this.#conf;
  }

  get hardState(): HardState {
    return { term: this.#term, vote: this.#vote, commit: this.log.commit };
  }

  /**
   * False for a replica that has no configuration. No log entry records a group's initial members,
   * so such a replica needs a snapshot even if the leader's log has never been compacted.
   */
  get isInitialised(): boolean {
    return this.#conf.voters.length > 0;
  }

  isVoter(id: ReplicaId): boolean {
    return this.#conf.voters.includes(id);
  }

  /** A candidate counts its own vote only once the vote is durable. */
  hasDurableVoteForSelf(): boolean {
    return this.#durable.term === this.#term && this.#durable.vote === this.id;
  }

  /** Whether this replica is eligible to start an election. */
  canCampaign(): boolean {
    if (!this.isVoter(this.id)) return false;
    // Campaigning with an unapplied configuration change would use a stale quorum (etcd#7625).
    if (this.log.hasUnappliedConf()) return false;
    return !this.isInstalling && !this.outbox.hasSnapshot;
  }

  /** True if this replica could not serve as leader now: it is stopping or has a backlog. */
  get avoidsLeadership(): boolean {
    return this.isStopping || this.log.hasBacklog;
  }

  /** Advances to a higher term and clears the vote. */
  enterTerm(term: Term): void {
    assert(term > this.#term, () => `Term ${term} is not newer than ${this.#term}`);
    this.#term = term;
    this.#vote = NO_ID;
    this.hasYielded = false;
  }

  voteFor(id: ReplicaId): void {
    assert(
      this.#vote === NO_ID || this.#vote === id,
      () => `Cannot vote for ${id} in term ${this.#term}: already voted for ${this.#vote}`,
    );
    this.#vote = id;
  }

  changeMembers(conf: ConfState): void {
    this.#conf = conf;
    this.#peers = peersOf(this.id, conf);
  }

  saved(hardState: HardState): void {
    this.#durable = hardState;
  }

  send(message: SentMessage): void {
    this.outbox.send(message);
  }

  header(to: ReplicaId): { from: ReplicaId; to: ReplicaId; term: Term } {
    return { from: this.id, to, term: this.#term };
  }

  /** All other members, sorted by id so that runs are deterministic. */
  peers(): readonly ReplicaId[] {
    return this.#peers;
  }

  /** Builds entries of the current term that follow the last log entry, without appending them. */
  entriesAtEnd(kind: Entry['kind'], data: readonly Uint8Array[]): Entry[] {
    const first: LogIndex = this.log.last.index + 1;
    return data.map((bytes, offset) => ({
      term: this.#term,
      index: first + offset,
      kind,
      data: bytes,
    }));
  }
}

function peersOf(id: ReplicaId, { voters, learners }: ConfState): readonly ReplicaId[] {
  return [...voters, ...learners].filter((peer) => peer !== id).sort((a, b) => a - b);
}
