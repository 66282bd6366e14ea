import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Client, credentials, type ServiceError, status } from '@grpc/grpc-js';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { KV } from '../../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { toMethodDefinition } from '../../../lib/wire/grpc/grpc.ts';
import { Reservation } from '../budget/reservation.ts';
import { type MemoryNodeOptions, startMemoryNode } from '../testing/memory-node.ts';

/** Starts a node, and returns it with a function that puts a key and resolves with the status. */
async function start(t: TestContext, options?: MemoryNodeOptions) {
  const node = await startMemoryNode(options);
  const client = new Client(`127.0.0.1:${node.port}`, credentials.createInsecure());
  t.after(() => {
    client.close();
    return node.close();
  });
  const { path, requestSerialize, responseDeserialize } = toMethodDefinition(KV, KV.methods.put);
  const request = { key: Uint8Array.of(1) };
  const put = () =>
    new Promise<ServiceError | null>((resolve) => {
      client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, resolve);
    });
  return { node, put };
}

test('a write that has waited for memory is not repeated after an unknown outcome', async (t) => {
  t.mock.getter(Reservation.prototype, 'wasQueueMoving', () => true);
  const { node, put } = await start(t);
  const errors = [
    new MatrixError('OVERLOADED', 'No memory became available'),
    new MatrixError('OUTCOME_UNKNOWN', 'The leader has changed'),
  ];
  const { mock } = t.mock.method(node.kv, 'put', () => Promise.reject(errors.shift()));
  assert.deepEqual([(await put())?.code, mock.callCount()], [status.UNKNOWN, 2]);
});

test('a call whose service hangs times out, and ignores the late result', async (t) => {
  const { node, put } = await start(t, { limits: { timeoutDefaultMs: 1 } });
  for (const settle of ['resolve', 'reject'] as const) {
    const late = Promise.withResolvers<unknown>();
    const { mock } = t.mock.method(node.kv, 'put', () => late.promise);
    assert.match((await put())?.details ?? '', /No response within 1 ms/);
    assert.equal(node.admission.requestsInFlight, 0);
    late[settle]({});
    await setImmediate();
    mock.restore();
  }
  assert.equal(node.admission.requestsInFlight, 0);
});
