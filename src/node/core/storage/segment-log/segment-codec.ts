// The format of a WAL segment: a header followed by records.
//
//   header  magic (u32) | version (u8) | salt (u32) | sequence of the first record (u64) | CRC-32
//   record  length of the content (u32) | CRC-32 of length and sequence | sequence (u64) |
//           CRC-32 of the content | content | zero padding to a multiple of 8 bytes
//
// Segment files are reused, so stale records follow the new ones. They cannot be mistaken for new
// records, because their sequence is lower and their checksums are seeded with a different salt.
// The salt is random and never leaves the node, so a user value cannot imitate a record or a record
// header. A length is trusted only after its own checksum has been verified.

import { crc32 } from 'node:zlib';
import { ByteReader, ByteWriter, readU64, writeU64 } from '../../../../lib/kernel/byte-codec.ts';
import { view } from '../../../../lib/kernel/bytes.ts';

export interface SegmentHeader {
  readonly salt: number;
  readonly firstSequence: number;
}

export interface LogRecord {
  readonly sequence: number;
  /** A view of the segment's memory. */
  readonly content: Uint8Array;
  /** The offset of the next record. */
  readonly end: number;
}

const MAGIC = 0x4d4b564c;
const VERSION = 1;
const HEADER_BYTES = 21;
const CHECKSUM_BYTES = 4;
const RECORD_HEAD_BYTES = 20;
const ALIGNMENT = 8;

/** The offset of the first record. The header fits in one sector, which is written atomically. */
export const RECORDS_AT = 64;

export function encodeHeader({ salt, firstSequence }: SegmentHeader): Uint8Array {
  const fields = new ByteWriter(HEADER_BYTES).u32(MAGIC).u8(VERSION).u32(salt).u64(firstSequence);
  const written = fields.finish();
  return new ByteWriter(HEADER_BYTES).raw(written).u32(crc32(written)).finish();
}

/** Returns undefined if the file has no valid header, because it is new or corrupt. */
export function decodeHeader(segment: Uint8Array): SegmentHeader | undefined {
  if (segment.length < RECORDS_AT) return undefined;
  const fields = segment.subarray(0, HEADER_BYTES - CHECKSUM_BYTES);
  const checksum = new ByteReader(segment.subarray(fields.length, HEADER_BYTES)).u32();
  if (checksum !== crc32(fields)) return undefined;
  const reader = new ByteReader(fields);
  if (reader.u32() !== MAGIC || reader.u8() !== VERSION) return undefined;
  return { salt: reader.u32(), firstSequence: reader.u64() };
}

/** The size in a segment of a record with this much content. */
export function recordBytes(contentBytes: number): number {
  return Math.ceil((RECORD_HEAD_BYTES + contentBytes) / ALIGNMENT) * ALIGNMENT;
}

/** Returns the parts to write. The content is not copied. */
export function encodeRecord(
  content: readonly Uint8Array[],
  { salt, sequence }: { readonly salt: number; readonly sequence: number },
): readonly Uint8Array[] {
  const bytes = content.reduce((sum, part) => sum + part.length, 0);
  const head = Buffer.alloc(RECORD_HEAD_BYTES);
  head.writeUInt32BE(bytes, 0);
  writeU64(head, sequence, 8);
  const headChecksum = checksumOfHead(head, salt);
  head.writeUInt32BE(headChecksum, 4);
  head.writeUInt32BE(
    content.reduce((sum, part) => crc32(part, sum), headChecksum),
    16,
  );
  const padding = Buffer.alloc(recordBytes(bytes) - RECORD_HEAD_BYTES - bytes);
  return [head, ...content, padding];
}

/** Returns the record at this offset, or undefined if there is no complete, valid record. */
export function recordAt(segment: Uint8Array, at: number, salt: number): LogRecord | undefined {
  const bytes = view(segment);
  const contentAt = at + RECORD_HEAD_BYTES;
  if (contentAt > bytes.length) return undefined;
  const sequence = readU64(bytes, at + 8);
  if (sequence === 0 || !Number.isSafeInteger(sequence)) return undefined;
  const headChecksum = bytes.readUInt32BE(at + 4);
  if (headChecksum !== checksumOfHead(bytes.subarray(at, contentAt), salt)) return undefined;
  const end = contentAt + bytes.readUInt32BE(at);
  if (end > bytes.length) return undefined;
  const content = bytes.subarray(contentAt, end);
  if (bytes.readUInt32BE(at + 16) !== crc32(content, headChecksum)) return undefined;
  return { sequence, content, end: at + recordBytes(content.length) };
}

function checksumOfHead(head: Buffer, salt: number): number {
  return crc32(head.subarray(8, 16), crc32(head.subarray(0, 4), salt));
}

/**
 * Finds the first record from offset `from` on with at least this sequence. Such a record after the
 * end of the valid records proves a gap, because a torn write is always the last one.
 */
export function findLater(
  segment: Uint8Array,
  {
    from,
    sequence,
    salt,
  }: { readonly from: number; readonly sequence: number; readonly salt: number },
): LogRecord | undefined {
  const bytes = view(segment);
  const high = Math.floor(sequence / 2 ** 32);
  for (let at = from; at + RECORD_HEAD_BYTES <= bytes.length; at += ALIGNMENT) {
    // A cheap filter that skips most offsets before any checksum is computed.
    if (bytes.readUInt32BE(at + 8) !== high && bytes.readUInt32BE(at + 8) !== high + 1) continue;
    const record = recordAt(segment, at, salt);
    if (record !== undefined && record.sequence >= sequence) return record;
  }
  return undefined;
}
