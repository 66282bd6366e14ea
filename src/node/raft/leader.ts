// A leader: takes proposals, decides what is committed, confirms reads, and gives up as soon as it
// cannot be sure to be followed (check quorum, thesis 6.2).

import { must } from '../../kernel/assert.ts';
import { EMPTY } from '../../kernel/bytes.ts';
import type { EntryId, LogIndex, ReplicaId } from '../../kernel/ids.ts';
import { NO_ID } from '../../kernel/ids.ts';
import type { Core, Transition } from './core.ts';
import { sizeOf } from './log.ts';
import type { Entry, HeartbeatResponse, Message } from './messages.ts';
import { Reads } from './reads.ts';
import { Replication } from './replication.ts';

const STEP_DOWN: Transition = { to: 'follower', leader: NO_ID };

/**
 * Invariants:
 * - Only entries of the leader's own term are committed by counting (Raft 5.4.2).
 * - At most one change of members is in the log and not applied.
 */
export class Leader {
  readonly role = 'leader';
  readonly leader: ReplicaId;
  readonly replication: Replication;
  readonly #core: Core;
  readonly #reads: Reads;
  readonly #hibernation: Hibernation;
  /** A change of members may be waiting up to this index. */
  #pendingConf: LogIndex;
  /** The commit of entries up to this one is broadcast at once. */
  #eagerCommit: LogIndex;
  #uncommittedBytes: number;
  #isHeartbeatDue = false;
  #heartbeatTicks = 0;
  /** The last read round went to a quorum only. */
  #isRoundThrifty = false;
  /** Since followers were last counted (check quorum). */
  #checkTicks = 0;
  /** Who is to lead next, or NO_ID: meanwhile no proposals are taken. */
  #transferee: ReplicaId = NO_ID;
  #transferTicks = 0;

  constructor(core: Core) {
    this.#core = core;
    this.leader = core.id;
    this.replication = new Replication(core);
    this.#reads = new Reads(core.readSequence);
    this.#hibernation = new Hibernation(core.options.quietTicks ?? Number.POSITIVE_INFINITY);
    const { log } = core;
    // There may be a change somewhere in the inherited log: rather wait than look.
    this.#pendingConf = log.last.index;
    this.#eagerCommit = log.last.index + 1;
    this.replication.broadcastCommit(log.commit);
    this.#uncommittedBytes = log.bytesBetween(log.commit, log.last.index);
    // Only an entry of the own term lets the older ones be committed (Raft 8).
    this.#append(core.entriesAtEnd('empty', [EMPTY]));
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

  /** Nothing happens, and no member waits for a heartbeat: every one of them hibernates. */
  get isHibernating(): boolean {
    return this.#isQuiet && this.#hibernation.areAllHibernating(this.#core.peers());
  }

  get #isQuiet(): boolean {
    return this.#hibernation.isQuiet(() => this.#activity());
  }

  /** Grows with all that happens in the group; undefined while something is under way. */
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

