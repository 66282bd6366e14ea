// What is applied stays in memory for a while: a majority has stored what it came of.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { encodeHashCommand } from '../../../src/node/core/shard/hash-commands.ts';
import { dataKey } from '../../../src/node/core/storage/keys.ts';
import { StoreCluster } from './store-cluster.ts';

const STORES = [1, 2, 3];

async function trio(): Promise<StoreCluster> {
  const cluster = new StoreCluster();
  for (const storeId of STORES) await cluster.add(storeId);
  await cluster.bootstrap(STORES);
  await cluster.put('first', 'v');
  return cluster;
}

test('a put costs each store one write', async () => {
  const cluster = await trio();
  let writes = 0;
  cluster.fate = () => {
    writes += 1;
    return 'done';
  };
  for (let n = 0; n < 50; n += 1) await cluster.put(`key${n}`, 'v');
  assert.ok(writes <= 3 * 50 + 5, `${writes} writes`);
});

test('applied writes are flushed to the engine after a delay, and are readable before that', async () => {
  const cluster = await trio();
  const { node } = await cluster.leaderOf(1);
  const isFlushed = (): boolean => node.engine.get(dataKey(utf8('key'))) !== undefined;
  await cluster.put('key', 'v');
  assert.equal(isFlushed(), false);
  assert.equal(await cluster.get('key'), 'v');
  await cluster.run(1_100);
  assert.equal(isFlushed(), true);
});

test('entries after an undecodable command are applied too', async () => {
  const cluster = await trio();
  const { node } = await cluster.leaderOf(1);
  const hash = encodeHashCommand({ type: 'compute-hash' });
  const waiter = { deadline: 1e9, resolve: () => {}, reject: () => {} };
  node.store.replica(1)?.propose(Buffer.concat([hash, hash]), waiter);
  await cluster.put('key', 'v');
  await cluster.put('later', 'v');
  assert.equal(await cluster.get('key'), 'v');
});
