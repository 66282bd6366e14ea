import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../lib/kernel/bytes.ts';
import type { Engine } from './engine.ts';
import { dataKey, identKey } from './keys.ts';
import { cachedEngine } from './record-cache.ts';
import { engineSuite } from './testing/engine-suite.ts';
import { MemoryEngine, MemoryState } from './testing/memory-engine.ts';

engineSuite('A cached engine', async () => {
  const state = new MemoryState();
  const open = (): Engine => cachedEngine(new MemoryEngine({ state }), 1000);
  let engine = open();
  return {
    engine,
    reopen: async () => {
      await engine.close();
      engine = open();
      return engine;
    },
    cleanUp: () => engine.close(),
  };
});

/** Tells how often the engine behind the cache was read. */
function counted(bytesMax?: number): { readonly engine: Engine; readonly reads: () => number } {
  const memory = new MemoryEngine({ state: new MemoryState() });
  let reads = 0;
  const get = (key: Uint8Array): Uint8Array | undefined => {
    reads += 1;
    return memory.get(key);
  };
  const counting: Engine = {
    get,
    write: (operations) => memory.write(operations),
    scan: (options) => memory.scan(options),
    snapshot: (ranges) => memory.snapshot(ranges),
    compact: (range) => memory.compact(range),
    stats: () => memory.stats(),
    close: () => memory.close(),
  };
  return { engine: cachedEngine(counting, bytesMax), reads: () => reads };
}

test('a recently read record comes from the cache, and is never stale', async () => {
  const { engine, reads } = counted();
  const key = dataKey(utf8('a'));
  for (const value of ['1', '2', '3']) {
    await engine.write([{ type: 'put', key, value: utf8(value) }]);
    assert.deepEqual(Buffer.from(engine.get(key) ?? []).toString(), value);
  }
  assert.equal(reads(), 1);
  await engine.write([{ type: 'delete', key }]);
  assert.equal(engine.get(key), undefined);
  assert.equal(reads(), 2);
});

test('large records and node metadata are not cached', async () => {
  const { engine, reads } = counted();
  const large = dataKey(utf8('large'));
  await engine.write([
    { type: 'put', key: large, value: new Uint8Array(5000) },
    { type: 'put', key: identKey(), value: utf8('ident') },
  ]);
  assert.equal(engine.get(large)?.length, 5000);
  assert.ok(engine.get(identKey()));
  assert.equal(reads(), 2);
  // A small record that a large one replaces must not come back.
  await engine.write([{ type: 'put', key: large, value: utf8('small') }]);
  assert.equal(engine.get(large)?.length, 5);
  await engine.write([{ type: 'put', key: large, value: new Uint8Array(6000) }]);
  assert.equal(engine.get(large)?.length, 6000);
});

test('used records stay cached, and unused ones are evicted', async () => {
  const { engine, reads } = counted(1000);
  const keys = Array.from({ length: 30 }, (_, index) => dataKey(utf8(`key ${index}`)));
  const [used, unused] = keys;
  assert.ok(used && unused);
  for (const key of keys) {
    await engine.write([{ type: 'put', key, value: new Uint8Array(100) }]);
    engine.get(key);
    engine.get(used);
  }
  const before = reads();
  engine.get(used);
  assert.equal(reads(), before);
  engine.get(unused);
  assert.equal(reads(), before + 1);
});
