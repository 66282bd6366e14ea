// The files of the Raft log are cut, flipped and removed, and the storage is opened again: it has
// every entry, or it says that writes are missing.

import assert from 'node:assert/strict';
import { cp, mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { checksummedRecord } from '../../../src/node/core/storage/checksum.ts';
import type { Engine } from '../../../src/node/core/storage/engine.ts';
import { identKey, logKey } from '../../../src/node/core/storage/keys.ts';
import { readLoss } from '../../../src/node/core/storage/loss-record.ts';
import { openStorage } from '../../../src/node/core/storage/open-storage.ts';
import { WriteCounterFile } from '../../../src/node/core/storage/write-counter.ts';
import { until } from '../../harness/until.ts';
import { damageFile } from './known-database.ts';

const ENTRIES = 300;
const SHARD = 1;
const LOG_FILE = /^RAFTLOG-/;

const openAt = (directory: string): Promise<Engine> =>
  openStorage({ directory, clock: new SystemClock(), observer: NOOP_OBSERVER });

const entry = (index: number): string => `entry ${index} `.repeat(index % 50);

describe('corruption of the Raft log', () => {
  let parent = '';
  let usedBytes = 0;

  before(async () => {
    parent = await mkdtemp(join(tmpdir(), 'matrixkv-log-'));
    const directory = join(parent, 'open');
    const engine = await openAt(directory);
    const ident = checksummedRecord(1, identKey(), utf8('who this is'));
    await engine.write([{ type: 'put', key: identKey(), value: ident }]);
    for (let index = 1; index <= ENTRIES; index += 1) {
      const operation = { key: logKey(SHARD, index), value: utf8(entry(index)), inLog: true };
      await engine.write([{ type: 'put', ...operation }], 'log');
    }
    await untilCounted(directory, 1 + ENTRIES);
    // As a process leaves it that is killed now.
    await cp(directory, join(parent, 'killed'), { recursive: true });
    await engine.close();
    usedBytes = await lengthUsed(join(parent, 'killed'));
  });
  after(() => rm(parent, { recursive: true }));

  /** What is found after `harm` was done to the file of the log: all, or a loss that is known. */
  async function outcomeOf(harm: (path: string) => Promise<void>): Promise<string> {
    const directory = await mkdtemp(join(parent, 'copy-'));
    await cp(join(parent, 'killed'), directory, { recursive: true });
    await harm(join(directory, await logFileIn(directory)));
    const engine = await openAt(directory);
    const found = Array.from({ length: ENTRIES }, (_, at) => engine.get(logKey(SHARD, at + 1)));
    const loss = readLoss(engine)?.reason;
    await engine.close();
    await rm(directory, { recursive: true });
    for (const [at, value] of found.entries()) {
      // Behind a loss nothing is there; before it everything is as it was written.
      if (value === undefined) assert.ok(loss !== undefined, `Entry ${at + 1} is missing`);
      else assert.equal(Buffer.from(value).toString(), entry(at + 1));
    }
    return loss ?? 'whole';
  }

  test('is not reported for an intact log', async () => {
    assert.equal(await outcomeOf(async () => {}), 'whole');
  });

  test('lesson 23: is reported for a bit flip or a truncation at any position', async () => {
    const random = new SeededRandom(5);
    for (let round = 0; round < 24; round += 1) {
      const at = random.below(usedBytes);
      const damage = round % 2 === 0 ? 'flip' : 'cut';
      const outcome = await outcomeOf((path) => damageFile(path, { damage, at }));
      // Some bytes only fill up the space between two records.
      const isHarmless = damage === 'flip' && outcome === 'whole';
      assert.ok(isHarmless || /^synced writes are missing/.test(outcome), `${damage} at ${at}`);
    }
  });

  test('lesson 24: is reported for a missing file', async () => {
    assert.match(await outcomeOf((path) => rm(path)), /^synced writes are missing/);
  });
});

/** The write counter lags by up to 25 ms, and only counted writes are known to be lost. */
async function untilCounted(directory: string, writes: number): Promise<void> {
  await until({ what: `${writes} counted writes`, withinMs: 60_000 }, async () => {
    const counter = await WriteCounterFile.open(directory, new SystemClock());
    await counter.close();
    return counter.count === writes ? '' : `the count is ${counter.count}`;
  });
}

async function logFileIn(directory: string): Promise<string> {
  const [name = ''] = (await readdir(directory)).filter((file) => LOG_FILE.test(file));
  return name;
}

/** Where the records end and the zeros begin. */
async function lengthUsed(directory: string): Promise<number> {
  const bytes = await readFile(join(directory, await logFileIn(directory)));
  return bytes.findLastIndex((byte) => byte !== 0) + 1;
}
