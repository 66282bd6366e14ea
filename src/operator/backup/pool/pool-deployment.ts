// Builds the Deployment in which continuous backups of single keyspaces share one process. Each has
// its own location, credentials and key. All their Secrets are optional volumes, because a missing
// one would keep the pod from starting; mkv reports it for that backup alone.

import { CREDENTIALS, type FollowTarget } from '../../../lib/api/follow-targets.ts';
import { must } from '../../../lib/kernel/assert.ts';
import type { JsonObject } from '../../../lib/kernel/json-reader.ts';
import { LABELS } from '../../cluster/names.ts';
import { clusterNameOf } from '../../cluster/spec-fields.ts';
import { TLS_KEYS } from '../../cluster/tls-names.ts';
import { firstOwnerOf } from '../../keyspace/resource.ts';
import { KINDS } from '../../kube/kube-client.ts';
import type { KubeObject } from '../../kube/objects.ts';
import { hashOf } from '../../objects/hash.ts';
import { locationArgument, type MkvPodInput, MOUNTS, mkvPod } from '../mkv-pod.ts';
import { labelsOf, poolLabelsOf } from '../names.ts';
import { isSuspended, locationOf, type MatrixKVBackup, readContinuousSpec } from '../resources.ts';
import {
  CERTIFICATES_ANNOTATION,
  followerSpec,
  type WorkloadInput,
  workload,
} from '../workloads.ts';

/** The file of `--targets`. As an annotation, it changes with the volumes that it names. */
const TARGETS_ANNOTATION = 'matrixkv.io/targets';
const VOLUME = 'targets';
const TARGETS_FILE = 'targets.json';

export interface PoolInput extends Omit<WorkloadInput, 'resource'> {
  readonly certificatesHash: string;
}

/** Backups share a pod if they agree on everything that belongs to a pod. */
export function poolNameOf(backup: MatrixKVBackup): string {
  const { location, pod } = readContinuousSpec(backup);
  const access =
    location.type === 's3' ? [location.serviceAccountName ?? '', ''] : ['', location.claimName];
  return `${clusterNameOf(backup)}-backups-${hashOf([access, pod]).slice(0, 8)}`;
}

/** It changes with the location, so that a pod of the previous spec does not report for it. */
export function targetNameOf(backup: MatrixKVBackup): string {
  return `${backup.metadata.name}.${hashOf(locationOf(backup)).slice(0, 8)}`;
}

export function poolDeployment(backups: readonly MatrixKVBackup[], input: PoolInput): KubeObject {
  const { cluster } = input;
  const members = backups.toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  const name = poolNameOf(must(members[0], 'A pool has a member'));
  const labels = poolLabelsOf(name);
  return workload(cluster, {
    kind: KINDS.deployment,
    name,
    labels: { ...labels, [LABELS.follows]: cluster.metadata.name },
    spec: followerSpec({ replicas: 1, labels, template: podOf(members, { ...input, labels }) }),
  });
}

/** An orphaned backup keeps its Deployment, and runs in it as a pool of one. */
export function orphanDeployment(backup: MatrixKVBackup, input: PoolInput): KubeObject {
  const [labels, replicas] = [labelsOf(backup), isSuspended(backup) ? 0 : 1];
  return workload(backup, {
    kind: KINDS.deployment,
    spec: followerSpec({ replicas, labels, template: podOf([backup], { ...input, labels }) }),
  });
}

function podOf(
  members: readonly MatrixKVBackup[],
  input: PoolInput & Pick<MkvPodInput, 'labels'>,
): JsonObject {
  const fieldPath = `metadata.annotations['${TARGETS_ANNOTATION}']`;
  const sources = [
    { downwardAPI: { items: [{ path: TARGETS_FILE, fieldRef: { fieldPath } }] } },
    ...members.flatMap(sourcesOf),
  ];
  return mkvPod({
    ...input,
    spec: readContinuousSpec(must(members[0], 'A pool has a member')),
    command: ['backup', 'follow'],
    options: [`--targets=${MOUNTS}/${VOLUME}/${TARGETS_FILE}`],
    annotations: {
      [CERTIFICATES_ANNOTATION]: input.certificatesHash,
      [TARGETS_ANNOTATION]: JSON.stringify({ targets: members.map(targetOf) }),
    },
    targets: { name: VOLUME, source: { projected: { sources } } },
    isReadOnly: false,
    isService: true,
  });
}

function targetOf(backup: MatrixKVBackup): FollowTarget {
  const spec = readContinuousSpec(backup);
  const { location, encryptionKey, keyspace, keep, rate, fullEveryMs } = spec;
  const directory = `${MOUNTS}/${VOLUME}/${backup.metadata.name}`;
  const s3 = location.type === 's3' && {
    endpoint: location.endpoint,
    region: location.region,
    caBundle: location.caConfigMap && `${directory}/${TLS_KEYS.ca}`,
    credentialsDirectory: location.credentialsSecret && directory,
  };
  return {
    name: targetNameOf(backup),
    location: locationArgument(location),
    keyspaces: [must(keyspace, 'A member of a pool has a keyspace')],
    firstOwner: firstOwnerOf(backup),
    // Only the operator can tell a deleted keyspace from a lost one.
    allowMissing: true,
    keyFile: encryptionKey && `${directory}/key`,
    schedule: backup.metadata.name,
    keep,
    fullEvery: `${fullEveryMs / 1000}s`,
    rate,
    ...(s3 && { s3 }),
  };
}

function sourcesOf(backup: MatrixKVBackup): readonly JsonObject[] {
  const { location, encryptionKey } = readContinuousSpec(backup);
  const { credentialsSecret, caConfigMap } = location.type === 's3' ? location : {};
  const item = (key: string, file = key): JsonObject => ({
    key,
    path: `${backup.metadata.name}/${file}`,
  });
  const source = (type: string, name: string | undefined, items: JsonObject[]): JsonObject[] =>
    name === undefined ? [] : [{ [type]: { name, items, optional: true } }];
  return [
    ...source('secret', encryptionKey?.secretName, [item(encryptionKey?.key ?? '', 'key')]),
    ...source(
      'secret',
      credentialsSecret,
      CREDENTIALS.map((key) => item(key)),
    ),
    ...source('configMap', caConfigMap, [item(TLS_KEYS.ca)]),
  ];
}
