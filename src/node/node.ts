// Builds one node from injected dependencies: the real clock, disk and network for main.ts, and
// simulated ones for the simulator. The constructor of `Node` lists the components in dependency
// order.

import { AccessControl, type AccessControlOptions } from '../auth/access-control.ts';
import type { PolicyService } from '../auth/policy-service.ts';
import type { RestoreService } from '../backup/api/restore-service.ts';
import type { SnapshotService } from '../backup/api/snapshot-service.ts';
import { type Clock, sleep } from '../kernel/clock.ts';
import { SUPPORTED_CLUSTER_VERSION } from '../kernel/cluster-version.ts';
import { DEFAULT_DISK_THRESHOLDS, type DiskLevel, type DiskSpace } from '../kernel/disk-level.ts';
import { MatrixError } from '../kernel/errors.ts';
import { NO_ID, PROPHET_SHARD, type ReplicaId } from '../kernel/ids.ts';
import type { ClusterFacts } from '../kernel/membership.ts';
import type { Observer } from '../kernel/observer.ts';
import { fork, type Random } from '../kernel/random.ts';
import { AuthReports } from './auth/auth-reports.ts';
import { PolicyAdmin } from './auth/policy-admin.ts';
import { PolicyCache } from './auth/policy-cache.ts';
import { SnapshotCoordinator } from './backup/snapshot/snapshot-coordinator.ts';
import { AddressBook } from './prophet-client/address-book.ts';
import { AddressRefresh } from './prophet-client/address-refresh.ts';
import type { ProphetService } from './prophet-client/prophet-calls.ts';
import { createProphetClient } from './prophet-client/prophet-client.ts';
import { ProphetLink, type StoreStats } from './prophet-client/prophet-link.ts';
import { type Ballast, DiskWatch } from './disk/disk-watch.ts';
import { type Ident, openIdent, readIdent } from './disk-identity/ident.ts';
import { Introductions } from './disk-identity/introductions.ts';
import { MemberDisks, probeOwnGroup } from './disk-identity/member-disks.ts';
import { OwnIdentity } from './disk-identity/own-identity.ts';
import { checkProphetMembers } from './disk-identity/recovery-record.ts';
import { Maintenance } from './maintenance/maintenance.ts';
import type { NodeConfig } from './node-config.ts';
import { NodeHealth } from './node-health.ts';
import { createCallHandler } from './peer-handlers.ts';
import type { VersionReport } from './prophet/members/local-member.ts';
import { ProphetMachine } from './prophet/state/prophet-machine.ts';
import { ProphetRole } from './prophet-role.ts';
import { RestoreCoordinator } from './backup/restore/restore-coordinator.ts';
import { Admin } from './admin/admin.ts';
import { type LocalReports, localReports } from './admin/cluster-reports.ts';
import { Router, type RouterOptions } from './routing/router.ts';
import type { AdminService, KvService, PlaceService, TlsHealth } from './kv/kv-service.ts';
import { Admission } from './server/admission.ts';
import { ClientStream, type ClientStreamOptions } from './server/grpc/client-stream.ts';
import { GrpcKv } from './server/grpc/grpc-kv.ts';
import { serverLimits } from './server/limits.ts';
import { RequestMetrics } from './server/request-metrics.ts';
import type { ReplicaDescriptor } from './shard/model/shard-meta.ts';
import type { Engine } from './storage/engine.ts';
import { metaKey } from './storage/keys.ts';
import type { LocalStore } from './store/local-store.ts';
import { STORE_LIMITS } from './store/space/limits.ts';
import { Store } from './store/store.ts';
import type { Envelope, Transport, TransportHandlers } from './transport/transport.ts';

/** The node's external dependencies, all of which can be simulated. */
export interface NodePorts extends Pick<AccessControlOptions, 'auditLog' | 'verifiers'> {
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: Observer;
  readonly engine: Engine;
  readonly transport: Transport;
  /** Measures the volume that holds the data directory. */
  readonly diskSpace: () => Promise<DiskSpace>;
  /** An optional ballast file on the same volume. */
  readonly ballast?: Ballast;
  /** Absent with `--tls off`. */
  readonly tlsHealth?: (() => TlsHealth) | undefined;
  /** Lets the owner of the process collect the garbage of a restore early. */
  readonly onRestoredBytes?: (bytes: number) => void;
  /** Reports a fatal error. The process must exit. */
  readonly onFatal: (error: unknown) => void;
}

