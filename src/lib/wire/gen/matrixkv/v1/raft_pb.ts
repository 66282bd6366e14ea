// Generated from proto/matrixkv/v1/raft.proto by `npm run gen`: do not edit.

import { EMPTY } from '../../../../kernel/bytes.ts';
import {
  type MessageCodec,
  type UnknownEnum,
  messageCodec,
} from '../../../protobuf/message-codec.ts';
import type { MessageReader } from '../../../protobuf/message-reader.ts';
import type { MessageWriter } from '../../../protobuf/message-writer.ts';
import type { ProtoFile } from '../../../protobuf/service.ts';
import {
  type Epoch,
  type EpochInit,
  type Replica,
  type ReplicaInit,
  SHARD_PROTO,
  readEpoch,
  readReplica,
  writeEpoch,
  writeReplica,
} from './shard_pb.ts';

export const EntryKind = { UNSPECIFIED: 0, NORMAL: 1, CONF: 2, EMPTY: 3 } as const;
export type EntryKind = (typeof EntryKind)[keyof typeof EntryKind] | UnknownEnum;

export interface Entry {
  term: number;
  index: number;
  kind: EntryKind;
  data: Uint8Array;
}

export interface EntryInit {
  readonly term?: number | undefined;
  readonly index?: number | undefined;
  readonly kind?: EntryKind | undefined;
  readonly data?: Uint8Array | undefined;
}

export const Entry: MessageCodec<EntryInit, Entry> = messageCodec('matrixkv.v1.Entry', {
  write: writeEntry,
  read: readEntry,
});

export function writeEntry(writer: MessageWriter, message: EntryInit): void {
  writer.bytes(4, message.data);
  writer.uint32(3, message.kind);
  writer.uint64(2, message.index);
  writer.uint64(1, message.term);
}

