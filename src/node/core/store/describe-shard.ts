// Builds the `LocalShard` description of a replica.

import { NO_ID, type ReplicaId } from '../../../lib/kernel/ids.ts';
import type { Replica } from '../shard/replica.ts';
import type { LocalShard, ReplicaHealth } from './local-store.ts';

export interface DescribeOptions {
  readonly now: number;
  /** When the last message from a replica arrived, on the node's clock. */
  readonly lastContactAt: (replicaId: ReplicaId) => number | undefined;
}

/** A follower is reported as down after this long without contact: several lost heartbeats. */
const DOWN_AFTER_MS = 2000;

export function describeShard(replica: Replica, options: DescribeOptions): LocalShard {
  return {
    meta: replica.meta,
    replicaId: replica.replicaId,
    term: replica.term,
    isLeader: replica.isLeader,
    leaderReplicaId: replica.leader,
    leaderlessMs: replica.leader === NO_ID ? replica.leaderlessMs : 0,
    sizeBytes: replica.sizeBytes,
    keys: replica.machine.counters?.keys ?? 0,
    memoryBytes: replica.machine.memoryBytes,
    quotaBytes: replica.machine.quotaBytes,
    health: replica.isLeader ? healthOf(replica, options) : [],
  };
}

function healthOf(replica: Replica, { now, lastContactAt }: DescribeOptions): ReplicaHealth[] {
  const status = replica.status();
  return replica.meta.replicas
    .filter(({ replicaId }) => replicaId !== replica.replicaId)
    .map(({ replicaId }) => {
      // Followers respond only to the leader, so count from the start of this leadership at most.
      const idleMs = now - Math.max(lastContactAt(replicaId) ?? 0, replica.leaderSince);
      const isCaughtUp = status.progress?.get(replicaId)?.isCaughtUp === true;
      return { replicaId, downMs: idleMs > DOWN_AFTER_MS ? idleMs : 0, isPending: !isCaughtUp };
    });
}
