// The key-value operations of the public APIs, on the messages of kv.proto. The unary gRPC calls,
// the client streams, the permissions of the HTTP routes and the request metrics follow from this
// table. A method of kv.proto without its row does not compile.

import { onlyResult } from '../../../../lib/api/kv/batches.ts';
import { onlyIncrement } from '../../../../lib/api/kv/counters.ts';
import { checkedRange, checkKey } from '../../../../lib/api/kv/key-checks.ts';
import type { BatchEntry, BatchResult } from '../../../../lib/api/kv/kv-types.ts';
import { formatLeaseId, parseLeaseId } from '../../../../lib/api/kv/lease-id.ts';
import { type RangeCheck, SNAPSHOT_TTL_MS } from '../../../../lib/api/kv/reads.ts';
import type { Requirement } from '../../../../lib/auth/policy.ts';
import { must } from '../../../../lib/kernel/assert.ts';
import { KV, type ScanItemInit } from '../../../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import type {
  OperationAnswerInit,
  Operation as OperationMessage,
} from '../../../../lib/wire/gen/matrixkv/v1/operations_pb.ts';
import {
  fromBatchEntry,
  fromIncrementRequest,
  fromPutRequest,
  fromTouchRequest,
  fromWriteRequest,
  toGetResponse,
  toScanResponse,
} from '../../../../lib/wire/protobuf/kv-codec.ts';
import type { ServerLimits } from '../../../server/limits.ts';
import type { TimedOperation } from '../../../server/request-metrics.ts';
import type { Route } from '../../../server/routes/route.ts';
import type { KvContext, KvService, Lease } from '../kv-service.ts';
import { listLeases, showLease, showLock } from './inspection.ts';
import { checkRangeChecks, checkSnapshotRange, runRead, toReadResponse } from './reads.ts';
import {
  BATCH_WRITE_BYTES,
  checkBatch,
  checkGrant,
  checkLifetime,
  checkValue,
  pageLimit,
} from './request-limits.ts';

/** Only the client streams have `deleteRange`, which counts as a `batch` in the metrics. */
export type StreamOperation = TimedOperation | 'deleteRange';

export interface Backend {
  /** The service must be wrapped in `authorizedKv`, which checks the permissions on the keys. */
  readonly kv: KvService;
  readonly limits: ServerLimits;
}

export interface Operation<Request = unknown, Response = object> {
  readonly isWrite: boolean;
  /** With `--auth`, a caller needs this on some key before a server reads its request. */
  readonly permission: Requirement;
  /** Validates the request, and may throw synchronously. */
  run(backend: Backend, request: Request, context: KvContext): Promise<Response>;
  /** The approximate size of the response beyond `RESPONSE_BYTES`, for the memory budget. */
  responseBytes(response: Response): number;
}

type Table = {
  readonly [Name in StreamOperation]: Operation<
    Extract<OperationMessage['request'], { case: Name }>['value'],
    Extract<OperationAnswerInit['result'], { case: Name }>['value']
  >;
};

/** The approximate size of a response, or of an item in it, without keys and values. */
export const RESPONSE_BYTES = 16;

const READ = { isWrite: false, permission: 'read' } as const;
const WRITE = { isWrite: true, permission: 'write' } as const;
/** A write whose response has a fixed size. */
const SMALL_WRITE = { ...WRITE, responseBytes: () => 0 } as const;

