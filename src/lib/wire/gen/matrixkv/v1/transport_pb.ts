// Generated from proto/matrixkv/v1/transport.proto by `npm run gen`: do not edit.

import { EMPTY } from '../../../../kernel/bytes.ts';
import { type MessageCodec, messageCodec } from '../../../protobuf/message-codec.ts';
import type { MessageReader } from '../../../protobuf/message-reader.ts';
import type { MessageWriter } from '../../../protobuf/message-writer.ts';
import type { ProtoFile, Service } from '../../../protobuf/service.ts';
import {
  type Membership,
  type MembershipInit,
  PEER_PROTO,
  type PeerRequest,
  type PeerRequestInit,
  type PeerResponse,
  type PeerResponseInit,
  readMembership,
  readPeerRequest,
  readPeerResponse,
  writeMembership,
  writePeerRequest,
  writePeerResponse,
} from './peer_pb.ts';
import {
  type Envelope,
  type EnvelopeInit,
  RAFT_PROTO,
  readEnvelope,
  writeEnvelope,
} from './raft_pb.ts';

/** Identifies the sender and the store that it expects to reach. */
export interface Hello {
  clusterId: string;
  fromStoreId: number;
  incarnation: number;
  /** The sender's advertised address. */
  fromAddress: string;
  /** 0 accepts any store at this address. */
  toStoreId: number;
  protocolVersion: number;
  /**
   * The current incarnation of the process, whereas `incarnation` is the one that it started with.
   * 0 if the process does not renew its incarnation.
   */
  newestIncarnation: number;
  /** The incarnations before the newest one, newest first (kernel/cluster/incarnation.ts). */
  earlierIncarnations: number[];
  /**
   * The sender's configured Prophet members, as comma-separated `name=host:port`. The nodes of one
   * cluster agree on them, but a copy that runs next to the original does not.
   */
  prophetMembers: string;
  /** The highest cluster version that the sender supports. */
  supportedVersion: number;
  /** The cluster version in the sender's data directory. */
  clusterVersion: number;
  /** The newest membership that the sender knows. Absent until the first membership change. */
  membership: Membership | undefined;
  /** Identifies the sender's data directory. */
  nonce: Uint8Array;
  /** The sender's copy of the protection record (kernel/cluster/protection.ts). */
  protection: number;
}

export interface HelloInit {
  readonly clusterId?: string | undefined;
  readonly fromStoreId?: number | undefined;
  readonly incarnation?: number | undefined;
  readonly fromAddress?: string | undefined;
  readonly toStoreId?: number | undefined;
  readonly protocolVersion?: number | undefined;
  readonly newestIncarnation?: number | undefined;
  readonly earlierIncarnations?: readonly number[] | undefined;
  readonly prophetMembers?: string | undefined;
  readonly supportedVersion?: number | undefined;
  readonly clusterVersion?: number | undefined;
  readonly membership?: MembershipInit | undefined;
  readonly nonce?: Uint8Array | undefined;
  readonly protection?: number | undefined;
}

export const Hello: MessageCodec<HelloInit, Hello> = messageCodec('matrixkv.v1.Hello', {
  write: writeHello,
  read: readHello,
});

export function writeHello(writer: MessageWriter, message: HelloInit): void {
  writer.uint32(14, message.protection);
  writer.bytes(13, message.nonce);
  writer.message(12, message.membership, writeMembership);
  writer.uint32(11, message.clusterVersion);
  writer.uint32(10, message.supportedVersion);
  writer.string(9, message.prophetMembers);
  writer.uint64s(8, message.earlierIncarnations);
  writer.uint64(7, message.newestIncarnation);
  writer.uint32(6, message.protocolVersion);
  writer.uint64(5, message.toStoreId);
  writer.string(4, message.fromAddress);
  writer.uint64(3, message.incarnation);
  writer.uint64(2, message.fromStoreId);
  writer.string(1, message.clusterId);
}

