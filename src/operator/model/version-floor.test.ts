import assert from 'node:assert/strict';
import { test } from 'node:test';
import { plan } from '../plan/plan.ts';
import {
  actionsIn,
  applied,
  conditionIn,
  databaseWith,
  setIn,
  type WorldFacts,
  worldOf,
} from '../testing/test-world.ts';
import type { World } from './world.ts';

const OLD = { version: '0.1.0', clusterVersion: 13 };
const NEW_IMAGE = { version: '0.3.0' };

function oldCluster(facts: WorldFacts = {}): World {
  const database = databaseWith({ clusterVersion: 13 });
  return worldOf({ spec: NEW_IMAGE, status: OLD, database, ...facts });
}

function isCaught(world: World): boolean {
  return conditionIn(world, 'Ready').reason === 'ClusterVersionTooLow';
}

function replicasOf(world: World): readonly unknown[] {
  return [setIn(world, 'prophet')?.spec?.replicas, setIn(world, 'data')?.spec?.replicas];
}

test('a running cluster below the oldest version gets no new image, and loses no pod', () => {
  const pods = { 'demo-prophet-0': { revision: 'old' } };
  for (const world of [
    oldCluster({ pods }),
    oldCluster({ pods, database: 'unreachable' }),
    oldCluster({ pods, database: 'unreachable', status: { version: '0.1.0' } }),
  ]) {
    assert.deepEqual([plan(world).apply, actionsIn(world), isCaught(world)], [[], [], true]);
    assert.equal(conditionIn(world, 'Progressing').reason, 'ClusterVersionTooLow');
    assert.ok(isCaught(applied(world)), 'The status keeps the evidence');
  }
});

test('such a cluster is upgraded by suspending and resuming it', () => {
  const { owned } = applied(oldCluster({ spec: { ...NEW_IMAGE, suspend: true } }));
  const stopping = { ...oldCluster({ database: 'unreachable' }), owned };
  assert.deepEqual(replicasOf(applied(stopping)), [0, 0], 'No pod starts beside an old one');
  const resumed = applied({ ...stopping, pods: [] });
  assert.deepEqual(replicasOf(resumed), [3, 4]);
  assert.match(JSON.stringify(setIn(resumed, 'data')), /matrixkv:0\.3\.0/);
  const upgraded = { ...resumed, pods: worldOf().pods, database: databaseWith() };
  assert.deepEqual([isCaught(upgraded), plan(upgraded).status.clusterVersion], [false, 17]);
});

test('a new cluster is not caught at any step of its bootstrap', () => {
  let world: World = { ...worldOf(), owned: [] };
  for (const database of [
    'unreachable',
    'leaderless',
    databaseWith({ isBootstrapped: false, clusterVersion: 1, stores: [] }),
    databaseWith({ shardsWithoutLeader: 1, clusterVersion: 1 }),
    databaseWith(),
    'unreachable',
  ] as const) {
    world = applied({ ...world, database });
    assert.ok(!isCaught(world), JSON.stringify(database));
    assert.deepEqual(replicasOf(world), [3, 4]);
  }
});

test('the message asks for a TLS mode, without which the cluster would keep its image', () => {
  const { message } = conditionIn(oldCluster({ spec: { tls: undefined } }), 'Ready');
  assert.match(message, /change spec.version and spec.tls.mode/);
});
