import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { formatTime } from '../../lib/kernel/clock.ts';
import { NODE_EXIT_CODES } from '../../lib/kernel/cluster/node-exit-codes.ts';
import type { StoreState } from '../cluster/custom-resource.ts';
import { isDisruptive } from '../model/actions.ts';
import {
  ALL_NODES,
  applied,
  databaseWith,
  MINUTE,
  NOW,
  type PodFacts,
  setIn,
  storeFacts,
  withNodes,
  worldOf,
} from '../testing/test-world.ts';
import { plan } from './plan.ts';

const CONFLICT = '0/5 nodes are available: 1 node(s) had volume node affinity conflict.';

function ago(ms: number): string {
  return formatTime(NOW - ms);
}

function reasonOf(world: ReturnType<typeof worldOf>, type = 'Ready'): string | undefined {
  return plan(world).status.conditions?.find((condition) => condition.type === type)?.reason;
}

function describeActions(world: ReturnType<typeof worldOf>): readonly string[] {
  return plan(world).actions.map((action) => {
    if (action.type === 'fit-claim') return `${action.type} ${action.claim.metadata.name}`;
    if (action.type === 'unprotect') return action.type;
    const { pod } = action;
    return `${action.type} ${typeof pod === 'string' ? pod : pod.metadata.name}`;
  });
}

test('a new cluster gets all its objects at once, and reports that it is bootstrapping', () => {
  const world = { ...worldOf({ database: 'unreachable' }), owned: [], pods: [], claims: [] };
  const { apply, actions, status } = plan(world);
  assert.deepEqual(
    apply.map(({ kind, metadata }) => `${kind} ${metadata.name}`),
    [
      'ServiceAccount demo',
      'Service demo-peers',
      'Service demo',
      'PodDisruptionBudget demo-prophet',
      'PodDisruptionBudget demo-data',
      'ConfigMap demo-prophet',
      'StatefulSet demo-prophet',
      'ConfigMap demo-data',
      'StatefulSet demo-data',
    ],
  );
  assert.deepEqual(actions, []);
  assert.equal(status.clusterID, 'demo-0a1b2c3d');
  assert.equal(reasonOf(world), 'Bootstrapping');
});

test('a steady cluster gets an empty plan, and a status that does not change', () => {
  const world = applied(worldOf());
  const { apply, actions, status } = plan(world);
  assert.deepEqual({ apply, actions }, { apply: [], actions: [] });
  assert.deepEqual(status, world.cluster.status);
  assert.equal(reasonOf(world), 'AllHealthy');
});

test('a new template goes to Prophet first, and its leader is restarted last', () => {
  const world = applied(worldOf({ spec: { version: '0.2.0' } }));
  assert.equal(
    setIn(world, 'prophet')?.metadata.annotations?.['matrixkv.io/spec-hash'] === undefined,
    false,
  );
  const old: PodFacts = { revision: 'old' };
  const begun = worldOf({ pods: { 'demo-prophet-0': old, 'demo-prophet-1': old } });
  assert.deepEqual(describeActions(begun), ['restart-pod demo-prophet-0']);
  const last = worldOf({ pods: { 'demo-prophet-1': old, 'demo-data-0': old } });
  assert.deepEqual(describeActions(last), ['restart-pod demo-prophet-1']);
  assert.equal(reasonOf(last), 'Upgrading');
});

test('data pods keep their template until Prophet has the new one', () => {
  const changed = { spec: { version: '0.2.0' } };
  const kinds = (world: ReturnType<typeof worldOf>): readonly string[] =>
    plan(world).apply.map(({ kind, metadata }) => `${kind} ${metadata.name}`);
  assert.deepEqual(kinds(worldOf(changed)), ['StatefulSet demo-prophet']);
  const half = applied(worldOf({ ...changed, pods: { 'demo-prophet-2': { revision: 'old' } } }));
  assert.deepEqual(kinds(half), []);
  assert.deepEqual(kinds(applied(worldOf(changed))), ['StatefulSet demo-data']);
});

test('lesson 14: data pods with the fewest leaders are restarted first, and only while the cluster is healthy', () => {
  const old: PodFacts = { revision: 'old' };
  const pods = { 'demo-data-0': old, 'demo-data-1': old };
  const stores = [5, 2, 0, 0].map((leaders, n) => storeFacts(n + 1, `demo-data-${n}`, { leaders }));
  assert.deepEqual(describeActions(worldOf({ pods, database: databaseWith({ stores }) })), [
    'restart-pod demo-data-1',
  ]);
  for (const unrest of [
    { shardsUnderReplicated: 1 },
    { shardsWithoutLeader: 1 },
    { stores: [storeFacts(1, 'demo-data-0', { state: 'Disconnected' as const })] },
  ]) {
    const world = worldOf({ pods, database: databaseWith(unrest) });
    assert.deepEqual(describeActions(world), [], JSON.stringify(unrest));
  }
  const busy = worldOf({ pods: { ...pods, 'demo-data-2': { isReady: false } } });
  assert.deepEqual(describeActions(busy), []);
});

