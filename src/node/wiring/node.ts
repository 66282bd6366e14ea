// The product's node: the core, the features on it, and the services that the servers expose.

import type { PolicyService } from '../../lib/auth/policy-service.ts';
import type { RestoreService } from '../../lib/backup/api/restore-service.ts';
import type { ClusterSnapshotService } from '../../lib/backup/api/snapshot-service.ts';
import { Admin } from '../features/admin/admin.ts';
import type { AdminService } from '../features/admin/admin-service.ts';
import { handleEventsCall, localReports } from '../features/admin/cluster-reports.ts';
import { AuthReports } from '../features/auth/auth-reports.ts';
import { PolicyAdmin } from '../features/auth/policy-admin.ts';
import { ProtectionChanges } from '../features/auth/protection-changes.ts';
import { installBackup } from '../features/backup/install-backup.ts';
import { handleBackupCall } from '../features/backup/snapshot/backup-calls.ts';
import { type InstalledEtcd, installEtcd } from '../features/etcd/install-etcd.ts';
import type { KvRouter } from '../features/kv/client/kv-router.ts';
import { installKv } from '../features/kv/install-kv.ts';
import { handlePinCall } from '../features/kv/reads/pin-calls.ts';
import { clientStreams } from '../features/kv/server/client-stream.ts';
import { OPERATIONS } from '../features/kv/server/operations.ts';
import { largestRequestBytes } from '../features/kv/server/request-limits.ts';
import { StoreLoad, type StoreLoadOptions } from '../features/load/store-load.ts';
import type { Ident } from '../integrity/disk-identity/ident.ts';
import { Admission } from '../server/admission.ts';
import type { ServerContext } from '../server/feature-api.ts';
import { admittedRequestsMax, serverLimits } from '../server/limits.ts';
import { RequestMetrics } from '../server/request-metrics.ts';
import { CoreNode, openIdentity } from './core-node.ts';
import type { NodeConfig } from './node-config.ts';
import type { NodePorts } from './node-ports.ts';
import { shardKinds } from './shard-kinds.ts';

type Ports = NodePorts & Pick<StoreLoadOptions, 'cpuTimes'>;

export async function build(ports: Ports, config: NodeConfig): Promise<Node> {
  return new Node(ports, config, await openIdentity(ports, config));
}

export class Node extends CoreNode {
  /** The services for clients and administrators. Every node provides them. */
  readonly kv: KvRouter;
  readonly etcd: InstalledEtcd;
  readonly admin: AdminService;
  readonly policyAdmin: PolicyService;
  readonly restore: RestoreService;
  readonly snapshots: ClusterSnapshotService;
  readonly server: ServerContext;
  readonly #protectionChanges: ProtectionChanges;

