import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { toMapKey, utf8 } from './bytes.ts';
import { BytesMap, hashOf } from './bytes-map.ts';
import { SeededRandom } from './random.ts';

/** Two texts of one hash: found by trying. */
const TWINS = ['k4uzx', 'kf2ad'].map(utf8);

describe('BytesMap', () => {
  test('behaves like a Map of strings, also with hash collisions', () => {
    const random = new SeededRandom(1);
    const keys = [...TWINS, ...['', 'a', 'b', 'ab', 'ba'].map(utf8)];
    const map = new BytesMap<number>();
    const expected = new Map<string, number>();
    for (let step = 0; step < 20_000; step += 1) {
      const key = Uint8Array.from(keys[random.below(keys.length)] ?? []);
      const name = toMapKey(key);
      if (random.below(3) === 0) {
        map.delete(key);
        expected.delete(name);
      } else {
        map.set(key, step);
        expected.set(name, step);
      }
      const asked = keys[random.below(keys.length)] ?? key;
      assert.equal(map.get(asked), expected.get(toMapKey(asked)));
      assert.equal(map.size, expected.size);
      assert.deepEqual([...map.values()].sort(), [...expected.values()].sort());
    }
    map.clear();
    assert.equal(map.size, 0);
  });

  test('keeps two keys with the same hash apart', () => {
    const [first, second] = TWINS;
    assert.ok(first !== undefined && second !== undefined);
    assert.equal(hashOf(first), hashOf(second));
    assert.notDeepEqual(first, second);
  });

  test('iterates over values in insertion order', () => {
    const map = new BytesMap<string>();
    for (const text of ['b', 'c', 'a', 'b']) map.set(utf8(text), text);
    assert.deepEqual([...map.values()], ['b', 'c', 'a']);
  });
});
