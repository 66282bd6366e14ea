// Reads the pages of one shard of a snapshot. All its stores hold the same state, so the reader can
// change stores between any two pages.

import { isFinal, MatrixError } from '../../kernel/errors.ts';
import type { StoreId } from '../../kernel/ids.ts';
import {
  type ClusterSnapshotPage,
  type ClusterSnapshotShard,
  SNAPSHOT_LEASE_MS,
} from '../api/snapshot-service.ts';
import { notify } from '../context.ts';
import { throwIfCancelled } from '../tasks/cancellation.ts';
import { backOff, CALL_TIMEOUT_MS, callOptions } from '../tasks/retried-call.ts';
import { type ClusterSnapshotContext, NoSnapshotError } from './snapshot-lease.ts';

/** No store can serve the shard any more. Only a new snapshot helps. */
export class SnapshotLostError extends NoSnapshotError {
  constructor(shard: ClusterSnapshotShard, cause: MatrixError) {
    const text = `No store can serve the snapshot of shard ${shard.shardId}: ${cause.text}`;
    super('UNAVAILABLE', text, { cause });
  }
}

export class ShardReader {
  readonly #context: ClusterSnapshotContext;
  readonly #snapshotId: string;
  readonly #shard: ClusterSnapshotShard;
  /** The stores that may still have the snapshot. The first one is asked. */
  readonly #storeIds: StoreId[];

  constructor(
    context: ClusterSnapshotContext,
    { snapshotId, shard }: { readonly snapshotId: string; readonly shard: ClusterSnapshotShard },
  ) {
    this.#context = context;
    this.#snapshotId = snapshotId;
    this.#shard = shard;
    this.#storeIds = [...shard.storeIds];
  }

  /** Throws SnapshotLostError. */
  async read(start: Uint8Array): Promise<ClusterSnapshotPage> {
    const context = this.#context;
    const { shardId, storeIds } = this.#shard;
    // A store that stays unreachable for this long has let its lease expire.
    const giveUpAt = context.clock.now() + SNAPSHOT_LEASE_MS;
    let failure = new MatrixError('NOT_FOUND', 'The snapshot names no store');
    for (let round = 0; ; round += 1) {
      for (const storeId of [...this.#storeIds]) {
        throwIfCancelled(context.signal);
        try {
          const request = { id: this.#snapshotId, shardId, storeId, start };
          return await context.snapshots.read(request, callOptions(context, CALL_TIMEOUT_MS));
        } catch (error) {
          failure = this.#demote(storeId, error);
        }
        if (round === 0 && storeIds.length > 1) {
          notify(context, `Cannot read shard ${shardId} from store ${storeId}: ${failure.text}`);
        }
      }
      if (this.#storeIds.length === 0 || context.clock.now() >= giveUpAt) {
        throw new SnapshotLostError(this.#shard, failure);
      }
      await backOff(context, round);
    }
  }

  /** Moves a failed store to the end or drops it. Rethrows errors that any store would give. */
  #demote(storeId: StoreId, error: unknown): MatrixError {
    throwIfCancelled(this.#context.signal);
    if (!(error instanceof MatrixError)) throw error;
    if (error.code === 'UNAUTHENTICATED' || error.code === 'PERMISSION_DENIED') throw error;
    this.#storeIds.shift();
    if (!isFinal(error)) this.#storeIds.push(storeId);
    return error;
  }
}
