// Projects each store's work after all running operators have finished (operator influence in
// TiKV's PD). Each new plan is added immediately, so the next plan of the same round accounts for
// it. Otherwise every shard in a round would choose the same least loaded store.

import type { StoreId } from '../../../lib/kernel/ids.ts';
import { replicaById } from '../../core/shard/model/shard-meta.ts';
import { LIMITS } from '../prophet-config.ts';
import type { ClusterInfo, ShardInfo } from '../view/cluster-info.ts';
import type { LoadHistory } from './load-history.ts';
import { LoadLedger } from './load-ledger.ts';
import type { Operator } from './operator-progress.ts';
import type { Plan } from './plan.ts';
import { addedTo, removedReplica } from './plan.ts';

/** The work in progress at the start of a scheduling round. */
export interface Running {
  readonly operators: readonly Operator[];
  readonly addBytesPerStore: ReadonlyMap<StoreId, number>;
  /** A store that was assigned this many bytes in the last minute gets no new replicas. */
  readonly addBytesMax: number;
  /** If absent, the scheduler does not balance by load. */
  readonly loadHistory?: LoadHistory;
}

/** The assumed size of a snapshot that no operator requested. Deliberately large. */
const REPORTED_COPY_BYTES = LIMITS.copyBytesPerStore / 2;

export class Ledger {
  readonly loads: LoadLedger;
  readonly #replicas = new Map<StoreId, number>();
  readonly #leaders = new Map<StoreId, number>();
  /** The memory of the present and planned replicas, and of those among them that will leave. */
  readonly #memory = new Map<StoreId, number>();
  readonly #leaving = new Map<StoreId, number>();
  /** Snapshot bytes in flight to and from each store. */
  readonly #receiving = new Map<StoreId, number>();
  readonly #sending = new Map<StoreId, number>();
  /** The number of planned snapshots to and from each store. */
  readonly #copiesTo = new Map<StoreId, number>();
  readonly #copiesFrom = new Map<StoreId, number>();
  /** Bytes assigned to each store in the last minute. */
  readonly #adds: Map<StoreId, number>;
  readonly #addBytesMax: number;
  #balancing = 0;

  constructor(cluster: ClusterInfo, running: Running) {
    this.loads = new LoadLedger(cluster, running.loadHistory);
    this.#adds = new Map(running.addBytesPerStore);
    this.#addBytesMax = running.addBytesMax;
    for (const { id, memoryBytes } of cluster.stores.values()) {
      this.#memory.set(id, memoryBytes);
      this.#replicas.set(id, cluster.shards.heldBy(id).size);
      this.#leaders.set(id, cluster.shards.ledBy(id).size);
    }
    for (const { plan, newId } of running.operators) {
      const shard = cluster.shards.get(plan.shardId);
      if (shard === undefined) continue;
      const added = replicaById(shard.meta, newId);
      this.#enter(plan, shard, { isAdded: added !== undefined, isVoter: added?.role === 'voter' });
    }
    // The stores' own counts include snapshots that no operator of this leader requested.
    for (const { id, snapshotsReceiving, snapshotsSending } of cluster.stores.values()) {
      change(this.#receiving, id, unplannedBytes(snapshotsReceiving, this.#copiesTo.get(id)));
      change(this.#sending, id, unplannedBytes(snapshotsSending, this.#copiesFrom.get(id)));
    }
  }

  /** Adds a new plan of this round. */
  enter(plan: Plan, shard: ShardInfo): void {
    this.#enter(plan, shard, { isAdded: false, isVoter: false });
    const storeId = addedTo(plan);
    if (storeId !== undefined) change(this.#adds, storeId, copyBytes(shard));
  }

  replicas(storeId: StoreId): number {
    return this.#replicas.get(storeId) ?? 0;
  }

  leaders(storeId: StoreId): number {
    return this.#leaders.get(storeId) ?? 0;
  }

  /** The projected memory use. It may be too high if a report already includes a new replica. */
  memoryBytes(storeId: StoreId): number {
    return this.#memory.get(storeId) ?? 0;
  }

  leavingMemoryBytes(storeId: StoreId): number {
    return this.#leaving.get(storeId) ?? 0;
  }

  canBalance(): boolean {
    return this.#balancing < LIMITS.balanceOperatorsMax;
  }

  canSend(storeId: StoreId): boolean {
    return (this.#sending.get(storeId) ?? 0) < LIMITS.copyBytesPerStore;
  }

  canReceive(storeId: StoreId): boolean {
    const isFree = (this.#receiving.get(storeId) ?? 0) < LIMITS.copyBytesPerStore;
    return isFree && (this.#adds.get(storeId) ?? 0) < this.#addBytesMax;
  }

  #enter(
    plan: Plan,
    shard: ShardInfo,
    seen: { readonly isAdded: boolean; readonly isVoter: boolean },
  ): void {
    const target = addedTo(plan);
    if (target !== undefined && !seen.isAdded) change(this.#replicas, target, 1);
    if (target !== undefined) change(this.#memory, target, shard.memoryBytes);
    if (target !== undefined && !seen.isVoter) {
      change(this.#receiving, target, copyBytes(shard));
      change(this.#copiesTo, target, 1);
      if (shard.leader !== undefined) {
        change(this.#copiesFrom, shard.leader.storeId, 1);
        change(this.#sending, shard.leader.storeId, copyBytes(shard));
      }
    }
    const goneId = removedReplica(plan);
    const gone = goneId === undefined ? undefined : replicaById(shard.meta, goneId);
    if (gone !== undefined) {
      change(this.#replicas, gone.storeId, -1);
      change(this.#leaving, gone.storeId, shard.memoryBytes);
    }
    this.loads.enter(plan, shard);
    if (plan.isBalance) this.#balancing += 1;
    if (plan.type === 'transfer-leader') this.#moveLeader(plan, shard);
  }

  #moveLeader(plan: Plan & { readonly type: 'transfer-leader' }, shard: ShardInfo): void {
    const next = replicaById(shard.meta, plan.replicaId);
    if (next === undefined || shard.leader === undefined) return;
    change(this.#leaders, shard.leader.storeId, -1);
    change(this.#leaders, next.storeId, 1);
  }
}

/** The size that a copy of the shard counts against the limits. */
export function copyBytes(shard: ShardInfo): number {
  return Math.max(shard.sizeBytes, LIMITS.copyBytesMin);
}

function change(counts: Map<StoreId, number>, storeId: StoreId, by: number): void {
  counts.set(storeId, (counts.get(storeId) ?? 0) + by);
}

/**
 * Estimates the bytes of the snapshots that no operator requested. This is a lower bound, because a
 * planned snapshot may not have started yet. The stores enforce the hard limit themselves.
 */
function unplannedBytes(reported: number, planned = 0): number {
  return Math.max(0, reported - planned) * REPORTED_COPY_BYTES;
}
