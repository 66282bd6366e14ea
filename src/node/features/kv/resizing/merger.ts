// Merges the empty and the cold shards that this store leads into their right neighbours (ADR
// 0053). The next step follows from replicated state, so any leader can take it, and repeat it.

import { EMPTY, equalBytes } from '../../../../lib/kernel/bytes.ts';
import { every, type Timer } from '../../../../lib/kernel/clock.ts';
import { NO_LOAD } from '../../../../lib/kernel/cluster/shard-load.ts';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import type { ShardId, StoreId } from '../../../../lib/kernel/ids.ts';
import type { Observer } from '../../../../lib/kernel/observer.ts';
import type { ShardMeta } from '../../../core/shard/model/shard-meta.ts';
import type { LocalStore } from '../../../core/store/local-store.ts';
import {
  PROBE_TIMEOUT_MS,
  type ProbeOptions,
  probeReplica,
} from '../../../integrity/stale-replicas/replica-probe.ts';
import type { StaleReplicas } from '../../../integrity/stale-replicas/stale-replicas.ts';
import type { ProphetService } from '../../../prophet/client/prophet-calls.ts';
import type { KvReplica } from '../kv-shards.ts';
import type { MergeCommand } from '../state/resizing/maintenance-commands.ts';
import type { ShardSize } from '../state/shard-counters.ts';
import { IdleShards, type IdleShardsOptions } from './idle-shards.ts';
import type { LocalMerges, MergeProbe, MergeReadiness } from './local-merges.ts';
import { TailPlanner } from './split-planners.ts';
import type { Splitter } from './splitter.ts';
import type { TailSplit } from './tail-splits.ts';

export interface MergerOptions extends ProbeOptions, IdleShardsOptions {
  readonly observer: Observer;
  readonly localStore: () => LocalStore | undefined;
  readonly merges: LocalMerges;
  readonly splitter: Pick<Splitter, 'splitBy'>;
  readonly prophet: Pick<ProphetService, 'routes'>;
  readonly stale: Pick<StaleReplicas, 'suspect'>;
  /** Delivers the command to the leader of the shard that holds its key. */
  readonly send: (command: Omit<MergeCommand, 'generation'>, deadline: number) => Promise<unknown>;
  readonly onFatal: (error: unknown) => void;
}

const CHECK_MS = 1000;
const COMMAND_MS = 5000;
/** Bounds the probes of one check while a store is down and thousands of shards are empty. */
const FAILURES_MAX = 16;
/** Keys move only into a target below this request rate, as a merge pauses it and blocks splits. */
const TARGET_RATE_MAX = 100;
/** Limits one merge, because one log entry carries the keys, and applying it blocks the store. */
const MOVED_MAX: ShardSize = { sizeBytes: 2 * 1024 * 1024, keys: 10_000 };

export class Merger {
  readonly #options: MergerOptions;
  readonly #idle: IdleShards;
  readonly #movedMax: ShardSize;
  /** Frozen shards whose merge is committed. They stay for as long as Prophet is unavailable. */
  readonly #handedOver = new WeakSet<KvReplica>();
  /** The shards with a step in progress. */
  readonly #running = new Set<ShardId>();
  /** The shards that were due at the start of the current round and were not tried yet. */
  #queue: KvReplica[] = [];
  #isMerging = false;
  #timer: Timer | undefined;

  constructor(options: MergerOptions) {
    this.#options = options;
    this.#idle = new IdleShards(options);
    const sizeBytes = Math.min(MOVED_MAX.sizeBytes, options.mergedBytesMax / 4);
    this.#movedMax = { ...MOVED_MAX, sizeBytes };
  }

  start(): void {
    const { clock, mergeAfterMs } = this.#options;
    this.#timer ??= every(clock, Math.min(mergeAfterMs || CHECK_MS, CHECK_MS), () => this.#check());
  }

  close(): void {
    this.#timer?.cancel();
    this.#queue = [];
  }

  #check(): void {
    const { merges, stale } = this.#options;
    const due: KvReplica[] = [];
    for (const replica of merges.replicas()) {
      const isDue = this.#idle.isDue(replica);
      const { phase } = replica.machine.merges;
      if (phase === 'frozen') stale.suspect(replica.shardId);
      if (!replica.isLeader) continue;
      if (phase === 'frozen') void this.#run(replica, () => this.#handOver(replica));
      if (phase === 'unconfirmed') void this.#run(replica, () => this.#confirm(replica));
      if (isDue) due.push(replica);
    }
    if (this.#queue.length === 0) this.#queue = due;
    if (!this.#isMerging) void this.#mergeQueued();
  }

  #isLarge({ machine: { counters } }: KvReplica): boolean {
    const { sizeBytes, keys } = this.#movedMax;
    return counters.keys > keys || (counters.keys > 1 && counters.sizeBytes > sizeBytes);
  }

