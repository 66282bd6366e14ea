// The conditions of a cluster contradict neither each other nor the world.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { must } from '../../lib/kernel/assert.ts';
import type { ClusterCondition, StoreState } from '../cluster/custom-resource.ts';
import type { StatefulSet } from '../kube/objects.ts';
import { databaseOf, isOutdated, isReady, podsOf, setOf, type World } from '../model/world.ts';
import { plan } from '../plan/plan.ts';
import {
  applied,
  conditionIn,
  crashing,
  databaseWith,
  NOW,
  type PodFacts,
  storeFacts,
  worldOf,
} from '../testing/test-world.ts';
import { invalidSpecStatus } from './conditions.ts';

const PODS = worldOf().pods.map(({ metadata }) => metadata.name);
const CONFLICT = 'Service demo exists and does not belong to this cluster';

/** Mostly the healthy value, so that many worlds have a single fault or none. */
function rarely<T>(healthy: T, ...faults: T[]): fc.Arbitrary<T> {
  return fc.oneof(
    { weight: 7, arbitrary: fc.constant(healthy) },
    { weight: 1, arbitrary: fc.constantFrom(...faults) },
  );
}

const POD_FAULTS: readonly PodFacts[] = [
  { revision: 'old' },
  { isReady: false },
  { isReady: false, waiting: { reason: 'ErrImagePull' } },
  { sidecar: crashing('agent') },
  { unscheduled: 'Insufficient cpu' },
  { deletedAt: '2026-12-20T11:59:59Z' },
];

const FACTS = fc.record({
  suspend: rarely(false, true),
  paused: rarely(false, true),
  replicas: rarely(4, 3, 5),
  faulty: rarely<readonly string[]>([], PODS, ['demo-data-1'], ['demo-prophet-2']),
  fault: fc.constantFrom(...POD_FAULTS),
  missing: rarely<readonly string[]>([], PODS, PODS.slice(3), ['demo-data-1'], ['demo-prophet-0']),
  sets: rarely('applied', 'missing', 'scaled to zero', 'unobserved'),
  prophet: rarely('up', 'unreachable', 'leaderless', 'empty', 'member down'),
  store: rarely<StoreState>('Up', 'Disconnected', 'Down'),
  shardsUnderReplicated: rarely(0, 1),
  shardsWithoutLeader: rarely(0, 1),
  conflicts: rarely<readonly string[]>([], [CONFLICT]),
});

type Facts = typeof FACTS extends fc.Arbitrary<infer T> ? T : never;

function worldFrom(facts: Facts, previous: World['cluster']['status'] = {}): World {
  const { suspend, paused, replicas, shardsUnderReplicated, shardsWithoutLeader } = facts;
  const world = worldOf({
    spec: { suspend, paused, data: { replicas, storage: { size: '1Gi' } } },
    status: previous,
    pods: Object.fromEntries(facts.faulty.map((name) => [name, facts.fault])),
  });
  const pods = world.pods.filter(({ metadata }) => !facts.missing.includes(metadata.name));
  const owned = world.owned.flatMap((object): StatefulSet[] => {
    const set: StatefulSet = object;
    if (object.kind !== 'StatefulSet' || facts.sets === 'applied') return [object];
    if (facts.sets === 'unobserved') return [{ ...set, status: {} }];
    return facts.sets === 'missing' ? [] : [{ ...set, spec: { ...set.spec, replicas: 0 } }];
  });
  const { members, stores } = databaseWith();
  let database: World['database'] = databaseWith({
    members: members.map((one, n) => ({ ...one, isUp: n > 0 || facts.prophet !== 'member down' })),
    stores: [storeFacts(1, 'demo-data-0', { state: facts.store }), ...stores.slice(1)],
    shardsUnderReplicated,
    shardsWithoutLeader,
  });
  if (facts.prophet === 'empty') database = databaseWith({ isBootstrapped: false, stores: [] });
  if (facts.prophet === 'unreachable' || facts.prophet === 'leaderless') database = facts.prophet;
  if (pods.length === 0) database = 'unreachable';
  return { ...world, pods, owned, database, conflicts: facts.conflicts };
}

function hasAllPods(world: World): boolean {
  return (
    podsOf(world, 'prophet').length >= 3 && podsOf(world, 'data').length >= world.spec.data.replicas
  );
}

function isHealthy(world: World): boolean {
  const database = databaseOf(world);
  return (
    hasAllPods(world) &&
    world.pods.every(isReady) &&
    database?.isBootstrapped === true &&
    database.shardsUnderReplicated + database.shardsWithoutLeader === 0 &&
    database.members.every(({ isUp }) => isUp) &&
    database.stores.every(({ state }) => state === 'Up')
  );
}

function isUpToDate(world: World): boolean {
  return (['prophet', 'data'] as const).every((component) => {
    const set = setOf(world, component);
    const isObserved = set?.status?.updateRevision !== undefined;
    return isObserved && !podsOf(world, component).some((pod) => isOutdated(pod, set));
  });
}

