// Validates policy changes and bounds the policy, which every node holds in memory. Prophet's state
// machine runs these checks, so changing a limit requires a new cluster version (ADR 0040).

import { checkKeyspaceName } from '../api/keyspace/keyspace-name.ts';
import { unreachable } from '../kernel/assert.ts';
import { invalid, MatrixError } from '../kernel/errors.ts';
import { CUTOFF_ID } from './certificate-cutoffs.ts';
import {
  type Cutoff,
  nameProblem,
  type Policy,
  type Role,
  type TokenRecord,
  type User,
} from './policy.ts';
import type { PolicyChange } from './policy-service.ts';

const MIB = 2 ** 20;

export const POLICY_LIMITS = {
  bytesMax: 4 * MIB,
  /** A longer prefix matches no key. */
  prefixBytesMax: 4096,
  permissionsPerRoleMax: 256,
  rolesPerUserMax: 64,
  descriptionLengthMax: 256,
} as const;

/** Counted for each role, user and token. It covers fields of fixed size, and a user's cutoff. */
const RECORD_BYTES = 96;
/** Counted for each permission of a role and each role of a user. */
const ITEM_BYTES = 16;
/** The end of the year 9999. Later times have no RFC 3339 form. */
const WALL_MS_MAX = 253_402_300_799_999;

/** Throws INVALID_ARGUMENT if the change is malformed, whatever the policy contains. */
export function checkChange(change: PolicyChange): void {
  switch (change.type) {
    case 'grant-permissions':
    case 'revoke-permissions':
      checkRole(change.role);
      if (change.type === 'revoke-permissions') checkNotEmpty(change.role.permissions);
      return;
    case 'grant-roles':
    case 'revoke-roles':
      checkUser(change.user);
      if (change.type === 'revoke-roles') checkNotEmpty(change.user.roles);
      return;
    case 'delete-role':
    case 'delete-user':
      checkName(change.type === 'delete-role' ? 'Role' : 'User', change.name);
      return;
    case 'create-token':
      checkToken(change.token);
      return;
    case 'delete-token':
      // The message omits the value, because it may be the secret.
      if (/^[0-9a-f]{16}$/.test(change.id)) return;
      throw invalid('Token id must be 16 hexadecimal digits, as shown in the list of tokens');
    case 'merge':
      if (!fitsSizeLimit(change)) throw policyIsFull();
      change.roles.forEach(checkRole);
      change.users.forEach(checkUser);
      change.tokens.forEach(checkToken);
      change.cutoffs?.forEach(checkCutoff);
      return;
    default:
      unreachable(change);
  }
}

/** Throws INVALID_ARGUMENT. */
export function checkName(kind: 'Role' | 'User', name: string): void {
  const problem = nameProblem(name);
  if (problem !== undefined) throw invalid(`${kind} name ${problem}`);
}

/** Throws PRECONDITION_FAILED if a grant would make the role or user too large. */
export function checkCounts(item: Role | User): void {
  const { permissionsPerRoleMax, rolesPerUserMax } = POLICY_LIMITS;
  if ('permissions' in item && item.permissions.length > permissionsPerRoleMax) {
    throw atLimit(`Role ${item.name} cannot have more than ${permissionsPerRoleMax} permissions`);
  }
  if ('roles' in item && item.roles.length > rolesPerUserMax) {
    throw atLimit(`User ${item.name} cannot have more than ${rolesPerUserMax} roles`);
  }
}

export function fitsSizeLimit({ roles, users, tokens }: Omit<Policy, 'revision'>): boolean {
  let bytes = RECORD_BYTES * (roles.length + users.length + tokens.length);
  for (const { name, permissions } of roles) {
    bytes += name.length + ITEM_BYTES * permissions.length;
    for (const permission of permissions) {
      if ('prefix' in permission) bytes += permission.prefix.length;
      if (permission.type === 'keyspace') bytes += permission.name.length;
    }
  }
  for (const user of users) {
    bytes += user.name.length;
    for (const role of user.roles) bytes += ITEM_BYTES + role.length;
  }
  for (const { user, description } of tokens) bytes += user.length + Buffer.byteLength(description);
  return bytes <= POLICY_LIMITS.bytesMax;
}

export function policyIsFull(): MatrixError {
  return atLimit(
    `The access policy would exceed ${POLICY_LIMITS.bytesMax / MIB} MiB: delete unused tokens, users or roles`,
  );
}

function checkRole({ name, permissions }: Role): void {
  const { permissionsPerRoleMax, prefixBytesMax } = POLICY_LIMITS;
  checkName('Role', name);
  if (permissions.length > permissionsPerRoleMax) {
    throw invalid(`A request can name at most ${permissionsPerRoleMax} permissions`);
  }
  for (const permission of permissions) {
    if (permission.type === 'keyspace') checkKeyspaceName(permission.name);
    const length = 'prefix' in permission ? permission.prefix.length : 0;
    if (length <= prefixBytesMax) continue;
    throw invalid(`Prefix has ${length} bytes, but a key has at most ${prefixBytesMax}`);
  }
}

function checkUser({ name, roles }: User): void {
  const { rolesPerUserMax } = POLICY_LIMITS;
  checkName('User', name);
  if (roles.length > rolesPerUserMax) {
    throw invalid(`A request can name at most ${rolesPerUserMax} roles`);
  }
  for (const role of roles) checkName('Role', role);
}

function checkToken({ hash, user, description, createdAt, expiresAt }: TokenRecord): void {
  const { descriptionLengthMax } = POLICY_LIMITS;
  checkName('User', user);
  if (!/^[0-9a-f]{64}$/.test(hash)) throw invalid('Token hash is not a SHA-256');
  if (description.length > descriptionLengthMax) {
    throw invalid(`Description has more than ${descriptionLengthMax} characters`);
  }
  // Descriptions are printed in terminals.
  if (/\p{Cc}/u.test(description)) throw invalid('Description contains a control character');
  if (expiresAt <= createdAt || expiresAt > WALL_MS_MAX) {
    throw invalid(`Token cannot be valid from ${createdAt} until ${expiresAt}`);
  }
}

function checkCutoff({ id, at }: Cutoff): void {
  if (!CUTOFF_ID.test(id) || !Number.isSafeInteger(at) || at < 0)
    throw invalid('A cutoff of certificates is malformed');
}

function checkNotEmpty(revoked: readonly unknown[]): void {
  if (revoked.length === 0) throw invalid('The request names nothing to revoke');
}

function atLimit(text: string): MatrixError {
  return new MatrixError('PRECONDITION_FAILED', text);
}
