// One port that speaks HTTP/1, gRPC and frames, with real sockets, a real gRPC server and keys in
// memory.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { after, test } from 'node:test';
import { Client, credentials } from '@grpc/grpc-js';
import { connect as connectClient } from '../../client/connect.ts';
import { KV } from '../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { toMethodDefinition } from '../../lib/wire/grpc/grpc.ts';
import { FRAMES_PREFACE } from '../../lib/wire/tcp/first-bytes.ts';
import { type MemoryNode, startMemoryNode } from './testing/memory-node.ts';
import { ManualClock } from './testing/memory-services.ts';

const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';
/** An empty SETTINGS frame: with it the greeting of an HTTP/2 client is whole. */
const SETTINGS = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]);
const SETTINGS_TYPE = 4;
const REQUEST = 'POST /get HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: 0\r\n\r\n';

async function start(changes: Parameters<typeof startMemoryNode>[0] = {}): Promise<MemoryNode> {
  const node = await startMemoryNode(changes);
  after(() => node.close());
  return node;
}

function request({ port }: MemoryNode, path: string, init?: RequestInit): Promise<Response> {
  return fetch(`http://127.0.0.1:${port}${path}`, init);
}

/** One gRPC call over a connection of its own. */
async function getOverGrpc({ port }: MemoryNode, key: string): Promise<string> {
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure());
  const { path, requestSerialize, responseDeserialize } = toMethodDefinition(KV, KV.methods.get);
  try {
    return await new Promise((resolve, reject) => {
      const request = { key: Buffer.from(key) };
      client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, (error, got) =>
        error === null ? resolve(Buffer.from(got?.value ?? []).toString()) : reject(error),
      );
    });
  } finally {
    client.close();
  }
}

/** Sends the parts one by one, so that the server reads each before the next one comes. */
async function sendInParts(node: MemoryNode, parts: readonly (string | Buffer)[]) {
  const socket = connect({ host: '127.0.0.1', port: node.port, noDelay: true });
  const received: Buffer[] = [];
  socket.on('data', (chunk: Buffer) => received.push(chunk));
  socket.on('error', () => {}); // What the server refuses it may reset.
  await once(socket, 'connect');
  for (const part of parts) {
    socket.write(part);
    await request(node, '/livez');
  }
  return { socket, received: () => Buffer.concat(received) };
}

test('one port serves HTTP/1, gRPC and the client library', async () => {
  const node = await start();
  await using client = await connectClient({ endpoints: [`127.0.0.1:${node.port}`] });
  await request(node, '/v1/kv/a', { method: 'PUT', body: 'value' });
  const values = await Promise.all([
    getOverGrpc(node, 'a'),
    request(node, '/v1/kv/a').then((answer) => answer.text()),
    client.get('a').then((item) => item?.text),
    getOverGrpc(node, 'a'),
  ]);
  assert.deepEqual(values, ['value', 'value', 'value', 'value']);
});

test('first bytes that arrive in pieces are reassembled without loss', async () => {
  const node = await start();
  const greeting = Buffer.concat([Buffer.from(PREFACE), SETTINGS]);
  for (const cuts of [[1], [3, 4], [23], [24], [24, 28], [1, 2, 3, 14, 23, 30]]) {
    const parts = [0, ...cuts].map((from, index) => greeting.subarray(from, cuts[index]));
    const { socket, received } = await sendInParts(node, parts);
    while (received().length < SETTINGS.length) await once(socket, 'data');
    assert.equal(received()[3], SETTINGS_TYPE, `cut at ${cuts}`);
    socket.destroy();
  }
  for (const cut of [1, 2, 9, 23, 24]) {
    const parts = [FRAMES_PREFACE.subarray(0, cut), FRAMES_PREFACE.subarray(cut)];
    const { socket, received } = await sendInParts(node, parts);
    while (received().length < FRAMES_PREFACE.length) await once(socket, 'data');
    assert.deepEqual(received(), FRAMES_PREFACE, `cut at ${cut}`);
    socket.destroy();
  }
  for (const cut of [1, 2, 10]) {
    const parts = [REQUEST.slice(0, cut), REQUEST.slice(cut)];
    const { socket, received } = await sendInParts(node, parts);
    if (!socket.closed) await once(socket, 'close');
    assert.match(received().toString(), /^HTTP\/1.1 405 /, `cut at ${cut}`);
  }
});

