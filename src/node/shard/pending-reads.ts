// Readers of a shard from their call until they may read: first the round that a majority must
// confirm, then the index that must be applied. Each is settled exactly once.

import { MatrixError } from '../../kernel/errors.ts';
import type { LogIndex } from '../../kernel/ids.ts';
import type { Waiter } from './proposals.ts';

export interface Reader extends Waiter<void> {
  /** What it wants is read from the engine: applied is not enough. */
  readonly wantsEngine?: boolean;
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

  /** Readers that no round has taken in yet. */
  get hasQueued(): boolean {
    return this.#queued.length > 0;
  }

  get size(): number {
    return this.#rounds.reduce((sum, round) => sum + round.waiters.length, this.#queued.length);
  }

  add(reader: Reader): void {
    this.#queued.push(reader);
  }

  /** All readers that have asked so far share this round. */
  startRound(sequence: number): void {
    this.#rounds.push({ sequence, index: undefined, waiters: this.#queued });
    this.#queued = [];
  }

  confirm(sequence: number, index: LogIndex): void {
    for (const round of this.#rounds) {
      if (round.sequence === sequence) round.index = index;
    }
  }

  /** Somebody who may read as of this index does so in the engine. */
  wantEngine(applied: LogIndex): boolean {
    const waits = (round: WaitingRound): boolean => round.waiters.some((one) => one.wantsEngine);
    return this.#rounds.some((round) => isServable(round, applied) && waits(round));
  }

  /** Lets everybody read whose index is applied here, and flushed for those who need that. */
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

  /** A read has no outcome to worry about: it may simply be asked again elsewhere. */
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
