// The operations that read a shard for a watch.

import type { ScanRequest } from '../../../../lib/api/kv/kv-types.ts';
import type { ReadBudget } from '../../../../lib/kernel/budget.ts';
import { invalid } from '../../../../lib/kernel/errors.ts';
import type {
  HistoryResponse,
  HistoryResponseInit,
} from '../../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import { checkedScan, fromScanResponse } from '../../../../lib/wire/protobuf/kv-codec.ts';
import { fromWatchEvent, toWatchEvent } from '../../../../lib/wire/protobuf/watch-codec.ts';
import type { ShardOperation } from '../../../core/routing/shard-operation.ts';
import type {
  HistoryPage,
  HistoryRequest,
  HistoryRequests,
  ListedPage,
} from './history-requests.ts';

/** Higher than any node asks for, so only a faulty peer exceeds it. */
const BYTES_CEILING = 4 * 1024 * 1024;
const MILLION = 1_000_000;

type Budgeted<Request> = Request & { readonly budget?: ReadBudget | undefined };

export const HISTORY: ShardOperation<
  'history',
  HistoryRequests,
  Budgeted<HistoryRequest>,
  HistoryPage
> = {
  name: 'history',
  keyOf: ({ key }) => key,
  isWrite: () => false,
  run: (histories, request, deadline) => histories.read(request, deadline),
  encodeRequest: ({ range, ...fields }) => ({
    value: { ...fields, start: range.start, end: range.end },
  }),
  decodeRequest: ({ start, end, ...fields }, { budget }) => {
    if (fields.bytesMax <= BYTES_CEILING) return { ...fields, range: { start, end }, budget };
    throw invalid(`Size limit ${fields.bytesMax} is out of range`);
  },
  encodeResult: (page) => ({ case: 'history', value: toHistoryResponse(page) }),
  decodeResult: (result) =>
    result.case === 'history' ? fromHistoryResponse(result.value) : undefined,
};

export const LIST: ShardOperation<
  'list',
  HistoryRequests,
  Budgeted<{ scan: ScanRequest }>,
  ListedPage
> = {
  name: 'list',
  keyOf: ({ scan }) => scan.start,
  isWrite: () => false,
  run: (histories, request, deadline) => histories.list(request, deadline),
  encodeRequest: ({ scan }) => ({ value: scan }),
  decodeRequest: (scan, { budget }) => ({ scan: { ...checkedScan(scan), reverse: false }, budget }),
  encodeResult: (page) => ({ case: 'list', value: { page, position: page.position } }),
  decodeResult: (result) => {
    if (result.case !== 'list' || result.value.page === undefined) return undefined;
    return { ...fromScanResponse(result.value.page), position: result.value.position };
  },
};

export const WATCH_OPERATIONS = [HISTORY, LIST];

function toHistoryResponse({
  shard,
  records,
  turnover,
  ...fields
}: HistoryPage): HistoryResponseInit {
  return {
    ...shard,
    ...fields,
    records: records.map((record) => ({ ...record, events: record.events.map(toWatchEvent) })),
    turnoverPpm: Math.ceil(Math.min(1, turnover) * MILLION),
  };
}

function fromHistoryResponse({
  start,
  end,
  records,
  turnoverPpm,
  ...fields
}: HistoryResponse): HistoryPage {
  return {
    ...fields,
    // The bounds are copied, because they outlive the frame that they arrived in.
    shard: { start: Uint8Array.from(start), end: Uint8Array.from(end) },
    records: records.map((record) => ({ ...record, events: record.events.map(fromWatchEvent) })),
    turnover: turnoverPpm / MILLION,
  };
}
