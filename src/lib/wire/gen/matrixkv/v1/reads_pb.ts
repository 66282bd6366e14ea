// Generated from proto/matrixkv/v1/reads.proto by `npm run gen`: do not edit.

import { EMPTY } from '../../../../kernel/bytes.ts';
import { type MessageCodec, messageCodec } from '../../../protobuf/message-codec.ts';
import type { MessageReader } from '../../../protobuf/message-reader.ts';
import type { MessageWriter } from '../../../protobuf/message-writer.ts';
import type { ProtoFile } from '../../../protobuf/service.ts';
import {
  type CountRequest,
  type CountRequestInit,
  type GetResponse,
  type GetResponseInit,
  KV_PROTO,
  type ScanRequest,
  type ScanRequestInit,
  type ScanResponse,
  type ScanResponseInit,
  readCountRequest,
  readGetResponse,
  readScanRequest,
  readScanResponse,
  writeCountRequest,
  writeGetResponse,
  writeScanRequest,
  writeScanResponse,
} from './kv_pb.ts';

/** Identifies a state of a shard. */
export interface Mark {
  shardId: number;
  generation: number;
  /** The shard's version counter. */
  version: number;
}

export interface MarkInit {
  readonly shardId?: number | undefined;
  readonly generation?: number | undefined;
  readonly version?: number | undefined;
}

export const Mark: MessageCodec<MarkInit, Mark> = messageCodec('matrixkv.v1.Mark', {
  write: writeMark,
  read: readMark,
});

export function writeMark(writer: MessageWriter, message: MarkInit): void {
  writer.uint64(3, message.version);
  writer.uint64(2, message.generation);
  writer.uint64(1, message.shardId);
}

