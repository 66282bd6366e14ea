// Calls as bytes on a stream of HTTP/2, in all forms, at a node's port and at a server in which
// grpc-js reads every call. No client may be able to tell the two apart.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from 'node:http2';
import { after, test } from 'node:test';
import { deflateSync, gzipSync } from 'node:zlib';
import { Server, ServerCredentials } from '@grpc/grpc-js';
import { type Clock, SystemClock } from '../../../kernel/clock.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../kernel/observer.ts';
import { KV } from '../../../wire/gen/matrixkv/v1/kv_pb.ts';
import { STREAM_OPTIONS } from '../../../wire/grpc/grpc-streams.ts';
import { interceptCalls } from '../../../wire/grpc/server-ports.ts';
import { DEFAULT_SERVER_LIMITS } from '../limits.ts';
import { startMemoryNode } from '../testing/memory-node.ts';
import { ManualClock, MemoryAdmin, MemoryKv } from '../testing/memory-services.ts';
import { addKvService } from './grpc-server.ts';

interface Served {
  readonly kv: MemoryKv;
  readonly session: ClientHttp2Session;
  /** How many calls came to grpc-js, of those that were intercepted. */
  readonly handedOver: () => number;
}

async function serve(isIntercepted: boolean, clock: Clock = new SystemClock()): Promise<Served> {
  const server = new Server(STREAM_OPTIONS);
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
      error === null ? resolve(bound) : reject(error),
    );
  });
  let handedOver = 0;
  const counting: Host = {
    addService: (service, methods) => server.addService(service, methods),
    interceptCalls: (intercept) =>
      interceptCalls(server, (call) => {
        const handOver: typeof call.handOver = (headers) => {
          handedOver += 1;
          call.handOver(headers);
        };
        intercept({ ...call, handOver });
      }),
  };
  const kv = new MemoryKv(clock);
  const limits = DEFAULT_SERVER_LIMITS;
  // The deadlines of grpc-js are in real time.
  clock.wallNow = Date.now;
  const options = { kv, admin: new MemoryAdmin(), clock, observer: NOOP_OBSERVER, limits };
  const handle = addKvService(isIntercepted ? counting : server, options);
  const session = connect(`http://127.0.0.1:${port}`);
  await once(session, 'remoteSettings');
  after(async () => {
    session.destroy();
    await handle.close();
    server.forceShutdown();
  });
  return { kv, session, handedOver: () => handedOver };
}

type Host = Parameters<typeof addKvService>[0];

