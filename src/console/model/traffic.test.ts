import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeTotals } from '../../lib/api/admin/activity.ts';
import { quantile, recentErrorShare, recordTraffic, type Traffic } from './traffic.ts';

function node(name: string, [uptimeSeconds, requests]: readonly [number, number]): NodeTotals {
  const reads = { requests, errors: requests / 10, latency: [0, requests, 0] };
  return { name, uptimeSeconds, reads, writes: { requests: 0, errors: 0, latency: [0, 0, 0] } };
}

function record(responses: readonly (readonly NodeTotals[])[]): Traffic | undefined {
  return responses.reduce<Traffic | undefined>((traffic, nodes, at) => {
    const stats = { latencyBucketsSeconds: [1, 3], nodes, unreachable: [] };
    return recordTraffic(traffic, { stats, timeMs: at * 1_000 });
  }, undefined);
}

test('quantile() interpolates within a bucket, and stops at the last bound', () => {
  const bounds = [1, 2, 4];
  assert.equal(quantile(0.5, { bounds, counts: [10, 0, 0, 0] }), 0.5);
  assert.equal(quantile(0.75, { bounds, counts: [10, 0, 10, 0] }), 3);
  assert.equal(quantile(0.99, { bounds, counts: [1, 0, 0, 9] }), 4);
  assert.equal(quantile(0.5, { bounds, counts: [0, 0, 0, 0] }), undefined);
});

test('recordTraffic() adds the rates of the nodes, each over its own interval', () => {
  const traffic = record([
    [node('a', [10, 100]), node('b', [50, 0])],
    [node('a', [12, 300]), node('b', [54, 200])],
  ]);
  const [sample] = traffic?.samples ?? [];
  assert.equal(traffic && recentErrorShare(traffic), 0.1);
  assert.deepEqual(sample?.reads, {
    perSecond: 135,
    errorsPerSecond: 15,
    rejectedPerSecond: 0,
    p50: 2,
    p99: 2.98,
  });
  assert.deepEqual(sample?.writes, {
    perSecond: 0,
    errorsPerSecond: 0,
    rejectedPerSecond: 0,
    p50: undefined,
    p99: undefined,
  });
});

test('recordTraffic() counts a rejected write neither as served nor as a failure of the cluster', () => {
  const writes = { requests: 22, errors: 0, rejected: 20, latency: [22, 0, 0] };
  const traffic = record([[node('a', [10, 0])], [{ ...node('a', [11, 0]), writes }]]);
  const { perSecond, rejectedPerSecond } = traffic?.samples[0]?.writes ?? {};
  assert.deepEqual(
    [perSecond, rejectedPerSecond, traffic && recentErrorShare(traffic)],
    [2, 20, 0],
  );
});

test('recordTraffic() leaves a gap for a restart, a new node and a long pause', () => {
  for (const after of [
    node('a', [1, 500]),
    node('a', [11, 0]),
    node('b', [11, 900]),
    node('a', [90, 900]),
  ]) {
    assert.deepEqual(record([[node('a', [10, 100])], [after]])?.samples, [{ timeMs: 1_000 }]);
  }
});

test('recordTraffic() keeps five minutes', () => {
  const responses = Array.from({ length: 400 }, (_, at) => [node('a', [at, at])]);
  assert.equal(record(responses)?.samples.length, 300);
});
