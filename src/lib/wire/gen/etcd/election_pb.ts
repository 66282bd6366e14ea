// Generated from proto/etcd/election.proto by `npm run gen`: do not edit.

import { EMPTY } from '../../../kernel/bytes.ts';
import { type MessageCodec, messageCodec } from '../../protobuf/message-codec.ts';
import type { MessageReader } from '../../protobuf/message-reader.ts';
import type { MessageWriter } from '../../protobuf/message-writer.ts';
import type { ProtoFile, Service } from '../../protobuf/service.ts';
import {
  type KeyValue,
  type KeyValueInit,
  MVCC_PROTO,
  readKeyValue,
  writeKeyValue,
} from './mvcc_pb.ts';
import {
  RPC_PROTO,
  type ResponseHeader,
  type ResponseHeaderInit,
  readResponseHeader,
  writeResponseHeader,
} from './rpc_pb.ts';

export interface CampaignRequest {
  name: Uint8Array;
  lease: bigint;
  value: Uint8Array;
}

export interface CampaignRequestInit {
  readonly name?: Uint8Array | undefined;
  readonly lease?: bigint | undefined;
  readonly value?: Uint8Array | undefined;
}

export const CampaignRequest: MessageCodec<CampaignRequestInit, CampaignRequest> = messageCodec(
  'v3electionpb.CampaignRequest',
  { write: writeCampaignRequest, read: readCampaignRequest },
);

export function writeCampaignRequest(writer: MessageWriter, message: CampaignRequestInit): void {
  writer.bytes(3, message.value);
  writer.bigInt64(2, message.lease);
  writer.bytes(1, message.name);
}

export function readCampaignRequest(
  reader: MessageReader,
  end: number,
  message: CampaignRequest = { name: EMPTY, lease: 0n, value: EMPTY },
): CampaignRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.bytes();
        break;
      case 2:
        message.lease = reader.bigInt64();
        break;
      case 3:
        message.value = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface CampaignResponse {
  header: ResponseHeader | undefined;
  leader: LeaderKey | undefined;
}

export interface CampaignResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly leader?: LeaderKeyInit | undefined;
}

export const CampaignResponse: MessageCodec<CampaignResponseInit, CampaignResponse> = messageCodec(
  'v3electionpb.CampaignResponse',
  { write: writeCampaignResponse, read: readCampaignResponse },
);

export function writeCampaignResponse(writer: MessageWriter, message: CampaignResponseInit): void {
  writer.message(2, message.leader, writeLeaderKey);
  writer.message(1, message.header, writeResponseHeader);
}

export function readCampaignResponse(
  reader: MessageReader,
  end: number,
  message: CampaignResponse = { header: undefined, leader: undefined },
): CampaignResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.leader = readLeaderKey(reader, reader.end(), message.leader);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface LeaderKey {
  name: Uint8Array;
  key: Uint8Array;
  rev: number;
  lease: bigint;
}

export interface LeaderKeyInit {
  readonly name?: Uint8Array | undefined;
  readonly key?: Uint8Array | undefined;
  readonly rev?: number | undefined;
  readonly lease?: bigint | undefined;
}

export const LeaderKey: MessageCodec<LeaderKeyInit, LeaderKey> = messageCodec(
  'v3electionpb.LeaderKey',
  { write: writeLeaderKey, read: readLeaderKey },
);

export function writeLeaderKey(writer: MessageWriter, message: LeaderKeyInit): void {
  writer.bigInt64(4, message.lease);
  writer.int64(3, message.rev);
  writer.bytes(2, message.key);
  writer.bytes(1, message.name);
}

