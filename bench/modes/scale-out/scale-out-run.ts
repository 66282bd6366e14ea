// Measures the throughput of clusters of several sizes whose nodes all have the same CPU quota, and
// how a cluster follows new nodes and the end of its load.

import { availableParallelism } from 'node:os';
import { readShards } from '../../../test/harness/cluster-views.ts';
import { PlainNodes } from '../../../test/harness/plain-nodes.ts';
import { pause } from '../../../test/harness/until.ts';
import { Progress } from '../../harness/progress.ts';
import { countOf } from '../../load/latencies.ts';
import type { LoadPlan } from '../../load/load-plan.ts';
import { fillKeys, runLoad } from '../../load/load-run.ts';
import { MEMBERS, type RunningSystem } from '../../systems/bench-system.ts';
import type { BuiltEtcd } from '../../systems/etcd.ts';
import { startMembers } from '../../systems/matrixkv.ts';
import { CpuQuota } from './cpu-quota.ts';
import { medianRate, sampleRates } from './rate-samples.ts';

export interface ScaleOutPlan {
  readonly sizes: readonly number[];
  readonly keys: number;
  /** The length of one measurement. The other phases are multiples of it. */
  readonly seconds: number;
}

export interface Rate {
  readonly system: string;
  readonly nodes: number;
  readonly workload: string;
  readonly isZipfian: boolean;
  readonly perSecond: number;
  readonly failures: number;
}

interface Growth {
  readonly perSecondBefore: number;
  readonly perSecondAfter: number;
  /** From the start of the new nodes until the throughput has reached 90 % of its final value. */
  readonly seconds: number;
}

export interface Adaptation extends Growth {
  readonly failures: number;
  readonly shardsUnderLoad: number;
  readonly shardsAfterLoad: number;
}

export interface ScaleOut {
  readonly coresPerNode: number;
  readonly rates: readonly Rate[];
  readonly adaptation: Adaptation;
}

interface Run extends ScaleOutPlan {
  readonly cores: number;
  readonly phases: typeof PHASES;
  readonly progress: Progress;
  readonly stop: AbortSignal;
}

/** YCSB's workloads by their share of reads. */
export const READ_SHARES = { A: 0.5, B: 0.95, C: 1 };
const ETCD_SIZES = [3, 5];
/** The rest of the machine is for the load generator and the kernel. */
const MACHINE_SHARE = 0.75;
const VALUE_BYTES = 128;
const CLIENTS_PER_NODE = 128;
const NODE_SETUP = {
  flags: ['--merge-after=30s', '--log-level=warn'],
  // V8's four threads would take the quota for a second in each full GC, and cause elections.
  start: { environment: { NODE_OPTIONS: '--v8-pool-size=1' } },
};
const POLL_MS = 5000;
/** In multiples of `seconds`. The nodes share the machine while they compile. */
const PHASES = { compilePerNode: 1.5, settle: 3, adapt: 18, merge: 15 };
/** etcd neither compiles nor rebalances. */
const ETCD_PHASES = { ...PHASES, compilePerNode: 0.1, settle: 0.2 };

export async function measureScaleOut(
  plan: ScaleOutPlan,
  { etcd, stop }: { readonly etcd: BuiltEtcd | undefined; readonly stop: AbortSignal },
): Promise<ScaleOut> {
  const cores = (MACHINE_SHARE * availableParallelism()) / Math.max(...plan.sizes, 2 * MEMBERS);
  const systems = [
    { system: 'MatrixKV', sizes: plan.sizes, phases: PHASES, start: startNodes },
    ...(etcd === undefined
      ? []
      : [{ system: etcd.name, sizes: ETCD_SIZES, phases: ETCD_PHASES, start: etcd.start }]),
  ];
  const clusters = systems.flatMap(({ sizes, ...one }) =>
    sizes.map((nodes) => ({ ...one, nodes })),
  );
  const progress = new Progress(clusters.length + 1);
  const run = { ...plan, cores, phases: PHASES, progress, stop };
  try {
    const rates: Rate[] = [];
    for (const { system, nodes, phases, start } of clusters) {
      progress.step(`${system} with ${nodes} nodes`);
      const own = { ...run, phases };
      const measured = await withQuota(await start(nodes), own, (one) => measureRates(one, own));
      rates.push(...measured.map((rate) => ({ system, nodes, ...rate })));
    }
    progress.step('adding three nodes, and ending the load');
    const nodes = await PlainNodes.prepare({ nodes: 2 * MEMBERS, ...NODE_SETUP });
    const adaptation = await withQuota(await startMembers(nodes), run, (system, quota) =>
      measureAdaptation({ system, nodes, quota }, run),
    );
    return { coresPerNode: cores, rates, adaptation };
  } finally {
    progress.close();
  }
}

