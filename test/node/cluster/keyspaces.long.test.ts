import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { KV, Lease, Watch } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { Housekeeping } from '../../../src/node/features/etcd/leader/housekeeping.ts';
import { Revisions } from '../../../src/node/features/etcd/state/revisions.ts';
import { textOf } from './feature-cluster.ts';
import { ALL, pairsOf, startKeyspaces } from './keyspace-cluster.ts';

const { range, rangeStream, deleteRange, txn, compact } = KV.methods;
const { leaseGrant, leaseRevoke, leaseKeepAlive, leaseTimeToLive, leaseLeases } = Lease.methods;
const KIB = 1024;
/** The first byte of the records of keyspaces. */
const RECORDS = 0x13;

async function start(settings = {}) {
  const keyspaces = await startKeyspaces();
  await keyspaces.create('k', settings);
  return keyspaces;
}

describe('a keyspace', () => {
  it('has its own keys and revisions, whatever the order of the names', async () => {
    const { admin, create, put, pairs } = await start();
    const names = ['z', 'a', 'k-1', 'ka'];
    await put('key', 'k');
    for (const keyspace of names) {
      await assert.rejects(pairs({ keyspace }), { code: 5, message: /mkv keyspace create/ });
      await create(keyspace);
      assert.equal(await put('key', keyspace, { keyspace }), 2);
    }
    for (const keyspace of [...names, 'k'])
      assert.deepEqual(await pairs({ keyspace }), [`key=${keyspace}`]);
    const listed = await admin((keyspaces, limit) => keyspaces.list(limit));
    assert.deepEqual(
      listed.map(({ name, keys }) => `${name} ${keys}`),
      ['a 1', 'k 1', 'k-1 1', 'ka 1', 'z 1'],
    );
    await assert.rejects(create('a'), { code: 'PRECONDITION_FAILED' });
  });

  it('shows each operation of a transaction the writes before it', async () => {
    const { call, put } = await start();
    await put('a', '1');
    const read = { request: { case: 'requestRange', value: ALL } } as const;
    const write = { case: 'requestPut', value: { key: utf8('b'), value: utf8('2') } } as const;
    const remove = { case: 'requestDeleteRange', value: { key: utf8('a'), prevKv: true } } as const;
    const success = [read, { request: write }, read, { request: remove }, read];
    const { header, responses } = await call(txn, { success });
    const summary = responses.map(({ response: { case: type, value } }) => {
      if (type === 'responseRange') return `${value.header?.revision}: ${pairsOf(value.kvs)}`;
      return type === 'responseDeleteRange' ? `deleted ${pairsOf(value.prevKvs)}` : type;
    });
    assert.deepEqual(summary, ['2: a=1', 'responsePut', '3: a=1,b=2', 'deleted a=1', '3: b=2']);
    assert.equal(header?.revision, 3);
  });

  it('reads a large range in pages at one revision, despite writes and a compaction', async () => {
    const { cluster, call, stream, put } = await start();
    for (const key of 'abcdef') await put(key, new Uint8Array(700 * KIB));
    const whole = await call(range, { ...ALL, limit: 5 });
    assert.deepEqual([whole.kvs.length, whole.count, whole.more], [5, 6, true]);

    const pages = stream(rangeStream);
    pages.send(ALL);
    await cluster.until(() => pages.responses.length > 0, 'the first page has arrived');
    const resume = pages.stall();
    await call(compact, { revision: (await call(deleteRange, ALL)).header?.revision });
    await call(compact, { revision: await put('g', '') });
    await cluster.run(10_000);
    resume();
    await cluster.settle(pages.ended);
    const keys = pages.responses.flatMap(({ rangeResponse }) => rangeResponse?.kvs ?? []);
    assert.equal(keys.map(({ key }) => textOf(key)).join(''), 'abcdef');
    assert.equal(pages.responses.at(-1)?.rangeResponse?.header?.revision, 7);
  });

  it('reads each page of a range in a turn of its own, even on its leader', async (t) => {
    const { cluster, call, put } = await start();
    for (const key of 'abc') await put(key, new Uint8Array(1024 * KIB));
    const { valueOf: read } = Revisions.prototype;
    for (const node of ['n1', 'n2', 'n3']) {
      let turn = 0;
      const turns = new Set<number>();
      t.mock.method(
        Revisions.prototype,
        'valueOf',
        function (this: Revisions, ...args: Parameters<typeof read>) {
          turns.add(turn);
          cluster.member(node).clock.soon(() => {
            turn += 1;
          });
          return read.apply(this, args);
        },
      );
      await call(range, ALL, { node });
      assert.equal(turns.size, 3, node);
      t.mock.restoreAll();
    }
  });

  it('rejects puts at its quota until a compaction has freed space', async () => {
    const { cluster, call, put, status } = await start({ quotaBytes: 64 * KIB, retentionMs: 0 });
    const value = new Uint8Array(20 * KIB);
    for (let count = 0; count < 3; count += 1) await put('a', value);
    await assert.rejects(put('a', value), { message: 'etcdserver: mvcc: database space exceeded' });
    await call(compact, { revision: 4 });
    await assert.rejects(call(range, { ...ALL, revision: 3 }), { message: /has been compacted/ });
    await cluster.run(5000);
    await put('a', value);
    assert.equal((await status()).sizeBytes, 2 * (20 * KIB + 1));
  });

  it('has space again after a delete and a compaction at the same revision', async () => {
    const { cluster, call, put } = await start({ quotaBytes: 64 * KIB, retentionMs: 0 });
    await put('a', new Uint8Array(60 * KIB));
    await call(compact, { revision: (await call(deleteRange, ALL)).header?.revision });
    await cluster.run(5000);
    for (const name of ['n1', 'n2', 'n3']) await cluster.killAndRestart(name);
    assert.equal(await put('b', new Uint8Array(60 * KIB)), 4);
  });

  it('compacts by itself after the retention, and earlier near its quota', async () => {
    const { cluster, admin, put, status } = await start({
      quotaBytes: 256 * KIB,
      retentionMs: 10_000,
    });
    const old = await put('a', '1');
    await cluster.run(8000);
    await put('a', '2');
    assert.equal((await status()).compactedRevision, 0);
    await cluster.run(4000);
    assert.equal((await status()).compactedRevision, old);

    await admin((keyspaces, limit) => keyspaces.configure({ name: 'k', retentionMs: 1e7 }, limit));
    for (let count = 0; count < 24; count += 1) {
      await put('a', new Uint8Array(16 * KIB));
      await cluster.run(1000);
    }
  });

  it('compacts early past a delete that makes up most of its history', async () => {
    const { cluster, call, put } = await start({ quotaBytes: 256 * KIB });
    for (let key = 0; key < 100; key += 1) await put(`${key}`, '');
    await call(deleteRange, ALL);
    for (let count = 0; count < 40; count += 1) {
      await put('a', new Uint8Array(16 * KIB));
      await cluster.run(2000);
    }
  });

  it('frees the revision of a range when the last of its readers has finished', async () => {
    const { cluster, call, stream, put, status } = await start();
    for (const key of 'abc') await put(key, new Uint8Array(1024 * KIB));
    const slow = stream(rangeStream);
    slow.send(ALL);
    await cluster.until(() => slow.responses.length > 0, 'the first page has arrived');
    const resume = slow.stall();
    await call(range, ALL);
    await put('d', '');
    await call(deleteRange, ALL);
    await call(compact, { revision: await put('e', '') });
    await cluster.run(10_000);
    resume();
    await cluster.settle(slow.ended);
    await cluster.run(5000);
    assert.equal((await status()).sizeBytes, 1);
  });

  it('opens its first watch while another keyspace leaks watches', async () => {
    const { cluster, create, stream, watch } = await start();
    await create('leaky');
    const leaky = stream(Watch.methods.watch, { keyspace: 'leaky' });
    // Large keys use up the memory quickly, and smaller ones take the rest.
    for (let bytes = 2 ** 20; bytes > 0; bytes >>= 2) {
      do {
        const sent = leaky.responses.length;
        const value = { key: new Uint8Array(bytes) };
        leaky.send({ requestUnion: { case: 'createRequest', value } });
        await cluster.until(() => leaky.responses.length > sent, 'the watch is answered');
      } while (leaky.responses.at(-1)?.canceled !== true);
    }
    assert.equal((await watch(ALL)).responses[0]?.canceled, false);
  });

  it('keeps its history and leases through a restart of all nodes', async () => {
    const { cluster, call, put, pairs } = await start();
    const { ID } = await call(leaseGrant, { TTL: 3600 });
    await call(KV.methods.put, { key: utf8('leased'), lease: ID });
    const first = await put('a', '1');
    await put('a', '2');
    await cluster.run(3000);
    await put('b', '3');
    for (const name of ['n1', 'n2', 'n3']) await cluster.killAndRestart(name);
    assert.deepEqual(await pairs(), ['a=2', 'b=3', 'leased=']);
    assert.deepEqual(pairsOf((await call(range, { ...ALL, revision: first })).kvs), [
      'a=1',
      'leased=',
    ]);
    await call(leaseRevoke, { ID });
    assert.deepEqual(await pairs(), ['a=2', 'b=3']);
  });

  it('leaves no records when it is deleted, and its successor cancels old watches', async () => {
    const { cluster, native, admin, create, call, put, pairs, watch } = await start();
    await call(leaseGrant, { TTL: 3600 });
    await put('a', '1');
    const last = await put('a', '2');
    const running = await watch(ALL);
    await admin((keyspaces, limit) => keyspaces.delete('k', limit));
    await assert.rejects(cluster.settle(running.ended), { code: 5 });
    await cluster.run(3000);
    assert.equal(await native.records(RECORDS), 0);
    assert.deepEqual(await admin((keyspaces, limit) => keyspaces.list(limit)), []);

    await create('k');
    assert.deepEqual([await pairs(), (await call(leaseLeases, {})).leases], [[], []]);
    const resumed = await watch({ ...ALL, startRevision: last + 1 });
    assert.equal(resumed.responses.at(-1)?.compactRevision, last + 2);
  });

  it('is copied through `read` and `load` with its revisions and leases', async () => {
    const { cluster, admin, call, put, pairs } = await start();
    const [live, ended] = [await call(leaseGrant, { TTL: 5 }), await call(leaseGrant, { TTL: 60 })];
    await put('a', '1');
    await put('a', '2');
    await call(KV.methods.put, { key: utf8('live'), lease: live.ID });
    await call(KV.methods.put, { key: utf8('ended'), lease: ended.ID });
    const { keys, revision } = await admin((keyspaces, limit) =>
      keyspaces.read({ name: 'k' }, limit),
    );
    await call(leaseRevoke, ended);
    const leases = await admin((keyspaces, limit) => keyspaces.leases('k', limit));
    const expected = (await call(range, ALL)).kvs;

    const copy = { name: 'copy', source: 'test' };
    const target = { keyspace: 'copy' };
    for (let attempt = 0; attempt < 2; attempt += 1) {
      const from = { source: 'test', revision };
      await admin((keyspaces, limit) => keyspaces.create({ name: 'copy', from }, limit));
      await admin((keyspaces, limit) => keyspaces.load({ ...copy, keys, leases }, limit));
    }
    await assert.rejects(pairs(target), { message: /is closed/ });
    await cluster.run(20_000);
    await admin((keyspaces, limit) => keyspaces.open(copy, limit));
    await cluster.run(3000);
    assert.deepEqual((await call(range, ALL, target)).kvs, expected);
    await cluster.run(5000);
    assert.deepEqual(await pairs(target), ['a=2']);
  });
});