  constructor(ports: Ports, config: NodeConfig, ident: Ident) {
    const kinds = shardKinds(ports.clock);
    const limits = serverLimits(config, largestRequestBytes(config));
    const stalledBytes = limits.bodyBytesInFlightMax / 2;
    const routingLimits = { requestsInFlight: admittedRequestsMax(config), stalledBytes };
    super(ports, config, { ident, kindOf: kinds.kindOf, routingLimits });
    const { cluster, storage, router, access, policyCache: cache } = this;
    const { clock, observer, prophet, nodeName, clusterId } = cluster;
    const { store } = storage;

    // Changes of the access policy.
    const { tlsMode = 'off' } = config;
    const authReports = new AuthReports({ ...cluster, tlsMode, tlsHealth: ports.tlsHealth, cache });
    const protection = new ProtectionChanges({
      ...cluster,
      protection: this.protection,
      member: config.auth && this.prophetRole?.service,
      facts: () => this.identity.facts,
      learn: (facts) => this.learn(facts),
    });
    this.#protectionChanges = protection;
    const policyAdmin = new PolicyAdmin({ ...cluster, reports: authReports, protection });
    this.policyAdmin = policyAdmin;

    // The features.
    const load: StoreLoad = new StoreLoad({
      ...cluster,
      cpuTimes: ports.cpuTimes,
      splitLoad: config.splitLoad ?? 0,
      windowMs: config.loadWindowMs,
      split: (shardId, keys, reason) => kv.leader.splitHot(shardId, keys, reason),
    });
    router.operations.listener = load.meter;
    const awaitsRestore = config.awaitsRestore === true;
    const kv = installKv(cluster, {
      store,
      router,
      leader: {
        kind: kinds.kv,
        capacityBytes: config.shardCapacityBytes,
        limits: config.replicaLimits,
        awaitsRestore,
        isBackingUp: (): boolean => backup.participant.isActive,
        isCrowded: () => storage.disk.level !== 'roomy',
      },
      merger: {
        mergeAfterMs: config.mergeAfterMs ?? 0,
        mergedBytesMax: (config.shardCapacityBytes * (config.mergePercent ?? 0)) / 100,
        rateOf: (shardId) => load.rateOf(shardId),
        stale: this.data.staleReplicas,
        onFatal: (error) => this.fatal(error),
      },
    });
    const backup = installBackup(cluster, {
      store,
      router,
      kv: kv.leader,
      restore: {
        policyAdmin,
        valueBytesMax: config.valueBytesMax,
        awaitsRestore,
        beforeFinish: (limit) => this.etcd.skipLostRevisions(limit),
      },
    });
    this.etcd = installEtcd(cluster, {
      store,
      router,
      kind: kinds.keyspace,
      policyAdmin,
      policyCache: cache,
      versions: {
        clusterVersion: () => this.identity.reportedVersion,
        committedVersion: async (deadline) => (await prophet.cluster({}, deadline)).clusterVersion,
      },
      origin: (limit) => backup.restore.origin(limit),
      ownPorts: (config.etcdListen ?? []).map((one) => ({ keyspace: '', ...one })),
      createsDefault: config.createsDefaultKeyspace === true,
    });
    this.kv = kv.router;
    this.snapshots = backup.snapshots;
    this.restore = backup.restore;

    // What the servers share, and the admin API.
    const admission = new Admission(limits, { clock, observer });
    const requests = new RequestMetrics(observer.metrics, OPERATIONS);
    this.server = { clock, observer, limits, access, admission, requests };
    const reports = localReports({
      clock,
      name: nodeName,
      requests,
      etcd: this.etcd,
      prophet: this.prophetRole?.service,
    });
    this.admin = new Admin({
      ...cluster,
      kv: kv.router,
      reports,
      version: config.version,
      health: () => this.health.report(),
    });

    // What the core needs from the features.
    const instanceId = async (deadline: number): Promise<string | undefined> =>
      (await prophet.stores({}, deadline)).instanceId;
    this.features = {
      load: () => load.report(),
      onSplitAdvice: (advice) => load.takeAdvice(advice),
      jobs: [kv.merger, load, this.etcd.ports],
      parts: [protection, this.kv, this.etcd],
      streams: {
        openBudget: () => admission.openPeer(),
        onClient: clientStreams(
          { kv: this.kv, places: this.kv, clusterId, instanceId },
          this.server,
        ),
      },
      calls: {
        backup: (request, call) => handleBackupCall(request, backup.participant, call),
        pin: (request, call) => handlePinCall(request, kv.leader.pins, call),
        probeMerge: (request) => kv.leader.merges.handleProbe(request),
        onReads: (shard, reads) => load.meter.recordReads(shard, reads),
        events: (request) => handleEventsCall(request, reports),
        stats: () => reports.stats(),
        authStatus: ({ minRevision }, { deadline }) =>
          authReports
            .local({ minRevision, deadline })
            .then((status) => ({ ...status, ...protection.report() })),
        etcdPorts: { name: nodeName, ports: this.etcd.ports.own },
        catalog: this.etcd.catalog,
      },
    };
  }

  override async start(): Promise<void> {
    await super.start();
    this.#protectionChanges.start();
  }
}
