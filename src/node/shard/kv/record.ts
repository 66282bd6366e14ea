// A user's value as it lies on disk: flags, version, value, sealed with a checksum that covers the
// key too, so that a damaged or misplaced record is noticed when it is read (lesson 23).

import type { ByteReader } from '../../../kernel/byte-codec.ts';
import { finishRecord, readRecord, recordWriter } from '../../storage/checksum.ts';

export interface StoredValue {
  readonly version: number;
  readonly value: Uint8Array;
}

const RECORD_VERSION = 1;
/** Room for what later releases store beside the value (an expiry, for example). */
const NO_FLAGS = 0;
const HEADER_BYTES = 9;

export function encodeValue(dataKey: Uint8Array, stored: StoredValue): Uint8Array {
  const writer = recordWriter(RECORD_VERSION, HEADER_BYTES + stored.value.length);
  return finishRecord(dataKey, writer.u8(NO_FLAGS).u64(stored.version).raw(stored.value));
}

/** Throws CorruptRecordError when the bytes are not what was written under this key. */
export function decodeValue(dataKey: Uint8Array, record: Uint8Array): StoredValue {
  return readRecord(dataKey, record, readValue);
}

function readValue(reader: ByteReader): StoredValue {
  reader.u8();
  return { version: reader.u64(), value: reader.rest() };
}
