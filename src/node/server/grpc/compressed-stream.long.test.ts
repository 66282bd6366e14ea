// Sends compressed messages on gRPC streams, and checks them against the memory budget.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type ClientHttp2Stream, connect, constants } from 'node:http2';
import { type TestContext, test } from 'node:test';
import { deflateSync, gzipSync } from 'node:zlib';
import { status } from '@grpc/grpc-js';
import { until } from '../../../../test/harness/until.ts';
import { utf8 } from '../../../lib/kernel/bytes.ts';
import { SystemClock } from '../../../lib/kernel/clock.ts';
import { type ErrorCode, MatrixError } from '../../../lib/kernel/errors.ts';
import { ServerReflectionRequest } from '../../../lib/wire/gen/grpc/reflection/v1/reflection_pb.ts';
import { Operations } from '../../../lib/wire/gen/matrixkv/v1/operations_pb.ts';
import { ERROR_TRAILER, toStatus } from '../../../lib/wire/protobuf/status.ts';
import { type MemoryNode, startMemoryNode } from '../testing/memory-node.ts';

const OPERATE = '/matrixkv.v1.Operations/Operate';
const MIB = 2 ** 20;
const { request, response } = Operations.methods.operate;

const soon = () => ({ deadline: new SystemClock().now() + 60_000 });

async function serve(t: TestContext, budgetBytes = 64 * MIB): Promise<MemoryNode> {
  const node = await startMemoryNode({ limits: { bodyBytesInFlightMax: budgetBytes } });
  t.after(() => node.close());
  return node;
}

function open(
  t: TestContext,
  { address, path = OPERATE, encoding = 'gzip' }: Call,
): ClientHttp2Stream {
  const session = connect(`http://${address}`).on('error', () => {});
  t.after(() => session.destroy());
  const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' };
  return session.request({ ...headers, 'grpc-encoding': encoding }).on('error', () => {});
}

interface Call {
  readonly address: string;
  readonly path?: string;
  readonly encoding?: string;
}

