// Implements `KvService` on the node that a client has called, by sending operations to leaders.

import {
  bytesOf,
  featureOf,
  isUpdate,
  onlyResult,
  SMALL_BATCH_WRITES_MAX,
  sessionWeightOf,
} from '../../../lib/api/kv/batches.ts';
import { checkIncrements } from '../../../lib/api/kv/counters.ts';
import type {
  BatchEntry,
  BatchResult,
  CountResult,
  GetResult,
  ScanRequest,
  ScanResult,
  WriteResult,
} from '../../../lib/api/kv/kv-types.ts';
import type { LeaseId } from '../../../lib/api/kv/lease-id.ts';
import type { Commit, ReadRequest, ReadResult } from '../../../lib/api/kv/reads.ts';
import type { WatchRequest, WatchResult } from '../../../lib/api/kv/watch-types.ts';
import { EMPTY, isEmptyRange, type KeyRange, keyAfter } from '../../../lib/kernel/bytes.ts';
import {
  CONSISTENT_READ_VERSION,
  FIRST_CLUSTER_VERSION,
} from '../../../lib/kernel/cluster/cluster-version.ts';
import { hasCode, MatrixError } from '../../../lib/kernel/errors.ts';
import { NATIVE_END, nativeRange } from '../../../lib/kernel/native-range.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import type { Place } from '../../../lib/kernel/place.ts';
import type { Random } from '../../../lib/kernel/random.ts';
import type { Attempts, SessionStamp } from '../../../lib/kernel/write-session.ts';
import { type CallContext, withinBudget } from '../../core/routing/call-context.ts';
import type { PlaceService, Router } from '../../core/routing/router.ts';
import { VersionGate, type VersionGateOptions } from '../../core/routing/version-gate.ts';
import type { ShardMeta } from '../../core/shard/model/shard-meta.ts';
import { Leases } from './expiry/leases.ts';
import { LeaseInspector } from './inspection/lease-inspector.ts';
import { checkKeptKeys, requireKeptKey } from './keys/kept-lifetimes.ts';
import { BATCH, DELETE, DELETE_RANGE, GET, PUT } from './keys/key-operations.ts';
import { type RangeLimits, RangeRequests } from './keys/range-requests.ts';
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
} from './kv-service.ts';
import { ConsistentReads } from './reads/consistent-reads.ts';
import type { CallPins } from './reads/pin-calls.ts';
import { ReadSnapshots } from './reads/read-snapshots.ts';
import { SPLIT, type SplitOutcome } from './resizing/split-operation.ts';
import { type BatchCall, BatchCoordinator } from './transactions/batch-coordinator.ts';
import { LockResolver } from './transactions/lock-resolver.ts';
import { PrepareSession } from './transactions/prepare-session.ts';
import { PriorityClock } from './transactions/priority-clock.ts';
import { TRANSACT, type Unaddressed } from './transactions/transact-operation.ts';
import type { TransactionContext } from './transactions/transaction-context.ts';
import { FEATURES, type Feature } from './version-gate.ts';
import { Watches } from './watch/watches.ts';

export interface KvRouterOptions extends VersionGateOptions {
  readonly random: Random;
  readonly observer: Observer;
  readonly router: Router;
  readonly callPins: CallPins;
  /** Part of each watch token. */
  readonly clusterId: string;
  readonly rangeLimits?: RangeLimits;
}

const SMALL_REQUEST_BYTES = 1024;

/** The calls that every cluster version serves, and those that check the version themselves. */
type UngatedCall = 'get' | 'put' | 'delete' | 'scan' | 'count' | 'batch' | 'deleteRange';

/** The feature, and so the cluster version, that each other call waits for. */
const GATES = {
  grant: 'lifetime',
  renew: 'lifetime',
  revoke: 'lifetime',
  listLeases: 'inspection',
  showLease: 'inspection',
  watch: 'watch',
  commit: 'read',
  read: 'read',
  openSnapshot: 'read',
  renewSnapshot: 'read',
  closeSnapshot: 'read',
} as const satisfies Record<Exclude<keyof KvService, UngatedCall>, Feature>;

