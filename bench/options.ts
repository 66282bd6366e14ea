// The command line of the benchmarks.

import { parseArgs } from 'node:util';
import { parseSize } from '../src/lib/kernel/quantity.ts';
import { orUsageError, readNumber, UsageError } from '../test/harness/usage-error.ts';
import type { BackupPlan } from './modes/backup/backup-costs.ts';
import type { FollowPlan } from './modes/backup/follow-costs.ts';
import type { ComparisonPlan } from './modes/compare/comparison.ts';
import {
  isWorkload,
  KUBERNETES_WORKLOADS,
  WORKLOADS,
  type WorkloadName,
} from './modes/compare/workloads.ts';
import type { GrowthPlan } from './modes/grow/growth.ts';
import type { KeyspacesPlan } from './modes/keyspaces/keyspace-run.ts';
import type { MovePlan } from './modes/move/move-run.ts';
import type { OperationsPlan } from './modes/operations/operation-run.ts';
import { type ClusterSize, PROPHET_SIZES } from './modes/prophet/prophet-load.ts';
import type { QueuePlan } from './modes/queue/queue-run.ts';
import type { RecoveryPlan } from './modes/recover/recovery.ts';
import type { ScaleOutPlan } from './modes/scale-out/scale-out-run.ts';
import { isScenario, SCENARIOS, type Scenario } from './modes/scenarios/scenario-plan.ts';
import type { ScenariosPlan } from './modes/scenarios/scenario-run.ts';
import type { ShardsPlan } from './modes/shards/many-shards.ts';
import type { TenantsPlan } from './modes/tenants/tenant-run.ts';
import { ASKED, type Asked } from './systems/bench-system.ts';

export interface BenchOptions {
  readonly mode: 'load' | (typeof SPECIAL_MODES)[number];
  /** The API that the load uses for MatrixKV in a comparison with etcd. */
  readonly api: Api;
  readonly ask: Asked | undefined;
  readonly usesTls: boolean;
  readonly splitsByLoad: boolean;
  readonly output: 'table' | 'json';
  readonly comparison: ComparisonPlan;
  readonly recovery: RecoveryPlan;
  readonly backup: BackupPlan;
  readonly follow: FollowPlan;
  readonly growth: GrowthPlan;
  readonly shards: ShardsPlan;
  readonly prophet: readonly ClusterSize[];
  readonly queue: QueuePlan;
  readonly keyspaces: KeyspacesPlan;
  readonly operations: OperationsPlan;
  readonly tenants: TenantsPlan;
  readonly move: MovePlan;
  readonly scaleOut: ScaleOutPlan;
  readonly scenarios: ScenariosPlan;
}

/** The client library, or a standard protocol. */
const APIS = ['client', 'http', 'grpc', 'etcd'] as const;
export type Api = (typeof APIS)[number];

/** Each of these modes is selected by its own option. */
const SPECIAL_MODES = [
  'etcd',
  'http',
  'recover',
  'backup',
  'follow',
  'grow',
  'shards',
  'prophet',
  'queue',
  'counter',
  'keyspaces',
  'operations',
  'tenants',
  'move',
  'kubernetes',
  'scale-out',
  'adapt',
  'scenarios',
] as const;
/** The defaults that differ between modes. */
const DEFAULTS = { seconds: '1.5', data: '1GB', shards: '1', keys: '10000', clients: '1,64,256' };
const MODE_DEFAULTS: Partial<Record<BenchOptions['mode'], Partial<typeof DEFAULTS>>> = {
  backup: { data: '500MB', shards: '1000' },
  grow: { seconds: '5', data: '100MB,1GB,4GB' },
  shards: { seconds: '30' },
  queue: { data: '32MB' },
  counter: { seconds: '5' },
  keyspaces: { data: '1GiB' },
  operations: { data: '1GiB' },
  tenants: { seconds: '30', keys: '90000' },
  move: { seconds: '30', data: '1GiB' },
  kubernetes: { keys: '300', clients: '1,16' },
  'scale-out': { seconds: '2' },
  adapt: { seconds: '10' },
};
const ALL_WORKLOADS = Object.keys(WORKLOADS).filter(isWorkload);
const CLIENTS_MAX = 4_096;
const ROUNDS_MAX = 100;
const SECONDS_MIN = 0.1;
const SECONDS_MAX = 600;
const KEYS_MIN = 100;
const KEYS_MAX = 10_000_000;
const VALUE_BYTES_MAX = 2 ** 20;
const DATA_BYTES_MIN = 1e6;
const DATA_BYTES_MAX = 1e12;
const SHARDS_MAX = 50_000;
const TENANTS = '30';
const FOLLOWED_TENANTS = '100';
const TENANTS_MAX = 100;

