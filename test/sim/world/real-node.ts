// The real node on simulated interfaces: `build` from src/node/wiring/node.ts, with the production
// transport over a simulated wire. No part of the node itself is replaced.

import type { PolicyService } from '../../../src/lib/auth/policy-service.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import {
  OLDEST_CLUSTER_VERSION,
  SUPPORTED_CLUSTER_VERSION,
} from '../../../src/lib/kernel/cluster/cluster-version.ts';
import { MatrixError } from '../../../src/lib/kernel/errors.ts';
import { chance, fork, type Random } from '../../../src/lib/kernel/random.ts';
import { NodeTransport } from '../../../src/node/core/transport/node-transport.ts';
import type { AdminService } from '../../../src/node/features/admin/admin-service.ts';
import type { KvService } from '../../../src/node/features/kv/kv-service.ts';
import { DEFAULT_SERVER_LIMITS } from '../../../src/node/server/limits.ts';
import { build, type Node } from '../../../src/node/wiring/node.ts';
import type { NodeConfig } from '../../../src/node/wiring/node-config.ts';
import type { Deployment } from './deployment.ts';
import { lossyTransport } from './lossy-transport.ts';
import type { MakeNode, NodePorts, SimulatedNode } from './machine.ts';
import { recordingObserver } from './recording-observer.ts';
import { simulatedCpu } from './simulated-cpu.ts';
import type { BackupServices, EnterEtcd } from './targets.ts';
import { PROPHETS } from './topologies.ts';
import { watchedTransport } from './watched-transport.ts';

/** The node settings that a seed chooses. */
export interface ClusterSettings {
  readonly shardCapacityBytes: number;
  /** How long a shard stays empty or cold before it merges. 0 disables merges. */
  readonly mergeAfterMs: number;
  /** Shards with keys merge too. Unless `loadWindowMs` is set, they do so under any load. */
  readonly mergesKeys?: boolean | undefined;
  /** A node splits its hot shards after three such windows in which it is saturated. */
  readonly loadWindowMs?: number | undefined;
  /** A follower that lags further behind needs a snapshot. */
  readonly logEntriesMax: number;
  /** Whether stores are drained. A fully drained store is removed, and its process must exit. */
  readonly drains: boolean;
  /** The members of Prophet hold no data. */
  readonly rolesApart: boolean;
  /** Sends one entry per message, applies one per turn, and allows few messages in flight. */
  readonly oneByOne: boolean;
  /** The interval of consistency checks. 0 disables them. */
  readonly hashCheckIntervalMs: number;
  /** The number of idle ticks after which a shard hibernates. */
  readonly quietTicks: number;
  /** Assigns the nodes round-robin to this many zones of two hosts each. 0 means no locations. */
  readonly zones: number;
  /**
   * `upgraded`: nodes start with a release of the oldest cluster version, until they are upgraded.
   * `reverted`: every second upgrade goes back to that release, and one member never leaves it.
   */
  readonly releases: 'current' | 'upgraded' | 'reverted';
  /** Turns on `--auth`, with this `--auth-max-age`. */
  readonly auth?: { readonly maxAgeMs: number };
  /** Overrides further limits of the store. */
  readonly limits?: NodeConfig['replicaLimits'];
  /** Turns on `--await-restore`. */
  readonly awaitsRestore?: boolean;
  /** Overrides the cluster id and Prophet's members after a recovery. */
  readonly cluster?: { readonly clusterId: string; readonly prophets: readonly string[] };
}

const CLUSTER_ID = 'simulated';
export const MAX_REPLICAS = 3;
/** As in the local cluster. */
const STORE_DOWN_AFTER_MS = 10_000;
const PREPARE_AFTER_MS = 10_000;
/** Short enough that a run includes many renewals. */
const RENEW_EVERY_MS = 5_000;

const MERGE_PERCENT = 75;
/** Longer than any run. */
const NEVER_MS = 2 ** 30;

/** Shards so small that a few keys split them. */
const SPLITTING_BYTES = [30, 60, 100];
const SHORT_LOGS = [4, 16, 64];
const HASH_CHECKS_MS = [500, 2_000, 8_000];
/** Shards hibernate after a brief idle period. */
const SLEEPY_TICKS = [2, 4, 10];
/** Fewer zones than replicas, or equally many. */
const ZONES = [2, MAX_REPLICAS];

/** No splits, snapshots, drains or consistency checks. */
export const USUAL_SETTINGS: ClusterSettings = {
  shardCapacityBytes: 2 ** 20,
  mergeAfterMs: 0,
  loadWindowMs: undefined,
  logEntriesMax: 10_000,
  drains: false,
  rolesApart: false,
  oneByOne: false,
  hashCheckIntervalMs: 0,
  quietTicks: 60,
  zones: 0,
  releases: 'current',
};

/** One entry is always sent and applied, however large. */
const ONE_BY_ONE = { messageBytesMax: 1, inflightMessagesMax: 2, applyBytesMax: 1 };

