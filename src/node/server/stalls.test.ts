// Neither the node's own stall nor a client's pause ends a connection of the client port. A stall
// is a jump of the clock between a client's write and the node's read.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect, Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { after, test } from 'node:test';
import { FRAME, PREFACE } from '../../lib/grpc-server/http2/protocol.ts';
import { SystemClock } from '../../lib/kernel/clock.ts';
import { endInStages, manageConnections } from './http/http-connection.ts';
import { startMemoryNode } from './testing/memory-node.ts';
import { ManualClock } from './testing/memory-services.ts';

const REQUEST = 'GET /livez HTTP/1.1\r\nHost: a\r\n\r\n';

async function start() {
  const clock = new ManualClock();
  const node = await startMemoryNode({ httpClock: clock });
  const socket = connect(node.port, '127.0.0.1').on('error', () => {});
  after(() => {
    socket.destroy();
    return node.close();
  });
  await once(socket, 'connect');
  // The node has accepted the first connection by the time it serves a second one.
  await fetch(`http://127.0.0.1:${node.port}/livez`);
  return { clock, socket };
}

/** The next bytes, or none if the connection closes. */
function next(socket: Socket): Promise<Buffer> {
  return new Promise((resolve) => {
    socket.once('data', resolve).once('close', () => resolve(Buffer.alloc(0)));
  });
}

test('a preface that arrives during a stall selects its protocol', async () => {
  const { clock, socket } = await start();
  socket.write(PREFACE);
  clock.advance(12_000);
  assert.equal((await next(socket))[3], FRAME.settings);
});

test('a request that arrives during a stall keeps its idle connection open', async () => {
  const { clock, socket } = await start();
  socket.write(REQUEST);
  await next(socket);
  for (let seconds = 0; seconds < 70; seconds += 5) clock.advance(5000);
  socket.write(REQUEST);
  clock.advance(12_000);
  assert.match(String(await next(socket)), /^HTTP\/1.1 200 /);
});

test('the idle timeout of node:http closes a connection only if no request waits', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  after(() => server.close());
  manageConnections(server, new SystemClock(), ({ response }) => response.end());
  await once(server, 'listening');
  // A TCP server always reports its address in this form.
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1').on('error', () => {});
  const [[accepted]] = await Promise.all([once(server, 'connection'), once(socket, 'connect')]);
  const response = next(socket);
  // Node emits the event from a timer.
  setTimeout(() => {
    socket.write(REQUEST);
    accepted.emit('timeout');
  });
  assert.match(String(await response), /^HTTP\/1.1 200 /);
  accepted.emit('timeout');
  assert.equal((await next(socket)).length, 0);
});

test('a slow client gets a minute to take the last response of its connection', () => {
  const clock = new ManualClock();
  // The function uses only the methods of a stream, and this one completes no write.
  const socket = new Duplex({ read() {}, write() {} }) as Socket;
  endInStages(socket, { clock, lastResponse: 'last' });
  for (let seconds = 0; seconds < 60; seconds += 5) {
    assert.equal(socket.destroyed, false);
    clock.advance(5000);
  }
  assert.equal(socket.destroyed, true);
});

test('the kernel probes idle clients, so that a dead host frees its connections', async (t) => {
  const { mock } = t.mock.method(Socket.prototype, 'setKeepAlive');
  const { socket } = await start();
  const own = mock.calls.find(
    (call) => call.this instanceof Socket && call.this.remotePort === socket.localPort,
  );
  assert.deepEqual(own?.arguments, [true, 30_000, 30_000, 9]);
});
