// Reads at the replica of the node that a client has called, on complete nodes in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { KV } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import type { CallContext } from '../../../src/node/core/routing/call-context.ts';
import { KeyspaceRouter } from '../../../src/node/features/etcd/client/keyspace-router.ts';
import type { NodeConfig } from '../../../src/node/wiring/node-config.ts';
import { textOf } from './feature-cluster.ts';
import { ALL, pairsOf, startKeyspaces } from './keyspace-cluster.ts';
import { NodeCluster } from './node-cluster.ts';

const { range, txn, compact } = KV.methods;
const KEYS = ['a', 'b', 'c'];
const A = { key: utf8('a') };
const FOLLOWER = { node: 'n2' };

/** Records the calls to shards that the node sends. */
function recordCalls(cluster: NodeCluster, name: string): string[] {
  const sent: string[] = [];
  const { transport } = cluster.member(name);
  const call = transport.call.bind(transport);
  transport.call = (address, request, options) => {
    const body = request.request;
    if (body?.case === 'readIndex') sent.push(`index of ${body.value.terms?.length}`);
    if (body?.case === 'shard') sent.push('forwarded');
    if (body?.case === 'confirmTerms') sent.push('round');
    return call(address, request, options);
  };
  return sent;
}

/** n1 leads three native shards and the keyspace. `sent` has the calls of n2. */
async function start(config: Partial<NodeConfig> = {}) {
  const keyspaces = await startKeyspaces(config);
  const { cluster, native, create, put } = keyspaces;
  await create('k');
  // The shard of the first keyspace soon narrows, which sends a waiting read to the leader.
  await cluster.run(5000);
  await native.lead('n1');
  for (const key of KEYS) await native.put(key, key);
  for (const key of KEYS) await put(key, key);
  await cluster.run(500);
  const sent = recordCalls(cluster, 'n2');
  const get = async (key: string, more: Partial<CallContext> = {}) => {
    const got = await native.begin((kv, call) => kv.get(utf8(key), { ...call, ...more }), 'n2');
    return got.found ? textOf(got.value) : undefined;
  };
  const isolate = (name: string): void => {
    cluster.isCut = ({ from, to }) => from === name || to === name;
  };
  return { ...keyspaces, sent, get, isolate };
}

test('one call, and no round of the leader, serves the reads of all shards', async () => {
  const { cluster, begin, sent, get } = await start();
  const ofLeader = recordCalls(cluster, 'n1');
  const ranges = [A, ALL].map(async (one) => pairsOf((await begin(range, one, FOLLOWER)).kvs));
  const results = await cluster.settle(Promise.all([...KEYS.map((key) => get(key)), ...ranges]));
  assert.deepEqual(results, [...KEYS, ['a=a'], ['a=a', 'b=b', 'c=c']]);
  assert.deepEqual([sent, ofLeader], [['index of 4'], []]);
});

test('a follower serves a write whose commit the leader has not announced', async () => {
  const { cluster, native, call, put, sent, get } = await start();
  await native.put('a', 'new');
  assert.equal(await cluster.settle(get('a')), 'new');
  const revision = await put('a', 'new');
  const success = [{ request: { case: 'requestRange', value: A } } as const];
  const { header, responses } = await call(txn, { success }, FOLLOWER);
  const [{ response } = assert.fail()] = responses;
  assert.ok(response.case === 'responseRange');
  assert.deepEqual([header?.revision, pairsOf(response.value.kvs)], [revision, ['a=new']]);
  assert.deepEqual(sent, ['index of 1', 'index of 1']);
});

test('the short path responds like the general one', async () => {
  const { call, put } = await start();
  await put('a', 'again');
  await call(KV.methods.deleteRange, { key: utf8('b') });
  for (const key of ['a', 'b', 'missing'].map(utf8)) {
    const [short, general] = [await call(range, { key }, FOLLOWER), await call(range, { key })];
    const { memberId } = general.header ?? assert.fail();
    assert.deepEqual({ ...short, header: { ...short.header, memberId } }, general);
  }
});

test('shards hibernate although their followers serve reads', async () => {
  const { cluster, native, get } = await start();
  for (let round = 0; round < 100; round += 1) {
    await cluster.settle(Promise.all(KEYS.map((key) => get(key))));
    await cluster.run(100);
  }
  assert.ok(Math.min(...native.asleep.slice(-4).filter(Boolean)) >= 3, `${native.asleep}`);
});

test('the leader serves the client library, and shards with TTLs', async () => {
  const { cluster, native, sent, get } = await start();
  const places: unknown[] = [];
  await cluster.settle(get('a', { onForwarded: (place) => places.push(place.address) }));
  assert.deepEqual([sent.splice(0), places], [['forwarded'], ['n1']]);
  await native.put('b', 'expiring', { ttlMs: 60_000 });
  assert.equal(await cluster.settle(get('b')), 'expiring');
  assert.equal(sent.splice(0).at(-1), 'forwarded');
  await cluster.settle(get('b'));
  assert.deepEqual(sent, ['forwarded']);
});

test('a follower that lacks entries forwards, and serves again once it has them', async () => {
  const { cluster, native, sent, get } = await start();
  const { transport } = cluster.member('n1');
  const send = transport.send;
  transport.send = (address, envelope) => (address === 'n2' ? undefined : send(address, envelope));
  await native.put('a', 'new');
  assert.equal(await cluster.settle(get('a')), 'new');
  assert.equal(await cluster.settle(get('a')), 'new');
  assert.deepEqual(sent.splice(0), ['index of 1', 'forwarded', 'forwarded']);
  transport.send = send;
  await cluster.run(3000);
  // Prophet may have balanced the leaders meanwhile.
  await native.lead('n1');
  await cluster.run(100);
  sent.length = 0;
  assert.equal(await cluster.settle(get('a')), 'new');
  assert.deepEqual(sent, ['index of 1']);
});

