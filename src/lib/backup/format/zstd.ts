// Compression. The calls are synchronous, which keeps the simulator deterministic and costs a few
// milliseconds per chunk.

import { constants, crc32, zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { DecodeError } from '../../kernel/byte-codec.ts';
import { equalBytes } from '../../kernel/bytes.ts';

const LEVEL = 1;
/** Bounds the decoder's memory at 16 MiB, whatever a frame asks for. */
const WINDOW_LOG_MAX = 24;
const SKIPPABLE_FRAME_MAGIC = 0x184d2a50;
const CHECKSUM_FRAME_BYTES = 12;

export function compress(content: Uint8Array): Uint8Array {
  return zstdCompressSync(content, {
    // One output buffer that fits the worst case saves a copy.
    chunkSize: content.length + (content.length >>> 7) + 1024,
    params: { [constants.ZSTD_c_compressionLevel]: LEVEL },
  });
}

/** Throws DecodeError before it produces more than `sizeBytes`. */
export function decompress(frame: Uint8Array, sizeBytes: number): Uint8Array {
  try {
    return zstdDecompressSync(frame, {
      chunkSize: sizeBytes + 1024,
      maxOutputLength: sizeBytes,
      params: { [constants.ZSTD_d_windowLogMax]: WINDOW_LOG_MAX },
    });
  } catch (cause) {
    throw new DecodeError(`it does not decompress to ${sizeBytes} bytes`, { cause });
  }
}

/**
 * A skippable frame with the CRC-32 of `frame`. Some bits of a frame do not affect its content, so
 * the hash of the content would miss a change in them.
 */
export function checksumFrame(frame: Uint8Array): Uint8Array {
  const bytes = Buffer.alloc(CHECKSUM_FRAME_BYTES);
  bytes.writeUInt32LE(SKIPPABLE_FRAME_MAGIC, 0);
  bytes.writeUInt32LE(4, 4);
  bytes.writeUInt32LE(crc32(frame), 8);
  return bytes;
}

/** The frame before its checksum frame, or undefined if the checksum does not match. */
export function checkedFrame(stored: Uint8Array): Uint8Array | undefined {
  const frame = stored.subarray(0, -CHECKSUM_FRAME_BYTES);
  return equalBytes(checksumFrame(frame), stored.subarray(frame.length)) ? frame : undefined;
}
