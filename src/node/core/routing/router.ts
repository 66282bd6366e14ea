// Delivers an operation to the leader of its shard: directly if the local replica leads, and
// otherwise with one RPC to the leader's store. That store never forwards the request again, so
// forwarding loops are impossible.

import type { KeyRange } from '../../../lib/kernel/bytes.ts';
import { type Clock, sleep } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import { NO_ID } from '../../../lib/kernel/ids.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import type { Place } from '../../../lib/kernel/place.ts';
import { promised } from '../../../lib/kernel/promised.ts';
import type { Random } from '../../../lib/kernel/random.ts';
import {
  type Attempts,
  type SessionStamp,
  WriteSession,
} from '../../../lib/kernel/write-session.ts';
import { Retry } from '../../../lib/retry/retry.ts';
import { SharedTimers } from '../../../lib/retry/shared-timers.ts';
import type { AddressBook } from '../../prophet/client/address-book.ts';
import type { ProphetService } from '../../prophet/client/prophet-calls.ts';
import type { ShardMeta } from '../shard/model/shard-meta.ts';
import type { LocalRoute, LocalStore } from '../store/local-store.ts';
import type { Transport } from '../transport/transport.ts';
import type { CallContext } from './call-context.ts';
import { LeaderSearch, type RoutingContext, SuspectStores } from './leader-search.ts';
import { RouteCache } from './route-cache.ts';
import { RouteFinder } from './route-finder.ts';
import { ROUTING_LIMITS, type RoutingLimits } from './routing-limits.ts';
import { type Operation, OperationTable } from './shard-operation.ts';
import { StalledCalls } from './stalled-calls.ts';
import { WaitingCalls } from './waiting-calls.ts';

export interface RouterOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  /** Undefined on a node without a store, or before the store has an id. */
  readonly localStore: () => LocalStore | undefined;
  readonly transport: Pick<Transport, 'call'>;
  readonly addressBook: AddressBook;
  readonly prophet: Pick<ProphetService, 'routes'>;
  readonly limits?: Partial<RoutingLimits>;
}

export interface PlaceService {
  /** The shard ranges in key order, with the addresses of the leaders that Prophet knows. */
  places(
    request: KeyRange & { readonly limit: number },
    context: CallContext,
  ): Promise<readonly Place[]>;
}

const DRAIN_MS = 1000;
const DRAIN_STEP_MS = 5;

export class Router implements PlaceService {
  /** Each feature adds the operations that it sends. */
  readonly operations = new OperationTable();
  /** The node's own session, for the writes of callers that have none. */
  readonly session: WriteSession;
  readonly #context: RoutingContext;
  readonly #prophet: Pick<ProphetService, 'routes'>;
  #inFlight = 0;
  #isDraining = false;

  constructor(options: RouterOptions) {
    const { clock, random, observer, localStore, transport, addressBook, prophet } = options;
    const limits = { ...ROUTING_LIMITS, ...options.limits };
    const waiting = new WaitingCalls(clock);
    const cache = new RouteCache({
      routesMax: limits.routes,
      onLeader: (shardId) => waiting.leaderChanged(shardId),
    });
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
      waiting,
      operations: this.operations,
      finder: new RouteFinder({ clock, observer, limits, cache, localStore, prophet }),
      suspects: new SuspectStores({ clock, lastsMs: limits.suspicionMs }),
      stalled: new StalledCalls({
        callsMax: Math.min(limits.requestsInFlight, limits.writesOutstanding) / 4,
        bytesMax: limits.stalledBytes,
      }),
    };
    this.session = this.openSession();
  }

  /** Opens a separate session, whose slow writes do not make shards retain others' results. */
  openSession(): WriteSession {
    const { clock, random, limits } = this.#context;
    const { writesOutstanding: outstandingMax, sessionSpan: spanMax } = limits;
    return new WriteSession({ clock, random, outstandingMax, spanMax });
  }

  get inFlight(): number {
    return this.#inFlight;
  }

  /** Takes the leader that a local replica has learned, and wakes the calls that wait for it. */
  learnLeader(route: LocalRoute): void {
    this.#context.finder.learnLeader(route);
  }

  /** The key's shard if its route is cached. The route may be stale. */
  known(key: Uint8Array): ShardMeta | undefined {
    return this.#context.finder.known(key);
  }

  /** Like `known`, but asks Prophet if necessary. */
  find(key: Uint8Array, deadline: number): Promise<ShardMeta> {
    return this.#context.finder.find(key, deadline);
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

  /** Counts a client's request against the limit on requests in flight. */
  admit<Result>(work: () => Promise<Result>): Promise<Result> {
    if (this.#isDraining) {
      const text = 'The node is stopping';
      return Promise.reject(new MatrixError('UNAVAILABLE', text, { retry: 'elsewhere' }));
    }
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

  /**
   * Rejects new requests, and waits briefly for those in flight. An interrupted transaction would
   * block its keys until its locks time out.
   */
  async drain(): Promise<void> {
    const { clock } = this.#context;
    const deadline = clock.now() + DRAIN_MS;
    this.#isDraining = true;
    while (this.#inFlight > 0 && clock.now() < deadline) await sleep(clock, DRAIN_STEP_MS);
  }

  /** Runs the attempts of a write under one stamp, so that it is applied at most once. */
  write<Result>(
    attemptsWith: (session: SessionStamp) => Attempts<Result>,
    context: CallContext,
    weight = 1,
  ): Promise<Result> {
    // Use the caller's own session if it has one, because it may retry the write on another node.
    if (context.session !== undefined) return attemptsWith(context.session).run();
    return this.session.write(attemptsWith, weight);
  }

  /** `waitMs` is how long the leader may hold the call, during which it is not overdue. */
  attempts<Request, Result>(
    operation: Operation<Request, Result>,
    request: NoInfer<Request>,
    context: CallContext,
    waitMs = 0,
  ): Attempts<Result> {
    const search = new LeaderSearch(this.#context, { operation, request }, context);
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
