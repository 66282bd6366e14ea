// Trims the histories of the shards that this store leads by age, and stops those that no watch
// reads. The state machine itself trims by size. The times are not replicated, so a new leader
// starts counting again.

import type { Timer } from '../../../../lib/kernel/clock.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import { startLeaderJob } from '../../../core/store/leader-job.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import type { WriteRequests } from '../keys/write-requests.ts';
import type { KvReplica, KvShards } from '../kv-shards.ts';
import type { LeaderLimits } from '../leader-limits.ts';

export interface HistoryKeeperOptions
  extends Pick<StoreContext, 'clock' | 'flushed' | 'recordCorrupted' | 'failed'> {
  readonly shards: KvShards;
  readonly writes: WriteRequests;
  readonly limits: Pick<LeaderLimits, 'historyMs'>;
  readonly hasWaitingReads: (shardId: ShardId) => boolean;
}

interface Kept {
  readAt: number;
  /** The shard's position at each check, oldest first. */
  readonly marks: { readonly at: number; readonly position: number }[];
}

const CHECKS_PER_RETENTION = 6;
const COMMAND_MS = 5000;

export class HistoryKeeper {
  readonly #options: HistoryKeeperOptions;
  readonly #kept = new Map<ShardId, Kept>();

  constructor(options: HistoryKeeperOptions) {
    this.#options = options;
  }

  start(): Timer {
    return startLeaderJob({
      ...this.#options,
      everyMs: this.#options.limits.historyMs / CHECKS_PER_RETENTION,
      due: () => this.#options.shards.all(),
      run: (replica) => this.#check(replica),
    });
  }

  wasRead(shardId: ShardId): void {
    this.#keptOf(shardId).readAt = this.#options.clock.now();
  }

  forget(shardId: ShardId): void {
    this.#kept.delete(shardId);
  }

  async #check(replica: KvReplica): Promise<void> {
    const { clock, limits, shards, writes, flushed, hasWaitingReads } = this.#options;
    const { shardId } = replica;
    const { history } = replica.machine;
    const { isKept, first, next } = history.state;
    if (!replica.isLeader || (!isKept && first >= next)) return this.forget(shardId);
    if (hasWaitingReads(shardId)) this.wasRead(shardId);
    const { readAt, marks } = this.#keptOf(shardId);
    const oldAt = clock.now() - limits.historyMs;
    marks.push({ at: clock.now(), position: history.position });
    const old = marks.splice(0, marks.filter(({ at }) => at <= oldAt).length).at(-1);
    const isStopping = isKept && readAt <= oldAt;
    const position = isStopping || !isKept ? history.position : (old?.position ?? 0);
    const propose = (type: 'trim-history' | 'stop-history'): Promise<unknown> => {
      const { start: key, epoch } = replica.meta;
      const command = { type, generation: epoch.generation, key, position };
      return writes.transact({ shardId, command }, clock.now() + COMMAND_MS);
    };
    if (isStopping) await propose('stop-history');
    const hasOld = (): boolean =>
      shards.get(shardId) === replica &&
      replica.isLeader &&
      history.hasRecordsUpTo(position, flushed);
    while (shards.checked(shardId, hasOld)) await propose('trim-history');
  }

  #keptOf(shardId: ShardId): Kept {
    const kept = this.#kept.get(shardId) ?? { readAt: this.#options.clock.now(), marks: [] };
    this.#kept.set(shardId, kept);
    return kept;
  }
}
