// Builds the template of a pod that runs one mkv command against a cluster and a backup location.
// It meets the restricted Pod Security Standard, and runs no shell.

import { CREDENTIALS } from '../../lib/api/follow-targets.ts';
import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { CLIENT_PORT, FOLLOWER_PORT, LABELS } from '../cluster/names.ts';
import { part } from '../cluster/spec-fields.ts';
import { TLS_KEYS, trustName } from '../cluster/tls-names.ts';
import type { KubeObject } from '../kube/objects.ts';
import { CONTAINER_SECURITY, DEFAULT_ACCOUNT, podSecurity } from '../objects/pod-template.ts';
import { clientSecretName, volumeLabelsOf } from './names.ts';
import { nodeImageOf } from './node-image.ts';
import type { CommonSpec, S3Location, VolumeLocation } from './resources.ts';
import { withVolumeAffinity } from './volume-affinity.ts';

export const MKV_CONTAINER = 'mkv';
export const MOUNTS = '/mnt';

export interface MkvPodInput {
  readonly spec: CommonSpec;
  readonly cluster: MatrixKVCluster;
  /** The MatrixKVKeyspace whose certificate the pod uses instead of an administrator's. */
  readonly tenant?: KubeObject | undefined;
  /** The command line is `mkv <command> <backup location> <options>`. */
  readonly command: readonly string[];
  readonly options: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  /** The owner of the backups that the command takes and prunes. */
  readonly schedule?: string;
  /** Has the locations, credentials and keys of several backups, in place of those of `spec`. */
  readonly targets?: Mount;
  /** The command needs no cluster, and must not keep a volume from other pods. */
  readonly isVerification?: boolean;
  /** The command does not write to the location. */
  readonly isReadOnly: boolean;
  /** The command runs until it is stopped, and serves metrics instead of writing a result. */
  readonly isService?: boolean;
  readonly accountPullSecrets: readonly JsonObject[];
  readonly imageRepository: string;
  readonly platformAssignsUserIds: boolean;
}

interface CommandPodInput
  extends Pick<
    MkvPodInput,
    'cluster' | 'isService' | 'accountPullSecrets' | 'imageRepository' | 'platformAssignsUserIds'
  > {
  /** The kubelet expands variables in them. */
  readonly args: readonly string[];
  readonly accesses: readonly Access[];
  readonly metadata: JsonObject;
  /** The resources and the scheduling fields. */
  readonly pod?: JsonObject;
  readonly serviceAccountName?: string | undefined;
}

type Client = Pick<MkvPodInput, 'cluster' | 'tenant'>;

/** What the pod needs to access the backup location, the encryption key or the cluster. */
interface Access {
  readonly args?: readonly string[];
  readonly env?: readonly JsonObject[];
  readonly mounts?: readonly Mount[];
}

interface Mount {
  readonly name: string;
  readonly source: JsonObject;
  readonly isWritable?: boolean;
}

/**
 * Metrics listen on the pod IP, because no wildcard address works both with and without IPv6. mkv
 * accepts IPv4 and IPv6 addresses in brackets.
 */
const POD_IP = { name: 'POD_IP', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } };

/** Missing credentials must fail, instead of falling back to the role of the Node. */
const NO_NODE_ROLE = { name: 'AWS_EC2_METADATA_DISABLED', value: 'true' };

export function mkvPod(input: MkvPodInput): JsonObject {
  const { spec, cluster, command, options, isService = false, isVerification = false } = input;
  const { location, pod } = spec;
  const accesses: readonly Access[] = [
    ...storageAccess(input),
    ...(isVerification ? [] : [clusterAccess(input)]),
    // A variable, because the mkv of 0.2.0 would reject an option that it does not know.
    ...(input.schedule ? [{ env: [variable('MKV_SCHEDULE', input.schedule)] }] : []),
    ...(isService ? [{ env: [POD_IP] }] : []),
  ];
  const args = [...command, ...accesses.flatMap((access) => access.args ?? []), ...options];
  const report = isService
    ? `--metrics-listen=[$(POD_IP)]:${FOLLOWER_PORT}`
    : '--result-file=/dev/termination-log';
  const volume = volumeLabelsOf(location);
  const affinity = volume
    ? withVolumeAffinity(part(pod, 'affinity'), { volume, isRequired: isVerification })
    : pod['affinity'];
  const follows = isService && { [LABELS.follows]: cluster.metadata.name };
  return commandPod({
    ...input,
    args: [...args.map(literal), report],
    accesses,
    metadata: {
      labels: { ...part(pod, 'labels'), ...volume, ...follows, ...input.labels },
      annotations: { ...part(pod, 'annotations'), ...input.annotations },
    },
    pod: { ...pod, affinity },
    serviceAccountName: location.type === 's3' ? location.serviceAccountName : undefined,
  });
}

