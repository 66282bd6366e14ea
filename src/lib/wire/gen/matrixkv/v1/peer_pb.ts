// Generated from proto/matrixkv/v1/peer.proto by `npm run gen`: do not edit.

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
  BACKUP_PROTO,
  type BackupRequest,
  type BackupRequestInit,
  type BackupResponse,
  type BackupResponseInit,
  readBackupRequest,
  readBackupResponse,
  writeBackupRequest,
  writeBackupResponse,
} from './backup_pb.ts';
import {
  CATALOG_PROTO,
  type CreateReplicaRequest,
  type CreateReplicaRequestInit,
  type CreateReplicaResponse,
  type CreateReplicaResponseInit,
  type GiveUpKeyspaceRequest,
  type GiveUpKeyspaceRequestInit,
  type GiveUpKeyspaceResponse,
  type GiveUpKeyspaceResponseInit,
  type LastRevisionRequest,
  type LastRevisionRequestInit,
  type LastRevisionResponse,
  type LastRevisionResponseInit,
  type ListKeyspacesRequest,
  type ListKeyspacesRequestInit,
  type ListKeyspacesResponse,
  type ListKeyspacesResponseInit,
  type PlaceKeyspaceRequest,
  type PlaceKeyspaceRequestInit,
  type PlaceKeyspaceResponse,
  type PlaceKeyspaceResponseInit,
  type ReportKeyspacesRequest,
  type ReportKeyspacesRequestInit,
  type ReportKeyspacesResponse,
  type ReportKeyspacesResponseInit,
  type ServingLeaseRequest,
  type ServingLeaseRequestInit,
  type ServingLeaseResponse,
  type ServingLeaseResponseInit,
  readCreateReplicaRequest,
  readCreateReplicaResponse,
  readGiveUpKeyspaceRequest,
  readGiveUpKeyspaceResponse,
  readLastRevisionRequest,
  readLastRevisionResponse,
  readListKeyspacesRequest,
  readListKeyspacesResponse,
  readPlaceKeyspaceRequest,
  readPlaceKeyspaceResponse,
  readReportKeyspacesRequest,
  readReportKeyspacesResponse,
  readServingLeaseRequest,
  readServingLeaseResponse,
  writeCreateReplicaRequest,
  writeCreateReplicaResponse,
  writeGiveUpKeyspaceRequest,
  writeGiveUpKeyspaceResponse,
  writeLastRevisionRequest,
  writeLastRevisionResponse,
  writeListKeyspacesRequest,
  writeListKeyspacesResponse,
  writePlaceKeyspaceRequest,
  writePlaceKeyspaceResponse,
  writeReportKeyspacesRequest,
  writeReportKeyspacesResponse,
  writeServingLeaseRequest,
  writeServingLeaseResponse,
} from './catalog_pb.ts';
import {
  type EtcdPortsRequest,
  type EtcdPortsRequestInit,
  type EtcdPortsResponse,
  type EtcdPortsResponseInit,
  KEYSPACE_PROTO,
  type KeyspaceRequest,
  type KeyspaceRequestInit,
  type KeyspaceResponse,
  type KeyspaceResponseInit,
  readEtcdPortsRequest,
  readEtcdPortsResponse,
  readKeyspaceRequest,
  readKeyspaceResponse,
  writeEtcdPortsRequest,
  writeEtcdPortsResponse,
  writeKeyspaceRequest,
  writeKeyspaceResponse,
} from './keyspace_pb.ts';
import {
  type BatchRequest,
  type BatchRequestInit,
  type BatchResponse,
  type BatchResponseInit,
  type CountRequest,
  type CountRequestInit,
  type CountResponse,
  type CountResponseInit,
  type DeleteRequest,
  type DeleteRequestInit,
  type DeleteResponse,
  type DeleteResponseInit,
  type GetRequest,
  type GetRequestInit,
  type GetResponse,
  type GetResponseInit,
  KV_PROTO,
  type PutRequest,
  type PutRequestInit,
  type PutResponse,
  type PutResponseInit,
  type ScanRequest,
  type ScanRequestInit,
  type ScanResponse,
  type ScanResponseInit,
  type WatchEvent,
  type WatchEventInit,
  readBatchRequest,
  readBatchResponse,
  readCountRequest,
  readCountResponse,
  readDeleteRequest,
  readDeleteResponse,
  readGetRequest,
  readGetResponse,
  readPutRequest,
  readPutResponse,
  readScanRequest,
  readScanResponse,
  readWatchEvent,
  writeBatchRequest,
  writeBatchResponse,
  writeCountRequest,
  writeCountResponse,
  writeDeleteRequest,
  writeDeleteResponse,
  writeGetRequest,
  writeGetResponse,
  writePutRequest,
  writePutResponse,
  writeScanRequest,
  writeScanResponse,
  writeWatchEvent,
} from './kv_pb.ts';
import {
  type CollectRequest,
  type CollectRequestInit,
  type CollectResponse,
  type CollectResponseInit,
  type ConfirmMarkRequest,
  type ConfirmMarkRequestInit,
  type PinRequest,
  type PinRequestInit,
  READS_PROTO,
  type ReleaseHoldsRequest,
  type ReleaseHoldsRequestInit,
  readCollectRequest,
  readCollectResponse,
  readConfirmMarkRequest,
  readPinRequest,
  readReleaseHoldsRequest,
  writeCollectRequest,
  writeCollectResponse,
  writeConfirmMarkRequest,
  writePinRequest,
  writeReleaseHoldsRequest,
} from './reads_pb.ts';
import {
  type Epoch,
  type EpochInit,
  type Error,
  type ErrorInit,
  type Leader,
  type LeaderInit,
  SHARD_PROTO,
  type Session,
  type SessionInit,
  type Shard,
  type ShardInit,
  readEpoch,
  readError,
  readLeader,
  readSession,
  readShard,
  writeEpoch,
  writeError,
  writeLeader,
  writeSession,
  writeShard,
} from './shard_pb.ts';

/** The disk usage level, as determined by the store itself. */
export const DiskLevel = {
  UNSPECIFIED: 0,
  ROOMY: 1,
  /** The store receives no new replicas. */
  CROWDED: 2,
  /** The store rejects new data and accepts only deletes. */
  FULL: 3,
  /** The store has stopped writing. */
  EXHAUSTED: 4,
} as const;
export type DiskLevel = (typeof DiskLevel)[keyof typeof DiskLevel] | UnknownEnum;

export const ReplicaHashResponse_State = {
  UNSPECIFIED: 0,
  /**
   * The entry is not applied yet, or the hash was never computed, was evicted, or was skipped for
   * lack of capacity.
   */
  UNKNOWN: 1,
  PENDING: 2,
  DONE: 3,
} as const;
export type ReplicaHashResponse_State =
  (typeof ReplicaHashResponse_State)[keyof typeof ReplicaHashResponse_State] | UnknownEnum;

export interface PeerRequest {
  request:
    | { case: 'shard'; value: ShardRequest }
    | { case: 'registerStore'; value: RegisterStoreRequest }
    | { case: 'storeHeartbeat'; value: StoreHeartbeatRequest }
    | { case: 'allocateIds'; value: AllocateIdsRequest }
    | { case: 'routes'; value: RoutesRequest }
    | { case: 'stores'; value: StoresRequest }
    | { case: 'cluster'; value: ClusterRequest }
    | { case: 'drain'; value: DrainRequest }
    | { case: 'probeMember'; value: ProbeMemberRequest }
    | { case: 'transferLeader'; value: TransferLeaderRequest }
    | { case: 'probeReplica'; value: ProbeReplicaRequest }
    | { case: 'replicaHash'; value: ReplicaHashRequest }
    | { case: 'safety'; value: SafetyRequest }
    | { case: 'changeMember'; value: ChangeMemberRequest }
    | { case: 'events'; value: EventsRequest }
    | { case: 'stats'; value: StatsRequest }
    | { case: 'readPolicy'; value: ReadPolicyRequest }
    | { case: 'preparePolicyChange'; value: PreparePolicyChangeRequest }
    | { case: 'changePolicy'; value: ChangePolicyRequest }
    | { case: 'authStatus'; value: AuthStatusRequest }
    | { case: 'confirmTerms'; value: ConfirmTermsRequest }
    | { case: 'pin'; value: PinRequest }
    | { case: 'readIndex'; value: ReadIndexRequest }
    | { case: 'etcdPorts'; value: EtcdPortsRequest }
    | { case: 'backup'; value: BackupRequest }
    | { case: 'listKeyspaces'; value: ListKeyspacesRequest }
    | { case: 'placeKeyspace'; value: PlaceKeyspaceRequest }
    | { case: 'lastRevision'; value: LastRevisionRequest }
    | { case: 'giveUpKeyspace'; value: GiveUpKeyspaceRequest }
    | { case: 'reportKeyspaces'; value: ReportKeyspacesRequest }
    | { case: 'createReplica'; value: CreateReplicaRequest }
    | { case: 'servingLease'; value: ServingLeaseRequest }
    | { case: undefined; value?: undefined };
}

export interface PeerRequestInit {
  readonly request?:
    | { readonly case: 'shard'; readonly value: ShardRequestInit }
    | { readonly case: 'registerStore'; readonly value: RegisterStoreRequestInit }
    | { readonly case: 'storeHeartbeat'; readonly value: StoreHeartbeatRequestInit }
    | { readonly case: 'allocateIds'; readonly value: AllocateIdsRequestInit }
    | { readonly case: 'routes'; readonly value: RoutesRequestInit }
    | { readonly case: 'stores'; readonly value: StoresRequestInit }
    | { readonly case: 'cluster'; readonly value: ClusterRequestInit }
    | { readonly case: 'drain'; readonly value: DrainRequestInit }
    | { readonly case: 'probeMember'; readonly value: ProbeMemberRequestInit }
    | { readonly case: 'transferLeader'; readonly value: TransferLeaderRequestInit }
    | { readonly case: 'probeReplica'; readonly value: ProbeReplicaRequestInit }
    | { readonly case: 'replicaHash'; readonly value: ReplicaHashRequestInit }
    | { readonly case: 'safety'; readonly value: SafetyRequestInit }
    | { readonly case: 'changeMember'; readonly value: ChangeMemberRequestInit }
    | { readonly case: 'events'; readonly value: EventsRequestInit }
    | { readonly case: 'stats'; readonly value: StatsRequestInit }
    | { readonly case: 'readPolicy'; readonly value: ReadPolicyRequestInit }
    | { readonly case: 'preparePolicyChange'; readonly value: PreparePolicyChangeRequestInit }
    | { readonly case: 'changePolicy'; readonly value: ChangePolicyRequestInit }
    | { readonly case: 'authStatus'; readonly value: AuthStatusRequestInit }
    | { readonly case: 'confirmTerms'; readonly value: ConfirmTermsRequestInit }
    | { readonly case: 'pin'; readonly value: PinRequestInit }
    | { readonly case: 'readIndex'; readonly value: ReadIndexRequestInit }
    | { readonly case: 'etcdPorts'; readonly value: EtcdPortsRequestInit }
    | { readonly case: 'backup'; readonly value: BackupRequestInit }
    | { readonly case: 'listKeyspaces'; readonly value: ListKeyspacesRequestInit }
    | { readonly case: 'placeKeyspace'; readonly value: PlaceKeyspaceRequestInit }
    | { readonly case: 'lastRevision'; readonly value: LastRevisionRequestInit }
    | { readonly case: 'giveUpKeyspace'; readonly value: GiveUpKeyspaceRequestInit }
    | { readonly case: 'reportKeyspaces'; readonly value: ReportKeyspacesRequestInit }
    | { readonly case: 'createReplica'; readonly value: CreateReplicaRequestInit }
    | { readonly case: 'servingLease'; readonly value: ServingLeaseRequestInit }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
}

export const PeerRequest: MessageCodec<PeerRequestInit, PeerRequest> = messageCodec(
  'matrixkv.v1.PeerRequest',
  { write: writePeerRequest, read: readPeerRequest },
);

export function writePeerRequest(writer: MessageWriter, message: PeerRequestInit): void {
  switch (message.request?.case) {
    case 'shard':
      writer.message(1, message.request.value, writeShardRequest);
      break;
    case 'registerStore':
      writer.message(2, message.request.value, writeRegisterStoreRequest);
      break;
    case 'storeHeartbeat':
      writer.message(3, message.request.value, writeStoreHeartbeatRequest);
      break;
    case 'allocateIds':
      writer.message(4, message.request.value, writeAllocateIdsRequest);
      break;
    case 'routes':
      writer.message(5, message.request.value, writeRoutesRequest);
      break;
    case 'stores':
      writer.message(6, message.request.value, writeStoresRequest);
      break;
    case 'cluster':
      writer.message(7, message.request.value, writeClusterRequest);
      break;
    case 'drain':
      writer.message(8, message.request.value, writeDrainRequest);
      break;
    case 'probeMember':
      writer.message(9, message.request.value, writeProbeMemberRequest);
      break;
    case 'transferLeader':
      writer.message(10, message.request.value, writeTransferLeaderRequest);
      break;
    case 'probeReplica':
      writer.message(11, message.request.value, writeProbeReplicaRequest);
      break;
    case 'replicaHash':
      writer.message(12, message.request.value, writeReplicaHashRequest);
      break;
    case 'safety':
      writer.message(13, message.request.value, writeSafetyRequest);
      break;
    case 'changeMember':
      writer.message(14, message.request.value, writeChangeMemberRequest);
      break;
    case 'events':
      writer.message(16, message.request.value, writeEventsRequest);
      break;
    case 'stats':
      writer.message(17, message.request.value, writeStatsRequest);
      break;
    case 'readPolicy':
      writer.message(18, message.request.value, writeReadPolicyRequest);
      break;
    case 'preparePolicyChange':
      writer.message(19, message.request.value, writePreparePolicyChangeRequest);
      break;
    case 'changePolicy':
      writer.message(20, message.request.value, writeChangePolicyRequest);
      break;
    case 'authStatus':
      writer.message(21, message.request.value, writeAuthStatusRequest);
      break;
    case 'confirmTerms':
      writer.message(22, message.request.value, writeConfirmTermsRequest);
      break;
    case 'pin':
      writer.message(23, message.request.value, writePinRequest);
      break;
    case 'readIndex':
      writer.message(24, message.request.value, writeReadIndexRequest);
      break;
    case 'etcdPorts':
      writer.message(29, message.request.value, writeEtcdPortsRequest);
      break;
    case 'backup':
      writer.message(30, message.request.value, writeBackupRequest);
      break;
    case 'listKeyspaces':
      writer.message(31, message.request.value, writeListKeyspacesRequest);
      break;
    case 'placeKeyspace':
      writer.message(32, message.request.value, writePlaceKeyspaceRequest);
      break;
    case 'lastRevision':
      writer.message(33, message.request.value, writeLastRevisionRequest);
      break;
    case 'giveUpKeyspace':
      writer.message(34, message.request.value, writeGiveUpKeyspaceRequest);
      break;
    case 'reportKeyspaces':
      writer.message(35, message.request.value, writeReportKeyspacesRequest);
      break;
    case 'createReplica':
      writer.message(36, message.request.value, writeCreateReplicaRequest);
      break;
    case 'servingLease':
      writer.message(37, message.request.value, writeServingLeaseRequest);
      break;
  }
}

export function readPeerRequest(
  reader: MessageReader,
  end: number,
  message: PeerRequest = { request: { case: undefined } },
): PeerRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.request = {
          case: 'shard',
          value: readShardRequest(
            reader,
            reader.end(),
            message.request.case === 'shard' ? message.request.value : undefined,
          ),
        };
        break;
      case 2:
        message.request = {
          case: 'registerStore',
          value: readRegisterStoreRequest(
            reader,
            reader.end(),
            message.request.case === 'registerStore' ? message.request.value : undefined,
          ),
        };
        break;
      case 3:
        message.request = {
          case: 'storeHeartbeat',
          value: readStoreHeartbeatRequest(
            reader,
            reader.end(),
            message.request.case === 'storeHeartbeat' ? message.request.value : undefined,
          ),
        };
        break;
      case 4:
        message.request = {
          case: 'allocateIds',
          value: readAllocateIdsRequest(
            reader,
            reader.end(),
            message.request.case === 'allocateIds' ? message.request.value : undefined,
          ),
        };
        break;
      case 5:
        message.request = {
          case: 'routes',
          value: readRoutesRequest(
            reader,
            reader.end(),
            message.request.case === 'routes' ? message.request.value : undefined,
          ),
        };
        break;
      case 6:
        message.request = {
          case: 'stores',
          value: readStoresRequest(
            reader,
            reader.end(),
            message.request.case === 'stores' ? message.request.value : undefined,
          ),
        };
        break;
      case 7:
        message.request = {
          case: 'cluster',
          value: readClusterRequest(
            reader,
            reader.end(),
            message.request.case === 'cluster' ? message.request.value : undefined,
          ),
        };
        break;
      case 8:
        message.request = {
          case: 'drain',
          value: readDrainRequest(
            reader,
            reader.end(),
            message.request.case === 'drain' ? message.request.value : undefined,
          ),
        };
        break;
      case 9:
        message.request = {
          case: 'probeMember',
          value: readProbeMemberRequest(
            reader,
            reader.end(),
            message.request.case === 'probeMember' ? message.request.value : undefined,
          ),
        };
        break;
      case 10:
        message.request = {
          case: 'transferLeader',
          value: readTransferLeaderRequest(
            reader,
            reader.end(),
            message.request.case === 'transferLeader' ? message.request.value : undefined,
          ),
        };
        break;
      case 11:
        message.request = {
          case: 'probeReplica',
          value: readProbeReplicaRequest(
            reader,
            reader.end(),
            message.request.case === 'probeReplica' ? message.request.value : undefined,
          ),
        };
        break;
      case 12:
        message.request = {
          case: 'replicaHash',
          value: readReplicaHashRequest(
            reader,
            reader.end(),
            message.request.case === 'replicaHash' ? message.request.value : undefined,
          ),
        };
        break;
      case 13:
        message.request = {
          case: 'safety',
          value: readSafetyRequest(
            reader,
            reader.end(),
            message.request.case === 'safety' ? message.request.value : undefined,
          ),
        };
        break;
      case 14:
        message.request = {
          case: 'changeMember',
          value: readChangeMemberRequest(
            reader,
            reader.end(),
            message.request.case === 'changeMember' ? message.request.value : undefined,
          ),
        };
        break;
      case 16:
        message.request = {
          case: 'events',
          value: readEventsRequest(
            reader,
            reader.end(),
            message.request.case === 'events' ? message.request.value : undefined,
          ),
        };
        break;
      case 17:
        message.request = {
          case: 'stats',
          value: readStatsRequest(
            reader,
            reader.end(),
            message.request.case === 'stats' ? message.request.value : undefined,
          ),
        };
        break;
      case 18:
        message.request = {
          case: 'readPolicy',
          value: readReadPolicyRequest(
            reader,
            reader.end(),
            message.request.case === 'readPolicy' ? message.request.value : undefined,
          ),
        };
        break;
      case 19:
        message.request = {
          case: 'preparePolicyChange',
          value: readPreparePolicyChangeRequest(
            reader,
            reader.end(),
            message.request.case === 'preparePolicyChange' ? message.request.value : undefined,
          ),
        };
        break;
      case 20:
        message.request = {
          case: 'changePolicy',
          value: readChangePolicyRequest(
            reader,
            reader.end(),
            message.request.case === 'changePolicy' ? message.request.value : undefined,
          ),
        };
        break;
      case 21:
        message.request = {
          case: 'authStatus',
          value: readAuthStatusRequest(
            reader,
            reader.end(),
            message.request.case === 'authStatus' ? message.request.value : undefined,
          ),
        };
        break;
      case 22:
        message.request = {
          case: 'confirmTerms',
          value: readConfirmTermsRequest(
            reader,
            reader.end(),
            message.request.case === 'confirmTerms' ? message.request.value : undefined,
          ),
        };
        break;
      case 23:
        message.request = {
          case: 'pin',
          value: readPinRequest(
            reader,
            reader.end(),
            message.request.case === 'pin' ? message.request.value : undefined,
          ),
        };
        break;
      case 24:
        message.request = {
          case: 'readIndex',
          value: readReadIndexRequest(
            reader,
            reader.end(),
            message.request.case === 'readIndex' ? message.request.value : undefined,
          ),
        };
        break;
      case 29:
        message.request = {
          case: 'etcdPorts',
          value: readEtcdPortsRequest(
            reader,
            reader.end(),
            message.request.case === 'etcdPorts' ? message.request.value : undefined,
          ),
        };
        break;
      case 30:
        message.request = {
          case: 'backup',
          value: readBackupRequest(
            reader,
            reader.end(),
            message.request.case === 'backup' ? message.request.value : undefined,
          ),
        };
        break;
      case 31:
        message.request = {
          case: 'listKeyspaces',
          value: readListKeyspacesRequest(
            reader,
            reader.end(),
            message.request.case === 'listKeyspaces' ? message.request.value : undefined,
          ),
        };
        break;
      case 32:
        message.request = {
          case: 'placeKeyspace',
          value: readPlaceKeyspaceRequest(
            reader,
            reader.end(),
            message.request.case === 'placeKeyspace' ? message.request.value : undefined,
          ),
        };
        break;
      case 33:
        message.request = {
          case: 'lastRevision',
          value: readLastRevisionRequest(
            reader,
            reader.end(),
            message.request.case === 'lastRevision' ? message.request.value : undefined,
          ),
        };
        break;
      case 34:
        message.request = {
          case: 'giveUpKeyspace',
          value: readGiveUpKeyspaceRequest(
            reader,
            reader.end(),
            message.request.case === 'giveUpKeyspace' ? message.request.value : undefined,
          ),
        };
        break;
      case 35:
        message.request = {
          case: 'reportKeyspaces',
          value: readReportKeyspacesRequest(
            reader,
            reader.end(),
            message.request.case === 'reportKeyspaces' ? message.request.value : undefined,
          ),
        };
        break;
      case 36:
        message.request = {
          case: 'createReplica',
          value: readCreateReplicaRequest(
            reader,
            reader.end(),
            message.request.case === 'createReplica' ? message.request.value : undefined,
          ),
        };
        break;
      case 37:
        message.request = {
          case: 'servingLease',
          value: readServingLeaseRequest(
            reader,
            reader.end(),
            message.request.case === 'servingLease' ? message.request.value : undefined,
          ),
        };
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface PeerResponse {
  response:
    | { case: 'shard'; value: ShardResponse }
    | { case: 'registerStore'; value: RegisterStoreResponse }
    | { case: 'storeHeartbeat'; value: StoreHeartbeatResponse }
    | { case: 'allocateIds'; value: AllocateIdsResponse }
    | { case: 'routes'; value: RoutesResponse }
    | { case: 'stores'; value: StoresResponse }
    | { case: 'cluster'; value: ClusterResponse }
    | { case: 'drain'; value: DrainResponse }
    | { case: 'probeMember'; value: ProbeMemberResponse }
    | { case: 'transferLeader'; value: TransferLeaderResponse }
    | { case: 'probeReplica'; value: ProbeReplicaResponse }
    | { case: 'replicaHash'; value: ReplicaHashResponse }
    | { case: 'safety'; value: SafetyResponse }
    | { case: 'changeMember'; value: ChangeMemberResponse }
    | { case: 'error'; value: Error }
    | { case: 'events'; value: EventsResponse }
    | { case: 'stats'; value: StatsResponse }
    | { case: 'readPolicy'; value: ReadPolicyResponse }
    | { case: 'preparePolicyChange'; value: PreparePolicyChangeResponse }
    | { case: 'changePolicy'; value: ChangePolicyResponse }
    | { case: 'authStatus'; value: AuthStatusResponse }
    | { case: 'confirmTerms'; value: ConfirmTermsResponse }
    | { case: 'pin'; value: ScanResponse }
    | { case: 'readIndex'; value: ReadIndexResponse }
    | { case: 'etcdPorts'; value: EtcdPortsResponse }
    | { case: 'backup'; value: BackupResponse }
    | { case: 'listKeyspaces'; value: ListKeyspacesResponse }
    | { case: 'placeKeyspace'; value: PlaceKeyspaceResponse }
    | { case: 'lastRevision'; value: LastRevisionResponse }
    | { case: 'giveUpKeyspace'; value: GiveUpKeyspaceResponse }
    | { case: 'reportKeyspaces'; value: ReportKeyspacesResponse }
    | { case: 'createReplica'; value: CreateReplicaResponse }
    | { case: 'servingLease'; value: ServingLeaseResponse }
    | { case: undefined; value?: undefined };
}

export interface PeerResponseInit {
  readonly response?:
    | { readonly case: 'shard'; readonly value: ShardResponseInit }
    | { readonly case: 'registerStore'; readonly value: RegisterStoreResponseInit }
    | { readonly case: 'storeHeartbeat'; readonly value: StoreHeartbeatResponseInit }
    | { readonly case: 'allocateIds'; readonly value: AllocateIdsResponseInit }
    | { readonly case: 'routes'; readonly value: RoutesResponseInit }
    | { readonly case: 'stores'; readonly value: StoresResponseInit }
    | { readonly case: 'cluster'; readonly value: ClusterResponseInit }
    | { readonly case: 'drain'; readonly value: DrainResponseInit }
    | { readonly case: 'probeMember'; readonly value: ProbeMemberResponseInit }
    | { readonly case: 'transferLeader'; readonly value: TransferLeaderResponseInit }
    | { readonly case: 'probeReplica'; readonly value: ProbeReplicaResponseInit }
    | { readonly case: 'replicaHash'; readonly value: ReplicaHashResponseInit }
    | { readonly case: 'safety'; readonly value: SafetyResponseInit }
    | { readonly case: 'changeMember'; readonly value: ChangeMemberResponseInit }
    | { readonly case: 'error'; readonly value: ErrorInit }
    | { readonly case: 'events'; readonly value: EventsResponseInit }
    | { readonly case: 'stats'; readonly value: StatsResponseInit }
    | { readonly case: 'readPolicy'; readonly value: ReadPolicyResponseInit }
    | { readonly case: 'preparePolicyChange'; readonly value: PreparePolicyChangeResponseInit }
    | { readonly case: 'changePolicy'; readonly value: ChangePolicyResponseInit }
    | { readonly case: 'authStatus'; readonly value: AuthStatusResponseInit }
    | { readonly case: 'confirmTerms'; readonly value: ConfirmTermsResponseInit }
    | { readonly case: 'pin'; readonly value: ScanResponseInit }
    | { readonly case: 'readIndex'; readonly value: ReadIndexResponseInit }
    | { readonly case: 'etcdPorts'; readonly value: EtcdPortsResponseInit }
    | { readonly case: 'backup'; readonly value: BackupResponseInit }
    | { readonly case: 'listKeyspaces'; readonly value: ListKeyspacesResponseInit }
    | { readonly case: 'placeKeyspace'; readonly value: PlaceKeyspaceResponseInit }
    | { readonly case: 'lastRevision'; readonly value: LastRevisionResponseInit }
    | { readonly case: 'giveUpKeyspace'; readonly value: GiveUpKeyspaceResponseInit }
    | { readonly case: 'reportKeyspaces'; readonly value: ReportKeyspacesResponseInit }
    | { readonly case: 'createReplica'; readonly value: CreateReplicaResponseInit }
    | { readonly case: 'servingLease'; readonly value: ServingLeaseResponseInit }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
}

export const PeerResponse: MessageCodec<PeerResponseInit, PeerResponse> = messageCodec(
  'matrixkv.v1.PeerResponse',
  { write: writePeerResponse, read: readPeerResponse },
);

export function writePeerResponse(writer: MessageWriter, message: PeerResponseInit): void {
  switch (message.response?.case) {
    case 'shard':
      writer.message(1, message.response.value, writeShardResponse);
      break;
    case 'registerStore':
      writer.message(2, message.response.value, writeRegisterStoreResponse);
      break;
    case 'storeHeartbeat':
      writer.message(3, message.response.value, writeStoreHeartbeatResponse);
      break;
    case 'allocateIds':
      writer.message(4, message.response.value, writeAllocateIdsResponse);
      break;
    case 'routes':
      writer.message(5, message.response.value, writeRoutesResponse);
      break;
    case 'stores':
      writer.message(6, message.response.value, writeStoresResponse);
      break;
    case 'cluster':
      writer.message(7, message.response.value, writeClusterResponse);
      break;
    case 'drain':
      writer.message(8, message.response.value, writeDrainResponse);
      break;
    case 'probeMember':
      writer.message(9, message.response.value, writeProbeMemberResponse);
      break;
    case 'transferLeader':
      writer.message(10, message.response.value, writeTransferLeaderResponse);
      break;
    case 'probeReplica':
      writer.message(11, message.response.value, writeProbeReplicaResponse);
      break;
    case 'replicaHash':
      writer.message(12, message.response.value, writeReplicaHashResponse);
      break;
    case 'safety':
      writer.message(13, message.response.value, writeSafetyResponse);
      break;
    case 'changeMember':
      writer.message(14, message.response.value, writeChangeMemberResponse);
      break;
    case 'error':
      writer.message(15, message.response.value, writeError);
      break;
    case 'events':
      writer.message(16, message.response.value, writeEventsResponse);
      break;
    case 'stats':
      writer.message(17, message.response.value, writeStatsResponse);
      break;
    case 'readPolicy':
      writer.message(18, message.response.value, writeReadPolicyResponse);
      break;
    case 'preparePolicyChange':
      writer.message(19, message.response.value, writePreparePolicyChangeResponse);
      break;
    case 'changePolicy':
      writer.message(20, message.response.value, writeChangePolicyResponse);
      break;
    case 'authStatus':
      writer.message(21, message.response.value, writeAuthStatusResponse);
      break;
    case 'confirmTerms':
      writer.message(22, message.response.value, writeConfirmTermsResponse);
      break;
    case 'pin':
      writer.message(23, message.response.value, writeScanResponse);
      break;
    case 'readIndex':
      writer.message(24, message.response.value, writeReadIndexResponse);
      break;
    case 'etcdPorts':
      writer.message(29, message.response.value, writeEtcdPortsResponse);
      break;
    case 'backup':
      writer.message(30, message.response.value, writeBackupResponse);
      break;
    case 'listKeyspaces':
      writer.message(31, message.response.value, writeListKeyspacesResponse);
      break;
    case 'placeKeyspace':
      writer.message(32, message.response.value, writePlaceKeyspaceResponse);
      break;
    case 'lastRevision':
      writer.message(33, message.response.value, writeLastRevisionResponse);
      break;
    case 'giveUpKeyspace':
      writer.message(34, message.response.value, writeGiveUpKeyspaceResponse);
      break;
    case 'reportKeyspaces':
      writer.message(35, message.response.value, writeReportKeyspacesResponse);
      break;
    case 'createReplica':
      writer.message(36, message.response.value, writeCreateReplicaResponse);
      break;
    case 'servingLease':
      writer.message(37, message.response.value, writeServingLeaseResponse);
      break;
  }
}

