// Reconciles one MatrixKVKeyspace: observes it, executes the plan, and writes the status.

import { isKeyspaceName, KEYSPACE_NAME_LENGTH_MAX } from '../../lib/api/keyspace/keyspace-name.ts';
import { describeState } from '../../lib/api/keyspace/keyspace-state.ts';
import { AssertionError, must, unreachable } from '../../lib/kernel/assert.ts';
import type { Clock } from '../../lib/kernel/clock.ts';
import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import { authoritiesIn } from '../../lib/tls/chain.ts';
import { createAuthority, issueCertificate } from '../../lib/tls/issue.ts';
import { findAllowed } from '../cluster/allowed-namespaces.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { clusterKeyOf, clusterNameOf, HOUR_MS, MINUTE_MS } from '../cluster/spec-fields.ts';
import { KEYSPACES_ANNOTATION } from '../cluster/tls-names.ts';
import { type DatabaseClient, describeFailure } from '../database/database-client.ts';
import { signCertificate, validity } from '../execute/certificates.ts';
import type { Admissions } from '../execute/object-writer.ts';
import { applyStatus, deleteObject, hasStatus, writeObject } from '../execute/object-writer.ts';
import { KINDS, type KubeClient, type ObjectKey } from '../kube/kube-client.ts';
import { formatKey, keyOf } from '../kube/object-key.ts';
import type { KubeObject } from '../kube/objects.ts';
import { KEYSPACE_READY } from '../metrics.ts';
import { conditionOf, heldMs, trustedDatabaseOf, type World } from '../model/world.ts';
import type { EventRecorder } from '../runtime/event-recorder.ts';
import { type Finding, no, yes } from '../status/finding.ts';
import { isStopped } from '../status/restore-status.ts';
import type { StatusGauges } from '../status/status-gauges.ts';
import { type BackedUp, JUST_MOVED, settle, WITHOUT_CLUSTER } from './backed-up.ts';
import { withdrawDecision } from './decisions.ts';
import { fullConditionOf, NOT_REPORTED } from './full-condition.ts';
import { deleteIssuerObjects, inClusterNamespace, isCertificateOf } from './issuer-objects.ts';
import {
  configureKeyspace,
  createKeyspace,
  createUser,
  deleteKeyspace,
  deleteRoles,
  grantUser,
  type KeyspaceTarget,
  readUsers,
  revokeUsers,
  trustAuthority,
} from './keyspace-client.ts';
import { authoritySecretOf, withKeyPair } from './keyspace-objects.ts';
import { type Found, type Observed, statusOf } from './keyspace-status.ts';
import type { KeyspaceSurveys } from './keyspace-surveys.ts';
import { existingIn, type KeyspaceAction, type KeyspaceWorld, stateIn } from './keyspace-world.ts';
import { describeUnavailable, observeKeyspace } from './observe-keyspace.ts';
import { mayDelete, needsRelease } from './ownership.ts';
import {
  isMoving,
  lastProgressOf,
  type MoveInput,
  type MoveProgress,
  wantedClusterOf,
} from './place.ts';
import {
  describeCappedQuota,
  describeForeign,
  describeOversizedKey,
  describeUnclaimed,
  planKeyspace,
} from './plan-keyspace.ts';
import { releaseKeyspace } from './release-keyspace.ts';
import {
  authorityUserOf,
  deletesData,
  FINALIZER,
  FIRST_OWNER,
  isObjectOf,
  type MatrixKVKeyspace,
  newUserOf,
  objectName,
  STORED_IN,
  SWITCH_TO,
} from './resource.ts';
import { describeUnready, isProvided } from './shown-state.ts';
import { settleUsage, usageAt } from './shown-usage.ts';
import { isCrossNamespace, storedNameOf } from './stored-name.ts';

