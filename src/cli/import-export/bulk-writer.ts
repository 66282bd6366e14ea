// Writes a stream of entries to the native keys or a keyspace, in bounded memory. It is cut into
// windows. A window is sorted, so that its batches mostly lie in one shard each, and the batches
// are written concurrently while the next window is read.
//
// Invariant: a window starts only after the previous one is completely written, and holds each key
// once. The result therefore equals that of writing the entries one by one.

import { SMALL_BATCH_WRITES_MAX } from '../../lib/api/kv/batches.ts';
import { VALUE_BYTES_DEFAULT } from '../../lib/api/kv/kv-limits.ts';
import { sendSplitting } from '../../lib/api/kv/split-batch.ts';
import type { Entry } from '../../lib/backup/api/entries.ts';
import { compareBytes, equalBytes } from '../../lib/kernel/bytes.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import type { Keys, Put } from '../keys.ts';

export interface BulkWriterOptions<Item extends Entry> {
  /** Keeps the keys that exist, including those that an earlier entry has written. */
  readonly onlyAbsent?: boolean;
  /** Called after each window. */
  readonly onProgress?: (state: BulkState<Item>) => void;
  /** Tests pass a smaller value. */
  readonly windowEntriesMax?: number;
}

export interface BulkState<Item extends Entry> {
  /** Entries that are known to be written, including those that a later entry has replaced. */
  readonly written: number;
  /** Entries that were not written because their key exists. */
  readonly kept: number;
  /** The size of the keys and values up to `doneThrough`. */
  readonly bytes: number;
  /** This entry and all before it are written or kept. */
  readonly doneThrough: Item | undefined;
  /**
   * Set by a failure if entries after `doneThrough` may be written. None after this one was sent.
   */
  readonly inDoubtThrough: Item | undefined;
  /** The entry that the cluster rejected as invalid or too large. */
  readonly rejected: Item | undefined;
}

const WINDOW_ENTRIES_MAX = 32_768;
const WINDOW_BYTES_MAX = 8 * 2 ** 20;
const BATCH_BYTES_MAX = 256 * 2 ** 10;
const BATCHES_IN_FLIGHT_MAX = 16;
/** Shard boundaries only save retries, so they are not worth a long wait. */
const BOUNDARIES_TIMEOUT_MS = 1_000;
const ABSENT = { type: 'absent' } as const;

export class BulkWriter<Item extends Entry = Entry> {
  readonly #kv: Keys;
  readonly #options: BulkWriterOptions<Item>;
  readonly #state: { -readonly [Name in keyof BulkState<Item>]: BulkState<Item>[Name] } = {
    written: 0,
    kept: 0,
    bytes: 0,
    doneThrough: undefined,
    inDoubtThrough: undefined,
    rejected: undefined,
  };
  /** The first keys of the shards, in order. */
  #boundaries: readonly Uint8Array[] = [];
  /** Whether a batch of the current window was applied, or has an unknown outcome. */
  #mayHaveChangedKeys = false;

  constructor(kv: Keys, options: BulkWriterOptions<Item> = {}) {
    this.#kv = kv;
    this.#options = options;
  }

  /** Also valid after `write` has failed. */
  get state(): BulkState<Item> {
    return { ...this.#state };
  }

  /**
   * Settles only when no batch is in flight. If `pages` throws, the entries that were read until
   * then are written first, whereas `signal` stops before the next batch. A batch with an unknown
   * outcome is not sent again, because the first copy could still be applied after a later entry
   * for the same key.
   */
  async write(
    pages: AsyncIterable<readonly Item[]> | Iterable<readonly Item[]>,
    signal?: AbortSignal,
  ): Promise<BulkState<Item>> {
    const entriesMax = this.#options.windowEntriesMax ?? WINDOW_ENTRIES_MAX;
    let writing: Promise<void> = Promise.resolve();
    try {
      for await (const window of windowsOf(pages, entriesMax)) {
        await writing;
        writing = this.#writeWindow(window, signal);
        // The failure is thrown where `writing` is awaited.
        writing.catch(() => {});
      }
    } finally {
      await writing;
    }
    return this.state;
  }

  async #writeWindow(window: readonly Item[], signal: AbortSignal | undefined): Promise<void> {
    // A batch that spans shards takes twice the work, and an import causes splits.
    await this.#refreshBoundaries();
    const { onlyAbsent = false, onProgress } = this.#options;
    const distinct = sortDistinct(window, onlyAbsent ? 'first' : 'last');
    const batches = batchesOf(distinct, this.#boundaries);
    const errors: unknown[] = [];
    const work = async (): Promise<void> => {
      for (const batch of batches) {
        signal?.throwIfAborted();
        await sendSplitting(batch, (part) => this.#writeBatch(part));
      }
    };
    this.#mayHaveChangedKeys = false;
    // A worker that fails closes the shared generator, which stops the others.
    await Promise.all(
      Array.from({ length: BATCHES_IN_FLIGHT_MAX }, () =>
        work().catch((error: unknown) => errors.push(error)),
      ),
    );
    if (errors.length > 0) {
      if (this.#mayHaveChangedKeys) this.#state.inDoubtThrough = window.at(-1);
      throw errors.find((error) => MatrixError.from(error).outcome === 'unknown') ?? errors[0];
    }
    this.#state[onlyAbsent ? 'kept' : 'written'] += window.length - distinct.length;
    this.#state.bytes += window.reduce((sum, entry) => sum + sizeOf(entry), 0);
    this.#state.doneThrough = window.at(-1);
    onProgress?.(this.state);
  }

  async #writeBatch(batch: readonly Item[]): Promise<void> {
    const onlyIf = this.#options.onlyAbsent === true ? ABSENT : undefined;
    const toWrite = ({ key, value, ttlMs }: Item): Put => ({
      type: 'put',
      key,
      value,
      ttlMs,
      onlyIf,
    });
    let rest = batch;
    try {
      // One existing key fails the whole batch, but the result names all that exist.
      while (rest.length > 0) {
        const { applied, results } = await this.#kv.batch(rest.map(toWrite));
        if (applied) break;
        rest = rest.filter((_, index) => results[index]?.existed !== true);
      }
    } catch (error) {
      const { code, outcome } = MatrixError.from(error);
      this.#mayHaveChangedKeys ||= outcome === 'unknown';
      const isInvalid = code === 'INVALID_ARGUMENT' || code === 'TOO_LARGE';
      if (isInvalid && batch.length === 1) this.#state.rejected ??= batch[0];
      throw error;
    }
    this.#mayHaveChangedKeys ||= rest.length > 0;
    this.#state.written += rest.length;
    this.#state.kept += batch.length - rest.length;
  }

  async #refreshBoundaries(): Promise<void> {
    try {
      this.#boundaries = await this.#kv.shardStarts({ timeoutMs: BOUNDARIES_TIMEOUT_MS });
    } catch {
      // Keep the old boundaries. Writes need no Prophet leader, and report their own failures.
    }
  }
}

