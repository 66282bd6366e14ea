// The real storage stack when the volume is almost full, or its free space is unknown.

import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { EMPTY, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import type { WriteOperation } from '../../../src/node/core/storage/engine.ts';
import { dataKey, dataRange, logKey } from '../../../src/node/core/storage/keys.ts';
import { openStorage, type StorageOptions } from '../../../src/node/core/storage/open-storage.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';

const DATA = dataRange({ start: EMPTY, end: EMPTY });
const PAGE = { limit: 1e6, bytesMax: 1e9 };
const KEYS = 5000;
const GIB = 2 ** 30;

async function open(context: TestContext, options: Partial<StorageOptions>) {
  const directory = await makeDirectory();
  const engine = await openStorage({
    directory,
    clock: new SystemClock(),
    observer: NOOP_OBSERVER,
    tuning: { beforeImageBytes: 1000, fileBytes: 2 ** 20 },
    ...options,
  });
  context.after(async () => {
    await engine.close();
    await removeDirectory(directory);
  });
  return { engine, directory };
}

function puts(value: string, count = KEYS): WriteOperation[] {
  return Array.from({ length: count }, (_, at) => {
    return { type: 'put', key: dataKey(utf8(`${at}`)), value: utf8(value) };
  });
}

test('a scan without a snapshot succeeds while snapshots expire', async (t) => {
  const { engine } = await open(t, { capacityBytes: GIB, freeBytes: async () => GIB / 20 });
  await engine.write(puts('old'));
  for (let round = 0; round < 5; round += 1) {
    const snapshot = engine.snapshot([DATA]);
    const scanning = engine.scan({ ...DATA, ...PAGE });
    const [{ entries }] = await Promise.all([scanning, engine.write(puts(`${round}`, 100))]);
    assert.equal(entries.length, KEYS);
    await assert.rejects(engine.scan({ ...DATA, ...PAGE, snapshot }), { code: 'UNAVAILABLE' });
    await snapshot.close();
  }
});

test('writes and snapshots continue when free space cannot be measured', async (t) => {
  const freeBytes = () => Promise.reject(new Error('EIO: statfs'));
  const { engine } = await open(t, { capacityBytes: GIB, freeBytes });
  const snapshot = engine.snapshot([DATA]);
  await engine.write(puts('new', 100));
  assert.deepEqual((await engine.scan({ ...DATA, ...PAGE, snapshot })).entries, []);
});

test('the WAL stays bounded on a mount that reports a size of zero', async (t) => {
  const { engine, directory } = await open(t, { capacityBytes: 0, freeBytes: async () => 0 });
  const value = Buffer.alloc(256 * 1024);
  // An idle shard keeps its entry in the oldest segment.
  await engine.write([{ type: 'put', key: logKey(1, 1), value, inLog: true }]);
  for (let index = 1; index <= 120; index += 1) {
    await engine.write([
      { type: 'put', key: logKey(2, index), value, inLog: true },
      { type: 'delete', key: logKey(2, index - 1), inLog: true },
    ]);
  }
  const segments = (await readdir(directory)).filter((name) => name.startsWith('RAFTLOG'));
  assert.ok(segments.length <= 22, `${segments.length} segments`);
});
