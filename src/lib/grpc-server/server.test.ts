// The server against Node's HTTP/2 client, and against raw frames. `test/grpc` runs h2spec and the
// clients of other languages.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type ClientHttp2Session, connect, type OutgoingHttpHeaders } from 'node:http2';
import { buffer } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { ManualClock } from '../../node/server/testing/memory-services.ts';
import { SeededRandom } from '../kernel/random.ts';
import type { AnonymousLimiter, Call } from './call.ts';
import { uint32s } from './http2/frame-writer.ts';
import { encodeFields } from './http2/hpack.ts';
import { TICK_MS } from './http2/keepalive.ts';
import { ERROR, FLAG, FRAME, UINT31_MAX } from './http2/protocol.ts';
import { WINDOW_BYTES } from './http2/receive-window.ts';
import { encodeSettings, type Settings } from './http2/settings.ts';
import { OK } from './status.ts';
import { startGrpcListener } from './testing/grpc-listener.ts';
import { callFields, frame, openFrame, RawClient, requestFrame } from './testing/raw-client.ts';

const HOLD = '/test.Test/Hold';
const ECHO = '/test.Test/Echo';
const MIB = 2 ** 20;
const HOUR_MS = 3_600_000;

/** `Hold` leaves its calls to the test, and `Echo` returns the bytes that it gets. */
async function serve(t: TestContext, anonymous?: AnonymousLimiter) {
  const clock = new ManualClock();
  const { server, port, close } = await startGrpcListener({ clock, anonymous });
  const calls: Call[] = [];
  server.addMethod('test.Test', 'Hold', (call) => calls.push(call));
  server.addMethod('test.Test', 'Echo', (call) => {
    call.onReadable = () => {
      call.write([call.requests.readBytes(Number.POSITIVE_INFINITY)]);
      call.receiveMore();
      if (call.isHalfClosed) call.end(OK);
    };
  });
  const clients: { destroy(): void }[] = [];
  t.after(() => {
    for (const client of clients) client.destroy();
    const closed = close();
    clock.advance(1000);
    return closed;
  });
  const raw = (settings?: Settings): RawClient => {
    const client = new RawClient(port, settings);
    clients.push(client.socket);
    return client;
  };
  const dial = (settings = {}): ClientHttp2Session => {
    const session = connect(`http://127.0.0.1:${port}`, { settings }).on('error', () => {});
    clients.push(session);
    return session;
  };
  /** Opens stream 1, and returns its call. */
  const hold = async (client: RawClient, ...more: [string, string][]): Promise<Call> => {
    client.send(openFrame(1, HOLD, ...more));
    await client.settle();
    return calls.at(-1) ?? assert.fail('The call has not arrived');
  };
  /** Lets time pass without a stall. */
  const pass = (ms: number): void => {
    for (let left = ms; left > 0; left -= TICK_MS) clock.advance(TICK_MS);
  };
  return { server, clock, calls, raw, dial, hold, pass };
}

function request(session: ClientHttp2Session, path: string, more: OutgoingHttpHeaders = {}) {
  const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' };
  return session.request({ ...headers, ...more });
}

const dataBytes = (client: RawClient, streamId: number) =>
  client.of(FRAME.data, streamId).reduce((sum, { payload }) => sum + payload.length, 0);
const streamIds = (count: number) => Array.from({ length: count }, (_, at) => 2 * at + 3);
const cancelFrame = (id: number) => frame(FRAME.rstStream, id, uint32s(ERROR.cancel));
const resetCode = (client: RawClient, streamId: number) =>
  client.of(FRAME.rstStream, streamId)[0]?.payload.readUInt32BE();

test('concurrent streams carry their bytes intact through small windows', async (t) => {
  const session = (await serve(t)).dial({ initialWindowSize: 5000, headerTableSize: 0 });
  const random = new SeededRandom(1);
  const sizes = [0, 1, 4095, 4096, 16_384, 16_385, 300_000, WINDOW_BYTES + MIB];
  await Promise.all(
    sizes.map(async (size) => {
      const bytes = Buffer.alloc(
        size,
        Uint8Array.from({ length: 251 }, () => random.below(256)),
      );
      assert.ok(bytes.equals(await buffer(request(session, ECHO).end(bytes))), `${size} bytes`);
    }),
  );
});

