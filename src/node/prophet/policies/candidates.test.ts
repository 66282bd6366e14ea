import assert from 'node:assert/strict';
import { test } from 'node:test';
import { between, chance, type Random, SeededRandom } from '../../../lib/kernel/random.ts';
import { Ledger } from '../operators/ledger.ts';
import { World } from '../testing/scheduler-world.ts';
import { type StoreInfo, shardsOf } from '../view/cluster-info.ts';
import { DRAIN_CHAIN, FULL_DISK_CHAIN } from './evict.ts';
import { candidates, firstPlan } from './policy.ts';
import { REPAIR_CHAIN, repairCandidates } from './repair.ts';

const STORES = 6;
const SHARDS = 12;

test('no policy has a plan for a shard that the candidate search skips', () => {
  let passedOver = 0;
  let planned = 0;
  for (let seed = 1; seed <= 500; seed += 1) {
    const cluster = randomWorld(new SeededRandom(seed)).view();
    const running = { operators: [], addBytesPerStore: new Map(), addBytesMax: 2 ** 40 };
    const context = {
      cluster,
      ledger: new Ledger(cluster, running),
      round: 0,
      isCircuitOpen: false,
    };
    const repaired = repairCandidates(context);
    const evicted = candidates('needs-eviction', context);
    for (const shard of shardsOf(cluster, cluster.shards.ids())) {
      const repair = firstPlan(REPAIR_CHAIN, shard, context);
      const eviction = firstPlan([...DRAIN_CHAIN, ...FULL_DISK_CHAIN], shard, context);
      assert.ok(!repair || repaired.includes(shard), `Seed ${seed}: ${repair?.reason}`);
      assert.ok(!eviction || evicted.includes(shard), `Seed ${seed}: ${eviction?.reason}`);
      if (repair || eviction) planned += 1;
      if (![...repaired, ...evicted].includes(shard)) passedOver += 1;
    }
  }
  assert.ok(passedOver > 500 && planned > 500, `${passedOver} passed over, ${planned} planned`);
});

/** Most of it is in order: one trouble more, and no shard would be sound. */
function randomWorld(random: Random): World {
  const world = new World();
  for (let id = 1; id <= STORES; id += 1) {
    world.addStore(id, chance(random, 1, 5) ? randomTrouble(random) : {});
  }
  for (let id = 1; id <= SHARDS; id += 1) {
    const first = between(random, 0, STORES - 1);
    const stores = Array.from({ length: 5 }, (_, at) => ((first + at) % STORES) + 1);
    const voters = chance(random, 1, 4) ? between(random, 1, 4) : 3;
    world.addShard(id, stores.slice(0, voters), chance(random, 1, 8) ? stores.slice(4) : []);
  }
  if (chance(random, 1, 3)) {
    world.damage(between(random, 1, STORES), between(random, 1, SHARDS));
  }
  return world;
}

function randomTrouble(random: Random): Partial<StoreInfo> {
  const troubles: readonly Partial<StoreInfo>[] = [
    { liveness: 'down' },
    { liveness: 'disconnected' },
    { state: 'draining' },
    { state: 'removed' },
    { diskLevel: 'crowded' },
    { diskLevel: 'full' },
    { diskLevel: 'exhausted' },
    { isReachable: false },
  ];
  return troubles[random.below(troubles.length)] ?? {};
}
