// What all roles of one replica share: who it is, its term and vote, the members, the log, the
// election timer and the outbox. Roles change it and return a Transition when the role itself ends.

import { assert } from '../../kernel/assert.ts';
import type { LogIndex, ReplicaId, Term } from '../../kernel/ids.ts';
import { NO_ID } from '../../kernel/ids.ts';
import { between, type Random } from '../../kernel/random.ts';
import type { Log } from './log.ts';
import type { ConfState, Entry, HardState, SentMessage } from './messages.ts';
import { Outbox } from './outbox.ts';

export interface RaftLimits {
  /** Entries of one append message; one entry is always sent, however large. */
  readonly messageBytesMax: number;
  /** Appends with entries that may be on their way to one follower. */
  readonly inflightMessagesMax: number;
  readonly inflightBytesMax: number;
  /** Proposals of a leader that are not committed yet; more are refused as busy. */
  readonly uncommittedBytesMax: number;
  /** Committed entries of one Ready; one entry is always handed out. */
  readonly applyBytesMax: number;
}

export interface RaftOptions {
  readonly id: ReplicaId;
  readonly random: Random;
  /** Election time-outs are drawn from [electionTicks, 2 * electionTicks). */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** The group may hibernate after so many ticks in which nothing happened; never if left out. */
  readonly quietTicks?: number;
  /**
   * A new commit index goes to followers with the next entries, or else with the next tick, which
   * spares each of them a message and a write (`skip_bcast_commit` of TiKV's raft-rs). When this is
   * left out it is broadcast at once.
   */
  readonly skipsCommitBroadcast?: boolean;
  /**
   * A read round goes only to the quorum that confirmed the last one first ("thrifty", in the words
   * of Paxos). If that does not answer, all are asked at the next tick.
   */
  readonly hasThriftyReads?: boolean;
  readonly limits: RaftLimits;
}

/** The role that a step leads to. Terms change before, in `Core`. */
export type Transition =
  | { readonly to: 'follower'; readonly leader: ReplicaId }
  | { readonly to: 'pre-candidate' }
  | { readonly to: 'candidate'; readonly isTransfer: boolean }
  | { readonly to: 'leader' };

/** Invariants: the term never falls; within a term the vote is given once. */
export class Core {
  readonly id: ReplicaId;
  readonly options: RaftOptions;
  readonly log: Log;
  readonly timer: ElectionTimer;
  readonly outbox = new Outbox();
  /** The newest number of a read round, so that it goes on over leaderships. */
  readSequence = 0;
  /** True while an accepted snapshot is on its way to the disk. */
  isInstalling = false;
  #conf: ConfState;
  #peers: readonly ReplicaId[];
  #term: Term;
  #vote: ReplicaId;
  /** What the disk holds of term and vote. */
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
   * False for a replica that knows no members. The first members of a group stand in no entry, so
   * that it can begin only from a snapshot, even where the log reaches back to its first entry.
   */
  get isInitialised(): boolean {
    return this.#conf.voters.length > 0;
  }

  isVoter(id: ReplicaId): boolean {
    return this.#conf.voters.includes(id);
  }

  /** The vote for oneself counts once no crash can make it forgotten. */
  hasDurableVoteForSelf(): boolean {
    return this.#durable.term === this.#term && this.#durable.vote === this.id;
  }

  /** Whether this replica may ask for votes at all. */
  canCampaign(): boolean {
    if (!this.isVoter(this.id)) return false;
    // Someone who is about to change the members must not lead by the old ones (etcd#7625).
    if (this.log.hasUnappliedConf()) return false;
    return !this.isInstalling && !this.outbox.hasSnapshot;
  }

  /** A newer term was seen, in which no vote is given yet. */
  enterTerm(term: Term): void {
    assert(term > this.#term, () => `Term ${term} is not newer than ${this.#term}`);
    this.#term = term;
    this.#vote = NO_ID;
  }

  voteFor(id: ReplicaId): void {
    assert(
      this.#vote === NO_ID || this.#vote === id,
      () => `Cannot vote for ${id} in term ${this.#term} as the vote went to ${this.#vote}`,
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

  /** What every message begins with, in the present term. */
  header(to: ReplicaId): { from: ReplicaId; to: ReplicaId; term: Term } {
    return { from: this.id, to, term: this.#term };
  }

  /** All members but oneself, ascending, so that a run repeats exactly. */
  peers(): readonly ReplicaId[] {
    return this.#peers;
  }

  /** Entries of the present term at the end of the log, ready to be appended. */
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

/**
 * When a replica that hears no leader may try to become one. The time-out is drawn anew for each
 * attempt, so that two replicas do not collide for ever (Raft 5.2). The same clock holds the lease:
 * for one election time-out after hearing a leader, no other candidate is supported (thesis 4.2.3).
 */
class ElectionTimer {
  readonly #options: RaftOptions;
  #timeout = 0;
  #remaining = 0;
  #lease = 0;

  constructor(options: RaftOptions) {
    this.#options = options;
    this.reset();
  }

  /** True while the leader was heard within one election time-out. */
  get isLeased(): boolean {
    return this.#lease > 0;
  }

  /** A new role begins: a new time-out, and no lease. */
  reset(): void {
    const ticks = this.#options.electionTicks;
    this.#timeout = between(this.#options.random, ticks, 2 * ticks - 1);
    this.#remaining = this.#timeout;
    this.#lease = 0;
  }

  /** Wait the whole time-out again, as after giving a vote. */
  restart(): void {
    this.#remaining = this.#timeout;
  }

  leaderContacted(): void {
    this.restart();
    this.#lease = this.#options.electionTicks;
  }

  /** The leader is known to be gone: try soon, though not all replicas at the same tick. */
  lostLeader(): void {
    this.#lease = 0;
    const soon = between(this.#options.random, 1, 2 * this.#options.heartbeatTicks);
    this.#remaining = Math.min(this.#remaining, soon);
  }

  /**
   * So many ticks went by uncounted. Of the time-out one is left, so that a tick finds it passed.
   */
  skip(ticks: number): void {
    this.#lease = Math.max(this.#lease - ticks, 0);
    this.#remaining = Math.max(this.#remaining - ticks, 1);
  }

  /** True when the time-out has passed. */
  tick(): boolean {
    this.#lease = Math.max(this.#lease - 1, 0);
    this.#remaining = Math.max(this.#remaining - 1, 0);
    return this.#remaining === 0;
  }
}
