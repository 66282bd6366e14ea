import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DecodeError } from '../../kernel/byte-codec.ts';
import { EMPTY, utf8 } from '../../kernel/bytes.ts';
import {
  FRAME_KINDS,
  type Frame,
  FrameReader,
  HEAD_BYTES,
  MESSAGE_BYTES_MAX,
  smallFrame,
} from './frame-reader.ts';

const { open, message, end } = FRAME_KINDS;
const MIB = 1024 * 1024;

/** The frames that are whole after each of these chunks. */
function readAll(reader: FrameReader, ...chunks: readonly Uint8Array[]): readonly Frame[] {
  const frames: Frame[] = [];
  for (const chunk of chunks) {
    reader.push(Buffer.from(chunk));
    for (let frame = reader.next(); frame !== undefined; frame = reader.next()) frames.push(frame);
  }
  return frames;
}

test('frames are the same wherever the network splits them', () => {
  const sent: readonly Frame[] = [
    { kind: open, body: Buffer.from('name') },
    { kind: message, body: Buffer.alloc(0) },
    { kind: message, body: Buffer.from('value') },
    { kind: end, body: Buffer.alloc(0) },
  ];
  const bytes = Buffer.concat(sent.map(({ kind, body }) => smallFrame(kind, body)));
  for (let first = 0; first <= bytes.length; first += 1) {
    for (let second = first; second <= bytes.length; second += 1) {
      const chunks = [bytes.subarray(0, first), bytes.subarray(first, second)];
      const frames = readAll(new FrameReader(), ...chunks, bytes.subarray(second));
      assert.deepEqual(frames, sent, `cut at ${first} and ${second}`);
    }
  }
});

test('a frame of any size is reassembled', () => {
  for (const size of [100_000, 4 * MIB, 4 * MIB + 1, 20 * MIB]) {
    const body = new Uint8Array(size);
    for (let at = 0; at < size; at += 997) body[at] = at;
    const bytes = smallFrame(message, body);
    const chunks: Uint8Array[] = [];
    for (let at = 0; at < bytes.length; at += 65_536) chunks.push(bytes.subarray(at, at + 65_536));
    const [frame, ...others] = readAll(new FrameReader(), ...chunks);
    assert.equal(others.length, 0);
    assert.ok(frame?.body.equals(body), `${size} bytes`);
  }
});

test('an announced length allocates no memory before the bytes arrive', () => {
  const readers = Array.from({ length: 100 }, () => new FrameReader());
  const before = process.memoryUsage().arrayBuffers;
  const head = smallFrame(message, EMPTY);
  new DataView(head.buffer).setUint32(1, MESSAGE_BYTES_MAX);
  for (const reader of readers) assert.deepEqual(readAll(reader, head, utf8('a')), []);
  const taken = process.memoryUsage().arrayBuffers - before;
  assert.ok(taken < 5 * MIB * readers.length, `${taken} bytes`);
});

test('an invalid frame is rejected by its header', () => {
  const tooLong = (kind: (typeof FRAME_KINDS)[keyof typeof FRAME_KINDS], bytes: number) => {
    const head = smallFrame(kind, EMPTY);
    new DataView(head.buffer).setUint32(1, bytes);
    return head;
  };
  for (const head of [
    new Uint8Array(HEAD_BYTES),
    utf8('GET /'),
    tooLong(message, MESSAGE_BYTES_MAX + 1),
    tooLong(message, 2 ** 32 - 1),
    tooLong(open, 2000),
    tooLong(end, 1),
  ]) {
    assert.throws(() => readAll(new FrameReader(), head), DecodeError);
  }
});

test('no frame refers to a chunk that was released, however the bytes are split', () => {
  const bodies = [3, 40, 0, 7, 100, 1].map((length) => Buffer.alloc(length, length));
  for (let size = 1; size <= 50; size += 1) {
    const bytes = Buffer.concat(bodies.map((body) => smallFrame(FRAME_KINDS.message, body)));
    let spent = 0;
    const reader = new FrameReader((chunk) => {
      spent += chunk.fill(0xff).length;
    });
    for (let at = 0; at < bytes.length; at += size) reader.push(bytes.subarray(at, at + size));
    assert.deepEqual(
      bodies.map(() => reader.next()?.body),
      bodies,
    );
    assert.ok(spent > 0, `Chunks of ${size} bytes`);
  }
});
