// Batches across shards and the library's transactions, on complete nodes.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Transaction } from '../../../src/client/connect.ts';
import type { BatchEntry, KeyPut } from '../../../src/lib/api/kv/kv-types.ts';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { commitRange, locksRange } from '../../../src/node/core/storage/keys.ts';
import type { Wire } from '../../../src/node/core/transport/wire-port.ts';
import { decodeShardCommand } from '../../../src/node/features/kv/state/shard-command.ts';
import { interceptingWire } from './intercepting-wire.ts';
import { NodeCluster, type NodeClusterOptions } from './node-cluster.ts';
import { SnapshotCluster } from './snapshot-cluster.ts';

const put = (key: string, value: string): KeyPut => ({
  type: 'put',
  key: utf8(key),
  value: utf8(value),
});

/** Shards start at b and c. Node n4 has no replicas, so all its commands pass `dropped`. */
async function start(options: NodeClusterOptions = {}) {
  const dropped = new Set<string>();
  const counted: string[] = [];
  const count = (name: string, _by?: number, labels = {}) =>
    void counted.push([name, ...Object.values(labels)].join(' '));
  const cluster = await NodeCluster.start(4, {
    observer: { ...NOOP_OBSERVER, metrics: { ...NOOP_OBSERVER.metrics, count } },
    wireOf: (wire, name) => (name === 'n4' ? droppingWire(wire, dropped) : wire),
    configOf: (name) => (name === 'n4' ? { roles: { isProphet: false, isData: false } } : {}),
    ...options,
  });
  const at = (name: string, timeoutMs = 10_000) => {
    const { node, clock } = cluster.member(name);
    return { node, context: { deadline: clock.now() + timeoutMs } };
  };
  const split = (key: string) =>
    cluster.settle(at('n1').node.admin.split(utf8(key), at('n1').context));
  const batch = (name: string, writes: BatchEntry[], timeoutMs?: number) => {
    const { node, context } = at(name, timeoutMs);
    const result = node.kv.batch(writes, context);
    result.catch(() => {}); // The test awaits it later, or never.
    return result;
  };
  const readAll = async (...keys: string[]) => {
    const values = [];
    for (const key of keys) values.push(await cluster.read('n2', key));
    return values;
  };
  /** The number of locks and commit records on n1's disk. */
  const records = async () => {
    const { node, context } = at('n1');
    let sum = 0;
    for (const { id } of await cluster.settle(node.admin.shards({ isLocal: true }, context))) {
      const range = { start: locksRange(id).start, end: commitRange(id).end };
      const scan = cluster.member('n1').disk.engine.scan({ ...range, limit: 100, bytesMax: 1e6 });
      sum += (await cluster.settle(scan)).entries.length;
    }
    return sum;
  };
  await split('b');
  await split('c');
  await cluster.run(3000);
  return { cluster, dropped, counted, at, split, batch, readAll, records };
}

function droppingWire(wire: Wire, dropped: ReadonlySet<string>): Wire {
  return interceptingWire(wire, (call) => {
    const request = call.request?.request;
    const operation = request?.case === 'shard' ? request.value.operation : undefined;
    if (operation?.case !== 'transact') return [call];
    return dropped.has(decodeShardCommand(operation.value.command ?? EMPTY).type) ? [] : [call];
  });
}

test('a batch across shards writes all keys under one version, or none', async () => {
  const { cluster, batch, readAll, records, counted } = await start();
  for (const value of ['1', '2', '3']) await cluster.write('n1', 'c', value);
  await cluster.write('n1', 'b2', 'checked');
  const check = { type: 'check', key: utf8('b2'), precondition: { type: 'present' } } as const;
  const writes = [put('b', 'x'), put('c', 'x'), check, put('a', 'x')];
  const { applied, results } = await cluster.settle(batch('n4', writes));
  assert.equal(applied, true);
  assert.deepEqual(
    results.map(({ existed }) => existed),
    [false, true, true, false],
  );
  const [version = 0] = results.map((result) => result.version);
  assert.deepEqual(
    results.map((result) => result.version),
    [version, version, 1, version],
  );
  assert.ok(version > 3);

  const failing = { ...put('c', 'y'), precondition: { type: 'absent' } } as const;
  const rejected = await cluster.settle(batch('n4', [put('a', 'y'), put('b', 'y'), failing]));
  assert.deepEqual(rejected, {
    applied: false,
    results: [true, true, false].map((conditionHeld) => ({
      conditionHeld,
      existed: true,
      version,
    })),
  });
  assert.deepEqual(await readAll('a', 'b', 'b2', 'c'), ['x', 'x', 'checked', 'x']);
  await cluster.run(5000);
  assert.equal(await records(), 0);
  assert.deepEqual(
    counted.filter((line) => /transactions|lock_aborts/.test(line)),
    ['matrixkv_transactions_total committed', 'matrixkv_transactions_total rejected'],
  );
});

