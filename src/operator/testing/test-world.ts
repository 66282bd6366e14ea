// Fixtures for table-driven tests: a cluster in Kubernetes as data, healthy by default. Applied
// objects are returned as the API server would store them, so that a test can plan, apply and plan
// again.

import { must } from '../../lib/kernel/assert.ts';
import { formatTime } from '../../lib/kernel/clock.ts';
import type {
  ClusterCondition,
  ClusterStatus,
  Component,
  MatrixKVCluster,
} from '../cluster/custom-resource.ts';
import { readSpec } from '../cluster/custom-resource.ts';
import { claimName, LABELS, MEMBERS_ANNOTATION, selectorOf, setName } from '../cluster/names.ts';
import type { DatabaseView, MemberView, StoreView } from '../database/database-view.ts';
import type {
  ClusterNode,
  Condition,
  ContainerStatus,
  KubeObject,
  NodeSelectorTerm,
  PersistentVolume,
  Pod,
  StatefulSet,
  VolumeClaim,
} from '../kube/objects.ts';
import type { World } from '../model/world.ts';
import { pruneProtection, SIZE_ANNOTATION } from '../objects/claim-template.ts';
import type { TlsOptions } from '../objects/tls-objects.ts';
import { plan } from '../plan/plan.ts';

export const NOW = Date.parse('2026-12-20T12:00:00Z');
export const MINUTE = 60_000;
const LONG_AGO = formatTime(NOW - 60 * MINUTE);
export const HOSTNAME = 'kubernetes.io/hostname';
const REVISION = 'newest';

export const TLS_OPTIONS: TlsOptions = {
  operatorNamespace: 'matrixkv-system',
  metricsFrom: [],
  podMonitors: { labels: { release: 'prometheus' }, interval: '30s' },
};

export function clusterOf(
  spec: Readonly<Record<string, unknown>> = {},
  status: ClusterStatus = {},
): MatrixKVCluster {
  return {
    apiVersion: 'matrixkv.io/v1alpha1',
    kind: 'MatrixKVCluster',
    metadata: {
      name: 'demo',
      namespace: 'kv',
      uid: '0a1b2c3d-0000-4000-8000-000000000000',
      generation: 1,
    },
    spec: {
      version: '0.1.0',
      data: { replicas: 4, storage: { size: '1Gi' } },
      tls: { mode: 'Disabled' },
      failover: { mode: 'Automatic', downAfter: '20s', replaceAfter: '10m' },
      ...spec,
    },
    status,
  };
}

export interface PodFacts {
  /** The readiness of the node container. */
  readonly isReady?: boolean;
  readonly revision?: string;
  readonly createdAt?: string;
  readonly deletedAt?: string;
  readonly node?: string;
  /** Makes the pod unschedulable, with this message in its PodScheduled condition. */
  readonly unscheduled?: string;
  readonly waiting?: { readonly reason: string; readonly message?: string };
  readonly exitCode?: number;
  readonly exitedAt?: string;
  /** The startup probe has succeeded. */
  readonly hasStarted?: boolean;
  /** When the node container started and the condition Ready last changed. */
  readonly since?: string;
  readonly sidecar?: ContainerStatus;
  /** An init container or a native sidecar. */
  readonly init?: ContainerStatus;
  /** The name of a readiness gate that is not satisfied. */
  readonly readinessGate?: string;
}

export function podOf(cluster: MatrixKVCluster, name: string, facts: PodFacts = {}): Pod {
  const { revision = REVISION, createdAt = LONG_AGO } = facts;
  const component: Component = name.includes('-prophet-') ? 'prophet' : 'data';
  const isScheduled = facts.unscheduled === undefined;
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      namespace: 'kv',
      uid: `uid-of-${name}-${createdAt}`,
      creationTimestamp: createdAt,
      ...(facts.deletedAt === undefined ? {} : { deletionTimestamp: facts.deletedAt }),
      labels: {
        ...selectorOf(cluster, component),
        'controller-revision-hash': revision,
      },
    },
    spec: isScheduled ? { nodeName: facts.node ?? `worker-${name.slice(-1)}` } : {},
    status: isScheduled
      ? scheduledStatus(facts)
      : {
          conditions: [
            conditionWith('PodScheduled', false, {
              message: facts.unscheduled ?? '',
              lastTransitionTime: facts.since ?? LONG_AGO,
            }),
          ],
        },
  };
}

