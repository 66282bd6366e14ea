// One scheduling round: a pure function from the cluster's state and the running operators to the
// plans to start. Policies run in order of priority: repair, drain, eviction from full disks and
// from slow stores, balance.

import type { Running } from '../operators/ledger.ts';
import { Ledger } from '../operators/ledger.ts';
import type { Plan } from '../operators/plan.ts';
import { LIMITS } from '../prophet-config.ts';
import type { ClusterInfo, ShardInfo } from '../view/cluster-info.ts';
import { balanceLeaders, balanceReplicas } from './balance.ts';
import { balanceLoad } from './balance-load.ts';
import { balanceSpace } from './balance-space.ts';
import { DRAIN_CHAIN, FULL_DISK_CHAIN, SLOW_STORE_CHAIN } from './evict.ts';
import type { PolicyContext } from './policy.ts';
import { candidates, firstPlan } from './policy.ts';
import { REPAIR_CHAIN, repairCandidates } from './repair.ts';
import { spreadReplicas } from './spread.ts';

const BALANCERS = [spreadReplicas, balanceSpace, balanceLoad, balanceReplicas, balanceLeaders];

export function schedule(
  cluster: ClusterInfo,
  under: Pick<PolicyContext, 'round' | 'isCircuitOpen'> & { readonly running: Running },
): readonly Plan[] {
  const { running, round, isCircuitOpen } = under;
  const context = { cluster, ledger: new Ledger(cluster, running), round, isCircuitOpen };
  // A round starts at most one plan per shard, up to the operator limit.
  const plans: Plan[] = [];
  const busy = new Set(running.operators.map((operator) => operator.plan.shardId));
  const isFree = (shard: ShardInfo): boolean => !busy.has(shard.meta.id);
  const isFull = (): boolean => plans.length + running.operators.length >= LIMITS.operatorsMax;
  const take = (plan: Plan, shard: ShardInfo): void => {
    plans.push(plan);
    busy.add(plan.shardId);
    context.ledger.enter(plan, shard);
  };
  const evicted = candidates('needs-eviction', context);
  const searches = [
    { chain: REPAIR_CHAIN, shards: repairCandidates(context) },
    { chain: DRAIN_CHAIN, shards: evicted },
    { chain: FULL_DISK_CHAIN, shards: evicted },
    { chain: SLOW_STORE_CHAIN, shards: evicted },
  ];
  for (const { chain, shards } of searches) {
    for (const shard of shards) {
      if (isFull()) return plans;
      if (!isFree(shard)) continue;
      const plan = firstPlan(chain, shard, context);
      if (plan !== undefined) take(plan, shard);
    }
  }
  // Do not add load to the surviving stores during a mass failure.
  if (isCircuitOpen) return plans;
  for (const balancer of BALANCERS) {
    while (!isFull()) {
      const plan = balancer(isFree, context);
      const shard = plan && cluster.shards.get(plan.shardId);
      if (plan === undefined || shard === undefined) break;
      take(plan, shard);
    }
  }
  return plans;
}
