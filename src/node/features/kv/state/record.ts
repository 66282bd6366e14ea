// The on-disk record of a user value: flags, version and value. Its checksum also covers the key,
// so a read detects both corrupt and misplaced records (lesson 23).

import type { ByteReader } from '../../../../lib/kernel/byte-codec.ts';
import { finishRecord, readRecord, recordWriter } from '../../../core/storage/checksum.ts';

export interface StoredLifetime {
  /** When the key expires, on the shard's clock. */
  readonly deadline?: number;
  /** The key is bound to a lease, under `boundVersion` if that is set, and else under `version`. */
  readonly isLeased?: true;
  readonly boundVersion?: number;
}

export interface StoredValue extends StoredLifetime {
  readonly version: number;
  readonly value: Uint8Array;
}

const RECORD_VERSION = 1;
/** A deadline follows the version. */
const HAS_DEADLINE = 1;
const IS_LEASED = 2;
/** The bound version follows the version. */
const KEEPS_LEASE = 3;
const HEADER_BYTES = 9;
const EXTRA_BYTES = 8;

export function encodeValue(dataKey: Uint8Array, stored: StoredValue): Uint8Array {
  const { version, value, deadline, isLeased, boundVersion } = stored;
  const extra = deadline ?? boundVersion;
  const bytes = HEADER_BYTES + (extra === undefined ? 0 : EXTRA_BYTES) + value.length;
  const writer = recordWriter(RECORD_VERSION, bytes);
  if (extra === undefined) writer.u8(isLeased === true ? IS_LEASED : 0).u64(version);
  else
    writer
      .u8(deadline === undefined ? KEEPS_LEASE : HAS_DEADLINE)
      .u64(version)
      .u64(extra);
  return finishRecord(dataKey, writer.raw(value));
}

/** Throws CorruptRecordError if the record is corrupt or belongs to another key. */
export function decodeValue(dataKey: Uint8Array, record: Uint8Array): StoredValue {
  return readRecord(dataKey, record, readValue);
}

function readValue(reader: ByteReader): StoredValue {
  const flags = reader.u8();
  const version = reader.u64();
  if (flags === HAS_DEADLINE) return { version, deadline: reader.u64(), value: reader.rest() };
  if (flags === IS_LEASED) return { version, value: reader.rest(), isLeased: true };
  if (flags === KEEPS_LEASE)
    return { version, boundVersion: reader.u64(), value: reader.rest(), isLeased: true };
  return { version, value: reader.rest() };
}
