// Deletes what is left of removed replicas, one after the other, in the background. The marker that
// says so lies on disk since the removal, so a crash in between only makes it start again.

import { CorruptionError } from '../../../kernel/corruption.ts';
import type { ShardId } from '../../../kernel/ids.ts';
import type { ShardMeta } from '../../shard/model/shard-meta.ts';
import { stateRangesOf } from '../../shard/model/state-ranges.ts';
import { decodeGarbage, readMeta } from '../../shard/shard-records.ts';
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
import type { Quarantine } from './quarantine.ts';
import { type SweepOptions, sweepRanges } from './range-sweep.ts';

export interface GarbageCollectorOptions
  extends SweepOptions,
    Pick<StoreContext, 'host' | 'observer' | 'failed'> {
  readonly quarantine: Pick<Quarantine, 'release'>;
}

/** Markers read at start; more than this many removed replicas at once are not possible. */
const MARKERS_MAX = 100_000;

export class GarbageCollector {
  readonly #options: GarbageCollectorOptions;
  /** One for each shard, oldest first; the first is being deleted. */
  readonly #queue = new Map<ShardId, ShardMeta>();
  #isRunning = false;
  #isStopped = false;

  constructor(options: GarbageCollectorOptions) {
    this.#options = options;
  }

  /** Goes on with what a crash has interrupted. */
  async resume(): Promise<void> {
    const page = await this.#options.engine.scan({
      ...garbageRange(),
      limit: MARKERS_MAX,
      bytesMax: Number.MAX_SAFE_INTEGER,
    });
    for (const { key, value } of page.entries) this.collect(this.#markedBy(key, value));
  }

  /** The tombstone says the same as the marker: they were written together. */
  #markedBy(key: Uint8Array, value: Uint8Array): ShardMeta {
    try {
      return decodeGarbage(key, value);
    } catch (error) {
      if (!(error instanceof CorruptionError)) throw error;
      const tombstone = readMeta(this.#options.engine, shardIdOfGarbageKey(key));
      if (tombstone?.state !== 'tombstone') throw error;
      return tombstone.meta;
    }
  }

  /**
   * The tombstone and the marker of this replica are durable. To be told twice, by the group and by
   * a proof, is the same as once: a second round could meet the next replica of the shard.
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
    // A map takes in what is added while it is gone through.
    for (const [shardId, meta] of this.#queue) {
      if (this.#isStopped) return;
      await this.#sweep(meta);
      this.#queue.delete(shardId);
      this.#options.host.release(shardId, 'garbage');
      this.#options.quarantine.release(shardId);
      this.#options.observer.log.info({ shard: meta.id }, 'Removed replica was destroyed');
    }
    // Here, and not when the promise is settled: whoever came in between would be waited for by
    // nobody.
    this.#isRunning = false;
  }

  async #sweep(meta: ShardMeta): Promise<void> {
    const { submit } = this.#options;
    const log = logRange(meta.id, 0, Number.MAX_SAFE_INTEGER);
    await sweepRanges(this.#options, [...stateRangesOf(meta), log]);
    // Whoever still takes a snapshot in needs its record to clear what came.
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
