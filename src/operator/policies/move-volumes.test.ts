import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StoreView } from '../database/database-view.ts';
import type { KubeObject, Pod, StorageClass, VolumeClaim } from '../kube/objects.ts';
import type { World } from '../model/world.ts';
import { SIZE_ANNOTATION } from '../objects/claim-template.ts';
import { plan } from '../plan/plan.ts';
import {
  actionsIn,
  applied,
  conditionIn,
  databaseWith,
  memberFacts,
  setIn,
  storeFacts,
  type WorldFacts,
  worldOf,
} from '../testing/test-world.ts';

const MIB = 2 ** 20;
const FAST = { size: '1Gi', storageClassName: 'fast' };

function withClasses(world: World, classes: Record<string, object | undefined>): World {
  const entries = Object.entries(classes) as [string, StorageClass | undefined][];
  return { ...world, storageClasses: new Map(entries) };
}

function standard(claim: VolumeClaim): VolumeClaim {
  return { ...claim, spec: { ...claim.spec, storageClassName: 'standard' } };
}

function storesWith(more: Partial<StoreView>, first: Partial<StoreView> = {}) {
  const stores = [0, 1, 2, 3].map((n) =>
    storeFacts(n + 1, `demo-data-${n}`, { ...more, ...(n === 0 && first) }),
  );
  return databaseWith({ stores });
}

/** The data volumes are 1Gi of the class `standard`, and the resource asks for `storage`. */
function asking(storage: object, { spec, ...facts }: WorldFacts = {}): World {
  const data = { replicas: 4, storage };
  return applied(
    worldOf({ spec: { data, ...spec }, claims: (all) => all.map(standard), ...facts }),
  );
}

function budgetOf(world: World, name: string): number {
  const isBudget = (one: KubeObject) => one.kind === 'PodDisruptionBudget';
  const budget = applied(world).owned.find((one) => isBudget(one) && one.metadata.name === name);
  return Object(budget).spec.minAvailable;
}

test('a store is drained before its volume is replaced, once the StatefulSet has the new class', () => {
  const before = worldOf({ spec: { data: { replicas: 4, storage: FAST } } });
  assert.deepEqual(actionsIn(before), []);
  assert.match(JSON.stringify(setIn(applied(before), 'data')), /"storageClassName":"fast"/);
  assert.deepEqual(actionsIn(asking(FAST)), ['drain demo-data-0']);
  assert.equal(conditionIn(asking(FAST), 'Ready').status, 'False');
  const at = (state: StoreView['state']) => asking(FAST, { database: storesWith({}, { state }) });
  assert.deepEqual(actionsIn(at('Draining')), []);
  assert.deepEqual(actionsIn(at('Removed')), ['move-volume demo-data-0']);
});

test('a volume is replaced without a drain if the other stores lack the room', () => {
  const database = storesWith({ sizeBytes: 600 * MIB });
  assert.deepEqual(actionsIn(asking(FAST, { database })), ['move-volume demo-data-0']);
});

test('restoring the class cancels the drain', () => {
  const { status } = plan(asking(FAST));
  const database = storesWith({}, { state: 'Draining' });
  assert.deepEqual(actionsIn(asking(FAST, { status, database })), []);
  assert.deepEqual(actionsIn(asking({ size: '1Gi' }, { status, database })), [
    'cancel-drain demo-data-0',
  ]);
});

const BLOCKERS: readonly (readonly [() => World, reason: string, RegExp])[] = [
  [
    () => withClasses(asking(FAST), { fast: undefined }),
    'VolumeMoveBlocked',
    /StorageClass fast does not exist/,
  ],
  [
    () => asking({ size: '512Mi' }, { database: storesWith({ sizeBytes: 400 * MIB }) }),
    'VolumeMoveBlocked',
    /does not fit into 512Mi: each volume needs 600 ?MiB/,
  ],
  [
    () => asking(FAST, { database: databaseWith({ shardsUnderReplicated: 1 }) }),
    'MovingVolumes',
    /1 shard with too few replicas/,
  ],
  [
    () => asking(FAST, { pods: { 'demo-prophet-2': { isReady: false } } }),
    'MovingVolumes',
    /demo-prophet-2 is not ready/,
  ],
  [() => asking(FAST, { spec: { failover: { mode: 'Manual' } } }), 'WaitingForHuman', /Manual/],
];