export function drawSettings(random: Random): ClusterSettings {
  const { shardCapacityBytes, logEntriesMax, hashCheckIntervalMs, quietTicks } = USUAL_SETTINGS;
  return {
    shardCapacityBytes: drawOne(random, SPLITTING_BYTES, shardCapacityBytes),
    logEntriesMax: drawOne(random, SHORT_LOGS, logEntriesMax),
    drains: chance(random, 1, 4),
    mergeAfterMs: USUAL_SETTINGS.mergeAfterMs,
    rolesApart: false,
    oneByOne: chance(random, 1, 4),
    hashCheckIntervalMs: drawOne(random, HASH_CHECKS_MS, hashCheckIntervalMs),
    quietTicks,
    zones: USUAL_SETTINGS.zones,
    releases: USUAL_SETTINGS.releases,
  };
}

export function drawZones(random: Random): number {
  return drawOne(random, ZONES, USUAL_SETTINGS.zones);
}

export function drawQuietTicks(random: Random): number {
  return drawOne(random, SLEEPY_TICKS, USUAL_SETTINGS.quietTicks);
}

/** Without a deployment Prophet's members are fixed. */
export function makeRealNode(settings: ClusterSettings, deployment?: Deployment): MakeNode {
  return (ports) => new RealNode(ports, settings, configOf(ports, settings, deployment));
}

class RealNode implements SimulatedNode {
  readonly kv: KvService;
  readonly etcd: EnterEtcd = (call) => this.#take(({ etcd }) => call(etcd));
  readonly #ports: NodePorts;
  readonly #settings: ClusterSettings;
  readonly #config: NodeConfig;
  #node: Node | undefined;
  #isStarted = false;
  #isClosing = false;
  readonly #inFlight = new Set<Promise<unknown>>();

  constructor(ports: NodePorts, settings: ClusterSettings, config: NodeConfig) {
    this.#config = config;
    this.#ports = ports;
    this.#settings = settings;
    this.kv = {
      get: (key, context) => this.#take(({ kv }) => kv.get(key, context)),
      put: (request, context) => this.#take(({ kv }) => kv.put(request, context)),
      delete: (request, context) => this.#take(({ kv }) => kv.delete(request, context)),
      batch: (writes, context) => this.#take(({ kv }) => kv.batch(writes, context)),
      commit: (request, context) => this.#take(({ kv }) => kv.commit(request, context)),
      read: (request, context) => this.#take(({ kv }) => kv.read(request, context)),
      openSnapshot: (range, context) => this.#take(({ kv }) => kv.openSnapshot(range, context)),
      renewSnapshot: (token, context) => this.#take(({ kv }) => kv.renewSnapshot(token, context)),
      closeSnapshot: (token, context) => this.#take(({ kv }) => kv.closeSnapshot(token, context)),
      count: (range, context) => this.#take(({ kv }) => kv.count(range, context)),
      scan: (request, context) => this.#take(({ kv }) => kv.scan(request, context)),
      deleteRange: (range, context) => this.#take(({ kv }) => kv.deleteRange(range, context)),
      grant: (request, context) => this.#take(({ kv }) => kv.grant(request, context)),
      renew: (id, context) => this.#take(({ kv }) => kv.renew(id, context)),
      revoke: (id, context) => this.#take(({ kv }) => kv.revoke(id, context)),
      listLeases: (request, context) => this.#take(({ kv }) => kv.listLeases(request, context)),
      showLease: (id, context) => this.#take(({ kv }) => kv.showLease(id, context)),
      watch: (request, context) => this.#take(({ kv }) => kv.watch(request, context)),
    };
  }

