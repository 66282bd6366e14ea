// Sends unary calls as raw bytes on an HTTP/2 stream, in every valid and invalid form, and checks
// the status and that the memory budget is returned.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from 'node:http2';
import { after, test } from 'node:test';
import { deflateSync, gzipSync } from 'node:zlib';
import { startGrpcListener } from '../../../lib/grpc-server/testing/grpc-listener.ts';
import { SystemClock } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { KV } from '../../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { Admission } from '../admission.ts';
import { DEFAULT_SERVER_LIMITS } from '../limits.ts';
import { startMemoryNode } from '../testing/memory-node.ts';
import { addMemoryServices, MemoryKv, testContext } from '../testing/memory-services.ts';

interface Served {
  readonly kv: MemoryKv;
  readonly session: ClientHttp2Session;
  readonly admission: Admission;
  readonly clock: SystemClock;
}

async function serve(): Promise<Served> {
  const limits = DEFAULT_SERVER_LIMITS;
  const clock = new SystemClock();
  const { server, port, close } = await startGrpcListener({ clock });
  const kv = new MemoryKv(clock);
  const admission = new Admission(limits);
  const handle = addMemoryServices(server, testContext({ clock, admission }), { kv });
  const session = connect(`http://127.0.0.1:${port}`);
  await once(session, 'remoteSettings');
  after(async () => {
    session.destroy();
    await handle.close();
    await close();
  });
  return { kv, session, admission, clock };
}

async function assertBudgetIsFree(served: Served): Promise<void> {
  await arrived(served);
  const { requestsInFlight, requestBytes, responseBytes } = served.admission;
  assert.deepEqual([requestsInFlight, requestBytes, responseBytes], [0, 0, 0]);
}

interface Sent {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Each piece arrives separately. */
  readonly pieces: readonly Uint8Array[];
}

function open(
  { session }: Pick<Served, 'session'>,
  { method = 'Put', headers }: Sent,
): ClientHttp2Stream {
  const usual = { ':method': 'POST', 'content-type': 'application/grpc', te: 'trailers' };
  const stream = session.request({ ...usual, ':path': `/${KV.typeName}/${method}`, ...headers });
  return stream.on('error', () => {});
}

/** Resolves when the server has read what was sent before. */
async function arrived({ session }: Served): Promise<void> {
  for (const _ of ['sent', 'read']) await new Promise((resolve) => session.ping(resolve));
}

/** Headers and trailers without the date, and the bytes between them. */
function responseOn(stream: ClientHttp2Stream): Promise<Record<string, unknown>> {
  const response: Record<string, unknown> = { body: '' };
  const fieldsOf = (headers: object) => Object.entries(headers).filter(([name]) => name !== 'date');
  stream.on('response', (headers) =>
    Object.assign(response, Object.fromEntries(fieldsOf(headers))),
  );
  stream.on('trailers', (headers) => Object.assign(response, { trailers: fieldsOf(headers) }));
  stream.on('data', (bytes: Buffer) => {
    response['body'] += bytes.toString('hex');
  });
  return new Promise((resolve) => stream.on('close', () => resolve(response)));
}

async function ask(served: Served, sent: Sent): Promise<Record<string, unknown>> {
  const stream = open(served, sent);
  const response = responseOn(stream);
  for (const piece of sent.pieces) {
    if (stream.writable) stream.write(piece);
    await arrived(served);
  }
  stream.end();
  return response;
}

function framed(message: Uint8Array, { flag = 0, length = message.length } = {}): Buffer {
  const prefix = Buffer.of(flag, 0, 0, 0, 0);
  prefix.writeUInt32BE(length, 1);
  return Buffer.concat([prefix, message]);
}

const key = Buffer.from('key');
const putOf = (bytes: number) =>
  KV.methods.put.request.encode({ key, value: Buffer.alloc(bytes, 'value') });
const PUT = framed(putOf(20));
const GET: Sent = { method: 'Get', pieces: [framed(KV.methods.get.request.encode({ key }))] };
const GZIPPED = framed(gzipSync(putOf(20)), { flag: 1 });

const GZIP = { 'grpc-encoding': 'gzip' };
const BOMB = framed(gzipSync(Buffer.alloc(32 * 1024 * 1024)), { flag: 1 });

