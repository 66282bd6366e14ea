// The table of all node options. config.ts reads and validates them. The `--help` text below and
// docs/reference/node-options.md (`npm run gen`) are generated from it.

import { NODE_EXIT_CODES } from '../../lib/kernel/cluster/node-exit-codes.ts';

export interface Option {
  readonly help: string;
  /** The placeholder for the value in the help. */
  readonly value?: string;
  /** An option with neither `default` nor `derivedDefault` is required. */
  readonly default?: string;
  /** Describes a default that config.ts computes from other options. */
  readonly derivedDefault?: string;
  /** A flag without a value. */
  readonly isSwitch?: true;
  /** The values of a repeated flag are joined with commas. */
  readonly isRepeatable?: true;
}

export const OPTIONS = {
  name: { value: 'NAME', help: 'name of this node; unique in the cluster, stable across restarts' },
  'data-dir': { value: 'DIR', help: 'data directory; each node needs its own' },
  'cluster-id': {
    value: 'ID',
    help: 'cluster id, the same on all nodes; peers and data of another cluster are rejected',
  },
  roles: {
    value: 'ROLES',
    default: 'data',
    help: 'data (holds shards), prophet (member of the placement service), or prophet,data',
  },
  listen: {
    value: 'HOST:PORT',
    default: '127.0.0.1:9080',
    help: 'listen address of the peer port, where nodes speak the native protocol; it also accepts the client library and gRPC',
  },
  advertise: {
    value: 'HOST:PORT',
    derivedDefault: "this node's entry in --initial-prophet, else --listen",
    help: 'address at which other nodes reach the peer port; must not be a wildcard address',
  },
  http: {
    value: 'HOST:PORT',
    default: '127.0.0.1:8080',
    help: 'listen address of the client port: HTTP API, gRPC, the client library, health checks and metrics',
  },
  'http-advertise': {
    value: 'HOST:PORT',
    derivedDefault: '--http',
    help: 'address at which clients reach the client port; must not be a wildcard address',
  },
  'http-names': {
    value: 'NAME,...',
    default: '',
    help: 'additional host names to accept in the Host and Origin headers, for proxies and web pages, such as kv.example.com',
  },
  'etcd-listen': {
    value: 'HOST:PORT[=KEYSPACE],...',
    default: '',
    isRepeatable: true,
    help: 'additional client ports, such as 127.0.0.1:2379; with a keyspace, the port serves only its etcd API, health and metrics; can be repeated',
  },
  'create-default-keyspace': {
    default: 'false',
    isSwitch: true,
    help: 'create the keyspace named default at the first etcd call that uses it',
  },
  tls: {
    value: 'MODE',
    derivedDefault: 'require with --tls-dir, else off',
    help: 'TLS on both ports: off, require, or prefer, which also accepts plain text while a cluster moves to TLS or back',
  },
  'tls-dir': {
    value: 'DIR',
    default: '',
    help: 'directory with tls.crt, tls.key and ca.crt; reloaded every 2 s and at SIGHUP',
  },
  auth: {
    default: 'false',
    isSwitch: true,
    help: 'require credentials from clients and check their permissions; needs --tls require',
  },
  'auth-max-age': {
    value: 'TIME',
    default: '1h',
    help: 'how long the node uses its copy of the users and roles while Prophet is unreachable; after that, users get UNAVAILABLE',
  },
  'service-account-keys': {
    value: 'FILE',
    default: '',
    help: 'JSON Web Key Set that verifies the tokens of Kubernetes service accounts; reloaded every 2 s and at SIGHUP',
  },
  'service-account-issuer': {
    value: 'URL',
    default: '',
    help: 'issuer that service account tokens must name; required with --service-account-keys',
  },
  'service-account-audience': {
    value: 'TEXT',
    derivedDefault: 'matrixkv/ and the initial cluster id',
    help: 'audience that service account tokens must name',
  },
  unprotected: {
    default: 'false',
    isSwitch: true,
    help: 'allow a port beyond loopback without --auth; anyone who reaches it has full access',
  },
  'initial-prophet': {
    value: 'NAME=HOST:PORT,...',
    help: "Prophet's members and their peer addresses; the same on all nodes of a new cluster",
  },
  join: {
    default: 'false',
    isSwitch: true,
    help: 'join an existing cluster; never bootstrap a new one, even with an empty data directory',
  },
  'await-restore': {
    default: 'false',
    isSwitch: true,
    help: 'in a new cluster, reject reads and writes until `mkv restore` has finished; set it on all nodes; no effect afterwards',
  },
  'ready-when-replicated': {
    default: 'false',
    isSwitch: true,
    help: 'fail the readiness probe while replicas of this node are being restored: after a start, a lost disk or corruption',
  },
  'require-volume': {
    default: 'false',
    isSwitch: true,
    help: "refuse to create a store on the root file system, in memory, in an emptyDir or in the image's VOLUME",
  },
  'max-replicas': {
    value: 'N',
    default: '3',
    help: "replication factor: replicas per shard; it changes once all of Prophet's members have the new value",
  },
  'bootstrap-expect': {
    value: 'N',
    derivedDefault: '--max-replicas',
    help: 'number of stores that must register before the first shard is created',
  },
  'shard-capacity': { value: 'SIZE', default: '64MiB', help: 'size above which a shard is split' },
  'split-load': {
    value: 'N',
    default: '100',
    help: 'requests per second from which a shard is split if it keeps its node busy; 0 disables splits by load',
  },
  'log-entries-max': {
    value: 'N',
    default: '10000',
    help: "number of entries above which a shard's Raft log is truncated; a follower that lags further behind receives a snapshot",
  },
  'disk-crowded-percent': {
    value: 'N',
    default: '80',
    help: 'disk usage (%) at which the store receives no new replicas, and rejects the new data of tenants above their share',
  },
  'disk-full-percent': {
    value: 'N',
    default: '90',
    help: 'disk usage (%) at which the store rejects new data with DISK_FULL; deletes still work',
  },
  'disk-exhausted-percent': {
    value: 'N',
    default: '97',
    help: 'disk usage (%) at which the node releases its ballast and transfers its leaderships',
  },
  'stores-per-volume': {
    value: 'N',
    default: '1',
    help: "number of nodes whose data directories share this node's volume; each uses an equal share of the free space",
  },
  ballast: {
    value: 'SIZE',
    default: 'auto',
    help: 'size of a file that reserves disk space and is released when the disk is exhausted; auto: 2% of the disk, at most 1GiB; 0 disables it',
  },
  'store-down-after': {
    value: 'TIME',
    default: '5m',
    help: 'time without heartbeats after which a store is down and its replicas are re-replicated',
  },
  'prepare-after': {
    value: 'TIME',
    default: '5m',
    help: 'longest time that a new Prophet leader waits for most shards to report before it moves replicas',
  },
  'copy-rate': {
    value: 'SIZE',
    default: '128MiB',
    help: 'rate limit for new replicas per store, in bytes per second, averaged over a minute',
  },
  'merge-after': {
    value: 'TIME',
    default: '10m',
    help: 'time after which an empty or cold shard merges into the next one; 0s disables merges',
  },
  'merge-percent': {
    value: 'N',
    default: '75',
    help: 'share (%, at most 90) of --shard-capacity that two shards may fill together to be merged; 0 merges only empty shards',
  },
  'hash-check-interval': {
    value: 'TIME',
    default: '24h',
    help: "interval of the consistency check, which compares each shard's replicas; 0s disables it",
  },
  'scrub-interval': {
    value: 'TIME',
    default: '24h',
    help: "interval of the pass that removes deleted and overwritten values from the node's files",
  },
  labels: {
    value: 'KEY=VALUE,...',
    default: '',
    help: 'topology labels, such as zone=a,host=h1; Prophet spreads replicas by zone and host',
  },
  'value-bytes-max': { value: 'SIZE', default: '1MiB', help: 'maximum value size, up to 8MiB' },
  'max-requests': {
    value: 'N',
    default: '8192',
    help: 'limit on in-flight requests, above which the node returns OVERLOADED',
  },
  memory: {
    value: 'SIZE',
    default: 'auto',
    help: 'memory that the budget for requests and responses is derived from, capped at 4GiB; auto: the cgroup limit, or 1GiB',
  },
  'index-memory': {
    value: 'SIZE',
    default: 'auto',
    help: 'memory that the indexes of all keyspaces may take on this node, which also sizes their cache; auto: derived from --memory, the cgroup limit, the machine and the heap limit',
  },
  'log-level': { value: 'LEVEL', default: 'info', help: 'debug, info, warn or error' },
  'log-format': {
    value: 'FORMAT',
    default: 'auto',
    help: 'json, pretty or auto (pretty on a terminal, otherwise json)',
  },
  'exit-with-parent': {
    isSwitch: true,
    default: 'false',
    help: 'shut down gracefully when standard input is closed',
  },
} as const satisfies Readonly<Record<string, Option>>;

