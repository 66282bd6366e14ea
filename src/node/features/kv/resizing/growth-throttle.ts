// Applies backpressure to a shard that reaches twice its capacity because writes outpace splitting
// (lesson 22). An unbounded shard would take minutes to scan, copy or hash. Routers retry rejected
// writes until the caller's deadline, so a bulk load only sees higher latency.
//
// Only a running split delays writes. A shard that consists of one key cannot be split and may
// grow. So may a shard whose split is waiting for Prophet: writes never depend on Prophet (lesson
// 21).

import type { Clock } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';

export interface GrowthThrottleOptions {
  readonly clock: Pick<Clock, 'now'>;
  /** The size of keys and values at which a shard is split. */
  readonly capacityBytes: number;
}

export interface GrowingShard {
  readonly shardId: ShardId;
  readonly generation: number;
  readonly sizeBytes: number;
}

const CAPACITIES_MAX = 2;
/** The longest time that one split, including its retries, may delay writes. */
const THROTTLE_MS_MAX = 5000;
const RETRY_AFTER_MS = 50;

interface Throttling {
  readonly generation: number;
  readonly sinceMs: number;
}

export class GrowthThrottle {
  readonly #options: GrowthThrottleOptions;
  readonly #throttled = new Map<ShardId, Throttling>();

  constructor(options: GrowthThrottleOptions) {
    this.#options = options;
  }

  /** Returns an error if new data must wait. Calls `isSplitting` only for an oversized shard. */
  rejection(shard: GrowingShard, isSplitting: () => boolean): MatrixError | undefined {
    const { shardId, sizeBytes } = shard;
    const { clock, capacityBytes } = this.#options;
    if (sizeBytes < CAPACITIES_MAX * capacityBytes) {
      this.#throttled.delete(shardId);
      return undefined;
    }
    if (!isSplitting() || clock.now() - this.#throttledSince(shard) >= THROTTLE_MS_MAX)
      return undefined;
    const text =
      `Shard ${shardId} rejects new data until it is split: ` +
      `it holds ${sizeBytes} bytes, and its capacity is ${capacityBytes}`;
    return new MatrixError('OVERLOADED', text, { retryAfterMs: RETRY_AFTER_MS });
  }

  forget(shardId: ShardId): void {
    this.#throttled.delete(shardId);
  }

  #throttledSince({ shardId, generation }: GrowingShard): number {
    const known = this.#throttled.get(shardId);
    if (known?.generation === generation) return known.sinceMs;
    const sinceMs = this.#options.clock.now();
    this.#throttled.set(shardId, { generation, sinceMs });
    return sinceMs;
  }
}
