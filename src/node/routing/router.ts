// The data path of a node. The router accepts any key-value request and delivers it to the shard's
// leader: directly if the local replica leads, and otherwise with one RPC to the leader's store.
// That store never forwards the request again, so forwarding loops are impossible.

import type { KeyRange } from '../../kernel/bytes.ts';
import type { Clock } from '../../kernel/clock.ts';
import { MatrixError } from '../../kernel/errors.ts';
import { NO_ID } from '../../kernel/ids.ts';
import type {
  BatchResult,
  CountResult,
  GetResult,
  KeyWrite,
  Place,
  ScanRequest,
  ScanResult,
  WriteResult,
} from '../../kernel/kv-types.ts';
import type { Observer } from '../../kernel/observer.ts';
import { promised } from '../../kernel/promised.ts';
import type { Random } from '../../kernel/random.ts';
import { type Attempts, type SessionStamp, WriteSession } from '../../kernel/write-session.ts';
import { Retry } from '../../retry/retry.ts';
import { SharedTimers } from '../../retry/shared-timers.ts';
import type { AddressBook } from '../cluster/address-book.ts';
import type { ProphetService } from '../cluster/prophet-calls.ts';
import type { LocalStore, SplitOutcome } from '../store/local-store.ts';
import type { Transport } from '../transport/transport.ts';
import { LeaderSearch, type RoutingContext, SuspectStores } from './leader-search.ts';
import { countRange, type RangeContext, scanRange } from './range-requests.ts';
import { RouteCache } from './route-cache.ts';
import { RouteFinder } from './route-finder.ts';
import { ROUTING_LIMITS, type RoutingLimits } from './routing-limits.ts';
import type {
  CallContext,
  DeleteRequest,
  KvService,
  PlaceService,
  PutRequest,
} from './services.ts';
import { batchCall, getCall, type ShardCall, splitCall, writeCall } from './shard-call.ts';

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

export class Router implements KvService, PlaceService {
  readonly #context: RoutingContext;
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
    };
    this.#session = new WriteSession({
      clock,
      random,
      outstandingMax: limits.writesOutstanding,
      spanMax: limits.sessionSpan,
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
    return this.#admit(() =>
      this.#write((session) => writeCall({ type: 'put', ...request, session }), context),
    );
  }

  delete(request: DeleteRequest, context: CallContext): Promise<WriteResult> {
    return this.#admit(() =>
      this.#write((session) => writeCall({ type: 'delete', ...request, session }), context),
    );
  }

  batch(writes: readonly KeyWrite[], context: CallContext): Promise<BatchResult> {
    return this.#admit(() =>
      this.#write((session) => batchCall({ type: 'batch', writes, session }), context),
    );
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

  split(key: Uint8Array, context: CallContext): Promise<SplitOutcome> {
    return this.#admit(() => this.#attempts(splitCall(key), context).run());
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

  #write<Result>(
    callOf: (session: SessionStamp) => ShardCall<Result>,
    context: CallContext,
  ): Promise<Result> {
    // Use the caller's own session if it has one, because it may retry the write on another node.
    if (context.session !== undefined) {
      return this.#attempts(callOf(context.session), context).run();
    }
    return this.#session.write((session) => this.#attempts(callOf(session), context));
  }

  #attempts<Result>(call: ShardCall<Result>, context: CallContext): Attempts<Result> {
    return new Retry(this.#context, new LeaderSearch(this.#context, call, context));
  }
}
