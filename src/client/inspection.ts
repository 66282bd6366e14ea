// Lists leases, and shows a lease or a lock.

import { formatLeaseId } from '../lib/api/kv/lease-id.ts';
import { EMPTY, view } from '../lib/kernel/bytes.ts';
import { invalid } from '../lib/kernel/errors.ts';
import type {
  ListLeasesResponse,
  ShowLockResponse,
  LeaseStatus as StatusMessage,
} from '../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import { type Bytes, type CallOptions, ownCopy, toBytes, toLeaseId, toLimit } from './item.ts';
import type { Lease, LeasePorts } from './lease.ts';
import { atKey, type TypedRequest, unexpected } from './requests.ts';

export interface ListLeasesOptions extends CallOptions {
  /** Lists only the leases whose names start with this prefix. */
  readonly prefix?: Bytes;
  /** The maximum number of leases to return. Default: no limit. */
  readonly limit?: number;
}

export interface LeaseStatus {
  readonly id: string;
  /** The name decoded as UTF-8. */
  readonly name: string;
  readonly nameBytes: Uint8Array;
  /** The TTL of the grant. */
  readonly ttlMs: number;
  /** The approximate time until the lease expires. At least 1. */
  readonly remainingMs: number;
}

export interface LeaseDetails extends LeaseStatus {
  /** The keys that the end of the lease would delete and that the caller may read, in order. */
  readonly keys: readonly Uint8Array[];
}

export interface LockWaiter {
  /** The `value` option of the lock call. A waiter's value is truncated to 256 bytes. */
  readonly value: Uint8Array;
  /** The value decoded as UTF-8. */
  readonly text: string;
}

export interface LockHolder extends LockWaiter {
  readonly fencingToken: number;
  /** False for an ordinary key, which blocks the lock while it exists. */
  readonly isLeased: boolean;
}

export interface LockStatus {
  /** Undefined if the lock is free. */
  readonly holder: LockHolder | undefined;
  /** Up to 1,000 waiters in order. If one client has several, only its first ones appear. */
  readonly waiters: readonly LockWaiter[];
  readonly hasMoreWaiters: boolean;
}

const PAGE_LEASES = 1000;

/** @internal */
export async function* listLeases(
  send: LeasePorts['send'],
  options: ListLeasesOptions,
): AsyncGenerator<LeaseStatus, void, undefined> {
  if (typeof options !== 'object') throw invalid('listLeases takes options: { prefix, limit }');
  const prefix = toBytes(options.prefix ?? EMPTY);
  let left = toLimit(options.limit ?? undefined);
  let cursor: string | undefined;
  while (left >= 1) {
    const value = { prefix, cursor, limit: Math.min(left, PAGE_LEASES) };
    const bytes = prefix.length + (cursor?.length ?? 0);
    const { leases, next } = await send<ListLeasesResponse>(
      { case: 'listLeases', value, key: prefix, bytes, read: (page) => page },
      options,
    );
    yield* leases.map(statusOf);
    if (next === undefined) return;
    left -= leases.length;
    cursor = next;
  }
}

/** @internal */
export function showLeaseRequest(lease: Pick<Lease, 'id'> | string): TypedRequest<LeaseDetails> {
  const id = toLeaseId(lease);
  return {
    case: 'showLease',
    value: { lease: formatLeaseId(id) },
    ...atKey(id.name),
    read: ({ lease: status, keys }) =>
      status ? { ...statusOf(status), keys: keys.map(ownCopy) } : unexpected('showLease'),
  };
}

/** @internal */
export function showLockRequest(name: Uint8Array): TypedRequest<LockStatus> {
  return { case: 'showLock', value: { name }, ...atKey(name), read: lockStatusOf };
}

function lockStatusOf({ holder, waiters, hasMoreWaiters }: ShowLockResponse): LockStatus {
  return {
    holder: holder && {
      ...waiterOf(holder),
      fencingToken: holder.fencingToken,
      isLeased: holder.leased,
    },
    waiters: waiters.map(waiterOf),
    hasMoreWaiters,
  };
}

function statusOf({ id, name, ttlMs, remainingMs }: StatusMessage): LeaseStatus {
  return { id, name: view(name).toString('utf8'), nameBytes: ownCopy(name), ttlMs, remainingMs };
}

function waiterOf({ value }: { readonly value: Uint8Array }): LockWaiter {
  return { value: ownCopy(value), text: view(value).toString('utf8') };
}
