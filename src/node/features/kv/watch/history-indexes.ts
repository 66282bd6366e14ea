// The `HistoryIndex` of each shard whose watchers are catching up. They are dropped together.

import type { Clock, Timer } from '../../../../lib/kernel/clock.ts';
import type { History } from '../state/history/history.ts';
import { HistoryIndex } from '../state/history/history-index.ts';

const BYTES_MAX = 16 * 1024 * 1024;
/** The watchers of a lost node return within this time. Later ones build the index again. */
const LIFETIME_MS = 10_000;

export class HistoryIndexes {
  readonly #clock: Clock;
  /** Only has the indexes that are not empty. */
  readonly #indexes = new Map<History, HistoryIndex>();
  #bytes = 0;
  #timer: Timer | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  of(history: History): HistoryIndex {
    const index: HistoryIndex =
      this.#indexes.get(history) ??
      new HistoryIndex((bytes) => {
        if (this.#bytes + bytes > BYTES_MAX) return false;
        this.#bytes += bytes;
        this.#indexes.set(history, index);
        this.#timer ??= this.#clock.after(LIFETIME_MS, () => this.clear());
        return true;
      });
    return index;
  }

  clear(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#indexes.clear();
    this.#bytes = 0;
  }
}
