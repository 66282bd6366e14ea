// The metrics of real nodes: their values after known requests, the reference, and promtool's lint.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import {
  CANNOT_RENDER,
  declaredIn,
  METRICS_PAGE,
} from '../../../scripts/generate-metrics-reference.ts';
import { renderMetrics } from '../../../src/cli/backup/follow-metrics.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { LogOutput } from '../../../src/lib/telemetry/log-output.ts';
import { observeProgram } from '../../../src/lib/telemetry/program-observer.ts';
import { DROPPED_LOG_LINES, LOOP_DELAY, OPERATOR_METRICS } from '../../../src/operator/metrics.ts';
import { ALL_WAYS, REQUESTS, send, WAYS } from '../../harness/kv-requests.ts';
import { nonZero, type Sample, samplesIn, sumOf } from '../../harness/metric-samples.ts';
import { PlainNodes } from '../../harness/plain-nodes.ts';
import { findProgram } from '../../harness/programs.ts';
import { http } from '../../harness/raw-protocols.ts';
import { until } from '../../harness/until.ts';

const WITHIN_MS = 60_000;
const PROMTOOL = findProgram('promtool');

let nodes: PlainNodes;
before(async () => {
  nodes = await PlainNodes.prepare({ nodes: 3 });
  for (const index of [0, 1, 2]) await nodes.start(index);
  await nodes.untilReady([0, 1, 2], WITHIN_MS);
  await untilSums({ prophet_view_ready: 1, prophet_shards_without_leader: 0 });
});
after(() => nodes.close());

async function scrape(url: string): Promise<string> {
  return await (await fetch(`${url}/metrics`)).text();
}

async function clusterSamples(): Promise<readonly Sample[]> {
  return (await Promise.all(nodes.urls().map(scrape))).flatMap(samplesIn);
}

/** Waits until the sum of each metric over all nodes and labels is the given one. */
async function untilSums(sums: Readonly<Record<string, number>>): Promise<readonly Sample[]> {
  let samples: readonly Sample[] = [];
  await until({ what: 'the metrics have their values', withinMs: WITHIN_MS }, async () => {
    samples = await clusterSamples();
    return Object.entries(sums)
      .map(([name, wanted]) => ({ name, wanted, found: sumOf(samples, `matrixkv_${name}`) }))
      .filter(({ wanted, found }) => found !== wanted)
      .map(({ name, wanted, found }) => `${name} is ${found}, expected ${wanted}`)
      .join('; ');
  });
  return samples;
}

async function scrapeAll(): Promise<readonly string[]> {
  const follower = await renderMetrics(new Map([['shop', 1500]]));
  return [await scrape(nodes.url(0)), await scrapeOperatorRegistry(), follower];
}

async function scrapeOperatorRegistry(): Promise<string> {
  const program = observeProgram({
    level: 'error',
    format: 'json',
    fields: {},
    metrics: OPERATOR_METRICS,
    loopDelayMetric: LOOP_DELAY,
    droppedLinesMetric: DROPPED_LOG_LINES,
    output: new LogOutput(process.stderr.fd, new SystemClock()),
  });
  return await program.metricsText().finally(program.close);
}

test('a new node exports the counters that alerts use at 0', async () => {
  const text = await scrape(nodes.url(0));
  for (const series of [
    'matrixkv_requests_total{protocol="native",operation="put",code="OVERLOADED"}',
    'matrixkv_request_seconds_bucket{le="0.0000625",protocol="grpc",operation="get"}',
    'matrixkv_shard_hash_checks_total{result="different"}',
    'matrixkv_prophet_operations_total{kind="replace",result="cancelled"}',
  ]) {
    assert.ok(text.includes(`\n${series} 0\n`), series);
  }
});

test('a request counts on the node that the client called, and not on the leader too', async () => {
  const expected: Record<string, number> = {};
  for (const way of ALL_WAYS) {
    for (const request of REQUESTS) {
      const series = `${WAYS[way]} ${request.counted}`;
      expected[series] = (expected[series] ?? 0) + 1;
    }
  }
  // Two of the three nodes forward their requests.
  for (const url of nodes.urls()) {
    for (const way of ALL_WAYS) for (const request of REQUESTS) await send(url, way, request);
  }
  for (const url of nodes.urls()) {
    assert.deepEqual(nonZero(samplesIn(await scrape(url)), 'matrixkv_requests_total'), expected);
  }
});

test('the metrics of Raft, the storage and Prophet describe the cluster', async () => {
  assert.equal(await http(nodes.url(0), 'PUT /v1/kv/blob', 'v'.repeat(10_000)), 'OK');
  const samples = await untilSums({
    build_info: 3,
    node_ready: 3,
    node_role: 6,
    prophet_is_leader: 1,
    prophet_members: 3,
    prophet_store_liveness: 3,
    store_replicas: 3,
    store_keys: 3,
    store_data_bytes: 3 * 10_004,
    raft_followers: 4,
  });
  assert.equal(sumOf(samples, 'matrixkv_store_keys', { role: 'follower' }), 2);
  for (const name of [
    'raft_elections_total',
    'raft_commit_seconds_sum',
    'raft_apply_seconds_sum',
    'storage_wal_fsync_seconds_sum',
    'storage_wal_bytes',
    'storage_checkpoint_seconds_sum',
    'admission_requests_limit',
    'prophet_elections_won_total',
  ]) {
    assert.ok(sumOf(samples, `matrixkv_${name}`) > 0, name);
  }
});

test('the reference lists exactly the metrics that are exported', {
  skip: CANNOT_RENDER,
}, async () => {
  const page = await readFile(METRICS_PAGE, 'utf8');
  const listed = [...page.matchAll(/^\| `(\w+)` \| (\w+) \|/gm)].map(
    ([, name, type]) => `${name} ${type}`,
  );
  const exported = (await scrapeAll())
    .flatMap(declaredIn)
    .map(({ name, type }) => `${name} ${type}`);
  assert.deepEqual(new Set(exported), new Set(listed));
});

test('promtool accepts the metrics of a node, the operator and a continuous backup', {
  skip: PROMTOOL.skip,
}, async () => {
  for (const input of await scrapeAll()) {
    const { status, stdout, stderr } = spawnSync(PROMTOOL.path ?? '', ['check', 'metrics'], {
      input,
      encoding: 'utf8',
    });
    assert.deepEqual({ status, output: stdout + stderr }, { status: 0, output: '' });
  }
});