function framed(message: Uint8Array, flag = 1): Buffer {
  const prefix = Buffer.of(flag, 0, 0, 0, 0);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

/** One message with a put of this size for each id. */
function putsOf(ids: readonly number[], bytes: number): Uint8Array {
  const value = new Uint8Array(bytes);
  return request.encode({
    operations: ids.map((id) => ({
      id,
      request: { case: 'put', value: { key: utf8(`key${id}`), value } },
    })),
  });
}

/** Resolves at the end of the stream, with its status and the kinds of its results. */
async function resultsOn(stream: ClientHttp2Stream): Promise<{ code: number; cases: unknown[] }> {
  let code = Number.NaN;
  for (const event of ['response', 'trailers']) {
    stream.on(event, (headers) => {
      code = Number(headers['grpc-status']);
    });
  }
  const cases: unknown[] = [];
  for (let rest = Buffer.concat(await stream.toArray()); rest.length > 0;) {
    const end = 5 + rest.readUInt32BE(1);
    const { answers } = response.decode(rest.subarray(5, end));
    cases.push(...answers.map(({ id, result }) => `${id} ${result.case}`));
    rest = rest.subarray(end);
  }
  return { code, cases };
}

function untilBudgetIsFree({ admission }: MemoryNode): Promise<number> {
  return until({ what: 'the budget is free', withinMs: 30_000 }, async () =>
    admission.requestBytes + admission.requestsInFlight === 0 ? '' : 'it is in use',
  );
}

for (const [encoding, compress] of [
  ['gzip', gzipSync],
  ['deflate', deflateSync],
] as const) {
  test(`a stream executes ${encoding} and plain messages in their order`, async (t) => {
    const node = await serve(t);
    const stream = open(t, { address: node.peerAddress, encoding });
    const ids = Array.from({ length: 40 }, (_, at) => at + 1);
    const messages = ids.map((id) => {
      const message = putsOf([id], id * 1000);
      return id % 3 === 0 ? framed(message, 0) : framed(compress(message));
    });
    const bytes = Buffer.concat(messages);
    stream.write(bytes.subarray(0, 3));
    stream.write(bytes.subarray(3));
    const results = resultsOn(stream);
    await until({ what: 'the last put is applied', withinMs: 30_000 }, async () => {
      const { found } = await node.kv.get(utf8('key40'), soon());
      return found ? '' : 'it is missing';
    });
    stream.end();
    assert.deepEqual(await results, { code: status.OK, cases: ids.map((id) => `${id} put`) });
    await untilBudgetIsFree(node);
  });
}

test('the end of a stream waits for the messages that are being decompressed', async (t) => {
  const node = await serve(t);
  const messages = [1, 2, 3].map((id) => framed(gzipSync(putsOf([id], 500_000))));
  await resultsOn(open(t, { address: node.peerAddress }).end(Buffer.concat(messages)));
  const { found } = await node.kv.get(utf8('key3'), soon());
  assert.equal(found, true);
});

const zeros = (bytes: number): Buffer => framed(gzipSync(putsOf([1], bytes)));
const FAILURES: readonly (readonly [message: string, Buffer, budgetBytes: number, ErrorCode])[] = [
  ['exceeds the budget when decompressed', zeros(8 * MIB), 7 * MIB, 'OVERLOADED'],
  ['exceeds the limit of the port when decompressed', zeros(10 * MIB), 64 * MIB, 'TOO_LARGE'],
  ['is corrupt', framed(utf8('not gzip')), 64 * MIB, 'INTERNAL'],
];

for (const [problem, message, budgetBytes, code] of FAILURES) {
  test(`a message that ${problem} ends its stream with ${code}`, async (t) => {
    const node = await serve(t, budgetBytes);
    const stream = open(t, { address: `127.0.0.1:${node.port}` }).end(message);
    const [headers] = await once(stream, 'response');
    assert.ok(ERROR_TRAILER in headers);
    assert.equal(Number(headers['grpc-status']), toStatus(new MatrixError(code, '')).code);
    await untilBudgetIsFree(node);
  });
}

test('a stream that is reset during decompression returns its memory', async (t) => {
  const node = await serve(t);
  const stream = open(t, { address: node.peerAddress });
  stream.write(Buffer.concat(Array.from({ length: 100 }, () => zeros(MIB))));
  await once(stream, 'response');
  stream.close(constants.NGHTTP2_CANCEL);
  await once(stream.resume(), 'close');
  await untilBudgetIsFree(node);
});

test('the peer service, which no node calls with compression, rejects it', async (t) => {
  const { peerAddress: address } = await serve(t);
  const stream = open(t, { address, path: '/matrixkv.v1.Peer/Exchange' }).end(framed(utf8('x')));
  assert.equal((await resultsOn(stream)).code, status.UNIMPLEMENTED);
});

test('small messages for reflection are decompressed only as its client reads', async (t) => {
  const { peerAddress: address } = await serve(t);
  const path = '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo';
  const { mock } = t.mock.method(ServerReflectionRequest, 'decodeRequest');
  const hostOf = (length: number) =>
    framed(gzipSync(ServerReflectionRequest.encode({ host: 'h'.repeat(length) })));
  const stream = open(t, { address, path });
  stream.end(Buffer.concat([...Array.from({ length: 200 }, () => hostOf(8000)), hostOf(9000)]));
  await once(stream, 'response');
  for (const _ of ['sent', 'read']) await new Promise((resolve) => stream.session?.ping(resolve));
  assert.ok(mock.callCount() < 20, `${mock.callCount()} messages were decompressed`);
  const [trailers] = await once(stream.resume(), 'trailers');
  assert.deepEqual(
    [mock.callCount(), trailers['grpc-status']],
    [200, `${status.RESOURCE_EXHAUSTED}`],
  );
});

test('a compressed message at the request limit fails its operations, not its stream', async (t) => {
  const node = await startMemoryNode({ limits: { requestsInFlightMax: 1 } });
  t.after(() => node.close());
  const allocation = node.admission.enter(0);
  const stream = open(t, { address: node.peerAddress });
  stream.end(framed(gzipSync(putsOf([1], 10))));
  assert.equal((await resultsOn(stream)).code, status.OK);
  assert.equal((await node.kv.get(utf8('key1'), soon())).found, false);
  allocation.release();
  await untilBudgetIsFree(node);
});
