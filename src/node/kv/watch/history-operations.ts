// The calls that read a shard for a watch, on both the calling and the serving node.

import type { ReadBudget } from '../../../kernel/budget.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import type { ScanRequest } from '../../../kernel/kv-types.ts';
import type {
  HistoryResponseInit,
  HistoryRequest as WireRequest,
} from '../../../wire/gen/matrixkv/v1/peer_pb.ts';
import { fromScanResponse } from '../../../wire/protobuf/kv-codec.ts';
import { fromWatchEvent, toWatchEvent } from '../../../wire/protobuf/watch-codec.ts';
import type { HistoryPage, HistoryRequest, ListedPage } from '../../store/local-store.ts';
import type { ShardCall } from '../keys/key-operations.ts';

/** Higher than any node asks for, so only a faulty peer exceeds it. */
const BYTES_CEILING = 4 * 1024 * 1024;
const MILLION = 1_000_000;

export function historyCall(request: HistoryRequest, budget?: ReadBudget): ShardCall<HistoryPage> {
  const { range, ...fields } = request;
  const value = { ...fields, start: range.start, end: range.end };
  return {
    key: request.key,
    isWrite: false,
    runLocally: (store, address, deadline) =>
      store.history({ ...address, ...request, budget }, deadline),
    toRequest: (address) => ({
      case: 'shard',
      value: { ...address, operation: { case: 'history', value } },
    }),
    read: (result) => {
      if (result.case !== 'history') return undefined;
      const { start, end, position, isLatest, turnoverPpm, omitsValues, originEnd } = result.value;
      const records = result.value.records.map((record) => ({
        ...record,
        events: record.events.map(fromWatchEvent),
      }));
      // The bounds are copied, because they outlive the frame that they arrived in.
      return {
        shard: { start: Uint8Array.from(start), end: Uint8Array.from(end) },
        records,
        position,
        isLatest,
        turnover: turnoverPpm / MILLION,
        omitsValues,
        originEnd,
      };
    },
  };
}

export function checkedHistoryRequest({ start, end, ...fields }: WireRequest): HistoryRequest {
  if (fields.bytesMax <= BYTES_CEILING) return { ...fields, range: { start, end } };
  throw new MatrixError('INVALID_ARGUMENT', `Size limit ${fields.bytesMax} is out of range`);
}

export function toHistoryResponse(page: HistoryPage): HistoryResponseInit {
  const { shard, records, turnover, ...fields } = page;
  const turnoverPpm = Math.ceil(Math.min(1, turnover) * MILLION);
  const converted = records.map((record) => ({
    ...record,
    events: record.events.map(toWatchEvent),
  }));
  return { ...shard, ...fields, records: converted, turnoverPpm };
}

export function listCall(scan: ScanRequest, budget?: ReadBudget): ShardCall<ListedPage> {
  return {
    key: scan.start,
    isWrite: false,
    runLocally: (store, address, deadline) => store.list({ ...address, scan, budget }, deadline),
    toRequest: (address) => ({
      case: 'shard',
      value: { ...address, operation: { case: 'list', value: scan } },
    }),
    read: (result) => {
      if (result.case !== 'list' || result.value.page === undefined) return undefined;
      return { ...fromScanResponse(result.value.page), position: result.value.position };
    },
  };
}
