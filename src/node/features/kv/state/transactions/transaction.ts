// A transaction is one attempt to commit a batch across shards (ADR 0050). Its primary, the shard
// of the batch's lease or else of its first key, decides. The other shards hold locks until then.

import type { BatchEntry } from '../../../../../lib/api/kv/kv-types.ts';
import { ByteReader, ByteWriter, DecodeError } from '../../../../../lib/kernel/byte-codec.ts';
import {
  compareBytes,
  type KeyRange,
  rangeContains,
  rangesOverlap,
  toHex,
} from '../../../../../lib/kernel/bytes.ts';
import { CLIENT_ID_BYTES, type SessionStamp } from '../../../../../lib/kernel/write-session.ts';

export interface Transaction {
  /** An otherwise unused stamp of the coordinator's session: client id and sequence number. */
  readonly id: Uint8Array;
  /** From the same stamp. It lets the primary drop the ids of earlier aborts. */
  readonly acknowledgedBelow: number;
  readonly primaryKey: Uint8Array;
  /** The priority time of the batch's first attempt. It only orders conflicting transactions. */
  readonly startedAt: number;
  /** After a lock has been held this long, its shard asks the primary to abort. */
  readonly lockTimeoutMs: number;
}

/** The entries that a transaction has prepared in one shard. Each locks its key. */
export interface Locks {
  readonly transaction: Transaction;
  readonly writes: readonly BatchEntry[];
  /** No other transaction locks or writes a key in these, not even an absent one. */
  readonly ranges?: readonly KeyRange[];
}

/** What a command needs to be unlocked: a key, or with `end` the range that starts at it. */
export interface Claim {
  readonly key: Uint8Array;
  readonly end?: Uint8Array;
}

/** The proof of a commit. The primary keeps it until every lock of the transaction is resolved. */
export interface CommitRecord {
  readonly transaction: Transaction;
  readonly version: number;
  /** The locked keys, and the first key of each locked range. */
  readonly keys: readonly Uint8Array[];
}

/** Stands for the version of a transaction that was aborted. */
export const NOT_COMMITTED = 0;

const ID_BYTES = CLIENT_ID_BYTES + 8;

export function transactionIdOf({ clientId, sequence }: SessionStamp): Uint8Array {
  return new ByteWriter(ID_BYTES).raw(clientId).u64(sequence).finish();
}

/** The inverse of `transactionIdOf`. Throws DecodeError. */
export function stampOf({ id, acknowledgedBelow }: Transaction): SessionStamp {
  const reader = new ByteReader(id);
  return { clientId: reader.raw(CLIENT_ID_BYTES), sequence: reader.u64(), acknowledgedBelow };
}

export function nameOf({ id }: Transaction): string {
  return toHex(id);
}

export function overlapsClaim(range: KeyRange, { key, end }: Claim): boolean {
  return end === undefined ? rangeContains(range, key) : rangesOverlap(range, { start: key, end });
}

export type Age = Pick<Transaction, 'startedAt' | 'id'>;

/** A total order. A transaction waits only for older ones, which rules out deadlocks. */
export function isOlder(a: Age, b: Age): boolean {
  return (a.startedAt - b.startedAt || compareBytes(a.id, b.id)) < 0;
}

export function writeTransaction(writer: ByteWriter, transaction: Transaction): ByteWriter {
  const { id, acknowledgedBelow, primaryKey, startedAt, lockTimeoutMs } = transaction;
  return writer.raw(id).u64(acknowledgedBelow).bytes(primaryKey).u64(startedAt).u32(lockTimeoutMs);
}

export function readTransaction(reader: ByteReader): Transaction {
  const transaction = {
    id: reader.raw(ID_BYTES),
    acknowledgedBelow: reader.u64(),
    primaryKey: reader.bytes(),
    startedAt: reader.u64(),
    lockTimeoutMs: reader.u32(),
  };
  if (stampOf(transaction).sequence >= transaction.acknowledgedBelow) return transaction;
  throw new DecodeError('A transaction cannot acknowledge its own id');
}
