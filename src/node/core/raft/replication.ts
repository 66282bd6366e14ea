// Log replication on the leader: decides what to send to each follower and processes the responses.
// Appends are not sent immediately. `flush` runs once per Ready and sends each follower what it
// lacks, so that many proposals share one message.

import { assert, must } from '../../../lib/kernel/assert.ts';
import type { LogIndex, ReplicaId } from '../../../lib/kernel/ids.ts';
import type { Core } from './core.ts';
import type { Tick } from './election-timer.ts';
import type { AppendResponse, Entry, FollowerReport, HeartbeatResponse } from './messages.ts';
import type { ProgressStatus } from './progress.ts';
import { Progress } from './progress.ts';
import { reachedByMajority } from './quorum.ts';

/** A follower that is caught up may lack this many committed entries. */
const LAG_ENTRIES_MAX = 64;

/** Invariant: there is a Progress for each member of the group except the leader itself. */
export class Replication {
  readonly #core: Core;
  readonly #followers = new Map<ReplicaId, Progress>();
  /** The commit index that followers must learn, even if that takes an empty append. */
  #commitToSend: LogIndex = 0;
  /**
   * The leader's applied index, sampled every half election timeout. A follower that has not
   * applied `previous` lags. Lag is measured in time, because one entry can take seconds to apply.
   */
  #appliedMarks: { readonly current: LogIndex; readonly previous: LogIndex };
  #markTicks = 0;

  constructor(core: Core) {
    this.#core = core;
    this.#appliedMarks = { current: core.log.applied, previous: core.log.applied };
    this.syncMembers();
  }

