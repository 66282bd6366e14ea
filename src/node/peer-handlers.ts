// Handles RPCs from other nodes: operations on local shards, Prophet's calls if this node is a
// member, and queries about single replicas. An operation is executed or rejected, but never
// forwarded, because the calling node follows the hints itself. Every failure becomes an error
// response. A failed assertion also terminates the process.

import { AssertionError } from '../kernel/assert.ts';
import { hasLifetime } from '../kernel/batches.ts';
import { DecodeError } from '../kernel/byte-codec.ts';
import { MatrixError } from '../kernel/errors.ts';
import type {
  PeerRequest,
  PeerResponseInit,
  ProbeReplicaRequest,
  ShardRequest,
  ShardResponseInit,
  TransactRequest,
  TransferLeaderRequest,
} from '../wire/gen/matrixkv/v1/peer_pb.ts';
import { toErrorMessage } from '../wire/protobuf/error-codec.ts';
import {
  checkedScan,
  fromBatchRequest,
  fromSession,
  fromWriteRequest,
  toGetResponse,
  toScanResponse,
} from '../wire/protobuf/kv-codec.ts';
import type { PeerResponseBody } from '../wire/protobuf/peer-messages.ts';
import { KEY_BYTES_CEILING, toShard } from '../wire/protobuf/shard-codec.ts';
import type { AuthReports } from './auth/auth-reports.ts';
import { handleBackupCall } from './backup/snapshot/backup-calls.ts';
import type { AddressBook } from './prophet-client/address-book.ts';
import { handleProphetCall, type ProphetService } from './prophet-client/prophet-calls.ts';
import { handleReplicaHash } from './consistency-check/hash-calls.ts';
import { handleRestoreCall } from './backup/restore/restore-operation.ts';
import {
  handleEventsCall,
  handleStatsCall,
  type LocalReports,
} from './admin/cluster-reports.ts';
import { transferLocally } from './admin/leader-transfer.ts';
import type { PriorityClock } from './kv/transactions/priority-clock.ts';
import { checkedHistoryRequest, toHistoryResponse } from './kv/watch/history-operations.ts';
import { encodeResult } from './kv/state/results.ts';
import {
  decodeShardCommand,
  entriesOf,
  routingKeyOf,
  type ShardCommand,
} from './kv/state/shard-command.ts';
import type { SnapshotParticipant } from './backup/snapshot/participant.ts';
import type { ReplicaHashes } from './store/hashes/hash-checks.ts';
import type { LocalStore } from './store/local-store.ts';
import type { LocalMerges } from './kv/resizing/local-merges.ts';
import type { IncomingCall, TransportHandlers } from './transport/transport.ts';

