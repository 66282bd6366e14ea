// The limits on gRPC and native connections that have shown no permissions, over real sockets.

import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { type ClientHttp2Session, connect, type OutgoingHttpHeaders } from 'node:http2';
import { after, test } from 'node:test';
import { status } from '@grpc/grpc-js';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import type { TestCredentials } from '../../../src/lib/tls/testing/test-authority.ts';
import { NOOP_EVENTS } from '../../../src/lib/wire/streams/link.ts';
import { TcpWire } from '../../../src/node/core/transport/tcp-wire.ts';
import { until } from '../../harness/until.ts';
import { authority, onPrefix, openStream, startAuthNode } from './auth-node.ts';
import { authenticate, type StreamRequest } from './operation-stream.ts';

const OPERATE = '/matrixkv.v1.Operations/Operate';
const EXCHANGE = '/matrixkv.v1.Peer/Exchange';
const WATCH = '/grpc.health.v1.Health/Watch';
const REFLECT = '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo';
const PUT_RPC = '/matrixkv.v1.KV/Put';
const PUT: StreamRequest = { case: 'put', value: { key: utf8('k'), value: utf8('v') } };
const EMPTY_MESSAGE = Buffer.alloc(5);
const PADDING = { 'x-padding': 'x'.repeat(50_000) };
const CLOSING = { what: 'the node closes the connection', withinMs: 20_000 };
/** Room for 15 streams with the padding. */
const anonymousLimits = { connectionsMax: 4, streamBytesMax: 1024 * 1024 };

function dial(address: string, files?: TestCredentials): ClientHttp2Session {
  const session = connect(`https://${address}`, { ...files, ca: authority.cert });
  after(() => session.destroy());
  return session.on('error', () => {});
}

function call(session: ClientHttp2Session, path: string, headers: OutgoingHttpHeaders = {}) {
  const grpc = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' };
  return session.request({ ...grpc, ...headers }).on('error', () => {});
}

function untilClosed(session: ClientHttp2Session): Promise<number> {
  return until(CLOSING, () => (session.destroyed ? '' : 'it is open'));
}

/** Opens up to 30 streams in turn, never half-closes them, and counts those that get a response. */
async function countServed(session: ClientHttp2Session, path: string): Promise<number> {
  let served = 0;
  while (served < 30 && !session.destroyed && !session.closed) {
    const stream = call(session, path, PADDING);
    stream.write(EMPTY_MESSAGE);
    const isServed = await new Promise((resolve) => {
      stream.on('response', () => resolve(true)).on('close', () => resolve(false));
    });
    if (!isServed) break;
    served += 1;
  }
  return served;
}

test('open gRPC streams without permissions are limited on both ports', async () => {
  const node = await startAuthNode({ anonymousLimits });
  const watcher = dial(node.clientAddress);
  await once(call(watcher, WATCH).end(EMPTY_MESSAGE), 'data');
  const cases = [
    [node.clientAddress, OPERATE],
    [node.peerAddress, OPERATE],
  ] as const;
  for (const [address, path] of cases) {
    const served = await countServed(dial(address), path);
    assert.ok(served > 10 && served <= 16, `${served} streams of ${path} were served`);
  }
  // The oldest connection survives, because it holds the least.
  await once(call(watcher, WATCH).end(EMPTY_MESSAGE), 'data');
});

test('a denied call closes its stream, although the client never does', async () => {
  const node = await startAuthNode({ anonymousLimits });
  assert.equal(await countServed(dial(node.clientAddress), PUT_RPC), 30);
  assert.equal(await countServed(dial(node.peerAddress), EXCHANGE), 30);
});

test('a stream stops counting when it closes', async () => {
  const session = dial((await startAuthNode({ anonymousLimits })).clientAddress);
  for (let calls = 0; calls < 30; calls += 1) {
    const check = call(session, '/grpc.health.v1.Health/Check', PADDING);
    await once(check.end(EMPTY_MESSAGE).resume(), 'close');
    assert.equal(check.rstCode, 0);
  }
});

