// A cluster for transactions with many range checks. Node n2 leads the shard b, and n3 the shard c.

import assert from 'node:assert/strict';
import { prefixEnd, rangeContains, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { checkOfPage } from '../../../src/lib/wire/range-digest.ts';
import type { NodeConfig } from '../../../src/node/wiring/node-config.ts';
import { startFeatures } from './feature-cluster.ts';

/** Less than the timeout of a lock. */
export const PROMPT_MS = 700;

export const times = <Value>(length: number, create: (at: number) => Value) =>
  Array.from({ length }, (_, at) => create(at));
export const put = (key: string) => ({ type: 'put', key: utf8(key), value: utf8('1') }) as const;

function checkIsEmpty(prefix: string) {
  const range = { start: utf8(prefix), end: prefixEnd(utf8(prefix)) };
  return checkOfPage({ ...range, limit: 1, reverse: false, keysOnly: true }, { items: [] });
}

export async function start(config: Partial<NodeConfig> = {}) {
  const features = await startFeatures({ requestsMax: 8192, ...config });
  const { cluster, begin, call, lead } = features;
  await lead('n2', 'b');
  await lead('n3', 'c');
  let count = 0;
  /** Writes a key in the primary, and checks ranges of its own in the shards in turn. */
  const transact = ({ primary = 'b', shards = 'b', ranges = 64, node = 'n2', timeoutMs = 1e4 }) => {
    count += 1;
    const batch = {
      writes: [put(`${primary}/${count}`)],
      ranges: times(ranges, (at) => checkIsEmpty(`${shards[at % shards.length]}/${count}/${at}/`)),
    };
    const deadline = cluster.member(node).clock.now() + timeoutMs;
    return begin((kv) => kv.commit(batch, { deadline }), node);
  };
  /** The time until all have committed. */
  const measure = async (calls: readonly Promise<{ applied: boolean }>[]) => {
    const startMs = cluster.scheduler.now();
    assert.ok((await cluster.settle(Promise.all(calls))).every(({ applied }) => applied));
    const elapsedMs = cluster.scheduler.now() - startMs;
    await cluster.run(50);
    return elapsedMs;
  };
  const cutFirstShard = async () => {
    const { admin } = cluster.member('n1').node;
    const shards = await call((_, context) => admin.shards({ isLocal: true }, context), 'n1');
    for (const one of shards) if (rangeContains(one, utf8('a'))) cluster.cutShards.add(one.id);
  };
  return { ...features, transact, measure, cutFirstShard };
}
