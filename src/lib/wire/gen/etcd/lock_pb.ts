// Generated from proto/etcd/lock.proto by `npm run gen`: do not edit.

import { EMPTY } from '../../../kernel/bytes.ts';
import { type MessageCodec, messageCodec } from '../../protobuf/message-codec.ts';
import type { MessageReader } from '../../protobuf/message-reader.ts';
import type { MessageWriter } from '../../protobuf/message-writer.ts';
import type { ProtoFile, Service } from '../../protobuf/service.ts';
import {
  RPC_PROTO,
  type ResponseHeader,
  type ResponseHeaderInit,
  readResponseHeader,
  writeResponseHeader,
} from './rpc_pb.ts';

export interface LockRequest {
  name: Uint8Array;
  lease: bigint;
}

export interface LockRequestInit {
  readonly name?: Uint8Array | undefined;
  readonly lease?: bigint | undefined;
}

export const LockRequest: MessageCodec<LockRequestInit, LockRequest> = messageCodec(
  'v3lockpb.LockRequest',
  { write: writeLockRequest, read: readLockRequest },
);

export function writeLockRequest(writer: MessageWriter, message: LockRequestInit): void {
  writer.bigInt64(2, message.lease);
  writer.bytes(1, message.name);
}

export function readLockRequest(
  reader: MessageReader,
  end: number,
  message: LockRequest = { name: EMPTY, lease: 0n },
): LockRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.bytes();
        break;
      case 2:
        message.lease = reader.bigInt64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface LockResponse {
  header: ResponseHeader | undefined;
  key: Uint8Array;
}

export interface LockResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
  readonly key?: Uint8Array | undefined;
}

export const LockResponse: MessageCodec<LockResponseInit, LockResponse> = messageCodec(
  'v3lockpb.LockResponse',
  { write: writeLockResponse, read: readLockResponse },
);

export function writeLockResponse(writer: MessageWriter, message: LockResponseInit): void {
  writer.bytes(2, message.key);
  writer.message(1, message.header, writeResponseHeader);
}

export function readLockResponse(
  reader: MessageReader,
  end: number,
  message: LockResponse = { header: undefined, key: EMPTY },
): LockResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.header = readResponseHeader(reader, reader.end(), message.header);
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

export interface UnlockRequest {
  key: Uint8Array;
}

export interface UnlockRequestInit {
  readonly key?: Uint8Array | undefined;
}

export const UnlockRequest: MessageCodec<UnlockRequestInit, UnlockRequest> = messageCodec(
  'v3lockpb.UnlockRequest',
  { write: writeUnlockRequest, read: readUnlockRequest },
);

export function writeUnlockRequest(writer: MessageWriter, message: UnlockRequestInit): void {
  writer.bytes(1, message.key);
}

export function readUnlockRequest(
  reader: MessageReader,
  end: number,
  message: UnlockRequest = { key: EMPTY },
): UnlockRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.key = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface UnlockResponse {
  header: ResponseHeader | undefined;
}

export interface UnlockResponseInit {
  readonly header?: ResponseHeaderInit | undefined;
}

export const UnlockResponse: MessageCodec<UnlockResponseInit, UnlockResponse> = messageCodec(
  'v3lockpb.UnlockResponse',
  { write: writeUnlockResponse, read: readUnlockResponse },
);

export function writeUnlockResponse(writer: MessageWriter, message: UnlockResponseInit): void {
  writer.message(1, message.header, writeResponseHeader);
}

export function readUnlockResponse(
  reader: MessageReader,
  end: number,
  message: UnlockResponse = { header: undefined },
): UnlockResponse {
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

export const LOCK_PROTO: ProtoFile = {
  descriptor:
    'Cg9ldGNkL2xvY2sucHJvdG8SCHYzbG9ja3BiGg5ldGNkL3JwYy5wcm90byI7CgtMb2NrUmVxdWVzdBISCgRuYW1lGAEgASgMUgRuYW1lEhgKBWxlYXNlGAIgASgDQgIwAVIFbGVhc2UiVgoMTG9ja1Jlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEhAKA2tleRgCIAEoDFIDa2V5IiEKDVVubG9ja1JlcXVlc3QSEAoDa2V5GAEgASgMUgNrZXkiRgoOVW5sb2NrUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXIyegoETG9jaxI1CgRMb2NrEhUudjNsb2NrcGIuTG9ja1JlcXVlc3QaFi52M2xvY2twYi5Mb2NrUmVzcG9uc2USOwoGVW5sb2NrEhcudjNsb2NrcGIuVW5sb2NrUmVxdWVzdBoYLnYzbG9ja3BiLlVubG9ja1Jlc3BvbnNlQg9aDWV0Y2QvdjNsb2NrcGJiBnByb3RvMw==',
  imports: [RPC_PROTO],
};

export const Lock = {
  typeName: 'v3lockpb.Lock',
  file: LOCK_PROTO,
  methods: {
    lock: {
      name: 'Lock',
      request: LockRequest,
      response: LockResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
    unlock: {
      name: 'Unlock',
      request: UnlockRequest,
      response: UnlockResponse,
      isRequestStream: false,
      isResponseStream: false,
    },
  },
} as const satisfies Service;
