// What belongs to a keyspace besides its keys and leases, and its JSON in a backup.

import { KEYSPACE_OWNER } from '../../api/admin/keyspace-owner.ts';
import type { KeyspaceInheritance, KeyspaceSettings } from '../../api/keyspace/keyspace-service.ts';
import { USERS_BYTES_MAX } from '../../api/keyspace/keyspace-users.ts';
import { raisedLimitsOf } from '../../api/keyspace/request-limits.ts';
import { isRestoreId, RESTORES_MAX } from '../../api/keyspace/restore-ids.ts';
import {
  booleanIn,
  type JsonObject,
  numberIn,
  stringIn,
  stringsIn,
} from '../../kernel/json-reader.ts';
import { objectOf } from '../../kernel/json-shape.ts';
import { base64In, toBase64 } from '../api/base64.ts';

/** `KeyspaceHead.configTag` must cover every field. Empty lists and texts are absent. */
export interface KeyspaceConfig extends KeyspaceSettings, KeyspaceInheritance {
  /** See `KeyspaceService.users`. Absent if there are none. */
  readonly users?: Uint8Array;
}

export function configToJson(config: KeyspaceConfig): JsonObject {
  const { quotaBytes, retentionMs, users, clientAuthorities, restores, readOnly, owner } = config;
  return {
    quotaBytes,
    retentionMs,
    ...raisedLimitsOf(config),
    ...(users && { users: toBase64(users) }),
    ...(clientAuthorities && { clientAuthorities }),
    ...(restores && { restores }),
    ...(readOnly && { readOnly }),
    ...(owner && { owner: { ...owner } }),
  };
}

/** Throws an Error that says what is invalid. */
export function readConfigJson(json: JsonObject): KeyspaceConfig {
  return {
    quotaBytes: numberIn(json, 'quotaBytes'),
    retentionMs: numberIn(json, 'retentionMs'),
    ...('maxRequestBytes' in json && { maxRequestBytes: numberIn(json, 'maxRequestBytes') }),
    ...('maxTxnOps' in json && { maxTxnOps: numberIn(json, 'maxTxnOps') }),
    ...('users' in json && { users: readUsers(json) }),
    ...('clientAuthorities' in json && { clientAuthorities: stringIn(json, 'clientAuthorities') }),
    ...('restores' in json && { restores: readRestores(json) }),
    ...('readOnly' in json && booleanIn(json, 'readOnly') && { readOnly: true }),
    ...('owner' in json && { owner: objectOf(KEYSPACE_OWNER)(json, 'owner') }),
  };
}

function readUsers(json: JsonObject): Uint8Array {
  const users = base64In(json, 'users');
  if (users.length > USERS_BYTES_MAX) throw new Error('a keyspace has too many users');
  return users;
}

function readRestores(json: JsonObject): readonly string[] {
  const ids = stringsIn(json, 'restores');
  if (ids.length > RESTORES_MAX || !ids.every(isRestoreId))
    throw new Error('"restores" is invalid');
  return ids;
}
