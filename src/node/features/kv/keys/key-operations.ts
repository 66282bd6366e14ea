// The shard operations on plain keys.

import { isUpdate, SMALL_BATCH_WRITES_MAX } from '../../../../lib/api/kv/batches.ts';
import type {
  BatchEntry,
  BatchResult,
  CountResult,
  GetResult,
  WriteResult,
} from '../../../../lib/api/kv/kv-types.ts';
import { EMPTY } from '../../../../lib/kernel/bytes.ts';
import { invalid } from '../../../../lib/kernel/errors.ts';
import type { ShardRequest } from '../../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import {
  checkedScan,
  fromBatchRequest,
  fromBatchResponse,
  fromCountResponse,
  fromGetResponse,
  fromScanResponse,
  fromSession,
  fromWriteRequest,
  toBatchRequest,
  toDeleteRequest,
  toGetResponse,
  toPutRequest,
  toScanResponse,
} from '../../../../lib/wire/protobuf/kv-codec.ts';
import { checkedKey, type ShardOperation } from '../../../core/routing/shard-operation.ts';
import type { ShardAddress } from '../../../core/store/shard-access.ts';
import type { BatchCommand, WriteCommand } from '../state/commands.ts';
import { claimPage, claimValue } from './item-pages.ts';
import type { RangeDeletes, ShardRangeDelete } from './range-deletes.ts';
import type {
  Aged,
  ReadRequests,
  ShardCount,
  ShardGet,
  ShardPage,
  ShardScan,
} from './read-requests.ts';
import type { WriteRequests } from './write-requests.ts';

export interface KeyLeader {
  readonly reads: Pick<ReadRequests, 'get' | 'scan' | 'count'>;
  readonly writes: Pick<WriteRequests, 'write' | 'writeBatch'>;
  readonly rangeDeletes: Pick<RangeDeletes, 'run'>;
}

/** A request without its address, which each attempt fills in. */
type Unsent<Request> = Omit<Request, keyof ShardAddress>;
type Write<Type> = Unsent<Extract<WriteCommand, { readonly type: Type }>>;
/** `key` selects the shard, because a reverse scan begins before the end of its range. */
type Scan = Unsent<Aged<ShardScan>> & { readonly key: Uint8Array };

export const GET: ShardOperation<'get', KeyLeader, Unsent<ShardGet>, GetResult> = {
  name: 'get',
  keyOf: ({ key }) => key,
  isWrite: () => false,
  isBudgeted: true,
  run: ({ reads }, request, deadline) => reads.get(request, deadline),
  encodeRequest: ({ key }) => ({ value: { key } }),
  decodeRequest: ({ key }, { budget }) => ({ key: checkedKey(key), budget }),
  encodeResult: (result) => ({ case: 'get', value: toGetResponse(result) }),
  decodeResult: (result, { budget }) =>
    result.case === 'get' ? claimValue(fromGetResponse(result.value), budget) : undefined,
};

export const PUT: ShardOperation<'put', KeyLeader, Write<'put'>, WriteResult> = {
  name: 'put',
  keyOf: ({ key }) => key,
  isWrite: () => true,
  run: ({ writes }, command, deadline) =>
    writes.write({ shardId: command.shardId, command, signal: command.signal }, deadline),
  encodeRequest: (put) => ({ value: toPutRequest(put), session: put.session }),
  decodeRequest: (put, { message }) => ({
    type: 'put',
    value: put.value,
    ...decodeWrite(put, message),
  }),
  encodeResult: (value) => ({ case: 'put', value }),
  decodeResult: (result) => (result.case === 'put' ? result.value : undefined),
};

export const DELETE: ShardOperation<'delete', KeyLeader, Write<'delete'>, WriteResult> = {
  name: 'delete',
  keyOf: ({ key }) => key,
  isWrite: () => true,
  run: ({ writes }, command, deadline) =>
    writes.write({ shardId: command.shardId, command, signal: command.signal }, deadline),
  encodeRequest: (write) => ({ value: toDeleteRequest(write), session: write.session }),
  decodeRequest: (write, { message }) => ({ type: 'delete', ...decodeWrite(write, message) }),
  encodeResult: (value) => ({ case: 'delete', value }),
  decodeResult: (result) => (result.case === 'delete' ? result.value : undefined),
};

