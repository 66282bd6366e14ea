import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { compareBytes, equalBytes } from './bytes.ts';
import { SeededRandom } from './random.ts';

describe('compareBytes()', () => {
  test('orders like the engine, for any length and any position of the difference', () => {
    const random = new SeededRandom(1);
    for (let round = 0; round < 5_000; round += 1) {
      const a = new Uint8Array(random.below(80)).fill(0x80);
      const b = new Uint8Array(random.below(80)).fill(0x80);
      // At times behind the end of one of them, which changes nothing there.
      const at = random.below(80);
      a[at] = random.below(256);
      b[at] = random.below(3) === 0 ? (a[at] ?? 0) : random.below(256);
      const order = Math.sign(Buffer.compare(a, b));
      const text = `${Buffer.from(a).toString('hex')} and ${Buffer.from(b).toString('hex')}`;
      assert.equal(Math.sign(compareBytes(a, b)), order, text);
      assert.equal(equalBytes(a, b), order === 0, text);
    }
  });

  test('returns 0 for equal arrays, also for long ones', () => {
    for (const length of [0, 1, 31, 32, 33, 100]) {
      const bytes = new Uint8Array(length).fill(7);
      assert.equal(compareBytes(bytes, bytes.slice()), 0);
      assert.ok(equalBytes(bytes, bytes.slice()));
    }
  });
});
