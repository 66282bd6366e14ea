// The bulk writer against complete nodes in simulated time.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BulkWriter } from '../../../src/cli/import-export/bulk-writer.ts';
import type { Entry } from '../../../src/lib/backup/api/entries.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { NodeCluster } from '../../node/cluster/node-cluster.ts';

const cluster = await NodeCluster.start(1, { shardCapacityBytes: 2000 });
const kv = cluster.client('client', ['n1']);

function entry(key: string, value: string): Entry {
  return { key: utf8(key), value: utf8(value) };
}

async function contentOf(prefix: string): Promise<Record<string, string>> {
  const content: Record<string, string> = {};
  const read = async (): Promise<void> => {
    for await (const { name, text } of kv.scan({ prefix })) content[name] = text;
  };
  await cluster.settle(read());
  return content;
}

test('the last entry of a key wins while shards split', async () => {
  const pairs = Array.from({ length: 900 }, (_, at) => [`a${(at * at) % 401}`, `value ${at}`]);
  const writer = new BulkWriter(kv, { windowEntriesMax: 250 });
  const entries = pairs.map(([key = '', value = '']) => entry(key, value));
  const state = await cluster.settle(writer.write([entries]));
  assert.partialDeepStrictEqual(state, { written: 900, kept: 0, doneThrough: entries.at(-1) });
  assert.deepEqual(await contentOf('a'), Object.fromEntries(pairs));
  await cluster.run(3000);
  assert.ok((await cluster.settle(kv.shardStarts())).length > 1);
});

test('onlyAbsent keeps existing keys and the first entry of a key, and counts both', async () => {
  await cluster.settle(kv.put('b2', 'old'));
  const entries = ['b1', 'b2', 'b1', 'b3', 'b3', 'b4'].map((key, at) => entry(key, `${at}`));
  const writer = new BulkWriter(kv, { onlyAbsent: true, windowEntriesMax: 4 });
  const state = await cluster.settle(writer.write([entries]));
  assert.partialDeepStrictEqual(state, { written: 3, kept: 3 });
  assert.deepEqual(await contentOf('b'), { b1: '0', b2: 'old', b3: '3', b4: '5' });
});

test('a value that the cluster rejects leaves no other entry in doubt', async () => {
  const entries = [entry('c3', 'v'), entry('c2', 'v'.repeat(2 ** 20 + 1)), entry('c1', 'v')];
  const writer = new BulkWriter(kv);
  await assert.rejects(cluster.settle(writer.write([entries])), { code: 'TOO_LARGE' });
  const { doneThrough, rejected, inDoubtThrough } = writer.state;
  assert.ok(doneThrough === entries[0] && rejected === entries[1] && inDoubtThrough === undefined);
  assert.deepEqual(await contentOf('c'), { c3: 'v' });
});

test('an aborted write sends no more batches, although it has read all entries', async () => {
  const abort = new AbortController();
  const onProgress = (): void => abort.abort(new Error('Stopped'));
  const writer = new BulkWriter(kv, { windowEntriesMax: 1, onProgress });
  const pages = [[entry('d1', 'v'), entry('d2', 'v')]];
  await assert.rejects(cluster.settle(writer.write(pages, abort.signal)), /Stopped/);
  assert.deepEqual(await contentOf('d'), { d1: 'v' });
});

test('lost responses leave one window in doubt, and reading stops one window later', async () => {
  let read = 0;
  function* pages(): Generator<Entry[]> {
    for (read = 1; read < 100; read += 1) yield [entry(`e${read}`, 'v')];
  }
  const writer = new BulkWriter(cluster.client('cut', ['n1']), {
    windowEntriesMax: 2,
    onProgress: () => {
      cluster.isCut = ({ to }) => to === 'cut';
    },
  });
  await assert.rejects(cluster.settle(writer.write(pages())), { outcome: 'unknown' });
  const expected = { written: 2, doneThrough: entry('e2', 'v'), inDoubtThrough: entry('e4', 'v') };
  assert.partialDeepStrictEqual(writer.state, expected);
  assert.equal(read, 6);
  assert.deepEqual(Object.keys(await contentOf('e')), ['e1', 'e2', 'e3', 'e4']);
});
