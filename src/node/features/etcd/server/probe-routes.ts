// The routes that etcd serves to monitors: `/version` and `/health`.

import type { AdminService } from '../../../server/admin/admin-service.ts';
import { jsonResponse, PROBE, type Route } from '../../../server/routes/route.ts';
import { ETCD_VERSION } from '../api/cluster-calls.ts';

export interface ProbeOptions {
  readonly admin: Pick<AdminService, 'health'>;
}

/** The probes need no credentials, so they describe only the node and never a keyspace. */
export function probeRoutes({ admin }: ProbeOptions): Route[] {
  const probe = { ...PROBE, permission: 'none', allowsAnyOrigin: true } as const;
  const { server, cluster } = ETCD_VERSION;
  return [
    {
      ...probe,
      path: '/version',
      summary: 'The release of etcd that a keyspace is compatible with',
      handle: () => jsonResponse({ etcdserver: server, etcdcluster: cluster, storage: cluster }),
    },
    {
      ...probe,
      path: '/health',
      summary: 'The readiness of the node, or with ?serializable=true its liveness',
      handle: ({ query }) => {
        const { isLive, isReady } = admin.health();
        return (query.text('serializable') === 'true' ? isLive : isReady)
          ? jsonResponse({ health: 'true', reason: '' })
          : jsonResponse({ health: 'false', reason: 'The node is not ready: see /readyz' }, 503);
      },
    },
  ];
}
