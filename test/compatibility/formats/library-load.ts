// Clients of the library during a rolling upgrade. Each writer has its own keys, and reads each key
// before overwriting it.

import assert from 'node:assert/strict';
import type { Client } from '../../../src/client/connect.ts';
import { until } from '../../harness/until.ts';

const PATIENCE_MS = 120_000;
const WRITERS_PER_CLIENT = 8;
const KEYS_PER_WRITER = 100;
const VALUE_BYTES = [20, 1_000, 5_000];
const WRITES_PER_STAGE = 5_000;

export class LibraryLoad {
  readonly values = new Map<string, string>();
  readonly failures: string[] = [];
  writes = 0;
  readonly #writers: Promise<void>[] = [];
  #isStopped = false;

  add(client: Client): void {
    for (let count = 0; count < WRITERS_PER_CLIENT; count += 1) {
      const writer = this.#write(client, `writer-${this.#writers.length}`);
      this.#writers.push(writer.catch((error: unknown) => void this.failures.push(String(error))));
    }
  }

  /** Runs the load for a fixed number of writes against the current mix of nodes. */
  async pass(stage: string): Promise<void> {
    const goal = this.writes + WRITES_PER_STAGE;
    await until({ what: stage, withinMs: PATIENCE_MS }, () =>
      this.writes >= goal || this.failures.length > 0 ? '' : `${goal - this.writes} writes`,
    );
    assert.deepEqual(this.failures, []);
    console.log(`${stage}: ${this.writes} writes and as many reads, none failed`);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#writers);
  }

  async #write(client: Client, name: string): Promise<void> {
    for (let number = 0; !this.#isStopped; number += 1) {
      const key = `${name}/${number % KEYS_PER_WRITER}`;
      assert.equal((await client.get(key))?.text, this.values.get(key), key);
      const value = `${number} `.padEnd(VALUE_BYTES[number % VALUE_BYTES.length] ?? 0, '.');
      await client.put(key, value);
      this.values.set(key, value);
      this.writes += 1;
      if (number % KEYS_PER_WRITER === 1) await this.#readAll(client, `${name}/`);
    }
  }

  async #readAll(client: Client, prefix: string): Promise<void> {
    const keys = [...this.values.keys()].filter((key) => key.startsWith(prefix)).sort();
    const expected = keys.map((key) => this.values.get(key));
    const many = await client.getMany(keys);
    for (const items of [many, await Array.fromAsync(client.scan({ prefix }))]) {
      const found = items.map((item) => item?.text);
      assert.deepEqual(found, expected, prefix);
    }
  }
}
