import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client, credentials, status } from '@grpc/grpc-js';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { KV } from '../../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { toMethodDefinition } from '../../../lib/wire/grpc/grpc.ts';
import { Reservation } from '../budget/reservation.ts';
import { startMemoryNode } from '../testing/memory-node.ts';

test('a write that has waited for memory is not repeated after an unknown outcome', async (t) => {
  t.mock.getter(Reservation.prototype, 'wasQueueMoving', () => true);
  const node = await startMemoryNode();
  const client = new Client(`127.0.0.1:${node.port}`, credentials.createInsecure());
  t.after(() => {
    client.close();
    return node.close();
  });
  const errors = [
    new MatrixError('OVERLOADED', 'No memory became available'),
    new MatrixError('OUTCOME_UNKNOWN', 'The leader has changed'),
  ];
  const put = t.mock.method(node.kv, 'put', () => Promise.reject(errors.shift()));
  const { path, requestSerialize, responseDeserialize } = toMethodDefinition(KV, KV.methods.put);
  const code = await new Promise((resolve) => {
    const request = { key: Uint8Array.of(1) };
    client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, (error) =>
      resolve(error?.code),
    );
  });
  assert.deepEqual([code, put.mock.callCount()], [status.UNKNOWN, 2]);
});
