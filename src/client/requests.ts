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
import type { Commit } from '../lib/api/kv/reads.ts';
import type { WatchRequest, WatchResult } from '../lib/api/kv/watch-types.ts';
import { EMPTY, type KeyRange } from '../lib/kernel/bytes.ts';
import { MatrixError } from '../lib/kernel/errors.ts';
import type { Place } from '../lib/kernel/place.ts';
import {
  fromBatchResponse,
  fromCountResponse,
  fromGetResponse,
  fromScanResponse,
  isPutCase,
  putCaseOf,
  toBatchRequest,
  toDeleteRequest,
  toPutRequest,
  toTouchRequest,
} from '../lib/wire/protobuf/kv-codec.ts';
import { fromWatchResponse } from '../lib/wire/protobuf/watch-codec.ts';
import { Item } from './item.ts';
import type { Request, Result } from './node-stream.ts';

/** A request of the stream, with what the client needs to send it and to read its response. */
export type TypedRequest<Value> = { [Name in Case]: RequestOf<Name, Value> }[Case];

type Case = Exclude<Request['case'], 'cancelPoll' | undefined>;
type Responses = { [One in Result as NonNullable<One['case']>]: One['value'] };

interface RequestOf<Name extends Case, Value> {
  readonly case: Name;
  readonly value: Extract<Request, { case: Name }>['value'];
  /** Any key in the target shard. */
  readonly key: Uint8Array;
  /** The approximate size of the keys and values. */
  readonly bytes: number;
  /** The write's weight in its session; see `WriteSession.begin`. */
  readonly weight?: number;
  readonly read: (response: Responses[Name extends keyof Responses ? Name : 'put']) => Value;
}

/** Throws if the response belongs to another kind of request. */
export function readResponse<Value>(request: TypedRequest<Value>, result: Result): Value {
  if (result.case !== (isPutCase(request.case) ? 'put' : request.case)) unexpected(result.case);
  // The case of the result is the one that `read` takes.
  return request.read(result.value as never);
}

export function getRequest(key: Uint8Array): TypedRequest<Item | undefined> {
  const read = (message: Responses['get']): Item | undefined => {
    const response = fromGetResponse(message);
    return response.found ? new Item({ ...response, key }) : undefined;
  };
  return { case: 'get', value: { key }, key, bytes: key.length, read };
}

export function writeRequest(write: KeyWrite): TypedRequest<WriteResult> {
  const { key } = write;
  const bytes = bytesOf([write]);
  return write.type === 'put'
    ? { case: putCaseOf(write), value: toPutRequest(write), key, bytes, read: unchanged }
    : { case: 'delete', value: toDeleteRequest(write), key, bytes, read: unchanged };
}

export function incrementRequest(value: KeyIncrement): TypedRequest<IncrementResult> {
  return { case: 'increment', value, ...atKey(value.key), read: unchanged };
}

export function touchRequest(touch: KeyTouch): TypedRequest<WriteResult> {
  return { case: 'touch', value: toTouchRequest(touch), ...atKey(touch.key), read: unchanged };
}

export function batchRequest(writes: readonly BatchEntry[]): TypedRequest<BatchResult> {
  return commitRequest({ writes, ranges: [] });
}

export function commitRequest({ writes, ranges, startedAt }: Commit): TypedRequest<BatchResult> {
  return {
    case: 'batch',
    value: { writes: toBatchRequest([...writes, ...ranges]).writes, startedAt },
    key: writes[0]?.key ?? EMPTY,
    bytes: ranges.reduce((sum, range) => sum + atRange(range).bytes, bytesOf(writes)),
    weight: sessionWeightOf(writes, ranges.length > 0),
    read: fromBatchResponse,
  };
}

export function scanRequest(scan: ScanRequest): TypedRequest<ScanResult> {
  const key = scan.reverse ? scan.end : scan.start;
  return { case: 'scan', value: scan, ...atRange(scan), key, read: fromScanResponse };
}

export function countRequest(range: KeyRange): TypedRequest<CountResult> {
  return { case: 'count', value: range, ...atRange(range), read: fromCountResponse };
}

export function deleteRangeRequest(range: KeyRange): TypedRequest<CountResult> {
  return { case: 'deleteRange', value: range, ...atRange(range), read: fromCountResponse };
}

export function placesRequest(range: KeyRange, limit: number): TypedRequest<readonly Place[]> {
  const value = { ...range, limit };
  return { case: 'places', value, ...atRange(range), read: ({ places }) => places };
}

export const IDENTIFY_REQUEST: TypedRequest<string> = {
  case: 'identify',
  value: {},
  ...atKey(EMPTY),
  read: ({ instanceId }) => instanceId,
};

export function grantRequest(value: { name: Uint8Array; ttlMs: number }): TypedRequest<LeaseId> {
  return { case: 'grant', value, ...atKey(value.name), read: ({ lease }) => parseLeaseId(lease) };
}

export function renewRequest(id: LeaseId): TypedRequest<{ readonly ttlMs: number }> {
  const lease = formatLeaseId(id);
  return { case: 'renew', value: { lease }, key: id.name, bytes: lease.length, read: unchanged };
}

export function revokeRequest(id: LeaseId): TypedRequest<void> {
  const lease = formatLeaseId(id);
  return { case: 'revoke', value: { lease }, key: id.name, bytes: lease.length, read: () => {} };
}

export function pollRequest(watch: WatchRequest): TypedRequest<WatchResult> {
  const { start, end, token = '', waitMs } = watch;
  const bytes = start.length + end.length + token.length;
  return { case: 'poll', value: { watch, waitMs }, key: start, bytes, read: fromWatchResponse };
}

export function unexpected(kind: Result['case']): never {
  const text = `The node sent an unexpected response of kind ${kind ?? 'unknown'}`;
  throw new MatrixError('UNSUPPORTED', text, { outcome: 'unknown' });
}

export function atKey(key: Uint8Array): { key: Uint8Array; bytes: number } {
  return { key, bytes: key.length };
}

export function atRange({ start, end }: KeyRange): { key: Uint8Array; bytes: number } {
  return { key: start, bytes: start.length + end.length };
}

function unchanged<Response>(response: Response): Response {
  return response;
}
