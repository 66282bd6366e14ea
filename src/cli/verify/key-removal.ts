// Deletes the keys of a verification run. Each key is deleted by name, even if it appears absent,
// because an acknowledged delete is ordered after every earlier write of that key, whatever its
// outcome.

import type { Client } from '../../client/connect.ts';
import { type Clock, sleep } from '../../lib/kernel/clock.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';

const RETRY_MS = 500;

export interface RemovalOptions {
  readonly clock: Clock;
  readonly kv: Client;
  /** Cancels the cleanup. */
  readonly force?: AbortSignal;
}

export class KeyRemoval {
  readonly #options: RemovalOptions;
  #lastError = '';

  constructor(options: RemovalOptions) {
    this.#options = options;
  }

  /** Why the last attempt failed. */
  get lastError(): string {
    return this.#lastError;
  }

  /** Makes one attempt. `sweep` deletes the remaining keys. */
  async remove(keys: readonly string[]): Promise<void> {
    await this.#try((kv, call) => kv.deleteMany(keys, call));
  }

  /**
   * Deletes until the prefixes are empty or the time is up. Returns the number of keys that the
   * last pass found, or undefined if it failed.
   */
  async sweep(prefixes: readonly string[], withinMs: number): Promise<number | undefined> {
    const { clock, force } = this.#options;
    const deadline = clock.now() + withinMs;
    for (;;) {
      const found = await this.#try(async (kv, call) => {
        let keys = 0;
        for (const prefix of prefixes) keys += await kv.deleteRange({ prefix, ...call });
        return keys;
      });
      if (found === 0 || clock.now() >= deadline || force?.aborted === true) return found;
      if (found === undefined) await sleep(clock, RETRY_MS);
    }
  }

  async #try<Value>(
    work: (kv: Client, call: { readonly signal?: AbortSignal }) => Promise<Value>,
  ): Promise<Value | undefined> {
    const { kv, force } = this.#options;
    try {
      return await work(kv, force === undefined ? {} : { signal: force });
    } catch (error) {
      if (!(error instanceof MatrixError)) throw error;
      this.#lastError = error.text;
      return undefined;
    }
  }
}
