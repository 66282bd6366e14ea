// How long the loss of one of three nodes makes the tenants of the others wait (ADR 0009).

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import type { LongTurns } from '../world/long-turns.ts';
import { NODES, Tenants } from './tenants.ts';

export interface Outage extends LongTurns {
  readonly fault: 'kill' | 'hang';
  /** The tenants call a fourth node, which has no replicas. */
  readonly isRemote?: boolean;
}

/** `turnMs` is the length of a turn of the survivors' event loops, or 0 with free CPU. */
const TABLE: readonly (Outage & { readonly waitMsMax: number })[] = [
  { fault: 'kill', turnMs: 0, shortTurns: 0, waitMsMax: 600 },
  { fault: 'kill', turnMs: 100, shortTurns: 3, waitMsMax: 1500 },
  { fault: 'kill', turnMs: 300, shortTurns: 3, waitMsMax: 3000 },
  { fault: 'hang', turnMs: 0, shortTurns: 0, waitMsMax: 1500 },
  { fault: 'hang', turnMs: 100, shortTurns: 3, waitMsMax: 3000 },
  { fault: 'hang', turnMs: 300, shortTurns: 3, waitMsMax: 5000 },
  // Without short turns, every write and every forwarded call costs a further turn.
  { fault: 'kill', turnMs: 300, shortTurns: 0, waitMsMax: 4500 },
  { fault: 'hang', turnMs: 300, shortTurns: 0, waitMsMax: 7000 },
];

export function testOutages(seeds: readonly number[]): void {
  for (const { waitMsMax, ...outage } of TABLE) {
    const { fault, turnMs, shortTurns } = outage;
    const turns = `turns of ${turnMs} ms and ${shortTurns} short ones between`;
    test(`no call waits over ${waitMsMax} ms after a ${fault}, with ${turns}`, async (t) => {
      let longestMs = 0;
      for (const seed of seeds) {
        const waitsMs = await measureOutage(seed, outage);
        longestMs = Math.max(longestMs, ...Object.values(waitsMs));
        assert.ok(longestMs <= waitMsMax, `Seed ${seed}: ${JSON.stringify(waitsMs)}`);
      }
      t.diagnostic(`The longest wait was ${longestMs} ms`);
    });
  }
}

/** Returns the longest wait of each kind of call. */
export async function measureOutage(seed: number, outage: Outage): Promise<Record<string, number>> {
  const victim = must(NODES[seed % NODES.length], 'The index is in range');
  const survivors = NODES.filter((name) => name !== victim);
  const nodes = outage.isRemote === true ? ['n4'] : survivors;
  const tenants = await Tenants.start({ seed, count: 60 + ((seed * 17) % 41), nodes });
  const { cluster, random } = tenants;
  const { node, clock } = cluster.member(victim);
  const local = node.admin.shards({ isLocal: true }, { deadline: clock.now() + 1000 });
  const led = (await cluster.settle(local)).filter(
    (one) => one.leaderStoreId === node.admin.storeId,
  );
  assert.ok(led.length >= 10, `The victim leads only ${led.length} shards`);
  const slowDown = (): void => {
    for (const name of survivors) tenants.slowDown(name, outage);
  };
  // Either the survivors were busy before, or the clients that reconnect make them so.
  if (seed % 2 === 0) slowDown();
  // Writes that are in flight leave some followers with longer logs than others.
  const earlier = tenants.write(1000);
  await cluster.run(1000);
  const last = tenants.write(1);
  await cluster.run(random.below(1000) / 1000);
  clock.pause();
  if (outage.fault === 'kill') cluster.kill(victim);
  if (seed % 2 === 1) slowDown();
  await cluster.settle(Promise.all([earlier, last, tenants.work(2000 + 10 * outage.turnMs)]));
  return Object.fromEntries(tenants.waitsMs);
}
