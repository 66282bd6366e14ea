// The leader role: appends proposals, advances the commit index, confirms reads, and steps down
// when it loses contact with a quorum (CheckQuorum, thesis 6.2).

import { assert, must } from '../../../lib/kernel/assert.ts';
import { EMPTY } from '../../../lib/kernel/bytes.ts';
import type { EntryId, LogIndex, ReplicaId } from '../../../lib/kernel/ids.ts';
import { NO_ID } from '../../../lib/kernel/ids.ts';
import type { Core, Transition } from './core.ts';
import type { Tick } from './election-timer.ts';
import { sizeOf } from './log.ts';
import type { HeartbeatResponse, Message } from './messages.ts';
import { Reads } from './reads.ts';
import { Replication } from './replication.ts';

const STEP_DOWN: Transition = { to: 'follower', leader: NO_ID };

/**
 * Invariants:
 * - Only entries of the leader's own term are committed by counting replicas (Raft 5.4.2).
 * - The log contains at most one unapplied configuration change.
 */
export class Leader {
  readonly role = 'leader';
  readonly leader: ReplicaId;
  readonly replication: Replication;
  readonly #core: Core;
  readonly #reads: Reads;
  readonly #hibernation: Hibernation;
  /** The log may contain an unapplied configuration change up to this index. */
  #pendingConf: LogIndex;
  /** Commits of entries up to this index are broadcast immediately. */
  #eagerCommit: LogIndex;
  /** Ticks for which this leader's first entry has been committed, but stuck in a backlog. */
  #recoveryTicks = 0;
  #isHeartbeatDue = false;
  /** True if a due heartbeat has stayed unsent for a whole interval. */
  #isHeartbeatLate = false;
  #heartbeatTicks = 0;
  /** Ticks since the last quorum check. */
  #checkTicks = 0;
  /** The target of a leader transfer, or NO_ID. Proposals are rejected during a transfer. */
  #transferee: ReplicaId = NO_ID;
  #transferTicks = 0;

  constructor(core: Core) {
    this.#core = core;
    this.leader = core.id;
    this.replication = new Replication(core);
    this.#reads = new Reads(core.readSequence);
    this.#hibernation = new Hibernation(core.options.quietTicks ?? Number.POSITIVE_INFINITY);
    const { log } = core;
    assert(core.vote === core.id, 'A leader must have voted for itself');
    assert(log.last.term < core.term, 'A new leader must have no entry of its own term');
    // Conservatively assume that the inherited log has a configuration change instead of scanning.
    this.#pendingConf = log.last.index;
    this.#eagerCommit = log.last.index + 1;
    this.replication.broadcastCommit(log.commit);
    // Entries of earlier terms can commit only together with an entry of this term (Raft 8).
    log.append(core.entriesAtEnd('empty', [EMPTY]));
  }

  get transferee(): ReplicaId {
    return this.#transferee;
  }

  get hasPendingConf(): boolean {
    return this.#pendingConf > this.#core.log.applied;
  }

  get isReadReady(): boolean {
    return this.#core.log.term(this.#core.log.commit) === this.#core.term;
  }

  /** True if the group is idle and every follower hibernates, so that none expects a heartbeat. */
  get isHibernating(): boolean {
    return this.#isQuiet && this.#hibernation.areAllHibernating(this.#core.peers());
  }