test('calls that differ only in their timeouts share their headers, and no others do', async (t) => {
  const { raw, calls } = await serve(t);
  const client = raw();
  const sent = [
    ['a', '1S'],
    ['a', '2S'],
    ['b', '2S'],
    ['a', '3S'],
    ['a', '4S\n'],
  ] as const;
  for (const [at, [token, timeout]] of sent.entries())
    client.send(openFrame(2 * at + 1, HOLD, ['token', token], ['grpc-timeout', timeout]));
  await client.settle();
  assert.deepEqual(
    calls.map(({ headers, timeLeftMs }) => [headers['token'], timeLeftMs]),
    [
      ['a', 1000],
      ['a', 2000],
      ['b', 2000],
      ['a', 3000],
    ],
  );
  assert.equal(new Set(calls.map(({ headers }) => headers)).size, 2);
  assert.equal(resetCode(client, 9), ERROR.protocol);
});

test("grpc-go's bandwidth ping is acknowledged with the next write, or after 20 ms", async (t) => {
  const { raw, hold, clock, calls } = await serve(t);
  const client = raw();
  const payload = Buffer.of(2, 4, 16, 16, 9, 14, 7, 7);
  const acks = () => client.of(FRAME.ping).filter((one) => one.payload.equals(payload)).length;
  const ping = async (streamId: number) => {
    const count = calls.length;
    const update = frame(FRAME.windowUpdate, 0, uint32s(100));
    client.send(update, frame(FRAME.ping, 0, payload), openFrame(streamId, HOLD));
    while (calls.length === count) await new Promise(setImmediate);
    // A round trip on another connection gives an early acknowledgement time to arrive.
    await raw().settle();
  };
  const call = await hold(client);
  await ping(3);
  assert.equal(acks(), 0);
  call.end(OK);
  await client.until(() => client.of(FRAME.headers, 1).length > 0);
  assert.equal(acks(), 1);
  await ping(5);
  clock.advance(20);
  await client.until(() => acks() === 2);
  assert.equal(acks(), 2);
});

test("headers arrive as Node's encoder has compressed them", async (t) => {
  const { dial, calls } = await serve(t);
  const session = dial();
  await once(session, 'connect');
  const random = new SeededRandom(2);
  const byte = () => (random.below(8) === 0 ? 0x21 + random.below(0x5e) : 0x61 + random.below(26));
  const textOf = (length: number) => String.fromCharCode(...Array.from({ length }, byte));
  const values = Array.from({ length: 60 }, (_, at) => textOf(at === 0 ? 30_000 : at * 5));
  for (let round = 0; round < 200; round += 1) {
    const pick = (): [string, string] => [`x-${random.below(30)}`, values[random.below(60)] ?? ''];
    const sent = Object.fromEntries([pick(), pick()]);
    const stream = request(session, HOLD, sent).end();
    while (calls.length <= round) await new Promise((resolve) => session.ping(resolve));
    const received = Object.entries(calls[round]?.headers ?? {});
    assert.deepEqual(Object.fromEntries(received.filter(([name]) => name[0] === 'x')), sent);
    calls[round]?.end(OK);
    await once(stream.resume(), 'close');
  }
});

test('a status arrives with its metadata, and with the start of any text', async (t) => {
  const { dial, server } = await serve(t);
  const details = `\r\n% ${'ключ😀'.repeat(5000)}`;
  const metadata = { 'x-bin': Uint8Array.of(0, 255), 'x-long': 'x'.repeat(20_000) };
  server.addMethod('test.Test', 'Fail', (call) => call.end({ code: 9, details, metadata }));
  const [headers] = await once(request(dial(), '/test.Test/Fail').end(), 'response');
  assert.equal(decodeURI(headers['grpc-message']), details.slice(0, 2048));
  assert.equal(headers['x-long'], metadata['x-long']);
  assert.deepEqual([headers['grpc-status'], headers['x-bin']], ['9', 'AP8']);
});

test('a request that is not gRPC gets an explanation', async (t) => {
  const stream = (await serve(t)).dial().request({ ':path': '/' });
  const [[headers], body] = await Promise.all([once(stream, 'response'), buffer(stream)]);
  assert.equal(headers[':status'], 415);
  assert.match(String(body), /serves only gRPC/);
});

test('the URL that an old Go client sends as its authority is accepted', async (t) => {
  const { raw, hold } = await serve(t);
  const authority = '#initially=[http://127.0.0.1:2379;http://127.0.0.2:2379]';
  assert.equal((await hold(raw(), [':authority', authority])).headers[':authority'], authority);
});

