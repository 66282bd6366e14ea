// Responses that a node sends page by page. Real servers run in front of a node without replicas,
// in a cluster in simulated time.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { connect, constants } from 'node:http2';
import { buffer, text } from 'node:stream/consumers';
import { after, type TestContext, test } from 'node:test';
import { startGrpcListener } from '../../../src/lib/grpc-server/testing/grpc-listener.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { KV, Lease, RangeResponse, TxnResponse } from '../../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { KeyspaceRouter } from '../../../src/node/features/etcd/client/keyspace-router.ts';
import type { EtcdMethod, UnaryEtcdCall } from '../../../src/node/features/etcd/etcd-call.ts';
import { CODE, etcdError } from '../../../src/node/features/etcd/etcd-error.ts';
import { addEtcdMethods } from '../../../src/node/features/etcd/server/grpc-services.ts';
import { gatewayRoutes } from '../../../src/node/features/etcd/server/json-gateway.ts';
import { CallOpener } from '../../../src/node/features/etcd/server/open-call.ts';
import { Admission } from '../../../src/node/server/admission.ts';
import { DEFAULT_SERVER_LIMITS as limits } from '../../../src/node/server/limits.ts';
import { startTestServer } from '../../../src/node/server/testing/memory-services.ts';
import { openAccess } from '../../../src/node/server/testing/open-access.ts';
import { until } from '../../harness/until.ts';
import { textOf } from './feature-cluster.ts';
import { ALL, startKeyspaces } from './keyspace-cluster.ts';

const MIB = 2 ** 20;
const KEYS = [...'abcdefg'];
const { range, put, txn, deleteRange, compact } = KV.methods;
const own = { keyspace: 'default' };

const { cluster, create, call, watch, status } = await startKeyspaces();
await create('default');
const { ID: lease } = await call(Lease.methods.leaseGrant, { ID: -5n, TTL: 3600 }, own);
const contentOf = (key: string) => new Uint8Array(MIB).fill(key.charCodeAt(0));
async function fill(): Promise<void> {
  for (const key of KEYS) await call(put, { key: utf8(key), value: contentOf(key), lease }, own);
}
await fill();

const { node, clock } = cluster.member('n4');
/** The HTTP server's deadlines are in real time. */
const methods = node.etcd.methods.map(
  (one): EtcdMethod =>
    one.kind === 'stream'
      ? one
      : {
          ...one,
          run: (sent: never, call: UnaryEtcdCall) =>
            one.run(sent, { ...call, deadline: clock.now() + 30_000 }),
        },
);
const ports = {
  clock,
  observer: NOOP_OBSERVER,
  methods,
  auth: node.etcd.auth,
  traffic: node.etcd.traffic,
  access: openAccess(),
};
const admission = new Admission(limits, ports);
const extraRoutes = gatewayRoutes({ ...ports, opener: new CallOpener(ports) });
const gateway = await startTestServer({ admission, extraRoutes });
const listener = await startGrpcListener();
addEtcdMethods(
  listener.server,
  { ...ports, opener: new CallOpener(ports) },
  { ...node.server, ...ports, admission, limits },
);
const dial = () => connect(`http://127.0.0.1:${listener.port}`);
const session = dial();
after(() => {
  session.destroy();
  return listener.close();
});

function eventually(what: string, isTrue: () => boolean): Promise<number> {
  return until({ what, withinMs: 60_000, pollMs: 1 }, async () => {
    await cluster.run(2);
    return isTrue() ? '' : what;
  });
}

/** Runs the cluster while the work waits for sockets. */
async function settle<Result>(work: Promise<Result>): Promise<Result> {
  let isDone = false;
  void Promise.allSettled([work]).then(() => {
    isDone = true;
  });
  await eventually('the call ends', () => isDone);
  return await work;
}

const untilIdle = () =>
  eventually('all is freed', () => admission.requestsInFlight + admission.responseBytes === 0);

