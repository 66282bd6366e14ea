// The interface of consensus: one replica of one Raft group as a pure, synchronous state machine.
// Ticks, messages and proposals come in; a Ready goes out, and `persisted` says that the disk has
// it. With equal seeds, equal inputs give equal outputs. This file holds the rules about terms and
// roles.
//
// Implemented: Raft with pre-vote, check quorum and lease-based refusal of votes, read index,
// learners, leader transfer and one-at-a-time membership changes that take effect when applied.
//
// Behind this file: `core.ts` is what all roles share, with the `log.ts` and the `outbox.ts` of the
// next Ready; the roles are `follower.ts`, `candidate.ts` and `leader.ts`; a leader has
// `replication.ts`, with one `progress.ts` for each follower, and `reads.ts`. The scripts in
// `testdata` show what a change does: `raft.golden.test.ts` says how to run and rewrite them.

import { assert } from '../../kernel/assert.ts';
import type { EntryId, LogIndex, ReplicaId, Term } from '../../kernel/ids.ts';
import { isUpToDate, NO_ID } from '../../kernel/ids.ts';
import { Candidate } from './candidate.ts';
import type { RaftOptions, Transition } from './core.ts';
import { Core } from './core.ts';
import type { RaftState } from './durable-state.ts';
import { checkDurableState } from './durable-state.ts';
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

export type ProposeResult =
  /** The entries stand in the log one after another, from this one on. Not committed yet. */
  | { readonly type: 'accepted'; readonly first: EntryId }
  | { readonly type: 'not-leader'; readonly leader: ReplicaId }
  /**
   * Too much is uncommitted, a change of members is pending, or leadership is being handed over.
   */
  | { readonly type: 'busy' };

export type ReadIndexResult =
  /** Ready.reads or Ready.droppedReads will name this number. Several calls may share it. */
  | { readonly type: 'accepted'; readonly sequence: number }
  | { readonly type: 'not-leader'; readonly leader: ReplicaId }
  /** Nothing of the own term is committed yet, or too many rounds wait. */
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
  /** At a leader: all other members. */
  readonly progress?: ReadonlyMap<ReplicaId, ProgressStatus>;
  readonly leaderTransferee: ReplicaId;
  readonly pendingConf: boolean;
  /** True at a leader that has committed in its own term. */
  readonly isReadReady: boolean;
}

/**
 * Far above every honest term, and far below where counting on would leave the safe integers. A
 * term is taken over from whoever names it: without a bound one flipped bit could move a group to
 * the end of the numbers for good, and no election can follow there.
 */
const TERM_MAX = 2 ** 52;

/** What a Ready in flight will have made durable. */
interface InflightReady {
  readonly hardState: HardState;
  readonly last: EntryId;
}

