// Who loads data faster than a shard is split waits at twice its capacity (lesson 22): a shard that
// grows without bound takes minutes to look through, to copy and to compare. Routers repeat what is
// refused here within the deadline of their caller, so that a loader sees calls that take longer.
//
// Only a split that is at work holds anybody up. What cannot be cut, as it is one key, may grow,
// and so may what has to wait for Prophet: writes go on without it (lesson 21).

import type { Clock } from '../../../kernel/clock.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import type { ShardId } from '../../../kernel/ids.ts';

export interface GrowthThrottleOptions {
  readonly clock: Pick<Clock, 'now'>;
  /** Bytes of keys and values at which a shard is split. */
  readonly capacityBytes: number;
}

export interface GrowingShard {
  readonly shardId: ShardId;
  readonly generation: number;
  readonly sizeBytes: number;
}

const CAPACITIES_MAX = 2;
/** A split that takes longer than this, with all its attempts, holds nobody up any more. */
const HOLD_MS_MAX = 5000;
const RETRY_AFTER_MS = 50;

/** Since when a shard is held up, and before which split. */
interface Hold {
  readonly generation: number;
  readonly sinceMs: number;
}

export class GrowthThrottle {
  readonly #options: GrowthThrottleOptions;
  readonly #holds = new Map<ShardId, Hold>();

  constructor(options: GrowthThrottleOptions) {
    this.#options = options;
  }

  /**
   * Why new data must wait, if it must. `isSplitting` is asked only about a shard that is too
   * large.
   */
  rejection(shard: GrowingShard, isSplitting: () => boolean): MatrixError | undefined {
    const { shardId, sizeBytes } = shard;
    const { clock, capacityBytes } = this.#options;
    if (sizeBytes < CAPACITIES_MAX * capacityBytes) {
      this.#holds.delete(shardId);
      return undefined;
    }
    if (!isSplitting() || clock.now() - this.#heldSince(shard) >= HOLD_MS_MAX) return undefined;
    const text =
      `Shard ${shardId} takes no new data until it is split: ` +
      `it holds ${sizeBytes} bytes, and its capacity is ${capacityBytes}`;
    return new MatrixError('OVERLOADED', text, { retryAfterMs: RETRY_AFTER_MS });
  }

  forget(shardId: ShardId): void {
    this.#holds.delete(shardId);
  }

  #heldSince({ shardId, generation }: GrowingShard): number {
    const known = this.#holds.get(shardId);
    if (known?.generation === generation) return known.sinceMs;
    const sinceMs = this.#options.clock.now();
    this.#holds.set(shardId, { generation, sinceMs });
    return sinceMs;
  }
}
