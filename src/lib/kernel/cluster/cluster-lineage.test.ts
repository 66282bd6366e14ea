import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  copiedClusterId,
  descendsFrom,
  isRecoveryOf,
  plansBehind,
  recoveredClusterId,
} from './cluster-lineage.ts';

test('each recovery gives the cluster its next name', () => {
  assert.equal(recoveredClusterId('demo'), 'demo-recovered-1');
  assert.equal(recoveredClusterId('demo-recovered-9'), 'demo-recovered-10');
});

test('isRecoveryOf() orders the names of one cluster, and no others', () => {
  assert.ok(isRecoveryOf('demo-recovered-1', 'demo'));
  assert.ok(isRecoveryOf('demo-recovered-10', 'demo-recovered-9'));
  for (const [a, b] of [
    ['demo', 'demo'],
    ['demo', 'demo-recovered-1'],
    ['demo-recovered-1', 'demo-recovered-1'],
    ['other-recovered-1', 'demo'],
    ['demo-recovered-x', 'demo'],
  ] as const) {
    assert.ok(!isRecoveryOf(a, b), `${a} is no recovery of ${b}`);
  }
});

test('a copy descends from its original, and is no recovery of it', () => {
  const copy = copiedClusterId('demo-recovered-2', '1a2b3c4d');
  assert.ok(descendsFrom(copy, 'demo-recovered-2'));
  assert.ok(!descendsFrom(copy, 'demo'));
  assert.ok(!descendsFrom('demo-recovered-2', copy));
  assert.ok(!isRecoveryOf(copy, 'demo-recovered-2') && !isRecoveryOf('demo-recovered-2', copy));
  assert.ok(isRecoveryOf(recoveredClusterId(copy), copy));
});

test('plansBehind() counts every recovery and copy, so that no version is issued twice', () => {
  const names = ['demo', 'demo-recovered-2', copiedClusterId('demo-recovered-2', '1a2b3c4d')];
  names.push(recoveredClusterId(names[2] ?? ''));
  assert.deepEqual(names.map(plansBehind), [0, 2, 3, 4]);
});
