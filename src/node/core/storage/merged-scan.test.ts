import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, utf8 } from '../../../lib/kernel/bytes.ts';
import { DELETED, scanMerged } from './merged-scan.ts';
import { SortedMap } from './sorted-map.ts';
import { MemoryEngine } from './testing/memory-engine.ts';

for (const reverse of [false, true]) {
  test(`a short scan passes recent deletes in few database reads (reverse: ${reverse})`, async () => {
    const keys = Array.from({ length: 2001 }, (_, n) => utf8(String(n).padStart(4, '0')));
    const database = new MemoryEngine();
    await database.write(keys.map((key) => ({ type: 'put', key, value: key })));
    if (reverse) keys.reverse();
    const deletes = new SortedMap();
    for (const key of keys.slice(0, 1000)) deletes.set(key, DELETED);
    const options = { start: EMPTY, end: EMPTY, limit: 1, bytesMax: 1 << 20, reverse };
    let reads = 0;
    const page = await scanMerged(options, {
      base: (wanted) => {
        reads += 1;
        return database.scan({ ...options, ...wanted });
      },
      overlay: () => ({ layers: [deletes] }),
      hidden: { start: utf8('x'), end: utf8('y') },
    });
    assert.deepEqual(
      page.entries.map(({ key }) => Buffer.from(key).toString()),
      ['1000'],
    );
    assert.equal(page.hasMore, true);
    assert.ok(reads <= 6, `${reads} reads`);
  });
}