export interface KeyspaceControllerOptions {
  readonly clock: Clock;
  readonly kube: KubeClient;
  /** By the key of the resource. */
  readonly admissions: Map<string, Admissions>;
  readonly database: DatabaseClient;
  readonly surveys: Pick<KeyspaceSurveys, 'sightingOf'>;
  readonly events: Pick<EventRecorder, 'record'>;
  readonly gauges: Pick<StatusGauges, 'replace'>;
  /** Reads from the cache, so it sends no request and reports nothing about the cluster. */
  readonly readCluster: (key: ObjectKey) => Promise<MatrixKVCluster | undefined>;
  /** Returns undefined if the cluster does not exist or is being deleted. */
  readonly observeCluster: (key: ObjectKey) => Promise<World | undefined>;
  /** Queues the cluster for a reconcile. */
  readonly requeueCluster: (key: ObjectKey) => void;
  /** Sends no request. Returns undefined until the backups of the cluster are known. */
  readonly backedUpOf: (resource: MatrixKVKeyspace) => BackedUp | undefined;
  readonly advanceMove: (input: MoveInput) => Promise<MoveProgress>;
}

interface Context extends KeyspaceControllerOptions {
  /** Replaced after each metadata patch, because the next write needs the new resourceVersion. */
  resource: MatrixKVKeyspace;
  /** As far as this reconcile has got. */
  observed: Observed;
  move: MoveProgress;
}

const REQUEUE_BUSY_MS = 10_000;
/** The reasons that end within seconds as a rule, and whose end no watch reports. */
const BRIEF: ReadonlySet<string> = new Set(['WaitingForNodes', 'CertificateNotIssued']);
const REQUEUE_BRIEF_MS_MIN = 1_000;
/** Long, because each reconcile costs a dozen requests, and a survey notices most changes. */
const REQUEUE_IDLE_MS = 5 * MINUTE_MS;
/** Very long, because Kamaji always signs for ten years and ignores the expiry of its CA. */
const CLIENT_AUTHORITY_LIFETIME_MS = 100 * 365 * 24 * HOUR_MS;

/** Returns the time until the next reconcile, or undefined if the resource needs none. */
export async function reconcileKeyspace(
  key: ObjectKey,
  options: KeyspaceControllerOptions,
): Promise<number | undefined> {
  const resource: MatrixKVKeyspace | undefined = await options.kube.get(KINDS.keyspace, key);
  const isDeleted = resource?.metadata.deletionTimestamp !== undefined;
  if (resource === undefined || (isDeleted && !resource.metadata.finalizers?.includes(FINALIZER))) {
    exportReady(key, { ...options, ready: undefined, cluster: undefined });
    options.admissions.delete(formatKey(key));
    return undefined;
  }
  const observed = { full: NOT_REPORTED, usage: resource.status?.usage };
  const context: Context = { ...options, resource, observed, move: lastProgressOf(resource) };
  let cluster: World | undefined;
  let ready: Finding | undefined;
  let backedUp: BackedUp | undefined;
  try {
    cluster = await findCluster(context);
    context.move = cluster ? await moveIfWanted(cluster, context) : { place: {} };
    const { place, finding } = context.move;
    if (place.movingFrom !== undefined) {
      [ready, backedUp] = [no('Moving', finding?.message ?? ''), JUST_MOVED];
    } else {
      backedUp = cluster ? options.backedUpOf(resource) : WITHOUT_CLUSTER;
      ready = await (isDeleted ? finalize(cluster, context) : provide(cluster, context));
    }
  } catch (error) {
    if (error instanceof AssertionError) throw error;
    ready = no('Retrying', describeFailure(error));
  }
  // The gauge comes first, because the status may be what the operator cannot write.
  exportReady(key, { ...options, ready, cluster });
  if (ready === undefined) return undefined;
  const found = { ...context.observed, ready, backedUp: settle(resource, backedUp), cluster };
  await writeStatus({ ...found, move: context.move }, context);
  if (isMoving(context.move.place) || context.move.finding) return moveDelayMs(context.move);
  if (!isProvided(ready)) return retryDelayMs(ready, context);
  // A short-lived certificate must be renewed before its last sixth begins.
  return Math.min(REQUEUE_IDLE_MS, (cluster?.tls?.spec.durationMs ?? Infinity) / 12);
}

/** No watch reports that the target has opened, and writes fail until the operator notices it. */
function moveDelayMs({ finding }: MoveProgress): number {
  const needsUser = finding?.status !== 'True' || finding.reason === 'WaitingForClients';
  return needsUser ? REQUEUE_BUSY_MS : REQUEUE_BRIEF_MS_MIN;
}

