// A keyspace with the most leases is full for new leases only.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KEYSPACE_LOAD_ITEMS_MAX } from '../../../src/lib/api/keyspace/keyspace-service.ts';
import { Lease, Maintenance } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { LEASES_MAX } from '../../../src/node/features/etcd/etcd-limits.ts';
import { startKeyspaces } from './keyspace-cluster.ts';

const TTL = 3600;
const { leaseGrant, leaseRevoke } = Lease.methods;

test('a keyspace is full of leases without an alarm, until one is revoked', async () => {
  const { admin, create, status, call, put } = await startKeyspaces();
  const target = { name: 'k', source: 'leases' };
  await create('k', { from: { source: target.source, revision: 1 } });
  for (let first = 1; first < LEASES_MAX; first += KEYSPACE_LOAD_ITEMS_MAX) {
    const length = Math.min(KEYSPACE_LOAD_ITEMS_MAX, LEASES_MAX - first);
    const leases = Array.from({ length }, (_, at) => ({ id: BigInt(first + at), ttlSeconds: TTL }));
    await admin((keyspaces, limit) => keyspaces.load({ ...target, leases, keys: [] }, limit));
  }
  await admin((keyspaces, limit) => keyspaces.open(target, limit));
  assert.deepEqual((await status()).full, []);

  const { ID } = await call(leaseGrant, { TTL });
  await assert.rejects(call(leaseGrant, { TTL }), /database space exceeded/);
  assert.deepEqual((await status()).full, ['leases']);
  assert.deepEqual((await call(Maintenance.methods.alarm, {})).alarms, []);
  await put('a', '1');

  await call(leaseRevoke, { ID });
  assert.deepEqual((await status()).full, []);
  await call(leaseGrant, { TTL });
});
