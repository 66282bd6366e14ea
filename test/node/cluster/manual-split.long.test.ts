// Splits that an administrator requests, and the paged shard list, on complete nodes.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NodeCluster } from './node-cluster.ts';

function adminOf(cluster: NodeCluster, name: string) {
  const { node, clock } = cluster.member(name);
  const context = () => ({ deadline: clock.now() + 10_000 });
  return {
    split: (key: string) => node.admin.split(Buffer.from(key), context()),
    shards: (query = {}) =>
      cluster.settle(node.admin.shards({ isLocal: false, ...query }, context())),
  };
}

const startsOf = (shards: readonly { start: Uint8Array }[]) =>
  shards.map(({ start }) => Buffer.from(start).toString());

test('any node splits a shard at a key, once, and every key stays readable', async () => {
  const cluster = await NodeCluster.start(4);
  for (const key of ['a', 'b', 'm', 'z']) await cluster.write('n1', key, key);
  // The shard hibernates meanwhile.
  await cluster.run(10_000);
  const { shardId, leftShardId } = await cluster.settle(adminOf(cluster, 'n4').split('m'));
  for (const name of cluster.members.keys()) {
    const repeated = await cluster.settle(adminOf(cluster, name).split('m'));
    assert.deepEqual({ ...repeated }, { shardId, leftShardId: 0 });
  }
  await cluster.run(3000);
  const shards = await adminOf(cluster, 'n2').shards();
  assert.deepEqual(startsOf(shards), ['', 'm']);
  assert.deepEqual(
    shards.map(({ id, keys }) => [id, keys]),
    [
      [leftShardId, 2],
      [shardId, 2],
    ],
  );
  for (const key of ['a', 'b', 'm', 'z']) assert.equal(await cluster.read('n3', key), key);
});

test('concurrent splits of one shard all succeed, and the list can be read in pages', async () => {
  const cluster = await NodeCluster.start(4);
  const keys = ['d', 'k', 'k', 'p', 'w'];
  const splits = keys.map((key, at) => adminOf(cluster, `n${(at % 4) + 1}`).split(key));
  await cluster.settle(Promise.all(splits));
  await cluster.run(3000);
  const { shards } = adminOf(cluster, 'n1');
  assert.deepEqual(startsOf(await shards()), ['', 'd', 'k', 'p', 'w']);
  assert.deepEqual(startsOf(await shards({ start: Buffer.from('k'), limit: 2 })), ['k', 'p']);
  const local = await shards({ isLocal: true });
  const page = await shards({ isLocal: true, start: local[0]?.end, limit: 1 });
  assert.deepEqual(startsOf(page), startsOf(local.slice(1, 2)));
});

test('a split continues on the new leader when the old one is killed', async () => {
  const cluster = await NodeCluster.start(4);
  const leader = await cluster.leader();
  const name = [...cluster.members.keys()].find((other) => other !== leader.name) ?? '';
  const split = adminOf(cluster, name).split('m');
  await cluster.run(1);
  cluster.kill(leader.name);
  await cluster.settle(split);
  await cluster.run(5000);
  assert.deepEqual(startsOf(await adminOf(cluster, name).shards()), ['', 'm']);
});

test('a split on the leader fails at its deadline while Prophet has no quorum', async () => {
  const cluster = await NodeCluster.start(6, {
    configOf: (name) => ({ roles: { isProphet: name <= 'n3', isData: name > 'n3' } }),
  });
  const { node, clock } = await cluster.leader();
  for (const name of ['n1', 'n2']) cluster.kill(name);
  const deadline = clock.now() + 500;
  const split = node.admin.split(Buffer.from('m'), { deadline });
  await cluster.settle(assert.rejects(split, { code: 'TIMEOUT', outcome: 'unknown' }));
  assert.ok(clock.now() < deadline + 100, `${clock.now() - deadline} simulated ms late`);
});
