import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { dataKey } from '../../../src/node/core/storage/keys.ts';
import { StoreCluster } from './store-cluster.ts';

const ALL = {
  start: Buffer.alloc(0),
  end: Buffer.alloc(0),
  limit: 10,
  reverse: false,
  keysOnly: false,
};

test('a corrupt record quarantines its replica, even if it was read recently and is cached', async () => {
  for (const isKnown of [false, true]) {
    const cluster = new StoreCluster();
    for (const storeId of [1, 2, 3]) await cluster.add(storeId);
    await cluster.bootstrap([1, 2, 3]);
    await cluster.fill(['a', 'b', 'c'], 'old');
    await cluster.flushed();
    if (isKnown) assert.equal(await cluster.get('b'), 'old');
    const { node, shard } = await cluster.leaderOf(1);
    // The disk decays: no write of the store tells of it.
    const key = dataKey(Buffer.from('b'));
    const value = Buffer.from(node.engine.get(key) ?? []);
    value[value.length - 1] = (value.at(-1) ?? 0) ^ 1;
    await cluster.settle(node.engine.write([{ type: 'put', key, value }]));
    const scan = async (): Promise<string> => {
      const leader = await cluster.leaderOf(1);
      const request = { shardId: 1, generation: shard.meta.epoch.generation, scan: ALL };
      const found = leader.node.kv.reads.scan(request, leader.node.clock.now() + 10_000).then(
        ({ items }) => `${items.length} items`,
        (error: unknown) => (error instanceof MatrixError ? error.code : String(error)),
      );
      return await cluster.settle(found);
    };
    assert.equal(await scan(), 'SHARD_NOT_FOUND');
    await cluster.until(() => node.store.isQuarantined(1), 'the damage is noticed');
    assert.equal(await scan(), '3 items');
  }
});
