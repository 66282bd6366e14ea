import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Restore } from '../../lib/api/admin/activity.ts';
import { conditionOf, type World } from '../model/world.ts';
import { applied, worldOf } from '../testing/test-world.ts';
import { plan } from './plan.ts';

const AWAITING = applied({ ...worldOf({ spec: { awaitRestore: true } }), owned: [] });
const PLAIN = worldOf();
const stateOf = (state: Restore['state'], awaited = true): Restore => ({ state, awaited });

const CASES: readonly (readonly [world: World, available: string])[] = [
  [{ ...AWAITING, restore: stateOf('empty') }, 'False AwaitingRestore'],
  [{ ...AWAITING, restore: stateOf('finishing') }, 'False Restoring'],
  [{ ...AWAITING, restore: stateOf('restored') }, 'True QuorumHealthy'],
  [{ ...AWAITING, restore: undefined }, 'Unknown RestoreStateUnknown'],
  [{ ...PLAIN, restore: stateOf('empty', false) }, 'True QuorumHealthy'],
  [{ ...PLAIN, restore: stateOf('restoring', false) }, 'False Restoring'],
  [
    { ...applied({ ...PLAIN, restore: stateOf('restoring', false) }), restore: undefined },
    'Unknown RestoreStateUnknown',
  ],
];

for (const [world, available] of CASES) {
  const { restore, spec } = world;
  test(`Available is ${available} in state ${restore?.state}, awaitRestore ${spec.awaitsRestore}`, () => {
    const { status, reason } = conditionOf(plan(world), 'Available') ?? {};
    assert.equal(`${status} ${reason}`, available);
  });
}

test('removing awaitRestore changes the pod template only if the nodes still reject clients', () => {
  const kindsApplied = (restore: World['restore']): readonly string[] =>
    plan({ ...AWAITING, spec: PLAIN.spec, restore }).apply.map(({ kind }) => kind);
  assert.deepEqual(kindsApplied(stateOf('restored')), ['ConfigMap']);
  assert.deepEqual(kindsApplied(undefined), ['ConfigMap']);
  assert.deepEqual(kindsApplied(stateOf('empty')), ['ConfigMap', 'StatefulSet']);
});

test('Restored follows the state of the restore, and stays while the nodes do not report it', () => {
  const restoredIn = (world: World): unknown => conditionOf(plan(world), 'Restored')?.status;
  const states = ['empty', 'restoring', 'finishing', 'restored', 'in-use'] as const;
  assert.deepEqual(
    states.map((state) => restoredIn({ ...PLAIN, restore: stateOf(state) })),
    ['False', 'False', 'False', 'True', undefined],
  );
  const restored = applied({ ...PLAIN, restore: stateOf('restored') });
  assert.equal(restoredIn({ ...restored, restore: undefined }), 'True');
});
