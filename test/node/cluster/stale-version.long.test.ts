// A node that has not learned the cluster version must not act as if the cluster were old.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { MemoryState } from '../../../src/node/core/storage/testing/memory-engine.ts';
import { startFeatures, textOf } from './feature-cluster.ts';
import type { TestMember } from './node-cluster.ts';

type Call<Result> = (kv: TestMember['node']['kv'], call: { deadline: number }) => Promise<Result>;

const KEYS = ['a', 'b', 'c'].map(utf8);
const ALL = { start: EMPTY, end: EMPTY, limit: 10, reverse: false, keysOnly: false };
const putAll = (value: string, keys = KEYS) =>
  keys.map((key) => ({ type: 'put', key, value: utf8(value) }) as const);

/** Each start of n4 has the stored version, while the cluster has the newest. */
async function start(storedVersion: number | undefined) {
  let supportedVersion = storedVersion;
  const roles = { isProphet: false, isData: false };
  const features = await startFeatures(
    {},
    {
      configOf: (name) => ({
        ...(supportedVersion && { supportedVersion }),
        ...(name === 'n4' && { roles }),
      }),
    },
  );
  const { cluster, begin, call } = features;
  const { state } = cluster.member('n4');
  await call((kv, context) => kv.batch(putAll('0'), context));
  await cluster.settle(cluster.member('n4').node.stop());
  cluster.kill('n4');
  supportedVersion = undefined;
  if (storedVersion !== undefined) {
    for (const name of ['n1', 'n2', 'n3']) await cluster.restart(name);
    await cluster.run(3000);
  }
  /** Starts the call before the node has reached any other. */
  const beforeContact = async <Result>(work: Call<Result>) => {
    cluster.isCut = ({ from, to }) => from === 'n4' || to === 'n4';
    await cluster.killAndRestart('n4', storedVersion === undefined ? new MemoryState() : state);
    const result = begin(work);
    await cluster.run(5);
    cluster.isCut = () => false;
    return await cluster.settle(result);
  };
  return { ...features, beforeContact };
}

for (const [node, storedVersion] of [
  ['with a new disk', undefined],
  ['that missed an upgrade', 12],
] as const) {
  test(`a node ${node} scans at one point in time`, async () => {
    const { begin, beforeContact } = await start(storedVersion);
    let isOver = false;
    const keepWriting = async () => {
      for (let round = 1; !isOver; round += 1)
        await begin((kv, context) => kv.batch(putAll(`${round}`), context), 'n1');
    };
    const [pages] = await beforeContact((kv, context) => {
      const scans = [false, true].map((reverse) => kv.scan({ ...ALL, reverse }, context));
      const scanned = Promise.all(scans).finally(() => {
        isOver = true;
      });
      return Promise.all([scanned, keepWriting()]);
    });
    for (const { items } of pages) {
      const values = items.map(({ value }) => textOf(value));
      assert.deepEqual(values, [values[0], values[0], values[0]]);
    }
  });

  test(`a node ${node} rejects no call for which clients have a weaker fallback`, async () => {
    const { beforeContact } = await start(storedVersion);
    const many = Array.from({ length: 1025 }, (_, at) => utf8(`d${at}`));
    const outcomes = await beforeContact((kv, context) =>
      Promise.allSettled([
        kv.read({ keys: KEYS, ranges: [], noWait: true }, context),
        kv.batch(putAll('1'), context),
        kv.batch(putAll('1', many), context),
        kv.deleteRange({ start: utf8('e'), end: utf8('f') }, context),
      ]),
    );
    assert.deepEqual(
      outcomes.map((one) => (one.status === 'fulfilled' ? 'OK' : one.reason.code)),
      ['OK', 'OK', 'OK', 'OK'],
    );
  });
}

test('a peer with an outdated release does not pass for an old cluster', async (t) => {
  // From version 16 on, Prophet lists the keyspaces.
  const { cluster, call } = await startFeatures({ supportedVersion: 15 });
  const { node, transport } = cluster.member('n4');
  const rejection = new MatrixError('UNSUPPORTED', 'The node supports only versions up to 7');
  const send = transport.call.bind(transport);
  t.mock.method(transport, 'call', (...args: Parameters<typeof send>) =>
    args[1].request?.case === 'shard' ? Promise.reject(rejection) : send(...args),
  );
  const calls: Call<unknown>[] = [
    (kv, context) => kv.read({ keys: KEYS, ranges: [], noWait: true }, context),
    (_, context) => node.etcd.keyspaces.list(context),
  ];
  for (const work of calls) await assert.rejects(call(work), { code: 'UNAVAILABLE' });
});
