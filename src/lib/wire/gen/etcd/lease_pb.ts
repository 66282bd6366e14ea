// Generated from proto/etcd/lease.proto by `npm run gen`: do not edit.

import { type MessageCodec, messageCodec } from '../../protobuf/message-codec.ts';
import type { MessageReader } from '../../protobuf/message-reader.ts';
import type { MessageWriter } from '../../protobuf/message-writer.ts';
import type { ProtoFile } from '../../protobuf/service.ts';

export interface Lease {
  ID: bigint;
  TTL: number;
}

export interface LeaseInit {
  readonly ID?: bigint | undefined;
  readonly TTL?: number | undefined;
}

export const Lease: MessageCodec<LeaseInit, Lease> = messageCodec('leasepb.Lease', {
  write: writeLease,
  read: readLease,
});

export function writeLease(writer: MessageWriter, message: LeaseInit): void {
  writer.int64(2, message.TTL);
  writer.bigInt64(1, message.ID);
}

export function readLease(
  reader: MessageReader,
  end: number,
  message: Lease = { ID: 0n, TTL: 0 },
): Lease {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.ID = reader.bigInt64();
        break;
      case 2:
        message.TTL = reader.int64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export const LEASE_PROTO: ProtoFile = {
  descriptor:
    'ChBldGNkL2xlYXNlLnByb3RvEgdsZWFzZXBiIi0KBUxlYXNlEhIKAklEGAEgASgDQgIwAVICSUQSEAoDVFRMGAIgASgDUgNUVExCDloMZXRjZC9sZWFzZXBiYgZwcm90bzM=',
  imports: [],
};
