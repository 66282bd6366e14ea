// Cluster snapshots under load and faults, in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type ClusterSnapshot,
  SNAPSHOT_LEASE_MS,
} from '../../../src/lib/backup/api/snapshot-service.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { NOOP_OBSERVER, type Observer } from '../../../src/lib/kernel/observer.ts';
import { dataKey } from '../../../src/node/core/storage/keys.ts';
import { OPEN_SNAPSHOTS_MAX } from '../../../src/node/features/backup/snapshot/cluster-snapshots.ts';
import { SnapshotCluster } from './snapshot-cluster.ts';

const KEYS = ['a', 'b', 'c'];
const UNCHANGED = { a: '0', b: '0', c: '0' };

/** Each node leads one shard, in the order of the keys. */
async function startSpread(options: Parameters<typeof SnapshotCluster.start>[1] = {}) {
  const cluster = await SnapshotCluster.start(KEYS, options);
  await cluster.leadAll(['n1', 'n2', 'n3']);
  return cluster;
}

function tagsOf({ shards }: ClusterSnapshot): readonly string[] {
  return shards.flatMap(({ tags }) => tags);
}

test('concurrent snapshots under writes and splits each show one moment', async () => {
  const cluster = await startSpread({ shardCapacityBytes: 2000 });
  let isWriting = true;
  const count = async (): Promise<void> => {
    for (let round = 1; isWriting; round += 1) {
      for (const key of KEYS) await cluster.put(key, String(round));
    }
  };
  const grow = async (): Promise<void> => {
    for (let at = 0; isWriting && at < 100; at += 1) await cluster.put(`b${at}`, 'x'.repeat(200));
  };
  const writers = Promise.all([count(), grow()]);
  const sizes = new Set<number>();
  for (let round = 0; round < 12; round += 1) {
    await cluster.nodes.run(7 * round);
    const both = Promise.all([cluster.begin('n2'), cluster.begin('n3')]);
    for (const snapshot of await cluster.nodes.settle(both)) {
      const { a, b, c, ...grown } = await cluster.content(snapshot);
      const [first = 0, second = 0, third = 0] = [a, b, c].map(Number);
      assert.ok(first >= second && second >= third && first <= third + 1, `${a}, ${b}, ${c}`);
      const keys = Object.keys(grown);
      assert.deepEqual(keys, keys.map((_, at) => `b${at}`).sort());
      assert.ok(snapshot.pauseMs < 300, `${snapshot.pauseMs} ms`);
      sizes.add(snapshot.shards.length);
      await cluster.release(snapshot);
    }
  }
  isWriting = false;
  await cluster.nodes.settle(writers);
  assert.ok(sizes.size > 2, 'shards were split between the snapshots');
});

test('a per-shard snapshot covers each key once if a shard splits between two reports', async () => {
  const cluster = await startSpread();
  await cluster.nodes.write('n1', 'aa', '0');
  const { proceed } = await cluster.beginUntil('report', { isPerShard: true });
  await cluster.nodes.run(10);
  await cluster.nodes.settle(cluster.split('aa'));
  await cluster.nodes.run(100);
  for (const position of [0, 1]) await cluster.lead(position, 'n2');
  await cluster.nodes.write('n1', 'aa', '1');
  const snapshot = await proceed();
  assert.equal(snapshot.shards.length, 3);
  assert.deepEqual(snapshot.shards[0]?.storeIds, [cluster.storeOf('n1')]);
  assert.deepEqual(await cluster.content(snapshot), { ...UNCHANGED, aa: '0' });
});

for (const fault of ['killed', 'partitioned', 'stalled'] as const) {
  test(`a ${fault} node with a hibernating leader does not lengthen the pause`, async () => {
    const cluster = await startSpread();
    const { nodes } = cluster;
    const lost = cluster.storeOf('n3');
    await nodes.run(5000);
    if (fault === 'killed') nodes.kill('n3');
    else if (fault === 'partitioned') cluster.isolate('n3');
    else {
      nodes.fate = ({ name }) => (name === 'n3' ? 'hang' : 'done');
      await nodes.write('n1', 'a', '0');
    }
    const snapshot = await cluster.create();
    assert.ok(snapshot.pauseMs < 50, `${snapshot.pauseMs} ms`);
    for (const { storeIds } of snapshot.shards) {
      assert.equal(storeIds.filter((storeId) => storeId !== lost).length, 2);
    }
    assert.deepEqual(await cluster.content(snapshot), UNCHANGED);
    const { node, context } = cluster.at('n1');
    assert.ok((await cluster.millisecondsOf(node.snapshots.release(snapshot.id, context))) < 1100);
  });
}

