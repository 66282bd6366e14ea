// The on-disk record of a user value: flags, version and value. Its checksum also covers the key,
// so a read detects both corrupt and misplaced records (lesson 23).

import type { ByteReader } from '../../../kernel/byte-codec.ts';
import { finishRecord, readRecord, recordWriter } from '../../storage/checksum.ts';

export interface StoredValue {
  readonly version: number;
  readonly value: Uint8Array;
}

const RECORD_VERSION = 1;
/** The flags byte is reserved for future use, such as an expiry time. */
const NO_FLAGS = 0;
const HEADER_BYTES = 9;

export function encodeValue(dataKey: Uint8Array, stored: StoredValue): Uint8Array {
  const writer = recordWriter(RECORD_VERSION, HEADER_BYTES + stored.value.length);
  return finishRecord(dataKey, writer.u8(NO_FLAGS).u64(stored.version).raw(stored.value));
}

/** Throws CorruptRecordError if the record is corrupt or belongs to another key. */
export function decodeValue(dataKey: Uint8Array, record: Uint8Array): StoredValue {
  return readRecord(dataKey, record, readValue);
}

function readValue(reader: ByteReader): StoredValue {
  reader.u8();
  return { version: reader.u64(), value: reader.rest() };
}
