// Applies the changes of etcd's Auth service, with etcd's errors in etcd's order (etcd: authStore).

import {
  AUTH_BYTES_MAX,
  isValidPermission,
} from '../../../../../lib/api/keyspace/keyspace-users.ts';
import { compareBytes, EMPTY, equalBytes, utf8 } from '../../../../../lib/kernel/bytes.ts';
import type { Permission, Role, User } from '../../../../../lib/wire/gen/etcd/auth_pb.ts';
import {
  KeyspaceAuth,
  type KeyspaceAuthChange,
  type KeyspaceAuthSettings,
} from '../../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import { etcdError } from '../../etcd-error.ts';
import { AUTH_NAME_BYTES_MAX } from '../../etcd-limits.ts';
import { AuthState, ROOT } from './auth-state.ts';

export type Change = KeyspaceAuthChange['change'];

/** The fields that a change replaces. Undefined if it changes nothing. */
type Update = Partial<KeyspaceAuth> | undefined;

const GROWING: readonly Change['case'][] = [
  'addUser',
  'setPassword',
  'grantRole',
  'addRole',
  'grantPermission',
];

/** The size limits apply only to growing changes, so a full keyspace can still revoke access. */
export function isGrowing({ change }: KeyspaceAuthChange): boolean {
  return GROWING.includes(change.case);
}

/** Throws EtcdError. */
export function changeAuth(auth: AuthState, command: KeyspaceAuthChange): AuthState {
  const update = updateOf(auth, command.change);
  if (update === undefined) return auth;
  const next = { ...auth.record, revision: auth.record.revision + 1, ...update };
  // A new key for each period of authentication, so that no earlier token becomes valid again.
  if (next.enabled !== auth.isEnabled) next.tokenKey = next.enabled ? command.tokenKey : EMPTY;
  const bytes = KeyspaceAuth.encode(next);
  if (isGrowing(command) && bytes.length > AUTH_BYTES_MAX) throw etcdError('authTooLarge');
  return new AuthState(bytes);
}

/** A keyspace keeps its own users and roles, so that a restore revives no revoked access. */
export function importAuth(auth: AuthState, imported: KeyspaceAuth): AuthState {
  if (auth.hasUsersOrRoles) return auth;
  const { clientAuthorities, policyRevision, owner } = auth.record;
  return new AuthState(
    KeyspaceAuth.encode({ ...imported, clientAuthorities, policyRevision, owner }),
  );
}

/** The same users and roles, with authentication enabled. */
export function enabledAuth(record: KeyspaceAuth): KeyspaceAuth {
  const auth = new AuthState(KeyspaceAuth.encode(record));
  return { ...record, ...configure(auth, { enabled: true, clientAuthorities: undefined }) };
}

export function withInherited(
  auth: AuthState,
  inherited: Pick<KeyspaceAuth, 'clientAuthorities' | 'owner'>,
): AuthState {
  return new AuthState(KeyspaceAuth.encode({ ...auth.record, ...inherited }));
}

/** Sorts the names by their UTF-8 bytes, as etcd does. */
export function sortedNames(names: Iterable<string>): string[] {
  return [...names]
    .map((name) => ({ name, bytes: utf8(name) }))
    .sort((a, b) => compareBytes(a.bytes, b.bytes))
    .map(({ name }) => name);
}

export function requireUser(auth: AuthState, name: string): User {
  const user = auth.users.get(name);
  if (user === undefined) throw etcdError('userNotFound');
  return user;
}

export function requireRole(auth: AuthState, name: string): Role {
  const role = auth.roles.get(name);
  if (role === undefined) throw etcdError('roleNotFound');
  return role;
}

function updateOf(auth: AuthState, change: Change): Update {
  switch (change.case) {
    case 'enable':
      if (auth.isEnabled) return undefined;
      if (!auth.users.has(ROOT)) throw etcdError('rootUserMissing');
      if (!auth.hasRole(ROOT, ROOT)) throw etcdError('rootRoleMissing');
      return { enabled: true, revision: auth.record.revision };
    case 'disable':
      return auth.isEnabled ? { enabled: false } : undefined;
    case 'configure':
      return changeOwner(auth, change.value) ?? configure(auth, change.value);
    default:
      return updateOfUser(auth, change);
  }
}

