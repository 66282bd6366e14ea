// Lists what a port serves when it is bound to a keyspace: what an etcd would (ADR 0083). The
// keyspace's own authentication then protects the port, even on a node without `--auth`.

import { Health as GrpcHealth } from '../../../../lib/wire/gen/grpc/health/v1/health_pb.ts';
import type { PortRestriction } from '../../../server/http/http-server.ts';
import { type Health, kubernetesProbes } from '../../../server/routes/probes.ts';
import type { Route } from '../../../server/routes/route.ts';
import { ETCD_SERVICES } from '../api/methods.ts';

export interface BoundPorts extends PortRestriction {
  /** The gRPC services. */
  readonly services: ReadonlySet<string>;
}

/** Undefined if no port of `--etcd-listen` is bound. */
export function boundPorts(
  keyspaces: ReadonlyMap<number, string | undefined>,
  etcdRoutes: readonly Route[],
  health: () => Health,
): BoundPorts | undefined {
  if ([...keyspaces.values()].every((name) => name === undefined)) return undefined;
  return {
    // A closed socket no longer knows its port, but may still have requests queued.
    covers: ({ localPort }) => localPort === undefined || keyspaces.get(localPort) !== undefined,
    // The texts of the checks may name other keyspaces.
    routes: [...etcdRoutes, ...kubernetesProbes(() => ({ ...health(), checks: [] }))],
    services: new Set([...ETCD_SERVICES, GrpcHealth].map(({ typeName }) => typeName)),
    reason:
      'this port serves only the etcd API of one keyspace, so use the client port of the node',
  };
}
