// Judges the histories of retired keys, one after the other, beside the run. Only "linearizable" is
// good.

import { Worker } from 'node:worker_threads';
import type { Operation } from '../../../src/verify/history.ts';
import type { Verdict } from '../../../src/verify/linearizable.ts';

export class Judge {
  readonly #worker = new Worker(new URL('checker-worker.ts', import.meta.url));
  readonly #onVerdict: (verdict: Verdict) => void;
  #pending = 0;
  #failure: unknown;
  #wake: () => void = () => {};

  constructor(onVerdict: (verdict: Verdict) => void) {
    this.#onVerdict = onVerdict;
    this.#worker.on('message', (verdict: Verdict) => {
      this.#pending -= 1;
      this.#onVerdict(verdict);
      this.#wake();
    });
    this.#worker.on('error', (error) => {
      this.#failure = error;
      this.#wake();
    });
  }

  /** All operations on one key. */
  submit(operations: readonly Operation[]): void {
    this.#pending += 1;
    this.#worker.postMessage(operations);
  }

  /** Every verdict is told. Rejects when the judge itself has failed. */
  async finish(): Promise<void> {
    while (this.#pending > 0 && this.#failure === undefined) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    if (this.#failure !== undefined) throw this.#failure;
  }

  async close(): Promise<void> {
    await this.#worker.terminate();
  }
}
