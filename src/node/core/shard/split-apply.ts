// Persists a split. The complete initial state of every new shard is written in the same batch as
// the shrunken parent, so that a crash cannot leave a gap or an overlap (lesson 8).

import { NO_ID, type ShardId, type StoreId } from '../../../lib/kernel/ids.ts';
import type { HardState } from '../raft/messages.ts';
import { hardStateKey } from '../storage/keys.ts';
import { replicaOn, type ShardMeta } from './model/shard-meta.ts';
import type { ApplyBatch } from './model/state-machine.ts';
import {
  decodeHardState,
  minReplicaId,
  putApplyState,
  putHardState,
  putMeta,
  putTombstone,
} from './shard-records.ts';
import { FIRST_ENTRY } from './split.ts';
import type { Turn } from './turn.ts';

/** Writes a new shard's Raft state. Returns false if this store gets no replica of it. */
export function writeCreated(turn: Turn, meta: ShardMeta, storeId: StoreId): boolean {
  const local = replicaOn(meta, storeId);
  if (local === undefined) return false;
  if (minReplicaId(turn.batch, meta.id) > local.replicaId) {
    // The new shard removed this replica before this store applied the split.
    putTombstone(turn.batch, { meta, replicaId: local.replicaId });
    turn.effect({ type: 'removed', shardId: meta.id, meta });
    return false;
  }
  turn.reserve(meta);
  writeFirstState(turn.batch, meta, local.replicaId);
  return true;
}

/** Writes the metadata, apply state and hard state of a new replica. */
export function writeFirstState(batch: ApplyBatch, meta: ShardMeta, replicaId: number): void {
  putMeta(batch, { state: 'normal', meta, replicaId, minReplicaId: replicaId });
  putApplyState(batch, meta.id, { applied: FIRST_ENTRY, truncated: FIRST_ENTRY });
  putHardState(batch, meta.id, firstHardState(batch, meta.id));
}

/** Preserves any vote that the uninitialised replica granted before the split was applied. */
function firstHardState(batch: ApplyBatch, shardId: ShardId): HardState {
  const first = { term: FIRST_ENTRY.term, vote: NO_ID, commit: FIRST_ENTRY.index };
  const key = hardStateKey(shardId);
  const bytes = batch.get(key);
  if (bytes === undefined) return first;
  const voted = decodeHardState(key, bytes);
  return voted.term < first.term ? first : { ...first, term: voted.term, vote: voted.vote };
}
