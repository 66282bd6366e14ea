// The leader's work of making all followers' logs equal to its own: what to send to whom, and what
// the answers say. Nothing is sent at once: `flush` looks, once for each Ready, at what each
// follower lacks, so that many proposals leave as one message.

import { must } from '../../kernel/assert.ts';
import type { LogIndex, ReplicaId } from '../../kernel/ids.ts';
import type { Core } from './core.ts';
import type { AppendResponse, Entry } from './messages.ts';
import type { ProgressStatus } from './progress.ts';
import { Progress } from './progress.ts';
import { reachedByMajority } from './quorum.ts';

/** Invariant: there is a Progress for each member of the group except the leader itself. */
export class Replication {
  readonly #core: Core;
  readonly #followers = new Map<ReplicaId, Progress>();
  /** Up to here followers are told what is committed, though there may be no entries for them. */
  #commitToSend: LogIndex = 0;

  constructor(core: Core) {
    this.#core = core;
    this.syncMembers();
  }

  /** Begins with members that came and forgets those that left. */
  syncMembers(): void {
    const peers = this.#core.peers();
    for (const id of this.#followers.keys()) if (!peers.includes(id)) this.#followers.delete(id);
    for (const id of peers) {
      if (this.#followers.has(id)) continue;
      const progress = new Progress(this.#core.log.last.index + 1, this.#core.options.limits);
      // Nobody is held to be dead before there was a chance to answer.
      progress.isRecentlyActive = true;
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

  /** Whether a majority was heard of since the last call. */
  checkQuorum(): boolean {
    const { conf, id: self } = this.#core;
    const handleHeartbeatResponse = reachedByMajority(conf.voters, (id) =>
      id === self || this.#followers.get(id)?.isRecentlyActive === true ? 1 : 0,
    );
    for (const progress of this.#followers.values()) progress.isRecentlyActive = false;
    return handleHeartbeatResponse === 1;
  }

  /** True when every member is known to have the whole log. */
  get isComplete(): boolean {
    const { index } = this.#core.log.last;
    for (const { state, match } of this.#followers.values()) {
      if (state !== 'replicate' || match !== index) return false;
    }
    return true;
  }

  /** Nobody is held to be dead before there was a chance to answer. */
  markAllActive(): void {
    for (const progress of this.#followers.values()) progress.isRecentlyActive = true;
  }

  handleHeartbeatResponse(id: ReplicaId): void {
    this.#followers.get(id)?.heartbeatResponded(this.#core.log.last.index);
  }

  handleAppendResponse(message: AppendResponse): void {
    const { log } = this.#core;
    const progress = this.#followers.get(message.from);
    if (progress === undefined || message.index > log.last.index) return;
    progress.isRecentlyActive = true;
    const { hint } = message;
    if (hint === undefined) {
      progress.accepted(message.index, log.truncated.index + 1);
      return;
    }
    if (message.index === 0) {
      // Only one that knows no members refuses even the beginning of the log.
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

  sendHeartbeats(
    message: { readonly readSequence: number; readonly maySleep?: boolean },
    to: readonly ReplicaId[] = this.#core.peers(),
  ): void {
    for (const id of to) {
      // A follower that is probed may have come back with an older disk, and something else at
      // these places.
      const isCertain = this.#followers.get(id)?.state !== 'probe';
      const commit = isCertain ? Math.min(this.#stored(id), this.#core.log.commit) : 0;
      this.#core.send({ ...this.#core.header(id), type: 'heartbeat', commit, ...message });
    }
  }

  flush(): void {
    for (const id of this.#core.peers()) {
      const progress = must(this.#followers.get(id), () => `No progress is kept for member ${id}`);
      while (this.#wants(progress)) this.#sendAppend(id, progress);
    }
  }

  status(): Map<ReplicaId, ProgressStatus> {
    return new Map(this.#core.peers().map((id) => [id, this.#statusOf(id)]));
  }

  #statusOf(id: ReplicaId): ProgressStatus {
    return must(this.#followers.get(id), () => `No progress is kept for member ${id}`).status();
  }

  #stored(id: ReplicaId): LogIndex {
    if (id === this.#core.id) return this.#core.log.stable;
    return this.#followers.get(id)?.match ?? 0;
  }

  #wants(progress: Progress): boolean {
    const { log } = this.#core;
    if (!progress.wantsAppend(log.last.index, this.#commitToSend)) return false;
    // A snapshot is dear: it is not made for someone who may be dead.
    return !this.#isTooFarBehind(progress) || progress.isRecentlyActive;
  }

  #isTooFarBehind(progress: Progress): boolean {
    return progress.next - 1 < this.#core.log.truncated.index;
  }

  /** An append, or else the wish for a snapshot. Either makes the progress want less. */
  #sendAppend(id: ReplicaId, progress: Progress): void {
    const { log, options } = this.#core;
    if (this.#isTooFarBehind(progress)) {
      this.#wantSnapshot(id, progress);
      return;
    }
    const index = progress.next - 1;
    const term = must(log.term(index), () => `Entry ${index} is not in the window`);
    // While too much is on its way, an append goes without entries: it brings the commit index.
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
