import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startRollout } from './rollout-cluster.ts';

test('a rollout passes a keyspace that has lost two disks, and keeps its last replica', async () => {
  const { cluster, native, holdersOf, loseDisk, safety, rollOut, pairs, status } =
    await startRollout();
  const { shardId } = await status('b');
  const [survivor, ...failed] = await holdersOf(shardId);
  assert.ok(survivor);
  // Only the other shards are repaired between the two losses.
  cluster.cutShards.add(shardId);
  for (const name of failed) await loseDisk(name);
  cluster.cutShards.clear();

  assert.deepEqual(await rollOut(), { left: [], waitsFor: '' });
  const { admin } = cluster.member(survivor).node;
  const local = await native.call((_, limit) => admin.shards({ isLocal: true }, limit), survivor);
  assert.equal(local.find(({ id }) => id === shardId)?.keys, 1);
  const { canForget, warnings } = await safety(survivor);
  assert.deepEqual([canForget, warnings], [false, ['keyspace b stays without a leader']]);
  assert.deepEqual(await pairs({ keyspace: 'a' }), ['key=value']);
});
