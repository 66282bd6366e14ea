import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { covers } from './access.ts';
import { toLatin1, utf8 } from './bytes.ts';
import { contains, rangeOfKey, rangeOfPage } from './key-range.ts';

const keys = fc
  .array(fc.constantFrom(0, 1, 254, 255), { maxLength: 3 })
  .map((bytes) => Uint8Array.from(bytes));

test('the range of a single page has exactly the keys with its prefix', async () => {
  await fc.assert(
    fc.property(keys, keys, (prefix, key) => {
      const range = rangeOfPage({ prefix, start: new Uint8Array(), next: undefined });
      assert.equal(contains(range, key), covers([prefix], key));
    }),
    { numRuns: 2_000 },
  );
});

test('the range of a middle page ends where the next page starts', () => {
  const page = { prefix: utf8('a'), start: utf8('a3'), next: utf8('a6') };
  assert.deepEqual(rangeOfPage(page), { start: page.start, end: page.next });
});

test('the range of a key has no other key', async () => {
  await fc.assert(
    fc.property(keys, keys, (key, other) => {
      assert.equal(contains(rangeOfKey(key), other), toLatin1(key) === toLatin1(other));
    }),
    { numRuns: 2_000 },
  );
});
