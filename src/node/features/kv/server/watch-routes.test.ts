import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent, type RequestOptions, request } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { eventually } from '../../../../../test/harness/until.ts';
import { WATCH_TOKEN_LENGTH_MAX } from '../../../../lib/api/kv/kv-limits.ts';
import { utf8 } from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../../lib/kernel/observer.ts';
import { Admission } from '../../../server/admission.ts';
import { DEFAULT_SERVER_LIMITS, type ServerLimits } from '../../../server/limits.ts';
import { ManualClock, startTestServer } from '../../../server/testing/memory-services.ts';
import { openHttpWatch } from '../../../server/testing/watch-clients.ts';
import { PartialOutageError } from '../watch/partial-outage.ts';

/** The clock is manual, so a stream that ends or a server that closes has waited for no timer. */
async function start(changes: Partial<ServerLimits> = {}) {
  const clock = new ManualClock();
  const limits = { ...DEFAULT_SERVER_LIMITS, ...changes };
  const admission = new Admission(limits, { clock, observer: NOOP_OBSERVER });
  // This runs before the server closes, which would wait for a client that does not read.
  const agent = new Agent();
  after(() => agent.destroy());
  const server = await startTestServer({ clock, limits, admission });
  const open = (query: string, options: RequestOptions = {}, body?: string) =>
    openHttpWatch(request(`${server.url}/v1/watch${query}`, { agent, ...options }), body);
  return {
    ...server,
    clock,
    admission,
    open,
    post: (body: object) => open('', { method: 'POST' }, JSON.stringify(body)),
    put: (key: string, body = 'v') => server.fetch(`/v1/kv/${key}`, { method: 'PUT', body }),
    waiting: (polls: number) =>
      eventually('the polls wait', () => server.kv.history.waiting === polls),
  };
}

test('a watch lists, reports changes and progress as lines of JSON', async () => {
  const { open, put, fetch, clock, waiting } = await start();
  await put('a/1');
  const watch = await open('?prefix=a/&initial=true');
  assert.equal(watch.response.headers['content-type'], 'application/x-ndjson');
  assert.deepEqual(await watch.json(), {
    events: [{ type: 'put', key: 'a/1', value: 'v', version: 1, initial: true }],
    token: '1',
    listing: false,
  });
  await put('a/%FF');
  assert.deepEqual((await watch.json()).events, [
    { type: 'put', key: 'YS//', value: 'dg==', encoding: 'base64', version: 2 },
  ]);
  await fetch('/v1/kv/a/1', { method: 'DELETE' });
  assert.deepEqual((await watch.json()).events, [
    { type: 'delete', key: 'a/1', value: '', version: 3 },
  ]);
  await put('b');
  await waiting(1);
  clock.advance(10_000);
  assert.deepEqual(await watch.json(), { events: [], token: '4', listing: false });
});

test('server-sent events resume at Last-Event-ID, and end with an error event', async () => {
  const { open, put, kv, waiting } = await start();
  for (const key of ['a', 'a', 'aa']) await put(key);
  const headers = { accept: 'text/event-stream', 'last-event-id': '1' };
  const watch = await open('?key=a&token=0', { headers });
  const event = '{"type":"put","key":"a","value":"v","version":2}';
  assert.equal(
    await watch.text(),
    `id: 3\ndata: {"events":[${event}],"token":"3","listing":false}`,
  );
  await waiting(1);
  kv.failure = new MatrixError('HISTORY_GONE', 'Gone');
  kv.history.add({ type: 'delete', key: utf8('a'), value: utf8(''), version: 4 });
  assert.match(String(await watch.text()), /^id: 4\n/);
  const error = '{"error":"Gone","code":"HISTORY_GONE","retry":"no","outcome":"not-applied"}';
  assert.equal(await watch.text(), `event: error\ndata: ${error}`);
  assert.equal(await watch.text(), undefined);
});

test('POST takes binary bounds and the longest token', async () => {
  const { post, put, admission, waiting } = await start({ valueBytesMax: 16 });
  await put('%FF');
  const token = '0'.repeat(WATCH_TOKEN_LENGTH_MAX);
  const watch = await post({ key: '/w==', encoding: 'base64', token });
  assert.equal((await watch.json()).events?.[0]?.['key'], '/w==');
  await waiting(1);
  assert.ok(admission.requestBytes > WATCH_TOKEN_LENGTH_MAX);
  assert.equal((await post({ token: `${token}0` })).response.statusCode, 413);
});

test('an error before the first line is an ordinary response', async () => {
  const { fetch, put, kv, admission } = await start();
  await put('a');
  kv.history.trim();
  const cases = {
    'token=0': /^410 The changes are gone/,
    'key=': /^400 Key is empty/,
    'key=a&prefix=a': /^400 Parameter key excludes prefix/,
    'start=b&end=a': /^400 The range to watch is empty/,
    'prefx=a': /^400 Unknown parameter "prefx"/,
    'encoding=hex': /^400 Parameter encoding is "hex"/,
  };
  for (const [query, expected] of Object.entries(cases)) {
    const response = await fetch(`/v1/watch?${query}`);
    assert.match(`${response.status} ${(await response.json()).error}`, expected);
  }
  assert.equal((await fetch('/v1/watch', { method: 'HEAD' })).status, 200);
  await eventually(
    'the watch is released',
    () => admission.watchers === 0 && admission.requestBytes === 0,
  );
});

