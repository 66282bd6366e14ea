// One replica of one shard: a Raft core, a state machine, and everybody who waits for them. It does
// no I/O: the store loop tells it what happens, has it `collect` what that led to into the batch of
// a turn, and calls `finish` once that batch is durable. `raft/raft.ts` explains the core's side.
//
// Invariants:
// - What is applied, the applied index and the shard's meta are in one batch (lesson 1).
// - A writer is answered only after its entry was committed; a reader only reads what is applied
//   here.
// - While a snapshot is being installed the replica takes part in nothing.

import { assert, must } from '../../kernel/assert.ts';
import type { Clock } from '../../kernel/clock.ts';
import { MatrixError, type RouteHint } from '../../kernel/errors.ts';
import {
  type EntryId,
  type LogIndex,
  NO_ID,
  type ReplicaId,
  type ShardId,
} from '../../kernel/ids.ts';
import type { Observer } from '../../kernel/observer.ts';
import type { Random } from '../../kernel/random.ts';
import type { Ready, SentMessage, SnapshotRequest } from '../raft/messages.ts';
import { type ProposeResult, Raft, type RaftStatus } from '../raft/raft.ts';
import { Applier, type ReplicaMachine } from './applier.ts';
import { type ConfChange, committedRemoval, encodeConfChange } from './conf-change.ts';
import { FlushSchedule } from './flush-schedule.ts';
import { encodeCommand, type SplitCommand } from './kv/commands.ts';
import { LogCompactor, type LogLimits } from './log-compaction.ts';
import type { StoredLog } from './log-store.ts';
import { confStateOf, emptyMeta, replicaById, type ShardMeta } from './model/shard-meta.ts';
import { PendingReads, type Reader } from './pending-reads.ts';
import { Proposals, type Waiter } from './proposals.ts';
import { ReadyWriter, withoutVoidVotes } from './ready-writer.ts';
import { type MetaRecord, putApplyState, putMeta } from './shard-records.ts';
import type { Effect, Turn } from './turn.ts';

/** In ticks of the store: `RaftOptions` says what each of them does. */
export interface ReplicaTiming {
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  readonly quietTicks?: number;
  readonly skipsCommitBroadcast?: boolean;
  readonly hasThriftyReads?: boolean;
}

export interface ReplicaOptions {
  /** Absent for a replica that knows its id only, because a message for it came first. */
  readonly record?: MetaRecord;
  readonly shardId: ShardId;
  readonly replicaId: ReplicaId;
  readonly log: StoredLog;
  /** Builds the state machine over the range and epoch as of the entry being applied. */
  readonly machine: (meta: () => ShardMeta) => ReplicaMachine;
  readonly timing: ReplicaTiming;
  readonly limits: LogLimits;
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
}

/** So much of what is applied may be in the state machine only. */
const FLUSH_BYTES = 512 * 1024;
/** How long after its start a replica may elect early. */
const EARLY_ELECTION_MS = 5000;

export class Replica {
  readonly shardId: ShardId;
  readonly replicaId: ReplicaId;
  readonly machine: ReplicaMachine;
  readonly #raft: Raft;
  readonly #log: LogCompactor;
  readonly #applier: Applier;
  readonly #clock: Clock;
  readonly #limits: LogLimits;
  readonly #observer: Observer;
  readonly #proposals: Proposals;
  readonly #reads = new PendingReads();
  /** Taken in by `collect`, and not yet known to be on disk. */
  #ready: Ready | undefined;
  readonly #writer: ReadyWriter;
  readonly #flushes = new FlushSchedule();
  /** The engine has the state as of here: what scans and snapshots see. */
  #flushed: EntryId;
  /** The same, with what this turn takes there. */
  #flushing: EntryId;
  /** Of the snapshot that came last: it becomes `meta` if the core takes that snapshot. */
  #incoming: ShardMeta | undefined;
  /** True while the core does not take reads yet: asking again waits for its next Ready. */
  #readsWait = false;
  #isInstalling = false;
  #isClosed = false;
  /** What `collect` saw last, to notice a change by. */
  #leaderSeen: { readonly leader: ReplicaId; readonly term: number } = { leader: NO_ID, term: 0 };
  #leaderlessSince: number | undefined;
  #hasSeenLeader = false;
  #leaderSince: number;
  /** To whom snapshots are on their way, and as of which index: the log is kept from there. */
  readonly #snapshotsSending = new Map<ReplicaId, LogIndex>();

