// The last reported load of each shard. An entry survives a change of the shard's leader, because
// the new leader needs a few seconds to measure the load, and the shard must not look cold.

import type { ShardId } from '../../../lib/kernel/ids.ts';
import type { LoadReport } from '../protocol.ts';

/** A load expires after two of a store's measurement windows, plus time for a heartbeat. */
const KEEP_MS = 12_000;

export class ShardLoads {
  readonly #onChanged: (shardId: ShardId) => void;
  /** Ordered by report time, oldest first, so that `expire` can stop early. */
  readonly #loads = new Map<ShardId, { readonly load: LoadReport; readonly at: number }>();

  constructor(onChanged: (shardId: ShardId) => void) {
    this.#onChanged = onChanged;
  }

  get(shardId: ShardId): LoadReport | undefined {
    return this.#loads.get(shardId)?.load;
  }

  /** The report must come from the shard's leader. */
  take(load: LoadReport, now: number): void {
    const before = this.get(load.shardId);
    this.#loads.delete(load.shardId);
    this.#loads.set(load.shardId, { load, at: now });
    if (before?.reads !== load.reads || before.writes !== load.writes)
      this.#onChanged(load.shardId);
  }

  expire(now: number): void {
    for (const [shardId, { at }] of this.#loads) {
      if (now - at < KEEP_MS) return;
      this.#loads.delete(shardId);
      this.#onChanged(shardId);
    }
  }
}
