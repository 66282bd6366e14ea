// The questions that the dashboard asks, put to a real Prometheus that reads a real cluster: a
// metric that was renamed, or a label that is not there, shows up here and not as an empty panel in
// somebody's night.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { must } from '../../src/kernel/assert.ts';
import { METRICS } from '../../src/node/metrics.ts';
import { OPERATOR_METRICS } from '../../src/operator/metrics.ts';
import { LocalCluster } from '../process/local-cluster.ts';
import { until } from '../process/until.ts';
import { findProgram } from './programs.ts';
import { Prometheus } from './prometheus.ts';

const DASHBOARD = '../../deploy/helm/matrixkv-operator/dashboards/matrixkv.json';
const NODES = 3;
const SCRAPES_MS_MAX = 60_000;
/** As Grafana fills them in. */
const VARIABLES = { $__rate_interval: '20s', $namespace: 'kv', $cluster: 'demo' };

/** Metrics without a value as long as nothing goes wrong, or without an operator. */
const MAY_BE_EMPTY = /matrixkv_(?:operator_|store_writes_refused|transport_dropped)/;

interface Panel {
  readonly id: number;
  readonly title: string;
  readonly type: string;
  readonly description?: string;
  readonly gridPos: Readonly<Record<'x' | 'y' | 'w' | 'h', number>>;
  readonly targets?: readonly { readonly expr: string; readonly refId: string }[];
}

const {
  panels,
  templating,
}: { panels: readonly Panel[]; templating: { list: { name: string }[] } } = JSON.parse(
  await readFile(join(import.meta.dirname, DASHBOARD), 'utf8'),
);
const charts = panels.filter(({ type }) => type !== 'row');

test('each panel of the dashboard has its own id and place, and says what it shows', () => {
  assert.ok(charts.length > 20);
  assert.equal(new Set(panels.map(({ id }) => id)).size, panels.length);
  const cells = panels.flatMap(({ gridPos: { x, y, w, h } }) =>
    Array.from({ length: w * h }, (_, cell) => `${x + (cell % w)},${y + Math.floor(cell / w)}`),
  );
  assert.equal(new Set(cells).size, cells.length, 'Two panels overlap');
  for (const { title, description = '', gridPos } of charts) {
    assert.match(description, /\.$/, title);
    assert.ok(gridPos.x + gridPos.w <= 24, title);
  }
});

test('the dashboard asks for no variable that it does not have', () => {
  const known = [...templating.list.map(({ name }) => name), '__rate_interval'];
  for (const { expr } of charts.flatMap(({ targets = [] }) => targets)) {
    for (const [, name = ''] of expr.matchAll(/\$(\w+)/g)) assert.ok(known.includes(name), expr);
  }
});

test('the dashboard asks only for metrics that a node or the operator has', () => {
  const known = new Set([...Object.keys(METRICS), ...Object.keys(OPERATOR_METRICS)]);
  for (const { expr } of charts.flatMap(({ targets = [] }) => targets)) {
    for (const [name] of expr.matchAll(/matrixkv_\w+/g)) {
      assert.ok(known.has(name.replace(/_(?:bucket|sum|count)$/, '')), name);
    }
  }
});

const program = findProgram('prometheus');

suite('The dashboard on a cluster', { skip: program.skip }, () => {
  let cluster: LocalCluster | undefined;
  let prometheus: Prometheus | undefined;

  before(async () => {
    cluster = await LocalCluster.prepare(NODES);
    await cluster.start();
    const targets = cluster.urls().map((url, index) => ({
      address: new URL(url).host,
      labels: { namespace: 'kv', pod: `demo-data-${index}`, app_kubernetes_io_instance: 'demo' },
    }));
    prometheus = await Prometheus.start(program, targets);
  });

  after(async () => {
    await prometheus?.close();
    await cluster?.close();
  });

  test('every panel has an answer, and data where a healthy cluster gives some', async () => {
    const url = must(cluster, 'It was started').url(0);
    const source = must(prometheus, 'It was started');
    // A rate takes two readings, and requests between them.
    await until({ what: 'panels have data', withinMs: SCRAPES_MS_MAX, pollMs: 500 }, async () => {
      await fetch(`${url}/v1/kv/key`, { method: 'PUT', body: 'value' });
      return (await emptyPanels(source)).join(', ');
    });
  });
});

async function emptyPanels(source: Prometheus): Promise<readonly string[]> {
  const questions = charts.flatMap(({ title, targets = [] }) =>
    targets.map(({ expr, refId }) => ({ name: `${title} ${refId}`, expr })),
  );
  const answers = await Promise.all(
    questions.map(async ({ name, expr }) => {
      const series = await source.query(fillIn(expr));
      const hasData = series.some(({ value }) => Number.isFinite(Number(value[1])));
      return hasData || MAY_BE_EMPTY.test(expr) ? [] : [name];
    }),
  );
  return answers.flat();
}

function fillIn(expression: string): string {
  return Object.entries(VARIABLES).reduce(
    (text, [variable, value]) => text.replaceAll(variable, value),
    expression,
  );
}
