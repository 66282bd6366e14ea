import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Measurement } from '../modes/compare/comparison.ts';
import { parseOptions } from '../options.ts';
import { describeResult } from './page.ts';
import { type Result, readResult, writeResult } from './result-file.ts';

function measured(system: string, round: number, operationsPerSecond: number): Measurement {
  return {
    system,
    round,
    workload: 'put',
    valueBytes: 128,
    clients: 64,
    operationsPerSecond,
    p50Ms: 1,
    p99Ms: 2,
    p999Ms: 3,
    memberMicroseconds: Number.NaN,
    clientMicroseconds: 5,
    memberBytes: Number.NaN,
    operations: 1_000,
    failures: 0,
    failureSample: '',
  };
}

function resultOf(measurements: readonly Measurement[]): Result {
  const options = parseOptions(['--workloads', 'put', '--values', '128B', '--clients', '64']);
  assert.ok(options !== 'help');
  return {
    startedAt: '2026-12-01T10:00:00.000Z',
    machine: {
      processor: 'a <fast> one',
      cores: 2,
      memoryBytes: 2 ** 33,
      system: 'linux',
      node: 'v26',
      load: 0,
      diskSyncsPerSecond: 1_000,
    },
    options,
    versions: { MatrixKV: '1.0.0', etcd: '3.7.4' },
    measurements,
  };
}

test('a result is rendered as a page with the medians of the rounds and their charts', () => {
  const rounds = [300, 100, 200].flatMap((rate, round) => [
    measured('MatrixKV', round, rate * 10),
    measured('etcd', round, rate),
  ]);
  // Through the file, where figures that the system does not tell are null.
  const result = readResult(writeResult(resultOf(rounds)));
  const { markdown, charts } = describeResult(result, { chartsAt: 'performance' });
  assert.match(markdown, /\| put \| 64 \| MatrixKV \| 2,000 \| 1 \| 2 \| 3 \| - \| 5 \| - \|/);
  assert.match(markdown, /\| put \| 64 \| etcd \| 200 \|/);
  const [operations, latencies] = charts;
  assert.ok(markdown.includes(`(performance/${operations?.name})`), markdown);
  assert.ok(markdown.includes(`(performance/${latencies?.name})`), markdown);
  // The bar of the slower one has a tenth of the other's length.
  assert.match(operations?.svg ?? '', /width="500".*>2,000<.*\n.*width="50".*>200</);
});

test('a scale-out result is rendered as a table, and as lines on axes that start at zero', () => {
  const rates = [3, 6].flatMap((nodes) => {
    const rate = { nodes, workload: 'A', isZipfian: false, failures: 0 };
    return [
      { ...rate, system: 'MatrixKV', perSecond: (nodes * 1_000) / 3 },
      { ...rate, system: 'etcd', perSecond: 500 },
    ];
  });
  const speeds = { perSecondBefore: 1_000, perSecondAfter: 2_000, seconds: 40, failures: 0 };
  const adaptation = { ...speeds, shardsUnderLoad: 6, shardsAfterLoad: 1 };
  const result = { ...resultOf([]), scaleOut: { coresPerNode: 0.125, rates, adaptation } };
  const { markdown, charts } = describeResult(result, { chartsAt: 'performance' });
  assert.match(markdown, /\| A, uniform \| 1,000 \| 500 \| 2,000 \| 500 \|/);
  // The plot is 170 wide and 160 high, and y grows downwards.
  assert.match(charts[0]?.svg ?? '', /points="85,80 170,0".*\n.*points="85,120 170,120"/);
});

test('readResult() rejects an invalid result', () => {
  assert.throws(() => readResult('{"format": 7}'), /not a result in format 1/);
});
