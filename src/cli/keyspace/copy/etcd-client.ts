// The calls of etcd's gRPC API that a copy needs. Its errors name the etcd.

import type { KeyspaceKey, KeyspaceLease } from '../../../lib/api/keyspace/keyspace-service.ts';
import { HIGHEST_REQUEST_LIMITS } from '../../../lib/api/keyspace/request-limits.ts';
import { HASH_BYTES } from '../../../lib/etcd-snapshot/etcd-schema.ts';
import { DecodeError } from '../../../lib/kernel/byte-codec.ts';
import { type KeyRange, utf8 } from '../../../lib/kernel/bytes.ts';
import { SystemClock, sleep } from '../../../lib/kernel/clock.ts';
import { messageOf } from '../../../lib/kernel/error-text.ts';
import { type ErrorCode, hasCode, MatrixError } from '../../../lib/kernel/errors.ts';
import {
  Auth,
  Cluster,
  KV,
  Lease,
  Maintenance,
  type Member,
  type RangeRequestInit,
  type TxnRequestInit,
  type TxnResponse,
  Watch,
  type WatchResponse,
} from '../../../lib/wire/gen/etcd/rpc_pb.ts';
import {
  type CallStream,
  type UnaryCall,
  UnaryChannel,
  type UnaryMethod,
} from '../../../lib/wire/grpc/unary-channel.ts';
import { headersFor } from '../../../node/features/etcd/select-keyspace.ts';
import { CliError } from '../../exit-codes.ts';
import {
  etcdRangeOf,
  type RangeQuery,
  RESPONSE_BYTES_MAX,
  rangePages,
  ZERO,
} from '../range-pages.ts';
import type { Page, Server, SourceSummary } from './copy.ts';
import { type EtcdTarget, etcdctlFlagsOf, type Login } from './etcd-target.ts';
import { originOf, rangeOf } from './key-prefix.ts';

export type EtcdChannel = Pick<UnaryChannel, 'call' | 'stream' | 'close'>;
export type EtcdWatch = Omit<CallStream<never, WatchResponse>, 'send' | 'end'>;

const LEASE_CALLS_AT_ONCE = 64;
const RENEWALS_AT_ONCE = 1000;
const PROBED_KEY = utf8('matrixkv/read-only-probe');
/** etcd lets gRPC receive this much more than `--max-request-bytes`. */
const GRPC_OVERHEAD_BYTES = 512 * 1024;
/** As in etcd's Go client. Each change of a user or role outdates all JWT tokens. */
const LOGINS_PER_CALL_MAX = 100;
/** The calls that are repeated after `leader changed` and its like, as in etcd's Go client. */
const REPEATABLE = /^(?:Range|MemberList|Lease\w+|Authenticate|AuthStatus|UserList|RoleList)$/;
const ATTEMPTS_MAX = 100;
const RETRY_MS = 25;
/** etcd 3.4 has no code for this, and other words. */
const OLD_REVISION = /revision (of auth store|in header) is old/;
const NOT_LOGGED_IN = /invalid auth token|user name is empty/;
const WRONG_LOGIN = /authentication failed/;

export class EtcdClient implements Server, Disposable {
  /** The keys that its reads return. */
  readonly range: KeyRange;
  readonly #target: EtcdTarget;
  /** The key of reads that only probe. A customer's own user may read it. */
  readonly #firstKey: Uint8Array;
  readonly #timeoutMs: number;
  readonly #channel: EtcdChannel;
  readonly #clock = new SystemClock();
  /** Tried in this order. */
  #logins: readonly Login[];
  #token: Promise<string> | undefined;

  /** The timeout applies to each call. */
  constructor(target: EtcdTarget, timeoutMs: number, channel = channelTo(target)) {
    this.range = rangeOf(target.prefix);
    this.#target = target;
    this.#firstKey = etcdRangeOf(this.range).key;
    this.#timeoutMs = timeoutMs;
    this.#channel = channel;
    this.#logins = target.user === undefined ? [] : [target.user];
  }

  get description(): string {
    const { keyspace, address } = this.#target;
    return `${keyspace === undefined ? 'The etcd' : `Keyspace ${keyspace}`} at ${address}`;
  }