  constructor(options: ReplicaOptions) {
    const { record, log } = options;
    this.shardId = options.shardId;
    this.replicaId = options.replicaId;
    this.#clock = options.clock;
    this.#limits = options.limits;
    this.#observer = options.observer;
    const last = log.entries.at(-1) ?? log.truncated;
    this.#writer = new ReadyWriter(options.shardId, last.index);
    this.#flushed = log.applied;
    this.#flushing = log.applied;
    this.#leaderlessSince = options.clock.now();
    this.#leaderSince = options.clock.now();
    const meta = record?.meta ?? emptyMeta(options.shardId);
    this.#raft = new Raft(
      { id: options.replicaId, random: options.random, ...options.timing, limits: options.limits },
      { ...log, conf: confStateOf(meta.replicas), applied: log.applied.index },
    );
    const { shardId, limits } = options;
    this.#log = new LogCompactor({ shardId, limits, raft: this.#raft });
    const notLeader = (): MatrixError => this.notLeader();
    this.#proposals = new Proposals({ shardId, raft: this.#raft, limits, notLeader });
    this.#applier = new Applier({
      replicaId: options.replicaId,
      meta,
      raft: this.#raft,
      proposals: this.#proposals,
      applied: log.applied,
      machine: options.machine,
    });
    this.machine = this.#applier.machine;
  }

  // ---- what happens to the replica --------------------------------------------------------------

  receive(message: SentMessage): void {
    if (!this.#isReplacing) this.#raft.step(message);
  }

  /** The content of this snapshot lies staged; the core decides whether it is wanted. */
  receiveSnapshot(message: SnapshotRequest, meta: ShardMeta): void {
    if (this.#isReplacing) return;
    this.#incoming = meta;
    this.#raft.step(message);
  }

  tick(): void {
    const now = this.#clock.now();
    this.#proposals.expire(now);
    this.#reads.expire(now);
    if (this.#isInstalling) return;
    this.#raft.tick();
    if (this.#raft.leader === NO_ID) this.#leaderlessSince ??= now;
    this.#flushes.tick(now);
  }

  /** Queues a command for the next turn. The waiter gets the encoded result of `apply`. */
  propose(bytes: Uint8Array, waiter: Waiter<Uint8Array>, isUrgent = false, callId?: string): void {
    if (this.#isClosed) waiter.reject(this.notLeader());
    else this.#proposals.add({ bytes, waiter, isUrgent, callId });
  }

  /** Queues a reader: it is let through once everything committed by now is applied here. */
  read(waiter: Reader): void {
    if (this.#isClosed) {
      waiter.reject(this.notLeader());
      return;
    }
    if (this.#reads.size >= this.#limits.readsMax) {
      waiter.reject(
        new MatrixError('OVERLOADED', `Shard ${this.shardId} has too many reads waiting`),
      );
      return;
    }
    this.#reads.add(waiter);
  }

  proposeSplit(command: SplitCommand, waiter: Waiter<Uint8Array>): void {
    this.propose(encodeCommand(command), waiter, true);
  }

  proposeConf(change: ConfChange): ProposeResult {
    return this.#raft.proposeConf(encodeConfChange(change));
  }

  transferLeader(to: ReplicaId): boolean {
    return this.#raft.transferLeader(to);
  }

  campaign(): void {
    this.#raft.campaign();
  }

  /**
   * Just started and without a leader: whoever is there elects at once instead of after a whole
   * time-out. Pre-vote keeps this from disturbing a leader that is alive.
   */
  electEarly(): void {
    if (this.#hasSeenLeader || this.leaderlessMs > EARLY_ELECTION_MS) return;
    this.#raft.leaderLost();
  }

  /** The leader's process is gone: no need to wait for the whole time-out. */
  leaderLost(): void {
    this.#raft.leaderLost();
  }

  peerUnreachable(replicaId: ReplicaId): void {
    this.#raft.reportUnreachable(replicaId);
  }

  /** Somebody who applied it shows the next list of members: see `committedRemoval`. */
  learnMembers(proof: ShardMeta): void {
    const { meta, replicaId } = this;
    const index = committedRemoval(proof, { meta, replicaId, unapplied: this.#raft.unapplied() });
    if (index !== undefined) this.#raft.learnCommit(index);
  }

  snapshotStarted(to: ReplicaId): void {
    this.#snapshotsSending.set(to, this.#flushed.index);
  }

  /** The log stays held for one that is still on its way from an earlier term. */
  snapshotDeclined(to: ReplicaId): void {
    this.#raft.reportSnapshot(to, { ok: false });
  }

  snapshotEnded(to: ReplicaId, isDelivered: boolean): void {
    const index = this.#snapshotsSending.get(to) ?? 0;
    this.#snapshotsSending.delete(to);
    this.#raft.reportSnapshot(to, isDelivered ? { ok: true, index } : { ok: false });
  }

  /** After a time in which no ticks were needed; `missedTicks` of them have passed all the same. */
  wake(missedTicks: number): void {
    this.#raft.wake(missedTicks);
  }

  /** What is applied reaches the engine with its next turn, for whoever reads there. */
  requestFlush(): void {
    this.#flushes.request();
  }

  broadcastHeartbeat(): void {
    this.#raft.broadcastHeartbeat();
  }

  /** Leaves the log no more than such a window this once, as the store is short of memory. */
  compactLog(windowBytes: number): void {
    this.#log.compactTo(windowBytes, [...this.#snapshotsSending.values()]);
  }

  /**
   * Rejects everybody who waits: the replica goes away, or the node stops. It works no more. Writes
   * that are in the log may yet be committed by others, and their outcome is unknown.
   */
  close(error: MatrixError): void {
    this.#isClosed = true;
    this.#proposals.close(error);
    this.#reads.abandon(error);
  }

  // ---- its turn ---------------------------------------------------------------------------------

  hasWork(): boolean {
    if (this.#isInstalling || this.#isClosed || this.#applier.isRemoved) return false;
    const canRead = this.#reads.hasQueued && !this.#readsWait;
    const hasOwn = this.#proposals.areQueued || this.#log.isDue || this.#flushes.isDue;
    return canRead || hasOwn || this.#raft.hasReady();
  }

  /**
   * Puts everything that is to be written into the turn. True when it took part: then `finish` must
   * follow.
   */
  collect(turn: Turn): boolean {
    this.#proposals.proposeQueued();
    if (this.#reads.hasQueued) this.#startReadRound();
    this.#noticeLeader(turn);
    if (!this.#raft.hasReady()) return this.#flushIfDue(turn);
    const taken = this.#raft.ready();
    const ready = this.isInitialised ? taken : withoutVoidVotes(taken);
    this.#ready = ready;
    this.#writer.write(ready, turn.batch);
    for (const message of ready.messages) turn.send(this.shardId, message);
    for (const to of ready.snapshotsWanted) {
      turn.effect({ type: 'snapshot-wanted', shardId: this.shardId, to });
    }
    if (ready.snapshot !== undefined) {
      this.#beginInstall(ready.snapshot.last, turn);
      return true;
    }
    for (const read of ready.reads) this.#reads.confirm(read.sequence, read.index);
    if (ready.droppedReads.length > 0) this.#reads.abandon(this.notLeader());
    this.#apply(ready, turn);
    // Readers need not wait for this disk. What is applied is committed: a majority has the entries
    // on disk, and so has every later leader (Raft 5.4). A crash takes the applied state of this
    // node back, but not the entries. Before anybody reads here again, this or another replica has
    // to lead, to commit an entry of its own term, and to apply all up to there (ADR 0006).
    this.#reads.serve(this.#applier.applied.index, { isFlushed: false });
    return true;
  }

  /** The batch of the turn is on disk: the messages that had to wait for that leave now. */
  finish(send: (shardId: ShardId, message: SentMessage) => void): void {
    // Whoever was closed while the turn was on its way says nothing any more.
    if (this.#isInstalling || this.#isClosed) return;
    const ready = this.#ready;
    this.#ready = undefined;
    this.#flushed = this.#flushing;
    if (ready !== undefined) this.#raft.persisted();
    const { index } = this.#applier.applied;
    this.#raft.applied(index);
    // `Applier.apply` stops behind some entries.
    const handedOut = ready?.committed.at(-1)?.index ?? 0;
    if (handedOut > index) this.#raft.redeliver(index);
    for (const message of ready?.messagesAfterPersist ?? []) send(this.shardId, message);
    this.#reads.serve(this.#flushed.index, { isFlushed: true });
  }

  #startReadRound(): void {
    const round = this.#raft.readIndex();
    if (round.type === 'accepted') this.#reads.startRound(round.sequence);
    else if (round.type === 'not-leader') this.#reads.abandon(this.notLeader());
    // A new leader is ready as soon as something of its term is committed: that brings another
    // turn.
    this.#readsWait = round.type === 'not-ready';
  }

  #noticeLeader(turn: Turn): void {
    const { leader, term } = this.#raft;
    const seen = this.#leaderSeen;
    if (seen.leader === leader && seen.term === term) return;
    this.#leaderSeen = { leader, term };
    if (leader === NO_ID) this.#leaderlessSince ??= this.#clock.now();
    else this.#leaderlessSince = undefined;
    if (seen.leader === this.replicaId) {
      this.#proposals.abandon(this.#leaderHint());
      this.#reads.abandon(this.notLeader());
    }
    if (leader === NO_ID) return;
    this.#hasSeenLeader = true;
    if (leader === this.replicaId) this.#leaderSince = this.#clock.now();
    if (leader === this.replicaId || seen.leader === this.replicaId) {
      turn.effect({ type: 'changed', shardId: this.shardId } satisfies Effect);
    }
    this.#observer.log.info({ shard: this.shardId, leader, term }, 'Shard has a leader');
    this.#observer.metrics.count('matrixkv_raft_leader_changes_total');
  }

  #apply(ready: Ready, turn: Turn): void {
    if (ready.committed.length > 0) {
      this.#applier.apply(ready.committed, turn);
      if (this.#applier.isRemoved) return;
      this.#flushes.applied(this.#clock.now());
    }
    this.#flushIfDue(turn);
  }

  /**
   * True when the state goes to the engine with this turn. An entry may leave the log only together
   * with the state that has come of it.
   */
  #flushIfDue(turn: Turn): boolean {
    const isCompacted = this.#log.compact(turn, [...this.#snapshotsSending.values()]);
    if (!isCompacted && !this.#isFlushDue()) return false;
    this.#applier.flush(turn.batch);
    this.#noticeDeletions(turn);
    this.#flushes.flushed();
    this.#flushing = this.#applier.applied;
    const state = { applied: this.#flushing, truncated: this.#raft.truncated };
    putApplyState(turn.batch, this.shardId, state);
    return true;
  }

  #isFlushDue(): boolean {
    if (!this.#flushes.isUnflushed) return false;
    const { type, machine } = this.machine;
    const isFull = type === 'data' && machine.unflushedBytes >= FLUSH_BYTES;
    const isRead = this.#reads.wantEngine(this.#applier.applied.index);
    return isFull || isRead || this.#flushes.isDue || this.#applier.wantsFlush;
  }

  #noticeDeletions(turn: Turn): void {
    if (this.machine.type !== 'data') return;
    const bytes = this.machine.machine.takeDeletedBytes();
    if (bytes > 0) turn.effect({ type: 'data-deleted', shardId: this.shardId, bytes });
  }

  // ---- a snapshot takes the place of log and state ----------------------------------------------

  /**
   * From the moment when a snapshot is accepted nothing more is taken in: what a leader appends
   * behind it would be confirmed, and then be cleared with the rest of the old log.
   */
  get #isReplacing(): boolean {
    return this.#isInstalling || this.#raft.hasSnapshot;
  }

  #beginInstall(last: EntryId, turn: Turn): void {
    const meta = must(this.#incoming, 'An accepted snapshot came with its meta');
    this.#isInstalling = true;
    turn.checkpoint();
    putMeta(turn.batch, {
      state: 'applying',
      meta,
      replicaId: this.replicaId,
      minReplicaId: this.replicaId,
      ...(this.isInitialised && { replaced: this.meta }),
    });
    const snapshot = { last, conf: confStateOf(meta.replicas) };
    turn.effect({ type: 'install', shardId: this.shardId, snapshot });
  }

  /**
   * The staged snapshot has replaced log and state on disk, and the machine was loaded from it.
   * Ends the turn that began the installation.
   */
  installed(last: EntryId, send: (shardId: ShardId, message: SentMessage) => void): void {
    assert(this.#isInstalling, () => `Shard ${this.shardId} has no snapshot to finish`);
    this.#isInstalling = false;
    const meta = must(this.#incoming, 'An installed snapshot came with its meta');
    this.#incoming = undefined;
    this.#applier.restart(meta, last);
    this.#flushing = last;
    this.#flushes.flushed();
    this.#writer.restart(last.index);
    this.finish(send);
  }

  // ---- what others may know of it ---------------------------------------------------------------

  get meta(): ShardMeta {
    return this.#applier.meta;
  }

  /** False until the replica knows its range and members. */
  get isInitialised(): boolean {
    return this.meta.replicas.length > 0;
  }

  get isInstalling(): boolean {
    return this.#isInstalling;
  }

  get isLeader(): boolean {
    return this.#raft.role === 'leader';
  }

  /**
   * At a leader that has applied an entry of its own term, and flushed that: then its state is the
   * newest (Raft 8). The core's `isReadReady` is true earlier, once that entry is committed.
   */
  get hasAppliedOwnTerm(): boolean {
    return this.isLeader && this.#flushed.term === this.#raft.term;
  }

  /** The leader as far as this replica knows it, NO_ID when it knows none. */
  get leader(): ReplicaId {
    return this.#raft.leader;
  }

  get term(): number {
    return this.#raft.term;
  }

  /** The engine has the state as of here. */
  get flushed(): EntryId {
    return this.#flushed;
  }

  /** When this replica last became leader, or was made: silence of a follower counts from here. */
  get leaderSince(): number {
    // It leads from an answer on, and notices it with its next turn.
    return this.#leaderSeen.leader === this.replicaId ? this.#leaderSince : this.#clock.now();
  }

  get leaderlessMs(): number {
    return this.#leaderlessSince === undefined ? 0 : this.#clock.now() - this.#leaderlessSince;
  }

  /** Nothing happens in the group, and nobody waits here: no time needs to pass (ADR 0018). */
  get isHibernating(): boolean {
    const isWaiting = this.#proposals.size + this.#reads.size > 0 || this.#flushes.isUnflushed;
    return this.#raft.isHibernating && !isWaiting;
  }

  status(): RaftStatus {
    return this.#raft.status();
  }

  /** What the log holds in memory, without what is about to go. */
  get logBytes(): number {
    return this.#log.bytes;
  }

  /** Bytes of the keys and values of users. */
  get sizeBytes(): number {
    const { type, machine } = this.machine;
    return type === 'data' ? machine.counters.sizeBytes : 0;
  }

  /** Data whose state the engine does not have yet: queued, in the log, or applied in memory. */
  get pendingBytes(): number {
    const { type, machine } = this.machine;
    const unapplied = this.#raft.unapplied().reduce((sum, { data }) => sum + data.length, 0);
    return this.#proposals.queuedBytes + unapplied + (type === 'data' ? machine.unflushedBytes : 0);
  }

  /** The refusal that names the leader, if one is known. */
  notLeader(): MatrixError {
    const text = `Replica ${this.replicaId} does not lead shard ${this.shardId}`;
    return new MatrixError('NOT_LEADER', text, { hint: this.#leaderHint() });
  }

  #leaderHint(): RouteHint {
    const leader = replicaById(this.meta, this.#raft.leader);
    if (leader === undefined || leader.replicaId === this.replicaId) return {};
    return {
      leader: { replicaId: leader.replicaId, storeId: leader.storeId, term: this.#raft.term },
    };
  }
}
