// Shows how a saturated cluster adapts to added nodes, and to the end of its load. Each node has a
// CPU quota, so that the machine has room for more. A quota also delays every hop, so the rates do
// not predict those of real machines (see ../scale-out).

import { availableParallelism } from 'node:os';
import { readShards } from '../../../test/harness/cluster-views.ts';
import { PlainNodes } from '../../../test/harness/plain-nodes.ts';
import { pause } from '../../../test/harness/until.ts';
import { Progress } from '../../harness/progress.ts';
import type { LoadPlan } from '../../load/load-plan.ts';
import { fillKeys, runLoad } from '../../load/load-run.ts';
import { MEMBERS } from '../../systems/bench-system.ts';
import { startMembers } from '../../systems/matrixkv.ts';
import { formatNumber } from '../compare/summary.ts';
import { CpuQuota } from './cpu-quota.ts';
import { medianRate, sampleRates } from './rate-samples.ts';

export interface AdaptationPlan {
  readonly keys: number;
  /** Each phase takes a multiple of this. */
  readonly seconds: number;
}

interface Growth {
  readonly perSecondBefore: number;
  readonly perSecondAfter: number;
  /** From the start of the new nodes until the throughput has reached 90 % of its final value. */
  readonly seconds: number;
}

export interface Adaptation extends Growth {
  readonly coresPerNode: number;
  readonly failures: number;
  readonly shardsUnderLoad: number;
  readonly shardsAfterLoad: number;
}

const NODES = 2 * MEMBERS;
/** The rest of the machine is for the load generator and the kernel. */
const MACHINE_SHARE = 0.75;
const VALUE_BYTES = 128;
const CLIENTS = 128 * NODES;
const NODE_SETUP = {
  flags: ['--merge-after=30s', '--log-level=warn'],
  // V8's four threads would take the quota for a second in each full GC, and cause elections.
  start: { environment: { NODE_OPTIONS: '--v8-pool-size=1' } },
};
const POLL_MS = 5000;
const PHASES = { compile: 3, settle: 3, before: 2, adapt: 18, merge: 15 };

export async function measureAdaptation(
  { keys, seconds }: AdaptationPlan,
  stop: AbortSignal,
): Promise<Adaptation> {
  const coresPerNode = (MACHINE_SHARE * availableParallelism()) / NODES;
  const msOf = (phase: keyof typeof PHASES): number => PHASES[phase] * seconds * 1000;
  const progress = new Progress(3);
  await using quota = new CpuQuota(coresPerNode);
  const nodes = await PlainNodes.prepare({ nodes: NODES, ...NODE_SETUP });
  const system = await startMembers(nodes);
  try {
    progress.step('loading three nodes');
    await fillKeys(system, { keys, valueBytes: VALUE_BYTES }, stop);
    // Within the quota, the JIT compiler would need minutes.
    await runLoad(system, loadOf(keys, msOf('compile')), stop);
    await quota.limit(system.pids);
    await runLoad(system, loadOf(keys, msOf('settle')), stop);

    progress.step('adding three nodes');
    const load = runLoad(system, loadOf(keys, msOf('before') + msOf('adapt')), stop);
    const adding = addNodes(nodes, { quota, afterMs: msOf('before'), load });
    const [{ failures }, growth] = await Promise.all([load, adding]);
    const shardsUnderLoad = (await readShards(nodes.url(0))).length;

    progress.step('waiting for merges');
    const shardsAfterLoad = await untilMerged(nodes.url(0), msOf('merge'), stop);
    return { ...growth, coresPerNode, failures, shardsUnderLoad, shardsAfterLoad };
  } finally {
    progress.close();
    await system.close();
  }
}

export function formatAdaptation(adaptation: Adaptation): string {
  const { coresPerNode, perSecondBefore, perSecondAfter, seconds, failures } = adaptation;
  const [before, after] = [perSecondBefore, perSecondAfter].map(formatNumber);
  return [
    `Each node has ${formatNumber(coresPerNode)} cores, and half of the requests are puts.`,
    `Three more nodes raised ${before} to ${after} requests per second, 90 % of it within ${seconds} s. ${failures} requests failed.`,
    `After the load, ${adaptation.shardsUnderLoad} shards merged into ${adaptation.shardsAfterLoad}.\n`,
  ].join('\n');
}

function loadOf(keys: number, measureMs: number): Omit<LoadPlan, 'endpoints'> {
  const workload = { operation: 'point', getShare: 0.5, isZipfian: false, size: 1 } as const;
  return { ...workload, keys, valueBytes: VALUE_BYTES, clients: CLIENTS, warmupMs: 0, measureMs };
}

interface Addition {
  readonly quota: CpuQuota;
  readonly afterMs: number;
  /** Settles when the load ends. */
  readonly load: Promise<unknown>;
}

async function addNodes(nodes: PlainNodes, { quota, afterMs, load }: Addition): Promise<Growth> {
  const before = await sampleRates(nodes.url(0), pause(afterMs));
  const addedAtMs = performance.now();
  const added = Array.from({ length: NODES - MEMBERS }, (_, index) => MEMBERS + index);
  const started = await Promise.all(added.map((index) => nodes.start(index)));
  await nodes.untilReady(added, 60_000);
  await quota.limit(started.map(({ pid }) => pid));
  const after = await sampleRates(nodes.url(0), load);
  const perSecondAfter = medianRate(after.slice(-Math.ceil(after.length / 4)));
  const reached = after.find(({ perSecond }) => perSecond >= 0.9 * perSecondAfter);
  const seconds = Math.round(((reached?.endMs ?? Number.NaN) - addedAtMs) / 1000);
  return { perSecondBefore: medianRate(before), perSecondAfter, seconds };
}

/** Returns the number of shards, as soon as it is one or when the time is over. */
async function untilMerged(url: string, withinMs: number, stop: AbortSignal): Promise<number> {
  for (const endMs = performance.now() + withinMs; ; await pause(POLL_MS)) {
    const { length } = await readShards(url);
    if (length === 1 || performance.now() >= endMs) return length;
    stop.throwIfAborted();
  }
}
