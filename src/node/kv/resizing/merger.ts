// Merges the empty shards that this store leads into their right neighbours (ADR 0053). The next
// step always follows from replicated state, so any leader can take it, and can repeat it.

import { EMPTY, equalBytes } from '../../../kernel/bytes.ts';
import { every, type Timer } from '../../../kernel/clock.ts';
import { MERGE_VERSION } from '../../../kernel/cluster/cluster-version.ts';
import { MatrixError } from '../../../kernel/errors.ts';
import type { ShardId, StoreId } from '../../../kernel/ids.ts';
import type { Observer } from '../../../kernel/observer.ts';
import type { ProphetService } from '../../prophet-client/prophet-calls.ts';
import type { ShardMeta } from '../../shard/model/shard-meta.ts';
import {
  PROBE_TIMEOUT_MS,
  type ProbeOptions,
  probeReplica,
} from '../../stale-replicas/replica-probe.ts';
import type { StaleReplicas } from '../../stale-replicas/stale-replicas.ts';
import type { LocalStore } from '../../store/local-store.ts';
import type { KvReplica } from '../kv-shards.ts';
import type { MergeCommand } from '../state/resizing/maintenance-commands.ts';
import { EmptyShards, type EmptyShardsOptions } from './empty-shards.ts';
import type { LocalMerges, MergeReadiness } from './local-merges.ts';

export interface MergerOptions extends ProbeOptions, EmptyShardsOptions {
  readonly observer: Observer;
  readonly localStore: () => LocalStore | undefined;
  readonly merges: LocalMerges;
  readonly prophet: Pick<ProphetService, 'routes' | 'cluster'>;
  readonly stale: Pick<StaleReplicas, 'suspect'>;
  /** Delivers the command to the leader of the shard that holds its key. */
  readonly send: (command: Omit<MergeCommand, 'generation'>, deadline: number) => Promise<unknown>;
  readonly onFatal: (error: unknown) => void;
}

const CHECK_MS = 1000;
const COMMAND_MS = 5000;
/** Bounds the probes of one check while a store is down and thousands of shards are empty. */
const FAILURES_MAX = 16;

export class Merger {
  readonly #options: MergerOptions;
  readonly #empty: EmptyShards;
  /** The shards with a step in progress. */
  readonly #running = new Set<ShardId>();
  /** The shards that were due at the start of the current round and were not tried yet. */
  #queue: KvReplica[] = [];
  #isMerging = false;
  #committedVersion = 0;
  #timer: Timer | undefined;

  constructor(options: MergerOptions) {
    this.#options = options;
    this.#empty = new EmptyShards(options);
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
      const isDue = this.#empty.isDue(replica);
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

  /** One at a time, because the range of a frozen shard is unavailable. */
  async #mergeQueued(): Promise<void> {
    this.#isMerging = true;
    for (let failures = 0; failures < FAILURES_MAX; ) {
      const replica = this.#queue.shift();
      if (replica === undefined) break;
      if (!replica.isLeader || !this.#empty.isDue(replica)) continue;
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
    const { clock, observer, prophet, merges } = this.#options;
    const { meta } = replica;
    const { lastVersion } = replica.machine.counters;
    if (!(await this.#isEnabled())) return;
    const next = { start: meta.end, end: EMPTY, limit: 1 };
    const target = (await prophet.routes(next, clock.now() + PROBE_TIMEOUT_MS)).routes[0]?.shard;
    if (target === undefined || !equalBytes(target.start, meta.end)) return;
    const probed = await Promise.all([this.#probe(meta), this.#probe(target)]);
    if (probed.includes('lagging') || probed.includes('busy')) return;
    await merges.freeze(meta, lastVersion, clock.now() + COMMAND_MS);
    if (!replica.isFrozen) {
      this.#empty.postpone(replica);
      return;
    }
    observer.log.info({ shard: meta.id, target: target.id }, 'Merging an empty shard');
    observer.metrics.count('matrixkv_shard_merges_total');
    await this.#handOver(replica);
  }

  /** Stores learn a version before Prophet commits it, and only then can it delete a shard. */
  async #isEnabled(): Promise<boolean> {
    if (this.#committedVersion >= MERGE_VERSION) return true;
    const { clock, prophet } = this.#options;
    const { clusterVersion } = await prophet.cluster({}, clock.now() + PROBE_TIMEOUT_MS);
    this.#committedVersion = clusterVersion;
    return clusterVersion >= MERGE_VERSION;
  }

  async #handOver({ meta }: KvReplica): Promise<void> {
    const { clock, merges, send } = this.#options;
    const source = merges.sourceOf(meta.id);
    if (source === undefined) return;
    await send({ type: 'merge', key: meta.end, source }, clock.now() + COMMAND_MS);
  }

  async #confirm({ meta }: KvReplica): Promise<void> {
    const { clock, merges } = this.#options;
    if ((await this.#probe(meta)) === 'lagging') return;
    await merges.confirm(meta, clock.now() + COMMAND_MS);
  }

  /** The worst state among all replicas. Rejects if a store does not respond. */
  async #probe({ id, epoch, replicas }: ShardMeta): Promise<'lagging' | 'busy' | 'ready'> {
    const all = await Promise.all(replicas.map(({ storeId }) => this.#readiness(storeId, id)));
    if (all.some(({ durableGeneration }) => durableGeneration < epoch.generation)) return 'lagging';
    return all.some(({ isBusy }) => isBusy) ? 'busy' : 'ready';
  }

  async #readiness(storeId: StoreId, shardId: ShardId): Promise<MergeReadiness> {
    const { localStore, merges } = this.#options;
    if (storeId === localStore()?.storeId) return merges.readiness(shardId);
    return await probeReplica(this.#options, storeId, { shardId });
  }
}
