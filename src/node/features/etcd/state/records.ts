// The records of a keyspace. Values have their own records, so that loading the index reads none.
//
//   history range | kind | position or lease id                      generation 0
//   history range | 0x77 | generation | kind | position or lease id  after a replacement

import { ByteWriter, readU64, writeU64 } from '../../../../lib/kernel/byte-codec.ts';
import { type KeyRange, NodeBuffer, view } from '../../../../lib/kernel/bytes.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import type { KeyspaceState } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { ApplyBatch } from '../../../core/shard/model/state-machine.ts';
import {
  CorruptRecordError,
  checksummedRecord,
  openRecord,
} from '../../../core/storage/checksum.ts';
import { historyRange } from '../../../core/storage/keys.ts';
import { type RecordReader, WriteBuffer } from '../../../core/storage/write-buffer.ts';
import { after, type Position } from './positions.ts';

export const CHANGE = 0x68;
export const LEASE = 0x6c;
export const VALUE = 0x76;

const AUTH = 0x61;
const EPOCHS = 0x65;
const RESTORES = 0x72;
const GENERATION = 0x77;
const RECORD_VERSION = 1;
/** The approximate memory of a buffered write, without its key and record. */
const WRITE_OVERHEAD_BYTES = 135;

/** Builds the keys of the records, and buffers their writes until the state machine flushes. */
export class Records {
  readonly #shardId: ShardId;
  readonly #prefix: Uint8Array;
  /** The records of new revisions, which `spill` may write early. They precede all other writes. */
  readonly #appended: WriteBuffer;
  readonly #others: WriteBuffer;

  constructor(shardId: ShardId, generation = 0, sibling?: Records) {
    this.#shardId = shardId;
    this.#prefix = prefixOf(shardId, generation);
    this.#appended = sibling ? sibling.#appended : new WriteBuffer();
    this.#others = sibling ? sibling.#others : new WriteBuffer();
  }

  /** The records of another generation. They share the buffers, which outlast a purged content. */
  of(generation: number): Records {
    return new Records(this.#shardId, generation, this);
  }

  get unflushedBytes(): number {
    const [appended, others] = [this.#appended, this.#others];
    return appended.bytes + others.bytes + (appended.size + others.size) * WRITE_OVERHEAD_BYTES;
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

  /** Only generation 0 has this record, which outlasts a replacement. */
  authKey(): Uint8Array {
    return this.#key(AUTH, 0);
  }

  /** Like `authKey`. */
  restoresKey(): Uint8Array {
    return this.#key(RESTORES, 0);
  }

  /** Like `authKey`. This record also outlasts a deletion, as the revision does. */
  epochsKey(): Uint8Array {
    return this.#key(EPOCHS, 0);
  }

  range(kind: number): KeyRange {
    return { start: this.#key(kind, 0), end: this.#key(kind + 1, 0) };
  }

  /** Divides the records of a kind into those up to this revision, and the later ones. */
  divide(kind: typeof CHANGE | typeof VALUE, revision: number): Record<'upTo' | 'later', KeyRange> {
    const { start, end } = this.range(kind);
    const bound = this.changeKey(kind, after(revision));
    return { upTo: { start, end: bound }, later: { start: bound, end } };
  }

  /** The record must not have been deleted. Throws CorruptRecordError. */
  get(key: Uint8Array, flushed: RecordReader): Uint8Array {
    const record = this.#others.find(key) ?? this.#appended.get(key, flushed);
    if (record === undefined) throw new CorruptRecordError(key, 'it is missing');
    return openRecord(key, record).payload;
  }

  put(key: Uint8Array, payload: Uint8Array, isOfNewRevision = false): void {
    const buffer = isOfNewRevision ? this.#appended : this.#others;
    buffer.put(key, checksummedRecord(RECORD_VERSION, key, payload));
  }

  delete(key: Uint8Array): void {
    this.#others.delete(key);
  }

  /** Safe at any time, because a load ignores the records above the stored revision. */
  spill(batch: ApplyBatch): void {
    move(this.#appended, batch);
  }

  flush(batch: ApplyBatch): void {
    move(this.#appended, batch);
    move(this.#others, batch);
  }

  #key(kind: number, suffixBytes: number): Buffer {
    const key = NodeBuffer.allocUnsafe(this.#prefix.length + 1 + suffixBytes);
    key.set(this.#prefix);
    key[this.#prefix.length] = kind;
    return key;
  }
}

/** Where `spill` may have written the records of commands that this state does not include. */
export function spilledRanges(shardId: ShardId, state: KeyspaceState): readonly KeyRange[] {
  const known = (state.spare ? [state, state.spare] : [state]).flatMap(
    ({ generation, revision }) => {
      const records = new Records(shardId, generation);
      return [records.divide(CHANGE, revision).later, records.divide(VALUE, revision).later];
    },
  );
  const start = prefixOf(shardId, state.lastGeneration + 1);
  return [...known, { start, end: historyRange(shardId).end }];
}

function prefixOf(shardId: ShardId, generation: number): Uint8Array {
  const { start } = historyRange(shardId);
  if (generation === 0) return start;
  return new ByteWriter(start.length + 5).raw(start).u8(GENERATION).u32(generation).finish();
}

function move(buffer: WriteBuffer, batch: ApplyBatch): void {
  for (const write of buffer.truncate(0)) {
    if (write.type === 'put') batch.put(write.key, write.value);
    else batch.delete(write.key);
  }
}

/** The inverse of `changeKey`. */
export function positionOf(key: Uint8Array): Position {
  const bytes = view(key);
  return { revision: readU64(bytes, key.length - 16), subRevision: readU64(bytes, key.length - 8) };
}
