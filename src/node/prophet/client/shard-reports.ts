// Selects the shard reports for a heartbeat. Of the shards that this store leads, a heartbeat
// includes those that changed since Prophet last acknowledged them. It periodically includes all of
// them, so that stale information does not persist.
//
// Invariant: a shard counts as reported only after Prophet has acknowledged the report, and only
// until Prophet's leader changes.

import type { ShardId } from '../../../lib/kernel/ids.ts';
import { sameEpoch } from '../../core/shard/model/shard-meta.ts';
import type { LocalShard, ReplicaHealth } from '../../core/store/local-store.ts';
import type { ShardReport } from '../protocol.ts';

export interface ReportBatch {
  readonly reports: readonly ShardReport[];
  /** True if the batch includes every shard that this store leads. */
  readonly isComplete: boolean;
  /** The shard states to record as reported once Prophet acknowledges the batch. */
  readonly shards: readonly LocalShard[];
}

/** Memory growth of this size is reported at once, because Prophet places shards by memory. */
const MEMORY_STEP_BYTES = 1024 * 1024;

export class ShardReports {
  readonly #completeEveryMs: number;
  /**
   * The last acknowledged state of each shard. Shards that this store no longer leads remain until
   * the next complete batch.
   */
  readonly #reported = new Map<ShardId, LocalShard>();
  #completedAt = Number.NEGATIVE_INFINITY;

  constructor(options: { readonly completeEveryMs: number }) {
    this.#completeEveryMs = options.completeEveryMs;
  }

  next(shards: readonly LocalShard[], now: number): ReportBatch {
    const isComplete = now - this.#completedAt >= this.#completeEveryMs;
    const due = shards.filter((shard) => shard.isLeader && (isComplete || this.#hasChanged(shard)));
    // Until Prophet responds, it is unknown which report it received last.
    for (const { meta } of due) this.#reported.delete(meta.id);
    return { reports: due.map(reportOf), isComplete, shards: due };
  }

  /** Records that Prophet acknowledged the batch. */
  taken({ shards, isComplete }: ReportBatch, now: number): void {
    if (isComplete) {
      this.#reported.clear();
      this.#completedAt = now;
    }
    for (const shard of shards) this.#reported.set(shard.meta.id, shard);
  }

  /** Reports all shards again. Called when Prophet has a new leader, which has no reports yet. */
  forget(): void {
    this.#reported.clear();
    this.#completedAt = Number.NEGATIVE_INFINITY;
  }

  /** Size changes do not count: only complete batches report them. */
  #hasChanged(shard: LocalShard): boolean {
    // Unhealthy replicas are reported every time, because their downtime matters.
    if (hasUnhealthyReplica(shard)) return true;
    const reported = this.#reported.get(shard.meta.id);
    // A hibernating shard is the same object on every call.
    if (reported === undefined || reported === shard) return reported === undefined;
    const isSame = reported.term === shard.term && sameEpoch(reported.meta.epoch, shard.meta.epoch);
    if (shard.quotaBytes !== reported.quotaBytes) return true;
    const grownBytes = (shard.memoryBytes ?? 0) - (reported.memoryBytes ?? 0);
    return !isSame || grownBytes >= MEMORY_STEP_BYTES || hasUnhealthyReplica(reported);
  }
}

function hasUnhealthyReplica({ health }: LocalShard): boolean {
  return health.some(isUnhealthy);
}

function isUnhealthy({ downMs, isPending }: ReplicaHealth): boolean {
  return downMs > 0 || isPending;
}

function reportOf(shard: LocalShard): ShardReport {
  return {
    shard: shard.meta,
    term: shard.term,
    leaderReplicaId: shard.replicaId,
    // Replicas that are not listed are responsive and caught up.
    health: shard.health.filter(isUnhealthy).map(({ replicaId, downMs, isPending }) => ({
      replicaId,
      // Round up, so that a replica with any downtime does not look healthy.
      downSeconds: Math.ceil(downMs / 1000),
      isPending,
    })),
    sizeBytes: shard.sizeBytes,
    keys: shard.keys,
    ...(shard.memoryBytes !== undefined && { memoryBytes: shard.memoryBytes }),
    ...(shard.quotaBytes !== undefined && { quotaBytes: shard.quotaBytes }),
  };
}
