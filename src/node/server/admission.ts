// The memory budget of a node, shared by all protocols (ADR 0037).
//
// - A request counts from its first byte until it has been executed. One that does not fit is
//   rejected at once, so a flood costs errors and not memory (lesson 18).
// - A response counts until it has left the socket. A read waits for memory (`budget/`). A write
//   never does, and its response is never dropped.
// - While the budget is exhausted and needed, connections that make no progress are closed.
// - A watcher has a slot of its own kind, so that idle watchers cannot lock out requests.
// - Callers without permissions have a small budget of their own, and cannot lock out users.
// - Each keyspace is a tenant, and so is each user of native keys. Without `--auth`, all native
//   clients are one. Every limit has a reserve, so that one tenant cannot lock out the others
//   (`SharedLimit`).

import { SharedLimit } from '../../lib/collections/shared-limit.ts';
import { assert } from '../../lib/kernel/assert.ts';
import type { Admitted, ConnectionBudget } from '../../lib/kernel/budget.ts';
import { type Clock, SystemClock, type Timer } from '../../lib/kernel/clock.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { NOOP_OBSERVER, type Observer } from '../../lib/kernel/observer.ts';
import { Reservation, type ReservationHost } from './budget/reservation.ts';
import { ResponsePool, Share, type Waiter } from './budget/response-pool.ts';
import { StallDetector } from './budget/stall-detector.ts';
import { DEFAULT_SERVER_LIMITS, WATCHERS_RESERVE_MAX } from './limits.ts';

const RETRY_AFTER_MS = 1000;
/**
 * Requests up to this size are limited only by their number, so that large writes cannot lock them
 * out.
 */
const SMALL_REQUEST_BYTES = 1024;
/**
 * Forwarded requests may exceed the request budget by half. Otherwise two nodes that are full of
 * requests for each other would both wait.
 */
const PEER_FACTOR = 1.5;
/**
 * The fraction of request slots that waiting reads may hold. The rest are for requests that can
 * run.
 */
const WAITING_SHARE = 0.75;
/** The size of the budget for callers without permissions, relative to the main one. */
const ANONYMOUS_SHARE = 0.125;
/** Closing a connection whose requests hold less than this, and no slot, would help nobody. */
const SPARED_REQUEST_BYTES = 32 * 1024;
const NATIVE_TENANT = '';
/** A proxy may serve many tenants on one connection. Further ones share its main account. */
const TENANTS_PER_CONNECTION = 256;
const SAMPLE_INTERVAL_MS = 1000;
const STALLED_SAMPLES_MAX = 5;
/** Sampling continues this long after a shortage, because rejected clients retry later. */
const CALM_SAMPLES_MAX = 30;

export interface AdmissionLimits {
  readonly requestsInFlightMax: number;
  readonly bodyBytesInFlightMax: number;
  /** Defaults to half of `bodyBytesInFlightMax`. */
  readonly responseBytesInFlightMax?: number;
  readonly watchersMax?: number;
}

export interface AdmissionPorts {
  readonly clock: Clock;
  readonly observer: Observer;
}

export type RejectionReason = 'requests' | 'request-bytes' | 'waiting-reads' | 'watchers';

export class Admission {
  readonly clock: Clock;
  readonly #observer: Observer;
  readonly #limits: AdmissionLimits;
  readonly #responses: ResponsePool;
  /** A separate pool, because a client's read holds its memory while it waits for another node. */
  readonly #peerResponses: ResponsePool;
  readonly #accounts = new Set<Account>();
  /** Each watcher, with its tenant. */
  readonly #watchers = new Map<AbortController, string>();
  readonly #watcherSlots: SharedLimit;
  readonly #requests: SharedLimit;
  readonly #bytes: SharedLimit;
  /** Set once the node shuts down. */
  #watchersEnded: MatrixError | undefined;
  /** Whether a request was rejected since the last sample. */
  #wasExhausted = false;
  #calmSamples = 0;
  #sampler: Timer | undefined;
  #anonymous: Admission | undefined;

