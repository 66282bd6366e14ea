// Shows the progress of a long command on standard error: a bar on a terminal, and an occasional
// plain line elsewhere, so that logs stay readable. A short command leaves no trace in either.

import cliProgress from 'cli-progress';
import { counted, formatDuration, formatSize } from '../../lib/kernel/quantity.ts';
import type { Terminal } from './terminal.ts';

export interface ProgressOptions {
  /** The activity, such as `Exporting`. */
  readonly label: string;
  readonly unit: 'bytes' | 'keys';
  /** Milliseconds on a monotonic clock. */
  readonly now?: () => number;
}

export interface ProgressState {
  readonly done: number;
  /** Without a total, the display shows no percentage and no remaining time. */
  readonly total?: number | undefined;
  /** Appended to the line. */
  readonly detail?: string | undefined;
}

const LINE_INTERVAL_MS = 10_000;
/** A rate over less time is mostly noise. */
const RATE_AFTER_MS = 1_000;
const BAR_COLUMNS = 16;

/** Declare it with `using`, or call `stop` before printing anything else. */
export class Progress implements Disposable {
  readonly #terminal: Terminal;
  readonly #options: ProgressOptions;
  readonly #now: () => number;
  readonly #startedAt: number;
  readonly #bar: cliProgress.SingleBar | undefined;
  #state: ProgressState = { done: 0 };
  #lastLineAt: number;

  constructor(terminal: Terminal, options: ProgressOptions) {
    this.#terminal = terminal;
    this.#options = options;
    this.#now = options.now ?? (() => performance.now());
    this.#startedAt = this.#now();
    this.#lastLineAt = this.#startedAt;
    const stream = terminal.progressStream;
    this.#bar =
      stream &&
      new cliProgress.SingleBar({
        stream,
        barsize: BAR_COLUMNS,
        clearOnComplete: true,
        // Truncates long lines. The default turns wrapping off, which would outlast a kill.
        linewrap: true,
        format: (bar) => {
          const share = shareOf(this.#state);
          const drawn = share === undefined ? '' : ` [${cliProgress.Format.BarFormat(share, bar)}]`;
          return `${options.label}${drawn} ${this.#describe()}`;
        },
      });
    // The bar redraws itself on a timer, from the latest state.
    this.#bar?.start(1, 0);
  }

  /** Cheap enough to call for every page or chunk. */
  update(state: ProgressState): void {
    this.#state = state;
    if (this.#bar !== undefined || this.#now() - this.#lastLineAt < LINE_INTERVAL_MS) return;
    this.#lastLineAt = this.#now();
    this.#terminal.note(`${this.#options.label}: ${this.#describe()}`);
  }

  /** Prints a line above the bar. */
  note(line: string): void {
    const wasActive = this.#bar?.isActive === true;
    this.#bar?.stop();
    this.#terminal.note(line);
    if (wasActive) this.#bar?.start(1, 0);
  }

  /** Removes the bar. Idempotent. */
  stop(): void {
    this.#bar?.stop();
  }

  [Symbol.dispose](): void {
    this.stop();
  }

  #describe(): string {
    const { done, total, detail } = this.#state;
    const share = shareOf(this.#state);
    const elapsedMs = this.#now() - this.#startedAt;
    const parts = [this.#amount(done)];
    if (share !== undefined) parts.unshift(`${Math.floor(share * 100)}%`);
    if (elapsedMs >= RATE_AFTER_MS && done > 0) {
      parts.push(`${this.#amount(Math.round((done * 1000) / elapsedMs))}/s`);
      if (total !== undefined && total > done) {
        const leftSeconds = Math.ceil(((total - done) * elapsedMs) / done / 1000);
        parts.push(`${formatDuration(leftSeconds * 1000)} left`);
      }
    }
    if (detail !== undefined) parts.push(detail);
    return parts.join(', ');
  }

  #amount(amount: number): string {
    return this.#options.unit === 'bytes' ? formatSize(amount) : counted(amount, 'key');
  }
}

/** A total may be an estimate, so the share is capped. */
function shareOf({ done, total }: ProgressState): number | undefined {
  return total === undefined || total === 0 ? undefined : Math.min(1, done / total);
}
