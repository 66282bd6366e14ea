// Generated from proto/matrixkv/v1/keyspace.proto by `npm run gen`: do not edit.

import { EMPTY } from '../../../../kernel/bytes.ts';
import { EncodedList } from '../../../protobuf/encoded-list.ts';
import {
  type MessageCodec,
  type UnknownEnum,
  messageCodec,
} from '../../../protobuf/message-codec.ts';
import type { MessageReader } from '../../../protobuf/message-reader.ts';
import type { MessageWriter } from '../../../protobuf/message-writer.ts';
import type { ProtoFile } from '../../../protobuf/service.ts';
import {
  AUTH_PROTO,
  type Role,
  type RoleInit,
  type User,
  type UserInit,
  readRole,
  readUser,
  writeRole,
  writeUser,
} from '../../etcd/auth_pb.ts';
import {
  type Event,
  type EventInit,
  KeyValue,
  type KeyValueInit,
  MVCC_PROTO,
  readEvent,
  readKeyValue,
  writeEvent,
  writeKeyValue,
} from '../../etcd/mvcc_pb.ts';
import {
  type AuthRoleGrantPermissionRequest,
  type AuthRoleGrantPermissionRequestInit,
  type AuthRoleRevokePermissionRequest,
  type AuthRoleRevokePermissionRequestInit,
  type AuthUserGrantRoleRequest,
  type AuthUserGrantRoleRequestInit,
  type AuthUserRevokeRoleRequest,
  type AuthUserRevokeRoleRequestInit,
  type LeaseTimeToLiveRequest,
  type LeaseTimeToLiveRequestInit,
  type LeaseTimeToLiveResponse,
  type LeaseTimeToLiveResponseInit,
  RPC_PROTO,
  type RangeRequest,
  type RangeRequestInit,
  type ResponseHeader,
  type ResponseHeaderInit,
  type WatchCreateRequest,
  type WatchCreateRequestInit,
  readAuthRoleGrantPermissionRequest,
  readAuthRoleRevokePermissionRequest,
  readAuthUserGrantRoleRequest,
  readAuthUserRevokeRoleRequest,
  readLeaseTimeToLiveRequest,
  readLeaseTimeToLiveResponse,
  readRangeRequest,
  readResponseHeader,
  readWatchCreateRequest,
  writeAuthRoleGrantPermissionRequest,
  writeAuthRoleRevokePermissionRequest,
  writeAuthUserGrantRoleRequest,
  writeAuthUserRevokeRoleRequest,
  writeLeaseTimeToLiveRequest,
  writeLeaseTimeToLiveResponse,
  writeRangeRequest,
  writeResponseHeader,
  writeWatchCreateRequest,
} from '../../etcd/rpc_pb.ts';
import {
  SHARD_PROTO,
  type Session,
  type SessionInit,
  readSession,
  writeSession,
} from './shard_pb.ts';

export const KeyspacePhase = {
  /** The shard holds no keyspace. */
  UNSPECIFIED: 0,
  LOADING: 1,
  OPEN: 2,
  DELETING: 3,
} as const;
export type KeyspacePhase = (typeof KeyspacePhase)[keyof typeof KeyspacePhase] | UnknownEnum;

/** A call to the leader of the shard that holds the keyspace's key. */
export interface KeyspaceRequest {
  name: string;
  call:
    | { case: 'command'; value: KeyspaceCommand }
    /** A TxnRequest that does not write. */
    | { case: 'evaluate'; value: Uint8Array }
    | { case: 'range'; value: KeyspaceRange }
    | { case: 'history'; value: KeyspaceHistory }
    | { case: 'lease'; value: LeaseTimeToLiveRequest }
    /** False asks only for `lease_ids`. */
    | { case: 'leases'; value: boolean }
    /**
     * Describes the shard, even if it belongs to another keyspace. False is a probe, which does not
     * wait for commands that are being applied.
     */
    | { case: 'describe'; value: boolean }
    /** Gives the keyspace a shard of its own. */
    | { case: 'split'; value: boolean }
    | { case: 'group'; value: KeyspaceWriteGroup }
    | { case: 'loaded'; value: KeyspaceLoadedRange }
    /** Reads the KeyspaceAuth, unless it has this tag. */
    | { case: 'auth'; value: number }
    | { case: undefined; value?: undefined };
  /** As in KeyspaceCommand, for a read. The caller compares the `auth_tag` of the response. */
  user: string;
}

export interface KeyspaceRequestInit {
  readonly name?: string | undefined;
  readonly call?:
    | { readonly case: 'command'; readonly value: KeyspaceCommandInit }
    | { readonly case: 'evaluate'; readonly value: Uint8Array }
    | { readonly case: 'range'; readonly value: KeyspaceRangeInit }
    | { readonly case: 'history'; readonly value: KeyspaceHistoryInit }
    | { readonly case: 'lease'; readonly value: LeaseTimeToLiveRequestInit }
    | { readonly case: 'leases'; readonly value: boolean }
    | { readonly case: 'describe'; readonly value: boolean }
    | { readonly case: 'split'; readonly value: boolean }
    | { readonly case: 'group'; readonly value: KeyspaceWriteGroupInit }
    | { readonly case: 'loaded'; readonly value: KeyspaceLoadedRangeInit }
    | { readonly case: 'auth'; readonly value: number }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
  readonly user?: string | undefined;
}

export const KeyspaceRequest: MessageCodec<KeyspaceRequestInit, KeyspaceRequest> = messageCodec(
  'matrixkv.v1.KeyspaceRequest',
  { write: writeKeyspaceRequest, read: readKeyspaceRequest },
);

export function writeKeyspaceRequest(writer: MessageWriter, message: KeyspaceRequestInit): void {
  writer.string(22, message.user);
  switch (message.call?.case) {
    case 'command':
      writer.message(2, message.call.value, writeKeyspaceCommand);
      break;
    case 'evaluate':
      writer.presentBytes(3, message.call.value);
      break;
    case 'range':
      writer.message(4, message.call.value, writeKeyspaceRange);
      break;
    case 'history':
      writer.message(5, message.call.value, writeKeyspaceHistory);
      break;
    case 'lease':
      writer.message(6, message.call.value, writeLeaseTimeToLiveRequest);
      break;
    case 'leases':
      writer.presentBool(7, message.call.value);
      break;
    case 'describe':
      writer.presentBool(8, message.call.value);
      break;
    case 'split':
      writer.presentBool(9, message.call.value);
      break;
    case 'group':
      writer.message(12, message.call.value, writeKeyspaceWriteGroup);
      break;
    case 'loaded':
      writer.message(20, message.call.value, writeKeyspaceLoadedRange);
      break;
    case 'auth':
      writer.presentUint64(21, message.call.value);
      break;
  }
  writer.string(1, message.name);
}

export function readKeyspaceRequest(
  reader: MessageReader,
  end: number,
  message: KeyspaceRequest = { name: '', call: { case: undefined }, user: '' },
): KeyspaceRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        message.call = {
          case: 'command',
          value: readKeyspaceCommand(
            reader,
            reader.end(),
            message.call.case === 'command' ? message.call.value : undefined,
          ),
        };
        break;
      case 3:
        message.call = { case: 'evaluate', value: reader.bytes() };
        break;
      case 4:
        message.call = {
          case: 'range',
          value: readKeyspaceRange(
            reader,
            reader.end(),
            message.call.case === 'range' ? message.call.value : undefined,
          ),
        };
        break;
      case 5:
        message.call = {
          case: 'history',
          value: readKeyspaceHistory(
            reader,
            reader.end(),
            message.call.case === 'history' ? message.call.value : undefined,
          ),
        };
        break;
      case 6:
        message.call = {
          case: 'lease',
          value: readLeaseTimeToLiveRequest(
            reader,
            reader.end(),
            message.call.case === 'lease' ? message.call.value : undefined,
          ),
        };
        break;
      case 7:
        message.call = { case: 'leases', value: reader.bool() };
        break;
      case 8:
        message.call = { case: 'describe', value: reader.bool() };
        break;
      case 9:
        message.call = { case: 'split', value: reader.bool() };
        break;
      case 12:
        message.call = {
          case: 'group',
          value: readKeyspaceWriteGroup(
            reader,
            reader.end(),
            message.call.case === 'group' ? message.call.value : undefined,
          ),
        };
        break;
      case 20:
        message.call = {
          case: 'loaded',
          value: readKeyspaceLoadedRange(
            reader,
            reader.end(),
            message.call.case === 'loaded' ? message.call.value : undefined,
          ),
        };
        break;
      case 21:
        message.call = { case: 'auth', value: reader.uint64() };
        break;
      case 22:
        message.user = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface KeyspaceResponse {
  header: ResponseHeader | undefined;
  /** The memory that the result takes, if it can be large. */
  sizeBytes: number;
  result: /** A key of the table in src/node/features/etcd/etcd-error.ts. */
    | { case: 'failure'; value: string }
    | { case: 'outcome'; value: KeyspaceOutcome }
    | { case: 'range'; value: KeyspaceRangePage }
    | { case: 'history'; value: KeyspaceHistoryPage }
    | { case: 'lease'; value: LeaseTimeToLiveResponse }
    | { case: 'leases'; value: KeyspaceLeases }
    | { case: 'description'; value: KeyspaceDescription }
    /** Eight bytes each, big-endian, in the order of their deadlines. */
    | { case: 'leaseIds'; value: Uint8Array }
    | { case: 'outcomes'; value: KeyspaceOutcomes }
    /** Empty if the caller has it already. */
    | { case: 'auth'; value: Uint8Array }
    | { case: undefined; value?: undefined };
  /** Identifies the KeyspaceAuth that the replica had at the end of the call. */
  authTag: number;
}

export interface KeyspaceResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly sizeBytes?: number | undefined;
  readonly result?:
    | { readonly case: 'failure'; readonly value: string }
    | { readonly case: 'outcome'; readonly value: KeyspaceOutcomeInit }
    | { readonly case: 'range'; readonly value: KeyspaceRangePageInit }
    | { readonly case: 'history'; readonly value: KeyspaceHistoryPageInit }
    | { readonly case: 'lease'; readonly value: LeaseTimeToLiveResponseInit }
    | { readonly case: 'leases'; readonly value: KeyspaceLeasesInit }
    | { readonly case: 'description'; readonly value: KeyspaceDescriptionInit }
    | { readonly case: 'leaseIds'; readonly value: Uint8Array }
    | { readonly case: 'outcomes'; readonly value: KeyspaceOutcomesInit }
    | { readonly case: 'auth'; readonly value: Uint8Array }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
  readonly authTag?: number | undefined;
}

export const KeyspaceResponse: MessageCodec<KeyspaceResponseInit, KeyspaceResponse> = messageCodec(
  'matrixkv.v1.KeyspaceResponse',
  { write: writeKeyspaceResponse, read: readKeyspaceResponse },
);

export function writeKeyspaceResponse(writer: MessageWriter, message: KeyspaceResponseInit): void {
  writer.uint64(14, message.authTag);
  switch (message.result?.case) {
    case 'failure':
      writer.presentString(3, message.result.value);
      break;
    case 'outcome':
      writer.message(4, message.result.value, writeKeyspaceOutcome);
      break;
    case 'range':
      writer.message(5, message.result.value, writeKeyspaceRangePage);
      break;
    case 'history':
      writer.message(6, message.result.value, writeKeyspaceHistoryPage);
      break;
    case 'lease':
      writer.message(7, message.result.value, writeLeaseTimeToLiveResponse);
      break;
    case 'leases':
      writer.message(8, message.result.value, writeKeyspaceLeases);
      break;
    case 'description':
      writer.message(9, message.result.value, writeKeyspaceDescription);
      break;
    case 'leaseIds':
      writer.presentBytes(10, message.result.value);
      break;
    case 'outcomes':
      writer.message(12, message.result.value, writeKeyspaceOutcomes);
      break;
    case 'auth':
      writer.presentBytes(13, message.result.value);
      break;
  }
  writer.uint64(2, message.sizeBytes);
  writer.message(1, message.header, writeResponseHeader);
}

export function readKeyspaceResponse(
  reader: MessageReader,
  end: number,
  message: KeyspaceResponse = {
    header: undefined,
    sizeBytes: 0,
    result: { case: undefined },
    authTag: 0,
  },
): KeyspaceResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.sizeBytes = reader.uint64();
        break;
      case 3:
        message.result = { case: 'failure', value: reader.string() };
        break;
      case 4:
        message.result = {
          case: 'outcome',
          value: readKeyspaceOutcome(
            reader,
            reader.end(),
            message.result.case === 'outcome' ? message.result.value : undefined,
          ),
        };
        break;
      case 5:
        message.result = {
          case: 'range',
          value: readKeyspaceRangePage(
            reader,
            reader.end(),
            message.result.case === 'range' ? message.result.value : undefined,
          ),
        };
        break;
      case 6:
        message.result = {
          case: 'history',
          value: readKeyspaceHistoryPage(
            reader,
            reader.end(),
            message.result.case === 'history' ? message.result.value : undefined,
          ),
        };
        break;
      case 7:
        message.result = {
          case: 'lease',
          value: readLeaseTimeToLiveResponse(
            reader,
            reader.end(),
            message.result.case === 'lease' ? message.result.value : undefined,
          ),
        };
        break;
      case 8:
        message.result = {
          case: 'leases',
          value: readKeyspaceLeases(
            reader,
            reader.end(),
            message.result.case === 'leases' ? message.result.value : undefined,
          ),
        };
        break;
      case 9:
        message.result = {
          case: 'description',
          value: readKeyspaceDescription(
            reader,
            reader.end(),
            message.result.case === 'description' ? message.result.value : undefined,
          ),
        };
        break;
      case 10:
        message.result = { case: 'leaseIds', value: reader.bytes() };
        break;
      case 12:
        message.result = {
          case: 'outcomes',
          value: readKeyspaceOutcomes(
            reader,
            reader.end(),
            message.result.case === 'outcomes' ? message.result.value : undefined,
          ),
        };
        break;
      case 13:
        message.result = { case: 'auth', value: reader.bytes() };
        break;
      case 14:
        message.authTag = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Small transactions, each of which becomes a command of its own (ADR 0070). */
export interface KeyspaceWriteGroup {
  writes: KeyspaceWrite[];
}

