// Keyspaces among the other shards: splits during native calls, missed splits, and corruption.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, toHex, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { historyRange } from '../../../src/node/core/storage/keys.ts';
import { Records, VALUE } from '../../../src/node/features/etcd/state/records.ts';
import { textOf } from './feature-cluster.ts';
import { startKeyspaces } from './keyspace-cluster.ts';

const EVERYTHING = { start: EMPTY, end: EMPTY };

test('transactions, scans and a watch stay exact during the split for the first keyspace', async () => {
  const { cluster, native, create } = await startKeyspaces();
  let isOver = false;
  const repeat = (name: string, step: Parameters<typeof native.begin<void>>[0]) =>
    (async () => {
      while (!isOver) await native.begin(step, name);
    })();
  // The primary of one transaction is in the shard that is split, and that of the other is not.
  const pairs = [
    ['a1', 'x1'],
    ['y2', 'b2'],
  ];
  const written = pairs.map(() => 0);
  const write =
    (at: number, value: number): Parameters<typeof repeat>[1] =>
    async (kv, context) => {
      const keys = pairs[at] ?? [];
      await kv.batch(
        keys.map((key) => ({ type: 'put', key: utf8(key), value: utf8(`${value}`) })),
        context,
      );
      written[at] = value;
    };
  for (const at of pairs.keys()) await native.call(write(at, 0));
  let { token } = await native.call((kv, context) =>
    kv.watch({ ...EVERYTHING, waitMs: 0 }, context),
  );
  const seen = new Map(pairs.flat().map((key) => [key, 0]));
  const poll: Parameters<typeof repeat>[1] = async (kv, context) => {
    const result = await kv.watch({ ...EVERYTHING, token, waitMs: 200 }, context);
    token = result.token;
    for (const { key, value } of result.events) {
      assert.equal(Number(textOf(value)), (seen.get(textOf(key)) ?? 0) + 1);
      seen.set(textOf(key), Number(textOf(value)));
    }
  };
  const scan = (reverse: boolean) =>
    repeat('n2', async (kv, context) => {
      const found: string[] = [];
      for (let range: typeof EVERYTHING | undefined = EVERYTHING; range !== undefined;) {
        const page = await kv.scan({ ...range, limit: 10, reverse, keysOnly: true }, context);
        found.push(...page.items.map(({ key }) => textOf(key)));
        range = page.next && { ...EVERYTHING, [reverse ? 'end' : 'start']: page.next };
      }
      assert.deepEqual(found.sort(), pairs.flat().sort());
    });
  const loops = Promise.all([
    ...pairs.map((_, at) => repeat('n4', (...call) => write(at, (written[at] ?? 0) + 1)(...call))),
    scan(false),
    scan(true),
    repeat('n3', poll),
  ]);
  await cluster.run(20);
  for (const name of ['m', 'a', 'z']) await create(name);
  await cluster.run(20);
  isOver = true;
  await cluster.settle(loops);
  for (let round = 0; round < 10; round += 1) await native.call(poll);
  assert.ok(Math.min(...written) > 2);
  assert.deepEqual(
    [...seen.values()],
    written.flatMap((value) => [value, value]),
  );
});

test('a keyspace is created while an empty shard merges into the last one', async () => {
  const { cluster, native, create, put, pairs } = await startKeyspaces({ mergeAfterMs: 5000 });
  for (const key of ['a', 'b', 'z']) await native.put(key, 'kept');
  await cluster.write('n4', 'b');
  await cluster.until(() => native.counts.has('matrixkv_shard_merges_total'), 'a shard is frozen');
  await create('k');
  await put('b', 'etcd');
  await native.put('b', 'native');
  assert.deepEqual([await native.keys(), await pairs()], [['a', 'b', 'z'], ['b=etcd']]);
  const places = await native.call((kv, context) =>
    kv.places({ ...EVERYTHING, limit: 9 }, context),
  );
  assert.deepEqual(
    places.map(({ start, end }) => `${textOf(start)}-${textOf(end)}`),
    ['-b', 'b-'],
  );
});

test('a store that missed the splits gets native keys and keyspaces by snapshots', async () => {
  const replicaLimits = { logEntriesMax: 1 };
  const { cluster, native, create, status, put } = await startKeyspaces({ replicaLimits });
  await native.put('z', 'old');
  const state = cluster.member('n3').state;
  await cluster.settle(cluster.member('n3').node.stop());
  cluster.kill('n3');
  // Each split is an entry in the log of the last shard, which must outgrow its window.
  for (const name of 'kmnopq') await create(name);
  for (let round = 0; round < 6; round += 1) {
    await put(`key${round}`, 'value');
    await native.put('z', `${round}`);
  }
  await cluster.killAndRestart('n3', state);
  // The last shard, the native one and six keyspaces, each counted by its sender and receiver.
  const snapshots = () => native.counts.get('matrixkv_shard_snapshots_total') ?? 0;
  await cluster.until(() => snapshots() >= 16, 'all snapshots have arrived');
  await cluster.run(2000);
  const range = historyRange((await status()).shardId);
  const recordsOf = async (name: string) => {
    const { engine } = cluster.member(name).disk;
    return (await cluster.settle(engine.scan({ ...range, limit: 100, bytesMax: 1e6 }))).entries;
  };
  // Six changes, their values, and the epochs.
  assert.equal((await recordsOf('n3')).length, 13);
  assert.deepEqual(await recordsOf('n3'), await recordsOf('n1'));
  await native.lead('n3', 'z');
  assert.equal(await cluster.read('n3', 'z'), '5');
});

test('the consistency check finds a corrupt value of a keyspace, and its replica is replaced', async () => {
  const { cluster, native, create, status, put, pairs } = await startKeyspaces({
    hashCheckIntervalMs: 4000,
  });
  await create('k');
  const revision = await put('a', 'value');
  await cluster.run(2000);
  const key = new Records((await status()).shardId).changeKey(VALUE, { revision, subRevision: 0 });
  const recordOf = (name: string) => cluster.member(name).disk.engine.get(key);
  cluster.flip('n2', key);
  const isRepaired = () => toHex(recordOf('n2') ?? EMPTY) === toHex(recordOf('n1') ?? key);
  await cluster.until(isRepaired, 'the replica is replaced');
  assert.equal(native.counts.get('matrixkv_store_quarantined_total'), 1);
  assert.deepEqual(await pairs(), ['a=value']);
});
