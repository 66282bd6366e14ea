// etcd's Go client ends a watch permanently unless its stream, and the login before it, fail with
// UNAVAILABLE. The text must be none of etcd's for a login, and not `no leader` for a stream.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Auth, KV, Lease, Watch } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { startEtcdListener } from './etcd-listener.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';

const LOGIN = { name: 'root', password: 'secret' };
const CREATE = { requestUnion: { case: 'createRequest', value: ALL } } as const;
const retried = (text: string) => ({ code: 14, text: `etcdserver: ${text}: try again` });

test('a full node tells logins, watches and renewals to try again', async (t) => {
  const world = await startKeyspaces();
  await world.create('k');
  const limits = { requestsInFlightMax: 1 };
  const { admission, eventually, open } = await startEtcdListener(t, world, limits);
  admission.openClient(() => {}, 'k').enter(0);
  const calls = [
    open(Auth.methods.authenticate, LOGIN),
    open(Watch.methods.watch, CREATE),
    open(Lease.methods.leaseKeepAlive, { ID: 1n }),
    open(KV.methods.range, ALL),
  ];
  await eventually('all fail', () => calls.every(({ status }) => status !== undefined));
  const busy = retried('too many requests');
  assert.deepEqual(
    calls.map(({ status }) => status),
    [busy, busy, busy, { code: 8, text: 'etcdserver: too many requests' }],
  );
});

test('only a client that requires a leader gets `no leader` for a login or a renewal', async (t) => {
  const world = await startKeyspaces();
  await world.create('k');
  await world.put('key', 'value');
  const { eventually, open } = await startEtcdListener(t, world);
  for (const name of ['n1', 'n2']) world.cluster.kill(name);
  await world.cluster.run(5000);
  const calls = [{}, { hasleader: 'true' }].flatMap((headers) => [
    open(Auth.methods.authenticate, LOGIN, headers),
    open(Lease.methods.leaseKeepAlive, { ID: 1n }, headers),
  ]);
  await eventually('all fail', () => calls.every(({ status }) => status !== undefined), 50);
  const final = { code: 14, text: 'etcdserver: no leader' };
  assert.deepEqual(
    calls.map(({ status }) => status),
    [retried('no leader'), retried('no leader'), final, final],
  );
});
