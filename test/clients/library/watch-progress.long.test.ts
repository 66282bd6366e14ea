// A watcher of a quiet key, while writes to other keys push its position out of the history. The
// tests take far less simulated time than the wait of a poll.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '../../../src/lib/kernel/assert.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import type { NodeConfig } from '../../../src/node/wiring/node-config.ts';
import { startFeatures } from '../../node/cluster/feature-cluster.ts';
import { observedClient } from './observed-client.ts';

const HISTORY_BYTES = 64 * 1024;

/** The watchers use n4, which has no replicas, and can fail over to n3. */
async function start(keys: readonly string[], config: Partial<NodeConfig> = {}) {
  const features = await startFeatures({
    shardCapacityBytes: 2 ** 26,
    ...config,
    replicaLimits: { historyBytesMax: HISTORY_BYTES, ...config.replicaLimits },
  });
  const { cluster, lead } = features;
  await lead('n1');
  const endpoints = ['n4', 'n3'];
  const { kv, sent } = observedClient(cluster, {
    name: 'client',
    endpoints,
    limits: { places: 0 },
  });
  const seen: string[] = [];
  const watches = keys.map((key) => kv.watch({ key }));
  for (const watch of watches) {
    await cluster.settle(watch.ready);
    (async () => {
      for await (const { name } of watch) seen.push(name);
    })().catch(({ code }) => seen.push(code));
  }
  await cluster.run(100);
  const write = async (key: string, bytes: number): Promise<void> => {
    for (let written = 0; written < bytes; written += 2048) {
      await cluster.write('n1', key, 'x'.repeat(2048));
    }
  };
  const expectChanges = async (): Promise<void> => {
    for (const key of keys) await cluster.write('n1', key, 'x');
    await cluster.until(() => seen.length === keys.length, 'an event for each watcher');
    assert.deepEqual(seen.toSorted(), keys);
  };
  return { ...features, kv, sent, write, expectChanges };
}

for (const keys of [['a1'], ['a1', 'a2']]) {
  for (const fault of ['restart', 'kill'] as const) {
    test(`watchers of ${keys} resume after writes to another key and a ${fault}`, async () => {
      const { cluster, sent, write, expectChanges } = await start(keys);
      await write('a5', 2 * HISTORY_BYTES);
      assert.equal(sent('poll').at(-1)?.address, 'n4');
      await cluster[fault]('n4');
      await expectChanges();
    });
  }
}

for (const writtenBytes of [0, 2048]) {
  test(`a watcher does not depend on the shard that its key has left after ${writtenBytes} bytes`, async () => {
    const { cluster, split, write, expectChanges } = await start(['a1']);
    await write('a5', writtenBytes);
    await cluster.run(500);
    await split('a3');
    await cluster.run(500);
    await write('a5', 2 * HISTORY_BYTES);
    cluster.kill('n4');
    await expectChanges();
  });
}

test('a watcher resumes after its shard has merged into a busy one', async () => {
  const config = { mergeAfterMs: 20_000, replicaLimits: { historyMs: 20_000 } };
  const { cluster, counts, sent, write, expectChanges } = await start(['a1'], config);
  for (const key of ['a5', 'b', 'c']) await write(key, 1);
  await cluster.write('n1', 'a5', undefined);
  await cluster.until(() => counts.has('matrixkv_shard_merges_total'), 'the merge');
  await cluster.run(1000);
  await write('b', 2 * HISTORY_BYTES);
  assert.equal(must(sent('poll').at(-1), 'a poll').address, 'n4');
  cluster.kill('n4');
  await expectChanges();
});

test('writes to other keys cost a watcher four polls for each turnover of the history', async () => {
  const { cluster, sent, write } = await start(['a1']);
  const before = sent('poll').length;
  for (let round = 0; round < 5; round += 1) {
    await write('a5', 1);
    await cluster.run(500);
  }
  assert.equal(sent('poll').length, before);
  await write('a5', 2 * HISTORY_BYTES);
  const polls = sent('poll').length - before;
  assert.ok(polls >= 6 && polls <= 9, `${polls} polls`);
});

test('watchers keep up with writes that their shared feed cannot carry', async (t) => {
  const replicaLimits = { historyBytesMax: 8 * 2 ** 20 };
  const { cluster, kv, begin, expectChanges } = await start(['a1', 'a9'], { replicaLimits });
  const write = { key: utf8('a5'), value: new Uint8Array(600_000) };
  const writeAtOnce = (rounds: number) => {
    const writers = Array.from({ length: 5 }, async () => {
      for (let round = 0; round < rounds; round += 1) {
        await begin((node, context) => node.put(write, context), 'n1');
      }
    });
    return cluster.settle(Promise.all(writers));
  };

  await t.test('the watcher of the written key gets every value', async () => {
    await using watch = kv.watch({ key: 'a5' });
    await cluster.settle(watch.ready);
    const lengths: number[] = [];
    void (async () => {
      for await (const { value } of watch) lengths.push(value.length);
    })();
    await writeAtOnce(2);
    await cluster.until(() => lengths.length >= 10, 'the events');
    assert.deepEqual(lengths, Array(10).fill(write.value.length));
  });

  await t.test('the watchers of quiet keys stay in the history', async () => {
    await writeAtOnce(6);
    await expectChanges();
  });
});
