// Makes the counters of the shards that this store leads exact, after a split or an upgrade. It
// scans one shard at a time. Writes continue, because they do not change the counters' error.

import { every, type Timer } from '../../../kernel/clock.ts';
import { MERGE_VERSION } from '../../../kernel/cluster-version.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import { isRestoring } from '../state/restore/restore-state.ts';
import type { ShardSize } from '../state/keys/shard-counters.ts';
import { machineOf } from '../leader-time.ts';
import type { Replica } from '../../shard/replica.ts';
import { CorruptRecordError } from '../../storage/checksum.ts';
import type { Requests } from '../keys/read-requests.ts';
import { addressOf } from '../../store/shard-access.ts';
import { measureKeys } from './key-sizes.ts';
import type { StoreContext } from '../../store/store-context.ts';

export interface RecounterOptions
  extends Pick<StoreContext, 'host' | 'engine' | 'clock' | 'recordCorrupted' | 'failed'> {
  readonly requests: Pick<Requests, 'access' | 'writes'>;
  readonly clusterVersion: () => number;
}

const CHECK_MS = 1000;
const COMMAND_MS = 5000;

export class Recounter {
  readonly #options: RecounterOptions;
  #isRunning = false;

  constructor(options: RecounterOptions) {
    this.#options = options;
  }

  start(): Timer {
    const { clock, clusterVersion, failed } = this.#options;
    return every(clock, CHECK_MS, () => {
      if (!this.#isRunning && clusterVersion() >= MERGE_VERSION) this.#recountAll().catch(failed);
    });
  }

  async #recountAll(): Promise<void> {
    const { host, recordCorrupted } = this.#options;
    this.#isRunning = true;
    for (const replica of host.ordered().filter(needsRecount)) {
      try {
        await this.#recount(replica);
      } catch (error) {
        // The next check tries again.
        if (error instanceof CorruptRecordError) recordCorrupted(replica.shardId, error);
        else if (!(error instanceof MatrixError)) throw error;
      }
    }
    this.#isRunning = false;
  }

  async #recount(replica: Replica): Promise<void> {
    const { clock, requests } = this.#options;
    const { meta } = replica;
    const deadline = (): number => clock.now() + COMMAND_MS;
    if (machineOf(replica).size.accuracy === 'estimated') {
      await requests.writes.maintain(meta, { type: 'start-count' }, deadline());
    }
    const correction = await requests.access.whenReadable(
      addressOf(meta),
      { deadline: deadline(), wantsEngine: true },
      (leader) => this.#measureError(leader),
    );
    await requests.writes.maintain(meta, { type: 'finish-count', correction }, deadline());
  }

  /** The engine must hold the replica's applied state. */
  async #measureError(replica: Replica): Promise<ShardSize> {
    const { keys, sizeBytes } = machineOf(replica).size;
    const correction = { keys: -keys, sizeBytes: -sizeBytes };
    await measureKeys(this.#options.engine, replica.meta, ({ bytes }) => {
      correction.keys += 1;
      correction.sizeBytes += bytes;
    });
    return correction;
  }
}

/** A shard that was never written may await a restore. Without a count it does not merge either. */
function needsRecount(replica: Replica): boolean {
  const { size, phase: state } = machineOf(replica);
  if (!replica.isLeader || size.accuracy === 'exact') return false;
  return state.phase !== 'unwritten' && !isRestoring(state);
}
