// Measures the CPU time of a keyspace's nodes and of etcd's members, while a real kube-apiserver on
// each does the same work. The systems alternate, because a machine's performance varies.

import { performance } from 'node:perf_hooks';
import { formatTable } from '../../../src/cli/output/table.ts';
import { ApiServer } from '../../../test/harness/api-server.ts';
import { findProgram, type Program } from '../../../test/harness/programs.ts';
import { UsageError } from '../../../test/harness/usage-error.ts';
import { readProcessorSeconds } from '../../harness/process-usage.ts';
import { Progress } from '../../harness/progress.ts';
import type { BenchSystem } from '../../systems/bench-system.ts';
import { MATRIXKV, startKeyspace } from '../../systems/matrixkv.ts';
import type { ComparisonPlan } from '../compare/comparison.ts';
import { median, sum } from '../compare/figures.ts';
import { formatNumber } from '../compare/summary.ts';
import { churnConfigMaps } from './config-maps.ts';

export interface KubernetesRound {
  readonly system: string;
  readonly clients: number;
  readonly seconds: number;
  /** The sum over the three servers, without kube-apiserver. */
  readonly processorSeconds: number;
}

interface Setting {
  readonly kube: Program;
  readonly etcd: BenchSystem;
  readonly stop: AbortSignal;
}

export function findKube(): Program {
  const kube = findProgram('kube');
  if (kube.skip) throw new UsageError(kube.skip);
  return kube;
}

export async function measureKubernetes(
  plan: ComparisonPlan,
  { kube, etcd, stop }: Setting,
): Promise<readonly KubernetesRound[]> {
  await using cleanup = new AsyncDisposableStack();
  const planes = [];
  for (const { name, start } of [{ ...MATRIXKV, start: startKeyspace }, etcd]) {
    const { pids, endpoints, close } = await start();
    cleanup.defer(close);
    const server = await ApiServer.start(kube, { 'etcd-servers': endpoints.join(',') });
    cleanup.defer(() => server.close());
    const readUsage = async () => sum(await Promise.all(pids.map(readProcessorSeconds)));
    planes.push({ system: name, server, readUsage });
  }
  const progress = new Progress((plan.rounds + 1) * plan.clients.length * planes.length);
  cleanup.defer(() => progress.close());
  const measured: KubernetesRound[] = [];
  for (let round = 0; round <= plan.rounds; round += 1) {
    const title = round === 0 ? 'warm-up' : `round ${round} of ${plan.rounds}`;
    for (const clients of plan.clients) {
      for (const { system, server, readUsage } of planes) {
        progress.step(`${title}: ${system}, clients: ${clients}`);
        const [before, start] = [await readUsage(), performance.now()];
        await churnConfigMaps(server, { objects: plan.keys, clients, stop });
        const seconds = (performance.now() - start) / 1_000;
        const processorSeconds = (await readUsage()) - before;
        if (round > 0) measured.push({ system, clients, seconds, processorSeconds });
      }
    }
  }
  return measured;
}

export function formatKubernetes(measured: readonly KubernetesRound[]): string {
  const rows = [...Map.groupBy(measured, ({ clients }) => clients)].flatMap(([clients, all]) => {
    const systems = [...Map.groupBy(all, ({ system }) => system).values()];
    const row = (name: string, figure: 'processorSeconds' | 'seconds'): string[] => {
      const medians = systems.map((rounds) => median(rounds.map((round) => round[figure])));
      const ratio = medians.reduce((ours, theirs) => ours / theirs);
      return [name, String(clients), ...[...medians, ratio].map(formatNumber)];
    };
    return [row('CPU seconds of the servers', 'processorSeconds'), row('seconds', 'seconds')];
  });
  const names = new Set(measured.map(({ system }) => system));
  return formatTable(['median of the rounds', 'clients', ...names, 'ratio'], rows);
}
