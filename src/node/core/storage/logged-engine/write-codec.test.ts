import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import { decodeWrite, encodeWrite } from './write-codec.ts';

test('a write number must be a safe integer', () => {
  const largest = Number.MAX_SAFE_INTEGER;
  const write = { number: largest, inDatabase: largest, operations: [] };
  assert.deepEqual(decodeWrite(Buffer.concat(encodeWrite(write))), write);
  for (const at of [0, 8]) {
    const record = Buffer.concat(encodeWrite(write)).fill(0xff, at, at + 8);
    assert.throws(() => decodeWrite(record), DecodeError);
  }
});
