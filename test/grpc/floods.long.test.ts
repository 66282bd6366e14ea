// Each known flood of HTTP/2, on a real node. It must take little memory while another keyspace is
// served, and end its connection early unless an honest client could cause it.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { uint32s } from '../../src/lib/grpc-server/http2/frame-writer.ts';
import { encodeFields } from '../../src/lib/grpc-server/http2/hpack.ts';
import { ERROR, FLAG, FRAME } from '../../src/lib/grpc-server/http2/protocol.ts';
import type { Settings } from '../../src/lib/grpc-server/http2/settings.ts';
import {
  frame,
  openFrame,
  RawClient,
  requestFrame,
} from '../../src/lib/grpc-server/testing/raw-client.ts';
import { utf8 } from '../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../src/lib/kernel/clock.ts';
import { KV, Watch } from '../../src/lib/wire/gen/etcd/rpc_pb.ts';
import { UnaryChannel } from '../../src/lib/wire/grpc/unary-channel.ts';
import { samplesIn, sumOf } from '../harness/metric-samples.ts';
import { PlainNodes } from '../harness/plain-nodes.ts';
import { until } from '../harness/until.ts';

const MIB = 2 ** 20;
const RANGE = `/${KV.typeName}/Range`;
const key = utf8('key');
const GET = KV.methods.range.request.encode({ key });
const WATCH = Watch.methods.watch.request.encode({
  requestUnion: { case: 'createRequest', value: { key } },
});

const nodes = await PlainNodes.prepare({ nodes: 1 });
after(() => nodes.close());
await nodes.start(0);
await nodes.untilReady([0], 120_000);
const { host, port } = new URL(nodes.url(0));
const target = { address: host, secureContext: undefined, responseBytesMax: MIB };
const channel = new UnaryChannel(target, new SystemClock());
after(() => channel.close());
for (const name of ['default', 'quiet']) {
  const init = { method: 'POST', body: JSON.stringify({ name }) };
  assert.ok((await fetch(`${nodes.url(0)}/v1/keyspaces?timeout=60000`, init)).ok);
}
await put('default', new Uint8Array(MIB));
const residentBytes = await metric('process_resident_memory_bytes');

function put(keyspace: string, value: Uint8Array): Promise<object> {
  const call = { headers: { 'matrixkv-keyspace': keyspace }, timeoutMs: 30_000 };
  return channel.call(KV.methods.put, { ...call, service: KV.typeName, request: { key, value } });
}

async function metric(name: string): Promise<number> {
  return sumOf(samplesIn(await (await fetch(`${nodes.url(0)}/metrics`)).text()), name);
}

function connect(settings?: Settings): RawClient {
  const client = new RawClient(Number(port), settings);
  after(() => client.socket.destroy());
  return client;
}

async function whileServing(work: Promise<unknown>): Promise<void> {
  const done = work.then(() => true);
  do {
    await put('quiet', key);
    const grownBytes = (await metric('process_resident_memory_bytes')) - residentBytes;
    assert.ok(grownBytes < 160 * MIB, `The node has grown by ${grownBytes} bytes`);
  } while (!(await Promise.race([done, setTimeout(200, false)])));
}

const getFrames = (id: number) => [openFrame(id, RANGE), requestFrame(id, GET)];
const anyField = encodeFields([['x', 'y'.repeat(100)]]);
/** Adds a field of 4,000 bytes to the table, and refers to it 12,000 times. */
const bomb = Buffer.concat([
  Buffer.of(0x40),
  encodeFields([['x', 'y'.repeat(4000)]]).subarray(1),
  Buffer.alloc(12_000, 0x80 | 62),
]);
const continuing = (id: number, payload?: Buffer) => [
  frame(id === 1 ? FRAME.headers : FRAME.continuation, 1, payload),
];