/** A pod that runs mkv from the image of the cluster's nodes. */
export function commandPod(input: CommandPodInput): JsonObject {
  const { accesses, metadata, pod = {}, isService = false } = input;
  const { image, pullPolicy, pullSecrets } = nodeImageOf(input.cluster, input.imageRepository);
  const mounts = accesses.flatMap((access) => access.mounts ?? []);
  const container = {
    name: MKV_CONTAINER,
    image,
    imagePullPolicy: pullPolicy,
    command: ['mkv'],
    args: input.args,
    ...(isService && { ports: [{ name: 'metrics', containerPort: FOLLOWER_PORT }] }),
    env: accesses.flatMap((access) => access.env ?? []),
    // A crash, or an image without the command, leaves its cause only in the log.
    terminationMessagePolicy: 'FallbackToLogsOnError',
    resources: pod['resources'] ?? { requests: { cpu: '100m', memory: '256Mi' } },
    securityContext: CONTAINER_SECURITY,
    volumeMounts: mounts.map(({ name, isWritable = false }) => ({
      name,
      mountPath: `${MOUNTS}/${name}`,
      readOnly: !isWritable,
    })),
  };
  const { nodeSelector, affinity, tolerations, priorityClassName } = pod;
  return {
    metadata,
    spec: {
      // Each attempt of a Job gets its own pod, which keeps its log and its termination message.
      restartPolicy: isService ? 'Always' : 'Never',
      serviceAccountName: input.serviceAccountName || DEFAULT_ACCOUNT,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      securityContext: podSecurity(input),
      // Copy the pull secrets of the nodes' ServiceAccount, but not its workload identity.
      imagePullSecrets: pullSecrets.length > 0 ? pullSecrets : input.accountPullSecrets,
      nodeSelector,
      affinity,
      tolerations,
      priorityClassName,
      containers: [container],
      volumes: mounts.map(({ name, source }) => ({ name, ...source })),
    },
  };
}

/** `status.tls.mode` is the weakest mode of all pods, so every node accepts this protocol. */
export function usesTls(cluster: MatrixKVCluster): boolean {
  return (cluster.status?.tls?.mode ?? 'Off') !== 'Off';
}

/** The location as mkv names it in the pod. */
export function locationArgument(location: CommonSpec['location']): string {
  if (location.type === 'volume') return `${MOUNTS}/backups/${location.path}`;
  return location.path === ''
    ? `s3://${location.bucket}`
    : `s3://${location.bucket}/${location.path}`;
}

function storageAccess(input: MkvPodInput): readonly Access[] {
  const { spec, targets } = input;
  const { location } = spec;
  const volume = location.type === 'volume' ? volumeAccess(location, input) : undefined;
  if (targets !== undefined) return [volume ?? { env: [NO_NODE_ROLE] }, { mounts: [targets] }];
  const args = [locationArgument(location)];
  return [{ ...(location.type === 's3' ? bucketAccess(location) : volume), args }, keyAccess(spec)];
}

export function clusterAccess(client: Client): Access {
  const { url, directory, mounts } = reachCluster(client, 'tls');
  const tls = directory === undefined ? [] : [variable('MKV_TLS_DIR', directory)];
  return { env: [variable('MKV_ENDPOINT', url), ...tls], mounts };
}

/** With TLS, the client's files are in `directory`, where the volume is mounted. */
export function reachCluster(
  { cluster, tenant }: Client,
  volume: string,
): { readonly url: string; readonly directory?: string; readonly mounts: readonly Mount[] } {
  const { name, namespace = 'default' } = cluster.metadata;
  const address = `${name}.${namespace}.svc:${CLIENT_PORT}`;
  if (!usesTls(cluster)) return { url: `http://${address}`, mounts: [] };
  const items = (...keys: string[]): JsonObject[] => keys.map((key) => ({ key, path: key }));
  const sources = [
    {
      secret: {
        name: clientSecretName({ cluster, tenant }),
        items: items(TLS_KEYS.cert, TLS_KEYS.key),
      },
    },
    { configMap: { name: trustName(cluster), items: items(TLS_KEYS.ca) } },
  ];
  const mounts = [{ name: volume, source: { projected: { sources } } }];
  return { url: `https://${address}`, directory: `${MOUNTS}/${volume}`, mounts };
}

function bucketAccess(location: S3Location): Access {
  const { endpoint, region, credentialsSecret, caConfigMap } = location;
  const env = [
    variable('AWS_REGION', region),
    NO_NODE_ROLE,
    // AWS_ENDPOINT_URL would also redirect STS, which a workload identity needs.
    ...(endpoint === undefined ? [] : [variable('AWS_ENDPOINT_URL_S3', endpoint)]),
    ...(credentialsSecret === undefined ? [] : credentialsIn(credentialsSecret)),
  ];
  if (caConfigMap === undefined) return { env };
  const items = [{ key: TLS_KEYS.ca, path: TLS_KEYS.ca }];
  return {
    env: [...env, variable('AWS_CA_BUNDLE', `${MOUNTS}/s3-ca/${TLS_KEYS.ca}`)],
    mounts: [{ name: 's3-ca', source: { configMap: { name: caConfigMap, items } } }],
  };
}

/** Avoids `envFrom`, with which the Secret could set any variable, such as NODE_OPTIONS. */
function credentialsIn(secret: string): readonly JsonObject[] {
  return CREDENTIALS.map((key) => ({
    name: key,
    valueFrom: { secretKeyRef: { name: secret, key, optional: key === 'AWS_SESSION_TOKEN' } },
  }));
}

function volumeAccess({ claimName }: VolumeLocation, { isReadOnly }: MkvPodInput): Access {
  const source = { persistentVolumeClaim: { claimName, readOnly: isReadOnly } };
  return {
    mounts: [{ name: 'backups', source, isWritable: !isReadOnly }],
  };
}

function keyAccess({ encryptionKey }: CommonSpec): Access {
  if (encryptionKey === undefined) return {};
  const items = [{ key: encryptionKey.key, path: 'key' }];
  return {
    args: [`--key-file=${MOUNTS}/encryption/key`],
    mounts: [
      { name: 'encryption', source: { secret: { secretName: encryptionKey.secretName, items } } },
    ],
  };
}

function variable(name: string, value: string): JsonObject {
  return { name, value: literal(value) };
}

/** Escapes `$` as `$$`, or the kubelet would expand text such as `$(AWS_SECRET_ACCESS_KEY)`. */
function literal(text: string): string {
  return text.replaceAll('$', () => '$$');
}
