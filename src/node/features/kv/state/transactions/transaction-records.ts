// A shard's records of one kind, one per transaction. All of them are in memory. A record that is
// deleted before the next flush never reaches the engine, which is the usual case.

import { ByteReader, ByteWriter } from '../../../../../lib/kernel/byte-codec.ts';
import { type KeyRange, rangeContains } from '../../../../../lib/kernel/bytes.ts';
import { BytesMap } from '../../../../../lib/kernel/bytes-map.ts';
import type { ShardId } from '../../../../../lib/kernel/ids.ts';
import type { ApplyBatch } from '../../../../core/shard/model/state-machine.ts';
import { checksummedRecord, readRecord } from '../../../../core/storage/checksum.ts';
import type { EngineEntry } from '../../../../core/storage/engine.ts';
import { commitKey, commitRange, locksKey, locksRange } from '../../../../core/storage/keys.ts';
import { encodeWrites, readWrites } from '../commands.ts';
import {
  type CommitRecord,
  type Locks,
  readTransaction,
  type Transaction,
  writeTransaction,
} from './transaction.ts';

export interface RecordKind<Value> {
  keyOf(shardId: ShardId, transactionId: Uint8Array): Uint8Array;
  rangeOf(shardId: ShardId): KeyRange;
  write(writer: ByteWriter, value: Value): void;
  read(reader: ByteReader): Value;
}

export const LOCKS: RecordKind<Locks> = {
  keyOf: locksKey,
  rangeOf: locksRange,
  write: (writer, { transaction, writes, ranges = [] }) => {
    encodeWrites(writeTransaction(writer, transaction), writes);
    for (const { start, end } of ranges) writer.bytes(start).bytes(end);
  },
  read: (reader) => {
    const locks = { transaction: readTransaction(reader), writes: readWrites(reader, 0) };
    const ranges: KeyRange[] = [];
    while (reader.remaining() > 0) ranges.push({ start: reader.bytes(), end: reader.bytes() });
    return ranges.length === 0 ? locks : { ...locks, ranges };
  },
};

export const COMMITS: RecordKind<CommitRecord> = {
  keyOf: commitKey,
  rangeOf: commitRange,
  write: (writer, { transaction, version, keys }) => {
    writeTransaction(writer, transaction).u64(version);
    for (const key of keys) writer.bytes(key);
  },
  read: (reader) => {
    const header = { transaction: readTransaction(reader), version: reader.u64() };
    const keys: Uint8Array[] = [];
    while (reader.remaining() > 0) keys.push(reader.bytes());
    return { ...header, keys };
  },
};

interface Held<Value> {
  /** The record's keys and values are views of `payload`, so they retain no log entry. */
  readonly value: Value;
  readonly payload: Uint8Array;
  isFlushed: boolean;
}

const RECORD_VERSION = 1;

export class TransactionRecords<Value extends { readonly transaction: Transaction }> {
  readonly #shardId: ShardId;
  readonly #kind: RecordKind<Value>;
  readonly #held = new BytesMap<Held<Value>>();
  /** The keys of flushed records that have been deleted or replaced since. */
  #staleKeys: Uint8Array[] = [];
  #bytes = 0;

  constructor(shardId: ShardId, kind: RecordKind<Value>) {
    this.#shardId = shardId;
    this.#kind = kind;
  }

  get size(): number {
    return this.#held.size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The order depends on when the replica was loaded, so it must not affect the state. */
  all(): readonly Value[] {
    return this.#held.values().map(({ value }) => value);
  }

  get(transaction: Transaction): Value | undefined {
    return this.#held.get(transaction.id)?.value;
  }

  /** Returns the copy that is kept. */
  set(value: Value): Value {
    this.delete(value.transaction);
    return this.#keep(this.#encode(value), { isFlushed: false });
  }

  delete(transaction: Transaction): void {
    const held = this.#held.get(transaction.id);
    if (held === undefined) return;
    this.#held.delete(transaction.id);
    this.#bytes -= held.payload.length;
    if (held.isFlushed) this.#staleKeys.push(this.#kind.keyOf(this.#shardId, transaction.id));
  }

  /** Ignores records of other kinds. Throws CorruptRecordError. */
  load(records: readonly EngineEntry[]): void {
    this.#held.clear();
    this.#staleKeys = [];
    this.#bytes = 0;
    const range = this.#kind.rangeOf(this.#shardId);
    for (const { key, value } of records.filter((record) => rangeContains(range, record.key))) {
      readRecord(key, value, (reader) =>
        this.#keep(Uint8Array.from(reader.rest()), { isFlushed: true }),
      );
    }
  }

  flush(batch: ApplyBatch): void {
    for (const key of this.#staleKeys.splice(0)) batch.delete(key);
    for (const held of this.#held.values()) {
      if (!held.isFlushed) this.#put(this.#shardId, held, batch);
      held.isFlushed = true;
    }
  }

  /** Writes a record for a shard that is split off. */
  putInto(shardId: ShardId, value: Value, batch: ApplyBatch): void {
    this.#put(shardId, { value, payload: this.#encode(value) }, batch);
  }

  #put(shardId: ShardId, held: Omit<Held<Value>, 'isFlushed'>, batch: ApplyBatch): void {
    const key = this.#kind.keyOf(shardId, held.value.transaction.id);
    batch.put(key, checksummedRecord(RECORD_VERSION, key, held.payload));
  }

  #encode(value: Value): Uint8Array {
    const writer = new ByteWriter(256);
    this.#kind.write(writer, value);
    return writer.finish();
  }

  #keep(payload: Uint8Array, { isFlushed }: { readonly isFlushed: boolean }): Value {
    const value = this.#kind.read(new ByteReader(payload));
    this.#held.set(value.transaction.id, { value, payload, isFlushed });
    this.#bytes += payload.length;
    return value;
  }
}
