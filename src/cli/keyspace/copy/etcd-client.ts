// The calls of etcd's gRPC API that a copy needs. Its errors name the etcd.

import type { KeyspaceKey, KeyspaceLease } from '../../../lib/api/keyspace/keyspace-service.ts';
import { HIGHEST_REQUEST_LIMITS } from '../../../lib/api/keyspace/request-limits.ts';
import { SystemClock } from '../../../lib/kernel/clock.ts';
import { messageOf } from '../../../lib/kernel/error-text.ts';
import { type ErrorCode, MatrixError } from '../../../lib/kernel/errors.ts';
import { Auth, KV, Lease } from '../../../lib/wire/gen/etcd/rpc_pb.ts';
import { UnaryChannel, type UnaryMethod } from '../../../lib/wire/grpc/unary-channel.ts';
import { CliError } from '../../exit-codes.ts';
import { RESPONSE_BYTES_MAX, rangePages, ZERO } from '../range-pages.ts';
import type { Page, Server, SourceSummary } from './copy.ts';
import type { EtcdTarget } from './etcd-target.ts';

export type EtcdChannel = Pick<UnaryChannel, 'call' | 'close'>;

const LEASE_CALLS_AT_ONCE = 64;
/** etcd lets gRPC receive this much more than `--max-request-bytes`. */
const GRPC_OVERHEAD_BYTES = 512 * 1024;

export class EtcdClient implements Server, Disposable {
  readonly #target: EtcdTarget;
  readonly #timeoutMs: number;
  readonly #channel: EtcdChannel;
  #token: Promise<string> | undefined;

  /** The timeout applies to each call. */
  constructor(target: EtcdTarget, timeoutMs: number, channel = channelTo(target)) {
    this.#target = target;
    this.#timeoutMs = timeoutMs;
    this.#channel = channel;
  }

  get description(): string {
    return `The etcd at ${this.#target.address}`;
  }

  async summary(): Promise<SourceSummary> {
    const request = { key: ZERO, rangeEnd: ZERO, countOnly: true };
    const { header, count } = await this.#call(KV, KV.methods.range, request);
    const origin = `etcd ${(header?.clusterId ?? 0n).toString(16)}`;
    return { origin, revision: header?.revision ?? 0, keys: count };
  }

  /** Reads the newest revision unless one is given. Fails with HISTORY_GONE if it is compacted. */
  pages(revision = 0): AsyncGenerator<Page> {
    return rangePages((request) => this.#call(KV, KV.methods.range, request), { revision });
  }

  async leases(): Promise<readonly KeyspaceLease[]> {
    const { leases } = await this.#call(Lease, Lease.methods.leaseLeases, {});
    return await this.findLeases(leases.map(({ ID }) => ID));
  }

  async findLeases(ids: readonly bigint[]): Promise<readonly KeyspaceLease[]> {
    const found: KeyspaceLease[] = [];
    await inGroups(ids, async (id) => {
      const { grantedTTL } = await this.#call(Lease, Lease.methods.leaseTimeToLive, { ID: id });
      if (grantedTTL > 0) found.push({ id, ttlSeconds: grantedTTL });
    });
    return found;
  }

  /** Keeps the leases that exist, unless their keys would expire early. */
  grant(leases: readonly KeyspaceLease[]): Promise<void> {
    return inGroups(leases, async ({ id: ID, ttlSeconds: TTL }) => {
      await this.#call(Lease, Lease.methods.leaseGrant, { ID, TTL }).catch(
        async (error: unknown) => {
          const exists =
            error instanceof MatrixError && error.text.endsWith('lease already exists');
          if (!exists) throw error;
          const [found] = await this.findLeases([ID]);
          // etcd may have raised a short TTL to its minimum.
          if (found === undefined || found.ttlSeconds >= TTL) return;
          const text = `${this.description} has lease ${BigInt.asUintN(64, ID).toString(16)} with a TTL of ${found.ttlSeconds} s instead of ${TTL} s: revoke it, and copy again`;
          throw new MatrixError('PRECONDITION_FAILED', text);
        },
      );
    });
  }