export interface KeyspaceWriteGroupInit {
  readonly writes?: readonly KeyspaceWriteInit[] | undefined;
}

export const KeyspaceWriteGroup: MessageCodec<KeyspaceWriteGroupInit, KeyspaceWriteGroup> =
  messageCodec('matrixkv.v1.KeyspaceWriteGroup', {
    write: writeKeyspaceWriteGroup,
    read: readKeyspaceWriteGroup,
  });

export function writeKeyspaceWriteGroup(
  writer: MessageWriter,
  message: KeyspaceWriteGroupInit,
): void {
  writer.messages(1, message.writes, writeKeyspaceWrite);
}

export function readKeyspaceWriteGroup(
  reader: MessageReader,
  end: number,
  message: KeyspaceWriteGroup = { writes: [] },
): KeyspaceWriteGroup {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.writes.push(readKeyspaceWrite(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface KeyspaceWrite {
  session: Session | undefined;
  /** A TxnRequest. */
  txn: Uint8Array;
  /** As in KeyspaceCommand. */
  authTag: number | undefined;
  user: string;
}

export interface KeyspaceWriteInit {
  readonly session?: SessionInit | undefined;
  readonly txn?: Uint8Array | undefined;
  readonly authTag?: number | undefined;
  readonly user?: string | undefined;
}

export const KeyspaceWrite: MessageCodec<KeyspaceWriteInit, KeyspaceWrite> = messageCodec(
  'matrixkv.v1.KeyspaceWrite',
  { write: writeKeyspaceWrite, read: readKeyspaceWrite },
);

export function writeKeyspaceWrite(writer: MessageWriter, message: KeyspaceWriteInit): void {
  writer.string(4, message.user);
  if (message.authTag !== undefined) writer.presentUint64(3, message.authTag);
  writer.bytes(2, message.txn);
  writer.message(1, message.session, writeSession);
}

export function readKeyspaceWrite(
  reader: MessageReader,
  end: number,
  message: KeyspaceWrite = { session: undefined, txn: EMPTY, authTag: undefined, user: '' },
): KeyspaceWrite {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.session = readSession(reader, reader.end(), message.session);
        break;
      case 2:
        message.txn = reader.bytes();
        break;
      case 3:
        message.authTag = reader.uint64();
        break;
      case 4:
        message.user = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface KeyspaceOutcomes {
  /** An encoded KeyspaceOutcome for each write of the group. */ outcomes: Uint8Array[];
}

export interface KeyspaceOutcomesInit {
  readonly outcomes?: readonly Uint8Array[] | undefined;
}

export const KeyspaceOutcomes: MessageCodec<KeyspaceOutcomesInit, KeyspaceOutcomes> = messageCodec(
  'matrixkv.v1.KeyspaceOutcomes',
  { write: writeKeyspaceOutcomes, read: readKeyspaceOutcomes },
);

export function writeKeyspaceOutcomes(writer: MessageWriter, message: KeyspaceOutcomesInit): void {
  writer.bytesList(1, message.outcomes);
}

export function readKeyspaceOutcomes(
  reader: MessageReader,
  end: number,
  message: KeyspaceOutcomes = { outcomes: [] },
): KeyspaceOutcomes {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        reader.bytesList(message.outcomes);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** The point just before this change. Sub-revisions number the changes of a revision from 0. */
export interface KeyspacePosition {
  revision: number;
  subRevision: number;
}

export interface KeyspacePositionInit {
  readonly revision?: number | undefined;
  readonly subRevision?: number | undefined;
}

export const KeyspacePosition: MessageCodec<KeyspacePositionInit, KeyspacePosition> = messageCodec(
  'matrixkv.v1.KeyspacePosition',
  { write: writeKeyspacePosition, read: readKeyspacePosition },
);

export function writeKeyspacePosition(writer: MessageWriter, message: KeyspacePositionInit): void {
  writer.uint64(2, message.subRevision);
  writer.uint64(1, message.revision);
}

export function readKeyspacePosition(
  reader: MessageReader,
  end: number,
  message: KeyspacePosition = { revision: 0, subRevision: 0 },
): KeyspacePosition {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.revision = reader.uint64();
        break;
      case 2:
        message.subRevision = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface KeyspaceRange {
  request: RangeRequest | undefined;
  /** Replaces the revision of the request, and may be below the compacted one. */
  position: KeyspacePosition | undefined;
  /** The number of keys on earlier pages, and the last of them. */
  offset: number;
  lastKey: Uint8Array;
  /** The reader has read the first page before, so the result need not be measured again. */
  isRestarted: boolean;
  /**
   * Identifies the response, for which the leader keeps the history until its last page. With 0,
   * it is kept for a minute after each other page.
   */
  reader: number;
  /** The oldest revision of the response, if it has further lists. */
  neededRevision: number;
  /** Asks for a smaller page, unless it is 0. */
  pageBytes: number;
}

export interface KeyspaceRangeInit {
  readonly request?: RangeRequestInit | undefined;
  readonly position?: KeyspacePositionInit | undefined;
  readonly offset?: number | undefined;
  readonly lastKey?: Uint8Array | undefined;
  readonly isRestarted?: boolean | undefined;
  readonly reader?: number | undefined;
  readonly neededRevision?: number | undefined;
  readonly pageBytes?: number | undefined;
}

export const KeyspaceRange: MessageCodec<KeyspaceRangeInit, KeyspaceRange> = messageCodec(
  'matrixkv.v1.KeyspaceRange',
  { write: writeKeyspaceRange, read: readKeyspaceRange },
);

export function writeKeyspaceRange(writer: MessageWriter, message: KeyspaceRangeInit): void {
  writer.uint64(8, message.pageBytes);
  writer.uint64(7, message.neededRevision);
  writer.uint64(6, message.reader);
  writer.bool(5, message.isRestarted);
  writer.bytes(4, message.lastKey);
  writer.uint64(3, message.offset);
  writer.message(2, message.position, writeKeyspacePosition);
  writer.message(1, message.request, writeRangeRequest);
}

export function readKeyspaceRange(
  reader: MessageReader,
  end: number,
  message: KeyspaceRange = {
    request: undefined,
    position: undefined,
    offset: 0,
    lastKey: EMPTY,
    isRestarted: false,
    reader: 0,
    neededRevision: 0,
    pageBytes: 0,
  },
): KeyspaceRange {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.request = readRangeRequest(reader, reader.end(), message.request);
        break;
      case 2:
        message.position = readKeyspacePosition(reader, reader.end(), message.position);
        break;
      case 3:
        message.offset = reader.uint64();
        break;
      case 4:
        message.lastKey = reader.bytes();
        break;
      case 5:
        message.isRestarted = reader.bool();
        break;
      case 6:
        message.reader = reader.uint64();
        break;
      case 7:
        message.neededRevision = reader.uint64();
        break;
      case 8:
        message.pageBytes = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** The next page of a keyspace that is loading from this source. */
export interface KeyspaceLoadedRange {
  source: string;
  lastKey: Uint8Array;
}

export interface KeyspaceLoadedRangeInit {
  readonly source?: string | undefined;
  readonly lastKey?: Uint8Array | undefined;
}

export const KeyspaceLoadedRange: MessageCodec<KeyspaceLoadedRangeInit, KeyspaceLoadedRange> =
  messageCodec('matrixkv.v1.KeyspaceLoadedRange', {
    write: writeKeyspaceLoadedRange,
    read: readKeyspaceLoadedRange,
  });

export function writeKeyspaceLoadedRange(
  writer: MessageWriter,
  message: KeyspaceLoadedRangeInit,
): void {
  writer.bytes(2, message.lastKey);
  writer.string(1, message.source);
}

export function readKeyspaceLoadedRange(
  reader: MessageReader,
  end: number,
  message: KeyspaceLoadedRange = { source: '', lastKey: EMPTY },
): KeyspaceLoadedRange {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.source = reader.string();
        break;
      case 2:
        message.lastKey = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface KeyspaceRangePage {
  kvs: EncodedList<KeyValue>;
  isLast: boolean;
  /** The fields below describe the whole result, and are set on its first page. */
  count: number;
  more: boolean;
  totalBytes: number;
  /** What the keys take in a RangeResponse. */
  encodedBytes: number;
}

export interface KeyspaceRangePageInit {
  readonly kvs?: readonly KeyValueInit[] | EncodedList<KeyValue> | undefined;
  readonly isLast?: boolean | undefined;
  readonly count?: number | undefined;
  readonly more?: boolean | undefined;
  readonly totalBytes?: number | undefined;
  readonly encodedBytes?: number | undefined;
}

export const KeyspaceRangePage: MessageCodec<KeyspaceRangePageInit, KeyspaceRangePage> =
  messageCodec('matrixkv.v1.KeyspaceRangePage', {
    write: writeKeyspaceRangePage,
    read: readKeyspaceRangePage,
  });

export function writeKeyspaceRangePage(
  writer: MessageWriter,
  message: KeyspaceRangePageInit,
): void {
  writer.uint64(6, message.encodedBytes);
  writer.uint64(5, message.totalBytes);
  writer.bool(4, message.more);
  writer.uint64(3, message.count);
  writer.bool(2, message.isLast);
  writer.messages(1, message.kvs, writeKeyValue);
}

export function readKeyspaceRangePage(
  reader: MessageReader,
  end: number,
  message: KeyspaceRangePage = {
    kvs: new EncodedList(KeyValue),
    isLast: false,
    count: 0,
    more: false,
    totalBytes: 0,
    encodedBytes: 0,
  },
): KeyspaceRangePage {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        reader.encodedItem(message.kvs);
        break;
      case 2:
        message.isLast = reader.bool();
        break;
      case 3:
        message.count = reader.uint64();
        break;
      case 4:
        message.more = reader.bool();
        break;
      case 5:
        message.totalBytes = reader.uint64();
        break;
      case 6:
        message.encodedBytes = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface KeyspaceHistory {
  from: KeyspacePosition | undefined;
  /** The last revision to read. With 0, the call waits briefly for a change. */
  lastRevision: number;
  watch: WatchCreateRequest | undefined;
  /** As in KeyspaceRange, for a revision that has several pages. */
  reader: number;
  /** As in KeyspaceRange. */
  pageBytes: number;
}

export interface KeyspaceHistoryInit {
  readonly from?: KeyspacePositionInit | undefined;
  readonly lastRevision?: number | undefined;
  readonly watch?: WatchCreateRequestInit | undefined;
  readonly reader?: number | undefined;
  readonly pageBytes?: number | undefined;
}

export const KeyspaceHistory: MessageCodec<KeyspaceHistoryInit, KeyspaceHistory> = messageCodec(
  'matrixkv.v1.KeyspaceHistory',
  { write: writeKeyspaceHistory, read: readKeyspaceHistory },
);

export function writeKeyspaceHistory(writer: MessageWriter, message: KeyspaceHistoryInit): void {
  writer.uint64(5, message.pageBytes);
  writer.uint64(4, message.reader);
  writer.message(3, message.watch, writeWatchCreateRequest);
  writer.uint64(2, message.lastRevision);
  writer.message(1, message.from, writeKeyspacePosition);
}

export function readKeyspaceHistory(
  reader: MessageReader,
  end: number,
  message: KeyspaceHistory = {
    from: undefined,
    lastRevision: 0,
    watch: undefined,
    reader: 0,
    pageBytes: 0,
  },
): KeyspaceHistory {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.from = readKeyspacePosition(reader, reader.end(), message.from);
        break;
      case 2:
        message.lastRevision = reader.uint64();
        break;
      case 3:
        message.watch = readWatchCreateRequest(reader, reader.end(), message.watch);
        break;
      case 4:
        message.reader = reader.uint64();
        break;
      case 5:
        message.pageBytes = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface KeyspaceHistoryPage {
  events: Event[];
  next: KeyspacePosition | undefined;
  /** Set instead of the others if the history no longer reaches back that far. */
  compacted: number;
  /** The id of the epoch of the last revision to read, or "forgotten". Empty from release 0.2.0. */
  epoch: string;
}

export interface KeyspaceHistoryPageInit {
  readonly events?: readonly EventInit[] | undefined;
  readonly next?: KeyspacePositionInit | undefined;
  readonly compacted?: number | undefined;
  readonly epoch?: string | undefined;
}

export const KeyspaceHistoryPage: MessageCodec<KeyspaceHistoryPageInit, KeyspaceHistoryPage> =
  messageCodec('matrixkv.v1.KeyspaceHistoryPage', {
    write: writeKeyspaceHistoryPage,
    read: readKeyspaceHistoryPage,
  });

export function writeKeyspaceHistoryPage(
  writer: MessageWriter,
  message: KeyspaceHistoryPageInit,
): void {
  writer.string(4, message.epoch);
  writer.uint64(3, message.compacted);
  writer.message(2, message.next, writeKeyspacePosition);
  writer.messages(1, message.events, writeEvent);
}

export function readKeyspaceHistoryPage(
  reader: MessageReader,
  end: number,
  message: KeyspaceHistoryPage = { events: [], next: undefined, compacted: 0, epoch: '' },
): KeyspaceHistoryPage {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.events.push(readEvent(reader, reader.end()));
        break;
      case 2:
        message.next = readKeyspacePosition(reader, reader.end(), message.next);
        break;
      case 3:
        message.compacted = reader.uint64();
        break;
      case 4:
        message.epoch = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface KeyspaceLeases {
  leases: KeyspaceLease[];
}

export interface KeyspaceLeasesInit {
  readonly leases?: readonly KeyspaceLeaseInit[] | undefined;
}

export const KeyspaceLeases: MessageCodec<KeyspaceLeasesInit, KeyspaceLeases> = messageCodec(
  'matrixkv.v1.KeyspaceLeases',
  { write: writeKeyspaceLeases, read: readKeyspaceLeases },
);

export function writeKeyspaceLeases(writer: MessageWriter, message: KeyspaceLeasesInit): void {
  writer.messages(1, message.leases, writeKeyspaceLease);
}

export function readKeyspaceLeases(
  reader: MessageReader,
  end: number,
  message: KeyspaceLeases = { leases: [] },
): KeyspaceLeases {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.leases.push(readKeyspaceLease(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** The name is empty for a shard of native keys. */
export interface KeyspaceDescription {
  name: string;
  state: KeyspaceState | undefined;
  sizeBytes: number;
  liveBytes: number;
  keys: number;
  leases: number;
  shardId: number;
  leaderStoreId: number;
  appliedIndex: number;
  /** The largest put that a current key needs. 0 if the default limit on requests fits all of them. */
  largestPutBytes: number;
  /** The keyspace rejects puts, for whatever reason. This is etcd's alarm NOSPACE. */
  isFull: boolean;
  /** The limits that it has reached. */
  full: string[];
  indexBytes: number | undefined;
  /** Those of `state.spare`. */
  spareKeys: number;
  spareLeases: number;
  /** Absent if the keyspace never had users, roles or client authorities. */
  auth: KeyspaceAuthSummary | undefined;
  /** As in KeyspaceEpochs. */
  epochs: KeyspaceEpoch[];
  /** As in KeyspaceRestores. */
  restores: string[];
  owner: KeyspaceOwner | undefined;
}

export interface KeyspaceDescriptionInit {
  readonly name?: string | undefined;
  readonly state?: KeyspaceStateInit | undefined;
  readonly sizeBytes?: number | undefined;
  readonly liveBytes?: number | undefined;
  readonly keys?: number | undefined;
  readonly leases?: number | undefined;
  readonly shardId?: number | undefined;
  readonly leaderStoreId?: number | undefined;
  readonly appliedIndex?: number | undefined;
  readonly largestPutBytes?: number | undefined;
  readonly isFull?: boolean | undefined;
  readonly full?: readonly string[] | undefined;
  readonly indexBytes?: number | undefined;
  readonly spareKeys?: number | undefined;
  readonly spareLeases?: number | undefined;
  readonly auth?: KeyspaceAuthSummaryInit | undefined;
  readonly epochs?: readonly KeyspaceEpochInit[] | undefined;
  readonly restores?: readonly string[] | undefined;
  readonly owner?: KeyspaceOwnerInit | undefined;
}

export const KeyspaceDescription: MessageCodec<KeyspaceDescriptionInit, KeyspaceDescription> =
  messageCodec('matrixkv.v1.KeyspaceDescription', {
    write: writeKeyspaceDescription,
    read: readKeyspaceDescription,
  });

export function writeKeyspaceDescription(
  writer: MessageWriter,
  message: KeyspaceDescriptionInit,
): void {
  writer.message(30, message.owner, writeKeyspaceOwner);
  writer.stringList(22, message.restores);
  writer.messages(21, message.epochs, writeKeyspaceEpoch);
  writer.message(20, message.auth, writeKeyspaceAuthSummary);
  writer.uint64(19, message.spareLeases);
  writer.uint64(18, message.spareKeys);
  if (message.indexBytes !== undefined) writer.presentUint64(17, message.indexBytes);
  writer.stringList(16, message.full);
  writer.bool(15, message.isFull);
  writer.uint32(10, message.largestPutBytes);
  writer.uint64(9, message.appliedIndex);
  writer.uint64(8, message.leaderStoreId);
  writer.uint64(7, message.shardId);
  writer.uint64(6, message.leases);
  writer.uint64(5, message.keys);
  writer.uint64(4, message.liveBytes);
  writer.uint64(3, message.sizeBytes);
  writer.message(2, message.state, writeKeyspaceState);
  writer.string(1, message.name);
}

export function readKeyspaceDescription(
  reader: MessageReader,
  end: number,
  message: KeyspaceDescription = {
    name: '',
    state: undefined,
    sizeBytes: 0,
    liveBytes: 0,
    keys: 0,
    leases: 0,
    shardId: 0,
    leaderStoreId: 0,
    appliedIndex: 0,
    largestPutBytes: 0,
    isFull: false,
    full: [],
    indexBytes: undefined,
    spareKeys: 0,
    spareLeases: 0,
    auth: undefined,
    epochs: [],
    restores: [],
    owner: undefined,
  },
): KeyspaceDescription {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        message.state = readKeyspaceState(reader, reader.end(), message.state);
        break;
      case 3:
        message.sizeBytes = reader.uint64();
        break;
      case 4:
        message.liveBytes = reader.uint64();
        break;
      case 5:
        message.keys = reader.uint64();
        break;
      case 6:
        message.leases = reader.uint64();
        break;
      case 7:
        message.shardId = reader.uint64();
        break;
      case 8:
        message.leaderStoreId = reader.uint64();
        break;
      case 9:
        message.appliedIndex = reader.uint64();
        break;
      case 10:
        message.largestPutBytes = reader.uint32();
        break;
      case 15:
        message.isFull = reader.bool();
        break;
      case 16:
        reader.stringList(message.full);
        break;
      case 17:
        message.indexBytes = reader.uint64();
        break;
      case 18:
        message.spareKeys = reader.uint64();
        break;
      case 19:
        message.spareLeases = reader.uint64();
        break;
      case 20:
        message.auth = readKeyspaceAuthSummary(reader, reader.end(), message.auth);
        break;
      case 21:
        message.epochs.push(readKeyspaceEpoch(reader, reader.end()));
        break;
      case 22:
        reader.stringList(message.restores);
        break;
      case 30:
        message.owner = readKeyspaceOwner(reader, reader.end(), message.owner);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface KeyspaceAuthSummary {
  enabled: boolean;
  users: number;
  roles: number;
  /** The SHA-256 fingerprints of the trusted authorities. */
  clientAuthorities: string[];
}

export interface KeyspaceAuthSummaryInit {
  readonly enabled?: boolean | undefined;
  readonly users?: number | undefined;
  readonly roles?: number | undefined;
  readonly clientAuthorities?: readonly string[] | undefined;
}

export const KeyspaceAuthSummary: MessageCodec<KeyspaceAuthSummaryInit, KeyspaceAuthSummary> =
  messageCodec('matrixkv.v1.KeyspaceAuthSummary', {
    write: writeKeyspaceAuthSummary,
    read: readKeyspaceAuthSummary,
  });

export function writeKeyspaceAuthSummary(
  writer: MessageWriter,
  message: KeyspaceAuthSummaryInit,
): void {
  writer.stringList(4, message.clientAuthorities);
  writer.uint32(3, message.roles);
  writer.uint32(2, message.users);
  writer.bool(1, message.enabled);
}

export function readKeyspaceAuthSummary(
  reader: MessageReader,
  end: number,
  message: KeyspaceAuthSummary = { enabled: false, users: 0, roles: 0, clientAuthorities: [] },
): KeyspaceAuthSummary {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.enabled = reader.bool();
        break;
      case 2:
        message.users = reader.uint32();
        break;
      case 3:
        message.roles = reader.uint32();
        break;
      case 4:
        reader.stringList(message.clientAuthorities);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Asks a node for its ports of `--etcd-listen`. */
export interface EtcdPortsRequest {}

export interface EtcdPortsRequestInit {}

export const EtcdPortsRequest: MessageCodec<EtcdPortsRequestInit, EtcdPortsRequest> = messageCodec(
  'matrixkv.v1.EtcdPortsRequest',
  { write: writeEtcdPortsRequest, read: readEtcdPortsRequest },
);

export function writeEtcdPortsRequest(): void {}

export function readEtcdPortsRequest(
  reader: MessageReader,
  end: number,
  message: EtcdPortsRequest = {},
): EtcdPortsRequest {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface EtcdPortsResponse {
  /** The name of the node. */ name: string;
  ports: EtcdPort[];
}

export interface EtcdPortsResponseInit {
  readonly name?: string | undefined;
  readonly ports?: readonly EtcdPortInit[] | undefined;
}

export const EtcdPortsResponse: MessageCodec<EtcdPortsResponseInit, EtcdPortsResponse> =
  messageCodec('matrixkv.v1.EtcdPortsResponse', {
    write: writeEtcdPortsResponse,
    read: readEtcdPortsResponse,
  });

export function writeEtcdPortsResponse(
  writer: MessageWriter,
  message: EtcdPortsResponseInit,
): void {
  writer.messages(2, message.ports, writeEtcdPort);
  writer.string(1, message.name);
}

export function readEtcdPortsResponse(
  reader: MessageReader,
  end: number,
  message: EtcdPortsResponse = { name: '', ports: [] },
): EtcdPortsResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        message.ports.push(readEtcdPort(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface EtcdPort {
  /** As it listens, so it may be a wildcard. */ host: string;
  port: number;
  /** Empty if the port is not bound. */
  keyspace: string;
}

export interface EtcdPortInit {
  readonly host?: string | undefined;
  readonly port?: number | undefined;
  readonly keyspace?: string | undefined;
}

export const EtcdPort: MessageCodec<EtcdPortInit, EtcdPort> = messageCodec('matrixkv.v1.EtcdPort', {
  write: writeEtcdPort,
  read: readEtcdPort,
});

export function writeEtcdPort(writer: MessageWriter, message: EtcdPortInit): void {
  writer.string(3, message.keyspace);
  writer.uint32(2, message.port);
  writer.string(1, message.host);
}

export function readEtcdPort(
  reader: MessageReader,
  end: number,
  message: EtcdPort = { host: '', port: 0, keyspace: '' },
): EtcdPort {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.host = reader.string();
        break;
      case 2:
        message.port = reader.uint32();
        break;
      case 3:
        message.keyspace = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** A log entry holds the byte 2, followed by this message. */
export interface KeyspaceCommand {
  /** Absent in the leader's own commands, which may be repeated. */ session: Session | undefined;
  /** The shard's clock, for a command that sets or tests a deadline. */
  timestamp: number | undefined;
  action: /** A TxnRequest. */
    | { case: 'txn'; value: Uint8Array }
    /** The first step of a compaction: clients can no longer read below this revision. */
    | { case: 'compact'; value: number }
    | { case: 'grant'; value: KeyspaceLease }
    | { case: 'renew'; value: bigint }
    | { case: 'revoke'; value: bigint }
    /** Revokes those of the leases that are overdue. */
    | { case: 'expire'; value: KeyspaceLeases }
    /** The second step of a compaction: deletes the next batch of the history below this revision. */
    | { case: 'trim'; value: number }
    /** Sets the id, the source, the settings and the lowest revision. */
    | { case: 'create'; value: KeyspaceState }
    | { case: 'configure'; value: KeyspaceSettings }
    | { case: 'load'; value: KeyspaceLoad }
    /** Opens the keyspace that was loaded from this source, or switches to that replacement. */
    | { case: 'open'; value: string }
    | { case: 'delete'; value: boolean }
    /** Deletes these leases and some keys of a deleted keyspace. */
    | { case: 'purge'; value: KeyspaceLeases }
    /** Continues above this revision, and compacts all earlier ones. */
    | { case: 'skipTo'; value: number }
    /**
     * Like `delete`, if the keyspace is loading from this source.
     * In an open keyspace, it gives up the replacement.
     */
    | { case: 'discard'; value: string }
    /** Begins or resumes a replacement. */
    | { case: 'replace'; value: KeyspaceReplace }
    /** Like `purge`, for a spare content that has no source. */
    | { case: 'purgeSpare'; value: KeyspaceLeases }
    | { case: 'amend'; value: KeyspaceAmendment }
    /**
     * Retires the shard, if it is vacant at this revision. A shard that is still deleting needs
     * cluster version 18.
     */
    | { case: 'retire'; value: number }
    | { case: 'auth'; value: KeyspaceAuthChange }
    | { case: 'openWithAuth'; value: KeyspaceOpening }
    /** Needs cluster version 18. */
    | { case: 'inherit'; value: KeyspaceInheritance }
    | { case: undefined; value?: undefined };
  /**
   * A delete may have any number of keys, and a trim may end within a revision. Old logs have
   * commands without it.
   */
  isSliced: boolean;
  /** The leader has admitted this transaction even if the keyspace is full. */
  isExempt: boolean;
  /**
   * Identifies the KeyspaceAuth by which a node has authenticated the caller. Under another one,
   * the command fails. Absent for the cluster's own commands, and for those of its users.
   */
  authTag: number | undefined;
  /** The user of the keyspace whose permissions apply. Empty if everything is allowed. */
  user: string;
  /** The id of the leader's epoch, until the leader has applied it. */
  epoch: string;
  /**
   * Set with `epoch` from cluster version 18 on. Without it, `epoch` counts only in a keyspace that
   * has epochs already, which is the case if a new leader has yet to learn the cluster version.
   */
  allowsEpochs: boolean;
}

export interface KeyspaceCommandInit {
  readonly session?: SessionInit | undefined;
  readonly timestamp?: number | undefined;
  readonly action?:
    | { readonly case: 'txn'; readonly value: Uint8Array }
    | { readonly case: 'compact'; readonly value: number }
    | { readonly case: 'grant'; readonly value: KeyspaceLeaseInit }
    | { readonly case: 'renew'; readonly value: bigint }
    | { readonly case: 'revoke'; readonly value: bigint }
    | { readonly case: 'expire'; readonly value: KeyspaceLeasesInit }
    | { readonly case: 'trim'; readonly value: number }
    | { readonly case: 'create'; readonly value: KeyspaceStateInit }
    | { readonly case: 'configure'; readonly value: KeyspaceSettingsInit }
    | { readonly case: 'load'; readonly value: KeyspaceLoadInit }
    | { readonly case: 'open'; readonly value: string }
    | { readonly case: 'delete'; readonly value: boolean }
    | { readonly case: 'purge'; readonly value: KeyspaceLeasesInit }
    | { readonly case: 'skipTo'; readonly value: number }
    | { readonly case: 'discard'; readonly value: string }
    | { readonly case: 'replace'; readonly value: KeyspaceReplaceInit }
    | { readonly case: 'purgeSpare'; readonly value: KeyspaceLeasesInit }
    | { readonly case: 'amend'; readonly value: KeyspaceAmendmentInit }
    | { readonly case: 'retire'; readonly value: number }
    | { readonly case: 'auth'; readonly value: KeyspaceAuthChangeInit }
    | { readonly case: 'openWithAuth'; readonly value: KeyspaceOpeningInit }
    | { readonly case: 'inherit'; readonly value: KeyspaceInheritanceInit }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
  readonly isSliced?: boolean | undefined;
  readonly isExempt?: boolean | undefined;
  readonly authTag?: number | undefined;
  readonly user?: string | undefined;
  readonly epoch?: string | undefined;
  readonly allowsEpochs?: boolean | undefined;
}

export const KeyspaceCommand: MessageCodec<KeyspaceCommandInit, KeyspaceCommand> = messageCodec(
  'matrixkv.v1.KeyspaceCommand',
  { write: writeKeyspaceCommand, read: readKeyspaceCommand },
);

export function writeKeyspaceCommand(writer: MessageWriter, message: KeyspaceCommandInit): void {
  writer.bool(30, message.allowsEpochs);
  writer.string(29, message.epoch);
  writer.string(28, message.user);
  if (message.authTag !== undefined) writer.presentUint64(27, message.authTag);
  writer.bool(20, message.isExempt);
  writer.bool(16, message.isSliced);
  switch (message.action?.case) {
    case 'txn':
      writer.presentBytes(3, message.action.value);
      break;
    case 'compact':
      writer.presentInt64(4, message.action.value);
      break;
    case 'grant':
      writer.message(5, message.action.value, writeKeyspaceLease);
      break;
    case 'renew':
      writer.presentBigInt64(6, message.action.value);
      break;
    case 'revoke':
      writer.presentBigInt64(7, message.action.value);
      break;
    case 'expire':
      writer.message(8, message.action.value, writeKeyspaceLeases);
      break;
    case 'trim':
      writer.presentUint64(9, message.action.value);
      break;
    case 'create':
      writer.message(10, message.action.value, writeKeyspaceState);
      break;
    case 'configure':
      writer.message(11, message.action.value, writeKeyspaceSettings);
      break;
    case 'load':
      writer.message(12, message.action.value, writeKeyspaceLoad);
      break;
    case 'open':
      writer.presentString(13, message.action.value);
      break;
    case 'delete':
      writer.presentBool(14, message.action.value);
      break;
    case 'purge':
      writer.message(15, message.action.value, writeKeyspaceLeases);
      break;
    case 'skipTo':
      writer.presentUint64(17, message.action.value);
      break;
    case 'discard':
      writer.presentString(18, message.action.value);
      break;
    case 'replace':
      writer.message(21, message.action.value, writeKeyspaceReplace);
      break;
    case 'purgeSpare':
      writer.message(22, message.action.value, writeKeyspaceLeases);
      break;
    case 'amend':
      writer.message(23, message.action.value, writeKeyspaceAmendment);
      break;
    case 'retire':
      writer.presentUint64(24, message.action.value);
      break;
    case 'auth':
      writer.message(25, message.action.value, writeKeyspaceAuthChange);
      break;
    case 'openWithAuth':
      writer.message(26, message.action.value, writeKeyspaceOpening);
      break;
    case 'inherit':
      writer.message(31, message.action.value, writeKeyspaceInheritance);
      break;
  }
  if (message.timestamp !== undefined) writer.presentUint64(2, message.timestamp);
  writer.message(1, message.session, writeSession);
}

export function readKeyspaceCommand(
  reader: MessageReader,
  end: number,
  message: KeyspaceCommand = {
    session: undefined,
    timestamp: undefined,
    action: { case: undefined },
    isSliced: false,
    isExempt: false,
    authTag: undefined,
    user: '',
    epoch: '',
    allowsEpochs: false,
  },
): KeyspaceCommand {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.session = readSession(reader, reader.end(), message.session);
        break;
      case 2:
        message.timestamp = reader.uint64();
        break;
      case 3:
        message.action = { case: 'txn', value: reader.bytes() };
        break;
      case 4:
        message.action = { case: 'compact', value: reader.int64() };
        break;
      case 5:
        message.action = {
          case: 'grant',
          value: readKeyspaceLease(
            reader,
            reader.end(),
            message.action.case === 'grant' ? message.action.value : undefined,
          ),
        };
        break;
      case 6:
        message.action = { case: 'renew', value: reader.bigInt64() };
        break;
      case 7:
        message.action = { case: 'revoke', value: reader.bigInt64() };
        break;
      case 8:
        message.action = {
          case: 'expire',
          value: readKeyspaceLeases(
            reader,
            reader.end(),
            message.action.case === 'expire' ? message.action.value : undefined,
          ),
        };
        break;
      case 9:
        message.action = { case: 'trim', value: reader.uint64() };
        break;
      case 10:
        message.action = {
          case: 'create',
          value: readKeyspaceState(
            reader,
            reader.end(),
            message.action.case === 'create' ? message.action.value : undefined,
          ),
        };
        break;
      case 11:
        message.action = {
          case: 'configure',
          value: readKeyspaceSettings(
            reader,
            reader.end(),
            message.action.case === 'configure' ? message.action.value : undefined,
          ),
        };
        break;
      case 12:
        message.action = {
          case: 'load',
          value: readKeyspaceLoad(
            reader,
            reader.end(),
            message.action.case === 'load' ? message.action.value : undefined,
          ),
        };
        break;
      case 13:
        message.action = { case: 'open', value: reader.string() };
        break;
      case 14:
        message.action = { case: 'delete', value: reader.bool() };
        break;
      case 15:
        message.action = {
          case: 'purge',
          value: readKeyspaceLeases(
            reader,
            reader.end(),
            message.action.case === 'purge' ? message.action.value : undefined,
          ),
        };
        break;
      case 17:
        message.action = { case: 'skipTo', value: reader.uint64() };
        break;
      case 18:
        message.action = { case: 'discard', value: reader.string() };
        break;
      case 21:
        message.action = {
          case: 'replace',
          value: readKeyspaceReplace(
            reader,
            reader.end(),
            message.action.case === 'replace' ? message.action.value : undefined,
          ),
        };
        break;
      case 22:
        message.action = {
          case: 'purgeSpare',
          value: readKeyspaceLeases(
            reader,
            reader.end(),
            message.action.case === 'purgeSpare' ? message.action.value : undefined,
          ),
        };
        break;
      case 23:
        message.action = {
          case: 'amend',
          value: readKeyspaceAmendment(
            reader,
            reader.end(),
            message.action.case === 'amend' ? message.action.value : undefined,
          ),
        };
        break;
      case 24:
        message.action = { case: 'retire', value: reader.uint64() };
        break;
      case 25:
        message.action = {
          case: 'auth',
          value: readKeyspaceAuthChange(
            reader,
            reader.end(),
            message.action.case === 'auth' ? message.action.value : undefined,
          ),
        };
        break;
      case 26:
        message.action = {
          case: 'openWithAuth',
          value: readKeyspaceOpening(
            reader,
            reader.end(),
            message.action.case === 'openWithAuth' ? message.action.value : undefined,
          ),
        };
        break;
      case 31:
        message.action = {
          case: 'inherit',
          value: readKeyspaceInheritance(
            reader,
            reader.end(),
            message.action.case === 'inherit' ? message.action.value : undefined,
          ),
        };
        break;
      case 16:
        message.isSliced = reader.bool();
        break;
      case 20:
        message.isExempt = reader.bool();
        break;
      case 27:
        message.authTag = reader.uint64();
        break;
      case 28:
        message.user = reader.string();
        break;
      case 29:
        message.epoch = reader.string();
        break;
      case 30:
        message.allowsEpochs = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** The result of a command. A session stores it, so it holds no keys or values. */
export interface KeyspaceOutcome {
  failure: string;
  /** Before the command. */
  revision: number;
  /** Whether the comparisons held, for the transaction and each nested one that ran. */
  branches: boolean[];
  /** For each operation that ran, the number of changes up to and including it. */
  changes: number[];
  ttlSeconds: number;
}

export interface KeyspaceOutcomeInit {
  readonly failure?: string | undefined;
  readonly revision?: number | undefined;
  readonly branches?: readonly boolean[] | undefined;
  readonly changes?: readonly number[] | undefined;
  readonly ttlSeconds?: number | undefined;
}

export const KeyspaceOutcome: MessageCodec<KeyspaceOutcomeInit, KeyspaceOutcome> = messageCodec(
  'matrixkv.v1.KeyspaceOutcome',
  { write: writeKeyspaceOutcome, read: readKeyspaceOutcome },
);

export function writeKeyspaceOutcome(writer: MessageWriter, message: KeyspaceOutcomeInit): void {
  writer.uint64(5, message.ttlSeconds);
  writer.uint64s(4, message.changes);
  writer.bools(3, message.branches);
  writer.uint64(2, message.revision);
  writer.string(1, message.failure);
}

export function readKeyspaceOutcome(
  reader: MessageReader,
  end: number,
  message: KeyspaceOutcome = { failure: '', revision: 0, branches: [], changes: [], ttlSeconds: 0 },
): KeyspaceOutcome {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.failure = reader.string();
        break;
      case 2:
        message.revision = reader.uint64();
        break;
      case 3:
        reader.bools(message.branches);
        break;
      case 4:
        reader.uint64s(message.changes);
        break;
      case 5:
        message.ttlSeconds = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface KeyspaceSettings {
  quotaBytes: number | undefined;
  /** 0 disables automatic compaction. */
  retentionMs: number | undefined;
  /** As in KeyspaceState. */
  maxRequestBytes: number | undefined;
  maxTxnOps: number | undefined;
  readOnly: boolean | undefined;
}

export interface KeyspaceSettingsInit {
  readonly quotaBytes?: number | undefined;
  readonly retentionMs?: number | undefined;
  readonly maxRequestBytes?: number | undefined;
  readonly maxTxnOps?: number | undefined;
  readonly readOnly?: boolean | undefined;
}

export const KeyspaceSettings: MessageCodec<KeyspaceSettingsInit, KeyspaceSettings> = messageCodec(
  'matrixkv.v1.KeyspaceSettings',
  { write: writeKeyspaceSettings, read: readKeyspaceSettings },
);

export function writeKeyspaceSettings(writer: MessageWriter, message: KeyspaceSettingsInit): void {
  if (message.readOnly !== undefined) writer.presentBool(5, message.readOnly);
  if (message.maxTxnOps !== undefined) writer.presentUint32(4, message.maxTxnOps);
  if (message.maxRequestBytes !== undefined) writer.presentUint32(3, message.maxRequestBytes);
  if (message.retentionMs !== undefined) writer.presentUint64(2, message.retentionMs);
  if (message.quotaBytes !== undefined) writer.presentUint64(1, message.quotaBytes);
}

export function readKeyspaceSettings(
  reader: MessageReader,
  end: number,
  message: KeyspaceSettings = {
    quotaBytes: undefined,
    retentionMs: undefined,
    maxRequestBytes: undefined,
    maxTxnOps: undefined,
    readOnly: undefined,
  },
): KeyspaceSettings {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.quotaBytes = reader.uint64();
        break;
      case 2:
        message.retentionMs = reader.uint64();
        break;
      case 3:
        message.maxRequestBytes = reader.uint32();
        break;
      case 4:
        message.maxTxnOps = reader.uint32();
        break;
      case 5:
        message.readOnly = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface KeyspaceReplace {
  source: string;
  /** The revision of the new content. */
  revision: number;
  settings: KeyspaceSettings | undefined;
}

export interface KeyspaceReplaceInit {
  readonly source?: string | undefined;
  readonly revision?: number | undefined;
  readonly settings?: KeyspaceSettingsInit | undefined;
}

export const KeyspaceReplace: MessageCodec<KeyspaceReplaceInit, KeyspaceReplace> = messageCodec(
  'matrixkv.v1.KeyspaceReplace',
  { write: writeKeyspaceReplace, read: readKeyspaceReplace },
);

export function writeKeyspaceReplace(writer: MessageWriter, message: KeyspaceReplaceInit): void {
  writer.message(3, message.settings, writeKeyspaceSettings);
  writer.uint64(2, message.revision);
  writer.string(1, message.source);
}

export function readKeyspaceReplace(
  reader: MessageReader,
  end: number,
  message: KeyspaceReplace = { source: '', revision: 0, settings: undefined },
): KeyspaceReplace {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.source = reader.string();
        break;
      case 2:
        message.revision = reader.uint64();
        break;
      case 3:
        message.settings = readKeyspaceSettings(reader, reader.end(), message.settings);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface KeyspaceLoad {
  source: string;
  leases: KeyspaceLease[];
  kvs: KeyValue[];
}

export interface KeyspaceLoadInit {
  readonly source?: string | undefined;
  readonly leases?: readonly KeyspaceLeaseInit[] | undefined;
  readonly kvs?: readonly KeyValueInit[] | undefined;
}

export const KeyspaceLoad: MessageCodec<KeyspaceLoadInit, KeyspaceLoad> = messageCodec(
  'matrixkv.v1.KeyspaceLoad',
  { write: writeKeyspaceLoad, read: readKeyspaceLoad },
);

export function writeKeyspaceLoad(writer: MessageWriter, message: KeyspaceLoadInit): void {
  writer.messages(3, message.kvs, writeKeyValue);
  writer.messages(2, message.leases, writeKeyspaceLease);
  writer.string(1, message.source);
}

export function readKeyspaceLoad(
  reader: MessageReader,
  end: number,
  message: KeyspaceLoad = { source: '', leases: [], kvs: [] },
): KeyspaceLoad {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.source = reader.string();
        break;
      case 2:
        message.leases.push(readKeyspaceLease(reader, reader.end()));
        break;
      case 3:
        message.kvs.push(readKeyValue(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Changes a loading keyspace (ADR 0075). */
export interface KeyspaceAmendment {
  source: string;
  /** A TTL of 0 ends a lease, unless it has keys. */
  leases: KeyspaceLease[];
  /** These keys replace the loaded ones. The version of a deleted key is 0. */
  kvs: KeyValue[];
  /** Counts the amendments from 1. */
  sequence: number;
  /** The keyspace starts above it. */
  revision: number;
}

export interface KeyspaceAmendmentInit {
  readonly source?: string | undefined;
  readonly leases?: readonly KeyspaceLeaseInit[] | undefined;
  readonly kvs?: readonly KeyValueInit[] | undefined;
  readonly sequence?: number | undefined;
  readonly revision?: number | undefined;
}

export const KeyspaceAmendment: MessageCodec<KeyspaceAmendmentInit, KeyspaceAmendment> =
  messageCodec('matrixkv.v1.KeyspaceAmendment', {
    write: writeKeyspaceAmendment,
    read: readKeyspaceAmendment,
  });

export function writeKeyspaceAmendment(
  writer: MessageWriter,
  message: KeyspaceAmendmentInit,
): void {
  writer.uint64(5, message.revision);
  writer.uint64(4, message.sequence);
  writer.messages(3, message.kvs, writeKeyValue);
  writer.messages(2, message.leases, writeKeyspaceLease);
  writer.string(1, message.source);
}

export function readKeyspaceAmendment(
  reader: MessageReader,
  end: number,
  message: KeyspaceAmendment = { source: '', leases: [], kvs: [], sequence: 0, revision: 0 },
): KeyspaceAmendment {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.source = reader.string();
        break;
      case 2:
        message.leases.push(readKeyspaceLease(reader, reader.end()));
        break;
      case 3:
        message.kvs.push(readKeyValue(reader, reader.end()));
        break;
      case 4:
        message.sequence = reader.uint64();
        break;
      case 5:
        message.revision = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface KeyspaceAuthChange {
  /** Random. It applies if the change enables authentication. */ tokenKey: Uint8Array;
  change:
    | { case: 'enable'; value: boolean }
    | { case: 'disable'; value: boolean }
    | { case: 'addUser'; value: User }
    | { case: 'deleteUser'; value: string }
    | { case: 'setPassword'; value: User }
    | { case: 'grantRole'; value: AuthUserGrantRoleRequest }
    | { case: 'revokeRole'; value: AuthUserRevokeRoleRequest }
    | { case: 'addRole'; value: string }
    | { case: 'deleteRole'; value: string }
    | { case: 'grantPermission'; value: AuthRoleGrantPermissionRequest }
    | { case: 'revokePermission'; value: AuthRoleRevokePermissionRequest }
    | { case: 'configure'; value: KeyspaceAuthSettings }
    | { case: undefined; value?: undefined };
}

export interface KeyspaceAuthChangeInit {
  readonly tokenKey?: Uint8Array | undefined;
  readonly change?:
    | { readonly case: 'enable'; readonly value: boolean }
    | { readonly case: 'disable'; readonly value: boolean }
    | { readonly case: 'addUser'; readonly value: UserInit }
    | { readonly case: 'deleteUser'; readonly value: string }
    | { readonly case: 'setPassword'; readonly value: UserInit }
    | { readonly case: 'grantRole'; readonly value: AuthUserGrantRoleRequestInit }
    | { readonly case: 'revokeRole'; readonly value: AuthUserRevokeRoleRequestInit }
    | { readonly case: 'addRole'; readonly value: string }
    | { readonly case: 'deleteRole'; readonly value: string }
    | { readonly case: 'grantPermission'; readonly value: AuthRoleGrantPermissionRequestInit }
    | { readonly case: 'revokePermission'; readonly value: AuthRoleRevokePermissionRequestInit }
    | { readonly case: 'configure'; readonly value: KeyspaceAuthSettingsInit }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
}

export const KeyspaceAuthChange: MessageCodec<KeyspaceAuthChangeInit, KeyspaceAuthChange> =
  messageCodec('matrixkv.v1.KeyspaceAuthChange', {
    write: writeKeyspaceAuthChange,
    read: readKeyspaceAuthChange,
  });

export function writeKeyspaceAuthChange(
  writer: MessageWriter,
  message: KeyspaceAuthChangeInit,
): void {
  switch (message.change?.case) {
    case 'enable':
      writer.presentBool(2, message.change.value);
      break;
    case 'disable':
      writer.presentBool(3, message.change.value);
      break;
    case 'addUser':
      writer.message(4, message.change.value, writeUser);
      break;
    case 'deleteUser':
      writer.presentString(5, message.change.value);
      break;
    case 'setPassword':
      writer.message(6, message.change.value, writeUser);
      break;
    case 'grantRole':
      writer.message(7, message.change.value, writeAuthUserGrantRoleRequest);
      break;
    case 'revokeRole':
      writer.message(8, message.change.value, writeAuthUserRevokeRoleRequest);
      break;
    case 'addRole':
      writer.presentString(9, message.change.value);
      break;
    case 'deleteRole':
      writer.presentString(10, message.change.value);
      break;
    case 'grantPermission':
      writer.message(11, message.change.value, writeAuthRoleGrantPermissionRequest);
      break;
    case 'revokePermission':
      writer.message(12, message.change.value, writeAuthRoleRevokePermissionRequest);
      break;
    case 'configure':
      writer.message(13, message.change.value, writeKeyspaceAuthSettings);
      break;
  }
  writer.bytes(1, message.tokenKey);
}

export function readKeyspaceAuthChange(
  reader: MessageReader,
  end: number,
  message: KeyspaceAuthChange = { tokenKey: EMPTY, change: { case: undefined } },
): KeyspaceAuthChange {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.tokenKey = reader.bytes();
        break;
      case 2:
        message.change = { case: 'enable', value: reader.bool() };
        break;
      case 3:
        message.change = { case: 'disable', value: reader.bool() };
        break;
      case 4:
        message.change = {
          case: 'addUser',
          value: readUser(
            reader,
            reader.end(),
            message.change.case === 'addUser' ? message.change.value : undefined,
          ),
        };
        break;
      case 5:
        message.change = { case: 'deleteUser', value: reader.string() };
        break;
      case 6:
        message.change = {
          case: 'setPassword',
          value: readUser(
            reader,
            reader.end(),
            message.change.case === 'setPassword' ? message.change.value : undefined,
          ),
        };
        break;
      case 7:
        message.change = {
          case: 'grantRole',
          value: readAuthUserGrantRoleRequest(
            reader,
            reader.end(),
            message.change.case === 'grantRole' ? message.change.value : undefined,
          ),
        };
        break;
      case 8:
        message.change = {
          case: 'revokeRole',
          value: readAuthUserRevokeRoleRequest(
            reader,
            reader.end(),
            message.change.case === 'revokeRole' ? message.change.value : undefined,
          ),
        };
        break;
      case 9:
        message.change = { case: 'addRole', value: reader.string() };
        break;
      case 10:
        message.change = { case: 'deleteRole', value: reader.string() };
        break;
      case 11:
        message.change = {
          case: 'grantPermission',
          value: readAuthRoleGrantPermissionRequest(
            reader,
            reader.end(),
            message.change.case === 'grantPermission' ? message.change.value : undefined,
          ),
        };
        break;
      case 12:
        message.change = {
          case: 'revokePermission',
          value: readAuthRoleRevokePermissionRequest(
            reader,
            reader.end(),
            message.change.case === 'revokePermission' ? message.change.value : undefined,
          ),
        };
        break;
      case 13:
        message.change = {
          case: 'configure',
          value: readKeyspaceAuthSettings(
            reader,
            reader.end(),
            message.change.case === 'configure' ? message.change.value : undefined,
          ),
        };
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** What an administrator of the cluster sets. */
export interface KeyspaceAuthSettings {
  enabled: boolean | undefined;
  clientAuthorities: string | undefined;
  /** An empty uid removes the owner. This field and the next need cluster version 18. */
  owner: KeyspaceOwner | undefined;
  /** Erases all passwords and client authorities, and disables authentication. */
  revokesLogins: boolean;
}

export interface KeyspaceAuthSettingsInit {
  readonly enabled?: boolean | undefined;
  readonly clientAuthorities?: string | undefined;
  readonly owner?: KeyspaceOwnerInit | undefined;
  readonly revokesLogins?: boolean | undefined;
}

export const KeyspaceAuthSettings: MessageCodec<KeyspaceAuthSettingsInit, KeyspaceAuthSettings> =
  messageCodec('matrixkv.v1.KeyspaceAuthSettings', {
    write: writeKeyspaceAuthSettings,
    read: readKeyspaceAuthSettings,
  });

export function writeKeyspaceAuthSettings(
  writer: MessageWriter,
  message: KeyspaceAuthSettingsInit,
): void {
  writer.bool(11, message.revokesLogins);
  writer.message(10, message.owner, writeKeyspaceOwner);
  if (message.clientAuthorities !== undefined) writer.presentString(2, message.clientAuthorities);
  if (message.enabled !== undefined) writer.presentBool(1, message.enabled);
}

export function readKeyspaceAuthSettings(
  reader: MessageReader,
  end: number,
  message: KeyspaceAuthSettings = {
    enabled: undefined,
    clientAuthorities: undefined,
    owner: undefined,
    revokesLogins: false,
  },
): KeyspaceAuthSettings {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.enabled = reader.bool();
        break;
      case 2:
        message.clientAuthorities = reader.string();
        break;
      case 10:
        message.owner = readKeyspaceOwner(reader, reader.end(), message.owner);
        break;
      case 11:
        message.revokesLogins = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Like `open`. The users and roles apply from then on, unless the keyspace has its own. */
export interface KeyspaceOpening {
  source: string;
  auth: KeyspaceAuth | undefined;
}

export interface KeyspaceOpeningInit {
  readonly source?: string | undefined;
  readonly auth?: KeyspaceAuthInit | undefined;
}

export const KeyspaceOpening: MessageCodec<KeyspaceOpeningInit, KeyspaceOpening> = messageCodec(
  'matrixkv.v1.KeyspaceOpening',
  { write: writeKeyspaceOpening, read: readKeyspaceOpening },
);

export function writeKeyspaceOpening(writer: MessageWriter, message: KeyspaceOpeningInit): void {
  writer.message(2, message.auth, writeKeyspaceAuth);
  writer.string(1, message.source);
}

export function readKeyspaceOpening(
  reader: MessageReader,
  end: number,
  message: KeyspaceOpening = { source: '', auth: undefined },
): KeyspaceOpening {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.source = reader.string();
        break;
      case 2:
        message.auth = readKeyspaceAuth(reader, reader.end(), message.auth);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/**
 * What an import takes over from the past. It has no effect unless the keyspace, or its
 * replacement, is loading from this source.
 */
export interface KeyspaceInheritance {
  source: string;
  /** Replaces the KeyspaceRestores. */
  restores: string[];
  /** In PEM. A replacement ignores them, and the next fields. */
  clientAuthorities: string;
  readOnly: boolean;
  owner: KeyspaceOwner | undefined;
}

export interface KeyspaceInheritanceInit {
  readonly source?: string | undefined;
  readonly restores?: readonly string[] | undefined;
  readonly clientAuthorities?: string | undefined;
  readonly readOnly?: boolean | undefined;
  readonly owner?: KeyspaceOwnerInit | undefined;
}

export const KeyspaceInheritance: MessageCodec<KeyspaceInheritanceInit, KeyspaceInheritance> =
  messageCodec('matrixkv.v1.KeyspaceInheritance', {
    write: writeKeyspaceInheritance,
    read: readKeyspaceInheritance,
  });

export function writeKeyspaceInheritance(
  writer: MessageWriter,
  message: KeyspaceInheritanceInit,
): void {
  writer.message(10, message.owner, writeKeyspaceOwner);
  writer.bool(4, message.readOnly);
  writer.string(3, message.clientAuthorities);
  writer.stringList(2, message.restores);
  writer.string(1, message.source);
}

export function readKeyspaceInheritance(
  reader: MessageReader,
  end: number,
  message: KeyspaceInheritance = {
    source: '',
    restores: [],
    clientAuthorities: '',
    readOnly: false,
    owner: undefined,
  },
): KeyspaceInheritance {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.source = reader.string();
        break;
      case 2:
        reader.stringList(message.restores);
        break;
      case 3:
        message.clientAuthorities = reader.string();
        break;
      case 4:
        message.readOnly = reader.bool();
        break;
      case 10:
        message.owner = readKeyspaceOwner(reader, reader.end(), message.owner);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** The users and roles of a keyspace (ADR 0076). Backups and copies have the first four fields. */
export interface KeyspaceAuth {
  enabled: boolean;
  /** Counts the changes, like etcd's auth revision, which is higher by one. */
  revision: number;
  users: User[];
  roles: Role[];
  /** Signs the tokens. Empty unless authentication is enabled. */
  tokenKey: Uint8Array;
  /** In PEM. */
  clientAuthorities: string;
  /** An older access policy may have permissions for an earlier keyspace of this name (ADR 0045). */
  policyRevision: number;
  /** Needs cluster version 18. */
  owner: KeyspaceOwner | undefined;
}

export interface KeyspaceAuthInit {
  readonly enabled?: boolean | undefined;
  readonly revision?: number | undefined;
  readonly users?: readonly UserInit[] | undefined;
  readonly roles?: readonly RoleInit[] | undefined;
  readonly tokenKey?: Uint8Array | undefined;
  readonly clientAuthorities?: string | undefined;
  readonly policyRevision?: number | undefined;
  readonly owner?: KeyspaceOwnerInit | undefined;
}

export const KeyspaceAuth: MessageCodec<KeyspaceAuthInit, KeyspaceAuth> = messageCodec(
  'matrixkv.v1.KeyspaceAuth',
  { write: writeKeyspaceAuth, read: readKeyspaceAuth },
);

export function writeKeyspaceAuth(writer: MessageWriter, message: KeyspaceAuthInit): void {
  writer.message(10, message.owner, writeKeyspaceOwner);
  writer.uint64(7, message.policyRevision);
  writer.string(6, message.clientAuthorities);
  writer.bytes(5, message.tokenKey);
  writer.messages(4, message.roles, writeRole);
  writer.messages(3, message.users, writeUser);
  writer.uint64(2, message.revision);
  writer.bool(1, message.enabled);
}

export function readKeyspaceAuth(
  reader: MessageReader,
  end: number,
  message: KeyspaceAuth = {
    enabled: false,
    revision: 0,
    users: [],
    roles: [],
    tokenKey: EMPTY,
    clientAuthorities: '',
    policyRevision: 0,
    owner: undefined,
  },
): KeyspaceAuth {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.enabled = reader.bool();
        break;
      case 2:
        message.revision = reader.uint64();
        break;
      case 3:
        message.users.push(readUser(reader, reader.end()));
        break;
      case 4:
        message.roles.push(readRole(reader, reader.end()));
        break;
      case 5:
        message.tokenKey = reader.bytes();
        break;
      case 6:
        message.clientAuthorities = reader.string();
        break;
      case 7:
        message.policyRevision = reader.uint64();
        break;
      case 10:
        message.owner = readKeyspaceOwner(reader, reader.end(), message.owner);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** See src/lib/api/admin/keyspace-owner.ts. */
export interface KeyspaceOwner {
  uid: string;
  firstUid: string;
  released: boolean;
}

export interface KeyspaceOwnerInit {
  readonly uid?: string | undefined;
  readonly firstUid?: string | undefined;
  readonly released?: boolean | undefined;
}

export const KeyspaceOwner: MessageCodec<KeyspaceOwnerInit, KeyspaceOwner> = messageCodec(
  'matrixkv.v1.KeyspaceOwner',
  { write: writeKeyspaceOwner, read: readKeyspaceOwner },
);

export function writeKeyspaceOwner(writer: MessageWriter, message: KeyspaceOwnerInit): void {
  writer.bool(3, message.released);
  writer.string(2, message.firstUid);
  writer.string(1, message.uid);
}

export function readKeyspaceOwner(
  reader: MessageReader,
  end: number,
  message: KeyspaceOwner = { uid: '', firstUid: '', released: false },
): KeyspaceOwner {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.uid = reader.string();
        break;
      case 2:
        message.firstUid = reader.string();
        break;
      case 3:
        message.released = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/**
 * The ids of the restores before the one in `KeyspaceState.source`, oldest first. The record needs
 * cluster version 18.
 */
export interface KeyspaceRestores {
  ids: string[];
}

export interface KeyspaceRestoresInit {
  readonly ids?: readonly string[] | undefined;
}

export const KeyspaceRestores: MessageCodec<KeyspaceRestoresInit, KeyspaceRestores> = messageCodec(
  'matrixkv.v1.KeyspaceRestores',
  { write: writeKeyspaceRestores, read: readKeyspaceRestores },
);

export function writeKeyspaceRestores(writer: MessageWriter, message: KeyspaceRestoresInit): void {
  writer.stringList(1, message.ids);
}

export function readKeyspaceRestores(
  reader: MessageReader,
  end: number,
  message: KeyspaceRestores = { ids: [] },
): KeyspaceRestores {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        reader.stringList(message.ids);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** The newest epochs, oldest first. The record needs cluster version 18. */
export interface KeyspaceEpochs {
  epochs: KeyspaceEpoch[];
}

export interface KeyspaceEpochsInit {
  readonly epochs?: readonly KeyspaceEpochInit[] | undefined;
}

export const KeyspaceEpochs: MessageCodec<KeyspaceEpochsInit, KeyspaceEpochs> = messageCodec(
  'matrixkv.v1.KeyspaceEpochs',
  { write: writeKeyspaceEpochs, read: readKeyspaceEpochs },
);

export function writeKeyspaceEpochs(writer: MessageWriter, message: KeyspaceEpochsInit): void {
  writer.messages(1, message.epochs, writeKeyspaceEpoch);
}

export function readKeyspaceEpochs(
  reader: MessageReader,
  end: number,
  message: KeyspaceEpochs = { epochs: [] },
): KeyspaceEpochs {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.epochs.push(readKeyspaceEpoch(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** The revisions that one leader wrote, from this one until the next epoch. */
export interface KeyspaceEpoch {
  /** 16 random hex digits. */ id: string;
  revision: number;
}

export interface KeyspaceEpochInit {
  readonly id?: string | undefined;
  readonly revision?: number | undefined;
}

export const KeyspaceEpoch: MessageCodec<KeyspaceEpochInit, KeyspaceEpoch> = messageCodec(
  'matrixkv.v1.KeyspaceEpoch',
  { write: writeKeyspaceEpoch, read: readKeyspaceEpoch },
);

export function writeKeyspaceEpoch(writer: MessageWriter, message: KeyspaceEpochInit): void {
  writer.uint64(2, message.revision);
  writer.string(1, message.id);
}

export function readKeyspaceEpoch(
  reader: MessageReader,
  end: number,
  message: KeyspaceEpoch = { id: '', revision: 0 },
): KeyspaceEpoch {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.id = reader.string();
        break;
      case 2:
        message.revision = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface KeyspaceState {
  phase: KeyspacePhase;
  /** The `cluster_id` in the headers of responses. */
  id: bigint;
  /** What the keyspace was restored or copied from. Empty if it was created empty. */
  source: string;
  quotaBytes: number;
  retentionMs: number;
  revision: number;
  /** Clients cannot read below this revision. */
  compacted: number;
  /** The history below this revision is deleted. */
  trimmed: number;
  /** The number of keys that were loaded, which gives each its sub-revision. */
  loaded: number;
  /**
   * The time on the shard's clock at which all TTLs last started: at the end of a load, or of
   * `read_only`.
   */
  openedAt: number;
  sessionFloor: Uint8Array;
  /** The number of changes of revision `trimmed` that are deleted too. */
  trimmedChanges: number;
  /** 0 stands for the default. */
  maxRequestBytes: number;
  maxTxnOps: number;
  /** No key changes, no lease begins or ends, and nothing is compacted. */
  readOnly: boolean;
  /** The generation of the records that serve, and the highest one so far (ADR 0073). */
  generation: number;
  lastGeneration: number;
  spare: KeyspaceSpare | undefined;
  /** The source of the last replacement that was given up. It can be the same as `source`. */
  discardedSource: string;
  /** The sequence number of the last amendment. */
  amended: number;
  /** The shard is permanently vacant, and Prophet drops it (ADR 0072). */
  isRetired: boolean;
  /** Only in a `create`, for the KeyspaceAuth. It needs cluster version 18. */
  policyRevision: number;
}

export interface KeyspaceStateInit {
  readonly phase?: KeyspacePhase | undefined;
  readonly id?: bigint | undefined;
  readonly source?: string | undefined;
  readonly quotaBytes?: number | undefined;
  readonly retentionMs?: number | undefined;
  readonly revision?: number | undefined;
  readonly compacted?: number | undefined;
  readonly trimmed?: number | undefined;
  readonly loaded?: number | undefined;
  readonly openedAt?: number | undefined;
  readonly sessionFloor?: Uint8Array | undefined;
  readonly trimmedChanges?: number | undefined;
  readonly maxRequestBytes?: number | undefined;
  readonly maxTxnOps?: number | undefined;
  readonly readOnly?: boolean | undefined;
  readonly generation?: number | undefined;
  readonly lastGeneration?: number | undefined;
  readonly spare?: KeyspaceSpareInit | undefined;
  readonly discardedSource?: string | undefined;
  readonly amended?: number | undefined;
  readonly isRetired?: boolean | undefined;
  readonly policyRevision?: number | undefined;
}

export const KeyspaceState: MessageCodec<KeyspaceStateInit, KeyspaceState> = messageCodec(
  'matrixkv.v1.KeyspaceState',
  { write: writeKeyspaceState, read: readKeyspaceState },
);

export function writeKeyspaceState(writer: MessageWriter, message: KeyspaceStateInit): void {
  writer.uint64(22, message.policyRevision);
  writer.bool(21, message.isRetired);
  writer.uint64(20, message.amended);
  writer.string(19, message.discardedSource);
  writer.message(18, message.spare, writeKeyspaceSpare);
  writer.uint32(17, message.lastGeneration);
  writer.uint32(16, message.generation);
  writer.bool(15, message.readOnly);
  writer.uint32(14, message.maxTxnOps);
  writer.uint32(13, message.maxRequestBytes);
  writer.uint64(12, message.trimmedChanges);
  writer.bytes(11, message.sessionFloor);
  writer.uint64(10, message.openedAt);
  writer.uint64(9, message.loaded);
  writer.uint64(8, message.trimmed);
  writer.uint64(7, message.compacted);
  writer.uint64(6, message.revision);
  writer.uint64(5, message.retentionMs);
  writer.uint64(4, message.quotaBytes);
  writer.string(3, message.source);
  writer.bigUint64(2, message.id);
  writer.uint32(1, message.phase);
}

export function readKeyspaceState(
  reader: MessageReader,
  end: number,
  message: KeyspaceState = {
    phase: 0,
    id: 0n,
    source: '',
    quotaBytes: 0,
    retentionMs: 0,
    revision: 0,
    compacted: 0,
    trimmed: 0,
    loaded: 0,
    openedAt: 0,
    sessionFloor: EMPTY,
    trimmedChanges: 0,
    maxRequestBytes: 0,
    maxTxnOps: 0,
    readOnly: false,
    generation: 0,
    lastGeneration: 0,
    spare: undefined,
    discardedSource: '',
    amended: 0,
    isRetired: false,
    policyRevision: 0,
  },
): KeyspaceState {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.phase = reader.uint32() as KeyspacePhase;
        break;
      case 2:
        message.id = reader.bigUint64();
        break;
      case 3:
        message.source = reader.string();
        break;
      case 4:
        message.quotaBytes = reader.uint64();
        break;
      case 5:
        message.retentionMs = reader.uint64();
        break;
      case 6:
        message.revision = reader.uint64();
        break;
      case 7:
        message.compacted = reader.uint64();
        break;
      case 8:
        message.trimmed = reader.uint64();
        break;
      case 9:
        message.loaded = reader.uint64();
        break;
      case 10:
        message.openedAt = reader.uint64();
        break;
      case 11:
        message.sessionFloor = reader.bytes();
        break;
      case 12:
        message.trimmedChanges = reader.uint64();
        break;
      case 13:
        message.maxRequestBytes = reader.uint32();
        break;
      case 14:
        message.maxTxnOps = reader.uint32();
        break;
      case 15:
        message.readOnly = reader.bool();
        break;
      case 16:
        message.generation = reader.uint32();
        break;
      case 17:
        message.lastGeneration = reader.uint32();
        break;
      case 18:
        message.spare = readKeyspaceSpare(reader, reader.end(), message.spare);
        break;
      case 19:
        message.discardedSource = reader.string();
        break;
      case 20:
        message.amended = reader.uint64();
        break;
      case 21:
        message.isRetired = reader.bool();
        break;
      case 22:
        message.policyRevision = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** A content beside the one that serves: a replacement that is loading, or one that is being purged. */
export interface KeyspaceSpare {
  /** Empty while it is purged. */ source: string;
  /** The settings apply from the switch on. */
  settings: KeyspaceSettings | undefined;
  /** The fields below are as in KeyspaceState. */
  generation: number;
  revision: number;
  trimmed: number;
  trimmedChanges: number;
  loaded: number;
}

export interface KeyspaceSpareInit {
  readonly source?: string | undefined;
  readonly settings?: KeyspaceSettingsInit | undefined;
  readonly generation?: number | undefined;
  readonly revision?: number | undefined;
  readonly trimmed?: number | undefined;
  readonly trimmedChanges?: number | undefined;
  readonly loaded?: number | undefined;
}

export const KeyspaceSpare: MessageCodec<KeyspaceSpareInit, KeyspaceSpare> = messageCodec(
  'matrixkv.v1.KeyspaceSpare',
  { write: writeKeyspaceSpare, read: readKeyspaceSpare },
);

export function writeKeyspaceSpare(writer: MessageWriter, message: KeyspaceSpareInit): void {
  writer.uint64(7, message.loaded);
  writer.uint64(6, message.trimmedChanges);
  writer.uint64(5, message.trimmed);
  writer.uint64(4, message.revision);
  writer.uint32(3, message.generation);
  writer.message(2, message.settings, writeKeyspaceSettings);
  writer.string(1, message.source);
}

export function readKeyspaceSpare(
  reader: MessageReader,
  end: number,
  message: KeyspaceSpare = {
    source: '',
    settings: undefined,
    generation: 0,
    revision: 0,
    trimmed: 0,
    trimmedChanges: 0,
    loaded: 0,
  },
): KeyspaceSpare {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.source = reader.string();
        break;
      case 2:
        message.settings = readKeyspaceSettings(reader, reader.end(), message.settings);
        break;
      case 3:
        message.generation = reader.uint32();
        break;
      case 4:
        message.revision = reader.uint64();
        break;
      case 5:
        message.trimmed = reader.uint64();
        break;
      case 6:
        message.trimmedChanges = reader.uint64();
        break;
      case 7:
        message.loaded = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** One change of a key, without its value. The version of a tombstone is 0. */
export interface KeyspaceChange {
  key: Uint8Array;
  createRevision: number;
  version: number;
  lease: bigint;
  valueBytes: number;
}

export interface KeyspaceChangeInit {
  readonly key?: Uint8Array | undefined;
  readonly createRevision?: number | undefined;
  readonly version?: number | undefined;
  readonly lease?: bigint | undefined;
  readonly valueBytes?: number | undefined;
}

export const KeyspaceChange: MessageCodec<KeyspaceChangeInit, KeyspaceChange> = messageCodec(
  'matrixkv.v1.KeyspaceChange',
  { write: writeKeyspaceChange, read: readKeyspaceChange },
);

export function writeKeyspaceChange(writer: MessageWriter, message: KeyspaceChangeInit): void {
  writer.uint64(5, message.valueBytes);
  writer.bigInt64(4, message.lease);
  writer.uint64(3, message.version);
  writer.uint64(2, message.createRevision);
  writer.bytes(1, message.key);
}

export function readKeyspaceChange(
  reader: MessageReader,
  end: number,
  message: KeyspaceChange = { key: EMPTY, createRevision: 0, version: 0, lease: 0n, valueBytes: 0 },
): KeyspaceChange {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.key = reader.bytes();
        break;
      case 2:
        message.createRevision = reader.uint64();
        break;
      case 3:
        message.version = reader.uint64();
        break;
      case 4:
        message.lease = reader.bigInt64();
        break;
      case 5:
        message.valueBytes = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface KeyspaceLease {
  id: bigint;
  ttlSeconds: number;
  /** On the shard's clock. */
  deadline: number;
}

export interface KeyspaceLeaseInit {
  readonly id?: bigint | undefined;
  readonly ttlSeconds?: number | undefined;
  readonly deadline?: number | undefined;
}

export const KeyspaceLease: MessageCodec<KeyspaceLeaseInit, KeyspaceLease> = messageCodec(
  'matrixkv.v1.KeyspaceLease',
  { write: writeKeyspaceLease, read: readKeyspaceLease },
);

export function writeKeyspaceLease(writer: MessageWriter, message: KeyspaceLeaseInit): void {
  writer.uint64(3, message.deadline);
  writer.uint64(2, message.ttlSeconds);
  writer.bigInt64(1, message.id);
}

export function readKeyspaceLease(
  reader: MessageReader,
  end: number,
  message: KeyspaceLease = { id: 0n, ttlSeconds: 0, deadline: 0 },
): KeyspaceLease {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.id = reader.bigInt64();
        break;
      case 2:
        message.ttlSeconds = reader.uint64();
        break;
      case 3:
        message.deadline = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export const KEYSPACE_PROTO: ProtoFile = {
  descriptor:
    'ChptYXRyaXhrdi92MS9rZXlzcGFjZS5wcm90bxILbWF0cml4a3YudjEaD2V0Y2QvYXV0aC5wcm90bxoPZXRjZC9tdmNjLnByb3RvGg5ldGNkL3JwYy5wcm90bxoXbWF0cml4a3YvdjEvc2hhcmQucHJvdG8ioAQKD0tleXNwYWNlUmVxdWVzdBISCgRuYW1lGAEgASgJUgRuYW1lEjgKB2NvbW1hbmQYAiABKAsyHC5tYXRyaXhrdi52MS5LZXlzcGFjZUNvbW1hbmRIAFIHY29tbWFuZBIcCghldmFsdWF0ZRgDIAEoDEgAUghldmFsdWF0ZRIyCgVyYW5nZRgEIAEoCzIaLm1hdHJpeGt2LnYxLktleXNwYWNlUmFuZ2VIAFIFcmFuZ2USOAoHaGlzdG9yeRgFIAEoCzIcLm1hdHJpeGt2LnYxLktleXNwYWNlSGlzdG9yeUgAUgdoaXN0b3J5EjwKBWxlYXNlGAYgASgLMiQuZXRjZHNlcnZlcnBiLkxlYXNlVGltZVRvTGl2ZVJlcXVlc3RIAFIFbGVhc2USGAoGbGVhc2VzGAcgASgISABSBmxlYXNlcxIcCghkZXNjcmliZRgIIAEoCEgAUghkZXNjcmliZRIWCgVzcGxpdBgJIAEoCEgAUgVzcGxpdBI3CgVncm91cBgMIAEoCzIfLm1hdHJpeGt2LnYxLktleXNwYWNlV3JpdGVHcm91cEgAUgVncm91cBI6CgZsb2FkZWQYFCABKAsyIC5tYXRyaXhrdi52MS5LZXlzcGFjZUxvYWRlZFJhbmdlSABSBmxvYWRlZBIUCgRhdXRoGBUgASgESABSBGF1dGgSEgoEdXNlchgWIAEoCVIEdXNlckIGCgRjYWxsIoYFChBLZXlzcGFjZVJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEh0KCnNpemVfYnl0ZXMYAiABKARSCXNpemVCeXRlcxIaCgdmYWlsdXJlGAMgASgJSABSB2ZhaWx1cmUSOAoHb3V0Y29tZRgEIAEoCzIcLm1hdHJpeGt2LnYxLktleXNwYWNlT3V0Y29tZUgAUgdvdXRjb21lEjYKBXJhbmdlGAUgASgLMh4ubWF0cml4a3YudjEuS2V5c3BhY2VSYW5nZVBhZ2VIAFIFcmFuZ2USPAoHaGlzdG9yeRgGIAEoCzIgLm1hdHJpeGt2LnYxLktleXNwYWNlSGlzdG9yeVBhZ2VIAFIHaGlzdG9yeRI9CgVsZWFzZRgHIAEoCzIlLmV0Y2RzZXJ2ZXJwYi5MZWFzZVRpbWVUb0xpdmVSZXNwb25zZUgAUgVsZWFzZRI1CgZsZWFzZXMYCCABKAsyGy5tYXRyaXhrdi52MS5LZXlzcGFjZUxlYXNlc0gAUgZsZWFzZXMSRAoLZGVzY3JpcHRpb24YCSABKAsyIC5tYXRyaXhrdi52MS5LZXlzcGFjZURlc2NyaXB0aW9uSABSC2Rlc2NyaXB0aW9uEh0KCWxlYXNlX2lkcxgKIAEoDEgAUghsZWFzZUlkcxI7CghvdXRjb21lcxgMIAEoCzIdLm1hdHJpeGt2LnYxLktleXNwYWNlT3V0Y29tZXNIAFIIb3V0Y29tZXMSFAoEYXV0aBgNIAEoDEgAUgRhdXRoEhkKCGF1dGhfdGFnGA4gASgEUgdhdXRoVGFnQggKBnJlc3VsdCJIChJLZXlzcGFjZVdyaXRlR3JvdXASMgoGd3JpdGVzGAEgAygLMhoubWF0cml4a3YudjEuS2V5c3BhY2VXcml0ZVIGd3JpdGVzIpIBCg1LZXlzcGFjZVdyaXRlEi4KB3Nlc3Npb24YASABKAsyFC5tYXRyaXhrdi52MS5TZXNzaW9uUgdzZXNzaW9uEhAKA3R4bhgCIAEoDFIDdHhuEh4KCGF1dGhfdGFnGAMgASgESABSB2F1dGhUYWeIAQESEgoEdXNlchgEIAEoCVIEdXNlckILCglfYXV0aF90YWciLgoQS2V5c3BhY2VPdXRjb21lcxIaCghvdXRjb21lcxgBIAMoDFIIb3V0Y29tZXMiUQoQS2V5c3BhY2VQb3NpdGlvbhIaCghyZXZpc2lvbhgBIAEoBFIIcmV2aXNpb24SIQoMc3ViX3JldmlzaW9uGAIgASgEUgtzdWJSZXZpc2lvbiK2AgoNS2V5c3BhY2VSYW5nZRI0CgdyZXF1ZXN0GAEgASgLMhouZXRjZHNlcnZlcnBiLlJhbmdlUmVxdWVzdFIHcmVxdWVzdBI5Cghwb3NpdGlvbhgCIAEoCzIdLm1hdHJpeGt2LnYxLktleXNwYWNlUG9zaXRpb25SCHBvc2l0aW9uEhYKBm9mZnNldBgDIAEoBFIGb2Zmc2V0EhkKCGxhc3Rfa2V5GAQgASgMUgdsYXN0S2V5EiEKDGlzX3Jlc3RhcnRlZBgFIAEoCFILaXNSZXN0YXJ0ZWQSFgoGcmVhZGVyGAYgASgEUgZyZWFkZXISJwoPbmVlZGVkX3JldmlzaW9uGAcgASgEUg5uZWVkZWRSZXZpc2lvbhIdCgpwYWdlX2J5dGVzGAggASgEUglwYWdlQnl0ZXMiSAoTS2V5c3BhY2VMb2FkZWRSYW5nZRIWCgZzb3VyY2UYASABKAlSBnNvdXJjZRIZCghsYXN0X2tleRgCIAEoDFIHbGFzdEtleSLAAQoRS2V5c3BhY2VSYW5nZVBhZ2USIgoDa3ZzGAEgAygLMhAubXZjY3BiLktleVZhbHVlUgNrdnMSFwoHaXNfbGFzdBgCIAEoCFIGaXNMYXN0EhQKBWNvdW50GAMgASgEUgVjb3VudBISCgRtb3JlGAQgASgIUgRtb3JlEh8KC3RvdGFsX2J5dGVzGAUgASgEUgp0b3RhbEJ5dGVzEiMKDWVuY29kZWRfYnl0ZXMYBiABKARSDGVuY29kZWRCeXRlcyLYAQoPS2V5c3BhY2VIaXN0b3J5EjEKBGZyb20YASABKAsyHS5tYXRyaXhrdi52MS5LZXlzcGFjZVBvc2l0aW9uUgRmcm9tEiMKDWxhc3RfcmV2aXNpb24YAiABKARSDGxhc3RSZXZpc2lvbhI2CgV3YXRjaBgDIAEoCzIgLmV0Y2RzZXJ2ZXJwYi5XYXRjaENyZWF0ZVJlcXVlc3RSBXdhdGNoEhYKBnJlYWRlchgEIAEoBFIGcmVhZGVyEh0KCnBhZ2VfYnl0ZXMYBSABKARSCXBhZ2VCeXRlcyKjAQoTS2V5c3BhY2VIaXN0b3J5UGFnZRIlCgZldmVudHMYASADKAsyDS5tdmNjcGIuRXZlbnRSBmV2ZW50cxIxCgRuZXh0GAIgASgLMh0ubWF0cml4a3YudjEuS2V5c3BhY2VQb3NpdGlvblIEbmV4dBIcCgljb21wYWN0ZWQYAyABKARSCWNvbXBhY3RlZBIUCgVlcG9jaBgEIAEoCVIFZXBvY2giRAoOS2V5c3BhY2VMZWFzZXMSMgoGbGVhc2VzGAEgAygLMhoubWF0cml4a3YudjEuS2V5c3BhY2VMZWFzZVIGbGVhc2VzIrYFChNLZXlzcGFjZURlc2NyaXB0aW9uEhIKBG5hbWUYASABKAlSBG5hbWUSMAoFc3RhdGUYAiABKAsyGi5tYXRyaXhrdi52MS5LZXlzcGFjZVN0YXRlUgVzdGF0ZRIdCgpzaXplX2J5dGVzGAMgASgEUglzaXplQnl0ZXMSHQoKbGl2ZV9ieXRlcxgEIAEoBFIJbGl2ZUJ5dGVzEhIKBGtleXMYBSABKARSBGtleXMSFgoGbGVhc2VzGAYgASgEUgZsZWFzZXMSGQoIc2hhcmRfaWQYByABKARSB3NoYXJkSWQSJgoPbGVhZGVyX3N0b3JlX2lkGAggASgEUg1sZWFkZXJTdG9yZUlkEiMKDWFwcGxpZWRfaW5kZXgYCSABKARSDGFwcGxpZWRJbmRleBIqChFsYXJnZXN0X3B1dF9ieXRlcxgKIAEoDVIPbGFyZ2VzdFB1dEJ5dGVzEhcKB2lzX2Z1bGwYDyABKAhSBmlzRnVsbBISCgRmdWxsGBAgAygJUgRmdWxsEiQKC2luZGV4X2J5dGVzGBEgASgESABSCmluZGV4Qnl0ZXOIAQESHQoKc3BhcmVfa2V5cxgSIAEoBFIJc3BhcmVLZXlzEiEKDHNwYXJlX2xlYXNlcxgTIAEoBFILc3BhcmVMZWFzZXMSNAoEYXV0aBgUIAEoCzIgLm1hdHJpeGt2LnYxLktleXNwYWNlQXV0aFN1bW1hcnlSBGF1dGgSMgoGZXBvY2hzGBUgAygLMhoubWF0cml4a3YudjEuS2V5c3BhY2VFcG9jaFIGZXBvY2hzEhoKCHJlc3RvcmVzGBYgAygJUghyZXN0b3JlcxIwCgVvd25lchgeIAEoCzIaLm1hdHJpeGt2LnYxLktleXNwYWNlT3duZXJSBW93bmVyQg4KDF9pbmRleF9ieXRlcyKKAQoTS2V5c3BhY2VBdXRoU3VtbWFyeRIYCgdlbmFibGVkGAEgASgIUgdlbmFibGVkEhQKBXVzZXJzGAIgASgNUgV1c2VycxIUCgVyb2xlcxgDIAEoDVIFcm9sZXMSLQoSY2xpZW50X2F1dGhvcml0aWVzGAQgAygJUhFjbGllbnRBdXRob3JpdGllcyISChBFdGNkUG9ydHNSZXF1ZXN0IlQKEUV0Y2RQb3J0c1Jlc3BvbnNlEhIKBG5hbWUYASABKAlSBG5hbWUSKwoFcG9ydHMYAiADKAsyFS5tYXRyaXhrdi52MS5FdGNkUG9ydFIFcG9ydHMiTgoIRXRjZFBvcnQSEgoEaG9zdBgBIAEoCVIEaG9zdBISCgRwb3J0GAIgASgNUgRwb3J0EhoKCGtleXNwYWNlGAMgASgJUghrZXlzcGFjZSLmCQoPS2V5c3BhY2VDb21tYW5kEi4KB3Nlc3Npb24YASABKAsyFC5tYXRyaXhrdi52MS5TZXNzaW9uUgdzZXNzaW9uEiEKCXRpbWVzdGFtcBgCIAEoBEgBUgl0aW1lc3RhbXCIAQESEgoDdHhuGAMgASgMSABSA3R4bhIaCgdjb21wYWN0GAQgASgDSABSB2NvbXBhY3QSMgoFZ3JhbnQYBSABKAsyGi5tYXRyaXhrdi52MS5LZXlzcGFjZUxlYXNlSABSBWdyYW50EhoKBXJlbmV3GAYgASgDQgIwAUgAUgVyZW5ldxIcCgZyZXZva2UYByABKANCAjABSABSBnJldm9rZRI1CgZleHBpcmUYCCABKAsyGy5tYXRyaXhrdi52MS5LZXlzcGFjZUxlYXNlc0gAUgZleHBpcmUSFAoEdHJpbRgJIAEoBEgAUgR0cmltEjQKBmNyZWF0ZRgKIAEoCzIaLm1hdHJpeGt2LnYxLktleXNwYWNlU3RhdGVIAFIGY3JlYXRlEj0KCWNvbmZpZ3VyZRgLIAEoCzIdLm1hdHJpeGt2LnYxLktleXNwYWNlU2V0dGluZ3NIAFIJY29uZmlndXJlEi8KBGxvYWQYDCABKAsyGS5tYXRyaXhrdi52MS5LZXlzcGFjZUxvYWRIAFIEbG9hZBIUCgRvcGVuGA0gASgJSABSBG9wZW4SGAoGZGVsZXRlGA4gASgISABSBmRlbGV0ZRIzCgVwdXJnZRgPIAEoCzIbLm1hdHJpeGt2LnYxLktleXNwYWNlTGVhc2VzSABSBXB1cmdlEhkKB3NraXBfdG8YESABKARIAFIGc2tpcFRvEhoKB2Rpc2NhcmQYEiABKAlIAFIHZGlzY2FyZBI4CgdyZXBsYWNlGBUgASgLMhwubWF0cml4a3YudjEuS2V5c3BhY2VSZXBsYWNlSABSB3JlcGxhY2USPgoLcHVyZ2Vfc3BhcmUYFiABKAsyGy5tYXRyaXhrdi52MS5LZXlzcGFjZUxlYXNlc0gAUgpwdXJnZVNwYXJlEjYKBWFtZW5kGBcgASgLMh4ubWF0cml4a3YudjEuS2V5c3BhY2VBbWVuZG1lbnRIAFIFYW1lbmQSGAoGcmV0aXJlGBggASgESABSBnJldGlyZRI1CgRhdXRoGBkgASgLMh8ubWF0cml4a3YudjEuS2V5c3BhY2VBdXRoQ2hhbmdlSABSBGF1dGgSRAoOb3Blbl93aXRoX2F1dGgYGiABKAsyHC5tYXRyaXhrdi52MS5LZXlzcGFjZU9wZW5pbmdIAFIMb3BlbldpdGhBdXRoEjwKB2luaGVyaXQYHyABKAsyIC5tYXRyaXhrdi52MS5LZXlzcGFjZUluaGVyaXRhbmNlSABSB2luaGVyaXQSGwoJaXNfc2xpY2VkGBAgASgIUghpc1NsaWNlZBIbCglpc19leGVtcHQYFCABKAhSCGlzRXhlbXB0Eh4KCGF1dGhfdGFnGBsgASgESAJSB2F1dGhUYWeIAQESEgoEdXNlchgcIAEoCVIEdXNlchIUCgVlcG9jaBgdIAEoCVIFZXBvY2gSIwoNYWxsb3dzX2Vwb2NocxgeIAEoCFIMYWxsb3dzRXBvY2hzQggKBmFjdGlvbkIMCgpfdGltZXN0YW1wQgsKCV9hdXRoX3RhZyKeAQoPS2V5c3BhY2VPdXRjb21lEhgKB2ZhaWx1cmUYASABKAlSB2ZhaWx1cmUSGgoIcmV2aXNpb24YAiABKARSCHJldmlzaW9uEhoKCGJyYW5jaGVzGAMgAygIUghicmFuY2hlcxIYCgdjaGFuZ2VzGAQgAygEUgdjaGFuZ2VzEh8KC3R0bF9zZWNvbmRzGAUgASgEUgp0dGxTZWNvbmRzIq0CChBLZXlzcGFjZVNldHRpbmdzEiQKC3F1b3RhX2J5dGVzGAEgASgESABSCnF1b3RhQnl0ZXOIAQESJgoMcmV0ZW50aW9uX21zGAIgASgESAFSC3JldGVudGlvbk1ziAEBEi8KEW1heF9yZXF1ZXN0X2J5dGVzGAMgASgNSAJSD21heFJlcXVlc3RCeXRlc4gBARIjCgttYXhfdHhuX29wcxgEIAEoDUgDUgltYXhUeG5PcHOIAQESIAoJcmVhZF9vbmx5GAUgASgISARSCHJlYWRPbmx5iAEBQg4KDF9xdW90YV9ieXRlc0IPCg1fcmV0ZW50aW9uX21zQhQKEl9tYXhfcmVxdWVzdF9ieXRlc0IOCgxfbWF4X3R4bl9vcHNCDAoKX3JlYWRfb25seSKAAQoPS2V5c3BhY2VSZXBsYWNlEhYKBnNvdXJjZRgBIAEoCVIGc291cmNlEhoKCHJldmlzaW9uGAIgASgEUghyZXZpc2lvbhI5CghzZXR0aW5ncxgDIAEoCzIdLm1hdHJpeGt2LnYxLktleXNwYWNlU2V0dGluZ3NSCHNldHRpbmdzIn4KDEtleXNwYWNlTG9hZBIWCgZzb3VyY2UYASABKAlSBnNvdXJjZRIyCgZsZWFzZXMYAiADKAsyGi5tYXRyaXhrdi52MS5LZXlzcGFjZUxlYXNlUgZsZWFzZXMSIgoDa3ZzGAMgAygLMhAubXZjY3BiLktleVZhbHVlUgNrdnMiuwEKEUtleXNwYWNlQW1lbmRtZW50EhYKBnNvdXJjZRgBIAEoCVIGc291cmNlEjIKBmxlYXNlcxgCIAMoCzIaLm1hdHJpeGt2LnYxLktleXNwYWNlTGVhc2VSBmxlYXNlcxIiCgNrdnMYAyADKAsyEC5tdmNjcGIuS2V5VmFsdWVSA2t2cxIaCghzZXF1ZW5jZRgEIAEoBFIIc2VxdWVuY2USGgoIcmV2aXNpb24YBSABKARSCHJldmlzaW9uIsMFChJLZXlzcGFjZUF1dGhDaGFuZ2USGwoJdG9rZW5fa2V5GAEgASgMUgh0b2tlbktleRIYCgZlbmFibGUYAiABKAhIAFIGZW5hYmxlEhoKB2Rpc2FibGUYAyABKAhIAFIHZGlzYWJsZRIpCghhZGRfdXNlchgEIAEoCzIMLmF1dGhwYi5Vc2VySABSB2FkZFVzZXISIQoLZGVsZXRlX3VzZXIYBSABKAlIAFIKZGVsZXRlVXNlchIxCgxzZXRfcGFzc3dvcmQYBiABKAsyDC5hdXRocGIuVXNlckgAUgtzZXRQYXNzd29yZBJHCgpncmFudF9yb2xlGAcgASgLMiYuZXRjZHNlcnZlcnBiLkF1dGhVc2VyR3JhbnRSb2xlUmVxdWVzdEgAUglncmFudFJvbGUSSgoLcmV2b2tlX3JvbGUYCCABKAsyJy5ldGNkc2VydmVycGIuQXV0aFVzZXJSZXZva2VSb2xlUmVxdWVzdEgAUgpyZXZva2VSb2xlEhsKCGFkZF9yb2xlGAkgASgJSABSB2FkZFJvbGUSIQoLZGVsZXRlX3JvbGUYCiABKAlIAFIKZGVsZXRlUm9sZRJZChBncmFudF9wZXJtaXNzaW9uGAsgASgLMiwuZXRjZHNlcnZlcnBiLkF1dGhSb2xlR3JhbnRQZXJtaXNzaW9uUmVxdWVzdEgAUg9ncmFudFBlcm1pc3Npb24SXAoRcmV2b2tlX3Blcm1pc3Npb24YDCABKAsyLS5ldGNkc2VydmVycGIuQXV0aFJvbGVSZXZva2VQZXJtaXNzaW9uUmVxdWVzdEgAUhByZXZva2VQZXJtaXNzaW9uEkEKCWNvbmZpZ3VyZRgNIAEoCzIhLm1hdHJpeGt2LnYxLktleXNwYWNlQXV0aFNldHRpbmdzSABSCWNvbmZpZ3VyZUIICgZjaGFuZ2Ui5QEKFEtleXNwYWNlQXV0aFNldHRpbmdzEh0KB2VuYWJsZWQYASABKAhIAFIHZW5hYmxlZIgBARIyChJjbGllbnRfYXV0aG9yaXRpZXMYAiABKAlIAVIRY2xpZW50QXV0aG9yaXRpZXOIAQESMAoFb3duZXIYCiABKAsyGi5tYXRyaXhrdi52MS5LZXlzcGFjZU93bmVyUgVvd25lchIlCg5yZXZva2VzX2xvZ2lucxgLIAEoCFINcmV2b2tlc0xvZ2luc0IKCghfZW5hYmxlZEIVChNfY2xpZW50X2F1dGhvcml0aWVzIlgKD0tleXNwYWNlT3BlbmluZxIWCgZzb3VyY2UYASABKAlSBnNvdXJjZRItCgRhdXRoGAIgASgLMhkubWF0cml4a3YudjEuS2V5c3BhY2VBdXRoUgRhdXRoIscBChNLZXlzcGFjZUluaGVyaXRhbmNlEhYKBnNvdXJjZRgBIAEoCVIGc291cmNlEhoKCHJlc3RvcmVzGAIgAygJUghyZXN0b3JlcxItChJjbGllbnRfYXV0aG9yaXRpZXMYAyABKAlSEWNsaWVudEF1dGhvcml0aWVzEhsKCXJlYWRfb25seRgEIAEoCFIIcmVhZE9ubHkSMAoFb3duZXIYCiABKAsyGi5tYXRyaXhrdi52MS5LZXlzcGFjZU93bmVyUgVvd25lciKzAgoMS2V5c3BhY2VBdXRoEhgKB2VuYWJsZWQYASABKAhSB2VuYWJsZWQSGgoIcmV2aXNpb24YAiABKARSCHJldmlzaW9uEiIKBXVzZXJzGAMgAygLMgwuYXV0aHBiLlVzZXJSBXVzZXJzEiIKBXJvbGVzGAQgAygLMgwuYXV0aHBiLlJvbGVSBXJvbGVzEhsKCXRva2VuX2tleRgFIAEoDFIIdG9rZW5LZXkSLQoSY2xpZW50X2F1dGhvcml0aWVzGAYgASgJUhFjbGllbnRBdXRob3JpdGllcxInCg9wb2xpY3lfcmV2aXNpb24YByABKARSDnBvbGljeVJldmlzaW9uEjAKBW93bmVyGAogASgLMhoubWF0cml4a3YudjEuS2V5c3BhY2VPd25lclIFb3duZXIiWgoNS2V5c3BhY2VPd25lchIQCgN1aWQYASABKAlSA3VpZBIbCglmaXJzdF91aWQYAiABKAlSCGZpcnN0VWlkEhoKCHJlbGVhc2VkGAMgASgIUghyZWxlYXNlZCIkChBLZXlzcGFjZVJlc3RvcmVzEhAKA2lkcxgBIAMoCVIDaWRzIkQKDktleXNwYWNlRXBvY2hzEjIKBmVwb2NocxgBIAMoCzIaLm1hdHJpeGt2LnYxLktleXNwYWNlRXBvY2hSBmVwb2NocyI7Cg1LZXlzcGFjZUVwb2NoEg4KAmlkGAEgASgJUgJpZBIaCghyZXZpc2lvbhgCIAEoBFIIcmV2aXNpb24i+QUKDUtleXNwYWNlU3RhdGUSMAoFcGhhc2UYASABKA4yGi5tYXRyaXhrdi52MS5LZXlzcGFjZVBoYXNlUgVwaGFzZRISCgJpZBgCIAEoBEICMAFSAmlkEhYKBnNvdXJjZRgDIAEoCVIGc291cmNlEh8KC3F1b3RhX2J5dGVzGAQgASgEUgpxdW90YUJ5dGVzEiEKDHJldGVudGlvbl9tcxgFIAEoBFILcmV0ZW50aW9uTXMSGgoIcmV2aXNpb24YBiABKARSCHJldmlzaW9uEhwKCWNvbXBhY3RlZBgHIAEoBFIJY29tcGFjdGVkEhgKB3RyaW1tZWQYCCABKARSB3RyaW1tZWQSFgoGbG9hZGVkGAkgASgEUgZsb2FkZWQSGwoJb3BlbmVkX2F0GAogASgEUghvcGVuZWRBdBIjCg1zZXNzaW9uX2Zsb29yGAsgASgMUgxzZXNzaW9uRmxvb3ISJwoPdHJpbW1lZF9jaGFuZ2VzGAwgASgEUg50cmltbWVkQ2hhbmdlcxIqChFtYXhfcmVxdWVzdF9ieXRlcxgNIAEoDVIPbWF4UmVxdWVzdEJ5dGVzEh4KC21heF90eG5fb3BzGA4gASgNUgltYXhUeG5PcHMSGwoJcmVhZF9vbmx5GA8gASgIUghyZWFkT25seRIeCgpnZW5lcmF0aW9uGBAgASgNUgpnZW5lcmF0aW9uEicKD2xhc3RfZ2VuZXJhdGlvbhgRIAEoDVIObGFzdEdlbmVyYXRpb24SMAoFc3BhcmUYEiABKAsyGi5tYXRyaXhrdi52MS5LZXlzcGFjZVNwYXJlUgVzcGFyZRIpChBkaXNjYXJkZWRfc291cmNlGBMgASgJUg9kaXNjYXJkZWRTb3VyY2USGAoHYW1lbmRlZBgUIAEoBFIHYW1lbmRlZBIdCgppc19yZXRpcmVkGBUgASgIUglpc1JldGlyZWQSJwoPcG9saWN5X3JldmlzaW9uGBYgASgEUg5wb2xpY3lSZXZpc2lvbiL5AQoNS2V5c3BhY2VTcGFyZRIWCgZzb3VyY2UYASABKAlSBnNvdXJjZRI5CghzZXR0aW5ncxgCIAEoCzIdLm1hdHJpeGt2LnYxLktleXNwYWNlU2V0dGluZ3NSCHNldHRpbmdzEh4KCmdlbmVyYXRpb24YAyABKA1SCmdlbmVyYXRpb24SGgoIcmV2aXNpb24YBCABKARSCHJldmlzaW9uEhgKB3RyaW1tZWQYBSABKARSB3RyaW1tZWQSJwoPdHJpbW1lZF9jaGFuZ2VzGAYgASgEUg50cmltbWVkQ2hhbmdlcxIWCgZsb2FkZWQYByABKARSBmxvYWRlZCKgAQoOS2V5c3BhY2VDaGFuZ2USEAoDa2V5GAEgASgMUgNrZXkSJwoPY3JlYXRlX3JldmlzaW9uGAIgASgEUg5jcmVhdGVSZXZpc2lvbhIYCgd2ZXJzaW9uGAMgASgEUgd2ZXJzaW9uEhgKBWxlYXNlGAQgASgDQgIwAVIFbGVhc2USHwoLdmFsdWVfYnl0ZXMYBSABKARSCnZhbHVlQnl0ZXMiYAoNS2V5c3BhY2VMZWFzZRISCgJpZBgBIAEoA0ICMAFSAmlkEh8KC3R0bF9zZWNvbmRzGAIgASgEUgp0dGxTZWNvbmRzEhoKCGRlYWRsaW5lGAMgASgEUghkZWFkbGluZSqBAQoNS2V5c3BhY2VQaGFzZRIeChpLRVlTUEFDRV9QSEFTRV9VTlNQRUNJRklFRBAAEhoKFktFWVNQQUNFX1BIQVNFX0xPQURJTkcQARIXChNLRVlTUEFDRV9QSEFTRV9PUEVOEAISGwoXS0VZU1BBQ0VfUEhBU0VfREVMRVRJTkcQA0IYWhZtYXRyaXhrdi92MTttYXRyaXhrdnYxYgZwcm90bzM=',
  imports: [AUTH_PROTO, MVCC_PROTO, RPC_PROTO, SHARD_PROTO],
};
