// Handles RPCs from other nodes: operations on local shards, Prophet's calls if this node is a
// member, and queries about single replicas. An operation is executed or rejected, but never
// forwarded, because the calling node follows the hints itself. Every failure becomes an error
// response. A failed assertion also terminates the process.

import { AssertionError } from '../../lib/kernel/assert.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import type { EtcdPortsResponseInit } from '../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type {
  PeerRequest,
  PeerResponseInit,
  ProbeReplicaRequest,
  TransferLeaderRequest,
} from '../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import { toErrorMessage } from '../../lib/wire/protobuf/error-codec.ts';
import type { PeerResponseBody } from '../../lib/wire/protobuf/peer-messages.ts';
import { toShard } from '../../lib/wire/protobuf/shard-codec.ts';
import type { OperationTable } from '../core/routing/shard-operation.ts';
import type { ReplicaHashes } from '../core/store/hashes/hash-checks.ts';
import type { LocalStore } from '../core/store/local-store.ts';
import type { TermQuery } from '../core/store/reads/confirm-terms.ts';
import type { ReadIndexQuery } from '../core/store/reads/read-indexes.ts';
import type { IncomingCall, TransportHandlers } from '../core/transport/transport.ts';
import { handleBackupCall } from '../features/backup/snapshot/backup-calls.ts';
import type { SnapshotParticipant } from '../features/backup/snapshot/participant.ts';
import type { InstalledEtcd } from '../features/etcd/install-etcd.ts';
import { handlePinCall } from '../features/kv/reads/pin-calls.ts';
import type { Pins } from '../features/kv/reads/pins.ts';
import type { LocalMerges } from '../features/kv/resizing/local-merges.ts';
import { handleReplicaHash } from '../integrity/consistency-check/hash-calls.ts';
import type { AddressBook } from '../prophet/client/address-book.ts';
import { handleProphetCall, type ProphetService } from '../prophet/client/prophet-calls.ts';
import { readShard } from '../prophet/client/prophet-codec.ts';
import {
  handleEventsCall,
  handleStatsCall,
  type LocalReports,
} from '../server/admin/cluster-reports.ts';
import { transferLocally } from '../server/admin/leader-transfer.ts';
import type { AuthReports } from '../server/auth/auth-reports.ts';

export interface PeerHandlersOptions {
  readonly localStore: () => LocalStore | undefined;
  /** The local Prophet member, or undefined if this node has none. */
  readonly prophet: () => ProphetService | undefined;
  readonly addressBook: AddressBook;
  readonly operations: OperationTable;
  /** Absent in tests whose shards confirm their own reads. */
  readonly confirmTerms?: (query: TermQuery) => readonly boolean[];
  /** Absent in tests without follower reads. */
  readonly readIndexes?: (query: ReadIndexQuery, deadline: number) => Promise<readonly number[]>;
  /** Absent on a node that runs no consistency checks. */
  readonly hashes?: ReplicaHashes;
  /** Absent in tests without merges. */
  readonly merges?: Pick<LocalMerges, 'handleProbe'>;
  /** Absent in tests without snapshots for clients. */
  readonly pins?: Pins;
  /** Absent in tests that take no cluster snapshots. */
  readonly backups?: SnapshotParticipant;
  /** Absent in tests that need neither events nor request statistics. */
  readonly reports?: LocalReports;
  /** Absent in tests that need no access policy. */
  readonly authReports?: AuthReports;
  /** Absent in tests without the etcd API. */
  readonly etcdPorts?: EtcdPortsResponseInit;
  /** Absent in tests without the etcd API. */
  readonly catalog?: InstalledEtcd['catalog'];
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
  switch (request.case) {
    case 'shard':
      requireStore(options);
      return { case: 'shard', value: await options.operations.handle(request.value, call) };
    case 'confirmTerms':
      return {
        case: 'confirmTerms',
        value: { confirmed: options.confirmTerms?.(request.value) ?? [] },
      };
    case 'readIndex': {
      const indexes = await options.readIndexes?.(request.value, call.deadline);
      return { case: 'readIndex', value: { indexes: indexes ?? [] } };
    }
    case 'probeReplica':
      return probeReplica(request.value, options);
    case 'transferLeader':
      return transferLeader(request.value, requireStore(options));
    case 'replicaHash':
      return handleReplicaHash(request.value, options.hashes);
    case 'backup': {
      const value = await handleBackupCall(request.value, { ...call, store: options.backups });
      return { case: 'backup', value };
    }
    case 'pin':
      return {
        case: 'pin',
        value: await handlePinCall(request.value, { ...call, pins: options.pins }),
      };
    case 'events':
      return handleEventsCall(request.value, options.reports);
    case 'stats':
      return handleStatsCall(options.reports);
    case 'etcdPorts':
      return { case: 'etcdPorts', value: options.etcdPorts ?? {} };
    case 'createReplica':
      requireStore(options);
      await options.catalog?.createReplica(readShard(request.value.shard));
      return { case: 'createReplica', value: {} };
    case 'servingLease': {
      const leftMs = options.catalog?.leaseLeftMs(request.value.shardId) ?? 0;
      return { case: 'servingLease', value: { leftMs } };
    }
    case 'authStatus': {
      const query = { minRevision: request.value.minRevision, deadline: call.deadline };
      return { case: 'authStatus', value: (await options.authReports?.local(query)) ?? {} };
    }
    case undefined:
      throw new MatrixError('UNSUPPORTED', 'This node does not support the requested RPC');
    default:
      return handleProphetCall(request, { prophet: options.prophet(), deadline: call.deadline });
  }
}

/**
 * Responds from the local replica or its tombstone, and never from Prophet's view, because the
 * response can cause the caller to destroy its replica (lesson 9).
 */
function probeReplica(
  request: ProbeReplicaRequest,
  { localStore, merges }: PeerHandlersOptions,
): PeerResponseBody {
  const members = localStore()?.membersOf(request.shardId);
  const value =
    members === undefined ? {} : { shard: toShard(members), ...merges?.handleProbe(request) };
  return { case: 'probeReplica', value };
}

function transferLeader(request: TransferLeaderRequest, store: LocalStore): PeerResponseBody {
  const { shardId, toStoreId: storeId } = request;
  transferLocally(store, { shardId, storeId });
  return { case: 'transferLeader', value: {} };
}

function requireStore({ localStore }: PeerHandlersOptions): LocalStore {
  const store = localStore();
  if (store !== undefined) return store;
  throw new MatrixError('SHARD_NOT_FOUND', 'This node holds no shards yet');
}
