// Generated from proto/etcd/mvcc.proto by `npm run gen`: do not edit.

import { EMPTY } from '../../../kernel/bytes.ts';
import { type MessageCodec, type UnknownEnum, messageCodec } from '../../protobuf/message-codec.ts';
import type { MessageReader } from '../../protobuf/message-reader.ts';
import type { MessageWriter } from '../../protobuf/message-writer.ts';
import type { ProtoFile } from '../../protobuf/service.ts';

export const Event_EventType = { PUT: 0, DELETE: 1 } as const;
export type Event_EventType = (typeof Event_EventType)[keyof typeof Event_EventType] | UnknownEnum;

export interface KeyValue {
  key: Uint8Array;
  createRevision: number;
  modRevision: number;
  /** The number of puts since the key was created. */
  version: number;
  value: Uint8Array;
  lease: bigint;
}

export interface KeyValueInit {
  readonly key?: Uint8Array | undefined;
  readonly createRevision?: number | undefined;
  readonly modRevision?: number | undefined;
  readonly version?: number | undefined;
  readonly value?: Uint8Array | undefined;
  readonly lease?: bigint | undefined;
}

export const KeyValue: MessageCodec<KeyValueInit, KeyValue> = messageCodec('mvccpb.KeyValue', {
  write: writeKeyValue,
  read: readKeyValue,
});

export function writeKeyValue(writer: MessageWriter, message: KeyValueInit): void {
  writer.bigInt64(6, message.lease);
  writer.bytes(5, message.value);
  writer.int64(4, message.version);
  writer.int64(3, message.modRevision);
  writer.int64(2, message.createRevision);
  writer.bytes(1, message.key);
}

export function readKeyValue(
  reader: MessageReader,
  end: number,
  message: KeyValue = {
    key: EMPTY,
    createRevision: 0,
    modRevision: 0,
    version: 0,
    value: EMPTY,
    lease: 0n,
  },
): KeyValue {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.key = reader.bytes();
        break;
      case 2:
        message.createRevision = reader.int64();
        break;
      case 3:
        message.modRevision = reader.int64();
        break;
      case 4:
        message.version = reader.int64();
        break;
      case 5:
        message.value = reader.bytes();
        break;
      case 6:
        message.lease = reader.bigInt64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface Event {
  type: Event_EventType;
  kv: KeyValue | undefined;
  prevKv: KeyValue | undefined;
}

export interface EventInit {
  readonly type?: Event_EventType | undefined;
  readonly kv?: KeyValueInit | undefined;
  readonly prevKv?: KeyValueInit | undefined;
}

export const Event: MessageCodec<EventInit, Event> = messageCodec('mvccpb.Event', {
  write: writeEvent,
  read: readEvent,
});

export function writeEvent(writer: MessageWriter, message: EventInit): void {
  writer.message(3, message.prevKv, writeKeyValue);
  writer.message(2, message.kv, writeKeyValue);
  writer.uint32(1, message.type);
}

export function readEvent(
  reader: MessageReader,
  end: number,
  message: Event = { type: 0, kv: undefined, prevKv: undefined },
): Event {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.type = reader.uint32() as Event_EventType;
        break;
      case 2:
        message.kv = readKeyValue(reader, reader.end(), message.kv);
        break;
      case 3:
        message.prevKv = readKeyValue(reader, reader.end(), message.prevKv);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export const MVCC_PROTO: ProtoFile = {
  descriptor:
    'Cg9ldGNkL212Y2MucHJvdG8SBm12Y2NwYiKyAQoIS2V5VmFsdWUSEAoDa2V5GAEgASgMUgNrZXkSJwoPY3JlYXRlX3JldmlzaW9uGAIgASgDUg5jcmVhdGVSZXZpc2lvbhIhCgxtb2RfcmV2aXNpb24YAyABKANSC21vZFJldmlzaW9uEhgKB3ZlcnNpb24YBCABKANSB3ZlcnNpb24SFAoFdmFsdWUYBSABKAxSBXZhbHVlEhgKBWxlYXNlGAYgASgDQgIwAVIFbGVhc2UiowEKBUV2ZW50EisKBHR5cGUYASABKA4yFy5tdmNjcGIuRXZlbnQuRXZlbnRUeXBlUgR0eXBlEiAKAmt2GAIgASgLMhAubXZjY3BiLktleVZhbHVlUgJrdhIpCgdwcmV2X2t2GAMgASgLMhAubXZjY3BiLktleVZhbHVlUgZwcmV2S3YiIAoJRXZlbnRUeXBlEgcKA1BVVBAAEgoKBkRFTEVURRABQg1aC2V0Y2QvbXZjY3BiYgZwcm90bzM=',
  imports: [],
};
