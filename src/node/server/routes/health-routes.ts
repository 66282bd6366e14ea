// Health and metrics: a status and text for Kubernetes probes, JSON for people and programs, and
// metrics for Prometheus. These routes are served from memory and bypass the memory budget, because
// Kubernetes would kill an overloaded node that failed its probes.

import type { NodeHealth } from '../../../lib/api/admin/activity.ts';
import { formatTime } from '../../../lib/kernel/clock.ts';
import type { JsonObject } from '../../../lib/kernel/json-reader.ts';
import type { AdminService, Health, TlsHealth } from '../admin/admin-service.ts';
import {
  jsonResponse,
  PROBE,
  type Route,
  type RouteRequest,
  type RouteResponse,
  rawResponse,
  textResponse,
} from './route.ts';

export interface MetricsText {
  readonly contentType: string;
  readonly body: string;
}

export interface HealthOptions {
  readonly admin: AdminService;
  /** Returns the metrics in the Prometheus text format. */
  readonly metricsText: () => Promise<MetricsText>;
  readonly givenOptions?: Readonly<Record<string, string>> | undefined;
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

export function healthRoutes({ admin, metricsText, givenOptions = {} }: HealthOptions): Route[] {
  return [
    ...kubernetesProbes(() => admin.health()),
    {
      ...PROBE,
      path: '/v1/health',
      permission: 'monitor',
      summary: 'All health checks as JSON',
      handle: () => jsonResponse(healthToJson(admin)),
    },
    {
      ...PROBE,
      path: '/v1/options',
      permission: 'monitor',
      summary: 'The options that this node was started with',
      handle: () => jsonResponse({ options: givenOptions }),
    },
    {
      ...PROBE,
      path: '/metrics',
      permission: 'monitor',
      summary: 'Prometheus metrics',
      handle: async () => {
        const { contentType, body } = await metricsText();
        return rawResponse(body, { 'content-type': contentType });
      },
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
  const mayMonitor = context.credential?.allows('monitor') === true;
  const checks = health.checks.filter(({ isPublic }) => mayMonitor || isPublic);
  for (const check of checks) {
    if (check.problem !== '') lines.push(`[-] ${check.name}: ${check.problem}`);
    else if (check.warning !== undefined) lines.push(`[!] ${check.name}: ${check.warning}`);
    else if (query.flag('verbose')) lines.push(`[+] ${check.name} ok`);
  }
  return textResponse(`${lines.join('\n')}\n`, isOk ? 200 : 503);
}

function healthToJson(admin: AdminService): NodeHealth & JsonObject {
  const { isLive, isReady, checks, tls, isAuthEnabled = false, isProtected } = admin.health();
  return {
    storeId: admin.storeId,
    live: isLive,
    ready: isReady,
    tls: tlsToJson(tls),
    auth: { enabled: isAuthEnabled, ...(isProtected && { protected: true }) },
    checks: checks.map(({ name, problem, warning }) => ({
      name,
      ok: problem === '',
      problem,
      ...(warning === undefined ? {} : { warning }),
    })),
  };
}

function tlsToJson(tls: TlsHealth | undefined): NodeHealth['tls'] & JsonObject {
  if (tls === undefined) return { mode: 'off' };
  const { mode, notAfter, fingerprint, authorities } = tls;
  return { mode, notAfter: formatTime(notAfter), fingerprint, authorities };
}