/** Only a node of 0.2.0 sends this, until its first handshake on an empty disk. */
const BATCH: ShardOperation<'batch', KeyLeader, Unsent<BatchCommand>, BatchResult> = {
  name: 'batch',
  keyOf: ({ writes }) => writes[0]?.key ?? EMPTY,
  isWrite: () => true,
  run: ({ writes }, command, deadline) =>
    writes.writeBatch({ shardId: command.shardId, command, signal: command.signal }, deadline),
  encodeRequest: ({ writes, session }) => ({ value: toBatchRequest(writes), session }),
  decodeRequest: (batch, { message }) => {
    const writes = fromBatchRequest(batch);
    for (const { key } of writes) checkedKey(key);
    if (writes.length > SMALL_BATCH_WRITES_MAX || !writes.every(isPlain))
      throw invalid('A large batch, TTL, lease or update needs `transact`');
    return { type: 'batch', session: fromSession(message.session), writes };
  },
  encodeResult: (value) => ({ case: 'batch', value }),
  decodeResult: (result) => (result.case === 'batch' ? fromBatchResponse(result.value) : undefined),
};

/** The range must be within one shard. */
export const SCAN: ShardOperation<'scan', KeyLeader, Scan, ShardPage> = {
  name: 'scan',
  isCancellable: () => true,
  keyOf: ({ key }) => key,
  isWrite: () => false,
  isBudgeted: true,
  run: ({ reads }, request, deadline) => reads.scan(request, deadline),
  encodeRequest: ({ scan, age }) => ({ value: scan, envelope: { age } }),
  decodeRequest: (scan, { budget, message: { age } }) => ({
    key: scan.start,
    scan: checkedScan(scan),
    budget,
    age,
  }),
  encodeResult: (page) => ({
    case: page.endsAtLock === true ? 'scanToLock' : 'scan',
    value: toScanResponse(page),
  }),
  decodeResult: (result, { budget }) => {
    if (result.case !== 'scan' && result.case !== 'scanToLock') return undefined;
    const page = claimPage(fromScanResponse(result.value), budget);
    return result.case === 'scan' ? page : { ...page, endsAtLock: true };
  },
};

export const COUNT: ShardOperation<'count', KeyLeader, Unsent<ShardCount>, CountResult> = {
  name: 'count',
  isCancellable: () => true,
  keyOf: ({ range }) => range.start,
  isWrite: () => false,
  run: ({ reads }, request, deadline) => reads.count(request, deadline),
  encodeRequest: ({ range, backupId }) => ({ value: range, envelope: { backupId } }),
  decodeRequest: (range, { message }) => ({ range, backupId: message.backupId }),
  encodeResult: (value) => ({ case: 'count', value }),
  decodeResult: (result) => (result.case === 'count' ? fromCountResponse(result.value) : undefined),
};

export const DELETE_RANGE: ShardOperation<
  'deleteRange',
  KeyLeader,
  Unsent<ShardRangeDelete>,
  CountResult
> = {
  name: 'deleteRange',
  isCancellable: () => true,
  keyOf: ({ range }) => range.start,
  isWrite: () => true,
  run: ({ rangeDeletes }, request, deadline) => rangeDeletes.run(request, deadline),
  encodeRequest: ({ range, session }) => ({ value: range, session }),
  decodeRequest: (range, { message }) => ({ range, session: fromSession(message.session) }),
  encodeResult: (value) => ({ case: 'deleteRange', value }),
  decodeResult: (result) =>
    result.case === 'deleteRange' ? fromCountResponse(result.value) : undefined,
};

export const KEY_OPERATIONS = [GET, PUT, DELETE, BATCH, SCAN, COUNT, DELETE_RANGE];

function isPlain(write: BatchEntry): boolean {
  if (isUpdate(write)) return false;
  return write.type !== 'put' || (write.ttlMs === undefined && write.lease === undefined);
}

function decodeWrite(
  write: Parameters<typeof fromWriteRequest>[0],
  { session }: ShardRequest,
): Omit<Write<'delete'>, 'type'> {
  const fields = fromWriteRequest(write);
  checkedKey(fields.key);
  return { ...fields, session: fromSession(session) };
}