function openGrpc(name: string, message: Uint8Array, { via = session, keyspace = 'default' } = {}) {
  const path = `/${KV.typeName}/${name}`;
  const headers = { 'content-type': 'application/grpc', 'matrixkv-keyspace': keyspace };
  const stream = via
    .request({ ':method': 'POST', ':path': path, ...headers })
    .end(Uint8Array.of(0, 0, 0, 0, message.length, ...message));
  let code: number | undefined;
  const note = (headers: Record<string, unknown>): void => {
    code = Number(headers['grpc-status']);
  };
  stream.on('response', note).on('trailers', note);
  const read = async () => {
    const frame = await settle(buffer(stream));
    const missing = frame.length === 0 ? undefined : frame.readUInt32BE(1) + 5 - frame.length;
    return { code, missing, message: new Uint8Array(frame.subarray(5)) };
  };
  return { stream, read };
}

/** The fast path does not take a chunked request. */
async function openJson(path: string, body: object, isFast = true): Promise<IncomingMessage> {
  const headers = { connection: 'keep-alive', ...(!isFast && { 'transfer-encoding': 'chunked' }) };
  const sent = request(`${gateway.url}/v3/${path}`, { method: 'POST', agent: false, headers });
  sent.on('error', () => {}).end(JSON.stringify(body));
  return (await settle(once(sent, 'response')))[0];
}

/** Passes each page that the node gets from the leader, numbered from 1, to `change`. */
function onPages(t: TestContext, change: (page: object, number: number) => void): void {
  let pages = 0;
  for (const name of ['range', 'continueRange', 'backlog'] as const) {
    const read = KeyspaceRouter.prototype[name];
    t.mock.method(KeyspaceRouter.prototype, name, async function (this: never, ...args: never[]) {
      const reply = await Reflect.apply(read, this, args);
      pages += 1;
      change(reply.value, pages);
      return reply;
    });
  }
}

const failAt = (t: TestContext, page: number, error: Error = etcdError('noLeader')) =>
  onPages(t, (_, number) => {
    if (number === page) throw error;
  });

function assertKeys(kvs: readonly { key: Uint8Array; value: Uint8Array }[] = [], keys = KEYS) {
  assert.deepEqual(
    kvs.map(({ key }) => textOf(key)),
    keys,
  );
  for (const { key, value } of kvs) assert.equal(Buffer.compare(value, contentOf(textOf(key))), 0);
}

const fromJson = (kvs: readonly { key: string; value: string }[]) =>
  kvs.map(({ key, value }) => ({
    key: Buffer.from(key, 'base64'),
    value: Buffer.from(value, 'base64'),
  }));
const JSON_ALL = { key: 'AA==', range_end: 'AA==' };
const rangeOp = (value: object) => ({ request: { case: 'requestRange', value } }) as const;

test('a transaction returns 70 MiB of ranges, between nested and small results', async () => {
  const one = rangeOp({ key: utf8('c') });
  const nested = txn.request.encode({ success: [rangeOp({ ...ALL, keysOnly: true }), one] });
  const success = [
    one,
    { request: { case: 'requestTxn', value: nested } } as const,
    {
      request: { case: 'requestPut', value: { key: utf8('a'), ignoreValue: true, prevKv: true } },
    } as const,
    rangeOp({ key: utf8('missing') }),
    ...Array.from({ length: 10 }, () => rangeOp(ALL)),
  ];
  const { responses, succeeded } = await call(txn, { success }, own);
  const [first, inner, written, missing, ...all] = responses.map(({ response }) => response);
  assert.ok(succeeded && first?.case === 'responseRange' && inner?.case === 'responseTxn');
  assert.ok(written?.case === 'responsePut' && missing?.case === 'responseRange');
  assertKeys(first.value.kvs, ['c']);
  const sizes = TxnResponse.decode(inner.value).responses.map(({ response }) =>
    response.case === 'responseRange' ? response.value.kvs.map(({ value }) => value.length) : [],
  );
  assert.deepEqual(sizes, [KEYS.map(() => 0), [MIB]]);
  assert.deepEqual([written.value.prevKv?.lease, missing.value.kvs], [lease, []]);
  assert.equal(all.length, 10);
  for (const { case: type, value } of all) assertKeys(type === 'responseRange' ? value.kvs : []);
});

