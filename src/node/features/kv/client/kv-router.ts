// Implements `KvService` on the node that a client has called, by sending operations to leaders.

import { bytesOf, isUpdate, onlyResult, sessionWeightOf } from '../../../../lib/api/kv/batches.ts';
import { checkIncrements } from '../../../../lib/api/kv/counters.ts';
import type {
  BatchEntry,
  BatchResult,
  CountResult,
  GetResult,
  ScanRequest,
  ScanResult,
  WriteResult,
} from '../../../../lib/api/kv/kv-types.ts';
import type { LeaseId } from '../../../../lib/api/kv/lease-id.ts';
import type { Commit, ReadRequest, ReadResult } from '../../../../lib/api/kv/reads.ts';
import type { WatchRequest, WatchResult } from '../../../../lib/api/kv/watch-types.ts';
import { isEmptyRange, type KeyRange } from '../../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../../lib/kernel/clock.ts';
import { NATIVE_END, nativeRange } from '../../../../lib/kernel/native-range.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import type { Place } from '../../../../lib/kernel/place.ts';
import type { Random } from '../../../../lib/kernel/random.ts';
import type { SessionStamp } from '../../../../lib/kernel/write-session.ts';
import { type CallContext, withinBudget } from '../../../core/routing/call-context.ts';
import type { PlaceService, Router } from '../../../core/routing/router.ts';
import type { ShardMeta } from '../../../core/shard/model/shard-meta.ts';
import { Leases } from '../expiry/leases.ts';
import { LeaseInspector } from '../inspection/lease-inspector.ts';
import { DELETE, DELETE_RANGE, GET, PUT } from '../keys/key-operations.ts';
import { type RangeLimits, RangeRequests } from '../keys/range-requests.ts';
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
} from '../kv-service.ts';
import { ConsistentReads } from '../reads/consistent-reads.ts';
import type { CallPins } from '../reads/pin-calls.ts';
import { ReadSnapshots } from '../reads/read-snapshots.ts';
import { SPLIT, type SplitOutcome } from '../resizing/split-operation.ts';
import { type BatchCall, BatchCoordinator } from '../transactions/batch-coordinator.ts';
import { LockResolver } from '../transactions/lock-resolver.ts';
import { PrepareSession } from '../transactions/prepare-session.ts';
import { PriorityClock } from '../transactions/priority-clock.ts';
import { TRANSACT, type Unaddressed } from '../transactions/transact-operation.ts';
import type { TransactionContext } from '../transactions/transaction-context.ts';
import { Watches } from '../watch/watches.ts';
import { checkKeptKeys, requireKeptKey } from './kept-lifetimes.ts';

export interface KvRouterOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  readonly router: Router;
  readonly callPins: CallPins;
  /** Part of each watch token. */
  readonly clusterId: string;
  readonly rangeLimits?: RangeLimits;
}

