// Evaluates an operator's progress from the reports of the shard's leader. The result is the next
// step, a reason to wait, completion or cancellation. The functions are pure: `operators.ts` holds
// the state.

import type { ReplicaId } from '../../../lib/kernel/ids.ts';
import type { Epoch, ReplicaDescriptor } from '../../core/shard/model/shard-meta.ts';
import { isNewerEpoch, replicaById, sameEpoch } from '../../core/shard/model/shard-meta.ts';
import { LIMITS } from '../prophet-config.ts';
import type { Step } from '../protocol.ts';
import type { ClusterInfo, ShardInfo } from '../view/cluster-info.ts';
import { isCaughtUp, isCorrupt, isDead, isLive, keepsQuorum } from '../view/quorum.ts';
import type { Plan } from './plan.ts';
import { addedTo } from './plan.ts';

export interface Operator {
  readonly plan: Plan;
  /** The replica that the plan adds or promotes, or NO_ID if there is none. */
  readonly newId: ReplicaId;
  readonly steps: readonly Step[];
  /** The steps that reports have confirmed. Never decreases, as replica ids are not reused. */
  readonly done: number;
  /** The shard's expected epoch, if only this operator changes it. */
  readonly epoch: Epoch;
  /** When the current step started. */
  readonly stepSince: number;
}

export type Verdict =
  | { readonly type: 'step'; readonly step: Step }
  | { readonly type: 'wait'; readonly reason: string }
  | { readonly type: 'done' }
  | { readonly type: 'cancel'; readonly reason: string };

/** Advances the operator past the steps that the shard's report shows as finished. */
export function skipFinishedSteps(operator: Operator, shard: ShardInfo, now: number): Operator {
  let current = operator;
  for (const step of operator.steps.slice(operator.done)) {
    if (!isVisible(step, shard)) break;
    const confVersion = current.epoch.confVersion + (step.type === 'transfer-leader' ? 0 : 1);
    const epoch = { ...current.epoch, confVersion };
    current = { ...current, done: current.done + 1, epoch, stepSince: now };
  }
  return current;
}

/** Decides what an operator does next. Call `skipFinishedSteps` first. */
export function evaluate(operator: Operator, shard: ShardInfo, cluster: ClusterInfo): Verdict {
  const { meta } = shard;
  const step = operator.steps[operator.done];
  if (isNewerEpoch(meta.epoch, operator.epoch))
    return cancel('The shard was split or reconfigured meanwhile');
  if (step === undefined) return { type: 'done' };
  if (!sameEpoch(meta.epoch, operator.epoch)) return wait('Waiting for a newer shard report');
  if (cluster.now - operator.stepSince > timeoutMs(step)) return cancel('Step timed out');
  const obsolete = obsoleteReason(operator, shard, cluster);
  if (obsolete !== '') return cancel(obsolete);
  if (shard.leader === undefined) return wait('Shard has no leader');
  if (step.type === 'remove') return evaluateRemoval({ operator, shard, cluster }, step);
  if (keepsQuorum(cluster, shard, step)) return { type: 'step', step };
  return wait(step.type === 'promote' ? 'Replica is not caught up' : 'Too few replicas are live');
}

function evaluateRemoval(
  at: { readonly operator: Operator; readonly shard: ShardInfo; readonly cluster: ClusterInfo },
  step: Step & { readonly type: 'remove' },
): Verdict {
  const { operator, shard, cluster } = at;
  const replacement = replicaById(shard.meta, operator.newId);
  if (replacement !== undefined && !isCaughtUp(cluster, shard, replacement)) {
    return wait('Replica is not caught up');
  }
  if (shard.leader?.replicaId !== step.replicaId) {
    return keepsQuorum(cluster, shard, step)
      ? { type: 'step', step }
      : wait('Too few replicas are live');
  }
  // A leader is never removed directly: it transfers leadership first (lesson 7).
  const next = shard.meta.replicas.find((replica) => mayLead(cluster, shard, replica));
  if (next === undefined) return wait('No other replica can lead');
  return { type: 'step', step: { type: 'transfer-leader', replicaId: next.replicaId } };
}

/** True for a caught-up voter, other than the leader, on a store that is not draining. */
function mayLead(cluster: ClusterInfo, shard: ShardInfo, replica: ReplicaDescriptor): boolean {
  return (
    replica.role === 'voter' &&
    replica.replicaId !== shard.leader?.replicaId &&
    cluster.stores.get(replica.storeId)?.state === 'serving' &&
    isCaughtUp(cluster, shard, replica)
  );
}

/** Why the plan is obsolete, or '' if it is still valid. */
function obsoleteReason(operator: Operator, shard: ShardInfo, cluster: ClusterInfo): string {
  const { plan } = operator;
  const dead = 'deadId' in plan ? replicaById(shard.meta, plan.deadId) : undefined;
  if (dead !== undefined && isLive(cluster, shard, dead)) return 'Replica is live again';
  const added = replicaById(shard.meta, operator.newId);
  if (added !== undefined && isCorrupt(cluster, shard, added)) return 'New replica is corrupt';
  const storeId = addedTo(plan);
  if (storeId === undefined) {
    // This plan promotes an existing learner, which can also be lost.
    return added !== undefined && isDead(cluster, shard, added) ? 'New replica is lost' : '';
  }
  const target = cluster.stores.get(storeId);
  const isLost = target === undefined || target.liveness === 'down';
  // Continue if the dead voter is already removed, because cancelling would leave fewer voters.
  const isLate = target?.state !== 'serving' && operator.done < 2;
  return isLost || isLate ? 'Target store is no longer available' : '';
}

function isVisible(step: Step, shard: ShardInfo): boolean {
  const replica = replicaById(shard.meta, step.replicaId);
  if (step.type === 'add-learner') return replica !== undefined;
  if (step.type === 'promote') return replica?.role === 'voter';
  if (step.type === 'remove') return replica === undefined;
  return shard.leader?.replicaId === step.replicaId;
}

/** Adding and promoting wait for a snapshot, and removing waits for the replacement's snapshot. */
function timeoutMs(step: Step): number {
  return step.type === 'transfer-leader' ? LIMITS.fastStepMs : LIMITS.slowStepMs;
}

function cancel(reason: string): Verdict {
  return { type: 'cancel', reason };
}

function wait(reason: string): Verdict {
  return { type: 'wait', reason };
}
