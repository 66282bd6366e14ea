// The client library against whole nodes in simulated time.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { inspect } from 'node:util';
import type { Item } from '../../../src/client/item.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { NodeCluster } from '../../node/cluster/node-cluster.ts';

async function collect(items: AsyncIterable<Item>): Promise<readonly string[]> {
  const found: string[] = [];
  for await (const { name, text } of items) found.push(`${name}=${text}`);
  return found;
}

describe('Client', () => {
  test('reads what it wrote, as text and as bytes, through any node', async () => {
    const cluster = await NodeCluster.start(3);
    for (const name of cluster.members.keys()) {
      const kv = cluster.client(`client of ${name}`, [name]);
      const key = `key of ${name}`;
      assert.equal(await cluster.settle(kv.get(key)), undefined);
      const written = await cluster.settle(kv.put(key, Uint8Array.of(104, 105)));
      assert.partialDeepStrictEqual(written, { applied: true, existed: false });
      const item = await cluster.settle(kv.get(Buffer.from(key)));
      assert.equal(item?.text, 'hi');
      assert.equal(item.version, written.version);
      assert.equal((await cluster.settle(kv.delete(key))).existed, true);
      assert.equal(await cluster.settle(kv.get(key)), undefined);
      await cluster.settle(kv.close());
    }
  });

  test('the caller may reuse its buffers as soon as a call is made', async () => {
    const cluster = await NodeCluster.start(1);
    const kv = cluster.client('client', ['n1']);
    const [key, value] = [Buffer.from('key'), Buffer.alloc(20_000, 'a')];
    const written = kv.put(key, value);
    key.fill('x');
    value.fill('x');
    await cluster.settle(written);
    assert.equal((await cluster.settle(kv.get('key')))?.text, 'a'.repeat(20_000));
  });

  test('a call that cannot fit in a frame fails without being sent', async () => {
    const cluster = await NodeCluster.start(1);
    const kv = cluster.client('client', ['n1']);
    const huge = Buffer.alloc(64 << 20);
    const value = huge.subarray(32 << 20);
    const calls: readonly (() => Promise<unknown>)[] = [
      () => kv.put('x', huge),
      () => kv.put('x', huge.subarray(8)),
      () => kv.get(huge),
      () => kv.batch(['a', 'b'].map((key) => ({ type: 'put', key, value }))),
    ];
    const expected = { code: 'TOO_LARGE', outcome: 'not-applied', retry: 'no', text: /any node/ };
    for (const call of calls) await assert.rejects(cluster.settle(call()), expected);
    assert.equal((await cluster.settle(kv.put('x', 'small'))).applied, true);
  });

  test('compareAndSet() writes for the first caller, and returns the current item to the second', async () => {
    const cluster = await NodeCluster.start(3);
    const kv = cluster.client('client', ['n1']);
    const first = await cluster.settle(kv.compareAndSet('a', { version: 0, value: '1' }));
    assert.equal(first.applied, true);
    const late = await cluster.settle(kv.compareAndSet('a', { version: 0, value: '2' }));
    assert.deepEqual(late, { applied: false, existed: true, version: first.version });
    const { version } = first;
    assert.equal(
      (await cluster.settle(kv.compareAndSet('a', { version, value: '3' }))).applied,
      true,
    );
    assert.equal((await cluster.settle(kv.get('a')))?.text, '3');
  });

  test('scan() returns a range in order, in reverse, by prefix and up to a limit', async () => {
    const cluster = await NodeCluster.start(3);
    const kv = cluster.client('client', ['n1']);
    const names = ['a1', 'a2', 'a3', 'b1'];
    await cluster.settle(Promise.all(names.map((name) => kv.put(name, name.toUpperCase()))));
    const scanned = (options: Parameters<typeof kv.scan>[0]): Promise<readonly string[]> =>
      cluster.settle(collect(kv.scan(options)));
    assert.deepEqual(await scanned({}), ['a1=A1', 'a2=A2', 'a3=A3', 'b1=B1']);
    assert.deepEqual(await scanned({ prefix: 'a', limit: 2 }), ['a1=A1', 'a2=A2']);
    assert.deepEqual(await scanned({ reverse: true, end: 'b' }), ['a3=A3', 'a2=A2', 'a1=A1']);
    assert.deepEqual(await scanned({ start: 'a3', keysOnly: true }), ['a3=', 'b1=']);
    assert.deepEqual(await scanned({ start: 'b', end: 'a' }), []);
  });

  test('multi-key calls keep the order of their keys, and parallelScan() finds all of them', async () => {
    const cluster = await NodeCluster.start(3);
    const kv = cluster.client('client', ['n2']);
    await cluster.leader();
    const names = Array.from({ length: 2500 }, (_, index) => `k${index}`);
    await cluster.settle(kv.putMany(names.map((name) => [name, name] as const)));
    const items = await cluster.settle(kv.getMany(['k7', 'nothing', 'k2499']));
    assert.deepEqual(
      items.map((item) => item?.text),
      ['k7', undefined, 'k2499'],
    );
    const found: string[] = [];
    await cluster.settle(
      kv.parallelScan({ prefix: 'k', keysOnly: true }, (page) => {
        found.push(...page.map(({ name }) => name));
      }),
    );
    assert.deepEqual(found.sort(), names.sort());
    const deleted = await cluster.settle(kv.deleteMany(['k7', 'nothing']));
    assert.deepEqual(
      deleted.map(({ existed }) => existed),
      [true, false],
    );
  });

  test('putMany() reports "not applied" only if no key was written', async () => {
    const cluster = await NodeCluster.start(1);
    const kv = cluster.client('client', ['n1']);
    const code = 'INVALID_ARGUMENT';
    const none = kv.putMany([['', '1']]);
    await assert.rejects(cluster.settle(none), { code, outcome: 'not-applied' });
    const some = kv.putMany([
      ['a', '1'],
      ['', '1'],
    ]);
    await assert.rejects(cluster.settle(some), { code, outcome: 'unknown' });
    assert.equal((await cluster.settle(kv.get('a')))?.text, '1');
  });

  test('batch() writes atomically, and reports the previous state of each key', async () => {
    const cluster = await NodeCluster.start(3);
    const kv = cluster.client('client', ['n1']);
    const old = await cluster.settle(kv.put('old', '1'));
    const move = [
      { type: 'delete', key: 'old', onlyIf: { type: 'version', version: old.version } },
      { type: 'put', key: 'new', value: '1', onlyIf: { type: 'absent' } },
    ] as const;
    const moved = await cluster.settle(kv.batch(move));
    assert.equal(moved.applied, true);
    assert.deepEqual(
      moved.results.map(({ existed }) => existed),
      [true, false],
    );
    assert.equal((await cluster.settle(kv.get('new')))?.version, moved.results[1]?.version);
    const again = await cluster.settle(kv.batch(move));
    assert.equal(again.applied, false);
    assert.deepEqual(
      again.results.map(({ conditionHeld }) => conditionHeld),
      [false, false],
    );
    const twice = kv.batch([move[1], { type: 'delete', key: 'new' }]);
    await assert.rejects(cluster.settle(twice), { code: 'INVALID_ARGUMENT' });
    await assert.rejects(cluster.settle(kv.batch([])), { code: 'INVALID_ARGUMENT' });
    assert.equal((await cluster.settle(kv.get('new')))?.text, '1');
  });

  test('batches, counts and deletes ranges over several shards', async () => {
    const cluster = await NodeCluster.start(3, { shardCapacityBytes: 800 });
    const kv = cluster.client('client', ['n1'], { scanPage: 60 });
    const names = Array.from({ length: 150 }, (_, index) => `k${index}`);
    const value = 'some bytes';
    const all = ['a', ...names, 'z'];
    await cluster.settle(kv.putMany(all.map((name) => [name, value] as const)));
    assert.equal(await cluster.settle(kv.count()), 152);
    assert.equal(await cluster.settle(kv.count({ prefix: 'k' })), 150);
    assert.equal(await cluster.settle(kv.count({ start: 'k', end: 'a' })), 0);
    const across = kv.batch(all.map((key) => ({ type: 'put', key, value: '2' })));
    assert.equal((await cluster.settle(across)).applied, true);
    assert.ok((await cluster.settle(kv.shardStarts())).length > 1);
    const items = await cluster.settle(kv.getMany(all));
    assert.deepEqual(new Set(items.map((item) => item?.text)), new Set(['2']));
    const few = names.filter((name) => name < 'k3').length;
    const dryRun = { prefix: 'k', dryRun: true };
    await assert.rejects(kv.deleteRange(dryRun), { code: 'INVALID_ARGUMENT' });
    assert.equal(await cluster.settle(kv.deleteRange({ start: 'b', end: 'k3' })), few);
    assert.equal(await cluster.settle(kv.count({ start: 'b' })), 151 - few);
    assert.equal(await cluster.settle(kv.deleteRange({ prefix: 'k' })), 150 - few);
    assert.deepEqual(await cluster.settle(collect(kv.scan({ keysOnly: true }))), ['a=', 'z=']);
    assert.equal(await cluster.settle(kv.deleteRange({ all: true })), 2);
    assert.equal(await cluster.settle(kv.deleteRange({ all: true })), 0);
  });

  test('deleteRange() deletes nothing if a bound was left empty by mistake', async () => {
    const cluster = await NodeCluster.start(1);
    const kv = cluster.client('client', ['n1']);
    await cluster.settle(kv.put('a', '1'));
    const wrong: readonly unknown[] = [
      undefined,
      'a',
      {},
      { prefix: '' },
      { prefix: undefined },
      { prefix: new Uint8Array(0) },
      { start: 'a', end: undefined },
      { start: '', end: 'b' },
      { all: false },
      { all: true, prefix: 'b' },
      { prefix: 'a', start: 'a' },
      { timeoutMs: 1000 },
    ];
    for (const range of wrong) {
      const answer: Promise<unknown> = Reflect.apply(kv.deleteRange, kv, [range]);
      await assert.rejects(cluster.settle(answer), { code: 'INVALID_ARGUMENT' }, inspect(range));
    }
    assert.equal(await cluster.settle(kv.count()), 1);
  });

  test('fails over when its node is gone', async () => {
    const cluster = await NodeCluster.start(3);
    const kv = cluster.client('client', ['n1', 'n2', 'n3']);
    await cluster.settle(kv.put('a', '1'));
    const leader = await cluster.leader();
    await cluster.settle(leader.node.stop());
    cluster.members.delete(leader.name);
    assert.equal((await cluster.settle(kv.get('a')))?.text, '1');
    assert.equal((await cluster.settle(kv.put('a', '2'))).existed, true);
  });

  test('names the unreachable node when no node is reachable', async () => {
    const cluster = await NodeCluster.start(1);
    const kv = cluster.client('client', ['nowhere:1']);
    await assert.rejects(cluster.settle(kv.put('a', '1', { timeoutMs: 500 })), (error: unknown) => {
      assert.ok(error instanceof MatrixError);
      assert.equal(error.code, 'TIMEOUT');
      assert.equal(error.outcome, 'not-applied');
      assert.match(error.text, /Cannot reach nowhere:1/);
      return true;
    });
  });

  test('without waitForReady, fails at once when its only node is lost, and reconnects later', async () => {
    const cluster = await NodeCluster.start(3);
    const options = { discover: false, waitForReady: false, timeoutMs: Number.POSITIVE_INFINITY };
    const kv = cluster.client('client', ['n1'], {}, options);
    await cluster.settle(kv.put('a', '1'));
    const cut = kv.put('a', '2');
    await cluster.run(1);
    cluster.disconnect('client', 'n1');
    await assert.rejects(cluster.settle(cut), { code: 'OUTCOME_UNKNOWN' });
    await assert.rejects(cluster.settle(kv.put('a', '3')), {
      code: 'UNAVAILABLE',
      outcome: 'not-applied',
    });
    let found: string | undefined;
    for (let round = 0; found === undefined && round < 100; round += 1) {
      await cluster.run(50);
      found = (await cluster.settle(kv.get('a').catch(() => undefined)))?.text;
    }
    assert.match(found ?? 'nothing', /^[12]$/);
  });

  test('without discovery, uses only the configured endpoints', async () => {
    const cluster = await NodeCluster.start(3);
    const [pinned, free] = [false, true].map((discover) =>
      cluster.client(`discover: ${discover}`, ['n1'], {}, { discover }),
    );
    assert.ok(pinned !== undefined && free !== undefined);
    await cluster.settle(Promise.all([pinned.put('a', '1'), free.put('b', '1')]));
    await cluster.settle(cluster.member('n1').node.stop());
    cluster.members.delete('n1');
    assert.equal((await cluster.settle(free.get('a')))?.text, '1');
    await assert.rejects(cluster.settle(pinned.get('a')), { text: /Cannot reach n1/ });
  });

  test('rejects arguments of the wrong type from JavaScript, and writes nothing', async () => {
    const cluster = await NodeCluster.start(1);
    const kv = cluster.client('client', ['n1']);
    await cluster.settle(kv.put('a', '1'));
    const wrong: readonly (readonly ['get' | 'put' | 'delete' | 'compareAndSet', ...unknown[]])[] =
      [
        ['put', 'a'],
        ['put', 'a', null],
        ['put', 'a', 5],
        ['put', ['a'], '2'],
        ['get', new ArrayBuffer(1)],
        ['delete'],
        ['put', 'a', '2', { onlyIf: null }],
        ['put', 'a', '2', { onlyIf: 'absent' }],
        ['put', 'a', '2', { onlyIf: { version: 1 } }],
        ['put', 'a', '2', { onlyIf: { type: 'version', version: '1' } }],
        ['delete', 'a', { onlyIf: { type: 'version', version: -1 } }],
        ['compareAndSet', 'a', { value: '2' }],
      ];
    for (const [name, ...handedIn] of wrong) {
      const answer: Promise<unknown> = Reflect.apply(kv[name], kv, handedIn);
      await assert.rejects(cluster.settle(answer), { code: 'INVALID_ARGUMENT' }, name);
    }
    assert.equal((await cluster.settle(kv.get('a')))?.text, '1');
  });

  test('rejects a misnamed bound or condition instead of ignoring it', async () => {
    const cluster = await NodeCluster.start(1);
    const kv = cluster.client('client', ['n1']);
    await cluster.settle(kv.putMany(['a', 'b', 'c'].map((name) => [name, name] as const)));
    const absent = { type: 'absent' };
    const wrong: readonly (readonly [
      'put' | 'delete' | 'batch' | 'count' | 'deleteRange',
      ...unknown[],
    ])[] = [
      ['deleteRange', { start: 'a', ned: 'b' }],
      ['deleteRange', { from: 'b', end: 'c' }],
      ['count', { prefx: 'a' }],
      ['count', 'a'],
      ['count', Buffer.from('a')],
      ['put', 'a', '2', { if: 'absent' }],
      ['delete', 'a', { onlyif: absent }],
      ['batch', [{ type: 'put', key: 'a', value: '2', if: 'absent' }]],
    ];
    for (const [name, ...handedIn] of wrong) {
      const answer: Promise<unknown> = Reflect.apply(kv[name], kv, handedIn);
      await assert.rejects(cluster.settle(answer), { code: 'INVALID_ARGUMENT' }, inspect(handedIn));
    }
    assert.throws(() => Reflect.apply(kv.scan, kv, [{ Prefix: 'a' }]), /did you mean "prefix"/);
    assert.deepEqual(await cluster.settle(collect(kv.scan())), ['a=a', 'b=b', 'c=c']);
  });

  test('accepts option objects with unrelated fields of the application', async () => {
    const cluster = await NodeCluster.start(1);
    const kv = cluster.client('client', ['n1']);
    const context = { timeoutMs: 5_000, id: 7, version: 'v1', state: 'open', to: new Date(0) };
    await cluster.settle(kv.put('a', '1', context));
    await cluster.settle(Reflect.apply(kv.put, kv, ['a', '1', 'utf8']));
    await cluster.settle(kv.batch([{ ...context, type: 'put', key: 'b', value: '2' }]));
    const range = { ...context, prefix: 'a', from: 'somebody' };
    assert.equal(await cluster.settle(kv.count(range)), 1);
    assert.equal(await cluster.settle(kv.deleteRange({ ...context, start: 'b' })), 1);
  });

  test('rejects NaN and non-numbers, and accepts Infinity', async () => {
    const cluster = await NodeCluster.start(1);
    const kv = cluster.client('client', ['n1'], { callsInFlight: 1 });
    await cluster.settle(kv.putMany(['a', 'b', 'c'].map((name) => [name, name] as const)));
    const found: string[] = [];
    const visit = (page: readonly Item[]): void => {
      found.push(...page.map(({ name }) => name));
    };
    for (const wrong of [Number.NaN, '5', null]) {
      const code = 'INVALID_ARGUMENT';
      const get: Promise<unknown> = Reflect.apply(kv.get, kv, ['a', { timeoutMs: wrong }]);
      await assert.rejects(cluster.settle(get), { code }, `${wrong}`);
      const scan = Reflect.apply(kv.parallelScan, kv, [{ parts: wrong }, visit]);
      await assert.rejects(cluster.settle(scan), { code }, `${wrong}`);
      assert.throws(() => Reflect.apply(kv.scan, kv, [{ limit: wrong }]), /must be a number/);
    }
    const endless = Number.POSITIVE_INFINITY;
    await cluster.settle(kv.parallelScan({ parts: endless }, visit));
    assert.deepEqual(found, ['a', 'b', 'c']);
    // The second one waits for its turn.
    await cluster.settle(kv.getMany(['a', 'b'], { timeoutMs: endless }));
  });

  test('rejects a negative limit, instead of returning nothing', async () => {
    const cluster = await NodeCluster.start(1);
    const kv = cluster.client('client', ['n1']);
    const view = await cluster.settle(kv.snapshot());
    for (const limit of [-1, -0.5, Number.NEGATIVE_INFINITY]) {
      const calls: (() => Promise<unknown>)[] = [
        () => kv.scan({ limit }).next(),
        () => kv.scan({ limit, snapshot: true }).next(),
        () => view.scan({ limit }).next(),
        () => kv.transaction((tx) => tx.scan({ limit }).next()),
        () => kv.listLeases({ limit }).next(),
      ];
      for (const call of calls)
        await assert.rejects(async () => cluster.settle(call()), /must not be negative/);
    }
    await cluster.settle(view.close());
  });

  test('a signal aborts a call, and close() waits for calls in flight', async () => {
    const cluster = await NodeCluster.start(3);
    const kv = cluster.client('client', ['n1']);
    const abort = new AbortController();
    const cancelled = kv.put('a', '1', { signal: abort.signal });
    abort.abort();
    await assert.rejects(cluster.settle(cancelled), { code: 'CANCELLED', outcome: 'unknown' });
    const late = kv.put('a', '1', { signal: abort.signal });
    await assert.rejects(cluster.settle(late), { code: 'CANCELLED', outcome: 'not-applied' });
    const last = kv.put('b', '2');
    await cluster.settle(Promise.all([kv.close(), kv.close()]));
    assert.equal((await last).applied, true);
    await assert.rejects(kv.get('b'), { code: 'UNAVAILABLE', retry: 'no' });
  });
});
