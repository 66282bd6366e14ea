// Checksummed records. LevelDB, as classic-level builds it, does not verify its own checksums on
// reads, so every record has one. A flipped bit or a record under the wrong key is detected when it
// is read (lesson 23), and never affects a response or a vote.
//
// Record: checksum (u32, CRC-32 of key, version and payload) | version (u8) | payload.

import { crc32 } from 'node:zlib';
import type { ByteArena } from '../../../lib/kernel/byte-arena.ts';
import { ByteReader, ByteWriter, DecodeError } from '../../../lib/kernel/byte-codec.ts';
import { toHex, view } from '../../../lib/kernel/bytes.ts';
import { CorruptionError } from '../../../lib/kernel/corruption.ts';

const VERSION_AT = 4;
const PAYLOAD_AT = 5;

/** A record differs from what was written under its key. The owner quarantines the replica. */
export class CorruptRecordError extends CorruptionError {
  override readonly name = 'CorruptRecordError';
  /** A copy, because the error may outlive the record's memory. */
  readonly key: Uint8Array;

  constructor(key: Uint8Array, reason: string) {
    super(`Record under key ${toHex(key)} is corrupt: ${reason}`);
    this.key = Uint8Array.from(key);
  }
}

export interface OpenedRecord {
  readonly version: number;
  /** A view of the record's memory. Copy it if it must outlive the record. */
  readonly payload: Uint8Array;
}

/** CRC-32 as in zlib, as an unsigned number. */
export function checksum(bytes: Uint8Array): number {
  return crc32(bytes);
}

/** The bytes to store under `key`. The payload is copied, once. */
export function checksummedRecord(
  version: number,
  key: Uint8Array,
  payload: Uint8Array,
): Uint8Array {
  return finishRecord(key, recordWriter(version, payload.length).raw(payload));
}

/** A writer that builds the payload in place, which saves a copy on hot paths. */
export function recordWriter(version: number, payloadBytes: number, arena?: ByteArena): ByteWriter {
  const bytes = PAYLOAD_AT + payloadBytes;
  return new ByteWriter(arena?.allocate(bytes) ?? bytes).u32(0).u8(version);
}

/** Adds the checksum to a record that was built with `recordWriter`. */
export function finishRecord(key: Uint8Array, writer: ByteWriter): Uint8Array {
  const record = view(writer.finish());
  record.writeUInt32BE(recordChecksum(key, record), 0);
  return record;
}

/** Verifies a record that `checksummedRecord` created for this key. Throws CorruptRecordError. */
export function openRecord(key: Uint8Array, bytes: Uint8Array): OpenedRecord {
  const record = verifiedRecord(key, bytes);
  return { version: record.readUInt8(VERSION_AT), payload: record.subarray(PAYLOAD_AT) };
}

function verifiedRecord(key: Uint8Array, bytes: Uint8Array): Buffer {
  const record = view(bytes);
  if (record.length < PAYLOAD_AT) {
    throw new CorruptRecordError(
      key,
      `it has ${record.length} bytes, at least ${PAYLOAD_AT} expected`,
    );
  }
  const expected = record.readUInt32BE(0);
  const actual = recordChecksum(key, record);
  if (actual !== expected) {
    throw new CorruptRecordError(key, `its checksum is ${actual}, expected ${expected}`);
  }
  return record;
}

/**
 * Verifies and decodes a record. A payload that `decode` cannot parse also counts as corruption,
 * because no writer produces one. Throws CorruptRecordError.
 */
export function readRecord<Value>(
  key: Uint8Array,
  bytes: Uint8Array,
  decode: (reader: ByteReader, version: number) => Value,
): Value {
  const record = verifiedRecord(key, bytes);
  try {
    return decode(new ByteReader(record, PAYLOAD_AT), record.readUInt8(VERSION_AT));
  } catch (error) {
    if (error instanceof DecodeError) throw new CorruptRecordError(key, error.message);
    throw error;
  }
}

/** The key's CRC is the seed, so the key and the record need not be concatenated. */
export function recordChecksum(key: Uint8Array, record: Buffer): number {
  return crc32(record.subarray(VERSION_AT), crc32(key));
}
