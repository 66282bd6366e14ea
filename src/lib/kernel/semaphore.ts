// Limits the number of concurrent calls. Further calls wait in FIFO order until their deadline.

import type { Clock } from './clock.ts';
import { MatrixError } from './errors.ts';

export class Semaphore {
  readonly #clock: Clock;
  readonly #callsMax: number;
  readonly #waiting = new Set<() => void>();
  #calls = 0;

  constructor(options: { readonly clock: Clock; readonly callsMax: number }) {
    this.#clock = options.clock;
    this.#callsMax = options.callsMax;
  }

  get waiting(): number {
    return this.#waiting.size;
  }

  /** Returns undefined if a permit is free, which saves the caller an await. */
  acquire(deadline: number): Promise<void> | undefined {
    if (this.#calls < this.#callsMax) {
      this.#calls += 1;
      return undefined;
    }
    return new Promise((resolve, reject) => {
      const go = (): void => {
        timer.cancel();
        resolve();
      };
      const timer = this.#clock.after(Math.max(0, deadline - this.#clock.now()), () => {
        this.#waiting.delete(go);
        const text = `Timed out waiting for one of ${this.#calls} calls in flight to finish`;
        reject(new MatrixError('TIMEOUT', text, { outcome: 'not-applied' }));
      });
      this.#waiting.add(go);
    });
  }

  release(): void {
    for (const go of this.#waiting) {
      // The permit passes directly to the oldest waiter.
      this.#waiting.delete(go);
      go();
      return;
    }
    this.#calls -= 1;
  }
}