test('a client can send one window beyond what the handler has asked for', async (t) => {
  const { raw, hold } = await serve(t);
  const client = raw();
  const call = await hold(client);
  const sendWindow = () => {
    const full = frame(FRAME.data, 1, Buffer.alloc(16_384));
    client.send(...Array.from({ length: WINDOW_BYTES / 16_384 }, () => full));
    return client.settle();
  };
  await sendWindow();
  assert.deepEqual([call.requests.heldBytes, client.of(FRAME.windowUpdate, 1)], [WINDOW_BYTES, []]);
  call.receiveMore();
  await sendWindow();
  assert.deepEqual([call.isOpen, call.requests.unreadBytes], [true, 2 * WINDOW_BYTES]);
  client.send(frame(FRAME.data, 1, Buffer.of(0)));
  await client.settle();
  assert.deepEqual([resetCode(client, 1), call.requests.heldBytes], [ERROR.flowControl, 0]);
});

test('a response waits for both windows, and each part is reported once it has left', async (t) => {
  const { raw, hold } = await serve(t);
  const client = raw({ initialWindowSize: 10 });
  const call = await hold(client);
  let reportedBytes = 0;
  call.onWritten = (bytes) => {
    reportedBytes += bytes;
  };
  const progress = async (...frames: Buffer[]) => {
    client.send(...frames);
    await client.settle();
    return [dataBytes(client, 1), reportedBytes];
  };
  call.write([Buffer.alloc(65_536), Buffer.alloc(200_000 - 65_536)]);
  assert.deepEqual(await progress(), [10, 0]);
  const wide = frame(FRAME.settings, 0, encodeSettings({ initialWindowSize: MIB }));
  assert.deepEqual(await progress(wide), [65_535, 0]);
  assert.deepEqual(await progress(frame(FRAME.windowUpdate, 0, uint32s(1))), [65_536, 65_536]);
  const reset = frame(FRAME.rstStream, 1, uint32s(ERROR.cancel));
  assert.deepEqual(await progress(reset), [65_536, 200_000]);
});

test('a stream that is not read does not delay another', async (t) => {
  const { raw, hold } = await serve(t);
  const client = raw({ initialWindowSize: 100 });
  (await hold(client)).write([Buffer.alloc(MIB)]);
  client.send(openFrame(3, ECHO), requestFrame(3));
  await client.settle();
  assert.equal(client.of(FRAME.headers, 3).at(-1)?.flags, FLAG.endHeaders | FLAG.endStream);
});

test('a deadline sends its status, or resets a stream whose messages are stuck', async (t) => {
  for (const isStuck of [false, true]) {
    const { raw, hold, clock } = await serve(t);
    const client = raw({ initialWindowSize: 0 });
    const call = await hold(client, ['grpc-timeout', '100000u']);
    const onCancel = t.mock.fn();
    call.onCancel = onCancel;
    if (isStuck) call.write([Buffer.alloc(5)]);
    clock.advance(99);
    assert.deepEqual([call.isOpen, call.timeLeftMs], [true, 1]);
    clock.advance(10);
    await client.settle();
    assert.equal(onCancel.mock.callCount(), 1);
    assert.equal(resetCode(client, 1), isStuck ? ERROR.cancel : ERROR.none);
    assert.equal(/grpc-status.4/.test(String(client.of(FRAME.headers, 1)[0]?.payload)), !isStuck);
  }
});

test('frames that were in flight when a call ended do not harm the connection', async (t) => {
  const client = (await serve(t)).raw();
  client.send(openFrame(1, '/test.Test/Unknown'));
  await client.settle();
  client.send(requestFrame(1), frame(FRAME.windowUpdate, 1, uint32s(1)));
  await client.settle();
  assert.deepEqual([client.of(FRAME.rstStream).length, client.hasEnded], [1, false]);
});

test('an early status and its reset leave in one write, which nginx needs', async (t) => {
  const { raw, hold } = await serve(t);
  const client = raw();
  const call = await hold(client);
  const write = t.mock.method(call.connection.socket, 'write');
  call.end(OK);
  await client.until(() => resetCode(client, 1) === ERROR.none);
  assert.deepEqual([client.of(FRAME.headers, 1).length, write.mock.callCount()], [1, 1]);
});

