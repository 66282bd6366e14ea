// Generated from proto/etcd/rpc.proto by `npm run gen`: do not edit.

import { EMPTY } from '../../../kernel/bytes.ts';
import { type MessageCodec, type UnknownEnum, messageCodec } from '../../protobuf/message-codec.ts';
import type { MessageReader } from '../../protobuf/message-reader.ts';
import type { MessageWriter } from '../../protobuf/message-writer.ts';
import type { ProtoFile, Service } from '../../protobuf/service.ts';
import {
  type Event,
  type EventInit,
  type KeyValue,
  type KeyValueInit,
  MVCC_PROTO,
  readEvent,
  readKeyValue,
  writeEvent,
  writeKeyValue,
} from './mvcc_pb.ts';

export const AlarmType = { NONE: 0, NOSPACE: 1, CORRUPT: 2 } as const;
export type AlarmType = (typeof AlarmType)[keyof typeof AlarmType] | UnknownEnum;

export const RangeRequest_SortOrder = { NONE: 0, ASCEND: 1, DESCEND: 2 } as const;
export type RangeRequest_SortOrder =
  | (typeof RangeRequest_SortOrder)[keyof typeof RangeRequest_SortOrder]
  | UnknownEnum;

export const RangeRequest_SortTarget = { KEY: 0, VERSION: 1, CREATE: 2, MOD: 3, VALUE: 4 } as const;
export type RangeRequest_SortTarget =
  | (typeof RangeRequest_SortTarget)[keyof typeof RangeRequest_SortTarget]
  | UnknownEnum;

export const Compare_CompareResult = { EQUAL: 0, GREATER: 1, LESS: 2, NOT_EQUAL: 3 } as const;
export type Compare_CompareResult =
  | (typeof Compare_CompareResult)[keyof typeof Compare_CompareResult]
  | UnknownEnum;

export const Compare_CompareTarget = { VERSION: 0, CREATE: 1, MOD: 2, VALUE: 3, LEASE: 4 } as const;
export type Compare_CompareTarget =
  | (typeof Compare_CompareTarget)[keyof typeof Compare_CompareTarget]
  | UnknownEnum;

export const WatchCreateRequest_FilterType = { NOPUT: 0, NODELETE: 1 } as const;
export type WatchCreateRequest_FilterType =
  | (typeof WatchCreateRequest_FilterType)[keyof typeof WatchCreateRequest_FilterType]
  | UnknownEnum;

export const AlarmRequest_AlarmAction = { GET: 0, ACTIVATE: 1, DEACTIVATE: 2 } as const;
export type AlarmRequest_AlarmAction =
  | (typeof AlarmRequest_AlarmAction)[keyof typeof AlarmRequest_AlarmAction]
  | UnknownEnum;

export interface ResponseHeader {
  clusterId: bigint;
  memberId: bigint;
  revision: number;
  raftTerm: number;
}

export interface ResponseHeaderInit {
  readonly clusterId?: bigint | undefined;
  readonly memberId?: bigint | undefined;
  readonly revision?: number | undefined;
  readonly raftTerm?: number | undefined;
}

export const ResponseHeader: MessageCodec<ResponseHeaderInit, ResponseHeader> = messageCodec(
  'etcdserverpb.ResponseHeader',
  { write: writeResponseHeader, read: readResponseHeader },
);

export function writeResponseHeader(writer: MessageWriter, message: ResponseHeaderInit): void {
  writer.uint64(4, message.raftTerm);
  writer.int64(3, message.revision);
  writer.bigUint64(2, message.memberId);
  writer.bigUint64(1, message.clusterId);
}

export function readResponseHeader(
  reader: MessageReader,
  end: number,
  message: ResponseHeader = { clusterId: 0n, memberId: 0n, revision: 0, raftTerm: 0 },
): ResponseHeader {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.clusterId = reader.bigUint64();
        break;
      case 2:
        message.memberId = reader.bigUint64();
        break;
      case 3:
        message.revision = reader.int64();
        break;
      case 4:
        message.raftTerm = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface RangeRequest {
  key: Uint8Array;
  /** Empty for one key, and a zero byte for all keys from `key` on. */
  rangeEnd: Uint8Array;
  limit: number;
  revision: number;
  sortOrder: RangeRequest_SortOrder;
  sortTarget: RangeRequest_SortTarget;
  serializable: boolean;
  keysOnly: boolean;
  countOnly: boolean;
  minModRevision: number;
  maxModRevision: number;
  minCreateRevision: number;
  maxCreateRevision: number;
}

export interface RangeRequestInit {
  readonly key?: Uint8Array | undefined;
  readonly rangeEnd?: Uint8Array | undefined;
  readonly limit?: number | undefined;
  readonly revision?: number | undefined;
  readonly sortOrder?: RangeRequest_SortOrder | undefined;
  readonly sortTarget?: RangeRequest_SortTarget | undefined;
  readonly serializable?: boolean | undefined;
  readonly keysOnly?: boolean | undefined;
  readonly countOnly?: boolean | undefined;
  readonly minModRevision?: number | undefined;
  readonly maxModRevision?: number | undefined;
  readonly minCreateRevision?: number | undefined;
  readonly maxCreateRevision?: number | undefined;
}

export const RangeRequest: MessageCodec<RangeRequestInit, RangeRequest> = messageCodec(
  'etcdserverpb.RangeRequest',
  { write: writeRangeRequest, read: readRangeRequest },
);

export function writeRangeRequest(writer: MessageWriter, message: RangeRequestInit): void {
  writer.int64(13, message.maxCreateRevision);
  writer.int64(12, message.minCreateRevision);
  writer.int64(11, message.maxModRevision);
  writer.int64(10, message.minModRevision);
  writer.bool(9, message.countOnly);
  writer.bool(8, message.keysOnly);
  writer.bool(7, message.serializable);
  writer.uint32(6, message.sortTarget);
  writer.uint32(5, message.sortOrder);
  writer.int64(4, message.revision);
  writer.int64(3, message.limit);
  writer.bytes(2, message.rangeEnd);
  writer.bytes(1, message.key);
}

export function readRangeRequest(
  reader: MessageReader,
  end: number,
  message: RangeRequest = {
    key: EMPTY,
    rangeEnd: EMPTY,
    limit: 0,
    revision: 0,
    sortOrder: 0,
    sortTarget: 0,
    serializable: false,
    keysOnly: false,
    countOnly: false,
    minModRevision: 0,
    maxModRevision: 0,
    minCreateRevision: 0,
    maxCreateRevision: 0,
  },
): RangeRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.key = reader.bytes();
        break;
      case 2:
        message.rangeEnd = reader.bytes();
        break;
      case 3:
        message.limit = reader.int64();
        break;
      case 4:
        message.revision = reader.int64();
        break;
      case 5:
        message.sortOrder = reader.uint32() as RangeRequest_SortOrder;
        break;
      case 6:
        message.sortTarget = reader.uint32() as RangeRequest_SortTarget;
        break;
      case 7:
        message.serializable = reader.bool();
        break;
      case 8:
        message.keysOnly = reader.bool();
        break;
      case 9:
        message.countOnly = reader.bool();
        break;
      case 10:
        message.minModRevision = reader.int64();
        break;
      case 11:
        message.maxModRevision = reader.int64();
        break;
      case 12:
        message.minCreateRevision = reader.int64();
        break;
      case 13:
        message.maxCreateRevision = reader.int64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface RangeResponse {
  header: ResponseHeader | undefined;
  kvs: KeyValue[];
  more: boolean;
  /** Of the whole range, before the limit and the filters. */
  count: number;
}

export interface RangeResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly kvs?: readonly KeyValueInit[] | undefined;
  readonly more?: boolean | undefined;
  readonly count?: number | undefined;
}

export const RangeResponse: MessageCodec<RangeResponseInit, RangeResponse> = messageCodec(
  'etcdserverpb.RangeResponse',
  { write: writeRangeResponse, read: readRangeResponse },
);

export function writeRangeResponse(writer: MessageWriter, message: RangeResponseInit): void {
  writer.int64(4, message.count);
  writer.bool(3, message.more);
  writer.messages(2, message.kvs, writeKeyValue);
  writer.message(1, message.header, writeResponseHeader);
}

export function readRangeResponse(
  reader: MessageReader,
  end: number,
  message: RangeResponse = { header: undefined, kvs: [], more: false, count: 0 },
): RangeResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.kvs.push(readKeyValue(reader, reader.end()));
        break;
      case 3:
        message.more = reader.bool();
        break;
      case 4:
        message.count = reader.int64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface RangeStreamResponse {
  rangeResponse: RangeResponse | undefined;
}

export interface RangeStreamResponseInit {
  readonly rangeResponse?: RangeResponseInit | undefined;
}

export const RangeStreamResponse: MessageCodec<RangeStreamResponseInit, RangeStreamResponse> =
  messageCodec('etcdserverpb.RangeStreamResponse', {
    write: writeRangeStreamResponse,
    read: readRangeStreamResponse,
  });

export function writeRangeStreamResponse(
  writer: MessageWriter,
  message: RangeStreamResponseInit,
): void {
  writer.message(1, message.rangeResponse, writeRangeResponse);
}

export function readRangeStreamResponse(
  reader: MessageReader,
  end: number,
  message: RangeStreamResponse = { rangeResponse: undefined },
): RangeStreamResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.rangeResponse = readRangeResponse(reader, reader.end(), message.rangeResponse);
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
  lease: bigint;
  prevKv: boolean;
  ignoreValue: boolean;
  ignoreLease: boolean;
}

export interface PutRequestInit {
  readonly key?: Uint8Array | undefined;
  readonly value?: Uint8Array | undefined;
  readonly lease?: bigint | undefined;
  readonly prevKv?: boolean | undefined;
  readonly ignoreValue?: boolean | undefined;
  readonly ignoreLease?: boolean | undefined;
}

export const PutRequest: MessageCodec<PutRequestInit, PutRequest> = messageCodec(
  'etcdserverpb.PutRequest',
  { write: writePutRequest, read: readPutRequest },
);

export function writePutRequest(writer: MessageWriter, message: PutRequestInit): void {
  writer.bool(6, message.ignoreLease);
  writer.bool(5, message.ignoreValue);
  writer.bool(4, message.prevKv);
  writer.bigInt64(3, message.lease);
  writer.bytes(2, message.value);
  writer.bytes(1, message.key);
}

