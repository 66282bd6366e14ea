// Decides from the contents of all disks whether the cluster can tolerate losing one. Consensus
// survives only the loss of a minority, so every shard with a replica on that disk must be fully
// replicated, and enough stores must remain for re-replication. The same applies to losing
// individual records.

import { CorruptionError } from '../../../src/lib/kernel/corruption.ts';
import { PROPHET_SHARD, type ShardId, type StoreId } from '../../../src/lib/kernel/ids.ts';
import { readLog } from '../../../src/node/core/shard/log-store.ts';
import { replicaById, type ShardMeta } from '../../../src/node/core/shard/model/shard-meta.ts';
import { decodeMeta, type MetaRecord } from '../../../src/node/core/shard/shard-records.ts';
import type { Engine } from '../../../src/node/core/storage/engine.ts';
import { metaKey, metasRange, quarantineKey } from '../../../src/node/core/storage/keys.ts';
import { readProphet, storesByMachine } from '../invariants/disk-inspection.ts';
import { readAll } from '../invariants/disk-leftovers.ts';
import { findAllDamage, type Owner, ownersOn } from './disk-corruption.ts';
import type { MayDamage, MayLose } from './fault-injector.ts';

type Disks = ReadonlyMap<string, Engine>;

export interface DiskLossOptions {
  /** Prophet's members. One that loses its disk is not replaced automatically (ADR 0008). */
  readonly prophets: readonly string[];
  readonly maxReplicas: number;
  /**
   * Whether the run also drains stores. Prophet notices a lost store only after a delay, and may
   * decommission another one in the meantime.
   */
  readonly drains: boolean;
}

export function maySpareDisk(options: DiskLossOptions): MayLose {
  const { prophets, maxReplicas, drains } = options;
  const storesMin = maxReplicas + (drains ? 1 : 0);
  return async ({ victim, comesBack, disks }) => {
    if (prophets.includes(victim) && !areMembersComplete(prophets, disks)) return false;
    const damages = await findAllDamage(disks);
    for (const [name, damage] of damages) {
      if (name === victim) continue;
      const owners = [...damage.keys()];
      // A corrupt Prophet member is never replaced, so ignore it unless the victim is a member.
      const isNeeded = (owner: Owner): boolean =>
        owner !== PROPHET_SHARD || prophets.includes(victim);
      if (owners.some(isNeeded)) return false;
    }
    const isGone = !comesBack || prophets.includes(victim);
    if (isGone && drains) return false;
    const prophet = await readProphet(disks, damages);
    const { stores, shards } = prophet;
    const present = storesByMachine(prophet);
    const left = [...disks.keys()].filter((name) => {
      return present.get(name)?.state === 'serving' && !(isGone && name === victim);
    });
    if (shards.size === 0 || left.length < storesMin) return false;
    const records = await readMetas(disks);
    if ([...shards.keys()].some((id) => !records.has(id))) return false;
    const lost = [...stores.values()].filter(({ name }) => name === victim).map(({ id }) => id);
    for (const replicas of records.values()) {
      // Two lost stores that are not yet re-replicated count as a mass failure, and Prophet would
      // wait for them.
      const isNeeded = isGone || hasVoterOn(lost, newestOf(replicas));
      if (isNeeded && !(await isWhole(replicas, { disks, maxReplicas }))) return false;
    }
    return true;
  };
}

/**
 * A Prophet member that has never participated or is corrupt does not count as a copy, so neither
 * of the other two may be lost (see prophet-start.ts).
 */
function areMembersComplete(prophets: readonly string[], disks: Disks): boolean {
  const member = metaKey(PROPHET_SHARD);
  return prophets.every((name) => {
    const disk = disks.get(name);
    return disk?.get(member) !== undefined && disk.get(quarantineKey(PROPHET_SHARD)) === undefined;
  });
}

/**
 * Decides which records of a disk may be corrupted: those of shards whose other replicas all exist
 * and are intact. This limits corruption to a minority at a time.
 */
export function maySpareRecords(options: {
  readonly prophets: readonly string[];
  readonly maxReplicas: number;
}): MayDamage {
  const { prophets, maxReplicas } = options;
  return async ({ victim, disks }) => {
    const damages = await findAllDamage(disks);
    const isHarmed = (owner: Owner): boolean =>
      [...damages].some(([name, damage]) => name !== victim && damage.has(owner));
    const disk = disks.get(victim);
    if (disk === undefined) return () => false;
    const ownerOf = await ownersOn(disk);
    const spared = new Map<Owner, boolean>([
      // A corrupt identity would lose the whole disk.
      ['store', false],
      [PROPHET_SHARD, areMembersComplete(prophets, disks) && !isHarmed(PROPHET_SHARD)],
    ]);
    for (const [id, replicas] of await readMetas(disks)) {
      const isSpare = !isHarmed(id) && (await isWhole(replicas, { disks, maxReplicas }));
      spared.set(id, isSpare || !replicas.has(victim));
    }
    return (key) => spared.get(ownerOf(key)) ?? true;
  };
}

/** Reads the metadata of all user shards from each machine, skipping unreadable records. */
async function readMetas(disks: Disks): Promise<ReadonlyMap<ShardId, Replicas>> {
  const shards = new Map<ShardId, Map<string, MetaRecord>>();
  for (const [machine, disk] of disks) {
    for (const { key, value } of await readAll(disk, metasRange())) {
      const record = readable(() => decodeMeta(key, value));
      if (record === undefined) continue;
      const { id } = record.meta;
      if (id === PROPHET_SHARD || record.state === 'tombstone') continue;
      const replicas = shards.get(id) ?? new Map<string, MetaRecord>();
      shards.set(id, replicas.set(machine, record));
    }
  }
  return shards;
}

type Replicas = ReadonlyMap<string, MetaRecord>;

/** Includes a voter that the machine has not created yet. */
function hasVoterOn(storeIds: readonly StoreId[], { replicas }: ShardMeta): boolean {
  return replicas.some(({ role, storeId }) => role === 'voter' && storeIds.includes(storeId));
}

/** Whether all desired replicas exist and are voters, and no membership change is pending. */
async function isWhole(
  replicas: Replicas,
  { disks, maxReplicas }: { readonly disks: Disks; readonly maxReplicas: number },
): Promise<boolean> {
  const newest = newestOf(replicas);
  if (newest.replicas.length !== maxReplicas) return false;
  if (newest.replicas.some(({ role }) => role !== 'voter')) return false;
  const stored = [...replicas].filter(([, { replicaId }]) => isMember(newest, replicaId));
  if (stored.length !== maxReplicas) return false;
  for (const [machine, { state }] of stored) {
    const disk = disks.get(machine);
    if (disk === undefined || state !== 'normal') return false;
    const log = await readLog(disk, newest.id).catch(undefinedIfDamaged);
    if (log === undefined) return false;
    const isChanging = log.entries.some(
      ({ kind, index }) => kind === 'conf' && index > log.applied.index,
    );
    if (isChanging) return false;
  }
  return true;
}

function newestOf(replicas: Replicas): ShardMeta {
  const metas = [...replicas.values()].map(({ meta }) => meta);
  return metas.reduce((a, b) => (b.epoch.confVersion > a.epoch.confVersion ? b : a));
}

function isMember(meta: ShardMeta, replicaId: number): boolean {
  return replicaById(meta, replicaId) !== undefined;
}

function readable<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch (error) {
    return undefinedIfDamaged(error);
  }
}

function undefinedIfDamaged(error: unknown): undefined {
  if (!(error instanceof CorruptionError)) throw error;
  return undefined;
}
