// Generated from proto/matrixkv/v1/backup.proto by `npm run gen`: do not edit.

import { EMPTY } from '../../../../kernel/bytes.ts';
import { type MessageCodec, messageCodec } from '../../../protobuf/message-codec.ts';
import type { MessageReader } from '../../../protobuf/message-reader.ts';
import type { MessageWriter } from '../../../protobuf/message-writer.ts';
import type { ProtoFile } from '../../../protobuf/service.ts';

/** One call to one store. Every call may be repeated. */
export interface BackupRequest {
  snapshotId: string;
  call:
    | { case: 'prepare'; value: BackupPrepare }
    | { case: 'report'; value: BackupReport }
    | { case: 'pin'; value: BackupStates }
    | { case: 'confirm'; value: BackupStates }
    | { case: 'resume'; value: BackupResume }
    | { case: 'read'; value: BackupRead }
    | { case: 'renew'; value: BackupRenew }
    | { case: 'release'; value: BackupRelease }
    | { case: undefined; value?: undefined };
}

export interface BackupRequestInit {
  readonly snapshotId?: string | undefined;
  readonly call?:
    | { readonly case: 'prepare'; readonly value: BackupPrepareInit }
    | { readonly case: 'report'; readonly value: BackupReportInit }
    | { readonly case: 'pin'; readonly value: BackupStatesInit }
    | { readonly case: 'confirm'; readonly value: BackupStatesInit }
    | { readonly case: 'resume'; readonly value: BackupResumeInit }
    | { readonly case: 'read'; readonly value: BackupReadInit }
    | { readonly case: 'renew'; readonly value: BackupRenewInit }
    | { readonly case: 'release'; readonly value: BackupReleaseInit }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
}

export const BackupRequest: MessageCodec<BackupRequestInit, BackupRequest> = messageCodec(
  'matrixkv.v1.BackupRequest',
  { write: writeBackupRequest, read: readBackupRequest },
);

export function writeBackupRequest(writer: MessageWriter, message: BackupRequestInit): void {
  switch (message.call?.case) {
    case 'prepare':
      writer.message(2, message.call.value, writeBackupPrepare);
      break;
    case 'report':
      writer.message(3, message.call.value, writeBackupReport);
      break;
    case 'pin':
      writer.message(4, message.call.value, writeBackupStates);
      break;
    case 'confirm':
      writer.message(5, message.call.value, writeBackupStates);
      break;
    case 'resume':
      writer.message(6, message.call.value, writeBackupResume);
      break;
    case 'read':
      writer.message(7, message.call.value, writeBackupRead);
      break;
    case 'renew':
      writer.message(8, message.call.value, writeBackupRenew);
      break;
    case 'release':
      writer.message(9, message.call.value, writeBackupRelease);
      break;
  }
  writer.string(1, message.snapshotId);
}

export function readBackupRequest(
  reader: MessageReader,
  end: number,
  message: BackupRequest = { snapshotId: '', call: { case: undefined } },
): BackupRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.snapshotId = reader.string();
        break;
      case 2:
        message.call = {
          case: 'prepare',
          value: readBackupPrepare(
            reader,
            reader.end(),
            message.call.case === 'prepare' ? message.call.value : undefined,
          ),
        };
        break;
      case 3:
        message.call = {
          case: 'report',
          value: readBackupReport(
            reader,
            reader.end(),
            message.call.case === 'report' ? message.call.value : undefined,
          ),
        };
        break;
      case 4:
        message.call = {
          case: 'pin',
          value: readBackupStates(
            reader,
            reader.end(),
            message.call.case === 'pin' ? message.call.value : undefined,
          ),
        };
        break;
      case 5:
        message.call = {
          case: 'confirm',
          value: readBackupStates(
            reader,
            reader.end(),
            message.call.case === 'confirm' ? message.call.value : undefined,
          ),
        };
        break;
      case 6:
        message.call = {
          case: 'resume',
          value: readBackupResume(
            reader,
            reader.end(),
            message.call.case === 'resume' ? message.call.value : undefined,
          ),
        };
        break;
      case 7:
        message.call = {
          case: 'read',
          value: readBackupRead(
            reader,
            reader.end(),
            message.call.case === 'read' ? message.call.value : undefined,
          ),
        };
        break;
      case 8:
        message.call = {
          case: 'renew',
          value: readBackupRenew(
            reader,
            reader.end(),
            message.call.case === 'renew' ? message.call.value : undefined,
          ),
        };
        break;
      case 9:
        message.call = {
          case: 'release',
          value: readBackupRelease(
            reader,
            reader.end(),
            message.call.case === 'release' ? message.call.value : undefined,
          ),
        };
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** A call without a result has an empty response. */
export interface BackupResponse {
  result:
    | { case: 'reports'; value: BackupReports }
    | { case: 'pins'; value: BackupPins }
    | { case: 'confirmation'; value: BackupConfirmation }
    | { case: 'page'; value: BackupPage }
    | { case: undefined; value?: undefined };
}

