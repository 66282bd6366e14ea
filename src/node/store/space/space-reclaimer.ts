// Gives the space of what was deleted back. LevelDB only marks it, and it stays in the files until
// a compaction happens to meet it (google/leveldb#603). Compactions follow what is written, so
// where much is deleted and little written they come late or never. So a range is compacted by hand
// once enough of it was deleted; one at a time, as each run first flushes what LevelDB holds in
// memory and occupies one of the few threads of the pool.

import { EMPTY, type KeyRange } from '../../../kernel/bytes.ts';
import type { SpaceAccount } from '../../../kernel/disk-level.ts';
import type { Observer } from '../../../kernel/observer.ts';
import type { Engine } from '../../storage/engine.ts';

export interface SpaceReclaimerOptions {
  readonly engine: Pick<Engine, 'compact'>;
  readonly observer: Observer;
  /** Without it a sweep assumes that a compaction has the space it needs. */
  readonly space?: Pick<SpaceAccount, 'check'>;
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
  /** What `sweep` has still to compact, last range first; undefined before the first sweep. */
  #unswept: KeyRange[] | undefined;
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

  /**
   * Compacts all keys, range by range between these ascending borders, while space is short and
   * nothing else waits. Once per process, because what earlier ones deleted is not counted here.
   */
  sweep(boundaries: () => readonly Uint8Array[]): void {
    if (!this.#isSpaceShort) return;
    this.#unswept ??= [EMPTY, ...boundaries()]
      .map((start, at, starts) => ({ start, end: starts[at + 1] ?? EMPTY }))
      .reverse();
    if (!this.#isRunning) void this.#run();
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
    for (let range = this.#next(); range !== undefined; range = this.#next()) {
      try {
        await this.#options.engine.compact(
          this.#isSpaceShort ? { ...range, isSpaceShort: true } : range,
        );
      } catch (error) {
        const from = Buffer.from(range.start).toString('hex');
        this.#options.observer.log.warn({ from, error }, 'Deleted space was not given back');
      }
    }
    this.#isRunning = false;
  }

  #next(): KeyRange | undefined {
    if (this.#isStopped) return undefined;
    for (const [name, range] of this.#waiting) {
      this.#waiting.delete(name);
      return range;
    }
    // A compaction that fails for lack of space would end the process after every start.
    if (!this.#isSpaceShort || this.#options.space?.check('reclaim') === 'used') return undefined;
    return this.#unswept?.pop();
  }
}