export function readMark(
  reader: MessageReader,
  end: number,
  message: Mark = { shardId: 0, generation: 0, version: 0 },
): Mark {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shardId = reader.uint64();
        break;
      case 2:
        message.generation = reader.uint64();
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

export interface HoldOwner {
  startedAt: number;
  /** 0 for a transaction, whose holds outlast a call. */
  id: number;
}

export interface HoldOwnerInit {
  readonly startedAt?: number | undefined;
  readonly id?: number | undefined;
}

export const HoldOwner: MessageCodec<HoldOwnerInit, HoldOwner> = messageCodec(
  'matrixkv.v1.HoldOwner',
  { write: writeHoldOwner, read: readHoldOwner },
);

export function writeHoldOwner(writer: MessageWriter, message: HoldOwnerInit): void {
  writer.uint32(2, message.id);
  writer.uint64(1, message.startedAt);
}

export function readHoldOwner(
  reader: MessageReader,
  end: number,
  message: HoldOwner = { startedAt: 0, id: 0 },
): HoldOwner {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.startedAt = reader.uint64();
        break;
      case 2:
        message.id = reader.uint32();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Reads the keys that are in the shard of the first one, or the first part of a range. */
export interface CollectRequest {
  keys: Uint8Array[];
  scan: ScanRequest | undefined;
  /** Pins the range for this snapshot, instead of reading it. */
  snapshotId: string | undefined;
  /** Set to hold the keys first. */
  owner: HoldOwner | undefined;
  /** As in TransactRequest. */
  time: number;
  /** The user whose share the snapshot counts against. Unset without `--auth`. */
  user: string | undefined;
}

export interface CollectRequestInit {
  readonly keys?: readonly Uint8Array[] | undefined;
  readonly scan?: ScanRequestInit | undefined;
  readonly snapshotId?: string | undefined;
  readonly owner?: HoldOwnerInit | undefined;
  readonly time?: number | undefined;
  readonly user?: string | undefined;
}

export const CollectRequest: MessageCodec<CollectRequestInit, CollectRequest> = messageCodec(
  'matrixkv.v1.CollectRequest',
  { write: writeCollectRequest, read: readCollectRequest },
);

export function writeCollectRequest(writer: MessageWriter, message: CollectRequestInit): void {
  if (message.user !== undefined) writer.presentString(6, message.user);
  writer.uint64(5, message.time);
  writer.message(4, message.owner, writeHoldOwner);
  if (message.snapshotId !== undefined) writer.presentString(3, message.snapshotId);
  writer.message(2, message.scan, writeScanRequest);
  writer.bytesList(1, message.keys);
}

export function readCollectRequest(
  reader: MessageReader,
  end: number,
  message: CollectRequest = {
    keys: [],
    scan: undefined,
    snapshotId: undefined,
    owner: undefined,
    time: 0,
    user: undefined,
  },
): CollectRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        reader.bytesList(message.keys);
        break;
      case 2:
        message.scan = readScanRequest(reader, reader.end(), message.scan);
        break;
      case 3:
        message.snapshotId = reader.string();
        break;
      case 4:
        message.owner = readHoldOwner(reader, reader.end(), message.owner);
        break;
      case 5:
        message.time = reader.uint64();
        break;
      case 6:
        message.user = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface CollectResponse {
  /** Unset if a key was locked. */ mark: Mark | undefined;
  storeId: number;
  /** The shard's range. */
  start: Uint8Array;
  end: Uint8Array;
  values: GetResponse[];
  page: ScanResponse | undefined;
}

export interface CollectResponseInit {
  readonly mark?: MarkInit | undefined;
  readonly storeId?: number | undefined;
  readonly start?: Uint8Array | undefined;
  readonly end?: Uint8Array | undefined;
  readonly values?: readonly GetResponseInit[] | undefined;
  readonly page?: ScanResponseInit | undefined;
}

export const CollectResponse: MessageCodec<CollectResponseInit, CollectResponse> = messageCodec(
  'matrixkv.v1.CollectResponse',
  { write: writeCollectResponse, read: readCollectResponse },
);

export function writeCollectResponse(writer: MessageWriter, message: CollectResponseInit): void {
  writer.message(6, message.page, writeScanResponse);
  writer.messages(5, message.values, writeGetResponse);
  writer.bytes(4, message.end);
  writer.bytes(3, message.start);
  writer.uint64(2, message.storeId);
  writer.message(1, message.mark, writeMark);
}

export function readCollectResponse(
  reader: MessageReader,
  end: number,
  message: CollectResponse = {
    mark: undefined,
    storeId: 0,
    start: EMPTY,
    end: EMPTY,
    values: [],
    page: undefined,
  },
): CollectResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.mark = readMark(reader, reader.end(), message.mark);
        break;
      case 2:
        message.storeId = reader.uint64();
        break;
      case 3:
        message.start = reader.bytes();
        break;
      case 4:
        message.end = reader.bytes();
        break;
      case 5:
        message.values.push(readGetResponse(reader, reader.end()));
        break;
      case 6:
        message.page = readScanResponse(reader, reader.end(), message.page);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ConfirmMarkRequest {
  mark: Mark | undefined;
  /** Either keys or a range. */
  keys: Uint8Array[];
  range: CountRequest | undefined;
}

export interface ConfirmMarkRequestInit {
  readonly mark?: MarkInit | undefined;
  readonly keys?: readonly Uint8Array[] | undefined;
  readonly range?: CountRequestInit | undefined;
}

export const ConfirmMarkRequest: MessageCodec<ConfirmMarkRequestInit, ConfirmMarkRequest> =
  messageCodec('matrixkv.v1.ConfirmMarkRequest', {
    write: writeConfirmMarkRequest,
    read: readConfirmMarkRequest,
  });

export function writeConfirmMarkRequest(
  writer: MessageWriter,
  message: ConfirmMarkRequestInit,
): void {
  writer.message(3, message.range, writeCountRequest);
  writer.bytesList(2, message.keys);
  writer.message(1, message.mark, writeMark);
}

export function readConfirmMarkRequest(
  reader: MessageReader,
  end: number,
  message: ConfirmMarkRequest = { mark: undefined, keys: [], range: undefined },
): ConfirmMarkRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.mark = readMark(reader, reader.end(), message.mark);
        break;
      case 2:
        reader.bytesList(message.keys);
        break;
      case 3:
        message.range = readCountRequest(reader, reader.end(), message.range);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ReleaseHoldsRequest {
  owner: HoldOwner | undefined;
  /** Any key in the shard. */
  key: Uint8Array;
}

export interface ReleaseHoldsRequestInit {
  readonly owner?: HoldOwnerInit | undefined;
  readonly key?: Uint8Array | undefined;
}

export const ReleaseHoldsRequest: MessageCodec<ReleaseHoldsRequestInit, ReleaseHoldsRequest> =
  messageCodec('matrixkv.v1.ReleaseHoldsRequest', {
    write: writeReleaseHoldsRequest,
    read: readReleaseHoldsRequest,
  });

export function writeReleaseHoldsRequest(
  writer: MessageWriter,
  message: ReleaseHoldsRequestInit,
): void {
  writer.bytes(2, message.key);
  writer.message(1, message.owner, writeHoldOwner);
}

export function readReleaseHoldsRequest(
  reader: MessageReader,
  end: number,
  message: ReleaseHoldsRequest = { owner: undefined, key: EMPTY },
): ReleaseHoldsRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.owner = readHoldOwner(reader, reader.end(), message.owner);
        break;
      case 2:
        message.key = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** A call to a store that has pinned a part of a snapshot. Every call but `close` renews its pins. */
export interface PinRequest {
  snapshotId: string;
  close: boolean;
  /** Selects the pin to read. */
  mark: Mark | undefined;
  /** The response has the items of those that exist, in request order. */
  keys: Uint8Array[];
  scan: ScanRequest | undefined;
}

export interface PinRequestInit {
  readonly snapshotId?: string | undefined;
  readonly close?: boolean | undefined;
  readonly mark?: MarkInit | undefined;
  readonly keys?: readonly Uint8Array[] | undefined;
  readonly scan?: ScanRequestInit | undefined;
}

export const PinRequest: MessageCodec<PinRequestInit, PinRequest> = messageCodec(
  'matrixkv.v1.PinRequest',
  { write: writePinRequest, read: readPinRequest },
);

export function writePinRequest(writer: MessageWriter, message: PinRequestInit): void {
  writer.message(5, message.scan, writeScanRequest);
  writer.bytesList(4, message.keys);
  writer.message(3, message.mark, writeMark);
  writer.bool(2, message.close);
  writer.string(1, message.snapshotId);
}

export function readPinRequest(
  reader: MessageReader,
  end: number,
  message: PinRequest = {
    snapshotId: '',
    close: false,
    mark: undefined,
    keys: [],
    scan: undefined,
  },
): PinRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.snapshotId = reader.string();
        break;
      case 2:
        message.close = reader.bool();
        break;
      case 3:
        message.mark = readMark(reader, reader.end(), message.mark);
        break;
      case 4:
        reader.bytesList(message.keys);
        break;
      case 5:
        message.scan = readScanRequest(reader, reader.end(), message.scan);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** The content of the token that a client gets. */
export interface SnapshotToken {
  id: string;
  start: Uint8Array;
  /** In key order. Each starts at the end of the previous one. */
  parts: SnapshotPart[];
}

export interface SnapshotTokenInit {
  readonly id?: string | undefined;
  readonly start?: Uint8Array | undefined;
  readonly parts?: readonly SnapshotPartInit[] | undefined;
}

export const SnapshotToken: MessageCodec<SnapshotTokenInit, SnapshotToken> = messageCodec(
  'matrixkv.v1.SnapshotToken',
  { write: writeSnapshotToken, read: readSnapshotToken },
);

export function writeSnapshotToken(writer: MessageWriter, message: SnapshotTokenInit): void {
  writer.messages(3, message.parts, writeSnapshotPart);
  writer.bytes(2, message.start);
  writer.string(1, message.id);
}

export function readSnapshotToken(
  reader: MessageReader,
  end: number,
  message: SnapshotToken = { id: '', start: EMPTY, parts: [] },
): SnapshotToken {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.id = reader.string();
        break;
      case 2:
        message.start = reader.bytes();
        break;
      case 3:
        message.parts.push(readSnapshotPart(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface SnapshotPart {
  end: Uint8Array;
  storeId: number;
  mark: Mark | undefined;
}

export interface SnapshotPartInit {
  readonly end?: Uint8Array | undefined;
  readonly storeId?: number | undefined;
  readonly mark?: MarkInit | undefined;
}

export const SnapshotPart: MessageCodec<SnapshotPartInit, SnapshotPart> = messageCodec(
  'matrixkv.v1.SnapshotPart',
  { write: writeSnapshotPart, read: readSnapshotPart },
);

export function writeSnapshotPart(writer: MessageWriter, message: SnapshotPartInit): void {
  writer.message(3, message.mark, writeMark);
  writer.uint64(2, message.storeId);
  writer.bytes(1, message.end);
}

export function readSnapshotPart(
  reader: MessageReader,
  end: number,
  message: SnapshotPart = { end: EMPTY, storeId: 0, mark: undefined },
): SnapshotPart {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.end = reader.bytes();
        break;
      case 2:
        message.storeId = reader.uint64();
        break;
      case 3:
        message.mark = readMark(reader, reader.end(), message.mark);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export const READS_PROTO: ProtoFile = {
  descriptor:
    'ChdtYXRyaXhrdi92MS9yZWFkcy5wcm90bxILbWF0cml4a3YudjEaFG1hdHJpeGt2L3YxL2t2LnByb3RvIlsKBE1hcmsSGQoIc2hhcmRfaWQYASABKARSB3NoYXJkSWQSHgoKZ2VuZXJhdGlvbhgCIAEoBFIKZ2VuZXJhdGlvbhIYCgd2ZXJzaW9uGAMgASgEUgd2ZXJzaW9uIjoKCUhvbGRPd25lchIdCgpzdGFydGVkX2F0GAEgASgEUglzdGFydGVkQXQSDgoCaWQYAiABKA1SAmlkIuwBCg5Db2xsZWN0UmVxdWVzdBISCgRrZXlzGAEgAygMUgRrZXlzEiwKBHNjYW4YAiABKAsyGC5tYXRyaXhrdi52MS5TY2FuUmVxdWVzdFIEc2NhbhIkCgtzbmFwc2hvdF9pZBgDIAEoCUgAUgpzbmFwc2hvdElkiAEBEiwKBW93bmVyGAQgASgLMhYubWF0cml4a3YudjEuSG9sZE93bmVyUgVvd25lchISCgR0aW1lGAUgASgEUgR0aW1lEhcKBHVzZXIYBiABKAlIAVIEdXNlcogBAUIOCgxfc25hcHNob3RfaWRCBwoFX3VzZXIi3AEKD0NvbGxlY3RSZXNwb25zZRIlCgRtYXJrGAEgASgLMhEubWF0cml4a3YudjEuTWFya1IEbWFyaxIZCghzdG9yZV9pZBgCIAEoBFIHc3RvcmVJZBIUCgVzdGFydBgDIAEoDFIFc3RhcnQSEAoDZW5kGAQgASgMUgNlbmQSMAoGdmFsdWVzGAUgAygLMhgubWF0cml4a3YudjEuR2V0UmVzcG9uc2VSBnZhbHVlcxItCgRwYWdlGAYgASgLMhkubWF0cml4a3YudjEuU2NhblJlc3BvbnNlUgRwYWdlIoABChJDb25maXJtTWFya1JlcXVlc3QSJQoEbWFyaxgBIAEoCzIRLm1hdHJpeGt2LnYxLk1hcmtSBG1hcmsSEgoEa2V5cxgCIAMoDFIEa2V5cxIvCgVyYW5nZRgDIAEoCzIZLm1hdHJpeGt2LnYxLkNvdW50UmVxdWVzdFIFcmFuZ2UiVQoTUmVsZWFzZUhvbGRzUmVxdWVzdBIsCgVvd25lchgBIAEoCzIWLm1hdHJpeGt2LnYxLkhvbGRPd25lclIFb3duZXISEAoDa2V5GAIgASgMUgNrZXkirAEKClBpblJlcXVlc3QSHwoLc25hcHNob3RfaWQYASABKAlSCnNuYXBzaG90SWQSFAoFY2xvc2UYAiABKAhSBWNsb3NlEiUKBG1hcmsYAyABKAsyES5tYXRyaXhrdi52MS5NYXJrUgRtYXJrEhIKBGtleXMYBCADKAxSBGtleXMSLAoEc2NhbhgFIAEoCzIYLm1hdHJpeGt2LnYxLlNjYW5SZXF1ZXN0UgRzY2FuImYKDVNuYXBzaG90VG9rZW4SDgoCaWQYASABKAlSAmlkEhQKBXN0YXJ0GAIgASgMUgVzdGFydBIvCgVwYXJ0cxgDIAMoCzIZLm1hdHJpeGt2LnYxLlNuYXBzaG90UGFydFIFcGFydHMiYgoMU25hcHNob3RQYXJ0EhAKA2VuZBgBIAEoDFIDZW5kEhkKCHN0b3JlX2lkGAIgASgEUgdzdG9yZUlkEiUKBG1hcmsYAyABKAsyES5tYXRyaXhrdi52MS5NYXJrUgRtYXJrQhhaFm1hdHJpeGt2L3YxO21hdHJpeGt2djFiBnByb3RvMw==',
  imports: [KV_PROTO],
};
