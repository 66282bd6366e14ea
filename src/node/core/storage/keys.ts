// The key layout of a node's database. The first byte is the kind of key. Numbers are eight bytes,
// big-endian, so that LevelDB's byte order is their numeric order.
//
//   0x01 'ident'                          the cluster and store that this disk belongs to
//   0x01 'tally'                          the write counter and the WAL position of the checkpoint
//   0x01 'image' | generation | key       a before-image that an open snapshot has spilled
//   0x01 'loss'                           records that this disk has lost synced writes
//   0x01 'probe'                          never stored: deleting it tests that the disk works
//   0x01 'recovery'                       the decisions of the last cluster recovery
//   0x01 'member' | name                  the disk with which another Prophet member first voted
//   0x02 | shard | 0x01 | index           one Raft log entry
//   0x02 | shard | 0x02                   hard state: term, vote, commit
//   0x02 | shard | 0x03                   apply state: applied and truncated positions
//   0x02 | shard | 0x04                   a second copy of the shard metadata, which identifies
//                                         the replica if the first copy is corrupt
//   0x02 | shard | 0x05 | client id       one client session (16 bytes of client id)
//   0x02 | shard | 0x06                   shard-wide state of the state machine
//   0x02 | shard | 0x07 | transaction     the locks that a transaction holds in the shard
//   0x02 | shard | 0x08 | transaction     the commit record of a transaction
//   0x02 | shard | 0x09                   the shard's clock
//   0x02 | shard | 0x0a                   the state of the shard's history
//   0x03 | shard                          shard metadata, apart from the logs so that one scan at
//                                         startup finds every shard
//   0x04 | shard                          a removed replica whose state is not deleted yet
//   0x05 | shard                          header of a snapshot that is being received
//   0x05 | shard | chunk (u32)            its chunks
//   0x06 | shard                          why the replica of this shard is quarantined
//   0x07 | file                           the size and live bytes of a blob file
//   0x08 | file | offset (u32)            the keys of the values stored from that offset
//   0x10 | user key                       user data, without a shard prefix: splits move no data
//   0x11 | user key                       the timer of a key with a TTL
//   0x12 | escaped name | 0 0 | version   a lease; the escaping preserves the order of the names
//   0x13 | shard | number                 one record of a watched shard's history
//   0x13 | shard | 'h' | revision | sub   a keyspace's change at a sub-revision, without the value
//   0x13 | shard | 'l' | id               a lease of a keyspace
//   0x13 | shard | 'v' | revision | sub   the value of a keyspace's change
//   0x20 | kind (u8) | id ...             Prophet's state
//   0xff (32 times)                       an empty record that ends the key space

import { assert, assertSafeInteger } from '../../../lib/kernel/assert.ts';
import { DecodeError, readU64, writeU64 } from '../../../lib/kernel/byte-codec.ts';
import {
  type KeyRange,
  mapKeyBytes,
  prefixEnd,
  toHex,
  toMapKey,
  utf8,
  view,
} from '../../../lib/kernel/bytes.ts';
import type { LogIndex, ShardId } from '../../../lib/kernel/ids.ts';
import { CLIENT_ID_BYTES } from '../../../lib/kernel/write-session.ts';

const NODE = 0x01;
const SHARD = 0x02;
const META = 0x03;
const GARBAGE = 0x04;
const STAGING = 0x05;
const QUARANTINE = 0x06;
const BLOB_USAGE = 0x07;
const BLOB_LIST = 0x08;
const DATA = 0x10;
const TIMER = 0x11;
const LEASE = 0x12;
const HISTORY = 0x13;
const PROPHET = 0x20;

const LOG = 0x01;
const HARD_STATE = 0x02;
const APPLY_STATE = 0x03;
const META_COPY = 0x04;
const SESSION = 0x05;
const MACHINE_STATE = 0x06;
const LOCKS = 0x07;
const COMMIT = 0x08;
const CLOCK = 0x09;
const HISTORY_STATE = 0x0a;
const AFTER_MACHINE = 0x0b;

const NUMBERED_BYTES = 9;
const PART_BYTES = 10;
const LOG_KEY_BYTES = 18;
const CHUNK_KEY_BYTES = 13;
const HISTORY_KEY_BYTES = 17;
/** Two zeros and the version. */
const LEASE_SUFFIX_BYTES = 10;
const CHUNKS_MAX = 0x1_0000_0000;

