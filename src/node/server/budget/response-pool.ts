// The memory for responses, and the share of it that each connection holds. A connection may take
// more only while it holds less than a quarter of what is free, so a client that does not read
// leaves most of the pool to the others. The last response may exceed the limit, so a response of
// any size can be sent. A tenant with many connections can exhaust the pool, but not its reserve.
//
// Several tenants with slow clients can exhaust the reserve too, and nothing tells a slow client
// from a fast one in advance. So each further tenant has an allowance, and sends its responses in
// pieces that fit it. The pieces shrink as the total approaches a ceiling.

import { SharedLimit } from '../../../lib/collections/shared-limit.ts';

/** A connection may hold this much even when the pool is exhausted, so small reads continue. */
const GUARANTEED_BYTES = 32 * 1024;
const FREE_PER_HELD = 4;
/** The ceiling, relative to the pool. Only single values that exceed a piece can reach it. */
const CEILING_FACTOR = 4;
/** A piece is this part of the memory below the ceiling, or of the reserve if that is more. */
const PIECES_PER_HEADROOM = 512;
const PIECES_PER_RESERVE = 8;
/** The last value of a piece may exceed it, and a second piece follows before the first is sent. */
const PIECES_PER_ALLOWANCE = 2;

export interface Waiter {
  /** The number of bytes that the waiter would reserve now. */
  bytes(): number;
  /** Called after the bytes have been added to the waiter's share. */
  grant(bytes: number): void;
  cancel(): void;
}

export class ResponsePool {
  readonly bytes: SharedLimit;
  readonly waiters: SharedLimit;
  /** By tenant, the shares that wait although they hold almost no memory, oldest first. */
  readonly #starved = new Map<string, Set<Share>>();

  constructor(limits: { readonly bytesMax: number; readonly waitersMax: number }) {
    this.bytes = new SharedLimit(limits.bytesMax);
    this.waiters = new SharedLimit(limits.waitersMax);
  }

  get isExhausted(): boolean {
    return this.bytes.total >= this.bytes.max;
  }

  /** Undefined unless the other tenants have exhausted the pool. */
  pieceBytesFor(tenant: string): number | undefined {
    const { bytes } = this;
    if (!this.isExhausted || bytes.total - bytes.heldBy(tenant) < bytes.max) return undefined;
    const ofHeadroom = this.#headroom / PIECES_PER_HEADROOM;
    const ofReserve = bytes.freeFor(tenant) / PIECES_PER_RESERVE;
    return Math.floor(Math.max(ofHeadroom, ofReserve, GUARANTEED_BYTES / PIECES_PER_ALLOWANCE));
  }

  hasAllowance(tenant: string): boolean {
    const allowance = (this.pieceBytesFor(tenant) ?? 0) * PIECES_PER_ALLOWANCE;
    return this.bytes.heldBy(tenant) < allowance && this.#headroom > 0;
  }

  /** Whether a stalled share must go. The responses of writes grow although nothing waits. */
  needsBack({ tenant }: Share): boolean {
    const isOver = this.bytes.heldBy(tenant) >= this.bytes.max || this.#headroom <= 0;
    return this.isExhausted && (this.waiters.total > 0 || isOver) && !this.hasAllowance(tenant);
  }

  get #headroom(): number {
    return this.bytes.max * CEILING_FACTOR - this.bytes.total;
  }

  setStarved(share: Share, isStarved: boolean): void {
    const { tenant } = share;
    const shares = this.#starved.get(tenant);
    if (isStarved) this.#starved.set(tenant, (shares ?? new Set<Share>()).add(share));
    else if (shares?.delete(share) === true && shares.size === 0) this.#starved.delete(tenant);
  }

  /** Serves each starved share once, while there is memory for its tenant. */
  serveStarved(): void {
    for (const shares of this.#starved.values()) {
      for (const share of shares) {
        if (!share.grantNext() && share.isGuaranteed(0)) break;
        this.setStarved(share, false);
        share.grantAll();
      }
    }
  }
}

/** A share that holds memory is woken by its own releases, a starved one by the pool. */
export class Share {
  readonly pool: ResponsePool;
  readonly tenant: string;
  #waiters: Set<Waiter> | undefined;
  #bytes = 0;
  /** The likely size of the next result; undefined before the first. */
  estimate: number | undefined;
  /** Reads that have started and are not released. */
  reads = 0;
  /** Waiters served so far. */
  grants = 0;

  constructor(pool: ResponsePool, tenant: string) {
    this.pool = pool;
    this.tenant = tenant;
  }

  get waiters(): number {
    return this.#waiters?.size ?? 0;
  }

  isGuaranteed(bytes: number): boolean {
    return this.#bytes + bytes <= GUARANTEED_BYTES;
  }

  get pieceBytes(): number | undefined {
    return this.pool.pieceBytesFor(this.tenant);
  }

  fits(bytes: number): boolean {
    return this.fitsWithoutAllowance(bytes) || this.pool.hasAllowance(this.tenant);
  }

  fitsWithoutAllowance(bytes: number): boolean {
    if (this.isGuaranteed(bytes)) return true;
    const free = this.pool.bytes.freeFor(this.tenant);
    return free > (this.isGuaranteed(0) ? 0 : this.#bytes * FREE_PER_HELD);
  }

  take(bytes: number): void {
    this.#bytes += bytes;
    this.pool.bytes.add(this.tenant, bytes);
  }

  giveBack(bytes: number): void {
    this.take(-bytes);
    if (this.pool.waiters.total === 0) return;
    this.pool.serveStarved();
    this.grantAll();
  }

  wait(waiter: Waiter): void {
    this.#waiters ??= new Set();
    this.#waiters.add(waiter);
    this.pool.waiters.add(this.tenant, 1);
    this.grantAll();
  }

  stopWaiting(waiter: Waiter): void {
    if (this.#waiters?.delete(waiter) === true) this.pool.waiters.release(this.tenant, 1);
    if (this.waiters === 0) this.pool.setStarved(this, false);
  }

  close(): void {
    for (const waiter of this.#waiters ?? []) waiter.cancel();
  }

  grantAll(): void {
    let isGranted = true;
    while (isGranted) isGranted = this.grantNext();
    this.pool.setStarved(this, this.waiters > 0 && this.isGuaranteed(0));
  }

  /** Returns false if there is no waiter, or if the oldest one does not fit. */
  grantNext(): boolean {
    const waiter = this.#waiters?.values().next().value;
    if (waiter === undefined) return false;
    const bytes = waiter.bytes();
    if (!this.fits(bytes)) return false;
    this.stopWaiting(waiter);
    this.take(bytes);
    this.grants += 1;
    waiter.grant(bytes);
    return true;
  }
}
