// A placement plan for one shard, and its steps. The step order is chosen for safety: a dead voter
// is removed before its replacement is promoted, and a live voter after.

import { unreachable } from '../../../lib/kernel/assert.ts';
import type { ReplicaId, ShardId, StoreId } from '../../../lib/kernel/ids.ts';
import type { Step } from '../protocol.ts';

interface PlanBase {
  readonly shardId: ShardId;
  /** A human-readable reason, for the log. */
  readonly reason: string;
  /** True for rebalancing, which has a lower concurrency limit than repairs. */
  readonly isBalance: boolean;
}

export type Plan =
  /** Adds a replica on the store. */
  | (PlanBase & { readonly type: 'add'; readonly storeId: StoreId })
  /** Replaces a dead replica with a new one. */
  | (PlanBase & { readonly type: 'replace'; readonly deadId: ReplicaId; readonly storeId: StoreId })
  /** Replaces a dead replica with an existing learner. */
  | (PlanBase & {
      readonly type: 'succeed';
      readonly deadId: ReplicaId;
      readonly learnerId: ReplicaId;
    })
  /** Moves a live replica to another store. */
  | (PlanBase & {
      readonly type: 'move';
      readonly fromId: ReplicaId;
      readonly storeId: StoreId;
      /** The new replica becomes the leader. */
      readonly movesLeader?: boolean;
    })
  | (PlanBase & { readonly type: 'promote'; readonly replicaId: ReplicaId })
  | (PlanBase & { readonly type: 'remove'; readonly replicaId: ReplicaId })
  | (PlanBase & { readonly type: 'transfer-leader'; readonly replicaId: ReplicaId });

/** The store that the plan adds a replica to, if any. */
export function addedTo(plan: Plan): StoreId | undefined {
  return 'storeId' in plan ? plan.storeId : undefined;
}

/** The replica that the plan removes, if any. */
export function removedReplica(plan: Plan): ReplicaId | undefined {
  if (plan.type === 'replace' || plan.type === 'succeed') return plan.deadId;
  if (plan.type === 'move') return plan.fromId;
  return plan.type === 'remove' ? plan.replicaId : undefined;
}

/** The plan's steps in order. `newId` is the id of the replica that the plan adds. */
export function stepsOf(plan: Plan, newId: ReplicaId): readonly Step[] {
  switch (plan.type) {
    case 'add':
      return [
        { type: 'add-learner', replicaId: newId, storeId: plan.storeId },
        { type: 'promote', replicaId: newId },
      ];
    case 'replace':
      return [
        { type: 'add-learner', replicaId: newId, storeId: plan.storeId },
        { type: 'remove', replicaId: plan.deadId },
        { type: 'promote', replicaId: newId },
      ];
    case 'succeed':
      return [
        { type: 'remove', replicaId: plan.deadId },
        { type: 'promote', replicaId: plan.learnerId },
      ];
    case 'move':
      return [
        { type: 'add-learner', replicaId: newId, storeId: plan.storeId },
        { type: 'promote', replicaId: newId },
        ...(plan.movesLeader ? [{ type: 'transfer-leader', replicaId: newId } as const] : []),
        { type: 'remove', replicaId: plan.fromId },
      ];
    case 'promote':
      return [{ type: 'promote', replicaId: plan.replicaId }];
    case 'remove':
      return [{ type: 'remove', replicaId: plan.replicaId }];
    case 'transfer-leader':
      return [{ type: 'transfer-leader', replicaId: plan.replicaId }];
    default:
      return unreachable(plan);
  }
}