test('a node that is lost during the pause delays only the shards that it led', async () => {
  const cluster = await startSpread();
  const { proceed } = await cluster.beginUntil('confirm');
  cluster.isolate('n3');
  const waiting = cluster.put('c', '1');
  cluster.sendHeldCalls();
  const others = Promise.all([cluster.put('a', '1', 'n1'), cluster.put('b', '1', 'n2')]);
  assert.ok((await cluster.millisecondsOf(others)) < 100);
  const snapshot = await proceed();
  await cluster.nodes.settle(waiting);
  assert.deepEqual(await cluster.content(snapshot), UNCHANGED);
});

test('a shard without a majority fails the attempt before any write pauses', async () => {
  const pauses: string[] = [];
  const cluster = await SnapshotCluster.start(KEYS, {
    observer: recording(pauses),
    configOf: () => ({ maxReplicas: 1 }),
  });
  const { nodes } = cluster;
  const holders = [];
  for (const name of nodes.members.keys()) {
    if ((await cluster.localShards(name)).length > 0) holders.push(name);
  }
  const [victim = ''] = holders;
  const storeId = cluster.storeOf(victim);
  nodes.kill(victim);
  const text = new RegExp(`no leader has reported .*store ${storeId}: `);
  await assert.rejects(cluster.create(victim === 'n1' ? 'n2' : 'n1'), {
    code: 'UNAVAILABLE',
    text,
  });
  assert.deepEqual(pauses, ['matrixkv_backup_snapshots_total failed']);
});

test('the pause expires if the coordinator dies, and a second one cannot extend it', async () => {
  const cluster = await startSpread();
  await cluster.beginUntil('confirm', { pauseMaxMs: 1000 });
  cluster.nodes.kill('n1');
  const written = cluster.put('b', '1', 'n2');
  await cluster.nodes.run(100);
  void cluster.begin('n3', { pauseMaxMs: 10_000 });
  const waitMs = await cluster.millisecondsOf(written);
  assert.ok(waitMs > 800 && waitMs < 950, `${waitMs} ms`);
});

test('a store limits its snapshots, and frees those whose lease expires', async () => {
  const cluster = await SnapshotCluster.start(KEYS);
  const renewed = await cluster.create();
  const abandoned = await cluster.create();
  const renewAt = cluster.nodes.scheduler.now() + SNAPSHOT_LEASE_MS - 2000;
  for (let open = 2; open < OPEN_SNAPSHOTS_MAX; open += 1) await cluster.create();
  await assert.rejects(cluster.create(), { code: 'UNAVAILABLE', text: /8 open snapshots/ });
  await cluster.nodes.run(renewAt - cluster.nodes.scheduler.now());
  const { node, context } = cluster.at('n2');
  await cluster.nodes.settle(node.snapshots.renew(renewed.id, [], context));
  await cluster.nodes.run(3000);
  await assert.rejects(cluster.content(abandoned), { code: 'NOT_FOUND' });
  assert.deepEqual(await cluster.content(renewed), UNCHANGED);
  await cluster.create();
});

test('at the limit, a new snapshot replaces an abandoned one before its lease expires', async () => {
  const cluster = await SnapshotCluster.start(KEYS);
  const renewed = await cluster.create();
  const abandoned = await cluster.create();
  const younger = await cluster.create();
  for (let open = 3; open < OPEN_SNAPSHOTS_MAX; open += 1) await cluster.create();
  await cluster.nodes.run(SNAPSHOT_LEASE_MS / 3);
  const { node, context } = cluster.at('n2');
  await cluster.nodes.settle(node.snapshots.renew(renewed.id, [], context));
  await cluster.create();
  await assert.rejects(cluster.content(abandoned), { code: 'NOT_FOUND' });
  for (const kept of [renewed, younger]) assert.deepEqual(await cluster.content(kept), UNCHANGED);
});

test('a pin outlives the removal of its replica', async () => {
  const cluster = await SnapshotCluster.start(['a'], { nodes: 4 });
  const snapshot = await cluster.create();
  const storeId = snapshot.shards[0]?.storeIds[0] ?? 0;
  const victim = [...cluster.nodes.members.values()].find(
    ({ node }) => node.admin.storeId === storeId,
  );
  const { node, context } = cluster.at('n1');
  await cluster.nodes.settle(node.admin.drain(storeId, context));
  const isDeleted = () => victim?.disk.engine.get(dataKey(utf8('a'))) === undefined;
  assert.equal(isDeleted(), false);
  await cluster.nodes.until(isDeleted, 'the data of the replica is deleted');
  assert.deepEqual(await cluster.content(snapshot, { storeId }), { a: '0' });
});

