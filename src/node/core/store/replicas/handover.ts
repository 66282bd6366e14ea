// Moves the leaderships of a store to other stores, before a shutdown or when its disk is full.

import { sleep } from '../../../../lib/kernel/clock.ts';
import type { ReplicaId } from '../../../../lib/kernel/ids.ts';
import type { ProgressStatus } from '../../raft/raft.ts';
import { replicaById } from '../../shard/model/shard-meta.ts';
import type { Replica } from '../../shard/replica.ts';
import type { StoreContext } from '../store-context.ts';

type HandoverOptions = Pick<StoreContext, 'host' | 'clock' | 'enqueue'>;

const STEP_MS = 25;
/** A handover gives up after this long without progress, which allows for a second transfer. */
const STALLED_MS = 1500;
const SHUTDOWN_MS_MAX = 10_000;
/** Limits concurrent transfers: each blocks writes, and thousands of elections would be slow. */
const TRANSFERS_MAX = 128;

/**
 * Makes all replicas avoid leadership, and transfers until the store leads no shard that another
 * store could lead. That includes leaderships won in the meantime, such as after a split.
 */
export async function handOverForShutdown(options: HandoverOptions): Promise<void> {
  const { host, clock } = options;
  const startedAt = clock.now();
  let fewest = { count: Number.POSITIVE_INFINITY, at: startedAt };
  for (;;) {
    const replicas = [...host.all()];
    for (const replica of replicas) replica.prepareStop();
    const leaders = replicas.filter((replica) => successorsOf(replica).length > 0);
    const count = leaders.length + replicas.filter((replica) => replica.isCandidate).length;
    const now = clock.now();
    if (count < fewest.count) fewest = { count, at: now };
    if (count === 0 || now - fewest.at >= STALLED_MS || now - startedAt >= SHUTDOWN_MS_MAX) return;
    let transfers = leaders.filter((leader) => leader.isTransferring).length;
    for (const leader of leaders) {
      if (transfers >= TRANSFERS_MAX) break;
      if (!leader.isTransferring && transfer(leader, options)) transfers += 1;
    }
    await sleep(clock, STEP_MS);
  }
}

/** Transfers each leadership once, so that full stores do not pass it around. */
export async function handOverOnce(options: HandoverOptions): Promise<void> {
  const { clock } = options;
  const deadline = clock.now() + STALLED_MS;
  const leaders = transferLeaders(options);
  while (leaders.some((leader) => leader.isLeader) && clock.now() < deadline) {
    await sleep(clock, STEP_MS);
  }
}

/** Starts a transfer from every local leader to its best follower. Returns those leaders. */
export function transferLeaders(options: HandoverOptions): readonly Replica[] {
  return [...options.host.all()].filter((replica) => transfer(replica, options));
}

/** The available voter that has applied the most. Undefined unless the replica leads. */
export function bestFollower(replica: Replica): ReplicaId | undefined {
  const [best] = successorsOf(replica).sort(([, a], [, b]) => b.applied - a.applied);
  // A new leader does not know yet which of its followers are up.
  return best !== undefined && best[1].match > 0 ? best[0] : undefined;
}

function transfer(replica: Replica, { enqueue }: HandoverOptions): boolean {
  const to = bestFollower(replica);
  if (to === undefined || !replica.transferLeader(to)) return false;
  enqueue(replica);
  return true;
}

function successorsOf(replica: Replica): [ReplicaId, ProgressStatus][] {
  if (!replica.isLeader) return [];
  return [...(replica.status().progress ?? [])].filter(
    ([id, { isAvailable }]) => isAvailable && replicaById(replica.meta, id)?.role === 'voter',
  );
}
