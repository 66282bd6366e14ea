import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BATCH_WRITES_MAX } from '../../api/kv/batches.ts';
import { BatchRequest, type BatchWriteInit, GetRequest } from '../gen/matrixkv/v1/kv_pb.ts';
import { OperateRequest, Operation } from '../gen/matrixkv/v1/operations_pb.ts';
import { decodeOperationSlice, type OperationSlice } from './operation-slices.ts';

const key = Uint8Array.of(1);
const precondition = { condition: { case: 'version', value: 7 } } as const;
const WRITE: BatchWriteInit = { write: { case: 'put', value: { key, value: key, precondition } } };

function slicesOf(frame: Uint8Array): OperationSlice[] {
  const slices = [decodeOperationSlice(frame)];
  for (let rest = slices[0]?.rest; rest !== undefined && rest.length > 0;) {
    slices.push(decodeOperationSlice(rest));
    rest = slices.at(-1)?.rest;
  }
  return slices;
}

function batchOf(count: number) {
  return {
    case: 'batch',
    value: { writes: new Array<BatchWriteInit>(count).fill(WRITE) },
  } as const;
}

test('the slices of a frame together are what the generated codec decodes', () => {
  const operations = Array.from({ length: 5000 }, (_, id) => ({
    id,
    request: id % 500 === 0 ? batchOf(1000) : ({ case: 'get', value: { key } } as const),
  }));
  const frame = OperateRequest.encode({ clusterId: 'c-1', operations });
  const slices = slicesOf(frame);
  assert.equal(slices[0]?.clusterId, 'c-1');
  assert.ok(slices.every((slice) => slice.operations.length < 1500));
  assert.deepEqual(
    slices.flatMap((slice) => slice.operations),
    OperateRequest.decode(frame).operations.map((one) => ({
      ...one,
      bytes: Operation.encode(one).length,
      error: undefined,
    })),
  );
});

test('unknown fields of a frame end a slice too', () => {
  assert.ok(slicesOf(Buffer.alloc(200_000, Uint8Array.of(0x78, 0))).length > 1);
});

test('a batch is decoded up to the first write past the limit, also when it comes in parts', () => {
  const whole = BatchRequest.encode(batchOf(2 * BATCH_WRITES_MAX).value);
  assert.equal(BatchRequest.decodeRequest(whole).writes.length, BATCH_WRITES_MAX + 1);
  const part = Operation.encode({ request: batchOf(BATCH_WRITES_MAX / 2) });
  const parts = Buffer.concat([part, part, part, part, Operation.encode({ id: 9 })]);
  const { id, request } = Operation.decode(parts);
  assert.equal(id, 9);
  assert.equal(request.case === 'batch' && request.value.writes.length, BATCH_WRITES_MAX + 1);
});

test('the field limit holds for requests of users, and not for messages of nodes', () => {
  const bytes = Buffer.alloc(300_000, GetRequest.encode({ key }));
  assert.throws(() => GetRequest.decodeRequest(bytes), { code: 'TOO_LARGE' });
  assert.deepEqual(GetRequest.decode(bytes), { key });
});

test('a full batch with conditions and TTLs is within the field limit', () => {
  const precondition = { condition: { case: 'version', value: 7 } } as const;
  const write = { case: 'expiringPut', value: { key, value: key, precondition, ttlMs: 9 } };
  const value = { writes: new Array(BATCH_WRITES_MAX).fill({ write }) };
  const { writes } = BatchRequest.decodeRequest(BatchRequest.encode(value));
  assert.equal(writes.length, BATCH_WRITES_MAX);
  const frame = OperateRequest.encode({ operations: [{ request: { case: 'batch', value } }] });
  assert.equal(decodeOperationSlice(frame).operations[0]?.error, undefined);
});
