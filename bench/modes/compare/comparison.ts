// Compares systems by running the same cells on each of them in turn, for several rounds. A
// machine's performance varies from minute to minute, so only interleaved measurements are
// comparable.

import { counted, formatSize } from '../../../src/lib/kernel/quantity.ts';
import { Progress } from '../../harness/progress.ts';
import { countOf, percentile } from '../../load/latencies.ts';
import { fillKeys, type LoadRun, runLoad } from '../../load/load-run.ts';
import type { BenchSystem } from '../../systems/bench-system.ts';
import type { Figures } from './figures.ts';
import { type Cell, cellsOf, type Grid, WORKLOADS } from './workloads.ts';

export interface ComparisonPlan extends Grid {
  readonly rounds: number;
  /** The duration of each measurement, excluding the warm-up. */
  readonly seconds: number;
  readonly keys: number;
}

/** The result of one system for one cell in one round. */
export interface Measurement extends Cell, Figures {
  readonly system: string;
  readonly round: number;
  readonly operations: number;
  readonly failures: number;
  /** The message of one of the failures, or empty. */
  readonly failureSample: string;
}

/** The warm-up uses at least 64 clients, so that caches are warm when the measurement begins. */
const WARMUP_MS = 1_500;
/**
 * JIT compilers need a longer warm-up. Newly started members first run under load for this long, or
 * for the duration of six measurements if that is shorter.
 */
const FIRST_LOAD_MS_MAX = 30_000;
const FIRST_LOAD_CLIENTS = 64;

export async function compare(
  systems: readonly BenchSystem[],
  plan: ComparisonPlan,
  stop: AbortSignal,
): Promise<readonly Measurement[]> {
  const { rounds, valueBytes } = plan;
  // Each visit to a system has two extra steps: writing the keys and the initial load.
  const steps = cellsOf(plan).length + 2 * valueBytes.length;
  const progress = new Progress(steps * rounds * systems.length);
  const measurements: Measurement[] = [];
  try {
    for (const bytes of valueBytes) {
      const cells = cellsOf({ ...plan, valueBytes: [bytes] });
      for (let round = 1; round <= rounds; round += 1) {
        for (const system of systems) {
          const visit = { system, round, cells, valueBytes: bytes, plan, progress };
          measurements.push(...(await measureSystem(visit, stop)));
        }
      }
    }
  } finally {
    progress.close();
  }
  return measurements;
}

interface Visit {
  readonly system: BenchSystem;
  readonly round: number;
  /** All cells have the same value size. */
  readonly cells: readonly Cell[];
  readonly valueBytes: number;
  readonly plan: ComparisonPlan;
  readonly progress: Progress;
}

/** Starts from empty disks, so that garbage from an earlier round cannot affect a measurement. */
async function measureSystem(visit: Visit, stop: AbortSignal): Promise<readonly Measurement[]> {
  const { system, round, cells, valueBytes, plan, progress } = visit;
  const place = `${system.name}, round ${round} of ${plan.rounds}`;
  const measureMs = plan.seconds * 1_000;
  stop.throwIfAborted();
  progress.step(`${place}: writing keys, ${formatSize(valueBytes)}`);
  const running = await system.start();
  try {
    await fillKeys(running, { keys: plan.keys, valueBytes }, stop);
    const common = { keys: plan.keys, valueBytes, warmupMs: WARMUP_MS };
    progress.step(`${place}: warming up, ${formatSize(valueBytes)}`);
    const firstLoad = {
      clients: FIRST_LOAD_CLIENTS,
      measureMs: Math.min(6 * measureMs, FIRST_LOAD_MS_MAX),
    };
    await runLoad(running, { ...WORKLOADS['mixed-50'], ...common, ...firstLoad }, stop);
    const measurements: Measurement[] = [];
    for (const cell of cells) {
      const what = `${cell.workload}, ${formatSize(valueBytes)}, ${counted(cell.clients, 'client')}`;
      progress.step(`${place}: ${what}`);
      const load = {
        ...WORKLOADS[cell.workload],
        ...common,
        clients: cell.clients,
        measureMs,
      };
      const figures = figuresOf(await runLoad(running, load, stop));
      measurements.push({ system: system.name, round, ...cell, ...figures });
    }
    return measurements;
  } finally {
    await running.close();
  }
}

function figuresOf(run: LoadRun): Omit<Measurement, keyof Cell | 'system' | 'round'> {
  const { latencies, seconds, cpuSeconds, members, failures, failureSample } = run;
  const operations = countOf(latencies);
  const perOperation = (used: number): number => (used * 1e6) / operations;
  return {
    operationsPerSecond: operations / seconds,
    p50Ms: percentile(latencies, 0.5),
    p99Ms: percentile(latencies, 0.99),
    p999Ms: percentile(latencies, 0.999),
    memberMicroseconds: perOperation(members.cpuSeconds),
    clientMicroseconds: perOperation(cpuSeconds),
    memberBytes: members.residentBytes,
    operations,
    failures,
    failureSample,
  };
}
