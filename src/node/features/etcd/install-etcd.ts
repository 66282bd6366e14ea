// Adds the etcd API to a node: keyspaces on the store, their operations on the router, and the
// methods that the servers offer (ADR 0060).

import type { ChangeService } from '../../../lib/api/keyspace/change-service.ts';
import type { KeyspaceService } from '../../../lib/api/keyspace/keyspace-service.ts';
import type { PolicyService } from '../../../lib/auth/policy-service.ts';
import type { WaitLimit } from '../../../lib/kernel/budget.ts';
import type { KeyspaceReport } from '../../../lib/wire/gen/matrixkv/v1/peer_pb.ts';
import type { Cluster } from '../../core/routing/cluster.ts';
import type { Router } from '../../core/routing/router.ts';
import type { VersionGateOptions } from '../../core/routing/version-gate.ts';
import type { ShardKind } from '../../core/shard/model/state-machine.ts';
import type { Store } from '../../core/store/store.ts';
import { defaultCreator } from './api/default-keyspace.ts';
import { etcdMethods } from './api/methods.ts';
import { LeaderGuard } from './api/require-leader.ts';
import { extendingLogin } from './auth/extend-login.ts';
import { CatalogLink } from './catalog/catalog-link.ts';
import { VacantShards } from './catalog/vacant-shards.ts';
import type { AuthCopies, AuthCopiesOptions } from './client/auth-copies.ts';
import { EtcdPorts, type EtcdPortsOptions } from './client/etcd-ports.ts';
import { HostNames } from './client/host-names.ts';
import { KeyReads } from './client/key-reads.ts';
import { KeyspaceAdmin } from './client/keyspace-admin.ts';
import { KeyspaceChanges } from './client/keyspace-changes.ts';
import { KeyspaceRouter } from './client/keyspace-router.ts';
import { KeyspaceShards } from './client/keyspace-shards.ts';
import { LeaderMonitor } from './client/leader-monitor.ts';
import type { RevisionFloorOptions } from './client/revision-floor.ts';
import { type EtcdMethod, withCheck } from './etcd-call.ts';
import { KeyspaceAddresses } from './keyspace-addresses.ts';
import { reachedLimits } from './leader/description.ts';
import { cacheBytesOf, KeyValueCache } from './leader/key-value-cache.ts';
import { KeyspaceLeader } from './leader/keyspace-leader.ts';
import { KEYSPACE, KEYSPACE_READ } from './leader/keyspace-operations.ts';
import { SpaceReview } from './leader/space-review.ts';
import type { AuthState } from './state/auth/auth-state.ts';
import type { KeyspaceMachine } from './state/keyspace-machine.ts';
import { ThreadShare } from './thread-share.ts';
import type { TrafficMeter } from './usage/call-traffic.ts';
import { countRequests } from './usage/count-requests.ts';
import { UsageMeter } from './usage/usage-meter.ts';
import { Feeds } from './watch/feeds.ts';

export interface EtcdOptions {
  readonly versions: Omit<VersionGateOptions, 'clock'>;
  readonly origin: RevisionFloorOptions['origin'];
  readonly ownPorts: EtcdPortsOptions['ownPorts'];
  readonly policyAdmin: PolicyService;
  readonly policyCache: AuthCopiesOptions['policyCache'];
  readonly store: Store;
  readonly router: Router;
  readonly kind: ShardKind<KeyspaceMachine>;
  /** The first call to the keyspace `default` creates it. */
  readonly createsDefault: boolean;
}

export interface InstalledEtcd {
  readonly methods: readonly EtcdMethod[];
  readonly keyspaces: KeyspaceService;
  readonly changes: ChangeService;
  readonly leaders: LeaderMonitor;
  readonly auth: AuthCopies;
  readonly hosts: HostNames;
  readonly ports: EtcdPorts;
  readonly traffic: TrafficMeter;
  readonly catalog: Pick<CatalogLink, 'createReplica' | 'leaseLeftMs'>;
  skipLostRevisions(limit: WaitLimit): Promise<void>;
  /** What each keyspace uses of this node. */
  usage(): readonly KeyspaceReport[];
  publishGauges(): void;
  /** Ends all watches. */
  close(): void;
}

