import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { until } from '../../../../../test/harness/until.ts';
import { EMPTY, type KeyRange, utf8 } from '../../../../lib/kernel/bytes.ts';
import { SystemClock } from '../../../../lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../../../lib/kernel/observer.ts';
import type { WriteOperation } from '../engine.ts';
import { beforeImagesRange } from '../keys.ts';
import { LevelDatabase } from './level-database.ts';
import { LevelSnapshots } from './level-snapshots.ts';
import type { LevelEngineSnapshot } from './snapshot-generation.ts';

const ALL: KeyRange = { start: EMPTY, end: EMPTY };
const PAGE = { limit: 1e6, bytesMax: 1e9 };
const KEYS = 3000;
const MEMORY_BYTES = 100_000;
/** An image takes more than 256 bytes. */
const IMAGES_IN_MEMORY_MAX = MEMORY_BYTES / 256;

async function setUp(context: TestContext, space = { spareBytes: 1e9 }) {
  const directory = await mkdtemp(join(tmpdir(), 'matrixkv-snapshots-'));
  const clock = new SystemClock();
  const database = await LevelDatabase.open({ directory, clock });
  const options = { database, clock, observer: NOOP_OBSERVER, memoryBytesMax: MEMORY_BYTES };
  const reopen = () =>
    LevelSnapshots.open({ ...options, spareBytes: async () => space.spareBytes });
  const snapshots = await reopen();
  context.after(async () => {
    await snapshots.close();
    await database.close();
    await rm(directory, { recursive: true });
  });
  await snapshots.write(puts('old'));
  const spilled = async () =>
    (await database.scan({ ...beforeImagesRange(), ...PAGE })).entries.length;
  return { snapshots, spilled, reopen };
}

const keyOf = (index: number) => utf8(`k${String(index).padStart(4, '0')}`);

function puts(value: string, count = KEYS): WriteOperation[] {
  return Array.from({ length: count }, (_, at) => {
    return { type: 'put', key: keyOf(at), value: utf8(value) };
  });
}

/** How often each value occurs. */
async function valuesIn(snapshot: LevelEngineSnapshot, range = ALL, reverse = false) {
  const counts: Record<string, number> = {};
  for (const { value } of (await snapshot.scan({ ...range, ...PAGE, reverse })).entries) {
    counts[`${value}`] = (counts[`${value}`] ?? 0) + 1;
  }
  return counts;
}

test('before-images past the memory budget spill, and are deleted when the snapshot closes', async (t) => {
  const { snapshots, spilled } = await setUp(t);
  const snapshot = snapshots.open([ALL]);
  await snapshots.write(puts('new', 2 * KEYS));
  await snapshots.write(puts('').map(({ key }) => ({ type: 'delete', key })));
  assert.ok((await spilled()) >= 2 * KEYS - IMAGES_IN_MEMORY_MAX);
  assert.deepEqual(await valuesIn(snapshot), { old: KEYS });
  assert.deepEqual(await valuesIn(snapshot, ALL, true), { old: KEYS });
  await snapshot.close();
  await until({ what: 'the images are deleted', withinMs: 60_000 }, async () => {
    const left = await spilled();
    return left === 0 ? '' : `${left} are left`;
  });
});

test('a snapshot that has spilled expires when space gets short, also without a write', async (t) => {
  const space = { spareBytes: 1e9 };
  const { snapshots, spilled } = await setUp(t, space);
  const snapshot = snapshots.open([ALL]);
  await snapshots.write(puts('new'));
  const harmless = snapshots.open([ALL]);
  await snapshots.write(puts('later', 1));
  space.spareBytes = -1;
  await until({ what: 'the images are deleted', withinMs: 60_000 }, async () => {
    const left = await spilled();
    return left === 0 ? '' : `${left} are left`;
  });
  await assert.rejects(valuesIn(snapshot), /short of space/);
  assert.deepEqual(await valuesIn(harmless), { new: KEYS });
});

test('the next start deletes the before-images that a crash left behind', async (t) => {
  const { snapshots, spilled, reopen } = await setUp(t);
  snapshots.open([ALL]);
  await snapshots.write(puts('new'));
  assert.ok((await spilled()) > 0);
  await reopen();
  assert.equal(await spilled(), 0);
});

test('simultaneous snapshots share before-images, which are saved only for their ranges', async (t) => {
  const { snapshots, spilled } = await setUp(t);
  const ranges = Array.from({ length: 200 }, (_, at) => ({
    start: keyOf(at),
    end: keyOf(at + 99),
  }));
  const opened = ranges.map((range) => ({ range, snapshot: snapshots.open([range]) }));
  await snapshots.write(puts('new'));
  assert.equal(await spilled(), 0);
  for (const { range, snapshot } of opened) {
    assert.deepEqual(await valuesIn(snapshot, range), { old: 99 });
  }
});

test('a snapshot opened during a write sees all of it or none, and does not change', async (t) => {
  const { snapshots } = await setUp(t);
  // Its images make the write long.
  snapshots.open([ALL]);
  let isWriting = true;
  const writing = snapshots.write(puts('new')).then(() => {
    isWriting = false;
  });
  const seen = [];
  while (isWriting) {
    const snapshot = snapshots.open([ALL]);
    seen.push({ snapshot, first: valuesIn(snapshot) });
    await Promise.race([writing, seen.at(-1)?.first]);
  }
  await snapshots.write(puts('later'));
  for (const { snapshot, first } of seen) {
    assert.deepEqual(Object.values(await first), [KEYS]);
    assert.deepEqual(await valuesIn(snapshot), await first);
  }
});

test('on a full volume a snapshot expires instead of spilling, and writes continue', async (t) => {
  const { snapshots, spilled } = await setUp(t, { spareBytes: MEMORY_BYTES });
  const snapshot = snapshots.open([ALL]);
  await snapshots.write(puts('new', 10));
  assert.deepEqual(await valuesIn(snapshot), { old: KEYS });
  await snapshots.write(puts('new'));
  assert.equal(await spilled(), 0);
  await assert.rejects(valuesIn(snapshot), { code: 'UNAVAILABLE' });
  assert.deepEqual(await valuesIn(snapshots.open([ALL])), { new: KEYS });
});
