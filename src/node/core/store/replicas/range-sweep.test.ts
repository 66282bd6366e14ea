import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, utf8 } from '../../../../lib/kernel/bytes.ts';
import type { WriteOperation } from '../../storage/engine.ts';
import { MemoryEngine } from '../../storage/testing/memory-engine.ts';
import { sweepRanges } from './range-sweep.ts';

const RANGE = { start: utf8('b'), end: utf8('c') };

async function filled(count: number): Promise<MemoryEngine> {
  const engine = new MemoryEngine();
  const keys = ['a', 'c', ...Array.from({ length: count }, (_, n) => `b${n}`)];
  await engine.write(keys.map((key) => ({ type: 'put', key: utf8(key), value: utf8('v') })));
  return engine;
}

async function keysIn(engine: MemoryEngine): Promise<string[]> {
  const all = { start: EMPTY, end: EMPTY, limit: 1e6, bytesMax: 1e9 };
  const page = await engine.scan(all);
  return page.entries.map(({ key }) => Buffer.from(key).toString());
}

test('sweepRanges() deletes only the keys in its ranges, in several batches', async () => {
  const engine = await filled(4500);
  const batches: number[] = [];
  const submit = (operations: readonly WriteOperation[]): Promise<void> => {
    batches.push(operations.length);
    return engine.write(operations);
  };
  await sweepRanges({ engine, submit }, [RANGE, { start: utf8('x'), end: utf8('y') }]);
  assert.deepEqual(await keysIn(engine), ['a', 'c']);
  assert.ok(batches.length >= 3 && Math.max(...batches) <= 2000, batches.join(', '));
});

test('sweepRanges() reports the deleted bytes of each non-empty range', async () => {
  const engine = await filled(10);
  const swept: [string, number][] = [];
  const submit = (operations: readonly WriteOperation[]): Promise<void> => engine.write(operations);
  const deleted = ({ start }: { start: Uint8Array }, bytes: number): void => {
    swept.push([Buffer.from(start).toString(), bytes]);
  };
  await sweepRanges({ engine, submit, deleted }, [RANGE, { start: utf8('x'), end: utf8('y') }]);
  assert.deepEqual(swept, [['b', 30]]);
});

test('sweepRanges() can be rerun after an interruption at any point', async () => {
  const engine = await filled(4500);
  let left = 1;
  const submit = async (operations: readonly WriteOperation[]): Promise<void> => {
    left -= 1;
    if (left < 0) throw new Error('The store is stopped');
    await engine.write(operations);
  };
  await assert.rejects(sweepRanges({ engine, submit }, [RANGE]));
  assert.ok((await keysIn(engine)).length > 2);
  left = 10;
  await sweepRanges({ engine, submit }, [RANGE]);
  assert.deepEqual(await keysIn(engine), ['a', 'c']);
});
