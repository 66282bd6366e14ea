// Backups that hold less than their cluster: those of single keyspaces, and those that lack a part.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyspaceOf } from '../../../src/lib/api/keyspace/keyspace-name.ts';
import type { KeyspaceService } from '../../../src/lib/api/keyspace/keyspace-service.ts';
import type { ClusterSnapshotService } from '../../../src/lib/backup/api/snapshot-service.ts';
import { createBackup } from '../../../src/lib/backup/create/create-backup.ts';
import { defaultBackupName } from '../../../src/lib/backup/default-backup.ts';
import { basesOf } from '../../../src/lib/backup/format/base.ts';
import { manifestObject } from '../../../src/lib/backup/format/object-names.ts';
import { readBackupRange } from '../../../src/lib/backup/read-backup-range.ts';
import { MemoryStore } from '../../../src/lib/backup/testing/memory-store.ts';
import { EMPTY } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { textOf } from './feature-cluster.ts';
import { failing, startBackups } from './keyspace-backup-cluster.ts';

const TIME = Date.UTC(2027, 0, 1);
const store = new MemoryStore({ wallNow: () => TIME });
const source = await startBackups({ store, wallTime: TIME });
const { cluster, context } = source;
await source.native.put('native', 'value');
for (const keyspace of ['k', 'other']) {
  await source.create(keyspace);
  await source.put('key', keyspace, { keyspace });
}

test.beforeEach(() => store.objects.clear());

const nameOf = async (created: Promise<{ backup: { name: string } }>): Promise<string> => {
  const { backup } = await created;
  await cluster.run(10);
  return backup.name;
};
const keptBy = async (options?: Parameters<typeof source.prune>[0]): Promise<string[]> =>
  (await source.prune(options)).kept.map(({ name }) => name);
const manifestText = (name: string): string =>
  textOf(store.objects.get(manifestObject(name))?.bytes ?? EMPTY);

/** The keyspace `other` fails from the first call of this method on. */
function losingOther(firstFailure: string): KeyspaceService {
  let isLost = false;
  return source.intercepted((method, request) => {
    if (request !== 'other' && Reflect.get(Object(request), 'name') !== 'other') return;
    isLost ||= method === firstFailure;
    if (isLost) throw new MatrixError('UNAVAILABLE', 'No leader');
  });
}

test('a backup of one keyspace neither reads nor holds anything else', async () => {
  const calls = new Set<string>();
  const keyspaces = source.intercepted((method) => calls.add(method));
  const { backup } = await source.backUpOnly(['k'], { keyspaces, key: undefined });
  assert.deepEqual([backup.keys, backup.shards], [1, 0]);
  assert.match(manifestText(backup.name), /"format":6,/);
  assert.doesNotMatch(manifestText(backup.name), /other/);
  await source.restoreOne({ as: 'copy', keyspaces, key: undefined });
  assert.deepEqual(await source.content('copy'), await source.content('k'));
  assert.deepEqual([calls.has('list'), calls.has('survey')], [false, false]);
  await source.remove('copy');
});

test('each restore takes the newest backup that has what it needs', async () => {
  const ofK = await nameOf(source.backUpOnly(['k']));
  await assert.rejects(defaultBackupName(context), { text: /only of single keyspaces/ });
  await assert.rejects(defaultBackupName(context, { keyspace: 'other' }), { code: 'NOT_FOUND' });
  const range = { start: EMPTY, end: EMPTY };
  await assert.rejects(readBackupRange({ ...context, range }), { text: /holds only keyspaces/ });
  const empty = await startBackups({ store, wallTime: TIME }, { awaitsRestore: true });
  await assert.rejects(empty.restore({ name: ofK }), { text: /holds only keyspaces/ });

  const complete = await nameOf(source.backUp());
  assert.match(manifestText(complete), /"format":6,/);
  const incomplete = await nameOf(source.backUp({ keyspaces: losingOther('status') }));
  const newest = await nameOf(source.backUpOnly(['k']));
  assert.equal(await defaultBackupName(context), incomplete);
  assert.equal(await defaultBackupName(context, { keyspace: 'other' }), complete);
  assert.equal(await defaultBackupName(context, { keyspace: 'k' }), newest);
});

