// Splits shards that outgrow their capacity, or at the keys that a caller chooses. The leader
// scans the shard, allocates ids from Prophet, and proposes the split. Applying the split validates
// it again.

import { messageOf } from '../../../../lib/kernel/error-text.ts';
import { hasCode, MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId } from '../../../../lib/kernel/ids.ts';
import { formatSize } from '../../../../lib/kernel/quantity.ts';
import { type Epoch, sameEpoch } from '../../../core/shard/model/shard-meta.ts';
import type { SplitPart } from '../../../core/shard/model/state-machine.ts';
import { CorruptRecordError } from '../../../core/storage/checksum.ts';
import type { StoreContext } from '../../../core/store/store-context.ts';
import type { SplitCommand } from '../../machine/split-command.ts';
import type { KvReplica } from '../kv-shards.ts';
import { encodeCommand } from '../state/commands.ts';
import { decodeResult } from '../state/results.ts';
import { GrowthThrottle } from './growth-throttle.ts';
import { measureKeys } from './key-sizes.ts';
import { KeyPlanner, type PlannedPart, type Planner, SplitPlanner } from './split-planners.ts';

export interface SplitterOptions
  extends Pick<StoreContext, 'engine' | 'clock' | 'observer' | 'allocateIds'>,
    Pick<StoreContext, 'enqueue' | 'nextTurn' | 'recordCorrupted'> {
  /** The size of keys and values at which a shard is split. */
  readonly capacityBytes: number;
}

const PROPOSAL_TIMEOUT_MS = 10_000;
/** The delay after a failure, for example while Prophet is unavailable. */
const RETRY_MS = 1000;
/** The pause while the cluster is at its shard limit, because each attempt wastes a scan. */
const AT_LIMIT_RETRY_MS = 60_000;
/** More concurrent splits would compete for disk reads and flood Prophet with id requests. */
const SPLITS_MAX = 16;

type Accuracy = KvReplica['machine']['size']['accuracy'];

/** Why a shard could not be split. Another scan is useless until its key count or size changes. */
type Unsplittable =
  | { readonly type: 'single-key'; readonly keys: number }
  | { readonly type: 'overestimated'; readonly untilBytes: number; readonly accuracy: Accuracy };

/**
 * `skipped`: nothing was proposed, for example because the leader or the epoch changed meanwhile.
 */
export type SplitAttempt =
  | { readonly type: 'done'; readonly created: readonly ShardId[] }
  | { readonly type: 'skipped' }
  | { readonly type: 'failed'; readonly error: MatrixError };

const SKIPPED: SplitAttempt = { type: 'skipped' };

/** `waiting`: for ids from Prophet, or for a retry after a failure. */
type Phase = 'running' | 'waiting';

export class Splitter {
  readonly #options: SplitterOptions;
  readonly #busy = new Map<ShardId, Phase>();
  /** Oversized shards deferred by the concurrency limit. Every tick reconsiders them. */
  readonly #queued = new Set<ShardId>();
  readonly #throttle: GrowthThrottle;
  /** Shards whose last scan found no split key. */
  readonly #unsplittable = new Map<ShardId, Unsplittable>();
  #pausedUntil = Number.NEGATIVE_INFINITY;

  constructor(options: SplitterOptions) {
    this.#options = options;
    this.#throttle = new GrowthThrottle(options);
  }

  /** Starts a split if the shard is oversized. Cheap, because it is called on every tick. */
  consider(replica: KvReplica): void {
    this.#queued.delete(replica.shardId);
    if (!replica.isLeader || this.#busy.has(replica.shardId)) return;
    const { machine } = replica;
    const { sizeBytes, keys } = machine.counters;
    if (sizeBytes < this.#options.capacityBytes || machine.merges.phase !== 'idle') return;
    if (this.#options.clock.now() < this.#pausedUntil) return;
    const unsplittable = this.#unsplittable.get(replica.shardId);
    if (unsplittable?.type === 'single-key' && unsplittable.keys === keys) return;
    // A recount removes the error that `untilBytes` allows for.
    const isOverestimated =
      unsplittable?.type === 'overestimated' && unsplittable.accuracy === machine.size.accuracy;
    if (isOverestimated && sizeBytes < unsplittable.untilBytes) return;
    if (this.#busy.size >= SPLITS_MAX) {
      this.#queued.add(replica.shardId);
      return;
    }
    void this.#run(replica, () => this.#splitBySize(replica));
  }

  /** Throws OVERLOADED if new data must wait until this shard is split. */
  checkGrowth(replica: KvReplica): void {
    const { shardId, meta, sizeBytes } = replica;
    const error = this.#throttle.rejection(
      { shardId, generation: meta.epoch.generation, sizeBytes },
      () => {
        this.consider(replica);
        return this.#busy.get(shardId) === 'running';
      },
    );
    if (error === undefined) return;
    const { metrics } = this.#options.observer;
    metrics.count('matrixkv_store_writes_refused_total', 1, { reason: 'shard-too-large' });
    throw error;
  }

  /** Splits at the given keys. The event log shows the reason. Never rejects. */
  splitAt(replica: KvReplica, keys: readonly Uint8Array[], reason: string): Promise<SplitAttempt> {
    return this.splitBy(replica, new KeyPlanner(keys), reason);
  }

  /** Never rejects. */
  async splitBy(replica: KvReplica, planner: Planner, reason: string): Promise<SplitAttempt> {
    const { shardId, meta } = replica;
    if (this.#busy.has(shardId) || this.#busy.size >= SPLITS_MAX) {
      const text = `Cannot split shard ${shardId} yet: another split is in progress`;
      return { type: 'failed', error: new MatrixError('OVERLOADED', text) };
    }
    if (replica.machine.merges.phase !== 'idle') {
      const text = `Cannot split shard ${shardId} until all its replicas have applied a merge`;
      return { type: 'failed', error: new MatrixError('OVERLOADED', text) };
    }
    return await this.#run(replica, async () => {
      const parts = await this.#measure(replica, planner);
      if (parts.length === 0) return SKIPPED;
      return await this.#propose(replica, { parts, epoch: meta.epoch, reason });
    });
  }

