// Turns flags and environment variables into a frozen, validated Config, or into one sentence that
// names the invalid value and the remedy. Flags override MATRIXKV_<NAME> variables, which override
// defaults.

import type { DiskThresholds } from '../../lib/kernel/cluster/disk-level.ts';
import { NODE_NAME, readHostPort } from '../../lib/kernel/cluster/node-names.ts';
import type { HostPort } from '../../lib/kernel/quantity.ts';
import { formatHostPort } from '../../lib/kernel/quantity.ts';
import type { OptionName } from './config-options.ts';
import { type Environment, type OptionSource, readSource, reject } from './config-source.ts';
import { type EtcdListener, readEtcdListen } from './etcd-listen.ts';
import { readSecurity, type SecurityConfig } from './security-config.ts';

export type LogLevel = 'debug' | 'info' | 'warn' | 'error';
/** `auto` is `pretty` on a terminal and `json` elsewhere. */
export type LogFormat = 'auto' | 'json' | 'pretty';

export interface ProphetMember {
  readonly name: string;
  /** The `host:port` at which peers reach the member. */
  readonly address: string;
}

export interface Config extends SecurityConfig {
  readonly name: string;
  readonly dataDirectory: string;
  readonly clusterId: string;
  readonly roles: { readonly isProphet: boolean; readonly isData: boolean };
  /** The peer port. It also accepts the native protocol and gRPC from clients. */
  readonly listen: HostPort;
  /** The `host:port` at which peers reach this node. */
  readonly advertise: string;
  readonly http: HostPort;
  /** The `host:port` at which clients reach this node. */
  readonly httpAdvertise: string;
  /** Host names that proxies use for this node, and allowed browser origins; in lower case. */
  readonly httpNames?: readonly string[];
  /** Additional client ports. */
  readonly etcdListen?: readonly EtcdListener[];
  /** The first etcd call to the keyspace `default` creates it. */
  readonly createsDefaultKeyspace?: boolean;
  /** Sorted by name, so that every node derives the same replica ids. */
  readonly prophetMembers: readonly ProphetMember[];
  readonly isJoining: boolean;
  /** Clients are rejected until a restore has filled the cluster. */
  readonly awaitsRestore?: boolean;
  readonly isReadyWhenReplicated?: boolean;
  readonly requiresVolume?: boolean;
  readonly maxReplicas: number;
  /** The node was started without `--max-replicas`. */
  readonly isMaxReplicasDefault?: boolean;
  /** The number of stores that must register before the first shard is created. */
  readonly bootstrapExpect: number;
  readonly shardCapacityBytes: number;
  readonly replicaLimits: {
    /** The length at which a shard's Raft log is truncated (ADR 0004). */
    readonly logEntriesMax: number;
  };
  readonly diskThresholds: DiskThresholds;
  readonly storesPerVolume: number;
  /** The size of the ballast file. If undefined, it is a fraction of the disk size. */
  readonly ballastBytes: number | undefined;
  readonly storeDownAfterMs: number;
  /** The longest time that a new Prophet leader collects heartbeats before it moves replicas. */
  readonly prepareAfterMs: number;
  readonly copyBytesPerSecond: number;
  readonly hashCheckIntervalMs: number;
  readonly scrubIntervalMs: number;
  readonly splitLoad: number;
  readonly mergeAfterMs: number;
  readonly mergePercent: number;
  readonly labels: Readonly<Record<string, string>>;
  readonly valueBytesMax: number;
  /** The limit on in-flight requests, above which this node returns OVERLOADED. */
  readonly requestsMax: number;
  /** Overrides the process's memory limit, from which the request budget is derived. */
  readonly memoryBytes?: number;
  /** Overrides the memory limit for keyspace indexes, which is otherwise derived. */
  readonly indexMemoryBytes?: number;
  readonly log: { readonly level: LogLevel; readonly format: LogFormat };
  /** Shut down when standard input ends. A supervisor holds the other end of the pipe. */
  readonly exitWithParent: boolean;
}

/** A name, optionally followed by the number of recoveries (kernel/cluster/cluster-lineage.ts). */
const CLUSTER_ID = /^[a-z0-9][a-z0-9._-]{0,63}(?:-recovered-\d{1,6})?$/i;

const HOST_NAME = /^[a-z0-9](?:[a-z0-9._-]{0,251}[a-z0-9])?$/;

/** A label value may be as long as the name of a Kubernetes Node. */
const LABEL = /^[a-z0-9._-]{0,253}$/i;

