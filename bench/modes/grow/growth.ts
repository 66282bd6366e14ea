// Measures a cluster as its data grows: throughput, maximum latency and resource usage at each
// size. The nodes have a small heap, so unbounded memory growth crashes them.

import { readShards } from '../../../test/harness/cluster-views.ts';
import { PlainNodes } from '../../../test/harness/plain-nodes.ts';
import {
  directoryBytes,
  type Metrics,
  readMetrics,
  slowestWriteMs,
} from '../../harness/node-figures.ts';
import { Progress } from '../../harness/progress.ts';
import { countOf, percentile } from '../../load/latencies.ts';
import type { LoadResult } from '../../load/load-plan.ts';
import { addKeys, runLoad } from '../../load/load-run.ts';
import { MEMBERS, type RunningSystem } from '../../systems/bench-system.ts';
import { startMembers } from '../../systems/matrixkv.ts';
import { WORKLOADS } from '../compare/workloads.ts';
import { MemoryWatch } from './memory-watch.ts';

const VALUE_BYTES = 4 * 1024;
const CLIENTS = 64;
const WARMUP_MS = 1_500;
/** The amount that one load generator writes. Progress is reported between portions. */
const PORTION_BYTES = 250e6;
export const HEAP_MEGABYTES = 512;
const MEASURED = ['put', 'get', 'scan'] as const;

export interface GrowthPlan {
  /** The data sizes at which the cluster is measured, in ascending order. */
  readonly sizes: readonly number[];
  /** The duration of each measurement, excluding the warm-up. */
  readonly seconds: number;
}

/** Per-node values are the maximum over all nodes. */
export interface GrowthStage {
  readonly dataBytes: number;
  readonly loadedBytesPerSecond: number;
  readonly putsPerSecond: number;
  readonly getsPerSecond: number;
  /** Each scan reads 100 keys. */
  readonly scansPerSecond: number;
  /** The maximum client latency since the previous stage. */
  readonly longestCallMs: number;
  /** Calls that timed out. Writes are then retried. */
  readonly failures: number;
  /** The message of one of the failures, or empty. */
  readonly failureSample: string;
  /** An upper bound on the latency of all disk writes on all nodes since the previous stage. */
  readonly slowestWriteMs: number;
  /** Excludes memory-mapped files. */
  readonly memoryBytes: number;
  /** The peak since the nodes started. */
  readonly memoryBytesMax: number;
  readonly diskBytes: number;
  readonly shards: number;
}

export async function measureGrowth(
  { sizes, seconds }: GrowthPlan,
  stop: AbortSignal,
): Promise<readonly GrowthStage[]> {
  const start = { heapMegabytes: HEAP_MEGABYTES };
  const nodes = await PlainNodes.prepare({ nodes: MEMBERS, start });
  const system = await startMembers(nodes);
  const portions = Math.ceil(Math.max(...sizes) / PORTION_BYTES) + sizes.length;
  const progress = new Progress(portions + sizes.length * MEASURED.length);
  const memory = new MemoryWatch(system.pids);
  const growth = new Growth({ nodes, system, memory, progress, seconds, stop });
  try {
    const stages: GrowthStage[] = [];
    for (const size of sizes) stages.push(await growth.growTo(size));
    return stages;
  } finally {
    memory.close();
    progress.close();
    await system.close();
  }
}

interface GrowthOptions {
  readonly nodes: PlainNodes;
  readonly system: RunningSystem;
  readonly memory: MemoryWatch;
  readonly progress: Progress;
  readonly seconds: number;
  readonly stop: AbortSignal;
}

class Growth {
  readonly #options: GrowthOptions;
  #keys = 0;
  #metrics: readonly Metrics[] = [];

  constructor(options: GrowthOptions) {
    this.#options = options;
  }

  async growTo(dataBytes: number): Promise<GrowthStage> {
    const { nodes, memory } = this.#options;
    const before = this.#metrics;
    const loads = await this.#load(dataBytes);
    const [put, get, scan] = [
      await this.#measure('put', dataBytes),
      await this.#measure('get', dataBytes),
      await this.#measure('scan', dataBytes),
    ];
    const calls = [...loads, put, get, scan];
    this.#metrics = await Promise.all(nodes.urls().map(readMetrics));
    const writes = this.#metrics.map((after, index) =>
      slowestWriteMs(before[index] ?? new Map(), after),
    );
    const disks = await Promise.all(
      nodes.urls().map((_, index) => directoryBytes(nodes.dataDirectory(index))),
    );
    return {
      dataBytes,
      loadedBytesPerSecond: VALUE_BYTES * rateOf(loads),
      putsPerSecond: rateOf([put]),
      getsPerSecond: rateOf([get]),
      scansPerSecond: rateOf([scan]),
      longestCallMs: Math.max(...calls.map(({ latencies }) => percentile(latencies, 1))),
      failures: calls.reduce((sum, { failures }) => sum + failures, 0),
      failureSample: calls.find(({ failures }) => failures > 0)?.failureSample ?? '',
      slowestWriteMs: Math.max(...writes),
      memoryBytes: await memory.look(),
      memoryBytesMax: memory.bytesMax,
      diskBytes: Math.max(...disks),
      shards: (await readShards(nodes.url(0))).length,
    };
  }

  async #load(dataBytes: number): Promise<readonly LoadResult[]> {
    const { system, progress, stop } = this.#options;
    const loads: LoadResult[] = [];
    while (this.#keys * VALUE_BYTES < dataBytes) {
      progress.step(`${dataBytes / 1e6} MB: writing data`);
      const bytes = Math.min(dataBytes, this.#keys * VALUE_BYTES + PORTION_BYTES);
      const keys = Math.ceil(bytes / VALUE_BYTES);
      const added = { firstKey: this.#keys, keys, valueBytes: VALUE_BYTES };
      loads.push(await addKeys(system, added, stop));
      this.#keys = keys;
    }
    return loads;
  }

  async #measure(workload: (typeof MEASURED)[number], dataBytes: number): Promise<LoadResult> {
    const { system, progress, seconds, stop } = this.#options;
    progress.step(`${dataBytes / 1e6} MB: ${workload}`);
    const space = { keys: this.#keys, valueBytes: VALUE_BYTES };
    const time = { clients: CLIENTS, warmupMs: WARMUP_MS, measureMs: seconds * 1_000 };
    return await runLoad(system, { ...WORKLOADS[workload], ...space, ...time }, stop);
  }
}

function rateOf(results: readonly LoadResult[]): number {
  const operations = results.reduce((sum, { latencies }) => sum + countOf(latencies), 0);
  return operations / results.reduce((sum, { seconds }) => sum + seconds, 0);
}
