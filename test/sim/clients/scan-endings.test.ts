import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rangeContains, utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { drawScan } from './scan-endings.ts';

const ALL = ['a', 'b', 'c', 'd', 'e'];

test('a scan observes the keys in its range and no others', () => {
  const random = new SeededRandom(1);
  const sizes = new Set<number>();
  for (let round = 0; round < 500; round += 1) {
    const { keys, request } = drawScan(random, ALL);
    assert.deepEqual(
      keys,
      ALL.filter((key) => rangeContains(request, utf8(key))),
    );
    assert.ok(request.limit >= 1);
    sizes.add(keys.length);
  }
  assert.deepEqual([...sizes].sort(), [1, 2, 3, 4, 5]);
});
