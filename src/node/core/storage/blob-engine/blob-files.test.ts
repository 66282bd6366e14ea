import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { utf8 } from '../../../../lib/kernel/bytes.ts';
import { DiskBlobFiles } from './blob-files.ts';

async function openFiles(context: TestContext, readMs: number): Promise<DiskBlobFiles> {
  const directory = await mkdtemp(join(tmpdir(), 'matrixkv-blobs-'));
  let looks = 0;
  const files = new DiskBlobFiles(directory, { now: () => looks++ * readMs });
  context.after(async () => {
    files.close();
    await rm(directory, { recursive: true });
  });
  return files;
}

for (const [disk, readMs] of [
  ['fast', 0],
  ['slow', 100],
] as const) {
  test(`a ${disk} disk returns the appended bytes, and zeros for missing ones`, async (context) => {
    const files = await openFiles(context, readMs);
    await files.append(1, 0, [utf8('one'), utf8('two')]);
    await files.append(1, 6, [utf8('six')]);
    await files.append(2, 0, [utf8('ten')]);
    const places = [
      [1, 3],
      [1, 6],
      [2, 0],
      [1, 0],
      [2, 2],
      [3, 0],
    ] as const;
    const extents = places.map(([file, offset]) => ({ file, offset, length: 3 }));
    const expected = ['two', 'six', 'ten', 'one', 'n\0\0', '\0\0\0'].map(utf8);
    assert.deepEqual(await files.readMany(extents), expected);
    assert.deepEqual(
      extents.map((extent) => files.read(extent)),
      expected,
    );
  });
}

test('more files can be read than are kept open, and a removed file is gone', async (context) => {
  const files = await openFiles(context, 0);
  const numbers = Array.from({ length: 40 }, (_, at) => at + 1);
  const read = (file: number) => files.read({ file, offset: 0, length: 1 })[0];
  for (const file of numbers) await files.append(file, 0, [Uint8Array.of(file)]);
  assert.deepEqual([...numbers, ...numbers].map(read), [...numbers, ...numbers]);
  for (const file of numbers.slice(1)) await files.remove(file);
  assert.deepEqual(await files.list(), [{ number: 1, bytes: 1 }]);
  assert.equal(read(40), 0);
});
