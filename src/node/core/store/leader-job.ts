// Runs a periodic job on shards, one at a time. A round is skipped while the previous one runs.

import { every, type Timer } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { Replica } from '../shard/replica.ts';
import { CorruptRecordError } from '../storage/checksum.ts';
import type { StoreContext } from './store-context.ts';

export interface LeaderJob<Shard>
  extends Pick<StoreContext, 'clock' | 'recordCorrupted' | 'failed'> {
  readonly everyMs: number;
  /** The shards of one round. */
  due(): readonly Shard[];
  /** Handles one shard. After a MatrixError, such as NOT_LEADER, the next round tries again. */
  run(shard: Shard): Promise<void>;
}

export function startLeaderJob<Shard extends Replica>(job: LeaderJob<Shard>): Timer {
  let isRunning = false;
  const round = async (): Promise<void> => {
    isRunning = true;
    for (const shard of job.due()) {
      try {
        await job.run(shard);
      } catch (error) {
        if (error instanceof CorruptRecordError) job.recordCorrupted(shard.shardId, error);
        else if (!(error instanceof MatrixError)) throw error;
      }
    }
    isRunning = false;
  };
  return every(job.clock, job.everyMs, () => {
    if (!isRunning) round().catch(job.failed);
  });
}
