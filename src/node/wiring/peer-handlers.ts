// Handles RPCs from other nodes: operations on local shards, Prophet's calls if this node is a
// member, and queries about single replicas. An operation is executed or rejected, but never
// forwarded, because the calling node follows the hints itself. Every failure becomes an error
// response. A failed assertion also terminates the process.

import { AssertionError } from '../../lib/kernel/assert.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import type {
  BackupRequest,
  BackupResponseInit,
} from '../../lib/wire/gen/matrixkv/v1/backup_pb.ts';
import type { EtcdPortsResponseInit } from '../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { ScanResponseInit } from '../../lib/wire/gen/matrixkv/v1/kv_pb.ts';
import type {
  AuthStatusRequest,
  AuthStatusResponseInit,
  EventsRequest,
  PeerRequest,
  PeerResponseInit,
  ProbeReplicaRequest,
  ProbeReplicaResponseInit,
  StatsResponseInit,
} from '../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { PinRequest } from '../../lib/wire/gen/matrixkv/v1/reads_pb.ts';
import { toErrorMessage } from '../../lib/wire/protobuf/error-codec.ts';
import type { PeerResponseBody } from '../../lib/wire/protobuf/peer-messages.ts';
import { toShard } from '../../lib/wire/protobuf/shard-codec.ts';
import type { OperationTable } from '../core/routing/shard-operation.ts';
import type { ShardMeta } from '../core/shard/model/shard-meta.ts';
import { transferLocally } from '../core/store/leader-transfer.ts';
import type { LocalStore } from '../core/store/local-store.ts';
import type { ReadIndexCall } from '../core/store/reads/read-indexes.ts';
import type { Store } from '../core/store/store.ts';
import type { IncomingCall, TransportHandlers } from '../core/transport/transport.ts';
import { handleReplicaHash } from '../integrity/consistency-check/hash-calls.ts';
import type { AddressBook } from '../prophet/client/address-book.ts';
import { handleProphetCall, type ProphetService } from '../prophet/client/prophet-calls.ts';
import { readShard } from '../prophet/client/prophet-codec.ts';

export interface FeatureCalls extends Pick<ReadIndexCall, 'onReads'> {
  backup(request: BackupRequest, call: IncomingCall): Promise<BackupResponseInit>;
  pin(request: PinRequest, call: IncomingCall): Promise<ScanResponseInit>;
  probeMerge(request: ProbeReplicaRequest): ProbeReplicaResponseInit;
  events(request: EventsRequest): PeerResponseBody;
  stats(): StatsResponseInit;
  authStatus(request: AuthStatusRequest, call: IncomingCall): Promise<AuthStatusResponseInit>;
  readonly etcdPorts: EtcdPortsResponseInit;
  readonly catalog: {
    createReplica(meta: ShardMeta): Promise<void>;
    leaseLeftMs(shardId: number): number;
  };
}

export interface PeerHandlersOptions {
  readonly localStore: () => LocalStore | undefined;
  /** The local Prophet member, or undefined if this node has none. */
  readonly prophet: () => ProphetService | undefined;
  readonly addressBook: AddressBook;
  readonly operations: OperationTable;
  /** Absent in tests without replicas. */
  readonly store?: Pick<Store, 'confirmTerms' | 'readIndexes' | 'hashes'>;
  /** If absent, the calls of the features fail with UNSUPPORTED. */
  readonly features?: FeatureCalls | undefined;
  /** Called when an invariant is violated. The process must exit. */
  readonly onFatal: (error: unknown) => void;
}

/** Creates the transport's `onCall` handler, which never rejects. */
export function createCallHandler(options: PeerHandlersOptions): TransportHandlers['onCall'] {
  return async (request, from, call): Promise<PeerResponseInit> => {
    options.addressBook.observe(from.storeId, from.address);
    try {
      return { response: await dispatch(request, options, call) };
    } catch (error) {
      if (error instanceof AssertionError) options.onFatal(error);
      return { response: { case: 'error', value: toErrorMessage(MatrixError.from(error)) } };
    }
  };
}

async function dispatch(
  { request }: PeerRequest,
  options: PeerHandlersOptions,
  call: IncomingCall,
): Promise<PeerResponseBody> {
  const { store, prophet } = options;
  const features = (): FeatureCalls => options.features ?? unsupported();
  switch (request.case) {
    case 'shard':
      requireStore(options);
      return { case: 'shard', value: await options.operations.handle(request.value, call) };
    case 'confirmTerms':
      return { case: request.case, value: { confirmed: store?.confirmTerms(request.value) ?? [] } };
    case 'readIndex': {
      const reading = { deadline: call.deadline, onReads: options.features?.onReads };
      const indexes = await store?.readIndexes(request.value, reading);
      return { case: 'readIndex', value: { indexes: indexes ?? [] } };
    }
    case 'probeReplica':
      return probeReplica(request.value, options);
    case 'transferLeader': {
      const { shardId, toStoreId: storeId } = request.value;
      transferLocally(requireStore(options), { shardId, storeId });
      return { case: 'transferLeader', value: {} };
    }
    case 'replicaHash':
      return handleReplicaHash(request.value, store?.hashes);
    case 'backup':
      return { case: 'backup', value: await features().backup(request.value, call) };
    case 'pin':
      return { case: 'pin', value: await features().pin(request.value, call) };
    case 'events':
      return features().events(request.value);
    case 'stats':
      return { case: 'stats', value: features().stats() };
    case 'etcdPorts':
      return { case: 'etcdPorts', value: features().etcdPorts };
    case 'createReplica':
      requireStore(options);
      await features().catalog.createReplica(readShard(request.value.shard));
      return { case: 'createReplica', value: {} };
    case 'servingLease': {
      const leftMs = features().catalog.leaseLeftMs(request.value.shardId);
      return { case: 'servingLease', value: { leftMs } };
    }
    case 'authStatus':
      return { case: 'authStatus', value: await features().authStatus(request.value, call) };
    case undefined:
      return unsupported();
    default:
      return handleProphetCall(request, { prophet: prophet(), deadline: call.deadline });
  }
}

/**
 * Responds from the local replica or its tombstone, and never from Prophet's view, because the
 * response can cause the caller to destroy its replica (lesson 9).
 */
function probeReplica(
  request: ProbeReplicaRequest,
  { localStore, features }: PeerHandlersOptions,
): PeerResponseBody {
  const members = localStore()?.membersOf(request.shardId);
  const value =
    members === undefined ? {} : { shard: toShard(members), ...features?.probeMerge(request) };
  return { case: 'probeReplica', value };
}

function unsupported(): never {
  throw new MatrixError('UNSUPPORTED', 'This node does not support the requested RPC');
}

function requireStore({ localStore }: PeerHandlersOptions): LocalStore {
  const store = localStore();
  if (store !== undefined) return store;
  throw new MatrixError('SHARD_NOT_FOUND', 'This node holds no shards yet');
}
