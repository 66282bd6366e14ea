// The record of a received snapshot that is not in service yet. It holds enough to resume the
// installation or delete the data after a crash. The data is either staged in chunks or, for a new
// replica, written in place under its final keys (ADR 0007).

import { ByteWriter } from '../../../../lib/kernel/byte-codec.ts';
import { CorruptionError } from '../../../../lib/kernel/corruption.ts';
import type { EntryId, ShardId } from '../../../../lib/kernel/ids.ts';
import type { ShardMeta } from '../../shard/model/shard-meta.ts';
import { decodeShardMeta, encodeShardMeta } from '../../shard/model/shard-meta-codec.ts';
import { checksummedRecord, readRecord } from '../../storage/checksum.ts';
import type { Engine, WriteOperation } from '../../storage/engine.ts';
import { stagingHeaderKey, stagingKey, stagingRange } from '../../storage/keys.ts';
import { type StateSweepOptions, sweepRanges } from './range-sweep.ts';

export interface Staging {
  readonly meta: ShardMeta;
  readonly last: EntryId;
  readonly chunks: number;
  /** The data is stored under its final keys, and there are no chunks. */
  readonly isInPlace?: boolean;
}

const RECORD_VERSION = 2;

export function putStaging(staging: Staging): WriteOperation {
  return put(stagingHeaderKey(staging.meta.id), staging);
}

/**
 * The record of an in-place snapshot. It is durable before the first entry, and deleted by the
 * batch that puts the replica in service. It is stored twice, because nothing else distinguishes
 * this data from that of a live replica.
 */
export function putFilling({ meta, last }: Pick<Staging, 'meta' | 'last'>): WriteOperation[] {
  return copiesOf(meta.id).map((key) => put(key, { meta, last, chunks: 0, isInPlace: true }));
}

/**
 * Returns undefined if nothing is staged or a copy is missing. Throws CorruptRecordError if either
 * copy is corrupt.
 */
export function readStaging(engine: Pick<Engine, 'get'>, shardId: ShardId): Staging | undefined {
  const [header, copy] = copiesOf(shardId);
  const staging = read(engine, header);
  const isComplete = staging?.isInPlace !== true || read(engine, copy) !== undefined;
  return isComplete ? staging : undefined;
}

/** Deletes a snapshot that was not accepted or is no longer needed. Idempotent. */
export async function clearStaging(options: StateSweepOptions, shardId: ShardId): Promise<void> {
  const filling = fillingOf(options.engine, shardId);
  // Delete the record last, because it locates the data.
  if (filling !== undefined) {
    await sweepRanges(options, options.kindOf(filling).stateRanges(filling));
  }
  await sweepRanges(options, [stagingRange(shardId)]);
}

/**
 * The shard whose data was written in place, from either intact copy of the record. If both are
 * corrupt, the data remains until a new replica takes the range and clears it.
 */
export function fillingOf(engine: Pick<Engine, 'get'>, shardId: ShardId): ShardMeta | undefined {
  for (const key of copiesOf(shardId)) {
    try {
      const staging = read(engine, key);
      if (staging?.isInPlace === true) return staging.meta;
    } catch (error) {
      if (!(error instanceof CorruptionError)) throw error;
    }
  }
  return undefined;
}

function copiesOf(shardId: ShardId): readonly [Uint8Array, Uint8Array] {
  return [stagingHeaderKey(shardId), stagingKey(shardId, 0)];
}

function put(key: Uint8Array, { meta, last, chunks, isInPlace = false }: Staging): WriteOperation {
  const writer = encodeShardMeta(new ByteWriter(256), meta);
  writer.u64(last.term).u64(last.index).u32(chunks).bool(isInPlace);
  return { type: 'put', key, value: checksummedRecord(RECORD_VERSION, key, writer.finish()) };
}

function read(engine: Pick<Engine, 'get'>, key: Uint8Array): Staging | undefined {
  const record = engine.get(key);
  if (record === undefined) return undefined;
  return readRecord(key, record, (reader, version) => {
    const meta = decodeShardMeta(reader);
    const last = { term: reader.u64(), index: reader.u64() };
    const staging = { meta, last, chunks: reader.u32() };
    return version > 1 && reader.bool() ? { ...staging, isInPlace: true } : staging;
  });
}
