// Requests that cost far more than they weigh. The tests count the work that a node does without
// returning to its event loop, because simulated time stands still meanwhile.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import {
  KV,
  Lease,
  RangeRequest_SortOrder as Order,
  RangeRequest_SortTarget as Target,
} from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { KeyIndex } from '../../../src/node/features/etcd/state/keys/key-index.ts';
import { KeyspaceMachine } from '../../../src/node/features/etcd/state/keyspace-machine.ts';
import { Revisions } from '../../../src/node/features/etcd/state/revisions.ts';
import { textOf } from './feature-cluster.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';

const { range, txn, deleteRange, compact } = KV.methods;
const MIB = 1024 * 1024;
const keyOf = (number: number) => utf8(String(number).padStart(6, '0'));
const putOf = (value: object) => ({ request: { case: 'requestPut', value } }) as const;

type Keyspaces = Awaited<ReturnType<typeof startKeyspaces>>;

async function start() {
  const keyspaces = await startKeyspaces();
  for (const name of ['k', 'quiet']) await keyspaces.create(name, { retentionMs: 0 });
  return keyspaces;
}

/** A nested transaction holds more puts than a flat one. */
async function fill({ call }: Keyspaces, keys: readonly number[], fields = {}) {
  const chunksOf = <Item>(items: readonly Item[], size: number) =>
    Array.from({ length: Math.ceil(items.length / size) }, (_, at) =>
      items.slice(at * size, (at + 1) * size),
    );
  const puts = keys.map((number) => putOf({ key: keyOf(number), value: utf8('v'), ...fields }));
  for (const some of chunksOf(puts, 3000)) {
    const success = chunksOf(some, 60).map((inner) => ({
      request: { case: 'requestTxn', value: txn.request.encode({ success: inner }) } as const,
    }));
    await call(txn, { success });
  }
}

/** Returns the most calls of the method that the nodes have made in one iteration of their loop. */
function meter({ cluster }: Keyspaces, t: TestContext, owner: object, name: string) {
  const target = owner as Record<string, (...args: unknown[]) => unknown>;
  const original = target[name];
  let [calls, most] = [0, 0];
  // A mock would record every call.
  target[name] = function (this: unknown, ...args) {
    if (calls === 0) {
      cluster.member('n4').clock.soon(() => {
        calls = 0;
      });
    }
    calls += 1;
    most = Math.max(most, calls);
    return original?.apply(this, args);
  };
  t.after(() => Object.assign(owner, { [name]: original }));
  return () => most;
}

const numbers = (length: number) => Array.from({ length }, (_, number) => number);

test('a delete of more than 100,000 keys is one revision, applied and trimmed in slices', async (t) => {
  const keyspaces = await start();
  const { cluster, call, begin, put, status } = keyspaces;
  await fill(keyspaces, numbers(100_500));
  const { revision } = await status();
  const added = meter(keyspaces, t, KeyIndex.prototype, 'add');
  const removed = meter(keyspaces, t, KeyIndex.prototype, 'removeIfNewest');
  const deleting = begin(deleteRange, ALL);
  const counts = Array.from({ length: 5 }, () => begin(range, { ...ALL, countOnly: true }));
  assert.equal((await cluster.settle(deleting)).deleted, 100_500);
  for (const { header, count } of await cluster.settle(Promise.all(counts)))
    assert.equal(count, header?.revision === revision ? 100_500 : 0);
  assert.equal((await status()).revision, revision + 1);

  await call(compact, { revision: await put('a', 'b') });
  for (let second = 0; second < 30 && (await status()).sizeBytes > 2; second += 1)
    await cluster.run(1000);
  assert.equal((await status()).sizeBytes, 2);
  assert.ok(added() < 10_000 && removed() < 20_000, `${added()} added, ${removed()} removed`);
});

test('a revocation deletes its keys in order, in slices', async (t) => {
  const keyspaces = await start();
  const { cluster, call, watch } = keyspaces;
  await call(Lease.methods.leaseGrant, { ID: 7n, TTL: 3600 });
  await fill(keyspaces, numbers(12_000).reverse(), { lease: 7n });
  const { events } = await watch(ALL);
  const added = meter(keyspaces, t, KeyIndex.prototype, 'add');
  await call(Lease.methods.leaseRevoke, { ID: 7n });
  await cluster.until(() => events().length === 12_000, 'the deletes are sent');
  assert.ok(events().every(({ kv }, at) => kv && Number(textOf(kv.key)) === at));
  assert.ok(added() < 10_000, `${added()} deleted at once`);
});

