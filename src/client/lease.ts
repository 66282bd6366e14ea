// Grants, renews and revokes leases, and tracks how long their holder may trust them: for one TTL
// from the moment at which it sent the last successful grant or renewal.

import { LEASE_TTL_MS_MAX, LEASE_TTL_MS_MIN } from '../lib/api/kv/kv-limits.ts';
import { formatLeaseId, type LeaseId } from '../lib/api/kv/lease-id.ts';
import { type Clock, sleep, type Timer } from '../lib/kernel/clock.ts';
import { inPart, MatrixError } from '../lib/kernel/errors.ts';
import { type Bytes, type CallOptions, toBytes, toLeaseId, toTtl } from './item.ts';
import { type ClientLimits, deadlineAfter } from './limits.ts';
import { grantRequest, renewRequest, revokeRequest, type TypedRequest } from './requests.ts';
import type { Task } from './task.ts';
import { checkFields, checkOptions, WRITE_CALLS } from './write-options.ts';

export interface GrantOptions extends CallOptions {
  /** The lease ends unless it is renewed within this time: from 1 second to 24 hours. */
  readonly ttlMs: number;
  /** Whether the client renews the lease after each third of its TTL. Default: true. */
  readonly keepAlive?: boolean;
}

export interface Renewal {
  /** The TTL of the lease, which has started again. */
  readonly ttlMs: number;
}

/** The keys that are put under a lease are deleted when it ends. */
export interface Lease extends AsyncDisposable {
  /** Names the lease in any client, in `mkv` and in the HTTP API. */
  readonly id: string;
  readonly ttlMs: number;
  /**
   * Aborted when the lease may have ended: it was not renewed in time, a node reported its end, it
   * is being revoked, or the client was closed. The automatic renewals then stop permanently.
   */
  readonly signal: AbortSignal;
  /** Starts the TTL again. Rejects with NOT_FOUND if the lease has ended. */
  renew(options?: CallOptions): Promise<Renewal>;
  /** Ends the lease, and resolves when its keys are deleted. Idempotent. */
  revoke(options?: CallOptions): Promise<void>;
}

/** @internal */
export interface LeasePorts {
  readonly clock: Clock;
  readonly limits: ClientLimits;
  readonly startTask: () => Task;
  readonly send: <Value>(typed: TypedRequest<Value>, options: CallOptions) => Promise<Value>;
}

/** The share of the TTL that the holder trusts. The rest covers late timers and a slow clock. */
const TRUSTED_SHARE = 0.98;
const RENEWALS_PER_TTL = 3;
/** Bounds a renewal attempt, so that it fails over from a frozen node within a short TTL. */
const ATTEMPTS_PER_TTL = 4;

/** @internal */
export class Leases {
  readonly #ports: LeasePorts;
  /** This client's leases by id, so that `renew` and `revoke` of an id affect their signals. */
  readonly #held = new Map<string, HeldLease>();

  constructor(ports: LeasePorts) {
    this.#ports = ports;
  }

  async grant(name: Bytes, options: GrantOptions): Promise<Lease> {
    const { clock, limits } = this.#ports;
    const ttlMs = toTtl(options?.ttlMs, { min: LEASE_TTL_MS_MIN, max: LEASE_TTL_MS_MAX });
    checkOptions(WRITE_CALLS.grant, [options]);
    const request = grantRequest({ name: toBytes(name), ttlMs });
    const deadline = deadlineAfter(clock, options.timeoutMs ?? limits.timeoutMs);
    for (;;) {
      const sentAt = clock.now();
      const id = await this.#send(request, { ...options, timeoutMs: deadline - sentAt });
      // A slow grant leaves too little time to renew, so grant again. The unused lease expires.
      if (sentAt + ttlMs - clock.now() < ttlMs / RENEWALS_PER_TTL) continue;
      const lease = this.#hold({ id, ttlMs, sentAt });
      if (options.keepAlive !== false) void lease.keepAlive();
      return lease;
    }
  }

  async renew(lease: Pick<Lease, 'id'> | string, options: CallOptions): Promise<Renewal> {
    checkFields(Object(options), WRITE_CALLS.renew);
    const id = toLeaseId(lease);
    const held = this.#held.get(formatLeaseId(id));
    const sentAt = this.#ports.clock.now();
    try {
      const renewal = await this.#send(renewRequest(id), options);
      held?.extend(sentAt);
      return renewal;
    } catch (error) {
      held?.noteFailure(error);
      throw error;
    }
  }

  async keepAlive(lease: Pick<Lease, 'id'> | string, options: CallOptions): Promise<Lease> {
    const { clock, limits } = this.#ports;
    const id = toLeaseId(lease);
    const deadline = deadlineAfter(clock, options.timeoutMs ?? limits.timeoutMs);
    for (;;) {
      const sentAt = clock.now();
      const { ttlMs } = await this.renew(lease, { ...options, timeoutMs: deadline - sentAt });
      // A slow renewal leaves too little time for the next one.
      if (sentAt + ttlMs - clock.now() < ttlMs / RENEWALS_PER_TTL) continue;
      const held = this.#held.get(formatLeaseId(id)) ?? this.#hold({ id, ttlMs, sentAt });
      void held.keepAlive();
      return held;
    }
  }

