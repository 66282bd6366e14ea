// The HTTP client against the real routes.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DONE_SHARDS_MAX } from '../../lib/backup/api/snapshot-codec.ts';
import type { ClusterSnapshotService } from '../../lib/backup/api/snapshot-service.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { MemoryClusterSnapshots } from '../../node/server/testing/memory-cluster-snapshots.ts';
import { startTestServer } from '../../node/server/testing/memory-services.ts';
import { httpSnapshotService } from './http-snapshots.ts';

const ID = '0'.repeat(32);
const REQUEST = { isPerShard: true, pauseMaxMs: 77 };
const memory = new MemoryClusterSnapshots();
const soon = () => ({ deadline: performance.now() + 60_000 });

/** A node that records its calls, and rejects them with `failure`. */
async function startNode(failure?: MatrixError) {
  const calls: unknown[] = [];
  const serve = <Result>(call: unknown, result: Promise<Result>): Promise<Result> => {
    calls.push(call);
    return failure === undefined ? result : Promise.reject(failure);
  };
  const snapshots: ClusterSnapshotService = {
    create: (request) => serve(request, memory.create()),
    read: (request) => serve({ ...request, start: Uint8Array.from(request.start) }, memory.read()),
    renew: (_, doneShardIds) => serve(doneShardIds.length, memory.renew()),
    release: (id) => serve(id, memory.release()),
  };
  return { ...(await startTestServer({ snapshots })), calls };
}

test('every call reaches the service unchanged, with any key and any number of shards', async () => {
  const { url, calls } = await startNode();
  const client = httpSnapshotService({ endpoints: [url] });
  assert.deepEqual(await client.create(REQUEST, soon()), await memory.create());
  const start = Uint8Array.from({ length: 4097 }, (_, at) => at % 256);
  const position = { id: ID, shardId: 3, storeId: 4, start };
  assert.deepEqual(await client.read(position, soon()), await memory.read());
  await client.renew(ID, [], soon());
  await client.renew(ID, new Array(DONE_SHARDS_MAX + 1).fill(Number.MAX_SAFE_INTEGER), soon());
  await client.release(ID, soon());
  assert.deepEqual(calls, [REQUEST, position, 0, DONE_SHARDS_MAX, 1, ID]);
});

test('a call skips nodes that cannot serve, and the next call starts where it succeeded', async () => {
  const [down, up] = [await startNode(), await startNode()];
  const starting = await startNode(new MatrixError('UNAVAILABLE', 'No', { retry: 'elsewhere' }));
  await down.server.close();
  const client = httpSnapshotService({ endpoints: [down.url, starting.url, up.url] });
  for (let round = 0; round < 2; round += 1) await client.release(ID, soon());
  assert.deepEqual([starting.calls, up.calls], [[ID], [ID, ID]]);
  const alone = httpSnapshotService({ endpoints: [down.url] });
  await assert.rejects(alone.release(ID, soon()), { text: /^No node is reachable/ });
});

test('a failed attempt is not repeated on another node, which would pause writes again', async () => {
  const [first, second] = [
    await startNode(new MatrixError('UNAVAILABLE', 'Voided')),
    await startNode(),
  ];
  const client = httpSnapshotService({ endpoints: [first.url, second.url] });
  await assert.rejects(client.create(REQUEST, soon()), { code: 'UNAVAILABLE', text: 'Voided' });
  assert.deepEqual([first.calls.length, second.calls.length], [1, 0]);
  // The first node may be cut off from its peers, so the next attempt starts elsewhere.
  await client.create(REQUEST, soon());
  assert.deepEqual([first.calls.length, second.calls.length], [1, 1]);
});

test('the routes reject invalid input before it reaches the service', async () => {
  const { fetch, calls } = await startNode();
  const cases = [
    ['POST', '', '{"pauseMaxMs":30001}'],
    ['POST', '', '{"pauseMaxMs":0}'],
    ['POST', '', '{"perShard":"yes"}'],
    ['POST', '', '{"pershard":true}'],
    ['POST', `/${ID}/renew`, '{"doneShardIds":[1,"2"]}'],
    ['POST', `/${ID}/renew`, '{"doneShardIds":null}'],
    ['DELETE', '/latest', null],
    ['GET', `/${ID}/shards/1`, null],
    ['GET', `/${ID}/shards/x?store=1`, null],
  ] as const;
  for (const [method, path, body] of cases) {
    const response = await fetch(`/v1/snapshots${path}`, { method, body });
    assert.equal(response.status, 400, `${method} ${path} ${body}`);
  }
  assert.deepEqual(calls, []);
});