export interface PeerHandlersOptions {
  readonly localStore: () => LocalStore | undefined;
  /** The local Prophet member, or undefined if this node has none. */
  readonly prophet: () => ProphetService | undefined;
  readonly addressBook: AddressBook;
  /** Absent in tests without transactions. */
  readonly priority?: PriorityClock;
  /** Absent on a node that runs no consistency checks. */
  readonly hashes?: ReplicaHashes;
  /** Absent in tests without merges. */
  readonly merges?: Pick<LocalMerges, 'readiness'>;
  /** Absent in tests that take no cluster snapshots. */
  readonly backups?: SnapshotParticipant;
  /** Absent in tests that need neither events nor request statistics. */
  readonly reports?: LocalReports;
  /** Absent in tests that need no access policy. */
  readonly authReports?: AuthReports;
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
    case 'shard': {
      const { operation, shardId } = request.value;
      const value = await (operation.case === 'transact'
        ? transact({ ...operation.value, shardId }, options, call.deadline)
        : execute(request.value, requireStore(options), call));
      return { case: 'shard', value };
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
    case 'events':
      return handleEventsCall(request.value, options.reports);
    case 'stats':
      return handleStatsCall(options.reports);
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
  { shardId }: ProbeReplicaRequest,
  { localStore, merges }: PeerHandlersOptions,
): PeerResponseBody {
  const members = localStore()?.membersOf(shardId);
  const value =
    members === undefined ? {} : { shard: toShard(members), ...merges?.readiness(shardId) };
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

/** Errors: those of LocalStore, and INVALID_ARGUMENT for a malformed request. */
async function execute(
  request: ShardRequest,
  store: LocalStore,
  call: IncomingCall,
): Promise<ShardResponseInit> {
  const { deadline, budget } = call;
  const { shardId, generation, operation } = request;
  const address = { shardId, generation };
  switch (operation.case) {
    case 'get': {
      const key = checkedKey(operation.value.key);
      const read = () => store.get({ ...address, key, budget }, deadline);
      return {
        result: { case: 'get', value: toGetResponse(await (budget?.run(read, call) ?? read())) },
      };
    }
    case 'scan': {
      const scan = checkedScan(operation.value);
      const read = () => store.scan({ ...address, scan, budget }, deadline);
      const page = await (budget?.run(read, call) ?? read());
      return {
        result: {
          case: page.endsAtLock === true ? 'scanToLock' : 'scan',
          value: toScanResponse(page),
        },
      };
    }
    case 'count': {
      const { backupId } = request;
      const value = await store.count({ ...address, range: operation.value, backupId }, deadline);
      return { result: { case: 'count', value } };
    }
    case 'history': {
      const page = await store.history(
        { ...address, ...checkedHistoryRequest(operation.value), budget },
        deadline,
      );
      return { result: { case: 'history', value: toHistoryResponse(page) } };
    }
    case 'list': {
      const scan = { ...checkedScan(operation.value), reverse: false };
      const page = await store.list({ ...address, scan, budget }, deadline);
      return { result: { case: 'list', value: { page, position: page.position } } };
    }
    default:
      return await executeChange(request, store, deadline);
  }
}

async function executeChange(
  request: ShardRequest,
  store: LocalStore,
  deadline: number,
): Promise<ShardResponseInit> {
  const { shardId, generation, operation } = request;
  const address = { shardId, generation };
  switch (operation.case) {
    case 'put': {
      const fields = { ...fromWriteRequest(operation.value), value: operation.value.value };
      checkedKey(fields.key);
      const session = fromSession(request.session);
      const command = { type: 'put', generation, session, ...fields } as const;
      return { result: { case: 'put', value: await store.write({ shardId, command }, deadline) } };
    }
    case 'delete': {
      const fields = fromWriteRequest(operation.value);
      checkedKey(fields.key);
      const session = fromSession(request.session);
      const command = { type: 'delete', generation, session, ...fields } as const;
      const value = await store.write({ shardId, command }, deadline);
      return { result: { case: 'delete', value } };
    }
    case 'batch': {
      const writes = fromBatchRequest(operation.value);
      for (const { key } of writes) checkedKey(key);
      if (writes.some(hasLifetime))
        throw new MatrixError('INVALID_ARGUMENT', 'A TTL or lease needs `transact`');
      const session = fromSession(request.session);
      const command = { type: 'batch', generation, session, writes } as const;
      const value = await store.writeBatch({ shardId, command }, deadline);
      return { result: { case: 'batch', value } };
    }
    case 'deleteRange': {
      const deletion = {
        ...address,
        range: operation.value,
        session: fromSession(request.session),
      };
      return {
        result: { case: 'deleteRange', value: await store.deleteRange(deletion, deadline) },
      };
    }
    case 'restore': {
      const value = await handleRestoreCall(operation.value, { store, address, deadline });
      return { result: { case: 'restore', value } };
    }
    case 'split': {
      const key = checkedKey(operation.value.key);
      const value = await store.split({ ...address, key }, deadline);
      return { result: { case: 'split', value } };
    }
    default:
      throw new MatrixError('UNSUPPORTED', 'This node does not support the requested operation', {
        outcome: 'not-applied',
      });
  }
}

async function transact(
  request: TransactRequest & { readonly shardId: number },
  options: PeerHandlersOptions,
  deadline: number,
): Promise<ShardResponseInit> {
  const store = requireStore(options);
  const decoded = checkedCommand(request.command);
  const { writablePrefixes } = request;
  const command = decoded.type === 'revoke' ? { ...decoded, writablePrefixes } : decoded;
  options.priority?.observe(request.time);
  const result = encodeResult(
    await store.transact({ shardId: request.shardId, command }, deadline),
  );
  return { result: { case: 'transact', value: { result, time: options.priority?.now() } } };
}

function checkedCommand(bytes: Uint8Array): ShardCommand {
  try {
    const command = decodeShardCommand(bytes);
    if (command.type === 'put' || command.type === 'delete' || command.type === 'split') {
      throw new DecodeError(`a ${command.type} has a call of its own`);
    }
    checkedKey(routingKeyOf(command));
    for (const { key } of entriesOf(command)) checkedKey(key);
    return command;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new MatrixError('INVALID_ARGUMENT', `Command is malformed: ${error.message}`);
  }
}

function checkedKey(key: Uint8Array): Uint8Array {
  if (key.length > 0 && key.length <= KEY_BYTES_CEILING) return key;
  throw new MatrixError('INVALID_ARGUMENT', `Invalid key length: ${key.length} bytes`);
}
