import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_POLICY, type Policy } from './policy.ts';
import { applyChange } from './policy-change.ts';
import { SAMPLE_POLICY, sampleToken } from './testing/sample-policy.ts';

function merge(policy: Policy, added: Partial<Policy>, wallMs = 0): Policy {
  return applyChange(policy, { change: { type: 'merge', ...EMPTY_POLICY, ...added }, wallMs });
}

test('a merge copies a policy in one revision, and a second one changes nothing', () => {
  const merged = merge(EMPTY_POLICY, SAMPLE_POLICY);
  assert.deepEqual(merged, { ...SAMPLE_POLICY, revision: 1 });
  assert.equal(merge(merged, structuredClone(SAMPLE_POLICY)), merged);
});

test('a merge keeps the permissions, roles and tokens of the same names', () => {
  const token = sampleToken('own');
  const own = merge(EMPTY_POLICY, {
    roles: [{ name: 'ops', permissions: [{ type: 'admin' }] }],
    users: [{ name: 'app', roles: ['ops'] }],
    tokens: [token],
  });
  const { roles, users, tokens } = merge(own, SAMPLE_POLICY);
  assert.deepEqual(roles[0], {
    name: 'ops',
    permissions: [{ type: 'admin' }, { type: 'monitor' }],
  });
  assert.deepEqual(users[0], { name: 'app', roles: ['ops', 'shop'] });
  assert.deepEqual(new Set(tokens), new Set([token, ...SAMPLE_POLICY.tokens]));
});

test('a merge skips expired tokens', () => {
  const wallMs = Math.max(...SAMPLE_POLICY.tokens.map(({ expiresAt }) => expiresAt));
  assert.deepEqual(merge(EMPTY_POLICY, SAMPLE_POLICY, wallMs).tokens, []);
});

test('a merge rejects invalid items, dangling names and an oversized role', () => {
  const roleOf = (first: number) => ({
    name: 'wide',
    permissions: Array.from({ length: 200 }, (_, at) => {
      return { type: 'read', prefix: Uint8Array.of(first, at) } as const;
    }),
  });
  const cases: readonly [Partial<Policy>, string][] = [
    [{ roles: [{ name: '?', permissions: [] }] }, 'INVALID_ARGUMENT'],
    [{ users: [{ name: 'app', roles: ['missing'] }] }, 'NOT_FOUND'],
    [{ tokens: [sampleToken('one')] }, 'NOT_FOUND'],
    [{ roles: [roleOf(1), roleOf(2)] }, 'PRECONDITION_FAILED'],
  ];
  for (const [added, code] of cases) assert.throws(() => merge(EMPTY_POLICY, added), { code });
});
