// The public interface of Raft: one replica of one group as a pure, synchronous state machine. Its
// inputs are ticks, messages and proposals. Its output is a Ready, which the caller acknowledges
// with `persisted`. It is deterministic for a given seed. This file handles terms and role changes.
//
// Features: PreVote, CheckQuorum with a leader lease for votes, ReadIndex, learners, leader
// transfer, and single-member configuration changes that take effect when they are applied.
//
// `core.ts` holds the state that all roles share, including `log.ts`, `outbox.ts` and
// `election-timer.ts`. The roles are in `follower.ts`, `candidate.ts` and `leader.ts`. The leader
// uses `reads.ts` and `replication.ts`, which keeps a `progress.ts` per follower. The golden
// scripts in `testdata` show the effect of a code change, and `raft.golden.test.ts` explains how to
// run and regenerate them.

import { assert } from '../../../lib/kernel/assert.ts';
import type { EntryId, LogIndex, ReplicaId, Term } from '../../../lib/kernel/ids.ts';
import { isUpToDate, NO_ID } from '../../../lib/kernel/ids.ts';
import { Candidate } from './candidate.ts';
import type { RaftOptions, Transition } from './core.ts';
import { Core } from './core.ts';
import type { RaftState } from './durable-state.ts';
import { checkDurableState } from './durable-state.ts';
import { type ElectionTiming, PUNCTUAL_TICK, type Tick } from './election-timer.ts';
import { Follower } from './follower.ts';
import { Leader } from './leader.ts';
import { Log } from './log.ts';
import type {
  ConfState,
  Entry,
  HardState,
  Message,
  PreVoteRequest,
  Ready,
  Role,
  VoteRequest,
} from './messages.ts';
import type { ProgressStatus } from './progress.ts';

export type { ElectionTiming, ProgressStatus, Tick };

export type ProposeResult =
  /** The entries were appended consecutively, starting at `first`. They are not committed yet. */
  | { readonly type: 'accepted'; readonly first: EntryId }
  | { readonly type: 'not-leader'; readonly leader: ReplicaId }
  /** The uncommitted limit is reached, or a configuration change or leader transfer is pending. */
  | { readonly type: 'busy' };

export type ReadIndexResult =
  /** Ready.reads or Ready.droppedReads will report this number. Several calls may share it. */
  | { readonly type: 'accepted'; readonly sequence: number }
  | { readonly type: 'not-leader'; readonly leader: ReplicaId }
  /** The leader has not committed an entry in its term yet, or too many rounds are pending. */
  | { readonly type: 'not-ready' };

export interface RaftStatus {
  readonly id: ReplicaId;
  readonly role: Role;
  readonly term: Term;
  readonly vote: ReplicaId;
  readonly leader: ReplicaId;
  readonly conf: ConfState;
  readonly commit: LogIndex;
  readonly applied: LogIndex;
  readonly truncated: EntryId;
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly logBytes: number;
  /** Only on a leader: the progress of every other member. */
  readonly progress?: ReadonlyMap<ReplicaId, ProgressStatus>;
  readonly leaderTransferee: ReplicaId;
  readonly pendingConf: boolean;
  /** True on a leader that has committed an entry in its own term. */
  readonly isReadReady: boolean;
}

/**
 * Far above any legitimate term, and far below the largest safe integer. A replica adopts any
 * higher term it receives, so without this bound one flipped bit could move a group to a term that
 * cannot be incremented, and prevent elections permanently.
 */
const TERM_MAX = 2 ** 52;

/** The state that is durable once the outstanding Ready is persisted. */
interface InflightReady {
  readonly hardState: HardState;
  readonly last: EntryId;
}

