// Empties a range that the recovery gives to another shard on this disk. Keys have no shard prefix,
// so that shard would serve the keys of old replicas, and their cleanup would later delete its own.

import { type KeyRange, rangeContains, rangesOverlap } from '../lib/kernel/bytes.ts';
import { CorruptionError } from '../lib/kernel/corruption.ts';
import { NO_ID, PROPHET_SHARD, type ShardId } from '../lib/kernel/ids.ts';
import { NO_KEYS, type ShardMeta, supersedes } from '../node/core/shard/model/shard-meta.ts';
import type { StateReader } from '../node/core/shard/model/state-machine.ts';
import { decodeGarbage, putTombstone, readTombstone } from '../node/core/shard/shard-records.ts';
import {
  dataRange,
  garbageKey,
  leaseRange,
  metasRange,
  quarantineKey,
  shardIdOfMetaKey,
  shardIdOfStagingKey,
  stagingRange,
  stagingsRange,
  timerRange,
} from '../node/core/storage/keys.ts';
import {
  type QuarantinedReplica,
  quarantinedAs,
  storedReplica,
} from '../node/core/store/replicas/quarantine.ts';
import { fillingOf } from '../node/core/store/replicas/staging.ts';
import { stateReader } from '../node/core/store/replicas/state-reader.ts';
import { stateRangesOf } from '../node/wiring/shard-kinds.ts';
import { type Draft, draftReader, keysIn } from './draft.ts';

/** False if the merged range overlaps a shard on this disk that the merge does not supersede. */
export async function canMerge({ engine }: Draft, merged: ShardMeta): Promise<boolean> {
  const others = await occupantsOf(stateReader(engine), merged);
  return others.every(({ meta }) => isMarked(engine, meta.id) || supersedes(merged, meta));
}

/** Deletes all other replicas that overlap the shard, with their keys. Writes only to the batch. */
export async function clearFor(
  draft: Draft,
  shard: ShardMeta,
  gained: KeyRange = shard,
): Promise<void> {
  const { engine, batch } = draft;
  // A replica whose range is unknown may have keys here.
  await deleteRanges(draft, [dataRange(gained), timerRange(gained), leaseRange(gained)]);
  for (const { meta, replicaId } of await occupantsOf(draftReader(draft), shard)) {
    await deleteRanges(draft, stateRangesOf(meta));
    // A tombstone without the replica's id would let that replica return.
    if (replicaId === NO_ID) batch.delete(garbageKey(meta.id));
    else putTombstone(batch, { meta: { ...meta, ...NO_KEYS }, replicaId });
    batch.delete(quarantineKey(meta.id));
  }
  for (const id of new Set(await keysIn(engine, stagingsRange(), shardIdOfStagingKey))) {
    const filling = fillingOf(batch, id);
    if (filling === undefined || !rangesOverlap(filling, shard)) continue;
    await deleteRanges(draft, [...stateRangesOf(filling), stagingRange(id)]);
  }
}

/** Includes corrupt replicas, and removed ones whose keys are not deleted yet. */
async function occupantsOf(reader: StateReader, shard: ShardMeta): Promise<QuarantinedReplica[]> {
  const hasKeys = (id: ShardId): boolean =>
    readTombstone(reader, id) === undefined || isMarked(reader, id);
  return (await reader.list(metasRange()))
    .map(({ key }) => shardIdOfMetaKey(key))
    .filter((id) => id !== PROPHET_SHARD && id !== shard.id && hasKeys(id))
    .flatMap((id) => occupant(reader, id) ?? [])
    .filter(({ meta }) => rangesOverlap(meta, shard));
}

/** Undefined if no record gives the replica's range. The node then deletes only unowned keys. */
function occupant(reader: StateReader, id: ShardId): QuarantinedReplica | undefined {
  const stored = storedReplica(reader, id, '');
  if (stored.replicaId !== NO_ID) return stored;
  const meta = markedShard(reader, id);
  if (meta !== undefined) return { ...stored, meta };
  const record = reader.get(quarantineKey(id));
  const known = record && quarantinedAs(reader, quarantineKey(id), record);
  return known?.replicaId === NO_ID ? undefined : known;
}

/** True if the replica was removed and its keys await deletion. */
function isMarked(reader: Pick<StateReader, 'get'>, id: ShardId): boolean {
  return reader.get(garbageKey(id)) !== undefined;
}

/** Undefined if the garbage marker is missing or corrupt. */
function markedShard(reader: StateReader, id: ShardId): ShardMeta | undefined {
  const marker = reader.get(garbageKey(id));
  try {
    return marker && decodeGarbage(garbageKey(id), marker);
  } catch (error) {
    if (error instanceof CorruptionError) return undefined;
    throw error;
  }
}

/** Reads only the keys, because a keyspace may have gigabytes of values. */
async function deleteRanges({ engine, batch }: Draft, ranges: readonly KeyRange[]): Promise<void> {
  for (const range of ranges) {
    const written = batch.operations().filter(({ key }) => rangeContains(range, key));
    for (const { key } of written) batch.delete(key);
    for (const key of await keysIn(engine, range, (one) => one)) batch.delete(key);
  }
}
