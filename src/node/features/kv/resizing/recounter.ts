// Makes the counters of the shards that this store leads exact, after a split or an upgrade. It
// scans one shard at a time. Writes continue, because they do not change the counters' error.

import type { Timer } from '../../../../lib/kernel/clock.ts';
import { startLeaderJob } from '../../../core/store/leader-job.ts';
import { addressOf } from '../../../core/store/shard-access.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import type { WriteRequests } from '../keys/write-requests.ts';
import type { KvReplica, KvShards } from '../kv-shards.ts';
import { isRestoring } from '../state/restore/restore-state.ts';
import type { ShardSize } from '../state/shard-counters.ts';
import { measureKeys } from './key-sizes.ts';

export interface RecounterOptions
  extends Pick<StoreContext, 'engine' | 'clock' | 'recordCorrupted' | 'failed'> {
  readonly shards: KvShards;
  readonly writes: WriteRequests;
}

const CHECK_MS = 1000;
const COMMAND_MS = 5000;

export class Recounter {
  readonly #options: RecounterOptions;

  constructor(options: RecounterOptions) {
    this.#options = options;
  }

  start(): Timer {
    const { shards } = this.#options;
    return startLeaderJob({
      ...this.#options,
      everyMs: CHECK_MS,
      due: () => shards.all().filter(needsRecount),
      run: (replica) => this.#recount(replica),
    });
  }

  async #recount(replica: KvReplica): Promise<void> {
    const { clock, shards, writes } = this.#options;
    const { meta } = replica;
    const deadline = (): number => clock.now() + COMMAND_MS;
    if (replica.machine.size.accuracy === 'estimated') {
      await writes.maintain(meta, { type: 'start-count' }, deadline());
    }
    const correction = await shards.whenOpen(
      addressOf(meta),
      { deadline: deadline(), wantsEngine: true },
      (leader) => this.#measureError(leader),
    );
    await writes.maintain(meta, { type: 'finish-count', correction }, deadline());
  }

  /** The engine must hold the replica's applied state. */
  async #measureError(replica: KvReplica): Promise<ShardSize> {
    const { keys, sizeBytes } = replica.machine.size;
    const correction = { keys: -keys, sizeBytes: -sizeBytes };
    await measureKeys(this.#options.engine, replica.meta, ({ bytes }) => {
      correction.keys += 1;
      correction.sizeBytes += bytes;
    });
    return correction;
  }
}

/** Skips an unwritten shard, which may await a restore. Without a count it also cannot merge. */
function needsRecount(replica: KvReplica): boolean {
  const { size, phase: state } = replica.machine;
  if (!replica.isLeader || size.accuracy === 'exact') return false;
  return state.phase !== 'unwritten' && !isRestoring(state);
}
