// A replacement survives restarts and snapshots in each phase, and leaves no records behind.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { MemoryEngine } from '../../../src/node/core/storage/testing/memory-engine.ts';
import { inspectKeyspace } from '../../sim/invariants/keyspace-records.ts';
import { startKeyspaces } from './keyspace-cluster.ts';
import { replacementOf } from './replacement-steps.ts';

const REPLICAS = ['n1', 'n2', 'n3'];
/** More than one command purges. */
const KEYS = Array.from({ length: 2500 }, (_, at) => `${at}`);

async function start() {
  const counted: string[] = [];
  const count = (name: string, _?: number, labels = {}) =>
    void counted.push([name, ...Object.values(labels)].join(' '));
  const observer = { ...NOOP_OBSERVER, metrics: { ...NOOP_OBSERVER.metrics, count } };
  const config = { replicaLimits: { logEntriesMax: 8 }, hashCheckIntervalMs: 5000 };
  const rig = await startKeyspaces(config, { observer });
  const { shardId: id } = await rig.create('k');
  const checkReplicas = async () => {
    await rig.cluster.run(12_000);
    assert.ok(counted.includes('matrixkv_shard_hash_checks_total equal'));
    assert.ok(!counted.includes('matrixkv_shard_hash_checks_total different'));
    for (const name of REPLICAS) {
      const disk = new MemoryEngine({ state: rig.cluster.member(name).state.clone() });
      assert.equal(await inspectKeyspace(name, disk, { id }), undefined);
    }
  };
  return { ...rig, counted, checkReplicas };
}

test('a read-only keyspace is replaced twice, although all nodes crash after each step', async () => {
  const { cluster, admin, put, pairs, checkReplicas } = await start();
  await put('a', 'old');
  await admin((service, limit) => service.configure({ name: 'k', readOnly: true }, limit));
  let expected = ['a=old'];
  for (const [source, keys] of [
    ['1', KEYS],
    ['2', ['b', 'c']],
  ] as const) {
    const { begin, load, open } = replacementOf(admin, 'k', source);
    const half = keys.length / 2;
    for (const step of [
      begin,
      () => load(keys.slice(0, half)),
      () => load(keys.slice(half)),
      open,
    ]) {
      await step();
      if (step === open) expected = keys.toSorted().map((key) => `${key}=${source}`);
      const disks = REPLICAS.map((name) => [name, cluster.member(name).state.clone()] as const);
      for (const name of REPLICAS) cluster.kill(name);
      for (const [name, disk] of disks) await cluster.killAndRestart(name, disk);
      assert.deepEqual(await pairs(), expected);
    }
  }
  await assert.rejects(put('a', 'new'), /read-only/);
  await checkReplicas();
});

test('a replica that gets half of a replacement in a snapshot serves all of it', async () => {
  const { cluster, native, admin, put, pairs, counted, checkReplicas } = await start();
  await native.lead('n1');
  const { begin, load, open } = replacementOf(admin, 'k', 's');
  cluster.isCut = ({ from, to }) => from === 'n3' || to === 'n3';
  await begin();
  await load(['b', 'leased']);
  for (let second = 0; second < 12; second += 1) {
    await put('a', 'old');
    await cluster.run(1000);
  }
  await cluster.run(30_000);
  cluster.isCut = () => false;
  await cluster.run(5000);
  assert.ok(counted.some((one) => one.startsWith('matrixkv_shard_snapshots_total received')));
  await load(['c']);
  await native.lead('n3');
  await open();
  assert.deepEqual(await pairs({ node: 'n3' }), ['b=s', 'c=s', 'leased=s']);
  await checkReplicas();
});
