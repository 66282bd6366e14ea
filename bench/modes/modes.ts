// The modes of `npm run bench`. Each returns its results both as text and as structured data.

import { unreachable } from '../../src/lib/kernel/assert.ts';
import { makeDirectory, removeDirectory } from '../../test/harness/temporary-directory.ts';
import type { BenchOptions } from '../options.ts';
import type { Result } from '../report/result-file.ts';
import type { BenchSystem } from '../systems/bench-system.ts';
import { type BuildOptions, type BuiltEtcd, buildEtcd } from '../systems/etcd.ts';
import { MATRIXKV, MATRIXKV_HTTP, MATRIXKV_UNSPLIT, matrixkvOver } from '../systems/matrixkv.ts';
import { formatAdaptation, measureAdaptation } from './adapt/adaptation.ts';
import { measureBackups } from './backup/backup-costs.ts';
import { formatBackupCosts } from './backup/backup-table.ts';
import { type ComparisonPlan, compare } from './compare/comparison.ts';
import { formatComparison } from './compare/summary.ts';
import { cellsOf } from './compare/workloads.ts';
import { formatCounter, measureCounter } from './counter/counter-run.ts';
import { measureGrowth } from './grow/growth.ts';
import { formatGrowth } from './grow/growth-table.ts';
import { measureKeyspaces } from './keyspaces/keyspace-run.ts';
import { formatKeyspaces } from './keyspaces/keyspace-table.ts';
import { measureProphet } from './prophet/prophet-load.ts';
import { formatProphetLoads } from './prophet/prophet-table.ts';
import { measureQueue } from './queue/queue-run.ts';
import { formatQueue } from './queue/queue-table.ts';
import { measureRecovery } from './recover/recovery.ts';
import { formatRecovery } from './recover/recovery-table.ts';
import { measureScaleOut } from './scale-out/scale-out-run.ts';
import { formatScaleOut } from './scale-out/scale-out-table.ts';
import { measureScenarios, type ScenariosPlan } from './scenarios/scenario-run.ts';
import { formatScenarios } from './scenarios/scenario-table.ts';
import { measureShards } from './shards/many-shards.ts';
import { formatShards } from './shards/shards-table.ts';

export interface Findings {
  readonly text: string;
  readonly data: Omit<Result, 'startedAt' | 'machine' | 'options'>;
}

export async function runMode(options: BenchOptions, stop: AbortSignal): Promise<Findings> {
  switch (options.mode) {
    case 'load':
      return await findLoad(options.comparison, [MATRIXKV], stop);
    case 'etcd':
      return await besideEtcd(options, stop);
    case 'http':
      return await findLoad(options.comparison, [MATRIXKV_HTTP], stop);
    case 'recover': {
      const recovery = await measureRecovery(options.recovery, stop);
      return {
        text: formatRecovery(recovery),
        data: { versions: versionsOf([MATRIXKV]), recovery },
      };
    }
    case 'backup': {
      const backupCosts = await measureBackups(options.backup, stop);
      return {
        text: formatBackupCosts(backupCosts),
        data: { versions: versionsOf([MATRIXKV]), backupCosts },
      };
    }
    case 'grow': {
      const growth = await measureGrowth(options.growth, stop);
      return { text: formatGrowth(growth), data: { versions: versionsOf([MATRIXKV]), growth } };
    }
    case 'shards': {
      const idleShards = await measureShards(options.shards, stop);
      return {
        text: formatShards(idleShards),
        data: { versions: versionsOf([MATRIXKV]), idleShards },
      };
    }
    case 'prophet': {
      const prophetLoads = await measureProphet(options.prophet, stop);
      return {
        text: formatProphetLoads(prophetLoads),
        data: { versions: versionsOf([MATRIXKV]), prophetLoads },
      };
    }
    case 'queue': {
      const queue = await measureQueue(options.queue, stop);
      return { text: formatQueue(queue), data: { versions: versionsOf([MATRIXKV]), queue } };
    }
    case 'counter': {
      const counter = await measureCounter(options.comparison, stop);
      return { text: formatCounter(counter), data: { versions: versionsOf([MATRIXKV]), counter } };
    }
    case 'keyspaces':
      return await withEtcd({ stop }, async (etcd) => {
        const keyspaces = await measureKeyspaces(options.keyspaces, { etcd, stop });
        const versions = versionsOf([MATRIXKV, etcd]);
        return { text: formatKeyspaces(keyspaces), data: { versions, keyspaces } };
      });
    case 'scale-out': {
      const slices = await measureScaleOut(options.scaleOut, stop);
      return { text: formatScaleOut(slices), data: { versions: versionsOf([MATRIXKV]), slices } };
    }
    case 'adapt': {
      const adaptation = await measureAdaptation(options.comparison, stop);
      return {
        text: formatAdaptation(adaptation),
        data: { versions: versionsOf([MATRIXKV]), adaptation },
      };
    }
    case 'scenarios':
      return await findScenarios(options.scenarios, stop);
    default:
      return unreachable(options.mode);
  }
}

function besideEtcd(options: BenchOptions, stop: AbortSignal): Promise<Findings> {
  const { comparison, api, ask } = options;
  const library = options.splitsByLoad ? MATRIXKV : MATRIXKV_UNSPLIT;
  return withEtcd({ ask, stop }, (etcd) => {
    const ours = api === 'client' ? library : matrixkvOver(api, etcd.program, ask);
    return findLoad(comparison, [ours, etcd], stop);
  });
}

async function withEtcd(
  build: Omit<BuildOptions, 'directory'>,
  measure: (etcd: BuiltEtcd) => Promise<Findings>,
): Promise<Findings> {
  const directory = await makeDirectory();
  try {
    process.stderr.write('building etcd; the first time, that takes some minutes\n');
    return await measure(await buildEtcd({ ...build, directory }));
  } finally {
    await removeDirectory(directory);
  }
}

function findScenarios(plan: ScenariosPlan, stop: AbortSignal): Promise<Findings> {
  const find = async (etcd?: BuiltEtcd): Promise<Findings> => {
    const scenarios = await measureScenarios(plan, { etcd, stop });
    const versions = versionsOf(etcd === undefined ? [MATRIXKV] : [MATRIXKV, etcd]);
    return { text: formatScenarios(plan.scenarios, scenarios), data: { versions, scenarios } };
  };
  return plan.withEtcd ? withEtcd({ stop }, find) : find();
}

async function findLoad(
  plan: ComparisonPlan,
  systems: readonly BenchSystem[],
  stop: AbortSignal,
): Promise<Findings> {
  const measurements = await compare(systems, plan, stop);
  return {
    text: formatComparison(cellsOf(plan), measurements),
    data: { versions: versionsOf(systems), measurements },
  };
}

function versionsOf(systems: readonly BenchSystem[]): Readonly<Record<string, string>> {
  return Object.fromEntries(systems.map(({ name, version }) => [name, version]));
}
