// The Prometheus metrics of `mkv backup follow`, and the HTTP server for them and for its coverage.

import { once } from 'node:events';
import { createServer } from 'node:http';
import { COVERAGE_PATH, type TargetCoverage } from '../../lib/api/follow-targets.ts';
import { formatHostPort, type HostPort } from '../../lib/kernel/quantity.ts';
import type { MetricTable } from '../../lib/telemetry/metric-table.ts';
import { MetricValues } from '../../lib/telemetry/metric-values.ts';
import { METRICS_CONTENT_TYPE, renderSamples } from '../../lib/telemetry/program-observer.ts';
import { CliError } from '../exit-codes.ts';

const LAG = 'matrixkv_backup_follow_lag_seconds';
const KEYSPACES = 'matrixkv_backup_follow_keyspaces';
const CONNECTIONS_MAX = 64;
const IDLE_MS_MAX = 120_000;

export const FOLLOW_METRICS: MetricTable = {
  [LAG]: {
    type: 'gauge',
    help: 'The age of the newest state of the keyspace that the location can restore.',
    labels: { keyspace: 'a followed keyspace' },
  },
  [KEYSPACES]: { type: 'gauge', help: 'The number of keyspaces that the process follows.' },
};

export async function serveMetrics(
  address: HostPort,
  coverage: () => readonly TargetCoverage[],
): Promise<Disposable> {
  const server = createServer(({ url = '' }, response) => {
    const [path] = url.split('?');
    if (path === COVERAGE_PATH) {
      response.setHeader('content-type', 'application/json');
      response.end(JSON.stringify({ targets: coverage() }));
    } else if (path !== '/metrics') response.writeHead(404).end();
    else {
      response.setHeader('content-type', METRICS_CONTENT_TYPE);
      renderMetrics(lagsOf(coverage())).then(
        (text) => response.end(text),
        () => response.destroy(),
      );
    }
  });
  server.maxConnections = CONNECTIONS_MAX;
  server.timeout = IDLE_MS_MAX;
  await once(server.listen(address), 'listening').catch((error: Error) => {
    throw new CliError(
      'failed',
      `Cannot serve metrics on ${formatHostPort(address)}: ${error.message}`,
    );
  });
  return { [Symbol.dispose]: () => server.close().closeAllConnections() };
}

export function renderMetrics(lagsMs: ReadonlyMap<string, number>): Promise<string> {
  const metrics = new MetricValues(FOLLOW_METRICS);
  for (const [keyspace, ms] of lagsMs) metrics.gauge(LAG, Math.round(ms) / 1000, { keyspace });
  metrics.gauge(KEYSPACES, lagsMs.size);
  return renderSamples(metrics.samples());
}

/** A keyspace that several targets follow has the lag of the slowest. */
function lagsOf(targets: readonly TargetCoverage[]): ReadonlyMap<string, number> {
  const lagsMs = new Map<string, number>();
  for (const { name, lagMs } of targets.flatMap(({ keyspaces = [] }) => keyspaces)) {
    lagsMs.set(name, Math.max(lagMs, lagsMs.get(name) ?? 0));
  }
  return lagsMs;
}
