// The commands of the two-phase commit. `two-phase-commit.ts` applies them.

import {
  BATCH_WRITES_MAX,
  bytesOf,
  haveOneLease,
  leaseOf,
} from '../../../../../lib/api/kv/batches.ts';
import type { BatchEntry, BatchedResult } from '../../../../../lib/api/kv/kv-types.ts';
import type { LeaseId } from '../../../../../lib/api/kv/lease-id.ts';
import { ByteReader, type ByteWriter, DecodeError } from '../../../../../lib/kernel/byte-codec.ts';
import { equalBytes, type KeyRange } from '../../../../../lib/kernel/bytes.ts';
import {
  commandWriter,
  encodeHeader,
  encodeWrites,
  KIND,
  kindOf,
  readHeader,
  readLeaseId,
  readWrites,
  type WriteHeader,
  writeLeaseId,
} from '../commands.ts';
import { hasOutcome, readOutcome, writeOutcome } from '../updates/counter-codec.ts';
import { readTransaction, type Transaction, writeTransaction } from './transaction.ts';

/** Evaluates entries in a shard other than the primary, and locks their keys. */
export interface PrepareCommand extends WriteHeader {
  readonly type: 'prepare';
  readonly transaction: Transaction;
  readonly writes: readonly BatchEntry[];
}

/** Decides the batch in the primary, under the stamp of the client's call. */
export interface CommitCommand extends WriteHeader {
  readonly type: 'commit';
  readonly transaction: Transaction;
  /**
   * The entries of the primary, in the order of the batch. The first has the primary key, unless
   * the batch has a lease. Then that key is the lease's name, and there may be no entry.
   */
  readonly writes: readonly BatchEntry[];
  /** All other entries, in the order of the batch. */
  readonly prepared: readonly PreparedKey[];
  /** The highest version counter of the other shards. */
  readonly versionFloor: number;
}

export interface PreparedKey extends BatchedResult {
  /** The index of the entry in the batch. */
  readonly position: number;
  readonly key: Uint8Array;
  readonly isCheck: boolean;
  readonly lease?: LeaseId;
}

/** These commands are idempotent, so they have no session. */
export type CleanupCommand = {
  readonly generation: number;
  readonly transaction: Transaction;
} /** In the primary: prevents the commit unless it has happened, and returns the outcome. */ & (
  | { readonly type: 'abort' }
  /** In the shard of `key`: executes the locked writes under `version`, or drops them. */
  | { readonly type: 'resolve'; readonly key: Uint8Array; readonly version: number }
  /** In the primary: deletes the commit record. */
  | { readonly type: 'forget' }
);

/** Locks all of the ranges or none, in any shard. */
export interface LockRangesCommand {
  readonly type: 'lock-ranges';
  readonly generation: number;
  readonly transaction: Transaction;
  readonly ranges: readonly KeyRange[];
  /** Only decoded, from `lock-range`: a lower limit on the range locks of the shard. */
  readonly locksMax?: number;
}

/** The most range locks of a transaction, in all shards. Its commit lists each as a check. */
export const TRANSACTION_RANGE_LOCKS_MAX = 1024;

export type LockingCommand = PrepareCommand | LockRangesCommand;

export type TransactionCommand = LockingCommand | CommitCommand | CleanupCommand;

/** The position in this list is stored, so new entries go at the end. */
const TYPES = [
  'prepare',
  'commit',
  'abort',
  'resolve',
  'forget',
  'lock-range',
  'lock-ranges',
] as const;
/** `lock-range` remains in the logs of release 0.1.0, and must have the same result as there. */
const OLD_RANGE_LOCKS_MAX = 256;
const ROLE = { write: 0, check: 1, leasedPut: 2, increment: 3 } as const;
const OVERHEAD_BYTES = 256;
/** Far beyond any real counter, and low enough that incrementing it stays exact. */
const VERSION_MAX = Number.MAX_SAFE_INTEGER - 2 ** 40;

/** The ranges that the command locks. */
export function rangesOf(command: LockingCommand): readonly KeyRange[] {
  return command.type === 'lock-ranges' ? command.ranges : [];
}

export function encodeTransactionCommand(command: TransactionCommand): Uint8Array {
  const capacity = OVERHEAD_BYTES + ('writes' in command ? bytesOf(command.writes) : 0);
  const writer = commandWriter(KIND.transaction, capacity).u8(TYPES.indexOf(command.type));
  writeTransaction(writer, command.transaction);
  if ('writes' in command) {
    encodeHeader(writer, command);
    encodeWrites(writer, command.writes);
  } else {
    writer.u64(command.generation);
  }
  if (command.type === 'commit') writePrepared(writer.u64(command.versionFloor), command.prepared);
  if (command.type === 'resolve') writer.bytes(command.key).u64(command.version);
  if (command.type === 'lock-ranges') writeRanges(writer, command.ranges);
  return writer.finish();
}

