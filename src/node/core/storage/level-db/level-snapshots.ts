// Snapshots that hold no LevelDB snapshot open (ADR 0036). Before a write changes a key that an
// open snapshot covers, it saves the old value as a before-image. A scan of the snapshot merges
// these images over the newest state.
//
// Invariants:
// - A write commits only after every generation in use has an image of each key that it covers.
// - Images in memory stay within the budget, apart from the image that exceeds it.

import type { KeyRange } from '../../../../lib/kernel/bytes.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import type { WriteOperation } from '../engine.ts';
import { EngineSnapshotSpace, type EngineSnapshotSpaceOptions } from '../engine-snapshot-space.ts';
import { beforeImagesRange } from '../keys.ts';
import { readPages } from '../read-pages.ts';
import { type LevelDatabase, PIECE_OPERATIONS } from './level-database.ts';
import { EngineSnapshotGeneration, type LevelEngineSnapshot } from './snapshot-generation.ts';

export interface LevelSnapshotsOptions
  extends Pick<EngineSnapshotSpaceOptions, 'clock' | 'spareBytes'> {
  readonly database: LevelDatabase;
  readonly observer: Observer;
  /** The memory limit for the before-images of all snapshots. */
  readonly memoryBytesMax: number;
}

/** A spill first takes twice its size on disk: in LevelDB's log, and in a table. */
const SPILL_COPIES = 2;
const PURGE_PAGE = { limit: 4096, bytesMax: 1024 * 1024, keysOnly: true };

export class LevelSnapshots {
  readonly #options: LevelSnapshotsOptions;
  /** Generations in use that were opened before the latest write. No snapshot joins them. */
  readonly #frozen = new Set<EngineSnapshotGeneration>();
  readonly #space: EngineSnapshotSpace;
  #generations = 0;
  #current: EngineSnapshotGeneration;
  #purging = Promise.resolve();
  #isClosed = false;

  private constructor(options: LevelSnapshotsOptions) {
    this.#options = options;
    this.#space = new EngineSnapshotSpace({
      ...options,
      isHeld: () => this.#spilled().length > 0,
      expire: () => {
        for (const generation of this.#spilled()) this.#expire(generation);
      },
    });
    this.#current = this.#newGeneration(Promise.resolve());
  }

  /** Deletes the images that the previous process left behind. */
  static async open(options: LevelSnapshotsOptions): Promise<LevelSnapshots> {
    const snapshots = new LevelSnapshots(options);
    await snapshots.#purge(beforeImagesRange());
    return snapshots;
  }

  open(ranges: readonly KeyRange[]): LevelEngineSnapshot {
    return this.#current.open(ranges);
  }

  /** Writes to the database without changing what open snapshots see. One call at a time. */
  async write(operations: readonly WriteOperation[]): Promise<void> {
    for (const generation of this.#frozen) await this.#capture(generation, operations);
    // Snapshots opened from here on include this write, and their scans wait for it.
    const previous = this.#current;
    const written = Promise.withResolvers<void>();
    this.#current = this.#newGeneration(written.promise);
    if (previous.isInUse) this.#frozen.add(previous);
    try {
      // Short scans finish while the batch is built, so they usually need no images.
      await this.#options.database.write(operations, () => this.#capture(previous, operations));
    } finally {
      written.resolve();
    }
    void this.#space.check();
  }

  /** Leaves the remaining images to the next start. */
  close(): Promise<void> {
    this.#isClosed = true;
    this.#space.close();
    return this.#purging;
  }

  #newGeneration(ready: Promise<void>): EngineSnapshotGeneration {
    this.#generations += 1;
    return new EngineSnapshotGeneration({
      database: this.#options.database,
      number: this.#generations,
      ready,
      onUnused: (generation) => this.#release(generation),
    });
  }

  async #capture(
    generation: EngineSnapshotGeneration,
    operations: readonly WriteOperation[],
  ): Promise<void> {
    if (!generation.isInUse) return;
    const { database, memoryBytesMax } = this.#options;
    const ranges = generation.ranges();
    for (const [at, { key }] of operations.entries()) {
      if (at > 0 && at % PIECE_OPERATIONS === 0) await database.yieldToEventLoop();
      if (!generation.isInUse) return;
      if (ranges.at(key) === undefined) continue;
      generation.images.capture(key);
      if (this.#memoryBytes() > memoryBytesMax) await this.#freeMemory();
    }
  }

  #memoryBytes(): number {
    let bytes = 0;
    for (const { images } of this.#frozen) bytes += images.memoryBytes;
    return bytes;
  }

  /** Spills the generation that holds the most memory, or expires it if space is short. */
  async #freeMemory(): Promise<void> {
    const { spareBytes, memoryBytesMax } = this.#options;
    const spare = (await spareBytes?.()) ?? Number.POSITIVE_INFINITY;
    const [largest] = [...this.#frozen].sort((a, b) => b.images.memoryBytes - a.images.memoryBytes);
    // A snapshot may have closed in the meantime.
    if (largest === undefined || this.#memoryBytes() <= memoryBytesMax) return;
    if (spare >= SPILL_COPIES * largest.images.memoryBytes) {
      const spilling = largest.images.spill();
      // A purge that overtook this write would leave its images behind.
      this.#purging = Promise.allSettled([this.#purging, spilling]).then(() => {});
      await spilling;
    } else this.#expire(largest);
  }

  #spilled(): readonly EngineSnapshotGeneration[] {
    return [...this.#frozen].filter(({ images }) => images.spilledRange !== undefined);
  }

  #expire(generation: EngineSnapshotGeneration): void {
    this.#options.observer.log.warn(
      {},
      'Storage snapshot expired because it retains overwritten values and the disk is short of space',
    );
    generation.expire();
    this.#release(generation);
  }

  #release(generation: EngineSnapshotGeneration): void {
    if (!this.#frozen.delete(generation)) return;
    generation.images.releaseMemory();
    const range = generation.images.spilledRange;
    if (range === undefined) return;
    this.#purging = this.#purging
      .then(() => this.#purge(range))
      // The next startup deletes them. If a write failed, the next write fails too.
      .catch((error) => this.#options.observer.log.warn({ error }, 'Cannot delete before-images'));
  }

  async #purge(range: KeyRange): Promise<void> {
    if (this.#isClosed) return;
    const { database } = this.#options;
    let hasDeleted = false;
    for await (const page of readPages(database, { ...range, ...PURGE_PAGE })) {
      await database.write(page.map(({ key }) => ({ type: 'delete', key })));
      if (this.#isClosed) return;
      hasDeleted = true;
    }
    if (hasDeleted) await database.compact(range);
  }
}
