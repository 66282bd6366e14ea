// Snapshots and restores cover only the native keys, also while the first keyspace moves those of
// the last shard to another one.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterSnapshot } from '../../../src/lib/backup/api/snapshot-service.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { textOf } from './feature-cluster.ts';
import type { NodeCluster } from './node-cluster.ts';
import { BACKUP, entriesOf, FLOOR, RestoreCluster } from './restore-cluster.ts';
import { SnapshotCluster } from './snapshot-cluster.ts';

const rangesOf = ({ shards }: ClusterSnapshot) =>
  shards.map(({ start, end }) => `${textOf(start)}-${textOf(end)}`);

function createKeyspace(nodes: NodeCluster, name: string) {
  const { node, clock } = nodes.member('n1');
  return nodes.settle(node.etcd.keyspaces.create({ name }, { deadline: clock.now() + 30_000 }));
}

for (const phase of ['report', 'pin', 'confirm'] as const) {
  test(`a snapshot notices the first keyspace before its ${phase} calls`, async () => {
    const cluster = await SnapshotCluster.start(['a']);
    await cluster.leadAll(['n2']);
    const { proceed } = await cluster.beginUntil(phase, { pauseMaxMs: 100 });
    await createKeyspace(cluster.nodes, 'k');
    // A split after the report voids the attempt.
    if (phase !== 'report') await assert.rejects(proceed(), /changed during the write pause/);
    const snapshot = await (phase === 'report' ? proceed() : cluster.create());
    assert.deepEqual(rangesOf(snapshot), ['-']);
    assert.deepEqual(await cluster.content(snapshot), { a: '0' });
  });
}

test('a snapshot neither holds keyspaces nor pauses their writes', async () => {
  const cluster = await SnapshotCluster.start(['a', 'b']);
  await createKeyspace(cluster.nodes, 'k');
  const { proceed } = await cluster.beginUntil('confirm');
  const { node, context } = cluster.at('n1');
  const write = node.etcd.keyspaces.configure({ name: 'k', retentionMs: 0 }, context);
  assert.ok((await cluster.millisecondsOf(write)) < 1000);
  assert.deepEqual(rangesOf(await proceed()), ['-b', 'b-']);
  const perShard = await cluster.create('n2', { isPerShard: true });
  assert.deepEqual(await cluster.content(perShard), { a: '0', b: '0' });
});

const STEPS = ['begin', 'split', 'load', 'finish'] as const;

for (const step of STEPS) {
  test(`an awaited restore survives the first keyspace before its ${step}`, async () => {
    const cluster = await RestoreCluster.start(3, { configOf: () => ({ awaitsRestore: true }) });
    const actions = {
      begin: () => cluster.begin(),
      split: () => cluster.split('m'),
      load: () => cluster.load(entriesOf('a', 'z'), 'n2'),
      finish: async () => {
        assert.equal(await cluster.count('n3'), 2);
        await cluster.finish();
      },
    };
    for (const next of STEPS) {
      if (next === step) await createKeyspace(cluster.nodes, 'k');
      const state =
        next === 'begin' ? { state: 'empty' } : { state: 'restoring', backupId: BACKUP };
      assert.deepEqual(await cluster.status('n2'), { ...state, awaited: true });
      await actions[next]();
    }
    assert.deepEqual(await cluster.status(), {
      state: 'restored',
      backupId: BACKUP,
      awaited: true,
    });
    assert.equal(await cluster.nodes.read('n3', 'z'), 'value of z');
    const put = { key: utf8('zz'), value: utf8('new') };
    await cluster.call(({ kv }, options) => kv.put(put, options));
    const result = await cluster.call(({ kv }, options) => kv.get(put.key, options));
    assert.ok(result.found && result.version > FLOOR);
    // The empty shard above the keyspaces never finishes, which must block neither of these.
    await createKeyspace(cluster.nodes, 'later');
    const request = { isPerShard: false, pauseMaxMs: 5000 };
    const snapshot = await cluster.call(({ snapshots }, at) => snapshots.create(request, at));
    assert.deepEqual(rangesOf(snapshot), ['-m', 'm-']);
  });
}
