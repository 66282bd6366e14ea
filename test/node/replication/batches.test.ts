// Batches of writes on real replicas: all or nothing, once, and never over the border of a shard.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BatchResult, KeyWrite } from '../../../src/lib/api/kv/kv-types.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import type { BatchCommand } from '../../../src/node/features/kv/state/commands.ts';
import { startSplit } from './kv-store.ts';
import { StoreCluster } from './store-cluster.ts';

async function threeStores(): Promise<StoreCluster> {
  const cluster = new StoreCluster();
  for (const storeId of [1, 2, 3]) await cluster.add(storeId);
  await cluster.bootstrap([1, 2, 3]);
  return cluster;
}

function put(key: string, value: string): KeyWrite {
  return { type: 'put', key: utf8(key), value: utf8(value) };
}

/** Under a stamp that nobody has used. */
function batchOf(cluster: StoreCluster, ...writes: readonly KeyWrite[]): BatchCommand {
  const { session } = cluster.command('', '', 1);
  return { type: 'batch', generation: 1, session, writes };
}

/** To the leader of the first key, under the generation of the moment. */
async function send(cluster: StoreCluster, batch: BatchCommand): Promise<BatchResult> {
  const [first] = batch.writes;
  const { node, shard } = await cluster.leaderAt(Buffer.from(first?.key ?? '').toString());
  const { id, epoch } = shard.meta;
  const command = { ...batch, generation: epoch.generation };
  const deadline = node.clock.now() + 10_000;
  return cluster.settle(node.kv.writes.writeBatch({ shardId: id, command }, deadline));
}

test('lesson 4: a batch that its leader could not acknowledge is applied once under the next leader', async () => {
  const cluster = await threeStores();
  const { node } = await cluster.leaderOf(1);
  const command = batchOf(cluster, put('a', '1'), put('b', '1'));
  const first = node.kv.writes.writeBatch({ shardId: 1, command }, node.clock.now() + 10_000);
  first.catch(() => {});
  await cluster.killUnanswered(node.storeId);
  const again = await send(cluster, command);
  const one = { conditionHeld: true, existed: false, version: 1 };
  assert.deepEqual(again, { applied: true, results: [one, one] });
  assert.equal((await cluster.put('a', '2')).version, 2, 'nothing was applied in between');
  assert.deepEqual([await cluster.get('a'), await cluster.get('b')], ['2', '1']);
});

test('a batch that crosses a shard boundary is rejected with a message, and writes nothing', async () => {
  const cluster = await threeStores();
  const { node } = await cluster.leaderOf(1);
  startSplit(node, [utf8('m')]);
  await cluster.until(() => node.store.shards().length === 2, 'the shard is split');
  const error = await send(
    cluster,
    batchOf(cluster, put('x', '1'), put('y', '1'), put('a', '1')),
  ).then(
    () => undefined,
    (reason: unknown) => reason,
  );
  assert.ok(error instanceof MatrixError);
  assert.deepEqual(
    [error.code, error.outcome, error.retry],
    ['INVALID_ARGUMENT', 'not-applied', 'no'],
  );
  assert.match(error.text, /one shard: "x" is in shard 1, "a" is not$/);
  assert.deepEqual([await cluster.get('x'), await cluster.get('a')], [undefined, undefined]);
});
