// A second kind of shard runs beside the keys, without any change to the core.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { equalBytes, utf8 } from '../../../src/lib/kernel/bytes.ts';
import {
  COUNTER_KIND,
  INCREMENT,
  valueIn,
} from '../../../src/node/core/shard/testing/counter-machine.ts';
import { machineStateKey } from '../../../src/node/core/storage/keys.ts';
import { ShardAccess } from '../../../src/node/core/store/shard-access.ts';
import { shardMeta } from './hand-made.ts';
import { StoreCluster } from './store-cluster.ts';

const COUNTER = shardMeta(2, ['20@1', '21@2', '22@3'], { end: 'c' });
const KEYS = shardMeta(1, ['10@1', '11@2', '12@3'], { start: 'c' });

async function start() {
  const cluster = new StoreCluster({
    limits: { logEntriesMax: 10 },
    // An uninitialised replica has no range, so it learns its kind from its snapshot.
    kindOf: ({ end }) => (equalBytes(end, COUNTER.end) ? COUNTER_KIND : undefined),
  });
  for (const storeId of [1, 2, 3]) {
    const { store } = await cluster.add(storeId);
    for (const meta of [COUNTER, KEYS]) await cluster.settle(store.createInitial(meta));
  }
  const countersOf = (storeId: number) =>
    new ShardAccess(COUNTER_KIND, (cluster.nodes.get(storeId) ?? assert.fail()).store.context);
  const increment = async (times: number): Promise<number> => {
    const { node } = await cluster.leaderOf(COUNTER.id);
    const counters = countersOf(node.storeId);
    const leader = counters.get(COUNTER.id) ?? assert.fail();
    const result = await cluster.settle(counters.propose(leader, INCREMENT, 1e9));
    return times > 1 ? increment(times - 1) : valueIn(result);
  };
  const untilValue = (storeId: number, value: number): Promise<void> =>
    cluster.until(
      () => countersOf(storeId).get(COUNTER.id)?.machine.value === value,
      `store ${storeId} has the value ${value}`,
    );
  return { cluster, increment, untilValue };
}

test('a counter shard replicates, and keeps its value when all stores restart', async () => {
  const { cluster, increment, untilValue } = await start();
  assert.equal(await increment(25), 25);
  for (const storeId of [1, 2, 3]) await untilValue(storeId, 25);
  for (const storeId of [1, 2, 3]) cluster.kill(storeId);
  for (const storeId of [1, 2, 3]) await cluster.add(storeId);
  assert.equal(await increment(1), 26);
  assert.deepEqual(cluster.failures, []);
});

test('a new replica of a counter shard installs a snapshot, and is deleted when removed', async () => {
  const { cluster, increment, untilValue } = await start();
  await increment(25);
  const { engine } = await cluster.add(4);
  await cluster.changeMembers(COUNTER.id, { type: 'add-learner', replicaId: 23, storeId: 4 });
  await untilValue(4, 25);
  await increment(1);
  await untilValue(4, 26);
  const isStored = (): boolean => engine.get(machineStateKey(COUNTER.id)) !== undefined;
  assert.ok(isStored());
  await cluster.changeMembers(COUNTER.id, { type: 'remove', replicaId: 23 });
  const { node } = await cluster.leaderOf(COUNTER.id);
  const members = () => node.store.membersOf(COUNTER.id) ?? assert.fail();
  await cluster.until(() => members().replicas.length === 3, 'the replica is removed');
  cluster.nodes.get(4)?.store.acceptProof(members());
  await cluster.until(() => !isStored(), 'its state is deleted');
  assert.deepEqual(cluster.failures, []);
});

test('the key-value store neither sees nor serves a counter shard', async () => {
  const { cluster, increment } = await start();
  await increment(1);
  await cluster.put('k', 'v');
  assert.equal(await cluster.get('k'), 'v');
  const { node } = await cluster.leaderOf(COUNTER.id);
  assert.deepEqual(
    node.kv.shards.all().map(({ shardId }) => shardId),
    [KEYS.id],
  );
  const request = { shardId: COUNTER.id, generation: 1, key: utf8('a') };
  await assert.rejects(node.kv.reads.get(request, 1e9), { code: 'SHARD_NOT_FOUND' });
  assert.deepEqual(cluster.failures, []);
});
