import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { Election } from '../../../src/lib/wire/gen/etcd/election_pb.ts';
import { Lock } from '../../../src/lib/wire/gen/etcd/lock_pb.ts';
import { Lease } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { KvCalls } from '../../../src/node/features/etcd/api/kv-calls.ts';
import { textOf } from './feature-cluster.ts';
import { startKeyspaces } from './keyspace-cluster.ts';

const { leaseGrant, leaseRevoke } = Lease.methods;
const name = utf8('job');

test('a lock passes over the waiters that have left or lost their lease', async () => {
  const { cluster, create, call, stream, pairs } = await startKeyspaces();
  await create('k');
  const join = async (lease: bigint) => {
    await call(leaseGrant, { ID: lease, TTL: 600 });
    const waiter = stream(Lock.methods.lock);
    waiter.send({ name, lease });
    await cluster.run(500);
    return waiter;
  };
  const [holder, gone, expired, last] = [
    await join(10n),
    await join(9n),
    await join(8n),
    await join(7n),
  ];
  gone.abort();
  await call(leaseRevoke, { ID: 8n });
  await cluster.run(500);
  assert.deepEqual([await pairs(), last.responses], [['job/7=', 'job/a='], []]);
  await call(Lock.methods.unlock, { key: holder.responses[0]?.key });
  await assert.rejects(cluster.settle(expired.ended), { message: 'mutex: session is expired' });
  await cluster.settle(last.ended);
  assert.equal(textOf(last.responses[0]?.key ?? EMPTY), 'job/7');
});

test('a holder keeps its lock if it repeats its call and that fails', async (t) => {
  const { cluster, create, call, stream, pairs } = await startKeyspaces();
  await create('k');
  await call(leaseGrant, { ID: 10n, TTL: 600 });
  const lock = () => {
    const caller = stream(Lock.methods.lock);
    caller.send({ name, lease: 10n });
    return cluster.settle(caller.ended);
  };
  await lock();
  const overloaded = () => Promise.reject(new MatrixError('OVERLOADED', 'Too many requests'));
  t.mock.method(KvCalls.prototype, 'range', overloaded);
  await assert.rejects(lock(), { code: 'OVERLOADED' });
  assert.deepEqual(await pairs(), ['job/a=']);
});

test('an observer of an election sees each leader and each proclaimed value', async () => {
  const { cluster, create, call, stream } = await startKeyspaces();
  const { campaign, proclaim, observe, resign, leader: current } = Election.methods;
  await create('k');
  await assert.rejects(call(current, { name }), { message: 'election: no leader' });
  const observer = stream(observe);
  observer.send({ name });
  const [first, second] = [stream(campaign), stream(campaign)];
  for (const [candidate, value] of [
    [first, 'one'],
    [second, 'two'],
  ] as const) {
    candidate.send({ name, value: utf8(value) });
    await cluster.run(500);
  }
  const leader = first.responses[0]?.leader;
  await call(proclaim, { leader, value: utf8('still one') });
  await call(resign, { leader });
  await cluster.run(500);
  const values = observer.responses.map(({ kv }) => textOf(kv?.value ?? EMPTY));
  assert.deepEqual([values, second.responses.length], [['one', 'still one', 'two'], 1]);
  await assert.rejects(call(proclaim, { leader }), { message: 'election: not leader' });
});
