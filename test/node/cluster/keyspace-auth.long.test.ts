// The users and roles of a keyspace, below gRPC. Node n4 has no replica, and the others have one.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { prefixEnd, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { Permission_Type } from '../../../src/lib/wire/gen/etcd/auth_pb.ts';
import { Election } from '../../../src/lib/wire/gen/etcd/election_pb.ts';
import { Lock } from '../../../src/lib/wire/gen/etcd/lock_pb.ts';
import {
  AlarmRequest_AlarmAction,
  Auth,
  Cluster,
  KV,
  Lease,
  Maintenance,
  type RequestOpInit,
  TxnRequest,
} from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { ALL, pairsOf, startKeyspaces, type Target } from './keyspace-cluster.ts';

const { READ, WRITE, READWRITE } = Permission_Type;
const NODES = ['n1', 'n2', 'n3', 'n4'];
const DENIED = { failure: 'permissionDenied' };
const { range, put, deleteRange, txn, compact } = KV.methods;
const auth = Auth.methods;
const { cluster, admin, begin, call, withHash, stream, watch } = await startKeyspaces();

const key = (name: string) => ({ key: utf8(name) });
const prefix = (name: string) => ({ key: utf8(name), rangeEnd: prefixEnd(utf8(name)) });

let keyspaces = 0;
/** Alice may read and write `a/`, read `r/`, and write `w/`. */
async function startTenant() {
  keyspaces += 1;
  const keyspace = `k${keyspaces}`;
  await admin((service, limit) => service.create({ name: keyspace }, limit));
  const owner: Target = { keyspace, identity: undefined };
  const grant = (permType: Permission_Type, keys: object) =>
    call(auth.roleGrantPermission, { name: 'app', perm: { permType, ...keys } }, owner);
  const revoke = (keys: object) => call(auth.roleRevokePermission, { role: 'app', ...keys }, owner);
  const logIn = async (name: string, password: string): Promise<Target> => {
    const { token } = await withHash(auth.authenticate, { name, password }, { keyspace });
    return { keyspace, token };
  };
  await withHash(auth.userAdd, { name: 'alice', password: 'secret' }, owner);
  await call(auth.roleAdd, { name: 'app' }, owner);
  await call(auth.userGrantRole, { user: 'alice', role: 'app' }, owner);
  await grant(READWRITE, prefix('a/'));
  await grant(READ, prefix('r/'));
  await grant(WRITE, prefix('w/'));
  const configure = (authEnabled: boolean) =>
    admin((service, limit) => service.configure({ name: keyspace, authEnabled }, limit));
  await configure(true);
  return {
    keyspace,
    owner,
    grant,
    revoke,
    logIn,
    configure,
    alice: await logIn('alice', 'secret'),
  };
}

test('a permission applies to every branch, comparison and previous value', async () => {
  const { alice, owner } = await startTenant();
  const nested = (request: RequestOpInit['request']) =>
    ({ case: 'requestTxn', value: TxnRequest.encode({ failure: [{ request }] }) }) as const;
  const forbidden: RequestOpInit['request'][] = [
    { case: 'requestRange', value: key('w/1') },
    { case: 'requestRange', value: { ...key('a/'), rangeEnd: Uint8Array.of(0) } },
    { case: 'requestPut', value: key('r/1') },
    { case: 'requestPut', value: { ...key('w/1'), prevKv: true } },
    { case: 'requestDeleteRange', value: prefix('r/') },
    { case: 'requestDeleteRange', value: { ...prefix('w/'), prevKv: true } },
    { case: 'requestTxn', value: TxnRequest.encode({ compare: [key('w/1')] }) },
  ];
  for (const request of forbidden) {
    await assert.rejects(call(txn, { success: [{ request }] }, alice), DENIED);
    await assert.rejects(call(txn, { failure: [{ request: nested(request) }] }, alice), DENIED);
  }
  await assert.rejects(call(put, { ...key('w/1'), prevKv: true }, alice), DENIED);
  await assert.rejects(call(compact, { revision: 1 }, alice), DENIED);
  assert.equal((await call(range, ALL, owner)).header?.revision, 1);

  await call(put, key('w/1'), alice);
  await call(put, { ...key('a/1'), value: utf8('one') }, alice);
  const { prevKvs } = await call(deleteRange, { ...prefix('a/'), prevKv: true }, alice);
  assert.deepEqual(pairsOf(prevKvs), ['a/1=one']);
});

