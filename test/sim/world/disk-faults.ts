// What is wrong with a simulated disk at a moment: it hangs, is slow, is full or cannot be read,
// each until some time of the world, or it is about to fail one write. The texts are those of the
// system behind LevelDB, which passes them on without a number.

import { chance, type Random } from '../../../src/kernel/random.ts';

export const DISK_BYTES = 2 ** 30;

const READ_FAILURE = 'IO error: simulated disk: Input/output error while reading';
const WRITE_FAILURE = 'IO error: simulated disk: Input/output error while writing';
const NO_SPACE = 'IO error: simulated disk: No space left on device';

/** Of this many reads of a disk that can hardly be read, one fails. */
const READS_PER_FAILURE = 8;

/** Whether somebody tells of a failure that was injected here, in whatever words around it. */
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

  constructor(options: { readonly random: Random; readonly now: () => number }) {
    this.#random = options.random;
    this.#now = options.now;
  }

  /** No write ends before that time. */
  stall(untilMs: number): void {
    this.#stalledUntilMs = Math.max(this.#stalledUntilMs, untilMs);
  }

  /** Writes that begin before that time take so many times as long. */
  slowDown(factor: number, untilMs: number): void {
    this.#slow = { factor, untilMs };
  }

  /** Others on the volume take so much of it until that time. */
  fill(percent: number, untilMs: number): void {
    this.#filled = { percent, untilMs };
  }

  failReads(untilMs: number): void {
    this.#unreadableUntilMs = untilMs;
  }

  /** Once. The disk may have the write or not. */
  failNextWrite(): void {
    this.#failsNextWrite = true;
  }

  end(): void {
    this.#stalledUntilMs = 0;
    this.#slow = { untilMs: 0, factor: 1 };
    this.#filled = { untilMs: 0, percent: 0 };
    this.#unreadableUntilMs = 0;
    this.#failsNextWrite = false;
  }

  /** For how long the writes still hang. */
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

  /** What this read fails with; undefined when it succeeds. */
  readFailure(): Error | undefined {
    if (this.#unreadableUntilMs <= this.#now()) return undefined;
    return chance(this.#random, 1, READS_PER_FAILURE) ? new Error(READ_FAILURE) : undefined;
  }

  /** What this write ends with. Even a deletion is first written to LevelDB's log. */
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
  /** The batch reached the disk all the same. */
  readonly isWritten: boolean;
}
