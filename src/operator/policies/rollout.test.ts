// Rollouts over pods that are not Ready. Only `restart-pod` needs Prophet's consent.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { formatTime } from '../../lib/kernel/clock.ts';
import type { StoreState } from '../cluster/custom-resource.ts';
import type { DatabaseView } from '../database/database-view.ts';
import type { ContainerStatus } from '../kube/objects.ts';
import type { World } from '../model/world.ts';
import {
  actionsIn,
  conditionIn,
  crashing,
  databaseWith,
  NOW,
  type PodFacts,
  storeFacts,
  worldOf,
} from '../testing/test-world.ts';

const DATA = [0, 1, 2, 3].map((n) => `demo-data-${n}`);
const PROPHET = [0, 1, 2].map((n) => `demo-prophet-${n}`);
const OLD = { revision: 'old' };
const JUST_NOW = formatTime(NOW - 1_000);
const SERVED = { clusterVersion: 17, version: '0.2.0' };
const CRASHED = { isReady: false, waiting: { reason: 'CrashLoopBackOff' }, exitCode: 1 };
const INITIALIZING = { isReady: false, waiting: { reason: 'PodInitializing' } };
const CREATING = { isReady: false, waiting: { reason: 'ContainerCreating' } };

function waiting(name: string, reason: string, message: string): ContainerStatus {
  return { name, ready: false, restartCount: 0, state: { waiting: { reason, message } } };
}

function running(name: string): ContainerStatus {
  return { name, ready: false, restartCount: 0, state: { running: {} } };
}

function each(names: readonly string[], facts: PodFacts): Record<string, PodFacts> {
  return Object.fromEntries(names.map((name) => [name, facts]));
}

function firstStore(state: StoreState): DatabaseView {
  const stores = DATA.map((name, n) => storeFacts(n + 1, name, n === 0 ? { state } : {}));
  return databaseWith({ stores });
}

const SERVING: Readonly<Record<string, readonly [PodFacts, RegExp]>> = {
  'a crashing sidecar': [{ sidecar: crashing('agent') }, /agent .*exit code 1/],
  'a crashing native sidecar': [{ init: crashing('proxy') }, /proxy .*exit code 1/],
  'a sidecar without an image': [{ sidecar: waiting('agent', 'ErrImagePull', 'x:9') }, /x:9/],
  'a sidecar that is never ready': [{ sidecar: running('agent') }, /\[agent\]/],
  'a readiness gate': [{ readinessGate: 'example.com/lb' }, /example.com\/lb/],
};

for (const [cause, [facts, message]] of Object.entries(SERVING)) {
  describe(`pods that serve but are not Ready because of ${cause}`, () => {
    const outdated = each(DATA, { ...facts, ...OLD });

    test('are restarted one at a time, with consent', () => {
      assert.deepEqual(actionsIn(worldOf({ pods: outdated })), ['restart-pod demo-data-0']);
      const pods = each([...PROPHET, ...DATA], { ...facts, ...OLD });
      assert.deepEqual(actionsIn(worldOf({ pods })), ['restart-pod demo-prophet-0']);
      assert.deepEqual(actionsIn(worldOf({ pods, database: 'unreachable' })), []);
    });

    test('wait until the node in the previous pod serves again', () => {
      const after = (first: PodFacts): readonly string[] =>
        actionsIn(worldOf({ pods: { ...outdated, 'demo-data-0': first } }));
      assert.deepEqual(after({ isReady: false, since: JUST_NOW }), []);
      assert.deepEqual(after({ ...facts, since: JUST_NOW }), []);
      assert.deepEqual(after({ ...OLD, deletedAt: JUST_NOW }), []);
      assert.deepEqual(after({}), ['restart-pod demo-data-1']);
      assert.deepEqual(after(facts), ['restart-pod demo-data-1']);
    });

    test('stop the rollout of the template that made them so', () => {
      const pods = { ...each(DATA, OLD), 'demo-data-0': facts };
      assert.deepEqual(actionsIn(worldOf({ pods })), []);
      assert.match(conditionIn(worldOf({ pods }), 'Ready').message, message);
    });

    test('do not block the other component', () => {
      const pods = { ...each(PROPHET, facts), 'demo-data-0': OLD };
      assert.deepEqual(actionsIn(worldOf({ pods })), ['restart-pod demo-data-0']);
    });
  });
}