describe('a lease', () => {
  it('lasts while it is renewed, and then deletes its keys in one revision', async () => {
    const { cluster, call, stream, watch, pairs } = await start();
    const { ID, TTL } = await call(leaseGrant, { TTL: 1, ID: -(2n ** 63n) });
    for (const key of 'ba') await call(KV.methods.put, { key: utf8(key), lease: ID });
    const watcher = await watch(ALL);
    const renewals = stream(leaseKeepAlive);
    for (let second = 0; second < 8; second += 1) {
      renewals.send({ ID });
      await cluster.run(1000);
    }
    assert.deepEqual([TTL, await pairs()], [2, ['a=', 'b=']]);
    await cluster.run(1500);
    const deleted = watcher.events().map(({ kv }) => kv && `${textOf(kv.key)}@${kv.modRevision}`);
    assert.deepEqual(deleted, ['a@4', 'b@4']);
    renewals.send({ ID });
    await cluster.run(100);
    assert.deepEqual(renewals.responses.map((one) => one.TTL).slice(-2), [2, 0]);
    assert.equal((await call(leaseTimeToLive, { ID })).TTL, -1);
  });

  it('expires in a command that stops at 2,000 keys or 1,000 leases', async (t) => {
    const { cluster, admin, create, status } = await startKeyspaces();
    const load = { name: 'k', source: 'test' };
    const leases = Array.from({ length: 1003 }, (_, at) => ({ id: BigInt(at + 1), ttlSeconds: 2 }));
    const fields = { value: utf8(''), createRevision: 1, modRevision: 1, version: 1 };
    const keys = Array.from({ length: 2000 }, (_, at) => {
      return { ...fields, key: utf8(`${at}`), lease: BigInt(1 + (at % 2)) };
    });
    await create('k', { from: { source: load.source, revision: 1 } });
    await admin(async (keyspaces, limit) => {
      await keyspaces.load({ ...load, leases, keys: [] }, limit);
      await keyspaces.load({ ...load, leases: [], keys }, limit);
      await keyspaces.open(load, limit);
    });
    const next = t.mock.method(Housekeeping.prototype, 'next');
    await cluster.run(5000);
    const batches = next.mock.calls.flatMap(({ result }) =>
      result?.case === 'expire' ? [result.value.leases.length] : [],
    );
    assert.deepEqual([batches, (await status()).leases], [[2, 1000, 1], 0]);
  });

  it('expires on time if a new leader has granted it', async () => {
    const { cluster, call } = await start();
    const lease = await call(leaseGrant, { TTL: 2 });
    await cluster.run(2300);
    assert.equal((await call(leaseTimeToLive, lease)).TTL, -1);
  });

  it('can be renewed briefly after an election, which does not restart its TTL', async () => {
    const { cluster, call } = await start();
    const [short, long] = [
      await call(leaseGrant, { TTL: 2 }),
      await call(leaseGrant, { TTL: 600 }),
    ];
    await cluster.run(1500);
    for (const name of ['n1', 'n2']) await cluster.settle(cluster.member(name).node.stop());
    await cluster.run(30_000);
    await cluster.killAndRestart('n1');
    assert.equal((await call(leaseTimeToLive, short)).grantedTTL, 2);
    await cluster.run(10_000);
    assert.equal((await call(leaseTimeToLive, short)).TTL, -1);
    assert.ok((await call(leaseTimeToLive, long)).TTL < 595);
  });
});