  /** Atomic. Fails with NOT_FOUND if a lease has ended. */
  async put(keys: readonly KeyspaceKey[]): Promise<void> {
    const puts = keys.map(({ key, value, lease }) => ({ key, value, lease }));
    const [first] = puts;
    if (first === undefined) return;
    // A transaction is a few bytes larger, so it may not fit the largest value.
    if (puts.length === 1) await this.#call(KV, KV.methods.put, first);
    else {
      const success = puts.map((value) => ({ request: { case: 'requestPut', value } as const }));
      await this.#call(KV, KV.methods.txn, { success });
    }
  }

  /** Tests `--max-txn-ops` with a transaction that only compares. */
  allowsOperations(count: number): Promise<boolean> {
    const compare = Array.from({ length: count }, () => ({ key: ZERO }));
    return this.#call(KV, KV.methods.txn, { compare }).then(
      () => true,
      (error: unknown) => {
        if (hasCode(error, 'INVALID_ARGUMENT')) return false;
        throw error;
      },
    );
  }

  /**
   * No call reports `--max-request-bytes`, but gRPC names its limit when it rejects a read.
   * Infinity if it is above that of any keyspace, and undefined if the server does not tell.
   */
  maxRequestBytes(): Promise<number | undefined> {
    const key = new Uint8Array(HIGHEST_REQUEST_LIMITS.maxRequestBytes + GRPC_OVERHEAD_BYTES);
    return this.#call(KV, KV.methods.range, { key, countOnly: true }).then(
      () => Number.POSITIVE_INFINITY,
      (error: unknown) => {
        const found = /larger than max \(\d+ vs\. (\d+)\)/.exec(messageOf(error));
        return found === null ? undefined : Number(found[1]) - GRPC_OVERHEAD_BYTES;
      },
    );
  }

  [Symbol.dispose](): void {
    this.#channel.close();
  }

  /** Authenticates again if the token has expired. */
  async #call<Init, Response>(
    { typeName: service }: { readonly typeName: string },
    method: UnaryMethod<Init, Response>,
    request: NoInfer<Init>,
  ): Promise<Response> {
    const send = async (): Promise<Response> => {
      this.#token ??= this.#authenticate();
      const token = await this.#token;
      const headers = token === '' ? {} : { token };
      return await this.#channel.call(method, {
        service,
        request,
        headers,
        timeoutMs: this.#timeoutMs,
      });
    };
    const used = this.#token;
    try {
      return await send().catch((error: unknown) => {
        if (used === undefined || !hasCode(error, 'UNAUTHENTICATED')) throw error;
        if (this.#token === used) this.#token = undefined;
        return send();
      });
    } catch (error) {
      const { code, text } = MatrixError.from(error);
      const message = `${this.description} failed in ${method.name}: ${text}`;
      // The usual codes would add advice about the credentials for the cluster.
      if (code === 'UNAUTHENTICATED' || code === 'PERMISSION_DENIED')
        throw new CliError('denied', message, 'ETCD_DENIED');
      // The command knows whether the copy has begun, and reports the outcome.
      throw new MatrixError(code, message, { cause: error, outcome: 'not-applied' });
    }
  }

  /** Empty without a user. */
  async #authenticate(): Promise<string> {
    const { user: request } = this.#target;
    if (request === undefined) return '';
    const call = { service: Auth.typeName, request, headers: {}, timeoutMs: this.#timeoutMs };
    return (await this.#channel.call(Auth.methods.authenticate, call)).token;
  }
}

function channelTo(target: EtcdTarget): EtcdChannel {
  return new UnaryChannel({ ...target, responseBytesMax: RESPONSE_BYTES_MAX }, new SystemClock());
}

export function hasCode(error: unknown, code: ErrorCode): boolean {
  return error instanceof MatrixError && error.code === code;
}

async function inGroups<Item>(
  items: readonly Item[],
  work: (item: Item) => Promise<void>,
): Promise<void> {
  for (let at = 0; at < items.length; at += LEASE_CALLS_AT_ONCE)
    await Promise.all(items.slice(at, at + LEASE_CALLS_AT_ONCE).map(work));
}
