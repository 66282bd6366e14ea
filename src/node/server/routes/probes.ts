// A node's health, and the Kubernetes probes that report it. They are served from memory and bypass
// the memory budget, because Kubernetes would kill an overloaded node that failed its probes.

import { PROBE, type Route, type RouteRequest, type RouteResponse, textResponse } from './route.ts';

export interface Health {
  /**
   * The result of /livez: the event loop runs and no storage error has occurred. It never depends
   * on other nodes.
   */
  readonly isLive: boolean;
  /**
   * The result of /readyz: the replicas are open, the store is registered and not draining, the
   * Prophet member has joined its group, the disk has space for deletes, and the node is not
   * shutting down. It does not depend on Prophet's quorum.
   */
  readonly isReady: boolean;
  readonly checks: readonly HealthCheck[];
  /** Absent with `--tls off`. */
  readonly tls?: TlsHealth | undefined;
  readonly isAuthEnabled?: boolean;
  /** The node has the record that all nodes have run with `--auth`. */
  readonly isProtected?: boolean;
}

export interface TlsHealth {
  readonly mode: 'prefer' | 'require';
  /** When the node's certificate expires, in milliseconds since 1970. */
  readonly notAfter: number;
  /** The SHA-256 fingerprint of the node's certificate. */
  readonly fingerprint: string;
  /** The SHA-256 fingerprints of the certificates in ca.crt. */
  readonly authorities: readonly string[];
  readonly warning?: string;
}

export interface HealthCheck {
  readonly name: string;
  /** Why the check fails, or '' if it passes. */
  readonly problem: string;
  /** A problem that is worth reporting but does not fail the check. */
  readonly warning?: string;
  /** A probe shows the check also to a caller without the permission `monitor`. */
  readonly isPublic?: true;
}

/** The metrics in the Prometheus text format. */
export interface MetricsText {
  readonly contentType: string;
  readonly body: string;
}

export function kubernetesProbes(health: () => Health): Route[] {
  return [
    {
      ...PROBE,
      path: '/livez',
      permission: 'none',
      allowsAnyOrigin: true,
      summary: 'Liveness probe: 200 or 503; ?verbose lists all checks',
      handle: (request) => probe(request, { name: 'livez', field: 'isLive' }, health()),
    },
    {
      ...PROBE,
      path: '/readyz',
      permission: 'none',
      allowsAnyOrigin: true,
      summary: 'Readiness probe: 200, or 503 with the reasons; ?verbose lists all checks',
      handle: (request) => probe(request, { name: 'readyz', field: 'isReady' }, health()),
    },
  ];
}

interface Probe {
  readonly name: string;
  readonly field: 'isLive' | 'isReady';
}

function probe(request: RouteRequest, { name, field }: Probe, health: Health): RouteResponse {
  const { query, context } = request;
  const isOk = health[field];
  const lines = [`${name} ${isOk ? 'ok' : 'failed'}`];
  const mayMonitor = context.credential.allows('monitor');
  const checks = health.checks.filter(({ isPublic }) => mayMonitor || isPublic);
  for (const check of checks) {
    if (check.problem !== '') lines.push(`[-] ${check.name}: ${check.problem}`);
    else if (check.warning !== undefined) lines.push(`[!] ${check.name}: ${check.warning}`);
    else if (query.flag('verbose')) lines.push(`[+] ${check.name} ok`);
  }
  return textResponse(`${lines.join('\n')}\n`, isOk ? 200 : 503);
}
