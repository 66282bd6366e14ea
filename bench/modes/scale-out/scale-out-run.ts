// Measures the CPU time per request at the busiest node, in clusters of several sizes. On one
// machine more nodes get no more cores, so their throughput would show nothing. The clusters take
// turns in short slices, so that a change in the machine's speed affects all of them alike.

import { Progress } from '../../harness/progress.ts';
import { countOf } from '../../load/latencies.ts';
import type { LoadPlan } from '../../load/load-plan.ts';
import { fillKeys, type LoadRun, runLoad } from '../../load/load-run.ts';
import { WORKLOADS } from '../compare/workloads.ts';
import { EvenCluster } from './even-cluster.ts';

export interface ScaleOutPlan {
  /** The numbers of nodes, in ascending order. */
  readonly sizes: readonly number[];
  readonly keys: number;
  readonly rounds: number;
  /** The length of a slice, excluding its warm-up. */
  readonly seconds: number;
}

export interface Slice {
  readonly workload: Workload;
  readonly round: number;
  readonly nodes: number;
  /** The CPU time of the busiest node, divided by the requests of the whole cluster. */
  readonly busiestMicroseconds: number;
  /** The same for the sum of all nodes. */
  readonly totalMicroseconds: number;
  readonly failures: number;
}

const MEASURED = ['get', 'put'] as const;
type Workload = (typeof MEASURED)[number];

const VALUE_BYTES = 128;
const CLIENTS_PER_NODE = 128;
/** In slices. Each node has its own JIT compiler, which needs the same work to become warm. */
const FIRST_LOAD_PER_NODE = 1;
/** In slices. Each slice has a new load generator. */
const WARMUP = 0.5;

export async function measureScaleOut(
  plan: ScaleOutPlan,
  stop: AbortSignal,
): Promise<readonly Slice[]> {
  const { sizes, keys, rounds } = plan;
  const progress = new Progress(sizes.length * (1 + MEASURED.length * rounds));
  await using undo = new AsyncDisposableStack();
  undo.defer(() => progress.close());
  const load = (cluster: EvenCluster, workload: Workload, slices: number): Promise<LoadRun> =>
    cluster.run((system) =>
      runLoad(system, loadOf(plan, { nodes: cluster.size, workload, slices }), stop),
    );

  const clusters: EvenCluster[] = [];
  for (const size of sizes) {
    progress.step(`starting and warming up ${size} nodes`);
    const cluster = undo.use(await EvenCluster.start(size, keys));
    await cluster.run((system) => fillKeys(system, { keys, valueBytes: VALUE_BYTES }, stop));
    for (const workload of MEASURED) await load(cluster, workload, FIRST_LOAD_PER_NODE * size);
    clusters.push(cluster);
  }

  const slices: Slice[] = [];
  for (const workload of MEASURED) {
    for (let round = 1; round <= rounds; round += 1) {
      for (const cluster of round % 2 === 1 ? clusters : clusters.toReversed()) {
        progress.step(`${workload}, round ${round} of ${rounds}, ${cluster.size} nodes`);
        const costs = costsOf(await load(cluster, workload, 1));
        slices.push({ workload, round, nodes: cluster.size, ...costs });
      }
    }
  }
  return slices;
}

function loadOf(
  { keys, seconds }: ScaleOutPlan,
  { nodes, workload, slices }: Pick<Slice, 'nodes' | 'workload'> & { readonly slices: number },
): Omit<LoadPlan, 'endpoints'> {
  const time = { warmupMs: WARMUP * seconds * 1000, measureMs: slices * seconds * 1000 };
  const clients = CLIENTS_PER_NODE * nodes;
  return { ...WORKLOADS[workload], ...time, keys, valueBytes: VALUE_BYTES, clients };
}

function costsOf(run: LoadRun): Omit<Slice, 'workload' | 'round' | 'nodes'> {
  const { members, latencies, failures } = run;
  const perRequest = (seconds: number): number => (seconds * 1e6) / countOf(latencies);
  return {
    busiestMicroseconds: perRequest(members.busiestCpuSeconds),
    totalMicroseconds: perRequest(members.cpuSeconds),
    failures,
  };
}
