// Checks all disks after the clients have stopped and every node is running. The shards must cover
// the key space exactly once and be fully replicated, and replicas that applied the same entries
// must hold the same bytes. The check reads only the disks, so a node's own view cannot hide a
// difference.

import { createHash, type Hash } from 'node:crypto';
import { isKeyspaceShard } from '../../../src/lib/api/keyspace/keyspace-name.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import {
  compareBytes,
  describeBytes,
  EMPTY,
  equalBytes,
  type KeyRange,
  rangeContains,
} from '../../../src/lib/kernel/bytes.ts';
import { PROPHET_SHARD, type ReplicaId, type ShardId } from '../../../src/lib/kernel/ids.ts';
import { isFreeBefore, isReserved } from '../../../src/lib/kernel/native-range.ts';
import {
  replicaById,
  type ShardMeta,
  sameEpoch,
} from '../../../src/node/core/shard/model/shard-meta.ts';
import {
  decodeApplyState,
  decodeMeta,
  type MetaRecord,
} from '../../../src/node/core/shard/shard-records.ts';
import type { Engine, EngineEntry } from '../../../src/node/core/storage/engine.ts';
import {
  applyStateKey,
  indexOfLogKey,
  logRange,
  metasRange,
  ownerKeyOf,
  shardIdOfMetaKey,
} from '../../../src/node/core/storage/keys.ts';
import { stateReader } from '../../../src/node/core/store/replicas/state-reader.ts';
import { mergeIn } from '../../../src/node/features/kv/state/resizing/maintenance-commands.ts';
import type { ProphetState } from '../../../src/node/prophet/state/command-checks.ts';
import { ProphetMachine } from '../../../src/node/prophet/state/prophet-machine.ts';
import type { StoreRecord } from '../../../src/node/prophet/state/records.ts';
import { stateRangesOf } from '../../../src/node/wiring/shard-kinds.ts';
import { type Damages, findAllDamage, isMemberOut } from '../faults/disk-corruption.ts';
import { kindOfRecord } from '../faults/record-kinds.ts';
import type { Inspect, Inspection } from '../simulation.ts';
import { findLeftover, readAll, readKeys } from './disk-leftovers.ts';
import { inspectKeyspace } from './keyspace-records.ts';
import { inspectMachineRecord } from './machine-records.ts';
import { dataOf } from './stored-machine.ts';

/** One replica as stored on its disk. */
interface StoredReplica {
  readonly machine: string;
  readonly replicaId: ReplicaId;
  readonly meta: ShardMeta;
  readonly applied: number;
  /** The hash of everything that a snapshot would copy. */
  readonly stateHash: string;
  /** Committed entries that the log still holds. */
  readonly entries: ReadonlyMap<number, Uint8Array>;
  /** The ranges of the sources whose merge is in the log, but not applied yet. */
  readonly merging: readonly KeyRange[];
}

const GOOD: Inspection = { type: 'good' };
/** The values, timers and leases. */
const BY_USER_KEY: KeyRange = { start: Uint8Array.of(0x10), end: Uint8Array.of(0x13) };

export function inspectDisks(options: { readonly maxReplicas: number }): Inspect {
  return async (disks) => {
    const shards = new Map<ShardId, StoredReplica[]>();
    const damages = await findAllDamage(disks);
    const prophet = await readProphet(disks, damages);
    const present = storesByMachine(prophet);
    for (const [machine, disk] of disks) {
      // Ignore the data that remains on a decommissioned store.
      if (present.get(machine)?.state === 'removed') continue;
      for (const [owner, damage] of damages.get(machine) ?? []) {
        if (owner === PROPHET_SHARD && isMemberOut(disk)) continue;
        return unfinished(`On ${machine} ${damage} (${owner})`);
      }
      const { replicas, problem } = await readMachine(machine, disk);
      if (problem !== undefined) return problem;
      for (const replica of replicas) {
        const others = shards.get(replica.meta.id) ?? [];
        shards.set(replica.meta.id, [...others, replica]);
      }
    }
    const members = checkMembers(prophet, shards.get(PROPHET_SHARD) ?? []);
    if (members.type !== 'good') return members;
    for (const replicas of shards.values()) {
      const inspection = compareReplicas(replicas, options.maxReplicas);
      if (inspection.type !== 'good') return inspection;
    }
    const metas = [...shards.values()]
      .map(([first]) => must(first, 'A shard has a replica').meta)
      .filter(({ id }) => id !== PROPHET_SHARD);
    const cover = checkCover(metas, shards);
    if (cover.type !== 'good') return cover;
    const known = checkProphet(prophet, metas);
    if (known.type !== 'good') return known;
    const stores = [...present.values()].filter(({ name }) => disks.has(name));
    return checkSpread(metas, { stores, maxReplicas: options.maxReplicas });
  };
}

/** The store that each machine registered last. A new disk is a new store. */
export function storesByMachine({ stores }: ProphetState): ReadonlyMap<string, StoreRecord> {
  const byAddress = [...stores.values()].sort(
    (a, b) => Number(a.address !== '') - Number(b.address !== ''),
  );
  return new Map(byAddress.map((store) => [store.name, store]));
}

