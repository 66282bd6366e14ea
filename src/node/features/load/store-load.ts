// The load of the shards that this store leads (ADR 0061). It reports the load, and splits a shard
// that saturates the store, so that Prophet can move a part of it elsewhere.

import { EMPTY, rangeContains } from '../../../lib/kernel/bytes.ts';
import { type Clock, every, type Timer } from '../../../lib/kernel/clock.ts';
import {
  costOf,
  LOAD_REPORTS_MAX,
  LOAD_WINDOW_MS,
  NO_LOAD,
} from '../../../lib/kernel/cluster/shard-load.ts';
import type { ShardId } from '../../../lib/kernel/ids.ts';
import { isReserved } from '../../../lib/kernel/native-range.ts';
import type { Observer } from '../../../lib/kernel/observer.ts';
import type { Random } from '../../../lib/kernel/random.ts';
import type { ShardMeta } from '../../core/shard/model/shard-meta.ts';
import { SPLIT_PARTS_MAX } from '../../core/shard/split.ts';
import type { LocalStore } from '../../core/store/local-store.ts';
import type { LoadReport, SplitAdvice } from '../../prophet/protocol.ts';
import { type CpuState, type CpuTimes, cpuStateBetween } from './cpu-state.ts';
import { LoadMeter, type Measured } from './load-meter.ts';
import { chooseSplitKeys, explainNoKeys, findHotKey, type KeySpan } from './split-keys.ts';

export interface StoreLoadOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  readonly localStore: () => Pick<LocalStore, 'shard'> | undefined;
  readonly cpuTimes: () => CpuTimes;
  /** The requests per second from which a shard can be hot. With 0, none is. */
  readonly splitLoad: number;
  readonly windowMs?: number | undefined;
  readonly split: (shardId: ShardId, keys: readonly Uint8Array[], reason: string) => void;
}

interface Led extends Measured {
  readonly meta: ShardMeta;
  readonly cost: number;
}

/** A shard that was hot in the last window. */
interface Hot extends Pick<Measured, 'generation'> {
  /** Undefined if that window was its first hot one, which has no samples. */
  readonly samples: readonly KeySpan[] | undefined;
  readonly findings: Findings;
}

type ReportedCpu = Pick<CpuState, 'hasIdleCpu' | 'isCpuBound'>;

type Findings = Pick<LoadReport, 'isUnsplittable' | 'splitObstacle' | 'hotKey'>;

const NO_FINDINGS: Findings = { isUnsplittable: false, splitObstacle: '', hotKey: EMPTY };
const NO_ADVICE: SplitAdvice = { splitParts: 0, splitObstacle: '' };
/** The saturated windows before a split. By then, other stores have measured their idle time. */
const SATURATED_WINDOWS_MIN = 3;
/** A shard is hot above this share of its store's load, because it is too coarse to balance. */
const HOT_SHARE = 1 / 4;
/** An unsplittable shard limits its store only if it causes most of the load. */
const DOMINANT_SHARE = 1 / 2;

export class StoreLoad {
  readonly meter: LoadMeter;
  readonly #options: StoreLoadOptions;
  #rates = new Map<ShardId, number>();
  #reports: readonly LoadReport[] = [];
  #hot = new Map<ShardId, Hot>();
  #advice = NO_ADVICE;
  #saturatedWindows = 0;
  #cpu: ReportedCpu = { hasIdleCpu: false, isCpuBound: false };
  #timer: Timer | undefined;

  constructor(options: StoreLoadOptions) {
    this.#options = options;
    this.meter = new LoadMeter(options.clock, options.random);
  }

  start(): void {
    const { clock, cpuTimes, windowMs = LOAD_WINDOW_MS } = this.#options;
    let last = { at: clock.now(), times: cpuTimes() };
    this.#timer ??= every(clock, windowMs, () => {
      const before = last;
      last = { at: clock.now(), times: cpuTimes() };
      this.#endWindow(cpuStateBetween(before.times, last.times, last.at - before.at));
    });
  }

  close(): void {
    this.#timer?.cancel();
  }

  takeAdvice(advice: SplitAdvice): void {
    this.#advice = advice;
  }

  /** For the heartbeat: the busiest shards of the last window, and whether more would fit. */
  report(): { readonly loads: readonly LoadReport[] } & ReportedCpu {
    return { loads: this.#reports, ...this.#cpu };
  }

  /** The requests per second of the last window, or 0 if this store did not lead the shard. */
  rateOf(shardId: ShardId): number {
    return this.#rates.get(shardId) ?? 0;
  }

  #endWindow(cpu: CpuState): void {
    const { splitLoad } = this.#options;
    this.#saturatedWindows = cpu.isSaturated ? this.#saturatedWindows + 1 : 0;
    this.#cpu = { hasIdleCpu: cpu.hasIdleCpu, isCpuBound: cpu.isCpuBound };
    const led = this.meter.endWindow().flatMap((measured) => this.#ifLed(measured));
    led.sort((a, b) => b.cost - a.cost);
    const total = led.reduce((sum, { cost }) => sum + cost, 0);
    const isBusy = (cpu.isBusy || cpu.isSaturated) && splitLoad > 0;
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
      ...(this.#hot.get(shardId)?.findings ?? NO_FINDINGS),
    }));
    this.#publish();
  }

  #ifLed(measured: Measured): Led[] {
    const shard = this.#options.localStore()?.shard(measured.shardId);
    if (shard?.isLeader !== true || shard.meta.epoch.generation !== measured.generation) return [];
    return [{ ...measured, meta: shard.meta, cost: costOf(measured, 'leader') }];
  }

  /** Splits a shard from its third hot window on, so that a short burst causes no split. */
  #relieve(shard: Led, share: number): Hot {
    const { shardId, generation, meta } = shard;
    this.meter.sample(shard);
    const before = this.#hot.get(shardId);
    const first: Hot = { generation, samples: undefined, findings: NO_FINDINGS };
    if (before?.generation !== generation) return first;
    const samples = shard.samples.filter((span) => rangeContains(meta, span.first));
    if (before.samples === undefined) return { ...first, samples };
    const kept = (splitObstacle: string, isUnsplittable = false): Hot => {
      const key = findHotKey(samples) ?? EMPTY;
      const hotKey = isReserved(key) ? EMPTY : key;
      return { generation, samples, findings: { isUnsplittable, splitObstacle, hotKey } };
    };
    const { splitParts, splitObstacle } = this.#advice;
    const windows = { earlier: before.samples, later: samples };
    const keys = chooseSplitKeys(windows, Math.min(Math.max(2, splitParts), SPLIT_PARTS_MAX));
    if (keys.length === 0) return kept(explainNoKeys(windows), share > DOMINANT_SHARE);
    if (splitParts === 0) return kept(splitObstacle);
    if (this.#saturatedWindows < SATURATED_WINDOWS_MIN) return kept('not-saturated');
    // Wait for new advice from Prophet, because one split may be enough.
    this.#advice = NO_ADVICE;
    const rate = Math.round(shard.reads + shard.writes);
    this.#options.split(shardId, keys, `Its ${rate} requests per second saturated its node`);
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
