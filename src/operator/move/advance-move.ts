// Takes the next step in the move of a MatrixKVKeyspace to another cluster (ADR 0086). Each step
// starts from the status and from what it observes, so the operator may stop after any request.
//
//   {cluster: A} → {cluster: A, movingTo: B} → {cluster: B, movingFrom: A} → {cluster: B}
//
// Invariants: clients reach B only after the second arrow, which needs B open and A read-only. A
// becomes writable again only after B can no longer open, and is deleted only after that arrow.
// If A has no keyspace, there is nothing to copy, and the second state is skipped.

import type { KeyspaceStatus } from '../../lib/api/keyspace/keyspace-service.ts';
import { AssertionError, must } from '../../lib/kernel/assert.ts';
import { KEYSPACES_ANNOTATION } from '../cluster/tls-names.ts';
import { type DatabaseClient, describeFailure } from '../database/database-client.ts';
import { deleteObject } from '../execute/object-writer.ts';
import {
  configureKeyspace,
  createUser,
  deleteKeyspace,
  discardKeyspace,
  type KeyspaceTarget,
  readKeyspace,
  readUsers,
  revokeUsers,
} from '../keyspace/keyspace-client.ts';
import { findWithoutHost, observeKeyspace } from '../keyspace/observe-keyspace.ts';
import { type MoveInput, type MoveProgress, placeOf, wantedClusterOf } from '../keyspace/place.ts';
import { planAuthority, publishedAuthorityOf } from '../keyspace/plan-authority.ts';
import { planBridge } from '../keyspace/plan-bridge.ts';
import { planHost } from '../keyspace/plan-host.ts';
import { authorityUserOf, FINALIZER, objectName, SWITCH_TO } from '../keyspace/resource.ts';
import { requiresTls } from '../model/tls-mode.ts';
import { conditionOf, trustedDatabaseOf, type World } from '../model/world.ts';
import { type Finding, no, yes } from '../status/finding.ts';
import { type JobOptions, jobNameOf, readRun, startJob } from './move-job.ts';
import { findClusterObstacle, findObstacle, isOwnCopy, nameOf } from './obstacles.ts';

export interface MoveOptions extends JobOptions {
  readonly database: DatabaseClient;
}

type Move = MoveInput & MoveOptions;

/** The status has one of these reasons before a Job starts, and until its effects are undone. */
const RUNNING = ['Copying', 'Canceling'];

/** A failure shows in the condition `Moving`, because it does not harm the keyspace. */
export async function advanceMove(input: MoveInput, options: MoveOptions): Promise<MoveProgress> {
  const move = { ...input, ...options };
  const place = placeOf(move.resource);
  const { movingTo, movingFrom } = place;
  const destination = movingTo === undefined ? undefined : await move.observeCluster(movingTo);
  try {
    if (movingFrom !== undefined) return await removeSource(move, movingFrom);
    return await (movingTo === undefined ? accept(move) : proceed(move, destination));
  } catch (error) {
    if (error instanceof AssertionError) throw error;
    const { status = 'False', reason = 'MoveRejected' } =
      conditionOf(move.resource, 'Moving') ?? {};
    return { place, destination, finding: { status, reason, message: describeFailure(error) } };
  }
}

async function accept(move: Move): Promise<MoveProgress> {
  const { resource, cluster } = move;
  const [place, name] = [placeOf(resource), wantedClusterOf(resource)];
  const target = name.includes('/') ? undefined : await move.observeCluster(name);
  if (target !== undefined && (await hasNothingToMove(move)))
    return { place: { cluster: name, movingFrom: nameOf(cluster) }, finding: switching(name) };
  const obstacle = target
    ? await readObstacle(move, target)
    : `namespace ${resource.metadata.namespace} has no MatrixKVCluster ${name}, and a keyspace moves only within its namespace`;
  if (obstacle !== undefined) return { place, finding: rejected(move, obstacle) };
  if (!resource.metadata.finalizers?.includes(FINALIZER))
    await move.execute({ type: 'add-finalizer' }, cluster);
  // An earlier confirmation says nothing about the Secrets of this move.
  if (resource.metadata.annotations?.[SWITCH_TO] !== undefined)
    await move.execute({ type: 'withdraw-switch' }, cluster);
  return { place: { ...place, movingTo: name }, finding: preparing(name) };
}

