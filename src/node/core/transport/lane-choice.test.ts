import assert from 'node:assert/strict';
import { test } from 'node:test';
import { envelope, shardMeta } from '../../../../test/node/replication/hand-made.ts';
import { LaneChoice } from './node-transport.ts';

const LARGE = 1000;
const SMALL = 10;

test('a small append never overtakes a large one of its group that is still queued', () => {
  let nowMs = 0;
  const clock = { now: () => nowMs, wallNow: () => 0, after: never, soon: never };
  const choice = new LaneChoice({ clock, bulkFromBytes: 100 });
  const shard = shardMeta(1, ['10@1', '20@2']);
  const message = { from: 10, to: 20, term: 1, previous: { term: 0, index: 0 }, commit: 0 };
  const append = envelope(shard, { type: 'append', ...message, entries: [] });
  const of = (bytes: number, isBulkBusy: boolean): string =>
    choice.of(append, { bytes, isBulkBusy });
  assert.equal(of(SMALL, true), 'control', 'what keeps the lane busy is not of this group');
  assert.equal(of(LARGE, false), 'bulk');
  nowMs = 5000;
  assert.equal(of(SMALL, true), 'bulk', 'a slow line still has it');
  nowMs = 5900;
  assert.equal(of(SMALL, false), 'bulk', 'it has left, and may not have arrived');
  nowMs = 6000;
  assert.equal(of(SMALL, false), 'control');
});

function never(): never {
  throw new Error('Nothing is timed here');
}