/**
 * Above all other keys, and invisible to scans. A jump to the end of the database stops at this
 * record, instead of stepping over the tombstones of the last shard.
 */
export const END_KEY: Uint8Array = Buffer.alloc(32, 0xff);

export function identKey(): Uint8Array {
  return Buffer.concat([Uint8Array.of(NODE), utf8('ident')]);
}

export function writeCounterKey(): Uint8Array {
  return Buffer.concat([Uint8Array.of(NODE), utf8('tally')]);
}

/**
 * The prefix of a generation's before-images. The live records `ident` and `tally` enclose them, so
 * no other scan has to step over their tombstones.
 */
export function beforeImagePrefix(generation: number): Uint8Array {
  const number = Buffer.allocUnsafe(8);
  writeNumber(number, generation, 0);
  return Buffer.concat([beforeImagesRange().start, number]);
}

export function beforeImagesRange(): KeyRange {
  const start = Buffer.concat([Uint8Array.of(NODE), utf8('image')]);
  return { start, end: prefixEnd(start) };
}

export function lossKey(): Uint8Array {
  return Buffer.concat([Uint8Array.of(NODE), utf8('loss')]);
}

export function probeKey(): Uint8Array {
  return Buffer.concat([Uint8Array.of(NODE), utf8('probe')]);
}

export function recoveryKey(): Uint8Array {
  return Buffer.concat([Uint8Array.of(NODE), utf8('recovery')]);
}

export function memberDiskKey(name: string): Uint8Array {
  return Buffer.concat([Uint8Array.of(NODE), utf8('member'), utf8(name)]);
}

export function logKey(shardId: ShardId, index: LogIndex): Uint8Array {
  const key = shardPart(shardId, LOG, LOG_KEY_BYTES);
  writeNumber(key, index, PART_BYTES);
  return key;
}

/** The entries of a shard's log with `from` <= index < `toExclusive`. */
export function logRange(shardId: ShardId, from: LogIndex, toExclusive: LogIndex): KeyRange {
  return { start: logKey(shardId, from), end: logKey(shardId, toExclusive) };
}

export function isLogKey(key: Uint8Array): boolean {
  return key.length === LOG_KEY_BYTES && key[0] === SHARD && key[NUMBERED_BYTES] === LOG;
}

export function shardIdOfLogKey(key: Uint8Array): ShardId {
  if (!isLogKey(key)) throw new DecodeError(`Key ${toHex(key)} is not the key of a log entry`);
  return readNumber(view(key), 1);
}

/** Extracts the index from a key in `logRange`. */
export function indexOfLogKey(key: Uint8Array): LogIndex {
  if (!isLogKey(key)) throw new DecodeError(`Key ${toHex(key)} is not the key of a log entry`);
  return readNumber(view(key), PART_BYTES);
}

export function hardStateKey(shardId: ShardId): Uint8Array {
  return shardPart(shardId, HARD_STATE);
}

export function applyStateKey(shardId: ShardId): Uint8Array {
  return shardPart(shardId, APPLY_STATE);
}

export function metaCopyKey(shardId: ShardId): Uint8Array {
  return shardPart(shardId, META_COPY);
}

export function sessionKey(shardId: ShardId, clientId: Uint8Array): Uint8Array {
  assert(clientId.length === CLIENT_ID_BYTES, () => `Client id has ${clientId.length} bytes`);
  const key = shardPart(shardId, SESSION, PART_BYTES + CLIENT_ID_BYTES);
  key.set(clientId, PART_BYTES);
  return key;
}

/** All sessions of the shard, ordered by client id. */
export function sessionRange(shardId: ShardId): KeyRange {
  return { start: shardPart(shardId, SESSION), end: shardPart(shardId, MACHINE_STATE) };
}

export function machineStateKey(shardId: ShardId): Uint8Array {
  return shardPart(shardId, MACHINE_STATE);
}

export function locksKey(shardId: ShardId, transactionId: Uint8Array): Uint8Array {
  return Buffer.concat([shardPart(shardId, LOCKS), transactionId]);
}

export function locksRange(shardId: ShardId): KeyRange {
  return { start: shardPart(shardId, LOCKS), end: shardPart(shardId, COMMIT) };
}

export function commitKey(shardId: ShardId, transactionId: Uint8Array): Uint8Array {
  return Buffer.concat([shardPart(shardId, COMMIT), transactionId]);
}

