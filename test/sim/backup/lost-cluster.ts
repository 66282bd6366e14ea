// The first cluster of a run with `--restores`. It runs briefly without faults, and keeps accepting
// writes after the backup that the second cluster restores.

import type { Entry } from '../../../src/lib/backup/api/entries.ts';
import type { ObjectStore } from '../../../src/lib/backup/api/object-store.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import type { Operation } from '../../../src/lib/verify/history.ts';
import { CALM_NETWORK, NOTHING_LOST } from '../faults/fault-plan.ts';
import { type ActorContext, simulate } from '../simulation.ts';
import { makeRealNode, USUAL_SETTINGS } from '../world/real-node.ts';
import { PROPHETS, THREE } from '../world/topologies.ts';
import { BackupAdministrator } from './backup-administrator.ts';

/** What remains of the first cluster. */
export interface LostCluster {
  readonly store: ObjectStore;
  readonly backup: { readonly name: string; readonly entries: readonly Entry[] };
  /** The highest version that a client saw, before or after the backup. */
  readonly versionMax: number;
  /** For how long it ran. */
  readonly ageMs: number;
}

/** Enough keys for several shards of this capacity. */
export const BACKUP_KEYS = 12;
export const BACKUP_SHARD_BYTES = 30;

/** Throws SimulationFailure. */
export async function runLostCluster(seed: number): Promise<LostCluster> {
  let started: { context: ActorContext; administrator: BackupAdministrator } | undefined;
  const { simulatedMs } = await simulate({
    seed,
    nodes: THREE,
    prophets: PROPHETS,
    clients: 3,
    keys: BACKUP_KEYS,
    faultsMs: 3_000,
    calmMsMax: 20_000,
    valuePrefix: 'old',
    settings: 'the first cluster',
    makeNode: makeRealNode({ ...USUAL_SETTINGS, shardCapacityBytes: BACKUP_SHARD_BYTES }),
    plan: (plan) => ({ ...plan, faults: [], network: CALM_NETWORK, lossiness: NOTHING_LOST }),
    actors: [
      (context) => {
        started = { context, administrator: new BackupAdministrator(context) };
        return started.administrator;
      },
    ],
  });
  const { context, administrator } = must(started, 'The run has created its actors');
  const { store, backups } = administrator;
  return {
    store,
    // The clients may have stopped before the last backup.
    backup: must(backups.at(-2) ?? backups.at(-1), 'The last backup has succeeded'),
    versionMax: Math.max(...context.history.operations().map(versionOf)),
    ageMs: simulatedMs,
  };
}

/** The version in the operation's response, or 0 if it has none. */
export function versionOf({ ending }: Operation): number {
  return ending.type !== 'ok' || ending.result.type === 'absent' ? 0 : ending.result.version;
}
