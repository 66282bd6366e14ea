import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { World } from '../model/world.ts';
import { desiredOf } from '../plan/object-changes.ts';
import { worldOf } from '../testing/test-world.ts';

function policiesIn(world: World): readonly string[] {
  return desiredOf(world)
    .shared.filter(({ kind }) => kind === 'PodDisruptionBudget')
    .map((budget) => Object(budget).spec.unhealthyPodEvictionPolicy);
}

test('an unready pod, which may still vote, is evicted only while the budget is met', () => {
  assert.deepEqual(policiesIn(worldOf()), ['IfHealthyBudget', 'IfHealthyBudget']);
});

test('a single pod can be evicted even while it is unready', () => {
  const world = worldOf({ spec: { data: { replicas: 1, storage: { size: '1Gi' } } } });
  const isKept = ({ metadata }: { metadata: { name: string } }) =>
    !/data-[123]/.test(metadata.name);
  const pods = world.pods.filter(isKept);
  const single = { ...world, owned: [], pods, claims: world.claims.filter(isKept) };
  assert.deepEqual(policiesIn(single), ['IfHealthyBudget', 'AlwaysAllow']);
});
