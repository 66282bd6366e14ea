// Generated from proto/matrixkv/v1/kv.proto by `npm run gen`: do not edit.

import { BATCH_WRITES_MAX } from '../../../../api/kv/batches.ts';
import { READ_KEYS_MAX, READ_RANGES_MAX } from '../../../../api/kv/reads.ts';
import { EMPTY } from '../../../../kernel/bytes.ts';
import { type MessageCodec, messageCodec } from '../../../protobuf/message-codec.ts';
import type { MessageReader } from '../../../protobuf/message-reader.ts';
import type { MessageWriter } from '../../../protobuf/message-writer.ts';
import type { ProtoFile, Service } from '../../../protobuf/service.ts';

export interface GetRequest {
  key: Uint8Array;
}

export interface GetRequestInit {
  readonly key?: Uint8Array | undefined;
}

export const GetRequest: MessageCodec<GetRequestInit, GetRequest> = messageCodec(
  'matrixkv.v1.GetRequest',
  { write: writeGetRequest, read: readGetRequest },
);

export function writeGetRequest(writer: MessageWriter, message: GetRequestInit): void {
  writer.bytes(1, message.key);
}

export function readGetRequest(
  reader: MessageReader,
  end: number,
  message: GetRequest = { key: EMPTY },
): GetRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.key = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface GetResponse {
  found: boolean;
  value: Uint8Array;
  /** Increases with every write to the key. 0 if the key does not exist. */
  version: number;
  /** The approximate time until the key expires, or 0 if it has no TTL. */
  ttlMs: number;
  /** Whether the key is deleted when a lease ends. */
  leased: boolean;
}

export interface GetResponseInit {
  readonly found?: boolean | undefined;
  readonly value?: Uint8Array | undefined;
  readonly version?: number | undefined;
  readonly ttlMs?: number | undefined;
  readonly leased?: boolean | undefined;
}

export const GetResponse: MessageCodec<GetResponseInit, GetResponse> = messageCodec(
  'matrixkv.v1.GetResponse',
  { write: writeGetResponse, read: readGetResponse },
);

export function writeGetResponse(writer: MessageWriter, message: GetResponseInit): void {
  writer.bool(5, message.leased);
  writer.uint64(4, message.ttlMs);
  writer.uint64(3, message.version);
  writer.bytes(2, message.value);
  writer.bool(1, message.found);
}

export function readGetResponse(
  reader: MessageReader,
  end: number,
  message: GetResponse = { found: false, value: EMPTY, version: 0, ttlMs: 0, leased: false },
): GetResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.found = reader.bool();
        break;
      case 2:
        message.value = reader.bytes();
        break;
      case 3:
        message.version = reader.uint64();
        break;
      case 4:
        message.ttlMs = reader.uint64();
        break;
      case 5:
        message.leased = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** A condition that must hold for a write to be applied. Use `version` for compare-and-set. */
export interface Precondition {
  condition: /** Set to true to require that the key does not exist. */
    | { case: 'absent'; value: boolean }
    /** Set to true to require that the key exists. */
    | { case: 'present'; value: boolean }
    /** Requires that the key exists and has exactly this version. */
    | { case: 'version'; value: number }
    | { case: undefined; value?: undefined };
}

export interface PreconditionInit {
  readonly condition?:
    | { readonly case: 'absent'; readonly value: boolean }
    | { readonly case: 'present'; readonly value: boolean }
    | { readonly case: 'version'; readonly value: number }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
}

export const Precondition: MessageCodec<PreconditionInit, Precondition> = messageCodec(
  'matrixkv.v1.Precondition',
  { write: writePrecondition, read: readPrecondition },
);

export function writePrecondition(writer: MessageWriter, message: PreconditionInit): void {
  switch (message.condition?.case) {
    case 'absent':
      writer.presentBool(1, message.condition.value);
      break;
    case 'present':
      writer.presentBool(2, message.condition.value);
      break;
    case 'version':
      writer.presentUint64(3, message.condition.value);
      break;
  }
}