test('a change of permissions applies to the next call on every node', async () => {
  const { alice, grant, revoke } = await startTenant();
  const calls = [
    (at: Target) => call(range, key('x/1'), at),
    (at: Target) => call(range, { ...prefix('x/'), serializable: true }, at),
    (at: Target) => call(txn, { compare: [key('x/1')] }, at),
    (at: Target) => call(put, key('x/1'), at),
    (at: Target) => cluster.settle(Promise.all([1, 2, 3].map(() => begin(put, key('x/1'), at)))),
  ];
  for (const node of NODES) {
    for (const one of calls) {
      await grant(READWRITE, prefix('x/'));
      await one({ ...alice, node });
      await revoke(prefix('x/'));
      await assert.rejects(one({ ...alice, node }), DENIED);
    }
  }
});

test('a token ends with its password, its user and authentication, on every node', async () => {
  const { keyspace, owner, logIn, configure } = await startTenant();
  const endings = [
    () => withHash(auth.userChangePassword, { name: 'alice', password: 'secret' }, owner),
    () => configure(false).then(() => configure(true)),
    () => call(auth.userDelete, { name: 'alice' }, owner),
  ];
  for (const end of endings) {
    const alice = await logIn('alice', 'secret');
    for (const node of NODES) await call(put, key('a/1'), { ...alice, node });
    await end();
    const invalid = { failure: 'invalidToken' };
    for (const node of ['n1', 'n4'])
      await assert.rejects(call(range, key('a/1'), { ...alice, node }), invalid);
    for (const node of NODES)
      await assert.rejects(call(put, key('a/1'), { ...alice, node }), invalid);
  }
  await assert.rejects(logIn('alice', 'secret'), { failure: 'authFailed' });
  await assert.rejects(call(put, key('a/1'), { keyspace }), { failure: 'userEmpty' });
});

test('a node that has not seen AuthEnable serves no anonymous call', async () => {
  const { keyspace, configure } = await startTenant();
  const calls = [
    (at: Target) => call(range, key('a/1'), at),
    (at: Target) => call(range, ALL, at),
    (at: Target) => call(put, key('a/1'), at),
    (at: Target) => call(Lease.methods.leaseGrant, { TTL: 60 }, at),
    (at: Target) => call(Lease.methods.leaseLeases, {}, at),
    (at: Target) => call(Maintenance.methods.status, {}, at),
    (at: Target) => call(Maintenance.methods.alarm, {}, at),
    (at: Target) => call(Maintenance.methods.defragment, {}, at),
    (at: Target) => call(Cluster.methods.memberList, {}, at),
    (at: Target) => call(auth.userList, {}, at),
  ];
  for (const node of ['n1', 'n4']) {
    for (const one of calls) {
      await configure(false);
      await cluster.run(500);
      await one({ keyspace, node });
      await configure(true);
      await cluster.run(500);
      await assert.rejects(one({ keyspace, node }), { failure: 'userEmpty' });
    }
  }
});

test('a replica that lags behind AuthEnable lists no members for an anonymous client', async () => {
  const { keyspace, owner, configure } = await startTenant();
  for (const node of ['n1', 'n2', 'n3']) {
    await configure(false);
    await cluster.run(500);
    cluster.isCut = ({ from, to }) => from === node || to === node;
    await call(auth.authEnable, {}, { ...owner, node: 'n4' });
    cluster.isCut = () => false;
    const members = call(Cluster.methods.memberList, { linearizable: true }, { keyspace, node });
    await assert.rejects(members, { failure: 'userEmpty' });
  }
});

test('an anonymous client cannot compact, use a lease, or open a stream', async () => {
  const { keyspace, owner } = await startTenant();
  const { leaseGrant, leaseRevoke, leaseKeepAlive, leaseTimeToLive } = Lease.methods;
  const anonymous = { failure: 'userEmpty' };
  const { ID } = await call(leaseGrant, { TTL: 600 }, owner);
  await assert.rejects(call(compact, { revision: 1 }, { keyspace }), anonymous);
  await assert.rejects(call(txn, {}, { keyspace }), anonymous);
  for (const lease of [{ ID }, { ID: ID + 1n }]) {
    await assert.rejects(call(leaseRevoke, lease, { keyspace }), anonymous);
    await assert.rejects(call(leaseTimeToLive, lease, { keyspace }), anonymous);
    const renewals = stream(leaseKeepAlive, { keyspace });
    renewals.send(lease);
    await assert.rejects(cluster.settle(renewals.ended), anonymous);
  }
  const snapshot = stream(Maintenance.methods.snapshot, { keyspace });
  snapshot.send({});
  await assert.rejects(cluster.settle(snapshot.ended), anonymous);
  const { responses, abort } = await watch(ALL, { keyspace });
  assert.match(responses[0]?.cancelReason ?? '', /user name is empty/);
  abort();
});

