// Reads and transactions beside steady writers, on whole nodes whose shards start at b and c.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client, Item } from '../../../src/client/connect.ts';
import { READ_KEYS_MAX } from '../../../src/lib/api/kv/reads.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { pointRange } from '../../../src/node/core/store/shard-access.ts';
import { runBatch } from '../../../src/node/features/kv/server/operations.ts';
import { DEFAULT_SERVER_LIMITS } from '../../../src/node/server/limits.ts';
import { startFeatures } from '../../node/cluster/feature-cluster.ts';

const KEYS = ['a', 'b', 'c'];
const texts = (items: readonly (Item | undefined)[]) => items.map((item) => item?.text);
const pairs = (items: AsyncIterable<Item>) =>
  Array.fromAsync(items).then((all) => all.map(({ name, text }) => `${name}=${text}`));
const setAll = (kv: Client, value: string, keys = KEYS) =>
  kv.batch(keys.map((key) => ({ type: 'put', key, value })));

async function start(...args: Parameters<typeof startFeatures>) {
  const features = await startFeatures(...args);
  const { cluster } = features;
  await features.lead('n2', 'b');
  await features.lead('n3', 'c');
  const kv = cluster.client('reader', ['n4'], { scanPage: 4 });
  const other = cluster.client('writer', ['n1']);
  const { clock } = cluster.member('n4');
  const run = <Result>(work: () => Promise<Result>) => cluster.settle(work());
  /** Repeats each step without a pause until `work` has finished. */
  const beside = (
    steps: readonly ((round: number) => Promise<unknown>)[],
    work: () => Promise<unknown>,
  ) =>
    run(async () => {
      let isOver = false;
      const loops = steps.map(async (step) => {
        for (let round = 1; !isOver; round += 1) await step(round);
      });
      const worked = work().finally(() => {
        isOver = true;
      });
      await Promise.all([worked, ...loops]);
    });
  await run(() => setAll(kv, '0'));
  return { ...features, kv, other, clock, run, beside };
}

test('reads see all of a batch or none of it', async (t) => {
  const { kv, other, clock, beside, counts } = await start();
  const readers = {
    getMany: () => kv.getMany(KEYS),
    'a page': () => Array.fromAsync(kv.scan()),
    'a reverse page': () => Array.fromAsync(kv.scan({ reverse: true })),
    'a snapshot': async () => {
      await using view = await kv.snapshot();
      return [await view.get('a'), ...(await Array.fromAsync(view.scan({ start: 'b' })))];
    },
    'a transaction': () =>
      kv.transaction(async (tx) => [
        await tx.get('a'),
        ...(await Array.fromAsync(tx.scan({ start: 'b' }))),
      ]),
  };
  for (const [name, read] of Object.entries(readers)) {
    await t.test(name, () =>
      beside([(round) => setAll(other, `${round}`)], async () => {
        const seen = new Set();
        for (let round = 0; round < 15; round += 1) {
          const [first, ...rest] = texts(await read());
          assert.deepEqual(rest, [first, first]);
          seen.add(first);
          await sleep(clock, round);
        }
        assert.ok(seen.size > 5, 'The writer must make progress too');
      }),
    );
  }
  assert.ok((counts.get('matrixkv_read_conflicts_total') ?? 0) > 0);
});

test('transactions finish beside a steady writer', async (t) => {
  const { kv, other, clock, beside } = await start();
  const cases: Record<string, [attempts: number, Parameters<Client['transaction']>[0]]> = {
    'one that only reads, however slowly': [
      2,
      async (tx) => [await tx.get('a'), await sleep(clock, 400), await tx.get('b')],
    ],
    'one whose keys depend on what it reads': [
      3,
      async (tx) => [await tx.get(`c/${(await tx.get('a'))?.text}`), await sleep(clock, 50)],
    ],
    'one that writes': [
      3,
      async (tx) => {
        const found = await pairs(tx.scan({ end: 'c' }));
        await sleep(clock, 50);
        tx.put('d', `${found} ${(await tx.get('c'))?.text}`);
      },
    ],
  };
  for (const [name, [expected, work]] of Object.entries(cases)) {
    await t.test(name, async () => {
      let attempts = 0;
      await beside([(round) => setAll(other, `${round}`)], () =>
        kv.transaction((tx) => {
          attempts += 1;
          return work(tx);
        }),
      );
      // A batch that is older than the holds may still pass them.
      assert.ok(
        attempts === expected || (expected === 3 && attempts === 4),
        `${attempts} attempts`,
      );
    });
  }
});