/** Yields the incomplete last window also if `pages` throws. */
async function* windowsOf<Item extends Entry>(
  pages: AsyncIterable<readonly Item[]> | Iterable<readonly Item[]>,
  entriesMax: number,
): AsyncGenerator<readonly Item[]> {
  let window: Item[] = [];
  let bytes = 0;
  const take = (): readonly Item[] => {
    const taken = window;
    window = [];
    bytes = 0;
    return taken;
  };
  try {
    for await (const page of pages) {
      for (const entry of page) {
        // The cluster may reject so large a value. In its own window, it leaves no others in doubt.
        const isAlone = entry.value.length > VALUE_BYTES_DEFAULT;
        if (isAlone && window.length > 0) yield take();
        window.push(entry);
        bytes += sizeOf(entry);
        if (isAlone || window.length >= entriesMax || bytes >= WINDOW_BYTES_MAX) yield take();
      }
    }
  } catch (error) {
    if (window.length > 0) yield take();
    throw error;
  }
  if (window.length > 0) yield take();
}

function sortDistinct<Item extends Entry>(
  entries: readonly Item[],
  winner: 'first' | 'last',
): readonly Item[] {
  // The sort is stable, so entries with the same key stay in their order.
  const sorted = entries.toSorted((a, b) => compareBytes(a.key, b.key));
  return sorted.filter(({ key }, index) => {
    const rival = sorted[winner === 'first' ? index - 1 : index + 1];
    return rival === undefined || !equalBytes(rival.key, key);
  });
}

function* batchesOf<Item extends Entry>(
  sorted: readonly Item[],
  boundaries: readonly Uint8Array[],
): Generator<readonly Item[]> {
  let batch: Item[] = [];
  let bytes = 0;
  let passed = 0;
  for (const entry of sorted) {
    const passedBefore = passed;
    while (isAtOrAfter(entry.key, boundaries[passed])) passed += 1;
    const isFull =
      batch.length === SMALL_BATCH_WRITES_MAX || bytes + sizeOf(entry) > BATCH_BYTES_MAX;
    if (batch.length > 0 && (isFull || passed > passedBefore)) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    batch.push(entry);
    bytes += sizeOf(entry);
  }
  if (batch.length > 0) yield batch;
}

function isAtOrAfter(key: Uint8Array, boundary: Uint8Array | undefined): boolean {
  return boundary !== undefined && compareBytes(key, boundary) >= 0;
}

function sizeOf({ key, value }: Entry): number {
  return key.length + value.length;
}