/**
 * Heartbeat 150 ms, election 1 to 2 s (ADR 0009). An idle shard hibernates after 3 s (ADR 0018).
 */
const TIMING = {
  tickMs: 50,
  heartbeatTicks: 3,
  electionTicks: 20,
  quietTicks: 60,
  skipsCommitBroadcast: true,
  hasThriftyReads: true,
};
/** How long a stopping node waits for its leadership transfers. */
const HANDOVER_MS = 1500;
const HANDOVER_STEP_MS = 25;
/**
 * How long a node that is out of space keeps writing, so that it can report the reason to Prophet.
 */
const FINAL_REPORT_MS = 300;

/** Checks the identity of the data directory and builds the node. Throws before any change. */
export async function build(ports: NodePorts, config: NodeConfig): Promise<Node> {
  const { engine, random } = ports;
  if (readIdent(engine)?.facts.membership === undefined) checkProphetMembers(engine, config);
  const ident = await openIdent(engine, { ...config, random });
  return new Node(ports, config, ident);
}

function supportedBy(config: NodeConfig): number {
  return config.supportedVersion ?? SUPPORTED_CLUSTER_VERSION;
}

export class Node {
  /** The services for clients and administrators. Every node provides them. */
  readonly kv: KvService &
    PlaceService &
    Pick<Router, 'resolver' | 'leases' | 'priority' | 'close'>;
  readonly admin: AdminService;
  readonly policyAdmin: PolicyService;
  readonly restore: RestoreService;
  readonly snapshots: SnapshotService;
  /** This node's copy of the access policy. Undefined without `--auth`. */
  readonly policyCache: PolicyCache | undefined;
  /** Authenticates clients. The servers check permissions, and the services above do not. */
  readonly access: AccessControl;
  /** The memory budget for requests and responses, shared by all protocols. */
  readonly admission: Admission;
  /** Counts the requests of clients, over all protocols. */
  readonly requests: RequestMetrics;
  readonly #ports: NodePorts;
  readonly #config: NodeConfig;
  readonly #identity: OwnIdentity;
  readonly #addressBook: AddressBook;
  readonly #introductions: Introductions;
  readonly #disk: DiskWatch;
  readonly #store: Store;
  readonly #prophet: ProphetRole | undefined;
  readonly #client: ProphetService;
  readonly #link: ProphetLink;
  readonly #addresses: AddressRefresh;
  readonly #maintenance: Maintenance;
  readonly #health: NodeHealth;
  readonly #reports: LocalReports;
  readonly #authReports: AuthReports;
  #isLeaving = false;
  #isStopped = false;

