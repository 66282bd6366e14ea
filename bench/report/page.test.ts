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
  // The machine is half as fast in the second round, which runs in the opposite order.
  const slices = [
    [1, 3, 20],
    [1, 6, 10],
    [2, 6, 25],
    [2, 3, 40],
    [3, 3, 25],
    [3, 6, 12.5],
  ].map(([round = 0, nodes = 0, busiestMicroseconds = 0]) => {
    const costs = { busiestMicroseconds, totalMicroseconds: 90, failures: nodes === 6 ? 1 : 0 };
    return { workload: 'get' as const, round, nodes, ...costs };
  });
  const result = { ...resultOf([]), slices };
  const { markdown, charts } = describeResult(result, { chartsAt: 'performance' });
  assert.ok(markdown.includes('| get | 3 | 90 | 25 (20 to 40) | 40,000 | - | 0 |'), markdown);
  assert.ok(markdown.includes('| 12.5 (10 to 25) | 80,000 | 2 (1.6 to 2) | 3 |'), markdown);
  // The plot is 280 wide and 160 high, and y grows downwards.
  assert.match(charts[0]?.svg ?? '', /d="M280 96V0".*points="140,96 280,32"/s);
});

test('readResult() rejects an invalid result', () => {
  assert.throws(() => readResult('{"format": 7}'), /not a result in format 1/);
});
