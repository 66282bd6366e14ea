// Builds the request of each operation and converts its response for the application.

import { bytesOf } from '../kernel/batches.ts';
import { EMPTY, type KeyRange } from '../kernel/bytes.ts';
import { MatrixError } from '../kernel/errors.ts';
import type {
  BatchResult,
  CountResult,
  KeyWrite,
  Place,
  ScanRequest,
  ScanResult,
  WriteResult,
} from '../kernel/kv-types.ts';
import {
  fromCountResponse,
  fromGetResponse,
  fromScanResponse,
  toBatchRequest,
  toDeleteRequest,
  toPutRequest,
} from '../wire/protobuf/kv-codec.ts';
import { Item } from './item.ts';
import type { Request, Result } from './node-stream.ts';

export interface Question<Answer> {
  /** Any key in the target shard. */
  readonly key: Uint8Array;
  readonly request: Request;
  /** The approximate size of the keys and values. */
  readonly bytes: number;
  /** Throws if the response belongs to another kind of request. */
  readonly read: (result: Result) => Answer;
}

export function getQuestion(key: Uint8Array): Question<Item | undefined> {
  return {
    key,
    request: { case: 'get', value: { key } },
    bytes: key.length,
    read: (result) => {
      if (result.case !== 'get') return unexpected(result);
      const answer = fromGetResponse(result.value);
      return answer.found ? new Item({ key, ...answer }) : undefined;
    },
  };
}

export function writeQuestion(write: KeyWrite): Question<WriteResult> {
  const request: Request =
    write.type === 'put'
      ? { case: 'put', value: toPutRequest(write) }
      : { case: 'delete', value: toDeleteRequest(write) };
  return {
    key: write.key,
    request,
    bytes: bytesOf([write]),
    read: (result) =>
      result.case === 'put' || result.case === 'delete' ? result.value : unexpected(result),
  };
}

export function batchQuestion(writes: readonly KeyWrite[]): Question<BatchResult> {
  return {
    key: writes[0]?.key ?? EMPTY,
    request: { case: 'batch', value: toBatchRequest(writes) },
    bytes: bytesOf(writes),
    read: (result) => (result.case === 'batch' ? result.value : unexpected(result)),
  };
}

export function scanQuestion(scan: ScanRequest): Question<ScanResult> {
  return {
    key: scan.reverse ? scan.end : scan.start,
    request: { case: 'scan', value: scan },
    bytes: scan.start.length + scan.end.length,
    read: (result) =>
      result.case === 'scan' ? fromScanResponse(result.value) : unexpected(result),
  };
}

export function countQuestion(range: KeyRange): Question<CountResult> {
  return {
    key: range.start,
    request: { case: 'count', value: range },
    bytes: range.start.length + range.end.length,
    read: (result) =>
      result.case === 'count' ? fromCountResponse(result.value) : unexpected(result),
  };
}

export function placesQuestion(range: KeyRange, limit: number): Question<readonly Place[]> {
  return {
    key: range.start,
    request: { case: 'places', value: { ...range, limit } },
    bytes: range.start.length + range.end.length,
    read: (result) => (result.case === 'places' ? result.value.places : unexpected(result)),
  };
}

function unexpected({ case: kind }: Result): never {
  throw new MatrixError('UNSUPPORTED', `The node gave an answer of kind ${kind ?? 'unknown'}`, {
    outcome: 'unknown',
  });
}