/** Throws DecodeError. Keys and values are views of `bytes`. */
export function decodeTransactionCommand(bytes: Uint8Array): TransactionCommand {
  const type = kindOf(bytes) === KIND.transaction ? TYPES[bytes[2] ?? -1] : undefined;
  if (type === undefined) throw new DecodeError('Unknown transaction command');
  const reader = new ByteReader(bytes, 3);
  const command = readCommand(reader, type);
  reader.end();
  return command;
}

function readCommand(reader: ByteReader, type: (typeof TYPES)[number]): TransactionCommand {
  const transaction = readTransaction(reader);
  if (type === 'abort' || type === 'forget') return { type, transaction, generation: reader.u64() };
  if (type === 'resolve') {
    const generation = reader.u64();
    return { type, transaction, generation, key: reader.bytes(), version: readVersion(reader) };
  }
  if (type === 'lock-range') {
    const generation = reader.u64();
    const ranges = [{ start: reader.bytes(), end: reader.bytes() }];
    return { type: 'lock-ranges', transaction, generation, ranges, locksMax: OLD_RANGE_LOCKS_MAX };
  }
  if (type === 'lock-ranges')
    return { type, transaction, generation: reader.u64(), ranges: readRanges(reader) };
  const header = { transaction, ...readHeader(reader) };
  if (type === 'prepare') return { type, ...header, writes: readWrites(reader) };
  const writes = readWrites(reader, 0);
  const versionFloor = readVersion(reader);
  const prepared = readPrepared(reader, writes.length);
  checkPrimary(transaction, { writes, prepared });
  return { type, ...header, writes, versionFloor, prepared };
}

function checkPrimary(
  { primaryKey }: Transaction,
  { writes, prepared }: Pick<CommitCommand, 'writes' | 'prepared'>,
): void {
  const entries = [...writes, ...prepared];
  if (!haveOneLease(entries)) throw new DecodeError('A batch must not name two leases');
  const first = prepared[0]?.position === 0 ? undefined : writes[0]?.key;
  const key = leaseOf(entries)?.name ?? first;
  if (key === undefined || !equalBytes(key, primaryKey)) {
    throw new DecodeError('The lease or first key of a commit must be the primary key');
  }
}

function writeRanges(writer: ByteWriter, ranges: readonly KeyRange[]): void {
  writer.u32(ranges.length);
  for (const { start, end } of ranges) writer.bytes(start).bytes(end);
}

function readRanges(reader: ByteReader): readonly KeyRange[] {
  const length = reader.u32();
  if (length === 0 || length > TRANSACTION_RANGE_LOCKS_MAX)
    throw new DecodeError(`A transaction cannot lock ${length} ranges`);
  return Array.from({ length }, () => ({ start: reader.bytes(), end: reader.bytes() }));
}

function readVersion(reader: ByteReader): number {
  const version = reader.u64();
  if (version > VERSION_MAX) throw new DecodeError(`Version ${version} is too large`);
  return version;
}

function writePrepared(writer: ByteWriter, prepared: readonly PreparedKey[]): void {
  writer.u32(prepared.length);
  for (const one of prepared) {
    const { position, key, isCheck, lease, conditionHeld, existed, version } = one;
    writer.u32(position).bytes(key);
    if (hasOutcome(one)) writeOutcome(writer.u8(ROLE.increment), one);
    else if (lease === undefined) writer.u8(isCheck ? ROLE.check : ROLE.write);
    else writeLeaseId(writer.u8(ROLE.leasedPut), lease);
    writer.bool(conditionHeld).bool(existed).u64(version);
  }
}

function readRole(
  reader: ByteReader,
): Pick<PreparedKey, 'isCheck' | 'lease' | 'value' | 'failure'> {
  const role = reader.u8();
  if (role === ROLE.leasedPut) return { isCheck: false, lease: readLeaseId(reader) };
  if (role === ROLE.increment) return { isCheck: false, ...readOutcome(reader) };
  return { isCheck: role !== ROLE.write };
}

function readPrepared(reader: ByteReader, ownEntries: number): readonly PreparedKey[] {
  const count = reader.u32();
  const total = ownEntries + count;
  if (total > BATCH_WRITES_MAX + TRANSACTION_RANGE_LOCKS_MAX)
    throw new DecodeError(`A batch cannot have ${total} entries`);
  const prepared: PreparedKey[] = [];
  while (prepared.length < count) {
    const position = reader.u32();
    if (position <= (prepared.at(-1)?.position ?? -1) || position >= total) {
      throw new DecodeError(`Position ${position} of a prepared key is out of order`);
    }
    prepared.push({
      position,
      key: reader.bytes(),
      ...readRole(reader),
      conditionHeld: reader.bool(),
      existed: reader.bool(),
      version: reader.u64(),
    });
  }
  return prepared;
}
