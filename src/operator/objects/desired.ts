// Builds the desired state of all objects of a cluster. The functions are pure: the same input
// yields the same objects. `plan.ts` decides which of them to apply, and when.

import { MEMBERS_MAX } from '../../lib/kernel/cluster/membership.ts';
import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import type { ClusterSpec, Component, MatrixKVCluster } from '../cluster/custom-resource.ts';
import {
  CLIENT_PORT,
  DATA_DIRECTORY,
  LABELS,
  PEER_PORT,
  peerAddress,
  peerServiceName,
  podName,
  selectorOf,
  setName,
} from '../cluster/names.ts';
import { KINDS } from '../kube/kube-client.ts';
import type { KubeObject, Pod, StatefulSet } from '../kube/objects.ts';
import { claimTemplateFor } from './claim-template.ts';
import { isOffVolume } from './data-location.ts';
import { hashOf } from './hash.ts';
import { ownedObject } from './owned-object.ts';
import { imageOf, podTemplate, withImage } from './pod-template.ts';
import { type PodTls, withTls } from './pod-tls.ts';

/** With Delete, `kubectl scale` would delete data. The operator deletes PVCs itself. */
export const RETAIN_CLAIMS = { whenDeleted: 'Retain', whenScaled: 'Retain' } as const;

/** These settings restart no pod: they apply at a node's next start. */
const SAFEGUARDS = { MATRIXKV_READY_WHEN_REPLICATED: 'true', MATRIXKV_REQUIRE_VOLUME: 'true' };

export interface DesiredInput {
  readonly cluster: MatrixKVCluster;
  readonly spec: ClusterSpec;
  readonly clusterId: string;
  /** The default for clusters that do not set `spec.image.repository`. */
  readonly imageRepository: string;
  /** Replaces the image that the spec asks for. */
  readonly heldImage: string | undefined;
  /** The current target pod counts, which differ from the spec during scaling. */
  readonly replicas: Readonly<Record<Component, number>>;
  /** How many of Prophet's pods `--initial-prophet` lists. */
  readonly members: number;
  /** The cluster has bootstrapped, so nodes get `--join`. */
  readonly isFounded: boolean;
  /** The cluster is known to have had neither a write nor a restore. */
  readonly isEmpty: boolean;
  /** The config hashes that are in use, the preferred one first. */
  readonly configHashes: Readonly<Record<Component, readonly string[]>>;
  readonly platformAssignsUserIds: boolean;
  /** The current step, which differs from the spec while the mode changes. */
  readonly tls: PodTls;
  /** Some pod runs without authentication, or is about to. */
  readonly isUnprotected: boolean;
  /** The existing StatefulSets, and the pods that are not terminating. */
  readonly sets: Readonly<Record<Component, StatefulSet | undefined>>;
  readonly runningPods: Readonly<Record<Component, readonly Pod[]>>;
}

export interface DesiredObjects {
  /** Objects that all pods need and that are safe to change at any time. */
  readonly shared: readonly KubeObject[];
  /** A StatefulSet and its ConfigMap, which are applied together. */
  readonly prophet: readonly KubeObject[];
  readonly data: readonly KubeObject[];
}

export function desiredObjects(input: DesiredInput): DesiredObjects {
  const { cluster } = input;
  const account = { ...KINDS.serviceAccount, name: cluster.metadata.name };
  return {
    shared: [
      ownedObject(cluster, account, { automountServiceAccountToken: false }),
      peerService(input),
      clientService(input),
      disruptionBudget(input, 'prophet'),
      disruptionBudget(input, 'data'),
    ],
    prophet: component(input, 'prophet'),
    data: component(input, 'data'),
  };
}

/**
 * Publishes a DNS name for each pod as soon as it exists, because members must reach each other
 * before they can become ready.
 */
function peerService({ cluster }: DesiredInput): KubeObject {
  const spec = {
    clusterIP: 'None',
    publishNotReadyAddresses: true,
    selector: selectorOf(cluster),
    ports: [port('http', CLIENT_PORT), port('peer', PEER_PORT)],
  };
  return ownedObject(cluster, { ...KINDS.service, name: peerServiceName(cluster) }, { spec });
}

/** The Service for clients. It selects only data nodes, because they store the keys. */
function clientService({ cluster }: DesiredInput): KubeObject {
  const spec = {
    type: 'ClusterIP',
    selector: selectorOf(cluster, 'data'),
    ports: [port('http', CLIENT_PORT)],
  };
  return ownedObject(cluster, { ...KINDS.service, name: cluster.metadata.name }, { spec });
}

/** One port carries HTTP, gRPC and the native protocol, so a service mesh must not parse it. */
function port(name: string, number: number): JsonObject {
  return { name, port: number, protocol: 'TCP', appProtocol: 'tcp', targetPort: name };
}

/**
 * Uses an integer `minAvailable`, because `maxUnavailable` is computed from the pods that remain. A
 * component with a single pod allows its eviction, or its Node could never be drained.
 * The budget protects quorums because a pod is not Ready while its replicas are being restored.
 * Such a pod still votes in its other shards, so its own eviction needs a budget that is met.
 */