async function proceed(move: Move, destination: World | undefined): Promise<MoveProgress> {
  const { resource, cluster, kube } = move;
  const place = placeOf(resource);
  const [from, to] = [nameOf(cluster), must(place.movingTo, 'The move was accepted')];
  const isWanted = destination !== undefined && wantedClusterOf(resource) === to;
  const at = (finding: Finding): MoveProgress => ({ place, destination, finding });
  const run = await readRun(resource, kube);
  const job = `Job ${jobNameOf(resource)}`;
  const copying = at(yes('Copying', `${job} copies the keyspace to cluster ${to}`));
  if (!isWanted && run.job !== undefined) await deleteObject(kube, run.job);
  const mayHaveRun = RUNNING.includes(conditionOf(resource, 'Moving')?.reason ?? '');
  if (mayHaveRun) {
    // The Job changes the target last, so the reads are in the same order.
    const source = await readKeyspace(keyspaceIn(cluster, move));
    const needsTarget = destination !== undefined && (isWanted || source?.readOnly === true);
    const copy = await readCopy(move, destination).catch((error: unknown) => {
      if (needsTarget) throw error;
      return undefined;
    });
    if (copy?.phase === 'open') {
      // The source may have become read-only since it was read.
      if ((await readKeyspace(keyspaceIn(cluster, move)))?.readOnly !== false)
        return { place: { cluster: to, movingFrom: from }, finding: switching(to) };
    } else if (isWanted && run.job !== undefined && !run.hasEnded) return copying;
    else await rollBack(move, { source, copy, destination });
  }
  if (!isWanted) {
    if (!mayHaveRun || !(run.hasPod || run.job)) return { place: { cluster: from } };
    return at(yes('Canceling', `the pod of ${job} has not stopped yet`));
  }
  if (mayHaveRun && run.hasPod) return at(yes('Copying', `an earlier pod of ${job} still runs`));
  if (run.job !== undefined) {
    const message = `the keyspace stays in cluster ${from}: see kubectl logs -n ${resource.metadata.namespace} job/${jobNameOf(resource)}, and delete that Job to try again`;
    return at(no('MoveFailed', message));
  }
  const obstacle = await readObstacle(move, destination);
  if (obstacle !== undefined) return at(rejected(move, obstacle));
  const waiting = requiresTls(cluster) ? await prepareTrust(move, destination) : undefined;
  if (waiting !== undefined) return at(waiting);
  if (mayHaveRun)
    await startJob(resource, { from: cluster.cluster, to: destination.cluster }, move);
  return copying;
}

/** A discard fails if the copy has opened, and keeps it from opening later. */
async function rollBack(
  move: Move,
  found: Readonly<Record<'source' | 'copy', KeyspaceStatus | undefined>> & {
    readonly destination: World | undefined;
  },
): Promise<void> {
  const { source, copy, destination } = found;
  if (copy && destination) await discardKeyspace(keyspaceIn(destination, move), copy.source);
  if (source?.readOnly === true)
    await configureKeyspace(keyspaceIn(move.cluster, move), { readOnly: false });
}

