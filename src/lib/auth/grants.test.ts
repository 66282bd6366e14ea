import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareBytes, rangeContains } from '../kernel/bytes.ts';
import { SeededRandom } from '../kernel/random.ts';
import { Grants } from './grants.ts';

const BYTES = [0, 1, 0xfe, 0xff];

/** All strings of up to `length` of those bytes. */
function stringsOf(length: number): Buffer[] {
  if (length === 0) return [Buffer.of()];
  const tails = stringsOf(length - 1);
  return [Buffer.of(), ...BYTES.flatMap((byte) => tails.map((tail) => Buffer.of(byte, ...tail)))];
}

test('Grants agrees with a comparison of every key with every prefix', () => {
  const random = new SeededRandom(1);
  const short = stringsOf(2);
  // The bytes 2 and 0x80 lie between the others.
  const keys = stringsOf(2).flatMap((key) => [
    key,
    ...[2, 0x80].map((last) => Buffer.of(...key, last)),
  ]);
  const pick = (): Buffer => short[random.below(short.length)] ?? Buffer.of();
  for (let round = 0; round < 500; round += 1) {
    const prefixes = Array.from({ length: random.below(5) }, pick);
    const grants = new Grants(prefixes.map((prefix) => ({ type: 'read', prefix })));
    const starts = (key: Buffer, prefix: Buffer): boolean =>
      compareBytes(key.subarray(0, prefix.length), prefix) === 0;
    const range = { start: pick(), end: pick() };
    const inside = keys.filter((key) => rangeContains(range, key));
    const isWithinOne = prefixes.some((prefix) => inside.every((key) => starts(key, prefix)));
    assert.equal(grants.coversRange(range), inside.length === 0 || isWithinOne);
    const parts = grants.clip(range);
    for (const key of keys) {
      const isGranted = prefixes.some((prefix) => starts(key, prefix));
      assert.deepEqual(
        [grants.coversKey('read', key), grants.coversKey('write', key)],
        [isGranted, false],
      );
      const holders = parts.filter((part) => rangeContains(part, key));
      assert.equal(holders.length, Number(isGranted && inside.includes(key)));
    }
  }
});
