// One scheduling round: a pure function from the cluster's state and the running operators to the
// plans to start. Policies run in order of priority: repair, drain, eviction from full disks,
// balance.

import type { ShardId } from '../../../kernel/ids.ts';
import type { Running } from '../operators/ledger.ts';
import { Ledger } from '../operators/ledger.ts';
import type { Plan } from '../operators/plan.ts';
import { LIMITS } from '../prophet-config.ts';
import type { ClusterInfo, ShardInfo } from '../view/cluster-view.ts';
import { balanceLeaders, balanceReplicas } from './balance.ts';
import { DRAIN_CHAIN, RELIEF_CHAIN } from './evict.ts';
import type { Surroundings } from './policy.ts';
import { firstPlan } from './policy.ts';
import { REPAIR_CHAIN } from './repair.ts';
import { unsoundShards } from './soundness.ts';
import { spreadReplicas } from './spread.ts';

/** These chains produce no plan for a shard that `suspectShards` leaves out. */
const SHARD_CHAINS = [REPAIR_CHAIN, DRAIN_CHAIN, RELIEF_CHAIN];
const BALANCERS = [spreadReplicas, balanceReplicas, balanceLeaders];

export function schedule(
  cluster: ClusterInfo,
  under: { readonly running: Running; readonly isCircuitOpen: boolean },
): readonly Plan[] {
  const { running, isCircuitOpen } = under;
  const surroundings = { cluster, ledger: new Ledger(cluster, running), isCircuitOpen };
  const room = LIMITS.operatorsMax - running.operators.length;
  const busy = new Set(running.operators.map((operator) => operator.plan.shardId));
  const round = new Round(surroundings, { busy, room });
  const unsound = unsoundShards(cluster);
  for (const chain of SHARD_CHAINS) {
    for (const shard of unsound) {
      if (round.isFull()) return round.plans;
      if (!round.isFree(shard)) continue;
      const plan = firstPlan(chain, shard, surroundings);
      if (plan !== undefined) round.take(plan, shard);
    }
  }
  // Do not add load to the surviving stores during a mass failure.
  if (!isCircuitOpen) balance(round, surroundings);
  return round.plans;
}

function balance(round: Round, surroundings: Surroundings): void {
  for (const balancer of BALANCERS) {
    while (!round.isFull()) {
      const plan = balancer((shard) => round.isFree(shard), surroundings);
      const shard = plan && surroundings.cluster.shards.get(plan.shardId);
      if (plan === undefined || shard === undefined) break;
      round.take(plan, shard);
    }
  }
}

/** The plans of one round: at most one per shard, up to the operator limit. */
class Round {
  readonly plans: Plan[] = [];
  readonly #surroundings: Surroundings;
  readonly #busy: Set<ShardId>;
  readonly #room: number;

  constructor(
    surroundings: Surroundings,
    limits: { readonly busy: Set<ShardId>; readonly room: number },
  ) {
    this.#surroundings = surroundings;
    this.#busy = limits.busy;
    this.#room = limits.room;
  }

  isFree(shard: ShardInfo): boolean {
    return !this.#busy.has(shard.meta.id);
  }

  isFull(): boolean {
    return this.plans.length >= this.#room;
  }

  take(plan: Plan, shard: ShardInfo): void {
    this.plans.push(plan);
    this.#busy.add(plan.shardId);
    this.#surroundings.ledger.enter(plan, shard);
  }
}
