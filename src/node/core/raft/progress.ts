// The leader's view of one follower's log, and flow control for that follower. The states are:
// - probe: one append at a time, until the follower accepts one;
// - replicate: appends are pipelined, up to the in-flight limits;
// - snapshot: the follower needs compacted entries, and replication pauses until it has a snapshot.
//
// A follower's backlog (stored entries that it is slow to apply) counts as in flight, which bounds
// its unapplied log (ADR 0004).

import type { LogIndex } from '../../../lib/kernel/ids.ts';
import type { Tick } from './election-timer.ts';
import { sizeOf } from './log.ts';
import type { Entry, FollowerReport } from './messages.ts';

export type ProgressState = 'probe' | 'replicate' | 'snapshot';

export interface InflightLimits {
  readonly inflightMessagesMax: number;
  readonly inflightBytesMax: number;
}

export interface ProgressStatus {
  readonly match: LogIndex;
  /** The reported applied index, or `match` for a follower that has no backlog. */
  readonly applied: LogIndex;
  readonly next: LogIndex;
  readonly state: ProgressState;
  /** True if the follower has responded within the last election timeout. */
  readonly isRecentlyActive: boolean;
  /** True if the follower has stored and applied nearly all entries, and is not stopping. */
  readonly isCaughtUp: boolean;
  /** False if the follower is stopping or unreachable. */
  readonly isAvailable: boolean;
  /** True if no more entries are sent until the follower responds. */
  readonly isPaused: boolean;
  readonly inflightMessages: number;
  /** The commit index when the snapshot was requested. 0 in the other states. */
  readonly pendingSnapshot: LogIndex;
}

/** The indexes that a follower must have reached to count as caught up. */
export interface Expected {
  readonly match: LogIndex;
  readonly applied: LogIndex;
}

const NO_REPORT: FollowerReport = {};

/** Invariant: match < next. */
export class Progress {
  /** The highest index known to match the leader's log and to be durable on the follower. */
  #match: LogIndex = 0;
  #next: LogIndex;
  #state: ProgressState = 'probe';
  /** The highest commit index sent to the follower. */
  #sentCommit: LogIndex = 0;
  #hasSent = false;
  #hasAdvanced = false;
  #isProbeSent = false;
  #isProbeRepeated = false;
  /** The follower is responsive but behind: send an append, even an empty one, to detect losses. */
  #needsEmptyAppend = false;
  #pendingSnapshot: LogIndex = 0;
  readonly #inflight: { last: LogIndex; bytes: number }[] = [];
  #inflightBytes = 0;
  readonly #limits: InflightLimits;
  #report = NO_REPORT;
  /** The ticks for which the follower still counts as active without another response. */
  #activeTicks = 0;
  #isRecentlyActive = false;
  #isUnreachable = false;
  /** For this many more ticks, the leader sends the follower each new commit index at once. */
  commitTicks = 0;

  constructor(next: LogIndex, limits: InflightLimits) {
    this.#next = next;
    this.#limits = limits;
  }

  get isRecentlyActive(): boolean {
    return this.#isRecentlyActive;
  }

  get isAvailable(): boolean {
    return this.isRecentlyActive && !this.#isUnreachable && !this.isStopping;
  }

  get isStopping(): boolean {
    return this.#report.isStopping === true;
  }

  get hasBacklog(): boolean {
    return this.#report.backlog !== undefined;
  }

  /** True if the follower is known not to have applied `index`. */
  lagsBehind(index: LogIndex): boolean {
    const isUnknown = this.#state === 'probe' && this.#applied === 0;
    return !isUnknown && this.#applied < index;
  }

