import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyspaceKey } from '../api/keyspace/keyspace-name.ts';
import { EMPTY } from '../kernel/bytes.ts';
import { SystemClock } from '../kernel/clock.ts';
import { type Fields, NOOP_OBSERVER } from '../kernel/observer.ts';
import { AccessControl } from './access-control.ts';
import type { Proof } from './caller.ts';
import { authorizeKeyspace } from './keyspace-access.ts';
import type { Permission, Policy } from './policy.ts';
import { onPrefix } from './testing/sample-policy.ts';

const SHOP = { type: 'keyspace', name: 'shop' } as const;
const DENIED = { code: 'PERMISSION_DENIED' };
const APP: Proof = {
  type: 'proof',
  method: 'certificate',
  user: 'app',
  expiresAt: Number.MAX_SAFE_INTEGER,
  isTrusted: () => true,
};

function policyWith(...permissions: readonly Permission[]): Policy {
  const roles = [{ name: 'app', permissions }];
  return { revision: 1, roles, users: [{ name: 'app', roles: ['app'] }], tokens: [] };
}

/** Without a policy, authentication is off. */
function connect(policy: Policy | undefined, proof: Proof | undefined) {
  const lines: Fields[] = [];
  const record = (fields: Fields): unknown => lines.push(fields);
  const source = { policy, problem: undefined };
  const access = new AccessControl({
    clock: new SystemClock(),
    observer: NOOP_OBSERVER,
    auditLog: { ...NOOP_OBSERVER.log, info: record, warn: record },
    policy: policy && source,
    verifiers: { certificate: () => proof },
  });
  return { credential: access.connect({}).credentialOf(undefined), source, lines };
}

test('a keyspace permission reaches exactly its keyspace, until it is revoked', () => {
  const other = { ...SHOP, name: 'other' };
  const { credential, source } = connect(policyWith(SHOP, other), APP);
  for (const name of ['shop', 'other']) authorizeKeyspace(credential, name);
  for (const name of ['sho', 'shop-1', 'default']) {
    assert.throws(() => authorizeKeyspace(credential, name), DENIED);
  }
  source.policy = policyWith(other);
  assert.throws(() => authorizeKeyspace(credential, 'shop'), DENIED);
});

test('a keyspace permission reaches no native key and no route', () => {
  const { credential } = connect(policyWith(SHOP), APP);
  for (const requirement of ['read', 'write', 'read-or-write', 'monitor', 'admin'] as const) {
    assert.equal(credential.allows(requirement), false, requirement);
  }
  const grants = credential.authenticate('get')?.grants;
  assert.equal(grants?.coversKey('read', keyspaceKey('shop')), false);
  assert.deepEqual(grants.clip({ start: EMPTY, end: EMPTY }), []);
  assert.equal(credential.hasPermissions, true);
});

test('no other permission reaches a keyspace, and the denial is audited and has a remedy', () => {
  const all = policyWith(onPrefix('read', ''), onPrefix('write', ''), { type: 'admin' });
  const { credential, lines } = connect(all, APP);
  const message = /`mkv user add app --keyspace shop`/;
  assert.throws(() => authorizeKeyspace(credential, 'shop'), { ...DENIED, message });
  const audited = lines.map(({ user, action, result }) => [user, action, result]);
  assert.deepEqual(audited, [['app', 'etcd', 'PERMISSION_DENIED']]);
});

test('only a superuser, or anyone without --auth, reaches a keyspace without a role', () => {
  const use = (policy: Policy | undefined, proof: Proof | undefined) => () =>
    authorizeKeyspace(connect(policy, proof).credential, 'shop');
  assert.doesNotThrow(use(undefined, undefined));
  assert.doesNotThrow(use(policyWith(), { ...APP, builtIn: 'superuser' }));
  assert.throws(use(policyWith(SHOP), { ...APP, builtIn: 'monitor' }), DENIED);
  assert.throws(use(policyWith(SHOP), undefined), { code: 'UNAUTHENTICATED' });
});
