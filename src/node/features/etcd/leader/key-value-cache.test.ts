import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '../../../../lib/kernel/assert.ts';
import { type Labels, NOOP_OBSERVER } from '../../../../lib/kernel/observer.ts';
import { ManualClock } from '../../../server/testing/memory-services.ts';
import type { Change } from '../state/keys/change.ts';
import { KeyIndex } from '../state/keys/key-index.ts';
import { cacheBytesOf, KeyValueCache, noKeyValues, type Source } from './key-value-cache.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

function start(bytesMax = 2 * MIB) {
  const clock = new ManualClock();
  const published: Record<string, number> = {};
  const record = (name: string, value?: number, labels?: Labels) =>
    Object.assign(published, { [labels?.['result'] ?? name]: value });
  const observer = { metrics: { ...NOOP_OBSERVER.metrics, gauge: record, count: record } };
  const cache = new KeyValueCache({ clock, observer, bytesMax });
  /** Each value repeats the last byte of its revision. */
  const keyspaceOf = (keys: number, valueBytes = 2000) => {
    const index = new KeyIndex();
    const valueIn = (one: Change) => new Uint8Array(one.valueBytes).fill(one.revision);
    const source = { revisions: { index, valueOf: valueIn } } as unknown as Source;
    const fields = { subRevision: 0, createRevision: 1, version: 1, lease: 0n, valueBytes };
    const add = (revision: number) => index.add({ ...fields, key: `key${revision}`, revision });
    const changes = Array.from({ length: keys }, (_, at) => add(at + 1));
    const list = (some = changes) => {
      const kvs = noKeyValues();
      const misses = some.filter((change) => cache.addTo(kvs, change, source)).length;
      const expected = some.map(valueIn);
      assert.deepEqual(
        [...kvs].map(({ value }) => value),
        expected,
      );
      return { misses, parts: kvs.partsWith(0x12).length };
    };
    return { index, changes, add, list };
  };
  const bytes = () => {
    cache.publishGauges();
    return published['matrixkv_keyspace_cache_bytes'] ?? 0;
  };
  return { clock, keyspaceOf, bytes, published };
}

test('a second list reads no value, and has one part for each slab', () => {
  const { keyspaceOf, bytes, published } = start();
  const { list } = keyspaceOf(320);
  assert.deepEqual([list().misses, list()], [320, { misses: 0, parts: 10 }]);
  assert.equal(Math.floor(bytes() / (64 * KIB)), 10);
  assert.partialDeepStrictEqual(published, { hit: 320, miss: 320 });
});

test("one keyspace's large list leaves the others their keys", () => {
  const { keyspaceOf, bytes } = start();
  const small = [keyspaceOf(200), keyspaceOf(200)];
  for (const { list } of [...small, keyspaceOf(5000)]) list();
  for (const { list } of small) assert.equal(list().misses, 0);
  assert.ok(bytes() > 1.9 * MIB && bytes() <= 2 * MIB);
});

test('a list that exceeds the cache does not replace its own keys for a minute', () => {
  const { clock, keyspaceOf } = start();
  const { changes, list } = keyspaceOf(5000);
  const [early, late] = [changes.slice(100, 900), changes.slice(-800)];
  list();
  assert.deepEqual([list(early).misses, list(late).misses, list(late).misses], [0, 800, 800]);
  clock.advance(60_000);
  assert.deepEqual([list(late).misses, list(late).misses], [800, 0]);
});

test('the keys that nobody has read for a long time make room first', () => {
  const { clock, keyspaceOf } = start();
  keyspaceOf(400).list();
  clock.advance(3_600_000);
  const { list } = keyspaceOf(950);
  assert.deepEqual([list().misses, list().misses], [950, 0]);
});

test('values of any size are returned whole, and the cache stays within its size', () => {
  const { keyspaceOf, bytes } = start(256 * KIB);
  const keyspaces = [0, 1, 40 * KIB, 64 * KIB, 200 * KIB].map((size) => keyspaceOf(9, size));
  for (const { list } of [...keyspaces, ...keyspaces]) {
    list();
    assert.ok(bytes() <= 256 * KIB);
  }
  keyspaceOf(3, MIB).list();
  assert.ok(bytes() <= 256 * KIB);
});

test('a change that reuses the row of a cached one gets its own value', () => {
  const { index, changes, add, list } = start().keyspaceOf(2);
  list();
  const old = must(changes[0], 'A change');
  index.removeIfNewest(old);
  const next = add(3);
  assert.equal(next.id, old.id);
  assert.equal(list([next]).misses, 1);
});

test("the size follows the node's memory", () => {
  assert.deepEqual([128 * MIB, Infinity].map(cacheBytesOf), [16 * MIB, 64 * MIB]);
});
