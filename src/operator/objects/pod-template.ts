// The pods of a cluster: one container with the node program, set up by the environment, under the
// restricted pod security standard. What a user lays over the template wins, container by
// container.
//
// A change of anything here restarts every pod of every cluster once the operator is upgraded. So
// the template depends on the resource alone, and a golden test in pod-template.test.ts holds it
// still.

import { isObject, type JsonObject } from '../../kernel/json-reader.ts';
import type { ClusterSpec, Component, MatrixKVCluster } from '../cluster/custom-resource.ts';
import {
  CLAIM_TEMPLATE,
  instanceLabels,
  LABELS,
  PEER_PORT,
  podHost,
  selectorOf,
  setName,
  USER_PORT,
} from '../cluster/names.ts';

export const CONTAINER = 'node';
export const CONFIG_HASH_ANNOTATION = 'matrixkv.io/config-hash';
/** As in the image. */
const USER_ID = 10_001;
const USER_IDS = { runAsUser: USER_ID, runAsGroup: USER_ID, fsGroup: USER_ID };
/** Users' connections go on until every load balancer knows that the pod leaves. */
const LEAVE_SECONDS = 5;
const GRACE_SECONDS = 30;
/**
 * A start reads through the files of the database before it answers, a second for each GiB. It does
 * not follow the size of the volume: the template would change with it, and every pod be restarted
 * for a larger disk.
 */
const START_SECONDS_MAX = 3_600;

export interface TemplateInput {
  readonly cluster: MatrixKVCluster;
  readonly spec: ClusterSpec;
  readonly component: Component;
  readonly image: string;
  /** Changes with the settings in the ConfigMap that need a restart. */
  readonly configHash: string;
  /** OpenShift assigns IDs from a range per namespace, and rejects pods that request others. */
  readonly platformAssignsUserIds: boolean;
}

export function podTemplate(input: TemplateInput): JsonObject {
  const { cluster, spec, component, configHash } = input;
  const template = {
    metadata: {
      labels: { ...instanceLabels(cluster), [LABELS.component]: component },
      annotations: {
        [CONFIG_HASH_ANNOTATION]: configHash,
        'prometheus.io/scrape': 'true',
        'prometheus.io/port': String(USER_PORT),
        'prometheus.io/path': '/metrics',
      },
    },
    spec: {
      serviceAccountName: cluster.metadata.name,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      terminationGracePeriodSeconds: LEAVE_SECONDS + GRACE_SECONDS,
      securityContext: {
        runAsNonRoot: true,
        ...(input.platformAssignsUserIds ? {} : USER_IDS),
        // Changing the owner of every file of a large volume would hold up each start.
        fsGroupChangePolicy: 'OnRootMismatch',
        seccompProfile: { type: 'RuntimeDefault' },
      },
      ...(spec.image.pullSecrets.length === 0 ? {} : { imagePullSecrets: spec.image.pullSecrets }),
      ...spread(cluster, component),
      containers: [container(input)],
    },
  };
  return overlay(template, spec[component].template);
}

function container({ cluster, spec, component, image }: TemplateInput): JsonObject {
  const { resources, config } = spec[component];
  const host = podHost(cluster, '$(POD_NAME)');
  const options = Object.entries(config).sort(([a], [b]) => (a < b ? -1 : 1));
  const get = (path: string): JsonObject => ({ httpGet: { path, port: 'http' } });
  return {
    name: CONTAINER,
    image,
    imagePullPolicy: spec.image.pullPolicy,
    // As flags, so that the node refuses an option that it does not know.
    ...(options.length === 0 ? {} : { args: options.map(([name, value]) => `--${name}=${value}`) }),
    envFrom: [{ configMapRef: { name: setName(cluster, component) } }],
    env: [
      fromField('POD_NAME', 'metadata.name'),
      fromField('NODE_NAME', 'spec.nodeName'),
      fromField('ZONE', "metadata.labels['topology.kubernetes.io/zone']"),
      { name: 'MATRIXKV_NAME', value: '$(POD_NAME)' },
      { name: 'MATRIXKV_ADVERTISE', value: `${host}:${PEER_PORT}` },
      { name: 'MATRIXKV_HTTP_ADVERTISE', value: `${host}:${USER_PORT}` },
      { name: 'MATRIXKV_LABELS', value: 'zone=$(ZONE),host=$(NODE_NAME)' },
    ],
    ports: [
      { name: 'http', containerPort: USER_PORT, protocol: 'TCP' },
      { name: 'peer', containerPort: PEER_PORT, protocol: 'TCP' },
    ],
    startupProbe: { ...get('/livez'), periodSeconds: 1, failureThreshold: START_SECONDS_MAX },
    livenessProbe: { ...get('/livez'), periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 },
    readinessProbe: { ...get('/readyz'), periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 2 },
    lifecycle: { preStop: { sleep: { seconds: LEAVE_SECONDS } } },
    // The last sentence of a node that ends says why: it is shown in the status of the cluster.
    terminationMessagePolicy: 'FallbackToLogsOnError',
    // No limit of processor time: a node that is held back misses its heartbeats.
    resources: resources ?? { requests: { cpu: '100m', memory: '256Mi' } },
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
    },
    volumeMounts: [{ name: CLAIM_TEMPLATE, mountPath: '/data' }],
  };
}

function fromField(name: string, fieldPath: string): JsonObject {
  return { name, valueFrom: { fieldRef: { apiVersion: 'v1', fieldPath } } };
}

/**
 * Different machines first, and different zones: wished for, not demanded, as a pod that shares a
 * machine is better than none. The affinity repeats the wish, or the scheduler weighs other things
 * as high.
 */
function spread(cluster: MatrixKVCluster, component: Component): JsonObject {
  const labelSelector = { matchLabels: selectorOf(cluster, component) };
  const keys = ['kubernetes.io/hostname', 'topology.kubernetes.io/zone'];
  return {
    topologySpreadConstraints: keys.map((topologyKey) => ({
      maxSkew: 1,
      topologyKey,
      whenUnsatisfiable: 'ScheduleAnyway',
      labelSelector,
    })),
    affinity: {
      podAntiAffinity: {
        preferredDuringSchedulingIgnoredDuringExecution: [
          { weight: 100, podAffinityTerm: { topologyKey: keys[0], labelSelector } },
        ],
      },
    },
  };
}

/** Objects are joined, lists of named things are joined by name, everything else is replaced. */
export function overlay(base: JsonObject, over: JsonObject): JsonObject {
  const result: Record<string, unknown> = { ...base };
  for (const [name, value] of Object.entries(over)) {
    const below = result[name];
    if (value === null) delete result[name];
    else if (isObject(value) && isObject(below)) result[name] = overlay(below, value);
    else if (isNamedList(value) && isNamedList(below)) result[name] = overlayNamed(below, value);
    else result[name] = value;
  }
  return result;
}

type Named = JsonObject & { readonly name: string };

function isNamedList(value: unknown): value is readonly Named[] {
  return (
    Array.isArray(value) &&
    value.length > 0 &&
    value.every((item: unknown) => isObject(item) && typeof item['name'] === 'string')
  );
}

function overlayNamed(base: readonly Named[], over: readonly Named[]): readonly JsonObject[] {
  const known = new Set(base.map(({ name }) => name));
  return [
    ...base.map((item) => {
      const match = over.find(({ name }) => name === item.name);
      return match === undefined ? item : overlay(item, match);
    }),
    ...over.filter(({ name }) => !known.has(name)),
  ];
}
