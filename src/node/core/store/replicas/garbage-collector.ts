// Deletes the data of removed replicas in the background, one replica at a time. The removal writes
// a durable garbage marker, so the deletion restarts after a crash.

import { CorruptionError } from '../../../../lib/kernel/corruption.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import type { ShardMeta } from '../../shard/model/shard-meta.ts';
import { decodeGarbage, readTombstone } from '../../shard/shard-records.ts';
import {
  applyStateKey,
  garbageKey,
  garbageRange,
  hardStateKey,
  logRange,
  quarantineKey,
  shardIdOfGarbageKey,
  stagingRange,
} from '../../storage/keys.ts';
import type { StoreContext } from '../store-context.ts';
import { type Quarantine, storedReplica } from './quarantine.ts';
import { type StateSweepOptions, sweepRanges } from './range-sweep.ts';

export interface GarbageCollectorOptions
  extends StateSweepOptions,
    Pick<StoreContext, 'host' | 'observer' | 'failed'> {
  readonly quarantine: Pick<Quarantine, 'add' | 'get' | 'release'>;
}

/** Maximum number of markers read at startup, more than a store can have at one time. */
const MARKERS_MAX = 100_000;

export class GarbageCollector {
  readonly #options: GarbageCollectorOptions;
  /** One item per shard, oldest first. The first is being deleted. */
  readonly #queue = new Map<ShardId, ShardMeta>();
  #isRunning = false;
  #isStopped = false;

  constructor(options: GarbageCollectorOptions) {
    this.#options = options;
  }

  /** Resumes the deletions that a restart interrupted. */
  async resume(): Promise<void> {
    const page = await this.#options.engine.scan({
      ...garbageRange(),
      limit: MARKERS_MAX,
      bytesMax: Number.MAX_SAFE_INTEGER,
    });
    for (const { key, value } of page.entries) this.#resumeOne(key, value);
  }

  /**
   * Falls back to the tombstone if the marker is corrupt, because both were written in one batch.
   * Without either, it is unknown which keys to delete, so the replica is quarantined.
   */
  #resumeOne(key: Uint8Array, value: Uint8Array): void {
    const { engine, quarantine } = this.#options;
    try {
      this.collect(decodeGarbage(key, value));
    } catch (error) {
      if (!(error instanceof CorruptionError)) throw error;
      const shardId = shardIdOfGarbageKey(key);
      const tombstone = readTombstone(engine, shardId);
      if (tombstone !== undefined) this.collect(tombstone);
      else if (quarantine.get(shardId) === undefined)
        quarantine.add(storedReplica(engine, shardId, error.message));
    }
  }

  /**
   * Queues a replica whose tombstone and marker are durable. Both the log and a proof may report
   * the same removal. A duplicate is ignored, because a second pass could delete the next replica.
   */
  collect(meta: ShardMeta): void {
    if (this.#queue.has(meta.id)) return;
    this.#options.host.claim(meta.id, 'garbage', meta);
    this.#queue.set(meta.id, meta);
    this.#start();
  }

  stop(): void {
    this.#isStopped = true;
  }

  #start(): void {
    if (this.#isRunning || this.#isStopped) return;
    this.#isRunning = true;
    this.#run().catch((error: unknown) => {
      if (!this.#isStopped) this.#options.failed(error);
    });
  }

  async #run(): Promise<void> {
    // Map iteration also visits the items that are added during the loop.
    for (const [shardId, meta] of this.#queue) {
      if (this.#isStopped) return;
      await this.#sweep(meta);
      this.#queue.delete(shardId);
      this.#options.host.release(shardId, 'garbage');
      this.#options.quarantine.release(shardId);
      this.#options.observer.log.info({ shard: meta.id }, 'Deleted the data of a removed replica');
    }
    // Clear the flag synchronously. An item queued before the promise settled would be stranded.
    this.#isRunning = false;
  }

  async #sweep(meta: ShardMeta): Promise<void> {
    const { submit, kindOf } = this.#options;
    const log = logRange(meta.id, 0, Number.MAX_SAFE_INTEGER);
    await sweepRanges(this.#options, [...kindOf(meta).stateRanges(meta), log]);
    // A snapshot that is still being received needs its staging record for its own cleanup.
    if (!this.#options.host.isFilling(meta.id)) {
      await sweepRanges(this.#options, [stagingRange(meta.id)]);
    }
    await submit([
      { type: 'delete', key: hardStateKey(meta.id) },
      { type: 'delete', key: applyStateKey(meta.id) },
      { type: 'delete', key: quarantineKey(meta.id) },
      { type: 'delete', key: garbageKey(meta.id) },
    ]);
  }
}