/** A brief wait is polled at a tenth of its duration, so one that is stuck slows down. */
function retryDelayMs({ reason }: Finding, { resource, clock }: Context): number {
  if (!BRIEF.has(reason)) return REQUEUE_BUSY_MS;
  const before = conditionOf(resource, 'Ready');
  const waitedMs = before?.status === 'False' ? heldMs(before, clock.wallNow()) : 0;
  return Math.min(REQUEUE_BUSY_MS, Math.max(REQUEUE_BRIEF_MS_MIN, waitedMs / 10));
}

/** A cluster that does not allow the resource's namespace counts as missing, whatever its state. */
async function findCluster(context: Context): Promise<World | undefined> {
  const { resource } = context;
  const key = clusterKeyOf(resource);
  if (!isKeyspaceName(storedNameOf(resource))) return undefined;
  if (isCrossNamespace(resource)) {
    const cluster = await context.readCluster(key);
    if (!cluster || !findAllowed(cluster, resource.metadata.namespace)) return undefined;
  }
  return await context.observeCluster(key);
}

async function moveIfWanted(cluster: World, context: Context): Promise<MoveProgress> {
  const { resource } = context;
  if (isCrossNamespace(resource)) return { place: {} };
  const { name, namespace } = cluster.cluster.metadata;
  const isWanted = resource.status?.cluster !== undefined && wantedClusterOf(resource) !== name;
  if (!isWanted && !isMoving(context.move.place)) return { place: { cluster: name } };
  return await context.advanceMove({
    resource,
    cluster,
    observeCluster: (other) => context.observeCluster({ namespace, name: other }),
    surveys: context.surveys,
    backedUpOf: context.backedUpOf,
    execute: (action, of) => execute(action, { cluster: of, context }),
  });
}

function describeNotFound(resource: MatrixKVKeyspace): Finding {
  const name = storedNameOf(resource);
  if (!isKeyspaceName(name)) {
    const message = `the keyspace ${name} would have more than ${KEYSPACE_NAME_LENGTH_MAX} characters: use a shorter name`;
    return no('NameTooLong', message);
  }
  const other = isCrossNamespace(resource) ? ', or does not allow this namespace' : '';
  return no('ClusterNotFound', `MatrixKVCluster ${clusterNameOf(resource)} does not exist${other}`);
}

/** Sets the readiness gauge. An undefined `ready` removes it, because the resource is gone. */
function exportReady(
  key: ObjectKey,
  {
    gauges,
    ready,
    cluster,
  }: KeyspaceControllerOptions & {
    readonly ready: Finding | undefined;
    readonly cluster: World | undefined;
  },
): void {
  const isHeld = cluster !== undefined && (cluster.spec.isPaused || isStopped(cluster.cluster));
  const value = ready?.status === 'True' ? 1 : isHeld || isProvided(ready) ? -1 : 0;
  const labels = { namespace: key.namespace ?? '', name: key.name };
  const gauge = { metric: KEYSPACE_READY, labels, value };
  gauges.replace(`${KINDS.keyspace.kind} ${formatKey(key)}`, ready ? [gauge] : []);
}

async function provide(cluster: World | undefined, context: Context): Promise<Finding> {
  const { resource } = context;
  if (cluster === undefined) {
    context.observed = { full: NOT_REPORTED };
    return describeNotFound(resource);
  }
  const world = await observeReleased(cluster, context);
  context.observed = observedIn(world, context);
  const { actions, problem } = planKeyspace(world);
  for (const action of actions) await execute(action, { cluster, context });
  const { state } = context.observed;
  const pending = state?.state === 'ReplacementPending' && describeState(state);
  const caveats = [describeCappedQuota(world), describeOversizedKey(world), pending].filter(
    Boolean,
  );
  const message = `clients can connect with Secret ${objectName(resource)}`;
  return (
    problem ??
    (state && describeUnready(state)) ??
    yes('Available', caveats.length > 0 ? `${message}, but ${caveats.join(', and ')}` : message)
  );
}

