// Shows the progress of a long search: a bar on a terminal, and an occasional line otherwise.

export interface ProgressOptions {
  readonly total: number;
  /** The labels for the counted items and for the failed ones. */
  readonly words: readonly [things: string, wrong: string];
  readonly isTerminal: boolean;
  readonly write: (text: string) => void;
  /** The time in milliseconds, from any clock. */
  readonly now: () => number;
}

const BAR_WIDTH = 30;
const REDRAW_MS = 100;
const LINE_MS = 30_000;

export class Progress {
  readonly #options: ProgressOptions;
  readonly #begun: number;
  #shownAt: number;

  constructor(options: ProgressOptions) {
    this.#options = options;
    this.#begun = options.now();
    this.#shownAt = options.isTerminal ? Number.NEGATIVE_INFINITY : this.#begun;
  }

  show(done: number, failures: number): void {
    const { isTerminal, now, total, write } = this.#options;
    const isDue = now() - this.#shownAt >= (isTerminal ? REDRAW_MS : LINE_MS);
    if (!isDue && !(isTerminal && done === total)) return;
    this.#shownAt = now();
    const left = `${this.#secondsLeft(done)} s left`;
    const [things, wrong] = this.#options.words;
    const text = `${done}/${total} ${things}, ${failures} ${wrong}, ${left}`;
    write(isTerminal ? `\r${bar(done / total)} ${text}\u001b[K` : `${text}\n`);
  }

  /** Erases the bar, so that later output starts on an empty line. */
  clear(): void {
    if (this.#options.isTerminal) this.#options.write('\r\u001b[K');
  }

  #secondsLeft(done: number): number {
    const elapsedMs = this.#options.now() - this.#begun;
    return Math.ceil(((elapsedMs / Math.max(1, done)) * (this.#options.total - done)) / 1000);
  }
}

function bar(part: number): string {
  const full = Math.round(part * BAR_WIDTH);
  return `[${'#'.repeat(full)}${'.'.repeat(BAR_WIDTH - full)}]`;
}
