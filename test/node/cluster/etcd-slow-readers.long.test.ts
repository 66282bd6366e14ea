// Clients that read slowly or not at all, and so may exhaust the memory for responses.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { uint32s } from '../../../src/lib/grpc-server/http2/frame-writer.ts';
import { FRAME } from '../../../src/lib/grpc-server/http2/protocol.ts';
import {
  frame,
  openFrame,
  RawClient,
  requestFrame,
} from '../../../src/lib/grpc-server/testing/raw-client.ts';
import { KV, Maintenance, Watch } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { startEtcdListener } from './etcd-listener.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';

/** The budget of a node with 128 MiB. Held whole, the lists would take six times as much. */
const BUDGET = { responseBytesInFlightMax: 4 * 2 ** 20, timeoutDefaultMs: 60_000 };
const TENANTS = Array.from({ length: 20 }, (_, at) => `slow-${at}`);
const [KEYS, VALUE_BYTES] = [30, 40_000];
const { range, compact } = KV.methods;

const world = await startKeyspaces();
for (const keyspace of ['k', ...TENANTS]) {
  await world.create(keyspace);
  for (let key = 0; key < KEYS; key += 1)
    await world.put(`${key}`, new Uint8Array(VALUE_BYTES), { keyspace });
}
const headerOf = (keyspace: string) => ({ 'matrixkv-keyspace': keyspace });

test('paused watchers of many tenants delay no list, and then get all events', async (t) => {
  const { admission, eventually, open } = await startEtcdListener(t, world, BUDGET);
  const value = { ...ALL, startRevision: 1 };
  const request = { requestUnion: { case: 'createRequest', value } } as const;
  const slow = TENANTS.map((name) => open(Watch.methods.watch, request, headerOf(name)));
  await eventually('all have begun', () => slow.every(({ hasBegun }) => hasBegun));
  await world.cluster.run(200);
  const list = open(range, ALL).resume();
  await eventually('the list ends', () => list.status !== undefined, 10);
  assert.equal(list.responses[0]?.kvs.length, KEYS);
  assert.ok(admission.responseBytes < 2 * BUDGET.responseBytesInFlightMax);
  for (const watch of slow) watch.resume();
  await eventually('all events arrive', () =>
    slow.every(({ responses }) => responses.flatMap(({ events }) => events).length === KEYS),
  );
});

test('paused lists of many tenants delay no other, and finish despite a compaction', async (t) => {
  const { admission, eventually, open } = await startEtcdListener(t, world, BUDGET);
  const slow = TENANTS.map((name) => open(range, ALL, headerOf(name)));
  await eventually('all have begun', () => slow.every(({ hasBegun }) => hasBegun), 10);
  const list = open(range, ALL).resume();
  await eventually('the list ends', () => list.status !== undefined, 10);
  assert.equal(list.responses[0]?.kvs.length, KEYS);
  assert.ok(admission.responseBytes < 2 * BUDGET.responseBytesInFlightMax);
  for (const keyspace of TENANTS) {
    const { header } = await world.call(KV.methods.deleteRange, ALL, { keyspace });
    await world.call(compact, { revision: header?.revision ?? 0 }, { keyspace });
  }
  await world.cluster.run(15_000);
  for (const paused of slow) paused.resume();
  await eventually('all end', () => slow.every(({ status }) => status !== undefined));
  for (const { responses } of slow) assert.equal(responses[0]?.kvs.length, KEYS);
  await eventually('all is freed', () => admission.responseBytes === 0);
});

test('a snapshot lasts while its client reads, even if a page takes over a minute', async (t) => {
  const { admission, eventually, port } = await startEtcdListener(t, world);
  const client = new RawClient(port);
  t.after(() => client.socket.destroy());
  const path = `/${Maintenance.typeName}/Snapshot`;
  client.send(openFrame(1, path, ['matrixkv-keyspace', 'k']), requestFrame(1));
  await eventually('it has begun', () => client.of(FRAME.data, 1).length > 0);
  for (let seconds = 0; seconds < 80; seconds += 20) {
    client.send(...[0, 1].map((id) => frame(FRAME.windowUpdate, id, uint32s(32 * 1024))));
    await client.settle();
    await world.cluster.run(20_000);
  }
  assert.equal(admission.watchers, 1);
  await eventually('it ends without a reader', () => admission.watchers === 0, 10_000);
});
