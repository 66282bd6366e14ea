// Restores that race with clients, other restores and splits, or meet failures of the cluster.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, toHex, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { machineStateKey } from '../../../src/node/core/storage/keys.ts';
import { decodeMachineRecord } from '../../../src/node/features/kv/state/machine-record.ts';
import { BACKUP, entriesOf, FLOOR, RestoreCluster } from './restore-cluster.ts';

const IN_USE = { code: 'PRECONDITION_FAILED', text: /already applied writes/ };
const BEGIN = { action: 'begin', backupId: BACKUP, versionFloor: FLOOR } as const;
/** One key in each shard. */
const KEYS = ['a', 'h', 'z'];

async function threeShards(): Promise<RestoreCluster> {
  const cluster = await RestoreCluster.start();
  await cluster.splitManually('g', 'p');
  return cluster;
}

async function phasesOf(cluster: RestoreCluster, keys = KEYS): Promise<readonly string[]> {
  const phases: string[] = [];
  for (const key of keys) phases.push((await cluster.step(key, { action: 'inspect' })).phase);
  return phases;
}

test('begin touches no shard of a cluster that has applied a write', async () => {
  const cluster = await threeShards();
  await cluster.nodes.write('n1', 'z', '1');
  await cluster.nodes.write('n1', 'z');
  assert.deepEqual(await cluster.status(), { state: 'in-use' });
  await assert.rejects(cluster.begin(), IN_USE);
  assert.deepEqual(await phasesOf(cluster), ['unwritten', 'unwritten', 'written']);
});

test('begin opens the shards again if a client writes to one that it has not reached', async () => {
  const cluster = await threeShards();
  await cluster.nodes.run(5000);
  let hasProposed = false;
  cluster.nodes.fate = () => {
    hasProposed = true;
    return 'done';
  };
  const rejected = assert.rejects(
    cluster.send(({ restore }, at) => restore.begin(BEGIN, at)),
    IN_USE,
  );
  const put = { key: utf8('z'), value: utf8('client') };
  // The write starts after `begin` has found all shards unwritten.
  await cluster.nodes.until(() => hasProposed, 'a disk writes the first command');
  const written = cluster.send(({ kv }, options) => kv.put(put, options));
  await cluster.nodes.settle(Promise.all([rejected, written]));
  assert.deepEqual(await phasesOf(cluster), ['written', 'written', 'written']);
  assert.equal(await cluster.nodes.read('n2', 'z'), 'client');
  assert.equal(await cluster.nodes.write('n2', 'a', '1'), 'done');
  assert.deepEqual(await cluster.status(), { state: 'in-use' });
});

test('after an interrupted begin, finish opens nothing and any begin ends the restore', async () => {
  const cluster = await threeShards();
  await cluster.step('a', BEGIN);
  await assert.rejects(cluster.finish(), { text: /has not begun/ });
  assert.equal(await cluster.nodes.write('n1', 'z', 'client'), 'done');
  assert.deepEqual(await phasesOf(cluster), ['begun', 'unwritten', 'written']);
  await assert.rejects(cluster.begin('other'), IN_USE);
  assert.deepEqual(await cluster.step('h', BEGIN), { phase: 'written' });
  assert.equal(await cluster.nodes.write('n1', 'a', '1'), 'done');
});

test('an interrupted abort leaves the status at restoring, and the next begin ends it', async () => {
  const cluster = await threeShards();
  await cluster.step('a', BEGIN);
  await cluster.step('h', BEGIN);
  assert.equal(await cluster.nodes.write('n1', 'z', 'client'), 'done');
  await cluster.nodes.run(5000);
  const interrupt = new AbortController();
  cluster.nodes.fate = () => {
    interrupt.abort();
    return 'done';
  };
  const { signal } = interrupt;
  await assert.rejects(cluster.call(({ restore }, at) => restore.begin(BEGIN, { ...at, signal })));
  await cluster.nodes.run(1000);
  assert.deepEqual(await cluster.status(), { state: 'restoring', backupId: BACKUP });
  await assert.rejects(cluster.begin(), IN_USE);
  assert.deepEqual(await phasesOf(cluster), ['written', 'written', 'written']);
});

