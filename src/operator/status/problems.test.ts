import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readDatabase } from '../database/database-view.ts';
import { clusterJson, storeJson } from '../testing/node-responses.ts';
import { databaseWith, worldOf } from '../testing/test-world.ts';
import { problemsOf } from './problems.ts';

/** The problems that precede those of the single stores. */
function summaryOf(cluster: { down: number; of: number; isRepairPaused?: boolean }): string[] {
  const stores = Array.from({ length: cluster.of }, (_, n) =>
    storeJson(n, { state: n < cluster.down ? 'down' : 'up' }),
  );
  const response = clusterJson({ isRepairPaused: cluster.isRepairPaused });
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
