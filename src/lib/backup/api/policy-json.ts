// The JSON form in which a backup carries the access policy. Unlike the lists of the HTTP API, it
// has the hashes of the tokens. Prefixes are always in base64.

import type { Cutoff, Permission, Policy, TokenRecord } from '../../auth/policy.ts';
import {
  type JsonObject,
  numberIn,
  objectsIn,
  stringIn,
  stringsIn,
} from '../../kernel/json-reader.ts';
import { base64In, toBase64 } from './base64.ts';

export function policyToJson({ revision, roles, users, tokens, cutoffs }: Policy): JsonObject {
  return {
    revision,
    roles: roles.map(({ name, permissions }) => {
      return { name, permissions: permissions.map(permissionToJson) };
    }),
    // The fields are listed, so that a new one cannot enter the backup format unnoticed.
    users: users.map(({ name, roles }) => ({ name, roles })),
    tokens: tokens.map(({ hash, user, description, createdAt, expiresAt }) => {
      return { hash, user, description, createdAt, expiresAt };
    }),
    ...(cutoffs && { cutoffs: cutoffs.map(({ id, at }) => ({ id, at })) }),
  };
}

/** Checks only the form. Throws an Error that names the invalid field. */
export function readPolicyJson(json: JsonObject): Policy {
  return {
    revision: numberIn(json, 'revision'),
    roles: objectsIn(json, 'roles').map((role) => ({
      name: stringIn(role, 'name'),
      permissions: objectsIn(role, 'permissions').map(readPermission),
    })),
    users: objectsIn(json, 'users').map((user) => ({
      name: stringIn(user, 'name'),
      roles: stringsIn(user, 'roles'),
    })),
    tokens: objectsIn(json, 'tokens').map(readToken),
    ...('cutoffs' in json && { cutoffs: objectsIn(json, 'cutoffs').map(readCutoff) }),
  };
}

function permissionToJson(permission: Permission): JsonObject {
  const { type } = permission;
  if (type === 'keyspace') return { type, name: permission.name };
  return 'prefix' in permission ? { type, prefix: toBase64(permission.prefix) } : { type };
}

function readPermission(json: JsonObject): Permission {
  const type = stringIn(json, 'type');
  if (type === 'monitor' || type === 'admin') return { type };
  if (type === 'keyspace') return { type, name: stringIn(json, 'name') };
  if (type !== 'read' && type !== 'write') throw new Error('"type" is not a known permission');
  return { type, prefix: base64In(json, 'prefix') };
}

function readCutoff(json: JsonObject): Cutoff {
  return { id: stringIn(json, 'id'), at: numberIn(json, 'at') };
}

function readToken(json: JsonObject): TokenRecord {
  return {
    hash: stringIn(json, 'hash'),
    user: stringIn(json, 'user'),
    description: stringIn(json, 'description'),
    createdAt: numberIn(json, 'createdAt'),
    expiresAt: numberIn(json, 'expiresAt'),
  };
}