/** The kubelet's rules: a pod is Ready when all its containers and readiness gates are. */
function scheduledStatus(facts: PodFacts): NonNullable<Pod['status']> {
  const { isReady = true, waiting, exitCode, sidecar, init, readinessGate } = facts;
  const since = facts.since ?? LONG_AGO;
  const finishedAt = facts.exitedAt ?? LONG_AGO;
  const node: ContainerStatus = {
    name: 'node',
    ready: isReady,
    started: facts.hasStarted ?? isReady,
    restartCount: 0,
    state: waiting === undefined ? { running: { startedAt: since } } : { waiting },
    ...(exitCode === undefined ? {} : { lastState: { terminated: { exitCode, finishedAt } } }),
  };
  const containerStatuses = sidecar === undefined ? [node] : [sidecar, node];
  const initContainerStatuses = init === undefined ? [] : [init];
  const unready = [...initContainerStatuses, ...containerStatuses].filter(({ ready }) => !ready);
  let cause = {};
  if (unready.length > 0) {
    const message = `containers with unready status: [${unready.map(({ name }) => name).join(' ')}]`;
    cause = { reason: 'ContainersNotReady', message };
  } else if (readinessGate !== undefined) {
    cause = { reason: 'ReadinessGatesNotReady', message: `readiness gate "${readinessGate}"` };
  }
  const isPodReady = unready.length === 0 && readinessGate === undefined;
  const conditions = [
    conditionWith('PodScheduled', true),
    conditionWith('Ready', isPodReady, { ...cause, lastTransitionTime: since }),
  ];
  return { podIP: '10.0.0.1', conditions, containerStatuses, initContainerStatuses };
}

function conditionWith(type: string, holds: boolean, more: Partial<Condition> = {}): Condition {
  return { type, status: holds ? 'True' : 'False', lastTransitionTime: LONG_AGO, ...more };
}

export function crashing(name: string, exitCode = 1): ContainerStatus {
  const state = { waiting: { reason: 'CrashLoopBackOff' } };
  return { name, ready: false, restartCount: 9, state, lastState: { terminated: { exitCode } } };
}

export function claimFor(cluster: MatrixKVCluster, pod: string, phase = 'Bound'): VolumeClaim {
  const component: Component = pod.includes('-prophet-') ? 'prophet' : 'data';
  const size = component === 'data' ? '1Gi' : '2Gi';
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: {
      name: claimName(pod),
      namespace: 'kv',
      uid: `uid-of-claim-${pod}`,
      labels: { ...selectorOf(cluster, component), [LABELS.clusterId]: 'demo-0a1b2c3d' },
      annotations: { [MEMBERS_ANNOTATION]: '3', [SIZE_ANNOTATION]: size, ...pruneProtection() },
    },
    spec: { volumeName: `pv-${pod}`, resources: { requests: { storage: size } } },
    status: { phase, capacity: { storage: size } },
  };
}

export function storeFacts(id: number, name: string, more: Partial<StoreView> = {}): StoreView {
  const address = `${name}.demo-peers.kv.svc:9080`;
  const disk = { shards: 3, sizeBytes: 2 ** 20, capacityBytes: 2 ** 30, isRoomy: true };
  const health = { state: 'Up', blockedBy: '', corruptReplicas: 0 } as const;
  return { id, name, address, leaders: 1, ...disk, ...health, ...more };
}

export function memberFacts(ordinal: number, more: Partial<MemberView> = {}): MemberView {
  const name = `demo-prophet-${ordinal}`;
  return { id: ordinal + 1, name, state: 'Voter', isUp: true, isCaughtUp: true, ...more };
}

export function databaseWith(more: Partial<DatabaseView> = {}): DatabaseView {
  return {
    source: { host: '10.0.0.1' },
    clusterId: 'demo-0a1b2c3d',
    isBootstrapped: true,
    clusterVersion: 17,
    leader: 'demo-prophet-1',
    members: [0, 1, 2].map((n) => memberFacts(n)),
    stores: [0, 1, 2, 3].map((n) => storeFacts(n + 1, `demo-data-${n}`)),
    shards: 4,
    shardsUnderReplicated: 0,
    shardsWithoutLeader: 0,
    isAwaitingReports: false,
    isRepairPaused: false,
    ...more,
  };
}

export interface WorldFacts {
  readonly spec?: Readonly<Record<string, unknown>>;
  readonly status?: ClusterStatus;
  readonly pods?: Readonly<Record<string, PodFacts>>;
  readonly database?: World['database'];
  readonly claims?: (claims: readonly VolumeClaim[]) => readonly VolumeClaim[];
  readonly now?: number;
}

