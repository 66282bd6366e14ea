// Generated from proto/matrixkv/v1/operations.proto by `npm run gen`: do not edit.

import { EMPTY } from '../../../../kernel/bytes.ts';
import { type MessageCodec, messageCodec } from '../../../protobuf/message-codec.ts';
import type { MessageReader } from '../../../protobuf/message-reader.ts';
import type { MessageWriter } from '../../../protobuf/message-writer.ts';
import type { ProtoFile, Service } from '../../../protobuf/service.ts';
import {
  type BatchRequest,
  type BatchRequestInit,
  type BatchResponse,
  type BatchResponseInit,
  type CloseSnapshotRequest,
  type CloseSnapshotRequestInit,
  type CloseSnapshotResponse,
  type CloseSnapshotResponseInit,
  type CountRequest,
  type CountRequestInit,
  type CountResponse,
  type CountResponseInit,
  type DeleteRequest,
  type DeleteRequestInit,
  type DeleteResponse,
  type DeleteResponseInit,
  type GetRequest,
  type GetRequestInit,
  type GetResponse,
  type GetResponseInit,
  type GrantRequest,
  type GrantRequestInit,
  type GrantResponse,
  type GrantResponseInit,
  type IncrementRequest,
  type IncrementRequestInit,
  type IncrementResponse,
  type IncrementResponseInit,
  KV_PROTO,
  type ListLeasesRequest,
  type ListLeasesRequestInit,
  type ListLeasesResponse,
  type ListLeasesResponseInit,
  type OpenSnapshotRequest,
  type OpenSnapshotRequestInit,
  type OpenSnapshotResponse,
  type OpenSnapshotResponseInit,
  type PutRequest,
  type PutRequestInit,
  type PutResponse,
  type PutResponseInit,
  type ReadRequest,
  type ReadRequestInit,
  type ReadResponse,
  type ReadResponseInit,
  type RenewRequest,
  type RenewRequestInit,
  type RenewResponse,
  type RenewResponseInit,
  type RenewSnapshotRequest,
  type RenewSnapshotRequestInit,
  type RenewSnapshotResponse,
  type RenewSnapshotResponseInit,
  type RevokeRequest,
  type RevokeRequestInit,
  type RevokeResponse,
  type RevokeResponseInit,
  type ScanRequest,
  type ScanRequestInit,
  type ScanResponse,
  type ScanResponseInit,
  type ShowLeaseRequest,
  type ShowLeaseRequestInit,
  type ShowLeaseResponse,
  type ShowLeaseResponseInit,
  type ShowLockRequest,
  type ShowLockRequestInit,
  type ShowLockResponse,
  type ShowLockResponseInit,
  type TouchRequest,
  type TouchRequestInit,
  type TouchResponse,
  type TouchResponseInit,
  type WatchRequest,
  type WatchRequestInit,
  type WatchResponse,
  type WatchResponseInit,
  readBatchRequest,
  readBatchResponse,
  readCloseSnapshotRequest,
  readCloseSnapshotResponse,
  readCountRequest,
  readCountResponse,
  readDeleteRequest,
  readDeleteResponse,
  readGetRequest,
  readGetResponse,
  readGrantRequest,
  readGrantResponse,
  readIncrementRequest,
  readIncrementResponse,
  readListLeasesRequest,
  readListLeasesResponse,
  readOpenSnapshotRequest,
  readOpenSnapshotResponse,
  readPutRequest,
  readPutResponse,
  readReadRequest,
  readReadResponse,
  readRenewRequest,
  readRenewResponse,
  readRenewSnapshotRequest,
  readRenewSnapshotResponse,
  readRevokeRequest,
  readRevokeResponse,
  readScanRequest,
  readScanResponse,
  readShowLeaseRequest,
  readShowLeaseResponse,
  readShowLockRequest,
  readShowLockResponse,
  readTouchRequest,
  readTouchResponse,
  readWatchRequest,
  readWatchResponse,
  writeBatchRequest,
  writeBatchResponse,
  writeCloseSnapshotRequest,
  writeCloseSnapshotResponse,
  writeCountRequest,
  writeCountResponse,
  writeDeleteRequest,
  writeDeleteResponse,
  writeGetRequest,
  writeGetResponse,
  writeGrantRequest,
  writeGrantResponse,
  writeIncrementRequest,
  writeIncrementResponse,
  writeListLeasesRequest,
  writeListLeasesResponse,
  writeOpenSnapshotRequest,
  writeOpenSnapshotResponse,
  writePutRequest,
  writePutResponse,
  writeReadRequest,
  writeReadResponse,
  writeRenewRequest,
  writeRenewResponse,
  writeRenewSnapshotRequest,
  writeRenewSnapshotResponse,
  writeRevokeRequest,
  writeRevokeResponse,
  writeScanRequest,
  writeScanResponse,
  writeShowLeaseRequest,
  writeShowLeaseResponse,
  writeShowLockRequest,
  writeShowLockResponse,
  writeTouchRequest,
  writeTouchResponse,
  writeWatchRequest,
  writeWatchResponse,
} from './kv_pb.ts';
import {
  type Error,
  type ErrorInit,
  SHARD_PROTO,
  type Session,
  type SessionInit,
  readError,
  readSession,
  writeError,
  writeSession,
} from './shard_pb.ts';

/** An operation without a request is a ping, which every node rejects immediately. */
export interface Operation {
  /** Chosen by the client and echoed in the response. */ id: number;
  /** The time that the client will still wait for the response. */
  timeoutMs: number;
  request:
    | { case: 'get'; value: GetRequest }
    | { case: 'put'; value: PutRequest }
    | { case: 'delete'; value: DeleteRequest }
    | { case: 'scan'; value: ScanRequest }
    | { case: 'batch'; value: BatchRequest }
    | { case: 'count'; value: CountRequest }
    | { case: 'places'; value: PlacesRequest }
    | { case: 'authenticate'; value: AuthenticateRequest }
    /** Same as `put`, for a put with a TTL or lease. */
    | { case: 'expiringPut'; value: PutRequest }
    | { case: 'grant'; value: GrantRequest }
    | { case: 'renew'; value: RenewRequest }
    | { case: 'revoke'; value: RevokeRequest }
    | { case: 'poll'; value: PollRequest }
    /** Deletes and counts the first keys of the range. After UNSUPPORTED, use scans and batches. */
    | { case: 'deleteRange'; value: CountRequest }
    | { case: 'cancelPoll'; value: CancelPollRequest }
    /** Same as `put`, for a put with `keep_ttl`. */
    | { case: 'keepingPut'; value: PutRequest }
    | { case: 'increment'; value: IncrementRequest }
    | { case: 'touch'; value: TouchRequest }
    | { case: 'listLeases'; value: ListLeasesRequest }
    | { case: 'showLease'; value: ShowLeaseRequest }
    | { case: 'showLock'; value: ShowLockRequest }
    | { case: 'read'; value: ReadRequest }
    | { case: 'openSnapshot'; value: OpenSnapshotRequest }
    | { case: 'renewSnapshot'; value: RenewSnapshotRequest }
    | { case: 'closeSnapshot'; value: CloseSnapshotRequest }
    | { case: 'identify'; value: IdentifyRequest }
    | { case: undefined; value?: undefined };
  /** Makes a write safe to retry at any node. A write without a session is not deduplicated. */
  session: Session | undefined;
}