export function commitRange(shardId: ShardId): KeyRange {
  return { start: shardPart(shardId, COMMIT), end: shardPart(shardId, CLOCK) };
}

export function clockKey(shardId: ShardId): Uint8Array {
  return shardPart(shardId, CLOCK);
}

export function historyStateKey(shardId: ShardId): Uint8Array {
  return shardPart(shardId, HISTORY_STATE);
}

/** The state machine's own records, which a Raft snapshot copies along with the user data. */
export function machineRange(shardId: ShardId): KeyRange {
  return { start: shardPart(shardId, SESSION), end: shardPart(shardId, AFTER_MACHINE) };
}

export function metaKey(shardId: ShardId): Uint8Array {
  return numbered(META, shardId);
}

/** The metadata of all shards on this store, ordered by shard id. */
export function metasRange(): KeyRange {
  return everything(META);
}

export function shardIdOfMetaKey(key: Uint8Array): ShardId {
  return numberOf(META, key);
}

export function garbageKey(shardId: ShardId): Uint8Array {
  return numbered(GARBAGE, shardId);
}

/** All removed replicas whose state is not deleted yet, ordered by shard id. */
export function garbageRange(): KeyRange {
  return everything(GARBAGE);
}

export function shardIdOfGarbageKey(key: Uint8Array): ShardId {
  return numberOf(GARBAGE, key);
}

/** Sorts before all chunks of its shard. */
export function stagingHeaderKey(shardId: ShardId): Uint8Array {
  return numbered(STAGING, shardId);
}

export function stagingKey(shardId: ShardId, chunk: number): Uint8Array {
  assert(chunk >= 0 && chunk < CHUNKS_MAX, () => `Chunk number ${chunk} is out of range`);
  const key = numbered(STAGING, shardId, CHUNK_KEY_BYTES);
  key.writeUInt32BE(chunk, NUMBERED_BYTES);
  return key;
}

/** The header and all chunks of the snapshot that this shard is receiving. */
export function stagingRange(shardId: ShardId): KeyRange {
  const start = stagingHeaderKey(shardId);
  return { start, end: prefixEnd(start) };
}

export function stagingsRange(): KeyRange {
  return everything(STAGING);
}

/** Accepts the key of a header or of a chunk. */
export function shardIdOfStagingKey(key: Uint8Array): ShardId {
  return numberOf(STAGING, key.subarray(0, NUMBERED_BYTES));
}

export function quarantineKey(shardId: ShardId): Uint8Array {
  return numbered(QUARANTINE, shardId);
}

/** All quarantined replicas on this store, ordered by shard id. */
export function quarantinesRange(): KeyRange {
  return everything(QUARANTINE);
}

export function shardIdOfQuarantineKey(key: Uint8Array): ShardId {
  return numberOf(QUARANTINE, key);
}

export function blobUsageKey(file: number): Uint8Array {
  return numbered(BLOB_USAGE, file);
}

/** The usage records of all blob files, ordered by file number. */
export function blobUsageRange(): KeyRange {
  return everything(BLOB_USAGE);
}

export function fileOfBlobUsageKey(key: Uint8Array): number {
  return numberOf(BLOB_USAGE, key);
}

export function blobListKey(place: { readonly file: number; readonly offset: number }): Uint8Array {
  const key = numbered(BLOB_LIST, place.file, CHUNK_KEY_BYTES);
  key.writeUInt32BE(place.offset, NUMBERED_BYTES);
  return key;
}

/** True for blob metadata records, which only the blob engine sees. */
export function isBlobKey(key: Uint8Array): boolean {
  if (key[0] === BLOB_USAGE) return key.length === NUMBERED_BYTES;
  return key[0] === BLOB_LIST && key.length === CHUNK_KEY_BYTES;
}

/** True for a shard's Raft log entries and hard state. */
export function isRaftKey(key: Uint8Array): boolean {
  if (key[0] !== SHARD) return false;
  const part = key[NUMBERED_BYTES];
  return part === LOG || part === HARD_STATE;
}

/** False for ranges that start after all Raft logs, such as ranges of user data. */
export function mayHoldRaft({ start }: KeyRange): boolean {
  return (start[0] ?? 0) <= SHARD;
}

/** True for a user data key. Such a key does not identify its shard. */
export function isDataKey(key: Uint8Array): boolean {
  return key[0] === DATA;
}

export function dataKey(userKey: Uint8Array): Uint8Array {
  return prefixed(DATA, userKey);
}