test('a client that does not read holds one page, and still gets its revision', async () => {
  const { read } = openGrpc('Range', range.request.encode(ALL));
  await eventually('a page is queued', () => admission.responseBytes > 0);
  const { header } = await call(deleteRange, ALL, own);
  await call(compact, { revision: header?.revision }, own);
  await settle(cluster.run(15_000));
  assert.ok(admission.responseBytes < 2 * MIB, `${admission.responseBytes} bytes are held`);
  const { code, missing, message } = await read();
  const { kvs, count } = RangeResponse.decode(message);
  assert.deepEqual([code, missing, count], [0, 0, KEYS.length]);
  assertKeys(kvs);
  await untilIdle();
  await fill();
});

test('a finished range does not keep its revision from a compaction', async () => {
  await cluster.run(61_000);
  await call(range, ALL, own);
  await call(put, { key: utf8('h') }, own);
  await call(deleteRange, ALL, own);
  const { header } = await call(put, { key: utf8('a') }, own);
  await call(compact, { revision: header?.revision }, own);
  await cluster.run(10_000);
  assert.equal((await status('default')).sizeBytes, 1);
  await fill();
});

test('many ranges on one connection share its memory, and a reset frees it', async () => {
  const calls = Array.from({ length: 12 }, () => openGrpc('Range', range.request.encode(ALL)));
  await eventually('pages are queued', () => admission.responseBytes > 4 * MIB);
  const [canceled, closed, ...others] = calls;
  canceled?.stream.close(constants.NGHTTP2_CANCEL);
  closed?.stream.close(constants.NGHTTP2_NO_ERROR);
  const ended = await Promise.all(others.map(({ read }) => read()));
  assert.deepEqual(new Set(ended.flatMap(({ code, missing }) => [code, missing])), new Set([0]));
  await untilIdle();
});

test('stalled readers leave memory for another keyspace', async (t) => {
  const other = { keyspace: 'other' };
  await create(other.keyspace);
  for (const key of KEYS) await call(put, { key: utf8(key), value: contentOf(key) }, other);
  const stalled = Array.from({ length: 40 }, () => dial().on('error', () => {}));
  const close = (): void => {
    for (const one of stalled) one.destroy();
  };
  t.after(close);
  for (const via of stalled)
    openGrpc('Range', range.request.encode(ALL), { via }).stream.on('error', () => {});
  const isFull = () => admission.responseBytes > limits.responseBytesInFlightMax / 2;
  await eventually('they hold memory', () => admission.requestsInFlight === 40 && isFull());
  const { code, message } = await openGrpc('Range', range.request.encode(ALL), other).read();
  assert.equal(code, 0);
  assertKeys(RangeResponse.decode(message).kvs);
  // The last page may exceed the budget.
  assert.ok(isFull() && admission.responseBytes < limits.responseBytesInFlightMax + 2 * MIB);
  close();
  await untilIdle();
});

test('a response above 2 GiB is rejected, and a write says that it was applied', async (t) => {
  onPages(t, (page) => Object.assign(page, { encodedBytes: 2 ** 31 }));
  await assert.rejects(call(range, ALL, own), { failure: 'responseTooLarge' });
  await assert.rejects(call(deleteRange, { ...ALL, prevKv: true }, own), /was applied/);
  await fill();
});

test('a gRPC response that fails midway ends with an error, inside its frame', async (t) => {
  failAt(t, 4);
  const { code, missing = 0 } = await openGrpc('Range', range.request.encode(ALL)).read();
  assert.ok(code === CODE.unavailable && missing > 0);
  await untilIdle();
});

test('a wrong size never becomes a complete frame', async (t) => {
  const { length } = RangeResponse.encode({
    kvs: (await call(range, { ...ALL, limit: 6 }, own)).kvs,
  });
  onPages(t, (page) => Object.assign(page, { encodedBytes: length }));
  const { code, missing = 0 } = await openGrpc('Range', range.request.encode(ALL)).read();
  assert.ok(code === CODE.internal && missing > 0);
});

