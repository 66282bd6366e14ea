// The cost of a lock's hand-over with many waiters, and its fairness under seeded random load.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '../../../src/client/client.ts';
import type { Lock } from '../../../src/client/connect.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { between, chance, SeededRandom } from '../../../src/lib/kernel/random.ts';
import { SimulatedClock } from '../../sim/world/simulated-clock.ts';
import { QueueCluster } from './queue-cluster.ts';

const HAND_OVERS = 8;

for (const [waiters, clients, isSplit] of [
  [10, 10, false],
  [100, 100, false],
  [1000, 1000, false],
  [1000, 1, false],
  [10, 10, true],
] as const) {
  const where = `${clients} clients${isSplit ? ' and another shard' : ''}`;
  test(`a handover takes at most 10 writes with ${waiters} waiters in ${where}`, async (t) => {
    const queues = await QueueCluster.start();
    const { cluster, counts } = queues;
    if (isSplit) await queues.split(utf8('job#'));
    const holders: Lock[] = [await cluster.settle(queues.admin.lock('job'))];
    const all = Array.from({ length: clients }, () => queues.client());
    for (let at = 0; at < waiters; at += 1) {
      void all[at % clients]?.lock('job').then((lock) => holders.push(lock));
      // The arrivals, and so the renewals, are spread over one renewal interval.
      await cluster.run(3333 / waiters);
    }
    await cluster.run(100);
    const before = { ...counts };
    const startedAt = cluster.scheduler.now();
    for (let at = 0; at < HAND_OVERS; at += 1) {
      void holders[at]?.release();
      await cluster.until(() => holders.length > at + 1, 'the next waiter has the lock');
    }
    const ms = (cluster.scheduler.now() - startedAt) / HAND_OVERS;
    await cluster.run(5);
    const writes = (counts.writes - before.writes) / HAND_OVERS;
    const requests = (counts.requests - before.requests) / HAND_OVERS;
    t.diagnostic(`${writes} writes, ${requests} requests and ${ms.toFixed(1)} ms per hand-over`);
    assert.ok(writes >= 4 && writes <= 10, `${writes} writes`);
    assert.ok(requests <= 25, `${requests} requests`);
  });
}

/** More than the time that the furthest client needs to join the queue. */
const ARRIVAL_MS_MAX = 150;

for (const seed of [1, 2]) {
  test(`no waiter passes an earlier one, through splits and merges, with seed ${seed}`, async () => {
    const queues = await QueueCluster.start({ configOf: () => ({ mergeAfterMs: 500 }) });
    const { cluster } = queues;
    const random = new SeededRandom(seed);
    const clock = new SimulatedClock({ scheduler: cluster.scheduler });
    const holds: { calledAt: number; token: number }[] = [];
    let isOver = false;
    let holders = 0;
    const contend = async (kv: Client): Promise<void> => {
      while (!isOver) {
        await sleep(clock, between(random, 0, 300));
        const calledAt = clock.now();
        const timeoutMs = chance(random, 1, 4) ? between(random, 0, 800) : undefined;
        const lock = await kv.lock('job', { timeoutMs }).catch(({ code }) => {
          assert.ok(timeoutMs !== undefined, code);
        });
        if (lock === undefined) continue;
        holders += 1;
        holds.push({ calledAt, token: lock.fencingToken });
        await sleep(clock, between(random, 0, 100));
        assert.equal(holders, 1);
        holders -= 1;
        await lock.release();
      }
    };
    const clients = [0, 0, 0, 2, 10].map((delayMs) => queues.client({ delayMs }));
    const contending = Promise.all([...clients, ...clients, ...clients.slice(2)].map(contend));
    for (let round = 0; round < 4; round += 1) {
      await cluster.run(between(random, 500, 1500));
      const last = (await queues.keys('job#')).at(-1);
      if (last !== undefined) await queues.split(utf8(last));
    }
    isOver = true;
    await cluster.settle(contending);

    assert.ok(holds.length > 30, `${holds.length} holds`);
    for (const [at, { calledAt, token }] of holds.entries()) {
      for (const earlier of holds.slice(0, at)) {
        assert.ok(earlier.token < token);
        assert.ok(earlier.calledAt < calledAt + ARRIVAL_MS_MAX, `Holder ${at} was passed`);
      }
    }
  });
}
