import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { DecodeError } from '../../kernel/byte-codec.ts';
import { OperateRequest } from '../gen/matrixkv/v1/operations_pb.ts';
import { FRAME_KINDS, FrameReader, smallFrame } from './frame-reader.ts';
import { MessageLimiter } from './message-limiter.ts';

const BYTES_MAX = 20_000;

/** The ids of the operations that pass and of those that are discarded. */
function filter(bytes: Buffer, chunkBytes: number): { passed: number[]; discarded: number[] } {
  const reader = new FrameReader();
  const passed: number[] = [];
  const discarded: number[] = [];
  let reserved = 0;
  const limiter = new MessageLimiter({
    kind: FRAME_KINDS.message,
    pass: (chunk) => reader.push(chunk),
    intake: {
      reserve: (length) => {
        assert.equal(reserved, 0);
        if (length <= BYTES_MAX) reserved = length;
        return reserved > 0;
      },
      onProgress: (isComplete) => {
        if (isComplete) reserved = 0;
      },
      onDiscarded: ({ firstNumber }) => discarded.push(firstNumber),
    },
  });
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    limiter.push(bytes.subarray(at, at + chunkBytes));
    for (let frame = reader.next(); frame !== undefined; frame = reader.next()) {
      assert.ok(frame.body.length <= BYTES_MAX);
      passed.push(...OperateRequest.decode(frame.body).operations.map(({ id }) => id));
    }
  }
  assert.equal(reserved, 0);
  return { passed, discarded };
}

test('only operations past the limit are discarded, however the bytes are chunked', async () => {
  const operation = fc.record({
    id: fc.oneof(fc.nat(2), fc.maxSafeNat()),
    bytes: fc.constantFrom(0, 3, 9_000, 19_000, 21_000),
  });
  const messages = fc.array(fc.array(operation, { maxLength: 4 }), { maxLength: 4 });
  const property = fc.property(messages, fc.constantFrom(3, 7, 33, 4_000, 1e6), (lists, chunk) => {
    const frames = lists.map((list) => {
      const operations = list.map(({ id, bytes }) => ({
        id,
        request: { case: 'put', value: { value: new Uint8Array(bytes) } } as const,
      }));
      return smallFrame(FRAME_KINDS.message, OperateRequest.encode({ clusterId: 'c', operations }));
    });
    const idsOf = (fits: boolean): number[] =>
      lists.flat().flatMap(({ id, bytes }) => (bytes < BYTES_MAX === fits ? [id] : []));
    const expected = { passed: idsOf(true), discarded: idsOf(false) };
    assert.deepEqual(filter(Buffer.concat(frames), chunk), expected);
  });
  await fc.assert(property, { numRuns: 60 });
});

test('a message past the limit that cannot be split is a DecodeError', () => {
  for (const [kind, fill] of [
    [FRAME_KINDS.error, 0],
    [FRAME_KINDS.message, 0xff],
    [FRAME_KINDS.message, 0x0b],
    [FRAME_KINDS.message, Buffer.of(0x12, 0xff, 0xff, 0x7f)],
  ] as const) {
    const frame = Buffer.from(smallFrame(kind, Buffer.alloc(30_000, fill)));
    assert.throws(() => filter(frame, 1_000), DecodeError);
  }
});