export function readPeerResponse(
  reader: MessageReader,
  end: number,
  message: PeerResponse = { response: { case: undefined } },
): PeerResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.response = {
          case: 'shard',
          value: readShardResponse(
            reader,
            reader.end(),
            message.response.case === 'shard' ? message.response.value : undefined,
          ),
        };
        break;
      case 2:
        message.response = {
          case: 'registerStore',
          value: readRegisterStoreResponse(
            reader,
            reader.end(),
            message.response.case === 'registerStore' ? message.response.value : undefined,
          ),
        };
        break;
      case 3:
        message.response = {
          case: 'storeHeartbeat',
          value: readStoreHeartbeatResponse(
            reader,
            reader.end(),
            message.response.case === 'storeHeartbeat' ? message.response.value : undefined,
          ),
        };
        break;
      case 4:
        message.response = {
          case: 'allocateIds',
          value: readAllocateIdsResponse(
            reader,
            reader.end(),
            message.response.case === 'allocateIds' ? message.response.value : undefined,
          ),
        };
        break;
      case 5:
        message.response = {
          case: 'routes',
          value: readRoutesResponse(
            reader,
            reader.end(),
            message.response.case === 'routes' ? message.response.value : undefined,
          ),
        };
        break;
      case 6:
        message.response = {
          case: 'stores',
          value: readStoresResponse(
            reader,
            reader.end(),
            message.response.case === 'stores' ? message.response.value : undefined,
          ),
        };
        break;
      case 7:
        message.response = {
          case: 'cluster',
          value: readClusterResponse(
            reader,
            reader.end(),
            message.response.case === 'cluster' ? message.response.value : undefined,
          ),
        };
        break;
      case 8:
        message.response = {
          case: 'drain',
          value: readDrainResponse(
            reader,
            reader.end(),
            message.response.case === 'drain' ? message.response.value : undefined,
          ),
        };
        break;
      case 9:
        message.response = {
          case: 'probeMember',
          value: readProbeMemberResponse(
            reader,
            reader.end(),
            message.response.case === 'probeMember' ? message.response.value : undefined,
          ),
        };
        break;
      case 10:
        message.response = {
          case: 'transferLeader',
          value: readTransferLeaderResponse(
            reader,
            reader.end(),
            message.response.case === 'transferLeader' ? message.response.value : undefined,
          ),
        };
        break;
      case 11:
        message.response = {
          case: 'probeReplica',
          value: readProbeReplicaResponse(
            reader,
            reader.end(),
            message.response.case === 'probeReplica' ? message.response.value : undefined,
          ),
        };
        break;
      case 12:
        message.response = {
          case: 'replicaHash',
          value: readReplicaHashResponse(
            reader,
            reader.end(),
            message.response.case === 'replicaHash' ? message.response.value : undefined,
          ),
        };
        break;
      case 13:
        message.response = {
          case: 'safety',
          value: readSafetyResponse(
            reader,
            reader.end(),
            message.response.case === 'safety' ? message.response.value : undefined,
          ),
        };
        break;
      case 14:
        message.response = {
          case: 'changeMember',
          value: readChangeMemberResponse(
            reader,
            reader.end(),
            message.response.case === 'changeMember' ? message.response.value : undefined,
          ),
        };
        break;
      case 15:
        message.response = {
          case: 'error',
          value: readError(
            reader,
            reader.end(),
            message.response.case === 'error' ? message.response.value : undefined,
          ),
        };
        break;
      case 16:
        message.response = {
          case: 'events',
          value: readEventsResponse(
            reader,
            reader.end(),
            message.response.case === 'events' ? message.response.value : undefined,
          ),
        };
        break;
      case 17:
        message.response = {
          case: 'stats',
          value: readStatsResponse(
            reader,
            reader.end(),
            message.response.case === 'stats' ? message.response.value : undefined,
          ),
        };
        break;
      case 18:
        message.response = {
          case: 'readPolicy',
          value: readReadPolicyResponse(
            reader,
            reader.end(),
            message.response.case === 'readPolicy' ? message.response.value : undefined,
          ),
        };
        break;
      case 19:
        message.response = {
          case: 'preparePolicyChange',
          value: readPreparePolicyChangeResponse(
            reader,
            reader.end(),
            message.response.case === 'preparePolicyChange' ? message.response.value : undefined,
          ),
        };
        break;
      case 20:
        message.response = {
          case: 'changePolicy',
          value: readChangePolicyResponse(
            reader,
            reader.end(),
            message.response.case === 'changePolicy' ? message.response.value : undefined,
          ),
        };
        break;
      case 21:
        message.response = {
          case: 'authStatus',
          value: readAuthStatusResponse(
            reader,
            reader.end(),
            message.response.case === 'authStatus' ? message.response.value : undefined,
          ),
        };
        break;
      case 22:
        message.response = {
          case: 'confirmTerms',
          value: readConfirmTermsResponse(
            reader,
            reader.end(),
            message.response.case === 'confirmTerms' ? message.response.value : undefined,
          ),
        };
        break;
      case 23:
        message.response = {
          case: 'pin',
          value: readScanResponse(
            reader,
            reader.end(),
            message.response.case === 'pin' ? message.response.value : undefined,
          ),
        };
        break;
      case 24:
        message.response = {
          case: 'readIndex',
          value: readReadIndexResponse(
            reader,
            reader.end(),
            message.response.case === 'readIndex' ? message.response.value : undefined,
          ),
        };
        break;
      case 29:
        message.response = {
          case: 'etcdPorts',
          value: readEtcdPortsResponse(
            reader,
            reader.end(),
            message.response.case === 'etcdPorts' ? message.response.value : undefined,
          ),
        };
        break;
      case 30:
        message.response = {
          case: 'backup',
          value: readBackupResponse(
            reader,
            reader.end(),
            message.response.case === 'backup' ? message.response.value : undefined,
          ),
        };
        break;
      case 31:
        message.response = {
          case: 'listKeyspaces',
          value: readListKeyspacesResponse(
            reader,
            reader.end(),
            message.response.case === 'listKeyspaces' ? message.response.value : undefined,
          ),
        };
        break;
      case 32:
        message.response = {
          case: 'placeKeyspace',
          value: readPlaceKeyspaceResponse(
            reader,
            reader.end(),
            message.response.case === 'placeKeyspace' ? message.response.value : undefined,
          ),
        };
        break;
      case 33:
        message.response = {
          case: 'lastRevision',
          value: readLastRevisionResponse(
            reader,
            reader.end(),
            message.response.case === 'lastRevision' ? message.response.value : undefined,
          ),
        };
        break;
      case 34:
        message.response = {
          case: 'giveUpKeyspace',
          value: readGiveUpKeyspaceResponse(
            reader,
            reader.end(),
            message.response.case === 'giveUpKeyspace' ? message.response.value : undefined,
          ),
        };
        break;
      case 35:
        message.response = {
          case: 'reportKeyspaces',
          value: readReportKeyspacesResponse(
            reader,
            reader.end(),
            message.response.case === 'reportKeyspaces' ? message.response.value : undefined,
          ),
        };
        break;
      case 36:
        message.response = {
          case: 'createReplica',
          value: readCreateReplicaResponse(
            reader,
            reader.end(),
            message.response.case === 'createReplica' ? message.response.value : undefined,
          ),
        };
        break;
      case 37:
        message.response = {
          case: 'servingLease',
          value: readServingLeaseResponse(
            reader,
            reader.end(),
            message.response.case === 'servingLease' ? message.response.value : undefined,
          ),
        };
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Confirms the reads of many shards. Each row asks whether a replica is still in its leader's term. */
export interface ConfirmTermsRequest {
  shardIds: number[];
  replicaIds: number[];
  terms: number[];
}

export interface ConfirmTermsRequestInit {
  readonly shardIds?: readonly number[] | undefined;
  readonly replicaIds?: readonly number[] | undefined;
  readonly terms?: readonly number[] | undefined;
}

export const ConfirmTermsRequest: MessageCodec<ConfirmTermsRequestInit, ConfirmTermsRequest> =
  messageCodec('matrixkv.v1.ConfirmTermsRequest', {
    write: writeConfirmTermsRequest,
    read: readConfirmTermsRequest,
  });

export function writeConfirmTermsRequest(
  writer: MessageWriter,
  message: ConfirmTermsRequestInit,
): void {
  writer.uint64s(3, message.terms);
  writer.uint64s(2, message.replicaIds);
  writer.uint64s(1, message.shardIds);
}

export function readConfirmTermsRequest(
  reader: MessageReader,
  end: number,
  message: ConfirmTermsRequest = { shardIds: [], replicaIds: [], terms: [] },
): ConfirmTermsRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        reader.uint64s(message.shardIds);
        break;
      case 2:
        reader.uint64s(message.replicaIds);
        break;
      case 3:
        reader.uint64s(message.terms);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ConfirmTermsResponse {
  /** One for each row. */ confirmed: boolean[];
}

export interface ConfirmTermsResponseInit {
  readonly confirmed?: readonly boolean[] | undefined;
}

export const ConfirmTermsResponse: MessageCodec<ConfirmTermsResponseInit, ConfirmTermsResponse> =
  messageCodec('matrixkv.v1.ConfirmTermsResponse', {
    write: writeConfirmTermsResponse,
    read: readConfirmTermsResponse,
  });

export function writeConfirmTermsResponse(
  writer: MessageWriter,
  message: ConfirmTermsResponseInit,
): void {
  writer.bools(1, message.confirmed);
}

export function readConfirmTermsResponse(
  reader: MessageReader,
  end: number,
  message: ConfirmTermsResponse = { confirmed: [] },
): ConfirmTermsResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        reader.bools(message.confirmed);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Asks the leaders on one store for their read indexes. Each row names a follower and its term. */
export interface ReadIndexRequest {
  shardIds: number[];
  replicaIds: number[];
  terms: number[];
  /** The number of reads that wait, for the load of the shard. */
  reads: number[];
  /** The follower wants to learn of each commit at once, for the next few seconds. */
  followsCommits: boolean[];
}

export interface ReadIndexRequestInit {
  readonly shardIds?: readonly number[] | undefined;
  readonly replicaIds?: readonly number[] | undefined;
  readonly terms?: readonly number[] | undefined;
  readonly reads?: readonly number[] | undefined;
  readonly followsCommits?: readonly boolean[] | undefined;
}

export const ReadIndexRequest: MessageCodec<ReadIndexRequestInit, ReadIndexRequest> = messageCodec(
  'matrixkv.v1.ReadIndexRequest',
  { write: writeReadIndexRequest, read: readReadIndexRequest },
);

export function writeReadIndexRequest(writer: MessageWriter, message: ReadIndexRequestInit): void {
  writer.bools(5, message.followsCommits);
  writer.uint64s(4, message.reads);
  writer.uint64s(3, message.terms);
  writer.uint64s(2, message.replicaIds);
  writer.uint64s(1, message.shardIds);
}

export function readReadIndexRequest(
  reader: MessageReader,
  end: number,
  message: ReadIndexRequest = {
    shardIds: [],
    replicaIds: [],
    terms: [],
    reads: [],
    followsCommits: [],
  },
): ReadIndexRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        reader.uint64s(message.shardIds);
        break;
      case 2:
        reader.uint64s(message.replicaIds);
        break;
      case 3:
        reader.uint64s(message.terms);
        break;
      case 4:
        reader.uint64s(message.reads);
        break;
      case 5:
        reader.bools(message.followsCommits);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ReadIndexResponse {
  /** One for each row. 0 if the store has no confirmed leader of that term. */ indexes: number[];
}

export interface ReadIndexResponseInit {
  readonly indexes?: readonly number[] | undefined;
}

export const ReadIndexResponse: MessageCodec<ReadIndexResponseInit, ReadIndexResponse> =
  messageCodec('matrixkv.v1.ReadIndexResponse', {
    write: writeReadIndexResponse,
    read: readReadIndexResponse,
  });

export function writeReadIndexResponse(
  writer: MessageWriter,
  message: ReadIndexResponseInit,
): void {
  writer.uint64s(1, message.indexes);
}

export function readReadIndexResponse(
  reader: MessageReader,
  end: number,
  message: ReadIndexResponse = { indexes: [] },
): ReadIndexResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        reader.uint64s(message.indexes);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** One operation on one shard, addressed to the shard's leader. */
export interface ShardRequest {
  shardId: number;
  generation: number;
  operation:
    | { case: 'get'; value: GetRequest }
    | { case: 'put'; value: PutRequest }
    | { case: 'delete'; value: DeleteRequest }
    | { case: 'scan'; value: ScanRequest }
    | { case: 'batch'; value: BatchRequest }
    | { case: 'count'; value: CountRequest }
    | { case: 'split'; value: SplitRequest }
    | { case: 'restore'; value: RestoreRequest }
    | { case: 'transact'; value: TransactRequest }
    | { case: 'history'; value: HistoryRequest }
    | { case: 'list'; value: ScanRequest }
    | { case: 'deleteRange'; value: CountRequest }
    | { case: 'keyspace'; value: KeyspaceRequest }
    /** For the calls whose results need the memory budget. */
    | { case: 'keyspaceRead'; value: KeyspaceRequest }
    | { case: 'readLeases'; value: ReadLeasesRequest }
    | { case: 'collect'; value: CollectRequest }
    | { case: 'confirmMark'; value: ConfirmMarkRequest }
    | { case: 'releaseHolds'; value: ReleaseHoldsRequest }
    | { case: undefined; value?: undefined };
  /** Set only for writes. */
  session: Session | undefined;
  /** Set for a count by the restore of this backup, which clients could not make yet. */
  backupId: string | undefined;
  /** Set for a scan by a transaction of this age, which aborts the younger holders of locks. */
  age: TransactionAge | undefined;
  /** Set if the caller may cancel the request, which it does with the same id and no operation. */
  callId: number;
}

export interface ShardRequestInit {
  readonly shardId?: number | undefined;
  readonly generation?: number | undefined;
  readonly operation?:
    | { readonly case: 'get'; readonly value: GetRequestInit }
    | { readonly case: 'put'; readonly value: PutRequestInit }
    | { readonly case: 'delete'; readonly value: DeleteRequestInit }
    | { readonly case: 'scan'; readonly value: ScanRequestInit }
    | { readonly case: 'batch'; readonly value: BatchRequestInit }
    | { readonly case: 'count'; readonly value: CountRequestInit }
    | { readonly case: 'split'; readonly value: SplitRequestInit }
    | { readonly case: 'restore'; readonly value: RestoreRequestInit }
    | { readonly case: 'transact'; readonly value: TransactRequestInit }
    | { readonly case: 'history'; readonly value: HistoryRequestInit }
    | { readonly case: 'list'; readonly value: ScanRequestInit }
    | { readonly case: 'deleteRange'; readonly value: CountRequestInit }
    | { readonly case: 'keyspace'; readonly value: KeyspaceRequestInit }
    | { readonly case: 'keyspaceRead'; readonly value: KeyspaceRequestInit }
    | { readonly case: 'readLeases'; readonly value: ReadLeasesRequestInit }
    | { readonly case: 'collect'; readonly value: CollectRequestInit }
    | { readonly case: 'confirmMark'; readonly value: ConfirmMarkRequestInit }
    | { readonly case: 'releaseHolds'; readonly value: ReleaseHoldsRequestInit }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
  readonly session?: SessionInit | undefined;
  readonly backupId?: string | undefined;
  readonly age?: TransactionAgeInit | undefined;
  readonly callId?: number | undefined;
}

export const ShardRequest: MessageCodec<ShardRequestInit, ShardRequest> = messageCodec(
  'matrixkv.v1.ShardRequest',
  { write: writeShardRequest, read: readShardRequest },
);

export function writeShardRequest(writer: MessageWriter, message: ShardRequestInit): void {
  writer.uint64(24, message.callId);
  writer.message(23, message.age, writeTransactionAge);
  if (message.backupId !== undefined) writer.presentString(12, message.backupId);
  writer.message(7, message.session, writeSession);
  switch (message.operation?.case) {
    case 'get':
      writer.message(3, message.operation.value, writeGetRequest);
      break;
    case 'put':
      writer.message(4, message.operation.value, writePutRequest);
      break;
    case 'delete':
      writer.message(5, message.operation.value, writeDeleteRequest);
      break;
    case 'scan':
      writer.message(6, message.operation.value, writeScanRequest);
      break;
    case 'batch':
      writer.message(8, message.operation.value, writeBatchRequest);
      break;
    case 'count':
      writer.message(9, message.operation.value, writeCountRequest);
      break;
    case 'split':
      writer.message(10, message.operation.value, writeSplitRequest);
      break;
    case 'restore':
      writer.message(11, message.operation.value, writeRestoreRequest);
      break;
    case 'transact':
      writer.message(13, message.operation.value, writeTransactRequest);
      break;
    case 'history':
      writer.message(14, message.operation.value, writeHistoryRequest);
      break;
    case 'list':
      writer.message(15, message.operation.value, writeScanRequest);
      break;
    case 'deleteRange':
      writer.message(16, message.operation.value, writeCountRequest);
      break;
    case 'keyspace':
      writer.message(17, message.operation.value, writeKeyspaceRequest);
      break;
    case 'keyspaceRead':
      writer.message(18, message.operation.value, writeKeyspaceRequest);
      break;
    case 'readLeases':
      writer.message(19, message.operation.value, writeReadLeasesRequest);
      break;
    case 'collect':
      writer.message(20, message.operation.value, writeCollectRequest);
      break;
    case 'confirmMark':
      writer.message(21, message.operation.value, writeConfirmMarkRequest);
      break;
    case 'releaseHolds':
      writer.message(22, message.operation.value, writeReleaseHoldsRequest);
      break;
  }
  writer.uint64(2, message.generation);
  writer.uint64(1, message.shardId);
}

export function readShardRequest(
  reader: MessageReader,
  end: number,
  message: ShardRequest = {
    shardId: 0,
    generation: 0,
    operation: { case: undefined },
    session: undefined,
    backupId: undefined,
    age: undefined,
    callId: 0,
  },
): ShardRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shardId = reader.uint64();
        break;
      case 2:
        message.generation = reader.uint64();
        break;
      case 3:
        message.operation = {
          case: 'get',
          value: readGetRequest(
            reader,
            reader.end(),
            message.operation.case === 'get' ? message.operation.value : undefined,
          ),
        };
        break;
      case 4:
        message.operation = {
          case: 'put',
          value: readPutRequest(
            reader,
            reader.end(),
            message.operation.case === 'put' ? message.operation.value : undefined,
          ),
        };
        break;
      case 5:
        message.operation = {
          case: 'delete',
          value: readDeleteRequest(
            reader,
            reader.end(),
            message.operation.case === 'delete' ? message.operation.value : undefined,
          ),
        };
        break;
      case 6:
        message.operation = {
          case: 'scan',
          value: readScanRequest(
            reader,
            reader.end(),
            message.operation.case === 'scan' ? message.operation.value : undefined,
          ),
        };
        break;
      case 8:
        message.operation = {
          case: 'batch',
          value: readBatchRequest(
            reader,
            reader.end(),
            message.operation.case === 'batch' ? message.operation.value : undefined,
          ),
        };
        break;
      case 9:
        message.operation = {
          case: 'count',
          value: readCountRequest(
            reader,
            reader.end(),
            message.operation.case === 'count' ? message.operation.value : undefined,
          ),
        };
        break;
      case 10:
        message.operation = {
          case: 'split',
          value: readSplitRequest(
            reader,
            reader.end(),
            message.operation.case === 'split' ? message.operation.value : undefined,
          ),
        };
        break;
      case 11:
        message.operation = {
          case: 'restore',
          value: readRestoreRequest(
            reader,
            reader.end(),
            message.operation.case === 'restore' ? message.operation.value : undefined,
          ),
        };
        break;
      case 13:
        message.operation = {
          case: 'transact',
          value: readTransactRequest(
            reader,
            reader.end(),
            message.operation.case === 'transact' ? message.operation.value : undefined,
          ),
        };
        break;
      case 14:
        message.operation = {
          case: 'history',
          value: readHistoryRequest(
            reader,
            reader.end(),
            message.operation.case === 'history' ? message.operation.value : undefined,
          ),
        };
        break;
      case 15:
        message.operation = {
          case: 'list',
          value: readScanRequest(
            reader,
            reader.end(),
            message.operation.case === 'list' ? message.operation.value : undefined,
          ),
        };
        break;
      case 16:
        message.operation = {
          case: 'deleteRange',
          value: readCountRequest(
            reader,
            reader.end(),
            message.operation.case === 'deleteRange' ? message.operation.value : undefined,
          ),
        };
        break;
      case 17:
        message.operation = {
          case: 'keyspace',
          value: readKeyspaceRequest(
            reader,
            reader.end(),
            message.operation.case === 'keyspace' ? message.operation.value : undefined,
          ),
        };
        break;
      case 18:
        message.operation = {
          case: 'keyspaceRead',
          value: readKeyspaceRequest(
            reader,
            reader.end(),
            message.operation.case === 'keyspaceRead' ? message.operation.value : undefined,
          ),
        };
        break;
      case 19:
        message.operation = {
          case: 'readLeases',
          value: readReadLeasesRequest(
            reader,
            reader.end(),
            message.operation.case === 'readLeases' ? message.operation.value : undefined,
          ),
        };
        break;
      case 20:
        message.operation = {
          case: 'collect',
          value: readCollectRequest(
            reader,
            reader.end(),
            message.operation.case === 'collect' ? message.operation.value : undefined,
          ),
        };
        break;
      case 21:
        message.operation = {
          case: 'confirmMark',
          value: readConfirmMarkRequest(
            reader,
            reader.end(),
            message.operation.case === 'confirmMark' ? message.operation.value : undefined,
          ),
        };
        break;
      case 22:
        message.operation = {
          case: 'releaseHolds',
          value: readReleaseHoldsRequest(
            reader,
            reader.end(),
            message.operation.case === 'releaseHolds' ? message.operation.value : undefined,
          ),
        };
        break;
      case 7:
        message.session = readSession(reader, reader.end(), message.session);
        break;
      case 12:
        message.backupId = reader.string();
        break;
      case 23:
        message.age = readTransactionAge(reader, reader.end(), message.age);
        break;
      case 24:
        message.callId = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface TransactionAge {
  startedAt: number;
  /** Orders the transactions that have started at the same time. */
  id: Uint8Array;
}

export interface TransactionAgeInit {
  readonly startedAt?: number | undefined;
  readonly id?: Uint8Array | undefined;
}

export const TransactionAge: MessageCodec<TransactionAgeInit, TransactionAge> = messageCodec(
  'matrixkv.v1.TransactionAge',
  { write: writeTransactionAge, read: readTransactionAge },
);

export function writeTransactionAge(writer: MessageWriter, message: TransactionAgeInit): void {
  writer.bytes(2, message.id);
  writer.uint64(1, message.startedAt);
}