for (const [build, reason, message] of BLOCKERS) {
  test(`no volume is replaced while the status says ${message.source}`, () => {
    const world = build();
    assert.deepEqual(actionsIn(world), []);
    assert.equal(conditionIn(world, 'Progressing').reason, reason);
    assert.match(conditionIn(world, 'Progressing').message, message);
    assert.equal(conditionIn(world, 'Ready').status, 'False');
  });
}

test("a new size does not move an earlier release's volumes that are of another class", () => {
  const world = asking(FAST);
  const owned = structuredClone(world.owned);
  const [template] = Object(setIn({ ...world, owned }, 'data')).spec.volumeClaimTemplates;
  template.metadata.annotations = {};
  template.spec.resources.requests.storage = '100Mi';
  const upgraded = applied({ ...world, owned });
  assert.match(JSON.stringify(setIn(upgraded, 'data')), /"storage":"1Gi"/);
  assert.deepEqual(actionsIn(upgraded), []);
});

test('volumes shrink if the size was lowered', () => {
  assert.deepEqual(actionsIn(asking({ size: '512Mi' })), ['drain demo-data-0']);
});

test('the size is recorded once a volume has it, so that a mistyped one causes no move', () => {
  const recorded = (size: string, capacity: string) => {
    const status = { phase: 'Bound', capacity: { storage: capacity } };
    const world = asking(
      { size },
      { claims: (all) => all.slice(3, 4).map((c) => ({ ...c, status })) },
    );
    return plan(world).retention.map((action) => Object(action).annotations[SIZE_ANNOTATION]);
  };
  assert.deepEqual([recorded('100Ti', '1Gi'), recorded('2Gi', '2Gi')], [[], ['2Gi']]);
});

test('a volume that cannot expand is replaced if a provisioner can create a larger one', () => {
  const first = (storageClass: object) =>
    actionsIn(withClasses(asking({ size: '2Gi' }), { standard: storageClass }))[0];
  assert.equal(first({}), 'drain demo-data-0');
  assert.equal(first({ allowVolumeExpansion: true }), 'fit-claim data-demo-data-0');
  assert.equal(
    first({ provisioner: 'kubernetes.io/no-provisioner' }),
    'fit-claim data-demo-data-0',
  );
});

test('a cluster is not ready after an expansion was refused', () => {
  const world = { ...asking({ size: '2Gi' }), obstacle: 'only provisioned PVCs can be resized' };
  const { status, reason, message } = conditionIn(world, 'Ready');
  assert.deepEqual([status, reason], ['False', 'VolumeResizeFailed']);
  assert.match(message, /from 1Gi to 2Gi was refused: only provisioned/);
});

test("Prophet's leader moves last, and a single member gets two more first", () => {
  const prophet = { storage: { size: '2Gi', storageClassName: 'fast' } };
  const database = databaseWith({ leader: 'demo-prophet-0' });
  const three = asking({ size: '1Gi' }, { spec: { prophet }, database });
  assert.deepEqual(actionsIn(three), ['move-volume demo-prophet-1']);
  const one = asking(
    { size: '1Gi' },
    {
      spec: { prophet: { ...prophet, replicas: 1 } },
      database: databaseWith({ members: [memberFacts(0)] }),
    },
  );
  const pods = one.pods.filter(({ metadata }) => !/prophet-[12]/.test(metadata.name));
  assert.deepEqual(actionsIn({ ...one, pods }), ['add-member demo-prophet-1']);
});