export function readPutRequest(
  reader: MessageReader,
  end: number,
  message: PutRequest = {
    key: EMPTY,
    value: EMPTY,
    lease: 0n,
    prevKv: false,
    ignoreValue: false,
    ignoreLease: false,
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
        message.lease = reader.bigInt64();
        break;
      case 4:
        message.prevKv = reader.bool();
        break;
      case 5:
        message.ignoreValue = reader.bool();
        break;
      case 6:
        message.ignoreLease = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface PutResponse {
  header: ResponseHeader | undefined;
  prevKv: KeyValue | undefined;
}

export interface PutResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly prevKv?: KeyValueInit | undefined;
}

export const PutResponse: MessageCodec<PutResponseInit, PutResponse> = messageCodec(
  'etcdserverpb.PutResponse',
  { write: writePutResponse, read: readPutResponse },
);

export function writePutResponse(writer: MessageWriter, message: PutResponseInit): void {
  writer.message(2, message.prevKv, writeKeyValue);
  writer.message(1, message.header, writeResponseHeader);
}

export function readPutResponse(
  reader: MessageReader,
  end: number,
  message: PutResponse = { header: undefined, prevKv: undefined },
): PutResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.prevKv = readKeyValue(reader, reader.end(), message.prevKv);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface DeleteRangeRequest {
  key: Uint8Array;
  rangeEnd: Uint8Array;
  prevKv: boolean;
}

export interface DeleteRangeRequestInit {
  readonly key?: Uint8Array | undefined;
  readonly rangeEnd?: Uint8Array | undefined;
  readonly prevKv?: boolean | undefined;
}

export const DeleteRangeRequest: MessageCodec<DeleteRangeRequestInit, DeleteRangeRequest> =
  messageCodec('etcdserverpb.DeleteRangeRequest', {
    write: writeDeleteRangeRequest,
    read: readDeleteRangeRequest,
  });

export function writeDeleteRangeRequest(
  writer: MessageWriter,
  message: DeleteRangeRequestInit,
): void {
  writer.bool(3, message.prevKv);
  writer.bytes(2, message.rangeEnd);
  writer.bytes(1, message.key);
}

export function readDeleteRangeRequest(
  reader: MessageReader,
  end: number,
  message: DeleteRangeRequest = { key: EMPTY, rangeEnd: EMPTY, prevKv: false },
): DeleteRangeRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.key = reader.bytes();
        break;
      case 2:
        message.rangeEnd = reader.bytes();
        break;
      case 3:
        message.prevKv = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface DeleteRangeResponse {
  header: ResponseHeader | undefined;
  deleted: number;
  prevKvs: KeyValue[];
}

export interface DeleteRangeResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly deleted?: number | undefined;
  readonly prevKvs?: readonly KeyValueInit[] | undefined;
}

export const DeleteRangeResponse: MessageCodec<DeleteRangeResponseInit, DeleteRangeResponse> =
  messageCodec('etcdserverpb.DeleteRangeResponse', {
    write: writeDeleteRangeResponse,
    read: readDeleteRangeResponse,
  });

export function writeDeleteRangeResponse(
  writer: MessageWriter,
  message: DeleteRangeResponseInit,
): void {
  writer.messages(3, message.prevKvs, writeKeyValue);
  writer.int64(2, message.deleted);
  writer.message(1, message.header, writeResponseHeader);
}

