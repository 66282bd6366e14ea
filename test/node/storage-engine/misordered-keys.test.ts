// Databases as released versions left them: written under a snapshot, so that LevelDB 1.20 has
// split the versions of a key between two tables.

import assert from 'node:assert/strict';
import { utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { ClassicLevel } from 'classic-level';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { generateBytes, SeededRandom } from '../../../src/lib/kernel/random.ts';
import { LevelEngine } from '../../../src/node/core/storage/level-engine.ts';
import { isRecentlyUpgraded } from '../../../src/node/core/storage/open-storage.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

type Database = ClassicLevel<string, string>;

const MIB = 1024 * 1024;
/** Long enough to fill the block that `b` leaves almost full. */
const KEY = 'k'.repeat(200);
const SYNC = { sync: true };

async function withLevel<Result>(directory: string, work: (db: Database) => Promise<Result>) {
  const database = new ClassicLevel(directory, { maxFileSize: MIB, compression: false });
  await database.open();
  try {
    return await work(database);
  } finally {
    await database.close();
  }
}

/** Compacting a range without keys only writes the memtable to a table. */
const flush = (database: Database) => database.compactRange('~', '~');

/**
 * The table that starts with `a` reaches its size with the newer version of KEY, so the older one
 * starts the next table. `inverted` then moves only the first table down.
 */
async function misorder(database: Database, state: 'split' | 'inverted', newest?: string) {
  const filler = (length: number) => Buffer.from(generateBytes(new SeededRandom(1), length / 2));
  const put = (key: string, value: string) => database.put(key, value, SYNC);
  // Two tables in level 2, so that a compaction of one does not take its neighbour's keys along.
  for (const key of 'az') {
    await put(key, '');
    await flush(database);
  }
  await put('a', '');
  await put(KEY, 'old');
  await put('z', 'last');
  await flush(database);
  await put('a', filler(MIB - 2000).toString('hex'));
  await put('b', filler(4000).toString('hex'));
  await using _snapshot = database.snapshot();
  await (newest === undefined ? database.del(KEY, SYNC) : put(KEY, newest));
  await database.compactRange('a', state === 'split' ? 'z' : 'a');
  const borders = database.getProperty('leveldb.sstables').split(`'${KEY}'`).length - 1;
  assert.equal(borders, 2, 'The key ends one table and starts another');
  assert.equal(database.getSync(KEY), state === 'split' ? newest : 'old');
}

async function directoryFor(context: TestContext): Promise<string> {
  const directory = await makeDirectory();
  context.after(() => removeDirectory(directory));
  return directory;
}

/** Reads KEY at the start, and again after compactions that would drop a misplaced tombstone. */
async function start(directory: string) {
  let [repaired, isChecked] = [0, false];
  const warn = (fields: object) => {
    repaired = (fields as { keys: number }).keys;
  };
  const info = (_fields: object, message: string) => {
    isChecked ||= message.startsWith('Checking');
  };
  const observer = { ...NOOP_OBSERVER, log: { ...NOOP_OBSERVER.log, info, warn } };
  const engine = await LevelEngine.open({ directory, observer });
  const value = engine.get(utf8(KEY))?.toString();
  await engine.compact({ start: utf8('a'), end: utf8('b') });
  await engine.compact({ start: EMPTY, end: EMPTY });
  assert.equal(engine.get(utf8(KEY))?.toString(), value);
  assert.equal(engine.get(utf8('z'))?.toString(), 'last');
  await engine.close();
  return { value, repaired, isChecked };
}

for (const state of ['split', 'inverted'] as const) {
  for (const value of ['new', undefined]) {
    test(`the first start repairs a ${state} ${value ? 'put' : 'delete'}, once`, async (t) => {
      const directory = await directoryFor(t);
      await withLevel(directory, (database) => misorder(database, state, value));
      assert.deepEqual(await start(directory), { value, repaired: 1, isChecked: true });
      assert.deepEqual(await start(directory), { value, repaired: 0, isChecked: false });
    });
  }
}

for (const place of ['log', 'level 0']) {
  test(`the repair keeps a later write that is still in LevelDB's ${place}`, async (t) => {
    const directory = await directoryFor(t);
    await withLevel(directory, async (database) => {
      await misorder(database, 'inverted');
      await database.put(KEY, 'latest', SYNC);
      if (place === 'level 0') await flush(database);
    });
    assert.deepEqual(await start(directory), { value: 'latest', repaired: 0, isChecked: true });
  });
}

test('the check runs again after a rollback to an older version', async (t) => {
  const directory = await directoryFor(t);
  await withLevel(directory, (database) => misorder(database, 'inverted', 'new'));
  await start(directory);
  await withLevel(directory, async () => {});
  assert.equal((await start(directory)).isChecked, true);
});

test('a directory counts as recently upgraded for a day, across restarts', async (t) => {
  const directory = await directoryFor(t);
  const isRecentAfterStart = async () => {
    await (await LevelEngine.open({ directory, observer: NOOP_OBSERVER })).close();
    return isRecentlyUpgraded(directory, new SystemClock());
  };
  assert.equal(await isRecentAfterStart(), false);
  await withLevel(directory, async () => {});
  assert.equal(await isRecentAfterStart(), true);
  assert.equal(await isRecentAfterStart(), true);
  const yesterday = new Date(Date.now() - 25 * 3_600_000);
  await utimes(join(directory, 'UPGRADED'), yesterday, yesterday);
  assert.equal(await isRecentAfterStart(), false);
});
