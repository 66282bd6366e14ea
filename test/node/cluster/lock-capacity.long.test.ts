// Transactions that share no key may queue for a limited resource, but never block each other.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { PROMPT_MS, put, start, times } from './lock-cluster.ts';

test('transactions with 40 ranges take turns', async () => {
  const { transact, measure } = await start();
  assert.ok((await measure(times(30, () => transact({ ranges: 40 })))) < PROMPT_MS);
});

test('a full lock table is named in the error, and stuck range locks leave room', async () => {
  const { cluster, transact, measure, cutFirstShard } = await start();
  await cutFirstShard();
  void times(16, () => transact({ primary: 'a' }));
  await cluster.run(200);
  await assert.rejects(cluster.settle(transact({ timeoutMs: 1000 })), (error: MatrixError) => {
    assert.match(error.message, /too many transactions/);
    assert.doesNotMatch(error.message, /quorum/);
    return true;
  });
  await cluster.run(2500);
  assert.ok((await measure([transact({})])) < PROMPT_MS);
});

test('a batch gets the stamps for all its shards or none, and leaves some to other writes', async () => {
  const { cluster, begin, split } = await start();
  const shards = times(20, (at) => `d${10 + at}`);
  for (const key of shards) await split(key);
  const batch = (id: number) =>
    begin((kv, context) =>
      kv.batch(
        shards.map((shard) => put(`${shard}/${id}`)),
        context,
      ),
    );
  await cluster.settle(batch(0));
  await cluster.run(100);
  const batches = Promise.allSettled(times(230, batch));
  await cluster.settle(begin((kv, context) => kv.put(put('a'), context)));
  const rejected = (await cluster.settle(batches)).filter((one) => one.status === 'rejected');
  assert.ok(rejected.length > 0);
  for (const { reason } of rejected) assert.match(reason.message, /Too many batches across shards/);
});
