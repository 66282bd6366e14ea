import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shardMeta } from '../../../test/node/replication/hand-made.ts';
import { EMPTY_POLICY } from '../../lib/auth/policy.ts';
import type { DiskLevel } from '../../lib/kernel/cluster/disk-level.ts';
import { NodeHealth, type NodeHealthOptions } from './node-health.ts';

function healthOf(
  isProphet: boolean,
  isData: boolean,
  {
    level = 'roomy',
    damaged = [],
    hasProphetLeader = true,
  }: { level?: DiskLevel; damaged?: readonly number[]; hasProphetLeader?: boolean } = {},
): NodeHealth {
  const space = { capacityBytes: 1000, freeBytes: 85 };
  return new NodeHealth({
    roles: { isProphet, isData },
    disk: () => ({ level, space }),
    corrupt: () =>
      damaged.map((id) => ({ meta: shardMeta(id, ['1@1']), replicaId: 1, reason: `page ${id}` })),
    hasProphetLeader: () => hasProphetLeader,
  });
}

function problemsOf(health: NodeHealth): string[] {
  const { checks } = health.report();
  return checks.filter(({ problem }) => problem !== '').map(({ name }) => name);
}

test('a node with both roles is ready once it is open, registered and voting', () => {
  const health = healthOf(true, true);
  assert.deepEqual(problemsOf(health), ['storage', 'store', 'prophet']);
  health.opened();
  assert.deepEqual(problemsOf(health), ['store', 'prophet']);
  health.member('voter');
  assert.deepEqual(problemsOf(health), ['store']);
  health.registered();
  assert.deepEqual(problemsOf(health), []);
  health.stopping();
  assert.deepEqual(problemsOf(health), ['stopping']);
});

test('a node is checked only for the roles that it has', () => {
  const prophet = healthOf(true, false);
  prophet.opened();
  assert.deepEqual(problemsOf(prophet), ['prophet']);
  const data = healthOf(false, true);
  data.opened();
  assert.deepEqual(problemsOf(data), ['store']);
});

test('a node is live regardless of what it is waiting for', () => {
  const health = healthOf(true, true);
  assert.equal(health.report().isLive, true);
  health.stopping();
  assert.equal(health.report().isLive, true);
});

test('lesson 21: a leaderless Prophet is a warning, and does not affect readiness', () => {
  const health = healthOf(true, true, { hasProphetLeader: false });
  health.opened();
  health.registered();
  assert.deepEqual(problemsOf(health), ['prophet']);
  health.member('voter');
  assert.deepEqual(problemsOf(health), []);
  const member = health.report().checks.find(({ name }) => name === 'prophet');
  assert.match(member?.warning ?? '', /^Prophet has no leader: shards with a quorum continue/);
});

test('a draining store is not ready until it is removed', () => {
  const health = healthOf(false, true);
  health.opened();
  health.registered();
  health.draining(true);
  assert.deepEqual(problemsOf(health), ['draining']);
  health.removed();
  assert.deepEqual(problemsOf(health), []);
});

test('a filling disk is a warning, and only an exhausted one makes the node unready', () => {
  const told = (['roomy', 'crowded', 'full', 'exhausted'] as const).map((level) => {
    const health = healthOf(false, true, { level });
    return health.report().checks.find(({ name }) => name === 'disk');
  });
  assert.deepEqual(told, [
    { name: 'disk', problem: '' },
    {
      name: 'disk',
      problem: '',
      warning: '91 % of the disk is used: the store receives no new replicas',
    },
    {
      name: 'disk',
      problem: '',
      warning: '91 % of the disk is used: the store accepts only deletes',
    },
    {
      name: 'disk',
      problem: '91 % of the disk is used: the node has stopped writing until space is freed',
    },
  ]);
});

test('lesson 23: corrupt replicas and a corrupt Prophet member are warnings, and do not affect readiness', () => {
  const health = healthOf(true, true, { damaged: [0, 5, 6, 7, 8] });
  health.opened();
  health.registered();
  assert.deepEqual(problemsOf(health), []);
  const warnings = health.report().checks.flatMap(({ warning }) => warning ?? []);
  assert.deepEqual(warnings, [
    'corrupt and out of service until they are replaced: ' +
      'shard 5 (page 5), shard 6 (page 6), shard 7 (page 7) and 1 more',
    "this node's Prophet member is corrupt and stays out of its group until you run `mkv prophet replace`: page 0",
  ]);
});

test('with --ready-when-replicated, a missing replica makes a node unready unless its disk is full', () => {
  const problemsWith = (isData: boolean, level: DiskLevel, missingReplicas?: number) => {
    const health = new NodeHealth({
      roles: { isProphet: !isData, isData },
      disk: () => ({ level, space: { capacityBytes: 2 ** 40, freeBytes: 2 ** 36 } }),
      corrupt: () => [{ meta: shardMeta(0, ['1@1']), replicaId: 1, reason: 'page 0' }],
      hasProphetLeader: () => true,
      replication: { missingReplicas },
    });
    health.opened();
    health.registered();
    return problemsOf(health);
  };
  assert.deepEqual(problemsWith(true, 'roomy'), ['replication']);
  assert.deepEqual(problemsWith(true, 'roomy', 2), ['replication']);
  assert.deepEqual(problemsWith(true, 'roomy', 0), []);
  assert.deepEqual(problemsWith(true, 'full', 2), []);
  assert.deepEqual(problemsWith(false, 'roomy'), ['prophet']);
});

test('a missing policy makes a data node unready, and an old one is only a warning', () => {
  const checkOf = (isData: boolean, auth: NonNullable<NodeHealthOptions['auth']>) =>
    new NodeHealth({
      roles: { isProphet: true, isData },
      corrupt: () => [],
      hasProphetLeader: () => true,
      disk: () => ({ level: 'roomy', space: { capacityBytes: 1000, freeBytes: 900 } }),
      auth,
    })
      .report()
      .checks.find(({ name }) => name === 'auth');
  const missing = { policy: { policy: undefined, problem: 'No policy' } };
  assert.equal(checkOf(true, missing)?.problem, 'No policy');
  assert.equal(checkOf(false, missing)?.problem, '');
  assert.deepEqual(checkOf(true, { policy: { policy: EMPTY_POLICY, problem: 'Too old' } }), {
    name: 'auth',
    problem: '',
    warning: 'Too old; users are rejected',
  });
  assert.equal(checkOf(true, {}), undefined);
});
