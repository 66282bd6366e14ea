// The observed state: everything that one reconcile knows about a cluster. It is the only
// input of `plan.ts`, so every decision can be covered by a table-driven test.

import type { Restore } from '../../lib/api/admin/activity.ts';
import { parseTime } from '../../lib/kernel/clock.ts';
import type { ClusterSpec, Component, MatrixKVCluster } from '../cluster/custom-resource.ts';
import { claimName, LABELS, ordinalOf, setName } from '../cluster/names.ts';
import { isOwnPod } from '../cluster/ownership.ts';
import type { Contact } from '../database/database-client.ts';
import { type DatabaseView, type StoreView, storeOf } from '../database/database-view.ts';
import type {
  ClusterNode,
  Condition,
  KubeObject,
  PersistentVolume,
  Pod,
  StatefulSet,
  StorageClass,
  VolumeClaim,
} from '../kube/objects.ts';
import { isOffVolume } from '../objects/data-location.ts';
import type { TlsState } from './tls-state.ts';

export interface ClusterObjects {
  readonly cluster: MatrixKVCluster;
  /** The objects that the operator created for this cluster. */
  readonly owned: readonly KubeObject[];
  readonly pods: readonly Pod[];
  readonly claims: readonly VolumeClaim[];
  /** Undefined if the operator is not permitted to read Nodes. */
  readonly nodes: ReadonlyMap<string, ClusterNode> | undefined;
}

export interface World extends ClusterObjects, Contact {
  readonly spec: ClusterSpec;
  /**
   * PersistentVolumes by name, for the PVCs of unschedulable pods only. Undefined when the operator
   * cannot read them.
   */
  readonly volumes: ReadonlyMap<string, PersistentVolume> | undefined;
  /**
   * The StorageClasses of PVCs that are unbound or differ from the spec. A class that does not
   * exist maps to undefined. The map itself is undefined if the operator cannot read classes.
   */
  readonly storageClasses: ReadonlyMap<string, StorageClass | undefined> | undefined;
  /** One message for each foreign object that has a name which this cluster needs. */
  readonly conflicts: readonly string[];
  /** The results of recent applies, as `admissionOf` identifies them. */
  readonly admissions: ReadonlySet<string>;
  /** Undefined if the nodes did not report it. */
  readonly restore: Restore | undefined;
  /** Undefined unless the cluster has TLS, or is still giving it up. */
  readonly tls: TlsState | undefined;
  /** The default for clusters that do not set `spec.image.repository`. */
  readonly imageRepository: string;
  /** Pod templates omit user and group IDs, as OpenShift requires. */
  readonly platformAssignsUserIds: boolean;
  /** Why the previous reconcile failed or was blocked, or '' if it was not. */
  readonly obstacle: string;
  /** Wall-clock time in milliseconds. */
  readonly now: number;
}

/** Chosen once. A resource that is recreated over retained PVCs takes the id from their labels. */
export function clusterIdOf({
  cluster,
  spec,
  claims,
}: Pick<World, 'cluster' | 'spec' | 'claims'>): string {
  const { name, uid = '' } = cluster.metadata;
  const kept = claims
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .map(({ metadata }) => metadata.labels?.[LABELS.clusterId])
    .find(Boolean);
  return spec.clusterId ?? cluster.status?.clusterID ?? kept ?? `${name}-${uid.slice(0, 8)}`;
}

export function hasConflicts({ conflicts }: World): boolean {
  return conflicts.length > 0;
}

export function setOf(
  world: Pick<World, 'cluster' | 'owned'>,
  component: Component,
): StatefulSet | undefined {
  const name = setName(world.cluster, component);
  return world.owned.find(
    (object): object is StatefulSet =>
      object.kind === 'StatefulSet' && object.metadata.name === name,
  );
}

/** Sorted by ascending ordinal. */
export function podsOf(world: Pick<World, 'pods'>, component: Component): readonly Pod[] {
  return world.pods
    .filter((pod) => pod.metadata.labels?.[LABELS.component] === component)
    .sort((a, b) => ordinalOf(a.metadata.name) - ordinalOf(b.metadata.name));
}

/** The pods that run the cluster's nodes, ready ones first. */
export function ownPods(world: Pick<World, 'cluster' | 'owned' | 'pods'>): readonly Pod[] {
  return world.pods
    .filter((pod) => isOwnPod(pod, world))
    .sort((a, b) => Number(isReady(b)) - Number(isReady(a)));
}

