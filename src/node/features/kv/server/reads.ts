// Validates consistent reads, snapshots and range checks for all protocols.

import { BATCH_WRITES_MAX } from '../../../../lib/api/kv/batches.ts';
import { checkedRange, checkKey } from '../../../../lib/api/kv/key-checks.ts';
import type { ScanResult } from '../../../../lib/api/kv/kv-types.ts';
import {
  type Commit,
  type RangeCheck,
  READ_KEYS_MAX,
  READ_RANGES_MAX,
  type ReadRequest,
  type ReadResult,
  readTooLarge,
} from '../../../../lib/api/kv/reads.ts';
import { must } from '../../../../lib/kernel/assert.ts';
import { isEmptyRange, type KeyRange } from '../../../../lib/kernel/bytes.ts';
import { invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ReadResponseInit } from '../../../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { toGetResponse, toScanResponse } from '../../../../lib/wire/protobuf/kv-codec.ts';
import { checkOfPage, DIGEST_BYTES } from '../../../../lib/wire/range-digest.ts';
import type { KvContext, KvService } from '../kv-service.ts';
import { BATCH_WRITE_BYTES, SCAN_LIMIT_DEFAULT } from './request-limits.ts';

export interface CheckedRead extends ReadResult {
  readonly pages: readonly (ScanResult & { readonly check: RangeCheck })[];
}

export async function runRead(
  kv: KvService,
  request: ReadRequest,
  context: KvContext,
): Promise<CheckedRead> {
  const { keys, snapshot, keepHolds } = request;
  if (keys.length > READ_KEYS_MAX) throw readTooLarge('keys');
  if (request.ranges.length > READ_RANGES_MAX) throw readTooLarge('ranges');
  if (keys.length + request.ranges.length === 0) throw invalid('A read needs a key or a range');
  if (snapshot !== undefined && keepHolds === true)
    throw invalid('A read of a snapshot cannot keep holds');
  for (const key of keys) checkKey(key);
  const ranges = request.ranges.map((range) => {
    if (range.limit > READ_KEYS_MAX) throw invalid(`Limit ${range.limit} exceeds ${READ_KEYS_MAX}`);
    return { ...checkedRange(range), limit: range.limit || SCAN_LIMIT_DEFAULT };
  });
  context.allocation?.charge(keys.length * BATCH_WRITE_BYTES);
  const result = await kv.read({ ...request, ranges }, context);
  const pages = result.pages.map((page, at) => ({
    ...page,
    check: checkOfPage(must(ranges[at], 'A page must have a range'), page),
  }));
  return { ...result, pages };
}

export function toReadResponse({ values, pages, startedAt }: CheckedRead): ReadResponseInit {
  return {
    values: values.map(toGetResponse),
    pages: pages.map((page) => ({ page: toScanResponse(page), check: page.check })),
    startedAt,
  };
}

export function checkSnapshotRange(range: KeyRange): void {
  if (isEmptyRange(checkedRange(range)))
    throw invalid('The range of the snapshot is empty: start must be before end');
}

export function checkRangeChecks({ writes, ranges }: Commit): void {
  if (ranges.length > READ_RANGES_MAX || writes.length + ranges.length > BATCH_WRITES_MAX) {
    const text = `A batch may have ${BATCH_WRITES_MAX} entries, of which ${READ_RANGES_MAX} may check ranges`;
    throw new MatrixError('TOO_LARGE', text);
  }
  if (writes.every(({ type }) => type === 'check'))
    throw invalid(
      'A batch with a range check must write a key: to only compare, read the range again',
    );
  for (const range of ranges) {
    if (checkedRange(range).digest.length !== DIGEST_BYTES)
      throw invalid(
        `The digest of a range check must have ${DIGEST_BYTES} bytes: take it from a read`,
      );
  }
}
