import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatTime } from '../../lib/kernel/clock.ts';
import type { DatabaseView, StoreView } from '../database/database-view.ts';
import type { ObjectMeta } from '../kube/objects.ts';
import type { World } from '../model/world.ts';
import { plan } from '../plan/plan.ts';
import { applied, databaseWith, MINUTE, NOW, storeFacts, worldOf } from '../testing/test-world.ts';

const POD = 'demo-data-3';
const CLAIM = 'data-demo-data-3';

function databaseWhere(store: Partial<StoreView>, more: Partial<DatabaseView> = {}): DatabaseView {
  const others = databaseWith().stores.slice(0, 3);
  const last = storeFacts(4, POD, { state: 'Removed', ...store });
  return databaseWith({ stores: [...others, last], ...more });
}

/** The fourth store was removed, the StatefulSet has three replicas, and the pod is gone. */
function scaledIn(): World {
  const spec = { data: { replicas: 3, storage: { size: '1Gi' } } };
  const world = applied(worldOf({ spec, database: databaseWhere({}) }));
  return { ...world, pods: world.pods.filter(({ metadata }) => metadata.name !== POD) };
}

function withSpec(change: Partial<World['spec']>): World {
  const world = scaledIn();
  return { ...world, spec: { ...world.spec, ...change } };
}

function withClaim(change: Partial<ObjectMeta>): World {
  const world = scaledIn();
  const claims = world.claims.map((claim) =>
    claim.metadata.name === CLAIM
      ? { ...claim, metadata: { ...claim.metadata, ...change } }
      : claim,
  );
  return { ...world, claims };
}

function deletedClaims(world: World): readonly string[] {
  return plan(world).actions.flatMap((action) =>
    action.type === 'delete-claim' ? [action.claim.metadata.name] : [],
  );
}

test('the PVC of a drained store is deleted after its pod', () => {
  assert.deepEqual(deletedClaims(scaledIn()), [CLAIM]);
  const older = withClaim({ creationTimestamp: formatTime(NOW - MINUTE) });
  assert.deepEqual(deletedClaims(older), [CLAIM]);
});

test('a PVC is kept unless every condition for its deletion holds', () => {
  const world = scaledIn();
  const seeing = (database: World['database']): World => ({ ...world, database });
  const { stores } = databaseWhere({});
  const controller = { apiVersion: 'v1', kind: 'Backup', name: 'b', uid: 'b', controller: true };
  const cases: Readonly<Record<string, World>> = {
    'whenScaled is Retain': withSpec({
      retainsScaledClaims: true,
    }),
    'the cluster is paused': withSpec({ isPaused: true }),
    'the cluster is suspended': withSpec({ isSuspended: true }),
    'the cluster is scaled out again': withSpec({ data: { ...world.spec.data, replicas: 4 } }),
    'there is a name conflict': { ...world, conflicts: ['Service demo already exists'] },
    'the pod exists': { ...world, pods: worldOf().pods },
    'the StatefulSet still has four replicas': { ...world, owned: worldOf().owned },
    'the StatefulSet is missing': { ...world, owned: [] },
    'Prophet does not respond': seeing('leaderless'),
    'Prophet is not bootstrapped': seeing(databaseWhere({}, { isBootstrapped: false })),
    'Prophet does not know the store': seeing(databaseWith({ stores: stores.slice(0, 3) })),
    'another cluster responds': seeing(databaseWhere({}, { clusterId: 'other' })),
    'the store is draining': seeing(databaseWhere({ state: 'Draining' })),
    'the store is down': seeing(databaseWhere({ state: 'Down' })),
    'a recovery gave the store up': seeing(databaseWhere({ address: '' })),
    'a newer store has the name': seeing(
      databaseWith({ stores: [...stores, storeFacts(5, POD, { state: 'Down' })] }),
    ),
    'the PVC is newer than the removal': withClaim({ creationTimestamp: formatTime(NOW + MINUTE) }),
    'the PVC has a controller': withClaim({ ownerReferences: [controller] }),
  };
  for (const [why, kept] of Object.entries(cases)) assert.deepEqual(deletedClaims(kept), [], why);
});
