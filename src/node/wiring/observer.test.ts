import assert from 'node:assert/strict';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, test } from 'node:test';
import { SystemClock } from '../../lib/kernel/clock.ts';
import { LogOutput } from '../../lib/telemetry/log-output.ts';
import { createObserver, type NodeObserver } from './observer.ts';

const directory = mkdtempSync(join(tmpdir(), 'matrixkv-observer-'));
const path = join(directory, 'log');
after(() => rmSync(directory, { recursive: true }));

const cleanups: (() => void)[] = [];
afterEach(() => {
  for (const cleanup of cleanups.splice(0)) cleanup();
});

function observe(format: 'json' | 'pretty'): NodeObserver {
  const descriptor = openSync(path, 'w');
  const output = new LogOutput(descriptor, new SystemClock());
  const made = createObserver({ level: 'info', format, fields: { node: 'node0' }, output });
  cleanups.push(made.close, () => closeSync(descriptor));
  return made;
}

function logged(): string {
  return readFileSync(path, 'utf8');
}

test('log lines are JSON with the level name, an ISO timestamp and all fields', () => {
  const { observer } = observe('json');
  observer.log.child({ shard: 3 }).warn({ reason: 'late' }, 'Message dropped');
  const line: unknown = JSON.parse(logged());
  assert.ok(typeof line === 'object' && line !== null && 'time' in line);
  assert.match(String(line.time), /^\d{4}-\d\d-\d\dT.*Z$/);
  assert.deepEqual(
    { ...line, time: '' },
    { level: 'warn', time: '', node: 'node0', shard: 3, reason: 'late', msg: 'Message dropped' },
  );
});

test('log lines below the level are omitted', () => {
  const { observer } = observe('json');
  observer.log.debug({}, 'Detail');
  assert.equal(logged(), '');
});

test('errors in fields keep their text and stack under any name', () => {
  const { observer } = observe('json');
  observer.log.error({ cause: new TypeError('Broken') }, 'Node failed');
  assert.match(logged(), /"cause":\{"type":"TypeError","message":"Broken","stack":/);
});

test('the pretty format writes one human-readable line per entry', () => {
  const { observer } = observe('pretty');
  observer.log.info({ shard: 3 }, 'Leader elected');
  assert.match(logged(), /^\[.*\] INFO: Leader elected \{"shard":3\}\n$/);
});

test('metricsText() shows counters, gauges and histograms with their labels', async () => {
  const { observer, metricsText } = observe('json');
  const labels = { route: '/v1/kv/{key}', status: '200' };
  observer.metrics.count('matrixkv_http_requests_total', 2, labels);
  observer.metrics.gauge('matrixkv_store_shards', 7);
  observer.metrics.observe('matrixkv_store_write_seconds', 0.003);
  const text = await metricsText();
  assert.match(text, /^matrixkv_http_requests_total\{route="\/v1\/kv\/\{key\}",status="200"\} 2$/m);
  assert.match(text, /^matrixkv_store_shards 7$/m);
  assert.match(text, /^matrixkv_store_write_seconds_bucket\{le="0.002"\} 0$/m);
  assert.match(text, /^matrixkv_store_write_seconds_bucket\{le="0.004"\} 1$/m);
  assert.match(text, /^process_resident_memory_bytes \d+/m);
});

test('no metric is a summary, which the OpenTelemetry Collector drops without a count', async () => {
  const text = await observe('json').metricsText();
  assert.match(text, /^matrixkv_node_event_loop_delay_seconds\{quantile="0.99"\} /m);
  assert.doesNotMatch(text, /^# TYPE \w+ summary$/m);
});

test('metrics immediately reject an unknown name, a wrong type and wrong labels', () => {
  const { metrics } = observe('json').observer;
  assert.throws(() => metrics.count('matrixkv_surprise_total'), /is not defined for this program/);
  assert.throws(() => metrics.gauge('matrixkv_shard_splits_total', 1), /is a counter/);
  assert.throws(() => metrics.count('matrixkv_shard_proposals_total'), /has the labels \[result\]/);
  assert.throws(() => metrics.gauge('matrixkv_store_shards', 1, { a: 'b' }), /has the labels \[\]/);
});
