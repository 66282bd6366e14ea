// TTLs and leases in the snapshots and restores of real nodes, in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KEY_BYTES_MAX, VALUE_BYTES_CEILING } from '../../../src/lib/api/kv/kv-limits.ts';
import type { BatchEntry, Lifetime } from '../../../src/lib/api/kv/kv-types.ts';
import { decodeEntries, encodeEntries } from '../../../src/lib/backup/api/entries.ts';
import type { ClusterSnapshot } from '../../../src/lib/backup/api/snapshot-service.ts';
import { keyAfter, utf8, view } from '../../../src/lib/kernel/bytes.ts';
import { checkLoad } from '../../../src/node/features/backup/restore/restore-checks.ts';
import { ENTRY_BYTES_CEILING } from '../../../src/node/features/backup/server/restore-routes.ts';
import { RestoreCluster } from '../../node/cluster/restore-cluster.ts';
import { SnapshotCluster } from '../../node/cluster/snapshot-cluster.ts';

const HOUR_MS = 3_600_000;

function put(key: string, lifetime: Lifetime = {}): BatchEntry {
  return { type: 'put', key: utf8(key), value: utf8('value'), ...lifetime };
}

function batch(cluster: SnapshotCluster, writes: readonly BatchEntry[]): Promise<unknown> {
  const { node, context } = cluster.at('n2');
  return node.kv.batch(writes, context);
}

function grant(cluster: SnapshotCluster) {
  const { node, context } = cluster.at('n2');
  return cluster.nodes.settle(node.kv.grant({ name: utf8('a'), ttlMs: HOUR_MS }, context));
}

/** Maps each key to its TTL, or to 0 if it is permanent. */
async function ttlsIn(cluster: SnapshotCluster, { id, shards }: ClusterSnapshot) {
  const ttls: Record<string, number> = {};
  for (const { shardId, start: first, storeIds } of shards) {
    for (let start = first, hasMore = true; hasMore;) {
      const { node, context } = cluster.at('n1');
      const request = { id, shardId, storeId: storeIds[0] ?? 0, start };
      const page = await cluster.nodes.settle(node.snapshots.read(request, context));
      for (const { key, ttlMs = 0 } of decodeEntries(page.entries)) {
        ttls[view(key).toString()] = ttlMs;
        start = keyAfter(key);
      }
      hasMore = page.hasMore;
    }
  }
  return ttls;
}

test('a snapshot has the remaining TTLs, and reads past a full page of leased keys', async () => {
  const cluster = await SnapshotCluster.start(['z']);
  const { id: lease } = await grant(cluster);
  const leased = Array.from({ length: 1010 }, (_, index) => put(`a${index}`, { lease }));
  await cluster.nodes.settle(batch(cluster, leased));
  const sentAt = cluster.nodes.scheduler.now();
  await cluster.nodes.settle(batch(cluster, [put('old', { ttlMs: 60_000 })]));
  await cluster.nodes.run(20_000);
  await cluster.nodes.settle(batch(cluster, [put('new', { ttlMs: 60_000 })]));
  const { old = 0, ...others } = await ttlsIn(cluster, await cluster.create());
  assert.deepEqual(others, { new: 60_000, z: 0 });
  const passedMs = cluster.nodes.scheduler.now() - sentAt;
  assert.ok(old >= 60_000 - passedMs && old < 41_000, `${old} ms remain after ${passedMs}`);
});

test('the locked writes of a committed batch have their lifetimes in a snapshot', async () => {
  const cluster = await SnapshotCluster.start(['a', 'b', 'c']);
  const { id: lease } = await grant(cluster);
  await cluster.nodes.run(3000);
  // Key a is in the home shard, and shows which of the two batches was the last to commit.
  const batches = [
    [put('a', { ttlMs: HOUR_MS }), put('b', { ttlMs: HOUR_MS }), put('c')],
    [put('a'), put('b'), put('c', { lease })],
  ];
  let isRunning = true;
  const writing = (async () => {
    while (isRunning) for (const writes of batches) await batch(cluster, writes);
  })();
  const metLocks = new Set<boolean>();
  for (let round = 0; round < 200 && metLocks.size < 2; round += 1) {
    await cluster.nodes.run(50 + round * 0.3);
    const snapshot = await cluster.create();
    const { a, b = -1, c } = await ttlsIn(cluster, snapshot);
    assert.deepEqual([Math.round(b / HOUR_MS), c], a === 0 ? [0, undefined] : [1, 0]);
    if (snapshot.shards.slice(1).every(({ tags }) => tags.length === 0)) metLocks.add(a === 0);
    await cluster.release(snapshot);
  }
  isRunning = false;
  await cluster.nodes.settle(writing);
  assert.equal(metLocks.size, 2, 'Snapshots have met the locks of both batches');
});

test('the locked puts of a committed batch keep their lifetimes in a snapshot', async () => {
  const cluster = await SnapshotCluster.start(['a', 'b', 'c']);
  const { id: lease } = await grant(cluster);
  await cluster.nodes.settle(
    batch(cluster, [put('a', {}), put('b', { ttlMs: HOUR_MS }), put('c', { lease })]),
  );
  const keep = { keepTtl: true } as const;
  let isRunning = true;
  const writing = (async () => {
    while (isRunning) await batch(cluster, [put('a', keep), put('b', keep), put('c', keep)]);
  })();
  let metLocks = 0;
  for (let round = 0; round < 200 && metLocks < 10; round += 1) {
    await cluster.nodes.run(50 + round * 0.3);
    const snapshot = await cluster.create();
    const { b = -1, c } = await ttlsIn(cluster, snapshot);
    assert.deepEqual([Math.round(b / HOUR_MS), c], [1, undefined]);
    if (snapshot.shards.slice(1).every(({ tags }) => tags.length === 0)) metLocks += 1;
    await cluster.release(snapshot);
  }
  isRunning = false;
  await cluster.nodes.settle(writing);
  assert.ok(metLocks > 0, 'A snapshot has met locks');
});

const EXPIRING = encodeEntries([
  { key: utf8('long'), value: utf8('1'), ttlMs: HOUR_MS },
  { key: utf8('short'), value: utf8('1'), ttlMs: 1 },
]);

test('a restored key expires only after the restore has finished', async () => {
  const cluster = await RestoreCluster.start();
  await cluster.begin();
  await cluster.split('m');
  await cluster.load(EXPIRING);
  await cluster.nodes.run(10_000);
  assert.equal(await cluster.count(), 2);
  await cluster.finish();
  await cluster.nodes.run(10_000);
  const get = (key: string) => cluster.call(({ kv }, options) => kv.get(utf8(key), options));
  assert.deepEqual(await get('short'), { found: false });
  const long = await get('long');
  assert.equal(long.found && Math.round((long.ttlMs ?? 0) / HOUR_MS), 1);
});

test('the largest entry with a TTL fits into a load', () => {
  const key = Buffer.alloc(KEY_BYTES_MAX, 'k');
  const load = encodeEntries([{ key, value: Buffer.alloc(VALUE_BYTES_CEILING), ttlMs: 1 }]);
  assert.equal(load.length, ENTRY_BYTES_CEILING);
  assert.doesNotThrow(() => checkLoad(load, VALUE_BYTES_CEILING));
});
