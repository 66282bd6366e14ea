import assert from 'node:assert/strict';
import { cp, mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { EMPTY, utf8 } from '../../../lib/kernel/bytes.ts';
import { SystemClock } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';
import { checksummedRecord } from './checksum.ts';
import type { Engine } from './engine.ts';
import { identKey } from './keys.ts';
import { readLoss } from './loss-record.ts';
import { openStorage, writeLossNote } from './open-storage.ts';

const clock = new SystemClock();

async function ownDirectory(context: TestContext): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'matrixkv-storage-'));
  context.after(() => rm(directory, { recursive: true }));
  return directory;
}

function openAt(directory: string): Promise<Engine> {
  return openStorage({ directory, clock, observer: NOOP_OBSERVER });
}

/** Opens, writes `values` one after the other, and closes. */
async function fill(directory: string, ...values: readonly string[]): Promise<void> {
  const engine = await openAt(directory);
  for (const value of values) {
    await engine.write([{ type: 'put', key: utf8('key'), value: utf8(value) }]);
  }
  await engine.close();
}

/** Why synced writes are missing, as the database says it when it is opened. */
async function lossIn(directory: string): Promise<string | undefined> {
  const engine = await openAt(directory);
  const loss = readLoss(engine);
  await engine.close();
  return loss?.reason;
}

/** A database that knows whose it is. */
async function identified(context: TestContext): Promise<string> {
  const directory = await ownDirectory(context);
  const engine = await openAt(directory);
  const value = checksummedRecord(1, identKey(), utf8('who this is'));
  await engine.write([{ type: 'put', key: identKey(), value }]);
  await engine.close();
  return directory;
}

/**
 * Puts everything back as it was before `change`, but for the tally: no sync had to bring that to
 * the disk.
 */
async function undo(directory: string, change: () => Promise<void>): Promise<void> {
  const before = `${directory}-before`;
  await cp(directory, before, { recursive: true });
  await change();
  await cp(join(directory, 'TALLY-2'), join(before, 'TALLY-2'));
  await rm(directory, { recursive: true });
  await rename(before, directory);
}

test('lesson 24: a database that has lost fsynced writes reports the loss at every later start', async (context) => {
  const directory = await identified(context);
  assert.equal(await lossIn(directory), undefined);
  await undo(directory, () => fill(directory, 'new', 'newer', 'newest'));
  assert.equal(await lossIn(directory), 'synced writes are missing at the end: 3');
  await fill(directory, 'later');
  assert.equal(await lossIn(directory), 'synced writes are missing at the end: 3');
  // The next loss is counted anew.
  await undo(directory, () => fill(directory, 'even later'));
  assert.equal(await lossIn(directory), 'synced writes are missing at the end: 1');
});

test('a loss that was detected before a crash is reported after the restart', async (context) => {
  const directory = await identified(context);
  await writeLossNote(directory, 'a log was broken');
  assert.equal(await lossIn(directory), 'a log was broken');
  assert.ok(!(await readdir(directory)).includes('LOSS'));
  assert.equal(await lossIn(directory), 'a log was broken');
});

function isRejection(error: unknown): boolean {
  return error instanceof MatrixError && /is corrupt \(.*\): move the/.test(error.text);
}

test('a node that lost its identity with its last writes is rejected at every start', async (context) => {
  const directory = await ownDirectory(context);
  await undo(directory, () => fill(directory, 'a'));
  await assert.rejects(openAt(directory), isRejection);
  await assert.rejects(openAt(directory), isRejection);
});

test('the error for a corrupt identity includes a remedy', async (context) => {
  const directory = await identified(context);
  const engine = await openAt(directory);
  await engine.write([{ type: 'put', key: identKey(), value: utf8('somebody else') }]);
  await engine.close();
  await assert.rejects(openAt(directory), isRejection);
});

test('a write counter that is missing, torn or older than the database is not corruption', async (context) => {
  const directory = await ownDirectory(context);
  await fill(directory, 'a', 'b', 'c');
  const older = join(directory, 'older');
  await cp(join(directory, 'TALLY-2'), older);
  await fill(directory, 'd');
  const tallies: Readonly<Record<string, () => Promise<void>>> = {
    older: () => cp(older, join(directory, 'TALLY-2')),
    torn: () => writeFile(join(directory, 'TALLY-2'), Buffer.alloc(70, 7)),
    missing: () => rm(join(directory, 'TALLY-2')),
  };
  for (const [name, change] of Object.entries(tallies)) {
    await change();
    const engine = await openAt(directory);
    const found = engine.get(utf8('key')) ?? EMPTY;
    assert.equal(Buffer.from(found).toString(), 'd', name);
    await engine.close();
  }
});
