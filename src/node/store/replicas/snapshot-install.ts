// Puts a staged snapshot in the place of a shard's log and state, in pieces, so that the node's
// other shards go on meanwhile. The meta record says `applying` from before the first piece until
// the last: a crash in between resumes here at the next start (ADR 0007). Where the entries lie in
// place already, little is left to do.

import { DecodeError } from '../../../kernel/byte-codec.ts';
import type { KeyRange } from '../../../kernel/bytes.ts';
import type { EntryId, ReplicaId, ShardId } from '../../../kernel/ids.ts';
import { CorruptReplicaError } from '../../shard/log-store.ts';
import type { ShardMeta } from '../../shard/model/shard-meta.ts';
import { stateRangesOf } from '../../shard/model/state-ranges.ts';
import { putApplyState, putMeta, readMeta } from '../../shard/shard-records.ts';
import { decodePart } from '../../shard/snapshot-codec.ts';
import { CorruptRecordError } from '../../storage/checksum.ts';
import type { Engine, WriteOperation } from '../../storage/engine.ts';
import { logRange, stagingHeaderKey, stagingKey, stagingRange } from '../../storage/keys.ts';
import { OverlayBatch } from '../../storage/overlay-batch.ts';
import { type SweepOptions, sweepRanges } from './range-sweep.ts';
import { readStaging, type Staging } from './staging.ts';

export interface InstalledSnapshot {
  readonly meta: ShardMeta;
  readonly last: EntryId;
}

/** Resolves when the new state is durable and the shard is `normal` again. Can be repeated. */
export async function installStaged(
  options: SweepOptions,
  replica: { readonly shardId: ShardId; readonly replicaId: ReplicaId },
): Promise<InstalledSnapshot> {
  const { engine, submit } = options;
  const { shardId, replicaId } = replica;
  const staging = readStaging(engine, shardId);
  if (staging === undefined) {
    throw new CorruptReplicaError(
      `The snapshot that shard ${shardId} is to be filled from is gone`,
    );
  }
  const { meta, last } = staging;
  if (staging.isInPlace !== true) await replaceState(options, staging);
  const batch = new OverlayBatch(engine);
  // What lies in place is in service from here on: nobody may take it for the rest of a snapshot.
  batch.delete(stagingHeaderKey(shardId));
  batch.delete(stagingKey(shardId, 0));
  putApplyState(batch, shardId, { applied: last, truncated: last });
  putMeta(batch, { state: 'normal', meta, replicaId, minReplicaId: replicaId });
  await submit(batch.operations());
  await sweepRanges(options, [stagingRange(shardId)]);
  return { meta, last };
}

async function replaceState(options: SweepOptions, { meta, chunks }: Staging): Promise<void> {
  const { engine, submit } = options;
  const old = replacedRanges(options, meta.id);
  const log = logRange(meta.id, 0, Number.MAX_SAFE_INTEGER);
  await sweepRanges(options, [...old, ...stateRangesOf(meta), log]);
  for (let chunk = 0; chunk < chunks; chunk += 1) {
    await submit(entriesOf(engine, stagingKey(meta.id, chunk)));
  }
}

/**
 * The writes of one staged chunk. Whatever is wrong with it is damage: it was whole when it came.
 */
function entriesOf(engine: Engine, key: Uint8Array): readonly WriteOperation[] {
  const bytes = engine.get(key);
  if (bytes === undefined) throw new CorruptRecordError(key, 'it is missing');
  try {
    const part = decodePart(bytes);
    if (part.type !== 'entries') throw new DecodeError('it is the end of a snapshot');
    return part.entries.map(({ key, value }) => ({ type: 'put', key, value }));
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new CorruptRecordError(key, error.message);
  }
}

/** Recorded in the turn in which the core accepted the snapshot. */
function replacedRanges({ engine }: SweepOptions, shardId: ShardId): readonly KeyRange[] {
  const replaced = readMeta(engine, shardId)?.replaced;
  return replaced === undefined ? [] : stateRangesOf(replaced);
}