export const HELP = `Benchmarks a three-node MatrixKV cluster on this machine. Every write is fsynced before it is acknowledged.
Use an idle machine: check the load average that the benchmark prints first.

  npm run bench -- [options]                  throughput, latency, CPU time and memory
  npm run bench -- --against etcd [options]   compare with etcd in alternating runs; needs Go
                                              (https://go.dev/dl). About 25 minutes
      --api http|grpc                         drive MatrixKV with etcd's Go load generator instead of the client
                                              library, over HTTP/1.1 or unary gRPC calls to all nodes
      --ask leader|all                        with http or grpc: send requests of both systems to the leader, or to all members
      --api etcd                              compare a keyspace: clientv3 calls all members of both systems in turn
      --tls                                   with --api etcd, or --api grpc --ask all: TLS with client certificates, and --auth
      --no-load-splits                        without --api: start the nodes with --split-load 0
  npm run bench -- --http [options]           the HTTP API, driven by autocannon
  npm run bench -- --recover [options]        time to fail over, to restart a node, and to re-replicate a lost node
  npm run bench -- --backup [options]         speed and memory of a backup and a restore, and the size of a second backup.
                                              Needs free disk space of five times the data
      --shards N                              the number of shards for measuring the write pause (default 1000)
  npm run bench -- --follow [--size N]        restart and prune of a continuous backup of 100 (or N) busy keyspaces with a week of
                                              history, in storage that takes 100 ms for each request. About 5 minutes
  npm run bench -- --grow [options]           throughput, maximum latency, memory, disk usage and shards at 100 MB, 1 GB
                                              and 4 GB of data, with a JavaScript heap of 512 MiB. About 10 minutes
  npm run bench -- --shards N [options]       CPU time and memory of an idle cluster with N shards
  npm run bench -- --prophet                  CPU time of Prophet's leader with up to 300 simulated stores and 100000 shards
  npm run bench -- --queue [--data SIZE]      shards, disk and read time of a queue of 32MB that is replaced 100 times (--quick: 5)
  npm run bench -- --counter [options]        64 clients that increment one counter, beside 64 clients that put
  npm run bench -- --keyspaces [--data SIZE]  the etcd API beside etcd, with etcd's benchmark tool; 100 idle keyspaces; and the
                                              restart and re-replication of a keyspace of 1GiB. Needs Go. About 15 minutes
  npm run bench -- --operations [--data SIZE] each operation of the etcd API beside etcd, in a keyspace of 1GiB, through gRPC, the JSON
                                              gateway and the CLI. Needs Go, Linux, and 25MB of data or more. About 10 minutes
  npm run bench -- --tenants [--size N]       30 (or N) idle control planes as keyspaces of one cluster, and as one etcd each; and a
                                              quiet tenant beside one that saturates its keyspace. Needs Go and Linux. About 20 minutes
  npm run bench -- --move [--data SIZE]       time and memory of live moves, a snapshot and backups of a keyspace of 1GiB and of a tenth
                                              of it, and the p99 of a quiet neighbor. Needs Go, Linux, and ten times the data on disk
  npm run bench -- --kubernetes [options]     CPU time of a keyspace and of etcd under a real kube-apiserver, whose 1 and 16 --clients
                                              write, list and watch 300 ConfigMaps (--keys). Needs Go, Linux and .ci/install's kube
  npm run bench -- --scale-out                CPU time per get and put at the busiest of 3, 6 and 12 nodes, and the capacity that
                                              it projects. Needs Linux. About 3 minutes (--quick: 3 and 6 nodes)
  npm run bench -- --adapt                    how three saturated nodes with CPU quotas use three more, and merge their shards
                                              after the load. Needs Linux and root. About 5 minutes
  npm run bench -- --scenarios NAMES          any of these, also with --against etcd:
                                                txn         64 clients run two-key transactions across 2 shards (10 s)
                                                watch       the delivery latency from one writer to 1000 watchers (20 s)
                                                expiry      100000 keys expire in one second under load (after 30 s)
                                                idle-watch  whether 100 shards with 10000 idle watchers hibernate (45 s)
      --size N, --shards N, --seconds N       replace the number of clients, watchers or keys, the shards and the time

  --workloads NAMES   any of ${ALL_WORKLOADS.join(',')} (default: all that the API has)
  --values SIZES      value sizes (default 128B,1KiB,16KiB)
  --clients NUMBERS   concurrent clients, each with one operation in flight (default 1,64,256)
  --keys N            number of keys (default 10000; 90000 for the saturating tenant of --tenants)
  --seconds N         duration of each measurement, excluding warm-up (default 1.5; 2 with --scale-out, 5 with --grow and
                      --counter, 30 with --shards, --tenants and --move). The phases of --adapt are multiples of it (default 10)
  --data SIZE         data size for --recover (default 1GB) and --backup (500MB); a list for --grow, such as 100MB,1GB
  --rounds N          number of repetitions; the median is reported (default 3)
  --quick             default to one round, values of 128 B and 100MB of data; with --prophet, only 1000 shards
  --output KIND       table, or json with every measurement, the machine and the options (default table)

mixed-95 and mixed-50 are 95 % and 50 % reads; the rest are writes, and some keys are hot.
A scan reads 100 consecutive keys and a batch writes 16 keys; each counts as one operation.
update and list need --api etcd, and are kube-apiserver's: each client compares the revision of its own key and
then puts it, or reads all keys in pages of 500. Each page counts as one operation.
By default, the etcd clients send requests to the leader, like the MatrixKV client library.
To save the results: npm run --silent bench -- --output json > result.json
To generate tables and charts: node bench/report/main.ts result.json CHARTS > page.md
`;