  get #applied(): LogIndex {
    return this.#report.backlog?.applied ?? this.#match;
  }

  get match(): LogIndex {
    return this.#match;
  }

  get next(): LogIndex {
    return this.#next;
  }

  get state(): ProgressState {
    return this.#state;
  }

  /** True if no more entries may be sent. */
  get isPaused(): boolean {
    if (this.#state === 'probe' && this.#isProbeSent) return true;
    return this.#state === 'snapshot' || this.#isFull();
  }

  /**
   * True if a heartbeat response arrived while the previous probe was unanswered. On a slow link
   * that probe may still be in flight, and resending all its entries after every heartbeat would
   * saturate the link.
   */
  get isProbeRepeated(): boolean {
    return this.#isProbeRepeated;
  }

  /** True if an append is due, possibly an empty one. */
  wantsAppend(last: LogIndex, commit: LogIndex): boolean {
    if (this.#state === 'probe') return !this.#isProbeSent;
    if (this.#state === 'snapshot') return false;
    if (this.#needsEmptyAppend || (!this.#isFull() && this.#next <= last)) return true;
    return Math.min(commit, this.#next - 1) > this.#sentCommit;
  }

  /** Records an append with these entries, starting at `next`, and this commit index. */
  sent(entries: readonly Entry[], commit: LogIndex): void {
    const last = entries.at(-1);
    this.#hasSent = true;
    this.#needsEmptyAppend = false;
    if (this.#state === 'probe') {
      // The follower may reject the probe, so keep `next` and pause until it responds.
      this.#isProbeSent = true;
      return;
    }
    if (last !== undefined) {
      const bytes = sizeOf(entries);
      this.#next = last.index + 1;
      this.#inflight.push({ last: last.index, bytes });
      this.#inflightBytes += bytes;
    }
    this.#sentCommit = Math.max(this.#sentCommit, Math.min(commit, this.#next - 1));
  }

  markActive(ticks: number): void {
    this.#activeTicks = ticks;
    this.#isRecentlyActive = true;
  }

  tick({ ticks, graceTicks }: Tick): void {
    this.#activeTicks -= ticks;
    if (this.#activeTicks + graceTicks <= 0) this.#isRecentlyActive = false;
    this.commitTicks = Math.max(this.commitTicks - ticks, 0);
  }

  /** Stores the report that every response carries, and marks the follower as reachable. */
  reported(report: FollowerReport): void {
    this.#report = report;
    this.#isUnreachable = false;
  }

  /** The follower acknowledged `index`. `first` is the first index in the leader's log. */
  accepted(index: LogIndex, first: LogIndex): void {
    // A leader's log has at least one entry, so index 0 only reports the follower's term.
    if (index === 0) return;
    const hasAdvanced = index > this.#match;
    if (hasAdvanced) {
      this.#match = index;
      this.#hasAdvanced = true;
      this.#next = Math.max(this.#next, index + 1);
      this.#isProbeSent = false;
    }
    this.#freeTo(index);
    if (this.#state === 'probe' && index === this.#match) this.#becomeReplicate();
    else if (this.#state === 'snapshot' && hasAdvanced && this.#match + 1 >= first) {
      this.#becomeReplicate();
    }
  }

  /**
   * The follower rejected an append whose previous index was `rejected`, and the logs may still
   * match at `matchHint`. The hint can be below `match` if the follower's disk lost entries or was
   * restored from an older copy. Those entries are then sent again. A late or duplicate rejection
   * causes at worst the same retransmission.
   */
  rejected(rejected: LogIndex, matchHint: LogIndex): void {
    if (this.#state === 'snapshot') return;
    if (this.#state === 'replicate') {
      // Ignore a stale rejection that a later acknowledgement has superseded.
      if (rejected >= this.#match) this.becomeProbe(this.#match + 1);
      return;
    }
    if (rejected !== this.#next - 1) return;
    const next = Math.min(rejected, matchHint + 1);
    const isLoss = next <= this.#match;
    this.#match = Math.min(this.#match, next - 1);
    this.becomeProbe(next);
    // After a loss, probe again only on the next heartbeat response. Otherwise a follower with
    // different entries would alternate between rejecting and accepting in a tight loop.
    this.#isProbeSent = isLoss;
  }

  /** True if the follower was sent an append since the last call, and acknowledged new entries. */
  takeIsInContact(): boolean {
    const isInContact = this.#hasSent && this.#hasAdvanced;
    this.#hasSent = false;
    this.#hasAdvanced = false;
    return isInContact;
  }

  heartbeatSent(commit: LogIndex): void {
    this.#sentCommit = Math.max(this.#sentCommit, commit);
  }

  /** Resends a probe that may be lost, or checks for lost appends. */
  heartbeatResponded(last: LogIndex): void {
    if (this.#state === 'probe') {
      this.#isProbeRepeated ||= this.#isProbeSent;
      this.#isProbeSent = false;
    } else if (this.#state === 'replicate' && this.#match < last) this.#needsEmptyAppend = true;
  }

  unreachable(): void {
    this.#isUnreachable = true;
    if (this.#state === 'replicate') this.becomeProbe(this.#match + 1);
  }

  becomeSnapshot(pending: LogIndex): void {
    this.#resetState('snapshot');
    this.#pendingSnapshot = pending;
  }

  /**
   * The snapshot was delivered up to `index`, or failed (undefined). Replication resumes, or
   * another snapshot is requested, after the next heartbeat response.
   */
  snapshotEnded(index: LogIndex | undefined): void {
    if (this.#state !== 'snapshot') return;
    this.becomeProbe(Math.max(this.#match, index ?? 0) + 1);
    this.#isProbeSent = true;
  }

  becomeProbe(next: LogIndex): void {
    this.#resetState('probe');
    this.#next = next;
    this.#sentCommit = Math.min(this.#sentCommit, next - 1);
  }

  status(expected: Expected): ProgressStatus {
    const isStored = this.#state === 'replicate' && this.#match >= expected.match;
    return {
      match: this.#match,
      applied: this.#applied,
      next: this.#next,
      state: this.#state,
      isRecentlyActive: this.isRecentlyActive,
      isCaughtUp: isStored && !this.lagsBehind(expected.applied) && !this.isStopping,
      isAvailable: this.isAvailable,
      isPaused: this.isPaused,
      inflightMessages: this.#inflight.length,
      pendingSnapshot: this.#pendingSnapshot,
    };
  }

  #becomeReplicate(): void {
    this.#resetState('replicate');
    this.#next = this.#match + 1;
  }

  #resetState(state: ProgressState): void {
    this.#state = state;
    this.#isProbeSent = false;
    this.#isProbeRepeated = false;
    this.#needsEmptyAppend = false;
    this.#pendingSnapshot = 0;
    this.#inflight.length = 0;
    this.#inflightBytes = 0;
  }

  #isFull(): boolean {
    return (
      this.#inflight.length >= this.#limits.inflightMessagesMax ||
      this.#inflightBytes + (this.#report.backlog?.bytes ?? 0) >= this.#limits.inflightBytesMax
    );
  }

  #freeTo(index: LogIndex): void {
    for (let first = this.#inflight[0]; first !== undefined; first = this.#inflight[0]) {
      if (first.last > index) return;
      this.#inflightBytes -= first.bytes;
      this.#inflight.shift();
    }
  }
}
