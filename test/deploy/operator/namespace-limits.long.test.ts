// What the operator enforces on another namespace without the help of its resources, which the
// tenant controls. A real node stores the keyspaces and the users.

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { OWNER_VERSION } from '../../../src/lib/kernel/cluster/cluster-version.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import type { MatrixKVCluster } from '../../../src/operator/cluster/custom-resource.ts';
import { DatabaseClient } from '../../../src/operator/database/database-client.ts';
import { httpFetch } from '../../../src/operator/database/http-fetch.ts';
import {
  createKeyspace,
  createUser,
  grantUser,
  readAllUsers,
  readStored,
  revokeUsers,
} from '../../../src/operator/keyspace/keyspace-client.ts';
import { KeyspaceSweeper } from '../../../src/operator/keyspace/keyspace-sweeper.ts';
import { userPrefixOf } from '../../../src/operator/keyspace/resource.ts';
import { ResourceLocks } from '../../../src/operator/keyspace/resource-locks.ts';
import { connectApiServer } from '../../../src/operator/kube/api-server.ts';
import { clusterOf } from '../../../src/operator/testing/test-world.ts';
import { MkvNode } from '../../harness/mkv-node.ts';
import { until } from '../../harness/until.ts';
import { FakeApiServer } from './fake-api-server.ts';

const MIB = 2 ** 20;
const clock = new SystemClock();
const running = await MkvNode.start();
after(() => running.close());
const paths: string[] = [];
const database = new DatabaseClient((url, request) => {
  const { pathname } = new URL(url);
  paths.push(pathname);
  return httpFetch(clock)(`${running.url}${pathname}`, { ...request, timeoutMs: 60_000 });
});
const node = { host: '127.0.0.1' };
await until({ what: 'keyspaces can have owners', withinMs: 60_000 }, async () => {
  const { clusterVersion } = await database.request(node, { method: 'GET', path: '/v1/cluster' });
  return Number(clusterVersion) >= OWNER_VERSION ? '' : `version ${clusterVersion}`;
});

const fake = await FakeApiServer.start();
const kube = connectApiServer({ clock, timeoutMs: 60_000, credentials: fake.credentials });
after(() => {
  kube.close();
  return fake.close();
});
let cluster: MatrixKVCluster;
const sweeper = new KeyspaceSweeper({
  database,
  kube,
  observer: NOOP_OBSERVER,
  events: { record: () => {} },
  locks: new ResourceLocks(),
  namespaces: ['kv', 'a', 'w'],
  readCluster: async () => cluster,
  resourcesOf: () => [],
});

async function check(allowedNamespaces: readonly object[]): Promise<void> {
  const status = { tls: { mode: 'Require' }, clusterVersion: OWNER_VERSION };
  cluster = clusterOf({ allowedNamespaces }, status as never);
  const listed: readonly { name: string }[] = JSON.parse(
    await running.ok(['keyspace', 'list', '--output=json']),
  );
  const keyspaces = listed.map(({ name }) => name);
  await sweeper.sweep({ key: { namespace: 'kv', name: 'demo' }, node, keyspaces });
}

function tenantOf(keyspace: string) {
  return { database, node, keyspace, user: `${userPrefixOf(keyspace)}uid` };
}

test('a lowered cap applies to a keyspace whose resource is stuck or deleted', async () => {
  const tenants = ['1ns-a-stuck', '1ns-a-deleted', '1ns-a-small', 'local'].map(tenantOf);
  for (const tenant of tenants) {
    await grantUser(tenant, tenant.user);
    await createKeyspace(tenant, { quotaBytes: tenant.keyspace === '1ns-a-small' ? MIB : 8 * MIB });
    if (tenant.keyspace === '1ns-a-deleted') await revokeUsers(tenant, [tenant.user]);
  }
  const quotasUnder = async (maxQuota: string | undefined) => {
    await check([{ name: 'a', maxQuota }]);
    const stored = await Promise.all(tenants.map(readStored));
    return stored.map(({ keyspace }) => Number(keyspace?.quotaBytes) / MIB);
  };
  assert.deepEqual(await quotasUnder(undefined), [8, 8, 1, 8]);
  assert.deepEqual(await quotasUnder('4Mi'), [4, 4, 1, 8]);
  assert.deepEqual(await quotasUnder('2Mi'), [2, 2, 1, 8]);

  // A request about a keyspace would keep it from hibernating.
  paths.length = 0;
  await check([{ name: 'a', maxQuota: '2Mi' }]);
  assert.deepEqual(paths, ['/v1/auth/users']);
});

test('a denied read releases a keyspace only in a watched or removed namespace', async () => {
  const tenants = ['1ns-u-shop', '1ns-w-shop'].map(tenantOf);
  for (const tenant of tenants) {
    await grantUser(tenant, tenant.user);
    await createKeyspace(tenant, { owner: { uid: 'uid', firstUid: 'uid', released: false } });
  }
  fake.fault({ on: /namespaces\/[uw]\//, times: Infinity, outcome: { status: 403 } });
  const releasedUnder = async (...names: readonly string[]) => {
    await check(names.map((name) => ({ name })));
    const stored = await Promise.all(tenants.map(readStored));
    return stored.map(({ keyspace }) => keyspace?.owner?.released);
  };
  assert.deepEqual(await releasedUnder('u', 'w'), [false, true]);
  assert.deepEqual(await releasedUnder('w'), [true, true]);
});

test('a full access policy does not prevent a revocation', async () => {
  const tenant = tenantOf('1ns-c-shop');
  await grantUser(tenant, tenant.user);
  let count = 0;
  const fill = (add: (name: string) => Promise<unknown>) =>
    assert.rejects(async () => {
      for (;;) await add(`f${count++}`);
    }, /access policy would exceed/);
  for (const length of [15, 1]) {
    const prefixes = Array.from({ length }, (_, at) => `${at}`.padEnd(4000, 'x'));
    const body = { permissions: prefixes.map((prefix) => ({ type: 'read', prefix })) };
    await fill((name) =>
      database.request(node, { method: 'POST', path: `/v1/auth/roles/${name}/grant`, body }),
    );
  }
  await fill((name) => createUser(tenant, name));
  await check([{ name: 'a' }]);
  const left = (await readAllUsers(tenant)).filter(({ name }) => name.includes(tenant.keyspace));
  assert.deepEqual(left, []);
});