test('a revocation ends a response before its next page', async (t) => {
  let isRevoked = false;
  onPages(t, (_, number) => {
    isRevoked = number >= 3;
  });
  const authorize = (): void => {
    if (isRevoked) throw new MatrixError('PERMISSION_DENIED', 'Revoked');
  };
  await assert.rejects(call(range, ALL, { ...own, authorize }), { code: 'PERMISSION_DENIED' });
});

for (const [path, isFast] of [
  ['the fast path', true],
  ["Node's server", false],
] as const) {
  test(`JSON on ${path} is chunked, and a failure is a status or a broken body`, async (t) => {
    const response = await openJson('kv/range', JSON_ALL, isFast);
    assert.equal(response.headers['transfer-encoding'], 'chunked');
    const { kvs, count } = JSON.parse(await settle(text(response)));
    assertKeys(fromJson(kvs));
    assert.equal(count, '7');

    failAt(t, 2);
    const early = await openJson('kv/range', JSON_ALL, isFast);
    const { code } = JSON.parse(await settle(text(early)));
    assert.deepEqual([early.statusCode, code], [503, CODE.unavailable]);
    t.mock.restoreAll();

    failAt(t, 4);
    await assert.rejects(settle(text(await openJson('kv/range', JSON_ALL, isFast))), /aborted/);
    t.mock.restoreAll();

    (await openJson('kv/range', JSON_ALL, isFast)).destroy();
    await untilIdle();
  });
}

test('JSON has the previous keys of a nested put and of a delete, and their events', async () => {
  const events = await openJson('watch', { create_request: { ...JSON_ALL, prev_kv: true } });
  let lines = '';
  events
    .on('error', () => {})
    .on('data', (chunk) => {
      lines += chunk;
    });
  const put = { request_put: { key: btoa('a'), prev_kv: true } };
  const success = [
    { request_txn: { success: [put] } },
    { request_delete_range: { key: btoa('b'), range_end: 'AA==', prev_kv: true } },
  ];
  const { responses } = JSON.parse(await settle(text(await openJson('kv/txn', { success }))));
  const [{ response_txn: nested }, { response_delete_range: deleted }] = responses;
  assertKeys(fromJson([nested.responses[0].response_put.prev_kv, ...deleted.prev_kvs]));
  await eventually('the events arrive', () => lines.length > MIB && lines.endsWith('\n'));
  events.destroy();
  const { result } = JSON.parse(lines.split('\n')[1] ?? '');
  assertKeys(fromJson(result.events.map((event: { prev_kv: object }) => event.prev_kv)));
  await untilIdle();
  await fill();
});

for (const fragment of [false, true]) {
  const kind = fragment ? 'in fragments' : 'as one response';

  test(`a large revision arrives ${kind}, with nothing in between`, async (t) => {
    const opened = await watch({ ...ALL, prevKv: true, fragment }, own);
    t.after(opened.abort);
    const value = { key: utf8('other') };
    onPages(t, (_, number) => {
      if (number === 8) opened.send({ requestUnion: { case: 'createRequest', value } });
    });
    await call(deleteRange, ALL, own);
    await call(put, { key: utf8('a') }, own);
    await cluster.until(() => opened.events().length === 8, 'the events arrive');
    await cluster.run(100);
    const large = opened.responses.slice(1, -2);
    assert.deepEqual(
      large.map((one) => one.fragment),
      fragment ? KEYS.map((key) => key < 'g') : [false],
    );
    assertKeys(large.flatMap(({ events }) => events.flatMap(({ prevKv }) => prevKv ?? [])));
    await fill();
  });

  test(`a watch that fails while a revision arrives ${kind} makes its client resume`, async (t) => {
    const opened = await watch({ ...ALL, prevKv: true, fragment }, own);
    failAt(t, fragment ? 9 : 16, new MatrixError('OVERLOADED', 'Busy'));
    await call(deleteRange, ALL, own);
    await assert.rejects(cluster.settle(opened.ended), { code: CODE.unavailable });
    assert.ok(opened.responses.slice(1).every((one) => one.fragment));
    await fill();
  });
}
