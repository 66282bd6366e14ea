// The client-facing side of a node for tests: all protocols on one real port, backed by keys in
// memory instead of a cluster.

import type { KeyspaceService } from '../../../lib/api/keyspace/keyspace-service.ts';
import type { AccessControl } from '../../../lib/auth/access-control.ts';
import type { ClusterSnapshotService } from '../../../lib/backup/api/snapshot-service.ts';
import { EMPTY } from '../../../lib/kernel/bytes.ts';
import { type Clock, SystemClock } from '../../../lib/kernel/clock.ts';
import { type Metrics, NOOP_OBSERVER } from '../../../lib/kernel/observer.ts';
import { type Link, type LinkEvents, NOOP_EVENTS } from '../../../lib/wire/streams/link.ts';
import {
  ANONYMOUS_LIMITS,
  AnonymousConnections,
  type AnonymousLimits,
} from '../../../lib/wire/tcp/anonymous-connections.ts';
import type { ProtocolDetector } from '../../../lib/wire/tcp/first-bytes.ts';
import type { PeerSecurity } from '../../core/transport/peer-security.ts';
import { TcpWire } from '../../core/transport/tcp-wire.ts';
import type { KvService } from '../../features/kv/kv-service.ts';
import { clientStreams } from '../../features/kv/server/client-stream.ts';
import { OPERATIONS } from '../../features/kv/server/operations.ts';
import { Admission } from '../admission.ts';
import { type HttpServer, startHttpServer } from '../http/http-server.ts';
import { DEFAULT_SERVER_LIMITS, type ServerLimits } from '../limits.ts';
import { RequestMetrics } from '../request-metrics.ts';
import { routeTable } from '../routes/route-table.ts';
import { EMPTY_KEYSPACES, NO_CHANGES } from './empty-keyspaces.ts';
import { MemoryClusterSnapshots } from './memory-cluster-snapshots.ts';
import { MemoryPolicy } from './memory-policy.ts';
import { addMemoryServices, MemoryAdmin, MemoryKv, memoryApis } from './memory-services.ts';
import { openAccess } from './open-access.ts';

export interface MemoryNode {
  readonly port: number;
  readonly peerAddress: string;
  readonly kv: MemoryKv;
  readonly admin: MemoryAdmin;
  readonly admission: Admission;
  readonly requests: RequestMetrics;
  readonly http: HttpServer;
  close(): Promise<void>;
}

export interface MemoryNodeOptions {
  /** Receives the metrics of requests and admission control. */
  readonly metrics?: Metrics;
  readonly httpClock?: Clock;
  readonly limits?: Partial<ServerLimits>;
  readonly admin?: MemoryAdmin;
  /** Defaults to no `--auth`. */
  readonly access?: AccessControl;
  /** These limits apply only with `--auth`. */
  readonly anonymousLimits?: AnonymousLimits;
  readonly policy?: MemoryPolicy;
  readonly snapshots?: ClusterSnapshotService;
  readonly keyspaces?: KeyspaceService;
  /** Wraps the key-value service that the APIs call. */
  readonly before?: (kv: MemoryKv) => KvService;
  readonly tls?: PeerSecurity & { readonly detectOnClientPort: ProtocolDetector };
  /** Serves the streams of the peer service. */
  readonly onPeerStream?: (link: Link<object>) => LinkEvents<unknown>;
}

export async function startMemoryNode(changes: MemoryNodeOptions = {}): Promise<MemoryNode> {
  const clock = new SystemClock();
  const limits = { ...DEFAULT_SERVER_LIMITS, ...changes.limits };
  const {
    metrics = NOOP_OBSERVER.metrics,
    admin = new MemoryAdmin(),
    access = openAccess(),
    anonymousLimits = ANONYMOUS_LIMITS,
    before = (kv) => kv,
    onPeerStream = () => NOOP_EVENTS,
  } = changes;
  const kv = new MemoryKv(clock);
  const admission = new Admission(limits, {
    clock: changes.httpClock ?? clock,
    observer: { ...NOOP_OBSERVER, metrics },
  });
  const requests = new RequestMetrics(metrics, OPERATIONS);
  const context = { access, admission, requests, clock, observer: NOOP_OBSERVER, limits };
  const services = {
    kv: before(kv),
    admin,
    policyAdmin: changes.policy ?? new MemoryPolicy(),
    etcd: { keyspaces: changes.keyspaces ?? EMPTY_KEYSPACES, changes: NO_CHANGES },
    snapshots: changes.snapshots ?? new MemoryClusterSnapshots(),
  };
  const closers: (() => Promise<void>)[] = [];
  const wire = new TcpWire({
    clock,
    security: changes.tls,
    anonymous: access.isEnabled ? new AnonymousConnections(anonymousLimits) : undefined,
    addServices: (server) => {
      const handle = addMemoryServices(server, context, services);
      closers.push(() => handle.close());
    },
  });
  const streams = {
    clusterId: 'c-1',
    instanceId: async () => 'instance',
    kv: services.kv,
    // One shard with an unknown leader.
    places: { places: async () => [{ start: EMPTY, end: EMPTY, address: '' }] },
  };
  const peerAddress = await wire.listen('127.0.0.1:0', {
    onExchange: onPeerStream,
    onSnapshot: onPeerStream,
    onOperations: clientStreams(streams, context),
  });
  const httpContext = { ...context, clock: changes.httpClock ?? clock };
  const http = await startHttpServer(httpContext, {
    host: '127.0.0.1',
    port: 0,
    routes: routeTable(memoryApis(httpContext, services)),
    detect: changes.tls?.detectOnClientPort,
    acceptHttp2: (connection, protocol) => wire.accept(connection, protocol),
  });
  admin.httpAddress = `127.0.0.1:${http.port}`;
  return {
    port: http.port,
    peerAddress,
    kv,
    admin,
    admission,
    requests,
    http,
    close: async () => {
      await Promise.all([http.close(), ...closers.map((close) => close())]);
      await wire.close();
    },
  };
}
