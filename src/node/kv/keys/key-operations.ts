// One operation on one shard, which can run on the local replica or as an RPC to another store.
// This interface is all that the leader search knows about an operation.

import { claimPage, claimValue, type ReadBudget } from '../../../kernel/budget.ts';
import { EMPTY, type KeyRange } from '../../../kernel/bytes.ts';
import type { ShardId } from '../../../kernel/ids.ts';
import type {
  BatchResult,
  CountResult,
  GetResult,
  ScanRequest,
  WriteResult,
} from '../../../kernel/kv-types.ts';
import type { SessionStamp } from '../../../kernel/write-session.ts';
import type { ShardResponse } from '../../../wire/gen/matrixkv/v1/peer_pb.ts';
import {
  fromCountResponse,
  fromGetResponse,
  fromScanResponse,
  toBatchRequest,
  toDeleteRequest,
  toPutRequest,
} from '../../../wire/protobuf/kv-codec.ts';
import type { PeerQuestion } from '../../../wire/protobuf/peer-messages.ts';
import type { BatchCommand, WriteCommand } from '../state/keys/commands.ts';
import type { LocalStore, ShardPage, SplitOutcome } from '../../store/local-store.ts';

/** The shard as the caller knows it. A shard with a different generation rejects the request. */
export interface ShardAddress {
  readonly shardId: ShardId;
  readonly generation: number;
}

export interface ShardCall<Result> {
  /** Any key in the target shard. */
  readonly key: Uint8Array;
  readonly isWrite: boolean;
  runLocally(store: LocalStore, address: ShardAddress, deadline: number): Promise<Result>;
  toRequest(address: ShardAddress): PeerQuestion;
  /** Decodes the result. Undefined if it belongs to another operation. */
  read(result: ShardResponse['result']): Result | undefined;
  /** True for a rejection that an attempt at a newer generation may not get. */
  dependsOnRange?(result: Result): boolean;
}

/** A write without its generation, which each attempt fills in. */
export type AddressedLater<Command> = Command extends WriteCommand | BatchCommand
  ? Omit<Command, 'generation'>
  : never;

export function getCall(key: Uint8Array, budget?: ReadBudget): ShardCall<GetResult> {
  return {
    key,
    isWrite: false,
    runLocally: (store, address, deadline) => store.get({ ...address, key, budget }, deadline),
    toRequest: (address) => ({
      case: 'shard',
      value: { ...address, operation: { case: 'get', value: { key } } },
    }),
    read: (result) =>
      result.case === 'get' ? claimValue(fromGetResponse(result.value), budget) : undefined,
  };
}

export function writeCall(write: AddressedLater<WriteCommand>): ShardCall<WriteResult> {
  return {
    key: write.key,
    isWrite: true,
    runLocally: (store, { shardId, generation }, deadline) =>
      store.write({ shardId, command: { ...write, generation } }, deadline),
    toRequest: (address) => ({
      case: 'shard',
      value: {
        ...address,
        operation:
          write.type === 'put'
            ? { case: 'put', value: toPutRequest(write) }
            : { case: 'delete', value: toDeleteRequest(write) },
        session: write.session,
      },
    }),
    read: (result) => (result.case === write.type ? result.value : undefined),
  };
}

export function batchCall(batch: AddressedLater<BatchCommand>): ShardCall<BatchResult> {
  return {
    key: batch.writes[0]?.key ?? EMPTY,
    isWrite: true,
    runLocally: (store, { shardId, generation }, deadline) =>
      store.writeBatch({ shardId, command: { ...batch, generation } }, deadline),
    toRequest: (address) => ({
      case: 'shard',
      value: {
        ...address,
        operation: { case: 'batch', value: toBatchRequest(batch.writes) },
        session: batch.session,
      },
    }),
    read: (result) => (result.case === 'batch' ? result.value : undefined),
  };
}

/** `key` selects the shard, and the range must be within that shard. */
export function scanCall(
  key: Uint8Array,
  scan: ScanRequest,
  budget?: ReadBudget,
): ShardCall<ShardPage> {
  return {
    key,
    isWrite: false,
    runLocally: (store, address, deadline) => store.scan({ ...address, scan, budget }, deadline),
    toRequest: (address) => ({
      case: 'shard',
      value: { ...address, operation: { case: 'scan', value: scan } },
    }),
    read: (result) => {
      if (result.case !== 'scan' && result.case !== 'scanToLock') return undefined;
      const page = claimPage(fromScanResponse(result.value), budget);
      return result.case === 'scan' ? page : { ...page, endsAtLock: true };
    },
  };
}

/** `key` selects the shard, and the range must be within that shard. */
export function countCall(
  key: Uint8Array,
  range: KeyRange,
  backupId?: string,
): ShardCall<CountResult> {
  return {
    key,
    isWrite: false,
    runLocally: (store, address, deadline) =>
      store.count({ ...address, range, backupId }, deadline),
    toRequest: (address) => ({
      case: 'shard',
      value: { ...address, backupId, operation: { case: 'count', value: range } },
    }),
    read: (result) => (result.case === 'count' ? fromCountResponse(result.value) : undefined),
  };
}

/** Goes to the shard that holds the start of the range. */
export function deleteRangeCall(range: KeyRange, session: SessionStamp): ShardCall<CountResult> {
  return {
    key: range.start,
    isWrite: true,
    runLocally: (store, address, deadline) =>
      store.deleteRange({ ...address, range, session }, deadline),
    toRequest: (address) => ({
      case: 'shard',
      value: { ...address, session, operation: { case: 'deleteRange', value: range } },
    }),
    read: (result) => (result.case === 'deleteRange' ? fromCountResponse(result.value) : undefined),
  };
}

/** A split needs no session, because repeating it has no further effect. */
export function splitCall(key: Uint8Array): ShardCall<SplitOutcome> {
  return {
    key,
    isWrite: true,
    runLocally: (store, address, deadline) => store.split({ ...address, key }, deadline),
    toRequest: (address) => ({
      case: 'shard',
      value: { ...address, operation: { case: 'split', value: { key } } },
    }),
    read: (result) => (result.case === 'split' ? result.value : undefined),
  };
}