export function readDeleteRangeResponse(
  reader: MessageReader,
  end: number,
  message: DeleteRangeResponse = { header: undefined, deleted: 0, prevKvs: [] },
): DeleteRangeResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.deleted = reader.int64();
        break;
      case 3:
        message.prevKvs.push(readKeyValue(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface RequestOp {
  request:
    | { case: 'requestRange'; value: RangeRequest }
    | { case: 'requestPut'; value: PutRequest }
    | { case: 'requestDeleteRange'; value: DeleteRangeRequest }
    | { case: 'requestTxn'; value: Uint8Array }
    | { case: undefined; value?: undefined };
}

export interface RequestOpInit {
  readonly request?:
    | { readonly case: 'requestRange'; readonly value: RangeRequestInit }
    | { readonly case: 'requestPut'; readonly value: PutRequestInit }
    | { readonly case: 'requestDeleteRange'; readonly value: DeleteRangeRequestInit }
    | { readonly case: 'requestTxn'; readonly value: Uint8Array }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
}

export const RequestOp: MessageCodec<RequestOpInit, RequestOp> = messageCodec(
  'etcdserverpb.RequestOp',
  { write: writeRequestOp, read: readRequestOp },
);

export function writeRequestOp(writer: MessageWriter, message: RequestOpInit): void {
  switch (message.request?.case) {
    case 'requestRange':
      writer.message(1, message.request.value, writeRangeRequest);
      break;
    case 'requestPut':
      writer.message(2, message.request.value, writePutRequest);
      break;
    case 'requestDeleteRange':
      writer.message(3, message.request.value, writeDeleteRangeRequest);
      break;
    case 'requestTxn':
      writer.presentBytes(4, message.request.value);
      break;
  }
}

export function readRequestOp(
  reader: MessageReader,
  end: number,
  message: RequestOp = { request: { case: undefined } },
): RequestOp {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.request = {
          case: 'requestRange',
          value: readRangeRequest(
            reader,
            reader.end(),
            message.request.case === 'requestRange' ? message.request.value : undefined,
          ),
        };
        break;
      case 2:
        message.request = {
          case: 'requestPut',
          value: readPutRequest(
            reader,
            reader.end(),
            message.request.case === 'requestPut' ? message.request.value : undefined,
          ),
        };
        break;
      case 3:
        message.request = {
          case: 'requestDeleteRange',
          value: readDeleteRangeRequest(
            reader,
            reader.end(),
            message.request.case === 'requestDeleteRange' ? message.request.value : undefined,
          ),
        };
        break;
      case 4:
        message.request = { case: 'requestTxn', value: reader.bytes() };
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ResponseOp {
  response:
    | { case: 'responseRange'; value: RangeResponse }
    | { case: 'responsePut'; value: PutResponse }
    | { case: 'responseDeleteRange'; value: DeleteRangeResponse }
    | { case: 'responseTxn'; value: Uint8Array }
    | { case: undefined; value?: undefined };
}

export interface ResponseOpInit {
  readonly response?:
    | { readonly case: 'responseRange'; readonly value: RangeResponseInit }
    | { readonly case: 'responsePut'; readonly value: PutResponseInit }
    | { readonly case: 'responseDeleteRange'; readonly value: DeleteRangeResponseInit }
    | { readonly case: 'responseTxn'; readonly value: Uint8Array }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
}

export const ResponseOp: MessageCodec<ResponseOpInit, ResponseOp> = messageCodec(
  'etcdserverpb.ResponseOp',
  { write: writeResponseOp, read: readResponseOp },
);

export function writeResponseOp(writer: MessageWriter, message: ResponseOpInit): void {
  switch (message.response?.case) {
    case 'responseRange':
      writer.message(1, message.response.value, writeRangeResponse);
      break;
    case 'responsePut':
      writer.message(2, message.response.value, writePutResponse);
      break;
    case 'responseDeleteRange':
      writer.message(3, message.response.value, writeDeleteRangeResponse);
      break;
    case 'responseTxn':
      writer.presentBytes(4, message.response.value);
      break;
  }
}

export function readResponseOp(
  reader: MessageReader,
  end: number,
  message: ResponseOp = { response: { case: undefined } },
): ResponseOp {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.response = {
          case: 'responseRange',
          value: readRangeResponse(
            reader,
            reader.end(),
            message.response.case === 'responseRange' ? message.response.value : undefined,
          ),
        };
        break;
      case 2:
        message.response = {
          case: 'responsePut',
          value: readPutResponse(
            reader,
            reader.end(),
            message.response.case === 'responsePut' ? message.response.value : undefined,
          ),
        };
        break;
      case 3:
        message.response = {
          case: 'responseDeleteRange',
          value: readDeleteRangeResponse(
            reader,
            reader.end(),
            message.response.case === 'responseDeleteRange' ? message.response.value : undefined,
          ),
        };
        break;
      case 4:
        message.response = { case: 'responseTxn', value: reader.bytes() };
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface Compare {
  result: Compare_CompareResult;
  target: Compare_CompareTarget;
  key: Uint8Array;
  targetUnion:
    | { case: 'version'; value: number }
    | { case: 'createRevision'; value: number }
    | { case: 'modRevision'; value: number }
    | { case: 'value'; value: Uint8Array }
    | { case: 'lease'; value: bigint }
    | { case: undefined; value?: undefined };
  rangeEnd: Uint8Array;
}

export interface CompareInit {
  readonly result?: Compare_CompareResult | undefined;
  readonly target?: Compare_CompareTarget | undefined;
  readonly key?: Uint8Array | undefined;
  readonly targetUnion?:
    | { readonly case: 'version'; readonly value: number }
    | { readonly case: 'createRevision'; readonly value: number }
    | { readonly case: 'modRevision'; readonly value: number }
    | { readonly case: 'value'; readonly value: Uint8Array }
    | { readonly case: 'lease'; readonly value: bigint }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
  readonly rangeEnd?: Uint8Array | undefined;
}

export const Compare: MessageCodec<CompareInit, Compare> = messageCodec('etcdserverpb.Compare', {
  write: writeCompare,
  read: readCompare,
});

export function writeCompare(writer: MessageWriter, message: CompareInit): void {
  writer.bytes(64, message.rangeEnd);
  switch (message.targetUnion?.case) {
    case 'version':
      writer.presentInt64(4, message.targetUnion.value);
      break;
    case 'createRevision':
      writer.presentInt64(5, message.targetUnion.value);
      break;
    case 'modRevision':
      writer.presentInt64(6, message.targetUnion.value);
      break;
    case 'value':
      writer.presentBytes(7, message.targetUnion.value);
      break;
    case 'lease':
      writer.presentBigInt64(8, message.targetUnion.value);
      break;
  }
  writer.bytes(3, message.key);
  writer.uint32(2, message.target);
  writer.uint32(1, message.result);
}

export function readCompare(
  reader: MessageReader,
  end: number,
  message: Compare = {
    result: 0,
    target: 0,
    key: EMPTY,
    targetUnion: { case: undefined },
    rangeEnd: EMPTY,
  },
): Compare {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.result = reader.uint32() as Compare_CompareResult;
        break;
      case 2:
        message.target = reader.uint32() as Compare_CompareTarget;
        break;
      case 3:
        message.key = reader.bytes();
        break;
      case 4:
        message.targetUnion = { case: 'version', value: reader.int64() };
        break;
      case 5:
        message.targetUnion = { case: 'createRevision', value: reader.int64() };
        break;
      case 6:
        message.targetUnion = { case: 'modRevision', value: reader.int64() };
        break;
      case 7:
        message.targetUnion = { case: 'value', value: reader.bytes() };
        break;
      case 8:
        message.targetUnion = { case: 'lease', value: reader.bigInt64() };
        break;
      case 64:
        message.rangeEnd = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface TxnRequest {
  compare: Compare[];
  success: RequestOp[];
  failure: RequestOp[];
}

export interface TxnRequestInit {
  readonly compare?: readonly CompareInit[] | undefined;
  readonly success?: readonly RequestOpInit[] | undefined;
  readonly failure?: readonly RequestOpInit[] | undefined;
}

export const TxnRequest: MessageCodec<TxnRequestInit, TxnRequest> = messageCodec(
  'etcdserverpb.TxnRequest',
  { write: writeTxnRequest, read: readTxnRequest },
);

export function writeTxnRequest(writer: MessageWriter, message: TxnRequestInit): void {
  writer.messages(3, message.failure, writeRequestOp);
  writer.messages(2, message.success, writeRequestOp);
  writer.messages(1, message.compare, writeCompare);
}

export function readTxnRequest(
  reader: MessageReader,
  end: number,
  message: TxnRequest = { compare: [], success: [], failure: [] },
): TxnRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.compare.push(readCompare(reader, reader.end()));
        break;
      case 2:
        message.success.push(readRequestOp(reader, reader.end()));
        break;
      case 3:
        message.failure.push(readRequestOp(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface TxnResponse {
  header: ResponseHeader | undefined;
  succeeded: boolean;
  responses: ResponseOp[];
}

export interface TxnResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly succeeded?: boolean | undefined;
  readonly responses?: readonly ResponseOpInit[] | undefined;
}

export const TxnResponse: MessageCodec<TxnResponseInit, TxnResponse> = messageCodec(
  'etcdserverpb.TxnResponse',
  { write: writeTxnResponse, read: readTxnResponse },
);

export function writeTxnResponse(writer: MessageWriter, message: TxnResponseInit): void {
  writer.messages(3, message.responses, writeResponseOp);
  writer.bool(2, message.succeeded);
  writer.message(1, message.header, writeResponseHeader);
}

export function readTxnResponse(
  reader: MessageReader,
  end: number,
  message: TxnResponse = { header: undefined, succeeded: false, responses: [] },
): TxnResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.succeeded = reader.bool();
        break;
      case 3:
        message.responses.push(readResponseOp(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface CompactionRequest {
  revision: number;
  physical: boolean;
}

export interface CompactionRequestInit {
  readonly revision?: number | undefined;
  readonly physical?: boolean | undefined;
}

export const CompactionRequest: MessageCodec<CompactionRequestInit, CompactionRequest> =
  messageCodec('etcdserverpb.CompactionRequest', {
    write: writeCompactionRequest,
    read: readCompactionRequest,
  });

export function writeCompactionRequest(
  writer: MessageWriter,
  message: CompactionRequestInit,
): void {
  writer.bool(2, message.physical);
  writer.int64(1, message.revision);
}

export function readCompactionRequest(
  reader: MessageReader,
  end: number,
  message: CompactionRequest = { revision: 0, physical: false },
): CompactionRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.revision = reader.int64();
        break;
      case 2:
        message.physical = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface CompactionResponse {
  header: ResponseHeader | undefined;
}

export interface CompactionResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
}

export const CompactionResponse: MessageCodec<CompactionResponseInit, CompactionResponse> =
  messageCodec('etcdserverpb.CompactionResponse', {
    write: writeCompactionResponse,
    read: readCompactionResponse,
  });

export function writeCompactionResponse(
  writer: MessageWriter,
  message: CompactionResponseInit,
): void {
  writer.message(1, message.header, writeResponseHeader);
}

export function readCompactionResponse(
  reader: MessageReader,
  end: number,
  message: CompactionResponse = { header: undefined },
): CompactionResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface WatchRequest {
  requestUnion:
    | { case: 'createRequest'; value: WatchCreateRequest }
    | { case: 'cancelRequest'; value: WatchCancelRequest }
    | { case: 'progressRequest'; value: WatchProgressRequest }
    | { case: undefined; value?: undefined };
}

export interface WatchRequestInit {
  readonly requestUnion?:
    | { readonly case: 'createRequest'; readonly value: WatchCreateRequestInit }
    | { readonly case: 'cancelRequest'; readonly value: WatchCancelRequestInit }
    | { readonly case: 'progressRequest'; readonly value: WatchProgressRequestInit }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
}

export const WatchRequest: MessageCodec<WatchRequestInit, WatchRequest> = messageCodec(
  'etcdserverpb.WatchRequest',
  { write: writeWatchRequest, read: readWatchRequest },
);

export function writeWatchRequest(writer: MessageWriter, message: WatchRequestInit): void {
  switch (message.requestUnion?.case) {
    case 'createRequest':
      writer.message(1, message.requestUnion.value, writeWatchCreateRequest);
      break;
    case 'cancelRequest':
      writer.message(2, message.requestUnion.value, writeWatchCancelRequest);
      break;
    case 'progressRequest':
      writer.message(3, message.requestUnion.value, writeWatchProgressRequest);
      break;
  }
}

export function readWatchRequest(
  reader: MessageReader,
  end: number,
  message: WatchRequest = { requestUnion: { case: undefined } },
): WatchRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.requestUnion = {
          case: 'createRequest',
          value: readWatchCreateRequest(
            reader,
            reader.end(),
            message.requestUnion.case === 'createRequest' ? message.requestUnion.value : undefined,
          ),
        };
        break;
      case 2:
        message.requestUnion = {
          case: 'cancelRequest',
          value: readWatchCancelRequest(
            reader,
            reader.end(),
            message.requestUnion.case === 'cancelRequest' ? message.requestUnion.value : undefined,
          ),
        };
        break;
      case 3:
        message.requestUnion = {
          case: 'progressRequest',
          value: readWatchProgressRequest(
            reader,
            reader.end(),
            message.requestUnion.case === 'progressRequest'
              ? message.requestUnion.value
              : undefined,
          ),
        };
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface WatchCreateRequest {
  key: Uint8Array;
  rangeEnd: Uint8Array;
  startRevision: number;
  progressNotify: boolean;
  filters: number[];
  prevKv: boolean;
  watchId: bigint;
  fragment: boolean;
}

export interface WatchCreateRequestInit {
  readonly key?: Uint8Array | undefined;
  readonly rangeEnd?: Uint8Array | undefined;
  readonly startRevision?: number | undefined;
  readonly progressNotify?: boolean | undefined;
  readonly filters?: readonly number[] | undefined;
  readonly prevKv?: boolean | undefined;
  readonly watchId?: bigint | undefined;
  readonly fragment?: boolean | undefined;
}

export const WatchCreateRequest: MessageCodec<WatchCreateRequestInit, WatchCreateRequest> =
  messageCodec('etcdserverpb.WatchCreateRequest', {
    write: writeWatchCreateRequest,
    read: readWatchCreateRequest,
  });

export function writeWatchCreateRequest(
  writer: MessageWriter,
  message: WatchCreateRequestInit,
): void {
  writer.bool(8, message.fragment);
  writer.bigInt64(7, message.watchId);
  writer.bool(6, message.prevKv);
  writer.uint64s(5, message.filters);
  writer.bool(4, message.progressNotify);
  writer.int64(3, message.startRevision);
  writer.bytes(2, message.rangeEnd);
  writer.bytes(1, message.key);
}

export function readWatchCreateRequest(
  reader: MessageReader,
  end: number,
  message: WatchCreateRequest = {
    key: EMPTY,
    rangeEnd: EMPTY,
    startRevision: 0,
    progressNotify: false,
    filters: [],
    prevKv: false,
    watchId: 0n,
    fragment: false,
  },
): WatchCreateRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.key = reader.bytes();
        break;
      case 2:
        message.rangeEnd = reader.bytes();
        break;
      case 3:
        message.startRevision = reader.int64();
        break;
      case 4:
        message.progressNotify = reader.bool();
        break;
      case 5:
        reader.uint64s(message.filters);
        break;
      case 6:
        message.prevKv = reader.bool();
        break;
      case 7:
        message.watchId = reader.bigInt64();
        break;
      case 8:
        message.fragment = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface WatchCancelRequest {
  watchId: bigint;
}

export interface WatchCancelRequestInit {
  readonly watchId?: bigint | undefined;
}

export const WatchCancelRequest: MessageCodec<WatchCancelRequestInit, WatchCancelRequest> =
  messageCodec('etcdserverpb.WatchCancelRequest', {
    write: writeWatchCancelRequest,
    read: readWatchCancelRequest,
  });

export function writeWatchCancelRequest(
  writer: MessageWriter,
  message: WatchCancelRequestInit,
): void {
  writer.bigInt64(1, message.watchId);
}

export function readWatchCancelRequest(
  reader: MessageReader,
  end: number,
  message: WatchCancelRequest = { watchId: 0n },
): WatchCancelRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.watchId = reader.bigInt64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface WatchProgressRequest {}

export interface WatchProgressRequestInit {}

export const WatchProgressRequest: MessageCodec<WatchProgressRequestInit, WatchProgressRequest> =
  messageCodec('etcdserverpb.WatchProgressRequest', {
    write: writeWatchProgressRequest,
    read: readWatchProgressRequest,
  });

export function writeWatchProgressRequest(): void {}

export function readWatchProgressRequest(
  reader: MessageReader,
  end: number,
  message: WatchProgressRequest = {},
): WatchProgressRequest {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface WatchResponse {
  header: ResponseHeader | undefined;
  watchId: bigint;
  created: boolean;
  canceled: boolean;
  compactRevision: number;
  cancelReason: string;
  fragment: boolean;
  events: Event[];
}

export interface WatchResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly watchId?: bigint | undefined;
  readonly created?: boolean | undefined;
  readonly canceled?: boolean | undefined;
  readonly compactRevision?: number | undefined;
  readonly cancelReason?: string | undefined;
  readonly fragment?: boolean | undefined;
  readonly events?: readonly EventInit[] | undefined;
}

export const WatchResponse: MessageCodec<WatchResponseInit, WatchResponse> = messageCodec(
  'etcdserverpb.WatchResponse',
  { write: writeWatchResponse, read: readWatchResponse },
);

export function writeWatchResponse(writer: MessageWriter, message: WatchResponseInit): void {
  writer.messages(11, message.events, writeEvent);
  writer.bool(7, message.fragment);
  writer.string(6, message.cancelReason);
  writer.int64(5, message.compactRevision);
  writer.bool(4, message.canceled);
  writer.bool(3, message.created);
  writer.bigInt64(2, message.watchId);
  writer.message(1, message.header, writeResponseHeader);
}

export function readWatchResponse(
  reader: MessageReader,
  end: number,
  message: WatchResponse = {
    header: undefined,
    watchId: 0n,
    created: false,
    canceled: false,
    compactRevision: 0,
    cancelReason: '',
    fragment: false,
    events: [],
  },
): WatchResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.watchId = reader.bigInt64();
        break;
      case 3:
        message.created = reader.bool();
        break;
      case 4:
        message.canceled = reader.bool();
        break;
      case 5:
        message.compactRevision = reader.int64();
        break;
      case 6:
        message.cancelReason = reader.string();
        break;
      case 7:
        message.fragment = reader.bool();
        break;
      case 11:
        message.events.push(readEvent(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface LeaseGrantRequest {
  TTL: number;
  ID: bigint;
}

export interface LeaseGrantRequestInit {
  readonly TTL?: number | undefined;
  readonly ID?: bigint | undefined;
}

export const LeaseGrantRequest: MessageCodec<LeaseGrantRequestInit, LeaseGrantRequest> =
  messageCodec('etcdserverpb.LeaseGrantRequest', {
    write: writeLeaseGrantRequest,
    read: readLeaseGrantRequest,
  });

export function writeLeaseGrantRequest(
  writer: MessageWriter,
  message: LeaseGrantRequestInit,
): void {
  writer.bigInt64(2, message.ID);
  writer.int64(1, message.TTL);
}

export function readLeaseGrantRequest(
  reader: MessageReader,
  end: number,
  message: LeaseGrantRequest = { TTL: 0, ID: 0n },
): LeaseGrantRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.TTL = reader.int64();
        break;
      case 2:
        message.ID = reader.bigInt64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface LeaseGrantResponse {
  header: ResponseHeader | undefined;
  ID: bigint;
  TTL: number;
}

export interface LeaseGrantResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly ID?: bigint | undefined;
  readonly TTL?: number | undefined;
}

export const LeaseGrantResponse: MessageCodec<LeaseGrantResponseInit, LeaseGrantResponse> =
  messageCodec('etcdserverpb.LeaseGrantResponse', {
    write: writeLeaseGrantResponse,
    read: readLeaseGrantResponse,
  });

export function writeLeaseGrantResponse(
  writer: MessageWriter,
  message: LeaseGrantResponseInit,
): void {
  writer.int64(3, message.TTL);
  writer.bigInt64(2, message.ID);
  writer.message(1, message.header, writeResponseHeader);
}

export function readLeaseGrantResponse(
  reader: MessageReader,
  end: number,
  message: LeaseGrantResponse = { header: undefined, ID: 0n, TTL: 0 },
): LeaseGrantResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.ID = reader.bigInt64();
        break;
      case 3:
        message.TTL = reader.int64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface LeaseRevokeRequest {
  ID: bigint;
}

export interface LeaseRevokeRequestInit {
  readonly ID?: bigint | undefined;
}

export const LeaseRevokeRequest: MessageCodec<LeaseRevokeRequestInit, LeaseRevokeRequest> =
  messageCodec('etcdserverpb.LeaseRevokeRequest', {
    write: writeLeaseRevokeRequest,
    read: readLeaseRevokeRequest,
  });

export function writeLeaseRevokeRequest(
  writer: MessageWriter,
  message: LeaseRevokeRequestInit,
): void {
  writer.bigInt64(1, message.ID);
}

export function readLeaseRevokeRequest(
  reader: MessageReader,
  end: number,
  message: LeaseRevokeRequest = { ID: 0n },
): LeaseRevokeRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.ID = reader.bigInt64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface LeaseRevokeResponse {
  header: ResponseHeader | undefined;
}

export interface LeaseRevokeResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
}

export const LeaseRevokeResponse: MessageCodec<LeaseRevokeResponseInit, LeaseRevokeResponse> =
  messageCodec('etcdserverpb.LeaseRevokeResponse', {
    write: writeLeaseRevokeResponse,
    read: readLeaseRevokeResponse,
  });

export function writeLeaseRevokeResponse(
  writer: MessageWriter,
  message: LeaseRevokeResponseInit,
): void {
  writer.message(1, message.header, writeResponseHeader);
}

export function readLeaseRevokeResponse(
  reader: MessageReader,
  end: number,
  message: LeaseRevokeResponse = { header: undefined },
): LeaseRevokeResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface LeaseKeepAliveRequest {
  ID: bigint;
}

export interface LeaseKeepAliveRequestInit {
  readonly ID?: bigint | undefined;
}

export const LeaseKeepAliveRequest: MessageCodec<LeaseKeepAliveRequestInit, LeaseKeepAliveRequest> =
  messageCodec('etcdserverpb.LeaseKeepAliveRequest', {
    write: writeLeaseKeepAliveRequest,
    read: readLeaseKeepAliveRequest,
  });

export function writeLeaseKeepAliveRequest(
  writer: MessageWriter,
  message: LeaseKeepAliveRequestInit,
): void {
  writer.bigInt64(1, message.ID);
}

export function readLeaseKeepAliveRequest(
  reader: MessageReader,
  end: number,
  message: LeaseKeepAliveRequest = { ID: 0n },
): LeaseKeepAliveRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.ID = reader.bigInt64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface LeaseKeepAliveResponse {
  header: ResponseHeader | undefined;
  ID: bigint;
  TTL: number;
}

export interface LeaseKeepAliveResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly ID?: bigint | undefined;
  readonly TTL?: number | undefined;
}

export const LeaseKeepAliveResponse: MessageCodec<
  LeaseKeepAliveResponseInit,
  LeaseKeepAliveResponse
> = messageCodec('etcdserverpb.LeaseKeepAliveResponse', {
  write: writeLeaseKeepAliveResponse,
  read: readLeaseKeepAliveResponse,
});

export function writeLeaseKeepAliveResponse(
  writer: MessageWriter,
  message: LeaseKeepAliveResponseInit,
): void {
  writer.int64(3, message.TTL);
  writer.bigInt64(2, message.ID);
  writer.message(1, message.header, writeResponseHeader);
}

export function readLeaseKeepAliveResponse(
  reader: MessageReader,
  end: number,
  message: LeaseKeepAliveResponse = { header: undefined, ID: 0n, TTL: 0 },
): LeaseKeepAliveResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.ID = reader.bigInt64();
        break;
      case 3:
        message.TTL = reader.int64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface LeaseTimeToLiveRequest {
  ID: bigint;
  keys: boolean;
}

export interface LeaseTimeToLiveRequestInit {
  readonly ID?: bigint | undefined;
  readonly keys?: boolean | undefined;
}

export const LeaseTimeToLiveRequest: MessageCodec<
  LeaseTimeToLiveRequestInit,
  LeaseTimeToLiveRequest
> = messageCodec('etcdserverpb.LeaseTimeToLiveRequest', {
  write: writeLeaseTimeToLiveRequest,
  read: readLeaseTimeToLiveRequest,
});

export function writeLeaseTimeToLiveRequest(
  writer: MessageWriter,
  message: LeaseTimeToLiveRequestInit,
): void {
  writer.bool(2, message.keys);
  writer.bigInt64(1, message.ID);
}

export function readLeaseTimeToLiveRequest(
  reader: MessageReader,
  end: number,
  message: LeaseTimeToLiveRequest = { ID: 0n, keys: false },
): LeaseTimeToLiveRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.ID = reader.bigInt64();
        break;
      case 2:
        message.keys = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface LeaseTimeToLiveResponse {
  header: ResponseHeader | undefined;
  ID: bigint;
  TTL: number;
  grantedTTL: number;
  keys: Uint8Array[];
}

export interface LeaseTimeToLiveResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly ID?: bigint | undefined;
  readonly TTL?: number | undefined;
  readonly grantedTTL?: number | undefined;
  readonly keys?: readonly Uint8Array[] | undefined;
}

export const LeaseTimeToLiveResponse: MessageCodec<
  LeaseTimeToLiveResponseInit,
  LeaseTimeToLiveResponse
> = messageCodec('etcdserverpb.LeaseTimeToLiveResponse', {
  write: writeLeaseTimeToLiveResponse,
  read: readLeaseTimeToLiveResponse,
});

export function writeLeaseTimeToLiveResponse(
  writer: MessageWriter,
  message: LeaseTimeToLiveResponseInit,
): void {
  writer.bytesList(5, message.keys);
  writer.int64(4, message.grantedTTL);
  writer.int64(3, message.TTL);
  writer.bigInt64(2, message.ID);
  writer.message(1, message.header, writeResponseHeader);
}

export function readLeaseTimeToLiveResponse(
  reader: MessageReader,
  end: number,
  message: LeaseTimeToLiveResponse = { header: undefined, ID: 0n, TTL: 0, grantedTTL: 0, keys: [] },
): LeaseTimeToLiveResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.ID = reader.bigInt64();
        break;
      case 3:
        message.TTL = reader.int64();
        break;
      case 4:
        message.grantedTTL = reader.int64();
        break;
      case 5:
        reader.bytesList(message.keys);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface LeaseLeasesRequest {}

export interface LeaseLeasesRequestInit {}

export const LeaseLeasesRequest: MessageCodec<LeaseLeasesRequestInit, LeaseLeasesRequest> =
  messageCodec('etcdserverpb.LeaseLeasesRequest', {
    write: writeLeaseLeasesRequest,
    read: readLeaseLeasesRequest,
  });

export function writeLeaseLeasesRequest(): void {}

export function readLeaseLeasesRequest(
  reader: MessageReader,
  end: number,
  message: LeaseLeasesRequest = {},
): LeaseLeasesRequest {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface LeaseStatus {
  ID: bigint;
}

export interface LeaseStatusInit {
  readonly ID?: bigint | undefined;
}

export const LeaseStatus: MessageCodec<LeaseStatusInit, LeaseStatus> = messageCodec(
  'etcdserverpb.LeaseStatus',
  { write: writeLeaseStatus, read: readLeaseStatus },
);

export function writeLeaseStatus(writer: MessageWriter, message: LeaseStatusInit): void {
  writer.bigInt64(1, message.ID);
}

export function readLeaseStatus(
  reader: MessageReader,
  end: number,
  message: LeaseStatus = { ID: 0n },
): LeaseStatus {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.ID = reader.bigInt64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface LeaseLeasesResponse {
  header: ResponseHeader | undefined;
  leases: LeaseStatus[];
}

export interface LeaseLeasesResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly leases?: readonly LeaseStatusInit[] | undefined;
}

export const LeaseLeasesResponse: MessageCodec<LeaseLeasesResponseInit, LeaseLeasesResponse> =
  messageCodec('etcdserverpb.LeaseLeasesResponse', {
    write: writeLeaseLeasesResponse,
    read: readLeaseLeasesResponse,
  });

export function writeLeaseLeasesResponse(
  writer: MessageWriter,
  message: LeaseLeasesResponseInit,
): void {
  writer.messages(2, message.leases, writeLeaseStatus);
  writer.message(1, message.header, writeResponseHeader);
}

export function readLeaseLeasesResponse(
  reader: MessageReader,
  end: number,
  message: LeaseLeasesResponse = { header: undefined, leases: [] },
): LeaseLeasesResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.leases.push(readLeaseStatus(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface Member {
  ID: bigint;
  name: string;
  peerURLs: string[];
  clientURLs: string[];
}

export interface MemberInit {
  readonly ID?: bigint | undefined;
  readonly name?: string | undefined;
  readonly peerURLs?: readonly string[] | undefined;
  readonly clientURLs?: readonly string[] | undefined;
}

export const Member: MessageCodec<MemberInit, Member> = messageCodec('etcdserverpb.Member', {
  write: writeMember,
  read: readMember,
});

export function writeMember(writer: MessageWriter, message: MemberInit): void {
  writer.stringList(4, message.clientURLs);
  writer.stringList(3, message.peerURLs);
  writer.string(2, message.name);
  writer.bigUint64(1, message.ID);
}

export function readMember(
  reader: MessageReader,
  end: number,
  message: Member = { ID: 0n, name: '', peerURLs: [], clientURLs: [] },
): Member {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.ID = reader.bigUint64();
        break;
      case 2:
        message.name = reader.string();
        break;
      case 3:
        reader.stringList(message.peerURLs);
        break;
      case 4:
        reader.stringList(message.clientURLs);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface MemberListRequest {}

export interface MemberListRequestInit {}

export const MemberListRequest: MessageCodec<MemberListRequestInit, MemberListRequest> =
  messageCodec('etcdserverpb.MemberListRequest', {
    write: writeMemberListRequest,
    read: readMemberListRequest,
  });

export function writeMemberListRequest(): void {}

export function readMemberListRequest(
  reader: MessageReader,
  end: number,
  message: MemberListRequest = {},
): MemberListRequest {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface MemberListResponse {
  header: ResponseHeader | undefined;
  members: Member[];
}

export interface MemberListResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly members?: readonly MemberInit[] | undefined;
}

export const MemberListResponse: MessageCodec<MemberListResponseInit, MemberListResponse> =
  messageCodec('etcdserverpb.MemberListResponse', {
    write: writeMemberListResponse,
    read: readMemberListResponse,
  });

export function writeMemberListResponse(
  writer: MessageWriter,
  message: MemberListResponseInit,
): void {
  writer.messages(2, message.members, writeMember);
  writer.message(1, message.header, writeResponseHeader);
}

export function readMemberListResponse(
  reader: MessageReader,
  end: number,
  message: MemberListResponse = { header: undefined, members: [] },
): MemberListResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.members.push(readMember(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AlarmRequest {
  action: AlarmRequest_AlarmAction;
  alarm: AlarmType;
}

export interface AlarmRequestInit {
  readonly action?: AlarmRequest_AlarmAction | undefined;
  readonly alarm?: AlarmType | undefined;
}

export const AlarmRequest: MessageCodec<AlarmRequestInit, AlarmRequest> = messageCodec(
  'etcdserverpb.AlarmRequest',
  { write: writeAlarmRequest, read: readAlarmRequest },
);

export function writeAlarmRequest(writer: MessageWriter, message: AlarmRequestInit): void {
  writer.uint32(3, message.alarm);
  writer.uint32(1, message.action);
}

export function readAlarmRequest(
  reader: MessageReader,
  end: number,
  message: AlarmRequest = { action: 0, alarm: 0 },
): AlarmRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.action = reader.uint32() as AlarmRequest_AlarmAction;
        break;
      case 3:
        message.alarm = reader.uint32() as AlarmType;
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AlarmMember {
  memberID: bigint;
  alarm: AlarmType;
}

export interface AlarmMemberInit {
  readonly memberID?: bigint | undefined;
  readonly alarm?: AlarmType | undefined;
}

export const AlarmMember: MessageCodec<AlarmMemberInit, AlarmMember> = messageCodec(
  'etcdserverpb.AlarmMember',
  { write: writeAlarmMember, read: readAlarmMember },
);

export function writeAlarmMember(writer: MessageWriter, message: AlarmMemberInit): void {
  writer.uint32(2, message.alarm);
  writer.bigUint64(1, message.memberID);
}

export function readAlarmMember(
  reader: MessageReader,
  end: number,
  message: AlarmMember = { memberID: 0n, alarm: 0 },
): AlarmMember {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.memberID = reader.bigUint64();
        break;
      case 2:
        message.alarm = reader.uint32() as AlarmType;
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AlarmResponse {
  header: ResponseHeader | undefined;
  alarms: AlarmMember[];
}

export interface AlarmResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly alarms?: readonly AlarmMemberInit[] | undefined;
}

export const AlarmResponse: MessageCodec<AlarmResponseInit, AlarmResponse> = messageCodec(
  'etcdserverpb.AlarmResponse',
  { write: writeAlarmResponse, read: readAlarmResponse },
);

export function writeAlarmResponse(writer: MessageWriter, message: AlarmResponseInit): void {
  writer.messages(2, message.alarms, writeAlarmMember);
  writer.message(1, message.header, writeResponseHeader);
}

export function readAlarmResponse(
  reader: MessageReader,
  end: number,
  message: AlarmResponse = { header: undefined, alarms: [] },
): AlarmResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.alarms.push(readAlarmMember(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface StatusRequest {}

export interface StatusRequestInit {}

export const StatusRequest: MessageCodec<StatusRequestInit, StatusRequest> = messageCodec(
  'etcdserverpb.StatusRequest',
  { write: writeStatusRequest, read: readStatusRequest },
);

export function writeStatusRequest(): void {}

export function readStatusRequest(
  reader: MessageReader,
  end: number,
  message: StatusRequest = {},
): StatusRequest {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface StatusResponse {
  header: ResponseHeader | undefined;
  version: string;
  dbSize: number;
  leader: bigint;
  raftIndex: number;
  raftTerm: number;
  raftAppliedIndex: number;
  errors: string[];
  dbSizeInUse: number;
  storageVersion: string;
  dbSizeQuota: number;
  downgradeInfo: DowngradeInfo | undefined;
}

export interface StatusResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly version?: string | undefined;
  readonly dbSize?: number | undefined;
  readonly leader?: bigint | undefined;
  readonly raftIndex?: number | undefined;
  readonly raftTerm?: number | undefined;
  readonly raftAppliedIndex?: number | undefined;
  readonly errors?: readonly string[] | undefined;
  readonly dbSizeInUse?: number | undefined;
  readonly storageVersion?: string | undefined;
  readonly dbSizeQuota?: number | undefined;
  readonly downgradeInfo?: DowngradeInfoInit | undefined;
}

export const StatusResponse: MessageCodec<StatusResponseInit, StatusResponse> = messageCodec(
  'etcdserverpb.StatusResponse',
  { write: writeStatusResponse, read: readStatusResponse },
);

export function writeStatusResponse(writer: MessageWriter, message: StatusResponseInit): void {
  writer.message(13, message.downgradeInfo, writeDowngradeInfo);
  writer.int64(12, message.dbSizeQuota);
  writer.string(11, message.storageVersion);
  writer.int64(9, message.dbSizeInUse);
  writer.stringList(8, message.errors);
  writer.uint64(7, message.raftAppliedIndex);
  writer.uint64(6, message.raftTerm);
  writer.uint64(5, message.raftIndex);
  writer.bigUint64(4, message.leader);
  writer.int64(3, message.dbSize);
  writer.string(2, message.version);
  writer.message(1, message.header, writeResponseHeader);
}

export function readStatusResponse(
  reader: MessageReader,
  end: number,
  message: StatusResponse = {
    header: undefined,
    version: '',
    dbSize: 0,
    leader: 0n,
    raftIndex: 0,
    raftTerm: 0,
    raftAppliedIndex: 0,
    errors: [],
    dbSizeInUse: 0,
    storageVersion: '',
    dbSizeQuota: 0,
    downgradeInfo: undefined,
  },
): StatusResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.version = reader.string();
        break;
      case 3:
        message.dbSize = reader.int64();
        break;
      case 4:
        message.leader = reader.bigUint64();
        break;
      case 5:
        message.raftIndex = reader.uint64();
        break;
      case 6:
        message.raftTerm = reader.uint64();
        break;
      case 7:
        message.raftAppliedIndex = reader.uint64();
        break;
      case 8:
        reader.stringList(message.errors);
        break;
      case 9:
        message.dbSizeInUse = reader.int64();
        break;
      case 11:
        message.storageVersion = reader.string();
        break;
      case 12:
        message.dbSizeQuota = reader.int64();
        break;
      case 13:
        message.downgradeInfo = readDowngradeInfo(reader, reader.end(), message.downgradeInfo);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface DowngradeInfo {}

export interface DowngradeInfoInit {}

export const DowngradeInfo: MessageCodec<DowngradeInfoInit, DowngradeInfo> = messageCodec(
  'etcdserverpb.DowngradeInfo',
  { write: writeDowngradeInfo, read: readDowngradeInfo },
);

export function writeDowngradeInfo(): void {}

export function readDowngradeInfo(
  reader: MessageReader,
  end: number,
  message: DowngradeInfo = {},
): DowngradeInfo {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface DefragmentRequest {}

export interface DefragmentRequestInit {}

export const DefragmentRequest: MessageCodec<DefragmentRequestInit, DefragmentRequest> =
  messageCodec('etcdserverpb.DefragmentRequest', {
    write: writeDefragmentRequest,
    read: readDefragmentRequest,
  });

export function writeDefragmentRequest(): void {}

export function readDefragmentRequest(
  reader: MessageReader,
  end: number,
  message: DefragmentRequest = {},
): DefragmentRequest {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface DefragmentResponse {
  header: ResponseHeader | undefined;
}

export interface DefragmentResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
}

export const DefragmentResponse: MessageCodec<DefragmentResponseInit, DefragmentResponse> =
  messageCodec('etcdserverpb.DefragmentResponse', {
    write: writeDefragmentResponse,
    read: readDefragmentResponse,
  });

export function writeDefragmentResponse(
  writer: MessageWriter,
  message: DefragmentResponseInit,
): void {
  writer.message(1, message.header, writeResponseHeader);
}

export function readDefragmentResponse(
  reader: MessageReader,
  end: number,
  message: DefragmentResponse = { header: undefined },
): DefragmentResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface SnapshotRequest {}

export interface SnapshotRequestInit {}

export const SnapshotRequest: MessageCodec<SnapshotRequestInit, SnapshotRequest> = messageCodec(
  'etcdserverpb.SnapshotRequest',
  { write: writeSnapshotRequest, read: readSnapshotRequest },
);

export function writeSnapshotRequest(): void {}

export function readSnapshotRequest(
  reader: MessageReader,
  end: number,
  message: SnapshotRequest = {},
): SnapshotRequest {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface SnapshotResponse {
  header: ResponseHeader | undefined;
  /** After this blob, without the hash at the end. */
  remainingBytes: number;
  blob: Uint8Array;
}

export interface SnapshotResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly remainingBytes?: number | undefined;
  readonly blob?: Uint8Array | undefined;
}

export const SnapshotResponse: MessageCodec<SnapshotResponseInit, SnapshotResponse> = messageCodec(
  'etcdserverpb.SnapshotResponse',
  { write: writeSnapshotResponse, read: readSnapshotResponse },
);

export function writeSnapshotResponse(writer: MessageWriter, message: SnapshotResponseInit): void {
  writer.bytes(3, message.blob);
  writer.uint64(2, message.remainingBytes);
  writer.message(1, message.header, writeResponseHeader);
}

export function readSnapshotResponse(
  reader: MessageReader,
  end: number,
  message: SnapshotResponse = { header: undefined, remainingBytes: 0, blob: EMPTY },
): SnapshotResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.remainingBytes = reader.uint64();
        break;
      case 3:
        message.blob = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthStatusRequest {}

export interface AuthStatusRequestInit {}

export const AuthStatusRequest: MessageCodec<AuthStatusRequestInit, AuthStatusRequest> =
  messageCodec('etcdserverpb.AuthStatusRequest', {
    write: writeAuthStatusRequest,
    read: readAuthStatusRequest,
  });

export function writeAuthStatusRequest(): void {}

export function readAuthStatusRequest(
  reader: MessageReader,
  end: number,
  message: AuthStatusRequest = {},
): AuthStatusRequest {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface AuthStatusResponse {
  header: ResponseHeader | undefined;
  enabled: boolean;
}

export interface AuthStatusResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly enabled?: boolean | undefined;
}

export const AuthStatusResponse: MessageCodec<AuthStatusResponseInit, AuthStatusResponse> =
  messageCodec('etcdserverpb.AuthStatusResponse', {
    write: writeAuthStatusResponse,
    read: readAuthStatusResponse,
  });

export function writeAuthStatusResponse(
  writer: MessageWriter,
  message: AuthStatusResponseInit,
): void {
  writer.bool(2, message.enabled);
  writer.message(1, message.header, writeResponseHeader);
}

export function readAuthStatusResponse(
  reader: MessageReader,
  end: number,
  message: AuthStatusResponse = { header: undefined, enabled: false },
): AuthStatusResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.enabled = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthenticateRequest {
  name: string;
  password: string;
}

export interface AuthenticateRequestInit {
  readonly name?: string | undefined;
  readonly password?: string | undefined;
}

export const AuthenticateRequest: MessageCodec<AuthenticateRequestInit, AuthenticateRequest> =
  messageCodec('etcdserverpb.AuthenticateRequest', {
    write: writeAuthenticateRequest,
    read: readAuthenticateRequest,
  });

export function writeAuthenticateRequest(
  writer: MessageWriter,
  message: AuthenticateRequestInit,
): void {
  writer.string(2, message.password);
  writer.string(1, message.name);
}

export function readAuthenticateRequest(
  reader: MessageReader,
  end: number,
  message: AuthenticateRequest = { name: '', password: '' },
): AuthenticateRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        message.password = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthenticateResponse {
  header: ResponseHeader | undefined;
  token: string;
}

export interface AuthenticateResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly token?: string | undefined;
}

export const AuthenticateResponse: MessageCodec<AuthenticateResponseInit, AuthenticateResponse> =
  messageCodec('etcdserverpb.AuthenticateResponse', {
    write: writeAuthenticateResponse,
    read: readAuthenticateResponse,
  });

export function writeAuthenticateResponse(
  writer: MessageWriter,
  message: AuthenticateResponseInit,
): void {
  writer.string(2, message.token);
  writer.message(1, message.header, writeResponseHeader);
}

export function readAuthenticateResponse(
  reader: MessageReader,
  end: number,
  message: AuthenticateResponse = { header: undefined, token: '' },
): AuthenticateResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.token = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export const RPC_PROTO: ProtoFile = {
  descriptor:
    'Cg5ldGNkL3JwYy5wcm90bxIMZXRjZHNlcnZlcnBiGg9ldGNkL212Y2MucHJvdG8ijQEKDlJlc3BvbnNlSGVhZGVyEiEKCmNsdXN0ZXJfaWQYASABKARCAjABUgljbHVzdGVySWQSHwoJbWVtYmVyX2lkGAIgASgEQgIwAVIIbWVtYmVySWQSGgoIcmV2aXNpb24YAyABKANSCHJldmlzaW9uEhsKCXJhZnRfdGVybRgEIAEoBFIIcmFmdFRlcm0ihAUKDFJhbmdlUmVxdWVzdBIQCgNrZXkYASABKAxSA2tleRIbCglyYW5nZV9lbmQYAiABKAxSCHJhbmdlRW5kEhQKBWxpbWl0GAMgASgDUgVsaW1pdBIaCghyZXZpc2lvbhgEIAEoA1IIcmV2aXNpb24SQwoKc29ydF9vcmRlchgFIAEoDjIkLmV0Y2RzZXJ2ZXJwYi5SYW5nZVJlcXVlc3QuU29ydE9yZGVyUglzb3J0T3JkZXISRgoLc29ydF90YXJnZXQYBiABKA4yJS5ldGNkc2VydmVycGIuUmFuZ2VSZXF1ZXN0LlNvcnRUYXJnZXRSCnNvcnRUYXJnZXQSIgoMc2VyaWFsaXphYmxlGAcgASgIUgxzZXJpYWxpemFibGUSGwoJa2V5c19vbmx5GAggASgIUghrZXlzT25seRIdCgpjb3VudF9vbmx5GAkgASgIUgljb3VudE9ubHkSKAoQbWluX21vZF9yZXZpc2lvbhgKIAEoA1IObWluTW9kUmV2aXNpb24SKAoQbWF4X21vZF9yZXZpc2lvbhgLIAEoA1IObWF4TW9kUmV2aXNpb24SLgoTbWluX2NyZWF0ZV9yZXZpc2lvbhgMIAEoA1IRbWluQ3JlYXRlUmV2aXNpb24SLgoTbWF4X2NyZWF0ZV9yZXZpc2lvbhgNIAEoA1IRbWF4Q3JlYXRlUmV2aXNpb24iLgoJU29ydE9yZGVyEggKBE5PTkUQABIKCgZBU0NFTkQQARILCgdERVNDRU5EEAIiQgoKU29ydFRhcmdldBIHCgNLRVkQABILCgdWRVJTSU9OEAESCgoGQ1JFQVRFEAISBwoDTU9EEAMSCQoFVkFMVUUQBCKTAQoNUmFuZ2VSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIiCgNrdnMYAiADKAsyEC5tdmNjcGIuS2V5VmFsdWVSA2t2cxISCgRtb3JlGAMgASgIUgRtb3JlEhQKBWNvdW50GAQgASgDUgVjb3VudCJZChNSYW5nZVN0cmVhbVJlc3BvbnNlEkIKDnJhbmdlX3Jlc3BvbnNlGAEgASgLMhsuZXRjZHNlcnZlcnBiLlJhbmdlUmVzcG9uc2VSDXJhbmdlUmVzcG9uc2UirQEKClB1dFJlcXVlc3QSEAoDa2V5GAEgASgMUgNrZXkSFAoFdmFsdWUYAiABKAxSBXZhbHVlEhgKBWxlYXNlGAMgASgDQgIwAVIFbGVhc2USFwoHcHJldl9rdhgEIAEoCFIGcHJldkt2EiEKDGlnbm9yZV92YWx1ZRgFIAEoCFILaWdub3JlVmFsdWUSIQoMaWdub3JlX2xlYXNlGAYgASgIUgtpZ25vcmVMZWFzZSJuCgtQdXRSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIpCgdwcmV2X2t2GAIgASgLMhAubXZjY3BiLktleVZhbHVlUgZwcmV2S3YiXAoSRGVsZXRlUmFuZ2VSZXF1ZXN0EhAKA2tleRgBIAEoDFIDa2V5EhsKCXJhbmdlX2VuZBgCIAEoDFIIcmFuZ2VFbmQSFwoHcHJldl9rdhgDIAEoCFIGcHJldkt2IpIBChNEZWxldGVSYW5nZVJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEhgKB2RlbGV0ZWQYAiABKANSB2RlbGV0ZWQSKwoIcHJldl9rdnMYAyADKAsyEC5tdmNjcGIuS2V5VmFsdWVSB3ByZXZLdnMiqQIKCVJlcXVlc3RPcBJBCg1yZXF1ZXN0X3JhbmdlGAEgASgLMhouZXRjZHNlcnZlcnBiLlJhbmdlUmVxdWVzdEgAUgxyZXF1ZXN0UmFuZ2USOwoLcmVxdWVzdF9wdXQYAiABKAsyGC5ldGNkc2VydmVycGIuUHV0UmVxdWVzdEgAUgpyZXF1ZXN0UHV0ElQKFHJlcXVlc3RfZGVsZXRlX3JhbmdlGAMgASgLMiAuZXRjZHNlcnZlcnBiLkRlbGV0ZVJhbmdlUmVxdWVzdEgAUhJyZXF1ZXN0RGVsZXRlUmFuZ2USOwoLcmVxdWVzdF90eG4YBCABKAsyGC5ldGNkc2VydmVycGIuVHhuUmVxdWVzdEgAUgpyZXF1ZXN0VHhuQgkKB3JlcXVlc3QitwIKClJlc3BvbnNlT3ASRAoOcmVzcG9uc2VfcmFuZ2UYASABKAsyGy5ldGNkc2VydmVycGIuUmFuZ2VSZXNwb25zZUgAUg1yZXNwb25zZVJhbmdlEj4KDHJlc3BvbnNlX3B1dBgCIAEoCzIZLmV0Y2RzZXJ2ZXJwYi5QdXRSZXNwb25zZUgAUgtyZXNwb25zZVB1dBJXChVyZXNwb25zZV9kZWxldGVfcmFuZ2UYAyABKAsyIS5ldGNkc2VydmVycGIuRGVsZXRlUmFuZ2VSZXNwb25zZUgAUhNyZXNwb25zZURlbGV0ZVJhbmdlEj4KDHJlc3BvbnNlX3R4bhgEIAEoCzIZLmV0Y2RzZXJ2ZXJwYi5UeG5SZXNwb25zZUgAUgtyZXNwb25zZVR4bkIKCghyZXNwb25zZSLtAwoHQ29tcGFyZRI7CgZyZXN1bHQYASABKA4yIy5ldGNkc2VydmVycGIuQ29tcGFyZS5Db21wYXJlUmVzdWx0UgZyZXN1bHQSOwoGdGFyZ2V0GAIgASgOMiMuZXRjZHNlcnZlcnBiLkNvbXBhcmUuQ29tcGFyZVRhcmdldFIGdGFyZ2V0EhAKA2tleRgDIAEoDFIDa2V5EhoKB3ZlcnNpb24YBCABKANIAFIHdmVyc2lvbhIpCg9jcmVhdGVfcmV2aXNpb24YBSABKANIAFIOY3JlYXRlUmV2aXNpb24SIwoMbW9kX3JldmlzaW9uGAYgASgDSABSC21vZFJldmlzaW9uEhYKBXZhbHVlGAcgASgMSABSBXZhbHVlEhoKBWxlYXNlGAggASgDQgIwAUgAUgVsZWFzZRIbCglyYW5nZV9lbmQYQCABKAxSCHJhbmdlRW5kIkAKDUNvbXBhcmVSZXN1bHQSCQoFRVFVQUwQABILCgdHUkVBVEVSEAESCAoETEVTUxACEg0KCU5PVF9FUVVBTBADIkcKDUNvbXBhcmVUYXJnZXQSCwoHVkVSU0lPThAAEgoKBkNSRUFURRABEgcKA01PRBACEgkKBVZBTFVFEAMSCQoFTEVBU0UQBEIOCgx0YXJnZXRfdW5pb24iowEKClR4blJlcXVlc3QSLwoHY29tcGFyZRgBIAMoCzIVLmV0Y2RzZXJ2ZXJwYi5Db21wYXJlUgdjb21wYXJlEjEKB3N1Y2Nlc3MYAiADKAsyFy5ldGNkc2VydmVycGIuUmVxdWVzdE9wUgdzdWNjZXNzEjEKB2ZhaWx1cmUYAyADKAsyFy5ldGNkc2VydmVycGIuUmVxdWVzdE9wUgdmYWlsdXJlIpkBCgtUeG5SZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIcCglzdWNjZWVkZWQYAiABKAhSCXN1Y2NlZWRlZBI2CglyZXNwb25zZXMYAyADKAsyGC5ldGNkc2VydmVycGIuUmVzcG9uc2VPcFIJcmVzcG9uc2VzIksKEUNvbXBhY3Rpb25SZXF1ZXN0EhoKCHJldmlzaW9uGAEgASgDUghyZXZpc2lvbhIaCghwaHlzaWNhbBgCIAEoCFIIcGh5c2ljYWwiSgoSQ29tcGFjdGlvblJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyIoYCCgxXYXRjaFJlcXVlc3QSSQoOY3JlYXRlX3JlcXVlc3QYASABKAsyIC5ldGNkc2VydmVycGIuV2F0Y2hDcmVhdGVSZXF1ZXN0SABSDWNyZWF0ZVJlcXVlc3QSSQoOY2FuY2VsX3JlcXVlc3QYAiABKAsyIC5ldGNkc2VydmVycGIuV2F0Y2hDYW5jZWxSZXF1ZXN0SABSDWNhbmNlbFJlcXVlc3QSTwoQcHJvZ3Jlc3NfcmVxdWVzdBgDIAEoCzIiLmV0Y2RzZXJ2ZXJwYi5XYXRjaFByb2dyZXNzUmVxdWVzdEgAUg9wcm9ncmVzc1JlcXVlc3RCDwoNcmVxdWVzdF91bmlvbiLVAgoSV2F0Y2hDcmVhdGVSZXF1ZXN0EhAKA2tleRgBIAEoDFIDa2V5EhsKCXJhbmdlX2VuZBgCIAEoDFIIcmFuZ2VFbmQSJQoOc3RhcnRfcmV2aXNpb24YAyABKANSDXN0YXJ0UmV2aXNpb24SJwoPcHJvZ3Jlc3Nfbm90aWZ5GAQgASgIUg5wcm9ncmVzc05vdGlmeRJFCgdmaWx0ZXJzGAUgAygOMisuZXRjZHNlcnZlcnBiLldhdGNoQ3JlYXRlUmVxdWVzdC5GaWx0ZXJUeXBlUgdmaWx0ZXJzEhcKB3ByZXZfa3YYBiABKAhSBnByZXZLdhIdCgh3YXRjaF9pZBgHIAEoA0ICMAFSB3dhdGNoSWQSGgoIZnJhZ21lbnQYCCABKAhSCGZyYWdtZW50IiUKCkZpbHRlclR5cGUSCQoFTk9QVVQQABIMCghOT0RFTEVURRABIjMKEldhdGNoQ2FuY2VsUmVxdWVzdBIdCgh3YXRjaF9pZBgBIAEoA0ICMAFSB3dhdGNoSWQiFgoUV2F0Y2hQcm9ncmVzc1JlcXVlc3QirQIKDVdhdGNoUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISHQoId2F0Y2hfaWQYAiABKANCAjABUgd3YXRjaElkEhgKB2NyZWF0ZWQYAyABKAhSB2NyZWF0ZWQSGgoIY2FuY2VsZWQYBCABKAhSCGNhbmNlbGVkEikKEGNvbXBhY3RfcmV2aXNpb24YBSABKANSD2NvbXBhY3RSZXZpc2lvbhIjCg1jYW5jZWxfcmVhc29uGAYgASgJUgxjYW5jZWxSZWFzb24SGgoIZnJhZ21lbnQYByABKAhSCGZyYWdtZW50EiUKBmV2ZW50cxgLIAMoCzINLm12Y2NwYi5FdmVudFIGZXZlbnRzIjkKEUxlYXNlR3JhbnRSZXF1ZXN0EhAKA1RUTBgBIAEoA1IDVFRMEhIKAklEGAIgASgDQgIwAVICSUQicAoSTGVhc2VHcmFudFJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEhIKAklEGAIgASgDQgIwAVICSUQSEAoDVFRMGAMgASgDUgNUVEwiKAoSTGVhc2VSZXZva2VSZXF1ZXN0EhIKAklEGAEgASgDQgIwAVICSUQiSwoTTGVhc2VSZXZva2VSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlciIrChVMZWFzZUtlZXBBbGl2ZVJlcXVlc3QSEgoCSUQYASABKANCAjABUgJJRCJ0ChZMZWFzZUtlZXBBbGl2ZVJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEhIKAklEGAIgASgDQgIwAVICSUQSEAoDVFRMGAMgASgDUgNUVEwiQAoWTGVhc2VUaW1lVG9MaXZlUmVxdWVzdBISCgJJRBgBIAEoA0ICMAFSAklEEhIKBGtleXMYAiABKAhSBGtleXMiqQEKF0xlYXNlVGltZVRvTGl2ZVJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEhIKAklEGAIgASgDQgIwAVICSUQSEAoDVFRMGAMgASgDUgNUVEwSHgoKZ3JhbnRlZFRUTBgEIAEoA1IKZ3JhbnRlZFRUTBISCgRrZXlzGAUgAygMUgRrZXlzIhQKEkxlYXNlTGVhc2VzUmVxdWVzdCIhCgtMZWFzZVN0YXR1cxISCgJJRBgBIAEoA0ICMAFSAklEIn4KE0xlYXNlTGVhc2VzUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISMQoGbGVhc2VzGAIgAygLMhkuZXRjZHNlcnZlcnBiLkxlYXNlU3RhdHVzUgZsZWFzZXMibAoGTWVtYmVyEhIKAklEGAEgASgEQgIwAVICSUQSEgoEbmFtZRgCIAEoCVIEbmFtZRIaCghwZWVyVVJMcxgDIAMoCVIIcGVlclVSTHMSHgoKY2xpZW50VVJMcxgEIAMoCVIKY2xpZW50VVJMcyITChFNZW1iZXJMaXN0UmVxdWVzdCJ6ChJNZW1iZXJMaXN0UmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISLgoHbWVtYmVycxgCIAMoCzIULmV0Y2RzZXJ2ZXJwYi5NZW1iZXJSB21lbWJlcnMiswEKDEFsYXJtUmVxdWVzdBI+CgZhY3Rpb24YASABKA4yJi5ldGNkc2VydmVycGIuQWxhcm1SZXF1ZXN0LkFsYXJtQWN0aW9uUgZhY3Rpb24SLQoFYWxhcm0YAyABKA4yFy5ldGNkc2VydmVycGIuQWxhcm1UeXBlUgVhbGFybSI0CgtBbGFybUFjdGlvbhIHCgNHRVQQABIMCghBQ1RJVkFURRABEg4KCkRFQUNUSVZBVEUQAiJcCgtBbGFybU1lbWJlchIeCghtZW1iZXJJRBgBIAEoBEICMAFSCG1lbWJlcklEEi0KBWFsYXJtGAIgASgOMhcuZXRjZHNlcnZlcnBiLkFsYXJtVHlwZVIFYWxhcm0ieAoNQWxhcm1SZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIxCgZhbGFybXMYAiADKAsyGS5ldGNkc2VydmVycGIuQWxhcm1NZW1iZXJSBmFsYXJtcyIPCg1TdGF0dXNSZXF1ZXN0IsEDCg5TdGF0dXNSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIYCgd2ZXJzaW9uGAIgASgJUgd2ZXJzaW9uEhYKBmRiU2l6ZRgDIAEoA1IGZGJTaXplEhoKBmxlYWRlchgEIAEoBEICMAFSBmxlYWRlchIcCglyYWZ0SW5kZXgYBSABKARSCXJhZnRJbmRleBIaCghyYWZ0VGVybRgGIAEoBFIIcmFmdFRlcm0SKgoQcmFmdEFwcGxpZWRJbmRleBgHIAEoBFIQcmFmdEFwcGxpZWRJbmRleBIWCgZlcnJvcnMYCCADKAlSBmVycm9ycxIgCgtkYlNpemVJblVzZRgJIAEoA1ILZGJTaXplSW5Vc2USJgoOc3RvcmFnZVZlcnNpb24YCyABKAlSDnN0b3JhZ2VWZXJzaW9uEiAKC2RiU2l6ZVF1b3RhGAwgASgDUgtkYlNpemVRdW90YRJBCg1kb3duZ3JhZGVJbmZvGA0gASgLMhsuZXRjZHNlcnZlcnBiLkRvd25ncmFkZUluZm9SDWRvd25ncmFkZUluZm8iDwoNRG93bmdyYWRlSW5mbyITChFEZWZyYWdtZW50UmVxdWVzdCJKChJEZWZyYWdtZW50UmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXIiEQoPU25hcHNob3RSZXF1ZXN0IoUBChBTbmFwc2hvdFJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEicKD3JlbWFpbmluZ19ieXRlcxgCIAEoBFIOcmVtYWluaW5nQnl0ZXMSEgoEYmxvYhgDIAEoDFIEYmxvYiITChFBdXRoU3RhdHVzUmVxdWVzdCJkChJBdXRoU3RhdHVzUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISGAoHZW5hYmxlZBgCIAEoCFIHZW5hYmxlZCJFChNBdXRoZW50aWNhdGVSZXF1ZXN0EhIKBG5hbWUYASABKAlSBG5hbWUSGgoIcGFzc3dvcmQYAiABKAlSCHBhc3N3b3JkImIKFEF1dGhlbnRpY2F0ZVJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEhQKBXRva2VuGAIgASgJUgV0b2tlbiovCglBbGFybVR5cGUSCAoETk9ORRAAEgsKB05PU1BBQ0UQARILCgdDT1JSVVBUEAIysAMKAktWEkAKBVJhbmdlEhouZXRjZHNlcnZlcnBiLlJhbmdlUmVxdWVzdBobLmV0Y2RzZXJ2ZXJwYi5SYW5nZVJlc3BvbnNlEk4KC1JhbmdlU3RyZWFtEhouZXRjZHNlcnZlcnBiLlJhbmdlUmVxdWVzdBohLmV0Y2RzZXJ2ZXJwYi5SYW5nZVN0cmVhbVJlc3BvbnNlMAESOgoDUHV0EhguZXRjZHNlcnZlcnBiLlB1dFJlcXVlc3QaGS5ldGNkc2VydmVycGIuUHV0UmVzcG9uc2USUgoLRGVsZXRlUmFuZ2USIC5ldGNkc2VydmVycGIuRGVsZXRlUmFuZ2VSZXF1ZXN0GiEuZXRjZHNlcnZlcnBiLkRlbGV0ZVJhbmdlUmVzcG9uc2USOgoDVHhuEhguZXRjZHNlcnZlcnBiLlR4blJlcXVlc3QaGS5ldGNkc2VydmVycGIuVHhuUmVzcG9uc2USTAoHQ29tcGFjdBIfLmV0Y2RzZXJ2ZXJwYi5Db21wYWN0aW9uUmVxdWVzdBogLmV0Y2RzZXJ2ZXJwYi5Db21wYWN0aW9uUmVzcG9uc2UyTQoFV2F0Y2gSRAoFV2F0Y2gSGi5ldGNkc2VydmVycGIuV2F0Y2hSZXF1ZXN0GhsuZXRjZHNlcnZlcnBiLldhdGNoUmVzcG9uc2UoATABMsEDCgVMZWFzZRJPCgpMZWFzZUdyYW50Eh8uZXRjZHNlcnZlcnBiLkxlYXNlR3JhbnRSZXF1ZXN0GiAuZXRjZHNlcnZlcnBiLkxlYXNlR3JhbnRSZXNwb25zZRJSCgtMZWFzZVJldm9rZRIgLmV0Y2RzZXJ2ZXJwYi5MZWFzZVJldm9rZVJlcXVlc3QaIS5ldGNkc2VydmVycGIuTGVhc2VSZXZva2VSZXNwb25zZRJfCg5MZWFzZUtlZXBBbGl2ZRIjLmV0Y2RzZXJ2ZXJwYi5MZWFzZUtlZXBBbGl2ZVJlcXVlc3QaJC5ldGNkc2VydmVycGIuTGVhc2VLZWVwQWxpdmVSZXNwb25zZSgBMAESXgoPTGVhc2VUaW1lVG9MaXZlEiQuZXRjZHNlcnZlcnBiLkxlYXNlVGltZVRvTGl2ZVJlcXVlc3QaJS5ldGNkc2VydmVycGIuTGVhc2VUaW1lVG9MaXZlUmVzcG9uc2USUgoLTGVhc2VMZWFzZXMSIC5ldGNkc2VydmVycGIuTGVhc2VMZWFzZXNSZXF1ZXN0GiEuZXRjZHNlcnZlcnBiLkxlYXNlTGVhc2VzUmVzcG9uc2UyWgoHQ2x1c3RlchJPCgpNZW1iZXJMaXN0Eh8uZXRjZHNlcnZlcnBiLk1lbWJlckxpc3RSZXF1ZXN0GiAuZXRjZHNlcnZlcnBiLk1lbWJlckxpc3RSZXNwb25zZTKyAgoLTWFpbnRlbmFuY2USQAoFQWxhcm0SGi5ldGNkc2VydmVycGIuQWxhcm1SZXF1ZXN0GhsuZXRjZHNlcnZlcnBiLkFsYXJtUmVzcG9uc2USQwoGU3RhdHVzEhsuZXRjZHNlcnZlcnBiLlN0YXR1c1JlcXVlc3QaHC5ldGNkc2VydmVycGIuU3RhdHVzUmVzcG9uc2USTwoKRGVmcmFnbWVudBIfLmV0Y2RzZXJ2ZXJwYi5EZWZyYWdtZW50UmVxdWVzdBogLmV0Y2RzZXJ2ZXJwYi5EZWZyYWdtZW50UmVzcG9uc2USSwoIU25hcHNob3QSHS5ldGNkc2VydmVycGIuU25hcHNob3RSZXF1ZXN0Gh4uZXRjZHNlcnZlcnBiLlNuYXBzaG90UmVzcG9uc2UwATKuAQoEQXV0aBJPCgpBdXRoU3RhdHVzEh8uZXRjZHNlcnZlcnBiLkF1dGhTdGF0dXNSZXF1ZXN0GiAuZXRjZHNlcnZlcnBiLkF1dGhTdGF0dXNSZXNwb25zZRJVCgxBdXRoZW50aWNhdGUSIS5ldGNkc2VydmVycGIuQXV0aGVudGljYXRlUmVxdWVzdBoiLmV0Y2RzZXJ2ZXJwYi5BdXRoZW50aWNhdGVSZXNwb25zZUITWhFldGNkL2V0Y2RzZXJ2ZXJwYmIGcHJvdG8z',
  imports: [MVCC_PROTO],
};

export const KV = {
  typeName: 'etcdserverpb.KV',
  file: RPC_PROTO,
  methods: {
    range: {
      name: 'Range',
      request: RangeRequest,
      response: RangeResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    rangeStream: {
      name: 'RangeStream',
      request: RangeRequest,
      response: RangeStreamResponse,
      isRequestStream: false,
      isResponseStream: true,
    },
    put: {
      name: 'Put',
      request: PutRequest,
      response: PutResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    deleteRange: {
      name: 'DeleteRange',
      request: DeleteRangeRequest,
      response: DeleteRangeResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    txn: {
      name: 'Txn',
      request: TxnRequest,
      response: TxnResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    compact: {
      name: 'Compact',
      request: CompactionRequest,
      response: CompactionResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
  },
} as const satisfies Service;

export const Watch = {
  typeName: 'etcdserverpb.Watch',
  file: RPC_PROTO,
  methods: {
    watch: {
      name: 'Watch',
      request: WatchRequest,
      response: WatchResponse,
      isRequestStream: true,
      isResponseStream: true,
    },
  },
} as const satisfies Service;

export const Lease = {
  typeName: 'etcdserverpb.Lease',
  file: RPC_PROTO,
  methods: {
    leaseGrant: {
      name: 'LeaseGrant',
      request: LeaseGrantRequest,
      response: LeaseGrantResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    leaseRevoke: {
      name: 'LeaseRevoke',
      request: LeaseRevokeRequest,
      response: LeaseRevokeResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    leaseKeepAlive: {
      name: 'LeaseKeepAlive',
      request: LeaseKeepAliveRequest,
      response: LeaseKeepAliveResponse,
      isRequestStream: true,
      isResponseStream: true,
    },
    leaseTimeToLive: {
      name: 'LeaseTimeToLive',
      request: LeaseTimeToLiveRequest,
      response: LeaseTimeToLiveResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    leaseLeases: {
      name: 'LeaseLeases',
      request: LeaseLeasesRequest,
      response: LeaseLeasesResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
  },
} as const satisfies Service;

export const Cluster = {
  typeName: 'etcdserverpb.Cluster',
  file: RPC_PROTO,
  methods: {
    memberList: {
      name: 'MemberList',
      request: MemberListRequest,
      response: MemberListResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
  },
} as const satisfies Service;

export const Maintenance = {
  typeName: 'etcdserverpb.Maintenance',
  file: RPC_PROTO,
  methods: {
    alarm: {
      name: 'Alarm',
      request: AlarmRequest,
      response: AlarmResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    status: {
      name: 'Status',
      request: StatusRequest,
      response: StatusResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    defragment: {
      name: 'Defragment',
      request: DefragmentRequest,
      response: DefragmentResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    snapshot: {
      name: 'Snapshot',
      request: SnapshotRequest,
      response: SnapshotResponse,
      isRequestStream: false,
      isResponseStream: true,
    },
  },
} as const satisfies Service;

export const Auth = {
  typeName: 'etcdserverpb.Auth',
  file: RPC_PROTO,
  methods: {
    authStatus: {
      name: 'AuthStatus',
      request: AuthStatusRequest,
      response: AuthStatusResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    authenticate: {
      name: 'Authenticate',
      request: AuthenticateRequest,
      response: AuthenticateResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
  },
} as const satisfies Service;