/** Reads Prophet's state from the most advanced disk with an intact copy. */
export async function readProphet(
  disks: ReadonlyMap<string, Engine>,
  damages: Damages,
): Promise<ProphetState> {
  const key = applyStateKey(PROPHET_SHARD);
  const appliedOn = (disk: Engine): number => {
    const record = disk.get(key);
    return record === undefined ? -1 : decodeApplyState(key, record).applied.index;
  };
  const sound = [...disks].filter(([name]) => damages.get(name)?.has(PROPHET_SHARD) !== true);
  const [newest] = sound.map(([, disk]) => disk).sort((a, b) => appliedOn(b) - appliedOn(a));
  const machine = new ProphetMachine();
  await machine.load(stateReader(must(newest, 'There is a disk')));
  return machine.state;
}

async function readMachine(
  machine: string,
  disk: Engine,
): Promise<{ readonly replicas: readonly StoredReplica[]; readonly problem?: Inspection }> {
  const records = (await readAll(disk, metasRange()))
    .filter(({ key }) => shardIdOfMetaKey(key) !== PROPHET_SHARD || !isMemberOut(disk))
    .map(({ key, value }) => decodeMeta(key, value))
    .filter(({ state }) => state !== 'tombstone');
  const busy = records.find(({ state }) => state === 'applying');
  if (busy !== undefined) {
    return { replicas: [], problem: unfinished(`${machine} installs shard ${busy.meta.id}`) };
  }
  const leftover = await findLeftover(disk);
  if (leftover !== undefined) {
    return { replicas: [], problem: unfinished(`On ${machine} ${leftover}`) };
  }
  const owned = records.filter(({ meta }) => meta.id !== PROPHET_SHARD);
  for (const { key } of await readKeys(disk, BY_USER_KEY)) {
    const userKey = must(ownerKeyOf(key), 'The record belongs to a user key');
    if (owned.some(({ meta }) => rangeContains(meta, userKey))) continue;
    const record = `${describeBytes(userKey)} (${kindOfRecord(key)})`;
    const reason = `${machine} holds ${record}, which is in none of its shards`;
    return { replicas: [], problem: { type: 'wrong', reason } };
  }
  for (const { meta } of owned) {
    const inspect = isKeyspaceShard(meta) ? inspectKeyspace : inspectMachineRecord;
    const problem = await inspect(machine, disk, meta);
    if (problem !== undefined) return { replicas: [], problem };
  }
  const replicas = await Promise.all(records.map((record) => readReplica(machine, disk, record)));
  return { replicas };
}

async function readReplica(
  machine: string,
  disk: Engine,
  { meta, replicaId }: MetaRecord,
): Promise<StoredReplica> {
  const key = applyStateKey(meta.id);
  const record = must(disk.get(key), `Shard ${meta.id} on ${machine} has an apply state`);
  const applied = decodeApplyState(key, record).applied.index;
  const state = createHash('sha256');
  for (const range of stateRangesOf(meta)) addEntries(state, await readAll(disk, range));
  const log = await readAll(disk, logRange(meta.id, 0, applied + 1));
  const entries = new Map(log.map((entry) => [indexOfLogKey(entry.key), entry.value]));
  const unapplied = await readAll(disk, logRange(meta.id, applied + 1, Number.MAX_SAFE_INTEGER));
  const merging = unapplied.flatMap(({ value: record }) => {
    const merge = meta.id === PROPHET_SHARD ? undefined : mergeIn(dataOf({ record }));
    return merge === undefined ? [] : [{ start: merge.source.start, end: merge.key }];
  });
  return { machine, replicaId, meta, applied, stateHash: state.digest('hex'), entries, merging };
}

function compareReplicas(replicas: readonly StoredReplica[], maxReplicas: number): Inspection {
  const first = must(replicas[0], 'A shard has a replica');
  const { id } = first.meta;
  for (const other of replicas.slice(1)) {
    const both = `shard ${id} on ${first.machine} and ${other.machine}`;
    if (hasOtherEntry(first, other)) return wrong(`The logs differ: ${both}`);
    if (first.applied !== other.applied) {
      return unfinished(`Applied ${first.applied} and ${other.applied}: ${both}`);
    }
    if (first.stateHash !== other.stateHash) {
      return wrong(`The states differ at index ${first.applied}: ${both}`);
    }
    if (!sameMeta(first.meta, other.meta)) {
      return wrong(`The metas differ at index ${first.applied}: ${both}`);
    }
  }
  // A lost Prophet member is replaced only on request: see `checkMembers`.
  if (id === PROPHET_SHARD) return GOOD;
  const wanted = first.meta.replicas.map(({ replicaId }) => replicaId).sort();
  const stored = replicas.map(({ replicaId }) => replicaId).sort();
  if (wanted.join() !== stored.join()) {
    return unfinished(`Shard ${id} has replicas ${stored.join()} instead of ${wanted.join()}`);
  }
  const voters = first.meta.replicas.filter(({ role }) => role === 'voter').length;
  if (voters !== maxReplicas || wanted.length !== maxReplicas) {
    return unfinished(`Shard ${id} has ${voters} voters of ${wanted.length} replicas`);
  }
  return GOOD;
}

