// Finds the shard of a key, first among the local replicas and in the cache, and then through
// Prophet, with one lookup and one refresh in flight. Once a route is cached, the data path does
// not need Prophet (lesson 21), because the hints in rejections keep the route current (lesson 10).

import { EMPTY, keyAfter, rangeContains, unsharedRange } from '../../../lib/kernel/bytes.ts';
import type { Clock } from '../../../lib/kernel/clock.ts';
import { MatrixError, type RouteHint } from '../../../lib/kernel/errors.ts';
import { NO_ID, type ShardId } from '../../../lib/kernel/ids.ts';
import { isFreeBefore, isReserved } from '../../../lib/kernel/native-range.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import type { ProphetService } from '../../prophet/client/prophet-calls.ts';
import { replicaById, type ShardMeta } from '../shard/model/shard-meta.ts';
import type { LocalRoute, LocalStore } from '../store/local-store.ts';
import type { RouteCache } from './route-cache.ts';
import type { RoutingLimits } from './routing-limits.ts';

export interface RouteFinderOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly limits: RoutingLimits;
  readonly cache: RouteCache;
  /** Undefined on a node without a store, or before the store has an id. */
  readonly localStore: () => LocalStore | undefined;
  readonly prophet: Pick<ProphetService, 'routes'>;
}

const PREFETCH_EVERY_MS = 10_000;

export class RouteFinder {
  readonly #options: RouteFinderOptions;
  /** The Prophet lookup in flight. Never rejects. */
  #lookup: Promise<void> | undefined;
  /** Refreshes do not share `#lookup`, because calls on absent keyspaces can keep it busy. */
  #isRefreshing = false;
  #prefetchedAt = Number.NEGATIVE_INFINITY;

  constructor(options: RouteFinderOptions) {
    this.#options = options;
  }

  /** Returns the route if it is available without an RPC. */
  known(key: Uint8Array): ShardMeta | undefined {
    const { cache, localStore } = this.#options;
    const local = localStore()?.routeAt(key);
    const cached = cache.at(key);
    if (local === undefined) return cached;
    if (cached !== local.meta) cache.insert(local.meta);
    this.learnLeader(local);
    return cached === local.meta ? cached : cache.at(key);
  }

  /**
   * Falls back to Prophet if the route is not known. Prophet's route may be stale, in which case
   * the target store corrects it. Throws UNAVAILABLE or TIMEOUT, or NOT_FOUND for the key of a
   * keyspace without a shard.
   */
  async find(key: Uint8Array, deadline: number): Promise<ShardMeta> {
    for (;;) {
      const known = this.known(key);
      if (known !== undefined) return known;
      if (this.#options.clock.now() >= deadline) {
        throw new MatrixError('TIMEOUT', 'Timed out looking up the route', {
          outcome: 'not-applied',
        });
      }
      if (this.#lookup === undefined) return this.#lookUp(key, deadline);
      await this.#lookup;
    }
  }

  /** Refreshes the route in the background, after every store has rejected a request. */
  refresh(key: Uint8Array): void {
    if (this.#isRefreshing) return;
    this.#isRefreshing = true;
    void this.#settled(this.#fetch(key, Number.POSITIVE_INFINITY)).then(() => {
      this.#isRefreshing = false;
    });
  }

  /** Applies the routing hint of a rejection. Returns true if the cache changed. */
  learn(shardId: ShardId, hint: RouteHint | undefined): boolean {
    if (hint === undefined) return false;
    const { cache } = this.#options;
    const inserted = (hint.shards ?? []).filter((shard) => cache.insert(copyOf(shard)));
    const isLeaderUpdated = hint.leader !== undefined && cache.learnLeader(shardId, hint.leader);
    return inserted.length > 0 || isLeaderUpdated;
  }

  /**
   * Called when a round of attempts ends at a store that holds an older shard for the key. A cached
   * shard that is newer than what all its stores hold is bogus. Without this correction, one wrong
   * response would make its keys unreachable until the process restarts. If the stores only lag, a
   * later rejection restores the newer route. Returns true if the route was replaced.
   */
  correct(key: Uint8Array, hint: RouteHint | undefined): boolean {
    const { cache } = this.#options;
    const known = cache.at(key);
    const reported = (hint?.shards ?? []).find((shard) => rangeContains(shard, key));
    if (known === undefined || reported === undefined) return false;
    if (reported.epoch.generation >= known.epoch.generation) return false;
    cache.correct(known, copyOf(reported));
    return true;
  }

  /** Caches the leader that a local replica knows. */
  learnLeader(local: LocalRoute): void {
    const { cache } = this.#options;
    const { meta, term } = local;
    if (local.leaderReplicaId === NO_ID) return;
    const leader = replicaById(meta, local.leaderReplicaId);
    if (leader === undefined) return;
    cache.learnLeader(meta.id, { replicaId: leader.replicaId, storeId: leader.storeId, term });
  }

  async #lookUp(key: Uint8Array, deadline: number): Promise<ShardMeta> {
    const response = this.#fetch(key, deadline);
    // Other requests wait for this lookup instead of starting their own.
    this.#lookup = this.#settled(response).then(() => {
      this.#lookup = undefined;
    });
    const { isFree } = await response;
    const found = this.known(key);
    if (found !== undefined) return found;
    if (isFree) throw new MatrixError('NOT_FOUND', 'No shard holds the key');
    throw new MatrixError(
      'UNAVAILABLE',
      'No shard holds the key yet because the cluster is starting',
    );
  }

  async #fetch(key: Uint8Array, latest: number): Promise<{ readonly isFree: boolean }> {
    const { clock, prophet, cache, limits } = this.#options;
    const deadline = Math.min(latest, clock.now() + limits.lookupTimeoutMs);
    const request = { start: key, end: EMPTY, limit: this.#limitAt(key) };
    const { routes } = await prophet.routes(request, deadline);
    for (const { shard, leader } of routes) {
      cache.insert(shard);
      if (leader !== undefined) cache.learnLeader(shard.id, leader);
    }
    const isFree = isFreeBefore(key, routes[0]?.shard);
    if (isFree) cache.remove({ start: key, end: keyAfter(key) });
    return { isFree };
  }

  /**
   * The number of routes to fetch. A lookup for a keyspace rarely prefetches, because each such
   * route takes 8 KiB and every call on an absent keyspace repeats the lookup.
   */
  #limitAt(key: Uint8Array): number {
    const { clock, limits } = this.#options;
    if (!isReserved(key)) return limits.routesPerLookup;
    if (clock.now() - this.#prefetchedAt < PREFETCH_EVERY_MS) return 1;
    this.#prefetchedAt = clock.now();
    return limits.routesPerLookup;
  }

  /** Only the request that started a lookup receives its error. */
  #settled(response: Promise<unknown>): Promise<unknown> {
    return response.catch((error: unknown) => {
      this.#options.observer.log.debug({ error }, 'Failed to fetch routes from Prophet');
    });
  }
}

/** Copies the keys, because a hint points into its frame's buffer and routes are long-lived. */
function copyOf(shard: ShardMeta): ShardMeta {
  return { ...shard, ...unsharedRange(shard) };
}
