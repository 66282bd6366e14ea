import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { USUAL_SETTINGS } from '../world/real-node.ts';
import { CALM_NETWORK, NOTHING_LOST, type RunPlan } from './fault-plan.ts';
import { type DrawnRun, PARTS, reducePlan, reduceRun } from './reduction.ts';

const NODES = ['one', 'two', 'three', 'four'];

const drawn: DrawnRun = {
  settings: {
    ...USUAL_SETTINGS,
    shardCapacityBytes: 30,
    mergeAfterMs: 20,
    loadWindowMs: 300,
    logEntriesMax: 4,
    drains: true,
    oneByOne: true,
    quietTicks: 2,
    zones: 3,
    releases: 'upgraded',
  },
  founders: 1,
  errands: { transfers: true, drains: true },
  nodes: NODES,
  clients: 10,
  keys: 5,
  load: { largePercent: 5, burstPercent: 5, retryPercent: 50, restMs: 700, batchPercent: 9 },
  programs: true,
  watches: { watchers: 1, ttlWriters: 1, leaseHolders: 1, readers: 1, applications: 1 },
  reads: { keys: ['a'] },
  faultsMs: 20_000,
};

const plan: RunPlan = {
  faults: [
    { atMs: 100, fault: { type: 'crash', node: 'one', downMs: 50 } },
    { atMs: 200, fault: { type: 'pause', node: 'three', forMs: 50 } },
    { atMs: 300, fault: { type: 'clog', from: 'two', to: 'four', forMs: 50 } },
    { atMs: 400, fault: { type: 'blackout', downMs: 50 } },
  ],
  disk: { writeMicrosMin: 100, writeMicrosMax: 1_000, slowPerMille: 5 },
  network: { ...CALM_NETWORK, breaksPer10000: 5 },
  lossiness: { ...NOTHING_LOST, lostPerMille: 5 },
  driftsPpm: [1, 2, 3, 4],
  wallErrorMsMax: 5,
};

describe('a reduction', () => {
  test('that names nothing changes nothing', () => {
    assert.deepEqual(reduceRun(drawn, {}), drawn);
    assert.deepEqual(reducePlan(plan, { reduction: {}, nodes: NODES }), plan);
  });

  test('keeps the faults at the positions that it names', () => {
    const { faults } = reducePlan(plan, { reduction: { keep: [0, 2] }, nodes: NODES });
    assert.deepEqual(faults, [plan.faults[0], plan.faults[2]]);
    assert.deepEqual(reducePlan(plan, { reduction: { keep: [] }, nodes: NODES }).faults, []);
  });

  test('omits the faults of nodes that do not exist', () => {
    const reduction = { nodes: 2 };
    const { nodes } = reduceRun(drawn, reduction);
    assert.deepEqual(nodes, ['one', 'two']);
    const { faults } = reducePlan(plan, { reduction, nodes });
    assert.deepEqual(faults, [plan.faults[0], plan.faults[3]]);
  });

  test('removes exactly the parts that it names', () => {
    for (const part of PARTS) {
      const reduction = { without: [part] };
      const run = reduceRun(drawn, reduction);
      const less = reducePlan(plan, { reduction, nodes: NODES });
      const isLess = JSON.stringify([run, less]) !== JSON.stringify([drawn, plan]);
      assert.ok(isLess, `Nothing is without ${part}`);
      assert.deepEqual(less.faults, plan.faults);
    }
    const { settings, errands } = reduceRun(drawn, { without: PARTS });
    assert.deepEqual(settings, USUAL_SETTINGS);
    assert.deepEqual(errands, { transfers: false, drains: false });
  });
});
