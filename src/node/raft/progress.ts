// What the leader knows of one follower's log, and how much it may send there. A follower is probed
// with one append at a time until it accepts one; then appends are streamed ahead of the answers,
// within bounds; a follower that needs entries which the log has forgotten waits for a snapshot.

import type { LogIndex } from '../../kernel/ids.ts';
import { sizeOf } from './log.ts';
import type { Entry } from './messages.ts';

export type ProgressState = 'probe' | 'replicate' | 'snapshot';

export interface InflightLimits {
  readonly inflightMessagesMax: number;
  readonly inflightBytesMax: number;
}

export interface ProgressStatus {
  readonly match: LogIndex;
  readonly next: LogIndex;
  readonly state: ProgressState;
  readonly isRecentlyActive: boolean;
  /** True when nothing more is sent until an answer comes. */
  readonly isPaused: boolean;
  readonly inflightMessages: number;
  /** The commit index when the snapshot was asked for; 0 outside of state snapshot. */
  readonly pendingSnapshot: LogIndex;
}

/** Invariant: match < next. */
export class Progress {
  /** The highest index known to be equal to the leader's and durable at the follower. */
  #match: LogIndex = 0;
  #next: LogIndex;
  #state: ProgressState = 'probe';
  /** The commit index that the messages sent so far have carried to the follower. */
  #sentCommit: LogIndex = 0;
  #isProbeSent = false;
  #isProbeRepeated = false;
  /** An answer came although entries are missing: one append has to find out what is lost. */
  #needsEmptyAppend = false;
  #pendingSnapshot: LogIndex = 0;
  readonly #inflight: { last: LogIndex; bytes: number }[] = [];
  #inflightBytes = 0;
  readonly #limits: InflightLimits;
  isRecentlyActive = false;

  constructor(next: LogIndex, limits: InflightLimits) {
    this.#next = next;
    this.#limits = limits;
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

  /** True when no further entries may be sent. */
  get isPaused(): boolean {
    if (this.#state === 'probe') return this.#isProbeSent;
    return this.#state === 'snapshot' || this.#isFull();
  }

  /**
   * True when the probe to be sent was sent before, and not answered by the next sign of life. On a
   * slow line it may still be on its way: to send all its entries again, at each heartbeat, would
   * keep it full.
   */
  get isProbeRepeated(): boolean {
    return this.#isProbeRepeated;
  }

  /** True when an append should be sent, be it without entries. */
  wantsAppend(last: LogIndex, commit: LogIndex): boolean {
    if (this.#state === 'probe') return !this.#isProbeSent;
    if (this.#state === 'snapshot') return false;
    if (this.#needsEmptyAppend || (!this.#isFull() && this.#next <= last)) return true;
    return Math.min(commit, this.#next - 1) > this.#sentCommit;
  }

  /** An append with these entries behind `next - 1` and this commit index is on its way. */
  sent(entries: readonly Entry[], commit: LogIndex): void {
    const last = entries.at(-1);
    this.#needsEmptyAppend = false;
    if (this.#state === 'probe') {
      // Whether it fits is not known yet: `next` stays, and nothing else goes out.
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

  /** The follower accepted up to `index`; `first` is the first index of the leader's window. */
  accepted(index: LogIndex, first: LogIndex): void {
    // A leader has at least one entry to offer: 0 is how a replica only tells its term.
    if (index === 0) return;
    const hasAdvanced = index > this.#match;
    if (hasAdvanced) {
      this.#match = index;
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
   * The follower refused an append behind `refused`; the logs may still agree at `matchHint`. That
   * may be below what it once confirmed: its disk has lost entries, or is an older copy. They count
   * as missing then, and are sent again. A refusal that comes late, or twice, costs no more than
   * that.
   */
  rejected(rejected: LogIndex, matchHint: LogIndex): void {
    if (this.#state === 'snapshot') return;
    if (this.#state === 'replicate') {
      // Refusals overtaken by a later acceptance are old.
      if (rejected >= this.#match) this.becomeProbe(this.#match + 1);
      return;
    }
    if (rejected !== this.#next - 1) return;
    const next = Math.min(rejected, matchHint + 1);
    const isLoss = next <= this.#match;
    this.#match = Math.min(this.#match, next - 1);
    this.becomeProbe(next);
    // The next sign of life lets the probe go: who holds something else would refuse and accept
    // without end.
    this.#isProbeSent = isLoss;
  }

  /** A sign of life: a lost probe is repeated, and lost appends are found out about. */
  heartbeatResponded(last: LogIndex): void {
    this.isRecentlyActive = true;
    if (this.#state === 'probe') {
      this.#isProbeRepeated ||= this.#isProbeSent;
      this.#isProbeSent = false;
    } else if (this.#state === 'replicate' && this.#match < last) this.#needsEmptyAppend = true;
  }

  unreachable(): void {
    if (this.#state === 'replicate') this.becomeProbe(this.#match + 1);
  }

  becomeSnapshot(pending: LogIndex): void {
    this.#resetState('snapshot');
    this.#pendingSnapshot = pending;
  }

  /**
   * The snapshot was delivered up to `index`, or failed: go on, or ask again, after the next sign
   * of life.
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

  status(): ProgressStatus {
    return {
      match: this.#match,
      next: this.#next,
      state: this.#state,
      isRecentlyActive: this.isRecentlyActive,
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
      this.#inflightBytes >= this.#limits.inflightBytesMax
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
