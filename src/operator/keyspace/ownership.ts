// Decides whether an existing keyspace belongs to a MatrixKVKeyspace (ADR 0082). Pure.

import type { KeyspaceOwner } from '../../lib/api/admin/keyspace-owner.ts';
import { isRestoreSource } from '../../lib/api/keyspace/restore-ids.ts';
import { OWNER_VERSION } from '../../lib/kernel/cluster/cluster-version.ts';
import type { KubeObject } from '../kube/objects.ts';
import { trustedDatabaseOf, type World } from '../model/world.ts';
import { type Finding, no } from '../status/finding.ts';
import { annotationOf, decisionOn } from './decisions.ts';
import { userOf } from './keyspace-user.ts';
import type { Existing, KeyspaceWorld } from './keyspace-world.ts';
import { publishedLeafOf } from './plan-secret.ts';
import { adoptsExisting, firstOwnerOf, newUserOf, STORED_IN, uidOfUser } from './resource.ts';
import { crossNamespaceKeyOf, isCrossNamespace, storedNameOf } from './stored-name.ts';

/** `takeover` is an adoption that must first end the logins of the former owner. */
export type Claim = 'own' | 'adoption' | 'takeover' | 'foreign';

/** The reason of Ready while the keyspace has the data of someone else. */
export const RETAINED = 'KeyspaceRetained';

/** Stands for an owner that left before the cluster recorded owners. */
const UNKNOWN_UID = 'unknown';

export function claimOf(world: KeyspaceWorld, stored: Existing): Claim {
  const { resource, cluster } = world;
  if (isOwn(world, stored)) return 'own';
  const name = storedNameOf(resource);
  const isAllowed =
    decisionOn(cluster.cluster, 'adopt', name) === resource.metadata.uid ||
    (adoptsExisting(resource) && !isCrossNamespace(resource));
  if (!isAllowed) return 'foreign';
  const isMigrated = ownerOf(name, stored) === undefined && isCopy(stored.keyspace);
  return isMigrated || isRestoredOwner(resource, stored) ? 'adoption' : 'takeover';
}

/** A keyspace without a record had an owner if the operator's users or its name say so. */
export function ownerOf(name: string, { keyspace, users }: Existing): KeyspaceOwner | undefined {
  if (keyspace.owner !== undefined) return keyspace.owner;
  const isTenantName = crossNamespaceKeyOf(name) !== undefined && !isCopy(keyspace);
  if (users.length === 0 && !isTenantName) return undefined;
  const [uid = UNKNOWN_UID] = users.flatMap((user) => uidOfUser(user.name) ?? []);
  return { uid, firstUid: uid, released: !users.some(({ hasRole }) => hasRole) };
}

/** Stricter than a claim: only a keyspace that the resource has already taken may be deleted. */
export function mayDelete(world: KeyspaceWorld, stored: Existing): boolean {
  const { uid, annotations } = world.resource.metadata;
  if (stored.keyspace.owner !== undefined) return stored.keyspace.owner.uid === uid;
  return (
    annotations?.[STORED_IN] === uid && stored.keyspace.phase === 'open' && isOwn(world, stored)
  );
}

export function recordsOwners(cluster: World): boolean {
  return (trustedDatabaseOf(cluster)?.clusterVersion ?? 0) >= OWNER_VERSION;
}

/** Whether a former owner of the resource's keyspace may still have access. */
export function needsRelease(world: KeyspaceWorld, stored: Existing): boolean {
  const owner = ownerOf(storedNameOf(world.resource), stored);
  if (owner === undefined || isOwn(world, stored)) return false;
  return stored.keyspace.owner?.released !== true || stored.users.length > 0;
}

export function describeRetained({ resource, cluster }: KeyspaceWorld, stored: Existing): Finding {
  const name = storedNameOf(resource);
  const owner = ownerOf(name, stored);
  const { name: own, namespace, uid } = resource.metadata;
  const { metadata } = cluster.cluster;
  const annotate = `kubectl annotate mkv -n ${metadata.namespace} ${metadata.name}`;
  const holder =
    owner === undefined
      ? 'data that this resource did not store'
      : `the data of an earlier MatrixKVKeyspace ${namespace}/${own} (uid ${owner.uid})`;
  const adoption = isCrossNamespace(resource)
    ? `an administrator runs ${annotate} ${annotationOf('adopt', name)}=${uid}`
    : 'set spec.adoptExisting';
  const deletion =
    owner === undefined
      ? `mkv keyspace delete ${name}`
      : `${annotate} ${annotationOf('delete', name)}=${owner.uid}`;
  const message = `the keyspace ${name} has ${holder}. To adopt it, ${adoption}. To delete it, an administrator runs ${deletion}`;
  return no(RETAINED, message);
}

function isOwn(world: KeyspaceWorld, stored: Existing): boolean {
  const { resource } = world;
  const { keyspace, users } = stored;
  if (keyspace.owner !== undefined) {
    if (keyspace.owner.uid === resource.metadata.uid) return true;
    // A tenant can write any annotation, so it must also have the owner's certificate.
    return (
      isRestoredOwner(resource, stored) && (!isCrossNamespace(resource) || hasAccess(world, stored))
    );
  }
  if (hasAccess(world, stored)) return true;
  if (isCrossNamespace(resource)) return false;
  // Old backups and copies lack the record. So do older volumes, hence consent ends no login.
  if (resource.metadata.annotations?.[STORED_IN] !== undefined)
    return (
      firstOwnerOf(resource) === undefined || keyspace.source !== '' || adoptsExisting(resource)
    );
  // Even a copy may have had an owner, because cluster versions below 18 record none.
  return users.length === 0 && keyspace.keys === 0 && !keyspace.auth?.users;
}

function isCopy({ source }: Existing['keyspace']): boolean {
  return source !== '' && !isRestoreSource(source);
}

/** A tool such as Velero restores a resource with a new uid, and with its annotations. */
function isRestoredOwner({ metadata }: KubeObject, { keyspace: { owner } }: Existing): boolean {
  return owner !== undefined && metadata.annotations?.[STORED_IN] === owner.uid;
}

/** Whether the cluster has the resource's user, or the one whose certificate is in its Secret. */
function hasAccess(world: KeyspaceWorld, { users }: Existing): boolean {
  const user = publishedLeafOf(world) === undefined ? newUserOf(world.resource) : userOf(world);
  return users.some(({ name }) => name === user);
}
