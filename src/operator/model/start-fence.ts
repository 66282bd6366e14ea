// Keeps data nodes from starting while a cluster with one copy moves onto its volumes (ADR 0063).
//
// A drained node exits, and the kubelet restarts it before the operator can delete its pod. Without
// a mount the node then has an empty directory, and one of an earlier release joins as a new store.
// Prophet would move shards there, and they would end with the pod. The ConfigMap is the only input
// of a pod that can change without stopping its node.

import { isObject, type JsonObject } from '../../lib/kernel/json-reader.ts';
import { KINDS } from '../kube/kube-client.ts';
import type { KubeObject, Pod } from '../kube/objects.ts';
import { restartsEmpty } from '../objects/data-location.ts';
import { ownedObject } from '../objects/owned-object.ts';
import { nodeContainerOf } from './pod-state.ts';
import { podNamed, podsOf, type World } from './world.ts';

/** An invalid role keeps a node from starting: every release logs it and exits. */
const FENCE = { MATRIXKV_ROLES: 'none while the operator moves a pod onto its PVC' };

/** The settings for the data pods' ConfigMap. The fence pauses while another pod has to start. */
export function startFenceOf(world: World): Readonly<Record<string, string>> {
  return needsFence(world) ? FENCE : {};
}

/** Returns the ConfigMap write that sets or lifts the fence, if due. It changes nothing else. */
export function fenceChangeOf(
  { cluster }: World,
  { desired, live }: { readonly desired: KubeObject; readonly live: KubeObject | undefined },
): readonly KubeObject[] {
  if (hasStartFence(desired) === hasStartFence(live)) return [];
  const { MATRIXKV_ROLES } = settingsOf(desired);
  const data = { ...settingsOf(live ?? desired), MATRIXKV_ROLES };
  return [ownedObject(cluster, { ...KINDS.configMap, name: desired.metadata.name }, { data })];
}

/** Why the store of this pod may not be drained yet, or '' if it may. */
export function describeMissingFence(world: World, name: string): string {
  const pod = podNamed(world, name);
  if (pod === undefined || !isHazard(world, pod)) return '';
  if (!needsFence(world)) return 'another data pod has to start first';
  return world.owned.some(hasStartFence) ? '' : 'the ConfigMap must be updated first';
}

function hasStartFence(object: KubeObject | undefined): boolean {
  return settingsOf(object)['MATRIXKV_ROLES'] === FENCE.MATRIXKV_ROLES;
}

function settingsOf(object: KubeObject | undefined): JsonObject {
  return object !== undefined && 'data' in object && isObject(object.data) ? object.data : {};
}

function needsFence(world: World): boolean {
  const pods = podsOf(world, 'data');
  const mustStart = (pod: Pod): boolean =>
    !isHazard(world, pod) && nodeContainerOf(pod)?.state?.running === undefined;
  return pods.some((pod) => isHazard(world, pod)) && !pods.some(mustStart);
}

/** Terminating pods count too, because the kubelet may already be restarting their nodes. */
function isHazard({ spec }: World, pod: Pod): boolean {
  return spec.replication === 1 && restartsEmpty(pod);
}
