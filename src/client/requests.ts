// Builds the request of each operation and converts its response for the application.

import { bytesOf, sessionWeightOf } from '../lib/api/kv/batches.ts';
import type {
  BatchEntry,
  BatchResult,
  CountResult,
  IncrementResult,
  KeyIncrement,
  KeyTouch,
  KeyWrite,
  ScanRequest,
  ScanResult,
  WriteResult,
} from '../lib/api/kv/kv-types.ts';
import { formatLeaseId, type LeaseId, parseLeaseId } from '../lib/api/kv/lease-id.ts';
import type { WatchRequest, WatchResult } from '../lib/api/kv/watch-types.ts';
import { EMPTY, type KeyRange } from '../lib/kernel/bytes.ts';
import { MatrixError } from '../lib/kernel/errors.ts';
import type { Place } from '../lib/kernel/place.ts';
import {
  fromBatchResponse,
  fromCountResponse,
  fromGetResponse,
  fromScanResponse,
  putCaseOf,
  toBatchRequest,
  toDeleteRequest,
  toPutRequest,
  toTouchRequest,
} from '../lib/wire/protobuf/kv-codec.ts';
import { fromWatchResponse } from '../lib/wire/protobuf/watch-codec.ts';
import { Item } from './item.ts';
import type { Request, Result } from './node-stream.ts';

export interface TypedRequest<Value> {
  /** Any key in the target shard. */
  readonly key: Uint8Array;
  readonly request: Request;
  /** The approximate size of the keys and values. */
  readonly bytes: number;
  /** As in `WriteSession.begin`. */
  readonly weight?: number;
  /** Throws if the response belongs to another kind of request. */
  readonly read: (result: Result) => Value;
}

export function getRequest(key: Uint8Array): TypedRequest<Item | undefined> {
  return {
    key,
    request: { case: 'get', value: { key } },
    bytes: key.length,
    read: (result) => {
      if (result.case !== 'get') return unexpected(result);
      const response = fromGetResponse(result.value);
      return response.found ? new Item({ ...response, key }) : undefined;
    },
  };
}

export function writeRequest(write: KeyWrite): TypedRequest<WriteResult> {
  const request: Request =
    write.type === 'put'
      ? { case: putCaseOf(write), value: toPutRequest(write) }
      : { case: 'delete', value: toDeleteRequest(write) };
  return {
    key: write.key,
    request,
    bytes: bytesOf([write]),
    read: (result) =>
      result.case === 'put' || result.case === 'delete' ? result.value : unexpected(result),
  };
}

export function incrementRequest(increment: KeyIncrement): TypedRequest<IncrementResult> {
  return {
    key: increment.key,
    request: { case: 'increment', value: increment },
    bytes: increment.key.length,
    read: (result) => (result.case === 'increment' ? result.value : unexpected(result)),
  };
}

export function touchRequest(touch: KeyTouch): TypedRequest<WriteResult> {
  return {
    key: touch.key,
    request: { case: 'touch', value: toTouchRequest(touch) },
    bytes: touch.key.length,
    read: (result) => (result.case === 'touch' ? result.value : unexpected(result)),
  };
}

export function batchRequest(writes: readonly BatchEntry[]): TypedRequest<BatchResult> {
  return {
    key: writes[0]?.key ?? EMPTY,
    request: { case: 'batch', value: toBatchRequest(writes) },
    bytes: bytesOf(writes),
    weight: sessionWeightOf(writes),
    read: (result) =>
      result.case === 'batch' ? fromBatchResponse(result.value) : unexpected(result),
  };
}

export function scanRequest(scan: ScanRequest): TypedRequest<ScanResult> {
  return {
    key: scan.reverse ? scan.end : scan.start,
    request: { case: 'scan', value: scan },
    bytes: scan.start.length + scan.end.length,
    read: (result) =>
      result.case === 'scan' ? fromScanResponse(result.value) : unexpected(result),
  };
}

export function countRequest(range: KeyRange): TypedRequest<CountResult> {
  return {
    key: range.start,
    request: { case: 'count', value: range },
    bytes: range.start.length + range.end.length,
    read: (result) =>
      result.case === 'count' ? fromCountResponse(result.value) : unexpected(result),
  };
}

export function deleteRangeRequest(range: KeyRange): TypedRequest<CountResult> {
  return {
    ...countRequest(range),
    request: { case: 'deleteRange', value: range },
    read: (result) =>
      result.case === 'deleteRange' ? fromCountResponse(result.value) : unexpected(result),
  };
}

export function placesRequest(range: KeyRange, limit: number): TypedRequest<readonly Place[]> {
  return {
    key: range.start,
    request: { case: 'places', value: { ...range, limit } },
    bytes: range.start.length + range.end.length,
    read: (result) => (result.case === 'places' ? result.value.places : unexpected(result)),
  };
}

export function grantRequest(grant: {
  readonly name: Uint8Array;
  readonly ttlMs: number;
}): TypedRequest<LeaseId> {
  return {
    key: grant.name,
    request: { case: 'grant', value: grant },
    bytes: grant.name.length,
    read: (result) =>
      result.case === 'grant' ? parseLeaseId(result.value.lease) : unexpected(result),
  };
}

export function renewRequest(id: LeaseId): TypedRequest<{ readonly ttlMs: number }> {
  const lease = formatLeaseId(id);
  return {
    key: id.name,
    request: { case: 'renew', value: { lease } },
    bytes: lease.length,
    read: (result) => (result.case === 'renew' ? result.value : unexpected(result)),
  };
}

export function revokeRequest(id: LeaseId): TypedRequest<void> {
  const lease = formatLeaseId(id);
  return {
    key: id.name,
    request: { case: 'revoke', value: { lease } },
    bytes: lease.length,
    read: (result) => (result.case === 'revoke' ? undefined : unexpected(result)),
  };
}

export function pollRequest(watch: WatchRequest): TypedRequest<WatchResult> {
  const { start, end, token = '', waitMs } = watch;
  return {
    key: start,
    request: { case: 'poll', value: { watch, waitMs } },
    bytes: start.length + end.length + token.length,
    read: (result) =>
      result.case === 'poll' ? fromWatchResponse(result.value) : unexpected(result),
  };
}

export function unexpected({ case: kind }: Result): never {
  const text = `The node sent an unexpected response of kind ${kind ?? 'unknown'}`;
  throw new MatrixError('UNSUPPORTED', text, { outcome: 'unknown' });
}