test('a drain serves the calls on their way, refuses later ones, and then closes', async (t) => {
  const { server, raw, hold, calls, clock } = await serve(t);
  const client = raw();
  client.acknowledgesPings = false;
  const first = await hold(client);
  server.drain();
  await client.settle();
  const ping = client.of(FRAME.ping).find(({ flags }) => flags === 0)?.payload;
  client.acknowledgesPings = true;
  client.send(openFrame(3, HOLD), frame(FRAME.ping, 0, ping, FLAG.ack), openFrame(5, HOLD));
  await client.settle();
  const lastIds = client.of(FRAME.goAway).map(({ payload }) => payload.readUInt32BE());
  assert.deepEqual([lastIds, resetCode(client, 5)], [[UINT31_MAX, 3], ERROR.refusedStream]);
  first.end(OK);
  for (let tick = 0; tick < 10; tick += 1) {
    clock.advance(TICK_MS);
    await client.settle();
  }
  assert.equal(client.hasEnded, false);
  calls[1]?.end(OK);
  await client.ended;
  assert.equal(client.of(FRAME.headers).length, 2);
  // The client never closes its side, and may still be reading.
  clock.advance(60_000);
  assert.equal(first.connection.socket.destroyed, false);
  clock.advance(60_000);
  assert.equal(first.connection.socket.destroyed, true);
});

test('a close sends the status of a call that has just ended, and cancels the others', async (t) => {
  const { server, raw, hold } = await serve(t);
  const [ending, open] = [raw(), raw()];
  const [ended, cancelled] = [await hold(ending), await hold(open)];
  const onCancel = t.mock.fn();
  ended.onCancel = onCancel;
  cancelled.onCancel = onCancel;
  ended.end(OK);
  void server.close();
  await ending.ended;
  assert.deepEqual([ending.of(FRAME.headers).length, onCancel.mock.callCount()], [1, 1]);
});

test('a paused client keeps its calls for two hours and 20 s, as with etcd', async (t) => {
  const { raw, hold, pass } = await serve(t);
  const [paused, idle] = [raw(), raw()];
  const [lost, kept] = [await hold(paused), await hold(idle)];
  paused.socket.pause();
  pass(2 * HOUR_MS + TICK_MS);
  assert.equal(lost.connection.socket.destroyed, false);
  await idle.until(() => idle.of(FRAME.ping).some(({ flags }) => flags === 0));
  await idle.settle();
  pass(20_000);
  assert.equal(lost.connection.socket.destroyed, false);
  pass(TICK_MS);
  await lost.closed;
  assert.equal(kept.connection.socket.destroyed, false);
});

test('a client that returns no ping lives while it sends or receives', async (t) => {
  const { raw, hold, pass } = await serve(t);
  const [sending, receiving] = [raw(), raw()];
  const [upload, download] = [await hold(sending), await hold(receiving)];
  sending.acknowledgesPings = false;
  receiving.acknowledgesPings = false;
  // The frame never ends.
  sending.send(frame(FRAME.data, 1, Buffer.alloc(100)).subarray(0, 9));
  for (let hours = 1; hours <= 5; hours += 1) {
    sending.send(Buffer.of(0));
    download.write([Buffer.of(0)]);
    await once(upload.connection.socket, 'data');
    await receiving.until(() => dataBytes(receiving, 1) === hours);
    pass(HOUR_MS);
    for (const { connection } of [upload, download]) assert.ok(!connection.socket.destroyed);
  }
});

test("the server's own stall does not count against a client", async (t) => {
  const { raw, hold, clock } = await serve(t);
  const call = await hold(raw());
  for (let stalls = 0; stalls < 10; stalls += 1) clock.advance(3 * HOUR_MS);
  assert.equal(call.connection.socket.destroyed, false);
});

for (const [what, start, more] of [
  ['a header block', frame(FRAME.headers, 3), frame(FRAME.continuation, 3, Buffer.of(0x82))],
  ['a HEADERS frame', frame(FRAME.headers, 3, Buffer.alloc(99)).subarray(0, 9), Buffer.of(0x82)],
] as const) {
  test(`${what} must arrive within a minute, even if its bytes keep coming`, async (t) => {
    const { raw, hold, pass } = await serve(t);
    const client = raw();
    const { socket } = (await hold(client)).connection;
    client.send(start);
    for (let ms = 0; ms <= 60_000; ms += TICK_MS) {
      assert.equal(socket.destroyed, false);
      client.send(more);
      await once(socket, 'data');
      pass(TICK_MS);
    }
    assert.equal(socket.destroyed, true);
  });
}

