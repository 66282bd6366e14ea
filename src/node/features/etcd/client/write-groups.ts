// Sends the concurrent small writes of a keyspace to its leader in one call (ADR 0070).
//
// A group is only the first attempt of its writes. Each has its own stamp, so if the group fails
// for any reason, each continues alone, with its own deadline and signal, and is applied once.
//
// No write waits for a group to fill. A write leaves at once if its keyspace has no other in
// flight, and otherwise with those that arrive in the same iteration of the event loop. `FairQueue`
// bounds a group, because each of its writes holds its own share.

import { assert, must } from '../../../../lib/kernel/assert.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Attempts, SessionStamp } from '../../../../lib/kernel/write-session.ts';
import { Compare_CompareTarget } from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import {
  KeyspaceOutcome,
  type KeyspaceRequest,
  type KeyspaceResponse,
} from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { CallContext } from '../../../core/routing/call-context.ts';
import { type Issuer, SESSION_FAILURES, toCommand, toResult } from '../state/commands.ts';
import type { Operation, Transaction } from '../state/transaction.ts';
import { ShardPin } from './shard-pin.ts';

type Context = CallContext & { readonly keyspace: string };

export interface WriteGroupsOptions {
  readonly clock: Clock;
  attempts(call: KeyspaceRequest['call'], context: Context): Attempts<KeyspaceResponse>;
}

export interface SmallWrite {
  readonly session: SessionStamp;
  /** An encoded TxnRequest. */
  readonly txn: Uint8Array;
  readonly issuer: Issuer;
  readonly context: Context;
}

interface Member extends SmallWrite {
  context: Context;
  /** True if the group or a later attempt has an unknown outcome. */
  mayHaveApplied: boolean;
  resolve(response: KeyspaceResponse): void;
  reject(error: unknown): void;
}

/** A keyspace with small writes in flight. */
interface Tenant {
  writes: number;
  /** Undefined unless a group is about to leave. */
  group: Member[] | undefined;
}

const UNRECORDED: readonly string[] = Object.values(SESSION_FAILURES);

export class WriteGroups {
  readonly #options: WriteGroupsOptions;
  readonly #tenants = new Map<string, Tenant>();

  constructor(options: WriteGroupsOptions) {
    this.#options = options;
  }

  attempts({ session, txn, issuer, context }: SmallWrite): Attempts<KeyspaceResponse> {
    const { promise, resolve, reject } = Promise.withResolvers<KeyspaceResponse>();
    const run = (): Promise<KeyspaceResponse> => {
      const leave = this.#add(member);
      promise.then(leave, leave);
      return promise;
    };
    const member = { session, txn, issuer, context, mayHaveApplied: false, resolve, reject, run };
    return member;
  }

  /** Returns a function that the caller must call when the write has ended. */
  #add(member: Member): () => void {
    const { keyspace } = member.context;
    const tenant = this.#tenants.get(keyspace) ?? { writes: 0, group: undefined };
    // Open the group even for a lone write, so that it leaves in that write's frame or turn.
    const group = tenant.group ?? this.#open(tenant);
    tenant.writes += 1;
    if (tenant.writes > 1) group.push(member);
    else {
      this.#tenants.set(keyspace, tenant);
      this.#sendAlone(member);
    }
    return () => {
      tenant.writes -= 1;
      if (tenant.writes === 0) this.#tenants.delete(keyspace);
    };
  }

  #open(tenant: Tenant): Member[] {
    const group: Member[] = [];
    tenant.group = group;
    this.#options.clock.soon(() => {
      tenant.group = undefined;
      const isWanted = group.every(({ context }) => context.signal?.aborted !== true);
      if (group.length > 1 && isWanted) this.#send(group);
      else for (const member of group) this.#sendAlone(member);
    });
    return group;
  }

  #send(group: readonly Member[]): void {
    const { keyspace } = must(group[0], 'A group must have a write').context;
    assert(
      group.every(({ context }) => context.keyspace === keyspace),
      'The writes of a group must belong to one keyspace',
    );
    const deadline = Math.min(...group.map(({ context }) => context.deadline));
    const writes = group.map(({ session, txn, issuer: { authTag, user } }) => ({
      session,
      txn,
      authTag,
      user,
    }));
    const guard = new ShardPin(keyspace);
    const attempt = this.#options.attempts(
      { case: 'group', value: { writes } },
      { keyspace, deadline, isSingleAttempt: true, guard },
    );
    const fail = (error: unknown, mayHaveApplied: boolean): void => {
      for (const member of group) {
        member.mayHaveApplied = mayHaveApplied;
        if (mayHaveApplied) member.context = { ...member.context, guard };
        if (error instanceof MatrixError) this.#sendAlone(member);
        else member.reject(error);
      }
    };
    attempt
      .run()
      .then(
        (response) => this.#settle(group, response),
        (error: unknown) => fail(error, attempt.mayHaveApplied),
      )
      .catch((malformed: unknown) => fail(malformed, true));
  }

  #settle(group: readonly Member[], { header, result, authTag }: KeyspaceResponse): void {
    const encoded = result.case === 'outcomes' ? result.value.outcomes : [];
    const outcomes = encoded.map((bytes) => KeyspaceOutcome.decode(bytes));
    group.forEach((member, at) => {
      const outcome = outcomes[at];
      // The keyspace does not exist, or has rejected the stamp. A single call handles both.
      if (outcome === undefined || UNRECORDED.includes(outcome.failure)) this.#sendAlone(member);
      else member.resolve({ header, sizeBytes: 0, result: toResult(outcome), authTag });
    });
  }

  #sendAlone(member: Member): void {
    const { session, txn, issuer, context } = member;
    const value = toCommand({ case: 'txn', value: txn }, session, issuer);
    const attempts = this.#options.attempts({ case: 'command', value }, context);
    attempts.run().then(member.resolve, (error: unknown) => {
      member.mayHaveApplied ||= attempts.mayHaveApplied;
      const isUnknown = member.mayHaveApplied && error instanceof MatrixError;
      member.reject(isUnknown ? error.withUnknownOutcome() : error);
    });
  }
}

/** True if the request alone bounds the cost at the leader, whatever the keyspace holds. */
export function hasBoundedCost({ compare, success, failure }: Transaction): boolean {
  return (
    compare.every(
      (one) => one.rangeEnd.length === 0 && one.target !== Compare_CompareTarget.VALUE,
    ) &&
    success.every(isBounded) &&
    failure.every(isBounded)
  );
}

export function isBounded({ case: type, value }: Operation): boolean {
  if (type === 'requestPut') return !value.ignoreValue;
  // The keys of a range are read by a call of their own.
  return type === 'requestDeleteRange' ? value.rangeEnd.length === 0 : type === 'requestRange';
}
