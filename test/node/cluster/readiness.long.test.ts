// With --ready-when-replicated, stopping one node while all are ready never costs a quorum.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryState } from '../../../src/node/core/storage/testing/memory-engine.ts';
import { NodeCluster } from './node-cluster.ts';

test('a node with a new disk is ready only when its shards are re-replicated', async () => {
  const prophetMembers = ['n1', 'n2', 'n3'];
  const cluster = await NodeCluster.start(6, {
    configOf: (name) => ({
      isReadyWhenReplicated: true,
      roles: { isProphet: prophetMembers.includes(name), isData: !prophetMembers.includes(name) },
    }),
  });
  await cluster.leader();
  assert.equal(await cluster.write('n4', 'key', 'value'), 'done');
  const { node, clock } = cluster.member('n4');
  const shards = node.admin.shards({ isLocal: true }, { deadline: clock.now() + 1_000 });
  for (const { id } of await cluster.settle(shards)) cluster.cutShards.add(id);

  await cluster.killAndRestart('n6', new MemoryState());
  await cluster.run(30_000);
  const problems = (name: string) =>
    cluster
      .member(name)
      .node.admin.health()
      .checks.flatMap(({ problem }) => problem || []);
  assert.deepEqual(problems('n6'), ['the replicas of 1 shard are being restored']);
  assert.deepEqual([problems('n4'), problems('n5')], [[], []]);

  cluster.cutShards.clear();
  await cluster.untilReady();
  cluster.kill('n4');
  assert.equal(await cluster.write('n6', 'key', 'after'), 'done');
});
