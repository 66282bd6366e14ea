// Applies the unapplied part of a replica's log as the node would: splits, configuration changes
// and writes. A sole survivor treats its entire log as committed, because the real commit index can
// no longer be determined.

import { DecodeError } from '../kernel/byte-codec.ts';
import { compareBytes, rangeContains, toMapKey } from '../kernel/bytes.ts';
import type { EntryId, ReplicaId } from '../kernel/ids.ts';
import { PROPHET_SHARD } from '../kernel/ids.ts';
import { ProphetMachine } from '../node/prophet/state/prophet-machine.ts';
import type { Entry } from '../node/raft/messages.ts';
import { Applier, type ReplicaMachine } from '../node/shard/applier.ts';
import { decodeConfChange } from '../node/shard/conf-change.ts';
import { KvMachine } from '../node/shard/kv/kv-machine.ts';
import { readLog, type StoredLog } from '../node/shard/log-store.ts';
import type { ShardMeta } from '../node/shard/model/shard-meta.ts';
import type { StateReader } from '../node/shard/model/state-machine.ts';
import { decodeHardState, type MetaRecord } from '../node/shard/shard-records.ts';
import { FIRST_ENTRY } from '../node/shard/split.ts';
import type { Turn } from '../node/shard/turn.ts';
import type { Engine } from '../node/storage/engine.ts';
import { hardStateKey, metaKey } from '../node/storage/keys.ts';
import type { OverlayBatch } from '../node/storage/overlay-batch.ts';
import { stateReader } from '../node/store/replicas/state-reader.ts';

export interface SettledReplica {
  readonly applier: Applier;
  readonly log: StoredLog;
  /** The last entry of the log. */
  readonly last: EntryId;
  /** The shards that splits created on this store. */
  readonly created: readonly ShardMeta[];
  readonly turn: Turn;
}

/** A storage engine, and the batch of pending writes to it. */
export interface Draft {
  readonly engine: Engine;
  readonly batch: OverlayBatch;
}

/** Writes only to the batch and leaves the disk unchanged. Throws CorruptionError. */
export async function settle(draft: Draft, record: MetaRecord): Promise<SettledReplica> {
  const { id } = record.meta;
  const { batch } = draft;
  const log = await logOf(draft, record.meta);
  const created: ShardMeta[] = [];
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
    machine: (meta) => machineOf(id, meta),
  });
  const isStored = draft.engine.get(metaKey(id)) !== undefined;
  await applier.machine.machine.load(isStored ? stateReader(draft.engine) : draftReader(draft));
  for (const entry of log.entries) {
    const isDue = entry.index > log.applied.index && !removes(entry, record.replicaId);
    if (isDue) applier.apply([entry], turn);
    // Another replica on this disk may still have keys in the range (ADR 0053).
    if (applier.pendingMerge !== undefined) break;
  }
  applier.flush(batch);
  return { applier, log, last: log.entries.at(-1) ?? log.truncated, created, turn };
}

function machineOf(shardId: number, meta: () => ShardMeta): ReplicaMachine {
  if (shardId === PROPHET_SHARD) return { type: 'prophet', machine: new ProphetMachine() };
  return { type: 'data', machine: new KvMachine(shardId, meta) };
}

/** The replica's own removal is skipped, because it may be the only survivor. */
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

/** Reads the state as it will be after the batch is written. */
export function draftReader({ engine, batch }: Draft): StateReader {
  const disk = stateReader(engine);
  return {
    get: (key) => batch.get(key),
    list: async (range) => {
      const entries = new Map(
        (await disk.list(range)).map((entry) => [toMapKey(entry.key), entry]),
      );
      for (const operation of batch.operations()) {
        if (!rangeContains(range, operation.key)) continue;
        if (operation.type === 'put') entries.set(toMapKey(operation.key), operation);
        else entries.delete(toMapKey(operation.key));
      }
      return [...entries.values()].sort((a, b) => compareBytes(a.key, b.key));
    },
  };
}
