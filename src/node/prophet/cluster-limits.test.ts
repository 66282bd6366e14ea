import assert from 'node:assert/strict';
import { test } from 'node:test';
import { limitWarnings } from './cluster-limits.ts';
import { LIMITS } from './prophet-config.ts';
import { LargeCluster } from './testing/large-cluster.ts';
import { LATER } from './testing/prophet-world.ts';

test('warnings begin at 80 % of a limit', () => {
  const warnings = (shards: number, stores: number) =>
    limitWarnings({ shards: { size: shards }, stores: { size: stores } }).join();
  assert.equal(warnings(79_999, 7_999), '');
  assert.match(warnings(80_000, 3), /80000 of at most 100000 shards.*--shard-capacity$/);
  assert.match(warnings(1, 8_000), /^8000 of at most 10000 stores/);
});

test('past the limit of shards, splits stop and every shard is still repaired', async (t) => {
  t.mock.property<{ shardsMax: number }, 'shardsMax'>(LIMITS, 'shardsMax', 30);
  const cluster = await LargeCluster.create({ zones: [4, 4, 4], shards: 330 });
  const { prophet, machine } = cluster.setting;
  await cluster.run(2);
  cluster.loseStore(1);
  await cluster.run(45);
  assert.equal(cluster.replicasOn(1), 0);
  const persisted = [...machine.state.shards.values()].flatMap(({ replicas }) => replicas);
  assert.ok(persisted.every(({ storeId }) => storeId !== 1));

  assert.match((await prophet.cluster({}, LATER)).warnings.join(), /330 of at most 30 shards/);
  await assert.rejects(prophet.allocateIds({ count: 4 }, LATER), /reached its limit of 30 shards/);
  assert.ok((await prophet.allocateIds({ count: 1 }, LATER)).first > 0);
});
