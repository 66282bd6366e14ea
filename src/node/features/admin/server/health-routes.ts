// Health and metrics: the probes for Kubernetes, JSON for people and programs, and metrics for
// Prometheus. Like the probes, all these routes work on an overloaded node.

import type { NodeHealth } from '../../../../lib/api/admin/activity.ts';
import { formatTime } from '../../../../lib/kernel/clock.ts';
import type { JsonObject } from '../../../../lib/kernel/json-reader.ts';
import {
  kubernetesProbes,
  type MetricsText,
  type TlsHealth,
} from '../../../server/routes/probes.ts';
import { jsonResponse, PROBE, type Route, rawResponse } from '../../../server/routes/route.ts';
import type { AdminService } from '../admin-service.ts';

/** What only the process around a node knows. */
export interface ProcessReports {
  readonly metricsText: () => Promise<MetricsText>;
  /** The options from its flags and environment, by the name of the flag. */
  readonly givenOptions?: Readonly<Record<string, string>> | undefined;
}

export function healthRoutes(
  admin: AdminService,
  { metricsText, givenOptions = {} }: ProcessReports,
): Route[] {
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
