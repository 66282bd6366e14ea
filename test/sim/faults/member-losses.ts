// Decides from the contents of all disks whether Prophet can tolerate losing a member's disk during
// membership changes. It needs at least three voters, all up to date and intact.

import { PROPHET_SHARD } from '../../../src/lib/kernel/ids.ts';
import { readMeta } from '../../../src/node/core/shard/shard-records.ts';
import type { Engine } from '../../../src/node/core/storage/engine.ts';
import { readProphet } from '../invariants/disk-inspection.ts';
import { findAllDamage } from './disk-corruption.ts';
import { maySpareDisk } from './disk-losses.ts';
import type { MayDamage, MayLose } from './fault-injector.ts';

export function maySpareMember(maxReplicas: number): MayLose {
  const maySpareStore = maySpareDisk({ prophets: [], maxReplicas, drains: false });
  return async (loss) => (await isProphetIntact(loss.disks)) && maySpareStore(loss);
}

export const maySpareProphetRecords: MayDamage = async ({ disks }) => {
  const isIntact = await isProphetIntact(disks);
  return () => isIntact;
};

async function isProphetIntact(disks: ReadonlyMap<string, Engine>): Promise<boolean> {
  const damages = await findAllDamage(disks);
  if ([...damages.values()].some((damage) => damage.size > 0)) return false;
  const { membership, members: claims } = await readProphet(disks, damages);
  const records = [...disks.values()]
    .flatMap((disk) => readMeta(disk, PROPHET_SHARD) ?? [])
    .filter(({ state }) => state === 'normal');
  const newest = Math.max(...records.map(({ meta }) => meta.epoch.confVersion));
  const current = records.filter(({ meta }) => meta.epoch.confVersion === newest);
  const { replicas = [] } = current[0]?.meta ?? {};
  const isSettled =
    (membership?.members.length ?? claims.size) === replicas.length &&
    membership?.members.some(({ isLeaving }) => isLeaving) !== true;
  const areVoters = replicas.every(({ role }) => role === 'voter');
  return isSettled && areVoters && replicas.length >= 3 && current.length === replicas.length;
}