test('only one guest books a room that a scan finds free', async () => {
  const { kv, run, split } = await start();
  await split('room2/b');
  for (const prefix of ['room1/', 'room2/']) {
    const book = (guest: string) =>
      kv.transaction(async (tx) => {
        const isFree = (await pairs(tx.scan({ prefix, limit: 1 }))).length === 0;
        if (isFree) tx.put(prefix + guest, '');
        return isFree;
      });
    const booked = await run(() => Promise.all(KEYS.map(book)));
    assert.equal(booked.filter(Boolean).length, 1);
    assert.equal(await run(() => kv.count({ prefix })), 1);
  }
});

test('a scan in a transaction has its earlier writes, and checks only what it has reached', async () => {
  const { kv, other, run } = await start();
  await run(() => setAll(kv, '0', ['d', 'e', 'f']));
  await run(() =>
    kv.transaction(async (tx) => {
      tx.delete('a');
      for (const key of ['b', 'bb', 'z']) tx.put(key, '1');
      assert.deepEqual(await pairs(tx.scan()), ['b=1', 'bb=1', 'c=0', 'd=0', 'e=0', 'f=0', 'z=1']);
      assert.deepEqual(await pairs(tx.scan({ limit: 1, keysOnly: true })), ['b=']);
      assert.deepEqual(await pairs(tx.scan({ reverse: true, limit: 2 })), ['z=1', 'f=0']);
    }),
  );
  for (const [inserted, reverse, expected] of [
    ['ba', false, 1],
    ['aa', false, 2],
    ['y', true, 1],
    ['zz', true, 2],
  ] as const) {
    let attempts = 0;
    await run(() =>
      kv.transaction(async (tx) => {
        attempts += 1;
        for await (const _ of tx.scan({ reverse })) break;
        if (attempts === 1) await other.put(inserted, '');
        tx.put('m', '');
      }),
    );
    assert.equal(attempts, expected, inserted);
  }
});

test('a snapshot outlasts writes, splits, elections and its TTL, but no restart', async () => {
  const { cluster, kv, run, split, lead } = await start();
  const view = await run(() => kv.snapshot({ end: 'x' }));
  await run(() => setAll(kv, '1', ['a', 'bb', 'c']));
  await run(() => kv.delete('b'));
  await split('ba');
  await lead('n1');
  await cluster.run(35_000);
  assert.deepEqual(await run(() => pairs(view.scan({ reverse: true }))), ['c=0', 'b=0', 'a=0']);
  assert.deepEqual(texts(await run(() => view.getMany(['bb', 'b', 'b']))), [undefined, '0', '0']);
  await assert.rejects(
    run(() => view.get('y')),
    { code: 'INVALID_ARGUMENT' },
  );
  await cluster.restart('n2');
  await assert.rejects(
    run(() => view.get('b')),
    { code: 'SNAPSHOT_GONE' },
  );
  await run(() => view.close());
  await assert.rejects(
    run(() => view.get('c')),
    { code: 'SNAPSHOT_GONE' },
  );
});

