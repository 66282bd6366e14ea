// The running operators, at most one per shard. As in TiKV's PD, an operator is a sequence of steps
// that changes one shard's placement. The table is volatile: a new Prophet leader starts with none
// and detects unfinished work in the shards themselves, such as an extra learner or a missing
// voter. Losing the table therefore costs only time.

import { assert } from '../../../lib/kernel/assert.ts';
import type { ReplicaId, ShardId, StoreId } from '../../../lib/kernel/ids.ts';
import { NO_ID } from '../../../lib/kernel/ids.ts';
import type { Logger, Metrics, Observer } from '../../../lib/kernel/observer.ts';
import { LIMITS } from '../prophet-config.ts';
import type { ShardStep } from '../protocol.ts';
import type { ClusterInfo, ShardInfo } from '../view/cluster-info.ts';
import { copyBytes } from './ledger.ts';
import type { Operator } from './operator-progress.ts';
import { evaluate, skipFinishedSteps } from './operator-progress.ts';
import type { Plan } from './plan.ts';
import { addedTo, stepsOf } from './plan.ts';

const MINUTE_MS = 60_000;

interface Addition {
  readonly at: number;
  readonly bytes: number;
}

export interface OperatorListener {
  operationStarted(plan: Plan, shard: ShardInfo): void;
  /** `failure` is why the operation was cancelled, or '' if it finished. */
  operationEnded(plan: Plan, failure: string): void;
}

export class Operators {
  readonly #listener: OperatorListener | undefined;
  readonly #log: Logger;
  readonly #metrics: Metrics;
  readonly #operators = new Map<ShardId, Operator>();
  /** Each operator's current step, and the store of the shard leader that must execute it. */
  readonly #steps = new Map<ShardId, { readonly storeId: StoreId; readonly step: ShardStep }>();
  /** The replicas assigned to each store in the last minute. */
  readonly #adds = new Map<StoreId, readonly Addition[]>();

  constructor({ log, metrics }: Observer, listener?: OperatorListener) {
    this.#listener = listener;
    this.#log = log;
    this.#metrics = metrics;
  }

  get size(): number {
    return this.#operators.size;
  }

  all(): readonly Operator[] {
    return [...this.#operators.values()];
  }

  /** Starts an operator. `unusedId` becomes the id of the new replica, if the plan adds one. */
  start(
    plan: Plan,
    at: { readonly unusedId: ReplicaId; readonly shard: ShardInfo; readonly now: number },
  ): void {
    assert(
      !this.#operators.has(plan.shardId),
      () => `Shard ${plan.shardId} already has an operator`,
    );
    assert(this.#operators.size < LIMITS.operatorsMax, 'Too many concurrent operators');
    const storeId = addedTo(plan);
    const newId = storeId === undefined ? promotedBy(plan) : at.unusedId;
    this.#operators.set(plan.shardId, {
      plan,
      newId,
      steps: stepsOf(plan, newId),
      done: 0,
      epoch: at.shard.meta.epoch,
      stepSince: at.now,
    });
    if (storeId !== undefined) {
      const addition = { at: at.now, bytes: copyBytes(at.shard) };
      this.#adds.set(storeId, [...this.#recentAdds(storeId, at.now), addition]);
    }
    this.#log.info(
      { shard: plan.shardId, plan: plan.type, reason: plan.reason },
      'Placement operation started',
    );
    this.#listener?.operationStarted(plan, at.shard);
  }

  /** Re-evaluates the shards' operators, removes the finished ones and computes the next steps. */
  advance(cluster: ClusterInfo, shardIds: Iterable<ShardId> = this.#operators.keys()): void {
    for (const shardId of shardIds) {
      const operator = this.#operators.get(shardId);
      if (operator === undefined) continue;
      this.#steps.delete(shardId);
      const shard = cluster.shards.get(shardId);
      if (shard === undefined) this.#end(operator.plan, 'The shard no longer exists');
      else this.#advanceOne(skipFinishedSteps(operator, shard, cluster.now), shard, cluster);
    }
  }

  /** The steps for the shards that this store leads. */
  stepsFor(storeId: StoreId): readonly ShardStep[] {
    return [...this.#steps.values()]
      .filter((entry) => entry.storeId === storeId)
      .map((entry) => entry.step);
  }

  /** The bytes of new replicas assigned to each store in the last minute, for the rate limit. */
  addBytesPerStore(now: number): ReadonlyMap<StoreId, number> {
    const sums = new Map<StoreId, number>();
    for (const storeId of this.#adds.keys()) {
      const recent = this.#recentAdds(storeId, now);
      this.#adds.set(storeId, recent);
      sums.set(
        storeId,
        recent.reduce((sum, { bytes }) => sum + bytes, 0),
      );
    }
    return sums;
  }

  #advanceOne(operator: Operator, shard: ShardInfo, cluster: ClusterInfo): void {
    const shardId = shard.meta.id;
    const verdict = evaluate(operator, shard, cluster);
    if (verdict.type === 'done' || verdict.type === 'cancel') {
      this.#end(operator.plan, verdict.type === 'done' ? '' : verdict.reason);
      return;
    }
    this.#operators.set(shardId, operator);
    if (verdict.type === 'wait' || shard.leader === undefined) return;
    const step = { shardId, epoch: shard.meta.epoch, step: verdict.step };
    this.#steps.set(shardId, { storeId: shard.leader.storeId, step });
  }

  /** `reason` is why the operation is cancelled, or '' if it has finished. */
  #end(plan: Plan, reason: string): void {
    const { shardId: shard, type } = plan;
    this.#operators.delete(shard);
    const result = reason === '' ? 'finished' : 'cancelled';
    this.#metrics.count('matrixkv_prophet_operations_total', 1, { kind: type, result });
    if (reason === '') this.#log.info({ shard, plan: type }, 'Placement operation finished');
    else this.#log.warn({ shard, plan: type, reason }, 'Placement operation cancelled');
    this.#listener?.operationEnded(plan, reason);
  }

  #recentAdds(storeId: StoreId, now: number): readonly Addition[] {
    return (this.#adds.get(storeId) ?? []).filter(({ at }) => now - at < MINUTE_MS);
  }
}

function promotedBy(plan: Plan): ReplicaId {
  if (plan.type === 'succeed') return plan.learnerId;
  return plan.type === 'promote' ? plan.replicaId : NO_ID;
}
