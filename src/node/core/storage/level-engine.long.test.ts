import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { EMPTY, type KeyRange, utf8 } from '../../../lib/kernel/bytes.ts';
import { type ErrorCode, MatrixError } from '../../../lib/kernel/errors.ts';
import { type Logger, NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';
import { generateBytes, SeededRandom } from '../../../lib/kernel/random.ts';
import { CorruptRecordError, checksummedRecord, openRecord } from './checksum.ts';
import { logKey, logRange } from './keys.ts';
import { LevelEngine, tuningFor } from './level-engine.ts';
import { engineSuite } from './testing/engine-suite.ts';

const ALL: KeyRange = { start: EMPTY, end: EMPTY };

function makeDirectory(): Promise<string> {
  return mkdtemp(join(tmpdir(), 'matrixkv-level-'));
}

function openAt(directory: string): Promise<LevelEngine> {
  return LevelEngine.open({ directory, observer: NOOP_OBSERVER });
}

engineSuite('LevelEngine', async () => {
  const directory = await makeDirectory();
  let engine = await openAt(directory);
  return {
    engine,
    reopen: async () => {
      await engine.close();
      engine = await openAt(directory);
      return engine;
    },
    cleanUp: async () => {
      await engine.close();
      await rm(directory, { recursive: true });
    },
  };
});

async function ownDirectory(context: TestContext): Promise<string> {
  const directory = await makeDirectory();
  context.after(() => rm(directory, { recursive: true }));
  return directory;
}

/** A closed database with a table file and a write-ahead log. */
async function filledDirectory(context: TestContext): Promise<string> {
  const directory = await ownDirectory(context);
  const engine = await openAt(directory);
  await engine.write([{ type: 'put', key: utf8('a'), value: utf8('1') }]);
  await engine.compact(ALL);
  await engine.write([{ type: 'put', key: utf8('b'), value: utf8('2') }]);
  await engine.close();
  return directory;
}

async function fileIn(directory: string, pattern: RegExp): Promise<string> {
  const name = (await readdir(directory)).find((found) => pattern.test(found));
  assert.ok(name !== undefined, `No file like ${pattern}`);
  return join(directory, name);
}

function isRejection(code: ErrorCode, ...words: readonly string[]): (error: unknown) => boolean {
  return (error) =>
    error instanceof MatrixError &&
    error.code === code &&
    words.every((word) => error.message.includes(word));
}

test('open() creates the directory and its parents', async (context) => {
  const directory = join(await ownDirectory(context), 'not', 'there', 'yet');
  const engine = await openAt(directory);
  await engine.close();
  assert.ok((await readdir(directory)).includes('CURRENT'));
});

test('open() rejects a directory that is in use, and opens it once it is free', async (context) => {
  const directory = await ownDirectory(context);
  const first = await openAt(directory);
  await assert.rejects(openAt(directory), isRejection('UNAVAILABLE', directory, 'another process'));
  await first.write([{ type: 'put', key: utf8('a'), value: utf8('1') }]);
  await first.close();
  const second = await openAt(directory);
  assert.ok(second.get(utf8('a')));
  await second.close();
});

test('open() rejects a path where no directory can be created', async (context) => {
  const file = join(await ownDirectory(context), 'file');
  await writeFile(file, '');
  await assert.rejects(openAt(file), isRejection('UNAVAILABLE', file));
  await assert.rejects(openAt(join(file, 'below')), isRejection('UNAVAILABLE', file));
});

test('open() rejects a corrupt database instead of starting with missing data', async (context) => {
  const damages: Readonly<Record<string, (directory: string) => Promise<void>>> = {
    'no CURRENT': async (directory) => rm(join(directory, 'CURRENT')),
    'empty CURRENT': async (directory) => truncate(join(directory, 'CURRENT')),
    'empty manifest': async (directory) => truncate(await fileIn(directory, /^MANIFEST/)),
    'truncated table': async (directory) => truncate(await fileIn(directory, /\.ldb$/), 3),
    'missing table': async (directory) => rm(await fileIn(directory, /\.ldb$/)),
  };
  for (const [name, damage] of Object.entries(damages)) {
    await context.test(name, async (inner) => {
      const directory = await filledDirectory(inner);
      await damage(directory);
      await assert.rejects(openAt(directory), isRejection('INTERNAL', directory, 'is corrupt'));
    });
  }
});

async function logsIn(directory: string): Promise<readonly string[]> {
  const names = (await readdir(directory)).filter((name) => name.startsWith('LOG')).sort();
  return Promise.all(
    names.map(async (name) => `${name}: ${await readFile(join(directory, name), 'utf8')}`),
  );
}

test('the log of the last run is LOG.old after the next start', async (context) => {
  const directory = await filledDirectory(context);
  const last = await readFile(join(directory, 'LOG'), 'utf8');
  assert.match(last, /Manual compaction/);
  const engine = await openAt(directory);
  assert.equal(await readFile(join(directory, 'LOG.old'), 'utf8'), last);
  // Whoever is refused changes nothing: neither a second node nor the start of a damaged one.
  const logs = await logsIn(directory);
  await assert.rejects(openAt(directory), isRejection('UNAVAILABLE', directory));
  assert.deepEqual(await logsIn(directory), logs);
  await engine.close();
  await rm(join(directory, 'CURRENT'));
  const closed = await logsIn(directory);
  await assert.rejects(openAt(directory), isRejection('INTERNAL', directory));
  assert.deepEqual(await logsIn(directory), closed);
});

test('an unreadable table causes an error, never an empty result', async (context) => {
  const directory = await ownDirectory(context);
  // The start reads the first table, so the key goes to a second one.
  const first = await LevelEngine.open({
    directory,
    observer: NOOP_OBSERVER,
    tuning: tuningFor(1),
  });
  await first.write([{ type: 'put', key: utf8('a'), value: utf8('0') }]);
  await first.compact(ALL);
  await first.write([
    { type: 'put', key: utf8('0'), value: generateBytes(new SeededRandom(1), 1_500_000) },
    { type: 'put', key: utf8('a'), value: utf8('1') },
  ]);
  await first.compact(ALL);
  await first.close();
  const engine = await openAt(directory);
  // It is looked at when it is opened: only now may it go wrong unseen.
  const tables = (await readdir(directory)).filter((name) => name.endsWith('.ldb')).sort();
  assert.equal(tables.length, 2);
  await truncate(join(directory, tables[1] ?? ''), 3);
  context.after(() => engine.close());
  assert.throws(() => engine.get(utf8('a')), isRejection('INTERNAL', directory));
  await assert.rejects(
    engine.scan({ ...ALL, limit: 10, bytesMax: 1000 }),
    isRejection('INTERNAL', directory),
  );
});

test('the record checksum detects a flipped byte in a table that LevelDB does not notice', async (context) => {
  const directory = await ownDirectory(context);
  const key = utf8('key');
  const engine = await openAt(directory);
  await engine.write([{ type: 'put', key, value: checksummedRecord(1, key, utf8('a payload')) }]);
  await engine.compact(ALL);
  await engine.close();

  const again = await openAt(directory);
  context.after(() => again.close());
  const table = await fileIn(directory, /\.ldb$/);
  const bytes = await readFile(table);
  const at = bytes.indexOf('payload');
  assert.ok(at > 0);
  bytes[at] = 'P'.charCodeAt(0);
  await writeFile(table, bytes);

  const found = again.get(key);
  assert.ok(found !== undefined);
  assert.throws(() => openRecord(key, found), CorruptRecordError);
});

test('compact() reclaims space, and finished scans do not retain it', async (context) => {
  const directory = await ownDirectory(context);
  const engine = await openAt(directory);
  context.after(() => engine.close());
  // Three megabytes that do not compress, as LevelDB tells sizes of files in megabytes.
  const key = utf8('a');
  const value = generateBytes(new SeededRandom(1), 3_000_000);
  await engine.write([{ type: 'put', key, value }]);
  assert.ok(engine.stats().bytes >= value.length);
  await engine.compact(ALL);
  await engine.scan({ ...ALL, limit: 10, bytesMax: 1000 });
  assert.ok(engine.stats().bytes >= value.length);
  assert.equal(engine.stats().filesAtLevel0, 0);
  const { levels = [] } = engine.stats();
  assert.equal(levels.length, 7);
  assert.deepEqual(
    levels.filter(({ files }) => files > 0),
    [{ files: 1, bytes: 3 * 2 ** 20 }],
  );

  await engine.write([{ type: 'delete', key }]);
  await engine.compact(ALL);
  assert.ok(engine.stats().bytes < value.length);
  const [table = '', ...others] = (await readdir(directory)).filter((name) =>
    name.endsWith('.ldb'),
  );
  assert.deepEqual(others, []);
  assert.ok((await stat(join(directory, table))).size < 256, 'Only the end key is left');
});

test('open() accepts tuning options and logs the directory that it opened', async (context) => {
  const directory = await ownDirectory(context);
  const said: unknown[] = [];
  const log: Logger = {
    ...NOOP_OBSERVER.log,
    info: (fields, message) => said.push([message, fields]),
  };
  const engine = await LevelEngine.open({
    directory,
    observer: { ...NOOP_OBSERVER, log },
    tuning: {
      cacheBytes: 1 << 20,
      writeBufferBytes: 1 << 20,
      fileBytes: 1 << 20,
      openFilesMax: 100,
    },
  });
  await engine.close();
  assert.equal(said.length, 1);
  assert.match(JSON.stringify(said), /Storage opened.*directory/);
});

test('a range is compacted only if the tables hold the given minimum of it', async (context) => {
  const directory = await ownDirectory(context);
  const engine = await openAt(directory);
  context.after(() => engine.close());
  const random = new SeededRandom(1);
  /** Stores and deletes entries of 0.75 MiB, and returns the MiB that a compaction frees. */
  const freedOf = async (shardId: number, entries: number, options = {}) => {
    const keys = Array.from({ length: entries }, (_, index) => logKey(shardId, index + 1));
    await engine.write(
      keys.map((key) => ({ type: 'put', key, value: generateBytes(random, 768 * 1024) })),
    );
    await engine.compact(ALL);
    await engine.write(keys.map((key) => ({ type: 'delete', key })));
    const inTables = () => engine.stats().levels?.reduce((sum, { bytes }) => sum + bytes, 0) ?? 0;
    const before = inTables();
    await engine.compact({ ...logRange(shardId, 0, Number.MAX_SAFE_INTEGER), ...options });
    return (before - inTables()) / (1024 * 1024);
  };
  assert.equal(await freedOf(1, 4, { bytesMin: 2 ** 20 }), 3);
  assert.equal(await freedOf(2, 1), 1);
  assert.equal(await freedOf(3, 1, { bytesMin: 2 ** 20 }), 0);
});

test('a small volume gets small files, so that a compaction fits beside what it replaces', () => {
  const mebibyte = 2 ** 20;
  const tunings = [64, 1024, 4096, 8192, 100_000].map((size) => {
    const { writeBufferBytes = 0, fileBytes = 0 } = tuningFor(size * mebibyte);
    return [writeBufferBytes / mebibyte, fileBytes / mebibyte];
  });
  assert.deepEqual(tunings, [
    [1, 1],
    [4, 1],
    [16, 4],
    [16, 8],
    [16, 8],
  ]);
  assert.deepEqual(tuningFor(0), {});
});
