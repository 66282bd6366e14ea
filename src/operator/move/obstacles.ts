// Finds the reason why a keyspace cannot move safely. Pure.

import { DEFAULT_KEYSPACE } from '../../lib/api/keyspace/keyspace-name.ts';
import type { KeyspaceStatus } from '../../lib/api/keyspace/keyspace-service.ts';
import { isMoveSource } from '../../lib/api/keyspace/move-source.ts';
import { OWNER_VERSION } from '../../lib/kernel/cluster/cluster-version.ts';
import type { BackedUp } from '../keyspace/backed-up.ts';
import { recordsOwners } from '../keyspace/ownership.ts';
import { hasClientAuthority, type MatrixKVKeyspace } from '../keyspace/resource.ts';
import { activeTlsOf, requiresTls, wantedMode } from '../model/tls-mode.ts';
import { conditionOf, trustedDatabaseOf, type World } from '../model/world.ts';
import { hashOf } from '../objects/hash.ts';
import { describeRestore } from '../status/restore-status.ts';

export interface Side {
  readonly cluster: World;
  readonly keyspace: KeyspaceStatus | undefined;
  /** What covers the keyspace in this cluster, or would. */
  readonly backedUp: BackedUp | undefined;
}

interface Sides {
  readonly resource: MatrixKVKeyspace;
  readonly source: Side;
  readonly target: Side;
}

export function findObstacle(sides: Sides): string | undefined {
  return inKeyspaces(sides) ?? inAccess(sides) ?? inBackups(sides);
}

/** Its keyspaces need not be read for this. */
export function findClusterObstacle(cluster: World): string | undefined {
  const subject = `cluster ${nameOf(cluster)}`;
  if (cluster.spec.isPaused) return `${subject} has spec.paused`;
  const ready = conditionOf(cluster.cluster, 'Ready');
  if (ready?.reason === 'InvalidSpec') return `${subject} has an invalid spec: ${ready.message}`;
  if (trustedDatabaseOf(cluster) === undefined) return `${subject} does not respond`;
  if (describeRestore(cluster) !== undefined) return `${subject} is being restored`;
  if (recordsOwners(cluster)) return undefined;
  return `${subject} needs cluster version ${OWNER_VERSION}: upgrade it`;
}

/** Whether a move of this resource has created the keyspace. */
export function isOwnCopy(
  keyspace: KeyspaceStatus | undefined,
  { metadata }: MatrixKVKeyspace,
): keyspace is KeyspaceStatus {
  // The owner is set a moment after the creation.
  const uid = keyspace?.owner?.uid ?? (keyspace?.phase === 'open' ? undefined : metadata.uid);
  return keyspace !== undefined && isMoveSource(keyspace.source) && uid === metadata.uid;
}

function inKeyspaces({ resource, source, target }: Sides): string | undefined {
  const [{ keyspace }, found] = [source, target.keyspace];
  if (keyspace?.phase !== 'open' || keyspace.owner?.uid !== resource.metadata.uid)
    return 'the resource has no open keyspace: see its condition Ready';
  if (keyspace.name === DEFAULT_KEYSPACE)
    return `a client that is still connected would create it again, because it is named ${DEFAULT_KEYSPACE}`;
  if (keyspace.replacement !== undefined) return 'the keyspace is being restored';
  if (keyspace.readOnly === true) return 'the keyspace is read-only';
  if (keyspace.oversizedPutBytes !== undefined)
    return `a key is too large to be updated: raise spec.maxRequestBytes`;
  if (found === undefined || (found.phase !== 'open' && isOwnCopy(found, resource)))
    return undefined;
  return `cluster ${nameOf(target.cluster)} already has a keyspace ${keyspace.name}`;
}

function inAccess({ resource, source, target }: Sides): string | undefined {
  const clusters = [source.cluster, target.cluster];
  if (clusters.every((one) => activeTlsOf(one) === undefined)) {
    const hasLogins = source.keyspace?.auth?.enabled === true;
    return hasLogins ? "a keyspace with etcd's authentication moves only with TLS" : undefined;
  }
  if (!clusters.every((one) => requiresTls(one) && wantedMode(one) === 'Require'))
    return 'both clusters must require TLS, or neither may use it';
  if (!hasClientAuthority(resource))
    return 'set spec.clientAuthority, because both clusters accept only the certificates of that authority';
  const [from, to] = clusters.map(({ spec }) => spec.tls?.networkPolicy);
  const admitted = new Set(to?.clients.map(hashOf));
  const admitsAll = from?.isEnabled && from.clients.every((one) => admitted.has(hashOf(one)));
  if (to?.isEnabled !== true || admitsAll) return undefined;
  return `spec.tls.networkPolicy of cluster ${nameOf(target.cluster)} must admit the clients that cluster ${nameOf(source.cluster)} admits`;
}

function inBackups({ source, target }: Sides): string | undefined {
  if (source.backedUp === undefined || target.backedUp === undefined)
    return 'the backups of the two clusters are not known yet';
  const lacks = ({ backedUp }: Side): boolean => backedUp?.finding.reason === 'NoBackup';
  if (lacks(source) || !lacks(target)) return undefined;
  return `no backup would cover the keyspace: create a MatrixKVBackup for cluster ${nameOf(target.cluster)}`;
}

export function nameOf({ cluster }: World): string {
  return cluster.metadata.name;
}