/** Each form of call, with the gRPC status that it gets. */
const FORMS: Readonly<Record<string, readonly [number, Sent]>> = {
  'one piece': [0, { pieces: [PUT] }],
  'three pieces': [0, { pieces: [PUT.subarray(0, 5), PUT.subarray(5, 9), PUT.subarray(9)] }],
  'a prefix in two pieces': [0, { pieces: [PUT.subarray(0, 3), PUT.subarray(3)] }],
  'single bytes': [0, { pieces: [...PUT].map((byte) => Buffer.of(byte)) }],
  'a value of 64 KiB': [0, { pieces: [framed(putOf(64 * 1024))] }],
  'a value of 1 MiB': [0, { pieces: [framed(putOf(1024 * 1024))] }],
  'an empty message': [0, { method: 'Count', pieces: [framed(Buffer.of())] }],
  'a deadline': [0, { headers: { 'grpc-timeout': '9000000u' }, pieces: [PUT] }],
  'a named codec': [0, { headers: { 'content-type': 'application/grpc+proto' }, pieces: [PUT] }],
  gzip: [0, { headers: GZIP, pieces: [GZIPPED] }],
  deflate: [
    0,
    {
      headers: { 'grpc-encoding': 'deflate' },
      pieces: [framed(deflateSync(putOf(20)), { flag: 1 })],
    },
  ],
  'an unused unknown encoding': [0, { headers: { 'grpc-encoding': 'zip' }, pieces: [PUT] }],
  'malformed protobuf': [3, { pieces: [framed(Buffer.of(0xff))] }],
  'undeclared gzip': [3, { pieces: [GZIPPED] }],
  'a prefix above the value limit': [3, { pieces: [framed(Buffer.of(), { length: 2 ** 22 })] }],
  'gzip that inflates above the value limit': [3, { headers: GZIP, pieces: [BOMB] }],
  'a prefix above the gRPC limit': [8, { pieces: [framed(Buffer.of(), { length: 2 ** 31 })] }],
  'no message': [12, { pieces: [] }],
  'half a message': [12, { pieces: [PUT.subarray(0, 9)] }],
  'two messages': [12, { pieces: [PUT, PUT] }],
  'two messages in one piece': [12, { pieces: [Buffer.concat([PUT, PUT])] }],
  'an unknown encoding': [12, { headers: { 'grpc-encoding': 'zip' }, pieces: [GZIPPED] }],
  'an unknown method': [12, { method: 'Compact', pieces: [PUT] }],
  'corrupt gzip': [13, { headers: GZIP, pieces: [framed(putOf(20), { flag: 1 })] }],
  'a malformed deadline': [13, { headers: { 'grpc-timeout': 'soon' }, pieces: [PUT] }],
};

function statusOf(response: Record<string, unknown>): number {
  const { trailers } = response;
  return Number((Array.isArray(trailers) ? Object.fromEntries(trailers) : response)['grpc-status']);
}

for (const [name, [status, sent]] of Object.entries(FORMS)) {
  test(`${name}: status ${status}`, async () => {
    const served = await serve();
    assert.equal(statusOf(await ask(served, sent)), status);
    assert.equal(served.kv.calls.length, status === 0 ? 1 : 0);
    assert.equal(statusOf(await ask(served, GET)), 0);
    await assertBudgetIsFree(served);
  });
}

test('a request counts from its first byte, until it is cancelled', async () => {
  const served = await serve();
  const stream = open(served, { pieces: [] });
  stream.write(framed(putOf(50_000)).subarray(0, 10_000));
  await arrived(served);
  assert.equal(served.admission.requestBytes, 10_000);
  stream.close(constants.NGHTTP2_CANCEL);
  await assertBudgetIsFree(served);
});

test('a write is not executed if its stream is destroyed before the half-close', async () => {
  const served = await serve();
  const stream = open(served, { pieces: [] });
  stream.write(PUT);
  await arrived(served);
  stream.destroy();
  await assertBudgetIsFree(served);
  const stored = await served.kv.get(key, { deadline: served.clock.now() + 60_000 });
  assert.equal(stored.found, false);
});

test('a compressed request counts with its decompressed size', async () => {
  const served = await serve();
  const release = served.kv.stall();
  const called = served.kv.nextCall();
  const pieces = [framed(gzipSync(putOf(500_000)), { flag: 1 })];
  const response = ask(served, { headers: GZIP, pieces });
  await called;
  assert.ok(served.admission.requestBytes > 500_000);
  release();
  assert.equal(statusOf(await response), 0);
});

test('a response counts until the client has read it', async () => {
  const served = await serve();
  await ask(served, { pieces: [framed(putOf(1024 * 1024))] });
  const stream = open(served, GET).end(GET.pieces[0]);
  await once(stream, 'response');
  await arrived(served);
  assert.ok(served.admission.responseBytes > 1024 * 1024);
  await once(stream.resume(), 'close');
  await assertBudgetIsFree(served);
});

