import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MetricValues } from './metric-values.ts';

function createMetrics(): MetricValues {
  return new MetricValues({
    checks_total: {
      type: 'counter',
      help: '',
      labels: { kind: ['a', 'b'], result: ['ok', 'bad'] },
    },
    condition: { type: 'gauge', help: '', labels: { cluster: 'its name', type: 'the condition' } },
    write_seconds: { type: 'histogram', help: '', buckets: [1, 2] },
  });
}

function linesOf(metrics: MetricValues, name: string): readonly string[] {
  const { values = [] } = metrics.samples().find((metric) => metric.name === name) ?? {};
  return values.map(({ metricName, labels, value }) =>
    [metricName ?? [], Object.values(labels), value].flat().join(' '),
  );
}

test('every combination of listed label values starts at 0', () => {
  const metrics = createMetrics();
  assert.deepEqual(linesOf(metrics, 'checks_total'), ['a ok 0', 'a bad 0', 'b ok 0', 'b bad 0']);
  assert.deepEqual(linesOf(metrics, 'condition'), []);
});

test('series() and count() reach the same series, in any order of labels', () => {
  const metrics = createMetrics();
  metrics.series('checks_total', { kind: 'b', result: 'ok' }).record(2);
  metrics.count('checks_total', 3, { result: 'ok', kind: 'b' });
  assert.deepEqual(linesOf(metrics, 'checks_total'), ['a ok 0', 'a bad 0', 'b ok 5', 'b bad 0']);
});

test('histogram buckets are cumulative and include their bound', () => {
  const metrics = createMetrics();
  for (const value of [0, 1, 1.5, 7]) metrics.observe('write_seconds', value);
  assert.deepEqual(linesOf(metrics, 'write_seconds'), [
    'write_seconds_bucket 1 2',
    'write_seconds_bucket 2 3',
    'write_seconds_bucket +Inf 4',
    'write_seconds_sum 9.5',
    'write_seconds_count 4',
  ]);
});

test('forget() removes one series and ignores one that does not exist', () => {
  const metrics = createMetrics();
  for (const type of ['Ready', 'Degraded']) metrics.gauge('condition', -1, { cluster: 'c', type });
  metrics.forget('condition', { cluster: 'c', type: 'Ready' });
  metrics.forget('condition', { cluster: 'other', type: 'Degraded' });
  assert.deepEqual(linesOf(metrics, 'condition'), ['c Degraded -1']);
});

test('an unlisted label value and a decreasing counter fail an assertion', () => {
  const metrics = createMetrics();
  const count = (by: number, kind: string): void =>
    metrics.count('checks_total', by, { kind, result: 'ok' });
  assert.throws(() => count(1, 'c'), /does not list the kind c/);
  assert.throws(() => count(-1, 'a'), /cannot decrease/);
});
