import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { SeededRandom } from '../../../lib/kernel/random.ts';
import { BallastFile } from './ballast-file.ts';

async function inDirectory(work: (path: string) => Promise<void>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'matrixkv-ballast-'));
  try {
    await work(join(directory, 'ballast'));
  } finally {
    await rm(directory, { recursive: true });
  }
}

test('a ballast grows by the requested size, appending to the file of an earlier process', async () => {
  await inDirectory(async (path) => {
    const ballast = new BallastFile({ path, random: new SeededRandom(1) });
    assert.equal(await ballast.size(), 0);
    await writeFile(path, 'left');
    await ballast.grow(1_500_000);
    assert.equal(await ballast.size(), 1_500_004);
    await ballast.release();
    assert.equal(await ballast.size(), 0);
    await ballast.release();
  });
});

test('a ballast takes up space even on a compressing file system', async () => {
  await inDirectory(async (path) => {
    await new BallastFile({ path, random: new SeededRandom(1) }).grow(300_000);
    assert.ok(gzipSync(await readFile(path)).length > 290_000);
  });
});

test('grow() fails if the ballast cannot be written', async () => {
  const path = '/nowhere/at/all/ballast';
  const ballast = new BallastFile({ path, random: new SeededRandom(1) });
  await assert.rejects(ballast.grow(10), /ENOENT/);
});
