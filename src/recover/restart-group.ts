// Makes one replica the only member of its group. The result is the same as if the replica had been
// elected, had committed its entire log, and had then removed all other members.

import { isKeyspaceShard } from '../lib/api/keyspace/keyspace-name.ts';
import { must } from '../lib/kernel/assert.ts';
import { EMPTY } from '../lib/kernel/bytes.ts';
import type { ReplicaId } from '../lib/kernel/ids.ts';
import { putEntries } from '../node/core/shard/log-store.ts';
import { replicaById, type ShardMeta } from '../node/core/shard/model/shard-meta.ts';
import type { SplitPart } from '../node/core/shard/model/state-machine.ts';
import {
  type MetaRecord,
  putApplyState,
  putHardState,
  putMeta,
  putTombstone,
} from '../node/core/shard/shard-records.ts';
import type { Engine } from '../node/core/storage/engine.ts';
import { KeyspaceMachine } from '../node/features/etcd/state/keyspace-machine.ts';
import { measureKeys } from '../node/features/kv/resizing/key-sizes.ts';
import { KeyPlanner } from '../node/features/kv/resizing/split-planners.ts';
import { encodeCommand } from '../node/features/kv/state/commands.ts';
import { KvMachine } from '../node/features/kv/state/kv-machine.ts';
import { encodeRestoreCommand } from '../node/features/kv/state/restore/restore-commands.ts';
import type { Draft } from './draft.ts';
import type { Plan } from './plan.ts';
import {
  beginVacant,
  deleteSpilled,
  type KeyspaceRestart,
  restartKeyspace,
} from './restart-keyspace.ts';
import { type SettledReplica, settle } from './settle.ts';
import { firstReplicaOf, type Part, type Restart } from './shard-plan.ts';
import { aboveLostWrites } from './unused-numbers.ts';

type GroupRestart = KeyspaceRestart &
  Pick<Restart, 'parts' | 'isLocal'> &
  Pick<Plan, 'epoch' | 'firstVersion' | 'restoredFrom'>;

/** Restarts the replica of `record`. Writes only to the batch. Throws CorruptionError. */
export async function restartGroup(
  draft: Draft,
  record: MetaRecord,
  restart: GroupRestart,
): Promise<void> {
  const { parts, isLocal, epoch, firstVersion, restoredFrom } = restart;
  const settled = await settle(draft, record);
  const { applier, last } = settled;
  const { replicaId } = record;
  const known = replicaById(record.meta, record.replicaId);
  const storeId = must(known, 'A replica must be a member of its own group').storeId;
  const replicas = [{ replicaId, storeId, role: 'voter' }] as const;
  applier.restart({ ...applier.meta, epoch, replicas }, last);
  const { machine } = applier;
  if (machine instanceof KvMachine) {
    const { lastVersion } = machine.counters;
    machine.raiseVersion(aboveLostWrites({ lastVersion, floor: firstVersion }));
    // Stop the watch history, because a watcher may have seen changes that are now lost.
    machine.history.stop();
    // Every frozen shard restarts, so no merge is under way after the recovery.
    machine.merges.state = undefined;
    if (restoredFrom !== undefined) {
      // A survivor that missed the end of the restore would otherwise reject clients forever.
      const finish = {
        action: 'finish',
        backupId: restoredFrom,
        generation: epoch.generation,
      } as const;
      machine.apply(last, encodeRestoreCommand(finish), draft.batch);
    }
  } else if (machine instanceof KeyspaceMachine) {
    await deleteSpilled(draft, applier.meta.id, machine);
    restartKeyspace(machine, { ...restart, end: applier.meta.end });
  }
  await cutOff(draft, settled, parts);
  for (const part of parts.slice(0, -1)) {
    if (part.isKept && isKeyspaceShard(part)) beginVacant(draft, { ...restart, ...part });
  }
  machine.flush(draft.batch);
  elect(draft, settled, { replicaId, meta: applier.meta });
  // With the plan's epoch, the tombstone would prove to a live group that its members were removed.
  const meta = isLocal ? { ...record.meta, start: applier.meta.start } : applier.meta;
  if (parts.at(-1)?.isKept === false) putTombstone(draft.batch, { replicaId, meta });
}

/** Applies ordinary splits, and removes each discarded part and its keys like any replica. */
async function cutOff(
  { engine, batch }: Draft,
  { applier, last, turn }: SettledReplica,
  parts: readonly Part[],
): Promise<void> {
  for (const part of parts.slice(0, -1)) {
    const { epoch, start } = applier.meta;
    const replicaIds = [firstReplicaOf(part)];
    const sizes = await measure(engine, { start, end: part.end });
    const created: SplitPart = { ...sizes, end: part.end, shardId: part.shardId, replicaIds };
    const data = encodeCommand({ type: 'split', epoch, parts: [created] });
    applier.apply([{ ...last, kind: 'normal', data }], turn);
    if (part.isKept) continue;
    const meta: ShardMeta = { ...applier.meta, id: part.shardId, start, end: part.end };
    putTombstone(batch, { meta, replicaId: firstReplicaOf(part) });
  }
}

/** Measures a range on disk. Writes in the unapplied log count towards the remaining shard. */
async function measure(
  engine: Engine,
  range: { readonly start: Uint8Array; readonly end: Uint8Array },
): Promise<{ readonly sizeBytes: number; readonly keys: number }> {
  const planner = new KeyPlanner([range.end]);
  await measureKeys(engine, range, (size) => planner.add(size));
  const { sizeBytes = 0, keys = 0 } = planner.parts()[0] ?? {};
  return { sizeBytes, keys };
}

/** Starts a new term with one committed and applied entry, so that no older log can win a vote. */
function elect(
  { batch }: Draft,
  { log, last }: SettledReplica,
  { replicaId, meta }: { readonly replicaId: ReplicaId; readonly meta: ShardMeta },
): void {
  const term = log.hardState.term + 1;
  const applied = { term, index: last.index + 1 };
  const entries = [{ ...applied, kind: 'empty', data: EMPTY }] as const;
  putEntries(batch, meta.id, { entries, lastOnDisk: last.index });
  putHardState(batch, meta.id, { term, vote: replicaId, commit: applied.index });
  putApplyState(batch, meta.id, { applied, truncated: log.truncated });
  putMeta(batch, { state: 'normal', meta, replicaId, minReplicaId: replicaId });
}