  /** True while a split is running, queued or waiting for a retry. */
  isBusy(shardId: ShardId): boolean {
    return this.#busy.has(shardId) || this.#queued.has(shardId);
  }

  forget(shardId: ShardId): void {
    this.#queued.delete(shardId);
    this.#unsplittable.delete(shardId);
    this.#throttle.forget(shardId);
  }

  #run(replica: KvReplica, work: () => Promise<SplitAttempt>): Promise<SplitAttempt> {
    const { clock, observer } = this.#options;
    this.#busy.set(replica.shardId, 'running');
    const end = (): void => {
      this.#busy.delete(replica.shardId);
    };
    const succeed = (attempt: SplitAttempt): SplitAttempt => {
      end();
      return attempt;
    };
    return work().then(succeed, (error: unknown) => {
      const { shardId } = replica;
      if (error instanceof CorruptRecordError) this.#options.recordCorrupted(shardId, error);
      const reason = messageOf(error);
      observer.log.warn({ shard: shardId, reason }, 'Split failed and will be retried');
      this.#busy.set(shardId, 'waiting');
      clock.after(RETRY_MS, end);
      if (hasCode(error, 'PRECONDITION_FAILED')) {
        this.#pausedUntil = clock.now() + AT_LIMIT_RETRY_MS;
      }
      if (error instanceof MatrixError) return { type: 'failed', error };
      const text = `Cannot split shard ${shardId}: ${reason}`;
      return { type: 'failed', error: new MatrixError('UNAVAILABLE', text, { cause: error }) };
    });
  }

  async #splitBySize(replica: KvReplica): Promise<SplitAttempt> {
    const { epoch, start } = replica.meta;
    const { keys, sizeBytes } = replica.machine.counters;
    const { accuracy } = replica.machine.size;
    const targetBytes = this.#options.capacityBytes;
    const planner = new SplitPlanner({ start, sizeBytes, targetBytes });
    const parts = await this.#measure(replica, planner);
    const missingBytes = targetBytes - planner.measuredBytes;
    if (missingBytes > 0) {
      const untilBytes = sizeBytes + missingBytes;
      this.#unsplittable.set(replica.shardId, { type: 'overestimated', untilBytes, accuracy });
      return SKIPPED;
    }
    if (parts.length === 0) {
      this.#unsplittable.set(replica.shardId, { type: 'single-key', keys });
      return SKIPPED;
    }
    this.#unsplittable.delete(replica.shardId);
    const reason = `It outgrew the capacity of ${formatSize(targetBytes)}`;
    return await this.#propose(replica, { parts, epoch, reason });
  }

  async #measure(replica: KvReplica, planner: Planner): Promise<readonly PlannedPart[]> {
    const { engine, enqueue, nextTurn } = this.#options;
    // Flush first, because the counters include writes that the engine does not have yet.
    replica.requestFlush();
    enqueue(replica);
    await nextTurn();
    await measureKeys(engine, replica.meta, (size) => planner.add(size));
    return planner.parts();
  }

  async #propose(
    replica: KvReplica,
    plan: {
      readonly parts: readonly PlannedPart[];
      readonly epoch: Epoch;
      readonly reason: string;
    },
  ): Promise<SplitAttempt> {
    const { clock, observer, enqueue } = this.#options;
    const { replicas } = replica.meta;
    const idsPerPart = 1 + replicas.length;
    this.#busy.set(replica.shardId, 'waiting');
    const first = await this.#options.allocateIds(plan.parts.length * idsPerPart, plan.reason);
    this.#busy.set(replica.shardId, 'running');
    if (!replica.isLeader || !sameEpoch(replica.meta.epoch, plan.epoch)) return SKIPPED;
    const parts = plan.parts.map((part, position): SplitPart => {
      const shardId = first + position * idsPerPart;
      return { ...part, shardId, replicaIds: replicas.map((_, offset) => shardId + 1 + offset) };
    });
    const command: SplitCommand = { type: 'split', epoch: plan.epoch, parts };
    const deadline = clock.now() + PROPOSAL_TIMEOUT_MS;
    const result = await new Promise<Uint8Array>((resolve, reject) => {
      replica.saveLeaderState();
      replica.propose(encodeCommand(command), { deadline, resolve, reject }, true);
      enqueue(replica);
    });
    if (decodeResult(result).type !== 'split-done') {
      throw new MatrixError(
        'EPOCH_NOT_MATCH',
        'The shard has changed, or the split keys are invalid',
      );
    }
    const created = parts.map((part) => part.shardId);
    observer.log.info({ shard: replica.shardId, created, reason: plan.reason }, 'Shard was split');
    observer.metrics.count('matrixkv_shard_splits_total');
    return { type: 'done', created };
  }
}