  async revoke(lease: Pick<Lease, 'id'> | string, options: CallOptions): Promise<void> {
    checkFields(Object(options), WRITE_CALLS.revoke);
    const id = toLeaseId(lease);
    // The holder must stop trusting the lease before its keys can go.
    this.#held.get(formatLeaseId(id))?.end(new MatrixError('CANCELLED', 'The lease was revoked'));
    await this.#send(revokeRequest(id), options);
  }

  #hold(grant: Omit<Grant, 'leases'>): HeldLease {
    const lease = new HeldLease(this.#ports, { ...grant, leases: this });
    this.#held.set(lease.id, lease);
    lease.signal.addEventListener('abort', () => this.#held.delete(lease.id));
    return lease;
  }

  /** Lease calls have no session and are retried like reads, but a failed one may have applied. */
  async #send<Value>(typed: TypedRequest<Value>, options: CallOptions): Promise<Value> {
    const response = this.#ports.send(typed, options);
    try {
      return await response;
    } catch (failure) {
      const error = MatrixError.from(failure);
      throw error.retry !== 'no' || error.code === 'CANCELLED' ? inPart(error) : error;
    }
  }
}

interface Grant {
  readonly leases: Leases;
  readonly id: LeaseId;
  readonly ttlMs: number;
  readonly sentAt: number;
}

class HeldLease implements Lease {
  readonly id: string;
  readonly ttlMs: number;
  readonly #ports: LeasePorts;
  readonly #leases: Leases;
  readonly #task: Task;
  readonly #renewal: TypedRequest<Renewal>;
  /** When the last successful grant or renewal was sent. */
  #sentAt = Number.NEGATIVE_INFINITY;
  #expiry: Timer | undefined;
  #lastError: MatrixError | undefined;
  #isKeptAlive = false;

  constructor(ports: LeasePorts, { leases, id, ttlMs, sentAt }: Grant) {
    this.id = formatLeaseId(id);
    this.ttlMs = ttlMs;
    this.#ports = ports;
    this.#leases = leases;
    this.#renewal = renewRequest(id);
    this.#task = ports.startTask();
    this.#task.signal.addEventListener('abort', () => this.#expiry?.cancel());
    this.extend(sentAt);
  }

  get signal(): AbortSignal {
    // The timer cannot fire while the application blocks the event loop.
    if (this.#ports.clock.now() >= this.#trustedUntil) this.#expire();
    return this.#task.signal;
  }

  get #trustedUntil(): number {
    return this.#sentAt + this.ttlMs * TRUSTED_SHARE;
  }

  renew(options: CallOptions = {}): Promise<Renewal> {
    return this.#leases.renew(this, options);
  }

  revoke(options: CallOptions = {}): Promise<void> {
    return this.#leases.revoke(this, options);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.revoke();
  }

  /** Retries after every error but NOT_FOUND, because the lease is valid until it expires. */
  async keepAlive(): Promise<void> {
    if (this.#isKeptAlive) return;
    this.#isKeptAlive = true;
    const { clock, limits } = this.#ports;
    const attemptTimeoutMs = Math.min(limits.attemptTimeoutMs, this.ttlMs / ATTEMPTS_PER_TTL);
    for (let failures = 0; ;) {
      const dueAt = this.#sentAt + this.ttlMs / RENEWALS_PER_TTL;
      await sleep(clock, Math.max(0, dueAt - clock.now()), this.#task.signal);
      if (this.signal.aborted) return;
      const sentAt = clock.now();
      try {
        await this.#task.send(this.#renewal, { deadline: sentAt + this.ttlMs, attemptTimeoutMs });
        this.extend(sentAt);
        failures = 0;
      } catch (error) {
        this.noteFailure(error);
        await this.#task.backOff(failures);
        failures += 1;
      }
    }
  }

  extend(sentAt: number): void {
    const { clock } = this.#ports;
    if (this.#task.reason !== undefined || sentAt <= this.#sentAt) return;
    this.#sentAt = sentAt;
    this.#lastError = undefined;
    this.#expiry?.cancel();
    this.#expiry = clock.after(Math.max(0, this.#trustedUntil - clock.now()), () => this.#expire());
  }

  noteFailure(error: unknown): void {
    this.#lastError = MatrixError.from(error);
    if (this.#lastError.code === 'NOT_FOUND') this.end(this.#lastError);
  }

  end(reason: MatrixError): void {
    this.#task.end(reason);
  }

  #expire(): void {
    const text = `The lease was not renewed within its TTL of ${this.ttlMs} ms`;
    this.end(new MatrixError('TIMEOUT', text, { cause: this.#lastError }));
  }
}
