// The modes of `npm run bench`. Each returns its results both as text and as structured data.

import { unreachable } from '../../src/lib/kernel/assert.ts';
import { makeDirectory, removeDirectory } from '../../test/harness/temporary-directory.ts';
import type { BenchOptions } from '../options.ts';
import type { Result } from '../report/result-file.ts';
import type { BenchSystem } from '../systems/bench-system.ts';
import { type BuildOptions, type BuiltEtcd, buildEtcd } from '../systems/etcd.ts';
import { MATRIXKV, MATRIXKV_HTTP, MATRIXKV_UNSPLIT, matrixkvOver } from '../systems/matrixkv.ts';
import { writeCertificates } from '../systems/matrixkv-tls.ts';
import { formatAdaptation, measureAdaptation } from './adapt/adaptation.ts';
import { measureBackups } from './backup/backup-costs.ts';
import { formatBackupCosts } from './backup/backup-table.ts';
import { measureFollowing } from './backup/follow-costs.ts';
import { formatFollowCosts } from './backup/follow-table.ts';
import { type ComparisonPlan, compare } from './compare/comparison.ts';
import { formatComparison } from './compare/summary.ts';
import { cellsOf } from './compare/workloads.ts';
import { formatCounter, measureCounter } from './counter/counter-run.ts';
import { measureGrowth } from './grow/growth.ts';
import { formatGrowth } from './grow/growth-table.ts';
import { measureKeyspaces } from './keyspaces/keyspace-run.ts';
import { formatKeyspaces } from './keyspaces/keyspace-table.ts';
import { findKube, formatKubernetes, measureKubernetes } from './kubernetes/kubernetes-run.ts';
import { measureMoves } from './move/move-run.ts';
import { formatMoves } from './move/move-table.ts';
import { formatOperations, measureOperations } from './operations/operation-run.ts';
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
import { measureTenants } from './tenants/tenant-run.ts';
import { formatTenants } from './tenants/tenant-table.ts';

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
      return findingsOf(formatRecovery(recovery), { recovery });
    }
    case 'backup': {
      const backupCosts = await measureBackups(options.backup, stop);
      return findingsOf(formatBackupCosts(backupCosts), { backupCosts });
    }
    case 'follow': {
      const followCosts = await measureFollowing(options.follow, stop);
      return findingsOf(formatFollowCosts(followCosts), { followCosts });
    }
    case 'grow': {
      const growth = await measureGrowth(options.growth, stop);
      return findingsOf(formatGrowth(growth), { growth });
    }
    case 'shards': {
      const idleShards = await measureShards(options.shards, stop);
      return findingsOf(formatShards(idleShards), { idleShards });
    }
    case 'prophet': {
      const prophetLoads = await measureProphet(options.prophet, stop);
      return findingsOf(formatProphetLoads(prophetLoads), { prophetLoads });
    }
    case 'queue': {
      const queue = await measureQueue(options.queue, stop);
      return findingsOf(formatQueue(queue), { queue });
    }
    case 'counter': {
      const counter = await measureCounter(options.comparison, stop);
      return findingsOf(formatCounter(counter), { counter });
    }
    case 'keyspaces':
      return await withEtcd({ stop }, async (etcd) => {
        const keyspaces = await measureKeyspaces(options.keyspaces, { etcd, stop });
        return findingsOf(formatKeyspaces(keyspaces), { keyspaces }, [MATRIXKV, etcd]);
      });
    case 'operations':
      return await withEtcd({ stop }, async (etcd) => {
        const operations = await measureOperations(options.operations, { etcd, stop });
        return findingsOf(formatOperations(operations), { operations }, [MATRIXKV, etcd]);
      });
    case 'tenants':
      return await withEtcd({ stop }, async (etcd) => {
        const tenants = await measureTenants(options.tenants, { etcd, stop });
        return findingsOf(formatTenants(options.tenants, tenants), { tenants }, [MATRIXKV, etcd]);
      });
    case 'move': {
      const moves = await measureMoves(options.move, stop);
      return findingsOf(formatMoves(moves), { moves });
    }
    case 'kubernetes': {
      const kube = findKube();
      return await withEtcd({ stop }, async (etcd) => {
        const kubernetes = await measureKubernetes(options.comparison, { kube, etcd, stop });
        return findingsOf(formatKubernetes(kubernetes), { kubernetes }, [MATRIXKV, etcd]);
      });
    }
    case 'scale-out': {
      const slices = await measureScaleOut(options.scaleOut, stop);
      return findingsOf(formatScaleOut(slices), { slices });
    }
    case 'adapt': {
      const adaptation = await measureAdaptation(options.comparison, stop);
      return findingsOf(formatAdaptation(adaptation), { adaptation });
    }
    case 'scenarios':
      return await findScenarios(options.scenarios, stop);
    default:
      return unreachable(options.mode);
  }
}

async function besideEtcd(options: BenchOptions, stop: AbortSignal): Promise<Findings> {
  const { comparison, api, ask, usesTls } = options;
  if (api === 'client') {
    const library = options.splitsByLoad ? MATRIXKV : MATRIXKV_UNSPLIT;
    return await withEtcd({ stop }, (etcd) => findLoad(comparison, [library, etcd], stop));
  }
  const directory = await makeDirectory();
  try {
    const certificates = usesTls ? await writeCertificates(directory) : undefined;
    const access = { api, ask, certificates };
    return await withEtcd({ access, stop }, (etcd) =>
      findLoad(comparison, [matrixkvOver(etcd.program, access), etcd], stop),
    );
  } finally {
    await removeDirectory(directory);
  }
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
    const systems = etcd === undefined ? [MATRIXKV] : [MATRIXKV, etcd];
    return findingsOf(formatScenarios(plan.scenarios, scenarios), { scenarios }, systems);
  };
  return plan.withEtcd ? withEtcd({ stop }, find) : find();
}

async function findLoad(
  plan: ComparisonPlan,
  systems: readonly BenchSystem[],
  stop: AbortSignal,
): Promise<Findings> {
  const measurements = await compare(systems, plan, stop);
  return findingsOf(formatComparison(cellsOf(plan), measurements), { measurements }, systems);
}

function findingsOf(
  text: string,
  results: Omit<Findings['data'], 'versions'>,
  systems: readonly BenchSystem[] = [MATRIXKV],
): Findings {
  const versions = Object.fromEntries(systems.map(({ name, version }) => [name, version]));
  return { text, data: { versions, ...results } };
}
