import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import { EMPTY, utf8 } from '../../../../lib/kernel/bytes.ts';
import { NOOP_OBSERVER } from '../../../../lib/kernel/observer.ts';
import { generateBytes, SeededRandom } from '../../../../lib/kernel/random.ts';
import { LevelEngine } from '../level-engine.ts';
import { checkTable } from './table-check.ts';
import { PIECE_BYTES, type TableFile } from './table-format.ts';

/** Many small blocks, and one that is larger than what is read at a time. */
const VALUE_BYTES = [...Array.from({ length: 300 }, () => 4_000), PIECE_BYTES + 1_000, 4_000];

/** As a reader that uses its memory again does it: what the last call gave is gone. */
function fileOf(bytes: Buffer): TableFile {
  let given = Buffer.alloc(0);
  return {
    size: bytes.length,
    read: async (offset, length) => {
      given.fill(0);
      if (offset + length > bytes.length) throw new DecodeError('it ends early');
      given = Buffer.from(bytes.subarray(offset, offset + length));
      return given;
    },
  };
}

describe('a table that is read in several chunks', () => {
  let directory: string;
  let table: Buffer;
  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'matrixkv-table-'));
    const engine = await LevelEngine.open({ directory, observer: NOOP_OBSERVER });
    const random = new SeededRandom(1);
    const operations = VALUE_BYTES.map((length, index) => {
      return { type: 'put', key: utf8(`${index}`), value: generateBytes(random, length) } as const;
    });
    await engine.write(operations);
    await engine.compact({ start: EMPTY, end: EMPTY });
    await engine.close();
    const names = (await readdir(directory)).filter((name) => name.endsWith('.ldb'));
    assert.equal(names.length, 1);
    table = await readFile(join(directory, names[0] ?? ''));
  });
  after(() => rm(directory, { recursive: true }));

  test('passes if it is intact', async () => {
    assert.ok(table.length > 3 * PIECE_BYTES);
    await checkTable(fileOf(table), true);
  });

  test('lesson 23: fails for a flipped bit in any chunk', async () => {
    for (let at = 100; at < table.length; at += PIECE_BYTES / 4) {
      const damaged = Buffer.from(table);
      damaged[at] = (damaged[at] ?? 0) ^ 8;
      await assert.rejects(checkTable(fileOf(damaged), true), DecodeError, `at ${at}`);
    }
  });
});
