// Checks the generated dashboards without running anything.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { CHART, renderFiles } from '../../../deploy/monitoring/files.ts';
import { FOLLOW_METRICS } from '../../../src/cli/backup/follow-metrics.ts';
import { METRICS } from '../../../src/node/wiring/metrics.ts';
import { OPERATOR_METRICS } from '../../../src/operator/metrics.ts';
import { DASHBOARDS, PANELS, RULES } from './shipped-files.ts';

const TARGET_LABELS = /^(?:(?:exported_)?namespace|instance|matrixkv_cluster|matrixkv_operator)$/;
const QUERIES = PANELS.flatMap(({ targets }) => targets.map(({ expr }) => expr));

test('the dashboards and rules in the chart are up to date', () => {
  const files = renderFiles();
  for (const [path, text] of files) {
    assert.ok(readFileSync(join(CHART, path), 'utf8') === text, `Run npm run gen for ${path}`);
  }
  assert.equal(DASHBOARDS.length + 1, files.size, 'The chart has a dashboard without a source');
});

test('all dashboards together fit into the 256 KiB annotation of kubectl apply', () => {
  const escaped = JSON.stringify([...renderFiles().values()]);
  assert.ok(escaped.length < 256 * 1024, `${escaped.length} bytes`);
});

test('the panels of a dashboard have distinct ids and fill its grid without overlap', () => {
  for (const { uid, panels } of DASHBOARDS) {
    assert.equal(new Set(panels.map(({ id }) => id)).size, panels.length, uid);
    const cells = panels.flatMap(({ gridPos: { x, y, w, h } }) =>
      Array.from({ length: w * h }, (_, cell) => (y + Math.floor(cell / w)) * 24 + x + (cell % w)),
    );
    const isFilled = cells.toSorted((a, b) => a - b).every((cell, index) => cell === index);
    assert.ok(isFilled, uid);
  }
});

test('every panel has a unique title, a description and a unit', () => {
  assert.equal(new Set(PANELS.map(({ title }) => title)).size, PANELS.length);
  for (const { title, description, fieldConfig } of PANELS) {
    assert.match(description, /\.$/, title);
    assert.ok(fieldConfig.defaults.unit, title);
  }
});

test('the dashboards link to each other and keep the variables and the time range', () => {
  assert.ok(DASHBOARDS.some(({ uid }) => uid === 'matrixkv'));
  for (const { tags, links, templating } of DASHBOARDS) {
    assert.deepEqual(tags, ['matrixkv']);
    assert.partialDeepStrictEqual(links, [{ tags, includeVars: true, keepTime: true }]);
    // The last variable selects nodes or a keyspace.
    assert.deepEqual(templating.list.slice(0, -1), DASHBOARDS[0]?.templating.list.slice(0, -1));
  }
});

test('a query uses only the variables of its own dashboard', () => {
  for (const { uid, panels, templating } of DASHBOARDS) {
    const defined = templating.list.map(({ name }) => name);
    for (const [, name = ''] of JSON.stringify(panels).matchAll(/\$\{?([a-z]\w*)/g))
      assert.ok(defined.includes(name), `${uid} lacks $${name}`);
  }
});

test('every window of a query follows the selected time range', () => {
  for (const query of QUERIES) {
    assert.doesNotMatch(query, /\[(?!\$__rate_interval\]|\$__range\])/);
  }
});

test('tiles use instant queries and ignore the selected node', () => {
  for (const { title, targets } of PANELS.filter(({ type }) => type === 'stat')) {
    assert.ok(
      targets.every(({ instant, expr }) => instant && !expr.includes('$node')),
      title,
    );
  }
});

test("every selector of a node's metric names the cluster and its namespace", () => {
  const selector =
    /\b(?:matrixkv_(?!operator|cluster\b)\w+|process_\w+|up(?!")|ALERTS)\b(?:\{[^}]*\})?/g;
  for (const [text] of QUERIES.join('\n').matchAll(selector)) {
    assert.match(text, /\{namespace="\$namespace",matrixkv_cluster="\$cluster"/);
  }
});

test('panels and rules use only metrics and label values that a program exports', () => {
  const tables = { ...METRICS, ...OPERATOR_METRICS, ...FOLLOW_METRICS };
  const expressions = [...QUERIES, ...RULES.map(({ expr }) => expr)].join('\n');
  const selector = /\b(matrixkv_(?!cluster\b|operator\b)\w+)(?:\{([^}]*)\})?/g;
  for (const [text, name = '', matchers = ''] of expressions.matchAll(selector)) {
    const metric = tables[name.replace(/_(?:bucket|sum|count)$/, '')];
    assert.ok(metric, text);
    for (const [, label = '', values = ''] of matchers.matchAll(/(\w+)[=!~]+"([^"]*)"/g)) {
      const known: readonly string[] | string | undefined = metric.labels?.[label];
      if (known === undefined) assert.match(label, TARGET_LABELS, text);
      else if (typeof known !== 'string') {
        for (const value of values.split('|')) assert.ok(known.includes(value), text);
      }
    }
  }
});