test('puts that keep large values hold few of them in memory', async (t) => {
  const keyspaces = await start();
  const { cluster, call, begin, put } = keyspaces;
  for (const number of numbers(16)) await put(textOf(keyOf(number)), new Uint8Array(MIB).fill(7));
  const { add } = Revisions.prototype;
  const machines = new Set<KeyspaceMachine>();
  let mostBytes = 0;
  const { apply } = KeyspaceMachine.prototype;
  t.mock.method(KeyspaceMachine.prototype, 'apply', function (this: KeyspaceMachine, ...args: []) {
    machines.add(this);
    return Reflect.apply(apply, this, args);
  });
  t.mock.method(Revisions.prototype, 'add', function (this: Revisions, ...args: []) {
    for (const { unflushedBytes } of machines) mostBytes = Math.max(mostBytes, unflushedBytes);
    return Reflect.apply(add, this, args);
  });
  const success = numbers(16).map((number) => putOf({ key: keyOf(number), ignoreValue: true }));
  await cluster.settle(Promise.all(numbers(3).map(() => begin(txn, { success }))));
  for (const name of ['n1', 'n2', 'n3']) await cluster.restart(name);
  const { kvs } = await call(range, { key: keyOf(15) });
  assert.deepEqual([kvs[0]?.version, kvs[0]?.value.at(-1)], [4, 7]);
  assert.ok(mostBytes < 8 * MIB, `${mostBytes} bytes were unflushed`);
});

test('comparisons of many values leave the thread to other keyspaces', async (t) => {
  const keyspaces = await start();
  const { cluster, begin } = keyspaces;
  await fill(keyspaces, numbers(15_000));
  const read = meter(keyspaces, t, Revisions.prototype, 'valueOf');
  const compare = [
    { ...ALL, target: 3, targetUnion: { case: 'value', value: utf8('v') } } as const,
  ];
  const reads = numbers(3).map(() => begin(txn, { compare }));
  const writes = numbers(3).map(() =>
    begin(txn, { compare, success: [putOf({ key: keyOf(0), value: utf8('v') })] }),
  );
  const quiet = begin(range, ALL, { keyspace: 'quiet' }).then(() => 'quiet');
  assert.equal(await cluster.settle(Promise.race([quiet, Promise.all(reads)])), 'quiet');
  const responses = await cluster.settle(Promise.all([...reads, ...writes]));
  assert.ok(responses.every(({ succeeded }) => succeeded));
  assert.ok(read() < 10_000, `${read()} values read at once`);
});

test('sorted ranges have the order of a stable sort, and take the thread in slices', async (t) => {
  const keyspaces = await start();
  const { cluster, begin, call } = keyspaces;
  const random = new SeededRandom(1);
  await fill(keyspaces, numbers(6000));
  for (let round = 0; round < 12; round += 1) {
    const keys = numbers(6000).filter(() => random.below(20) === 0);
    await fill(keyspaces, keys, { value: utf8(String(random.below(5))) });
  }
  const { kvs: all } = await call(range, ALL);
  const ranks = {
    [Target.KEY]: 'key',
    [Target.VERSION]: 'version',
    [Target.CREATE]: 'createRevision',
    [Target.MOD]: 'modRevision',
    [Target.VALUE]: 'value',
  } as const;
  for (const [target, field] of Object.entries(ranks)) {
    const rankOf = ({ [field]: rank }: (typeof all)[0]) =>
      typeof rank === 'number' ? rank : Number(textOf(rank as Uint8Array).replace('v', '9'));
    for (const [sortOrder, limit] of [
      [Order.ASCEND, 0],
      [Order.DESCEND, 0],
      [Order.ASCEND, 3],
      [Order.DESCEND, 1500],
    ] as const) {
      const sign = sortOrder === Order.ASCEND ? 1 : -1;
      const sorted = all.toSorted((a, b) => sign * (rankOf(a) - rankOf(b)));
      const { kvs, more } = await call(range, {
        ...ALL,
        sortTarget: Number(target) as Target,
        sortOrder,
        limit,
      });
      const expected = limit > 0 ? sorted.slice(0, limit) : sorted;
      assert.equal(
        kvs.map(({ key }) => textOf(key)).join(),
        expected.map(({ key }) => textOf(key)).join(),
      );
      assert.equal(more, limit > 0);
    }
  }
  const visited = meter(keyspaces, t, KeyIndex.prototype, 'latestOf');
  const last = { ...ALL, sortTarget: Target.MOD, sortOrder: Order.DESCEND, limit: 1 };
  await cluster.settle(Promise.all(numbers(30).map(() => begin(range, last))));
  assert.ok(visited() < 80_000, `${visited()} keys visited at once`);
});

test('the events of thousands of watches are sent in slices', async () => {
  const { cluster, watch, put } = await start();
  const { send, responses } = await watch(ALL);
  for (let count = 1; count < 3000; count += 1)
    send({ requestUnion: { case: 'createRequest', value: ALL } });
  await cluster.until(() => responses.length === 3000, 'the watches are created');
  const { push } = responses;
  const { clock } = cluster.member('n4');
  let [sent, most] = [0, 0];
  responses.push = (response) => {
    clock.soon(() => {
      sent = 0;
    });
    sent += 1;
    most = Math.max(most, sent);
    return push.call(responses, response);
  };
  await put('a', 'b');
  await cluster.until(() => responses.length === 6000, 'the events are sent');
  assert.ok(most <= 1100, `${most} responses at once`);
});

test('leases are listed in the order of their deadlines', async () => {
  const { call } = await start();
  const ids = [-5n, 2n ** 62n + 1n, 3n];
  for (const at of [1, 2, 0]) await call(Lease.methods.leaseGrant, { ID: ids[at], TTL: 100 + at });
  const { leases } = await call(Lease.methods.leaseLeases, {});
  assert.deepEqual(
    leases.map(({ ID }) => ID),
    ids,
  );
});
