// UTF-8 has one replacement for all lone surrogates, which would merge different keys.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NodeCluster } from '../../node/cluster/node-cluster.ts';

const CUT = 'a😀'.slice(0, 2);

test('the client rejects a lone surrogate in a key, and replaces one in a value', async () => {
  const cluster = await NodeCluster.start(1);
  const kv = cluster.client('client', ['n1']);
  await cluster.run(5000);
  const calls: readonly (() => Promise<unknown>)[] = [
    () => kv.get(CUT),
    () => kv.put(CUT, ''),
    () => kv.increment(CUT),
    () => kv.batch([{ type: 'delete', key: CUT }]),
    () => kv.transaction((tx) => tx.get(CUT)),
    () => kv.deleteRange({ prefix: CUT }),
    () => kv.grant(CUT, { ttlMs: 5000 }),
    () => kv.lock(CUT),
  ];
  for (const call of calls) {
    await assert.rejects(cluster.settle(call()), { code: 'INVALID_ARGUMENT' }, String(call));
  }
  await cluster.settle(kv.put('a😀', CUT));
  await cluster.settle(kv.lock('lock', { value: CUT }));
  assert.equal((await cluster.settle(kv.get('a😀')))?.text, 'a\ufffd');
});