test('a batch succeeds at a node whose routes miss many splits', async () => {
  const { cluster, batch, split, readAll } = await start();
  const keys = ['a1', 'a2', 'a3', 'c1', 'c2', 'c3'];
  await cluster.settle(
    batch(
      'n4',
      keys.map((key) => put(key, 'old')),
    ),
  );
  for (const key of keys) await split(key);
  await cluster.settle(
    batch(
      'n4',
      keys.map((key) => put(key, 'new')),
    ),
  );
  assert.deepEqual(await readAll(...keys), Array(6).fill('new'));
});

test('a batch succeeds when a split has left its first key in the shard with the old id', async () => {
  const { cluster, batch, split } = await start();
  const writes = [put('x', '1'), put('d', '1')];
  await cluster.settle(batch('n4', writes));
  await split('m');
  assert.equal((await cluster.settle(batch('n4', writes, 200))).applied, true);
});

test('many wide batches at once do not fill the session of their node', async () => {
  const { cluster, batch } = await start({ shardCapacityBytes: 2 ** 24 });
  const wide = (name: number) => Array.from({ length: 1000 }, (_, at) => put(`c${name}/${at}`, ''));
  const batches = Array.from({ length: 35 }, (_, name) =>
    batch('n4', [put(`a${name}`, ''), ...wide(name)], 500),
  );
  assert.ok((await cluster.settle(Promise.all(batches))).every(({ applied }) => applied));
});

test('the writes that wait for a lock take bounded memory', async () => {
  const { cluster, dropped, batch, at } = await start();
  dropped.add('commit');
  void batch('n4', [put('a', 'x'), put('c', 'x')]);
  await cluster.run(100);
  const { node, context } = at('n1', 300);
  const value = new Uint8Array(2 ** 20);
  const errors: MatrixError[] = [];
  const write = () =>
    node.kv.put({ key: utf8('c'), value }, context).catch((error) => errors.push(error));
  const writes = [];
  while (writes.length < 66) {
    writes.push(write());
    await cluster.run(2);
  }
  await cluster.settle(Promise.all(writes));
  assert.ok(errors.some(({ text }) => text.includes('Too many requests are waiting')));
});

test('the same call at two nodes is applied once, and both get its result', async () => {
  const { cluster, at } = await start();
  const session = { clientId: new Uint8Array(16).fill(1), sequence: 1, acknowledgedBelow: 1 };
  const writes = ['a', 'c'].map((key) => ({
    ...put(key, 'x'),
    precondition: { type: 'absent' } as const,
  }));
  const send = (name: string) => at(name).node.kv.batch(writes, { ...at(name).context, session });
  const [first, second] = await cluster.settle(Promise.all([send('n1'), send('n4')]));
  assert.equal(first.applied, true);
  assert.deepEqual([second, await cluster.settle(send('n3'))], [first, first]);
});

test('batches that lock the same keys in opposite orders need no timeout', async () => {
  const { cluster, batch, readAll, counted } = await start();
  const orders = ['abc', 'cba', 'bca', 'acb', 'bac', 'cab'];
  const batches = orders.map((keys, at) =>
    batch(
      `n${1 + (at % 4)}`,
      [...keys].map((key) => put(key, keys)),
    ),
  );
  await cluster.settle(Promise.all(batches));
  assert.equal(new Set(await readAll('a', 'b', 'c')).size, 1);
  assert.ok(counted.includes('matrixkv_lock_aborts_total conflict'));
  assert.ok(!counted.includes('matrixkv_lock_aborts_total timeout'));
});

