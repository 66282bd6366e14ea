// Generated from proto/etcd/rpc.proto by `npm run gen`: do not edit.

import { EMPTY } from '../../../kernel/bytes.ts';
import type { EncodedList } from '../../protobuf/encoded-list.ts';
import { type MessageCodec, type UnknownEnum, messageCodec } from '../../protobuf/message-codec.ts';
import type { MessageReader } from '../../protobuf/message-reader.ts';
import type { MessageWriter } from '../../protobuf/message-writer.ts';
import type { ProtoFile, Service } from '../../protobuf/service.ts';
import {
  AUTH_PROTO,
  type Permission,
  type PermissionInit,
  type UserAddOptions,
  type UserAddOptionsInit,
  readPermission,
  readUserAddOptions,
  writePermission,
  writeUserAddOptions,
} from './auth_pb.ts';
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
  (typeof RangeRequest_SortOrder)[keyof typeof RangeRequest_SortOrder] | UnknownEnum;

export const RangeRequest_SortTarget = { KEY: 0, VERSION: 1, CREATE: 2, MOD: 3, VALUE: 4 } as const;
export type RangeRequest_SortTarget =
  (typeof RangeRequest_SortTarget)[keyof typeof RangeRequest_SortTarget] | UnknownEnum;

export const Compare_CompareResult = { EQUAL: 0, GREATER: 1, LESS: 2, NOT_EQUAL: 3 } as const;
export type Compare_CompareResult =
  (typeof Compare_CompareResult)[keyof typeof Compare_CompareResult] | UnknownEnum;

export const Compare_CompareTarget = { VERSION: 0, CREATE: 1, MOD: 2, VALUE: 3, LEASE: 4 } as const;
export type Compare_CompareTarget =
  (typeof Compare_CompareTarget)[keyof typeof Compare_CompareTarget] | UnknownEnum;

export const WatchCreateRequest_FilterType = { NOPUT: 0, NODELETE: 1 } as const;
export type WatchCreateRequest_FilterType =
  (typeof WatchCreateRequest_FilterType)[keyof typeof WatchCreateRequest_FilterType] | UnknownEnum;

export const AlarmRequest_AlarmAction = { GET: 0, ACTIVATE: 1, DEACTIVATE: 2 } as const;
export type AlarmRequest_AlarmAction =
  (typeof AlarmRequest_AlarmAction)[keyof typeof AlarmRequest_AlarmAction] | UnknownEnum;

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
  readonly kvs?: readonly KeyValueInit[] | EncodedList<KeyValue> | undefined;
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
  readonly prevKvs?: readonly KeyValueInit[] | EncodedList<KeyValue> | undefined;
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
  readonly events?: readonly EventInit[] | EncodedList<Event> | undefined;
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

export interface MemberListRequest {
  linearizable: boolean;
}

export interface MemberListRequestInit {
  readonly linearizable?: boolean | undefined;
}

export const MemberListRequest: MessageCodec<MemberListRequestInit, MemberListRequest> =
  messageCodec('etcdserverpb.MemberListRequest', {
    write: writeMemberListRequest,
    read: readMemberListRequest,
  });

export function writeMemberListRequest(
  writer: MessageWriter,
  message: MemberListRequestInit,
): void {
  writer.bool(1, message.linearizable);
}

export function readMemberListRequest(
  reader: MessageReader,
  end: number,
  message: MemberListRequest = { linearizable: false },
): MemberListRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.linearizable = reader.bool();
        break;
      default:
        reader.skip();
    }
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
  authRevision: number;
}

export interface AuthStatusResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly enabled?: boolean | undefined;
  readonly authRevision?: number | undefined;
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
  writer.uint64(3, message.authRevision);
  writer.bool(2, message.enabled);
  writer.message(1, message.header, writeResponseHeader);
}

export function readAuthStatusResponse(
  reader: MessageReader,
  end: number,
  message: AuthStatusResponse = { header: undefined, enabled: false, authRevision: 0 },
): AuthStatusResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.enabled = reader.bool();
        break;
      case 3:
        message.authRevision = reader.uint64();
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

export interface AuthEnableRequest {}

export interface AuthEnableRequestInit {}

export const AuthEnableRequest: MessageCodec<AuthEnableRequestInit, AuthEnableRequest> =
  messageCodec('etcdserverpb.AuthEnableRequest', {
    write: writeAuthEnableRequest,
    read: readAuthEnableRequest,
  });

export function writeAuthEnableRequest(): void {}

export function readAuthEnableRequest(
  reader: MessageReader,
  end: number,
  message: AuthEnableRequest = {},
): AuthEnableRequest {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface AuthEnableResponse {
  header: ResponseHeader | undefined;
}

export interface AuthEnableResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
}

export const AuthEnableResponse: MessageCodec<AuthEnableResponseInit, AuthEnableResponse> =
  messageCodec('etcdserverpb.AuthEnableResponse', {
    write: writeAuthEnableResponse,
    read: readAuthEnableResponse,
  });

export function writeAuthEnableResponse(
  writer: MessageWriter,
  message: AuthEnableResponseInit,
): void {
  writer.message(1, message.header, writeResponseHeader);
}

