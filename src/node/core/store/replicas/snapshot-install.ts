// Replaces a shard's log and state with a staged snapshot, in small batches so that other shards
// keep running. The metadata record is `applying` from before the first batch until the last, so a
// restart resumes an interrupted installation (ADR 0007). An in-place snapshot needs only the last
// batch.

import { DecodeError } from '../../../../lib/kernel/byte-codec.ts';
import type { KeyRange } from '../../../../lib/kernel/bytes.ts';
import type { EntryId, ReplicaId, ShardId } from '../../../../lib/kernel/ids.ts';
import { CorruptReplicaError } from '../../shard/log-store.ts';
import type { ShardMeta } from '../../shard/model/shard-meta.ts';
import { putApplyState, putMeta, readMeta } from '../../shard/shard-records.ts';
import { decodePart } from '../../shard/snapshot-codec.ts';
import { CorruptRecordError } from '../../storage/checksum.ts';
import type { Engine, WriteOperation } from '../../storage/engine.ts';
import { logRange, stagingHeaderKey, stagingKey, stagingRange } from '../../storage/keys.ts';
import { OverlayBatch } from '../../storage/overlay-batch.ts';
import { type StateSweepOptions, sweepRanges } from './range-sweep.ts';
import { readStaging, type Staging } from './staging.ts';

export interface InstalledSnapshot {
  readonly meta: ShardMeta;
  readonly last: EntryId;
}

/**
 * Resolves once the new state is durable and the shard is `normal` again. After a crash, call it
 * again if the shard is still `applying`.
 */
export async function installStaged(
  options: StateSweepOptions,
  replica: { readonly shardId: ShardId; readonly replicaId: ReplicaId },
): Promise<InstalledSnapshot> {
  const { engine, submit } = options;
  const { shardId, replicaId } = replica;
  const staging = readStaging(engine, shardId);
  if (staging === undefined) {
    throw new CorruptReplicaError(`The staged snapshot of shard ${shardId} is missing`);
  }
  const { meta, last } = staging;
  if (staging.isInPlace !== true) await replaceState(options, staging);
  const batch = new OverlayBatch(engine);
  // In-place data is live from this batch on, so cleanup must not see it as a partial snapshot.
  batch.delete(stagingHeaderKey(shardId));
  batch.delete(stagingKey(shardId, 0));
  putApplyState(batch, shardId, { applied: last, truncated: last });
  putMeta(batch, { state: 'normal', meta, replicaId, minReplicaId: replicaId });
  await submit(batch.operations());
  await sweepRanges(options, [stagingRange(shardId)]);
  return { meta, last };
}

async function replaceState(options: StateSweepOptions, { meta, chunks }: Staging): Promise<void> {
  const { engine, submit, kindOf } = options;
  const old = replacedRanges(options, meta.id);
  const log = logRange(meta.id, 0, Number.MAX_SAFE_INTEGER);
  await sweepRanges(options, [...old, ...kindOf(meta).stateRanges(meta), log]);
  for (let chunk = 0; chunk < chunks; chunk += 1) {
    await submit(entriesOf(engine, stagingKey(meta.id, chunk)));
  }
}

/** The writes of one staged chunk. It was verified on receipt, so any error here is corruption. */
function entriesOf(engine: Engine, key: Uint8Array): readonly WriteOperation[] {
  const bytes = engine.get(key);
  if (bytes === undefined) throw new CorruptRecordError(key, 'it is missing');
  try {
    const part = decodePart(bytes);
    if (part.type !== 'entries') throw new DecodeError('it is a snapshot trailer, not a chunk');
    return part.entries.map(({ key, value }) => ({ type: 'put', key, value }));
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new CorruptRecordError(key, error.message);
  }
}

/** The old ranges, recorded in the turn in which Raft accepted the snapshot. */
function replacedRanges(
  { engine, kindOf }: StateSweepOptions,
  shardId: ShardId,
): readonly KeyRange[] {
  const replaced = readMeta(engine, shardId)?.replaced;
  return replaced === undefined ? [] : kindOf(replaced).stateRanges(replaced);
}
