// The background consistency check: periodically compares the replicas of each shard that this
// store leads, one shard at a time (lesson 23, ADR 0014). If a replica differs from the majority,
// the checker proposes a command, and the replica quarantines itself when it applies that command.

import { isKeyspaceShard } from '../../../lib/api/keyspace/keyspace-name.ts';
import { type Clock, every, sleep, type Timer } from '../../../lib/kernel/clock.ts';
import { MatrixError } from '../../../lib/kernel/errors.ts';
import type { LogIndex, ReplicaId, ShardId } from '../../../lib/kernel/ids.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import { between, type Random } from '../../../lib/kernel/random.ts';
import type { ReplicaDescriptor, ShardMeta } from '../../core/shard/model/shard-meta.ts';
import type { ReplicaHashes } from '../../core/store/hashes/hash-checks.ts';
import type { HashResult } from '../../core/store/hashes/state-hashes.ts';
import type { LocalShard, LocalStore } from '../../core/store/local-store.ts';
import type { HashCaller } from './hash-calls.ts';
import { compareHashes, type ReplicaHash } from './hash-verdict.ts';

export interface ConsistencyCheckerOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  readonly localStore: () => LocalStore | undefined;
  readonly hashes: ReplicaHashes;
  readonly caller: HashCaller;
  /** The time between two checks of a shard. 0 disables the checks. */
  readonly intervalMs: number;
  /** The replicas may have diverged (ADR 0036), so check every shard soon after the start. */
  readonly isUrgent?: boolean | undefined;
}

const TICK_MS = 1000;
const PROPOSE_MS = 10_000;
/** The polling interval for replicas that are still computing their hash. */
const POLL_MS = 1000;
/** Hashing a shard of twice the usual size takes about 20 seconds, and a follower may lag. */
const COMPUTE_MS_MAX = 5 * 60_000;
/** Hashing a keyspace at the largest quota takes about 20 minutes. */
const KEYSPACE_COMPUTE_MS_MAX = 30 * 60_000;
/** The checker stops waiting for a replica after this many consecutive failed polls. */
const FAILED_POLLS_MAX = 10;
/** The retry delay when replicas differ and no majority identifies the wrong one. */
const RECHECK_MS = 60_000;
/** Urgent checks are spread over this time. */
const URGENT_MS = 10 * 60_000;

export class ConsistencyChecker {
  readonly #options: ConsistencyCheckerOptions;
  /** When each shard's next check is due. The first is at a random point within the interval. */
  readonly #dueAt = new Map<ShardId, number>();
  /** Shards whose replicas were found equal during the urgent period. */
  readonly #verified = new Set<ShardId>();
  #urgentUntil = 0;
  #timer: Timer | undefined;
  #isChecking = false;
  #isClosed = false;

  constructor(options: ConsistencyCheckerOptions) {
    this.#options = options;
  }

  start(): void {
    const { clock, intervalMs, isUrgent } = this.#options;
    if (intervalMs === 0) return;
    if (isUrgent === true) this.#urgentUntil = clock.now() + intervalMs;
    this.#timer ??= every(clock, TICK_MS, () => this.#tick());
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #tick(): void {
    const { clock, observer } = this.#options;
    const meta = this.#nextDue();
    if (meta === undefined || this.#isChecking) return;
    this.#isChecking = true;
    this.#dueAt.set(meta.id, clock.now() + this.#intervalOf(meta.id));
    this.#check(meta)
      .catch((error: unknown) => {
        // Leadership changes and store failures are expected. A later round retries the shard.
        if (!(error instanceof MatrixError)) throw error;
        this.#count('incomplete');
        observer.log.debug({ shard: meta.id, error }, 'Consistency check did not complete');
      })
      .finally(() => {
        this.#isChecking = false;
      });
  }

  #nextDue(): ShardMeta | undefined {
    const { clock, random, localStore } = this.#options;
    const led = (localStore()?.shards() ?? []).filter((shard) => shard.isLeader);
    const now = clock.now();
    let next: ShardMeta | undefined;
    let nextDue = now;
    for (const { meta } of led) {
      const due = this.#dueAt.get(meta.id);
      if (due === undefined) {
        this.#dueAt.set(meta.id, now + between(random, 0, this.#intervalOf(meta.id)));
      } else if (due <= nextDue) {
        next = meta;
        nextDue = due;
      }
    }
    if (this.#dueAt.size > led.length) this.#forgetOthers(led);
    return next;
  }

  /** An urgent check is repeated until it finds the replicas equal. */
  #intervalOf(shardId: ShardId): number {
    const { clock, intervalMs } = this.#options;
    const isUrgent = clock.now() < this.#urgentUntil && !this.#verified.has(shardId);
    return isUrgent ? Math.min(URGENT_MS, intervalMs) : intervalMs;
  }

