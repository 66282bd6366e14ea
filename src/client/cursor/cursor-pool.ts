// Takes snapshots away from the cursors of a client that no longer seem to need them. Programs
// abandon iterators, and a node keeps only 64 snapshots for all its clients (ADR 0066).

import { type Clock, every, type Timer } from '../../lib/kernel/clock.ts';

/** `starting` is within the first page, so that the cursor can move to another snapshot. */
export type Progress = 'starting' | 'underway' | 'finished';

export interface SnapshotHolder {
  readonly progress: Progress;
  /** The ticks since its last read has returned, or undefined during a read. */
  idleTicks: number | undefined;
  /** Closes the snapshot, and leaves the pool. */
  giveUp(reason: 'idle' | 'crowded'): void;
}

const TICK_MS = 1000;
export const IDLE_SECONDS_MAX = 30;
/** The snapshots that are kept for a seek after the end of the range. */
const FINISHED_MAX = 4;
/** Beyond this number, a snapshot is kept only for a cursor that is past its first page. */
const SNAPSHOTS_MAX = 32;
/** A node that is written heavily keeps only this many, so the client may be blocking itself. */
const SNAPSHOTS_WHILE_WAITING_MAX = 16;

export class CursorPool {
  readonly #clock: Clock;
  /** In the order in which they got their snapshots. */
  readonly #holders = new Set<SnapshotHolder>();
  #ticker: Timer | undefined;
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Makes room for a snapshot, and more for as long as the cluster does not grant it. */
  async admit<Result>(open: () => Promise<Result>): Promise<Result> {
    const isFinished = ({ progress }: SnapshotHolder): boolean => progress === 'finished';
    const isSpare = ({ progress }: SnapshotHolder): boolean => progress !== 'underway';
    this.#evict([...this.#holders].filter(isFinished).length + 1 - FINISHED_MAX, isFinished);
    this.#evict(this.#holders.size + 1 - SNAPSHOTS_MAX, isSpare);
    const waiting = every(this.#clock, TICK_MS, () => {
      this.#evict(this.#holders.size, (holder) => isSpare(holder) && isUnread(holder));
      this.#evict(this.#holders.size + 1 - SNAPSHOTS_WHILE_WAITING_MAX, isUnread);
    });
    try {
      return await open();
    } finally {
      waiting.cancel();
    }
  }

  add(holder: SnapshotHolder): void {
    this.#holders.add(holder);
    if (!this.#isClosed) this.#ticker ??= every(this.#clock, TICK_MS, () => this.#tick());
  }

  remove(holder: SnapshotHolder): void {
    this.#holders.delete(holder);
    if (this.#holders.size > 0) return;
    this.#ticker?.cancel();
    this.#ticker = undefined;
  }

  close(): void {
    this.#isClosed = true;
    this.#ticker?.cancel();
  }

  #tick(): void {
    for (const holder of this.#holders) {
      if (holder.idleTicks === undefined) continue;
      holder.idleTicks += 1;
      if (holder.idleTicks > IDLE_SECONDS_MAX) holder.giveUp('idle');
    }
  }

  /** Takes the longest idle first, and then the newest, because an older may be an outer loop. */
  #evict(count: number, mayEvict: (holder: SnapshotHolder) => boolean): void {
    if (count <= 0) return;
    const candidates = [...this.#holders]
      .filter((holder) => holder.idleTicks !== undefined && mayEvict(holder))
      .reverse()
      .sort((a, b) => (b.idleTicks ?? 0) - (a.idleTicks ?? 0));
    for (const holder of candidates.slice(0, count)) holder.giveUp('crowded');
  }
}

/** The first tick may follow a read at once. */
function isUnread({ idleTicks = 0 }: SnapshotHolder): boolean {
  return idleTicks > 1;
}
