// Cases in which operators of databases have lost data, or stood still for ever.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { formatTime } from '../../lib/kernel/clock.ts';
import { NODE_EXIT_CODES } from '../../lib/kernel/cluster/node-exit-codes.ts';
import type { ClusterStatus } from '../cluster/custom-resource.ts';
import type { StoreView } from '../database/database-view.ts';
import type { KubeObject } from '../kube/objects.ts';
import type { World } from '../model/world.ts';
import {
  ALL_NODES,
  actionsIn,
  applied,
  claimFor,
  databaseWith,
  MINUTE,
  NOW,
  podOf,
  storeFacts,
  withNodes,
  worldOf,
} from '../testing/test-world.ts';
import { plan } from './plan.ts';

const CONFLICT = '0/4 nodes are available: 4 node(s) had volume node affinity conflict.';
const FEWER = { data: { replicas: 3, storage: { size: '1Gi' } } };
const OLD = { revision: 'old' };

function storesWith(
  changes: Readonly<Record<number, Partial<StoreView>>> = {},
  count = 4,
): readonly StoreView[] {
  return Array.from({ length: count }, (_, n) =>
    storeFacts(n + 1, `demo-data-${n}`, changes[n] ?? {}),
  );
}

function specOf(objects: readonly KubeObject[], kind: string, name: string): Record<string, never> {
  const object = objects.find((one) => one.kind === kind && one.metadata.name === name);
  return Object(Reflect.get(object ?? {}, 'spec'));
}

function progressIn(world: World): { readonly reason?: string; readonly message?: string } {
  return plan(world).status.conditions?.find(({ type }) => type === 'Progressing') ?? {};
}

/** Down for so long, as the status has noted it. */
function downFor(ms: number): ClusterStatus {
  const since = formatTime(NOW - ms);
  return { stores: [{ id: '4', pod: 'demo-data-3', state: 'Down', since }] };
}

describe('a volume that is still needed is not deleted', () => {
  test('when Prophet has lost its state, and knows no store', () => {
    const away = Object.fromEntries(
      [0, 1, 2, 3].map((n) => [`demo-data-${n}`, { isReady: false }]),
    );
    const database = databaseWith({ isBootstrapped: false, stores: [], shards: 0 });
    const { apply } = plan(worldOf({ spec: FEWER, pods: away, database }));
    assert.notEqual(specOf(apply, 'StatefulSet', 'demo-data')['replicas'], 3);
  });

  test('when a pod that never joined is scaled away', () => {
    const database = databaseWith({ stores: storesWith({}, 3) });
    const pods = { 'demo-data-3': { isReady: false } };
    const { apply } = plan(worldOf({ spec: FEWER, pods, database }));
    const set = specOf(apply, 'StatefulSet', 'demo-data');
    assert.equal(set['replicas'], 3);
    assert.equal(set['persistentVolumeClaimRetentionPolicy']?.['whenScaled'], 'Retain');
  });

  test('when a recovery continued without its store', () => {
    const stores = storesWith({ 3: { state: 'Removed', address: '' } });
    const pods = {
      'demo-data-3': {
        isReady: false,
        waiting: { reason: 'CrashLoopBackOff' },
        exitCode: NODE_EXIT_CODES.storeRemoved,
      },
    };
    const world = worldOf({ pods, database: databaseWith({ stores }) });
    assert.deepEqual(actionsIn(world), []);
    assert.equal(progressIn(world).reason, 'WaitingForHuman');
  });

  test('when its Node is only cordoned, full or unreachable', () => {
    const world = worldOf({
      pods: { 'demo-data-3': { unscheduled: CONFLICT } },
      database: databaseWith({ stores: storesWith({ 3: { state: 'Down' } }) }),
      status: downFor(11 * MINUTE),
    });
    assert.deepEqual(actionsIn(withNodes(world, ALL_NODES)), []);
    const gone = withNodes(world, ALL_NODES.slice(0, 3));
    assert.deepEqual(actionsIn(gone), ['replace-volume demo-data-3']);
  });

  test('when its PVC is terminating, and only its pod keeps it', () => {
    const deletionTimestamp = formatTime(NOW - MINUTE);
    const world = worldOf({
      pods: { 'demo-prophet-0': OLD },
      claims: (claims) =>
        claims.map((claim) => ({ ...claim, metadata: { ...claim.metadata, deletionTimestamp } })),
    });
    assert.deepEqual(actionsIn(world), []);
    const degraded = plan(world).status.conditions?.find(({ type }) => type === 'Degraded');
    assert.equal(degraded?.reason, 'VolumeTerminating');
  });

  test('when a sidecar exits with the exit code of a removed store', () => {
    const pod = podOf(worldOf().cluster, 'demo-data-0', { isReady: false });
    const terminated = { exitCode: NODE_EXIT_CODES.storeRemoved };
    const sidecar = {
      name: 'sidecar',
      ready: false,
      restartCount: 9,
      state: { waiting: { reason: 'CrashLoopBackOff' } },
      lastState: { terminated },
    };
    const broken = { ...pod, status: { ...pod.status, containerStatuses: [sidecar] } };
    const database = databaseWith({ stores: storesWith({ 0: { state: 'Removed' } }) });
    const world = worldOf({ database });
    const pods = world.pods.map((one) => (one.metadata.name === 'demo-data-0' ? broken : one));
    assert.deepEqual(actionsIn({ ...world, pods }), []);
  });
});

