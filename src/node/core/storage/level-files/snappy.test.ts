import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import { uncompress } from './snappy.ts';

/** "abc", then copies with offsets of one, two and four bytes; the first overlaps itself. */
const BLOCK = Buffer.concat([
  Buffer.of(22, 2 << 2),
  Buffer.from('abc'),
  Buffer.of(1 | (2 << 2), 3),
  Buffer.of(2 | (4 << 2), 9, 0),
  Buffer.of(3 | (3 << 2), 1, 0, 0, 0),
  Buffer.of(60 << 2, 3),
  Buffer.from('long'),
]);

test('uncompress() decodes literals and copies of every kind', () => {
  assert.equal(uncompress(BLOCK).toString(), 'abcabcabcabcabbbbblong');
});

test('uncompress() rejects a truncated block, and a copy with an invalid offset', () => {
  for (let length = 0; length < BLOCK.length; length += 1) {
    assert.throws(() => uncompress(BLOCK.subarray(0, length)), DecodeError, `${length} bytes`);
  }
  assert.throws(() => uncompress(Buffer.of(4, 1, 1)), DecodeError);
});
