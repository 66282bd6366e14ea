// Divides the last part of a disk among the store's tenants (ADR 0012). While the disk is `roomy`,
// any tenant may grow. The space from there to `full` is the reserve:
//
// - Its first half is for tenants that hold less than an equal share of the store's space.
// - Its second half is for those that hold less than an equal share of what is left of it, so that
//   several large tenants cannot lock out a small one either.
//
// A replica's limit is 0 once a measurement of the disk shows that its tenant may not grow. Any
// other limit is a projection, which only paces the leader until the next measurement.

import {
  type DiskLevel,
  rejectsWrites,
  type SpaceAccount,
  type SpaceUse,
} from '../../../../lib/kernel/cluster/disk-level.ts';
import type { Replica } from '../../shard/replica.ts';
import type { StoreContext } from '../store-context.ts';
import { TenantUsage } from './tenant-usage.ts';

export interface DiskSharesOptions extends Pick<StoreContext, 'host'> {
  readonly space: SpaceAccount;
  readonly level: () => DiskLevel;
}

/** More than a shard has in flight. With this much room, a store sets no limits. */
const AMPLE_BYTES = 128 * 1024 * 1024;
/** A projection always allows this much, or a writer would only ever approach a threshold. */
const STEP_BYTES = 256 * 1024;

export class DiskShares {
  readonly #options: DiskSharesOptions;
  readonly #usage: TenantUsage;

  constructor(options: DiskSharesOptions) {
    this.#options = options;
    this.#usage = new TenantUsage(options.host, ({ sizeBytes }) => sizeBytes);
  }

  /** True while only some tenants may grow. */
  get isRationed(): boolean {
    if (this.#options.level() !== 'crowded') return false;
    this.#usage.measureAwake();
    return this.#usage.tenants > 1;
  }

  /** Call periodically, because replicas are not measured while the disk has ample room. */
  refresh(): void {
    this.#usage.invalidate();
  }

  /**
   * The `sizeBytes` up to which the replica may grow. A full disk has no reserve left to divide,
   * and sets no limit, so that it stops a shard only if the other replicas lack a quorum.
   */
  limitOf(replica: Replica): number {
    const { space, level } = this.#options;
    if (space.roomFor('any-tenant') >= AMPLE_BYTES || rejectsWrites(level())) return Infinity;
    const usedBytes = this.#usage.measure(replica);
    if (this.#usage.tenants <= 1 || replica.machine.isVacant === true) return Infinity;
    const roomBytes = Math.ceil(this.#roomFor(usedBytes));
    return roomBytes > 0 ? replica.sizeBytes + roomBytes : 0;
  }

  /** How much a tenant that uses this much may add. */
  #roomFor(usedBytes: number): number {
    const { space, level } = this.#options;
    const { bytes, tenants } = this.#usage;
    const freeBytes = space.freeBelow('write');
    const shareBytes = (bytes + freeBytes) / tenants;
    const isHalfLeft = space.freeBelow('fair-tenant') > 0;
    return Math.max(
      level() === 'roomy' ? this.#projected('any-tenant') : 0,
      isHalfLeft ? Math.min(shareBytes - usedBytes, this.#projected('fair-tenant')) : 0,
      Math.min(freeBytes / tenants - usedBytes, this.#projected('write')),
    );
  }

  #projected(use: SpaceUse): number {
    return Math.max(this.#options.space.roomFor(use), STEP_BYTES);
  }
}
