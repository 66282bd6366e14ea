// Plans the keyspace, the user and the objects of a MatrixKVKeyspace. Pure.

import {
  DEFAULT_KEYSPACE_SETTINGS,
  type KeyspaceSettings,
} from '../../lib/api/keyspace/keyspace-service.ts';
import { recommendedMiB, requestLimitsOf } from '../../lib/api/keyspace/request-limits.ts';
import { OWNER_VERSION } from '../../lib/kernel/cluster/cluster-version.ts';
import { formatSize } from '../../lib/kernel/quantity.ts';
import { findAllowed } from '../cluster/allowed-namespaces.ts';
import { hasLabels } from '../cluster/ownership.ts';
import { KEYSPACES_ANNOTATION, MOVING_TO_ANNOTATION } from '../cluster/tls-names.ts';
import type { KubeObject } from '../kube/objects.ts';
import { requiresTls } from '../model/tls-mode.ts';
import { covers, isCovered } from '../objects/is-covered.ts';
import { type Finding, no } from '../status/finding.ts';
import { decisionOn } from './decisions.ts';
import { inClusterNamespace, isCertificateOf } from './issuer-objects.ts';
import { serviceOf } from './keyspace-objects.ts';
import { userOf } from './keyspace-user.ts';
import {
  type Existing,
  existingIn,
  type KeyspaceAction,
  type KeyspacePlan,
  type KeyspaceWorld,
  type Stored,
  stateIn,
} from './keyspace-world.ts';
import { claimOf, describeRetained, recordsOwners } from './ownership.ts';
import { planAuthority } from './plan-authority.ts';
import { planBridge } from './plan-bridge.ts';
import { planHost } from './plan-host.ts';
import { clientTlsOf, planIssuer, planSecret, publishedLeafOf } from './plan-secret.ts';
import {
  deletesData,
  FINALIZER,
  firstOwnerOf,
  hasClientAuthority,
  isAuthorityUser,
  isObjectOf,
  labelsOf,
  STORED_IN,
  settingsOf,
} from './resource.ts';
import { describeUnready } from './shown-state.ts';
import { isCrossNamespace, storedNameOf } from './stored-name.ts';

export function planKeyspace(world: KeyspaceWorld): KeyspacePlan {
  const { stored } = world;
  const blocker = blockerOf(world) ?? describeUnclaimed(world);
  if (blocker !== undefined) return { actions: [], problem: blocker };
  const objects = [...planService(world), ...planIssuer(world)];
  const database = 'users' in stored ? planStored(world, stored) : { actions: [], problem: stored };
  const authority = planAuthority(world, { isOpen: database.problem === undefined });
  const host = database.problem === undefined ? planHost(world) : { actions: [] };
  const others = [...objects, ...database.actions, ...authority.actions, ...host.actions];
  const secret = planBridge(world) ?? planSecret(world);
  const problem = database.problem ?? authority.problem ?? secret.problem ?? host.problem;
  // A renewal must not wait for the nodes.
  if (publishedLeafOf(world) !== undefined)
    return { actions: [...secret.actions, ...others], problem };
  // A new Secret comes last, so a pod that mounts it waits to start instead of crash-looping.
  const last = problem === undefined ? secret.actions : [];
  return { actions: [...others, ...last], problem };
}

/** Only a warning: clients can still read the oversized key, and write all other keys. */
export function describeOversizedKey({ stored }: KeyspaceWorld): string | undefined {
  const bytes = 'users' in stored ? stored.keyspace?.oversizedPutBytes : undefined;
  if (bytes === undefined) return undefined;
  return `a key is too large to be updated: raise spec.maxRequestBytes to ${recommendedMiB(bytes)}Mi`;
}

export function describeCappedQuota(world: KeyspaceWorld): string | undefined {
  const cap = quotaCapOf(world);
  const { quotaBytes = 0 } = settingsOf(world.resource);
  return quotaBytes > cap ? `the cluster limits the quota to ${formatSize(cap)}` : undefined;
}