  get #isQuiet(): boolean {
    return this.#hibernation.isQuiet(() => this.#activity());
  }

  /** A counter that grows with every entry and read round. Undefined while work is in progress. */
  #activity(): number | undefined {
    const { log } = this.#core;
    const isSettled =
      log.applied === log.last.index &&
      this.#reads.isIdle &&
      this.#transferee === NO_ID &&
      this.replication.isComplete;
    return isSettled ? log.last.index + this.#reads.sequence : undefined;
  }

  wake(): void {
    this.#hibernation.reset();
  }

  broadcastHeartbeat(): void {
    this.#hibernation.clearResponses();
    this.#heartbeatTicks = 0;
    this.#isHeartbeatDue = true;
  }

  alignHeartbeat(): void {
    this.#heartbeatTicks = this.#core.options.heartbeatTicks - 1;
  }

  /** Returns the id of the first new entry, or undefined if the leader is busy. */
  propose(kind: 'normal' | 'conf', data: readonly Uint8Array[]): EntryId | undefined {
    if (this.#transferee !== NO_ID) return undefined;
    if (kind === 'conf' && this.hasPendingConf) return undefined;
    const { log, options } = this.#core;
    const entries = this.#core.entriesAtEnd(kind, data);
    const isFull = log.unappliedBytes + sizeOf(entries) > options.limits.uncommittedBytesMax;
    // Accept an oversized proposal when everything is applied. Otherwise it could never succeed.
    if (isFull && log.unappliedBytes > 0) return undefined;
    log.append(entries);
    const first = must(entries[0], 'A proposal must have at least one entry');
    if (kind === 'conf') {
      assert(this.#pendingConf <= log.applied, 'Only one configuration change may be pending');
      this.#pendingConf = first.index;
      this.broadcastCommitOf(first.index);
    }
    return { term: first.term, index: first.index };
  }

  /** Broadcasts the commit index as soon as this entry is committed. */
  broadcastCommitOf(index: LogIndex): void {
    const { commit } = this.#core.log;
    this.#eagerCommit = Math.max(this.#eagerCommit, index);
    if (index <= commit) this.replication.broadcastCommit(commit);
  }

  /** Returns the number of the read round, or undefined if reads cannot be served yet. */
  readIndex(): number | undefined {
    return this.isReadReady ? this.#reads.join() : undefined;
  }

  transferTo(to: ReplicaId): boolean {
    if (!this.replication.mayLead(to)) return false;
    if (to === this.#transferee) return true;
    this.#transferee = to;
    this.#transferTicks = 0;
    this.#continueTransfer();
    return true;
  }

  /** A transfer to a stopped replica would block proposals for a whole election timeout. */
  reportUnreachable(id: ReplicaId): void {
    this.replication.follower(id)?.unreachable();
    if (id === this.#transferee) this.#transferee = NO_ID;
  }

  step(message: Message): Transition | undefined {
    switch (message.type) {
      case 'append-response':
        this.replication.handleAppendResponse(message);
        this.#advanceCommit();
        if (message.from === this.#transferee) this.#continueTransfer();
        return undefined;
      case 'heartbeat-response':
        if (this.replication.follower(message.from) === undefined) return undefined;
        this.replication.handleHeartbeatResponse(message);
        this.#reads.recordAck(message.from, message.readSequence);
        this.#confirmReads();
        this.#noteHibernation(message);
        if (message.from === this.#transferee) this.#continueTransfer();
        return undefined;
      default:
        return undefined;
    }
  }

  tick(tick: Tick): Transition | undefined {
    const { ticks, graceTicks } = tick;
    const { electionTicks, heartbeatTicks } = this.#core.options;
    this.#hibernation.tick(ticks, this.#activity());
    this.#heartbeatTicks += ticks;
    if (this.#heartbeatTicks >= heartbeatTicks) {
      this.#heartbeatTicks = 0;
      this.#isHeartbeatLate = this.#isHeartbeatDue;
      this.#isHeartbeatDue = true;
    }
    this.#transferTicks += ticks;
    if (this.#transferTicks >= electionTicks + graceTicks) this.#transferee = NO_ID;
    this.#checkTicks += ticks;
    if (this.#checkTicks >= electionTicks) {
      this.#checkTicks = 0;
      this.#hibernation.clearResponses();
      if (!this.replication.checkQuorum()) return STEP_DOWN;
    }
    this.replication.tick(tick);
    this.#yieldIfBehind(ticks);
    return undefined;
  }

  /**
   * Transfers the leadership to a follower without a backlog if this new leader has one. A replica
   * with a backlog can win an election, but serves nothing until it has applied the backlog.
   */
  #yieldIfBehind(ticks: number): void {
    const { log, term, options } = this.#core;
    if (!log.hasBacklog || !this.isReadReady || log.term(log.applied) === term) return;
    // The followers need time to learn of the commit, and to report their own backlogs.
    this.#recoveryTicks += ticks;
    if (this.#recoveryTicks < options.heartbeatTicks || this.#transferee !== NO_ID) return;
    const next = this.#core.peers().find((id) => this.replication.mayLead(id) && this.#isReady(id));
    if (next !== undefined) this.transferTo(next);
  }

  hasWork(): boolean {
    return this.#isHeartbeatDue || this.#reads.isOpen || this.replication.hasWork();
  }

  /** Moves all due messages into the outbox. */
  flush(): void {
    if (this.#isHeartbeatDue || this.#reads.isOpen) this.#sendHeartbeats();
    this.replication.flush();
  }

  #sendHeartbeats(): void {
    this.#isHeartbeatDue = false;
    // Any heartbeat restarts the interval, even one sent for a read.
    this.#heartbeatTicks = 0;
    assert(!this.#reads.isOpen || this.isReadReady, 'A leader must commit before it serves reads');
    this.#reads.begin(this.#core.log.commit);
    const maySleep = this.#isQuiet;
    const readSequence = this.#reads.newest;
    const message = { readSequence, ...(maySleep && { maySleep }) };
    this.replication.sendHeartbeats(message, this.#isHeartbeatLate);
    this.#isHeartbeatLate = false;
    // A sole voter is its own quorum.
    this.#confirmReads();
  }

  persisted(): void {
    this.#advanceCommit();
  }

  confChanged(): Transition | undefined {
    // The change is already committed, so a leader that it removes can step down (thesis 4.2.2).
    if (!this.#core.isVoter(this.#core.id)) return STEP_DOWN;
    this.replication.syncMembers();
    this.#reads.keepOnly(new Set(this.#core.peers()));
    if (!this.#core.isVoter(this.#transferee)) this.#transferee = NO_ID;
    this.#advanceCommit();
    this.#confirmReads();
    return undefined;
  }

  resign(): void {
    this.#core.outbox.dropReads(this.#reads.drop());
    this.#core.readSequence = this.#reads.sequence;
  }

  #noteHibernation({ from, isAsleep = false }: HeartbeatResponse): void {
    const wasHibernating = this.isHibernating;
    this.#hibernation.recordResponse(from, isAsleep);
    if (wasHibernating || !this.isHibernating) return;
    // However long the group hibernates, followers get a full election timeout after it wakes.
    this.#checkTicks = 0;
    this.replication.markAllActive();
  }

  #advanceCommit(): void {
    const { log, term } = this.#core;
    const stored = this.replication.storedByMajority();
    const before = log.commit;
    if (stored <= before || log.term(stored) !== term) return;
    log.commitTo(stored);
    assert(log.term(log.commit) === term, 'A leader must commit an entry of its own term');
    // Until `#eagerCommit` is committed, broadcast every commit that leads up to it.
    const isEager = before < this.#eagerCommit || this.#core.options.skipsCommitBroadcast !== true;
    if (isEager) this.replication.broadcastCommit(stored);
  }

  #confirmReads(): void {
    const { conf, id, outbox } = this.#core;
    outbox.confirmReads(this.#reads.takeConfirmed(conf.voters, id));
  }

  /** Tells the transferee to campaign once it is ready, or aborts if it may no longer lead. */
  #continueTransfer(): void {
    const to = this.#transferee;
    if (!this.replication.mayLead(to)) this.#transferee = NO_ID;
    else if (this.#isReady(to)) this.#core.send({ ...this.#core.header(to), type: 'timeout-now' });
  }

  /** True if the follower has the entire log, and no backlog. */
  #isReady(id: ReplicaId): boolean {
    const progress = this.replication.follower(id);
    return progress?.match === this.#core.log.last.index && !progress.hasBacklog;
  }
}

/**
 * Decides when a leader's group may hibernate (ADR 0018): the group has been idle long enough, and
 * every other member has recently reported that it hibernates. Raft only reports this state. The
 * caller is responsible for suspending ticks.
 */
class Hibernation {
  readonly #ticksMin: number;
  #ticks = 0;
  /** The activity counter at the last tick, or undefined if work was in progress. */
  #activity: number | undefined;
  readonly #hibernating = new Set<ReplicaId>();

  constructor(ticksMin: number) {
    this.#ticksMin = ticksMin;
  }

  /** True if the activity counter has not changed for the required number of ticks. */
  isQuiet(activity: () => number | undefined): boolean {
    return this.#ticks >= this.#ticksMin && this.#activity === activity();
  }

  tick(ticks: number, activity: number | undefined): void {
    if (activity === undefined || activity !== this.#activity) this.reset();
    else this.#ticks += ticks;
    this.#activity = activity;
  }

  reset(): void {
    this.#ticks = 0;
    this.#hibernating.clear();
  }

  recordResponse(id: ReplicaId, isHibernating: boolean): void {
    if (isHibernating) this.#hibernating.add(id);
    else this.#hibernating.delete(id);
  }

  /** Starts a new period, in which every member must confirm hibernation again. */
  clearResponses(): void {
    this.#hibernating.clear();
  }

  areAllHibernating(ids: readonly ReplicaId[]): boolean {
    return ids.every((id) => this.#hibernating.has(id));
  }
}
