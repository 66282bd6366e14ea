// What a connection of HTTP/1 promises its client, byte by byte: answers in order and true ones,
// whatever follows a request and however the connection ends. Real sockets, keys in memory.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { after, test } from 'node:test';
import { SystemClock } from '../../../lib/kernel/clock.ts';
import {
  type MemoryNode,
  type MemoryNodeOptions,
  startMemoryNode,
} from '../testing/memory-node.ts';
import { ManualClock } from '../testing/memory-services.ts';
import { manageConnections } from './http-connection.ts';

async function start(changes: MemoryNodeOptions = {}): Promise<MemoryNode> {
  const node = await startMemoryNode(changes);
  after(() => node.close());
  return node;
}

interface Talk {
  readonly socket: Socket;
  /** All that came, when the node has closed the connection. */
  readonly whole: Promise<string>;
}

/** A deaf one does not notice that the node has said its last word. */
function open({ port }: { readonly port: number }, text: string | Buffer, isDeaf = false): Talk {
  const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true });
  let received = '';
  socket.setEncoding('latin1').on('data', (chunk) => {
    received += chunk;
  });
  const whole = new Promise<string>((resolve, reject) => {
    socket.on('end', () => resolve(received)).on('error', reject);
  });
  if (!isDeaf) socket.on('end', () => socket.end());
  after(() => socket.destroy());
  socket.write(text);
  return { socket, whole };
}

function put(path: string, body: string, headers = ''): string {
  return `PUT ${path} HTTP/1.1\r\nHost: a\r\n${headers}Content-Length: ${body.length}\r\n\r\n${body}`;
}

function get(path: string, headers = ''): string {
  return `GET ${path} HTTP/1.1\r\nHost: a\r\n${headers}\r\n`;
}

function statusesOf(answers: string): string[] {
  return [...answers.matchAll(/HTTP\/1\.1 (\d+) /g)].map(([, status]) => status ?? '');
}

const LAST = 'Connection: close\r\n';

test('malformed bytes after a pending write do not report it as not applied', async () => {
  const node = await start();
  const miscounted = 'PUT /v1/kv/k HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nh\xc3\xa9llo';
  for (const text of [
    miscounted,
    put('/v1/kv/k', 'x', LAST) + get('/'),
    `${put('/v1/kv/k', '')}\0`,
  ]) {
    const answer = await open(node, Buffer.from(text, 'latin1')).whole;
    assert.doesNotMatch(answer, /not-applied/, text);
    assert.match(answer, /^HTTP\/1\.1 504 .*"outcome":"unknown"/s, text);
  }
  assert.ok(node.kv.calls.includes('put'));
});

