// Both ends over real sockets, with time that stands still until it is told to pass.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { after, describe, test } from 'node:test';
import { findFreeAddress } from '../../../node/core/transport/testing/free-address.ts';
import { ManualClock } from '../../../node/server/testing/memory-services.ts';
import { EMPTY, utf8 } from '../../kernel/bytes.ts';
import { MatrixError } from '../../kernel/errors.ts';
import {
  type OperateRequest,
  OperateResponse,
  Operations,
} from '../gen/matrixkv/v1/operations_pb.ts';
import { toTrailer } from '../protobuf/status.ts';
import { FRAME_KINDS, smallFrame } from '../streams/frame-reader.ts';
import type { Link, LinkEvents } from '../streams/link.ts';
import { FRAMES_PREFACE } from './first-bytes.ts';
import { acceptTcp, dialTcp, served, toStreamMethod } from './tcp-streams.ts';

const STREAM = toStreamMethod<OperateRequest, OperateResponse>(
  Operations,
  Operations.methods.operate,
);
const { open, message, end, error } = FRAME_KINDS;
const BEAT_MS = 2500;
const SILENCE_MS = 1000;
const OVER = new MatrixError('UNAVAILABLE', 'The test is over');

interface Heard extends LinkEvents<{ readonly clusterId: string }> {
  /** What the frames said, and `end`. */
  readonly said: string[];
  readonly closed: Promise<MatrixError | undefined>;
  /** Resolves when so much was said. */
  hear(count: number): Promise<void>;
}

function listener(): Heard {
  const closed = Promise.withResolvers<MatrixError | undefined>();
  const said: string[] = [];
  let more = Promise.withResolvers<void>();
  const hear = (word: string): void => {
    said.push(word);
    more.resolve();
    more = Promise.withResolvers();
  };
  return {
    said,
    closed: closed.promise,
    hear: async (count) => {
      while (said.length < count) await more.promise;
    },
    onFrame: ({ clusterId }) => hear(clusterId),
    onEnd: () => hear('end'),
    onDrain: () => {},
    onClose: closed.resolve,
  };
}

