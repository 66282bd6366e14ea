// The expiry of logins to a keyspace, in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { LOGIN_EXPIRY_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import { Auth } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';

const INVALID = { failure: 'invalidToken' };
const MINUTE_MS = 60_000;

async function start(version: { supportedVersion?: number } = {}) {
  const world = await startKeyspaces({}, { configOf: () => version });
  const { withHash, admin } = world;
  const root = { name: 'root', password: 'secret' };
  await world.create('k');
  await withHash(Auth.methods.userAdd, root);
  await admin((keyspaces, limit) => keyspaces.configure({ name: 'k', authEnabled: true }, limit));
  const logIn = async () => ({ token: (await withHash(Auth.methods.authenticate, root)).token });
  return { ...world, logIn };
}

test('a login expires after five minutes without a call or an open stream', async () => {
  const { cluster, logIn, put, pairs, watch } = await start();
  const [idle, unused, busy, watching] = [
    await logIn(),
    await logIn(),
    await logIn(),
    await logIn(),
  ];
  await pairs(idle);
  const watcher = await watch(ALL, watching);
  for (const _ of [1, 2]) {
    await cluster.run(3 * MINUTE_MS);
    await pairs(busy);
  }
  for (const login of [idle, unused]) {
    for (const node of ['n1', 'n4']) {
      await assert.rejects(pairs({ ...login, node }), INVALID);
      await assert.rejects(put('key', 'late', { ...login, node }), INVALID);
    }
    const late = await watch(ALL, login);
    assert.match(late.responses[0]?.cancelReason ?? '', /invalid auth token/);
    late.abort();
  }
  watcher.send({ requestUnion: { case: 'createRequest', value: { key: utf8('key') } } });
  await cluster.until(() => watcher.responses.length === 2, 'the second watch is created');
  await put('key', 'value', await logIn());
  await cluster.until(() => watcher.events().length === 2, 'both watches get the event');
  watcher.abort();

  await cluster.restart('n4');
  await assert.rejects(pairs(idle), INVALID);
});

test('a login from before cluster version 18 works until then, and ends with it', async () => {
  const version = { supportedVersion: LOGIN_EXPIRY_VERSION - 1 };
  const { cluster, logIn, pairs } = await start(version);
  const old = await logIn();
  assert.equal(old.token.split('.').length, 4, 'An older node accepts only this form');
  version.supportedVersion = LOGIN_EXPIRY_VERSION;
  for (const name of ['n1', 'n2', 'n4']) await cluster.restart(name);
  await pairs(old);
  await cluster.restart('n3');
  await cluster.run(10_000);
  await pairs(old);
  await assert.rejects(pairs({ ...old, node: 'n1' }), INVALID);
  await pairs({ ...(await logIn()), node: 'n1' });
});
