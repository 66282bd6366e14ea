import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, toHex, utf8 } from '../../../lib/kernel/bytes.ts';
import { CorruptRecordError, checksum, checksummedRecord, openRecord } from './checksum.ts';

const KEY = Uint8Array.of(0x10, 0x00, 0xff);

test('checksum() returns the published check value of CRC-32', () => {
  assert.equal(checksum(utf8('123456789')), 0xcbf43926);
  assert.equal(checksum(EMPTY), 0);
});

test('openRecord() returns the version and payload of checksummedRecord()', () => {
  for (const payload of [EMPTY, utf8('a'), Uint8Array.of(0, 0xff, 0)]) {
    const opened = openRecord(KEY, checksummedRecord(7, KEY, payload));
    assert.equal(opened.version, 7);
    assert.deepEqual([...opened.payload], [...payload]);
  }
});

test('checksummedRecord() copies the payload', () => {
  const payload = utf8('payload');
  const record = checksummedRecord(1, KEY, payload);
  payload.fill(0);
  assert.equal(Buffer.from(openRecord(KEY, record).payload).toString(), 'payload');
});

test('openRecord() detects every flipped bit in the checksum, version and payload', () => {
  const record = checksummedRecord(1, KEY, utf8('payload'));
  for (let bit = 0; bit < record.length * 8; bit += 1) {
    const damaged = Uint8Array.from(record);
    const at = bit >> 3;
    damaged[at] = (damaged[at] ?? 0) ^ (1 << (bit & 7));
    assert.throws(() => openRecord(KEY, damaged), CorruptRecordError, `bit ${bit}`);
  }
});

test('openRecord() rejects a record that was written under another key', () => {
  const record = checksummedRecord(1, KEY, utf8('payload'));
  assert.throws(
    () => openRecord(Uint8Array.of(0x10, 0x00, 0xfe), record),
    (error) => error instanceof CorruptRecordError && toHex(error.key) === '1000fe',
  );
});

test('openRecord() rejects a truncated record, and input too short to be one', () => {
  const record = checksummedRecord(1, KEY, utf8('payload'));
  for (let length = 0; length < record.length; length += 1) {
    assert.throws(() => openRecord(KEY, record.subarray(0, length)), CorruptRecordError);
  }
});