  constructor(
    limits: AdmissionLimits,
    { clock, observer }: AdmissionPorts = { clock: new SystemClock(), observer: NOOP_OBSERVER },
  ) {
    this.clock = clock;
    this.#observer = observer;
    this.#limits = limits;
    const { watchersMax = DEFAULT_SERVER_LIMITS.watchersMax } = limits;
    this.#watcherSlots = new SharedLimit(watchersMax, WATCHERS_RESERVE_MAX);
    this.#requests = new SharedLimit(limits.requestsInFlightMax);
    this.#bytes = new SharedLimit(limits.bodyBytesInFlightMax);
    const waitersMax = limits.requestsInFlightMax * WAITING_SHARE;
    const pool = { bytesMax: responseBytesMax(limits), waitersMax };
    this.#responses = new ResponsePool(pool);
    this.#peerResponses = new ResponsePool(pool);
  }

  /** The budget for callers without permissions, created on first use. */
  get anonymous(): Admission {
    const { requestsInFlightMax, bodyBytesInFlightMax } = this.#limits;
    this.#anonymous ??= new Admission(
      { requestsInFlightMax, bodyBytesInFlightMax: bodyBytesInFlightMax * ANONYMOUS_SHARE },
      { clock: this.clock, observer: this.#observer },
    );
    return this.#anonymous;
  }

  get requestsInFlight(): number {
    return this.#requests.total;
  }

  get watchers(): number {
    return this.#watchers.size;
  }

  get requestBytes(): number {
    return this.#bytes.total;
  }

  get responseBytes(): number {
    return this.#responses.bytes.total + this.#peerResponses.bytes.total;
  }

