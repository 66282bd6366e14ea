// Fuzzes the gRPC server with frames that are almost valid. However they are divided into chunks,
// it must send the same frames, and when the connection closes it must free every call.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import * as fc from 'fast-check';
import type { Call } from '../../../src/lib/grpc-server/call.ts';
import { uint32s } from '../../../src/lib/grpc-server/http2/frame-writer.ts';
import { encodeFields, HpackDecoder } from '../../../src/lib/grpc-server/http2/hpack.ts';
import { decodeHuffman } from '../../../src/lib/grpc-server/http2/huffman.ts';
import { ConnectionError, FRAME, PREFACE } from '../../../src/lib/grpc-server/http2/protocol.ts';
import { encodeSettings } from '../../../src/lib/grpc-server/http2/settings.ts';
import { GrpcServer } from '../../../src/lib/grpc-server/server.ts';
import { OK } from '../../../src/lib/grpc-server/status.ts';
import {
  callFields,
  frame,
  openFrame,
  requestFrame,
} from '../../../src/lib/grpc-server/testing/raw-client.ts';
import { toHex, view } from '../../../src/lib/kernel/bytes.ts';
import { ManualClock } from '../../../src/node/server/testing/memory-services.ts';
import { bytesDecoder } from '../decoder.ts';
import { mutatedBytes } from '../mutations.ts';
import { type Target, target } from '../target.ts';

const ECHO = '/test.Test/Echo';
/** The requests of RFC 7541, C.4, and a change of the table's size before the last. */
const BLOCKS = [
  '828684418cf1e3c2e5f23a6ba0ab90f4ff',
  '828684418cf1e3c2e5f23a6ba0ab90f4ffbe5886a8eb10649cbf',
  '3f21828785408825a849e95ba97d7f8925a849e95bb8e8b4bfbe',
].map((hex) => Buffer.from(hex, 'hex'));
const CALL = encodeFields(callFields(ECHO, ['grpc-timeout', '5S'], ['content-length', '6']));

const streamId = fc.constantFrom(1, 1, 3, 3, 5, 7, 0, 2);
const payload = mutatedBytes([CALL, uint32s(0, 1), uint32s(1), Buffer.alloc(6), ...BLOCKS]);
const windowBytes = fc.constantFrom(0, 1, 7, 65_535, 2 ** 31 - 1);
const anyFrame = fc.oneof(
  { weight: 4, arbitrary: streamId.map((id) => openFrame(id, ECHO)) },
  { weight: 3, arbitrary: streamId.map((id) => requestFrame(id, Buffer.alloc(id * 2000))) },
  fc.tuple(streamId, windowBytes).map(([id, by]) => frame(FRAME.windowUpdate, id, uint32s(by))),
  streamId.map((id) => frame(FRAME.rstStream, id, uint32s(8))),
  windowBytes.map((size) => frame(FRAME.settings, 0, encodeSettings({ initialWindowSize: size }))),
  fc
    .tuple(fc.nat(10), streamId, payload, fc.constantFrom(0, 1, 4, 5, 8, 12, 0x24, 0xff))
    .map((parts) => frame(...parts)),
);
const SESSION = Buffer.concat([
  frame(FRAME.headers, 1, CALL.subarray(0, 9)),
  frame(FRAME.continuation, 1, CALL.subarray(9), 4),
  frame(FRAME.data, 1, Buffer.of(1, 0, 0, 0, 0, 1, 7, 0), 9),
  openFrame(3, ECHO),
  frame(FRAME.ping, 0, Buffer.alloc(8)),
]);
const turn = fc.oneof(
  { weight: 4, arbitrary: fc.array(anyFrame, { maxLength: 4 }).map((all) => Buffer.concat(all)) },
  mutatedBytes([SESSION]).map(view),
);

const isRejection = (error: unknown): boolean => error instanceof ConnectionError;

export const HTTP2: readonly Target[] = [
  target<readonly [turns: readonly Buffer[], chunkBytes: number]>({
    name: 'http2-frames',
    input: fc.tuple(fc.array(turn, { maxLength: 4 }), fc.integer({ min: 1, max: 40 })),
    runs: 300,
    open: () => ({
      take: async ([turns, chunkBytes]) =>
        assert.equal(await serve(turns, chunkBytes), await serve(turns, 2 ** 20)),
    }),
    show: ([turns, chunkBytes]) => `hex ${turns.map(toHex).join(' ')} in chunks of ${chunkBytes}`,
  }),
  bytesDecoder('hpack', {
    samples: [CALL, ...BLOCKS],
    decode: (bytes) => new HpackDecoder().decode(view(bytes)).fields,
    encode: encodeFields,
    isRejection,
  }),
  bytesDecoder('huffman', {
    samples: [Buffer.from('f1e3c2e5f23a6ba0ab90f4ff', 'hex')],
    decode: decodeHuffman,
    isRejection,
  }),
];

/** Returns what the server has sent. It can write between two turns of the client. */
async function serve(turns: readonly Buffer[], chunkBytes: number): Promise<string> {
  const clock = new ManualClock();
  const held = clock.holdSoon();
  const output: Buffer[] = [];
  const socket = new Duplex({
    read: () => {},
    write: (chunk, _, done) => {
      output.push(chunk);
      done();
    },
  });
  let heldBytes = 0;
  const charge = (_: Socket, bytes: number): void => {
    heldBytes += bytes;
  };
  const server = new GrpcServer({ clock, anonymous: { add() {}, remove() {}, charge } });
  const calls: Call[] = [];
  server.addMethod('test.Test', 'Echo', (call) => {
    calls.push(call);
    call.onReadable = () => {
      for (let one = call.requests.read(); one; one = call.requests.read()) call.write([one]);
      if (call.isHalfClosed) call.end(OK);
    };
  });
  // The server uses only the methods of a stream.
  server.accept(socket as Socket);
  for (const bytes of [Buffer.concat([PREFACE, frame(FRAME.settings)]), ...turns]) {
    for (let at = 0; at < bytes.length; at += chunkBytes)
      socket.emit('data', bytes.subarray(at, at + chunkBytes));
    for (const flush of held.splice(0)) flush();
    await setImmediate();
  }
  await once(socket.destroy(), 'close');
  await Promise.all(calls.map(({ closed }) => closed));
  assert.deepEqual([heldBytes, calls.filter(({ unsentBytes }) => unsentBytes !== 0)], [0, []]);
  return toHex(Buffer.concat(output));
}
