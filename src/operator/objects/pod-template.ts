// Builds the pod template: one container that runs the node, is configured through the environment
// and meets the restricted Pod Security Standard. The user's template is a strategic merge patch.
//
// Any change to the output restarts every pod of every cluster when the operator is upgraded. So
// the template depends only on the resource and on two operator options, and a golden test in
// pod-template.test.ts pins it.

import { isObject, type JsonObject } from '../../lib/kernel/json-reader.ts';
import type { ClusterSpec, Component, MatrixKVCluster } from '../cluster/custom-resource.ts';
import {
  CLAIM_TEMPLATE,
  CLIENT_PORT,
  instanceLabels,
  LABELS,
  PEER_PORT,
  podHost,
  selectorOf,
  setName,
} from '../cluster/names.ts';
import { list, part } from '../cluster/spec-fields.ts';
import { type MergeKeys, strategicMerge } from './strategic-merge.ts';

export const CONTAINER = 'node';
export const CONFIG_HASH_ANNOTATION = 'matrixkv.io/config-hash';
export const CONTAINER_SECURITY: JsonObject = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
};
/**
 * A template always names its ServiceAccount. The API server copies the name to the deprecated
 * field `serviceAccount`, and restores it from there if it is removed (kubernetes#72519).
 */
export const DEFAULT_ACCOUNT = 'default';
/** Matches the user in the image. */
const USER_ID = 10_001;
const USER_IDS = { runAsUser: USER_ID, runAsGroup: USER_ID, fsGroup: USER_ID };
/** A terminating pod keeps serving this long, until load balancers have removed it. */
const PRE_STOP_SECONDS = 5;
const GRACE_SECONDS = 30;
/**
 * At startup a node reads its database files before it responds, which takes about one second per
 * GiB. The limit is not derived from the volume size, because a resize would then change the
 * template and restart every pod.
 */
const START_SECONDS_MAX = 3_600;

/** The `patchMergeKey` of each list in a PodSpec that has one. */
const MERGE_KEYS: MergeKeys = new Map([
  ['containers', 'name'],
  ['env', 'name'],
  ['ephemeralContainers', 'name'],
  ['hostAliases', 'ip'],
  ['imagePullSecrets', 'name'],
  ['initContainers', 'name'],
  ['ports', 'containerPort'],
  ['resourceClaims', 'name'],
  ['schedulingGates', 'name'],
  ['topologySpreadConstraints', 'topologyKey'],
  ['volumeDevices', 'devicePath'],
  ['volumeMounts', 'mountPath'],
  ['volumes', 'name'],
]);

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
        'prometheus.io/port': String(CLIENT_PORT),
        'prometheus.io/path': '/metrics',
      },
    },
    spec: {
      serviceAccountName: cluster.metadata.name,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      terminationGracePeriodSeconds: PRE_STOP_SECONDS + GRACE_SECONDS,
      securityContext: podSecurity(input),
      ...(spec.image.pullSecrets.length === 0 ? {} : { imagePullSecrets: spec.image.pullSecrets }),
      ...spread(cluster, component),
      containers: [container(input)],
    },
  };
  const merged = withAccount(overlay(template, spec[component].template));
  return withSettings(merged, settingsSource(input));
}

export function podSecurity(input: Pick<TemplateInput, 'platformAssignsUserIds'>): JsonObject {
  return {
    runAsNonRoot: true,
    ...(input.platformAssignsUserIds ? {} : USER_IDS),
    // Changing the owner of every file of a large volume would hold up each start.
    fsGroupChangePolicy: 'OnRootMismatch',
    seccompProfile: { type: 'RuntimeDefault' },
  };
}

export function imageOf({ image, version }: ClusterSpec, defaultRepository: string): string {
  return `${image.repository ?? defaultRepository}:${version}`;
}

/** An admission webhook may have added a digest, or put one in place of the tag. */
export function tagOf(image = ''): string | undefined {
  return /^[^@]*:([^:/@]+)(?:@|$)/.exec(image)?.[1];
}

/** Sets the node's image, even if the user's template names one. A patch would reorder the list. */
export function withImage(template: JsonObject, image: string): JsonObject {
  const spec = part(template, 'spec');
  const containers = list(spec, 'containers')
    .filter(isObject)
    .map((one) => (one['name'] === CONTAINER ? { ...one, image } : one));
  return { ...template, spec: { ...spec, containers } };
}

