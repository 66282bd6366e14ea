// One replica of a shard: a Raft instance, a state machine, and their pending requests. It does no
// I/O. The store loop feeds it events, calls `collect` to add its writes to a turn's batch, and
// calls `finish` once that batch is durable. `raft/raft.ts` documents the Raft side.
//
// Invariants:
// - The applied state, the applied index and the shard metadata share one batch (lesson 1).
// - A write is acknowledged only after its entry commits. A read sees only locally applied state.
// - The replica does no other work while it installs a snapshot.

import { assert, must } from '../../../lib/kernel/assert.ts';
import type { Clock } from '../../../lib/kernel/clock.ts';
import { MatrixError, type RouteHint } from '../../../lib/kernel/errors.ts';
import {
  type EntryId,
  type LogIndex,
  NO_ID,
  type ReplicaId,
  type ShardId,
} from '../../../lib/kernel/ids.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import type { Random } from '../../../lib/kernel/random.ts';
import { Slice } from '../../../lib/kernel/steps.ts';
import type { Ready, SentMessage, SnapshotRequest } from '../raft/messages.ts';
import {
  type ElectionTiming,
  type ProposeResult,
  Raft,
  type RaftStatus,
  type Tick,
} from '../raft/raft.ts';
import { Applier } from './applier.ts';
import { type ConfChange, committedRemoval, encodeConfChange } from './conf-change.ts';
import { FlushSchedule } from './flush-schedule.ts';
import { isHashCommand } from './hash-commands.ts';
import { LogCompactor, type LogLimits } from './log-compaction.ts';
import type { StoredLog } from './log-store.ts';
import { confStateOf, emptyMeta, replicaById, type ShardMeta } from './model/shard-meta.ts';
import type { KindOf, ShardKind, StateMachine, StateReader } from './model/state-machine.ts';
import { PendingReads, type Reader } from './pending-reads.ts';
import { Proposals, type Waiter } from './proposals.ts';
import { ReadyWriter, withoutVoidVotes } from './ready-writer.ts';
import { type MetaRecord, putApplyState, putMeta } from './shard-records.ts';
import type { Effect, Turn } from './turn.ts';

/** Durations are in store ticks. `RaftOptions` documents each field. */
export interface ReplicaTiming extends ElectionTiming {
  readonly quietTicks?: number;
  readonly skipsCommitBroadcast?: boolean;
}

export interface ReplicaOptions {
  /** Absent for an uninitialised replica, which a message created before its data arrived. */
  readonly record?: MetaRecord;
  readonly shardId: ShardId;
  readonly replicaId: ReplicaId;
  readonly log: StoredLog;
  readonly kindOf: KindOf;
  readonly timing: ReplicaTiming;
  readonly limits: LogLimits;
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  /** True while a leader must not propose commands. */
  readonly isPaused?: ((shardId: ShardId) => boolean) | undefined;
}

/** The amount of unflushed state that triggers a flush. */
const FLUSH_BYTES = 512 * 1024;
/** How long one turn runs the steps of a replica's commands. */
const APPLY_SLICE_MS = 10;
/** How long after its creation a replica may start an election early. */
const EARLY_ELECTION_MS = 5000;
const SAVE_STATE_MS = 5000;
/**
 * How long a follower relies on a request for immediate commits. The leader honours the request for
 * twice as long (`SEND_COMMITS_TICKS`).
 */
const FOLLOW_COMMITS_MS = 3000;
const SEND_COMMITS_TICKS = 120;

