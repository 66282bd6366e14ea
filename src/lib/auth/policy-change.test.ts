import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_POLICY, type Policy, tokenId } from './policy.ts';
import { applyChange } from './policy-change.ts';
import { fitsSizeLimit } from './policy-limits.ts';
import type { PolicyChange } from './policy-service.ts';
import {
  DAY_MS,
  fullPolicy,
  onPrefix,
  SAMPLE_POLICY,
  sampleToken,
} from './testing/sample-policy.ts';

function apply(policy: Policy, change: PolicyChange, wallMs = 0): Policy {
  return applyChange(policy, { change, wallMs });
}

function grant(name: string, ...prefixes: readonly string[]): PolicyChange {
  const permissions = prefixes.map((prefix) => onPrefix('read', prefix));
  return { type: 'grant-permissions', role: { name, permissions } };
}

function onKeyspaces(
  type: 'grant-permissions' | 'revoke-permissions',
  ...names: readonly string[]
): PolicyChange {
  const permissions = names.map((name) => ({ type: 'keyspace', name }) as const);
  return { type, role: { name: 'shop', permissions } };
}

function numbered(count: number): readonly string[] {
  return Array.from({ length: count }, (_, at) => `r${at}`);
}

test('deleting a role revokes it from its users, and deleting a user deletes its tokens', () => {
  const write = { type: 'write', prefix: Uint8Array.of(0xff, 0) };
  assert.deepEqual(SAMPLE_POLICY, {
    revision: 15,
    roles: [
      { name: 'ops', permissions: [{ type: 'monitor' }] },
      {
        name: 'shop',
        permissions: [onPrefix('read', ''), write, { type: 'keyspace', name: 'shop' }],
      },
    ],
    users: [
      { name: 'app', roles: ['shop'] },
      { name: 'system:serviceaccount:a:b', roles: ['ops'] },
    ],
    tokens: [sampleToken('one'), sampleToken('three')],
  });
});

test('a repeated grant keeps the revision, and a repeated item is stored once', () => {
  assert.equal(apply(SAMPLE_POLICY, grant('shop', '')), SAMPLE_POLICY);
  const user = { name: 'app', roles: ['shop', 'shop'] };
  assert.equal(apply(SAMPLE_POLICY, { type: 'grant-roles', user }), SAMPLE_POLICY);
  assert.deepEqual(apply(EMPTY_POLICY, grant('a', 'x', 'y', 'x')).roles, [
    { name: 'a', permissions: [onPrefix('read', 'x'), onPrefix('read', 'y')] },
  ]);
});

test('the permissions of different keyspaces are granted, merged and revoked separately', () => {
  const both = apply(EMPTY_POLICY, onKeyspaces('grant-permissions', 'a', 'b', 'a'));
  const one = apply(both, onKeyspaces('revoke-permissions', 'b'));
  assert.deepEqual(one.roles[0]?.permissions, [{ type: 'keyspace', name: 'a' }]);
  assert.deepEqual(apply(one, { type: 'merge', ...both }).roles, both.roles);
});

test('a change that names something missing is rejected entirely', () => {
  const permissions = [onPrefix('read', ''), onPrefix('write', '')];
  const cases: readonly (readonly [PolicyChange, RegExp])[] = [
    [{ type: 'revoke-permissions', role: { name: 'shop', permissions } }, /permission write ""/],
    [{ type: 'revoke-permissions', role: { name: 'shopp', permissions } }, /Role shopp does not/],
    [onKeyspaces('revoke-permissions', 'other'), /permission keyspace other/],
    [{ type: 'delete-role', name: 'Shop' }, /Role Shop does not exist: see `mkv role list`/],
    [{ type: 'grant-roles', user: { name: 'new', roles: ['ops', 'x'] } }, /Role x does not/],
    [{ type: 'revoke-roles', user: { name: 'app', roles: ['shop', 'ops'] } }, /the role ops/],
    [{ type: 'revoke-roles', user: { name: 'bob', roles: ['shop'] } }, /User bob does not/],
    [{ type: 'delete-user', name: 'bob' }, /User bob does not exist: see `mkv user list`/],
    [{ type: 'create-token', token: sampleToken('x', { user: 'bob' }) }, /User bob does not/],
    [{ type: 'delete-token', id: tokenId(sampleToken('two')) }, /Token \w{16} does not exist/],
  ];
  for (const [change, message] of cases) {
    assert.throws(() => apply(SAMPLE_POLICY, change), { code: 'NOT_FOUND', message });
  }
});

