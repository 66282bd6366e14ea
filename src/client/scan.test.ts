import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, utf8 } from '../lib/kernel/bytes.ts';
import { ItemStream, scanPages } from './scan.ts';

const ITEMS = 10;

function digit(number: number): Uint8Array {
  return utf8(String(number));
}

/** The digits as keys, three to a page. */
function digits(): ItemStream {
  const range = { start: digit(0), end: EMPTY, limit: ITEMS };
  const pages = scanPages({
    scan: { ...range, reverse: false, keysOnly: false },
    pageItems: 3,
    fetch: async ({ start, limit }) => {
      const first = Number(Buffer.from(start).toString());
      const items = Array.from({ length: Math.min(limit, ITEMS - first) }, (_, at) => {
        return { key: digit(first + at), value: EMPTY, version: 1 };
      });
      const next = first + items.length;
      return next === ITEMS ? { items } : { items, next: digit(next) };
    },
  });
  return new ItemStream(pages);
}

test('concurrent next() calls get each item once, in order', async () => {
  for (const together of [1, 2, 5, ITEMS + 3]) {
    const stream = digits();
    const names: (string | undefined)[] = [];
    while (names.length < ITEMS) {
      const asked = Array.from({ length: together }, () => stream.next());
      for (const { value } of await Promise.all(asked)) if (value) names.push(value.name);
    }
    assert.equal(names.join(''), '0123456789', `${together} at once`);
    assert.equal((await stream.next()).done, true);
  }
});

test('a scan that is closed in the middle of a page yields nothing more', async () => {
  const stream = digits();
  for await (const item of stream) if (item.name === '1') break;
  assert.equal((await stream.next()).done, true);
});
