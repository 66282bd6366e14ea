// Every option of the node program in one table: its default, its help, and how it looks in use.
// config.ts reads and checks them, the help text below prints them.

import { NODE_EXIT_CODES } from '../../kernel/node-exit-codes.ts';

export interface Option {
  readonly help: string;
  /** What stands behind the flag in the help. */
  readonly value?: string;
  readonly default?: string;
  /** A flag without a value. */
  readonly isSwitch?: true;
}

export const OPTIONS = {
  name: { value: 'NAME', help: 'this node within its cluster; keep it across restarts' },
  'data-dir': { value: 'DIR', help: 'where this node, and no other, keeps its data' },
  'cluster-id': {
    value: 'ID',
    help: 'the same on all nodes of a cluster; data of another is refused',
  },
  roles: { value: 'ROLES', default: 'data', help: 'prophet, data or prophet,data' },
  listen: {
    value: 'HOST:PORT',
    default: '127.0.0.1:9080',
    help: 'gRPC, for other nodes; users may come here, too',
  },
  advertise: {
    value: 'HOST:PORT',
    help: 'where peers reach it; default: its own entry in --initial-prophet, or --listen',
  },
  http: {
    value: 'HOST:PORT',
    default: '127.0.0.1:8080',
    help: 'for users: gRPC, and HTTP with /v1, health and metrics',
  },
  'http-advertise': { value: 'HOST:PORT', help: 'where users reach it; default: --http' },
  'http-names': {
    value: 'NAME,...',
    default: '',
    help: 'what proxies call it, and sites whose pages may use it, such as kv.example.com',
  },
  'initial-prophet': {
    value: 'NAME=HOST:PORT,...',
    help: "Prophet's members and their peer addresses, the same on all nodes of a new cluster",
  },
  join: {
    default: 'false',
    isSwitch: true,
    help: 'the cluster exists: with an empty data directory, never start a new one',
  },
  'max-replicas': { value: 'N', default: '3', help: 'replicas of each shard' },
  'bootstrap-expect': {
    value: 'N',
    help: 'stores that must register before the first shard is made; default: --max-replicas',
  },
  'shard-capacity': { value: 'SIZE', default: '64MiB', help: 'a shard larger than this is split' },
  'log-entries-max': {
    value: 'N',
    default: '10000',
    help: 'the log of a shard is cut when it is longer; who lags further behind gets a snapshot',
  },
  'disk-crowded-percent': {
    value: 'N',
    default: '80',
    help: 'a disk used so far gets no further replicas',
  },
  'disk-full-percent': {
    value: 'N',
    default: '90',
    help: 'a disk used so far takes no new data, only deletes: DISK_FULL',
  },
  'disk-exhausted-percent': {
    value: 'N',
    default: '97',
    help: 'disk usage (%) at which the node releases its ballast and hands over its leaderships',
  },
  ballast: {
    value: 'SIZE',
    default: 'auto',
    help: 'space kept to be given up on an exhausted disk: auto is 2 % of it, at most 1GiB; 0: none',
  },
  'store-down-after': {
    value: 'TIME',
    default: '5m',
    help: 'silence after which the replicas of a store are made anew elsewhere',
  },
  'prepare-after': {
    value: 'TIME',
    default: '5m',
    help: 'a new Prophet leader waits for heartbeats of most shards, at most so long',
  },
  'copy-rate': {
    value: 'SIZE',
    default: '128MiB',
    help: 'of new replicas a store is given so much a second, on average over a minute',
  },
  'hash-check-interval': {
    value: 'TIME',
    default: '24h',
    help: 'how often the replicas of each shard are compared byte by byte; 0s for never',
  },
  labels: { value: 'KEY=VALUE,...', default: '', help: 'where the node stands: zone=a,rack=r1' },
  'value-bytes-max': { value: 'SIZE', default: '1MiB', help: 'largest value, at most 8MiB' },
  'max-requests': {
    value: 'N',
    default: '8192',
    help: 'requests in flight before the node answers OVERLOADED',
  },
  memory: {
    value: 'SIZE',
    default: 'auto',
    help: 'memory that the budget for requests and responses is derived from, capped at 4GiB; auto: the cgroup limit, or 1GiB',
  },
  'log-level': { value: 'LEVEL', default: 'info', help: 'debug, info, warn or error' },
  'log-format': {
    value: 'FORMAT',
    default: 'auto',
    help: 'json, pretty, or auto: pretty on a terminal',
  },
  'exit-with-parent': {
    isSwitch: true,
    default: 'false',
    help: 'stop when standard input ends',
  },
} as const satisfies Readonly<Record<string, Option>>;

export type OptionName = keyof typeof OPTIONS;

type ExitCode = (typeof NODE_EXIT_CODES)[keyof typeof NODE_EXIT_CODES];

const EXITS: Readonly<Record<ExitCode, string>> = {
  [NODE_EXIT_CODES.stopped]: 'it was told to stop',
  [NODE_EXIT_CODES.failed]: 'it failed: start it again',
  [NODE_EXIT_CODES.usage]: 'an option is wrong',
  [NODE_EXIT_CODES.storeRemoved]:
    'its store was drained and removed for good: only an empty data directory helps',
  [NODE_EXIT_CODES.leftBehind]:
    'the cluster, or its store, has gone on without this data directory (docs/operate/recovery.md)',
  [NODE_EXIT_CODES.foreign]: 'the data directory belongs to another cluster or node',
  [NODE_EXIT_CODES.forgottenMember]:
    'a member of Prophet that took part before has lost its data directory',
  [NODE_EXIT_CODES.damaged]: 'the data directory is damaged',
};

/** What `--help` prints. */
export function helpText(): string {
  const lines = Object.entries<Option>(OPTIONS).map(([name, option]) => {
    const flag = `--${name}${option.value === undefined ? '' : ` ${option.value}`}`;
    const isDefaultShown =
      option.default !== undefined && option.default !== '' && !option.isSwitch;
    const fallback = isDefaultShown ? ` (default ${option.default})` : '';
    return `  ${flag.padEnd(38)} ${option.help}${fallback}`;
  });
  return [
    'One node of a MatrixKV cluster.',
    '',
    'Usage: mkv server --name NAME --data-dir DIR --cluster-id ID \\',
    '         --initial-prophet NAME=HOST:PORT,... [options]',
    '',
    'Options:',
    ...lines,
    '',
    'Sizes are bytes or carry a unit (KiB, MiB, GiB), times carry one (ms, s, m, h).',
    'Every option can also be set by the environment: --data-dir as MATRIXKV_DATA_DIR.',
    'A whole cluster on this machine: npm start',
    '',
    'Exit codes, each with a last sentence on standard error:',
    ...Object.entries(EXITS).map(([code, help]) => `  ${code}  ${help}`),
    '',
  ].join('\n');
}
