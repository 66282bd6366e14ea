// Moves a replica out of a zone or host that it shares with another replica of its shard, to one
// that has none. This is needed because labels can change, and because the first shards may be
// created before all zones have joined. Only healthy shards move, and each move reduces the number
// of co-located pairs. Balancing never creates such a pair, so replicas do not oscillate.

import type { Plan } from '../operators/plan.ts';
import type { ClusterInfo, ShardInfo } from '../view/cluster-info.ts';
import { isHealthy } from '../view/quorum.ts';
import { chooseStore, isOpen } from './placement.ts';
import { candidates, type PolicyContext } from './policy.ts';
import { compareSiblings, countSiblings, type Place, placesOf } from './siblings.ts';

/** The next move that improves the spread of a shard without an operator, if there is one. */
export function spreadReplicas(
  isFree: (shard: ShardInfo) => boolean,
  context: PolicyContext,
): Plan | undefined {
  const { cluster, ledger } = context;
  if (!ledger.canBalance()) return undefined;
  const open = [...cluster.stores.values()].filter(
    (store) => isOpen(store) && ledger.canReceive(store.id),
  );
  const free = { zones: namesOf(open, 'zone'), hosts: namesOf(open, 'host') };
  if (free.zones.length + free.hosts.length === 0) return undefined;
  for (const shard of candidates('colocated', context)) {
    const places = placesOf(cluster, shard);
    const mayGain = canSpread(places, 'zone', free.zones) || canSpread(places, 'host', free.hosts);
    if (!mayGain || !isFree(shard) || !isHealthy(cluster, shard)) continue;
    const plan = planFor(shard, context);
    if (plan !== undefined) return plan;
  }
  return undefined;
}

/** True if two replicas share a location and another location has none. */
function canSpread(places: readonly Place[], kind: keyof Place, free: readonly string[]): boolean {
  const isIn = (name: string): boolean => places.some((place) => place[kind] === name);
  const hasTwins = places.some(
    ({ [kind]: name }, at) => name !== '' && places.findIndex((one) => one[kind] === name) < at,
  );
  return hasTwins && !free.every(isIn);
}

function namesOf(places: readonly Place[], kind: keyof Place): readonly string[] {
  return [...new Set(places.map((place) => place[kind]))].filter((name) => name !== '');
}

function planFor(shard: ShardInfo, context: PolicyContext): Plan | undefined {
  const { cluster } = context;
  for (const { replicaId, from } of crowdedFirst(cluster, shard)) {
    const to = chooseStore(shard, context, replicaId);
    if (to === undefined) return undefined;
    const others = placesOf(cluster, shard, replicaId);
    const before = countSiblings(from, others);
    const after = countSiblings(to, others);
    if (compareSiblings(after, before) >= 0) continue;
    const kind = after.zone < before.zone ? 'zone' : 'host';
    // The location of a store without this label is unknown.
    if (to[kind] === '') continue;
    return {
      type: 'move',
      shardId: shard.meta.id,
      fromId: replicaId,
      storeId: to.id,
      reason: `Two replicas are in ${kind} ${from[kind]}, and none in ${to[kind]}`,
      isBalance: true,
    };
  }
  return undefined;
}

/** Sorts the most co-located replicas first. On a tie the leader is last: it needs a transfer. */
function crowdedFirst(cluster: ClusterInfo, shard: ShardInfo) {
  return shard.meta.replicas
    .flatMap(({ replicaId, storeId }) => {
      const from = cluster.stores.get(storeId);
      if (from === undefined) return [];
      const siblings = countSiblings(from, placesOf(cluster, shard, replicaId));
      return [{ replicaId, from, siblings, isLeader: shard.leader?.replicaId === replicaId }];
    })
    .sort(
      (a, b) => compareSiblings(b.siblings, a.siblings) || Number(a.isLeader) - Number(b.isLeader),
    );
}
