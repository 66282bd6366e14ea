// One node. The constructor of `Node` lists its components in dependency order, and the methods
// below it start and stop them.

import { AccessControl } from '../../lib/auth/access-control.ts';
import type { PolicyService } from '../../lib/auth/policy-service.ts';
import type { RestoreService } from '../../lib/backup/api/restore-service.ts';
import type { SnapshotService } from '../../lib/backup/api/snapshot-service.ts';
import { SUPPORTED_CLUSTER_VERSION } from '../../lib/kernel/cluster/cluster-version.ts';
import type { ClusterFacts } from '../../lib/kernel/cluster/membership.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { NO_ID, PROPHET_SHARD } from '../../lib/kernel/ids.ts';
import { fork } from '../../lib/kernel/random.ts';
import { Router } from '../core/routing/router.ts';
import { metaKey } from '../core/storage/keys.ts';
import type { LocalStore } from '../core/store/local-store.ts';
import type { Store } from '../core/store/store.ts';
import type { TransportHandlers } from '../core/transport/transport.ts';
import { installBackup } from '../features/backup/install-backup.ts';
import { type InstalledEtcd, installEtcd } from '../features/etcd/install-etcd.ts';
import { installKv } from '../features/kv/install-kv.ts';
import type { KvRouter } from '../features/kv/kv-router.ts';
import { StoreLoad } from '../features/load/store-load.ts';
import { type Ident, openIdent, readIdent } from '../integrity/disk-identity/ident.ts';
import { Introductions } from '../integrity/disk-identity/introductions.ts';
import { MemberDisks, probeOwnGroup } from '../integrity/disk-identity/member-disks.ts';
import { OwnIdentity } from '../integrity/disk-identity/own-identity.ts';
import { checkProphetMembers } from '../integrity/disk-identity/recovery-record.ts';
import { AddressBook } from '../prophet/client/address-book.ts';
import { AddressRefresh } from '../prophet/client/address-refresh.ts';
import type { ProphetService } from '../prophet/client/prophet-calls.ts';
import { createProphetClient } from '../prophet/client/prophet-client.ts';
import { ReplicationWatch } from '../prophet/client/replication-watch.ts';
import type { VersionReport } from '../prophet/members/local-member.ts';
import { ProphetMachine } from '../prophet/state/prophet-machine.ts';
import { Admin } from '../server/admin/admin.ts';
import type { AdminService } from '../server/admin/admin-service.ts';
import { localReports } from '../server/admin/cluster-reports.ts';
import { Admission } from '../server/admission.ts';
import { AuthReports } from '../server/auth/auth-reports.ts';
import { PolicyAdmin } from '../server/auth/policy-admin.ts';
import { PolicyCache } from '../server/auth/policy-cache.ts';
import { type ClientStreamOptions, clientStreams } from '../server/grpc/client-stream.ts';
import { admittedRequestsMax, serverLimits } from '../server/limits.ts';
import { RequestMetrics } from '../server/request-metrics.ts';
import { DataRole } from './data-role.ts';
import type { NodeConfig } from './node-config.ts';
import { NodeHealth } from './node-health.ts';
import type { NodePorts } from './node-ports.ts';
import { NodeStore } from './node-store.ts';
import { createCallHandler } from './peer-handlers.ts';
import { ProphetRole } from './prophet-role.ts';
import { shardKinds } from './shard-kinds.ts';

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
  readonly kv: KvRouter;
  readonly router: Router;
  readonly etcd: InstalledEtcd;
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
  readonly #storage: NodeStore;
  readonly #prophet: ProphetRole | undefined;
  readonly #client: ProphetService;
  readonly #data: DataRole;
  readonly #addresses: AddressRefresh;
  readonly #health: NodeHealth;
  readonly #onCall: TransportHandlers['onCall'];
  #isStopped = false;

  constructor(ports: NodePorts, config: NodeConfig, ident: Ident) {
    this.#ports = ports;
    this.#config = config;
    // Features must read through the store, whose engine makes a read error fatal.
    const { engine, ...shared } = ports;
    const { clock, observer, transport } = ports;
    const { name: nodeName, clusterId } = config;
    // Ids and secrets must never repeat, so their makers get `ports.random` instead of this fork.
    const random = fork(ports.random);
    const onFatal = (error: unknown): void => this.#fatal(error);

    // The identity of this node, and the addresses of the others.
    const addressBook = new AddressBook(config.prophetMembers);
    addressBook.learnMembership(ident.facts.membership);
    const identity = new OwnIdentity({
      ...ports,
      ident,
      write: (operations) => store.writeDurably(operations),
      renewEveryMs: config.renewEveryMs,
    });
    const clusterVersion = (): number => identity.reportedVersion;
    this.#addressBook = addressBook;
    this.#identity = identity;
    this.#introductions = new Introductions({
      clock,
      transport,
      addressBook,
      identity,
      name: nodeName,
      isMember: () =>
        addressBook.memberNamed(nodeName) !== undefined &&
        engine.get(metaKey(PROPHET_SHARD)) !== undefined,
      onLeftBehind: onFatal,
    });

    // The core: the replicas on their disk.
    const machine = config.roles.isProphet ? new ProphetMachine() : undefined;
    const kinds = shardKinds(clock, machine);
    const storage = new NodeStore({
      ports,
      config,
      kindOf: kinds.kindOf,
      addressBook,
      clusterVersion,
      listener: {
        onShardChanged: (shardId) => this.#data.link.onShardChanged(shardId),
        allocateIds: (count, splitReason) => this.#data.link.allocateIds(count, splitReason),
        onMaybeStale: (shardId) => this.#data.staleReplicas.suspect(shardId),
        onFatal,
      },
      onDiskLevel: () => this.#data.link.onShardChanged(),
    });
    const store: Store = storage.store;
    const localStore = (): LocalStore | undefined =>
      config.roles.isData && store.storeId !== NO_ID ? store : undefined;
    this.#storage = storage;

    // Placement: Prophet's local member, the client for its leader, and the store's heartbeats.
    this.#prophet =
      machine &&
      new ProphetRole({
        ...ports,
        config,
        store,
        machine,
        addressBook,
        identity,
        versions: () => this.#versions(),
        learn: (facts) => this.#learn(facts),
      });
    const local = this.#prophet && { name: nodeName, prophet: this.#prophet.service };
    const prophet = createProphetClient({
      clock,
      random,
      transport,
      addressBook,
      ...(local && { local }),
    });
    const cluster = { ...shared, nodeName, clusterId, addressBook, prophet, localStore };
    this.#client = prophet;
    this.#addresses = new AddressRefresh(cluster);
    this.#data = new DataRole({
      ...cluster,
      ports,
      config,
      random,
      identity,
      storage,
      supportedVersion: supportedBy(config),
      load: () => load.report(),
      onSplitAdvice: (advice) => load.takeAdvice(advice),
      onDraining: (isDraining) => this.#health.draining(isDraining),
      onEnded: (error) => this.#storeEnded(error),
    });

    // Access control.
    const cache = config.auth && new PolicyCache({ ...cluster, ...config.auth });
    const { tlsMode = 'off', isUnprotected = false } = config;
    const authReports = new AuthReports({ ...cluster, tlsMode, isUnprotected, cache });
    const policyAdmin = new PolicyAdmin({ ...cluster, reports: authReports });
    this.policyCache = cache;
    this.policyAdmin = policyAdmin;
    this.access = new AccessControl({ ...ports, policy: cache });

    // The core: the way to the leader of a shard.
    const limits = serverLimits(config);
    const stalledBytes = limits.bodyBytesInFlightMax / 2;
    const router = new Router({
      ...cluster,
      limits: { requestsInFlight: admittedRequestsMax(config), stalledBytes },
    });
    this.router = router;

    // The features.
    const committedVersion = async (deadline: number): Promise<number> =>
      (await prophet.cluster({}, deadline)).clusterVersion;
    const load: StoreLoad = new StoreLoad({
      ...cluster,
      cpuTimes: ports.cpuTimes,
      splitLoad: config.splitLoad ?? 0,
      windowMs: config.loadWindowMs,
      split: (shardId, keys, reason) => kv.leader.splitHot(shardId, keys, reason),
    });
    router.operations.listener = load.meter;
    const kv = installKv({
      ...cluster,
      store,
      router,
      kind: kinds.kv,
      capacityBytes: config.shardCapacityBytes,
      mergeAfterMs: config.mergeAfterMs ?? 0,
      mergedBytesMax: (config.shardCapacityBytes * (config.mergePercent ?? 0)) / 100,
      rateOf: (shardId) => load.rateOf(shardId),
      limits: config.replicaLimits,
      awaitsRestore: config.awaitsRestore === true,
      stale: this.#data.staleReplicas,
      clusterVersion,
      committedVersion,
      isBackingUp: (): boolean => backup.participant.isActive,
      isCrowded: () => storage.disk.level !== 'roomy',
      onFatal,
    });
    const backup = installBackup({
      ...cluster,
      ...config,
      config,
      store,
      router,
      policyAdmin,
      kv: kv.leader,
      beforeFinish: (limit) => this.etcd.skipLostRevisions(limit),
    });
    this.etcd = installEtcd({
      ...cluster,
      origin: (limit) => backup.restore.origin(limit),
      store,
      router,
      kind: kinds.keyspace,
      clusterVersion,
      committedVersion,
      ownPorts: (config.etcdListen ?? []).map((one) => ({ keyspace: '', ...one })),
      createsDefault: config.createsDefaultKeyspace === true,
    });
    this.#data.addJob(kv.merger);
    this.#data.addJob(load);
    this.#data.addJob(this.etcd.ports);
    this.kv = kv.router;
    this.snapshots = backup.snapshots;
    this.restore = backup.restore;

    // What the servers share, and the admin API.
    this.admission = new Admission(limits, ports);
    this.requests = new RequestMetrics(observer.metrics);
    const replication = config.isReadyWhenReplicated
      ? new ReplicationWatch({
          ...cluster,
          storeId: () => identity.storeId,
          hasCorruptReplicas: () => store.quarantined().length > 0,
        })
      : undefined;
    if (replication !== undefined) this.#data.addJob(replication);
    this.#health = new NodeHealth({
      replication,
      roles: config.roles,
      disk: () => storage.disk,
      tls: ports.tlsHealth,
      auth: { policy: cache, ...ports.verifiers },
      corrupt: () => store.quarantined(),
      hasProphetLeader: () => (store.replica(PROPHET_SHARD)?.leader ?? NO_ID) !== NO_ID,
    });
    const reports = localReports({
      clock,
      name: nodeName,
      requests: this.requests,
      etcd: this.etcd,
      prophet: local?.prophet,
    });
    this.admin = new Admin({
      ...cluster,
      kv: kv.router,
      reports,
      version: config.version,
      health: () => this.#health.report(),
    });

    // The calls of other nodes.
    this.#onCall = createCallHandler({
      localStore,
      prophet: () => local?.prophet,
      addressBook,
      operations: router.operations,
      confirmTerms: (query) => store.confirmTerms(query),
      readIndexes: (query, deadline) =>
        store.readIndexes(query, {
          deadline,
          onReads: (shard, reads) => load.meter.recordReads(shard, reads),
        }),
      hashes: store.hashes,
      backups: backup.participant,
      merges: kv.leader.merges,
      pins: kv.leader.pins,
      reports,
      authReports,
      etcdPorts: { name: nodeName, ports: this.etcd.ports.own },
      catalog: this.etcd.catalog,
      onFatal,
    });
  }

  /**
   * Opens the replicas on disk and starts the transport. Resolves before the node has joined its
   * cluster, which may have to wait for other nodes. `admin.health()` reports the progress.
   */
  async start(): Promise<void> {
    const { transport } = this.#ports;
    const { storeId } = this.#identity;
    if (storeId !== NO_ID) this.#storage.store.identify(storeId);
    this.#identity.announce();
    await this.#storage.disk.start();
    await this.#introductions.begin();
    await this.#storage.store.start();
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
    if (!this.#config.roles.isData) {
      this.#serveWithoutStore();
      return;
    }
    const onJoined = (): void => {
      // Not before the registration, because a policy change waits only for registered stores.
      this.policyCache?.start();
      this.#health.registered();
    };
    this.#data.join(onJoined).catch((error: unknown) => this.#storeEnded(error));
  }

  #serveWithoutStore(): void {
    this.#addresses.start();
    this.policyCache?.start();
  }

  /**
   * Prepares a shutdown: fails readiness and transfers every leadership to an up-to-date follower
   * while the node still serves. A further call transfers those that it has won since.
   */
  async leave(): Promise<void> {
    this.#health.stopping();
    await this.#storage.handOver();
  }

  /** Leaves, then stops all components. The engine is closed by its owner. Idempotent. */
  async stop(): Promise<void> {
    if (this.#isStopped) return;
    await this.router.drain();
    await this.leave();
    this.#isStopped = true;
    for (const part of [this.kv, this.etcd, this.#storage.disk, this.#data]) part.close();
    this.#addresses.close();
    this.policyCache?.close();
    this.#introductions.close();
    this.#identity.close();
    this.access.close();
    this.#prophet?.service.stop();
    await this.#storage.store.stop();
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
    this.#data.close();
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

  #handlers(): TransportHandlers {
    const ownGroup = {
      store: this.#storage.store,
      addressBook: this.#addressBook,
      versions: () => ({
        ...this.#versions(),
        clusterOptions: this.#prophet?.clusterOptions ?? {},
      }),
      disks: new MemberDisks({
        clusterId: this.#config.clusterId,
        engine: this.#ports.engine,
        write: (operations) => this.#storage.store.writeDurably(operations),
      }),
    };
    return {
      onEnvelope: (envelope, from) => {
        this.#addressBook.observe(from.storeId, from.address);
        const isFromMember = (): boolean =>
          this.#addressBook.mayActAs(envelope.from.replicaId, from.nonce);
        if (envelope.shardId !== PROPHET_SHARD || isFromMember())
          this.#storage.store.receive(envelope);
      },
      onFacts: (facts) => this.#inBackground(this.#learn(facts)),
      onCall: (request, from, options) =>
        probeOwnGroup(request, from, ownGroup) ?? this.#onCall(request, from, options),
      openBudget: () => this.admission.openPeer(),
      onClient: clientStreams(this.#clientOptions()),
      onSnapshot: (_from, header, chunks) => this.#storage.store.receiveSnapshot(header, chunks),
      onUnreachable: (address) => this.#storage.peerLost(address),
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
      kv: this.kv,
      access: this.access,
      places: this.kv,
      admission: this.admission,
      requests: this.requests,
    };
  }
}
