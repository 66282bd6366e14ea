// Shards that get more work than they can do. The simulator's `overloaded-tenant` covers the
// goodput of a keyspace.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import type { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { Compare_CompareTarget, KV } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { GOODPUT_PART_MIN, measureGoodput } from '../../sim/clients/overload.ts';
import { chargeThreadTime, showThreadTime, stopCharging } from '../../sim/keyspaces/thread-time.ts';
import { SimulatedClock } from '../../sim/world/simulated-clock.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';

const { cluster, create, status, begin, put } = await startKeyspaces();
const value = utf8('v');
await create('k');

/** Returns how many of the concurrent writes fail, after some sequential ones. */
async function failuresOfBurst(
  writes: number,
  write: (key: number, timeoutMs: number) => Promise<unknown>,
): Promise<number> {
  const { scheduler } = cluster;
  const slowest = async () => {
    let slowestMs = 0;
    for (let key = 0; key < 16; key += 1) {
      const startedAt = scheduler.now();
      await write(key, 5000);
      slowestMs = Math.max(slowestMs, scheduler.now() - startedAt);
    }
    return slowestMs;
  };
  await slowest();
  const timeoutMs = Math.ceil(3 * (await slowest()));
  const burst = Array.from({ length: writes }, (_, at) => write(at, timeoutMs));
  return (await Promise.allSettled(burst)).filter(({ status }) => status === 'rejected').length;
}

test('an idle shard takes concurrent writes whose timeout is a few round trips', async () => {
  const client = cluster.client('c0', ['n1', 'n2', 'n3']);
  const write = (key: number, timeoutMs: number) => client.put(`b${key}`, value, { timeoutMs });
  assert.equal(await cluster.settle(failuresOfBurst(32, write)), 0);
});

for (const puts of [1, 20]) {
  test(`an idle keyspace takes such transactions of ${puts} puts`, async () => {
    const write = (key: number, timeoutMs: number) => {
      const success = Array.from({ length: puts }, (_, at) => ({
        request: { case: 'requestPut', value: { key: utf8(`b${key}/${at}`), value } } as const,
      }));
      return begin(KV.methods.txn, { success }, { timeoutMs });
    };
    assert.equal(await cluster.settle(failuresOfBurst(12, write)), 0);
  });
}

test('a shard keeps its goodput under ten times the batches that saturate it', async (t) => {
  const client = cluster.client('c1', ['n1', 'n2', 'n3']);
  const writes = Array.from({ length: 20 }, (_, at) => ({
    type: 'put' as const,
    key: utf8(`a${at}`),
    value,
  }));
  const errors = new Set<string>();
  const call = (timeoutMs: number) =>
    client.batch(writes, { timeoutMs }).then(
      () => true,
      ({ text }: MatrixError) => !errors.add(text),
    );
  chargeThreadTime(cluster.scheduler, () => {}, 50);
  showThreadTime();
  t.after(stopCharging);
  const clock = new SimulatedClock({ scheduler: cluster.scheduler });
  const load = { clock, clients: 4, timeoutMs: 1000, call };
  const { best, overloaded } = await cluster.settle(measureGoodput(load));
  assert.ok(best > 0 && overloaded >= GOODPUT_PART_MIN * best, `${overloaded} of ${best}`);
  assert.match([...errors].join('\n'), /earlier writes of shard/);
  assert.doesNotMatch([...errors].join('\n'), /quorum/);
});

for (const node of ['n1', 'n2', 'n3', 'n4']) {
  test(`a costly write that is cancelled on ${node} while it waits is never applied`, async () => {
    const before = await put('a', value);
    const targetUnion = { case: 'value', value } as const;
    const request = {
      compare: [{ ...ALL, target: Compare_CompareTarget.VALUE, targetUnion }],
      success: [{ request: { case: 'requestPut', value: { key: utf8('a'), value } } }],
    } as const;
    const abort = new AbortController();
    cluster.cutShards.add((await status()).shardId);
    const calls = Array.from({ length: 8 }, () =>
      begin(KV.methods.txn, request, { node, signal: abort.signal }),
    );
    await cluster.run(50);
    abort.abort();
    await cluster.run(50);
    cluster.cutShards.clear();
    await cluster.settle(Promise.allSettled(calls));
    // Two were in the log already.
    assert.equal(await put('a', value), before + 2 + 1);
  });
}
