// What a keyspace tells clients and monitors about its members, its leader and its space.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { every } from '../../../src/lib/kernel/clock.ts';
import { Election } from '../../../src/lib/wire/gen/etcd/election_pb.ts';
import { Lock } from '../../../src/lib/wire/gen/etcd/lock_pb.ts';
import {
  AlarmType,
  Auth,
  Cluster,
  KV,
  Lease,
  Maintenance,
  Watch,
} from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import type { EtcdListener } from '../../../src/node/config/etcd-listen.ts';
import { clusterIdentity } from '../../../src/node/features/etcd/client/auth-copies.ts';
import { CallOpener } from '../../../src/node/features/etcd/server/open-call.ts';
import { probeRoutes } from '../../../src/node/features/etcd/server/probe-routes.ts';
import { KeyspaceMachine } from '../../../src/node/features/etcd/state/keyspace-machine.ts';
import { NO_METER } from '../../../src/node/server/request-metrics.ts';
import { Query } from '../../../src/node/server/routes/input/query.ts';
import { openAccess } from '../../../src/node/server/testing/open-access.ts';
import { ALL, startKeyspaces, type Target } from './keyspace-cluster.ts';
import type { NodeCluster } from './node-cluster.ts';

const NO_LEADER = { message: 'etcdserver: no leader' };
const { status, alarm } = Maintenance.methods;
const { memberList } = Cluster.methods;
const key = utf8('a');

/** The status and the body of a probe on a port that is bound to `k`. */
async function probe(cluster: NodeCluster, name: string, url: string): Promise<string> {
  const { node, clock } = cluster.member(name);
  const boundKeyspaces = new Map([[2379, 'k']]);
  const opener = new CallOpener({ ...node.etcd, clock, access: openAccess(), boundKeyspaces });
  const metricsText = async () => ({ contentType: 'text/plain', body: '' });
  const [rawPath = '', query = ''] = url.split('?');
  const routes = probeRoutes({
    ...node.etcd,
    health: () => node.admin.health(),
    opener,
    metricsText,
  });
  const route = routes.find(({ path }) => path === rawPath);
  assert.ok(route);
  const socket = { localPort: 2379, remoteAddress: '127.0.0.1' };
  const context = {
    deadline: Number.POSITIVE_INFINITY,
    signal: new AbortController().signal,
    credential: opener.credentialOf(socket, {}),
  };
  const request = { rawPath, params: {}, socket, headers: {}, body: key, context, audit() {} };
  const response = route.handle({ ...request, query: Query.parse(query), meter: NO_METER });
  const { status: code, body } = await cluster.settle(Promise.resolve(response));
  return `${code} ${body}`;
}

test('MemberList has every address that selects the keyspace, and no other', async () => {
  const listeners: Record<string, readonly EtcdListener[]> = {
    n1: [{ host: '10.0.0.1', port: 2379, keyspace: 'k' }],
    n2: [
      { host: '10.0.0.2', port: 2379, keyspace: 'other' },
      { host: '0.0.0.0', port: 2381, keyspace: 'k' },
    ],
    n3: [{ host: '127.0.0.1', port: 2379, keyspace: 'k' }],
  };
  const configOf = (name: string) => ({
    httpAdvertise: `${name}:8080`,
    etcdListen: listeners[name] ?? [],
    ...(name === 'n4' && { roles: { isProphet: false, isData: false } }),
  });
  const { cluster, create, call } = await startKeyspaces({}, { configOf });
  for (const name of ['k', 'default']) await create(name);
  const urls = async (target: Target) => {
    const { members } = await call(memberList, {}, { node: 'n1', ...target });
    return members.flatMap(({ clientURLs }) => clientURLs).sort();
  };
  const bound = ['http://10.0.0.1:2379', 'http://n2:2381'];
  const clientPorts = ['http://n1:8080', 'http://n2:8080', 'http://n3:8080'];
  const viaService = { node: 'n4', origin: 'http://k-etcd:2379' };
  assert.deepEqual(await urls(viaService), [bound[0], viaService.origin, bound[1]]);
  assert.deepEqual(await urls({ origin: 'http://n1:8080', keyspaceHeader: 'k' }), clientPorts);
  assert.deepEqual(await urls({ origin: 'http://proxy:80', keyspace: 'default' }), clientPorts);
  const local = { node: 'n3', origin: 'http://127.0.0.1:2379' };
  assert.deepEqual(await urls(local), [bound[0], local.origin, bound[1]]);
  // No call has made n1 ask for the ports of n2 yet.
  cluster.kill('n2');
  assert.deepEqual(await urls({ origin: 'http://10.0.0.1:2379' }), bound);
  const forwarded = 'http://proxy:80';
  assert.deepEqual(await urls({ origin: forwarded }), [...bound, forwarded]);
});

