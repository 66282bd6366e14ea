// TLS on both ports of a node and between nodes, over real sockets. The keys are in memory.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp } from 'node:fs/promises';
import { request } from 'node:https';
import { type AddressInfo, connect as connectPlain, type Socket } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, test } from 'node:test';
import {
  type ConnectionOptions,
  connect,
  createSecureContext,
  createServer,
  type TLSSocket,
} from 'node:tls';
import { Client, credentials, type ServiceError, status } from '@grpc/grpc-js';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import type { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { NO_ID } from '../../../src/lib/kernel/ids.ts';
import { type Fields, NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import { Pacer } from '../../../src/lib/kernel/pacer.ts';
import { SeededRandom } from '../../../src/lib/kernel/random.ts';
import { CredentialStore } from '../../../src/lib/tls/credential-store.ts';
import {
  DAY_MS,
  TestAuthority,
  type TestCredentials,
  writeTlsDirectory,
} from '../../../src/lib/tls/testing/test-authority.ts';
import { KV } from '../../../src/lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { Peer } from '../../../src/lib/wire/gen/matrixkv/v1/transport_pb.ts';
import { toMethodDefinition } from '../../../src/lib/wire/grpc/grpc.ts';
import { type Link, type LinkEvents, NOOP_EVENTS } from '../../../src/lib/wire/streams/link.ts';
import { connectTls } from '../../../src/lib/wire/tcp/connector.ts';
import { dialTcp, toStreamMethod } from '../../../src/lib/wire/tcp/tcp-streams.ts';
import { GrpcWire } from '../../../src/node/core/transport/grpc-wire.ts';
import { NodeTransport } from '../../../src/node/core/transport/node-transport.ts';
import { TcpWire } from '../../../src/node/core/transport/tcp-wire.ts';
import type { Wire } from '../../../src/node/core/transport/wire-port.ts';
import { startMemoryNode } from '../../../src/node/server/testing/memory-node.ts';
import { ManualClock } from '../../../src/node/server/testing/memory-services.ts';
import { NodeTls } from '../../../src/node/server/tls/node-tls.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { eventually } from '../../harness/until.ts';

const URI = 'matrixkv://demo/node';
const TLS_REQUIRED = /This port accepts only TLS: use https:\/\/.*--tls-dir for mkv/;
const system = new SystemClock();
const [authority, other] = await Promise.all([
  TestAuthority.create(),
  TestAuthority.create('other'),
]);
const good = await authority.issue(URI);
const { ca } = good;
const root = await makeDirectory();
after(() => removeDirectory(root));

/** Certificates that must not pass as a node of `demo`, with the expected reason. */
const IMPOSTORS: readonly (readonly [TestCredentials, RegExp])[] = [
  [await authority.issue('matrixkv://prod/node'), /is for matrixkv:\/\/prod\/node, but a node of/],
  [await authority.issue('matrixkv://demo/user/alice'), /is for matrixkv:\/\/demo\/user\/alice/],
  [await authority.issue('matrixkv://demo/admin'), /is for matrixkv:\/\/demo\/admin/],
  [await authority.issue('matrixkv://demo/monitor'), /is for matrixkv:\/\/demo\/monitor/],
  [await authority.issue(`spiffe://x, URI:${URI}`), /has no matrixkv:\/\/ URI/],
  [await authority.issue(URI, { notAfter: Date.now() - 1000 }), /Certificate expired at/],
  [await authority.issue(URI, { notBefore: Date.now() + DAY_MS / 2 }), /is not valid before/],
  [{ ...(await other.issue(URI)), ca }, /"CN=other", which is not a trusted authority: use a cert/],
];

/** Ends each peer stream at its first frame. */
function endAtFirstFrame(link: Link<object>): LinkEvents<unknown> {
  return { ...NOOP_EVENTS, onFrame: () => link.end() };
}

/** The timers of its TLS layer run only when the test advances `clock`. */
async function startNode(mode: 'prefer' | 'require', files = good) {
  const directory = await mkdtemp(join(root, 'node-'));
  await writeTlsDirectory(directory, files);
  const clock = new ManualClock();
  clock.advance(Date.now());
  const warnings: string[] = [];
  const warn = (fields: Fields): unknown => warnings.push(String(fields['reason']));
  const observer = { ...NOOP_OBSERVER, log: { ...NOOP_OBSERVER.log, warn } };
  const options = { clusterId: 'demo', name: 'node0', directory, clock, log: observer.log };
  const store = await CredentialStore.open(options);
  const tls = new NodeTls({ ...options, mode, store, observer, threadMs: () => 0 });
  const peerStreams: Link<object>[] = [];
  const onPeerStream = (link: Link<object>): LinkEvents<unknown> => {
    peerStreams.push(link);
    return endAtFirstFrame(link);
  };
  const node = await startMemoryNode({ tls, onPeerStream });
  const wire = new TcpWire({ clock: system, security: tls });
  after(() => Promise.all([wire.close(), node.close()]));
  const clientAddress = `127.0.0.1:${node.port}`;
  return { ...node, tls, store, directory, clock, warnings, peerStreams, wire, clientAddress };
}

/** How a stream ends after one frame: `served`, or the error. */
function endOf(open: (events: LinkEvents<unknown>) => Link<object>): Promise<string> {
  return new Promise((resolve) => {
    const onClose = (error?: MatrixError): void => resolve(error?.message ?? 'served');
    const link = open({ ...NOOP_EVENTS, onEnd: () => link.end(), onClose });
    link.write({});
  });
}

function exchange(wire: Wire, address: string): Promise<string> {
  return endOf((events) => wire.openExchange({ address, lane: 'control' }, events));
}

/** Calls the peer service over the native protocol, with any certificate or none. */
function exchangeAs(files: Partial<TestCredentials>, address: string): Promise<string> {
  const options = { secureContext: createSecureContext(files) };
  return endOf((events) =>
    dialTcp(
      {
        address,
        clock: system,
        prefaceTimeoutMs: 60_000,
        stream: toStreamMethod(Peer, Peer.methods.exchange),
        connect: (place, signal) => connectTls(place, { options, signal, verify: () => undefined }),
        dialGrpc: () => assert.fail('The node did not respond in the native protocol'),
      },
      events,
    ),
  );
}

/** A plain grpc-js client. It uses TLS if it has `files`. */
function grpcClient(address: string, files?: Partial<TestCredentials>): Client {
  const secure = files && credentials.createFromSecureContext(createSecureContext(files));
  const options = { 'grpc.ssl_target_name_override': 'localhost', 'grpc.enable_http_proxy': 0 };
  return new Client(address, secure ?? credentials.createInsecure(), options);
}

function grpcPut(client: Client, value = Buffer.from('v')): Promise<ServiceError | null> {
  const { path, requestSerialize, responseDeserialize } = toMethodDefinition(KV, KV.methods.put);
  const put = { key: Buffer.from('k'), value };
  return new Promise<ServiceError | null>((resolve) => {
    client.makeUnaryRequest(path, requestSerialize, responseDeserialize, put, resolve);
  }).finally(() => client.close());
}

async function grpcExchange(client: Client): Promise<{ code: number; details: string }> {
  const method = toMethodDefinition(Peer, Peer.methods.exchange);
  const { path, requestSerialize, responseDeserialize } = method;
  const call = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
  call.on('error', () => {}).resume();
  call.write({});
  return await new Promise<{ code: number; details: string }>((resolve) => {
    call.on('status', resolve);
  }).finally(() => client.close());
}

function portOf(address: string): number {
  return Number(address.split(':')[1]);
}

async function openTls(address: string, options: ConnectionOptions = {}): Promise<TLSSocket> {
  const socket = connect({ host: '127.0.0.1', port: portOf(address), ca, ...options });
  after(() => socket.destroy());
  await once(socket, 'secureConnect');
  return socket.on('error', () => {});
}

test('HTTPS carries large values on the fast path and in node:http, and frees the budget', async () => {
  const { port, admission } = await startNode('require');
  const value = 'abcdefg'.repeat(140_000);
  const send = async (method: string, headers = {}, body = ''): Promise<string> => {
    const target = { host: '127.0.0.1', port, path: '/v1/kv/k', ca, agent: false };
    const [response] = await once(request({ ...target, method, headers }).end(body), 'response');
    assert.ok([200, 201].includes(response.statusCode));
    return await text(response);
  };
  for (const headers of [{ connection: 'keep-alive' }, { 'transfer-encoding': 'chunked' }]) {
    const written = `${Object.keys(headers)}${value}`;
    await send('PUT', headers, written);
    assert.ok((await send('GET', headers)) === written);
  }
  await eventually(
    'the budget is free',
    () => admission.requestBytes + admission.responseBytes === 0,
  );
});

test('pipelined requests are served after the client has half-closed the TLS connection', async () => {
  const socket = await openTls((await startNode('require')).clientAddress);
  const put = 'PUT /v1/kv/k HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\n\r\nvalue';
  socket.end(`${put}GET /v1/kv/k HTTP/1.1\r\nHost: localhost\r\n\r\n`);
  assert.match(await text(socket), /^HTTP\/1.1 201.*HTTP\/1.1 200.*value$/s);
});

test('the first bytes select the protocol, with or without ALPN', async () => {
  const { clientAddress } = await startNode('require');
  const browser = await openTls(clientAddress, { ALPNProtocols: ['h2', 'http/1.1'] });
  assert.deepEqual([browser.alpnProtocol, browser.getProtocol()], ['http/1.1', 'TLSv1.3']);
  const bare = await openTls(clientAddress);
  bare.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
  const [settings] = await once(bare, 'data');
  assert.equal(settings[3], 4, 'The first frame is SETTINGS');
  await assert.rejects(openTls(clientAddress, { maxVersion: 'TLSv1.2' }), /protocol version/);
});

test('grpc-js needs no certificate on either port', async () => {
  const { clientAddress, peerAddress } = await startNode('require');
  for (const address of [clientAddress, peerAddress]) {
    assert.equal(await grpcPut(grpcClient(address, { ca }), Buffer.alloc(1_000_000)), null);
  }
});

test('require rejects plain text in the protocol of the caller, and prefer serves it', async () => {
  const [strict, lenient] = [await startNode('require'), await startNode('prefer')];
  const plain = new TcpWire({ clock: system });
  for (const address of [strict.clientAddress, strict.peerAddress]) {
    const response = await fetch(`http://${address}/v1/kv/k`, { method: 'PUT', body: 'v' });
    assert.equal(response.status, 400);
    assert.match(await response.text(), /accepts only TLS.*"code":"UNSUPPORTED"/);
    const error = await grpcPut(grpcClient(address));
    assert.equal(error?.code, status.UNAUTHENTICATED);
    assert.match(error.details, TLS_REQUIRED);
    assert.match(await exchange(plain, address), /^\[UNSUPPORTED\] This port accepts only TLS/);
    assert.match(await exchange(new GrpcWire({ clock: system }), address), TLS_REQUIRED);
  }
  assert.deepEqual([strict.peerStreams.length, strict.warnings.length], [0, 1]);
  const read = await openTls(strict.clientAddress);
  read.write('GET /v1/kv/k HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n');
  assert.match(await text(read), /^HTTP\/1.1 404/);

  assert.equal(await exchange(plain, lenient.peerAddress), 'served');
  assert.equal(await exchange(new GrpcWire({ clock: system }), lenient.peerAddress), 'served');
  assert.equal((await fetch(`http://${lenient.clientAddress}/livez`)).status, 200);
  assert.match(lenient.tls.health().warning ?? '', /not encrypted/);
});

test('a node without TLS names the peer that requires it, and the flag', async () => {
  const { peerAddress } = await startNode('require');
  const transport = new NodeTransport({
    wire: new TcpWire({ clock: system }),
    clock: system,
    random: new SeededRandom(1),
    observer: NOOP_OBSERVER,
    clusterId: 'demo',
    listenAddress: '127.0.0.1:0',
    address: 'n1',
  });
  after(() => transport.close());
  const request = { case: 'cluster', value: {} } as const;
  await assert.rejects(
    transport.call(peerAddress, { request }, { toStoreId: NO_ID, deadline: system.now() + 60_000 }),
    {
      code: 'UNSUPPORTED',
      text: `The node at ${peerAddress} accepts only TLS: start this node with --tls-dir`,
    },
  );
});

test('the peer service rejects every certificate but that of a node of the cluster', async () => {
  const { peerAddress, clientAddress, peerStreams, warnings } = await startNode('prefer');
  for (const [files, reason] of [...IMPOSTORS, [{ ca }, /No certificate was presented/] as const]) {
    assert.match(await exchangeAs(files, peerAddress), reason);
    const { code, details } = await grpcExchange(grpcClient(peerAddress, files));
    assert.equal(code, status.UNAUTHENTICATED);
    assert.match(details, reason);
    assert.equal(warnings.filter((warning) => reason.test(warning)).length, 1);
    assert.match(await exchangeAs(files, clientAddress), /This is a client port/);
  }
  assert.match(await exchangeAs(good, clientAddress), /This is a client port/);
  assert.equal((await grpcExchange(grpcClient(clientAddress, good))).code, status.UNIMPLEMENTED);
  assert.equal(peerStreams.length, 0);

  assert.equal(await exchangeAs(good, peerAddress), 'served');
  assert.equal((await grpcExchange(grpcClient(peerAddress, good))).code, status.OK);
});

test('a gRPC peer call that is reset in its first packet is not served, and crashes nothing', async () => {
  const { peerAddress, peerStreams } = await startNode('require');
  const { path } = toMethodDefinition(Peer, Peer.methods.exchange);
  const frame = (type: number, flags: number, body: string): string =>
    `\0\0${String.fromCharCode(body.length, type, flags)}\0\0\0\x01${body}`;
  // HPACK: POST and https by index, then :authority, :path and content-type with literal values.
  const literal = (value: string): string => `${String.fromCharCode(value.length)}${value}`;
  const headers = `\x83\x87\x01${literal('a')}\x04${literal(path)}\x0f\x10${literal('application/grpc')}`;
  const preface = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0';
  const socket = await openTls(peerAddress);
  socket.write(`${preface}${frame(1, 4, headers)}${frame(3, 0, '\0\0\0\x08')}`, 'latin1');
  await once(socket, 'data');
  assert.equal(await exchangeAs(good, peerAddress), 'served');
  assert.equal(peerStreams.length, 1);
});

test('a session is never resumed', async () => {
  const { peerAddress } = await startNode('require');
  const first = connect({ host: '127.0.0.1', port: portOf(peerAddress), ...good });
  const [session] = await once(first, 'session');
  first.destroy();
  assert.equal((await openTls(peerAddress, { ...good, session })).isSessionReused(), false);
});

/** A TLS server that is no node: it records its input, and closes at the first bytes. */
async function startTlsServer(files: TestCredentials) {
  const seen = { connections: 0, received: '' };
  const server = createServer(files, (socket) => {
    socket.on('error', () => {});
    socket.on('data', (chunk) => {
      seen.received += chunk;
      socket.end('no');
    });
  });
  server.on('connection', () => {
    seen.connections += 1;
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  // A server that listens on a TCP port always returns an AddressInfo.
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { seen, address, close: () => new Promise((resolve) => server.close(resolve)) };
}

test('a node in prefer mode sends nothing to a bad certificate, and does not fall back', async () => {
  const { wire, warnings } = await startNode('prefer');
  for (const [files, reason] of IMPOSTORS) {
    const { seen, address, close } = await startTlsServer(files);
    const end = await exchange(wire, address);
    await close();
    assert.match(end, reason);
    assert.match(warnings.at(-1) ?? '', reason);
    assert.deepEqual(seen, { connections: 1, received: '' });
  }
});

test('the gRPC fallback does not downgrade a TLS connection', async () => {
  const { wire } = await startNode('prefer');
  const { seen, address, close } = await startTlsServer(good);
  const end = await exchange(wire, address);
  await close();
  assert.match(end, /did not respond as a node over TLS/);
  assert.equal(seen.connections, 1);
});

test('only prefer falls back to a node without TLS, and host names are ignored', async () => {
  const [strict, lenient] = [await startNode('require'), await startNode('prefer')];
  for (const old of [new TcpWire({ clock: system }), new GrpcWire({ clock: system })]) {
    after(() => old.close());
    const serve = endAtFirstFrame;
    const acceptor = { onExchange: serve, onSnapshot: serve, onOperations: serve };
    const address = await old.listen('127.0.0.1:0', acceptor);
    assert.equal(await exchange(lenient.wire, address), 'served');
    assert.match(await exchange(strict.wire, address), /The node does not accept TLS/);
  }
  const moved = await startNode('require', await authority.issue(URI, { hosts: ['elsewhere'] }));
  assert.equal(await exchange(lenient.wire, moved.peerAddress), 'served');
});

/** Opens peer streams from one node to another, and returns how many have closed. */
async function openStreams(
  from: Awaited<ReturnType<typeof startNode>>,
  to: typeof from,
): Promise<() => number> {
  let closed = 0;
  const onClose = (): void => {
    closed += 1;
  };
  const count = to.peerStreams.length + 2;
  from.wire.openExchange({ address: to.peerAddress }, { ...NOOP_EVENTS, onClose });
  from.wire.openSnapshot({ address: to.peerAddress }, { ...NOOP_EVENTS, onClose });
  await eventually('the streams are open', () => to.peerStreams.length === count);
  return () => closed;
}

test('the periodic reload closes the connections of a removed authority one at a time', async () => {
  const both = ca + other.cert;
  const node = await startNode('require', { ...good, ca: both });
  const peer = await startNode('require', { ...(await other.issue(URI)), ca: both });
  const closed = await openStreams(peer, node);
  await writeTlsDirectory(node.directory, good);
  node.clock.advance(2_000);
  await eventually('the files are reloaded', () => node.store.current.authorities.length === 1);
  assert.equal(closed(), 0);
  node.clock.advance(500);
  await eventually('one stream closes', () => closed() > 0);
  assert.match(await exchange(peer.wire, node.peerAddress), /not a trusted authority/);
  assert.equal(closed(), 1);
  node.clock.advance(500);
  await eventually('both streams close', () => closed() === 2);
});

test('a node closes the connections that it dialed when the certificate of the peer expires', async () => {
  const node = await startNode('require');
  const peer = await startNode('require');
  const closed = await openStreams(node, peer);
  assert.equal(node.tls.health().warning, undefined);
  node.clock.advance(0.9 * DAY_MS);
  assert.match(node.tls.health().warning ?? '', /^the certificate expires at/);
  node.clock.advance(0.2 * DAY_MS);
  assert.match(node.tls.health().warning ?? '', /^the certificate expired at/);
  await eventually('one stream closes', () => closed() === 1);
  node.clock.advance(500);
  await eventually('both streams close', () => closed() === 2);
});

test('a node warns if its authority expires before its certificate', async () => {
  const files = await authority.issue(URI, { notAfter: Date.now() + 365 * DAY_MS });
  const node = await startNode('require', { ...files, ca: other.cert + ca });
  assert.equal(node.tls.health().warning, undefined);
  node.clock.advance(20 * DAY_MS);
  assert.match(node.tls.health().warning ?? '', /^the authority expires at/);
});

test('a stalled handshake is closed at its timeout, and at shutdown', async () => {
  const node = await startNode('require');
  const stall = async (address: string) => {
    const socket = connectPlain(portOf(address), '127.0.0.1').on('error', () => {});
    await new Promise((resolve) => socket.resume().write(Buffer.of(0x16, 3, 1), resolve));
    // The node has read those bytes by the time it completes a later handshake.
    await openTls(address);
    return socket;
  };
  const early = await stall(node.peerAddress);
  node.clock.advance(10_000);
  await eventually('the handshake times out', () => early.destroyed);
  assert.deepEqual(node.warnings, ['The client did not complete the handshake in time']);
  const late = [await stall(node.peerAddress), await stall(node.clientAddress)];
  await node.close();
  await eventually('the handshakes are closed', () => late.every(({ destroyed }) => destroyed));
});

test('a burst of clients is spread over iterations of the event loop, and delays no peer', async (t) => {
  const run = t.mock.method(Pacer.prototype, 'run');
  const node = await startNode('require');
  const held = node.clock.holdSoon();
  let connected = 0;
  const open = (): TLSSocket => {
    const socket = connect({ host: '127.0.0.1', port: node.port, ca }, () => {
      connected += 1;
    });
    after(() => socket.destroy());
    return socket.on('error', () => {});
  };
  const iterate = (): void => {
    for (const callback of held.splice(0)) callback();
  };
  const clients = Array.from({ length: 40 }, open);
  await eventually('all clients wait', () => run.mock.callCount() === 40);
  iterate();
  iterate();
  await eventually('the first clients have connected', () => connected >= 16);
  // A client that resets its connection while it waits must not stop the node.
  const leaving = connectPlain(node.port, '127.0.0.1').on('error', () => {});
  leaving.write(Uint8Array.of(0x16));
  assert.equal(await exchangeAs(good, node.peerAddress), 'served');
  leaving.resetAndDestroy();
  assert.equal(await exchangeAs(good, node.peerAddress), 'served');
  assert.equal(connected, 16);
  await eventually('all clients have connected', () => {
    iterate();
    return connected === 40;
  });
  for (const client of clients) client.write('GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n');
  assert.equal(await exchangeAs(good, node.peerAddress), 'served');
  await eventually('all clients have a response', () => {
    iterate();
    return clients.every(({ readableLength }) => readableLength > 0);
  });
});

test('a probe overtakes the clients that return after a failover, also on a starved node', {
  skip: process.platform !== 'linux' && 'needs a second loopback address',
}, async () => {
  const node = await startNode('require');
  let connected = 0;
  const open = (localAddress: string): TLSSocket => {
    const socket = connect({ host: '127.0.0.1', port: node.port, ca, ...{ localAddress } });
    after(() => socket.destroy());
    return socket.on('error', () => {}).once('secureConnect', () => (connected += 1));
  };
  for (let count = 0; count < 300; count += 1) open('127.0.0.1');
  const probe = open('127.0.0.2');
  probe.write('GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n');
  // The process waits for a core in every iteration of its event loop.
  const starve = (): void => {
    node.clock.advance(20);
    if (probe.bytesRead === 0 && !probe.destroyed) setImmediate(starve);
  };
  starve();
  await once(probe, 'data');
  assert.ok(connected < 150, `The probe has waited for ${connected} clients`);
  await eventually('all clients have connected', () => connected === 301);
});

test("the node's own stall does not time out a handshake", async () => {
  const node = await startNode('require');
  const socket = connectPlain(portOf(node.clientAddress), '127.0.0.1').on('error', () => {});
  await new Promise((resolve) => socket.resume().write(Buffer.of(0x16, 3, 1), resolve));
  await openTls(node.clientAddress);
  node.clock.advance(15_000);
  assert.deepEqual(node.warnings, []);
  socket.destroy();
});

test('a new handshake replaces the oldest one at the limit', async () => {
  const node = await startNode('require');
  const stalled: Socket[] = [];
  while (stalled.length < 1024) {
    const socket = connectPlain(portOf(node.peerAddress), '127.0.0.1').on('error', () => {});
    await new Promise((resolve) => socket.resume().write(Buffer.of(0x16), resolve));
    stalled.push(socket);
  }
  await openTls(node.peerAddress);
  await eventually('a handshake is closed', () => stalled.some(({ destroyed }) => destroyed));
  assert.deepEqual(node.warnings, ['Too many handshakes are in progress']);
});
