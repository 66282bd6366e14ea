import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { formatTime } from '../../lib/kernel/clock.ts';
import { NODE_EXIT_CODES } from '../../lib/kernel/cluster/node-exit-codes.ts';
import { type ClusterStatus, readSpec } from '../cluster/custom-resource.ts';
import { MEMBERS_ANNOTATION } from '../cluster/names.ts';
import { DatabaseClient } from '../database/database-client.ts';
import type { DatabaseView, MemberView } from '../database/database-view.ts';
import { checkSafety } from '../execute/run-action.ts';
import type { ConfigMap, VolumeClaim } from '../kube/objects.ts';
import { plan } from '../plan/plan.ts';
import {
  actionsIn,
  applied,
  claimFor,
  clusterOf,
  conditionIn,
  databaseWith,
  MINUTE,
  memberFacts,
  NOW,
  type PodFacts,
  podOf,
  setIn,
  type WorldFacts,
  withNodes,
  worldOf,
} from '../testing/test-world.ts';
import type { World } from './world.ts';

const PENDING = { id: 9, state: 'Pending', isUp: undefined, isCaughtUp: undefined } as const;
const DOWN = { isUp: false, isCaughtUp: false } as const;
const OLD: PodFacts = { revision: 'old' };
const STRANDED: PodFacts = { unscheduled: 'volume node affinity conflict' };
const MANUAL = { failover: { mode: 'Manual', replaceAfter: '10m' } };
const ago = (ms: number): string => formatTime(NOW - ms);
const replicas = (count: number): { prophet: object } => ({ prophet: { replicas: count } });

function exited(exitCode: number, msAgo = 1_000): PodFacts {
  const waiting = { reason: 'CrashLoopBackOff' };
  return { isReady: false, waiting, exitCode, exitedAt: ago(msAgo) };
}
const EMPTY = exited(NODE_EXIT_CODES.forgottenMember);
const CORRUPT = exited(NODE_EXIT_CODES.damaged);

/** One member for each ordinal. */
function prophetOf(...members: readonly Partial<MemberView>[]): DatabaseView {
  return databaseWith({ members: members.map((more, ordinal) => memberFacts(ordinal, more)) });
}

/** Prophet has this many healthy members, and all objects agree with that. */
function sized(count: number): World {
  const names = Array.from({ length: count }, (_, n) => `demo-prophet-${n}`);
  const world = worldOf({ spec: replicas(count), database: prophetOf(...names.map(() => ({}))) });
  const { cluster, pods, claims } = world;
  return settled({
    ...world,
    pods: [...names.map((name) => podOf(cluster, name)), ...pods.slice(3)],
    claims: [...names.map((name) => claimFor(cluster, name)), ...claims.slice(3)],
  });
}

function settled(world: World): World {
  return applied(applied(world));
}

function withSpec(world: World, spec: Record<string, unknown>): World {
  const cluster = clusterOf(spec, world.cluster.status);
  return { ...world, cluster, spec: readSpec(cluster) };
}

/** Prophet's pod count, the length of its configured list, and whether `--join` is set. */
function outcomeOf(world: World): readonly [number, number, boolean] {
  const after = applied(world);
  const configMap: ConfigMap | undefined = after.owned.find(
    ({ kind, metadata }) => kind === 'ConfigMap' && metadata.name === 'demo-prophet',
  );
  const { MATRIXKV_INITIAL_PROPHET: list = '', MATRIXKV_JOIN: join } = configMap?.data ?? {};
  return [setIn(after, 'prophet')?.spec?.replicas ?? -1, list.split(',').length, join === 'true'];
}

function progressOf(world: World): string {
  const { reason, message } = conditionIn(world, 'Progressing');
  return `${reason}: ${message}`;
}

function changeClaims(world: World, change: Partial<VolumeClaim['metadata']>): World {
  const claims = world.claims.map((one) => ({ ...one, metadata: { ...one.metadata, ...change } }));
  return { ...world, claims };
}

