// A node without features and servers: its identity, replicas, placement and routing. It replicates
// any state machine. `node.ts` builds the product on it, and `examples/own-store` another store.
// The constructor lists the components in dependency order, and the methods start and stop them.

import { AccessControl } from '../../lib/auth/access-control.ts';
import {
  OLDEST_CLUSTER_VERSION,
  SUPPORTED_CLUSTER_VERSION,
} from '../../lib/kernel/cluster/cluster-version.ts';
import type { ClusterFacts } from '../../lib/kernel/cluster/membership.ts';
import { hasCode } from '../../lib/kernel/errors.ts';
import { NO_ID, PROPHET_SHARD } from '../../lib/kernel/ids.ts';
import { fork } from '../../lib/kernel/random.ts';
import { PolicyCache } from '../access/policy-cache.ts';
import { Protection } from '../access/protection.ts';
import type { Cluster } from '../core/routing/cluster.ts';
import { Router } from '../core/routing/router.ts';
import type { RoutingLimits } from '../core/routing/routing-limits.ts';
import type { KindOf } from '../core/shard/model/state-machine.ts';
import { metaKey } from '../core/storage/keys.ts';
import type { LocalStore } from '../core/store/local-store.ts';
import type { TransportHandlers } from '../core/transport/transport.ts';
import { type Ident, openIdent, readIdent } from '../integrity/disk-identity/ident.ts';
import { Introductions } from '../integrity/disk-identity/introductions.ts';
import { MemberDisks, probeOwnGroup } from '../integrity/disk-identity/member-disks.ts';
import { OwnIdentity } from '../integrity/disk-identity/own-identity.ts';
import { checkProphetMembers } from '../integrity/disk-identity/recovery-record.ts';
import { AddressBook } from '../prophet/client/address-book.ts';
import { AddressRefresh } from '../prophet/client/address-refresh.ts';
import { createProphetClient } from '../prophet/client/prophet-client.ts';
import { ReplicationWatch } from '../prophet/client/replication-watch.ts';
import type { VersionReport } from '../prophet/members/local-member.ts';
import { ProphetMachine } from '../prophet/state/prophet-machine.ts';
import { DataRole, type DataRoleOptions, type Job } from './data-role.ts';
import type { NodeConfig } from './node-config.ts';
import { NodeHealth } from './node-health.ts';
import type { NodePorts } from './node-ports.ts';
import { NodeStore } from './node-store.ts';
import { createCallHandler, type FeatureCalls } from './peer-handlers.ts';
import { ProphetRole, withProphet } from './prophet-role.ts';

export interface CoreOptions {
  readonly ident: Ident;
  /** The kind of every shard but Prophet's. */
  readonly kindOf: KindOf;
  readonly routingLimits: Partial<RoutingLimits>;
}

/** What features add besides their services on the store and their operations on the router. */
interface Features extends Partial<Pick<DataRoleOptions, 'load' | 'onSplitAdvice'>> {
  readonly streams?: Pick<TransportHandlers, 'onClient' | 'openBudget'>;
  readonly calls?: FeatureCalls;
  readonly jobs?: readonly Job[];
  /** Closed before the core. */
  readonly parts?: readonly Pick<Job, 'close'>[];
}

/** Checks the identity of the data directory. Throws before any change. */
export function openIdentity({ engine, random }: NodePorts, config: NodeConfig): Promise<Ident> {
  if (readIdent(engine)?.facts.membership === undefined) checkProphetMembers(engine, config);
  return openIdent(engine, { ...config, random });
}

function supportedBy(config: NodeConfig): number {
  return config.supportedVersion ?? SUPPORTED_CLUSTER_VERSION;
}

export class CoreNode {
  readonly cluster: Cluster;
  readonly storage: NodeStore;
  /** This node's copy of the access policy. Undefined without `--auth`. */
  readonly policyCache: PolicyCache | undefined;
  readonly protection: Protection;
  /** Authenticates clients. The servers check permissions, and the services do not. */
  readonly access: AccessControl;
  readonly router: Router;
  protected features: Features = {};
  protected readonly identity: OwnIdentity;
  protected readonly prophetRole: ProphetRole | undefined;
  protected readonly data: DataRole;
  protected readonly health: NodeHealth;
  readonly #ports: NodePorts;
  readonly #config: NodeConfig;
  readonly #introductions: Introductions;
  readonly #addresses: AddressRefresh;
  #isStopped = false;

