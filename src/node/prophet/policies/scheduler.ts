// One scheduling round: a pure function from the cluster's state and the running operators to the
// plans to start. Policies run in order of priority: repair, drain, eviction from full disks,
// balance.

import type { ShardId } from '../../../kernel/ids.ts';
import type { Running } from '../operators/ledger.ts';
import { Ledger } from '../operators/ledger.ts';
import type { Plan } from '../operators/plan.ts';
import { LIMITS } from '../prophet-config.ts';
import type { ClusterInfo, ShardInfo } from '../view/cluster-info.ts';
import { balanceLeaders, balanceReplicas } from './balance.ts';
import { DRAIN_CHAIN, FULL_DISK_CHAIN } from './evict.ts';
import type { PolicyContext } from './policy.ts';
import { candidates, firstPlan } from './policy.ts';
import { REPAIR_CHAIN, repairCandidates } from './repair.ts';
import { spreadReplicas } from './spread.ts';

const BALANCERS = [spreadReplicas, balanceReplicas, balanceLeaders];

export function schedule(
  cluster: ClusterInfo,
  under: Pick<PolicyContext, 'round' | 'isCircuitOpen'> & { readonly running: Running },
): readonly Plan[] {
  const { running, isCircuitOpen } = under;
  const context = {
    cluster,
    ledger: new Ledger(cluster, running),
    round: under.round,
    isCircuitOpen,
  };
  const slots = LIMITS.operatorsMax - running.operators.length;
  const busy = new Set(running.operators.map((operator) => operator.plan.shardId));
  const round = new Round(context, { busy, slots });
  const evicted = candidates('needs-eviction', context);
  const searches = [
    { chain: REPAIR_CHAIN, shards: repairCandidates(context) },
    { chain: DRAIN_CHAIN, shards: evicted },
    { chain: FULL_DISK_CHAIN, shards: evicted },
  ];
  for (const { chain, shards } of searches) {
    for (const shard of shards) {
      if (round.isFull()) return round.plans;
      if (!round.isFree(shard)) continue;
      const plan = firstPlan(chain, shard, context);
      if (plan !== undefined) round.take(plan, shard);
    }
  }
  // Do not add load to the surviving stores during a mass failure.
  if (!isCircuitOpen) balance(round, context);
  return round.plans;
}

function balance(round: Round, context: PolicyContext): void {
  for (const balancer of BALANCERS) {
    while (!round.isFull()) {
      const plan = balancer((shard) => round.isFree(shard), context);
      const shard = plan && context.cluster.shards.get(plan.shardId);
      if (plan === undefined || shard === undefined) break;
      round.take(plan, shard);
    }
  }
}

/** The plans of one round: at most one per shard, up to the operator limit. */
class Round {
  readonly plans: Plan[] = [];
  readonly #surroundings: PolicyContext;
  readonly #busy: Set<ShardId>;
  readonly #slots: number;

  constructor(
    context: PolicyContext,
    limits: { readonly busy: Set<ShardId>; readonly slots: number },
  ) {
    this.#surroundings = context;
    this.#busy = limits.busy;
    this.#slots = limits.slots;
  }

  isFree(shard: ShardInfo): boolean {
    return !this.#busy.has(shard.meta.id);
  }

  isFull(): boolean {
    return this.plans.length >= this.#slots;
  }

  take(plan: Plan, shard: ShardInfo): void {
    this.plans.push(plan);
    this.#busy.add(plan.shardId);
    this.#surroundings.ledger.enter(plan, shard);
  }
}