test('a backup saves the other keyspaces if one is lost at any step', async () => {
  const unavailable = [{ name: 'other', shardId: 9, reason: 'No leader' }];
  const survey = async () => ({
    keyspaces: [await context.keyspaces.status('k', source.limit())],
    unavailable,
  });
  const surveying = (service: KeyspaceService): KeyspaceService =>
    new Proxy(service, {
      get: (target, method) => (method === 'survey' ? survey : Reflect.get(target, method)),
    });
  const services = [surveying(losingOther('status')), losingOther('read'), losingOther('leases')];
  for (const keyspaces of services) {
    const { backup } = await source.backUp({ keyspaces });
    assert.deepEqual([backup.keys, backup.missingKeyspaces], [2, ['other']]);
    assert.match(manifestText(backup.name), /"format":6,/);
  }
  const recovered = await source.backUp({ keyspaces: surveying(source.intercepted(() => {})) });
  assert.deepEqual([recovered.backup.keys, recovered.backup.missingKeyspaces], [3, undefined]);
  const some = await source.backUpOnly(['typo', 'k']);
  assert.deepEqual([some.backup.keys, some.backup.missingKeyspaces], [1, ['typo']]);
  await assert.rejects(source.backUpOnly(['typo']), { code: 'NOT_FOUND' });
});

/** Four keyspaces on five stores. `lose` kills two stores, and returns what has lost its quorum. */
async function startSpread() {
  const stores = ['n5', 'n6', 'n7', 'n8', 'n9'];
  const configOf = (name: string) => ({
    roles: { isProphet: name < 'n4', isData: stores.includes(name) },
  });
  const world = await startBackups({ store, wallTime: TIME }, {}, { nodes: 9, configOf });
  const names = ['a', 'b', 'c', 'd'];
  for (const name of names) await world.create(name);
  await world.cluster.run(10_000);
  const { admin } = world.cluster.member('n4').node;
  const shards = await world.cluster.settle(admin.shards({ isLocal: false }, world.limit()));
  const lostWith = (nodes: readonly string[]) => {
    const ids = nodes.map((name) => world.cluster.member(name).node.admin.storeId);
    return shards
      .filter(({ replicas }) => replicas.filter(({ storeId }) => ids.includes(storeId)).length > 1)
      .map((shard) => keyspaceOf(shard) ?? 'native');
  };
  const pairs = stores.flatMap((a) => stores.filter((b) => a < b).map((b) => [a, b]));
  const lose = (isWanted: (lost: readonly string[]) => boolean): string[] => {
    const pair = pairs.find((one) => isWanted(lostWith(one)));
    assert.ok(pair, 'Two nodes share the wanted shards');
    const lost = lostWith(pair);
    for (const name of pair) world.cluster.kill(name);
    return lost;
  };
  return { world, names, lose };
}

test('a keyspace that has lost its quorum delays neither the snapshot nor the others', async () => {
  const { world, names, lose } = await startSpread();
  const lost = lose((some) => some.length > 0 && !some.includes('native'));
  const { backup } = await world.backUp();
  assert.deepEqual([backup.missingKeyspaces, backup.keyspaces], [lost, names.length - lost.length]);
  const keyspace = names.find((name) => !lost.includes(name)) ?? '';
  await world.backUpOnly([keyspace]);
  assert.equal((await world.restoreOne({ keyspace, replace: true })).outcome, 'restored');
});

