// Reads one page of a range. All pages of a result are read at the same position.

import { take } from '../../../../lib/collections/take.ts';
import { compareBytes, EMPTY, toMapKey } from '../../../../lib/kernel/bytes.ts';
import type { KeyValue } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import {
  RangeRequest_SortOrder as Order,
  type RangeRequest,
  RangeRequest_SortTarget as Target,
} from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceRangePage } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { RecordReader } from '../../../core/storage/write-buffer.ts';
import { etcdError } from '../etcd-error.ts';
import { ITEM_BYTES, PAGE_BYTES, PAGE_KEYS, VISITED_KEYS_MAX } from '../etcd-limits.ts';
import { type Head, type Position, rangeOf } from '../state/key-index.ts';
import { type Revisions, sizeOf, toKeyValue } from '../state/revisions.ts';

export interface PageQuery {
  readonly request: RangeRequest;
  readonly position: Position;
  /** The number of keys on earlier pages, and the last of them. */
  readonly offset: number;
  readonly lastKey: Uint8Array;
}

export interface Source {
  readonly revisions: Revisions;
  readonly flushed: RecordReader;
}

export function readRangePage(query: PageQuery, source: Source): KeyspaceRangePage {
  const { request, position, offset } = query;
  const { revisions, flushed } = source;
  const { limit, keysOnly, countOnly } = request;
  const count = offset === 0 ? revisions.index.count(rangeOf(request), position).live : 0;
  const kvs: KeyValue[] = [];
  const page = { kvs, isLast: true, count, more: false, totalBytes: 0 };
  if (countOnly) return page;
  // etcd reads keys without values from its index, which has no leases.
  const hidesLease = keysOnly && request.sortTarget !== Target.VALUE;
  let left = limit > 0 ? limit - offset : Number.POSITIVE_INFINITY;
  for (const head of remainingKeys(query, source)) {
    page.more = left <= 0;
    if (page.more) break;
    left -= 1;
    page.isLast &&= page.totalBytes < PAGE_BYTES && kvs.length < PAGE_KEYS;
    // Only the first page goes on, to measure the whole result.
    if (!page.isLast && offset > 0) break;
    page.totalBytes += ITEM_BYTES + (keysOnly ? head.key.length : sizeOf(head));
    if (!page.isLast) continue;
    const kv = toKeyValue(head, keysOnly ? EMPTY : revisions.valueOf(head, flushed));
    kvs.push(hidesLease ? { ...kv, lease: 0n } : kv);
  }
  return page;
}

export function isFiltered(request: RangeRequest): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  return (minModRevision || maxModRevision || minCreateRevision || maxCreateRevision) !== 0;
}

export function isInKeyOrder({ sortOrder, sortTarget }: RangeRequest): boolean {
  return sortTarget === Target.KEY && sortOrder !== Order.DESCEND;
}

function remainingKeys(query: PageQuery, source: Source): Iterable<Head> {
  const { request, position, offset, lastKey } = query;
  const range = rangeOf(request);
  const isResumed = offset > 0 && isInKeyOrder(request);
  const start = isResumed ? `${toMapKey(lastKey)}\0` : range.start;
  const all = source.revisions.index.keys({ ...range, start }, position);
  const heads = isFiltered(request) ? filtered(all, request) : all;
  if (isInKeyOrder(request)) return heads;
  // Without an order, etcd sorts only the keys that it has read up to the limit.
  const isCut = request.sortOrder === Order.NONE && request.limit > 0 && !isFiltered(request);
  return sorted(isCut ? take(heads, request.limit + 1) : [...heads], request, source).slice(offset);
}

function* filtered(heads: Iterable<Head>, request: RangeRequest): Generator<Head> {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  const isWithin = (value: number, min: number, max: number): boolean =>
    value >= min && (max === 0 || value <= max);
  for (const head of heads) {
    if (!isWithin(head.revision, minModRevision, maxModRevision)) continue;
    if (isWithin(head.createRevision, minCreateRevision, maxCreateRevision)) yield head;
  }
}

/** Keys that compare equal stay in ascending order. */
function sorted(heads: Head[], request: RangeRequest, { revisions, flushed }: Source): Head[] {
  const { sortTarget, sortOrder } = request;
  if (sortTarget === Target.KEY) return heads.reverse();
  const sign = sortOrder === Order.DESCEND ? -1 : 1;
  const isByValue = sortTarget === Target.VALUE;
  const visits = heads.reduce((sum, head) => sum + 1 + (isByValue ? head.valueBytes >> 10 : 0), 0);
  if (visits > VISITED_KEYS_MAX) throw etcdError('tooManyKeys');
  if (isByValue) {
    return heads
      .map((head) => ({ head, value: revisions.valueOf(head, flushed) }))
      .sort((a, b) => sign * compareBytes(a.value, b.value))
      .map(({ head }) => head);
  }
  const byNumber = sortTarget === Target.MOD ? 'revision' : 'createRevision';
  const field = sortTarget === Target.VERSION ? 'version' : byNumber;
  return heads.sort((a, b) => sign * (a[field] - b[field]));
}
