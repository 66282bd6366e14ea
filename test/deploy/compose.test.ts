// Checks that the files of Compose's monitoring profile agree with each other. The tests do not run
// its containers.

import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { copyFile, mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join, relative } from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import { must } from '../../src/lib/kernel/assert.ts';
import { findProgram, runProgram } from '../harness/programs.ts';

interface Service {
  readonly image: string;
  readonly profiles?: readonly string[];
  readonly ports: readonly string[];
  readonly volumes: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
}

const FOLDER = join(import.meta.dirname, '../../deploy/compose');
const DASHBOARDS = join(FOLDER, '../helm/matrixkv-operator/dashboards');
const PROVISIONING = '/etc/grafana/provisioning';

const promtool = findProgram('promtool');
const { services }: { readonly services: Readonly<Record<string, Service>> } = readYaml(
  join(FOLDER, 'docker-compose.yml'),
);
const prometheus = must(services['prometheus'], 'Compose has Prometheus');
const grafana = must(services['grafana'], 'Compose has Grafana');
const config = readYaml(hostPath(prometheus, '/etc/prometheus/prometheus.yml'));

test('the monitoring services are optional, pinned, and published on loopback only', () => {
  for (const { profiles, image, ports } of [prometheus, grafana]) {
    assert.deepEqual(profiles, ['monitoring']);
    assert.match(image, /:v?\d+\.\d+\.\d+$/);
    for (const port of ports) assert.match(port, /^127\.0\.0\.1:/);
  }
});

test('the nodes acknowledge that they are unprotected, and are published on loopback only', () => {
  const nodes = Object.values(services).filter(({ profiles }) => profiles === undefined);
  assert.equal(nodes.length, 4);
  for (const { environment, ports } of nodes) {
    assert.equal(environment?.['MATRIXKV_UNPROTECTED'], 'true');
    for (const port of ports) assert.match(port, /^127\.0\.0\.1:/);
  }
});

test('every bind mount exists and is read-only', () => {
  for (const { source, mode } of [prometheus, grafana].flatMap(bindMounts)) {
    assert.ok(existsSync(source), `${source} does not exist`);
    assert.equal(mode, 'ro', source);
  }
});

test('Prometheus scrapes the client port of every node', () => {
  const nodes = Object.entries(services).filter(([, { profiles }]) => profiles === undefined);
  const targets = nodes.map(([name, node]) => `${name}:${containerPort(node)}`);
  const labels = { matrixkv_cluster: services['node0']?.environment?.['MATRIXKV_CLUSTER_ID'] };
  assert.deepEqual(config.scrape_configs[0].static_configs, [{ targets, labels }]);
});

test('promtool accepts the configuration and its rules', { skip: promtool.skip }, async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'matrixkv-compose-'));
  for (const { source, target } of bindMounts(prometheus)) {
    await copyFile(source, join(folder.path, relative('/etc/prometheus', target)));
  }
  const report = await runProgram(promtool, [
    'check',
    'config',
    join(folder.path, 'prometheus.yml'),
  ]);
  assert.match(report, /SUCCESS: [1-9]\d* rules found/);
});

test('Grafana queries Prometheus and knows its scrape interval', () => {
  const { datasources } = readYaml(hostPath(grafana, `${PROVISIONING}/datasources/matrixkv.yml`));
  assert.equal(datasources[0].url, `http://prometheus:${containerPort(prometheus)}`);
  assert.equal(datasources[0].jsonData.timeInterval, config.global.scrape_interval);
});

test("Grafana loads the chart's dashboards and opens the Overview", () => {
  const { providers } = readYaml(hostPath(grafana, `${PROVISIONING}/dashboards/matrixkv.yml`));
  const { path } = providers[0].options;
  assert.equal(hostPath(grafana, path), DASHBOARDS);
  const home = grafana.environment?.['GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH'] ?? '';
  assert.equal(home, join(path, basename(home)));
  assert.equal(JSON.parse(readFileSync(join(DASHBOARDS, basename(home)), 'utf8')).uid, 'matrixkv');
});

function readYaml(path: string) {
  return parse(readFileSync(path, 'utf8'), { merge: true });
}

function bindMounts({ volumes }: Service) {
  return volumes
    .filter((volume) => volume.startsWith('.'))
    .map((volume) => volume.split(':'))
    .map(([source = '', target = '', mode]) => ({ source: join(FOLDER, source), target, mode }));
}

function hostPath(service: Service, containerPath: string): string {
  const mount = bindMounts(service).find(({ target }) => target === containerPath);
  return must(mount, `${containerPath} is mounted`).source;
}

function containerPort({ ports }: Service): string | undefined {
  return ports[0]?.split(':').at(-1);
}
