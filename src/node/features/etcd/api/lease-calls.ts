// etcd's Lease service.

import { view } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { generateBytes, type Random } from '../../../../lib/kernel/random.ts';
import type {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseLeasesResponseInit,
  LeaseRevokeRequest,
  LeaseRevokeResponseInit,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
} from '../../../../lib/wire/gen/etcd/rpc_pb.ts';
import { withinBudget } from '../../../core/routing/call-context.ts';
import type { KeyspaceContext, KeyspaceRouter } from '../client/keyspace-router.ts';
import { type EtcdCall, type ResponseSink, stepOf } from '../etcd-call.ts';
import { etcdError, failureOf } from '../etcd-error.ts';
import { LEASE_ID_BYTES, TTL_SECONDS_MAX, TTL_SECONDS_MIN } from '../etcd-limits.ts';

export interface LeaseCallsOptions {
  readonly clock: Clock;
  /** Real randomness, because the ids of leases must not repeat. */
  readonly random: Random;
  readonly router: KeyspaceRouter;
}

/** A renewal goes through the log, so one at a time would starve a stream with many leases. */
const RENEWALS_AT_ONCE = 64;

export class LeaseCalls {
  readonly #options: LeaseCallsOptions;

  constructor(options: LeaseCallsOptions) {
    this.#options = options;
  }

  async grant(
    { ID, TTL }: LeaseGrantRequest,
    context: KeyspaceContext,
  ): Promise<LeaseGrantResponse> {
    const { router, random } = this.#options;
    if (TTL > TTL_SECONDS_MAX) {
      // etcd checks the caller first.
      await router.status(context);
      throw etcdError('ttlTooLarge');
    }
    // A generated id is positive, and so large that `etcdctl` prints no leading zeros.
    const id = ID || (view(generateBytes(random, 8)).readBigUInt64BE() >> 2n) | (1n << 62n);
    const value = { id, ttlSeconds: Math.max(TTL, TTL_SECONDS_MIN), deadline: 0 };
    const { header } = await router.command({ case: 'grant', value }, context);
    return { header, ID: id, TTL: value.ttlSeconds };
  }

  async revoke(
    { ID }: LeaseRevokeRequest,
    context: KeyspaceContext,
  ): Promise<LeaseRevokeResponseInit> {
    const { header } = await this.#options.router.command({ case: 'revoke', value: ID }, context);
    return { header };
  }

  /** Responds in the order of the requests. The first failure ends the stream. */
  keepAlive(
    requests: AsyncIterable<LeaseKeepAliveRequest>,
    sink: ResponseSink<LeaseKeepAliveResponse>,
    call: EtcdCall,
  ): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const receive = async (): Promise<void> => {
      const sent: Promise<void>[] = [];
      for await (const { ID } of requests) {
        await sink.ready();
        call.authorize();
        const renewal = this.#renew(ID, stepOf(call, this.#options.clock));
        const inTurn = Promise.all([renewal, sent.at(-1)]).then(([one]) => sink.send(one));
        inTurn.catch(reject);
        if (sent.push(inTurn) >= RENEWALS_AT_ONCE) await sent.shift();
      }
      await sent.at(-1);
    };
    receive().then(resolve, reject);
    return promise;
  }

  timeToLive(
    value: LeaseTimeToLiveRequest,
    context: KeyspaceContext,
  ): Promise<LeaseTimeToLiveResponse> {
    return withinBudget(context, async () => {
      const reply = await this.#options.router.lease(value, context);
      return { ...reply.value, header: reply.header };
    });
  }

  list(context: KeyspaceContext): Promise<LeaseLeasesResponseInit> {
    return withinBudget(context, async () => {
      const { header, value } = await this.#options.router.leaseIds(context);
      return { header, leases: unpackIds(view(value)) };
    });
  }

  /** As in etcd, the response for an unknown or expired lease has a TTL of 0. */
  async #renew(ID: bigint, context: KeyspaceContext): Promise<LeaseKeepAliveResponse> {
    const { router } = this.#options;
    try {
      const { header, value } = await router.renewLease(ID, context);
      return { header, ID, TTL: value.ttlSeconds };
    } catch (error) {
      if (failureOf(error) !== 'leaseNotFound') throw error;
      return { header: (await router.status(context)).header, ID, TTL: 0 };
    }
  }
}

function unpackIds(packed: Buffer): { readonly ID: bigint }[] {
  return Array.from({ length: packed.length / LEASE_ID_BYTES }, (_, at) => ({
    ID: packed.readBigInt64BE(at * LEASE_ID_BYTES),
  }));
}