test('the locks of a dead coordinator delay reads and writes, also across a split', async (t) => {
  const { cluster, dropped, batch, split, at, readAll, records } = await start();
  for (const key of ['c1', 'c2', 'c3', 'c4']) await cluster.write('n1', key, 'old');
  dropped.add('commit');
  void batch('n4', [put('a', 'new'), put('c2', 'new'), put('c4', 'new')]);
  await cluster.run(100);
  cluster.kill('n4');
  const scan = (start: string, timeoutMs: number, reverse = false) => {
    const { node, context } = at('n1', timeoutMs);
    const range = reverse
      ? { start: utf8('c'), end: utf8(start) }
      : { start: utf8(start), end: EMPTY };
    return cluster.settle(node.kv.scan({ ...range, limit: 10, reverse, keysOnly: true }, context));
  };
  await t.test('a page ends before a locked key, and waits only if it would be empty', async () => {
    const [forward, backward] = [await scan('c', 100), await scan('c4', 100, true)];
    assert.deepEqual([forward.items.length, `${Buffer.from(forward.next ?? EMPTY)}`], [1, 'c2']);
    assert.deepEqual(
      [backward.items.length, `${Buffer.from(backward.next ?? EMPTY)}`],
      [1, 'c2\0'],
    );
    await assert.rejects(scan('c2', 100), { code: 'TIMEOUT' });
  });
  await split('c3');
  const { node, context } = at('n1', 100);
  await assert.rejects(cluster.settle(node.kv.get(utf8('c4'), context)), { code: 'TIMEOUT' });
  assert.equal(await cluster.write('n1', 'c2', 'later'), 'done');
  assert.deepEqual(await readAll('a', 'c2', 'c4'), [undefined, 'later', 'old']);
  await cluster.run(5000);
  assert.equal(await records(), 0);
});

test('a batch whose prepare gets no response is reported as not applied', async () => {
  const { cluster, dropped, batch, readAll } = await start();
  dropped.add('prepare');
  const failed = batch('n4', [put('a', 'x'), put('c', 'x')], 500);
  await assert.rejects(cluster.settle(failed), { code: 'TIMEOUT', outcome: 'not-applied' });
  dropped.clear();
  dropped.add('commit');
  const unknown = batch('n4', [put('a', 'x'), put('c', 'x')], 500);
  await assert.rejects(cluster.settle(unknown), { code: 'TIMEOUT', outcome: 'unknown' });
  assert.deepEqual(await readAll('a', 'c'), [undefined, undefined]);
});

test('snapshots under load hold each batch entirely or not at all', async () => {
  const cluster = await SnapshotCluster.start(['a', 'b', 'c']);
  await cluster.nodes.run(3000);
  let isRunning = true;
  const writing = (async () => {
    for (let round = 1; isRunning; round += 1) {
      const { node, context } = cluster.at('n2');
      const last: BatchEntry =
        round % 2 === 0 ? put('c', `${round}`) : { type: 'delete', key: utf8('c') };
      await node.kv.batch([put('a', `${round}`), put('b', `${round}`), last], context);
    }
  })();
  let withLocks = 0;
  for (let round = 0; round < 12; round += 1) {
    await cluster.nodes.run(5 + round * 0.3);
    const snapshot = await cluster.create();
    const { a, ...others } = await cluster.content(snapshot);
    assert.deepEqual(others, Number(a) % 2 === 0 ? { b: a, c: a } : { b: a });
    if (snapshot.shards.some(({ tags }) => tags.length === 0)) withLocks += 1;
    await cluster.release(snapshot);
  }
  isRunning = false;
  await cluster.nodes.settle(writing);
  assert.ok(withLocks > 0, 'Some snapshot has met the locks of a committed transaction');
});

