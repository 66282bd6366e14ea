import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cellAt, cellBox, fitsNames, layoutMap } from './map-layout.ts';

test('layoutMap() fits every cell into the strip, where cellAt() finds it', () => {
  for (const width of [330, 820]) {
    for (const shards of [1, 37, 92, 700, 5_000]) {
      const layout = layoutMap({ shards, width });
      for (let index = 0; index < shards; index += 1) {
        const box = cellBox(layout, index);
        assert.ok(
          box.width >= 3 && box.left + box.width <= width && box.top + box.height <= layout.height,
        );
        assert.equal(cellAt(layout, { x: box.left + 1, y: box.top + 1 }), index);
      }
    }
  }
});

test('cellAt() finds nothing beyond the last cell', () => {
  assert.equal(cellAt(layoutMap({ shards: 2, width: 800 }), { x: 400, y: 5 }), undefined);
});

test('fitsNames() needs one line of cells that are as wide as a line of text', () => {
  const fits = [2, 32, 70, 92, 120].map((shards) => fitsNames(layoutMap({ shards, width: 820 })));
  assert.deepEqual(fits, [true, true, true, false, false]);
});

test('layoutMap() has a finite size before the width is known', () => {
  assert.ok(Number.isFinite(layoutMap({ shards: 10, width: 0 }).height));
});