/** The last figures stay while the keyspace cannot be read. Those of another owner never show. */
function observedIn(world: KeyspaceWorld, { surveys, clock }: Context): Observed {
  const { resource, stored } = world;
  const full = fullConditionOf(world);
  const shown = resource.status?.usage;
  if (!('users' in stored)) return { full, usage: shown };
  const existing = existingIn(world);
  if (existing === undefined || describeUnclaimed(world) !== undefined) return { full };
  const { requestsPerSecond = 0 } = surveys.sightingOf(resource) ?? shown ?? {};
  const usage = usageAt(existing.keyspace, { requestsPerSecond, now: clock.wallNow() });
  return { full, state: stateIn(world, existing), usage: settleUsage(shown, usage) };
}

/** The access of a former owner ends first, whatever else stops this resource. */
async function observeReleased(cluster: World, context: Context): Promise<KeyspaceWorld> {
  const input = { resource: context.resource, cluster, destination: context.move.destination };
  const world = await observeKeyspace(input, context);
  const existing = existingIn(world);
  if (existing === undefined || cluster.spec.isPaused || !needsRelease(world, existing))
    return world;
  await releaseKeyspace(targetOf(cluster, context), cluster.cluster);
  return await observeKeyspace(input, context);
}

/**
 * Releases or deletes the keyspace and removes the finalizer, or returns why it cannot yet. Garbage
 * collection then removes the resource's objects.
 */
async function finalize(
  cluster: World | undefined,
  context: Context,
): Promise<Finding | undefined> {
  const { resource, kube } = context;
  if (isMoving(context.move.place)) return no('Revoking', 'the move is being canceled');
  if (cluster !== undefined) {
    if (trustedDatabaseOf(cluster) === undefined) {
      return no('Revoking', describeUnavailable(cluster).message);
    }
    const target = targetOf(cluster, context);
    // Always include the resource's own user, because an interrupted grant leaves only its role.
    const users = (await readUsers(target)).map(({ name }) => name);
    await deleteRoles(target, [newUserOf(resource), ...users]);
    if (deletesData(resource)) {
      if (cluster.spec.isPaused) return no('Revoking', 'the cluster has spec.paused');
      const world = await observeKeyspace({ resource, cluster }, context);
      if (!('users' in world.stored)) return no('Revoking', world.stored.message);
      const existing = existingIn(world);
      if (existing !== undefined && mayDelete(world, existing)) await deleteKeyspace(target);
    }
    await releaseKeyspace(target, cluster.cluster);
    if (isCrossNamespace(resource))
      await deleteIssuerObjects(kube, { cluster: cluster.cluster, keyspace: target.keyspace });
  }
  const finalizers = resource.metadata.finalizers?.filter((name) => name !== FINALIZER);
  await patchMetadata(context, { finalizers });
  return undefined;
}

async function execute(
  action: KeyspaceAction,
  { cluster, context }: { readonly cluster: World; readonly context: Context },
): Promise<void> {
  switch (action.type) {
    case 'write':
      return write(action.object, { ...context, cluster });
    case 'delete':
      return deleteObject(context.kube, action.object);
    case 'issue': {
      const request = { ...action, isClientOnly: true };
      const { pair } = await signCertificate(request, { ...context, cluster: cluster.cluster });
      return write(withKeyPair(action.object, pair), { ...context, cluster });
    }
    case 'issue-bridge': {
      const { commonName, uri, durationMs } = action.profile;
      const names = { commonName, uris: [uri], hosts: [], isClientOnly: true };
      const dates = validity(context.clock, durationMs);
      const pair = await issueCertificate(action.authority, { ...names, ...dates });
      return write(withKeyPair(action.object, pair), { ...context, cluster });
    }
    case 'withdraw-switch':
      return patchMetadata(context, { annotations: { [SWITCH_TO]: null } });
    case 'create-authority':
      return createClientAuthority(cluster, context);
    case 'trust':
      return trustAuthority(targetOf(cluster, context), action.pem);
    case 'annotate-cluster': {
      const metadata = { annotations: { [KEYSPACES_ANNOTATION]: 'true' } };
      await context.kube.patch(KINDS.cluster, keyOf(cluster.cluster), { metadata });
      return;
    }
    case 'reconcile-cluster':
      return context.requeueCluster(keyOf(cluster.cluster));
    case 'annotate-pod': {
      const metadata = { annotations: action.annotations };
      await context.kube.patch(KINDS.pod, keyOf(action.pod), { metadata });
      return;
    }
    case 'add-finalizer':
      return patchMetadata(context, {
        finalizers: [...(context.resource.metadata.finalizers ?? []), FINALIZER],
      });
    case 'mark-stored': {
      const annotations = {
        [STORED_IN]: context.resource.metadata.uid,
        [FIRST_OWNER]: action.firstUid ?? null,
      };
      return patchMetadata(context, { annotations });
    }
    case 'create':
      return createKeyspace(targetOf(cluster, context), action.settings);
    case 'configure':
      return configureKeyspace(targetOf(cluster, context), action.settings);
    case 'adopt':
      return configureKeyspace(targetOf(cluster, context), action.changes);
    case 'withdraw-adoption': {
      const keyspace = storedNameOf(context.resource);
      return withdrawDecision(context.kube, {
        cluster: cluster.cluster,
        decision: 'adopt',
        keyspace,
      });
    }
    case 'grant':
      return grantUser(targetOf(cluster, context), action.user);
    case 'revoke':
      return revokeUsers(targetOf(cluster, context), [action.user]);
    default:
      return unreachable(action);
  }
}