test('pods with a wrong image are recreated once the resource names a valid one', () => {
  const broken: PodFacts = {
    isReady: false,
    waiting: { reason: 'ImagePullBackOff', message: 'Back-off pulling image "x:9"' },
  };
  const stuck = worldOf({ pods: { 'demo-data-0': broken } });
  assert.deepEqual(describeActions(stuck), []);
  assert.equal(reasonOf(stuck), 'ImageUnavailable');
  const mended = worldOf({ pods: { 'demo-data-0': { ...broken, revision: 'old' } } });
  assert.deepEqual(describeActions(mended), ['remake-pod demo-data-0']);
});

test('a pod whose PVC is gone is recreated with a new PVC', () => {
  const unscheduled = 'persistentvolumeclaim "data-demo-data-2" not found';
  const world = worldOf({ pods: { 'demo-data-2': { unscheduled } } });
  assert.deepEqual(describeActions(world), ['remake-pod demo-data-2']);
});

test('a volume on a deleted Node is replaced after replaceAfter, not before', () => {
  const stores = [0, 1, 2, 3].map((n) =>
    storeFacts(n + 1, `demo-data-${n}`, { state: n === 3 ? 'Down' : 'Up' }),
  );
  const worldAfter = (downMs: number, spec = {}): ReturnType<typeof worldOf> => {
    const world = worldOf({
      spec,
      pods: { 'demo-data-3': { unscheduled: CONFLICT } },
      database: databaseWith({ stores }),
      status: { stores: [{ id: '4', pod: 'demo-data-3', state: 'Down', since: ago(downMs) }] },
    });
    return withNodes(world, ALL_NODES.slice(0, 3));
  };
  assert.deepEqual(describeActions(worldAfter(9 * MINUTE)), []);
  assert.deepEqual(describeActions(worldAfter(11 * MINUTE)), ['replace-volume demo-data-3']);
  const manual = worldAfter(11 * MINUTE, { failover: { mode: 'Manual', replaceAfter: '10m' } });
  assert.deepEqual(describeActions(manual), []);
  assert.equal(reasonOf(manual, 'Progressing'), 'WaitingForHuman');
});

test('a store that was removed gets a new disk at once', () => {
  const crash: PodFacts = {
    isReady: false,
    waiting: { reason: 'CrashLoopBackOff' },
    exitCode: NODE_EXIT_CODES.storeRemoved,
  };
  const stores = [storeFacts(1, 'demo-data-0', { state: 'Removed' })];
  const world = worldOf({ pods: { 'demo-data-0': crash }, database: databaseWith({ stores }) });
  assert.deepEqual(describeActions(world), ['replace-volume demo-data-0']);
});

test('a scale-in drains the last store, and then removes its pod', () => {
  const fewer = { data: { replicas: 3, storage: { size: '1Gi' } } };
  const replicasIn = (world: ReturnType<typeof worldOf>): unknown => {
    const set = plan(world).apply.find(({ metadata }) => metadata.name === 'demo-data');
    return Reflect.get(Object(Reflect.get(set ?? {}, 'spec')), 'replicas');
  };
  const begun = worldOf({ spec: fewer });
  assert.deepEqual(describeActions(begun), ['drain demo-data-3']);
  assert.equal(replicasIn(begun), undefined);
  const stores = [0, 1, 2, 3].map((n) =>
    storeFacts(n + 1, `demo-data-${n}`, { state: n === 3 ? 'Removed' : 'Up' }),
  );
  const emptied = worldOf({ spec: fewer, database: databaseWith({ stores }) });
  assert.deepEqual(describeActions(emptied), []);
  const sets = plan(emptied).apply.filter(({ kind }) => kind === 'StatefulSet');
  assert.deepEqual(
    sets.map((set) => Reflect.get(Object(Reflect.get(set, 'spec')), 'replicas')),
    [3],
  );
});

test('a drain is cancelled when the replica count is raised again', () => {
  const stores = [storeFacts(4, 'demo-data-3', { state: 'Draining' })];
  const database = databaseWith({ stores });
  const status = { leavingPod: 'demo-data-3' };
  assert.deepEqual(describeActions(worldOf({ database, status })), ['cancel-drain demo-data-3']);
  assert.deepEqual(describeActions(worldOf({ database })), [], 'people drain stores, too');
});

test('a paused cluster is only observed, and a suspended one has no pods and keeps its volumes', () => {
  const paused = plan(worldOf({ spec: { version: '0.2.0', paused: true } }));
  assert.deepEqual([paused.apply, paused.actions], [[], []]);
  const { apply } = plan(worldOf({ spec: { suspend: true } }));
  const sets = apply
    .filter(({ kind }) => kind === 'StatefulSet')
    .map((set) => Object(Reflect.get(set, 'spec')));
  assert.deepEqual(
    sets.map(({ replicas }) => replicas),
    [0, 0],
  );
  assert.ok(
    sets.every((spec) => spec.persistentVolumeClaimRetentionPolicy.whenScaled === 'Retain'),
  );
});