/**
 * A cluster with all objects applied, three Prophet pods and four data pods. `facts` overrides the
 * defaults.
 */
export function worldOf(facts: WorldFacts = {}): World {
  const cluster = clusterOf(facts.spec, facts.status);
  const names = [
    ...[0, 1, 2].map((n) => `demo-prophet-${n}`),
    ...[0, 1, 2, 3].map((n) => `demo-data-${n}`),
  ];
  const claims = names.map((name) => claimFor(cluster, name));
  const world: World = {
    cluster,
    spec: readSpec(cluster),
    owned: [],
    pods: names.map((name) => podOf(cluster, name, facts.pods?.[name])),
    claims: facts.claims?.(claims) ?? claims,
    nodes: undefined,
    volumes: new Map<string, PersistentVolume>(),
    storageClasses: new Map(),
    conflicts: [],
    tls: undefined,
    admissions: new Set(),
    platformAssignsUserIds: false,
    database: facts.database ?? databaseWith(),
    imageRepository: 'matrixkv/matrixkv',
    restore: undefined,
    contactProblem: '',
    obstacle: '',
    now: facts.now ?? NOW,
  };
  return settle(world, clusterOf());
}

/** Adds the objects that were created for an earlier state of the resource. */
function settle(world: World, applied: MatrixKVCluster): World {
  const empty = { ...world, cluster: applied, spec: readSpec(applied), owned: [] };
  return { ...world, owned: asStored(plan(empty).apply) };
}

/** Returns the objects as the API server stores them. StatefulSets get the newest revision. */
export function asStored(objects: readonly KubeObject[]): readonly KubeObject[] {
  return objects.map((object) => {
    if (object.kind !== 'StatefulSet') return object;
    const held: StatefulSet = {
      ...object,
      metadata: { ...object.metadata, generation: 1 },
      status: { observedGeneration: 1, updateRevision: REVISION },
    };
    return held;
  });
}

/** The world after the plan's objects and status were written. Actions are not executed. */
export function applied(world: World): World {
  const { apply, status } = plan(world);
  const kept = world.owned.filter(
    (live) => !apply.some((o) => o.kind === live.kind && o.metadata.name === live.metadata.name),
  );
  return { ...world, owned: [...kept, ...asStored(apply)], cluster: { ...world.cluster, status } };
}

export function setIn(world: World, component: Component): StatefulSet | undefined {
  const name = setName(world.cluster, component);
  return world.owned.find(
    (o): o is StatefulSet => o.kind === 'StatefulSet' && o.metadata.name === name,
  );
}

/** Only these Nodes exist, and each PVC is bound to a local volume on the Node of its pod. */
export function withNodes(world: World, names: readonly string[]): World {
  const status = { conditions: [conditionWith('Ready', true)] };
  const nodes = names.map((name): [string, ClusterNode] => {
    const metadata = { name, labels: { [HOSTNAME]: name } };
    return [name, { apiVersion: 'v1', kind: 'Node', metadata, status }];
  });
  const volumes = world.claims.map(({ metadata, spec }): [string, PersistentVolume] => {
    const name = spec?.volumeName ?? '';
    const values = [`worker-${metadata.name.slice(-1)}`];
    return [
      name,
      volumeOf(name, [{ matchExpressions: [{ key: HOSTNAME, operator: 'In', values }] }]),
    ];
  });
  return { ...world, nodes: new Map(nodes), volumes: new Map(volumes) };
}

export function volumeOf(name: string, terms?: readonly NodeSelectorTerm[]): PersistentVolume {
  const spec =
    terms === undefined ? {} : { nodeAffinity: { required: { nodeSelectorTerms: terms } } };
  return { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec };
}

/** The planned actions, each as its type and the name of its target. */
export function actionsIn(world: World): readonly string[] {
  return plan(world).actions.map((action) => {
    if (action.type === 'unprotect') return action.type;
    const target = 'pod' in action ? action.pod : action.claim;
    return `${action.type} ${typeof target === 'string' ? target : target.metadata.name}`;
  });
}

export function conditionIn(world: World, type: string): ClusterCondition {
  const condition = plan(world).status.conditions?.find((one) => one.type === type);
  return must(condition, `The status has the condition ${type}`);
}

export const ALL_NODES = ['worker-0', 'worker-1', 'worker-2', 'worker-3'];
