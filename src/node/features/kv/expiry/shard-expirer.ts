// Expires the keys and leases of one shard, during one term of its leader and one generation. It
// sleeps until the next deadline, so the shard can hibernate. All of its work follows from
// replicated state, so the next leader continues it.

import type { LeaseId } from '../../../../lib/api/kv/lease-id.ts';
import { EMPTY, keyAfter } from '../../../../lib/kernel/bytes.ts';
import type { Timer } from '../../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { Term } from '../../../../lib/kernel/ids.ts';
import type { Semaphore } from '../../../../lib/kernel/semaphore.ts';
import { CorruptRecordError } from '../../../core/storage/checksum.ts';
import { leaseIdOf, leaseRange, timerRange } from '../../../core/storage/keys.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import { GRACE_STEP_MS, LEASE_GRACE_MS } from '../../machine/lease-grace.ts';
import type { WriteRequests } from '../keys/write-requests.ts';
import { type KvReplica, type KvShards, leaderTime, withTime } from '../kv-shards.ts';
import { deadlineOf, type TimerChange } from '../state/expiry/timers.ts';
import type { LockWaits } from '../transactions/lock-waits.ts';
import { HeldTimers } from './held-timers.ts';
import type { LeaseEnder } from './lease-ender.ts';
import { OverdueKeys } from './overdue-keys.ts';

export interface ShardExpirerOptions
  extends Pick<
    StoreContext,
    'engine' | 'flushed' | 'clock' | 'observer' | 'enqueue' | 'recordCorrupted' | 'failed'
  > {
  readonly shards: KvShards;
  readonly writes: WriteRequests;
  readonly lockWaits: LockWaits;
  readonly leaseEnder: LeaseEnder;
  /** Shared by all shards, so that their scans leave threads for the WAL. */
  readonly scans: Semaphore;
  /** The number of timers to hold in memory. */
  readonly capacity: () => number;
}

const COMMAND_MS = 5000;
const RETRY_MS = 500;
/** Deadlines that are this close together share one command. */
const RUN_GAP_MS = 20;
/** Bounds a command at 1 MiB, even with the longest keys. */
const KEYS_PER_COMMAND = 250;
/** Bounds the time for which expiry blocks the event loop in one turn. */
const COMMANDS_AT_ONCE = 4;
const PAGE = { limit: 1000, bytesMax: 1024 * 1024 };
/**
 * A crash loses the time since the last timestamp, so an idle leader writes one after this share
 * of the time to the next deadline.
 */
const TIMESTAMP = { share: 1 / 8, minMs: 10_000, maxMs: 600_000 };
/**
 * A new leader also writes one after this share of its time in office, so that the clock advances
 * even if every leader crashes soon.
 */
const EARLY_TIMESTAMP = { share: 1 / 2, minMs: 500 };

export class ShardExpirer {
  readonly #options: ShardExpirerOptions;
  readonly #replica: KvReplica;
  readonly #term: Term;
  readonly #generation: number;
  readonly #held: HeldTimers;
  readonly #overdue: OverdueKeys;
  /** The commands of a run count their wait for holds from this time, so delays do not add up. */
  #runStartedAt = 0;
  #wake: { readonly at: number; readonly timer: Timer } | undefined;
  /** The shard's time at the start of the leadership. Known once the leader has applied its log. */
  #leaderSince: number | undefined;
  /** The shard's time until which an overdue lease is kept for its grace period. */
  #sparedUntil = Number.NEGATIVE_INFINITY;
  #isRunning = false;
  #isStopped = false;

  constructor(options: ShardExpirerOptions, replica: KvReplica) {
    this.#options = options;
    this.#replica = replica;
    this.#term = replica.term;
    this.#generation = replica.meta.epoch.generation;
    this.#held = new HeldTimers(options.capacity);
    this.#overdue = new OverdueKeys(options);
    this.#wakeIn(0);
  }

  get isCurrent(): boolean {
    const { isLeader, term, meta } = this.#replica;
    const isSame = term === this.#term && meta.epoch.generation === this.#generation;
    return isLeader && isSame && !this.#isStopped;
  }

