// The active faults of a simulated disk. It can hang, be slow, be full or fail reads until a given
// global time, or fail its next write. The error texts are those of the operating system, which
// LevelDB passes on without an error number.

import { chance, type Random } from '../../../src/lib/kernel/random.ts';

export const DISK_BYTES = 2 ** 30;

const READ_FAILURE = 'IO error: simulated disk: Input/output error while reading';
const WRITE_FAILURE = 'IO error: simulated disk: Input/output error while writing';
const NO_SPACE = 'IO error: simulated disk: No space left on device';

/** One in this many reads fails during a read fault. */
const READS_PER_FAILURE = 8;

/** Whether the error, or one of its causes, contains a failure that was injected here. */
export function tellsOfDisk(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const isOurs = [READ_FAILURE, WRITE_FAILURE, NO_SPACE].some((text) =>
    error.message.includes(text),
  );
  return isOurs || tellsOfDisk(error.cause);
}

export interface DiskSpace {
  readonly capacityBytes: number;
  readonly freeBytes: number;
}

export class DiskTroubles {
  readonly #random: Random;
  readonly #now: () => number;
  #stalledUntilMs = 0;
  #slow = { untilMs: 0, factor: 1 };
  #filled = { untilMs: 0, percent: 0 };
  #unreadableUntilMs = 0;
  #failsNextWrite = false;
  #hasEnded = false;

  constructor(options: { readonly random: Random; readonly now: () => number }) {
    this.#random = options.random;
    this.#now = options.now;
  }

  /** No write completes before `untilMs`. */
  stall(untilMs: number): void {
    this.#stalledUntilMs = Math.max(this.#stalledUntilMs, untilMs);
  }

  /** Writes that start before `untilMs` take `factor` times as long. */
  slowDown(factor: number, untilMs: number): void {
    this.#slow = { factor, untilMs };
  }

  /** Other data fills this percentage of the volume until `untilMs`. */
  fill(percent: number, untilMs: number): void {
    this.#filled = { percent, untilMs };
  }

  failReads(untilMs: number): void {
    this.#unreadableUntilMs = untilMs;
  }

  /** Fails one write, which may or may not reach the disk. */
  failNextWrite(): void {
    this.#failsNextWrite = true;
  }

  /** After the end, the disk has no random slow writes either. */
  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  end(): void {
    this.#hasEnded = true;
    this.#stalledUntilMs = 0;
    this.#slow = { untilMs: 0, factor: 1 };
    this.#filled = { untilMs: 0, percent: 0 };
    this.#unreadableUntilMs = 0;
    this.#failsNextWrite = false;
  }

  /** The remaining duration of the stall. */
  stalledMs(): number {
    return Math.max(0, this.#stalledUntilMs - this.#now());
  }

  slowness(): number {
    return this.#slow.untilMs > this.#now() ? this.#slow.factor : 1;
  }

  space(usedBytes: number): DiskSpace {
    const percent = this.#filled.untilMs > this.#now() ? this.#filled.percent : 0;
    const othersBytes = Math.ceil((DISK_BYTES * percent) / 100);
    return {
      capacityBytes: DISK_BYTES,
      freeBytes: Math.max(0, DISK_BYTES - othersBytes - usedBytes),
    };
  }

  /** Returns the error for this read, or undefined if it succeeds. */
  readFailure(): Error | undefined {
    if (this.#unreadableUntilMs <= this.#now()) return undefined;
    return chance(this.#random, 1, READS_PER_FAILURE) ? new Error(READ_FAILURE) : undefined;
  }

  /** Returns this write's failure, if any. Even a delete needs space in LevelDB's log. */
  takeWriteFailure(usedBytes: number): WriteFailure | undefined {
    if (this.space(usedBytes).freeBytes === 0) {
      return { error: new Error(NO_SPACE), isWritten: false };
    }
    if (!this.#failsNextWrite) return undefined;
    this.#failsNextWrite = false;
    return { error: new Error(WRITE_FAILURE), isWritten: chance(this.#random, 1, 2) };
  }
}

export interface WriteFailure {
  readonly error: Error;
  /** Whether the batch reached the disk despite the error. */
  readonly isWritten: boolean;
}