export function readLeaderKey(
  reader: MessageReader,
  end: number,
  message: LeaderKey = { name: EMPTY, key: EMPTY, rev: 0, lease: 0n },
): LeaderKey {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.bytes();
        break;
      case 2:
        message.key = reader.bytes();
        break;
      case 3:
        message.rev = reader.int64();
        break;
      case 4:
        message.lease = reader.bigInt64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface LeaderRequest {
  name: Uint8Array;
}

export interface LeaderRequestInit {
  readonly name?: Uint8Array | undefined;
}

export const LeaderRequest: MessageCodec<LeaderRequestInit, LeaderRequest> = messageCodec(
  'v3electionpb.LeaderRequest',
  { write: writeLeaderRequest, read: readLeaderRequest },
);

export function writeLeaderRequest(writer: MessageWriter, message: LeaderRequestInit): void {
  writer.bytes(1, message.name);
}

export function readLeaderRequest(
  reader: MessageReader,
  end: number,
  message: LeaderRequest = { name: EMPTY },
): LeaderRequest {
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

export interface LeaderResponse {
  header: ResponseHeader | undefined;
  kv: KeyValue | undefined;
}

export interface LeaderResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly kv?: KeyValueInit | undefined;
}

export const LeaderResponse: MessageCodec<LeaderResponseInit, LeaderResponse> = messageCodec(
  'v3electionpb.LeaderResponse',
  { write: writeLeaderResponse, read: readLeaderResponse },
);

export function writeLeaderResponse(writer: MessageWriter, message: LeaderResponseInit): void {
  writer.message(2, message.kv, writeKeyValue);
  writer.message(1, message.header, writeResponseHeader);
}

export function readLeaderResponse(
  reader: MessageReader,
  end: number,
  message: LeaderResponse = { header: undefined, kv: undefined },
): LeaderResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
        break;
      case 2:
        message.kv = readKeyValue(reader, reader.end(), message.kv);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ResignRequest {
  leader: LeaderKey | undefined;
}

export interface ResignRequestInit {
  readonly leader?: LeaderKeyInit | undefined;
}

export const ResignRequest: MessageCodec<ResignRequestInit, ResignRequest> = messageCodec(
  'v3electionpb.ResignRequest',
  { write: writeResignRequest, read: readResignRequest },
);

export function writeResignRequest(writer: MessageWriter, message: ResignRequestInit): void {
  writer.message(1, message.leader, writeLeaderKey);
}

export function readResignRequest(
  reader: MessageReader,
  end: number,
  message: ResignRequest = { leader: undefined },
): ResignRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.leader = readLeaderKey(reader, reader.end(), message.leader);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ResignResponse {
  header: ResponseHeader | undefined;
}

export interface ResignResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
}

export const ResignResponse: MessageCodec<ResignResponseInit, ResignResponse> = messageCodec(
  'v3electionpb.ResignResponse',
  { write: writeResignResponse, read: readResignResponse },
);

export function writeResignResponse(writer: MessageWriter, message: ResignResponseInit): void {
  writer.message(1, message.header, writeResponseHeader);
}

export function readResignResponse(
  reader: MessageReader,
  end: number,
  message: ResignResponse = { header: undefined },
): ResignResponse {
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

export interface ProclaimRequest {
  leader: LeaderKey | undefined;
  value: Uint8Array;
}

export interface ProclaimRequestInit {
  readonly leader?: LeaderKeyInit | undefined;
  readonly value?: Uint8Array | undefined;
}

export const ProclaimRequest: MessageCodec<ProclaimRequestInit, ProclaimRequest> = messageCodec(
  'v3electionpb.ProclaimRequest',
  { write: writeProclaimRequest, read: readProclaimRequest },
);

export function writeProclaimRequest(writer: MessageWriter, message: ProclaimRequestInit): void {
  writer.bytes(2, message.value);
  writer.message(1, message.leader, writeLeaderKey);
}

export function readProclaimRequest(
  reader: MessageReader,
  end: number,
  message: ProclaimRequest = { leader: undefined, value: EMPTY },
): ProclaimRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.leader = readLeaderKey(reader, reader.end(), message.leader);
        break;
      case 2:
        message.value = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ProclaimResponse {
  header: ResponseHeader | undefined;
}

export interface ProclaimResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
}

export const ProclaimResponse: MessageCodec<ProclaimResponseInit, ProclaimResponse> = messageCodec(
  'v3electionpb.ProclaimResponse',
  { write: writeProclaimResponse, read: readProclaimResponse },
);

export function writeProclaimResponse(writer: MessageWriter, message: ProclaimResponseInit): void {
  writer.message(1, message.header, writeResponseHeader);
}

