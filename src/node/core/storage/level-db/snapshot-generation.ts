// The snapshots that were opened between the same two writes. They see the same state, so they all
// share one set of before-images.

import { RangeList } from '../../../../lib/collections/range-list.ts';
import {
  compareBytes,
  earlierEnd,
  isEmptyRange,
  type KeyRange,
} from '../../../../lib/kernel/bytes.ts';
import type { EngineSnapshot, ScanOptions, ScanPage } from '../engine.ts';
import { assertCovered } from '../engine-snapshot-guard.ts';
import { beforeImagesRange } from '../keys.ts';
import { scanMerged } from '../merged-scan.ts';
import { EngineSnapshotExpiredError } from '../scan-at.ts';
import { BeforeImages } from './before-images.ts';
import type { LevelDatabase } from './level-database.ts';

export interface LevelEngineSnapshot extends EngineSnapshot {
  scan(options: ScanOptions): Promise<ScanPage>;
}

interface GenerationOptions {
  readonly database: LevelDatabase;
  readonly number: number;
  /** Resolves when LevelDB has the state of this generation. */
  readonly ready: Promise<void>;
  /** Called whenever the last open snapshot closes. */
  readonly onUnused: (generation: EngineSnapshotGeneration) => void;
}

const HIDDEN = beforeImagesRange();

export class EngineSnapshotGeneration {
  readonly images: BeforeImages;
  readonly #options: GenerationOptions;
  readonly #open = new Map<LevelEngineSnapshot, readonly KeyRange[]>();
  #isExpired = false;

  constructor(options: GenerationOptions) {
    this.#options = options;
    this.images = new BeforeImages(options.database, options.number);
  }

  /** True while writes must capture before-images for this generation. */
  get isInUse(): boolean {
    return this.#open.size > 0 && !this.#isExpired;
  }

  open(ranges: readonly KeyRange[]): LevelEngineSnapshot {
    const isExpired = (): boolean => this.#isExpired;
    const snapshot: LevelEngineSnapshot = {
      get isExpired() {
        return isExpired();
      },
      scan: (options) => {
        assertCovered(ranges, options);
        return this.#scan(options);
      },
      close: async () => {
        this.#open.delete(snapshot);
        if (this.#open.size === 0) this.#options.onUnused(this);
      },
    };
    this.#open.set(snapshot, ranges);
    return snapshot;
  }

  /** Every scan that has not finished fails from now on. */
  expire(): void {
    this.#isExpired = true;
  }

  /** The union of the ranges of all open snapshots. */
  ranges(): RangeList<KeyRange> {
    const union = new RangeList<KeyRange>();
    for (const range of [...this.#open.values()].flat()) {
      if (!isEmptyRange(range))
        union.replace(range, [union.overlapping(range).reduce(hull, range)]);
    }
    return union;
  }

  /**
   * Reads the newest state first and the images second. An image is captured before its key is
   * written, so a key that has no image by then was unchanged when it was read.
   */
  async #scan(options: ScanOptions): Promise<ScanPage> {
    const { database, ready } = this.#options;
    await ready;
    const page = await scanMerged(options, {
      base: (range) => database.scan({ ...options, ...range }),
      overlay: (range) => this.images.overlay(range, options.reverse ?? false),
      hidden: HIDDEN,
    });
    if (this.#isExpired) throw new EngineSnapshotExpiredError();
    return page;
  }
}

function hull(a: KeyRange, b: KeyRange): KeyRange {
  return {
    start: compareBytes(a.start, b.start) <= 0 ? a.start : b.start,
    end: earlierEnd(a.end, b.end) === a.end ? b.end : a.end,
  };
}
