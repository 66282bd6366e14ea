// Defers the close or expiry of an engine snapshot until its running reads have finished.

import { assert } from '../../../lib/kernel/assert.ts';
import { type KeyRange, rangeCovers } from '../../../lib/kernel/bytes.ts';
import type { EngineSnapshot, ScanPage } from './engine.ts';
import { EngineSnapshotExpiredError } from './scan-at.ts';

/** A snapshot preserves only the ranges that it was opened for. */
export function assertCovered(ranges: readonly KeyRange[], scan: KeyRange): void {
  const isCovered = ranges.some((range) => rangeCovers(range, scan));
  assert(isCovered, 'A snapshot was read outside its ranges');
}

export class EngineSnapshotGuard<Inner extends EngineSnapshot> implements EngineSnapshot {
  readonly #inner: Inner;
  readonly #onClosed: (() => void) | undefined;
  readonly #reading = new Set<Promise<ScanPage>>();
  #closing: Promise<void> | undefined;
  #isExpired = false;

  constructor(inner: Inner, onClosed?: () => void) {
    this.#inner = inner;
    this.#onClosed = onClosed;
  }

  get isExpired(): boolean {
    return this.#isExpired || this.#inner.isExpired;
  }

  async read(scan: (inner: Inner) => Promise<ScanPage>): Promise<ScanPage> {
    if (this.#isExpired) throw new EngineSnapshotExpiredError();
    assert(this.#closing === undefined, 'A snapshot was read after it was closed');
    const reading = scan(this.#inner);
    this.#reading.add(reading);
    try {
      return await reading;
    } finally {
      this.#reading.delete(reading);
    }
  }

  /** Closes the snapshot without its owner, whose further reads fail. */
  expire(): Promise<void> {
    this.#isExpired = true;
    return this.close();
  }

  close(): Promise<void> {
    this.#closing ??= Promise.allSettled(this.#reading).then(() => {
      this.#onClosed?.();
      return this.#inner.close();
    });
    return this.#closing;
  }
}
