import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  epochAt,
  type KeyspaceHead,
  positionAfter,
  ZERO_EPOCH,
} from '../../../src/lib/api/keyspace/change-service.ts';
import type { KeyspaceChanges } from '../../../src/lib/api/keyspace/keyspace-service.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { EPOCH_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import { Auth, KV, Lease } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { startKeyspaces } from './keyspace-cluster.ts';

const STORES = ['n1', 'n2', 'n3'];

const epochOf = ({ epochs = [], revision }: KeyspaceHead) => epochAt(epochs, revision);

async function start(...options: Parameters<typeof startKeyspaces>) {
  const keyspaces = await startKeyspaces(...options);
  const { cluster, native } = keyspaces;
  await keyspaces.create('k');
  const changesOf = (name: string) => cluster.member(name).node.etcd.changes;
  const head = (name = 'n4') => native.call((_, limit) => changesOf(name).head('k', limit), name);
  const read = (lastRevision: number, epoch: string | undefined) => {
    const query = { name: 'k', from: positionAfter(lastRevision - 1), lastRevision, epoch };
    return native.call((_, limit) => changesOf('n4').read(query, limit));
  };
  return { ...keyspaces, head, read };
}

test('a cluster that returns to its old volumes repeats revisions, but no epoch', async () => {
  const { cluster, put, head, read } = await start();
  const shared = await put('a', '1');
  const volumes = [...cluster.members].map(([name, { state }]) => ({ name, copy: state.clone() }));
  const runFromVolumes = async () => {
    for (const { name } of volumes) cluster.kill(name);
    for (const { name, copy } of volumes) await cluster.killAndRestart(name, copy.clone());
    await cluster.untilReady();
    await put('b', '2');
    return await head();
  };
  await put('b', '2');
  const heads = [await head(), await runFromVolumes(), await runFromVolumes()] as const;
  assert.deepEqual(new Set(heads.map(({ revision }) => revision)), new Set([shared + 1]));
  assert.equal(new Set(heads.map(epochOf)).size, 3);

  const [first, second, last] = heads.map(epochOf);
  assert.equal((await read(shared, first)).keys.length, 1);
  assert.equal((await read(shared + 1, last)).keys.length, 1);
  await assert.rejects(read(shared + 1, first), { code: 'HISTORY_GONE' });
  await assert.rejects(read(shared + 1, second), { code: 'HISTORY_GONE' });
  await assert.rejects(read(shared + 2, last), { code: 'HISTORY_GONE' });
  await assert.rejects(read(shared + 2, undefined), { code: 'PRECONDITION_FAILED' });
  await assert.rejects(read(shared, 'x'), { code: 'INVALID_ARGUMENT' });
});

test('an expiry by a new leader is in a new epoch, and idle leaders add none', async () => {
  const { cluster, native, call, head, pairs } = await start();
  const { ID: lease } = await call(Lease.methods.leaseGrant, { TTL: 20 });
  await call(KV.methods.put, { key: utf8('a'), lease });
  const before = await head();
  for (const name of STORES) {
    await native.lead(name);
    await call(Lease.methods.leaseGrant, { TTL: 1000 });
  }
  await cluster.run(25_000);
  assert.deepEqual(await pairs(), []);
  const { epochs = [], revision } = await head();
  assert.deepEqual(epochs.slice(0, -1), before.epochs);
  assert.equal(epochs.at(-1)?.revision, revision);
});

test('a keyspace forgets all but its newest 32 epochs', async () => {
  const { native, put, head, read } = await start();
  const oldest = await put('a', '1');
  const epoch = epochOf(await head());
  for (let round = 0; round < 34; round += 1) {
    await native.lead(`n${1 + (round % 2)}`);
    await put('a', '1');
  }
  const { epochs = [] } = await head();
  assert.equal(epochs.length, 32);
  assert.equal(epochAt(epochs, oldest), undefined);
  for (const id of [epoch, ZERO_EPOCH.id])
    await assert.rejects(read(oldest, id), { code: 'HISTORY_GONE' });
});

test('a keyspace has only the zero epoch until all nodes are upgraded', async () => {
  const version = { supportedVersion: EPOCH_VERSION - 1 };
  const { cluster, put, head, read } = await start({}, { configOf: () => version });
  const old = await put('a', '1');
  assert.deepEqual((await head()).epochs, [ZERO_EPOCH]);
  version.supportedVersion = EPOCH_VERSION;
  for (const name of [...cluster.members.keys()]) await cluster.restart(name);
  await cluster.run(10_000);
  const revision = await put('a', '2');
  const { epochs = [] } = await head();
  assert.deepEqual(
    epochs.map((epoch) => epoch.revision),
    [0, revision],
  );
  assert.equal((await read(old, ZERO_EPOCH.id)).keys.length, 1);
});

test('the config tag changes with each setting and user, and with nothing else', async () => {
  const { native, admin, call, put, head } = await start();
  const configure = (changes: KeyspaceChanges) =>
    admin((keyspaces, limit) => keyspaces.configure({ name: 'k', ...changes }, limit));
  const tags = [(await head()).configTag];
  await put('a', '1');
  await configure({ readOnly: true });
  await configure({ readOnly: false });
  await native.lead('n2');
  for (const name of STORES) assert.equal((await head(name)).configTag, tags[0]);
  for (const change of [
    () => configure({ quotaBytes: 2 ** 20 }),
    () => configure({ retentionMs: 0 }),
    () => configure({ maxTxnOps: 200 }),
    () => configure({ maxRequestBytes: 2 ** 22 }),
    () => call(Auth.methods.roleAdd, { name: 'reader' }),
    () => configure({ authEnabled: true }),
  ]) {
    await change();
    const { configTag = '' } = await head();
    assert.match(configTag, /^[0-9a-f]{16}$/);
    assert.ok(!tags.includes(configTag));
    tags.push(configTag);
  }
});
