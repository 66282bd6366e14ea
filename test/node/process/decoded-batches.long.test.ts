// A batch counts against the memory budget with its decoded size, in every protocol.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { batchBodyBytesMax } from '../../../src/node/features/kv/server/request-limits.ts';
import { DEFAULT_SERVER_LIMITS } from '../../../src/node/server/limits.ts';
import { startMemoryNode } from '../../../src/node/server/testing/memory-node.ts';
import { field, GrpcConnection, http, operate } from '../../harness/raw-protocols.ts';

const KEYS = Array.from({ length: 1024 }, (_, at) => `k${at}`);
const MESSAGE = Buffer.concat(KEYS.map((key) => field(1, field(2, field(1, utf8(key))))));
const BODY = JSON.stringify({ writes: KEYS.map((key) => ({ type: 'delete', key })) });
/** Encoded, they take less than a third of the budget. */
const BATCHES = 40;

for (const protocol of ['HTTP', 'gRPC', 'frames'] as const) {
  test(`batches of tiny writes exhaust the budget over ${protocol}`, async (t) => {
    const bodyBytesInFlightMax = batchBodyBytesMax(DEFAULT_SERVER_LIMITS);
    const node = await startMemoryNode({ limits: { bodyBytesInFlightMax } });
    const address = `127.0.0.1:${node.port}`;
    const grpc = new GrpcConnection(`http://${address}`);
    t.after(async () => {
      grpc.close();
      await node.close();
    });
    const frames = [field(2, field(7, MESSAGE))];
    const send = {
      HTTP: () => http(`http://${address}`, 'POST /v1/batch', BODY),
      gRPC: () => grpc.call('/matrixkv.v1.KV/Batch', MESSAGE),
      frames: async () =>
        Object.keys(await operate({ address, carrier: 'frames', frames, answerCount: 1 })).join(),
    }[protocol];
    const release = node.kv.stall();
    const calls = Array.from({ length: BATCHES }, send);
    const first = await Promise.race(calls);
    release();
    const results = await Promise.all(calls);
    assert.match(first, /OVERLOADED$/);
    assert.ok(results.some((result) => result.endsWith('OK')));
    assert.match(await send(), /OK$/);
  });
}
