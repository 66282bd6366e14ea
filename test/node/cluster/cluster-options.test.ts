// The options of Prophet's members that apply to the whole cluster.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeConfig } from '../../../src/node/wiring/node-config.ts';
import { NodeCluster } from './node-cluster.ts';

const SETTLE_MS = 4000;

async function start(nodes: number) {
  const configs = new Map<string, Partial<NodeConfig>>();
  const cluster = await NodeCluster.start(nodes, { configOf: (name) => configs.get(name) ?? {} });
  await cluster.write('n1', 'a', 'x');
  const restart = async (name: string, config: Partial<NodeConfig>) => {
    configs.set(name, config);
    await cluster.restart(name);
    await cluster.run(SETTLE_MS);
  };
  const state = async () => {
    const { node, clock } = cluster.member('n1');
    const [shard] = await cluster.settle(
      node.admin.shards({ isLocal: false }, { deadline: clock.now() + 5000 }),
    );
    const { maxReplicas, warnings } = await cluster.view('n1');
    return { maxReplicas, replicas: shard?.replicas.length, warnings };
  };
  const leader = async () => (await cluster.view('n1')).prophet.leader;
  return { cluster, restart, state, leader };
}

test('the replication factor changes only once all members have the new value', async () => {
  const { cluster, restart, state, leader } = await start(3);
  for (const name of ['n1', 'n2']) await restart(name, { maxReplicas: 1 });
  if ((await leader()) === 'n3') await restart('n3', {});
  assert.notEqual(await leader(), 'n3');
  assert.deepEqual(await state(), {
    maxReplicas: 3,
    replicas: 3,
    warnings: [
      "the replication factor stays 3 until all of Prophet's members have the same --max-replicas (n1: 1, n2: 1, n3: 3)",
    ],
  });
  await cluster.settle(cluster.member('n3').node.stop());
  await cluster.run(SETTLE_MS);
  const { maxReplicas, warnings } = await state();
  assert.equal(maxReplicas, 3);
  assert.match(warnings.join(), /n3: unknown/);
  await restart('n3', { maxReplicas: 1 });
  await cluster.run(SETTLE_MS);
  assert.deepEqual(await state(), { maxReplicas: 1, replicas: 1, warnings: [] });
});

test('a default value raises the replication factor, but does not lower it', async () => {
  const { restart, state } = await start(1);
  await restart('n1', { maxReplicas: 3, isMaxReplicasDefault: true });
  assert.equal((await state()).maxReplicas, 3);
  await restart('n1', { maxReplicas: 5 });
  await restart('n1', { maxReplicas: 3, isMaxReplicasDefault: true });
  const { maxReplicas, warnings } = await state();
  assert.equal(maxReplicas, 5);
  assert.match(warnings.join(), /stays 5, because n1 was started without --max-replicas/);
});

test('the status warns if a follower has other options than the leader', async () => {
  const { restart, state, leader } = await start(3);
  const follower = (await leader()) === 'n3' ? 'n2' : 'n3';
  await restart(follower, { maxReplicas: 5, storeDownAfterMs: 20_000 });
  const [factor = '', downAfter = '', ...others] = (await state()).warnings;
  assert.match(factor, new RegExp(`stays 3 .*${follower}: 5`));
  assert.match(downAfter, new RegExp(`--store-down-after .*n1: 300s.*${follower}: 20s`));
  assert.deepEqual(others, []);
});