test('a PVC that is being deleted waits for the other members like any other', () => {
  const prophet = { storage: { size: '2Gi', storageClassName: 'fast' } };
  const members = [memberFacts(0, { state: 'Learner' }), memberFacts(1), memberFacts(2)];
  const claims = (all: readonly VolumeClaim[]) =>
    all.map((one) => ({ ...one, metadata: { ...one.metadata, deletionTimestamp: 'now' } }));
  const facts = { spec: { prophet }, database: databaseWith({ members }), claims };
  assert.deepEqual(actionsIn(asking({ size: '1Gi' }, facts)), []);
});

test('a drain that enlarges the other stores does not stop a shrink', () => {
  const { status } = plan(asking({ size: '512Mi' }));
  const at = (state: StoreView['state']) => {
    const database = storesWith({ sizeBytes: 400 * MIB }, { state, sizeBytes: 0 });
    return actionsIn(asking({ size: '512Mi' }, { status, database }));
  };
  assert.deepEqual([at('Draining'), at('Removed')], [[], ['move-volume demo-data-0']]);
});

test('a pod that is unready, as with a full volume, moves first', () => {
  const pods = { 'demo-data-2': { isReady: false } };
  assert.deepEqual(actionsIn(asking(FAST, { pods })), ['move-volume demo-data-2']);
});

test('without replication, a pod is added first', () => {
  const world = asking(FAST, { spec: { replication: 1 } });
  assert.equal(setIn(applied(world), 'data')?.spec?.replicas, 5);
  assert.ok(!actionsIn(world).some((action) => action.startsWith('move-volume')));
});

/** The data pods run an old template that mounts nothing at /data. */
function offVolume(facts: WorldFacts = {}): World {
  const world = worldOf(facts);
  const containers = [{ name: 'node', volumeMounts: [{ name: 'data', mountPath: '/tmp' }] }];
  const misconfigure = (pod: Pod): Pod => ({
    ...pod,
    metadata: {
      ...pod.metadata,
      labels: { ...pod.metadata.labels, 'controller-revision-hash': '' },
    },
    spec: { ...pod.spec, containers },
  });
  const pods = world.pods.map((pod) =>
    /-data-/.test(pod.metadata.name) ? misconfigure(pod) : pod,
  );
  return { ...world, pods };
}

test('a pod whose data is not on its PVC is reported, and keeps its PVC', () => {
  const { reason, message } = conditionIn(offVolume(), 'Ready');
  assert.equal(reason, 'DataNotOnVolume');
  assert.match(message, /do not delete them: demo-data-0, demo-data-1/);
  const data = { replicas: 4, storage: FAST };
  assert.deepEqual(actionsIn(applied(offVolume({ spec: { data } }))), []);
  const exited = { isReady: false, waiting: { reason: 'CrashLoopBackOff' }, exitCode: 3 };
  const database = storesWith({}, { state: 'Removed' });
  const { actions } = plan(offVolume({ database, pods: { 'demo-data-0': exited } }));
  assert.deepEqual(
    actions.flatMap((one) => Object(one).claim ?? []),
    [],
  );
});

test('such a pod is neither restarted, suspended nor evicted', () => {
  assert.deepEqual(actionsIn(offVolume()), []);
  assert.equal(budgetOf(offVolume(), 'demo-data'), 4);
  const suspended = offVolume({ spec: { suspend: true } });
  assert.equal(setIn(applied(suspended), 'data')?.spec?.replicas, 4);
});

test('a pod that is being scaled in does not pay for an eviction', () => {
  const stores = databaseWith().stores.map((one) =>
    one.id === 4 ? { ...one, state: 'Removed' as const } : one,
  );
  const spec = { data: { replicas: 3, storage: { size: '1Gi' } } };
  assert.equal(budgetOf(worldOf({ spec, database: databaseWith({ stores }) }), 'demo-data'), 3);
});
