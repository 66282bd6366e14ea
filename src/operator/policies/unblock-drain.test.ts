// The drain of worker-3 has evicted demo-data-3, and demo-data-0 still runs there.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatTime } from '../../lib/kernel/clock.ts';
import type { StoreState } from '../cluster/custom-resource.ts';
import type { DatabaseView } from '../database/database-view.ts';
import type { World } from '../model/world.ts';
import { overlay } from '../objects/pod-template.ts';
import { pruneNode } from '../observe/cluster-objects.ts';
import { plan } from '../plan/plan.ts';
import {
  ALL_NODES,
  actionsIn,
  databaseWith,
  MINUTE,
  NOW,
  storeFacts,
  volumeOf,
  type WorldFacts,
  withNodes,
  worldOf,
} from '../testing/test-world.ts';

function databaseOf(state: StoreState, more: Partial<DatabaseView> = {}): DatabaseView {
  const stores = [0, 1, 2, 3].map((n) =>
    storeFacts(n + 1, `demo-data-${n}`, n === 3 ? { state } : {}),
  );
  return databaseWith({ stores, ...more });
}

const EVICTION = 'EvictionByEvictionAPI';

/** demo-data-3 is terminating. Kubernetes gives a reason unless the pod was simply deleted. */
function stopping(reason?: string): World {
  const world = worldOf({ pods: { 'demo-data-3': { deletedAt: formatTime(NOW) } } });
  const conditions = reason ? [{ type: 'DisruptionTarget', status: 'True', reason } as const] : [];
  const pods = world.pods.map((pod) =>
    pod.metadata.deletionTimestamp ? { ...pod, status: { conditions } } : pod,
  );
  return { ...world, pods };
}

/** The PVCs after a reconcile has patched their annotations. */
function recorded(world: World): World['claims'] {
  const { retention } = plan(world);
  return world.claims.map((claim) => {
    let { annotations = {} } = claim.metadata;
    for (const action of retention) {
      if (action.type === 'annotate-claim' && action.claim === claim)
        annotations = Object(overlay(annotations, action.annotations));
    }
    return { ...claim, metadata: { ...claim.metadata, annotations } };
  });
}

function draining(facts: WorldFacts = {}, cordoned = ['worker-3']): World {
  const pods = {
    'demo-data-0': { node: 'worker-3' },
    'demo-data-3': { unscheduled: '1 node(s) were unschedulable', since: formatTime(NOW - MINUTE) },
    ...facts.pods,
  };
  const stated = withNodes(worldOf({ database: databaseOf('Down'), ...facts, pods }), ALL_NODES);
  const world = { ...stated, claims: recorded({ ...stated, pods: stopping(EVICTION).pods }) };
  const nodes = new Map(world.nodes);
  for (const [name, node] of nodes)
    nodes.set(name, pruneNode({ ...node, spec: { unschedulable: cordoned.includes(name) } }));
  return { ...world, nodes };
}

test('the next pod of a drained Node is deleted once the shards are re-replicated', () => {
  assert.deepEqual(actionsIn(draining()), ['restart-pod demo-data-0']);
});

test('an administrator can skip the wait by draining the evicted store', () => {
  const world = draining({ database: databaseOf('Removed') });
  assert.deepEqual(actionsIn(world), ['restart-pod demo-data-0']);
});

test('the pods of a drained Node are deleted one at a time', () => {
  const world = draining({ pods: { 'demo-data-1': { node: 'worker-3' } } });
  assert.deepEqual(actionsIn(world), ['restart-pod demo-data-0']);
});

test('the eviction stays on record while the pod waits', () => {
  assert.deepEqual(recorded(draining()), draining().claims);
});

const VOLUME = 'pv-demo-data-3';
const KEPT: Readonly<Record<string, World>> = {
  'the Node is not cordoned': draining({}, []),
  'the waiting pod was deleted, as by a rollout': { ...draining(), claims: recorded(stopping()) },
  'the waiting pod was preempted': {
    ...draining(),
    claims: recorded(stopping('PreemptionByScheduler')),
  },
  'the waiting pod has run since its eviction': {
    ...draining(),
    claims: recorded({ ...worldOf(), claims: draining().claims }),
  },
  'no pod was evicted': draining({ pods: { 'demo-data-3': {} }, database: databaseOf('Up') }),
  'the evicted pod waits for another Node': draining({ pods: { 'demo-data-0': {} } }, ALL_NODES),
  'the evicted pod has a network volume': {
    ...draining(),
    volumes: new Map([[VOLUME, volumeOf(VOLUME)]]),
  },
  'Prophet has not noticed the eviction': draining({ database: databaseOf('Up') }),
  'Prophet does not respond': draining({ database: 'unreachable' }),
  'a shard lacks a replica': draining({
    database: databaseOf('Down', { shardsUnderReplicated: 1 }),
  }),
  'a shard has no leader': draining({ database: databaseOf('Down', { shardsWithoutLeader: 1 }) }),
  'a pod on another Node is not ready': draining({ pods: { 'demo-data-1': { isReady: false } } }),
  'a pod is missing': {
    ...draining(),
    pods: draining().pods.filter(({ metadata }) => metadata.name !== 'demo-data-1'),
  },
  'it was scheduled despite the cordon': draining({
    pods: { 'demo-data-0': { node: 'worker-3', createdAt: formatTime(NOW) } },
  }),
  'its PVC is being deleted': draining({
    claims: (claims) =>
      claims.map((claim) =>
        claim.metadata.name === 'data-demo-data-0'
          ? { ...claim, metadata: { ...claim.metadata, deletionTimestamp: formatTime(NOW) } }
          : claim,
      ),
  }),
  'the cluster is paused': draining({ spec: { paused: true } }),
};

for (const [when, world] of Object.entries(KEPT)) {
  test(`the next pod stays if ${when}`, () => assert.deepEqual(actionsIn(world), []));
}