test('the transactions of the client library', async (t) => {
  const { cluster, readAll } = await start();
  const kv = cluster.client('app', ['n1', 'n4']);
  const numberAt = async (tx: Transaction, key: string) => Number((await tx.get(key))?.text ?? 0);

  await t.test(
    'concurrent transfers lose no update, and readers see a constant total',
    async () => {
      const transfer = (from: string, to: string) =>
        kv.transaction(async (tx) => {
          tx.put(from, `${(await numberAt(tx, from)) - 1}`);
          tx.put(to, `${(await numberAt(tx, to)) + 1}`);
        });
      const total = () =>
        kv.transaction(
          async (tx) =>
            (await numberAt(tx, 'a')) + (await numberAt(tx, 'b')) + (await numberAt(tx, 'c')),
        );
      const calls = Array.from({ length: 6 }, () => [
        transfer('a', 'c'),
        total(),
        transfer('c', 'b'),
      ]);
      const results = await cluster.settle(Promise.all(calls.flat()));
      assert.deepEqual(
        results.filter((one) => one !== undefined),
        Array(6).fill(0),
      );
      assert.deepEqual(await readAll('a', 'b', 'c'), ['-6', '6', '0']);
    },
  );

  await t.test('two transactions cannot each rely on a key that the other writes', async () => {
    const claim = (own: string, other: string) =>
      kv.transaction(async (tx) => {
        if ((await tx.get(other)) === undefined) tx.put(own, 'claimed');
      });
    await cluster.settle(Promise.all([claim('a1', 'c1'), claim('c1', 'a1')]));
    assert.deepEqual((await readAll('a1', 'c1')).sort(), ['claimed', undefined]);
  });

  await t.test('it reads its own writes, and writes nothing if it throws', async () => {
    const failed = kv.transaction(async (tx) => {
      tx.put('a', 'own');
      tx.delete('b');
      throw new Error(`${(await tx.get('a'))?.text} ${await tx.get('b')}`);
    });
    await assert.rejects(cluster.settle(failed), { message: 'own undefined' });
    assert.deepEqual(await readAll('a', 'b'), ['-6', '6']);
  });

  await t.test('an error that follows from reads of different moments is a conflict', async () => {
    let attempts = 0;
    const checked = kv.transaction(async (tx) => {
      attempts += 1;
      const first = await numberAt(tx, 'a');
      if (attempts === 1)
        await kv.batch([
          { type: 'put', key: 'a', value: '-7' },
          { type: 'put', key: 'b', value: '7' },
        ]);
      assert.equal(first + (await numberAt(tx, 'b')), 0);
      return attempts;
    });
    assert.equal(await cluster.settle(checked), 2);
  });

  await t.test('a forgotten await, or a condition on a write, commits nothing', async () => {
    const forgetful = kv.transaction((tx) => {
      tx.put('c', 'half');
      void tx.get('b');
    });
    await assert.rejects(cluster.settle(forgetful), { message: /returned during a get/ });
    const options = { onlyIf: { type: 'absent' } };
    const conditional = kv.transaction(({ put }) =>
      Reflect.apply(put, undefined, ['c', 'x', options]),
    );
    await assert.rejects(cluster.settle(conditional), { message: /takes no options/ });
    assert.deepEqual(await readAll('c'), ['0']);
  });

  await t.test('the timeout and the signal end the wait for the function', async () => {
    const endless = () => new Promise<void>(() => {});
    const late = kv.transaction(endless, { timeoutMs: 100 });
    await assert.rejects(cluster.settle(late), { code: 'TIMEOUT', outcome: 'not-applied' });
    const abort = new AbortController();
    const cancelled = kv.transaction(endless, { signal: abort.signal });
    abort.abort();
    await assert.rejects(cluster.settle(cancelled), { code: 'CANCELLED', outcome: 'not-applied' });
  });

  await t.test('endless conflicts end in a timeout, and a late call in an error', async () => {
    let leaked: Transaction | undefined;
    const doomed = kv.transaction(
      async (tx) => {
        leaked = tx;
        await tx.get('a');
        await kv.put('a', 'changed');
        tx.put('c', 'never');
      },
      { timeoutMs: 300 },
    );
    await assert.rejects(cluster.settle(doomed), { code: 'TIMEOUT', outcome: 'not-applied' });
    assert.throws(() => leaked?.put('c', 'late'), MatrixError);
    assert.deepEqual(await readAll('c'), ['0']);
  });
});

test('a node whose wall clock is ahead does not have the youngest transactions', async () => {
  const { cluster, batch } = await start();
  const [ahead, other] = ['n4', 'n1'].map((name) => cluster.member(name).node.kv.priority);
  ahead?.observe((other?.now() ?? 0) + 3_600_000);
  for (const name of ['n4', 'n1'])
    await cluster.settle(batch(name, [put('a', 'x'), put('b', 'x'), put('c', 'x')]));
  assert.ok(Math.abs((ahead?.now() ?? 0) - (other?.now() ?? 0)) < 10);
});