test('a drain waits a minute for a client to confirm it, and ends none of its calls', async (t) => {
  const { server, raw, hold, pass } = await serve(t);
  const client = raw();
  client.acknowledgesPings = false;
  const call = await hold(client);
  server.drain();
  for (const goAways of [1, 2]) {
    pass(30_000);
    await client.settle();
    assert.deepEqual([client.of(FRAME.goAway).length, call.isOpen], [goAways, true]);
  }
});

test('thousands of calls that a drain refuses do not end the one before them', async (t) => {
  const { server, raw, hold } = await serve(t);
  const client = raw();
  const call = await hold(client);
  void server.finish(new Set());
  client.send(...streamIds(3000).flatMap((id) => [openFrame(id, HOLD), requestFrame(id)]));
  await client.settle();
  assert.deepEqual([client.goAwayCode, call.isOpen], [ERROR.none, true]);
});

test('a client may cancel any number of calls at once, and keeps its other calls', async (t) => {
  const { raw, hold, calls } = await serve(t);
  const client = raw();
  const call = await hold(client);
  client.send(...streamIds(10_000).flatMap((id) => [openFrame(id, HOLD), cancelFrame(id)]));
  await client.settle();
  assert.deepEqual([client.hasEnded, calls.filter(({ isOpen }) => isOpen)], [false, [call]]);
});

test('a client may cancel thousands of old calls that the server has just ended', async (t) => {
  const { raw, hold, pass, calls } = await serve(t);
  const client = raw();
  (await hold(client)).connection.allowStreams(20_000);
  const ids = streamIds(15_000);
  client.send(...ids.map((id) => openFrame(id, HOLD)));
  await client.settle();
  for (const call of calls) call.end(OK);
  for (let tick = 0; tick < 20; tick += 1) {
    await client.settle();
    pass(TICK_MS);
  }
  const update = (id: number) => frame(FRAME.windowUpdate, id, uint32s(5));
  client.send(...ids.flatMap((id) => [update(id), requestFrame(id), cancelFrame(id)]));
  await client.settle();
  assert.equal(client.goAwayCode, undefined);
});

/** Opens 20,000 calls of 0.25 ms each. Returns how long their connection was not read. */
async function pausedMsOf(t: TestContext, framesAfter: (id: number) => Buffer[]): Promise<number> {
  const { server, raw, hold, clock } = await serve(t);
  const client = raw();
  const { connection } = await hold(client);
  connection.allowStreams(30_000);
  let calls = 0;
  server.addMethod('test.Test', 'Work', () => {
    calls += 1;
    clock.advance(0.25);
  });
  const ids = streamIds(20_000);
  client.send(...ids.flatMap((id) => [openFrame(id, '/test.Test/Work'), ...framesAfter(id)]));
  let pausedMs = 0;
  let resumeAt = 0;
  const after = clock.after.bind(clock);
  t.mock.method(clock, 'after', (delayMs: number, ring: () => void) => {
    if (delayMs !== TICK_MS) resumeAt = clock.now() + delayMs;
    return after(delayMs, ring);
  });
  const isWaiting = () => connection.socket.isPaused() && clock.now() < resumeAt;
  while (calls < ids.length && !client.hasEnded) {
    await new Promise(setImmediate);
    for (; isWaiting(); pausedMs += 1) clock.advance(1);
  }
  assert.equal(client.goAwayCode, undefined);
  return pausedMs;
}

test('cancelled calls get half of the time, even if each reset lags behind', async (t) => {
  for (const lag of [0, 1000]) {
    const pausedMs = await pausedMsOf(t, (id) =>
      id > 2 * lag + 1 ? [cancelFrame(id - 2 * lag)] : [],
    );
    assert.ok(pausedMs > 2000 && pausedMs <= 3000, `5 s of work, ${pausedMs} ms of pauses`);
  }
});

test('other work gets a turn between the chunks of a backlog of cancelled calls', async (t) => {
  const { raw, hold, calls } = await serve(t);
  const client = raw();
  await hold(client);
  client.send(...streamIds(5000).flatMap((id) => [openFrame(id, HOLD), cancelFrame(id)]));
  while (calls.length <= 5000 && !client.hasEnded) {
    const before = calls.length;
    await new Promise(setImmediate);
    assert.ok(calls.length - before < 1500, `${calls.length - before} calls in one turn`);
  }
  assert.equal(client.hasEnded, false);
});

test('a busy client that cancels a tenth of its calls is never paused', async (t) => {
  assert.equal(await pausedMsOf(t, (id) => (id % 20 === 1 ? [cancelFrame(id)] : [])), 0);
});

