// Docker shares the cores equally among kind's Nodes, whatever their pods request. Two data pods on
// one Node would get half as much as the others, and stall for longer than an election timeout.

import { quantityOf } from '../../src/operator/cluster/quantity.ts';
import { run } from './command.ts';
import { look, type Pod } from './kubernetes.ts';

const SHARES_PER_CORE = 1_024;
/** The kubelet and containerd request nothing. */
const SYSTEM_CORES = 0.25;

/** Gives each Node a share of the cores in proportion to the requests of its pods. */
export async function shareCpuByRequests(): Promise<void> {
  const { items } = await look<{ items: Pod[] }>('/api/v1/pods?fieldSelector=status.phase=Running');
  for (const [machine, pods] of Map.groupBy(items, ({ spec }) => spec.nodeName ?? '')) {
    const cores = pods
      .flatMap(({ spec }) => spec.containers)
      .reduce((sum, one) => sum + quantityOf(one.resources?.requests?.cpu ?? '0'), SYSTEM_CORES);
    await run(['docker', 'update', `--cpu-shares=${Math.round(cores * SHARES_PER_CORE)}`, machine]);
  }
}