export type OptionName = keyof typeof OPTIONS;

type ExitCode = (typeof NODE_EXIT_CODES)[keyof typeof NODE_EXIT_CODES];

const EXITS: Readonly<Record<ExitCode, string>> = {
  [NODE_EXIT_CODES.stopped]: 'graceful shutdown',
  [NODE_EXIT_CODES.failed]: 'failure; restart the node',
  [NODE_EXIT_CODES.usage]: 'invalid option, TLS files or volume',
  [NODE_EXIT_CODES.storeRemoved]:
    'the store was decommissioned; the node can rejoin only with an empty data directory',
  [NODE_EXIT_CODES.leftBehind]:
    'the cluster or the store has continued without this data directory (docs/operate/recovery.md)',
  [NODE_EXIT_CODES.foreign]: 'the data directory belongs to another cluster or node',
  [NODE_EXIT_CODES.forgottenMember]:
    'this Prophet member has lost its data directory; see `mkv prophet replace`',
  [NODE_EXIT_CODES.damaged]: 'the data directory is corrupt',
};

/** Matches up to 92 characters that end at a word boundary. */
const HELP_LINE = /\S.{0,91}(?= |$)/g;

/** For example `--data-dir DIR`. */
export function usageOf(name: string, { value }: Option): string {
  return value === undefined ? `--${name}` : `--${name} ${value}`;
}

