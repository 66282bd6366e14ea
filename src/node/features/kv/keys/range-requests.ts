// Runs scans and counts across shards. The range is read in consecutive parts, each from the shard
// that holds the part's first key. Each part is linearizable, and `../reads` makes the parts of a
// scan show one point in time.

import type {
  CountResult,
  ScanItem,
  ScanRequest,
  ScanResult,
} from '../../../../lib/api/kv/kv-types.ts';
import {
  compareBytes,
  concatBytes,
  earlierEnd,
  endsAfter,
  isEmptyRange,
  type KeyRange,
  keyAfter,
} from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { nativeRange } from '../../../../lib/kernel/native-range.ts';
import type { CallContext } from '../../../core/routing/call-context.ts';
import type { Router } from '../../../core/routing/router.ts';
import type { Age } from '../state/transactions/transaction.ts';
import { ITEM_BYTES } from './item-pages.ts';
import { COUNT, SCAN } from './key-operations.ts';
import type { ShardPage } from './read-requests.ts';

export interface RangeLimits {
  /** The size at which a scan ends its page. */
  readonly scanBytes: number;
  /** The most shards that one scan visits. */
  readonly scanShards: number;
  /** A count returns a partial result after this many keys, or after `countMs`. */
  readonly countKeys: number;
  readonly countMs: number;
}

export const RANGE_LIMITS: RangeLimits = {
  scanBytes: 2 ** 20,
  scanShards: 128,
  countKeys: 100_000,
  countMs: 1000,
};

export interface RangeRequestsOptions {
  readonly clock: Clock;
  readonly router: Pick<Router, 'find' | 'attempts'>;
  readonly rangeLimits?: RangeLimits;
}

/** Where a scan gets its parts. */
export interface PageSource {
  /** The bounds of the part that holds the key. They may be stale. */
  find(key: Uint8Array): Promise<KeyRange>;
  send(key: Uint8Array, part: ScanRequest): Promise<ShardPage>;
  /** Overrides `RangeLimits.scanBytes`. */
  readonly bytesMax?: number;
  /** The most parts to read. A page that needs more is returned as `interrupted`. */
  readonly partsMax?: number | undefined;
  /** A part that fails makes the scan fail, instead of ending the page. */
  readonly isStrict?: boolean;
}

/** The calls that this class sends to shards bypass the router's limit on requests in flight. */
export class RangeRequests {
  readonly #options: RangeRequestsOptions;
  readonly #limits: RangeLimits;

  constructor(options: RangeRequestsOptions) {
    this.#options = options;
    this.#limits = options.rangeLimits ?? RANGE_LIMITS;
  }

  /** Scans without a consistent view: each shard is read at its own point in time. */
  scan(request: ScanRequest, context: CallContext, age?: Age): Promise<ScanResult> {
    return this.scanFrom(request, this.pageSource(context, age));
  }

  pageSource(context: CallContext, age?: Age): PageSource {
    const { router } = this.#options;
    const { budget, deadline } = context;
    return {
      find: (key) => router.find(key, deadline),
      send: (key, scan) => router.attempts(SCAN, { key, scan, budget, age }, context).run(),
    };
  }

  /**
   * Reads page after page in the requested direction, until it reaches the item limit, the response
   * size limit or the end of the range.
   */
  async scanFrom(request: ScanRequest, source: PageSource): Promise<ScanResult> {
    const { scanShards } = this.#limits;
    const scanBytes = source.bytesMax ?? this.#limits.scanBytes;
    const items: ScanItem[] = [];
    let rest: ScanRequest | undefined = isEmptyRange(request) ? undefined : request;
    let bytes = 0;
    for (let page = 0; rest !== undefined && page < scanShards; page += 1) {
      const wanted: ScanRequest = { ...rest, limit: request.limit - items.length };
      const found: Part<ScanRequest, ShardPage> | MatrixError = await readFirstPart(wanted, source);
      if (found instanceof MatrixError) {
        // Return the items so far as a valid page. The request for the next page hits the error.
        if (items.length === 0 || found.retry === 'no' || source.isStrict === true) throw found;
        return interrupted(items, rest);
      }
      rest = found.rest;
      for (const item of found.result.items) {
        if (items.length > 0 && bytes + sizeOf(item) > scanBytes) {
          return { items, next: borderBefore(item, { items, request }) };
        }
        items.push(item);
        bytes += sizeOf(item);
      }
      // If the shard's page was full, count overhead as it does. Another part would add little.
      const isShardFull = found.result.next !== undefined && source.isStrict !== true;
      const overhead = isShardFull ? items.length * ITEM_BYTES : 0;
      if (items.length >= request.limit || bytes + overhead >= scanBytes) break;
      if (rest !== undefined && page + 1 === source.partsMax) return interrupted(items, rest);
      // Waiting for the lock would show the rest of the shard at another point in time.
      if (found.result.endsAtLock === true) break;
    }
    return rest === undefined ? { items } : { items, next: nextOf(rest) };
  }

