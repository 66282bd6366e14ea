// The modes of `npm run bench`. Each returns its results both as text and as structured data.

import { unreachable } from '../src/kernel/assert.ts';
import { makeDirectory, removeDirectory } from '../test/process/temporary-directory.ts';
import { measureBackups } from './backup/backup-costs.ts';
import { formatBackupCosts } from './backup/backup-table.ts';
import { type ComparisonPlan, compare } from './compare/comparison.ts';
import { formatComparison } from './compare/summary.ts';
import { cellsOf } from './compare/workloads.ts';
import { measureGrowth } from './grow/growth.ts';
import { formatGrowth } from './grow/growth-table.ts';
import type { BenchOptions } from './options.ts';
import { measureRecovery } from './recover/recovery.ts';
import { formatRecovery } from './recover/recovery-table.ts';
import type { Result } from './report/result-file.ts';
import { measureShards } from './shards/many-shards.ts';
import { formatShards } from './shards/shards-table.ts';
import type { BenchSystem } from './systems/bench-system.ts';
import { buildEtcd } from './systems/etcd.ts';
import { MATRIXKV, MATRIXKV_HTTP, matrixkvOver } from './systems/matrixkv.ts';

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
    default:
      return unreachable(options.mode);
  }
}

async function besideEtcd(options: BenchOptions, stop: AbortSignal): Promise<Findings> {
  const { comparison, api, ask } = options;
  const directory = await makeDirectory();
  try {
    process.stderr.write('building etcd; the first time, that takes some minutes\n');
    const etcd = await buildEtcd({ directory, stop, ask });
    const ours = api === 'client' ? MATRIXKV : matrixkvOver(api, etcd.program, ask);
    return await findLoad(comparison, [ours, etcd], stop);
  } finally {
    await removeDirectory(directory);
  }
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
