// The database records that describe blob files.
//
//   pointer   CRC-32 | 0xff | file (u64) | offset (u32) | length (u32), under the key of the value
//   usage     the size of one file, and how many of its bytes are live
//   key list  the key and length of each value in a contiguous run of one file
//
// A pointer has 0xff where a checksummed record has its version (`checksum.ts`), and its checksum
// is inverted. A corrupt pointer is therefore valid neither as a pointer nor as a record, and its
// reader detects the corruption.

import { ByteWriter, readU64, writeU64 } from '../../../../lib/kernel/byte-codec.ts';
import { view } from '../../../../lib/kernel/bytes.ts';
import { CorruptRecordError, checksummedRecord, readRecord, recordChecksum } from '../checksum.ts';
import type { Engine, EngineEntry, WriteOperation } from '../engine.ts';
import { blobListKey, blobUsageKey } from '../keys.ts';
import type { Extent } from './blob-files.ts';

export interface FileUsage {
  readonly file: number;
  bytes: number;
  liveBytes: number;
  /** The file is shorter than `bytes`, and the loss has been reported. */
  isTruncated: boolean;
}

export interface ListedValue extends Extent {
  readonly key: Uint8Array;
}

const RECORD_VERSION = 1;
const POINTER_MARK = 0xff;
const MARK_AT = 4;
const FILE_AT = 5;
const OFFSET_AT = 13;
const LENGTH_AT = 17;
const POINTER_BYTES = 21;

export function encodePointer({ key, file, offset, length }: ListedValue): Uint8Array {
  const pointer = Buffer.allocUnsafe(POINTER_BYTES);
  pointer[MARK_AT] = POINTER_MARK;
  writeU64(pointer, file, FILE_AT);
  pointer.writeUInt32BE(offset, OFFSET_AT);
  pointer.writeUInt32BE(length, LENGTH_AT);
  pointer.writeUInt32BE(pointerChecksum(key, pointer), 0);
  return pointer;
}

/** Returns undefined unless `stored` is a valid pointer for this key. */
export function decodePointer(key: Uint8Array, stored: Uint8Array | undefined): Extent | undefined {
  if (stored?.length !== POINTER_BYTES || stored[MARK_AT] !== POINTER_MARK) return undefined;
  const pointer = view(stored);
  if (pointer.readUInt32BE(0) !== pointerChecksum(key, pointer)) return undefined;
  return {
    file: readU64(pointer, FILE_AT),
    offset: pointer.readUInt32BE(OFFSET_AT),
    length: pointer.readUInt32BE(LENGTH_AT),
  };
}

/** The bitwise inverse of a record's checksum. */
function pointerChecksum(key: Uint8Array, pointer: Buffer): number {
  return ~recordChecksum(key, pointer) >>> 0;
}

export function putUsage({ file, bytes, liveBytes, isTruncated }: FileUsage): WriteOperation {
  const key = blobUsageKey(file);
  const payload = new ByteWriter().u64(bytes).u64(liveBytes).bool(isTruncated).finish();
  return { type: 'put', key, value: checksummedRecord(RECORD_VERSION, key, payload) };
}

/** Throws CorruptRecordError. */
export function decodeUsage(file: number, { key, value }: EngineEntry): FileUsage {
  return readRecord(key, value, (reader) => {
    return { file, bytes: reader.u64(), liveBytes: reader.u64(), isTruncated: reader.bool() };
  });
}

type Place = Pick<Extent, 'file' | 'offset'>;

/** Lists values that are stored contiguously from this offset. */
export function putKeyList(place: Place, values: readonly ListedValue[]): WriteOperation {
  const key = blobListKey(place);
  const writer = new ByteWriter();
  for (const value of values) writer.bytes(value.key).u32(value.length);
  return { type: 'put', key, value: checksummedRecord(RECORD_VERSION, key, writer.finish()) };
}

/** The next list starts where the last of these values ends. Throws CorruptRecordError. */
export function readKeyList(database: Pick<Engine, 'get'>, place: Place): ListedValue[] {
  const key = blobListKey(place);
  const record = database.get(key);
  if (record === undefined) throw new CorruptRecordError(key, 'it is missing');
  return readRecord(key, record, (reader) => {
    const values: ListedValue[] = [];
    for (let { file, offset } = place; reader.remaining() > 0;) {
      const value = { key: reader.bytes(), file, offset, length: reader.u32() };
      values.push(value);
      offset += value.length;
    }
    return values;
  });
}
