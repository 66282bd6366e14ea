// Leader election among operator replicas, with a Lease. The leader renews the Lease every few
// seconds, and the other replicas poll it. The Lease expires when it has not changed for
// `leaseDurationSeconds`.
//
// - Clocks of different hosts are never compared. A standby measures from when it saw the last
//   change, which is after the leader started that write. The leader measures from the start of the
//   write and uses a shorter timeout, so it steps down before a standby takes over.
// - Each write is conditional on the version that was read, so only one replica can acquire a free
//   Lease.
// - Each process adds a random suffix to its identity. A restarted process waits like any other,
//   because nothing proves that its predecessor has exited.
// - Losing the Lease is final. The process must exit, because work may still be in flight.

import { formatTime, sleep, type Timer } from '../../lib/kernel/clock.ts';
import { unlessAborted } from '../../lib/kernel/promised.ts';
import { between } from '../../lib/kernel/random.ts';
import type { ApiServer } from '../kube/api-server.ts';
import { KINDS, KubeError, type ObjectKey } from '../kube/kube-client.ts';
import type { KubeObject } from '../kube/objects.ts';
import type { ProcessPorts } from '../kube/process-ports.ts';
import { startTimeout } from '../kube/timeout.ts';

export interface LeaderLeaseOptions extends ProcessPorts {
  readonly api: Pick<ApiServer, 'get' | 'create' | 'replace'>;
  readonly lease: ObjectKey;
  /** The human-readable part of the holder identity. */
  readonly identity: string;
  /** Called at most once, and never after `close()`. */
  readonly onLost: (why: string) => void;
}

interface Lease extends KubeObject {
  readonly spec?: {
    readonly holderIdentity?: string;
    readonly leaseDurationSeconds?: number;
    readonly acquireTime?: string;
    readonly renewTime?: string;
    readonly leaseTransitions?: number;
  };
}

const LEASE_SECONDS = 15;
const RENEW_DEADLINE_MS = 10_000;
/** As in client-go. The rest of the deadline is the longest pause that a leader survives. */
const RENEW_MS = 2_000;
const RETRY_MS = 1_000;
/** The timeout of one call. It is short, so that a lost packet leaves time for a retry. */
const CALL_MS = 3_000;

export class LeaderLease {
  readonly #options: LeaderLeaseOptions;
  readonly #name: string;
  readonly #closing = new AbortController();
  /** The last observed content of the Lease, and when it was first seen. */
  #seen: { readonly text: string; readonly at: number } | undefined;
  /** The Lease as this process last wrote it. Undefined while this process is not the leader. */
  #held: Lease | undefined;
  #leadsUntil = 0;
  #isLost = false;
  #expiry: Timer | undefined;
  #renewing: Promise<void> | undefined;

  constructor(options: LeaderLeaseOptions) {
    this.#options = options;
    const suffix = options.random
      .below(2 ** 32)
      .toString(16)
      .padStart(8, '0');
    this.#name = `${options.identity}_${suffix}`;
  }

  /** Also checks the clock, because a paused process must not act before its timer fires. */
  get isLeader(): boolean {
    return this.#held !== undefined && this.#options.clock.now() < this.#leadsUntil;
  }

  /** This process held the Lease and lost it, so it should have exited. */
  get isLost(): boolean {
    return this.#isLost;
  }

  /** Resolves with true on becoming the leader, or with false if `close()` comes first. */
  async acquire(): Promise<boolean> {
    const { clock, random, observer } = this.#options;
    const { signal } = this.#closing;
    observer.metrics.gauge('matrixkv_operator_leads', 0);
    while (!signal.aborted) {
      if (await this.#succeeds(() => this.#tryAcquire())) {
        observer.metrics.gauge('matrixkv_operator_leads', 1);
        observer.log.info({ name: this.#name }, 'Acquired the leader Lease');
        this.#renewing = this.#renewLoop();
        return true;
      }
      await sleep(clock, between(random, RETRY_MS, 2 * RETRY_MS), signal);
    }
    return false;
  }

  /** Releases the Lease, so that a standby need not wait. All work must have stopped before. */
  async close(): Promise<void> {
    this.#closing.abort();
    this.#expiry?.cancel();
    await this.#renewing;
    const held = this.#held;
    this.#held = undefined;
    if (held === undefined) return;
    const { holderIdentity: _, ...spec } = held.spec ?? {};
    await this.#succeeds(async () => {
      await this.#withTimeout(this.#options.api.replace(KINDS.lease, { ...held, spec } as Lease));
      return true;
    });
  }