test('a client that provokes responses to its resets and reads none loses its connection', async (t) => {
  const { raw, hold } = await serve(t);
  const client = raw();
  const call = await hold(client);
  // A corked socket completes no write, like one whose buffers are full.
  call.connection.socket.cork();
  const frames = (id: number) => [openFrame(id, HOLD), cancelFrame(id), requestFrame(id)];
  client.send(...streamIds(10_000).flatMap(frames));
  await client.ended;
  assert.equal(client.goAwayCode, ERROR.enhanceYourCalm);
});

test('a client cannot save up for a long flood', async (t) => {
  const client = (await serve(t)).raw();
  client.send(...streamIds(40_000).flatMap((id) => [openFrame(id, HOLD), cancelFrame(id)]));
  client.send(Buffer.alloc(9 * 100_001, frame(0xee)));
  await client.settle();
  assert.equal(client.goAwayCode, ERROR.enhanceYourCalm);
});

test('a client may follow each response with a ping and window updates', async (t) => {
  const client = (await serve(t)).raw();
  for (let round = 0; round < 5; round += 1) {
    const ids = Array.from({ length: 1000 }, (_, at) => 2 * (1000 * round + at) + 1);
    client.send(...ids.flatMap((id) => [openFrame(id, ECHO), requestFrame(id)]));
    await client.settle();
    const updates = (id: number) =>
      [0, id].map((one) => frame(FRAME.windowUpdate, one, uint32s(5)));
    client.send(...ids.flatMap((id) => [frame(FRAME.ping, 0, Buffer.alloc(8)), ...updates(id)]));
  }
  await client.settle();
  assert.deepEqual([client.hasEnded, client.of(FRAME.data).length], [false, 5000]);
});

test('a proxy may return both windows for each packet of a large response', async (t) => {
  const { raw, hold } = await serve(t);
  const client = raw();
  (await hold(client)).write([Buffer.alloc(4 * MIB)]);
  const updates = Buffer.concat([0, 1].map((id) => frame(FRAME.windowUpdate, id, uint32s(1200))));
  for (let returned = 0; dataBytes(client, 1) < 4 * MIB && !client.hasEnded;) {
    await client.settle();
    const packets = Math.floor((dataBytes(client, 1) - returned) / 1200);
    client.send(Buffer.alloc(packets * updates.length, updates));
    returned += packets * 1200;
  }
  assert.equal(client.goAwayCode, undefined);
});

test('new responses do not overtake one that waits for the window', async (t) => {
  const { raw, hold } = await serve(t);
  const client = raw({ initialWindowSize: MIB });
  (await hold(client)).write([Buffer.alloc(65_535 + 2000)]);
  await client.settle();
  client.send(openFrame(3, ECHO), requestFrame(3, Buffer.alloc(8000)));
  client.send(frame(FRAME.windowUpdate, 0, uint32s(4000)));
  await client.settle();
  assert.deepEqual([dataBytes(client, 1), dataBytes(client, 3)], [65_535 + 2000, 2000]);
});

test('an open request that is not gRPC counts against the limit for anonymous callers', async (t) => {
  const charge = t.mock.fn((_: object, _bytes: number) => {});
  const client = (await serve(t, { add() {}, remove() {}, charge })).raw();
  const fields = [...callFields('/').slice(0, 3), ['x', 'y'.repeat(10_000)] as const];
  client.send(frame(FRAME.headers, 1, encodeFields(fields), FLAG.endHeaders));
  await client.settle();
  assert.ok((charge.mock.calls[0]?.arguments[1] ?? 0) > 10_000);
});

test('a padded or repeated header gives the value that a handler expects', async (t) => {
  const { raw, hold } = await serve(t);
  const twice = (name: string): [string, string][] => [
    [name, 'a '],
    [name, ' b'],
  ];
  const { headers } = await hold(raw(), ...twice('authorization'), ...twice('x'));
  assert.deepEqual([headers['authorization'], headers['x']], ['a', 'a, b']);
});

test('a shutdown accepts no call that it does not wait for', async (t) => {
  const { server, raw, hold, calls } = await serve(t);
  const client = raw();
  const call = await hold(client);
  client.acknowledgesPings = false;
  server.drain();
  const finished = server.finish(new Set(['test.Test']));
  client.send(openFrame(3, HOLD));
  await client.settle();
  assert.deepEqual([calls.length, resetCode(client, 3)], [1, ERROR.refusedStream]);
  call.end(OK);
  await finished;
});
