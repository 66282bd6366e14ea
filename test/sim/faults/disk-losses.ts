// Whether a cluster can do without one of its disks, judged by what lies on all of them. Consensus
// stands the loss of a minority and no more: a disk may go only while every shard that has a
// replica there is whole, and while enough stores are left to make the replica anew. The same holds
// for parts of it.

import { CorruptionError } from '../../../src/kernel/corruption.ts';
import { PROPHET_SHARD, type ShardId, type StoreId } from '../../../src/kernel/ids.ts';
import { readLog } from '../../../src/node/shard/log-store.ts';
import { replicaById, type ShardMeta } from '../../../src/node/shard/model/shard-meta.ts';
import { decodeMeta, type MetaRecord } from '../../../src/node/shard/shard-records.ts';
import type { Engine } from '../../../src/node/storage/engine.ts';
import { metaKey, metasRange, quarantineKey } from '../../../src/node/storage/keys.ts';
import { readProphet, storesByMachine } from '../invariants/disk-inspection.ts';
import { readAll } from '../invariants/disk-leftovers.ts';
import { findAllDamage, type Owner, ownersOn } from './disk-corruption.ts';
import type { MayDamage, MayLose } from './fault-injector.ts';

type Disks = ReadonlyMap<string, Engine>;

export interface DiskLossOptions {
  /** The members of Prophet: one that has lost its disk is not made anew (ADR 0008). */
  readonly prophets: readonly string[];
  readonly maxReplicas: number;
  /**
   * Stores are drained in the same run: Prophet learns only after a while that one is gone for
   * good, and until then it may give up another.
   */
  readonly drains: boolean;
}

export function maySpareDisk({ prophets, maxReplicas, drains }: DiskLossOptions): MayLose {
  const storesMin = maxReplicas + (drains ? 1 : 0);
  return async ({ victim, comesBack, disks }) => {
    if (prophets.includes(victim) && !areMembersComplete(prophets, disks)) return false;
    const damages = await findAllDamage(disks);
    for (const [name, damage] of damages) {
      if (name === victim) continue;
      const owners = [...damage.keys()];
      // A damaged member of Prophet is never replaced: where none is at stake, it does not count.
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
      // Two stores that are gone for good and not made up for are a mass failure: Prophet would
      // wait for them.
      const isNeeded = isGone || hasVoterOn(lost, newestOf(replicas));
      if (isNeeded && !(await isWhole(replicas, { disks, maxReplicas }))) return false;
    }
    return true;
  };
}

/**
 * A member of Prophet that has never taken part, or that is damaged, does not count as a copy: of
 * the two others none may be lost (see prophet-start.ts).
 */
function areMembersComplete(prophets: readonly string[], disks: Disks): boolean {
  const member = metaKey(PROPHET_SHARD);
  return prophets.every((name) => {
    const disk = disks.get(name);
    return disk?.get(member) !== undefined && disk.get(quarantineKey(PROPHET_SHARD)) === undefined;
  });
}

/**
 * Which records of a disk may be damaged: those of replicas whose shard has all the others, there
 * and sound. So a minority is harmed at a time.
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
      // Without its identity the whole disk is lost.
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

/** All user shards: what each machine has written down about them, as far as it can be read. */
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

/** Also one that the machine has not made yet. */
function hasVoterOn(storeIds: readonly StoreId[], { replicas }: ShardMeta): boolean {
  return replicas.some(({ role, storeId }) => role === 'voter' && storeIds.includes(storeId));
}

/** All replicas that are wanted are voters and there, and no change of members is on its way. */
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