test('a wrong readiness or startup probe on every pod can be corrected', () => {
  for (const hasStarted of [true, false]) {
    const pods = each(DATA, { isReady: false, hasStarted, ...OLD });
    assert.deepEqual(actionsIn(worldOf({ pods })), ['restart-pod demo-data-0']);
  }
});

test('a pod needs consent while Prophet sees its node up, whatever the kubelet reports', () => {
  // The kubelet reports ContainerCreating for a running container whose postStart hook hangs.
  for (const facts of [CRASHED, CREATING]) {
    const pods = { 'demo-data-0': { ...facts, ...OLD } };
    const actionsWith = (state: StoreState): readonly string[] =>
      actionsIn(worldOf({ pods, database: firstStore(state) }));
    assert.deepEqual(actionsWith('Up'), ['restart-pod demo-data-0']);
    assert.deepEqual(actionsWith('Draining'), ['restart-pod demo-data-0']);
    assert.deepEqual(actionsWith('Disconnected'), ['remake-pod demo-data-0']);
  }
  const pods = { 'demo-prophet-0': { ...CRASHED, ...OLD } };
  assert.deepEqual(actionsIn(worldOf({ pods })), ['restart-pod demo-prophet-0']);
});

test('a missing PVC from the template is reported, and its pod stays until the template changes', () => {
  for (const state of ['not found', 'is being deleted']) {
    const unscheduled = `0/4 nodes are available: persistentvolumeclaim "backups" ${state}.`;
    const world = worldOf({ pods: { 'demo-data-0': { unscheduled } } });
    assert.deepEqual(actionsIn(world), []);
    assert.match(conditionIn(world, 'Ready').message, /"backups"/);
    const corrected = worldOf({ pods: { 'demo-data-0': { unscheduled, ...OLD } } });
    assert.deepEqual(actionsIn(corrected), ['remake-pod demo-data-0']);
  }
});

test('a stuck pod stays while it is all that keeps a deleted PVC', () => {
  const world = worldOf({
    pods: { 'demo-data-0': { ...CRASHED, ...OLD } },
    database: firstStore('Down'),
    claims: (claims) =>
      claims.map((claim) => ({
        ...claim,
        metadata: { ...claim.metadata, deletionTimestamp: JUST_NOW },
      })),
  });
  assert.deepEqual(actionsIn(world), []);
});

const NO_SECRET = { reason: 'CreateContainerConfigError', message: 'secret "tls" not found' };
const CANNOT_START: Readonly<Record<string, readonly [PodFacts, string, RegExp]>> = {
  'a wrong init container image': [
    { ...INITIALIZING, init: waiting('setup', 'ImagePullBackOff', 'pulling image "x:9"') },
    'ImageUnavailable',
    /setup.*x:9/,
  ],
  'a crashing init container': [
    { ...INITIALIZING, exitCode: 255, init: crashing('setup', 3) },
    'PodCrashing',
    /setup .*exit code 3/,
  ],
  'an init container that never finishes': [
    { ...INITIALIZING, init: running('setup') },
    'PodNotStarted',
    /kubectl logs -n kv demo-data-0 -c setup/,
  ],
  'a missing Secret in env': [{ isReady: false, waiting: NO_SECRET }, 'PodCrashing', /"tls"/],
  'a Secret that was deleted before a restart': [
    { isReady: false, waiting: NO_SECRET, exitCode: 137 },
    'PodCrashing',
    /"tls"/,
  ],
  'a missing Secret in an init container': [
    { ...INITIALIZING, init: waiting('setup', NO_SECRET.reason, NO_SECRET.message) },
    'PodCrashing',
    /"tls"/,
  ],
  'a missing Secret or ConfigMap volume': [
    CREATING,
    'PodNotStarted',
    /kubectl describe pod -n kv demo-data-0/,
  ],
  'a node that cannot reach Prophet': [
    { isReady: false, hasStarted: true },
    'PodNotReady',
    /demo-data-0.*\[node\]/,
  ],
};

