// The requests to a cluster's nodes for one MatrixKVKeyspace.

import { USER } from '../../lib/api/admin/auth.ts';
import { readKeyspaceStatus } from '../../lib/api/keyspace/keyspace-codec.ts';
import type { KeyspaceChanges, KeyspaceStatus } from '../../lib/api/keyspace/keyspace-service.ts';
import { listOf } from '../../lib/kernel/json-shape.ts';
import { type DatabaseClient, NotFoundError } from '../database/database-client.ts';
import type { NodeEndpoint } from '../database/database-view.ts';
import type { Stored } from './keyspace-world.ts';
import { isAuthorityUser, keyspaceOfUser, uidOfUser } from './resource.ts';

export interface KeyspaceTarget {
  readonly database: DatabaseClient;
  readonly node: NodeEndpoint;
  /** The keyspace's name in the cluster, which can differ from the name of its resource. */
  readonly keyspace: string;
}

export async function readStored(target: KeyspaceTarget): Promise<Stored> {
  const [keyspace, users] = await Promise.all([readKeyspace(target), readUsers(target)]);
  return { keyspace, users };
}

export function readKeyspace(target: KeyspaceTarget): Promise<KeyspaceStatus | undefined> {
  const call = { method: 'GET', path: `/v1/keyspaces/${target.keyspace}` } as const;
  return target.database.request(target.node, call).then(readKeyspaceStatus, ignoreNotFound);
}

export async function readUsers(target: KeyspaceTarget): Promise<Stored['users']> {
  const users = await readAllUsers(target);
  return users.filter(({ name }) => keyspaceOfUser(name) === target.keyspace);
}

export async function readAllUsers({
  database,
  node,
}: Omit<KeyspaceTarget, 'keyspace'>): Promise<Stored['users']> {
  const shape = { users: listOf(USER) };
  const policy = await database.get(node, { path: '/v1/auth/users', shape });
  return policy.users.map(({ name, roles }) => ({ name, hasRole: roles.includes(name) }));
}

export async function deleteKeyspace({ database, node, keyspace }: KeyspaceTarget): Promise<void> {
  const path = `/v1/keyspaces/${keyspace}`;
  await database.request(node, { method: 'DELETE', path }).catch(ignoreNotFound);
}

/** Fails unless the keyspace is loading from this source, or gone. */
export async function discardKeyspace(target: KeyspaceTarget, source: string): Promise<void> {
  const path = `/v1/keyspaces/${target.keyspace}/discard`;
  await target.database.request(target.node, { method: 'POST', path, query: { source } });
}

export async function createKeyspace(
  { database, node, keyspace }: KeyspaceTarget,
  settings: KeyspaceChanges,
): Promise<void> {
  const body = { name: keyspace, ...settings };
  await database.request(node, { method: 'POST', path: '/v1/keyspaces', body });
}

export async function configureKeyspace(
  { database, node, keyspace }: KeyspaceTarget,
  settings: KeyspaceChanges,
): Promise<void> {
  const path = `/v1/keyspaces/${keyspace}/configure`;
  await database.request(node, { method: 'POST', path, body: { ...settings } });
}

/** Also enables auth in the same request: without it, the CA's certificates could do anything. */
export function trustAuthority(target: KeyspaceTarget, pem: string): Promise<void> {
  return configureKeyspace(target, { clientAuthorities: pem, authEnabled: true });
}

export async function createUser({ database, node }: KeyspaceTarget, user: string): Promise<void> {
  const path = `/v1/auth/users/${user}/grant`;
  await database.request(node, { method: 'POST', path, body: { roles: [] } });
}

/** The user gets a role of its own name, whose only permission is the keyspace. */
export async function grantUser(
  { database, node, keyspace }: KeyspaceTarget,
  user: string,
): Promise<void> {
  const permissions = [{ type: 'keyspace', name: keyspace }];
  const [role, holder] = [`/v1/auth/roles/${user}/grant`, `/v1/auth/users/${user}/grant`];
  await database.request(node, { method: 'POST', path: role, body: { permissions } });
  await database.request(node, { method: 'POST', path: holder, body: { roles: [user] } });
}

/** Revokes the client CA last, because only that step needs the keyspace to be available. */
export async function revokeUsers(target: KeyspaceTarget, users: readonly string[]): Promise<void> {
  for (const user of users.filter((one) => !isAuthorityUser(one))) await deleteUser(target, user);
  for (const user of users.filter(isAuthorityUser)) {
    await configureKeyspace(target, { clientAuthorities: '' }).catch(ignoreNotFound);
    await deleteUser(target, user);
  }
}

/** Ends the access of the users, and keeps them, because they may be all that names the owner. */
export async function deleteRoles(target: KeyspaceTarget, users: readonly string[]): Promise<void> {
  for (const user of users.filter(uidOfUser)) await deleteFromPolicy(target, `roles/${user}`);
}

/** Deletes the role first, because a later reconcile finds unfinished work through the user. */
async function deleteUser(target: KeyspaceTarget, user: string): Promise<void> {
  for (const item of [`roles/${user}`, `users/${user}`]) await deleteFromPolicy(target, item);
}

async function deleteFromPolicy({ database, node }: KeyspaceTarget, item: string): Promise<void> {
  const path = `/v1/auth/${item}`;
  await database.request(node, { method: 'DELETE', path }).catch(ignoreNotFound);
}

function ignoreNotFound(error: unknown): undefined {
  if (!(error instanceof NotFoundError)) throw error;
  return undefined;
}
