// Finds the corrupt records on a disk, whether or not the node has noticed them, and their owners.

import { type KeyRange, rangeContains } from '../../../src/lib/kernel/bytes.ts';
import { CorruptionError } from '../../../src/lib/kernel/corruption.ts';
import { PROPHET_SHARD, type ShardId } from '../../../src/lib/kernel/ids.ts';
import { decodeMeta } from '../../../src/node/core/shard/shard-records.ts';
import { openRecord } from '../../../src/node/core/storage/checksum.ts';
import type { Engine } from '../../../src/node/core/storage/engine.ts';
import {
  identKey,
  metasRange,
  ownerKeyOf,
  quarantineKey,
  quarantinesRange,
} from '../../../src/node/core/storage/keys.ts';
import { readAll } from '../invariants/disk-leftovers.ts';
import { shardIdIn } from '../invariants/stored-key.ts';
import { kindOfRecord } from './record-kinds.ts';

/** The owner of a corrupt record: a shard, or the store itself. */
export type Owner = ShardId | 'store';

const EVERYTHING: KeyRange = { start: Uint8Array.of(0), end: Uint8Array.of(0xff) };

/** Returns each owner with corruption on the disk, detected or not, and one reason for it. */
async function findDamage(disk: Engine): Promise<ReadonlyMap<Owner, string>> {
  const ownerOf = await ownersOn(disk);
  const damage = new Map<Owner, string>();
  for (const { key } of await readAll(disk, quarantinesRange())) {
    damage.set(ownerOf(key), 'its replica is out of service');
  }
  for (const { key, value } of await readAll(disk, EVERYTHING)) {
    if (!isSound(key, value))
      damage.set(ownerOf(key), `a record (${kindOfRecord(key)}) is damaged`);
  }
  return damage;
}

export type Damages = ReadonlyMap<string, ReadonlyMap<Owner, string>>;

/** Returns the corruption by machine. */
export async function findAllDamage(disks: ReadonlyMap<string, Engine>): Promise<Damages> {
  const damages = new Map<string, ReadonlyMap<Owner, string>>();
  for (const [name, disk] of disks) damages.set(name, await findDamage(disk));
  return damages;
}

/** A corrupt Prophet member stays in quarantine until an administrator replaces it. */
export function isMemberOut(disk: Engine): boolean {
  return disk.get(quarantineKey(PROPHET_SHARD)) !== undefined;
}

function isSound(key: Uint8Array, value: Uint8Array): boolean {
  try {
    openRecord(key, value);
    return true;
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    return false;
  }
}

/** Returns a function that maps each record of this disk to its owner. */
export async function ownersOn(disk: Engine): Promise<(key: Uint8Array) => Owner> {
  const metas = (await readAll(disk, metasRange()))
    .filter(({ key, value }) => isSound(key, value))
    .map(({ key, value }) => decodeMeta(key, value))
    .filter(({ state, meta }) => state !== 'tombstone' && meta.id !== PROPHET_SHARD);
  const [ofNode] = identKey();
  return (key) => {
    if (key[0] === ofNode) return 'store';
    const userKey = ownerKeyOf(key);
    if (userKey === undefined) return shardIdIn(key) ?? PROPHET_SHARD;
    return metas.find(({ meta }) => rangeContains(meta, userKey))?.meta.id ?? 'store';
  };
}
