// Gives the space of what was deleted back. LevelDB only marks it, and it stays in the files until
// a compaction happens to meet it (google/leveldb#603). Compactions follow what is written, so
// where much is deleted and little written they come late or never. So a range is compacted by hand
// once enough of it was deleted; one at a time, as each run first flushes what LevelDB holds in
// memory and occupies one of the few threads of the pool.

import type { KeyRange } from '../../../kernel/bytes.ts';
import type { Observer } from '../../../kernel/observer.ts';
import type { Engine } from '../../storage/engine.ts';

export interface SpaceReclaimerOptions {
  readonly engine: Pick<Engine, 'compact'>;
  readonly observer: Observer;
  /** Deleted bytes of one range that are worth a compaction. */
  readonly worthBytes?: number;
}

interface Deleted {
  readonly range: KeyRange;
  readonly bytes: number;
}

const WORTH_BYTES = 64 * 1024 * 1024;
/** On a full disk less is worth it: so many times less. */
const SHORT_FACTOR = 64;
/** Ranges whose deleted bytes are counted; beyond, the count starts anew. */
const RANGES_MAX = 200_000;

export class SpaceReclaimer {
  readonly #options: SpaceReclaimerOptions;
  /** By the beginning of the range, in hexadecimal. */
  readonly #deleted = new Map<string, Deleted>();
  readonly #waiting = new Map<string, KeyRange>();
  #isSpaceShort = false;
  #isRunning = false;
  #isStopped = false;

  constructor(options: SpaceReclaimerOptions) {
    this.#options = options;
  }

  /** So many bytes of keys and values in the range were deleted, durably. */
  deleted(range: KeyRange, bytes: number): void {
    const name = Buffer.from(range.start).toString('hex');
    if (this.#deleted.size >= RANGES_MAX && !this.#deleted.has(name)) this.#deleted.clear();
    const total = (this.#deleted.get(name)?.bytes ?? 0) + bytes;
    if (total >= this.#worthBytes) this.#compactSoon(name, range);
    else this.#deleted.set(name, { range, bytes: total });
  }

  /** Whether space is short: then ranges are compacted of which much less was deleted. */
  spaceIsShort(isShort: boolean): void {
    this.#isSpaceShort = isShort;
    for (const [name, { range, bytes }] of this.#deleted) {
      if (bytes >= this.#worthBytes) this.#compactSoon(name, range);
    }
  }

  stop(): void {
    this.#isStopped = true;
  }

  get #worthBytes(): number {
    const { worthBytes = WORTH_BYTES } = this.#options;
    return this.#isSpaceShort ? worthBytes / SHORT_FACTOR : worthBytes;
  }

  #compactSoon(name: string, range: KeyRange): void {
    this.#deleted.delete(name);
    this.#waiting.set(name, range);
    if (!this.#isRunning) void this.#run();
  }

  /** Never rejects: space that is not given back now is given back another time. */
  async #run(): Promise<void> {
    this.#isRunning = true;
    // A map takes in what is added while it is gone through.
    for (const [name, range] of this.#waiting) {
      if (this.#isStopped) break;
      this.#waiting.delete(name);
      try {
        await this.#options.engine.compact(
          this.#isSpaceShort ? { ...range, isSpaceShort: true } : range,
        );
      } catch (error) {
        this.#options.observer.log.warn({ from: name, error }, 'Deleted space was not given back');
      }
    }
    this.#isRunning = false;
  }
}
