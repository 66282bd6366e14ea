// Reads one page of a range. All pages of a result are read at the same position.

import { EMPTY } from '../../../../lib/kernel/bytes.ts';
import { RECORD_COST, type Steps } from '../../../../lib/kernel/steps.ts';
import type { KeyValue } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import { RangeRequest_SortTarget as Target } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceRangePage } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { encodedKeyBytes } from '../encoded-size.ts';
import { ITEM_BYTES, PAGE_KEYS, pageBytesOf } from '../etcd-limits.ts';
import { rangeOf } from '../state/positions.ts';
import { toKeyValue } from '../state/revisions.ts';
import { isFiltered, type PageQuery, type RangeSource, remainingKeys } from './range-order.ts';

export function* readRangePage(
  query: PageQuery & { readonly isFirst: boolean; readonly pageBytes?: number },
  source: RangeSource,
): Steps<KeyspaceRangePage> {
  const { request, position, offset, isFirst } = query;
  const { revisions, flushed } = source;
  const pageBytes = pageBytesOf(query.pageBytes);
  const { limit, keysOnly, countOnly } = request;
  // Without a limit or a filter, the first page visits all keys and counts them as it goes.
  const needsCount = isFirst && (countOnly || limit > 0 || isFiltered(request));
  const count = needsCount ? (yield* revisions.index.count(rangeOf(request), position)).live : 0;
  const kvs: KeyValue[] = [];
  const page = { kvs, isLast: true, count, more: false, totalBytes: 0, encodedBytes: 0 };
  if (countOnly) return page;
  // etcd serves `keysOnly` from its index, and so reports no leases.
  const hidesLease = keysOnly && request.sortTarget !== Target.VALUE;
  let left = limit > 0 ? limit - offset : Number.POSITIVE_INFINITY;
  const { batches, endPage } = yield* remainingKeys(query, source);
  const end = (): KeyspaceRangePage => {
    endPage?.(page.isLast);
    return page;
  };
  for (const { changes, cost } of batches) {
    yield cost;
    for (const change of changes) {
      page.more = left <= 0;
      if (page.more) return end();
      left -= 1;
      page.isLast &&= page.totalBytes < pageBytes && kvs.length < PAGE_KEYS;
      // The first page keeps iterating when it is full, to measure the size of the complete result.
      if (!page.isLast && !isFirst) return end();
      if (isFirst && !needsCount) page.count += 1;
      const { keyBytes, createRevision, revision: modRevision, version } = change;
      const valueBytes = keysOnly ? 0 : change.valueBytes;
      const lease = hidesLease ? 0n : change.lease;
      const shape = { keyBytes, valueBytes, createRevision, modRevision, version, lease };
      page.totalBytes += ITEM_BYTES + keyBytes + valueBytes;
      page.encodedBytes += encodedKeyBytes(shape);
      if (!page.isLast) continue;
      const kv = toKeyValue(change, keysOnly ? EMPTY : revisions.valueOf(change, flushed));
      kvs.push(hidesLease ? { ...kv, lease } : kv);
      yield RECORD_COST + keyBytes + valueBytes;
    }
  }
  return end();
}