async function startNodes(count: number): Promise<RunningSystem> {
  return await startMembers(await PlainNodes.prepare({ nodes: count, ...NODE_SETUP }), count);
}

/** The quota begins after a first load, because the JIT compiler would need minutes within it. */
async function withQuota<Result>(
  system: RunningSystem,
  run: Run,
  measure: (system: RunningSystem, quota: CpuQuota) => Promise<Result>,
): Promise<Result> {
  await using quota = new CpuQuota(run.cores);
  try {
    await fillKeys(system, { keys: run.keys, valueBytes: VALUE_BYTES }, run.stop);
    const measured = run.phases.compilePerNode * system.pids.length;
    await runLoad(system, loadOf(system, run, { measured }), run.stop);
    await quota.limit(system.pids);
    await runLoad(system, loadOf(system, run, { measured: run.phases.settle }), run.stop);
    return await measure(system, quota);
  } finally {
    await system.close();
  }
}

function loadOf(
  { pids }: RunningSystem,
  { keys, seconds }: Run,
  { warmup = 0, measured = 1, getShare = READ_SHARES.A, isZipfian = false },
): Omit<LoadPlan, 'endpoints'> {
  const time = { warmupMs: warmup * seconds * 1000, measureMs: measured * seconds * 1000 };
  const workload = { operation: 'point', getShare, isZipfian, size: 1 } as const;
  const clients = CLIENTS_PER_NODE * pids.length;
  return { ...workload, ...time, keys, valueBytes: VALUE_BYTES, clients };
}

async function measureRates(
  system: RunningSystem,
  run: Run,
): Promise<readonly Omit<Rate, 'system' | 'nodes'>[]> {
  const rates: Omit<Rate, 'system' | 'nodes'>[] = [];
  for (const isZipfian of [false, true]) {
    for (const [workload, getShare] of Object.entries(READ_SHARES)) {
      const load = loadOf(system, run, { warmup: run.phases.settle, getShare, isZipfian });
      const { latencies, seconds, failures } = await runLoad(system, load, run.stop);
      rates.push({ workload, isZipfian, perSecond: countOf(latencies) / seconds, failures });
    }
  }
  return rates;
}

async function measureAdaptation(
  cluster: { readonly system: RunningSystem; readonly nodes: PlainNodes; readonly quota: CpuQuota },
  run: Run,
): Promise<Adaptation> {
  const { system, nodes, quota } = cluster;
  const url = nodes.url(0);
  const plan = loadOf(system, run, { measured: 2 + PHASES.adapt });
  const load = runLoad(system, { ...plan, clients: 2 * plan.clients }, run.stop);
  const addNodes = async (): Promise<Growth> => {
    const before = await sampleRates(url, pause(2 * run.seconds * 1000));
    const addedAtMs = performance.now();
    const added = Array.from({ length: MEMBERS }, (_, index) => MEMBERS + index);
    const started = await Promise.all(added.map((index) => nodes.start(index)));
    await nodes.untilReady(added, 60_000);
    await quota.limit(started.map(({ pid }) => pid));
    const after = await sampleRates(url, load);
    const perSecondAfter = medianRate(after.slice(-Math.ceil(after.length / 4)));
    const reached = after.find(({ perSecond }) => perSecond >= 0.9 * perSecondAfter);
    const seconds = Math.round(((reached?.endMs ?? Number.NaN) - addedAtMs) / 1000);
    return { perSecondBefore: medianRate(before), perSecondAfter, seconds };
  };
  const [{ failures }, growth] = await Promise.all([load, addNodes()]);
  const shardsUnderLoad = (await readShards(url)).length;
  const endMs = performance.now() + PHASES.merge * run.seconds * 1000;
  let shardsAfterLoad = shardsUnderLoad;
  while (shardsAfterLoad > 1 && performance.now() < endMs && !run.stop.aborted) {
    await pause(POLL_MS);
    shardsAfterLoad = (await readShards(url)).length;
  }
  return { ...growth, failures, shardsUnderLoad, shardsAfterLoad };
}