export function readAuthEnableResponse(
  reader: MessageReader,
  end: number,
  message: AuthEnableResponse = { header: undefined },
): AuthEnableResponse {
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

export interface AuthDisableRequest {}

export interface AuthDisableRequestInit {}

export const AuthDisableRequest: MessageCodec<AuthDisableRequestInit, AuthDisableRequest> =
  messageCodec('etcdserverpb.AuthDisableRequest', {
    write: writeAuthDisableRequest,
    read: readAuthDisableRequest,
  });

export function writeAuthDisableRequest(): void {}

export function readAuthDisableRequest(
  reader: MessageReader,
  end: number,
  message: AuthDisableRequest = {},
): AuthDisableRequest {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface AuthDisableResponse {
  header: ResponseHeader | undefined;
}

export interface AuthDisableResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
}

export const AuthDisableResponse: MessageCodec<AuthDisableResponseInit, AuthDisableResponse> =
  messageCodec('etcdserverpb.AuthDisableResponse', {
    write: writeAuthDisableResponse,
    read: readAuthDisableResponse,
  });

export function writeAuthDisableResponse(
  writer: MessageWriter,
  message: AuthDisableResponseInit,
): void {
  writer.message(1, message.header, writeResponseHeader);
}

export function readAuthDisableResponse(
  reader: MessageReader,
  end: number,
  message: AuthDisableResponse = { header: undefined },
): AuthDisableResponse {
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

export interface AuthUserAddRequest {
  name: string;
  password: string;
  options: UserAddOptions | undefined;
}

export interface AuthUserAddRequestInit {
  readonly name?: string | undefined;
  readonly password?: string | undefined;
  readonly options?: UserAddOptionsInit | undefined;
}

export const AuthUserAddRequest: MessageCodec<AuthUserAddRequestInit, AuthUserAddRequest> =
  messageCodec('etcdserverpb.AuthUserAddRequest', {
    write: writeAuthUserAddRequest,
    read: readAuthUserAddRequest,
  });

export function writeAuthUserAddRequest(
  writer: MessageWriter,
  message: AuthUserAddRequestInit,
): void {
  writer.message(3, message.options, writeUserAddOptions);
  writer.string(2, message.password);
  writer.string(1, message.name);
}

export function readAuthUserAddRequest(
  reader: MessageReader,
  end: number,
  message: AuthUserAddRequest = { name: '', password: '', options: undefined },
): AuthUserAddRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        message.password = reader.string();
        break;
      case 3:
        message.options = readUserAddOptions(reader, reader.end(), message.options);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthUserAddResponse {
  header: ResponseHeader | undefined;
}

export interface AuthUserAddResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
}

export const AuthUserAddResponse: MessageCodec<AuthUserAddResponseInit, AuthUserAddResponse> =
  messageCodec('etcdserverpb.AuthUserAddResponse', {
    write: writeAuthUserAddResponse,
    read: readAuthUserAddResponse,
  });

export function writeAuthUserAddResponse(
  writer: MessageWriter,
  message: AuthUserAddResponseInit,
): void {
  writer.message(1, message.header, writeResponseHeader);
}

export function readAuthUserAddResponse(
  reader: MessageReader,
  end: number,
  message: AuthUserAddResponse = { header: undefined },
): AuthUserAddResponse {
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

export interface AuthUserGetRequest {
  name: string;
}

export interface AuthUserGetRequestInit {
  readonly name?: string | undefined;
}

export const AuthUserGetRequest: MessageCodec<AuthUserGetRequestInit, AuthUserGetRequest> =
  messageCodec('etcdserverpb.AuthUserGetRequest', {
    write: writeAuthUserGetRequest,
    read: readAuthUserGetRequest,
  });

export function writeAuthUserGetRequest(
  writer: MessageWriter,
  message: AuthUserGetRequestInit,
): void {
  writer.string(1, message.name);
}

export function readAuthUserGetRequest(
  reader: MessageReader,
  end: number,
  message: AuthUserGetRequest = { name: '' },
): AuthUserGetRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthUserGetResponse {
  header: ResponseHeader | undefined;
  roles: string[];
}

export interface AuthUserGetResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly roles?: readonly string[] | undefined;
}

export const AuthUserGetResponse: MessageCodec<AuthUserGetResponseInit, AuthUserGetResponse> =
  messageCodec('etcdserverpb.AuthUserGetResponse', {
    write: writeAuthUserGetResponse,
    read: readAuthUserGetResponse,
  });

export function writeAuthUserGetResponse(
  writer: MessageWriter,
  message: AuthUserGetResponseInit,
): void {
  writer.stringList(2, message.roles);
  writer.message(1, message.header, writeResponseHeader);
}

export function readAuthUserGetResponse(
  reader: MessageReader,
  end: number,
  message: AuthUserGetResponse = { header: undefined, roles: [] },
): AuthUserGetResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        reader.stringList(message.roles);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthUserListRequest {}

export interface AuthUserListRequestInit {}

export const AuthUserListRequest: MessageCodec<AuthUserListRequestInit, AuthUserListRequest> =
  messageCodec('etcdserverpb.AuthUserListRequest', {
    write: writeAuthUserListRequest,
    read: readAuthUserListRequest,
  });

export function writeAuthUserListRequest(): void {}

export function readAuthUserListRequest(
  reader: MessageReader,
  end: number,
  message: AuthUserListRequest = {},
): AuthUserListRequest {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface AuthUserListResponse {
  header: ResponseHeader | undefined;
  users: string[];
}

export interface AuthUserListResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly users?: readonly string[] | undefined;
}

export const AuthUserListResponse: MessageCodec<AuthUserListResponseInit, AuthUserListResponse> =
  messageCodec('etcdserverpb.AuthUserListResponse', {
    write: writeAuthUserListResponse,
    read: readAuthUserListResponse,
  });

export function writeAuthUserListResponse(
  writer: MessageWriter,
  message: AuthUserListResponseInit,
): void {
  writer.stringList(2, message.users);
  writer.message(1, message.header, writeResponseHeader);
}

export function readAuthUserListResponse(
  reader: MessageReader,
  end: number,
  message: AuthUserListResponse = { header: undefined, users: [] },
): AuthUserListResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        reader.stringList(message.users);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthUserDeleteRequest {
  name: string;
}

export interface AuthUserDeleteRequestInit {
  readonly name?: string | undefined;
}

export const AuthUserDeleteRequest: MessageCodec<AuthUserDeleteRequestInit, AuthUserDeleteRequest> =
  messageCodec('etcdserverpb.AuthUserDeleteRequest', {
    write: writeAuthUserDeleteRequest,
    read: readAuthUserDeleteRequest,
  });

export function writeAuthUserDeleteRequest(
  writer: MessageWriter,
  message: AuthUserDeleteRequestInit,
): void {
  writer.string(1, message.name);
}

export function readAuthUserDeleteRequest(
  reader: MessageReader,
  end: number,
  message: AuthUserDeleteRequest = { name: '' },
): AuthUserDeleteRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthUserDeleteResponse {
  header: ResponseHeader | undefined;
}

export interface AuthUserDeleteResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
}

export const AuthUserDeleteResponse: MessageCodec<
  AuthUserDeleteResponseInit,
  AuthUserDeleteResponse
> = messageCodec('etcdserverpb.AuthUserDeleteResponse', {
  write: writeAuthUserDeleteResponse,
  read: readAuthUserDeleteResponse,
});

export function writeAuthUserDeleteResponse(
  writer: MessageWriter,
  message: AuthUserDeleteResponseInit,
): void {
  writer.message(1, message.header, writeResponseHeader);
}

export function readAuthUserDeleteResponse(
  reader: MessageReader,
  end: number,
  message: AuthUserDeleteResponse = { header: undefined },
): AuthUserDeleteResponse {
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

export interface AuthUserChangePasswordRequest {
  name: string;
  password: string;
  /** In base64. It applies if `password` is empty. */
  hashedPassword: string;
}

export interface AuthUserChangePasswordRequestInit {
  readonly name?: string | undefined;
  readonly password?: string | undefined;
  readonly hashedPassword?: string | undefined;
}

export const AuthUserChangePasswordRequest: MessageCodec<
  AuthUserChangePasswordRequestInit,
  AuthUserChangePasswordRequest
> = messageCodec('etcdserverpb.AuthUserChangePasswordRequest', {
  write: writeAuthUserChangePasswordRequest,
  read: readAuthUserChangePasswordRequest,
});

export function writeAuthUserChangePasswordRequest(
  writer: MessageWriter,
  message: AuthUserChangePasswordRequestInit,
): void {
  writer.string(3, message.hashedPassword);
  writer.string(2, message.password);
  writer.string(1, message.name);
}

export function readAuthUserChangePasswordRequest(
  reader: MessageReader,
  end: number,
  message: AuthUserChangePasswordRequest = { name: '', password: '', hashedPassword: '' },
): AuthUserChangePasswordRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        message.password = reader.string();
        break;
      case 3:
        message.hashedPassword = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthUserChangePasswordResponse {
  header: ResponseHeader | undefined;
}

export interface AuthUserChangePasswordResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
}

export const AuthUserChangePasswordResponse: MessageCodec<
  AuthUserChangePasswordResponseInit,
  AuthUserChangePasswordResponse
> = messageCodec('etcdserverpb.AuthUserChangePasswordResponse', {
  write: writeAuthUserChangePasswordResponse,
  read: readAuthUserChangePasswordResponse,
});

export function writeAuthUserChangePasswordResponse(
  writer: MessageWriter,
  message: AuthUserChangePasswordResponseInit,
): void {
  writer.message(1, message.header, writeResponseHeader);
}

export function readAuthUserChangePasswordResponse(
  reader: MessageReader,
  end: number,
  message: AuthUserChangePasswordResponse = { header: undefined },
): AuthUserChangePasswordResponse {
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

export interface AuthUserGrantRoleRequest {
  user: string;
  role: string;
}

export interface AuthUserGrantRoleRequestInit {
  readonly user?: string | undefined;
  readonly role?: string | undefined;
}

export const AuthUserGrantRoleRequest: MessageCodec<
  AuthUserGrantRoleRequestInit,
  AuthUserGrantRoleRequest
> = messageCodec('etcdserverpb.AuthUserGrantRoleRequest', {
  write: writeAuthUserGrantRoleRequest,
  read: readAuthUserGrantRoleRequest,
});

export function writeAuthUserGrantRoleRequest(
  writer: MessageWriter,
  message: AuthUserGrantRoleRequestInit,
): void {
  writer.string(2, message.role);
  writer.string(1, message.user);
}

export function readAuthUserGrantRoleRequest(
  reader: MessageReader,
  end: number,
  message: AuthUserGrantRoleRequest = { user: '', role: '' },
): AuthUserGrantRoleRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.user = reader.string();
        break;
      case 2:
        message.role = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthUserGrantRoleResponse {
  header: ResponseHeader | undefined;
}

export interface AuthUserGrantRoleResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
}

