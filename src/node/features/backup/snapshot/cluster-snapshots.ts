// The cluster snapshots that are open on a store, with their leases and pins. A pin is an engine
// snapshot of one shard's data. It does not depend on the replica, so it outlives splits and the
// replica's removal. Nothing is stored, so a restart frees everything.

import type { BatchEntry } from '../../../../lib/api/kv/kv-types.ts';
import { toHex } from '../../../../lib/kernel/bytes.ts';
import type { Timer } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import type { EngineSnapshot } from '../../../core/storage/engine.ts';
import { dataRange } from '../../../core/storage/keys.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import { type Locks, nameOf } from '../../kv/state/transactions/transaction.ts';
import type { ShardReport, WantedState } from './participant.ts';
import type { WritePause } from './write-pause.ts';

export interface ClusterSnapshotsOptions
  extends Pick<StoreContext, 'engine' | 'clock' | 'observer' | 'storeId' | 'failed'> {
  readonly pause: WritePause;
}

export interface PinnedState {
  readonly shard: ShardReport;
  readonly locks: readonly Locks[];
  /** The shard's clock. It is never ahead of the true time, so no remaining TTL is too short. */
  readonly stamp: number;
}

export interface Pin extends PinnedState {
  readonly snapshot: EngineSnapshot;
  /** The locked entries of committed transactions, which the engine does not have yet. */
  committed: readonly BatchEntry[];
}

interface OpenClusterSnapshot {
  readonly pins: Map<ShardId, Pin>;
  lease: Timer | undefined;
  renewedAt: number;
  /** A snapshot pauses writes only once, so that a repeated or late call cannot extend that. */
  mayPause: boolean;
}

/** Limited because a checkpoint must save before-images for each open snapshot (ADR 0036). */
export const OPEN_SNAPSHOTS_MAX = 8;
/** A snapshot that is not renewed for this long can be evicted. A backup renews every 10 s. */
const ABANDONED_MS = 15_000;

export class ClusterSnapshots {
  readonly #options: ClusterSnapshotsOptions;
  readonly #open = new Map<string, OpenClusterSnapshot>();

  constructor(options: ClusterSnapshotsOptions) {
    this.#options = options;
  }

  /** Idempotent. Throws OVERLOADED at the limit, unless another snapshot seems abandoned. */
  open(id: string, leaseMs: number): void {
    if (this.#open.size >= OPEN_SNAPSHOTS_MAX && !this.#open.has(id) && !this.#evict()) {
      const text =
        `Store ${this.#options.storeId()} has ${OPEN_SNAPSHOTS_MAX} open snapshots, which is the ` +
        'limit: wait until another backup has finished';
      throw new MatrixError('OVERLOADED', text);
    }
    const fresh = { pins: new Map(), lease: undefined, renewedAt: 0, mayPause: true };
    const open = this.#open.get(id) ?? fresh;
    this.#open.set(id, open);
    this.#publish();
    // A late call must not shorten the lease of pins.
    if (open.pins.size === 0) this.renew(id, leaseMs);
  }

  /** Throws NOT_FOUND unless the snapshot is open, like `pause`, `pins` and `pin`. */
  renew(id: string, leaseMs: number): void {
    const { clock, observer } = this.#options;
    const open = this.#require(id);
    open.renewedAt = clock.now();
    open.lease?.cancel();
    open.lease = clock.after(leaseMs, () => {
      observer.log.warn({ snapshot: id }, 'Cluster snapshot was freed because its lease expired');
      this.release(id);
    });
  }

  pause(id: string, durationMs: number): void {
    const open = this.#require(id);
    if (open.mayPause && durationMs > 0) this.#options.pause.begin(id, durationMs);
    open.mayPause = false;
  }

  resume(id: string): void {
    const open = this.#open.get(id);
    if (open !== undefined) open.mayPause = false;
    this.#options.pause.resume(id);
  }

  get size(): number {
    return this.#open.size;
  }

  has(id: string): boolean {
    return this.#open.has(id);
  }

  pins(id: string): ReadonlyMap<ShardId, Pin> {
    return this.#require(id).pins;
  }

  /** The engine must hold exactly this state. A pin never changes, because it may be reported. */
  pin(id: string, state: PinnedState): void {
    const { shard } = state;
    const { pins } = this.#require(id);
    if (pins.has(shard.shardId)) return;
    const snapshot = this.#options.engine.snapshot([dataRange(shard)]);
    pins.set(shard.shardId, { ...state, snapshot, committed: [] });
  }

  includeCommitted(id: string, { shardId, committed }: WantedState): void {
    const pin = this.#require(id).pins.get(shardId);
    if (pin === undefined) return;
    const names = new Set(committed.map(toHex));
    const locks = pin.locks.filter(({ transaction }) => names.has(nameOf(transaction)));
    pin.committed = locks.flatMap(({ writes }) => writes);
  }

  unpin(id: string, shardId: ShardId): void {
    const pins = this.#open.get(id)?.pins;
    pins?.get(shardId)?.snapshot.close().catch(this.#options.failed);
    pins?.delete(shardId);
  }

  release(id: string): void {
    const open = this.#open.get(id);
    if (open === undefined) return;
    this.resume(id);
    open.lease?.cancel();
    for (const shardId of open.pins.keys()) this.unpin(id, shardId);
    this.#open.delete(id);
    this.#publish();
  }

  releaseAll(): void {
    for (const id of this.#open.keys()) this.release(id);
  }

  /** Frees an abandoned snapshot. Those of killed backups would otherwise block new backups. */
  #evict(): boolean {
    const { clock, observer } = this.#options;
    const [oldest] = [...this.#open].sort(([, a], [, b]) => a.renewedAt - b.renewedAt);
    if (oldest === undefined || clock.now() - oldest[1].renewedAt < ABANDONED_MS) return false;
    const [id] = oldest;
    observer.log.warn({ snapshot: id }, 'Abandoned cluster snapshot was freed for a new one');
    this.release(id);
    return true;
  }

  #require(id: string): OpenClusterSnapshot {
    const open = this.#open.get(id);
    if (open !== undefined) return open;
    const text =
      `Store ${this.#options.storeId()} does not have snapshot ${id}: it was released, ` +
      'its lease expired, or the node restarted';
    throw new MatrixError('NOT_FOUND', text);
  }

  #publish(): void {
    this.#options.observer.metrics.gauge('matrixkv_backup_open_snapshots', this.#open.size);
  }
}
