import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ObservedKeyspace } from '../../lib/api/keyspace/keyspace-state.ts';
import { sampleTopology } from '../testing/samples.ts';
import { healthOf, securityWarnings } from './health.ts';

const member = { name: 'prophet-0', address: '', state: 'voter' } as const;
const down = { state: 'down' } as const;

const CASES: readonly (readonly [Parameters<typeof sampleTopology>[0], string, string])[] = [
  [{}, 'good', '3 nodes are up, and every shard has a leader and 3 replicas'],
  [
    { stores: [{}, {}, {}, { state: 'removed', diskLevel: 'full', lastHeartbeatMs: 1e6 }] },
    'good',
    '3 nodes are up, and every shard has a leader and 3 replicas',
  ],
  [{ stores: [{ state: 'draining' }] }, 'info', 'node1 is draining'],
  [{ stores: [{ state: 'draining', lastHeartbeatMs: 9_000 }] }, 'warning', 'node1 is unreachable'],
  [{ stores: [{}, { lastHeartbeatMs: 3_000 }] }, 'warning', 'node2 is unreachable'],
  [
    { stores: [down], cluster: { shardsUnderReplicated: 1200 } },
    'warning',
    'node1 is down and 1,200 shards have too few replicas',
  ],
  [{ cluster: { warnings: ['it has many shards'] } }, 'warning', 'it has many shards'],
  [{ stores: [down, down, down, down] }, 'warning', '4 nodes are down'],
  [{ stores: [{ damagedReplicas: 2 }] }, 'warning', '2 replicas are corrupt'],
  [{ stores: [{ diskLevel: 'full' }] }, 'critical', 'node1 is out of disk space for writes'],
  [{ cluster: { shardsWithoutLeader: 1 } }, 'critical', '1 shard has no leader'],
  [
    { cluster: { prophet: { leader: 'node1', term: 1, members: [{ ...member, isUp: false }] } } },
    'warning',
    'prophet-0 is unreachable',
  ],
  [{ cluster: { bootstrapped: false } }, 'warning', 'it has 3 stores and waits for more'],
  [
    { cluster: { prophet: { leader: '', term: 1, members: [] } } },
    'neutral',
    'Prophet has no leader',
  ],
];

for (const [changes, tone, causes] of CASES) {
  test(`healthOf() is ${tone} when ${causes}`, () => {
    const health = healthOf(sampleTopology(changes), { timeMs: 0, errorShare: 0.04 });
    assert.deepEqual([health.tone, health.causes], [tone, causes]);
  });
}

test('healthOf() is critical while the cluster is closed for a restore', () => {
  const states = [
    { state: 'empty', awaited: true },
    { state: 'restoring' },
    { state: 'finishing' },
    { state: 'empty' },
    { state: 'restored', awaited: true },
    'unknown',
  ] as const;
  assert.deepEqual(
    states.map(
      (restore) => healthOf({ ...sampleTopology(), restore }, { timeMs: 0, errorShare: 0 }).tone,
    ),
    ['critical', 'critical', 'critical', 'good', 'good', 'neutral'],
  );
});

test('healthOf() reports failing requests although all nodes are up', () => {
  const { tone, causes } = healthOf(sampleTopology(), { timeMs: 0, errorShare: 0.3 });
  assert.deepEqual([tone, causes], ['warning', '30 % of the requests fail']);
});

test('healthOf() gives the shards time to report to a new leader of Prophet', () => {
  const topology = { ...sampleTopology({ cluster: { shardsWithoutLeader: 1 } }), electedAtMs: 0 };
  const tones = [2_999, 3_000].map((timeMs) => healthOf(topology, { timeMs, errorShare: 0 }).tone);
  assert.deepEqual(tones, ['neutral', 'critical']);
});

test('securityWarnings() ignores an open cluster, and other checks', () => {
  const nodes = [
    { name: 'node1', authEnabled: false, isUnprotected: false, tlsMode: 'off' as const },
  ];
  const checks = [{ name: 'tls' }, { name: 'disk', warning: 'the disk is crowded' }];
  assert.deepEqual(securityWarnings(nodes, { checks }), []);
});

test('securityWarnings() keeps the auth check of a node that has authentication', () => {
  const nodes = [
    { name: 'node1', authEnabled: true, isUnprotected: false, tlsMode: 'off' as const },
    { name: 'node2', authEnabled: false, isUnprotected: false, tlsMode: 'off' as const },
  ];
  const checks = [{ name: 'auth', warning: 'the policy is stale' }];
  const [cluster = '', ...own] = securityWarnings(nodes, { checks });
  assert.match(cluster, /^node2 is running without authentication/);
  assert.deepEqual(own, ["This node's auth check warns: the policy is stale"]);
});

test('healthOf() names the keyspaces with problems, or counts them', () => {
  const open = { phase: 'open', source: '', keys: 0 } as const;
  const healthWith = (keyspaces: readonly ObservedKeyspace[] | 'unknown'): string => {
    const { tone, causes } = healthOf(sampleTopology(), { timeMs: 0, errorShare: 0, keyspaces });
    return `${tone}: ${causes}`;
  };
  const full = (names: string) => [...names].map((name) => ({ ...open, name, full: ['index'] }));
  assert.equal(healthWith(full('a')), 'warning: keyspace a is full');
  assert.equal(healthWith(full('abcd')), 'warning: 4 keyspaces are full');
  assert.equal(
    healthWith([
      { ...open, name: 'a', readOnly: true },
      { ...open, name: 'b' },
    ]),
    'warning: keyspace a is read-only',
  );
  assert.equal(
    healthWith([...full('ab'), { name: 'c', phase: 'unavailable' }]),
    'critical: keyspace c is unavailable and keyspaces a and b are full',
  );
  assert.match(healthWith('unknown'), /^neutral/);
});