export function describeForeign({ kind, metadata }: KubeObject): string {
  return `${kind} ${metadata.name} already exists and does not belong to this resource: delete it, or use another name for the keyspace`;
}

function blockerOf(world: KeyspaceWorld): Finding | undefined {
  const { resource, cluster, service, secret, certificate, issued } = world;
  if (cluster.spec.isPaused) return no('ClusterPaused', 'the cluster has spec.paused');
  if (isCrossNamespace(resource) && !requiresTls(cluster))
    return no('ClusterNotAvailable', 'the cluster does not require TLS yet');
  const hasIssuer = clientTlsOf(cluster)?.spec.issuerRef !== undefined;
  const authority = hasClientAuthority(resource) ? world.authoritySecret : undefined;
  const labels = labelsOf(inClusterNamespace(resource));
  const foreign =
    [service, secret, authority].find((object) => object && !isObjectOf(object, resource)) ??
    (hasIssuer && certificate && !isCertificateOf(certificate, world) ? certificate : undefined) ??
    // cert-manager copies the labels, and may make the Certificate the owner.
    (issued !== undefined && !hasLabels(issued, labels) ? issued : undefined);
  return foreign && no('NameConflict', describeForeign(foreign));
}

function planService(world: KeyspaceWorld): readonly KeyspaceAction[] {
  const { resource, cluster, service } = world;
  if (isCrossNamespace(resource)) return [];
  const object = serviceOf(world);
  const actions: KeyspaceAction[] = [];
  const hasEndedMove =
    world.destination === undefined && service?.metadata.annotations?.[MOVING_TO_ANNOTATION];
  if (service === undefined || hasEndedMove || !isCovered(object, service))
    actions.push({ type: 'write', object });
  // The annotation comes last, so that one new node certificate has all names of the Service.
  if (cluster.cluster.metadata.annotations?.[KEYSPACES_ANNOTATION] === undefined) {
    actions.push({ type: 'annotate-cluster' });
  }
  return actions;
}

function planStored(world: KeyspaceWorld, stored: Stored): KeyspacePlan {
  const existing = existingIn(world);
  if (existing === undefined) return planCreation(world, stored);
  const { keyspace } = existing;
  if (keyspace.phase !== 'open')
    return { actions: [], problem: describeUnready(stateIn(world, existing)) };
  const { resource, cluster } = world;
  const actions = [
    ...planFinalizer(world),
    ...planOwner(world, existing),
    ...planUsers(world, stored),
    ...planMark(world, keyspace),
  ];
  if (decisionOn(cluster.cluster, 'adopt', storedNameOf(resource)) !== undefined)
    actions.push({ type: 'withdraw-adoption' });
  const settings = cappedSettingsOf(world, keyspace);
  if (!covers({ ...keyspace, ...requestLimitsOf(keyspace) }, settings))
    actions.push({ type: 'configure', settings });
  return { actions };
}

/** A lost keyspace is not recreated, because clients would see all their keys as deleted. */
function planCreation(world: KeyspaceWorld, stored: Stored): KeyspacePlan {
  const { name, namespace = 'default', annotations, uid = '' } = world.resource.metadata;
  if (annotations?.[STORED_IN] !== undefined) {
    const message = `the keyspace no longer exists: apply a MatrixKVRestore for it, or get an empty one with kubectl annotate mkvkeyspace -n ${namespace} ${name} ${STORED_IN}-`;
    return { actions: [], problem: no('KeyspaceLost', message) };
  }
  const owner = recordsOwners(world.cluster) && { owner: { uid, firstUid: uid, released: false } };
  const settings = { ...cappedSettingsOf(world, undefined), ...owner };
  const access = [...planFinalizer(world), ...planUsers(world, stored)];
  return { actions: [...access, { type: 'create', settings }, ...planMark(world, undefined)] };
}