export function podNamed({ pods }: World, name: string): Pod | undefined {
  return pods.find(({ metadata }) => metadata.name === name);
}

export function claimOf(world: Pick<World, 'claims'>, pod: Pod): VolumeClaim | undefined {
  const name = claimName(pod.metadata.name);
  return world.claims.find((claim) => claim.metadata.name === name);
}

/** Whether the pod's PVC is being deleted. Its volume then lasts only as long as the pod. */
export function isClaimTerminating({ claims }: World, pod: string): boolean {
  const claim = claims.find(({ metadata }) => metadata.name === claimName(pod));
  return claim?.metadata.deletionTimestamp !== undefined;
}

/** True if deleting the pod would delete its data too. */
export function wouldLoseData(world: World, pod: Pod): boolean {
  return isOffVolume(pod) || isClaimTerminating(world, pod.metadata.name);
}

/** The operator reads only the volumes of unschedulable pods. */
export function volumeOf(world: World, pod: Pod): PersistentVolume | undefined {
  return world.volumes?.get(claimOf(world, pod)?.spec?.volumeName ?? '');
}

/** Excludes PVCs that are being deleted. */
export function claimsOf(
  { claims }: Pick<World, 'claims'>,
  component: Component,
): readonly VolumeClaim[] {
  return claims.filter(
    ({ metadata }) =>
      metadata.labels?.[LABELS.component] === component && metadata.deletionTimestamp === undefined,
  );
}

/** Whether the StorageClass is known not to exist. False if the operator has not read it. */
export function isClassMissing({ storageClasses }: World, name = ''): boolean {
  return storageClasses?.has(name) === true && storageClasses.get(name) === undefined;
}

export function databaseOf(world: World): DatabaseView | undefined {
  return typeof world.database === 'string' ? undefined : world.database;
}

/**
 * The view, if it shows this cluster and is bootstrapped. Another cluster may respond at a reused
 * pod IP, and its nodes may have the same names.
 */
export function trustedDatabaseOf(world: World): DatabaseView | undefined {
  const database = databaseOf(world);
  const isTrusted = database?.isBootstrapped === true && database.clusterId === clusterIdOf(world);
  return isTrusted ? database : undefined;
}

/** When the pod became unschedulable. This is never earlier than the loss of its Node. */
export function unschedulableSince(pod: Pod): number {
  const condition = conditionOf(pod, 'PodScheduled');
  return (condition?.status === 'False' && parseTime(condition.lastTransitionTime ?? '')) || 0;
}

export function storeOn(world: World, pod: string): StoreView | undefined {
  const database = databaseOf(world);
  return database && storeOf(database, pod);
}

export function conditionOf(
  { status }: { readonly status?: { readonly conditions?: readonly Condition[] } },
  type: string,
): Condition | undefined {
  return status?.conditions?.find((condition) => condition.type === type);
}

/** A terminating pod is not ready, regardless of its probes. */
export function isReady(pod: Pod): boolean {
  return (
    pod.metadata.deletionTimestamp === undefined && conditionOf(pod, 'Ready')?.status === 'True'
  );
}

/** The time since the condition's last transition, or 0 if it is unknown. */
export function heldMs(condition: Condition | undefined, now: number): number {
  const since = parseTime(condition?.lastTransitionTime ?? '');
  return since === undefined ? 0 : Math.max(0, now - since);
}

function revisionOf(pod: Pod): string {
  return pod.metadata.labels?.['controller-revision-hash'] ?? '';
}

/** Whether the pod has an older template. False until its StatefulSet observes the newest one. */
export function isOutdated(pod: Pod, set: StatefulSet | undefined): boolean {
  const revision = newestRevision(set);
  return revision !== undefined && revisionOf(pod) !== revision;
}

export function newestRevision(set: StatefulSet | undefined): string | undefined {
  const isSeen = set?.status?.observedGeneration === set?.metadata.generation;
  return isSeen ? set?.status?.updateRevision : undefined;
}

/** Whether the Node is not Ready or was deleted. False if the operator cannot read Nodes. */
export function isNodeLost({ nodes }: World, name: string): boolean {
  if (nodes === undefined) return false;
  const node = nodes.get(name);
  return node === undefined || conditionOf(node, 'Ready')?.status !== 'True';
}