test('volumes grow in any state of the cluster, and a mistyped size can be reverted', () => {
  const grown = worldOf({
    spec: { data: { replicas: 4, storage: { size: '2Gi' } } },
    database: 'unreachable',
  });
  assert.equal(describeActions(grown).filter((text) => text.startsWith('fit-claim')).length, 4);
  const corrected = worldOf({
    claims: (claims) =>
      claims.map((claim) => ({
        ...claim,
        spec: { resources: { requests: { storage: '100Ti' } } },
      })),
  });
  assert.equal(describeActions(corrected).length, 7);
});

test('lesson 13: in any state, at most one action is disruptive, and no volume of a live store is deleted', async () => {
  const pod: fc.Arbitrary<PodFacts> = fc.record(
    {
      isReady: fc.boolean(),
      revision: fc.constantFrom('newest', 'old'),
      unscheduled: fc.constantFrom(CONFLICT, 'Insufficient cpu'),
      waiting: fc.constantFrom({ reason: 'CrashLoopBackOff' }, { reason: 'ErrImagePull' }),
      exitCode: fc.constantFrom(...Object.values(NODE_EXIT_CODES)),
      createdAt: fc.constantFrom(ago(0), ago(30 * MINUTE), ago(90 * MINUTE)),
    },
    { requiredKeys: [] },
  );
  const names = [
    ...[0, 1, 2].map((n) => `demo-prophet-${n}`),
    ...[0, 1, 2, 3].map((n) => `demo-data-${n}`),
  ];
  const states: readonly StoreState[] = ['Up', 'Disconnected', 'Down', 'Draining', 'Removed'];
  const facts = fc.record({
    pods: fc.tuple(...names.map((name) => fc.tuple(fc.constant(name), pod))),
    states: fc.tuple(...[0, 1, 2, 3].map(() => fc.constantFrom(...states))),
    phase: fc.constantFrom('Bound', 'Lost', 'Pending'),
    replicas: fc.integer({ min: 3, max: 6 }),
    downMs: fc.integer({ min: 0, max: 60 * MINUTE }),
  });
  await fc.assert(
    fc.property(facts, (drawn) => {
      const stores = drawn.states.map((state, n) => storeFacts(n + 1, `demo-data-${n}`, { state }));
      const world = worldOf({
        spec: { data: { replicas: drawn.replicas, storage: { size: '1Gi' } } },
        pods: Object.fromEntries(drawn.pods),
        database: databaseWith({ stores }),
        claims: (claims) => claims.map((claim) => ({ ...claim, status: { phase: drawn.phase } })),
        status: {
          stores: stores.map(({ id, name, state }) => ({
            id: String(id),
            pod: name,
            state,
            since: ago(drawn.downMs),
          })),
        },
      });
      const { actions } = plan(withNodes(world, ['worker-1', 'worker-2']));
      assert.ok(actions.filter(isDisruptive).length <= 1);
      for (const action of actions) {
        if (action.type !== 'replace-volume') continue;
        const { state = 'Up' } = stores.find(({ id }) => id === action.storeId) ?? {};
        assert.ok(state === 'Down' || state === 'Removed', state);
      }
    }),
    { seed: 20261220, numRuns: 500 },
  );
});

test('PVCs that are being deleted do not pass their cluster id on', () => {
  const { claims, cluster, ...world } = worldOf();
  const deleted = { deletionTimestamp: '2026-12-20T11:59:00Z' };
  const { status } = plan({
    ...world,
    cluster: { ...cluster, metadata: { ...cluster.metadata, uid: 'ffffffff-1' } },
    claims: claims.map((claim) => ({ ...claim, metadata: { ...claim.metadata, ...deleted } })),
  });
  assert.equal(status.clusterID, 'demo-ffffffff');
});

test('a new leader of Prophet that waits for reports causes no outage in the status', () => {
  const database = databaseWith({ isAwaitingReports: true, shardsWithoutLeader: 4 });
  const { conditions = [] } = plan(worldOf({ database, status: { version: '0.1.0' } })).status;
  const available = conditions.find(({ type }) => type === 'Available');
  assert.deepEqual([available?.status, available?.reason], ['Unknown', 'AwaitingReports']);
  assert.doesNotMatch(JSON.stringify(conditions), /ShardsUnavailable/);
});

test('the condition Ready of a paused cluster says why nothing is repaired', () => {
  const world = worldOf({ spec: { paused: true }, status: { version: '0.1.0' } });
  const [ready] = plan({ ...world, pods: [] }).status.conditions ?? [];
  assert.match(ready?.message ?? '', /spec.paused is true/);
});