  #forgetOthers(led: readonly LocalShard[]): void {
    const ids = new Set(led.map(({ meta }) => meta.id));
    for (const id of this.#dueAt.keys()) if (!ids.has(id)) this.#dueAt.delete(id);
  }

  async #check(before: ShardMeta): Promise<void> {
    const { clock, hashes, observer, localStore } = this.#options;
    const shardId = before.id;
    const index = await hashes.compute(shardId, clock.now() + PROPOSE_MS);
    const meta = localStore()?.shard(shardId)?.meta ?? before;
    const verdict = compareHashes(await this.#collect(meta, index));
    this.#count(verdict.type);
    if (verdict.type === 'equal' && clock.now() < this.#urgentUntil) {
      this.#verified.add(shardId);
      this.#dueAt.set(shardId, clock.now() + this.#options.intervalMs);
    }
    if (verdict.type !== 'different') return;
    observer.log.error(
      { shard: shardId, index, hashes: verdict.hashes },
      'Replicas of a shard differ',
    );
    if (verdict.majority === undefined) {
      this.#dueAt.set(shardId, clock.now() + Math.min(RECHECK_MS, this.#options.intervalMs));
      return;
    }
    await hashes.verify({ shardId, index, hash: verdict.majority }, clock.now() + PROPOSE_MS);
  }

  /** Collects each replica's hash, which is undefined if the replica never reports one. */
  async #collect(meta: ShardMeta, index: LogIndex): Promise<readonly ReplicaHash[]> {
    const { clock } = this.#options;
    const found = new Map<ReplicaId, Uint8Array>();
    const waiting = new Set(meta.replicas);
    const failedPolls = new Map<ReplicaDescriptor, number>();
    const deadline =
      clock.now() + (isKeyspaceShard(meta) ? KEYSPACE_COMPUTE_MS_MAX : COMPUTE_MS_MAX);
    while (waiting.size > 0 && clock.now() < deadline && !this.#isClosed) {
      const polled = [...waiting];
      const results = await Promise.all(polled.map((one) => this.#fetchHash(meta.id, one, index)));
      for (const [at, replica] of polled.entries()) {
        const result = results[at];
        const failures = result === undefined ? (failedPolls.get(replica) ?? 0) + 1 : 0;
        failedPolls.set(replica, failures);
        const isPending = result === undefined || result.type === 'pending';
        if (isPending && failures < FAILED_POLLS_MAX) continue;
        waiting.delete(replica);
        if (result?.type === 'done') found.set(replica.replicaId, result.hash);
      }
      if (waiting.size > 0) await sleep(clock, POLL_MS);
    }
    return meta.replicas.map(({ replicaId, role }) => ({
      replicaId,
      isVoter: role === 'voter',
      hash: found.get(replicaId),
    }));
  }

  /** Undefined if the store did not respond. */
  async #fetchHash(
    shardId: ShardId,
    { replicaId, storeId }: ReplicaDescriptor,
    index: LogIndex,
  ): Promise<HashResult | undefined> {
    const { hashes, caller, localStore } = this.#options;
    const request = { shardId, replicaId, index };
    if (localStore()?.storeId === storeId) return hashes.at(request);
    try {
      return await caller(storeId, request);
    } catch (error) {
      if (!(error instanceof MatrixError)) throw error;
      return undefined;
    }
  }

  #count(result: 'equal' | 'different' | 'incomplete'): void {
    this.#options.observer.metrics.count('matrixkv_shard_hash_checks_total', 1, { result });
  }
}
