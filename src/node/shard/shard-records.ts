// What a store keeps on disk about each shard beside the log and the data: whose replica it is and
// in what state, and how far it has applied. All sealed, all versioned.

import { type ByteReader, ByteWriter, DecodeError } from '../../kernel/byte-codec.ts';
import { CorruptionError } from '../../kernel/corruption.ts';
import { type EntryId, NO_ID, type ReplicaId, type ShardId } from '../../kernel/ids.ts';
import type { HardState } from '../raft/messages.ts';
import { CorruptRecordError, checksummedRecord, readRecord } from '../storage/checksum.ts';
import { applyStateKey, garbageKey, hardStateKey, metaCopyKey, metaKey } from '../storage/keys.ts';
import type { ShardMeta } from './model/shard-meta.ts';
import { decodeShardMeta, encodeShardMeta } from './model/shard-meta-codec.ts';
import type { ApplyBatch } from './model/state-machine.ts';

/**
 * `normal` serves. `applying` is in the middle of replacing its state by a staged snapshot and goes
 * on with that at start. `tombstone` was removed: ids below `minReplicaId` never come back.
 */
export type ReplicaState = 'normal' | 'applying' | 'tombstone';

export interface MetaRecord {
  readonly state: ReplicaState;
  readonly meta: ShardMeta;
  /** The id of the replica on this store. */
  readonly replicaId: ReplicaId;
  /** Messages to replicas with a lower id are answered by nobody. */
  readonly minReplicaId: ReplicaId;
  /** While `applying`: what the replica held before. It may have been wider, and is cleared too. */
  readonly replaced?: ShardMeta;
}

/** Written in the same batch as the data that it counts (lesson 1). */
export interface ApplyState {
  readonly applied: EntryId;
  /** The last entry that is no longer in the log. */
  readonly truncated: EntryId;
}

type RecordReader = Pick<ApplyBatch, 'get'>;

const RECORD_VERSION = 1;
const STATES: readonly ReplicaState[] = ['normal', 'applying', 'tombstone'];

/**
 * Writes the record and its copy. A damaged replica is replaced by its group, which has to be told
 * which replica and which range that is: so this one record must survive one flipped byte.
 */
export function putMeta(batch: ApplyBatch, record: MetaRecord): void {
  const { id } = record.meta;
  const writer = new ByteWriter(128).u8(STATES.indexOf(record.state));
  writer.u64(record.replicaId).u64(record.minReplicaId);
  encodeShardMeta(writer, record.meta).bool(record.replaced !== undefined);
  if (record.replaced !== undefined) encodeShardMeta(writer, record.replaced);
  const payload = writer.finish();
  for (const key of [metaKey(id), metaCopyKey(id)]) {
    batch.put(key, checksummedRecord(RECORD_VERSION, key, payload));
  }
}

/**
 * Undefined when the disk has never heard of the shard. Throws CorruptionError when both are
 * damaged.
 */
export function readMeta(reader: RecordReader, shardId: ShardId): MetaRecord | undefined {
  const key = metaKey(shardId);
  const bytes = reader.get(key);
  if (bytes === undefined) return undefined;
  try {
    return decodeMeta(key, bytes);
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    const copyKey = metaCopyKey(shardId);
    const copy = reader.get(copyKey);
    if (copy === undefined) throw error;
    return decodeMeta(copyKey, copy);
  }
}

/** What is wrong with the record or with its copy, if anything is. */
export function metaCorruption(
  reader: RecordReader,
  shardId: ShardId,
): CorruptionError | undefined {
  for (const key of [metaKey(shardId), metaCopyKey(shardId)]) {
    const bytes = reader.get(key);
    if (bytes === undefined) return new CorruptRecordError(key, 'it is missing');
    try {
      decodeMeta(key, bytes);
    } catch (error) {
      if (error instanceof CorruptionError) return error;
      throw error;
    }
  }
  return undefined;
}

/** `key` is that of the record or of its copy. Throws CorruptRecordError. */
export function decodeMeta(key: Uint8Array, bytes: Uint8Array): MetaRecord {
  return readRecord(key, bytes, readMetaRecord);
}

