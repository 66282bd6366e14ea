// Shows the progress of a long run: one updating line on a terminal, and one line per step
// otherwise. It writes to stderr, so that the results can be redirected to a file.

import { performance } from 'node:perf_hooks';
import { formatDuration } from '../../src/lib/kernel/quantity.ts';

export class Progress {
  readonly #steps: number;
  readonly #start = performance.now();
  #done = 0;

  constructor(steps: number) {
    this.#steps = steps;
  }

  /** Completes the previous step and begins the next. */
  step(what: string): void {
    const elapsedMs = performance.now() - this.#start;
    const leftMs = (elapsedMs / this.#done) * (this.#steps - this.#done);
    const left = this.#done === 0 ? '' : `, ${formatDuration(leftMs)} left`;
    const percent = Math.floor((this.#done / this.#steps) * 100);
    this.#done += 1;
    this.#write(`${String(percent).padStart(3)} %${left}: ${what}`);
  }

  /** Clears the progress line. */
  close(): void {
    if (process.stderr.isTTY) process.stderr.write('\r\u001b[K');
  }

  #write(line: string): void {
    process.stderr.write(process.stderr.isTTY ? `\r\u001b[K${line}` : `${line}\n`);
  }
}
