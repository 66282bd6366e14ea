import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { ByteArena } from './byte-arena.ts';

test('copies keep their contents, and the newest retain little more than their size', async () => {
  const lengths = fc.array(fc.nat(1_500), { maxLength: 200, size: 'max' });
  await fc.assert(
    fc.property(lengths, fc.nat(100), (sizes, released) => {
      const arena = new ByteArena();
      const originals = sizes.map((size, at) => Buffer.alloc(size, at));
      const copies = originals.map((bytes) => arena.copy(bytes));
      assert.deepEqual(copies, originals);
      const kept = copies.slice(released);
      const buffers = [...new Set(kept.map(({ buffer }) => buffer))];
      assert.ok(sizeOf(buffers) <= (sizeOf(kept) * 4) / 3 + 8_192);
    }),
    { seed: 66 },
  );
});

function sizeOf(parts: readonly { byteLength: number }[]): number {
  return parts.reduce((sum, { byteLength }) => sum + byteLength, 0);
}