export function parseOptions(argv: readonly string[]): BenchOptions | 'help' {
  const { values } = orUsageError(() => parse(argv));
  if (values.help) return 'help';
  const { output } = values;
  if (output !== 'table' && output !== 'json') {
    throw new UsageError(`--output ${output} is not known: use table or json`);
  }
  const rounds = readNumber('rounds', values.rounds ?? (values.quick ? '1' : '3'), {
    min: 1,
    max: ROUNDS_MAX,
  });
  const mode = readMode(values);
  const defaults = defaultsOf(mode);
  const seconds = readSeconds(values.seconds ?? defaults.seconds);
  const sizes = readData(values, mode);
  const shards = readNumber('shards', values.shards ?? defaults.shards, {
    min: 1,
    max: SHARDS_MAX,
  });
  const api = readApi(values.api, mode);
  const grid = readGrid(values, { mode, api });
  return {
    mode,
    output,
    api,
    ask: readAsk(values.ask, api),
    usesTls: readTls(values, api),
    splitsByLoad: readSplitsByLoad(values, mode),
    comparison: { ...grid, rounds, seconds },
    recovery: { rounds, dataBytes: Math.max(...sizes) },
    backup: { rounds, dataBytes: Math.max(...sizes), shards },
    follow: { keyspaces: readTenants(values, mode), rounds },
    growth: { sizes, seconds },
    shards: { shards, seconds },
    prophet: values.quick ? PROPHET_SIZES.slice(0, 1) : PROPHET_SIZES,
    queue: { liveBytes: Math.max(...sizes), passes: values.quick ? 5 : 100 },
    keyspaces: { rounds, dataBytes: Math.max(...sizes) },
    operations: { dataBytes: Math.max(...sizes) },
    tenants: { tenants: readTenants(values, mode), keys: grid.keys, rounds, seconds },
    move: { dataBytes: Math.max(...sizes), seconds },
    scaleOut: { sizes: values.quick ? [3, 6] : [3, 6, 12], keys: grid.keys, rounds, seconds },
    scenarios: {
      scenarios: readScenarios(values, { shards, seconds }),
      rounds,
      withEtcd: values.against !== undefined,
    },
  };
}

