// Caches recently scanned ranges of user keys with their complete contents. A hit avoids most of
// the cost of a scan: the snapshot, the thread pool, and a buffer for each key and value.
//
// The cache always matches the engine, because every write is reported to it on completion, before
// any reader can see it.

import { RangeList } from '../../../../lib/collections/range-list.ts';
import { entryAt, lowerBound } from '../../../../lib/collections/sorted-entries.ts';
import {
  compareBytes,
  earlierEnd,
  equalBytes,
  isEmptyRange,
  type KeyRange,
  rangeContains,
  unshared,
} from '../../../../lib/kernel/bytes.ts';
import { CorruptRecordError } from '../../../core/storage/checksum.ts';
import type { ScanOptions, ScanPage, WriteOperation } from '../../../core/storage/engine.ts';
import { isDataKey, userKeyOf } from '../../../core/storage/keys.ts';
import { decodeValue } from '../state/record.ts';
import { type StoredItem, storedItem } from './lifetimes.ts';

/** A range and all of its items, in key order. */
export interface KnownRange extends KeyRange {
  readonly items: readonly StoredItem[];
}

interface Span extends KeyRange {
  readonly items: StoredItem[];
  bytes: number;
  /** The number of writes that the span absorbs before it is dropped. A cache hit resets it. */
  credit: number;
}

type WantedRange = KeyRange & Pick<ScanOptions, 'limit' | 'bytesMax'>;

/** The keys written since a page read began. The page may be stale for these keys. */
export type Changes = Uint8Array[];

const BYTES_MAX = 16 * 1024 * 1024;
/** Approximate memory overhead per item. */
const ITEM_BYTES = 400;
/** Approximate memory overhead per span, which matters because many spans are empty. */
const SPAN_BYTES = 400;
/** Larger pages are not cached, because they usually belong to a one-time full scan. */
const PAGE_BYTES_MAX = 256 * 1024;
const SPAN_ITEMS_MAX = 2048;
const CREDIT_WHEN_NEW = 128;
const CREDIT_WHEN_READ = 256;
/** A page is not cached if more writes than this happened while it was read. */
const CHANGES_MAX = 4096;

/**
 * Invariants: spans do not overlap, each span holds all items in its range, and `#bytes` is the sum
 * of their sizes.
 */
export class ScanCache {
  readonly #bytesMax: number;
  readonly #spans = new RangeList<Span>();
  readonly #watched = new Set<Changes>();
  #bytes = 0;

  constructor(bytesMax = BYTES_MAX) {
    this.#bytesMax = bytesMax;
  }

  /** Returns the page in key order if it is fully cached and certain to fit in `bytesMax`. */
  read({ start, end, limit, bytesMax }: WantedRange): ScanPage<StoredItem> | undefined {
    const entries: StoredItem[] = [];
    let bytes = 0;
    for (let from = start; ;) {
      const span = this.#spans.at(from);
      bytes += span?.bytes ?? 0;
      if (span === undefined || bytes > bytesMax) return undefined;
      span.credit = CREDIT_WHEN_READ;
      const { items } = span;
      const isLast = equalBytes(earlierEnd(span.end, end), end);
      const behind = isLast && end.length > 0 ? lowerBound(items, end) : items.length;
      const first = lowerBound(items, from);
      const remaining = limit - entries.length;
      for (let at = first; at < Math.min(behind, first + remaining); at += 1) {
        entries.push(entryAt(items, at));
      }
      if (isLast || behind > first + remaining)
        return { entries, hasMore: behind > first + remaining };
      from = span.end;
    }
  }

  /** Starts recording written keys, for a page that is read from a snapshot taken now. */
  watch(): Changes {
    const changes: Changes = [];
    this.#watched.add(changes);
    return changes;
  }

