// Ranges of user keys that were scanned lately, with everything that lies in them. A scan that
// finds all of its page here needs no snapshot, no thread, and no buffer for each key and value,
// which is most of what it costs.
//
// What is here is what is on disk: each write is told as soon as it is durable, before anybody
// reads it.

import { RangeList } from '../../../collections/range-list.ts';
import { entryAt, lowerBound } from '../../../collections/sorted-entries.ts';
import {
  compareBytes,
  earlierEnd,
  equalBytes,
  isEmptyRange,
  type KeyRange,
  rangeContains,
} from '../../../kernel/bytes.ts';
import type { ScanItem } from '../../../kernel/kv-types.ts';
import { decodeValue } from '../../shard/kv/record.ts';
import { CorruptRecordError } from '../../storage/checksum.ts';
import type { ScanOptions, ScanPage, WriteOperation } from '../../storage/engine.ts';
import { isDataKey, userKeyOf } from '../../storage/keys.ts';

/** A range with all that lies in it, in the order of keys. */
export interface KnownRange extends KeyRange {
  readonly items: readonly ScanItem[];
}

interface Span extends KeyRange {
  readonly items: ScanItem[];
  bytes: number;
  /** So many writes it still follows; a scan that reads it gives it new credit. */
  credit: number;
}

type WantedRange = KeyRange & Pick<ScanOptions, 'limit' | 'bytesMax'>;

/** Keys that were written since a page began to be read: what the page says of them may be old. */
export type Changes = Uint8Array[];

const BYTES_MAX = 16 * 1024 * 1024;
/** What an item takes beside its bytes, roughly. */
const ITEM_BYTES = 400;
/** The same for a stretch: many have nothing in them. */
const SPAN_BYTES = 400;
/** Larger pages are read by those who go through everything, once. */
const PAGE_BYTES_MAX = 256 * 1024;
const SPAN_ITEMS_MAX = 2048;
const CREDIT_WHEN_NEW = 128;
const CREDIT_WHEN_READ = 256;
/** A page that was overtaken by more writes than that is not kept. */
const CHANGES_MAX = 4096;

/**
 * Invariants: stretches do not overlap; each holds all that lies in it; `#bytes` is the sum of
 * theirs.
 */
export class ScanCache {
  readonly #bytesMax: number;
  readonly #spans = new RangeList<Span>();
  readonly #watched = new Set<Changes>();
  #bytes = 0;

  constructor(bytesMax = BYTES_MAX) {
    this.#bytesMax = bytesMax;
  }

  /**
   * The page in the order of keys, if all of it is here and there is no doubt that it has room for
   * it.
   */
  read({ start, end, limit, bytesMax }: WantedRange): ScanPage<ScanItem> | undefined {
    const entries: ScanItem[] = [];
    let bytes = 0;
    for (let from = start; ; ) {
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

  /**
   * Collects what is written from now on, for a page that is read from a snapshot of this moment.
   */
  watch(): Changes {
    const changes: Changes = [];
    this.#watched.add(changes);
    return changes;
  }

  /** Ends that, and keeps the page unless it is old by now. */
  keep(page: KnownRange | undefined, changes: Changes): void {
    if (!this.#watched.delete(changes) || page === undefined) return;
    if (bytesOf(page.items) > PAGE_BYTES_MAX) return;
    if (changes.some((key) => rangeContains(page, key))) return;
    for (const gap of this.#gapsIn(page)) this.#add(gap, page.items);
    this.#evict();
  }

  /** These are on disk now. */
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

  /** What is written more often than it is read is not worth following. */
  #changed(span: Span, operation: WriteOperation): void {
    span.credit -= 1;
    try {
      if (span.credit < 0 || span.items.length > SPAN_ITEMS_MAX) this.#drop(span);
      else this.#update(span, operation);
    } catch (error) {
      if (!(error instanceof CorruptRecordError)) throw error;
      // Whoever reads the record from the disk will say that it is damaged.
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

  /** The parts of a range that are not here yet. */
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

  #add(gap: KeyRange, known: readonly ScanItem[]): void {
    const last = gap.end.length === 0 ? known.length : lowerBound(known, gap.end);
    const items = known.slice(lowerBound(known, gap.start), last).map(withOwnValue);
    const bytes = SPAN_BYTES + gap.start.length + gap.end.length + bytesOf(items);
    // The bounds may be views of a large message.
    const range = { start: copyOf(gap.start), end: copyOf(gap.end) };
    this.#spans.replace(gap, [{ ...range, items, bytes, credit: CREDIT_WHEN_NEW }]);
    this.#bytes += bytes;
  }

  /** What was read since the last time stays, unless that is too much by itself. */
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

/** Copies: what is written lies in buffers that it shares with much else. */
function itemOf(key: Uint8Array, record: Uint8Array): ScanItem {
  const { value, version } = decodeValue(key, record);
  return { key: copyOf(userKeyOf(key)), value: copyOf(value), version };
}

/** The large values of a page share their memory: one of them would keep it all. */
function withOwnValue(item: ScanItem): ScanItem {
  const { key, value, version } = item;
  const isShared = value.buffer.byteLength > value.length + ITEM_BYTES;
  return isShared ? { key, value: copyOf(value), version } : item;
}

function copyOf(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes);
}

function bytesOf(items: readonly ScanItem[]): number {
  return items.reduce((sum, { key, value }) => sum + ITEM_BYTES + key.length + value.length, 0);
}