test('one of two concurrent restores gets all shards', async () => {
  const cluster = await threeShards();
  const names = ['n1', 'n2', 'n3'];
  const begun = names.map((name) =>
    cluster.send(({ restore }, at) => restore.begin({ ...BEGIN, backupId: name }, at), name),
  );
  const results = await cluster.nodes.settle(Promise.allSettled(begun));
  const winners = names.filter((_, at) => results[at]?.status === 'fulfilled');
  assert.equal(winners.length, 1);
  for (const key of KEYS) {
    const state = await cluster.step(key, { action: 'inspect' });
    assert.deepEqual(state, { phase: 'begun', backupId: winners[0] });
  }
});

test('finish resumes, and reaches the shards that split while it runs', async () => {
  const cluster = await threeShards();
  await cluster.begin();
  await cluster.step('z', { action: 'finish', backupId: BACKUP });
  assert.deepEqual(await cluster.status(), { state: 'finishing', backupId: BACKUP });
  const splits = ['c', 'k'].map((key) =>
    cluster.send(({ admin }, at) => admin.split(utf8(key), at)),
  );
  await cluster.nodes.settle(
    Promise.all([...splits, cluster.send(({ restore }, at) => restore.finish(BACKUP, at))]),
  );
  const phases = await phasesOf(cluster, ['a', 'c', 'h', 'k', 'z']);
  assert.deepEqual(new Set(phases), new Set(['finished']));
});

test('the first shard does not finish before the part that a split has taken from it', async () => {
  const cluster = await threeShards();
  await cluster.begin();
  await cluster.split('c');
  const state = await cluster.step('a', { action: 'finish', backupId: BACKUP, end: utf8('g') });
  assert.equal(state.phase, 'begun');
});

test('a load continues in the new shards when its shard splits by size', async () => {
  const cluster = await RestoreCluster.start(4, { shardCapacityBytes: 2048 });
  await cluster.begin();
  const keys = Array.from({ length: 600 }, (_, at) => `key-${1000 + at}`);
  // n4 starts without a replica, so its routes become stale.
  for (const rest of [0, 1, 2]) {
    await cluster.load(entriesOf(...keys.filter((_, at) => at % 3 === rest)), 'n4');
    await cluster.nodes.run(200);
  }
  assert.ok((await cluster.shards()).length > 3);
  assert.equal(await cluster.count('n4'), keys.length);
  await cluster.finish();
  assert.equal(await cluster.nodes.read('n4', 'key-1599'), 'value of key-1599');
});

test('a replica that catches up by snapshot gets the restore state', async () => {
  const replicaLimits = { logEntriesMax: 10 };
  const cluster = await RestoreCluster.start(3, { configOf: () => ({ replicaLimits }) });
  const { nodes } = cluster;
  await cluster.begin();
  const { node, state } = nodes.member('n3');
  await nodes.settle(node.stop());
  for (let load = 0; load < 30; load += 1) await cluster.load(entriesOf(`key-${load}`));
  await cluster.finish();
  await nodes.run(2000);
  await nodes.killAndRestart('n3', state);
  const key = machineStateKey((await cluster.shards())[0]?.id ?? 0);
  const recordOn = (name: string): string =>
    toHex(nodes.member(name).disk.engine.get(key) ?? EMPTY);
  await nodes.until(() => recordOn('n3') === recordOn('n1'), 'n3 has the same state record');
  const { restore } = decodeMachineRecord(key, Buffer.from(recordOn('n3'), 'hex'));
  assert.deepEqual(restore, { phase: 'finished', backupId: BACKUP });
});

test('full disks reject loads, and the restore resumes once there is space', async () => {
  const cluster = await RestoreCluster.start();
  const fill = async (usedPercent: number): Promise<void> => {
    for (const member of cluster.nodes.members.values()) member.usedPercent = usedPercent;
    await cluster.nodes.run(6000);
  };
  await cluster.begin();
  await fill(93);
  await assert.rejects(cluster.load(entriesOf('a')), { code: 'DISK_FULL' });
  await fill(10);
  await cluster.load(entriesOf('a'));
  assert.equal(await cluster.count(), 1);
});
