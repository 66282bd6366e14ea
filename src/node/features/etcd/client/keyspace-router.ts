// Sends the calls of keyspaces to their leaders, from the node that a client has called.

import { forgetOldest } from '../../../../lib/collections/forget-oldest.ts';
import type { KeyRange } from '../../../../lib/kernel/bytes.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { promised } from '../../../../lib/kernel/promised.ts';
import type { Attempts } from '../../../../lib/kernel/write-session.ts';
import type { ResponseHeader } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import {
  type KeyspaceDescription,
  type KeyspaceOutcome,
  KeyspacePhase,
  type KeyspaceRequest,
  type KeyspaceResponse,
} from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { CallContext } from '../../../core/routing/call-context.ts';
import type { Router } from '../../../core/routing/router.ts';
import { etcdError, reportedError } from '../etcd-error.ts';
import { HISTORY_WAIT_MS } from '../leader/keyspace-leader.ts';
import { addressOfKeyspace, KEYSPACE, KEYSPACE_READ } from '../leader/keyspace-operations.ts';
import { type Action, revisionAfter } from '../state/commands.ts';

export interface KeyspaceContext extends CallContext {
  readonly keyspace: string;
}

export interface Reply<Value> {
  readonly header: ResponseHeader;
  readonly value: Value;
}

type Call = KeyspaceRequest['call'];
type Result = KeyspaceResponse['result'];
type ValueOf<Type> = Extract<Result, { case: Type }>['value'];

export const NO_HEADER: ResponseHeader = { clusterId: 0n, memberId: 0n, revision: 0, raftTerm: 0 };
const ADDRESSES_MAX = 1024;
/** The router limits smaller requests only by their number, and larger ones also by size. */
const SMALL_REQUEST_BYTES = 1024;

export class KeyspaceRouter {
  readonly #router: Router;
  readonly #memberId: () => bigint;
  /** The range of each keyspace, cached because each bound has over 4 KiB. */
  readonly #addresses = new Map<string, KeyRange>();

  constructor(router: Router, memberId: () => bigint) {
    this.#router = router;
    this.#memberId = memberId;
  }

  /** Applies the command at most once. The header has the revision after it. */
  async command(action: Action, context: KeyspaceContext): Promise<Reply<KeyspaceOutcome>> {
    const router = this.#router;
    const bytes = action.case === 'txn' ? action.value.length : 0;
    const sized = bytes > SMALL_REQUEST_BYTES ? { ...context, bytes } : context;
    const response = await router.admit(() =>
      router.write((session) => {
        const command = { session, timestamp: undefined, action };
        return this.#attempts({ case: 'command', value: command }, sized);
      }, sized),
    );
    const { header, value } = this.#open(response, 'outcome', context);
    return { header: { ...header, revision: revisionAfter(value) }, value };
  }

  /** A call that changes nothing. With a budget, it must run inside `budget.run`. */
  async read<Type extends Result['case']>(
    call: Call,
    type: Type,
    context: KeyspaceContext,
  ): Promise<Reply<ValueOf<Type>>> {
    const run = (): Promise<KeyspaceResponse> => this.#attempts(call, context).run();
    // Watches bypass the router's admission, because the servers limit them.
    const response = await (call.case === 'history' ? promised(run) : this.#router.admit(run));
    return this.#open(response, type, context);
  }

  /** Describes the shard that holds the keyspace's key, which may be another keyspace's shard. */
  describe(context: KeyspaceContext): Promise<Reply<KeyspaceDescription>> {
    return this.read({ case: 'describe', value: true }, 'description', context);
  }

  /** Like `describe`, but fails unless the keyspace serves clients. */
  async status(context: KeyspaceContext): Promise<Reply<KeyspaceDescription>> {
    const reply = await this.describe(context);
    const phase = reply.value.name === context.keyspace ? reply.value.state?.phase : undefined;
    if (phase === KeyspacePhase.OPEN) return reply;
    const isLoading = phase === KeyspacePhase.LOADING;
    throw etcdError(isLoading ? 'keyspaceLoading' : 'keyspaceNotFound', context.keyspace);
  }

  #attempts(call: Call, context: KeyspaceContext): Attempts<KeyspaceResponse> {
    const { keyspace: name } = context;
    const range = this.#addresses.get(name) ?? addressOfKeyspace(name);
    this.#addresses.set(name, range);
    forgetOldest(this.#addresses, ADDRESSES_MAX);
    if (call.case === 'range' || call.case === 'lease' || call.case === 'leases') {
      const { budget } = context;
      return this.#router.attempts(KEYSPACE_READ, { name, call, range, budget }, context);
    }
    const waitMs = call.case === 'history' && call.value.lastRevision === 0 ? HISTORY_WAIT_MS : 0;
    return this.#router.attempts(KEYSPACE, { name, call, range }, context, waitMs);
  }

  #open<Type extends Result['case']>(
    { header = NO_HEADER, result }: KeyspaceResponse,
    type: Type,
    { keyspace }: KeyspaceContext,
  ): Reply<ValueOf<Type>> {
    if (result.case === 'failure') throw reportedError(result.value, keyspace);
    if (result.case !== type)
      throw new MatrixError('INTERNAL', `Unexpected response from the keyspace: ${result.case}`);
    // The check above ties the value to the type.
    const value = result.value as ValueOf<Type>;
    return { header: { ...header, memberId: this.#memberId() }, value };
  }
}

/** Runs a read when there is memory for its result, and again if the result does not fit. */
export function budgeted<Result>(
  context: CallContext,
  read: () => Promise<Result>,
): Promise<Result> {
  return context.budget?.run(read, context) ?? read();
}