export function readEntry(
  reader: MessageReader,
  end: number,
  message: Entry = { term: 0, index: 0, kind: 0, data: EMPTY },
): Entry {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.term = reader.uint64();
        break;
      case 2:
        message.index = reader.uint64();
        break;
      case 3:
        message.kind = reader.uint32() as EntryKind;
        break;
      case 4:
        message.data = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface EntryId {
  term: number;
  index: number;
}

export interface EntryIdInit {
  readonly term?: number | undefined;
  readonly index?: number | undefined;
}

export const EntryId: MessageCodec<EntryIdInit, EntryId> = messageCodec('matrixkv.v1.EntryId', {
  write: writeEntryId,
  read: readEntryId,
});

export function writeEntryId(writer: MessageWriter, message: EntryIdInit): void {
  writer.uint64(2, message.index);
  writer.uint64(1, message.term);
}

export function readEntryId(
  reader: MessageReader,
  end: number,
  message: EntryId = { term: 0, index: 0 },
): EntryId {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.term = reader.uint64();
        break;
      case 2:
        message.index = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface PreVote {
  last: EntryId | undefined;
}

export interface PreVoteInit {
  readonly last?: EntryIdInit | undefined;
}

export const PreVote: MessageCodec<PreVoteInit, PreVote> = messageCodec('matrixkv.v1.PreVote', {
  write: writePreVote,
  read: readPreVote,
});

export function writePreVote(writer: MessageWriter, message: PreVoteInit): void {
  writer.message(1, message.last, writeEntryId);
}

export function readPreVote(
  reader: MessageReader,
  end: number,
  message: PreVote = { last: undefined },
): PreVote {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.last = readEntryId(reader, reader.end(), message.last);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface PreVoteResponse {
  granted: boolean;
}

export interface PreVoteResponseInit {
  readonly granted?: boolean | undefined;
}

export const PreVoteResponse: MessageCodec<PreVoteResponseInit, PreVoteResponse> = messageCodec(
  'matrixkv.v1.PreVoteResponse',
  { write: writePreVoteResponse, read: readPreVoteResponse },
);

export function writePreVoteResponse(writer: MessageWriter, message: PreVoteResponseInit): void {
  writer.bool(1, message.granted);
}

export function readPreVoteResponse(
  reader: MessageReader,
  end: number,
  message: PreVoteResponse = { granted: false },
): PreVoteResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.granted = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface Vote {
  last: EntryId | undefined;
  isTransfer: boolean;
}

export interface VoteInit {
  readonly last?: EntryIdInit | undefined;
  readonly isTransfer?: boolean | undefined;
}

export const Vote: MessageCodec<VoteInit, Vote> = messageCodec('matrixkv.v1.Vote', {
  write: writeVote,
  read: readVote,
});

export function writeVote(writer: MessageWriter, message: VoteInit): void {
  writer.bool(2, message.isTransfer);
  writer.message(1, message.last, writeEntryId);
}

export function readVote(
  reader: MessageReader,
  end: number,
  message: Vote = { last: undefined, isTransfer: false },
): Vote {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.last = readEntryId(reader, reader.end(), message.last);
        break;
      case 2:
        message.isTransfer = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface VoteResponse {
  granted: boolean;
}

export interface VoteResponseInit {
  readonly granted?: boolean | undefined;
}

export const VoteResponse: MessageCodec<VoteResponseInit, VoteResponse> = messageCodec(
  'matrixkv.v1.VoteResponse',
  { write: writeVoteResponse, read: readVoteResponse },
);

export function writeVoteResponse(writer: MessageWriter, message: VoteResponseInit): void {
  writer.bool(1, message.granted);
}

export function readVoteResponse(
  reader: MessageReader,
  end: number,
  message: VoteResponse = { granted: false },
): VoteResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.granted = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface Append {
  previous: EntryId | undefined;
  entries: Entry[];
  commit: number;
}

export interface AppendInit {
  readonly previous?: EntryIdInit | undefined;
  readonly entries?: readonly EntryInit[] | undefined;
  readonly commit?: number | undefined;
}

export const Append: MessageCodec<AppendInit, Append> = messageCodec('matrixkv.v1.Append', {
  write: writeAppend,
  read: readAppend,
});

export function writeAppend(writer: MessageWriter, message: AppendInit): void {
  writer.uint64(3, message.commit);
  writer.messages(2, message.entries, writeEntry);
  writer.message(1, message.previous, writeEntryId);
}

export function readAppend(
  reader: MessageReader,
  end: number,
  message: Append = { previous: undefined, entries: [], commit: 0 },
): Append {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.previous = readEntryId(reader, reader.end(), message.previous);
        break;
      case 2:
        message.entries.push(readEntry(reader, reader.end()));
        break;
      case 3:
        message.commit = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** A follower applies entries more slowly than they commit. */
export interface Backlog {
  applied: number;
  /** The size of the entries after `applied`. */
  bytes: number;
}

export interface BacklogInit {
  readonly applied?: number | undefined;
  readonly bytes?: number | undefined;
}

export const Backlog: MessageCodec<BacklogInit, Backlog> = messageCodec('matrixkv.v1.Backlog', {
  write: writeBacklog,
  read: readBacklog,
});

export function writeBacklog(writer: MessageWriter, message: BacklogInit): void {
  writer.uint64(2, message.bytes);
  writer.uint64(1, message.applied);
}

export function readBacklog(
  reader: MessageReader,
  end: number,
  message: Backlog = { applied: 0, bytes: 0 },
): Backlog {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.applied = reader.uint64();
        break;
      case 2:
        message.bytes = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AppendResponse {
  index: number;
  hint: EntryId | undefined;
  backlog: Backlog | undefined;
  /** The follower's node is shutting down. */
  isStopping: boolean;
}

export interface AppendResponseInit {
  readonly index?: number | undefined;
  readonly hint?: EntryIdInit | undefined;
  readonly backlog?: BacklogInit | undefined;
  readonly isStopping?: boolean | undefined;
}

export const AppendResponse: MessageCodec<AppendResponseInit, AppendResponse> = messageCodec(
  'matrixkv.v1.AppendResponse',
  { write: writeAppendResponse, read: readAppendResponse },
);

export function writeAppendResponse(writer: MessageWriter, message: AppendResponseInit): void {
  writer.bool(4, message.isStopping);
  writer.message(3, message.backlog, writeBacklog);
  writer.message(2, message.hint, writeEntryId);
  writer.uint64(1, message.index);
}

export function readAppendResponse(
  reader: MessageReader,
  end: number,
  message: AppendResponse = { index: 0, hint: undefined, backlog: undefined, isStopping: false },
): AppendResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.index = reader.uint64();
        break;
      case 2:
        message.hint = readEntryId(reader, reader.end(), message.hint);
        break;
      case 3:
        message.backlog = readBacklog(reader, reader.end(), message.backlog);
        break;
      case 4:
        message.isStopping = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface Heartbeat {
  commit: number;
  readSequence: number;
  /** The group is idle, so a follower that is caught up may hibernate. */
  maySleep: boolean;
}

export interface HeartbeatInit {
  readonly commit?: number | undefined;
  readonly readSequence?: number | undefined;
  readonly maySleep?: boolean | undefined;
}

export const Heartbeat: MessageCodec<HeartbeatInit, Heartbeat> = messageCodec(
  'matrixkv.v1.Heartbeat',
  { write: writeHeartbeat, read: readHeartbeat },
);

export function writeHeartbeat(writer: MessageWriter, message: HeartbeatInit): void {
  writer.bool(3, message.maySleep);
  writer.uint64(2, message.readSequence);
  writer.uint64(1, message.commit);
}

export function readHeartbeat(
  reader: MessageReader,
  end: number,
  message: Heartbeat = { commit: 0, readSequence: 0, maySleep: false },
): Heartbeat {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.commit = reader.uint64();
        break;
      case 2:
        message.readSequence = reader.uint64();
        break;
      case 3:
        message.maySleep = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface HeartbeatResponse {
  readSequence: number;
  /** The follower is hibernating. */
  isAsleep: boolean;
  /** As in `AppendResponse`. */
  backlog: Backlog | undefined;
  isStopping: boolean;
}

export interface HeartbeatResponseInit {
  readonly readSequence?: number | undefined;
  readonly isAsleep?: boolean | undefined;
  readonly backlog?: BacklogInit | undefined;
  readonly isStopping?: boolean | undefined;
}

export const HeartbeatResponse: MessageCodec<HeartbeatResponseInit, HeartbeatResponse> =
  messageCodec('matrixkv.v1.HeartbeatResponse', {
    write: writeHeartbeatResponse,
    read: readHeartbeatResponse,
  });

export function writeHeartbeatResponse(
  writer: MessageWriter,
  message: HeartbeatResponseInit,
): void {
  writer.bool(4, message.isStopping);
  writer.message(3, message.backlog, writeBacklog);
  writer.bool(2, message.isAsleep);
  writer.uint64(1, message.readSequence);
}

export function readHeartbeatResponse(
  reader: MessageReader,
  end: number,
  message: HeartbeatResponse = {
    readSequence: 0,
    isAsleep: false,
    backlog: undefined,
    isStopping: false,
  },
): HeartbeatResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.readSequence = reader.uint64();
        break;
      case 2:
        message.isAsleep = reader.bool();
        break;
      case 3:
        message.backlog = readBacklog(reader, reader.end(), message.backlog);
        break;
      case 4:
        message.isStopping = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface TimeoutNow {}

export interface TimeoutNowInit {}

export const TimeoutNow: MessageCodec<TimeoutNowInit, TimeoutNow> = messageCodec(
  'matrixkv.v1.TimeoutNow',
  { write: writeTimeoutNow, read: readTimeoutNow },
);

export function writeTimeoutNow(): void {}

export function readTimeoutNow(
  reader: MessageReader,
  end: number,
  message: TimeoutNow = {},
): TimeoutNow {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

/** One Raft message, with the information that the receiver needs to route it to its group. */
export interface Envelope {
  shardId: number;
  /** The target store, or 0 for the Prophet group. */
  toStoreId: number;
  from: Replica | undefined;
  to: Replica | undefined;
  start: Uint8Array;
  end: Uint8Array;
  epoch: Epoch | undefined;
  term: number;
  body:
    | { case: 'preVote'; value: PreVote }
    | { case: 'preVoteResponse'; value: PreVoteResponse }
    | { case: 'vote'; value: Vote }
    | { case: 'voteResponse'; value: VoteResponse }
    | { case: 'append'; value: Append }
    | { case: 'appendResponse'; value: AppendResponse }
    | { case: 'heartbeat'; value: Heartbeat }
    | { case: 'heartbeatResponse'; value: HeartbeatResponse }
    | { case: 'timeoutNow'; value: TimeoutNow }
    | { case: undefined; value?: undefined };
  /** The bound follows the 4,099 bytes that end the native keys, which are left out (ADR 0060). */
  isStartReserved: boolean;
  isEndReserved: boolean;
  /** In a follower's response: the memory at which its state machine is full. */
  memoryLimit: number | undefined;
  /** Likewise the size, if its disk is getting short. 0: its tenant holds more than its share. */
  diskLimit: number | undefined;
}

export interface EnvelopeInit {
  readonly shardId?: number | undefined;
  readonly toStoreId?: number | undefined;
  readonly from?: ReplicaInit | undefined;
  readonly to?: ReplicaInit | undefined;
  readonly start?: Uint8Array | undefined;
  readonly end?: Uint8Array | undefined;
  readonly epoch?: EpochInit | undefined;
  readonly term?: number | undefined;
  readonly body?:
    | { readonly case: 'preVote'; readonly value: PreVoteInit }
    | { readonly case: 'preVoteResponse'; readonly value: PreVoteResponseInit }
    | { readonly case: 'vote'; readonly value: VoteInit }
    | { readonly case: 'voteResponse'; readonly value: VoteResponseInit }
    | { readonly case: 'append'; readonly value: AppendInit }
    | { readonly case: 'appendResponse'; readonly value: AppendResponseInit }
    | { readonly case: 'heartbeat'; readonly value: HeartbeatInit }
    | { readonly case: 'heartbeatResponse'; readonly value: HeartbeatResponseInit }
    | { readonly case: 'timeoutNow'; readonly value: TimeoutNowInit }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
  readonly isStartReserved?: boolean | undefined;
  readonly isEndReserved?: boolean | undefined;
  readonly memoryLimit?: number | undefined;
  readonly diskLimit?: number | undefined;
}

export const Envelope: MessageCodec<EnvelopeInit, Envelope> = messageCodec('matrixkv.v1.Envelope', {
  write: writeEnvelope,
  read: readEnvelope,
});

export function writeEnvelope(writer: MessageWriter, message: EnvelopeInit): void {
  if (message.diskLimit !== undefined) writer.presentUint64(23, message.diskLimit);
  if (message.memoryLimit !== undefined) writer.presentUint64(22, message.memoryLimit);
  writer.bool(21, message.isEndReserved);
  writer.bool(20, message.isStartReserved);
  switch (message.body?.case) {
    case 'preVote':
      writer.message(10, message.body.value, writePreVote);
      break;
    case 'preVoteResponse':
      writer.message(11, message.body.value, writePreVoteResponse);
      break;
    case 'vote':
      writer.message(12, message.body.value, writeVote);
      break;
    case 'voteResponse':
      writer.message(13, message.body.value, writeVoteResponse);
      break;
    case 'append':
      writer.message(14, message.body.value, writeAppend);
      break;
    case 'appendResponse':
      writer.message(15, message.body.value, writeAppendResponse);
      break;
    case 'heartbeat':
      writer.message(16, message.body.value, writeHeartbeat);
      break;
    case 'heartbeatResponse':
      writer.message(17, message.body.value, writeHeartbeatResponse);
      break;
    case 'timeoutNow':
      writer.message(19, message.body.value, writeTimeoutNow);
      break;
  }
  writer.uint64(8, message.term);
  writer.message(7, message.epoch, writeEpoch);
  writer.bytes(6, message.end);
  writer.bytes(5, message.start);
  writer.message(4, message.to, writeReplica);
  writer.message(3, message.from, writeReplica);
  writer.uint64(2, message.toStoreId);
  writer.uint64(1, message.shardId);
}

export function readEnvelope(
  reader: MessageReader,
  end: number,
  message: Envelope = {
    shardId: 0,
    toStoreId: 0,
    from: undefined,
    to: undefined,
    start: EMPTY,
    end: EMPTY,
    epoch: undefined,
    term: 0,
    body: { case: undefined },
    isStartReserved: false,
    isEndReserved: false,
    memoryLimit: undefined,
    diskLimit: undefined,
  },
): Envelope {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shardId = reader.uint64();
        break;
      case 2:
        message.toStoreId = reader.uint64();
        break;
      case 3:
        message.from = readReplica(reader, reader.end(), message.from);
        break;
      case 4:
        message.to = readReplica(reader, reader.end(), message.to);
        break;
      case 5:
        message.start = reader.bytes();
        break;
      case 6:
        message.end = reader.bytes();
        break;
      case 7:
        message.epoch = readEpoch(reader, reader.end(), message.epoch);
        break;
      case 8:
        message.term = reader.uint64();
        break;
      case 10:
        message.body = {
          case: 'preVote',
          value: readPreVote(
            reader,
            reader.end(),
            message.body.case === 'preVote' ? message.body.value : undefined,
          ),
        };
        break;
      case 11:
        message.body = {
          case: 'preVoteResponse',
          value: readPreVoteResponse(
            reader,
            reader.end(),
            message.body.case === 'preVoteResponse' ? message.body.value : undefined,
          ),
        };
        break;
      case 12:
        message.body = {
          case: 'vote',
          value: readVote(
            reader,
            reader.end(),
            message.body.case === 'vote' ? message.body.value : undefined,
          ),
        };
        break;
      case 13:
        message.body = {
          case: 'voteResponse',
          value: readVoteResponse(
            reader,
            reader.end(),
            message.body.case === 'voteResponse' ? message.body.value : undefined,
          ),
        };
        break;
      case 14:
        message.body = {
          case: 'append',
          value: readAppend(
            reader,
            reader.end(),
            message.body.case === 'append' ? message.body.value : undefined,
          ),
        };
        break;
      case 15:
        message.body = {
          case: 'appendResponse',
          value: readAppendResponse(
            reader,
            reader.end(),
            message.body.case === 'appendResponse' ? message.body.value : undefined,
          ),
        };
        break;
      case 16:
        message.body = {
          case: 'heartbeat',
          value: readHeartbeat(
            reader,
            reader.end(),
            message.body.case === 'heartbeat' ? message.body.value : undefined,
          ),
        };
        break;
      case 17:
        message.body = {
          case: 'heartbeatResponse',
          value: readHeartbeatResponse(
            reader,
            reader.end(),
            message.body.case === 'heartbeatResponse' ? message.body.value : undefined,
          ),
        };
        break;
      case 19:
        message.body = {
          case: 'timeoutNow',
          value: readTimeoutNow(
            reader,
            reader.end(),
            message.body.case === 'timeoutNow' ? message.body.value : undefined,
          ),
        };
        break;
      case 20:
        message.isStartReserved = reader.bool();
        break;
      case 21:
        message.isEndReserved = reader.bool();
        break;
      case 22:
        message.memoryLimit = reader.uint64();
        break;
      case 23:
        message.diskLimit = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export const RAFT_PROTO: ProtoFile = {
  descriptor:
    'ChZtYXRyaXhrdi92MS9yYWZ0LnByb3RvEgttYXRyaXhrdi52MRoXbWF0cml4a3YvdjEvc2hhcmQucHJvdG8icQoFRW50cnkSEgoEdGVybRgBIAEoBFIEdGVybRIUCgVpbmRleBgCIAEoBFIFaW5kZXgSKgoEa2luZBgDIAEoDjIWLm1hdHJpeGt2LnYxLkVudHJ5S2luZFIEa2luZBISCgRkYXRhGAQgASgMUgRkYXRhIjMKB0VudHJ5SWQSEgoEdGVybRgBIAEoBFIEdGVybRIUCgVpbmRleBgCIAEoBFIFaW5kZXgiMwoHUHJlVm90ZRIoCgRsYXN0GAEgASgLMhQubWF0cml4a3YudjEuRW50cnlJZFIEbGFzdCIrCg9QcmVWb3RlUmVzcG9uc2USGAoHZ3JhbnRlZBgBIAEoCFIHZ3JhbnRlZCJRCgRWb3RlEigKBGxhc3QYASABKAsyFC5tYXRyaXhrdi52MS5FbnRyeUlkUgRsYXN0Eh8KC2lzX3RyYW5zZmVyGAIgASgIUgppc1RyYW5zZmVyIigKDFZvdGVSZXNwb25zZRIYCgdncmFudGVkGAEgASgIUgdncmFudGVkIoABCgZBcHBlbmQSMAoIcHJldmlvdXMYASABKAsyFC5tYXRyaXhrdi52MS5FbnRyeUlkUghwcmV2aW91cxIsCgdlbnRyaWVzGAIgAygLMhIubWF0cml4a3YudjEuRW50cnlSB2VudHJpZXMSFgoGY29tbWl0GAMgASgEUgZjb21taXQiOQoHQmFja2xvZxIYCgdhcHBsaWVkGAEgASgEUgdhcHBsaWVkEhQKBWJ5dGVzGAIgASgEUgVieXRlcyLAAQoOQXBwZW5kUmVzcG9uc2USFAoFaW5kZXgYASABKARSBWluZGV4Ei0KBGhpbnQYAiABKAsyFC5tYXRyaXhrdi52MS5FbnRyeUlkSABSBGhpbnSIAQESMwoHYmFja2xvZxgDIAEoCzIULm1hdHJpeGt2LnYxLkJhY2tsb2dIAVIHYmFja2xvZ4gBARIfCgtpc19zdG9wcGluZxgEIAEoCFIKaXNTdG9wcGluZ0IHCgVfaGludEIKCghfYmFja2xvZyJlCglIZWFydGJlYXQSFgoGY29tbWl0GAEgASgEUgZjb21taXQSIwoNcmVhZF9zZXF1ZW5jZRgCIAEoBFIMcmVhZFNlcXVlbmNlEhsKCW1heV9zbGVlcBgDIAEoCFIIbWF5U2xlZXAitwEKEUhlYXJ0YmVhdFJlc3BvbnNlEiMKDXJlYWRfc2VxdWVuY2UYASABKARSDHJlYWRTZXF1ZW5jZRIbCglpc19hc2xlZXAYAiABKAhSCGlzQXNsZWVwEjMKB2JhY2tsb2cYAyABKAsyFC5tYXRyaXhrdi52MS5CYWNrbG9nSABSB2JhY2tsb2eIAQESHwoLaXNfc3RvcHBpbmcYBCABKAhSCmlzU3RvcHBpbmdCCgoIX2JhY2tsb2ciDAoKVGltZW91dE5vdyLvBwoIRW52ZWxvcGUSGQoIc2hhcmRfaWQYASABKARSB3NoYXJkSWQSHgoLdG9fc3RvcmVfaWQYAiABKARSCXRvU3RvcmVJZBIoCgRmcm9tGAMgASgLMhQubWF0cml4a3YudjEuUmVwbGljYVIEZnJvbRIkCgJ0bxgEIAEoCzIULm1hdHJpeGt2LnYxLlJlcGxpY2FSAnRvEhQKBXN0YXJ0GAUgASgMUgVzdGFydBIQCgNlbmQYBiABKAxSA2VuZBIoCgVlcG9jaBgHIAEoCzISLm1hdHJpeGt2LnYxLkVwb2NoUgVlcG9jaBISCgR0ZXJtGAggASgEUgR0ZXJtEioKEWlzX3N0YXJ0X3Jlc2VydmVkGBQgASgIUg9pc1N0YXJ0UmVzZXJ2ZWQSJgoPaXNfZW5kX3Jlc2VydmVkGBUgASgIUg1pc0VuZFJlc2VydmVkEiYKDG1lbW9yeV9saW1pdBgWIAEoBEgBUgttZW1vcnlMaW1pdIgBARIiCgpkaXNrX2xpbWl0GBcgASgESAJSCWRpc2tMaW1pdIgBARIxCghwcmVfdm90ZRgKIAEoCzIULm1hdHJpeGt2LnYxLlByZVZvdGVIAFIHcHJlVm90ZRJKChFwcmVfdm90ZV9yZXNwb25zZRgLIAEoCzIcLm1hdHJpeGt2LnYxLlByZVZvdGVSZXNwb25zZUgAUg9wcmVWb3RlUmVzcG9uc2USJwoEdm90ZRgMIAEoCzIRLm1hdHJpeGt2LnYxLlZvdGVIAFIEdm90ZRJACg12b3RlX3Jlc3BvbnNlGA0gASgLMhkubWF0cml4a3YudjEuVm90ZVJlc3BvbnNlSABSDHZvdGVSZXNwb25zZRItCgZhcHBlbmQYDiABKAsyEy5tYXRyaXhrdi52MS5BcHBlbmRIAFIGYXBwZW5kEkYKD2FwcGVuZF9yZXNwb25zZRgPIAEoCzIbLm1hdHJpeGt2LnYxLkFwcGVuZFJlc3BvbnNlSABSDmFwcGVuZFJlc3BvbnNlEjYKCWhlYXJ0YmVhdBgQIAEoCzIWLm1hdHJpeGt2LnYxLkhlYXJ0YmVhdEgAUgloZWFydGJlYXQSTwoSaGVhcnRiZWF0X3Jlc3BvbnNlGBEgASgLMh4ubWF0cml4a3YudjEuSGVhcnRiZWF0UmVzcG9uc2VIAFIRaGVhcnRiZWF0UmVzcG9uc2USOgoLdGltZW91dF9ub3cYEyABKAsyFy5tYXRyaXhrdi52MS5UaW1lb3V0Tm93SABSCnRpbWVvdXROb3dCBgoEYm9keUIPCg1fbWVtb3J5X2xpbWl0Qg0KC19kaXNrX2xpbWl0SgQIEhATKmkKCUVudHJ5S2luZBIaChZFTlRSWV9LSU5EX1VOU1BFQ0lGSUVEEAASFQoRRU5UUllfS0lORF9OT1JNQUwQARITCg9FTlRSWV9LSU5EX0NPTkYQAhIUChBFTlRSWV9LSU5EX0VNUFRZEANCGFoWbWF0cml4a3YvdjE7bWF0cml4a3Z2MWIGcHJvdG8z',
  imports: [SHARD_PROTO],
};
