// Reads one page of a range. All pages of a result are read at the same position.

import { EMPTY } from '../../../../lib/kernel/bytes.ts';
import { ITEM_COST, RECORD_COST, type Steps } from '../../../../lib/kernel/steps.ts';
import type { KeyValue } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import { RangeRequest_SortTarget as Target } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceRangePage } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { encodedKeyBytes } from '../encoded-size.ts';
import { ITEM_BYTES, PAGE_KEYS, pageBytesOf } from '../etcd-limits.ts';
import type { Change } from '../state/keys/change.ts';
import { rangeOf } from '../state/positions.ts';
import { toKeyValue } from '../state/revisions.ts';
import { encodeKeyValues, noKeyValues } from './key-value-cache.ts';
import { isFiltered, type PageQuery, type RangeSource, remainingKeys } from './range-order.ts';

/** Keys that need no read share a step up to this cost, because a step costs more than one. */
const STEP_COST = 256 * 1024;

export function* readRangePage(
  query: PageQuery & { readonly isFirst: boolean; readonly pageBytes?: number },
  source: RangeSource,
): Steps<KeyspaceRangePage> {
  const { request, position, offset, isFirst } = query;
  const { revisions, cache } = source;
  const pageBytes = pageBytesOf(query.pageBytes);
  const { limit, keysOnly, countOnly } = request;
  // Without a limit or a filter, the first page visits all keys and counts them as it goes.
  const needsCount = isFirst && (countOnly || limit > 0 || isFiltered(request));
  const count = needsCount ? (yield* revisions.index.count(rangeOf(request), position)).live : 0;
  const kvs = noKeyValues();
  const page = { kvs, isLast: true, count, more: false, totalBytes: 0, encodedBytes: 0 };
  if (countOnly) return page;
  // etcd serves `keysOnly` from its index, and so reports no leases.
  const hidesLease = keysOnly && request.sortTarget !== Target.VALUE;
  let left = limit > 0 ? limit - offset : Number.POSITIVE_INFINITY;
  const { batches, endPage } = yield* remainingKeys(query, source);
  const leaseOf = (change: Change): bigint => (hidesLease ? 0n : change.lease);
  const measure = (change: Change): number => {
    const { keyBytes, createRevision, revision: modRevision, version } = change;
    const [valueBytes, lease] = [keysOnly ? 0 : change.valueBytes, leaseOf(change)];
    return encodedKeyBytes({ keyBytes, valueBytes, createRevision, modRevision, version, lease });
  };
  /** Keys without values need no read, so they bypass the cache. */
  const bare: KeyValue[] = [];
  let spent = 0;
  keys: for (const { changes, cost } of batches) {
    yield cost;
    for (const change of changes) {
      page.more = left <= 0;
      if (page.more) break keys;
      left -= 1;
      page.isLast &&= page.totalBytes < pageBytes && kvs.length + bare.length < PAGE_KEYS;
      // The first page keeps iterating when it is full, to measure the size of the complete result.
      if (!page.isLast && !isFirst) break keys;
      if (isFirst && !needsCount) page.count += 1;
      const bytes = change.keyBytes + (keysOnly ? 0 : change.valueBytes);
      page.totalBytes += ITEM_BYTES + bytes;
      if (!page.isLast) {
        page.encodedBytes += measure(change);
        continue;
      }
      if (keysOnly) bare.push(toKeyValue(change, EMPTY, leaseOf(change)));
      const hasRead = !keysOnly && cache.addTo(kvs, change, source);
      spent += (hasRead ? RECORD_COST : ITEM_COST) + bytes;
      if (!hasRead && spent < STEP_COST) continue;
      yield spent;
      spent = 0;
    }
  }
  endPage?.(page.isLast);
  if (keysOnly) page.kvs = encodeKeyValues(bare);
  page.encodedBytes += page.kvs.bytes;
  if (spent > 0) yield spent + bare.length * RECORD_COST;
  return page;
}