/** Throws a MatrixError with the code INVALID_ARGUMENT, whose `text` is the message to print. */
export function parseConfig(argv: readonly string[], environment: Environment): Config {
  const source = readSource(argv, environment);
  const name = source.matching('name', NODE_NAME, 'node0');
  const roles = readRoles(source);
  const prophetMembers = readProphetMembers(source);
  const ownMember = prophetMembers.find((member) => member.name === name);
  const isJoining = source.isSet('join');
  if (roles.isProphet && ownMember === undefined && !isJoining) {
    reject(
      `--roles includes prophet, but --initial-prophet has no member ${name}: ` +
        `add ${name}=HOST:PORT to it on every node, or use --roles data, ` +
        'or use --join if the member is added to a running cluster',
    );
  }
  if (!roles.isProphet && ownMember !== undefined) {
    reject(`--initial-prophet lists ${name}, but --roles does not include prophet: add it`);
  }
  const maxReplicas = source.integer('max-replicas', { min: 1, max: 7 });
  const addresses = readAddresses(source, ownMember?.address);
  const etcdListen = readEtcdListen(source, [addresses.listen, addresses.http]);
  const clusterId = source.matching('cluster-id', CLUSTER_ID, 'my-cluster');
  return deepFreeze({
    name,
    dataDirectory: source.required('data-dir'),
    clusterId,
    roles,
    ...addresses,
    ...readHttpNames(source),
    ...(etcdListen.length > 0 && { etcdListen }),
    ...(source.isSet('create-default-keyspace') && { createsDefaultKeyspace: true }),
    ...readSecurity(source, { clusterId, ...addresses, etcdListen }),
    prophetMembers,
    isJoining,
    ...(source.isSet('await-restore') && { awaitsRestore: true }),
    ...(source.isSet('ready-when-replicated') && { isReadyWhenReplicated: true }),
    ...(source.isSet('require-volume') && { requiresVolume: true }),
    maxReplicas,
    isMaxReplicasDefault: !source.isGiven('max-replicas'),
    bootstrapExpect:
      source.text('bootstrap-expect') === undefined
        ? maxReplicas
        : source.integer('bootstrap-expect', { min: 1, max: 1_000 }),
    shardCapacityBytes: source.size('shard-capacity', { min: 512, max: 4 * 2 ** 30 }),
    replicaLimits: {
      logEntriesMax: source.integer('log-entries-max', { min: 10, max: 1_000_000 }),
    },
    diskThresholds: readDiskThresholds(source),
    storesPerVolume: source.integer('stores-per-volume', { min: 1, max: 1_000 }),
    ballastBytes:
      source.text('ballast') === 'auto'
        ? undefined
        : source.size('ballast', { min: 0, max: 2 ** 40 }),
    storeDownAfterMs: source.duration('store-down-after', { min: 1_000 }),
    prepareAfterMs: source.duration('prepare-after', { min: 0 }),
    copyBytesPerSecond: source.size('copy-rate', { min: 2 ** 20, max: 2 ** 40 }),
    splitLoad: source.integer('split-load', { min: 0, max: 1_000_000_000 }),
    mergeAfterMs: source.duration('merge-after', { min: 0 }),
    mergePercent: source.integer('merge-percent', { min: 0, max: 90 }),
    hashCheckIntervalMs: source.duration('hash-check-interval', { min: 0 }),
    scrubIntervalMs: source.duration('scrub-interval', { min: 1000 }),
    labels: readLabels(source),
    valueBytesMax: source.size('value-bytes-max', { min: 1, max: 8 * 2 ** 20 }),
    requestsMax: source.integer('max-requests', { min: 1, max: 1_000_000 }),
    ...readMemory(source),
    log: {
      level: source.oneOf('log-level', ['debug', 'info', 'warn', 'error']),
      format: source.oneOf('log-format', ['auto', 'json', 'pretty']),
    },
    exitWithParent: source.isSet('exit-with-parent'),
  });
}

function readMemory(source: OptionSource): Pick<Config, 'memoryBytes' | 'indexMemoryBytes'> {
  const range = { min: 2 ** 20, max: 2 ** 50 };
  return {
    ...(source.text('memory') !== 'auto' && { memoryBytes: source.size('memory', range) }),
    ...(source.text('index-memory') !== 'auto' && {
      indexMemoryBytes: source.size('index-memory', range),
    }),
  };
}

function readRoles(source: OptionSource): Config['roles'] {
  const value = source.required('roles');
  const roles = value.split(',').map((role) => role.trim());
  if (roles.some((role) => role !== 'prophet' && role !== 'data')) {
    reject(`--roles ${value} is not valid: use prophet, data or prophet,data`);
  }
  return { isProphet: roles.includes('prophet'), isData: roles.includes('data') };
}

type Addresses = Pick<Config, 'listen' | 'advertise' | 'http' | 'httpAdvertise'>;

