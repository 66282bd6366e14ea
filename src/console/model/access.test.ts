import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ListedPermission } from '../../lib/api/admin/auth.ts';
import { type Access, accessOf, covers, coversKeyspace } from './access.ts';
import { utf8 } from './bytes.ts';
import { formatKey } from './key-notation.ts';

function accessWith(...permissions: readonly ListedPermission[]): Access {
  return accessOf({
    authEnabled: true,
    user: 'alice',
    method: 'token',
    roles: ['app'],
    permissions,
  });
}

test('accessOf() sorts the prefixes, and omits those that another one covers', () => {
  const { readable, writable } = accessWith(
    ...['shop/cart/', 'shop/', 'é', 'shop/'].map((prefix) => ({ type: 'read', prefix }) as const),
    { type: 'read', prefix: '/w==', encoding: 'base64' },
    { type: 'write', prefix: 'log/' },
  );
  assert.deepEqual(readable.map(formatKey), ['shop/', 'é', '\\xFF']);
  assert.deepEqual(writable.map(formatKey), ['log/']);
});

test('accessOf() lets admin imply monitor, but no access to keys', () => {
  const { canMonitor, canAdminister, readable, writable } = accessWith({ type: 'admin' });
  assert.deepEqual([canMonitor, canAdminister, readable, writable], [true, true, [], []]);
});

test('accessOf() counts a keyspace as a permission that gives no access to keys', () => {
  const { hasPermissions, canMonitor, readable, writable } = accessWith({ type: 'keyspace' });
  assert.deepEqual([hasPermissions, canMonitor, readable, writable], [true, false, [], []]);
  assert.equal(accessWith().hasPermissions, false);
});

test('coversKeyspace() needs the permission or a superuser, and admin is not enough', () => {
  const admin = { type: 'admin' } as const;
  const user = accessWith(admin, { type: 'keyspace', name: 'shop' });
  const identity = { authEnabled: true, user: 'admin', method: 'certificate' } as const;
  const superuser = accessOf({ ...identity, roles: [], permissions: [admin] });
  const covered = (access: Access) =>
    ['shop', 'other'].filter((one) => coversKeyspace(access, one));
  assert.deepEqual([covered(user), covered(superuser)], [['shop'], ['shop', 'other']]);
});

test('covers() accepts only keys that start with a complete prefix', () => {
  const keys = ['shop/', 'shop/a', 'shop', 'shop0', ''];
  const covered = keys.filter((key) => covers([utf8('shop/')], utf8(key)));
  assert.deepEqual(covered, ['shop/', 'shop/a']);
});
