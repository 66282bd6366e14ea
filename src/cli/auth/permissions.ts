// Permissions on the command line, in the JSON of the HTTP API, and in tables.

import { type Command, InvalidArgumentError } from 'commander';
import type { ListedPermission } from '../../lib/api/admin/auth.ts';
import { checkKeyspaceName } from '../../lib/api/keyspace/keyspace-name.ts';
import { nameProblem, type Permission } from '../../lib/auth/policy.ts';
import { compareBytes, describeBytes, utf8 } from '../../lib/kernel/bytes.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { stringIn } from '../../lib/kernel/json-reader.ts';
import { bytesFromField, bytesToJson } from '../../lib/wire/byte-json.ts';

export interface PermissionOptions {
  readonly read?: readonly string[];
  readonly write?: readonly string[];
  readonly keyspace?: readonly string[];
  readonly monitor?: boolean;
  readonly admin?: boolean;
}

export const PERMISSION_HELP = `
A prefix is UTF-8 text without escapes or wildcards, and '' covers all keys. For a binary prefix, use
the HTTP API. write does not imply read. admin implies monitor, but neither read nor write.
Only --keyspace gives access to a keyspace, which need not exist yet.`;

export function addPermissionOptions(command: Command): Command {
  return command
    .option('--read <prefix>', 'get, scan and count the keys with this prefix (repeatable)', append)
    .option('--write <prefix>', 'set and delete the keys with this prefix (repeatable)', append)
    .option(
      '--keyspace <name>',
      'use this keyspace through the etcd API (repeatable)',
      appendKeyspace,
    )
    .option('--monitor', 'see the status, stores, shards, events and metrics')
    .option('--admin', 'manage stores, shards, Prophet, users, roles and tokens');
}

export function append(text: string, known: readonly string[] = []): readonly string[] {
  return [...new Set([...known, text])];
}

function appendKeyspace(text: string, known?: readonly string[]): readonly string[] {
  try {
    return append(checkKeyspaceName(text), known);
  } catch (error) {
    throw new InvalidArgumentError(`${MatrixError.from(error).text}.`);
  }
}

/** Parses the name of a user or a role. */
export function toName(text: string): string {
  // Reject a token, because a name appears in URLs and in the audit log.
  if (/^mkv_[0-9a-f]{64}$/.test(text)) throw new InvalidArgumentError('It is a token, not a name.');
  const problem = nameProblem(text);
  if (problem === undefined) return text;
  throw new InvalidArgumentError(`The name ${problem}.`);
}

export function permissionsOf(options: PermissionOptions): readonly Permission[] {
  return [
    ...(['read', 'write'] as const).flatMap((type) =>
      (options[type] ?? []).map((prefix) => ({ type, prefix: utf8(prefix) })),
    ),
    ...(options.keyspace ?? []).map((name) => ({ type: 'keyspace', name }) as const),
    ...(['monitor', 'admin'] as const).filter((type) => options[type]).map((type) => ({ type })),
  ];
}

export function permissionToJson(permission: Permission): ListedPermission {
  if (!('prefix' in permission)) return permission;
  return { type: permission.type, ...bytesToJson({ prefix: permission.prefix }) };
}

/** Reads the field `permissions`, and skips the types of newer releases. */
export function permissionsIn(
  owner: Record<'permissions', readonly ListedPermission[]>,
): readonly Permission[] {
  return owner.permissions.flatMap((json): Permission[] => {
    const { type } = json;
    if (type === 'monitor' || type === 'admin') return [{ type }];
    if (type === 'keyspace') return [{ type, name: stringIn(json, 'name') }];
    if (type !== 'read' && type !== 'write') return [];
    return [{ type, prefix: bytesFromField(stringIn(json, 'prefix'), json.encoding) }];
  });
}

/** Whether `granted` allows everything that `wanted` does. */
export function covers(granted: Permission, wanted: Permission): boolean {
  if (granted.type !== wanted.type) return granted.type === 'admin' && wanted.type === 'monitor';
  if ('name' in granted && 'name' in wanted) return granted.name === wanted.name;
  if (!('prefix' in granted && 'prefix' in wanted)) return true;
  return compareBytes(wanted.prefix.subarray(0, granted.prefix.length), granted.prefix) === 0;
}

/** For example `read "shop/", monitor`. */
export function describePermissions(permissions: readonly Permission[]): string {
  return permissions.map(describePermission).join(', ');
}

function describePermission(permission: Permission): string {
  if (permission.type === 'keyspace') return `keyspace ${permission.name}`;
  if (!('prefix' in permission)) return permission.type;
  const { type, prefix } = permission;
  return `${type} ${prefix.length === 0 ? '(all keys)' : describeBytes(prefix)}`;
}

/** Warns of a trailing `*`, which is a wildcard in other tools but a literal byte here. */
export function wildcardWarning({ read = [], write = [] }: PermissionOptions): string | undefined {
  const pattern = [...read, ...write].find((prefix) => prefix.endsWith('*'));
  if (pattern === undefined) return undefined;
  return `Warning: the * in ${JSON.stringify(pattern)} is not a wildcard. A prefix already covers all keys that start with it`;
}
