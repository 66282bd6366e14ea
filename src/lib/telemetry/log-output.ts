// Writes log lines to a file descriptor without waiting for it and without throwing. A line is
// written synchronously while the descriptor accepts it, so a killed process has lost nothing.
//
// pino's own destination (sonic-boom) cannot do this. In synchronous mode it sleeps on EAGAIN, and
// in asynchronous mode it blocks a thread of the pool and retries without a limit at exit.

import { writeSync } from 'node:fs';
import type { Clock, Timer } from '../kernel/clock.ts';

export const QUEUE_BYTES_MAX = 2 ** 20;
const BUSY_RETRY_MS = 50;
const FAILED_RETRY_MS = 1_000;
/** How long an exit waits for the backlog, and then again for the last line alone. */
const EXIT_WAIT_MS = 500;
const EXIT_POLL_MS = 5;

export interface DroppedLines {
  readonly lines: number;
  /** The error of the last failed write. */
  readonly reason: string;
}

/**
 * Invariants: lines are written completely and in order; the queue holds at most QUEUE_BYTES_MAX,
 * or one line; a notice replaces dropped lines.
 */
export class LogOutput {
  readonly #descriptor: number;
  readonly #clock: Clock;
  readonly #queue: string[] = [];
  #queuedBytes = 0;
  /** The rest of a partly written line. Never dropped, because the next line would join it. */
  #remainder: Uint8Array | undefined;
  #droppedLines = 0;
  #reportedLines = 0;
  #lastError: NodeJS.ErrnoException | undefined;
  #retry: Timer | undefined;
  #formatNotice = ({ lines, reason }: DroppedLines): string =>
    `Dropped ${lines} of the lines before this one (${reason})\n`;

  /** `descriptor` must be a regular file or in non-blocking mode. */
  constructor(descriptor: number, clock: Clock) {
    this.#descriptor = descriptor;
    this.#clock = clock;
  }

  get droppedLines(): number {
    return this.#droppedLines;
  }

  /** Why lines were dropped; undefined if none were. */
  get failure(): Error | undefined {
    return this.#droppedLines === 0 ? undefined : this.#lastError;
  }

  /** Sets the formatter of the notice about dropped lines, so that it matches the other lines. */
  formatNoticeWith(format: (dropped: DroppedLines) => string): void {
    this.#formatNotice = format;
  }

  write(line: string): void {
    this.#queue.push(line);
    this.#queuedBytes += Buffer.byteLength(line);
    this.#writeOrRetry();
    // Drop the oldest lines first, because the newest ones explain an exit.
    while (this.#queuedBytes > QUEUE_BYTES_MAX && this.#queue.length > 1) this.#dropOldest();
  }

  /** Blocks for at most twice EXIT_WAIT_MS, so that nothing else runs before the exit. */
  flushBeforeExit(): void {
    this.#retry?.cancel();
    this.#retry = undefined;
    this.#waitWhileBusy();
    while (this.#queue.length > 1) this.#dropOldest();
    this.#waitWhileBusy();
    while (this.#queue.length > 0) this.#dropOldest();
  }

  #waitWhileBusy(): void {
    const cell = new Int32Array(new SharedArrayBuffer(4));
    for (let waitedMs = 0; waitedMs < EXIT_WAIT_MS; waitedMs += EXIT_POLL_MS) {
      if (this.#writeAll() !== 'busy') return;
      Atomics.wait(cell, 0, 0, EXIT_POLL_MS);
    }
  }

  #writeOrRetry(): void {
    const result = this.#writeAll();
    if (result === 'done') return;
    this.#retry ??= this.#clock.after(result === 'busy' ? BUSY_RETRY_MS : FAILED_RETRY_MS, () => {
      this.#retry = undefined;
      this.#writeOrRetry();
    });
  }

  #writeAll(): 'done' | 'busy' | 'failed' {
    try {
      while (this.#writeNext());
      return 'done';
    } catch (error) {
      this.#lastError = error instanceof Error ? error : new Error(String(error));
      if (this.#lastError.code === 'EAGAIN') return 'busy';
      while (this.#queue.length > 0) this.#dropOldest();
      return 'failed';
    }
  }

  /** Returns false if there is nothing to write. */
  #writeNext(): boolean {
    const [line] = this.#queue;
    const lines = this.#droppedLines - this.#reportedLines;
    if (this.#remainder !== undefined) {
      this.#writeBytes(this.#remainder);
    } else if (lines > 0) {
      const reason = this.#lastError?.message ?? '';
      this.#writeBytes(Buffer.from(this.#formatNotice({ lines, reason })));
      this.#reportedLines += lines;
    } else if (line !== undefined) {
      this.#writeBytes(Buffer.from(line));
      this.#removeOldest();
    } else {
      return false;
    }
    return true;
  }

  #writeBytes(bytes: Uint8Array): void {
    const written = writeSync(this.#descriptor, bytes);
    this.#remainder = written < bytes.length ? bytes.subarray(written) : undefined;
  }

  #dropOldest(): void {
    this.#removeOldest();
    this.#droppedLines += 1;
  }

  #removeOldest(): void {
    this.#queuedBytes -= Buffer.byteLength(this.#queue.shift() ?? '');
  }
}
