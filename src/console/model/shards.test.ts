import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sampleShard, sampleTopology } from '../testing/samples.ts';
import { utf8 } from './bytes.ts';
import { changesBetween, holdsKey, keyspaceLabel, stateOf } from './shards.ts';

test('holdsKey() compares bytes, and excludes the end', () => {
  const shard = sampleShard([1], { start: 'b', end: '\u{1F600}' });
  // U+FFFD precedes the emoji in UTF-8, but follows it in UTF-16.
  const keys = ['a', 'b', '\ufffd', '\u{1F600}'];
  assert.deepEqual(
    keys.map((key) => holdsKey(shard, utf8(key))),
    [false, true, true, false],
  );
  assert.ok(
    holdsKey(sampleShard([1], { start: '/w==', encoding: 'base64' }), Uint8Array.of(255, 0)),
  );
});

test('keyspaceLabel() names only the shards without native keys', () => {
  const shards = [{}, { keyspace: 'shop' }, { keyspace: '' }].map((one) => sampleShard([1], one));
  assert.deepEqual(shards.map(keyspaceLabel), [
    undefined,
    'keyspace: shop',
    'reserved for keyspaces',
  ]);
});

test('stateOf() counts only the voters on nodes that are online', () => {
  const topology = sampleTopology({
    stores: [{}, {}, {}, {}, { state: 'down' }, { state: 'down' }],
  });
  const shards = [
    [1, 2, 3],
    [1, 2, 3, 4],
    [1, 2, 5],
    [1, 5, 6],
  ].map((voters) => sampleShard(voters));
  assert.deepEqual(
    [...shards, sampleShard([1, 2, 3], { leaderStoreId: 0 })].map(
      (shard) => stateOf(shard, topology).label,
    ),
    ['Healthy', 'Moving', 'Under-replicated', 'No quorum', 'No leader'],
  );
});

test('changesBetween() reports moves, elections and both sides of a split', () => {
  const before = [sampleShard([1, 2])];
  const describe = (after: typeof before): string[] =>
    changesBetween({ before, after }).map(
      ({ kind, shardId, storeId }) => `${kind} ${shardId}@${storeId}`,
    );
  assert.deepEqual(describe(before), []);
  assert.deepEqual(describe([sampleShard([2, 3])]), ['added 5@3', 'removed 5@1', 'elected 5@2']);
  const epoch = { generation: 2, confVersion: 1 };
  const halves = [sampleShard([1], { id: 9, epoch }), sampleShard([1], { epoch })];
  assert.deepEqual(describe(halves), ['split 9@1', 'split 5@1']);
});