test('a burst of streams closes its connection', async () => {
  const session = dial((await startAuthNode({ anonymousLimits })).clientAddress);
  for (let calls = 0; calls < 200; calls += 1) call(session, OPERATE).write(EMPTY_MESSAGE);
  await untilClosed(session);
});

test('a reflection client that does not read is paused, and its unread requests count', async () => {
  const node = await startAuthNode({ anonymousLimits });
  const session = dial(node.clientAddress);
  const stream = call(session, REFLECT, { authorization: `Bearer ${await node.signer.sign()}` });
  // A message of 8,003 bytes whose field 1 is a host name, which each response repeats.
  const request = Buffer.from(`\0\0\0\x1f\x43\x0a\xc0\x3e${'x'.repeat(8000)}`, 'latin1');
  // Only the node's backpressure can accumulate requests, as each waits for a round trip.
  for (let sent = 0; sent < 300 && !session.destroyed; sent += 1) {
    stream.write(request);
    await new Promise((resolve) => session.ping(resolve));
  }
  await untilClosed(session);
});

test('a stream of operations must not be compressed with --auth', async () => {
  for (const isAuth of [true, false]) {
    const session = dial((await startAuthNode({ isAuth })).peerAddress);
    const stream = call(session, OPERATE, { 'grpc-encoding': 'gzip' }).end(EMPTY_MESSAGE);
    const [headers] = await once(stream, 'response');
    assert.equal(headers['grpc-status'], isAuth ? String(status.UNIMPLEMENTED) : undefined);
  }
});

test('streams are not limited for users, for peers, or without --auth', async () => {
  const node = await startAuthNode({ anonymousLimits });
  const token = await node.addUser('alice', onPrefix('write', ''));
  const user = dial(node.clientAddress);
  await once(
    call(user, PUT_RPC, { authorization: `Bearer ${token}` }).end(EMPTY_MESSAGE),
    'response',
  );
  assert.equal(await countServed(user, OPERATE), 30);
  assert.equal(await countServed(dial(node.peerAddress, node.nodeFiles), EXCHANGE), 30);
  const open = await startAuthNode({ anonymousLimits, isAuth: false });
  assert.equal(await countServed(dial(open.clientAddress), OPERATE), 30);
});

test('a new connection evicts the oldest one that has shown no permissions', async () => {
  const node = await startAuthNode({ anonymousLimits });
  const token = await node.addUser('alice', onPrefix('write', ''));
  const kinds = node.addresses.flatMap((address) =>
    (['native', 'grpc'] as const).map((protocol) => () => openStream(address, { protocol })),
  );
  const openAll = async (request: StreamRequest) => {
    const streams = [];
    for (const open of kinds) {
      const stream = open();
      await stream.send(request);
      streams.push(stream);
    }
    return streams;
  };
  const dialer = new TcpWire({ clock: new SystemClock(), security: node.security.tls });
  after(() => dialer.close());
  const events = new EventEmitter();
  const peer = dialer.openExchange(
    { address: node.peerAddress },
    {
      ...NOOP_EVENTS,
      onEnd: () => events.emit('end'),
      onClose: (error) => events.emit('close', error),
    },
  );
  const peerClosed = once(events, 'close');
  // The node responds to a peer's first frame by ending its side of the stream.
  peer.write({});
  await once(events, 'end');
  const users = await openAll(authenticate(token));
  const oldest = await openAll(PUT);
  const newest = await openAll(PUT);
  await until(CLOSING, () => (oldest.every(({ isClosed }) => isClosed) ? '' : 'one is open'));
  for (const stream of [...users, ...newest]) {
    assert.deepEqual(await stream.send(authenticate(token), PUT), ['OK', 'OK']);
  }
  peer.end();
  assert.deepEqual(await peerClosed, [undefined]);
});
