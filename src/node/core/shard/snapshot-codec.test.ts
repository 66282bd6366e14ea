import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { DecodeError } from '../../../lib/kernel/byte-codec.ts';
import { EMPTY, utf8 } from '../../../lib/kernel/bytes.ts';
import { WHOLE_SHARD } from '../../features/kv/testing/machine-harness.ts';
import { CorruptRecordError, checksummedRecord } from '../storage/checksum.ts';
import { decodeHeader, decodePart, encodeHeader, encodePart } from './snapshot-codec.ts';

const HEADER = { meta: WHOLE_SHARD, last: { term: 7, index: 900 }, from: 10, to: 12, term: 8 };
const PART = {
  type: 'entries',
  entries: [
    { key: utf8('a'), value: utf8('1') },
    { key: utf8('b'), value: EMPTY },
  ],
} as const;

test('the header and parts round-trip, including empty values', async () => {
  const header = decodeHeader(encodeHeader(HEADER));
  assert.deepEqual(
    { ...header, meta: { ...header.meta, start: EMPTY, end: EMPTY } },
    { ...HEADER, meta: { ...WHOLE_SHARD, start: EMPTY, end: EMPTY } },
  );
  const bytes = fc.uint8Array({ maxLength: 20 });
  await fc.assert(
    fc.property(fc.array(fc.tuple(bytes, bytes), { maxLength: 20 }), (pairs) => {
      const entries = pairs.map(([key, value]) => ({ key, value }));
      const part = decodePart(encodePart({ type: 'entries', entries }));
      assert.ok(part.type === 'entries');
      assert.deepEqual(
        part.entries.map(({ key, value }) => [[...key], [...value]]),
        pairs.map(([key, value]) => [[...key], [...value]]),
      );
    }),
  );
  assert.deepEqual(decodePart(encodePart({ type: 'end', entries: 2 ** 40 })), {
    type: 'end',
    entries: 2 ** 40,
  });
});

test('lesson 23: a flipped byte or a truncation in a snapshot is detected', () => {
  for (const [bytes, decode] of [
    [encodeHeader(HEADER), decodeHeader],
    [encodePart(PART), decodePart],
    [encodePart({ type: 'end', entries: 2 }), decodePart],
  ] as const) {
    for (let at = 0; at < bytes.length; at += 1) {
      const damaged = Uint8Array.from(bytes);
      damaged[at] = (damaged[at] ?? 0) ^ 0x10;
      assert.throws(() => decode(damaged), CorruptRecordError);
      assert.throws(() => decode(bytes.subarray(0, at)), CorruptRecordError);
    }
  }
});

test('a header does not decode as a part, nor a part as a header', () => {
  assert.throws(() => decodePart(encodeHeader(HEADER)), CorruptRecordError);
  assert.throws(() => decodeHeader(encodePart(PART)), CorruptRecordError);
});

test('a malformed header or part is rejected even if its checksum is valid', () => {
  const chunk = utf8('snapshot chunk');
  assert.throws(
    () => decodePart(checksummedRecord(1, chunk, Uint8Array.of(9, 0, 0, 0, 0))),
    DecodeError,
  );
  const tooMany = Uint8Array.of(1, 0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0);
  assert.throws(() => decodePart(checksummedRecord(1, chunk, tooMany)), DecodeError);
  const header = utf8('snapshot header');
  assert.throws(() => decodeHeader(checksummedRecord(2, header, EMPTY)), DecodeError);
  assert.throws(() => decodeHeader(checksummedRecord(1, header, EMPTY)), DecodeError);
});

test('a part with an unknown version is rejected', () => {
  const payload = Uint8Array.of(2, 0, 0, 0, 0, 0, 0, 0, 0);
  const chunk = utf8('snapshot chunk');
  assert.equal(decodePart(checksummedRecord(1, chunk, payload)).type, 'end');
  assert.throws(() => decodePart(checksummedRecord(2, chunk, payload)), DecodeError);
});
