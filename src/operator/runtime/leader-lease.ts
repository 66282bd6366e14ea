// Which of several operators acts: the one that holds the lease. It writes to it every few seconds,
// and the others watch that record change. When it has stood still for as long as it says itself,
// it is free.
//
// - No two clocks are compared. The others count from when they saw the last change, which is later
//   than when its holder began to write it, and the holder gives up sooner after that beginning
//   than they take over.
// - A write goes through only on the version that was read, so of two who take a free lease one
//   succeeds.
// - Each process has a name of its own, drawn by chance. One that was started again under the same
//   identity waits like everybody else, as nothing proves that its predecessor is gone.
// - The lease is lost once. Whoever held it must end its process: work that was begun may still be
//   going on.

import { type Clock, formatTime, sleep, type Timer } from '../../kernel/clock.ts';
import type { Observer } from '../../kernel/observer.ts';
import { unlessAborted } from '../../kernel/promised.ts';
import { between, type Random } from '../../kernel/random.ts';
import type { ApiServer } from '../kube/api-server.ts';
import { KINDS, KubeError, type ObjectKey } from '../kube/kube-client.ts';
import type { KubeObject } from '../kube/objects.ts';

export interface LeaderLeaseOptions {
  readonly api: Pick<ApiServer, 'get' | 'create' | 'replace'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  readonly lease: ObjectKey;
  /** Says to people who leads. */
  readonly identity: string;
  /** Called once, and never after `close()`. */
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
const GIVE_UP_MS = 10_000;
const RENEW_MS = 5_000;
const RETRY_MS = 1_000;
/** Of one call, so that a lost packet leaves time for others. */
const CALL_MS = 3_000;

export class LeaderLease {
  readonly #options: LeaderLeaseOptions;
  readonly #name: string;
  readonly #closing = new AbortController();
  /** The record as it was last seen to change, and when. */
  #seen: { readonly text: string; readonly at: number } | undefined;
  /** As this process wrote it last; undefined while another one leads. */
  #held: Lease | undefined;
  #leadsUntil = 0;
  #isLost = false;
  #expiry: Timer | undefined;
  #keeping: Promise<void> | undefined;

  constructor(options: LeaderLeaseOptions) {
    this.#options = options;
    const chance = options.random
      .below(2 ** 32)
      .toString(16)
      .padStart(8, '0');
    this.#name = `${options.identity}_${chance}`;
  }

  /** By the time as well: a process that stood still must not act before it has noticed. */
  get isLeader(): boolean {
    return this.#held !== undefined && this.#options.clock.now() < this.#leadsUntil;
  }

  /** It was held once and is not any more: this process should have ended. */
  get isLost(): boolean {
    return this.#isLost;
  }

  /** Resolves with true when this process leads, or with false when it was closed before. */
  async acquire(): Promise<boolean> {
    const { clock, random, observer } = this.#options;
    const { signal } = this.#closing;
    observer.metrics.gauge('matrixkv_operator_leads', 0);
    while (!signal.aborted) {
      if (await this.#succeeds(() => this.#take())) {
        observer.metrics.gauge('matrixkv_operator_leads', 1);
        observer.log.info({ name: this.#name }, 'This operator leads');
        this.#keeping = this.#keep();
        return true;
      }
      await sleep(clock, between(random, RETRY_MS, 2 * RETRY_MS), signal);
    }
    return false;
  }

  /** Gives the lease back, so that another one need not wait. All work must have ended before. */
  async close(): Promise<void> {
    this.#closing.abort();
    this.#expiry?.cancel();
    await this.#keeping;
    const held = this.#held;
    this.#held = undefined;
    if (held === undefined) return;
    const { holderIdentity: _, ...spec } = held.spec ?? {};
    await this.#succeeds(async () => {
      await this.#inTime(this.#options.api.replace(KINDS.lease, { ...held, spec } as Lease));
      return true;
    });
  }

  async #take(): Promise<boolean> {
    const { api, lease } = this.#options;
    const found: Lease | undefined = await this.#inTime(api.get(KINDS.lease, lease));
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

  /** The time counts from here: the others may see the record before its answer has arrived. */
  async #write(lease: Lease, how: 'create' | 'replace'): Promise<boolean> {
    const { api, clock } = this.#options;
    const beganAt = clock.now();
    const answer = how === 'create' ? api.create(lease) : api.replace(KINDS.lease, lease);
    this.#hold(await this.#inTime(answer), beganAt);
    return true;
  }

  async #keep(): Promise<void> {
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
      pauseMs = isRenewed ? Math.max(0, beganAt + RENEW_MS - clock.now()) : RETRY_MS;
    }
  }

  /** After a failed renewal: it may have gone through, or another one has the lease. */
  async #check(): Promise<boolean> {
    const { api, lease } = this.#options;
    const found: Lease | undefined = await this.#inTime(api.get(KINDS.lease, lease));
    if (this.#held === undefined) return false;
    const holder = found?.spec?.holderIdentity;
    // The version is needed for the next renewal. The time counts only from a write that was
    // answered.
    if (holder === this.#name) this.#held = found;
    else this.#lose(found === undefined ? 'it was deleted' : `${holder ?? 'nobody'} has it now`);
    return true;
  }

  #isFree({ spec = {} }: Lease): boolean {
    const { clock } = this.#options;
    const text = JSON.stringify(spec);
    if (this.#seen?.text !== text) this.#seen = { text, at: clock.now() };
    const lastsMs = (spec.leaseDurationSeconds ?? LEASE_SECONDS) * 1_000;
    // One's own name: a write went through whose answer was lost.
    const isUnheld = !spec.holderIdentity || spec.holderIdentity === this.#name;
    return isUnheld || clock.now() - this.#seen.at > lastsMs;
  }

  #hold(lease: Lease, beganAt: number): void {
    const { clock } = this.#options;
    this.#held = lease;
    this.#leadsUntil = beganAt + GIVE_UP_MS;
    this.#expiry?.cancel();
    if (this.#closing.signal.aborted) return;
    this.#expiry = clock.after(Math.max(0, this.#leadsUntil - clock.now()), () => {
      this.#lose(`it could not be renewed for ${GIVE_UP_MS} ms`);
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

  /** As a MicroTime, of which the API takes no fewer than six digits. */
  #writeTime(): string {
    return formatTime(this.#options.clock.wallNow()).replace('Z', '000Z');
  }

  async #inTime<Answer>(answer: Promise<Answer>): Promise<Answer> {
    const limit = new AbortController();
    const timer = this.#options.clock.after(CALL_MS, () => limit.abort());
    const late = (): Error => new KubeError(`There was no answer in ${CALL_MS} ms`, { status: 0 });
    try {
      return await unlessAborted(answer, limit.signal, late);
    } finally {
      timer.cancel();
    }
  }

  /**
   * False: there was no answer, or a refusal. A conflict only means that another one was quicker.
   */
  async #succeeds(attempt: () => Promise<boolean>): Promise<boolean> {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      if (error.status !== 409) {
        this.#options.observer.log.warn({ error: error.message }, 'The lease could not be kept');
      }
      return false;
    }
  }
}
