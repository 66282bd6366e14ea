import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Entry } from './messages.ts';
import { Progress } from './progress.ts';

const LIMITS = { inflightMessagesMax: 2, inflightBytesMax: 1000 };

function entries(from: number, count: number, bytes = 0): Entry[] {
  return Array.from({ length: count }, (_, offset) => ({
    term: 1,
    index: from + offset,
    kind: 'normal',
    data: new Uint8Array(bytes),
  }));
}

/** Streams to a follower that has confirmed up to 10. */
function replicating(limits = LIMITS): Progress {
  const progress = new Progress(11, limits);
  progress.accepted(10, 1);
  return progress;
}

test('a new follower is probed once, and again only after a heartbeat response', () => {
  const progress = new Progress(11, LIMITS);
  assert.ok(progress.wantsAppend(10, 10));
  progress.sent([], 10);
  assert.equal(progress.wantsAppend(12, 10), false);
  progress.heartbeatResponded(12);
  assert.ok(progress.wantsAppend(12, 10));
});

test('an accepted probe starts replication after the accepted index', () => {
  const progress = replicating();
  assert.deepEqual([progress.state, progress.match, progress.next], ['replicate', 10, 11]);
  progress.sent(entries(11, 3), 10);
  assert.equal(progress.next, 14);
});

test('replication pauses at the in-flight message limit, and resumes on an acknowledgement', () => {
  const progress = replicating();
  progress.sent(entries(11, 1), 10);
  assert.equal(progress.isPaused, false);
  progress.sent(entries(12, 1), 10);
  assert.equal(progress.isPaused, true);
  assert.equal(progress.wantsAppend(13, 10), false);
  progress.accepted(11, 1);
  assert.equal(progress.isPaused, false);
  assert.ok(progress.wantsAppend(13, 10));
});

test('replication pauses at the in-flight byte limit', () => {
  const progress = replicating();
  progress.sent(entries(11, 1, 1000), 10);
  assert.equal(progress.isPaused, true);
  progress.accepted(11, 1);
  assert.equal(progress.isPaused, false);
});

test('a paused follower is still sent each new commit index, once', () => {
  const progress = replicating();
  progress.sent(entries(11, 1), 10);
  progress.sent(entries(12, 1), 10);
  assert.ok(progress.wantsAppend(12, 11));
  progress.sent([], 11);
  assert.equal(progress.wantsAppend(12, 11), false);
  // What lies beyond the entries sent could not be used by the follower.
  assert.ok(progress.wantsAppend(20, 15));
  progress.sent([], 15);
  assert.equal(progress.wantsAppend(20, 15), false);
});

test('a heartbeat response from a lagging follower allows one append', () => {
  const progress = replicating();
  progress.sent(entries(11, 1), 10);
  progress.sent(entries(12, 1), 10);
  progress.heartbeatResponded(12);
  assert.ok(progress.wantsAppend(12, 10));
  progress.sent([], 10);
  assert.equal(progress.wantsAppend(12, 10), false);
});

test('a heartbeat response from an up-to-date follower changes nothing', () => {
  const progress = replicating();
  progress.sent([], 10);
  progress.heartbeatResponded(10);
  assert.equal(progress.wantsAppend(10, 10), false);
});

test('a rejection returns a follower to probing after its match index', () => {
  const progress = replicating();
  progress.sent(entries(11, 3), 10);
  progress.rejected(13, 12);
  assert.deepEqual([progress.state, progress.next], ['probe', 11]);
});

test('a stale rejection of entries that were accepted since is ignored', () => {
  const progress = replicating();
  progress.rejected(9, 5);
  assert.deepEqual([progress.state, progress.next], ['replicate', 11]);
});

test('a rejected probe moves back to where the logs may match, but not below the match index', () => {
  const progress = new Progress(20, LIMITS);
  progress.rejected(19, 12);
  assert.equal(progress.next, 13);
  progress.rejected(19, 3);
  assert.equal(progress.next, 13, 'the response to an older probe');
  progress.rejected(12, 40);
  assert.equal(progress.next, 12, 'always at least one step back');
});

test('a response that only reports a newer term acknowledges no entries', () => {
  const progress = new Progress(11, LIMITS);
  progress.accepted(0, 1);
  assert.deepEqual([progress.state, progress.next], ['probe', 11]);
});

test('a follower stays in the snapshot state until it has caught up with the log', () => {
  const progress = new Progress(5, LIMITS);
  progress.becomeSnapshot(30);
  assert.equal(progress.wantsAppend(30, 30), false);
  progress.rejected(4, 2);
  progress.accepted(10, 20);
  assert.equal(progress.state, 'snapshot', 'entries between 10 and 20 are gone');
  progress.accepted(19, 20);
  assert.deepEqual([progress.state, progress.next], ['replicate', 20]);
});

test('after a delivered or failed snapshot, probing resumes on the next heartbeat response', () => {
  for (const [index, next] of [
    [30, 31],
    [undefined, 1],
  ] as const) {
    const progress = new Progress(5, LIMITS);
    progress.becomeSnapshot(30);
    progress.snapshotEnded(index);
    assert.deepEqual([progress.state, progress.next, progress.isPaused], ['probe', next, true]);
    progress.heartbeatResponded(30);
    assert.equal(progress.isPaused, false);
  }
});

test('a snapshot status is ignored if no snapshot is pending', () => {
  const progress = replicating();
  progress.snapshotEnded(undefined);
  assert.equal(progress.state, 'replicate');
});

test('an unreachable follower is probed from its match index', () => {
  const progress = replicating();
  progress.sent(entries(11, 2), 10);
  progress.unreachable();
  assert.deepEqual([progress.state, progress.next], ['probe', 11]);
});

test('a follower that lost acknowledged entries is sent them again', () => {
  const progress = replicating();
  // Nothing is under way: the next sign of life lets an append behind 10 through.
  progress.rejected(10, 4);
  assert.deepEqual([progress.state, progress.match, progress.next], ['probe', 10, 11]);
  progress.sent([], 10);
  progress.rejected(10, 4);
  assert.deepEqual([progress.state, progress.match, progress.next], ['probe', 4, 5]);
  progress.accepted(10, 1);
  assert.deepEqual([progress.state, progress.match, progress.next], ['replicate', 10, 11]);
});

test('a follower that committed entries its leader lacks gets few appends per heartbeat response', () => {
  const progress = new Progress(31, LIMITS);
  for (let beat = 0; beat < 5; beat += 1) {
    progress.heartbeatResponded(30);
    let appends = 0;
    for (; progress.wantsAppend(30, 30) && appends < 10; appends += 1) {
      const previous = progress.next - 1;
      progress.sent(progress.isPaused ? [] : entries(progress.next, 31 - progress.next), 30);
      if (previous < 20) progress.accepted(20, 1);
      else progress.rejected(previous, 5);
    }
    assert.ok(appends < 5, `${appends} appends`);
  }
});

test('a follower lags behind what it has not applied, or not even stored', () => {
  const progress = replicating();
  assert.deepEqual([progress.lagsBehind(10), progress.lagsBehind(11)], [false, true]);
  assert.equal(progress.status({ match: 0, applied: 11 }).isCaughtUp, false);
  progress.reported({ backlog: { applied: 7, bytes: 1 } });
  assert.deepEqual([progress.lagsBehind(7), progress.lagsBehind(8)], [false, true]);
  assert.equal(progress.status({ match: 0, applied: 7 }).applied, 7);
});