export interface OperationInit {
  readonly id?: number | undefined;
  readonly timeoutMs?: number | undefined;
  readonly request?:
    | { readonly case: 'get'; readonly value: GetRequestInit }
    | { readonly case: 'put'; readonly value: PutRequestInit }
    | { readonly case: 'delete'; readonly value: DeleteRequestInit }
    | { readonly case: 'scan'; readonly value: ScanRequestInit }
    | { readonly case: 'batch'; readonly value: BatchRequestInit }
    | { readonly case: 'count'; readonly value: CountRequestInit }
    | { readonly case: 'places'; readonly value: PlacesRequestInit }
    | { readonly case: 'authenticate'; readonly value: AuthenticateRequestInit }
    | { readonly case: 'expiringPut'; readonly value: PutRequestInit }
    | { readonly case: 'grant'; readonly value: GrantRequestInit }
    | { readonly case: 'renew'; readonly value: RenewRequestInit }
    | { readonly case: 'revoke'; readonly value: RevokeRequestInit }
    | { readonly case: 'poll'; readonly value: PollRequestInit }
    | { readonly case: 'deleteRange'; readonly value: CountRequestInit }
    | { readonly case: 'cancelPoll'; readonly value: CancelPollRequestInit }
    | { readonly case: 'keepingPut'; readonly value: PutRequestInit }
    | { readonly case: 'increment'; readonly value: IncrementRequestInit }
    | { readonly case: 'touch'; readonly value: TouchRequestInit }
    | { readonly case: 'listLeases'; readonly value: ListLeasesRequestInit }
    | { readonly case: 'showLease'; readonly value: ShowLeaseRequestInit }
    | { readonly case: 'showLock'; readonly value: ShowLockRequestInit }
    | { readonly case: 'read'; readonly value: ReadRequestInit }
    | { readonly case: 'openSnapshot'; readonly value: OpenSnapshotRequestInit }
    | { readonly case: 'renewSnapshot'; readonly value: RenewSnapshotRequestInit }
    | { readonly case: 'closeSnapshot'; readonly value: CloseSnapshotRequestInit }
    | { readonly case: 'identify'; readonly value: IdentifyRequestInit }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
  readonly session?: SessionInit | undefined;
}

export const Operation: MessageCodec<OperationInit, Operation> = messageCodec(
  'matrixkv.v1.Operation',
  { write: writeOperation, read: readOperation },
);

export function writeOperation(writer: MessageWriter, message: OperationInit): void {
  writer.message(15, message.session, writeSession);
  switch (message.request?.case) {
    case 'get':
      writer.message(3, message.request.value, writeGetRequest);
      break;
    case 'put':
      writer.message(4, message.request.value, writePutRequest);
      break;
    case 'delete':
      writer.message(5, message.request.value, writeDeleteRequest);
      break;
    case 'scan':
      writer.message(6, message.request.value, writeScanRequest);
      break;
    case 'batch':
      writer.message(7, message.request.value, writeBatchRequest);
      break;
    case 'count':
      writer.message(8, message.request.value, writeCountRequest);
      break;
    case 'places':
      writer.message(9, message.request.value, writePlacesRequest);
      break;
    case 'authenticate':
      writer.message(10, message.request.value, writeAuthenticateRequest);
      break;
    case 'expiringPut':
      writer.message(11, message.request.value, writePutRequest);
      break;
    case 'grant':
      writer.message(12, message.request.value, writeGrantRequest);
      break;
    case 'renew':
      writer.message(13, message.request.value, writeRenewRequest);
      break;
    case 'revoke':
      writer.message(14, message.request.value, writeRevokeRequest);
      break;
    case 'poll':
      writer.message(16, message.request.value, writePollRequest);
      break;
    case 'deleteRange':
      writer.message(17, message.request.value, writeCountRequest);
      break;
    case 'cancelPoll':
      writer.message(18, message.request.value, writeCancelPollRequest);
      break;
    case 'keepingPut':
      writer.message(19, message.request.value, writePutRequest);
      break;
    case 'increment':
      writer.message(20, message.request.value, writeIncrementRequest);
      break;
    case 'touch':
      writer.message(21, message.request.value, writeTouchRequest);
      break;
    case 'listLeases':
      writer.message(22, message.request.value, writeListLeasesRequest);
      break;
    case 'showLease':
      writer.message(23, message.request.value, writeShowLeaseRequest);
      break;
    case 'showLock':
      writer.message(24, message.request.value, writeShowLockRequest);
      break;
    case 'read':
      writer.message(25, message.request.value, writeReadRequest);
      break;
    case 'openSnapshot':
      writer.message(26, message.request.value, writeOpenSnapshotRequest);
      break;
    case 'renewSnapshot':
      writer.message(27, message.request.value, writeRenewSnapshotRequest);
      break;
    case 'closeSnapshot':
      writer.message(28, message.request.value, writeCloseSnapshotRequest);
      break;
    case 'identify':
      writer.message(29, message.request.value, writeIdentifyRequest);
      break;
  }
  writer.uint32(2, message.timeoutMs);
  writer.uint64(1, message.id);
}