test('a request does not time out while the node itself has paused reading', async () => {
  const holds = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const server = createServer({ connectionsCheckingInterval: 10 });
  manageConnections(server, new SystemClock(), ({ response }) => {
    // Set only after the requests have arrived, so that only the incomplete one can time out.
    server.requestTimeout = 50;
    server.headersTimeout = 50;
    void Promise.resolve(holds.shift()?.promise).then(() => response.end());
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const [first, second] = holds;
  const { port } = server.address() as AddressInfo;
  const talk = open({ port }, put('/', '1') + put('/', '2') + put('/', '3', LAST).slice(0, -1));
  await once(server, 'clientError');
  first?.resolve();
  second?.resolve();
  talk.socket.write('3');
  assert.deepEqual(statusesOf(await talk.whole), ['200', '200', '200']);
  server.close();
});

test('a malformed request is reported as not applied', async () => {
  const node = await start();
  const chunked = 'PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n';
  const answered = open(node, get('/livez'));
  await once(answered.socket, 'data');
  answered.socket.write('nonsense\r\n\r\n');
  assert.deepEqual(statusesOf(await answered.whole), ['200', '400']);
  for (const text of ['nonsense\r\n\r\n', `${chunked}zz\r\n`, `${chunked}2\r\nabc\r\n0\r\n\r\n`]) {
    const answer = await open(node, text).whole;
    assert.match(answer, /^HTTP\/1\.1 400 .*"outcome":"not-applied"/s, text);
  }
  const cut = open(node, put('/v1/kv/a', 'value').slice(0, -1));
  cut.socket.end();
  assert.match(await cut.whole, /^HTTP\/1\.1 400 .*"outcome":"not-applied"/s);
  assert.equal(node.kv.size, 0);
});

test('a read sees the write that was sent before it', async () => {
  const node = await start({ before: (kv) => slowWrites(kv) });
  const sent = [
    put('/v1/kv/a', '1') + get('/v1/kv/a'),
    put('/v1/kv/a', '2') + get('/v1/kv/a') + get('/v1/kv/a'),
    'DELETE /v1/kv/a HTTP/1.1\r\nHost: a\r\n\r\n',
    get('/v1/kv/a', LAST),
  ];
  const answers = await open(node, sent.join('')).whole;
  assert.deepEqual(statusesOf(answers), ['201', '200', '200', '200', '200', '204', '404']);
});

test('pipelined reads run concurrently, and a write waits for the reads before it', async () => {
  const node = await start();
  const release = node.kv.stall();
  const text = get('/v1/kv/a') + get('/v1/kv/b') + put('/v1/kv/c', 'x') + get('/v1/kv/c', LAST);
  const talk = open(node, text);
  while (node.kv.calls.length < 2) await fetch(`http://127.0.0.1:${node.port}/livez`);
  await fetch(`http://127.0.0.1:${node.port}/livez`);
  assert.deepEqual(node.kv.calls, ['get', 'get']);
  release();
  assert.deepEqual(statusesOf(await talk.whole), ['404', '404', '201', '200']);
});

test('any number of writes may be pipelined, because they are admitted one at a time', async () => {
  const node = await start({ limits: { requestsInFlightMax: 2 } });
  const writes = Array.from({ length: 3_000 }, (_, index) => put(`/v1/kv/${index}`, 'x'));
  const answers = await open(node, writes.join('') + get('/livez', LAST)).whole;
  assert.equal(statusesOf(answers).filter((status) => status === '201').length, writes.length);
  assert.equal(node.kv.size, writes.length);
});

test('no further requests are read while one is queued', async () => {
  const node = await start();
  const release = node.kv.stall();
  const long = put('/v1/kv/a', 'x', `X: ${'y'.repeat(30_000)}\r\n`);
  // More than the system keeps for both ends of a connection.
  const { socket } = open(node, long.repeat(500));
  for (let round = 0; round < 100; round += 1) {
    await fetch(`http://127.0.0.1:${node.port}/livez`);
    assert.ok(socket.writableLength > 0);
  }
  release();
  while (socket.writableLength > 0) await once(socket, 'drain');
  socket.destroy();
});

test('nothing is executed after the last request of a connection', async () => {
  const node = await start({ limits: { valueBytesMax: 10 } });
  const refused = put('/v1/kv/a', 'x'.repeat(5_000_000));
  const answers = await open(node, refused + put('/v1/kv/b', 'x')).whole;
  assert.deepEqual(statusesOf(answers), ['413']);
  assert.equal(node.kv.size, 0);
});

test('a client that sends its entire body before it reads still receives the rejection', async () => {
  const node = await start();
  const body = Buffer.alloc(1024 * 1024);
  for (const [path, length, status] of [
    ['/v1/kv/a', 'Content-Length: 31457280', 413],
    ['/v1/kv/a', 'Transfer-Encoding: chunked', 413],
    ['/v1/nowhere', 'Content-Length: 31457280', 404],
    ['/v1/%zz', 'Content-Length: 31457280', 400],
  ] as const) {
    const talk = open(node, `PUT ${path} HTTP/1.1\r\nHost: a\r\n${LAST}${length}\r\n\r\n`);
    // He reads nothing until all is sent, as Python's http.client does.
    talk.socket.pause();
    for (let sent = 0; sent < 30; sent += 1) {
      if (length.startsWith('T')) talk.socket.write('100000\r\n');
      const isFull = !talk.socket.write(body);
      if (length.startsWith('T')) talk.socket.write('\r\n');
      if (isFull) await once(talk.socket, 'drain');
    }
    talk.socket.resume();
    const answer = await talk.whole;
    assert.deepEqual(statusesOf(answer), [String(status)]);
    assert.match(answer, /"outcome":"not-applied"/);
  }
});

test('at the connection limit, a long-idle connection is evicted', async () => {
  const clock = new ManualClock();
  const node = await start({ httpClock: clock, limits: { connectionsMax: 1 } });
  const idle = open(node, get('/livez'));
  await once(idle.socket, 'data');
  for (const waitMs of [5_000, 0]) {
    const refused = open(node, '');
    assert.equal(await refused.whole, '');
    clock.advance(waitMs);
  }
  assert.match(await idle.whole, /^HTTP\/1\.1 200 /);
  assert.match(await open(node, get('/livez', LAST)).whole, /^HTTP\/1\.1 200 /);
});

test('a client that keeps sending after its last response is disconnected', async () => {
  const clock = new ManualClock();
  const node = await start({ httpClock: clock });
  const head = 'PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 99999999\r\n\r\n';
  const talk = open(node, head, true);
  assert.match(await talk.whole, /^HTTP\/1\.1 413 /);
  assert.equal(talk.socket.closed, false);
  clock.advance(5_000);
  // What is sent to a closed connection comes back as an error, sooner or later.
  while (!talk.socket.destroyed) {
    talk.socket.write('x');
    await fetch(`http://127.0.0.1:${node.port}/livez`);
  }
});

test('100 Continue is sent only if the body will be read', async () => {
  const node = await start({ limits: { requestsInFlightMax: 1 } });
  const headOf = (length: number, version = '1.1'): string =>
    `PUT /v1/kv/a HTTP/${version}\r\nHost: a\r\n${LAST}Expect: 100-continue\r\nContent-Length: ${length}\r\n\r\n`;
  const welcome = open(node, headOf(5));
  await once(welcome.socket, 'data');
  welcome.socket.write('value');
  assert.deepEqual(statusesOf(await welcome.whole), ['100', '201']);
  assert.deepEqual(statusesOf(await open(node, headOf(99_999_999)).whole), ['413']);
  const old = await open(node, `${headOf(5, '1.0')}value`).whole;
  assert.deepEqual(statusesOf(old), ['200']);
  const release = node.kv.stall();
  const arrived = node.kv.nextCall();
  const busy = open(node, get('/v1/kv/a', LAST));
  await arrived;
  assert.deepEqual(statusesOf(await open(node, headOf(5)).whole), ['429']);
  release();
  await busy.whole;
});

test('a client that half-closes receives its responses, wherever the bytes were split', async () => {
  const node = await start();
  const text = put('/v1/kv/a', 'x');
  for (const cut of [0, 1, 30, text.length]) {
    const release = node.kv.stall();
    const arrived = node.kv.nextCall();
    const talk = open(node, text.slice(0, cut));
    if (cut > 0) await fetch(`http://127.0.0.1:${node.port}/livez`);
    talk.socket.end(text.slice(cut));
    await arrived;
    await fetch(`http://127.0.0.1:${node.port}/livez`);
    release();
    assert.match(await talk.whole, /^HTTP\/1\.1 20[01] /, `cut at ${cut}`);
  }
  const last = open(node, '');
  last.socket.end(text + get('/v1/kv/a'));
  assert.deepEqual(statusesOf(await last.whole), ['200', '200']);
});

test('a half-closed HTTP/1.1 client receives interim responses during a long wait', async () => {
  const clock = new ManualClock();
  const node = await start({ httpClock: clock });
  for (const [version, statuses] of [
    ['1.1', ['100', '404']],
    ['1.0', ['404']],
  ] as const) {
    const release = node.kv.stall();
    const arrived = node.kv.nextCall();
    const talk = open(node, '');
    talk.socket.end(`GET /v1/kv/a?timeout=60000 HTTP/${version}\r\nHost: a\r\n\r\n`);
    await arrived;
    for (let second = 0; second < 50 && talk.socket.bytesRead === 0; second += 1) {
      await fetch(`http://127.0.0.1:${node.port}/livez`);
      clock.advance(1_000);
    }
    release();
    // How often it was asked depends on when its end arrived.
    assert.deepEqual([...new Set(statusesOf(await talk.whole))], statuses);
  }
});

test('any number of concurrent small bodies without a length are accepted', async () => {
  const node = await start();
  const release = node.kv.stall();
  const json = '{"key":"k","value":"v"}';
  const text =
    `POST /set HTTP/1.1\r\nHost: a\r\n${LAST}Transfer-Encoding: chunked\r\n\r\n` +
    `${json.length.toString(16)}\r\n${json}\r\n0\r\n\r\n`;
  const talks = Array.from({ length: 200 }, () => open(node, text));
  while (node.kv.calls.length < 200) await fetch(`http://127.0.0.1:${node.port}/livez`);
  release();
  for (const { whole } of talks) assert.match(await whole, /^HTTP\/1\.1 200 /);
});

test('a chunked body is rejected once it exceeds the shared body budget', async () => {
  const limits = { valueBytesMax: 20_000, bodyBytesInFlightMax: 280_000 };
  const node = await start({ limits });
  const json = '{"key":"k","value":"v"}'.padEnd(141_000);
  const head = `POST /set HTTP/1.1\r\nHost: a\r\n${LAST}`;
  // A chunk for each byte: what is kept is the bytes, not the chunks.
  const chunks = `${head}Transfer-Encoding: chunked\r\n\r\n${json.replaceAll(/./g, '1\r\n$&\r\n')}0\r\n\r\n`;
  assert.deepEqual(statusesOf(await open(node, chunks).whole), ['200']);
  const release = node.kv.stall();
  const arrived = node.kv.nextCall();
  const first = open(node, `${head}Content-Length: ${json.length}\r\n\r\n${json}`);
  await arrived;
  assert.deepEqual(statusesOf(await open(node, chunks).whole), ['429']);
  release();
  assert.deepEqual(statusesOf(await first.whole), ['200']);
});

test('a client that announces a large body and sends little takes no budget from others', async () => {
  const node = await start({ limits: { valueBytesMax: 20_000, bodyBytesInFlightMax: 280_000 } });
  const head = (length: number): string =>
    `POST /set HTTP/1.1\r\nHost: a\r\n${LAST}Content-Length: ${length}\r\n\r\n`;
  const json = '{"key":"k","value":"v"}'.padEnd(141_000);
  const stalled = Array.from({ length: 3 }, () => open(node, head(json.length) + json.slice(0, 9)));
  await fetch(`http://127.0.0.1:${node.port}/livez`);
  assert.deepEqual(statusesOf(await open(node, head(json.length) + json).whole), ['200']);
  for (const { socket, whole } of stalled) {
    socket.write(json.slice(9));
    assert.deepEqual(statusesOf(await whole), ['200']);
  }
});

test('OPTIONS lists the allowed methods, for a path and for the server', async () => {
  const node = await start();
  for (const [target, allow] of [
    ['/', 'GET, HEAD, OPTIONS'],
    ['/v1/kv/a/b', 'GET, HEAD, PUT, DELETE, OPTIONS'],
    ['*', 'GET, HEAD, OPTIONS'],
  ] as const) {
    const answer = await open(node, `OPTIONS ${target} HTTP/1.0\r\n\r\n`).whole;
    assert.match(answer, /^HTTP\/1\.1 204 /);
    assert.match(answer, new RegExp(`^allow: ${allow}\r$`, 'im'), target);
  }
  assert.match(await open(node, 'OPTIONS /nowhere HTTP/1.0\r\n\r\n').whole, /^HTTP\/1\.1 404 /);
});

/** Keys whose writes take longer than any read. */
function slowWrites(kv: MemoryNode['kv']): MemoryNode['kv'] {
  const write = kv.put.bind(kv);
  kv.put = async (...given) => {
    for (let turn = 0; turn < 20; turn += 1) await new Promise((next) => setImmediate(next));
    return write(...given);
  };
  return kv;
}
