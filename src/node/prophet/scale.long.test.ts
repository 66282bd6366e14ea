// Prophet's work must follow what has changed. These tests count the shards whose records it reads.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY } from '../../lib/kernel/bytes.ts';
import { LIMITS } from './prophet-config.ts';
import { type ClusterShape, LargeCluster } from './testing/large-cluster.ts';
import { LATER } from './testing/prophet-world.ts';

const SHARDS = 6000;

async function start(zones: ClusterShape['zones']) {
  const cluster = await LargeCluster.create({ zones, shards: SHARDS });
  const { prophet, machine } = cluster.setting;
  const visited = new Set<number>();
  for (const shard of machine.state.shards.values()) {
    const { id } = shard;
    for (const [field, value] of Object.entries(shard)) {
      Object.defineProperty(shard, field, { get: () => visited.add(id) && value });
    }
  }
  const visits = async (work: () => unknown) => {
    visited.clear();
    await work();
    return visited.size;
  };
  /** The most shards that one step visits, not counting those that its heartbeat reports. */
  const run = async (seconds: number) => {
    const most = { heartbeat: 0, background: 0 };
    cluster.driver = {
      background: async (work) => {
        most.background = Math.max(most.background, await visits(work));
      },
      heartbeat: async (request) => {
        visited.clear();
        const response = await prophet.storeHeartbeat(request);
        most.heartbeat = Math.max(most.heartbeat, visited.size - request.reports.length);
        return response;
      },
    };
    await cluster.run(seconds);
    return most;
  };
  return { cluster, prophet, visits, run };
}

test('a new leader loads its shards in slices, and responds only with all of them', async () => {
  const { cluster, prophet, visits, run } = await start([10, 10, 10]);
  assert.equal(await visits(() => prophet.tick()), LIMITS.shardsPerSlice);
  const routes = prophet.routes({ start: EMPTY, end: EMPTY, limit: 0 }, LATER);
  const status = prophet.cluster({}, LATER);
  await cluster.setting.tick();
  await run(2);
  assert.equal((await routes).routes.length, SHARDS);
  assert.equal((await status).shards, SHARDS);
  assert.equal((await prophet.cluster({}, LATER)).shardsWithoutLeader, 0);
});

test('a steady cluster visits only the shards that report, and none for its status', async () => {
  const { prophet, visits, run } = await start([10, 10, 10]);
  await run(2);
  assert.deepEqual(await run(11), { heartbeat: 0, background: 0 });
  assert.equal(await visits(() => prophet.cluster({}, LATER)), 0);
  assert.equal(await visits(() => prophet.stores({}, LATER)), 0);
  assert.equal(await visits(() => prophet.safety({ storeId: 1 }, LATER)), SHARDS / 10);
});

test("a lost store is repaired with visits to little more than the store's shards", async () => {
  const { cluster, run } = await start([20, 20, 20]);
  await run(2);
  cluster.loseStore(1);
  const { heartbeat, background } = await run(35);
  assert.equal(cluster.replicasOn(1), 0);
  assert.ok(heartbeat < SHARDS / 10, `A heartbeat visited ${heartbeat} shards`);
  assert.ok(background < SHARDS / 2, `A round visited ${background} shards`);
});

test('an imbalance between zones costs a bounded search, and does not hide a new store', async () => {
  const { cluster, run } = await start([20, 10, 10]);
  await run(2);
  const { background } = await run(3);
  assert.ok(background < 2 * LIMITS.shardsPerSearch, `A round visited ${background} shards`);
  assert.equal(cluster.replicasOn(1), SHARDS / 20);
  const added = await cluster.addStore(0);
  await run(10);
  assert.ok(cluster.replicasOn(added) >= 10, `${cluster.replicasOn(added)} replicas have moved`);
});