  update(changes: readonly TimerChange[]): void {
    for (const change of changes) this.#held.set(change);
    this.#overdue.update(changes);
    // This horizon means that a scan is pending or has failed, so a run is already scheduled.
    if (this.#held.horizon !== Number.NEGATIVE_INFINITY) this.#schedule();
  }

  /** Returns false if the shard has no timers, or this is no longer its leader. */
  saveClock(): boolean {
    if (this.#held.next === Number.POSITIVE_INFINITY || !this.#replica.saveLeaderState())
      return false;
    this.#options.enqueue(this.#replica);
    return true;
  }

  stop(): void {
    this.#isStopped = true;
    this.#overdue.clear();
    this.#wake?.timer.cancel();
  }

  #schedule(): void {
    if (this.#isRunning || this.#leaderSince === undefined || !this.isCurrent) return;
    const at = Math.min(this.#held.next + 1, this.#nextTimestampAt());
    if (at === Number.POSITIVE_INFINITY) return;
    this.#wakeIn(Math.max(RUN_GAP_MS, at - leaderTime(this.#replica)));
  }

  #nextTimestampAt(): number {
    const { timestamp } = this.#replica.machine.clock;
    const { next } = this.#held;
    if (next === Number.POSITIVE_INFINITY) return next;
    // The next leader counts these timestamps towards the grace period.
    if (timestamp < this.#sparedUntil) return timestamp + GRACE_STEP_MS;
    const ledMs = timestamp - (this.#leaderSince ?? timestamp);
    const earlyMs = Math.max(ledMs * EARLY_TIMESTAMP.share, EARLY_TIMESTAMP.minMs);
    const idleMs = Math.max((next - timestamp) * TIMESTAMP.share, TIMESTAMP.minMs);
    return timestamp + Math.min(earlyMs, idleMs, TIMESTAMP.maxMs);
  }

  #wakeIn(delayMs: number): void {
    const { clock, failed } = this.#options;
    const at = clock.now() + delayMs;
    if (!this.isCurrent || (this.#wake !== undefined && this.#wake.at <= at + 1)) return;
    this.#wake?.timer.cancel();
    this.#wake = { at, timer: clock.after(delayMs, () => void this.#run().catch(failed)) };
  }

  async #run(): Promise<void> {
    this.#wake = undefined;
    this.#isRunning = true;
    this.#runStartedAt = this.#options.clock.now();
    try {
      if (this.#leaderSince === undefined || this.#held.horizon < this.#now()) await this.#scan();
      await this.#expire(this.#takeDue());
      if (this.#nextTimestampAt() <= this.#now()) await this.#timestamp();
      this.#isRunning = false;
      this.#schedule();
    } catch (error) {
      if (error instanceof CorruptRecordError)
        this.#options.recordCorrupted(this.#replica.shardId, error);
      else if (!(error instanceof MatrixError)) throw error;
      // Timers that were taken may not have expired.
      this.#held.reset();
      this.#isRunning = false;
      this.#wakeIn(RETRY_MS);
    }
  }

  #takeDue(): readonly Uint8Array[] {
    const lateMs = this.#now() - this.#held.next;
    const due = this.#held.takeDue(this.#now());
    if (due.length > 0)
      this.#options.observer.metrics.observe('matrixkv_expiry_delay_seconds', lateMs / 1000);
    return due;
  }

  /** Expires what is due as it goes, so that a burst needs one scan however large it is. */
  async #scan(): Promise<void> {
    const { shardId, meta } = this.#replica;
    // From here on `update` records the changes, and the flush gives the scan all earlier ones.
    this.#held.beginScan();
    const address = { shardId, generation: this.#generation, range: meta };
    const wait = { deadline: this.#deadline(), wantsEngine: true };
    await this.#options.shards.whenOpen(address, wait, () => {});
    if (!this.isCurrent) throw this.#replica.notLeader();
    this.#leaderSince = this.#replica.machine.clock.leaderSince(this.#term);
    for (const { start: first, end } of [leaseRange(meta), timerRange(meta)]) {
      for (let start: Uint8Array | undefined = first; start !== undefined;) {
        const { timers, next } = await this.#readPage(start, end);
        const now = this.#now();
        for (const timer of timers) if (timer.deadline >= now) this.#held.found(timer);
        await this.#expire(timers.filter(({ deadline }) => deadline < now).map(({ key }) => key));
        start = next;
      }
    }
  }

  async #readPage(
    start: Uint8Array,
    end: Uint8Array,
  ): Promise<{ readonly timers: readonly TimerChange[]; readonly next: Uint8Array | undefined }> {
    const { engine, scans } = this.#options;
    await scans.acquire(this.#deadline());
    const { entries, hasMore } = await engine
      .scan({ start, end, ...PAGE })
      .finally(() => scans.release());
    const timers = entries.map(({ key, value }) => ({ key, deadline: deadlineOf(key, value) }));
    const last = hasMore ? timers.at(-1) : undefined;
    return { timers, next: last && keyAfter(last.key) };
  }

  /** Expires keys and leases. `due` has the engine keys of their timer and lease records. */
  async #expire(due: readonly Uint8Array[]): Promise<void> {
    const keys: Uint8Array[] = [];
    for (const key of due) {
      const lease = leaseIdOf(key);
      if (lease === undefined) keys.push(key.subarray(1));
      else this.#endLease(key, lease);
    }
    while (keys.length > 0) {
      const parts = Array.from({ length: COMMANDS_AT_ONCE }, () =>
        keys.splice(0, KEYS_PER_COMMAND),
      );
      await Promise.all(
        parts.filter((part) => part.length > 0).map((part) => this.#expireKeys(part)),
      );
    }
  }

  async #expireKeys(keys: readonly Uint8Array[]): Promise<void> {
    const { writes, observer } = this.#options;
    const command = { type: 'expire', generation: this.#generation, keys, isMarked: true } as const;
    const request = { shardId: this.#replica.shardId, command, heldSince: this.#runStartedAt };
    const result = await writes.transact(request, this.#deadline());
    if (result.type === 'expired')
      observer.metrics.count('matrixkv_keys_expired_total', result.keys);
  }

  #endLease(key: Uint8Array, lease: LeaseId): void {
    const retryAt = (deadline: number): void => this.update([{ key, deadline }]);
    const graceMs = this.#graceMs(key);
    if (graceMs > 0) {
      const graceEnd = this.#now() + graceMs;
      this.#sparedUntil = Math.max(this.#sparedUntil, graceEnd);
      retryAt(graceEnd);
      return;
    }
    const address = { shardId: this.#replica.shardId, generation: this.#generation };
    this.#options.leaseEnder.end(address, lease, (delayMs) => {
      if (this.isCurrent) retryAt(this.#now() + delayMs);
    });
  }

  /** What remains of the grace period of an overdue lease. Throws CorruptRecordError. */
  #graceMs(key: Uint8Array): number {
    const now = this.#now();
    const ownMs = (this.#leaderSince ?? now) + LEASE_GRACE_MS - now;
    if (ownMs <= 0) return 0;
    const machine = this.#replica.machine;
    // Read the stored deadline, because the one in memory may be the time of a retry.
    const record = machine.read(key, this.#options.flushed);
    if (record === undefined) return 0;
    return Math.min(ownMs, machine.clock.grace.remainingMs(deadlineOf(key, record)));
  }

  #timestamp(): Promise<unknown> {
    const command = withTime(this.#replica, EMPTY);
    return this.#options.shards.propose(this.#replica, command, this.#deadline());
  }

  /** The shard's time. Throws NOT_LEADER to end the work of a leadership that is over. */
  #now(): number {
    if (!this.isCurrent) throw this.#replica.notLeader();
    return leaderTime(this.#replica);
  }

  #deadline(): number {
    return this.#options.clock.now() + COMMAND_MS;
  }
}