function describeDefault(option: Option): string {
  const fallback = option.default ?? option.derivedDefault;
  if (fallback === undefined) return ' (required)';
  return fallback === '' || option.isSwitch ? '' : ` (default ${fallback})`;
}

export function helpText(): string {
  const lines = Object.entries<Option>(OPTIONS).flatMap(([name, option]) => [
    `  ${usageOf(name, option)}${describeDefault(option)}`,
    ...Array.from(option.help.matchAll(HELP_LINE), ([line]) => `        ${line}`),
  ]);
  return [
    'Usage: mkv server --name NAME --data-dir DIR --cluster-id ID \\',
    '         --initial-prophet NAME=HOST:PORT,... [options]',
    '',
    'Runs one MatrixKV node in the foreground. SIGTERM or SIGINT starts a graceful shutdown.',
    'To run a complete cluster on this machine, use `mkv local`.',
    '',
    'Options:',
    ...lines,
    '',
    'A SIZE is a number of bytes or has a unit (KiB, MiB, GiB). A TIME needs a unit (ms, s, m, h).',
    'Every option has an environment variable, such as MATRIXKV_DATA_DIR. Flags take precedence.',
    '',
    'Exit codes (the last line on standard error gives the reason for a failure):',
    ...Object.entries(EXITS).map(([code, help]) => `  ${code}  ${help}`),
    '',
  ].join('\n');
}
