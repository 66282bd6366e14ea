// Holds the metric tables of the node and the operator against the code that records the metrics.

import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { METRICS } from '../../../src/node/wiring/metrics.ts';
import {
  BACKUP_CONDITION,
  BACKUP_DAMAGED,
  BACKUP_SIZE,
  BACKUP_TIME,
  CERTIFICATE_EXPIRY,
  CLUSTER_CONDITION,
  DROPPED_LOG_LINES,
  KEYSPACE_READY,
  LOOP_DELAY,
  OPERATOR_METRICS,
  UNAVAILABLE_WATCHES,
  VERIFICATION_TIME,
} from '../../../src/operator/metrics.ts';

const PROGRAMS = [
  { name: 'node', modules: '{node,lib/auth}', table: METRICS, usedByConstant: [] },
  {
    name: 'operator',
    modules: 'operator',
    table: OPERATOR_METRICS,
    usedByConstant: [
      CERTIFICATE_EXPIRY,
      CLUSTER_CONDITION,
      KEYSPACE_READY,
      DROPPED_LOG_LINES,
      LOOP_DELAY,
      BACKUP_CONDITION,
      BACKUP_DAMAGED,
      VERIFICATION_TIME,
      BACKUP_SIZE,
      BACKUP_TIME,
      UNAVAILABLE_WATCHES,
    ],
  },
];
const TYPE_BY_METHOD: Readonly<Record<string, string>> = {
  count: 'counter',
  observe: 'histogram',
  gauge: 'gauge',
};

for (const { name: program, modules, table, usedByConstant } of PROGRAMS) {
  const source = globSync(`src/${modules}/**/*.ts`)
    .filter((path) => !/\.test\.ts$|\/testing\/|\/metrics(?:\/|\.ts$)/.test(path))
    .map((path) => readFileSync(path, 'utf8'))
    .join('\n');

  test(`the ${program}'s table lists exactly the metrics that its code records`, () => {
    const used = [...source.matchAll(/(?<!targetLabel: )'(matrixkv_\w+)'/g)].map(
      ([, name]) => name,
    );
    assert.deepEqual(new Set([...used, ...usedByConstant]), new Set(Object.keys(table)));
  });

  test(`the ${program} records each metric with the method for its type`, () => {
    const calls = [...source.matchAll(/\.(count|observe|gauge)\(\s*'(matrixkv_\w+)'/g)];
    assert.ok(calls.length > 5, `Only ${calls.length} calls were found`);
    for (const [, method = '', name = ''] of calls) {
      assert.equal(table[name]?.type, TYPE_BY_METHOD[method], name);
    }
  });

  test(`the ${program}'s metrics are named after their types and described in sentences`, () => {
    for (const [name, { type, help, buckets }] of Object.entries(table)) {
      assert.match(name, /^matrixkv(?:_[a-z0-9]+)+$/);
      assert.equal(name.endsWith('_total'), type === 'counter', name);
      assert.match(help, /^[A-Z0-9].*\.$/, name);
      assert.equal(buckets !== undefined, type === 'histogram', name);
    }
  });
}

test('only labels that the program or an administrator bounds omit their values', () => {
  const open = Object.values({ ...METRICS, ...OPERATOR_METRICS })
    .flatMap(({ labels = {} }) => Object.entries(labels))
    .filter(([, values]) => typeof values === 'string')
    .map(([label]) => label);
  assert.deepEqual(
    new Set(open),
    new Set([
      'route',
      'status',
      'version',
      'namespace',
      'name',
      'type',
      'certificate',
      'transport',
      'source',
      'keyspace',
    ]),
  );
});