/** The address of a server that does this with each connection. */
async function serve(take: (socket: Socket) => void): Promise<string> {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket.on('error', () => {}));
    take(socket);
  }).listen(0, '127.0.0.1');
  after(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  await once(server, 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function connectTo(address: string): Socket {
  return connect(Number(address.split(':')[1]), '127.0.0.1').on('error', () => {});
}

const NO_GRPC = (): never => assert.fail('Frames are spoken here');

function dial(
  address: string,
  events: Heard,
  { clock = new ManualClock(), dialGrpc = NO_GRPC as () => Link<OperateRequest> } = {},
): Link<{ clusterId: string }> {
  return dialTcp(
    { address, stream: STREAM, clock, prefaceTimeoutMs: SILENCE_MS, dialGrpc },
    events,
  );
}

/** Both ends of one stream. */
async function connected(): Promise<{
  readonly dialled: Link<{ clusterId: string }>;
  readonly heard: Heard;
  readonly accepted: Link<{ clusterId: string }>;
  readonly acceptedHeard: Heard;
  readonly clock: ManualClock;
}> {
  const clock = new ManualClock();
  const acceptedHeard = listener();
  const accepting = Promise.withResolvers<Link<{ clusterId: string }>>();
  const stream = served(STREAM, (link) => {
    accepting.resolve(link);
    return acceptedHeard;
  });
  const streams = new Map([stream]);
  const address = await serve((socket) => {
    socket.once('readable', () => acceptTcp(socket, { clock: new ManualClock(), streams }));
  });
  const heard = listener();
  const dialled = dial(address, heard, { clock });
  after(() => dialled.destroy(OVER));
  return { dialled, heard, accepted: await accepting.promise, acceptedHeard, clock };
}

describe('a stream of frames', () => {
  test('delivers what was written before it connected, and closes once both sides have ended', async () => {
    const { dialled, heard, accepted, acceptedHeard } = await connected();
    dialled.write({ clusterId: 'one' });
    dialled.write({ clusterId: 'x'.repeat(200_000) });
    dialled.end();
    await acceptedHeard.hear(3);
    assert.deepEqual(acceptedHeard.said, ['one', 'x'.repeat(200_000), 'end']);
    accepted.write({ clusterId: 'two' });
    accepted.end();
    assert.equal(await heard.closed, undefined);
    assert.equal(await acceptedHeard.closed, undefined);
    assert.deepEqual(heard.said, ['two', 'end']);
  });

  test('delivers the error of the accepting side, and does not trust one from the dialing side', async () => {
    const { accepted, heard } = await connected();
    accepted.destroy(new MatrixError('STORE_MISMATCH', 'Somebody else lives here'));
    assert.equal((await heard.closed)?.code, 'STORE_MISMATCH');
    const stranger = listener();
    const streams = new Map([served(STREAM, () => stranger)]);
    const address = await serve((socket) => {
      socket.once('readable', () => acceptTcp(socket, { clock: new ManualClock(), streams }));
    });
    const word = toTrailer(new MatrixError('LEFT_BEHIND', 'So he says'));
    const bytes = [FRAMES_PREFACE, smallFrame(open, utf8(STREAM.path)), smallFrame(error, word)];
    connectTo(address).write(Buffer.concat(bytes));
    assert.equal((await stranger.closed)?.code, 'UNAVAILABLE');
  });

  test('delivers nothing while it is paused, and everything after it resumes', async () => {
    const frames = ['one', 'two', 'three'].map((clusterId) =>
      smallFrame(message, OperateResponse.encode({ clusterId })),
    );
    const bytes = Buffer.concat([FRAMES_PREFACE, ...frames, smallFrame(end, EMPTY)]);
    const address = await serve((socket) => socket.once('data', () => socket.write(bytes)));
    const heard = listener();
    const link = dial(address, {
      ...heard,
      onFrame: (frame) => {
        heard.onFrame(frame);
        link.pause();
      },
    });
    for (const count of [1, 2, 3]) {
      await heard.hear(count);
      assert.equal(heard.said.length, count);
      link.resume();
    }
    await heard.hear(4);
    assert.deepEqual(heard.said, ['one', 'two', 'three', 'end']);
    link.destroy(OVER);
  });

  for (const isPaused of [false, true]) {
    test(`is closed at the idle timeout, ${isPaused ? 'even while paused' : 'and not before'}`, async () => {
      const { dialled, heard, accepted, clock } = await connected();
      for (let beat = 1; beat <= 10; beat += 1) {
        clock.advance(BEAT_MS);
        accepted.write({ clusterId: 'here' });
        await heard.hear(beat);
      }
      if (isPaused) dialled.pause();
      for (let beat = 1; beat <= 4; beat += 1) clock.advance(BEAT_MS);
      assert.equal((await heard.closed)?.text, 'Connection timed out: no keepalive received');
    });
  }
});

describe('dialTcp()', () => {
  test('does not fall back to gRPC if the preface arrives during its own stall', async () => {
    const clock = new ManualClock();
    const heard = listener();
    const address = await serve((socket) => {
      socket.once('data', () => {
        socket.write(Buffer.concat([FRAMES_PREFACE, smallFrame(end, EMPTY)]));
        clock.advance(5 * SILENCE_MS);
      });
    });
    const link = dial(address, heard, { clock });
    await heard.hear(1);
    link.destroy(OVER);
  });

  const answers: Readonly<Record<string, (socket: Socket, clock: ManualClock) => unknown>> = {
    'speaks HTTP/2': (socket) => socket.write(Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0])),
    'speaks HTTP/1': (socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'),
    'hangs up': (socket) => socket.destroy(),
    'begins like us and hangs up': (socket) => socket.end(FRAMES_PREFACE.subarray(0, 10)),
    'says nothing': (_socket, clock) => clock.advance(SILENCE_MS),
  };
  for (const [what, answer] of Object.entries(answers)) {
    test(`falls back to gRPC without losing a message if the server ${what}`, async () => {
      const clock = new ManualClock();
      let first = '';
      const address = await serve((socket) => {
        socket.once('data', (bytes) => {
          first = bytes.toString();
          answer(socket, clock);
        });
      });
      const written: string[] = [];
      const ended = Promise.withResolvers<void>();
      const grpc: Link<OperateRequest> = {
        write: ({ clusterId }) => written.push(clusterId) > 0,
        end: ended.resolve,
        destroy: () => {},
        pause: () => {},
        resume: () => {},
      };
      const link = dial(address, listener(), { clock, dialGrpc: () => grpc });
      assert.equal(link.write({ clusterId: 'one' }), false);
      link.write({ clusterId: 'two' });
      link.end();
      await ended.promise;
      assert.deepEqual(written, ['one', 'two']);
      assert.equal(first, FRAMES_PREFACE.toString());
    });
  }

  test('reports briefly that nothing listens at the address', async () => {
    const heard = listener();
    dial(await findFreeAddress(), heard);
    assert.equal((await heard.closed)?.text, 'connection refused');
  });

  test('opens no stream after the caller has destroyed the link', async () => {
    const gone = Promise.withResolvers<unknown>();
    const address = await serve((socket) => {
      socket.once('data', () => link.destroy(OVER)).once('close', gone.resolve);
    });
    const heard = listener();
    const link = dial(address, heard);
    assert.equal(await heard.closed, OVER);
    await gone.promise;
  });
});

describe('acceptTcp()', () => {
  test('outlasts its own stall, and then two hours of an authorized client that is paused', async () => {
    const clock = new ManualClock();
    const accepted = Promise.withResolvers<Socket>();
    const heard = listener();
    const stream = served({ ...STREAM, onAuthorized: accepted.resolve }, (link) => {
      link.markAuthorized?.();
      return heard;
    });
    const address = await serve((socket) => {
      socket.once('readable', () => acceptTcp(socket, { clock, streams: new Map([stream]) }));
    });
    const client = connectTo(address);
    after(() => client.destroy());
    client.write(FRAMES_PREFACE);
    await once(client, 'data');
    client.write(smallFrame(open, utf8(STREAM.path)));
    clock.advance(12_000);
    const socket = await Promise.race([accepted.promise, once(client, 'close').then(() => client)]);
    for (let ms = 0; ms < 7_220_000; ms += BEAT_MS) clock.advance(BEAT_MS);
    assert.equal(socket.destroyed, false);
    for (let beat = 1; beat <= 4; beat += 1) clock.advance(BEAT_MS);
    assert.equal((await heard.closed)?.text, 'Connection timed out: no keepalive received');
  });

  const openings: Readonly<Record<string, Uint8Array>> = {
    'asks for no stream': FRAMES_PREFACE,
    'asks for half a stream': Buffer.concat([
      FRAMES_PREFACE,
      smallFrame(open, Buffer.from('/')),
    ]).subarray(0, -1),
    'asks for a stream that is not served': Buffer.concat([
      FRAMES_PREFACE,
      smallFrame(open, Buffer.from('/matrixkv.v1.Peer/Exchange')),
    ]),
    'says something else first': Buffer.concat([
      FRAMES_PREFACE,
      smallFrame(message, FRAMES_PREFACE),
    ]),
    'sends nonsense': Buffer.concat([FRAMES_PREFACE, FRAMES_PREFACE]),
  };
  for (const [what, bytes] of Object.entries(openings)) {
    test(`disconnects a client that ${what}`, async () => {
      const clock = new ManualClock();
      const streams = new Map([served(STREAM, () => assert.fail('Nothing is to be served'))]);
      const address = await serve((socket) => {
        socket.once('readable', () => acceptTcp(socket, { clock, streams }));
      });
      const socket = connectTo(address);
      socket.write(bytes);
      await once(socket, 'data');
      clock.advance(5000);
      socket.resume();
      if (!socket.closed) await once(socket, 'close');
    });
  }
});
