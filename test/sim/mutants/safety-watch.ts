// Checks Prophet's verdicts on whether a store may be restarted or its disk destroyed. An approval
// must never cost a quorum: every shard needs enough voters on other running machines.

import { PROPHET_SHARD } from '../../../src/lib/kernel/ids.ts';
import { findAllDamage } from '../faults/disk-corruption.ts';
import { readProphet } from '../invariants/disk-inspection.ts';
import { violated } from '../invariants/violation.ts';
import type { RunSeen } from '../simulation.ts';

const LOOK_MS = 500;
const ANSWER_MS = 1_000;
/** Prophet needs missed heartbeats to detect a failure, so it may not know of one this recent. */
const NOTICE_MS = 5_000;

/** Queries this machine, which must be free of faults. */
export function watchSafety(machine: string): (run: RunSeen) => void {
  return (run) => {
    const goneSince = new Map<string, number>();
    const repeat = (): void => {
      run.scheduler.after(LOOK_MS, repeat);
      noteGone(run, goneSince);
      look(run, { machine, goneSince }).catch((error: unknown) => run.scheduler.fail(error));
    };
    repeat();
  };
}

type Gone = ReadonlyMap<string, number>;

function noteGone({ world, scheduler }: RunSeen, goneSince: Map<string, number>): void {
  for (const target of world.targets()) {
    if (target.endpoint() !== undefined) goneSince.delete(target.name);
    else if (!goneSince.has(target.name)) goneSince.set(target.name, scheduler.now());
  }
}

async function look(
  { world, scheduler }: RunSeen,
  { machine, goneSince }: { readonly machine: string; readonly goneSince: Gone },
): Promise<void> {
  const endpoint = world
    .targets()
    .find(({ name }) => name === machine)
    ?.endpoint();
  if (endpoint?.admin === undefined) return;
  const { admin, clock } = endpoint;
  const context = { deadline: clock.now() + ANSWER_MS };
  const stores = await admin.stores(context).catch(() => []);
  const missed = new Set(
    [...goneSince].flatMap(([name, since]) => (scheduler.now() - since > NOTICE_MS ? name : [])),
  );
  const disks = world.disks();
  const { shards } = await readProphet(disks, await findAllDamage(disks));
  for (const { id, name } of stores.filter(({ state }) => state !== 'removed')) {
    const safety = await admin.safety(id, context).catch(() => undefined);
    if (safety === undefined || !(safety.canRestart || safety.canForget)) continue;
    const living = new Set(
      stores.flatMap((store) => (store.id === id || missed.has(store.name) ? [] : store.id)),
    );
    for (const shard of shards.values()) {
      const voters = shard.replicas.filter(({ role }) => role === 'voter');
      const isThere = voters.some(({ storeId }) => storeId === id);
      const left = voters.filter(({ storeId }) => living.has(storeId)).length;
      if (shard.id === PROPHET_SHARD || !isThere || left > voters.length / 2) continue;
      violated(
        `${name} may go although shard ${shard.id} keeps ${left} of ${voters.length} voters`,
      );
    }
  }
}