  /** The id of the first of the new entries; undefined when they have to wait. */
  propose(kind: 'normal' | 'conf', data: readonly Uint8Array[]): EntryId | undefined {
    if (this.#transferee !== NO_ID) return undefined;
    if (kind === 'conf' && this.hasPendingConf) return undefined;
    const entries = this.#core.entriesAtEnd(kind, data);
    const bytes = this.#uncommittedBytes + sizeOf(entries);
    const isFull = bytes > this.#core.options.limits.uncommittedBytesMax;
    // What is too large on its own goes through when nothing else waits: a limit is no dead end.
    if (isFull && this.#uncommittedBytes > 0) return undefined;
    this.#append(entries);
    const first = must(entries[0], 'A proposal has at least one entry');
    if (kind === 'conf') {
      this.#pendingConf = first.index;
      this.broadcastCommitOf(first.index);
    }
    return { term: first.term, index: first.index };
  }

  /** Followers are told at once when this entry is committed. */
  broadcastCommitOf(index: LogIndex): void {
    this.#eagerCommit = Math.max(this.#eagerCommit, index);
  }

  /** The number of the read round; undefined when no read can be served now. */
  readIndex(): number | undefined {
    return this.isReadReady ? this.#reads.join() : undefined;
  }

  transferTo(to: ReplicaId): boolean {
    if (to === this.#core.id || !this.#core.isVoter(to)) return false;
    if (to === this.#transferee) return true;
    this.#transferee = to;
    this.#transferTicks = 0;
    this.#sendTimeoutNow();
    return true;
  }

  step(message: Message): Transition | undefined {
    switch (message.type) {
      case 'append-response':
        this.replication.handleAppendResponse(message);
        this.#advanceCommit();
        if (message.from === this.#transferee) this.#sendTimeoutNow();
        return undefined;
      case 'heartbeat-response':
        if (this.replication.follower(message.from) === undefined) return undefined;
        this.replication.handleHeartbeatResponse(message.from);
        this.#reads.recordAck(message.from, message.readSequence);
        this.#confirmReads();
        this.#noteHibernation(message);
        return undefined;
      default:
        return undefined;
    }
  }

  tick(): Transition | undefined {
    const { electionTicks, heartbeatTicks } = this.#core.options;
    this.replication.broadcastCommit(this.#core.log.commit);
    this.#hibernation.tick(this.#activity());
    this.#heartbeatTicks += 1;
    const isReadLate = this.#isRoundThrifty && !this.#reads.isIdle;
    if (this.#heartbeatTicks >= heartbeatTicks || isReadLate) {
      this.#heartbeatTicks = 0;
      this.#isHeartbeatDue = true;
    }
    this.#transferTicks += 1;
    if (this.#transferTicks >= electionTicks) this.#transferee = NO_ID;
    this.#checkTicks += 1;
    if (this.#checkTicks < electionTicks) return undefined;
    this.#checkTicks = 0;
    this.#hibernation.clearResponses();
    return this.replication.checkQuorum() ? undefined : STEP_DOWN;
  }

  hasWork(): boolean {
    return this.#isHeartbeatDue || this.#reads.isOpen || this.replication.hasWork();
  }

  /** Writes all messages that are due into the outbox. */
  flush(): void {
    if (this.#isHeartbeatDue || this.#reads.isOpen) this.#sendHeartbeats();
    this.replication.flush();
  }

  #sendHeartbeats(): void {
    const isThrifty = this.#core.options.hasThriftyReads === true && !this.#isHeartbeatDue;
    const to = isThrifty ? this.#reads.quorum : undefined;
    this.#isHeartbeatDue = false;
    // Whatever heartbeats to all are sent for, the next are due as long after them.
    if (to === undefined) this.#heartbeatTicks = 0;
    this.#isRoundThrifty = to !== undefined;
    this.#reads.begin(this.#core.log.commit);
    const maySleep = this.#isQuiet;
    const readSequence = this.#reads.newest;
    this.replication.sendHeartbeats({ readSequence, ...(maySleep && { maySleep }) }, to);
    // A lone voter needs nobody's word.
    this.#confirmReads();
  }

  persisted(): void {
    this.#advanceCommit();
  }

  confChanged(): Transition | undefined {
    // The change is committed by now: a leader that it removes has nothing more to do (thesis
    // 4.2.2).
    if (!this.#core.isVoter(this.#core.id)) return STEP_DOWN;
    this.replication.syncMembers();
    this.#reads.keepOnly(new Set(this.#core.peers()));
    if (!this.#core.isVoter(this.#transferee)) this.#transferee = NO_ID;
    this.#advanceCommit();
    this.#confirmReads();
    return undefined;
  }

  /** The leadership is over. */
  resign(): void {
    this.#core.outbox.dropReads(this.#reads.drop());
    this.#core.readSequence = this.#reads.sequence;
  }

  #noteHibernation({ from, isAsleep = false }: HeartbeatResponse): void {
    const wasHibernating = this.isHibernating;
    this.#hibernation.recordResponse(from, isAsleep);
    if (wasHibernating || !this.isHibernating) return;
    // However long it lasts: whoever wakes has a whole time-out to be heard in.
    this.#checkTicks = 0;
    this.replication.markAllActive();
  }

  #append(entries: readonly Entry[]): void {
    this.#core.log.append(entries);
    this.#uncommittedBytes += sizeOf(entries);
  }

  #advanceCommit(): void {
    const { log, term } = this.#core;
    const stored = this.replication.storedByMajority();
    const before = log.commit;
    if (stored <= before || log.term(stored) !== term) return;
    log.commitTo(stored);
    // Until that entry is committed, all before it may be as urgent.
    const isEager = before < this.#eagerCommit || this.#core.options.skipsCommitBroadcast !== true;
    if (isEager) this.replication.broadcastCommit(stored);
    this.#uncommittedBytes -= log.bytesBetween(before, stored);
  }

  #confirmReads(): void {
    const { conf, id, outbox } = this.#core;
    outbox.confirmReads(this.#reads.takeConfirmed(conf.voters, id));
  }

  /** The successor campaigns as soon as it has everything. */
  #sendTimeoutNow(): void {
    const match = this.replication.follower(this.#transferee)?.match;
    if (match !== this.#core.log.last.index) return;
    this.#core.send({ ...this.#core.header(this.#transferee), type: 'timeout-now' });
  }
}

/**
 * When a leader lets its group hibernate (ADR 0018): nothing has happened for a while, and every
 * other member has answered lately that it does. The core only says so: that no time passes for a
 * hibernating replica is its owner's doing.
 */
class Hibernation {
  readonly #ticksMin: number;
  #ticks = 0;
  /** How much had happened at the last tick; undefined when something was under way. */
  #activity: number | undefined;
  readonly #hibernating = new Set<ReplicaId>();

  constructor(ticksMin: number) {
    this.#ticksMin = ticksMin;
  }

  /** True when this is all that ever happened, and has been for long enough. */
  isQuiet(activity: () => number | undefined): boolean {
    return this.#ticks >= this.#ticksMin && this.#activity === activity();
  }

  tick(activity: number | undefined): void {
    if (activity === undefined || activity !== this.#activity) this.reset();
    else this.#ticks += 1;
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

  /** A new time-out begins, within which everybody has to answer anew. */
  clearResponses(): void {
    this.#hibernating.clear();
  }

  areAllHibernating(ids: readonly ReplicaId[]): boolean {
    return ids.every((id) => this.#hibernating.has(id));
  }
}
