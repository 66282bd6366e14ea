// The fixture of the hibernation tests.

import assert from 'node:assert/strict';
import type { Replica } from '../../../src/node/core/shard/replica.ts';
import { createShards } from './many-shards.ts';
import { StoreCluster } from './store-cluster.ts';

export const MINUTE_MS = 60_000;
/** One or two elections, which is the failover time of a shard that is awake. */
export const FAIL_OVER_MS = 5_000;

/** Three stores whose shards all hibernate. */
export async function hibernatingCluster(shards: number): Promise<StoreCluster> {
  const cluster = new StoreCluster();
  for (const storeId of [1, 2, 3]) await cluster.add(storeId);
  await createShards(cluster, shards);
  await untilHibernating(cluster);
  return cluster;
}

export async function untilHibernating(cluster: StoreCluster): Promise<void> {
  for (let second = 0; awakeIn(cluster).length > 0; second += 1) {
    assert.ok(second < 30, `${awakeIn(cluster).length} replicas do not hibernate`);
    await cluster.run(1_000);
  }
}

export function awakeIn(cluster: StoreCluster): Replica[] {
  const replicas = [...cluster.nodes.values()].flatMap(({ store }) =>
    store.shards().flatMap(({ meta }) => store.replica(meta.id) ?? []),
  );
  return replicas.filter((replica) => !replica.isHibernating);
}

/** Simulated milliseconds until a store other than this one leads the shard. */
export async function replacedAfter(
  cluster: StoreCluster,
  shardId: number,
  old: number,
): Promise<number> {
  const begun = cluster.scheduler.now();
  const others = [...cluster.nodes.values()].filter(({ storeId }) => storeId !== old);
  const isLed = (): boolean => others.some(({ store }) => store.shard(shardId)?.isLeader === true);
  while (!isLed() && cluster.scheduler.now() - begun < 2 * MINUTE_MS) await cluster.run(50);
  return cluster.scheduler.now() - begun;
}
