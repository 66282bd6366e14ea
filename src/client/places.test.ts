import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../lib/kernel/bytes.ts';
import { Places } from './places.ts';

test('a full cache still learns, and stays within its limit', () => {
  const keys = [...'abcdef'];
  for (const placesMax of [0, 1, 3]) {
    const places = new Places({ placesMax });
    for (const [at, key] of [...keys, 'f'].entries()) {
      places.learn({ start: utf8(key), end: utf8(`${key}z`), address: `node${at}` });
      assert.equal(places.addressAt(utf8(key)), placesMax === 0 ? undefined : `node${at}`);
      assert.ok(keys.filter((one) => places.addressAt(utf8(one))).length <= placesMax);
    }
  }
});
