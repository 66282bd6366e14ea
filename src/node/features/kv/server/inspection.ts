// Lists leases, and shows a lease or a lock, for HTTP and gRPC. It validates the requests and
// builds the responses of kv.proto. The service that it calls checks the permissions.

import { checkBound, checkKey } from '../../../../lib/api/kv/key-checks.ts';
import {
  formatLeaseId,
  type LeaseId,
  parseLeaseId,
  withoutSecret,
} from '../../../../lib/api/kv/lease-id.ts';
import { equalBytes, prefixEnd, view } from '../../../../lib/kernel/bytes.ts';
import { invalid } from '../../../../lib/kernel/errors.ts';
import type {
  LeaseStatus,
  ListLeasesRequest,
  ListLeasesResponse,
  ShowLeaseRequest,
  ShowLockRequest,
  ShowLockResponse,
} from '../../../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import {
  isTicket,
  queuePrefix,
  TICKET_VALUE_BYTES_MAX,
} from '../../../../lib/wire/lock-tickets.ts';
import type { KvContext, KvService, LiveLease } from '../kv-service.ts';
import { pageLimit, SCAN_LIMIT_MAX } from './request-limits.ts';

export async function listLeases(
  kv: KvService,
  request: ListLeasesRequest,
  context: KvContext,
): Promise<ListLeasesResponse> {
  const { prefix, cursor } = request;
  checkBound(prefix);
  const limit = pageLimit(request.limit);
  const from = cursor === undefined ? undefined : parseCursor(cursor, prefix);
  const { leases, next } = await kv.listLeases({ prefix, from, limit }, context);
  return { leases: leases.map(statusOf), next: next && formatCursor(next) };
}

export async function showLease(
  kv: KvService,
  { lease }: ShowLeaseRequest,
  context: KvContext,
): Promise<{ lease: LeaseStatus; keys: Uint8Array[] }> {
  const found = await kv.showLease(parseLeaseId(lease), context);
  return { lease: statusOf(found), keys: [...found.keys] };
}

/** Reads the holder last, so that a waiter that takes the lock meanwhile is not missed. */
export async function showLock(
  kv: KvService,
  { name }: ShowLockRequest,
  context: KvContext,
): Promise<ShowLockResponse> {
  checkKey(name);
  const queue = await readQueue(kv, name, context);
  const key = await kv.get(name, context);
  if (!key.found) return { ...queue, holder: undefined };
  const holder = { value: key.value, fencingToken: key.version, leased: key.isLeased === true };
  return { ...queue, holder };
}

/** Copies the values, because the memory budget stops counting the page at the next read. */
async function readQueue(
  kv: KvService,
  name: Uint8Array,
  context: KvContext,
): Promise<Omit<ShowLockResponse, 'holder'>> {
  const start = queuePrefix(name);
  const scan = { start, end: prefixEnd(start), reverse: false, keysOnly: false };
  const { items, next } = await kv.scan({ ...scan, limit: SCAN_LIMIT_MAX }, context);
  const waiters = items
    .filter((item) => isTicket(start, item))
    .map(({ value }) => ({ value: Uint8Array.from(value.subarray(0, TICKET_VALUE_BYTES_MAX)) }));
  return { waiters, hasMoreWaiters: next !== undefined };
}

function statusOf({ id, ttlMs, remainingMs, hasSecret }: LiveLease): LeaseStatus {
  return {
    id: formatLeaseId(id),
    name: hasSecret ? withoutSecret(id.name) : id.name,
    ttlMs,
    remainingMs,
  };
}

/** Appends the name's length, so that a truncated cursor is invalid. */
function formatCursor({ name, version }: LeaseId): string {
  return `${version}~${view(name).toString('base64url')}~${name.length}`;
}

function parseCursor(cursor: string, prefix: Uint8Array): LeaseId {
  const [version, name = ''] = cursor.split('~', 2);
  const from = { name: Buffer.from(name, 'base64url'), version: Number(version) };
  const isValid = Number.isSafeInteger(from.version) && from.version >= 0;
  const hasPrefix = equalBytes(from.name.subarray(0, prefix.length), prefix);
  if (!isValid || !hasPrefix || formatCursor(from) !== cursor)
    throw invalid('The continuation token does not belong to a list of leases with this prefix');
  checkBound(from.name);
  return from;
}
