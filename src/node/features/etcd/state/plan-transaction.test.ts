import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, utf8 } from '../../../../lib/kernel/bytes.ts';
import { finish } from '../../../../lib/kernel/steps.ts';
import { TxnRequest, type TxnRequestInit } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import { VISITED_KEYS_MAX } from '../etcd-limits.ts';
import { KeyspaceMachine } from './keyspace-machine.ts';
import { planTransaction } from './plan-transaction.ts';
import { parseTransaction } from './transaction.ts';

function plan(machine: KeyspaceMachine, request: TxnRequestInit) {
  const transaction = parseTransaction(TxnRequest.decode(TxnRequest.encode(request)));
  const flushed = { get: () => undefined };
  return finish(planTransaction(transaction, { keyspace: machine, flushed, isSliced: false }));
}

test('the deleted keys that comparisons and deletes step over count against the limit', () => {
  const machine = new KeyspaceMachine(1, { now: () => 0 });
  const deleted = { revision: 2, createRevision: 0, version: 0, lease: 0n, valueBytes: 0 };
  for (let subRevision = 0; subRevision < 16_000; subRevision += 1)
    machine.revisions.add({ ...deleted, subRevision, key: `k${subRevision}` }, EMPTY);
  machine.state.revision = 2;
  const range = { key: utf8('k'), rangeEnd: utf8('l') };
  const remove = { request: { case: 'requestDeleteRange', value: range } } as const;
  assert.deepEqual(plan(machine, { compare: Array(100).fill(range) }).branches, [true]);
  for (const request of [{ compare: Array(101).fill(range) }, { success: Array(101).fill(remove) }])
    assert.throws(() => plan(machine, request), { failure: 'tooManyKeys' });
});

test('a lease takes a limited number of keys', () => {
  const machine = new KeyspaceMachine(1, { now: () => 0 });
  machine.leases.start({ id: 7n, ttlSeconds: 60 }, 0);
  const own = { key: '5', revision: 1, subRevision: 0, createRevision: 1, version: 1, lease: 7n };
  machine.leases.follow(machine.revisions.add({ ...own, valueBytes: 0 }, EMPTY));
  for (let keyId = 1; keyId < VISITED_KEYS_MAX; keyId += 1) machine.leases.get(7n)?.keys.add(keyId);
  const put = (key: string) =>
    plan(machine, {
      success: [{ request: { case: 'requestPut', value: { key: utf8(key), lease: 7n } } }],
    });
  assert.equal(put('5').operations.length, 1);
  assert.throws(() => put('new'), { failure: 'leaseFull' });
});
