import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ListedStore, Shard } from '../admin/cluster.ts';
import {
  describeState,
  type ObservedKeyspace,
  problemsOf,
  problemsOfAll,
  stateOf,
  surveyed,
} from './keyspace-state.ts';

const OPEN = { name: 'a', phase: 'open', source: '', keys: 3 } as const;
const REPLACEMENT = { source: 'a backup', keys: 1, leases: 0 };

const CASES: readonly [ObservedKeyspace, string, RegExp][] = [
  [OPEN, 'Available', /^keyspace a accepts reads and writes$/],
  [{ ...OPEN, readOnly: true }, 'ReadOnly', /`mkv keyspace set a --no-read-only`$/],
  [{ ...OPEN, full: ['quota'] }, 'Full', /reached the quota: delete keys, raise the quota/],
  [{ ...OPEN, full: ['a future limit'] }, 'Full', /it has reached a limit/],
  [{ ...OPEN, full: ['quota', 'disk'] }, 'OutOfDisk', /the quota, and a disk is full/],
  [{ ...OPEN, full: ['share'] }, 'OutOfDisk', /its share of a disk/],
  [{ ...OPEN, replacement: REPLACEMENT }, 'ReplacementPending', /1 key from a backup.*discard a/],
  [{ ...OPEN, phase: 'loading', source: 'b' }, 'Incomplete', /3 keys from b.*discard a/],
  [{ ...OPEN, phase: 'loading', readOnly: true }, 'Incomplete', /is closed/],
  [{ ...OPEN, phase: 'deleting', readOnly: true }, 'Deleting', /is being deleted$/],
  [{ name: 'a', phase: 'unavailable' }, 'Unavailable', /no leader responds.*give-up a/],
];

test('stateOf() names the state of a keyspace, with its cause and remedy', () => {
  for (const [keyspace, state, text] of CASES) {
    assert.equal(stateOf(keyspace).state, state);
    assert.match(describeState(stateOf(keyspace)), text);
  }
});

test('the problems of keyspaces are complete, and the most severe comes first', () => {
  assert.deepEqual(problemsOf(OPEN), []);
  const all = problemsOfAll([
    { ...OPEN, readOnly: true, full: ['quota'], replacement: REPLACEMENT },
    { name: 'b', phase: 'unavailable' },
  ]);
  assert.deepEqual(
    all.map(({ name, state }) => `${name} ${state}`),
    ['b Unavailable', 'a ReadOnly', 'a Full', 'a ReplacementPending'],
  );
});

test('an unavailable keyspace names the unreachable nodes of its own replicas', () => {
  // The derivation reads only these fields.
  const stores = [0, 60_000, 5_000, 60_000].map(
    (lastHeartbeatMs, id) =>
      ({ id, name: `node${id}`, state: 'up', lastHeartbeatMs }) as ListedStore,
  );
  const shard = { id: 7, replicas: [0, 1, 2].map((storeId) => ({ storeId })) } as unknown as Shard;
  const survey = { keyspaces: [], unavailable: [{ name: 'a', shardId: 7, reason: 'Replica 154' }] };
  const [text] = problemsOfAll(surveyed(survey, { shards: [shard], stores })).map(describeState);
  assert.match(text ?? '', /because node1 and node2 are unreachable: start node1 and node2, or/);
});
