// The load of the shards that this store leads (ADR 0061). It reports the load, and splits a shard
// that keeps the store busier than others, so that Prophet can move a part of it elsewhere.

import { rangeContains } from '../../../lib/kernel/bytes.ts';
import { type Clock, every, type Timer } from '../../../lib/kernel/clock.ts';
import {
  costOf,
  LOAD_REPORTS_MAX,
  LOAD_WINDOW_MS,
  NO_LOAD,
} from '../../../lib/kernel/cluster/shard-load.ts';
import type { ShardId } from '../../../lib/kernel/ids.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import type { Random } from '../../../lib/kernel/random.ts';
import type { ShardMeta } from '../../core/shard/model/shard-meta.ts';
import { SPLIT_PARTS_MAX } from '../../core/shard/split.ts';
import type { LocalStore } from '../../core/store/local-store.ts';
import type { LoadReport } from '../../prophet/protocol.ts';
import { LoadMeter, type Measured } from './load-meter.ts';
import { chooseSplitKeys, type KeySpan } from './split-keys.ts';

export interface StoreLoadOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  readonly localStore: () => Pick<LocalStore, 'shard'> | undefined;
  /** The total time for which the event loop has not been idle. */
  readonly busyMs: () => number;
  /** The requests per second from which a shard can be hot. With 0, none is. */
  readonly splitLoad: number;
  readonly windowMs?: number | undefined;
  readonly split: (shardId: ShardId, keys: readonly Uint8Array[]) => void;
}

interface Led extends Measured {
  readonly meta: ShardMeta;
  readonly cost: number;
}

/** A shard that was hot in the last window. */
interface Hot extends Pick<Measured, 'generation'> {
  /** Undefined if that window was its first hot one, which has no samples. */
  readonly samples: readonly KeySpan[] | undefined;
  readonly isUnsplittable: boolean;
}

/** A store that is idle more than half of the time needs no relief. */
const BUSY_SHARE = 0.5;
/** A shard with more of its store's load is too coarse to balance. */
const HOT_SHARE = 1 / 4;
/** An unsplittable shard limits its store only if it causes most of the load. */
const DOMINANT_SHARE = 1 / 2;

export class StoreLoad {
  readonly meter: LoadMeter;
  readonly #options: StoreLoadOptions;
  #rates = new Map<ShardId, number>();
  #reports: readonly LoadReport[] = [];
  #hot = new Map<ShardId, Hot>();
  #splitParts = 0;
  #last = { at: 0, busyMs: 0 };
  #timer: Timer | undefined;

  constructor(options: StoreLoadOptions) {
    this.#options = options;
    this.meter = new LoadMeter(options.clock, options.random);
  }

  start(): void {
    const { clock, busyMs, windowMs = LOAD_WINDOW_MS } = this.#options;
    this.#last = { at: clock.now(), busyMs: busyMs() };
    this.#timer ??= every(clock, windowMs, () => this.#endWindow());
  }

  close(): void {
    this.#timer?.cancel();
  }

  /** Takes Prophet's request to split the busiest shard. With 0 parts, no split would help. */
  requestSplit(splitParts: number): void {
    this.#splitParts = Math.min(splitParts, SPLIT_PARTS_MAX);
  }

  /** The busiest shards of the last window. */
  reports(): readonly LoadReport[] {
    return this.#reports;
  }

  /** The requests per second of the last window, or 0 if this store did not lead the shard. */
  rateOf(shardId: ShardId): number {
    return this.#rates.get(shardId) ?? 0;
  }

  #endWindow(): void {
    const { splitLoad } = this.#options;
    const led = this.meter.endWindow().flatMap((measured) => this.#ifLed(measured));
    led.sort((a, b) => b.cost - a.cost);
    const total = led.reduce((sum, { cost }) => sum + cost, 0);
    const isBusy = this.#takeBusyShare() >= BUSY_SHARE && splitLoad > 0;
    const hot = led.filter(
      ({ reads, writes, cost }) =>
        isBusy && reads + writes >= splitLoad && cost > HOT_SHARE * total,
    );
    this.#hot = new Map(hot.map((one) => [one.shardId, this.#relieve(one, one.cost / total)]));
    this.#rates = new Map(led.map(({ shardId, reads, writes }) => [shardId, reads + writes]));
    this.#reports = led.slice(0, LOAD_REPORTS_MAX).map(({ shardId, reads, writes }) => ({
      shardId,
      reads: Math.round(reads),
      writes: Math.round(writes),
      isUnsplittable: this.#hot.get(shardId)?.isUnsplittable === true,
    }));
    this.#publish();
  }

  #ifLed(measured: Measured): Led[] {
    const shard = this.#options.localStore()?.shard(measured.shardId);
    if (shard?.isLeader !== true || shard.meta.epoch.generation !== measured.generation) return [];
    return [{ ...measured, meta: shard.meta, cost: costOf(measured, 'leader') }];
  }

  #takeBusyShare(): number {
    const before = this.#last;
    this.#last = { at: this.#options.clock.now(), busyMs: this.#options.busyMs() };
    return (this.#last.busyMs - before.busyMs) / (this.#last.at - before.at);
  }

  /** Splits from the third hot window on, so that a burst does not. */
  #relieve(shard: Led, share: number): Hot {
    const { shardId, generation, meta } = shard;
    this.meter.sample(shard);
    const before = this.#hot.get(shardId);
    const first: Hot = { generation, samples: undefined, isUnsplittable: false };
    if (before?.generation !== generation) return first;
    const samples = shard.samples.filter((span) => rangeContains(meta, span.first));
    if (before.samples === undefined) return { ...first, samples };
    const parts = Math.max(2, this.#splitParts);
    const keys = chooseSplitKeys({ earlier: before.samples, later: samples }, parts);
    if (keys.length === 0) return { generation, samples, isUnsplittable: share > DOMINANT_SHARE };
    if (this.#splitParts === 0) return { ...first, samples };
    // One split may be enough.
    this.#splitParts = 0;
    this.#options.split(shardId, keys);
    return first;
  }

  #publish(): void {
    const { metrics } = this.#options.observer;
    const { reads, writes } = this.#reports[0] ?? NO_LOAD;
    const unsplittable = this.#reports.filter(({ isUnsplittable }) => isUnsplittable);
    metrics.gauge('matrixkv_store_hottest_shard_requests', reads, { kind: 'read' });
    metrics.gauge('matrixkv_store_hottest_shard_requests', writes, { kind: 'write' });
    metrics.gauge('matrixkv_store_unsplittable_hot_shards', unsplittable.length);
  }
}
