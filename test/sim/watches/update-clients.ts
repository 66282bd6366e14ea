// The clients that keep the lifetime of a key across a put, or change it with a touch.

import { sleep } from '../../../src/lib/kernel/clock.ts';
import { between, chance } from '../../../src/lib/kernel/random.ts';
import { drawKeys, drawTerm, grant, type LifetimeClient, revoke } from './lifetime-clients.ts';
import { pick } from './node-calls.ts';

const PAUSE_MS_MAX = 300;
/** The leader pads the touch of a value above 256 bytes. */
const VALUE_BYTES = [0, 256, 257, 600];
/** Without a delay, the value may grow between the padding of a touch and its apply. */
const TOUCH_DELAYS_MS_MAX = [0, 10, 500];

/** Rewrites the keys of the other clients, also with batches across shards. */
export async function keepLifetimes(client: LifetimeClient): Promise<void> {
  const { random, clock, calls } = client;
  while (!client.isOver()) {
    await sleep(clock, between(random, 1, PAUSE_MS_MAX));
    await calls.keep(drawKeys(client));
  }
}

/** Each touch has a new key, because one with an unknown outcome may apply at any later time. */
export async function touchKeys(client: LifetimeClient): Promise<void> {
  const { random, clock, calls, all } = client;
  for (let count = 1; !client.isOver(); count += 1) {
    const term = chance(random, 1, 3) ? await grant(client) : drawTerm(random);
    if (term === undefined) continue;
    const key = `${pick(random, all)}/${count}`;
    const [name = ''] = calls.newValues([key]);
    const value = name.padEnd(pick(random, VALUE_BYTES), '.');
    const touch = async (): Promise<void> => {
      await sleep(clock, between(random, 0, pick(random, TOUCH_DELAYS_MS_MAX)));
      await calls.touch({ key, value }, drawTerm(random));
    };
    await Promise.all([calls.put([key], term, [value]), touch()]);
    await calls.get(key);
    if (term.lease !== undefined) await revoke(client, term, term.lease);
    await sleep(clock, between(random, 1, PAUSE_MS_MAX));
    await calls.delete(key);
  }
}
