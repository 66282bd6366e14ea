// The routes that etcd serves to monitors: `/version`, `/health` and `/metrics`.

import { hasCode, MatrixError } from '../../../../lib/kernel/errors.ts';
import { NO_ID } from '../../../../lib/kernel/ids.ts';
import type { Health, MetricsText } from '../../../server/routes/probes.ts';
import {
  jsonResponse,
  PROBE,
  type Route,
  type RouteRequest,
  type RouteResponse,
  rawResponse,
} from '../../../server/routes/route.ts';
import { ETCD_VERSION } from '../api/cluster-calls.ts';
import type { AuthCopies } from '../client/auth-copies.ts';
import type { HostNames } from '../client/host-names.ts';
import type { KeyspaceView, LeaderMonitor } from '../client/leader-monitor.ts';
import { EtcdError } from '../etcd-error.ts';
import { etcdMetricsOf } from './etcd-metrics.ts';
import type { CallOpener, OpenedCall } from './open-call.ts';

export interface ProbeOptions {
  readonly health: () => Health;
  readonly metricsText: () => Promise<MetricsText>;
  readonly opener: CallOpener;
  readonly leaders: LeaderMonitor;
  readonly auth: AuthCopies;
  readonly hosts: HostNames;
}

const NO_LEADER = 'RAFT NO LEADER';
const METRICS_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

/** The `/metrics` route here replaces the node's own, and includes the node's metrics. */
export function probeRoutes(options: ProbeOptions): Route[] {
  const probe = { ...PROBE, permission: 'none', allowsAnyOrigin: true } as const;
  const { server, cluster } = ETCD_VERSION;
  const credentialOf = options.opener.credentialOf.bind(options.opener);
  const routes: Route[] = [
    {
      ...probe,
      path: '/version',
      summary: 'The release of etcd that a keyspace is compatible with',
      handle: () => jsonResponse({ etcdserver: server, etcdcluster: cluster, storage: cluster }),
    },
    {
      ...probe,
      path: '/health',
      summary: 'Whether the keyspace has space and a leader, and the node is ready',
      handle: async (request) => {
        const reason = await problemOf(request, options);
        return jsonResponse({ health: String(reason === ''), reason }, reason === '' ? 200 : 503);
      },
    },
    {
      ...PROBE,
      path: '/metrics',
      permission: 'authenticated',
      summary: "Prometheus metrics, with etcd's if the request selects a keyspace",
      handle: (request) => metrics(request, options),
    },
  ];
  return routes.map((route) => ({ ...route, credentialOf }));
}

/** Returns why the check fails, or '' if it passes. The reasons and their order are etcd's. */
async function problemOf(request: RouteRequest, options: ProbeOptions): Promise<string> {
  const { query } = request;
  const needsLeader = query.text('serializable') !== 'true';
  const needsSpace = !query.all('exclude').includes('NOSPACE');
  if (needsLeader || needsSpace) {
    const { isFull, hasLeader } = await healthOf(request, options);
    if (needsSpace && isFull) return 'ALARM NOSPACE';
    if (needsLeader && !hasLeader) return NO_LEADER;
  }
  const { isLive, isReady } = options.health();
  return (needsLeader ? isReady : isLive) ? '' : 'The node is not ready: see /readyz';
}

/**
 * A bound port shows the health of its keyspace to anyone, as etcd does. Elsewhere the caller picks
 * the name, so one without a permission must neither learn about a tenant nor cause a request.
 */
async function healthOf(
  { socket, headers, context: { credential } }: RouteRequest,
  { opener, leaders, hosts }: ProbeOptions,
): Promise<{ readonly isFull: boolean; readonly hasLeader: boolean }> {
  const call = opener.open({ socket, headers, credential });
  const { keyspace } = call;
  if (credential.allows('monitor') || credential.mayUseKeyspace(keyspace))
    await checkHost(call, hosts);
  else if (!opener.isBound(socket))
    return { isFull: false, hasLeader: !leaders.isLeaderlessLocally(keyspace) };
  const { value } = (await viewOf(keyspace, leaders)) ?? {};
  return { isFull: value?.isFull === true, hasLeader: value?.leaderStoreId !== NO_ID };
}

/** Neither a tenant nor a bound port gets the node's metrics, which describe all keyspaces. */
async function metrics(
  { socket, headers, context: { credential } }: RouteRequest,
  { opener, leaders, auth, hosts, metricsText }: ProbeOptions,
): Promise<RouteResponse> {
  const isForEtcd = opener.isForEtcd(socket, headers);
  const call = isForEtcd ? opener.open({ socket, headers, credential }) : undefined;
  const keyspace = call?.keyspace;
  if (keyspace === undefined || !credential.mayUseKeyspace(keyspace))
    credential.authorize('monitor', 'GET /metrics');
  if (call !== undefined) await checkHost(call, hosts);
  const view = keyspace === undefined ? undefined : await viewOf(keyspace, leaders);
  if (keyspace !== undefined && view !== undefined && !credential.allows('monitor')) {
    // A newer copy of the keyspace's users, or of the policy, may no longer admit the caller.
    await auth.at(keyspace, view.authTag);
    if (!credential.mayUseKeyspace(keyspace)) credential.authorize('monitor', 'GET /metrics');
  }
  const hasNode = credential.allows('monitor') && !opener.isBound(socket);
  const node = hasNode ? await metricsText() : undefined;
  const body = (view === undefined ? '' : etcdMetricsOf(view)) + (node?.body ?? '');
  return rawResponse(body, { 'content-type': node?.contentType ?? METRICS_TYPE });
}

/** A probe needs neither a login of the keyspace nor Prophet, so only a conflict fails it. */
function checkHost(call: OpenedCall, hosts: HostNames): Promise<void> {
  return hosts.check(call).catch((error: unknown) => {
    const isExpected = error instanceof EtcdError || error instanceof MatrixError;
    if (!isExpected || hasCode(error, 'INVALID_ARGUMENT') || hasCode(error, 'PERMISSION_DENIED'))
      throw error;
  });
}

/** Undefined if the keyspace is not open or the node is overloaded. Neither fails a probe. */
function viewOf(keyspace: string, leaders: LeaderMonitor): Promise<KeyspaceView | undefined> {
  return leaders.view(keyspace).catch((error: unknown) => {
    if (error instanceof EtcdError || error instanceof MatrixError) return undefined;
    throw error;
  });
}
