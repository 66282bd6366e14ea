// A watch must cost what its own events cost, however many other changes and watches there are.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { prefixEnd, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { Lock } from '../../../src/lib/wire/gen/etcd/lock_pb.ts';
import {
  KV,
  Lease,
  Watch,
  type WatchCreateRequestInit,
  WatchResponse,
} from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { RowTable } from '../../../src/node/features/etcd/state/keys/row-table.ts';
import { Feeds } from '../../../src/node/features/etcd/watch/feeds.ts';
import { textOf } from './feature-cluster.ts';
import { ALL, startKeyspaces, type Target } from './keyspace-cluster.ts';

const { txn, deleteRange } = KV.methods;
const numbers = (length: number) => Array.from({ length }, (_, number) => number);
const prefixOf = (text: string) => ({ key: utf8(text), rangeEnd: prefixEnd(utf8(text)) });

async function start(observer = NOOP_OBSERVER) {
  const keyspaces = await startKeyspaces({}, { observer });
  const { cluster, call, stream } = keyspaces;
  await keyspaces.create('k', { retentionMs: 0 });
  /** Each revision has 100 puts. */
  const putAll = async (keys: string[], value = utf8('v')) => {
    const puts = keys.map((key) => ({
      request: { case: 'requestPut', value: { key: utf8(key), value } } as const,
    }));
    while (puts.length > 0) await call(txn, { success: puts.splice(0, 100) });
  };
  const watchAll = async (requests: WatchCreateRequestInit[], target: Target = { node: 'n1' }) => {
    const opened = stream(Watch.methods.watch, target);
    for (const value of requests) opened.send({ requestUnion: { case: 'createRequest', value } });
    const created = () => opened.responses.filter((one) => one.created).length;
    await cluster.until(() => created() === requests.length, 'the watches are created');
    const events = () => opened.responses.flatMap((response) => response.events);
    const untilEvents = (count: number) =>
      cluster.until(() => events().length >= count, 'the events');
    return { ...opened, events, untilEvents };
  };
  return { ...keyspaces, putAll, watchAll };
}

/** A mock would record every call. */
function countCalls(t: TestContext, owner: object, name: string) {
  const original = Reflect.get(owner, name);
  const counter = { calls: 0 };
  Reflect.set(owner, name, function (this: unknown, ...args: unknown[]) {
    counter.calls += 1;
    return original.apply(this, args);
  });
  t.after(() => Object.assign(owner, { [name]: original }));
  return counter;
}

test('a change wakes only the streams that watch its key', async () => {
  const { cluster, put, watchAll } = await start();
  let rounds = 0;
  const authorize = () => {
    rounds += 1;
  };
  for (const number of numbers(20))
    await watchAll([prefixOf(`quiet-${number}/`)], { node: 'n1', authorize });
  const busy = await watchAll([prefixOf('busy/')]);
  await cluster.run(100);
  rounds = 0;
  for (const number of numbers(20)) await put(`busy/${number}`, 'v');
  await busy.untilEvents(20);
  // The timer for progress may fire once.
  assert.ok(rounds <= 20, `${rounds} rounds`);
});

test('the metric counts each event once for each watch, also in a large revision', async () => {
  let sent = 0;
  const series = (name: string) => ({
    record: (events: number) => {
      if (name === 'matrixkv_watch_events_total') sent += events;
    },
  });
  const metrics = { ...NOOP_OBSERVER.metrics, series };
  const { cluster, call, put, watchAll, stream: open } = await start({ ...NOOP_OBSERVER, metrics });
  const stream = await watchAll(
    [false, true].map((fragment) => ({ ...ALL, prevKv: true, fragment })),
  );
  for (const number of numbers(16)) await put(String(number), 'v'.repeat(1_000_000));
  await call(deleteRange, ALL);
  await stream.untilEvents(64);
  assert.equal(sent, 64);
  // The second caller waits with a watch of the node's own, which is no client's.
  const lock = async (ID: bigint) => {
    await call(Lease.methods.leaseGrant, { ID, TTL: 60 });
    const waiter = open(Lock.methods.lock);
    waiter.send({ name: utf8('lock'), lease: ID });
    await cluster.run(500);
    return waiter;
  };
  await lock(1n);
  const second = await lock(2n);
  await call(Lease.methods.leaseRevoke, { ID: 1n });
  await cluster.settle(second.ended);
  await stream.untilEvents(70);
  assert.equal(sent, 70);
});

test('watches that resume do not each read the changes of other keys', async (t) => {
  const { put, putAll, watchAll } = await start();
  const startRevision = await put('first', 'v');
  await putAll(numbers(10_000).map((number) => `other/${number}`));
  await putAll(numbers(200).map((number) => `quiet/${number}/key`));
  const reads = countCalls(t, RowTable.prototype, 'float64');
  const resumed = await watchAll(
    numbers(200).map((number) => ({
      ...(number % 2 ? prefixOf(`quiet/${number}/`) : { key: utf8(`quiet/${number}/key`) }),
      startRevision,
    })),
  );
  await resumed.untilEvents(200);
  assert.ok(reads.calls < 200 * 500, `${reads.calls} reads of the index`);
});