interface Sent {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Each arrives by itself. */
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
function answerOn(stream: ClientHttp2Stream): Promise<Record<string, unknown>> {
  const answer: Record<string, unknown> = { body: '' };
  const fieldsOf = (headers: object) => Object.entries(headers).filter(([name]) => name !== 'date');
  stream.on('response', (headers) => Object.assign(answer, Object.fromEntries(fieldsOf(headers))));
  stream.on('trailers', (headers) => Object.assign(answer, { trailers: fieldsOf(headers) }));
  stream.on('data', (bytes: Buffer) => {
    answer['body'] += bytes.toString('hex');
  });
  return new Promise((resolve) => stream.on('close', () => resolve(answer)));
}

async function ask(served: Served, sent: Sent): Promise<Record<string, unknown>> {
  const stream = open(served, sent);
  const answer = answerOn(stream);
  for (const piece of sent.pieces) {
    if (stream.writable) stream.write(piece);
    await arrived(served);
  }
  stream.end();
  return answer;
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

const PLAIN: Readonly<Record<string, Sent>> = {
  'one piece': { pieces: [PUT] },
  'three pieces': { pieces: [PUT.subarray(0, 5), PUT.subarray(5, 9), PUT.subarray(9)] },
  'a value of 64 KiB': { pieces: [framed(putOf(64 * 1024))] },
  'an empty message': { method: 'Count', pieces: [framed(Buffer.of())] },
  'a deadline': { headers: { 'grpc-timeout': '9000000u' }, pieces: [PUT] },
  'a codec that is named': { headers: { 'content-type': 'application/grpc+proto' }, pieces: [PUT] },
  'bytes that are no request': { pieces: [framed(Buffer.of(0xff))] },
  'no message': { pieces: [] },
  'half a message': { pieces: [PUT.subarray(0, 9)] },
  'a prefix in two pieces': { pieces: [PUT.subarray(0, 3), PUT.subarray(3)] },
  crumbs: { pieces: [PUT.subarray(0, 5), ...[...PUT.subarray(5)].map((byte) => Buffer.of(byte))] },
  'a value of 1 MiB': { pieces: [framed(putOf(1024 * 1024))] },
  'a message beyond the limit': { pieces: [framed(Buffer.of(), { length: 2 ** 31 })] },
  'two messages': { pieces: [PUT, PUT] },
  'two messages in one piece': { pieces: [Buffer.concat([PUT, PUT])] },
  gzip: { headers: { 'grpc-encoding': 'gzip' }, pieces: [GZIPPED] },
  'gzip that is not named': { pieces: [GZIPPED] },
  'an unknown compression': { headers: { 'grpc-encoding': 'zip' }, pieces: [GZIPPED] },
  deflate: {
    headers: { 'grpc-encoding': 'deflate' },
    pieces: [framed(deflateSync(putOf(20)), { flag: 1 })],
  },
  'gzip that is corrupt': {
    headers: { 'grpc-encoding': 'gzip' },
    pieces: [framed(putOf(20), { flag: 1 })],
  },
  'a compression that is named and not used': {
    headers: { 'grpc-encoding': 'zip' },
    pieces: [PUT],
  },
};

const OTHERS: Readonly<Record<string, Sent>> = {
  'a deadline that is nonsense': { headers: { 'grpc-timeout': 'soon' }, pieces: [PUT] },
  'another content type': { headers: { 'content-type': 'text/plain' }, pieces: [PUT] },
  'an unknown method': { method: 'Watch', pieces: [PUT] },
};

for (const [name, sent] of Object.entries({ ...PLAIN, ...OTHERS })) {
  const isPlain = name in PLAIN;
  test(`${name}: ${isPlain ? 'plain, and answered as by' : 'left to'} grpc-js`, async () => {
    const [ours, theirs] = [await serve(true), await serve(false)];
    assert.deepEqual(await ask(ours, sent), await ask(theirs, sent));
    assert.equal(ours.handedOver(), isPlain ? 0 : 1);
    assert.deepEqual(await ask(ours, GET), await ask(theirs, GET));
    assert.deepEqual(ours.kv.calls, theirs.kv.calls);
  });
}

test('a failure is told in the words of grpc-js, whatever its text holds', async () => {
  const [ours, theirs] = [await serve(true), await serve(false)];
  const failure = new MatrixError('OUTCOME_UNKNOWN', '100 % of\r\nx-key: ключ \ud83d');
  for (const { kv } of [ours, theirs]) kv.failure = failure;
  const answer = await ask(ours, { pieces: [PUT] });
  assert.equal(answer['grpc-status'], '2');
  assert.deepEqual(answer, await ask(theirs, { pieces: [PUT] }));
});

test('a write that comes in after its deadline is not made', async () => {
  const clock = new ManualClock();
  const served = await serve(true, clock);
  const stream = open(served, { headers: { 'grpc-timeout': '1S' }, pieces: [] });
  const answer = answerOn(stream);
  await arrived(served);
  clock.advance(1001);
  stream.end(PUT);
  assert.equal((await answer)['grpc-status'], '4');
  assert.deepEqual(served.kv.calls, []);
});

for (const code of ['NGHTTP2_CANCEL', 'NGHTTP2_NO_ERROR', 'NGHTTP2_INTERNAL_ERROR'] as const) {
  test(`a call that is reset with ${code} while it is served is aborted`, async () => {
    const served = await serve(true);
    const release = served.kv.hold();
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

test('a call that is never whole ends at its deadline, and what follows is not served', async () => {
  for (const bytes of [9, PUT.length]) {
    const clock = new ManualClock();
    const served = await serve(true, clock);
    const stream = open(served, { headers: { 'grpc-timeout': '1S' }, pieces: [] });
    stream.write(PUT.subarray(0, bytes));
    await arrived(served);
    clock.advance(1000);
    const [headers] = await once(stream, 'response');
    assert.equal(headers['grpc-status'], '4');
    stream.end(PUT.subarray(bytes));
    await arrived(served);
    assert.deepEqual(served.kv.calls, []);
  }
});

test('a call that arrives slowly has only the time that is left of it', async () => {
  const clock = new ManualClock();
  const served = await serve(true, clock);
  const stream = open(served, { headers: { 'grpc-timeout': '50S' }, pieces: [] });
  await arrived(served);
  clock.advance(20_000);
  const called = served.kv.nextCall();
  stream.end(framed(putOf(200_000)));
  const leftMs = (await called).deadline - clock.now();
  assert.ok(leftMs > 0 && leftMs <= 30_000, `${leftMs} ms are left`);
});

test('a deadline of more milliseconds than 31 bits hold has not passed', async () => {
  const served = await serve(true);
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
  ['a plain call', {}, PUT],
  ['a compressed call', { 'grpc-encoding': 'gzip' }, GZIPPED],
] as const) {
  test(`a node that stops answers ${name} in full, and sends its client away`, async () => {
    const node = await startMemoryNode();
    const session = connect(`http://127.0.0.1:${node.port}`).on('error', () => {});
    after(() => session.destroy());
    let goAwayCode: number | undefined;
    session.once('goaway', (code) => {
      goAwayCode = code;
    });
    const release = node.kv.hold();
    const called = node.kv.nextCall();
    const answer = answerOn(open({ session }, { headers, pieces: [] }).end(piece));
    await called;
    const closed = node.close();
    release();
    const trailers = [
      ['grpc-status', '0'],
      ['grpc-message', 'OK'],
    ];
    assert.deepEqual((await answer)['trailers'], trailers);
    assert.equal(goAwayCode, constants.NGHTTP2_NO_ERROR);
    await closed;
  });
}
