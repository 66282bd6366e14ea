// Compares what a Raft log counts against its budget with the memory that its entries take.

import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { sizeOf } from '../../../src/node/core/raft/log.ts';
import type { Entry } from '../../../src/node/core/raft/messages.ts';
import { putEntries, readLog } from '../../../src/node/core/shard/log-store.ts';
import { putHardState } from '../../../src/node/core/shard/shard-records.ts';
import { LoggedEngine } from '../../../src/node/core/storage/logged-engine/logged-engine.ts';
import { OverlayBatch } from '../../../src/node/core/storage/overlay-batch.ts';
import { openLogFiles } from '../../../src/node/core/storage/segment-log/log-files.ts';
import { MemoryEngine, MemoryState } from '../../../src/node/core/storage/testing/memory-engine.ts';

const SHARD = 1;
const ENTRIES = 8_000;
const ENTRIES_PER_TURN = 500;
/** Compiled code and the WAL's own buffers are measured too. */
const TOLERANCE = 1.15;

setFlagsFromString('--expose-gc');
const collect: () => void = runInNewContext('gc');

async function usedBytes(): Promise<number> {
  // Buffers are freed after the collection that finds them unreachable.
  for (let round = 0; round < 3; round += 1) {
    collect();
    await setImmediate();
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

async function append(engine: LoggedEngine, dataBytes: number): Promise<readonly Entry[]> {
  const entries = Array.from(
    { length: ENTRIES },
    (_, at): Entry => ({ term: 1, index: at + 1, kind: 'normal', data: new Uint8Array(dataBytes) }),
  );
  for (let at = 0; at < ENTRIES; at += ENTRIES_PER_TURN) {
    const batch = new OverlayBatch(engine);
    putHardState(batch, SHARD, { term: 1, vote: 0, commit: 0 }, true);
    putEntries(batch, SHARD, { entries: entries.slice(at, at + ENTRIES_PER_TURN), lastOnDisk: at });
    await engine.write(batch.operations(), 'log');
  }
  return entries;
}

// Entries of 1,000 bytes leave the most of a slab unused, and larger ones have their own buffers.
for (const dataBytes of [50, 1000, 2000]) {
  test(`a log counts what entries of ${dataBytes} bytes take, also after a restart`, async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), 'matrixkv-log-'));
    const state = new MemoryState();
    const measure = async (fill: (engine: LoggedEngine) => Promise<readonly Entry[]>) => {
      const before = await usedBytes();
      const engine = await LoggedEngine.open({
        name: 'test',
        clock: new SystemClock(),
        random: new SeededRandom(1),
        files: await openLogFiles(directory.path),
        database: new MemoryEngine({ state }),
        onLoss: async (reason) => assert.fail(reason),
      });
      const entries = await fill(engine);
      const takenBytes = (await usedBytes()) - before;
      await engine.close();
      assert.equal(entries.length, ENTRIES);
      const counted = sizeOf(entries);
      assert.ok(takenBytes <= counted * TOLERANCE, `It counts ${counted} of ${takenBytes} bytes`);
    };
    await measure((engine) => append(engine, dataBytes));
    await measure(async (engine) => (await readLog(engine, SHARD)).entries);
  });
}
