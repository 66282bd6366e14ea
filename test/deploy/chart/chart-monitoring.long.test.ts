// The chart's PodMonitors, PrometheusRule and dashboards. The end-to-end scenario `monitoring`
// scrapes real pods.

import assert from 'node:assert/strict';
import { mkdtempDisposable, readdir, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { suite, test } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import { findProgram, runProgram } from '../../harness/programs.ts';
import { RULES } from '../monitoring/shipped-files.ts';
import { CHART, helm, template } from './rendered-chart.ts';
import { annotationJob, type PodJob, podMonitorJobs } from './scrape-configs.ts';

type Labels = Readonly<Record<string, string>>;

interface Rendered {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly labels: Labels };
  readonly spec?: unknown;
  readonly data?: Labels;
}

const promtool = findProgram('promtool');

const MONITORS_ONLY = served('ServiceMonitor', 'PodMonitor');
const ALL_CRDS = served('ServiceMonitor', 'PodMonitor', 'PrometheusRule');
const MONITORS = ['PodMonitor', 'PodMonitor', 'PodMonitor'];
const BOTH = [...MONITORS, 'PrometheusRule'];

const MODES: readonly (readonly [when: string, options: string[], kinds: string[]])[] = [
  ['without the CRDs', [], []],
  ['with the CRDs', ALL_CRDS, BOTH],
  ['with only the CRDs of the monitors', MONITORS_ONLY, MONITORS],
  ['with only the CRD of ServiceMonitors', served('ServiceMonitor'), []],
  ['without the CRD of PodMonitors', served('ServiceMonitor', 'PrometheusRule'), []],
  ['with podMonitors=Never', [...ALL_CRDS, '--set', 'monitoring.podMonitors=Never'], []],
  ['with prometheusRule=Never', [...ALL_CRDS, '--set=monitoring.prometheusRule=Never'], MONITORS],
  ['with prometheusRule=Always', ['--set', 'monitoring.prometheusRule=Always'], ['PrometheusRule']],
  // `helm upgrade --reuse-values` does not add the defaults of a newer chart.
  ['with reused values', [...ALL_CRDS, '--set', 'monitoring.prometheusRule=null'], BOTH],
];