function disruptionBudget(input: DesiredInput, of: Component): KubeObject {
  const { cluster } = input;
  const pods = input.runningPods[of];
  // Count pods that await a scale-in too, or their readiness would allow an extra eviction.
  const replicas = Math.max(input.replicas[of], pods.length);
  const needed = of === 'data' || replicas === 1 ? replicas - 1 : Math.floor(replicas / 2) + 1;
  const wouldLoseData = pods.some(isOffVolume);
  const minAvailable = wouldLoseData ? replicas : needed;
  const spec = {
    minAvailable,
    selector: { matchLabels: selectorOf(cluster, of) },
    // Kubernetes never counts a budget of zero as met.
    unhealthyPodEvictionPolicy: minAvailable > 0 ? 'IfHealthyBudget' : 'AlwaysAllow',
  };
  return ownedObject(cluster, { ...KINDS.disruptionBudget, name: setName(cluster, of) }, { spec });
}

function component(input: DesiredInput, of: Component): readonly KubeObject[] {
  const join = input.isFounded ? { MATRIXKV_JOIN: 'true' } : {};
  // Not a flag, which would restart the pods of running clusters.
  const consent = input.isUnprotected ? { MATRIXKV_UNPROTECTED: 'true' } : {};
  const name = setName(input.cluster, of);
  const data = { ...nodeSettings(input, of), ...SAFEGUARDS, ...join, ...consent };
  const configMap = ownedObject(input.cluster, { ...KINDS.configMap, name }, { data });
  return [configMap, statefulSet(input, of)];
}

/**
 * Returns the hash whose change restarts the pods. Nodes learn the membership from each other, so
 * neither the member list nor `--join` may restart them: a hash in use stays if it fits any member
 * count. Removing `--await-restore` restarts only an empty cluster, because it affects no other.
 */
function configHashOf(input: DesiredInput, of: Component): string {
  const specs = [input.spec, ...(input.isEmpty ? [] : [{ ...input.spec, awaitsRestore: true }])];
  const fitting = specs.flatMap((spec) =>
    Array.from({ length: MEMBERS_MAX }, (_, index) =>
      hashOf(nodeSettings({ ...input, spec, members: index + 1 }, of)),
    ),
  );
  const inUse = input.configHashes[of].find((hash) => fitting.includes(hash));
  return inUse ?? hashOf(nodeSettings(input, of));
}

/** The environment variables that all nodes of a StatefulSet share. */
function nodeSettings(input: DesiredInput, of: Component): Readonly<Record<string, string>> {
  const { cluster, spec, clusterId } = input;
  const members = Array.from({ length: input.members }, (_, ordinal) => {
    const name = podName(cluster, { component: 'prophet', ordinal });
    return `${name}=${peerAddress(cluster, name)}`;
  });
  return {
    MATRIXKV_CLUSTER_ID: clusterId,
    MATRIXKV_ROLES: of,
    MATRIXKV_INITIAL_PROPHET: members.join(','),
    MATRIXKV_MAX_REPLICAS: String(spec.replication),
    MATRIXKV_STORE_DOWN_AFTER: `${spec.failover.downAfterMs}ms`,
    MATRIXKV_LISTEN: `[::]:${PEER_PORT}`,
    MATRIXKV_HTTP: `[::]:${CLIENT_PORT}`,
    MATRIXKV_DATA_DIR: DATA_DIRECTORY,
    MATRIXKV_LOG_FORMAT: 'json',
    ...(spec.awaitsRestore && { MATRIXKV_AWAIT_RESTORE: 'true' }),
  };
}

function statefulSet(input: DesiredInput, of: Component): KubeObject {
  const { cluster, spec, imageRepository, heldImage, clusterId } = input;
  const image = imageOf(spec, imageRepository);
  const wanted = podTemplate({
    ...input,
    component: of,
    configHash: configHashOf(input, of),
    image,
  });
  const template = heldImage === undefined ? wanted : withImage(wanted, heldImage);
  const labels = { ...selectorOf(cluster, of), [LABELS.clusterId]: clusterId };
  const setSpec = {
    replicas: spec.isSuspended ? 0 : input.replicas[of],
    serviceName: peerServiceName(cluster),
    podManagementPolicy: 'Parallel',
    // The operator restarts pods, one at a time and only when no shard loses its majority.
    updateStrategy: { type: 'OnDelete' },
    persistentVolumeClaimRetentionPolicy: RETAIN_CLAIMS,
    selector: { matchLabels: selectorOf(cluster, of) },
    template: withTls(template, { cluster, ...input.tls }),
    volumeClaimTemplates: [claimTemplateFor(spec[of].storage, { set: input.sets[of], labels })],
  };
  const head = { ...KINDS.statefulSet, name: setName(cluster, of) };
  return ownedObject(cluster, head, { spec: setSpec });
}