test('a token is worth nothing if it is altered, or for a new user of the same name', async () => {
  const { keyspace, owner, alice, logIn } = await startTenant();
  const invalid = { failure: 'invalidToken' };
  const [kind, name, user, time, signature] = (alice.token ?? '').split('.');
  for (const rest of [
    `${btoa('root').replaceAll('=', '')}.${time}.${signature}`,
    `${user}.${Number(time) + 1}.${signature}`,
    `${user}.${signature}`,
    `${user}.`,
    '.',
    '',
  ]) {
    const token = `${kind}.${name}.${rest}`;
    await assert.rejects(call(range, key('a/1'), { keyspace, token }), invalid);
  }
  await call(auth.userDelete, { name: 'alice' }, owner);
  await withHash(auth.userAdd, { name: 'alice', password: 'secret' }, owner);
  await assert.rejects(call(auth.userGet, { name: 'alice' }, alice), invalid);
  await call(auth.userGet, { name: 'alice' }, await logIn('alice', 'secret'));
});

test('a token is worth nothing in another keyspace, or in a successor', async () => {
  const [first, second] = [await startTenant(), await startTenant()];
  const invalid = { failure: 'invalidToken' };
  await assert.rejects(
    call(range, key('a/1'), { ...first.alice, keyspace: second.keyspace }),
    invalid,
  );

  const name = first.keyspace;
  const users = await admin((service, limit) => service.users(name, limit));
  await admin((service, limit) => service.delete(name, limit));
  await admin((service, limit) =>
    service.create({ name, from: { source: 's', revision: 9 } }, limit),
  );
  await admin((service, limit) => service.open({ name, source: 's', users }, limit));
  await assert.rejects(call(range, key('a/1'), first.alice), invalid);
  await call(range, key('a/1'), await first.logIn('alice', 'secret'));
});

test('a replacement keeps the users, and a deletion removes them', async () => {
  const { keyspace: name, owner, alice, revoke } = await startTenant();
  const users = await admin((service, limit) => service.users(name, limit));
  await revoke(prefix('r/'));
  const from = { source: 's', revision: 9 };
  await admin((service, limit) => service.create({ name, from, replace: true }, limit));
  await admin((service, limit) => service.open({ name, source: 's', users }, limit));
  await call(range, key('a/1'), alice);
  await assert.rejects(call(range, key('r/1'), alice), DENIED);

  await admin((service, limit) => service.delete(name, limit));
  await admin((service, limit) => service.create({ name }, limit));
  assert.deepEqual((await call(auth.userList, {}, owner)).users, []);
  await call(put, key('any'), { keyspace: name });
});

test("a lease with another user's keys cannot be used, ended or listed", async () => {
  const { alice, owner } = await startTenant();
  const { leaseGrant, leaseRevoke, leaseKeepAlive, leaseTimeToLive, leaseLeases } = Lease.methods;
  const { ID } = await call(leaseGrant, { TTL: 600 }, alice);
  await call(put, { ...key('a/1'), lease: ID }, alice);
  assert.equal((await call(leaseLeases, {}, alice)).leases.length, 1);
  await call(put, { ...key('secret'), lease: ID }, owner);

  await assert.rejects(call(put, { ...key('a/2'), lease: ID }, alice), DENIED);
  const attach = { request: { case: 'requestPut', value: { ...key('a/2'), lease: ID } } } as const;
  const nested = { case: 'requestTxn', value: TxnRequest.encode({ success: [attach] }) } as const;
  for (const one of [attach, { request: nested }])
    await assert.rejects(call(txn, { success: [one] }, alice), DENIED);
  await assert.rejects(call(leaseRevoke, { ID }, alice), DENIED);
  await assert.rejects(call(leaseTimeToLive, { ID, keys: true }, alice), DENIED);
  await assert.rejects(call(leaseLeases, {}, alice), DENIED);
  const renewals = stream(leaseKeepAlive, alice);
  renewals.send({ ID });
  await assert.rejects(cluster.settle(renewals.ended), DENIED);
  assert.equal((await call(leaseTimeToLive, { ID }, alice)).grantedTTL, 600);
});

