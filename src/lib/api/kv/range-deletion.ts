// Deletes a range step by step, for the client library and the HTTP API.

import { isEmptyRange, type KeyRange } from '../../kernel/bytes.ts';
import { inPart, MatrixError } from '../../kernel/errors.ts';
import type { BatchResult, CountResult, KeyWrite, ScanRequest, ScanResult } from './kv-types.ts';
import { sendSplitting } from './split-batch.ts';

export interface DeletionCalls {
  /** Fails with UNSUPPORTED if the caller must scan the keys and delete them in batches. */
  deleteRange(range: KeyRange): Promise<CountResult>;
  scan(request: ScanRequest): Promise<ScanResult>;
  batch(writes: readonly KeyWrite[]): Promise<BatchResult>;
}

const PAGE_KEYS = 1000;

export class RangeDeletion {
  count = 0;
  /** The range that remains to be deleted, or undefined once the deletion is complete. */
  rest: KeyRange | undefined;
  readonly #calls: DeletionCalls;
  #needsBatches = false;

  constructor(range: KeyRange, calls: DeletionCalls) {
    this.rest = isEmptyRange(range) ? undefined : range;
    this.#calls = calls;
  }

  /** Continues until the range is deleted, or until `isEnough` returns true after a step. */
  async run(isEnough: () => boolean = () => false): Promise<void> {
    try {
      while (this.rest !== undefined) {
        const next = await (this.#needsBatches
          ? this.#deletePage(this.rest)
          : this.#step(this.rest));
        this.rest = next && { start: next, end: this.rest.end };
        if (isEnough()) return;
      }
    } catch (error) {
      throw this.count > 0 ? inPart(MatrixError.from(error)) : error;
    }
  }

  async #step(range: KeyRange): Promise<Uint8Array | undefined> {
    try {
      const { count, next } = await this.#calls.deleteRange(range);
      this.count += count;
      return next;
    } catch (error) {
      if (!isUnsupported(error)) throw error;
      this.#needsBatches = true;
      return await this.#deletePage(range);
    }
  }

  async #deletePage(range: KeyRange): Promise<Uint8Array | undefined> {
    const { items, next } = await this.#calls.scan({
      ...range,
      limit: PAGE_KEYS,
      reverse: false,
      keysOnly: true,
    });
    if (items.length === 0) return next;
    const deletes = items.map(({ key }): KeyWrite => ({ type: 'delete', key }));
    await sendSplitting(deletes, async (writes) => {
      const { results } = await this.#calls.batch(writes);
      this.count += results.filter(({ existed }) => existed).length;
    });
    return next;
  }
}

/** UNSUPPORTED is nested in `cause` if an earlier attempt lost its connection, as in an upgrade. */
function isUnsupported(error: unknown): boolean {
  return (
    error instanceof MatrixError && (error.code === 'UNSUPPORTED' || isUnsupported(error.cause))
  );
}