/** Returns what the move waits for until clients can use both clusters. */
async function prepareTrust(move: Move, destination: World): Promise<Finding | undefined> {
  const { resource, cluster } = move;
  const [to, target] = [nameOf(destination), { resource, cluster: destination }];
  if (destination.cluster.metadata.annotations?.[KEYSPACES_ANNOTATION] === undefined)
    await move.execute({ type: 'annotate-cluster' }, destination);
  const host = planHost({ ...target, lacksHost: await findWithoutHost(target, move) });
  for (const action of host.actions) await move.execute(action, destination);
  if (host.problem !== undefined) return yes('PreparingTarget', host.problem.message);
  // The controller publishes the Secrets.
  const world = await observeKeyspace({ resource, cluster, destination }, move);
  const authority = publishedAuthorityOf(world);
  const plans = [planBridge(world), planAuthority(world, { isOpen: true })];
  const isPublished = plans.every((plan) => plan?.actions.length === 0);
  if (authority === undefined || !isPublished || !destination.tls?.trusted.length)
    return preparing(to);
  const [keyspace, user] = [keyspaceIn(destination, move), authorityUserOf(resource, authority)];
  const users = (await readUsers(keyspace)).map(({ name }) => name);
  // The users of an earlier stay have lost their permission.
  await revokeUsers(
    keyspace,
    users.filter((name) => name !== user),
  );
  // Without this user, the controller would replace the authority after the move.
  if (!users.includes(user)) await createUser(keyspace, user);
  const { name, namespace, annotations } = resource.metadata;
  if (annotations?.[SWITCH_TO] === to) return undefined;
  const message = `restart the clients with the new files of Secret ${objectName(resource)}, and then run kubectl annotate mkvkeyspace -n ${namespace} ${name} ${SWITCH_TO}=${to}`;
  return yes('WaitingForClients', message);
}

/**
 * The source goes before the Service switches, so that no client reads stale data there. Writes
 * fail meanwhile, so its users are left to the sweeper. It stays if it has become the only copy.
 */
async function removeSource(move: Move, from: string): Promise<MoveProgress> {
  const { resource, cluster, kube } = move;
  const former = await move.observeCluster(from);
  const keyspace = former && keyspaceIn(former, move);
  const source = keyspace && (await readKeyspace(keyspace));
  const isOwn = source?.phase === 'open' && source.owner?.uid === resource.metadata.uid;
  if (keyspace && isOwn && (await readCopy(move, cluster))?.phase === 'open') {
    if (source.readOnly !== true)
      throw new Error(`the keyspace was made writable in cluster ${from}: delete it there`);
    await deleteKeyspace(keyspace);
  }
  const { job } = await readRun(resource, kube);
  if (job !== undefined) await deleteObject(kube, job);
  return { place: { cluster: nameOf(cluster) } };
}

/** The status can name such a cluster after a loss of data, or of the status itself. */
async function hasNothingToMove(move: Move): Promise<boolean> {
  if (findClusterObstacle(move.cluster) !== undefined) return false;
  return (await readKeyspace(keyspaceIn(move.cluster, move))) === undefined;
}

async function readObstacle(move: Move, target: World): Promise<string | undefined> {
  const { resource, cluster } = move;
  const obstacle = findClusterObstacle(cluster) ?? findClusterObstacle(target);
  if (obstacle !== undefined) return obstacle;
  const sideOf = async (one: World) => ({
    cluster: one,
    keyspace: await readKeyspace(keyspaceIn(one, move)),
    backedUp: move.backedUpOf({ ...resource, status: { cluster: nameOf(one) } }),
  });
  return findObstacle({ resource, source: await sideOf(cluster), target: await sideOf(target) });
}

async function readCopy(
  move: Move,
  destination: World | undefined,
): Promise<KeyspaceStatus | undefined> {
  const found = destination && (await readKeyspace(keyspaceIn(destination, move)));
  return isOwnCopy(found, move.resource) ? found : undefined;
}

function keyspaceIn(cluster: World, { database, resource }: Move): KeyspaceTarget {
  const view = trustedDatabaseOf(cluster);
  if (view === undefined) throw new Error(`cluster ${nameOf(cluster)} does not respond`);
  return { database, node: view.source, keyspace: resource.metadata.name };
}

function rejected({ cluster }: Move, obstacle: string): Finding {
  return no('MoveRejected', `the keyspace stays in cluster ${nameOf(cluster)}: ${obstacle}`);
}

function preparing(to: string): Finding {
  return yes('PreparingTarget', `the Service and the Secrets are being prepared for cluster ${to}`);
}

function switching(to: string): Finding {
  return yes('Switching', `the clients are being switched to cluster ${to}`);
}
