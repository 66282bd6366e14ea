// The records of a keyspace. Values have their own records, so that loading the index reads none.

import { readU64, writeU64 } from '../../../../lib/kernel/byte-codec.ts';
import { type KeyRange, view } from '../../../../lib/kernel/bytes.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import type { ApplyBatch } from '../../../core/shard/model/state-machine.ts';
import {
  CorruptRecordError,
  checksummedRecord,
  openRecord,
} from '../../../core/storage/checksum.ts';
import { historyRange } from '../../../core/storage/keys.ts';
import { type RecordReader, WriteBuffer } from '../../../core/storage/write-buffer.ts';
import type { Position } from './key-index.ts';

export const CHANGE = 0x68;
export const LEASE = 0x6c;
export const VALUE = 0x76;

const RECORD_VERSION = 1;
/** The approximate memory of a buffered write, without its key and record. */
const WRITE_OVERHEAD_BYTES = 135;

/** Builds the keys of the records, and buffers their writes until the state machine flushes. */
export class Records {
  readonly #prefix: Uint8Array;
  readonly #buffer = new WriteBuffer();

  constructor(shardId: ShardId) {
    this.#prefix = historyRange(shardId).start;
  }

  get unflushedBytes(): number {
    return this.#buffer.bytes + this.#buffer.size * WRITE_OVERHEAD_BYTES;
  }

  changeKey(kind: typeof CHANGE | typeof VALUE, { revision, subRevision }: Position): Uint8Array {
    const key = this.#key(kind, 16);
    writeU64(key, subRevision, writeU64(key, revision, key.length - 16));
    return key;
  }

  leaseKey(id: bigint): Uint8Array {
    const key = this.#key(LEASE, 8);
    key.writeBigInt64BE(id, key.length - 8);
    return key;
  }

  range(kind: number): KeyRange {
    return { start: this.#key(kind, 0), end: this.#key(kind + 1, 0) };
  }

  /** Throws CorruptRecordError. */
  get(key: Uint8Array, flushed: RecordReader): Uint8Array {
    const record = this.#buffer.get(key, flushed);
    if (record === undefined) throw new CorruptRecordError(key, 'it is missing');
    return openRecord(key, record).payload;
  }

  put(key: Uint8Array, payload: Uint8Array): void {
    this.#buffer.put(key, checksummedRecord(RECORD_VERSION, key, payload));
  }

  delete(key: Uint8Array): void {
    this.#buffer.delete(key);
  }

  flush(batch: ApplyBatch): void {
    for (const write of this.#buffer.truncate(0)) {
      if (write.type === 'put') batch.put(write.key, write.value);
      else batch.delete(write.key);
    }
  }

  #key(kind: number, suffixBytes: number): Buffer {
    const key = Buffer.allocUnsafe(this.#prefix.length + 1 + suffixBytes);
    key.set(this.#prefix);
    key[this.#prefix.length] = kind;
    return key;
  }
}

/** The inverse of `changeKey`. */
export function positionOf(key: Uint8Array): Position {
  const bytes = view(key);
  return { revision: readU64(bytes, key.length - 16), subRevision: readU64(bytes, key.length - 8) };
}