test('locks, elections and snapshots need their permissions', async () => {
  const { alice, owner } = await startTenant();
  const ended = (rpc: Parameters<typeof stream>[0], request: object) => {
    const opened = stream(rpc, alice);
    opened.send(request as never);
    return cluster.settle(opened.ended);
  };
  await ended(Lock.methods.lock, { name: utf8('a/lock') });
  for (const name of [utf8('r/lock'), utf8('w/lock')]) {
    await assert.rejects(ended(Lock.methods.lock, { name }), DENIED);
    await assert.rejects(ended(Election.methods.campaign, { name }), DENIED);
  }
  const name = utf8('w/lock');
  await assert.rejects(ended(Election.methods.observe, { name }), DENIED);
  await assert.rejects(call(Election.methods.leader, { name }, alice), DENIED);
  await assert.rejects(call(Lock.methods.unlock, key('r/lock/1'), alice), DENIED);
  await assert.rejects(ended(Maintenance.methods.snapshot, {}), DENIED);
  await assert.rejects(ended(KV.methods.rangeStream, ALL), DENIED);
  assert.equal((await call(range, ALL, owner)).count, 1);
});

test('a released keyspace ends its logins, and a takeover erases the passwords', async () => {
  const { keyspace, owner, alice, logIn, configure } = await startTenant();
  const change = (uid: string, released: boolean, revokeLogins = false) => {
    const changes = { owner: { uid, firstUid: 'first', released }, revokeLogins };
    return admin((service, limit) => service.configure({ name: keyspace, ...changes }, limit));
  };
  await change('first', false);
  const { responses, abort } = await watch(prefix('a/'), { ...alice, node: 'n4' });
  await change('first', true);
  await cluster.until(() => responses.at(-1)?.canceled === true, 'the watch ends');
  abort();
  for (const node of NODES)
    await assert.rejects(call(range, key('a/1'), { ...alice, node }), { failure: 'invalidToken' });
  await assert.rejects(logIn('alice', 'secret'), { failure: 'authFailed' });
  await change('first', false);
  await call(range, key('a/1'), await logIn('alice', 'secret'));

  await change('second', false, true);
  await configure(true);
  await assert.rejects(call(range, key('a/1'), alice), { failure: 'invalidToken' });
  for (const password of ['secret', ''])
    await assert.rejects(logIn('alice', password), { failure: 'authFailed' });
  assert.deepEqual((await call(auth.userGet, { name: 'alice' }, owner)).roles, ['app']);
});

test('a watch gets no event that follows the revocation of its permission', async () => {
  for (const node of ['n2', 'n4']) {
    const { alice, owner, revoke } = await startTenant();
    const reason = 'rpc error: code = PermissionDenied desc = etcdserver: permission denied';
    const rejected = await watch({ ...key('r/'), rangeEnd: Uint8Array.of(0) }, { ...alice, node });
    assert.equal(rejected.responses[0]?.cancelReason, reason);
    const [kept, prompt, slow] = [
      await watch(prefix('a/'), { ...alice, node }),
      await watch(prefix('r/'), { ...alice, node }),
      await watch(prefix('r/'), { ...alice, node }),
    ];
    const resume = slow.stall();
    await call(put, key('r/before'), owner);
    await cluster.until(() => prompt.events().length === 1, 'the first event arrives');
    await revoke(prefix('r/'));
    for (const name of ['r/after', 'a/after']) await call(put, key(name), owner);
    await cluster.until(() => kept.events().length === 1, 'the other watch goes on');
    resume();
    for (const { responses, events } of [prompt, slow]) {
      await cluster.until(() => responses.at(-1)?.canceled === true, 'the watch ends');
      assert.equal(responses.at(-1)?.cancelReason, reason);
      assert.ok(!pairsOf(events().flatMap(({ kv }) => kv ?? [])).includes('r/after='));
    }
    for (const one of [rejected, kept, prompt, slow]) one.abort();
  }
});

test('the permission for one key covers no range that starts there', async () => {
  const { alice, grant } = await startTenant();
  await grant(READWRITE, key('one'));
  const exact = await watch(key('one'), alice);
  assert.equal(exact.responses[0]?.canceled, false);
  exact.abort();
  for (const keys of [{ ...key('one'), rangeEnd: Uint8Array.of(0) }, prefix('one'), ALL]) {
    await assert.rejects(call(range, keys, alice), DENIED);
    await assert.rejects(call(deleteRange, keys, alice), DENIED);
    const { responses, abort } = await watch(keys, alice);
    assert.match(responses[0]?.cancelReason ?? '', /permission denied/);
    abort();
  }
});

test('a missing or empty permission cannot be granted', async () => {
  const { owner, grant } = await startTenant();
  const missing = call(auth.roleGrantPermission, { name: 'app' }, owner);
  await assert.rejects(missing, { failure: 'permissionNotGiven' });
  for (const keys of [key(''), { ...key('b'), rangeEnd: utf8('a') }])
    await assert.rejects(grant(READ, keys), { failure: 'invalidAuthManagement' });
});

