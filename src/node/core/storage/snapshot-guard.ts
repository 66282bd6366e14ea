// Defers the close of a snapshot until its running reads have finished.

import { assert } from '../../../lib/kernel/assert.ts';
import { type KeyRange, rangeCovers } from '../../../lib/kernel/bytes.ts';
import type { EngineSnapshot, ScanPage } from './engine.ts';

/** A snapshot preserves only the ranges that it was opened for. */
export function assertCovered(ranges: readonly KeyRange[], scan: KeyRange): void {
  const isCovered = ranges.some((range) => rangeCovers(range, scan));
  assert(isCovered, 'A snapshot was read outside its ranges');
}

export class SnapshotGuard<Inner extends EngineSnapshot> implements EngineSnapshot {
  readonly #inner: Inner;
  readonly #onClosed: (() => void) | undefined;
  readonly #reading = new Set<Promise<ScanPage>>();
  #closing: Promise<void> | undefined;

  constructor(inner: Inner, onClosed?: () => void) {
    this.#inner = inner;
    this.#onClosed = onClosed;
  }

  async read(scan: (inner: Inner) => Promise<ScanPage>): Promise<ScanPage> {
    assert(this.#closing === undefined, 'A snapshot was read after it was closed');
    const reading = scan(this.#inner);
    this.#reading.add(reading);
    try {
      return await reading;
    } finally {
      this.#reading.delete(reading);
    }
  }

  close(): Promise<void> {
    this.#closing ??= Promise.allSettled(this.#reading).then(() => {
      this.#onClosed?.();
      return this.#inner.close();
    });
    return this.#closing;
  }
}
