// Decides which MATRIXKV_ variables reach the nodes of a local cluster.

import { environmentName } from '../../lib/kernel/cluster/option-variables.ts';
import { OPTIONS, type OptionName } from '../../node/config/config-options.ts';
import type { Environment } from '../output/terminal.ts';

/** The defaults that differ from those of `mkv server`. */
const DEFAULTS: Environment = {
  // Short delays for demos: the replicas of a killed node are re-replicated within seconds.
  MATRIXKV_STORE_DOWN_AFTER: '10s',
  MATRIXKV_PREPARE_AFTER: '10s',
  // All nodes share a developer's disk, which may well be 90% full.
  MATRIXKV_DISK_CROWDED_PERCENT: '97',
  MATRIXKV_DISK_FULL_PERCENT: '98',
  MATRIXKV_DISK_EXHAUSTED_PERCENT: '99',
  MATRIXKV_BALLAST: '0',
};

/** The options that `mkv local` sets itself, keyed by the advice for a user who sets them too. */
const CONTROLLED: Readonly<Record<string, readonly OptionName[]>> = {
  'use --dir': ['data-dir'],
  'use --port': ['listen', 'advertise', 'http', 'http-advertise'],
  'use --tls': ['tls', 'tls-dir'],
  'use --auth': ['auth'],
  'use --shard-capacity': ['shard-capacity'],
  'it follows from --nodes': [
    'name',
    'roles',
    'initial-prophet',
    'max-replicas',
    'bootstrap-expect',
  ],
  'only `mkv server` takes it': [
    'cluster-id',
    'join',
    'etcd-listen',
    'create-default-keyspace',
    'log-format',
    'exit-with-parent',
  ],
};

export function nodeEnvironment(environment: Environment): Environment {
  const passed = Object.entries(environment).filter(
    ([name, value]) => !isOurs(name) || (value && whyIgnored(name) === undefined),
  );
  return { ...DEFAULTS, ...Object.fromEntries(passed) };
}

export function variableWarnings(environment: Environment): string[] {
  return Object.entries(environment).flatMap(([name, value]) => {
    const why = value && isOurs(name) && whyIgnored(name);
    return why ? [`Warning: ignoring ${name}: ${why}`] : [];
  });
}

function isOurs(variable: string): boolean {
  return variable.startsWith('MATRIXKV_');
}

function whyIgnored(variable: string): string | undefined {
  const matches = (option: string): boolean => variable === environmentName(option);
  if (!Object.keys(OPTIONS).some(matches)) return '`mkv server --help` lists no such option';
  return Object.entries(CONTROLLED).find(([, options]) => options.some(matches))?.[0];
}
