// Checks the histories of retired keys one at a time, in the background. Any verdict other than
// "linearizable" is a failure.

import { Worker } from 'node:worker_threads';
import type { Operation } from '../../../src/lib/verify/history.ts';
import type { Verdict } from '../../../src/lib/verify/linearizable.ts';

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

  /** Submits all operations on one key. */
  submit(operations: readonly Operation[]): void {
    this.#pending += 1;
    this.#worker.postMessage(operations);
  }

  /** Resolves when all verdicts are delivered. Rejects if the checker itself failed. */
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
