import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ScanItem } from '../../../../lib/api/kv/kv-types.ts';
import { EMPTY, keyAfter, utf8 } from '../../../../lib/kernel/bytes.ts';
import type { WriteOperation } from '../../../core/storage/engine.ts';
import { dataKey } from '../../../core/storage/keys.ts';
import { encodeValue } from '../state/record.ts';
import { ScanCache } from './scan-cache.ts';

const LIMITS = { limit: 10, bytesMax: 1e6 };

function item(name: string, value = 'value'): ScanItem {
  return { key: utf8(name), value: utf8(value), version: 1 };
}

/** One key with nothing between it and the next. */
function keep(cache: ScanCache, kept: ScanItem): void {
  cache.keep({ start: kept.key, end: keyAfter(kept.key), items: [kept] }, cache.watch());
}

function isKnown(cache: ScanCache, name: string): boolean {
  return cache.read({ start: utf8(name), end: keyAfter(utf8(name)), ...LIMITS }) !== undefined;
}

function put(name: string, value: string): WriteOperation {
  const key = dataKey(utf8(name));
  return { type: 'put', key, value: encodeValue(key, { version: 2, value: utf8(value) }) };
}

test('a full cache evicts unread ranges and keeps those that are read', () => {
  const cache = new ScanCache(10_000);
  keep(cache, item('read'));
  for (let number = 0; number < 200; number += 1) {
    keep(cache, item(`unread ${number}`));
    assert.ok(isKnown(cache, 'read'), `after ${number}`);
  }
  const unread = Array.from({ length: 200 }, (_, number) => isKnown(cache, `unread ${number}`));
  assert.ok(unread.filter(Boolean).length < 25);
});

test('values that grow count towards the capacity', () => {
  const cache = new ScanCache(10_000);
  keep(cache, item('a'));
  cache.written([put('a', 'x'.repeat(5_000))]);
  assert.ok(isKnown(cache, 'a'));
  cache.written([put('a', 'x'.repeat(20_000))]);
  assert.ok(!isKnown(cache, 'a'));
});

test('a range that is written repeatedly but never read is evicted', () => {
  const cache = new ScanCache();
  keep(cache, item('a'));
  for (let time = 0; time < 1000; time += 1) cache.written([put('a', 'new')]);
  assert.ok(!isKnown(cache, 'a'));
});

test('large pages and pages made stale by a concurrent write are not cached', () => {
  const cache = new ScanCache();
  keep(cache, item('large', 'x'.repeat(300_000)));
  assert.ok(!isKnown(cache, 'large'));
  const changes = cache.watch();
  cache.written([put('a', 'new')]);
  cache.keep({ start: EMPTY, end: EMPTY, items: [item('a', 'old')] }, changes);
  assert.ok(!isKnown(cache, 'a'));
});

test('writing a corrupt record evicts its key from the cache', () => {
  const cache = new ScanCache();
  keep(cache, item('a'));
  cache.written([{ type: 'put', key: dataKey(utf8('a')), value: utf8('no record at all') }]);
  assert.ok(!isKnown(cache, 'a'));
});

test('empty ranges count towards the capacity', () => {
  const cache = new ScanCache(10_000);
  const starts = Array.from({ length: 2000 }, (_, number) => utf8(`none ${number}`));
  for (const start of starts) {
    cache.keep({ start, end: keyAfter(start), items: [] }, cache.watch());
  }
  const known = starts.filter(
    (start) => cache.read({ start, end: keyAfter(start), limit: 1, bytesMax: 1e6 }) !== undefined,
  );
  assert.ok(known.length < 1000, `${known.length} of 2000 are kept in 10,000 bytes`);
});

test('a cached item does not retain the buffer pool', () => {
  const cache = new ScanCache();
  keep(cache, item('a'));
  const page = cache.read({ start: utf8('a'), end: keyAfter(utf8('a')), ...LIMITS });
  const sizes = page?.entries.flatMap(({ key, value }) => [
    key.buffer.byteLength,
    value.buffer.byteLength,
  ]);
  assert.deepEqual(sizes, [1, 5]);
});
