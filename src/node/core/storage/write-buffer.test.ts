import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, utf8 } from '../../../lib/kernel/bytes.ts';
import { hashOf } from '../../../lib/kernel/bytes-map.ts';
import { chance, SeededRandom } from '../../../lib/kernel/random.ts';
import { DELETED } from './merged-scan.ts';
import { WriteBuffer } from './write-buffer.ts';

const KEYS = Array.from({ length: 6 }, (_, n) => Uint8Array.of(n));
const STORED = Uint8Array.of(42);

type Writes = { key: Uint8Array; value: Uint8Array }[];

const latestOf = (writes: Writes) =>
  KEYS.flatMap((key) => writes.findLast((write) => write.key === key) ?? []);

function checkLookups(buffer: WriteBuffer, writes: Writes) {
  for (const key of KEYS) {
    const value = writes.findLast((write) => write.key === key)?.value ?? STORED;
    assert.equal(buffer.get(key, { get: () => STORED }), value === DELETED ? undefined : value);
  }
  assert.equal(buffer.operations().length, latestOf(writes).length);
}

test('readers see the last write of each key, however far the indexes have fallen behind', () => {
  const random = new SeededRandom(1);
  const buffer = new WriteBuffer();
  const writes: Writes = [];
  for (let step = 0; step < 5000; step += 1) {
    const key = KEYS[random.below(KEYS.length)] ?? EMPTY;
    const value = chance(random, 1, 3) ? DELETED : new Uint8Array(random.below(4));
    if (value === DELETED) buffer.delete(key);
    else buffer.put(key, value);
    writes.push({ key, value });
    if (chance(random, 1, 10)) {
      const size = random.below(writes.length + 1);
      assert.equal(buffer.truncate(size).length, writes.splice(size).length);
    }
    if (chance(random, 1, 4)) checkLookups(buffer, writes);
    if (chance(random, 1, 4)) assert.deepEqual([...buffer.sorted().from(EMPTY)], latestOf(writes));
    assert.equal(
      buffer.bytes,
      writes.reduce((sum, write) => sum + 1 + write.value.length, 0),
    );
  }
});

test('a buffer that nobody has read returns the last write of each key too', () => {
  const colliding = ['costarring', 'liquid'].map(utf8);
  assert.equal(new Set(colliding.map(hashOf)).size, 1);
  const keys = [...KEYS, ...colliding];
  const random = new SeededRandom(2);
  for (let round = 0; round < 300; round += 1) {
    const buffer = new WriteBuffer();
    const latest = new Map<Uint8Array, Uint8Array>();
    for (let count = random.below(12); count > 0; count -= 1) {
      const [key, value] = [keys[random.below(keys.length)] ?? EMPTY, Uint8Array.of(count)];
      buffer.put(key, value);
      latest.set(key, value);
    }
    const expected = [...latest].map(([key, value]) => ({ type: 'put', key, value, inLog: false }));
    assert.deepEqual(buffer.operations(), expected);
  }
});