/** `given` applies only where the command line has the option. */
function readScenarios(values: Values, given: ShardsPlan): readonly Scenario[] {
  if (values.scenarios === undefined) {
    if (values.size === undefined || values.tenants || values.follow) return [];
    throw new UsageError('--size needs --scenarios, --tenants or --follow');
  }
  return listOf(values.scenarios).map((name) => {
    if (!isScenario(name)) {
      const known = Object.keys(SCENARIOS).join(',');
      throw new UsageError(`--scenarios ${JSON.stringify(name)} is not known: use any of ${known}`);
    }
    const usual = SCENARIOS[name];
    return {
      name,
      size: readNumber('size', values.size ?? String(usual.size), { min: 1, max: KEYS_MAX }),
      shards: values.shards === undefined ? usual.shards : given.shards,
      seconds: values.seconds === undefined ? usual.seconds : given.seconds,
    };
  });
}

function readTenants({ size }: Values, mode: BenchOptions['mode']): number {
  const given = mode === 'tenants' || mode === 'follow' ? size : undefined;
  return readNumber('size', given ?? (mode === 'follow' ? FOLLOWED_TENANTS : TENANTS), {
    min: 1,
    max: TENANTS_MAX,
  });
}

function defaultsOf(mode: BenchOptions['mode']): typeof DEFAULTS {
  return { ...DEFAULTS, ...MODE_DEFAULTS[mode] };
}

function readMode({ against, shards, scenarios, ...flags }: Values): BenchOptions['mode'] {
  if (against !== undefined && against !== 'etcd') {
    throw new UsageError(`--against ${against} is not known: use etcd`);
  }
  const asked = {
    ...flags,
    scenarios: scenarios !== undefined,
    etcd: against === 'etcd' && scenarios === undefined,
    shards: shards !== undefined && !flags.backup && scenarios === undefined,
  };
  const modes = SPECIAL_MODES.filter((mode) => asked[mode]);
  if (modes.length > 1) {
    throw new UsageError(
      '--against, --http, --recover, --backup, --follow, --grow, --shards, --prophet, --queue, --counter, --keyspaces, --operations, --tenants, --move, --kubernetes, --scale-out, --adapt and --scenarios measure different things: choose one',
    );
  }
  return modes[0] ?? 'load';
}

function readApi(text: string | undefined, mode: BenchOptions['mode']): Api {
  const api = APIS.find((known) => known === (text ?? 'client'));
  if (api === undefined) throw new UsageError(`--api ${text} is not known: use ${APIS.join(', ')}`);
  if (text === undefined || mode === 'etcd') return api;
  if (mode === 'scenarios')
    throw new UsageError('--scenarios always uses the client library: omit --api');
  throw new UsageError('--api needs --against etcd, because it uses that load generator');
}

function readAsk(text: string | undefined, api: Api): Asked | undefined {
  if (text === undefined) return undefined;
  const ask = ASKED.find((known) => known === text);
  if (ask === undefined) throw new UsageError(`--ask ${text} is not known: use leader or all`);
  if (api === 'http' || api === 'grpc') return ask;
  throw new UsageError('--ask needs --api http or grpc: other clients choose their nodes');
}

function readTls({ tls, ask }: Values, api: Api): boolean {
  if (!tls || api === 'etcd' || (api === 'grpc' && ask === 'all')) return tls;
  throw new UsageError('--tls needs --api etcd, or --api grpc --ask all');
}

function readSplitsByLoad(values: Values, mode: BenchOptions['mode']): boolean {
  if (!values['no-load-splits']) return true;
  if (mode === 'etcd' && values.api === undefined) return false;
  throw new UsageError('--no-load-splits needs --against etcd, without --api or --scenarios');
}

/** Returns the sizes in ascending order. Only `--grow` accepts more than one. */
function readData(values: Values, mode: BenchOptions['mode']): readonly number[] {
  const usual = defaultsOf(mode).data;
  const sizes = listOf(values.data ?? (values.quick && mode !== 'queue' ? '100MB' : usual)).map(
    readDataSize,
  );
  if (mode === 'grow' || sizes.length === 1) return sizes.sort((a, b) => a - b);
  throw new UsageError(`--data ${values.data} lists several sizes: only --grow accepts a list`);
}