/**
 * # How to drive it
 *
 * The owner calls `tick()` at a steady pace, `step()` for each message, `propose()` and the like
 * for its users. Whenever `hasReady()`, it takes a `Ready` and does, in this order:
 *
 * 1. Send `messages`. They wait for no disk, not even a leader's appends for its own.
 * 2. Put `snapshot`, `hardState` and `entries` into ONE atomic, durable write. A snapshot replaces
 *    log and state. Then entries replace all that the disk holds from the first of them on.
 * 3. Call `persisted()`. Only now does the core count its own vote and its own entries, and only
 *    now is there a next Ready.
 * 4. Send `messagesAfterPersist`: votes, and answers that say what is stored.
 *
 * While `mustSync` is false, 3 may come before 2, and the write may wait for that of a later Ready.
 *
 * `committed` is applied in order, in memory or on disk, and there always together with the index
 * that was applied last. For an entry of kind `conf` call `applyConf()`, also when the change is
 * refused. Then call `applied(index)`: the log may be compacted up to there, together with a write
 * of what has come of it. `redeliver(index)` has the next Ready bring again what follows `index`.
 * Reads that `reads` names are answered as soon as their index is applied.
 *
 * A crash needs nothing but a new `Raft` over what is on disk. Before the write, nobody had been
 * told what is lost now. After it, messages that did not leave are asked for again. Committed
 * entries behind the applied index are handed out again.
 *
 * # For those who know etcd-io/raft
 *
 * | there | here |
 * |---|---|
 * | RawNode; Ready, Advance | Raft; `ready()`, `persisted()` |
 * | AsyncStorageWrites | always so, with one write at a time |
 * | MsgStorageAppend.Responses, MsgStorageApplyResp | `messagesAfterPersist`, `applied()` |
 * | HardState, MustSync; SoftState | the same; `role` and `leader` |
 * | ConfState | the same; one member changes at a time, without joint consensus |
 * | MsgProp, ProposeConfChange, ApplyConfChange | `propose()`, `proposeConf()`, `applyConf()` |
 * | MsgApp; MsgAppResp, RejectHint, LogTerm | `append`; `append-response`, its `hint` |
 * | MsgHeartbeat, its Context | `heartbeat`, its `readSequence` |
 * | MsgPreVote, MsgVote, MsgTimeoutNow | `pre-vote`, `vote`, `timeout-now` |
 * | MsgHup, MsgTransferLeader | `campaign()`, which skips the pre-vote; `transferLeader()` |
 * | MsgSnap | `snapshotsWanted`: the owner streams it, then steps a `snapshot` at the receiver |
 * | MsgUnreachable, MsgSnapStatus | `reportUnreachable()`, `reportSnapshot()` |
 * | Progress: StateProbe, StateReplicate, StateSnapshot | `Progress`: probe, replicate, snapshot |
 * | raftLog: unstable; applying, applied | `Log`: all behind `stable`; `applying`, `applied` |
 * | ReadIndex, ReadState | `readIndex()`, `reads`; as ReadOnlySafe, never by lease |
 * | PreVote, CheckQuorum, DisableProposalForwarding | always on |
 * | MaxSizePerMsg, MaxInflightMsgs | `messageBytesMax`, `inflightMessagesMax` |
 * | MaxUncommittedEntriesSize, MaxCommittedSizePerReady | `uncommittedBytesMax`, `applyBytesMax` |
 */
export class Raft {
  readonly #core: Core;
  #role: Follower | Candidate | Leader;
  /** As the owner was given it last: a Ready brings it again when it has changed. */
  #reported: HardState;
  #inflight: InflightReady | undefined;

  /** Throws RaftStateError when the durable state contradicts itself. */
  constructor(options: RaftOptions, state: RaftState) {
    assert(options.id !== NO_ID, 'A replica needs an id');
    checkDurableState(state);
    const { hardState, conf, truncated, entries, applied } = state;
    const log = new Log({ truncated, entries, commit: hardState.commit, applied });
    this.#core = new Core(options, { hardState, conf, log });
    this.#role = new Follower(this.#core, NO_ID);
    this.#reported = hardState;
  }