/** Without TLS or data to delete, the sweeper does all that a deletion needs. */
function planFinalizer({ resource, cluster }: KeyspaceWorld): readonly KeyspaceAction[] {
  const isNeeded = clientTlsOf(cluster) !== undefined || deletesData(resource);
  const isPresent = resource.metadata.finalizers?.includes(FINALIZER) === true;
  return isNeeded && !isPresent ? [{ type: 'add-finalizer' }] : [];
}

function planOwner(world: KeyspaceWorld, existing: Existing): readonly KeyspaceAction[] {
  const { uid = '' } = world.resource.metadata;
  const { owner: recorded } = existing.keyspace;
  if (!recordsOwners(world.cluster) || (recorded?.uid === uid && !recorded.released)) return [];
  const owner = { uid, firstUid: recorded?.firstUid ?? uid, released: false };
  const revokeLogins = claimOf(world, existing) === 'takeover';
  return [{ type: 'adopt', changes: { owner, revokeLogins } }];
}

function planMark(
  { resource, cluster }: KeyspaceWorld,
  keyspace: Stored['keyspace'],
): readonly KeyspaceAction[] {
  const { uid, annotations } = resource.metadata;
  const firstUid = keyspace?.owner?.firstUid ?? (recordsOwners(cluster) ? uid : undefined);
  const isMarked = annotations?.[STORED_IN] === uid && firstOwnerOf(resource) === firstUid;
  return isMarked ? [] : [{ type: 'mark-stored', firstUid }];
}

function planUsers(world: KeyspaceWorld, { users }: Stored): readonly KeyspaceAction[] {
  const user = userOf(world);
  // Old users can outlive a restore, a removed finalizer, or a cluster that kept its volumes.
  const earlier = users.filter(({ name }) => name !== user && !isAuthorityUser(name));
  const revocations = earlier.map(({ name }): KeyspaceAction => ({ type: 'revoke', user: name }));
  const isGranted = users.some(({ name, hasRole }) => name === user && hasRole);
  const needsGrant = clientTlsOf(world.cluster) !== undefined && !isGranted;
  return needsGrant ? [...revocations, { type: 'grant', user }] : revocations;
}

/** Why the resource gets nothing of the keyspace that has its name. */
export function describeUnclaimed(world: KeyspaceWorld): Finding | undefined {
  const existing = existingIn(world);
  if (existing?.keyspace.phase !== 'open') return undefined;
  const claim = claimOf(world, existing);
  if (claim === 'foreign') return describeRetained(world, existing);
  const { users = 0, clientAuthorities = [] } = existing.keyspace.auth ?? {};
  const hasLogins = users + clientAuthorities.length > 0;
  if (claim !== 'takeover' || !hasLogins || recordsOwners(world.cluster)) return undefined;
  const message = `the adoption must end the keyspace's logins, which needs cluster version ${OWNER_VERSION}: raise spec.version of the cluster, and wait until all nodes run it`;
  return no('ClusterVersionTooLow', message);
}

/** A quota above the namespace's cap is lowered, not rejected, so existing keyspaces obey too. */
function cappedSettingsOf(
  world: KeyspaceWorld,
  keyspace: Stored['keyspace'],
): Partial<KeyspaceSettings> {
  const settings = settingsOf(world.resource);
  const quotaBytes = settings.quotaBytes ?? (keyspace ?? DEFAULT_KEYSPACE_SETTINGS).quotaBytes;
  const cap = quotaCapOf(world);
  return quotaBytes > cap ? { ...settings, quotaBytes: cap } : settings;
}

function quotaCapOf({ resource, cluster }: KeyspaceWorld): number {
  if (!isCrossNamespace(resource)) return Infinity;
  return findAllowed(cluster.cluster, resource.metadata.namespace)?.quotaBytesMax ?? Infinity;
}