function readDataSize(text: string): number {
  const bytes = parseSize(text);
  if (bytes !== undefined && bytes >= DATA_BYTES_MIN && bytes <= DATA_BYTES_MAX) return bytes;
  throw new UsageError(
    `--data ${JSON.stringify(text)} is not a size from 1MB to 1000GB, such as 1GB`,
  );
}

function parse(argv: readonly string[]) {
  return parseArgs({
    args: [...argv],
    options: {
      against: { type: 'string' },
      api: { type: 'string' },
      ask: { type: 'string' },
      tls: { type: 'boolean', default: false },
      'no-load-splits': { type: 'boolean', default: false },
      http: { type: 'boolean', default: false },
      recover: { type: 'boolean', default: false },
      backup: { type: 'boolean', default: false },
      follow: { type: 'boolean', default: false },
      grow: { type: 'boolean', default: false },
      prophet: { type: 'boolean', default: false },
      keyspaces: { type: 'boolean', default: false },
      operations: { type: 'boolean', default: false },
      tenants: { type: 'boolean', default: false },
      move: { type: 'boolean', default: false },
      kubernetes: { type: 'boolean', default: false },
      'scale-out': { type: 'boolean', default: false },
      adapt: { type: 'boolean', default: false },
      counter: { type: 'boolean', default: false },
      queue: { type: 'boolean', default: false },
      shards: { type: 'string' },
      scenarios: { type: 'string' },
      size: { type: 'string' },
      data: { type: 'string' },
      workloads: { type: 'string' },
      values: { type: 'string' },
      clients: { type: 'string' },
      keys: { type: 'string' },
      rounds: { type: 'string' },
      seconds: { type: 'string' },
      quick: { type: 'boolean', default: false },
      output: { type: 'string', default: 'table' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
}

type Values = ReturnType<typeof parse>['values'];

function readGrid(
  values: Values,
  { mode, api }: Pick<BenchOptions, 'mode' | 'api'>,
): Omit<ComparisonPlan, 'rounds' | 'seconds'> {
  const usable = ALL_WORKLOADS.filter(
    (name) => api === 'etcd' || !KUBERNETES_WORKLOADS.includes(name),
  );
  const sizes = values.values ?? (values.quick ? '128B' : '128B,1KiB,16KiB');
  return {
    workloads: listOf(values.workloads ?? usable.join(',')).map((name) =>
      readWorkload(name, usable),
    ),
    valueBytes: listOf(sizes).map(readValueSize),
    clients: listOf(values.clients ?? defaultsOf(mode).clients).map((text) =>
      readNumber('clients', text, { min: 1, max: CLIENTS_MAX }),
    ),
    keys: readNumber('keys', values.keys ?? defaultsOf(mode).keys, {
      min: KEYS_MIN,
      max: KEYS_MAX,
    }),
  };
}

/** Splits a comma-separated list and removes duplicates. */
function listOf(text: string): readonly string[] {
  return [...new Set(text.split(',').map((part) => part.trim()))];
}

function readWorkload(name: string, usable: readonly WorkloadName[]): WorkloadName {
  if (isWorkload(name) && usable.includes(name)) return name;
  if (isWorkload(name)) throw new UsageError(`--workloads ${name} needs --api etcd`);
  const known = ALL_WORKLOADS.join(',');
  throw new UsageError(`--workloads ${JSON.stringify(name)} is not known: use any of ${known}`);
}

function readValueSize(text: string): number {
  const bytes = parseSize(text);
  if (bytes !== undefined && bytes >= 1 && bytes <= VALUE_BYTES_MAX) return bytes;
  throw new UsageError(
    `--values ${JSON.stringify(text)} is not a size from 1B to 1MiB, such as 16KiB`,
  );
}

function readSeconds(text: string): number {
  const seconds = Number(text);
  if (seconds >= SECONDS_MIN && seconds <= SECONDS_MAX) return seconds;
  throw new UsageError(`--seconds ${text} is not a number from ${SECONDS_MIN} to ${SECONDS_MAX}`);
}