test('an error message may contain any characters', async () => {
  const served = await serve();
  served.kv.failure = new MatrixError('OUTCOME_UNKNOWN', '100 % of\r\nx-key: ключ \ud83d');
  const response = await ask(served, { pieces: [PUT] });
  assert.equal(statusOf(response), 2);
  assert.match(decodeURI(String(response['grpc-message'])), /100 % of\r\nx-key: ключ \ufffd/);
});

test('a write that arrives after its deadline is not executed', async () => {
  const served = await serve();
  const stream = open(served, { headers: { 'grpc-timeout': '1H' }, pieces: [] });
  const response = responseOn(stream);
  await arrived(served);
  served.clock.now = () => performance.now() + 3_600_001;
  stream.end(PUT);
  assert.equal(statusOf(await response), 4);
  assert.deepEqual(served.kv.calls, []);
  await assertBudgetIsFree(served);
});

for (const code of ['NGHTTP2_CANCEL', 'NGHTTP2_NO_ERROR', 'NGHTTP2_INTERNAL_ERROR'] as const) {
  test(`a call that is reset with ${code} while it is served is aborted`, async () => {
    const served = await serve();
    const release = served.kv.stall();
    const called = served.kv.nextCall();
    const stream = open(served, GET).end(GET.pieces[0]);
    const { signal } = await called;
    assert.ok(signal !== undefined);
    stream.close(constants[code]);
    await once(signal, 'abort');
    release();
    assert.equal((await ask(served, GET))[':status'], 200);
  });
}

test('an incomplete call ends at its deadline, and is not executed later', async () => {
  for (const bytes of [9, PUT.length]) {
    const served = await serve();
    const stream = open(served, { headers: { 'grpc-timeout': '100m' }, pieces: [] });
    stream.write(PUT.subarray(0, bytes));
    const [headers] = await once(stream, 'response');
    assert.equal(headers['grpc-status'], '4');
    await assertBudgetIsFree(served);
    stream.end(PUT.subarray(bytes));
    await arrived(served);
    assert.deepEqual(served.kv.calls, []);
  }
});

test('a call that arrives slowly has only the time that is left of it', async () => {
  const served = await serve();
  const { clock } = served;
  const stream = open(served, { headers: { 'grpc-timeout': '50S' }, pieces: [] });
  await arrived(served);
  clock.now = () => performance.now() + 20_000;
  const called = served.kv.nextCall();
  stream.end(framed(putOf(200_000)));
  const leftMs = (await called).deadline - clock.now();
  assert.ok(leftMs > 0 && leftMs <= 30_000, `${leftMs} ms are left`);
});

test('a deadline of more milliseconds than 31 bits hold has not passed', async () => {
  const served = await serve();
  const forms: readonly Sent[] = [
    { pieces: [PUT] },
    { pieces: [PUT.subarray(0, 3), PUT.subarray(3)] },
    { headers: { 'grpc-encoding': 'gzip' }, pieces: [GZIPPED] },
  ];
  for (const timeout of ['720H', '99999999H']) {
    for (const { headers, pieces } of forms) {
      const earliest = new SystemClock().now() + DEFAULT_SERVER_LIMITS.timeoutMaxMs;
      const called = served.kv.nextCall();
      const sent = { headers: { ...headers, 'grpc-timeout': timeout }, pieces };
      assert.notEqual((await ask(served, sent))['body'], '', timeout);
      assert.ok((await called).deadline >= earliest, timeout);
    }
  }
});

for (const [name, headers, piece] of [
  ['an uncompressed call', {}, PUT],
  ['a compressed call', { 'grpc-encoding': 'gzip' }, GZIPPED],
] as const) {
  test(`a graceful shutdown completes ${name} and sends GOAWAY`, async () => {
    const node = await startMemoryNode();
    const session = connect(`http://127.0.0.1:${node.port}`).on('error', () => {});
    after(() => session.destroy());
    let goAwayCode: number | undefined;
    session.once('goaway', (code) => {
      goAwayCode = code;
    });
    const release = node.kv.stall();
    const called = node.kv.nextCall();
    const response = responseOn(open({ session }, { headers, pieces: [] }).end(piece));
    await called;
    const closed = node.close();
    release();
    assert.deepEqual((await response)['trailers'], [['grpc-status', '0']]);
    assert.equal(goAwayCode, constants.NGHTTP2_NO_ERROR);
    await closed;
  });
}