export function readPrecondition(
  reader: MessageReader,
  end: number,
  message: Precondition = { condition: { case: undefined } },
): Precondition {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.condition = { case: 'absent', value: reader.bool() };
        break;
      case 2:
        message.condition = { case: 'present', value: reader.bool() };
        break;
      case 3:
        message.condition = { case: 'version', value: reader.uint64() };
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface PutRequest {
  key: Uint8Array;
  value: Uint8Array;
  precondition: Precondition | undefined;
  /** The key is deleted no earlier than this long after the request, unless it is written again. */
  ttlMs: number | undefined;
  /** The id of a lease, whose end deletes the key unless it is written again. Excludes `ttl_ms`. */
  lease: string | undefined;
  /**
   * The key keeps its TTL or lease, and the put fails with NOT_FOUND if the key is absent. Excludes
   * both fields above.
   */
  keepTtl: boolean;
}

export interface PutRequestInit {
  readonly key?: Uint8Array | undefined;
  readonly value?: Uint8Array | undefined;
  readonly precondition?: PreconditionInit | undefined;
  readonly ttlMs?: number | undefined;
  readonly lease?: string | undefined;
  readonly keepTtl?: boolean | undefined;
}

export const PutRequest: MessageCodec<PutRequestInit, PutRequest> = messageCodec(
  'matrixkv.v1.PutRequest',
  { write: writePutRequest, read: readPutRequest },
);

export function writePutRequest(writer: MessageWriter, message: PutRequestInit): void {
  writer.bool(6, message.keepTtl);
  if (message.lease !== undefined) writer.presentString(5, message.lease);
  if (message.ttlMs !== undefined) writer.presentUint64(4, message.ttlMs);
  writer.message(3, message.precondition, writePrecondition);
  writer.bytes(2, message.value);
  writer.bytes(1, message.key);
}

export function readPutRequest(
  reader: MessageReader,
  end: number,
  message: PutRequest = {
    key: EMPTY,
    value: EMPTY,
    precondition: undefined,
    ttlMs: undefined,
    lease: undefined,
    keepTtl: false,
  },
): PutRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.key = reader.bytes();
        break;
      case 2:
        message.value = reader.bytes();
        break;
      case 3:
        message.precondition = readPrecondition(reader, reader.end(), message.precondition);
        break;
      case 4:
        message.ttlMs = reader.uint64();
        break;
      case 5:
        message.lease = reader.string();
        break;
      case 6:
        message.keepTtl = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface PutResponse {
  /** False if the precondition failed. Nothing was written in that case. */ applied: boolean;
  /** Whether the key existed before the request. */
  existed: boolean;
  /** The new version. If the write was not applied, the current version (0 for a missing key). */
  version: number;
}

export interface PutResponseInit {
  readonly applied?: boolean | undefined;
  readonly existed?: boolean | undefined;
  readonly version?: number | undefined;
}

export const PutResponse: MessageCodec<PutResponseInit, PutResponse> = messageCodec(
  'matrixkv.v1.PutResponse',
  { write: writePutResponse, read: readPutResponse },
);

export function writePutResponse(writer: MessageWriter, message: PutResponseInit): void {
  writer.uint64(3, message.version);
  writer.bool(2, message.existed);
  writer.bool(1, message.applied);
}

export function readPutResponse(
  reader: MessageReader,
  end: number,
  message: PutResponse = { applied: false, existed: false, version: 0 },
): PutResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.applied = reader.bool();
        break;
      case 2:
        message.existed = reader.bool();
        break;
      case 3:
        message.version = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface DeleteRequest {
  key: Uint8Array;
  precondition: Precondition | undefined;
}

export interface DeleteRequestInit {
  readonly key?: Uint8Array | undefined;
  readonly precondition?: PreconditionInit | undefined;
}

export const DeleteRequest: MessageCodec<DeleteRequestInit, DeleteRequest> = messageCodec(
  'matrixkv.v1.DeleteRequest',
  { write: writeDeleteRequest, read: readDeleteRequest },
);

export function writeDeleteRequest(writer: MessageWriter, message: DeleteRequestInit): void {
  writer.message(2, message.precondition, writePrecondition);
  writer.bytes(1, message.key);
}

export function readDeleteRequest(
  reader: MessageReader,
  end: number,
  message: DeleteRequest = { key: EMPTY, precondition: undefined },
): DeleteRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.key = reader.bytes();
        break;
      case 2:
        message.precondition = readPrecondition(reader, reader.end(), message.precondition);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface DeleteResponse {
  applied: boolean;
  existed: boolean;
  version: number;
}

export interface DeleteResponseInit {
  readonly applied?: boolean | undefined;
  readonly existed?: boolean | undefined;
  readonly version?: number | undefined;
}

export const DeleteResponse: MessageCodec<DeleteResponseInit, DeleteResponse> = messageCodec(
  'matrixkv.v1.DeleteResponse',
  { write: writeDeleteResponse, read: readDeleteResponse },
);

export function writeDeleteResponse(writer: MessageWriter, message: DeleteResponseInit): void {
  writer.uint64(3, message.version);
  writer.bool(2, message.existed);
  writer.bool(1, message.applied);
}

export function readDeleteResponse(
  reader: MessageReader,
  end: number,
  message: DeleteResponse = { applied: false, existed: false, version: 0 },
): DeleteResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.applied = reader.bool();
        break;
      case 2:
        message.existed = reader.bool();
        break;
      case 3:
        message.version = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** A counter is a value that holds a signed 64-bit integer in decimal. An absent key counts as 0. */
export interface IncrementRequest {
  key: Uint8Array;
  /** May be negative or 0. Default: 1. */
  by: bigint | undefined;
  /** For a key that the increment creates. An existing key keeps its TTL or lease. */
  ttlMs: number | undefined;
}

export interface IncrementRequestInit {
  readonly key?: Uint8Array | undefined;
  readonly by?: bigint | undefined;
  readonly ttlMs?: number | undefined;
}

export const IncrementRequest: MessageCodec<IncrementRequestInit, IncrementRequest> = messageCodec(
  'matrixkv.v1.IncrementRequest',
  { write: writeIncrementRequest, read: readIncrementRequest },
);

export function writeIncrementRequest(writer: MessageWriter, message: IncrementRequestInit): void {
  if (message.ttlMs !== undefined) writer.presentUint64(3, message.ttlMs);
  if (message.by !== undefined) writer.presentBigInt64(2, message.by);
  writer.bytes(1, message.key);
}

export function readIncrementRequest(
  reader: MessageReader,
  end: number,
  message: IncrementRequest = { key: EMPTY, by: undefined, ttlMs: undefined },
): IncrementRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.key = reader.bytes();
        break;
      case 2:
        message.by = reader.bigInt64();
        break;
      case 3:
        message.ttlMs = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface IncrementResponse {
  /** The counter after the increment. */ value: bigint;
  existed: boolean;
  version: number;
}

export interface IncrementResponseInit {
  readonly value?: bigint | undefined;
  readonly existed?: boolean | undefined;
  readonly version?: number | undefined;
}

export const IncrementResponse: MessageCodec<IncrementResponseInit, IncrementResponse> =
  messageCodec('matrixkv.v1.IncrementResponse', {
    write: writeIncrementResponse,
    read: readIncrementResponse,
  });

export function writeIncrementResponse(
  writer: MessageWriter,
  message: IncrementResponseInit,
): void {
  writer.uint64(3, message.version);
  writer.bool(2, message.existed);
  writer.bigInt64(1, message.value);
}

export function readIncrementResponse(
  reader: MessageReader,
  end: number,
  message: IncrementResponse = { value: 0n, existed: false, version: 0 },
): IncrementResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.value = reader.bigInt64();
        break;
      case 2:
        message.existed = reader.bool();
        break;
      case 3:
        message.version = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface TouchRequest {
  key: Uint8Array;
  precondition: Precondition | undefined;
  /** Required. Replaces the key's TTL or lease. With 0, the key becomes permanent. */
  ttlMs: number | undefined;
}

export interface TouchRequestInit {
  readonly key?: Uint8Array | undefined;
  readonly precondition?: PreconditionInit | undefined;
  readonly ttlMs?: number | undefined;
}

export const TouchRequest: MessageCodec<TouchRequestInit, TouchRequest> = messageCodec(
  'matrixkv.v1.TouchRequest',
  { write: writeTouchRequest, read: readTouchRequest },
);

export function writeTouchRequest(writer: MessageWriter, message: TouchRequestInit): void {
  if (message.ttlMs !== undefined) writer.presentUint64(3, message.ttlMs);
  writer.message(2, message.precondition, writePrecondition);
  writer.bytes(1, message.key);
}

export function readTouchRequest(
  reader: MessageReader,
  end: number,
  message: TouchRequest = { key: EMPTY, precondition: undefined, ttlMs: undefined },
): TouchRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.key = reader.bytes();
        break;
      case 2:
        message.precondition = readPrecondition(reader, reader.end(), message.precondition);
        break;
      case 3:
        message.ttlMs = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** The fields are as in PutResponse. */
export interface TouchResponse {
  applied: boolean;
  existed: boolean;
  version: number;
}

export interface TouchResponseInit {
  readonly applied?: boolean | undefined;
  readonly existed?: boolean | undefined;
  readonly version?: number | undefined;
}

export const TouchResponse: MessageCodec<TouchResponseInit, TouchResponse> = messageCodec(
  'matrixkv.v1.TouchResponse',
  { write: writeTouchResponse, read: readTouchResponse },
);

export function writeTouchResponse(writer: MessageWriter, message: TouchResponseInit): void {
  writer.uint64(3, message.version);
  writer.bool(2, message.existed);
  writer.bool(1, message.applied);
}

export function readTouchResponse(
  reader: MessageReader,
  end: number,
  message: TouchResponse = { applied: false, existed: false, version: 0 },
): TouchResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.applied = reader.bool();
        break;
      case 2:
        message.existed = reader.bool();
        break;
      case 3:
        message.version = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ScanRequest {
  /** Inclusive. Empty starts at the first key. */ start: Uint8Array;
  /** Exclusive. Empty means no upper bound. */
  end: Uint8Array;
  /** The maximum number of keys to return. 0 selects the default of 100. */
  limit: number;
  reverse: boolean;
  keysOnly: boolean;
}

export interface ScanRequestInit {
  readonly start?: Uint8Array | undefined;
  readonly end?: Uint8Array | undefined;
  readonly limit?: number | undefined;
  readonly reverse?: boolean | undefined;
  readonly keysOnly?: boolean | undefined;
}

export const ScanRequest: MessageCodec<ScanRequestInit, ScanRequest> = messageCodec(
  'matrixkv.v1.ScanRequest',
  { write: writeScanRequest, read: readScanRequest },
);

export function writeScanRequest(writer: MessageWriter, message: ScanRequestInit): void {
  writer.bool(5, message.keysOnly);
  writer.bool(4, message.reverse);
  writer.uint32(3, message.limit);
  writer.bytes(2, message.end);
  writer.bytes(1, message.start);
}

export function readScanRequest(
  reader: MessageReader,
  end: number,
  message: ScanRequest = { start: EMPTY, end: EMPTY, limit: 0, reverse: false, keysOnly: false },
): ScanRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.start = reader.bytes();
        break;
      case 2:
        message.end = reader.bytes();
        break;
      case 3:
        message.limit = reader.uint32();
        break;
      case 4:
        message.reverse = reader.bool();
        break;
      case 5:
        message.keysOnly = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ScanItem {
  key: Uint8Array;
  value: Uint8Array;
  version: number;
  /** As in GetResponse. */
  ttlMs: number;
  leased: boolean;
  /** The version at which the key was put under its lease, if a later write has kept the lease. */
  boundVersion: number;
}

export interface ScanItemInit {
  readonly key?: Uint8Array | undefined;
  readonly value?: Uint8Array | undefined;
  readonly version?: number | undefined;
  readonly ttlMs?: number | undefined;
  readonly leased?: boolean | undefined;
  readonly boundVersion?: number | undefined;
}

export const ScanItem: MessageCodec<ScanItemInit, ScanItem> = messageCodec('matrixkv.v1.ScanItem', {
  write: writeScanItem,
  read: readScanItem,
});

export function writeScanItem(writer: MessageWriter, message: ScanItemInit): void {
  writer.uint64(6, message.boundVersion);
  writer.bool(5, message.leased);
  writer.uint64(4, message.ttlMs);
  writer.uint64(3, message.version);
  writer.bytes(2, message.value);
  writer.bytes(1, message.key);
}

export function readScanItem(
  reader: MessageReader,
  end: number,
  message: ScanItem = {
    key: EMPTY,
    value: EMPTY,
    version: 0,
    ttlMs: 0,
    leased: false,
    boundVersion: 0,
  },
): ScanItem {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.key = reader.bytes();
        break;
      case 2:
        message.value = reader.bytes();
        break;
      case 3:
        message.version = reader.uint64();
        break;
      case 4:
        message.ttlMs = reader.uint64();
        break;
      case 5:
        message.leased = reader.bool();
        break;
      case 6:
        message.boundVersion = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ScanResponse {
  items: ScanItem[];
  /**
   * Set if there may be more keys. To get the next page, pass it as `start`, or as `end` in a
   * reverse scan.
   */
  next: Uint8Array | undefined;
  /** The page has ended early, because a shard was slow or unavailable. */
  interrupted: boolean;
}

export interface ScanResponseInit {
  readonly items?: readonly ScanItemInit[] | undefined;
  readonly next?: Uint8Array | undefined;
  readonly interrupted?: boolean | undefined;
}

export const ScanResponse: MessageCodec<ScanResponseInit, ScanResponse> = messageCodec(
  'matrixkv.v1.ScanResponse',
  { write: writeScanResponse, read: readScanResponse },
);

export function writeScanResponse(writer: MessageWriter, message: ScanResponseInit): void {
  writer.bool(3, message.interrupted);
  if (message.next !== undefined) writer.presentBytes(2, message.next);
  writer.messages(1, message.items, writeScanItem);
}

export function readScanResponse(
  reader: MessageReader,
  end: number,
  message: ScanResponse = { items: [], next: undefined, interrupted: false },
): ScanResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.items.push(readScanItem(reader, reader.end()));
        break;
      case 2:
        message.next = reader.bytes();
        break;
      case 3:
        message.interrupted = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ReadRequest {
  /** At most 16,384. The read fails if several keys and their values exceed 4 MiB. */
  keys: Uint8Array[];
  /** At most 64. Their pages end at 16,384 items together, or at the rest of the 4 MiB. */
  ranges: ScanRequest[];
  /** Reads this snapshot instead of the current state. */
  snapshot: string | undefined;
  /**
   * For a transaction that keeps conflicting: younger writes of these keys wait until its batch, or
   * its next read without this field, for at most 250 ms. Ignored unless the caller may write them.
   */
  keepHolds: boolean;
  /** From the transaction's first response that had one. */
  startedAt: number | undefined;
  /** Has no effect. */
  noWait: boolean;
}

export interface ReadRequestInit {
  readonly keys?: readonly Uint8Array[] | undefined;
  readonly ranges?: readonly ScanRequestInit[] | undefined;
  readonly snapshot?: string | undefined;
  readonly keepHolds?: boolean | undefined;
  readonly startedAt?: number | undefined;
  readonly noWait?: boolean | undefined;
}

export const ReadRequest: MessageCodec<ReadRequestInit, ReadRequest> = messageCodec(
  'matrixkv.v1.ReadRequest',
  { write: writeReadRequest, read: readReadRequest },
);

export function writeReadRequest(writer: MessageWriter, message: ReadRequestInit): void {
  writer.bool(6, message.noWait);
  if (message.startedAt !== undefined) writer.presentUint64(5, message.startedAt);
  writer.bool(4, message.keepHolds);
  if (message.snapshot !== undefined) writer.presentString(3, message.snapshot);
  writer.messages(2, message.ranges, writeScanRequest);
  writer.bytesList(1, message.keys);
}

export function readReadRequest(
  reader: MessageReader,
  end: number,
  message: ReadRequest = {
    keys: [],
    ranges: [],
    snapshot: undefined,
    keepHolds: false,
    startedAt: undefined,
    noWait: false,
  },
): ReadRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        if (message.keys.length > READ_KEYS_MAX) reader.skipTo(end);
        else reader.bytesList(message.keys);
        break;
      case 2:
        if (message.ranges.length > READ_RANGES_MAX) reader.skipTo(end);
        else message.ranges.push(readScanRequest(reader, reader.end()));
        break;
      case 3:
        message.snapshot = reader.string();
        break;
      case 4:
        message.keepHolds = reader.bool();
        break;
      case 5:
        message.startedAt = reader.uint64();
        break;
      case 6:
        message.noWait = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface RangePage {
  page: ScanResponse | undefined;
  /** Holds while the part of the range that the page covers is unchanged. */
  check: RangeCheck | undefined;
}

export interface RangePageInit {
  readonly page?: ScanResponseInit | undefined;
  readonly check?: RangeCheckInit | undefined;
}

export const RangePage: MessageCodec<RangePageInit, RangePage> = messageCodec(
  'matrixkv.v1.RangePage',
  { write: writeRangePage, read: readRangePage },
);

export function writeRangePage(writer: MessageWriter, message: RangePageInit): void {
  writer.message(2, message.check, writeRangeCheck);
  writer.message(1, message.page, writeScanResponse);
}

export function readRangePage(
  reader: MessageReader,
  end: number,
  message: RangePage = { page: undefined, check: undefined },
): RangePage {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.page = readScanResponse(reader, reader.end(), message.page);
        break;
      case 2:
        message.check = readRangeCheck(reader, reader.end(), message.check);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ReadResponse {
  /** One for each key and each range, in request order. */ values: GetResponse[];
  pages: RangePage[];
  /** Set if the holds were kept. Pass it with the transaction's later reads and batches. */
  startedAt: number | undefined;
}

export interface ReadResponseInit {
  readonly values?: readonly GetResponseInit[] | undefined;
  readonly pages?: readonly RangePageInit[] | undefined;
  readonly startedAt?: number | undefined;
}

export const ReadResponse: MessageCodec<ReadResponseInit, ReadResponse> = messageCodec(
  'matrixkv.v1.ReadResponse',
  { write: writeReadResponse, read: readReadResponse },
);

export function writeReadResponse(writer: MessageWriter, message: ReadResponseInit): void {
  if (message.startedAt !== undefined) writer.presentUint64(3, message.startedAt);
  writer.messages(2, message.pages, writeRangePage);
  writer.messages(1, message.values, writeGetResponse);
}

export function readReadResponse(
  reader: MessageReader,
  end: number,
  message: ReadResponse = { values: [], pages: [], startedAt: undefined },
): ReadResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.values.push(readGetResponse(reader, reader.end()));
        break;
      case 2:
        message.pages.push(readRangePage(reader, reader.end()));
        break;
      case 3:
        message.startedAt = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface OpenSnapshotRequest {
  /** Inclusive. Empty starts at the first key. */ start: Uint8Array;
  /** Exclusive. Empty means no upper bound. */
  end: Uint8Array;
}

export interface OpenSnapshotRequestInit {
  readonly start?: Uint8Array | undefined;
  readonly end?: Uint8Array | undefined;
}

export const OpenSnapshotRequest: MessageCodec<OpenSnapshotRequestInit, OpenSnapshotRequest> =
  messageCodec('matrixkv.v1.OpenSnapshotRequest', {
    write: writeOpenSnapshotRequest,
    read: readOpenSnapshotRequest,
  });

export function writeOpenSnapshotRequest(
  writer: MessageWriter,
  message: OpenSnapshotRequestInit,
): void {
  writer.bytes(2, message.end);
  writer.bytes(1, message.start);
}

export function readOpenSnapshotRequest(
  reader: MessageReader,
  end: number,
  message: OpenSnapshotRequest = { start: EMPTY, end: EMPTY },
): OpenSnapshotRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.start = reader.bytes();
        break;
      case 2:
        message.end = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface OpenSnapshotResponse {
  /** Valid on every node. */ snapshot: string;
  /** The snapshot is freed unless it is renewed within this time. */
  ttlMs: number;
}

export interface OpenSnapshotResponseInit {
  readonly snapshot?: string | undefined;
  readonly ttlMs?: number | undefined;
}

export const OpenSnapshotResponse: MessageCodec<OpenSnapshotResponseInit, OpenSnapshotResponse> =
  messageCodec('matrixkv.v1.OpenSnapshotResponse', {
    write: writeOpenSnapshotResponse,
    read: readOpenSnapshotResponse,
  });

export function writeOpenSnapshotResponse(
  writer: MessageWriter,
  message: OpenSnapshotResponseInit,
): void {
  writer.uint64(2, message.ttlMs);
  writer.string(1, message.snapshot);
}

export function readOpenSnapshotResponse(
  reader: MessageReader,
  end: number,
  message: OpenSnapshotResponse = { snapshot: '', ttlMs: 0 },
): OpenSnapshotResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.snapshot = reader.string();
        break;
      case 2:
        message.ttlMs = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface RenewSnapshotRequest {
  snapshot: string;
}

export interface RenewSnapshotRequestInit {
  readonly snapshot?: string | undefined;
}

export const RenewSnapshotRequest: MessageCodec<RenewSnapshotRequestInit, RenewSnapshotRequest> =
  messageCodec('matrixkv.v1.RenewSnapshotRequest', {
    write: writeRenewSnapshotRequest,
    read: readRenewSnapshotRequest,
  });

export function writeRenewSnapshotRequest(
  writer: MessageWriter,
  message: RenewSnapshotRequestInit,
): void {
  writer.string(1, message.snapshot);
}

export function readRenewSnapshotRequest(
  reader: MessageReader,
  end: number,
  message: RenewSnapshotRequest = { snapshot: '' },
): RenewSnapshotRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.snapshot = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface RenewSnapshotResponse {}

export interface RenewSnapshotResponseInit {}

export const RenewSnapshotResponse: MessageCodec<RenewSnapshotResponseInit, RenewSnapshotResponse> =
  messageCodec('matrixkv.v1.RenewSnapshotResponse', {
    write: writeRenewSnapshotResponse,
    read: readRenewSnapshotResponse,
  });

export function writeRenewSnapshotResponse(): void {}

export function readRenewSnapshotResponse(
  reader: MessageReader,
  end: number,
  message: RenewSnapshotResponse = {},
): RenewSnapshotResponse {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface CloseSnapshotRequest {
  snapshot: string;
}

export interface CloseSnapshotRequestInit {
  readonly snapshot?: string | undefined;
}

export const CloseSnapshotRequest: MessageCodec<CloseSnapshotRequestInit, CloseSnapshotRequest> =
  messageCodec('matrixkv.v1.CloseSnapshotRequest', {
    write: writeCloseSnapshotRequest,
    read: readCloseSnapshotRequest,
  });

export function writeCloseSnapshotRequest(
  writer: MessageWriter,
  message: CloseSnapshotRequestInit,
): void {
  writer.string(1, message.snapshot);
}

export function readCloseSnapshotRequest(
  reader: MessageReader,
  end: number,
  message: CloseSnapshotRequest = { snapshot: '' },
): CloseSnapshotRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.snapshot = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface CloseSnapshotResponse {}

export interface CloseSnapshotResponseInit {}

export const CloseSnapshotResponse: MessageCodec<CloseSnapshotResponseInit, CloseSnapshotResponse> =
  messageCodec('matrixkv.v1.CloseSnapshotResponse', {
    write: writeCloseSnapshotResponse,
    read: readCloseSnapshotResponse,
  });

export function writeCloseSnapshotResponse(): void {}

export function readCloseSnapshotResponse(
  reader: MessageReader,
  end: number,
  message: CloseSnapshotResponse = {},
): CloseSnapshotResponse {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

/** The condition that no key of a range was created, written or deleted since a read. */
export interface RangeCheck {
  start: Uint8Array;
  end: Uint8Array;
  /**
   * SHA-256 of the range's keys in ascending order: each key's length in 4 bytes, the key, and its
   * version in 8 bytes. Numbers are big-endian.
   */
  digest: Uint8Array;
}

export interface RangeCheckInit {
  readonly start?: Uint8Array | undefined;
  readonly end?: Uint8Array | undefined;
  readonly digest?: Uint8Array | undefined;
}

export const RangeCheck: MessageCodec<RangeCheckInit, RangeCheck> = messageCodec(
  'matrixkv.v1.RangeCheck',
  { write: writeRangeCheck, read: readRangeCheck },
);

export function writeRangeCheck(writer: MessageWriter, message: RangeCheckInit): void {
  writer.bytes(3, message.digest);
  writer.bytes(2, message.end);
  writer.bytes(1, message.start);
}

export function readRangeCheck(
  reader: MessageReader,
  end: number,
  message: RangeCheck = { start: EMPTY, end: EMPTY, digest: EMPTY },
): RangeCheck {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.start = reader.bytes();
        break;
      case 2:
        message.end = reader.bytes();
        break;
      case 3:
        message.digest = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** A condition on a key that the batch does not write. */
export interface CheckRequest {
  key: Uint8Array;
  /** Required. */
  precondition: Precondition | undefined;
}

export interface CheckRequestInit {
  readonly key?: Uint8Array | undefined;
  readonly precondition?: PreconditionInit | undefined;
}

export const CheckRequest: MessageCodec<CheckRequestInit, CheckRequest> = messageCodec(
  'matrixkv.v1.CheckRequest',
  { write: writeCheckRequest, read: readCheckRequest },
);

export function writeCheckRequest(writer: MessageWriter, message: CheckRequestInit): void {
  writer.message(2, message.precondition, writePrecondition);
  writer.bytes(1, message.key);
}

export function readCheckRequest(
  reader: MessageReader,
  end: number,
  message: CheckRequest = { key: EMPTY, precondition: undefined },
): CheckRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.key = reader.bytes();
        break;
      case 2:
        message.precondition = readPrecondition(reader, reader.end(), message.precondition);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface BatchWrite {
  write:
    | { case: 'put'; value: PutRequest }
    | { case: 'delete'; value: DeleteRequest }
    | { case: 'check'; value: CheckRequest }
    /** Same as `put`, for a put with a TTL or lease. */
    | { case: 'expiringPut'; value: PutRequest }
    /** Same as `put`, for a put with `keep_ttl`. */
    | { case: 'keepingPut'; value: PutRequest }
    | { case: 'increment'; value: IncrementRequest }
    /** At most 64, in a batch that also writes. */
    | { case: 'checkRange'; value: RangeCheck }
    | { case: undefined; value?: undefined };
}

export interface BatchWriteInit {
  readonly write?:
    | { readonly case: 'put'; readonly value: PutRequestInit }
    | { readonly case: 'delete'; readonly value: DeleteRequestInit }
    | { readonly case: 'check'; readonly value: CheckRequestInit }
    | { readonly case: 'expiringPut'; readonly value: PutRequestInit }
    | { readonly case: 'keepingPut'; readonly value: PutRequestInit }
    | { readonly case: 'increment'; readonly value: IncrementRequestInit }
    | { readonly case: 'checkRange'; readonly value: RangeCheckInit }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
}

export const BatchWrite: MessageCodec<BatchWriteInit, BatchWrite> = messageCodec(
  'matrixkv.v1.BatchWrite',
  { write: writeBatchWrite, read: readBatchWrite },
);

export function writeBatchWrite(writer: MessageWriter, message: BatchWriteInit): void {
  switch (message.write?.case) {
    case 'put':
      writer.message(1, message.write.value, writePutRequest);
      break;
    case 'delete':
      writer.message(2, message.write.value, writeDeleteRequest);
      break;
    case 'check':
      writer.message(3, message.write.value, writeCheckRequest);
      break;
    case 'expiringPut':
      writer.message(4, message.write.value, writePutRequest);
      break;
    case 'keepingPut':
      writer.message(5, message.write.value, writePutRequest);
      break;
    case 'increment':
      writer.message(6, message.write.value, writeIncrementRequest);
      break;
    case 'checkRange':
      writer.message(7, message.write.value, writeRangeCheck);
      break;
  }
}

export function readBatchWrite(
  reader: MessageReader,
  end: number,
  message: BatchWrite = { write: { case: undefined } },
): BatchWrite {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.write = {
          case: 'put',
          value: readPutRequest(
            reader,
            reader.end(),
            message.write.case === 'put' ? message.write.value : undefined,
          ),
        };
        break;
      case 2:
        message.write = {
          case: 'delete',
          value: readDeleteRequest(
            reader,
            reader.end(),
            message.write.case === 'delete' ? message.write.value : undefined,
          ),
        };
        break;
      case 3:
        message.write = {
          case: 'check',
          value: readCheckRequest(
            reader,
            reader.end(),
            message.write.case === 'check' ? message.write.value : undefined,
          ),
        };
        break;
      case 4:
        message.write = {
          case: 'expiringPut',
          value: readPutRequest(
            reader,
            reader.end(),
            message.write.case === 'expiringPut' ? message.write.value : undefined,
          ),
        };
        break;
      case 5:
        message.write = {
          case: 'keepingPut',
          value: readPutRequest(
            reader,
            reader.end(),
            message.write.case === 'keepingPut' ? message.write.value : undefined,
          ),
        };
        break;
      case 6:
        message.write = {
          case: 'increment',
          value: readIncrementRequest(
            reader,
            reader.end(),
            message.write.case === 'increment' ? message.write.value : undefined,
          ),
        };
        break;
      case 7:
        message.write = {
          case: 'checkRange',
          value: readRangeCheck(
            reader,
            reader.end(),
            message.write.case === 'checkRange' ? message.write.value : undefined,
          ),
        };
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/**
 * An atomic batch: either all writes are applied or none. Every precondition is evaluated against
 * the state before the batch.
 */
export interface BatchRequest {
  /** 1 to 16,384 writes and checks, on distinct keys. */ writes: BatchWrite[];
  /** From a ReadResponse. The batch ends the holds of that read. */
  startedAt: number | undefined;
}

export interface BatchRequestInit {
  readonly writes?: readonly BatchWriteInit[] | undefined;
  readonly startedAt?: number | undefined;
}

export const BatchRequest: MessageCodec<BatchRequestInit, BatchRequest> = messageCodec(
  'matrixkv.v1.BatchRequest',
  { write: writeBatchRequest, read: readBatchRequest },
);

export function writeBatchRequest(writer: MessageWriter, message: BatchRequestInit): void {
  if (message.startedAt !== undefined) writer.presentUint64(2, message.startedAt);
  writer.messages(1, message.writes, writeBatchWrite);
}

export function readBatchRequest(
  reader: MessageReader,
  end: number,
  message: BatchRequest = { writes: [], startedAt: undefined },
): BatchRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        if (message.writes.length > BATCH_WRITES_MAX) reader.skipTo(end);
        else message.writes.push(readBatchWrite(reader, reader.end()));
        break;
      case 2:
        message.startedAt = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface BatchResult {
  /** Whether the precondition of this write held. True if it has none. */ conditionHeld: boolean;
  /** Whether the key existed before the batch. */
  existed: boolean;
  /**
   * The new version, which is the same for the whole batch. For a check, or if the batch was not
   * applied, the key's current version (0 for a missing key).
   */
  version: number;
  /** For an increment in a batch that was applied, the counter after it. */
  value: bigint | undefined;
}

export interface BatchResultInit {
  readonly conditionHeld?: boolean | undefined;
  readonly existed?: boolean | undefined;
  readonly version?: number | undefined;
  readonly value?: bigint | undefined;
}

export const BatchResult: MessageCodec<BatchResultInit, BatchResult> = messageCodec(
  'matrixkv.v1.BatchResult',
  { write: writeBatchResult, read: readBatchResult },
);

export function writeBatchResult(writer: MessageWriter, message: BatchResultInit): void {
  if (message.value !== undefined) writer.presentBigInt64(4, message.value);
  writer.uint64(3, message.version);
  writer.bool(2, message.existed);
  writer.bool(1, message.conditionHeld);
}

export function readBatchResult(
  reader: MessageReader,
  end: number,
  message: BatchResult = { conditionHeld: false, existed: false, version: 0, value: undefined },
): BatchResult {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.conditionHeld = reader.bool();
        break;
      case 2:
        message.existed = reader.bool();
        break;
      case 3:
        message.version = reader.uint64();
        break;
      case 4:
        message.value = reader.bigInt64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface BatchResponse {
  /** False if any precondition failed. Nothing was written in that case. */ applied: boolean;
  /** One result per write, in request order. */
  results: BatchResult[];
}

export interface BatchResponseInit {
  readonly applied?: boolean | undefined;
  readonly results?: readonly BatchResultInit[] | undefined;
}

export const BatchResponse: MessageCodec<BatchResponseInit, BatchResponse> = messageCodec(
  'matrixkv.v1.BatchResponse',
  { write: writeBatchResponse, read: readBatchResponse },
);

export function writeBatchResponse(writer: MessageWriter, message: BatchResponseInit): void {
  writer.messages(2, message.results, writeBatchResult);
  writer.bool(1, message.applied);
}

export function readBatchResponse(
  reader: MessageReader,
  end: number,
  message: BatchResponse = { applied: false, results: [] },
): BatchResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.applied = reader.bool();
        break;
      case 2:
        message.results.push(readBatchResult(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface CountRequest {
  /** Inclusive. Empty starts at the first key. */ start: Uint8Array;
  /** Exclusive. Empty means no upper bound. */
  end: Uint8Array;
}

export interface CountRequestInit {
  readonly start?: Uint8Array | undefined;
  readonly end?: Uint8Array | undefined;
}

export const CountRequest: MessageCodec<CountRequestInit, CountRequest> = messageCodec(
  'matrixkv.v1.CountRequest',
  { write: writeCountRequest, read: readCountRequest },
);

export function writeCountRequest(writer: MessageWriter, message: CountRequestInit): void {
  writer.bytes(2, message.end);
  writer.bytes(1, message.start);
}

export function readCountRequest(
  reader: MessageReader,
  end: number,
  message: CountRequest = { start: EMPTY, end: EMPTY },
): CountRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.start = reader.bytes();
        break;
      case 2:
        message.end = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface CountResponse {
  /** The number of keys from `start` to `next`, or to the end of the range if `next` is unset. */
  count: number;
  /** Set if part of the range is not counted yet. Pass it as `start` and add up the counts. */
  next: Uint8Array | undefined;
}

export interface CountResponseInit {
  readonly count?: number | undefined;
  readonly next?: Uint8Array | undefined;
}

export const CountResponse: MessageCodec<CountResponseInit, CountResponse> = messageCodec(
  'matrixkv.v1.CountResponse',
  { write: writeCountResponse, read: readCountResponse },
);

export function writeCountResponse(writer: MessageWriter, message: CountResponseInit): void {
  if (message.next !== undefined) writer.presentBytes(2, message.next);
  writer.uint32(1, message.count);
}

export function readCountResponse(
  reader: MessageReader,
  end: number,
  message: CountResponse = { count: 0, next: undefined },
): CountResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.count = reader.uint32();
        break;
      case 2:
        message.next = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface GrantRequest {
  /**
   * Selects the lease's shard and the write permission that it needs, like a key. It is not a key,
   * and any number of leases may have the same name.
   */
  name: Uint8Array;
  /** From 1 second to 24 hours. */
  ttlMs: number;
}

export interface GrantRequestInit {
  readonly name?: Uint8Array | undefined;
  readonly ttlMs?: number | undefined;
}

export const GrantRequest: MessageCodec<GrantRequestInit, GrantRequest> = messageCodec(
  'matrixkv.v1.GrantRequest',
  { write: writeGrantRequest, read: readGrantRequest },
);

export function writeGrantRequest(writer: MessageWriter, message: GrantRequestInit): void {
  writer.uint64(2, message.ttlMs);
  writer.bytes(1, message.name);
}

export function readGrantRequest(
  reader: MessageReader,
  end: number,
  message: GrantRequest = { name: EMPTY, ttlMs: 0 },
): GrantRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.bytes();
        break;
      case 2:
        message.ttlMs = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface GrantResponse {
  lease: string;
  ttlMs: number;
}

export interface GrantResponseInit {
  readonly lease?: string | undefined;
  readonly ttlMs?: number | undefined;
}

export const GrantResponse: MessageCodec<GrantResponseInit, GrantResponse> = messageCodec(
  'matrixkv.v1.GrantResponse',
  { write: writeGrantResponse, read: readGrantResponse },
);

export function writeGrantResponse(writer: MessageWriter, message: GrantResponseInit): void {
  writer.uint64(2, message.ttlMs);
  writer.string(1, message.lease);
}

export function readGrantResponse(
  reader: MessageReader,
  end: number,
  message: GrantResponse = { lease: '', ttlMs: 0 },
): GrantResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.lease = reader.string();
        break;
      case 2:
        message.ttlMs = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface RenewRequest {
  lease: string;
}

export interface RenewRequestInit {
  readonly lease?: string | undefined;
}

export const RenewRequest: MessageCodec<RenewRequestInit, RenewRequest> = messageCodec(
  'matrixkv.v1.RenewRequest',
  { write: writeRenewRequest, read: readRenewRequest },
);

export function writeRenewRequest(writer: MessageWriter, message: RenewRequestInit): void {
  writer.string(1, message.lease);
}

export function readRenewRequest(
  reader: MessageReader,
  end: number,
  message: RenewRequest = { lease: '' },
): RenewRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.lease = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface RenewResponse {
  ttlMs: number;
}

export interface RenewResponseInit {
  readonly ttlMs?: number | undefined;
}

export const RenewResponse: MessageCodec<RenewResponseInit, RenewResponse> = messageCodec(
  'matrixkv.v1.RenewResponse',
  { write: writeRenewResponse, read: readRenewResponse },
);

export function writeRenewResponse(writer: MessageWriter, message: RenewResponseInit): void {
  writer.uint64(1, message.ttlMs);
}

export function readRenewResponse(
  reader: MessageReader,
  end: number,
  message: RenewResponse = { ttlMs: 0 },
): RenewResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.ttlMs = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface RevokeRequest {
  lease: string;
}

export interface RevokeRequestInit {
  readonly lease?: string | undefined;
}

export const RevokeRequest: MessageCodec<RevokeRequestInit, RevokeRequest> = messageCodec(
  'matrixkv.v1.RevokeRequest',
  { write: writeRevokeRequest, read: readRevokeRequest },
);

export function writeRevokeRequest(writer: MessageWriter, message: RevokeRequestInit): void {
  writer.string(1, message.lease);
}

export function readRevokeRequest(
  reader: MessageReader,
  end: number,
  message: RevokeRequest = { lease: '' },
): RevokeRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.lease = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface RevokeResponse {}

export interface RevokeResponseInit {}

export const RevokeResponse: MessageCodec<RevokeResponseInit, RevokeResponse> = messageCodec(
  'matrixkv.v1.RevokeResponse',
  { write: writeRevokeResponse, read: readRevokeResponse },
);

export function writeRevokeResponse(): void {}

export function readRevokeResponse(
  reader: MessageReader,
  end: number,
  message: RevokeResponse = {},
): RevokeResponse {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface LeaseStatus {
  id: string;
  name: Uint8Array;
  /** The TTL of the grant. */
  ttlMs: number;
  /** The approximate time until the lease expires. At least 1. */
  remainingMs: number;
}

export interface LeaseStatusInit {
  readonly id?: string | undefined;
  readonly name?: Uint8Array | undefined;
  readonly ttlMs?: number | undefined;
  readonly remainingMs?: number | undefined;
}

export const LeaseStatus: MessageCodec<LeaseStatusInit, LeaseStatus> = messageCodec(
  'matrixkv.v1.LeaseStatus',
  { write: writeLeaseStatus, read: readLeaseStatus },
);

export function writeLeaseStatus(writer: MessageWriter, message: LeaseStatusInit): void {
  writer.uint64(4, message.remainingMs);
  writer.uint64(3, message.ttlMs);
  writer.bytes(2, message.name);
  writer.string(1, message.id);
}

export function readLeaseStatus(
  reader: MessageReader,
  end: number,
  message: LeaseStatus = { id: '', name: EMPTY, ttlMs: 0, remainingMs: 0 },
): LeaseStatus {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.id = reader.string();
        break;
      case 2:
        message.name = reader.bytes();
        break;
      case 3:
        message.ttlMs = reader.uint64();
        break;
      case 4:
        message.remainingMs = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ListLeasesRequest {
  /** Selects the leases whose names start with it. */ prefix: Uint8Array;
  /** At most 1,000. 0 means 100. */
  limit: number;
  /** The `next` of the previous page. */
  cursor: string | undefined;
}

export interface ListLeasesRequestInit {
  readonly prefix?: Uint8Array | undefined;
  readonly limit?: number | undefined;
  readonly cursor?: string | undefined;
}

export const ListLeasesRequest: MessageCodec<ListLeasesRequestInit, ListLeasesRequest> =
  messageCodec('matrixkv.v1.ListLeasesRequest', {
    write: writeListLeasesRequest,
    read: readListLeasesRequest,
  });

export function writeListLeasesRequest(
  writer: MessageWriter,
  message: ListLeasesRequestInit,
): void {
  if (message.cursor !== undefined) writer.presentString(3, message.cursor);
  writer.uint32(2, message.limit);
  writer.bytes(1, message.prefix);
}

export function readListLeasesRequest(
  reader: MessageReader,
  end: number,
  message: ListLeasesRequest = { prefix: EMPTY, limit: 0, cursor: undefined },
): ListLeasesRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.prefix = reader.bytes();
        break;
      case 2:
        message.limit = reader.uint32();
        break;
      case 3:
        message.cursor = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ListLeasesResponse {
  leases: LeaseStatus[];
  /** Set if more leases may follow, even if this page is short or empty. */
  next: string | undefined;
}

export interface ListLeasesResponseInit {
  readonly leases?: readonly LeaseStatusInit[] | undefined;
  readonly next?: string | undefined;
}

export const ListLeasesResponse: MessageCodec<ListLeasesResponseInit, ListLeasesResponse> =
  messageCodec('matrixkv.v1.ListLeasesResponse', {
    write: writeListLeasesResponse,
    read: readListLeasesResponse,
  });

export function writeListLeasesResponse(
  writer: MessageWriter,
  message: ListLeasesResponseInit,
): void {
  if (message.next !== undefined) writer.presentString(2, message.next);
  writer.messages(1, message.leases, writeLeaseStatus);
}

export function readListLeasesResponse(
  reader: MessageReader,
  end: number,
  message: ListLeasesResponse = { leases: [], next: undefined },
): ListLeasesResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.leases.push(readLeaseStatus(reader, reader.end()));
        break;
      case 2:
        message.next = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ShowLeaseRequest {
  lease: string;
}

export interface ShowLeaseRequestInit {
  readonly lease?: string | undefined;
}

export const ShowLeaseRequest: MessageCodec<ShowLeaseRequestInit, ShowLeaseRequest> = messageCodec(
  'matrixkv.v1.ShowLeaseRequest',
  { write: writeShowLeaseRequest, read: readShowLeaseRequest },
);

export function writeShowLeaseRequest(writer: MessageWriter, message: ShowLeaseRequestInit): void {
  writer.string(1, message.lease);
}

export function readShowLeaseRequest(
  reader: MessageReader,
  end: number,
  message: ShowLeaseRequest = { lease: '' },
): ShowLeaseRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.lease = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ShowLeaseResponse {
  lease: LeaseStatus | undefined;
  /** The keys that the end of the lease would delete and that the caller may read, in order. */
  keys: Uint8Array[];
}

export interface ShowLeaseResponseInit {
  readonly lease?: LeaseStatusInit | undefined;
  readonly keys?: readonly Uint8Array[] | undefined;
}

export const ShowLeaseResponse: MessageCodec<ShowLeaseResponseInit, ShowLeaseResponse> =
  messageCodec('matrixkv.v1.ShowLeaseResponse', {
    write: writeShowLeaseResponse,
    read: readShowLeaseResponse,
  });

export function writeShowLeaseResponse(
  writer: MessageWriter,
  message: ShowLeaseResponseInit,
): void {
  writer.bytesList(2, message.keys);
  writer.message(1, message.lease, writeLeaseStatus);
}

export function readShowLeaseResponse(
  reader: MessageReader,
  end: number,
  message: ShowLeaseResponse = { lease: undefined, keys: [] },
): ShowLeaseResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.lease = readLeaseStatus(reader, reader.end(), message.lease);
        break;
      case 2:
        reader.bytesList(message.keys);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ShowLockRequest {
  /** The key of the lock. */ name: Uint8Array;
}

export interface ShowLockRequestInit {
  readonly name?: Uint8Array | undefined;
}

export const ShowLockRequest: MessageCodec<ShowLockRequestInit, ShowLockRequest> = messageCodec(
  'matrixkv.v1.ShowLockRequest',
  { write: writeShowLockRequest, read: readShowLockRequest },
);

export function writeShowLockRequest(writer: MessageWriter, message: ShowLockRequestInit): void {
  writer.bytes(1, message.name);
}

export function readShowLockRequest(
  reader: MessageReader,
  end: number,
  message: ShowLockRequest = { name: EMPTY },
): ShowLockRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface LockHolder {
  value: Uint8Array;
  fencingToken: number;
  /** False for an ordinary key, which blocks the lock while it exists. */
  leased: boolean;
}

export interface LockHolderInit {
  readonly value?: Uint8Array | undefined;
  readonly fencingToken?: number | undefined;
  readonly leased?: boolean | undefined;
}

export const LockHolder: MessageCodec<LockHolderInit, LockHolder> = messageCodec(
  'matrixkv.v1.LockHolder',
  { write: writeLockHolder, read: readLockHolder },
);

export function writeLockHolder(writer: MessageWriter, message: LockHolderInit): void {
  writer.bool(3, message.leased);
  writer.uint64(2, message.fencingToken);
  writer.bytes(1, message.value);
}

export function readLockHolder(
  reader: MessageReader,
  end: number,
  message: LockHolder = { value: EMPTY, fencingToken: 0, leased: false },
): LockHolder {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.value = reader.bytes();
        break;
      case 2:
        message.fencingToken = reader.uint64();
        break;
      case 3:
        message.leased = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface LockWaiter {
  /** The first 256 bytes of the value that it will hold the lock with. May be empty. */
  value: Uint8Array;
}

export interface LockWaiterInit {
  readonly value?: Uint8Array | undefined;
}

export const LockWaiter: MessageCodec<LockWaiterInit, LockWaiter> = messageCodec(
  'matrixkv.v1.LockWaiter',
  { write: writeLockWaiter, read: readLockWaiter },
);

export function writeLockWaiter(writer: MessageWriter, message: LockWaiterInit): void {
  writer.bytes(1, message.value);
}

export function readLockWaiter(
  reader: MessageReader,
  end: number,
  message: LockWaiter = { value: EMPTY },
): LockWaiter {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.value = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ShowLockResponse {
  /** Unset if the lock is free. */ holder: LockHolder | undefined;
  /** In the order in which they get the lock. At most 1,000. */
  waiters: LockWaiter[];
  hasMoreWaiters: boolean;
}

export interface ShowLockResponseInit {
  readonly holder?: LockHolderInit | undefined;
  readonly waiters?: readonly LockWaiterInit[] | undefined;
  readonly hasMoreWaiters?: boolean | undefined;
}

export const ShowLockResponse: MessageCodec<ShowLockResponseInit, ShowLockResponse> = messageCodec(
  'matrixkv.v1.ShowLockResponse',
  { write: writeShowLockResponse, read: readShowLockResponse },
);

export function writeShowLockResponse(writer: MessageWriter, message: ShowLockResponseInit): void {
  writer.bool(3, message.hasMoreWaiters);
  writer.messages(2, message.waiters, writeLockWaiter);
  writer.message(1, message.holder, writeLockHolder);
}

export function readShowLockResponse(
  reader: MessageReader,
  end: number,
  message: ShowLockResponse = { holder: undefined, waiters: [], hasMoreWaiters: false },
): ShowLockResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.holder = readLockHolder(reader, reader.end(), message.holder);
        break;
      case 2:
        message.waiters.push(readLockWaiter(reader, reader.end()));
        break;
      case 3:
        message.hasMoreWaiters = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface WatchRequest {
  /** Inclusive. Empty starts at the first key. */ start: Uint8Array;
  /** Exclusive. Empty means no upper bound. */
  end: Uint8Array;
  /** Continues after the response that had this token, on any node. The range must be the same. */
  token: string;
  /** Begins with the keys that exist. Ignored with a token. */
  initial: boolean;
}

export interface WatchRequestInit {
  readonly start?: Uint8Array | undefined;
  readonly end?: Uint8Array | undefined;
  readonly token?: string | undefined;
  readonly initial?: boolean | undefined;
}

export const WatchRequest: MessageCodec<WatchRequestInit, WatchRequest> = messageCodec(
  'matrixkv.v1.WatchRequest',
  { write: writeWatchRequest, read: readWatchRequest },
);

export function writeWatchRequest(writer: MessageWriter, message: WatchRequestInit): void {
  writer.bool(4, message.initial);
  writer.string(3, message.token);
  writer.bytes(2, message.end);
  writer.bytes(1, message.start);
}

export function readWatchRequest(
  reader: MessageReader,
  end: number,
  message: WatchRequest = { start: EMPTY, end: EMPTY, token: '', initial: false },
): WatchRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.start = reader.bytes();
        break;
      case 2:
        message.end = reader.bytes();
        break;
      case 3:
        message.token = reader.string();
        break;
      case 4:
        message.initial = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface WatchEvent {
  /** True for a delete, including an expiry. False for a put. */ deleted: boolean;
  key: Uint8Array;
  value: Uint8Array;
  version: number;
  /** The put reports a key that existed, and not a change. */
  initial: boolean;
  /** The key was deleted because its TTL or lease expired. */
  expired: boolean;
}

export interface WatchEventInit {
  readonly deleted?: boolean | undefined;
  readonly key?: Uint8Array | undefined;
  readonly value?: Uint8Array | undefined;
  readonly version?: number | undefined;
  readonly initial?: boolean | undefined;
  readonly expired?: boolean | undefined;
}

export const WatchEvent: MessageCodec<WatchEventInit, WatchEvent> = messageCodec(
  'matrixkv.v1.WatchEvent',
  { write: writeWatchEvent, read: readWatchEvent },
);

export function writeWatchEvent(writer: MessageWriter, message: WatchEventInit): void {
  writer.bool(6, message.expired);
  writer.bool(5, message.initial);
  writer.uint64(4, message.version);
  writer.bytes(3, message.value);
  writer.bytes(2, message.key);
  writer.bool(1, message.deleted);
}

export function readWatchEvent(
  reader: MessageReader,
  end: number,
  message: WatchEvent = {
    deleted: false,
    key: EMPTY,
    value: EMPTY,
    version: 0,
    initial: false,
    expired: false,
  },
): WatchEvent {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.deleted = reader.bool();
        break;
      case 2:
        message.key = reader.bytes();
        break;
      case 3:
        message.value = reader.bytes();
        break;
      case 4:
        message.version = reader.uint64();
        break;
      case 5:
        message.initial = reader.bool();
        break;
      case 6:
        message.expired = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface WatchResponse {
  /** Empty if the response only reports progress. */ events: WatchEvent[];
  /** Stands for all events up to the last one of this response. */
  token: string;
  /** True while `initial` has not reported all keys yet. */
  listing: boolean;
}

export interface WatchResponseInit {
  readonly events?: readonly WatchEventInit[] | undefined;
  readonly token?: string | undefined;
  readonly listing?: boolean | undefined;
}

export const WatchResponse: MessageCodec<WatchResponseInit, WatchResponse> = messageCodec(
  'matrixkv.v1.WatchResponse',
  { write: writeWatchResponse, read: readWatchResponse },
);

export function writeWatchResponse(writer: MessageWriter, message: WatchResponseInit): void {
  writer.bool(3, message.listing);
  writer.string(2, message.token);
  writer.messages(1, message.events, writeWatchEvent);
}

export function readWatchResponse(
  reader: MessageReader,
  end: number,
  message: WatchResponse = { events: [], token: '', listing: false },
): WatchResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.events.push(readWatchEvent(reader, reader.end()));
        break;
      case 2:
        message.token = reader.string();
        break;
      case 3:
        message.listing = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export const KV_PROTO: ProtoFile = {
  descriptor:
    'ChRtYXRyaXhrdi92MS9rdi5wcm90bxILbWF0cml4a3YudjEiHgoKR2V0UmVxdWVzdBIQCgNrZXkYASABKAxSA2tleSKCAQoLR2V0UmVzcG9uc2USFAoFZm91bmQYASABKAhSBWZvdW5kEhQKBXZhbHVlGAIgASgMUgV2YWx1ZRIYCgd2ZXJzaW9uGAMgASgEUgd2ZXJzaW9uEhUKBnR0bF9tcxgEIAEoBFIFdHRsTXMSFgoGbGVhc2VkGAUgASgIUgZsZWFzZWQibQoMUHJlY29uZGl0aW9uEhgKBmFic2VudBgBIAEoCEgAUgZhYnNlbnQSGgoHcHJlc2VudBgCIAEoCEgAUgdwcmVzZW50EhoKB3ZlcnNpb24YAyABKARIAFIHdmVyc2lvbkILCgljb25kaXRpb24i2gEKClB1dFJlcXVlc3QSEAoDa2V5GAEgASgMUgNrZXkSFAoFdmFsdWUYAiABKAxSBXZhbHVlEj0KDHByZWNvbmRpdGlvbhgDIAEoCzIZLm1hdHJpeGt2LnYxLlByZWNvbmRpdGlvblIMcHJlY29uZGl0aW9uEhoKBnR0bF9tcxgEIAEoBEgAUgV0dGxNc4gBARIZCgVsZWFzZRgFIAEoCUgBUgVsZWFzZYgBARIZCghrZWVwX3R0bBgGIAEoCFIHa2VlcFR0bEIJCgdfdHRsX21zQggKBl9sZWFzZSJbCgtQdXRSZXNwb25zZRIYCgdhcHBsaWVkGAEgASgIUgdhcHBsaWVkEhgKB2V4aXN0ZWQYAiABKAhSB2V4aXN0ZWQSGAoHdmVyc2lvbhgDIAEoBFIHdmVyc2lvbiJgCg1EZWxldGVSZXF1ZXN0EhAKA2tleRgBIAEoDFIDa2V5Ej0KDHByZWNvbmRpdGlvbhgCIAEoCzIZLm1hdHJpeGt2LnYxLlByZWNvbmRpdGlvblIMcHJlY29uZGl0aW9uIl4KDkRlbGV0ZVJlc3BvbnNlEhgKB2FwcGxpZWQYASABKAhSB2FwcGxpZWQSGAoHZXhpc3RlZBgCIAEoCFIHZXhpc3RlZBIYCgd2ZXJzaW9uGAMgASgEUgd2ZXJzaW9uImsKEEluY3JlbWVudFJlcXVlc3QSEAoDa2V5GAEgASgMUgNrZXkSFwoCYnkYAiABKANCAjABSABSAmJ5iAEBEhoKBnR0bF9tcxgDIAEoBEgBUgV0dGxNc4gBAUIFCgNfYnlCCQoHX3R0bF9tcyJhChFJbmNyZW1lbnRSZXNwb25zZRIYCgV2YWx1ZRgBIAEoA0ICMAFSBXZhbHVlEhgKB2V4aXN0ZWQYAiABKAhSB2V4aXN0ZWQSGAoHdmVyc2lvbhgDIAEoBFIHdmVyc2lvbiKGAQoMVG91Y2hSZXF1ZXN0EhAKA2tleRgBIAEoDFIDa2V5Ej0KDHByZWNvbmRpdGlvbhgCIAEoCzIZLm1hdHJpeGt2LnYxLlByZWNvbmRpdGlvblIMcHJlY29uZGl0aW9uEhoKBnR0bF9tcxgDIAEoBEgAUgV0dGxNc4gBAUIJCgdfdHRsX21zIl0KDVRvdWNoUmVzcG9uc2USGAoHYXBwbGllZBgBIAEoCFIHYXBwbGllZBIYCgdleGlzdGVkGAIgASgIUgdleGlzdGVkEhgKB3ZlcnNpb24YAyABKARSB3ZlcnNpb24iggEKC1NjYW5SZXF1ZXN0EhQKBXN0YXJ0GAEgASgMUgVzdGFydBIQCgNlbmQYAiABKAxSA2VuZBIUCgVsaW1pdBgDIAEoDVIFbGltaXQSGAoHcmV2ZXJzZRgEIAEoCFIHcmV2ZXJzZRIbCglrZXlzX29ubHkYBSABKAhSCGtleXNPbmx5IqABCghTY2FuSXRlbRIQCgNrZXkYASABKAxSA2tleRIUCgV2YWx1ZRgCIAEoDFIFdmFsdWUSGAoHdmVyc2lvbhgDIAEoBFIHdmVyc2lvbhIVCgZ0dGxfbXMYBCABKARSBXR0bE1zEhYKBmxlYXNlZBgFIAEoCFIGbGVhc2VkEiMKDWJvdW5kX3ZlcnNpb24YBiABKARSDGJvdW5kVmVyc2lvbiJ/CgxTY2FuUmVzcG9uc2USKwoFaXRlbXMYASADKAsyFS5tYXRyaXhrdi52MS5TY2FuSXRlbVIFaXRlbXMSFwoEbmV4dBgCIAEoDEgAUgRuZXh0iAEBEiAKC2ludGVycnVwdGVkGAMgASgIUgtpbnRlcnJ1cHRlZEIHCgVfbmV4dCLsAQoLUmVhZFJlcXVlc3QSEgoEa2V5cxgBIAMoDFIEa2V5cxIwCgZyYW5nZXMYAiADKAsyGC5tYXRyaXhrdi52MS5TY2FuUmVxdWVzdFIGcmFuZ2VzEh8KCHNuYXBzaG90GAMgASgJSABSCHNuYXBzaG90iAEBEh0KCmtlZXBfaG9sZHMYBCABKAhSCWtlZXBIb2xkcxIiCgpzdGFydGVkX2F0GAUgASgESAFSCXN0YXJ0ZWRBdIgBARIXCgdub193YWl0GAYgASgIUgZub1dhaXRCCwoJX3NuYXBzaG90Qg0KC19zdGFydGVkX2F0ImkKCVJhbmdlUGFnZRItCgRwYWdlGAEgASgLMhkubWF0cml4a3YudjEuU2NhblJlc3BvbnNlUgRwYWdlEi0KBWNoZWNrGAIgASgLMhcubWF0cml4a3YudjEuUmFuZ2VDaGVja1IFY2hlY2sioQEKDFJlYWRSZXNwb25zZRIwCgZ2YWx1ZXMYASADKAsyGC5tYXRyaXhrdi52MS5HZXRSZXNwb25zZVIGdmFsdWVzEiwKBXBhZ2VzGAIgAygLMhYubWF0cml4a3YudjEuUmFuZ2VQYWdlUgVwYWdlcxIiCgpzdGFydGVkX2F0GAMgASgESABSCXN0YXJ0ZWRBdIgBAUINCgtfc3RhcnRlZF9hdCI9ChNPcGVuU25hcHNob3RSZXF1ZXN0EhQKBXN0YXJ0GAEgASgMUgVzdGFydBIQCgNlbmQYAiABKAxSA2VuZCJJChRPcGVuU25hcHNob3RSZXNwb25zZRIaCghzbmFwc2hvdBgBIAEoCVIIc25hcHNob3QSFQoGdHRsX21zGAIgASgEUgV0dGxNcyIyChRSZW5ld1NuYXBzaG90UmVxdWVzdBIaCghzbmFwc2hvdBgBIAEoCVIIc25hcHNob3QiFwoVUmVuZXdTbmFwc2hvdFJlc3BvbnNlIjIKFENsb3NlU25hcHNob3RSZXF1ZXN0EhoKCHNuYXBzaG90GAEgASgJUghzbmFwc2hvdCIXChVDbG9zZVNuYXBzaG90UmVzcG9uc2UiTAoKUmFuZ2VDaGVjaxIUCgVzdGFydBgBIAEoDFIFc3RhcnQSEAoDZW5kGAIgASgMUgNlbmQSFgoGZGlnZXN0GAMgASgMUgZkaWdlc3QiXwoMQ2hlY2tSZXF1ZXN0EhAKA2tleRgBIAEoDFIDa2V5Ej0KDHByZWNvbmRpdGlvbhgCIAEoCzIZLm1hdHJpeGt2LnYxLlByZWNvbmRpdGlvblIMcHJlY29uZGl0aW9uIqADCgpCYXRjaFdyaXRlEisKA3B1dBgBIAEoCzIXLm1hdHJpeGt2LnYxLlB1dFJlcXVlc3RIAFIDcHV0EjQKBmRlbGV0ZRgCIAEoCzIaLm1hdHJpeGt2LnYxLkRlbGV0ZVJlcXVlc3RIAFIGZGVsZXRlEjEKBWNoZWNrGAMgASgLMhkubWF0cml4a3YudjEuQ2hlY2tSZXF1ZXN0SABSBWNoZWNrEjwKDGV4cGlyaW5nX3B1dBgEIAEoCzIXLm1hdHJpeGt2LnYxLlB1dFJlcXVlc3RIAFILZXhwaXJpbmdQdXQSOgoLa2VlcGluZ19wdXQYBSABKAsyFy5tYXRyaXhrdi52MS5QdXRSZXF1ZXN0SABSCmtlZXBpbmdQdXQSPQoJaW5jcmVtZW50GAYgASgLMh0ubWF0cml4a3YudjEuSW5jcmVtZW50UmVxdWVzdEgAUglpbmNyZW1lbnQSOgoLY2hlY2tfcmFuZ2UYByABKAsyFy5tYXRyaXhrdi52MS5SYW5nZUNoZWNrSABSCmNoZWNrUmFuZ2VCBwoFd3JpdGUicgoMQmF0Y2hSZXF1ZXN0Ei8KBndyaXRlcxgBIAMoCzIXLm1hdHJpeGt2LnYxLkJhdGNoV3JpdGVSBndyaXRlcxIiCgpzdGFydGVkX2F0GAIgASgESABSCXN0YXJ0ZWRBdIgBAUINCgtfc3RhcnRlZF9hdCKRAQoLQmF0Y2hSZXN1bHQSJQoOY29uZGl0aW9uX2hlbGQYASABKAhSDWNvbmRpdGlvbkhlbGQSGAoHZXhpc3RlZBgCIAEoCFIHZXhpc3RlZBIYCgd2ZXJzaW9uGAMgASgEUgd2ZXJzaW9uEh0KBXZhbHVlGAQgASgDQgIwAUgAUgV2YWx1ZYgBAUIICgZfdmFsdWUiXQoNQmF0Y2hSZXNwb25zZRIYCgdhcHBsaWVkGAEgASgIUgdhcHBsaWVkEjIKB3Jlc3VsdHMYAiADKAsyGC5tYXRyaXhrdi52MS5CYXRjaFJlc3VsdFIHcmVzdWx0cyI2CgxDb3VudFJlcXVlc3QSFAoFc3RhcnQYASABKAxSBXN0YXJ0EhAKA2VuZBgCIAEoDFIDZW5kIkcKDUNvdW50UmVzcG9uc2USFAoFY291bnQYASABKA1SBWNvdW50EhcKBG5leHQYAiABKAxIAFIEbmV4dIgBAUIHCgVfbmV4dCI5CgxHcmFudFJlcXVlc3QSEgoEbmFtZRgBIAEoDFIEbmFtZRIVCgZ0dGxfbXMYAiABKARSBXR0bE1zIjwKDUdyYW50UmVzcG9uc2USFAoFbGVhc2UYASABKAlSBWxlYXNlEhUKBnR0bF9tcxgCIAEoBFIFdHRsTXMiJAoMUmVuZXdSZXF1ZXN0EhQKBWxlYXNlGAEgASgJUgVsZWFzZSImCg1SZW5ld1Jlc3BvbnNlEhUKBnR0bF9tcxgBIAEoBFIFdHRsTXMiJQoNUmV2b2tlUmVxdWVzdBIUCgVsZWFzZRgBIAEoCVIFbGVhc2UiEAoOUmV2b2tlUmVzcG9uc2UiawoLTGVhc2VTdGF0dXMSDgoCaWQYASABKAlSAmlkEhIKBG5hbWUYAiABKAxSBG5hbWUSFQoGdHRsX21zGAMgASgEUgV0dGxNcxIhCgxyZW1haW5pbmdfbXMYBCABKARSC3JlbWFpbmluZ01zImkKEUxpc3RMZWFzZXNSZXF1ZXN0EhYKBnByZWZpeBgBIAEoDFIGcHJlZml4EhQKBWxpbWl0GAIgASgNUgVsaW1pdBIbCgZjdXJzb3IYAyABKAlIAFIGY3Vyc29yiAEBQgkKB19jdXJzb3IiaAoSTGlzdExlYXNlc1Jlc3BvbnNlEjAKBmxlYXNlcxgBIAMoCzIYLm1hdHJpeGt2LnYxLkxlYXNlU3RhdHVzUgZsZWFzZXMSFwoEbmV4dBgCIAEoCUgAUgRuZXh0iAEBQgcKBV9uZXh0IigKEFNob3dMZWFzZVJlcXVlc3QSFAoFbGVhc2UYASABKAlSBWxlYXNlIlcKEVNob3dMZWFzZVJlc3BvbnNlEi4KBWxlYXNlGAEgASgLMhgubWF0cml4a3YudjEuTGVhc2VTdGF0dXNSBWxlYXNlEhIKBGtleXMYAiADKAxSBGtleXMiJQoPU2hvd0xvY2tSZXF1ZXN0EhIKBG5hbWUYASABKAxSBG5hbWUiXwoKTG9ja0hvbGRlchIUCgV2YWx1ZRgBIAEoDFIFdmFsdWUSIwoNZmVuY2luZ190b2tlbhgCIAEoBFIMZmVuY2luZ1Rva2VuEhYKBmxlYXNlZBgDIAEoCFIGbGVhc2VkIiIKCkxvY2tXYWl0ZXISFAoFdmFsdWUYASABKAxSBXZhbHVlIqABChBTaG93TG9ja1Jlc3BvbnNlEi8KBmhvbGRlchgBIAEoCzIXLm1hdHJpeGt2LnYxLkxvY2tIb2xkZXJSBmhvbGRlchIxCgd3YWl0ZXJzGAIgAygLMhcubWF0cml4a3YudjEuTG9ja1dhaXRlclIHd2FpdGVycxIoChBoYXNfbW9yZV93YWl0ZXJzGAMgASgIUg5oYXNNb3JlV2FpdGVycyJmCgxXYXRjaFJlcXVlc3QSFAoFc3RhcnQYASABKAxSBXN0YXJ0EhAKA2VuZBgCIAEoDFIDZW5kEhQKBXRva2VuGAMgASgJUgV0b2tlbhIYCgdpbml0aWFsGAQgASgIUgdpbml0aWFsIpwBCgpXYXRjaEV2ZW50EhgKB2RlbGV0ZWQYASABKAhSB2RlbGV0ZWQSEAoDa2V5GAIgASgMUgNrZXkSFAoFdmFsdWUYAyABKAxSBXZhbHVlEhgKB3ZlcnNpb24YBCABKARSB3ZlcnNpb24SGAoHaW5pdGlhbBgFIAEoCFIHaW5pdGlhbBIYCgdleHBpcmVkGAYgASgIUgdleHBpcmVkInAKDVdhdGNoUmVzcG9uc2USLwoGZXZlbnRzGAEgAygLMhcubWF0cml4a3YudjEuV2F0Y2hFdmVudFIGZXZlbnRzEhQKBXRva2VuGAIgASgJUgV0b2tlbhIYCgdsaXN0aW5nGAMgASgIUgdsaXN0aW5nMq8KCgJLVhI4CgNHZXQSFy5tYXRyaXhrdi52MS5HZXRSZXF1ZXN0GhgubWF0cml4a3YudjEuR2V0UmVzcG9uc2USOAoDUHV0EhcubWF0cml4a3YudjEuUHV0UmVxdWVzdBoYLm1hdHJpeGt2LnYxLlB1dFJlc3BvbnNlEkEKBkRlbGV0ZRIaLm1hdHJpeGt2LnYxLkRlbGV0ZVJlcXVlc3QaGy5tYXRyaXhrdi52MS5EZWxldGVSZXNwb25zZRJKCglJbmNyZW1lbnQSHS5tYXRyaXhrdi52MS5JbmNyZW1lbnRSZXF1ZXN0Gh4ubWF0cml4a3YudjEuSW5jcmVtZW50UmVzcG9uc2USPgoFVG91Y2gSGS5tYXRyaXhrdi52MS5Ub3VjaFJlcXVlc3QaGi5tYXRyaXhrdi52MS5Ub3VjaFJlc3BvbnNlEj4KBUJhdGNoEhkubWF0cml4a3YudjEuQmF0Y2hSZXF1ZXN0GhoubWF0cml4a3YudjEuQmF0Y2hSZXNwb25zZRI7CgRTY2FuEhgubWF0cml4a3YudjEuU2NhblJlcXVlc3QaGS5tYXRyaXhrdi52MS5TY2FuUmVzcG9uc2USOwoEUmVhZBIYLm1hdHJpeGt2LnYxLlJlYWRSZXF1ZXN0GhkubWF0cml4a3YudjEuUmVhZFJlc3BvbnNlElMKDE9wZW5TbmFwc2hvdBIgLm1hdHJpeGt2LnYxLk9wZW5TbmFwc2hvdFJlcXVlc3QaIS5tYXRyaXhrdi52MS5PcGVuU25hcHNob3RSZXNwb25zZRJWCg1SZW5ld1NuYXBzaG90EiEubWF0cml4a3YudjEuUmVuZXdTbmFwc2hvdFJlcXVlc3QaIi5tYXRyaXhrdi52MS5SZW5ld1NuYXBzaG90UmVzcG9uc2USVgoNQ2xvc2VTbmFwc2hvdBIhLm1hdHJpeGt2LnYxLkNsb3NlU25hcHNob3RSZXF1ZXN0GiIubWF0cml4a3YudjEuQ2xvc2VTbmFwc2hvdFJlc3BvbnNlEj4KBUNvdW50EhkubWF0cml4a3YudjEuQ291bnRSZXF1ZXN0GhoubWF0cml4a3YudjEuQ291bnRSZXNwb25zZRI+CgVHcmFudBIZLm1hdHJpeGt2LnYxLkdyYW50UmVxdWVzdBoaLm1hdHJpeGt2LnYxLkdyYW50UmVzcG9uc2USPgoFUmVuZXcSGS5tYXRyaXhrdi52MS5SZW5ld1JlcXVlc3QaGi5tYXRyaXhrdi52MS5SZW5ld1Jlc3BvbnNlEkEKBlJldm9rZRIaLm1hdHJpeGt2LnYxLlJldm9rZVJlcXVlc3QaGy5tYXRyaXhrdi52MS5SZXZva2VSZXNwb25zZRJNCgpMaXN0TGVhc2VzEh4ubWF0cml4a3YudjEuTGlzdExlYXNlc1JlcXVlc3QaHy5tYXRyaXhrdi52MS5MaXN0TGVhc2VzUmVzcG9uc2USSgoJU2hvd0xlYXNlEh0ubWF0cml4a3YudjEuU2hvd0xlYXNlUmVxdWVzdBoeLm1hdHJpeGt2LnYxLlNob3dMZWFzZVJlc3BvbnNlEkcKCFNob3dMb2NrEhwubWF0cml4a3YudjEuU2hvd0xvY2tSZXF1ZXN0Gh0ubWF0cml4a3YudjEuU2hvd0xvY2tSZXNwb25zZRJACgVXYXRjaBIZLm1hdHJpeGt2LnYxLldhdGNoUmVxdWVzdBoaLm1hdHJpeGt2LnYxLldhdGNoUmVzcG9uc2UwAUIYWhZtYXRyaXhrdi92MTttYXRyaXhrdnYxYgZwcm90bzM=',
  imports: [],
};

export const KV = {
  typeName: 'matrixkv.v1.KV',
  file: KV_PROTO,
  methods: {
    get: {
      name: 'Get',
      request: GetRequest,
      response: GetResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    put: {
      name: 'Put',
      request: PutRequest,
      response: PutResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    delete: {
      name: 'Delete',
      request: DeleteRequest,
      response: DeleteResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    increment: {
      name: 'Increment',
      request: IncrementRequest,
      response: IncrementResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    touch: {
      name: 'Touch',
      request: TouchRequest,
      response: TouchResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    batch: {
      name: 'Batch',
      request: BatchRequest,
      response: BatchResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    scan: {
      name: 'Scan',
      request: ScanRequest,
      response: ScanResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    read: {
      name: 'Read',
      request: ReadRequest,
      response: ReadResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    openSnapshot: {
      name: 'OpenSnapshot',
      request: OpenSnapshotRequest,
      response: OpenSnapshotResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    renewSnapshot: {
      name: 'RenewSnapshot',
      request: RenewSnapshotRequest,
      response: RenewSnapshotResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    closeSnapshot: {
      name: 'CloseSnapshot',
      request: CloseSnapshotRequest,
      response: CloseSnapshotResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    count: {
      name: 'Count',
      request: CountRequest,
      response: CountResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    grant: {
      name: 'Grant',
      request: GrantRequest,
      response: GrantResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    renew: {
      name: 'Renew',
      request: RenewRequest,
      response: RenewResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    revoke: {
      name: 'Revoke',
      request: RevokeRequest,
      response: RevokeResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    listLeases: {
      name: 'ListLeases',
      request: ListLeasesRequest,
      response: ListLeasesResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    showLease: {
      name: 'ShowLease',
      request: ShowLeaseRequest,
      response: ShowLeaseResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    showLock: {
      name: 'ShowLock',
      request: ShowLockRequest,
      response: ShowLockResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    watch: {
      name: 'Watch',
      request: WatchRequest,
      response: WatchResponse,
      isRequestStream: false,
      isResponseStream: true,
    },
  },
} as const satisfies Service;
