// Compares 64 clients that increment one counter with 64 clients that put to many keys. The two
// loads alternate on one cluster, because a machine's performance varies from minute to minute.

import { formatTable } from '../../../src/cli/output/table.ts';
import { countOf } from '../../load/latencies.ts';
import type { Workload } from '../../load/load-plan.ts';
import { runLoad } from '../../load/load-run.ts';
import { MATRIXKV } from '../../systems/matrixkv.ts';
import { median } from '../compare/figures.ts';
import { formatNumber } from '../compare/summary.ts';
import { WORKLOADS } from '../compare/workloads.ts';

export interface CounterPlan {
  readonly rounds: number;
  readonly seconds: number;
  /** The number of keys that the puts write. */
  readonly keys: number;
}

/** Operations per second. */
export interface CounterRound {
  readonly puts: number;
  readonly increments: number;
}

const LOAD = { ...WORKLOADS.put, clients: 64, valueBytes: 128, warmupMs: 1_500 };

export async function measureCounter(
  { rounds, seconds, keys }: CounterPlan,
  stop: AbortSignal,
): Promise<readonly CounterRound[]> {
  const system = await MATRIXKV.start();
  const rateOf = async (operation: Workload['operation']): Promise<number> => {
    const plan = { ...LOAD, operation, keys, measureMs: seconds * 1_000 };
    const run = await runLoad(system, plan, stop);
    if (run.failures > 0) throw new Error(`${run.failures} calls failed: ${run.failureSample}`);
    return countOf(run.latencies) / run.seconds;
  };
  try {
    const measured: CounterRound[] = [];
    while (measured.length <= rounds) {
      measured.push({ puts: await rateOf('point'), increments: await rateOf('increment') });
    }
    // The first round only warms up the nodes.
    return measured.slice(1);
  } finally {
    await system.close();
  }
}

export function formatCounter(rounds: readonly CounterRound[]): string {
  const rows = rounds.map(({ puts, increments }, at) => [
    String(at + 1),
    formatNumber(puts),
    formatNumber(increments),
    (increments / puts).toFixed(2),
  ]);
  const ratio = median(rounds.map(({ puts, increments }) => increments / puts));
  return `${formatTable(['round', 'puts/s', 'increments/s', 'ratio'], rows)}
${LOAD.clients} clients put values of ${LOAD.valueBytes} B to random keys, or increment one key.
Median ratio: ${ratio.toFixed(2)}. Goal: at least 0.5.
`;
}