suite('the monitoring objects', { skip: helm.skip }, () => {
  for (const [when, options, kinds] of MODES) {
    test(`the chart creates [${kinds.join(', ')}] ${when}`, async () => {
      const found = (await render(options)).filter(({ kind }) => BOTH.includes(kind));
      assert.deepEqual(
        found.map(({ kind }) => kind),
        kinds,
      );
    });
  }

  test('one value labels the PodMonitors and the PrometheusRule', async () => {
    const all = await render([...ALL_CRDS, '--set', 'monitoring.podMonitorLabels.release=stack']);
    const selected = all.filter(({ metadata }) => metadata.labels['release'] === 'stack');
    assert.deepEqual(
      selected.map(({ kind }) => kind),
      BOTH,
    );
  });

  test('the PrometheusRule equals the rule file, including its templates', async () => {
    const text = await readFile(join(CHART, 'files/alerts.yaml'), 'utf8');
    const rule = (await render(ALL_CRDS)).find(({ kind }) => kind === 'PrometheusRule');
    assert.match(text, /\{\{ \$labels/);
    assert.deepEqual(rule?.spec, parse(text));
  });

  test('values disable alerts and add labels to them', async () => {
    const alerts = {
      MatrixKVDiskFilling: { enabled: false },
      MatrixKVHotShard: { enabled: true, labels: { team: 'shop', severity: 'info' } },
    };
    const values = JSON.stringify({ alerts, alertLabels: { team: 'storage' } });
    const all = await render([...ALL_CRDS, `--set-json=monitoring=${values}`]);
    const rules = RULES.filter(({ alert }) => alert !== 'MatrixKVDiskFilling').map((rule) => {
      const own = rule.alert === 'MatrixKVHotShard' ? alerts.MatrixKVHotShard.labels : {};
      return { ...rule, labels: { ...rule.labels, team: 'storage', ...own } };
    });
    assert.deepEqual(all.find(({ kind }) => kind === 'PrometheusRule')?.spec, {
      groups: [{ name: 'matrixkv', rules }],
    });
  });

  test("every dashboard has its own ConfigMap for Grafana's sidecar", async () => {
    const all = await render(['--set', 'monitoring.dashboard=true']);
    const maps = all.filter(({ metadata }) => metadata.labels['grafana_dashboard'] === '1');
    const files = await readdir(join(CHART, 'dashboards'));
    assert.equal(new Set(maps.map(({ metadata }) => metadata.name)).size, files.length);
    for (const file of files) {
      const map = maps.find(({ data }) => data?.[file] !== undefined);
      const expected = JSON.parse(await readFile(join(CHART, 'dashboards', file), 'utf8'));
      assert.deepEqual(JSON.parse(map?.data?.[file] ?? 'null'), expected, file);
      if (file === 'matrixkv.json') assert.equal(map?.metadata.name, 'matrixkv-operator-dashboard');
    }
  });
});

/** What Prometheus discovers about one port of a pod, without the prefix `__meta_kubernetes_`. */
const NODE = {
  namespace: 'kv',
  pod_name: 'demo-data-0',
  pod_container_name: 'node',
  pod_label_app_kubernetes_io_name: 'matrixkv',
  pod_label_app_kubernetes_io_instance: 'demo',
  pod_label_app_kubernetes_io_component: 'data',
  pod_label_app_kubernetes_io_managed_by: 'matrixkv-operator',
};
const OPERATOR = {
  namespace: 'matrixkv-system',
  pod_name: 'operator-0',
  pod_container_name: 'operator',
  pod_label_app_kubernetes_io_name: 'matrixkv-operator',
  pod_label_app_kubernetes_io_instance: 'matrixkv-operator',
  pod_label_app_kubernetes_io_managed_by: 'Helm',
};
const FOLLOWER = {
  namespace: 'kv',
  pod_name: 'tenant-backup-0',
  pod_container_name: 'mkv',
  pod_container_port_name: 'metrics',
  pod_label_app_kubernetes_io_name: 'matrixkv-backup',
  pod_label_app_kubernetes_io_instance: 'tenant',
};
const UNRELATED = {
  namespace: 'kv',
  pod_name: 'shop-0',
  pod_container_name: 'node',
  pod_label_app_kubernetes_io_name: 'shop',
  pod_label_app_kubernetes_io_instance: 'demo',
};
const NODE_TARGET = { matrixkv_cluster: 'demo', namespace: 'kv', instance: 'demo-data-0' };
const OPERATOR_TARGET = {
  matrixkv_operator: 'matrixkv-operator',
  namespace: 'matrixkv-system',
  instance: 'operator-0',
};

suite('relabeling', { skip: helm.skip || promtool.skip, concurrency: true }, () => {
  test('the PodMonitors select only the metrics of running nodes, operators and backups', async () => {
    const ignored = [
      UNRELATED,
      { ...NODE, pod_container_port_name: 'peer' },
      { ...NODE, pod_container_name: 'sidecar' },
      { ...NODE, pod_name: 'with-tls', pod_label_matrixkv_io_tls: 'Require' },
      { ...NODE, pod_name: 'evicted', pod_phase: 'Failed' },
      { ...OPERATOR, pod_container_name: 'sidecar' },
      { ...OPERATOR, pod_label_app_kubernetes_io_name: 'matrixkv-operator-test' },
      { ...OPERATOR, pod_label_app_kubernetes_io_instance: 'other-release' },
      { ...NODE, pod_name: 'helm-test', pod_label_matrixkv_io_unmonitored: 'true' },
    ];
    const jobs = await podMonitorJobs();
    const targets = await Promise.all(
      jobs.map((job) => relabel(job, [NODE, OPERATOR, FOLLOWER, ...ignored])),
    );
    assert.deepEqual(targets, [
      [{ ...OPERATOR_TARGET, pod: 'operator-0', container: 'operator', endpoint: 'http' }],
      [
        {
          ...NODE_TARGET,
          pod: 'demo-data-0',
          container: 'node',
          endpoint: 'http',
          app_kubernetes_io_instance: 'demo',
          app_kubernetes_io_component: 'data',
        },
      ],
      [
        {
          namespace: 'kv',
          instance: 'tenant-backup-0',
          pod: 'tenant-backup-0',
          container: 'mkv',
          endpoint: 'metrics',
        },
      ],
    ]);
  });

  test("the guide's rules label MatrixKV's pods and leave other pods unchanged", async () => {
    const targets = await relabel(await annotationJob(), [NODE, OPERATOR, UNRELATED]);
    assert.deepEqual(targets, [NODE_TARGET, OPERATOR_TARGET, { instance: '192.0.2.2:8080' }]);
  });
});

/** Helm lists the group as well as each of its kinds. */
function served(...kinds: readonly string[]): string[] {
  const group = 'monitoring.coreos.com/v1';
  return [group, ...kinds.map((kind) => `${group}/${kind}`)].map((api) => `--api-versions=${api}`);
}

async function render(options: readonly string[]): Promise<readonly Rendered[]> {
  const text = await template('--set', 'crds.install=false,monitoring.dashboard=false', ...options);
  return parseAllDocuments(text).map((document) => document.toJS());
}

/** Returns the labels of the targets that the job keeps, except `job`. Nothing is scraped. */
async function relabel({ config }: PodJob, ports: readonly Labels[]): Promise<readonly Labels[]> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'matrixkv-relabel-'));
  const file = join(folder.path, 'prometheus.json');
  const job = { ...config, static_configs: ports.map(discoveredTarget) };
  await writeFile(file, JSON.stringify({ scrape_configs: [job] }));
  // promtool always waits for the whole timeout.
  const check = ['check', 'service-discovery', '--timeout=2s', file, config.job_name];
  const results: { labels: Labels }[] = JSON.parse(await runProgram(promtool, check));
  return results
    .map(({ labels }) => labels)
    .filter((labels) => labels['__address__'] !== undefined)
    .toSorted((a, b) => (`${a['__address__']}` < `${b['__address__']}` ? -1 : 1))
    .map((labels) => Object.entries(labels).filter(([name]) => !/^(?:__|job$)/.test(name)))
    .map((labels) => Object.fromEntries(labels));
}

function discoveredTarget(port: Labels, index: number): object {
  const ip = `192.0.2.${index}`;
  const present = Object.keys(port)
    .filter((name) => name.startsWith('pod_label_'))
    .map((name) => [name.replace('_label_', '_labelpresent_'), 'true']);
  const defaults = {
    pod_ip: ip,
    pod_phase: 'Running',
    pod_container_port_name: 'http',
    pod_annotation_prometheus_io_scrape: 'true',
    pod_annotation_prometheus_io_port: '8080',
  };
  const labels = [...Object.entries({ ...defaults, ...port }), ...present].map(([name, value]) => [
    `__meta_kubernetes_${name}`,
    value,
  ]);
  return { targets: [`${ip}:8080`], labels: Object.fromEntries(labels) };
}
