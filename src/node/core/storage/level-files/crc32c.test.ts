import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32c, unmask } from './crc32c.ts';

test('crc32c() returns the published check values', () => {
  assert.equal(crc32c(Buffer.from('123456789')), 0xe3069283);
  assert.equal(crc32c(Buffer.alloc(32)), 0x8a9136aa);
  assert.equal(crc32c(Buffer.alloc(32, 0xff)), 0x62a8ab43);
  assert.equal(crc32c(Buffer.alloc(0)), 0);
});

test("unmask() reverses LevelDB's checksum mask", () => {
  const rotated = (0xe3069283 >>> 15) | (0xe3069283 << 17);
  assert.equal(unmask((rotated + 0xa282ead8) >>> 0), 0xe3069283);
});
