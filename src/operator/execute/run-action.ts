// Executes one action, and provides the safety check that precedes a disruptive one.

import { unreachable } from '../../lib/kernel/assert.ts';
import { LABELS } from '../cluster/names.ts';
import type { DatabaseClient } from '../database/database-client.ts';
import type { NodeEndpoint } from '../database/database-view.ts';
import type { KubeClient } from '../kube/kube-client.ts';
import type { KubeObject, Pod } from '../kube/objects.ts';
import type { Action } from '../model/actions.ts';
import { isJoinConfigured } from '../model/membership.ts';
import { databaseOf, storeOn, type World } from '../model/world.ts';
import { votersOf } from '../policies/member-changes.ts';
import { deleteObject } from './object-writer.ts';

/** Every action is idempotent. */
export async function runAction(
  action: Action,
  world: World,
  { kube, database }: { readonly kube: KubeClient; readonly database: DatabaseClient },
): Promise<void> {
  switch (action.type) {
    case 'remake-pod':
    case 'restart-pod':
      return await deleteObject(kube, action.pod);
    case 'replace-volume':
    case 'replace-member-volume':
    case 'move-volume':
    case 'recreate-claim':
      // Delete the PVC first; it stays Terminating until its pod is gone. In the opposite order, a
      // new pod could still mount the old volume.
      await deleteObject(kube, action.claim);
      return await deleteObject(kube, action.pod);
    case 'delete-claim':
      return await deleteObject(kube, action.claim);
    case 'fit-claim':
      await kube.apply(desiredClaim(action));
      return;
    case 'add-member':
      return await database.addMember(sourceOf(world), {
        name: action.pod,
        address: action.address,
        force: isJoinConfigured(world),
      });
    case 'remove-member':
      return await database.removeMember(sourceOf(world), {
        name: action.pod,
        id: action.memberId,
        force: isJoinConfigured(world),
      });
    case 'replace-member':
      return await database.replaceMember(sourceOf(world), {
        name: action.pod,
        id: action.memberId,
      });
    case 'unprotect':
      return await database.unprotect(sourceOf(world));
    case 'drain':
      return await database.drain(sourceOf(world), action.storeId);
    case 'cancel-drain':
      return await database.cancelDrain(sourceOf(world), action.storeId);
    default:
      return unreachable(action);
  }
}

/**
 * All PVC fields that the operator applies. Each apply must include all of them, because
 * server-side apply removes a field that its manager omits.
 */
function desiredClaim({
  claim: { apiVersion, kind, metadata },
  size,
  clusterId,
}: Extract<Action, { type: 'fit-claim' }>): KubeObject {
  const { name, namespace = 'default', uid = '' } = metadata;
  const wanted = {
    apiVersion,
    kind,
    metadata: { name, namespace, uid, labels: { [LABELS.clusterId]: clusterId } },
    spec: { resources: { requests: { storage: size } } },
  };
  return wanted;
}

/** Returns why Prophet does not allow the action now, or '' if it does. */
export async function checkSafety(
  action: Action,
  world: World,
  database: DatabaseClient,
): Promise<string> {
  switch (action.type) {
    case 'restart-pod':
    case 'replace-volume':
    case 'move-volume': {
      const { pod, type } = action;
      if (pod.metadata.labels?.[LABELS.component] === 'prophet') return checkMember(world, pod);
      const may = type === 'restart-pod' ? 'canRestart' : 'canForget';
      return checkStore(world, { pod, may }, database);
    }
    default:
      return '';
  }
}

async function checkStore(
  world: World,
  { pod, may }: { readonly pod: Pod; readonly may: 'canRestart' | 'canForget' },
  database: DatabaseClient,
): Promise<string> {
  const store = storeOn(world, pod.metadata.name);
  // No shard depends on a store that was removed or never joined.
  if (store === undefined || store.state === 'Removed') return '';
  const safety = await database.safety(sourceOf(world), store.id);
  return safety[may] ? '' : safety.blockers.join(', ') || `store ${store.id} is still needed`;
}

/** The other voters must be up and caught up. */
function checkMember(world: World, pod: Pod): string {
  if (databaseOf(world) === undefined) return 'Prophet does not respond';
  const others = votersOf(world).filter(({ name }) => name !== pod.metadata.name);
  const behind = others.find(({ isUp, isCaughtUp }) => isUp === false || isCaughtUp === false);
  return behind === undefined ? '' : `Prophet member ${behind.name} is down or lagging`;
}

/** Only the node that supplied the view is known to belong to this cluster. */
function sourceOf(world: World): NodeEndpoint {
  const source = databaseOf(world)?.source;
  if (source === undefined) throw new Error('No node of the cluster can be reached');
  return source;
}