  /** Called before a scrape, so that requests need not update the gauges. */
  publishGauges(): void {
    const { metrics } = this.#observer;
    metrics.gauge('matrixkv_admission_requests', this.requestsInFlight);
    metrics.gauge('matrixkv_admission_requests_limit', this.#limits.requestsInFlightMax);
    metrics.gauge('matrixkv_node_request_bytes', this.requestBytes);
    metrics.gauge('matrixkv_admission_request_limit_bytes', this.#limits.bodyBytesInFlightMax);
    metrics.gauge('matrixkv_node_response_bytes', this.responseBytes);
    metrics.gauge('matrixkv_admission_response_limit_bytes', responseBytesMax(this.#limits));
    metrics.gauge('matrixkv_admission_waiting_reads', this.#waitingReads);
    metrics.gauge('matrixkv_watchers', this.#watchers.size);
  }

  /** Opens the account of a client connection. `disconnect` closes it without flushing. */
  openClient(disconnect: () => void, tenant = NATIVE_TENANT): Account {
    return this.#open(new Share(this.#responses, tenant), disconnect);
  }

  /** Opens the account of a peer connection. The transport limits its calls and detects stalls. */
  openPeer(): Account {
    return this.#open(new Share(this.#peerResponses, NATIVE_TENANT), undefined);
  }

  /**
   * Admits a request of which `bytes` have arrived, or throws OVERLOADED. A peer's request takes no
   * request slot.
   */
  enter(bytes: number, account?: Account, hasSlot = account?.isPeer !== true): Allocation {
    const tenant = tenantOf(account);
    if (hasSlot && this.#requests.freeFor(tenant) < 1) {
      throw this.#reject('requests', `${this.requestsInFlight} requests are in flight`);
    }
    this.takeBytes(bytes, { total: bytes, account });
    if (hasSlot) this.#requests.add(tenant, 1);
    return new Allocation(this, { bytes, account, hasSlot });
  }

  /** Throws OVERLOADED if an announced body would not fit now, so that it need not be sent. */
  expect(bytes: number, account: Account): void {
    if (bytes > SMALL_REQUEST_BYTES) this.#check(bytes, account);
  }

  /** Called by an allocation that grows to `total` bytes. Throws OVERLOADED if they do not fit. */
  takeBytes(bytes: number, { total, account }: { total: number; account: Account | undefined }) {
    const isExempt = account !== undefined && total <= SMALL_REQUEST_BYTES;
    if (!isExempt) this.#check(bytes, account);
    this.#bytes.add(tenantOf(account), bytes);
  }

  /** Called by an allocation when its last holder releases it. */
  leave(tenant: string, bytes: number, slot: AbortController | boolean): void {
    if (slot === true) this.#requests.release(tenant, 1);
    else if (slot !== false) this.#removeWatcher(slot);
    this.#bytes.release(tenant, bytes);
    assert(this.requestsInFlight >= 0 && this.requestBytes >= 0, 'More requests left than entered');
  }

  /**
   * Called by an allocation that exchanges its request slot for a watcher slot. An abort frees the
   * slot at once, although the poll may still wait for a route.
   */
  admitWatcher(watcher: AbortController, tenant: string): void {
    if (this.#watchersEnded !== undefined) throw this.#watchersEnded;
    if (!this.#watcherSlots.take(tenant, 1)) {
      this.#countRejection('watchers');
      throw overloaded(`${this.#watchers.size} watches are open`);
    }
    this.#watchers.set(watcher, tenant);
    if (watcher.signal.aborted) this.#removeWatcher(watcher);
    watcher.signal.addEventListener('abort', () => this.#removeWatcher(watcher));
    this.#requests.release(tenant, 1);
  }

  /** Frees the watcher's slot. Idempotent. */
  #removeWatcher(watcher: AbortController): void {
    const tenant = this.#watchers.get(watcher);
    this.#watchers.delete(watcher);
    if (tenant !== undefined) this.#watcherSlots.release(tenant, 1);
  }

  /** Ends all watches and rejects new ones, so that their clients move to other nodes. */
  endWatchers(): void {
    const text = 'This node is shutting down: resume the watch on another node';
    this.#watchersEnded ??= new MatrixError('UNAVAILABLE', text);
    for (const watcher of this.#watchers.keys()) watcher.abort(this.#watchersEnded);
  }

  /**
   * Called before a read waits. Throws OVERLOADED if its connection already holds as many waiter
   * slots as remain free.
   */
  admitWaiter(share: Share): void {
    const { waiters } = share.pool;
    if (share.waiters >= waiters.freeFor(share.tenant)) {
      this.#countRejection('waiting-reads');
      throw overloaded(`${waiters.total} reads are waiting for memory`);
    }
    this.#keepSampling();
  }

  /** Called by an account that has queued a response. */
  noteResponse(): void {
    if (this.#responses.isExhausted) this.#keepSampling();
  }

  /** Called when streams wait for memory, because the sampler wakes a share that holds some. */
  noteWaitingStreams(): void {
    this.#keepSampling();
  }

  /** Called by an account when it closes. */
  forget(account: Account): void {
    this.#accounts.delete(account);
    if (this.#accounts.size > 0) return;
    this.#sampler?.cancel();
    this.#sampler = undefined;
  }

  #open(share: Share, disconnect: (() => void) | undefined): Account {
    const account = new Account(this, { share, disconnect });
    this.#accounts.add(account);
    return account;
  }

  #check(bytes: number, account: Account | undefined): void {
    const { max, total } = this.#bytes;
    const isPeer = account?.isPeer === true;
    const free = isPeer ? max * PEER_FACTOR - total : this.#bytes.freeFor(tenantOf(account));
    if (bytes <= free) return;
    throw this.#reject('request-bytes', `${total} bytes of request bodies are in flight`);
  }

  #reject(reason: RejectionReason, text: string): MatrixError {
    this.#countRejection(reason);
    this.#wasExhausted = true;
    this.#keepSampling();
    return overloaded(text);
  }

  #countRejection(reason: RejectionReason): void {
    this.#observer.metrics.count('matrixkv_admission_rejections_total', 1, { reason });
  }

  get #waitingReads(): number {
    return this.#responses.waiters.total + this.#peerResponses.waiters.total;
  }

  #keepSampling(): void {
    this.#calmSamples = 0;
    this.#sampleLater();
  }

  #sampleLater(): void {
    if (this.#accounts.size === 0) return;
    this.#sampler ??= this.clock.after(SAMPLE_INTERVAL_MS, () => this.#sample());
  }

  #sample(): void {
    this.#sampler = undefined;
    const isExhausted = this.#wasExhausted || this.#responses.isExhausted;
    const isNeeded = (account: Account): boolean =>
      (this.#wasExhausted && account.holdsRequests) || this.#responses.needsBack(account.share);
    const stalled = [...this.#accounts].filter((account) => account.sample() && isNeeded(account));
    this.#wasExhausted = false;
    if (stalled.length > 0) {
      const text = 'Closing stalled connections because the memory budget is exhausted';
      this.#observer.log.warn({ connections: stalled.length }, text);
      this.#observer.metrics.count('matrixkv_admission_disconnects_total', stalled.length);
      for (const account of stalled) account.disconnect();
    }
    // A share that holds memory is not woken when other shares release theirs.
    for (const { share } of this.#accounts) share.grantAll();
    this.#calmSamples = isExhausted || this.#waitingReads > 0 ? 0 : this.#calmSamples + 1;
    if (this.#calmSamples < CALM_SAMPLES_MAX) this.#sampleLater();
  }
}

/** The part of the budget that one connection holds for one tenant. */
export class Account implements ConnectionBudget, ReservationHost {
  readonly clock: Clock;
  readonly share: Share;
  readonly receiving = new StallDetector();
  /** What its allocations hold. */
  requestSlots = 0;
  requestBytes = 0;
  readonly #sending = new StallDetector();
  readonly #admission: Admission;
  readonly #disconnect: (() => void) | undefined;
  #anonymous: Account | undefined;
  #tenants: Map<string, Account> | undefined;
  #isClosed = false;

  constructor(
    admission: Admission,
    options: { readonly share: Share; readonly disconnect: (() => void) | undefined },
  ) {
    this.clock = admission.clock;
    this.share = options.share;
    this.#admission = admission;
    this.#disconnect = options.disconnect;
  }

  get isPeer(): boolean {
    return this.#disconnect === undefined;
  }

  /** Whether closing it would make room for other requests. */
  get holdsRequests(): boolean {
    const { requestSlots, requestBytes, receiving } = this;
    return requestSlots > 0 || receiving.pending > 0 || requestBytes > SPARED_REQUEST_BYTES;
  }

  /** The account of the same connection in the budget for callers without permissions. */
  get anonymous(): Account {
    if (this.#isClosed) return this.#anonymous ?? this;
    this.#anonymous ??= this.#admission.anonymous.openClient(() => this.disconnect());
    return this.#anonymous;
  }

  /** The account of the same connection for a keyspace, which the caller must be allowed to use. */
  of(tenant: string): Account {
    this.#tenants ??= new Map();
    const known = this.#tenants.get(tenant);
    if (known !== undefined) return known;
    if (this.#isClosed || this.#tenants.size >= TENANTS_PER_CONNECTION) return this;
    const account = this.#admission.openClient(() => this.disconnect(), tenant);
    this.#tenants.set(tenant, account);
    return account;
  }

  /** The account of the same connection for a user of native keys, or this one without `--auth`. */
  ofUser(user: string | undefined): Account {
    // The space prevents a collision with a keyspace's name, which cannot contain one.
    return user === undefined ? this : this.of(`user ${user}`);
  }

  enter(bytes: number): Allocation {
    return this.#admission.enter(bytes, this);
  }

  /** Counts memory that belongs to no request yet, and so takes no slot. Throws OVERLOADED. */
  allocate(bytes: number): Allocation {
    return this.#admission.enter(bytes, this, false);
  }

  /** Call this before the request's allocation is released, so that its memory stays counted. */
  queued(bytes: number): void {
    if (this.#isClosed) return;
    this.#sending.pending += bytes;
    this.share.take(bytes);
    this.#admission.noteResponse();
  }

  sent(bytes: number): void {
    if (this.#isClosed) return;
    this.#sending.pending -= bytes;
    this.#sending.moved();
    this.share.giveBack(bytes);
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#anonymous?.close();
    for (const account of this.#tenants?.values() ?? []) account.close();
    this.share.close();
    this.share.giveBack(this.#sending.pending);
    this.#admission.forget(this);
  }

  beforeWait(): void {
    if (this.#isClosed) throw overloaded('the connection is closed');
    this.#admission.admitWaiter(this.share);
  }

  /** Queues one waiter for all of the connection's streams, which the watcher limit bounds. */
  waitForStreams(waiter: Waiter): void {
    if (this.#isClosed) return;
    this.#admission.noteWaitingStreams();
    this.share.wait(waiter);
  }

  /** True if the client has stalled for too long. */
  sample(): boolean {
    const samples = Math.max(this.#sending.sample(), this.receiving.sample());
    return !this.isPeer && samples >= STALLED_SAMPLES_MAX;
  }

  disconnect(): void {
    this.#disconnect?.();
    this.close();
  }
}

/**
 * The memory of one request. It is reference-counted: the connection and the running operation both
 * hold it, so a client that disconnects does not free the memory of unfinished work.
 */
export class Allocation implements Admitted {
  /** Undefined for a request without an account. */
  readonly reads: Reservation | undefined;
  readonly #admission: Admission;
  readonly #account: Account | undefined;
  readonly #hasSlot: boolean;
  #bytes: number;
  #holders = 1;
  #isReceiving = false;
  #watcher: AbortController | undefined;

  constructor(
    admission: Admission,
    { bytes, account, hasSlot }: { bytes: number; account: Account | undefined; hasSlot: boolean },
  ) {
    this.reads = account && new Reservation(account);
    this.#admission = admission;
    this.#account = account;
    this.#hasSlot = hasSlot;
    this.#bytes = bytes;
    this.#note(bytes, Number(hasSlot));
  }

  /** Counts more bytes of an incomplete request, or throws OVERLOADED. */
  grow(bytes: number): void {
    this.charge(bytes);
    this.expectMore();
  }

  /** Counts more memory for this request, or throws OVERLOADED. */
  charge(bytes: number): void {
    assert(this.#holders > 0, 'An allocation that was released grows');
    const account = this.#account;
    this.#admission.takeBytes(bytes, { total: this.#bytes + bytes, account });
    this.#bytes += bytes;
    this.#note(bytes, 0);
  }

  /** Records that the client has made progress and that the request is still incomplete. */
  expectMore(): void {
    const receiving = this.#account?.receiving;
    if (receiving === undefined) return;
    receiving.moved();
    if (!this.#isReceiving) receiving.pending += 1;
    this.#isReceiving = true;
  }

  received(): void {
    if (this.#isReceiving && this.#account !== undefined) this.#account.receiving.pending -= 1;
    this.#isReceiving = false;
  }

  /**
   * Turns a client's request into a watcher, or throws OVERLOADED or UNAVAILABLE. Its bytes still
   * count. A shutdown aborts the controller, with the error for the client as the reason.
   */
  becomeWatcher(abort: AbortController): void {
    assert(this.#holders > 0 && this.#watcher === undefined, 'An allocation has no request slot');
    this.#admission.admitWatcher(abort, tenantOf(this.#account));
    this.#watcher = abort;
    this.#note(0, -1);
  }

  retain(): void {
    assert(this.#holders > 0, 'An allocation that was released is retained');
    this.#holders += 1;
  }

  release(): void {
    assert(this.#holders > 0, 'An allocation is released twice');
    this.#holders -= 1;
    if (this.#holders > 0) return;
    this.received();
    this.#admission.leave(tenantOf(this.#account), this.#bytes, this.#watcher ?? this.#hasSlot);
    this.#note(-this.#bytes, this.#hasSlot && this.#watcher === undefined ? -1 : 0);
    this.reads?.release();
  }

  #note(bytes: number, slots: number): void {
    if (this.#account === undefined) return;
    this.#account.requestBytes += bytes;
    this.#account.requestSlots += slots;
  }
}

function tenantOf(account: Account | undefined): string {
  return account?.share.tenant ?? NATIVE_TENANT;
}

function responseBytesMax(limits: AdmissionLimits): number {
  return limits.responseBytesInFlightMax ?? limits.bodyBytesInFlightMax / 2;
}

function overloaded(reason: string): MatrixError {
  return new MatrixError('OVERLOADED', `This node is busy: ${reason}`, {
    retryAfterMs: RETRY_AFTER_MS,
  });
}