export function readProclaimResponse(
  reader: MessageReader,
  end: number,
  message: ProclaimResponse = { header: undefined },
): ProclaimResponse {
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

export const ELECTION_PROTO: ProtoFile = {
  descriptor:
    'ChNldGNkL2VsZWN0aW9uLnByb3RvEgx2M2VsZWN0aW9ucGIaD2V0Y2QvbXZjYy5wcm90bxoOZXRjZC9ycGMucHJvdG8iVQoPQ2FtcGFpZ25SZXF1ZXN0EhIKBG5hbWUYASABKAxSBG5hbWUSGAoFbGVhc2UYAiABKANCAjABUgVsZWFzZRIUCgV2YWx1ZRgDIAEoDFIFdmFsdWUieQoQQ2FtcGFpZ25SZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIvCgZsZWFkZXIYAiABKAsyFy52M2VsZWN0aW9ucGIuTGVhZGVyS2V5UgZsZWFkZXIiXQoJTGVhZGVyS2V5EhIKBG5hbWUYASABKAxSBG5hbWUSEAoDa2V5GAIgASgMUgNrZXkSEAoDcmV2GAMgASgDUgNyZXYSGAoFbGVhc2UYBCABKANCAjABUgVsZWFzZSIjCg1MZWFkZXJSZXF1ZXN0EhIKBG5hbWUYASABKAxSBG5hbWUiaAoOTGVhZGVyUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISIAoCa3YYAiABKAsyEC5tdmNjcGIuS2V5VmFsdWVSAmt2IkAKDVJlc2lnblJlcXVlc3QSLwoGbGVhZGVyGAEgASgLMhcudjNlbGVjdGlvbnBiLkxlYWRlcktleVIGbGVhZGVyIkYKDlJlc2lnblJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyIlgKD1Byb2NsYWltUmVxdWVzdBIvCgZsZWFkZXIYASABKAsyFy52M2VsZWN0aW9ucGIuTGVhZGVyS2V5UgZsZWFkZXISFAoFdmFsdWUYAiABKAxSBXZhbHVlIkgKEFByb2NsYWltUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXIy8gIKCEVsZWN0aW9uEkkKCENhbXBhaWduEh0udjNlbGVjdGlvbnBiLkNhbXBhaWduUmVxdWVzdBoeLnYzZWxlY3Rpb25wYi5DYW1wYWlnblJlc3BvbnNlEkkKCFByb2NsYWltEh0udjNlbGVjdGlvbnBiLlByb2NsYWltUmVxdWVzdBoeLnYzZWxlY3Rpb25wYi5Qcm9jbGFpbVJlc3BvbnNlEkMKBkxlYWRlchIbLnYzZWxlY3Rpb25wYi5MZWFkZXJSZXF1ZXN0GhwudjNlbGVjdGlvbnBiLkxlYWRlclJlc3BvbnNlEkYKB09ic2VydmUSGy52M2VsZWN0aW9ucGIuTGVhZGVyUmVxdWVzdBocLnYzZWxlY3Rpb25wYi5MZWFkZXJSZXNwb25zZTABEkMKBlJlc2lnbhIbLnYzZWxlY3Rpb25wYi5SZXNpZ25SZXF1ZXN0GhwudjNlbGVjdGlvbnBiLlJlc2lnblJlc3BvbnNlQhNaEWV0Y2QvdjNlbGVjdGlvbnBiYgZwcm90bzM=',
  imports: [MVCC_PROTO, RPC_PROTO],
};

export const Election = {
  typeName: 'v3electionpb.Election',
  file: ELECTION_PROTO,
  methods: {
    campaign: {
      name: 'Campaign',
      request: CampaignRequest,
      response: CampaignResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    proclaim: {
      name: 'Proclaim',
      request: ProclaimRequest,
      response: ProclaimResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    leader: {
      name: 'Leader',
      request: LeaderRequest,
      response: LeaderResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    observe: {
      name: 'Observe',
      request: LeaderRequest,
      response: LeaderResponse,
      isRequestStream: false,
      isResponseStream: true,
    },
    resign: {
      name: 'Resign',
      request: ResignRequest,
      response: ResignResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
  },
} as const satisfies Service;