  get prefix(): string | undefined {
    return this.#target.prefix;
  }

  get hasCertificate(): boolean {
    return this.#target.options?.etcdCert !== undefined;
  }

  get etcdctlFlags(): string {
    return etcdctlFlagsOf(this.#target);
  }

  /** Prefers this login from now on, whenever the etcd accepts it. */
  addLogin(login: Login): void {
    this.#logins = [login, ...this.#logins.filter(({ password }) => password !== login.password)];
    this.#token = undefined;
  }

  isLoggedIn(): Promise<boolean> {
    return this.#run(Auth.methods.authenticate, async ({ headers }) => 'token' in headers);
  }

  async members(): Promise<readonly Member[]> {
    return (await this.#call(Cluster, Cluster.methods.memberList, {})).members;
  }

  async summary(): Promise<SourceSummary> {
    const request = { ...etcdRangeOf(this.range), countOnly: true };
    const { header, count } = await this.#call(KV, KV.methods.range, request);
    const origin = originOf(`etcd ${(header?.clusterId ?? 0n).toString(16)}`, this.prefix);
    return { origin, revision: header?.revision ?? 0, keys: count };
  }

  /**
   * Reads the newest revision unless one is given. Fails with HISTORY_GONE if it is compacted. A
   * prefix is read like `newestPages`, because the other customers keep writing and compacting.
   */
  pages(revision = 0): AsyncGenerator<Page> {
    return this.prefix === undefined ? this.#pages({ revision }) : this.newestPages();
  }

  /** Like `pages`, but reads each page at the newest revision. */
  newestPages(range = this.range): AsyncGenerator<Page> {
    return this.#pages({ ...range, followsWrites: true });
  }

  async revision(): Promise<number> {
    const request = { key: this.#firstKey, countOnly: true };
    const { header } = await this.#call(KV, KV.methods.range, request);
    return header?.revision ?? 0;
  }

  async get(key: Uint8Array, revision = 0): Promise<KeyspaceKey | undefined> {
    return (await this.#call(KV, KV.methods.range, { key, revision })).kvs[0];
  }

  /** False if the revision is compacted. */
  async hasRevision(revision: number): Promise<boolean> {
    const reading = this.#call(KV, KV.methods.range, { key: ZERO, revision });
    return (await reading.catch(ignore('HISTORY_GONE'))) !== undefined;
  }

  /** Watches all keys, even with a prefix, because only then does a gap show a lost change. */
  watch(startRevision: number): Promise<EtcdWatch> {
    const method = Watch.methods.watch;
    // etcd 3.4 reports an outdated token of a watch as a missing permission.
    this.#token = undefined;
    return this.#run(method, async (call) => {
      const stream = this.#channel.stream(method, { ...call, service: Watch.typeName });
      const value = { key: ZERO, rangeEnd: ZERO, startRevision, fragment: true };
      stream.send({ requestUnion: { case: 'createRequest', value } });
      const { canceled, cancelReason } = await stream.next();
      if (canceled) {
        stream[Symbol.dispose]();
        throw new MatrixError(
          /denied/.test(cancelReason) ? 'PERMISSION_DENIED' : 'UNAVAILABLE',
          cancelReason,
        );
      }
      const next = (): Promise<WatchResponse> =>
        stream.next().catch((error: unknown) => Promise.reject(this.#explain(method, error)));
      return { ...stream, next };
    });
  }

  /** Probes by deleting an empty range, which changes nothing. Only a keyspace can be read-only. */
  async isReadOnly(): Promise<boolean> {
    // The probe goes through the log, and a shared etcd never stops for one customer.
    if (this.prefix !== undefined) return false;
    const request = { key: PROBED_KEY, rangeEnd: PROBED_KEY };
    return await this.#call(KV, KV.methods.deleteRange, request).then(
      () => false,
      (error: unknown) =>
        hasCode(error, 'PRECONDITION_FAILED') && /is read-only/.test(messageOf(error)),
    );
  }

  /** With a prefix, it lists only those of `used`, because only its keys show who has a lease. */
  async leases(used: Iterable<bigint> = []): Promise<readonly KeyspaceLease[]> {
    if (this.prefix !== undefined) return await this.findLeases([...used]);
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

  /** Grants the leases. Accepts one that exists, unless its TTL is shorter than requested. */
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

  revoke(ids: readonly bigint[]): Promise<void> {
    return inGroups(ids, async (ID) => {
      await this.#call(Lease, Lease.methods.leaseRevoke, { ID }).catch(ignore('NOT_FOUND'));
    });
  }

  /** Renews the leases. Returns false if any of them has ended. */
  async renew(ids: readonly bigint[]): Promise<boolean> {
    if (ids.length === 0) return true;
    const method = Lease.methods.leaseKeepAlive;
    return await this.#run(method, async (call) => {
      using stream = this.#channel.stream(method, { ...call, service: Lease.typeName });
      let areAlive = true;
      for (let at = 0; at < ids.length; at += RENEWALS_AT_ONCE) {
        const some = ids.slice(at, at + RENEWALS_AT_ONCE);
        for (const ID of some) stream.send({ ID });
        for (const _ of some) if ((await stream.next()).TTL <= 0) areAlive = false;
      }
      return areAlive;
    });
  }

  async keysOfLease(ID: bigint): Promise<readonly Uint8Array[]> {
    return (await this.#call(Lease, Lease.methods.leaseTimeToLive, { ID, keys: true })).keys;
  }

  transact(request: TxnRequestInit): Promise<TxnResponse> {
    return this.#call(KV, KV.methods.txn, request);
  }

  async compact(revision: number): Promise<void> {
    await this.#call(KV, KV.methods.compact, { revision }).catch(ignore('HISTORY_GONE'));
  }

  /** Atomic. Fails with NOT_FOUND if a lease has ended. */
  async put(keys: readonly KeyspaceKey[]): Promise<void> {
    const puts = keys.map(({ key, value, lease }) => ({ key, value, lease }));
    const [first] = puts;
    if (first === undefined) return;
    // Use a plain put, because a transaction's overhead could exceed the request size limit.
    if (puts.length === 1) await this.#call(KV, KV.methods.put, first);
    else {
      const success = puts.map((value) => ({ request: { case: 'requestPut', value } as const }));
      await this.#call(KV, KV.methods.txn, { success });
    }
  }

  /** Tests `--max-txn-ops` with a transaction that only compares. */
  allowsOperations(count: number): Promise<boolean> {
    const compare = Array.from({ length: count }, () => ({ key: this.#firstKey }));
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

  auth<Init, Response>(
    method: UnaryMethod<Init, Response>,
    request: NoInfer<Init>,
  ): Promise<Response> {
    return this.#call(Auth, method, request);
  }

  snapshot(write: (blob: Uint8Array) => void): Promise<void> {
    const method = Maintenance.methods.snapshot;
    return this.#run(method, async (call) => {
      using stream = this.#channel.stream(method, { ...call, service: Maintenance.typeName });
      stream.send({});
      stream.end();
      for (;;) {
        const { blob, remainingBytes } = await stream.next();
        write(blob);
        if (remainingBytes === 0 && blob.length === HASH_BYTES) return;
      }
    });
  }

  [Symbol.dispose](): void {
    this.#channel.close();
  }

  #pages(query: RangeQuery): AsyncGenerator<Page> {
    const read = (request: RangeRequestInit) => this.#call(KV, KV.methods.range, request);
    return rangePages({ read, clock: this.#clock, timeoutMs: this.#timeoutMs }, query);
  }

  #call<Init, Response>(
    { typeName: service }: { readonly typeName: string },
    method: UnaryMethod<Init, Response>,
    request: NoInfer<Init>,
  ): Promise<Response> {
    return this.#run(method, (call) => this.#send(method, { ...call, service, request }));
  }

  /** A lost connection is not retried, so that the caller can use another endpoint. */
  async #send<Init, Response>(
    method: UnaryMethod<Init, Response>,
    call: UnaryCall<Init>,
  ): Promise<Response> {
    const deadline = this.#clock.now() + call.timeoutMs;
    for (let attempts = 1; ; attempts += 1) {
      try {
        return await this.#channel.call(method, call);
      } catch (error) {
        const { code, text } = MatrixError.from(error);
        const isTransient = code === 'UNAVAILABLE' && text.startsWith('etcdserver: ');
        const isOver = attempts === ATTEMPTS_MAX || this.#clock.now() >= deadline;
        if (!isTransient || isOver || !REPEATABLE.test(method.name)) throw error;
      }
      await sleep(this.#clock, RETRY_MS);
    }
  }

  /** Logs in again wherever etcd's Go client does (`shouldRefreshToken`). */
  async #run<Result>(
    method: { readonly name: string },
    work: (call: Pick<UnaryCall<never>, 'headers' | 'timeoutMs'>) => Promise<Result>,
  ): Promise<Result> {
    const { keyspace } = this.#target;
    try {
      for (let logins = 1; ; logins += 1) {
        const login = this.#currentToken();
        const token = await login;
        const headers = { ...(keyspace && headersFor(keyspace)), ...(token && { token }) };
        try {
          return await work({ headers, timeoutMs: this.#timeoutMs });
        } catch (error) {
          // This can also hit a call with only a certificate, which is then just repeated.
          const isOld = OLD_REVISION.test(messageOf(error));
          if (!(isOld || isLoggedOut(error)) || logins === LOGINS_PER_CALL_MAX) throw error;
          if (this.#token === login) this.#token = undefined;
          if (!isOld && (await this.#currentToken()) === token) throw error;
        }
      }
    } catch (error) {
      throw this.#explain(method, error);
    }
  }

  #currentToken(): Promise<string> {
    if (this.#target.token !== undefined) return this.#target.token();
    this.#token ??= this.#authenticate().catch((error: unknown) => {
      this.#token = undefined;
      throw error;
    });
    return this.#token;
  }

  #explain(method: { readonly name: string }, error: unknown): Error {
    if (error instanceof DecodeError) return error;
    const { code, text } = MatrixError.from(error);
    const message = `${this.description} failed in ${method.name}: ${text}`;
    // Use a code of its own, because the usual ones add advice about the cluster's credentials.
    if (code === 'PERMISSION_DENIED' || isLoggedOut(error) || WRONG_LOGIN.test(text))
      return new CliError('denied', message, 'ETCD_DENIED');
    // gRPC has one code for this and for a message that is too large.
    const isBusy = text.includes('etcdserver: too many requests');
    // Report `not-applied`: the command knows whether the copy has begun, and corrects that.
    return new MatrixError(isBusy ? 'OVERLOADED' : code, message, {
      cause: error,
      outcome: 'not-applied',
    });
  }

  /** Returns etcd's auth token, or an empty string without a login or without authentication. */
  async #authenticate(): Promise<string> {
    const { user, keyspace } = this.#target;
    const headers = { ...(keyspace && headersFor(keyspace)) };
    for (const request of this.#logins) {
      const call = { service: Auth.typeName, request, headers, timeoutMs: this.#timeoutMs };
      try {
        return (await this.#send(Auth.methods.authenticate, call)).token;
      } catch (error) {
        if (/authentication is not enabled/.test(messageOf(error))) break;
        if (request === user || !WRONG_LOGIN.test(messageOf(error))) throw error;
      }
    }
    return '';
  }
}

function isLoggedOut(error: unknown): boolean {
  return hasCode(error, 'UNAUTHENTICATED') || NOT_LOGGED_IN.test(messageOf(error));
}

function channelTo(target: EtcdTarget): EtcdChannel {
  return new UnaryChannel({ ...target, responseBytesMax: RESPONSE_BYTES_MAX }, new SystemClock());
}

export function isDenied(error: unknown): error is CliError {
  return error instanceof CliError && error.code === 'ETCD_DENIED';
}

/** Returns a `catch` handler that swallows errors with this code. */
export function ignore(code: ErrorCode): (error: unknown) => undefined {
  return (error) => {
    if (!hasCode(error, code)) throw error;
  };
}

export async function inGroups<Item>(
  items: readonly Item[],
  work: (item: Item) => Promise<void>,
): Promise<void> {
  for (let at = 0; at < items.length; at += LEASE_CALLS_AT_ONCE)
    await Promise.all(items.slice(at, at + LEASE_CALLS_AT_ONCE).map(work));
}
