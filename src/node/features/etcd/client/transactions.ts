// Runs a transaction, and builds its response. The leader reports only what the transaction did,
// and each operation's keys are then read at the position at which it ran.

import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { KeyValue } from '../../../../lib/wire/gen/etcd/mvcc_pb.ts';
import { type ResponseOp, TxnRequest, TxnResponse } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import type { KeyspaceOutcome } from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { CODE, EtcdError, etcdError, failureOf } from '../etcd-error.ts';
import { revisionAfter } from '../state/commands.ts';
import { after } from '../state/positions.ts';
import {
  checkDuplicates,
  hasOperation,
  type KeyOperation,
  type Operation,
  parseTransaction,
  type Transaction,
} from '../state/transaction.ts';
import {
  budgeted,
  type KeyspaceContext,
  type KeyspaceRouter,
  NO_HEADER,
} from './keyspace-router.ts';
import { RangeCollector, rangeRequest } from './ranges.ts';

export async function runTransaction(
  router: KeyspaceRouter,
  request: TxnRequest,
  context: KeyspaceContext,
): Promise<TxnResponse> {
  const transaction = parseTransaction(request);
  checkDuplicates(transaction);
  const bytes = TxnRequest.encode(request);
  const isWrite = hasOperation(transaction, (operation) => operation.case !== 'requestRange');
  const operations = countOperations(transaction);
  const { header, value: outcome } = await (isWrite
    ? router.command({ case: 'txn', value: bytes }, context, operations)
    : router.read({ case: 'evaluate', value: bytes }, 'outcome', context, operations));
  const build = (): Promise<TxnResponse> =>
    new ResponseBuilder(outcome, new RangeCollector(router, context)).build(transaction);
  const reads = hasOperation(transaction, ({ value }) => !('prevKv' in value) || value.prevKv);
  try {
    return { ...(await (reads ? budgeted(context, build) : build())), header };
  } catch (error) {
    // The transaction was valid, so `compacted` means that a trim has overtaken these reads.
    const isLate = failureOf(error) === 'compacted';
    throw isLate || header.revision > outcome.revision ? afterWrite(error) : error;
  }
}

/** Of all branches, including the comparisons. */
function countOperations({ compare, success, failure }: Transaction): number {
  const add = (sum: number, one: Operation): number =>
    sum + (one.case === 'requestTxn' ? 1 + countOperations(one.value) : 1);
  return success.reduce(add, failure.reduce(add, compare.length));
}

/** The client must not conclude from the error that nothing was written. */
function afterWrite(error: unknown): unknown {
  const failure = failureOf(error);
  if (failure === 'responseTooLarge' || failure === 'tooManyKeys')
    return new EtcdError(CODE.unknown, 'The request was applied, but its response is too large');
  return error instanceof MatrixError || error instanceof EtcdError ? etcdError('timeout') : error;
}

class ResponseBuilder {
  readonly #outcome: KeyspaceOutcome;
  readonly #ranges: RangeCollector;
  #branches = 0;
  #operations = 0;

  constructor(outcome: KeyspaceOutcome, ranges: RangeCollector) {
    this.#outcome = outcome;
    this.#ranges = ranges;
  }

  async build({ success, failure }: Transaction): Promise<TxnResponse> {
    const succeeded = this.#outcome.branches[this.#branches] === true;
    this.#branches += 1;
    const responses: ResponseOp[] = [];
    for (const operation of succeeded ? success : failure) {
      const response: ResponseOp['response'] =
        operation.case === 'requestTxn'
          ? { case: 'responseTxn', value: TxnResponse.encode(await this.build(operation.value)) }
          : await this.#respond(operation);
      responses.push({ response });
    }
    return { header: NO_HEADER, succeeded, responses };
  }

  async #respond({ case: type, value }: KeyOperation): Promise<ResponseOp['response']> {
    const { revision, changes } = this.#outcome;
    const number = this.#operations;
    this.#operations += 1;
    const position = { revision: revision + 1, subRevision: changes[number - 1] ?? 0 };
    const header = { ...NO_HEADER, revision: revisionAfter(this.#outcome, number + 1) };
    if (type === 'requestRange') {
      const at = value.revision > 0 ? after(value.revision) : position;
      return { case: 'responseRange', value: { ...(await this.#ranges.read(value, at)), header } };
    }
    let previous: KeyValue[] = [];
    if (value.prevKv) {
      const range = type === 'requestPut' ? {} : { rangeEnd: value.rangeEnd };
      const request = rangeRequest({ key: value.key, ...range });
      previous = (await this.#ranges.read(request, position)).kvs;
    }
    if (type === 'requestPut')
      return { case: 'responsePut', value: { header, prevKv: previous[0] } };
    const deleted = (changes[number] ?? 0) - position.subRevision;
    return { case: 'responseDeleteRange', value: { header, deleted, prevKvs: previous } };
  }
}