function readMetaRecord(reader: ByteReader): MetaRecord {
  const state = STATES[reader.u8()];
  if (state === undefined) throw new DecodeError('Replica is in an unknown state');
  const replicaId = reader.u64();
  const minReplicaId = reader.u64();
  const record = { state, replicaId, minReplicaId, meta: decodeShardMeta(reader) };
  return reader.bool() ? { ...record, replaced: decodeShardMeta(reader) } : record;
}

/**
 * The members that a removed replica has left behind. Undefined when there is none, or when nothing
 * sound is left of its record.
 */
export function readTombstone(reader: RecordReader, shardId: ShardId): ShardMeta | undefined {
  try {
    const record = readMeta(reader, shardId);
    return record?.state === 'tombstone' ? record.meta : undefined;
  } catch (error) {
    if (error instanceof CorruptionError) return undefined;
    throw error;
  }
}

/** Replicas of this shard with a lower id never come back to this store. Throws CorruptionError. */
export function minReplicaId(reader: RecordReader, shardId: ShardId): ReplicaId {
  return readMeta(reader, shardId)?.minReplicaId ?? NO_ID;
}

/** `inLog` for a core that goes on; a first hard state comes with all else of its replica. */
export function putHardState(
  batch: ApplyBatch,
  shardId: ShardId,
  state: HardState,
  inLog = false,
): void {
  const key = hardStateKey(shardId);
  const writer = new ByteWriter(24).u64(state.term).u64(state.vote).u64(state.commit);
  batch.put(key, checksummedRecord(RECORD_VERSION, key, writer.finish()), inLog);
}

/** Throws CorruptRecordError. */
export function decodeHardState(key: Uint8Array, bytes: Uint8Array): HardState {
  return readRecord(key, bytes, (reader) => ({
    term: reader.u64(),
    vote: reader.u64(),
    commit: reader.u64(),
  }));
}

export function putApplyState(batch: ApplyBatch, shardId: ShardId, state: ApplyState): void {
  const key = applyStateKey(shardId);
  const writer = new ByteWriter(32).u64(state.applied.term).u64(state.applied.index);
  writer.u64(state.truncated.term).u64(state.truncated.index);
  batch.put(key, checksummedRecord(RECORD_VERSION, key, writer.finish()));
}

/** Throws CorruptRecordError. */
export function decodeApplyState(key: Uint8Array, bytes: Uint8Array): ApplyState {
  return readRecord(key, bytes, (reader) => ({
    applied: { term: reader.u64(), index: reader.u64() },
    truncated: { term: reader.u64(), index: reader.u64() },
  }));
}

/**
 * Marks a replica as gone for good: ids up to its own never come back, and what it held is garbage,
 * which is still collected after a crash in between.
 */
export function putTombstone(
  batch: ApplyBatch,
  replica: { readonly meta: ShardMeta; readonly replicaId: ReplicaId },
): void {
  const { meta, replicaId } = replica;
  // There may be the tombstone of a later replica: its id must not become free again.
  const lowest = Math.max(knownMinReplicaId(batch, meta.id), replicaId + 1);
  putMeta(batch, { state: 'tombstone', meta, replicaId, minReplicaId: lowest });
  batch.put(garbageKey(meta.id), encodeGarbage(meta));
}

/** What is too damaged to be read is replaced by the new tombstone. */
function knownMinReplicaId(reader: RecordReader, shardId: ShardId): ReplicaId {
  try {
    return minReplicaId(reader, shardId);
  } catch (error) {
    if (error instanceof CorruptionError) return NO_ID;
    throw error;
  }
}

function encodeGarbage(meta: ShardMeta): Uint8Array {
  const key = garbageKey(meta.id);
  return checksummedRecord(
    RECORD_VERSION,
    key,
    encodeShardMeta(new ByteWriter(128), meta).finish(),
  );
}

/** The removed replica whose state is still to be deleted. Throws CorruptRecordError. */
export function decodeGarbage(key: Uint8Array, bytes: Uint8Array): ShardMeta {
  return readRecord(key, bytes, decodeShardMeta);
}
