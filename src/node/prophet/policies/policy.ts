// A policy is a pure function from a shard and the cluster's state to a plan. Policies form ordered
// chains, in which the first verdict wins.

import type { Ledger } from '../operators/ledger.ts';
import type { Plan } from '../operators/plan.ts';
import type { ClusterInfo, ShardInfo } from '../view/cluster-view.ts';

export interface PolicyContext {
  readonly cluster: ClusterInfo;
  readonly ledger: Ledger;
  /** True during a mass failure, when missing replicas are not re-replicated (lesson 13). */
  readonly isCircuitOpen: boolean;
}

/** `leave` skips the shard for the rest of the chain. Undefined defers to the next policy. */
export type Verdict = Plan | 'leave' | undefined;

export type Policy = (shard: ShardInfo, context: PolicyContext) => Verdict;

/** Runs the chain and returns the plan of its first verdict, if any. */
export function firstPlan(
  chain: readonly Policy[],
  shard: ShardInfo,
  context: PolicyContext,
): Plan | undefined {
  for (const policy of chain) {
    const verdict = policy(shard, context);
    if (verdict === 'leave') return undefined;
    if (verdict !== undefined) return verdict;
  }
  return undefined;
}
