import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LOAD_REPORTS_MAX } from '../../../lib/kernel/cluster/shard-load.ts';
import { between, SeededRandom } from '../../../lib/kernel/random.ts';
import { LoadLedger } from '../operators/load-ledger.ts';
import { type World, worldOf } from '../testing/scheduler-world.ts';

const reads = (rate: number) => ({ reads: rate, writes: 0 });

function loadsOf(world: World): readonly number[] {
  const ledger = new LoadLedger(world.view());
  return [...world.stores.keys()].map((id) => ledger.of(id));
}

test('hot leaders spread although the numbers of leaders are equal', () => {
  const leaders = [1, 1, 1, 2, 2, 2, 3, 3, 3];
  const world = worldOf(
    3,
    leaders.map((first) => [first, (first % 3) + 1, ((first + 1) % 3) + 1]),
  );
  for (const id of [1, 2, 3]) world.loads.set(id, reads(1000));
  world.settle();
  assert.deepEqual(loadsOf(world), [1000, 1000, 1000]);
  assert.ok(world.log.every((entry) => entry === 'transfer-leader'));
});

test('a hot leader moves with its replica to a store that has none', () => {
  const world = worldOf(4, [
    [1, 2, 3],
    [1, 2, 3],
    [2, 3, 4],
    [3, 2, 4],
    [4, 1, 2],
  ]);
  for (const [index, rate] of [1000, 1000, 1100, 1100].entries())
    world.loads.set(index + 1, reads(rate));
  world.settle();
  assert.equal(world.log[0], 'move');
  assert.deepEqual(loadsOf(world), [1000, 1100, 1100, 1000]);
});

test('a single hot shard stays where it is, and so does a lukewarm one beside it', () => {
  const world = worldOf(4, [
    [1, 2, 3],
    [4, 1, 2],
  ]);
  world.loads.set(2, { reads: 50, writes: 5 });
  world.loads.set(1, { reads: 50_000, writes: 10_000 });
  world.settle();
  assert.deepEqual(world.log, []);
});

test('a store with the mean load keeps it, although another one is idle', () => {
  // Store 1 cannot give half of its shard to store 4. Moves from store 2 would not relieve it.
  const world = worldOf(4, [
    [1, 2, 3],
    [2, 3, 4],
    [2, 4, 1],
    [3, 1, 4],
    [4, 1, 2],
    [4, 3, 1],
  ]);
  for (const [index, rate] of [2000, 500, 500, 1000].entries())
    world.loads.set(index + 1, reads(rate));
  world.settle();
  assert.deepEqual(world.log, []);
});

test('a steady load reaches an even placement, which noise does not change', () => {
  for (let seed = 1; seed <= 9; seed += 1) {
    const random = new SeededRandom(seed);
    const stores = between(random, 3, 8);
    const shards = Array.from({ length: 8 * stores }, () => [1, 2, 3]);
    const world = worldOf(stores, shards);
    world.sizeBytes = 0;
    const writePercent = [0, 5, 50][seed % 3] ?? 0;
    const rates = shards.map((_, index) => (index % 4 === 0 ? 0 : between(random, 300, 600)));
    const apply = (noisePercent: number) => {
      for (const [index, base] of rates.entries()) {
        const rate = (base * between(random, 100 - noisePercent, 100 + noisePercent)) / 100;
        const writes = (rate * writePercent) / 100;
        world.loads.set(index + 1, { reads: rate - writes, writes });
      }
    };
    apply(0);
    world.settle();
    const loads = loadsOf(world);
    assert.ok(Math.min(...loads) > 0.75 * Math.max(...loads), `Seed ${seed}: ${loads}`);
    // Noise may still trigger a move that was almost due, but none that undoes another.
    const placements = () =>
      [...world.metas.keys()].map(
        (id) => `${id}: ${world.storesOf(id)} led by ${world.leaderStore(id)}`,
      );
    const left = new Set<string>();
    for (let round = 0; round < 20; round += 1) {
      const before = placements();
      apply(5);
      world.settle();
      for (const [index, after] of placements().entries()) {
        assert.ok(!left.has(after), `Seed ${seed}: shard ${after} again`);
        if (after !== before[index]) left.add(before[index] ?? '');
      }
    }
  }
});

test('an even load that starts, varies and stops moves nothing, although stores report it in turn', () => {
  const stores = [1, 2, 3, 4, 5, 6];
  const next = (id: number, by: number) => ((id + by - 1) % stores.length) + 1;
  const shards = [...stores, ...stores, ...stores, ...stores, ...stores, 1];
  const world = worldOf(
    stores.length,
    shards.map((id) => [id, next(id, 1), next(id, 2)]),
  );
  const random = new SeededRandom(1);
  for (let window = 0; window < 40; window += 1) {
    const rate = window % 10 === 9 ? 0 : between(random, 200, 600);
    for (const store of stores) {
      for (const id of world.metas.keys())
        if (world.leaderStore(id) === store) world.loads.set(id, { reads: rate, writes: rate });
      world.round();
      world.round();
    }
  }
  assert.deepEqual(world.log, []);
});

test('a store with more hot shards than it reports takes no load', () => {
  const leaders = [1, 2, 3].flatMap((id) => Array.from({ length: LOAD_REPORTS_MAX }, () => id));
  const world = worldOf(
    3,
    leaders.map((first) => [first, (first % 3) + 1, ((first + 1) % 3) + 1]),
  );
  for (const id of world.metas.keys()) world.loads.set(id, reads(id === 1 ? 10_000 : 100));
  world.settle();
  assert.deepEqual(world.log, []);
});