for (const [cause, [facts, reason, message]] of Object.entries(CANNOT_START)) {
  test(`the status names ${cause}, and the rollout continues after the correction`, () => {
    const worldWith = (first: PodFacts): World =>
      worldOf({ pods: { 'demo-data-0': first }, database: firstStore('Disconnected') });
    assert.deepEqual(actionsIn(worldWith(facts)), []);
    assert.equal(conditionIn(worldWith(facts), 'Ready').reason, reason);
    assert.match(conditionIn(worldWith(facts), 'Ready').message, message);
    assert.deepEqual(actionsIn(worldWith({ ...facts, ...OLD })), ['remake-pod demo-data-0']);
  });
}

test('a pod gets time to start', () => {
  const pods = { 'demo-data-0': { ...CREATING, ...OLD, since: JUST_NOW } };
  const world = worldOf({ pods, database: firstStore('Disconnected') });
  assert.deepEqual(actionsIn(world), []);
  assert.equal(conditionIn(world, 'Degraded').reason, 'PodNotReady');
});

test('a pod that no scheduler picks up is reported and recreated', () => {
  const world = worldOf({ pods: { 'demo-data-0': { unscheduled: '', ...OLD } } });
  const pods = world.pods.map((pod) => (pod.spec?.nodeName ? pod : { ...pod, status: {} }));
  assert.match(conditionIn({ ...world, pods }, 'Ready').message, /schedulerName/);
  assert.deepEqual(actionsIn({ ...world, pods }), ['remake-pod demo-data-0']);
});

test('the status names a pod that the StatefulSet cannot create', () => {
  const world = worldOf({ pods: each(DATA, OLD) });
  const pods = world.pods.filter(({ metadata }) => metadata.name !== 'demo-data-2');
  const { message } = conditionIn({ ...world, pods }, 'Ready');
  assert.match(message, /demo-data-2.*kubectl describe statefulset -n kv demo-data/);
});

test('Prophet members that never found each other are recreated after the correction', () => {
  const pods = each(PROPHET, { isReady: false, hasStarted: true, ...OLD });
  const all = PROPHET.map((name) => `remake-pod ${name}`);
  assert.deepEqual(actionsIn(worldOf({ pods, database: 'unreachable' })), all);
  assert.deepEqual(actionsIn(worldOf({ pods, database: 'leaderless', status: SERVED })), all);
  // A NetworkPolicy and a wrong probe can hide members that serve.
  assert.deepEqual(actionsIn(worldOf({ pods, database: 'unreachable', status: SERVED })), []);
});

test('no data pod is deleted based on a Prophet that lost its state', () => {
  const database = databaseWith({ isBootstrapped: false, stores: [] });
  for (const facts of [OLD, { isReady: false, hasStarted: true, ...OLD }]) {
    assert.deepEqual(actionsIn(worldOf({ pods: each(DATA, facts), database, status: SERVED })), []);
  }
});

test('Prophet is rolled out before the bootstrap, so that a correction reaches the data pods', () => {
  const database = databaseWith({ isBootstrapped: false, stores: [] });
  const pods = { ...each(PROPHET, OLD), ...each(DATA, CREATING) };
  assert.deepEqual(actionsIn(worldOf({ pods, database })), ['restart-pod demo-prophet-0']);
});