function check(world: World, conditions: readonly ClusterCondition[], hasServed: boolean): void {
  const find = (type: string): ClusterCondition =>
    must(
      conditions.find((one) => one.type === type),
      type,
    );
  const [ready, available] = [find('Ready'), find('Available')];
  const [progressing, degraded] = [find('Progressing'), find('Degraded')];
  const { isSuspended, isPaused } = world.spec;
  const database = databaseOf(world);
  const hasConflict = world.conflicts.length > 0;
  const has = (reason: string): boolean => conditions.some((one) => one.reason === reason);
  const implies = (premise: boolean, conclusion: boolean, rule: string): void =>
    assert.ok(!premise || conclusion, `${rule}: ${JSON.stringify(conditions, null, 1)}`);

  const isQuiet = progressing.status === 'False' && degraded.status === 'False';
  const isWanted = !isSuspended && !isPaused && !hasConflict;
  const isDone = isWanted && isHealthy(world) && isUpToDate(world);
  implies(ready.status === 'True', available.status === 'True' && isQuiet, 'Ready sums up');
  implies(ready.status === 'True', isDone, 'Ready is true');
  const isSettled = plan(world).apply.length === 0 && world.spec.data.replicas === 4;
  implies(isDone && isSettled, ready.status === 'True', 'A healthy cluster is Ready');
  implies(has('AllHealthy') || has('QuorumHealthy'), isHealthy(world), 'Healthy is true');
  implies(degraded.status === 'False', has('AllHealthy') || has('Suspended'), 'Not degraded');
  implies(degraded.status === 'True', !isHealthy(world) || !isSettled, 'Degraded is true');
  const isServing = database?.isBootstrapped === true && database.shardsWithoutLeader === 0;
  implies(available.status === 'True', isServing && world.pods.some(isReady), 'Available is true');
  implies(world.pods.length === 0, available.status === 'False', 'No pod, no service');
  implies(
    has('Bootstrapping'),
    !hasServed && available.status !== 'True',
    'Bootstrapping is first',
  );
  implies(has('ScalingOut'), database !== undefined, 'ScalingOut counts known stores');
  const isComplete = isSuspended ? world.pods.length === 0 : hasAllPods(world) && isUpToDate(world);
  implies(has('Reconciled'), isComplete && !hasConflict, 'Reconciled is true');
  implies(has('Suspended'), isSuspended && (!isPaused || world.pods.length === 0), 'Suspended');
  implies(isPaused, progressing.reason === 'Paused', 'A paused cluster makes no progress');
  implies(hasConflict, ready.reason === 'NameConflict' && ready.message === CONFLICT, 'Conflict');
  implies(
    true,
    conditions.every(({ message }) => message !== ''),
    'Each has a message',
  );
}

test('conditions contradict neither each other nor the observed state, in any sequence of states', async () => {
  const seen = new Set<string>();
  await fc.assert(
    fc.property(fc.array(FACTS, { minLength: 1, maxLength: 4 }), (history) => {
      let previous: World['cluster']['status'];
      let hasServed = false;
      for (const facts of history) {
        const world = worldFrom(facts, previous);
        previous = plan(world).status;
        const { conditions = [] } = previous;
        check(world, conditions, hasServed);
        hasServed ||= conditions.some((c) => c.type === 'Available' && c.status === 'True');
        for (const { reason } of conditions) seen.add(reason);
      }
    }),
    { seed: 20261226, numRuns: 400 },
  );
  for (const reason of ['AllHealthy', 'Bootstrapping', 'Reconciled', 'Suspended', 'ScalingOut']) {
    assert.ok(seen.has(reason), `No world led to ${reason}`);
  }
});

test('a cluster whose pods were all removed is degraded and unavailable, not bootstrapping', () => {
  const world: World = { ...applied(worldOf()), pods: [], owned: [], database: 'unreachable' };
  assert.deepEqual(
    plan(world).status.conditions?.map(({ type, status, reason }) => `${type}=${status} ${reason}`),
    [
      'Ready=False NoPodsReady',
      'Available=False NoPodsReady',
      'Progressing=True Applying',
      'Degraded=True PodNotCreated',
      'Protected=False TLSDisabled',
    ],
  );
});

test('a cluster that has served is not bootstrapping when Prophet lost its state', () => {
  const database = databaseWith({ isBootstrapped: false, stores: [] });
  assert.equal(
    conditionIn({ ...applied(worldOf()), database }, 'Ready').reason,
    'ProphetStateLost',
  );
});

test('an invalid resource claims no health, because nothing is observed until it is corrected', () => {
  const { conditions } = invalidSpecStatus(
    applied(worldOf()).cluster,
    'spec.version is missing',
    NOW,
  );
  assert.deepEqual(
    conditions?.map(({ status }) => status),
    ['False', 'Unknown', 'False', 'Unknown', 'True'],
  );
});
