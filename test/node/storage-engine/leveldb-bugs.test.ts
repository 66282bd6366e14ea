// Bugs of LevelDB 1.20 and classic-level that the engine works around (ADR 0036).

import assert from 'node:assert/strict';
import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { ClassicLevel } from 'classic-level';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import type { WriteOperation } from '../../../src/node/core/storage/engine.ts';
import { LevelEngine, type LevelTuning } from '../../../src/node/core/storage/level-engine.ts';
import { readLogRecords } from '../../../src/node/core/storage/level-files/log-records.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

const ALL = { start: EMPTY, end: EMPTY };
/** Compacting a range without keys only writes the memtable to a table. */
const FLUSH = { start: utf8('~'), end: utf8('~') };

async function directoryFor(context: TestContext): Promise<string> {
  const directory = await makeDirectory();
  context.after(() => removeDirectory(directory));
  return directory;
}

const open = (directory: string, tuning: LevelTuning = {}) =>
  LevelEngine.open({ directory, observer: NOOP_OBSERVER, tuning });

const put = (key: string, value: string | Uint8Array): WriteOperation => {
  return { type: 'put', key: utf8(key), value: Buffer.from(value) };
};

for (const reverse of [false, true]) {
  test(`a full page fails when a table cannot be opened, reverse: ${reverse}`, async (t) => {
    const directory = await directoryFor(t);
    // Puts the old values in level 2, and the new ones in the second table of level 1. The start
    // opens only the first table of each level.
    const level = new ClassicLevel(directory);
    for (const [keys, value] of [
      ['0', ''],
      ['0', ''],
      ['abcdef', 'old'],
      ['abcdef', 'new'],
    ] as const) {
      await level.batch([...keys].map((key) => ({ type: 'put', key, value })));
      await level.compactRange('~', '~');
    }
    await level.close();

    const engine = await open(directory);
    t.after(() => engine.close());
    const newest = (await readdir(directory))
      .filter((name) => name.endsWith('.ldb'))
      .sort()
      .at(-1);
    // Opening it now fails, as it does when the process runs out of file descriptors.
    await rm(join(directory, `${newest}`));
    const range = { start: utf8('a'), end: utf8('g') };
    for (const page of [
      { limit: 2, bytesMax: 1000 },
      { limit: 1000, bytesMax: 1 },
    ]) {
      await assert.rejects(engine.scan({ ...range, ...page, reverse }), { code: 'INTERNAL' });
    }
  });
}

test('a flush between the inputs of a running compaction does not abort the process', async (t) => {
  const engine = await open(await directoryFor(t), { writeBufferBytes: 65_536 });
  t.after(() => engine.close());
  const large = Buffer.alloc(70_000, 'y');
  for (const prefix of 'aazz') {
    await engine.write(
      Array.from({ length: 8000 }, (_, at) => put(`${prefix}${at}`, 'x'.repeat(20))),
    );
    await engine.compact(FLUSH);
  }
  const compacting = engine.compact({ start: utf8('a'), end: utf8('zz') });
  for (let at = 100; at < 130; at += 1) await engine.write([put(`m${at}`, large)]);
  await compacting;
  const { entries } = await engine.scan({ ...ALL, limit: 1e6, bytesMax: 1e9, keysOnly: true });
  assert.equal(entries.length, 16_030);
});

test('a manifest is read in pieces of any size, because it can outgrow a buffer', async (t) => {
  const directory = await directoryFor(t);
  const engine = await open(directory);
  // Each table adds its last key to the manifest.
  for (const letter of 'abc') {
    await engine.write([put(letter.repeat(30_000), '')]);
    await engine.compact(FLUSH);
  }
  await engine.close();
  const manifest = await readFile(join(directory, 'MANIFEST-000002'));
  const recordsIn = async (pieceBytes: number) => {
    async function* pieces() {
      for (let at = 0; at < manifest.length; at += pieceBytes) {
        yield manifest.subarray(at, at + pieceBytes);
      }
    }
    return await Array.fromAsync(readLogRecords(pieces()));
  };
  const whole = await recordsIn(manifest.length);
  assert.ok(Buffer.concat(whole).length > 60_000);
  for (const pieceBytes of [1000, 32_768, 50_001])
    assert.deepEqual(await recordsIn(pieceBytes), whole);
});