test('a corrupt record quarantines its replica, and another store serves the shard', async () => {
  const cluster = await startSpread();
  await cluster.nodes.run(1500);
  cluster.nodes.flip('n1', dataKey(utf8('b')));
  const snapshot = await cluster.create();
  await assert.rejects(cluster.content(snapshot), { code: 'NOT_FOUND', text: /corrupt/ });
  const { checks } = cluster.nodes.member('n1').node.admin.health();
  assert.match(checks.find(({ name }) => name === 'replicas')?.warning ?? '', /^corrupt/);
  assert.deepEqual(await cluster.content(snapshot, { storeId: cluster.storeOf('n2') }), UNCHANGED);
});

test('a restarted store loses its pins and tags, and the other stores keep theirs', async () => {
  const cluster = await startSpread();
  const before = await cluster.create();
  await cluster.nodes.restart('n1');
  await assert.rejects(cluster.content(before), { code: 'NOT_FOUND', text: /restarted/ });
  const other = { name: 'n2', storeId: cluster.storeOf('n2') };
  assert.deepEqual(await cluster.content(before, other), UNCHANGED);
  const after = tagsOf(await cluster.create());
  assert.equal(after.filter((tag) => tagsOf(before).includes(tag)).length, 2 * KEYS.length);
});

test('a cluster with full disks can be backed up, but a store without space frees its pins', async () => {
  const cluster = await startSpread();
  const { nodes } = cluster;
  for (const member of nodes.members.values()) member.usedPercent = 96;
  await nodes.run(5000);
  assert.equal(await nodes.write('n1', 'a', '1'), 'DISK_FULL');
  const snapshot = await cluster.create();
  assert.deepEqual(await cluster.content(snapshot), UNCHANGED);
  nodes.member('n1').usedPercent = 100;
  await nodes.run(5000);
  await assert.rejects(cluster.content(snapshot), { code: 'NOT_FOUND' });
  assert.deepEqual(await cluster.content(snapshot, { storeId: cluster.storeOf('n2') }), UNCHANGED);
});

test('a new cluster has one empty shard, and rejects snapshots during a restore', async () => {
  const cluster = await SnapshotCluster.start([]);
  const snapshot = await cluster.create();
  assert.deepEqual(
    snapshot.shards.map(({ lastVersion }) => lastVersion),
    [0],
  );
  assert.deepEqual(await cluster.content(snapshot), {});
  const { node, context } = cluster.at('n1');
  await cluster.nodes.settle(node.restore.begin({ backupId: 'b', versionFloor: 7 }, context));
  for (const isPerShard of [false, true]) {
    const rejection = { code: 'PRECONDITION_FAILED', text: /being restored/ };
    await assert.rejects(cluster.create('n2', { isPerShard }), rejection);
  }
  await cluster.nodes.settle(node.restore.finish('b', context));
  await cluster.create();
});

test('a cluster that awaits a restore rejects snapshots', async () => {
  const cluster = await SnapshotCluster.start([], { configOf: () => ({ awaitsRestore: true }) });
  await assert.rejects(cluster.create(), { code: 'PRECONDITION_FAILED', text: /awaits a restore/ });
});

test('a node without a store coordinates a snapshot, which has the access policy', async () => {
  const cluster = await SnapshotCluster.start(KEYS, {
    nodes: 4,
    configOf: (name) => (name === 'n2' ? { roles: { isProphet: true, isData: false } } : {}),
  });
  await cluster.nodes.run(3000);
  const { node, context } = cluster.at('n2');
  const role = { name: 'watch', permissions: [{ type: 'monitor' } as const] };
  await cluster.nodes.settle(node.policyAdmin.change({ type: 'grant-permissions', role }, context));
  const snapshot = await cluster.create('n2');
  assert.deepEqual(snapshot.policy.roles, [role]);
  assert.deepEqual(await cluster.content(snapshot, { name: 'n2' }), UNCHANGED);
});

/** Records the attempts and the pauses. */
function recording(lines: string[]): Observer {
  const record = (name: string, _value?: number, labels?: Readonly<Record<string, string>>) => {
    if (name.startsWith('matrixkv_backup_')) lines.push(`${name} ${labels?.['result']}`);
  };
  return {
    ...NOOP_OBSERVER,
    metrics: { ...NOOP_OBSERVER.metrics, count: record, observe: record },
  };
}