export function readOperation(
  reader: MessageReader,
  end: number,
  message: Operation = { id: 0, timeoutMs: 0, request: { case: undefined }, session: undefined },
): Operation {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.id = reader.uint64();
        break;
      case 2:
        message.timeoutMs = reader.uint32();
        break;
      case 3:
        message.request = {
          case: 'get',
          value: readGetRequest(
            reader,
            reader.end(),
            message.request.case === 'get' ? message.request.value : undefined,
          ),
        };
        break;
      case 4:
        message.request = {
          case: 'put',
          value: readPutRequest(
            reader,
            reader.end(),
            message.request.case === 'put' ? message.request.value : undefined,
          ),
        };
        break;
      case 5:
        message.request = {
          case: 'delete',
          value: readDeleteRequest(
            reader,
            reader.end(),
            message.request.case === 'delete' ? message.request.value : undefined,
          ),
        };
        break;
      case 6:
        message.request = {
          case: 'scan',
          value: readScanRequest(
            reader,
            reader.end(),
            message.request.case === 'scan' ? message.request.value : undefined,
          ),
        };
        break;
      case 7:
        message.request = {
          case: 'batch',
          value: readBatchRequest(
            reader,
            reader.end(),
            message.request.case === 'batch' ? message.request.value : undefined,
          ),
        };
        break;
      case 8:
        message.request = {
          case: 'count',
          value: readCountRequest(
            reader,
            reader.end(),
            message.request.case === 'count' ? message.request.value : undefined,
          ),
        };
        break;
      case 9:
        message.request = {
          case: 'places',
          value: readPlacesRequest(
            reader,
            reader.end(),
            message.request.case === 'places' ? message.request.value : undefined,
          ),
        };
        break;
      case 10:
        message.request = {
          case: 'authenticate',
          value: readAuthenticateRequest(
            reader,
            reader.end(),
            message.request.case === 'authenticate' ? message.request.value : undefined,
          ),
        };
        break;
      case 11:
        message.request = {
          case: 'expiringPut',
          value: readPutRequest(
            reader,
            reader.end(),
            message.request.case === 'expiringPut' ? message.request.value : undefined,
          ),
        };
        break;
      case 12:
        message.request = {
          case: 'grant',
          value: readGrantRequest(
            reader,
            reader.end(),
            message.request.case === 'grant' ? message.request.value : undefined,
          ),
        };
        break;
      case 13:
        message.request = {
          case: 'renew',
          value: readRenewRequest(
            reader,
            reader.end(),
            message.request.case === 'renew' ? message.request.value : undefined,
          ),
        };
        break;
      case 14:
        message.request = {
          case: 'revoke',
          value: readRevokeRequest(
            reader,
            reader.end(),
            message.request.case === 'revoke' ? message.request.value : undefined,
          ),
        };
        break;
      case 16:
        message.request = {
          case: 'poll',
          value: readPollRequest(
            reader,
            reader.end(),
            message.request.case === 'poll' ? message.request.value : undefined,
          ),
        };
        break;
      case 17:
        message.request = {
          case: 'deleteRange',
          value: readCountRequest(
            reader,
            reader.end(),
            message.request.case === 'deleteRange' ? message.request.value : undefined,
          ),
        };
        break;
      case 18:
        message.request = {
          case: 'cancelPoll',
          value: readCancelPollRequest(
            reader,
            reader.end(),
            message.request.case === 'cancelPoll' ? message.request.value : undefined,
          ),
        };
        break;
      case 19:
        message.request = {
          case: 'keepingPut',
          value: readPutRequest(
            reader,
            reader.end(),
            message.request.case === 'keepingPut' ? message.request.value : undefined,
          ),
        };
        break;
      case 20:
        message.request = {
          case: 'increment',
          value: readIncrementRequest(
            reader,
            reader.end(),
            message.request.case === 'increment' ? message.request.value : undefined,
          ),
        };
        break;
      case 21:
        message.request = {
          case: 'touch',
          value: readTouchRequest(
            reader,
            reader.end(),
            message.request.case === 'touch' ? message.request.value : undefined,
          ),
        };
        break;
      case 22:
        message.request = {
          case: 'listLeases',
          value: readListLeasesRequest(
            reader,
            reader.end(),
            message.request.case === 'listLeases' ? message.request.value : undefined,
          ),
        };
        break;
      case 23:
        message.request = {
          case: 'showLease',
          value: readShowLeaseRequest(
            reader,
            reader.end(),
            message.request.case === 'showLease' ? message.request.value : undefined,
          ),
        };
        break;
      case 24:
        message.request = {
          case: 'showLock',
          value: readShowLockRequest(
            reader,
            reader.end(),
            message.request.case === 'showLock' ? message.request.value : undefined,
          ),
        };
        break;
      case 25:
        message.request = {
          case: 'read',
          value: readReadRequest(
            reader,
            reader.end(),
            message.request.case === 'read' ? message.request.value : undefined,
          ),
        };
        break;
      case 26:
        message.request = {
          case: 'openSnapshot',
          value: readOpenSnapshotRequest(
            reader,
            reader.end(),
            message.request.case === 'openSnapshot' ? message.request.value : undefined,
          ),
        };
        break;
      case 27:
        message.request = {
          case: 'renewSnapshot',
          value: readRenewSnapshotRequest(
            reader,
            reader.end(),
            message.request.case === 'renewSnapshot' ? message.request.value : undefined,
          ),
        };
        break;
      case 28:
        message.request = {
          case: 'closeSnapshot',
          value: readCloseSnapshotRequest(
            reader,
            reader.end(),
            message.request.case === 'closeSnapshot' ? message.request.value : undefined,
          ),
        };
        break;
      case 29:
        message.request = {
          case: 'identify',
          value: readIdentifyRequest(
            reader,
            reader.end(),
            message.request.case === 'identify' ? message.request.value : undefined,
          ),
        };
        break;
      case 15:
        message.session = readSession(reader, reader.end(), message.session);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface OperationAnswer {
  id: number;
  result:
    | { case: 'get'; value: GetResponse }
    | { case: 'put'; value: PutResponse }
    | { case: 'delete'; value: DeleteResponse }
    | { case: 'scan'; value: ScanResponse }
    | { case: 'batch'; value: BatchResponse }
    | { case: 'count'; value: CountResponse }
    | { case: 'places'; value: PlacesResponse }
    | { case: 'authenticate'; value: AuthenticateResponse }
    | { case: 'grant'; value: GrantResponse }
    | { case: 'renew'; value: RenewResponse }
    | { case: 'revoke'; value: RevokeResponse }
    | { case: 'poll'; value: WatchResponse }
    | { case: 'deleteRange'; value: CountResponse }
    | { case: 'increment'; value: IncrementResponse }
    | { case: 'touch'; value: TouchResponse }
    | { case: 'listLeases'; value: ListLeasesResponse }
    | { case: 'showLease'; value: ShowLeaseResponse }
    | { case: 'showLock'; value: ShowLockResponse }
    | { case: 'read'; value: ReadResponse }
    | { case: 'openSnapshot'; value: OpenSnapshotResponse }
    | { case: 'renewSnapshot'; value: RenewSnapshotResponse }
    | { case: 'closeSnapshot'; value: CloseSnapshotResponse }
    | { case: 'identify'; value: IdentifyResponse }
    | { case: 'error'; value: Error }
    | { case: undefined; value?: undefined };
}

export interface OperationAnswerInit {
  readonly id?: number | undefined;
  readonly result?:
    | { readonly case: 'get'; readonly value: GetResponseInit }
    | { readonly case: 'put'; readonly value: PutResponseInit }
    | { readonly case: 'delete'; readonly value: DeleteResponseInit }
    | { readonly case: 'scan'; readonly value: ScanResponseInit }
    | { readonly case: 'batch'; readonly value: BatchResponseInit }
    | { readonly case: 'count'; readonly value: CountResponseInit }
    | { readonly case: 'places'; readonly value: PlacesResponseInit }
    | { readonly case: 'authenticate'; readonly value: AuthenticateResponseInit }
    | { readonly case: 'grant'; readonly value: GrantResponseInit }
    | { readonly case: 'renew'; readonly value: RenewResponseInit }
    | { readonly case: 'revoke'; readonly value: RevokeResponseInit }
    | { readonly case: 'poll'; readonly value: WatchResponseInit }
    | { readonly case: 'deleteRange'; readonly value: CountResponseInit }
    | { readonly case: 'increment'; readonly value: IncrementResponseInit }
    | { readonly case: 'touch'; readonly value: TouchResponseInit }
    | { readonly case: 'listLeases'; readonly value: ListLeasesResponseInit }
    | { readonly case: 'showLease'; readonly value: ShowLeaseResponseInit }
    | { readonly case: 'showLock'; readonly value: ShowLockResponseInit }
    | { readonly case: 'read'; readonly value: ReadResponseInit }
    | { readonly case: 'openSnapshot'; readonly value: OpenSnapshotResponseInit }
    | { readonly case: 'renewSnapshot'; readonly value: RenewSnapshotResponseInit }
    | { readonly case: 'closeSnapshot'; readonly value: CloseSnapshotResponseInit }
    | { readonly case: 'identify'; readonly value: IdentifyResponseInit }
    | { readonly case: 'error'; readonly value: ErrorInit }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
}

export const OperationAnswer: MessageCodec<OperationAnswerInit, OperationAnswer> = messageCodec(
  'matrixkv.v1.OperationAnswer',
  { write: writeOperationAnswer, read: readOperationAnswer },
);

export function writeOperationAnswer(writer: MessageWriter, message: OperationAnswerInit): void {
  switch (message.result?.case) {
    case 'get':
      writer.message(3, message.result.value, writeGetResponse);
      break;
    case 'put':
      writer.message(4, message.result.value, writePutResponse);
      break;
    case 'delete':
      writer.message(5, message.result.value, writeDeleteResponse);
      break;
    case 'scan':
      writer.message(6, message.result.value, writeScanResponse);
      break;
    case 'batch':
      writer.message(7, message.result.value, writeBatchResponse);
      break;
    case 'count':
      writer.message(8, message.result.value, writeCountResponse);
      break;
    case 'places':
      writer.message(9, message.result.value, writePlacesResponse);
      break;
    case 'authenticate':
      writer.message(10, message.result.value, writeAuthenticateResponse);
      break;
    case 'grant':
      writer.message(12, message.result.value, writeGrantResponse);
      break;
    case 'renew':
      writer.message(13, message.result.value, writeRenewResponse);
      break;
    case 'revoke':
      writer.message(14, message.result.value, writeRevokeResponse);
      break;
    case 'poll':
      writer.message(16, message.result.value, writeWatchResponse);
      break;
    case 'deleteRange':
      writer.message(17, message.result.value, writeCountResponse);
      break;
    case 'increment':
      writer.message(20, message.result.value, writeIncrementResponse);
      break;
    case 'touch':
      writer.message(21, message.result.value, writeTouchResponse);
      break;
    case 'listLeases':
      writer.message(22, message.result.value, writeListLeasesResponse);
      break;
    case 'showLease':
      writer.message(23, message.result.value, writeShowLeaseResponse);
      break;
    case 'showLock':
      writer.message(24, message.result.value, writeShowLockResponse);
      break;
    case 'read':
      writer.message(25, message.result.value, writeReadResponse);
      break;
    case 'openSnapshot':
      writer.message(26, message.result.value, writeOpenSnapshotResponse);
      break;
    case 'renewSnapshot':
      writer.message(27, message.result.value, writeRenewSnapshotResponse);
      break;
    case 'closeSnapshot':
      writer.message(28, message.result.value, writeCloseSnapshotResponse);
      break;
    case 'identify':
      writer.message(29, message.result.value, writeIdentifyResponse);
      break;
    case 'error':
      writer.message(15, message.result.value, writeError);
      break;
  }
  writer.uint64(1, message.id);
}

export function readOperationAnswer(
  reader: MessageReader,
  end: number,
  message: OperationAnswer = { id: 0, result: { case: undefined } },
): OperationAnswer {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.id = reader.uint64();
        break;
      case 3:
        message.result = {
          case: 'get',
          value: readGetResponse(
            reader,
            reader.end(),
            message.result.case === 'get' ? message.result.value : undefined,
          ),
        };
        break;
      case 4:
        message.result = {
          case: 'put',
          value: readPutResponse(
            reader,
            reader.end(),
            message.result.case === 'put' ? message.result.value : undefined,
          ),
        };
        break;
      case 5:
        message.result = {
          case: 'delete',
          value: readDeleteResponse(
            reader,
            reader.end(),
            message.result.case === 'delete' ? message.result.value : undefined,
          ),
        };
        break;
      case 6:
        message.result = {
          case: 'scan',
          value: readScanResponse(
            reader,
            reader.end(),
            message.result.case === 'scan' ? message.result.value : undefined,
          ),
        };
        break;
      case 7:
        message.result = {
          case: 'batch',
          value: readBatchResponse(
            reader,
            reader.end(),
            message.result.case === 'batch' ? message.result.value : undefined,
          ),
        };
        break;
      case 8:
        message.result = {
          case: 'count',
          value: readCountResponse(
            reader,
            reader.end(),
            message.result.case === 'count' ? message.result.value : undefined,
          ),
        };
        break;
      case 9:
        message.result = {
          case: 'places',
          value: readPlacesResponse(
            reader,
            reader.end(),
            message.result.case === 'places' ? message.result.value : undefined,
          ),
        };
        break;
      case 10:
        message.result = {
          case: 'authenticate',
          value: readAuthenticateResponse(
            reader,
            reader.end(),
            message.result.case === 'authenticate' ? message.result.value : undefined,
          ),
        };
        break;
      case 12:
        message.result = {
          case: 'grant',
          value: readGrantResponse(
            reader,
            reader.end(),
            message.result.case === 'grant' ? message.result.value : undefined,
          ),
        };
        break;
      case 13:
        message.result = {
          case: 'renew',
          value: readRenewResponse(
            reader,
            reader.end(),
            message.result.case === 'renew' ? message.result.value : undefined,
          ),
        };
        break;
      case 14:
        message.result = {
          case: 'revoke',
          value: readRevokeResponse(
            reader,
            reader.end(),
            message.result.case === 'revoke' ? message.result.value : undefined,
          ),
        };
        break;
      case 16:
        message.result = {
          case: 'poll',
          value: readWatchResponse(
            reader,
            reader.end(),
            message.result.case === 'poll' ? message.result.value : undefined,
          ),
        };
        break;
      case 17:
        message.result = {
          case: 'deleteRange',
          value: readCountResponse(
            reader,
            reader.end(),
            message.result.case === 'deleteRange' ? message.result.value : undefined,
          ),
        };
        break;
      case 20:
        message.result = {
          case: 'increment',
          value: readIncrementResponse(
            reader,
            reader.end(),
            message.result.case === 'increment' ? message.result.value : undefined,
          ),
        };
        break;
      case 21:
        message.result = {
          case: 'touch',
          value: readTouchResponse(
            reader,
            reader.end(),
            message.result.case === 'touch' ? message.result.value : undefined,
          ),
        };
        break;
      case 22:
        message.result = {
          case: 'listLeases',
          value: readListLeasesResponse(
            reader,
            reader.end(),
            message.result.case === 'listLeases' ? message.result.value : undefined,
          ),
        };
        break;
      case 23:
        message.result = {
          case: 'showLease',
          value: readShowLeaseResponse(
            reader,
            reader.end(),
            message.result.case === 'showLease' ? message.result.value : undefined,
          ),
        };
        break;
      case 24:
        message.result = {
          case: 'showLock',
          value: readShowLockResponse(
            reader,
            reader.end(),
            message.result.case === 'showLock' ? message.result.value : undefined,
          ),
        };
        break;
      case 25:
        message.result = {
          case: 'read',
          value: readReadResponse(
            reader,
            reader.end(),
            message.result.case === 'read' ? message.result.value : undefined,
          ),
        };
        break;
      case 26:
        message.result = {
          case: 'openSnapshot',
          value: readOpenSnapshotResponse(
            reader,
            reader.end(),
            message.result.case === 'openSnapshot' ? message.result.value : undefined,
          ),
        };
        break;
      case 27:
        message.result = {
          case: 'renewSnapshot',
          value: readRenewSnapshotResponse(
            reader,
            reader.end(),
            message.result.case === 'renewSnapshot' ? message.result.value : undefined,
          ),
        };
        break;
      case 28:
        message.result = {
          case: 'closeSnapshot',
          value: readCloseSnapshotResponse(
            reader,
            reader.end(),
            message.result.case === 'closeSnapshot' ? message.result.value : undefined,
          ),
        };
        break;
      case 29:
        message.result = {
          case: 'identify',
          value: readIdentifyResponse(
            reader,
            reader.end(),
            message.result.case === 'identify' ? message.result.value : undefined,
          ),
        };
        break;
      case 15:
        message.result = {
          case: 'error',
          value: readError(
            reader,
            reader.end(),
            message.result.case === 'error' ? message.result.value : undefined,
          ),
        };
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Asks for the next response of a watch. */
export interface PollRequest {
  watch: WatchRequest | undefined;
  /** How long the node waits if there is no change yet. A watch without a token never waits. */
  waitMs: number;
}

export interface PollRequestInit {
  readonly watch?: WatchRequestInit | undefined;
  readonly waitMs?: number | undefined;
}

export const PollRequest: MessageCodec<PollRequestInit, PollRequest> = messageCodec(
  'matrixkv.v1.PollRequest',
  { write: writePollRequest, read: readPollRequest },
);

export function writePollRequest(writer: MessageWriter, message: PollRequestInit): void {
  writer.uint32(2, message.waitMs);
  writer.message(1, message.watch, writeWatchRequest);
}

export function readPollRequest(
  reader: MessageReader,
  end: number,
  message: PollRequest = { watch: undefined, waitMs: 0 },
): PollRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.watch = readWatchRequest(reader, reader.end(), message.watch);
        break;
      case 2:
        message.waitMs = reader.uint32();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/**
 * Ends a poll of this stream, which then fails with CANCELLED unless it has completed. The operation
 * itself gets no response.
 */
export interface CancelPollRequest {
  id: number;
}

export interface CancelPollRequestInit {
  readonly id?: number | undefined;
}

export const CancelPollRequest: MessageCodec<CancelPollRequestInit, CancelPollRequest> =
  messageCodec('matrixkv.v1.CancelPollRequest', {
    write: writeCancelPollRequest,
    read: readCancelPollRequest,
  });

export function writeCancelPollRequest(
  writer: MessageWriter,
  message: CancelPollRequestInit,
): void {
  writer.uint64(1, message.id);
}

export function readCancelPollRequest(
  reader: MessageReader,
  end: number,
  message: CancelPollRequest = { id: 0 },
): CancelPollRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.id = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/**
 * The current leader of a key range. This is only a hint, because every node accepts every
 * operation.
 */
export interface Place {
  start: Uint8Array;
  /** Empty means no upper bound. */
  end: Uint8Array;
  /** `host:port`, or empty if no leader is known. */
  address: string;
}

export interface PlaceInit {
  readonly start?: Uint8Array | undefined;
  readonly end?: Uint8Array | undefined;
  readonly address?: string | undefined;
}

export const Place: MessageCodec<PlaceInit, Place> = messageCodec('matrixkv.v1.Place', {
  write: writePlace,
  read: readPlace,
});

export function writePlace(writer: MessageWriter, message: PlaceInit): void {
  writer.string(3, message.address);
  writer.bytes(2, message.end);
  writer.bytes(1, message.start);
}

export function readPlace(
  reader: MessageReader,
  end: number,
  message: Place = { start: EMPTY, end: EMPTY, address: '' },
): Place {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.start = reader.bytes();
        break;
      case 2:
        message.end = reader.bytes();
        break;
      case 3:
        message.address = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface PlacesRequest {
  start: Uint8Array;
  end: Uint8Array;
  /** The maximum number of places to return. 0 returns all. */
  limit: number;
}

export interface PlacesRequestInit {
  readonly start?: Uint8Array | undefined;
  readonly end?: Uint8Array | undefined;
  readonly limit?: number | undefined;
}

export const PlacesRequest: MessageCodec<PlacesRequestInit, PlacesRequest> = messageCodec(
  'matrixkv.v1.PlacesRequest',
  { write: writePlacesRequest, read: readPlacesRequest },
);

export function writePlacesRequest(writer: MessageWriter, message: PlacesRequestInit): void {
  writer.uint32(3, message.limit);
  writer.bytes(2, message.end);
  writer.bytes(1, message.start);
}

export function readPlacesRequest(
  reader: MessageReader,
  end: number,
  message: PlacesRequest = { start: EMPTY, end: EMPTY, limit: 0 },
): PlacesRequest {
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
      default:
        reader.skip();
    }
  }
  return message;
}

export interface PlacesResponse {
  /** In key order. */ places: Place[];
}

export interface PlacesResponseInit {
  readonly places?: readonly PlaceInit[] | undefined;
}

export const PlacesResponse: MessageCodec<PlacesResponseInit, PlacesResponse> = messageCodec(
  'matrixkv.v1.PlacesResponse',
  { write: writePlacesResponse, read: readPlacesResponse },
);

export function writePlacesResponse(writer: MessageWriter, message: PlacesResponseInit): void {
  writer.messages(1, message.places, writePlace);
}

export function readPlacesResponse(
  reader: MessageReader,
  end: number,
  message: PlacesResponse = { places: [] },
): PlacesResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.places.push(readPlace(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Needs Prophet. */
export interface IdentifyRequest {}

export interface IdentifyRequestInit {}

export const IdentifyRequest: MessageCodec<IdentifyRequestInit, IdentifyRequest> = messageCodec(
  'matrixkv.v1.IdentifyRequest',
  { write: writeIdentifyRequest, read: readIdentifyRequest },
);

export function writeIdentifyRequest(): void {}

export function readIdentifyRequest(
  reader: MessageReader,
  end: number,
  message: IdentifyRequest = {},
): IdentifyRequest {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface IdentifyResponse {
  /** Differs between any two clusters, even if they have the same cluster id. Empty if unknown. */
  instanceId: string;
}

export interface IdentifyResponseInit {
  readonly instanceId?: string | undefined;
}

export const IdentifyResponse: MessageCodec<IdentifyResponseInit, IdentifyResponse> = messageCodec(
  'matrixkv.v1.IdentifyResponse',
  { write: writeIdentifyResponse, read: readIdentifyResponse },
);

export function writeIdentifyResponse(writer: MessageWriter, message: IdentifyResponseInit): void {
  writer.string(1, message.instanceId);
}

export function readIdentifyResponse(
  reader: MessageReader,
  end: number,
  message: IdentifyResponse = { instanceId: '' },
): IdentifyResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.instanceId = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/**
 * Sets the bearer token for all later operations of the stream, which need not wait for the
 * response. Send it again to replace a token that expires. If the token is invalid, later operations
 * fail too.
 */
export interface AuthenticateRequest {
  token: string;
}

export interface AuthenticateRequestInit {
  readonly token?: string | undefined;
}

export const AuthenticateRequest: MessageCodec<AuthenticateRequestInit, AuthenticateRequest> =
  messageCodec('matrixkv.v1.AuthenticateRequest', {
    write: writeAuthenticateRequest,
    read: readAuthenticateRequest,
  });

export function writeAuthenticateRequest(
  writer: MessageWriter,
  message: AuthenticateRequestInit,
): void {
  writer.string(1, message.token);
}

export function readAuthenticateRequest(
  reader: MessageReader,
  end: number,
  message: AuthenticateRequest = { token: '' },
): AuthenticateRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.token = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthenticateResponse {}

export interface AuthenticateResponseInit {}

export const AuthenticateResponse: MessageCodec<AuthenticateResponseInit, AuthenticateResponse> =
  messageCodec('matrixkv.v1.AuthenticateResponse', {
    write: writeAuthenticateResponse,
    read: readAuthenticateResponse,
  });

export function writeAuthenticateResponse(): void {}

export function readAuthenticateResponse(
  reader: MessageReader,
  end: number,
  message: AuthenticateResponse = {},
): AuthenticateResponse {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface OperateRequest {
  /**
   * Set in the first message: the id of the cluster that the client expects, so that a reused
   * address cannot lead it to another cluster. Empty if the client does not know it yet. Encode it
   * before `operations`, because a node starts the first operations of a long message before it has
   * read the rest.
   */
  clusterId: string;
  operations: Operation[];
}

export interface OperateRequestInit {
  readonly clusterId?: string | undefined;
  readonly operations?: readonly OperationInit[] | undefined;
}

export const OperateRequest: MessageCodec<OperateRequestInit, OperateRequest> = messageCodec(
  'matrixkv.v1.OperateRequest',
  { write: writeOperateRequest, read: readOperateRequest },
);

export function writeOperateRequest(writer: MessageWriter, message: OperateRequestInit): void {
  writer.messages(2, message.operations, writeOperation);
  writer.string(1, message.clusterId);
}

export function readOperateRequest(
  reader: MessageReader,
  end: number,
  message: OperateRequest = { clusterId: '', operations: [] },
): OperateRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.clusterId = reader.string();
        break;
      case 2:
        message.operations.push(readOperation(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface OperateResponse {
  /** Set in the first message, which precedes all responses. */ clusterId: string;
  answers: OperationAnswer[];
  /**
   * The leaders to which operations of this message were forwarded. The client should send later
   * operations on those ranges directly to them.
   */
  places: Place[];
  /**
   * Reports progress while a message from the client is arriving slowly. The value is the id of the
   * last operation before that message, or 0.
   */
  receivingAfter: number | undefined;
}

export interface OperateResponseInit {
  readonly clusterId?: string | undefined;
  readonly answers?: readonly OperationAnswerInit[] | undefined;
  readonly places?: readonly PlaceInit[] | undefined;
  readonly receivingAfter?: number | undefined;
}

export const OperateResponse: MessageCodec<OperateResponseInit, OperateResponse> = messageCodec(
  'matrixkv.v1.OperateResponse',
  { write: writeOperateResponse, read: readOperateResponse },
);

export function writeOperateResponse(writer: MessageWriter, message: OperateResponseInit): void {
  if (message.receivingAfter !== undefined) writer.presentUint64(4, message.receivingAfter);
  writer.messages(3, message.places, writePlace);
  writer.messages(2, message.answers, writeOperationAnswer);
  writer.string(1, message.clusterId);
}

export function readOperateResponse(
  reader: MessageReader,
  end: number,
  message: OperateResponse = { clusterId: '', answers: [], places: [], receivingAfter: undefined },
): OperateResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.clusterId = reader.string();
        break;
      case 2:
        message.answers.push(readOperationAnswer(reader, reader.end()));
        break;
      case 3:
        message.places.push(readPlace(reader, reader.end()));
        break;
      case 4:
        message.receivingAfter = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export const OPERATIONS_PROTO: ProtoFile = {
  descriptor:
    'ChxtYXRyaXhrdi92MS9vcGVyYXRpb25zLnByb3RvEgttYXRyaXhrdi52MRoUbWF0cml4a3YvdjEva3YucHJvdG8aF21hdHJpeGt2L3YxL3NoYXJkLnByb3RvIvIMCglPcGVyYXRpb24SDgoCaWQYASABKARSAmlkEh0KCnRpbWVvdXRfbXMYAiABKA1SCXRpbWVvdXRNcxIrCgNnZXQYAyABKAsyFy5tYXRyaXhrdi52MS5HZXRSZXF1ZXN0SABSA2dldBIrCgNwdXQYBCABKAsyFy5tYXRyaXhrdi52MS5QdXRSZXF1ZXN0SABSA3B1dBI0CgZkZWxldGUYBSABKAsyGi5tYXRyaXhrdi52MS5EZWxldGVSZXF1ZXN0SABSBmRlbGV0ZRIuCgRzY2FuGAYgASgLMhgubWF0cml4a3YudjEuU2NhblJlcXVlc3RIAFIEc2NhbhIxCgViYXRjaBgHIAEoCzIZLm1hdHJpeGt2LnYxLkJhdGNoUmVxdWVzdEgAUgViYXRjaBIxCgVjb3VudBgIIAEoCzIZLm1hdHJpeGt2LnYxLkNvdW50UmVxdWVzdEgAUgVjb3VudBI0CgZwbGFjZXMYCSABKAsyGi5tYXRyaXhrdi52MS5QbGFjZXNSZXF1ZXN0SABSBnBsYWNlcxJGCgxhdXRoZW50aWNhdGUYCiABKAsyIC5tYXRyaXhrdi52MS5BdXRoZW50aWNhdGVSZXF1ZXN0SABSDGF1dGhlbnRpY2F0ZRI8CgxleHBpcmluZ19wdXQYCyABKAsyFy5tYXRyaXhrdi52MS5QdXRSZXF1ZXN0SABSC2V4cGlyaW5nUHV0EjEKBWdyYW50GAwgASgLMhkubWF0cml4a3YudjEuR3JhbnRSZXF1ZXN0SABSBWdyYW50EjEKBXJlbmV3GA0gASgLMhkubWF0cml4a3YudjEuUmVuZXdSZXF1ZXN0SABSBXJlbmV3EjQKBnJldm9rZRgOIAEoCzIaLm1hdHJpeGt2LnYxLlJldm9rZVJlcXVlc3RIAFIGcmV2b2tlEi4KBHBvbGwYECABKAsyGC5tYXRyaXhrdi52MS5Qb2xsUmVxdWVzdEgAUgRwb2xsEj4KDGRlbGV0ZV9yYW5nZRgRIAEoCzIZLm1hdHJpeGt2LnYxLkNvdW50UmVxdWVzdEgAUgtkZWxldGVSYW5nZRJBCgtjYW5jZWxfcG9sbBgSIAEoCzIeLm1hdHJpeGt2LnYxLkNhbmNlbFBvbGxSZXF1ZXN0SABSCmNhbmNlbFBvbGwSOgoLa2VlcGluZ19wdXQYEyABKAsyFy5tYXRyaXhrdi52MS5QdXRSZXF1ZXN0SABSCmtlZXBpbmdQdXQSPQoJaW5jcmVtZW50GBQgASgLMh0ubWF0cml4a3YudjEuSW5jcmVtZW50UmVxdWVzdEgAUglpbmNyZW1lbnQSMQoFdG91Y2gYFSABKAsyGS5tYXRyaXhrdi52MS5Ub3VjaFJlcXVlc3RIAFIFdG91Y2gSQQoLbGlzdF9sZWFzZXMYFiABKAsyHi5tYXRyaXhrdi52MS5MaXN0TGVhc2VzUmVxdWVzdEgAUgpsaXN0TGVhc2VzEj4KCnNob3dfbGVhc2UYFyABKAsyHS5tYXRyaXhrdi52MS5TaG93TGVhc2VSZXF1ZXN0SABSCXNob3dMZWFzZRI7CglzaG93X2xvY2sYGCABKAsyHC5tYXRyaXhrdi52MS5TaG93TG9ja1JlcXVlc3RIAFIIc2hvd0xvY2sSLgoEcmVhZBgZIAEoCzIYLm1hdHJpeGt2LnYxLlJlYWRSZXF1ZXN0SABSBHJlYWQSRwoNb3Blbl9zbmFwc2hvdBgaIAEoCzIgLm1hdHJpeGt2LnYxLk9wZW5TbmFwc2hvdFJlcXVlc3RIAFIMb3BlblNuYXBzaG90EkoKDnJlbmV3X3NuYXBzaG90GBsgASgLMiEubWF0cml4a3YudjEuUmVuZXdTbmFwc2hvdFJlcXVlc3RIAFINcmVuZXdTbmFwc2hvdBJKCg5jbG9zZV9zbmFwc2hvdBgcIAEoCzIhLm1hdHJpeGt2LnYxLkNsb3NlU25hcHNob3RSZXF1ZXN0SABSDWNsb3NlU25hcHNob3QSOgoIaWRlbnRpZnkYHSABKAsyHC5tYXRyaXhrdi52MS5JZGVudGlmeVJlcXVlc3RIAFIIaWRlbnRpZnkSMwoHc2Vzc2lvbhgPIAEoCzIULm1hdHJpeGt2LnYxLlNlc3Npb25IAVIHc2Vzc2lvbogBAUIJCgdyZXF1ZXN0QgoKCF9zZXNzaW9uIp4LCg9PcGVyYXRpb25BbnN3ZXISDgoCaWQYASABKARSAmlkEiwKA2dldBgDIAEoCzIYLm1hdHJpeGt2LnYxLkdldFJlc3BvbnNlSABSA2dldBIsCgNwdXQYBCABKAsyGC5tYXRyaXhrdi52MS5QdXRSZXNwb25zZUgAUgNwdXQSNQoGZGVsZXRlGAUgASgLMhsubWF0cml4a3YudjEuRGVsZXRlUmVzcG9uc2VIAFIGZGVsZXRlEi8KBHNjYW4YBiABKAsyGS5tYXRyaXhrdi52MS5TY2FuUmVzcG9uc2VIAFIEc2NhbhIyCgViYXRjaBgHIAEoCzIaLm1hdHJpeGt2LnYxLkJhdGNoUmVzcG9uc2VIAFIFYmF0Y2gSMgoFY291bnQYCCABKAsyGi5tYXRyaXhrdi52MS5Db3VudFJlc3BvbnNlSABSBWNvdW50EjUKBnBsYWNlcxgJIAEoCzIbLm1hdHJpeGt2LnYxLlBsYWNlc1Jlc3BvbnNlSABSBnBsYWNlcxJHCgxhdXRoZW50aWNhdGUYCiABKAsyIS5tYXRyaXhrdi52MS5BdXRoZW50aWNhdGVSZXNwb25zZUgAUgxhdXRoZW50aWNhdGUSMgoFZ3JhbnQYDCABKAsyGi5tYXRyaXhrdi52MS5HcmFudFJlc3BvbnNlSABSBWdyYW50EjIKBXJlbmV3GA0gASgLMhoubWF0cml4a3YudjEuUmVuZXdSZXNwb25zZUgAUgVyZW5ldxI1CgZyZXZva2UYDiABKAsyGy5tYXRyaXhrdi52MS5SZXZva2VSZXNwb25zZUgAUgZyZXZva2USMAoEcG9sbBgQIAEoCzIaLm1hdHJpeGt2LnYxLldhdGNoUmVzcG9uc2VIAFIEcG9sbBI/CgxkZWxldGVfcmFuZ2UYESABKAsyGi5tYXRyaXhrdi52MS5Db3VudFJlc3BvbnNlSABSC2RlbGV0ZVJhbmdlEj4KCWluY3JlbWVudBgUIAEoCzIeLm1hdHJpeGt2LnYxLkluY3JlbWVudFJlc3BvbnNlSABSCWluY3JlbWVudBIyCgV0b3VjaBgVIAEoCzIaLm1hdHJpeGt2LnYxLlRvdWNoUmVzcG9uc2VIAFIFdG91Y2gSQgoLbGlzdF9sZWFzZXMYFiABKAsyHy5tYXRyaXhrdi52MS5MaXN0TGVhc2VzUmVzcG9uc2VIAFIKbGlzdExlYXNlcxI/CgpzaG93X2xlYXNlGBcgASgLMh4ubWF0cml4a3YudjEuU2hvd0xlYXNlUmVzcG9uc2VIAFIJc2hvd0xlYXNlEjwKCXNob3dfbG9jaxgYIAEoCzIdLm1hdHJpeGt2LnYxLlNob3dMb2NrUmVzcG9uc2VIAFIIc2hvd0xvY2sSLwoEcmVhZBgZIAEoCzIZLm1hdHJpeGt2LnYxLlJlYWRSZXNwb25zZUgAUgRyZWFkEkgKDW9wZW5fc25hcHNob3QYGiABKAsyIS5tYXRyaXhrdi52MS5PcGVuU25hcHNob3RSZXNwb25zZUgAUgxvcGVuU25hcHNob3QSSwoOcmVuZXdfc25hcHNob3QYGyABKAsyIi5tYXRyaXhrdi52MS5SZW5ld1NuYXBzaG90UmVzcG9uc2VIAFINcmVuZXdTbmFwc2hvdBJLCg5jbG9zZV9zbmFwc2hvdBgcIAEoCzIiLm1hdHJpeGt2LnYxLkNsb3NlU25hcHNob3RSZXNwb25zZUgAUg1jbG9zZVNuYXBzaG90EjsKCGlkZW50aWZ5GB0gASgLMh0ubWF0cml4a3YudjEuSWRlbnRpZnlSZXNwb25zZUgAUghpZGVudGlmeRIqCgVlcnJvchgPIAEoCzISLm1hdHJpeGt2LnYxLkVycm9ySABSBWVycm9yQggKBnJlc3VsdCJXCgtQb2xsUmVxdWVzdBIvCgV3YXRjaBgBIAEoCzIZLm1hdHJpeGt2LnYxLldhdGNoUmVxdWVzdFIFd2F0Y2gSFwoHd2FpdF9tcxgCIAEoDVIGd2FpdE1zIiMKEUNhbmNlbFBvbGxSZXF1ZXN0Eg4KAmlkGAEgASgEUgJpZCJJCgVQbGFjZRIUCgVzdGFydBgBIAEoDFIFc3RhcnQSEAoDZW5kGAIgASgMUgNlbmQSGAoHYWRkcmVzcxgDIAEoCVIHYWRkcmVzcyJNCg1QbGFjZXNSZXF1ZXN0EhQKBXN0YXJ0GAEgASgMUgVzdGFydBIQCgNlbmQYAiABKAxSA2VuZBIUCgVsaW1pdBgDIAEoDVIFbGltaXQiPAoOUGxhY2VzUmVzcG9uc2USKgoGcGxhY2VzGAEgAygLMhIubWF0cml4a3YudjEuUGxhY2VSBnBsYWNlcyIRCg9JZGVudGlmeVJlcXVlc3QiMwoQSWRlbnRpZnlSZXNwb25zZRIfCgtpbnN0YW5jZV9pZBgBIAEoCVIKaW5zdGFuY2VJZCIrChNBdXRoZW50aWNhdGVSZXF1ZXN0EhQKBXRva2VuGAEgASgJUgV0b2tlbiIWChRBdXRoZW50aWNhdGVSZXNwb25zZSJnCg5PcGVyYXRlUmVxdWVzdBIdCgpjbHVzdGVyX2lkGAEgASgJUgljbHVzdGVySWQSNgoKb3BlcmF0aW9ucxgCIAMoCzIWLm1hdHJpeGt2LnYxLk9wZXJhdGlvblIKb3BlcmF0aW9ucyLWAQoPT3BlcmF0ZVJlc3BvbnNlEh0KCmNsdXN0ZXJfaWQYASABKAlSCWNsdXN0ZXJJZBI2CgdhbnN3ZXJzGAIgAygLMhwubWF0cml4a3YudjEuT3BlcmF0aW9uQW5zd2VyUgdhbnN3ZXJzEioKBnBsYWNlcxgDIAMoCzISLm1hdHJpeGt2LnYxLlBsYWNlUgZwbGFjZXMSLAoPcmVjZWl2aW5nX2FmdGVyGAQgASgESABSDnJlY2VpdmluZ0FmdGVyiAEBQhIKEF9yZWNlaXZpbmdfYWZ0ZXIyVgoKT3BlcmF0aW9ucxJICgdPcGVyYXRlEhsubWF0cml4a3YudjEuT3BlcmF0ZVJlcXVlc3QaHC5tYXRyaXhrdi52MS5PcGVyYXRlUmVzcG9uc2UoATABQhhaFm1hdHJpeGt2L3YxO21hdHJpeGt2djFiBnByb3RvMw==',
  imports: [KV_PROTO, SHARD_PROTO],
};

export const Operations = {
  typeName: 'matrixkv.v1.Operations',
  file: OPERATIONS_PROTO,
  methods: {
    operate: {
      name: 'Operate',
      request: OperateRequest,
      response: OperateResponse,
      isRequestStream: true,
      isResponseStream: true,
    },
  },
} as const satisfies Service;
