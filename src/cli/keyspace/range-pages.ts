// Reads a range of etcd's API at one revision, in pages of a bounded size.

import { sizeOf } from '../../lib/api/keyspace/batches.ts';
import { EMPTY, type KeyRange, keyAfter } from '../../lib/kernel/bytes.ts';
import type { Clock } from '../../lib/kernel/clock.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import {
  RangeRequest_SortOrder,
  type RangeRequestInit,
  type RangeResponse,
} from '../../lib/wire/gen/etcd/rpc_pb.ts';
import type { Page } from './copy/copy.ts';

/** The default is all keys of the newest revision, in ascending order. */
export interface RangeQuery extends Partial<KeyRange> {
  readonly revision?: number;
  /** Reads each page at the newest revision, instead of all pages at one revision. */
  readonly followsWrites?: boolean;
  readonly limit?: number;
  readonly reverse?: boolean;
  readonly keysOnly?: boolean;
}

export interface RangeSource {
  /** Must fail with TOO_LARGE for a response above `RESPONSE_BYTES_MAX`. */
  read(request: RangeRequestInit): Promise<RangeResponse>;
  readonly clock: Pick<Clock, 'now'>;
  /** Of each read. */
  readonly timeoutMs: number;
}

/** etcd's `\0`: as `key` it is the lowest key, and as `rangeEnd` it means no upper bound. */
export const ZERO: Uint8Array = Uint8Array.of(0);
export const RESPONSE_BYTES_MAX = 32 * 1024 * 1024;

/** The target size of a page. etcd limits only the number of keys, so that number adapts. */
const PAGE_BYTES = 4 * 1024 * 1024;
/** On a slow link, a page shrinks until it takes this share of the timeout, or has this size. */
const TIMEOUT_SHARE = 0.25;
const PAGE_BYTES_MIN = 256 * 1024;
const PAGE_KEYS_FIRST = 16;
const PAGE_KEYS_MAX = 2000;

export function etcdRangeOf({ start = EMPTY, end = EMPTY }: Partial<KeyRange>): {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
} {
  return { key: start.length > 0 ? start : ZERO, rangeEnd: end.length > 0 ? end : ZERO };
}

/** Yields at least one page. Fails with HISTORY_GONE if the revision is compacted. */
export async function* rangePages(
  { read, clock, timeoutMs }: RangeSource,
  query: RangeQuery,
): AsyncGenerator<Page> {
  const { reverse = false, keysOnly } = query;
  const sortOrder = reverse ? RangeRequest_SortOrder.DESCEND : RangeRequest_SortOrder.NONE;
  let { key, rangeEnd } = etcdRangeOf(query);
  let { revision = 0, limit: left = Number.POSITIVE_INFINITY } = query;
  let pageKeys = PAGE_KEYS_FIRST;
  for (;;) {
    const limit = Math.min(pageKeys, left);
    const request = { key, rangeEnd, revision, limit, sortOrder, keysOnly };
    const startedAt = clock.now();
    const page = await read(request).catch((error: unknown) => {
      if (limit === 1 || MatrixError.from(error).code !== 'TOO_LARGE') throw error;
    });
    if (page === undefined) {
      pageKeys = Math.ceil(limit / 8);
      continue;
    }
    const elapsedMs = Math.max(1, clock.now() - startedAt);
    const readAt = revision || (page.header?.revision ?? 0);
    if (query.followsWrites !== true) revision = readAt;
    yield { revision: readAt, keys: page.kvs };
    left -= page.kvs.length;
    const last = page.kvs.at(-1);
    if (!page.more || last === undefined || left <= 0) return;
    if (reverse) rangeEnd = last.key;
    else key = keyAfter(last.key);
    const bytes = page.kvs.reduce((sum, one) => sum + sizeOf(one), 0);
    const timelyBytes = (bytes * timeoutMs * TIMEOUT_SHARE) / elapsedMs;
    const wantedBytes = Math.min(Math.max(timelyBytes, PAGE_BYTES_MIN), PAGE_BYTES);
    pageKeys = Math.min(Math.ceil((limit * wantedBytes) / bytes), 4 * limit, PAGE_KEYS_MAX);
  }
}
