// Reads leases and locks.

import { type Bytes, base64Bytes, toPercent } from '../model/bytes.ts';
import { request } from './request.ts';

export interface Lease {
  readonly id: string;
  readonly name: Bytes;
  readonly ttlMs: number;
  /** The approximate expiry time, on the browser's clock. */
  readonly expiresAtMs: number;
}

export interface LeasePage {
  readonly leases: readonly Lease[];
  readonly next: string | undefined;
}

export interface Lock {
  readonly holder: { value: Bytes; fencingToken: number; isLeased: boolean } | undefined;
  readonly waiters: readonly Bytes[];
  readonly hasMoreWaiters: boolean;
}

interface LeaseJson {
  readonly lease: string;
  readonly name: string;
  readonly ttlMs: number;
  readonly remainingMs: number;
}

interface LockJson {
  readonly holder: { value: string; fencingToken: number; leased: boolean } | null;
  readonly waiters: readonly { value: string }[];
  readonly hasMoreWaiters: boolean;
}

const PAGE_LEASES = 25;

/** Skips the empty pages of the API. */
export async function listLeases(prefix: Bytes, from: string | undefined): Promise<LeasePage> {
  const position = from === undefined ? '' : `&continue=${encodeURIComponent(from)}`;
  const { leases, next } = await request<{ leases: LeaseJson[]; next?: string }>(
    `leases?prefix=${toPercent(prefix)}&encoding=base64&limit=${PAGE_LEASES}${position}`,
  );
  if (leases.length === 0 && next !== undefined) return await listLeases(prefix, next);
  return { leases: leases.map(leaseOf), next };
}

export async function readLease(id: string): Promise<Lease & { readonly keys: readonly Bytes[] }> {
  const json = await request<LeaseJson & { keys: { key: string }[] }>(
    `leases/${encodeURIComponent(id)}?encoding=base64`,
  );
  return { ...leaseOf(json), keys: json.keys.map(({ key }) => base64Bytes(key)) };
}

export async function readLock(name: Bytes): Promise<Lock> {
  const { holder, waiters, hasMoreWaiters } = await request<LockJson>(
    `lock?name=${toPercent(name)}&encoding=base64`,
  );
  return {
    holder: holder
      ? {
          value: base64Bytes(holder.value),
          fencingToken: holder.fencingToken,
          isLeased: holder.leased,
        }
      : undefined,
    waiters: waiters.map(({ value }) => base64Bytes(value)),
    hasMoreWaiters,
  };
}

function leaseOf({ lease, name, ttlMs, remainingMs }: LeaseJson): Lease {
  return { id: lease, name: base64Bytes(name), ttlMs, expiresAtMs: Date.now() + remainingMs };
}
