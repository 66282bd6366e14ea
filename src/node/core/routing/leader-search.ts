// The retry policy that delivers one operation to the current leader of its shard: directly if the
// local replica leads, and otherwise with one RPC to another store. After a rejection it follows a
// newer route or leader hint, tries another replica, or backs off (lesson 10). A read may try the
// local follower first (ADR 0069). News of another leader ends any wait (ADR 0039).

import { forgetOldest } from '../../../lib/collections/forget-oldest.ts';
import { must } from '../../../lib/kernel/assert.ts';
import type { Clock } from '../../../lib/kernel/clock.ts';
import { MatrixError, type MatrixErrorOptions } from '../../../lib/kernel/errors.ts';
import { NO_ID, type ShardId, type StoreId } from '../../../lib/kernel/ids.ts';
import { nativeEnd } from '../../../lib/kernel/native-range.ts';
import { unlessAborted } from '../../../lib/kernel/promised.ts';
import type { Random } from '../../../lib/kernel/random.ts';
import type { Attempt } from '../../../lib/retry/attempt.ts';
import type { Retry, RetryPolicy } from '../../../lib/retry/retry.ts';
import type { PeerResponse, ShardRequestInit } from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { AddressBook } from '../../prophet/client/address-book.ts';
import { replicaOn, type ShardMeta } from '../shard/model/shard-meta.ts';
import type { LocalRoute, LocalStore } from '../store/local-store.ts';
import type { LocalRead } from '../store/shard-access.ts';
import type { CallOptions, Transport } from '../transport/transport.ts';
import type { CallContext } from './call-context.ts';
import { ignoreCallFailure } from './fan-out.ts';
import type { RouteCache } from './route-cache.ts';
import type { RouteFinder } from './route-finder.ts';
import type { RoutingLimits } from './routing-limits.ts';
import { type Operation, type OperationTable, toShardRequest } from './shard-operation.ts';
import { type StalledCall, type StalledCalls, tooManyStalled } from './stalled-calls.ts';
import type { WaitingCall, WaitingCalls } from './waiting-calls.ts';

/** The state that all operations on a node share. */
export interface RoutingContext {
  readonly clock: Clock;
  readonly timers: Pick<Clock, 'after'>;
  readonly random: Random;
  readonly limits: RoutingLimits;
  readonly localStore: () => LocalStore | undefined;
  readonly transport: Pick<Transport, 'call'>;
  readonly addressBook: AddressBook;
  readonly cache: RouteCache;
  readonly finder: RouteFinder;
  readonly suspects: SuspectStores;
  readonly stalled: StalledCalls;
  readonly waiting: WaitingCalls;
  readonly operations: OperationTable;
}

interface ShardCall<Request, Result> {
  readonly operation: Operation<Request, Result>;
  readonly request: Request;
}

/** The shard and the store that one attempt goes to. */
interface Target {
  readonly meta: ShardMeta;
  readonly storeId: StoreId;
  /** Set for a read at the local replica, which does not lead. */
  readonly read?: LocalRead;
}

const FOLLOWER_READ: LocalRead = { isFollowerRead: true };
const STALE_READ: LocalRead = { isStaleRead: true };
const NO_READS: readonly LocalRead[] = [];
const NO_STORES: ReadonlySet<StoreId> = new Set();
/** An overloaded call fails this early, so that a caller with the same deadline learns why. */
const RESPONSE_MS = 100;
/** Interrupts an attempt at a former leader, which may still apply it. */
const NEW_LEADER = new MatrixError('NOT_LEADER', 'The shard has a new leader', {
  outcome: 'unknown',
});

export class LeaderSearch<Request, Result> implements RetryPolicy<Target, Result>, WaitingCall {
  readonly request: CallContext;
  readonly isWrite: boolean;
  shardId: ShardId = NO_ID;
  readonly #context: RoutingContext;
  readonly #call: ShardCall<Request, Result>;
  readonly #key: Uint8Array;
  readonly #startedAt: number;
  /** The stores that rejected the request since the last routing update or backoff. */
  #tried = NO_STORES;
  /**
   * The store that reported new shards. It probably leads them, because a split keeps the leader.
   */
  #hintSource: StoreId = NO_ID;
  /** The kinds of local read that have failed. Each kind is tried only once. */
  #failedReads: readonly LocalRead[] = NO_READS;
  /** The number of attempts since the last backoff. */
  #attempts = 0;
  /** The highest generation that an attempt has addressed. */
  #generation = 0;
  /** Set while the call is counted in `StalledCalls`. */
  #stalled: StalledCall | undefined;
  /** If set, the next `wait` ends the call with this error. */
  #failure: MatrixError | undefined;
  #isOver = false;
  /** True if the last store that rejected the request knew no leader. */
  #isLeaderless = false;
  /** The timeout of a store that may lead. The final error cites it instead of later rejections. */
  #silence: MatrixError | undefined;
  /** Set once the call is in `WaitingCalls`. A call that the local leader serves never is. */
  #retry: Retry<Target, Result> | undefined;
  #endBackoff: (() => void) | undefined;
  /** True if the node has learned of a leader since the last target was chosen. */
  #hasNewLeader = false;

