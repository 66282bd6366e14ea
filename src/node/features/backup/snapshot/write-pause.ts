// Pauses the proposals of all shards that a store leads, for cluster snapshots. Writes and splits
// wait in their shards' bounded queues, and keep their deadlines. The pause belongs to the store,
// so it also covers replicas that a split creates or that become leaders while it lasts.

import type { Timer } from '../../../../lib/kernel/clock.ts';
import { PROPHET_SHARD, type ShardId } from '../../../../lib/kernel/ids.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';

export type WritePauseOptions = Pick<StoreContext, 'clock' | 'observer' | 'host' | 'enqueue'>;

/**
 * Invariant: overlapping snapshots share one pause, which ends at the earliest of their limits. A
 * chain of snapshots therefore cannot extend it.
 */
export class WritePause {
  readonly #options: WritePauseOptions;
  /** For each snapshot that holds the pause, the shards that it has resumed. */
  readonly #holders = new Map<string, Set<ShardId>>();
  #end: { readonly at: number; readonly timer: Timer } | undefined;
  #startedAt = 0;

  constructor(options: WritePauseOptions) {
    this.#options = options;
  }

  isPaused(shardId: ShardId): boolean {
    if (this.#end === undefined || shardId === PROPHET_SHARD) return false;
    for (const resumed of this.#holders.values()) if (!resumed.has(shardId)) return true;
    return false;
  }

  begin(id: string, durationMs: number): void {
    const { clock } = this.#options;
    if (this.#end === undefined) this.#startedAt = clock.now();
    this.#holders.set(id, new Set());
    const at = clock.now() + durationMs;
    if (this.#end !== undefined && this.#end.at <= at) return;
    this.#end?.timer.cancel();
    this.#end = { at, timer: clock.after(durationMs, () => this.#finish()) };
  }

  resumeShard(id: string, shardId: ShardId): void {
    const { host, enqueue } = this.#options;
    this.#holders.get(id)?.add(shardId);
    const replica = host.get(shardId);
    if (replica !== undefined) enqueue(replica);
  }

  resume(id: string): void {
    if (this.#holders.delete(id) && this.#holders.size === 0) this.#finish();
  }

  #finish(): void {
    const { clock, observer, host, enqueue } = this.#options;
    this.#end?.timer.cancel();
    this.#end = undefined;
    this.#holders.clear();
    const seconds = (clock.now() - this.#startedAt) / 1000;
    observer.metrics.observe('matrixkv_backup_pause_seconds', seconds);
    for (const replica of [...host.awake()]) if (replica.pendingProposals > 0) enqueue(replica);
  }
}
