// The polls of a watch, on complete nodes in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WatchResult } from '../../../src/lib/api/kv/watch-types.ts';
import { keyAfter, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { History } from '../../../src/node/features/kv/state/history/history.ts';
import { PartialOutageError } from '../../../src/node/features/kv/watch/partial-outage.ts';
import { Admission } from '../../../src/node/server/admission.ts';
import type { NodeConfig } from '../../../src/node/wiring/node-config.ts';
import { startFeatures, textOf } from './feature-cluster.ts';

const HISTORY = 0x13;
const GONE = { code: 'HISTORY_GONE' };

const lines = ({ events }: WatchResult) =>
  events.map(({ type, key, value }) =>
    type === 'put' ? `${textOf(key)}=${textOf(value)}` : `-${textOf(key)}`,
  );

async function start(replicaLimits: NodeConfig['replicaLimits'] = {}) {
  const features = await startFeatures({ replicaLimits, shardCapacityBytes: 2 ** 26 });
  const watch = async (range: { start: Uint8Array; end: Uint8Array }, initial = false) => {
    let last = await features.call((kv, context) =>
      kv.watch({ ...range, initial, waitMs: 0 }, context),
    );
    const first = last;
    const poll = (waitMs: number, name?: string) =>
      features.begin(async (kv, context) => {
        last = await kv.watch({ ...range, token: last.token, waitMs }, context);
        return last;
      }, name);
    /** Polls until a poll finds nothing. */
    const drain = async (name?: string) => {
      const seen: string[] = [];
      for (;;) {
        const found = lines(await features.cluster.settle(poll(200, name)));
        if (found.length === 0 && !last.isListing) return seen;
        seen.push(...found);
      }
    };
    return { first, poll, drain };
  };
  return { ...features, watch };
}

const range = (from: string, to: string) => ({ start: utf8(from), end: utf8(to) });
const only = (key: string) => ({ start: utf8(key), end: keyAfter(utf8(key)) });

test('a watch reports each later change of its range once, on any node', async () => {
  const { cluster, call, watch, put, lead } = await start();
  await put('a2', 'before');
  const { drain } = await watch(range('a2', 'c2'));
  await put('a1', 'outside');
  await put('a2', '1');
  await put('a2', '2', { ttlMs: 100 });
  await cluster.run(500);
  assert.deepEqual(await drain(), ['a2=1', 'a2=2', '-a2']);
  await lead('n3');
  const writes = ['b', 'c1', 'c2'].map(
    (key) => ({ type: 'put', key: utf8(key), value: utf8('x') }) as const,
  );
  await call((kv, context) => kv.batch(writes, context));
  await cluster.write('n1', 'b9');
  assert.deepEqual((await drain('n2')).sort(), ['b=x', 'c1=x']);
  assert.deepEqual(await drain('n3'), []);
});

test('a waiting poll returns with the next change, and lets the shard hibernate', async () => {
  const { cluster, watch, put, asleep } = await start();
  const watchers = [await watch(only('a1')), await watch(only('a2')), await watch(range('a', 'b'))];
  const polls = watchers.map(({ poll }) =>
    poll(25_000).then((result) => [lines(result), cluster.scheduler.now()] as const),
  );
  await cluster.run(8000);
  asleep.length = 0;
  await cluster.run(10_000);
  assert.deepEqual(
    asleep.filter((replicas) => replicas > 0).map((replicas) => replicas >= 3),
    Array(6).fill(true),
  );
  const startedAt = cluster.scheduler.now();
  await put('a1', 'x');
  const results = await cluster.settle(Promise.all(polls));
  assert.deepEqual(
    results.map(([found, at]) => [found, at - startedAt < 50]),
    [
      [['a1=x'], true],
      [[], false],
      [['a1=x'], true],
    ],
  );
});

test('a token from before several splits misses nothing', async () => {
  const { watch, put, split } = await start();
  const watchers = [await watch(range('', '')), await watch(only('a1'))];
  const keys = ['a1', 'a3', 'a5', 'c1'];
  for (const [round, at] of ['a4', 'a2', 'c5', 'a0'].entries()) {
    for (const key of keys) await put(key, `${round}`);
    await split(at);
  }
  for (const key of keys) await put(key, '4');
  const changesOf = (key: string) => [0, 1, 2, 3, 4].map((round) => `${key}=${round}`);
  const byKey = (a: string, b: string) => a.slice(0, 2).localeCompare(b.slice(0, 2));
  assert.deepEqual((await watchers[0]?.drain('n2'))?.sort(byKey), keys.flatMap(changesOf));
  assert.deepEqual(await watchers[1]?.drain(), changesOf('a1'));
});

test('the initial state and the changes during its listing give an exact mirror', async () => {
  const { call, watch, put } = await start();
  for (const prefix of ['a', 'a-', 'c']) {
    const writes = Array.from(
      { length: 700 },
      (_, at) => ({ type: 'put', key: utf8(`${prefix}${at}`), value: utf8('0') }) as const,
    );
    await call((kv, context) => kv.batch(writes, context));
  }
  const { first, drain } = await watch(range('', ''), true);
  assert.equal(first.isListing, true);
  assert.ok(first.events.every(({ isInitial }) => isInitial));
  await put('a-0', 'listed');
  await put('a99', 'not listed yet');
  const seen = [...lines(first), ...(await drain())];
  assert.equal(seen.length, 2101);
  assert.deepEqual(
    seen.filter((line) => /^a(-0|99)=/.test(line)),
    ['a-0=0', 'a-0=listed', 'a99=not listed yet'],
  );
});

test('a watcher behind the size limit gets HISTORY_GONE, while one that keeps up continues', async () => {
  const { watch, put, counts } = await start({ historyBytesMax: 500 });
  const [slow, fast] = [await watch(only('a')), await watch(only('a'))];
  for (let round = 0; round < 20; round += 1) {
    await put('a', `${round}`);
    assert.deepEqual(await fast.drain(), [`a=${round}`]);
  }
  await assert.rejects(slow.drain('n2'), GONE);
  assert.equal(counts.get('matrixkv_watch_history_gone_total'), 1);
});

test('a history that nobody reads is deleted, and a token stays valid until a change', async () => {
  const { cluster, watch, put, records } = await start({ historyMs: 6000 });
  const [changed, unchanged] = [await watch(only('a')), await watch(only('b'))];
  await put('a', 'x');
  await cluster.run(2000);
  assert.equal(await records(HISTORY), 1);
  await cluster.run(35_000);
  await put('a', 'y');
  await cluster.run(2000);
  assert.equal(await records(HISTORY), 0);
  await assert.rejects(changed.drain(), GONE);
  assert.deepEqual(await unchanged.drain(), []);
  await put('b', 'x');
  assert.deepEqual(await unchanged.drain(), ['b=x']);
});

test('a history does not stop while a read waits for it', async (t) => {
  const { cluster, watch, put } = await start({ historyMs: 1000 });
  const stop = t.mock.method(History.prototype, 'stop');
  const poll = (await watch(only('a'))).poll(10_000);
  await cluster.run(8000);
  await put('a', 'x');
  assert.deepEqual(lines(await cluster.settle(poll)), ['a=x']);
  assert.equal(stop.mock.callCount(), 0);
});

test('a token is rejected for another range, and when it is changed', async () => {
  const { call, watch } = await start();
  const { token } = (await watch(only('a'))).first;
  for (const request of [
    { ...only('b'), token },
    { ...only('a'), token: token.slice(0, -2) },
  ]) {
    const poll = call((kv, context) => kv.watch({ ...request, waitMs: 0 }, context));
    await assert.rejects(poll, { code: 'INVALID_ARGUMENT', message: /token/ });
  }
});

test('a node that is cut off fails the poll, so that the watcher moves to another', async () => {
  const { cluster, watch, put } = await start();
  const { poll, drain } = await watch(only('a'));
  await drain('n1');
  cluster.isCut = ({ from, to }) => from === 'n1' || to === 'n1';
  await put('a', 'x');
  await assert.rejects(cluster.settle(poll(25_000, 'n1')), {
    code: 'UNAVAILABLE',
    retry: 'elsewhere',
  });
  assert.deepEqual(await drain('n3'), ['a=x']);
});

test('a watcher catches up on changes that exceed its share of a read', async () => {
  const { cluster, watch, put } = await start();
  const { poll } = await watch(range('', ''));
  for (const key of ['a', 'b', 'c']) await put(key, 'x'.repeat(600_000));
  const keys = [];
  while (keys.length < 3) {
    const { events } = await cluster.settle(poll(1000, 'n2'));
    keys.push(...events.map(({ key }) => textOf(key)));
  }
  assert.deepEqual(keys.sort(), ['a', 'b', 'c']);
});

/** Node n4 has no feeds, and reaches the leader of the second shard but not that of the first. */
async function startWithUnreachableShard() {
  const { cluster, call, lead } = await start();
  await lead('n1', 'a');
  await lead('n2', 'b');
  let token: string | undefined;
  const poll = async (name = 'n4') => {
    const request = { ...range('a', 'c'), token, waitMs: 10_000 };
    const result = await call((kv, context) => kv.watch(request, context), name);
    token = result.token;
    return lines(result);
  };
  await poll('n3');
  cluster.isCut = ({ from, to }) => [from, to].sort().join() === 'n1,n4';
  return { cluster, poll };
}

test('an unreachable shard does not block a neighbour that has the same position', async () => {
  const { cluster, poll } = await startWithUnreachableShard();
  await cluster.write('n3', 'b', 'x');
  assert.deepEqual(await poll(), ['b=x']);
});

test('the events of other shards do not hide an unreachable shard, and still arrive', async () => {
  const { cluster, poll } = await startWithUnreachableShard();
  const outcomes = [];
  for (const end = cluster.scheduler.now() + 40_000; cluster.scheduler.now() < end;) {
    await cluster.write('n3', 'b', 'x');
    outcomes.push(
      await poll().then(
        () => 'events',
        (error) => error instanceof PartialOutageError && error.retry,
      ),
    );
  }
  assert.match(outcomes.join(), /^(events,)+(elsewhere,)+events/);
});

test('a waiting watcher keeps up with the writes of other keys when its feed is replaced', async () => {
  const { cluster, watch, put } = await start({ historyBytesMax: 5000 });
  const { poll } = await watch(only('a1'));
  const waiting = (async () => {
    for (;;) {
      const result = await poll(20_000);
      if (result.events.length > 0) return result;
    }
  })();
  for (let write = 0; write < 30; write += 1) {
    await put('a5', 'x');
    await cluster.run(50);
  }
  await watch(only('a2'));
  await cluster.run(1000);
  await put('a1', 'x');
  assert.deepEqual(lines(await cluster.settle(waiting)), ['a1=x']);
});

test('the watchers of a change share one read, although another feed is full', async (t) => {
  const { cluster, watch, put } = await start();
  await watch(only('b'));
  for (let write = 0; write < 34; write += 1) await put('b', 'x'.repeat(500_000));
  const { poll } = await watch(only('a'));
  const polls = Array.from({ length: 20 }, () => poll(10_000));
  const { mock: reads } = t.mock.method(History.prototype, 'read');
  await put('a', 'x'.repeat(600_000));
  await cluster.settle(Promise.all(polls));
  assert.equal(reads.calls.filter(({ result }) => result?.records.length === 1).length, 1);
});

test("a read of a local history counts against the budget before the next watcher's", async (t) => {
  const { cluster, watch, put, lead, begin } = await start();
  await lead('n1');
  const { token } = (await watch(only('a'))).first;
  await put('a', 'x'.repeat(500_000));
  const admission = new Admission(
    { requestsInFlightMax: 100, bodyBytesInFlightMax: 2 ** 23 },
    { clock: cluster.member('n1').clock, observer: NOOP_OBSERVER },
  );
  const counted: number[] = [];
  const { read } = History.prototype;
  t.mock.method(
    History.prototype,
    'read',
    function (this: History, ...args: Parameters<typeof read>) {
      counted.push(Math.floor(admission.responseBytes / 500_000));
      return read.apply(this, args);
    },
  );
  const polls = Array.from({ length: 30 }, () => {
    const allocation = admission.openClient(() => {}).enter(0);
    const request = { ...only('a'), token, waitMs: 0 };
    return begin(
      (kv, context) => kv.watch(request, { ...context, budget: allocation.reads }),
      'n1',
    ).finally(() => allocation.release());
  });
  for (const { events } of await cluster.settle(Promise.all(polls))) assert.equal(events.length, 1);
  assert.deepEqual(counted.slice(0, 4), [0, 1, 2, 3]);
  assert.equal(admission.responseBytes, 0);
});
