// The files of a real LevelDB are cut and flipped anywhere, and opened again: what is read then is
// what was written, or nothing is read at all.

import assert from 'node:assert/strict';
import { readFile, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import type { Engine } from '../../../src/node/core/storage/engine.ts';
import { readLoss } from '../../../src/node/core/storage/loss-record.ts';
import { openStorage } from '../../../src/node/core/storage/open-storage.ts';
import { damageFile, KnownDatabase } from './known-database.ts';

const clock = new SystemClock();
const OFFSETS = 15;
const LOG_BLOCK_BYTES = 32 * 1024;

function openAt(directory: string): Promise<Engine> {
  // Small tables: many blocks in an index, many tables in a database.
  const tuning = { writeBufferBytes: 300_000, fileBytes: 1 << 20 };
  return openStorage({ directory: join(directory, 'db'), clock, observer: NOOP_OBSERVER, tuning });
}

/**
 * What became of a damaged copy: refused in words, known to have lost writes, or right, or a
 * mistake.
 */
async function outcomeOf(known: KnownDatabase, directory: string): Promise<string> {
  try {
    const engine = await openAt(directory);
    const [mistake = 'right'] = known.mistakesOf(engine);
    const loss = readLoss(engine);
    await engine.close();
    return loss === undefined ? mistake : 'lost';
  } catch (error) {
    const isInWords = error instanceof MatrixError && error.code === 'INTERNAL';
    return isInWords && error.text.includes('is corrupt') ? 'refused' : String(error);
  } finally {
    await rm(directory, { recursive: true });
  }
}

describe('corrupt files', () => {
  let known: KnownDatabase;
  before(async () => {
    known = await KnownDatabase.make(openAt);
  });
  after(() => known.remove());

  test('an intact database opens', async () => {
    assert.equal(await outcomeOf(known, await known.copy()), 'right');
  });

  test('lesson 23: a truncation or bit flip anywhere in a file is detected or harmless', async (context) => {
    const seed = Number(process.env['MATRIXKV_SEED'] ?? Date.now() % 1_000_000);
    context.diagnostic(`seed ${seed}`);
    const random = new SeededRandom(seed);
    for (const file of await known.files()) {
      for (const damage of ['cut', 'flip'] as const) {
        let noticed = 0;
        for (let count = 0; count < OFFSETS; count += 1) {
          const directory = await known.copy();
          const path = join(directory, 'db', file);
          const at = random.below((await stat(path)).size);
          await damageFile(path, { damage, at });
          const outcome = await outcomeOf(known, directory);
          if (['refused', 'lost'].includes(outcome)) noticed += 1;
          else assert.equal(outcome, 'right', `seed ${seed}: ${damage} at ${at} of ${file}`);
        }
        assert.ok(noticed > OFFSETS / 2, `${damage} of ${file} was noticed ${noticed} times`);
      }
    }
  });

  test('lesson 23: a bit flip anywhere in a log is reported as lost writes', async () => {
    const [log = ''] = await known.files(/\.log$/);
    for (const at of [0, 4, 6, 100, LOG_BLOCK_BYTES + 1]) {
      const directory = await known.copy();
      await damageFile(join(directory, 'db', log), { damage: 'flip', at });
      assert.equal(await outcomeOf(known, directory), 'lost', `at ${at}`);
    }
  });

  test('a last record that a crash left torn is not corruption', async () => {
    const [log = ''] = await known.files(/\.log$/);
    // The fragments of the write that was on its way: the second landed, of the first only zeros.
    for (const rest of [
      Buffer.alloc(5),
      Buffer.alloc(3 * LOG_BLOCK_BYTES),
      Buffer.from('torn'.repeat(9)),
    ]) {
      const directory = await known.copy();
      const path = join(directory, 'db', log);
      await writeFile(path, rest, { flag: 'a' });
      assert.equal(await outcomeOf(known, directory), 'right', `${rest.length} bytes`);
    }
  });

  test('a log that lost entire blocks is reported as lost writes', async () => {
    const [log = ''] = await known.files(/\.log$/);
    const directory = await known.copy();
    const path = join(directory, 'db', log);
    const bytes = await readFile(path);
    await truncate(path);
    await writeFile(path, bytes.subarray(LOG_BLOCK_BYTES));
    assert.equal(await outcomeOf(known, directory), 'lost');
  });
});
