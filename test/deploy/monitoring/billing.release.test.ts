// Evaluates the manual's billing queries with promtool, on 30 days of series from two nodes.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { findProgram, runProgram } from '../../harness/programs.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { BILLING } from './billing-queries.ts';

const promtool = findProgram('promtool');
/** The samples of a day. The first sample is before the 30 days. */
const DAY = 24;

/** `a` has two leaders on the tenth day, and `b` is deleted after half of the month. */
const gauge = (name: string) => [
  seriesOf(name, 'a n1', `_ ${days(1000, 10)} stale`),
  seriesOf(name, 'a n2', `_ _x${9 * DAY} ${days(1000, 21)}`),
  seriesOf(name, 'b n1', `_ ${days(600, 15)} stale`),
];
/** n1 restarts, and n2 serves `a` only from the tenth day on. */
const counter = (name: string) => [
  seriesOf(name, 'a n1', `_ ${days(100, 10)} ${days(400, 10)} 0 ${days(50, 10)}`),
  seriesOf(name, 'a n2', `_ _x${9 * DAY} 0 ${days(7000, 21)}`),
];

test('the bill survives a leader change, a restart and a deletion', {
  skip: promtool.skip,
}, async (t) => {
  const directory = await makeDirectory();
  t.after(() => removeDirectory(directory));
  const expected = [
    [BILLING.stored, { a: 1000, b: 300 }],
    [BILLING.keys, { a: 1000, b: 600 }],
    [BILLING.bytesIn, { a: 7350 }],
    [BILLING.bytesOut, { a: 7350 }],
  ] as const;
  const cases = {
    interval: '1h',
    input_series: [
      ...['size_bytes', 'keys'].flatMap(gauge),
      ...['received_bytes_total', 'sent_bytes_total'].flatMap(counter),
    ],
    promql_expr_test: expected.map(([query, values]) => ({
      // `increase()` extrapolates to the ends of the range.
      expr: `round(${query}, 10)`,
      eval_time: '30d',
      exp_samples: Object.entries(values).map(([keyspace, value]) => ({
        labels: `{keyspace="${keyspace}"}`,
        value,
      })),
    })),
  };
  const file = join(directory, 'cases.json');
  await writeFile(file, JSON.stringify({ evaluation_interval: '1d', tests: [cases] }));
  assert.match(await runProgram(promtool, ['test', 'rules', file]), /SUCCESS/);
});

function days(value: number, count: number): string {
  return `${value}x${count * DAY - 1}`;
}

function seriesOf(name: string, owner: string, values: string): object {
  const [keyspace, instance] = owner.split(' ');
  const series = `matrixkv_keyspace_${name}{keyspace="${keyspace}",instance="${instance}"}`;
  return { series, values };
}
