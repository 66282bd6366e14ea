// Names, labels and addresses of a cluster's objects. Names are derived from the resource and never
// stored, so every reconcile finds the same objects.

import type { Component, MatrixKVCluster } from './custom-resource.ts';

export const PEER_PORT = 9080;
export const CLIENT_PORT = 8080;
/** A continuous backup serves its metrics and its coverage there. */
export const FOLLOWER_PORT = 9090;

export const COMPONENTS: readonly Component[] = ['prophet', 'data'];

export const LABELS = {
  name: 'app.kubernetes.io/name',
  instance: 'app.kubernetes.io/instance',
  component: 'app.kubernetes.io/component',
  managedBy: 'app.kubernetes.io/managed-by',
  /** On PVCs: the ID of the cluster whose data the volume holds. */
  clusterId: 'matrixkv.io/cluster-id',
  /** On pods with TLS: their mode. */
  tls: 'matrixkv.io/tls',
  /** Keeps the PodMonitors from a pod, such as those of `helm test`. */
  unmonitored: 'matrixkv.io/unmonitored',
  /** On the pods of continuous backups: the name of the cluster. */
  follows: 'matrixkv.io/follows',
  /** On the operator's pods. The chart lets no user change it. */
  operator: 'matrixkv.io/operator',
} as const;

/** On the PVCs of a bootstrapped cluster: the number of Prophet members. */
export const MEMBERS_ANNOTATION = 'matrixkv.io/prophet-members';

export const MANAGER = 'matrixkv-operator';

export function instanceLabels(cluster: MatrixKVCluster): Readonly<Record<string, string>> {
  return { ...selectorOf(cluster), [LABELS.managedBy]: MANAGER };
}

/** Selector labels. They must never change for a cluster, because selectors are immutable. */
export function selectorOf(
  cluster: MatrixKVCluster,
  component?: Component,
): Readonly<Record<string, string>> {
  return {
    [LABELS.name]: 'matrixkv',
    [LABELS.instance]: cluster.metadata.name,
    ...(component === undefined ? {} : { [LABELS.component]: component }),
  };
}

export function setName(cluster: MatrixKVCluster, component: Component): string {
  return `${cluster.metadata.name}-${component}`;
}

/** The position of a pod in its StatefulSet. */
export interface Slot {
  readonly component: Component;
  readonly ordinal: number;
}

export function podName(cluster: MatrixKVCluster, { component, ordinal }: Slot): string {
  return `${setName(cluster, component)}-${ordinal}`;
}

export function peerServiceName(cluster: MatrixKVCluster): string {
  return `${cluster.metadata.name}-peers`;
}

/** The pod's DNS name, which resolves from any namespace. */
export function podHost(cluster: MatrixKVCluster, pod: string): string {
  return `${pod}.${peerServiceName(cluster)}.${cluster.metadata.namespace ?? 'default'}.svc`;
}

export function peerAddress(cluster: MatrixKVCluster, pod: string): string {
  return `${podHost(cluster, pod)}:${PEER_PORT}`;
}

export const CLAIM_TEMPLATE = 'data';
/** A subdirectory, because the root of a volume may contain `lost+found`. */
export const DATA_DIRECTORY = '/data/matrixkv';

export function claimName(pod: string): string {
  return `${CLAIM_TEMPLATE}-${pod}`;
}

/** Returns undefined unless a StatefulSet of this cluster would give a PVC this name. */
export function parseClaimName(cluster: MatrixKVCluster, name: string): Slot | undefined {
  const slots = COMPONENTS.map((component) => ({ component, ordinal: ordinalOf(name) }));
  return slots.find((slot) => claimName(podName(cluster, slot)) === name);
}

/** The number at the end of a pod's name, or -1 for a pod that no StatefulSet created. */
export function ordinalOf(pod: string): number {
  const match = /-(\d+)$/.exec(pod);
  return match === null ? -1 : Number(match[1]);
}