  /**
   * Counts until the end of the range, or until the key or time limit of one response. The restore
   * of `backupId` may count keys that clients cannot read yet.
   */
  async count(range: KeyRange, context: CallContext, backupId?: string): Promise<CountResult> {
    const { clock, router } = this.#options;
    const limits = this.#limits;
    const untilMs = clock.now() + limits.countMs;
    let rest: DirectedRange | undefined = isEmptyRange(range)
      ? undefined
      : { ...range, reverse: false };
    let count = 0;
    for (let part = 1; rest !== undefined; part += 1) {
      const found: Part<DirectedRange, CountResult> | MatrixError = await readFirstPart(rest, {
        find: (key) => router.find(key, context.deadline),
        send: (_key, clipped) =>
          router.attempts(COUNT, { range: clipped, backupId }, context).run(),
      });
      if (found instanceof MatrixError) {
        // Return the count so far as a valid partial result. The next call hits the error.
        if (part === 1 || found.retry === 'no') throw found;
        break;
      }
      count += found.result.count;
      rest = found.rest;
      if (count >= limits.countKeys || clock.now() >= untilMs) break;
    }
    return rest === undefined ? { count } : { count, next: rest.start };
  }
}

function interrupted(items: readonly ScanItem[], rest: DirectedRange): ScanResult {
  return { items, next: nextOf(rest), interrupted: true };
}

function nextOf(rest: DirectedRange): Uint8Array {
  return rest.reverse ? rest.end : rest.start;
}

/** The continuation key that makes this item the first of the next page. */
function borderBefore(
  item: ScanItem,
  { items, request }: { readonly items: readonly ScanItem[]; readonly request: ScanRequest },
): Uint8Array {
  if (!request.reverse) return item.key;
  return items.at(-1)?.key ?? keyAfter(item.key);
}

export function sizeOf(item: ScanItem): number {
  return item.key.length + item.value.length;
}

/** With `reverse`, the range is read from its end. */
export interface DirectedRange extends KeyRange {
  readonly reverse: boolean;
}

interface Part<Range, Result> {
  readonly result: Result;
  /** The remaining range, or undefined if none remains. */
  readonly rest: Range | undefined;
}

interface FirstPartOptions<Range, Result> extends Pick<PageSource, 'find'> {
  /** Reads this part of the range from the shard that holds the key. */
  readonly send: (key: Uint8Array, part: Range) => Promise<Result>;
}

/** Longer than any native key or bound, and shorter than `NATIVE_END`. */
const KEY_BYTES_CEILING = 4098;

/** Reads the first shard of the range. Returns a MatrixError instead of throwing it. */
async function readFirstPart<
  Range extends DirectedRange,
  Result extends { readonly next?: Uint8Array },
>(
  wanted: Range,
  options: FirstPartOptions<Range, Result>,
): Promise<Part<Range, Result> | MatrixError> {
  const key = wanted.reverse ? lastKeyBefore(wanted.end) : wanted.start;
  try {
    const clipped = clip(wanted, nativeRange(await options.find(key)));
    const result = await options.send(key, clipped);
    return { result, rest: restOf(wanted, { clipped, next: result.next }) };
  } catch (error) {
    if (error instanceof MatrixError) return error;
    throw error;
  }
}

/**
 * Clips the range to the cached bounds of the shard. If the shard has split since, the shard that
 * holds the start of the range responds and reports how far it read.
 */
function clip<Range extends DirectedRange>(range: Range, shard: KeyRange): Range {
  const start = compareBytes(range.start, shard.start) < 0 ? shard.start : range.start;
  return { ...range, start, end: earlierEnd(range.end, shard.end) };
}

function restOf<Range extends DirectedRange>(
  wanted: Range,
  part: { readonly clipped: Range; readonly next: Uint8Array | undefined },
): Range | undefined {
  const { clipped, next } = part;
  if (wanted.reverse) {
    const end = next ?? clipped.start;
    const isDone = end.length === 0 || compareBytes(end, wanted.start) <= 0;
    return isDone ? undefined : { ...wanted, end };
  }
  const start = next ?? clipped.end;
  const isDone = start.length === 0 || !endsAfter(wanted.end, start);
  return isDone ? undefined : { ...wanted, start };
}

/** The greatest possible key below `end`. An empty `end` is above all native keys. */
export function lastKeyBefore(end: Uint8Array): Uint8Array {
  const fill = (count: number): Uint8Array => new Uint8Array(Math.max(0, count)).fill(0xff);
  const last = end.at(-1);
  if (last === undefined) return fill(KEY_BYTES_CEILING);
  const head = end.subarray(0, -1);
  if (last === 0) return head;
  return concatBytes(head, Uint8Array.of(last - 1), fill(KEY_BYTES_CEILING - end.length));
}
