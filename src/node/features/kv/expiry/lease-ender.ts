// Ends the leases whose deadline has passed, and deletes their keys. This runs in the background,
// because the keys may be in shards that are unavailable.

import { formatLeaseId, type LeaseId } from '../../../../lib/api/kv/lease-id.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardAddress } from '../../../core/store/shard-access.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import type { WriteRequests } from '../keys/write-requests.ts';
import type { Leases } from './leases.ts';

export interface LeaseEnderOptions extends Pick<StoreContext, 'clock' | 'observer' | 'failed'> {
  readonly writes: WriteRequests;
  /** Absent in tests of a store without routing. */
  readonly leases?: Pick<Leases, 'sweep'> | undefined;
}

/** Limits the leases that end at once, because their deletes share a session with client writes. */
const RUNNING_MAX = 128;
const BUSY_RETRY_MS = 50;
const FAILED_RETRY_MS = 1000;
const COMMAND_MS = 5000;

export class LeaseEnder {
  readonly #options: LeaseEnderOptions;
  readonly #running = new Set<string>();

  constructor(options: LeaseEnderOptions) {
    this.#options = options;
  }

  /** Calls `retry` if the caller must try again after a delay. */
  end(shard: ShardAddress, lease: LeaseId, retry: (delayMs: number) => void): void {
    const name = formatLeaseId(lease);
    const isRunning = this.#running.has(name);
    if (isRunning || this.#running.size >= RUNNING_MAX) {
      retry(isRunning ? FAILED_RETRY_MS : BUSY_RETRY_MS);
      return;
    }
    this.#running.add(name);
    this.#run(shard, lease)
      .finally(() => this.#running.delete(name))
      .catch((error: unknown) => {
        if (error instanceof MatrixError) retry(FAILED_RETRY_MS);
        else this.#options.failed(error);
      });
  }

  async #run({ shardId, generation }: ShardAddress, lease: LeaseId): Promise<void> {
    const { writes, leases, clock, observer } = this.#options;
    // Propose locally and do not route, because a new leader must apply its own grace period.
    const command = { type: 'expire-lease', generation, lease, isMarked: true } as const;
    const result = await writes.transact({ shardId, command }, clock.now() + COMMAND_MS);
    if (result.type !== 'lease-ended') return;
    await leases?.sweep(lease, result);
    observer.metrics.count('matrixkv_leases_expired_total');
  }
}