  constructor(context: RoutingContext, call: ShardCall<Request, Result>, request: CallContext) {
    this.request = request;
    this.isWrite = call.operation.isWrite(call.request);
    this.#key = call.operation.keyOf(call.request);
    this.#context = context;
    this.#call = call;
    this.#startedAt = context.clock.now();
  }

  choose(retry: Retry<Target, Result>): Target | undefined {
    const key = this.#key;
    this.#hasNewLeader = false;
    // Fast path: the client library sends most requests to the node that leads their shard.
    const store = this.#context.localStore();
    if (store !== undefined && !this.#tried.has(store.storeId)) {
      const route = store.routeAt(key);
      if (route?.isLeader === true) return { meta: route.meta, storeId: store.storeId };
      const read = route && this.#localRead(store, route);
      if (route && read) return { meta: route.meta, storeId: store.storeId, read };
    }
    const meta = this.#context.finder.known(key);
    if (meta === undefined) return undefined;
    const { stalled } = this.#context;
    if (this.#generation === 0 && stalled.isFull && stalled.has(meta.id))
      this.#stall(meta.id, new MatrixError('UNAVAILABLE', 'Earlier calls still wait for it'));
    if (this.#failure !== undefined) return undefined;
    this.shardId = meta.id;
    this.#retry = retry;
    this.#context.waiting.add(this);
    const target = this.#likelyLeader(meta);
    return target === undefined || this.#keepsAsking(target, retry) ? undefined : target;
  }

  leaderChanged(): void {
    const retry = must(this.#retry, 'A waiting call must have chosen a target');
    const { awaited } = retry;
    const { cache, localStore } = this.#context;
    this.#hasNewLeader = true;
    this.#tried = NO_STORES;
    this.#endBackoff?.();
    // A local replica rejects the call by itself, if it has to.
    if (awaited === undefined || awaited.storeId === localStore()?.storeId) return;
    if (awaited.storeId !== cache.leaderOf(this.shardId)?.storeId) retry.interrupt(NEW_LEADER);
  }

  isSame(a: Target, b: Target): boolean {
    const isSameShard =
      a.meta.id === b.meta.id && a.meta.epoch.generation === b.meta.epoch.generation;
    return isSameShard && a.storeId === b.storeId;
  }

  attempt({ meta, storeId, read }: Target, attempt: Attempt): Promise<Result> {
    this.request.guard?.check(meta);
    const { operation, request } = this.#call;
    const isLocal = this.#context.localStore()?.storeId === storeId;
    if (!isLocal && this.#context.suspects.has(storeId)) this.request.budget?.unreserve();
    const { generation } = meta.epoch;
    const { signal, awaitsAttempts } = this.request;
    this.#generation = Math.max(this.#generation, generation);
    const sent = isLocal
      ? this.#context.operations.run(
          operation,
          { ...request, shardId: meta.id, generation, signal, ...read },
          attempt.deadline,
        )
      : this.#callPeer({ meta, storeId }, attempt);
    const result = operation.dependsOnRange
      ? sent.then((one) => this.#checkCurrent(one, meta))
      : sent;
    if (signal === undefined || awaitsAttempts === true) return result;
    const code = this.isWrite ? 'OUTCOME_UNKNOWN' : 'UNAVAILABLE';
    const gone = () => new MatrixError(code, 'The caller cancelled the request', { retry: 'no' });
    return unlessAborted(result, signal, gone);
  }

  learn(error: MatrixError, { meta, storeId, read }: Target): boolean {
    const { finder, suspects, limits } = this.#context;
    const { code, hint } = error;
    if (error.outcome === 'unknown') this.request.guard?.mayHaveApplied(meta);
    if (read !== undefined && code !== 'OVERLOADED') {
      // A slow local read is still queued here. Sending it to the leader too would only add load.
      if (code !== 'TIMEOUT') this.#failedReads = [...this.#failedReads, read];
      return false;
    }
    this.#attempts += 1;
    if (this.request.isSingleAttempt === true && error === NEW_LEADER) this.#failure = error;
    if (error === NEW_LEADER) return this.#failure !== undefined;
    this.#isLeaderless = code === 'NOT_LEADER' && hint?.leader === undefined;
    if (this.#isLeaderless) this.#silence = undefined;
    else if (code === 'TIMEOUT') this.#silence = error;
    if (code === 'TIMEOUT') this.request.budget?.unreserve();
    const isUpdated = finder.learn(meta.id, hint);
    // The store is unreachable, so prefer other stores for a while.
    if (['UNAVAILABLE', 'TIMEOUT', 'STORE_MISMATCH'].includes(code)) suspects.add(storeId);
    else suspects.delete(storeId);
    if (isUpdated) {
      this.#tried = NO_STORES;
      if ((hint?.shards ?? []).length > 0) this.#hintSource = storeId;
    }
    // After a routing update the same store may be right, because only the generation was stale.
    // A rejection may also be older than the store's election.
    const isWorthAnother = (isUpdated && this.#hintSource === storeId) || this.#leadsSince(storeId);
    if (!isWorthAnother && code !== 'OVERLOADED') this.#tried = new Set([...this.#tried, storeId]);
    // This is the right store, but it is temporarily unable to serve the request.
    const isBusy = code === 'OVERLOADED' || (code === 'OUTCOME_UNKNOWN' && error.retry === 'later');
    if (hint?.isStuck === true) this.#stall(undefined, error);
    else if (!isBusy && this.#isLate()) this.#stall(meta.id, error);
    if (this.request.isSingleAttempt === true) this.#failure = error;
    return isBusy || this.#failure !== undefined || this.#attempts >= limits.attemptsPerRound;
  }

  ended(): void {
    if (this.#stalled !== undefined) this.#context.stalled.delete(this.#stalled);
    this.#stalled = undefined;
    this.#isOver = true;
    if (this.#retry !== undefined) this.#context.waiting.delete(this);
  }

  async wait(retry: Retry<Target, Result>): Promise<void> {
    // A read of an unavailable shard must not hold memory that reads of other shards need.
    this.request.budget?.unreserve();
    if (this.request.isSingleAttempt === true)
      this.#failure ??= new MatrixError('UNAVAILABLE', 'The leader of the shard is unknown');
    if (this.#attempts === 0 && this.#failure === undefined) {
      const failure = await this.#findRoute();
      if (failure === undefined) return;
      retry.remember(failure);
      if (this.#isLate()) this.#stall(undefined, failure);
    }
    if (this.#failure !== undefined) retry.end(this.#failure);
    const { clock, finder, limits } = this.#context;
    // If every store rejected the request, the route is stale or there is no leader yet. Prophet
    // may have a newer route.
    const { lastError } = retry;
    const { code, hint, retryAfterMs = 0 } = lastError ?? {};
    const isOverloaded = code === 'OVERLOADED';
    // Give up if the leader's retry advice reaches past the deadline.
    if (lastError?.code === 'OVERLOADED' && clock.now() + retryAfterMs >= this.request.deadline)
      retry.end(lastError);
    // Try the store's hint first, because the wrong route may have come from Prophet.
    const isCorrected = code === 'EPOCH_NOT_MATCH' && finder.correct(this.#key, hint);
    if (!isOverloaded && !isCorrected) finder.refresh(this.#key);
    const isEager = !isOverloaded && clock.now() - this.#startedAt < limits.eagerMs;
    const maxMs = isEager ? limits.eagerBackoffMsMax : limits.backoffMsMax;
    this.#attempts = 0;
    this.#tried = NO_STORES;
    const delayMs = Math.max(retry.nextBackoffMs(maxMs), retryAfterMs);
    const { deadline } = this.request;
    const leftMs =
      deadline - Math.min(RESPONSE_MS, (deadline - this.#startedAt) / 10) - clock.now();
    if (!isOverloaded) return await this.#backOff(retry, delayMs);
    if (delayMs < leftMs) return await retry.sleep(delayMs);
    await retry.sleep(leftMs);
    throw retry.timeout();
  }

  timeout(options: MatrixErrorOptions): MatrixError {
    const isBusy = (error: unknown): boolean =>
      error instanceof MatrixError && (error.code === 'OVERLOADED' || error.code === 'TIMEOUT');
    const cause = isBusy(options.cause) ? options.cause : (this.#silence ?? options.cause);
    const reason = cause instanceof MatrixError ? `: ${cause.message}` : '';
    return new MatrixError('TIMEOUT', `Timed out waiting for the shard's leader${reason}`, {
      ...options,
      cause,
    });
  }

  #backOff(retry: Retry<Target, Result>, delayMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#endBackoff = resolve;
      retry.sleep(delayMs).then(resolve, reject);
    });
  }

  #leadsSince(storeId: StoreId): boolean {
    return this.#hasNewLeader && this.#context.cache.leaderOf(this.shardId)?.storeId === storeId;
  }

  /**
   * True if the call should ask the other replicas again instead of waiting for its overdue attempt
   * at this target. A node without a replica has no other way to learn of a new leader.
   */
  #keepsAsking(target: Target, retry: Retry<Target, Result>): boolean {
    const { localStore, suspects } = this.#context;
    if (this.#attempts === 0 || !retry.isOpenAt(target)) return false;
    const isDoubted = this.#isLeaderless || suspects.has(target.storeId);
    return isDoubted && localStore()?.routeAt(this.#key) === undefined;
  }

  #localRead(store: LocalStore, { meta, leaderReplicaId }: LocalRoute): LocalRead | undefined {
    const { allowsFollower, allowsStale } = this.request;
    let read: LocalRead | undefined;
    if (allowsStale === true && leaderReplicaId === NO_ID) read = STALE_READ;
    else if (allowsFollower === true && store.servesFollowerReads(meta.id)) read = FOLLOWER_READ;
    return read === undefined || this.#failedReads.includes(read) ? undefined : read;
  }

  #isLate(): boolean {
    const { clock, limits } = this.#context;
    return clock.now() - this.#startedAt >= limits.stalledAfterMs;
  }

  /** Counts the call as stalled, or makes it fail. `shardId` is set if the whole shard stalls. */
  #stall(shardId: ShardId | undefined, cause: MatrixError): void {
    const { whenStalled, bytes = 0 } = this.request;
    const { stalled } = this.#context;
    if (whenStalled === 'wait' || this.#isOver) return;
    if (whenStalled === 'fail') this.#failure = cause;
    else if (stalled.isFull && this.#stalled === undefined) {
      const shard = shardId === undefined ? '' : `Shard ${shardId} does not respond. `;
      this.#failure = tooManyStalled(shard + cause.text);
    } else {
      if (this.#stalled !== undefined) stalled.delete(this.#stalled);
      this.#stalled = { shardId, bytes };
      stalled.add(this.#stalled);
    }
  }

  /**
   * Retries a range-dependent rejection from an older generation. It is not final, because an
   * attempt that addressed the merged shard may still be applied.
   */
  #checkCurrent(result: Result, { id, epoch }: ShardMeta): Result {
    if (epoch.generation === this.#generation || !this.#call.operation.dependsOnRange?.(result))
      return result;
    throw new MatrixError('EPOCH_NOT_MATCH', `Shard ${id} changed while the write was in flight`);
  }

  /**
   * Picks the cached leader, then stores that may know the leader. Unreachable stores come last.
   */
  #likelyLeader(meta: ShardMeta): Target | undefined {
    const { cache, suspects, random, localStore, addressBook } = this.#context;
    const voters = meta.replicas.filter(({ role }) => role === 'voter');
    const stores = voters.map(({ storeId }) => storeId);
    const first = stores.length === 0 ? 0 : random.below(stores.length);
    const local = localStore()?.storeId;
    const candidates = [
      cache.leaderOf(meta.id)?.storeId ?? NO_ID,
      ...[this.#hintSource, local ?? NO_ID].filter((storeId) => stores.includes(storeId)),
      ...stores.slice(first),
      ...stores.slice(0, first),
    ].filter(
      (storeId) =>
        !this.#tried.has(storeId) &&
        // Skip stores whose address is not known yet.
        (storeId === local || addressBook.addressOf(storeId) !== undefined),
    );
    const reachable = candidates.filter((storeId) => !this.#isLost(storeId));
    const storeId =
      reachable.find((candidate) => !suspects.has(candidate)) ??
      reachable[0] ??
      (this.#awaitsElection() ? undefined : candidates[0]);
    return storeId === undefined ? undefined : { meta, storeId };
  }

  #isLost(storeId: StoreId): boolean {
    const { addressBook } = this.#context;
    return addressBook.isLost(addressBook.addressOf(storeId));
  }

  /**
   * True if the search should wait for a new leader instead of trying a disconnected store, because
   * a leader transfer ends sooner than that attempt would time out.
   */
  #awaitsElection(): boolean {
    const { clock, limits } = this.#context;
    const isEarly = clock.now() - this.#startedAt < limits.attemptTimeoutMs;
    return this.#isLeaderless && this.#attempts > 0 && isEarly;
  }

  /** Fetches the route from Prophet if necessary. Returns an error if there is still no target. */
  async #findRoute(): Promise<MatrixError | undefined> {
    try {
      const meta = await this.#context.finder.find(this.#key, this.request.deadline);
      if (this.#likelyLeader(meta) !== undefined) return undefined;
      const stores = meta.replicas.map(({ storeId }) => storeId).join(', ');
      const text = `Cannot reach shard ${meta.id}: the addresses of its stores ${stores} are unknown`;
      return new MatrixError('UNAVAILABLE', text);
    } catch (error) {
      if (error instanceof MatrixError) return error;
      throw error;
    }
  }

  async #callPeer({ meta, storeId }: Target, attempt: Attempt): Promise<Result> {
    const { transport, addressBook, suspects, cache } = this.#context;
    const address = addressBook.requireAddress(storeId);
    const { operation, request } = this.#call;
    const shard = { shardId: meta.id, generation: meta.epoch.generation };
    const value = toShardRequest(operation, request, shard);
    const options = { toStoreId: storeId, deadline: attempt.deadline, attempt };
    const send = (one: ShardRequestInit, how: CallOptions): Promise<PeerResponse> =>
      transport.call(address, { request: { case: 'shard', value: one } }, how);
    const { signal } = this.request;
    const { response } = await (signal !== undefined && operation.isCancellable?.(request) === true
      ? this.#sendCancellable(send, { value, options, signal })
      : send(value, options));
    const result =
      response.case === 'shard'
        ? operation.decodeResult(response.value.result, request)
        : undefined;
    if (result === undefined) {
      throw new MatrixError(
        'INTERNAL',
        `Unexpected response from store ${storeId}: ${response.case}`,
      );
    }
    suspects.delete(storeId);
    addressBook.markReached(address);
    cache.confirmLeader(meta.id, {
      replicaId: replicaOn(meta, storeId)?.replicaId ?? NO_ID,
      storeId,
    });
    this.#reportPlace(meta, storeId);
    return result;
  }

  /** Sends a call, and a cancellation on abort. A lost cancellation only wastes leader work. */
  #sendCancellable(
    send: (request: ShardRequestInit, options: CallOptions) => Promise<PeerResponse>,
    {
      value,
      options,
      signal,
    }: { value: ShardRequestInit; options: CallOptions; signal: AbortSignal },
  ): Promise<PeerResponse> {
    const { random } = this.#context;
    const callId = 1 + random.below(2 ** 20) * 2 ** 32 + random.below(2 ** 32);
    const { toStoreId, deadline } = options;
    const cancel = (): void =>
      void send({ callId }, { toStoreId, deadline }).catch(ignoreCallFailure);
    signal.addEventListener('abort', cancel);
    const end = (): void => signal.removeEventListener('abort', cancel);
    return send({ ...value, callId }, options).finally(end);
  }

  #reportPlace({ start, end }: ShardMeta, storeId: StoreId): void {
    const { onForwarded } = this.request;
    if (onForwarded === undefined) return;
    const address = this.#context.addressBook.userAddressOf(storeId);
    if (address !== undefined) onForwarded({ start, end: nativeEnd(end), address });
  }
}

/** Beyond this limit, the oldest entry is evicted. */
const SUSPECTS_MAX = 1000;

/**
 * Stores that recently failed to respond. They are tried last, so that an unreachable store costs
 * one request a timeout instead of every request.
 */
export class SuspectStores {
  readonly #clock: Clock;
  readonly #lastsMs: number;
  readonly #since = new Map<StoreId, number>();

  constructor(options: { readonly clock: Clock; readonly lastsMs: number }) {
    this.#clock = options.clock;
    this.#lastsMs = options.lastsMs;
  }

  add(storeId: StoreId): void {
    this.#since.delete(storeId);
    this.#since.set(storeId, this.#clock.now());
    forgetOldest(this.#since, SUSPECTS_MAX);
  }

  /** Called when the store responds, even with an error. */
  delete(storeId: StoreId): void {
    this.#since.delete(storeId);
  }

  has(storeId: StoreId): boolean {
    const since = this.#since.get(storeId);
    return since !== undefined && this.#clock.now() - since < this.#lastsMs;
  }
}
