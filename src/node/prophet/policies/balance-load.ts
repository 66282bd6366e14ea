// Balances the load of hot shards across stores (ADR 0061). A move takes only a part of the
// difference between two stores, so it lowers the sum of squares, and a steady load comes to rest.

import { replicaOn } from '../../core/shard/model/shard-meta.ts';
import { leadershipCost, replicaCost } from '../operators/load-ledger.ts';
import type { Plan } from '../operators/plan.ts';
import { LIMITS } from '../prophet-config.ts';
import type { ShardInfo, StoreInfo } from '../view/cluster-info.ts';
import { isHealthy } from '../view/quorum.ts';
import { acceptsReplica, isServing, replicaOf, takesLoad } from './placement.ts';
import type { PolicyContext } from './policy.ts';

/**
 * In reads per second. Balancing by count may raise a store's load up to this value. Balancing by
 * load relieves only stores with at least twice this value.
 */
export const LIGHT_LOAD = 250;
/** A target's load must be this far below the source's, or the move is not worthwhile. */
export const TOLERANCE_PERCENT = 20;
/** A source must be this far above the mean load, or it would only get load back later. */
const EXCESS_PERCENT = 5;
/** A move takes at most this share of the difference, so it overshoots by at most a third. */
const MOVED_SHARE_MAX = 2 / 3;
/** A smaller share gains nothing, such as a barely hot shard next to a very hot one. */
const MOVED_SHARE_MIN = 1 / 200;

/** A leadership or a replica that a store can give up, and the load that moves with it. */
interface Offer {
  readonly shard: ShardInfo;
  readonly cost: number;
  readonly accepts: (to: StoreInfo) => boolean;
}

interface Move {
  readonly shard: ShardInfo;
  readonly to: StoreInfo;
}

/** The next move that relieves a busy store, among shards without an operator. */
export function balanceLoad(
  isFree: (shard: ShardInfo) => boolean,
  context: PolicyContext,
): Plan | undefined {
  const { cluster, ledger } = context;
  const { loads } = ledger;
  if (!ledger.canBalance()) return undefined;
  const stores = [...cluster.stores.values()].filter(isServing);
  const sources = stores.map((store) => ({ store, least: loads.atLeast(store.id) }));
  const open = stores.filter(takesLoad).map((store) => ({ store, most: loads.atMost(store.id) }));
  sources.sort((a, b) => b.least - a.least);
  open.sort((a, b) => a.most - b.most);
  const mean = loads.total / stores.length;
  const sourceMin = Math.max(2 * LIGHT_LOAD, (1 + EXCESS_PERCENT / 100) * mean);
  let examined = 0;
  for (const { store: from, least: load } of sources) {
    if (load < sourceMin || examined >= LIMITS.shardsPerSearch) break;
    const targetMax = load - (load * TOLERANCE_PERCENT) / 100;
    const targets = open.filter(({ most }) => most <= targetMax).map(({ store }) => store);
    if (targets.length === 0) break;
    const shards = loads.hotOn(from.id).filter((one) => isFree(one) && isHealthy(cluster, one));
    examined += shards.length;
    const plan = relieve({ from, shards, targets }, context);
    if (plan !== undefined) return plan;
  }
  return undefined;
}

interface Relief {
  readonly from: StoreInfo;
  readonly shards: readonly ShardInfo[];
  /** In ascending order of load. */
  readonly targets: readonly StoreInfo[];
}

/** Prefers a leader transfer, which copies no data. */
function relieve(relief: Relief, context: PolicyContext): Plan | undefined {
  const { from, shards } = relief;
  const { ledger } = context;
  const isLeader = (shard: ShardInfo): boolean => shard.leader?.storeId === from.id;
  const leaderships = shards.filter(isLeader).map((shard): Offer => {
    const accepts = (to: StoreInfo): boolean => replicaOn(shard.meta, to.id) !== undefined;
    return { shard, cost: leadershipCost(shard), accepts };
  });
  const replicas = (): readonly Offer[] =>
    shards.map((shard) => {
      const mayHold = acceptsReplica({ shard, from }, context);
      const cost = replicaCost(shard, isLeader(shard) ? 'leader' : 'follower');
      return { shard, cost, accepts: (to) => ledger.canReceive(to.id) && mayHold(to) };
    });
  const move = bestMove(leaderships, relief, context) ?? bestMove(replicas(), relief, context);
  if (move === undefined) return undefined;
  const { shard, to } = move;
  const [before, after] = [from, to].map(({ id }) => Math.round(ledger.loads.of(id)));
  const reason = `Store ${from.id} has a load of ${before}, store ${to.id} of ${after}`;
  const common = { shardId: shard.meta.id, reason, isBalance: true };
  const follower = replicaOn(shard.meta, to.id);
  if (follower !== undefined)
    return { ...common, type: 'transfer-leader', replicaId: follower.replicaId };
  const fromId = replicaOf(shard, from).replicaId;
  return { ...common, type: 'move', fromId, storeId: to.id, movesLeader: isLeader(shard) };
}

/** Returns the move that most lowers the sum of the squares of the stores' loads. */
function bestMove(
  offers: readonly Offer[],
  { from, targets }: Relief,
  { ledger: { loads } }: PolicyContext,
): Move | undefined {
  let best: Move | undefined;
  let bestGain = 0;
  for (const { shard, cost, accepts } of offers) {
    const to = targets.find(accepts);
    if (to === undefined) continue;
    const difference = loads.atLeast(from.id) - loads.atMost(to.id);
    const gain = cost * (difference - cost);
    const share = cost / difference;
    if (share < MOVED_SHARE_MIN || share > MOVED_SHARE_MAX || gain <= bestGain) continue;
    best = { shard, to };
    bestGain = gain;
  }
  return best;
}
