// Clients that cancel calls or read slowly keep their connections to a real node, which may stall.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { after, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { uint32s } from '../../src/lib/grpc-server/http2/frame-writer.ts';
import { FRAME } from '../../src/lib/grpc-server/http2/protocol.ts';
import {
  frame,
  openFrame,
  RawClient,
  requestFrame,
} from '../../src/lib/grpc-server/testing/raw-client.ts';
import { must } from '../../src/lib/kernel/assert.ts';
import { utf8 } from '../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../src/lib/kernel/clock.ts';
import { KV, Watch } from '../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { UnaryChannel } from '../../src/lib/wire/grpc/unary-channel.ts';
import { createKeyspace } from '../compatibility/etcd/cluster.ts';
import { PlainNodes } from '../harness/plain-nodes.ts';
import { findProgram } from '../harness/programs.ts';
import { startCommand } from '../harness/started-processes.ts';
import { until } from '../harness/until.ts';

const MIB = 2 ** 20;
const CALL = { service: KV.typeName, headers: {}, timeoutMs: 300_000 };
const key = utf8('key');
const logins = findProgram('etcd-logins');

const nodes = await PlainNodes.prepare({ nodes: 1 });
after(() => nodes.close());
await nodes.start(0);
await nodes.untilReady([0], 120_000);
await createKeyspace(nodes.urls(), 'default');
const nodePort = Number(new URL(nodes.url(0)).port);

function dial(port = nodePort): UnaryChannel {
  const target = { address: `127.0.0.1:${port}`, secureContext: undefined };
  const channel = new UnaryChannel({ ...target, responseBytesMax: MIB }, new SystemClock());
  after(() => channel.close());
  return channel;
}

async function watch(channel: UnaryChannel) {
  const stream = channel.stream(Watch.methods.watch, { ...CALL, service: Watch.typeName });
  stream.send({ requestUnion: { case: 'createRequest', value: { key } } });
  await stream.next();
  return stream;
}

/** Fails if the connection has ended meanwhile, because nothing resumes the watch. */
async function whileWatching(channel: UnaryChannel, work: () => Promise<unknown>): Promise<void> {
  using stream = await watch(channel);
  await work();
  await channel.call(KV.methods.put, { ...CALL, request: { key } });
  assert.equal((await stream.next()).events.length, 1);
}

/** A port in front of the node. `delay` holds back each chunk on its way to the client. */
async function relay(delay: (bytes: number) => Promise<void> | undefined): Promise<number> {
  const server = createServer(async (near) => {
    const far = connect(nodePort, '127.0.0.1');
    near.on('error', () => {}).pipe(far);
    try {
      for await (const chunk of far) {
        await delay(chunk.length);
        near.write(chunk);
      }
    } catch {
      // The client learns of it from the close.
    }
    near.destroy();
  }).listen(0, '127.0.0.1');
  after(() => server.close());
  await once(server, 'listening');
  // A TCP server always reports its address in this form.
  return (server.address() as AddressInfo).port;
}

test('thousands of reads that expire while the node is stopped end no other call', async () => {
  const channel = dial();
  const read = { ...CALL, request: { key }, timeoutMs: 200 };
  await whileWatching(channel, async () => {
    nodes.signal(0, 'SIGSTOP');
    const caller = async (): Promise<void> => {
      for (let calls = 0; calls < 15; calls += 1)
        await assert.rejects(channel.call(KV.methods.range, read), { code: 'TIMEOUT' });
    };
    await Promise.all(Array.from({ length: 200 }, caller)).finally(() =>
      nodes.signal(0, 'SIGCONT'),
    );
  });
});

test('a client that reads nothing for 12 s keeps its watch', async () => {
  let pause: Promise<void> | undefined;
  await whileWatching(dial(await relay(() => pause)), () => {
    pause = setTimeout(12_000);
    return pause;
  });
});

test('a list of 8 MiB arrives through a link of 2 Mbit/s with full buffers', async () => {
  const channel = dial();
  const value = new Uint8Array(MIB);
  for (let at = 0; at < 8; at += 1)
    await channel.call(KV.methods.put, { ...CALL, request: { key: utf8(`large/${at}`), value } });
  const range = KV.methods.range.request.encode({ key: utf8('large/'), rangeEnd: utf8('large0') });
  // The small windows of grpc-js would keep the buffers empty.
  const port = await relay((bytes) => setTimeout(bytes / 250));
  const client = new RawClient(port, { initialWindowSize: 2 ** 30 });
  after(() => client.socket.destroy());
  client.send(frame(FRAME.windowUpdate, 0, uint32s(2 ** 30)));
  client.send(openFrame(1, `/${KV.typeName}/Range`), requestFrame(1, range));
  await client.until(() => client.of(FRAME.headers, 1).length === 2);
  await client.settle();
  const bytes = client.of(FRAME.data, 1).reduce((sum, { payload }) => sum + payload.length, 0);
  assert.deepEqual([bytes > 8 * MIB, client.hasEnded], [true, false]);
});

test("the Go client's watches outlast the logins after a restart", {
  skip: logins.skip,
}, async (t) => {
  const own = await PlainNodes.prepare({ nodes: 1 });
  t.after(() => own.close());
  await own.start(0);
  await own.untilReady([0], 120_000);
  await createKeyspace(own.urls(), 'default');
  const clients = startCommand([must(logins.path, 'The program was found'), own.url(0)]);
  t.after(() => clients.signal('SIGKILL'));
  await until({ what: 'all clients watch', withinMs: 300_000 }, async () => {
    assert.ok(clients.isRunning(), clients.output());
    return clients.output().includes('watching') ? '' : 'they log in';
  });
  await own.kill(0);
  await own.start(0);
  await own.untilReady([0], 120_000);
  clients.type('\n');
  assert.equal((await clients.ended).code, 0, clients.output().slice(-2000));
});