test('a watch that resumes gets the same events as one that has kept up', async () => {
  const { cluster, call, put, putAll, watchAll } = await start();
  const random = new SeededRandom(1);
  const startRevision = (await put('first', 'v')) + 1;
  const ranges = [ALL, prefixOf('1'), prefixOf('20'), { key: utf8('7') }, { key: utf8('hot') }];
  const requests = ranges.flatMap((range) => [range, { ...range, prevKv: true, filters: [1] }]);
  const live = await watchAll(requests);
  for (const round of numbers(60)) {
    await putAll([...new Set(numbers(90).map(() => String(random.below(3000)))), 'hot']);
    if (round % 20 === 19) await call(deleteRange, prefixOf(String(1 + random.below(2))));
  }
  const resumed = await watchAll(
    requests.map((one) => ({ ...one, startRevision })),
    { node: 'n4' },
  );
  await resumed.untilEvents(live.events().length);
  await cluster.run(1000);
  const eventsOf = ({ responses }: typeof live, id: number) =>
    responses.filter(({ watchId }) => watchId === BigInt(id)).flatMap(({ events }) => events);
  for (const id of requests.keys()) assert.deepEqual(eventsOf(resumed, id), eventsOf(live, id));
  assert.equal(eventsOf(live, 8).length, 60);
});

test('after a large delete, each watch reads one backlog and then keeps up', async (t) => {
  const { cluster, create, call, begin, putAll, watchAll } = await start();
  for (const number of numbers(30)) {
    await create(`idle-${number}`);
    await watchAll([ALL], { node: 'n4', keyspace: `idle-${number}` });
  }
  await putAll(numbers(1500).map((number) => `unwatched/${number}`));
  const keys = numbers(500).map((number) => utf8(`watched/${number}`));
  const stream = await watchAll(
    keys.map((key) => ({ key })),
    { node: 'n4' },
  );
  const backlogs = countCalls(t, Feeds.prototype, 'readBacklog');
  await call(deleteRange, prefixOf('unwatched/'));
  for (const key of keys.slice(0, 200)) {
    begin(KV.methods.put, { key, value: new Uint8Array(40_000) });
    await cluster.run(10);
  }
  await stream.untilEvents(200);
  assert.ok(backlogs.calls <= 500, `${backlogs.calls} backlogs`);
});

test('a stalled stream makes no other one read a backlog', async (t) => {
  const { cluster, begin, watchAll } = await start();
  const stalled = await watchAll([ALL]);
  const crowded = await watchAll(numbers(16).map(() => ALL));
  const resume = stalled.stall();
  const backlogs = countCalls(t, Feeds.prototype, 'readBacklog');
  for (const number of numbers(200)) {
    begin(KV.methods.put, { key: utf8(String(number)), value: new Uint8Array(50_000) });
    await cluster.run(5);
  }
  await crowded.untilEvents(16 * 200);
  assert.equal(backlogs.calls, 0);
  resume();
  await stalled.untilEvents(200);
  assert.ok(backlogs.calls > 0, 'The feed has kept 10 MB');
  assert.ok(stalled.events().every(({ kv }, at) => kv && Number(textOf(kv.key)) === at));
});

test('a stalled stream keeps its quiet watches through a compaction', async () => {
  const { cluster, call, put, watchAll } = await start();
  const stream = await watchAll([{ key: utf8('quiet') }, { key: utf8('once') }]);
  const resume = stream.stall();
  for (const number of numbers(5)) await put('other', String(number));
  await call(KV.methods.compact, { revision: await put('other', 'v') });
  await cluster.run(15_000);
  await put('once', 'v');
  resume();
  await put('quiet', 'v');
  await stream.untilEvents(2);
  assert.ok(stream.responses.every(({ canceled }) => !canceled));
});

test('an event is encoded once for all watches, and not at all for none', async (t) => {
  const { cluster, put, watchAll } = await start();
  await put('a', 'old');
  const requests = numbers(12).map((at) => ({ ...prefixOf('a'), prevKv: at % 2 === 0 }));
  const stream = await watchAll([...requests, { key: utf8('a') }]);
  const encodings = countCalls(t, WatchResponse, 'encodeInto');
  for (const key of ['b', 'a']) await put(key, 'new');
  await stream.untilEvents(13);
  await cluster.run(100);
  assert.equal(encodings.calls, 2);
  const previous = stream.events().flatMap(({ prevKv }) => (prevKv ? [textOf(prevKv.value)] : []));
  assert.deepEqual(previous, Array(6).fill('old'));
});

for (const [watches, isBatched] of [
  [15, false],
  [16, true],
] as const) {
  test(`${watches} watches of a stream get ${isBatched ? 'batches' : 'single revisions'}`, async () => {
    const { cluster, begin, watchAll } = await start();
    const stream = await watchAll(numbers(watches).map(() => ALL));
    for (const number of numbers(10)) {
      begin(KV.methods.put, { key: utf8(String(number)) });
      await cluster.run(5);
    }
    await stream.untilEvents(10 * watches);
    const own = stream.responses.filter(({ watchId, created }) => watchId === 0n && !created);
    const keys = own.map(({ events }) => events.map(({ kv }) => kv && textOf(kv.key)));
    assert.equal(keys.flat().join(''), '0123456789');
    assert.deepEqual(keys[0], ['0'], 'The first event does not wait');
    assert.equal(own.length <= 4, isBatched, `${own.length} responses`);
    for (const { header, events } of own)
      assert.ok(Number(header?.revision) >= Number(events.at(-1)?.kv?.modRevision));
  });
}
