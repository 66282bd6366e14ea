// A call that needs locked keys must get them, although younger transactions keep locking them.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BatchEntry } from '../../../src/lib/api/kv/kv-types.ts';
import { prefixEnd, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { startFeatures } from './feature-cluster.ts';

const put = (key: string): BatchEntry => ({ type: 'put', key: utf8(key), value: utf8('x') });
const check = (key: string): BatchEntry => ({
  type: 'check',
  key: utf8(key),
  precondition: { type: 'present' },
});
const HOT = { start: utf8('b/'), end: prefixEnd(utf8('b/')) };
/** More than commit while a range delete lists its keys, which waits for each lock in turn. */
const OVERTAKEN_MAX = 400;

/** Each entry of `locked` is a client that loops on a batch which locks these keys. */
async function startContention(locked: readonly (() => BatchEntry[])[]) {
  const features = await startFeatures();
  const { cluster, begin, call } = features;
  let commits = 0;
  let isRunning = true;
  const loops = locked.map(async (entries, client) => {
    await new Promise<void>((start) => cluster.member('n1').clock.after(client * 1.7, start));
    while (isRunning) {
      const writes = [put(`a/${client}`), ...entries()];
      await begin((kv, context) => kv.batch(writes, context), `n${1 + (client % 4)}`);
      commits += 1;
    }
  });
  await cluster.run(100);
  const overtaken = async (work: Parameters<typeof call>[0]) => {
    const before = commits;
    let isOver = false;
    const result = begin(work).finally(() => {
      isOver = true;
    });
    await cluster.until(() => isOver || commits - before > OVERTAKEN_MAX, 'the call has ended');
    assert.ok(isOver, `More than ${OVERTAKEN_MAX} younger batches overtook the call`);
    await result;
  };
  const stop = async () => {
    isRunning = false;
    await cluster.settle(Promise.all(loops));
  };
  return { ...features, overtaken, stop };
}

test('a batch on several hot keys is not overtaken forever', async (t) => {
  const keys = ['b/1', 'b/2', 'b/3', 'b/4'];
  const { overtaken, stop, counts } = await startContention(
    [...keys, ...keys].map((key) => () => [put(key)]),
  );
  const all = keys.map(put);
  const cases = {
    'within one shard': all,
    'in its primary': [...all, put('c')],
    'in another shard': [put('c'), ...all],
  };
  for (const [name, writes] of Object.entries(cases)) {
    await t.test(name, async () => {
      for (let round = 0; round < 3; round += 1)
        await overtaken((kv, context) => kv.batch(writes, context));
    });
  }
  await stop();
  assert.ok((counts.get('matrixkv_transactions_total') ?? 0) > 0);
});

test('a range of hot keys can be deleted, scanned and counted', async (t) => {
  let next = 0;
  const twoOfMany = () => [put(`b/m${next++ % 50}`), put(`b/n${next % 50}`)];
  const first = () => [put('b/first')];
  const { overtaken, stop } = await startContention([
    ...Array(4).fill(first),
    ...Array(4).fill(twoOfMany),
  ]);
  const scan = { ...HOT, limit: 10, reverse: false, keysOnly: true };
  const cases: Record<string, Parameters<typeof overtaken>[0]> = {
    deleteRange: (kv, context) => kv.deleteRange(HOT, context),
    scan: (kv, context) => kv.scan(scan, context),
    count: (kv, context) => kv.count({ ...HOT, end: utf8('b/g') }, context),
  };
  for (const [name, work] of Object.entries(cases)) {
    await t.test(name, async () => {
      for (let round = 0; round < 2; round += 1) await overtaken(work);
    });
  }
  await stop();
});

test('a key expires although transactions keep checking it', async () => {
  let isWritten = false;
  const features = await startContention(
    Array(4).fill(() => [isWritten ? check('b/hot') : put('b/other')]),
  );
  await features.put('b/hot', 'x', { ttlMs: 200 });
  isWritten = true;
  await features.cluster.run(600);
  assert.equal((await features.get('b/hot')).found, false);
  await features.stop();
});