test('a native shard that has lost its quorum leaves a backup of the keyspaces', async () => {
  const { world, names, lose } = await startSpread();
  await world.backUp();
  const complete = (await world.backUp()).backup.name;
  const lost = lose((some) => some.includes('native') && some.length <= names.length);
  const keyspace = names.find((name) => !lost.includes(name)) ?? '';
  await world.put('key', 'newer', { keyspace });
  const creating = createBackup({
    ...world.context,
    snapshots: world.cluster.member('n4').node.snapshots,
  });
  // The attempts to take a snapshot last longer than `settle` waits.
  await world.cluster.run(120_000);
  const { backup } = await world.cluster.settle(creating);
  assert.deepEqual(
    [backup.missingNativeKeys, backup.missingKeyspaces ?? []],
    [true, lost.slice(1)],
  );
  const { kept } = await world.prune({ created: backup.name });
  assert.deepEqual(
    kept.map(({ name }) => name),
    [complete, backup.name],
  );
  await world.restoreOne({ keyspace, replace: true });
  assert.deepEqual(await world.pairs({ keyspace }), ['key=newer']);

  const empty = await startBackups({ store, wallTime: TIME + 3_600_000 }, { awaitsRestore: true });
  await assert.rejects(empty.restore({ name: backup.name }), { text: /holds only keyspaces/ });
  assert.equal((await empty.restore()).backup.name, complete);
  assert.match(empty.notices.join(), new RegExp(`${backup.name} lacks the native keys`));
});

test('backups without the native keys count as those of the cluster', async () => {
  const create = () => Promise.reject(new MatrixError('UNAVAILABLE', 'No leader'));
  const snapshots = { ...cluster.member('n4').node.snapshots, create } as ClusterSnapshotService;
  const ofK = await nameOf(source.backUpOnly(['k']));
  const lastCopy = await nameOf(source.backUp());
  const incomplete = await nameOf(source.backUp({ snapshots }));
  assert.deepEqual(await keptBy(), [ofK, lastCopy, incomplete]);
  const bases = basesOf((await source.prune()).kept).map(({ backup }) => backup.name);
  assert.deepEqual(bases, [ofK]);
  const complete = await nameOf(source.backUp());
  assert.deepEqual(await keptBy(), [ofK, complete]);
  const keyspaces = source.intercepted(failing('read', { code: 'HISTORY_GONE', times: 99 }));
  await assert.rejects(source.backUp({ snapshots, keyspaces }), { text: /take a snapshot/ });
});

test('a failure of the storage does not count as a missing keyspace', async (t) => {
  await source.backUp();
  await source.put('key', 'changed');
  const put = store.put.bind(store);
  t.mock.method(store, 'put', (name: string, bytes: Uint8Array) =>
    name.startsWith('chunks/')
      ? Promise.reject(new MatrixError('UNAVAILABLE', 'Down'))
      : put(name, bytes),
  );
  await assert.rejects(source.backUp(), { text: 'Down' });
});

test('backups count against those of the same cluster or keyspace only', async () => {
  const ofCluster = await nameOf(source.backUp());
  const ofBoth = await nameOf(source.backUpOnly(['k', 'other']));
  await nameOf(source.backUpOnly(['k']));
  const ofK = await nameOf(source.backUpOnly(['k']));
  assert.deepEqual(await keptBy(), [ofCluster, ofBoth, ofK]);
  const newer = await nameOf(source.backUp());
  const ofOther = await nameOf(source.backUpOnly(['other']));
  assert.deepEqual(await keptBy({ created: ofOther }), [ofCluster, ofBoth, ofK, newer, ofOther]);
  assert.deepEqual(await keptBy(), [ofK, newer, ofOther]);
});

test('the last copy of a missing keyspace stays until there is a newer one', async () => {
  await nameOf(source.backUp());
  const lastCopy = await nameOf(source.backUp());
  await nameOf(source.backUp({ keyspaces: losingOther('status') }));
  const incomplete = await nameOf(source.backUp({ keyspaces: losingOther('status') }));
  assert.deepEqual(await keptBy({ created: incomplete }), [lastCopy, incomplete]);
  await source.remove('other');
  const afterGivingUp = await nameOf(source.backUp());
  for (const _ of 'ab') assert.deepEqual(await keptBy(), [lastCopy, incomplete, afterGivingUp]);
  await source.restoreOne({ keyspace: 'other' });
  const complete = await nameOf(source.backUp());
  assert.deepEqual(await keptBy(), [complete]);
});
