// Generated from proto/matrixkv/v1/catalog.proto by `npm run gen`: do not edit.

import { type MessageCodec, messageCodec } from '../../../protobuf/message-codec.ts';
import type { MessageReader } from '../../../protobuf/message-reader.ts';
import type { MessageWriter } from '../../../protobuf/message-writer.ts';
import type { ProtoFile } from '../../../protobuf/service.ts';
import { SHARD_PROTO, type Shard, type ShardInit, readShard, writeShard } from './shard_pb.ts';

export interface ListKeyspacesRequest {}

export interface ListKeyspacesRequestInit {}

export const ListKeyspacesRequest: MessageCodec<ListKeyspacesRequestInit, ListKeyspacesRequest> =
  messageCodec('matrixkv.v1.ListKeyspacesRequest', {
    write: writeListKeyspacesRequest,
    read: readListKeyspacesRequest,
  });

export function writeListKeyspacesRequest(): void {}

export function readListKeyspacesRequest(
  reader: MessageReader,
  end: number,
  message: ListKeyspacesRequest = {},
): ListKeyspacesRequest {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface ListKeyspacesResponse {
  /** In the order of their names. A shard may be vacant. */ keyspaces: CatalogEntry[];
}

export interface ListKeyspacesResponseInit {
  readonly keyspaces?: readonly CatalogEntryInit[] | undefined;
}

export const ListKeyspacesResponse: MessageCodec<ListKeyspacesResponseInit, ListKeyspacesResponse> =
  messageCodec('matrixkv.v1.ListKeyspacesResponse', {
    write: writeListKeyspacesResponse,
    read: readListKeyspacesResponse,
  });

export function writeListKeyspacesResponse(
  writer: MessageWriter,
  message: ListKeyspacesResponseInit,
): void {
  writer.messages(1, message.keyspaces, writeCatalogEntry);
}

export function readListKeyspacesResponse(
  reader: MessageReader,
  end: number,
  message: ListKeyspacesResponse = { keyspaces: [] },
): ListKeyspacesResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.keyspaces.push(readCatalogEntry(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface CatalogEntry {
  name: string;
  shardId: number;
}

export interface CatalogEntryInit {
  readonly name?: string | undefined;
  readonly shardId?: number | undefined;
}

export const CatalogEntry: MessageCodec<CatalogEntryInit, CatalogEntry> = messageCodec(
  'matrixkv.v1.CatalogEntry',
  { write: writeCatalogEntry, read: readCatalogEntry },
);

export function writeCatalogEntry(writer: MessageWriter, message: CatalogEntryInit): void {
  writer.uint64(2, message.shardId);
  writer.string(1, message.name);
}

export function readCatalogEntry(
  reader: MessageReader,
  end: number,
  message: CatalogEntry = { name: '', shardId: 0 },
): CatalogEntry {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        message.shardId = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Finds the shard of a keyspace, or creates it. */
export interface PlaceKeyspaceRequest {
  name: string;
  /** The caller cannot reach these stores, which Prophet may not have noticed yet. */
  lostStoreIds: number[];
}

export interface PlaceKeyspaceRequestInit {
  readonly name?: string | undefined;
  readonly lostStoreIds?: readonly number[] | undefined;
}

export const PlaceKeyspaceRequest: MessageCodec<PlaceKeyspaceRequestInit, PlaceKeyspaceRequest> =
  messageCodec('matrixkv.v1.PlaceKeyspaceRequest', {
    write: writePlaceKeyspaceRequest,
    read: readPlaceKeyspaceRequest,
  });

export function writePlaceKeyspaceRequest(
  writer: MessageWriter,
  message: PlaceKeyspaceRequestInit,
): void {
  writer.uint64s(2, message.lostStoreIds);
  writer.string(1, message.name);
}

export function readPlaceKeyspaceRequest(
  reader: MessageReader,
  end: number,
  message: PlaceKeyspaceRequest = { name: '', lostStoreIds: [] },
): PlaceKeyspaceRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        reader.uint64s(message.lostStoreIds);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface PlaceKeyspaceResponse {
  /** A shard that must be split first still belongs to another keyspace, or to native keys. */
  shard: Shard | undefined;
}

export interface PlaceKeyspaceResponseInit {
  readonly shard?: ShardInit | undefined;
}

export const PlaceKeyspaceResponse: MessageCodec<PlaceKeyspaceResponseInit, PlaceKeyspaceResponse> =
  messageCodec('matrixkv.v1.PlaceKeyspaceResponse', {
    write: writePlaceKeyspaceResponse,
    read: readPlaceKeyspaceResponse,
  });

export function writePlaceKeyspaceResponse(
  writer: MessageWriter,
  message: PlaceKeyspaceResponseInit,
): void {
  writer.message(1, message.shard, writeShard);
}

export function readPlaceKeyspaceResponse(
  reader: MessageReader,
  end: number,
  message: PlaceKeyspaceResponse = { shard: undefined },
): PlaceKeyspaceResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shard = readShard(reader, reader.end(), message.shard);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface LastRevisionRequest {
  name: string;
}

export interface LastRevisionRequestInit {
  readonly name?: string | undefined;
}

export const LastRevisionRequest: MessageCodec<LastRevisionRequestInit, LastRevisionRequest> =
  messageCodec('matrixkv.v1.LastRevisionRequest', {
    write: writeLastRevisionRequest,
    read: readLastRevisionRequest,
  });

export function writeLastRevisionRequest(
  writer: MessageWriter,
  message: LastRevisionRequestInit,
): void {
  writer.string(1, message.name);
}

export function readLastRevisionRequest(
  reader: MessageReader,
  end: number,
  message: LastRevisionRequest = { name: '' },
): LastRevisionRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface LastRevisionResponse {
  /** No dropped shard of the name has got further. 0 if there was none. */ revision: number;
  /** The current revision of the access policy. */
  policyRevision: number;
}

export interface LastRevisionResponseInit {
  readonly revision?: number | undefined;
  readonly policyRevision?: number | undefined;
}

export const LastRevisionResponse: MessageCodec<LastRevisionResponseInit, LastRevisionResponse> =
  messageCodec('matrixkv.v1.LastRevisionResponse', {
    write: writeLastRevisionResponse,
    read: readLastRevisionResponse,
  });

export function writeLastRevisionResponse(
  writer: MessageWriter,
  message: LastRevisionResponseInit,
): void {
  writer.uint64(2, message.policyRevision);
  writer.uint64(1, message.revision);
}

export function readLastRevisionResponse(
  reader: MessageReader,
  end: number,
  message: LastRevisionResponse = { revision: 0, policyRevision: 0 },
): LastRevisionResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.revision = reader.uint64();
        break;
      case 2:
        message.policyRevision = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Drops the shard of a keyspace that has lost its quorum. */
export interface GiveUpKeyspaceRequest {
  name: string;
  /** A retry must not drop a later shard of the name. */
  shardId: number;
  /** The revision that the caller's clock gives. */
  revisionFloor: number;
}

export interface GiveUpKeyspaceRequestInit {
  readonly name?: string | undefined;
  readonly shardId?: number | undefined;
  readonly revisionFloor?: number | undefined;
}

export const GiveUpKeyspaceRequest: MessageCodec<GiveUpKeyspaceRequestInit, GiveUpKeyspaceRequest> =
  messageCodec('matrixkv.v1.GiveUpKeyspaceRequest', {
    write: writeGiveUpKeyspaceRequest,
    read: readGiveUpKeyspaceRequest,
  });

export function writeGiveUpKeyspaceRequest(
  writer: MessageWriter,
  message: GiveUpKeyspaceRequestInit,
): void {
  writer.uint64(3, message.revisionFloor);
  writer.uint64(2, message.shardId);
  writer.string(1, message.name);
}

export function readGiveUpKeyspaceRequest(
  reader: MessageReader,
  end: number,
  message: GiveUpKeyspaceRequest = { name: '', shardId: 0, revisionFloor: 0 },
): GiveUpKeyspaceRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        message.shardId = reader.uint64();
        break;
      case 3:
        message.revisionFloor = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface GiveUpKeyspaceResponse {}

export interface GiveUpKeyspaceResponseInit {}

export const GiveUpKeyspaceResponse: MessageCodec<
  GiveUpKeyspaceResponseInit,
  GiveUpKeyspaceResponse
> = messageCodec('matrixkv.v1.GiveUpKeyspaceResponse', {
  write: writeGiveUpKeyspaceResponse,
  read: readGiveUpKeyspaceResponse,
});

export function writeGiveUpKeyspaceResponse(): void {}

export function readGiveUpKeyspaceResponse(
  reader: MessageReader,
  end: number,
  message: GiveUpKeyspaceResponse = {},
): GiveUpKeyspaceResponse {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

/** A store's replicas above the native keys. */
export interface ReportKeyspacesRequest {
  replicas: KeyspaceReplica[];
}

export interface ReportKeyspacesRequestInit {
  readonly replicas?: readonly KeyspaceReplicaInit[] | undefined;
}

export const ReportKeyspacesRequest: MessageCodec<
  ReportKeyspacesRequestInit,
  ReportKeyspacesRequest
> = messageCodec('matrixkv.v1.ReportKeyspacesRequest', {
  write: writeReportKeyspacesRequest,
  read: readReportKeyspacesRequest,
});

export function writeReportKeyspacesRequest(
  writer: MessageWriter,
  message: ReportKeyspacesRequestInit,
): void {
  writer.messages(1, message.replicas, writeKeyspaceReplica);
}

export function readReportKeyspacesRequest(
  reader: MessageReader,
  end: number,
  message: ReportKeyspacesRequest = { replicas: [] },
): ReportKeyspacesRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.replicas.push(readKeyspaceReplica(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface KeyspaceReplica {
  shardId: number;
  generation: number;
  revision: number;
  hasLeader: boolean;
  isRetired: boolean;
}

export interface KeyspaceReplicaInit {
  readonly shardId?: number | undefined;
  readonly generation?: number | undefined;
  readonly revision?: number | undefined;
  readonly hasLeader?: boolean | undefined;
  readonly isRetired?: boolean | undefined;
}

export const KeyspaceReplica: MessageCodec<KeyspaceReplicaInit, KeyspaceReplica> = messageCodec(
  'matrixkv.v1.KeyspaceReplica',
  { write: writeKeyspaceReplica, read: readKeyspaceReplica },
);

export function writeKeyspaceReplica(writer: MessageWriter, message: KeyspaceReplicaInit): void {
  writer.bool(5, message.isRetired);
  writer.bool(4, message.hasLeader);
  writer.uint64(3, message.revision);
  writer.uint64(2, message.generation);
  writer.uint64(1, message.shardId);
}

export function readKeyspaceReplica(
  reader: MessageReader,
  end: number,
  message: KeyspaceReplica = {
    shardId: 0,
    generation: 0,
    revision: 0,
    hasLeader: false,
    isRetired: false,
  },
): KeyspaceReplica {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shardId = reader.uint64();
        break;
      case 2:
        message.generation = reader.uint64();
        break;
      case 3:
        message.revision = reader.uint64();
        break;
      case 4:
        message.hasLeader = reader.bool();
        break;
      case 5:
        message.isRetired = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ReportKeyspacesResponse {
  /** The store must delete these replicas. */ droppedIds: number[];
  /** These shards may release the keys of other names, if they still have the reported generation. */
  narrowingIds: number[];
}

export interface ReportKeyspacesResponseInit {
  readonly droppedIds?: readonly number[] | undefined;
  readonly narrowingIds?: readonly number[] | undefined;
}

export const ReportKeyspacesResponse: MessageCodec<
  ReportKeyspacesResponseInit,
  ReportKeyspacesResponse
> = messageCodec('matrixkv.v1.ReportKeyspacesResponse', {
  write: writeReportKeyspacesResponse,
  read: readReportKeyspacesResponse,
});

export function writeReportKeyspacesResponse(
  writer: MessageWriter,
  message: ReportKeyspacesResponseInit,
): void {
  writer.uint64s(2, message.narrowingIds);
  writer.uint64s(1, message.droppedIds);
}

export function readReportKeyspacesResponse(
  reader: MessageReader,
  end: number,
  message: ReportKeyspacesResponse = { droppedIds: [], narrowingIds: [] },
): ReportKeyspacesResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        reader.uint64s(message.droppedIds);
        break;
      case 2:
        reader.uint64s(message.narrowingIds);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Creates a replica of a new shard before the store's next heartbeat would. */
export interface CreateReplicaRequest {
  shard: Shard | undefined;
}

export interface CreateReplicaRequestInit {
  readonly shard?: ShardInit | undefined;
}

export const CreateReplicaRequest: MessageCodec<CreateReplicaRequestInit, CreateReplicaRequest> =
  messageCodec('matrixkv.v1.CreateReplicaRequest', {
    write: writeCreateReplicaRequest,
    read: readCreateReplicaRequest,
  });

export function writeCreateReplicaRequest(
  writer: MessageWriter,
  message: CreateReplicaRequestInit,
): void {
  writer.message(1, message.shard, writeShard);
}

export function readCreateReplicaRequest(
  reader: MessageReader,
  end: number,
  message: CreateReplicaRequest = { shard: undefined },
): CreateReplicaRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shard = readShard(reader, reader.end(), message.shard);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface CreateReplicaResponse {}

export interface CreateReplicaResponseInit {}

export const CreateReplicaResponse: MessageCodec<CreateReplicaResponseInit, CreateReplicaResponse> =
  messageCodec('matrixkv.v1.CreateReplicaResponse', {
    write: writeCreateReplicaResponse,
    read: readCreateReplicaResponse,
  });

export function writeCreateReplicaResponse(): void {}

export function readCreateReplicaResponse(
  reader: MessageReader,
  end: number,
  message: CreateReplicaResponse = {},
): CreateReplicaResponse {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

/** Asks a store how long its replica of a keyspace may still serve. */
export interface ServingLeaseRequest {
  shardId: number;
}

export interface ServingLeaseRequestInit {
  readonly shardId?: number | undefined;
}

export const ServingLeaseRequest: MessageCodec<ServingLeaseRequestInit, ServingLeaseRequest> =
  messageCodec('matrixkv.v1.ServingLeaseRequest', {
    write: writeServingLeaseRequest,
    read: readServingLeaseRequest,
  });

export function writeServingLeaseRequest(
  writer: MessageWriter,
  message: ServingLeaseRequestInit,
): void {
  writer.uint64(1, message.shardId);
}

export function readServingLeaseRequest(
  reader: MessageReader,
  end: number,
  message: ServingLeaseRequest = { shardId: 0 },
): ServingLeaseRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shardId = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ServingLeaseResponse {
  leftMs: number;
}

export interface ServingLeaseResponseInit {
  readonly leftMs?: number | undefined;
}

export const ServingLeaseResponse: MessageCodec<ServingLeaseResponseInit, ServingLeaseResponse> =
  messageCodec('matrixkv.v1.ServingLeaseResponse', {
    write: writeServingLeaseResponse,
    read: readServingLeaseResponse,
  });

export function writeServingLeaseResponse(
  writer: MessageWriter,
  message: ServingLeaseResponseInit,
): void {
  writer.uint32(1, message.leftMs);
}

export function readServingLeaseResponse(
  reader: MessageReader,
  end: number,
  message: ServingLeaseResponse = { leftMs: 0 },
): ServingLeaseResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.leftMs = reader.uint32();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export const CATALOG_PROTO: ProtoFile = {
  descriptor:
    'ChltYXRyaXhrdi92MS9jYXRhbG9nLnByb3RvEgttYXRyaXhrdi52MRoXbWF0cml4a3YvdjEvc2hhcmQucHJvdG8iFgoUTGlzdEtleXNwYWNlc1JlcXVlc3QiUAoVTGlzdEtleXNwYWNlc1Jlc3BvbnNlEjcKCWtleXNwYWNlcxgBIAMoCzIZLm1hdHJpeGt2LnYxLkNhdGFsb2dFbnRyeVIJa2V5c3BhY2VzIj0KDENhdGFsb2dFbnRyeRISCgRuYW1lGAEgASgJUgRuYW1lEhkKCHNoYXJkX2lkGAIgASgEUgdzaGFyZElkIlAKFFBsYWNlS2V5c3BhY2VSZXF1ZXN0EhIKBG5hbWUYASABKAlSBG5hbWUSJAoObG9zdF9zdG9yZV9pZHMYAiADKARSDGxvc3RTdG9yZUlkcyJBChVQbGFjZUtleXNwYWNlUmVzcG9uc2USKAoFc2hhcmQYASABKAsyEi5tYXRyaXhrdi52MS5TaGFyZFIFc2hhcmQiKQoTTGFzdFJldmlzaW9uUmVxdWVzdBISCgRuYW1lGAEgASgJUgRuYW1lIlsKFExhc3RSZXZpc2lvblJlc3BvbnNlEhoKCHJldmlzaW9uGAEgASgEUghyZXZpc2lvbhInCg9wb2xpY3lfcmV2aXNpb24YAiABKARSDnBvbGljeVJldmlzaW9uIm0KFUdpdmVVcEtleXNwYWNlUmVxdWVzdBISCgRuYW1lGAEgASgJUgRuYW1lEhkKCHNoYXJkX2lkGAIgASgEUgdzaGFyZElkEiUKDnJldmlzaW9uX2Zsb29yGAMgASgEUg1yZXZpc2lvbkZsb29yIhgKFkdpdmVVcEtleXNwYWNlUmVzcG9uc2UiUgoWUmVwb3J0S2V5c3BhY2VzUmVxdWVzdBI4CghyZXBsaWNhcxgBIAMoCzIcLm1hdHJpeGt2LnYxLktleXNwYWNlUmVwbGljYVIIcmVwbGljYXMipgEKD0tleXNwYWNlUmVwbGljYRIZCghzaGFyZF9pZBgBIAEoBFIHc2hhcmRJZBIeCgpnZW5lcmF0aW9uGAIgASgEUgpnZW5lcmF0aW9uEhoKCHJldmlzaW9uGAMgASgEUghyZXZpc2lvbhIdCgpoYXNfbGVhZGVyGAQgASgIUgloYXNMZWFkZXISHQoKaXNfcmV0aXJlZBgFIAEoCFIJaXNSZXRpcmVkIl8KF1JlcG9ydEtleXNwYWNlc1Jlc3BvbnNlEh8KC2Ryb3BwZWRfaWRzGAEgAygEUgpkcm9wcGVkSWRzEiMKDW5hcnJvd2luZ19pZHMYAiADKARSDG5hcnJvd2luZ0lkcyJAChRDcmVhdGVSZXBsaWNhUmVxdWVzdBIoCgVzaGFyZBgBIAEoCzISLm1hdHJpeGt2LnYxLlNoYXJkUgVzaGFyZCIXChVDcmVhdGVSZXBsaWNhUmVzcG9uc2UiMAoTU2VydmluZ0xlYXNlUmVxdWVzdBIZCghzaGFyZF9pZBgBIAEoBFIHc2hhcmRJZCIvChRTZXJ2aW5nTGVhc2VSZXNwb25zZRIXCgdsZWZ0X21zGAEgASgNUgZsZWZ0TXNCGFoWbWF0cml4a3YvdjE7bWF0cml4a3Z2MWIGcHJvdG8z',
  imports: [SHARD_PROTO],
};
