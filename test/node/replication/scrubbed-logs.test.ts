// The daily pass empties idle Raft logs, but costs a short outage no snapshot (ADR 0084).

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { StoreCluster } from './store-cluster.ts';

const STORES = [1, 2, 3];
const INTERVAL_MS = 20_000;

/** Runs until a pass has ended, during which one follower is down and lacks a write. */
async function passWithoutFollower(): Promise<{ cluster: StoreCluster; down: number }> {
  const cluster = new StoreCluster({ scrubIntervalMs: INTERVAL_MS });
  for (const storeId of STORES) await cluster.add(storeId);
  await cluster.bootstrap(STORES);
  await cluster.put('a', 'before');
  await cluster.flushed();
  const { node } = await cluster.leaderOf(1);
  const down = (node.storeId % STORES.length) + 1;
  cluster.kill(down);
  await cluster.put('a', 'missed');
  await cluster.run(1.5 * INTERVAL_MS);
  return { cluster, down };
}

function entriesOn(cluster: StoreCluster, storeId: number): number {
  const replica = must(cluster.nodes.get(storeId)?.store.replica(1), 'The store has the shard');
  const { lastIndex, truncated } = replica.status();
  return lastIndex - truncated.index;
}

test('a follower that was down during one pass catches up from the log', async () => {
  const { cluster, down } = await passWithoutFollower();
  await cluster.add(down);
  await cluster.put('a', 'after');
  await cluster.run(3000);
  await cluster.flushed();
  assert.deepEqual(cluster.lines.begun, []);
  await cluster.run(2 * INTERVAL_MS);
  for (const storeId of STORES) assert.equal(entriesOn(cluster, storeId), 0);
});

test('the second pass no longer waits for a follower', async () => {
  const { cluster } = await passWithoutFollower();
  await cluster.run(INTERVAL_MS);
  for (const storeId of cluster.nodes.keys()) assert.equal(entriesOn(cluster, storeId), 0);
});
