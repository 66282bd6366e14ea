import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import { diskSpaceOf, spaceIn } from './disk-space.ts';

/** 1 TiB in blocks of 4 KiB, a quarter of it free for others than the administrator. */
const BLOCKS = { blocks: 2 ** 28 + 1000, bfree: 2 ** 26 + 1000, bavail: 2 ** 26 };
const SPACE = { capacityBytes: 2 ** 40, freeBytes: 2 ** 38 };

test('disk capacity is computed from the fragment size, not from the preferred I/O size', () => {
  assert.deepEqual(spaceIn({ ...BLOCKS, bsize: 2 ** 20, frsize: 4096 }), SPACE);
});

test('the block size is used if the mount reports no fragment size', () => {
  assert.deepEqual(spaceIn({ ...BLOCKS, bsize: 4096, frsize: 0 }), SPACE);
  assert.deepEqual(spaceIn({ ...BLOCKS, bsize: 4096 }), SPACE);
});

test('a volume that reports 8 EiB, as Amazon EFS does, has sizes that the APIs can carry', () => {
  const stats = { blocks: 2 ** 43, bfree: 2 ** 43 - 9, bavail: 2 ** 43 - 9, bsize: 2 ** 20 };
  assert.deepEqual(spaceIn(stats), { capacityBytes: 2 ** 50, freeBytes: 2 ** 50 });
});

test('the volume of a directory has a positive capacity, and its free space does not exceed it', async () => {
  const { capacityBytes, freeBytes } = await diskSpaceOf(tmpdir())();
  assert.ok(capacityBytes > 0);
  assert.ok(freeBytes <= capacityBytes);
});
