// The per-shard records that a store keeps in addition to the log and the data: replica metadata,
// hard state, apply state and garbage marker. All of them are checksummed and versioned.

import { type ByteReader, ByteWriter, DecodeError } from '../../../lib/kernel/byte-codec.ts';
import { CorruptionError } from '../../../lib/kernel/corruption.ts';
import { type EntryId, NO_ID, type ReplicaId, type ShardId } from '../../../lib/kernel/ids.ts';
import type { HardState } from '../raft/messages.ts';
import { CorruptRecordError, checksummedRecord, readRecord } from '../storage/checksum.ts';
import { applyStateKey, garbageKey, hardStateKey, metaCopyKey, metaKey } from '../storage/keys.ts';
import type { RecordReader } from '../storage/write-buffer.ts';
import type { ShardMeta } from './model/shard-meta.ts';
import { decodeShardMeta, encodeShardMeta } from './model/shard-meta-codec.ts';
import type { ApplyBatch } from './model/state-machine.ts';

/**
 * - `normal`: the replica is in service.
 * - `applying`: a staged snapshot is replacing the state. A restart resumes the installation.
 * - `tombstone`: the replica was removed. Ids below `minReplicaId` can never return.
 */
export type ReplicaState = 'normal' | 'applying' | 'tombstone';

export interface MetaRecord {
  readonly state: ReplicaState;
  readonly meta: ShardMeta;
  /** The id of the replica on this store. */
  readonly replicaId: ReplicaId;
  /** Messages to replicas with a lower id are dropped. */
  readonly minReplicaId: ReplicaId;
  /** While `applying`: the previous metadata. Its range may be wider and must also be cleared. */
  readonly replaced?: ShardMeta;
}

/** Written in the same batch as the state that it describes (lesson 1). */
export interface ApplyState {
  readonly applied: EntryId;
  /** The last compacted entry. */
  readonly truncated: EntryId;
}

const RECORD_VERSION = 1;
const STATES: readonly ReplicaState[] = ['normal', 'applying', 'tombstone'];

/**
 * Writes the record twice, so that it survives a corrupt byte. The group can replace a corrupt
 * replica only if the store can still report the replica's id and range.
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
 * Returns undefined if the shard has no record. Throws CorruptionError if both copies are corrupt.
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

/** The error for the first copy of the record that is missing or corrupt, if any. */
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

/** `key` is the key of either copy. Throws CorruptRecordError. */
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
 * The metadata in a removed replica's tombstone. Undefined if there is no tombstone or both copies
 * are corrupt.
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

/** The lowest replica id of this shard that the store may still host. Throws CorruptionError. */
export function minReplicaId(reader: RecordReader, shardId: ShardId): ReplicaId {
  return readMeta(reader, shardId)?.minReplicaId ?? NO_ID;
}

/** Set `inLog` for a running replica. An initial hard state is written with the replica's state. */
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
 * Marks a replica as permanently removed, so that ids up to its own can never return. Also writes a
 * garbage marker, so that the deletion of its data resumes after a crash.
 */
export function putTombstone(
  batch: ApplyBatch,
  replica: { readonly meta: ShardMeta; readonly replicaId: ReplicaId },
): void {
  const { meta, replicaId } = replica;
  // A later replica may have left a tombstone already. Never lower the minimum id.
  const lowest = Math.max(knownMinReplicaId(batch, meta.id), replicaId + 1);
  putMeta(batch, { state: 'tombstone', meta, replicaId, minReplicaId: lowest });
  batch.put(garbageKey(meta.id), encodeGarbage(meta));
}

/** Treats a corrupt record as absent, because the new tombstone overwrites it. */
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

/** The metadata of a removed replica whose data awaits deletion. Throws CorruptRecordError. */
export function decodeGarbage(key: Uint8Array, bytes: Uint8Array): ShardMeta {
  return readRecord(key, bytes, decodeShardMeta);
}
