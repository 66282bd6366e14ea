// What has come of a snapshot and is not in service yet: enough to go on with its installation
// after a crash, or to delete it. The entries lie in chunks of their own, or, where the replica is
// new, in the place where they will be served (ADR 0007).

import { ByteWriter } from '../../../kernel/byte-codec.ts';
import { CorruptionError } from '../../../kernel/corruption.ts';
import type { EntryId, ShardId } from '../../../kernel/ids.ts';
import type { ShardMeta } from '../../shard/model/shard-meta.ts';
import { decodeShardMeta, encodeShardMeta } from '../../shard/model/shard-meta-codec.ts';
import { stateRangesOf } from '../../shard/model/state-ranges.ts';
import { checksummedRecord, readRecord } from '../../storage/checksum.ts';
import type { Engine, WriteOperation } from '../../storage/engine.ts';
import { stagingHeaderKey, stagingKey, stagingRange } from '../../storage/keys.ts';
import { type SweepOptions, sweepRanges } from './range-sweep.ts';

export interface Staging {
  readonly meta: ShardMeta;
  readonly last: EntryId;
  readonly chunks: number;
  /** There are no chunks: the entries are where they belong. */
  readonly isInPlace?: boolean;
}

const RECORD_VERSION = 2;

export function putStaging(staging: Staging): WriteOperation {
  return put(stagingHeaderKey(staging.meta.id), staging);
}

/**
 * Stands on disk before the first entry in place, and until the last batch puts the replica in
 * service. Nothing else tells these entries from those of a sound replica, so there are two copies.
 */
export function putFilling({ meta, last }: Pick<Staging, 'meta' | 'last'>): WriteOperation[] {
  return copiesOf(meta.id).map((key) => put(key, { meta, last, chunks: 0, isInPlace: true }));
}

/**
 * Undefined when nothing is staged. Throws CorruptRecordError, also when only one copy is whole.
 */
export function readStaging(engine: Pick<Engine, 'get'>, shardId: ShardId): Staging | undefined {
  const [header, copy] = copiesOf(shardId);
  const staging = read(engine, header);
  const isComplete = staging?.isInPlace !== true || read(engine, copy) !== undefined;
  return isComplete ? staging : undefined;
}

/** Deletes all of it. Only for what is not accepted, or not wanted any more. Can be repeated. */
export async function clearStaging(options: SweepOptions, shardId: ShardId): Promise<void> {
  const filling = fillingOf(options.engine, shardId);
  // The record that says where entries lie goes last.
  if (filling !== undefined) await sweepRanges(options, stateRangesOf(filling));
  await sweepRanges(options, [stagingRange(shardId)]);
}

/**
 * The shard whose entries lie in place: one sound copy is enough to know. Without any they stay
 * until a replica comes to hold the range, which is cleared first.
 */
function fillingOf(engine: Pick<Engine, 'get'>, shardId: ShardId): ShardMeta | undefined {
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