function updateOfUser(auth: AuthState, change: Change): Update {
  const { case: type, value } = change;
  switch (type) {
    case 'addUser':
      if (value.name === '') throw etcdError('userEmpty');
      if (auth.users.has(value.name)) throw etcdError('userExists');
      return withUser(auth, { ...value, name: checkName(value.name), roles: [] });
    case 'deleteUser':
      protectRoot(auth, value);
      return { users: without(auth.record.users, requireUser(auth, value)) };
    case 'setPassword': {
      const user = requireUser(auth, value.name);
      const password = user.options?.noPassword === true ? EMPTY : value.password;
      return withUser(auth, { ...user, password });
    }
    case 'grantRole': {
      const user = requireUser(auth, value.user);
      if (value.role !== ROOT) requireRole(auth, value.role);
      return user.roles.includes(value.role)
        ? undefined
        : withUser(auth, granted(user, value.role));
    }
    case 'revokeRole': {
      if (value.role === ROOT) protectRoot(auth, value.name);
      const user = requireUser(auth, value.name);
      if (!user.roles.includes(value.role)) throw etcdError('roleNotGranted');
      return withUser(auth, { ...user, roles: without(user.roles, value.role) });
    }
    default:
      return updateOfRole(auth, change);
  }
}

function updateOfRole(auth: AuthState, { case: type, value }: Change): Update {
  switch (type) {
    case 'addRole':
      if (value === '') throw etcdError('roleEmpty');
      if (auth.roles.has(value)) throw etcdError('roleExists');
      return withRole(auth, { name: checkName(value), keyPermission: [] });
    case 'deleteRole': {
      protectRoot(auth, value);
      const roles = without(auth.record.roles, requireRole(auth, value));
      const users = auth.record.users.map((one) => ({ ...one, roles: without(one.roles, value) }));
      return { roles, users };
    }
    case 'grantPermission': {
      const { name, perm } = value;
      if (perm === undefined) throw etcdError('permissionNotGiven');
      if (!isValidPermission(perm)) throw etcdError('invalidAuthManagement');
      const { keyPermission: old } = requireRole(auth, name);
      const isNew = !old.some((one) => hasRange(one, perm));
      const all = isNew ? [...old, perm] : old.map((one) => (hasRange(one, perm) ? perm : one));
      return withRole(auth, {
        name,
        keyPermission: all.sort((a, b) => compareBytes(a.key, b.key)),
      });
    }
    case 'revokePermission': {
      const { name, keyPermission: old } = requireRole(auth, value.role);
      const keyPermission = old.filter((one) => !hasRange(one, value));
      if (keyPermission.length === old.length) throw etcdError('permissionNotGranted');
      return withRole(auth, { name, keyPermission });
    }
    default:
      throw etcdError('badCommand');
  }
}

/** Enabling adds `root` if it is missing, because an etcd restored from a snapshot needs it. */
function configure(
  auth: AuthState,
  settings: Pick<KeyspaceAuthSettings, 'enabled' | 'clientAuthorities'>,
): Update {
  const { record } = auth;
  const { enabled = record.enabled, clientAuthorities = record.clientAuthorities } = settings;
  if (enabled === record.enabled && clientAuthorities === record.clientAuthorities)
    return undefined;
  if (!enabled || auth.hasRole(ROOT, ROOT)) return { enabled, clientAuthorities };
  const created = { name: ROOT, password: EMPTY, roles: [], options: { noPassword: false } };
  const root = granted(auth.users.get(ROOT) ?? created, ROOT);
  return { enabled, clientAuthorities, ...withUser(auth, root) };
}

/** The node sends these settings without the others. */
function changeOwner(
  { record }: AuthState,
  { owner, revokesLogins }: KeyspaceAuthSettings,
): Update {
  if (owner === undefined && !revokesLogins) return undefined;
  const update = { owner: owner?.uid === '' ? undefined : (owner ?? record.owner) };
  if (!revokesLogins) return update;
  const users = record.users.map((user) => ({ ...user, password: EMPTY }));
  return { ...update, users, enabled: false, clientAuthorities: '' };
}

function protectRoot(auth: AuthState, name: string): void {
  if (auth.isEnabled && name === ROOT) throw etcdError('invalidAuthManagement');
}

function checkName(name: string): string {
  if (utf8(name).length > AUTH_NAME_BYTES_MAX) throw etcdError('requestTooLarge');
  return name;
}

function granted(user: User, role: string): User {
  return { ...user, roles: sortedNames([...user.roles, role]) };
}

function withUser({ users }: AuthState, user: User): Update {
  return { users: [...new Map(users).set(user.name, user).values()] };
}

function withRole({ roles }: AuthState, role: Role): Update {
  return { roles: [...new Map(roles).set(role.name, role).values()] };
}

function without<Item>(items: readonly Item[], unwanted: Item): Item[] {
  return items.filter((item) => item !== unwanted);
}

function hasRange(one: Permission, other: Pick<Permission, 'key' | 'rangeEnd'>): boolean {
  return equalBytes(one.key, other.key) && equalBytes(one.rangeEnd, other.rangeEnd);
}
