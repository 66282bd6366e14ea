// Builds the worlds of a MatrixKVBackup for tests. Times are in minutes after NOW.

import { formatTime } from '../../lib/kernel/clock.ts';
import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import type { BackupWorld } from '../backup/backup-world.ts';
import type { BackupStatus, MatrixKVBackup } from '../backup/resources.ts';
import { referenceTo } from '../cluster/ownership.ts';
import { KINDS } from '../kube/kube-client.ts';
import type { ContainerState, KubeObject, Pod } from '../kube/objects.ts';
import { clusterOf, MINUTE, NOW } from './test-world.ts';

export type World = BackupWorld<MatrixKVBackup>;

export const S3 = { bucket: 'backups', region: 'us-east-1', credentialsSecret: 's3' };
export const VOLUME = { destination: { persistentVolumeClaim: { claimName: 'backups' } } };
export const CONTINUOUS = { continuous: { fullEvery: '1h' } };
const SCHEDULE = { schedule: '0 * * * *', timeZone: 'Etc/UTC', timeout: '30m' };

export function at(minutes: number): string {
  return formatTime(NOW + minutes * MINUTE);
}

export function backupOf(
  name: string,
  spec: JsonObject,
  status: BackupStatus = {},
): MatrixKVBackup {
  const { apiVersion, kind } = KINDS.backup;
  return {
    apiVersion,
    kind,
    metadata: { name, namespace: 'kv', uid: name, creationTimestamp: at(0) },
    spec: { cluster: 'demo', destination: { s3: S3 }, keep: 7, ...SCHEDULE, ...spec },
    status,
  };
}

export function backupWorld(
  resource: MatrixKVBackup,
  minutes = 0,
  facts: Partial<World> = {},
): World {
  return {
    resource,
    cluster: clusterOf({}, { clusterVersion: 18 }),
    workload: undefined,
    jobs: [],
    pods: [],
    accountPullSecrets: [],
    obstacle: '',
    imageRepository: 'matrixkv',
    platformAssignsUserIds: false,
    now: NOW + minutes * MINUTE,
    ...facts,
  };
}

export function mkvPodOf(owner: KubeObject, state: ContainerState): Pod {
  const ownerReferences = [{ ...referenceTo(owner), controller: true }];
  const containerStatuses = [{ name: 'mkv', ready: false, restartCount: 0, state }];
  const metadata = { ...owner.metadata, name: 'pod', annotations: {}, ownerReferences };
  return { apiVersion: 'v1', kind: 'Pod', metadata, status: { podIP: '::1', containerStatuses } };
}
