// Finds foreign objects that have a name which the cluster needs. The caches hold only objects with
// our labels, so each needed name that they lack is looked up on the API server. A complete cluster
// therefore costs no request.

import type { Component, MatrixKVCluster } from '../cluster/custom-resource.ts';
import { COMPONENTS, claimName, ordinalOf, podName, selectorOf } from '../cluster/names.ts';
import { controllerOf, isOwnClaim, isOwnObject, otherClusterOf } from '../cluster/ownership.ts';
import { KINDS, type KubeClient } from '../kube/kube-client.ts';
import { keyOf } from '../kube/object-key.ts';
import type { KubeObject } from '../kube/objects.ts';
import { kindOf } from '../kube/resource-paths.ts';
import { hasServed } from '../model/history.ts';
import { memberCountOf, prophetReplicasNow } from '../model/membership.ts';
import { setOf, type World } from '../model/world.ts';
import { desiredOf, liveOf } from '../plan/object-changes.ts';
import { withTemporarySpec } from '../policies/move-volumes.ts';
import { dataReplicasNow } from '../policies/scale-in.ts';

/** Returns the world with its conflicts, and with any owned objects that the caches missed. */
export async function withConflicts(world: World, kube: KubeClient): Promise<World> {
  const { cluster } = world;
  const { namespace } = cluster.metadata;
  const { shared, prophet, data } = desiredOf(world);
  const unseen = [...shared, ...prophet, ...data].filter((object) => !liveOf(world, object));
  const objects = await found(unseen.map((object) => kube.get(kindOf(object), keyOf(object))));
  const owned = [...world.owned, ...objects.filter((object) => isOwnObject(object, cluster))];
  const claims = await found(
    upcomingClaims(withTemporarySpec({ ...world, owned })).map((name) =>
      kube.get(KINDS.volumeClaim, { namespace, name }),
    ),
  );
  const foreign = [
    ...objects.filter((object) => !isOwnObject(object, cluster)),
    ...claims.filter((claim) => !isOwnClaim(claim, cluster)),
  ];
  const conflicts = foreign.map((object) => describeConflict(object, cluster));
  return { ...world, owned, conflicts: [...world.conflicts, ...conflicts] };
}

export function describeConflict(object: KubeObject, cluster: MatrixKVCluster): string {
  const subject = `${object.kind} ${object.metadata.name}`;
  const owner = controllerOf(object) ?? otherClusterOf(object, cluster);
  if (owner?.kind === cluster.kind && owner.name === cluster.metadata.name) {
    return `${subject} belongs to a deleted cluster of the same name and awaits garbage collection`;
  }
  if (owner !== undefined)
    return `${subject} already exists and belongs to ${owner.kind} ${owner.name}`;
  if (object.kind !== KINDS.volumeClaim.kind) {
    return `${subject} already exists and does not belong to this cluster: delete it, or use another name for the cluster`;
  }
  const labels = Object.entries(selectorOf(cluster)).map((label) => label.join('='));
  return `${subject} already exists without the labels ${labels.join(' and ')}`;
}

/** The uncached PVC names of pods to be added. A StatefulSet would mount any PVC of that name. */
function upcomingClaims(world: World): readonly string[] {
  const { cluster, spec, claims } = world;
  if (spec.isSuspended) return [];
  // Report a conflict before the member is added, while a lower replica count still resolves it.
  const prophet = Math.max(spec.prophet.replicas, prophetReplicasNow(world));
  const replicas = { prophet, data: dataReplicasNow(world) };
  return COMPONENTS.flatMap((component) =>
    Array.from({ length: replicas[component] }, (_, ordinal) =>
      claimName(podName(cluster, { component, ordinal })),
    ).slice(usedClaimCount(world, component)),
  ).filter((name) => !claims.some(({ metadata }) => metadata.name === name));
}

/** How many PVCs the cluster has used. They stay its own while suspended, even without labels. */
function usedClaimCount(world: World, component: Component): number {
  const running = setOf(world, component)?.spec?.replicas ?? 0;
  if (running > 0 || !hasServed(world)) return running;
  if (component === 'prophet') return memberCountOf(world);
  const stores = (world.cluster.status?.stores ?? []).filter(({ state }) => state !== 'Removed');
  return Math.max(-1, ...stores.map(({ pod }) => ordinalOf(pod))) + 1;
}

async function found(
  reads: readonly Promise<KubeObject | undefined>[],
): Promise<readonly KubeObject[]> {
  return (await Promise.all(reads)).filter((object) => object !== undefined);
}