test('without a read index, a read fails by its deadline', async () => {
  const { cluster, get, isolate } = await start();
  isolate('n2');
  const { clock } = cluster.member('n2');
  const deadline = clock.now() + 20;
  await assert.rejects(cluster.settle(get('a', { deadline })), { code: 'TIMEOUT' });
  assert.ok(clock.now() <= deadline + 50);
});

test('with five voters, a follower and its leader are no quorum', async () => {
  const cluster = await NodeCluster.start(5, {
    configOf: () => ({ maxReplicas: 5, bootstrapExpect: 5 }),
  });
  await cluster.write('n1', 'a', 'old');
  await cluster.run(3000);
  const pair = [(await cluster.leader()).name];
  const follower = pair[0] === 'n5' ? 'n4' : 'n5';
  pair.push(follower);
  const sent = recordCalls(cluster, follower);
  assert.equal(await cluster.read(follower, 'a'), 'old');
  assert.deepEqual(sent, ['index of 1']);
  cluster.isCut = ({ from, to }) => pair.includes(from) !== pair.includes(to);
  await assert.rejects(cluster.read(follower, 'a'), { code: 'TIMEOUT' });
});

test('a serializable range is stale only without a leader', async () => {
  const { cluster, call, put, isolate } = await start();
  const read = async (request: object) =>
    pairsOf((await call(range, request, { ...FOLLOWER, timeoutMs: 10_000 })).kvs);
  await put('a', 'seen');
  assert.deepEqual(await read({ ...A, serializable: true }), ['a=seen']);
  isolate('n2');
  await put('a', 'missed');
  assert.deepEqual(await read({ ...A, serializable: true }), ['a=seen']);
  assert.deepEqual(await read({ ...ALL, serializable: true }), ['a=seen', 'b=b', 'c=c']);
  await assert.rejects(read(A));
  const other = { ...FOLLOWER, keyspace: 'created-meanwhile', timeoutMs: 3000 };
  await assert.rejects(call(range, { ...A, serializable: true }, other), { code: 'TIMEOUT' });
  cluster.isCut = () => false;
  await cluster.run(3000);
  assert.deepEqual(await read({ ...A, serializable: true }), ['a=missed']);
});

test('a follower serves several pages, and starts again if a trim overtakes them', async (t) => {
  const { cluster, begin, call, put, sent } = await start();
  for (const key of KEYS) await put(key, new Uint8Array(1e6));
  await cluster.run(500);
  assert.equal((await call(range, ALL, FOLLOWER)).kvs.length, KEYS.length);
  assert.deepEqual(sent, ['index of 1']);
  const resumed = Promise.withResolvers<void>();
  const { continueRange } = KeyspaceRouter.prototype;
  t.mock.method(
    KeyspaceRouter.prototype,
    'continueRange',
    async function (this: KeyspaceRouter, ...all: Parameters<typeof continueRange>) {
      if (all[0].offset > 0) await resumed.promise;
      return await continueRange.apply(this, all);
    },
  );
  const paused = begin(range, ALL, FOLLOWER);
  await cluster.run(100);
  for (const key of KEYS) await put(key, 'new');
  await call(compact, { revision: await put('a', 'new') });
  await cluster.run(5000);
  resumed.resolve();
  assert.deepEqual(pairsOf((await cluster.settle(paused)).kvs), ['a=new', 'b=new', 'c=new']);
});

test('the leader holds the history of a large response that a follower was asked for', async () => {
  const { cluster, begin, call, put } = await start();
  const keys = [...'abcdefg'];
  for (const key of keys) await put(key, new Uint8Array(1e6));
  await cluster.run(500);
  const resumed = Promise.withResolvers<void>();
  const paused = begin(range, ALL, { ...FOLLOWER, ready: () => resumed.promise });
  await cluster.run(100);
  for (const key of keys) await put(key, 'new');
  await call(compact, { revision: await put('a', 'new') });
  await cluster.run(5000);
  resumed.resolve();
  const sizes = (await cluster.settle(paused)).kvs.map(({ value }) => value.length);
  assert.deepEqual(sizes, Array(keys.length).fill(1e6));
});

test('a feed at a follower gets each event at once, and sends no polls', async () => {
  const { cluster, put, watch, sent } = await start();
  const watcher = await watch(ALL, FOLLOWER);
  await cluster.run(100);
  sent.length = 0;
  for (const [round, pauseMs] of [0, 40, 700, 2500, 20_000, ...Array(20).fill(430)].entries()) {
    await cluster.run(pauseMs);
    await put('a', `${round}`);
    await cluster.run(20);
    assert.equal(watcher.events().length, round + 1);
  }
  assert.deepEqual(new Set(sent), new Set(['index of 1']));
  watcher.send({ requestUnion: { case: 'progressRequest', value: {} } });
  await cluster.run(20);
  assert.equal(watcher.responses.at(-1)?.watchId, -1n);
});

test('a feed whose follower gets no entries continues at the leader', async () => {
  const { cluster, put, watch } = await start();
  const watcher = await watch(ALL, FOLLOWER);
  const { transport } = cluster.member('n1');
  const send = transport.send;
  transport.send = (address, envelope) => (address === 'n2' ? undefined : send(address, envelope));
  await put('a', 'new');
  await cluster.run(2500);
  assert.equal(watcher.events().length, 1);
});