test('a node without replicas learns which host names count, and then needs no quorum', async () => {
  const { cluster, create } = await startKeyspaces();
  for (const name of ['k', 'other']) await create(name);
  const { hosts } = cluster.member('n4').node.etcd;
  const check = (rival: string) =>
    cluster.settle(hosts.check({ keyspace: 'k', identity: undefined, rival }));
  await assert.rejects(check('other'), { code: 'INVALID_ARGUMENT' });
  for (const name of ['later', 'balancer']) await check(name);
  await create('later');
  await cluster.run(3000);
  await assert.rejects(check('later'), { code: 'INVALID_ARGUMENT' });
  cluster.isCut = () => true;
  await check('balancer');
});

test('without a quorum, a node says so, whether it has a replica or not', async () => {
  const { cluster, create, call, put, pairs, stream } = await startKeyspaces();
  await create('k');
  const revision = await put('a', '1');
  const { ID } = await call(Lease.methods.leaseGrant, { TTL: 600 });
  const nodes = ['n1', 'n4'];
  const idle = [];
  for (const node of nodes) {
    assert.match(await probe(cluster, node, '/health'), /^200/);
    assert.match(await probe(cluster, node, '/metrics'), /^etcd_server_has_leader 1$/m);
    const renewals = stream(Lease.methods.leaseKeepAlive, { node, requiresLeader: true });
    renewals.send({ ID });
    const observer = stream(Election.methods.observe, { node, requiresLeader: true });
    observer.send({ name: key });
    await cluster.until(() => renewals.responses.length > 0, 'the lease is renewed');
    idle.push(renewals.ended, observer.ended);
  }
  const patient = stream(Lease.methods.leaseKeepAlive, { node: 'n1' });
  cluster.isCut = ({ from, to }) => /n2|n3/.test(from + to);
  const cutAt = cluster.scheduler.now();
  for (const ended of idle) await assert.rejects(cluster.settle(ended), NO_LEADER);
  assert.ok(cluster.scheduler.now() - cutAt < 8000);

  for (const node of nodes) {
    const startedAt = cluster.scheduler.now();
    const target = { node, requiresLeader: true };
    await assert.rejects(put('a', '2', target), NO_LEADER);
    await assert.rejects(pairs(target), NO_LEADER);
    await assert.rejects(cluster.settle(stream(Watch.methods.watch, target).ended), NO_LEADER);
    await assert.rejects(cluster.settle(stream(Lock.methods.lock, target).ended), NO_LEADER);
    const { header, leader, errors } = await call(status, {}, { node });
    assert.deepEqual([header?.revision, leader, errors], [revision, 0n, [NO_LEADER.message]]);
    assert.equal(
      (await call(memberList, {}, { node, keyspaceHeader: 'k' })).header?.revision,
      revision,
    );
    assert.match(await probe(cluster, node, '/health'), /^503 .*"RAFT NO LEADER"/);
    assert.match(await probe(cluster, node, '/health?serializable=true'), /^200/);
    assert.match(await probe(cluster, node, '/metrics'), /^etcd_server_has_leader 0$/m);
    assert.ok(cluster.scheduler.now() - startedAt < 2500);
    const { members } = await call(memberList, { linearizable: true }, { node, timeoutMs: 500 });
    assert.ok(members.length > 0);
  }

  cluster.isCut = () => false;
  assert.deepEqual(await pairs(), ['a=1']);
  patient.send({ ID });
  await cluster.until(() => patient.responses.length > 0, 'the patient stream still works');
  for (const node of nodes) {
    await put('a', '3', { node, requiresLeader: true });
    assert.deepEqual((await call(status, {}, { node })).errors, []);
  }
});

test('without a quorum, a node checks Status against the users that it last saw', async () => {
  const { cluster, admin, create, call, put } = await startKeyspaces();
  await create('k');
  await admin((keyspaces, limit) => keyspaces.configure({ name: 'k', authEnabled: true }, limit));
  const user = { identity: clusterIdentity(() => true) };
  await put('a', '1', user);
  cluster.isCut = ({ from, to }) => /n2|n3/.test(from + to);
  assert.deepEqual((await call(status, {}, user)).errors, [NO_LEADER.message]);
  assert.ok((await call(memberList, {}, user)).members.length > 0);
  await assert.rejects(call(status, {}), { failure: 'userEmpty' });
});