export function readTransactionAge(
  reader: MessageReader,
  end: number,
  message: TransactionAge = { startedAt: 0, id: EMPTY },
): TransactionAge {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.startedAt = reader.uint64();
        break;
      case 2:
        message.id = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ShardResponse {
  result:
    | { case: 'get'; value: GetResponse }
    | { case: 'put'; value: PutResponse }
    | { case: 'delete'; value: DeleteResponse }
    | { case: 'scan'; value: ScanResponse }
    | { case: 'batch'; value: BatchResponse }
    | { case: 'count'; value: CountResponse }
    | { case: 'split'; value: SplitResponse }
    | { case: 'restore'; value: RestoreResponse }
    | { case: 'transact'; value: TransactResponse }
    /** The page of a scan that has reached a locked key. */
    | { case: 'scanToLock'; value: ScanResponse }
    | { case: 'history'; value: HistoryResponse }
    | { case: 'list'; value: ListResponse }
    | { case: 'deleteRange'; value: CountResponse }
    | { case: 'keyspace'; value: KeyspaceResponse }
    | { case: 'readLeases'; value: ReadLeasesResponse }
    | { case: 'collect'; value: CollectResponse }
    /** Whether the keys are unchanged. */
    | { case: 'confirmMark'; value: boolean }
    | { case: 'releaseHolds'; value: boolean }
    | { case: undefined; value?: undefined };
}

export interface ShardResponseInit {
  readonly result?:
    | { readonly case: 'get'; readonly value: GetResponseInit }
    | { readonly case: 'put'; readonly value: PutResponseInit }
    | { readonly case: 'delete'; readonly value: DeleteResponseInit }
    | { readonly case: 'scan'; readonly value: ScanResponseInit }
    | { readonly case: 'batch'; readonly value: BatchResponseInit }
    | { readonly case: 'count'; readonly value: CountResponseInit }
    | { readonly case: 'split'; readonly value: SplitResponseInit }
    | { readonly case: 'restore'; readonly value: RestoreResponseInit }
    | { readonly case: 'transact'; readonly value: TransactResponseInit }
    | { readonly case: 'scanToLock'; readonly value: ScanResponseInit }
    | { readonly case: 'history'; readonly value: HistoryResponseInit }
    | { readonly case: 'list'; readonly value: ListResponseInit }
    | { readonly case: 'deleteRange'; readonly value: CountResponseInit }
    | { readonly case: 'keyspace'; readonly value: KeyspaceResponseInit }
    | { readonly case: 'readLeases'; readonly value: ReadLeasesResponseInit }
    | { readonly case: 'collect'; readonly value: CollectResponseInit }
    | { readonly case: 'confirmMark'; readonly value: boolean }
    | { readonly case: 'releaseHolds'; readonly value: boolean }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
}

export const ShardResponse: MessageCodec<ShardResponseInit, ShardResponse> = messageCodec(
  'matrixkv.v1.ShardResponse',
  { write: writeShardResponse, read: readShardResponse },
);

export function writeShardResponse(writer: MessageWriter, message: ShardResponseInit): void {
  switch (message.result?.case) {
    case 'get':
      writer.message(1, message.result.value, writeGetResponse);
      break;
    case 'put':
      writer.message(2, message.result.value, writePutResponse);
      break;
    case 'delete':
      writer.message(3, message.result.value, writeDeleteResponse);
      break;
    case 'scan':
      writer.message(4, message.result.value, writeScanResponse);
      break;
    case 'batch':
      writer.message(5, message.result.value, writeBatchResponse);
      break;
    case 'count':
      writer.message(6, message.result.value, writeCountResponse);
      break;
    case 'split':
      writer.message(7, message.result.value, writeSplitResponse);
      break;
    case 'restore':
      writer.message(8, message.result.value, writeRestoreResponse);
      break;
    case 'transact':
      writer.message(9, message.result.value, writeTransactResponse);
      break;
    case 'scanToLock':
      writer.message(10, message.result.value, writeScanResponse);
      break;
    case 'history':
      writer.message(11, message.result.value, writeHistoryResponse);
      break;
    case 'list':
      writer.message(12, message.result.value, writeListResponse);
      break;
    case 'deleteRange':
      writer.message(13, message.result.value, writeCountResponse);
      break;
    case 'keyspace':
      writer.message(14, message.result.value, writeKeyspaceResponse);
      break;
    case 'readLeases':
      writer.message(15, message.result.value, writeReadLeasesResponse);
      break;
    case 'collect':
      writer.message(16, message.result.value, writeCollectResponse);
      break;
    case 'confirmMark':
      writer.presentBool(17, message.result.value);
      break;
    case 'releaseHolds':
      writer.presentBool(18, message.result.value);
      break;
  }
}

export function readShardResponse(
  reader: MessageReader,
  end: number,
  message: ShardResponse = { result: { case: undefined } },
): ShardResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.result = {
          case: 'get',
          value: readGetResponse(
            reader,
            reader.end(),
            message.result.case === 'get' ? message.result.value : undefined,
          ),
        };
        break;
      case 2:
        message.result = {
          case: 'put',
          value: readPutResponse(
            reader,
            reader.end(),
            message.result.case === 'put' ? message.result.value : undefined,
          ),
        };
        break;
      case 3:
        message.result = {
          case: 'delete',
          value: readDeleteResponse(
            reader,
            reader.end(),
            message.result.case === 'delete' ? message.result.value : undefined,
          ),
        };
        break;
      case 4:
        message.result = {
          case: 'scan',
          value: readScanResponse(
            reader,
            reader.end(),
            message.result.case === 'scan' ? message.result.value : undefined,
          ),
        };
        break;
      case 5:
        message.result = {
          case: 'batch',
          value: readBatchResponse(
            reader,
            reader.end(),
            message.result.case === 'batch' ? message.result.value : undefined,
          ),
        };
        break;
      case 6:
        message.result = {
          case: 'count',
          value: readCountResponse(
            reader,
            reader.end(),
            message.result.case === 'count' ? message.result.value : undefined,
          ),
        };
        break;
      case 7:
        message.result = {
          case: 'split',
          value: readSplitResponse(
            reader,
            reader.end(),
            message.result.case === 'split' ? message.result.value : undefined,
          ),
        };
        break;
      case 8:
        message.result = {
          case: 'restore',
          value: readRestoreResponse(
            reader,
            reader.end(),
            message.result.case === 'restore' ? message.result.value : undefined,
          ),
        };
        break;
      case 9:
        message.result = {
          case: 'transact',
          value: readTransactResponse(
            reader,
            reader.end(),
            message.result.case === 'transact' ? message.result.value : undefined,
          ),
        };
        break;
      case 10:
        message.result = {
          case: 'scanToLock',
          value: readScanResponse(
            reader,
            reader.end(),
            message.result.case === 'scanToLock' ? message.result.value : undefined,
          ),
        };
        break;
      case 11:
        message.result = {
          case: 'history',
          value: readHistoryResponse(
            reader,
            reader.end(),
            message.result.case === 'history' ? message.result.value : undefined,
          ),
        };
        break;
      case 12:
        message.result = {
          case: 'list',
          value: readListResponse(
            reader,
            reader.end(),
            message.result.case === 'list' ? message.result.value : undefined,
          ),
        };
        break;
      case 13:
        message.result = {
          case: 'deleteRange',
          value: readCountResponse(
            reader,
            reader.end(),
            message.result.case === 'deleteRange' ? message.result.value : undefined,
          ),
        };
        break;
      case 14:
        message.result = {
          case: 'keyspace',
          value: readKeyspaceResponse(
            reader,
            reader.end(),
            message.result.case === 'keyspace' ? message.result.value : undefined,
          ),
        };
        break;
      case 15:
        message.result = {
          case: 'readLeases',
          value: readReadLeasesResponse(
            reader,
            reader.end(),
            message.result.case === 'readLeases' ? message.result.value : undefined,
          ),
        };
        break;
      case 16:
        message.result = {
          case: 'collect',
          value: readCollectResponse(
            reader,
            reader.end(),
            message.result.case === 'collect' ? message.result.value : undefined,
          ),
        };
        break;
      case 17:
        message.result = { case: 'confirmMark', value: reader.bool() };
        break;
      case 18:
        message.result = { case: 'releaseHolds', value: reader.bool() };
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Leases sort by name, and then by version. */
export interface LeasePosition {
  name: Uint8Array;
  version: number;
}

export interface LeasePositionInit {
  readonly name?: Uint8Array | undefined;
  readonly version?: number | undefined;
}

export const LeasePosition: MessageCodec<LeasePositionInit, LeasePosition> = messageCodec(
  'matrixkv.v1.LeasePosition',
  { write: writeLeasePosition, read: readLeasePosition },
);

export function writeLeasePosition(writer: MessageWriter, message: LeasePositionInit): void {
  writer.uint64(2, message.version);
  writer.bytes(1, message.name);
}

export function readLeasePosition(
  reader: MessageReader,
  end: number,
  message: LeasePosition = { name: EMPTY, version: 0 },
): LeasePosition {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.bytes();
        break;
      case 2:
        message.version = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ReadLeasesRequest {
  /** Inclusive. */ from: LeasePosition | undefined;
  /** A name, exclusive. Empty means no upper bound. */
  end: Uint8Array;
  limit: number;
  withBindings: boolean;
}

export interface ReadLeasesRequestInit {
  readonly from?: LeasePositionInit | undefined;
  readonly end?: Uint8Array | undefined;
  readonly limit?: number | undefined;
  readonly withBindings?: boolean | undefined;
}

export const ReadLeasesRequest: MessageCodec<ReadLeasesRequestInit, ReadLeasesRequest> =
  messageCodec('matrixkv.v1.ReadLeasesRequest', {
    write: writeReadLeasesRequest,
    read: readReadLeasesRequest,
  });

export function writeReadLeasesRequest(
  writer: MessageWriter,
  message: ReadLeasesRequestInit,
): void {
  writer.bool(4, message.withBindings);
  writer.uint32(3, message.limit);
  writer.bytes(2, message.end);
  writer.message(1, message.from, writeLeasePosition);
}

export function readReadLeasesRequest(
  reader: MessageReader,
  end: number,
  message: ReadLeasesRequest = { from: undefined, end: EMPTY, limit: 0, withBindings: false },
): ReadLeasesRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.from = readLeasePosition(reader, reader.end(), message.from);
        break;
      case 2:
        message.end = reader.bytes();
        break;
      case 3:
        message.limit = reader.uint32();
        break;
      case 4:
        message.withBindings = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface LeaseBinding {
  key: Uint8Array;
  version: number;
}

export interface LeaseBindingInit {
  readonly key?: Uint8Array | undefined;
  readonly version?: number | undefined;
}

export const LeaseBinding: MessageCodec<LeaseBindingInit, LeaseBinding> = messageCodec(
  'matrixkv.v1.LeaseBinding',
  { write: writeLeaseBinding, read: readLeaseBinding },
);

export function writeLeaseBinding(writer: MessageWriter, message: LeaseBindingInit): void {
  writer.uint64(2, message.version);
  writer.bytes(1, message.key);
}

export function readLeaseBinding(
  reader: MessageReader,
  end: number,
  message: LeaseBinding = { key: EMPTY, version: 0 },
): LeaseBinding {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.key = reader.bytes();
        break;
      case 2:
        message.version = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface StoredLease {
  id: LeasePosition | undefined;
  ttlMs: number;
  remainingMs: number;
  bindings: LeaseBinding[];
}

export interface StoredLeaseInit {
  readonly id?: LeasePositionInit | undefined;
  readonly ttlMs?: number | undefined;
  readonly remainingMs?: number | undefined;
  readonly bindings?: readonly LeaseBindingInit[] | undefined;
}

export const StoredLease: MessageCodec<StoredLeaseInit, StoredLease> = messageCodec(
  'matrixkv.v1.StoredLease',
  { write: writeStoredLease, read: readStoredLease },
);

export function writeStoredLease(writer: MessageWriter, message: StoredLeaseInit): void {
  writer.messages(4, message.bindings, writeLeaseBinding);
  writer.uint64(3, message.remainingMs);
  writer.uint64(2, message.ttlMs);
  writer.message(1, message.id, writeLeasePosition);
}

export function readStoredLease(
  reader: MessageReader,
  end: number,
  message: StoredLease = { id: undefined, ttlMs: 0, remainingMs: 0, bindings: [] },
): StoredLease {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.id = readLeasePosition(reader, reader.end(), message.id);
        break;
      case 2:
        message.ttlMs = reader.uint64();
        break;
      case 3:
        message.remainingMs = reader.uint64();
        break;
      case 4:
        message.bindings.push(readLeaseBinding(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ReadLeasesResponse {
  leases: StoredLease[];
  /** Set if the page or the shard ends before the range does. */
  next: LeasePosition | undefined;
}

export interface ReadLeasesResponseInit {
  readonly leases?: readonly StoredLeaseInit[] | undefined;
  readonly next?: LeasePositionInit | undefined;
}

export const ReadLeasesResponse: MessageCodec<ReadLeasesResponseInit, ReadLeasesResponse> =
  messageCodec('matrixkv.v1.ReadLeasesResponse', {
    write: writeReadLeasesResponse,
    read: readReadLeasesResponse,
  });

export function writeReadLeasesResponse(
  writer: MessageWriter,
  message: ReadLeasesResponseInit,
): void {
  writer.message(2, message.next, writeLeasePosition);
  writer.messages(1, message.leases, writeStoredLease);
}

export function readReadLeasesResponse(
  reader: MessageReader,
  end: number,
  message: ReadLeasesResponse = { leases: [], next: undefined },
): ReadLeasesResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.leases.push(readStoredLease(reader, reader.end()));
        break;
      case 2:
        message.next = readLeasePosition(reader, reader.end(), message.next);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Reads a shard's history for a watch (ADR 0052). */
export interface HistoryRequest {
  /** Selects the shard. It is outside the range if the caller follows an origin. */
  key: Uint8Array;
  start: Uint8Array;
  end: Uint8Array;
  /** A position. Without it, the shard starts its history and returns its latest position. */
  after: number | undefined;
  /** Set if the caller follows an origin: the position at which the range left this shard. */
  upTo: number | undefined;
  waitMs: number;
  bytesMax: number;
  /** The response ends before the record that would exceed the size, instead of with it. */
  isStrict: boolean;
  /** The end of the shard that the caller has read so far. The call does not wait at another shard. */
  shardEnd: Uint8Array | undefined;
  /** The caller accepts events without values if it is far behind. */
  mayOmitValues: boolean;
}

export interface HistoryRequestInit {
  readonly key?: Uint8Array | undefined;
  readonly start?: Uint8Array | undefined;
  readonly end?: Uint8Array | undefined;
  readonly after?: number | undefined;
  readonly upTo?: number | undefined;
  readonly waitMs?: number | undefined;
  readonly bytesMax?: number | undefined;
  readonly isStrict?: boolean | undefined;
  readonly shardEnd?: Uint8Array | undefined;
  readonly mayOmitValues?: boolean | undefined;
}

export const HistoryRequest: MessageCodec<HistoryRequestInit, HistoryRequest> = messageCodec(
  'matrixkv.v1.HistoryRequest',
  { write: writeHistoryRequest, read: readHistoryRequest },
);

export function writeHistoryRequest(writer: MessageWriter, message: HistoryRequestInit): void {
  writer.bool(10, message.mayOmitValues);
  if (message.shardEnd !== undefined) writer.presentBytes(9, message.shardEnd);
  writer.bool(8, message.isStrict);
  writer.uint32(7, message.bytesMax);
  writer.uint32(6, message.waitMs);
  if (message.upTo !== undefined) writer.presentUint64(5, message.upTo);
  if (message.after !== undefined) writer.presentUint64(4, message.after);
  writer.bytes(3, message.end);
  writer.bytes(2, message.start);
  writer.bytes(1, message.key);
}

export function readHistoryRequest(
  reader: MessageReader,
  end: number,
  message: HistoryRequest = {
    key: EMPTY,
    start: EMPTY,
    end: EMPTY,
    after: undefined,
    upTo: undefined,
    waitMs: 0,
    bytesMax: 0,
    isStrict: false,
    shardEnd: undefined,
    mayOmitValues: false,
  },
): HistoryRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.key = reader.bytes();
        break;
      case 2:
        message.start = reader.bytes();
        break;
      case 3:
        message.end = reader.bytes();
        break;
      case 4:
        message.after = reader.uint64();
        break;
      case 5:
        message.upTo = reader.uint64();
        break;
      case 6:
        message.waitMs = reader.uint32();
        break;
      case 7:
        message.bytesMax = reader.uint32();
        break;
      case 8:
        message.isStrict = reader.bool();
        break;
      case 9:
        message.shardEnd = reader.bytes();
        break;
      case 10:
        message.mayOmitValues = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface HistoryResponse {
  /** The range of the shard. */ start: Uint8Array;
  end: Uint8Array;
  records: HistoryRecord[];
  /** The position that the records reach. With `origin_end`, that of the split. */
  position: number;
  /** The changes up to `position` are in the shard that ends at this key. */
  originEnd: Uint8Array | undefined;
  /** The shard has applied no change after `position`. */
  isLatest: boolean;
  /** The millionths of the history's size limit that the call has passed, including other keys. */
  turnoverPpm: number;
  omitsValues: boolean;
}

export interface HistoryResponseInit {
  readonly start?: Uint8Array | undefined;
  readonly end?: Uint8Array | undefined;
  readonly records?: readonly HistoryRecordInit[] | undefined;
  readonly position?: number | undefined;
  readonly originEnd?: Uint8Array | undefined;
  readonly isLatest?: boolean | undefined;
  readonly turnoverPpm?: number | undefined;
  readonly omitsValues?: boolean | undefined;
}

export const HistoryResponse: MessageCodec<HistoryResponseInit, HistoryResponse> = messageCodec(
  'matrixkv.v1.HistoryResponse',
  { write: writeHistoryResponse, read: readHistoryResponse },
);

export function writeHistoryResponse(writer: MessageWriter, message: HistoryResponseInit): void {
  writer.bool(8, message.omitsValues);
  writer.uint32(7, message.turnoverPpm);
  writer.bool(6, message.isLatest);
  if (message.originEnd !== undefined) writer.presentBytes(5, message.originEnd);
  writer.uint64(4, message.position);
  writer.messages(3, message.records, writeHistoryRecord);
  writer.bytes(2, message.end);
  writer.bytes(1, message.start);
}

export function readHistoryResponse(
  reader: MessageReader,
  end: number,
  message: HistoryResponse = {
    start: EMPTY,
    end: EMPTY,
    records: [],
    position: 0,
    originEnd: undefined,
    isLatest: false,
    turnoverPpm: 0,
    omitsValues: false,
  },
): HistoryResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.start = reader.bytes();
        break;
      case 2:
        message.end = reader.bytes();
        break;
      case 3:
        message.records.push(readHistoryRecord(reader, reader.end()));
        break;
      case 4:
        message.position = reader.uint64();
        break;
      case 5:
        message.originEnd = reader.bytes();
        break;
      case 6:
        message.isLatest = reader.bool();
        break;
      case 7:
        message.turnoverPpm = reader.uint32();
        break;
      case 8:
        message.omitsValues = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface HistoryRecord {
  position: number;
  events: WatchEvent[];
}

export interface HistoryRecordInit {
  readonly position?: number | undefined;
  readonly events?: readonly WatchEventInit[] | undefined;
}

export const HistoryRecord: MessageCodec<HistoryRecordInit, HistoryRecord> = messageCodec(
  'matrixkv.v1.HistoryRecord',
  { write: writeHistoryRecord, read: readHistoryRecord },
);

export function writeHistoryRecord(writer: MessageWriter, message: HistoryRecordInit): void {
  writer.messages(2, message.events, writeWatchEvent);
  writer.uint64(1, message.position);
}

export function readHistoryRecord(
  reader: MessageReader,
  end: number,
  message: HistoryRecord = { position: 0, events: [] },
): HistoryRecord {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.position = reader.uint64();
        break;
      case 2:
        message.events.push(readWatchEvent(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** The page of a scan, and the position in the shard's history at which it was read. */
export interface ListResponse {
  page: ScanResponse | undefined;
  position: number;
}

export interface ListResponseInit {
  readonly page?: ScanResponseInit | undefined;
  readonly position?: number | undefined;
}

export const ListResponse: MessageCodec<ListResponseInit, ListResponse> = messageCodec(
  'matrixkv.v1.ListResponse',
  { write: writeListResponse, read: readListResponse },
);

export function writeListResponse(writer: MessageWriter, message: ListResponseInit): void {
  writer.uint64(2, message.position);
  writer.message(1, message.page, writeScanResponse);
}

export function readListResponse(
  reader: MessageReader,
  end: number,
  message: ListResponse = { page: undefined, position: 0 },
): ListResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.page = readScanResponse(reader, reader.end(), message.page);
        break;
      case 2:
        message.position = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** A batch, one step of a two-phase commit, or a command of a lease. */
export interface TransactRequest {
  /** Encoded as in the shard's log. */ command: Uint8Array;
  /** The sender's time for ordering transactions. Nodes follow the highest. */
  time: number;
  /** Only for the revocation of a lease: each of its keys must have one of these prefixes, if any. */
  writablePrefixes: Uint8Array[];
  /** Only for a batch whose transaction has holds. */
  startedAt: number | undefined;
}

export interface TransactRequestInit {
  readonly command?: Uint8Array | undefined;
  readonly time?: number | undefined;
  readonly writablePrefixes?: readonly Uint8Array[] | undefined;
  readonly startedAt?: number | undefined;
}

export const TransactRequest: MessageCodec<TransactRequestInit, TransactRequest> = messageCodec(
  'matrixkv.v1.TransactRequest',
  { write: writeTransactRequest, read: readTransactRequest },
);

export function writeTransactRequest(writer: MessageWriter, message: TransactRequestInit): void {
  if (message.startedAt !== undefined) writer.presentUint64(4, message.startedAt);
  writer.bytesList(3, message.writablePrefixes);
  writer.uint64(2, message.time);
  writer.bytes(1, message.command);
}

export function readTransactRequest(
  reader: MessageReader,
  end: number,
  message: TransactRequest = {
    command: EMPTY,
    time: 0,
    writablePrefixes: [],
    startedAt: undefined,
  },
): TransactRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.command = reader.bytes();
        break;
      case 2:
        message.time = reader.uint64();
        break;
      case 3:
        reader.bytesList(message.writablePrefixes);
        break;
      case 4:
        message.startedAt = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface TransactResponse {
  /** Encoded as the state machine returned it. */ result: Uint8Array;
  time: number;
}

export interface TransactResponseInit {
  readonly result?: Uint8Array | undefined;
  readonly time?: number | undefined;
}

export const TransactResponse: MessageCodec<TransactResponseInit, TransactResponse> = messageCodec(
  'matrixkv.v1.TransactResponse',
  { write: writeTransactResponse, read: readTransactResponse },
);

export function writeTransactResponse(writer: MessageWriter, message: TransactResponseInit): void {
  writer.uint64(2, message.time);
  writer.bytes(1, message.result);
}

export function readTransactResponse(
  reader: MessageReader,
  end: number,
  message: TransactResponse = { result: EMPTY, time: 0 },
): TransactResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.result = reader.bytes();
        break;
      case 2:
        message.time = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** One step of a restore. Idempotent. It has no effect unless the shard's phase accepts it. */
export interface RestoreRequest {
  /** Any key in the shard. */ key: Uint8Array;
  /** One of inspect, begin, split, load, finish, abort. */
  action: string;
  backupId: string;
  /** For begin. */
  versionFloor: number;
  /** For split, in ascending order. */
  keys: Uint8Array[];
  /** For load, in ascending order: each key and value follows its length in four bytes. */
  entries: Uint8Array;
  /** For finish: if set, only a shard that ends at this key finishes. */
  end: Uint8Array | undefined;
}

export interface RestoreRequestInit {
  readonly key?: Uint8Array | undefined;
  readonly action?: string | undefined;
  readonly backupId?: string | undefined;
  readonly versionFloor?: number | undefined;
  readonly keys?: readonly Uint8Array[] | undefined;
  readonly entries?: Uint8Array | undefined;
  readonly end?: Uint8Array | undefined;
}

export const RestoreRequest: MessageCodec<RestoreRequestInit, RestoreRequest> = messageCodec(
  'matrixkv.v1.RestoreRequest',
  { write: writeRestoreRequest, read: readRestoreRequest },
);

export function writeRestoreRequest(writer: MessageWriter, message: RestoreRequestInit): void {
  if (message.end !== undefined) writer.presentBytes(7, message.end);
  writer.bytes(6, message.entries);
  writer.bytesList(5, message.keys);
  writer.uint64(4, message.versionFloor);
  writer.string(3, message.backupId);
  writer.string(2, message.action);
  writer.bytes(1, message.key);
}

export function readRestoreRequest(
  reader: MessageReader,
  end: number,
  message: RestoreRequest = {
    key: EMPTY,
    action: '',
    backupId: '',
    versionFloor: 0,
    keys: [],
    entries: EMPTY,
    end: undefined,
  },
): RestoreRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.key = reader.bytes();
        break;
      case 2:
        message.action = reader.string();
        break;
      case 3:
        message.backupId = reader.string();
        break;
      case 4:
        message.versionFloor = reader.uint64();
        break;
      case 5:
        reader.bytesList(message.keys);
        break;
      case 6:
        message.entries = reader.bytes();
        break;
      case 7:
        message.end = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface RestoreResponse {
  /** The shard's phase after the step: one of unwritten, written, begun, loading, finished. */
  phase: string;
  backupId: string;
  /** The step covered the keys below this one. Empty means no upper bound. */
  end: Uint8Array;
  /** The shard's version counter. */
  lastVersion: number;
}

export interface RestoreResponseInit {
  readonly phase?: string | undefined;
  readonly backupId?: string | undefined;
  readonly end?: Uint8Array | undefined;
  readonly lastVersion?: number | undefined;
}

export const RestoreResponse: MessageCodec<RestoreResponseInit, RestoreResponse> = messageCodec(
  'matrixkv.v1.RestoreResponse',
  { write: writeRestoreResponse, read: readRestoreResponse },
);

export function writeRestoreResponse(writer: MessageWriter, message: RestoreResponseInit): void {
  writer.uint64(4, message.lastVersion);
  writer.bytes(3, message.end);
  writer.string(2, message.backupId);
  writer.string(1, message.phase);
}

export function readRestoreResponse(
  reader: MessageReader,
  end: number,
  message: RestoreResponse = { phase: '', backupId: '', end: EMPTY, lastVersion: 0 },
): RestoreResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.phase = reader.string();
        break;
      case 2:
        message.backupId = reader.string();
        break;
      case 3:
        message.end = reader.bytes();
        break;
      case 4:
        message.lastVersion = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Splits the shard so that a shard starts at the key. Idempotent. */
export interface SplitRequest {
  key: Uint8Array;
}

export interface SplitRequestInit {
  readonly key?: Uint8Array | undefined;
}

export const SplitRequest: MessageCodec<SplitRequestInit, SplitRequest> = messageCodec(
  'matrixkv.v1.SplitRequest',
  { write: writeSplitRequest, read: readSplitRequest },
);

export function writeSplitRequest(writer: MessageWriter, message: SplitRequestInit): void {
  writer.bytes(1, message.key);
}

export function readSplitRequest(
  reader: MessageReader,
  end: number,
  message: SplitRequest = { key: EMPTY },
): SplitRequest {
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

export interface SplitResponse {
  /** The shard that starts at the key. */ shardId: number;
  /** The new shard that ends at the key. 0 if no split was needed. */
  leftShardId: number;
}

export interface SplitResponseInit {
  readonly shardId?: number | undefined;
  readonly leftShardId?: number | undefined;
}

export const SplitResponse: MessageCodec<SplitResponseInit, SplitResponse> = messageCodec(
  'matrixkv.v1.SplitResponse',
  { write: writeSplitResponse, read: readSplitResponse },
);

export function writeSplitResponse(writer: MessageWriter, message: SplitResponseInit): void {
  writer.uint64(2, message.leftShardId);
  writer.uint64(1, message.shardId);
}

export function readSplitResponse(
  reader: MessageReader,
  end: number,
  message: SplitResponse = { shardId: 0, leftShardId: 0 },
): SplitResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shardId = reader.uint64();
        break;
      case 2:
        message.leftShardId = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface StoreDescriptor {
  id: number;
  name: string;
  address: string;
  httpAddress: string;
  version: string;
  labels: Record<string, string>;
  isProphetMember: boolean;
}

export interface StoreDescriptorInit {
  readonly id?: number | undefined;
  readonly name?: string | undefined;
  readonly address?: string | undefined;
  readonly httpAddress?: string | undefined;
  readonly version?: string | undefined;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly isProphetMember?: boolean | undefined;
}

export const StoreDescriptor: MessageCodec<StoreDescriptorInit, StoreDescriptor> = messageCodec(
  'matrixkv.v1.StoreDescriptor',
  { write: writeStoreDescriptor, read: readStoreDescriptor },
);

export function writeStoreDescriptor(writer: MessageWriter, message: StoreDescriptorInit): void {
  writer.bool(7, message.isProphetMember);
  writer.strings(6, message.labels);
  writer.string(5, message.version);
  writer.string(4, message.httpAddress);
  writer.string(3, message.address);
  writer.string(2, message.name);
  writer.uint64(1, message.id);
}

export function readStoreDescriptor(
  reader: MessageReader,
  end: number,
  message: StoreDescriptor = {
    id: 0,
    name: '',
    address: '',
    httpAddress: '',
    version: '',
    labels: {},
    isProphetMember: false,
  },
): StoreDescriptor {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.id = reader.uint64();
        break;
      case 2:
        message.name = reader.string();
        break;
      case 3:
        message.address = reader.string();
        break;
      case 4:
        message.httpAddress = reader.string();
        break;
      case 5:
        message.version = reader.string();
        break;
      case 6:
        reader.strings(message.labels);
        break;
      case 7:
        message.isProphetMember = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Idempotent: a name that is already registered with this nonce gets the same id again. */
export interface RegisterStoreRequest {
  /** A new store omits the id. A known store sets it to announce a restart and its new address. */
  store: StoreDescriptor | undefined;
  incarnation: number;
  /** 16 random bytes, generated when the data directory was created. */
  nonce: Uint8Array;
  /** The previous incarnations, newest first. */
  earlierIncarnations: number[];
}

export interface RegisterStoreRequestInit {
  readonly store?: StoreDescriptorInit | undefined;
  readonly incarnation?: number | undefined;
  readonly nonce?: Uint8Array | undefined;
  readonly earlierIncarnations?: readonly number[] | undefined;
}

export const RegisterStoreRequest: MessageCodec<RegisterStoreRequestInit, RegisterStoreRequest> =
  messageCodec('matrixkv.v1.RegisterStoreRequest', {
    write: writeRegisterStoreRequest,
    read: readRegisterStoreRequest,
  });

export function writeRegisterStoreRequest(
  writer: MessageWriter,
  message: RegisterStoreRequestInit,
): void {
  writer.uint64s(4, message.earlierIncarnations);
  writer.bytes(3, message.nonce);
  writer.uint64(2, message.incarnation);
  writer.message(1, message.store, writeStoreDescriptor);
}

export function readRegisterStoreRequest(
  reader: MessageReader,
  end: number,
  message: RegisterStoreRequest = {
    store: undefined,
    incarnation: 0,
    nonce: EMPTY,
    earlierIncarnations: [],
  },
): RegisterStoreRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.store = readStoreDescriptor(reader, reader.end(), message.store);
        break;
      case 2:
        message.incarnation = reader.uint64();
        break;
      case 3:
        message.nonce = reader.bytes();
        break;
      case 4:
        reader.uint64s(message.earlierIncarnations);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface RegisterStoreResponse {
  storeId: number;
  /** The initial shards. Set once the bootstrap quorum is complete, by this call or an earlier one. */
  initialShards: Shard[];
}

export interface RegisterStoreResponseInit {
  readonly storeId?: number | undefined;
  readonly initialShards?: readonly ShardInit[] | undefined;
}

export const RegisterStoreResponse: MessageCodec<RegisterStoreResponseInit, RegisterStoreResponse> =
  messageCodec('matrixkv.v1.RegisterStoreResponse', {
    write: writeRegisterStoreResponse,
    read: readRegisterStoreResponse,
  });

export function writeRegisterStoreResponse(
  writer: MessageWriter,
  message: RegisterStoreResponseInit,
): void {
  writer.messages(2, message.initialShards, writeShard);
  writer.uint64(1, message.storeId);
}

export function readRegisterStoreResponse(
  reader: MessageReader,
  end: number,
  message: RegisterStoreResponse = { storeId: 0, initialShards: [] },
): RegisterStoreResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.storeId = reader.uint64();
        break;
      case 2:
        message.initialShards.push(readShard(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ReplicaHealth {
  replicaId: number;
  /** How long the leader has had no response from the replica. 0 if it is responding. */
  downSeconds: number;
  /** The replica is far behind, or is receiving a snapshot. */
  isPending: boolean;
}

export interface ReplicaHealthInit {
  readonly replicaId?: number | undefined;
  readonly downSeconds?: number | undefined;
  readonly isPending?: boolean | undefined;
}

export const ReplicaHealth: MessageCodec<ReplicaHealthInit, ReplicaHealth> = messageCodec(
  'matrixkv.v1.ReplicaHealth',
  { write: writeReplicaHealth, read: readReplicaHealth },
);

export function writeReplicaHealth(writer: MessageWriter, message: ReplicaHealthInit): void {
  writer.bool(3, message.isPending);
  writer.uint32(2, message.downSeconds);
  writer.uint64(1, message.replicaId);
}

export function readReplicaHealth(
  reader: MessageReader,
  end: number,
  message: ReplicaHealth = { replicaId: 0, downSeconds: 0, isPending: false },
): ReplicaHealth {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.replicaId = reader.uint64();
        break;
      case 2:
        message.downSeconds = reader.uint32();
        break;
      case 3:
        message.isPending = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** The status of a shard, reported by its leader. */
export interface ShardReport {
  shard: Shard | undefined;
  term: number;
  leaderReplicaId: number;
  health: ReplicaHealth[];
  sizeBytes: number;
  keys: number;
  /** What the state takes in the memory of each replica. */
  memoryBytes: number;
  /** The size to which the state may grow, or 0 if it has no quota. */
  quotaBytes: number;
}

export interface ShardReportInit {
  readonly shard?: ShardInit | undefined;
  readonly term?: number | undefined;
  readonly leaderReplicaId?: number | undefined;
  readonly health?: readonly ReplicaHealthInit[] | undefined;
  readonly sizeBytes?: number | undefined;
  readonly keys?: number | undefined;
  readonly memoryBytes?: number | undefined;
  readonly quotaBytes?: number | undefined;
}

export const ShardReport: MessageCodec<ShardReportInit, ShardReport> = messageCodec(
  'matrixkv.v1.ShardReport',
  { write: writeShardReport, read: readShardReport },
);

export function writeShardReport(writer: MessageWriter, message: ShardReportInit): void {
  writer.uint64(8, message.quotaBytes);
  writer.uint64(7, message.memoryBytes);
  writer.uint64(6, message.keys);
  writer.uint64(5, message.sizeBytes);
  writer.messages(4, message.health, writeReplicaHealth);
  writer.uint64(3, message.leaderReplicaId);
  writer.uint64(2, message.term);
  writer.message(1, message.shard, writeShard);
}

export function readShardReport(
  reader: MessageReader,
  end: number,
  message: ShardReport = {
    shard: undefined,
    term: 0,
    leaderReplicaId: 0,
    health: [],
    sizeBytes: 0,
    keys: 0,
    memoryBytes: 0,
    quotaBytes: 0,
  },
): ShardReport {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shard = readShard(reader, reader.end(), message.shard);
        break;
      case 2:
        message.term = reader.uint64();
        break;
      case 3:
        message.leaderReplicaId = reader.uint64();
        break;
      case 4:
        message.health.push(readReplicaHealth(reader, reader.end()));
        break;
      case 5:
        message.sizeBytes = reader.uint64();
        break;
      case 6:
        message.keys = reader.uint64();
        break;
      case 7:
        message.memoryBytes = reader.uint64();
        break;
      case 8:
        message.quotaBytes = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** A replica that is quarantined because one of its records is corrupt. */
export interface DamagedReplica {
  shardId: number;
  /** 0 if the id itself is unreadable. The store then learns it from the group. */
  replicaId: number;
}

export interface DamagedReplicaInit {
  readonly shardId?: number | undefined;
  readonly replicaId?: number | undefined;
}

export const DamagedReplica: MessageCodec<DamagedReplicaInit, DamagedReplica> = messageCodec(
  'matrixkv.v1.DamagedReplica',
  { write: writeDamagedReplica, read: readDamagedReplica },
);

export function writeDamagedReplica(writer: MessageWriter, message: DamagedReplicaInit): void {
  writer.uint64(2, message.replicaId);
  writer.uint64(1, message.shardId);
}

export function readDamagedReplica(
  reader: MessageReader,
  end: number,
  message: DamagedReplica = { shardId: 0, replicaId: 0 },
): DamagedReplica {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shardId = reader.uint64();
        break;
      case 2:
        message.replicaId = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface StoreHeartbeatRequest {
  storeId: number;
  incarnation: number;
  nonce: Uint8Array;
  capacityBytes: number;
  freeBytes: number;
  sizeBytes: number;
  shards: number;
  leaders: number;
  snapshotsSending: number;
  snapshotsReceiving: number;
  /** The shards that this store leads: those that changed, and periodically all of them. */
  reports: ShardReport[];
  /** True if `reports` contains every shard that this store leads. */
  isComplete: boolean;
  diskLevel: DiskLevel;
  /** The corrupt replicas on this store, up to a limit. The rest follow once these are replaced. */
  damagedReplicas: DamagedReplica[];
  /** The highest cluster version that the node supports. */
  supportedVersion: number;
  /** From the last response. Together they identify the list of stores that the caller has. */
  prophetTerm: number;
  storesRevision: number;
  /** The busiest shards that this store leads. */
  loads: LoadReport[];
  /** The node and its host have the CPU time to take over a part of a hot shard. */
  hasIdleCpu: boolean;
  /** The memory that the states of all replicas need, and how much they may take; 0 if unknown. */
  memoryBytes: number;
  memoryAllowanceBytes: number;
  /** How long work has recently waited for the event loop and the disk; 0 if unknown. */
  delayMs: number;
  /** The event loop has used most of a core. */
  isCpuBound: boolean;
}

export interface StoreHeartbeatRequestInit {
  readonly storeId?: number | undefined;
  readonly incarnation?: number | undefined;
  readonly nonce?: Uint8Array | undefined;
  readonly capacityBytes?: number | undefined;
  readonly freeBytes?: number | undefined;
  readonly sizeBytes?: number | undefined;
  readonly shards?: number | undefined;
  readonly leaders?: number | undefined;
  readonly snapshotsSending?: number | undefined;
  readonly snapshotsReceiving?: number | undefined;
  readonly reports?: readonly ShardReportInit[] | undefined;
  readonly isComplete?: boolean | undefined;
  readonly diskLevel?: DiskLevel | undefined;
  readonly damagedReplicas?: readonly DamagedReplicaInit[] | undefined;
  readonly supportedVersion?: number | undefined;
  readonly prophetTerm?: number | undefined;
  readonly storesRevision?: number | undefined;
  readonly loads?: readonly LoadReportInit[] | undefined;
  readonly hasIdleCpu?: boolean | undefined;
  readonly memoryBytes?: number | undefined;
  readonly memoryAllowanceBytes?: number | undefined;
  readonly delayMs?: number | undefined;
  readonly isCpuBound?: boolean | undefined;
}

export const StoreHeartbeatRequest: MessageCodec<StoreHeartbeatRequestInit, StoreHeartbeatRequest> =
  messageCodec('matrixkv.v1.StoreHeartbeatRequest', {
    write: writeStoreHeartbeatRequest,
    read: readStoreHeartbeatRequest,
  });

export function writeStoreHeartbeatRequest(
  writer: MessageWriter,
  message: StoreHeartbeatRequestInit,
): void {
  writer.bool(23, message.isCpuBound);
  writer.uint32(22, message.delayMs);
  writer.uint64(21, message.memoryAllowanceBytes);
  writer.uint64(20, message.memoryBytes);
  writer.bool(19, message.hasIdleCpu);
  writer.messages(18, message.loads, writeLoadReport);
  writer.uint64(17, message.storesRevision);
  writer.uint64(16, message.prophetTerm);
  writer.uint32(15, message.supportedVersion);
  writer.messages(14, message.damagedReplicas, writeDamagedReplica);
  writer.uint32(13, message.diskLevel);
  writer.bool(12, message.isComplete);
  writer.messages(11, message.reports, writeShardReport);
  writer.uint32(10, message.snapshotsReceiving);
  writer.uint32(9, message.snapshotsSending);
  writer.uint32(8, message.leaders);
  writer.uint32(7, message.shards);
  writer.uint64(6, message.sizeBytes);
  writer.uint64(5, message.freeBytes);
  writer.uint64(4, message.capacityBytes);
  writer.bytes(3, message.nonce);
  writer.uint64(2, message.incarnation);
  writer.uint64(1, message.storeId);
}

export function readStoreHeartbeatRequest(
  reader: MessageReader,
  end: number,
  message: StoreHeartbeatRequest = {
    storeId: 0,
    incarnation: 0,
    nonce: EMPTY,
    capacityBytes: 0,
    freeBytes: 0,
    sizeBytes: 0,
    shards: 0,
    leaders: 0,
    snapshotsSending: 0,
    snapshotsReceiving: 0,
    reports: [],
    isComplete: false,
    diskLevel: 0,
    damagedReplicas: [],
    supportedVersion: 0,
    prophetTerm: 0,
    storesRevision: 0,
    loads: [],
    hasIdleCpu: false,
    memoryBytes: 0,
    memoryAllowanceBytes: 0,
    delayMs: 0,
    isCpuBound: false,
  },
): StoreHeartbeatRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.storeId = reader.uint64();
        break;
      case 2:
        message.incarnation = reader.uint64();
        break;
      case 3:
        message.nonce = reader.bytes();
        break;
      case 4:
        message.capacityBytes = reader.uint64();
        break;
      case 5:
        message.freeBytes = reader.uint64();
        break;
      case 6:
        message.sizeBytes = reader.uint64();
        break;
      case 7:
        message.shards = reader.uint32();
        break;
      case 8:
        message.leaders = reader.uint32();
        break;
      case 9:
        message.snapshotsSending = reader.uint32();
        break;
      case 10:
        message.snapshotsReceiving = reader.uint32();
        break;
      case 11:
        message.reports.push(readShardReport(reader, reader.end()));
        break;
      case 12:
        message.isComplete = reader.bool();
        break;
      case 13:
        message.diskLevel = reader.uint32() as DiskLevel;
        break;
      case 14:
        message.damagedReplicas.push(readDamagedReplica(reader, reader.end()));
        break;
      case 15:
        message.supportedVersion = reader.uint32();
        break;
      case 16:
        message.prophetTerm = reader.uint64();
        break;
      case 17:
        message.storesRevision = reader.uint64();
        break;
      case 18:
        message.loads.push(readLoadReport(reader, reader.end()));
        break;
      case 19:
        message.hasIdleCpu = reader.bool();
        break;
      case 20:
        message.memoryBytes = reader.uint64();
        break;
      case 21:
        message.memoryAllowanceBytes = reader.uint64();
        break;
      case 22:
        message.delayMs = reader.uint32();
        break;
      case 23:
        message.isCpuBound = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface LoadReport {
  shardId: number;
  /** Requests per second, over the last few seconds. */
  reads: number;
  writes: number;
  /** The shard causes most of the load of a busy store, and no split would divide it. */
  isUnsplittable: boolean;
  /** Why the shard does not split although it is hot, such as "hot-key". Otherwise empty. */
  splitObstacle: string;
  /** Empty unless the shard is hot, and one key gets a large share of its requests. */
  hotKey: Uint8Array;
}

export interface LoadReportInit {
  readonly shardId?: number | undefined;
  readonly reads?: number | undefined;
  readonly writes?: number | undefined;
  readonly isUnsplittable?: boolean | undefined;
  readonly splitObstacle?: string | undefined;
  readonly hotKey?: Uint8Array | undefined;
}

export const LoadReport: MessageCodec<LoadReportInit, LoadReport> = messageCodec(
  'matrixkv.v1.LoadReport',
  { write: writeLoadReport, read: readLoadReport },
);

export function writeLoadReport(writer: MessageWriter, message: LoadReportInit): void {
  writer.bytes(6, message.hotKey);
  writer.string(5, message.splitObstacle);
  writer.bool(4, message.isUnsplittable);
  writer.uint32(3, message.writes);
  writer.uint32(2, message.reads);
  writer.uint64(1, message.shardId);
}

export function readLoadReport(
  reader: MessageReader,
  end: number,
  message: LoadReport = {
    shardId: 0,
    reads: 0,
    writes: 0,
    isUnsplittable: false,
    splitObstacle: '',
    hotKey: EMPTY,
  },
): LoadReport {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shardId = reader.uint64();
        break;
      case 2:
        message.reads = reader.uint32();
        break;
      case 3:
        message.writes = reader.uint32();
        break;
      case 4:
        message.isUnsplittable = reader.bool();
        break;
      case 5:
        message.splitObstacle = reader.string();
        break;
      case 6:
        message.hotKey = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AddLearner {
  replicaId: number;
  storeId: number;
}

export interface AddLearnerInit {
  readonly replicaId?: number | undefined;
  readonly storeId?: number | undefined;
}

export const AddLearner: MessageCodec<AddLearnerInit, AddLearner> = messageCodec(
  'matrixkv.v1.AddLearner',
  { write: writeAddLearner, read: readAddLearner },
);

export function writeAddLearner(writer: MessageWriter, message: AddLearnerInit): void {
  writer.uint64(2, message.storeId);
  writer.uint64(1, message.replicaId);
}

export function readAddLearner(
  reader: MessageReader,
  end: number,
  message: AddLearner = { replicaId: 0, storeId: 0 },
): AddLearner {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.replicaId = reader.uint64();
        break;
      case 2:
        message.storeId = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface Promote {
  replicaId: number;
}

export interface PromoteInit {
  readonly replicaId?: number | undefined;
}

export const Promote: MessageCodec<PromoteInit, Promote> = messageCodec('matrixkv.v1.Promote', {
  write: writePromote,
  read: readPromote,
});

export function writePromote(writer: MessageWriter, message: PromoteInit): void {
  writer.uint64(1, message.replicaId);
}

export function readPromote(
  reader: MessageReader,
  end: number,
  message: Promote = { replicaId: 0 },
): Promote {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.replicaId = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface Remove {
  replicaId: number;
}

export interface RemoveInit {
  readonly replicaId?: number | undefined;
}

export const Remove: MessageCodec<RemoveInit, Remove> = messageCodec('matrixkv.v1.Remove', {
  write: writeRemove,
  read: readRemove,
});

export function writeRemove(writer: MessageWriter, message: RemoveInit): void {
  writer.uint64(1, message.replicaId);
}

export function readRemove(
  reader: MessageReader,
  end: number,
  message: Remove = { replicaId: 0 },
): Remove {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.replicaId = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface TransferLeader {
  replicaId: number;
}

export interface TransferLeaderInit {
  readonly replicaId?: number | undefined;
}

export const TransferLeader: MessageCodec<TransferLeaderInit, TransferLeader> = messageCodec(
  'matrixkv.v1.TransferLeader',
  { write: writeTransferLeader, read: readTransferLeader },
);

export function writeTransferLeader(writer: MessageWriter, message: TransferLeaderInit): void {
  writer.uint64(1, message.replicaId);
}

export function readTransferLeader(
  reader: MessageReader,
  end: number,
  message: TransferLeader = { replicaId: 0 },
): TransferLeader {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.replicaId = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface Split {
  /** Ascending. Each key creates one new shard, and the last part keeps the original shard id. */
  keys: Uint8Array[];
}

export interface SplitInit {
  readonly keys?: readonly Uint8Array[] | undefined;
}

export const Split: MessageCodec<SplitInit, Split> = messageCodec('matrixkv.v1.Split', {
  write: writeSplit,
  read: readSplit,
});

export function writeSplit(writer: MessageWriter, message: SplitInit): void {
  writer.bytesList(1, message.keys);
}

export function readSplit(
  reader: MessageReader,
  end: number,
  message: Split = { keys: [] },
): Split {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        reader.bytesList(message.keys);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** One action that Prophet requests from a shard's leader. It is ignored if the epoch has changed. */
export interface ShardStep {
  shardId: number;
  epoch: Epoch | undefined;
  step:
    | { case: 'addLearner'; value: AddLearner }
    | { case: 'promote'; value: Promote }
    | { case: 'remove'; value: Remove }
    | { case: 'transferLeader'; value: TransferLeader }
    /** Unused: a leader decides on its splits. */
    | { case: 'split'; value: Split }
    | { case: undefined; value?: undefined };
}

export interface ShardStepInit {
  readonly shardId?: number | undefined;
  readonly epoch?: EpochInit | undefined;
  readonly step?:
    | { readonly case: 'addLearner'; readonly value: AddLearnerInit }
    | { readonly case: 'promote'; readonly value: PromoteInit }
    | { readonly case: 'remove'; readonly value: RemoveInit }
    | { readonly case: 'transferLeader'; readonly value: TransferLeaderInit }
    | { readonly case: 'split'; readonly value: SplitInit }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
}

export const ShardStep: MessageCodec<ShardStepInit, ShardStep> = messageCodec(
  'matrixkv.v1.ShardStep',
  { write: writeShardStep, read: readShardStep },
);

export function writeShardStep(writer: MessageWriter, message: ShardStepInit): void {
  switch (message.step?.case) {
    case 'addLearner':
      writer.message(3, message.step.value, writeAddLearner);
      break;
    case 'promote':
      writer.message(4, message.step.value, writePromote);
      break;
    case 'remove':
      writer.message(5, message.step.value, writeRemove);
      break;
    case 'transferLeader':
      writer.message(6, message.step.value, writeTransferLeader);
      break;
    case 'split':
      writer.message(7, message.step.value, writeSplit);
      break;
  }
  writer.message(2, message.epoch, writeEpoch);
  writer.uint64(1, message.shardId);
}

export function readShardStep(
  reader: MessageReader,
  end: number,
  message: ShardStep = { shardId: 0, epoch: undefined, step: { case: undefined } },
): ShardStep {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shardId = reader.uint64();
        break;
      case 2:
        message.epoch = readEpoch(reader, reader.end(), message.epoch);
        break;
      case 3:
        message.step = {
          case: 'addLearner',
          value: readAddLearner(
            reader,
            reader.end(),
            message.step.case === 'addLearner' ? message.step.value : undefined,
          ),
        };
        break;
      case 4:
        message.step = {
          case: 'promote',
          value: readPromote(
            reader,
            reader.end(),
            message.step.case === 'promote' ? message.step.value : undefined,
          ),
        };
        break;
      case 5:
        message.step = {
          case: 'remove',
          value: readRemove(
            reader,
            reader.end(),
            message.step.case === 'remove' ? message.step.value : undefined,
          ),
        };
        break;
      case 6:
        message.step = {
          case: 'transferLeader',
          value: readTransferLeader(
            reader,
            reader.end(),
            message.step.case === 'transferLeader' ? message.step.value : undefined,
          ),
        };
        break;
      case 7:
        message.step = {
          case: 'split',
          value: readSplit(
            reader,
            reader.end(),
            message.step.case === 'split' ? message.step.value : undefined,
          ),
        };
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface StoreHeartbeatResponse {
  prophetTerm: number;
  steps: ShardStep[];
  /** Shards created at bootstrap that have a replica on this store which it has never reported. */
  initialShards: Shard[];
  /** The addresses of all stores. Empty if the caller has the current list. */
  stores: StoreDescriptor[];
  /** Stores that reject new data because their disks are full. */
  fullStoreIds: number[];
  /** The calling store is being drained. */
  isDraining: boolean;
  /** For each entry of `stores`, the incarnation that registered last. */
  incarnations: number[];
  /** Changes with the list of stores. It is comparable only within one `prophet_term`. */
  storesRevision: number;
  /**
   * Set if the calling store has too much load and no shard that can move: the number of parts
   * into which it should split its busiest shard.
   */
  splitParts: number;
  /** Why `split_parts` is 0. */
  splitObstacle: string;
}

export interface StoreHeartbeatResponseInit {
  readonly prophetTerm?: number | undefined;
  readonly steps?: readonly ShardStepInit[] | undefined;
  readonly initialShards?: readonly ShardInit[] | undefined;
  readonly stores?: readonly StoreDescriptorInit[] | undefined;
  readonly fullStoreIds?: readonly number[] | undefined;
  readonly isDraining?: boolean | undefined;
  readonly incarnations?: readonly number[] | undefined;
  readonly storesRevision?: number | undefined;
  readonly splitParts?: number | undefined;
  readonly splitObstacle?: string | undefined;
}

export const StoreHeartbeatResponse: MessageCodec<
  StoreHeartbeatResponseInit,
  StoreHeartbeatResponse
> = messageCodec('matrixkv.v1.StoreHeartbeatResponse', {
  write: writeStoreHeartbeatResponse,
  read: readStoreHeartbeatResponse,
});

export function writeStoreHeartbeatResponse(
  writer: MessageWriter,
  message: StoreHeartbeatResponseInit,
): void {
  writer.string(10, message.splitObstacle);
  writer.uint32(9, message.splitParts);
  writer.uint64(8, message.storesRevision);
  writer.uint64s(7, message.incarnations);
  writer.bool(6, message.isDraining);
  writer.uint64s(5, message.fullStoreIds);
  writer.messages(4, message.stores, writeStoreDescriptor);
  writer.messages(3, message.initialShards, writeShard);
  writer.messages(2, message.steps, writeShardStep);
  writer.uint64(1, message.prophetTerm);
}

export function readStoreHeartbeatResponse(
  reader: MessageReader,
  end: number,
  message: StoreHeartbeatResponse = {
    prophetTerm: 0,
    steps: [],
    initialShards: [],
    stores: [],
    fullStoreIds: [],
    isDraining: false,
    incarnations: [],
    storesRevision: 0,
    splitParts: 0,
    splitObstacle: '',
  },
): StoreHeartbeatResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.prophetTerm = reader.uint64();
        break;
      case 2:
        message.steps.push(readShardStep(reader, reader.end()));
        break;
      case 3:
        message.initialShards.push(readShard(reader, reader.end()));
        break;
      case 4:
        message.stores.push(readStoreDescriptor(reader, reader.end()));
        break;
      case 5:
        reader.uint64s(message.fullStoreIds);
        break;
      case 6:
        message.isDraining = reader.bool();
        break;
      case 7:
        reader.uint64s(message.incarnations);
        break;
      case 8:
        message.storesRevision = reader.uint64();
        break;
      case 9:
        message.splitParts = reader.uint32();
        break;
      case 10:
        message.splitObstacle = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AllocateIdsRequest {
  count: number;
  /** Why a shard splits, as a sentence for the event log. It never contains a key. */
  splitReason: string;
}

export interface AllocateIdsRequestInit {
  readonly count?: number | undefined;
  readonly splitReason?: string | undefined;
}

export const AllocateIdsRequest: MessageCodec<AllocateIdsRequestInit, AllocateIdsRequest> =
  messageCodec('matrixkv.v1.AllocateIdsRequest', {
    write: writeAllocateIdsRequest,
    read: readAllocateIdsRequest,
  });

export function writeAllocateIdsRequest(
  writer: MessageWriter,
  message: AllocateIdsRequestInit,
): void {
  writer.string(2, message.splitReason);
  writer.uint32(1, message.count);
}

export function readAllocateIdsRequest(
  reader: MessageReader,
  end: number,
  message: AllocateIdsRequest = { count: 0, splitReason: '' },
): AllocateIdsRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.count = reader.uint32();
        break;
      case 2:
        message.splitReason = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AllocateIdsResponse {
  /** The first of `count` consecutive ids. */ first: number;
}

export interface AllocateIdsResponseInit {
  readonly first?: number | undefined;
}

export const AllocateIdsResponse: MessageCodec<AllocateIdsResponseInit, AllocateIdsResponse> =
  messageCodec('matrixkv.v1.AllocateIdsResponse', {
    write: writeAllocateIdsResponse,
    read: readAllocateIdsResponse,
  });

export function writeAllocateIdsResponse(
  writer: MessageWriter,
  message: AllocateIdsResponseInit,
): void {
  writer.uint64(1, message.first);
}

export function readAllocateIdsResponse(
  reader: MessageReader,
  end: number,
  message: AllocateIdsResponse = { first: 0 },
): AllocateIdsResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.first = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface RoutesRequest {
  start: Uint8Array;
  /** Empty means no upper bound. */
  end: Uint8Array;
  /** The maximum number of routes to return. 0 returns all. */
  limit: number;
}

export interface RoutesRequestInit {
  readonly start?: Uint8Array | undefined;
  readonly end?: Uint8Array | undefined;
  readonly limit?: number | undefined;
}

export const RoutesRequest: MessageCodec<RoutesRequestInit, RoutesRequest> = messageCodec(
  'matrixkv.v1.RoutesRequest',
  { write: writeRoutesRequest, read: readRoutesRequest },
);

export function writeRoutesRequest(writer: MessageWriter, message: RoutesRequestInit): void {
  writer.uint32(3, message.limit);
  writer.bytes(2, message.end);
  writer.bytes(1, message.start);
}

export function readRoutesRequest(
  reader: MessageReader,
  end: number,
  message: RoutesRequest = { start: EMPTY, end: EMPTY, limit: 0 },
): RoutesRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.start = reader.bytes();
        break;
      case 2:
        message.end = reader.bytes();
        break;
      case 3:
        message.limit = reader.uint32();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface Route {
  shard: Shard | undefined;
  leader: Leader | undefined;
  sizeBytes: number;
  keys: number;
  /** Absent for a shard without recent requests. */
  load: LoadReport | undefined;
}

export interface RouteInit {
  readonly shard?: ShardInit | undefined;
  readonly leader?: LeaderInit | undefined;
  readonly sizeBytes?: number | undefined;
  readonly keys?: number | undefined;
  readonly load?: LoadReportInit | undefined;
}

export const Route: MessageCodec<RouteInit, Route> = messageCodec('matrixkv.v1.Route', {
  write: writeRoute,
  read: readRoute,
});

export function writeRoute(writer: MessageWriter, message: RouteInit): void {
  writer.message(5, message.load, writeLoadReport);
  writer.uint64(4, message.keys);
  writer.uint64(3, message.sizeBytes);
  writer.message(2, message.leader, writeLeader);
  writer.message(1, message.shard, writeShard);
}

export function readRoute(
  reader: MessageReader,
  end: number,
  message: Route = { shard: undefined, leader: undefined, sizeBytes: 0, keys: 0, load: undefined },
): Route {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shard = readShard(reader, reader.end(), message.shard);
        break;
      case 2:
        message.leader = readLeader(reader, reader.end(), message.leader);
        break;
      case 3:
        message.sizeBytes = reader.uint64();
        break;
      case 4:
        message.keys = reader.uint64();
        break;
      case 5:
        message.load = readLoadReport(reader, reader.end(), message.load);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface RoutesResponse {
  /** In key order, without overlaps. Once the cluster is bootstrapped, only keyspaces leave gaps. */
  routes: Route[];
}

export interface RoutesResponseInit {
  readonly routes?: readonly RouteInit[] | undefined;
}

export const RoutesResponse: MessageCodec<RoutesResponseInit, RoutesResponse> = messageCodec(
  'matrixkv.v1.RoutesResponse',
  { write: writeRoutesResponse, read: readRoutesResponse },
);

export function writeRoutesResponse(writer: MessageWriter, message: RoutesResponseInit): void {
  writer.messages(1, message.routes, writeRoute);
}

export function readRoutesResponse(
  reader: MessageReader,
  end: number,
  message: RoutesResponse = { routes: [] },
): RoutesResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.routes.push(readRoute(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface StoresRequest {}

export interface StoresRequestInit {}

export const StoresRequest: MessageCodec<StoresRequestInit, StoresRequest> = messageCodec(
  'matrixkv.v1.StoresRequest',
  { write: writeStoresRequest, read: readStoresRequest },
);

export function writeStoresRequest(): void {}

export function readStoresRequest(
  reader: MessageReader,
  end: number,
  message: StoresRequest = {},
): StoresRequest {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface StoreStatus {
  store: StoreDescriptor | undefined;
  /** One of up, disconnected, down, draining, removed. */
  state: string;
  shards: number;
  leaders: number;
  sizeBytes: number;
  lastHeartbeatMs: number;
  blockedBy: string;
  capacityBytes: number;
  freeBytes: number;
  diskLevel: DiskLevel;
  /** Quarantined replicas that have not been replaced yet. */
  damagedReplicas: number;
  /** The incarnation that registered last. */
  incarnation: number;
}

export interface StoreStatusInit {
  readonly store?: StoreDescriptorInit | undefined;
  readonly state?: string | undefined;
  readonly shards?: number | undefined;
  readonly leaders?: number | undefined;
  readonly sizeBytes?: number | undefined;
  readonly lastHeartbeatMs?: number | undefined;
  readonly blockedBy?: string | undefined;
  readonly capacityBytes?: number | undefined;
  readonly freeBytes?: number | undefined;
  readonly diskLevel?: DiskLevel | undefined;
  readonly damagedReplicas?: number | undefined;
  readonly incarnation?: number | undefined;
}

export const StoreStatus: MessageCodec<StoreStatusInit, StoreStatus> = messageCodec(
  'matrixkv.v1.StoreStatus',
  { write: writeStoreStatus, read: readStoreStatus },
);

export function writeStoreStatus(writer: MessageWriter, message: StoreStatusInit): void {
  writer.uint64(12, message.incarnation);
  writer.uint32(11, message.damagedReplicas);
  writer.uint32(10, message.diskLevel);
  writer.uint64(9, message.freeBytes);
  writer.uint64(8, message.capacityBytes);
  writer.string(7, message.blockedBy);
  writer.uint64(6, message.lastHeartbeatMs);
  writer.uint64(5, message.sizeBytes);
  writer.uint32(4, message.leaders);
  writer.uint32(3, message.shards);
  writer.string(2, message.state);
  writer.message(1, message.store, writeStoreDescriptor);
}

export function readStoreStatus(
  reader: MessageReader,
  end: number,
  message: StoreStatus = {
    store: undefined,
    state: '',
    shards: 0,
    leaders: 0,
    sizeBytes: 0,
    lastHeartbeatMs: 0,
    blockedBy: '',
    capacityBytes: 0,
    freeBytes: 0,
    diskLevel: 0,
    damagedReplicas: 0,
    incarnation: 0,
  },
): StoreStatus {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.store = readStoreDescriptor(reader, reader.end(), message.store);
        break;
      case 2:
        message.state = reader.string();
        break;
      case 3:
        message.shards = reader.uint32();
        break;
      case 4:
        message.leaders = reader.uint32();
        break;
      case 5:
        message.sizeBytes = reader.uint64();
        break;
      case 6:
        message.lastHeartbeatMs = reader.uint64();
        break;
      case 7:
        message.blockedBy = reader.string();
        break;
      case 8:
        message.capacityBytes = reader.uint64();
        break;
      case 9:
        message.freeBytes = reader.uint64();
        break;
      case 10:
        message.diskLevel = reader.uint32() as DiskLevel;
        break;
      case 11:
        message.damagedReplicas = reader.uint32();
        break;
      case 12:
        message.incarnation = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface StoresResponse {
  stores: StoreStatus[];
  /** Distinguishes clusters that were created with the same id. */
  instanceId: string;
}

export interface StoresResponseInit {
  readonly stores?: readonly StoreStatusInit[] | undefined;
  readonly instanceId?: string | undefined;
}

export const StoresResponse: MessageCodec<StoresResponseInit, StoresResponse> = messageCodec(
  'matrixkv.v1.StoresResponse',
  { write: writeStoresResponse, read: readStoresResponse },
);

export function writeStoresResponse(writer: MessageWriter, message: StoresResponseInit): void {
  writer.string(2, message.instanceId);
  writer.messages(1, message.stores, writeStoreStatus);
}

export function readStoresResponse(
  reader: MessageReader,
  end: number,
  message: StoresResponse = { stores: [], instanceId: '' },
): StoresResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.stores.push(readStoreStatus(reader, reader.end()));
        break;
      case 2:
        message.instanceId = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ClusterRequest {}

export interface ClusterRequestInit {}

export const ClusterRequest: MessageCodec<ClusterRequestInit, ClusterRequest> = messageCodec(
  'matrixkv.v1.ClusterRequest',
  { write: writeClusterRequest, read: readClusterRequest },
);

export function writeClusterRequest(): void {}

export function readClusterRequest(
  reader: MessageReader,
  end: number,
  message: ClusterRequest = {},
): ClusterRequest {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface ReplicaDamage {
  shardId: number;
  replicaId: number;
  storeId: number;
  /** Why the replica is not being replaced. Empty while the replacement is in progress. */
  blockedBy: string;
}

export interface ReplicaDamageInit {
  readonly shardId?: number | undefined;
  readonly replicaId?: number | undefined;
  readonly storeId?: number | undefined;
  readonly blockedBy?: string | undefined;
}

export const ReplicaDamage: MessageCodec<ReplicaDamageInit, ReplicaDamage> = messageCodec(
  'matrixkv.v1.ReplicaDamage',
  { write: writeReplicaDamage, read: readReplicaDamage },
);

export function writeReplicaDamage(writer: MessageWriter, message: ReplicaDamageInit): void {
  writer.string(4, message.blockedBy);
  writer.uint64(3, message.storeId);
  writer.uint64(2, message.replicaId);
  writer.uint64(1, message.shardId);
}

export function readReplicaDamage(
  reader: MessageReader,
  end: number,
  message: ReplicaDamage = { shardId: 0, replicaId: 0, storeId: 0, blockedBy: '' },
): ReplicaDamage {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shardId = reader.uint64();
        break;
      case 2:
        message.replicaId = reader.uint64();
        break;
      case 3:
        message.storeId = reader.uint64();
        break;
      case 4:
        message.blockedBy = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** The health of a Prophet member, as seen by Prophet's leader. */
export interface MemberHealth {
  replicaId: number;
  isUp: boolean;
  isCaughtUp: boolean;
  isLearner: boolean;
}

export interface MemberHealthInit {
  readonly replicaId?: number | undefined;
  readonly isUp?: boolean | undefined;
  readonly isCaughtUp?: boolean | undefined;
  readonly isLearner?: boolean | undefined;
}

export const MemberHealth: MessageCodec<MemberHealthInit, MemberHealth> = messageCodec(
  'matrixkv.v1.MemberHealth',
  { write: writeMemberHealth, read: readMemberHealth },
);

export function writeMemberHealth(writer: MessageWriter, message: MemberHealthInit): void {
  writer.bool(4, message.isLearner);
  writer.bool(3, message.isCaughtUp);
  writer.bool(2, message.isUp);
  writer.uint64(1, message.replicaId);
}

export function readMemberHealth(
  reader: MessageReader,
  end: number,
  message: MemberHealth = { replicaId: 0, isUp: false, isCaughtUp: false, isLearner: false },
): MemberHealth {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.replicaId = reader.uint64();
        break;
      case 2:
        message.isUp = reader.bool();
        break;
      case 3:
        message.isCaughtUp = reader.bool();
        break;
      case 4:
        message.isLearner = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface Member {
  replicaId: number;
  name: string;
  address: string;
  /** Identifies the member's data directory. Empty until a node has claimed the member. */
  nonce: Uint8Array;
  /** The member's removal was requested and is not complete yet. */
  isLeaving: boolean;
}

export interface MemberInit {
  readonly replicaId?: number | undefined;
  readonly name?: string | undefined;
  readonly address?: string | undefined;
  readonly nonce?: Uint8Array | undefined;
  readonly isLeaving?: boolean | undefined;
}

export const Member: MessageCodec<MemberInit, Member> = messageCodec('matrixkv.v1.Member', {
  write: writeMember,
  read: readMember,
});

export function writeMember(writer: MessageWriter, message: MemberInit): void {
  writer.bool(5, message.isLeaving);
  writer.bytes(4, message.nonce);
  writer.string(3, message.address);
  writer.string(2, message.name);
  writer.uint64(1, message.replicaId);
}

export function readMember(
  reader: MessageReader,
  end: number,
  message: Member = { replicaId: 0, name: '', address: '', nonce: EMPTY, isLeaving: false },
): Member {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.replicaId = reader.uint64();
        break;
      case 2:
        message.name = reader.string();
        break;
      case 3:
        message.address = reader.string();
        break;
      case 4:
        message.nonce = reader.bytes();
        break;
      case 5:
        message.isLeaving = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Prophet's members, from the first membership change on (ADR 0041). A higher revision is newer. */
export interface Membership {
  revision: number;
  members: Member[];
  /** The members that were configured before the first change. */
  founders: MemberAddress[];
}

export interface MembershipInit {
  readonly revision?: number | undefined;
  readonly members?: readonly MemberInit[] | undefined;
  readonly founders?: readonly MemberAddressInit[] | undefined;
}

export const Membership: MessageCodec<MembershipInit, Membership> = messageCodec(
  'matrixkv.v1.Membership',
  { write: writeMembership, read: readMembership },
);

export function writeMembership(writer: MessageWriter, message: MembershipInit): void {
  writer.messages(3, message.founders, writeMemberAddress);
  writer.messages(2, message.members, writeMember);
  writer.uint64(1, message.revision);
}

export function readMembership(
  reader: MessageReader,
  end: number,
  message: Membership = { revision: 0, members: [], founders: [] },
): Membership {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.revision = reader.uint64();
        break;
      case 2:
        message.members.push(readMember(reader, reader.end()));
        break;
      case 3:
        message.founders.push(readMemberAddress(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface MemberAddress {
  name: string;
  address: string;
}

export interface MemberAddressInit {
  readonly name?: string | undefined;
  readonly address?: string | undefined;
}

export const MemberAddress: MessageCodec<MemberAddressInit, MemberAddress> = messageCodec(
  'matrixkv.v1.MemberAddress',
  { write: writeMemberAddress, read: readMemberAddress },
);

export function writeMemberAddress(writer: MessageWriter, message: MemberAddressInit): void {
  writer.string(2, message.address);
  writer.string(1, message.name);
}

export function readMemberAddress(
  reader: MessageReader,
  end: number,
  message: MemberAddress = { name: '', address: '' },
): MemberAddress {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        message.address = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ChangeMemberRequest {
  /** One of add, remove, replace. */ action: string;
  name: string;
  /** For add. */
  address: string;
  /** For remove and replace: the request has no effect if the name now belongs to another member. */
  replicaId: number;
  /** Asserts that the founders are configured with --join, although they were started without it. */
  isForced: boolean;
}

export interface ChangeMemberRequestInit {
  readonly action?: string | undefined;
  readonly name?: string | undefined;
  readonly address?: string | undefined;
  readonly replicaId?: number | undefined;
  readonly isForced?: boolean | undefined;
}

export const ChangeMemberRequest: MessageCodec<ChangeMemberRequestInit, ChangeMemberRequest> =
  messageCodec('matrixkv.v1.ChangeMemberRequest', {
    write: writeChangeMemberRequest,
    read: readChangeMemberRequest,
  });

export function writeChangeMemberRequest(
  writer: MessageWriter,
  message: ChangeMemberRequestInit,
): void {
  writer.bool(5, message.isForced);
  writer.uint64(4, message.replicaId);
  writer.string(3, message.address);
  writer.string(2, message.name);
  writer.string(1, message.action);
}

export function readChangeMemberRequest(
  reader: MessageReader,
  end: number,
  message: ChangeMemberRequest = {
    action: '',
    name: '',
    address: '',
    replicaId: 0,
    isForced: false,
  },
): ChangeMemberRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.action = reader.string();
        break;
      case 2:
        message.name = reader.string();
        break;
      case 3:
        message.address = reader.string();
        break;
      case 4:
        message.replicaId = reader.uint64();
        break;
      case 5:
        message.isForced = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ChangeMemberResponse {}

export interface ChangeMemberResponseInit {}

export const ChangeMemberResponse: MessageCodec<ChangeMemberResponseInit, ChangeMemberResponse> =
  messageCodec('matrixkv.v1.ChangeMemberResponse', {
    write: writeChangeMemberResponse,
    read: readChangeMemberResponse,
  });

export function writeChangeMemberResponse(): void {}

export function readChangeMemberResponse(
  reader: MessageReader,
  end: number,
  message: ChangeMemberResponse = {},
): ChangeMemberResponse {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface ClusterResponse {
  clusterId: string;
  bootstrapped: boolean;
  maxReplicas: number;
  prophetLeaderReplicaId: number;
  prophetTerm: number;
  stores: number;
  storesUp: number;
  shards: number;
  shardsUnderReplicated: number;
  shardsWithoutLeader: number;
  /** Limited in length. `StoreStatus` has the full counts. */
  damagedReplicas: ReplicaDamage[];
  /** The ids of the first few under-replicated shards. */
  underReplicatedShardIds: number[];
  /** Empty if the leader does not know their health. */
  prophetMembers: MemberHealth[];
  /** Absent until the first membership change. */
  membership: Membership | undefined;
  /** 0 means 1. */
  clusterVersion: number;
  /** Why the cluster version is lower than the leader's release allows; empty if it is not. */
  clusterVersionBlockedBy: string;
  /** About limits that the cluster is approaching. */
  warnings: Remark[];
  /** The circuit breaker is open. */
  isRepairPaused: boolean;
  /** The sum of the shards' quotas, and the data that the stores can hold; 0 if unknown. */
  quotaBytes: number;
  capacityBytes: number;
}

export interface ClusterResponseInit {
  readonly clusterId?: string | undefined;
  readonly bootstrapped?: boolean | undefined;
  readonly maxReplicas?: number | undefined;
  readonly prophetLeaderReplicaId?: number | undefined;
  readonly prophetTerm?: number | undefined;
  readonly stores?: number | undefined;
  readonly storesUp?: number | undefined;
  readonly shards?: number | undefined;
  readonly shardsUnderReplicated?: number | undefined;
  readonly shardsWithoutLeader?: number | undefined;
  readonly damagedReplicas?: readonly ReplicaDamageInit[] | undefined;
  readonly underReplicatedShardIds?: readonly number[] | undefined;
  readonly prophetMembers?: readonly MemberHealthInit[] | undefined;
  readonly membership?: MembershipInit | undefined;
  readonly clusterVersion?: number | undefined;
  readonly clusterVersionBlockedBy?: string | undefined;
  readonly warnings?: readonly RemarkInit[] | undefined;
  readonly isRepairPaused?: boolean | undefined;
  readonly quotaBytes?: number | undefined;
  readonly capacityBytes?: number | undefined;
}

export const ClusterResponse: MessageCodec<ClusterResponseInit, ClusterResponse> = messageCodec(
  'matrixkv.v1.ClusterResponse',
  { write: writeClusterResponse, read: readClusterResponse },
);

export function writeClusterResponse(writer: MessageWriter, message: ClusterResponseInit): void {
  writer.uint64(31, message.capacityBytes);
  writer.uint64(30, message.quotaBytes);
  writer.bool(18, message.isRepairPaused);
  writer.messages(17, message.warnings, writeRemark);
  writer.string(16, message.clusterVersionBlockedBy);
  writer.uint32(15, message.clusterVersion);
  writer.message(14, message.membership, writeMembership);
  writer.messages(13, message.prophetMembers, writeMemberHealth);
  writer.uint64s(12, message.underReplicatedShardIds);
  writer.messages(11, message.damagedReplicas, writeReplicaDamage);
  writer.uint32(10, message.shardsWithoutLeader);
  writer.uint32(9, message.shardsUnderReplicated);
  writer.uint32(8, message.shards);
  writer.uint32(7, message.storesUp);
  writer.uint32(6, message.stores);
  writer.uint64(5, message.prophetTerm);
  writer.uint64(4, message.prophetLeaderReplicaId);
  writer.uint32(3, message.maxReplicas);
  writer.bool(2, message.bootstrapped);
  writer.string(1, message.clusterId);
}

export function readClusterResponse(
  reader: MessageReader,
  end: number,
  message: ClusterResponse = {
    clusterId: '',
    bootstrapped: false,
    maxReplicas: 0,
    prophetLeaderReplicaId: 0,
    prophetTerm: 0,
    stores: 0,
    storesUp: 0,
    shards: 0,
    shardsUnderReplicated: 0,
    shardsWithoutLeader: 0,
    damagedReplicas: [],
    underReplicatedShardIds: [],
    prophetMembers: [],
    membership: undefined,
    clusterVersion: 0,
    clusterVersionBlockedBy: '',
    warnings: [],
    isRepairPaused: false,
    quotaBytes: 0,
    capacityBytes: 0,
  },
): ClusterResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.clusterId = reader.string();
        break;
      case 2:
        message.bootstrapped = reader.bool();
        break;
      case 3:
        message.maxReplicas = reader.uint32();
        break;
      case 4:
        message.prophetLeaderReplicaId = reader.uint64();
        break;
      case 5:
        message.prophetTerm = reader.uint64();
        break;
      case 6:
        message.stores = reader.uint32();
        break;
      case 7:
        message.storesUp = reader.uint32();
        break;
      case 8:
        message.shards = reader.uint32();
        break;
      case 9:
        message.shardsUnderReplicated = reader.uint32();
        break;
      case 10:
        message.shardsWithoutLeader = reader.uint32();
        break;
      case 11:
        message.damagedReplicas.push(readReplicaDamage(reader, reader.end()));
        break;
      case 12:
        reader.uint64s(message.underReplicatedShardIds);
        break;
      case 13:
        message.prophetMembers.push(readMemberHealth(reader, reader.end()));
        break;
      case 14:
        message.membership = readMembership(reader, reader.end(), message.membership);
        break;
      case 15:
        message.clusterVersion = reader.uint32();
        break;
      case 16:
        message.clusterVersionBlockedBy = reader.string();
        break;
      case 17:
        message.warnings.push(readRemark(reader, reader.end()));
        break;
      case 18:
        message.isRepairPaused = reader.bool();
        break;
      case 30:
        message.quotaBytes = reader.uint64();
        break;
      case 31:
        message.capacityBytes = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Checks whether the cluster can tolerate the loss of this store. */
export interface SafetyRequest {
  storeId: number;
}

export interface SafetyRequestInit {
  readonly storeId?: number | undefined;
}

export const SafetyRequest: MessageCodec<SafetyRequestInit, SafetyRequest> = messageCodec(
  'matrixkv.v1.SafetyRequest',
  { write: writeSafetyRequest, read: readSafetyRequest },
);

export function writeSafetyRequest(writer: MessageWriter, message: SafetyRequestInit): void {
  writer.uint64(1, message.storeId);
}

export function readSafetyRequest(
  reader: MessageReader,
  end: number,
  message: SafetyRequest = { storeId: 0 },
): SafetyRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.storeId = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** A human-readable sentence. */
export interface Remark {
  text: string;
}

export interface RemarkInit {
  readonly text?: string | undefined;
}

export const Remark: MessageCodec<RemarkInit, Remark> = messageCodec('matrixkv.v1.Remark', {
  write: writeRemark,
  read: readRemark,
});

export function writeRemark(writer: MessageWriter, message: RemarkInit): void {
  writer.string(1, message.text);
}

export function readRemark(
  reader: MessageReader,
  end: number,
  message: Remark = { text: '' },
): Remark {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.text = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface SafetyResponse {
  /** The store can be down temporarily. */ canRestart: boolean;
  /** The store's disk can be destroyed. */
  canForget: boolean;
  /** The reasons why it is unsafe. */
  blockers: Remark[];
  /** The consequences of proceeding, even if it is safe. */
  warnings: Remark[];
  /** The shards that lack a working replica because of the store's node. */
  missingReplicas: number;
}

export interface SafetyResponseInit {
  readonly canRestart?: boolean | undefined;
  readonly canForget?: boolean | undefined;
  readonly blockers?: readonly RemarkInit[] | undefined;
  readonly warnings?: readonly RemarkInit[] | undefined;
  readonly missingReplicas?: number | undefined;
}

export const SafetyResponse: MessageCodec<SafetyResponseInit, SafetyResponse> = messageCodec(
  'matrixkv.v1.SafetyResponse',
  { write: writeSafetyResponse, read: readSafetyResponse },
);

export function writeSafetyResponse(writer: MessageWriter, message: SafetyResponseInit): void {
  writer.uint32(5, message.missingReplicas);
  writer.messages(4, message.warnings, writeRemark);
  writer.messages(3, message.blockers, writeRemark);
  writer.bool(2, message.canForget);
  writer.bool(1, message.canRestart);
}

export function readSafetyResponse(
  reader: MessageReader,
  end: number,
  message: SafetyResponse = {
    canRestart: false,
    canForget: false,
    blockers: [],
    warnings: [],
    missingReplicas: 0,
  },
): SafetyResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.canRestart = reader.bool();
        break;
      case 2:
        message.canForget = reader.bool();
        break;
      case 3:
        message.blockers.push(readRemark(reader, reader.end()));
        break;
      case 4:
        message.warnings.push(readRemark(reader, reader.end()));
        break;
      case 5:
        message.missingReplicas = reader.uint32();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface DrainRequest {
  storeId: number;
  cancel: boolean;
}

export interface DrainRequestInit {
  readonly storeId?: number | undefined;
  readonly cancel?: boolean | undefined;
}

export const DrainRequest: MessageCodec<DrainRequestInit, DrainRequest> = messageCodec(
  'matrixkv.v1.DrainRequest',
  { write: writeDrainRequest, read: readDrainRequest },
);

export function writeDrainRequest(writer: MessageWriter, message: DrainRequestInit): void {
  writer.bool(2, message.cancel);
  writer.uint64(1, message.storeId);
}

export function readDrainRequest(
  reader: MessageReader,
  end: number,
  message: DrainRequest = { storeId: 0, cancel: false },
): DrainRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.storeId = reader.uint64();
        break;
      case 2:
        message.cancel = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface DrainResponse {}

export interface DrainResponseInit {}

export const DrainResponse: MessageCodec<DrainResponseInit, DrainResponse> = messageCodec(
  'matrixkv.v1.DrainResponse',
  { write: writeDrainResponse, read: readDrainResponse },
);

export function writeDrainResponse(): void {}

export function readDrainResponse(
  reader: MessageReader,
  end: number,
  message: DrainResponse = {},
): DrainResponse {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

/** Sent by a Prophet member with an empty data directory before it may vote (ADR 0008). */
export interface ProbeMemberRequest {
  name: string;
  /** Identifies the member's data directory. If empty, the request is a query and claims nothing. */
  nonce: Uint8Array;
  /** The member that the node claims; 0 from a founder. */
  replicaId: number;
}

export interface ProbeMemberRequestInit {
  readonly name?: string | undefined;
  readonly nonce?: Uint8Array | undefined;
  readonly replicaId?: number | undefined;
}

export const ProbeMemberRequest: MessageCodec<ProbeMemberRequestInit, ProbeMemberRequest> =
  messageCodec('matrixkv.v1.ProbeMemberRequest', {
    write: writeProbeMemberRequest,
    read: readProbeMemberRequest,
  });

export function writeProbeMemberRequest(
  writer: MessageWriter,
  message: ProbeMemberRequestInit,
): void {
  writer.uint64(3, message.replicaId);
  writer.bytes(2, message.nonce);
  writer.string(1, message.name);
}

export function readProbeMemberRequest(
  reader: MessageReader,
  end: number,
  message: ProbeMemberRequest = { name: '', nonce: EMPTY, replicaId: 0 },
): ProbeMemberRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        message.nonce = reader.bytes();
        break;
      case 3:
        message.replicaId = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ProbeMemberResponse {
  /** True if this name has participated with another disk, so the caller has lost its votes. */
  hasTakenPart: boolean;
}

export interface ProbeMemberResponseInit {
  readonly hasTakenPart?: boolean | undefined;
}

export const ProbeMemberResponse: MessageCodec<ProbeMemberResponseInit, ProbeMemberResponse> =
  messageCodec('matrixkv.v1.ProbeMemberResponse', {
    write: writeProbeMemberResponse,
    read: readProbeMemberResponse,
  });

export function writeProbeMemberResponse(
  writer: MessageWriter,
  message: ProbeMemberResponseInit,
): void {
  writer.bool(1, message.hasTakenPart);
}

export function readProbeMemberResponse(
  reader: MessageReader,
  end: number,
  message: ProbeMemberResponse = { hasTakenPart: false },
): ProbeMemberResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.hasTakenPart = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface TransferLeaderRequest {
  shardId: number;
  toStoreId: number;
}

export interface TransferLeaderRequestInit {
  readonly shardId?: number | undefined;
  readonly toStoreId?: number | undefined;
}

export const TransferLeaderRequest: MessageCodec<TransferLeaderRequestInit, TransferLeaderRequest> =
  messageCodec('matrixkv.v1.TransferLeaderRequest', {
    write: writeTransferLeaderRequest,
    read: readTransferLeaderRequest,
  });

export function writeTransferLeaderRequest(
  writer: MessageWriter,
  message: TransferLeaderRequestInit,
): void {
  writer.uint64(2, message.toStoreId);
  writer.uint64(1, message.shardId);
}

export function readTransferLeaderRequest(
  reader: MessageReader,
  end: number,
  message: TransferLeaderRequest = { shardId: 0, toStoreId: 0 },
): TransferLeaderRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shardId = reader.uint64();
        break;
      case 2:
        message.toStoreId = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface TransferLeaderResponse {}

export interface TransferLeaderResponseInit {}

export const TransferLeaderResponse: MessageCodec<
  TransferLeaderResponseInit,
  TransferLeaderResponse
> = messageCodec('matrixkv.v1.TransferLeaderResponse', {
  write: writeTransferLeaderResponse,
  read: readTransferLeaderResponse,
});

export function writeTransferLeaderResponse(): void {}

export function readTransferLeaderResponse(
  reader: MessageReader,
  end: number,
  message: TransferLeaderResponse = {},
): TransferLeaderResponse {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

/**
 * Sent by a replica that gets no messages from its group, to check whether it is still a member
 * (ADR 0031).
 */
export interface ProbeReplicaRequest {
  shardId: number;
  replicaId: number;
  /**
   * Set by a Prophet member that has voted or is about to. The receiver records the member's disk
   * and incarnation.
   */
  memberName: string;
  memberNonce: Uint8Array;
  incarnation: number;
  /** The previous incarnations, newest first. */
  earlierIncarnations: number[];
  /** Set by the leader after a split that prepares a merge. */
  tailSplit: TailSplit | undefined;
}

export interface ProbeReplicaRequestInit {
  readonly shardId?: number | undefined;
  readonly replicaId?: number | undefined;
  readonly memberName?: string | undefined;
  readonly memberNonce?: Uint8Array | undefined;
  readonly incarnation?: number | undefined;
  readonly earlierIncarnations?: readonly number[] | undefined;
  readonly tailSplit?: TailSplitInit | undefined;
}

export const ProbeReplicaRequest: MessageCodec<ProbeReplicaRequestInit, ProbeReplicaRequest> =
  messageCodec('matrixkv.v1.ProbeReplicaRequest', {
    write: writeProbeReplicaRequest,
    read: readProbeReplicaRequest,
  });

export function writeProbeReplicaRequest(
  writer: MessageWriter,
  message: ProbeReplicaRequestInit,
): void {
  writer.message(7, message.tailSplit, writeTailSplit);
  writer.uint64s(6, message.earlierIncarnations);
  writer.uint64(5, message.incarnation);
  writer.bytes(4, message.memberNonce);
  writer.string(3, message.memberName);
  writer.uint64(2, message.replicaId);
  writer.uint64(1, message.shardId);
}

export function readProbeReplicaRequest(
  reader: MessageReader,
  end: number,
  message: ProbeReplicaRequest = {
    shardId: 0,
    replicaId: 0,
    memberName: '',
    memberNonce: EMPTY,
    incarnation: 0,
    earlierIncarnations: [],
    tailSplit: undefined,
  },
): ProbeReplicaRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shardId = reader.uint64();
        break;
      case 2:
        message.replicaId = reader.uint64();
        break;
      case 3:
        message.memberName = reader.string();
        break;
      case 4:
        message.memberNonce = reader.bytes();
        break;
      case 5:
        message.incarnation = reader.uint64();
        break;
      case 6:
        reader.uint64s(message.earlierIncarnations);
        break;
      case 7:
        message.tailSplit = readTailSplit(reader, reader.end(), message.tailSplit);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Both shards are due for a merge, first the tail. The whole shard was due at `last_version`. */
export interface TailSplit {
  tail: number;
  rest: number;
  lastVersion: number;
}

export interface TailSplitInit {
  readonly tail?: number | undefined;
  readonly rest?: number | undefined;
  readonly lastVersion?: number | undefined;
}

export const TailSplit: MessageCodec<TailSplitInit, TailSplit> = messageCodec(
  'matrixkv.v1.TailSplit',
  { write: writeTailSplit, read: readTailSplit },
);

export function writeTailSplit(writer: MessageWriter, message: TailSplitInit): void {
  writer.uint64(3, message.lastVersion);
  writer.uint64(2, message.rest);
  writer.uint64(1, message.tail);
}

export function readTailSplit(
  reader: MessageReader,
  end: number,
  message: TailSplit = { tail: 0, rest: 0, lastVersion: 0 },
): TailSplit {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.tail = reader.uint64();
        break;
      case 2:
        message.rest = reader.uint64();
        break;
      case 3:
        message.lastVersion = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ProbeReplicaResponse {
  /** The shard as applied by the receiver's replica. Absent if the store has no such shard. */
  shard: Shard | undefined;
  /** For Prophet's group: true if the responding member has ever participated in an election. */
  hasHistory: boolean;
  /** The calling member had another disk when it first voted. */
  hasOtherDisk: boolean;
  /** The calling member runs on an outdated copy of its disk. */
  isLeftBehind: boolean;
  /** For Prophet's group: the highest cluster version that the responding node supports. */
  supportedVersion: number;
  /** For Prophet's group: the cluster version in that node's data directory. */
  clusterVersion: number;
  /** The generation that the receiver's replica has on disk; 0 if it has no replica in service. */
  durableGeneration: number;
  /** No merge of this shard should begin now. */
  isBusy: boolean;
  /** For Prophet's group: the responding node's options that apply to the whole cluster, by name. */
  clusterOptions: Record<string, string>;
  /** The store takes no new replicas, so no merge should bring it keys either. */
  isCrowded: boolean;
}

export interface ProbeReplicaResponseInit {
  readonly shard?: ShardInit | undefined;
  readonly hasHistory?: boolean | undefined;
  readonly hasOtherDisk?: boolean | undefined;
  readonly isLeftBehind?: boolean | undefined;
  readonly supportedVersion?: number | undefined;
  readonly clusterVersion?: number | undefined;
  readonly durableGeneration?: number | undefined;
  readonly isBusy?: boolean | undefined;
  readonly clusterOptions?: Readonly<Record<string, string>> | undefined;
  readonly isCrowded?: boolean | undefined;
}

export const ProbeReplicaResponse: MessageCodec<ProbeReplicaResponseInit, ProbeReplicaResponse> =
  messageCodec('matrixkv.v1.ProbeReplicaResponse', {
    write: writeProbeReplicaResponse,
    read: readProbeReplicaResponse,
  });

export function writeProbeReplicaResponse(
  writer: MessageWriter,
  message: ProbeReplicaResponseInit,
): void {
  writer.bool(10, message.isCrowded);
  writer.strings(9, message.clusterOptions);
  writer.bool(8, message.isBusy);
  writer.uint64(7, message.durableGeneration);
  writer.uint32(6, message.clusterVersion);
  writer.uint32(5, message.supportedVersion);
  writer.bool(4, message.isLeftBehind);
  writer.bool(3, message.hasOtherDisk);
  writer.bool(2, message.hasHistory);
  writer.message(1, message.shard, writeShard);
}

export function readProbeReplicaResponse(
  reader: MessageReader,
  end: number,
  message: ProbeReplicaResponse = {
    shard: undefined,
    hasHistory: false,
    hasOtherDisk: false,
    isLeftBehind: false,
    supportedVersion: 0,
    clusterVersion: 0,
    durableGeneration: 0,
    isBusy: false,
    clusterOptions: {},
    isCrowded: false,
  },
): ProbeReplicaResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shard = readShard(reader, reader.end(), message.shard);
        break;
      case 2:
        message.hasHistory = reader.bool();
        break;
      case 3:
        message.hasOtherDisk = reader.bool();
        break;
      case 4:
        message.isLeftBehind = reader.bool();
        break;
      case 5:
        message.supportedVersion = reader.uint32();
        break;
      case 6:
        message.clusterVersion = reader.uint32();
        break;
      case 7:
        message.durableGeneration = reader.uint64();
        break;
      case 8:
        message.isBusy = reader.bool();
        break;
      case 9:
        reader.strings(message.clusterOptions);
        break;
      case 10:
        message.isCrowded = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Fetches the hash of a replica's entire state at the log entry that requested it (lesson 23). */
export interface ReplicaHashRequest {
  shardId: number;
  replicaId: number;
  index: number;
}

export interface ReplicaHashRequestInit {
  readonly shardId?: number | undefined;
  readonly replicaId?: number | undefined;
  readonly index?: number | undefined;
}

export const ReplicaHashRequest: MessageCodec<ReplicaHashRequestInit, ReplicaHashRequest> =
  messageCodec('matrixkv.v1.ReplicaHashRequest', {
    write: writeReplicaHashRequest,
    read: readReplicaHashRequest,
  });

export function writeReplicaHashRequest(
  writer: MessageWriter,
  message: ReplicaHashRequestInit,
): void {
  writer.uint64(3, message.index);
  writer.uint64(2, message.replicaId);
  writer.uint64(1, message.shardId);
}

export function readReplicaHashRequest(
  reader: MessageReader,
  end: number,
  message: ReplicaHashRequest = { shardId: 0, replicaId: 0, index: 0 },
): ReplicaHashRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.shardId = reader.uint64();
        break;
      case 2:
        message.replicaId = reader.uint64();
        break;
      case 3:
        message.index = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ReplicaHashResponse {
  state: ReplicaHashResponse_State;
  /** SHA-256. Set in STATE_DONE. */
  hash: Uint8Array;
}

export interface ReplicaHashResponseInit {
  readonly state?: ReplicaHashResponse_State | undefined;
  readonly hash?: Uint8Array | undefined;
}

export const ReplicaHashResponse: MessageCodec<ReplicaHashResponseInit, ReplicaHashResponse> =
  messageCodec('matrixkv.v1.ReplicaHashResponse', {
    write: writeReplicaHashResponse,
    read: readReplicaHashResponse,
  });

export function writeReplicaHashResponse(
  writer: MessageWriter,
  message: ReplicaHashResponseInit,
): void {
  writer.bytes(2, message.hash);
  writer.uint32(1, message.state);
}

export function readReplicaHashResponse(
  reader: MessageReader,
  end: number,
  message: ReplicaHashResponse = { state: 0, hash: EMPTY },
): ReplicaHashResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.state = reader.uint32() as ReplicaHashResponse_State;
        break;
      case 2:
        message.hash = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Asks a Prophet member, leader or not, for the newest events of the terms that it led. */
export interface EventsRequest {
  limit: number;
  /** Only events after this position are returned. */
  afterTerm: number;
  afterSequence: number;
}

export interface EventsRequestInit {
  readonly limit?: number | undefined;
  readonly afterTerm?: number | undefined;
  readonly afterSequence?: number | undefined;
}

export const EventsRequest: MessageCodec<EventsRequestInit, EventsRequest> = messageCodec(
  'matrixkv.v1.EventsRequest',
  { write: writeEventsRequest, read: readEventsRequest },
);

export function writeEventsRequest(writer: MessageWriter, message: EventsRequestInit): void {
  writer.uint64(3, message.afterSequence);
  writer.uint64(2, message.afterTerm);
  writer.uint32(1, message.limit);
}

export function readEventsRequest(
  reader: MessageReader,
  end: number,
  message: EventsRequest = { limit: 0, afterTerm: 0, afterSequence: 0 },
): EventsRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.limit = reader.uint32();
        break;
      case 2:
        message.afterTerm = reader.uint64();
        break;
      case 3:
        message.afterSequence = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ClusterEvent {
  term: number;
  sequence: number;
  /** Milliseconds since 1970. */
  wallMs: number;
  type: string;
  isWarning: boolean;
  message: string;
  reason: string;
  shardId: number;
  storeId: number;
}

export interface ClusterEventInit {
  readonly term?: number | undefined;
  readonly sequence?: number | undefined;
  readonly wallMs?: number | undefined;
  readonly type?: string | undefined;
  readonly isWarning?: boolean | undefined;
  readonly message?: string | undefined;
  readonly reason?: string | undefined;
  readonly shardId?: number | undefined;
  readonly storeId?: number | undefined;
}

export const ClusterEvent: MessageCodec<ClusterEventInit, ClusterEvent> = messageCodec(
  'matrixkv.v1.ClusterEvent',
  { write: writeClusterEvent, read: readClusterEvent },
);

export function writeClusterEvent(writer: MessageWriter, message: ClusterEventInit): void {
  writer.uint64(9, message.storeId);
  writer.uint64(8, message.shardId);
  writer.string(7, message.reason);
  writer.string(6, message.message);
  writer.bool(5, message.isWarning);
  writer.string(4, message.type);
  writer.uint64(3, message.wallMs);
  writer.uint64(2, message.sequence);
  writer.uint64(1, message.term);
}

export function readClusterEvent(
  reader: MessageReader,
  end: number,
  message: ClusterEvent = {
    term: 0,
    sequence: 0,
    wallMs: 0,
    type: '',
    isWarning: false,
    message: '',
    reason: '',
    shardId: 0,
    storeId: 0,
  },
): ClusterEvent {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.term = reader.uint64();
        break;
      case 2:
        message.sequence = reader.uint64();
        break;
      case 3:
        message.wallMs = reader.uint64();
        break;
      case 4:
        message.type = reader.string();
        break;
      case 5:
        message.isWarning = reader.bool();
        break;
      case 6:
        message.message = reader.string();
        break;
      case 7:
        message.reason = reader.string();
        break;
      case 8:
        message.shardId = reader.uint64();
        break;
      case 9:
        message.storeId = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface EventsResponse {
  events: ClusterEvent[];
}

export interface EventsResponseInit {
  readonly events?: readonly ClusterEventInit[] | undefined;
}

export const EventsResponse: MessageCodec<EventsResponseInit, EventsResponse> = messageCodec(
  'matrixkv.v1.EventsResponse',
  { write: writeEventsResponse, read: readEventsResponse },
);

export function writeEventsResponse(writer: MessageWriter, message: EventsResponseInit): void {
  writer.messages(1, message.events, writeClusterEvent);
}

export function readEventsResponse(
  reader: MessageReader,
  end: number,
  message: EventsResponse = { events: [] },
): EventsResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.events.push(readClusterEvent(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/**
 * Asks a node for the totals of the key-value requests that clients have sent to it, and for
 * the usage of its keyspaces.
 */
export interface StatsRequest {}

export interface StatsRequestInit {}

export const StatsRequest: MessageCodec<StatsRequestInit, StatsRequest> = messageCodec(
  'matrixkv.v1.StatsRequest',
  { write: writeStatsRequest, read: readStatsRequest },
);

export function writeStatsRequest(): void {}

export function readStatsRequest(
  reader: MessageReader,
  end: number,
  message: StatsRequest = {},
): StatsRequest {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface RequestTotals {
  requests: number;
  errors: number;
  /** The number of requests in each latency bucket. The bounds double from 62.5 µs to 33 s. */
  latency: number[];
  /** The requests that were invalid or not allowed. They are not among the errors. */
  rejected: number;
}

export interface RequestTotalsInit {
  readonly requests?: number | undefined;
  readonly errors?: number | undefined;
  readonly latency?: readonly number[] | undefined;
  readonly rejected?: number | undefined;
}

export const RequestTotals: MessageCodec<RequestTotalsInit, RequestTotals> = messageCodec(
  'matrixkv.v1.RequestTotals',
  { write: writeRequestTotals, read: readRequestTotals },
);

export function writeRequestTotals(writer: MessageWriter, message: RequestTotalsInit): void {
  writer.uint64(4, message.rejected);
  writer.uint64s(3, message.latency);
  writer.uint64(2, message.errors);
  writer.uint64(1, message.requests);
}

export function readRequestTotals(
  reader: MessageReader,
  end: number,
  message: RequestTotals = { requests: 0, errors: 0, latency: [], rejected: 0 },
): RequestTotals {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.requests = reader.uint64();
        break;
      case 2:
        message.errors = reader.uint64();
        break;
      case 3:
        reader.uint64s(message.latency);
        break;
      case 4:
        message.rejected = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** What a keyspace uses of one node. */
export interface KeyspaceReport {
  name: string;
  /** The recent time that the next two fields cover. */
  windowMs: number;
  requests: number;
  threadMicros: number;
  memoryBytes: number;
  watches: number;
  /** From its leader: the limits that it has reached. */
  full: string[];
}

export interface KeyspaceReportInit {
  readonly name?: string | undefined;
  readonly windowMs?: number | undefined;
  readonly requests?: number | undefined;
  readonly threadMicros?: number | undefined;
  readonly memoryBytes?: number | undefined;
  readonly watches?: number | undefined;
  readonly full?: readonly string[] | undefined;
}

export const KeyspaceReport: MessageCodec<KeyspaceReportInit, KeyspaceReport> = messageCodec(
  'matrixkv.v1.KeyspaceReport',
  { write: writeKeyspaceReport, read: readKeyspaceReport },
);

export function writeKeyspaceReport(writer: MessageWriter, message: KeyspaceReportInit): void {
  writer.stringList(7, message.full);
  writer.uint64(6, message.watches);
  writer.uint64(5, message.memoryBytes);
  writer.uint64(4, message.threadMicros);
  writer.uint64(3, message.requests);
  writer.uint64(2, message.windowMs);
  writer.string(1, message.name);
}

export function readKeyspaceReport(
  reader: MessageReader,
  end: number,
  message: KeyspaceReport = {
    name: '',
    windowMs: 0,
    requests: 0,
    threadMicros: 0,
    memoryBytes: 0,
    watches: 0,
    full: [],
  },
): KeyspaceReport {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        message.windowMs = reader.uint64();
        break;
      case 3:
        message.requests = reader.uint64();
        break;
      case 4:
        message.threadMicros = reader.uint64();
        break;
      case 5:
        message.memoryBytes = reader.uint64();
        break;
      case 6:
        message.watches = reader.uint64();
        break;
      case 7:
        reader.stringList(message.full);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface StatsResponse {
  name: string;
  uptimeMs: number;
  reads: RequestTotals | undefined;
  writes: RequestTotals | undefined;
  keyspaces: KeyspaceReport[];
}

export interface StatsResponseInit {
  readonly name?: string | undefined;
  readonly uptimeMs?: number | undefined;
  readonly reads?: RequestTotalsInit | undefined;
  readonly writes?: RequestTotalsInit | undefined;
  readonly keyspaces?: readonly KeyspaceReportInit[] | undefined;
}

export const StatsResponse: MessageCodec<StatsResponseInit, StatsResponse> = messageCodec(
  'matrixkv.v1.StatsResponse',
  { write: writeStatsResponse, read: readStatsResponse },
);

export function writeStatsResponse(writer: MessageWriter, message: StatsResponseInit): void {
  writer.messages(5, message.keyspaces, writeKeyspaceReport);
  writer.message(4, message.writes, writeRequestTotals);
  writer.message(3, message.reads, writeRequestTotals);
  writer.uint64(2, message.uptimeMs);
  writer.string(1, message.name);
}

export function readStatsResponse(
  reader: MessageReader,
  end: number,
  message: StatsResponse = {
    name: '',
    uptimeMs: 0,
    reads: undefined,
    writes: undefined,
    keyspaces: [],
  },
): StatsResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        message.uptimeMs = reader.uint64();
        break;
      case 3:
        message.reads = readRequestTotals(reader, reader.end(), message.reads);
        break;
      case 4:
        message.writes = readRequestTotals(reader, reader.end(), message.writes);
        break;
      case 5:
        message.keyspaces.push(readKeyspaceReport(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface Permission {
  /** One of read, write, keyspace, monitor, admin. */ type: string;
  /** For read and write. */
  prefix: Uint8Array;
  /** For keyspace. */
  name: string;
}

export interface PermissionInit {
  readonly type?: string | undefined;
  readonly prefix?: Uint8Array | undefined;
  readonly name?: string | undefined;
}

export const Permission: MessageCodec<PermissionInit, Permission> = messageCodec(
  'matrixkv.v1.Permission',
  { write: writePermission, read: readPermission },
);

export function writePermission(writer: MessageWriter, message: PermissionInit): void {
  writer.string(3, message.name);
  writer.bytes(2, message.prefix);
  writer.string(1, message.type);
}

export function readPermission(
  reader: MessageReader,
  end: number,
  message: Permission = { type: '', prefix: EMPTY, name: '' },
): Permission {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.type = reader.string();
        break;
      case 2:
        message.prefix = reader.bytes();
        break;
      case 3:
        message.name = reader.string();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface Role {
  name: string;
  permissions: Permission[];
}

export interface RoleInit {
  readonly name?: string | undefined;
  readonly permissions?: readonly PermissionInit[] | undefined;
}

export const Role: MessageCodec<RoleInit, Role> = messageCodec('matrixkv.v1.Role', {
  write: writeRole,
  read: readRole,
});

export function writeRole(writer: MessageWriter, message: RoleInit): void {
  writer.messages(2, message.permissions, writePermission);
  writer.string(1, message.name);
}

export function readRole(
  reader: MessageReader,
  end: number,
  message: Role = { name: '', permissions: [] },
): Role {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        message.permissions.push(readPermission(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** The name of a role or user, or the id of a token. */
export interface PolicyName {
  name: string;
}

export interface PolicyNameInit {
  readonly name?: string | undefined;
}

export const PolicyName: MessageCodec<PolicyNameInit, PolicyName> = messageCodec(
  'matrixkv.v1.PolicyName',
  { write: writePolicyName, read: readPolicyName },
);

export function writePolicyName(writer: MessageWriter, message: PolicyNameInit): void {
  writer.string(1, message.name);
}

export function readPolicyName(
  reader: MessageReader,
  end: number,
  message: PolicyName = { name: '' },
): PolicyName {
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

export interface User {
  name: string;
  roles: PolicyName[];
}

export interface UserInit {
  readonly name?: string | undefined;
  readonly roles?: readonly PolicyNameInit[] | undefined;
}

export const User: MessageCodec<UserInit, User> = messageCodec('matrixkv.v1.User', {
  write: writeUser,
  read: readUser,
});

export function writeUser(writer: MessageWriter, message: UserInit): void {
  writer.messages(2, message.roles, writePolicyName);
  writer.string(1, message.name);
}

export function readUser(
  reader: MessageReader,
  end: number,
  message: User = { name: '', roles: [] },
): User {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        message.roles.push(readPolicyName(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface TokenRecord {
  /** The SHA-256 of the secret, in hex. */ hash: string;
  user: string;
  description: string;
  /** Milliseconds since 1970. */
  createdAt: number;
  expiresAt: number;
}

export interface TokenRecordInit {
  readonly hash?: string | undefined;
  readonly user?: string | undefined;
  readonly description?: string | undefined;
  readonly createdAt?: number | undefined;
  readonly expiresAt?: number | undefined;
}

export const TokenRecord: MessageCodec<TokenRecordInit, TokenRecord> = messageCodec(
  'matrixkv.v1.TokenRecord',
  { write: writeTokenRecord, read: readTokenRecord },
);

export function writeTokenRecord(writer: MessageWriter, message: TokenRecordInit): void {
  writer.uint64(5, message.expiresAt);
  writer.uint64(4, message.createdAt);
  writer.string(3, message.description);
  writer.string(2, message.user);
  writer.string(1, message.hash);
}

export function readTokenRecord(
  reader: MessageReader,
  end: number,
  message: TokenRecord = { hash: '', user: '', description: '', createdAt: 0, expiresAt: 0 },
): TokenRecord {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.hash = reader.string();
        break;
      case 2:
        message.user = reader.string();
        break;
      case 3:
        message.description = reader.string();
        break;
      case 4:
        message.createdAt = reader.uint64();
        break;
      case 5:
        message.expiresAt = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** The certificates of a user name that were issued before `at` are revoked. */
export interface CertificateCutoff {
  id: string;
  /** Milliseconds since 1970. */
  at: number;
}

export interface CertificateCutoffInit {
  readonly id?: string | undefined;
  readonly at?: number | undefined;
}

export const CertificateCutoff: MessageCodec<CertificateCutoffInit, CertificateCutoff> =
  messageCodec('matrixkv.v1.CertificateCutoff', {
    write: writeCertificateCutoff,
    read: readCertificateCutoff,
  });

export function writeCertificateCutoff(
  writer: MessageWriter,
  message: CertificateCutoffInit,
): void {
  writer.uint64(2, message.at);
  writer.string(1, message.id);
}

export function readCertificateCutoff(
  reader: MessageReader,
  end: number,
  message: CertificateCutoff = { id: '', at: 0 },
): CertificateCutoff {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.id = reader.string();
        break;
      case 2:
        message.at = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AccessPolicy {
  roles: Role[];
  users: User[];
  tokens: TokenRecord[];
  /** Ignored before cluster version 18. */
  cutoffs: CertificateCutoff[];
}

export interface AccessPolicyInit {
  readonly roles?: readonly RoleInit[] | undefined;
  readonly users?: readonly UserInit[] | undefined;
  readonly tokens?: readonly TokenRecordInit[] | undefined;
  readonly cutoffs?: readonly CertificateCutoffInit[] | undefined;
}

export const AccessPolicy: MessageCodec<AccessPolicyInit, AccessPolicy> = messageCodec(
  'matrixkv.v1.AccessPolicy',
  { write: writeAccessPolicy, read: readAccessPolicy },
);

export function writeAccessPolicy(writer: MessageWriter, message: AccessPolicyInit): void {
  writer.messages(4, message.cutoffs, writeCertificateCutoff);
  writer.messages(3, message.tokens, writeTokenRecord);
  writer.messages(2, message.users, writeUser);
  writer.messages(1, message.roles, writeRole);
}

export function readAccessPolicy(
  reader: MessageReader,
  end: number,
  message: AccessPolicy = { roles: [], users: [], tokens: [], cutoffs: [] },
): AccessPolicy {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.roles.push(readRole(reader, reader.end()));
        break;
      case 2:
        message.users.push(readUser(reader, reader.end()));
        break;
      case 3:
        message.tokens.push(readTokenRecord(reader, reader.end()));
        break;
      case 4:
        message.cutoffs.push(readCertificateCutoff(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** A linearizable read of the access policy. */
export interface ReadPolicyRequest {
  minRevision: number;
}

export interface ReadPolicyRequestInit {
  readonly minRevision?: number | undefined;
}

export const ReadPolicyRequest: MessageCodec<ReadPolicyRequestInit, ReadPolicyRequest> =
  messageCodec('matrixkv.v1.ReadPolicyRequest', {
    write: writeReadPolicyRequest,
    read: readReadPolicyRequest,
  });

export function writeReadPolicyRequest(
  writer: MessageWriter,
  message: ReadPolicyRequestInit,
): void {
  writer.uint64(1, message.minRevision);
}

export function readReadPolicyRequest(
  reader: MessageReader,
  end: number,
  message: ReadPolicyRequest = { minRevision: 0 },
): ReadPolicyRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.minRevision = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ReadPolicyResponse {
  revision: number;
  /** Absent if the revision is below `min_revision`. */
  policy: AccessPolicy | undefined;
}

export interface ReadPolicyResponseInit {
  readonly revision?: number | undefined;
  readonly policy?: AccessPolicyInit | undefined;
}

export const ReadPolicyResponse: MessageCodec<ReadPolicyResponseInit, ReadPolicyResponse> =
  messageCodec('matrixkv.v1.ReadPolicyResponse', {
    write: writeReadPolicyResponse,
    read: readReadPolicyResponse,
  });

export function writeReadPolicyResponse(
  writer: MessageWriter,
  message: ReadPolicyResponseInit,
): void {
  writer.message(2, message.policy, writeAccessPolicy);
  writer.uint64(1, message.revision);
}

export function readReadPolicyResponse(
  reader: MessageReader,
  end: number,
  message: ReadPolicyResponse = { revision: 0, policy: undefined },
): ReadPolicyResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.revision = reader.uint64();
        break;
      case 2:
        message.policy = readAccessPolicy(reader, reader.end(), message.policy);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Reads the base revision for a change. */
export interface PreparePolicyChangeRequest {}

export interface PreparePolicyChangeRequestInit {}

export const PreparePolicyChangeRequest: MessageCodec<
  PreparePolicyChangeRequestInit,
  PreparePolicyChangeRequest
> = messageCodec('matrixkv.v1.PreparePolicyChangeRequest', {
  write: writePreparePolicyChangeRequest,
  read: readPreparePolicyChangeRequest,
});

export function writePreparePolicyChangeRequest(): void {}

export function readPreparePolicyChangeRequest(
  reader: MessageReader,
  end: number,
  message: PreparePolicyChangeRequest = {},
): PreparePolicyChangeRequest {
  while (reader.isBefore(end)) {
    reader.field();
    reader.skip();
  }
  return message;
}

export interface PreparePolicyChangeResponse {
  revision: number;
  /** The leader's time, in milliseconds since 1970. */
  wallMs: number;
}

export interface PreparePolicyChangeResponseInit {
  readonly revision?: number | undefined;
  readonly wallMs?: number | undefined;
}

export const PreparePolicyChangeResponse: MessageCodec<
  PreparePolicyChangeResponseInit,
  PreparePolicyChangeResponse
> = messageCodec('matrixkv.v1.PreparePolicyChangeResponse', {
  write: writePreparePolicyChangeResponse,
  read: readPreparePolicyChangeResponse,
});

export function writePreparePolicyChangeResponse(
  writer: MessageWriter,
  message: PreparePolicyChangeResponseInit,
): void {
  writer.uint64(2, message.wallMs);
  writer.uint64(1, message.revision);
}

export function readPreparePolicyChangeResponse(
  reader: MessageReader,
  end: number,
  message: PreparePolicyChangeResponse = { revision: 0, wallMs: 0 },
): PreparePolicyChangeResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.revision = reader.uint64();
        break;
      case 2:
        message.wallMs = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Takes effect only if the policy still has the base revision. Idempotent. */
export interface ChangePolicyRequest {
  /** 16 random bytes, the same in every retry. */ changeId: Uint8Array;
  baseRevision: number;
  /** Determines which tokens have expired. Milliseconds since 1970. */
  wallMs: number;
  change:
    | { case: 'grantPermissions'; value: Role }
    | { case: 'revokePermissions'; value: Role }
    | { case: 'deleteRole'; value: PolicyName }
    | { case: 'grantRoles'; value: User }
    | { case: 'revokeRoles'; value: User }
    | { case: 'deleteUser'; value: PolicyName }
    | { case: 'createToken'; value: TokenRecord }
    | { case: 'deleteToken'; value: PolicyName }
    | { case: 'merge'; value: AccessPolicy }
    | { case: undefined; value?: undefined };
}

export interface ChangePolicyRequestInit {
  readonly changeId?: Uint8Array | undefined;
  readonly baseRevision?: number | undefined;
  readonly wallMs?: number | undefined;
  readonly change?:
    | { readonly case: 'grantPermissions'; readonly value: RoleInit }
    | { readonly case: 'revokePermissions'; readonly value: RoleInit }
    | { readonly case: 'deleteRole'; readonly value: PolicyNameInit }
    | { readonly case: 'grantRoles'; readonly value: UserInit }
    | { readonly case: 'revokeRoles'; readonly value: UserInit }
    | { readonly case: 'deleteUser'; readonly value: PolicyNameInit }
    | { readonly case: 'createToken'; readonly value: TokenRecordInit }
    | { readonly case: 'deleteToken'; readonly value: PolicyNameInit }
    | { readonly case: 'merge'; readonly value: AccessPolicyInit }
    | { readonly case: undefined; readonly value?: undefined }
    | undefined;
}

export const ChangePolicyRequest: MessageCodec<ChangePolicyRequestInit, ChangePolicyRequest> =
  messageCodec('matrixkv.v1.ChangePolicyRequest', {
    write: writeChangePolicyRequest,
    read: readChangePolicyRequest,
  });

export function writeChangePolicyRequest(
  writer: MessageWriter,
  message: ChangePolicyRequestInit,
): void {
  switch (message.change?.case) {
    case 'grantPermissions':
      writer.message(4, message.change.value, writeRole);
      break;
    case 'revokePermissions':
      writer.message(5, message.change.value, writeRole);
      break;
    case 'deleteRole':
      writer.message(6, message.change.value, writePolicyName);
      break;
    case 'grantRoles':
      writer.message(7, message.change.value, writeUser);
      break;
    case 'revokeRoles':
      writer.message(8, message.change.value, writeUser);
      break;
    case 'deleteUser':
      writer.message(9, message.change.value, writePolicyName);
      break;
    case 'createToken':
      writer.message(10, message.change.value, writeTokenRecord);
      break;
    case 'deleteToken':
      writer.message(11, message.change.value, writePolicyName);
      break;
    case 'merge':
      writer.message(12, message.change.value, writeAccessPolicy);
      break;
  }
  writer.uint64(3, message.wallMs);
  writer.uint64(2, message.baseRevision);
  writer.bytes(1, message.changeId);
}

export function readChangePolicyRequest(
  reader: MessageReader,
  end: number,
  message: ChangePolicyRequest = {
    changeId: EMPTY,
    baseRevision: 0,
    wallMs: 0,
    change: { case: undefined },
  },
): ChangePolicyRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.changeId = reader.bytes();
        break;
      case 2:
        message.baseRevision = reader.uint64();
        break;
      case 3:
        message.wallMs = reader.uint64();
        break;
      case 4:
        message.change = {
          case: 'grantPermissions',
          value: readRole(
            reader,
            reader.end(),
            message.change.case === 'grantPermissions' ? message.change.value : undefined,
          ),
        };
        break;
      case 5:
        message.change = {
          case: 'revokePermissions',
          value: readRole(
            reader,
            reader.end(),
            message.change.case === 'revokePermissions' ? message.change.value : undefined,
          ),
        };
        break;
      case 6:
        message.change = {
          case: 'deleteRole',
          value: readPolicyName(
            reader,
            reader.end(),
            message.change.case === 'deleteRole' ? message.change.value : undefined,
          ),
        };
        break;
      case 7:
        message.change = {
          case: 'grantRoles',
          value: readUser(
            reader,
            reader.end(),
            message.change.case === 'grantRoles' ? message.change.value : undefined,
          ),
        };
        break;
      case 8:
        message.change = {
          case: 'revokeRoles',
          value: readUser(
            reader,
            reader.end(),
            message.change.case === 'revokeRoles' ? message.change.value : undefined,
          ),
        };
        break;
      case 9:
        message.change = {
          case: 'deleteUser',
          value: readPolicyName(
            reader,
            reader.end(),
            message.change.case === 'deleteUser' ? message.change.value : undefined,
          ),
        };
        break;
      case 10:
        message.change = {
          case: 'createToken',
          value: readTokenRecord(
            reader,
            reader.end(),
            message.change.case === 'createToken' ? message.change.value : undefined,
          ),
        };
        break;
      case 11:
        message.change = {
          case: 'deleteToken',
          value: readPolicyName(
            reader,
            reader.end(),
            message.change.case === 'deleteToken' ? message.change.value : undefined,
          ),
        };
        break;
      case 12:
        message.change = {
          case: 'merge',
          value: readAccessPolicy(
            reader,
            reader.end(),
            message.change.case === 'merge' ? message.change.value : undefined,
          ),
        };
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface ChangePolicyResponse {
  /** A revision that includes the change, or 0 if another change came first. */ revision: number;
  /** Prophet's members and all stores, as of the commit or later. */
  nodes: MemberAddress[];
}

export interface ChangePolicyResponseInit {
  readonly revision?: number | undefined;
  readonly nodes?: readonly MemberAddressInit[] | undefined;
}

export const ChangePolicyResponse: MessageCodec<ChangePolicyResponseInit, ChangePolicyResponse> =
  messageCodec('matrixkv.v1.ChangePolicyResponse', {
    write: writeChangePolicyResponse,
    read: readChangePolicyResponse,
  });

export function writeChangePolicyResponse(
  writer: MessageWriter,
  message: ChangePolicyResponseInit,
): void {
  writer.messages(2, message.nodes, writeMemberAddress);
  writer.uint64(1, message.revision);
}

export function readChangePolicyResponse(
  reader: MessageReader,
  end: number,
  message: ChangePolicyResponse = { revision: 0, nodes: [] },
): ChangePolicyResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.revision = reader.uint64();
        break;
      case 2:
        message.nodes.push(readMemberAddress(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

/** Asks a node whether it checks credentials. */
export interface AuthStatusRequest {
  /** A node that does tries to load this revision of the policy before it responds. */
  minRevision: number;
}

export interface AuthStatusRequestInit {
  readonly minRevision?: number | undefined;
}

export const AuthStatusRequest: MessageCodec<AuthStatusRequestInit, AuthStatusRequest> =
  messageCodec('matrixkv.v1.AuthStatusRequest', {
    write: writeAuthStatusRequest,
    read: readAuthStatusRequest,
  });

export function writeAuthStatusRequest(
  writer: MessageWriter,
  message: AuthStatusRequestInit,
): void {
  writer.uint64(1, message.minRevision);
}

export function readAuthStatusRequest(
  reader: MessageReader,
  end: number,
  message: AuthStatusRequest = { minRevision: 0 },
): AuthStatusRequest {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.minRevision = reader.uint64();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface AuthStatusResponse {
  name: string;
  authEnabled: boolean;
  /** One of off, prefer, require. */
  tlsMode: string;
  isUnprotected: boolean;
  /** The revision of the node's copy of the policy. Absent if it has none. */
  revision: number | undefined;
  /** The warning of the node's `tls` health check, or empty. */
  tlsWarning: string;
  /** The node's durable copy of the protection record (kernel/cluster/protection.ts). */
  protection: number;
  /** The node runs with --auth, and has not seen the record cleared recently. */
  wantsProtection: boolean;
}

export interface AuthStatusResponseInit {
  readonly name?: string | undefined;
  readonly authEnabled?: boolean | undefined;
  readonly tlsMode?: string | undefined;
  readonly isUnprotected?: boolean | undefined;
  readonly revision?: number | undefined;
  readonly tlsWarning?: string | undefined;
  readonly protection?: number | undefined;
  readonly wantsProtection?: boolean | undefined;
}

export const AuthStatusResponse: MessageCodec<AuthStatusResponseInit, AuthStatusResponse> =
  messageCodec('matrixkv.v1.AuthStatusResponse', {
    write: writeAuthStatusResponse,
    read: readAuthStatusResponse,
  });

export function writeAuthStatusResponse(
  writer: MessageWriter,
  message: AuthStatusResponseInit,
): void {
  writer.bool(8, message.wantsProtection);
  writer.uint32(7, message.protection);
  writer.string(6, message.tlsWarning);
  if (message.revision !== undefined) writer.presentUint64(5, message.revision);
  writer.bool(4, message.isUnprotected);
  writer.string(3, message.tlsMode);
  writer.bool(2, message.authEnabled);
  writer.string(1, message.name);
}

export function readAuthStatusResponse(
  reader: MessageReader,
  end: number,
  message: AuthStatusResponse = {
    name: '',
    authEnabled: false,
    tlsMode: '',
    isUnprotected: false,
    revision: undefined,
    tlsWarning: '',
    protection: 0,
    wantsProtection: false,
  },
): AuthStatusResponse {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        message.authEnabled = reader.bool();
        break;
      case 3:
        message.tlsMode = reader.string();
        break;
      case 4:
        message.isUnprotected = reader.bool();
        break;
      case 5:
        message.revision = reader.uint64();
        break;
      case 6:
        message.tlsWarning = reader.string();
        break;
      case 7:
        message.protection = reader.uint32();
        break;
      case 8:
        message.wantsProtection = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export const PEER_PROTO: ProtoFile = {
  descriptor:
    'ChZtYXRyaXhrdi92MS9wZWVyLnByb3RvEgttYXRyaXhrdi52MRoYbWF0cml4a3YvdjEvYmFja3VwLnByb3RvGhltYXRyaXhrdi92MS9jYXRhbG9nLnByb3RvGhptYXRyaXhrdi92MS9rZXlzcGFjZS5wcm90bxoUbWF0cml4a3YvdjEva3YucHJvdG8aF21hdHJpeGt2L3YxL3JlYWRzLnByb3RvGhdtYXRyaXhrdi92MS9zaGFyZC5wcm90byKCEQoLUGVlclJlcXVlc3QSMQoFc2hhcmQYASABKAsyGS5tYXRyaXhrdi52MS5TaGFyZFJlcXVlc3RIAFIFc2hhcmQSSgoOcmVnaXN0ZXJfc3RvcmUYAiABKAsyIS5tYXRyaXhrdi52MS5SZWdpc3RlclN0b3JlUmVxdWVzdEgAUg1yZWdpc3RlclN0b3JlEk0KD3N0b3JlX2hlYXJ0YmVhdBgDIAEoCzIiLm1hdHJpeGt2LnYxLlN0b3JlSGVhcnRiZWF0UmVxdWVzdEgAUg5zdG9yZUhlYXJ0YmVhdBJECgxhbGxvY2F0ZV9pZHMYBCABKAsyHy5tYXRyaXhrdi52MS5BbGxvY2F0ZUlkc1JlcXVlc3RIAFILYWxsb2NhdGVJZHMSNAoGcm91dGVzGAUgASgLMhoubWF0cml4a3YudjEuUm91dGVzUmVxdWVzdEgAUgZyb3V0ZXMSNAoGc3RvcmVzGAYgASgLMhoubWF0cml4a3YudjEuU3RvcmVzUmVxdWVzdEgAUgZzdG9yZXMSNwoHY2x1c3RlchgHIAEoCzIbLm1hdHJpeGt2LnYxLkNsdXN0ZXJSZXF1ZXN0SABSB2NsdXN0ZXISMQoFZHJhaW4YCCABKAsyGS5tYXRyaXhrdi52MS5EcmFpblJlcXVlc3RIAFIFZHJhaW4SRAoMcHJvYmVfbWVtYmVyGAkgASgLMh8ubWF0cml4a3YudjEuUHJvYmVNZW1iZXJSZXF1ZXN0SABSC3Byb2JlTWVtYmVyEk0KD3RyYW5zZmVyX2xlYWRlchgKIAEoCzIiLm1hdHJpeGt2LnYxLlRyYW5zZmVyTGVhZGVyUmVxdWVzdEgAUg50cmFuc2ZlckxlYWRlchJHCg1wcm9iZV9yZXBsaWNhGAsgASgLMiAubWF0cml4a3YudjEuUHJvYmVSZXBsaWNhUmVxdWVzdEgAUgxwcm9iZVJlcGxpY2ESRAoMcmVwbGljYV9oYXNoGAwgASgLMh8ubWF0cml4a3YudjEuUmVwbGljYUhhc2hSZXF1ZXN0SABSC3JlcGxpY2FIYXNoEjQKBnNhZmV0eRgNIAEoCzIaLm1hdHJpeGt2LnYxLlNhZmV0eVJlcXVlc3RIAFIGc2FmZXR5EkcKDWNoYW5nZV9tZW1iZXIYDiABKAsyIC5tYXRyaXhrdi52MS5DaGFuZ2VNZW1iZXJSZXF1ZXN0SABSDGNoYW5nZU1lbWJlchI0CgZldmVudHMYECABKAsyGi5tYXRyaXhrdi52MS5FdmVudHNSZXF1ZXN0SABSBmV2ZW50cxIxCgVzdGF0cxgRIAEoCzIZLm1hdHJpeGt2LnYxLlN0YXRzUmVxdWVzdEgAUgVzdGF0cxJBCgtyZWFkX3BvbGljeRgSIAEoCzIeLm1hdHJpeGt2LnYxLlJlYWRQb2xpY3lSZXF1ZXN0SABSCnJlYWRQb2xpY3kSXQoVcHJlcGFyZV9wb2xpY3lfY2hhbmdlGBMgASgLMicubWF0cml4a3YudjEuUHJlcGFyZVBvbGljeUNoYW5nZVJlcXVlc3RIAFITcHJlcGFyZVBvbGljeUNoYW5nZRJHCg1jaGFuZ2VfcG9saWN5GBQgASgLMiAubWF0cml4a3YudjEuQ2hhbmdlUG9saWN5UmVxdWVzdEgAUgxjaGFuZ2VQb2xpY3kSQQoLYXV0aF9zdGF0dXMYFSABKAsyHi5tYXRyaXhrdi52MS5BdXRoU3RhdHVzUmVxdWVzdEgAUgphdXRoU3RhdHVzEkcKDWNvbmZpcm1fdGVybXMYFiABKAsyIC5tYXRyaXhrdi52MS5Db25maXJtVGVybXNSZXF1ZXN0SABSDGNvbmZpcm1UZXJtcxIrCgNwaW4YFyABKAsyFy5tYXRyaXhrdi52MS5QaW5SZXF1ZXN0SABSA3BpbhI+CgpyZWFkX2luZGV4GBggASgLMh0ubWF0cml4a3YudjEuUmVhZEluZGV4UmVxdWVzdEgAUglyZWFkSW5kZXgSPgoKZXRjZF9wb3J0cxgdIAEoCzIdLm1hdHJpeGt2LnYxLkV0Y2RQb3J0c1JlcXVlc3RIAFIJZXRjZFBvcnRzEjQKBmJhY2t1cBgeIAEoCzIaLm1hdHJpeGt2LnYxLkJhY2t1cFJlcXVlc3RIAFIGYmFja3VwEkoKDmxpc3Rfa2V5c3BhY2VzGB8gASgLMiEubWF0cml4a3YudjEuTGlzdEtleXNwYWNlc1JlcXVlc3RIAFINbGlzdEtleXNwYWNlcxJKCg5wbGFjZV9rZXlzcGFjZRggIAEoCzIhLm1hdHJpeGt2LnYxLlBsYWNlS2V5c3BhY2VSZXF1ZXN0SABSDXBsYWNlS2V5c3BhY2USRwoNbGFzdF9yZXZpc2lvbhghIAEoCzIgLm1hdHJpeGt2LnYxLkxhc3RSZXZpc2lvblJlcXVlc3RIAFIMbGFzdFJldmlzaW9uEk4KEGdpdmVfdXBfa2V5c3BhY2UYIiABKAsyIi5tYXRyaXhrdi52MS5HaXZlVXBLZXlzcGFjZVJlcXVlc3RIAFIOZ2l2ZVVwS2V5c3BhY2USUAoQcmVwb3J0X2tleXNwYWNlcxgjIAEoCzIjLm1hdHJpeGt2LnYxLlJlcG9ydEtleXNwYWNlc1JlcXVlc3RIAFIPcmVwb3J0S2V5c3BhY2VzEkoKDmNyZWF0ZV9yZXBsaWNhGCQgASgLMiEubWF0cml4a3YudjEuQ3JlYXRlUmVwbGljYVJlcXVlc3RIAFINY3JlYXRlUmVwbGljYRJHCg1zZXJ2aW5nX2xlYXNlGCUgASgLMiAubWF0cml4a3YudjEuU2VydmluZ0xlYXNlUmVxdWVzdEgAUgxzZXJ2aW5nTGVhc2VCCQoHcmVxdWVzdCLREQoMUGVlclJlc3BvbnNlEjIKBXNoYXJkGAEgASgLMhoubWF0cml4a3YudjEuU2hhcmRSZXNwb25zZUgAUgVzaGFyZBJLCg5yZWdpc3Rlcl9zdG9yZRgCIAEoCzIiLm1hdHJpeGt2LnYxLlJlZ2lzdGVyU3RvcmVSZXNwb25zZUgAUg1yZWdpc3RlclN0b3JlEk4KD3N0b3JlX2hlYXJ0YmVhdBgDIAEoCzIjLm1hdHJpeGt2LnYxLlN0b3JlSGVhcnRiZWF0UmVzcG9uc2VIAFIOc3RvcmVIZWFydGJlYXQSRQoMYWxsb2NhdGVfaWRzGAQgASgLMiAubWF0cml4a3YudjEuQWxsb2NhdGVJZHNSZXNwb25zZUgAUgthbGxvY2F0ZUlkcxI1CgZyb3V0ZXMYBSABKAsyGy5tYXRyaXhrdi52MS5Sb3V0ZXNSZXNwb25zZUgAUgZyb3V0ZXMSNQoGc3RvcmVzGAYgASgLMhsubWF0cml4a3YudjEuU3RvcmVzUmVzcG9uc2VIAFIGc3RvcmVzEjgKB2NsdXN0ZXIYByABKAsyHC5tYXRyaXhrdi52MS5DbHVzdGVyUmVzcG9uc2VIAFIHY2x1c3RlchIyCgVkcmFpbhgIIAEoCzIaLm1hdHJpeGt2LnYxLkRyYWluUmVzcG9uc2VIAFIFZHJhaW4SRQoMcHJvYmVfbWVtYmVyGAkgASgLMiAubWF0cml4a3YudjEuUHJvYmVNZW1iZXJSZXNwb25zZUgAUgtwcm9iZU1lbWJlchJOCg90cmFuc2Zlcl9sZWFkZXIYCiABKAsyIy5tYXRyaXhrdi52MS5UcmFuc2ZlckxlYWRlclJlc3BvbnNlSABSDnRyYW5zZmVyTGVhZGVyEkgKDXByb2JlX3JlcGxpY2EYCyABKAsyIS5tYXRyaXhrdi52MS5Qcm9iZVJlcGxpY2FSZXNwb25zZUgAUgxwcm9iZVJlcGxpY2ESRQoMcmVwbGljYV9oYXNoGAwgASgLMiAubWF0cml4a3YudjEuUmVwbGljYUhhc2hSZXNwb25zZUgAUgtyZXBsaWNhSGFzaBI1CgZzYWZldHkYDSABKAsyGy5tYXRyaXhrdi52MS5TYWZldHlSZXNwb25zZUgAUgZzYWZldHkSSAoNY2hhbmdlX21lbWJlchgOIAEoCzIhLm1hdHJpeGt2LnYxLkNoYW5nZU1lbWJlclJlc3BvbnNlSABSDGNoYW5nZU1lbWJlchIqCgVlcnJvchgPIAEoCzISLm1hdHJpeGt2LnYxLkVycm9ySABSBWVycm9yEjUKBmV2ZW50cxgQIAEoCzIbLm1hdHJpeGt2LnYxLkV2ZW50c1Jlc3BvbnNlSABSBmV2ZW50cxIyCgVzdGF0cxgRIAEoCzIaLm1hdHJpeGt2LnYxLlN0YXRzUmVzcG9uc2VIAFIFc3RhdHMSQgoLcmVhZF9wb2xpY3kYEiABKAsyHy5tYXRyaXhrdi52MS5SZWFkUG9saWN5UmVzcG9uc2VIAFIKcmVhZFBvbGljeRJeChVwcmVwYXJlX3BvbGljeV9jaGFuZ2UYEyABKAsyKC5tYXRyaXhrdi52MS5QcmVwYXJlUG9saWN5Q2hhbmdlUmVzcG9uc2VIAFITcHJlcGFyZVBvbGljeUNoYW5nZRJICg1jaGFuZ2VfcG9saWN5GBQgASgLMiEubWF0cml4a3YudjEuQ2hhbmdlUG9saWN5UmVzcG9uc2VIAFIMY2hhbmdlUG9saWN5EkIKC2F1dGhfc3RhdHVzGBUgASgLMh8ubWF0cml4a3YudjEuQXV0aFN0YXR1c1Jlc3BvbnNlSABSCmF1dGhTdGF0dXMSSAoNY29uZmlybV90ZXJtcxgWIAEoCzIhLm1hdHJpeGt2LnYxLkNvbmZpcm1UZXJtc1Jlc3BvbnNlSABSDGNvbmZpcm1UZXJtcxItCgNwaW4YFyABKAsyGS5tYXRyaXhrdi52MS5TY2FuUmVzcG9uc2VIAFIDcGluEj8KCnJlYWRfaW5kZXgYGCABKAsyHi5tYXRyaXhrdi52MS5SZWFkSW5kZXhSZXNwb25zZUgAUglyZWFkSW5kZXgSPwoKZXRjZF9wb3J0cxgdIAEoCzIeLm1hdHJpeGt2LnYxLkV0Y2RQb3J0c1Jlc3BvbnNlSABSCWV0Y2RQb3J0cxI1CgZiYWNrdXAYHiABKAsyGy5tYXRyaXhrdi52MS5CYWNrdXBSZXNwb25zZUgAUgZiYWNrdXASSwoObGlzdF9rZXlzcGFjZXMYHyABKAsyIi5tYXRyaXhrdi52MS5MaXN0S2V5c3BhY2VzUmVzcG9uc2VIAFINbGlzdEtleXNwYWNlcxJLCg5wbGFjZV9rZXlzcGFjZRggIAEoCzIiLm1hdHJpeGt2LnYxLlBsYWNlS2V5c3BhY2VSZXNwb25zZUgAUg1wbGFjZUtleXNwYWNlEkgKDWxhc3RfcmV2aXNpb24YISABKAsyIS5tYXRyaXhrdi52MS5MYXN0UmV2aXNpb25SZXNwb25zZUgAUgxsYXN0UmV2aXNpb24STwoQZ2l2ZV91cF9rZXlzcGFjZRgiIAEoCzIjLm1hdHJpeGt2LnYxLkdpdmVVcEtleXNwYWNlUmVzcG9uc2VIAFIOZ2l2ZVVwS2V5c3BhY2USUQoQcmVwb3J0X2tleXNwYWNlcxgjIAEoCzIkLm1hdHJpeGt2LnYxLlJlcG9ydEtleXNwYWNlc1Jlc3BvbnNlSABSD3JlcG9ydEtleXNwYWNlcxJLCg5jcmVhdGVfcmVwbGljYRgkIAEoCzIiLm1hdHJpeGt2LnYxLkNyZWF0ZVJlcGxpY2FSZXNwb25zZUgAUg1jcmVhdGVSZXBsaWNhEkgKDXNlcnZpbmdfbGVhc2UYJSABKAsyIS5tYXRyaXhrdi52MS5TZXJ2aW5nTGVhc2VSZXNwb25zZUgAUgxzZXJ2aW5nTGVhc2VCCgoIcmVzcG9uc2UiaQoTQ29uZmlybVRlcm1zUmVxdWVzdBIbCglzaGFyZF9pZHMYASADKARSCHNoYXJkSWRzEh8KC3JlcGxpY2FfaWRzGAIgAygEUgpyZXBsaWNhSWRzEhQKBXRlcm1zGAMgAygEUgV0ZXJtcyI0ChRDb25maXJtVGVybXNSZXNwb25zZRIcCgljb25maXJtZWQYASADKAhSCWNvbmZpcm1lZCKlAQoQUmVhZEluZGV4UmVxdWVzdBIbCglzaGFyZF9pZHMYASADKARSCHNoYXJkSWRzEh8KC3JlcGxpY2FfaWRzGAIgAygEUgpyZXBsaWNhSWRzEhQKBXRlcm1zGAMgAygEUgV0ZXJtcxIUCgVyZWFkcxgEIAMoBFIFcmVhZHMSJwoPZm9sbG93c19jb21taXRzGAUgAygIUg5mb2xsb3dzQ29tbWl0cyItChFSZWFkSW5kZXhSZXNwb25zZRIYCgdpbmRleGVzGAEgAygEUgdpbmRleGVzIoEKCgxTaGFyZFJlcXVlc3QSGQoIc2hhcmRfaWQYASABKARSB3NoYXJkSWQSHgoKZ2VuZXJhdGlvbhgCIAEoBFIKZ2VuZXJhdGlvbhIrCgNnZXQYAyABKAsyFy5tYXRyaXhrdi52MS5HZXRSZXF1ZXN0SABSA2dldBIrCgNwdXQYBCABKAsyFy5tYXRyaXhrdi52MS5QdXRSZXF1ZXN0SABSA3B1dBI0CgZkZWxldGUYBSABKAsyGi5tYXRyaXhrdi52MS5EZWxldGVSZXF1ZXN0SABSBmRlbGV0ZRIuCgRzY2FuGAYgASgLMhgubWF0cml4a3YudjEuU2NhblJlcXVlc3RIAFIEc2NhbhIxCgViYXRjaBgIIAEoCzIZLm1hdHJpeGt2LnYxLkJhdGNoUmVxdWVzdEgAUgViYXRjaBIxCgVjb3VudBgJIAEoCzIZLm1hdHJpeGt2LnYxLkNvdW50UmVxdWVzdEgAUgVjb3VudBIxCgVzcGxpdBgKIAEoCzIZLm1hdHJpeGt2LnYxLlNwbGl0UmVxdWVzdEgAUgVzcGxpdBI3CgdyZXN0b3JlGAsgASgLMhsubWF0cml4a3YudjEuUmVzdG9yZVJlcXVlc3RIAFIHcmVzdG9yZRI6Cgh0cmFuc2FjdBgNIAEoCzIcLm1hdHJpeGt2LnYxLlRyYW5zYWN0UmVxdWVzdEgAUgh0cmFuc2FjdBI3CgdoaXN0b3J5GA4gASgLMhsubWF0cml4a3YudjEuSGlzdG9yeVJlcXVlc3RIAFIHaGlzdG9yeRIuCgRsaXN0GA8gASgLMhgubWF0cml4a3YudjEuU2NhblJlcXVlc3RIAFIEbGlzdBI+CgxkZWxldGVfcmFuZ2UYECABKAsyGS5tYXRyaXhrdi52MS5Db3VudFJlcXVlc3RIAFILZGVsZXRlUmFuZ2USOgoIa2V5c3BhY2UYESABKAsyHC5tYXRyaXhrdi52MS5LZXlzcGFjZVJlcXVlc3RIAFIIa2V5c3BhY2USQwoNa2V5c3BhY2VfcmVhZBgSIAEoCzIcLm1hdHJpeGt2LnYxLktleXNwYWNlUmVxdWVzdEgAUgxrZXlzcGFjZVJlYWQSQQoLcmVhZF9sZWFzZXMYEyABKAsyHi5tYXRyaXhrdi52MS5SZWFkTGVhc2VzUmVxdWVzdEgAUgpyZWFkTGVhc2VzEjcKB2NvbGxlY3QYFCABKAsyGy5tYXRyaXhrdi52MS5Db2xsZWN0UmVxdWVzdEgAUgdjb2xsZWN0EkQKDGNvbmZpcm1fbWFyaxgVIAEoCzIfLm1hdHJpeGt2LnYxLkNvbmZpcm1NYXJrUmVxdWVzdEgAUgtjb25maXJtTWFyaxJHCg1yZWxlYXNlX2hvbGRzGBYgASgLMiAubWF0cml4a3YudjEuUmVsZWFzZUhvbGRzUmVxdWVzdEgAUgxyZWxlYXNlSG9sZHMSLgoHc2Vzc2lvbhgHIAEoCzIULm1hdHJpeGt2LnYxLlNlc3Npb25SB3Nlc3Npb24SIAoJYmFja3VwX2lkGAwgASgJSAFSCGJhY2t1cElkiAEBEi0KA2FnZRgXIAEoCzIbLm1hdHJpeGt2LnYxLlRyYW5zYWN0aW9uQWdlUgNhZ2USFwoHY2FsbF9pZBgYIAEoBFIGY2FsbElkQgsKCW9wZXJhdGlvbkIMCgpfYmFja3VwX2lkIj8KDlRyYW5zYWN0aW9uQWdlEh0KCnN0YXJ0ZWRfYXQYASABKARSCXN0YXJ0ZWRBdBIOCgJpZBgCIAEoDFICaWQi4gcKDVNoYXJkUmVzcG9uc2USLAoDZ2V0GAEgASgLMhgubWF0cml4a3YudjEuR2V0UmVzcG9uc2VIAFIDZ2V0EiwKA3B1dBgCIAEoCzIYLm1hdHJpeGt2LnYxLlB1dFJlc3BvbnNlSABSA3B1dBI1CgZkZWxldGUYAyABKAsyGy5tYXRyaXhrdi52MS5EZWxldGVSZXNwb25zZUgAUgZkZWxldGUSLwoEc2NhbhgEIAEoCzIZLm1hdHJpeGt2LnYxLlNjYW5SZXNwb25zZUgAUgRzY2FuEjIKBWJhdGNoGAUgASgLMhoubWF0cml4a3YudjEuQmF0Y2hSZXNwb25zZUgAUgViYXRjaBIyCgVjb3VudBgGIAEoCzIaLm1hdHJpeGt2LnYxLkNvdW50UmVzcG9uc2VIAFIFY291bnQSMgoFc3BsaXQYByABKAsyGi5tYXRyaXhrdi52MS5TcGxpdFJlc3BvbnNlSABSBXNwbGl0EjgKB3Jlc3RvcmUYCCABKAsyHC5tYXRyaXhrdi52MS5SZXN0b3JlUmVzcG9uc2VIAFIHcmVzdG9yZRI7Cgh0cmFuc2FjdBgJIAEoCzIdLm1hdHJpeGt2LnYxLlRyYW5zYWN0UmVzcG9uc2VIAFIIdHJhbnNhY3QSPQoMc2Nhbl90b19sb2NrGAogASgLMhkubWF0cml4a3YudjEuU2NhblJlc3BvbnNlSABSCnNjYW5Ub0xvY2sSOAoHaGlzdG9yeRgLIAEoCzIcLm1hdHJpeGt2LnYxLkhpc3RvcnlSZXNwb25zZUgAUgdoaXN0b3J5Ei8KBGxpc3QYDCABKAsyGS5tYXRyaXhrdi52MS5MaXN0UmVzcG9uc2VIAFIEbGlzdBI/CgxkZWxldGVfcmFuZ2UYDSABKAsyGi5tYXRyaXhrdi52MS5Db3VudFJlc3BvbnNlSABSC2RlbGV0ZVJhbmdlEjsKCGtleXNwYWNlGA4gASgLMh0ubWF0cml4a3YudjEuS2V5c3BhY2VSZXNwb25zZUgAUghrZXlzcGFjZRJCCgtyZWFkX2xlYXNlcxgPIAEoCzIfLm1hdHJpeGt2LnYxLlJlYWRMZWFzZXNSZXNwb25zZUgAUgpyZWFkTGVhc2VzEjgKB2NvbGxlY3QYECABKAsyHC5tYXRyaXhrdi52MS5Db2xsZWN0UmVzcG9uc2VIAFIHY29sbGVjdBIjCgxjb25maXJtX21hcmsYESABKAhIAFILY29uZmlybU1hcmsSJQoNcmVsZWFzZV9ob2xkcxgSIAEoCEgAUgxyZWxlYXNlSG9sZHNCCAoGcmVzdWx0Ij0KDUxlYXNlUG9zaXRpb24SEgoEbmFtZRgBIAEoDFIEbmFtZRIYCgd2ZXJzaW9uGAIgASgEUgd2ZXJzaW9uIpABChFSZWFkTGVhc2VzUmVxdWVzdBIuCgRmcm9tGAEgASgLMhoubWF0cml4a3YudjEuTGVhc2VQb3NpdGlvblIEZnJvbRIQCgNlbmQYAiABKAxSA2VuZBIUCgVsaW1pdBgDIAEoDVIFbGltaXQSIwoNd2l0aF9iaW5kaW5ncxgEIAEoCFIMd2l0aEJpbmRpbmdzIjoKDExlYXNlQmluZGluZxIQCgNrZXkYASABKAxSA2tleRIYCgd2ZXJzaW9uGAIgASgEUgd2ZXJzaW9uIqoBCgtTdG9yZWRMZWFzZRIqCgJpZBgBIAEoCzIaLm1hdHJpeGt2LnYxLkxlYXNlUG9zaXRpb25SAmlkEhUKBnR0bF9tcxgCIAEoBFIFdHRsTXMSIQoMcmVtYWluaW5nX21zGAMgASgEUgtyZW1haW5pbmdNcxI1CghiaW5kaW5ncxgEIAMoCzIZLm1hdHJpeGt2LnYxLkxlYXNlQmluZGluZ1IIYmluZGluZ3MidgoSUmVhZExlYXNlc1Jlc3BvbnNlEjAKBmxlYXNlcxgBIAMoCzIYLm1hdHJpeGt2LnYxLlN0b3JlZExlYXNlUgZsZWFzZXMSLgoEbmV4dBgCIAEoCzIaLm1hdHJpeGt2LnYxLkxlYXNlUG9zaXRpb25SBG5leHQivgIKDkhpc3RvcnlSZXF1ZXN0EhAKA2tleRgBIAEoDFIDa2V5EhQKBXN0YXJ0GAIgASgMUgVzdGFydBIQCgNlbmQYAyABKAxSA2VuZBIZCgVhZnRlchgEIAEoBEgAUgVhZnRlcogBARIYCgV1cF90bxgFIAEoBEgBUgR1cFRviAEBEhcKB3dhaXRfbXMYBiABKA1SBndhaXRNcxIbCglieXRlc19tYXgYByABKA1SCGJ5dGVzTWF4EhsKCWlzX3N0cmljdBgIIAEoCFIIaXNTdHJpY3QSIAoJc2hhcmRfZW5kGAkgASgMSAJSCHNoYXJkRW5kiAEBEiYKD21heV9vbWl0X3ZhbHVlcxgKIAEoCFINbWF5T21pdFZhbHVlc0IICgZfYWZ0ZXJCCAoGX3VwX3RvQgwKCl9zaGFyZF9lbmQioQIKD0hpc3RvcnlSZXNwb25zZRIUCgVzdGFydBgBIAEoDFIFc3RhcnQSEAoDZW5kGAIgASgMUgNlbmQSNAoHcmVjb3JkcxgDIAMoCzIaLm1hdHJpeGt2LnYxLkhpc3RvcnlSZWNvcmRSB3JlY29yZHMSGgoIcG9zaXRpb24YBCABKARSCHBvc2l0aW9uEiIKCm9yaWdpbl9lbmQYBSABKAxIAFIJb3JpZ2luRW5kiAEBEhsKCWlzX2xhdGVzdBgGIAEoCFIIaXNMYXRlc3QSIQoMdHVybm92ZXJfcHBtGAcgASgNUgt0dXJub3ZlclBwbRIhCgxvbWl0c192YWx1ZXMYCCABKAhSC29taXRzVmFsdWVzQg0KC19vcmlnaW5fZW5kIlwKDUhpc3RvcnlSZWNvcmQSGgoIcG9zaXRpb24YASABKARSCHBvc2l0aW9uEi8KBmV2ZW50cxgCIAMoCzIXLm1hdHJpeGt2LnYxLldhdGNoRXZlbnRSBmV2ZW50cyJZCgxMaXN0UmVzcG9uc2USLQoEcGFnZRgBIAEoCzIZLm1hdHJpeGt2LnYxLlNjYW5SZXNwb25zZVIEcGFnZRIaCghwb3NpdGlvbhgCIAEoBFIIcG9zaXRpb24inwEKD1RyYW5zYWN0UmVxdWVzdBIYCgdjb21tYW5kGAEgASgMUgdjb21tYW5kEhIKBHRpbWUYAiABKARSBHRpbWUSKwoRd3JpdGFibGVfcHJlZml4ZXMYAyADKAxSEHdyaXRhYmxlUHJlZml4ZXMSIgoKc3RhcnRlZF9hdBgEIAEoBEgAUglzdGFydGVkQXSIAQFCDQoLX3N0YXJ0ZWRfYXQiPgoQVHJhbnNhY3RSZXNwb25zZRIWCgZyZXN1bHQYASABKAxSBnJlc3VsdBISCgR0aW1lGAIgASgEUgR0aW1lIskBCg5SZXN0b3JlUmVxdWVzdBIQCgNrZXkYASABKAxSA2tleRIWCgZhY3Rpb24YAiABKAlSBmFjdGlvbhIbCgliYWNrdXBfaWQYAyABKAlSCGJhY2t1cElkEiMKDXZlcnNpb25fZmxvb3IYBCABKARSDHZlcnNpb25GbG9vchISCgRrZXlzGAUgAygMUgRrZXlzEhgKB2VudHJpZXMYBiABKAxSB2VudHJpZXMSFQoDZW5kGAcgASgMSABSA2VuZIgBAUIGCgRfZW5kInkKD1Jlc3RvcmVSZXNwb25zZRIUCgVwaGFzZRgBIAEoCVIFcGhhc2USGwoJYmFja3VwX2lkGAIgASgJUghiYWNrdXBJZBIQCgNlbmQYAyABKAxSA2VuZBIhCgxsYXN0X3ZlcnNpb24YBCABKARSC2xhc3RWZXJzaW9uIiAKDFNwbGl0UmVxdWVzdBIQCgNrZXkYASABKAxSA2tleSJOCg1TcGxpdFJlc3BvbnNlEhkKCHNoYXJkX2lkGAEgASgEUgdzaGFyZElkEiIKDWxlZnRfc2hhcmRfaWQYAiABKARSC2xlZnRTaGFyZElkIrUCCg9TdG9yZURlc2NyaXB0b3ISDgoCaWQYASABKARSAmlkEhIKBG5hbWUYAiABKAlSBG5hbWUSGAoHYWRkcmVzcxgDIAEoCVIHYWRkcmVzcxIhCgxodHRwX2FkZHJlc3MYBCABKAlSC2h0dHBBZGRyZXNzEhgKB3ZlcnNpb24YBSABKAlSB3ZlcnNpb24SQAoGbGFiZWxzGAYgAygLMigubWF0cml4a3YudjEuU3RvcmVEZXNjcmlwdG9yLkxhYmVsc0VudHJ5UgZsYWJlbHMSKgoRaXNfcHJvcGhldF9tZW1iZXIYByABKAhSD2lzUHJvcGhldE1lbWJlcho5CgtMYWJlbHNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBIrUBChRSZWdpc3RlclN0b3JlUmVxdWVzdBIyCgVzdG9yZRgBIAEoCzIcLm1hdHJpeGt2LnYxLlN0b3JlRGVzY3JpcHRvclIFc3RvcmUSIAoLaW5jYXJuYXRpb24YAiABKARSC2luY2FybmF0aW9uEhQKBW5vbmNlGAMgASgMUgVub25jZRIxChRlYXJsaWVyX2luY2FybmF0aW9ucxgEIAMoBFITZWFybGllckluY2FybmF0aW9ucyJtChVSZWdpc3RlclN0b3JlUmVzcG9uc2USGQoIc3RvcmVfaWQYASABKARSB3N0b3JlSWQSOQoOaW5pdGlhbF9zaGFyZHMYAiADKAsyEi5tYXRyaXhrdi52MS5TaGFyZFINaW5pdGlhbFNoYXJkcyJwCg1SZXBsaWNhSGVhbHRoEh0KCnJlcGxpY2FfaWQYASABKARSCXJlcGxpY2FJZBIhCgxkb3duX3NlY29uZHMYAiABKA1SC2Rvd25TZWNvbmRzEh0KCmlzX3BlbmRpbmcYAyABKAhSCWlzUGVuZGluZyKiAgoLU2hhcmRSZXBvcnQSKAoFc2hhcmQYASABKAsyEi5tYXRyaXhrdi52MS5TaGFyZFIFc2hhcmQSEgoEdGVybRgCIAEoBFIEdGVybRIqChFsZWFkZXJfcmVwbGljYV9pZBgDIAEoBFIPbGVhZGVyUmVwbGljYUlkEjIKBmhlYWx0aBgEIAMoCzIaLm1hdHJpeGt2LnYxLlJlcGxpY2FIZWFsdGhSBmhlYWx0aBIdCgpzaXplX2J5dGVzGAUgASgEUglzaXplQnl0ZXMSEgoEa2V5cxgGIAEoBFIEa2V5cxIhCgxtZW1vcnlfYnl0ZXMYByABKARSC21lbW9yeUJ5dGVzEh8KC3F1b3RhX2J5dGVzGAggASgEUgpxdW90YUJ5dGVzIkoKDkRhbWFnZWRSZXBsaWNhEhkKCHNoYXJkX2lkGAEgASgEUgdzaGFyZElkEh0KCnJlcGxpY2FfaWQYAiABKARSCXJlcGxpY2FJZCKTBwoVU3RvcmVIZWFydGJlYXRSZXF1ZXN0EhkKCHN0b3JlX2lkGAEgASgEUgdzdG9yZUlkEiAKC2luY2FybmF0aW9uGAIgASgEUgtpbmNhcm5hdGlvbhIUCgVub25jZRgDIAEoDFIFbm9uY2USJQoOY2FwYWNpdHlfYnl0ZXMYBCABKARSDWNhcGFjaXR5Qnl0ZXMSHQoKZnJlZV9ieXRlcxgFIAEoBFIJZnJlZUJ5dGVzEh0KCnNpemVfYnl0ZXMYBiABKARSCXNpemVCeXRlcxIWCgZzaGFyZHMYByABKA1SBnNoYXJkcxIYCgdsZWFkZXJzGAggASgNUgdsZWFkZXJzEisKEXNuYXBzaG90c19zZW5kaW5nGAkgASgNUhBzbmFwc2hvdHNTZW5kaW5nEi8KE3NuYXBzaG90c19yZWNlaXZpbmcYCiABKA1SEnNuYXBzaG90c1JlY2VpdmluZxIyCgdyZXBvcnRzGAsgAygLMhgubWF0cml4a3YudjEuU2hhcmRSZXBvcnRSB3JlcG9ydHMSHwoLaXNfY29tcGxldGUYDCABKAhSCmlzQ29tcGxldGUSNQoKZGlza19sZXZlbBgNIAEoDjIWLm1hdHJpeGt2LnYxLkRpc2tMZXZlbFIJZGlza0xldmVsEkYKEGRhbWFnZWRfcmVwbGljYXMYDiADKAsyGy5tYXRyaXhrdi52MS5EYW1hZ2VkUmVwbGljYVIPZGFtYWdlZFJlcGxpY2FzEisKEXN1cHBvcnRlZF92ZXJzaW9uGA8gASgNUhBzdXBwb3J0ZWRWZXJzaW9uEiEKDHByb3BoZXRfdGVybRgQIAEoBFILcHJvcGhldFRlcm0SJwoPc3RvcmVzX3JldmlzaW9uGBEgASgEUg5zdG9yZXNSZXZpc2lvbhItCgVsb2FkcxgSIAMoCzIXLm1hdHJpeGt2LnYxLkxvYWRSZXBvcnRSBWxvYWRzEiAKDGhhc19pZGxlX2NwdRgTIAEoCFIKaGFzSWRsZUNwdRIhCgxtZW1vcnlfYnl0ZXMYFCABKARSC21lbW9yeUJ5dGVzEjQKFm1lbW9yeV9hbGxvd2FuY2VfYnl0ZXMYFSABKARSFG1lbW9yeUFsbG93YW5jZUJ5dGVzEhkKCGRlbGF5X21zGBYgASgNUgdkZWxheU1zEiAKDGlzX2NwdV9ib3VuZBgXIAEoCFIKaXNDcHVCb3VuZCK+AQoKTG9hZFJlcG9ydBIZCghzaGFyZF9pZBgBIAEoBFIHc2hhcmRJZBIUCgVyZWFkcxgCIAEoDVIFcmVhZHMSFgoGd3JpdGVzGAMgASgNUgZ3cml0ZXMSJwoPaXNfdW5zcGxpdHRhYmxlGAQgASgIUg5pc1Vuc3BsaXR0YWJsZRIlCg5zcGxpdF9vYnN0YWNsZRgFIAEoCVINc3BsaXRPYnN0YWNsZRIXCgdob3Rfa2V5GAYgASgMUgZob3RLZXkiRgoKQWRkTGVhcm5lchIdCgpyZXBsaWNhX2lkGAEgASgEUglyZXBsaWNhSWQSGQoIc3RvcmVfaWQYAiABKARSB3N0b3JlSWQiKAoHUHJvbW90ZRIdCgpyZXBsaWNhX2lkGAEgASgEUglyZXBsaWNhSWQiJwoGUmVtb3ZlEh0KCnJlcGxpY2FfaWQYASABKARSCXJlcGxpY2FJZCIvCg5UcmFuc2ZlckxlYWRlchIdCgpyZXBsaWNhX2lkGAEgASgEUglyZXBsaWNhSWQiGwoFU3BsaXQSEgoEa2V5cxgBIAMoDFIEa2V5cyLpAgoJU2hhcmRTdGVwEhkKCHNoYXJkX2lkGAEgASgEUgdzaGFyZElkEigKBWVwb2NoGAIgASgLMhIubWF0cml4a3YudjEuRXBvY2hSBWVwb2NoEjoKC2FkZF9sZWFybmVyGAMgASgLMhcubWF0cml4a3YudjEuQWRkTGVhcm5lckgAUgphZGRMZWFybmVyEjAKB3Byb21vdGUYBCABKAsyFC5tYXRyaXhrdi52MS5Qcm9tb3RlSABSB3Byb21vdGUSLQoGcmVtb3ZlGAUgASgLMhMubWF0cml4a3YudjEuUmVtb3ZlSABSBnJlbW92ZRJGCg90cmFuc2Zlcl9sZWFkZXIYBiABKAsyGy5tYXRyaXhrdi52MS5UcmFuc2ZlckxlYWRlckgAUg50cmFuc2ZlckxlYWRlchIqCgVzcGxpdBgHIAEoCzISLm1hdHJpeGt2LnYxLlNwbGl0SABSBXNwbGl0QgYKBHN0ZXAitgMKFlN0b3JlSGVhcnRiZWF0UmVzcG9uc2USIQoMcHJvcGhldF90ZXJtGAEgASgEUgtwcm9waGV0VGVybRIsCgVzdGVwcxgCIAMoCzIWLm1hdHJpeGt2LnYxLlNoYXJkU3RlcFIFc3RlcHMSOQoOaW5pdGlhbF9zaGFyZHMYAyADKAsyEi5tYXRyaXhrdi52MS5TaGFyZFINaW5pdGlhbFNoYXJkcxI0CgZzdG9yZXMYBCADKAsyHC5tYXRyaXhrdi52MS5TdG9yZURlc2NyaXB0b3JSBnN0b3JlcxIkCg5mdWxsX3N0b3JlX2lkcxgFIAMoBFIMZnVsbFN0b3JlSWRzEh8KC2lzX2RyYWluaW5nGAYgASgIUgppc0RyYWluaW5nEiIKDGluY2FybmF0aW9ucxgHIAMoBFIMaW5jYXJuYXRpb25zEicKD3N0b3Jlc19yZXZpc2lvbhgIIAEoBFIOc3RvcmVzUmV2aXNpb24SHwoLc3BsaXRfcGFydHMYCSABKA1SCnNwbGl0UGFydHMSJQoOc3BsaXRfb2JzdGFjbGUYCiABKAlSDXNwbGl0T2JzdGFjbGUiTQoSQWxsb2NhdGVJZHNSZXF1ZXN0EhQKBWNvdW50GAEgASgNUgVjb3VudBIhCgxzcGxpdF9yZWFzb24YAiABKAlSC3NwbGl0UmVhc29uIisKE0FsbG9jYXRlSWRzUmVzcG9uc2USFAoFZmlyc3QYASABKARSBWZpcnN0Ik0KDVJvdXRlc1JlcXVlc3QSFAoFc3RhcnQYASABKAxSBXN0YXJ0EhAKA2VuZBgCIAEoDFIDZW5kEhQKBWxpbWl0GAMgASgNUgVsaW1pdCLcAQoFUm91dGUSKAoFc2hhcmQYASABKAsyEi5tYXRyaXhrdi52MS5TaGFyZFIFc2hhcmQSMAoGbGVhZGVyGAIgASgLMhMubWF0cml4a3YudjEuTGVhZGVySABSBmxlYWRlcogBARIdCgpzaXplX2J5dGVzGAMgASgEUglzaXplQnl0ZXMSEgoEa2V5cxgEIAEoBFIEa2V5cxIwCgRsb2FkGAUgASgLMhcubWF0cml4a3YudjEuTG9hZFJlcG9ydEgBUgRsb2FkiAEBQgkKB19sZWFkZXJCBwoFX2xvYWQiPAoOUm91dGVzUmVzcG9uc2USKgoGcm91dGVzGAEgAygLMhIubWF0cml4a3YudjEuUm91dGVSBnJvdXRlcyIPCg1TdG9yZXNSZXF1ZXN0Ir0DCgtTdG9yZVN0YXR1cxIyCgVzdG9yZRgBIAEoCzIcLm1hdHJpeGt2LnYxLlN0b3JlRGVzY3JpcHRvclIFc3RvcmUSFAoFc3RhdGUYAiABKAlSBXN0YXRlEhYKBnNoYXJkcxgDIAEoDVIGc2hhcmRzEhgKB2xlYWRlcnMYBCABKA1SB2xlYWRlcnMSHQoKc2l6ZV9ieXRlcxgFIAEoBFIJc2l6ZUJ5dGVzEioKEWxhc3RfaGVhcnRiZWF0X21zGAYgASgEUg9sYXN0SGVhcnRiZWF0TXMSHQoKYmxvY2tlZF9ieRgHIAEoCVIJYmxvY2tlZEJ5EiUKDmNhcGFjaXR5X2J5dGVzGAggASgEUg1jYXBhY2l0eUJ5dGVzEh0KCmZyZWVfYnl0ZXMYCSABKARSCWZyZWVCeXRlcxI1CgpkaXNrX2xldmVsGAogASgOMhYubWF0cml4a3YudjEuRGlza0xldmVsUglkaXNrTGV2ZWwSKQoQZGFtYWdlZF9yZXBsaWNhcxgLIAEoDVIPZGFtYWdlZFJlcGxpY2FzEiAKC2luY2FybmF0aW9uGAwgASgEUgtpbmNhcm5hdGlvbiJjCg5TdG9yZXNSZXNwb25zZRIwCgZzdG9yZXMYASADKAsyGC5tYXRyaXhrdi52MS5TdG9yZVN0YXR1c1IGc3RvcmVzEh8KC2luc3RhbmNlX2lkGAIgASgJUgppbnN0YW5jZUlkIhAKDkNsdXN0ZXJSZXF1ZXN0IoMBCg1SZXBsaWNhRGFtYWdlEhkKCHNoYXJkX2lkGAEgASgEUgdzaGFyZElkEh0KCnJlcGxpY2FfaWQYAiABKARSCXJlcGxpY2FJZBIZCghzdG9yZV9pZBgDIAEoBFIHc3RvcmVJZBIdCgpibG9ja2VkX2J5GAQgASgJUglibG9ja2VkQnkigwEKDE1lbWJlckhlYWx0aBIdCgpyZXBsaWNhX2lkGAEgASgEUglyZXBsaWNhSWQSEwoFaXNfdXAYAiABKAhSBGlzVXASIAoMaXNfY2F1Z2h0X3VwGAMgASgIUgppc0NhdWdodFVwEh0KCmlzX2xlYXJuZXIYBCABKAhSCWlzTGVhcm5lciKKAQoGTWVtYmVyEh0KCnJlcGxpY2FfaWQYASABKARSCXJlcGxpY2FJZBISCgRuYW1lGAIgASgJUgRuYW1lEhgKB2FkZHJlc3MYAyABKAlSB2FkZHJlc3MSFAoFbm9uY2UYBCABKAxSBW5vbmNlEh0KCmlzX2xlYXZpbmcYBSABKAhSCWlzTGVhdmluZyKPAQoKTWVtYmVyc2hpcBIaCghyZXZpc2lvbhgBIAEoBFIIcmV2aXNpb24SLQoHbWVtYmVycxgCIAMoCzITLm1hdHJpeGt2LnYxLk1lbWJlclIHbWVtYmVycxI2Cghmb3VuZGVycxgDIAMoCzIaLm1hdHJpeGt2LnYxLk1lbWJlckFkZHJlc3NSCGZvdW5kZXJzIj0KDU1lbWJlckFkZHJlc3MSEgoEbmFtZRgBIAEoCVIEbmFtZRIYCgdhZGRyZXNzGAIgASgJUgdhZGRyZXNzIpcBChNDaGFuZ2VNZW1iZXJSZXF1ZXN0EhYKBmFjdGlvbhgBIAEoCVIGYWN0aW9uEhIKBG5hbWUYAiABKAlSBG5hbWUSGAoHYWRkcmVzcxgDIAEoCVIHYWRkcmVzcxIdCgpyZXBsaWNhX2lkGAQgASgEUglyZXBsaWNhSWQSGwoJaXNfZm9yY2VkGAUgASgIUghpc0ZvcmNlZCIWChRDaGFuZ2VNZW1iZXJSZXNwb25zZSKsBwoPQ2x1c3RlclJlc3BvbnNlEh0KCmNsdXN0ZXJfaWQYASABKAlSCWNsdXN0ZXJJZBIiCgxib290c3RyYXBwZWQYAiABKAhSDGJvb3RzdHJhcHBlZBIhCgxtYXhfcmVwbGljYXMYAyABKA1SC21heFJlcGxpY2FzEjkKGXByb3BoZXRfbGVhZGVyX3JlcGxpY2FfaWQYBCABKARSFnByb3BoZXRMZWFkZXJSZXBsaWNhSWQSIQoMcHJvcGhldF90ZXJtGAUgASgEUgtwcm9waGV0VGVybRIWCgZzdG9yZXMYBiABKA1SBnN0b3JlcxIbCglzdG9yZXNfdXAYByABKA1SCHN0b3Jlc1VwEhYKBnNoYXJkcxgIIAEoDVIGc2hhcmRzEjYKF3NoYXJkc191bmRlcl9yZXBsaWNhdGVkGAkgASgNUhVzaGFyZHNVbmRlclJlcGxpY2F0ZWQSMgoVc2hhcmRzX3dpdGhvdXRfbGVhZGVyGAogASgNUhNzaGFyZHNXaXRob3V0TGVhZGVyEkUKEGRhbWFnZWRfcmVwbGljYXMYCyADKAsyGi5tYXRyaXhrdi52MS5SZXBsaWNhRGFtYWdlUg9kYW1hZ2VkUmVwbGljYXMSOwoadW5kZXJfcmVwbGljYXRlZF9zaGFyZF9pZHMYDCADKARSF3VuZGVyUmVwbGljYXRlZFNoYXJkSWRzEkIKD3Byb3BoZXRfbWVtYmVycxgNIAMoCzIZLm1hdHJpeGt2LnYxLk1lbWJlckhlYWx0aFIOcHJvcGhldE1lbWJlcnMSPAoKbWVtYmVyc2hpcBgOIAEoCzIXLm1hdHJpeGt2LnYxLk1lbWJlcnNoaXBIAFIKbWVtYmVyc2hpcIgBARInCg9jbHVzdGVyX3ZlcnNpb24YDyABKA1SDmNsdXN0ZXJWZXJzaW9uEjsKGmNsdXN0ZXJfdmVyc2lvbl9ibG9ja2VkX2J5GBAgASgJUhdjbHVzdGVyVmVyc2lvbkJsb2NrZWRCeRIvCgh3YXJuaW5ncxgRIAMoCzITLm1hdHJpeGt2LnYxLlJlbWFya1IId2FybmluZ3MSKAoQaXNfcmVwYWlyX3BhdXNlZBgSIAEoCFIOaXNSZXBhaXJQYXVzZWQSHwoLcXVvdGFfYnl0ZXMYHiABKARSCnF1b3RhQnl0ZXMSJQoOY2FwYWNpdHlfYnl0ZXMYHyABKARSDWNhcGFjaXR5Qnl0ZXNCDQoLX21lbWJlcnNoaXAiKgoNU2FmZXR5UmVxdWVzdBIZCghzdG9yZV9pZBgBIAEoBFIHc3RvcmVJZCIcCgZSZW1hcmsSEgoEdGV4dBgBIAEoCVIEdGV4dCLdAQoOU2FmZXR5UmVzcG9uc2USHwoLY2FuX3Jlc3RhcnQYASABKAhSCmNhblJlc3RhcnQSHQoKY2FuX2ZvcmdldBgCIAEoCFIJY2FuRm9yZ2V0Ei8KCGJsb2NrZXJzGAMgAygLMhMubWF0cml4a3YudjEuUmVtYXJrUghibG9ja2VycxIvCgh3YXJuaW5ncxgEIAMoCzITLm1hdHJpeGt2LnYxLlJlbWFya1IId2FybmluZ3MSKQoQbWlzc2luZ19yZXBsaWNhcxgFIAEoDVIPbWlzc2luZ1JlcGxpY2FzIkEKDERyYWluUmVxdWVzdBIZCghzdG9yZV9pZBgBIAEoBFIHc3RvcmVJZBIWCgZjYW5jZWwYAiABKAhSBmNhbmNlbCIPCg1EcmFpblJlc3BvbnNlIl0KElByb2JlTWVtYmVyUmVxdWVzdBISCgRuYW1lGAEgASgJUgRuYW1lEhQKBW5vbmNlGAIgASgMUgVub25jZRIdCgpyZXBsaWNhX2lkGAMgASgEUglyZXBsaWNhSWQiOwoTUHJvYmVNZW1iZXJSZXNwb25zZRIkCg5oYXNfdGFrZW5fcGFydBgBIAEoCFIMaGFzVGFrZW5QYXJ0IlIKFVRyYW5zZmVyTGVhZGVyUmVxdWVzdBIZCghzaGFyZF9pZBgBIAEoBFIHc2hhcmRJZBIeCgt0b19zdG9yZV9pZBgCIAEoBFIJdG9TdG9yZUlkIhgKFlRyYW5zZmVyTGVhZGVyUmVzcG9uc2UiswIKE1Byb2JlUmVwbGljYVJlcXVlc3QSGQoIc2hhcmRfaWQYASABKARSB3NoYXJkSWQSHQoKcmVwbGljYV9pZBgCIAEoBFIJcmVwbGljYUlkEh8KC21lbWJlcl9uYW1lGAMgASgJUgptZW1iZXJOYW1lEiEKDG1lbWJlcl9ub25jZRgEIAEoDFILbWVtYmVyTm9uY2USIAoLaW5jYXJuYXRpb24YBSABKARSC2luY2FybmF0aW9uEjEKFGVhcmxpZXJfaW5jYXJuYXRpb25zGAYgAygEUhNlYXJsaWVySW5jYXJuYXRpb25zEjoKCnRhaWxfc3BsaXQYByABKAsyFi5tYXRyaXhrdi52MS5UYWlsU3BsaXRIAFIJdGFpbFNwbGl0iAEBQg0KC190YWlsX3NwbGl0IlYKCVRhaWxTcGxpdBISCgR0YWlsGAEgASgEUgR0YWlsEhIKBHJlc3QYAiABKARSBHJlc3QSIQoMbGFzdF92ZXJzaW9uGAMgASgEUgtsYXN0VmVyc2lvbiKcBAoUUHJvYmVSZXBsaWNhUmVzcG9uc2USLQoFc2hhcmQYASABKAsyEi5tYXRyaXhrdi52MS5TaGFyZEgAUgVzaGFyZIgBARIfCgtoYXNfaGlzdG9yeRgCIAEoCFIKaGFzSGlzdG9yeRIkCg5oYXNfb3RoZXJfZGlzaxgDIAEoCFIMaGFzT3RoZXJEaXNrEiQKDmlzX2xlZnRfYmVoaW5kGAQgASgIUgxpc0xlZnRCZWhpbmQSKwoRc3VwcG9ydGVkX3ZlcnNpb24YBSABKA1SEHN1cHBvcnRlZFZlcnNpb24SJwoPY2x1c3Rlcl92ZXJzaW9uGAYgASgNUg5jbHVzdGVyVmVyc2lvbhItChJkdXJhYmxlX2dlbmVyYXRpb24YByABKARSEWR1cmFibGVHZW5lcmF0aW9uEhcKB2lzX2J1c3kYCCABKAhSBmlzQnVzeRJeCg9jbHVzdGVyX29wdGlvbnMYCSADKAsyNS5tYXRyaXhrdi52MS5Qcm9iZVJlcGxpY2FSZXNwb25zZS5DbHVzdGVyT3B0aW9uc0VudHJ5Ug5jbHVzdGVyT3B0aW9ucxIdCgppc19jcm93ZGVkGAogASgIUglpc0Nyb3dkZWQaQQoTQ2x1c3Rlck9wdGlvbnNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBQggKBl9zaGFyZCJkChJSZXBsaWNhSGFzaFJlcXVlc3QSGQoIc2hhcmRfaWQYASABKARSB3NoYXJkSWQSHQoKcmVwbGljYV9pZBgCIAEoBFIJcmVwbGljYUlkEhQKBWluZGV4GAMgASgEUgVpbmRleCK9AQoTUmVwbGljYUhhc2hSZXNwb25zZRI8CgVzdGF0ZRgBIAEoDjImLm1hdHJpeGt2LnYxLlJlcGxpY2FIYXNoUmVzcG9uc2UuU3RhdGVSBXN0YXRlEhIKBGhhc2gYAiABKAxSBGhhc2giVAoFU3RhdGUSFQoRU1RBVEVfVU5TUEVDSUZJRUQQABIRCg1TVEFURV9VTktOT1dOEAESEQoNU1RBVEVfUEVORElORxACEg4KClNUQVRFX0RPTkUQAyJrCg1FdmVudHNSZXF1ZXN0EhQKBWxpbWl0GAEgASgNUgVsaW1pdBIdCgphZnRlcl90ZXJtGAIgASgEUglhZnRlclRlcm0SJQoOYWZ0ZXJfc2VxdWVuY2UYAyABKARSDWFmdGVyU2VxdWVuY2Ui8gEKDENsdXN0ZXJFdmVudBISCgR0ZXJtGAEgASgEUgR0ZXJtEhoKCHNlcXVlbmNlGAIgASgEUghzZXF1ZW5jZRIXCgd3YWxsX21zGAMgASgEUgZ3YWxsTXMSEgoEdHlwZRgEIAEoCVIEdHlwZRIdCgppc193YXJuaW5nGAUgASgIUglpc1dhcm5pbmcSGAoHbWVzc2FnZRgGIAEoCVIHbWVzc2FnZRIWCgZyZWFzb24YByABKAlSBnJlYXNvbhIZCghzaGFyZF9pZBgIIAEoBFIHc2hhcmRJZBIZCghzdG9yZV9pZBgJIAEoBFIHc3RvcmVJZCJDCg5FdmVudHNSZXNwb25zZRIxCgZldmVudHMYASADKAsyGS5tYXRyaXhrdi52MS5DbHVzdGVyRXZlbnRSBmV2ZW50cyIOCgxTdGF0c1JlcXVlc3QieQoNUmVxdWVzdFRvdGFscxIaCghyZXF1ZXN0cxgBIAEoBFIIcmVxdWVzdHMSFgoGZXJyb3JzGAIgASgEUgZlcnJvcnMSGAoHbGF0ZW5jeRgDIAMoBFIHbGF0ZW5jeRIaCghyZWplY3RlZBgEIAEoBFIIcmVqZWN0ZWQi0wEKDktleXNwYWNlUmVwb3J0EhIKBG5hbWUYASABKAlSBG5hbWUSGwoJd2luZG93X21zGAIgASgEUgh3aW5kb3dNcxIaCghyZXF1ZXN0cxgDIAEoBFIIcmVxdWVzdHMSIwoNdGhyZWFkX21pY3JvcxgEIAEoBFIMdGhyZWFkTWljcm9zEiEKDG1lbW9yeV9ieXRlcxgFIAEoBFILbWVtb3J5Qnl0ZXMSGAoHd2F0Y2hlcxgGIAEoBFIHd2F0Y2hlcxISCgRmdWxsGAcgAygJUgRmdWxsIuEBCg1TdGF0c1Jlc3BvbnNlEhIKBG5hbWUYASABKAlSBG5hbWUSGwoJdXB0aW1lX21zGAIgASgEUgh1cHRpbWVNcxIwCgVyZWFkcxgDIAEoCzIaLm1hdHJpeGt2LnYxLlJlcXVlc3RUb3RhbHNSBXJlYWRzEjIKBndyaXRlcxgEIAEoCzIaLm1hdHJpeGt2LnYxLlJlcXVlc3RUb3RhbHNSBndyaXRlcxI5CglrZXlzcGFjZXMYBSADKAsyGy5tYXRyaXhrdi52MS5LZXlzcGFjZVJlcG9ydFIJa2V5c3BhY2VzIkwKClBlcm1pc3Npb24SEgoEdHlwZRgBIAEoCVIEdHlwZRIWCgZwcmVmaXgYAiABKAxSBnByZWZpeBISCgRuYW1lGAMgASgJUgRuYW1lIlUKBFJvbGUSEgoEbmFtZRgBIAEoCVIEbmFtZRI5CgtwZXJtaXNzaW9ucxgCIAMoCzIXLm1hdHJpeGt2LnYxLlBlcm1pc3Npb25SC3Blcm1pc3Npb25zIiAKClBvbGljeU5hbWUSEgoEbmFtZRgBIAEoCVIEbmFtZSJJCgRVc2VyEhIKBG5hbWUYASABKAlSBG5hbWUSLQoFcm9sZXMYAiADKAsyFy5tYXRyaXhrdi52MS5Qb2xpY3lOYW1lUgVyb2xlcyKVAQoLVG9rZW5SZWNvcmQSEgoEaGFzaBgBIAEoCVIEaGFzaBISCgR1c2VyGAIgASgJUgR1c2VyEiAKC2Rlc2NyaXB0aW9uGAMgASgJUgtkZXNjcmlwdGlvbhIdCgpjcmVhdGVkX2F0GAQgASgEUgljcmVhdGVkQXQSHQoKZXhwaXJlc19hdBgFIAEoBFIJZXhwaXJlc0F0IjMKEUNlcnRpZmljYXRlQ3V0b2ZmEg4KAmlkGAEgASgJUgJpZBIOCgJhdBgCIAEoBFICYXQizAEKDEFjY2Vzc1BvbGljeRInCgVyb2xlcxgBIAMoCzIRLm1hdHJpeGt2LnYxLlJvbGVSBXJvbGVzEicKBXVzZXJzGAIgAygLMhEubWF0cml4a3YudjEuVXNlclIFdXNlcnMSMAoGdG9rZW5zGAMgAygLMhgubWF0cml4a3YudjEuVG9rZW5SZWNvcmRSBnRva2VucxI4CgdjdXRvZmZzGAQgAygLMh4ubWF0cml4a3YudjEuQ2VydGlmaWNhdGVDdXRvZmZSB2N1dG9mZnMiNgoRUmVhZFBvbGljeVJlcXVlc3QSIQoMbWluX3JldmlzaW9uGAEgASgEUgttaW5SZXZpc2lvbiJzChJSZWFkUG9saWN5UmVzcG9uc2USGgoIcmV2aXNpb24YASABKARSCHJldmlzaW9uEjYKBnBvbGljeRgCIAEoCzIZLm1hdHJpeGt2LnYxLkFjY2Vzc1BvbGljeUgAUgZwb2xpY3mIAQFCCQoHX3BvbGljeSIcChpQcmVwYXJlUG9saWN5Q2hhbmdlUmVxdWVzdCJSChtQcmVwYXJlUG9saWN5Q2hhbmdlUmVzcG9uc2USGgoIcmV2aXNpb24YASABKARSCHJldmlzaW9uEhcKB3dhbGxfbXMYAiABKARSBndhbGxNcyKWBQoTQ2hhbmdlUG9saWN5UmVxdWVzdBIbCgljaGFuZ2VfaWQYASABKAxSCGNoYW5nZUlkEiMKDWJhc2VfcmV2aXNpb24YAiABKARSDGJhc2VSZXZpc2lvbhIXCgd3YWxsX21zGAMgASgEUgZ3YWxsTXMSQAoRZ3JhbnRfcGVybWlzc2lvbnMYBCABKAsyES5tYXRyaXhrdi52MS5Sb2xlSABSEGdyYW50UGVybWlzc2lvbnMSQgoScmV2b2tlX3Blcm1pc3Npb25zGAUgASgLMhEubWF0cml4a3YudjEuUm9sZUgAUhFyZXZva2VQZXJtaXNzaW9ucxI6CgtkZWxldGVfcm9sZRgGIAEoCzIXLm1hdHJpeGt2LnYxLlBvbGljeU5hbWVIAFIKZGVsZXRlUm9sZRI0CgtncmFudF9yb2xlcxgHIAEoCzIRLm1hdHJpeGt2LnYxLlVzZXJIAFIKZ3JhbnRSb2xlcxI2CgxyZXZva2Vfcm9sZXMYCCABKAsyES5tYXRyaXhrdi52MS5Vc2VySABSC3Jldm9rZVJvbGVzEjoKC2RlbGV0ZV91c2VyGAkgASgLMhcubWF0cml4a3YudjEuUG9saWN5TmFtZUgAUgpkZWxldGVVc2VyEj0KDGNyZWF0ZV90b2tlbhgKIAEoCzIYLm1hdHJpeGt2LnYxLlRva2VuUmVjb3JkSABSC2NyZWF0ZVRva2VuEjwKDGRlbGV0ZV90b2tlbhgLIAEoCzIXLm1hdHJpeGt2LnYxLlBvbGljeU5hbWVIAFILZGVsZXRlVG9rZW4SMQoFbWVyZ2UYDCABKAsyGS5tYXRyaXhrdi52MS5BY2Nlc3NQb2xpY3lIAFIFbWVyZ2VCCAoGY2hhbmdlImQKFENoYW5nZVBvbGljeVJlc3BvbnNlEhoKCHJldmlzaW9uGAEgASgEUghyZXZpc2lvbhIwCgVub2RlcxgCIAMoCzIaLm1hdHJpeGt2LnYxLk1lbWJlckFkZHJlc3NSBW5vZGVzIjYKEUF1dGhTdGF0dXNSZXF1ZXN0EiEKDG1pbl9yZXZpc2lvbhgBIAEoBFILbWluUmV2aXNpb24ipwIKEkF1dGhTdGF0dXNSZXNwb25zZRISCgRuYW1lGAEgASgJUgRuYW1lEiEKDGF1dGhfZW5hYmxlZBgCIAEoCFILYXV0aEVuYWJsZWQSGQoIdGxzX21vZGUYAyABKAlSB3Rsc01vZGUSJQoOaXNfdW5wcm90ZWN0ZWQYBCABKAhSDWlzVW5wcm90ZWN0ZWQSHwoIcmV2aXNpb24YBSABKARIAFIIcmV2aXNpb26IAQESHwoLdGxzX3dhcm5pbmcYBiABKAlSCnRsc1dhcm5pbmcSHgoKcHJvdGVjdGlvbhgHIAEoDVIKcHJvdGVjdGlvbhIpChB3YW50c19wcm90ZWN0aW9uGAggASgIUg93YW50c1Byb3RlY3Rpb25CCwoJX3JldmlzaW9uKoQBCglEaXNrTGV2ZWwSGgoWRElTS19MRVZFTF9VTlNQRUNJRklFRBAAEhQKEERJU0tfTEVWRUxfUk9PTVkQARIWChJESVNLX0xFVkVMX0NST1dERUQQAhITCg9ESVNLX0xFVkVMX0ZVTEwQAxIYChRESVNLX0xFVkVMX0VYSEFVU1RFRBAEQhhaFm1hdHJpeGt2L3YxO21hdHJpeGt2djFiBnByb3RvMw==',
  imports: [BACKUP_PROTO, CATALOG_PROTO, KEYSPACE_PROTO, KV_PROTO, READS_PROTO, SHARD_PROTO],
};
