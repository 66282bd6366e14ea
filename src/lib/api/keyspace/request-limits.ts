// The limits on a request that a keyspace can raise, like etcd's `--max-request-bytes` and
// `--max-txn-ops`. No limit is below its default, so only larger requests need to look it up.

import type { Keyspace } from '../admin/cluster.ts';

const MIB = 1024 * 1024;

export interface RequestLimits {
  /** The size of a request in protobuf. */
  readonly maxRequestBytes: number;
  /** The comparisons of a transaction, and the operations of each branch. */
  readonly maxTxnOps: number;
}

type GivenLimits = { readonly [Name in keyof RequestLimits]?: number | undefined };

/** etcd's defaults. */
export const DEFAULT_REQUEST_LIMITS: RequestLimits = { maxRequestBytes: 1.5 * MIB, maxTxnOps: 128 };

/** ADR 0065 derives these ceilings. Raising them needs a new cluster version. */
export const HIGHEST_REQUEST_LIMITS: RequestLimits = { maxRequestBytes: 10 * MIB, maxTxnOps: 1024 };

/** Room for a transaction that also compares and reads the longest key, as Kubernetes sends it. */
const UPDATE_MARGIN_BYTES = 16 * 1024;

/** A limit that is absent or 0 has its default. */
export function requestLimitsOf(settings: GivenLimits = {}): RequestLimits {
  return {
    maxRequestBytes: settings.maxRequestBytes || DEFAULT_REQUEST_LIMITS.maxRequestBytes,
    maxTxnOps: settings.maxTxnOps || DEFAULT_REQUEST_LIMITS.maxTxnOps,
  };
}

/** The limits that differ from the defaults. */
export function raisedLimitsOf(settings: GivenLimits): Partial<RequestLimits> {
  const { maxRequestBytes, maxTxnOps } = requestLimitsOf(settings);
  return {
    ...(maxRequestBytes !== DEFAULT_REQUEST_LIMITS.maxRequestBytes && { maxRequestBytes }),
    ...(maxTxnOps !== DEFAULT_REQUEST_LIMITS.maxTxnOps && { maxTxnOps }),
  };
}

export function hasRaisedLimits(settings: GivenLimits): boolean {
  return Object.keys(raisedLimitsOf(settings)).length > 0;
}

/** The size of the smallest request that writes this key and value. */
export function putBytesOf(size: {
  readonly keyBytes: number;
  readonly valueBytes: number;
}): number {
  return fieldBytes(size.keyBytes) + fieldBytes(size.valueBytes);
}

/** The `maxRequestBytes` to recommend for a put of this size, in whole MiB. */
export function recommendedMiB(putBytes: number): number {
  const bytes = Math.min(putBytes + UPDATE_MARGIN_BYTES, HIGHEST_REQUEST_LIMITS.maxRequestBytes);
  return Math.ceil(bytes / MIB);
}

/** Returns a warning if the keyspace has a key that is too large for a client to update. */
export function describeOversized({
  name,
  oversizedPutBytes: bytes,
}: Pick<Keyspace, 'name' | 'oversizedPutBytes'>): string | undefined {
  if (bytes === undefined) return undefined;
  const remedy = `mkv keyspace set ${name} --max-request-bytes ${recommendedMiB(bytes)}MiB`;
  return `Keyspace ${name} has a key that no client can update, because that needs a request of ${bytes} bytes: run \`${remedy}\``;
}

/** The size of a protobuf field with `length` bytes: its tag, its length and the bytes. */
function fieldBytes(length: number): number {
  return length && 1 + Math.ceil((32 - Math.clz32(length)) / 7) + length;
}
