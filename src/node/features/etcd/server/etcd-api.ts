// etcd's API over gRPC and HTTP. `keyspace-routes.ts` has the routes that administer keyspaces.

import type { FeatureApi, ServerContext } from '../../../server/feature-api.ts';
import { ETCD_SERVICES } from '../api/methods.ts';
import type { AuthCopies } from '../client/auth-copies.ts';
import type { HostNames } from '../client/host-names.ts';
import type { LeaderMonitor } from '../client/leader-monitor.ts';
import type { EtcdMethod } from '../etcd-call.ts';
import type { TrafficMeter } from '../usage/call-traffic.ts';
import { addEtcdMethods } from './grpc-services.ts';
import { gatewayRoutes } from './json-gateway.ts';
import { CallOpener } from './open-call.ts';
import { type ProbeOptions, probeRoutes } from './probe-routes.ts';

export interface EtcdServices {
  readonly methods: readonly EtcdMethod[];
  readonly leaders: LeaderMonitor;
  readonly auth: AuthCopies;
  readonly hosts: HostNames;
  readonly traffic: TrafficMeter;
}

export interface EtcdApiOptions extends Pick<ProbeOptions, 'health' | 'metricsText'> {
  readonly server: ServerContext;
  /** The ports of `--etcd-listen`, with the keyspaces to which they are bound. */
  readonly boundKeyspaces: ReadonlyMap<number, string | undefined>;
}

export function etcdApi(
  { methods, leaders, auth, hosts, traffic }: EtcdServices,
  { server, boundKeyspaces, health, metricsText }: EtcdApiOptions,
): FeatureApi {
  const { clock, observer, access } = server;
  const opener = new CallOpener({ clock, access, auth, boundKeyspaces });
  return {
    isForeign: true,
    routes: [
      ...gatewayRoutes({ clock, observer, methods, opener, traffic }),
      ...probeRoutes({ opener, leaders, auth, hosts, health, metricsText }),
    ],
    grpc: {
      services: ETCD_SERVICES,
      addMethods: (grpc) => addEtcdMethods(grpc, { methods, opener, traffic }, server),
    },
  };
}
