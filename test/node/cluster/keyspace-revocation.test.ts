// The client decides how long a stream waits, so a revocation must also reach one that is waiting.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { Election } from '../../../src/lib/wire/gen/etcd/election_pb.ts';
import { Lease } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';

const DENIED = { code: 'PERMISSION_DENIED' };
const { cluster, create, call, stream, watch, put, status } = await startKeyspaces();
await create('k');

function tenant() {
  let isRevoked = false;
  const authorize = (): void => {
    if (isRevoked) throw new MatrixError('PERMISSION_DENIED', 'Revoked');
  };
  const revoke = async (): Promise<void> => {
    await cluster.run(100);
    isRevoked = true;
  };
  return { authorize, revoke };
}

test('a watch whose client resumes reading after a revocation gets no more events', async () => {
  const { authorize, revoke } = tenant();
  const watcher = await watch(ALL, { authorize });
  await cluster.run(100);
  const resume = watcher.stall();
  await put('a', 'before');
  await revoke();
  await put('a', 'after');
  resume();
  await assert.rejects(cluster.settle(watcher.ended), DENIED);
  assert.deepEqual(watcher.events(), []);
});

test('an observer that resumes reading after a revocation gets no leader', async () => {
  const { authorize, revoke } = tenant();
  const observer = stream(Election.methods.observe, { authorize });
  const resume = observer.stall();
  observer.send({ name: utf8('job') });
  await revoke();
  await put('job/1', 'secret');
  resume();
  await assert.rejects(cluster.settle(observer.ended), DENIED);
  assert.deepEqual(observer.responses, []);
});

test('a campaign whose request arrives after a revocation writes nothing', async () => {
  const { authorize, revoke } = tenant();
  const { revision } = await status();
  const candidate = stream(Election.methods.campaign, { authorize });
  await revoke();
  candidate.send({ name: utf8('free'), value: utf8('forged') });
  await assert.rejects(cluster.settle(candidate.ended), DENIED);
  const { header, leases } = await call(Lease.methods.leaseLeases, {});
  assert.deepEqual([header?.revision, leases], [revision, []]);
});
