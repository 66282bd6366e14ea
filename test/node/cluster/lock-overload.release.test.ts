// Many more transactions than fit in the lock tables of their shards.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROMPT_MS, start, times } from './lock-cluster.ts';

test('ten times the transactions that fill the lock table commit at the full rate', async () => {
  const { transact, measure, counts } = await start();
  const rateOf = async (clients: number) =>
    clients / (await measure(times(clients, () => transact({}))));
  const best = Math.max(await rateOf(16), await rateOf(32));
  assert.ok((await rateOf(160)) >= 0.8 * best);
  assert.equal(counts.get('matrixkv_lock_aborts_total'), undefined);
});

test('transactions that fill one shard each do not deadlock', async () => {
  const { transact, measure } = await start();
  // Each node's transactions reach the shard that it leads first.
  const calls = times(70, (at) => transact({ shards: 'bc', node: `n${2 + (at % 2)}` }));
  assert.ok((await measure(calls)) < PROMPT_MS);
});
