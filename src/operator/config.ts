// Parses the operator's options from flags and the environment. Flags take precedence.

import { parseArgs } from 'node:util';
import { isObject, type JsonObject } from '../lib/kernel/json-reader.ts';
import { type HostPort, parseHostPort } from '../lib/kernel/quantity.ts';
import { fail } from './cluster/spec-fields.ts';
import type { TlsOptions } from './objects/tls-objects.ts';

export interface OperatorConfig {
  /** Empty for all namespaces. */
  readonly watchNamespaces: readonly string[];
  /** The default for clusters that do not set `spec.image.repository`. */
  readonly imageRepository: string;
  readonly http: HostPort;
  readonly lease: { readonly name: string; readonly namespace: string; readonly identity: string };
  readonly mayReadNodes: boolean;
  readonly platformAssignsUserIds: boolean;
  readonly tlsOptions: TlsOptions;
  readonly logLevel: 'debug' | 'info' | 'warn' | 'error';
}

interface Option {
  readonly default?: string;
  readonly help: string;
}

const OPTIONS = {
  'watch-namespaces': {
    default: '',
    help: 'comma-separated namespaces to watch (default: all namespaces)',
  },
  'image-repository': {
    default: 'matrixkv/matrixkv',
    help: 'image repository for clusters that do not set spec.image.repository',
  },
  http: { default: '[::]:8080', help: 'HOST:PORT for /livez, /readyz and /metrics' },
  'lease-name': {
    default: 'matrixkv-operator',
    help: 'name of the Lease for leader election',
  },
  'lease-namespace': { help: 'namespace of the Lease (default: $POD_NAMESPACE)' },
  identity: { help: 'identity of this replica in the Lease (default: $POD_NAME)' },
  'watch-nodes': {
    default: 'true',
    help: 'true or false: read Nodes and PersistentVolumes to detect lost Nodes',
  },
  'platform-assigns-user-ids': {
    default: 'false',
    help: 'true or false: omit runAsUser, runAsGroup and fsGroup from pods, as OpenShift requires',
  },
  'pod-monitors': {
    default: 'true',
    help: 'true or false: create a PodMonitor for each cluster with TLS, if that CRD exists',
  },
  'pod-monitor-labels': { default: '', help: 'labels of these PodMonitors, as a JSON object' },
  'pod-monitor-interval': { default: '', help: 'their scrape interval, such as 30s' },
  'metrics-from': {
    default: '',
    help: 'NetworkPolicy peers that scrape clusters, as a JSON list (default: pods named prometheus)',
  },
  'log-level': { default: 'info', help: 'debug, info, warn or error' },
} as const satisfies Readonly<Record<string, Option>>;

type OptionName = keyof typeof OPTIONS;

const LEVELS = ['debug', 'info', 'warn', 'error'] as const;

export function operatorHelp(): string {
  const lines = Object.entries<Option>(OPTIONS).map(
    ([name, { default: fallback, help }]) =>
      `  --${name.padEnd(25)} ${help}${fallback ? ` (default: ${fallback})` : ''}`,
  );
  return [
    'Creates and manages MatrixKV clusters from MatrixKVCluster resources.',
    '',
    'Usage: node operator/main.js [options]',
    '',
    ...lines,
    '',
    'Each option has an environment variable, such as MATRIXKV_OPERATOR_LEASE_NAME for --lease-name.',
    '',
  ].join('\n');
}

/** Throws an Error with a message for the user if an option is invalid. */
export function parseOperatorConfig(
  argv: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): OperatorConfig {
  const names = Object.keys(OPTIONS);
  const { values } = parseArgs({
    args: [...argv],
    options: Object.fromEntries(names.map((name) => [name, { type: 'string' as const }])),
    strict: true,
  });
  const read = (name: OptionName, fallback?: string): string => {
    const variable = `MATRIXKV_OPERATOR_${name.toUpperCase().replaceAll('-', '_')}`;
    const option: Option = OPTIONS[name];
    const value = values[name] ?? environment[variable] ?? fallback ?? option.default;
    return String(value ?? '').trim();
  };
  const required = (name: OptionName, fallback: string | undefined): string =>
    read(name, fallback) || fail(`Missing --${name}: ${OPTIONS[name].help}`);
  const logLevel = LEVELS.find((level) => level === read('log-level').toLowerCase());
  const flag = (name: OptionName): boolean => {
    const value = read(name).toLowerCase();
    if (value !== 'true' && value !== 'false')
      fail(`Invalid --${name} ${value}: use true or false`);
    return value === 'true';
  };
  const leaseNamespace = required('lease-namespace', environment['POD_NAMESPACE']);
  const labels = readLabels(read('pod-monitor-labels'));
  return {
    watchNamespaces: read('watch-namespaces')
      .split(/[\s,]+/)
      .filter((name) => name !== ''),
    imageRepository: required('image-repository', undefined),
    http:
      parseHostPort(read('http')) ??
      fail(`Invalid --http ${read('http')}: use HOST:PORT, such as 0.0.0.0:8080`),
    lease: {
      name: required('lease-name', undefined),
      namespace: leaseNamespace,
      identity: required('identity', environment['POD_NAME']),
    },
    mayReadNodes: flag('watch-nodes'),
    platformAssignsUserIds: flag('platform-assigns-user-ids'),
    tlsOptions: {
      operatorNamespace: environment['POD_NAMESPACE'] ?? leaseNamespace,
      metricsFrom: readPeers(read('metrics-from')),
      podMonitors: flag('pod-monitors')
        ? { labels, interval: read('pod-monitor-interval') }
        : undefined,
    },
    logLevel:
      logLevel ?? fail(`Invalid --log-level ${read('log-level')}: use ${LEVELS.join(', ')}`),
  };
}

function readLabels(text: string): Readonly<Record<string, string>> {
  const labels = readJson(text || '{}');
  if (!isObject(labels)) fail(`Invalid --pod-monitor-labels ${text}: use a JSON object`);
  return Object.fromEntries(Object.entries(labels).map(([name, value]) => [name, String(value)]));
}

function readPeers(text: string): readonly JsonObject[] {
  const peers = readJson(text || '[]');
  if (Array.isArray(peers) && peers.every(isObject)) return peers;
  return fail(`Invalid --metrics-from ${text}: use a JSON list of NetworkPolicy peers`);
}

function readJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined; // The caller names the option.
  }
}