export function installEtcd(cluster: Cluster, options: EtcdOptions): InstalledEtcd {
  const { clock, random, clusterId, nodeName, addressBook } = cluster;
  const { store, kind, versions, origin, ownPorts, policyAdmin, policyCache } = options;
  const { clusterVersion } = versions;
  const { operations } = options.router;
  const onStore = { ...store.context, kind, disk: store.admission, memory: store.memory };
  const usage = new UsageMeter({
    ...onStore,
    prophet: cluster.prophet,
    reachedLimits: (one) => reachedLimits(one, onStore),
  });
  const thread = new ThreadShare({ clock, usage });
  const bytesMax = cacheBytesOf(store.memory.allowanceBytes);
  const cache = new KeyValueCache({ ...store.context, bytesMax });
  const addresses = new KeyspaceAddresses();
  const catalog = new CatalogLink({ ...cluster, store, kind });
  const leader = new KeyspaceLeader({
    ...onStore,
    random,
    thread,
    cache,
    clusterVersion,
    addresses,
    catalog,
  });
  store.addService(leader);
  store.addService(new SpaceReview(onStore));
  store.addService(usage);
  store.addService(catalog);
  store.addService(new VacantShards({ ...onStore, onRetired: () => void catalog.report() }));
  operations.add(leader, [KEYSPACE, KEYSPACE_READ]);

  // The member id is the store id. A node without a store still needs one that is not 0.
  const memberId = (): bigint => BigInt(store.storeId) || 1n << 62n;
  const localAuth = (name: string): AuthState | undefined =>
    leaders.openReplica(name)?.machine.auth;
  const router = new KeyspaceRouter({
    clock,
    random,
    router: options.router,
    clusterVersion,
    policyCache,
    memberId,
    usage,
    addresses,
    localAuth,
  });
  const leaders = new LeaderMonitor({ clock, router, store, kind, memberId, addresses, catalog });
  const ports = new EtcdPorts({ ...cluster, ownPorts });
  const shards = new KeyspaceShards({ ...cluster, store, router, catalog });
  const keyspaces = new KeyspaceAdmin({
    ...versions,
    clock,
    random,
    clusterId,
    origin,
    policyAdmin,
    router,
    shards,
  });
  const feeds = new Feeds({ clock, router, leaders, usage });
  const keys = new KeyReads({
    store,
    kind,
    router,
    catalog,
    operations,
    addresses,
    thread,
    cache,
    usage,
    memberId,
  });
  const sentEvents = store.context.observer.metrics.series('matrixkv_watch_events_total');
  const methods = etcdMethods({
    clock,
    random,
    nodeName,
    addressBook,
    router,
    keys,
    feeds,
    thread,
    leaders,
    ports,
    sentEvents,
  });
  const hosts = new HostNames({ clock, auth: router.auth, shards, leaders });
  const leaderGuard = new LeaderGuard(clock, leaders);
  const createDefault = defaultCreator(clock, keyspaces, leaders);
  /** A call passes these from the last to the first. */
  const layers = [
    (one: EtcdMethod) => (options.createsDefault ? withCheck(one, createDefault) : one),
    (one: EtcdMethod) => leaderGuard.guard(one),
    (one: EtcdMethod) => extendingLogin(one, clock),
    (one: EtcdMethod) => countRequests(one, usage),
    (one: EtcdMethod) => hosts.guard(one),
  ];
  return {
    // A login passes none, or a stranger could learn of a keyspace and make it look busy.
    methods: methods.map((one) =>
      one.isPublic === true ? one : layers.reduce((inner, layer) => layer(inner), one),
    ),
    keyspaces,
    changes: new KeyspaceChanges(router, cluster),
    leaders,
    auth: router.auth,
    hosts,
    ports,
    traffic: usage,
    catalog,
    skipLostRevisions: (limit) => keyspaces.skipLostRevisions(limit),
    usage: () => usage.report(),
    publishGauges: () => {
      leader.publishGauges();
      usage.publishGauges();
      cache.publishGauges();
    },
    close: () => feeds.close(),
  };
}