export function readHello(
  reader: MessageReader,
  end: number,
  message: Hello = {
    clusterId: '',
    fromStoreId: 0,
    incarnation: 0,
    fromAddress: '',
    toStoreId: 0,
    protocolVersion: 0,
    newestIncarnation: 0,
    earlierIncarnations: [],
    prophetMembers: '',
    supportedVersion: 0,
    clusterVersion: 0,
    membership: undefined,
    nonce: EMPTY,
    protection: 0,
  },
): Hello {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.clusterId = reader.string();
        break;
      case 2:
        message.fromStoreId = reader.uint64();
        break;
      case 3:
        message.incarnation = reader.uint64();
        break;
      case 4:
        message.fromAddress = reader.string();
        break;
      case 5:
        message.toStoreId = reader.uint64();
        break;
      case 6:
        message.protocolVersion = reader.uint32();
        break;
      case 7:
        message.newestIncarnation = reader.uint64();
        break;
      case 8:
        reader.uint64s(message.earlierIncarnations);
        break;
      case 9:
        message.prophetMembers = reader.string();
        break;
      case 10:
        message.supportedVersion = reader.uint32();
        break;
      case 11:
        message.clusterVersion = reader.uint32();
        break;
      case 12:
        message.membership = readMembership(reader, reader.end(), message.membership);
        break;
      case 13:
        message.nonce = reader.bytes();
        break;
      case 14:
        message.protection = reader.uint32();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface Call {
  id: number;
  toStoreId: number;
  /** The time that the caller will still wait for the response. */
  timeoutMs: number;
  request: PeerRequest | undefined;
}

export interface CallInit {
  readonly id?: number | undefined;
  readonly toStoreId?: number | undefined;
  readonly timeoutMs?: number | undefined;
  readonly request?: PeerRequestInit | undefined;
}

export const Call: MessageCodec<CallInit, Call> = messageCodec('matrixkv.v1.Call', {
  write: writeCall,
  read: readCall,
});

export function writeCall(writer: MessageWriter, message: CallInit): void {
  writer.message(4, message.request, writePeerRequest);
  writer.uint32(3, message.timeoutMs);
  writer.uint64(2, message.toStoreId);
  writer.uint64(1, message.id);
}

export function readCall(
  reader: MessageReader,
  end: number,
  message: Call = { id: 0, toStoreId: 0, timeoutMs: 0, request: undefined },
): Call {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.id = reader.uint64();
        break;
      case 2:
        message.toStoreId = reader.uint64();
        break;
      case 3:
        message.timeoutMs = reader.uint32();
        break;
      case 4:
        message.request = readPeerRequest(reader, reader.end(), message.request);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface Answer {
  id: number;
  response: PeerResponse | undefined;
}

export interface AnswerInit {
  readonly id?: number | undefined;
  readonly response?: PeerResponseInit | undefined;
}

export const Answer: MessageCodec<AnswerInit, Answer> = messageCodec('matrixkv.v1.Answer', {
  write: writeAnswer,
  read: readAnswer,
});

export function writeAnswer(writer: MessageWriter, message: AnswerInit): void {
  writer.message(2, message.response, writePeerResponse);
  writer.uint64(1, message.id);
}

export function readAnswer(
  reader: MessageReader,
  end: number,
  message: Answer = { id: 0, response: undefined },
): Answer {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.id = reader.uint64();
        break;
      case 2:
        message.response = readPeerResponse(reader, reader.end(), message.response);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/**
 * The heartbeats and heartbeat responses of many groups, each with one entry in every column.
 * Integers below 2^53 are sent as doubles, which need no conversion. That matters because
 * heartbeats are most of the work of an idle node with many shards. Ranges and epochs are omitted
 * because the receiver knows these groups.
 */
export interface Heartbeats {
  shardId: number[];
  /** 0 for the Prophet group. */
  toStoreId: number[];
  fromReplicaId: number[];
  toReplicaId: number[];
  term: number[];
  /** 0 in a response. */
  commit: number[];
  readSequence: number[];
  isResponse: boolean[];
  /** In a heartbeat: the receiver may hibernate. In a response: the sender is hibernating. */
  sleep: boolean[];
  /** As in `Envelope`, or -1 for none. The column ends at the last row that has one. */
  memoryLimit: number[];
  diskLimit: number[];
}

export interface HeartbeatsInit {
  readonly shardId?: readonly number[] | undefined;
  readonly toStoreId?: readonly number[] | undefined;
  readonly fromReplicaId?: readonly number[] | undefined;
  readonly toReplicaId?: readonly number[] | undefined;
  readonly term?: readonly number[] | undefined;
  readonly commit?: readonly number[] | undefined;
  readonly readSequence?: readonly number[] | undefined;
  readonly isResponse?: readonly boolean[] | undefined;
  readonly sleep?: readonly boolean[] | undefined;
  readonly memoryLimit?: readonly number[] | undefined;
  readonly diskLimit?: readonly number[] | undefined;
}

export const Heartbeats: MessageCodec<HeartbeatsInit, Heartbeats> = messageCodec(
  'matrixkv.v1.Heartbeats',
  { write: writeHeartbeats, read: readHeartbeats },
);

export function writeHeartbeats(writer: MessageWriter, message: HeartbeatsInit): void {
  writer.doubles(11, message.diskLimit);
  writer.doubles(10, message.memoryLimit);
  writer.bools(9, message.sleep);
  writer.bools(8, message.isResponse);
  writer.doubles(7, message.readSequence);
  writer.doubles(6, message.commit);
  writer.doubles(5, message.term);
  writer.doubles(4, message.toReplicaId);
  writer.doubles(3, message.fromReplicaId);
  writer.doubles(2, message.toStoreId);
  writer.doubles(1, message.shardId);
}

export function readHeartbeats(
  reader: MessageReader,
  end: number,
  message: Heartbeats = {
    shardId: [],
    toStoreId: [],
    fromReplicaId: [],
    toReplicaId: [],
    term: [],
    commit: [],
    readSequence: [],
    isResponse: [],
    sleep: [],
    memoryLimit: [],
    diskLimit: [],
  },
): Heartbeats {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        reader.doubles(message.shardId);
        break;
      case 2:
        reader.doubles(message.toStoreId);
        break;
      case 3:
        reader.doubles(message.fromReplicaId);
        break;
      case 4:
        reader.doubles(message.toReplicaId);
        break;
      case 5:
        reader.doubles(message.term);
        break;
      case 6:
        reader.doubles(message.commit);
        break;
      case 7:
        reader.doubles(message.readSequence);
        break;
      case 8:
        reader.bools(message.isResponse);
        break;
      case 9:
        reader.bools(message.sleep);
        break;
      case 10:
        reader.doubles(message.memoryLimit);
        break;
      case 11:
        reader.doubles(message.diskLimit);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ExchangeRequest {
  hello: Hello | undefined;
  envelopes: Envelope[];
  calls: Call[];
  heartbeats: Heartbeats | undefined;
}

export interface ExchangeRequestInit {
  readonly hello?: HelloInit | undefined;
  readonly envelopes?: readonly EnvelopeInit[] | undefined;
  readonly calls?: readonly CallInit[] | undefined;
  readonly heartbeats?: HeartbeatsInit | undefined;
}

export const ExchangeRequest: MessageCodec<ExchangeRequestInit, ExchangeRequest> = messageCodec(
  'matrixkv.v1.ExchangeRequest',
  { write: writeExchangeRequest, read: readExchangeRequest },
);

export function writeExchangeRequest(writer: MessageWriter, message: ExchangeRequestInit): void {
  writer.message(4, message.heartbeats, writeHeartbeats);
  writer.messages(3, message.calls, writeCall);
  writer.messages(2, message.envelopes, writeEnvelope);
  writer.message(1, message.hello, writeHello);
}

export function readExchangeRequest(
  reader: MessageReader,
  end: number,
  message: ExchangeRequest = { hello: undefined, envelopes: [], calls: [], heartbeats: undefined },
): ExchangeRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.hello = readHello(reader, reader.end(), message.hello);
        break;
      case 2:
        message.envelopes.push(readEnvelope(reader, reader.end()));
        break;
      case 3:
        message.calls.push(readCall(reader, reader.end()));
        break;
      case 4:
        message.heartbeats = readHeartbeats(reader, reader.end(), message.heartbeats);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ExchangeResponse {
  /** The response to the caller's hello. */ hello: Hello | undefined;
  answers: Answer[];
  /**
   * Reports progress while a frame from the caller is arriving slowly. The value is the id of the
   * last call before that frame, or 0.
   */
  receivingAfter: number | undefined;
}

export interface ExchangeResponseInit {
  readonly hello?: HelloInit | undefined;
  readonly answers?: readonly AnswerInit[] | undefined;
  readonly receivingAfter?: number | undefined;
}

export const ExchangeResponse: MessageCodec<ExchangeResponseInit, ExchangeResponse> = messageCodec(
  'matrixkv.v1.ExchangeResponse',
  { write: writeExchangeResponse, read: readExchangeResponse },
);

export function writeExchangeResponse(writer: MessageWriter, message: ExchangeResponseInit): void {
  if (message.receivingAfter !== undefined) writer.presentUint64(3, message.receivingAfter);
  writer.messages(2, message.answers, writeAnswer);
  writer.message(1, message.hello, writeHello);
}

export function readExchangeResponse(
  reader: MessageReader,
  end: number,
  message: ExchangeResponse = { hello: undefined, answers: [], receivingAfter: undefined },
): ExchangeResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.hello = readHello(reader, reader.end(), message.hello);
        break;
      case 2:
        message.answers.push(readAnswer(reader, reader.end()));
        break;
      case 3:
        message.receivingAfter = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface InstallSnapshotRequest {
  hello: Hello | undefined;
  /** Set in the first message. Describes the snapshot (snapshot-codec.ts). */
  header: Uint8Array;
  chunk: Uint8Array;
  /** Set in the last message. A stream that ends without it is truncated and must be discarded. */
  isLast: boolean;
}

export interface InstallSnapshotRequestInit {
  readonly hello?: HelloInit | undefined;
  readonly header?: Uint8Array | undefined;
  readonly chunk?: Uint8Array | undefined;
  readonly isLast?: boolean | undefined;
}

export const InstallSnapshotRequest: MessageCodec<
  InstallSnapshotRequestInit,
  InstallSnapshotRequest
> = messageCodec('matrixkv.v1.InstallSnapshotRequest', {
  write: writeInstallSnapshotRequest,
  read: readInstallSnapshotRequest,
});

export function writeInstallSnapshotRequest(
  writer: MessageWriter,
  message: InstallSnapshotRequestInit,
): void {
  writer.bool(4, message.isLast);
  writer.bytes(3, message.chunk);
  writer.bytes(2, message.header);
  writer.message(1, message.hello, writeHello);
}

export function readInstallSnapshotRequest(
  reader: MessageReader,
  end: number,
  message: InstallSnapshotRequest = {
    hello: undefined,
    header: EMPTY,
    chunk: EMPTY,
    isLast: false,
  },
): InstallSnapshotRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.hello = readHello(reader, reader.end(), message.hello);
        break;
      case 2:
        message.header = reader.bytes();
        break;
      case 3:
        message.chunk = reader.bytes();
        break;
      case 4:
        message.isLast = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface InstallSnapshotResponse {}

export interface InstallSnapshotResponseInit {}

export const InstallSnapshotResponse: MessageCodec<
  InstallSnapshotResponseInit,
  InstallSnapshotResponse
> = messageCodec('matrixkv.v1.InstallSnapshotResponse', {
  write: writeInstallSnapshotResponse,
  read: readInstallSnapshotResponse,
});

export function writeInstallSnapshotResponse(): void {}

export function readInstallSnapshotResponse(
  reader: MessageReader,
  end: number,
  message: InstallSnapshotResponse = {},
): InstallSnapshotResponse {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export const TRANSPORT_PROTO: ProtoFile = {
  descriptor:
    'ChttYXRyaXhrdi92MS90cmFuc3BvcnQucHJvdG8SC21hdHJpeGt2LnYxGhZtYXRyaXhrdi92MS9wZWVyLnByb3RvGhZtYXRyaXhrdi92MS9yYWZ0LnByb3RvIr4ECgVIZWxsbxIdCgpjbHVzdGVyX2lkGAEgASgJUgljbHVzdGVySWQSIgoNZnJvbV9zdG9yZV9pZBgCIAEoBFILZnJvbVN0b3JlSWQSIAoLaW5jYXJuYXRpb24YAyABKARSC2luY2FybmF0aW9uEiEKDGZyb21fYWRkcmVzcxgEIAEoCVILZnJvbUFkZHJlc3MSHgoLdG9fc3RvcmVfaWQYBSABKARSCXRvU3RvcmVJZBIpChBwcm90b2NvbF92ZXJzaW9uGAYgASgNUg9wcm90b2NvbFZlcnNpb24SLQoSbmV3ZXN0X2luY2FybmF0aW9uGAcgASgEUhFuZXdlc3RJbmNhcm5hdGlvbhIxChRlYXJsaWVyX2luY2FybmF0aW9ucxgIIAMoBFITZWFybGllckluY2FybmF0aW9ucxInCg9wcm9waGV0X21lbWJlcnMYCSABKAlSDnByb3BoZXRNZW1iZXJzEisKEXN1cHBvcnRlZF92ZXJzaW9uGAogASgNUhBzdXBwb3J0ZWRWZXJzaW9uEicKD2NsdXN0ZXJfdmVyc2lvbhgLIAEoDVIOY2x1c3RlclZlcnNpb24SPAoKbWVtYmVyc2hpcBgMIAEoCzIXLm1hdHJpeGt2LnYxLk1lbWJlcnNoaXBIAFIKbWVtYmVyc2hpcIgBARIUCgVub25jZRgNIAEoDFIFbm9uY2USHgoKcHJvdGVjdGlvbhgOIAEoDVIKcHJvdGVjdGlvbkINCgtfbWVtYmVyc2hpcCKJAQoEQ2FsbBIOCgJpZBgBIAEoBFICaWQSHgoLdG9fc3RvcmVfaWQYAiABKARSCXRvU3RvcmVJZBIdCgp0aW1lb3V0X21zGAMgASgNUgl0aW1lb3V0TXMSMgoHcmVxdWVzdBgEIAEoCzIYLm1hdHJpeGt2LnYxLlBlZXJSZXF1ZXN0UgdyZXF1ZXN0Ik8KBkFuc3dlchIOCgJpZBgBIAEoBFICaWQSNQoIcmVzcG9uc2UYAiABKAsyGS5tYXRyaXhrdi52MS5QZWVyUmVzcG9uc2VSCHJlc3BvbnNlIt0CCgpIZWFydGJlYXRzEhkKCHNoYXJkX2lkGAEgAygBUgdzaGFyZElkEh4KC3RvX3N0b3JlX2lkGAIgAygBUgl0b1N0b3JlSWQSJgoPZnJvbV9yZXBsaWNhX2lkGAMgAygBUg1mcm9tUmVwbGljYUlkEiIKDXRvX3JlcGxpY2FfaWQYBCADKAFSC3RvUmVwbGljYUlkEhIKBHRlcm0YBSADKAFSBHRlcm0SFgoGY29tbWl0GAYgAygBUgZjb21taXQSIwoNcmVhZF9zZXF1ZW5jZRgHIAMoAVIMcmVhZFNlcXVlbmNlEh8KC2lzX3Jlc3BvbnNlGAggAygIUgppc1Jlc3BvbnNlEhQKBXNsZWVwGAkgAygIUgVzbGVlcBIhCgxtZW1vcnlfbGltaXQYCiADKAFSC21lbW9yeUxpbWl0Eh0KCmRpc2tfbGltaXQYCyADKAFSCWRpc2tMaW1pdCL1AQoPRXhjaGFuZ2VSZXF1ZXN0Ei0KBWhlbGxvGAEgASgLMhIubWF0cml4a3YudjEuSGVsbG9IAFIFaGVsbG+IAQESMwoJZW52ZWxvcGVzGAIgAygLMhUubWF0cml4a3YudjEuRW52ZWxvcGVSCWVudmVsb3BlcxInCgVjYWxscxgDIAMoCzIRLm1hdHJpeGt2LnYxLkNhbGxSBWNhbGxzEjwKCmhlYXJ0YmVhdHMYBCABKAsyFy5tYXRyaXhrdi52MS5IZWFydGJlYXRzSAFSCmhlYXJ0YmVhdHOIAQFCCAoGX2hlbGxvQg0KC19oZWFydGJlYXRzIrwBChBFeGNoYW5nZVJlc3BvbnNlEi0KBWhlbGxvGAEgASgLMhIubWF0cml4a3YudjEuSGVsbG9IAFIFaGVsbG+IAQESLQoHYW5zd2VycxgCIAMoCzITLm1hdHJpeGt2LnYxLkFuc3dlclIHYW5zd2VycxIsCg9yZWNlaXZpbmdfYWZ0ZXIYAyABKARIAVIOcmVjZWl2aW5nQWZ0ZXKIAQFCCAoGX2hlbGxvQhIKEF9yZWNlaXZpbmdfYWZ0ZXIimAEKFkluc3RhbGxTbmFwc2hvdFJlcXVlc3QSLQoFaGVsbG8YASABKAsyEi5tYXRyaXhrdi52MS5IZWxsb0gAUgVoZWxsb4gBARIWCgZoZWFkZXIYAiABKAxSBmhlYWRlchIUCgVjaHVuaxgDIAEoDFIFY2h1bmsSFwoHaXNfbGFzdBgEIAEoCFIGaXNMYXN0QggKBl9oZWxsbyIZChdJbnN0YWxsU25hcHNob3RSZXNwb25zZTKzAQoEUGVlchJLCghFeGNoYW5nZRIcLm1hdHJpeGt2LnYxLkV4Y2hhbmdlUmVxdWVzdBodLm1hdHJpeGt2LnYxLkV4Y2hhbmdlUmVzcG9uc2UoATABEl4KD0luc3RhbGxTbmFwc2hvdBIjLm1hdHJpeGt2LnYxLkluc3RhbGxTbmFwc2hvdFJlcXVlc3QaJC5tYXRyaXhrdi52MS5JbnN0YWxsU25hcHNob3RSZXNwb25zZSgBQhhaFm1hdHJpeGt2L3YxO21hdHJpeGt2djFiBnByb3RvMw==',
  imports: [PEER_PROTO, RAFT_PROTO],
};

export const Peer = {
  typeName: 'matrixkv.v1.Peer',
  file: TRANSPORT_PROTO,
  methods: {
    exchange: {
      name: 'Exchange',
      request: ExchangeRequest,
      response: ExchangeResponse,
      isRequestStream: true,
      isResponseStream: true,
    },
    installSnapshot: {
      name: 'InstallSnapshot',
      request: InstallSnapshotRequest,
      response: InstallSnapshotResponse,
      isRequestStream: true,
      isResponseStream: false,
    },
  },
} as const satisfies Service;
