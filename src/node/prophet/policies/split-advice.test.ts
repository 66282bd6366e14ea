import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LoadHistory } from '../operators/load-history.ts';
import { LoadLedger, loadShares } from '../operators/load-ledger.ts';
import { worldOf } from '../testing/scheduler-world.ts';
import { adviseSplits } from './split-advice.ts';

const READS = { reads: 9000, writes: 500 };
const WRITES = { reads: 5000, writes: 5000 };

for (const [name, stores, idle, load, splitParts, splitObstacle] of [
  ['reads beside an idle follower', 3, [2], READS, 3, ''],
  ['reads beside busy stores', 4, [1], READS, 0, 'no-idle-cpu'],
  ['writes that every store applies', 3, [2, 3], WRITES, 0, 'replicated-writes'],
  ['writes beside idle followers only', 4, [2, 3], WRITES, 0, 'no-idle-cpu'],
  ['writes beside an idle store without the shard', 6, [6], WRITES, 6, ''],
] as const) {
  test(`the advice for ${name}`, () => {
    const world = worldOf(stores, [[1, 2, 3]]);
    world.loads.set(1, load);
    for (const id of idle) world.setStore(id, { hasIdleCpu: true });
    const cluster = world.view();
    const history = new LoadHistory({ loadWindowMs: 1, scheduleIntervalMs: 3 });
    history.add(loadShares(cluster));
    const advice = adviseSplits(cluster, new LoadLedger(cluster, history));
    assert.deepEqual(advice.get(1), { splitParts, splitObstacle });
  });
}