  async #tryAcquire(): Promise<boolean> {
    const { api, lease } = this.#options;
    const found: Lease | undefined = await this.#withTimeout(api.get(KINDS.lease, lease));
    if (found !== undefined && !this.#isFree(found)) return false;
    const { kind, apiVersion } = KINDS.lease;
    const { namespace, name } = lease;
    const metadata = { name, ...(namespace === undefined ? {} : { namespace }) };
    const now = this.#writeTime();
    const transitions = found === undefined ? 0 : (found.spec?.leaseTransitions ?? 0) + 1;
    const taken: Lease = {
      ...(found ?? { kind, apiVersion, metadata }),
      spec: {
        holderIdentity: this.#name,
        leaseDurationSeconds: LEASE_SECONDS,
        acquireTime: now,
        renewTime: now,
        leaseTransitions: transitions,
      },
    };
    return this.#write(taken, found === undefined ? 'create' : 'replace');
  }

  /**
   * Leadership is timed from the start of the write, because other replicas may see the Lease
   * before the response arrives.
   */
  async #write(lease: Lease, how: 'create' | 'replace'): Promise<boolean> {
    const { api, clock } = this.#options;
    const beganAt = clock.now();
    const response = how === 'create' ? api.create(lease) : api.replace(KINDS.lease, lease);
    this.#hold(await this.#withTimeout(response), beganAt);
    return true;
  }

  async #renewLoop(): Promise<void> {
    const { clock } = this.#options;
    const { signal } = this.#closing;
    let pauseMs = RENEW_MS;
    for (;;) {
      await sleep(clock, pauseMs, signal);
      if (signal.aborted || this.#held === undefined) return;
      const { spec } = this.#held;
      const renewed = { ...this.#held, spec: { ...spec, renewTime: this.#writeTime() } };
      const beganAt = clock.now();
      const isRenewed = await this.#succeeds(() => this.#write(renewed, 'replace'));
      if (!isRenewed) await this.#succeeds(() => this.#check());
      pauseMs = Math.max(0, beganAt + (isRenewed ? RENEW_MS : RETRY_MS) - clock.now());
    }
  }

  /** After a failed renewal, checks whether this process still holds the Lease. */
  async #check(): Promise<boolean> {
    const { api, lease } = this.#options;
    const found: Lease | undefined = await this.#withTimeout(api.get(KINDS.lease, lease));
    if (this.#held === undefined) return false;
    const holder = found?.spec?.holderIdentity;
    // The next renewal needs this version. Only an acknowledged write extends the leadership.
    if (holder === this.#name) this.#held = found;
    else
      this.#lose(found === undefined ? 'it was deleted' : `its holder is now ${holder ?? 'unset'}`);
    return true;
  }

  #isFree({ spec = {} }: Lease): boolean {
    const { clock } = this.#options;
    const text = JSON.stringify(spec);
    if (this.#seen?.text !== text) this.#seen = { text, at: clock.now() };
    const lastsMs = (spec.leaseDurationSeconds ?? LEASE_SECONDS) * 1_000;
    // The Lease has our own name if a write succeeded but its response was lost.
    const isUnheld = !spec.holderIdentity || spec.holderIdentity === this.#name;
    return isUnheld || clock.now() - this.#seen.at > lastsMs;
  }

  #hold(lease: Lease, beganAt: number): void {
    const { clock } = this.#options;
    this.#held = lease;
    this.#leadsUntil = beganAt + RENEW_DEADLINE_MS;
    this.#expiry?.cancel();
    if (this.#closing.signal.aborted) return;
    this.#expiry = clock.after(Math.max(0, this.#leadsUntil - clock.now()), () => {
      this.#lose(`it could not be renewed for ${RENEW_DEADLINE_MS} ms`);
    });
  }

  #lose(why: string): void {
    if (this.#held === undefined || this.#closing.signal.aborted) return;
    this.#held = undefined;
    this.#isLost = true;
    this.#expiry?.cancel();
    this.#closing.abort();
    this.#options.observer.metrics.gauge('matrixkv_operator_leads', 0);
    this.#options.onLost(why);
  }

  /** Formats a MicroTime, which requires six fractional digits. */
  #writeTime(): string {
    return formatTime(this.#options.clock.wallNow()).replace('Z', '000Z');
  }

  async #withTimeout<T>(response: Promise<T>): Promise<T> {
    using limit = startTimeout(this.#options.clock, CALL_MS);
    const late = (): Error => new KubeError(`Request timed out after ${CALL_MS} ms`, { status: 0 });
    return await unlessAborted(response, limit.signal, late);
  }

  /**
   * Returns false after a timeout or an error response. A conflict is not logged, because it only
   * means that another replica was faster.
   */
  async #succeeds(attempt: () => Promise<boolean>): Promise<boolean> {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      if (error.status !== 409) {
        this.#options.observer.log.warn(
          { error: error.message },
          'A request for the leader Lease failed',
        );
      }
      return false;
    }
  }
}
