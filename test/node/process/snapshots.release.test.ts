// A cluster snapshot on real processes, with the real storage stack, over HTTP.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { httpSnapshotService } from '../../../src/cli/backup/http-snapshots.ts';
import { connect } from '../../../src/client/connect.ts';
import { decodeEntries } from '../../../src/lib/backup/api/entries.ts';
import { EMPTY, keyAfter, view } from '../../../src/lib/kernel/bytes.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';

const TIMEOUT_MS = 120_000;
/** Small values need several scans per page. Large ones are in blob files. */
const SIZES = [...new Array<number>(2500).fill(10), ...new Array<number>(12).fill(300_000)];
const KEYS = SIZES.map((_, at) => `key${String(at).padStart(4, '0')}`);

test('a snapshot keeps overwritten values, and does not prevent a graceful shutdown', async (t) => {
  const nodes = await PlainNodes.prepare({ nodes: 2 });
  t.after(() => nodes.close());
  await Promise.all([nodes.start(0), nodes.start(1)]);
  await nodes.untilReady([0, 1], TIMEOUT_MS);
  const client = await connect({ endpoints: nodes.urls(), timeoutMs: TIMEOUT_MS });
  t.after(() => client.close());
  const soon = () => ({ deadline: performance.now() + TIMEOUT_MS });
  const fill = (letter: string) =>
    Promise.all(KEYS.map((key, at) => client.put(key, letter.repeat(SIZES[at] ?? 0))));
  const snapshots = httpSnapshotService({ endpoints: [nodes.url(0)] });

  await fill('a');
  const { id, shards } = await snapshots.create({ isPerShard: false, pauseMaxMs: 5000 }, soon());
  await fill('b');
  await client.put('key', 'new');
  // A split forces a checkpoint, so that the old values are only in before-images.
  const split = { method: 'POST', body: '{"key":"key1000"}' };
  assert.equal((await fetch(`${nodes.url(0)}/v1/shards/split?timeout=60000`, split)).status, 200);

  const [{ shardId, storeIds } = assert.fail('There is one shard')] = shards;
  const expected = KEYS.map((key, at) => `${key}=${'a'.repeat(SIZES[at] ?? 0)}`);
  for (const storeId of storeIds) {
    const found: string[] = [];
    let pages = 0;
    for (let start = EMPTY, hasMore = true; hasMore; pages += 1) {
      const page = await snapshots.read({ id, shardId, storeId, start }, soon());
      for (const { key, value } of decodeEntries(page.entries)) {
        found.push(`${view(key)}=${view(value)}`);
        start = keyAfter(key);
      }
      hasMore = page.hasMore;
    }
    assert.ok(found.join() === expected.join(), `Store ${storeId} has other entries`);
    assert.equal(pages, 3);
  }

  const metrics = await (await fetch(`${nodes.url(0)}/metrics`)).text();
  assert.match(metrics, /^matrixkv_backup_snapshots_total\{result="ok"\} 1$/m);
  assert.match(metrics, /^matrixkv_backup_open_snapshots 1$/m);
  for (const index of [0, 1]) assert.equal((await nodes.stop(index)).code, 0, nodes.output(index));
});