/** The user key within a data key, as a view of the same memory. */
export function userKeyOf(key: Uint8Array): Uint8Array {
  assert(key[0] === DATA, () => `Key ${toHex(key)} is not the key of user data`);
  return key.subarray(1);
}

/** The storage range for a range of user keys. An empty end extends to the last user key. */
export function dataRange(userKeys: KeyRange): KeyRange {
  return prefixedRange(DATA, userKeys);
}

export function timerKey(userKey: Uint8Array): Uint8Array {
  return prefixed(TIMER, userKey);
}

export function timerRange(userKeys: KeyRange): KeyRange {
  return prefixedRange(TIMER, userKeys);
}

export function leaseKey({ name, version }: { name: Uint8Array; version: number }): Uint8Array {
  const suffix = Buffer.alloc(LEASE_SUFFIX_BYTES);
  writeNumber(suffix, version, 2);
  return Buffer.concat([Uint8Array.of(LEASE), escapeZeros(name), suffix]);
}

/** The leases whose names are in the range. */
export function leaseRange({ start, end }: KeyRange): KeyRange {
  return prefixedRange(LEASE, { start: escapeZeros(start), end: escapeZeros(end) });
}

/** Undefined unless the key is a `leaseKey`. */
export function leaseIdOf(key: Uint8Array): { name: Uint8Array; version: number } | undefined {
  if (key[0] !== LEASE) return undefined;
  const escaped = toMapKey(key.subarray(1, -LEASE_SUFFIX_BYTES));
  const name = mapKeyBytes(escaped.replaceAll('\0\xff', '\0'));
  return { name, version: readNumber(view(key), key.length - 8) };
}

/** The user key that decides which shard a value, timer or lease belongs to. */
export function ownerKeyOf(key: Uint8Array): Uint8Array | undefined {
  return key[0] === DATA || key[0] === TIMER ? key.subarray(1) : leaseIdOf(key)?.name;
}

export function historyKey(shardId: ShardId, number: number): Uint8Array {
  const key = numbered(HISTORY, shardId, HISTORY_KEY_BYTES);
  writeNumber(key, number, NUMBERED_BYTES);
  return key;
}

export function historyRange(shardId: ShardId): KeyRange {
  const start = numbered(HISTORY, shardId);
  return { start, end: prefixEnd(start) };
}

export function prophetRange(): KeyRange {
  return everything(PROPHET);
}

function everything(prefix: number): KeyRange {
  return { start: Uint8Array.of(prefix), end: Uint8Array.of(prefix + 1) };
}

function prefixed(prefix: number, bytes: Uint8Array): Uint8Array {
  const key = Buffer.allocUnsafe(1 + bytes.length);
  key[0] = prefix;
  key.set(bytes, 1);
  return key;
}

function prefixedRange(prefix: number, { start, end }: KeyRange): KeyRange {
  const last = end.length === 0 ? Uint8Array.of(prefix + 1) : prefixed(prefix, end);
  return { start: prefixed(prefix, start), end: last };
}

/** Escapes zero bytes, so that two zeros can end a name and sort before every longer name. */
function escapeZeros(name: Uint8Array): Uint8Array {
  return name.includes(0) ? mapKeyBytes(toMapKey(name).replaceAll('\0', '\0\xff')) : name;
}

function numbered(prefix: number, number: number, length: number = NUMBERED_BYTES): Buffer {
  const key = Buffer.allocUnsafe(length);
  key[0] = prefix;
  writeNumber(key, number, 1);
  return key;
}

function shardPart(shardId: ShardId, part: number, length: number = PART_BYTES): Buffer {
  const key = numbered(SHARD, shardId, length);
  key[NUMBERED_BYTES] = part;
  return key;
}

function numberOf(prefix: number, key: Uint8Array): number {
  const bytes = view(key);
  if (bytes.length !== NUMBERED_BYTES || bytes[0] !== prefix) {
    throw new DecodeError(`Key ${toHex(key)} is not a number under prefix ${prefix}`);
  }
  return readNumber(bytes, 1);
}

function writeNumber(key: Buffer, number: number, at: number): number {
  assertSafeInteger(number);
  return writeU64(key, number, at);
}

function readNumber(key: Buffer, at: number): number {
  const number = readU64(key, at);
  if (!Number.isSafeInteger(number))
    throw new DecodeError(`Number in key ${toHex(key)} is too large`);
  return number;
}