  async start(): Promise<void> {
    const { clock, diskSpace, openEngine, lossiness, name, wire } = this.#ports;
    const random = fork(this.#ports.random);
    const observer = recordingObserver(this.#ports);
    const config = this.#config;
    const transport = new NodeTransport({
      wire,
      clock,
      random: fork(random),
      observer,
      clusterId: this.#settings.cluster?.clusterId ?? CLUSTER_ID,
      listenAddress: name,
      address: name,
      prophetMembers: config.prophetMembers,
      supportedVersion: config.supportedVersion,
    });
    const node = await build(
      {
        clock,
        random: fork(random),
        observer,
        engine: await openEngine((error) => this.#end(error)),
        transport: watchedTransport(
          lossyTransport(transport, { clock, random: fork(random), lossiness, name }),
          this.#ports,
        ),
        diskSpace: async () => diskSpace(),
        cpuTimes: simulatedCpu(clock, name),
        onFatal: (error) => this.#end(error),
      },
      config,
    );
    this.#node = node;
    await node.start();
    this.#isStarted = true;
  }

  get fullKv(): KvService {
    return this.kv;
  }

  get admin(): AdminService | undefined {
    return this.#isStarted ? this.#node?.admin : undefined;
  }

  get policy(): PolicyService | undefined {
    return this.#isStarted ? this.#node?.policyAdmin : undefined;
  }

  get backup(): BackupServices | undefined {
    return this.#isStarted && !this.#isClosing ? this.#node : undefined;
  }

  /**
   * Follows the real shutdown order: leaderships, calls in flight, then the rest. A node that is
   * still starting just exits.
   */
  async stop(): Promise<void> {
    if (!this.#isStarted) return;
    await this.#node?.leave();
    this.#isClosing = true;
    const { closeGraceMs } = DEFAULT_SERVER_LIMITS;
    await Promise.race([
      Promise.allSettled(this.#inFlight),
      sleep(this.#ports.clock, closeGraceMs),
    ]);
    await this.#node?.stop();
  }

  #end(error: unknown): void {
    const isRemoved = error instanceof MatrixError && error.code === 'STORE_REMOVED';
    if (isRemoved && this.#settings.drains) this.#ports.retire(error);
    else this.#ports.ended(error);
  }

  /** A paused process handles the call when it resumes. A starting process rejects it. */
  #take<Answer>(call: (node: Node) => Promise<Answer>): Promise<Answer> {
    return new Promise((resolve, reject) => {
      this.#ports.clock.enter(() => {
        const node = this.#isStarted && !this.#isClosing ? this.#node : undefined;
        if (node === undefined) {
          reject(new MatrixError('UNAVAILABLE', 'The node starts or ends'));
          return;
        }
        const answer = call(node);
        this.#inFlight.add(answer);
        const end = (): void => {
          this.#inFlight.delete(answer);
        };
        answer.then(end, end);
        answer.then(resolve, reject);
      });
    });
  }
}

function configOf(
  ports: NodePorts,
  settings: ClusterSettings,
  deployment?: Deployment,
): NodeConfig {
  const { name, names, version } = ports;
  const { clusterId, prophets } = settings.cluster ?? {
    clusterId: CLUSTER_ID,
    prophets: PROPHETS.filter((prophet) => names.includes(prophet)),
  };
  const { candidates = prophets, listed = prophets, isJoining = false } = deployment ?? {};
  const isProphet = candidates.includes(name);
  // A reduced run may have too few nodes to separate the roles.
  const isApart = settings.rolesApart && names.length >= PROPHETS.length + MAX_REPLICAS;
  return {
    name,
    clusterId,
    roles: { isProphet, isData: !(prophets.includes(name) && isApart) },
    advertise: name,
    httpAdvertise: name,
    prophetMembers: listed.map((member) => ({ name: member, address: member })),
    isJoining: isJoining || !listed.includes(name),
    maxReplicas: MAX_REPLICAS,
    bootstrapExpect: MAX_REPLICAS,
    shardCapacityBytes: settings.shardCapacityBytes,
    mergeAfterMs: settings.mergeAfterMs,
    mergePercent: settings.mergesKeys === true ? MERGE_PERCENT : 0,
    splitLoad: 1,
    loadWindowMs: settings.loadWindowMs ?? NEVER_MS,
    replicaLimits: {
      logEntriesMax: settings.logEntriesMax,
      // About the size of three full logs, so that runs with short logs also have little memory.
      allLogsBytesMax: settings.logEntriesMax * 1024,
      ...(settings.oneByOne && ONE_BY_ONE),
      ...settings.limits,
    },
    renewEveryMs: RENEW_EVERY_MS,
    storeDownAfterMs: STORE_DOWN_AFTER_MS,
    prepareAfterMs: PREPARE_AFTER_MS,
    hashCheckIntervalMs: settings.hashCheckIntervalMs,
    quietTicks: settings.quietTicks,
    labels: labelsOf(names.indexOf(name), settings.zones),
    ...(settings.auth && { auth: settings.auth }),
    ...(settings.awaitsRestore && { awaitsRestore: true }),
    requestsMax: 8192,
    valueBytesMax: 2 ** 20,
    version,
    supportedVersion: isOldRelease(ports, settings)
      ? OLDEST_CLUSTER_VERSION
      : SUPPORTED_CLUSTER_VERSION,
  };
}

function isOldRelease({ name, version }: NodePorts, { releases }: ClusterSettings): boolean {
  const major = Number.parseInt(version, 10);
  if (releases === 'reverted') return name === PROPHETS.at(-1) || major % 2 === 1;
  return releases === 'upgraded' && major === 1;
}

function labelsOf(position: number, zones: number): NodeConfig['labels'] {
  if (zones === 0) return {};
  const zone = `zone ${position % zones}`;
  return { zone, host: `${zone}, host ${position % 2}` };
}

/** Returns the usual value in half of the runs, and one of the unusual ones otherwise. */
function drawOne(random: Random, unusual: readonly number[], usual: number): number {
  if (chance(random, 1, 2)) return usual;
  return unusual[random.below(unusual.length)] ?? usual;
}
