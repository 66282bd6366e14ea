// Plain requests are served without Node's HTTP server, and nobody can tell.

import assert from 'node:assert/strict';
import { subscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { connect, type Socket } from 'node:net';
import { after, test } from 'node:test';
import { DEFAULT_SERVER_LIMITS } from '../limits.ts';
import {
  type MemoryNode,
  type MemoryNodeOptions,
  startMemoryNode,
} from '../testing/memory-node.ts';
import { ManualClock } from '../testing/memory-services.ts';

/** The addresses of all requests that were left to Node's HTTP server. */
const leftToNode: (string | undefined)[] = [];
subscribe('http.server.request.start', (message) => {
  // What the channel promises to send.
  leftToNode.push((message as { readonly request: IncomingMessage }).request.url);
});

async function start(changes: MemoryNodeOptions = {}): Promise<MemoryNode> {
  const node = await startMemoryNode(changes);
  after(() => node.close());
  return node;
}

interface Client {
  readonly socket: Socket;
  /** Sends a text, and resolves with the next answer as a whole. */
  ask(text: string): Promise<string>;
  next(): Promise<string>;
}

function open({ port }: { readonly port: number }): Client {
  const socket = connect({ port, host: '127.0.0.1' }).setEncoding('latin1');
  after(() => socket.destroy());
  const gone = new AbortController();
  socket.once('close', () => gone.abort());
  let received = '';
  socket.on('data', (chunk) => {
    received += chunk;
  });
  const next = async (): Promise<string> => {
    for (;;) {
      const length = lengthOfAnswer(received);
      if (length <= received.length) {
        const answer = received.slice(0, length);
        received = received.slice(length);
        return answer;
      }
      await once(socket, 'data', { signal: gone.signal });
    }
  };
  const ask = (text: string): Promise<string> => {
    socket.write(text, 'latin1');
    return next();
  };
  return { socket, ask, next };
}

/** A client whose write is being served, until it is released. */
async function openInWrite(node: MemoryNode) {
  const client = open(node);
  const release = node.kv.stall();
  const arrived = node.kv.nextCall();
  const written = client.ask(request('PUT /v1/kv/a', { body: 'value' }));
  await arrived;
  return { ...client, written, release };
}

/** Until the node has taken in what was sent before. */
async function pass({ port }: MemoryNode): Promise<void> {
  for (let round = 0; round < 3; round += 1) await fetch(`http://127.0.0.1:${port}/livez`);
}

function lengthOfAnswer(text: string): number {
  const end = text.indexOf('\r\n\r\n');
  if (end === -1) return Number.POSITIVE_INFINITY;
  return end + 4 + Number(/^content-length: (\d+)\r$/im.exec(text.slice(0, end + 2))?.[1] ?? 0);
}

function request(line: string, { headers = '', body = '' } = {}): string {
  return `${line} HTTP/1.1\r\nHost: a\r\n${headers}Content-Length: ${body.length}\r\n\r\n${body}`;
}

test('responses are identical to those of node:http', async () => {
  const [plain, other] = [await start(), await start()];
  const sent = [
    request('PUT /v1/kv/a', { body: 'value' }),
    request('PUT /v1/kv/a', { body: 'v\xff' }),
    request('GET /v1/kv/a'),
    request('GET /v1/kv/a', { headers: 'If-None-Match: "2"\r\n' }),
    request('GET /v1/kv/none'),
    request('GET /v1/kv/%zz'),
    request('GET /v1/kv/a?what=1'),
    request('GET /v1/kv?limit=5'),
    request('GET /livez'),
    request('POST /v1/batch', { body: '{"writes":[{"type":"put","key":"b","value":"\xc3\xa9"}]}' }),
    request('GET /v1/kv?limit=5'),
    request('PUT /v1/kv/e', { headers: 'If-Match: "9"\r\n', body: 'x' }),
    request('DELETE /v1/kv/a'),
    request('PUT /v1/kv/empty'),
    request('GET /v1/kv/empty'),
  ];
  const [first, second] = [open(plain), open(other)];
  // From this one on Node's server has the connection.
  await second.ask(request('GET http://a/livez'));
  for (const text of sent) {
    const [ours, nodes] = [await first.ask(text), await second.ask(text)];
    const withoutTime = (answer: string): string => answer.replace(/^Date: .* GMT\r$/m, 'Date');
    assert.equal(withoutTime(ours), withoutTime(nodes), text);
    assert.match(ours, /^Date: \w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d GMT\r$/m);
  }
});

test('a body of many chunks arrives complete on both paths, also after a half-close', async () => {
  const node = await start();
  const count = 30_000;
  const boundary = (id: number) => Buffer.from(id % count === 0 ? '' : `é${100_000 + id}`);
  node.admin.shardViews = Array.from({ length: count }, (_, id) => ({
    id,
    start: boundary(id),
    end: boundary(id + 1),
    replicas: [],
    epoch: { generation: 1, confVersion: 1 },
    leaderStoreId: 0,
    sizeBytes: 0,
    keys: 0,
  }));
  const shardsIn = (text: string) => JSON.parse(text.slice(text.indexOf('\r\n\r\n'))).shards.length;
  for (const url of ['/v1/shards', 'http://a/v1/shards']) {
    const { ask, next, socket } = open(node);
    assert.equal(shardsIn(await ask(request(`GET ${url}`))), count);
    socket.end(request(`GET ${url}`));
    assert.equal(shardsIn(await next()), count);
    assert.equal(leftToNode.includes(url), url !== '/v1/shards');
  }
  const list = (method: string) => fetch(`http://127.0.0.1:${node.port}/v1/shards`, { method });
  const { byteLength } = await (await list('GET')).arrayBuffer();
  assert.equal((await list('HEAD')).headers.get('content-length'), String(byteLength));
});

test('a connection keeps working whatever follows a fast-path request, and wherever it is split', async () => {
  const node = await start();
  const put = request('PUT /v1/kv/a', { body: 'value' });
  const get = request('GET /v1/kv/a');
  const chunked =
    'PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n';
  for (const cut of [1, 20, put.length - 5, put.length - 1]) {
    const { ask, next, socket } = open(node);
    assert.match(await ask(put), /^HTTP\/1\.1 20/);
    socket.write(put.slice(0, cut));
    await fetch(`http://127.0.0.1:${node.port}/livez`);
    assert.match(await ask(put.slice(cut)), /^HTTP\/1\.1 200 /, `cut at ${cut}`);
    assert.match(await ask(get), /value$/);
    assert.match(await ask(chunked + get), /^HTTP\/1\.1 200 /);
    assert.match(await next(), /\r\n\r\nx$/);
    assert.match(await ask(get), /\r\n\r\nx$/);
  }
});

test('a request that is pipelined after a write sees the write', async () => {
  const node = await start();
  const { socket, next, written, release } = await openInWrite(node);
  socket.write(request('GET /v1/kv/a'));
  await pass(node);
  assert.deepEqual(node.kv.calls, ['put']);
  release();
  assert.match(await written, /^HTTP\/1\.1 201 /);
  assert.match(await next(), /value$/);
});

test('a client that half-closes receives all responses, also to pipelined requests', async () => {
  const node = await start();
  const { socket, next, written, release } = await openInWrite(node);
  socket.end(request('GET /v1/kv/a'));
  await pass(node);
  release();
  assert.match(await written, /^HTTP\/1\.1 201 /);
  assert.match(await next(), /^HTTP\/1\.1 200 .*value$/s);
  await assert.rejects(next());
});

test('a client that half-closes during a slow response receives nothing after it', async () => {
  const clock = new ManualClock();
  const node = await start({ httpClock: clock });
  const value = Buffer.alloc(32 * 1024 * 1024, 'x');
  await node.kv.put({ key: Buffer.from('a'), value }, { deadline: Number.POSITIVE_INFINITY });
  const { next, socket } = open(node);
  const arrived = node.kv.nextCall();
  socket.write(request('GET /v1/kv/a'));
  await arrived;
  socket.pause();
  await pass(node);
  socket.end();
  await pass(node);
  for (let probe = 0; probe < 3; probe += 1) clock.advance(1_000);
  socket.resume();
  await once(socket, 'close');
  assert.match(await next(), /^HTTP\/1\.1 200 /);
  await assert.rejects(next());
});

test('an idle keep-alive connection is closed, but not one in the middle of a request', async () => {
  const clock = new ManualClock();
  const node = await start({ httpClock: clock });
  const [idle, slow] = [open(node), open(node)];
  const put = request('PUT /v1/kv/a', { body: 'value' });
  await idle.ask(put);
  await slow.ask(put);
  slow.socket.write(put.slice(0, -1));
  await fetch(`http://127.0.0.1:${node.port}/livez`);
  const ended = once(idle.socket, 'close');
  for (let seconds = 0; seconds < 85; seconds += 5) clock.advance(5_000);
  await ended;
  assert.match(await slow.ask(put.slice(-1)), /^HTTP\/1\.1 200 /);
});

test('a slowly arriving body is handed to node:http, and gets its request timeout', async () => {
  const clock = new ManualClock();
  const node = await start({ httpClock: clock });
  const { ask, socket } = open(node);
  const put = request('PUT /v1/kv/drips', { body: 'value' });
  for (const [from, to] of [
    [0, -3],
    [-3, -2],
    [-2, -1],
  ] as const) {
    socket.write(put.slice(from, to));
    await fetch(`http://127.0.0.1:${node.port}/livez`);
    clock.advance(5_000);
  }
  assert.match(await ask(put.slice(-1)), /^HTTP\/1\.1 201 /);
  assert.ok(leftToNode.includes('/v1/kv/drips'));
});

test('a body in many small pieces is handed to node:http, but a large one is not', async () => {
  const node = await start();
  const { ask, socket } = open(node);
  const crumbs = request('PUT /v1/kv/crumbs', { body: 'x'.repeat(40) });
  socket.setNoDelay();
  socket.write(crumbs.slice(0, -40));
  for (let piece = 0; piece < 39; piece += 1) {
    await fetch(`http://127.0.0.1:${node.port}/livez`);
    socket.write('x');
  }
  await fetch(`http://127.0.0.1:${node.port}/livez`);
  assert.match(await ask('x'), /^HTTP\/1\.1 201 /);
  const large = request('PUT /v1/kv/large', { body: 'x'.repeat(1024 * 1024) });
  assert.match(await open(node).ask(large), /^HTTP\/1\.1 201 /);
  assert.ok(leftToNode.includes('/v1/kv/crumbs'));
  assert.ok(!leftToNode.includes('/v1/kv/large'));
});

test('a stopping node completes partly received requests within the grace period', async () => {
  const clock = new ManualClock();
  const node = await start({ httpClock: clock });
  const [slow, endless, idle] = [open(node), open(node), open(node)];
  const put = request('PUT /v1/kv/a', { body: 'value' });
  await idle.ask(put);
  for (const { socket } of [slow, endless]) socket.write(put.slice(0, -1));
  await fetch(`http://127.0.0.1:${node.port}/livez`);
  const closed = node.http.close();
  await once(idle.socket, 'close');
  assert.match(await slow.ask(put.slice(-1)), /^HTTP\/1\.1 200 .*\r\nConnection: close\r\n/s);
  clock.advance(DEFAULT_SERVER_LIMITS.closeGraceMs);
  await closed;
  await assert.rejects(endless.next());
});

test('a draining node closes a connection with a response, never between two requests', async () => {
  const node = await start({ httpClock: new ManualClock() });
  const [plain, ofNode] = [open(node), open(node)];
  const put = request('PUT /v1/kv/a', { body: 'value' });
  await plain.ask(put);
  await ofNode.ask(request('GET /no-such-route'));
  assert.ok(leftToNode.includes('/no-such-route'));
  const closed = node.http.drain().then(() => node.http.close());
  for (const { ask } of [plain, ofNode]) {
    await pass(node);
    assert.match(await ask(put), /^HTTP\/1\.1 200 .*\r\nconnection: close\r\n/is);
  }
  await closed;
});

test('an idle connection delays a drain by only one second', async () => {
  const clock = new ManualClock();
  const node = await start({ httpClock: clock });
  await open(node).ask(request('GET /livez'));
  const drained = node.http.drain().then(() => 'drained');
  assert.equal(await Promise.race([drained, pass(node)]), undefined);
  clock.advance(1_000);
  assert.equal(await drained, 'drained');
});
