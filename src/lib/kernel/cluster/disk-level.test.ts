import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type DiskLevel,
  describeUsed,
  diskLevel,
  rankOf,
  rejectsWrites,
  DEFAULT_DISK_THRESHOLDS as thresholds,
} from './disk-level.ts';

function spaceAt(used: number): { capacityBytes: number; freeBytes: number } {
  return { capacityBytes: 1000, freeBytes: 1000 - used * 10 };
}

function levels(before: DiskLevel, ...used: readonly number[]): DiskLevel[] {
  let level = before;
  return used.map((percent) => {
    level = diskLevel(spaceAt(percent), { thresholds, before: level });
    return level;
  });
}

test('a disk that fills up rises through the levels at their thresholds', () => {
  assert.deepEqual(levels('roomy', 0, 79.9, 80, 89.9, 90, 96.9, 97, 100), [
    'roomy',
    'roomy',
    'crowded',
    'crowded',
    'full',
    'full',
    'exhausted',
    'exhausted',
  ]);
});

test('a level is left only slightly below its threshold (hysteresis)', () => {
  assert.deepEqual(levels('exhausted', 96, 95.1, 94.9, 89, 88.1, 87.9, 78, 77.9), [
    'exhausted',
    'exhausted',
    'full',
    'full',
    'full',
    'crowded',
    'crowded',
    'roomy',
  ]);
  assert.deepEqual(levels('roomy', 89, 79), ['crowded', 'crowded']);
});

test('a disk may fall or rise by several levels at once', () => {
  assert.deepEqual(levels('roomy', 98, 10), ['exhausted', 'roomy']);
});

test('a disk of unknown size has the level "roomy"', () => {
  const space = { capacityBytes: 0, freeBytes: 0 };
  assert.equal(diskLevel(space, { thresholds, before: 'full' }), 'roomy');
});

test('writes are rejected from the level "full" up, and the displayed usage is rounded down', () => {
  const all = ['roomy', 'crowded', 'full', 'exhausted'] as const;
  assert.deepEqual(all.map(rejectsWrites), [false, false, true, true]);
  assert.deepEqual(all.map(rankOf), [0, 1, 2, 3]);
  assert.equal(describeUsed(spaceAt(89.9)), '89 %');
});
