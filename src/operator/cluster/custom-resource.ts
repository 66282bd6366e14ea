// The MatrixKVCluster types and the parser of the spec. The API server validates each object
// against the CRD in deploy/crds and fills in defaults. An object that predates a field lacks that
// field's default, so the defaults that the operator relies on are repeated here.

import type { Quotas } from '../../lib/api/admin/cluster.ts';
import { isObject, type JsonObject } from '../../lib/kernel/json-reader.ts';
import type { Condition, KubeObject } from '../kube/objects.ts';
import { count, duration, fail, MINUTE_MS, part, quantity, text } from './spec-fields.ts';
import { readTlsSpec, type TlsSpec, type TlsStatus } from './tls-spec.ts';

export type Component = 'prophet' | 'data';

export interface MatrixKVCluster extends KubeObject {
  readonly spec?: JsonObject;
  readonly status?: ClusterStatus;
}

export interface ComponentSpec {
  readonly replicas: number;
  readonly storage: { readonly size: string; readonly storageClassName: string | undefined };
  readonly resources: JsonObject | undefined;
  /** Node options, without the leading dashes. */
  readonly config: Readonly<Record<string, string>>;
  /** Merged into the pod template that the operator generates. */
  readonly template: JsonObject;
}

export interface ClusterSpec {
  readonly version: string;
  /** If undefined, the operator generates an ID once. */
  readonly clusterId: string | undefined;
  readonly image: {
    /** If undefined, the operator's default repository is used. */
    readonly repository: string | undefined;
    readonly pullPolicy: string;
    readonly pullSecrets: readonly JsonObject[];
  };
  readonly replication: number;
  readonly prophet: ComponentSpec;
  readonly data: ComponentSpec;
  readonly failover: {
    readonly isAutomatic: boolean;
    readonly downAfterMs: number;
    readonly replaceAfterMs: number;
  };
  /** Undefined for a cluster that is to run without TLS. */
  readonly tls: TlsSpec | undefined;
  /** If false, `spec.tls` is missing, and `specInEffect` decides the mode. */
  readonly statesTlsMode: boolean;
  /** `whenScaled` is Retain. */
  readonly retainsScaledClaims: boolean;
  readonly awaitsRestore: boolean;
  readonly isSuspended: boolean;
  readonly isPaused: boolean;
}

export type StoreState = 'Up' | 'Disconnected' | 'Down' | 'Draining' | 'Removed';

export interface StoreStatus {
  readonly id: string;
  readonly pod: string;
  readonly state: StoreState;
  readonly since: string;
}

export type MemberState = 'Voter' | 'Learner' | 'Pending' | 'Leaving';

export interface MemberStatus {
  readonly id: string;
  readonly pod: string;
  readonly state: MemberState;
  readonly since: string;
  readonly downSince?: string;
}

export interface ComponentStatus {
  readonly replicas: number;
  readonly readyReplicas: number;
  readonly updatedReplicas: number;
}

export type OperationType =
  'ScaleIn' | 'Upgrade' | 'Replace' | 'MoveVolume' | 'AddMember' | 'RemoveMember' | 'ReplaceMember';

/** The operation in progress. The operator resumes it after a restart. */
export interface Operation {
  readonly type: OperationType;
  readonly pod: string;
  readonly step: string;
  readonly startedAt: string;
}

export type ClusterCondition = Required<Omit<Condition, 'status'>> & {
  readonly status: Condition['status'];
  readonly observedGeneration: number;
};

export interface ClusterStatus {
  readonly observedGeneration?: number;
  readonly clusterID?: string;
  readonly version?: string;
  /** Set once the cluster has bootstrapped. */
  readonly clusterVersion?: number;
  readonly selector?: string;
  readonly endpoints?: { readonly client: string; readonly prophet: string };
  readonly prophet?: ComponentStatus & {
    readonly leader: string;
    readonly members?: readonly MemberStatus[];
  };
  readonly data?: ComponentStatus;
  readonly stores?: readonly StoreStatus[];
  readonly operation?: Operation;
  readonly tls?: TlsStatus;
  readonly quotas?: Quotas;
  /** The data pod that the operator is draining, for a scale-in or to move its volume. */
  readonly leavingPod?: string;
  /** At least one PVC has an owner reference that deletes it with the cluster. */
  readonly volumesDeletedWithCluster?: boolean;
  readonly conditions?: readonly ClusterCondition[];
}

/** Throws an Error that names the field if the object violates the schema. */
export function readSpec(cluster: MatrixKVCluster): ClusterSpec {
  const spec = cluster.spec ?? {};
  const image = part(spec, 'image');
  const failover = part(spec, 'failover');
  const retention = part(spec, 'persistentVolumeClaimRetentionPolicy');
  const tls = part(spec, 'tls');
  const pullSecrets = image['pullSecrets'];
  return {
    version: text(spec, 'version') ?? fail('spec.version is missing'),
    clusterId: text(spec, 'clusterID'),
    image: {
      repository: text(image, 'repository'),
      pullPolicy: text(image, 'pullPolicy') ?? 'IfNotPresent',
      pullSecrets: Array.isArray(pullSecrets) ? pullSecrets.filter(isObject) : [],
    },
    replication: count(spec, 'replication') ?? 3,
    prophet: readComponent(part(spec, 'prophet'), '2Gi'),
    data: readComponent(part(spec, 'data'), undefined),
    failover: {
      isAutomatic: failover['mode'] !== 'Manual',
      downAfterMs: duration(failover, 'spec.failover.downAfter') ?? 5 * MINUTE_MS,
      replaceAfterMs: duration(failover, 'spec.failover.replaceAfter') ?? 15 * MINUTE_MS,
    },
    tls: tls['mode'] === 'Disabled' ? undefined : readTlsSpec(tls),
    statesTlsMode: isObject(spec['tls']),
    retainsScaledClaims: retention['whenScaled'] === 'Retain',
    awaitsRestore: spec['awaitRestore'] === true,
    isSuspended: spec['suspend'] === true,
    isPaused: spec['paused'] === true,
  };
}

function readComponent(component: JsonObject, defaultSize: string | undefined): ComponentSpec {
  const storage = part(component, 'storage');
  const resources = component['resources'];
  return {
    replicas: count(component, 'replicas') ?? 3,
    storage: {
      size: quantity(storage, 'size') ?? defaultSize ?? fail('spec.data.storage.size is missing'),
      storageClassName: text(storage, 'storageClassName'),
    },
    resources: isObject(resources) ? resources : undefined,
    config: Object.fromEntries(
      Object.entries(part(component, 'config')).map(([name, value]) => [name, String(value)]),
    ),
    template: part(component, 'template'),
  };
}