describe('a cluster does not get stuck', () => {
  test('a template with which no data pod starts can be reverted', () => {
    const crash = { isReady: false, waiting: { reason: 'CrashLoopBackOff' }, exitCode: 1 };
    const pods = { 'demo-data-0': crash, 'demo-prophet-0': OLD, 'demo-prophet-2': OLD };
    assert.deepEqual(actionsIn(worldOf({ pods })), ['restart-pod demo-prophet-0']);
  });

  test('a running pod that never becomes ready is restarted once its template is corrected', () => {
    const pods = { 'demo-data-0': { isReady: false, hasStarted: true, ...OLD } };
    const stores = storesWith({ 0: { state: 'Up' } });
    const world = worldOf({ pods, database: databaseWith({ stores }) });
    assert.deepEqual(actionsIn(world), ['restart-pod demo-data-0']);
    const joining = worldOf({
      pods: { 'demo-data-0': { isReady: false, ...OLD } },
      database: databaseWith({ stores: storesWith({ 0: { state: 'Disconnected' } }) }),
    });
    assert.deepEqual(actionsIn(joining), [], 'it may still open its store');
  });

  test('a store whose pod was scaled away while it joined is removed', () => {
    const stores = [...storesWith(), storeFacts(5, 'demo-data-4', { state: 'Down' })];
    const world = worldOf({ pods: { 'demo-data-0': OLD }, database: databaseWith({ stores }) });
    assert.deepEqual(actionsIn(world), ['drain demo-data-4']);
  });

  test('a scale-in drains a lost pod without waiting for a new volume', () => {
    const spec = { ...FEWER, failover: { mode: 'Manual' } };
    const database = databaseWith({ stores: storesWith({ 3: { state: 'Down' } }) });
    const pods = { 'demo-data-3': { unscheduled: CONFLICT } };
    assert.deepEqual(actionsIn(worldOf({ spec, pods, database })), ['drain demo-data-3']);
  });

  test('an action that needs manual intervention blocks no other', () => {
    const world = worldOf({
      spec: { failover: { mode: 'Manual', replaceAfter: '10m' } },
      pods: { 'demo-data-3': { unscheduled: CONFLICT }, 'demo-prophet-0': OLD },
      database: databaseWith({ stores: storesWith({ 3: { state: 'Down' } }) }),
      status: downFor(11 * MINUTE),
    });
    assert.deepEqual(actionsIn(withNodes(world, ALL_NODES.slice(0, 3))), [
      'restart-pod demo-prophet-0',
    ]);
  });

  test('fields that the API server normalizes or omits cause no update', () => {
    const template = { spec: { hostNetwork: false, tolerations: [], priorityClassName: '' } };
    const resources = { requests: { cpu: '0.7', memory: '1024Mi' } };
    const world = applied(worldOf({ spec: { prophet: { template, resources } } }));
    const owned = JSON.parse(
      JSON.stringify(world.owned)
        .replaceAll('"hostNetwork":false,', '')
        .replaceAll(/,"(?:tolerations":\[\]|priorityClassName":"")/g, '')
        .replaceAll('"0.7"', '"700m"')
        .replaceAll('"1024Mi"', '"1Gi"'),
    );
    assert.notDeepEqual(owned, world.owned);
    assert.deepEqual(plan({ ...world, owned }).apply, []);
  });
});

test('lesson 25: the PodDisruptionBudget has no minAvailable while a scale-in drains pods', () => {
  const five = applied(worldOf({ spec: { data: { replicas: 5, storage: { size: '1Gi' } } } }));
  const world = {
    ...five,
    spec: { ...five.spec, data: { ...five.spec.data, replicas: 3 } },
    pods: [...five.pods, podOf(five.cluster, 'demo-data-4')],
    claims: [...five.claims, claimFor(five.cluster, 'demo-data-4')],
    database: databaseWith({ stores: storesWith({}, 5) }),
  };
  assert.equal(
    specOf(plan(world).apply, 'PodDisruptionBudget', 'demo-data')['minAvailable'],
    undefined,
  );
  assert.deepEqual(actionsIn(world), ['drain demo-data-4']);
});

test('the status is stable while a replacement is pending, and names its time', () => {
  const worldAt = (now: number): World => {
    const world = worldOf({
      now,
      pods: { 'demo-data-3': { unscheduled: CONFLICT } },
      database: databaseWith({ stores: storesWith({ 3: { state: 'Down' } }) }),
      status: downFor(9.5 * MINUTE),
    });
    return withNodes(world, ALL_NODES.slice(0, 3));
  };
  const { message = '' } = progressIn(worldAt(NOW));
  assert.match(message, /will be replaced at 2026-12-20T12:00:30\.000Z/);
  assert.equal(progressIn(worldAt(NOW + 150)).message, message);
});

test('volumes that something else has expanded are reported, and stay', () => {
  const spec = { resources: { requests: { storage: '8Gi' } } };
  const status = { phase: 'Bound', capacity: { storage: '8Gi' } };
  const world = applied(worldOf({ claims: (all) => all.map((one) => ({ ...one, spec, status })) }));
  assert.deepEqual(actionsIn(world), []);
  assert.match(progressIn(world).message ?? '', /have a capacity of 8Gi and cannot shrink to 2Gi/);
});

test('PVCs get the new cluster id after a recovery', () => {
  const { actions } = plan(worldOf({ spec: { clusterID: 'demo-0a1b2c3d-recovered-1' } }));
  assert.equal(actions.length, 7);
});