test("a stranger's logins to unknown keyspaces do not lock out a user of the cluster", async () => {
  const { cluster, admin, create, begin, put } = await startKeyspaces();
  await create('k');
  await admin((keyspaces, limit) => keyspaces.configure({ name: 'k', authEnabled: true }, limit));
  const errors = new Set<string>();
  const flood = every(cluster.member('n4').clock, 1, () => {
    for (let at = 0; at < 130; at += 1)
      begin(Auth.methods.authenticate, {}, { keyspace: `unknown-${at}` }).catch(({ code }) =>
        errors.add(code),
      );
  });
  await cluster.run(5);
  await put('a', '1', { identity: clusterIdentity(() => true) }).finally(() => flood.cancel());
  assert.ok(errors.has('OVERLOADED'));
});

test('a call that requires a leader waits out a failover', async () => {
  const { cluster, native, create, put, stream } = await startKeyspaces();
  await create('k');
  await native.lead('n1');
  const streams = ['n2', 'n4'].map((node) =>
    stream(Lease.methods.leaseKeepAlive, { node, requiresLeader: true }),
  );
  await cluster.run(100);
  cluster.kill('n1');
  for (const node of ['n2', 'n4']) await put('a', '1', { node, requiresLeader: true });
  await cluster.run(5000);
  for (const { send } of streams) send({ ID: 1n });
  const isOver = await Promise.race([
    ...streams.map(({ ended }) => ended),
    Promise.resolve('open'),
  ]);
  assert.equal(isOver, 'open');
});

test('a leader that applies a long command still counts as a leader', async (t) => {
  const { cluster, create, begin, call, watch } = await startKeyspaces();
  await create('k');
  const watches = [
    await watch(ALL, { node: 'n2', requiresLeader: true }),
    await watch(ALL, { node: 'n4', requiresLeader: true }),
  ];
  await cluster.run(500);
  const { clock } = cluster.member('n1');
  // Each slice of the command takes simulated time.
  t.mock.method(Object.getPrototypeOf(clock), 'soon', function (this: typeof clock, run: never) {
    this.after(10, run);
  });
  const { apply } = KeyspaceMachine.prototype;
  let isBusy = true;
  t.mock.method(KeyspaceMachine.prototype, 'apply', function* (this: never, ...args: never[]) {
    while (isBusy) yield 1e9;
    return yield* Reflect.apply(apply, this, args);
  });
  const written = begin(KV.methods.put, { key });
  await cluster.run(200);
  assert.deepEqual((await call(status, {})).errors, []);
  assert.match(await probe(cluster, 'n4', '/health'), /^200/);
  watches[0]?.send({ requestUnion: { case: 'progressRequest', value: {} } });
  await cluster.run(15_000);
  isBusy = false;
  await cluster.settle(written);
  await cluster.run(1000);
  assert.equal(await Promise.race([...watches.map(({ ended }) => ended), 'open']), 'open');
  for (const { events } of watches) assert.equal(events().length, 1);
});

test('a full keyspace has the alarm NOSPACE until it has space again', async () => {
  const { cluster, create, call, put } = await startKeyspaces();
  await create('k', { quotaBytes: 2 ** 20, retentionMs: 0 });
  const value = new Uint8Array(600_000);
  await put('a', value);
  assert.deepEqual((await call(alarm, {})).alarms, []);
  await assert.rejects(put('b', value), /database space exceeded/);
  const { leader, errors } = await call(status, {});
  assert.deepEqual(errors, [`memberID:${leader} alarm:NOSPACE`]);
  assert.deepEqual((await call(alarm, {})).alarms, [
    { memberID: leader, alarm: AlarmType.NOSPACE },
  ]);
  assert.deepEqual((await call(alarm, { alarm: AlarmType.CORRUPT })).alarms, []);
  for (const url of ['/health', '/health?serializable=true'])
    assert.match(await probe(cluster, 'n1', url), /^503 .*"ALARM NOSPACE"/);
  assert.match(await probe(cluster, 'n1', '/health?exclude=CORRUPT&exclude=NOSPACE'), /^200/);
  const metrics = await probe(cluster, 'n1', '/metrics');
  assert.match(metrics, /^etcd_server_quota_backend_bytes 1048576$/m);
  assert.match(metrics, /^etcd_mvcc_db_total_size_in_bytes 600\d{3}$/m);

  await call(KV.methods.deleteRange, ALL);
  await call(KV.methods.compact, { revision: await put('c', '') });
  await assert.rejects(put('b', value), /database space exceeded/);
  await cluster.run(10_000);
  assert.deepEqual((await call(alarm, {})).alarms, []);
  assert.match(await probe(cluster, 'n1', '/health'), /^200/);
});