export class Replica<Machine extends StateMachine = StateMachine> {
  readonly shardId: ShardId;
  readonly replicaId: ReplicaId;
  readonly #raft: Raft;
  readonly #log: LogCompactor;
  readonly #applier: Applier;
  readonly #clock: Clock;
  readonly #limits: LogLimits;
  readonly #observer: Observer;
  readonly #proposals: Proposals;
  readonly #reads = new PendingReads();
  /** The Ready that `collect` took, until it is known to be durable. */
  #ready: Ready | undefined;
  readonly #writer: ReadyWriter;
  readonly #flushes = new FlushSchedule();
  /** The last entry flushed to the engine. Scans and snapshots see the state as of this entry. */
  #flushed: EntryId;
  /** The value of `#flushed` once the current turn completes. */
  #flushing: EntryId;
  #durableGeneration: number;
  /** The metadata of the last snapshot received. It becomes `meta` if Raft accepts the snapshot. */
  #incoming: ShardMeta | undefined;
  /** True while Raft is not ready for reads. The next Ready triggers another attempt. */
  #readsWait = false;
  #isInstalling = false;
  #isClosed = false;
  /** The leader and term at the last `collect`, used to detect changes. */
  #leaderSeen: { readonly leader: ReplicaId; readonly term: number } = { leader: NO_ID, term: 0 };
  #leaderlessSince: number | undefined;
  #hasSeenLeader = false;
  #leaderSince: number;
  #applyMs = 0;
  /** Until `until`, the leader of `term` sends this follower each new commit index at once. */
  #followed: { readonly term: number; readonly until: number } | undefined;
  /** The index of each outgoing snapshot, by receiver. Compaction retains the entries after it. */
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
    this.#durableGeneration = meta.epoch.generation;
    this.#raft = new Raft(
      { id: options.replicaId, random: options.random, ...options.timing, limits: options.limits },
      { ...log, conf: confStateOf(meta.replicas), applied: log.applied.index },
    );
    const { shardId, limits, clock, isPaused } = options;
    const { metrics } = options.observer;
    this.#log = new LogCompactor({ shardId, limits, raft: this.#raft });
    const notLeader = (): MatrixError => this.notLeader();
    this.#proposals = new Proposals({
      shardId,
      raft: this.#raft,
      limits,
      clock,
      metrics,
      notLeader,
      isAlone: (bytes) => isHashCommand(bytes) || this.machine.resizing?.handles(bytes) === true,
      // A leader that is behind or transferring keeps writes in its queue, which is bounded. A
      // former leader rejects its queue, so that the writers find its successor.
      isPaused: () =>
        (this.#applier.isBehind || this.isTransferring || isPaused?.(shardId) === true) &&
        this.isLeader,
    });
    this.#applier = new Applier({
      replicaId: options.replicaId,
      meta,
      raft: this.#raft,
      proposals: this.#proposals,
      applied: log.applied,
      kindOf: options.kindOf,
    });
  }

  /** Loads the state machine from the engine, at startup and during a snapshot's installation. */
  load(reader: StateReader): Promise<void> {
    return this.#applier.load((this.#isInstalling && this.#incoming) || this.meta, reader);
  }

  // ---- events and requests ---------------------------------------------------------------------

  receive(message: SentMessage): void {
    if (this.#isReplacing) return;
    this.#raft.step(message);
    this.#compactIfBulkLoading();
  }

  /** Offers a staged snapshot to Raft, which decides whether to install it. */
  receiveSnapshot(message: SnapshotRequest, meta: ShardMeta): void {
    if (this.#isReplacing) return;
    this.#incoming = meta;
    this.#raft.step(message);
  }

  tick(tick?: Tick): void {
    const now = this.#clock.now();
    this.#proposals.expire(now);
    this.#reads.expire(now);
    if (this.#isInstalling) return;
    this.#raft.tick(tick);
    if (this.#raft.leader === NO_ID) this.#leaderlessSince ??= now;
    this.#flushes.tick(now);
  }

  /** Queues a command for the next turn. The waiter receives the encoded result of `apply`. */
  propose(bytes: Uint8Array, waiter: Waiter<Uint8Array>, isUrgent = false, callId?: string): void {
    if (this.#isClosed) waiter.reject(this.notLeader());
    else this.#proposals.add({ bytes, waiter, isUrgent, callId });
  }

  /** Calls `done` when the commands that are pending now have been applied or have failed. */
  afterProposals(done: () => void): void {
    this.#proposals.afterPending(done);
  }

  /** Queues a reader, and releases it once all entries committed so far are applied locally. */
  read(waiter: Reader): void {
    if (this.#isClosed) {
      waiter.reject(this.notLeader());
      return;
    }
    if (this.#admit([waiter])) this.#reads.add(waiter);
  }

  /** Rejects the readers if too many are waiting. */
  #admit(readers: readonly Reader[]): boolean {
    if (this.#reads.size < this.#limits.readsMax) return true;
    const error = new MatrixError('OVERLOADED', `Shard ${this.shardId} has too many pending reads`);
    for (const reader of readers) reader.reject(error);
    return false;
  }

  /**
   * Releases readers once `index` is applied. The caller must have confirmed `index` with a quorum.
   * Returns false if some readers must wait for a turn.
   */
  readAt(index: LogIndex, readers: readonly Reader[]): boolean {
    const isApplied = index <= this.#applier.applied.index;
    const waiting: Reader[] = [];
    for (const reader of readers) {
      if (isApplied && (reader.wantsEngine !== true || this.isFlushed)) reader.resolve();
      else if (reader.skipsApply === true) reader.resolve();
      else waiting.push(reader);
    }
    if (waiting.length === 0 || !this.#admit(waiting)) return true;
    this.#reads.addConfirmed(index, waiting);
    if (isApplied) this.#flushes.request();
    return false;
  }

  /** Commits up to a read index from the leader, which may be ahead of its last sent commit. */
  learnCommitted(committed: EntryId, { followsCommits }: { followsCommits: boolean }): void {
    if (this.#isReplacing) return;
    this.#raft.learnCommitted(committed);
    if (followsCommits)
      this.#followed = { term: committed.term, until: this.#clock.now() + FOLLOW_COMMITS_MS };
  }

  /** Tells the follower of each commit at once for a few seconds. */
  sendCommitsTo(followerId: ReplicaId): void {
    this.#raft.sendCommitsTo(followerId, SEND_COMMITS_TICKS);
  }

  admitMerge(): void {
    this.#applier.admitMerge();
    this.#raft.pauseApply(false);
  }

  proposeConf(change: ConfChange): ProposeResult {
    return this.#raft.proposeConf(encodeConfChange(change));
  }

  /** Proposes `StateMachine.leaderState`, if any. False unless this is a ready, unfrozen leader. */
  saveLeaderState(): boolean {
    if (!this.hasAppliedOwnTerm || this.isFrozen) return false;
    const bytes = this.machine.leaderState?.(this.term);
    if (bytes === undefined) return false;
    const deadline = this.#clock.now() + SAVE_STATE_MS;
    this.propose(bytes, { deadline, resolve: () => {}, reject: () => {} });
    return true;
  }

  transferLeader(to: ReplicaId): boolean {
    if (this.#raft.mayTransferTo(to) && !this.isTransferring) {
      // Raft accepts no proposals during the transfer.
      if (this.saveLeaderState()) this.#proposals.proposeQueued();
    }
    return this.#raft.transferLeader(to);
  }

  prepareStop(): void {
    this.#raft.prepareStop();
  }

  campaign(): void {
    this.#raft.campaign();
  }

  /**
   * Shortens the election timeout of a new replica that has not seen a leader yet. PreVote keeps
   * this from disrupting a live leader.
   */
  electEarly(): void {
    if (this.#hasSeenLeader || this.leaderlessMs > EARLY_ELECTION_MS) return;
    this.#raft.leaderLost();
  }

  /** Reports that the leader's process is down, which shortens the election timeout. */
  leaderLost(ticksMax?: number): void {
    this.#raft.leaderLost(ticksMax);
  }

  peerUnreachable(replicaId: ReplicaId): void {
    this.#raft.reportUnreachable(replicaId);
  }

  /** Takes a newer configuration from a replica that has applied it. See `committedRemoval`. */
  learnMembers(proof: ShardMeta): void {
    const { meta, replicaId } = this;
    const index = committedRemoval(proof, { meta, replicaId, unapplied: this.#raft.unapplied() });
    if (index !== undefined) this.#raft.learnCommit(index);
  }

  snapshotStarted(to: ReplicaId): void {
    const { index } = this.#flushed;
    this.#snapshotsSending.set(to, index);
    const bytesMax = this.machine.catchUpBytesMax;
    if (bytesMax !== undefined) this.#log.retainFor(to, { index, bytesMax });
  }

  /** Fails a snapshot request. The log stays retained: an earlier snapshot may be in flight. */
  snapshotDeclined(to: ReplicaId): void {
    this.#raft.reportSnapshot(to, { ok: false });
  }

  snapshotEnded(to: ReplicaId, isDelivered: boolean): void {
    const index = must(this.#snapshotsSending.get(to), 'Only a started snapshot can end');
    this.#snapshotsSending.delete(to);
    this.#raft.reportSnapshot(to, isDelivered ? { ok: true, index } : { ok: false });
  }

  /** Ends hibernation. `missedTicks` count as already elapsed without contact from the leader. */
  wake(missedTicks: number): void {
    this.#raft.wake(missedTicks);
  }

  /** Flushes the applied state in the next turn, for a caller that reads the engine directly. */
  requestFlush(): void {
    this.#flushes.request();
  }

  /** Tells the followers now that the applied entries are committed. */
  broadcastCommit(): void {
    this.#raft.broadcastCommitOf(this.#applier.applied.index);
  }

  broadcastHeartbeat(): void {
    this.#raft.broadcastHeartbeat();
  }

  alignHeartbeat(): void {
    this.#raft.alignHeartbeat();
  }

  /** Compacts the log to this window once, because the store is over its log memory budget. */
  compactLog(windowBytes: number): void {
    this.#log.compactTo(windowBytes, [...this.#snapshotsSending.values()]);
  }

  /** Compacts the log up to this index. Returns true if that takes a turn. */
  compactLogTo(index: LogIndex): boolean {
    this.#log.compactUpTo(index, [...this.#snapshotsSending.values()]);
    return this.#log.isDue;
  }

  /**
   * Stops the replica and rejects all waiters, on removal or shutdown. Writes that are already in
   * the log fail with an unknown outcome, because other replicas may still commit them.
   */
  close(error: MatrixError): void {
    this.#isClosed = true;
    this.#proposals.close(error);
    this.#reads.abandon(error);
  }

  // ---- the turn --------------------------------------------------------------------------------

  hasWork(): boolean {
    if (this.#isInstalling || this.#isClosed || this.isRemoved) return false;
    const canRead = this.#reads.hasQueued && !this.#readsWait;
    const hasOwn = this.#proposals.areQueued || this.#log.isDue || this.#flushes.isDue;
    return canRead || hasOwn || this.#raft.hasReady();
  }

  /** Adds pending writes to the turn. If it returns true, the caller must call `finish`. */
  collect(turn: Turn): boolean {
    assert(this.#ready === undefined, 'A replica must finish one turn before it begins the next');
    this.#proposals.proposeQueued();
    if (this.#reads.hasQueued) this.#startReadRound();
    this.#noticeLeader(turn);
    if (!this.#raft.hasReady()) return this.#flushIfDue(turn);
    const taken = this.#raft.ready();
    const ready = this.isInitialised ? taken : withoutVoidVotes(taken);
    this.#ready = ready;
    this.#writer.write(ready, turn.batch);
    for (const message of ready.messages) {
      assert(message.type !== 'append-response', 'An acknowledgement must wait for the disk');
      assert(message.type !== 'vote-response', 'A vote must wait for the disk');
      turn.send(this.shardId, message);
    }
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
    // Reads need not wait for the local write. Applied entries are committed, so they are durable
    // on a quorum and on every future leader (Raft 5.4). A crash loses the applied state but not
    // the entries. Before the shard serves another read, some replica must become leader, commit an
    // entry of its own term, and apply everything up to it (ADR 0006).
    this.#reads.serve(this.#applier.applied.index, { isFlushed: false });
    return true;
  }

  /** Called once the turn's batch is durable. Sends the messages that waited for the write. */
  finish(send: (shardId: ShardId, message: SentMessage) => void): void {
    // A replica that was closed during the turn must not send anything.
    if (this.#isInstalling || this.#isClosed) return;
    const ready = this.#ready;
    this.#ready = undefined;
    this.#flushed = this.#flushing;
    if (ready !== undefined) this.#raft.persisted();
    const { index } = this.#applier.applied;
    this.#raft.applied(index);
    // `Applier.apply` may have stopped early. A snapshot that arrived meanwhile covers the rest.
    const handedOut = ready?.committed.at(-1)?.index ?? 0;
    if (handedOut > index && !this.#raft.hasSnapshot) this.#raft.redeliver(index);
    this.#raft.pauseApply(this.pendingMerge !== undefined);
    this.#compactIfBulkLoading();
    // The generation is durable now, because every change of the range forces a checkpoint.
    this.#durableGeneration = this.meta.epoch.generation;
    for (const message of ready?.messagesAfterPersist ?? []) send(this.shardId, message);
    this.#reads.serve(this.#flushed.index, { isFlushed: this.isFlushed });
  }

  #startReadRound(): void {
    const round = this.#raft.readIndex();
    if (round.type === 'accepted') this.#reads.startRound(round.sequence);
    else if (round.type === 'not-leader') this.#reads.abandon(this.notLeader());
    // A new leader becomes ready when an entry of its term commits, which triggers another turn.
    this.#readsWait = round.type === 'not-ready';
  }

  #noticeLeader(turn: Turn): void {
    const { leader, term } = this.#raft;
    const seen = this.#leaderSeen;
    if (seen.leader === leader && seen.term === term) return;
    this.#leaderSeen = { leader, term };
    // A candidate or leader in a new term must have started that election itself.
    if (seen.term !== term && (this.isCandidate || this.isLeader)) {
      this.#observer.metrics.count('matrixkv_raft_elections_total');
    }
    if (leader === NO_ID) this.#leaderlessSince ??= this.#clock.now();
    else this.#leaderlessSince = undefined;
    if (seen.leader === this.replicaId) {
      this.#proposals.abandon(this.#leaderHint());
      this.#reads.abandon(this.notLeader());
    }
    if (leader === this.replicaId || seen.leader === this.replicaId) {
      turn.effect({ type: 'changed', shardId: this.shardId } satisfies Effect);
    }
    if (leader === NO_ID) return;
    this.#hasSeenLeader = true;
    turn.effect({ type: 'leader', shardId: this.shardId });
    if (leader === this.replicaId) this.#leaderSince = this.#clock.now();
    const leaderStore = replicaById(this.meta, leader)?.storeId;
    this.#observer.log.info(
      { shard: this.shardId, leader, leaderStore, term },
      'Shard has a leader',
    );
    this.#observer.metrics.count('matrixkv_raft_leader_changes_total');
  }

  #apply(ready: Ready, turn: Turn): void {
    const { meta } = this;
    const first = ready.committed[0];
    if (first !== undefined) {
      assert(first.index === this.#applier.applied.index + 1, 'Entries must be applied in order');
      const startedAt = this.#clock.now();
      this.#proposals.measureCommits(ready.committed, startedAt);
      const limits = { costMax: this.#limits.applyBytesMax, msMax: APPLY_SLICE_MS };
      this.#applier.apply(ready.committed, turn, new Slice(this.#clock, limits));
      const now = this.#clock.now();
      this.#applyMs += now - startedAt;
      this.#observer.metrics.observe('matrixkv_raft_apply_seconds', (now - startedAt) / 1000);
      if (this.isRemoved) return;
      this.#flushes.applied(now);
    }
    const isFlushed = this.#flushIfDue(turn);
    assert(isFlushed || this.meta === meta, 'New metadata must be written with the applied state');
  }

  /**
   * Returns true if the state is flushed in this turn. Compaction forces a flush, because an entry
   * may be deleted only together with a write of the state it produced.
   */
  #flushIfDue(turn: Turn): boolean {
    if (this.#applier.isWithinEntry) return false;
    const isCompacted = this.#log.compact(turn, [...this.#snapshotsSending.values()]);
    if (!isCompacted && !this.#isFlushDue()) return false;
    this.#applier.flush(turn.batch);
    this.#noticeDeletions(turn);
    this.#flushes.flushed();
    this.#flushing = this.#applier.applied;
    const state = { applied: this.#flushing, truncated: this.#raft.truncated };
    assert(state.truncated.index <= state.applied.index, 'Only flushed entries may be deleted');
    putApplyState(turn.batch, this.shardId, state);
    return true;
  }

  #compactIfBulkLoading(): void {
    if (this.machine.isBulkLoading !== true) return;
    this.#log.compactReplicated([...this.#snapshotsSending.values()]);
  }

  #isFlushDue(): boolean {
    if (!this.#flushes.isUnflushed) return false;
    const isFull = (this.machine.unflushedBytes ?? 0) >= FLUSH_BYTES;
    const isRead = this.#reads.wantEngine(this.#applier.applied.index);
    return isFull || isRead || this.#flushes.isDue || this.#applier.wantsFlush;
  }

  #noticeDeletions(turn: Turn): void {
    const bytes = this.machine.takeDeletedBytes?.() ?? 0;
    if (bytes > 0) turn.effect({ type: 'data-deleted', shardId: this.shardId, bytes });
  }

  // ---- snapshot installation -------------------------------------------------------------------

  /**
   * The replica ignores messages from the moment it accepts a snapshot. Otherwise it would
   * acknowledge entries after the snapshot, and then delete them with the rest of the old log.
   */
  get #isReplacing(): boolean {
    return this.#isInstalling || this.#raft.hasSnapshot;
  }

  #beginInstall(last: EntryId, turn: Turn): void {
    const meta = must(this.#incoming, 'An accepted snapshot must have metadata');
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
   * Called once the staged snapshot has replaced the log and state on disk and the state machine
   * has been reloaded. Completes the turn that began the installation.
   */
  installed(last: EntryId, send: (shardId: ShardId, message: SentMessage) => void): void {
    assert(this.#isInstalling, () => `Shard ${this.shardId} is not installing a snapshot`);
    assert(last.index === this.#raft.truncated.index, 'Raft must have accepted this snapshot');
    assert(last.index > this.#applier.applied.index, 'A snapshot must advance the applied state');
    this.#isInstalling = false;
    const meta = must(this.#incoming, 'An installed snapshot must have metadata');
    this.#incoming = undefined;
    this.#applier.restart(meta, last);
    this.#flushing = last;
    this.#flushes.flushed();
    this.#writer.restart(last.index);
    this.finish(send);
  }

  // ---- status ----------------------------------------------------------------------------------

  get meta(): ShardMeta {
    return this.#applier.meta;
  }

  get machine(): Machine {
    return this.#applier.machine as Machine;
  }

  is<Other extends StateMachine>(kind: ShardKind<Other>): this is Replica<Other> {
    return this.#applier.kind === kind;
  }

  /** False until the replica knows its range and members. */
  get isInitialised(): boolean {
    return this.meta.replicas.length > 0;
  }

  /** True for a member of its group that is in service. */
  get isActive(): boolean {
    return this.isInitialised && !this.#isClosed && !this.isRemoved;
  }

  /** The commit index of a leader that may serve reads. */
  get readableCommit(): LogIndex | undefined {
    return this.isActive ? this.#raft.readableCommit : undefined;
  }

  /** True for a follower that can be expected to apply a read index at once. */
  get isCurrentFollower(): boolean {
    return this.isActive && !this.#isReplacing && this.#raft.isCurrentFollower;
  }

  /** False for a follower that may learn of a commit only from the next heartbeat. */
  get followsCommits(): boolean {
    const followed = this.#followed;
    return this.isLeader || (followed?.term === this.term && this.#clock.now() < followed.until);
  }

  get isInstalling(): boolean {
    return this.#isInstalling;
  }

  get isRemoved(): boolean {
    return this.#applier.isRemoved;
  }

  /** A frozen shard is being merged, and serves no requests (ADR 0053). */
  get isFrozen(): boolean {
    return this.machine.resizing?.isFrozen === true;
  }

  get pendingMerge(): ShardMeta | undefined {
    return this.#applier.pendingMerge;
  }

  /** The generation that the replica would have after a crash. */
  get durableGeneration(): number {
    return this.#durableGeneration;
  }

  get isLeader(): boolean {
    return this.#raft.role === 'leader';
  }

  /** True while this replica campaigns, after it has passed the pre-vote. */
  get isCandidate(): boolean {
    return this.#raft.role === 'candidate';
  }

  get isTransferring(): boolean {
    return this.#raft.isTransferring;
  }

  /**
   * True on a leader that has applied and flushed an entry of its own term, and so has the latest
   * state (Raft 8). Raft's `isReadReady` becomes true earlier, when that entry commits.
   */
  get hasAppliedOwnTerm(): boolean {
    return this.isLeader && this.#flushed.term === this.#raft.term;
  }

  /** The leader known to this replica, or NO_ID. */
  get leader(): ReplicaId {
    return this.#raft.leader;
  }

  get term(): number {
    return this.#raft.term;
  }

  /** The last entry whose state is in the engine. */
  get flushed(): EntryId {
    return this.#flushed;
  }

  /** True if the engine has all of the applied state. */
  get isFlushed(): boolean {
    return this.#flushed.index === this.#applier.applied.index;
  }

  /** True if the log has entries, committed or not, that no finished turn has applied. */
  get hasUnapplied(): boolean {
    return this.#raft.unapplied().length > 0;
  }

  /** The data of the unapplied entries and queued commands, which precede the next proposal. */
  unappliedData(): readonly Uint8Array[] {
    const entries = this.#raft.unapplied().filter(({ kind }) => kind === 'normal');
    return [...entries.map(({ data }) => data), ...this.#proposals.queuedCommands];
  }

  /** When this replica last became leader, or was created. Follower downtime counts from here. */
  get leaderSince(): number {
    // A vote response makes it leader immediately, but only its next turn records the time.
    return this.#leaderSeen.leader === this.replicaId ? this.#leaderSince : this.#clock.now();
  }

  get leaderlessMs(): number {
    return this.#leaderlessSince === undefined ? 0 : this.#clock.now() - this.#leaderlessSince;
  }

  /** True if the group is idle and no work is pending, so ticks can be suspended (ADR 0018). */
  get isHibernating(): boolean {
    const isWaiting = this.#proposals.size + this.#reads.size > 0 || this.#flushes.isUnflushed;
    return this.#raft.isHibernating && !isWaiting;
  }

  status(): RaftStatus {
    return this.#raft.status();
  }

  get pendingProposals(): number {
    return this.#proposals.size;
  }

  /** The time spent applying entries since this replica was opened. */
  get applyMs(): number {
    return this.#applyMs;
  }

  /** The log's memory usage, excluding entries that are scheduled for removal. */
  get logBytes(): number {
    return this.#log.bytes;
  }

  /** The part of `logBytes` that counts against the store's budget. */
  get budgetedLogBytes(): number {
    return this.#log.budgetedBytes;
  }

  /** The total size of the user keys and values. */
  get sizeBytes(): number {
    return this.machine.counters?.sizeBytes ?? 0;
  }

  /** Bytes not yet flushed to the engine: queued, unapplied, or applied only in memory. */
  get pendingBytes(): number {
    return this.unappliedBytes + (this.machine.unflushedBytes ?? 0);
  }

  /** The size of the commands that are queued, or in the log and not applied. */
  get unappliedBytes(): number {
    const unapplied = this.#raft.unapplied().reduce((sum, { data }) => sum + data.length, 0);
    return this.#proposals.queuedBytes + unapplied;
  }

  notLeader(): MatrixError {
    const text = `Replica ${this.replicaId} is not the leader of shard ${this.shardId}`;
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
