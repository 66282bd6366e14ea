// A shard without a quorum, and the locks that it leaves in other shards, may delay only the calls
// on their own keys.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BatchEntry } from '../../../src/lib/api/kv/kv-types.ts';
import { prefixEnd, rangeContains, utf8 } from '../../../src/lib/kernel/bytes.ts';
import type { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { startFeatures, textOf } from './feature-cluster.ts';

const put = (key: string, bytes = 1): BatchEntry => ({
  type: 'put',
  key: utf8(key),
  value: new Uint8Array(bytes),
});
const prefix = (text: string) => ({ start: utf8(text), end: prefixEnd(utf8(text)) });
/** A lock times out after 1 s, and counts as stuck after another. */
const STUCK_MS = 2600;
/** Many Raft rounds, but no timeout. */
const PROMPT_MS = 300;

/** The shard of the keys below b has no quorum, and its transaction has locked `b/stuck`. */
async function startStuck(
  before: (
    features: Awaited<ReturnType<typeof startFeatures>>,
  ) => Promise<unknown> = async () => {},
  requestsMax = 1000,
) {
  const features = await startFeatures({ shardCapacityBytes: 2 ** 30, requestsMax });
  const { cluster, begin, call } = features;
  await call((kv, context) => kv.batch([put('a'), put('b'), put('c')], context));
  await before(features);
  await cluster.run(100);
  const { admin } = cluster.member('n1').node;
  const shards = await call((_, context) => admin.shards({ isLocal: true }, context), 'n1');
  for (const shard of shards) if (rangeContains(shard, utf8('a'))) cluster.cutShards.add(shard.id);
  void begin((kv, context) => kv.batch([put('a/0'), put('b/stuck')], context));
  await cluster.run(50);
  const within: (timeoutMs: number, ...rest: Parameters<typeof call>) => Promise<unknown> = (
    timeoutMs,
    work,
  ) => call((kv) => work(kv, { deadline: cluster.member('n4').clock.now() + timeoutMs }));
  const promptly = (work: Parameters<typeof call>[0]) => within(PROMPT_MS, work);
  return { ...features, within, promptly };
}

test('stuck transactions leave capacity in the lock table of a healthy shard', async () => {
  const { cluster, begin, call, promptly } = await startStuck();
  for (let wave = 0; wave < 2; wave += 1) {
    for (let at = 0; at < 40; at += 1) {
      const writes = [put(`a/${wave}/${at}`), put(`b/${wave}/${at}`, 512 * 1024)];
      const node = `n${1 + (at % 4)}`;
      const deadline = cluster.member(node).clock.now() + 2000;
      void begin((kv) => kv.batch(writes, { deadline }), node);
    }
    await cluster.run(STUCK_MS);
  }
  await promptly((kv, context) => kv.batch([put('c/1'), put('b/small')], context));
  await promptly((kv, context) => kv.batch([put('c/2'), put('b/large', 512 * 1024)], context));
  const { id: lease } = await call((kv, context) =>
    kv.grant({ name: utf8('c'), ttlMs: 60_000 }, context),
  );
  await promptly((kv, context) => kv.put({ key: utf8('b/l'), value: utf8(''), lease }, context));
});

test('a call that waits for a stuck lock keeps no other key reserved', async () => {
  const { cluster, begin, promptly } = await startStuck(({ put }) => put('b/free', 'x'));
  const waiting = [
    begin((kv, context) => kv.batch([put('b/free'), put('b/stuck')], context)),
    begin((kv, context) => kv.batch([put('c/1'), put('b/free'), put('b/stuck')], context)),
    begin((kv, context) => kv.deleteRange(prefix('b/'), context)),
  ];
  await cluster.run(STUCK_MS);
  for (let round = 0; round < 10; round += 1) {
    await promptly((kv, context) => kv.batch([put('c/2'), put('b/free')], context));
    await cluster.run(150);
  }
  cluster.cutShards.clear();
  await cluster.settle(Promise.all(waiting));
});

test('range deletes that wait for a stuck lock do not block other range deletes', async () => {
  const { cluster, begin, promptly, lead } = await startStuck(({ lead }) => lead('n1'));
  for (let at = 0; at < 40; at += 1)
    void begin((kv, context) => kv.deleteRange(prefix('b/stuck'), context));
  await cluster.run(STUCK_MS);
  await lead('n1', 'c');
  for (const range of ['b/other', 'c'])
    await promptly((kv, context) => kv.deleteRange(prefix(range), context));
});

for (const key of ['a/dead', 'b/stuck']) {
  test(`calls on ${key} cannot take all request slots of a node`, async () => {
    const { cluster, begin, promptly } = await startStuck(undefined, 100);
    const errors = new Set<string>();
    let isRunning = true;
    const clients = Array.from({ length: 150 }, async (_, client) => {
      while (isRunning) {
        await begin((kv, context): Promise<unknown> => {
          if (client % 2 === 0) return kv.get(utf8(key), context);
          return kv.put({ key: utf8(key), value: utf8('') }, context);
        }).catch(({ text }: MatrixError) => errors.add(text));
        await new Promise<void>((go) => cluster.member('n4').clock.after(100 + client, go));
      }
    });
    await cluster.run(4000);
    for (let round = 0; round < 10; round += 1) {
      await promptly((kv, context) => kv.batch([put('c/1'), put('b/free')], context));
      await cluster.run(250);
    }
    assert.match([...errors].join('\n'), /Too many calls are waiting.*(quorum|Shard \d+)/);
    cluster.cutShards.clear();
    isRunning = false;
    await cluster.settle(Promise.all(clients));
    await promptly((kv, context) => kv.get(utf8(key), context));
  });
}

test('the end of a lease deletes its other keys, and other leases end, despite stuck keys', async () => {
  const { cluster, call } = await startStuck(async ({ call, put }) => {
    const grant = async (ttlMs: number) =>
      (await call((kv, context) => kv.grant({ name: utf8('c'), ttlMs }, context))).id;
    const first = await grant(5000);
    for (const key of ['b/stuck', ...Array.from({ length: 20 }, (_, at) => `b/k${at}`)])
      await put(key, 'x', { lease: first });
    for (let at = 0; at < 200; at += 1) await put(`a/${at}`, 'x', { lease: await grant(3000) });
    await put('b/k-later', 'x', { lease: await grant(9000) });
  });
  await cluster.run(10_000);
  const scan = { ...prefix('b/k'), limit: 100, reverse: false, keysOnly: true };
  const { items } = await call((kv, context) => kv.scan(scan, context));
  assert.deepEqual(
    items.map(({ key }) => textOf(key)),
    [],
  );
});

test('the timeout of a call on a stuck lock names the cause, but no key', async () => {
  const { cluster, within } = await startStuck();
  const kv = cluster.client('app', ['n1', 'n2', 'n4']);
  const cause = { code: 'TIMEOUT', message: /A key in shard \d+ is locked [^/]*quorum/ };
  await assert.rejects(cluster.settle(kv.put('b/stuck', 'x')), cause);
  await assert.rejects(cluster.settle(kv.get('b/stuck')), cause);
  await assert.rejects(
    within(3000, (kv, context) => kv.delete({ key: utf8('b/stuck') }, context)),
    { ...cause, outcome: 'not-applied' },
  );
});
