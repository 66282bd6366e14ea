// The limits on a single key-value request. All protocols validate values, batches and page sizes
// here, so they accept the same requests.

import {
  BATCH_WRITES_MAX,
  bytesOf,
  describeKey,
  leaseOf,
  repeatedKey,
  SMALL_BATCH_WRITES_MAX,
} from '../../../../lib/api/kv/batches.ts';
import { checkedRange, checkKey, tooLarge } from '../../../../lib/api/kv/key-checks.ts';
import {
  KEY_BYTES_MAX,
  LEASE_TTL_MS_MAX,
  LEASE_TTL_MS_MIN,
  TTL_MS_MAX,
  VALUE_BYTES_CEILING,
  WATCH_TOKEN_LENGTH_MAX,
} from '../../../../lib/api/kv/kv-limits.ts';
import type { BatchEntry, Lifetime } from '../../../../lib/api/kv/kv-types.ts';
import { isSameLease } from '../../../../lib/api/kv/lease-id.ts';
import type { WatchRequest } from '../../../../lib/api/kv/watch-types.ts';
import { assert } from '../../../../lib/kernel/assert.ts';
import { isEmptyRange } from '../../../../lib/kernel/bytes.ts';
import { invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import {
  JSON_BYTES_PER_BYTE,
  JSON_FRAME_BYTES,
  type ServerLimits,
} from '../../../server/limits.ts';
import type { GrantRequest } from '../kv-service.ts';

export const SCAN_LIMIT_DEFAULT = 100;
export const SCAN_LIMIT_MAX = 1000;

/** The largest protobuf message of a watch: the longest token, two bounds and their framing. */
const WATCH_MESSAGE_BYTES_MAX = WATCH_TOKEN_LENGTH_MAX + 2 * KEY_BYTES_MAX + 128;
/** The largest JSON body of a watch: the longest token, a prefix and two bounds. */
export const WATCH_BODY_BYTES_MAX =
  WATCH_TOKEN_LENGTH_MAX + 3 * JSON_BYTES_PER_BYTE * KEY_BYTES_MAX + JSON_FRAME_BYTES;

/** The heap size of one write of a batch in flight. Its encoded form can be as small as 7 bytes. */
export const BATCH_WRITE_BYTES = 256;

type ValueLimit = Pick<ServerLimits, 'valueBytesMax'>;

/** The memory that the largest legal request takes. */
export function largestRequestBytes(limits: ValueLimit): number {
  const batchBytes = batchBodyBytesMax(limits) + BATCH_WRITES_MAX * BATCH_WRITE_BYTES;
  return Math.max(batchBytes, WATCH_BODY_BYTES_MAX);
}

/** The configuration was validated earlier, so an invalid limit here is a bug. */
export function assertLimits(limits: ServerLimits): void {
  const { valueBytesMax, bodyBytesInFlightMax, timeoutDefaultMs, timeoutMaxMs } = limits;
  assert(
    valueBytesMax >= 1 && valueBytesMax <= VALUE_BYTES_CEILING,
    () => `Value limit ${valueBytesMax} is not between 1 and ${VALUE_BYTES_CEILING}`,
  );
  const largest = batchBodyBytesMax(limits, SMALL_BATCH_WRITES_MAX);
  assert(
    bodyBytesInFlightMax >= largest,
    () => `Body budget ${bodyBytesInFlightMax} is too small for one request of ${largest} bytes`,
  );
  assert(
    timeoutDefaultMs >= 1 && timeoutDefaultMs <= timeoutMaxMs,
    () => `Default timeout ${timeoutDefaultMs} is not between 1 and ${timeoutMaxMs}`,
  );
}

/** The largest JSON body that can hold a legal key and value, however they are escaped. */
export function setBodyBytesMax(limits: ValueLimit): number {
  return JSON_BYTES_PER_BYTE * (limits.valueBytesMax + KEY_BYTES_MAX) + JSON_FRAME_BYTES;
}

/** The largest JSON body of a legal batch. The syntax around each write takes up to 120 bytes. */
export function batchBodyBytesMax(limits: ValueLimit, writes = BATCH_WRITES_MAX): number {
  return setBodyBytesMax(limits) + writes * 128;
}

/** The largest protobuf message of a legal request: a full batch with preconditions, or a watch. */
export function messageBytesMax(limits: ServerLimits): number {
  const batchBytes = limits.valueBytesMax + KEY_BYTES_MAX + BATCH_WRITES_MAX * 64;
  return Math.max(batchBytes, WATCH_MESSAGE_BYTES_MAX);
}

/** The error for a message that is rejected by its length alone. */
export function messageTooLarge(limits: ServerLimits): MatrixError {
  const text = `Request is too large: a value or a batch may have at most ${limits.valueBytesMax} bytes`;
  return new MatrixError('TOO_LARGE', text);
}

export function checkValue(value: Uint8Array, limits: ServerLimits): void {
  if (value.length > limits.valueBytesMax) {
    throw tooLarge('Value', value.length, limits.valueBytesMax);
  }
}

/**
 * A batch has the same total size limit as a single write, because it is replicated as one entry.
 */
export function checkBatch(writes: readonly BatchEntry[], limits: ServerLimits): void {
  if (writes.length === 0 || writes.length > BATCH_WRITES_MAX) {
    // Decoders stop at the first write past the limit, so the total is unknown.
    const count = writes.length === 0 ? '0 writes' : `${writes.length} writes or more`;
    const text = `Batch has ${count}, 1 to ${BATCH_WRITES_MAX} are allowed`;
    throw new MatrixError(writes.length === 0 ? 'INVALID_ARGUMENT' : 'TOO_LARGE', text);
  }
  const lease = leaseOf(writes);
  for (const write of writes) {
    checkKey(write.key);
    if (write.type === 'delete' || write.type === 'check') continue;
    checkLifetime(write);
    if (write.type !== 'put') continue;
    checkValue(write.value, limits);
    if (lease && write.lease && !isSameLease(lease, write.lease)) {
      throw invalid('Batch names two leases, but all its leased puts must name the same one');
    }
  }
  const repeated = repeatedKey(writes);
  if (repeated !== undefined) {
    const text = `Key ${describeKey(repeated)} appears twice in the batch: keys must be unique because the writes are unordered`;
    throw invalid(text);
  }
  const bytesMax = limits.valueBytesMax + KEY_BYTES_MAX;
  const bytes = bytesOf(writes);
  if (bytes > bytesMax) throw tooLarge('Batch', bytes, bytesMax);
}

export function checkScanLimit(limit: number): void {
  if (!Number.isSafeInteger(limit) || limit < 1 || limit > SCAN_LIMIT_MAX) {
    throw invalid(`Limit ${limit} is not an integer between 1 and ${SCAN_LIMIT_MAX}`);
  }
}

/** In protobuf, a limit of 0 means the default. */
export function pageLimit(limit: number): number {
  if (limit === 0) return SCAN_LIMIT_DEFAULT;
  checkScanLimit(limit);
  return limit;
}

export function checkLifetime({ ttlMs, lease, keepTtl }: Lifetime): void {
  if (keepTtl === true && (ttlMs !== undefined || lease !== undefined))
    throw invalid('A put that keeps its TTL or lease cannot set a new one');
  if (ttlMs === undefined) return;
  if (lease !== undefined) throw invalid('A put may have a TTL or a lease, but not both');
  checkTtl('TTL', { ttlMs, min: 1, max: TTL_MS_MAX });
}

export function checkGrant({ name, ttlMs }: GrantRequest): void {
  checkKey(name, 'Lease name');
  checkTtl('Lease TTL', { ttlMs, min: LEASE_TTL_MS_MIN, max: LEASE_TTL_MS_MAX });
}

export function checkWatch(request: Omit<WatchRequest, 'waitMs'>): void {
  const { token = '' } = checkedRange(request);
  if (isEmptyRange(request)) throw invalid('The range to watch is empty: start must be before end');
  // An empty token, as from an unset variable, must not start a new watch and skip changes.
  if (request.token === '') throw invalid('Watch token is empty: omit it to start a new watch');
  if (token.length > WATCH_TOKEN_LENGTH_MAX) {
    throw tooLarge('Watch token', token.length, WATCH_TOKEN_LENGTH_MAX);
  }
}

function checkTtl(
  what: string,
  { ttlMs, min, max }: { readonly ttlMs: number; readonly min: number; readonly max: number },
): void {
  if (Number.isSafeInteger(ttlMs) && ttlMs >= min && ttlMs <= max) return;
  throw invalid(`${what} ${ttlMs} is not an integer between ${min} and ${max} milliseconds`);
}