  constructor(ports: NodePorts, config: NodeConfig, ident: Ident) {
    this.#ports = ports;
    this.#config = config;
    const { clock, observer, transport } = ports;
    const random = fork(ports.random);

    // The identity of this node and the addresses of the others.
    const addressBook = new AddressBook(config.prophetMembers);
    addressBook.learnMembership(ident.facts.membership);
    const identity = this.#buildIdentity(ident);
    this.#addressBook = addressBook;
    this.#identity = identity;
    this.#introductions = new Introductions({
      clock,
      transport,
      addressBook,
      identity,
      name: config.name,
      isMember: () =>
        addressBook.memberNamed(config.name) !== undefined &&
        ports.engine.get(metaKey(PROPHET_SHARD)) !== undefined,
      onLeftBehind: (error) => this.#fatal(error),
    });

    // The replicas and their disk.
    const machine = config.roles.isProphet ? new ProphetMachine() : undefined;
    this.#disk = this.#buildDiskWatch();
    this.#store = this.#buildStore(machine);

    // Prophet: the local member, the client for its leader, and the store's heartbeats.
    this.#prophet = machine && this.#buildProphet(machine);
    const local = this.#prophet && { name: config.name, prophet: this.#prophet.service };
    const forClient = { clock, random, transport, addressBook };
    const prophet = createProphetClient({ ...forClient, ...(local && { local }) });
    this.#client = prophet;
    this.#link = this.#buildLink(prophet);

    // The access policy. Token secrets need real randomness.
    const forPolicy = { ...ports, addressBook, prophet, nodeName: config.name };
    this.policyCache = config.auth && new PolicyCache({ ...forPolicy, ...config.auth });
    this.#authReports = this.#buildAuthReports();
    this.policyAdmin = new PolicyAdmin({ ...forPolicy, reports: this.#authReports });

    // Client and admin requests, which are served locally or forwarded.
    const localStore = (): LocalStore | undefined => this.#localStore();
    const shared = { clock, random, observer, localStore, transport, addressBook, prophet };
    // Session ids must never repeat, so the router gets real randomness, not a forked generator.
    const router = this.#buildRouter({ ...shared, random: ports.random });
    this.kv = router;
    const { policyAdmin } = this;
    this.restore = new RestoreCoordinator({ ...shared, router, policyAdmin, config });
    this.access = new AccessControl({ ...ports, policy: this.policyCache });
    this.admission = new Admission(serverLimits(config), ports);
    this.requests = new RequestMetrics(observer.metrics);
    this.#health = this.#buildHealth();
    const reported = { name: config.name, requests: this.requests, prophet: local?.prophet };
    this.#reports = localReports({ clock, ...reported });
    this.admin = new Admin({
      ...shared,
      router,
      reports: this.#reports,
      nodeName: config.name,
      version: config.version,
      health: () => this.#health.report(),
    });
    this.snapshots = new SnapshotCoordinator({ ...forPolicy, ...config, store: this.#store });

    // Background maintenance of addresses and replicas.
    this.#addresses = new AddressRefresh(shared);
    this.#maintenance = this.#buildMaintenance(shared, router);
  }

  /**
   * Opens the replicas on disk and starts the transport. Resolves before the node has joined its
   * cluster, which may have to wait for other nodes. `admin.health()` reports the progress.
   */
  async start(): Promise<void> {
    const { transport } = this.#ports;
    const { storeId } = this.#identity;
    if (storeId !== NO_ID) this.#store.identify(storeId);
    this.#identity.announce();
    await this.#disk.start();
    await this.#introductions.begin();
    await this.#store.start();
    await transport.start(this.#handlers());
    // Peers that were contacted earlier failed to connect back, and would otherwise back off.
    this.#identity.announce();
    this.#identity.startRenewing();
    this.#introductions.start();
    this.#health.opened();
    const member = this.#prophet?.run({
      prophet: this.#client,
      isStopped: () => this.#isStopped,
      onAdmitted: () => this.#beginStore(),
      onState: (state) => this.#health.member(state),
    });
    if (member === undefined) this.#beginStore();
    else this.#inBackground(member);
  }

  #beginStore(): void {
    if (this.#config.roles.isData) this.#join().catch((error: unknown) => this.#storeEnded(error));
    else this.#serveWithoutStore();
  }

  #serveWithoutStore(): void {
    this.#addresses.start();
    this.policyCache?.start();
  }

  /**
   * Prepares a shutdown: fails readiness and transfers every leadership to an up-to-date follower
   * while the node still serves. Idempotent.
   */
  async leave(): Promise<void> {
    if (this.#isLeaving) return;
    this.#isLeaving = true;
    this.#health.stopping();
    await this.#handOver();
  }

  /** Leaves, then stops all components. The engine is closed by its owner. Idempotent. */
  async stop(): Promise<void> {
    if (this.#isStopped) return;
    await this.leave();
    this.#isStopped = true;
    for (const part of [this.kv, this.#disk, this.#link, this.#maintenance]) part.close();
    this.#addresses.close();
    this.policyCache?.close();
    this.#introductions.close();
    this.#identity.close();
    this.access.close();
    this.#prophet?.service.stop();
    await this.#store.stop();
    await this.#ports.transport.close();
  }

  /** A membership applies to addresses immediately, and to everything else once it is durable. */
  #learn({ clusterVersion, membership }: ClusterFacts): Promise<void> {
    this.#addressBook.learnMembership(membership);
    return this.#identity.learn({ clusterVersion, membership: this.#addressBook.membership });
  }

  #versions(): VersionReport {
    const { clusterVersion } = this.#identity.facts;
    return { clusterVersion, supportedVersion: supportedBy(this.#config) };
  }

  /** Registers the store with Prophet, which assigns its id once, and starts the heartbeats. */
  async #join(): Promise<void> {
    const { storeId, initialShards } = await this.#link.register();
    if (this.#isStopped) return;
    if (this.#identity.storeId !== storeId) {
      await this.#identity.become(storeId);
      this.#ports.observer.log.info({ store: storeId }, 'Store id assigned');
    }
    this.#store.identify(storeId);
    for (const meta of initialShards) await this.#store.createInitial(meta);
    if (this.#isStopped) return;
    this.#link.start(this.#store);
    this.#maintenance.start();
    // Not before the registration, because a policy change waits only for registered stores.
    this.policyCache?.start();
    this.#health.registered();
  }

  #localStore(): LocalStore | undefined {
    return this.#config.roles.isData && this.#store.storeId !== NO_ID ? this.#store : undefined;
  }

  #send(envelope: Envelope): void {
    const address = this.#addressOf(envelope.shardId, envelope.to);
    if (address !== undefined) this.#ports.transport.send(address, envelope);
  }

  /** Members of Prophet's group are found by their replica id, all others by their store. */
  #addressOf(
    shardId: number,
    replica: Pick<ReplicaDescriptor, 'replicaId' | 'storeId'>,
  ): string | undefined {
    if (shardId === PROPHET_SHARD)
      return this.#addressBook.memberAddress(replica.replicaId as ReplicaId);
    return this.#addressBook.addressOf(replica.storeId);
  }

  #measure(): StoreStats {
    const { sending, receiving } = this.#store.snapshots;
    const { space, level } = this.#disk;
    const snapshots = { snapshotsSending: sending, snapshotsReceiving: receiving };
    return { ...space, diskLevel: level, ...snapshots };
  }

  #diskIsAt(level: DiskLevel): void {
    this.#store.diskIsAt(level);
    this.#link.onShardChanged();
    if (level === 'exhausted') this.#inBackground(this.#handOver());
  }

  #diskIsOutOfSpace(isOut: boolean): void {
    if (isOut) this.#inBackground(this.#stopWriting());
    else this.#store.resume();
  }

  /** Notifies Prophet, transfers leaderships, and stops writing before a write can hit ENOSPC. */
  async #stopWriting(): Promise<void> {
    await Promise.all([this.#handOver(), sleep(this.#ports.clock, FINAL_REPORT_MS)]);
    if (this.#disk.isOutOfSpace) this.#store.hold();
  }

  async #handOver(): Promise<void> {
    const { clock } = this.#ports;
    const deadline = clock.now() + HANDOVER_MS;
    const handed = this.#store.transferLeaders();
    while (handed.some((replica) => replica.isLeader) && clock.now() < deadline) {
      await sleep(clock, HANDOVER_STEP_MS);
    }
  }

  #inBackground(work: Promise<void>): void {
    work.catch((error: unknown) => this.#fatal(error));
  }

  /** A Prophet member outlives its store, because losing it too would endanger the quorum. */
  #storeEnded(error: unknown): void {
    const isRemoved = error instanceof MatrixError && error.code === 'STORE_REMOVED';
    if (!isRemoved || this.#prophet === undefined) {
      this.#fatal(error);
      return;
    }
    this.#ports.observer.log.warn(
      { store: this.#identity.storeId },
      'Store was removed; the node keeps running because it has the role prophet',
    );
    this.#link.close();
    this.#maintenance.close();
    this.#serveWithoutStore();
    this.#health.removed();
  }

  #fatal(error: unknown): void {
    if (this.#isStopped) return;
    const { onFatal } = this.#ports;
    const isLeftBehind = error instanceof MatrixError && error.code === 'LEFT_BEHIND';
    if (isLeftBehind) void this.#identity.withdraw().then(() => onFatal(error));
    else onFatal(error);
  }

  // ---- components with many options, in constructor order --------------------------------------

  #buildIdentity(ident: Ident): OwnIdentity {
    const { clock, random, transport } = this.#ports;
    return new OwnIdentity({
      ident,
      clock,
      random,
      transport,
      write: (operations) => this.#store.writeDurably(operations),
      renewEveryMs: this.#config.renewEveryMs,
    });
  }

  #buildDiskWatch(): DiskWatch {
    const { clock, observer, diskSpace, ballast } = this.#ports;
    const { diskThresholds, ballastBytes } = this.#config;
    return new DiskWatch({
      clock,
      observer,
      diskSpace,
      ballast,
      ballastBytes,
      thresholds: diskThresholds ?? DEFAULT_DISK_THRESHOLDS,
      onLevel: (level) => this.#diskIsAt(level),
      onOutOfSpace: (isOut) => this.#diskIsOutOfSpace(isOut),
      pendingBytes: () => this.#store.pendingBytes(),
    });
  }

  #buildStore(prophetMachine: ProphetMachine | undefined): Store {
    const { clock, random, observer, engine, transport } = this.#ports;
    return new Store({
      engine,
      clock,
      random: fork(random),
      idRandom: random,
      observer,
      timing: { ...TIMING, quietTicks: this.#config.quietTicks ?? TIMING.quietTicks },
      shardCapacityBytes: this.#config.shardCapacityBytes,
      limits: this.#config.replicaLimits ?? {},
      awaitsRestore: this.#config.awaitsRestore,
      onRestoredBytes: this.#ports.onRestoredBytes,
      clusterVersion: () => this.#identity.facts.clusterVersion,
      space: this.#disk.account,
      ...(prophetMachine && { prophetMachine }),
      listener: {
        onShardChanged: (shardId) => this.#link.onShardChanged(shardId),
        allocateIds: (count) => this.#link.allocateIds(count),
        onMaybeStale: (shardId) => this.#maintenance.stale.suspect(shardId),
        onFatal: (error) => this.#fatal(error),
      },
      resolver: () => this.kv.resolver,
      sweeper: () => this.kv.leases,
      send: (envelope) => this.#send(envelope),
      streamSnapshot: async (to, snapshot) => {
        const address = this.#addressOf(to.shardId, to.replica);
        if (address === undefined)
          throw new Error(`Store ${to.replica.storeId} has no address yet`);
        await transport.sendSnapshot(address, { toStoreId: to.replica.storeId, ...snapshot });
      },
    });
  }

  #buildProphet(machine: ProphetMachine): ProphetRole {
    return new ProphetRole({
      ...this.#ports,
      config: this.#config,
      store: this.#store,
      machine,
      addressBook: this.#addressBook,
      identity: this.#identity,
      versions: () => this.#versions(),
      learn: (facts) => this.#learn(facts),
    });
  }

  #buildLink(prophet: ProphetService): ProphetLink {
    const { clock, random, observer, transport } = this.#ports;
    const { name, advertise, httpAdvertise, version, labels, roles } = this.#config;
    return new ProphetLink({
      clock,
      random: fork(random),
      observer,
      prophet,
      addressBook: this.#addressBook,
      descriptor: {
        id: this.#identity.storeId,
        name,
        address: advertise,
        httpAddress: httpAdvertise,
        version,
        labels,
        isProphetMember: roles.isProphet,
      },
      identity: this.#identity,
      supportedVersion: supportedBy(this.#config),
      measure: async () => this.#measure(),
      onStoreUpdates: ({ stores, fullStoreIds, isDraining }) => {
        transport.learn(stores);
        this.#store.learnFullStores(fullStoreIds);
        this.#health.draining(isDraining);
      },
      onFatal: (error) => this.#storeEnded(error),
    });
  }

  #buildRouter(options: RouterOptions & { readonly prophet: ProphetService }): Router {
    return new Router({
      ...options,
      clusterId: this.#config.clusterId,
      limits: {
        requestsInFlight: this.#config.requestsMax,
        stalledBytes: serverLimits(this.#config).bodyBytesInFlightMax / 2,
      },
      clusterVersion: () => this.#identity.facts.clusterVersion,
      committedVersion: async (deadline) =>
        (await options.prophet.cluster({}, deadline)).clusterVersion,
    });
  }

  #buildAuthReports(): AuthReports {
    const { name: nodeName, tlsMode = 'off', isUnprotected = false } = this.#config;
    const cache = this.policyCache;
    return new AuthReports({ ...this.#ports, nodeName, tlsMode, isUnprotected, cache });
  }

  #buildHealth(): NodeHealth {
    return new NodeHealth({
      roles: this.#config.roles,
      disk: () => this.#disk,
      tls: this.#ports.tlsHealth,
      auth: { policy: this.policyCache, ...this.#ports.verifiers },
      corrupt: () => this.#store.quarantined(),
      hasProphetLeader: () => (this.#store.replica(PROPHET_SHARD)?.leader ?? NO_ID) !== NO_ID,
    });
  }

  #buildMaintenance(shared: RouterOptions, router: Router): Maintenance {
    const { hashCheckIntervalMs, isUpgraded, mergeAfterMs = 0, replicaLimits } = this.#config;
    const { hashes, merges } = this.#store;
    return new Maintenance({
      ...shared,
      merges,
      mergeAfterMs,
      prophet: this.#client,
      checks: { hashes, intervalMs: hashCheckIntervalMs, isUrgent: isUpgraded },
      historyMs: replicaLimits?.historyMs ?? STORE_LIMITS.historyMs,
      send: (command, deadline) => router.propose(command, { deadline }),
      onFatal: (error) => this.#fatal(error),
    });
  }

  #handlers(): TransportHandlers {
    const onCall = createCallHandler({
      localStore: () => this.#localStore(),
      prophet: () => this.#prophet?.service,
      addressBook: this.#addressBook,
      hashes: this.#store.hashes,
      backups: this.#store.backups,
      priority: this.kv.priority,
      merges: this.#store.merges,
      reports: this.#reports,
      authReports: this.#authReports,
      onFatal: (error) => this.#fatal(error),
    });
    const clients = this.#clientOptions();
    const ownGroup = {
      store: this.#store,
      addressBook: this.#addressBook,
      versions: () => ({
        ...this.#versions(),
        clusterOptions: this.#prophet?.clusterOptions ?? {},
      }),
      disks: new MemberDisks({
        clusterId: this.#config.clusterId,
        engine: this.#ports.engine,
        write: (operations) => this.#store.writeDurably(operations),
      }),
    };
    return {
      onEnvelope: (envelope, from) => {
        this.#addressBook.observe(from.storeId, from.address);
        const isFromMember = (): boolean =>
          this.#addressBook.mayActAs(envelope.from.replicaId, from.nonce);
        if (envelope.shardId !== PROPHET_SHARD || isFromMember()) this.#store.receive(envelope);
      },
      onFacts: (facts) => this.#inBackground(this.#learn(facts)),
      onCall: (request, from, options) =>
        probeOwnGroup(request, from, ownGroup) ?? onCall(request, from, options),
      openBudget: () => this.admission.openPeer(),
      onClient: (link) => new ClientStream(link, clients),
      onSnapshot: (_from, header, chunks) => this.#store.receiveSnapshot(header, chunks),
      onUnreachable: (address) => {
        this.#store.peerLost((shardId, peer) => this.#addressOf(shardId, peer) === address);
      },
      newestStartOf: (storeId) => this.#prophet?.service.newestStartOf(storeId),
      onLeftBehind: (error) => this.#fatal(error),
    };
  }

  #clientOptions(): ClientStreamOptions {
    const { clock, observer } = this.#ports;
    const limits = serverLimits(this.#config);
    return {
      clock,
      observer,
      limits,
      clusterId: this.#config.clusterId,
      kv: new GrpcKv({ kv: this.kv, access: this.access, clock, limits }),
      access: this.access,
      places: this.kv,
      admission: this.admission,
      requests: this.requests,
    };
  }
}