  syncMembers(): void {
    const peers = this.#core.peers();
    for (const id of this.#followers.keys()) if (!peers.includes(id)) this.#followers.delete(id);
    for (const id of peers) {
      if (this.#followers.has(id)) continue;
      const progress = new Progress(this.#core.log.last.index + 1, this.#core.options.limits);
      // A new member counts as active until it has had time to respond.
      progress.markActive(this.#core.options.electionTicks);
      this.#followers.set(id, progress);
    }
  }

  follower(id: ReplicaId): Progress | undefined {
    return this.#followers.get(id);
  }

  /** The highest index that a majority of the voters has stored. */
  storedByMajority(): LogIndex {
    return reachedByMajority(this.#core.conf.voters, (id) => this.#stored(id));
  }

  /** True if a quorum has been active within the last election timeout. */
  checkQuorum(): boolean {
    const { conf, id: self } = this.#core;
    const active = reachedByMajority(conf.voters, (id) =>
      id === self || this.#followers.get(id)?.isRecentlyActive === true ? 1 : 0,
    );
    return active === 1;
  }

  tick(tick: Tick): void {
    const { log, options } = this.#core;
    for (const progress of this.#followers.values()) progress.tick(tick);
    this.#markTicks += tick.ticks;
    if (this.#markTicks < options.electionTicks / 2 + tick.graceTicks) return;
    this.#markTicks = 0;
    this.#appliedMarks = { current: log.applied, previous: this.#appliedMarks.current };
  }

  /** False for a follower that could not serve soon after a transfer. */
  mayLead(id: ReplicaId): boolean {
    const progress = this.#followers.get(id);
    if (progress === undefined || !this.#core.isVoter(id)) return false;
    return progress.isAvailable && !progress.lagsBehind(this.#appliedMarks.previous);
  }

  /** True if every member is known to have the entire log, and none is stopping. */
  get isComplete(): boolean {
    const { index } = this.#core.log.last;
    for (const { state, match, isStopping } of this.#followers.values()) {
      if (state !== 'replicate' || match !== index || isStopping) return false;
    }
    return true;
  }

  /** Counts all followers as active until they have had time to respond. */
  markAllActive(): void {
    const { electionTicks } = this.#core.options;
    for (const progress of this.#followers.values()) progress.markActive(electionTicks);
  }

  handleHeartbeatResponse(message: HeartbeatResponse): void {
    const progress = this.#progressOf(message.from);
    this.#responded(progress, message);
    progress.heartbeatResponded(this.#core.log.last.index);
  }

  handleAppendResponse(message: AppendResponse): void {
    const { log } = this.#core;
    const progress = this.#followers.get(message.from);
    if (progress === undefined || message.index > log.last.index) return;
    this.#responded(progress, message);
    const { hint } = message;
    if (hint === undefined) {
      progress.accepted(message.index, log.truncated.index + 1);
      return;
    }
    if (message.index === 0) {
      // Only an uninitialised replica rejects an append at the start of the log.
      if (progress.match === 0 && progress.state !== 'snapshot') {
        this.#wantSnapshot(message.from, progress);
      }
      return;
    }
    const matchHint = hint.term === 0 ? hint.index : log.findConflictByTerm(hint).index;
    progress.rejected(message.index, matchHint);
  }

  broadcastCommit(commit: LogIndex): void {
    this.#commitToSend = commit;
  }

  hasWork(): boolean {
    for (const progress of this.#followers.values()) if (this.#wants(progress)) return true;
    return false;
  }

  /** Skips followers in recent contact unless `isLate`, because the next turn may be as slow. */
  sendHeartbeats(
    message: { readonly readSequence: number; readonly maySleep?: boolean },
    isLate: boolean,
  ): void {
    const isOnlyContact = message.readSequence === 0 && message.maySleep !== true;
    const maySkip = isOnlyContact && !isLate && this.#core.options.skipsCommitBroadcast === true;
    for (const id of this.#core.peers()) {
      const progress = this.#progressOf(id);
      // An acknowledged append has already proved contact, so this heartbeat is redundant.
      if (progress.takeIsInContact() && maySkip) continue;
      // A follower in the probe state may have restarted from an older disk, with different entries
      // below `match`. It must not commit those.
      const commit =
        progress.state === 'probe' ? 0 : Math.min(progress.match, this.#core.log.commit);
      progress.heartbeatSent(commit);
      this.#core.send({ ...this.#core.header(id), type: 'heartbeat', commit, ...message });
    }
  }

  flush(): void {
    for (const id of this.#core.peers()) {
      const progress = this.#progressOf(id);
      while (this.#wants(progress)) this.#sendAppend(id, progress);
    }
  }

  status(): Map<ReplicaId, ProgressStatus> {
    const match = this.#core.log.commit - LAG_ENTRIES_MAX;
    const expected = { match, applied: this.#appliedMarks.previous };
    return new Map(this.#core.peers().map((id) => [id, this.#progressOf(id).status(expected)]));
  }

  #responded(progress: Progress, report: FollowerReport): void {
    progress.markActive(this.#core.options.electionTicks);
    progress.reported(report);
  }

  #progressOf(id: ReplicaId): Progress {
    return must(this.#followers.get(id), () => `No progress is tracked for member ${id}`);
  }

  #stored(id: ReplicaId): LogIndex {
    if (id === this.#core.id) return this.#core.log.stable;
    return must(this.#followers.get(id), 'A leader must track each voter').match;
  }

  #wants(progress: Progress): boolean {
    const { log } = this.#core;
    const commit = progress.commitTicks > 0 ? log.commit : this.#commitToSend;
    if (!progress.wantsAppend(log.last.index, commit)) return false;
    // Snapshots are expensive, so do not request one for a follower that may be down.
    return !this.#isTooFarBehind(progress) || progress.isRecentlyActive;
  }

  #isTooFarBehind(progress: Progress): boolean {
    return progress.next - 1 < this.#core.log.truncated.index;
  }

  /** Sends an append or requests a snapshot. Both update the progress, so `flush` terminates. */
  #sendAppend(id: ReplicaId, progress: Progress): void {
    const { log, options } = this.#core;
    if (this.#isTooFarBehind(progress)) {
      this.#wantSnapshot(id, progress);
      return;
    }
    assert(progress.match < progress.next, 'An append must start after the acknowledged entries');
    const index = progress.next - 1;
    const term = must(log.term(index), () => `Entry ${index} is not in the window`);
    // While the in-flight window is full, send an empty append that carries the commit index.
    const bytesMax = progress.isProbeRepeated ? 0 : options.limits.messageBytesMax;
    const entries: Entry[] = progress.isPaused ? [] : log.read(progress.next, bytesMax);
    const previous = { term, index };
    const header = this.#core.header(id);
    this.#core.send({ ...header, type: 'append', previous, entries, commit: log.commit });
    progress.sent(entries, log.commit);
  }

  #wantSnapshot(id: ReplicaId, progress: Progress): void {
    progress.becomeSnapshot(this.#core.log.commit);
    this.#core.outbox.wantSnapshot(id);
  }
}
