import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KeyspaceChanges } from '../../../src/lib/api/keyspace/keyspace-service.ts';
import { RESTORES_MAX } from '../../../src/lib/api/keyspace/restore-ids.ts';
import { MemoryStore } from '../../../src/lib/backup/testing/memory-store.ts';
import { INHERITANCE_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import { TestAuthority } from '../../../src/lib/tls/testing/test-authority.ts';
import { Auth } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { failing, startBackups } from './keyspace-backup-cluster.ts';

const [AUTHORITY, OTHER_AUTHORITY] = [await TestAuthority.create(), await TestAuthority.create()];
const ROLLBACK = { replace: true, skipIfRestored: true };
const RESTORED_EARLIER = { code: 'PRECONDITION_FAILED', message: /restored keyspace k earlier/ };

let wallTime = Date.UTC(2027, 0, 1);

const newStore = () => new MemoryStore({ wallNow: () => wallTime });

async function start(store = newStore(), version: { supportedVersion?: number } = {}) {
  // Each cluster starts later than the backups of the one before it.
  wallTime += 60_000;
  const world = await startBackups({ store, wallTime }, {}, { configOf: () => version });
  const { admin, cluster, context, limit } = world;
  return {
    ...world,
    store,
    configure: (changes: KeyspaceChanges) =>
      admin((keyspaces) => keyspaces.configure({ name: 'k', ...changes }, limit())),
    authorities: (name = 'k') => admin((keyspaces) => keyspaces.authorities(name, limit())),
    configTag: async () => (await cluster.settle(context.changes.head('k', limit()))).configTag,
  };
}

test('a keyspace and a cluster are restored with their client authorities', async () => {
  const world = await start();
  await world.create('k');
  await world.configure({ authEnabled: true });
  const tag = await world.configTag();
  const { auth } = await world.configure({ clientAuthorities: AUTHORITY.cert });
  assert.notEqual(await world.configTag(), tag);
  const pem = await world.authorities();
  await world.backUp();
  await world.remove('k');
  await world.restoreOne();
  assert.deepEqual([(await world.status()).auth, await world.authorities()], [auth, pem]);

  const target = await start(world.store);
  await target.restore();
  assert.deepEqual([(await target.status()).auth, await target.authorities()], [auth, pem]);
});

test('a client authority enables authentication, also in a restore', async () => {
  const world = await start();
  await world.create('k');
  const trust = { clientAuthorities: AUTHORITY.cert };
  const contradiction = world.configure({ ...trust, authEnabled: false });
  await assert.rejects(contradiction, { code: 'INVALID_ARGUMENT' });
  assert.equal((await world.configure(trust)).auth?.enabled, true);
  await world.configure({ authEnabled: false });
  await world.backUpOnly(['k']);
  await world.remove('k');
  await world.restoreOne();
  assert.equal((await world.status()).auth?.enabled, true);

  const load = { name: 'userless', source: 's', revision: 1 };
  await world.create(load.name, { from: load, ...trust });
  await world.admin((keyspaces, limit) => keyspaces.open(load, limit));
  await assert.rejects(world.pairs({ keyspace: load.name }), { failure: 'userEmpty' });
});

test('neither a replacement nor a copy revives a client authority', async () => {
  const world = await start();
  await world.create('k');
  await world.configure({ clientAuthorities: AUTHORITY.cert });
  await world.backUpOnly(['k']);
  for (const clientAuthorities of [OTHER_AUTHORITY.cert, '']) {
    await world.configure({ clientAuthorities });
    const live = await world.authorities();
    await world.restoreOne({ replace: true });
    assert.equal(await world.authorities(), live);
  }
  await world.restoreOne({ as: 'copy' });
  assert.equal(await world.authorities('copy'), '');
  assert.match(world.notices.join('\n'), /copy does not get the backup's client authorities/);
});

test('a copy gets the users only on request, and stays protected without them', async () => {
  const world = await start();
  const { userAdd, userList } = Auth.methods;
  const usersOf = async (keyspace: string) =>
    (await world.call(userList, {}, { keyspace, identity: undefined })).users;
  await world.create('k');
  await world.call(userAdd, { name: 'fired', options: { noPassword: true } });
  await world.backUpOnly(['k']);
  await world.restoreOne({ as: 'open' });
  assert.deepEqual([await usersOf('open'), await world.pairs({ keyspace: 'open' })], [[], []]);

  await world.configure({ authEnabled: true });
  await world.backUpOnly(['k']);
  await world.restoreOne({ as: 'copy' });
  await world.restoreOne({ as: 'open', replace: true });
  for (const keyspace of ['copy', 'open']) {
    assert.deepEqual(await usersOf(keyspace), ['root']);
    await assert.rejects(world.pairs({ keyspace }), { failure: 'userEmpty' });
    const login = world.call(Auth.methods.authenticate, { name: 'root' }, { keyspace });
    await assert.rejects(login, { failure: 'authFailed' });
  }
  assert.match(world.notices.join(), /--with-users/);
  await world.restoreOne({ as: 'twin', withUsers: true });
  assert.deepEqual(await usersOf('twin'), ['fired', 'root']);
});

test('a restore opens a keyspace released, and gives no owner what a former one had', async () => {
  const world = await start();
  const first = { uid: 'first', firstUid: 'first', released: false };
  await world.create('k');
  await world.call(Auth.methods.userAdd, { name: 'former', options: { noPassword: true } });
  await world.configure({ owner: first });
  await world.backUp();
  const target = await start(world.store);
  await target.restore();
  assert.deepEqual((await target.status()).owner, { ...first, released: true });
  assert.match(target.notices.join(), /--disown/);
  assert.equal((await target.configure({ owner: null })).owner, undefined);
  await world.restoreOne({ as: 'copy' });
  assert.equal((await world.status('copy')).owner, undefined);

  await world.remove('k');
  await world.create('k');
  await world.configure({ owner: { ...first, uid: 'second', firstUid: 'second' } });
  await assert.rejects(world.restoreOne({ replace: true }), /data of an earlier keyspace k/);
  const adopter = { ...first, uid: 'second' };
  await world.configure({ owner: adopter });
  await world.restoreOne({ replace: true });
  assert.partialDeepStrictEqual(await world.status(), { owner: adopter, auth: { users: 0 } });
  await world.configure({ owner: first });
  await world.restoreOne({ replace: true });
  assert.partialDeepStrictEqual(await world.status(), { owner: first, auth: { users: 1 } });
});

test('a keyspace with an owner starts above the revisions of an older one', async () => {
  const world = await start();
  const owner = { uid: 'first', firstUid: 'first', released: false };
  const create = (name: string) =>
    world.admin((keyspaces) => keyspaces.create({ name, owner }, world.limit()));
  const older = await create('k');
  assert.deepEqual(older.owner, owner);
  assert.ok(older.revision > 1e12 && older.revision < 1e14, `${older.revision}`);
  await world.put('key', 'value');
  const { revision } = await world.status();
  assert.ok((await create('target')).revision > revision);
  await world.remove('k');
  assert.ok((await create('k')).revision > revision);
});

test('a read-only keyspace is restored read-only, except as a copy or in place', async () => {
  const world = await start();
  await world.create('k');
  await world.put('key', 'value');
  const tag = await world.configTag();
  await world.configure({ readOnly: true });
  await world.backUp();
  const target = await start(world.store);
  await target.restore();
  assert.deepEqual([(await target.status()).readOnly, await target.pairs()], [true, ['key=value']]);
  assert.match(target.notices.join(), /--no-read-only/);
  assert.notEqual(await world.configTag(), tag);

  await world.remove('k');
  const beforeOpening = world.intercepted(async (method) => {
    if (method !== 'open') return;
    assert.equal((await world.context.keyspaces.status('k', world.limit())).readOnly, true);
  });
  await world.restoreOne({ keyspaces: beforeOpening });
  await world.restoreOne({ as: 'copy' });
  assert.equal((await world.status()).readOnly, true);
  assert.equal((await world.status('copy')).readOnly, false);
  await world.configure({ readOnly: false });
  await world.restoreOne({ replace: true });
  assert.equal((await world.status()).readOnly, false);
  assert.match(world.notices.at(-1) ?? '', /keeps its settings .*The backup has .*read-only/);
});

test('a replacement says which users and client authorities it does not restore', async () => {
  const world = await start();
  const notesOfReplacing = async (): Promise<string> => {
    world.notices.length = 0;
    await world.restoreOne({ replace: true });
    return world.notices.join('\n');
  };
  await world.create('k');
  await world.configure({ authEnabled: true, clientAuthorities: AUTHORITY.cert });
  await world.backUpOnly(['k']);
  await world.remove('k');
  await world.restoreOne();
  assert.equal(await notesOfReplacing(), '');
  await world.configure({ authEnabled: false });
  assert.match(await notesOfReplacing(), /keeps its users and roles/);
  await world.configure({ clientAuthorities: OTHER_AUTHORITY.cert });
  assert.match(await notesOfReplacing(), /keeps its client authorities/);
});

test('a keyspace remembers every finished restore, across a restart and in its backups', async () => {
  const world = await start();
  await world.create('k');
  await world.backUpOnly(['k']);
  const tag = await world.configTag();
  await world.restoreOne({ ...ROLLBACK, restoreId: 'first' });
  assert.notEqual(await world.configTag(), tag);
  await world.restoreOne({ ...ROLLBACK, restoreId: 'second' });
  const keyspaces = world.intercepted(failing('open'));
  await assert.rejects(world.restoreOne({ ...ROLLBACK, restoreId: 'unfinished', keyspaces }));
  await world.restoreOne({ replace: true });
  await world.put('key', 'newer');
  await world.backUp();
  for (const name of ['n1', 'n2', 'n3']) await world.cluster.restart(name);

  const [cluster, keyspace] = [await start(world.store), await start(world.store)];
  await cluster.restore();
  await keyspace.create('k');
  await keyspace.restoreOne({ replace: true });
  for (const one of [world, cluster, keyspace]) {
    assert.deepEqual((await one.status()).restores, ['first', 'second']);
    await one.put('key', 'newest');
    await assert.rejects(one.restoreOne({ ...ROLLBACK, restoreId: 'first' }), RESTORED_EARLIER);
    assert.deepEqual(await one.pairs(), ['key=newest']);
  }

  await world.restoreOne({ as: 'copy' });
  await world.remove('k');
  await world.create('k');
  for (const name of ['copy', 'k']) assert.equal((await world.status(name)).restores, undefined);
  // The backup has this id, but the new keyspace has not been restored with it.
  await world.restoreOne({ ...ROLLBACK, restoreId: 'first' });
  assert.deepEqual(await world.pairs(), ['key=newer']);
});

test('a keyspace forgets its oldest restores first', async () => {
  const { admin, status } = await start();
  const restores = Array.from({ length: RESTORES_MAX }, (_, index) => `id-${index}`);
  const from = { source: 'keyspace k of backup b (0) for last', revision: 1 };
  await admin((keyspaces, limit) => keyspaces.create({ name: 'k', from, restores }, limit));
  await admin((keyspaces, limit) => keyspaces.open({ name: 'k', ...from }, limit));
  assert.deepEqual((await status()).restores, [...restores.slice(1), 'last']);
  for (const request of [
    { restores },
    { from, restores: ['a b'] },
    { from, clientAuthorities: 'x' },
  ])
    await assert.rejects(
      admin((keyspaces, limit) => keyspaces.create({ name: 'other', ...request }, limit)),
      { code: 'INVALID_ARGUMENT' },
    );
});

test('the last restore before cluster version 18 is remembered after it', async () => {
  const version = { supportedVersion: INHERITANCE_VERSION - 1 };
  const world = await start(newStore(), version);
  await world.create('k');
  await world.configure({ clientAuthorities: AUTHORITY.cert });
  await world.backUpOnly(['k']);
  for (const restoreId of ['first', 'second']) await world.restoreOne({ ...ROLLBACK, restoreId });
  const empty = await start(world.store, version);
  await assert.rejects(empty.restoreOne(), { code: 'UNSUPPORTED' });
  assert.deepEqual(await empty.phases(), []);

  version.supportedVersion = INHERITANCE_VERSION;
  for (const name of [...world.cluster.members.keys()]) await world.cluster.restart(name);
  await world.cluster.run(10_000);
  const { keyspaces } = world.cluster.member('n4').node.etcd;
  await world.restoreOne({ ...ROLLBACK, restoreId: 'third', keyspaces });
  assert.deepEqual((await world.status()).restores, ['second', 'third']);
});
