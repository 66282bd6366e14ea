// Admission control for writes on the leader, before they are queued. A full disk rejects new data
// to keep space for the operations that free it: deletes, compactions and replica moves (lesson
// 16). A rejected write has no effect.

import {
  type DiskLevel,
  rejectsWrites,
  type SpaceAccount,
} from '../../../../lib/kernel/cluster/disk-level.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { StoreId } from '../../../../lib/kernel/ids.ts';
import type { ReplicaDescriptor } from '../../shard/model/shard-meta.ts';
import type { Replica } from '../../shard/replica.ts';
import type { ReplicaHealth } from '../local-store.ts';
import type { StoreContext } from '../store-context.ts';

export interface DiskAdmissionOptions extends Pick<StoreContext, 'clock' | 'observer' | 'storeId'> {
  readonly space: SpaceAccount;
  /** The health of the leader's followers. */
  readonly health: (leader: Replica) => readonly ReplicaHealth[];
}

/**
 * How long Prophet's list of full stores stays valid if heartbeats stop refreshing it. Expiry is
 * safe because a full follower protects itself, while a stale entry could block writes needlessly.
 */
const FULL_STORES_TTL_MS = 10_000;
const RETRY_AFTER_MS = 1000;
/** The retry delay while writes in flight hold the space. They reach the disk in a few turns. */
const RESERVED_RETRY_AFTER_MS = 50;

export class DiskAdmission {
  readonly #options: DiskAdmissionOptions;
  #ownDisk: DiskLevel = 'roomy';
  #isOutOfSpace = false;
  #fullStores: ReadonlySet<StoreId> = new Set();
  #fullStoresAt = Number.NEGATIVE_INFINITY;

  constructor(options: DiskAdmissionOptions) {
    this.#options = options;
  }

  ownDisk(level: DiskLevel): void {
    this.#ownDisk = level;
  }

  /** Sets whether the local disk lacks the space even for deletes. */
  outOfSpace(isOut: boolean): void {
    this.#isOutOfSpace = isOut;
  }

  /** True if the local disk accepts no new data. */
  get isDiskFull(): boolean {
    return rejectsWrites(this.#ownDisk);
  }

  /** Sets the stores of the cluster that accept no new data. */
  fullStores(storeIds: readonly StoreId[]): void {
    this.#fullStores = new Set(storeIds);
    this.#fullStoresAt = this.#options.clock.now();
  }

  /** Throws DISK_FULL if the disk has no space even for a write that adds no data. */
  checkNotExhausted(replica: Replica): void {
    if (this.#isOutOfSpace) throw this.#exhausted(replica);
  }

  /** Charges new data that has passed `checkNotFull`. Throws OVERLOADED. */
  reserve(replica: Replica, bytes: number): void {
    const { space } = this.#options;
    if (space.check('write') !== 'free') throw this.#reserved(replica);
    space.charge(bytes);
  }

  /** Throws DISK_FULL if the shard cannot accept a write that adds data. */
  checkNotFull(replica: Replica): void {
    const blocking = this.#blocking(replica);
    if (blocking.length > 0) throw this.#diskFull(replica, blocking);
  }

  /** Whether `checkNotFull` would throw. */
  isFull(replica: Replica): boolean {
    return this.#blocking(replica).length > 0;
  }

  /** The replicas whose full disks keep the shard from accepting new data. */
  #blocking(replica: Replica): readonly ReplicaDescriptor[] {
    const full = replica.meta.replicas.filter((one) => one.role === 'voter' && this.#isFull(one));
    if (full.length === 0) return full;
    const own = full.find(({ replicaId }) => replicaId === replica.replicaId);
    const voters = replica.meta.replicas.filter(({ role }) => role === 'voter');
    const unreachable = this.#options
      .health(replica)
      .filter(({ downMs }) => downMs > 0)
      .map(({ replicaId }) => replicaId);
    const able = voters.filter(
      (one) => !full.includes(one) && !unreachable.includes(one.replicaId),
    );
    // The shard can commit without a full minority until those replicas are moved.
    const hasMajority = able.length * 2 > voters.length;
    if (own !== undefined) return [own];
    return hasMajority ? [] : full;
  }

  #isFull({ storeId }: ReplicaDescriptor): boolean {
    const { clock, storeId: ownId } = this.#options;
    if (storeId === ownId()) return this.isDiskFull;
    return this.#fullStores.has(storeId) && clock.now() - this.#fullStoresAt < FULL_STORES_TTL_MS;
  }

  /** The store loop is suspended or about to be, so not even a delete can start. */
  #exhausted(replica: Replica): MatrixError {
    return this.#rejection(
      `Shard ${replica.shardId} rejects all writes because the disk of store ${this.#options.storeId()} ` +
        'is exhausted: enlarge the volume, or remove files that do not belong to this node',
    );
  }

  /** Not DISK_FULL, because the write may fit once the data in flight is on disk. */
  #reserved(replica: Replica): MatrixError {
    const text =
      `Shard ${replica.shardId} delays new data because writes in flight may fill ` +
      `the disk of store ${this.#options.storeId()}`;
    const error = new MatrixError('OVERLOADED', text, { retryAfterMs: RESERVED_RETRY_AFTER_MS });
    return this.#counted(error, 'disk-reserved');
  }

  #diskFull(replica: Replica, full: readonly ReplicaDescriptor[]): MatrixError {
    const stores = full.map(({ storeId }) => storeId).join(', ');
    const owners =
      full.length === 1 ? `disk of store ${stores} is` : `disks of stores ${stores} are`;
    return this.#rejection(
      `Shard ${replica.shardId} rejects new data because the ${owners} nearly full: ` +
        'delete keys, add stores or enlarge the volumes',
    );
  }

  #rejection(text: string): MatrixError {
    const error = new MatrixError('DISK_FULL', text, { retryAfterMs: RETRY_AFTER_MS });
    return this.#counted(error, 'disk-full');
  }

  #counted(error: MatrixError, reason: 'disk-full' | 'disk-reserved'): MatrixError {
    const { metrics } = this.#options.observer;
    metrics.count('matrixkv_store_writes_refused_total', 1, { reason });
    return error;
  }
}
