// Applies the unapplied part of a replica's log as the node would: splits, configuration changes
// and writes. A sole survivor treats its entire log as committed, because the real commit index can
// no longer be determined.

import { must } from '../lib/kernel/assert.ts';
import { DecodeError } from '../lib/kernel/byte-codec.ts';
import type { EntryId, ReplicaId } from '../lib/kernel/ids.ts';
import type { Entry } from '../node/core/raft/messages.ts';
import { Applier } from '../node/core/shard/applier.ts';
import { decodeConfChange } from '../node/core/shard/conf-change.ts';
import { readLog, type StoredLog } from '../node/core/shard/log-store.ts';
import type { ShardMeta } from '../node/core/shard/model/shard-meta.ts';
import { decodeHardState, type MetaRecord } from '../node/core/shard/shard-records.ts';
import { FIRST_ENTRY } from '../node/core/shard/split.ts';
import type { Turn } from '../node/core/shard/turn.ts';
import { hardStateKey, metaKey } from '../node/core/storage/keys.ts';
import { stateReader } from '../node/core/store/replicas/state-reader.ts';
import { mergeIn } from '../node/features/kv/state/resizing/maintenance-commands.ts';
import { shardKinds } from '../node/wiring/shard-kinds.ts';
import { canMerge, clearFor } from './clear-range.ts';
import { type Draft, draftReader } from './draft.ts';
import type { AbsorbedRange } from './node-report.ts';

export interface SettledReplica {
  readonly applier: Applier;
  readonly log: StoredLog;
  /** The last entry of the log. */
  readonly last: EntryId;
  /** The shards that splits created on this store. */
  readonly created: readonly ShardMeta[];
  readonly absorbed: readonly AbsorbedRange[];
  readonly turn: Turn;
}

/** Writes only to the batch and leaves the disk unchanged. Throws CorruptionError. */
export async function settle(draft: Draft, record: MetaRecord): Promise<SettledReplica> {
  const { id } = record.meta;
  const { batch } = draft;
  const log = await logOf(draft, record.meta);
  const created: ShardMeta[] = [];
  const absorbed: AbsorbedRange[] = [];
  const turn: Turn = {
    batch,
    send: () => {},
    reserve: () => {},
    checkpoint: () => {},
    effect: (effect) => {
      if (effect.type === 'split') created.push(...effect.created);
    },
  };
  const applier = new Applier({
    replicaId: record.replicaId,
    meta: record.meta,
    raft: { role: 'follower', applyConf: () => {} },
    proposals: { settle: () => {} },
    applied: log.applied,
    kindOf: shardKinds().kindOf,
  });
  const isStored = draft.engine.get(metaKey(id)) !== undefined;
  await applier.machine.load(isStored ? stateReader(draft.engine) : draftReader(draft));
  for (const entry of log.entries) {
    const isDue = entry.index > log.applied.index && !removes(entry, record.replicaId);
    if (isDue) applier.apply([entry], turn);
    const merged = applier.pendingMerge;
    if (merged === undefined) continue;
    if (!(await canMerge(draft, merged))) break;
    const gained = absorbedBy(entry);
    await clearFor(draft, merged, gained);
    applier.admitMerge();
    applier.apply([entry], turn);
    absorbed.push(gained);
  }
  applier.flush(batch);
  return { applier, log, last: log.entries.at(-1) ?? log.truncated, created, absorbed, turn };
}

function absorbedBy({ data }: Entry): AbsorbedRange {
  const command = must(mergeIn(data), 'Only a merge waits for admission');
  const { start, generation } = command.source;
  return { start, end: command.key, generation };
}

/** Whether the entry removes this replica. `settle` skips it: this may be the only survivor. */
function removes({ kind, data }: Entry, replicaId: ReplicaId): boolean {
  if (kind !== 'conf') return false;
  try {
    const change = decodeConfChange(data);
    return change.type === 'remove' && change.replicaId === replicaId;
  } catch (error) {
    if (error instanceof DecodeError) return false;
    throw error;
  }
}

/** A shard that a split created in this batch has no log entries yet. */
async function logOf({ engine, batch }: Draft, { id }: ShardMeta): Promise<StoredLog> {
  if (engine.get(metaKey(id)) !== undefined) return readLog(engine, id);
  const key = hardStateKey(id);
  const hardState = decodeHardState(key, batch.get(key) ?? new Uint8Array(0));
  return { hardState, applied: FIRST_ENTRY, truncated: FIRST_ENTRY, entries: [] };
}
