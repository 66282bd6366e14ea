// Decodes and validates a transaction. A put and a delete are transactions of one operation.

import {
  HIGHEST_REQUEST_LIMITS,
  type RequestLimits,
} from '../../../../lib/api/keyspace/request-limits.ts';
import { search } from '../../../../lib/collections/binary-search.ts';
import { must } from '../../../../lib/kernel/assert.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import {
  type Compare,
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  type RequestOp,
  TxnRequest,
} from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import { etcdError } from '../etcd-error.ts';
import { KEY_BYTES_MAX, NESTING_MAX, TOTAL_OPERATIONS_MAX } from '../etcd-limits.ts';
import { rangeOf } from './positions.ts';

export interface Transaction {
  readonly compare: readonly Compare[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
}

export type KeyOperation =
  | { readonly case: 'requestRange'; readonly value: RangeRequest }
  | { readonly case: 'requestPut'; readonly value: PutRequest }
  | { readonly case: 'requestDeleteRange'; readonly value: DeleteRangeRequest };

export type Operation = KeyOperation | { readonly case: 'requestTxn'; readonly value: Transaction };

/**
 * What the operations of a branch may write, whichever nested branches run. Each bit stands for one
 * of the sorted keys that the request puts, because comparing each put with each delete is slow.
 */
interface Writes {
  readonly puts: bigint;
  readonly deletes: bigint;
}

/** Throws EtcdError, or a MatrixError for a malformed nested transaction. */
export function parseTransaction(
  request: TxnRequest,
  { maxTxnOps } = HIGHEST_REQUEST_LIMITS,
): Transaction {
  let total = 0;
  // A nested transaction gets the part of the limit that its parents left.
  const parse = (
    { compare, success, failure }: TxnRequest,
    { limit, depth }: { readonly limit: number; readonly depth: number },
  ): Transaction => {
    const used = Math.max(compare.length, success.length, failure.length);
    total += compare.length + success.length + failure.length;
    if (used > limit || total > TOTAL_OPERATIONS_MAX || depth > NESTING_MAX)
      throw etcdError('tooManyOperations');
    for (const one of compare) checkKey(one);
    const parseOne = ({ request: operation }: RequestOp): Operation => {
      if (operation.case === undefined) throw etcdError('keyNotFound');
      if (operation.case !== 'requestTxn') return checked(operation);
      const nested = TxnRequest.decodeRequest(operation.value);
      return {
        case: 'requestTxn',
        value: parse(nested, { limit: limit - used, depth: depth + 1 }),
      };
    };
    return { compare, success: success.map(parseOne), failure: failure.map(parseOne) };
  };
  return parse(request, { limit: maxTxnOps, depth: 0 });
}

/** Decodes a transaction of the log. Malformed bytes throw EtcdError, a replicated result. */
export function decodeTransaction(bytes: Uint8Array, limits?: RequestLimits): Transaction {
  try {
    return parseTransaction(TxnRequest.decode(bytes), limits);
  } catch (error) {
    throw error instanceof MatrixError ? etcdError('badCommand') : error;
  }
}

export function checkRange(request: RangeRequest): void {
  checkKey(request);
  const { sortOrder, sortTarget } = request;
  if (sortOrder > RangeRequest_SortOrder.DESCEND || sortTarget > RangeRequest_SortTarget.VALUE)
    throw etcdError('invalidSort');
}

export function checkPut(request: PutRequest): void {
  checkKey(request);
  const { key, value, lease, ignoreValue, ignoreLease } = request;
  if (ignoreValue && value.length > 0) throw etcdError('valueProvided');
  if (ignoreLease && lease !== 0n) throw etcdError('leaseProvided');
  if (key.length > KEY_BYTES_MAX) throw etcdError('requestTooLarge');
}

/** Rejects a branch that could put a key and write it again. */
export function checkDuplicates({ success, failure }: Transaction): void {
  for (const branch of [success, failure]) {
    if (branch.length > 1 || branch[0]?.case === 'requestTxn')
      writesOf(branch, keysPutBy(branch).sort());
  }
}

/** True if any branch has an operation for which `matches` is true. */
export function hasOperation(
  { success, failure }: Transaction,
  matches: (operation: KeyOperation) => boolean,
): boolean {
  const has = (operation: Operation): boolean =>
    operation.case === 'requestTxn' ? hasOperation(operation.value, matches) : matches(operation);
  return success.some(has) || failure.some(has);
}

function checked(operation: KeyOperation): KeyOperation {
  if (operation.case === 'requestRange') checkRange(operation.value);
  else if (operation.case === 'requestPut') checkPut(operation.value);
  else checkKey(operation.value);
  return operation;
}

function checkKey({ key }: { readonly key: Uint8Array }): void {
  if (key.length === 0) throw etcdError('emptyKey');
}

function keysPutBy(branch: readonly Operation[], keys: string[] = []): string[] {
  for (const { case: type, value } of branch) {
    if (type === 'requestPut') keys.push(rangeOf(value).start);
    else if (type === 'requestTxn') keysPutBy([...value.success, ...value.failure], keys);
  }
  return keys;
}

/** Misses what etcd's check misses: a nested transaction may put a key that a later one deletes. */
function writesOf(branch: readonly Operation[], keys: readonly string[]): Writes {
  let [puts, deletes] = [0n, 0n];
  const bitOf = (key: string): bigint =>
    1n << BigInt(search(keys.length, (at) => must(keys[at], 'A key must exist') < key));
  const add = (bits: bigint): void => {
    if ((bits & (puts | deletes)) !== 0n) throw etcdError('duplicateKey');
    puts |= bits;
  };
  for (const { case: type, value } of branch) {
    // etcd's check also misses a delete of all keys from one key on.
    if (type !== 'requestDeleteRange' || isZero(value.rangeEnd)) continue;
    const { start, end } = rangeOf(value);
    if (start < end) deletes |= bitOf(end) - bitOf(start);
  }
  for (const { case: type, value } of branch) {
    if (type !== 'requestTxn') continue;
    const [success, failure] = [writesOf(value.success, keys), writesOf(value.failure, keys)];
    add(success.puts | failure.puts);
    deletes |= success.deletes | failure.deletes;
  }
  for (const { case: type, value } of branch)
    if (type === 'requestPut') add(bitOf(rangeOf(value).start));
  return { puts, deletes };
}

function isZero(bytes: Uint8Array): boolean {
  return bytes.length === 1 && bytes[0] === 0;
}
