// The requests to a cluster's nodes for one MatrixKVKeyspace.

import { USER } from '../../lib/api/admin/auth.ts';
import { readKeyspaceStatus } from '../../lib/api/keyspace/keyspace-codec.ts';
import type { KeyspaceChanges, KeyspaceSettings } from '../../lib/api/keyspace/keyspace-service.ts';
import { listOf } from '../../lib/kernel/json-shape.ts';
import { type DatabaseClient, NotFoundError } from '../database/database-client.ts';
import type { NodeEndpoint } from '../database/database-view.ts';
import type { KubeObject } from '../kube/objects.ts';
import type { Stored } from './keyspace-world.ts';
import { isAuthorityUser, userPrefixOf } from './resource.ts';

export interface KeyspaceTarget {
  readonly database: DatabaseClient;
  readonly node: NodeEndpoint;
  readonly resource: KubeObject;
}

export async function readStored(target: KeyspaceTarget): Promise<Stored> {
  const { database, node, resource } = target;
  const path = `/v1/keyspaces/${resource.metadata.name}`;
  const [keyspace, users] = await Promise.all([
    database.request(node, { method: 'GET', path }).then(readKeyspaceStatus, ignoreNotFound),
    readUsers(target),
  ]);
  return { keyspace, users };
}

export async function readUsers({
  database,
  node,
  resource,
}: KeyspaceTarget): Promise<Stored['users']> {
  const shape = { users: listOf(USER) };
  const policy = await database.get(node, { path: '/v1/auth/users', shape });
  const users = policy.users.map(({ name, roles }) => ({ name, hasRole: roles.includes(name) }));
  return users.filter(({ name }) => name.startsWith(userPrefixOf(resource)));
}

export async function createKeyspace(
  { database, node, resource }: KeyspaceTarget,
  settings: Partial<KeyspaceSettings>,
): Promise<void> {
  const body = { name: resource.metadata.name, ...settings };
  await database.request(node, { method: 'POST', path: '/v1/keyspaces', body });
}

export async function configureKeyspace(
  { database, node, resource }: KeyspaceTarget,
  settings: KeyspaceChanges,
): Promise<void> {
  const path = `/v1/keyspaces/${resource.metadata.name}/configure`;
  await database.request(node, { method: 'POST', path, body: { ...settings } });
}

/** One request, because the authority's certificates may do everything without authentication. */
export function trustAuthority(target: KeyspaceTarget, pem: string): Promise<void> {
  return configureKeyspace(target, { clientAuthorities: pem, authEnabled: true });
}

export async function createUser({ database, node }: KeyspaceTarget, user: string): Promise<void> {
  const path = `/v1/auth/users/${user}/grant`;
  await database.request(node, { method: 'POST', path, body: { roles: [] } });
}

/** The user gets a role of its own name, whose only permission is the keyspace. */
export async function grantUser(
  { database, node, resource }: KeyspaceTarget,
  user: string,
): Promise<void> {
  const permissions = [{ type: 'keyspace', name: resource.metadata.name }];
  const [role, holder] = [`/v1/auth/roles/${user}/grant`, `/v1/auth/users/${user}/grant`];
  await database.request(node, { method: 'POST', path: role, body: { permissions } });
  await database.request(node, { method: 'POST', path: holder, body: { roles: [user] } });
}

/** The user is deleted last, because a later reconcile finds unfinished work by it. */
export async function revokeUser(target: KeyspaceTarget, user: string): Promise<void> {
  const { database, node } = target;
  if (isAuthorityUser(user))
    await configureKeyspace(target, { clientAuthorities: '' }).catch(ignoreNotFound);
  for (const path of [`/v1/auth/roles/${user}`, `/v1/auth/users/${user}`]) {
    await database.request(node, { method: 'DELETE', path }).catch(ignoreNotFound);
  }
}

function ignoreNotFound(error: unknown): undefined {
  if (!(error instanceof NotFoundError)) throw error;
  return undefined;
}
