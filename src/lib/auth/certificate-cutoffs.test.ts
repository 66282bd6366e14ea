import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OPERATOR_USER_PREFIX } from '../api/admin/auth.ts';
import { cutoffsFor, FORMER_USERS_MAX } from './certificate-cutoffs.ts';
import { EMPTY_POLICY, type Policy } from './policy.ts';
import { applyChange } from './policy-change.ts';
import { PolicyIndex } from './policy-index.ts';

function add(policy: Policy, name: string): Policy {
  const change = { type: 'grant-roles', user: { name, roles: [] } } as const;
  return applyChange(policy, { change, wallMs: 0 });
}

function addAndDelete(policy: Policy, name: string, wallMs: number): Policy {
  return applyChange(add(policy, name), { change: { type: 'delete-user', name }, wallMs });
}

function merge(policy: Policy, added: Partial<Policy>, wallMs: number): Policy {
  return applyChange(policy, { change: { type: 'merge', ...EMPTY_POLICY, ...added }, wallMs });
}

function cutoffsIn(policy: Policy, ...names: readonly string[]): readonly number[] {
  return names.map((name) => new PolicyIndex(policy).cutoffOf(name));
}

test("a delete sets a cutoff that never decreases, except for the operator's users", () => {
  const managed = `${OPERATOR_USER_PREFIX}shop:uid`;
  const policy = addAndDelete(addAndDelete(EMPTY_POLICY, 'shop', 5), managed, 6);
  assert.deepEqual(cutoffsIn(policy, 'shop', 'other', managed), [5, 0, 0]);
  assert.deepEqual(cutoffsIn(addAndDelete(policy, 'shop', 3), 'shop'), [5]);
  const restored = merge(EMPTY_POLICY, policy, 9);
  assert.deepEqual(restored.cutoffs, policy.cutoffs);
  assert.equal(merge(restored, policy, 10), restored);
});

test('too many former users share a cutoff, which spares the existing users', () => {
  const names = Array.from({ length: FORMER_USERS_MAX }, (_, at) => `u${at}`);
  const first = addAndDelete(add(EMPTY_POLICY, 'kept'), 'first', 5);
  const policy = merge(first, { cutoffs: cutoffsFor(names) }, 7);
  assert.equal(policy.cutoffs?.length, FORMER_USERS_MAX / 2 + 2);
  const managed = `${OPERATOR_USER_PREFIX}shop:uid`;
  for (const one of [policy, merge(EMPTY_POLICY, policy, 9)])
    assert.deepEqual(cutoffsIn(one, 'kept', 'first', 'u0', 'new', managed), [0, 7, 7, 7, 0]);
});
