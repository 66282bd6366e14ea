// The follower role: appends the leader's entries and starts an election when the leader times out.
// Learners and replicas that are not members yet are followers that never campaign.

import { assert } from '../../../lib/kernel/assert.ts';
import type { EntryId, ReplicaId } from '../../../lib/kernel/ids.ts';
import { NO_ID } from '../../../lib/kernel/ids.ts';
import type { Core, Transition } from './core.ts';
import type { Tick } from './election-timer.ts';
import type {
  AppendRequest,
  HeartbeatRequest,
  Message,
  SnapshotMeta,
  SnapshotRequest,
} from './messages.ts';

export class Follower {
  readonly role = 'follower';
  readonly #core: Core;
  #leader: ReplicaId;
  #isHibernating = false;
  /** Whether the last `FollowerReport` to the leader had a backlog. */
  #hasReportedBacklog = false;
  /** For how long this replica has postponed its campaign since the leader last made contact. */
  #postponedTicks = 0;
  /** The last acknowledged index. Until the next heartbeat, an empty append need not repeat it. */
  #acknowledged: number | undefined;
  /** The argument of the last `learnCommitted`, kept until the commit index reaches it. */
  #committed: EntryId | undefined;

  constructor(core: Core, leader: ReplicaId) {
    this.#core = core;
    this.#leader = leader;
  }

  get leader(): ReplicaId {
    return this.#leader;
  }

  /** True after the leader offered hibernation and this replica had applied the entire log. */
  get isHibernating(): boolean {
    return this.#isHibernating;
  }

  wake(missedTicks: number): void {
    this.#isHibernating = false;
    this.#core.timer.skip(missedTicks);
  }

