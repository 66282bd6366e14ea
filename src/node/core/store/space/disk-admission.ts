// Admission control for writes on the leader, before they are queued. A full disk rejects new data
// to keep space for the operations that free it: deletes, compactions and replica moves (lesson
// 16). A rejected write has no effect.

import {
  type DiskLevel,
  rejectsWrites,
  type SpaceAccount,
} from '../../../../lib/kernel/cluster/disk-level.ts';
import type { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { StoreId } from '../../../../lib/kernel/ids.ts';
import type { ReplicaDescriptor } from '../../shard/model/shard-meta.ts';
import type { Replica } from '../../shard/replica.ts';
import type { ReplicaHealth } from '../local-store.ts';
import type { StoreContext } from '../store-context.ts';
import { DiskShares } from './disk-shares.ts';
import { delayError, fullError } from './rejections.ts';
import { ShardLimits, type ShardLimitsContext } from './shard-limits.ts';

export interface DiskAdmissionOptions
  extends ShardLimitsContext,
    Pick<StoreContext, 'clock' | 'observer' | 'enqueue'> {
  readonly space: SpaceAccount;
  /** The health of the leader's followers. */
  readonly health: (leader: Replica) => readonly ReplicaHealth[];
}

/**
 * How long Prophet's list of full stores stays valid if heartbeats stop refreshing it. Expiry is
 * safe because a full follower protects itself, while a stale entry could block writes needlessly.
 */
const FULL_STORES_TTL_MS = 10_000;

export class DiskAdmission {
  readonly shares: DiskShares;
  readonly limits: ShardLimits;
  readonly #options: DiskAdmissionOptions;
  #ownDisk: DiskLevel = 'roomy';
  #isOutOfSpace = false;
  #fullStores: ReadonlySet<StoreId> = new Set();
  #fullStoresAt = Number.NEGATIVE_INFINITY;

  constructor(options: DiskAdmissionOptions) {
    this.#options = options;
    this.shares = new DiskShares({ ...options, level: () => this.#ownDisk });
    const ownLimit = (replica: Replica): number => this.shares.limitOf(replica);
    this.limits = new ShardLimits({ ...options, field: 'diskLimit', ownLimit });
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

  /** Charges new data that has passed `checkNotFull`. Throws DISK_FULL or OVERLOADED. */
  reserve(replica: Replica, bytes: number): void {
    const { space, storeId } = this.#options;
    const limit = this.limits.lowest(replica);
    if (limit !== undefined && replica.sizeBytes + replica.unappliedBytes >= limit.bytes) {
      // In hibernation it would not learn that a follower has room again.
      replica.wake(0);
      this.#options.enqueue(replica);
      if (limit.bytes === 0) throw this.#overShare(replica, limit.storeId);
      throw this.#delayed(replica, limit.storeId);
    }
    if (space.check('write') !== 'free') throw this.#delayed(replica, storeId());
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

  /** True if a store that is short of space keeps the rest for smaller tenants. */
  isOverShare(replica: Replica): boolean {
    return this.limits.lowest(replica)?.bytes === 0;
  }

  /** True if the shard accepts no new data, for either reason. */
  rejectsData(replica: Replica): boolean {
    return this.isFull(replica) || this.isOverShare(replica);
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

  #delayed(replica: Replica, storeId: StoreId): MatrixError {
    return delayError(this.#options.observer, replica, { resource: 'disk', storeId });
  }

  #overShare({ shardId }: Replica, storeId: StoreId): MatrixError {
    const text =
      `Shard ${shardId} rejects new data because the disk of store ${storeId} is short of space, ` +
      'and this tenant holds more than its share: delete keys, add stores or enlarge the volumes';
    return fullError(this.#options.observer, 'disk-share', text);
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
    return fullError(this.#options.observer, 'disk-full', text);
  }
}