export const OPERATIONS: Table = {
  get: {
    ...READ,
    run({ kv }, { key }, context) {
      checkKey(key);
      return kv.get(key, context).then(toGetResponse);
    },
    responseBytes: ({ value }) => value?.length ?? 0,
  },
  put: {
    ...SMALL_WRITE,
    run({ kv, limits }, request, context) {
      checkKey(request.key);
      checkValue(request.value, limits);
      const put = fromPutRequest(request);
      checkLifetime(put);
      return kv.put(put, context);
    },
  },
  delete: {
    ...SMALL_WRITE,
    run({ kv }, request, context) {
      checkKey(request.key);
      return kv.delete(fromWriteRequest(request), context);
    },
  },
  increment: {
    ...SMALL_WRITE,
    run: (backend, request, context) =>
      runUpdate(backend, fromIncrementRequest(request), context).then(onlyIncrement),
  },
  touch: {
    ...SMALL_WRITE,
    run: (backend, request, context) =>
      runUpdate(backend, fromTouchRequest(request), context).then(onlyResult),
  },
  batch: {
    isWrite: true,
    permission: 'read-or-write',
    run: (backend, { writes, startedAt }, context) =>
      runBatch(backend, { entries: writes.map(fromBatchEntry), startedAt }, context),
    responseBytes: ({ results }) => RESPONSE_BYTES * (results?.length ?? 0),
  },
  scan: {
    ...READ,
    run({ kv }, request, context) {
      const { start, end, reverse, keysOnly } = checkedRange(request);
      const scan = { start, end, limit: pageLimit(request.limit), reverse, keysOnly };
      return kv.scan(scan, context).then(toScanResponse);
    },
    responseBytes: ({ items }) => itemBytes(items),
  },
  read: {
    ...READ,
    run: ({ kv }, request, context) => runRead(kv, request, context).then(toReadResponse),
    responseBytes: ({ values, pages = [] }) =>
      pages.reduce((sum, { page }) => sum + itemBytes(page?.items), itemBytes(values)),
  },
  openSnapshot: {
    ...READ,
    async run({ kv }, range, context) {
      checkSnapshotRange(range);
      return { snapshot: await kv.openSnapshot(range, context), ttlMs: SNAPSHOT_TTL_MS };
    },
    responseBytes: ({ snapshot }) => snapshot?.length ?? 0,
  },
  renewSnapshot: {
    ...READ,
    run: ({ kv }, { snapshot }, context) => kv.renewSnapshot(snapshot, context).then(() => ({})),
    responseBytes: () => 0,
  },
  closeSnapshot: {
    ...READ,
    run: ({ kv }, { snapshot }, context) => kv.closeSnapshot(snapshot, context).then(() => ({})),
    responseBytes: () => 0,
  },
  count: {
    ...READ,
    run: ({ kv }, range, context) => kv.count(checkedRange(range), context),
    responseBytes: () => 0,
  },
  deleteRange: {
    ...WRITE,
    run: ({ kv }, range, context) => kv.deleteRange(checkedRange(range), context),
    responseBytes: () => 0,
  },
  grant: {
    ...WRITE,
    run({ kv }, request, context) {
      checkGrant(request);
      return kv.grant(request, context).then(toLeaseResponse);
    },
    responseBytes: ({ lease }) => lease?.length ?? 0,
  },
  renew: {
    ...SMALL_WRITE,
    run: ({ kv }, { lease }, context) =>
      kv.renew(parseLeaseId(lease), context).then(({ ttlMs }) => ({ ttlMs })),
  },
  revoke: {
    ...SMALL_WRITE,
    run: ({ kv }, { lease }, context) => kv.revoke(parseLeaseId(lease), context).then(() => ({})),
  },
  listLeases: {
    isWrite: false,
    permission: 'write',
    run: ({ kv }, request, context) => listLeases(kv, request, context),
    responseBytes: (response) => KV.methods.listLeases.response.encode(response).length,
  },
  showLease: {
    isWrite: false,
    permission: 'write',
    run: ({ kv }, request, context) => showLease(kv, request, context),
    responseBytes: (response) => KV.methods.showLease.response.encode(response).length,
  },
  showLock: {
    ...READ,
    run: ({ kv }, request, context) => showLock(kv, request, context),
    responseBytes: (response) => KV.methods.showLock.response.encode(response).length,
  },
};

/** The fields of an HTTP route that serves an operation. */
export function serving(operation: TimedOperation): Pick<Route, 'operation' | 'permission'> {
  return { operation, permission: OPERATIONS[operation].permission };
}

interface Batch {
  readonly entries: readonly (BatchEntry | RangeCheck)[];
  readonly startedAt?: number | undefined;
}

export function runBatch(
  { kv, limits }: Backend,
  { entries, startedAt }: Batch,
  context: KvContext,
): Promise<BatchResult> {
  const writes = entries.filter((entry) => entry.type !== 'check-range');
  const ranges = entries.filter((entry) => entry.type === 'check-range');
  if (ranges.length > 0) checkRangeChecks({ writes, ranges });
  checkBatch(writes, limits);
  context.allocation?.charge(writes.length * BATCH_WRITE_BYTES);
  if (ranges.length === 0 && startedAt === undefined) return kv.batch(writes, context);
  return kv.commit({ writes, ranges, startedAt }, context).then(({ applied, results }) => {
    const byEntry = new Map([...writes, ...ranges].map((entry, at) => [entry, results[at]]));
    const inOrder = entries.map((entry) => must(byEntry.get(entry), 'An entry must have a result'));
    return { applied, results: inOrder };
  });
}

/** An increment or a touch is a batch of one. */
export function runUpdate(
  { kv, limits }: Backend,
  write: BatchEntry,
  context: KvContext,
): Promise<BatchResult> {
  checkBatch([write], limits);
  return kv.batch([write], context);
}

export function toLeaseResponse({ id, ttlMs }: Lease): { lease: string; ttlMs: number } {
  return { lease: formatLeaseId(id), ttlMs };
}

export function itemBytes(items: readonly Pick<ScanItemInit, 'key' | 'value'>[] = []): number {
  return items.reduce(
    (sum, { key, value }) => sum + RESPONSE_BYTES + (key?.length ?? 0) + (value?.length ?? 0),
    0,
  );
}