/** The resource was just created; only the PVCs of the given world exist. */
function recreated(world: World, count: number): World {
  const cluster = clusterOf(replicas(count));
  const bare = { ...world, cluster, spec: readSpec(cluster), owned: [], pods: [] };
  return { ...bare, database: 'unreachable' };
}

describe('spec.prophet.replicas', () => {
  const cases: readonly (readonly [string, number, DatabaseView, string[], number, RegExp])[] = [
    [
      'a member is added before its pod',
      5,
      prophetOf({}, {}, {}),
      ['add-member demo-prophet-3'],
      3,
      /^AddingMember/,
    ],
    [
      'a pending member gets its pod',
      5,
      prophetOf({}, {}, {}, PENDING),
      [],
      4,
      /waiting for the pod of the new member/,
    ],
    [
      'a learner must vote first',
      5,
      prophetOf({}, {}, {}, { state: 'Learner' }),
      [],
      4,
      /is catching up/,
    ],
    [
      'a member that is down delays an addition',
      5,
      prophetOf({}, DOWN, {}),
      [],
      3,
      /prophet-1 is down/,
    ],
    [
      'a member is removed before its pod',
      1,
      prophetOf({}, {}, {}),
      ['remove-member demo-prophet-2'],
      3,
      /^RemovingMember/,
    ],
    [
      'a leaving member keeps its pod',
      1,
      prophetOf({}, {}, { state: 'Leaving' }),
      [],
      3,
      /is leaving/,
    ],
    [
      'a removed member loses its pod',
      1,
      prophetOf({}, {}),
      ['remove-member demo-prophet-1'],
      2,
      /Removing/,
    ],
    [
      'a surplus member that is down goes first',
      1,
      prophetOf({}, DOWN, {}),
      ['remove-member demo-prophet-1'],
      3,
      /Removing/,
    ],
    [
      'no member goes while one that stays is down',
      1,
      prophetOf(DOWN, {}, {}),
      [],
      3,
      /prophet-0 is down/,
    ],
    [
      'a reversed addition removes the pending member',
      3,
      prophetOf({}, {}, {}, PENDING),
      ['remove-member demo-prophet-3'],
      4,
      /Removing/,
    ],
    [
      'a reversed removal finishes first',
      3,
      prophetOf({}, {}, { state: 'Leaving' }),
      [],
      3,
      /is leaving/,
    ],
    [
      'a reversed removal waits for the old pod to stop',
      3,
      prophetOf({}, {}),
      [],
      2,
      /still stopping/,
    ],
    [
      'a member that was removed by hand is added again',
      3,
      databaseWith({ members: [memberFacts(0), memberFacts(2)] }),
      ['add-member demo-prophet-1'],
      3,
      /Adding/,
    ],
    [
      'another cluster at the same IP is ignored',
      1,
      { ...prophetOf({}), clusterId: 'other' },
      [],
      3,
      /does not respond/,
    ],
  ];
  for (const [name, wanted, database, actions, pods, progress] of cases) {
    test(name, () => {
      const world = worldOf({ spec: replicas(wanted) });
      const changed = { ...world, database };
      assert.deepEqual(actionsIn(changed), actions);
      assert.deepEqual(outcomeOf(changed), [pods, pods, true]);
      assert.match(progressOf(changed), progress);
    });
  }

  test('nothing changes while Prophet is unreachable or the cluster is suspended', () => {
    for (const database of ['unreachable', 'leaderless'] as const) {
      const world = { ...withSpec(sized(5), replicas(1)), database };
      assert.deepEqual([actionsIn(world), outcomeOf(world)], [[], [5, 5, true]]);
      const asleep = settled({ ...withSpec(world, { ...replicas(1), suspend: true }), pods: [] });
      assert.deepEqual(outcomeOf(asleep), [0, 5, true]);
      assert.deepEqual(outcomeOf(withSpec(asleep, replicas(3))), [5, 5, true]);
    }
  });

  test('kubectl scale on the StatefulSet is reverted, and changes no member', () => {
    const world = sized(3);
    for (const count of [0, 1, 5]) {
      const owned = world.owned.map((object) => {
        const set = setIn(world, 'prophet');
        return object === set ? { ...set, spec: { ...set.spec, replicas: count } } : object;
      });
      assert.deepEqual(
        [actionsIn({ ...world, owned }), outcomeOf({ ...world, owned })],
        [[], [3, 3, true]],
      );
    }
  });

  test('the PVC of a removed member follows whenScaled, and a deleted one delays an addition', () => {
    const world = { ...sized(1), claims: sized(3).claims.slice(0, 2) };
    assert.deepEqual(actionsIn(world), ['delete-claim demo-prophet-1']);
    const retain = { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Retain' } };
    assert.deepEqual(actionsIn(withSpec(world, { ...replicas(1), ...retain })), []);
    const leaving = { ...world, database: prophetOf({}, { state: 'Leaving' }) };
    assert.deepEqual(actionsIn(leaving), []);
    const growing = withSpec(world, replicas(3));
    assert.deepEqual(actionsIn(growing), ['add-member demo-prophet-1']);
    const deleted = changeClaims(world, { deletionTimestamp: ago(0) }).claims;
    const claims = [...world.claims.slice(0, 1), ...deleted.slice(1)];
    assert.deepEqual(actionsIn({ ...growing, claims }), []);
  });

  test('the PodDisruptionBudget follows the members', () => {
    const budgetOf = (world: World): string =>
      JSON.stringify(plan(world).apply.filter(({ kind }) => kind === 'PodDisruptionBudget'));
    assert.equal(budgetOf(worldOf({ spec: replicas(5) })), '[]');
    const grown = { ...worldOf({ spec: replicas(5) }), database: prophetOf({}, {}, {}, PENDING) };
    assert.match(budgetOf(grown), /"minAvailable":3/);
  });

  test('a membership change comes before an upgrade', () => {
    const facts = { spec: replicas(5), pods: { 'demo-prophet-0': OLD } };
    assert.deepEqual(actionsIn(worldOf(facts)), ['add-member demo-prophet-3']);
    const database = prophetOf({}, {}, { state: 'Leaving' });
    assert.deepEqual(actionsIn(worldOf({ ...facts, spec: replicas(1), database })), []);
  });
});

describe('no second cluster forms', () => {
  const created = (count: number): World => recreated({ ...worldOf(), claims: [] }, count);

  test('a new cluster keeps its founders, and gets --join once it has bootstrapped', () => {
    assert.deepEqual(outcomeOf(created(1)), [1, 1, false]);
    const starting = withSpec(applied(created(1)), replicas(3));
    assert.deepEqual(outcomeOf(starting), [1, 1, false]);
    const forming = { ...starting, database: { ...prophetOf({}), isBootstrapped: false } };
    assert.deepEqual([actionsIn(forming), outcomeOf(forming)], [[], [1, 1, false]]);
    const formed = { ...starting, pods: sized(1).pods, database: prophetOf({}) };
    assert.deepEqual([actionsIn(formed), outcomeOf(formed)], [[], [1, 1, true]]);
    assert.deepEqual(actionsIn(applied(formed)), ['add-member demo-prophet-1']);
  });

  test('a cluster that has never started takes any count', () => {
    const asleep = applied(withSpec(created(3), { suspend: true }));
    assert.deepEqual(outcomeOf(withSpec(asleep, replicas(5))), [5, 5, false]);
  });

  test('every PVC of a bootstrapped cluster records the member count', () => {
    const world = changeClaims(worldOf(), { annotations: {} });
    const recordsIn = (one: World) =>
      plan(one).retention.flatMap((action) => Object(action).annotations[MEMBERS_ANNOTATION] ?? []);
    assert.deepEqual(recordsIn(world), new Array(7).fill('3'));
    assert.deepEqual(
      recordsIn({ ...world, database: databaseWith({ isBootstrapped: false }) }),
      [],
    );
  });

  test('a resource that is recreated over kept PVCs starts with their members', () => {
    const kept = worldOf();
    for (const count of [1, 5]) assert.deepEqual(outcomeOf(recreated(kept, count)), [3, 3, true]);
    const dataOnly = { ...kept, claims: kept.claims.slice(3) };
    assert.deepEqual(outcomeOf(recreated(dataOnly, 1)), [3, 3, true]);
    const unrecorded = changeClaims(kept, { annotations: {} });
    assert.deepEqual(outcomeOf(recreated(unrecorded, 1)), [3, 3, false]);
    const deleted = changeClaims(kept, { deletionTimestamp: ago(0) });
    assert.deepEqual(outcomeOf(recreated(deleted, 1)), [1, 1, false]);
  });

  test('a start runs a pod for every PVC, because the recorded count may lack the newest member', () => {
    const kept = changeClaims(worldOf(), { annotations: { [MEMBERS_ANNOTATION]: '1' } });
    const starting = recreated(kept, 1);
    assert.deepEqual(outcomeOf(starting), [3, 1, true]);
    assert.deepEqual(outcomeOf({ ...applied(starting), database: prophetOf({}) }), [1, 1, true]);
    assert.match(progressOf({ ...starting, database: 'leaderless' }), /docs\/operate\/recovery.md/);
  });

  test('a recovery keeps the list that recover.sh read', () => {
    const spec = { ...replicas(1), clusterID: 'demo-0a1b2c3d-r1' };
    const asleep = settled({
      ...withSpec(sized(5), { suspend: true }),
      pods: [],
      database: 'unreachable',
    });
    assert.deepEqual(outcomeOf(withSpec(asleep, spec)), [5, 5, true]);
  });

  test('neither the members nor --join change a pod template, but other settings do', () => {
    const templatesOf = (world: World): unknown[] =>
      (['prophet', 'data'] as const).map((of) => setIn(settled(world), of)?.spec?.template);
    const founded = templatesOf(created(3));
    const { owned } = applied(created(3));
    for (const count of [1, 3, 5])
      assert.deepEqual(templatesOf({ ...sized(count), owned }), founded);
    const changed = templatesOf(withSpec(sized(3), { failover: { downAfter: '1m' } }));
    assert.notDeepEqual(changed[0], founded[0]);
    assert.notDeepEqual(changed[1], founded[1]);
  });
});

/** The third member has been in this state for `minutes`. An unscheduled pod has lost its Node. */
function ailing(
  pod: PodFacts,
  member: Partial<MemberView>,
  facts: WorldFacts & { minutes?: number } = {},
): World {
  const database = prophetOf({}, {}, member);
  const { id, name, state } = memberFacts(2, member);
  const since = ago((facts.minutes ?? 1) * MINUTE);
  const members = [{ id: String(id), pod: name, state, since, downSince: since }];
  const status: ClusterStatus = {
    prophet: { replicas: 3, readyReplicas: 2, updatedReplicas: 3, leader: '', members },
  };
  const world = worldOf({ database, status, ...facts, pods: { ...facts.pods, [name]: pod } });
  return pod.unscheduled === undefined
    ? world
    : withNodes(world, ['worker-0', 'worker-1', 'worker-3']);
}

describe('a lost member', () => {
  const REPLACE = ['replace-member demo-prophet-2'];
  const NEW_VOLUME = ['replace-member-volume demo-prophet-2'];
  const LATE = { minutes: 11 };
  const RUNNING: PodFacts = { isReady: false, hasStarted: true };
  const claims: WorldFacts['claims'] = (all) =>
    all.map((claim, n) => (n === 2 ? { ...claim, status: { phase: 'Lost' } } : claim));
  const twice = databaseWith({
    members: [...prophetOf({}, {}, { ...DOWN, state: 'Leaving' }).members, memberFacts(2, PENDING)],
  });
  const cases: readonly (readonly [string, World, readonly string[]])[] = [
    ['with an empty volume is replaced at once', ailing(EMPTY, DOWN), REPLACE],
    ['with a lost PVC is replaced at once', ailing({ isReady: false }, DOWN, { claims }), REPLACE],
    ['with an unreachable volume waits', ailing(STRANDED, DOWN), []],
    ['with an unreachable volume is replaced later', ailing(STRANDED, DOWN, LATE), REPLACE],
    ['with a corrupt database waits', ailing(CORRUPT, DOWN), []],
    ['with a corrupt database is replaced later', ailing(CORRUPT, DOWN, LATE), REPLACE],
    ['with a corrupt replica waits', ailing(RUNNING, DOWN), []],
    ['with a corrupt replica is replaced later', ailing(RUNNING, DOWN, LATE), REPLACE],
    [
      'whose node has just started is spared',
      ailing({ ...RUNNING, since: ago(5_000) }, DOWN, LATE),
      [],
    ],
    ['that crashes for another reason is spared', ailing(exited(1), DOWN, LATE), []],
    ['that is up is spared', ailing(EMPTY, {}, LATE), []],
    ['is spared in Manual mode', ailing(EMPTY, DOWN, { ...LATE, spec: MANUAL }), []],
    [
      'that is surplus is removed',
      ailing(EMPTY, DOWN, { spec: replicas(1) }),
      ['remove-member demo-prophet-2'],
    ],
    [
      'is replaced during a stuck rollout',
      ailing(EMPTY, DOWN, { pods: { 'demo-prophet-0': OLD } }),
      REPLACE,
    ],
    ['keeps its PVC while it is listed', ailing(CORRUPT, PENDING, { database: twice }), []],
    ['has its crashed pod recreated', ailing(EMPTY, PENDING), ['remake-pod demo-prophet-2']],
    ['has its pod recreated only once', ailing({ ...EMPTY, createdAt: ago(9_000) }, PENDING), []],
    ['gets a new volume for a corrupt one', ailing(CORRUPT, PENDING), NEW_VOLUME],
    ['gets a new volume for an unreachable one', ailing(STRANDED, PENDING), NEW_VOLUME],
    ['keeps its volume in Manual mode', ailing(STRANDED, PENDING, { spec: MANUAL }), []],
    ['keeps the volume on which it rejoins', ailing(RUNNING, PENDING, LATE), []],
    [
      'does not pass its exit code on to its successor',
      ailing(exited(6, 2 * MINUTE), { ...DOWN, id: 9 }),
      [],
    ],
    [
      'does not pass it on to a successor that the status lacks',
      ailing(EMPTY, { ...DOWN, id: 9 }, { status: {} }),
      [],
    ],
  ];
  for (const [name, world, actions] of cases) {
    test(name, () => assert.deepEqual(actionsIn(world), actions));
  }

  test('is reported, with recover.sh only when the majority is lost', () => {
    const one = conditionIn(ailing(EMPTY, DOWN), 'Ready');
    assert.equal(one.reason, 'ProphetMemberLost');
    assert.doesNotMatch(one.message, /recover/);
    assert.match(progressOf(ailing(EMPTY, DOWN)), /^ReplacingMember/);
    assert.match(
      progressOf(ailing(EMPTY, DOWN, { spec: MANUAL })),
      /^WaitingForHuman.*mkv prophet replace/,
    );
    const two = ailing(EMPTY, DOWN, { pods: { 'demo-prophet-1': EMPTY }, database: 'leaderless' });
    assert.match(conditionIn(two, 'Ready').message, /recover\.sh/);
  });

  test('blocks the restart of another voter, but a lost learner does not', async () => {
    const client = new DatabaseClient(() => Promise.reject(new Error('Nobody is asked')));
    const restart = {
      type: 'restart-pod',
      pod: podOf(clusterOf(), 'demo-prophet-0'),
      reason: '',
    } as const;
    assert.match(await checkSafety(restart, ailing(EMPTY, DOWN), client), /demo-prophet-2/);
    const database = prophetOf({}, {}, {}, { ...DOWN, state: 'Learner' });
    assert.equal(await checkSafety(restart, worldOf({ database }), client), '');
  });
});
