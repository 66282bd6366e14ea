// Generated from proto/matrixkv/v1/shard.proto by `npm run gen`: do not edit.

import { EMPTY } from '../../../../kernel/bytes.ts';
import {
  type MessageCodec,
  type UnknownEnum,
  messageCodec,
} from '../../../protobuf/message-codec.ts';
import type { MessageReader } from '../../../protobuf/message-reader.ts';
import type { MessageWriter } from '../../../protobuf/message-writer.ts';
import type { ProtoFile } from '../../../protobuf/service.ts';

export const ReplicaRole = {
  UNSPECIFIED: 0,
  VOTER: 1,
  /** Receives the log, but does not count toward a quorum. */
  LEARNER: 2,
} as const;
export type ReplicaRole = (typeof ReplicaRole)[keyof typeof ReplicaRole] | UnknownEnum;

export const RetryAdvice = {
  UNSPECIFIED: 0,
  /** The same request would fail again. */
  NO: 1,
  /** Retry after a backoff. */
  LATER: 2,
  /** Retry immediately at another node. */
  ELSEWHERE: 3,
} as const;
export type RetryAdvice = (typeof RetryAdvice)[keyof typeof RetryAdvice] | UnknownEnum;

export interface Replica {
  replicaId: number;
  storeId: number;
  role: ReplicaRole;
}

export interface ReplicaInit {
  readonly replicaId?: number | undefined;
  readonly storeId?: number | undefined;
  readonly role?: ReplicaRole | undefined;
}

export const Replica: MessageCodec<ReplicaInit, Replica> = messageCodec('matrixkv.v1.Replica', {
  write: writeReplica,
  read: readReplica,
});

export function writeReplica(writer: MessageWriter, message: ReplicaInit): void {
  writer.uint32(3, message.role);
  writer.uint64(2, message.storeId);
  writer.uint64(1, message.replicaId);
}

