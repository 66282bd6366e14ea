// Reads that stores confirm for all their shards at once, on complete nodes in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import type { NodeConfig } from '../../../src/node/wiring/node-config.ts';
import { startFeatures } from './feature-cluster.ts';

const KEYS = ['a', 'b', 'c'];

/** n1 leads three hibernating shards. */
async function start(config: Partial<NodeConfig> = {}) {
  const features = await startFeatures(config);
  const { cluster, put, lead, begin } = features;
  for (const key of KEYS) await put(key, key);
  const sent: string[] = [];
  const { transport, clock } = cluster.member('n1');
  const [call, send] = [transport.call.bind(transport), transport.send.bind(transport)];
  transport.call = (address, request, options) => {
    const body = request.request;
    if (body?.case === 'confirmTerms') sent.push(`${address}: ${body.value.terms?.length} shards`);
    return call(address, request, options);
  };
  transport.send = (address, envelope) => {
    const { shardId, message } = envelope;
    if (shardId !== 0 && message.type === 'heartbeat' && message.readSequence > 0)
      sent.push('raft');
    send(address, envelope);
  };
  await lead('n1');
  /** Reads all keys at once. Returns what n1 sent for that, and the time that it took. */
  const read = async () => {
    sent.length = 0;
    const startedAt = clock.now();
    const gets = KEYS.map((key) => begin((kv, context) => kv.get(utf8(key), context), 'n1'));
    const results = await cluster.settle(Promise.all(gets));
    assert.ok(results.every(({ found }) => found));
    return { sent: [...sent], tookMs: clock.now() - startedAt };
  };
  await read();
  return { ...features, read, sent };
}

test('one call to one store confirms the reads of all shards', async () => {
  const { read } = await start();
  assert.match((await read()).sent.join(), /^n[23]: 3 shards$/);
});

test('shards hibernate although they serve gets and scans', async () => {
  const { cluster, read, keys, asleep } = await start();
  for (let round = 0; round < 100; round += 1) {
    await read();
    await keys();
    await cluster.run(100);
  }
  assert.ok(Math.max(...asleep.slice(-3)) >= 2, `${asleep}`);
});

test('a store that does not respond delays one round, and is then avoided', async () => {
  const { cluster, read, sent } = await start();
  await read();
  // Both stores are equally fast, so either may be asked first.
  let preferred: string | undefined;
  cluster.isCut = ({ from, to }) => {
    preferred ??= sent[0]?.slice(0, 2);
    return from === preferred || to === preferred;
  };
  const late = await read();
  const other = preferred === 'n2' ? 'n3' : 'n2';
  assert.deepEqual(late.sent, [`${preferred}: 3 shards`, `${other}: 3 shards`]);
  assert.ok(late.tookMs < 150);
  const next = await read();
  assert.ok(next.sent.every((call) => call.startsWith(other)) && next.tookMs < 50);
});

test('without a quorum, a read fails by its deadline', async () => {
  const { cluster } = await start();
  cluster.isCut = ({ from, to }) => from === 'n1' || to === 'n1';
  const { node, clock } = cluster.member('n1');
  const deadline = clock.now() + 20;
  await assert.rejects(cluster.settle(node.kv.get(utf8('a'), { deadline })), { code: 'TIMEOUT' });
  assert.ok(clock.now() <= deadline + 50);
});
