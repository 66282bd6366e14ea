import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, utf8 } from '../../../../lib/kernel/bytes.ts';
import { hardStateKey, logKey } from '../keys.ts';
import { RaftLayers } from './raft-layers.ts';

const SEGMENT_BYTES = 8_000;

/** How many segments go, when so many bytes are left of each. */
function going(
  left: readonly number[],
  { fileBytes = SEGMENT_BYTES, freeBytes = Number.POSITIVE_INFINITY } = {},
): number {
  const layers = new RaftLayers();
  for (const [segment, bytes] of left.entries()) {
    const entry = { type: 'put', key: logKey(1, segment), value: new Uint8Array(bytes) } as const;
    layers.apply({ number: 0, inDatabase: 0, operations: [entry] }, { segment, isInState: true });
  }
  const bytesFrom = (first: number): number => (left.length - first) * fileBytes;
  return (
    layers.outgrown({ segmentBytes: SEGMENT_BYTES, bytesFrom, isRetired: () => false }, freeBytes)
      ?.count ?? 0
  );
}

test('four segments are always kept, and up to sixteen if they are in use', () => {
  assert.equal(going(Array(10).fill(0)), 6);
  assert.equal(going(Array(16).fill(5_000)), 0);
  assert.equal(going(Array(18).fill(5_000)), 2);
});

test('segments that waited behind one in use are not all deleted at once', () => {
  assert.equal(going([5_000, ...Array(16).fill(900)]), 1);
  assert.equal(going(Array(16).fill(900)), 1);
});

test('oversized segments count by their bytes, and the newest always stays', () => {
  assert.equal(going([0, 0, 0], { fileBytes: 31 * SEGMENT_BYTES }), 2);
  assert.equal(going(Array(6).fill(5_000), { fileBytes: 4 * SEGMENT_BYTES }), 2);
});

test('segments in use stay when the volume has no space for a copy of their entries', () => {
  const fileBytes = 31 * SEGMENT_BYTES;
  assert.equal(going([100, 5_000, 5_000, 0], { fileBytes, freeBytes: 0 }), 1);
  assert.equal(going([100, 5_000, 5_000, 0], { fileBytes, freeBytes: 24_000 }), 2);
});

test('all unused segments are deleted when space is low', () => {
  assert.equal(going([0, 0, 0], { freeBytes: 4 * SEGMENT_BYTES }), 0);
  assert.equal(going([0, 0, 0], { freeBytes: SEGMENT_BYTES }), 2);
});

test('a layer does not retain the buffer pool, and shares the memory of log entries', () => {
  const layers = new RaftLayers();
  const entry = new Uint8Array(50);
  const operations = [
    { type: 'put', key: hardStateKey(1), value: utf8('pooled') },
    { type: 'put', key: Uint8Array.from(logKey(1, 1)), value: entry },
    { type: 'delete', key: logKey(1, 2), value: EMPTY },
  ] as const;
  layers.apply({ number: 0, inDatabase: 0, operations }, { segment: 0, isInState: true });
  const retained = [...layers.flat().from(EMPTY)].flatMap(({ key, value }) => [key, value]);
  assert.equal(retained.length, 6);
  for (const bytes of retained) assert.equal(bytes.buffer.byteLength, bytes.length);
  assert.equal(layers.get(logKey(1, 1)), entry);
});