export const AuthUserGrantRoleResponse: MessageCodec<
  AuthUserGrantRoleResponseInit,
  AuthUserGrantRoleResponse
> = messageCodec('etcdserverpb.AuthUserGrantRoleResponse', {
  write: writeAuthUserGrantRoleResponse,
  read: readAuthUserGrantRoleResponse,
});

export function writeAuthUserGrantRoleResponse(
  writer: MessageWriter,
  message: AuthUserGrantRoleResponseInit,
): void {
  writer.message(1, message.header, writeResponseHeader);
}

export function readAuthUserGrantRoleResponse(
  reader: MessageReader,
  end: number,
  message: AuthUserGrantRoleResponse = { header: undefined },
): AuthUserGrantRoleResponse {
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

export interface AuthUserRevokeRoleRequest {
  name: string;
  role: string;
}

export interface AuthUserRevokeRoleRequestInit {
  readonly name?: string | undefined;
  readonly role?: string | undefined;
}

export const AuthUserRevokeRoleRequest: MessageCodec<
  AuthUserRevokeRoleRequestInit,
  AuthUserRevokeRoleRequest
> = messageCodec('etcdserverpb.AuthUserRevokeRoleRequest', {
  write: writeAuthUserRevokeRoleRequest,
  read: readAuthUserRevokeRoleRequest,
});

export function writeAuthUserRevokeRoleRequest(
  writer: MessageWriter,
  message: AuthUserRevokeRoleRequestInit,
): void {
  writer.string(2, message.role);
  writer.string(1, message.name);
}

export function readAuthUserRevokeRoleRequest(
  reader: MessageReader,
  end: number,
  message: AuthUserRevokeRoleRequest = { name: '', role: '' },
): AuthUserRevokeRoleRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        message.role = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthUserRevokeRoleResponse {
  header: ResponseHeader | undefined;
}

export interface AuthUserRevokeRoleResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
}

export const AuthUserRevokeRoleResponse: MessageCodec<
  AuthUserRevokeRoleResponseInit,
  AuthUserRevokeRoleResponse
> = messageCodec('etcdserverpb.AuthUserRevokeRoleResponse', {
  write: writeAuthUserRevokeRoleResponse,
  read: readAuthUserRevokeRoleResponse,
});

export function writeAuthUserRevokeRoleResponse(
  writer: MessageWriter,
  message: AuthUserRevokeRoleResponseInit,
): void {
  writer.message(1, message.header, writeResponseHeader);
}

export function readAuthUserRevokeRoleResponse(
  reader: MessageReader,
  end: number,
  message: AuthUserRevokeRoleResponse = { header: undefined },
): AuthUserRevokeRoleResponse {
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

export interface AuthRoleAddRequest {
  name: string;
}

export interface AuthRoleAddRequestInit {
  readonly name?: string | undefined;
}

export const AuthRoleAddRequest: MessageCodec<AuthRoleAddRequestInit, AuthRoleAddRequest> =
  messageCodec('etcdserverpb.AuthRoleAddRequest', {
    write: writeAuthRoleAddRequest,
    read: readAuthRoleAddRequest,
  });

export function writeAuthRoleAddRequest(
  writer: MessageWriter,
  message: AuthRoleAddRequestInit,
): void {
  writer.string(1, message.name);
}

export function readAuthRoleAddRequest(
  reader: MessageReader,
  end: number,
  message: AuthRoleAddRequest = { name: '' },
): AuthRoleAddRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthRoleAddResponse {
  header: ResponseHeader | undefined;
}

export interface AuthRoleAddResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
}

export const AuthRoleAddResponse: MessageCodec<AuthRoleAddResponseInit, AuthRoleAddResponse> =
  messageCodec('etcdserverpb.AuthRoleAddResponse', {
    write: writeAuthRoleAddResponse,
    read: readAuthRoleAddResponse,
  });

export function writeAuthRoleAddResponse(
  writer: MessageWriter,
  message: AuthRoleAddResponseInit,
): void {
  writer.message(1, message.header, writeResponseHeader);
}

export function readAuthRoleAddResponse(
  reader: MessageReader,
  end: number,
  message: AuthRoleAddResponse = { header: undefined },
): AuthRoleAddResponse {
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

export interface AuthRoleGetRequest {
  role: string;
}

export interface AuthRoleGetRequestInit {
  readonly role?: string | undefined;
}

export const AuthRoleGetRequest: MessageCodec<AuthRoleGetRequestInit, AuthRoleGetRequest> =
  messageCodec('etcdserverpb.AuthRoleGetRequest', {
    write: writeAuthRoleGetRequest,
    read: readAuthRoleGetRequest,
  });

export function writeAuthRoleGetRequest(
  writer: MessageWriter,
  message: AuthRoleGetRequestInit,
): void {
  writer.string(1, message.role);
}

export function readAuthRoleGetRequest(
  reader: MessageReader,
  end: number,
  message: AuthRoleGetRequest = { role: '' },
): AuthRoleGetRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.role = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthRoleGetResponse {
  header: ResponseHeader | undefined;
  perm: Permission[];
}

export interface AuthRoleGetResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly perm?: readonly PermissionInit[] | undefined;
}

export const AuthRoleGetResponse: MessageCodec<AuthRoleGetResponseInit, AuthRoleGetResponse> =
  messageCodec('etcdserverpb.AuthRoleGetResponse', {
    write: writeAuthRoleGetResponse,
    read: readAuthRoleGetResponse,
  });

export function writeAuthRoleGetResponse(
  writer: MessageWriter,
  message: AuthRoleGetResponseInit,
): void {
  writer.messages(2, message.perm, writePermission);
  writer.message(1, message.header, writeResponseHeader);
}

