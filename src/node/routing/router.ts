// The data path of a node. The router accepts any key-value request and delivers it to the shard's
// leader: directly if the local replica leads, and otherwise with one RPC to the leader's store.
// That store never forwards the request again, so forwarding loops are impossible.

import { bytesOf, hasLifetime, onlyResult } from '../../kernel/batches.ts';
import { isEmptyRange, type KeyRange } from '../../kernel/bytes.ts';
import type { Clock } from '../../kernel/clock.ts';
import {
  FIRST_CLUSTER_VERSION,
  MERGE_VERSION,
  TRANSACTION_VERSION,
} from '../../kernel/cluster-version.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { NO_ID } from '../../kernel/ids.ts';
import type {
  BatchEntry,
  BatchResult,
  CountResult,
  GetResult,
  Place,
  ScanRequest,
  ScanResult,
  WriteResult,
} from '../../kernel/kv-types.ts';
import type { LeaseId } from '../../kernel/lease-id.ts';
import type { Observer } from '../../kernel/observer.ts';
import { promised } from '../../kernel/promised.ts';
import type { Random } from '../../kernel/random.ts';
import type { WatchRequest, WatchResult } from '../../kernel/watch-types.ts';
import { type Attempts, type SessionStamp, WriteSession } from '../../kernel/write-session.ts';
import { Retry } from '../../retry/retry.ts';
import { SharedTimers } from '../../retry/shared-timers.ts';
import type { AddressBook } from '../prophet-client/address-book.ts';
import type { ProphetService } from '../prophet-client/prophet-calls.ts';
import type { LocalStore, SplitOutcome } from '../store/local-store.ts';
import type { Transport } from '../transport/transport.ts';
import { LeaderSearch, type RoutingContext, SuspectStores } from './leader-search.ts';
import { Leases } from '../kv/expiry/leases.ts';
import { countRange, type RangeContext, scanRange } from '../kv/keys/range-requests.ts';
import { RouteCache } from './route-cache.ts';
import { RouteFinder } from './route-finder.ts';
import { ROUTING_LIMITS, type RoutingLimits } from './routing-limits.ts';
import type {
  CallContext,
  DeleteRequest,
  GrantRequest,
  KvService,
  Lease,
  PlaceService,
  PutRequest,
} from '../kv/kv-service.ts';
import {
  batchCall,
  deleteRangeCall,
  getCall,
  type ShardCall,
  splitCall,
  writeCall,
} from '../kv/keys/key-operations.ts';
import { StalledCalls } from './stalled-calls.ts';
import { type BatchCall, BatchCoordinator } from '../kv/transactions/batch-coordinator.ts';
import { LockResolver } from '../kv/transactions/lock-resolver.ts';
import { PriorityClock } from '../kv/transactions/priority-clock.ts';
import { transactCall, type Unaddressed } from '../kv/transactions/transact-operation.ts';
import type { TransactionContext } from '../kv/transactions/transaction-context.ts';
import { type CommittedVersion, VersionGate } from '../kv/version-gate.ts';
import { Watches } from '../kv/watch/watches.ts';

export interface RouterOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  /** Undefined on a node without a store, or before the store has an id. */
  readonly localStore: () => LocalStore | undefined;
  readonly transport: Pick<Transport, 'call'>;
  readonly addressBook: AddressBook;
  readonly prophet: Pick<ProphetService, 'routes'>;
  /** The highest version that this node has learned. Defaults to the first. */
  readonly clusterVersion?: () => number;
  readonly committedVersion?: CommittedVersion;
  /** Part of each watch token. */
  readonly clusterId?: string;
  readonly limits?: Partial<RoutingLimits>;
}

const SMALL_REQUEST_BYTES = 1024;

export class Router implements KvService, PlaceService {
  /** For the local store, whose leaders finish transactions and end leases. */
  readonly resolver: LockResolver;
  readonly leases: Leases;
  /** For the handler of other nodes' calls. */
  readonly priority: PriorityClock;
  readonly #watches: Watches;
  readonly #context: RoutingContext;
  readonly #transactions: TransactionContext;
  readonly #clusterVersion: () => number;
  readonly #gate: VersionGate;
  readonly #session: WriteSession;
  readonly #prophet: Pick<ProphetService, 'routes'>;
  #inFlight = 0;

