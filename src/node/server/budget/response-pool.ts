// The memory for responses, and the share of it that each connection holds. A connection may take
// more only while it holds less than a quarter of what is free, so a client that does not read
// leaves most of the pool to the others. The last response may exceed the limit, so a response of
// any size can be sent.

/** A connection may hold this much even when the pool is exhausted, so small reads continue. */
const GUARANTEED_BYTES = 32 * 1024;
const FREE_PER_HELD = 4;

export interface Waiter {
  /** The number of bytes that the waiter would reserve now. */
  bytes(): number;
  /** Called after the bytes have been added to the waiter's share. */
  grant(bytes: number): void;
  cancel(): void;
}

export class ResponsePool {
  readonly bytesMax: number;
  bytes = 0;
  waiters = 0;
  /** Shares that wait although they hold almost no memory, oldest first. */
  readonly starved = new Set<Share>();

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  get isExhausted(): boolean {
    return this.bytes >= this.bytesMax;
  }

  /** Serves each starved share once, while memory lasts. */
  serveStarved(): void {
    for (const share of this.starved) {
      if (!share.grantNext() && share.isGuaranteed(0)) return;
      this.starved.delete(share);
      share.grantAll();
    }
  }
}

/** A share that holds memory is woken by its own releases, a starved one by the pool. */
export class Share {
  readonly pool: ResponsePool;
  #waiters: Set<Waiter> | undefined;
  #bytes = 0;
  /** The likely size of the next result; undefined before the first. */
  estimate: number | undefined;
  /** Reads that have started and are not released. */
  reads = 0;
  /** Waiters served so far. */
  grants = 0;

  constructor(pool: ResponsePool) {
    this.pool = pool;
  }

  get waiters(): number {
    return this.#waiters?.size ?? 0;
  }

  isGuaranteed(bytes: number): boolean {
    return this.#bytes + bytes <= GUARANTEED_BYTES;
  }

  fits(bytes: number): boolean {
    if (this.isGuaranteed(bytes)) return true;
    const free = this.pool.bytesMax - this.pool.bytes;
    return free > (this.isGuaranteed(0) ? 0 : this.#bytes * FREE_PER_HELD);
  }

  take(bytes: number): void {
    this.#bytes += bytes;
    this.pool.bytes += bytes;
  }

  giveBack(bytes: number): void {
    this.take(-bytes);
    if (this.pool.waiters === 0) return;
    this.pool.serveStarved();
    this.grantAll();
  }

  wait(waiter: Waiter): void {
    this.#waiters ??= new Set();
    this.#waiters.add(waiter);
    this.pool.waiters += 1;
    this.grantAll();
  }

  stopWaiting(waiter: Waiter): void {
    if (this.#waiters?.delete(waiter) === true) this.pool.waiters -= 1;
    if (this.waiters === 0) this.pool.starved.delete(this);
  }

  close(): void {
    for (const waiter of this.#waiters ?? []) waiter.cancel();
  }

  grantAll(): void {
    let isGranted = true;
    while (isGranted) isGranted = this.grantNext();
    if (this.waiters > 0 && this.isGuaranteed(0)) this.pool.starved.add(this);
    else this.pool.starved.delete(this);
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