test('every node reports a closed snapshot as gone, also one without a part of it', async () => {
  const { cluster, run } = await start();
  const request = { keys: [Buffer.from('b')], ranges: [] };
  const owner = cluster.member('n2').node.kv;
  const call = { deadline: cluster.member('n2').clock.now() + 5000 };
  const snapshot = await run(() => owner.openSnapshot(pointRange(Buffer.from('b')), call));
  await run(() => owner.closeSnapshot(snapshot, call));
  for (const name of ['n2', 'n4']) {
    const { node, clock } = cluster.member(name);
    const context = { deadline: clock.now() + 5000 };
    const gone = { code: 'SNAPSHOT_GONE' };
    await assert.rejects(
      run(() => node.kv.read({ ...request, snapshot }, context)),
      gone,
      name,
    );
    await assert.rejects(
      run(() => node.kv.renewSnapshot(snapshot, context)),
      gone,
      name,
    );
  }
});

test('a call that cannot use a snapshot rejects the option', async () => {
  const { kv, run } = await start();
  const options = { timeoutMs: 1000, snapshot: true };
  const calls: (() => Promise<unknown>)[] = [
    () => kv.get('a', options),
    () => kv.getMany(KEYS, options),
    () => kv.count(options),
    () => kv.parallelScan(options, () => {}),
  ];
  for (const call of calls) await assert.rejects(run(call), /has no snapshot option/);
  await assert.rejects(kv.getMany('abc' as never), { code: 'INVALID_ARGUMENT' });
});

test('a store limits its snapshots, and frees those that are closed or abandoned', async () => {
  const { cluster, kv, other, run } = await start();
  await run(() => setAll(kv, '0', [...'defghijklm']));
  await run(() => Promise.all(Array.from({ length: 63 }, () => other.snapshot())));
  const seen = new Set();
  await run(async () => {
    for await (const { name, text } of kv.scan({ snapshot: true })) {
      seen.add(text);
      await kv.put('m', name);
    }
  });
  assert.deepEqual([...seen], ['0']);
  const last = await run(() => kv.snapshot());
  await assert.rejects(
    run(() => kv.snapshot({ timeoutMs: 500 })),
    /64 open snapshots/,
  );
  await run(() => other.close());
  await cluster.run(31_000);
  await run(() => kv.snapshot());
  // These reads queue for the disk.
  const reads = Promise.allSettled(
    Array.from({ length: 50 }, () => pairs(last.scan({ limit: 1 }))),
  );
  await run(() => last.close());
  for (const read of await run(() => reads))
    assert.match(
      read.status === 'rejected' ? read.reason.code : `${read.value}`,
      /SNAPSHOT_GONE|a=0/,
    );
});

test('snapshots that retain too many memtables leave no room for another', async () => {
  const { kv, run } = await start();
  const value = new Uint8Array(900_000);
  const views: Awaited<ReturnType<Client['snapshot']>>[] = [];
  for (let round = 0; round < 16; round += 1) {
    views.push(await run(() => kv.snapshot({ end: 'b' })));
    for (let put = 0; put < 5; put += 1) await run(() => kv.put('a', value));
  }
  const open = () => run(() => kv.snapshot({ end: 'b', timeoutMs: 500 }));
  await assert.rejects(open(), /16 open snapshots/);
  await run(async () => views[0]?.close());
  await open();
});

test('a put that a hold has delayed does not deadlock with a younger range transaction', async () => {
  const { kv, other, clock, begin, run } = await start();
  await run(async () => {
    const startedAt = clock.now();
    await begin((node, call) =>
      node.read({ keys: [Buffer.from('b')], ranges: [], keepHolds: true }, call),
    );
    const put = other.put('b', 'put');
    await sleep(clock, 20);
    await kv.transaction(async (tx) => {
      tx.put('a', `${await pairs(tx.scan({ prefix: 'b' }))}`);
      tx.put('b', 'transaction');
    });
    await put;
    assert.ok(clock.now() - startedAt < 1000, 'Only the timeout of the lock ended the wait');
  });
});