  constructor(options: RouterOptions) {
    const { clock, random, observer, localStore, transport, addressBook, prophet } = options;
    const limits = { ...ROUTING_LIMITS, ...options.limits };
    const cache = new RouteCache({ routesMax: limits.routes });
    this.#prophet = prophet;
    this.#context = {
      clock,
      timers: new SharedTimers(clock),
      random,
      limits,
      localStore,
      transport,
      addressBook,
      cache,
      finder: new RouteFinder({ clock, observer, limits, cache, localStore, prophet }),
      suspects: new SuspectStores({ clock, lastsMs: limits.suspicionMs }),
      stalled: new StalledCalls({
        callsMax: Math.min(limits.requestsInFlight, limits.writesOutstanding) / 4,
        bytesMax: limits.stalledBytes,
      }),
    };
    this.#session = new WriteSession({
      clock,
      random,
      outstandingMax: limits.writesOutstanding,
      spanMax: limits.sessionSpan,
    });
    this.#clusterVersion = options.clusterVersion ?? (() => FIRST_CLUSTER_VERSION);
    const { committedVersion = async () => this.#clusterVersion() } = options;
    this.#gate = new VersionGate(clock, this.#clusterVersion, committedVersion);
    const priority = new PriorityClock(clock);
    this.priority = priority;
    this.#transactions = {
      clock,
      random,
      observer,
      priority,
      session: this.#session,
      known: (key) => this.#context.finder.known(key),
      send: (command, context) => this.#attempts(transactCall(command, priority), context),
    };
    this.resolver = new LockResolver(this.#transactions);
    this.leases = new Leases({
      ...this.#transactions,
      delete: (request, context) => this.#delete(request, context),
      scan: (request, context) => scanRange(request, this.rangeContext(context)),
    });
    this.#watches = new Watches({
      clock,
      random,
      observer,
      clusterId: options.clusterId ?? '',
      find: (key, deadline) => this.#context.finder.find(key, deadline),
      known: (key) => this.#context.finder.known(key),
      send: (call, context, waitMs) =>
        this.#attempts(call, { ...context, whenStalled: 'wait' }, waitMs).run(),
    });
  }

  /** The number of requests in progress. */
  get inFlight(): number {
    return this.#inFlight;
  }

  get(key: Uint8Array, context: CallContext): Promise<GetResult> {
    const { budget } = context;
    const read = () => this.#admit(() => this.#attempts(getCall(key, budget), context).run());
    return budget?.run(read, context) ?? read();
  }

  put(request: PutRequest, context: CallContext): Promise<WriteResult> {
    if (request.ttlMs !== undefined || request.lease !== undefined) {
      return this.batch([{ type: 'put', ...request }], context).then(onlyResult);
    }
    const call = withSize(context, request.value.length);
    return this.#admit(() =>
      this.#write(
        (session) => this.#attempts(writeCall({ type: 'put', ...request, session }), call),
        call,
      ),
    );
  }

  delete(request: DeleteRequest, context: CallContext): Promise<WriteResult> {
    return this.#admit(() => this.#delete(request, context));
  }

  batch(writes: readonly BatchEntry[], context: CallContext): Promise<BatchResult> {
    const call = withSize(context, bytesOf(writes));
    const prune: BatchCall['prune'] = (lease, bindings) => this.leases.prune(lease, bindings, call);
    const attemptsWith = (stamp: SessionStamp): Attempts<BatchResult> =>
      this.#clusterVersion() >= TRANSACTION_VERSION
        ? new BatchCoordinator(this.#transactions, this.resolver, { writes, stamp, call, prune })
        : this.#attempts(batchCall({ type: 'batch', writes, session: stamp }), call);
    const write = (): Promise<BatchResult> => this.#write(attemptsWith, call);
    if (writes.some(hasLifetime)) return this.#admit(() => this.#gate.run('lifetime', call, write));
    const hasCheck = writes.some(({ type }) => type === 'check');
    return this.#admit(() => (hasCheck ? this.#gate.run('check', call, write) : write()));
  }

  grant(request: GrantRequest, context: CallContext): Promise<Lease> {
    return this.#leaseCall(context, () => this.leases.grant(request, context));
  }

  renew(id: LeaseId, context: CallContext): Promise<Lease> {
    return this.#leaseCall(context, () => this.leases.renew(id, context));
  }

  revoke(id: LeaseId, context: CallContext): Promise<void> {
    return this.#leaseCall(context, () => this.leases.revoke(id, context));
  }

  /** Bypasses the limit on requests in flight, because the servers limit watchers separately. */
  watch(request: WatchRequest, context: CallContext): Promise<WatchResult> {
    return this.#gate.run('watch', context, () => this.#watches.poll(request, context));
  }

  /** Ends all watches. */
  close(): void {
    this.#watches.close();
  }

  scan(request: ScanRequest, context: CallContext): Promise<ScanResult> {
    const read = () => this.#admit(() => scanRange(request, this.rangeContext(context)));
    return context.budget?.run(read, context) ?? read();
  }

  async places(
    request: KeyRange & { readonly limit: number },
    { deadline }: CallContext,
  ): Promise<readonly Place[]> {
    const { routes } = await this.#prophet.routes(request, deadline);
    return routes.map(({ shard, leader }) => ({
      start: shard.start,
      end: shard.end,
      address: this.#context.addressBook.userAddressOf(leader?.storeId ?? NO_ID) ?? '',
    }));
  }

  count(range: KeyRange, context: CallContext): Promise<CountResult> {
    return this.#admit(() => countRange(range, this.rangeContext(context)));
  }

  async deleteRange(range: KeyRange, context: CallContext): Promise<CountResult> {
    if (this.#clusterVersion() < MERGE_VERSION) {
      throw new MatrixError('UNSUPPORTED', `This operation needs cluster version ${MERGE_VERSION}`);
    }
    if (isEmptyRange(range)) return { count: 0 };
    return await this.#admit(() =>
      this.#write((session) => this.#attempts(deleteRangeCall(range, session), context), context),
    );
  }

  split(key: Uint8Array, context: CallContext): Promise<SplitOutcome> {
    return this.#admit(() => this.#attempts(splitCall(key), context).run());
  }

  /** For background jobs. It bypasses the limit on requests in flight. */
  async propose(command: Unaddressed, context: CallContext): Promise<void> {
    await this.#transactions.send(command, { ...context, whenStalled: 'wait' }).run();
  }

  /** For operations that span shards. It bypasses the limit on requests in flight. */
  rangeContext<Result>(context: CallContext): RangeContext<Result> {
    const { clock, limits, finder } = this.#context;
    return {
      clock,
      limits,
      budget: context.budget,
      find: (key) => finder.find(key, context.deadline),
      send: (call) => this.#attempts(call, context).run(),
    };
  }

  #admit<Result>(work: () => Promise<Result>): Promise<Result> {
    if (this.#inFlight >= this.#context.limits.requestsInFlight) {
      const text = `Too many requests: ${this.#inFlight} are in flight on this node`;
      return Promise.reject(new MatrixError('OVERLOADED', text));
    }
    this.#inFlight += 1;
    const end = (): void => {
      this.#inFlight -= 1;
    };
    const result = promised(work);
    result.then(end, end);
    return result;
  }

  #leaseCall<Result>(context: CallContext, call: () => Promise<Result>): Promise<Result> {
    return this.#admit(() => this.#gate.run('lifetime', context, call));
  }

  #delete(request: DeleteRequest, context: CallContext): Promise<WriteResult> {
    return this.#write(
      (session) => this.#attempts(writeCall({ type: 'delete', ...request, session }), context),
      context,
    );
  }

  #write<Result>(
    attemptsWith: (session: SessionStamp) => Attempts<Result>,
    context: CallContext,
  ): Promise<Result> {
    // Use the caller's own session if it has one, because it may retry the write on another node.
    if (context.session !== undefined) return attemptsWith(context.session).run();
    return this.#session.write(attemptsWith);
  }

  /** `waitMs` is how long the leader may hold the call, during which it is not overdue. */
  #attempts<Result>(call: ShardCall<Result>, context: CallContext, waitMs = 0): Attempts<Result> {
    const search = new LeaderSearch(this.#context, call, context);
    if (waitMs === 0) return new Retry(this.#context, search);
    const timeoutMs = this.#context.limits.attemptTimeoutMs + waitMs;
    const limits = {
      ...this.#context.limits,
      attemptTimeoutMs: timeoutMs,
      attemptTimeoutMsMax: timeoutMs,
    };
    return new Retry({ ...this.#context, limits }, search);
  }
}

/** Small requests are limited only by their number, which saves them the copy. */
function withSize(context: CallContext, bytes: number): CallContext {
  return bytes > SMALL_REQUEST_BYTES ? { ...context, bytes } : context;
}