export class KvRouter implements KvService, PlaceService {
  /** The local leaders use these to finish transactions and to end leases. */
  readonly resolver: LockResolver;
  readonly leases: Leases;
  readonly priority: PriorityClock;
  readonly #router: Router;
  readonly #ranges: RangeRequests;
  readonly #reads: ConsistentReads;
  readonly #snapshots: ReadSnapshots;
  readonly #inspector: LeaseInspector;
  readonly #watches: Watches;
  readonly #transactions: TransactionContext;
  readonly #clusterVersion: () => number;
  readonly #gate: VersionGate<keyof typeof FEATURES>;

  constructor(options: KvRouterOptions) {
    const { clock, random, observer, router, clusterVersion, clusterId } = options;
    const priority = new PriorityClock(clock);
    const known = (key: Uint8Array): ShardMeta | undefined => router.known(key);
    this.priority = priority;
    this.#router = router;
    this.#ranges = new RangeRequests(options);
    this.#reads = new ConsistentReads({ ...options, priority, ranges: this.#ranges });
    this.#snapshots = new ReadSnapshots({ ...options, reads: this.#reads, ranges: this.#ranges });
    this.#clusterVersion = clusterVersion;
    this.#gate = new VersionGate(FEATURES, options);
    this.#transactions = {
      clock,
      random,
      observer,
      priority,
      known,
      session: router.session,
      prepares: new PrepareSession(router.openSession()),
      locksRangesAtOnce: () => this.#gate.has('lockRanges'),
      send: (command, context) => router.attempts(TRANSACT, { command, priority }, context),
      scan: (request, context, age) => this.#ranges.scan(request, context, age),
    };
    this.resolver = new LockResolver(this.#transactions);
    this.leases = new Leases({
      ...this.#transactions,
      delete: (request, context) => this.#delete(request, context),
      batch: (writes, context) =>
        router.write((stamp) => this.#coordinator({ writes, ranges: [] }, stamp, context), context),
    });
    this.#inspector = new LeaseInspector({ router, leases: this.leases });
    this.#watches = new Watches({
      clock,
      random,
      observer,
      clusterId,
      known: (key) => {
        const shard = known(key);
        return shard && nativeRange(shard);
      },
      find: (key, deadline) => router.find(key, deadline).then(nativeRange),
      send: (operation, request, context, waitMs) =>
        router.attempts(operation, request, { ...context, whenStalled: 'wait' }, waitMs).run(),
    });
  }

  get(key: Uint8Array, context: CallContext): Promise<GetResult> {
    const router = this.#router;
    const { budget } = context;
    // No follower read for a client that learns routes: calling the leader is faster still.
    const call = context.onForwarded === undefined ? { ...context, allowsFollower: true } : context;
    const read = () => router.admit(() => router.attempts(GET, { key, budget }, call).run());
    return withinBudget(context, read);
  }

  put(request: PutRequest, context: CallContext): Promise<WriteResult> {
    if (request.ttlMs !== undefined || request.lease !== undefined || request.keepTtl === true) {
      return this.batch([{ type: 'put', ...request }], context).then(onlyResult);
    }
    const router = this.#router;
    const call = withSize(context, request.value.length);
    return router.admit(() =>
      router.write(
        (session) => router.attempts(PUT, { type: 'put', ...request, session }, call),
        call,
      ),
    );
  }

  delete(request: DeleteRequest, context: CallContext): Promise<WriteResult> {
    return this.#router.admit(() => this.#delete(request, context));
  }

  batch(writes: readonly BatchEntry[], context: CallContext): Promise<BatchResult> {
    const feature = featureOf(writes);
    const commit = () => this.#commit({ writes, ranges: [] }, feature, context);
    if (feature !== 'largeBatch' || this.#gate.has(feature)) return commit();
    // Programs split a batch after TOO_LARGE. Only a new cluster or disk waits for the version.
    const text = `Batch has ${writes.length} writes, at most ${SMALL_BATCH_WRITES_MAX} are allowed below cluster version ${CONSISTENT_READ_VERSION}`;
    const tooLarge = new MatrixError('TOO_LARGE', text);
    const isNew = this.#clusterVersion() === FIRST_CLUSTER_VERSION;
    const written = isNew
      ? commit()
      : this.#require(feature, writes[0]?.key ?? EMPTY, context).then(commit);
    return written.catch((error: unknown) => {
      throw hasCode(error, 'UNSUPPORTED') ? tooLarge : error;
    });
  }

  commit(request: Commit, context: CallContext): Promise<BatchResult> {
    return this.#commit(request, GATES.commit, context);
  }

  #commit(
    request: Commit,
    feature: Feature | undefined,
    context: CallContext,
  ): Promise<BatchResult> {
    const { writes } = request;
    if (!writes.some(isUpdate)) return this.#write(request, feature, context);
    return this.#write({ ...request, writes: writes.map(requireKeptKey) }, feature, context).then(
      (result) => checkIncrements(writes, checkKeptKeys(writes, result)),
    );
  }

  #write(
    request: Commit,
    feature: Feature | undefined,
    context: CallContext,
  ): Promise<BatchResult> {
    const { writes } = request;
    const call = withSize(context, bytesOf(writes));
    const attemptsWith = (stamp: SessionStamp): Attempts<BatchResult> =>
      this.#gate.has('crossShardBatch')
        ? this.#coordinator(request, stamp, call)
        : this.#router.attempts(BATCH, { type: 'batch', writes, session: stamp }, call);
    const weight = sessionWeightOf(writes, request.ranges.length > 0);
    const write = (): Promise<BatchResult> => {
      if (this.#gate.has('crossShardBatch')) return this.#router.write(attemptsWith, call, weight);
      // Retry if the rejection has revealed a cluster version that allows batches across shards.
      return this.#router.write(attemptsWith, call, weight).catch((error: unknown) => {
        if (hasCode(error, 'INVALID_ARGUMENT') && this.#gate.has('crossShardBatch')) return write();
        throw error;
      });
    };
    return feature ? this.#gated(feature, call, write) : this.#router.admit(write);
  }

  grant(request: GrantRequest, context: CallContext): Promise<Lease> {
    return this.#gated(GATES.grant, context, () => this.leases.grant(request, context));
  }

  renew(id: LeaseId, context: CallContext): Promise<Lease> {
    return this.#gated(GATES.renew, context, () => this.leases.renew(id, context));
  }

  revoke(id: LeaseId, context: KvContext): Promise<void> {
    return this.#gated(GATES.revoke, context, () => this.leases.revoke(id, context));
  }

  listLeases(request: ListLeasesRequest, context: CallContext): Promise<LeasePage> {
    const list = () => this.#inspector.list(request, context);
    return withinBudget(context, () => this.#gated(GATES.listLeases, context, list));
  }

  showLease(id: LeaseId, context: KvContext): Promise<LeaseKeys> {
    const show = () => this.#inspector.show(id, context);
    return withinBudget(context, () => this.#gated(GATES.showLease, context, show));
  }

  /** Bypasses the limit on requests in flight, because the servers limit watchers separately. */
  watch(request: WatchRequest, context: CallContext): Promise<WatchResult> {
    return this.#gate.run(GATES.watch, context, () => this.#watches.poll(request, context));
  }

  close(): void {
    this.#watches.close();
  }

  scan(request: ScanRequest, context: CallContext): Promise<ScanResult> {
    if (this.#gate.has('read')) return this.#reads.scan(request, context);
    const read = () => this.#router.admit(() => this.#ranges.scan(request, context));
    // This scan is not atomic. Repeat it if its responses revealed a version with consistent reads.
    return withinBudget(context, read).then((page) =>
      this.#gate.has('read') ? this.#reads.scan(request, context) : page,
    );
  }

  async read(request: ReadRequest, context: CallContext): Promise<ReadResult> {
    const { keys, ranges, snapshot, noWait } = request;
    if (noWait === true && !this.#gate.has('read'))
      await this.#require('read', keys[0] ?? ranges[0]?.start ?? EMPTY, context);
    if (snapshot === undefined) {
      try {
        return await this.#gate.run(GATES.read, context, () => this.#reads.read(request, context));
      } catch (error) {
        throw this.#gate.errorOf(GATES.read, error);
      }
    }
    const read = () => this.#snapshots.read({ ...request, snapshot }, context);
    return await withinBudget(context, () => this.#gated(GATES.read, context, read));
  }

  openSnapshot(range: KeyRange, context: CallContext): Promise<string> {
    return this.#gate.run(GATES.openSnapshot, context, () => this.#snapshots.open(range, context));
  }

  renewSnapshot(token: string, context: CallContext): Promise<void> {
    return this.#gated(GATES.renewSnapshot, context, () => this.#snapshots.renew(token, context));
  }

  closeSnapshot(token: string, context: CallContext): Promise<void> {
    return this.#gated(GATES.closeSnapshot, context, () => this.#snapshots.close(token));
  }

  count(range: KeyRange, context: CallContext): Promise<CountResult> {
    return this.#router.admit(() => this.#ranges.count(range, context));
  }

  async deleteRange(range: KeyRange, context: CallContext): Promise<CountResult> {
    if (!this.#gate.has('deleteRange')) await this.#require('deleteRange', range.start, context);
    if (isEmptyRange(range)) return { count: 0 };
    const router = this.#router;
    return await router.admit(() =>
      router.write(
        (session) => router.attempts(DELETE_RANGE, { range, session }, context),
        context,
      ),
    );
  }

  async places(
    { start, end, limit }: KeyRange & { readonly limit: number },
    context: CallContext,
  ): Promise<readonly Place[]> {
    const native = { start, end: end.length === 0 ? NATIVE_END : end, limit };
    const places = await this.#router.places(native, context);
    return places.map((place) => ({ ...place, ...nativeRange(place) }));
  }

  split(key: Uint8Array, context: CallContext): Promise<SplitOutcome> {
    return this.#router.admit(() => this.#router.attempts(SPLIT, { key }, context).run());
  }

  /** Proposes a command for a background job. It bypasses the limit on requests in flight. */
  async propose(command: Unaddressed, context: CallContext): Promise<void> {
    await this.#transactions.send(command, { ...context, whenStalled: 'wait' }).run();
  }

  /**
   * Throws UNSUPPORTED instead of waiting for an upgrade, because the client has a fallback.
   * The fallback is weaker, so a read of the key first updates this node's cluster version. The
   * call needs that shard anyway, but not Prophet.
   */
  async #require(feature: Feature, key: Uint8Array, context: CallContext): Promise<void> {
    const probe = { start: key, end: keyAfter(key), limit: 1, reverse: false, keysOnly: true };
    await this.#router.admit(() => this.#ranges.scan(probe, { ...context, budget: undefined }));
    if (this.#gate.has(feature)) return;
    const text = `This operation needs cluster version ${FEATURES[feature].version}`;
    throw new MatrixError('UNSUPPORTED', text);
  }

  #coordinator(
    { writes, ranges, startedAt }: Commit,
    stamp: SessionStamp,
    call: CallContext,
  ): BatchCoordinator {
    const prune: BatchCall['prune'] = (lease, bindings) => this.leases.prune(lease, bindings, call);
    const batch = { writes, ranges, startedAt, stamp, call, prune };
    return new BatchCoordinator(this.#transactions, this.resolver, batch);
  }

  #gated<Value>(feature: Feature, context: CallContext, run: () => Promise<Value>): Promise<Value> {
    return this.#router.admit(() => this.#gate.run(feature, context, run));
  }

  #delete(request: DeleteRequest, context: CallContext): Promise<WriteResult> {
    const router = this.#router;
    return router.write(
      (session) => router.attempts(DELETE, { type: 'delete', ...request, session }, context),
      context,
    );
  }
}

/** Adds the size of a large request. Small ones are limited by number, which avoids this copy. */
function withSize(context: CallContext, bytes: number): CallContext {
  return bytes > SMALL_REQUEST_BYTES ? { ...context, bytes } : context;
}