/** Rejects a wildcard as an advertised address, because other hosts cannot connect to it. */
function readAddresses(source: OptionSource, memberAddress: string | undefined): Addresses {
  const listen = source.address('listen');
  const http = source.address('http');
  if (listen.port === http.port && listen.host === http.host) {
    reject(`--http and --listen are both ${formatHostPort(http)}: give them different ports`);
  }
  const given = (name: OptionName): string | undefined =>
    source.text(name) === undefined ? undefined : formatHostPort(source.address(name));
  const advertise = given('advertise') ?? memberAddress ?? formatHostPort(listen);
  const httpAdvertise = given('http-advertise') ?? formatHostPort(http);
  for (const [name, address] of Object.entries({ advertise, 'http-advertise': httpAdvertise })) {
    if (!/^(?:0\.0\.0\.0|\[::\]):/.test(address)) continue;
    reject(
      `${address} is a wildcard address: set --${name} to a HOST:PORT that other hosts can reach`,
    );
  }
  return { listen, advertise, http, httpAdvertise };
}

function readHttpNames(source: OptionSource): Pick<Config, 'httpNames'> {
  const value = source.text('http-names') ?? '';
  if (value === '') return {};
  const httpNames = value.split(',').map((name) => name.trim().toLowerCase());
  if (httpNames.every((name) => HOST_NAME.test(name))) return { httpNames };
  return reject(
    `--http-names ${value} is not a list of names: ` +
      'use NAME,NAME without a scheme or port, such as kv.example.com',
  );
}

function readProphetMembers(source: OptionSource): readonly ProphetMember[] {
  const value = source.required('initial-prophet');
  const members = splitPairs(value).map(([name, address]) => {
    const parsed = readHostPort(address ?? '');
    if (name === '' || parsed === undefined) {
      reject(
        `--initial-prophet ${value} is not a list of members: ` +
          'use NAME=HOST:PORT,NAME=HOST:PORT, such as node0=127.0.0.1:9080',
      );
    }
    return { name, address: formatHostPort(parsed) };
  });
  if (members.length > 7) reject(`--initial-prophet has ${members.length} members: use at most 7`);
  for (const key of ['name', 'address'] as const) {
    const seen = new Set(members.map((member) => member[key]));
    if (seen.size === members.length) continue;
    reject(`--initial-prophet ${value} has the same ${key} twice: give each member its own`);
  }
  return members.sort((a, b) => (a.name < b.name ? -1 : 1));
}

function readDiskThresholds(source: OptionSource): DiskThresholds {
  const percent = (name: OptionName): number => source.integer(name, { min: 1, max: 100 });
  const crowdedPercent = percent('disk-crowded-percent');
  const fullPercent = percent('disk-full-percent');
  const exhaustedPercent = percent('disk-exhausted-percent');
  if (crowdedPercent < fullPercent && fullPercent < exhaustedPercent) {
    return { crowdedPercent, fullPercent, exhaustedPercent };
  }
  return reject(
    `--disk-crowded-percent ${crowdedPercent}, --disk-full-percent ${fullPercent} and ` +
      `--disk-exhausted-percent ${exhaustedPercent} are not in ascending order: make each greater than the previous one`,
  );
}

/**
 * A label with an empty value is dropped, because Kubernetes substitutes an empty string for a
 * label that the Node or pod does not have.
 */
function readLabels(source: OptionSource): Readonly<Record<string, string>> {
  const value = source.text('labels') ?? '';
  if (value === '') return {};
  const pairs = splitPairs(value).map(([key, label]): [string, string] => {
    const isGood = /^[a-z0-9][a-z0-9./_-]{0,62}$/i.test(key);
    if (!isGood || label === undefined || !LABEL.test(label)) {
      reject(`--labels ${value} is not a list of labels: use KEY=VALUE, such as zone=a,host=h1`);
    }
    return [key, label];
  });
  if (pairs.length > 32) reject(`--labels has ${pairs.length} labels: use at most 32`);
  const labels = Object.fromEntries(pairs.filter(([, label]) => label !== ''));
  if (new Set(pairs.map(([key]) => key)).size < pairs.length) {
    reject(`--labels ${value} has the same key twice: use each key once`);
  }
  return labels;
}

function splitPairs(text: string): [string, string | undefined][] {
  return text.split(',').map((part) => {
    const at = part.indexOf('=');
    if (at < 0) return [part.trim(), undefined];
    return [part.slice(0, at).trim(), part.slice(at + 1).trim()];
  });
}

function deepFreeze<T extends object>(value: T): Readonly<T> {
  for (const part of Object.values(value)) {
    if (typeof part === 'object' && part !== null) deepFreeze(part);
  }
  return Object.freeze(value);
}
