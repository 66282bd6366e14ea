// Decides which snapshots a store accepts when its disk is nearly full (ADR 0012). A full disk
// accepts only snapshots that shrink a replica, because that is the only way for a lagging follower
// to receive deletes. The size in the header is an estimate, so the received bytes decide what
// fits.

import type { SpaceAccount } from '../../../../lib/kernel/cluster/disk-level.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import type { SnapshotHeader } from '../../shard/snapshot-codec.ts';
import type { StoreContext } from '../store-context.ts';
import type { DiskAdmission } from './disk-admission.ts';

export interface SnapshotAdmissionOptions extends Pick<StoreContext, 'host' | 'clock'> {
  readonly admission: Pick<DiskAdmission, 'isDiskFull'>;
  readonly space: SpaceAccount;
}

/** Exponential backoff after a snapshot that did not fit, because each attempt is expensive. */
const PAUSE_MS_MIN = 3000;
const PAUSE_MS_MAX = 60_000;

export class SnapshotAdmission {
  readonly #options: SnapshotAdmissionOptions;
  /** The last snapshot of each shard that did not fit. */
  readonly #aborted = new Map<ShardId, { readonly at: number; readonly pauseMs: number }>();

  constructor(options: SnapshotAdmissionOptions) {
    this.#options = options;
  }

  admits({ meta, sizeBytes }: SnapshotHeader): boolean {
    const { admission, host, clock } = this.#options;
    if (!admission.isDiskFull) return true;
    if (sizeBytes === undefined || sizeBytes >= (host.get(meta.id)?.sizeBytes ?? 0)) return false;
    const aborted = this.#aborted.get(meta.id);
    return aborted === undefined || clock.now() - aborted.at >= aborted.pauseMs;
  }

  /** False when the snapshot must be aborted. `receivedBytes` includes this chunk. */
  admitsChunk(
    header: SnapshotHeader,
    { chunkBytes, receivedBytes }: { readonly chunkBytes: number; readonly receivedBytes: number },
  ): boolean {
    const { admission, space, clock } = this.#options;
    if (!this.admits(header)) return false;
    // The installation writes all staged bytes again before the old state is compacted away.
    const verdict = admission.isDiskFull
      ? space.check('reclaim', receivedBytes)
      : space.check('replication');
    if (verdict === 'used') {
      const doubled = 2 * (this.#aborted.get(header.meta.id)?.pauseMs ?? 0);
      const pauseMs = Math.min(Math.max(doubled, PAUSE_MS_MIN), PAUSE_MS_MAX);
      this.#aborted.set(header.meta.id, { at: clock.now(), pauseMs });
      return false;
    }
    space.charge(chunkBytes);
    return true;
  }

  forget(shardId: ShardId): void {
    this.#aborted.delete(shardId);
  }
}
