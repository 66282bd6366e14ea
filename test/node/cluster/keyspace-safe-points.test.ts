// How long a leader keeps a compacted revision for the responses that are read page by page.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type {
  KeyspaceCursor,
  KeyspacePage,
} from '../../../src/lib/api/keyspace/keyspace-service.ts';
import type { ReadBudget } from '../../../src/lib/kernel/budget.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { KV } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceRangePage } from '../../../src/lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { KeyspaceRouter } from '../../../src/node/features/etcd/client/keyspace-router.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';

const KEYS = [...'abcdefg'];
const { range, rangeStream, txn, deleteRange, compact } = KV.methods;
const { cluster, admin, create, status, begin, call, stream, put, watch } = await startKeyspaces();
await create('k');

async function fill(keys = KEYS): Promise<void> {
  await call(deleteRange, ALL);
  for (const key of keys) await put(key, new Uint8Array(1e6));
}

/** Waits for longer than the delay of a trim. */
async function compactAll(): Promise<void> {
  // The quota does not count a delete that directly follows the held revision.
  await put('z', '');
  await call(deleteRange, ALL);
  await call(compact, { revision: await put('z', '') });
  await cluster.run(5000);
}

/** Reads a page as a backup does, without a reader's id. */
function readPage(name: string, after?: KeyspaceCursor): Promise<KeyspacePage> {
  return admin((keyspaces, limit) => keyspaces.read({ name, after }, limit));
}

async function assertTrimmed(): Promise<void> {
  await cluster.run(5000);
  assert.equal((await status()).sizeBytes, 1);
}

test('a large revision is kept for a watch that is receiving it', async () => {
  const keys = [...KEYS, 'h', 'i'];
  await fill(keys);
  let beforePage = (): void => {};
  const request = { ...ALL, prevKv: true, fragment: true };
  const watcher = await watch(request, { authorize: () => beforePage() });
  let resume: (() => void) | undefined;
  beforePage = () => {
    if (watcher.events().length > 0) resume ??= watcher.stall();
  };
  await call(deleteRange, ALL);
  await cluster.until(() => resume !== undefined, 'the first page is sent');
  await compactAll();
  assert.ok(watcher.events().length < keys.length);
  resume?.();
  await cluster.run(1000);
  const deletes = watcher.events().filter(({ prevKv }) => prevKv?.value.length === 1e6);
  assert.equal(deletes.length, keys.length);
  watcher.abort();
  await assertTrimmed();
});

test('a large transaction of short lists is kept until its last list is read', async () => {
  await fill();
  const success = KEYS.map((key) => ({
    request: { case: 'requestDeleteRange', value: { key: utf8(key), prevKv: true } } as const,
  }));
  const { clock } = cluster.member('n4');
  const ready = () => new Promise<void>((resolve) => clock.after(4000, resolve));
  const response = begin(txn, { success }, { ready });
  await cluster.run(500);
  await compactAll();
  const { responses } = await cluster.settle(response);
  const lists = responses.map(({ response: { case: type, value } }) =>
    type === 'responseDeleteRange' ? value.prevKvs.length : 0,
  );
  assert.deepEqual(lists, [1, 1, 1, 1, 1, 1, 1]);
  await assertTrimmed();
});

test('a small list that is sent in pieces is kept, although a follower could read it', async () => {
  const budget: ReadBudget = {
    pieceBytes: 16_384,
    run: (read) => read(),
    check: () => {},
    claim: () => {},
    unreserve: () => {},
  };
  for (const node of ['n1', 'n2', 'n3']) {
    await fill([]);
    for (const key of KEYS) await put(key, new Uint8Array(10_000));
    const { promise: resumed, resolve: resume } = Promise.withResolvers<void>();
    const list = begin(range, ALL, { node, budget, ready: () => resumed });
    await cluster.run(500);
    await compactAll();
    resume();
    assert.equal((await cluster.settle(list)).kvs.length, KEYS.length);
    await assertTrimmed();
  }
});

for (const page of ['first', 'last'])
  test(`a repeated ${page} page changes no safe point`, async (t) => {
    await fill(KEYS.slice(0, 3));
    const slow = stream(rangeStream);
    let resume: (() => void) | undefined;
    for (const name of ['range', 'continueRange'] as const) {
      const read = KeyspaceRouter.prototype[name];
      t.mock.method(KeyspaceRouter.prototype, name, async function (this: never, ...args: never[]) {
        resume ??= slow.stall();
        const reply = await Reflect.apply(read, this, args);
        const { isLast, count } = reply.value as KeyspaceRangePage;
        const isRepeated = page === 'last' ? isLast : count > 0;
        return isRepeated ? await Reflect.apply(read, this, args) : reply;
      });
    }
    slow.send(ALL);
    await cluster.until(() => slow.responses.length > 0, 'the first page is read');
    await call(range, ALL);
    await compactAll();
    resume?.();
    await cluster.settle(slow.ended);
    assert.equal(slow.responses.flatMap((one) => one.rangeResponse?.kvs ?? []).length, 3);
    await assertTrimmed();
  });

test('a reader loses its safe point before that costs writers their quota', async () => {
  const target = { keyspace: 'small' };
  await create('small', { quotaBytes: 4e6 });
  for (const key of KEYS.slice(0, 3)) await put(key, new Uint8Array(1e6), target);
  const { revision } = await readPage('small');
  for (let round = 0; round < 5; round += 1) {
    await call(compact, { revision: await put('z', new Uint8Array(250_000), target) }, target);
    await cluster.run(3000);
  }
  await assert.rejects(readPage('small', { revision, lastKey: utf8('b') }), /compacted/);
});

test('a reader keeps its safe point if live keys are what nearly fills the quota', async () => {
  const target = { keyspace: 'tight' };
  await create('tight', { quotaBytes: 3.2e6 });
  for (const key of KEYS.slice(0, 3)) await put(key, new Uint8Array(1e6), target);
  const { revision } = await readPage('tight');
  for (let round = 0; round < 2; round += 1) {
    await call(compact, { revision: await put('z', new Uint8Array(1000), target) }, target);
    await cluster.run(3000);
  }
  assert.equal((await readPage('tight', { revision, lastKey: utf8('b') })).revision, revision);
});

test('a reader without an id gets a safe point, which no other such reader ends', async () => {
  await fill(KEYS.slice(0, 3));
  const { revision } = await readPage('k');
  const rest = { revision, lastKey: utf8('b') };
  await readPage('k', rest);
  await compactAll();
  assert.equal((await readPage('k', rest)).keys.length, 1);
});

test('a reader loses its safe point when the disks are full', async () => {
  await fill(KEYS.slice(0, 3));
  const rest = { revision: (await readPage('k')).revision, lastKey: utf8('b') };
  await compactAll();
  assert.equal((await readPage('k', rest)).keys.length, 1);
  for (const member of cluster.members.values()) member.usedPercent = 95;
  await cluster.run(10_000);
  await assert.rejects(readPage('k', rest), /compacted/);
  for (const member of cluster.members.values()) member.usedPercent = 10;
});