/** The frames of each step, which gets the next stream id. */
const FAST_FLOODS: Readonly<Record<string, (id: number) => readonly Buffer[]>> = {
  'resets by the server': (id) => [...getFrames(id), frame(FRAME.windowUpdate, id, uint32s(0))],
  'streams beyond the limit': (id) => [openFrame(id, '/grpc.health.v1.Health/Watch')],
  'CONTINUATION frames': (id) => continuing(id, anyField),
  'empty CONTINUATION frames': (id) => continuing(id),
  'empty DATA frames': (id) => [id === 1 ? openFrame(1, RANGE) : frame(FRAME.data, 1)],
  pings: () => [frame(FRAME.ping, 0, Buffer.alloc(8))],
  'SETTINGS frames': () => [frame(FRAME.settings)],
  'PRIORITY frames': (id) => [frame(FRAME.priority, id, Buffer.alloc(5))],
  'unknown frames': () => [frame(0xee)],
  'HPACK expansion': (id) => (id < 10 ? [frame(FRAME.headers, id, bomb, FLAG.endHeaders)] : []),
};

for (const [name, framesOf] of Object.entries(FAST_FLOODS)) {
  test(`a flood of ${name} ends its connection within 4,000 steps`, async () => {
    const client = connect();
    client.send(...Array.from({ length: 4000 }, (_, at) => framesOf(2 * at + 1)).flat());
    await whileServing(client.settle());
    assert.deepEqual([client.goAwayCode, client.hasEnded], [ERROR.enhanceYourCalm, true]);
  });
}

test('a window that opens byte by byte ends its connection', async () => {
  const client = connect({ initialWindowSize: 1 });
  client.socket.on('data', () => client.send(frame(FRAME.windowUpdate, 1, uint32s(1))));
  client.send(...getFrames(1));
  await whileServing(client.until(() => client.frames.length > 100_000));
  assert.equal(client.goAwayCode, ERROR.enhanceYourCalm);
});

for (const [method, request] of [
  [RANGE, GET],
  [`/${KV.typeName}/Put`, KV.methods.put.request.encode({ key: utf8('other') })],
  [`/${Watch.typeName}/Watch`, WATCH],
] as const) {
  test(`a flood of rapid resets of ${method} takes little memory, and ends nothing`, async () => {
    const client = connect();
    const framesOf = (id: number) => [
      openFrame(id, method),
      requestFrame(id, request),
      frame(FRAME.rstStream, id, uint32s(ERROR.cancel)),
    ];
    client.send(
      Buffer.concat(Array.from({ length: 15_000 }, (_, at) => framesOf(2 * at + 1)).flat()),
    );
    await whileServing(client.settle());
    assert.equal(client.hasEnded, false);
  });
}

test('a client that does not read takes little memory, and its pings end its connection', async () => {
  const client = connect({ initialWindowSize: 2 ** 30 });
  await once(client.socket, 'data');
  client.socket.pause();
  client.send(frame(FRAME.windowUpdate, 0, uint32s(2 ** 30)));
  client.send(...Array.from({ length: 1000 }, (_, at) => getFrames(2 * at + 1)).flat());
  // It learns of the close because a write fails.
  const pings = Buffer.alloc(17 * 500, frame(FRAME.ping, 0, Buffer.alloc(8)));
  const timer = setInterval(() => client.send(pings), 200);
  await whileServing(client.ended).finally(() => clearInterval(timer));
});

test('clients with closed windows lose their connections when they exhaust the budget', async () => {
  const clients = Array.from({ length: 64 }, () => connect({ initialWindowSize: 0 }));
  for (const client of clients)
    client.send(...Array.from({ length: 20 }, (_, at) => getFrames(2 * at + 1)).flat());
  await whileServing(Promise.race(clients.map(({ ended }) => ended)));
  assert.ok((await metric('matrixkv_admission_disconnects_total')) > 0);
  for (const { socket } of clients) socket.destroy();
  await until({ what: 'the budget is free', withinMs: 60_000 }, async () => {
    const gauges = ['admission_requests', 'node_request_bytes', 'node_response_bytes'];
    const values = await Promise.all(gauges.map((name) => metric(`matrixkv_${name}`)));
    return values.every((value) => value === 0) ? '' : `it holds ${values}`;
  });
  assert.doesNotMatch(nodes.output(0), /Request failed/);
});
