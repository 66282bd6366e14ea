// Cluster snapshots during a merge, in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StoreParticipant } from '../../../src/node/features/backup/snapshot/store-participant.ts';
import { LocalMerges } from '../../../src/node/features/kv/resizing/local-merges.ts';
import { SnapshotCluster } from './snapshot-cluster.ts';

test('a shard that freezes after its report is not confirmed', async (t) => {
  const cluster = await SnapshotCluster.start(['a', 'b', 'c'], {
    configOf: () => ({ mergeAfterMs: 1000 }),
  });
  const { nodes } = cluster;
  await nodes.run(3000);
  await cluster.leadAll(['n1', 'n2', 'n3']);
  await nodes.write('n1', 'b');
  const { proceed } = await cluster.beginUntil('confirm', { pauseMaxMs: 500 });

  // Stores that have restarted know nothing of the snapshot, and let the shard freeze.
  t.mock.getter(StoreParticipant.prototype, 'isActive', () => false);
  // The frozen leader must still exist when the confirmation arrives.
  const handOver = t.mock.method(LocalMerges.prototype, 'sourceOf', () => undefined);
  await nodes.until(() => handOver.mock.callCount() > 0, 'the shard is frozen');
  await assert.rejects(proceed(), /changed during the write pause/);

  handOver.mock.restore();
  const snapshot = await cluster.create();
  assert.equal(snapshot.shards.length, 2, 'The next snapshot waits for the merge');
  assert.deepEqual(await cluster.content(snapshot), { a: '0', c: '0' });
});