test('only root manages users, and a user sees only its own roles', async () => {
  const { alice, owner, logIn } = await startTenant();
  await assert.rejects(call(auth.userGrantRole, { user: 'alice', role: 'root' }, alice), DENIED);
  await assert.rejects(call(auth.userAdd, { name: 'eve', password: 'x' }, alice), DENIED);
  await assert.rejects(call(auth.authDisable, {}, alice), DENIED);
  await assert.rejects(call(auth.userGet, { name: 'root' }, alice), DENIED);
  assert.deepEqual((await call(auth.userGet, { name: 'alice' }, alice)).roles, ['app']);
  assert.equal((await call(auth.roleGet, { role: 'app' }, alice)).perm.length, 3);

  // The administrator's `root` has no password until it gets one.
  await assert.rejects(logIn('root', ''), { failure: 'authFailed' });
  await withHash(auth.userChangePassword, { name: 'root', password: 'toor' }, owner);
  const root = await logIn('root', 'toor');
  assert.deepEqual((await call(auth.userList, {}, root)).users, ['alice', 'root']);
  for (const start of ['$2a$15$.', '$2a$03$.', '$2a$10$']) {
    const hashedPassword = btoa(`${start}${'.'.repeat(52)}`);
    const changing = call(auth.userChangePassword, { name: 'alice', hashedPassword }, root);
    await assert.rejects(changing, /must be valid, and its cost/);
  }
});

test('only root disarms an alarm', async () => {
  const { alice, owner } = await startTenant();
  const disarm = { action: AlarmRequest_AlarmAction.DEACTIVATE };
  await assert.rejects(call(Maintenance.methods.alarm, disarm, alice), DENIED);
  await call(Maintenance.methods.alarm, disarm, owner);
  await call(Maintenance.methods.alarm, {}, alice);
});

test('as in etcd, the caller is checked before a TTL or a hash', async () => {
  const { keyspace, alice, owner } = await startTenant();
  const granted = call(Lease.methods.leaseGrant, { TTL: 1e10 }, { keyspace });
  await assert.rejects(granted, { failure: 'userEmpty' });
  const change = (name: string, at: Target) =>
    call(auth.userChangePassword, { name, hashedPassword: 'not base64' }, at);
  await assert.rejects(change('alice', alice), DENIED);
  await assert.rejects(change('bob', owner), { failure: 'userNotFound' });
  await assert.rejects(change('alice', owner), { failure: 'noPasswordUser' });
});

test('a user without a password cannot log in, even after it is given one', async () => {
  const { owner, logIn } = await startTenant();
  await call(auth.userAdd, { name: 'bob', options: { noPassword: true } }, owner);
  await withHash(auth.userChangePassword, { name: 'bob', password: 'secret' }, owner);
  for (const password of ['', 'secret'])
    await assert.rejects(logIn('bob', password), { failure: 'noPasswordUser' });
});

test('as in etcd, a password has no minimum length', async () => {
  const { owner, logIn } = await startTenant();
  await withHash(auth.userAdd, { name: 'bob', password: 'x' }, owner);
  await logIn('bob', 'x');
  await assert.rejects(logIn('bob', ''), { failure: 'authFailed' });
});

test('users count against the quota and their own limit, which never block a revocation', async () => {
  const { keyspace: name, grant, revoke } = await startTenant();
  const large = (at: number) => key(`${at}`.padEnd(400_000, 'x'));
  for (const at of [1, 2]) await grant(READ, large(at));
  await assert.rejects(grant(READ, large(3)), { failure: 'authTooLarge' });
  const status = await admin((service, limit) =>
    service.configure({ name, quotaBytes: 65_536 }, limit),
  );
  assert.ok(status.sizeBytes > 800_000);
  assert.deepEqual(status.auth, { enabled: true, users: 2, roles: 1, clientAuthorities: [] });
  await assert.rejects(grant(READ, key('small')), { failure: 'noSpace' });
  for (const at of [1, 2]) await revoke(large(at));
  await grant(READ, key('small'));
});

test('users and tokens outlast a restart of all nodes', async () => {
  const { alice } = await startTenant();
  for (const node of NODES) await cluster.restart(node);
  await call(put, key('a/1'), alice);
  await assert.rejects(call(put, key('r/1'), alice), DENIED);
});

test('a login to a keyspace that does not exist yet lets the client go on', async () => {
  const login = call(auth.authenticate, { name: 'a', password: 'b' }, { keyspace: 'default' });
  await assert.rejects(login, { failure: 'authNotEnabled' });
});
