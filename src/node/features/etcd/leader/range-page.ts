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
import { encodedKeyBytes } from '../encoded-size.ts';
import { etcdError } from '../etcd-error.ts';
import { ITEM_BYTES, PAGE_BYTES, PAGE_KEYS, VISITED_KEYS_MAX } from '../etcd-limits.ts';
import { type Change, type Position, rangeOf } from '../state/key-index.ts';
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
  const page = { kvs, isLast: true, count, more: false, totalBytes: 0, encodedBytes: 0 };
  if (countOnly) return page;
  // etcd serves `keysOnly` from its index, and so reports no leases.
  const hidesLease = keysOnly && request.sortTarget !== Target.VALUE;
  let left = limit > 0 ? limit - offset : Number.POSITIVE_INFINITY;
  for (const change of remainingKeys(query, source)) {
    page.more = left <= 0;
    if (page.more) break;
    left -= 1;
    page.isLast &&= page.totalBytes < PAGE_BYTES && kvs.length < PAGE_KEYS;
    // The first page keeps iterating when it is full, to measure the size of the complete result.
    if (!page.isLast && offset > 0) break;
    page.totalBytes += ITEM_BYTES + (keysOnly ? change.key.length : sizeOf(change));
    page.encodedBytes += encodedKeyBytes({
      keyBytes: change.key.length,
      valueBytes: keysOnly ? 0 : change.valueBytes,
      createRevision: change.createRevision,
      modRevision: change.revision,
      version: change.version,
      lease: hidesLease ? 0n : change.lease,
    });
    if (!page.isLast) continue;
    const kv = toKeyValue(change, keysOnly ? EMPTY : revisions.valueOf(change, flushed));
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

function remainingKeys(query: PageQuery, source: Source): Iterable<Change> {
  const { request, position, offset, lastKey } = query;
  const range = rangeOf(request);
  const isResumed = offset > 0 && isInKeyOrder(request);
  const start = isResumed ? `${toMapKey(lastKey)}\0` : range.start;
  const all = source.revisions.index.keys({ ...range, start }, position);
  const changes = isFiltered(request) ? filtered(all, request) : all;
  if (isInKeyOrder(request)) return changes;
  // With a sort target but no sort order, etcd applies the limit before it sorts.
  const { sortOrder, limit } = request;
  const isCut = sortOrder === Order.NONE && limit > 0 && !isFiltered(request);
  return sorted(isCut ? take(changes, limit + 1) : [...changes], request, source).slice(offset);
}

function* filtered(changes: Iterable<Change>, request: RangeRequest): Generator<Change> {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  const isWithin = (value: number, min: number, max: number): boolean =>
    value >= min && (max === 0 || value <= max);
  for (const change of changes) {
    if (!isWithin(change.revision, minModRevision, maxModRevision)) continue;
    if (isWithin(change.createRevision, minCreateRevision, maxCreateRevision)) yield change;
  }
}

/** Keys that compare equal stay in ascending order. */
function sorted(changes: Change[], request: RangeRequest, source: Source): Change[] {
  const { sortTarget, sortOrder } = request;
  if (sortTarget === Target.KEY) return changes.reverse();
  const sign = sortOrder === Order.DESCEND ? -1 : 1;
  const isByValue = sortTarget === Target.VALUE;
  const visits = changes.reduce((sum, one) => sum + 1 + (isByValue ? one.valueBytes >> 10 : 0), 0);
  if (visits > VISITED_KEYS_MAX) throw etcdError('tooManyKeys');
  if (isByValue) {
    return changes
      .map((change) => ({ change, value: source.revisions.valueOf(change, source.flushed) }))
      .sort((a, b) => sign * compareBytes(a.value, b.value))
      .map(({ change }) => change);
  }
  const byNumber = sortTarget === Target.MOD ? 'revision' : 'createRevision';
  const field = sortTarget === Target.VERSION ? 'version' : byNumber;
  return changes.sort((a, b) => sign * (a[field] - b[field]));
}