  /** Merges one shard at a time, because the range of a frozen shard is unavailable. */
  async #mergeQueued(): Promise<void> {
    this.#isMerging = true;
    for (let failures = 0; failures < FAILURES_MAX;) {
      const replica = this.#queue.shift();
      if (replica === undefined) break;
      if (!replica.isLeader || !this.#idle.isDue(replica)) continue;
      await this.#run(replica, () => this.#merge(replica));
      if (!replica.isFrozen) failures += 1;
    }
    this.#isMerging = false;
  }

  /** Never rejects. A later check repeats a step that has failed. */
  async #run({ shardId }: KvReplica, step: () => Promise<void>): Promise<void> {
    const { observer, onFatal } = this.#options;
    if (this.#running.has(shardId)) return;
    this.#running.add(shardId);
    try {
      await step();
    } catch (error) {
      if (!(error instanceof MatrixError)) onFatal(error);
      else observer.log.debug({ shard: shardId, reason: error.text }, 'Merge step failed');
    } finally {
      this.#running.delete(shardId);
    }
  }

  async #merge(replica: KvReplica): Promise<void> {
    const { clock, observer, prophet, merges, mergedBytesMax } = this.#options;
    const { meta } = replica;
    const { lastVersion, keys, sizeBytes } = replica.machine.counters;
    const isLarge = this.#isLarge(replica);
    const next = { start: meta.end, end: EMPTY, limit: 1 };
    const [route] = (await prophet.routes(next, clock.now() + PROBE_TIMEOUT_MS)).routes;
    if (route === undefined || !equalBytes(route.shard.start, meta.end)) return;
    // Without a leader, Prophet does not know the size of the target.
    if (keys > 0 && route.leader === undefined) return;
    const { reads, writes } = route.load ?? NO_LOAD;
    const fits = sizeBytes + route.sizeBytes <= mergedBytesMax && reads + writes < TARGET_RATE_MAX;
    if (keys > 0 && !fits) return this.#idle.postpone(replica);
    const probed = await Promise.all([this.#probe(meta), this.#probe(route.shard)]);
    if (probed.includes('lagging') || probed.includes('busy')) return;
    if (keys > 0 && probed[1] === 'crowded') return this.#idle.postpone(replica);
    if (isLarge) return await this.#splitOffTail(replica, lastVersion);
    await merges.freeze(meta, lastVersion, clock.now() + COMMAND_MS);
    if (!replica.isFrozen) return this.#idle.postpone(replica);
    observer.log.info({ shard: meta.id, target: route.shard.id, keys }, 'Merging a shard');
    observer.metrics.count('matrixkv_shard_merges_total');
    await this.#handOver(replica);
  }

  /** A large shard moves in parts, so that no range is frozen for long. */
  async #splitOffTail(replica: KvReplica, lastVersion: number): Promise<void> {
    const { clock, merges, splitter } = this.#options;
    if (await merges.hasLease(replica.meta, clock.now() + COMMAND_MS))
      return this.#idle.postpone(replica);
    const planner = new TailPlanner(replica.machine.counters, this.#movedMax);
    const attempt = await splitter.splitBy(replica, planner, 'It is cold, and merges in parts');
    const [rest] = attempt.type === 'done' ? attempt.created : [];
    if (rest === undefined) return this.#idle.postpone(replica);
    await this.#probe(replica.meta, { tail: replica.shardId, rest, lastVersion });
  }

  async #handOver(replica: KvReplica): Promise<void> {
    const { clock, merges, send } = this.#options;
    if (this.#handedOver.has(replica)) return;
    const source = await merges.sourceOf(replica);
    if (source === undefined) return;
    await send({ type: 'merge', key: replica.meta.end, source }, clock.now() + COMMAND_MS);
    this.#handedOver.add(replica);
  }

  async #confirm({ meta }: KvReplica): Promise<void> {
    const { clock, merges } = this.#options;
    if ((await this.#probe(meta)) === 'lagging') return;
    await merges.confirm(meta, clock.now() + COMMAND_MS);
  }

  /** The worst state among all replicas. Rejects if a store does not respond. */
  async #probe(
    { id, epoch, replicas }: ShardMeta,
    tailSplit?: TailSplit,
  ): Promise<'lagging' | 'busy' | 'crowded' | 'ready'> {
    const probe = { shardId: id, tailSplit };
    const all = await Promise.all(replicas.map(({ storeId }) => this.#readiness(storeId, probe)));
    if (all.some(({ durableGeneration }) => durableGeneration < epoch.generation)) return 'lagging';
    if (all.some(({ isBusy }) => isBusy)) return 'busy';
    return all.some(({ isCrowded }) => isCrowded) ? 'crowded' : 'ready';
  }

  async #readiness(storeId: StoreId, probe: MergeProbe): Promise<MergeReadiness> {
    const { localStore, merges } = this.#options;
    if (storeId === localStore()?.storeId) return merges.handleProbe(probe);
    return await probeReplica(this.#options, storeId, probe);
  }
}
