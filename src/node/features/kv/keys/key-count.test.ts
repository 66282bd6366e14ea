import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, keyAfter, utf8 } from '../../../../lib/kernel/bytes.ts';
import { SystemClock } from '../../../../lib/kernel/clock.ts';
import { dataKey } from '../../../core/storage/keys.ts';
import { MemoryEngine } from '../../../core/storage/testing/memory-engine.ts';
import { countKeys, type KeyCount } from './key-count.ts';

const KEYS = 1000;

/** On which every look at the clock takes longer than a count may last. */
class LateClock extends SystemClock {
  #now = 0;

  override now(): number {
    this.#now += 1000;
    return this.#now;
  }
}

async function thousandKeys(): Promise<MemoryEngine> {
  const engine = new MemoryEngine();
  const names = Array.from({ length: KEYS }, (_, n) => dataKey(utf8(`key ${1000 + n}`)));
  await engine.write(names.map((key) => ({ type: 'put', key, value: utf8('value') })));
  return engine;
}

test('countKeys() counts the keys of the snapshot in the range, and no later writes', async () => {
  const engine = await thousandKeys();
  const snapshot = engine.snapshot([{ start: EMPTY, end: EMPTY }]);
  await engine.write([{ type: 'delete', key: dataKey(utf8('key 1005')) }]);
  const clock = new SystemClock();
  const count = (start: string, end: string): Promise<KeyCount> =>
    countKeys({ engine, snapshot, clock, range: { start: utf8(start), end: utf8(end) } });
  assert.deepEqual(await count('', ''), { count: KEYS });
  assert.deepEqual(await count('key 1001', 'key 1011'), { count: 10 });
  assert.deepEqual(await count('l', ''), { count: 0 });
});

test('countKeys() stops at its time limit, and always makes progress', async () => {
  const engine = await thousandKeys();
  const snapshot = engine.snapshot([{ start: EMPTY, end: EMPTY }]);
  const clock = new LateClock();
  let [total, answers] = [0, 0];
  for (let start: Uint8Array | undefined = EMPTY; start !== undefined; answers += 1) {
    const range = { start, end: EMPTY };
    const { count, last }: KeyCount = await countKeys({ engine, snapshot, clock, range });
    total += count;
    start = last === undefined ? undefined : keyAfter(last);
  }
  assert.equal(total, KEYS);
  assert.ok(answers > 2);
});
