// Fixtures for the tests of both APIs: an in-memory key-value service, a fake admin service, a
// manual clock, and a real HTTP server on a free port.

import { after } from 'node:test';
import type { Store } from '../../../lib/api/admin/cluster.ts';
import { isUpdate, leaseOf, onlyResult } from '../../../lib/api/kv/batches.ts';
import { checkIncrements } from '../../../lib/api/kv/counters.ts';
import type {
  BatchEntry,
  BatchResult,
  CountResult,
  GetResult,
  Lifetime,
  Precondition,
  RemainingLifetime,
  ScanRequest,
  ScanResult,
  WriteResult,
} from '../../../lib/api/kv/kv-types.ts';
import { formatLeaseId, isSameLease, type LeaseId } from '../../../lib/api/kv/lease-id.ts';
import type { Commit, ReadRequest, ReadResult } from '../../../lib/api/kv/reads.ts';
import type { WatchRequest, WatchResult } from '../../../lib/api/kv/watch-types.ts';
import type { GrpcServer } from '../../../lib/grpc-server/server.ts';
import { must } from '../../../lib/kernel/assert.ts';
import {
  compareBytes,
  EMPTY,
  type KeyRange,
  prefixEnd,
  rangeContains,
  toMapKey,
} from '../../../lib/kernel/bytes.ts';
import { type Clock, SystemClock, type Timer } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';
import type {
  AdminService,
  ClusterStats,
  ClusterView,
  EventsView,
  MemberChange,
  NodeStats,
  SafetyView,
  ShardQuery,
  ShardView,
} from '../../features/admin/admin-service.ts';
import type {
  DeleteRequest,
  GrantRequest,
  KvContext,
  KvService,
  Lease,
  LeaseKeys,
  LeasePage,
  ListLeasesRequest,
  PutRequest,
} from '../../features/kv/kv-service.ts';
import { OPERATIONS } from '../../features/kv/server/operations.ts';
import { type Evaluated, evaluateUpdate } from '../../features/kv/state/updates/updates.ts';
import { type EventQuery, selectEvents } from '../../prophet/events/event-log.ts';
import { featureApis, type Services } from '../../wiring/feature-apis.ts';
import { Admission } from '../admission.ts';
import type { FeatureApi, ServerContext } from '../feature-api.ts';
import { addPublicServices, type PublicServices } from '../grpc/public-services.ts';
import { type HttpServer, type HttpServerOptions, startHttpServer } from '../http/http-server.ts';
import { DEFAULT_SERVER_LIMITS } from '../limits.ts';
import { RequestMetrics } from '../request-metrics.ts';
import type { Health } from '../routes/probes.ts';
import type { Route } from '../routes/route.ts';
import { routeTable } from '../routes/route-table.ts';
import { CLUSTER, EVENTS, SHARD, STORE } from './cluster-views.ts';
import { EMPTY_KEYSPACES, NO_CHANGES } from './empty-keyspaces.ts';
import { EMPTY_RESTORE } from './empty-restore.ts';
import { MemoryClusterSnapshots } from './memory-cluster-snapshots.ts';
import { MemoryHistory } from './memory-history.ts';
import { MemoryPolicy } from './memory-policy.ts';
import { openAccess } from './open-access.ts';

interface Stored extends Lifetime {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly version: number;
}

