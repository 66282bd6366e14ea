// Runs y-leveldb, search-index and quadstore, first on classic-level as the control and then on the
// installed Level adapter, with its defaults and with `snapshots: true`.

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { mustRun } from '../../chaos/tools.ts';
import type { SuiteOptions } from './compliance-suites.ts';

const PROGRAM = `
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { after, test } from 'node:test';
import { ClassicLevel } from 'classic-level';
import { connect } from 'matrixkv/client';
import { MatrixLevel } from 'matrixkv/level';
import { Quadstore } from 'quadstore';
import { DataFactory } from 'rdf-data-factory';
import { SearchIndex } from 'search-index';
import { LeveldbPersistence } from 'y-leveldb';
import * as Y from 'yjs';

const client = await connect({ endpoints: [process.argv[2]], timeoutMs: 60_000 });
after(() => client.close());
const times = (length, make) => Array.from({ length }, (_, index) => make(index));

for (const kind of ['classic', 'plain', 'snapshots']) {
  let db;
  function Level(name, options) {
    const own = { client, prefix: kind + '/', snapshots: kind === 'snapshots' || undefined };
    db = kind === 'classic'
      ? new ClassicLevel(join(import.meta.dirname, 'level', name), options)
      : new MatrixLevel(name, { ...options, ...own });
    return db;
  }

  test(kind + ': y-leveldb reloads a document after more edits than fit in a batch', async () => {
    const doc = new Y.Doc();
    const updates = [];
    doc.on('update', (update) => updates.push(update));
    times(17_000, (at) => doc.getText().insert(at, String(at % 10)));
    const writer = new LeveldbPersistence('y', { Level });
    for (const update of updates.slice(0, 100)) await writer.storeUpdate('doc', update);
    // The other edits are stored in bulk, which saves an fsync for each.
    const puts = updates.map((update, clock) => {
      return { type: 'put', key: ['v1', 'doc', 'update', clock], value: Buffer.from(update) };
    });
    for (let at = 100; at < puts.length; at += 4000) await db.batch(puts.slice(at, at + 4000));
    await writer.destroy();

    // The first load replaces the edits with one entry, beside the state vector.
    const reader = new LeveldbPersistence('y', { Level });
    for (let load = 0; load < 2; load++) {
      assert.equal(String((await reader.getYDoc('doc')).getText()), String(doc.getText()));
      assert.equal((await db.keys().all()).length, 2);
    }
    await reader.destroy();
  });

  test(kind + ': search-index finds and deletes a document of 5,000 words', async () => {
    const index = new SearchIndex({ name: 'words', Level });
    await once(index.EVENTS, 'ready');
    const find = async (...words) => (await index.SEARCH(words)).RESULT.map(({ _id }) => _id);
    const text = times(5000, (at) => 'word' + at).join(' ');
    await index.PUT([{ _id: 'long', text }, { _id: 'short', text: 'word0' }]);
    assert.deepEqual(await find('word0', 'word4999'), ['long']);
    await index.DELETE('long');
    assert.deepEqual(await find('word0'), ['short']);
    await db.close();
  });

  test(kind + ': quadstore stores 1,500 quads at once, and more from a stream', async () => {
    const dataFactory = new DataFactory();
    const node = (name) => dataFactory.namedNode('ex:' + name);
    const quads = times(3000, (at) => dataFactory.quad(node(at), node('is'), node(at % 2)));
    const store = new Quadstore({ backend: new Level('quads'), dataFactory });
    const count = async (pattern) => (await store.get(pattern)).items.length;
    await store.open();
    if (kind !== 'classic') await assert.rejects(store.multiPut(quads), { code: 'TOO_LARGE' });
    await store.multiPut(quads.slice(0, 1500));
    assert.equal(await count({}), 1500);
    await store.putStream(Readable.from(quads.slice(1500)), { batchSize: 100 });
    await store.multiDel(quads.slice(0, 400));
    // It never closes its iterators, and a node keeps only 64 snapshots.
    for (let query = 0; query < 70; query++) assert.equal(await count({ object: node(1) }), 1300);
    await store.close();
  });
}
`;

/** Throws with the output if a test fails. */
export async function runLevelLibraries({ project, address }: SuiteOptions): Promise<void> {
  const program = join(project, 'level-libraries.mjs');
  await writeFile(program, PROGRAM);
  // With this variable of the test runner, the program would report in a binary format.
  await mustRun(['env', '-u', 'NODE_TEST_CONTEXT', process.execPath, program, address]);
}