/** Once the membership has changed, exactly its members have a replica, and all of them vote. */
function checkMembers(
  { membership }: ProphetState,
  replicas: readonly StoredReplica[],
): Inspection {
  if (membership === undefined) return GOOD;
  const wanted = membership.members.map(({ name, replicaId }) => `${name} is voter ${replicaId}`);
  const stored = replicas.map(({ machine, replicaId, meta }) => {
    const role = meta.replicas.length === wanted.length ? replicaById(meta, replicaId)?.role : '?';
    return `${machine} is ${role} ${replicaId}`;
  });
  if (wanted.toSorted().join() === stored.toSorted().join()) return GOOD;
  return unfinished(`In Prophet ${stored.join(', ')} instead of ${wanted.join(', ')}`);
}

/** Whether the logs differ in a committed entry that both hold. */
function hasOtherEntry(a: StoredReplica, b: StoredReplica): boolean {
  for (const [index, entry] of a.entries) {
    const other = b.entries.get(index);
    if (other !== undefined && !equalBytes(other, entry)) return true;
  }
  return false;
}

function sameMeta(a: ShardMeta, b: ShardMeta): boolean {
  return (
    sameEpoch(a.epoch, b.epoch) &&
    equalBytes(a.start, b.start) &&
    equalBytes(a.end, b.end) &&
    JSON.stringify(a.replicas) === JSON.stringify(b.replicas)
  );
}

function checkCover(
  metas: readonly ShardMeta[],
  shards: ReadonlyMap<ShardId, readonly StoredReplica[]>,
): Inspection {
  const ordered = [...metas].sort((a, b) => compareBytes(a.start, b.start));
  const last = ordered.at(-1);
  if (last === undefined) return unfinished('There is no shard yet');
  let reached: Uint8Array = EMPTY;
  for (const [position, meta] of ordered.entries()) {
    const isNext = equalBytes(meta.start, reached) && (position === 0 || reached.length > 0);
    if (!isNext && !isFreeBefore(reached, meta)) {
      // The next shard has yet to narrow, or the replicas of a dropped one to be deleted.
      if (isReserved(reached))
        return unfinished(`Shard ${meta.id} is not narrow, or is duplicated`);
      // A store deletes the source of a merge before it applies the merge.
      const fillsHole = ({ start, end }: KeyRange): boolean =>
        equalBytes(start, reached) && equalBytes(end, meta.start);
      if (shards.get(meta.id)?.some(({ merging }) => merging.some(fillsHole))) {
        return unfinished(`Shard ${meta.id} has yet to apply a merge`);
      }
      const where = `at ${describeBytes(reached)}, where shard ${meta.id} begins at`;
      return wrong(`A hole or an overlap ${where} ${describeBytes(meta.start)}`);
    }
    reached = meta.end;
  }
  return reached.length === 0 ? GOOD : wrong(`No shard behind ${describeBytes(reached)}`);
}

/** Checks that Prophet's records match the actual shards. */
function checkProphet(prophet: ProphetState, metas: readonly ShardMeta[]): Inspection {
  for (const meta of metas) {
    const known = prophet.shards.get(meta.id);
    if (known === undefined || !sameMeta(known, meta)) {
      return unfinished(`Prophet does not know shard ${meta.id} as it is`);
    }
  }
  const strange = [...prophet.shards.keys()].find((id) => !metas.some((meta) => meta.id === id));
  return strange === undefined ? GOOD : unfinished(`Prophet knows a shard ${strange}`);
}

/** No two replicas of a shard are in one zone if there are as many zones as replicas. */
function checkSpread(
  metas: readonly ShardMeta[],
  { stores, maxReplicas }: { stores: readonly StoreRecord[]; maxReplicas: number },
): Inspection {
  const serving = stores.filter(({ state }) => state === 'serving');
  const zones = new Map(serving.map(({ id, labels }) => [id, labels['zone']]));
  const named = new Set([...zones.values()].filter((zone) => zone !== undefined));
  if (named.size < maxReplicas) return GOOD;
  const crowded = metas.find(({ replicas }) => {
    return new Set(replicas.map(({ storeId }) => zones.get(storeId))).size < replicas.length;
  });
  if (crowded === undefined) return GOOD;
  return unfinished(`Shard ${crowded.id} has two replicas in one of ${named.size} zones`);
}

function addEntries(hash: Hash, entries: readonly EngineEntry[]): void {
  for (const { key, value } of entries) {
    hash.update(`${key.length}/${value.length}/`).update(key).update(value);
  }
}

function unfinished(reason: string): Inspection {
  return { type: 'unfinished', reason };
}

function wrong(reason: string): Inspection {
  return { type: 'wrong', reason };
}
