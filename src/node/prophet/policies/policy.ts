// A policy is a pure function from a shard and the cluster's state to a plan. Policies form ordered
// chains, in which the first verdict wins.

import type { Ledger } from '../operators/ledger.ts';
import type { Plan } from '../operators/plan.ts';
import { LIMITS } from '../prophet-config.ts';
import {
  type ClusterInfo,
  type ShardCondition,
  type ShardInfo,
  shardsOf,
} from '../view/cluster-info.ts';

export interface PolicyContext {
  readonly cluster: ClusterInfo;
  readonly ledger: Ledger;
  /** Counts the scheduling rounds. It selects the window of shards that a search examines. */
  readonly round: number;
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

/** This round's window of the shards in a condition. */
export function candidates(
  condition: ShardCondition,
  { cluster, round }: PolicyContext,
): readonly ShardInfo[] {
  const all = cluster.shards.inCondition(condition);
  return shardsOf(cluster, all.window({ round, size: LIMITS.shardsPerSearch }));
}
