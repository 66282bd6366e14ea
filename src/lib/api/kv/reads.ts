// The requests and limits of consistent reads, snapshots and range checks (ADR 0066).

import type { KeyRange } from '../../kernel/bytes.ts';
import { MatrixError } from '../../kernel/errors.ts';
import type { BatchEntry, GetResult, ScanRequest, ScanResult } from './kv-types.ts';

/** Limits the keys of one read and, separately, the items that its ranges return. */
export const READ_KEYS_MAX = 16_384;
export const READ_RANGES_MAX = 64;
export const READ_BYTES_MAX = 4 * 2 ** 20;
export const SNAPSHOT_TTL_MS = 30_000;

/** kv.proto describes the fields. */
export interface ReadRequest {
  readonly keys: readonly Uint8Array[];
  readonly ranges: readonly ScanRequest[];
  readonly snapshot?: string | undefined;
  readonly keepHolds?: boolean;
  readonly startedAt?: number | undefined;
}

export interface ReadResult {
  readonly values: readonly GetResult[];
  readonly pages: readonly ScanResult[];
  /** Set if the read kept its holds. The transaction passes it to its later reads and batches. */
  readonly startedAt?: number | undefined;
}

/** The condition that the keys of a range and their versions have this digest. */
export interface RangeCheck extends KeyRange {
  readonly type: 'check-range';
  readonly digest: Uint8Array;
}

/** The batch that ends a transaction. */
export interface Commit {
  readonly writes: readonly BatchEntry[];
  readonly ranges: readonly RangeCheck[];
  readonly startedAt?: number | undefined;
}

/** The part of the scanned range for which the page lists every key. */
export function coveredRange(
  { start, end, reverse }: ScanRequest,
  { next }: Pick<ScanResult, 'next'>,
): KeyRange {
  return reverse ? { start: next ?? start, end } : { start, end: next ?? end };
}

export function readTooLarge(unit: 'keys' | 'ranges' | 'bytes'): MatrixError {
  const limit = { keys: READ_KEYS_MAX, ranges: READ_RANGES_MAX, bytes: READ_BYTES_MAX }[unit];
  const text = `A consistent read may have at most ${limit} ${unit}: read a snapshot in parts`;
  return new MatrixError('TOO_LARGE', text);
}