const SMALL_REQUEST_BYTES = 1024;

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

  constructor(options: KvRouterOptions) {
    const { clock, random, observer, router, clusterId, callPins } = options;
    const priority = new PriorityClock(clock);
    const known = (key: Uint8Array): ShardMeta | undefined => router.known(key);
    this.priority = priority;
    this.#router = router;
    const ranges = new RangeRequests(options);
    const reads = new ConsistentReads({ clock, random, observer, router, priority, ranges });
    this.#ranges = ranges;
    this.#reads = reads;
    this.#snapshots = new ReadSnapshots({ clock, random, router, reads, ranges, callPins });
    this.#transactions = {
      clock,
      random,
      observer,
      priority,
      known,
      session: router.session,
      prepares: new PrepareSession(router.openSession()),
      send: (command, context) => router.attempts(TRANSACT, { command, priority }, context),
      scan: (request, context, age) => this.#ranges.scan(request, context, age),
    };
    this.resolver = new LockResolver(this.#transactions);
    this.leases = new Leases({
      ...this.#transactions,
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
    const router = this.#router;
    return router.admit(() =>
      router.write(
        (session) => router.attempts(DELETE, { type: 'delete', ...request, session }, context),
        context,
      ),
    );
  }

  batch(writes: readonly BatchEntry[], context: CallContext): Promise<BatchResult> {
    return this.commit({ writes, ranges: [] }, context);
  }

  commit(request: Commit, context: CallContext): Promise<BatchResult> {
    const { writes } = request;
    if (!writes.some(isUpdate)) return this.#write(request, context);
    return this.#write({ ...request, writes: writes.map(requireKeptKey) }, context).then((result) =>
      checkIncrements(writes, checkKeptKeys(writes, result)),
    );
  }

  #write(request: Commit, context: CallContext): Promise<BatchResult> {
    const { writes, ranges } = request;
    const router = this.#router;
    const call = withSize(context, bytesOf(writes));
    const weight = sessionWeightOf(writes, ranges.length > 0);
    return router.admit(() =>
      router.write((stamp) => this.#coordinator(request, stamp, call), call, weight),
    );
  }

  grant(request: GrantRequest, context: CallContext): Promise<Lease> {
    return this.#router.admit(() => this.leases.grant(request, context));
  }

  renew(id: LeaseId, context: CallContext): Promise<Lease> {
    return this.#router.admit(() => this.leases.renew(id, context));
  }

  revoke(id: LeaseId, context: KvContext): Promise<void> {
    return this.#router.admit(() => this.leases.revoke(id, context));
  }

  listLeases(request: ListLeasesRequest, context: CallContext): Promise<LeasePage> {
    const list = () => this.#inspector.list(request, context);
    return withinBudget(context, () => this.#router.admit(list));
  }

  showLease(id: LeaseId, context: KvContext): Promise<LeaseKeys> {
    const show = () => this.#inspector.show(id, context);
    return withinBudget(context, () => this.#router.admit(show));
  }

  /** Bypasses the limit on requests in flight, because the servers limit watchers separately. */
  watch(request: WatchRequest, context: CallContext): Promise<WatchResult> {
    return this.#watches.poll(request, context);
  }

  close(): void {
    this.#watches.close();
  }

  scan(request: ScanRequest, context: CallContext): Promise<ScanResult> {
    return this.#reads.scan(request, context);
  }

  async read(request: ReadRequest, context: CallContext): Promise<ReadResult> {
    const { snapshot } = request;
    if (snapshot === undefined) return await this.#reads.read(request, context);
    const read = () => this.#snapshots.read({ ...request, snapshot }, context);
    return await withinBudget(context, () => this.#router.admit(read));
  }

  openSnapshot(range: KeyRange, context: CallContext): Promise<string> {
    return this.#snapshots.open(range, context);
  }

  renewSnapshot(token: string, context: CallContext): Promise<void> {
    return this.#router.admit(() => this.#snapshots.renew(token, context));
  }

  closeSnapshot(token: string, _: CallContext): Promise<void> {
    return this.#router.admit(() => this.#snapshots.close(token));
  }

  count(range: KeyRange, context: CallContext): Promise<CountResult> {
    return this.#router.admit(() => this.#ranges.count(range, context));
  }

  async deleteRange(range: KeyRange, context: CallContext): Promise<CountResult> {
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

  #coordinator(
    { writes, ranges, startedAt }: Commit,
    stamp: SessionStamp,
    call: CallContext,
  ): BatchCoordinator {
    const prune: BatchCall['prune'] = (lease, bindings) => this.leases.prune(lease, bindings, call);
    const batch = { writes, ranges, startedAt, stamp, call, prune };
    return new BatchCoordinator(this.#transactions, this.resolver, batch);
  }
}

/** Adds the size of a large request. Small ones are limited by number, which avoids this copy. */
function withSize(context: CallContext, bytes: number): CallContext {
  return bytes > SMALL_REQUEST_BYTES ? { ...context, bytes } : context;
}
