// Samples the peak memory usage of processes in the background. Memory-mapped files are excluded,
// because the OS reclaims their pages under memory pressure.

import { readOwnBytes } from '../../harness/process-usage.ts';

const LOOK_MS = 500;

export class MemoryWatch {
  readonly #pids: readonly number[];
  readonly #timer: NodeJS.Timeout;
  #bytesMax = 0;

  constructor(pids: readonly number[]) {
    this.#pids = pids;
    this.#timer = setInterval(() => void this.look().catch(() => {}), LOOK_MS);
  }

  /** Returns the usage of the largest process, because in production each has its own machine. */
  async look(): Promise<number> {
    const bytes = Math.max(...(await Promise.all(this.#pids.map(readOwnBytes))));
    this.#bytesMax = Math.max(this.#bytesMax, bytes);
    return bytes;
  }

  /** The highest usage of any process so far. */
  get bytesMax(): number {
    return this.#bytesMax;
  }

  close(): void {
    clearInterval(this.#timer);
  }
}