/** Creates the CA's user first, so that an interrupted attempt is found and its CA replaced. */
async function createClientAuthority(cluster: World, context: Context): Promise<void> {
  const { resource, clock } = context;
  // The common name selects the keyspace. Kamaji 1.0 signs only with RSA.
  const request = { commonName: objectName(inClusterNamespace(resource)), isRsa: true };
  const dates = validity(clock, CLIENT_AUTHORITY_LIFETIME_MS);
  const { cert, key } = await createAuthority({ ...request, ...dates });
  const authority = must(authoritiesIn(cert)[0], 'The certificate is that of an authority');
  const target = targetOf(cluster, context);
  await createUser(target, authorityUserOf(resource, authority));
  await trustAuthority(target, authority.pem);
  const secret = authoritySecretOf({ resource, cluster }, { cert: authority.pem, key });
  await write(secret, { ...context, cluster });
}

function targetOf(cluster: World, { database, resource }: Context): KeyspaceTarget {
  const { source } = must(trustedDatabaseOf(cluster), 'A node of the cluster has responded');
  return { database, node: source, keyspace: storedNameOf(resource) };
}

async function write(
  object: KubeObject,
  context: Context & { readonly cluster: World },
): Promise<void> {
  const { kube, resource } = context;
  const isOwn = (live: KubeObject): boolean =>
    object.kind === KINDS.certificate.kind
      ? isCertificateOf(live, context)
      : isObjectOf(live, resource);
  const conflictOf = (live: KubeObject): string => (isOwn(live) ? '' : describeForeign(live));
  const admissions = context.admissions.getOrInsert(formatKey(keyOf(resource)), new Map());
  await writeObject(object, { kube, conflictOf, admissions });
}

async function patchMetadata(context: Context, change: JsonObject): Promise<void> {
  const { kube, resource } = context;
  const metadata = { ...change, resourceVersion: resource.metadata.resourceVersion };
  context.resource = await kube.patch(KINDS.keyspace, keyOf(resource), { metadata });
}

async function writeStatus(
  found: Found,
  { kube, clock, events, resource }: Context,
): Promise<void> {
  const { ready, full } = found;
  const status = statusOf(found, { resource, now: clock.wallNow() });
  if (hasStatus(resource, status)) return;
  await applyStatus(kube, resource, status);
  const before = conditionOf(resource, 'Full');
  const hasEnded = before?.status === 'True' && full.status === 'False';
  if (hasEnded || (full.status === 'True' && full.reason !== before?.reason)) {
    const type = hasEnded ? 'Normal' : 'Warning';
    events.record({ about: resource, type, reason: full.reason, message: full.message });
  }
  const moving = found.move.finding;
  if (moving !== undefined && moving.reason !== conditionOf(resource, 'Moving')?.reason) {
    const type = moving.status === 'True' ? 'Normal' : 'Warning';
    events.record({ about: resource, type, reason: moving.reason, message: moving.message });
  }
  const { reason, message } = ready;
  if (reason === conditionOf(resource, 'Ready')?.reason) return;
  const isExpected = isProvided(ready) || ['WaitingForNodes', 'Moving'].includes(reason);
  events.record({ about: resource, type: isExpected ? 'Normal' : 'Warning', reason, message });
}
