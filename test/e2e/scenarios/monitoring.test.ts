// Prometheus discovers and scrapes every pod, with the labels that the dashboards and alerts need.

import assert from 'node:assert/strict';
import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { parse } from 'yaml';
import { CHART } from '../../deploy/chart/rendered-chart.ts';
import { annotationJob, type PodJob } from '../../deploy/chart/scrape-configs.ts';
import { findProgram } from '../../harness/programs.ts';
import type { Prometheus } from '../../harness/prometheus.ts';
import { OPERATOR_NAMESPACE, RELEASE } from '../chart.ts';
import { allPods, NAME, NAMESPACE, untilTrue, wholeDatabase } from '../database.ts';
import { operatorPods } from '../operator-pods.ts';
import { hasKubernetesSd } from '../pod-discovery.ts';
import { RULE_FILE, SCRAPE_INTERVAL, startPrometheus } from '../pod-prometheus.ts';
import { forward } from '../port-forward.ts';
import { definePodMonitors, GUIDE, readScrapeJobs, writeMonitorFiles } from '../tls-checks.ts';

const SCRAPES_MS = 90_000;
const VARIABLES = { $namespace: NAMESPACE, $cluster: NAME, $node: '.*' };
/** The speed of the disk is a property of the test machine. */
const MAY_BE_PENDING = /Fsync/;

const JOBS = {
  'the PodMonitors': readScrapeJobs,
  "the pods' annotations": annotationJobs,
};

const program = findProgram('prometheus');

suite('Prometheus monitors a healthy cluster', { skip: program.skip, concurrency: true }, () => {
  const definitions = new AsyncDisposableStack();
  before(async () => {
    await definePodMonitors(definitions);
    await wholeDatabase();
  });
  after(() => definitions.disposeAsync());

  for (const [source, readJobs] of Object.entries(JOBS)) {
    test(`through ${source}`, async (context) => {
      await using undo = new AsyncDisposableStack();
      const mounts = undo.use(await mkdtempDisposable(join(tmpdir(), 'matrixkv-mounts-'))).path;
      await writeMonitorFiles(mounts);
      const jobs = (await readJobs(mounts)).map(({ namespaces, config }) => ({
        namespaces,
        config: { ...config, scrape_interval: SCRAPE_INTERVAL },
      }));
      const forwards = new Map<string, number>();
      for (const { metadata } of await allPods()) {
        forwards.set(metadata.name, await forward(metadata.name, undo));
      }
      const prometheus = await startPrometheus(program, { jobs, forwards, undo });
      await eventually('every pod is up', () => assertPodsUp(prometheus));
      await eventually('the dashboards show the cluster', () => assertTiles(prometheus));
      const since = Date.now();
      await eventually('no alert is active', () => assertNoAlerts(prometheus, since));
      const by = (await hasKubernetesSd(program)) ? 'kubernetes_sd' : 'a static list of the pods';
      context.diagnostic(`${(await prometheus.query('up == 1')).length} targets from ${by}`);
    });
  }
});

/** The guide's job for the cluster, and the usual one for all other pods. */
async function annotationJobs(mounts: string): Promise<readonly PodJob[]> {
  const [, settings = ''] =
    /^```yaml\n(scheme: https.*?)^```/ms.exec(await readFile(GUIDE, 'utf8')) ?? [];
  const { config } = await annotationJob();
  const source_labels = ['__meta_kubernetes_pod_labelpresent_matrixkv_io_tls'];
  const rules = (action: string) => [
    { action, source_labels, regex: 'true' },
    ...config.relabel_configs,
  ];
  const tls = parse(settings.replaceAll('/etc/prometheus', mounts));
  return [
    { namespaces: [], config: { ...config, relabel_configs: rules('drop') } },
    {
      namespaces: [NAMESPACE],
      config: { ...config, ...tls, job_name: NAME, relabel_configs: rules('keep') },
    },
  ];
}

function eventually(what: string, check: () => Promise<void>): Promise<number> {
  return untilTrue(what, { withinMs: SCRAPES_MS, problem: () => check().then(() => '') });
}

async function assertPodsUp(prometheus: Prometheus): Promise<void> {
  const expected = [
    ...(await allPods()).map(({ metadata }) => `${NAMESPACE}/${metadata.name} ${NAME} - 1`),
    ...(await operatorPods()).map(
      ({ metadata }) => `${OPERATOR_NAMESPACE}/${metadata.name} - ${RELEASE} 1`,
    ),
  ];
  // An external Kubernetes cluster may have other pods with annotations.
  const targets = await prometheus.query(`up{namespace=~"${NAMESPACE}|${OPERATOR_NAMESPACE}"}`);
  const actual = targets.map(({ metric, value: [, up] }) => {
    const { namespace, instance, matrixkv_cluster = '-', matrixkv_operator = '-' } = metric;
    return `${namespace}/${instance} ${matrixkv_cluster} ${matrixkv_operator} ${up}`;
  });
  assert.deepEqual(actual.toSorted(), expected.toSorted());
}

/**
 * Every tile of a current state has data, on the Overview and on the dashboard that shows the
 * operator's conditions. Tiles with a rate would need client traffic.
 */
async function assertTiles(prometheus: Prometheus): Promise<void> {
  for (const name of ['matrixkv', 'matrixkv-placement']) {
    const { panels }: { panels: { type: string; targets: { expr: string }[] }[] } = JSON.parse(
      await readFile(join(CHART, `dashboards/${name}.json`), 'utf8'),
    );
    const queries = panels
      .filter(({ type }) => type === 'stat')
      .flatMap(({ targets }) => targets.map(({ expr }) => interpolate(expr)))
      .filter((query) => !query.includes('$__'));
    assert.notEqual(queries.length, 0, `${name} has no tiles`);
    for (const query of queries) assert.notDeepEqual(await prometheus.query(query), [], query);
  }
}

function interpolate(query: string): string {
  return Object.entries(VARIABLES).reduce(
    (text, [variable, value]) => text.replaceAll(variable, value),
    query,
  );
}

interface Rule {
  readonly name: string;
  readonly health: string;
  readonly state: string;
  readonly lastEvaluation: string;
}

/** A pending alert also fails, because the test is shorter than the `for` of most rules. */
async function assertNoAlerts(prometheus: Prometheus, since: number): Promise<void> {
  const file: { groups: { rules: { alert: string }[] }[] } = parse(
    await readFile(RULE_FILE, 'utf8'),
  );
  const { groups } = await prometheus.get<{ groups: { rules: Rule[] }[] }>('rules');
  const loaded = groups.flatMap(({ rules }) => rules);
  assert.deepEqual(
    loaded.map(({ name }) => name).toSorted(),
    file.groups.flatMap(({ rules }) => rules.map(({ alert }) => alert)).toSorted(),
  );
  for (const { name, health, state, lastEvaluation } of loaded) {
    assert.ok(Date.parse(lastEvaluation) > since, `${name} has not seen all targets yet`);
    assert.equal(health, 'ok', name);
    const isTolerated = state === 'pending' && MAY_BE_PENDING.test(name);
    assert.ok(state === 'inactive' || isTolerated, `${name} is ${state}`);
  }
}