  step(message: Message): Transition | undefined {
    switch (message.type) {
      case 'append':
        this.#acceptLeader(message);
        this.#append(message);
        return undefined;
      case 'heartbeat':
        this.#acceptLeader(message);
        this.#heartbeat(message);
        return undefined;
      case 'snapshot':
        this.#acceptLeader(message);
        this.#restore(message);
        this.#acknowledge(message.from, this.#core.log.commit);
        return undefined;
      case 'timeout-now':
        if (this.#core.avoidsLeadership) this.#report(message.from);
        else if (this.#core.canCampaign()) return { to: 'candidate', isTransfer: true };
        return undefined;
      default:
        // A late response to a request that this replica sent in an earlier role.
        return undefined;
    }
  }

  tick(tick: Tick): Transition | undefined {
    if (!this.#core.timer.tick(tick)) return undefined;
    // Let other replicas campaign first, but only briefly: this one may have the longest log.
    const { avoidsLeadership, options } = this.#core;
    if (avoidsLeadership && this.#postponedTicks < options.electionTicks / 2) {
      this.#postponedTicks += tick.ticks;
      return undefined;
    }
    if (this.#core.canCampaign()) return { to: 'pre-candidate' };
    // A replica that cannot campaign still forgets its leader: a learner may have been removed.
    this.#leader = NO_ID;
    this.#core.timer.restart();
    return undefined;
  }

  /** True if a backlog has begun or ended since the last report, which the leader must learn. */
  hasWork(): boolean {
    return this.#leader !== NO_ID && this.#hasReportedBacklog !== this.#core.log.hasBacklog;
  }

  /** Adds the `FollowerReport` to the queued responses now, so that it is as recent as possible. */
  flush(): void {
    const { log, outbox, isStopping } = this.#core;
    if (this.hasWork()) this.#report(this.#leader);
    this.#hasReportedBacklog = log.hasBacklog;
    if (isStopping) outbox.addReport({ isStopping });
    if (log.hasBacklog)
      outbox.addReport({ backlog: { applied: log.applied, bytes: log.unappliedBytes } });
  }

  leaderLost(ticksMax?: number): void {
    this.#isHibernating = false;
    this.#leader = NO_ID;
    const { timer, hasYielded } = this.#core;
    timer.dropLease();
    // A rival that noticed the loss earlier still goes first.
    if (hasYielded) timer.shorten();
    else timer.lostLeader(ticksMax);
  }

  /**
   * Commits up to `committed`, or to the end of a shorter log. An entry of the same term with a
   * lower index precedes `committed` in the leader's log, so it is committed too.
   */
  learnCommitted(committed: EntryId): void {
    const { log } = this.#core;
    const index = Math.min(committed.index, log.last.index);
    if (log.holds({ term: committed.term, index })) log.commitTo(index);
    this.#committed = log.commit < committed.index ? committed : undefined;
  }

  /**
   * Restores a snapshot whose sender lost leadership during the transfer. The snapshot's state is
   * committed regardless, and the acknowledgement saves the current leader from sending it again
   * (lesson 20).
   */
  restoreLate(message: SnapshotRequest): void {
    this.#restore(message);
    if (this.#leader !== NO_ID) this.#acknowledge(this.#leader, this.#core.log.commit);
  }

  #acceptLeader({ from, term }: Message): void {
    assert(term === this.#core.term, 'A follower must obey only the leader of its own term');
    this.#leader = from;
    this.#postponedTicks = 0;
    this.#core.hasYielded = false;
    this.#core.timer.leaderContacted();
  }

  /** Sends a heartbeat response that confirms no read, only to carry a `FollowerReport`. */
  #report(to: ReplicaId): void {
    this.#hasReportedBacklog = this.#core.log.hasBacklog;
    this.#core.send({ ...this.#core.header(to), type: 'heartbeat-response', readSequence: 0 });
  }

  #append(message: AppendRequest): void {
    const { log } = this.#core;
    const { previous, entries } = message;
    if (previous.index < log.commit) {
      // Committed entries always match the leader's, so it can continue from the commit index.
      this.#acknowledge(message.from, log.commit);
      return;
    }
    if (!this.#core.isInitialised || !log.holds(previous)) {
      const hint = log.findConflictByTerm(previous);
      const header = this.#core.header(message.from);
      this.#core.send({ ...header, type: 'append-response', index: previous.index, hint });
      return;
    }
    // Drop an append that violates the protocol, without storing it or responding.
    if (!isWellFormed(message) || !log.accept(entries)) return;
    assert(log.holds(entries.at(-1) ?? previous), 'An accepted append must be in the log');
    const last = previous.index + entries.length;
    const isOnlyCommit = entries.length === 0 && last === this.#acknowledged;
    log.commitTo(Math.min(message.commit, last));
    assert(log.commit <= last, 'An append must commit only entries that match the leader');
    if (this.#committed !== undefined) this.learnCommitted(this.#committed);
    if (isOnlyCommit && this.#core.options.skipsCommitBroadcast === true) return;
    this.#acknowledge(message.from, last);
  }

  #heartbeat(message: HeartbeatRequest): void {
    const { log } = this.#core;
    // Acknowledge the next empty append: the leader sends one if it missed an acknowledgement.
    this.#acknowledged = undefined;
    // A correct leader never sends a commit index above what this follower has acknowledged.
    if (message.commit <= log.last.index) log.commitTo(message.commit);
    const isCaughtUp = log.applied === log.last.index && log.applied === message.commit;
    this.#isHibernating = isCaughtUp && message.maySleep === true;
    this.#core.send({
      ...this.#core.header(message.from),
      type: 'heartbeat-response',
      readSequence: message.readSequence,
      ...(this.#isHibernating && { isAsleep: true }),
    });
  }

  #restore(message: SnapshotRequest): void {
    const { log } = this.#core;
    const { snapshot } = message;
    if (this.#isUseful(snapshot, message.term)) {
      log.reset(snapshot.last);
      this.#core.changeMembers(snapshot.conf);
      this.#core.outbox.install(snapshot);
    }
  }

  #isUseful(snapshot: SnapshotMeta, term: number): boolean {
    const { log, id } = this.#core;
    if (snapshot.last.index <= log.commit || snapshot.last.term > term) return false;
    if (log.holds(snapshot.last)) {
      // The log already contains the snapshot's last entry, so only the commit index advances.
      log.commitTo(snapshot.last.index);
      return false;
    }
    // A snapshot from before this replica was added would drop it from its own configuration.
    return snapshot.conf.voters.includes(id) || snapshot.conf.learners.includes(id);
  }

  #acknowledge(to: ReplicaId, index: number): void {
    assert(this.#core.log.term(index) !== undefined, 'An acknowledged entry must be in the log');
    this.#acknowledged = index;
    this.#core.send({ ...this.#core.header(to), type: 'append-response', index });
  }
}

/** True if the entries are contiguous and their terms neither decrease nor exceed the sender's. */
function isWellFormed(message: AppendRequest): boolean {
  let { term, index } = message.previous;
  for (const entry of message.entries) {
    if (entry.index !== index + 1 || entry.term < term) return false;
    ({ term, index } = entry);
  }
  return term <= message.term;
}
