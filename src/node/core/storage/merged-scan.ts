// Scans a database with sorted in-memory layers merged over it: unflushed writes, or the
// before-images of a snapshot.

import {
  compareBytes,
  EMPTY,
  equalBytes,
  type KeyRange,
  keyAfter,
  rangeContains,
  rangesOverlap,
} from '../../../lib/kernel/bytes.ts';
import type { EngineEntry, ScanOptions, ScanPage } from './engine.ts';
import { isLogKey } from './keys.ts';
import { PageBuilder } from './page-builder.ts';
import type { SortedMap } from './sorted-map.ts';

/** The tombstone marker. It is compared by identity, so an empty value is not mistaken for it. */
export const DELETED = new Uint8Array(0);

const EXTRA_ENTRIES_MAX = 1024;

export interface Overlay {
  /** The first layer that has a key wins. They must not change while they are read. */
  readonly layers: readonly SortedMap[];
  /** Set when the layers cover the range only up to this key, in the direction of the scan. */
  readonly last?: Uint8Array | undefined;
}

export interface MergeSources {
  /** The first page of a range in the database. */
  base(wanted: KeyRange & Pick<ScanOptions, 'limit'>): Promise<ScanPage>;
  /** Called after `base`, with the range that its page covers. */
  overlay(range: KeyRange): Overlay | Promise<Overlay>;
  /** Internal records, which the scan omits. */
  readonly hidden: KeyRange;
}

export async function scanMerged(options: ScanOptions, sources: MergeSources): Promise<ScanPage> {
  const { reverse = false, keysOnly = false } = options;
  let range: KeyRange = { start: options.start, end: options.end };
  const isHiddenInRange = rangesOverlap(range, sources.hidden);
  const page = new PageBuilder(options);
  // The layers may hide long runs of entries, such as the consumed head of a queue.
  for (let extra = 0; ; extra = Math.min(4 * extra + 4, EXTRA_ENTRIES_MAX)) {
    const base = await sources.base({ ...range, limit: page.capacityLeft + extra });
    const baseLast = base.hasMore ? base.entries.at(-1)?.key : undefined;
    const { layers, last = baseLast } = await sources.overlay(upTo(baseLast, range, reverse));
    // Keys past the end of either source belong to the next iteration.
    const covered = upTo(last, range, reverse);
    const changed = layers.filter((layer) => hasAny(layer, covered));
    // Fast path: most ranges have no recent writes.
    if (changed.length === 0 && !isHiddenInRange && extra === 0) return base;
    for (const entry of merge(base.entries, changed, { range: covered, reverse })) {
      if (last !== baseLast && !rangeContains(covered, entry.key)) break;
      if (isHiddenInRange && rangeContains(sources.hidden, entry.key)) continue;
      if (!page.add(keysOnly ? { key: entry.key, value: EMPTY } : entry)) return page.finish(true);
    }
    if (last === undefined) return page.finish(false);
    range = reverse ? { ...range, end: last } : { ...range, start: keyAfter(last) };
  }
}

function hasAny(layer: SortedMap, range: KeyRange): boolean {
  const first = layer.from(range.start).next();
  return first.done !== true && rangeContains(range, first.value.key);
}

function upTo(last: Uint8Array | undefined, range: KeyRange, reverse: boolean): KeyRange {
  if (last === undefined) return range;
  return reverse ? { start: last, end: range.end } : { start: range.start, end: keyAfter(last) };
}

function* merge(
  below: readonly EngineEntry[],
  layers: readonly SortedMap[],
  { range, reverse }: { readonly range: KeyRange; readonly reverse: boolean },
): Generator<EngineEntry> {
  // Only layer entries are copied, because the database already returns copies.
  const sources = layers.map((layer) => copies(within(layer, range, reverse)));
  const heads = [...sources, below.values()].map((source) => ({ source, next: source.next() }));
  for (;;) {
    let first: EngineEntry | undefined;
    for (const { next } of heads) {
      if (next.done !== true && (first === undefined || isBefore(next.value, first, reverse))) {
        first = next.value;
      }
    }
    if (first === undefined) return;
    for (const head of heads) {
      if (head.next.done !== true && equalBytes(head.next.value.key, first.key)) {
        head.next = head.source.next();
      }
    }
    if (first.value !== DELETED) yield first;
  }
}

function* copies(entries: Iterable<EngineEntry>): Generator<EngineEntry> {
  for (const { key, value } of entries) {
    // Share a log entry: it never changes, and the Raft log would retain a copy for a long time.
    const isShared = value === DELETED || isLogKey(key);
    yield { key: Buffer.from(key), value: isShared ? value : Buffer.from(value) };
  }
}

function isBefore(a: EngineEntry, b: EngineEntry, reverse: boolean): boolean {
  const order = compareBytes(a.key, b.key);
  return reverse ? order > 0 : order < 0;
}

function* within(layer: SortedMap, range: KeyRange, reverse: boolean): Generator<EngineEntry> {
  const inOrder = reverse
    ? layer.before(range.end.length === 0 ? undefined : range.end)
    : layer.from(range.start);
  for (const entry of inOrder) {
    if (!rangeContains(range, entry.key)) return;
    yield entry;
  }
}
