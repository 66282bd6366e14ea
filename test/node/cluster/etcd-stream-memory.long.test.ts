// A stream that reads its own copy of keys keeps none while the memory budget is exhausted. Real
// servers run in front of a cluster in simulated time.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { connect } from 'node:http2';
import type { Readable } from 'node:stream';
import { after, test } from 'node:test';
import { startGrpcListener } from '../../../src/lib/grpc-server/testing/grpc-listener.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { Election } from '../../../src/lib/wire/gen/etcd/election_pb.ts';
import { KV, Watch } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { EtcdSnapshotCalls } from '../../../src/node/features/etcd/api/snapshot-calls.ts';
import { runBudgeted } from '../../../src/node/features/etcd/etcd-call.ts';
import { addEtcdMethods } from '../../../src/node/features/etcd/server/grpc-services.ts';
import { GrpcSink } from '../../../src/node/features/etcd/server/grpc-sink.ts';
import { gatewayRoutes } from '../../../src/node/features/etcd/server/json-gateway.ts';
import { JsonStream } from '../../../src/node/features/etcd/server/json-stream.ts';
import { CallOpener } from '../../../src/node/features/etcd/server/open-call.ts';
import { Admission } from '../../../src/node/server/admission.ts';
import { Reservation } from '../../../src/node/server/budget/reservation.ts';
import { DEFAULT_SERVER_LIMITS as limits } from '../../../src/node/server/limits.ts';
import { startTestServer } from '../../../src/node/server/testing/memory-services.ts';
import { openAccess } from '../../../src/node/server/testing/open-access.ts';
import { until } from '../../harness/until.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';

const VALUE_BYTES = 100_000;
/** Longer than the deadline of a read. */
const SHORTAGE_MS = 11_000;

const { cluster, create, put } = await startKeyspaces();
await create('default');
await put('job/1', new Uint8Array(VALUE_BYTES), { keyspace: 'default' });
const { node, clock } = cluster.member('n4');
const ports = { clock, observer: NOOP_OBSERVER, ...node.etcd, access: openAccess() };
const admission = new Admission(limits, ports);
const { share: other } = admission.openClient(() => {}, 'default');

const extraRoutes = gatewayRoutes({ ...ports, opener: new CallOpener(ports) });
const gateway = await startTestServer({ admission, extraRoutes });
const listener = await startGrpcListener();
addEtcdMethods(
  listener.server,
  { ...ports, opener: new CallOpener(ports) },
  { ...node.server, ...ports, admission, limits },
);
after(() => listener.close());

interface Opened {
  readonly response: Promise<Readable>;
  close(): void;
}

function openJson(path: string, body: object, keyspace = 'default'): Opened {
  const headers = { 'matrixkv-keyspace': keyspace };
  const sent = request(`${gateway.url}/v3/${path}`, { method: 'POST', agent: false, headers });
  sent.on('error', () => {}).end(JSON.stringify(body));
  return { response: once(sent, 'response').then(([one]) => one), close: () => sent.destroy() };
}

function openGrpc(path: string, message: Uint8Array): Opened {
  const session = connect(`http://127.0.0.1:${listener.port}`);
  const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' };
  const stream = session
    .request(headers)
    .end(Uint8Array.of(0, 0, 0, 0, message.length, ...message));
  return { response: Promise.resolve(stream), close: () => session.destroy() };
}

function eventually(what: string, isTrue: () => boolean): Promise<number> {
  return until({ what, withinMs: 60_000, pollMs: 2 }, async () => {
    await cluster.run(2);
    return isTrue() ? '' : what;
  });
}

const watch = Watch.methods.watch.request.encode({
  requestUnion: { case: 'createRequest', value: { ...ALL, startRevision: 1 } },
});
const observe = Election.methods.observe.request.encode({ name: utf8('job') });
const range = KV.methods.rangeStream.request.encode(ALL);
const jsonWatch = { create_request: { key: btoa('job/1'), start_revision: 1 } };

for (const [name, open, responsesBefore] of [
  ['a watch that is behind', () => openGrpc(`/${Watch.typeName}/Watch`, watch), 1],
  ['an observer', () => openGrpc(`/${Election.typeName}/Observe`, observe), 0],
  ['RangeStream', () => openGrpc(`/${KV.typeName}/RangeStream`, range), 0],
  ['a JSON watch that is behind', () => openJson('watch', jsonWatch), 1],
  ['a JSON observer', () => openJson('election/observe', { name: btoa('job') }), 0],
] as const) {
  test(`${name} waits for memory without its keys, and then sends them`, async (t) => {
    const sends = [GrpcSink, JsonStream].map(({ prototype }) => t.mock.method(prototype, 'send'));
    const sent = () => sends.reduce((sum, { mock }) => sum + mock.callCount(), 0);
    const { pool } = other;
    other.take(pool.bytes.max);
    const { response, close } = open();
    t.after(close);
    let receivedBytes = 0;
    void response.then((body) =>
      body
        .on('error', () => {})
        .on('data', (chunk: Buffer) => {
          receivedBytes += chunk.length;
        }),
    );
    await eventually('it has read', () => pool.waiters.total > 0 || sent() > responsesBefore);
    await cluster.run(SHORTAGE_MS);
    const [sentWithoutMemory, waiters] = [sent(), pool.waiters.total];
    other.giveBack(pool.bytes.max);
    assert.equal(waiters, 1, 'It is still waiting');
    await eventually('the value arrives', () => receivedBytes > VALUE_BYTES);
    close();
    await eventually('all is freed', () => admission.watchers + admission.responseBytes === 0);
    assert.equal(sentWithoutMemory, responsesBefore);
  });
}

