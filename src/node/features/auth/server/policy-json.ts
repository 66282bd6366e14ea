// The JSON form of permissions and tokens, and the request bodies that change the policy.

import type { ListedPermission, ListedToken } from '../../../../lib/api/admin/auth.ts';
import { type Permission, type TokenRecord, tokenId } from '../../../../lib/auth/policy.ts';
import type { TokenRequest } from '../../../../lib/auth/policy-service.ts';
import type { UserGrants } from '../../../../lib/auth/user-changes.ts';
import { formatTime } from '../../../../lib/kernel/clock.ts';
import { invalid } from '../../../../lib/kernel/errors.ts';
import type { JsonObject } from '../../../../lib/kernel/json-reader.ts';
import { bytesToJson } from '../../../../lib/wire/byte-json.ts';
import { bytesFromJson } from '../../../server/routes/input/byte-text.ts';
import {
  allowFields,
  idField,
  objectsField,
  optionalString,
  parseFields,
  stringField,
  stringsField,
} from '../../../server/routes/input/json-body.ts';

const DAY_SECONDS = 24 * 3600;
const TTL_SECONDS_DEFAULT = 90 * DAY_SECONDS;
const TTL_DAYS_MAX = 3650;

export function permissionToJson(permission: Permission): ListedPermission {
  const { type } = permission;
  if (type === 'keyspace') return { type, name: permission.name };
  return 'prefix' in permission
    ? { type, ...bytesToJson({ prefix: permission.prefix }) }
    : { type };
}

export function tokenToJson(token: TokenRecord): ListedToken {
  const { user, description, createdAt, expiresAt } = token;
  const times = { createdAt: formatTime(createdAt), expiresAt: formatTime(expiresAt) };
  return { id: tokenId(token), user, description, ...times };
}

export function parsePermissions(body: Uint8Array): readonly Permission[] {
  return objectsField(parseFields(body, ['permissions']), 'permissions').map(readPermission);
}

export function parseRoles(body: Uint8Array): readonly string[] {
  return stringsField(parseFields(body, ['roles']), 'roles');
}

export function parseRevocation(body: Uint8Array): Omit<UserGrants, 'name'> {
  const object = parseFields(body, ['roles', 'permissions']);
  const direct = Object.hasOwn(object, 'permissions') ? objectsField(object, 'permissions') : [];
  return { roles: stringsField(object, 'roles'), permissions: direct.map(readPermission) };
}

export function parseTokenRequest(body: Uint8Array): TokenRequest {
  const object = parseFields(body, ['user', 'description', 'ttlSeconds']);
  const hasTtl = Object.hasOwn(object, 'ttlSeconds');
  const ttlSeconds = hasTtl ? idField(object, 'ttlSeconds') : TTL_SECONDS_DEFAULT;
  if (ttlSeconds > TTL_DAYS_MAX * DAY_SECONDS) {
    throw invalid(`Field "ttlSeconds" is ${ttlSeconds}, which exceeds ${TTL_DAYS_MAX} days`);
  }
  return {
    user: stringField(object, 'user'),
    description: optionalString(object, 'description') ?? '',
    ttlMs: ttlSeconds * 1000,
  };
}

/** The prefix is required, so that a forgotten field does not grant all keys. */
function readPermission(object: JsonObject): Permission {
  const type = stringField(object, 'type');
  if (type === 'read' || type === 'write') {
    allowFields(object, ['type', 'prefix', 'encoding']);
    return { type, ...bytesFromJson(object, ['prefix']) };
  }
  if (type === 'keyspace') {
    allowFields(object, ['type', 'name']);
    return { type, name: stringField(object, 'name') };
  }
  if (type !== 'monitor' && type !== 'admin') {
    const given = JSON.stringify(type.slice(0, 64));
    throw invalid(`Field "type" is ${given}, expected read, write, keyspace, monitor or admin`);
  }
  allowFields(object, ['type']);
  return { type };
}
