// Measures transactions, watches and expiry. Each measurement has a new cluster, and the systems
// take turns.

import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { splitAt } from '../../../test/chaos/faults/split.ts';
import { PlainNodes } from '../../../test/harness/plain-nodes.ts';
import { type Started, startCommand } from '../../../test/harness/started-processes.ts';
import { until } from '../../../test/harness/until.ts';
import { watchIdle } from '../../harness/process-usage.ts';
import { Progress } from '../../harness/progress.ts';
import { keyOf } from '../../load/key-choice.ts';
import { lastLineOf, untilEnded } from '../../load/load-run.ts';
import { MEMBERS, type RunningSystem } from '../../systems/bench-system.ts';
import type { BuiltEtcd } from '../../systems/etcd.ts';
import { MATRIXKV, startMembers, untilReplicated } from '../../systems/matrixkv.ts';
import { sum } from '../compare/figures.ts';
import { countShards } from '../shards/many-shards.ts';
import type { Scenario, ScenarioFigures, ScenarioName } from './scenario-plan.ts';

const PROGRAM = fileURLToPath(new URL('main.ts', import.meta.url));
const PATIENCE_MS = 300_000;

export interface ScenariosPlan {
  readonly scenarios: readonly Scenario[];
  readonly rounds: number;
  readonly withEtcd: boolean;
}

export interface ScenarioMeasurement {
  readonly scenario: ScenarioName;
  readonly system: string;
  readonly round: number;
  readonly figures: ScenarioFigures;
}

interface Target {
  readonly running: RunningSystem;
  /** The load generator, without its plan. */
  readonly command: readonly string[];
  /** The HTTP addresses of MatrixKV's nodes. Empty for etcd. */
  readonly urls: readonly string[];
}

export async function measureScenarios(
  { scenarios, rounds }: ScenariosPlan,
  { etcd, stop }: { readonly etcd: BuiltEtcd | undefined; readonly stop: AbortSignal },
): Promise<readonly ScenarioMeasurement[]> {
  const starts = new Map([[MATRIXKV.name, startMatrixkv]]);
  if (etcd !== undefined) {
    const command = [etcd.program, 'scenario'];
    starts.set(etcd.name, async () => ({ running: await etcd.start(), command, urls: [] }));
  }
  const progress = new Progress(scenarios.length * rounds * starts.size);
  const measurements: ScenarioMeasurement[] = [];
  try {
    for (const scenario of scenarios) {
      for (let round = 1; round <= rounds; round += 1) {
        for (const [system, start] of starts) {
          stop.throwIfAborted();
          progress.step(`${system}, round ${round} of ${rounds}: ${scenario.name}`);
          const figures = await measure(await start(scenario), scenario, stop);
          measurements.push({ scenario: scenario.name, system, round, figures });
        }
      }
    }
  } finally {
    progress.close();
  }
  return measurements;
}

async function startMatrixkv({ name, size, shards }: Scenario): Promise<Target> {
  const nodes = await PlainNodes.prepare({ nodes: MEMBERS });
  const running = await startMembers(nodes);
  const urls = nodes.urls();
  try {
    const keys = name === 'txn' ? 2 * size : size;
    for (let shard = 1; shard < shards; shard += 1) {
      const key = keyOf(Math.floor((shard * keys) / shards));
      await until({ what: 'a split', withinMs: PATIENCE_MS }, async () =>
        (await splitAt(urls, key)) ? '' : key,
      );
    }
    await untilReplicated(nodes, { members: [...urls.keys()], withinMs: PATIENCE_MS });
  } catch (error) {
    await running.close();
    throw error;
  }
  return { running, command: [process.execPath, PROGRAM], urls };
}

/** Closes the target. */
async function measure(
  target: Target,
  scenario: Scenario,
  stop: AbortSignal,
): Promise<ScenarioFigures> {
  const { running, command } = target;
  const generator = startCommand([
    ...command,
    JSON.stringify({ ...scenario, endpoints: running.endpoints }),
  ]);
  try {
    if (scenario.name === 'idle-watch') {
      return await measureIdle(target, { generator, milliseconds: scenario.seconds * 1_000, stop });
    }
    await untilEnded(generator, stop);
    // The cast is safe because our own generators wrote the line.
    return JSON.parse(lastLineOf(generator)) as ScenarioFigures;
  } finally {
    generator.signal('SIGKILL');
    await running.close();
  }
}

/** Lets the servers settle, and then measures them for the same time. */
async function measureIdle(
  { running, urls }: Target,
  {
    generator,
    milliseconds,
    stop,
  }: { readonly generator: Started; readonly milliseconds: number; readonly stop: AbortSignal },
): Promise<ScenarioFigures> {
  await until({ what: 'the watches', withinMs: PATIENCE_MS }, () =>
    generator.output().includes('measuring') || !generator.isRunning() || stop.aborted
      ? ''
      : 'some',
  );
  await sleep(milliseconds, undefined, { signal: stop });
  const [usage, hibernating] = await Promise.all([
    watchIdle(running.pids, milliseconds),
    sampleHibernation(urls, milliseconds),
  ]);
  if (!generator.isRunning()) throw new Error(`The load generator failed: ${generator.output()}`);
  return {
    'hibernating %': 100 * hibernating,
    'servers % of a core': 100 * sum(usage.map(({ processorShare }) => processorShare)),
    'servers MB': sum(usage.map(({ residentBytes }) => residentBytes)) / 1e6,
  };
}

/** The average share of replicas that hibernate, without Prophet's. NaN without nodes. */
async function sampleHibernation(urls: readonly string[], milliseconds: number): Promise<number> {
  const counts = [];
  for (let leftMs = milliseconds; leftMs > 0; leftMs -= 1_000) {
    await sleep(Math.min(leftMs, 1_000));
    counts.push(...(await Promise.all(urls.map(countShards))));
  }
  return 1 - sum(counts.map(({ awake }) => awake - 1)) / sum(counts.map(({ held }) => held));
}