export interface BackupResponseInit {
  readonly result?:
    | { readonly case: 'reports'; readonly value: BackupReportsInit }
    | { readonly case: 'pins'; readonly value: BackupPinsInit }
    | { readonly case: 'confirmation'; readonly value: BackupConfirmationInit }
    | { readonly case: 'page'; readonly value: BackupPageInit }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
}

export const BackupResponse: MessageCodec<BackupResponseInit, BackupResponse> = messageCodec(
  'matrixkv.v1.BackupResponse',
  { write: writeBackupResponse, read: readBackupResponse },
);

export function writeBackupResponse(writer: MessageWriter, message: BackupResponseInit): void {
  switch (message.result?.case) {
    case 'reports':
      writer.message(1, message.result.value, writeBackupReports);
      break;
    case 'pins':
      writer.message(2, message.result.value, writeBackupPins);
      break;
    case 'confirmation':
      writer.message(3, message.result.value, writeBackupConfirmation);
      break;
    case 'page':
      writer.message(4, message.result.value, writeBackupPage);
      break;
  }
}

export function readBackupResponse(
  reader: MessageReader,
  end: number,
  message: BackupResponse = { result: { case: undefined } },
): BackupResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.result = {
          case: 'reports',
          value: readBackupReports(
            reader,
            reader.end(),
            message.result.case === 'reports' ? message.result.value : undefined,
          ),
        };
        break;
      case 2:
        message.result = {
          case: 'pins',
          value: readBackupPins(
            reader,
            reader.end(),
            message.result.case === 'pins' ? message.result.value : undefined,
          ),
        };
        break;
      case 3:
        message.result = {
          case: 'confirmation',
          value: readBackupConfirmation(
            reader,
            reader.end(),
            message.result.case === 'confirmation' ? message.result.value : undefined,
          ),
        };
        break;
      case 4:
        message.result = {
          case: 'page',
          value: readBackupPage(
            reader,
            reader.end(),
            message.result.case === 'page' ? message.result.value : undefined,
          ),
        };
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Opens the snapshot, wakes all replicas, and reports the shards that the store leads. */
export interface BackupPrepare {}

export interface BackupPrepareInit {}

export const BackupPrepare: MessageCodec<BackupPrepareInit, BackupPrepare> = messageCodec(
  'matrixkv.v1.BackupPrepare',
  { write: writeBackupPrepare, read: readBackupPrepare },
);

export function writeBackupPrepare(): void {}

