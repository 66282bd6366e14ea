// Reads a loading keyspace, so that a live move can compare it with its source.

import { toMapKey } from '../../../../lib/kernel/bytes.ts';
import type { KeyValue } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import type { KeyspaceRangePage } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { ITEM_BYTES, PAGE_BYTES, PAGE_KEYS } from '../etcd-limits.ts';
import { ALL_KEYS, after } from '../state/positions.ts';
import { toKeyValue } from '../state/revisions.ts';
import { encodeKeyValues, type Source } from './key-value-cache.ts';

/** Reads the page in one step, because an amendment erases keys and leaves no history of them. */
export function readLoadedPage(
  { lastKey, revision }: { readonly lastKey: Uint8Array; readonly revision: number },
  { revisions, flushed }: Source,
): KeyspaceRangePage {
  const kvs: KeyValue[] = [];
  const page = { isLast: true, count: 0, more: false, totalBytes: 0, encodedBytes: 0 };
  const range = { ...ALL_KEYS, start: `${toMapKey(lastKey)}\0` };
  for (const { changes } of revisions.index.scan(range, after(revision))) {
    for (const change of changes) {
      if (page.totalBytes >= PAGE_BYTES || kvs.length >= PAGE_KEYS)
        return { ...page, kvs: encodeKeyValues(kvs), isLast: false };
      kvs.push(toKeyValue(change, revisions.valueOf(change, flushed)));
      page.totalBytes += ITEM_BYTES + change.keyBytes + change.valueBytes;
    }
  }
  return { ...page, kvs: encodeKeyValues(kvs) };
}