describe('a watch', () => {
  const progress = { requestUnion: { case: 'progressRequest', value: {} } } as const;

  it('gets a delete at the compacted revision, and is cancelled below it', async () => {
    const { cluster, call, put, watch } = await start();
    await put('a', '1');
    await call(deleteRange, ALL);
    await call(compact, { revision: 3 });
    await cluster.run(5000);
    const [at, below] = [
      await watch({ ...ALL, startRevision: 3, prevKv: true }),
      await watch({ ...ALL, startRevision: 2 }),
    ];
    await cluster.run(100);
    assert.deepEqual(
      at.events().map(({ type, prevKv }) => [type, prevKv]),
      [[1, undefined]],
    );
    assert.deepEqual(
      below.responses.map((one) => [one.created, one.compactRevision]),
      [
        [true, 0],
        [false, 3],
      ],
    );
  });

  it('gets a revision that exceeds a page in one response, or in fragments', async () => {
    const { cluster, call, put, watch } = await start();
    for (const key of 'abcd') await put(key, new Uint8Array(700 * KIB));
    const whole = await watch({ ...ALL, prevKv: true });
    const fragments = await watch({ ...ALL, prevKv: true, fragment: true });
    await call(deleteRange, ALL);
    await put('e', '');
    await cluster.run(1000);
    const shapeOf = ({ responses }: typeof whole) =>
      responses.slice(1).map(({ events, fragment }) => `${events.length}${fragment ? '+' : ''}`);
    assert.deepEqual(
      [shapeOf(whole), shapeOf(fragments)],
      [
        ['4', '1'],
        ['2+', '2', '1'],
      ],
    );
  });

  it('catches up after its client has stalled, and only then gets progress', async () => {
    const { cluster, put, watch } = await start();
    const watcher = await watch(ALL);
    const resume = watcher.stall();
    watcher.send(progress);
    for (let count = 0; count < 20; count += 1) await put('a', new Uint8Array(300 * KIB));
    await cluster.run(10_000);
    assert.equal(watcher.responses.length, 1);
    resume();
    await cluster.run(1000);
    const revisions = watcher.events().map(({ kv }) => kv?.modRevision);
    assert.deepEqual(
      revisions,
      Array.from({ length: 20 }, (_, at) => at + 2),
    );
    const last = watcher.responses.at(-1);
    assert.deepEqual([last?.watchId, last?.header?.revision], [-1n, 21]);
  });

  it('gets periodic progress, unless it starts in the future', async () => {
    const { cluster, watch } = await start();
    const current = await watch({ ...ALL, progressNotify: true });
    const future = await watch({ ...ALL, progressNotify: true, startRevision: 5 });
    future.send(progress);
    await cluster.run(11_000);
    assert.deepEqual([current.responses.length, future.responses.length], [3, 1]);
  });

  it('ends without a leader only if the client asks for that', async () => {
    const { cluster, put, stream, watch } = await start();
    const patient = await watch(ALL);
    const strict = stream(Watch.methods.watch, { requiresLeader: true });
    strict.send({ requestUnion: { case: 'createRequest', value: ALL } });
    await cluster.run(10_000);
    for (const name of ['n1', 'n2']) await cluster.settle(cluster.member(name).node.stop());
    await assert.rejects(cluster.settle(strict.ended), { message: 'etcdserver: no leader' });
    patient.send(progress);
    await cluster.run(15_000);
    await cluster.killAndRestart('n1');
    await put('a', '1');
    await cluster.run(3000);
    assert.equal(patient.events().length, 1);
  });
});