export function readReplica(
  reader: MessageReader,
  end: number,
  message: Replica = { replicaId: 0, storeId: 0, role: 0 },
): Replica {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.replicaId = reader.uint64();
        break;
      case 2:
        message.storeId = reader.uint64();
        break;
      case 3:
        message.role = reader.uint32() as ReplicaRole;
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** The version of a shard's metadata. A request must match the generation exactly. */
export interface Epoch {
  /** Increases when the range changes. */ generation: number;
  /** Increases when the membership changes. */
  confVersion: number;
}

export interface EpochInit {
  readonly generation?: number | undefined;
  readonly confVersion?: number | undefined;
}

export const Epoch: MessageCodec<EpochInit, Epoch> = messageCodec('matrixkv.v1.Epoch', {
  write: writeEpoch,
  read: readEpoch,
});

export function writeEpoch(writer: MessageWriter, message: EpochInit): void {
  writer.uint64(2, message.confVersion);
  writer.uint64(1, message.generation);
}

export function readEpoch(
  reader: MessageReader,
  end: number,
  message: Epoch = { generation: 0, confVersion: 0 },
): Epoch {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.generation = reader.uint64();
        break;
      case 2:
        message.confVersion = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** A key range and its replicas. An empty `end` means no upper bound. */
export interface Shard {
  id: number;
  start: Uint8Array;
  end: Uint8Array;
  epoch: Epoch | undefined;
  replicas: Replica[];
}

export interface ShardInit {
  readonly id?: number | undefined;
  readonly start?: Uint8Array | undefined;
  readonly end?: Uint8Array | undefined;
  readonly epoch?: EpochInit | undefined;
  readonly replicas?: readonly ReplicaInit[] | undefined;
}

export const Shard: MessageCodec<ShardInit, Shard> = messageCodec('matrixkv.v1.Shard', {
  write: writeShard,
  read: readShard,
});

export function writeShard(writer: MessageWriter, message: ShardInit): void {
  writer.messages(5, message.replicas, writeReplica);
  writer.message(4, message.epoch, writeEpoch);
  writer.bytes(3, message.end);
  writer.bytes(2, message.start);
  writer.uint64(1, message.id);
}

export function readShard(
  reader: MessageReader,
  end: number,
  message: Shard = { id: 0, start: EMPTY, end: EMPTY, epoch: undefined, replicas: [] },
): Shard {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.id = reader.uint64();
        break;
      case 2:
        message.start = reader.bytes();
        break;
      case 3:
        message.end = reader.bytes();
        break;
      case 4:
        message.epoch = readEpoch(reader, reader.end(), message.epoch);
        break;
      case 5:
        message.replicas.push(readReplica(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** The leader of a group, as known to one replica. */
export interface Leader {
  replicaId: number;
  storeId: number;
  term: number;
}

export interface LeaderInit {
  readonly replicaId?: number | undefined;
  readonly storeId?: number | undefined;
  readonly term?: number | undefined;
}

export const Leader: MessageCodec<LeaderInit, Leader> = messageCodec('matrixkv.v1.Leader', {
  write: writeLeader,
  read: readLeader,
});

export function writeLeader(writer: MessageWriter, message: LeaderInit): void {
  writer.uint64(3, message.term);
  writer.uint64(2, message.storeId);
  writer.uint64(1, message.replicaId);
}

export function readLeader(
  reader: MessageReader,
  end: number,
  message: Leader = { replicaId: 0, storeId: 0, term: 0 },
): Leader {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.replicaId = reader.uint64();
        break;
      case 2:
        message.storeId = reader.uint64();
        break;
      case 3:
        message.term = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/**
 * Exactly-once writes: a write with the same session and sequence number is applied at most once
 * (ADR 0005).
 */
export interface Session {
  /** 16 bytes: a 6-byte creation time in milliseconds, then 10 random bytes. */
  clientId: Uint8Array;
  sequence: number;
  /** The client has received all responses below this sequence number, so the server may drop them. */
  acknowledgedBelow: number;
}

export interface SessionInit {
  readonly clientId?: Uint8Array | undefined;
  readonly sequence?: number | undefined;
  readonly acknowledgedBelow?: number | undefined;
}

export const Session: MessageCodec<SessionInit, Session> = messageCodec('matrixkv.v1.Session', {
  write: writeSession,
  read: readSession,
});

export function writeSession(writer: MessageWriter, message: SessionInit): void {
  writer.uint64(3, message.acknowledgedBelow);
  writer.uint64(2, message.sequence);
  writer.bytes(1, message.clientId);
}

export function readSession(
  reader: MessageReader,
  end: number,
  message: Session = { clientId: EMPTY, sequence: 0, acknowledgedBelow: 0 },
): Session {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.clientId = reader.bytes();
        break;
      case 2:
        message.sequence = reader.uint64();
        break;
      case 3:
        message.acknowledgedBelow = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** An error. Unary gRPC calls return it in the trailer `matrixkv-error-bin`. */
export interface Error {
  /** One of the codes listed in src/lib/kernel/errors.ts, for example "NOT_LEADER". */
  code: string;
  /** A human-readable description. */
  message: string;
  retry: RetryAdvice;
  /** True if a write may have been applied, or may still be applied. */
  outcomeUnknown: boolean;
  /** The time that the server asks the client to wait before it retries. */
  retryAfterMs: number;
  leader: Leader | undefined;
  /** Every current shard on the responding store that overlaps the requested range. */
  shards: Shard[];
  /** For SESSION_EXPIRED: 16 bytes that the id of a new session must exceed. Otherwise empty. */
  sessionFloor: Uint8Array;
  /** For OVERLOADED between nodes: the call needs a transaction whose primary does not respond. */
  stuck: boolean;
}

export interface ErrorInit {
  readonly code?: string | undefined;
  readonly message?: string | undefined;
  readonly retry?: RetryAdvice | undefined;
  readonly outcomeUnknown?: boolean | undefined;
  readonly retryAfterMs?: number | undefined;
  readonly leader?: LeaderInit | undefined;
  readonly shards?: readonly ShardInit[] | undefined;
  readonly sessionFloor?: Uint8Array | undefined;
  readonly stuck?: boolean | undefined;
}

export const Error: MessageCodec<ErrorInit, Error> = messageCodec('matrixkv.v1.Error', {
  write: writeError,
  read: readError,
});

export function writeError(writer: MessageWriter, message: ErrorInit): void {
  writer.bool(9, message.stuck);
  writer.bytes(8, message.sessionFloor);
  writer.messages(7, message.shards, writeShard);
  writer.message(6, message.leader, writeLeader);
  writer.uint32(5, message.retryAfterMs);
  writer.bool(4, message.outcomeUnknown);
  writer.uint32(3, message.retry);
  writer.string(2, message.message);
  writer.string(1, message.code);
}

export function readError(
  reader: MessageReader,
  end: number,
  message: Error = {
    code: '',
    message: '',
    retry: 0,
    outcomeUnknown: false,
    retryAfterMs: 0,
    leader: undefined,
    shards: [],
    sessionFloor: EMPTY,
    stuck: false,
  },
): Error {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.code = reader.string();
        break;
      case 2:
        message.message = reader.string();
        break;
      case 3:
        message.retry = reader.uint32() as RetryAdvice;
        break;
      case 4:
        message.outcomeUnknown = reader.bool();
        break;
      case 5:
        message.retryAfterMs = reader.uint32();
        break;
      case 6:
        message.leader = readLeader(reader, reader.end(), message.leader);
        break;
      case 7:
        message.shards.push(readShard(reader, reader.end()));
        break;
      case 8:
        message.sessionFloor = reader.bytes();
        break;
      case 9:
        message.stuck = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export const SHARD_PROTO: ProtoFile = {
  descriptor:
    'ChdtYXRyaXhrdi92MS9zaGFyZC5wcm90bxILbWF0cml4a3YudjEicQoHUmVwbGljYRIdCgpyZXBsaWNhX2lkGAEgASgEUglyZXBsaWNhSWQSGQoIc3RvcmVfaWQYAiABKARSB3N0b3JlSWQSLAoEcm9sZRgDIAEoDjIYLm1hdHJpeGt2LnYxLlJlcGxpY2FSb2xlUgRyb2xlIkoKBUVwb2NoEh4KCmdlbmVyYXRpb24YASABKARSCmdlbmVyYXRpb24SIQoMY29uZl92ZXJzaW9uGAIgASgEUgtjb25mVmVyc2lvbiKbAQoFU2hhcmQSDgoCaWQYASABKARSAmlkEhQKBXN0YXJ0GAIgASgMUgVzdGFydBIQCgNlbmQYAyABKAxSA2VuZBIoCgVlcG9jaBgEIAEoCzISLm1hdHJpeGt2LnYxLkVwb2NoUgVlcG9jaBIwCghyZXBsaWNhcxgFIAMoCzIULm1hdHJpeGt2LnYxLlJlcGxpY2FSCHJlcGxpY2FzIlYKBkxlYWRlchIdCgpyZXBsaWNhX2lkGAEgASgEUglyZXBsaWNhSWQSGQoIc3RvcmVfaWQYAiABKARSB3N0b3JlSWQSEgoEdGVybRgDIAEoBFIEdGVybSJxCgdTZXNzaW9uEhsKCWNsaWVudF9pZBgBIAEoDFIIY2xpZW50SWQSGgoIc2VxdWVuY2UYAiABKARSCHNlcXVlbmNlEi0KEmFja25vd2xlZGdlZF9iZWxvdxgDIAEoBFIRYWNrbm93bGVkZ2VkQmVsb3ci2AIKBUVycm9yEhIKBGNvZGUYASABKAlSBGNvZGUSGAoHbWVzc2FnZRgCIAEoCVIHbWVzc2FnZRIuCgVyZXRyeRgDIAEoDjIYLm1hdHJpeGt2LnYxLlJldHJ5QWR2aWNlUgVyZXRyeRInCg9vdXRjb21lX3Vua25vd24YBCABKAhSDm91dGNvbWVVbmtub3duEiQKDnJldHJ5X2FmdGVyX21zGAUgASgNUgxyZXRyeUFmdGVyTXMSMAoGbGVhZGVyGAYgASgLMhMubWF0cml4a3YudjEuTGVhZGVySABSBmxlYWRlcogBARIqCgZzaGFyZHMYByADKAsyEi5tYXRyaXhrdi52MS5TaGFyZFIGc2hhcmRzEiMKDXNlc3Npb25fZmxvb3IYCCABKAxSDHNlc3Npb25GbG9vchIUCgVzdHVjaxgJIAEoCFIFc3R1Y2tCCQoHX2xlYWRlcipdCgtSZXBsaWNhUm9sZRIcChhSRVBMSUNBX1JPTEVfVU5TUEVDSUZJRUQQABIWChJSRVBMSUNBX1JPTEVfVk9URVIQARIYChRSRVBMSUNBX1JPTEVfTEVBUk5FUhACKnQKC1JldHJ5QWR2aWNlEhwKGFJFVFJZX0FEVklDRV9VTlNQRUNJRklFRBAAEhMKD1JFVFJZX0FEVklDRV9OTxABEhYKElJFVFJZX0FEVklDRV9MQVRFUhACEhoKFlJFVFJZX0FEVklDRV9FTFNFV0hFUkUQA0IYWhZtYXRyaXhrdi92MTttYXRyaXhrdnYxYgZwcm90bzM=',
  imports: [],
};
