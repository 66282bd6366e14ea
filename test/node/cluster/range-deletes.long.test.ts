// Range deletes that race with writes, leader changes, splits and merges, in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RangeDeletion } from '../../../src/lib/api/kv/range-deletion.ts';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { type Random, SeededRandom } from '../../../src/lib/kernel/random.ts';
import { startFeatures } from './feature-cluster.ts';

type Features = Awaited<ReturnType<typeof startFeatures>>;

const KEYS = [...'abcdefghijklmnop'];
const ROUNDS = 30;

const keyAt = (position: number) => utf8(KEYS[position] ?? '');

async function deleteRange({ begin }: Features, from: number, to: number): Promise<number> {
  const unused = () => assert.fail('The cluster supports range deletes');
  const deletion = new RangeDeletion(
    { start: keyAt(from), end: keyAt(to) },
    {
      deleteRange: (range) => begin((kv, context) => kv.deleteRange(range, context)),
      scan: unused,
      batch: unused,
    },
  );
  await deletion.run();
  return deletion.count;
}

/** Splits a shard, isolates a node, or delays a node's responses until shards have merged. */
async function disturb({ cluster }: Features, random: Random): Promise<void> {
  const { name, node, clock } = cluster.member(`n${1 + random.below(3)}`);
  await sleep(clock, random.below(30) / 10);
  const key = keyAt(random.below(KEYS.length));
  const split = node.admin.split(key, { deadline: clock.now() + 5000 }).catch((error: unknown) => {
    // A merge or the partition may prevent the split.
    if (!(error instanceof MatrixError)) throw error;
  });
  await sleep(clock, random.below(30) / 10);
  const fault = random.below(3);
  if (fault === 0) cluster.isCut = ({ from, to }) => (from === name) !== (to === name);
  if (fault === 1) cluster.isCut = ({ from, to }) => from === name && to === 'n4';
  await sleep(clock, 2500);
  cluster.disconnect(name, 'n4');
  cluster.isCut = () => false;
  await split;
}

test('a range delete removes and counts each of its keys once, and no other key', async () => {
  const features = await startFeatures({ mergeAfterMs: 300 });
  const { cluster, begin, call, put, keys, counts } = features;
  const random = new SeededRandom(1);
  let kept: readonly string[] = [];
  for (let round = 0; round < ROUNDS; round += 1) {
    for (const key of KEYS) if (!kept.includes(key)) await put(key, 'v');
    const [from, to] = [random.below(6), KEYS.length - random.below(6)];
    const contested = keyAt(from + random.below(to - from));
    const [count, { existed }] = await cluster.settle(
      Promise.all([
        deleteRange(features, from, to),
        sleep(cluster.member('n4').clock, random.below(30) / 10).then(() =>
          begin((kv, context) => kv.delete({ key: contested }, context)),
        ),
        disturb(features, random),
      ]),
    );
    kept = KEYS.toSpliced(from, to - from);
    const all = await call((kv, context) => kv.count({ start: EMPTY, end: EMPTY }, context));
    assert.deepEqual(
      { round, deleted: count + Number(existed), keys: await keys(), counted: all.count },
      { round, deleted: to - from, keys: kept, counted: kept.length },
    );
  }
  assert.ok((counts.get('matrixkv_shard_merges_total') ?? 0) >= 5, 'Shards have merged');
});