test('a JSON client that stalls holds one page of a snapshot, and its turn for a minute', async (t) => {
  const target = { keyspace: 'large' };
  await create('large');
  for (let key = 0; key < 24; key += 1) await put(`${key}`, new Uint8Array(1e6), target);
  const send = t.mock.method(JsonStream.prototype, 'send');
  const run = t.mock.method(EtcdSnapshotCalls.prototype, 'snapshot');
  const { response, close } = openJson('maintenance/snapshot', {}, target.keyspace);
  t.after(close);
  void response.then((body) => body.on('error', () => {}));
  await eventually('the snapshot begins', () => send.mock.callCount() > 0);
  let failure: unknown;
  run.mock.calls[0]?.result?.catch((error: unknown) => {
    failure = error;
  });
  // The socket's buffers fill in real time.
  await until({ what: 'the snapshot ends', withinMs: 60_000, pollMs: 20 }, async () => {
    assert.ok(admission.responseBytes < 4e6, `${admission.responseBytes} bytes`);
    await cluster.run(5000);
    return failure === undefined ? 'it still runs' : '';
  });
  assert.match(String(failure), /not read the snapshot for a minute/);
  close();
  await eventually('all is freed', () => admission.watchers + admission.responseBytes === 0);
});

test('a JSON watch that is not read holds few of its large events', async (t) => {
  const target = { keyspace: 'watched' };
  await create('watched');
  const send = t.mock.method(JsonStream.prototype, 'send');
  const { response, close } = openJson('watch', { create_request: { key: btoa('a') } }, 'watched');
  t.after(close);
  void response.then((body) => body.on('error', () => {}));
  await eventually('the watch is created', () => send.mock.callCount() > 0);
  for (let count = 0; count < 40; count += 1) await put('a', new Uint8Array(1e6), target);
  // The socket's buffers take some.
  assert.ok(send.mock.callCount() < 20, `${send.mock.callCount()} responses`);
  close();
  await eventually('all is freed', () => admission.watchers + admission.responseBytes === 0);
});

test('a stream that has waited for memory reads nothing after a revocation', async (t) => {
  let isRevoked = false;
  const call = {
    keyspace: 'default',
    origin: '',
    signal: t.signal,
    requiresLeader: false,
    checkToken: undefined,
    identity: undefined,
    authorize: (): void => {
      if (isRevoked) throw new MatrixError('PERMISSION_DENIED', 'Revoked');
    },
  };
  const budget = new Reservation(admission.openClient(() => {}, 'default'));
  t.after(() => budget.release());
  other.take(other.pool.bytes.max);
  const done = runBudgeted(
    { clock, call, sink: { withBudget: (step) => step(budget) } },
    async (context) => context.budget?.claim(VALUE_BYTES),
  );
  await eventually('it waits', () => other.pool.waiters.total > 0);
  isRevoked = true;
  other.giveBack(other.pool.bytes.max);
  await assert.rejects(done, { code: 'PERMISSION_DENIED' });
});

test('a keyspace is served over gRPC while another holds all request slots', async (t) => {
  const session = connect(`http://127.0.0.1:${listener.port}`);
  t.after(() => session.destroy());
  const hostile = admission.openClient(() => {}, 'hostile');
  const allocations = Array.from({ length: limits.requestsInFlightMax }, () => hostile.enter(0));
  t.after(() => allocations.map((allocation) => allocation.release()));
  const statusOf = async (keyspace: string) => {
    const path = `/${KV.typeName}/Range`;
    const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' };
    const stream = session.request({ ...headers, 'matrixkv-keyspace': keyspace });
    let status: unknown;
    const note = (fields: Record<string, unknown>): void => {
      status = fields['grpc-status'];
    };
    stream.on('response', note).on('trailers', note).resume();
    stream.end(Uint8Array.of(0, 0, 0, 0, range.length, ...range));
    await eventually('the status arrives', () => status !== undefined);
    return status;
  };
  assert.deepEqual([await statusOf('hostile'), await statusOf('default')], ['8', '0']);
});
