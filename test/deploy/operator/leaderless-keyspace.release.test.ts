import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { DATA, startRollout } from './rollout-cluster.ts';

test('a rollout passes a keyspace that elects no leader, which later serves its keys', async () => {
  const { cluster, status, holdersOf, loseDisk, put, pairs, rollOut, safety } =
    await startRollout();
  const { shardId } = await status('b');
  const [failed, returning, other] = await holdersOf(shardId);
  assert.ok(failed && returning && other);
  cluster.cutShards.add(shardId);
  await assert.rejects(put('key', 'value', { keyspace: 'b', timeoutMs: 3_000 }));
  await loseDisk(failed);
  assert.deepEqual(await rollOut(), { left: [], waitsFor: '' });

  // After a store has returned, the keyspace gets time to elect a leader.
  cluster.isCut = ({ from, to }) => from === returning || to === returning;
  await cluster.run(5_000);
  cluster.isCut = () => false;
  await cluster.run(10_000);
  assert.equal((await safety(other)).canRestart, false);
  cluster.cutShards.clear();
  assert.deepEqual(await pairs({ keyspace: 'b' }), ['key=value']);
});

test('a shard of native keys without a leader still stops a rollout', async () => {
  const { cluster, shards, rollOut } = await startRollout();
  const { id } = must((await shards())[0], 'There is a shard');
  cluster.cutShards.add(id);
  assert.notEqual(await cluster.write('n4', 'a', 'value'), 'done');
  assert.deepEqual((await rollOut()).left, DATA);
});
