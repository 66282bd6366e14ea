// The data of the backup benchmark. Each value is a keystream that depends on its key's number, so
// the values are incompressible and share no bytes, yet can be compared without keeping a copy.

import { createCipheriv, randomBytes } from 'node:crypto';
import type { Client } from '../../../src/client/connect.ts';
import { equalBytes, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { until } from '../../../test/harness/until.ts';
import { keyOf } from '../../load/key-choice.ts';

export const VALUE_BYTES = 4 * 1024;
const WRITERS = 256;
const PATIENCE_MS = 60_000;
const ZEROS = new Uint8Array(VALUE_BYTES);

/** Key numbers, without `to`. */
interface NumberRange {
  readonly from: number;
  readonly to: number;
}

export class RandomData {
  readonly keys: number;
  readonly #secret = randomBytes(16);
  #changed: NumberRange = { from: 0, to: 0 };

  constructor(dataBytes: number) {
    this.keys = Math.ceil(dataBytes / VALUE_BYTES);
  }

  async load(client: Client, stop: AbortSignal): Promise<void> {
    await this.#write(client, { from: 0, to: this.keys, stop });
  }

  /** Gives new values to this share of the keys, which are adjacent and in the middle. */
  async change(
    client: Client,
    { share, stop }: { readonly share: number; readonly stop: AbortSignal },
  ): Promise<void> {
    const from = Math.floor(this.keys / 2);
    this.#changed = { from, to: from + Math.ceil(this.keys * share) };
    await this.#write(client, { ...this.#changed, stop });
  }

  /** Throws unless the cluster has exactly this data. */
  async verify(client: Client, stop: AbortSignal): Promise<void> {
    let number = 0;
    for await (const { key, value } of client.scan({})) {
      stop.throwIfAborted();
      if (!equalBytes(key, utf8(keyOf(number))) || !equalBytes(value, this.#valueOf(number))) {
        throw new Error(`The restored data differs at ${keyOf(number)}`);
      }
      number += 1;
    }
    if (number !== this.keys) throw new Error(`${number} of ${this.keys} keys were restored`);
  }

  async #write(
    client: Client,
    { from, to, stop }: NumberRange & { readonly stop: AbortSignal },
  ): Promise<void> {
    let next = from;
    const work = async (): Promise<void> => {
      while (next < to && !stop.aborted) {
        const [key, value] = [keyOf(next), this.#valueOf(next)];
        next += 1;
        await until({ what: `${key} is written`, withinMs: PATIENCE_MS }, async () => {
          await client.put(key, value);
          return '';
        });
      }
    };
    await Promise.all(Array.from({ length: WRITERS }, work));
    stop.throwIfAborted();
  }

  #valueOf(number: number): Uint8Array {
    const counter = Buffer.alloc(16);
    counter.writeUInt32BE(number, 0);
    counter.writeUInt8(number >= this.#changed.from && number < this.#changed.to ? 1 : 0, 4);
    return createCipheriv('aes-128-ctr', this.#secret, counter).update(ZEROS);
  }
}