/** Stores keys in a map, where nothing expires. A test can hold calls to observe them in flight. */
export class MemoryKv implements KvService {
  readonly #clock: Clock;
  readonly #keys = new Map<string, Stored>();
  readonly #leases = new Map<string, Lease>();
  readonly history: MemoryHistory;
  #version = 0;
  #gate: PromiseWithResolvers<void> | undefined;
  #arrived = Promise.withResolvers<KvContext>();
  /** The name of every call, in arrival order: `put`, `get`, and so on. */
  readonly calls: string[] = [];
  /** If set, every call fails with this error. */
  failure: Error | undefined;
  /** Simulates a service that ignores its deadline. */
  ignoresDeadline = false;
  /** The maximum number of keys that one call counts. */
  countMax = 100_000;
  /** If false, a range is deleted in batches, as for a caller with partial access. */
  deletesRanges = false;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.history = new MemoryHistory(clock);
  }

  get size(): number {
    return this.#keys.size;
  }

  /** Blocks calls until the returned function is called. */
  stall(): () => void {
    const gate = Promise.withResolvers<void>();
    this.#gate = gate;
    return () => {
      this.#gate = undefined;
      gate.resolve();
    };
  }

  /** Resolves with the context of the next call when it arrives. */
  nextCall(): Promise<KvContext> {
    this.#arrived = Promise.withResolvers();
    return this.#arrived.promise;
  }

  async get(key: Uint8Array, context: KvContext): Promise<GetResult> {
    await this.#enter('get', context);
    const stored = this.#keys.get(toMapKey(key));
    if (stored === undefined) return { found: false };
    return { found: true, value: stored.value, version: stored.version, ...remaining(stored) };
  }

  async put(request: PutRequest, context: KvContext): Promise<WriteResult> {
    await this.#enter('put', context);
    return onlyResult(this.#write([{ type: 'put', ...request }]));
  }

  async delete(request: DeleteRequest, context: KvContext): Promise<WriteResult> {
    await this.#enter('delete', context);
    return onlyResult(this.#write([{ type: 'delete', ...request }]));
  }

  async batch(writes: readonly BatchEntry[], context: KvContext): Promise<BatchResult> {
    await this.#enter('batch', context);
    return this.#write(writes);
  }

  async count(range: KeyRange, context: KvContext): Promise<CountResult> {
    await this.#enter('count', context);
    const keys = [...this.#keys.values()].map(({ key }) => key).sort(compareBytes);
    const counted = keys.filter((key) => rangeContains(range, key));
    const next = counted[this.countMax];
    return next === undefined ? { count: counted.length } : { count: this.countMax, next };
  }

  async deleteRange(range: KeyRange, context: KvContext): Promise<CountResult> {
    if (!this.deletesRanges) throw new MatrixError('UNSUPPORTED', 'Use scans and batches');
    await this.#enter('deleteRange', context);
    const found = [...this.#keys.values()].filter(({ key }) => rangeContains(range, key));
    this.#write(found.map(({ key }) => ({ type: 'delete', key })));
    return { count: found.length };
  }

  async scan(request: ScanRequest, context: KvContext): Promise<ScanResult> {
    await this.#enter('scan', context);
    const { start, end, limit, reverse, keysOnly } = request;
    const all = [...this.#keys.values()]
      .filter(({ key }) => compareBytes(key, start) >= 0)
      .filter(({ key }) => end.length === 0 || compareBytes(key, end) < 0)
      .sort((a, b) => compareBytes(a.key, b.key) * (reverse ? -1 : 1));
    const items = all.slice(0, limit).map(({ key, value, version, ...lifetime }) => {
      return { key, value: keysOnly ? EMPTY : value, version, ...remaining(lifetime) };
    });
    const following = all[limit];
    if (following === undefined) return { items };
    return { items, next: reverse ? (items.at(-1)?.key ?? end) : following.key };
  }

  async read({ keys, ranges }: ReadRequest, context: KvContext): Promise<ReadResult> {
    await this.#enter('read', context);
    return {
      values: await Promise.all(keys.map((key) => this.get(key, context))),
      pages: await Promise.all(ranges.map((range) => this.scan(range, context))),
    };
  }

  async commit({ writes, ranges }: Commit, context: KvContext): Promise<BatchResult> {
    await this.#enter('commit', context);
    const { applied, results } = this.#write(writes);
    const held = ranges.map(() => ({ conditionHeld: true, existed: false, version: 0 }));
    return { applied, results: [...results, ...held] };
  }

  async openSnapshot(_: KeyRange, context: KvContext): Promise<string> {
    await this.#enter('openSnapshot', context);
    return 'token';
  }

  renewSnapshot(_: string, context: KvContext): Promise<void> {
    return this.#enter('renewSnapshot', context);
  }

  closeSnapshot(_: string, context: KvContext): Promise<void> {
    return this.#enter('closeSnapshot', context);
  }

  async grant({ name, ttlMs }: GrantRequest, context: KvContext): Promise<Lease> {
    await this.#enter('grant', context);
    this.#version += 1;
    const lease = { id: { name: Uint8Array.from(name), version: this.#version }, ttlMs };
    this.#leases.set(formatLeaseId(lease.id), lease);
    return lease;
  }

  async renew(id: LeaseId, context: KvContext): Promise<Lease> {
    await this.#enter('renew', context);
    return this.#liveLease(id);
  }

  async revoke(id: LeaseId, context: KvContext): Promise<void> {
    await this.#enter('revoke', context);
    this.#leases.delete(formatLeaseId(id));
    for (const { key, lease } of this.#keys.values()) {
      if (lease !== undefined && isSameLease(lease, id)) this.#write([{ type: 'delete', key }]);
    }
  }

  /** Returns all leases in one page. */
  async listLeases({ prefix }: ListLeasesRequest, context: KvContext): Promise<LeasePage> {
    await this.#enter('listLeases', context);
    const leases = [...this.#leases.values()]
      .filter(({ id }) => rangeContains({ start: prefix, end: prefixEnd(prefix) }, id.name))
      .map((lease) => ({ ...lease, remainingMs: lease.ttlMs }));
    return { leases, next: undefined };
  }

  async showLease(id: LeaseId, context: KvContext): Promise<LeaseKeys> {
    await this.#enter('showLease', context);
    const { ttlMs } = this.#liveLease(id);
    const keys = [...this.#keys.values()]
      .filter(
        ({ key, lease }) => lease && isSameLease(lease, id) && context.mayRead?.(key) !== false,
      )
      .map(({ key }) => key);
    return { id, ttlMs, remainingMs: ttlMs, keys };
  }

  async watch(request: WatchRequest, context: KvContext): Promise<WatchResult> {
    await this.#enter('watch', context);
    if (request.token !== undefined) return this.history.poll(request, context);
    const events = [...(request.initial === true ? this.#keys.values() : [])]
      .filter(({ key }) => rangeContains(request, key))
      .sort((a, b) => compareBytes(a.key, b.key))
      .map(
        ({ key, value, version }) =>
          ({ type: 'put', key, value, version, isInitial: true }) as const,
      );
    return { events, token: this.history.token, isListing: false };
  }

  #liveLease(id: LeaseId): Lease {
    const lease = this.#leases.get(formatLeaseId(id));
    if (lease === undefined) throw new MatrixError('NOT_FOUND', 'The lease has ended');
    return lease;
  }

  #write(entries: readonly BatchEntry[]): BatchResult {
    const updates = entries.map(
      (write): Evaluated =>
        isUpdate(write) ? evaluateUpdate(write, this.#keys.get(toMapKey(write.key))) : { write },
    );
    const writes = updates.map(({ write }) => write);
    const lease = leaseOf(writes);
    if (lease !== undefined) this.#liveLease(lease);
    const found = entries.map(({ type, key, precondition }, at) => {
      const stored = this.#keys.get(toMapKey(key));
      const conditionHeld = holds(precondition, stored) && (type !== 'touch' || !!stored);
      const version = stored?.version ?? 0;
      const { write: _, kept: __, ...outcome } = must(updates[at], 'Each entry is evaluated');
      return { conditionHeld, existed: stored !== undefined, version, ...outcome };
    });
    if (found.some(({ conditionHeld, failure }) => !conditionHeld || failure))
      return checkIncrements(entries, { applied: false, results: found });
    this.#version += 1;
    const version = this.#version;
    for (const write of writes) {
      const name = toMapKey(write.key);
      const key = write.key.slice();
      if (write.type === 'delete' && this.#keys.delete(name)) {
        this.history.add({ type: 'delete', key, value: EMPTY, version });
      }
      if (write.type !== 'put') continue;
      const value = write.value.slice();
      this.#keys.set(name, { ...write, key, value, version });
      this.history.add({ type: 'put', key, value, version });
    }
    return {
      applied: true,
      results: found.map((one, at) => (writes[at]?.type === 'check' ? one : { ...one, version })),
    };
  }

  async #enter(call: string, context: KvContext): Promise<void> {
    this.calls.push(call);
    this.#arrived.resolve(context);
    if (this.#gate !== undefined) await this.#wait(this.#gate.promise, context);
    if (this.failure !== undefined) throw this.failure;
  }

  async #wait(gate: Promise<void>, { deadline, signal }: KvContext): Promise<void> {
    const late = Promise.withResolvers<void>();
    const stop = (): void => late.reject(new MatrixError('TIMEOUT', 'No response in time'));
    signal?.addEventListener('abort', stop, { once: true });
    const waitMs = this.ignoresDeadline ? undefined : deadline - this.#clock.now();
    const timer = waitMs === undefined ? undefined : this.#clock.after(waitMs, stop);
    try {
      await Promise.race([gate, late.promise]);
    } finally {
      timer?.cancel();
    }
  }
}

function remaining({ ttlMs, lease }: Lifetime): RemainingLifetime {
  if (lease !== undefined) return { isLeased: true };
  return ttlMs === undefined ? {} : { ttlMs };
}

function holds(precondition: Precondition | undefined, stored: Stored | undefined): boolean {
  if (precondition === undefined) return true;
  if (precondition.type === 'absent') return stored === undefined;
  if (precondition.type === 'present') return stored !== undefined;
  return stored?.version === precondition.version;
}

/** One shard on stores 1 and 7; this node is store 1. */
export class MemoryAdmin implements AdminService {
  readonly storeId = 1;
  /** `mkv verify` connects to it, so it must be a port that the test owns. */
  httpAddress = '';
  shardViews: readonly ShardView[] = [SHARD];
  /** The admin commands that were executed, as text. */
  readonly orders: string[] = [];
  healthNow: Health = {
    isLive: true,
    isReady: true,
    checks: [
      { name: 'storage', problem: '' },
      { name: 'registered', problem: '' },
    ],
  };

  async shards({ isLocal, start = EMPTY, limit }: ShardQuery): Promise<readonly ShardView[]> {
    return this.shardViews
      .filter(
        ({ replicas }) => !isLocal || replicas.some(({ storeId }) => storeId === this.storeId),
      )
      .filter(({ end }) => end.length === 0 || compareBytes(end, start) > 0)
      .slice(0, limit);
  }

  async events(query: EventQuery): Promise<EventsView> {
    return { events: selectEvents(EVENTS, query), unreachable: ['node1'] };
  }

  async stats(): Promise<ClusterStats> {
    const totals = { requests: 3, errors: 1, latency: [2, 1] };
    const usage = {
      windowMs: 8000,
      requests: 12,
      threadMicros: 2e6,
      full: [],
      memoryBytes: 160,
      watches: 1,
    };
    const nodeWith = (name: string, names: readonly string[]): NodeStats => {
      const keyspaces = names.map((keyspace) => ({ name: keyspace, ...usage }));
      return { name, uptimeMs: 1500, reads: totals, writes: totals, keyspaces };
    };
    const nodes = [nodeWith('node0', ['shop']), nodeWith('node2', ['shop', 'dns'])];
    return { nodes, unreachable: ['node1'] };
  }

  async split(key: Uint8Array): Promise<{ shardId: number; leftShardId: number }> {
    const order = `split ${Buffer.from(key).toString('hex')}`;
    const leftShardId = this.orders.includes(order) ? 0 : 9;
    this.orders.push(order);
    return { shardId: 5, leftShardId };
  }

  async stores(): Promise<readonly Store[]> {
    const store = { ...STORE, httpAddress: this.httpAddress };
    return [store, { ...store, id: 7, name: 'node1' }];
  }

  async cluster(): Promise<ClusterView> {
    return CLUSTER;
  }

  health(): Health {
    return this.healthNow;
  }

  async safety(storeId: number): Promise<SafetyView> {
    this.#checkStore(storeId);
    const blockers = ['shard 2 would have 1 of 2 voters'];
    return { storeId, canRestart: false, canForget: false, blockers, warnings: [] };
  }

  async drain(storeId: number): Promise<void> {
    this.#checkStore(storeId);
    this.orders.push(`drain ${storeId}`);
  }

  async cancelDrain(storeId: number): Promise<void> {
    this.#checkStore(storeId);
    this.orders.push(`cancel ${storeId}`);
  }

  async changeMember(change: MemberChange): Promise<void> {
    this.orders.push(JSON.stringify(change));
  }

  async transferLeader(request: { shardId: number; storeId: number }): Promise<void> {
    this.#checkStore(request.storeId);
    this.orders.push(`lead ${request.shardId} from ${request.storeId}`);
  }

  #checkStore(storeId: number): void {
    if (storeId === 1 || storeId === 7) return;
    throw new MatrixError('NOT_FOUND', `There is no store ${storeId}`);
  }
}

/** A clock that advances only when the test moves it. */
export class ManualClock implements Clock {
  #now = 1000;
  #alarms: { readonly at: number; readonly ring: () => void }[] = [];
  #held: (() => void)[] | undefined;

  now(): number {
    return this.#now;
  }

  wallNow(): number {
    return this.#now;
  }

  after(delayMs: number, ring: () => void): Timer {
    const alarm = { at: this.#now + delayMs, ring };
    this.#alarms.push(alarm);
    return {
      cancel: () => {
        this.#alarms = this.#alarms.filter((other) => other !== alarm);
      },
    };
  }

  soon(callback: () => void): void {
    if (this.#held === undefined) setImmediate(callback);
    else this.#held.push(callback);
  }

  /** From now on, `soon` adds its callbacks to the returned list, and the test runs them. */
  holdSoon(): (() => void)[] {
    this.#held ??= [];
    return this.#held;
  }

  advance(byMs: number): void {
    this.#now += byMs;
    const due = this.#alarms.filter(({ at }) => at <= this.#now);
    this.#alarms = this.#alarms.filter(({ at }) => at > this.#now);
    for (const { ring } of due) ring();
  }
}

export interface TestServer {
  readonly url: string;
  readonly server: HttpServer;
  readonly kv: MemoryKv;
  readonly admin: MemoryAdmin;
  /** Sends a request to this server. The body of an error is always JSON. */
  fetch(path: string, init?: RequestInit): Promise<Response>;
}

export interface TestServerOptions
  extends Partial<ServerContext>,
    Partial<Omit<Services, 'server'>>,
    Partial<Omit<HttpServerOptions, 'routes'>> {
  readonly consoleDirectory?: URL;
  /** Served like those of the etcd API. */
  readonly extraRoutes?: readonly Route[];
}

/** The context of a node without `--auth`. */
export function testContext(changes: Partial<ServerContext> = {}): ServerContext {
  const { clock = new SystemClock(), observer = NOOP_OBSERVER } = changes;
  const { limits = DEFAULT_SERVER_LIMITS, access = openAccess() } = changes;
  const admission = changes.admission ?? new Admission(limits, { clock, observer });
  const requests = changes.requests ?? new RequestMetrics(observer.metrics, OPERATIONS);
  return { clock, observer, limits, access, admission, requests };
}

/** The product's APIs, on services in memory. */
export function memoryApis(server: ServerContext, changes: Partial<Services> = {}): FeatureApi[] {
  const services = {
    kv: new MemoryKv(server.clock),
    admin: new MemoryAdmin(),
    policyAdmin: new MemoryPolicy(server.clock),
    restore: EMPTY_RESTORE,
    snapshots: new MemoryClusterSnapshots(),
    etcd: { keyspaces: EMPTY_KEYSPACES, changes: NO_CHANGES },
    ...changes,
    server,
  };
  const metrics = { contentType: 'text/plain; version=0.0.4', body: 'up 1\n' };
  return featureApis(services, { metricsText: async () => metrics });
}

export function addMemoryServices(
  server: GrpcServer,
  context = testContext(),
  changes: Partial<Services> = {},
): PublicServices {
  const { admin = new MemoryAdmin() } = changes;
  const apis = memoryApis(context, changes);
  return addPublicServices(server, context, { apis, isReady: () => admin.health().isReady });
}

/** A real server on a free port, closed after the test. It speaks only HTTP/1. */
export async function startTestServer(changes: TestServerOptions = {}): Promise<TestServer> {
  const context = testContext(changes);
  const kv = new MemoryKv(context.clock);
  const admin = new MemoryAdmin();
  const foreign = { isForeign: true, routes: changes.extraRoutes ?? [] } as const;
  const apis = [...memoryApis(context, { kv, admin, ...changes }), foreign];
  const server = await startHttpServer(context, {
    host: '127.0.0.1',
    port: 0,
    routes: routeTable(apis, changes.consoleDirectory),
    acceptHttp2: (connection) => connection.destroy(),
    ...changes,
  });
  after(() => server.close());
  const url = `http://127.0.0.1:${server.port}`;
  return { url, server, kv, admin, fetch: (path, init) => fetch(`${url}${path}`, init) };
}

/** The route table of the test server. */
export function routesOfServer(): readonly Route[] {
  return routeTable(memoryApis(testContext()));
}