test('an established watch outlasts a short outage, and reports a long one', async () => {
  const { open, put, kv, clock, waiting } = await start();
  const watch = await open('');
  await watch.json();
  const failFor = async (retries: number): Promise<void> => {
    await waiting(1);
    kv.failure = new MatrixError('UNAVAILABLE', 'No leader');
    const before = kv.calls.length;
    clock.advance(10_000);
    await watch.json();
    for (let polls = 1; polls <= retries; polls += 1) {
      await eventually('the watch polls', () => kv.calls.length === before + polls);
      clock.advance(2000);
    }
    await eventually('the watch polls', () => kv.calls.length === before + retries + 1);
  };
  await failFor(3);
  kv.failure = undefined;
  await put('a');
  clock.advance(2000);
  assert.equal((await watch.json()).events?.[0]?.['key'], 'a');
  await failFor(15);
  assert.equal((await watch.json()).code, 'UNAVAILABLE');
});

test('a watch ends without a retry when its node keeps missing one of its shards', async () => {
  const { open, kv, clock, waiting } = await start();
  const watch = await open('');
  await watch.json();
  await waiting(1);
  kv.failure = new PartialOutageError('UNAVAILABLE', 'One shard is unreachable');
  clock.advance(10_000);
  await watch.json();
  assert.equal((await watch.json()).code, 'UNAVAILABLE');
});

test('watchers have their own limit, and a disconnect frees the slot', async () => {
  const { open, put, admission, waiting } = await start({ requestsInFlightMax: 1, watchersMax: 2 });
  const [first] = [await open(''), await open('')];
  await waiting(2);
  assert.equal((await open('')).response.statusCode, 429);
  assert.equal((await put('a')).status, 201);
  await waiting(2);
  first?.close();
  await waiting(1);
  await eventually('the watch is admitted', () => admission.watchers === 1);
  assert.equal((await open('')).response.statusCode, 200);
});

test('a watcher that does not read holds one response, and misses nothing', async () => {
  const { open, kv, admission } = await start();
  const watch = await open('');
  const value = new Uint8Array(2 ** 20).fill(0x61);
  const count = 24;
  for (let version = 1; version <= count; version += 1) {
    kv.history.add({ type: 'put', key: utf8('a'), value, version });
  }
  await eventually('a response is queued', () => admission.responseBytes > value.length);
  assert.ok(admission.responseBytes < 2 * value.length);
  assert.ok(kv.calls.length < count, `${kv.calls.length} polls`);
  await watch.json();
  for (let version = 1; version <= count; version += 1) {
    assert.equal((await watch.json()).events?.[0]?.['version'], version);
  }
  await eventually('the response is released', () => admission.responseBytes === 0);
});

test('a shutdown ends a watch with a retryable error', async () => {
  const { open, server, admission, waiting } = await start();
  const watch = await open('');
  await watch.json();
  await waiting(1);
  const closed = server.close();
  const { code, retry } = await watch.json();
  assert.deepEqual([code, retry, await watch.text()], ['UNAVAILABLE', 'later', undefined]);
  await closed;
  assert.deepEqual([admission.watchers, admission.requestsInFlight], [0, 0]);
});

test('malformed bytes after the request do not corrupt the stream', async () => {
  const { server, admission } = await start();
  const socket = connect(server.port, '127.0.0.1');
  socket.write('GET /v1/watch HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n');
  await once(socket, 'readable');
  socket.write('not HTTP\r\n\r\n');
  assert.deepEqual((await text(socket)).match(/HTTP\/1.1 \d+/g), ['HTTP/1.1 200']);
  await eventually('the watch is released', () => admission.watchers === 0);
});

test('a transient error reaches an EventSource as a stream, and others as a status', async () => {
  const { open, fetch, kv, server } = await start({ watchersMax: 1 });
  const headers = { accept: 'text/event-stream', 'last-event-id': '0' };
  const expectStream = async (code: string): Promise<void> => {
    const response = await fetch('/v1/watch', { headers });
    const head = [response.status, response.headers.get('content-type')];
    assert.deepEqual(head, [200, 'text/event-stream']);
    const expected = `^retry: 1000\nid: 0\nevent: error\ndata: {.*"code":"${code}".*}\n\n$`;
    assert.match(await response.text(), new RegExp(expected));
  };
  const transient = [
    [new MatrixError('TIMEOUT', 'No quorum'), 504],
    [new MatrixError('UNAVAILABLE', 'Closed for a restore', { retry: 'no' }), 503],
  ] as const;
  for (const [failure, status] of transient) {
    kv.failure = failure;
    await expectStream(failure.code);
    assert.equal((await fetch('/v1/watch')).status, status);
    assert.equal(
      (await fetch('/v1/watch', { method: 'POST', headers, body: '{}' })).status,
      status,
    );
  }
  kv.failure = new MatrixError('HISTORY_GONE', 'Gone');
  assert.equal((await fetch('/v1/watch', { headers })).status, 410);
  assert.equal((await fetch('/v1/watch?key=', { headers })).status, 400);
  kv.failure = undefined;
  await open('');
  await expectStream('OVERLOADED');
  void server.drain();
  await expectStream('UNAVAILABLE');
});

test('a client that disconnects before the first line frees its slot', async (t) => {
  const { server, kv, admission } = await start();
  const { promise, resolve } = Promise.withResolvers<void>();
  t.mock.method(kv, 'watch', () => promise.then(() => ({ events: [] })));
  t.after(() => resolve());
  const socket = connect(server.port, '127.0.0.1');
  socket.write('GET /v1/watch HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n');
  await eventually('the watch is admitted', () => admission.watchers === 1);
  socket.destroy();
  await eventually('the watch is released', () => admission.watchers === 0);
  resolve();
});
