import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { type AddressInfo, connect, createServer } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import type { handleUnaryCall } from '@grpc/grpc-js';
import { SystemClock } from '../../kernel/clock.ts';
import { KV } from '../gen/matrixkv/v1/kv_pb.ts';
import { detectProtocol } from '../tcp/first-bytes.ts';
import { toServiceDefinition } from './grpc.ts';
import { GrpcHost } from './grpc-host.ts';

const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0';
const [DATA, HEADERS, RST_STREAM] = [0, 1, 3];
const [END_STREAM, END_HEADERS] = [1, 4];
const PING = '\0\0\x08\x06\0\0\0\0\0pingping';
const [INTERNAL_ERROR, CANCEL] = ['\0\0\0\x02', '\0\0\0\x08'];

/** A short frame of stream 1. */
function frame(type: number, flags: number, body: string): string {
  return `\0\0${String.fromCharCode(body.length, type, flags)}\0\0\0\x01${body}`;
}

test('an invalid call that is reset in the first packet does not crash the server', async (context) => {
  const host = new GrpcHost({});
  const server = createServer((socket) =>
    detectProtocol(socket, {
      clock: new SystemClock(),
      idleTimeoutMs: 60_000,
      decide: () => host.accept(socket),
    }),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => host.close().then(() => server.close()));
  // HPACK: POST http://a/, first without a content type, then as a call of an unknown method.
  const post = '\x83\x86\x01\x01a\x84';
  for (const headers of [post, `${post}\x0f\x10\x10application/grpc`]) {
    for (const code of [INTERNAL_ERROR, CANCEL]) {
      const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
      context.after(() => socket.destroy());
      const call = frame(HEADERS, END_HEADERS, headers) + frame(RST_STREAM, 0, code);
      socket.write(PREFACE + call, 'latin1');
      const [settings] = await once(socket, 'data');
      socket.destroy();
      assert.equal(settings[3], 4, 'The first frame is SETTINGS');
    }
  }
});

test('keepalive pings continue after GOAWAY, so that an open call can take its time', async (context) => {
  const host = new GrpcHost({ 'grpc.keepalive_time_ms': 1, 'grpc.keepalive_timeout_ms': 60_000 });
  const get: handleUnaryCall<object, object> = (_, respond) => {
    host.drain(60_000);
    session.once('goaway', async () => {
      for (let pings = 0; pings < 3; pings += 1) await once(session, 'ping');
      respond(null, {});
    });
  };
  host.addService(toServiceDefinition(KV), { get });
  const server = createServer((socket) => host.accept(socket));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => host.close().then(() => server.close()));
  const session = connectHttp2(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  context.after(() => session.destroy());
  const path = `/${KV.typeName}/Get`;
  const call = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
  });
  let status: unknown;
  call.on('trailers', (trailers) => {
    status = trailers['grpc-status'];
  });
  await once(call.end(Buffer.alloc(5)).resume(), 'close');
  assert.equal(status, '0');
});

test('a close right after the last call still sends its status', async (context) => {
  const host = new GrpcHost({});
  const get: handleUnaryCall<object, object> = (_, respond) => respond(null, {});
  host.addService(toServiceDefinition(KV), { get }, ({ stream }) => {
    // The server then encodes the trailers while it handles the ping.
    stream.on('wantTrailers', () => setImmediate(() => socket.write(PING, 'latin1')));
    stream.on('close', () => void host.close());
    return undefined;
  });
  const server = createServer((connection) => host.accept(connection));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => server.close());
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1').setNoDelay();
  const path = `/${KV.typeName}/Get`;
  const headers = `\x83\x86\x01\x01a\x04${String.fromCharCode(path.length)}${path}\x0f\x10\x10application/grpc`;
  const call = frame(HEADERS, END_HEADERS, headers) + frame(DATA, END_STREAM, '\0\0\0\0\0');
  socket.write(PREFACE + call, 'latin1');
  const trailers = frame(HEADERS, END_HEADERS | END_STREAM, '').slice(3);
  assert.ok((await buffer(socket)).includes(trailers, 0, 'latin1'));
});

test('a connection ends after GOAWAY although the client never closes it', async (context) => {
  const host = new GrpcHost({ 'grpc.keepalive_time_ms': 60_000, 'grpc.keepalive_timeout_ms': 10 });
  host.onSession((session) => session.once('remoteSettings', () => session.close()));
  const server = createServer((connection) => host.accept(connection));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => host.close().then(() => server.close()));
  const { port } = server.address() as AddressInfo;
  const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true });
  context.after(() => socket.destroy());
  socket.write(PREFACE, 'latin1');
  const [accepted] = await once(server, 'connection');
  await once(accepted, 'close');
});
