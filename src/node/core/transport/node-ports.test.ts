// The two ports of a node, one for other nodes and one for users, and all that is spoken there.
// Real sockets, and clients that know nothing of grpc-js where that matters.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type ClientHttp2Session, connect } from 'node:http2';
import { after, test } from 'node:test';
import { Client, credentials } from '@grpc/grpc-js';
import { dialGrpc, dialTcpOn } from '../../../client/ports.ts';
import { SystemClock } from '../../../lib/kernel/clock.ts';
import type { MatrixError } from '../../../lib/kernel/errors.ts';
import { KV } from '../../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { toMethodDefinition } from '../../../lib/wire/grpc/grpc.ts';
import type { Method } from '../../../lib/wire/protobuf/service.ts';
import { type Link, type LinkEvents, NOOP_EVENTS } from '../../../lib/wire/streams/link.ts';
import { SharedPort } from '../../server/shared-port.ts';
import { addMemoryServices } from '../../server/testing/memory-services.ts';
import { GrpcWire } from './grpc-wire.ts';
import { TcpWire } from './tcp-wire.ts';

const MIB = 1024 * 1024;
const clock = new SystemClock();

/** The addresses of a node that ends each stream in order at its first frame. */
async function start(): Promise<{ nodes: string; users: string }> {
  const closers: (() => Promise<void>)[] = [];
  const wire = new TcpWire({
    clock,
    addServices: (host) => {
      const handle = addMemoryServices(host);
      closers.push(() => handle.close());
    },
  });
  const taken = (link: Link<object>) => ({ ...NOOP_EVENTS, onFrame: () => link.end() });
  const acceptor = { onExchange: taken, onSnapshot: taken, onOperations: taken };
  const nodes = await wire.listen('127.0.0.1:0', acceptor);
  const door = createServer();
  new SharedPort({
    server: door,
    clock,
    acceptHttp2: (connection, protocol) => wire.accept(connection, protocol),
  });
  door.listen(0, '127.0.0.1');
  await once(door, 'listening');
  after(async () => {
    for (const close of closers) await close();
    await wire.close();
    door.close();
  });
  const place = door.address();
  assert.ok(place !== null && typeof place === 'object');
  return { nodes, users: `127.0.0.1:${place.port}` };
}

/** How a stream ends after one frame: undefined when it was served. */
function endOf(
  open: (events: LinkEvents<unknown>) => Pick<Link<object>, 'write' | 'end'>,
): Promise<string | undefined> {
  return new Promise((resolve) => {
    const onClose = (error?: MatrixError): void => resolve(error?.text);
    const link = open({ ...NOOP_EVENTS, onEnd: () => link.end(), onClose });
    link.write({});
  });
}

for (const speaks of ['frames', 'gRPC alone'] as const) {
  test(`only the peer port accepts nodes, and both ports accept client libraries: ${speaks}`, async () => {
    const { nodes, users } = await start();
    const isFrames = speaks === 'frames';
    const dialler = isFrames ? new TcpWire({ clock }) : new GrpcWire({ clock });
    after(() => dialler.close());
    const dial = isFrames ? dialTcpOn(clock) : dialGrpc;
    const ends = async (address: string): Promise<(string | undefined)[]> => [
      await endOf((events) => dial(address, events)),
      await endOf((events) => dialler.openExchange({ address }, events)),
      await endOf((events) => dialler.openSnapshot({ address }, events)),
    ];
    const refusal = 'This is a client port; nodes must connect to the peer port (--listen)';
    const noAnswer = isFrames ? undefined : 'Stream ended without a response';
    assert.deepEqual(await ends(nodes), [undefined, undefined, noAnswer]);
    assert.deepEqual(await ends(users), [undefined, refusal, refusal]);
  });
}

test('both ports serve the public services from the same store', async () => {
  const { nodes, users } = await start();
  const key = Buffer.from('a');
  const written = await ask(nodes, KV.methods.put, { key, value: Buffer.from('value') });
  assert.equal(written.version, 1);
  const found = await ask(users, KV.methods.get, { key });
  assert.equal(Buffer.from(found.value ?? []).toString(), 'value');
});

async function ask<Request, Response>(
  address: string,
  method: Method<Request, Response>,
  request: Request,
): Promise<Response> {
  const client = new Client(address, credentials.createInsecure());
  const { path, requestSerialize, responseDeserialize } = toMethodDefinition(KV, method);
  const { promise, resolve, reject } = Promise.withResolvers<Response>();
  client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, (error, answer) =>
    answer === undefined ? reject(error) : resolve(answer),
  );
  return promise.finally(() => client.close());
}

test('each port announces flow-control windows that fit the largest value without a round trip', async () => {
  for (const address of Object.values(await start())) {
    const session = connect(`http://${address}`);
    const [{ initialWindowSize }] = await once(session, 'remoteSettings');
    // What was sent before the answer to a ping has arrived before it, too.
    await pinged(session);
    const { remoteWindowSize } = session.state;
    session.destroy();
    assert.deepEqual(
      { initialWindowSize, remoteWindowSize },
      {
        initialWindowSize: 4 * MIB,
        remoteWindowSize: 4 * MIB,
      },
    );
  }
});

function pinged(session: ClientHttp2Session): Promise<void> {
  return new Promise((resolve, reject) => {
    session.ping((error) => (error === null ? resolve() : reject(error)));
  });
}