function container(input: TemplateInput): JsonObject {
  const { cluster, spec, component, image } = input;
  const { resources, config } = spec[component];
  const host = podHost(cluster, '$(POD_NAME)');
  const options = Object.entries(config).sort(([a], [b]) => (a < b ? -1 : 1));
  const get = (path: string): JsonObject => ({ httpGet: { path, port: 'http' } });
  return {
    name: CONTAINER,
    image,
    imagePullPolicy: spec.image.pullPolicy,
    // Passed as flags, so that the node rejects an unknown option.
    ...(options.length === 0 ? {} : { args: options.flatMap(flagsOf) }),
    envFrom: [settingsSource(input)],
    env: [
      fromField('POD_NAME', 'metadata.name'),
      fromField('NODE_NAME', 'spec.nodeName'),
      fromField('ZONE', "metadata.labels['topology.kubernetes.io/zone']"),
      { name: 'MATRIXKV_NAME', value: '$(POD_NAME)' },
      { name: 'MATRIXKV_ADVERTISE', value: `${host}:${PEER_PORT}` },
      { name: 'MATRIXKV_HTTP_ADVERTISE', value: `${host}:${CLIENT_PORT}` },
      { name: 'MATRIXKV_LABELS', value: 'zone=$(ZONE),host=$(NODE_NAME)' },
    ],
    ports: [
      { name: 'http', containerPort: CLIENT_PORT, protocol: 'TCP' },
      { name: 'peer', containerPort: PEER_PORT, protocol: 'TCP' },
    ],
    startupProbe: { ...get('/livez'), periodSeconds: 1, failureThreshold: START_SECONDS_MAX },
    livenessProbe: { ...get('/livez'), periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 },
    readinessProbe: { ...get('/readyz'), periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 2 },
    lifecycle: { preStop: { sleep: { seconds: PRE_STOP_SECONDS } } },
    // A node's last log line gives the reason for its exit, which the cluster status then shows.
    terminationMessagePolicy: 'FallbackToLogsOnError',
    // No CPU limit, because a throttled node misses heartbeats.
    resources: resources ?? { requests: { cpu: '100m', memory: '256Mi' } },
    securityContext: CONTAINER_SECURITY,
    volumeMounts: [{ name: CLAIM_TEMPLATE, mountPath: '/data' }],
  };
}

/** `unprotected` is the only switch that `config` may set, and a switch takes no value. */
function flagsOf([name, value]: readonly [string, string]): readonly string[] {
  if (name === 'unprotected' && value === 'true') return ['--unprotected'];
  return name === 'unprotected' && value === 'false' ? [] : [`--${name}=${value}`];
}

function fromField(name: string, fieldPath: string): JsonObject {
  return { name, valueFrom: { fieldRef: { apiVersion: 'v1', fieldPath } } };
}

/**
 * Spreads pods across Nodes and zones. The rules are preferences, because a pod that shares a Node
 * is better than a pending one. The anti-affinity repeats the Node rule so that it outweighs the
 * scheduler's other scores.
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

/** Applies a patch to a pod template, or a part of one, as `kubectl patch` does. */
export function overlay(base: JsonObject, over: JsonObject): JsonObject {
  return strategicMerge(base, over, MERGE_KEYS);
}

export function nodeOfTemplate(template: JsonObject): JsonObject | undefined {
  const containers = list(part(template, 'spec'), 'containers').filter(isObject);
  return containers.find(({ name }) => name === CONTAINER);
}

/** The user's template may have removed the name, or set only the deprecated field. */
function withAccount(template: JsonObject): JsonObject {
  const { serviceAccountName, serviceAccount } = part(template, 'spec');
  if (serviceAccountName) return template;
  return overlay(template, { spec: { serviceAccountName: serviceAccount || DEFAULT_ACCOUNT } });
}

/**
 * Adds the node's ConfigMap back if the user's template has replaced `envFrom`, an atomic list,
 * because no node starts without it. It goes last, because the last source wins.
 */
function withSettings(template: JsonObject, source: SettingsSource): JsonObject {
  const node = nodeOfTemplate(template);
  const sources = list(node ?? {}, 'envFrom').filter(isObject);
  const isListed = sources.some(
    (one) => part(one, 'configMapRef')['name'] === source.configMapRef.name && !one['prefix'],
  );
  if (node === undefined || isListed) return template;
  const patch = { name: CONTAINER, envFrom: [...sources, source] };
  return overlay(template, { spec: { containers: [patch] } });
}

type SettingsSource = { readonly configMapRef: { readonly name: string } };

function settingsSource({ cluster, component }: TemplateInput): SettingsSource {
  return { configMapRef: { name: setName(cluster, component) } };
}