export function readAuthRoleGetResponse(
  reader: MessageReader,
  end: number,
  message: AuthRoleGetResponse = { header: undefined, perm: [] },
): AuthRoleGetResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.perm.push(readPermission(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthRoleListRequest {}

export interface AuthRoleListRequestInit {}

export const AuthRoleListRequest: MessageCodec<AuthRoleListRequestInit, AuthRoleListRequest> =
  messageCodec('etcdserverpb.AuthRoleListRequest', {
    write: writeAuthRoleListRequest,
    read: readAuthRoleListRequest,
  });

export function writeAuthRoleListRequest(): void {}

export function readAuthRoleListRequest(
  reader: MessageReader,
  end: number,
  message: AuthRoleListRequest = {},
): AuthRoleListRequest {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface AuthRoleListResponse {
  header: ResponseHeader | undefined;
  roles: string[];
}

export interface AuthRoleListResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly roles?: readonly string[] | undefined;
}

export const AuthRoleListResponse: MessageCodec<AuthRoleListResponseInit, AuthRoleListResponse> =
  messageCodec('etcdserverpb.AuthRoleListResponse', {
    write: writeAuthRoleListResponse,
    read: readAuthRoleListResponse,
  });

export function writeAuthRoleListResponse(
  writer: MessageWriter,
  message: AuthRoleListResponseInit,
): void {
  writer.stringList(2, message.roles);
  writer.message(1, message.header, writeResponseHeader);
}

export function readAuthRoleListResponse(
  reader: MessageReader,
  end: number,
  message: AuthRoleListResponse = { header: undefined, roles: [] },
): AuthRoleListResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        reader.stringList(message.roles);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthRoleDeleteRequest {
  role: string;
}

export interface AuthRoleDeleteRequestInit {
  readonly role?: string | undefined;
}

export const AuthRoleDeleteRequest: MessageCodec<AuthRoleDeleteRequestInit, AuthRoleDeleteRequest> =
  messageCodec('etcdserverpb.AuthRoleDeleteRequest', {
    write: writeAuthRoleDeleteRequest,
    read: readAuthRoleDeleteRequest,
  });

export function writeAuthRoleDeleteRequest(
  writer: MessageWriter,
  message: AuthRoleDeleteRequestInit,
): void {
  writer.string(1, message.role);
}

export function readAuthRoleDeleteRequest(
  reader: MessageReader,
  end: number,
  message: AuthRoleDeleteRequest = { role: '' },
): AuthRoleDeleteRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.role = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthRoleDeleteResponse {
  header: ResponseHeader | undefined;
}

export interface AuthRoleDeleteResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
}

export const AuthRoleDeleteResponse: MessageCodec<
  AuthRoleDeleteResponseInit,
  AuthRoleDeleteResponse
> = messageCodec('etcdserverpb.AuthRoleDeleteResponse', {
  write: writeAuthRoleDeleteResponse,
  read: readAuthRoleDeleteResponse,
});

export function writeAuthRoleDeleteResponse(
  writer: MessageWriter,
  message: AuthRoleDeleteResponseInit,
): void {
  writer.message(1, message.header, writeResponseHeader);
}

export function readAuthRoleDeleteResponse(
  reader: MessageReader,
  end: number,
  message: AuthRoleDeleteResponse = { header: undefined },
): AuthRoleDeleteResponse {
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

export interface AuthRoleGrantPermissionRequest {
  name: string;
  perm: Permission | undefined;
}

export interface AuthRoleGrantPermissionRequestInit {
  readonly name?: string | undefined;
  readonly perm?: PermissionInit | undefined;
}

export const AuthRoleGrantPermissionRequest: MessageCodec<
  AuthRoleGrantPermissionRequestInit,
  AuthRoleGrantPermissionRequest
> = messageCodec('etcdserverpb.AuthRoleGrantPermissionRequest', {
  write: writeAuthRoleGrantPermissionRequest,
  read: readAuthRoleGrantPermissionRequest,
});

export function writeAuthRoleGrantPermissionRequest(
  writer: MessageWriter,
  message: AuthRoleGrantPermissionRequestInit,
): void {
  writer.message(2, message.perm, writePermission);
  writer.string(1, message.name);
}

export function readAuthRoleGrantPermissionRequest(
  reader: MessageReader,
  end: number,
  message: AuthRoleGrantPermissionRequest = { name: '', perm: undefined },
): AuthRoleGrantPermissionRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        message.perm = readPermission(reader, reader.end(), message.perm);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthRoleGrantPermissionResponse {
  header: ResponseHeader | undefined;
}

export interface AuthRoleGrantPermissionResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
}

export const AuthRoleGrantPermissionResponse: MessageCodec<
  AuthRoleGrantPermissionResponseInit,
  AuthRoleGrantPermissionResponse
> = messageCodec('etcdserverpb.AuthRoleGrantPermissionResponse', {
  write: writeAuthRoleGrantPermissionResponse,
  read: readAuthRoleGrantPermissionResponse,
});

export function writeAuthRoleGrantPermissionResponse(
  writer: MessageWriter,
  message: AuthRoleGrantPermissionResponseInit,
): void {
  writer.message(1, message.header, writeResponseHeader);
}

export function readAuthRoleGrantPermissionResponse(
  reader: MessageReader,
  end: number,
  message: AuthRoleGrantPermissionResponse = { header: undefined },
): AuthRoleGrantPermissionResponse {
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

export interface AuthRoleRevokePermissionRequest {
  role: string;
  key: Uint8Array;
  rangeEnd: Uint8Array;
}

export interface AuthRoleRevokePermissionRequestInit {
  readonly role?: string | undefined;
  readonly key?: Uint8Array | undefined;
  readonly rangeEnd?: Uint8Array | undefined;
}

export const AuthRoleRevokePermissionRequest: MessageCodec<
  AuthRoleRevokePermissionRequestInit,
  AuthRoleRevokePermissionRequest
> = messageCodec('etcdserverpb.AuthRoleRevokePermissionRequest', {
  write: writeAuthRoleRevokePermissionRequest,
  read: readAuthRoleRevokePermissionRequest,
});

export function writeAuthRoleRevokePermissionRequest(
  writer: MessageWriter,
  message: AuthRoleRevokePermissionRequestInit,
): void {
  writer.bytes(3, message.rangeEnd);
  writer.bytes(2, message.key);
  writer.string(1, message.role);
}

export function readAuthRoleRevokePermissionRequest(
  reader: MessageReader,
  end: number,
  message: AuthRoleRevokePermissionRequest = { role: '', key: EMPTY, rangeEnd: EMPTY },
): AuthRoleRevokePermissionRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.role = reader.string();
        break;
      case 2:
        message.key = reader.bytes();
        break;
      case 3:
        message.rangeEnd = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthRoleRevokePermissionResponse {
  header: ResponseHeader | undefined;
}

export interface AuthRoleRevokePermissionResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
}

export const AuthRoleRevokePermissionResponse: MessageCodec<
  AuthRoleRevokePermissionResponseInit,
  AuthRoleRevokePermissionResponse
> = messageCodec('etcdserverpb.AuthRoleRevokePermissionResponse', {
  write: writeAuthRoleRevokePermissionResponse,
  read: readAuthRoleRevokePermissionResponse,
});

export function writeAuthRoleRevokePermissionResponse(
  writer: MessageWriter,
  message: AuthRoleRevokePermissionResponseInit,
): void {
  writer.message(1, message.header, writeResponseHeader);
}

export function readAuthRoleRevokePermissionResponse(
  reader: MessageReader,
  end: number,
  message: AuthRoleRevokePermissionResponse = { header: undefined },
): AuthRoleRevokePermissionResponse {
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

export const RPC_PROTO: ProtoFile = {
  descriptor:
    'Cg5ldGNkL3JwYy5wcm90bxIMZXRjZHNlcnZlcnBiGg9ldGNkL2F1dGgucHJvdG8aD2V0Y2QvbXZjYy5wcm90byKNAQoOUmVzcG9uc2VIZWFkZXISIQoKY2x1c3Rlcl9pZBgBIAEoBEICMAFSCWNsdXN0ZXJJZBIfCgltZW1iZXJfaWQYAiABKARCAjABUghtZW1iZXJJZBIaCghyZXZpc2lvbhgDIAEoA1IIcmV2aXNpb24SGwoJcmFmdF90ZXJtGAQgASgEUghyYWZ0VGVybSKEBQoMUmFuZ2VSZXF1ZXN0EhAKA2tleRgBIAEoDFIDa2V5EhsKCXJhbmdlX2VuZBgCIAEoDFIIcmFuZ2VFbmQSFAoFbGltaXQYAyABKANSBWxpbWl0EhoKCHJldmlzaW9uGAQgASgDUghyZXZpc2lvbhJDCgpzb3J0X29yZGVyGAUgASgOMiQuZXRjZHNlcnZlcnBiLlJhbmdlUmVxdWVzdC5Tb3J0T3JkZXJSCXNvcnRPcmRlchJGCgtzb3J0X3RhcmdldBgGIAEoDjIlLmV0Y2RzZXJ2ZXJwYi5SYW5nZVJlcXVlc3QuU29ydFRhcmdldFIKc29ydFRhcmdldBIiCgxzZXJpYWxpemFibGUYByABKAhSDHNlcmlhbGl6YWJsZRIbCglrZXlzX29ubHkYCCABKAhSCGtleXNPbmx5Eh0KCmNvdW50X29ubHkYCSABKAhSCWNvdW50T25seRIoChBtaW5fbW9kX3JldmlzaW9uGAogASgDUg5taW5Nb2RSZXZpc2lvbhIoChBtYXhfbW9kX3JldmlzaW9uGAsgASgDUg5tYXhNb2RSZXZpc2lvbhIuChNtaW5fY3JlYXRlX3JldmlzaW9uGAwgASgDUhFtaW5DcmVhdGVSZXZpc2lvbhIuChNtYXhfY3JlYXRlX3JldmlzaW9uGA0gASgDUhFtYXhDcmVhdGVSZXZpc2lvbiIuCglTb3J0T3JkZXISCAoETk9ORRAAEgoKBkFTQ0VORBABEgsKB0RFU0NFTkQQAiJCCgpTb3J0VGFyZ2V0EgcKA0tFWRAAEgsKB1ZFUlNJT04QARIKCgZDUkVBVEUQAhIHCgNNT0QQAxIJCgVWQUxVRRAEIpMBCg1SYW5nZVJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEiIKA2t2cxgCIAMoCzIQLm12Y2NwYi5LZXlWYWx1ZVIDa3ZzEhIKBG1vcmUYAyABKAhSBG1vcmUSFAoFY291bnQYBCABKANSBWNvdW50IlkKE1JhbmdlU3RyZWFtUmVzcG9uc2USQgoOcmFuZ2VfcmVzcG9uc2UYASABKAsyGy5ldGNkc2VydmVycGIuUmFuZ2VSZXNwb25zZVINcmFuZ2VSZXNwb25zZSKtAQoKUHV0UmVxdWVzdBIQCgNrZXkYASABKAxSA2tleRIUCgV2YWx1ZRgCIAEoDFIFdmFsdWUSGAoFbGVhc2UYAyABKANCAjABUgVsZWFzZRIXCgdwcmV2X2t2GAQgASgIUgZwcmV2S3YSIQoMaWdub3JlX3ZhbHVlGAUgASgIUgtpZ25vcmVWYWx1ZRIhCgxpZ25vcmVfbGVhc2UYBiABKAhSC2lnbm9yZUxlYXNlIm4KC1B1dFJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEikKB3ByZXZfa3YYAiABKAsyEC5tdmNjcGIuS2V5VmFsdWVSBnByZXZLdiJcChJEZWxldGVSYW5nZVJlcXVlc3QSEAoDa2V5GAEgASgMUgNrZXkSGwoJcmFuZ2VfZW5kGAIgASgMUghyYW5nZUVuZBIXCgdwcmV2X2t2GAMgASgIUgZwcmV2S3YikgEKE0RlbGV0ZVJhbmdlUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISGAoHZGVsZXRlZBgCIAEoA1IHZGVsZXRlZBIrCghwcmV2X2t2cxgDIAMoCzIQLm12Y2NwYi5LZXlWYWx1ZVIHcHJldkt2cyKpAgoJUmVxdWVzdE9wEkEKDXJlcXVlc3RfcmFuZ2UYASABKAsyGi5ldGNkc2VydmVycGIuUmFuZ2VSZXF1ZXN0SABSDHJlcXVlc3RSYW5nZRI7CgtyZXF1ZXN0X3B1dBgCIAEoCzIYLmV0Y2RzZXJ2ZXJwYi5QdXRSZXF1ZXN0SABSCnJlcXVlc3RQdXQSVAoUcmVxdWVzdF9kZWxldGVfcmFuZ2UYAyABKAsyIC5ldGNkc2VydmVycGIuRGVsZXRlUmFuZ2VSZXF1ZXN0SABSEnJlcXVlc3REZWxldGVSYW5nZRI7CgtyZXF1ZXN0X3R4bhgEIAEoCzIYLmV0Y2RzZXJ2ZXJwYi5UeG5SZXF1ZXN0SABSCnJlcXVlc3RUeG5CCQoHcmVxdWVzdCK3AgoKUmVzcG9uc2VPcBJECg5yZXNwb25zZV9yYW5nZRgBIAEoCzIbLmV0Y2RzZXJ2ZXJwYi5SYW5nZVJlc3BvbnNlSABSDXJlc3BvbnNlUmFuZ2USPgoMcmVzcG9uc2VfcHV0GAIgASgLMhkuZXRjZHNlcnZlcnBiLlB1dFJlc3BvbnNlSABSC3Jlc3BvbnNlUHV0ElcKFXJlc3BvbnNlX2RlbGV0ZV9yYW5nZRgDIAEoCzIhLmV0Y2RzZXJ2ZXJwYi5EZWxldGVSYW5nZVJlc3BvbnNlSABSE3Jlc3BvbnNlRGVsZXRlUmFuZ2USPgoMcmVzcG9uc2VfdHhuGAQgASgLMhkuZXRjZHNlcnZlcnBiLlR4blJlc3BvbnNlSABSC3Jlc3BvbnNlVHhuQgoKCHJlc3BvbnNlIu0DCgdDb21wYXJlEjsKBnJlc3VsdBgBIAEoDjIjLmV0Y2RzZXJ2ZXJwYi5Db21wYXJlLkNvbXBhcmVSZXN1bHRSBnJlc3VsdBI7CgZ0YXJnZXQYAiABKA4yIy5ldGNkc2VydmVycGIuQ29tcGFyZS5Db21wYXJlVGFyZ2V0UgZ0YXJnZXQSEAoDa2V5GAMgASgMUgNrZXkSGgoHdmVyc2lvbhgEIAEoA0gAUgd2ZXJzaW9uEikKD2NyZWF0ZV9yZXZpc2lvbhgFIAEoA0gAUg5jcmVhdGVSZXZpc2lvbhIjCgxtb2RfcmV2aXNpb24YBiABKANIAFILbW9kUmV2aXNpb24SFgoFdmFsdWUYByABKAxIAFIFdmFsdWUSGgoFbGVhc2UYCCABKANCAjABSABSBWxlYXNlEhsKCXJhbmdlX2VuZBhAIAEoDFIIcmFuZ2VFbmQiQAoNQ29tcGFyZVJlc3VsdBIJCgVFUVVBTBAAEgsKB0dSRUFURVIQARIICgRMRVNTEAISDQoJTk9UX0VRVUFMEAMiRwoNQ29tcGFyZVRhcmdldBILCgdWRVJTSU9OEAASCgoGQ1JFQVRFEAESBwoDTU9EEAISCQoFVkFMVUUQAxIJCgVMRUFTRRAEQg4KDHRhcmdldF91bmlvbiKjAQoKVHhuUmVxdWVzdBIvCgdjb21wYXJlGAEgAygLMhUuZXRjZHNlcnZlcnBiLkNvbXBhcmVSB2NvbXBhcmUSMQoHc3VjY2VzcxgCIAMoCzIXLmV0Y2RzZXJ2ZXJwYi5SZXF1ZXN0T3BSB3N1Y2Nlc3MSMQoHZmFpbHVyZRgDIAMoCzIXLmV0Y2RzZXJ2ZXJwYi5SZXF1ZXN0T3BSB2ZhaWx1cmUimQEKC1R4blJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEhwKCXN1Y2NlZWRlZBgCIAEoCFIJc3VjY2VlZGVkEjYKCXJlc3BvbnNlcxgDIAMoCzIYLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZU9wUglyZXNwb25zZXMiSwoRQ29tcGFjdGlvblJlcXVlc3QSGgoIcmV2aXNpb24YASABKANSCHJldmlzaW9uEhoKCHBoeXNpY2FsGAIgASgIUghwaHlzaWNhbCJKChJDb21wYWN0aW9uUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXIihgIKDFdhdGNoUmVxdWVzdBJJCg5jcmVhdGVfcmVxdWVzdBgBIAEoCzIgLmV0Y2RzZXJ2ZXJwYi5XYXRjaENyZWF0ZVJlcXVlc3RIAFINY3JlYXRlUmVxdWVzdBJJCg5jYW5jZWxfcmVxdWVzdBgCIAEoCzIgLmV0Y2RzZXJ2ZXJwYi5XYXRjaENhbmNlbFJlcXVlc3RIAFINY2FuY2VsUmVxdWVzdBJPChBwcm9ncmVzc19yZXF1ZXN0GAMgASgLMiIuZXRjZHNlcnZlcnBiLldhdGNoUHJvZ3Jlc3NSZXF1ZXN0SABSD3Byb2dyZXNzUmVxdWVzdEIPCg1yZXF1ZXN0X3VuaW9uItUCChJXYXRjaENyZWF0ZVJlcXVlc3QSEAoDa2V5GAEgASgMUgNrZXkSGwoJcmFuZ2VfZW5kGAIgASgMUghyYW5nZUVuZBIlCg5zdGFydF9yZXZpc2lvbhgDIAEoA1INc3RhcnRSZXZpc2lvbhInCg9wcm9ncmVzc19ub3RpZnkYBCABKAhSDnByb2dyZXNzTm90aWZ5EkUKB2ZpbHRlcnMYBSADKA4yKy5ldGNkc2VydmVycGIuV2F0Y2hDcmVhdGVSZXF1ZXN0LkZpbHRlclR5cGVSB2ZpbHRlcnMSFwoHcHJldl9rdhgGIAEoCFIGcHJldkt2Eh0KCHdhdGNoX2lkGAcgASgDQgIwAVIHd2F0Y2hJZBIaCghmcmFnbWVudBgIIAEoCFIIZnJhZ21lbnQiJQoKRmlsdGVyVHlwZRIJCgVOT1BVVBAAEgwKCE5PREVMRVRFEAEiMwoSV2F0Y2hDYW5jZWxSZXF1ZXN0Eh0KCHdhdGNoX2lkGAEgASgDQgIwAVIHd2F0Y2hJZCIWChRXYXRjaFByb2dyZXNzUmVxdWVzdCKtAgoNV2F0Y2hSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIdCgh3YXRjaF9pZBgCIAEoA0ICMAFSB3dhdGNoSWQSGAoHY3JlYXRlZBgDIAEoCFIHY3JlYXRlZBIaCghjYW5jZWxlZBgEIAEoCFIIY2FuY2VsZWQSKQoQY29tcGFjdF9yZXZpc2lvbhgFIAEoA1IPY29tcGFjdFJldmlzaW9uEiMKDWNhbmNlbF9yZWFzb24YBiABKAlSDGNhbmNlbFJlYXNvbhIaCghmcmFnbWVudBgHIAEoCFIIZnJhZ21lbnQSJQoGZXZlbnRzGAsgAygLMg0ubXZjY3BiLkV2ZW50UgZldmVudHMiOQoRTGVhc2VHcmFudFJlcXVlc3QSEAoDVFRMGAEgASgDUgNUVEwSEgoCSUQYAiABKANCAjABUgJJRCJwChJMZWFzZUdyYW50UmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISEgoCSUQYAiABKANCAjABUgJJRBIQCgNUVEwYAyABKANSA1RUTCIoChJMZWFzZVJldm9rZVJlcXVlc3QSEgoCSUQYASABKANCAjABUgJJRCJLChNMZWFzZVJldm9rZVJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyIisKFUxlYXNlS2VlcEFsaXZlUmVxdWVzdBISCgJJRBgBIAEoA0ICMAFSAklEInQKFkxlYXNlS2VlcEFsaXZlUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISEgoCSUQYAiABKANCAjABUgJJRBIQCgNUVEwYAyABKANSA1RUTCJAChZMZWFzZVRpbWVUb0xpdmVSZXF1ZXN0EhIKAklEGAEgASgDQgIwAVICSUQSEgoEa2V5cxgCIAEoCFIEa2V5cyKpAQoXTGVhc2VUaW1lVG9MaXZlUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISEgoCSUQYAiABKANCAjABUgJJRBIQCgNUVEwYAyABKANSA1RUTBIeCgpncmFudGVkVFRMGAQgASgDUgpncmFudGVkVFRMEhIKBGtleXMYBSADKAxSBGtleXMiFAoSTGVhc2VMZWFzZXNSZXF1ZXN0IiEKC0xlYXNlU3RhdHVzEhIKAklEGAEgASgDQgIwAVICSUQifgoTTGVhc2VMZWFzZXNSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIxCgZsZWFzZXMYAiADKAsyGS5ldGNkc2VydmVycGIuTGVhc2VTdGF0dXNSBmxlYXNlcyJsCgZNZW1iZXISEgoCSUQYASABKARCAjABUgJJRBISCgRuYW1lGAIgASgJUgRuYW1lEhoKCHBlZXJVUkxzGAMgAygJUghwZWVyVVJMcxIeCgpjbGllbnRVUkxzGAQgAygJUgpjbGllbnRVUkxzIjcKEU1lbWJlckxpc3RSZXF1ZXN0EiIKDGxpbmVhcml6YWJsZRgBIAEoCFIMbGluZWFyaXphYmxlInoKEk1lbWJlckxpc3RSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIuCgdtZW1iZXJzGAIgAygLMhQuZXRjZHNlcnZlcnBiLk1lbWJlclIHbWVtYmVycyKzAQoMQWxhcm1SZXF1ZXN0Ej4KBmFjdGlvbhgBIAEoDjImLmV0Y2RzZXJ2ZXJwYi5BbGFybVJlcXVlc3QuQWxhcm1BY3Rpb25SBmFjdGlvbhItCgVhbGFybRgDIAEoDjIXLmV0Y2RzZXJ2ZXJwYi5BbGFybVR5cGVSBWFsYXJtIjQKC0FsYXJtQWN0aW9uEgcKA0dFVBAAEgwKCEFDVElWQVRFEAESDgoKREVBQ1RJVkFURRACIlwKC0FsYXJtTWVtYmVyEh4KCG1lbWJlcklEGAEgASgEQgIwAVIIbWVtYmVySUQSLQoFYWxhcm0YAiABKA4yFy5ldGNkc2VydmVycGIuQWxhcm1UeXBlUgVhbGFybSJ4Cg1BbGFybVJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEjEKBmFsYXJtcxgCIAMoCzIZLmV0Y2RzZXJ2ZXJwYi5BbGFybU1lbWJlclIGYWxhcm1zIg8KDVN0YXR1c1JlcXVlc3QiwQMKDlN0YXR1c1Jlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEhgKB3ZlcnNpb24YAiABKAlSB3ZlcnNpb24SFgoGZGJTaXplGAMgASgDUgZkYlNpemUSGgoGbGVhZGVyGAQgASgEQgIwAVIGbGVhZGVyEhwKCXJhZnRJbmRleBgFIAEoBFIJcmFmdEluZGV4EhoKCHJhZnRUZXJtGAYgASgEUghyYWZ0VGVybRIqChByYWZ0QXBwbGllZEluZGV4GAcgASgEUhByYWZ0QXBwbGllZEluZGV4EhYKBmVycm9ycxgIIAMoCVIGZXJyb3JzEiAKC2RiU2l6ZUluVXNlGAkgASgDUgtkYlNpemVJblVzZRImCg5zdG9yYWdlVmVyc2lvbhgLIAEoCVIOc3RvcmFnZVZlcnNpb24SIAoLZGJTaXplUXVvdGEYDCABKANSC2RiU2l6ZVF1b3RhEkEKDWRvd25ncmFkZUluZm8YDSABKAsyGy5ldGNkc2VydmVycGIuRG93bmdyYWRlSW5mb1INZG93bmdyYWRlSW5mbyIPCg1Eb3duZ3JhZGVJbmZvIhMKEURlZnJhZ21lbnRSZXF1ZXN0IkoKEkRlZnJhZ21lbnRSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlciIRCg9TbmFwc2hvdFJlcXVlc3QihQEKEFNuYXBzaG90UmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISJwoPcmVtYWluaW5nX2J5dGVzGAIgASgEUg5yZW1haW5pbmdCeXRlcxISCgRibG9iGAMgASgMUgRibG9iIhMKEUF1dGhTdGF0dXNSZXF1ZXN0IogBChJBdXRoU3RhdHVzUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISGAoHZW5hYmxlZBgCIAEoCFIHZW5hYmxlZBIiCgxhdXRoUmV2aXNpb24YAyABKARSDGF1dGhSZXZpc2lvbiJFChNBdXRoZW50aWNhdGVSZXF1ZXN0EhIKBG5hbWUYASABKAlSBG5hbWUSGgoIcGFzc3dvcmQYAiABKAlSCHBhc3N3b3JkImIKFEF1dGhlbnRpY2F0ZVJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEhQKBXRva2VuGAIgASgJUgV0b2tlbiITChFBdXRoRW5hYmxlUmVxdWVzdCJKChJBdXRoRW5hYmxlUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXIiFAoSQXV0aERpc2FibGVSZXF1ZXN0IksKE0F1dGhEaXNhYmxlUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXIidgoSQXV0aFVzZXJBZGRSZXF1ZXN0EhIKBG5hbWUYASABKAlSBG5hbWUSGgoIcGFzc3dvcmQYAiABKAlSCHBhc3N3b3JkEjAKB29wdGlvbnMYAyABKAsyFi5hdXRocGIuVXNlckFkZE9wdGlvbnNSB29wdGlvbnMiSwoTQXV0aFVzZXJBZGRSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlciIoChJBdXRoVXNlckdldFJlcXVlc3QSEgoEbmFtZRgBIAEoCVIEbmFtZSJhChNBdXRoVXNlckdldFJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEhQKBXJvbGVzGAIgAygJUgVyb2xlcyIVChNBdXRoVXNlckxpc3RSZXF1ZXN0ImIKFEF1dGhVc2VyTGlzdFJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEhQKBXVzZXJzGAIgAygJUgV1c2VycyIrChVBdXRoVXNlckRlbGV0ZVJlcXVlc3QSEgoEbmFtZRgBIAEoCVIEbmFtZSJOChZBdXRoVXNlckRlbGV0ZVJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyIncKHUF1dGhVc2VyQ2hhbmdlUGFzc3dvcmRSZXF1ZXN0EhIKBG5hbWUYASABKAlSBG5hbWUSGgoIcGFzc3dvcmQYAiABKAlSCHBhc3N3b3JkEiYKDmhhc2hlZFBhc3N3b3JkGAMgASgJUg5oYXNoZWRQYXNzd29yZCJWCh5BdXRoVXNlckNoYW5nZVBhc3N3b3JkUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXIiQgoYQXV0aFVzZXJHcmFudFJvbGVSZXF1ZXN0EhIKBHVzZXIYASABKAlSBHVzZXISEgoEcm9sZRgCIAEoCVIEcm9sZSJRChlBdXRoVXNlckdyYW50Um9sZVJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyIkMKGUF1dGhVc2VyUmV2b2tlUm9sZVJlcXVlc3QSEgoEbmFtZRgBIAEoCVIEbmFtZRISCgRyb2xlGAIgASgJUgRyb2xlIlIKGkF1dGhVc2VyUmV2b2tlUm9sZVJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyIigKEkF1dGhSb2xlQWRkUmVxdWVzdBISCgRuYW1lGAEgASgJUgRuYW1lIksKE0F1dGhSb2xlQWRkUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXIiKAoSQXV0aFJvbGVHZXRSZXF1ZXN0EhIKBHJvbGUYASABKAlSBHJvbGUicwoTQXV0aFJvbGVHZXRSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchImCgRwZXJtGAIgAygLMhIuYXV0aHBiLlBlcm1pc3Npb25SBHBlcm0iFQoTQXV0aFJvbGVMaXN0UmVxdWVzdCJiChRBdXRoUm9sZUxpc3RSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIUCgVyb2xlcxgCIAMoCVIFcm9sZXMiKwoVQXV0aFJvbGVEZWxldGVSZXF1ZXN0EhIKBHJvbGUYASABKAlSBHJvbGUiTgoWQXV0aFJvbGVEZWxldGVSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlciJcCh5BdXRoUm9sZUdyYW50UGVybWlzc2lvblJlcXVlc3QSEgoEbmFtZRgBIAEoCVIEbmFtZRImCgRwZXJtGAIgASgLMhIuYXV0aHBiLlBlcm1pc3Npb25SBHBlcm0iVwofQXV0aFJvbGVHcmFudFBlcm1pc3Npb25SZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlciJkCh9BdXRoUm9sZVJldm9rZVBlcm1pc3Npb25SZXF1ZXN0EhIKBHJvbGUYASABKAlSBHJvbGUSEAoDa2V5GAIgASgMUgNrZXkSGwoJcmFuZ2VfZW5kGAMgASgMUghyYW5nZUVuZCJYCiBBdXRoUm9sZVJldm9rZVBlcm1pc3Npb25SZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlciovCglBbGFybVR5cGUSCAoETk9ORRAAEgsKB05PU1BBQ0UQARILCgdDT1JSVVBUEAIysAMKAktWEkAKBVJhbmdlEhouZXRjZHNlcnZlcnBiLlJhbmdlUmVxdWVzdBobLmV0Y2RzZXJ2ZXJwYi5SYW5nZVJlc3BvbnNlEk4KC1JhbmdlU3RyZWFtEhouZXRjZHNlcnZlcnBiLlJhbmdlUmVxdWVzdBohLmV0Y2RzZXJ2ZXJwYi5SYW5nZVN0cmVhbVJlc3BvbnNlMAESOgoDUHV0EhguZXRjZHNlcnZlcnBiLlB1dFJlcXVlc3QaGS5ldGNkc2VydmVycGIuUHV0UmVzcG9uc2USUgoLRGVsZXRlUmFuZ2USIC5ldGNkc2VydmVycGIuRGVsZXRlUmFuZ2VSZXF1ZXN0GiEuZXRjZHNlcnZlcnBiLkRlbGV0ZVJhbmdlUmVzcG9uc2USOgoDVHhuEhguZXRjZHNlcnZlcnBiLlR4blJlcXVlc3QaGS5ldGNkc2VydmVycGIuVHhuUmVzcG9uc2USTAoHQ29tcGFjdBIfLmV0Y2RzZXJ2ZXJwYi5Db21wYWN0aW9uUmVxdWVzdBogLmV0Y2RzZXJ2ZXJwYi5Db21wYWN0aW9uUmVzcG9uc2UyTQoFV2F0Y2gSRAoFV2F0Y2gSGi5ldGNkc2VydmVycGIuV2F0Y2hSZXF1ZXN0GhsuZXRjZHNlcnZlcnBiLldhdGNoUmVzcG9uc2UoATABMsEDCgVMZWFzZRJPCgpMZWFzZUdyYW50Eh8uZXRjZHNlcnZlcnBiLkxlYXNlR3JhbnRSZXF1ZXN0GiAuZXRjZHNlcnZlcnBiLkxlYXNlR3JhbnRSZXNwb25zZRJSCgtMZWFzZVJldm9rZRIgLmV0Y2RzZXJ2ZXJwYi5MZWFzZVJldm9rZVJlcXVlc3QaIS5ldGNkc2VydmVycGIuTGVhc2VSZXZva2VSZXNwb25zZRJfCg5MZWFzZUtlZXBBbGl2ZRIjLmV0Y2RzZXJ2ZXJwYi5MZWFzZUtlZXBBbGl2ZVJlcXVlc3QaJC5ldGNkc2VydmVycGIuTGVhc2VLZWVwQWxpdmVSZXNwb25zZSgBMAESXgoPTGVhc2VUaW1lVG9MaXZlEiQuZXRjZHNlcnZlcnBiLkxlYXNlVGltZVRvTGl2ZVJlcXVlc3QaJS5ldGNkc2VydmVycGIuTGVhc2VUaW1lVG9MaXZlUmVzcG9uc2USUgoLTGVhc2VMZWFzZXMSIC5ldGNkc2VydmVycGIuTGVhc2VMZWFzZXNSZXF1ZXN0GiEuZXRjZHNlcnZlcnBiLkxlYXNlTGVhc2VzUmVzcG9uc2UyWgoHQ2x1c3RlchJPCgpNZW1iZXJMaXN0Eh8uZXRjZHNlcnZlcnBiLk1lbWJlckxpc3RSZXF1ZXN0GiAuZXRjZHNlcnZlcnBiLk1lbWJlckxpc3RSZXNwb25zZTKyAgoLTWFpbnRlbmFuY2USQAoFQWxhcm0SGi5ldGNkc2VydmVycGIuQWxhcm1SZXF1ZXN0GhsuZXRjZHNlcnZlcnBiLkFsYXJtUmVzcG9uc2USQwoGU3RhdHVzEhsuZXRjZHNlcnZlcnBiLlN0YXR1c1JlcXVlc3QaHC5ldGNkc2VydmVycGIuU3RhdHVzUmVzcG9uc2USTwoKRGVmcmFnbWVudBIfLmV0Y2RzZXJ2ZXJwYi5EZWZyYWdtZW50UmVxdWVzdBogLmV0Y2RzZXJ2ZXJwYi5EZWZyYWdtZW50UmVzcG9uc2USSwoIU25hcHNob3QSHS5ldGNkc2VydmVycGIuU25hcHNob3RSZXF1ZXN0Gh4uZXRjZHNlcnZlcnBiLlNuYXBzaG90UmVzcG9uc2UwATKODAoEQXV0aBJPCgpBdXRoU3RhdHVzEh8uZXRjZHNlcnZlcnBiLkF1dGhTdGF0dXNSZXF1ZXN0GiAuZXRjZHNlcnZlcnBiLkF1dGhTdGF0dXNSZXNwb25zZRJVCgxBdXRoZW50aWNhdGUSIS5ldGNkc2VydmVycGIuQXV0aGVudGljYXRlUmVxdWVzdBoiLmV0Y2RzZXJ2ZXJwYi5BdXRoZW50aWNhdGVSZXNwb25zZRJPCgpBdXRoRW5hYmxlEh8uZXRjZHNlcnZlcnBiLkF1dGhFbmFibGVSZXF1ZXN0GiAuZXRjZHNlcnZlcnBiLkF1dGhFbmFibGVSZXNwb25zZRJSCgtBdXRoRGlzYWJsZRIgLmV0Y2RzZXJ2ZXJwYi5BdXRoRGlzYWJsZVJlcXVlc3QaIS5ldGNkc2VydmVycGIuQXV0aERpc2FibGVSZXNwb25zZRJOCgdVc2VyQWRkEiAuZXRjZHNlcnZlcnBiLkF1dGhVc2VyQWRkUmVxdWVzdBohLmV0Y2RzZXJ2ZXJwYi5BdXRoVXNlckFkZFJlc3BvbnNlEk4KB1VzZXJHZXQSIC5ldGNkc2VydmVycGIuQXV0aFVzZXJHZXRSZXF1ZXN0GiEuZXRjZHNlcnZlcnBiLkF1dGhVc2VyR2V0UmVzcG9uc2USUQoIVXNlckxpc3QSIS5ldGNkc2VydmVycGIuQXV0aFVzZXJMaXN0UmVxdWVzdBoiLmV0Y2RzZXJ2ZXJwYi5BdXRoVXNlckxpc3RSZXNwb25zZRJXCgpVc2VyRGVsZXRlEiMuZXRjZHNlcnZlcnBiLkF1dGhVc2VyRGVsZXRlUmVxdWVzdBokLmV0Y2RzZXJ2ZXJwYi5BdXRoVXNlckRlbGV0ZVJlc3BvbnNlEm8KElVzZXJDaGFuZ2VQYXNzd29yZBIrLmV0Y2RzZXJ2ZXJwYi5BdXRoVXNlckNoYW5nZVBhc3N3b3JkUmVxdWVzdBosLmV0Y2RzZXJ2ZXJwYi5BdXRoVXNlckNoYW5nZVBhc3N3b3JkUmVzcG9uc2USYAoNVXNlckdyYW50Um9sZRImLmV0Y2RzZXJ2ZXJwYi5BdXRoVXNlckdyYW50Um9sZVJlcXVlc3QaJy5ldGNkc2VydmVycGIuQXV0aFVzZXJHcmFudFJvbGVSZXNwb25zZRJjCg5Vc2VyUmV2b2tlUm9sZRInLmV0Y2RzZXJ2ZXJwYi5BdXRoVXNlclJldm9rZVJvbGVSZXF1ZXN0GiguZXRjZHNlcnZlcnBiLkF1dGhVc2VyUmV2b2tlUm9sZVJlc3BvbnNlEk4KB1JvbGVBZGQSIC5ldGNkc2VydmVycGIuQXV0aFJvbGVBZGRSZXF1ZXN0GiEuZXRjZHNlcnZlcnBiLkF1dGhSb2xlQWRkUmVzcG9uc2USTgoHUm9sZUdldBIgLmV0Y2RzZXJ2ZXJwYi5BdXRoUm9sZUdldFJlcXVlc3QaIS5ldGNkc2VydmVycGIuQXV0aFJvbGVHZXRSZXNwb25zZRJRCghSb2xlTGlzdBIhLmV0Y2RzZXJ2ZXJwYi5BdXRoUm9sZUxpc3RSZXF1ZXN0GiIuZXRjZHNlcnZlcnBiLkF1dGhSb2xlTGlzdFJlc3BvbnNlElcKClJvbGVEZWxldGUSIy5ldGNkc2VydmVycGIuQXV0aFJvbGVEZWxldGVSZXF1ZXN0GiQuZXRjZHNlcnZlcnBiLkF1dGhSb2xlRGVsZXRlUmVzcG9uc2UScgoTUm9sZUdyYW50UGVybWlzc2lvbhIsLmV0Y2RzZXJ2ZXJwYi5BdXRoUm9sZUdyYW50UGVybWlzc2lvblJlcXVlc3QaLS5ldGNkc2VydmVycGIuQXV0aFJvbGVHcmFudFBlcm1pc3Npb25SZXNwb25zZRJ1ChRSb2xlUmV2b2tlUGVybWlzc2lvbhItLmV0Y2RzZXJ2ZXJwYi5BdXRoUm9sZVJldm9rZVBlcm1pc3Npb25SZXF1ZXN0Gi4uZXRjZHNlcnZlcnBiLkF1dGhSb2xlUmV2b2tlUGVybWlzc2lvblJlc3BvbnNlQhNaEWV0Y2QvZXRjZHNlcnZlcnBiYgZwcm90bzM=',
  imports: [AUTH_PROTO, MVCC_PROTO],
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
    authEnable: {
      name: 'AuthEnable',
      request: AuthEnableRequest,
      response: AuthEnableResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    authDisable: {
      name: 'AuthDisable',
      request: AuthDisableRequest,
      response: AuthDisableResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    userAdd: {
      name: 'UserAdd',
      request: AuthUserAddRequest,
      response: AuthUserAddResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    userGet: {
      name: 'UserGet',
      request: AuthUserGetRequest,
      response: AuthUserGetResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    userList: {
      name: 'UserList',
      request: AuthUserListRequest,
      response: AuthUserListResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    userDelete: {
      name: 'UserDelete',
      request: AuthUserDeleteRequest,
      response: AuthUserDeleteResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    userChangePassword: {
      name: 'UserChangePassword',
      request: AuthUserChangePasswordRequest,
      response: AuthUserChangePasswordResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    userGrantRole: {
      name: 'UserGrantRole',
      request: AuthUserGrantRoleRequest,
      response: AuthUserGrantRoleResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    userRevokeRole: {
      name: 'UserRevokeRole',
      request: AuthUserRevokeRoleRequest,
      response: AuthUserRevokeRoleResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    roleAdd: {
      name: 'RoleAdd',
      request: AuthRoleAddRequest,
      response: AuthRoleAddResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    roleGet: {
      name: 'RoleGet',
      request: AuthRoleGetRequest,
      response: AuthRoleGetResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    roleList: {
      name: 'RoleList',
      request: AuthRoleListRequest,
      response: AuthRoleListResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    roleDelete: {
      name: 'RoleDelete',
      request: AuthRoleDeleteRequest,
      response: AuthRoleDeleteResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    roleGrantPermission: {
      name: 'RoleGrantPermission',
      request: AuthRoleGrantPermissionRequest,
      response: AuthRoleGrantPermissionResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    roleRevokePermission: {
      name: 'RoleRevokePermission',
      request: AuthRoleRevokePermissionRequest,
      response: AuthRoleRevokePermissionResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
  },
} as const satisfies Service;
