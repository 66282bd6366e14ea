// A Prometheus on this machine that discovers and scrapes the pods of the cluster under test. Pod
// addresses are not routable from here, so the scrapes go through the API server.

import { join } from 'node:path';
import { CHART } from '../deploy/chart/rendered-chart.ts';
import type { PodJob } from '../deploy/chart/scrape-configs.ts';
import { findFreePorts } from '../harness/free-ports.ts';
import type { Program } from '../harness/programs.ts';
import { Prometheus } from '../harness/prometheus.ts';
import { startCommand } from '../harness/started-processes.ts';
import { until } from '../harness/until.ts';
import { hasKubernetesSd, listTargets } from './pod-discovery.ts';

export const RULE_FILE = join(CHART, 'files/alerts.yaml');
/** Also the timeout of a scrape. One that expires resets its connection, which ends a forward. */
export const SCRAPE_INTERVAL = '10s';
const PROXY_MS = 30_000;

export interface Scraping {
  readonly jobs: readonly PodJob[];
  /** A local port for each pod with TLS, because the proxy cannot pass a client certificate. */
  readonly forwards: ReadonlyMap<string, number>;
  readonly undo: AsyncDisposableStack;
}

/** Starts Prometheus with the chart's alert rules. `undo` stops it. */
export async function startPrometheus(
  program: Program,
  { jobs, forwards, undo }: Scraping,
): Promise<Prometheus> {
  const proxy = await startProxy(undo);
  const route = [...throughProxy(proxy), ...throughForwards(forwards)];
  const canDiscover = await hasKubernetesSd(program);
  const discovery = async (names: readonly string[]): Promise<object> => {
    if (!canDiscover) return { static_configs: await listTargets(names) };
    const pods = { role: 'pod', api_server: `http://${proxy}`, namespaces: { names } };
    return { kubernetes_sd_configs: [pods] };
  };
  const scrapeConfigs = await Promise.all(
    jobs.map(async ({ namespaces, config }) => ({
      scrape_interval: SCRAPE_INTERVAL,
      scrape_timeout: SCRAPE_INTERVAL,
      ...config,
      ...(await discovery(namespaces)),
      relabel_configs: [...config.relabel_configs, ...route],
    })),
  );
  const prometheus = await Prometheus.start(program, { scrapeConfigs, ruleFiles: [RULE_FILE] });
  undo.defer(() => prometheus.close());
  return prometheus;
}

/** Keeps the port and the path that the job chose, and changes no target label. */
function throughProxy(proxy: string): readonly object[] {
  const pod = ['__meta_kubernetes_namespace', '__meta_kubernetes_pod_name'];
  return [
    {
      source_labels: [...pod, '__address__', '__metrics_path__'],
      regex: '(.+);(.+);.+:(\\d+);(.+)',
      replacement: '/api/v1/namespaces/$1/pods/$2:$3/proxy$4',
      target_label: '__metrics_path__',
    },
    { replacement: proxy, target_label: '__address__' },
  ];
}

function throughForwards(forwards: ReadonlyMap<string, number>): readonly object[] {
  return [...forwards].flatMap(([pod, port]) => {
    const match = { source_labels: ['__meta_kubernetes_pod_name'], regex: pod };
    return [
      { ...match, replacement: `127.0.0.1:${port}`, target_label: '__address__' },
      { ...match, replacement: '/metrics', target_label: '__metrics_path__' },
    ];
  });
}

/**
 * Prometheus cannot use the session's Unix socket. Every local user can reach a TCP port, so this
 * proxy allows only listing pods and reading their metrics.
 */
async function startProxy(undo: AsyncDisposableStack): Promise<string> {
  const port = await findFreePorts(1);
  const proxy = startCommand([
    'kubectl',
    'proxy',
    `--port=${port}`,
    '--accept-paths=^/api/v1/(namespaces/[^/]+/)?pods(/[^/]+/proxy/metrics)?$',
    '--reject-methods=^(POST|PUT|PATCH|DELETE)$',
  ]);
  undo.defer(async () => {
    proxy.signal('SIGTERM');
    await proxy.ended;
  });
  await until({ what: 'kubectl proxy listens', withinMs: PROXY_MS }, () =>
    proxy.output().includes('Starting to serve') ? '' : `its greeting in "${proxy.output()}"`,
  );
  return `127.0.0.1:${port}`;
}