  constructor(ports: NodePorts, config: NodeConfig, { ident, kindOf, routingLimits }: CoreOptions) {
    this.#ports = ports;
    this.#config = config;
    const { clock, observer, engine, transport } = ports;
    const { name: nodeName, clusterId } = config;
    // Ids and secrets must never repeat, so their makers get `ports.random` instead of this fork.
    const random = fork(ports.random);
    const onFatal = (error: unknown): void => this.fatal(error);

    // The identity of this node, and the addresses of the others.
    const addressBook = new AddressBook(config.prophetMembers);
    addressBook.learnMembership(ident.facts.membership);
    const identity = new OwnIdentity({
      ...ports,
      ident,
      write: (operations) => store.writeDurably(operations),
      renewEveryMs: config.renewEveryMs,
    });
    this.identity = identity;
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

    // The replicas on their disk.
    const machine = config.roles.isProphet ? new ProphetMachine() : undefined;
    const storage = new NodeStore({
      ports,
      config,
      kindOf: withProphet(kindOf, machine),
      addressBook,
      listener: {
        onShardChanged: (shardId) => this.data.link.onShardChanged(shardId),
        onLeader: (route) => this.router.learnLeader(route),
        allocateIds: (count, splitReason) => this.data.link.allocateIds(count, splitReason),
        onMaybeStale: (shardId) => this.data.staleReplicas.suspect(shardId),
        onFatal,
      },
      onDiskLevel: () => this.data.link.onShardChanged(),
    });
    const { store }: NodeStore = storage;
    const localStore = (): LocalStore | undefined =>
      config.roles.isData && store.storeId !== NO_ID ? store : undefined;
    this.storage = storage;

    // Placement: Prophet's local member, the client for its leader, and the store's heartbeats.
    this.prophetRole =
      machine &&
      new ProphetRole({
        ...ports,
        config,
        store,
        machine,
        addressBook,
        identity,
        versions: () => this.#versions(),
        learn: (facts) => this.learn(facts),
      });
    const local = this.prophetRole && { name: nodeName, prophet: this.prophetRole.service };
    const prophet = createProphetClient({
      clock,
      random,
      transport,
      addressBook,
      ...(local && { local }),
    });
    const cluster = {
      clock,
      random: ports.random,
      observer,
      transport,
      nodeName,
      clusterId,
      addressBook,
      prophet,
      localStore,
    };
    this.cluster = cluster;
    this.#addresses = new AddressRefresh(cluster);
    this.data = new DataRole({
      ...cluster,
      ports,
      config,
      random,
      identity,
      storage,
      supportedVersion: supportedBy(config),
      jobs: () => [...(this.features.jobs ?? []), ...(replication ? [replication] : [])],
      load: () => this.features.load?.() ?? {},
      onSplitAdvice: (advice) => this.features.onSplitAdvice?.(advice),
      onDraining: (isDraining) => this.health.draining(isDraining),
      onEnded: (error) => this.#storeEnded(error),
    });

    this.policyCache = config.auth && new PolicyCache({ ...cluster, ...config.auth });
    // Without TLS, a node cannot reach a protected cluster.
    const isPlain = (config.tlsMode ?? 'off') === 'off';
    this.protection = new Protection({
      ...ports,
      hasAuth: config.auth !== undefined,
      record: () => identity.reportedProtection,
      knowsCluster: () =>
        isPlain || this.#knowsCluster() || store.replica(PROPHET_SHARD) !== undefined,
    });
    const { lockout } = this.protection;
    this.access = new AccessControl({ ...ports, policy: this.policyCache, lockout });
    this.router = new Router({ ...cluster, limits: routingLimits });

    const replication = config.isReadyWhenReplicated
      ? new ReplicationWatch({
          ...cluster,
          storeId: () => identity.storeId,
          hasCorruptReplicas: () => store.quarantined().length > 0,
        })
      : undefined;
    this.health = new NodeHealth({
      replication,
      roles: config.roles,
      disk: () => storage.disk,
      tls: ports.tlsHealth,
      auth: { policy: this.policyCache, protection: this.protection, ...ports.verifiers },
      corrupt: () => store.quarantined(),
      hasProphetLeader: () => (store.replica(PROPHET_SHARD)?.leader ?? NO_ID) !== NO_ID,
    });
  }

