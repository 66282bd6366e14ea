// Fuzzes the bytes that follow the native protocol's preface, before the sender is identified. The
// reader must return the same frames however the input is chunked, or reject the input.

import assert from 'node:assert/strict';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import {
  FRAME_KINDS,
  type Frame,
  FrameReader,
  smallFrame,
} from '../../../src/lib/wire/streams/frame-reader.ts';
import { bytesDecoder, isDecodeError } from '../decoder.ts';
import type { Target } from '../target.ts';

const FRAMES = Buffer.concat([
  smallFrame(FRAME_KINDS.open, utf8('/matrixkv.v1.Peer/Exchange')),
  smallFrame(FRAME_KINDS.message, utf8('one')),
  smallFrame(FRAME_KINDS.beat, utf8('')),
  smallFrame(FRAME_KINDS.message, new Uint8Array(300)),
  smallFrame(FRAME_KINDS.end, utf8('')),
]);

export const FRAMES_OF_STRANGERS: readonly Target[] = [
  bytesDecoder('frames', {
    samples: [FRAMES, smallFrame(FRAME_KINDS.error, utf8('why'))],
    decode: (bytes) => {
      const frames = readAll(bytes, bytes.length);
      assert.deepEqual(readAll(bytes, 3), frames);
      return frames;
    },
    encode: (frames) => Buffer.concat(frames.map(({ kind, body }) => smallFrame(kind, body))),
    isRejection: isDecodeError,
  }),
];

/** Feeds the bytes in chunks of `pieceBytes`, and returns all complete frames. */
function readAll(bytes: Uint8Array, pieceBytes: number): readonly Frame[] {
  const reader = new FrameReader();
  const frames: Frame[] = [];
  for (let at = 0; at < bytes.length; at += pieceBytes) {
    reader.push(Buffer.from(bytes.subarray(at, at + pieceBytes)));
    for (let frame = reader.next(); frame !== undefined; frame = reader.next()) frames.push(frame);
  }
  return frames;
}