test('a malformed change is rejected with its cause', () => {
  const token = (changes: object): PolicyChange => {
    return { type: 'create-token', token: sampleToken('x', changes) };
  };
  const cases: readonly (readonly [PolicyChange, RegExp])[] = [
    [grant(''), /Role name must start/],
    [grant('a b'), /Role name must start/],
    [grant('a'.repeat(341)), /more than 340 characters/],
    [grant('a', 'x'.repeat(4097)), /Prefix has 4097 bytes/],
    [onKeyspaces('grant-permissions', ''), /A keyspace name must/],
    [onKeyspaces('grant-permissions', '*'), /A keyspace name must/],
    [grant('a', ...numbered(257)), /at most 256 permissions/],
    [{ type: 'grant-roles', user: { name: 'a', roles: numbered(65) } }, /at most 64 roles/],
    [{ type: 'grant-roles', user: { name: 'a', roles: ['ä'] } }, /Role name/],
    [{ type: 'delete-user', name: '../a' }, /User name/],
    [{ type: 'revoke-roles', user: { name: 'app', roles: [] } }, /nothing to revoke/],
    [{ type: 'revoke-permissions', role: { name: 'shop', permissions: [] } }, /nothing to revoke/],
    [{ type: 'delete-token', id: 'abc' }, /16 hexadecimal digits/],
    [token({ hash: 'abc' }), /not a SHA-256/],
    [token({ description: 'x'.repeat(257) }), /more than 256 characters/],
    [token({ description: '\u001b[2J' }), /control character/],
    [token({ expiresAt: 0 }), /cannot be valid/],
    [token({ expiresAt: 2 ** 53 - 1 }), /cannot be valid/],
  ];
  for (const [change, message] of cases) {
    assert.throws(() => apply(SAMPLE_POLICY, change), { code: 'INVALID_ARGUMENT', message });
  }
});

test('grants cannot exceed the limits of a role or user, or repeat a token id', () => {
  const rejection = { code: 'PRECONDITION_FAILED' };
  const large = apply(EMPTY_POLICY, grant('a', ...numbered(256)));
  assert.throws(() => apply(large, grant('a', 'x')), rejection);
  let policy = numbered(65).reduce((before, name) => apply(before, grant(name)), EMPTY_POLICY);
  policy = apply(policy, { type: 'grant-roles', user: { name: 'a', roles: numbered(64) } });
  const user = { name: 'a', roles: ['r64'] };
  assert.throws(() => apply(policy, { type: 'grant-roles', user }), rejection);
  const token = sampleToken('one', { user: 'system:serviceaccount:a:b' });
  assert.throws(() => apply(SAMPLE_POLICY, { type: 'create-token', token }), rejection);
});

test('a change removes the tokens that expired more than a week ago', () => {
  const token = sampleToken('short', { expiresAt: DAY_MS });
  const policy = apply(SAMPLE_POLICY, { type: 'create-token', token });
  assert.equal(apply(policy, grant('a'), 8 * DAY_MS - 1).tokens.length, 3);
  assert.deepEqual(apply(policy, grant('a'), 8 * DAY_MS).tokens, SAMPLE_POLICY.tokens);
});

test('a full policy rejects additions, but accepts revocations and drops expired tokens', () => {
  const full = fullPolicy({ expiresAt: DAY_MS });
  assert.ok(fitsSizeLimit(full));
  const addition = { type: 'create-token', token: sampleToken('more') } as const;
  assert.throws(() => apply(full, addition), { code: 'PRECONDITION_FAILED', message: /4 MiB/ });
  const removals: readonly PolicyChange[] = [
    { type: 'revoke-permissions', role: { name: 'ops', permissions: [{ type: 'monitor' }] } },
    { type: 'revoke-roles', user: { name: 'app', roles: ['shop'] } },
    { type: 'delete-token', id: tokenId(sampleToken('one')) },
    { type: 'delete-role', name: 'shop' },
    { type: 'delete-user', name: 'app' },
  ];
  for (const change of removals) assert.equal(apply(full, change).revision, full.revision + 1);
  assert.equal(apply(full, addition, DAY_MS).tokens.length, 3);
});
