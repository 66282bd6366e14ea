// Tracks a shard's pending reads. A read waits first for a quorum to confirm its ReadIndex round,
// then for the read index to be applied. Each read is settled exactly once.

import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { LogIndex } from '../../../lib/kernel/ids.ts';
import type { Waiter } from './proposals.ts';

export interface Reader extends Waiter<void> {
  /** The reader uses the engine directly, so the state must be flushed as well as applied. */
  readonly wantsEngine?: boolean;
  /** The reader needs only the confirmation of the leadership, and may see an earlier state. */
  readonly skipsApply?: boolean;
  /** The reader goes on to wait for changes, so a follower should learn of each commit at once. */
  readonly followsCommits?: boolean;
}

interface WaitingRound {
  readonly sequence: number;
  /** Set once a quorum confirmed the round. */
  index: LogIndex | undefined;
  waiters: Reader[];
}

export class PendingReads {
  #queued: Reader[] = [];
  #rounds: WaitingRound[] = [];

  /** True if any reader has not been assigned to a round yet. */
  get hasQueued(): boolean {
    return this.#queued.length > 0;
  }

  get size(): number {
    return this.#rounds.reduce((sum, round) => sum + round.waiters.length, this.#queued.length);
  }

  add(reader: Reader): void {
    this.#queued.push(reader);
  }

  /** Assigns all queued readers to this round. */
  startRound(sequence: number): void {
    this.#rounds.push({ sequence, index: undefined, waiters: this.#queued });
    this.#queued = [];
  }

  /** Adds readers that were confirmed outside Raft. They get round 0, which Raft never uses. */
  addConfirmed(index: LogIndex, waiters: Reader[]): void {
    this.#rounds.push({ sequence: 0, index, waiters });
  }

  confirm(sequence: number, index: LogIndex): void {
    for (const round of this.#rounds) {
      if (round.sequence !== sequence) continue;
      round.index = index;
      const served = round.waiters.filter(({ skipsApply }) => skipsApply === true);
      if (served.length === 0) continue;
      round.waiters = round.waiters.filter(({ skipsApply }) => skipsApply !== true);
      for (const reader of served) reader.resolve();
    }
  }

  /** True if a reader that is servable at `applied` needs a flush. */
  wantEngine(applied: LogIndex): boolean {
    const waits = (round: WaitingRound): boolean => round.waiters.some((one) => one.wantsEngine);
    return this.#rounds.some((round) => isServable(round, applied) && waits(round));
  }

  /** Releases the readers whose index is applied. Readers of the engine also need `isFlushed`. */
  serve(applied: LogIndex, { isFlushed }: { readonly isFlushed: boolean }): void {
    const ready = this.#rounds.filter((round) => isServable(round, applied));
    if (ready.length === 0) return;
    for (const round of ready) {
      const served = round.waiters.filter(({ wantsEngine }) => isFlushed || wantsEngine !== true);
      round.waiters = round.waiters.filter(({ wantsEngine }) => !isFlushed && wantsEngine === true);
      for (const reader of served) reader.resolve();
    }
    this.#rounds = this.#rounds.filter(({ waiters }) => waiters.length > 0);
  }

  /** Rejects all readers. Reads have no side effects, so the caller can safely retry elsewhere. */
  abandon(error: MatrixError): void {
    for (const waiter of this.#queued) waiter.reject(error);
    for (const round of this.#rounds) {
      for (const waiter of round.waiters) waiter.reject(error);
    }
    this.#queued = [];
    this.#rounds = [];
  }

  expire(now: number): void {
    this.#queued = keepLive(this.#queued, now);
    this.#rounds = this.#rounds
      .map((round) => ({ ...round, waiters: keepLive(round.waiters, now) }))
      .filter((round) => round.waiters.length > 0);
  }
}

function isServable(round: WaitingRound, applied: LogIndex): boolean {
  return round.index !== undefined && round.index <= applied;
}

function keepLive(waiters: Reader[], now: number): Reader[] {
  const live: Reader[] = [];
  for (const waiter of waiters) {
    if (waiter.deadline > now) live.push(waiter);
    else
      waiter.reject(
        new MatrixError('TIMEOUT', 'Read was not confirmed before its deadline', {
          outcome: 'not-applied',
        }),
      );
  }
  return live;
}