test('a commit under the stamp of another batch is rejected', async () => {
  const { cluster, call } = await start();
  const session = cluster.member('n4').node.router.session.begin().stamp;
  const commit = (...keys: string[]) => {
    const entries = keys.map((key) => ({ type: 'delete', key: Buffer.from(key) }) as const);
    const batch = { entries, startedAt: 1 };
    const limits = DEFAULT_SERVER_LIMITS;
    return call((kv, context) => runBatch({ kv, limits }, batch, { ...context, session }));
  };
  await commit('a', 'aa');
  await assert.rejects(commit('a'), { code: 'INVALID_ARGUMENT' });
  await assert.rejects(commit('a', 'aa', 'ab'), { code: 'INVALID_ARGUMENT' });
});

test('a key expires although transactions keep locking or holding it', async (t) => {
  const { kv, other, clock, beside, begin, run } = await start();
  const delayers = {
    checks: (key: string) =>
      other.batch([
        { type: 'put', key, value: '' },
        { type: 'check', key: 'b', onlyIf: { type: 'present' } },
      ]),
    ranges: (key: string) =>
      other.transaction(async (tx) => tx.put(key, `${await pairs(tx.scan({ prefix: 'b' }))}`)),
    holds: () =>
      begin((node, call) =>
        node.read({ keys: [Buffer.from('b')], ranges: [], keepHolds: true, startedAt: 1 }, call),
      ).then(() => sleep(clock, 50)),
  };
  for (const [name, delay] of Object.entries(delayers)) {
    await t.test(name, async () => {
      for (const ttlMs of [20, 23]) {
        await run(() => kv.put('b', '', { ttlMs }));
        await beside(
          ['a1', 'a2', 'a3'].map((key) => () => delay(key)),
          async () => {
            await sleep(clock, ttlMs + 300);
            assert.equal(await kv.get('b'), undefined);
          },
        );
      }
    });
  }
});

test('a getMany beyond the limits of a read sees all of a batch or none of it', async () => {
  const { kv, other, clock, run, beside } = await start();
  const large = [...'12345'].map((digit) => `b${digit}`);
  await run(() => kv.putMany(large.map((key) => [key, new Uint8Array(900_000)])));
  await beside([(round) => setAll(other, `${round}`)], async () => {
    for (let round = 0; round < 6; round += 1) {
      const items = await kv.getMany(['c', ...large, 'a']);
      assert.equal(items[0]?.text, items.at(-1)?.text);
      await sleep(clock, round);
    }
  });
  await run(() => Promise.all(Array.from({ length: 64 }, () => other.snapshot())));
  await assert.rejects(
    run(() => kv.getMany(large, { timeoutMs: 500 })),
    /pass atomic: false/,
  );
  await run(() => kv.getMany(large, { atomic: false }));
});

test('a large getMany returns sparse, absent and repeated keys in their order', async () => {
  const { cluster, run } = await start();
  const kv = cluster.client('sparse', ['n4'], { scanPage: 20 });
  const stored = Array.from({ length: 200 }, (_, at) => `b${100 + at}`);
  await run(() => kv.batch(stored.map((key) => ({ type: 'put', key, value: key }))));
  const absent = Array.from({ length: READ_KEYS_MAX }, (_, at) => `d${at}`);
  const keys = ['b299', 'b100', 'b150x', 'b150', 'b200', 'b150'];
  const found = texts(await run(() => kv.getMany([...keys, ...absent])));
  assert.deepEqual(found, [
    ...keys.map((key) => stored.find((one) => one === key)),
    ...absent.map(() => undefined),
  ]);
});

test('reads beyond 4 MiB are made in parts', async () => {
  const { kv, run } = await start();
  const keys = [...'abcde'];
  const value = 'x'.repeat(900_000);
  await run(() => kv.putMany(keys.map((key) => [key, value])));
  const view = await run(() => kv.snapshot());
  for (const read of [
    () => kv.getMany(keys),
    () => view.getMany(keys),
    () => kv.transaction((tx) => Promise.all(keys.map(tx.get))),
  ])
    assert.equal(texts(await run(read)).filter((text) => text === value).length, keys.length);
});
