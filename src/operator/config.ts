// Parses the operator's options from flags and the environment. Flags take precedence.

import { parseArgs } from 'node:util';
import { type HostPort, parseHostPort } from '../kernel/quantity.ts';

export interface OperatorConfig {
  /** Empty for all namespaces. */
  readonly watchNamespaces: readonly string[];
  /** The default for clusters that do not set `spec.image.repository`. */
  readonly imageRepository: string;
  readonly http: HostPort;
  readonly lease: { readonly name: string; readonly namespace: string; readonly identity: string };
  readonly mayReadNodes: boolean;
  readonly platformAssignsUserIds: boolean;
  readonly logLevel: 'debug' | 'info' | 'warn' | 'error';
}

interface Option {
  readonly default?: string;
  readonly help: string;
}

const OPTIONS = {
  'watch-namespaces': {
    default: '',
    help: 'A,B: look after clusters there only; default: everywhere',
  },
  'image-repository': {
    default: 'matrixkv/matrixkv',
    help: 'REPOSITORY of the image of clusters that name none',
  },
  http: { default: '[::]:8080', help: 'HOST:PORT for /livez, /readyz and /metrics' },
  'lease-name': {
    default: 'matrixkv-operator',
    help: 'NAME of the lease that the working operator holds',
  },
  'lease-namespace': { help: 'NAMESPACE of the lease; default: POD_NAMESPACE' },
  identity: { help: 'NAME of this process in the lease; default: POD_NAME' },
  'watch-nodes': {
    default: 'true',
    help: 'true or false: whether it may read Nodes, to tell lost machines',
  },
  'platform-assigns-user-ids': {
    default: 'false',
    help: 'true or false: omit runAsUser, runAsGroup and fsGroup from pods, as OpenShift requires',
  },
  'log-level': { default: 'info', help: 'debug, info, warn or error' },
} as const satisfies Readonly<Record<string, Option>>;

type OptionName = keyof typeof OPTIONS;

const LEVELS = ['debug', 'info', 'warn', 'error'] as const;

export function operatorHelp(): string {
  const lines = Object.entries<Option>(OPTIONS).map(
    ([name, { default: fallback, help }]) =>
      `  --${name.padEnd(25)} ${help}${fallback ? ` (default ${fallback})` : ''}`,
  );
  return [
    'Turns MatrixKVCluster resources into running clusters, and looks after them.',
    '',
    'Usage: node operator/main.js [options]',
    '',
    ...lines,
    '',
    'Each can be set by the environment: --lease-name as MATRIXKV_OPERATOR_LEASE_NAME.',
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
    read(name, fallback) || fail(`--${name} is missing: ${OPTIONS[name].help}`);
  const logLevel = LEVELS.find((level) => level === read('log-level').toLowerCase());
  const flag = (name: OptionName): boolean => {
    const value = read(name).toLowerCase();
    if (value !== 'true' && value !== 'false') fail(`--${name} ${value} is neither true nor false`);
    return value === 'true';
  };
  return {
    watchNamespaces: read('watch-namespaces')
      .split(/[\s,]+/)
      .filter((name) => name !== ''),
    imageRepository: required('image-repository', undefined),
    http:
      parseHostPort(read('http')) ??
      fail(`--http ${read('http')} is no address: use HOST:PORT, such as 0.0.0.0:8080`),
    lease: {
      name: required('lease-name', undefined),
      namespace: required('lease-namespace', environment['POD_NAMESPACE']),
      identity: required('identity', environment['POD_NAME']),
    },
    mayReadNodes: flag('watch-nodes'),
    platformAssignsUserIds: flag('platform-assigns-user-ids'),
    logLevel: logLevel ?? fail(`--log-level ${read('log-level')}: use ${LEVELS.join(', ')}`),
  };
}

function fail(text: string): never {
  throw new Error(text);
}