test('a connection that only begins like HTTP/2 gets an error, and others are served', async () => {
  const node = await start();
  for (const [parts, answer] of [
    [['PRI * HTTP/2.0\r\n\r\nXX'], /^HTTP\/1.1 400 .*"code":"INVALID_ARGUMENT"/s],
    [['PRI', ' * HTTP/1.1\r\nHost: x\r\n\r\n'], /^HTTP\/1.1 400 /],
    [['\u0016\u0003\u0001'], /^HTTP\/1.1 400 /],
    // A frame that is larger than any may be.
    [[PREFACE, Buffer.alloc(4096, 0xff)], /./s],
  ] as const) {
    const { socket, received } = await sendInParts(node, parts);
    if (!socket.closed) await once(socket, 'close');
    assert.match(received().toString('latin1'), answer);
  }
  const { socket, received } = await sendInParts(node, ['PRI * HT']);
  socket.end();
  await once(socket, 'close');
  assert.equal(received().length, 0);
  assert.equal(await getOverGrpc(node, 'a'), '');
});

test('a connection that does not complete a preface in time is handed to HTTP/1', async () => {
  const clock = new ManualClock();
  const node = await start({ httpClock: clock });
  const silent = await sendInParts(node, ['']);
  const slow = await sendInParts(node, ['PRI * HTTP']);
  const half = await sendInParts(node, [FRAMES_PREFACE.subarray(0, 12)]);
  clock.advance(5_000);
  silent.socket.write(REQUEST);
  slow.socket.write('/2.0\r\n\r\nSM\r\n\r\n');
  await Promise.all(
    [silent, slow, half].map(({ socket }) => socket.closed || once(socket, 'close')),
  );
  assert.match(silent.received().toString(), /^HTTP\/1.1 405 /);
  assert.match(slow.received().toString(), /^HTTP\/1.1 400 /);
  assert.match(half.received().toString(), /^HTTP\/1.1 400 /);
});

test('connections of both protocols count towards the limit, and an excess one is closed', async () => {
  const { port } = await start({ limits: { connectionsMax: 2 } });
  const grpc = connect(port, '127.0.0.1').on('error', () => {});
  grpc.write(Buffer.concat([Buffer.from(PREFACE), SETTINGS]));
  await once(grpc, 'data');
  const silent = connect(port, '127.0.0.1');
  await once(silent, 'connect');
  const third = connect(port, '127.0.0.1').on('error', () => {});
  await once(third, 'close');
  assert.ok(!grpc.closed && !silent.closed);
  grpc.destroy();
  silent.destroy();
});

test('close() waits for HTTP/1 but not for gRPC, whose calls continue', async () => {
  // On this clock the time for closing never runs out.
  const node = await start({ httpClock: new ManualClock() });
  const silent = await sendInParts(node, ['']);
  const releaseHttp = node.kv.stall();
  const httpArrived = node.kv.nextCall();
  const overHttp = request(node, '/v1/kv/a', { method: 'PUT', body: 'x' });
  await httpArrived;
  const releaseGrpc = node.kv.stall();
  const grpcArrived = node.kv.nextCall();
  const overGrpc = getOverGrpc(node, 'a');
  await grpcArrived;
  let isClosed = false;
  const closed = node.http.close().then(() => {
    isClosed = true;
  });
  await once(silent.socket, 'close');
  assert.equal(isClosed, false);
  releaseHttp();
  assert.equal((await overHttp).status, 201);
  await closed;
  releaseGrpc();
  assert.equal(await overGrpc, 'x');
});