  /** Stops recording, and caches the page unless a write has made it stale. */
  keep(page: KnownRange | undefined, changes: Changes): void {
    if (!this.#watched.delete(changes) || page === undefined) return;
    if (bytesOf(page.items) > PAGE_BYTES_MAX) return;
    if (changes.some((key) => rangeContains(page, key))) return;
    for (const gap of this.#gapsIn(page)) this.#add(gap, page.items);
    this.#evict();
  }

  /** Applies completed writes to the cache. */
  written(operations: readonly WriteOperation[]): void {
    if (this.#watched.size === 0 && this.#spans.size === 0) return;
    for (const operation of operations) {
      if (!isDataKey(operation.key)) continue;
      const key = userKeyOf(operation.key);
      for (const changes of this.#watched) {
        if (changes.push(key) > CHANGES_MAX) this.#watched.delete(changes);
      }
      const span = this.#spans.at(key);
      if (span !== undefined) this.#changed(span, operation);
    }
    this.#evict();
  }

  /** Updates the span, or drops it if it is written much more often than it is read. */
  #changed(span: Span, operation: WriteOperation): void {
    span.credit -= 1;
    try {
      if (span.credit < 0 || span.items.length > SPAN_ITEMS_MAX) this.#drop(span);
      else this.#update(span, operation);
    } catch (error) {
      if (!(error instanceof CorruptRecordError)) throw error;
      // The next read from disk reports the corruption.
      this.#drop(span);
    }
  }

  #update(span: Span, operation: WriteOperation): void {
    const { items } = span;
    const key = userKeyOf(operation.key);
    const at = lowerBound(items, key);
    const exists = at < items.length && equalBytes(entryAt(items, at).key, key);
    const added = operation.type === 'put' ? [itemOf(operation.key, operation.value)] : [];
    const removed = items.splice(at, exists ? 1 : 0, ...added);
    const grownBy = bytesOf(added) - bytesOf(removed);
    span.bytes += grownBy;
    this.#bytes += grownBy;
  }

  #drop(span: Span): void {
    this.#spans.replace(span, []);
    this.#bytes -= span.bytes;
  }

  /** The parts of a range that are not cached yet. */
  #gapsIn(range: KeyRange): readonly KeyRange[] {
    const gaps: KeyRange[] = [];
    let { start } = range;
    for (const known of this.#spans.overlapping(range)) {
      if (compareBytes(start, known.start) < 0) gaps.push({ start, end: known.start });
      if (known.end.length === 0) return gaps;
      start = known.end;
    }
    const rest = { start, end: range.end };
    return isEmptyRange(rest) ? gaps : [...gaps, rest];
  }

  #add(gap: KeyRange, known: readonly StoredItem[]): void {
    const last = gap.end.length === 0 ? known.length : lowerBound(known, gap.end);
    const items = known.slice(lowerBound(known, gap.start), last).map(withOwnBytes);
    const bytes = SPAN_BYTES + gap.start.length + gap.end.length + bytesOf(items);
    // Copy the bounds, which may be views of a large message.
    const range = { start: new Uint8Array(gap.start), end: new Uint8Array(gap.end) };
    this.#spans.replace(gap, [{ ...range, items, bytes, credit: CREDIT_WHEN_NEW }]);
    this.#bytes += bytes;
  }

  /** Evicts down to half the limit. Spans read since the last eviction go last. */
  #evict(): void {
    if (this.#bytes <= this.#bytesMax) return;
    const bytesWanted = this.#bytesMax / 2;
    while (this.#bytes > bytesWanted) {
      this.#spans.removeAll((span) => {
        const isDropped = span.credit <= CREDIT_WHEN_NEW && this.#bytes > bytesWanted;
        if (isDropped) this.#bytes -= span.bytes;
        span.credit = Math.min(span.credit, CREDIT_WHEN_NEW);
        return isDropped;
      });
    }
  }
}

/** Copies the key and value, which would otherwise pin a large shared buffer. */
function itemOf(key: Uint8Array, record: Uint8Array): StoredItem {
  const stored = decodeValue(key, record);
  return storedItem(new Uint8Array(userKeyOf(key)), stored, new Uint8Array(stored.value));
}

/** A view would retain the rest of the page, or the buffer pool. */
function withOwnBytes(item: StoredItem): StoredItem {
  const key = unshared(item.key);
  const value = unshared(item.value);
  return key === item.key && value === item.value ? item : storedItem(key, item, value);
}

function bytesOf(items: readonly StoredItem[]): number {
  return items.reduce((sum, { key, value }) => sum + ITEM_BYTES + key.length + value.length, 0);
}
