import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readDatabase } from '../database/database-view.ts';
import { databaseWith, worldOf } from '../testing/test-world.ts';
import { problemsOf } from './problems.ts';

/** The problems that precede those of the single stores. */
function summaryOf(cluster: { down: number; of: number; isRepairPaused?: boolean }): string[] {
  const stores = Array.from({ length: cluster.of }, (_, n) => ({
    id: n + 1,
    name: `demo-data-${n}`,
    state: n < cluster.down ? 'down' : 'up',
    address: 'a:1',
    leaders: 0,
    blockedBy: '',
    damagedReplicas: 0,
  }));
  const response = {
    clusterId: 'demo',
    bootstrapped: true,
    prophet: { leader: 'a', members: [] },
    shards: 1,
    shardsUnderReplicated: 0,
    shardsWithoutLeader: 0,
    isRepairPaused: cluster.isRepairPaused,
  };
  const database = databaseWith(readDatabase(response, stores));
  return problemsOf(worldOf({ database }))
    .filter(({ reason }) => reason !== 'StoreDown')
    .map(({ reason, text }) => `${reason}: ${text}`);
}

test("the status reports paused re-replication exactly while Prophet's circuit breaker is open", () => {
  const paused =
    'RepairPaused: Prophet has paused re-replication, because too many stores are down';
  assert.deepEqual(summaryOf({ down: 2, of: 6, isRepairPaused: true }), [paused]);
  assert.deepEqual(summaryOf({ down: 2, of: 6, isRepairPaused: false }), []);
  assert.deepEqual(summaryOf({ down: 2, of: 4, isRepairPaused: true }), [
    'MajorityLost: 2 of 4 stores are down',
    paused,
  ]);
  assert.deepEqual(summaryOf({ down: 1, of: 2, isRepairPaused: false }), [
    'MajorityLost: 1 of 2 stores are down',
  ]);
});

test('the status reports no pause for a release that does not report its circuit breaker', () => {
  assert.deepEqual(summaryOf({ down: 2, of: 6 }), []);
});
