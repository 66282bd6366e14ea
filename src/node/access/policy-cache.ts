// A node's copy of the policy. Requests are checked against it, so they do not depend on Prophet
// until the copy reaches its maximum age (lesson 21). It is not persisted, because a restarted node
// could not tell its age.
//
// Invariants: the revision never decreases; the copy includes every change that was committed
// before `#confirmedAt`.

import type { Policy } from '../../lib/auth/policy.ts';
import type { PolicySource } from '../../lib/auth/policy-source.ts';
import { type Clock, every, type Timer } from '../../lib/kernel/clock.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import type { Observer } from '../../lib/kernel/observer.ts';
import { formatDuration } from '../../lib/kernel/quantity.ts';
import { type PolicyReader, readPolicy } from './read-policy.ts';

export interface PolicyCacheOptions {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly prophet: PolicyReader;
  readonly maxAgeMs: number;
}

const POLL_MS = 1000;
const CALL_TIMEOUT_MS = 5000;
/** System timers overflow at 2^31 ms. */
const TIMER_MS_MAX = 2 ** 30;
const LABELS = { source: 'prophet' };

export class PolicyCache implements PolicySource {
  readonly #options: PolicyCacheOptions;
  #policy: Policy | undefined;
  /** When the latest successful request was sent. Its response may have been delayed. */
  #confirmedAt = Number.NEGATIVE_INFINITY;
  #lastFailure: string | undefined;
  #pollTimer: Timer | undefined;
  /** Set exactly while the copy is fresh enough to use. */
  #expiryTimer: Timer | undefined;
  #isPolling = false;
  /** The request of `catchUp`, which does not wait for a poll that may hang on a former leader. */
  #catchingUp: Promise<void> | undefined;
  #isClosed = false;

  constructor(options: PolicyCacheOptions) {
    this.#options = options;
  }

  get policy(): Policy | undefined {
    return this.#policy;
  }

  get problem(): string | undefined {
    if (this.#expiryTimer !== undefined) return undefined;
    const problem =
      this.#policy === undefined
        ? 'This node has not loaded the access policy from Prophet yet'
        : `Prophet has not confirmed this node's access policy within ${formatDuration(this.#options.maxAgeMs)} (--auth-max-age)`;
    return this.#lastFailure === undefined ? problem : `${problem}: ${this.#lastFailure}`;
  }

  /** Starts polling. Idempotent. */
  start(): void {
    if (this.#pollTimer !== undefined || this.#isClosed) return;
    this.#pollTimer = every(this.#options.clock, POLL_MS, () => void this.#poll());
    void this.#poll();
  }

  close(): void {
    this.#isClosed = true;
    this.#pollTimer?.cancel();
    this.#expiryTimer?.cancel();
  }

  /** Tries to load a committed revision now. The caller checks whether that succeeded. */
  async catchUp(revision: number): Promise<void> {
    // A request that is already in flight may have been sent before the commit, so allow a second.
    for (let round = 0; round < 2; round += 1) {
      if (this.#isClosed || (this.#policy?.revision ?? 0) >= revision) return;
      this.#catchingUp ??= this.#refresh().finally(() => {
        this.#catchingUp = undefined;
      });
      await this.#catchingUp;
    }
  }

  /** Reads the policy now. Returns whether the copy includes every change before this call. */
  async confirm(): Promise<boolean> {
    const askedAt = this.#options.clock.now();
    await this.#refresh();
    return this.#confirmedAt >= askedAt;
  }

  publishGauges(): void {
    if (this.#policy === undefined) return;
    const { metrics } = this.#options.observer;
    metrics.gauge('matrixkv_auth_policy_revision', this.#policy.revision, LABELS);
    metrics.gauge('matrixkv_auth_policy_age_seconds', this.#ageMs() / 1000, LABELS);
  }

  async #poll(): Promise<void> {
    if (this.#isPolling) return;
    this.#isPolling = true;
    await this.#refresh();
    this.#isPolling = false;
  }

  async #refresh(): Promise<void> {
    const { clock, observer, prophet } = this.#options;
    const sentAt = clock.now();
    try {
      const request = { known: this.#policy, deadline: sentAt + CALL_TIMEOUT_MS };
      this.#accept(await readPolicy(prophet, request), sentAt);
    } catch (error) {
      if (!(error instanceof MatrixError)) throw error;
      this.#lastFailure = error.text;
      observer.log.debug({ error }, 'Failed to read the access policy from Prophet');
    }
  }

  /** Keeps the newest revision, because a poll and `catchUp` can complete in either order. */
  #accept(policy: Policy, sentAt: number): void {
    if (this.#isClosed) return;
    const { log } = this.#options.observer;
    const wasExpired = this.#policy !== undefined && this.#expiryTimer === undefined;
    if (this.#policy === undefined || policy.revision > this.#policy.revision) {
      this.#policy = policy;
      log.info({ revision: policy.revision }, 'Loaded the access policy');
    }
    this.#confirmedAt = Math.max(this.#confirmedAt, sentAt);
    this.#lastFailure = undefined;
    this.#expiryTimer ??= this.#scheduleExpiry();
    if (wasExpired && this.problem === undefined) log.info({}, 'Access policy is current again');
  }

  /** Returns undefined if the copy has reached its maximum age. */
  #scheduleExpiry(): Timer | undefined {
    const { clock, observer, maxAgeMs } = this.#options;
    const leftMs = maxAgeMs - this.#ageMs();
    if (leftMs <= 0) return undefined;
    return clock.after(Math.min(Math.ceil(leftMs), TIMER_MS_MAX), () => {
      this.#expiryTimer = this.#scheduleExpiry();
      const { problem } = this;
      if (problem === undefined) return;
      observer.log.error({ problem }, 'Access policy has expired; rejecting requests from users');
    });
  }

  #ageMs(): number {
    return this.#options.clock.now() - this.#confirmedAt;
  }
}