/**
 * # Usage
 *
 * The caller invokes `tick()` as time passes, `step()` for each incoming message, and
 * `propose()` or `readIndex()` for client requests. Whenever `hasReady()` is true, it takes a
 * `Ready` and processes it in this order:
 *
 * 1. Send `messages`. They need not wait for the disk, not even a leader's appends.
 * 2. Persist `snapshot`, `hardState` and `entries` in ONE atomic, durable write. A snapshot
 *    replaces the log and the state. Entries replace all stored entries from their first index on.
 * 3. Call `persisted()`. Only then does the replica count its own vote and its own entries toward
 *    a quorum, and only then is the next Ready available.
 * 4. Send `messagesAfterPersist`: the vote and append responses.
 *
 * If `mustSync` is false, step 3 may precede step 2, and the write may be merged into a later one.
 *
 * Apply `committed` in order, in memory or on disk. State on disk must always be written atomically
 * with its applied index. For a `conf` entry, call `applyConf()`, even if the change is rejected.
 * Then call `applied(index)`. The log may be compacted up to that index, together with a write of
 * the applied state. To stop early, call `redeliver(index)`: the next Ready repeats the entries
 * after `index`. Serve each round in `reads` once its index is applied.
 *
 * To recover from a crash, construct a new `Raft` from the state on disk. A crash before the write
 * loses only state that was never acknowledged. A crash after it loses only messages, which the
 * peers request again. Committed entries above the applied index are delivered again.
 *
 * # Correspondence to etcd-io/raft
 *
 * | etcd-io/raft | this module |
 * |---|---|
 * | RawNode; Ready, Advance | Raft; `ready()`, `persisted()` |
 * | AsyncStorageWrites | always on, with one write at a time |
 * | MsgStorageAppend.Responses, MsgStorageApplyResp | `messagesAfterPersist`, `applied()` |
 * | HardState, MustSync; SoftState | the same; `role` and `leader` |
 * | ConfState | the same; one member changes at a time, without joint consensus |
 * | MsgProp, ProposeConfChange, ApplyConfChange | `propose()`, `proposeConf()`, `applyConf()` |
 * | MsgApp; MsgAppResp, RejectHint, LogTerm | `append`; `append-response`, its `hint` |
 * | MsgHeartbeat, its Context | `heartbeat`, its `readSequence` |
 * | MsgPreVote, MsgVote, MsgTimeoutNow | `pre-vote`, `vote`, `timeout-now` |
 * | MsgHup, MsgTransferLeader | `campaign()`, which skips the pre-vote; `transferLeader()` |
 * | MsgSnap | `snapshotsWanted`: the caller streams it, the receiver steps a `snapshot` |
 * | MsgUnreachable, MsgSnapStatus | `reportUnreachable()`, `reportSnapshot()` |
 * | Progress: StateProbe, StateReplicate, StateSnapshot | `Progress`: probe, replicate, snapshot |
 * | raftLog: unstable; applying, applied | `Log`: entries after `stable`; `applying`, `applied` |
 * | ReadIndex, ReadState | `readIndex()`, `reads`; always ReadOnlySafe, never lease-based |
 * | PreVote, CheckQuorum, DisableProposalForwarding | always on |
 * | MaxSizePerMsg, MaxInflightMsgs | `messageBytesMax`, `inflightMessagesMax` |
 * | MaxUncommittedEntriesSize, MaxCommittedSizePerReady | `uncommittedBytesMax`, `applyBytesMax` |
 */
export class Raft {
  readonly #core: Core;
  #role: Follower | Candidate | Leader;
  /** The hard state last returned to the caller. A Ready includes it only if it has changed. */
  #reported: HardState;
  #inflight: InflightReady | undefined;

  /** Throws RaftStateError if the durable state is inconsistent. */
  constructor(options: RaftOptions, state: RaftState) {
    assert(options.id !== NO_ID, 'A replica needs an id');
    checkDurableState(state);
    const { hardState, conf, truncated, entries, applied } = state;
    const log = new Log({ truncated, entries, commit: hardState.commit, applied });
    this.#core = new Core(options, { hardState, conf, log });
    this.#role = new Follower(this.#core, NO_ID);
    this.#reported = hardState;
  }

