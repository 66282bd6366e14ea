import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Shard } from '../../lib/api/admin/cluster.ts';
import { heatRows, recordLoad } from './heat-map.ts';

function shard(start: string, end: string, rate: number, keyspace?: string): Shard {
  const load = { readsPerSecond: rate, writesPerSecond: 0, isUnsplittable: false };
  const rest = { id: 1, epoch: { generation: 1, confVersion: 1 }, replicas: [], leaderStoreId: 1 };
  return { ...rest, sizeBytes: 0, keys: 0, start, end, load, ...(keyspace && { keyspace }) };
}

test('the load of a shard stays with its keys after a split and a merge', () => {
  const before = [
    shard('', 'b', 10),
    shard('b', 'c', 20),
    shard('c', '', 100),
    shard('', '', 7, 'x'),
  ];
  const after = [shard('', 'c', 0), shard('c', 'd', 90), shard('d', '', 10), shard('', '', 8, 'x')];
  let samples = recordLoad([], { shards: before, timeMs: 0 });
  for (const timeMs of [1000, 5000]) samples = recordLoad(samples, { shards: after, timeMs });
  assert.deepEqual(
    heatRows(after, samples).map(({ rates }) => rates),
    [
      [30, 0],
      [50, 90],
      [50, 10],
      [7, 8],
    ],
  );
});

test('many shards share the rows, and none leaves no row', () => {
  const keyOf = (at: number) => `${1000 + at}`;
  const shards = Array.from({ length: 100 }, (_, at) => shard(keyOf(at), keyOf(at + 1), 1));
  const rows = heatRows(shards, recordLoad([], { shards, timeMs: 0 }));
  assert.deepEqual([rows.length, rows[0]?.rates], [25, [4]]);
  assert.deepEqual(heatRows([], []), []);
});