  /**
   * Takes in a message. What does not fit is answered or ignored; nothing a peer sends can throw.
   */
  step(message: Message): void {
    if (message.to !== this.#core.id || message.from === this.#core.id) return;
    if (message.term > TERM_MAX) return;
    if (wakes(message)) this.wake(0);
    if (message.term < this.#core.term) this.#stepStaleTerm(message);
    else if (this.#passesLease(message)) this.#stepInTerm(message);
  }

  tick(): void {
    this.#changeRole(this.#role.tick());
  }

  /**
   * Starts an election at once, without pre-vote. Not at a leader, nor at one who may not campaign.
   */
  campaign(): void {
    if (this.#role.role === 'leader' || !this.#core.canCampaign()) return;
    this.#changeRole({ to: 'candidate', isTransfer: false });
  }

  /** Appends entries with these contents, which must not be changed afterwards. */
  propose(data: readonly Uint8Array[]): ProposeResult {
    return this.#propose('normal', data);
  }

  /** Followers are told at once when this entry is committed, also with `skipsCommitBroadcast`. */
  broadcastCommitOf(index: LogIndex): void {
    if (this.#role.role === 'leader') this.#role.broadcastCommitOf(index);
  }

  /**
   * Appends a change of members: refused as busy while an earlier one is not applied.
   *
   * The owner hands leadership away before it removes a leader, and after going from two voters to
   * one it keeps what `learnCommit` needs: the one that stays needs the vote of the one that goes
   * until it knows that the change is committed, and a crash can make it forget just that.
   */
  proposeConf(data: Uint8Array): ProposeResult {
    return this.#propose('conf', [data]);
  }

  /**
   * The members from now on. Called for each committed entry of kind conf before `applied` is told
   * of it, with the same members as before when the change was refused. One member at a time may
   * differ, or two majorities could decide against each other.
   */
  applyConf(conf: ConfState): void {
    this.#core.changeMembers(conf);
    if (this.#role.role !== 'follower') this.#changeRole(this.#role.confChanged());
  }

  readIndex(): ReadIndexResult {
    if (this.#role.role !== 'leader') return { type: 'not-leader', leader: this.#role.leader };
    const sequence = this.#role.readIndex();
    return sequence === undefined ? { type: 'not-ready' } : { type: 'accepted', sequence };
  }

  /** Hands leadership to another voter; given up after one election time-out. */
  transferLeader(to: ReplicaId): boolean {
    return this.#role.role === 'leader' && this.#role.transferTo(to);
  }

  /** The leader's process is known to be gone: elect soon, still with pre-vote. */
  leaderLost(): void {
    if (this.#role.role === 'follower') this.#role.leaderLost();
  }

  /**
   * True when nothing happens in the group and its members know it: the owner need not call `tick`
   * until it is false again. Safety does not depend on it: reads still ask a majority (ADR 0018).
   */
  get isHibernating(): boolean {
    return this.#role.isHibernating;
  }

  /** Time passes again. Of it, `missedTicks` have already passed without a word from the leader. */
  wake(missedTicks: number): void {
    if (this.#role.role === 'follower') this.#role.wake(missedTicks);
    else if (this.#role.role === 'leader') this.#role.wake();
  }

  /** A hibernating leader says that it is there, and is awake until all members have answered. */
  broadcastHeartbeat(): void {
    if (this.#role.role === 'leader') this.#role.broadcastHeartbeat();
  }

  reportUnreachable(id: ReplicaId): void {
    if (this.#role.role === 'leader') this.#role.replication.follower(id)?.unreachable();
  }

  /** How the snapshot that a Ready wanted for `id` ended; `index` is what it stood for. */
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
    return this.#role.role === 'leader' && this.#role.hasWork();
  }

  /** Takes all that there is to do. The next one comes only after `persisted`. */
  ready(): Ready {
    assert(this.#inflight === undefined, 'The previous Ready is not persisted yet');
    if (this.#role.role === 'leader') this.#role.flush();
    const { log, outbox, hardState, options } = this.#core;
    const content = outbox.take();
    const entries = log.takeUnstable();
    // A snapshot is installed on its own; what follows it is applied with the next Ready.
    const isInstalling = content.snapshot !== undefined;
    const committed = isInstalling ? [] : log.takeCommitted(options.limits.applyBytesMax);
    const before = this.#reported;
    const isElection = before.term !== hardState.term || before.vote !== hardState.vote;
    // Whatever the messages say beside that is on disk since an earlier Ready.
    const mustSync = isElection || isInstalling || entries.length > 0;
    this.#reported = hardState;
    this.#core.isInstalling = isInstalling;
    this.#inflight = { hardState, last: log.last };
    const ready = { ...content, entries, committed, mustSync };
    return isSame(before, hardState) ? ready : { ...ready, hardState };
  }

  /** The last Ready is durable, or need not be (`mustSync`). */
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

  /** The owner has applied everything up to `index`. */
  applied(index: LogIndex): void {
    this.#core.log.appliedTo(index);
  }

  /** The owner stopped applying at `index`: the next Ready brings again what follows. */
  redeliver(index: LogIndex): void {
    this.#core.log.redeliver(index);
  }

  unapplied(): Entry[] {
    const { log } = this.#core;
    return log.read(log.applied + 1, Number.POSITIVE_INFINITY);
  }

  /** An entry of this log is committed, as somebody has shown who applied it. */
  learnCommit(index: LogIndex): void {
    this.#core.log.commitTo(index);
  }

  /** Forgets the entries up to `to`, which must be applied. */
  compact(to: LogIndex): void {
    this.#core.log.compact(to);
  }

  /** True from the moment when a snapshot is accepted until it is handed out with a Ready. */
  get hasSnapshot(): boolean {
    return this.#core.outbox.hasSnapshot;
  }

  /** The term of an entry, as long as the window remembers it. */
  termAt(index: LogIndex): Term | undefined {
    return this.#core.log.term(index);
  }

  get role(): Role {
    return this.#role.role;
  }

  get term(): Term {
    return this.#core.term;
  }

  /** The leader of the present term, NO_ID while none is known. */
  get leader(): ReplicaId {
    return this.#role.leader;
  }

  /** True when the window has grown past either bound: asked every turn, so cheap. */
  isLogOver(bounds: { readonly logEntriesMax: number; readonly logBytesMax: number }): boolean {
    const { log } = this.#core;
    const length = log.last.index - log.truncated.index;
    return length > bounds.logEntriesMax || log.bytes > bounds.logBytesMax;
  }

  /** The entry just before the window. */
  get truncated(): EntryId {
    return this.#core.log.truncated;
  }

  get logBytes(): number {
    return this.#core.log.bytes;
  }

  /** What the entries in (from, to] weigh. */
  logBytesBetween(from: LogIndex, to: LogIndex): number {
    return this.#core.log.bytesBetween(from, to);
  }

  /** How many of the newest entries fit into so many bytes. */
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
   * A sender that is behind learns the present term. Without an answer, a replica with a higher
   * term and a leader that ignores it could keep each other from ever making progress (etcd#8243).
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

  /** False for a candidate that is not to be heard because the leader is alive (thesis 4.2.3). */
  #passesLease(message: Message): boolean {
    if (message.term === this.#core.term) return true;
    if (message.type === 'vote') return message.isTransfer || !this.#isLeased();
    return message.type !== 'pre-vote' || !this.#isLeased();
  }

  #isLeased(): boolean {
    if (this.#role.role === 'leader') return true;
    return this.#role.leader !== NO_ID && this.#core.timer.isLeased;
  }

  /** The message is of the present term or a newer one. */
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
    // Somebody else won the election of this term.
    if (isFromLeader && this.#role instanceof Candidate) {
      this.#become({ to: 'follower', leader: message.from });
    }
    this.#changeRole(this.#role.step(message));
  }

  /**
   * In any role (Raft 5.2, 5.4.1 and thesis 9.6). Learners answer too: a candidate may know them as
   * voters already, and then the election can depend on them. The sender's term is not older than
   * ours, and for a vote it has been entered.
   */
  #handleVoteRequest(request: PreVoteRequest | VoteRequest): void {
    const core = this.#core;
    const isLogUpToDate = isUpToDate(request.last, core.log.last);
    const granted = isLogUpToDate && this.#canVoteFor(request);
    const header = core.header(request.from);
    if (request.type === 'pre-vote') {
      // A grant speaks of the term that would be campaigned in, a refusal tells our own.
      const term = granted ? request.term : core.term;
      core.send({ ...header, term, type: 'pre-vote-response', granted });
      return;
    }
    if (granted) {
      core.voteFor(request.from);
      core.timer.restart();
    }
    core.send({ ...header, type: 'vote-response', granted });
  }

  #canVoteFor(request: PreVoteRequest | VoteRequest): boolean {
    const { term, vote } = this.#core;
    if (vote === request.from && request.term === term) return true;
    if (request.type === 'pre-vote' && request.term > term) return true;
    return vote === NO_ID && this.#role.leader === NO_ID;
  }

  #propose(kind: 'normal' | 'conf', data: readonly Uint8Array[]): ProposeResult {
    assert(data.length > 0, 'A proposal has at least one entry');
    if (this.#role.role !== 'leader') return { type: 'not-leader', leader: this.#role.leader };
    const first = this.#role.propose(kind, data);
    return first === undefined ? { type: 'busy' } : { type: 'accepted', first };
  }

  /** A role may end as it begins: a lone voter wins its pre-vote at once. */
  #changeRole(transition: Transition | undefined): void {
    for (let next = transition; next !== undefined; ) {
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

/** Something is wanted from this replica: more than to go on hibernating. */
function wakes(message: Message): boolean {
  if (message.type === 'heartbeat') return message.maySleep !== true;
  return !message.type.endsWith('-response');
}

function isSame(a: HardState, b: HardState): boolean {
  return a.term === b.term && a.vote === b.vote && a.commit === b.commit;
}