  /** Processes a message. Stale or invalid messages are rejected or ignored, and never throw. */
  step(message: Message): void {
    if (message.to !== this.#core.id || message.from === this.#core.id) return;
    if (message.term > TERM_MAX) return;
    if (wakes(message)) this.wake(0);
    if (message.term < this.#core.term) this.#stepStaleTerm(message);
    else if (this.#passesLease(message)) this.#stepInTerm(message);
  }

  tick(tick: Tick = PUNCTUAL_TICK): void {
    this.#changeRole(this.#role.tick(tick));
  }

  /** Makes a leader's heartbeat due at its next tick, so that many groups send theirs together. */
  alignHeartbeat(): void {
    if (this.#role.role === 'leader') this.#role.alignHeartbeat();
  }

  /** Starts an election without a pre-vote. Does nothing on a leader or an ineligible replica. */
  campaign(): void {
    if (this.#role.role === 'leader' || !this.#core.canCampaign()) return;
    this.#changeRole({ to: 'candidate', isTransfer: false });
  }

  /** Appends one entry per buffer. The caller must not modify the buffers afterwards. */
  propose(data: readonly Uint8Array[]): ProposeResult {
    return this.#propose('normal', data);
  }

  /** Broadcasts the commit of this entry immediately, even with `skipsCommitBroadcast`. */
  broadcastCommitOf(index: LogIndex): void {
    if (this.#role.role === 'leader') this.#role.broadcastCommitOf(index);
  }

  /** For some ticks, tells this follower of each commit, even with `skipsCommitBroadcast`. */
  sendCommitsTo(id: ReplicaId, ticks: number): void {
    const progress = this.#role.role === 'leader' ? this.#role.replication.follower(id) : undefined;
    if (progress !== undefined) progress.commitTicks = ticks;
  }

  /**
   * Appends a configuration change. Returns `busy` while an earlier change is unapplied.
   *
   * The caller must transfer leadership before it removes the leader. When it shrinks a group from
   * two voters to one, it must keep the proof that `learnCommit` needs. The remaining voter depends
   * on the removed voter's vote until it knows that the change is committed, and a crash can lose
   * that commit index.
   */
  proposeConf(data: Uint8Array): ProposeResult {
    return this.#propose('conf', [data]);
  }

  /**
   * Switches to a new configuration. Call it for every committed `conf` entry before `applied`,
   * with the unchanged configuration if the change was rejected. At most one member may differ,
   * because otherwise the old and new configurations could have disjoint majorities.
   */
  applyConf(conf: ConfState): void {
    const added = conf.voters.length - this.#core.conf.voters.length;
    assert(Math.abs(added) <= 1, 'A configuration change must add or remove at most one voter');
    this.#core.changeMembers(conf);
    if (this.#role.role !== 'follower') this.#changeRole(this.#role.confChanged());
  }

  readIndex(): ReadIndexResult {
    if (this.#role.role !== 'leader') return { type: 'not-leader', leader: this.#role.leader };
    const sequence = this.#role.readIndex();
    return sequence === undefined ? { type: 'not-ready' } : { type: 'accepted', sequence };
  }

  /**
   * The read index for a caller that confirms the leadership itself. Undefined unless this replica
   * is a leader that has committed an entry in its term.
   */
  get readableCommit(): LogIndex | undefined {
    const isReady = this.#role.role === 'leader' && this.#role.isReadReady;
    return isReady ? this.#core.log.commit : undefined;
  }

  /** True for another voter that is reachable, is not stopping, and is not far behind. */
  mayTransferTo(to: ReplicaId): boolean {
    return this.#role.role === 'leader' && this.#role.replication.mayLead(to);
  }

  /** Starts a leader transfer if `mayTransferTo`. It is aborted after one election timeout. */
  transferLeader(to: ReplicaId): boolean {
    return this.#role.role === 'leader' && this.#role.transferTo(to);
  }

  get isTransferring(): boolean {
    return this.#role.role === 'leader' && this.#role.transferee !== NO_ID;
  }

  /** Makes the replica decline leader transfers to it, and let other replicas campaign first. */
  prepareStop(): void {
    this.#core.isStopping = true;
  }

  /** Reports that the leader's process is down, so that a pre-vote starts within `ticksMax`. */
  leaderLost(ticksMax?: number): void {
    if (this.#role.role === 'follower') this.#role.leaderLost(ticksMax);
  }

  /**
   * True if the group is idle and has agreed to hibernate. The caller may suspend `tick` while this
   * holds. Safety does not depend on it, because reads still need a quorum (ADR 0018).
   */
  get isHibernating(): boolean {
    return this.#role.isHibernating;
  }

  /** Ends hibernation. `missedTicks` count as already elapsed without contact from the leader. */
  wake(missedTicks: number): void {
    if (this.#role.role === 'follower') this.#role.wake(missedTicks);
    else if (this.#role.role === 'leader') this.#role.wake();
  }

  /** Sends a heartbeat from a hibernating leader, which stays awake until all members respond. */
  broadcastHeartbeat(): void {
    if (this.#role.role === 'leader') this.#role.broadcastHeartbeat();
  }

  reportUnreachable(id: ReplicaId): void {
    if (this.#role.role === 'leader') this.#role.reportUnreachable(id);
  }

  /** Reports the outcome of a snapshot requested for `id`. `index` is the snapshot's last index. */
  reportSnapshot(
    id: ReplicaId,
    result: { readonly ok: true; readonly index: LogIndex } | { readonly ok: false },
  ): void {
    if (this.#role.role !== 'leader') return;
    const progress = this.#role.replication.follower(id);
    progress?.snapshotEnded(result.ok ? result.index : undefined);
  }

  hasReady(): boolean {
    if (this.#inflight !== undefined) return false;
    const { log, outbox } = this.#core;
    if (log.hasUnstable() || log.hasCommitted() || !outbox.isEmpty) return true;
    if (!isSame(this.#reported, this.#core.hardState)) return true;
    return !(this.#role instanceof Candidate) && this.#role.hasWork();
  }

  /** Returns all pending work. The next Ready is available only after `persisted`. */
  ready(): Ready {
    assert(this.#inflight === undefined, 'The previous Ready is not persisted yet');
    if (!(this.#role instanceof Candidate)) this.#role.flush();
    const { log, outbox, hardState, options } = this.#core;
    const content = outbox.take();
    const entries = log.takeUnstable();
    // A snapshot is installed alone. Entries that follow it are applied from the next Ready.
    const isInstalling = content.snapshot !== undefined;
    const committed = isInstalling ? [] : log.takeCommitted(options.limits.applyBytesMax);
    const before = this.#reported;
    const { last } = log;
    log.assertOrder();
    assertFollows(hardState, before);
    assert(last.term <= hardState.term, 'The log must have no entry of a future term');
    const isElection = before.term !== hardState.term || before.vote !== hardState.vote;
    // Any other state that the messages depend on was persisted by an earlier Ready.
    const mustSync = isElection || isInstalling || entries.length > 0;
    this.#reported = hardState;
    this.#core.isInstalling = isInstalling;
    this.#inflight = { hardState, last };
    const ready = { ...content, entries, committed, mustSync };
    return isSame(before, hardState) ? ready : { ...ready, hardState };
  }

  /** Reports that the last Ready is durable, or did not have to be (`mustSync` was false). */
  persisted(): void {
    assert(this.#inflight !== undefined, 'No Ready is being persisted');
    const { hardState, last } = this.#inflight;
    this.#inflight = undefined;
    this.#core.isInstalling = false;
    this.#core.saved(hardState);
    this.#core.log.stableTo(last);
    if (this.#role.role === 'leader') this.#role.persisted();
    else if (this.#role.role !== 'follower') this.#changeRole(this.#role.persisted());
  }

  /** Reports that the caller has applied all entries up to `index`. */
  applied(index: LogIndex): void {
    this.#core.log.appliedTo(index);
  }

  /** Reports that the caller stopped applying at `index`. The next Ready repeats the rest. */
  redeliver(index: LogIndex): void {
    this.#core.log.redeliver(index);
  }

  /** While paused, a Ready has no committed entries. Replication continues. */
  pauseApply(isPaused: boolean): void {
    this.#core.log.isApplyPaused = isPaused;
  }

  unapplied(): Entry[] {
    const { log } = this.#core;
    return log.read(log.applied + 1, Number.POSITIVE_INFINITY);
  }

  /** Advances the commit index, given proof that another replica has applied this entry. */
  learnCommit(index: LogIndex): void {
    this.#core.log.commitTo(index);
  }

  /** Advances a follower's commit index to a leader's, as soon as the log has that entry. */
  learnCommitted(committed: EntryId): void {
    if (this.#role.role === 'follower') this.#role.learnCommitted(committed);
  }

  /** True for a voter that follows a known leader and has no backlog of entries to apply. */
  get isCurrentFollower(): boolean {
    const core = this.#core;
    const hasLeader = this.#role.role === 'follower' && this.#role.leader !== NO_ID;
    return hasLeader && core.isVoter(core.id) && !core.log.hasBacklog;
  }

  /** Discards the entries up to `to`, which must be applied. */
  compact(to: LogIndex): void {
    this.#core.log.compact(to);
  }

  /** True from the time a snapshot is accepted until a Ready delivers it. */
  get hasSnapshot(): boolean {
    return this.#core.outbox.hasSnapshot;
  }

  /** The term of an entry, or undefined if it is outside the window. */
  termAt(index: LogIndex): Term | undefined {
    return this.#core.log.term(index);
  }

  get role(): Role {
    return this.#role.role;
  }

  get term(): Term {
    return this.#core.term;
  }

  /** The leader of the current term, or NO_ID if it is unknown. */
  get leader(): ReplicaId {
    return this.#role.leader;
  }

  /** True if the log exceeds either limit. Cheap, because it is called on every turn. */
  isLogOver(bounds: { readonly logEntriesMax: number; readonly logBytesMax: number }): boolean {
    const { log } = this.#core;
    const length = log.last.index - log.truncated.index;
    return length > bounds.logEntriesMax || log.bytes > bounds.logBytesMax;
  }

  /** The last compacted entry. */
  get truncated(): EntryId {
    return this.#core.log.truncated;
  }

  get logBytes(): number {
    return this.#core.log.bytes;
  }

  /** The size of the entries in (from, to]. */
  logBytesBetween(from: LogIndex, to: LogIndex): number {
    return this.#core.log.bytesBetween(from, to);
  }

  /** The number of newest entries that fit in `bytes`. */
  logEntriesWithin(bytes: number): number {
    return this.#core.log.entriesWithin(bytes);
  }

  status(): RaftStatus {
    const { id, term, vote, conf, log } = this.#core;
    const role = this.#role;
    const isLeader = role.role === 'leader';
    return {
      id,
      role: role.role,
      term,
      vote,
      leader: role.leader,
      conf,
      commit: log.commit,
      applied: log.applied,
      truncated: log.truncated,
      firstIndex: log.truncated.index + 1,
      lastIndex: log.last.index,
      logBytes: log.bytes,
      ...(isLeader ? { progress: role.replication.status() } : {}),
      leaderTransferee: isLeader ? role.transferee : NO_ID,
      pendingConf: isLeader && role.hasPendingConf,
      isReadReady: isLeader && role.isReadReady,
    };
  }

  /**
   * Responds to a sender with a stale term, so that it learns the current one. Otherwise a replica
   * with a higher term and a leader that ignores its votes could livelock (etcd#8243).
   */
  #stepStaleTerm(message: Message): void {
    if (message.type === 'snapshot' && this.#role.role === 'follower') {
      this.#role.restoreLate(message);
    }
    const header = this.#core.header(message.from);
    if (message.type === 'append' || message.type === 'heartbeat' || message.type === 'snapshot') {
      this.#core.send({ ...header, type: 'append-response', index: 0 });
    } else if (message.type === 'pre-vote') {
      this.#core.send({ ...header, type: 'pre-vote-response', granted: false });
    }
  }

  /**
   * False for a vote request that must be ignored because the leader lease holds (thesis 4.2.3).
   */
  #passesLease(message: Message): boolean {
    if (message.term === this.#core.term) return true;
    if (message.type === 'vote') return message.isTransfer || !this.#isLeased();
    return message.type !== 'pre-vote' || !this.#isLeased();
  }

  #isLeased(): boolean {
    if (this.#role.role === 'leader') return true;
    return this.#role.leader !== NO_ID && this.#core.timer.isLeased;
  }

  /** Handles a message of the current term or a higher one. */
  #stepInTerm(message: Message): void {
    const isSpeculative =
      message.type === 'pre-vote' || (message.type === 'pre-vote-response' && message.granted);
    if (message.term > this.#core.term && !isSpeculative) {
      this.#leaveRole();
      this.#core.enterTerm(message.term);
      this.#become({ to: 'follower', leader: NO_ID });
    }
    if (message.type === 'pre-vote' || message.type === 'vote') {
      this.#handleVoteRequest(message);
      return;
    }
    const isFromLeader =
      message.type === 'append' || message.type === 'heartbeat' || message.type === 'snapshot';
    // Another replica won the election of this term.
    if (isFromLeader && this.#role instanceof Candidate) {
      this.#become({ to: 'follower', leader: message.from });
    }
    this.#changeRole(this.#role.step(message));
  }

  /**
   * Handles a vote or pre-vote request in any role (Raft 5.2, 5.4.1 and thesis 9.6). Learners
   * respond too, because the candidate may have applied their promotion and need their vote. The
   * request's term is at least the local term. For a vote, the two are already equal.
   */
  #handleVoteRequest(request: PreVoteRequest | VoteRequest): void {
    const core = this.#core;
    const isLogUpToDate = isUpToDate(request.last, core.log.last);
    const granted = isLogUpToDate && this.#canVoteFor(request);
    const header = core.header(request.from);
    if (request.type === 'pre-vote') {
      // A grant echoes the proposed term. A rejection carries the local term.
      const term = granted ? request.term : core.term;
      core.send({ ...header, term, type: 'pre-vote-response', granted });
      if (granted) this.#yieldTo(request);
      else if (!isLogUpToDate && this.#role instanceof Candidate) this.#role.remind(request.from);
      return;
    }
    // A rival in the same term: the vote may be split, so do not wait a whole timeout for it.
    if (this.#role.role === 'candidate') core.timer.shorten();
    if (granted) {
      assert(request.term === core.term, 'A vote must be cast in the term of its candidate');
      core.voteFor(request.from);
      core.timer.restart();
    }
    core.send({ ...header, type: 'vote-response', granted });
  }

  /**
   * Lets a rival that was granted a pre-vote go first, because two candidates would split the vote.
   * The wait is short and is not repeated, because the rival may die, or receive no responses.
   */
  #yieldTo(request: PreVoteRequest): void {
    const core = this.#core;
    if (core.hasYielded || request.term === core.term) return;
    if (this.#role.role === 'pre-candidate') {
      if (!this.#role.isOutrankedBy(request)) return;
      this.#become({ to: 'follower', leader: NO_ID });
      core.timer.shorten();
    }
    core.hasYielded = true;
    core.timer.extend();
  }

  #canVoteFor(request: PreVoteRequest | VoteRequest): boolean {
    const { term, vote } = this.#core;
    if (vote === request.from && request.term === term) return true;
    if (request.type === 'pre-vote' && request.term > term) return true;
    return vote === NO_ID && this.#role.leader === NO_ID;
  }

  #propose(kind: 'normal' | 'conf', data: readonly Uint8Array[]): ProposeResult {
    assert(data.length > 0, 'A proposal must have at least one entry');
    if (this.#role.role !== 'leader') return { type: 'not-leader', leader: this.#role.leader };
    const first = this.#role.propose(kind, data);
    return first === undefined ? { type: 'busy' } : { type: 'accepted', first };
  }

  /** Loops because a role can end immediately: a sole voter wins its pre-vote on entry. */
  #changeRole(transition: Transition | undefined): void {
    for (let next = transition; next !== undefined;) {
      this.#leaveRole();
      next = this.#become(next);
    }
  }

  #leaveRole(): void {
    if (this.#role.role === 'leader') this.#role.resign();
  }

  #become(transition: Transition): Transition | undefined {
    const core = this.#core;
    core.timer.reset();
    switch (transition.to) {
      case 'follower':
        this.#role = new Follower(core, transition.leader);
        return undefined;
      case 'pre-candidate':
        this.#role = new Candidate(core, 'pre-candidate');
        return this.#role.start(false);
      case 'candidate':
        core.enterTerm(core.term + 1);
        core.voteFor(core.id);
        this.#role = new Candidate(core, 'candidate');
        return this.#role.start(transition.isTransfer);
      case 'leader':
        this.#role = new Leader(core);
        return undefined;
    }
  }
}

/** True if the message ends hibernation: any request except a heartbeat that offers it. */
function wakes(message: Message): boolean {
  if (message.type === 'heartbeat') return message.maySleep !== true;
  return !message.type.endsWith('-response');
}

function assertFollows({ term, vote, commit }: HardState, before: HardState): void {
  assert(term >= before.term, 'The term must never decrease');
  assert(commit >= before.commit, 'The commit index must never decrease');
  const mayVote = term > before.term || before.vote === NO_ID;
  assert(mayVote || vote === before.vote, 'A vote must never change within its term');
}

function isSame(a: HardState, b: HardState): boolean {
  return a.term === b.term && a.vote === b.vote && a.commit === b.commit;
}