export function readBackupPrepare(
  reader: MessageReader,
  end: number,
  message: BackupPrepare = {},
): BackupPrepare {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

/** Pins and reports the shards that the store leads. */
export interface BackupReport {
  /** Pauses the store's writes first, for at most this long. Absent for a per-shard snapshot. */
  pauseMs: number | undefined;
}

export interface BackupReportInit {
  readonly pauseMs?: number | undefined;
}

export const BackupReport: MessageCodec<BackupReportInit, BackupReport> = messageCodec(
  'matrixkv.v1.BackupReport',
  { write: writeBackupReport, read: readBackupReport },
);

export function writeBackupReport(writer: MessageWriter, message: BackupReportInit): void {
  if (message.pauseMs !== undefined) writer.presentUint32(1, message.pauseMs);
}

export function readBackupReport(
  reader: MessageReader,
  end: number,
  message: BackupReport = { pauseMs: undefined },
): BackupReport {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.pauseMs = reader.uint32();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Identifies the range and the content of a shard. */
export interface BackupState {
  shardId: number;
  generation: number;
  lastVersion: number;
  /** For pin: the transactions whose locks in this shard count as written. */
  committed: Uint8Array[];
}

export interface BackupStateInit {
  readonly shardId?: number | undefined;
  readonly generation?: number | undefined;
  readonly lastVersion?: number | undefined;
  readonly committed?: readonly Uint8Array[] | undefined;
}

export const BackupState: MessageCodec<BackupStateInit, BackupState> = messageCodec(
  'matrixkv.v1.BackupState',
  { write: writeBackupState, read: readBackupState },
);

export function writeBackupState(writer: MessageWriter, message: BackupStateInit): void {
  writer.bytesList(4, message.committed);
  writer.uint64(3, message.lastVersion);
  writer.uint64(2, message.generation);
  writer.uint64(1, message.shardId);
}

export function readBackupState(
  reader: MessageReader,
  end: number,
  message: BackupState = { shardId: 0, generation: 0, lastVersion: 0, committed: [] },
): BackupState {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shardId = reader.uint64();
        break;
      case 2:
        message.generation = reader.uint64();
        break;
      case 3:
        message.lastVersion = reader.uint64();
        break;
      case 4:
        reader.bytesList(message.committed);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface BackupStates {
  states: BackupState[];
}

export interface BackupStatesInit {
  readonly states?: readonly BackupStateInit[] | undefined;
}

export const BackupStates: MessageCodec<BackupStatesInit, BackupStates> = messageCodec(
  'matrixkv.v1.BackupStates',
  { write: writeBackupStates, read: readBackupStates },
);

export function writeBackupStates(writer: MessageWriter, message: BackupStatesInit): void {
  writer.messages(1, message.states, writeBackupState);
}

export function readBackupStates(
  reader: MessageReader,
  end: number,
  message: BackupStates = { states: [] },
): BackupStates {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.states.push(readBackupState(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface BackupResume {}

export interface BackupResumeInit {}

export const BackupResume: MessageCodec<BackupResumeInit, BackupResume> = messageCodec(
  'matrixkv.v1.BackupResume',
  { write: writeBackupResume, read: readBackupResume },
);

export function writeBackupResume(): void {}

export function readBackupResume(
  reader: MessageReader,
  end: number,
  message: BackupResume = {},
): BackupResume {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface BackupRead {
  shardId: number;
  start: Uint8Array;
}

export interface BackupReadInit {
  readonly shardId?: number | undefined;
  readonly start?: Uint8Array | undefined;
}

export const BackupRead: MessageCodec<BackupReadInit, BackupRead> = messageCodec(
  'matrixkv.v1.BackupRead',
  { write: writeBackupRead, read: readBackupRead },
);

export function writeBackupRead(writer: MessageWriter, message: BackupReadInit): void {
  writer.bytes(2, message.start);
  writer.uint64(1, message.shardId);
}

export function readBackupRead(
  reader: MessageReader,
  end: number,
  message: BackupRead = { shardId: 0, start: EMPTY },
): BackupRead {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shardId = reader.uint64();
        break;
      case 2:
        message.start = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface BackupRenew {
  doneShardIds: number[];
}

export interface BackupRenewInit {
  readonly doneShardIds?: readonly number[] | undefined;
}

export const BackupRenew: MessageCodec<BackupRenewInit, BackupRenew> = messageCodec(
  'matrixkv.v1.BackupRenew',
  { write: writeBackupRenew, read: readBackupRenew },
);

export function writeBackupRenew(writer: MessageWriter, message: BackupRenewInit): void {
  writer.uint64s(1, message.doneShardIds);
}

export function readBackupRenew(
  reader: MessageReader,
  end: number,
  message: BackupRenew = { doneShardIds: [] },
): BackupRenew {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        reader.uint64s(message.doneShardIds);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface BackupRelease {}

export interface BackupReleaseInit {}

export const BackupRelease: MessageCodec<BackupReleaseInit, BackupRelease> = messageCodec(
  'matrixkv.v1.BackupRelease',
  { write: writeBackupRelease, read: readBackupRelease },
);

export function writeBackupRelease(): void {}

export function readBackupRelease(
  reader: MessageReader,
  end: number,
  message: BackupRelease = {},
): BackupRelease {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface BackupShard {
  shardId: number;
  generation: number;
  lastVersion: number;
  start: Uint8Array;
  end: Uint8Array;
  sizeBytes: number;
  /** The transactions that hold locks in the shard. */
  lockedBy: Uint8Array[];
  /** The transactions whose commit records the shard holds. */
  commits: Uint8Array[];
}

export interface BackupShardInit {
  readonly shardId?: number | undefined;
  readonly generation?: number | undefined;
  readonly lastVersion?: number | undefined;
  readonly start?: Uint8Array | undefined;
  readonly end?: Uint8Array | undefined;
  readonly sizeBytes?: number | undefined;
  readonly lockedBy?: readonly Uint8Array[] | undefined;
  readonly commits?: readonly Uint8Array[] | undefined;
}

export const BackupShard: MessageCodec<BackupShardInit, BackupShard> = messageCodec(
  'matrixkv.v1.BackupShard',
  { write: writeBackupShard, read: readBackupShard },
);

export function writeBackupShard(writer: MessageWriter, message: BackupShardInit): void {
  writer.bytesList(8, message.commits);
  writer.bytesList(7, message.lockedBy);
  writer.uint64(6, message.sizeBytes);
  writer.bytes(5, message.end);
  writer.bytes(4, message.start);
  writer.uint64(3, message.lastVersion);
  writer.uint64(2, message.generation);
  writer.uint64(1, message.shardId);
}

export function readBackupShard(
  reader: MessageReader,
  end: number,
  message: BackupShard = {
    shardId: 0,
    generation: 0,
    lastVersion: 0,
    start: EMPTY,
    end: EMPTY,
    sizeBytes: 0,
    lockedBy: [],
    commits: [],
  },
): BackupShard {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shardId = reader.uint64();
        break;
      case 2:
        message.generation = reader.uint64();
        break;
      case 3:
        message.lastVersion = reader.uint64();
        break;
      case 4:
        message.start = reader.bytes();
        break;
      case 5:
        message.end = reader.bytes();
        break;
      case 6:
        message.sizeBytes = reader.uint64();
        break;
      case 7:
        reader.bytesList(message.lockedBy);
        break;
      case 8:
        reader.bytesList(message.commits);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface BackupReports {
  /** Random, and different for each start of a node. */ processId: string;
  shards: BackupShard[];
}

export interface BackupReportsInit {
  readonly processId?: string | undefined;
  readonly shards?: readonly BackupShardInit[] | undefined;
}

export const BackupReports: MessageCodec<BackupReportsInit, BackupReports> = messageCodec(
  'matrixkv.v1.BackupReports',
  { write: writeBackupReports, read: readBackupReports },
);

export function writeBackupReports(writer: MessageWriter, message: BackupReportsInit): void {
  writer.messages(2, message.shards, writeBackupShard);
  writer.string(1, message.processId);
}

export function readBackupReports(
  reader: MessageReader,
  end: number,
  message: BackupReports = { processId: '', shards: [] },
): BackupReports {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.processId = reader.string();
        break;
      case 2:
        message.shards.push(readBackupShard(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface BackupPins {
  processId: string;
  shardIds: number[];
}

export interface BackupPinsInit {
  readonly processId?: string | undefined;
  readonly shardIds?: readonly number[] | undefined;
}

export const BackupPins: MessageCodec<BackupPinsInit, BackupPins> = messageCodec(
  'matrixkv.v1.BackupPins',
  { write: writeBackupPins, read: readBackupPins },
);

export function writeBackupPins(writer: MessageWriter, message: BackupPinsInit): void {
  writer.uint64s(2, message.shardIds);
  writer.string(1, message.processId);
}

export function readBackupPins(
  reader: MessageReader,
  end: number,
  message: BackupPins = { processId: '', shardIds: [] },
): BackupPins {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.processId = reader.string();
        break;
      case 2:
        reader.uint64s(message.shardIds);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Lists only the shards that the store leads. */
export interface BackupConfirmation {
  unchangedShardIds: number[];
  changedShardIds: number[];
}

export interface BackupConfirmationInit {
  readonly unchangedShardIds?: readonly number[] | undefined;
  readonly changedShardIds?: readonly number[] | undefined;
}

export const BackupConfirmation: MessageCodec<BackupConfirmationInit, BackupConfirmation> =
  messageCodec('matrixkv.v1.BackupConfirmation', {
    write: writeBackupConfirmation,
    read: readBackupConfirmation,
  });

export function writeBackupConfirmation(
  writer: MessageWriter,
  message: BackupConfirmationInit,
): void {
  writer.uint64s(2, message.changedShardIds);
  writer.uint64s(1, message.unchangedShardIds);
}

export function readBackupConfirmation(
  reader: MessageReader,
  end: number,
  message: BackupConfirmation = { unchangedShardIds: [], changedShardIds: [] },
): BackupConfirmation {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        reader.uint64s(message.unchangedShardIds);
        break;
      case 2:
        reader.uint64s(message.changedShardIds);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface BackupPage {
  /** For each entry the key and the value, each after its length in four big-endian bytes. */
  entries: Uint8Array;
  hasMore: boolean;
}

export interface BackupPageInit {
  readonly entries?: Uint8Array | undefined;
  readonly hasMore?: boolean | undefined;
}

export const BackupPage: MessageCodec<BackupPageInit, BackupPage> = messageCodec(
  'matrixkv.v1.BackupPage',
  { write: writeBackupPage, read: readBackupPage },
);

export function writeBackupPage(writer: MessageWriter, message: BackupPageInit): void {
  writer.bool(2, message.hasMore);
  writer.bytes(1, message.entries);
}

export function readBackupPage(
  reader: MessageReader,
  end: number,
  message: BackupPage = { entries: EMPTY, hasMore: false },
): BackupPage {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.entries = reader.bytes();
        break;
      case 2:
        message.hasMore = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export const BACKUP_PROTO: ProtoFile = {
  descriptor:
    'ChhtYXRyaXhrdi92MS9iYWNrdXAucHJvdG8SC21hdHJpeGt2LnYxItkDCg1CYWNrdXBSZXF1ZXN0Eh8KC3NuYXBzaG90X2lkGAEgASgJUgpzbmFwc2hvdElkEjYKB3ByZXBhcmUYAiABKAsyGi5tYXRyaXhrdi52MS5CYWNrdXBQcmVwYXJlSABSB3ByZXBhcmUSMwoGcmVwb3J0GAMgASgLMhkubWF0cml4a3YudjEuQmFja3VwUmVwb3J0SABSBnJlcG9ydBItCgNwaW4YBCABKAsyGS5tYXRyaXhrdi52MS5CYWNrdXBTdGF0ZXNIAFIDcGluEjUKB2NvbmZpcm0YBSABKAsyGS5tYXRyaXhrdi52MS5CYWNrdXBTdGF0ZXNIAFIHY29uZmlybRIzCgZyZXN1bWUYBiABKAsyGS5tYXRyaXhrdi52MS5CYWNrdXBSZXN1bWVIAFIGcmVzdW1lEi0KBHJlYWQYByABKAsyFy5tYXRyaXhrdi52MS5CYWNrdXBSZWFkSABSBHJlYWQSMAoFcmVuZXcYCCABKAsyGC5tYXRyaXhrdi52MS5CYWNrdXBSZW5ld0gAUgVyZW5ldxI2CgdyZWxlYXNlGAkgASgLMhoubWF0cml4a3YudjEuQmFja3VwUmVsZWFzZUgAUgdyZWxlYXNlQgYKBGNhbGwi9wEKDkJhY2t1cFJlc3BvbnNlEjYKB3JlcG9ydHMYASABKAsyGi5tYXRyaXhrdi52MS5CYWNrdXBSZXBvcnRzSABSB3JlcG9ydHMSLQoEcGlucxgCIAEoCzIXLm1hdHJpeGt2LnYxLkJhY2t1cFBpbnNIAFIEcGlucxJFCgxjb25maXJtYXRpb24YAyABKAsyHy5tYXRyaXhrdi52MS5CYWNrdXBDb25maXJtYXRpb25IAFIMY29uZmlybWF0aW9uEi0KBHBhZ2UYBCABKAsyFy5tYXRyaXhrdi52MS5CYWNrdXBQYWdlSABSBHBhZ2VCCAoGcmVzdWx0Ig8KDUJhY2t1cFByZXBhcmUiOwoMQmFja3VwUmVwb3J0Eh4KCHBhdXNlX21zGAEgASgNSABSB3BhdXNlTXOIAQFCCwoJX3BhdXNlX21zIokBCgtCYWNrdXBTdGF0ZRIZCghzaGFyZF9pZBgBIAEoBFIHc2hhcmRJZBIeCgpnZW5lcmF0aW9uGAIgASgEUgpnZW5lcmF0aW9uEiEKDGxhc3RfdmVyc2lvbhgDIAEoBFILbGFzdFZlcnNpb24SHAoJY29tbWl0dGVkGAQgAygMUgljb21taXR0ZWQiQAoMQmFja3VwU3RhdGVzEjAKBnN0YXRlcxgBIAMoCzIYLm1hdHJpeGt2LnYxLkJhY2t1cFN0YXRlUgZzdGF0ZXMiDgoMQmFja3VwUmVzdW1lIj0KCkJhY2t1cFJlYWQSGQoIc2hhcmRfaWQYASABKARSB3NoYXJkSWQSFAoFc3RhcnQYAiABKAxSBXN0YXJ0IjMKC0JhY2t1cFJlbmV3EiQKDmRvbmVfc2hhcmRfaWRzGAEgAygEUgxkb25lU2hhcmRJZHMiDwoNQmFja3VwUmVsZWFzZSLpAQoLQmFja3VwU2hhcmQSGQoIc2hhcmRfaWQYASABKARSB3NoYXJkSWQSHgoKZ2VuZXJhdGlvbhgCIAEoBFIKZ2VuZXJhdGlvbhIhCgxsYXN0X3ZlcnNpb24YAyABKARSC2xhc3RWZXJzaW9uEhQKBXN0YXJ0GAQgASgMUgVzdGFydBIQCgNlbmQYBSABKAxSA2VuZBIdCgpzaXplX2J5dGVzGAYgASgEUglzaXplQnl0ZXMSGwoJbG9ja2VkX2J5GAcgAygMUghsb2NrZWRCeRIYCgdjb21taXRzGAggAygMUgdjb21taXRzImAKDUJhY2t1cFJlcG9ydHMSHQoKcHJvY2Vzc19pZBgBIAEoCVIJcHJvY2Vzc0lkEjAKBnNoYXJkcxgCIAMoCzIYLm1hdHJpeGt2LnYxLkJhY2t1cFNoYXJkUgZzaGFyZHMiSAoKQmFja3VwUGlucxIdCgpwcm9jZXNzX2lkGAEgASgJUglwcm9jZXNzSWQSGwoJc2hhcmRfaWRzGAIgAygEUghzaGFyZElkcyJwChJCYWNrdXBDb25maXJtYXRpb24SLgoTdW5jaGFuZ2VkX3NoYXJkX2lkcxgBIAMoBFIRdW5jaGFuZ2VkU2hhcmRJZHMSKgoRY2hhbmdlZF9zaGFyZF9pZHMYAiADKARSD2NoYW5nZWRTaGFyZElkcyJBCgpCYWNrdXBQYWdlEhgKB2VudHJpZXMYASABKAxSB2VudHJpZXMSGQoIaGFzX21vcmUYAiABKAhSB2hhc01vcmVCGFoWbWF0cml4a3YvdjE7bWF0cml4a3Z2MWIGcHJvdG8z',
  imports: [],
};
