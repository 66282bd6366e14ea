// What Prophet answers is believed by stores, which act on it: so an answer that names nothing, or
// what does not exist, must not get past the codec.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import {
  RegisterStoreResponse,
  StoreHeartbeatResponse,
} from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { Step } from '../protocol.ts';
import { serviceThrough } from './prophet-calls.ts';
import {
  decodeHeartbeatResponse,
  encodeHeartbeatResponse,
  fromRegistered,
} from './prophet-codec.ts';

function isInvalid(error: unknown): boolean {
  return error instanceof MatrixError && error.code === 'INVALID_ARGUMENT';
}

function throughBytes(step: Step): Step | undefined {
  const epoch = { generation: 1, confVersion: 1 };
  const steps = [{ shardId: 1, epoch, step }];
  const nothing = {
    initialShards: [],
    stores: [],
    storesRevision: 0,
    fullStoreIds: [],
    isDraining: false,
  };
  const plain = { prophetTerm: 1, steps, ...nothing };
  const bytes = StoreHeartbeatResponse.encode(encodeHeartbeatResponse(plain));
  return decodeHeartbeatResponse(StoreHeartbeatResponse.decode(bytes)).steps[0]?.step;
}

test('a step that adds a replica without a replica id or a store id is rejected', () => {
  const add = { type: 'add-learner', replicaId: 4, storeId: 2 } as const;
  assert.deepEqual(throughBytes(add), add);
  assert.throws(() => throughBytes({ ...add, replicaId: 0 }), isInvalid);
  assert.throws(() => throughBytes({ ...add, storeId: 0 }), isInvalid);
});

test('a registration response with store id 0 is rejected', () => {
  const nothing = RegisterStoreResponse.decode(RegisterStoreResponse.encode({}));
  assert.throws(() => fromRegistered(nothing), isInvalid);
});

test("an allocated id of 0 is rejected, because shard 0 is Prophet's", async () => {
  const answering = (first: number) =>
    serviceThrough(async (call) => call.read({ case: 'allocateIds', value: { first } }));
  await assert.rejects(answering(0).allocateIds({ count: 4 }, 1000), isInvalid);
  assert.deepEqual(await answering(7).allocateIds({ count: 4 }, 1000), { first: 7 });
});
