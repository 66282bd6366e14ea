// How much memory processes take at most, while something else goes on. Files that they have mapped
// do not count: the system takes their pages back when it needs room.

import { readOwnBytes } from '../process-usage.ts';

const LOOK_MS = 500;

export class MemoryWatch {
  readonly #pids: readonly number[];
  readonly #timer: NodeJS.Timeout;
  #bytesMax = 0;

  constructor(pids: readonly number[]) {
    this.#pids = pids;
    this.#timer = setInterval(() => void this.look().catch(() => {}), LOOK_MS);
  }

  /**
   * Of the process that takes most at the moment, as each has a machine of its own in real life.
   */
  async look(): Promise<number> {
    const bytes = Math.max(...(await Promise.all(this.#pids.map(readOwnBytes))));
    this.#bytesMax = Math.max(this.#bytesMax, bytes);
    return bytes;
  }

  /** The most that any of them has taken. */
  get bytesMax(): number {
    return this.#bytesMax;
  }

  close(): void {
    clearInterval(this.#timer);
  }
}