  /**
   * Opens the replicas on disk and starts the transport. Resolves before the node has joined its
   * cluster, which may have to wait for other nodes. The health checks report the progress.
   */
  async start(): Promise<void> {
    const { transport } = this.#ports;
    const { storeId } = this.identity;
    if (storeId !== NO_ID) this.storage.store.identify(storeId);
    this.protection.update({ isStart: true });
    this.identity.announce();
    await this.storage.disk.start();
    await this.#introductions.begin();
    await this.storage.store.start();
    await transport.start(this.#handlers());
    // Peers that were contacted earlier failed to connect back, and would otherwise back off.
    this.identity.announce();
    this.identity.startRenewing();
    this.#introductions.start();
    this.health.opened();
    const member = this.prophetRole?.run({
      prophet: this.cluster.prophet,
      knowsCluster: () => this.#knowsCluster(),
      isStopped: () => this.#isStopped,
      onAdmitted: () => this.#beginStore(),
      onState: (state) => this.health.member(state),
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
      this.health.registered();
    };
    this.data.join(onJoined).catch((error: unknown) => this.#storeEnded(error));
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
    this.health.stopping();
    await this.storage.handOver();
  }

  /** Leaves, then stops all components. The engine is closed by its owner. Idempotent. */
  async stop(): Promise<void> {
    if (this.#isStopped) return;
    await this.router.drain();
    await this.leave();
    this.#isStopped = true;
    for (const part of [...(this.features.parts ?? []), this.storage.disk, this.data]) part.close();
    this.#addresses.close();
    this.policyCache?.close();
    this.#introductions.close();
    this.identity.close();
    this.access.close();
    this.prophetRole?.service.stop();
    await this.storage.store.stop();
    await this.#ports.transport.close();
  }

  /**
   * A membership applies to addresses immediately, and to everything else once it is durable. The
   * protection record applies immediately.
   */
  protected learn({ clusterVersion, membership, protection }: ClusterFacts): Promise<void> {
    const { addressBook } = this.cluster;
    addressBook.learnMembership(membership);
    const facts = { clusterVersion, membership: addressBook.membership, protection };
    const stored = this.identity.learn(facts);
    this.protection.update();
    return stored;
  }

  /** Only a running Prophet raises the cluster version or assigns a store id. */
  #knowsCluster(): boolean {
    const { reportedVersion, storeId } = this.identity;
    const isRaised = reportedVersion > OLDEST_CLUSTER_VERSION;
    return isRaised || storeId !== NO_ID || this.#ports.transport.hasMetStore();
  }

  #versions(): VersionReport {
    const { clusterVersion } = this.identity.facts;
    return { clusterVersion, supportedVersion: supportedBy(this.#config) };
  }

  #inBackground(work: Promise<void>): void {
    work.catch((error: unknown) => this.fatal(error));
  }

  /** A Prophet member outlives its store, because losing it too would endanger the quorum. */
  #storeEnded(error: unknown): void {
    const isRemoved = hasCode(error, 'STORE_REMOVED');
    if (!isRemoved || this.prophetRole === undefined) {
      this.fatal(error);
      return;
    }
    this.#ports.observer.log.warn(
      { store: this.identity.storeId },
      'Store was removed; the node keeps running because it has the role prophet',
    );
    this.data.close();
    this.#serveWithoutStore();
    this.health.removed();
  }

  protected fatal(error: unknown): void {
    if (this.#isStopped) return;
    const { onFatal } = this.#ports;
    if (hasCode(error, 'LEFT_BEHIND')) void this.identity.withdraw().then(() => onFatal(error));
    else onFatal(error);
  }

  #handlers(): TransportHandlers {
    const { store } = this.storage;
    const { addressBook } = this.cluster;
    const onCall = createCallHandler({
      ...this.cluster,
      prophet: () => this.prophetRole?.service,
      operations: this.router.operations,
      store,
      features: this.features.calls,
      onFatal: (error) => this.fatal(error),
    });
    const ownGroup = {
      store,
      addressBook,
      versions: () => ({
        ...this.#versions(),
        clusterOptions: this.prophetRole?.clusterOptions ?? {},
      }),
      knowsCluster: () => addressBook.membership !== undefined || this.#knowsCluster(),
      disks: new MemberDisks({
        clusterId: this.#config.clusterId,
        engine: this.#ports.engine,
        write: (operations) => store.writeDurably(operations),
      }),
    };
    return {
      ...this.features.streams,
      onEnvelope: (envelope, from) => {
        addressBook.observe(from.storeId, from.address);
        const isFromMember = (): boolean =>
          addressBook.mayActAs(envelope.from.replicaId, from.nonce);
        if (envelope.shardId !== PROPHET_SHARD || isFromMember()) store.receive(envelope);
      },
      onFacts: (facts) => this.#inBackground(this.learn(facts)),
      onCall: (request, from, options) =>
        probeOwnGroup(request, from, ownGroup) ?? onCall(request, from, options),
      onSnapshot: (_from, header, chunks) => store.receiveSnapshot(header, chunks),
      onUnreachable: (address) => this.storage.peerLost(address),
      recordOf: (storeId) => this.prophetRole?.service.recordOf(storeId),
      onLeftBehind: (error) => this.fatal(error),
    };
  }
}
